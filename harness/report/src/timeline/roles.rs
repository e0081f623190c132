//! The roles and terms of the nodes over time, and what their status said at the moments that matter.
//!
//! Invariant: a node is down exactly between the marks of its timed log. Without those, it is down from the last thing that it reported.

use std::collections::BTreeMap;

use events::StretchEnd;
use events::reported::{Report, Reported, Status};
use judge::Judgement;
use rundir::Nanos;
use stores::system::{NodeId, Role};

use super::lines::Line;
use super::relevance::Relevance;
use super::rows::{Row, RowKind};
use super::{LineKind, SECOND, reported_roles};

/// A poll of the status shows a change of role within about this time, which is three rounds of polling.
const POLL_LAG: Nanos = SECOND * 3 / 10;
/// Above this speed, the rounds do not keep up with the clocks of the nodes.
const POLL_SPEED_MAX: u64 = 5;

pub struct NodeTimeline {
    pub name: String,
    /// In order, and without overlap. In a gap the node is up, and its role is not known.
    pub spans: Vec<RoleSpan>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RoleSpan {
    /// When it may have begun. That is before `from` for a leader that only a poll has shown.
    pub earliest: Nanos,
    pub from: Nanos,
    pub to: Nanos,
    pub state: NodeState,
    /// `None` if the store does not report it.
    pub term: Option<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeState {
    Leader,
    Candidate,
    Follower,
    Down,
}

impl RoleSpan {
    /// A role that begins at this time, and has no length yet.
    pub(super) fn new(from: Nanos, state: NodeState, term: Option<u64>) -> Self {
        Self { earliest: from, from, to: from, state, term }
    }

    fn down(from: Nanos, to: Nanos) -> Self {
        Self { to, ..Self::new(from, NodeState::Down, None) }
    }
}

impl NodeState {
    pub(super) fn of(role: Role) -> Self {
        match role {
            Role::Leader => Self::Leader,
            Role::Candidate | Role::PreCandidate => Self::Candidate,
            _ => Self::Follower,
        }
    }
}

/// The end of the run, or the last thing that a node has reported after it.
pub(super) fn known_until(judgement: &Judgement, reports: &[Report]) -> Nanos {
    let traced = judgement.recorded.trace.events.iter().map(|event| event.time);
    reports.iter().map(|report| report.t).chain(traced).fold(judgement.judged.lasted, Nanos::max)
}

pub(super) fn nodes(
    judgement: &Judgement,
    reports: &[Report],
    lines: &[Line],
    end: Nanos,
) -> Vec<NodeTimeline> {
    let system = &judgement.plan.suite.system;
    let trace = &judgement.recorded.trace;
    let mut nodes: BTreeMap<String, Vec<RoleSpan>> =
        (1..=system.nodes).map(|node| (NodeId(node).to_string(), Vec::new())).collect();
    let is_timed = lines.iter().any(|line| line.kind == LineKind::Start);
    if trace.events.is_empty() {
        let poll_lag = POLL_LAG.max(POLL_LAG * u64::from(system.speed) / POLL_SPEED_MAX);
        for (node, mut spans) in reported_roles::spans(reports, end, poll_lag) {
            if !is_timed {
                spans.extend(down_until_next_report(reports, node));
            }
            nodes.insert(node.to_string(), spans);
        }
    }
    // Of a node with several groups, the lane shows the first one.
    let mut groups = BTreeMap::new();
    for stretch in events::stretches(trace) {
        let name = trace.name(stretch.first.node);
        let from = stretch.first.at;
        if *groups.entry(name).or_insert(stretch.first.group) != stretch.first.group {
            continue;
        }
        let (to, restart) = match stretch.end {
            StretchEnd::Restarted(at) if !is_timed => (stretch.last_at, Some(at)),
            StretchEnd::Changed(at) | StretchEnd::Restarted(at) => (at, None),
            StretchEnd::Open => (end.max(from), None),
        };
        let term = stretch.first.term.filter(|term| *term > 0);
        let spans = nodes.entry(name.to_owned()).or_default();
        spans.push(RoleSpan { to, ..RoleSpan::new(from, NodeState::of(stretch.role), term) });
        spans.extend(restart.map(|at| RoleSpan::down(to, at)));
    }
    for (name, from, to) in down_times(lines, end) {
        let spans = nodes.entry(name.to_owned()).or_default();
        // A role ends with its process. What was read of it later is of that process too.
        spans.retain(|span| !(from..to).contains(&span.from));
        for span in spans.iter_mut().filter(|span| span.from < from) {
            span.to = span.to.min(from);
        }
        for span in spans.iter_mut().filter(|span| span.from >= to) {
            span.earliest = span.earliest.max(to);
        }
        spans.push(RoleSpan::down(from, to));
    }
    let mut nodes: Vec<NodeTimeline> =
        nodes.into_iter().map(|(name, spans)| NodeTimeline { name, spans }).collect();
    for node in &mut nodes {
        node.spans.retain(|span| span.from < span.to);
        node.spans.sort_by_key(|span| span.from);
        // The log and the status both report one role.
        node.spans.dedup_by(|next, span| {
            let is_same = (next.from, next.state) == (span.to, span.state)
                && span.term.or(next.term) == next.term.or(span.term);
            if is_same {
                span.to = next.to;
                span.term = span.term.or(next.term);
            }
            is_same
        });
    }
    nodes.sort_by(|one, other| (one.name.len(), &one.name).cmp(&(other.name.len(), &other.name)));
    nodes
}

fn down_until_next_report(reports: &[Report], node: NodeId) -> Vec<RoleSpan> {
    let own: Vec<&Report> = reports.iter().filter(|report| report.node == node).collect();
    let exits = own.windows(2).filter(|pair| matches!(pair[0].what, Reported::Exit(_)));
    exits.map(|pair| RoleSpan::down(pair[0].t, pair[1].t)).collect()
}

fn down_times(lines: &[Line], end: Nanos) -> Vec<(&str, Nanos, Nanos)> {
    let mut since = BTreeMap::new();
    let mut times = Vec::new();
    for line in lines {
        match line.kind {
            LineKind::End if line.at < end => {
                since.insert(line.node.as_str(), line.at);
            }
            LineKind::Start => {
                times.extend(since.remove(&*line.node).map(|from| (&*line.node, from, line.at)))
            }
            _ => {}
        }
    }
    times.into_iter().chain(since.into_iter().map(|(node, from)| (node, from, end))).collect()
}

fn numbers(status: &Status) -> String {
    let parts = [("term", status.term), ("commit index", status.commit)];
    let parts: Vec<String> =
        parts.iter().filter_map(|(name, value)| Some(format!("{name} {}", (*value)?))).collect();
    parts.join(", ")
}

/// The nodes whose term or commit index was lower after a restart.
pub(super) fn setbacks(reports: &[Report]) -> Vec<Row> {
    let mut last: BTreeMap<NodeId, (&Status, bool)> = BTreeMap::new();
    let mut rows = Vec::new();
    for report in reports {
        match &report.what {
            Reported::Exit(_) => {
                if let Some((_, has_exited)) = last.get_mut(&report.node) {
                    *has_exited = true;
                }
            }
            Reported::Status(now) => {
                let fell = |had: Option<u64>, has: Option<u64>| has.is_some() && has < had;
                if let Some((had, true)) = last.insert(report.node, (now, false))
                    && (fell(had.term, now.term) || fell(had.commit, now.commit))
                {
                    // Many stores learn their commit index again at each start, but none may lose its term.
                    let (what, relevance) = if fell(had.term, now.term) {
                        ("forgot the term in the restart", Relevance::Suspect)
                    } else {
                        ("restarted with a lower commit index", Relevance::Unusual)
                    };
                    let text = format!("{what}: {} (before: {})", numbers(now), numbers(had));
                    rows.push(Row::new(report.t, RowKind::Fact, text, relevance).at_node(report.node));
                }
            }
            _ => {}
        }
    }
    rows
}

/// What each node reported last, up to this time.
pub(super) fn last_states(reports: &[Report], at: Nanos) -> Vec<Row> {
    let mut last: BTreeMap<NodeId, (Nanos, &Status)> = BTreeMap::new();
    for report in reports.iter().filter(|report| report.t <= at) {
        match &report.what {
            Reported::Status(status) if last.get(&report.node).is_none_or(|(_, had)| *had != status) => {
                last.insert(report.node, (report.t, status));
            }
            Reported::Exit(_) => {
                last.remove(&report.node);
            }
            _ => {}
        }
    }
    let mut rows = Vec::new();
    for (node, (since, status)) in last {
        let role = status.role.map(|role| format!("{role:?}").to_lowercase());
        let said: Vec<String> =
            role.into_iter().chain([numbers(status)]).filter(|part| !part.is_empty()).collect();
        let text = format!("reports {}, unchanged since {}", said.join(", "), super::seconds(since));
        rows.push(Row::new(at, RowKind::Fact, text, Relevance::Essential).at_node(node));
    }
    rows
}
