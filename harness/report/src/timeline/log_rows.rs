//! The rows of a timeline that quote the logs of the nodes.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use checker::verdict::Evidence;
use rundir::{ExitRecord, Nanos};

use super::lines::{Line, LineClass};
use super::relevance::{self, DUPLICATE_PENALTY, PROOF_NODE_BONUS, Relevance};
use super::rows::{Row, RowKind};
use super::{Focus, LineKind, RunTimeline, SECOND, crash_message, message};

/// Lines of one node that follow one another within this time have one cause.
const BURST: Nanos = SECOND / 10;
/// A crash message is looked for among this many of the last lines of a process.
const CRASH_LINES_MAX: usize = 2000;
/// The fewest lines after a crash message, not counting stack frames, that make a crash report.
const REPORT_LINES_MIN: usize = 20;
/// The fewest lines after a Rust panic that make a crash report. A panic hook may print only a few lines of advice.
const ADVICE_LINES_MIN: usize = 5;
/// The reports of this many crashes are looked for.
const REPORTS_MAX: usize = 64;

impl Line {
    pub(super) fn row(&self, relevance: Relevance) -> Row {
        Row::new(self.at, RowKind::Log, self.message.clone(), relevance).at_node(&self.node)
    }
}

/// What a process has printed after its crash message, such as registers and statistics.
pub(super) struct CrashReport<'t> {
    first: &'t Line,
    last: &'t Line,
}

impl CrashReport<'_> {
    pub(super) fn contains(&self, line: &Line) -> bool {
        // The lines lie in one slice, in the order in which they were printed.
        let place = std::ptr::from_ref::<Line>;
        line.node == self.first.node && (place(self.first)..=place(self.last)).contains(&place(line))
    }
}

impl RunTimeline {
    /// The last lines that a process has printed. `earlier` are the lines up to its end.
    fn last_lines<'t>(earlier: &'t [Line], node: &str) -> Vec<&'t Line> {
        let mut lines: Vec<&Line> = earlier
            .iter()
            .rev()
            .filter(|line| line.node == node)
            .take_while(|line| line.kind != LineKind::Start)
            .filter(|line| line.kind.is_printed())
            .filter(|line| line.text.contains(char::is_alphanumeric) && !line.text.starts_with("\t..."))
            .take(CRASH_LINES_MAX)
            .collect();
        lines.reverse();
        lines
    }

    /// The message of the first crash of the proof, the lines next to it and its frames, each with its row.
    pub(super) fn crash_rows(&self) -> Vec<(&Line, Row)> {
        let Some(violation) = &self.violation else { return Vec::new() };
        let Some(crash) = violation.crashes().first() else { return Vec::new() };
        let Some(node) = crash.actor.at_node() else { return Vec::new() };
        let mut earlier = &self.lines[..self.lines.partition_point(|line| line.at <= crash.start)];
        if violation.exit_of(crash).is_some() {
            // The node may have been started again before its exit was recorded.
            let exit = earlier.iter().rposition(|line| line.node == node && line.kind == LineKind::End);
            earlier = &earlier[..exit.unwrap_or(0)];
        }
        let lines = Self::last_lines(earlier, node);
        let texts: Vec<&str> = lines.iter().map(|line| &*line.text).collect();
        let Some(excerpt) = crash_message::excerpt(&texts) else { return Vec::new() };
        let mut rows = Vec::new();
        for at in excerpt.shown {
            let lines_away = at.abs_diff(excerpt.crash_message);
            let is_essential = lines_away == 0 || !excerpt.frames.is_empty();
            let mut row = lines[at].row(if is_essential { Relevance::Essential } else { Relevance::Clue });
            row.score -= relevance::context_penalty(lines_away);
            rows.push((lines[at], row));
        }
        let Some(&(last, _)) = rows.last() else { return rows };
        for (depth, (text, relevance)) in excerpt.frames.into_iter().enumerate() {
            let row = match depth {
                0 => Row::new(last.at, RowKind::Frame, text, relevance).at_node(&last.node),
                _ => Row::new(last.at, RowKind::Frame, format!("   {text}"), relevance),
            };
            rows.push((last, row));
        }
        rows
    }

    /// The message and the frames of the first crash of the proof, if it is this one.
    pub(crate) fn crash_lines(&self, exit: &ExitRecord) -> Vec<String> {
        let first = self.violation.as_ref().and_then(|violation| violation.exits.first());
        let is_first = first.is_some_and(|first| (&first.node, first.at) == (&exit.node, exit.at));
        let rows = if is_first { self.crash_rows() } else { Vec::new() };
        if rows.is_empty() {
            return crash_message::of_exit(exit);
        }
        rows.into_iter().map(|(_, row)| row.text).collect()
    }

    /// The long reports that follow crash messages. Their lines are rare and alarming, but say nothing about the cause.
    pub(super) fn crash_reports(&self) -> Vec<CrashReport<'_>> {
        let report = |(at, exit): (usize, &Line)| {
            let lines = Self::last_lines(&self.lines[..at], &exit.node);
            let texts: Vec<&str> = lines.iter().map(|line| &*line.text).collect();
            let reason = crash_message::excerpt(&texts)?.crash_message;
            let after = &lines[reason + 1..];
            let least =
                if texts[reason].contains("panicked at ") { ADVICE_LINES_MIN } else { REPORT_LINES_MIN };
            let length = after.iter().filter(|line| !message::is_frame(&line.text)).count();
            (length >= least).then(|| CrashReport { first: after[0], last: after[after.len() - 1] })
        };
        let exits = self.lines.iter().enumerate().filter(|(_, line)| line.is_unrequested_exit());
        exits.take(REPORTS_MAX).filter_map(report).collect()
    }

    /// One row for each shape of a line, at its best place. In a window that the reader has chosen, each line has its row.
    pub(super) fn log_rows(&self, lines: &[&Line], focus: &Focus) -> Vec<Row> {
        let ranking = LineRanking::new(self);
        let mut shapes: BTreeMap<&str, Vec<&Line>> = BTreeMap::new();
        for &line in lines.iter().filter(|line| line.message.contains(char::is_alphanumeric)) {
            shapes.entry(&line.shape).or_default().push(line);
        }
        let mut rows: Vec<(&Line, Row)> = Vec::new();
        for alike in shapes.into_values() {
            let score = |line: &Line| ranking.score(line, alike.len());
            let row = |line: &Line| Row { score: score(line), ..line.row(ranking.relevance(line)) };
            let best = alike.iter().rev().max_by_key(|line| score(line) - self.distance_penalty(line.at));
            let Some(&best) = best else { continue };
            let mut best_row = row(best);
            if focus.is_narrowed() {
                for &line in alike.iter().filter(|line| !std::ptr::eq(**line, best)) {
                    let mut duplicate = row(line);
                    duplicate.score -= DUPLICATE_PENALTY;
                    rows.push((line, duplicate));
                }
            } else {
                best_row.text.insert_str(0, &counts(&alike));
            }
            rows.push((best, best_row));
        }
        // The lines lie in one slice, in the order in which they were printed.
        rows.sort_by_key(|(line, _)| std::ptr::from_ref::<Line>(line));
        let mut rows: Vec<Row> = rows.into_iter().map(|(_, row)| row).collect();
        for burst in rows.chunk_by_mut(|one, next| one.nodes == next.nodes && next.at - one.at < BURST) {
            let mut ranked: Vec<&mut Row> = burst.iter_mut().collect();
            ranked.sort_by_key(|row| Reverse(row.score));
            for (better, row) in ranked.into_iter().enumerate() {
                row.score -= relevance::burst_penalty(better);
            }
        }
        rows
    }
}

