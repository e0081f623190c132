//! The roles of the nodes as their logs and their status show them, for stores that write no trace.
//!
//! Invariant: the times are those of reading, and a short role may be missing. A status is polled, so the role of a node is unknown
//! for a moment before its status first names it as the leader.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use events::Happening;
use events::reported::{Report, Reported, Status};
use rundir::Nanos;
use stores::system::{NodeId, Role};

use super::roles::{NodeState, RoleSpan};

/// If a leader reports a higher term this many times in a row, that number is a position in its log.
const GROWING_MIN: usize = 4;

/// The roles of each node, in order. `poll_lag` is how late a status may show a change.
pub(super) fn spans(reports: &[Report], end: Nanos, poll_lag: Nanos) -> BTreeMap<NodeId, Vec<RoleSpan>> {
    let has_terms = status_has_terms(reports);
    let mut lanes: BTreeMap<NodeId, Lane> = BTreeMap::new();
    for report in reports {
        let lane = lanes.entry(report.node).or_default();
        if let Some((life, _)) = report.life
            && lane.life.replace(life).is_some_and(|known| known != life)
        {
            lane.exit(report.t);
        }
        match &report.what {
            Reported::Exit(_) => lane.exit(report.t),
            Reported::Status(Status { role: Some(role), term, .. }) => {
                let term = if has_terms { plausible(*term) } else { None };
                lane.add_status(RoleSpan::new(report.t, NodeState::of(*role), term), poll_lag);
            }
            _ => {
                if let Some(span) = logged_role(report) {
                    lane.add_line(span);
                }
            }
        }
    }
    let finish = |(node, mut lane): (NodeId, Lane)| {
        lane.close(end);
        (node, lane.spans)
    };
    lanes.into_iter().map(finish).collect()
}

/// The role that a log line reports. A line about one of several Raft groups is ignored.
fn logged_role(report: &Report) -> Option<RoleSpan> {
    report.logged().filter(|(event, _)| event.group.is_none())?;
    let event = report.event()?;
    let Happening::Role { role, .. } = event.what else { return None };
    Some(RoleSpan::new(report.t, NodeState::of(role), plausible(event.term)))
}

fn plausible(term: Option<u64>) -> Option<u64> {
    term.filter(|term| (1..u64::from(u32::MAX)).contains(term))
}

/// Whether the terms in the nodes' status behave like real terms, and do not keep growing under one leader.
/// A store file may name any number that grows as the term.
fn status_has_terms(reports: &[Report]) -> bool {
    let mut leaders: BTreeMap<NodeId, (u64, usize)> = BTreeMap::new();
    for report in reports {
        match &report.what {
            Reported::Status(Status { role: Some(Role::Leader), term: Some(term), .. }) => {
                let (last, growing) = leaders.entry(report.node).or_insert((*term, 0));
                *growing = if *term > *last { *growing + 1 } else { 0 };
                *last = *term;
                if *growing >= GROWING_MIN {
                    return false;
                }
            }
            Reported::Line(_) => {}
            _ => {
                leaders.remove(&report.node);
            }
        }
    }
    true
}

#[derive(Default)]
struct Lane {
    spans: Vec<RoleSpan>,
    /// The role that has not ended yet.
    open: Option<RoleSpan>,
    life: Option<u64>,
    /// The role in the last status of this life.
    polled: Option<NodeState>,
    /// When the last status or line was read.
    last_read: Nanos,
}

impl Lane {
    fn exit(&mut self, at: Nanos) {
        self.close(at);
        self.polled = None;
        self.last_read = at;
    }

    fn close(&mut self, at: Nanos) {
        self.spans.extend(self.open.take().map(|span| RoleSpan { to: at.max(span.from), ..span }));
    }

    fn begin(&mut self, span: RoleSpan) {
        self.close(span.earliest);
        self.open = Some(span);
    }

    /// Whether the open role goes on with this report. One of the two may lack the term.
    fn continues(&mut self, new: RoleSpan) -> bool {
        let Some(open) = &mut self.open else { return false };
        let is_same = open.state == new.state && open.term.or(new.term) == new.term.or(open.term);
        if is_same {
            open.term = open.term.or(new.term);
        }
        is_same
    }

