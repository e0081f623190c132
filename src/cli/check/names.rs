//! Processes that have names in a history, under which they are shown. The checker knows them by numbers.

use checker::history::{ProcessId, visible};
use checker::verdict::{Caller, Verdict};
use report::explain::Explanation;
use report::html::Chart;

#[derive(Clone, Copy, Default)]
pub(super) struct ProcessNames<'n>(pub(super) &'n [(ProcessId, String)]);

impl ProcessNames<'_> {
    /// Puts the name into a text that says who did something: `process 3 via n1`, `T1 process 3`.
    fn put(self, who: &mut String) {
        *who = Caller::rename_in(who, |number| {
            let (_, name) = self.0.iter().find(|(process, _)| *process == number)?;
            Some(Caller::new(visible(name)).to_string())
        });
    }

    /// Names who made the operations that prove a violation.
    pub(super) fn in_verdict(self, verdict: &mut Verdict) {
        if let Verdict::Violated(counterexample) = verdict {
            counterexample.evidence.iter_mut().for_each(|evidence| self.put(&mut evidence.who));
        }
    }

    pub(super) fn in_explanation(self, explanation: &mut Explanation) {
        explanation.actors.iter_mut().for_each(|actor| self.put(&mut actor.who));
        explanation.sketch.rows.iter_mut().for_each(|row| self.put(row));
    }

    pub(super) fn in_chart(self, chart: &mut Chart) {
        for tab in &mut chart.tabs {
            tab.lanes.iter_mut().for_each(|lane| self.put(lane));
            tab.items.iter_mut().for_each(|item| self.put(&mut item.who));
        }
    }
}
