//! The choice of what a timeline shows: each thing that happened becomes a row with a score, and the best rows that fit are kept.
//!
//! Invariant: the choice knows no store. It depends on the kind of a row, on how rare it is, and on its distance from the proof.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use checker::verdict::{Caller, Evidence, distinct_decimals, seconds_with};
use judge::proof::client_name;
use rundir::timed_log::ExitCause;
use rundir::{FaultSpan, Nanos};

use super::lines::{Line, LineClass};
use super::relevance::{self, Relevance, SHOWN_FROM};
use super::retries::RetryLoop;
use super::{
    Focus, LineKind, RunTimeline, SECOND, Violation, crash_message, faults, losses, message, seconds,
};

/// Events within this time count as simultaneous.
const TOGETHER: Nanos = SECOND / 4;
/// The window begins this long before the proof.
const LEAD_IN: Nanos = 2 * SECOND;
/// Of a long proof, this many of the first calls and of the last calls are shown.
const PROOF_HEAD: usize = 2;
const PROOF_TAIL: usize = 6;
/// The row of an exit names this many of the crash points before it.
const POINTS_MAX: usize = 2;
/// The most warnings after a power failure that are searched for the names of the lost files.
const WARNINGS_MAX: usize = 500;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    pub at: Nanos,
    pub kind: RowKind,
    pub nodes: Vec<String>,
    pub text: String,
    /// The end of a fault or of a leadership. It equals `at` in all other rows.
    pub(super) until: Nanos,
    pub(super) relevance: Relevance,
    /// The score of its relevance, less its penalties.
    pub(super) score: i32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RowKind {
    Fault,
    Step,
    /// A line of a log.
    Log,
    /// A frame of the stack trace of a crash.
    Frame,
    /// A node has started or exited.
    Process,
    /// What a power failure has lost.
    Lost,
    Role,
    /// What the history or the status of a node shows.
    Fact,
    /// A call or an event of the proof.
    Proof,
}

impl Row {
    pub(super) fn new(at: Nanos, kind: RowKind, text: String, relevance: Relevance) -> Self {
        Self { at, kind, nodes: Vec::new(), text, until: at, relevance, score: relevance.score() }
    }

    pub(super) fn at_node(mut self, node: impl ToString) -> Self {
        self.nodes.push(node.to_string());
        self
    }
}

impl RunTimeline {
    /// The rows that `raftcheck explain` prints, in the order of time.
    pub fn rows(&self, focus: &Focus) -> Vec<Row> {
        let mut candidates = self.candidates(focus);
        if focus.is_brief() {
            candidates.retain(|row| row.score >= SHOWN_FROM);
        }
        best_that_fit(candidates, focus.lines.saturating_sub(self.frame_lines(focus)), focus.width)
    }

    pub(super) fn anchors(&self) -> &[Nanos] {
        self.violation.as_ref().map_or(&[], |violation| &violation.anchors)
    }

    /// Where the part that is shown in full begins, unless the reader chooses another time.
    fn window_start(&self) -> Nanos {
        self.anchors().first().map_or(0, |first| first.saturating_sub(LEAD_IN))
    }

    pub(super) fn distance_penalty(&self, at: Nanos) -> i32 {
        relevance::distance_penalty(self.anchors(), at)
    }

