//! The log lines that are repeated while the commit index of a node stands still.
//!
//! Such a node, or its leader, is often in a retry loop. Clean runs print its message too, but only until a retry succeeds, so the
//! ranking by rarity would hide it. The first line of a loop is shown, because its numbers say where the node got stuck.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use events::reported::{Report, Reported};
use rundir::Nanos;
use rundir::crash_message::Alarm;

use super::lines::Line;
use super::relevance::Relevance;
use super::rows::Row;
use super::{Violation, message};

/// Fewer lines of one shape are no loop.
const REPEATS_MIN: usize = 10;
/// A node may also repeat something harmless, so more than one of its loops is shown.
const LOOPS_MAX: usize = 2;

pub(super) struct RetryLoop {
    pub(super) first: Line,
    count: usize,
}

impl RetryLoop {
    pub(super) fn row(&self) -> Row {
        let mut row = self.first.row(Relevance::Suspect);
        row.text.insert_str(0, &format!("({}x from here on) ", self.count));
        row
    }

    pub(super) fn contains(&self, line: &Line) -> bool {
        line.at >= self.first.at && (&line.node, &line.shape) == (&self.first.node, &self.first.shape)
    }
}

/// The loops during a violation of `commit-advances`.
pub(super) fn loops(violation: &Violation, lines: &[Line], reports: &[Report]) -> Vec<RetryLoop> {
    let Some(first) = violation.proof.first() else { return Vec::new() };
    let stuck = violation
        .proof
        .iter()
        .filter_map(|evidence| evidence.actor.at_node())
        .map(|node| (node, last_progress(reports, node)))
        .collect();
    find(lines, &stuck, &(first.start..=violation.end()))
}

/// When the node last reported another commit index than its final one.
fn last_progress(reports: &[Report], node: &str) -> Nanos {
    let mut commits = reports.iter().rev().filter_map(|report| match &report.what {
        Reported::Status(status) if report.node.to_string() == node => Some((report.t, status.commit?)),
        _ => None,
    });
    let last = commits.next().map(|(_, index)| index);
    commits.find(|(_, index)| Some(*index) != last).map_or(0, |(at, _)| at)
}

/// `stuck` has the time of each stuck node's last progress, and no loop reaches back further. What a healthy node shares with another
/// node, such as an access log, does not count. A healthy node also repeats the lines of its work, so only its warnings count.
fn find(lines: &[Line], stuck: &BTreeMap<&str, Nanos>, proof: &RangeInclusive<Nanos>) -> Vec<RetryLoop> {
    let earliest = stuck.values().copied().min().unwrap_or(0);
    let mut repeated: BTreeMap<&str, BTreeMap<&str, Vec<&Line>>> = BTreeMap::new();
    for line in lines.iter().filter(|line| is_message(line) && line.at <= *proof.end()) {
        if line.at >= stuck.get(&*line.node).copied().unwrap_or(earliest) {
            repeated.entry(&line.node).or_default().entry(&line.shape).or_default().push(line);
        }
    }
    for shapes in repeated.values_mut() {
        shapes.retain(|_, alike| alike.iter().filter(|line| proof.contains(&line.at)).count() >= REPEATS_MIN);
    }
    let is_telling = |line: &Line| {
        let mut nodes = repeated.iter().filter(|(_, shapes)| shapes.contains_key(&*line.shape));
        if stuck.contains_key(&*line.node) {
            nodes.all(|(node, _)| stuck.contains_key(node))
        } else {
            nodes.count() == 1 && message::alarm(&line.message) > Alarm::None
        }
    };
    let mut loops = Vec::new();
    for shapes in repeated.values() {
        let mut own: Vec<&Vec<&Line>> = shapes.values().filter(|alike| is_telling(alike[0])).collect();
        own.sort_by_key(|alike| Reverse((message::alarm(&alike[0].message), alike.len())));
        own.truncate(LOOPS_MAX);
        loops.extend(own.iter().map(|alike| RetryLoop { first: alike[0].clone(), count: alike.len() }));
    }
    loops
}

fn is_message(line: &Line) -> bool {
    line.kind.is_printed() && line.message.contains(char::is_alphanumeric) && !message::is_frame(&line.text)
}

#[cfg(test)]
mod tests {
    use super::super::{LineKind, lines};
    use super::*;

    /// The rows of a proof from 20 to 50, whose nodes are stuck since 15. Each text is printed at each of its times, with that time.
    fn rows(printed: &[(&str, &str, RangeInclusive<Nanos>)], stuck: &[&str]) -> Vec<String> {
        let mut all = Vec::new();
        for (node, text, times) in printed {
            all.extend(times.clone().map(|at| lines::line(node, at, LineKind::Err, format!("{text} {at}"))));
        }
        all.sort_by_key(|line| line.at);
        let loops = find(&all, &stuck.iter().map(|node| (*node, 15)).collect(), &(20..=50));
        loops.iter().map(|found| format!("{} {}", found.first.node, found.row().text)).collect()
    }

    #[test]
    fn a_loop_reaches_back_before_the_proof_but_not_before_the_last_progress() {
        let printed = [("n1", "rejected", 1..=14), ("n1", "rejected", 16..=60)];
        assert_eq!(rows(&printed, &["n1"]), ["n1 (35x from here on) rejected 16"]);
    }

    #[test]
    fn what_a_healthy_node_repeats_too_is_no_loop() {
        let printed = [("n1", "WARN slow", 1..=50), ("n2", "WARN slow", 1..=50), ("n1", "rare", 30..=33)];
        assert!(rows(&printed, &["n1"]).is_empty());
        assert_eq!(rows(&printed, &["n1", "n2"]).len(), 2);
    }

    #[test]
    fn warnings_come_first_and_then_frequent_lines() {
        let printed = [("n1", "tick", 31..=50), ("n1", "rejected", 21..=50), ("n1", "WARN late", 30..=40)];
        assert_eq!(
            rows(&printed, &["n1"]),
            ["n1 (11x from here on) WARN late 30", "n1 (30x from here on) rejected 21"]
        );
    }

    #[test]
    fn of_a_healthy_node_only_warnings_count() {
        let printed = [("n2", "committed", 1..=50), ("n2", "WARN retrying", 21..=50)];
        assert_eq!(rows(&printed, &["n1"]), ["n2 (30x from here on) WARN retrying 21"]);
    }
}
