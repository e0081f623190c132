//! The timeline of a run, which `raftcheck explain` prints: faults, roles, the calls of the proof, and the lines of the logs that matter.
//!
//! Invariant: it is only for people, and no verdict depends on it. What it leaves out is counted. Texts of the store are held as
//! they were recorded. Escape them before you show them.

pub(crate) mod crash_message;
mod draft;
pub(crate) mod faults;
mod knowledge;
mod leaders;
mod lines;
mod local_paths;
mod log_rows;
mod losses;
mod message;
mod relevance;
mod reported_roles;
mod retries;
mod roles;
mod rows;
mod text;
pub(crate) mod title;
mod usual;

use std::cmp::Reverse;
use std::collections::BTreeMap;

use checker::history::{Operation, Outcome, Recording};
use checker::properties::Harm;
use checker::properties::names::COMMIT_ADVANCES;
use checker::verdict::{Counterexample, Evidence, Verdict, ViolationKind, seconds};
use events::reported::Reported;
use judge::{Check, Judgement};
use rundir::layout::RunDir;
use rundir::{ExitRecord, FaultSpan, Intervention, Nanos, Phase};
use stores::described::UNKNOWN_VERSION;

pub use draft::draft;
pub use lines::{Line, LineClass};
use relevance::Relevance;
pub use roles::{NodeState, NodeTimeline, RoleSpan};
pub use rows::{Row, RowKind};
pub use rundir::timed_log::LineKind;
pub use usual::learn;

const SECOND: Nanos = 1_000_000_000;
/// Evidence that lasts longer than this, such as an outage, has its cause near its beginning.
const LONG: Nanos = 2 * SECOND;
/// An outage shows this many of the most frequent errors.
const ERRORS_MAX: usize = 2;

pub struct RunTimeline {
    /// The store, its version and its size.
    pub subject: String,
    /// `None` if no check was violated.
    pub violation: Option<Violation>,
    pub nodes: Vec<NodeTimeline>,
    /// In the order of their beginnings. An injection at a crash point is among them, and the wait for it is not.
    pub faults: Vec<FaultSpan>,
    /// In the order of time.
    pub lines: Vec<Line>,
    /// How many usual lines, far from the violation, are not among `lines`.
    pub lines_left_out: u64,
    /// False for a run of a release that kept no times of lines. `lines` then has only those that fit a pattern.
    pub has_timed_logs: bool,
    /// Whether the nodes belong to several shards, each with its own leader.
    has_shards: bool,
    /// Whether the nodes began with the files of earlier runs, whose faults are not among `faults`.
    is_from_saved_cluster: bool,
    pub end: Nanos,
    /// Before `end` if the proof comes from a probe after the run, during which nobody records the roles.
    pub(crate) roles_known_until: Nanos,
    /// Rows that come from the steps, the history and the status of the nodes.
    facts: Vec<Row>,
    /// Rows that help to read the proof. They are shown although they lie behind its end.
    after_proof: Vec<Row>,
    retry_loops: Vec<retries::RetryLoop>,
}

pub struct Violation {
    pub check: String,
    pub summary: String,
    /// What happened, in a few words.
    pub title: String,
    pub(crate) harm: Harm,
    pub proof: Vec<Evidence>,
    /// The other checks that were violated.
    pub also: Vec<String>,
    /// The exits that the proof of `nodes-stay-up` lists.
    exits: Vec<ExitRecord>,
    /// The times around which the cause lies, in order.
    anchors: Vec<Nanos>,
    run_end: Nanos,
}

/// The part of a timeline that is shown.
#[derive(Clone, Debug)]
pub struct Focus {
    /// `None`: a little before the proof begins.
    pub from: Option<Nanos>,
    /// `None`: where the proof ends.
    pub to: Option<Nanos>,
    /// Whose log lines are shown. Empty: those of all.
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

impl Focus {
    /// Whether the reader has chosen the window or the nodes.
    fn is_narrowed(&self) -> bool {
        self.from.is_some() || self.to.is_some() || !self.nodes.is_empty()
    }

    /// Whether the reader has asked for nothing beyond the usual selection.
    fn is_brief(&self) -> bool {
        !self.is_narrowed() && self.lines <= Self::default().lines
    }
}

impl RunTimeline {
    /// The timeline of the first violation that the suite does not expect, or else of any. If the run has also lost a write, the
    /// title says so. The proof of that loss may end long after its cause, at the final reads.
    pub fn read(dir: &RunDir, judgement: &Judgement) -> Self {
        let (first, loss) = first_and_loss(judgement);
        let mut timeline = Self::from_check(dir, judgement, first);
        if let (Some(violation), Some(loss)) = (&mut timeline.violation, loss)
            && violation.check != loss.name
        {
            violation.title = title::of_loss(judgement);
        }
        timeline
    }

    /// The timeline of a lost write, or else of the first violation.
    pub(crate) fn of_worst(dir: &RunDir, judgement: &Judgement) -> Self {
        let (first, loss) = first_and_loss(judgement);
        Self::from_check(dir, judgement, loss.or(first))
    }

