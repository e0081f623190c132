//! The choice of what is told: each thing that happened becomes a row with a score, and the best rows that fit are kept.
//!
//! Invariant: the choice knows no store. It goes by the kind of a row, by how rare it is, and by its distance from the proof.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use records::Nanos;

use super::lines::{Line, Weight};
use super::roles::NodeState;
use super::{Focus, LineKind, Story, Violation, ending, losses, message, seconds};

/// The score of a row that is always told.
pub(super) const NEEDED: i32 = 200;
/// Rows with a lower score are told only if the reader has chosen the window or the node.
const WORTH_TELLING: i32 = 22;
const SECOND: Nanos = 1_000_000_000;
/// Like rows of several nodes within this time are one row.
const TOGETHER: Nanos = SECOND / 4;
/// Lines of one node that follow one another within this time have one cause.
const BURST: Nanos = SECOND / 10;
/// So many faults, and so many starts and ends, keep their whole score.
pub(super) const IN_FULL: usize = 5;
/// Of a longer proof, the first calls and the last ones are told.
const PROOF_MAX: usize = 8;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    pub at: Nanos,
    pub kind: RowKind,
    pub nodes: Vec<String>,
    pub text: String,
    pub(super) score: i32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RowKind {
    Fault,
    Step,
    /// A line of a log.
    Log,
    /// A node has started or ended.
    Life,
    /// What a power failure has lost.
    Lost,
    Role,
    /// What the history or the status of a node shows.
    Fact,
    /// A call or an event of the proof.
    Proof,
}

impl Row {
    pub(super) fn new(at: Nanos, kind: RowKind, node: &str, text: String, score: i32) -> Self {
        Self {
            at,
            kind,
            nodes: Some(node.to_owned()).filter(|node| !node.is_empty()).into_iter().collect(),
            text,
            score,
        }
    }
}

impl Story {
    /// The rows that `raftcheck explain` prints, in the order of time.
    pub fn rows(&self, focus: &Focus) -> Vec<Row> {
        let mut room = focus.lines.saturating_sub(self.frame_lines(focus));
        let is_chosen = focus.from.is_some() || focus.to.is_some() || !focus.nodes.is_empty();
        let mut all = self.candidates(focus, is_chosen);
        all.retain(|row| is_chosen || focus.lines > Focus::default().lines || row.score >= WORTH_TELLING);
        let mut order: Vec<usize> = (0..all.len()).collect();
        order.sort_by_key(|at| Reverse(all[*at].score));
        let mut fits = |row: &Row| {
            room > 0 && room.checked_sub(row.wrapped(focus.width).len()).map(|left| room = left).is_some()
        };
        order.retain(|at| fits(&all[*at]));
        order.sort_by_key(|at| (all[*at].at, *at));
        order.into_iter().map(|at| all[at].clone()).collect()
    }

    /// The times that are told in full.
    pub(super) fn window(&self, focus: &Focus) -> (Nanos, Nanos) {
        let anchors = self.violation.as_ref().map_or(&[][..], |violation| &violation.anchors);
        let from = anchors.first().map_or(0, |first| first.saturating_sub(2 * SECOND));
        (focus.from.unwrap_or(from), focus.to.or(anchors.last().copied()).unwrap_or(Nanos::MAX))
    }

    /// How many points a row loses because it lies far from the proof. Between its first and its last call, that is less.
    fn distance(&self, at: Nanos) -> i32 {
        let Some(Violation { anchors, .. }) = &self.violation else { return 0 };
        let Some(nearest) = anchors.iter().map(|anchor| anchor.abs_diff(at)).min() else { return 0 };
        let doublings = (nearest / (SECOND / 8) + 1).ilog2() as i32;
        if at < anchors[0] { 3 + 3 * doublings } else { 2 * doublings }
    }

