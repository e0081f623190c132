//! Processes that have names in a history, under which they are shown. The checker knows them by numbers.

use checker::history::{ProcessId, visible};
use checker::verdict::Verdict;
use report::explain::Explanation;
use report::html::Chart;

#[derive(Clone, Copy, Default)]
pub(super) struct ProcessNames<'n>(pub(super) &'n [(ProcessId, String)]);

impl ProcessNames<'_> {
    /// Puts the name into a text that says who did something: `process 3 via n1`, `T1 process 3`.
    fn put(self, who: &mut String) {
        const PROCESS: &str = "process ";
        let Some(from) = who.find(PROCESS).map(|at| at + PROCESS.len()).filter(|_| !self.0.is_empty()) else {
            return;
        };
        let digits = who[from..].bytes().take_while(u8::is_ascii_digit).count();
        let number = who[from..from + digits].parse().map(ProcessId);
        if let Some((_, name)) = self.0.iter().find(|(process, _)| Ok(*process) == number) {
            who.replace_range(from..from + digits, &visible(name));
        }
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
