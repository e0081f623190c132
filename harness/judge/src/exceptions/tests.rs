//! Exceptions in timed logs. The traces have the forms that their runtimes print.

use super::*;

const SECOND: Nanos = 1_000_000_000;
const NULL_POINTER: &str = "WARN Unexpected exception\n\
    java.lang.NullPointerException: Cannot invoke \"java.net.Socket.close()\" because \"pif\" is null\n\
    \tat org.apache.zookeeper.server.quorum.Learner.syncWithLeader(Learner.java:677)\n\
    \tat org.apache.zookeeper.server.quorum.Follower.followLeader(Follower.java:108)";
const BAD_CHECKSUM: &str = "java.io.IOException: CRC check failed\n\tat org.a.TxnLog.next(TxnLog.java:7)";
const DISK_ERROR: &str = "java.io.IOException: Input/output error\n\
    \tat java.base/sun.nio.ch.FileDispatcherImpl.force0(Native Method)\n\tat org.a.TxnLog.commit(TxnLog.java:9)";

fn after_a_fault() -> Circumstances {
    Circumstances { first_fault: Some(5 * SECOND), aftermath: 3 * SECOND, ..Circumstances::default() }
}

/// Each entry has a second, a kind of line, and the lines.
fn exceptions(entries: &[(u64, &str, &str)], circumstances: &Circumstances) -> Exceptions {
    let mut log = String::new();
    for (second, kind, text) in entries {
        log.extend(text.lines().map(|line| format!("{second:4}.000000 n1 {kind} {line}\n")));
    }
    let mut exceptions = Exceptions::default();
    exceptions.add_log("n1", log.as_bytes(), circumstances);
    exceptions
}

fn listed(entries: &[(u64, &str, &str)], circumstances: &Circumstances) -> Vec<String> {
    let line = |LoggedException { kind, count, .. }| format!("{count} {} at {}", kind.type_name, kind.frame);
    exceptions(entries, circumstances).after_faults.into_iter().map(line).collect()
}

#[test]
fn an_exception_of_each_language_has_its_type_and_its_top_frame() {
    for (log, expected) in [
        (NULL_POINTER, "java.lang.NullPointerException at Learner.syncWithLeader"),
        (
            "Exception in thread \"a\" java.lang.RuntimeException: wrapped\n\tat org.a.Node.run(Node.java:1)\n\
             Caused by: java.lang.IndexOutOfBoundsException: 7\n\tat java.base/java.util.ArrayList.get(ArrayList.java:4)\n\
             \tat org.a.Log.entry(Log.java:2)\n\t... 1 more",
            "java.lang.IndexOutOfBoundsException at Log.entry",
        ),
        (
            r#"{"level":"ERROR","stack_trace":"org.a.Corrupt: gap\n\tat org.a.Log.open(Log.java:2)\n"}"#,
            "org.a.Corrupt at Log.open",
        ),
        (
            "Traceback (most recent call last):\n  File \"/a/kv.py\", line 9, in serve\n    apply()\n  \
             File \"/a/kv.py\", line 3, in apply\n    log[7]\nKeyError: 7",
            "KeyError at apply",
        ),
        (
            "2026/01/02 03:04:05 http: panic serving 10.0.0.1:80: runtime error: index out of range [3]\n\
             goroutine 7 [running]:\nmain.guard.func1()\n\t/a/main.go:9 +0x1\npanic({0x1?, 0x2?})\n\
             \t/go/src/runtime/panic.go:770 +0x132\nmain.(*Node).apply(0x1)\n\t/a/node.go:31 +0x1d\nserving",
            "panic at main.(*Node).apply",
        ),
        ("thread 'a' panicked at src/log.rs:9:5:\nno entry\nnote: run with it", "panic at src/log.rs"),
        ("thread 'a' panicked at 'no entry', src/log.rs:9:5", "panic at src/log.rs"),
        (
            "thread 'a' panicked at src/log.rs:9:5:\nno entry\nstack backtrace:\n   0: rust_begin_unwind\n   \
             1: kv::log::entry\n             at ./src/log.rs:9:5",
            "panic at kv::log::entry",
        ),
        (
            "TypeError: x is not a function\n    at apply (/a/kv.js:9:3)\n    at run (/a/kv.js:1:1)",
            "TypeError at apply",
        ),
        (
            "System.InvalidOperationException: empty\n   at System.Linq.Enumerable.First()\n   \
             at Kv.Log.Last(Int32 term) in /a/Log.cs:line 9",
            "System.InvalidOperationException at Log.Last",
        ),
        (
            "    exception error: no match of right hand side value 7\n      in function  kv_log:open/1 (src/kv_log.erl, line 9)",
            "exception error at kv_log:open/1",
        ),
    ] {
        assert_eq!(listed(&[(9, "err", log), (20, "out", log)], &after_a_fault()), [format!("2 {expected}")]);
    }
}