    fn candidates(&self, focus: &Focus) -> Vec<Row> {
        let from = focus.from.unwrap_or(self.window_start());
        let to = focus.to.or(self.anchors().last().copied()).unwrap_or(Nanos::MAX);
        let mut rows: Vec<Row> = self.faults.iter().map(|fault| fault_row(fault, from)).collect();
        rows.extend(join_nodes(self.process_rows()));
        rows.extend(self.loss_rows());
        rows.extend(join_nodes(self.facts.clone()));
        // The cause may lie before the window. If the reader has chosen its start, only the suspects before that stay.
        rows.retain(|row| row.at <= to);
        rows.retain(|row| row.at >= from || focus.from.is_none() || row.relevance >= Relevance::Suspect);
        rows.extend(self.leader_rows(to, focus));

        let crash_reports = if focus.is_brief() { self.crash_reports() } else { Vec::new() };
        let crash_rows = self.crash_rows();
        let shapes_of_crash: BTreeSet<&str> = crash_rows.iter().map(|(line, _)| &*line.shape).collect();
        let is_of_chosen_node = |line: &Line| focus.nodes.is_empty() || focus.nodes.contains(&line.node);
        // A reader who chooses a time wants its single lines.
        let loops = if focus.from.or(focus.to).is_some() { &[][..] } else { &self.retry_loops };
        let is_in_loop = |line: &Line| loops.iter().any(|found| found.contains(line));
        // A window that the reader has chosen has all of its lines anyway.
        let mut knowledge = if focus.is_narrowed() { Vec::new() } else { self.knowledge_lines() };
        knowledge.retain(|(line, _)| line.class != LineClass::Alarm && !is_in_loop(line));
        let is_like_knowledge = |line: &Line| {
            knowledge.iter().any(|(known, _)| (&known.node, &known.shape) == (&line.node, &line.shape))
        };
        rows.extend(knowledge.iter().map(|(line, relevance)| line.row(*relevance)));
        rows.extend(loops.iter().filter(|found| is_of_chosen_node(&found.first)).map(RetryLoop::row));
        let lines: Vec<&Line> = self
            .lines
            .iter()
            .filter(|line| line.kind.is_printed() && line.at <= to && !is_like_knowledge(line))
            .filter(|line| line.at >= from || (focus.from.is_none() && line.class == LineClass::Alarm))
            .filter(|line| is_of_chosen_node(line) && !is_in_loop(line))
            .filter(|line| !shapes_of_crash.contains(&*line.shape))
            .filter(|line| !crash_reports.iter().any(|report| report.contains(line)))
            .collect();
        rows.extend(self.log_rows(&lines, focus));

        for row in rows.iter_mut().filter(|row| row.relevance < Relevance::Essential) {
            row.score -= self.distance_penalty(row.at).min(self.distance_penalty(row.until));
        }
        penalise_crowding(&mut rows, RowKind::Fault);
        penalise_crowding(&mut rows, RowKind::Process);
        penalise_crowding(&mut rows, RowKind::Role);

        let of_violation = crash_rows.into_iter().map(|(_, row)| row).chain(self.proof_rows());
        rows.extend(of_violation.filter(|row| (focus.from.unwrap_or(0)..=to).contains(&row.at)));
        let window = focus.from.unwrap_or(0)..=focus.to.unwrap_or(Nanos::MAX);
        rows.extend(self.after_proof.iter().filter(|row| window.contains(&row.at)).cloned());
        rows
    }

    fn proof_rows(&self) -> Vec<Row> {
        let Some(violation) = &self.violation else { return Vec::new() };
        let mut rows = Vec::new();
        // Without timed logs, the crash message is only in the record of the exit.
        if !self.has_timed_logs
            && let Some(exit) = violation.exits.first()
        {
            for message in crash_message::of_exit(exit) {
                rows.push(Row::new(exit.at, RowKind::Log, message, Relevance::Essential).at_node(&exit.node));
            }
        }
        if let Some((first, further)) = violation.crashes().split_first() {
            rows.push(self.proof_row(violation, first));
            rows.extend(further_crashes(further));
            return rows;
        }
        for (position, evidence) in violation.proof.iter().enumerate() {
            if position < PROOF_HEAD || position + PROOF_TAIL >= violation.proof.len() {
                rows.push(self.proof_row(violation, evidence));
            }
        }
        rows
    }

    fn proof_row(&self, violation: &Violation, evidence: &Evidence) -> Row {
        let at = evidence.end.unwrap_or(evidence.start);
        let row = |text| Row::new(at, RowKind::Proof, text, Relevance::Essential);
        if let Some(exit) = violation.exit_of(evidence) {
            return row(exit.summary()).at_node(&exit.node);
        }
        if let Some(node) = self.nodes.iter().find(|node| evidence.actor.is_node(&node.name)) {
            let text = message::of(&evidence.what);
            // A failed assertion has no time. At 0 it would seem to precede every fault.
            if at == 0 {
                let text = format!("(at an unknown time) {text}");
                return Row::new(violation.end(), RowKind::Proof, text, Relevance::Essential)
                    .at_node(&node.name);
            }
            return row(text).at_node(&node.name);
        }
        let caller = evidence.actor.caller();
        let node = caller.and_then(|caller| caller.node.clone());
        let who = caller.map_or_else(
            || evidence.actor.to_string(),
            |caller| Caller { node: None, ..caller.clone() }.text(&client_name),
        );
        let periods = violation.proof.iter().map(|evidence| (evidence.start, evidence.end));
        let decimals = distinct_decimals(periods, seconds_with);
        let sent = seconds_with(evidence.start, decimals);
        let timing = match evidence.end {
            None => ", no answer".to_owned(),
            // The column of the times has no room for more decimals.
            Some(end) if evidence.start < end && sent != seconds(evidence.start) => {
                format!(", {sent} to {}", seconds_with(end, decimals))
            }
            Some(end) if evidence.start < end => format!(", sent at {sent}"),
            Some(_) => String::new(),
        };
        Row { nodes: Vec::from_iter(node), ..row(format!("{} ({who}{timing})", evidence.what)) }
    }

