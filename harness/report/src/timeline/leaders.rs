//! The rows of a timeline that say who was the leader, and which role the node of a wrong answer had.
//!
//! Invariant: no leader change during a proof is left out. If there are many, the middle ones share a row.

use checker::history::Operation;
use checker::linearizability::describe;
use rundir::Nanos;

use super::relevance::Relevance;
use super::roles::{NodeState, RoleSpan};
use super::rows::{Row, RowKind};
use super::{Focus, LineKind, RunTimeline, seconds};

/// Of many leaders during a proof, this many of the first and of the last have their own rows.
const HEAD: usize = 2;
const TAIL: usize = 3;

#[derive(Clone, Copy)]
struct Leader<'t> {
    node: &'t str,
    span: &'t RoleSpan,
}

impl Leader<'_> {
    /// " in term 2", if the store reports terms.
    fn in_term(self) -> String {
        self.span.term.map(|term| format!(" in term {term}")).unwrap_or_default()
    }
}

impl RunTimeline {
    /// In the order of time.
    fn leaders(&self) -> Vec<Leader<'_>> {
        let mut leaders = Vec::new();
        for node in &self.nodes {
            let spans = node.spans.iter().filter(|span| span.state == NodeState::Leader);
            leaders.extend(spans.map(|span| Leader { node: &node.name, span }));
        }
        leaders.sort_by_key(|leader| leader.span.from);
        leaders
    }

    /// The leaders up to this time, and those that may have been elected by then.
    pub(super) fn leader_rows(&self, to: Nanos, focus: &Focus) -> Vec<Row> {
        let anchors = self.anchors();
        let is_crash = self.violation.as_ref().is_some_and(|violation| !violation.crashes().is_empty());
        let is_during_proof = |leader: &Leader<'_>| {
            let proof = anchors.first().zip(anchors.last());
            proof.is_some_and(|(first, last)| leader.span.to >= *first && leader.span.earliest <= *last)
        };
        let mut leaders = self.leaders();
        let from = focus.from.unwrap_or(0);
        leaders.retain(|leader| leader.span.to >= from && leader.span.earliest <= to);
        let (mut during, others): (Vec<_>, Vec<_>) = leaders.into_iter().partition(is_during_proof);
        let mut rows: Vec<Row> =
            others.into_iter().map(|leader| self.leader_row(leader, to, Relevance::Clue)).collect();
        let relevance = if is_crash { Relevance::Clue } else { Relevance::Essential };
        if during.len() > HEAD + TAIL + 1 && focus.is_brief() {
            let middle: Vec<_> = during.drain(HEAD..during.len() - TAIL).collect();
            let names: Vec<String> =
                middle.iter().map(|leader| format!("{}{}", leader.node, leader.in_term())).collect();
            let text = format!("{} more leader changes: {}", middle.len(), names.join(", "));
            rows.push(Row::new(middle[0].span.from, RowKind::Role, text, relevance));
        }
        rows.extend(during.into_iter().map(|leader| self.leader_row(leader, to, relevance)));
        rows
    }

    fn leader_row(&self, leader: Leader<'_>, window_end: Nanos, relevance: Relevance) -> Row {
        let Leader { node, span } = leader;
        let term = leader.in_term();
        let text = if span.from > window_end {
            format!("was first seen as leader{term}. Roles are polled, so its election was earlier")
        } else if span.to < self.end {
            format!("became leader{term}, until {}", seconds(span.to))
        } else {
            format!("became leader{term}")
        };
        let row = Row::new(span.from, RowKind::Role, text, relevance).at_node(node);
        Row { until: span.to, ..row }
    }

    /// What tells the causes of a missed update apart: the role of the node that answered, and whether a node still had the update.
    pub(super) fn rows_after_proof(
        &self,
        good: &Operation<'_>,
        wrong: &Operation<'_>,
        seen_again: Option<Operation<'_>>,
    ) -> Vec<Row> {
        let mut rows = Vec::from_iter(self.role_at_wrong_answer(good, wrong));
        if let Some(read) = seen_again {
            let text = format!("still had the missed write: {}", describe(read.op, read.reply()));
            let at = read.completed.unwrap_or(read.invoked).time;
            let row = Row::new(at, RowKind::Fact, text, Relevance::Suspect);
            rows.push(Row { nodes: read.node.into_iter().map(str::to_owned).collect(), ..row });
        }
        rows
    }

    fn role_at_wrong_answer(&self, good: &Operation<'_>, wrong: &Operation<'_>) -> Option<Row> {
        let node = wrong.node?;
        let at = wrong.completed?.time;
        let spans = &self.nodes.iter().find(|known| known.name == node)?.spans;
        let own = spans.iter().find(|span| (span.from..=span.to).contains(&at))?;
        let leaders = self.leaders();
        let text = match own.state {
            NodeState::Leader => {
                let has_taken_over = |other: &&Leader<'_>| {
                    // With several shards, only an answer for the same key shows who the successor is.
                    let has_served = good.node == Some(other.node) && other.span.earliest <= at;
                    let is_later = match own.term {
                        Some(_) => other.span.term > own.term && other.span.from <= at,
                        // A follower may have forwarded the update to the one that led all the time.
                        None => other.span.from <= good.invoked.time && at <= other.span.to,
                    };
                    other.node != node
                        && other.span.from > own.from
                        && (has_served || (is_later && !self.has_shards))
                };
                let successor = leaders.iter().find(has_taken_over)?;
                format!(
                    "answered as the old leader{}, after {} had taken over{}",
                    Leader { node, span: own }.in_term(),
                    successor.node,
                    successor.in_term()
                )
            }
            NodeState::Follower => {
                // After a restart or an election, the whole cluster may lack the update.
                let between = good.invoked.time..=at;
                let has_restart =
                    self.lines.iter().any(|line| line.kind == LineKind::Start && between.contains(&line.at));
                let has_election = leaders.iter().any(|leader| between.contains(&leader.span.earliest));
                if has_restart || has_election || leaders.is_empty() {
                    return None;
                }
                "was a follower when it answered".to_owned()
            }
            NodeState::Candidate => "was a candidate when it answered".to_owned(),
            NodeState::Down => return None,
        };
        Some(Row::new(at, RowKind::Fact, text, Relevance::Essential).at_node(node))
    }
}