#[test]
fn lost_connections_interrupts_and_mere_mentions_are_not_listed() {
    for log in [
        "java.net.ConnectException: Connection refused\n\tat org.a.Peer.open(Peer.java:1)",
        "java.io.EOFException\n\tat java.base/java.io.DataInputStream.readInt(DataInputStream.java:3)\n\tat org.a.Peer.read(Peer.java:1)",
        "java.lang.InterruptedException\n\tat org.a.SendWorker.run(SendWorker.java:1)",
        "java.io.IOException: ZooKeeperServer not running\n\tat org.a.NIOServerCnxn.readLength(NIOServerCnxn.java:5)",
        "org.a.SyncException: no sync\n\tat org.a.Peer.sync(Peer.java:1)\n\
         Caused by: java.net.SocketException: Broken pipe\n\tat org.a.Peer.write(Peer.java:2)",
        "Traceback (most recent call last):\n  File \"kv.py\", line 1, in send\nConnectionResetError: [Errno 104]\n\n\
         During handling of the above exception, another exception occurred:\n\n\
         Traceback (most recent call last):\n  File \"kv.py\", line 2, in call\nNoLeader: n2",
        "thread 'a' panicked at src/a.rs:1:1:\ncalled `Result::unwrap()` on an `Err` value: Os { kind: BrokenPipe }",
        "goroutine 7 [select]:\nmain.tick()\n\t/a/main.go:9 +0x1",
        "INFO caught java.lang.NullPointerException\nINFO serving",
    ] {
        assert_eq!(exceptions(&[(9, "err", log)], &after_a_fault()), Exceptions::default(), "{log}");
    }
}

#[test]
fn an_exception_before_the_first_fault_or_in_a_run_without_faults_is_the_control() {
    let log = [(1, "out", NULL_POINTER), (9, "err", NULL_POINTER), (9, "out", NULL_POINTER)];
    for found in [exceptions(&log, &after_a_fault()), exceptions(&log[1..], &Circumstances::default())] {
        assert_eq!((found.without_faults.len(), found.after_faults.len()), (1, 0));
    }
}

#[test]
fn an_exception_counts_only_if_the_node_survives_it_before_the_run_is_over() {
    let count = |next| listed(&[(9, "err", NULL_POINTER), next], &after_a_fault()).len();
    assert_eq!(count((10, "end", "by itself, exit status: 1")), 0);
    assert_eq!(count((10, "err", "[raftcheck: the service kv has exited]")), 0);
    assert_eq!(count((10, "end", "killed")), 1);
    assert_eq!(count((30, "end", "by itself, exit status: 1")), 1);
    assert_eq!(listed(&[(8, "over", "-"), (9, "err", NULL_POINTER)], &after_a_fault()), [""; 0]);
}

#[test]
fn an_injected_error_explains_every_exception_but_a_defect() {
    let errors = Circumstances { errors: Vec::from_iter(Some(8 * SECOND..12 * SECOND)), ..after_a_fault() };
    let damage = Circumstances { damaged: vec!["n1".to_owned()], ..after_a_fault() };
    let counts = |second, circumstances| {
        [DISK_ERROR, BAD_CHECKSUM, NULL_POINTER]
            .map(|log| listed(&[(second, "err", log)], circumstances).len())
    };
    assert_eq!(counts(6, &errors), [1, 1, 1]);
    assert_eq!(counts(9, &errors), [0, 0, 1]);
    assert_eq!(counts(20, &errors), [0, 1, 1]);
    assert_eq!(counts(9, &damage), [0, 0, 1]);
}

#[test]
fn the_calls_of_a_scenario_before_its_first_fault_belong_to_the_control() {
    let text = "version: 1\nname: s\nsystem: { use: raftkv, nodes: 3 }\nsteps:\n  - put: { key: x, value: 1 }\n  - kill: n1\n";
    let suite = suite::read("s.yaml", text.as_bytes(), &[], &suite::registry()).unwrap();
    let taken = [(5, 1), (6, 2)].map(|(line, from)| StepRecord {
        from,
        t: from,
        line,
        step: String::new(),
        label: None,
        note: None,
        seen: String::new(),
        came: rundir::StepStatus::Done,
        action: None,
    });
    assert_eq!(first_disturbing_step(&suite, &taken), Some(2));
    assert_eq!(first_disturbing_step(&suite, &taken[..1]), None);
}