    /// Restarts, and exits with the last crash points before them.
    fn process_rows(&self) -> Vec<Row> {
        let crashes = self.violation.as_ref().map_or(&[][..], Violation::crashes);
        let is_in_proof = |line: &Line| {
            line.is_unrequested_exit()
                && crashes
                    .iter()
                    .any(|crash| crash.actor.is_node(&line.node) && crash.start.abs_diff(line.at) < TOGETHER)
        };
        let mut points: BTreeMap<&str, Vec<&Line>> = BTreeMap::new();
        let mut exited = BTreeSet::new();
        let mut rows = Vec::new();
        for line in &self.lines {
            match line.kind {
                LineKind::Point => points.entry(&line.node).or_default().push(line),
                LineKind::Start if exited.contains(&line.node) => {
                    let text = "restarted".to_owned();
                    rows.push(
                        Row::new(line.at, RowKind::Process, text, Relevance::Warning).at_node(&line.node),
                    );
                }
                LineKind::End => {
                    exited.insert(&line.node);
                    let points = points.remove(&*line.node).unwrap_or_default();
                    if !is_in_proof(line) {
                        rows.push(exit_row(line, &points));
                    }
                }
                _ => {}
            }
        }
        rows
    }

    /// One row for each power failure. One that mostly loses what another has lost before is less relevant.
    fn loss_rows(&self) -> Vec<Row> {
        let lost: Vec<&Line> = self.lines.iter().filter(|line| line.kind == LineKind::Lost).collect();
        let mut rows = Vec::new();
        let mut seen = BTreeSet::new();
        for failure in lost.chunk_by(|one, next| next.at - one.at < TOGETHER) {
            let at = failure[0].at;
            let is_later_warning =
                |line: &&Line| line.at > at && matches!(line.class, LineClass::Alarm | LineClass::Warning);
            let warnings: Vec<&Line> =
                self.lines.iter().filter(is_later_warning).take(WARNINGS_MAX).collect();
            let losses = losses::distinct(failure, &warnings);
            if losses.is_empty() {
                continue;
            }
            let nodes: BTreeSet<&String> = failure.iter().map(|line| &line.node).collect();
            let mut new_losses = 0;
            for &(loss, _) in &losses {
                if at < self.window_start() || seen.insert((nodes.len(), &loss.shape)) {
                    new_losses += 1;
                }
            }
            let relevance =
                if 2 * new_losses >= losses.len() { Relevance::Suspect } else { Relevance::Notable };
            let words: Vec<&str> = losses.iter().map(|(_, words)| &**words).collect();
            // The nodes lose different bytes, and the words are those of one of them.
            let such_as = if nodes.len() > 1 { ", such as" } else { ":" };
            let text = format!("lost what was not synced{such_as} {}", words.join("; "));
            let row = Row::new(at, RowKind::Lost, text, relevance);
            rows.push(Row { nodes: nodes.into_iter().cloned().collect(), ..row });
        }
        rows
    }
}

/// The rows with the highest scores that fit into `room` lines, in the order of time. The proof wins a tie.
pub(super) fn best_that_fit(rows: Vec<Row>, mut room: usize, width: usize) -> Vec<Row> {
    let mut ranked: Vec<(usize, Row)> = rows.into_iter().enumerate().collect();
    ranked.sort_by_key(|(_, row)| (Reverse(row.score), row.kind != RowKind::Proof));
    let mut kept = Vec::new();
    for (position, row) in ranked {
        if room == 0 {
            break;
        }
        let height = row.wrapped(width).len();
        if height <= room {
            room -= height;
            kept.push((position, row));
        }
    }
    kept.sort_by_key(|(position, row)| (row.at, *position));
    kept.into_iter().map(|(_, row)| row).collect()
}

fn fault_row(fault: &FaultSpan, window_start: Nanos) -> Row {
    let until = match fault.end() {
        Some(end) if end == fault.start => String::new(),
        Some(end) => format!(", until {}", seconds(end)),
        None => ", until the end".to_owned(),
    };
    let relevance = match fault.end() {
        _ if fault.had_no_effect() => Relevance::Minor,
        Some(end) if end < window_start => Relevance::Clue,
        _ => Relevance::Suspect,
    };
    let remark = if fault.had_no_effect() { " (no effect)" } else { "" };
    let text = format!("{}{until}{remark}", faults::label(fault));
    Row {
        until: fault.end().unwrap_or(fault.start),
        ..Row::new(fault.start, RowKind::Fault, text, relevance)
    }
}