#[cfg(test)]
mod tests {
    use super::super::{NodeTimeline, SECOND, Violation};
    use super::*;

    /// A proof from the first to the 20th second, in which n1 has these leaderships.
    fn rows(spans: Vec<RoleSpan>) -> Vec<String> {
        let violation = Violation {
            harm: checker::properties::Harm::WrongValue,
            check: "linearizable".to_owned(),
            summary: String::new(),
            title: String::new(),
            proof: Vec::new(),
            also: Vec::new(),
            exits: Vec::new(),
            anchors: vec![SECOND, 20 * SECOND],
            run_end: 30 * SECOND,
        };
        let alarm = |at| Row::new(at * SECOND, RowKind::Fact, format!("alarm {at}"), Relevance::Suspect);
        let timeline = RunTimeline {
            subject: String::new(),
            violation: Some(violation),
            nodes: vec![NodeTimeline { name: "n1".to_owned(), spans }],
            faults: Vec::new(),
            lines: Vec::new(),
            lines_left_out: 0,
            has_timed_logs: true,
            has_shards: false,
            is_from_saved_cluster: false,
            end: 30 * SECOND,
            facts: (0..100).map(|at| alarm(at % 20)).collect(),
            after_proof: Vec::new(),
            retry_loops: Vec::new(),
            roles_known_until: Nanos::MAX,
        };
        let rows = timeline.rows(&Focus::default()).into_iter();
        rows.filter(|row| row.kind == RowKind::Role).map(|row| row.text).collect()
    }

    fn leads(term: u64) -> RoleSpan {
        RoleSpan { to: (term + 1) * SECOND, ..RoleSpan::new(term * SECOND, NodeState::Leader, Some(term)) }
    }

    #[test]
    fn no_other_row_crowds_out_a_leader_change() {
        let rows = rows((2..10).map(leads).collect());
        assert_eq!(rows.len(), HEAD + 1 + TAIL, "{rows:?}");
        assert_eq!(rows[HEAD], "3 more leader changes: n1 in term 4, n1 in term 5, n1 in term 6");
    }

    #[test]
    fn an_election_is_shown_although_the_poll_came_after_the_proof() {
        let polled_late = RoleSpan { earliest: 19 * SECOND, ..leads(21) };
        let rows = rows(vec![polled_late, leads(22)]);
        assert!(rows.len() == 1 && rows[0].starts_with("was first seen as leader in term 21"), "{rows:?}");
    }
}