    pub fn from_check(dir: &RunDir, judgement: &Judgement, check: Option<&Check>) -> Self {
        let Judgement { judged, recorded, .. } = judgement;
        let mut violation = check.and_then(|check| match &check.verdict {
            Verdict::Violated(counterexample) => Some(Violation::of(check, counterexample, judgement)),
            _ => None,
        });
        let faults = faults::injected(recorded);
        let reports: Vec<_> = judge::reports(dir).collect();
        let mut facts = faults::steps(
            &recorded.steps,
            &faults,
            violation.as_ref().map_or(&[], |violation| &violation.proof),
        );
        facts.extend(roles::setbacks(&reports));
        let interventions = || recorded.record.iter().flat_map(|record| &record.interventions);
        facts.extend(interventions().map(|intervention| {
            Row::new(intervention.at(), RowKind::Fact, intervention.text(), Relevance::Essential)
        }));
        facts.extend(recorded.record.iter().flat_map(|record| &record.writes).map(|done| Row {
            nodes: Vec::from_iter(done.node.map(|node| node.to_string())),
            ..Row::new(done.at, RowKind::Step, done.text(), Relevance::Clue)
        }));
        let is_unformed = recorded.record.as_ref().is_some_and(|record| record.unformed.is_some());
        let calm_until = faults.first().map_or(0, |first| first.start);
        let around = violation.as_ref().map_or(judged.lasted, Violation::end);
        let logs = lines::read(dir, &reports, calm_until, around);
        let last_states = |at: Nanos| roles::last_states(&reports, at.min(polled_until(judgement)));
        if let Some(outage) = violation.as_mut().filter(|violation| violation.check == judge::RECOVERS) {
            if is_unformed {
                // Its proof is the injections, which are shown as faults. What matters is what the nodes logged after them.
                outage.anchors.extend(logs.lines.last().map(|last| last.at.max(around)));
                outage.proof.clear();
            }
            if recorded.record.as_ref().is_some_and(|record| record.recovered_after.is_none()) {
                let (last_write, rows) = outage_rows(&recorded.history, outage.end());
                outage.anchors.extend(last_write.into_iter().chain(interventions().map(Intervention::at)));
                facts.extend(rows);
            }
            facts.extend(last_states(outage.end()));
        }
        let mut retry_loops = Vec::new();
        if let Some(stuck) = violation.as_ref().filter(|violation| violation.check == COMMIT_ADVANCES) {
            facts.extend(last_states(stuck.end()));
            retry_loops = retries::loops(stuck, &logs.lines, &reports);
        }
        if let Some(violation) = &mut violation {
            violation.add_earlier_exits(&logs.lines);
        }
        let around = violation.as_ref().map_or(around, Violation::end);
        let end = judged.lasted.max(around);
        let names_shard =
            |what: &Reported| matches!(what, Reported::Status(status) if status.shard.is_some());
        let mut timeline = Self {
            subject: subject(dir, judgement),
            nodes: roles::nodes(judgement, &reports, &logs.lines, end),
            violation,
            faults,
            lines: logs.lines,
            lines_left_out: logs.left_out,
            has_timed_logs: logs.are_timed,
            has_shards: reports.iter().any(|report| names_shard(&report.what)),
            is_from_saved_cluster: judged.exercised.audit.iter().any(|audit| audit.earlier_runs > 0),
            end,
            roles_known_until: roles::known_until(judgement, &reports),
            facts,
            after_proof: Vec::new(),
            retry_loops,
        };
        // The rows of an outage have the last status of every node already.
        if check.is_some_and(|check| ![judge::RECOVERS, COMMIT_ADVANCES].contains(&check.name.as_str())) {
            let commits = timeline.commit_rows(&reports);
            timeline.facts.extend(commits);
        }
        timeline.after_proof = check
            .and_then(|check| timeline.after_missed_update(check, &recorded.history))
            .unwrap_or_default();
        timeline
    }

    /// The rows that follow the proof, if the violation of the check is a missed update.
    fn after_missed_update(&self, check: &Check, history: &Recording) -> Option<Vec<Row>> {
        let Verdict::Violated(found) = &check.verdict else { return None };
        let ViolationKind::MissedUpdate { good, wrong, seen_again } = found.kind else { return None };
        let seen_again = seen_again.and_then(|read| history.call(read));
        Some(self.rows_after_proof(&history.call(good)?, &history.call(wrong)?, seen_again))
    }
}

impl Violation {
    fn of(check: &Check, counterexample: &Counterexample, judgement: &Judgement) -> Self {
        let judged = &judgement.judged;
        let exits = match &judgement.recorded.record {
            Some(record) if check.name == judge::NODES_STAY_UP => {
                record.unexpected_exits().cloned().collect()
            }
            _ => Vec::new(),
        };
        let proof = counterexample.evidence.clone();
        // Evidence of the whole run has no time.
        let times = proof.iter().map(|evidence| evidence.end.unwrap_or(evidence.start)).filter(|at| *at > 0);
        let is_long = |evidence: &&Evidence| {
            evidence.start > 0 && evidence.end.is_some_and(|end| end.saturating_sub(evidence.start) > LONG)
        };
        let mut anchors: Vec<Nanos> =
            times.chain(proof.iter().filter(is_long).map(|evidence| evidence.start)).collect();
        anchors.sort_unstable();
        let others = judged.checks.iter().filter(|other| other.is_violated() && other.name != check.name);
        Self {
            check: check.name.clone(),
            summary: counterexample.summary.clone(),
            title: title::of_violation(check, counterexample, judgement),
            harm: check.harm(),
            also: others.map(|other| other.name.clone()).collect(),
            proof,
            exits,
            anchors,
            run_end: judged.lasted,
        }
    }

