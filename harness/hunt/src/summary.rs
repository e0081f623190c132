//! The result of a hunt, as it is stored and as it decides the exit code. The results of several hunts add up. `text` words it.

use std::collections::{BTreeMap, BTreeSet};

use episodes::coverage::HuntCoverage;
use episodes::exercised::{self, ExercisedTotals, Shortfall, add_counts};
use episodes::leaks::LeakTotals;
use episodes::scope::Scope;
use report::kept::KeptTally;
use rundir::functions::FunctionCoverage;
use serde::{Deserialize, Serialize};
use suite::{Bilingual, Language};
use util::exit::Exit;

use super::exceptions::SurvivedException;
use super::finding::Finding;
use super::lifecycle::{FindingState, Observation, Review, Timestamp, review};
use super::{dedup, same_cause};

/// The version of the file.
pub const FORMAT: u32 = 2;
/// A hunt is inconclusive if more than one in this many episodes has no verdict.
const UNDECIDED_ONE_IN: u64 = 4;

/// The result of a hunt.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Summary {
    pub format: u32,
    /// The store or suite, with its `--set` arguments.
    pub subject: String,
    /// The parts that are in it, each as its number and the number of all parts.
    pub parts: Vec<(u64, u64)>,
    /// After a merge: the parts without a result.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missing: Vec<String>,
    /// After a merge: why parts that have a result keep it from passing.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub problems: Vec<Problem>,
    /// Why the hunt could not run. Such a result is also `unfinished`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    /// When the hunt began. Results of older releases do not say.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub started: Option<Timestamp>,
    /// The wall-clock time of the hunt, with its work on findings. That of several parts is their sum.
    pub seconds: f64,
    /// For each strategy, the sum of the times of its runs. Results of older releases have none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub worker_seconds: BTreeMap<String, u64>,
    /// The episodes that came to their end.
    pub episodes: u64,
    /// The episodes without a verdict, counted by reason.
    #[serde(with = "exercised::by_reason")]
    pub undecided: BTreeMap<String, u64>,
    /// The directories of the first few episodes without a verdict.
    pub undecided_runs: Vec<String>,
    /// Acknowledged calls.
    pub calls: u64,
    /// How often each fault that was drawn was installed.
    pub faults: BTreeMap<String, u64>,
    /// A copy from `scope` for readers of the JSON: the faults that the user or the host has ruled out, each with the reason.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub left_out: BTreeMap<String, String>,
    /// In how many episodes each moment happened.
    pub reached: BTreeMap<String, u64>,
    /// For each assertion of the store that should be reached, in how many episodes it was.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub assertions: BTreeMap<String, u64>,
    /// In how many episodes the logs had a line like this, which looks like trouble.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub logged: BTreeMap<String, u64>,
    /// For each line of `logged` that came without a violation, the directory of the first such run.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub logged_runs: BTreeMap<String, String>,
    /// The exceptions that nodes have logged only after faults, and have survived.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub exceptions: Vec<SurvivedException>,
    /// The control of `exceptions`. A merge needs it, because it also clears those of other parts.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub exceptions_without_faults: BTreeSet<judge::ExceptionKind>,
    #[serde(default, skip_serializing_if = "LeakTotals::is_default")]
    pub leaks: LeakTotals,
    /// What was tested, and what was not.
    #[serde(default, skip_serializing_if = "Scope::is_empty")]
    pub scope: Scope,
    /// The findings that fail the hunt.
    pub findings: Vec<Finding>,
    /// `None` if the hunt was to stop at its first finding. Otherwise each finding stands for all its occurrences.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kept_going: Option<KeptGoing>,
    #[serde(rename = "memory", default, skip_serializing_if = "HuntCoverage::is_empty")]
    pub coverage: HuntCoverage,
    /// Which functions of the store the episodes have reached. Empty unless its program is native and has their names.
    #[serde(default, skip_serializing_if = "FunctionCoverage::is_empty")]
    pub functions: FunctionCoverage,
    /// Limits of this hunt that the reader should know.
    pub remarks: Vec<String>,
    /// What did not fit into the time, each with the command that finishes it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unfinished_work: Vec<String>,
    /// The `remarks` and the lines of `unfinished_work` that were written in both languages.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub translations: Vec<Bilingual>,
    /// The run directories of the episodes in `unfinished_work`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unfinished_runs: Vec<String>,
    /// Whether `unfinished_work` includes a cluster that was still down after its time for recovery. The hunt
    /// then cannot pass.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_unconfirmed_outage: bool,
    /// Whether a crash or an outage has no verdict, because raftcheck may have caused it by EINTR. The hunt then cannot pass.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_failure_after_eintr: bool,
    /// The runs that may still become examples of findings. Only a hunt that is running, or was killed, has any.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub spare_runs: Vec<String>,
    pub interrupted: bool,
    /// Whether the hunt was still running when it wrote this. Such a result is also `interrupted`, for readers that do not know this field.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unfinished: bool,
    /// The fingerprint of the store. It changes when the store does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fingerprint: Option<String>,
    /// Which kept suites it has run, and why not the others.
    #[serde(default, skip_serializing_if = "KeptTally::is_empty")]
    pub kept_suites: KeptTally,
    /// The states of the known findings, as they were derived from the observations.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub earlier: Vec<Review>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub observations: Vec<Observation>,
    /// The `--seed` with which the same part goes on.
    pub next_seed: u64,
    /// The `--seed` with which it began. Hunts of one part with one seed draw the same episodes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seed: Option<u64>,
    /// The evidence for a pass. A result without it is never said to have tested too little.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub exercised: Option<ExercisedTotals>,
}

