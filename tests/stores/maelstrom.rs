//! The exercises of Maelstrom: a correct solution passes, and a wrong one is caught by the check of its exercise.

use crate::support::{Done, finish, raftcheck, slot};

const SUITE: &str = "version: 1\nname: short\nsystem: { use: raftkv, nodes: 3 }\nworkload: { kind: register, clients: 6 }\nduration: 3s\n";
/// For solutions whose nodes talk to each other. The others use a service, which no partition reaches.
const PARTITION: &str = "faults: { every: 1s, mix: [{ partition: { for: 1500ms } }] }\n";

/// Runs `solutions.py`. `more` holds further lines of the store file.
fn run(exercise: &str, quality: &str, more: &str) -> Done {
    let folder = tempfile::tempdir().expect("a folder");
    let store = format!(
        "name: solution\nmaelstrom: {exercise}\nstart: python3 solutions.py {exercise} {quality}\n{more}"
    );
    let gossips = matches!(exercise, "broadcast" | "g-set" | "pn-counter");
    let suite = [SUITE, if gossips { PARTITION } else { "" }].concat();
    for (name, text) in
        [("solutions.py", include_str!("solutions.py")), ("short.yaml", &suite), ("store.yaml", &store)]
    {
        std::fs::write(folder.path().join(name), text).expect("written");
    }
    let _slot = slot();
    let arguments =
        ["run", "short.yaml", "--store", "store.yaml", "--seed", "1", "--out", "runs", "--all-checks"];
    let done = finish(raftcheck(&arguments).current_dir(folder.path()));
    // The page of a run that passes marks no key as violated, although many of its reads are old.
    if quality == "right" {
        let page =
            std::fs::read_to_string(folder.path().join("runs/short/latest/report.html")).unwrap_or_default();
        assert!(page.contains(r#""violated":false"#) && !page.contains(r#""violated":true"#), "{done}");
    }
    done
}

fn both_sides(exercise: &str, check: &str, more: &str) {
    run(exercise, "right", more).exits(0).prints(&format!("{check}: no violation"));
    run(exercise, "wrong", more).exits(1).prints(&format!("{check}: VIOLATED"));
}

#[test]
#[ignore = "slow"]
fn echo() {
    both_sides("echo", "echoes", "");
}

#[test]
#[ignore = "slow"]
fn unique_ids() {
    both_sides("unique-ids", "unique-ids", "");
}

#[test]
#[ignore = "slow"]
fn broadcast() {
    both_sides("broadcast", "converges", "converges: 3s");
}

#[test]
#[ignore = "slow"]
fn g_set() {
    both_sides("g-set", "converges", "converges: 3s");
}

#[test]
#[ignore = "slow"]
fn pn_counter() {
    both_sides("pn-counter", "converges", "converges: 3s");
}

#[test]
fn lin_kv() {
    both_sides("lin-kv", "linearizable", "");
}

#[test]
#[ignore = "slow"]
fn kafka() {
    both_sides("kafka", "log-order", "converges: 3s");
}

#[test]
#[ignore = "slow"]
fn txn_list_append() {
    both_sides("txn-list-append", "isolation", "");
}

#[test]
#[ignore = "slow"]
fn txn_rw_register() {
    both_sides("txn-rw-register", "isolation", "");
}

#[test]
fn the_old_names_have_no_n0_and_the_error_says_how_to_get_it() {
    let done = run("echo", "renamed", "first-node: n1");
    // The node may end before the cluster is ready, or just after that.
    assert!([1, 64].contains(&done.code()), "{done}");
    done.prints("not in `node_ids` (n1, n2, n3)").prints("`first-node: n0`");
}

#[test]
fn a_program_that_crashes_on_the_name_n0_is_told_how_to_get_the_old_names() {
    let done = run("echo", "from-n1", "");
    assert_ne!(done.code(), 0, "{done}");
    done.prints("this node is `n0` for the program").prints("`first-node: n1`");
}

#[test]
fn a_program_that_sends_to_a_node_of_the_old_names_is_started_again_with_them() {
    run("echo", "knows-n3", "").exits(0).complains("started again with those names");
    assert_ne!(run("echo", "knows-n3", "first-node: n0").code(), 0, "the choice of the file holds");
}

#[test]
fn clients_wait_as_long_as_those_of_maelstrom_unless_the_suite_says_otherwise() {
    for (suite, exercise, entry, more, seconds) in [
        ("pause", "echo", "", "", 5),
        ("short.yaml", "echo", "", "", 5),
        ("short.yaml", "lin-kv", "", "", 1),
        ("short.yaml", "echo", ", op-timeout: 2s", "", 2),
        ("short.yaml", "echo", "", "recovery: 3s", 3),
    ] {
        let folder = tempfile::tempdir().expect("a folder");
        let store = format!("name: solution\nmaelstrom: {exercise}\nstart: /bin/true\n{more}");
        std::fs::write(folder.path().join("store.yaml"), store).expect("written");
        std::fs::write(
            folder.path().join("short.yaml"),
            SUITE.replace("clients: 6", &format!("clients: 6{entry}")),
        )
        .expect("written");
        let arguments = ["run", suite, "--store", "store.yaml", "--dry-run", "--format", "json"];
        let done = finish(raftcheck(&arguments).current_dir(folder.path()));
        done.exits(0).prints(&format!("\"op-timeout-ns\": {seconds}000000000"));
    }
}

#[test]
fn a_program_that_logs_to_its_output_is_told_so() {
    run("echo", "chatty", "").exits(64).prints("log to standard error");
}
