//! Values of many sizes and leases, from the workload through a store file to the verdict.

use super::mock;

const SIZED: &str = "register, keys: 1, mix: { read: 1, write: 3 }, value-size: 64KiB";
/// The run goes on until the clients have made enough calls, however slow the host is.
const MANY_WRITES: &str = "steps: [{ repeat: 150, do: [{ wait: write }] }]\nwithin: 60s";

#[test]
fn a_truncated_value_is_named_and_whole_ones_pass() {
    mock(SIZED, "none").suite(MANY_WRITES).run().exits(0);
    let run = mock(SIZED, "truncates").suite(MANY_WRITES).run().exits(1);
    assert!(run.done.stdout.contains("returned it truncated to 500 bytes"), "{}", run.done);
    let checks = run.judged["checks"].as_array().expect("checks");
    let lost = checks.iter().find(|check| check["name"] == "lost-commits").expect("lost-commits");
    assert_eq!(lost["verdict"]["verdict"], "violated", "{}", run.done);
}

#[test]
fn a_lease_that_is_gone_too_early_is_a_violation() {
    let leases = |bug| {
        mock("lease, ttl: 60s", bug).suite("steps: [{ repeat: 10, do: [{ wait: write }] }]\nwithin: 60s")
    };
    leases("none").run().notes("not checked: whether a lease that nobody renews expires").exits(0);
    let run = leases("forgets").run().exits(1);
    assert!(run.done.stdout.contains("expired early"), "{}", run.done);
}