/// A part of a merge that has not passed by itself, or that does not belong with the others.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Problem {
    pub exit: Exit,
    pub why: String,
}

/// The part of a result that only `--keep-going` has.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct KeptGoing {
    /// The findings that the file accepts. They fail nothing.
    pub accepted: Vec<Finding>,
    /// The file that lists the accepted findings. `ids` holds the ids in it.
    pub file: String,
    pub ids: Vec<String>,
}

impl Summary {
    /// Each line that looks like trouble, with its number of episodes and a run to look at.
    pub fn logged_lines(&self) -> impl Iterator<Item = (u64, String)> {
        self.logged.iter().map(|(line, count)| {
            let run = self.logged_runs.get(line).map(|run| format!(" (see {run})")).unwrap_or_default();
            (*count, checker::history::visible(&format!("{line}{run}")).into_owned())
        })
    }

    /// Whether a leak or a log line refers to this run, which must then be kept.
    pub(super) fn refers_to(&self, judged: &judge::Judged) -> bool {
        let directory = util::files::shown(&judged.directory);
        self.leaks.refers_to(judged) || self.logged_runs.values().any(|run| *run == directory)
    }

    /// The directories of the episodes that were kept although they are no findings.
    pub fn runs_without_finding(&self) -> impl Iterator<Item = &String> {
        let of_exceptions = self.exceptions.iter().map(|exception| &exception.directory);
        self.undecided_runs
            .iter()
            .chain(&self.unfinished_runs)
            .chain(&self.spare_runs)
            .chain(self.logged_runs.values())
            .chain(of_exceptions.filter(|run| self.all_findings().all(|finding| finding.directory != **run)))
    }

    /// The findings that `accepted.txt` accepts.
    pub fn accepted(&self) -> &[Finding] {
        self.kept_going.as_ref().map_or(&[], |part| &part.accepted)
    }

    /// The failing findings, each with those that were merged into it, and then the accepted ones.
    pub fn all_findings(&self) -> impl Iterator<Item = &Finding> {
        self.findings.iter().flat_map(Finding::members).chain(self.accepted())
    }

