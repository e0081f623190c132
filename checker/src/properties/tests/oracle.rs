//! `leader-completeness` compared with an oracle that looks through whole logs at every commit and every election.

use std::collections::BTreeMap;

use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha12Rng;

use super::*;
use crate::trace::logs::{LogSlot, NodeLog};
use crate::trace::{TraceEventKind, TracedEntry, TracedRole};

/// Finds a leader that lacks an entry committed in an earlier term. Returns the position of the election, and the index.
fn oracle(trace: &Trace) -> Option<(usize, u64)> {
    let mut committed: BTreeMap<u64, (TracedEntry, u64)> = BTreeMap::new();
    let mut logs = vec![NodeLog::default(); trace.nodes.len()];
    let mut leads = vec![None; trace.nodes.len()];
    for (position, event) in trace.events.iter().enumerate() {
        let node = event.node.0 as usize;
        logs[node].observe(trace, position, event);
        match event.what {
            TraceEventKind::Boot(_) => leads[node] = None,
            TraceEventKind::Role(role, _) => leads[node] = (role == TracedRole::Leader).then_some(event.term),
            TraceEventKind::Commit(commit) if leads[node] == Some(event.term) => {
                for index in 1..=commit.index {
                    let LogSlot::Holds(entry, _) = logs[node].at(index) else { continue };
                    let known = committed.entry(index).or_insert((entry, event.term));
                    if event.term < known.1 {
                        *known = (entry, event.term);
                    }
                }
            }
            _ => {}
        }
    }
    let mut logs = vec![NodeLog::default(); trace.nodes.len()];
    for (position, event) in trace.events.iter().enumerate() {
        let log = &mut logs[event.node.0 as usize];
        let lacks = |(index, (entry, term)): (&u64, &(TracedEntry, u64))| {
            let differs = match log.at(*index) {
                LogSlot::Holds(found, _) => found != *entry,
                LogSlot::Covered(covered) => covered != entry.term,
                LogSlot::Unknown => false,
                LogSlot::Beyond => true,
            };
            (differs && *term < event.term).then_some((position, *index))
        };
        if matches!(event.what, TraceEventKind::Role(TracedRole::Leader, _))
            && let Some(found) = committed.iter().find_map(lacks)
        {
            return Some(found);
        }
        log.observe(trace, position, event);
    }
    None
}

/// Some lines of two nodes that hold, lose and commit a few entries as it pleases chance.
fn lines(chance: &mut ChaCha12Rng) -> String {
    let mut text = String::new();
    let mut terms = [1; 2];
    for _ in 0..chance.random_range(5..40) {
        let node = chance.random_range(0..2);
        let index = chance.random_range(1..5);
        let of = chance.random_range(1..3);
        let entry = |index: u64| format!("{index}/{of}/{index}{of}");
        let event = match chance.random_range(0..12) {
            0..4 => format!("append entries={},{}", entry(index), entry(index + 1)),
            4 => format!("truncate from={index}"),
            5 => format!("fsync index={index} hard_state=false"),
            6 => format!("boot boot=2 last_index={index} last_term={of}"),
            7 => format!("snapshot index={index} entry_term={of} state=installed"),
            8 | 9 => format!("commit index={index} entry_term={of} acks=n1,n2"),
            _ => {
                terms[node] = chance.random_range(1..6);
                "role role=leader".to_owned()
            }
        };
        text.push_str(&format!("n{} {} {event}\n", node + 1, terms[node]));
    }
    text
}

#[test]
fn leaders_are_compared_with_what_was_committed_as_if_whole_logs_were_looked_through() {
    let mut chance = ChaCha12Rng::seed_from_u64(testkit::seed());
    let mut violated = 0;
    let mut holds = 0;
    let rounds = testkit::rounds(10_000);
    for _ in 0..rounds {
        let lines = lines(&mut chance);
        let trace = trace(&lines);
        match (oracle(&trace), judge_run("leader-completeness", &History::default(), None, &trace)) {
            (Some((position, index)), Verdict::Violated(found)) => {
                let time = trace.events[position].time;
                assert!(found.evidence.iter().any(|evidence| evidence.start == time), "{lines}");
                let entry = format!("entry {index} ");
                assert!(found.evidence.iter().any(|evidence| evidence.what.contains(&entry)), "{lines}");
                violated += 1;
            }
            (None, Verdict::Holds(_)) => holds += 1,
            (oracle, verdict) => panic!("{oracle:?} {verdict:?}\n{lines}"),
        }
    }
    assert!(violated.min(holds) > rounds / 10, "{violated} {holds}");
}
