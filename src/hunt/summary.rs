//! The result of a hunt, as a file and as text. The results of several hunts add up.

use std::collections::BTreeMap;
use std::fmt::Write;

use checker::verdict::counted;
use serde::{Deserialize, Serialize};

use crate::exit::Exit;
use crate::moment::Moment;
use crate::shell;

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
    /// The directories of the first few of those.
    pub undecided_runs: Vec<String>,
    /// Acknowledged calls.
    pub calls: u64,
    /// How often each fault that was drawn was installed.
    pub faults: BTreeMap<String, u64>,
    /// In how many episodes each moment happened.
    pub reached: BTreeMap<String, u64>,
    pub findings: Vec<Finding>,
    /// Limits of this hunt that the reader should know.
    pub remarks: Vec<String>,
    pub interrupted: bool,
    /// The `--seed` with which the same share goes on.
    pub next_seed: u64,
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
    /// The file that keeps that suite.
    pub file: Option<String>,
}

impl Summary {
    /// Adds the result of another part.
    pub fn add(&mut self, other: Summary) {
        for (mine, theirs) in [
            (&mut self.undecided, other.undecided),
            (&mut self.faults, other.faults),
            (&mut self.reached, other.reached),
        ] {
            for (name, count) in theirs {
                let sum = mine.entry(name).or_default();
                *sum = sum.saturating_add(count);
            }
        }
        self.seconds += other.seconds;
        self.episodes = self.episodes.saturating_add(other.episodes);
        self.calls = self.calls.saturating_add(other.calls);
        self.interrupted |= other.interrupted;
        self.next_seed = self.next_seed.max(other.next_seed);
        self.parts.extend(other.parts);
        self.findings.extend(other.findings);
        self.undecided_runs.extend(other.undecided_runs);
        self.remarks.extend(other.remarks);
        self.remarks.dedup();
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
        } else if self.episodes == 0 || (!self.faults.is_empty() && sum(&self.faults) == 0) {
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
        let mut text: String = self.findings.iter().map(Finding::text).collect();
        let never = |counts: &BTreeMap<String, u64>| {
            counts.iter().filter(|(_, count)| **count == 0).map(|(name, _)| name.clone()).collect::<Vec<_>>()
        };
        let moments = never(&self.reached)
            .into_iter()
            .filter_map(|name| Some(Moment::named(&name)?.absence().to_owned()));
        let faults =
            never(&self.faults).into_iter().map(|name| format!("`{name}` was drawn and never installed"));
        let reasons = self.undecided.iter().map(|(why, count)| format!("{count} x {why}"));
        let lists = [
            (
                format!("Never reached in {}", counted(self.episodes, "episodes")),
                moments.chain(faults).filter(|_| self.episodes > 0).collect(),
            ),
            (
                "Episodes without a verdict".to_owned(),
                reasons.chain(self.undecided_runs.iter().map(|run| format!("see {run}"))).collect(),
            ),
            ("Parts without a result".to_owned(), self.missing.clone()),
            ("Remarks".to_owned(), self.remarks.clone()),
        ];
        for (title, lines) in lists.iter().filter(|(_, lines)| !lines.is_empty()) {
            let _ = writeln!(text, "{title}:\n  {}\n", lines.join("\n  "));
        }
        let verdict = match self.exit() {
            Exit::Differs => "FAIL  found a violation",
            Exit::Interrupted => "INTERRUPTED  no violation so far",
            Exit::Inconclusive if !self.missing.is_empty() => "INCONCLUSIVE  a part is missing",
            Exit::Inconclusive => {
                "INCONCLUSIVE  too many episodes have no verdict; try fewer --jobs or --speed 1x"
            }
            Exit::Vacuous => "VACUOUS  no episode with a fault came to its end; give it more time with --for",
            _ => "PASS  no violation found",
        };
        format!("{text}{verdict}\n{}: {}\n", self.subject, self.line())
    }
}

fn sum(counts: &BTreeMap<String, u64>) -> u64 {
    counts.values().fold(0, |sum, count| sum.saturating_add(*count))
}

impl Finding {
    fn text(&self) -> String {
        let mut text = format!("Found after {:.1} s, with seed {}:\n", self.after_seconds, self.seed);
        for (check, sentence) in &self.violated {
            let _ = writeln!(text, "  {check}: {sentence}");
        }
        text.push('\n');
        let from_faults = self.suite.lines().skip_while(|line| *line != "faults:").enumerate();
        for (_, line) in from_faults.take_while(|(number, line)| *number == 0 || line.starts_with(' ')) {
            let _ = writeln!(text, "  {line}");
        }
        let run = shell::quote(&self.directory);
        let _ = writeln!(text, "\n  page       {}/report.html", self.directory);
        if let Some(file) = &self.file {
            let _ = writeln!(text, "  suite      {file}");
        }
        format!(
            "{text}  how often  raftcheck replay {run} --runs 20\n  why        raftcheck shrink {run}\n\n"
        )
    }
}
