//! The built-in patterns on lines of real logs. `testdata/README.md` says which programs have written them.

use std::collections::BTreeSet;
use std::path::Path;

use super::*;

fn log(name: &str) -> Vec<u8> {
    std::fs::read(Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("src/logs/testdata/{name}.log")))
        .unwrap()
}

fn events(rules: &LogRules, log: &[u8]) -> Vec<LoggedEvent> {
    let reader = LogReader::new(rules).unwrap();
    let findings = log.split(|byte| *byte == b'\n').flat_map(|line| reader.read(line));
    findings
        .filter_map(|finding| if let LineMatch::Event(event) = finding { Some(event) } else { None })
        .collect()
}

#[test]
fn each_event_of_each_library_is_found_in_its_log_with_all_its_parts() {
    for shipped in shipped::ALL {
        let rules = LogRules::of(shipped::find(shipped.name).unwrap());
        let found = events(&rules, &log(shipped.name));
        for (event, pattern) in rules.events() {
            let has = |name: &str, is_there: bool| {
                is_there || !pattern.contains(&format!("<{name}>")) || pattern.ends_with('?')
            };
            let is_whole = |logged: &LoggedEvent| {
                has("term", logged.term.is_some())
                    && has("index", logged.index.is_some())
                    && has("to", logged.to.is_some())
                    && has("group", logged.group.is_some())
            };
            assert!(
                found.iter().any(|logged| logged.ev == *event && is_whole(logged)),
                "{}: {pattern}",
                shipped.name
            );
        }
    }
}

#[test]
fn each_log_is_recognised_as_its_own_and_no_other() {
    for shipped in shipped::ALL {
        assert_eq!(
            shipped::recognise(&log(shipped.name).split(|byte| *byte == b'\n').collect::<Vec<_>>()),
            [shipped.name]
        );
    }
}

