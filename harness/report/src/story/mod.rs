//! The story of a run on one time axis: faults, roles, the calls of the proof, and the lines of the logs that matter.
//!
//! Invariant: it is for the eye alone, and no verdict depends on it. What it leaves out is counted. Texts of the store are held as
//! they were recorded. Escape them before you show them.

mod draft;
pub(crate) mod ending;
mod faults;
mod lines;
mod local_paths;
mod losses;
mod message;
mod roles;
mod rows;
mod text;
mod usual;

use checker::history::{Outcome, Recording};
use checker::verdict::{Counterexample, Evidence, Verdict};
use judge::{Check, Judged, Judgement};
use records::Nanos;
use records::rundir::RunDir;

pub use draft::draft;
pub use faults::FaultSpan;
pub use lines::{Line, Weight};
pub use records::timed_log::LineKind;
pub use roles::{NodeState, NodeStory, RoleSpan};
pub use rows::{Row, RowKind};
pub use usual::learn;

const LONG: Nanos = 2_000_000_000;

pub struct Story {
    /// The store, its version and its size.
    pub subject: String,
    /// `None` if no check was violated.
    pub violation: Option<Violation>,
    pub nodes: Vec<NodeStory>,
    /// In the order of their beginnings. A strike at a crash point is among them, and the wait for it is not.
    pub faults: Vec<FaultSpan>,
    /// In the order of time.
    pub lines: Vec<Line>,
    /// How many usual lines, far from the violation, are not among `lines`.
    pub lines_left_out: u64,
    /// False for a run of a release that kept no times of lines. `lines` then has only those that fit a pattern.
    pub has_timed_logs: bool,
    pub end: Nanos,
    /// Rows that come from the steps, the history and the status of the nodes.
    facts: Vec<Row>,
}

pub struct Violation {
    pub check: String,
    pub summary: String,
    pub proof: Vec<Evidence>,
    /// The other checks that were violated.
    pub also: Vec<String>,
    /// The times around which the cause lies, in order.
    anchors: Vec<Nanos>,
    run_end: Nanos,
}

/// The part of a story that is told.
#[derive(Clone, Debug)]
pub struct Focus {
    /// `None`: a little before the proof begins.
    pub from: Option<Nanos>,
    /// `None`: where the proof ends.
    pub to: Option<Nanos>,
    /// Whose log lines are told. Empty: those of all.
    pub nodes: Vec<String>,
    /// The most lines of the whole text, and their width.
    pub lines: usize,
    pub width: usize,
}

impl Default for Focus {
    fn default() -> Self {
        Self { from: None, to: None, nodes: Vec::new(), lines: 40, width: 80 }
    }
}

impl Story {
    /// The story of the first violation that the suite does not expect, or else of any.
    pub fn read(dir: &RunDir, judgement: &Judgement) -> Self {
        let violated = judgement.judged.checks.iter().filter(|check| check.is_violated());
        // An outage is often the effect of another violation.
        let first = violated.min_by_key(|check| (!check.is_unexpected(), check.name == judge::RECOVERS));
        Self::of_check(dir, judgement, first)
    }

    pub fn of_check(dir: &RunDir, judgement: &Judgement, check: Option<&Check>) -> Self {
        let Judgement { judged, recorded, .. } = judgement;
        let mut violation = check.and_then(|check| match &check.verdict {
            Verdict::Violated(counterexample) => Some(Violation::of(check, counterexample, judged)),
            _ => None,
        });
        let (faults, reports) = (faults::spans(recorded), judge::reports(dir).collect::<Vec<_>>());
        let mut facts = faults::steps(&recorded.steps);
        facts.extend(roles::setbacks(&reports));
        let is_unformed = recorded.record.as_ref().is_some_and(|record| record.unformed.is_some());
        let calm_until = faults.first().map_or(0, |first| first.from);
        let around = violation.as_ref().map_or(judged.lasted, Violation::end);
        let logs = lines::read(dir, &reports, (calm_until, around));
        if let Some(outage) = violation.as_mut().filter(|violation| violation.check == judge::RECOVERS) {
            if is_unformed {
                // Its proof is the strikes, which are faults. What matters is what the nodes said after them.
                outage.anchors.extend(logs.lines.last().map(|last| last.at.max(around)));
                outage.proof.clear();
            }
            let (last_write, rows) = outage_rows(&recorded.history, outage.end());
            outage.anchors.extend(last_write);
            facts.extend(rows.into_iter().chain(roles::last_states(&reports, outage.end())));
        }
        if let Some(violation) = &mut violation {
            violation.add_earlier_ends(&logs.lines);
        }
        let around = violation.as_ref().map_or(around, Violation::end);
        let end = judged.lasted.max(around);
        Self {
            subject: subject(dir, judgement),
            nodes: roles::nodes(dir, judgement, &logs.lines, end),
            violation,
            faults,
            lines: logs.lines,
            lines_left_out: logs.left_out,
            has_timed_logs: logs.are_timed,
            end,
            facts,
        }
    }
}

