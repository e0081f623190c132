//! Makes events of what a node reports while it runs: the lines of its trace, and its views.

use std::collections::BTreeMap;

use checker::trace::{SnapshotState, TraceStream, TracedNode};
use serde_json::Value as Json;
use stores::system::{NodeId, Role, View};

use crate::{EventKind, Happening, Nanos, NodeEvent, Source};

/// Whether events keep all fields of their lines. That parses each line a second time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Details {
    Kept,
    Dropped,
}

/// The trace of one host.
pub struct TraceLines {
    host: NodeId,
    stream: TraceStream,
    details: Details,
}

impl TraceLines {
    /// For a run that started at `origin` by the clock of the traces, and whose clock goes `speed` times as fast.
    pub fn new(host: NodeId, origin: u64, speed: u32, details: Details) -> Self {
        Self { host, stream: TraceStream::new(origin, speed.into()), details }
    }

    /// The event of a whole line, unless it is damaged. A twin writes the name of another node; its events are those of its host.
    pub fn event(&mut self, line: &[u8]) -> Option<NodeEvent> {
        let trace = self.stream.line(line);
        let traced = trace.events.first()?;
        let name = |node: TracedNode| match node == traced.node {
            true => self.host,
            false => NodeId(trace.name(node).trim_start_matches('n').parse().unwrap_or(0)),
        };
        let mut event = NodeEvent::traced(&trace, traced, &name);
        if self.details == Details::Kept || event.what == Happening::Unknown {
            event.details = serde_json::from_slice(line).unwrap_or_default();
        }
        // No check needs a transfer, so the packed form has no place for it.
        let word = |field| event.details.get(field).and_then(Json::as_str);
        if word("ev") == Some("transfer") {
            event.what = Happening::Transfer { is_ordered: word("state") == Some("told") };
        }
        Some(event)
    }
}

/// Finds events by comparing the views of each node. A change between two views that is taken back is missed.
#[derive(Default)]
pub struct ViewChanges {
    states: BTreeMap<NodeId, Sampled>,
    /// The commit index, the last index and the snapshot of each node.
    indexes: BTreeMap<NodeId, [Option<u64>; 3]>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Sampled {
    /// The node's process has exited, and the node has not answered since.
    Ended,
    /// The node answers, and has reported this role since its start.
    Up(Option<Role>),
}

impl ViewChanges {
    pub fn ended(&mut self, node: NodeId) {
        self.states.insert(node, Sampled::Ended);
        self.indexes.remove(&node);
    }

    /// The events that a view shows by indexes that have grown. Only what is committed is applied.
    pub fn grown(&mut self, node: NodeId, view: &View, at: Nanos) -> Vec<NodeEvent> {
        let now = [view.commit_index.or(view.last_applied), view.last_log_index, view.snapshot_index];
        let before = self.indexes.insert(node, now).unwrap_or_default();
        let advanced = |field: usize| {
            if before[field].is_some() && now[field] > before[field] { now[field] } else { None }
        };
        let [commit, last, snapshot] = [0, 1, 2].map(advanced);
        let written = if view.role == Some(Role::Leader) { EventKind::Append } else { EventKind::Ack };
        let events = [
            last.map(|index| (Happening::Plain(written), index)),
            commit.map(|index| (Happening::Commit { index, entry_term: 0, acks: Vec::new() }, index)),
            snapshot.map(|index| (Happening::Snapshot { state: SnapshotState::Taken, index }, index)),
        ];
        let made = |(what, index): (Happening, u64)| {
            let details = [("index".to_owned(), index.into())].into_iter().collect();
            NodeEvent { term: view.term, details, ..NodeEvent::new(at, node, Source::View, what) }
        };
        events.into_iter().flatten().map(made).collect()
    }

    /// The event that a view shows. The first view after the exit of a process shows a start, and the next one the role.
    pub fn viewed(&mut self, node: NodeId, view: &View, at: Nanos) -> Option<NodeEvent> {
        let known = self.states.entry(node).or_insert(Sampled::Up(None));
        let (next, what) = match (*known, view.role) {
            (Sampled::Ended, _) => (None, Happening::Boot { count: view.boot }),
            (Sampled::Up(before), Some(role)) if before != Some(role) => {
                (Some(role), Happening::Role { role, votes: Vec::new() })
            }
            _ => return None,
        };
        *known = Sampled::Up(next);
        Some(NodeEvent { term: view.term, ..NodeEvent::new(at, node, Source::View, what) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{EventKind, Follower};

    fn moments(events: impl IntoIterator<Item = NodeEvent>) -> Vec<&'static str> {
        let mut follower = Follower::default();
        events.into_iter().filter_map(|event| Some(follower.follow(event).moment()?.name())).collect()
    }

    #[test]
    fn a_trace_shows_the_moments_of_a_reign() {
        let mut trace = TraceLines::new(NodeId(4), 0, 1, Details::Dropped);
        let lines = [
            r#""append""#,
            r#""vote","to":"n2""#,
            r#""vote","to":"n1""#,
            r#""role","role":"leader""#,
            r#""append""#,
            r#""transfer","state":"begun""#,
            r#""transfer","state":"told""#,
            r#""role","role":"fol"#,
            r#""role","role":"follower""#,
            r#""commit","index":3"#,
            r#""of tomorrow""#,
            r#""snapshot","state":"installed""#,
            r#""boot","boot":2"#,
        ];
        let line = |rest: &str| format!(r#"{{"t":1,"n":"n1","term":1,"ev":{rest}}}"#);
        let events: Vec<_> = lines.iter().filter_map(|rest| trace.event(line(rest).as_bytes())).collect();
        assert!(events.iter().all(|event| event.node == NodeId(4)), "a twin is known by its host");
        let expected = ["vote", "campaign", "elected", "append", "transfer", "deposed", "install", "restart"];
        assert_eq!(moments(events), expected);
    }

    #[test]
    fn a_condition_sees_every_field_of_a_line() {
        let line = br#"{"t":150,"n":"n1","term":3,"ev":"boot","voted_for":null,"mine":7}"#;
        let event = TraceLines::new(NodeId(1), 100, 2, Details::Kept).event(line).unwrap();
        assert_eq!((event.at, event.kind()), (100, Some(EventKind::Boot)));
        let fields =
            ["term", "voted_for", "mine", "absent"].map(|name| event.field(name).unwrap_or_default());
        assert_eq!(fields, ["3", "none", "7", ""]);
    }

    #[test]
    fn views_show_the_same_moments_as_far_as_they_can() {
        let mut views = ViewChanges::default();
        let node = NodeId(1);
        let view = |role| View { role, ..View::default() };
        let leads = view(Some(Role::Leader));
        let follows = view(Some(Role::Follower));
        let mut events = Vec::new();
        events.extend(
            [&follows, &leads, &view(None), &leads, &follows, &leads].map(|view| views.viewed(node, view, 0)),
        );
        views.ended(node);
        events.extend([&leads, &leads].map(|view| views.viewed(node, view, 0)));
        assert_eq!(
            moments(events.into_iter().flatten()),
            ["elected", "deposed", "elected", "restart", "elected"]
        );
    }
}