#[test]
fn other_versions_and_formats_give_the_right_event_and_no_stray_number() {
    use LogEvent::*;
    let json = |message: &str, fields: &str| {
        format!(
            r#"{{"@level":"info","@message":"{message}","@module":"raft","@timestamp":"2031-04-05T06:07:08Z",{fields}}}"#
        )
    };
    for (name, line, expected) in [
        ("hashicorp-raft", r#"[ERROR] raft: failed to send snapshot to: peer="{Voter n2 10.0.0.2:1}""#, None),
        ("hashicorp-raft", "[ERR] raft: Failed to send snapshot to {Voter n2}: EOF", None),
        ("hashicorp-raft", "[INFO] raft: starting snapshot up to: index=40", None),
        ("hashicorp-raft", "[INFO] raft: Snapshot to 41 complete", Some((Snapshot, Some(41)))),
        ("hashicorp-raft", "[WARN] raft: Clearing log suffix from 7 to 9", Some((Truncate, Some(7)))),
        ("hashicorp-raft", "[INFO] raft: election won: term=6 tally=2", Some((Leader, Some(6)))),
        ("hashicorp-raft", &json("clearing log suffix", r#""from":7,"to":9"#), Some((Truncate, Some(7)))),
        ("hashicorp-raft", &json("snapshot complete up to", r#""index":41"#), Some((Snapshot, Some(41)))),
        ("hashicorp-raft", &json("election won", r#""tally":2,"term":6"#), Some((Leader, Some(6)))),
        ("hashicorp-raft", &json("election won", r#""tally":2"#), Some((Leader, None))),
        ("etcd-raft", "I | etcdserver: saved snapshot at index 41", Some((Snapshot, Some(41)))),
        (
            "etcd-raft",
            r#"{"msg":"saved snapshot","member":"n2","snapshot-index":41}"#,
            Some((Snapshot, Some(41))),
        ),
        ("openraft", "INFO server_state_handler: become leader id=1", Some((Leader, None))),
        ("openraft", r#"{"fields":{"message":"become leader","id":"1"}}"#, Some((Leader, None))),
        ("openraft", "DEBUG vote_handler: become leader: node-1, my vote: T1-N1:committed", None),
        ("openraft", "INFO server_state_handler: quit leader id=1", Some((Follower, None))),
        (
            "openraft",
            "INFO engine_impl: handle vote request result req=T2-N3 result=Ok(())",
            Some((Vote, None)),
        ),
        ("openraft", "INFO engine_impl: handle vote request result req=T2-N3 result=Err(ByVote)", None),
        (
            "openraft",
            "INFO following_handler: install_full_snapshot: meta:SnapshotMeta",
            Some((Install, None)),
        ),
    ] {
        let found = events(&LogRules::of(shipped::find(name).unwrap()), line.as_bytes());
        let found: Vec<_> = found.iter().map(|logged| (logged.ev, logged.term.or(logged.index))).collect();
        assert_eq!(found, Vec::from_iter(expected), "{line}");
    }
}

#[test]
fn only_patterns_that_matched_with_their_captures_count_as_seen() {
    let reports_terms = |name: &str, line: &str| {
        LogRules::of(shipped::find(name).unwrap())
            .seen_in(&[line.as_bytes()])
            .tells(LogEvent::has_own_term, &["term"])
    };
    assert!(!reports_terms("redis", "* MASTER MODE enabled"));
    assert!(reports_terms("redis", "* configEpoch set to 3 after successful failover"));
    assert!(!reports_terms("hashicorp-raft", "election won: tally=2"));
}

#[test]
fn a_pre_vote_is_no_vote() {
    for name in ["etcd-raft", "raft-rs"] {
        let text = String::from_utf8(log(name)).unwrap();
        let rehearsal: Vec<&str> =
            text.lines().filter(|line| line.contains("PreVote") || line.contains("pre-candidate")).collect();
        assert!(rehearsal.len() > 1, "{name}");
        assert_eq!(
            events(&LogRules::of(shipped::find(name).unwrap()), rehearsal.join("\n").as_bytes()),
            [],
            "{name}"
        );
    }
}

#[test]
fn a_line_without_its_group_is_of_none() {
    let rules = LogRules {
        group: r"range (?<group>\d+)".to_owned(),
        ..LogRules::of(shipped::find("etcd-raft").unwrap())
    };
    let found = events(
        &rules,
        b"\x1b[32mrange \x1b[1m7\x1b[0m: 1 became leader at term 2\n1 became leader at term 2",
    );
    assert_eq!(
        found.iter().map(|logged| (logged.group.as_deref(), logged.term)).collect::<BTreeSet<_>>(),
        [(Some("7"), Some(2))].into()
    );
}

#[test]
fn panics_and_reports_of_sanitizers_are_notes_in_any_store() {
    let reader = LogReader::new(&LogRules::default()).unwrap();
    for line in [
        "thread 'main' panicked at src/a.rs:1:1:",
        "panic: oh",
        &format!("{SERVICE_EXIT}kv ended (exit status: 1), and is started again]"),
        "==1==ERROR: AddressSanitizer: heap-use-after-free",
        "a: a.c:1: f: Assertion `x' failed.",
    ] {
        assert_eq!(reader.read(line.as_bytes()), [LineMatch::Note], "{line}");
    }
    assert_eq!(reader.read(b"DEBUG: nothing to panic about"), []);
}

#[test]
fn only_the_errors_of_sanitizers_are_forbidden() {
    let reader = LogReader::new(&LogRules::default()).unwrap().with_sanitizers();
    for error in [
        "==7==ERROR: AddressSanitizer: heap-use-after-free on address 0x602000000010",
        "WARNING: ThreadSanitizer: data race (pid=12)",
        "WARNING: DATA RACE",
        "src/log.c:9:13: runtime error: signed integer overflow",
        "/usr/include/c++/12/array:61:36: runtime error: a kind that a later release adds",
        "kv | <stdin>:2:7: runtime error: division by zero",
        "/usr/include/c++/12/bitset:61: runtime error: shift exponent 70 is too large for 64-bit type 'long'",
        "log.c(9,13): runtime error: load of null pointer of type 'int'",
        "<unknown>: runtime error: execution reached an unreachable program point",
        "(/srv/kv+0x11f3): runtime error: member call on null pointer of type 'struct Log'",
        "0x55d0c2a3: runtime error: store to misaligned address 0x1 for type 'int'",
        "ubsan: add-overflow by 0x000055d0c2a3",
        "WARNING: ThreadSanitizer: race on external object (pid=12)",
    ] {
        assert_eq!(reader.read(error.as_bytes()), [LineMatch::Sanitizer], "{error}");
    }
    for note in [
        "==7==ERROR: LeakSanitizer: detected memory leaks",
        "==7==WARNING: AddressSanitizer failed to allocate 0x10000000000 bytes",
        "WARNING: ThreadSanitizer: memory layout is incompatible, possibly due to high-entropy ASLR.",
        "http: panic serving 10.77.0.1:40: runtime error: index out of range",
        "api.go:31: runtime error: index out of range [3] with length 2",
        "2031/04/05 06:07:08: runtime error: integer divide by zero",
        "2031-04-05T06:07:08: runtime error: invalid memory address or nil pointer dereference",
        "script.lua:3: runtime error: division by zero",
    ] {
        assert_eq!(reader.read(note.as_bytes()), [LineMatch::Note], "{note}");
    }
}

#[test]
fn no_line_of_a_log_panics() {
    let sets = shipped::ALL.iter().map(|shipped| shipped::find(shipped.name).unwrap()).collect();
    let rules =
        LogRules { sets, never: vec!["PANIC".into()], group: r"(?<group>\d+)".into(), files: Vec::new() };
    let reader = LogReader::new(&rules).unwrap().with_sanitizers();
    let logs = Vec::from_iter(shipped::ALL.iter().map(|shipped| log(shipped.name)));
    let lines = logs.iter().flat_map(|log| log.split(|byte| *byte == b'\n'));
    let samples = Vec::from_iter(lines.chain([&b"\x1b[1;31mPANIC\x1b[0m in 0x1f"[..]]));
    testkit::mutated::check(&samples, 10_000, |line| {
        reader.read(line);
        reader.find_never(line);
    });
}
