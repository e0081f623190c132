//! The result of a hunt, as a file and as text. The results of several hunts add up.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::{Path, PathBuf};

use basics::exit::Exit;
use basics::shell;
use checker::verdict::counted;
use events::moment::Moment;
use report::cut;
use serde::{Deserialize, Serialize};

use super::coverage::{self, Coverage, add_counts};
use super::true_speed::TrueSpeed;

/// The version of the file.
pub const FORMAT: u32 = 1;

/// The result of a hunt.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Summary {
    pub format: u32,
    /// The store or suite, with its `--set` arguments.
    pub subject: String,
    /// The shares that are in it, each as its number and the number of all shares.
    pub parts: Vec<(u64, u64)>,
    /// After a merge: the shares without a result.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missing: Vec<String>,
    /// The time of the search, in true seconds. That of several parts is their sum.
    pub seconds: f64,
    /// The episodes that came to their end.
    pub episodes: u64,
    /// The episodes without a verdict, counted by reason.
    pub undecided: BTreeMap<String, u64>,
    /// The directories of the first few episodes without a verdict.
    pub undecided_runs: Vec<String>,
    /// Acknowledged calls.
    pub calls: u64,
    /// How often each fault that was drawn was installed.
    pub faults: BTreeMap<String, u64>,
    /// In how many episodes each moment happened.
    pub reached: BTreeMap<String, u64>,
    /// In how many episodes each assertion of the store was reached that wants to be.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub assertions: BTreeMap<String, u64>,
    /// In how many episodes the logs had a line like this, which looks like trouble.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub logged: BTreeMap<String, u64>,
    pub findings: Vec<Finding>,
    /// Limits of this hunt that the reader should know.
    pub remarks: Vec<String>,
    pub interrupted: bool,
    /// The `--seed` with which the same share goes on.
    pub next_seed: u64,
    /// The `--seed` with which it began. Hunts of one part with one seed draw the same episodes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seed: Option<u64>,
    /// The evidence for a pass. A result without it is never starved.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub exercised: Option<Coverage>,
}

/// A violation that was not expected.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Finding {
    /// The violated checks, each with its sentence.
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
    /// Where the reader of a stored result has found the run directory.
    #[serde(skip)]
    pub moved_to: Option<PathBuf>,
}

impl Summary {
    /// Adds the result of another part.
    pub fn add(&mut self, other: Summary) {
        add_counts(&mut self.undecided, other.undecided);
        add_counts(&mut self.faults, other.faults);
        add_counts(&mut self.reached, other.reached);
        add_counts(&mut self.assertions, other.assertions);
        add_counts(&mut self.logged, other.logged);
        // A sum that lacks the evidence of some episodes would look starved.
        self.exercised = match (self.exercised.take(), other.exercised) {
            (Some(mut mine), Some(theirs)) => {
                mine.add(theirs);
                Some(mine)
            }
            (_, theirs) if self.episodes == 0 => theirs,
            (mine, _) => mine.filter(|_| other.episodes == 0),
        };
        self.seed = self.seed.filter(|seed| other.seed == Some(*seed));
        self.seconds += other.seconds;
        self.episodes = self.episodes.saturating_add(other.episodes);
        self.calls = self.calls.saturating_add(other.calls);
        self.interrupted |= other.interrupted;
        self.next_seed = self.next_seed.max(other.next_seed);
        add_new(&mut self.parts, other.parts);
        self.add_findings(other.findings);
        self.undecided_runs.extend(other.undecided_runs);
        add_new(&mut self.remarks, other.remarks);
    }

    /// Adds the findings that it does not have yet.
    pub(super) fn add_findings(&mut self, findings: Vec<Finding>) {
        for finding in findings {
            let is_same = |known: &Finding| {
                (&known.directory, known.after_seconds) == (&finding.directory, finding.after_seconds)
            };
            if !self.findings.iter().any(is_same) {
                self.findings.push(finding);
            }
        }
    }

    /// Each reason why the hunt has tested too little for a pass, with its cure.
    fn starvation(&self) -> Vec<String> {
        let reasons =
            self.exercised.as_ref().map(|coverage| coverage.starvation(&self.faults)).unwrap_or_default();
        let is_empty = self.episodes == 0 || (!self.faults.is_empty() && sum(&self.faults) == 0);
        match reasons.is_empty() && is_empty {
            true => vec![
                "No episode with a fault came to its end. Give the hunt more time with --for.".to_owned(),
            ],
            false => reasons,
        }
    }

    /// The shares that no part of this result covers: "2/5".
    pub fn missing_parts(&self) -> Vec<String> {
        let all = self.parts.iter().map(|(_, all)| *all).max().unwrap_or(0).min(1000);
        (1..=all)
            .filter(|part| !self.parts.contains(&(*part, all)))
            .map(|part| format!("{part}/{all}"))
            .collect()
    }

    /// The exit code. A few episodes without a verdict are usual under faults; more than a quarter make the hunt inconclusive.
    pub fn exit(&self) -> Exit {
        if !self.findings.is_empty() {
            Exit::Differs
        } else if self.interrupted {
            Exit::Interrupted
        } else if !self.missing.is_empty() || sum(&self.undecided) > self.episodes / 4 {
            Exit::Inconclusive
        } else if !self.starvation().is_empty() {
            Exit::Vacuous
        } else {
            Exit::AsExpected
        }
    }