impl Violation {
    fn of(check: &Check, counterexample: &Counterexample, judged: &Judged) -> Self {
        let proof = counterexample.evidence.clone();
        // Evidence of the whole run has no time.
        let times = proof.iter().map(|one| one.end.unwrap_or(one.start)).filter(|at| *at > 0);
        // What lasted long, such as an outage, has its cause near its beginning.
        let is_long = |one: &&Evidence| {
            one.start > 0 && one.end.is_some_and(|end| end.saturating_sub(one.start) > LONG)
        };
        let mut anchors: Vec<Nanos> =
            times.chain(proof.iter().filter(is_long).map(|one| one.start)).collect();
        anchors.sort_unstable();
        let others = judged.checks.iter().filter(|other| other.is_violated() && other.name != check.name);
        Self {
            check: check.name.clone(),
            summary: counterexample.summary.clone(),
            also: others.map(|other| other.name.clone()).collect(),
            proof,
            anchors,
            run_end: judged.lasted,
        }
    }

    /// When the proof is complete.
    pub fn end(&self) -> Nanos {
        self.anchors.iter().copied().max().unwrap_or(self.run_end)
    }

    /// A node that cannot start was broken when it last ended of a fault.
    fn add_earlier_ends(&mut self, lines: &[Line]) {
        for one in self.proof.iter().filter(|_| self.check == judge::NODES_STAY_UP) {
            let mut ends = lines.iter().filter(|line| line.kind == LineKind::End && line.node == one.who);
            let last = ends.rfind(|line| line.at < one.start && !line.is_own_end());
            self.anchors.extend(last.map(|line| line.at));
        }
        self.anchors.sort_unstable();
    }
}

fn subject(dir: &RunDir, judgement: &Judgement) -> String {
    let environment: serde_json::Value = dir.read_json("env.json").unwrap_or_default();
    let version = environment["system"].as_str().and_then(|text| text.lines().next()).unwrap_or_default();
    let cluster = &judgement.judged.cluster;
    if version.is_empty() { cluster.clone() } else { format!("{cluster} ({version})") }
}

/// The time of the last acknowledged write, and rows for it and for what the calls ended with from then on.
fn outage_rows(history: &Recording, end: Nanos) -> (Option<Nanos>, Vec<Row>) {
    let ended =
        |call: &checker::history::Operation<'_>| call.completed.map_or(Nanos::MAX, |point| point.time);
    let written = history.operations().filter(|call| !call.op.is_read() && ended(call) <= end);
    let last =
        written.filter(|call| matches!(call.outcome, Some(Outcome::Ok(_)))).map(|call| ended(&call)).max();
    let mut errors = std::collections::BTreeMap::<String, (u64, String)>::new();
    for call in history.operations().filter(|call| (last.unwrap_or(0)..=end).contains(&call.invoked.time)) {
        if let Some(Outcome::Failed(why) | Outcome::Unknown(why)) = call.outcome {
            let why = why.to_string();
            errors.entry(records::without_numbers(&why)).or_insert((0, why)).0 += 1;
        }
    }
    let mut errors: Vec<(u64, String)> = errors.into_values().collect();
    errors.sort_by_key(|(count, _)| std::cmp::Reverse(*count));
    let errors: Vec<String> = errors.iter().take(2).map(|(count, why)| format!("{count} x {why}")).collect();
    let row = |at, text| Row::new(at, RowKind::Fact, "", text, rows::NEEDED);
    let last_row = last.map(|at| row(at, "the last write is acknowledged".to_owned()));
    let errors_row =
        (!errors.is_empty()).then(|| row(end, format!("calls ended with: {}", errors.join("; "))));
    (last, last_row.into_iter().chain(errors_row).collect())
}

/// "12.345".
fn seconds(at: Nanos) -> String {
    format!("{:.3}", at as f64 / 1e9)
}
