//! The exercises of Maelstrom: a correct solution passes, and a wrong one is caught by the check of its exercise.

use crate::support::{Done, finish, raftcheck};

const SUITE: &str = "version: 1
name: short
system: { use: raftkv, nodes: 3 }
workload: { kind: register, clients: 6, op-timeout: 30s }
warm-up: 0s
within: 60s
quiesce: 30s
";
const WRITES: &str = "steps: [{ repeat: 40, do: [wait: write] }]";
/// For solutions whose nodes talk to each other. The others use a service, which no partition reaches. A message is lost only if
/// the partition outlasts it by 400 ms.
const PARTITION: &str = "steps: [isolate: n1, { repeat: 20, do: [wait: write] }, wait: 1500ms]";

/// Runs `solutions.py`. `more` holds further lines of the store file.
fn run(exercise: &str, quality: &str, more: &str) -> Done {
    let folder = tempfile::tempdir().expect("a folder");
    let store = format!(
        "name: solution\nmaelstrom: {exercise}\nstartup: 60s\nrecovery: 30s\nstart: /usr/bin/python3 -S solutions.py {exercise} {quality}\n{more}"
    );
    let gossips = matches!(exercise, "broadcast" | "g-set" | "pn-counter");
    let suite = [SUITE, if gossips { PARTITION } else { WRITES }].concat();
    for (name, text) in
        [("solutions.py", include_str!("solutions.py")), ("short.yaml", &suite), ("store.yaml", &store)]
    {
        std::fs::write(folder.path().join(name), text).expect("written");
    }
    let arguments =
        ["run", "short.yaml", "--store", "store.yaml", "--seed", "1", "--out", "runs", "--verbose"];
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
fn echo() {
    both_sides("echo", "echoes", "");
}

#[test]
fn unique_ids() {
    both_sides("unique-ids", "unique-ids", "");
}

#[test]
#[ignore = "slow: it makes two long runs"]
fn broadcast() {
    both_sides("broadcast", "converges", "converges: 5s");
}

#[test]
#[ignore = "slow: it makes two long runs"]
fn g_set() {
    both_sides("g-set", "converges", "converges: 5s");
}

#[test]
#[ignore = "slow: it makes two long runs"]
fn pn_counter() {
    both_sides("pn-counter", "converges", "converges: 5s");
}

#[test]
fn lin_kv() {
    both_sides("lin-kv", "linearizable", "");
}

#[test]
#[ignore = "slow: it makes two long runs"]
fn kafka() {
    both_sides("kafka", "log-order", "converges: 5s");
}

#[test]
fn txn_list_append() {
    both_sides("txn-list-append", "isolation", "");
}

#[test]
fn txn_rw_register() {
    both_sides("txn-rw-register", "isolation", "");
}

#[test]
fn names_from_n1_have_no_n0_and_the_error_says_how_to_get_it() {
    let done = run("echo", "renamed", "first-node: n1").exits(64);
    done.prints("not in `node_ids` (n1, n2, n3)").prints("`first-node: n0`");
}

#[test]
fn a_program_that_crashes_on_the_name_n0_is_told_to_count_from_n1() {
    let done = run("echo", "from-n1", "").exits(64);
    done.prints("this node is `n0` for the program").prints("`first-node: n1`");
}

#[test]
fn a_program_that_sends_to_n3_of_three_nodes_is_told_to_count_from_n1() {
    let done = run("echo", "knows-n3", "").exits(64);
    done.prints("not in `node_ids` (n0, n1, n2)").prints("write `first-node: n1`");
    run("echo", "knows-n3", "first-node: n1").exits(0);
}

#[test]
fn a_program_that_logs_to_its_output_is_told_so() {
    run("echo", "chatty", "").exits(64).prints("log to standard error");
}
