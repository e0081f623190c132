//! A finding of a hunt, and its text.

use std::fmt::Write;
use std::path::{Path, PathBuf};

use checker::history::visible;
use checker::verdict::counted;
use report::cut;
use serde::{Deserialize, Serialize};
use util::shell;

use super::cause::Cause;
use super::id::covers;
use super::lifecycle::{FailureRate, FindingState};
use super::true_speed::TrueSpeed;

/// A violation that was not expected. In a result, it is one occurrence as an example, and its cause counts them all.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Finding {
    /// The violated checks, each with its sentence. The worst comes first.
    pub violated: Vec<(String, String)>,
    pub seed: u64,
    /// From the start of the search to the verdict, in true seconds.
    pub after_seconds: f64,
    /// The run directory.
    pub directory: String,
    /// The suite of the episode.
    pub suite: String,
    /// The file that keeps the suite of the episode.
    pub file: Option<String>,
    /// What happened at 1x, if it was found at a higher speed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub true_speed: Option<TrueSpeed>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<Cause>,
    /// The reason for which it is accepted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// A copy of [`Self::title`] for readers of the JSON.
    #[serde(default, rename = "title", skip_serializing_if = "Option::is_none")]
    pub(super) stored_title: Option<String>,
    /// A copy of `Summary::state_of` for readers of the JSON.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) state: Option<FindingState>,
    /// How often its suite failed when it was run again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rate: Option<FailureRate>,
    /// How many runs have tried in vain to bring it back, in any form. 0 if one has failed.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub attempts: u64,
    /// The ids that it had before the hunt replaced its suite by a better one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub former_ids: Vec<String>,
    /// The functions that no episode had reached before its run.
    #[serde(skip)]
    pub(super) new_functions: Vec<String>,
    /// What its run had tested, and so what a run must test to show that it is fixed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub required: Option<judge::Required>,
    /// The findings with other ids that have the same cause.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub also: Vec<Finding>,
    /// Where the reader of a stored result has found the run directory.
    #[serde(skip)]
    pub moved_to: Option<PathBuf>,
}

fn is_zero(count: &u64) -> bool {
    *count == 0
}

impl Finding {
    pub fn directory(&self) -> &Path {
        self.moved_to.as_deref().unwrap_or(Path::new(&self.directory))
    }

    /// Results of release 0.1.0 have no ids, so the first violated check stands in.
    pub fn id(&self) -> String {
        let check = self.violated.first().map(|(check, _)| check);
        self.cause.as_ref().map(|cause| &cause.id).or(check).cloned().unwrap_or_default()
    }

    /// This finding, and those that were merged into it.
    pub fn members(&self) -> impl Iterator<Item = &Finding> {
        std::iter::once(self).chain(&self.also)
    }

    /// How often it was found, under any of its ids.
    pub fn count(&self) -> u64 {
        self.members()
            .map(|one| one.cause.as_ref().map_or(1, |cause| cause.count))
            .fold(0, u64::saturating_add)
    }

    /// How often its suite fails, as a sentence.
    pub fn rate_sentence(&self) -> Option<String> {
        if self.never_came_back() {
            let (runs, run) = (counted(self.attempts, "runs"), shell::path(self.directory()));
            return Some(format!(
                "It did not come back in {runs}. To try for longer: raftcheck shrink {run} --for 10m"
            ));
        }
        let FailureRate { failed, runs } = self.rate?;
        Some(format!("Its suite failed in {failed} of {}.", counted(runs, "runs")))
    }

    /// Whether it was seen once, and all runs since have passed.
    pub(super) fn never_came_back(&self) -> bool {
        self.attempts > 0
            && self.count() == 1
            && self.true_speed.as_ref().is_none_or(|at_1x| at_1x.failed == 0)
    }

    /// Whether it shows a lost write or a wrong replica.
    pub fn has_lost_data(&self) -> bool {
        self.cause.as_ref().is_some_and(Cause::has_lost_data)
    }

    /// Whether no fault came before the violation.
    pub(super) fn needs_no_fault(&self) -> bool {
        self.cause.as_ref().is_some_and(|cause| cause.faults == 0)
    }

    /// The only finding of a hunt, with its steps and what to do next.
    pub(super) fn text(&self, state: FindingState) -> String {
        let mut text = format!(
            "Found after {:.1} s: {} ({})\n{}\n",
            self.after_seconds,
            self.title(),
            state.words(),
            self.description()
        );
        for line in fault_section(&self.suite) {
            let _ = writeln!(text, "  {}", cut::lines(line));
        }
        let run = shell::path(self.directory());
        let _ = writeln!(text, "\n{}  to make it small: raftcheck shrink {run}", self.files());
        if self.true_speed.is_some() {
            let _ = writeln!(text, "  to try it at 1x: raftcheck replay {run} --runs 20 --speed 1x");
        }
        format!("{text}  to see how often: raftcheck replay {run} --runs 20\n\n")
    }

    /// One entry of a list of findings.
    pub(super) fn entry(&self, number: usize, state: FindingState) -> String {
        let Some(cause) = &self.cause else { return self.text(state) };
        format!(
            "{number}. {} ({}, {}, first after {:.0} s)\n{}{}\n",
            self.title(),
            state.words(),
            times(self.count()),
            cause.first_after_seconds,
            self.description(),
            self.files()
        )
    }

    /// The proof of the worst check, the crash message of a node, and the faults before the violation.
    fn description(&self) -> String {
        let (worst, others) = self.violated.split_at(self.violated.len().min(1));
        let mut lines =
            Vec::from_iter(worst.iter().map(|(check, proof)| format!("{check}: {}", cut::lines(proof))));
        if !others.is_empty() {
            let names = Vec::from_iter(others.iter().map(|(check, _)| check.as_str()));
            lines.push(format!("Also violated: {}.", names.join(", ")));
        }
        if let Some(cause) = &self.cause {
            lines.extend(cause.quoted_message());
            lines.push(cause.sentence());
        }
        lines.extend(self.former_ids.iter().filter(|former| !covers(&self.id(), former)).map(|former| {
            format!(
                "It was first seen as {}. If that is another bug, a hunt after the fix finds it again.",
                visible(former)
            )
        }));
        lines.extend(self.rate_sentence());
        lines.extend(self.true_speed.as_ref().map(TrueSpeed::text));
        lines.iter().map(|line| format!("  {line}\n")).collect()
    }

    /// Its files, and the command that comes next.
    fn files(&self) -> String {
        let suite = self.file.as_ref().map(|file| format!("  suite      {file}\n")).unwrap_or_default();
        let page = self.directory().join("report.html");
        let run = shell::path(self.directory());
        let id = self
            .cause
            .as_ref()
            .map(|cause| format!("  id         {}\n", visible(&cause.id)))
            .unwrap_or_default();
        let also: String = self
            .also
            .iter()
            .map(|one| format!("  also as    {}: {}\n", visible(&one.id()), one.title()))
            .collect();
        format!("{id}{also}  page       {}\n{suite}  to see why: raftcheck explain {run}\n", page.display())
    }
}

/// "once", or "3 times".
pub fn times(count: u64) -> String {
    if count == 1 { "once".to_owned() } else { counted(count, "times") }
}

/// The lines of `faults:` in the text of a suite.
fn fault_section(suite: &str) -> impl Iterator<Item = &str> {
    let mut lines = suite.lines().skip_while(|line| *line != "faults:");
    lines.next().into_iter().chain(lines.take_while(|line| line.starts_with(' ')))
}
