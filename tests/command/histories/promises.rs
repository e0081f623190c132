//! A history is judged by what its store promised: an isolation level, or the workload of a test of Maelstrom. And always in time.

use std::io::Write;
use std::process::Stdio;

use super::{HOLDS, INCONCLUSIVE, USAGE, VIOLATED, check, judge};
use crate::support::{Place, ended, raftcheck};

/// Committed transactions of these processes, one after the other.
fn serial(transactions: &[(u32, &str)]) -> String {
    let entry = |(process, steps): &(u32, &str)| {
        ["invoke", "ok"]
            .map(|kind| format!("{{:process {process} :type :{kind} :f :txn :value [{steps}]}}\n"))
    };
    transactions.iter().flat_map(entry).collect()
}

/// A test directory of Maelstrom with these files.
fn store(workload: &str, files: &[(&str, &[u8])]) -> Place {
    let place = Place::new();
    let test = place.path().join(workload).join("20250101T000000");
    std::fs::create_dir_all(&test).expect("a folder");
    files.iter().for_each(|(name, bytes)| std::fs::write(test.join(name), bytes).expect("written"));
    place
}

#[test]
fn lists_and_registers_have_the_same_levels() {
    for (update, nothing) in [(":append", "[]"), (":w", "nil")] {
        let write = format!("[{update} k 4]");
        let read = format!("[:r k {nothing}]");
        let own = serial(&[(0, &write), (0, &read)]);
        let other = serial(&[(0, &write), (1, &read)]);
        for (level, of_own, of_other) in [
            ("strong-read-committed", HOLDS, HOLDS),
            ("repeatable-read", HOLDS, HOLDS),
            ("strong-session-snapshot-isolation", VIOLATED, HOLDS),
            ("strong-snapshot-isolation", VIOLATED, VIOLATED),
            ("strong-serializable", VIOLATED, VIOLATED),
        ] {
            judge("h.edn", &own, &["--consistency", level]).exits(of_own);
            judge("h.edn", &other, &["--consistency", level]).exits(of_other);
        }
    }
}

#[test]
fn transactions_in_our_own_format_have_levels_too() {
    let text = r#"{"format":"raftcheck-history","version":1}
        {"p":1,"type":"invoke","f":"txn","key":"t","value":[["w",7,4]]}
        {"p":1,"type":"ok","value":[["w",7,4]]}
        {"p":1,"type":"invoke","f":"txn","key":"t","value":[["r",7]]}
        {"p":1,"type":"ok","value":[["r",7,null]]}
    "#;
    judge("h.jsonl", text, &["--consistency", "serializable"]).exits(HOLDS).prints("rw-register");
    judge("h.jsonl", text, &["--consistency", "strong-session-serializable"]).exits(VIOLATED);
    judge("h.jsonl", text, &[]).exits(VIOLATED).prints("multi-register");
}

#[test]
fn a_read_needs_no_nil_until_it_is_answered() {
    for (update, seen) in [(":append", "[4]"), (":w", "4")] {
        let asked = "{:process 1 :type :invoke :f :txn :value [[:r k]]}\n";
        let text = |answer: &str| {
            let answer = format!("{{:process 0 :type :ok :f :txn :value [[:r k {answer}]]}}\n");
            asked.to_owned()
                + &serial(&[(0, &format!("[{update} k 4]"))])
                + &answer.replace(":process 0", ":process 1")
        };
        for options in [&[][..], &["--consistency", "serializable"]] {
            judge("h.edn", &text(seen), options).exits(HOLDS);
            judge("h.edn", &text(""), options).exits(USAGE).complains("committed transaction");
        }
    }
}