    /// How the term of a report compares with that of the open role.
    fn term_order(&self, new: RoleSpan) -> Option<Ordering> {
        Some(new.term?.cmp(&self.open?.term?))
    }

    fn add_status(&mut self, mut new: RoleSpan, poll_lag: Nanos) {
        let has_changed = self.polled.replace(new.state) != Some(new.state);
        let last_read = std::mem::replace(&mut self.last_read, new.from);
        let is_leader = new.state == NodeState::Leader;
        // A status cannot show a candidate, and may be older than a line of the log.
        let counts = match self.term_order(new) {
            Some(Ordering::Greater) => true,
            Some(Ordering::Less) => has_changed,
            Some(Ordering::Equal) | None => has_changed || is_leader || self.open.is_none(),
        };
        if self.continues(new) || !counts {
            return;
        }
        if is_leader {
            new.earliest = new.from.saturating_sub(poll_lag).max(last_read).min(new.from);
        }
        self.begin(new);
    }

    fn add_line(&mut self, new: RoleSpan) {
        self.last_read = new.from;
        // A line may be read after a status that is newer.
        let is_outdated = match self.term_order(new) {
            Some(Ordering::Greater) => false,
            Some(Ordering::Less) => true,
            Some(Ordering::Equal) | None => {
                let leads = self.open.is_some_and(|open| open.state == NodeState::Leader);
                leads && self.polled == Some(NodeState::Leader)
            }
        };
        if !self.continues(new) && !is_outdated {
            self.begin(new);
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// The roles of a node whose reports, such as `status leader 2`, come at the times 10, 20, and so on.
    fn roles(reports: &str) -> String {
        let report = |(at, text): (u64, &str)| {
            let words: Vec<&str> = text.split(' ').collect();
            let term = words.get(2).map(|term| term.parse::<u64>().unwrap());
            let mut report = match words[0] {
                "exit" => json!({ "exit": "killed" }),
                "status" => json!({ "status": { "role": words[1], "term": term } }),
                _ => {
                    let event = json!({ "ev": words[1], "term": term, "set": 0 });
                    json!({ "line": { "finding": { "event": event }, "file": 1, "text": "" } })
                }
            };
            report["t"] = (10 * at).into();
            report["node"] = 1.into();
            serde_json::from_value(report).unwrap()
        };
        let reports: Vec<Report> = (1..).zip(reports.split(", ")).map(report).collect();
        let words = |span: &RoleSpan| {
            format!("{}..{} {:?} {}", span.from, span.to, span.state, span.term.unwrap_or_default())
        };
        spans(&reports, 99, 4)[&NodeId(1)].iter().map(words).collect::<Vec<_>>().join(", ")
    }

    #[test]
    fn a_leader_that_is_elected_again_has_its_new_term() {
        assert_eq!(
            roles("status leader 1, status leader 1, status leader 3"),
            "10..26 Leader 1, 30..99 Leader 3"
        );
    }

    #[test]
    fn a_node_is_no_follower_just_before_the_poll_that_shows_it_as_leader() {
        assert_eq!(roles("status follower 1, status leader 2"), "10..16 Follower 1, 20..99 Leader 2");
    }

    #[test]
    fn a_late_line_does_not_depose_a_leader() {
        assert_eq!(roles("status leader 2, line follower 1, line candidate 2"), "10..99 Leader 2");
        assert_eq!(roles("status leader, line follower"), "10..99 Leader 0");
    }

    #[test]
    fn a_status_shows_the_election_that_the_log_does_not() {
        assert_eq!(
            roles("status leader 1, line follower 2, status leader 3"),
            "10..20 Leader 1, 20..26 Follower 2, 30..99 Leader 3"
        );
    }

    #[test]
    fn a_role_ends_with_its_process() {
        assert_eq!(roles("status leader 1, exit, status leader 1"), "10..20 Leader 1, 30..99 Leader 1");
    }

    #[test]
    fn a_position_in_the_log_is_no_term() {
        let growing =
            "status leader 5, status leader 9, status leader 14, status leader 20, status leader 31";
        assert_eq!(roles(growing), "10..99 Leader 0");
    }
}