    fn candidates(&self, focus: &Focus, is_chosen: bool) -> Vec<Row> {
        let (from, to) = self.window(focus);
        let mut rows = self.fault_rows(from);
        rows.extend(self.role_rows(from));
        rows.extend(together(self.life_rows()));
        rows.extend(self.lost_rows());
        rows.extend(together(self.facts.clone()));
        // The cause may lie before the window: its faults and their marks stay, with fewer points.
        rows.retain(|row| row.at <= to && (row.at >= from || focus.from.is_none() || row.score >= 80));
        let is_wanted = |line: &&Line| focus.nodes.is_empty() || focus.nodes.contains(&line.node);
        let lines =
            self.lines.iter().filter(|line| line.kind.is_printed() && line.at <= to).filter(is_wanted);
        let lines =
            lines.filter(|line| line.at >= from || focus.from.is_none() && line.weight == Weight::Alarm);
        let last_words = self.last_words();
        let told: BTreeSet<&str> = last_words.iter().map(|(line, _)| &*line.shape).collect();
        rows.extend(self.log_rows(lines.filter(|line| !told.contains(&*line.shape)), is_chosen));
        rows.iter_mut()
            .filter(|row| row.score < NEEDED - 50)
            .for_each(|row| row.score -= self.distance(row.at));
        [RowKind::Fault, RowKind::Life].into_iter().for_each(|kind| thin_out(&mut rows, kind));
        let words = last_words
            .iter()
            .map(|(line, score)| Row::new(line.at, RowKind::Log, &line.node, line.message.clone(), *score));
        rows.extend(
            words.chain(self.proof_rows()).filter(|row| (focus.from.unwrap_or(0)..=to).contains(&row.at)),
        );
        rows
    }

    fn proof_rows(&self) -> Vec<Row> {
        let Some(Violation { proof, check, .. }) = &self.violation else { return Vec::new() };
        let mut rows = Vec::new();
        for (place, one) in proof.iter().enumerate() {
            let (at, is_told) =
                (one.end.unwrap_or(one.start), place < 2 || place + PROOF_MAX - 2 >= proof.len());
            let (caller, node) = one.who.split_once(" via ").unwrap_or((&one.who, ""));
            let is_node = self.nodes.iter().any(|node| node.name == one.who);
            let (what, said) = ending::parts(&one.what);
            let began = if one.start < at { format!(", from {}", seconds(one.start)) } else { String::new() };
            let text = match one.end {
                _ if is_node => message::of(what),
                None => format!("{what} ({caller}, no answer)"),
                Some(_) => format!("{what} ({caller}{began})"),
            };
            let score = if check == judge::NODES_STAY_UP && place > 0 { 60 } else { NEEDED + 1 };
            if !self.has_timed_logs && place == 0 {
                rows.extend(said.into_iter().map(|line| Row::new(at, RowKind::Log, &one.who, line, NEEDED)));
            }
            rows.extend(
                is_told.then(|| {
                    Row::new(at, RowKind::Proof, if is_node { &one.who } else { node }, text, score)
                }),
            );
        }
        rows
    }

    fn fault_rows(&self, from: Nanos) -> Vec<Row> {
        let row = |fault: &super::FaultSpan| {
            let what = fault
                .what
                .strip_suffix(&format!(": {}", fault.name.replace('-', " ")))
                .unwrap_or(&fault.what);
            let until = match fault.to {
                Some(to) if to == fault.from => String::new(),
                Some(to) => format!(", until {}", seconds(to)),
                None => ", until the end".to_owned(),
            };
            let idle = if fault.is_idle { " (no effect)" } else { "" };
            let is_in_force = fault.to.is_none_or(|to| to >= from);
            // A fault is near as long as it lasts.
            let nearer = fault.to.map_or(0, |to| (self.distance(fault.from) - self.distance(to)).max(0));
            let score = nearer
                + if fault.is_idle {
                    25
                } else if is_in_force {
                    100
                } else {
                    70
                };
            Row::new(fault.from, RowKind::Fault, "", format!("{} {what}{until}{idle}", fault.name), score)
        };
        self.faults.iter().map(row).collect()
    }

    fn role_rows(&self, from: Nanos) -> Vec<Row> {
        let mut rows = Vec::new();
        let anchors = self.violation.as_ref().map_or(&[][..], |violation| &violation.anchors);
        for node in &self.nodes {
            for span in node.spans.iter().filter(|span| span.state == NodeState::Leader && span.to >= from) {
                let term = span.term.map(|term| format!(" term {term}")).unwrap_or_default();
                let until =
                    if span.to < self.end { format!(", until {}", seconds(span.to)) } else { String::new() };
                let is_at_proof = anchors.iter().any(|at| (span.from..=span.to).contains(at));
                let score = if is_at_proof { 110 } else { 66 };
                rows.push(Row::new(
                    span.from,
                    RowKind::Role,
                    &node.name,
                    format!("leads{term}{until}"),
                    score,
                ));
            }
        }
        rows
    }