    /// What the known findings have become, if this finding is one of them.
    pub fn review_of(&self, finding: &Finding) -> Option<Review> {
        let is_about_it = |review: &Review| {
            finding.members().map(Finding::id).any(|id| review.id == id || review.found_as.contains(&id))
        };
        let mut reviews = review::per_bug(&self.earlier).into_iter().chain(self.earlier.iter().cloned());
        reviews.find(|review| review.state() < FindingState::Accepted && is_about_it(review))
    }

    pub fn state_of(&self, finding: &Finding) -> FindingState {
        match finding.reason {
            Some(_) => FindingState::Accepted,
            None => self.review_of(finding).map_or(FindingState::New, |review| review.state()),
        }
    }

    /// The known findings that are not among the findings of this result, one for each bug.
    pub fn not_found_again(&self) -> Vec<Review> {
        let listed = || self.findings.iter().chain(self.accepted()).flat_map(Finding::members);
        let mut reviews = review::per_bug(&self.earlier);
        reviews
            .retain(|review| review.found_as.is_empty() && listed().all(|finding| finding.id() != review.id));
        reviews
    }

    /// Merges the findings that have one cause, and gives each its title and its state.
    pub(super) fn merge_findings(&mut self) {
        let mut findings = std::mem::take(&mut self.findings);
        if self.kept_going.is_some() {
            findings = same_cause::merge(findings);
        }
        for finding in &mut findings {
            finding.state = Some(self.state_of(finding));
            finding.stored_title = Some(finding.title());
        }
        self.findings = findings;
        for finding in self.kept_going.iter_mut().flat_map(|part| &mut part.accepted) {
            finding.state = Some(FindingState::Accepted);
            finding.stored_title = Some(finding.title());
        }
    }

    /// Adds the result of another part.
    pub fn add(&mut self, other: Summary) {
        add_counts(&mut self.undecided, other.undecided);
        add_counts(&mut self.faults, other.faults);
        self.left_out.extend(other.left_out);
        add_counts(&mut self.reached, other.reached);
        add_counts(&mut self.assertions, other.assertions);
        add_counts(&mut self.logged, other.logged);
        self.logged_runs.extend(other.logged_runs);
        self.add_exceptions(other.exceptions, other.exceptions_without_faults);
        self.leaks.add(other.leaks);
        self.scope.add(other.scope);
        // A sum that lacks the evidence of some episodes would seem to have tested too little.
        self.exercised = match (self.exercised.take(), other.exercised) {
            (Some(mut mine), Some(theirs)) => {
                mine.add(theirs);
                Some(mine)
            }
            (_, theirs) if self.episodes == 0 => theirs,
            (mine, _) if other.episodes == 0 => mine,
            _ => None,
        };
        self.seed = self.seed.filter(|seed| other.seed == Some(*seed));
        add_counts(&mut self.worker_seconds, other.worker_seconds);
        self.seconds += other.seconds;
        self.episodes = self.episodes.saturating_add(other.episodes);
        self.calls = self.calls.saturating_add(other.calls);
        self.interrupted |= other.interrupted;
        self.unfinished |= other.unfinished;
        self.error = self.error.take().or(other.error);
        add_new(&mut self.problems, other.problems);
        self.next_seed = self.next_seed.max(other.next_seed);
        add_new(&mut self.parts, other.parts);
        self.coverage.add(other.coverage);
        self.functions.add(other.functions);
        if let Some(theirs) = other.kept_going {
            let mine = self.kept_going.get_or_insert_default();
            mine.accepted =
                dedup::findings_of([std::mem::take(&mut mine.accepted), theirs.accepted].concat());
            mine.file = theirs.file;
            add_new(&mut mine.ids, theirs.ids);
        }
        self.add_findings(other.findings);
        self.undecided_runs.extend(other.undecided_runs);
        add_new(&mut self.remarks, other.remarks);
        self.kept_suites.add(&other.kept_suites);
        add_new(&mut self.unfinished_work, other.unfinished_work);
        add_new(&mut self.translations, other.translations);
        self.unfinished_runs.extend(other.unfinished_runs);
        self.spare_runs.extend(other.spare_runs);
        self.has_unconfirmed_outage |= other.has_unconfirmed_outage;
        self.has_failure_after_eintr |= other.has_failure_after_eintr;
    }

