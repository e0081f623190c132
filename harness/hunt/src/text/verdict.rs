//! The last line of a hunt: its result as a word and a sentence.

use std::collections::BTreeMap;

use checker::verdict::counted;
use util::exit::Exit;

use crate::finding::Finding;
use crate::lifecycle::{FindingState, Review};
use crate::summary::Summary;

impl Summary {
    /// The result as a word in capitals, and as a sentence.
    pub fn verdict(&self) -> (&'static str, String) {
        let (word, sentence) = match self.exit() {
            Exit::Differs if self.kept_going.is_some() => {
                let states = by_state(self.findings.iter().map(|finding| self.state_of(finding)));
                let findings = counted(self.findings.len() as u64, "findings");
                return ("FAIL", format!("{findings} ({states}){}", self.about_known()));
            }
            Exit::AsExpected if self.kept_going.as_ref().is_some_and(|part| !part.accepted.is_empty()) => {
                ("PASS", "only accepted violations found")
            }
            Exit::Differs
                if self.findings.iter().all(Finding::never_came_back) && !self.findings.is_empty() =>
            {
                ("FAIL", "found a violation, which did not come back")
            }
            Exit::Differs => ("FAIL", "found a violation"),
            Exit::Thresholds => ("FAIL", "no violation found, but the nodes leak resources"),
            Exit::Interrupted => ("INTERRUPTED", "no violation so far"),
            Exit::Usage => ("ERROR", "the parts have tested different builds of the store"),
            Exit::Inconclusive if self.error.is_some() => ("INCONCLUSIVE", "a hunt could not run"),
            Exit::Inconclusive if self.unfinished => {
                ("INCONCLUSIVE", "a hunt was killed, or is still running")
            }
            Exit::Inconclusive if !self.missing.is_empty() => ("INCONCLUSIVE", "a part is missing"),
            Exit::Inconclusive if self.has_unconfirmed_outage => {
                ("INCONCLUSIVE", "a cluster did not recover, and the time was over before that was confirmed")
            }
            Exit::Inconclusive | Exit::Vacuous if self.exit_of_episodes() != self.exit() => (
                if self.exit() == Exit::Vacuous { "VACUOUS" } else { "INCONCLUSIVE" },
                "a part has not passed",
            ),
            Exit::Inconclusive => {
                ("INCONCLUSIVE", "too many episodes have no verdict; try fewer --jobs or --speed 1x")
            }
            Exit::Vacuous => ("VACUOUS", "too little was tested, so the hunt says nothing about the store"),
            _ => ("PASS", "no violation found"),
        };
        (word, format!("{sentence}{}", self.about_known()))
    }

    /// "; 2 known findings: 1 not reproduced, 1 fixed", for those that were not found again.
    fn about_known(&self) -> String {
        let states: Vec<FindingState> = self.not_found_again().iter().map(Review::state).collect();
        let count = states.len() as u64;
        match states.first() {
            None => String::new(),
            Some(first) if states.iter().all(|state| state == first) => {
                format!("; {} {}", counted(count, "findings"), first.words())
            }
            Some(_) => format!("; {}: {}", counted(count, "known findings"), by_state(states.into_iter())),
        }
    }
}

/// "1 still failing, 2 new".
fn by_state(states: impl Iterator<Item = FindingState>) -> String {
    let mut counts: BTreeMap<FindingState, u64> = BTreeMap::new();
    states.for_each(|state| *counts.entry(state).or_default() += 1);
    counts.iter().map(|(state, count)| format!("{count} {}", state.words())).collect::<Vec<_>>().join(", ")
}