#[test]
fn a_counter_of_maelstrom_promises_only_its_final_reads() {
    let call = |process: u32, f: &str, value: i32| {
        format!("{process}\t:invoke\t:{f}\t{value}\n{process}\t:ok\t:{f}\t{value}\n")
    };
    let text = |last: i32| {
        [
            call(0, "add", 5),
            call(1, "add", -1),
            call(1, "read", -1),
            call(0, "read", last),
            call(1, "read", 4),
        ]
        .concat()
    };
    check(store("pn-counter", &[("history.txt", text(4).as_bytes())]).path(), &[]).exits(HOLDS);
    check(store("pn-counter", &[("history.txt", text(5).as_bytes())]).path(), &[]).exits(VIOLATED);
    let log = ("jepsen.log", &b"Command line:\nlein run test -w pn-counter --bin x\n"[..]);
    check(store("renamed", &[("history.txt", text(4).as_bytes()), log]).path(), &[]).exits(HOLDS);
    judge("history.txt", &text(4), &["--workload", "pn-counter"]).exits(HOLDS);
    judge("history.txt", &text(4), &[]).exits(VIOLATED);
}

#[test]
fn a_test_of_maelstrom_brings_its_options() {
    let stale = serial(&[(0, "[:w 1 1]"), (1, "[:r 1 nil]")]);
    let asking = |level: &str| {
        let log = format!("Running test:\n {{:concurrency 2\n :consistency-models (:{level})\n");
        store("txn-rw-register", &[("history.edn", stale.as_bytes()), ("jepsen.log", log.as_bytes())])
    };
    check(asking("read-committed").path(), &[]).exits(HOLDS).prints("--consistency read-committed");
    check(asking("read-committed").path(), &["--consistency", "strict-serializable"]).exits(VIOLATED);
    check(asking("causal").path(), &[]).exits(USAGE).complains("asks for causal");
    let pairs = "0\t:invoke\t:write\t[1 3]\n0\t:ok\t:write\t[1 3]\n0\t:invoke\t:read\t[2 nil]\n0\t:ok\t:read\t[2 nil]\n";
    check(store("lin-kv", &[("history.txt", pairs.as_bytes())]).path(), &[]).exits(HOLDS).prints("2 keys");
    check(store("lin-kv", &[("history.edn", super::STALE.as_bytes())]).path(), &[]).exits(VIOLATED);
}

#[test]
fn a_packed_history_is_read() {
    let mut packer = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::default());
    packer.write_all(super::STALE.as_bytes()).expect("packed");
    let packed = packer.finish().expect("packed");
    check(store("t", &[("history.edn.gz", &packed)]).path(), &[]).exits(VIOLATED);
    let damaged = store("t", &[("history.edn.gz", &packed[..packed.len() / 2])]);
    check(damaged.path(), &[]).exits(USAGE).complains("history.edn.gz");
}

#[test]
fn a_mistake_names_the_process_as_the_history_does() {
    let own = "{\"format\":\"raftcheck-history\",\"version\":1}\n{\"p\":\"Bob\",\"type\":\"ok\"}\n";
    judge("h.jsonl", own, &[]).exits(USAGE).complains("process \"Bob\" completes");
    judge("h.edn", "{:process :bob :type :ok :f :read}\n", &[]).exits(USAGE).complains("process :bob");
}

#[test]
fn a_large_set_has_a_short_proof() {
    let add = |number: u32| format!("0\t:invoke\t:add\t{number}\n0\t:ok\t:add\t{number}\n");
    let text = |from: u32| {
        let members: Vec<String> = (from..20_000).map(|number| number.to_string()).collect();
        (0..20_000).map(add).collect::<String>()
            + &format!("0\t:invoke\t:read\tnil\n0\t:ok\t:read\t[{}]\n", members.join(" "))
    };
    judge("history.txt", &text(0), &[]).exits(HOLDS);
    let lost =
        judge("history.txt", &text(1), &["--format", "json"]).exits(VIOLATED).prints("does not contain 0");
    assert!(lost.stdout.len() < 4000, "{lost}");
}

#[test]
fn the_time_limit_holds_for_a_silent_pipe() {
    let mut command = raftcheck(&["check", "-", "--timeout", "100ms"]);
    let mut child = command.stdin(Stdio::piped()).stdout(Stdio::null()).spawn().expect("it starts");
    let _open = child.stdin.take();
    assert_eq!(ended(&mut child).code(), Some(INCONCLUSIVE));
}
