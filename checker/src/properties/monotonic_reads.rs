//! `monotonic-reads`: once a client saw a value, its later reads of that key never show an older one.
//!
//! ```yaml
//! checks: [monotonic-reads]
//! ```
//!
//! A client is a process of the history: after a call of unknown outcome it goes on as another one, of whom nothing is
//! asked. Older is only what certainly is, see `sessions`. The reader of a violation sees the two reads, and the two
//! updates whose values they show. Reference: Terry et al., Session Guarantees, 1994.

use rustc_hash::FxHashMap;

use super::sessions::{SessionIndex, saw};
use super::{Applies, Harm, PropertyInput, PropertyKind, Run};
use crate::history::{Key, ProcessId, Value};
use crate::linearizability::describe;
use crate::params::Params;
use crate::verdict::{Budget, Coverage, Summary, Verdict};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::MONOTONIC_READS,
    summary: "After a client has seen a value, it never reads an older value of that key.",
    example: "checks: [monotonic-reads]",
    settings: &[],
    needs: PropertyInput::History,
    shows: Harm::StaleRead,
    applies: Applies::BeyondReadAfterWrite,
    judge,
};

fn judge(run: &Run<'_>, _: &Params, budget: &Budget<'_>) -> Verdict {
    let sessions = match SessionIndex::new(run.history, budget) {
        Ok(sessions) => sessions,
        Err(cause) => return Verdict::Inconclusive(cause),
    };
    // For each client and key the read that showed most.
    let mut newest: FxHashMap<(ProcessId, &Key), usize> = FxHashMap::default();
    let mut examined = 0;
    for (read, value) in sessions.reads() {
        if let Some(cause) = sessions.over(read) {
            return Verdict::Inconclusive(cause);
        }
        let operation = sessions.operation(read);
        let key = operation.op.key();
        examined += 1;
        let Some(&before) = newest.get(&(operation.process, key)) else {
            newest.insert((operation.process, key), read);
            continue;
        };
        let updates = match sessions.grows(key) {
            true => shrunk(&sessions, before, value).then(Vec::new),
            false => sessions
                .writer(before)
                .filter(|writer| sessions.precedes(read, *writer))
                .map(|writer| vec![writer]),
        };
        if let Some(mut shown) = updates {
            let first = sessions.operation(before);
            let second = operation;
            let summary = Summary::default().and_process(operation.process).and(format!(
                " saw {} and later {}, which is older",
                describe(first.op, first.reply()),
                describe(second.op, second.reply())
            ));
            shown.extend([before, read]);
            shown.extend(sessions.writer(read));
            return sessions.violated(summary, &shown);
        }
        if moves_on(&sessions, before, read) {
            newest.insert((operation.process, key), read);
        }
    }
    Verdict::Holds(Coverage::new(examined, "reads"))
}

/// Whether an element that the earlier read showed is gone.
fn shrunk(sessions: &SessionIndex<'_>, before: usize, later: &Value) -> bool {
    let items = |value: &Value| match value {
        Value::List(items) => items.len(),
        _ => 0,
    };
    match (saw(&sessions.operation(before)), later) {
        (Some(Value::List(earlier)), Value::List(now)) => {
            earlier.len() > now.len() || {
                let now: rustc_hash::FxHashSet<&Value> = now.iter().collect();
                earlier.iter().any(|item| !now.contains(item))
            }
        }
        (Some(earlier), now) => items(earlier) > items(now),
        (None, _) => false,
    }
}

/// Whether the later read is a better one to compare with: its update was made later.
fn moves_on(sessions: &SessionIndex<'_>, before: usize, read: usize) -> bool {
    match (sessions.writer(before), sessions.writer(read)) {
        (Some(old), Some(new)) => {
            sessions.operation(new).invoked.index >= sessions.operation(old).invoked.index
        }
        (Some(_), None) => sessions.grows(sessions.operation(read).op.key()),
        (None, _) => true,
    }
}
