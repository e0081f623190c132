//! The result of a hunt in words, in English or Chinese. The terminal, the overview and JUnit all take their sentences from here.
//!
//! Invariant: the verdict comes last. The short form leaves out only what went as usual, and counts the gaps that it does not name.
//! Both languages state the same facts, so a stored text without a translation is shown in English and never left out.

mod count;
mod exceptions;
pub(crate) mod faults;
mod finding;
mod leaks;
mod lists;
pub(crate) mod progress;
mod quotes;
mod review;
mod scope;
mod shortfalls;
mod title;
mod totals;
mod verdict;

use suite::{Language, localized};

pub use self::review::known_findings;
pub use self::scope::{gap_phrase, why_unaudited};
use crate::summary::Summary;

/// How much is said about what a hunt has and has not tested.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Detail {
    /// A pass fits one screen.
    Short,
    All,
}

impl Summary {
    /// The report for people.
    pub fn text(&self, detail: Detail, language: Language) -> String {
        let (word, sentence) = self.verdict(language);
        format!(
            "{}{}{}\n{word}  {sentence}\n",
            self.findings_text(language),
            self.lists(detail, language),
            self.totals(detail, language)
        )
    }

    fn findings_text(&self, language: Language) -> String {
        if self.findings.is_empty() {
            return String::new();
        }
        let Some(kept_going) = &self.kept_going else {
            return self
                .findings
                .iter()
                .map(|finding| finding.text(self.state_of(finding), language))
                .collect();
        };
        // Stale reads and lost data have one severity in the stored order. For the reader, the loss is worse.
        let (losses, others): (Vec<_>, Vec<_>) =
            self.findings.iter().partition(|finding| finding.has_lost_data());
        let entries: String = losses
            .into_iter()
            .chain(others)
            .zip(1..)
            .map(|(finding, number)| finding.entry(number, self.state_of(finding), language))
            .collect();
        let file = &kept_going.file;
        localized!(
            language,
            "{entries}用 `raftcheck shrink ID` 精简一个问题，用 `raftcheck replay ID` 重放它。\n\
             要接受一个问题，请为它的每个 id 写一行 `ID: 你的理由`，加入 {file}\n\n",
            "{entries}`raftcheck shrink ID` makes a finding small, and `raftcheck replay ID` repeats it.\n\
             To accept a finding, add the line `ID: your reason` for each of its ids to {file}\n\n"
        )
    }
}
