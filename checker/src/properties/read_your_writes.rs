//! `read-your-writes`: a client never reads a value that is older than its own last acknowledged write of that key.
//!
//! ```yaml
//! checks: [read-your-writes]
//! ```
//!
//! A client is a process of the history: after a call of unknown outcome it goes on as another one, of whom nothing is
//! asked. Older is only what certainly is, see `sessions`. The reader of a violation sees the write, the read, and the
//! update whose value it shows. Reference: Terry et al., Session Guarantees, 1994.

use rustc_hash::FxHashMap;

use super::sessions::{SessionIndex, changes, saw};
use super::{Applies, Harm, PropertyInput, PropertyKind, Run};
use crate::history::{Key, ProcessId};
use crate::linearizability::describe;
use crate::params::Params;
use crate::verdict::{Budget, Coverage, Summary, Verdict};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::READ_YOUR_WRITES,
    summary: "A client never reads a value that is older than its own last acknowledged write of that key.",
    example: "checks: [read-your-writes]",
    settings: &[],
    needs: PropertyInput::History,
    shows: Harm::StaleRead,
    applies: Applies::Usually,
    judge,
};

fn judge(run: &Run<'_>, _: &Params, budget: &Budget<'_>) -> Verdict {
    let sessions = match SessionIndex::new(run.history, budget) {
        Ok(sessions) => sessions,
        Err(cause) => return Verdict::Inconclusive(cause),
    };
    let mut own: FxHashMap<(ProcessId, &Key), usize> = FxHashMap::default();
    let mut examined = 0;
    for (at, operation) in sessions.operations() {
        if let Some(cause) = sessions.over(at) {
            return Verdict::Inconclusive(cause);
        }
        let key = operation.op.key();
        if changes(&operation) && operation.acknowledged().is_some() {
            own.insert((operation.process, key), at);
        }
        if saw(&operation).is_none() {
            continue;
        }
        let Some(&write) = own.get(&(operation.process, key)) else { continue };
        examined += 1;
        if sessions.precedes(at, write) {
            let written = sessions.operation(write);
            let summary = Summary::default().and_process(operation.process).and(format!(
                " did {} and later {}, which is older",
                describe(written.op, written.reply()),
                describe(operation.op, operation.reply())
            ));
            let mut shown = vec![write, at];
            shown.extend(sessions.writer(at));
            return sessions.violated(summary, &shown);
        }
    }
    Verdict::Holds(Coverage::new(examined, "reads of keys that the client had written"))
}