    /// Restarts, and ends with the last changes of files before them.
    fn life_rows(&self) -> Vec<Row> {
        let (mut points, mut ended) = (BTreeMap::<&str, Vec<&Line>>::new(), BTreeSet::new());
        let mut rows = Vec::new();
        let is_proof = |line: &Line| {
            let proof = self
                .violation
                .iter()
                .filter(|one| one.check == judge::NODES_STAY_UP)
                .flat_map(|one| &one.proof);
            line.is_own_end()
                && proof.into_iter().any(|one| one.who == line.node && one.start.abs_diff(line.at) < TOGETHER)
        };
        for line in &self.lines {
            let row = |text, score| Row::new(line.at, RowKind::Life, &line.node, text, score);
            match line.kind {
                LineKind::Point => points.entry(&line.node).or_default().push(line),
                LineKind::Start if ended.contains(&line.node) => {
                    rows.push(row("started again".to_owned(), 56))
                }
                LineKind::End => {
                    ended.insert(&line.node);
                    let last = points.remove(&*line.node).unwrap_or_default();
                    let recent = last.iter().filter(|point| line.at.saturating_sub(point.at) < TOGETHER);
                    let mut recent: Vec<String> =
                        recent.rev().take(2).map(|point| format!("`{}`", point.text)).collect();
                    recent.reverse();
                    let near = if recent.is_empty() {
                        String::new()
                    } else {
                        format!(", last at {}", recent.join(", "))
                    };
                    // The row of its fault tells of a plain kill.
                    let score = if line.is_own_end() {
                        75
                    } else if recent.is_empty() {
                        26
                    } else {
                        58
                    };
                    rows.extend(
                        (!is_proof(line)).then(|| row(format!("ended ({}){near}", line.text), score)),
                    );
                }
                _ => {}
            }
        }
        rows
    }

    /// One row for each power failure. One that loses what another has lost before is less of a clue.
    fn lost_rows(&self) -> Vec<Row> {
        let lost: Vec<&Line> = self.lines.iter().filter(|line| line.kind == LineKind::Lost).collect();
        let (from, _) = self.window(&Focus::default());
        let (mut rows, mut told) = (Vec::new(), BTreeSet::new());
        for failure in lost.chunk_by(|one, next| next.at - one.at < TOGETHER) {
            let at = failure[0].at;
            let is_later =
                |line: &&Line| line.at > at && matches!(line.weight, Weight::Alarm | Weight::Warning);
            let losses =
                losses::telling(failure, &self.lines.iter().filter(is_later).take(500).collect::<Vec<_>>());
            let nodes: BTreeSet<&String> = failure.iter().map(|line| &line.node).collect();
            let news = losses
                .iter()
                .filter(|(loss, _)| at < from || told.insert((nodes.len(), &loss.shape)))
                .count();
            let words: Vec<&str> = losses.iter().map(|(_, words)| &**words).collect();
            let text = format!("lost what was not synced: {}", words.join("; "));
            let row = Row::new(at, RowKind::Lost, "", text, if 2 * news >= losses.len() { 88 } else { 48 });
            rows.extend(
                (!losses.is_empty()).then(|| Row { nodes: nodes.into_iter().cloned().collect(), ..row }),
            );
        }
        rows
    }

    /// The reason of the first end that the proof names, with the frames of its stack trace that lie next to it.
    fn last_words(&self) -> Vec<(&Line, i32)> {
        let Some(exit) = self
            .violation
            .iter()
            .filter(|one| one.check == judge::NODES_STAY_UP)
            .find_map(|one| one.proof.first())
        else {
            return Vec::new();
        };
        let of_node = self.lines.iter().filter(|line| line.node == exit.who && line.at <= exit.start).rev();
        // The node may have been started again before its end was recorded.
        let ended =
            of_node.skip_while(|line| exit.what.starts_with("ended by itself") && line.kind != LineKind::End);
        let life =
            ended.take_while(|line| line.kind != LineKind::Start).filter(|line| line.kind.is_printed());
        let mut life: Vec<&Line> = life
            .filter(|line| line.text.contains(char::is_alphanumeric) && !line.text.starts_with("\t..."))
            .take(2000)
            .collect();
        life.reverse();
        let texts: Vec<&str> = life.iter().map(|line| &*line.text).collect();
        let Some((reason, told)) = ending::reason(&texts) else { return Vec::new() };
        let score = |at: usize| if at == reason { NEEDED } else { 72 - 3 * at.abs_diff(reason) as i32 };
        told.into_iter().map(|at| (life[at], score(at))).collect()
    }

