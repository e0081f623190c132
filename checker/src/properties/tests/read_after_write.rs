//! The checks of a store with plain quorums: what it may do, and what it may not.

use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::sessions::{history, on};
use super::*;

const CHECK: &str = "read-after-write";

/// `lost-commits` on lines of which the last one is the final read.
fn lost_commits(updates: &str, lines: &str) -> Verdict {
    let history = history(lines);
    let final_reads_from = Some(history.events.len() - 2);
    let history = packed(history);
    let run = Run::of_history(&history, final_reads_from);
    let params = Params([("updates".to_owned(), Param::Text(updates.to_owned()))].into());
    (find("lost-commits").unwrap().judge)(&run, &params, &BUDGET)
}

#[track_caller]
fn assert_allowed(lines: &str) {
    for check in [CHECK, "stale-read", "read-your-writes", "exactly-once"] {
        assert!(matches!(on(check, lines), Verdict::Holds(_)), "{check}: {lines}");
    }
    assert!(matches!(lost_commits("acknowledged", lines), Verdict::Holds(_)), "{lines}");
}

#[test]
fn an_update_that_is_not_acknowledged_may_come_and_go() {
    let vanishes = "1 w k 1 1-2 +\n2 w k 2 3-4 ?\n3 r k 2 5-6 +\n3 r k 1 7-8 +";
    assert_violated(&lost_commits("observed", vanishes), "lost write");
    for lines in [
        vanishes,
        "1 w k 1 1-2 +\n2 w k 2 3-20 +\n3 r k 2 5-6 +\n3 r k 1 7-8 +\n3 r k 2 21-22 +",
        // It was seen, was replaced, and comes back.
        "2 w k 2 1-2 ?\n3 r k 2 3-4 +\n1 w k 3 5-6 +\n3 r k 3 7-8 +\n3 r k 2 9-10 +",
        "1 w k 1 1-2 +\n2 delete k nil 3-4 ?\n3 r k nil 5-6 +\n3 r k 1 7-8 +",
        "1 append k 1 1-2 +\n2 append k 2 3-4 ?\n3 r k [1,2] 5-6 +\n3 r k [1] 7-8 +",
        // The CAS has read 1 before the write, and its own write has the later timestamp.
        "1 w k 1 1-2 +\n2 cas:1 k 2 3-8 +\n1 w k 3 4-7 +\n3 r k 2 9-10 +",
    ] {
        assert_allowed(lines);
        assert!(matches!(on("linearizable", lines), Verdict::Violated(_)), "{lines}");
    }
}

#[test]
fn a_read_shows_every_acknowledged_update_and_no_other_value() {
    for (lines, said) in [
        ("1 w k 1 1-2 +\n1 w k 2 3-4 +\n2 r k 1 5-6 +", "although write k = 2 had been acknowledged"),
        ("1 w k 1 1-2 +\n2 r k nil 5-6 +", "saw nil"),
        ("1 delete k nil 1-2 +\n1 w k 2 3-4 +\n2 r k nil 5-6 +", "write k = 2"),
        ("1 w k 1 1-2 +\n1 delete k nil 3-4 +\n2 r k 1 5-6 +\n1 w k 1 7-8 +", "delete k"),
        ("1 w k 1 1-2 +\n2 r k 7 5-6 +", "no client wrote that"),
        ("1 w k 1 1-2 -\n2 r k 1 5-6 +", "its write failed"),
        ("2 r k 1 1-2 +\n1 w k 1 3-4 +", "before its write began"),
        ("1 append k 1 1-2 +\n2 r k [] 3-4 +", "a read does not show it"),
        ("1 inc c 2 1-2 +\n2 r c 0 3-4 +", "add up to 2"),
        ("2 r c 2 1-2 +\n1 inc c 2 3-4 +", "add up to 0"),
    ] {
        assert_violated(&on(CHECK, lines), said);
    }
    assert_violated(
        &lost_commits("acknowledged", "1 w k 1 1-2 +\n1 w k 2 3-4 +\n2 r k 1 5-6 +"),
        "lost write",
    );
    assert_violated(&lost_commits("acknowledged", "1 append k 1 1-2 +\n2 r k [] 5-6 +"), "is gone");
}

#[test]
fn a_counter_may_drop_an_increment_of_unknown_outcome() {
    let calls = "increment 5 ok; increment 2 ?; read _ 7; final; read _ 5";
    assert_holds(&workloads::on(CHECK, calls));
    assert_holds(&workloads::on("lost-commits updates acknowledged", calls));
    assert_violated(&workloads::on("lost-commits", calls), "lost update");
}

/// Three replicas on which the last write wins. Some writes reach only one of them, and a read asks `read_quorum` of them.
fn quorum_history(seed: u64, read_quorum: usize) -> String {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let mut replicas = [0; 3];
    let mut lines = String::new();
    for call in 1..=40 {
        let first = random.random_range(0..3);
        let (function, value, outcome) = if call == 40 || random.random_bool(0.6) {
            let newest = (0..read_quorum).map(|step| replicas[(first + step) % 3]).max().unwrap();
            ("r", if newest == 0 { "nil".to_owned() } else { newest.to_string() }, "+")
        } else {
            let reached = random.random_range(1..=3);
            (0..reached).for_each(|step| replicas[(first + step) % 3] = call);
            ("w", call.to_string(), if reached > 1 { "+" } else { "?" })
        };
        lines += &format!("{call} {function} k {value} {}-{} {outcome}\n", 2 * call, 2 * call + 1);
    }
    lines
}

#[test]
fn overlapping_quorums_keep_the_promise_and_reads_of_one_replica_do_not() {
    let violations = |check, read_quorum| {
        (0..50)
            .filter(|seed| matches!(on(check, &quorum_history(*seed, read_quorum)), Verdict::Violated(_)))
            .count()
    };
    (0..50).for_each(|seed| assert_allowed(&quorum_history(seed, 2)));
    assert!(violations("linearizable", 2) > 0);
    assert!(violations(CHECK, 1) > 0);
    assert_eq!(violations(CHECK, 1), violations("stale-read", 1));
}
