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
        .filter_map(|finding| if let Finding::Event(event) = finding { Some(event) } else { None })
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
            let is_whole = |one: &LoggedEvent| {
                has("term", one.term.is_some())
                    && has("index", one.index.is_some())
                    && has("to", one.to.is_some())
                    && has("group", one.group.is_some())
            };
            assert!(found.iter().any(|one| one.ev == *event && is_whole(one)), "{}: {pattern}", shipped.name);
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
        found.iter().map(|one| (one.group.as_deref(), one.term)).collect::<BTreeSet<_>>(),
        [(Some("7"), Some(2))].into()
    );
}

#[test]
fn panics_and_reports_of_sanitizers_are_notes_in_any_store() {
    let reader = LogReader::new(&LogRules::default()).unwrap();
    for line in [
        "thread 'main' panicked at src/a.rs:1:1:",
        "panic: oh",
        "==1==ERROR: AddressSanitizer: heap-use-after-free",
        "a: a.c:1: f: Assertion `x' failed.",
    ] {
        assert_eq!(reader.read(line.as_bytes()), [Finding::Note], "{line}");
    }
    assert_eq!(reader.read(b"DEBUG: nothing to panic about"), []);
}