/// The crashes after the first one mostly have its cause, so they share a row.
fn further_crashes(crashes: &[Evidence]) -> Option<Row> {
    let mut nodes: Vec<&str> = crashes.iter().filter_map(|crash| crash.actor.at_node()).collect();
    nodes.sort_by_key(|node| (node.len(), *node));
    nodes.dedup();
    let text = match crashes.len() {
        1 => format!("one more crash followed, of {}", nodes.concat()),
        count => format!("{count} more crashes followed, of {}", nodes.join(" ")),
    };
    Some(Row::new(crashes.first()?.start, RowKind::Proof, text, Relevance::Suspect))
}

/// `points` are the crash points that the process had reached.
fn exit_row(exit: &Line, points: &[&Line]) -> Row {
    let recent = points.iter().filter(|point| exit.at.saturating_sub(point.at) < TOGETHER);
    let recent: Vec<String> = recent.map(|point| format!("`{}`", point.text)).collect();
    let status = ExitCause::status(&exit.text).map(|status| format!(" ({status})")).unwrap_or_default();
    let mut text = match ExitCause::parse(&exit.text) {
        Some(ExitCause::Killed) => "killed".to_owned(),
        Some(ExitCause::Stopped) => format!("stopped{status}"),
        Some(ExitCause::Unrequested) | None => format!("exited{status}"),
    };
    if !recent.is_empty() {
        text += &format!(
            "; last crash points: {}",
            recent[recent.len().saturating_sub(POINTS_MAX)..].join(", then ")
        );
    }
    let relevance = if exit.is_unrequested_exit() {
        Relevance::Clue
    } else if recent.is_empty() {
        Relevance::Minor
    } else {
        Relevance::Warning
    };
    Row::new(exit.at, RowKind::Process, text, relevance).at_node(&exit.node)
}

fn penalise_crowding(rows: &mut [Row], kind: RowKind) {
    let mut ranked: Vec<&mut Row> = rows.iter_mut().filter(|row| row.kind == kind).collect();
    ranked.sort_by_key(|row| (Reverse(row.score), Reverse(row.at)));
    for (better, row) in
        ranked.into_iter().enumerate().filter(|(_, row)| row.relevance < Relevance::Essential)
    {
        row.score = relevance::after_crowding(row.score, better);
    }
}

/// Joins the rows in which several nodes do the same at about one time.
fn join_nodes(rows: Vec<Row>) -> Vec<Row> {
    let mut joined: Vec<Row> = Vec::new();
    for row in rows {
        let mut recent = joined.iter_mut().rev().take_while(|known| known.at.abs_diff(row.at) < TOGETHER);
        let is_other = |known: &Row| !row.nodes.is_empty() && !known.nodes.contains(&row.nodes[0]);
        match recent.find(|known| known.text == row.text && is_other(known)) {
            Some(known) => {
                known.nodes.extend(row.nodes);
                known.nodes.sort_by(|one, other| (one.len(), one).cmp(&(other.len(), other)));
            }
            None => joined.push(row),
        }
    }
    joined
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_best_rows_that_fit_are_shown_in_the_order_of_time() {
        let row = |at, kind, text: &str, relevance| Row::new(at, kind, text.to_owned(), relevance);
        let rows = vec![
            row(1, RowKind::Log, "routine", Relevance::Routine),
            row(2, RowKind::Fault, &"long ".repeat(20), Relevance::Suspect),
            row(3, RowKind::Log, "crash message", Relevance::Essential),
            row(4, RowKind::Proof, "proof", Relevance::Essential),
        ];
        let times = |room| Vec::from_iter(best_that_fit(rows.clone(), room, 80).iter().map(|row| row.at));
        assert_eq!(times(1), [4]);
        assert_eq!(times(3), [1, 3, 4], "the fault needs two lines");
        assert_eq!(times(4), [2, 3, 4]);
    }

    #[test]
    fn nodes_that_do_the_same_at_one_time_share_a_row() {
        let start =
            |at, node| Row::new(at, RowKind::Process, "up".to_owned(), Relevance::Warning).at_node(node);
        let rows = join_nodes(vec![start(0, "n10"), start(1, "n2"), start(2, "n2"), start(SECOND, "n3")]);
        assert_eq!(Vec::from_iter(rows.iter().map(|row| row.nodes.join(" "))), ["n2 n10", "n2", "n3"]);
    }
}
