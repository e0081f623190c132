//! The result of a hunt in words.
//!
//! Invariant: the verdict comes last. The short form leaves out only what went as usual, and counts the gaps that it does not name.

mod lists;
mod verdict;

use checker::verdict::counted;

use crate::lifecycle::FindingState;
use crate::summary::{Summary, sum};

/// A stored result may have any time. More than this would overflow as nanoseconds.
const SECONDS_MAX: f64 = 1e9;

/// How much is said about what a hunt has and has not tested.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Detail {
    /// A pass fits one screen.
    Short,
    All,
}

impl Summary {
    /// The report for people.
    pub fn text(&self, detail: Detail) -> String {
        let (word, sentence) = self.verdict();
        let totals = self.totals(detail).join("; ");
        format!(
            "{}{}{}: {totals}\n{word}  {sentence}\n",
            self.findings_text(),
            self.lists(detail),
            self.subject
        )
    }

    /// What was done so far, in short phrases. The most important one comes first.
    pub fn progress(&self) -> Vec<String> {
        let mut parts =
            vec![counted(self.episodes, "episodes"), counted(self.findings.len() as u64, "findings")];
        if let fixed @ 1.. =
            self.not_found_again().iter().filter(|review| review.state() == FindingState::Fixed).count()
        {
            parts.push(format!("{fixed} fixed"));
        }
        let points = self.coverage.known_points().count();
        if points > 0 {
            parts.push(format!("{}/{points} crash points", points - self.coverage.unhit_points().len()));
        }
        if !self.reached.is_empty() {
            let reached = self.reached.values().filter(|count| **count > 0).count();
            parts.push(format!("{reached}/{} moments", self.reached.len()));
        }
        parts.extend([counted(sum(&self.faults), "faults"), counted(self.calls, "calls")]);
        parts
    }

    /// How much was done, and which share of the store it has reached.
    fn totals(&self, detail: Detail) -> Vec<String> {
        let time = units::duration_text(self.seconds.ceil().min(SECONDS_MAX) as u64 * 1_000_000_000);
        let (episodes, faults) = (counted(self.episodes, "episodes"), counted(sum(&self.faults), "faults"));
        let mut totals = vec![format!("{episodes}, {faults}, {} in {time}", counted(self.calls, "calls"))];
        if let Some(exercised) = self.exercised.as_ref().filter(|_| self.episodes > 0) {
            totals.push(exercised.line());
            totals.extend(exercised.skipped_line().filter(|_| detail == Detail::All));
        }
        if detail == Detail::All {
            if !self.reached.is_empty() {
                let reached = self.reached.values().filter(|count| **count > 0).count();
                totals.push(format!("{reached} of {} moments reached", self.reached.len()));
            }
            if let (reached, all @ 1..) = self.coverage.situations.share() {
                totals.push(format!("{reached} of {all} pairs of a situation and a fault"));
            }
        }
        totals.extend(self.coverage.line());
        if let (reached, all @ 1..) = self.functions.share() {
            totals.push(format!("{reached} of {all} functions reached ({} %)", reached * 100 / all));
        }
        totals
    }

    fn findings_text(&self) -> String {
        if self.findings.is_empty() {
            return String::new();
        }
        let Some(kept_going) = &self.kept_going else {
            return self.findings.iter().map(|finding| finding.text(self.state_of(finding))).collect();
        };
        // Stale reads and lost data have one severity in the stored order. For the reader, the loss is worse.
        let (losses, others): (Vec<_>, Vec<_>) =
            self.findings.iter().partition(|finding| finding.has_lost_data());
        let entries: String = losses
            .into_iter()
            .chain(others)
            .zip(1..)
            .map(|(finding, number)| finding.entry(number, self.state_of(finding)))
            .collect();
        format!(
            "{entries}`raftcheck shrink ID` makes a finding small, and `raftcheck replay ID` repeats it.\n\
             To accept a finding, add the line `ID: your reason` for each of its ids to {}\n\n",
            kept_going.file
        )
    }
}
