//! Which of the suites that hunts have kept a command has run, and why not the others.
//!
//! Invariant: each file is listed once. A suite that any part of a command has run counts as run.

use std::collections::BTreeMap;

use checker::history::visible;
use judge::{Item, Omission};
use serde::{Deserialize, Serialize};
use suite::NotTested;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct KeptTally {
    /// The files of the suites that ran. In a dry run, they would run.
    pub ran: Vec<String>,
    /// Each item is a file, and each reason is a clause that follows "because".
    pub not_run: Vec<Omission>,
}

impl KeptTally {
    pub fn is_empty(&self) -> bool {
        self.ran.is_empty() && self.not_run.is_empty()
    }

    pub fn add_run(&mut self, file: &str) {
        self.not_run.retain(|left_out| left_out.item.file() != Some(file));
        if self.ran.iter().all(|known| known != file) {
            self.ran.push(file.to_owned());
        }
    }

    /// The first reason for a file stays.
    pub fn leave_out(&mut self, file: &str, reason: NotTested) {
        let item = Item::File(file.to_owned());
        if self.ran.iter().all(|known| known != file) && self.not_run.iter().all(|known| known.item != item) {
            self.not_run.push(Omission { item, reason });
        }
    }

    pub fn add(&mut self, other: &Self) {
        other.ran.iter().for_each(|file| self.add_run(file));
        for Omission { item, reason } in &other.not_run {
            self.leave_out(&item.to_string(), reason.clone());
        }
    }

    /// The count, and then the suites that are left out, below their reasons. `verb` is "ran" or "would run".
    pub fn lines(&self, verb: &str) -> Vec<String> {
        if self.is_empty() {
            return Vec::new();
        }
        let mut lines = vec![format!("{} of {} {verb}", self.ran.len(), self.ran.len() + self.not_run.len())];
        let mut by_reason: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for Omission { item, reason } in &self.not_run {
            by_reason.entry(reason.why()).or_default().push(item.to_string());
        }
        for (why, files) in by_reason {
            lines.push(format!("left out, because {}:", visible(&why)));
            lines.extend(files.into_iter().map(|file| format!("  {}", visible(&file))));
        }
        lines
    }

    /// [`Self::lines`] as a paragraph. It is empty if there is no kept suite.
    pub fn text(&self, verb: &str) -> String {
        if self.is_empty() {
            String::new()
        } else {
            format!("Kept suites: {}\n", self.lines(verb).join("\n  "))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_suite_that_one_part_has_run_is_not_left_out() {
        let part = |ran, left_out| {
            let mut tally = KeptTally::default();
            tally.add_run(ran);
            tally.leave_out(left_out, NotTested::not_chosen("another part runs it"));
            tally.leave_out("c.yaml", NotTested::not_chosen("it is accepted"));
            tally
        };
        let mut all = part("a.yaml", "b.yaml");
        all.add(&part("b.yaml", "a.yaml"));
        assert_eq!(
            all.text("ran"),
            "Kept suites: 2 of 3 ran\n  left out, because it is accepted:\n    c.yaml\n"
        );
    }
}
