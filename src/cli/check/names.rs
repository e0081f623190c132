//! Processes that have names in a history, under which they are shown. The checker knows them by numbers.

use checker::history::{ProcessId, visible};
use checker::verdict::{Actor, Caller, Verdict};

#[derive(Clone, Copy, Default)]
pub(super) struct ProcessNames<'n>(pub(super) &'n [(ProcessId, String)]);

impl ProcessNames<'_> {
    fn name(self, process: ProcessId) -> Option<String> {
        let (_, name) = self.0.iter().find(|(known, _)| *known == process)?;
        Some(visible(name).into_owned())
    }

    /// A process in words: `process 3`, or `process reader`.
    pub(super) fn text(self, process: ProcessId) -> String {
        Caller { name: self.name(process), ..Caller::new(process) }.to_string()
    }

    /// Names who made the operations that prove a violation.
    pub(super) fn in_verdict(self, verdict: &mut Verdict) {
        let Verdict::Violated(counterexample) = verdict else { return };
        for evidence in &mut counterexample.evidence {
            if let Actor::Client(caller) = &mut evidence.actor {
                caller.name = self.name(caller.process);
            }
        }
    }
}