    /// One row for each shape of a line, at its best place. In a window that the reader has chosen, each line has its row.
    fn log_rows<'s>(&'s self, lines: impl Iterator<Item = &'s Line>, is_chosen: bool) -> Vec<Row> {
        let proof = self.violation.iter().flat_map(|violation| &violation.proof);
        let in_proof: BTreeSet<&str> = proof.filter_map(|one| one.who.rsplit(' ').next()).collect();
        let calm_until = self.faults.first().map_or(0, |first| first.from);
        let restarts: Vec<&Line> =
            self.lines.iter().filter(|line| line.kind == LineKind::Start && line.at > calm_until).collect();
        let is_of_restart = |line: &Line| {
            let earlier = restarts[..restarts.partition_point(|start| start.at <= line.at)].iter().rev();
            earlier.take_while(|start| line.at - start.at < SECOND).any(|start| start.node == line.node)
        };
        let mut shapes: BTreeMap<&str, Vec<&Line>> = BTreeMap::new();
        lines
            .filter(|line| !line.text.is_empty())
            .for_each(|line| shapes.entry(&line.shape).or_default().push(line));
        let mut rows = Vec::new();
        for lines in shapes.into_values() {
            let score = |line: &Line| {
                let weight = match line.weight {
                    Weight::Alarm | Weight::Mark => 95,
                    Weight::Warning => 58,
                    Weight::Event if line.is_of_roles || line.at < calm_until => 20,
                    Weight::Event => 52,
                    Weight::Unusual => 44,
                    Weight::Usual if message::is_frame(&line.text) => -20,
                    // What a node found on its disk differs from other starts only in its numbers.
                    Weight::Usual if is_of_restart(line) => 36,
                    Weight::Usual => 17,
                };
                weight + 4 * i32::from(in_proof.contains(&*line.node)) - 3 * lines.len().ilog2() as i32
            };
            let row =
                |line: &Line, score| Row::new(line.at, RowKind::Log, &line.node, line.message.clone(), score);
            let Some(best) = lines.iter().rev().max_by_key(|line| score(line) - self.distance(line.at))
            else {
                continue;
            };
            let mut first = row(best, score(best));
            let nodes: BTreeSet<&str> = lines.iter().map(|line| &*line.node).collect();
            if is_chosen {
                let others = lines.iter().filter(|line| !std::ptr::eq(**line, *best));
                rows.extend(others.map(|line| (*line, row(line, score(line) - 60))));
            } else if lines.len() > nodes.len() {
                let place = if nodes.len() > 1 { format!(", {} nodes", nodes.len()) } else { String::new() };
                first.text = format!("({}x{place}) {}", lines.len(), first.text);
            } else if nodes.len() > 1 {
                first.text = format!("({} nodes) {}", nodes.len(), first.text);
            }
            rows.push((*best, first));
        }
        // The lines lie in one slice, in the order in which they were printed.
        rows.sort_by_key(|(line, _)| std::ptr::from_ref::<Line>(line));
        let mut rows: Vec<Row> = rows.into_iter().map(|(_, row)| row).collect();
        // One mishap makes many lines. The best of them is a clue, and each further one is less so.
        for burst in rows.chunk_by_mut(|one, next| one.nodes == next.nodes && next.at - one.at < BURST) {
            let mut rows: Vec<&mut Row> = burst.iter_mut().collect();
            rows.sort_by_key(|row| Reverse(row.score));
            rows.into_iter().zip(0..).for_each(|(row, place)| row.score -= 8 * place.min(5));
        }
        rows
    }
}

/// Many rows of one kind must not crowd out all others. So each one after the best few counts less.
fn thin_out(rows: &mut [Row], kind: RowKind) {
    let mut rows: Vec<&mut Row> = rows.iter_mut().filter(|row| row.kind == kind).collect();
    rows.sort_by_key(|row| (Reverse(row.score), Reverse(row.at)));
    let further = rows.into_iter().skip(IN_FULL).zip(1..);
    further.for_each(|(row, place)| {
        row.score = (row.score - 15 * place.min(20)).max(row.score.min(WORTH_TELLING))
    });
}

/// Joins the rows in which several nodes do the same at about one time.
fn together(rows: Vec<Row>) -> Vec<Row> {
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