    pub(crate) fn add_unfinished_work(&mut self, work: Bilingual) {
        self.unfinished_work.push(work.en.clone());
        add_new(&mut self.translations, [work]);
    }

    pub(crate) fn add_remark(&mut self, zh: &str, en: &str) {
        add_new(&mut self.remarks, [en.to_owned()]);
        add_new(&mut self.translations, [Bilingual { zh: zh.to_owned(), en: en.to_owned() }]);
    }

    /// A remark or a line of unfinished work in this language, or else in English.
    pub(crate) fn in_language<'a>(&'a self, line: &'a str, language: Language) -> &'a str {
        self.translations.iter().find(|both| both.en == line).map_or(line, |both| both.text(language))
    }

    /// Adds the findings that it does not have yet.
    pub(super) fn add_findings(&mut self, findings: Vec<Finding>) {
        for finding in same_cause::split(findings) {
            let is_same = |known: &Finding| {
                (&known.directory, known.after_seconds, known.id())
                    == (&finding.directory, finding.after_seconds, finding.id())
            };
            if !self.findings.iter().any(is_same) {
                self.findings.push(finding);
            }
        }
    }

    /// Joins the findings of several parts that have one cause.
    pub(super) fn deduplicate(&mut self) {
        if self.kept_going.is_some() {
            self.findings = dedup::findings_of(same_cause::split(std::mem::take(&mut self.findings)));
        }
        self.merge_findings();
    }

    /// Each reason why the hunt has tested too little for a pass.
    pub(super) fn shortfalls(&self) -> Vec<Shortfall<'_>> {
        let mut reasons =
            self.exercised.as_ref().map(|exercised| exercised.shortfalls(&self.faults)).unwrap_or_default();
        reasons.extend(self.leaks.shortfall());
        let is_empty = self.episodes == 0 || (!self.faults.is_empty() && sum(&self.faults) == 0);
        if reasons.is_empty() && is_empty {
            return vec![Shortfall::NoFault];
        }
        reasons
    }

    /// The exit code. A few episodes without a verdict are usual under faults; more than a quarter make the hunt inconclusive.
    pub fn exit(&self) -> Exit {
        self.problems.iter().fold(self.exit_of_episodes(), |exit, problem| exit.worst(problem.exit))
    }

    pub(super) fn exit_of_episodes(&self) -> Exit {
        // Failing calls also leave episodes without a verdict, and are then the better explanation.
        let do_calls_fail = matches!(self.shortfalls()[..], [Shortfall::FailingCalls(_), ..]);
        if !self.findings.is_empty() {
            Exit::Differs
        } else if self.unfinished {
            Exit::Inconclusive
        } else if self.interrupted {
            Exit::Interrupted
        } else if !self.missing.is_empty()
            || self.has_unconfirmed_outage
            || self.has_failure_after_eintr
            || (sum(&self.undecided) > self.episodes / UNDECIDED_ONE_IN && !do_calls_fail)
        {
            Exit::Inconclusive
        } else if !self.shortfalls().is_empty() {
            Exit::Vacuous
        } else {
            self.leaks.exit()
        }
    }
}

pub(super) fn sum(counts: &BTreeMap<String, u64>) -> u64 {
    exercised::sum(counts.values())
}

pub(super) fn add_new<T: PartialEq>(known: &mut Vec<T>, more: impl IntoIterator<Item = T>) {
    for item in more {
        if !known.contains(&item) {
            known.push(item);
        }
    }
}
