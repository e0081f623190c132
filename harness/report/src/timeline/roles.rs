//! The roles and terms of the nodes over time, and what their status said at the moments that matter.
//!
//! Invariant: a node is down exactly between the marks of its timed log. Without those, it is down from the last thing that it reported.

use std::collections::BTreeMap;

use events::StretchEnd;
use events::reported::{Report, Reported, Status};
use judge::Judgement;
use rundir::Nanos;
use rundir::layout::RunDir;
use stores::system::{NodeId, Role};

use super::LineKind;
use super::lines::Line;
use super::relevance::Relevance;
use super::rows::{Row, RowKind};

pub struct NodeTimeline {
    pub name: String,
    /// In order, and without overlap. In a gap the node is up, and its role is not known.
    pub spans: Vec<RoleSpan>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RoleSpan {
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

pub(super) fn nodes(dir: &RunDir, judgement: &Judgement, lines: &[Line], end: Nanos) -> Vec<NodeTimeline> {
    let traced = &judgement.recorded.trace;
    let reported = traced.events.is_empty().then(|| judge::reported_lanes(dir, end));
    let trace = reported.as_ref().unwrap_or(traced);
    let size = judgement.plan.suite.system.nodes;
    let mut nodes: BTreeMap<String, Vec<RoleSpan>> =
        (1..=size).map(|node| (NodeId(node).to_string(), Vec::new())).collect();
    let is_timed = lines.iter().any(|line| line.kind == LineKind::Start);
    // Of a node with several groups, the lane shows the first one.
    let mut groups = BTreeMap::new();
    for stretch in events::stretches(trace) {
        let name = trace.name(stretch.first.node);
        let from = stretch.first.at;
        if *groups.entry(name).or_insert(stretch.first.group) != stretch.first.group {
            continue;
        }
        let state = match stretch.role {
            Role::Leader => NodeState::Leader,
            Role::Candidate | Role::PreCandidate => NodeState::Candidate,
            _ => NodeState::Follower,
        };
        let (to, restart) = match stretch.end {
            StretchEnd::Restarted(at) if !is_timed => (stretch.last_at, Some(at)),
            StretchEnd::Changed(at) | StretchEnd::Restarted(at) => (at, None),
            StretchEnd::Open => (end.max(from), None),
        };
        let spans = nodes.entry(name.to_owned()).or_default();
        spans.push(RoleSpan { from, to, state, term: stretch.first.term.filter(|term| *term > 0) });
        spans.extend(restart.map(|at| RoleSpan { from: to, to: at, state: NodeState::Down, term: None }));
    }
    for (name, from, to) in down_times(lines, end) {
        let spans = nodes.entry(name.to_owned()).or_default();
        // A role ends with its process. What was read of it later is of that process too.
        spans.retain(|span| !(from..to).contains(&span.from));
        for span in spans.iter_mut().filter(|span| span.from < from) {
            span.to = span.to.min(from);
        }
        spans.push(RoleSpan { from, to, state: NodeState::Down, term: None });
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
    let parts = [("term", status.term), ("commit", status.commit)];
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
                    let text = format!("back with {} (before: {})", numbers(now), numbers(had));
                    // Many stores learn their commit index again at each start.
                    let relevance =
                        if fell(had.term, now.term) { Relevance::Warning } else { Relevance::Unusual };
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
    let mut last = BTreeMap::new();
    for report in reports.iter().filter(|report| report.t <= at) {
        match &report.what {
            Reported::Status(status) => {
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
        let text = format!("says {}, unchanged since {}", said.join(", "), super::seconds(since));
        rows.push(Row::new(at, RowKind::Fact, text, Relevance::Essential).at_node(node));
    }
    rows
}