    /// When the proof is complete.
    pub fn end(&self) -> Nanos {
        self.anchors.iter().copied().max().unwrap_or(self.run_end)
    }

    /// The proof, if the violation is that nodes have crashed.
    fn crashes(&self) -> &[Evidence] {
        if self.check == judge::NODES_STAY_UP { &self.proof } else { &[] }
    }

    /// The record of the exit that a piece of the proof is about.
    fn exit_of(&self, evidence: &Evidence) -> Option<&ExitRecord> {
        self.exits.iter().find(|exit| evidence.actor.is_node(&exit.node) && exit.at == evidence.start)
    }

    /// Adds to the anchors the last time that the harness stopped each crashed node. If a node cannot start,
    /// its files were probably damaged at that time.
    fn add_earlier_exits(&mut self, lines: &[Line]) {
        let mut kills = Vec::new();
        for crash in self.crashes() {
            let mut exits =
                lines.iter().filter(|line| line.kind == LineKind::End && crash.actor.is_node(&line.node));
            let last = exits.rfind(|line| line.at < crash.start && !line.is_unrequested_exit());
            kills.extend(last.map(|line| line.at));
        }
        self.anchors.extend(kills);
        self.anchors.sort_unstable();
    }
}

/// The first violated check, and the first that proves a lost write. What the suite does not expect goes before what it does.
fn first_and_loss(judgement: &Judgement) -> (Option<&Check>, Option<&Check>) {
    let violated = || judgement.judged.checks.iter().filter(|check| check.is_violated());
    // An outage is often the effect of another violation.
    let first = violated().min_by_key(|check| (!check.is_unexpected(), check.name == judge::RECOVERS));
    let is_as_important =
        |check: &Check| first.is_some_and(|first| first.is_unexpected() == check.is_unexpected());
    (first, violated().find(|check| check.harm() == Harm::LostWrite && is_as_important(check)))
}

/// When the recording of the nodes' status ended. The probes after that can extend a proof by a minute.
fn polled_until(judgement: &Judgement) -> Nanos {
    let mut phases = judgement.recorded.record.iter().flat_map(|record| &record.phases);
    phases.find(|start| start.phase == Phase::Stopping).map_or(Nanos::MAX, |start| start.at)
}

fn subject(dir: &RunDir, judgement: &Judgement) -> String {
    let environment: serde_json::Value = dir.read_json("env.json").unwrap_or_default();
    let version = environment["system"].as_str().and_then(|text| text.lines().next()).unwrap_or_default();
    let cluster = &judgement.judged.cluster;
    if version.is_empty() || version == UNKNOWN_VERSION {
        cluster.clone()
    } else {
        // Many programs align their version with tabs, which are recorded as `\t`.
        format!(
            "{cluster} ({})",
            version.replace("\\t", " ").split_whitespace().collect::<Vec<_>>().join(" ")
        )
    }
}

/// The time of the last acknowledged write, and rows for it and for what the calls ended with from then on.
fn outage_rows(history: &Recording, end: Nanos) -> (Option<Nanos>, Vec<Row>) {
    let ended = |call: &Operation<'_>| call.completed.map_or(Nanos::MAX, |point| point.time);
    let written = history.operations().filter(|call| !call.op.is_read() && ended(call) <= end);
    let last =
        written.filter(|call| matches!(call.outcome, Some(Outcome::Ok(_)))).map(|call| ended(&call)).max();
    let mut errors = BTreeMap::<String, (u64, String)>::new();
    for call in history.operations().filter(|call| (last.unwrap_or(0)..=end).contains(&call.invoked.time)) {
        if let Some(Outcome::Failed(why) | Outcome::Unknown(why)) = call.outcome {
            let why = why.to_string();
            errors.entry(rundir::without_numbers(&why)).or_insert((0, why)).0 += 1;
        }
    }
    let mut errors: Vec<(u64, String)> = errors.into_values().collect();
    errors.sort_by_key(|(count, _)| Reverse(*count));
    let errors: Vec<String> =
        errors.iter().take(ERRORS_MAX).map(|(count, why)| format!("{count} x {why}")).collect();
    let row = |at, text| Row::new(at, RowKind::Fact, text, Relevance::Essential);
    let mut rows = Vec::new();
    if let Some(at) = last {
        rows.push(row(at, "the last write was acknowledged".to_owned()));
    }
    if !errors.is_empty() {
        rows.push(row(end, format!("the calls since then failed with: {}", errors.join("; "))));
    }
    (last, rows)
}