/// What stands before a line that represents these: "(3x, 2 nodes) ".
fn counts(alike: &[&Line]) -> String {
    let nodes = alike.iter().map(|line| &line.node).collect::<BTreeSet<_>>().len();
    match (alike.len(), nodes) {
        (1, _) => String::new(),
        (lines, 1) => format!("({lines}x) "),
        (lines, nodes) if lines == nodes => format!("({nodes} nodes) "),
        (lines, nodes) => format!("({lines}x, {nodes} nodes) "),
    }
}

/// The facts of a run on which the relevance of its lines depends.
struct LineRanking<'t> {
    proof_nodes: BTreeSet<String>,
    /// When the first fault began.
    calm_until: Nanos,
    /// The starts of nodes after that, in order.
    restarts: Vec<&'t Line>,
}

impl<'t> LineRanking<'t> {
    fn new(timeline: &'t RunTimeline) -> Self {
        let node = |evidence: &Evidence| evidence.actor.at_node().map(str::to_owned);
        let proof = timeline.violation.iter().flat_map(|violation| &violation.proof);
        let calm_until = timeline.faults.first().map_or(0, |first| first.start);
        let is_restart = |line: &&Line| line.kind == LineKind::Start && line.at > calm_until;
        Self {
            proof_nodes: proof.filter_map(node).collect(),
            calm_until,
            restarts: timeline.lines.iter().filter(is_restart).collect(),
        }
    }

    fn relevance(&self, line: &Line) -> Relevance {
        match line.class {
            LineClass::Alarm | LineClass::Mark => Relevance::Suspect,
            LineClass::Warning => Relevance::Warning,
            LineClass::Event if line.is_about_election || line.at < self.calm_until => Relevance::Routine,
            LineClass::Event => Relevance::Notable,
            LineClass::Unusual => Relevance::Unusual,
            LineClass::Usual if message::is_frame(&line.text) => Relevance::Noise,
            LineClass::Usual if self.follows_restart(line) => Relevance::Background,
            LineClass::Usual => Relevance::Routine,
        }
    }

    /// The score of a line whose shape was printed `count` times.
    fn score(&self, line: &Line, count: usize) -> i32 {
        let bonus = if self.proof_nodes.contains(&line.node) { PROOF_NODE_BONUS } else { 0 };
        self.relevance(line).score() + bonus - relevance::frequency_penalty(count)
    }

    fn follows_restart(&self, line: &Line) -> bool {
        let earlier = &self.restarts[..self.restarts.partition_point(|start| start.at <= line.at)];
        let mut recent = earlier.iter().rev().take_while(|start| line.at - start.at < SECOND);
        recent.any(|start| start.node == line.node)
    }
}