    /// The state in one line.
    pub fn line(&self) -> String {
        let time = units::duration_text(self.seconds.ceil().min(1e9) as u64 * 1_000_000_000);
        let mut line = format!(
            "{}, {}, {} in {time}",
            counted(self.episodes, "episodes"),
            counted(sum(&self.faults), "faults"),
            counted(self.calls, "calls")
        );
        if !self.reached.is_empty() {
            let _ = write!(
                line,
                "; {} of {} moments reached",
                self.reached.values().filter(|count| **count > 0).count(),
                self.reached.len()
            );
        }
        line
    }

    /// The report for people.
    pub fn text(&self) -> String {
        let findings: String = self.findings.iter().map(Finding::text).collect();
        let mut text =
            format!("{findings}{}{}\n{}: {}", self.lists(), self.verdict(), self.subject, self.line());
        let unseen = Moment::ALL.len().saturating_sub(self.reached.len());
        if !self.reached.is_empty() && unseen > 0 {
            let _ = write!(text, ", and {unseen} more cannot be seen in this store");
        }
        if let Some(coverage) = self.exercised.as_ref().filter(|_| self.episodes > 0) {
            let _ = write!(text, "\nexercised: {}", coverage.line(sum(&self.faults)));
        }
        text + "\n"
    }

    /// What the reader should know beside the findings.
    fn lists(&self) -> String {
        let never = |counts: &BTreeMap<String, u64>| {
            counts.iter().filter(|(_, count)| **count == 0).map(|(name, _)| name.clone()).collect::<Vec<_>>()
        };
        let moments = never(&self.reached)
            .into_iter()
            .filter_map(|name| Some(Moment::named(&name)?.absence().to_owned()));
        let faults =
            never(&self.faults).into_iter().map(|name| format!("`{name}` was drawn and never installed"));
        let assertions = never(&self.assertions)
            .into_iter()
            .map(|message| format!("the assertion \"{}\"", checker::history::visible(&message)));
        let reasons = self.undecided.iter().map(|(why, count)| format!("{count} x {why}"));
        let lists = [
            (
                format!("Never reached in {}", counted(self.episodes, "episodes")),
                moments.chain(faults).chain(assertions).filter(|_| self.episodes > 0).collect(),
            ),
            (
                "Episodes without a verdict".to_owned(),
                reasons.chain(self.undecided_runs.iter().map(|run| format!("see {run}"))).collect(),
            ),
            (
                "In the logs".to_owned(),
                self.logged
                    .iter()
                    .map(|(line, count)| format!("{count} x {}", checker::history::visible(line)))
                    .collect(),
            ),
            ("Parts without a result".to_owned(), self.missing.clone()),
            ("Remarks".to_owned(), self.remarks.clone()),
            (
                "Too little was tested".to_owned(),
                if self.exit() == Exit::Vacuous { self.starvation() } else { Vec::new() },
            ),
        ];
        let mut text = String::new();
        for (title, lines) in lists.iter().filter(|(_, lines)| !lines.is_empty()) {
            let _ = writeln!(text, "{title}:\n  {}\n", lines.join("\n  "));
        }
        text
    }

    fn verdict(&self) -> &'static str {
        match self.exit() {
            Exit::Differs => "FAIL  found a violation",
            Exit::Interrupted => "INTERRUPTED  no violation so far",
            Exit::Inconclusive if !self.missing.is_empty() => "INCONCLUSIVE  a part is missing",
            Exit::Inconclusive => {
                "INCONCLUSIVE  too many episodes have no verdict; try fewer --jobs or --speed 1x"
            }
            Exit::Vacuous => "VACUOUS  the hunt was starved, so it says nothing about the store",
            _ => "PASS  no violation found",
        }
    }
}

fn sum(counts: &BTreeMap<String, u64>) -> u64 {
    coverage::sum(counts.values())
}

fn add_new<T: PartialEq>(known: &mut Vec<T>, more: Vec<T>) {
    for one in more {
        if !known.contains(&one) {
            known.push(one);
        }
    }
}

impl Finding {
    fn text(&self) -> String {
        let mut text = format!("Found after {:.1} s, with seed {}:\n", self.after_seconds, self.seed);
        for (check, sentence) in &self.violated {
            let _ = writeln!(text, "  {check}: {}", cut::lines(sentence));
        }
        if let Some(true_speed) = &self.true_speed {
            let _ = writeln!(text, "  {}", true_speed.text());
        }
        text.push('\n');
        let from_faults = self.suite.lines().skip_while(|line| *line != "faults:").enumerate();
        for (_, line) in from_faults.take_while(|(number, line)| *number == 0 || line.starts_with(' ')) {
            let _ = writeln!(text, "  {line}");
        }
        let directory = self.moved_to.as_deref().unwrap_or(Path::new(&self.directory));
        let run = shell::path(directory);
        let _ = writeln!(text, "\n  page       {}/report.html", directory.display());
        if let Some(file) = &self.file {
            let _ = writeln!(text, "  suite      {file}");
        }
        if self.true_speed.is_some() {
            let _ = writeln!(text, "  at 1x      raftcheck replay {run} --runs 20 --speed 1x");
        }
        format!(
            "{text}  how often  raftcheck replay {run} --runs 20\n  why        raftcheck shrink {run}\n\n"
        )
    }
}
