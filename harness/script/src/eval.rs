//! Evaluates an expression, as far as its inputs are known.
//!
//! Three values: what is true, what is false, and what is not known, because a node did not answer or was not asked since the
//! step began. Invariant: what is not known never becomes true or false by `not`, `and` or `or`, except where the other side
//! alone decides (Kleene's logic). Reference: Kleene, Introduction to Metamathematics, section 64.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use checker::history::{Outcome, Reply, Value as Datum};
use cluster::control::ProcessState;
use events::{EventKind, Nanos, NodeEvent};
use stores::system::{NodeId, Role as Played, View};
use stores::view::{Lease, Vote};

use super::expr::{Comparison, EventFilter, Expr, ExprKind, Function, Sign, role_word};
use super::scene::{Group, ObservedNode, Scene};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RoleValue {
    /// The node is a follower or a learner.
    Follower,
    /// The node is in the pre-vote phase of an election.
    PreCandidate,
    Candidate,
    Leader,
    /// The node has no process.
    Down,
}

#[derive(Clone, Debug, PartialEq)]
pub enum ExprValue {
    Truth(bool),
    Number(i128),
    /// A duration in nanoseconds.
    Duration(u64),
    Node(NodeId),
    Nodes(BTreeSet<NodeId>),
    /// A role, perhaps with a term.
    Role(RoleValue, Option<i128>),
    /// A vote, perhaps with its term.
    Vote(Option<NodeId>, Option<i128>),
    /// An index with its term.
    Position(i128, i128),
    Numbers(Vec<Datum>),
    /// The value that an operation returned.
    Reply(Datum),
}

pub type Bindings = BTreeMap<String, ExprValue>;

#[derive(Clone, Copy, Debug)]
pub struct EvalContext<'c> {
    pub scene: &'c Scene,
    pub bindings: &'c Bindings,
    pub now: Nanos,
    /// Answers to earlier questions do not count.
    pub since: Nanos,
}

impl EvalContext<'_> {
    /// Whether a condition holds; `None` if that is not known.
    pub fn holds(&self, expr: &Expr) -> Option<bool> {
        match self.value(expr)? {
            ExprValue::Truth(truth) => Some(truth),
            _ => None,
        }
    }

    pub fn value(&self, expr: &Expr) -> Option<ExprValue> {
        Some(match &expr.kind {
            ExprKind::Number(number) => ExprValue::Number(*number),
            ExprKind::Duration(ns) => ExprValue::Duration(*ns),
            ExprKind::Quoted(text) => ExprValue::Reply(stored(text)),
            ExprKind::Node(node) => ExprValue::Node(*node),
            ExprKind::Name(name) => return self.named(name),
            ExprKind::Call { function, args, filters } => return self.call(*function, args, filters),
            ExprKind::At(role, term) => match (self.value(role)?, self.value(term)?) {
                (ExprValue::Role(role, _), ExprValue::Number(term)) => ExprValue::Role(role, Some(term)),
                _ => return None,
            },
            ExprKind::Slash(left, right) => match (self.value(left)?, self.value(right)?) {
                (ExprValue::Number(index), ExprValue::Number(term)) => ExprValue::Position(index, term),
                (ExprValue::Number(term), ExprValue::Node(node)) => ExprValue::Vote(Some(node), Some(term)),
                (ExprValue::Number(term), ExprValue::Vote(node, _)) => ExprValue::Vote(node, Some(term)),
                _ => return None,
            },
            ExprKind::List(items) => {
                ExprValue::Numbers(items.iter().map(|item| self.datum(item)).collect::<Option<_>>()?)
            }
            ExprKind::Set(items) => {
                ExprValue::Nodes(items.iter().map(|item| self.node(item)).collect::<Option<_>>()?)
            }
            ExprKind::Sum(left, sign, right) => match (self.value(left)?, self.value(right)?, sign) {
                (ExprValue::Number(a), ExprValue::Number(b), Sign::Plus) => {
                    ExprValue::Number(a.saturating_add(b))
                }
                (ExprValue::Number(a), ExprValue::Number(b), Sign::Minus) => {
                    ExprValue::Number(a.saturating_sub(b))
                }
                (_, _, Sign::Minus) => ExprValue::Nodes(&self.nodes(left)? - &self.nodes(right)?),
                _ => return None,
            },
            ExprKind::Compare(left, comparison, right) => {
                ExprValue::Truth(compare(&self.value(left)?, *comparison, &self.value(right)?)?)
            }
            ExprKind::And(parts) => return self.all(parts, false).map(ExprValue::Truth),
            ExprKind::Or(parts) => return self.all(parts, true).map(ExprValue::Truth),
            ExprKind::Not(inner) => ExprValue::Truth(!self.holds(inner)?),
        })
    }

    /// Evaluates `and` if `decisive` is false, and `or` if it is true. `None` if the result depends on a part
    /// that is unknown.
    fn all(&self, parts: &[Expr], decisive: bool) -> Option<bool> {
        let values: Vec<Option<bool>> = parts.iter().map(|part| self.holds(part)).collect();
        if values.contains(&Some(decisive)) {
            return Some(decisive);
        }
        (!values.contains(&None)).then_some(!decisive)
    }

    /// The node that an expression names.
    pub fn node(&self, expr: &Expr) -> Option<NodeId> {
        match self.value(expr)? {
            ExprValue::Node(node) => Some(node),
            _ => None,
        }
    }

    /// The nodes that an expression names, in the order of their numbers.
    pub fn nodes(&self, expr: &Expr) -> Option<BTreeSet<NodeId>> {
        match self.value(expr)? {
            ExprValue::Node(node) => Some(BTreeSet::from([node])),
            ExprValue::Nodes(nodes) => Some(nodes),
            _ => None,
        }
    }

    fn datum(&self, expr: &Expr) -> Option<Datum> {
        match self.value(expr)? {
            ExprValue::Number(number) => Some(stored(&number.to_string())),
            ExprValue::Reply(datum) => Some(datum),
            _ => None,
        }
    }

    fn named(&self, name: &str) -> Option<ExprValue> {
        if let Some(value) = self.bindings.get(name) {
            return Some(value.clone());
        }
        let role = match role_word(name) {
            Some("leader") => RoleValue::Leader,
            Some("follower") => RoleValue::Follower,
            Some("candidate") => RoleValue::Candidate,
            Some("pre_candidate") => RoleValue::PreCandidate,
            Some("down") => RoleValue::Down,
            _ => return (name == "none").then_some(ExprValue::Vote(None, None)),
        };
        Some(ExprValue::Role(role, None))
    }

    /// The state of a node's process, if it was observed since the step began.
    fn process(&self, node: NodeId) -> Option<(&ObservedNode, ProcessState)> {
        let seen = self.scene.nodes.get(&node)?;
        (seen.process_at >= self.since).then_some((seen, seen.process))
    }

    /// The state that a node reported since the step began.
    fn view(&self, node: NodeId) -> Option<&View> {
        let seen = self.scene.nodes.get(&node)?;
        seen.asked.filter(|asked| *asked >= self.since)?;
        seen.view.as_ref()
    }

    fn role_of(&self, node: NodeId) -> Option<ExprValue> {
        if let Some((_, ProcessState::Down)) = self.process(node) {
            return Some(ExprValue::Role(RoleValue::Down, None));
        }
        let view = self.view(node)?;
        let role = match view.role? {
            Played::Follower => RoleValue::Follower,
            Played::PreCandidate => RoleValue::PreCandidate,
            Played::Candidate => RoleValue::Candidate,
            Played::Leader => RoleValue::Leader,
        };
        Some(ExprValue::Role(role, view.term.map(i128::from)))
    }

    fn playing(&self, wanted: RoleValue) -> Option<Vec<(Option<i128>, NodeId)>> {
        self.playing_among(&self.scene.nodes.keys().copied().collect(), wanted)
    }

    /// Those of these nodes that play this role, by their own word. Not known while a running one has not been asked.
    fn playing_among(
        &self,
        nodes: &BTreeSet<NodeId>,
        wanted: RoleValue,
    ) -> Option<Vec<(Option<i128>, NodeId)>> {
        let mut playing = Vec::new();
        for (node, seen) in self.scene.nodes.iter().filter(|(node, _)| nodes.contains(node)) {
            match self.role_of(*node) {
                Some(ExprValue::Role(role, term)) if role == wanted => playing.push((term, *node)),
                Some(_) => {}
                // Asked, and no answer: it may be paused or held. What the others say is all that there is.
                None if seen.asked.is_some_and(|asked| asked >= self.since) => {}
                None => return None,
            }
        }
        Some(playing)
    }

    fn call(&self, function: Function, args: &[Expr], filters: &[EventFilter]) -> Option<ExprValue> {
        let node = |index: usize| args.get(index).and_then(|arg| self.node(arg));
        let number = |value: Option<u64>| Some(ExprValue::Number(i128::from(value?)));
        let view = || self.view(node(0)?);
        let set = |nodes: &[NodeId]| ExprValue::Nodes(nodes.iter().copied().collect());
        let state = |wanted| Some(ExprValue::Truth(self.process(node(0)?)?.1 == wanted));
        match function {
            Function::Role => self.role_of(node(0)?),
            Function::Term => number(view()?.term),
            Function::Commit => number(view()?.commit_index),
            Function::Applied => number(view()?.last_applied),
            Function::LastIndex => number(view()?.last_log_index),
            Function::LastTerm => number(view()?.last_log_term),
            Function::Durable => number(view()?.durable_index),
            Function::Snapshot => number(view()?.snapshot_index),
            Function::Boots => number(view()?.boot),
            Function::LastLog => position(view()?),
            Function::Log => log(view()?),
            Function::VotedFor => voted_for(view()?),
            Function::Leader => highest(self.playing(RoleValue::Leader)?),
            Function::LeaderOf => {
                highest(self.playing_among(&self.nodes(args.first()?)?, RoleValue::Leader)?)
            }
            Function::Leaders => Some(only_nodes(self.playing(RoleValue::Leader)?)),
            Function::Followers => Some(only_nodes(self.playing(RoleValue::Follower)?)),
            Function::NoLeader => self.no_leader().map(ExprValue::Truth),
            Function::Nodes => Some(ExprValue::Nodes(self.scene.members.clone())),
            Function::Others => {
                let without = self.nodes(args.first()?)?;
                Some(ExprValue::Nodes(self.scene.members.difference(&without).copied().collect()))
            }
            Function::Primaries => self.primaries().map(ExprValue::Nodes),
            Function::Proxies => Some(ExprValue::Nodes(self.scene.proxies())),
            Function::Peers => Some(ExprValue::Nodes(self.scene.peers(&self.nodes(args.first()?)?))),
            Function::Majority => Some(ExprValue::Nodes(self.scene.majority(node(0)?))),
            Function::Half => Some(ExprValue::Nodes(self.scene.half(node(0)?))),
            Function::First => self.nodes(args.first()?)?.first().copied().map(ExprValue::Node),
            Function::Crashed => self.crashed().map(ExprValue::Nodes),
            Function::Ready => {
                let seen = self.scene.nodes.get(&node(0)?)?;
                (seen.asked? >= self.since).then_some(ExprValue::Truth(seen.view.is_some()))
            }
            Function::Match | Function::Next => {
                let follower = node(1)?;
                let progress =
                    view()?.progress.as_ref()?.iter().find(|progress| progress.node == follower)?;
                let next = function == Function::Next;
                number(Some(if next { progress.next_index } else { progress.match_index }))
            }
            Function::Config => Some(set(&view()?.config.as_ref()?.voters)),
            Function::Learners => Some(set(&view()?.config.as_ref()?.learners)),
            Function::Outgoing => Some(set(&view()?.config.as_ref()?.outgoing)),
            Function::ConfigIndex => number(Some(view()?.config.as_ref()?.index)),
            Function::ConfigCommitted => Some(ExprValue::Truth(view()?.config.as_ref()?.committed)),
            Function::Lease => Some(ExprValue::Truth(matches!(view()?.lease?, Lease::Lasts { .. }))),
            Function::Held => {
                let held = view()?.held.as_ref()?;
                let point = args.get(1).and_then(word);
                Some(ExprValue::Truth(held.iter().any(|held| point.is_none_or(|point| held.point == point))))
            }
            Function::Holds => {
                view()?.conditions.get(word(args.get(1)?)?).map(|fits| ExprValue::Truth(*fits))
            }
            Function::HeldBack => number(self.held_back(word(args.first()?)?)),
            Function::Running => state(ProcessState::Running),
            Function::Paused => state(ProcessState::Paused),
            Function::Exited => state(ProcessState::Down),
            Function::RefusedStart => Some(ExprValue::Truth(self.process(node(0)?)?.0.refused)),
            Function::Converged => self.converged().map(ExprValue::Truth),
            Function::Unique => number(Some(self.scene.calls + 1)),
            Function::Rewrote => {
                let rewriters = self.scene.rewriters.get(word(args.get(1)?)?)?;
                Some(ExprValue::Truth(rewriters.contains(&node(0)?)))
            }
            Function::Elapsed => self.elapsed(word(args.first()?)?).map(ExprValue::Duration),
            Function::Event => self.events(args, filters).map(|count| ExprValue::Truth(count > 0)),
            Function::Events => self.events(args, filters).map(|count| ExprValue::Number(count as i128)),
            _ => self.of_operation(function, word(args.first()?)?),
        }
    }

    fn elapsed(&self, label: &str) -> Option<u64> {
        Some(self.now.saturating_sub(*self.scene.labels.get(label)?))
    }

    fn held_back(&self, label: &str) -> Option<u64> {
        let (node, filter) = self.scene.messages.get(label)?;
        let messages = self.view(*node)?.messages.as_ref()?;
        Some(messages.held.iter().filter(|seen| filter.matches(seen)).count() as u64)
    }

    fn of_operation(&self, function: Function, name: &str) -> Option<ExprValue> {
        let operation = self.scene.operations.get(name)?;
        let ended = operation.outcome.as_ref();
        Some(ExprValue::Truth(match function {
            Function::Acked => matches!(ended, Some(Outcome::Ok(_))),
            Function::Failed => matches!(ended, Some(Outcome::Failed(_))),
            Function::Unknown => matches!(ended, Some(Outcome::Unknown(_))),
            Function::Pending => ended.is_none(),
            Function::Unanswered => ended.is_none() && operation.unanswered,
            Function::Reply => {
                return Some(ExprValue::Reply(match operation.reply()? {
                    Reply::Value(value) => value.clone(),
                    Reply::Mismatch(Some(value)) => value.clone(),
                    Reply::Done | Reply::Mismatch(None) => return None,
                }));
            }
            _ => return None,
        }))
    }

    /// Unknown while no node leads.
    fn primaries(&self) -> Option<BTreeSet<NodeId>> {
        if self.scene.is_leaderless {
            let has_data =
                |node: &NodeId| self.scene.nodes.get(node).is_some_and(|seen| !seen.group.is_internal);
            return Some(BTreeSet::from([self.scene.current_members().find(has_data)?]));
        }
        let mut claims: BTreeMap<&Group, Vec<_>> = BTreeMap::new();
        for (term, node) in self.playing(RoleValue::Leader)? {
            claims.entry(&self.scene.nodes.get(&node)?.group).or_default().push((node, term));
        }
        let leaders: BTreeSet<NodeId> = claims.into_values().filter_map(stores::view::leader_among).collect();
        (!leaders.is_empty()).then_some(leaders)
    }

    fn crashed(&self) -> Option<BTreeSet<NodeId>> {
        let mut crashed = BTreeSet::new();
        for node in self.scene.current_members() {
            if self.process(node)?.1 == ProcessState::Down {
                crashed.insert(node);
            }
        }
        Some(crashed)
    }

    fn no_leader(&self) -> Option<bool> {
        let mut open = false;
        for node in self.scene.nodes.keys() {
            match self.role_of(*node) {
                Some(ExprValue::Role(RoleValue::Leader, _)) => return Some(false),
                Some(_) => {}
                None => open = true,
            }
        }
        (!open).then_some(true)
    }

    fn converged(&self) -> Option<bool> {
        let mut first: Option<(Option<u64>, Option<u64>)> = None;
        for (node, _) in self.scene.nodes.iter().filter(|(node, _)| self.scene.members.contains(node)) {
            if let Some((_, ProcessState::Down)) = self.process(*node) {
                continue;
            }
            let view = self.view(*node)?;
            let log = (view.last_log_index, view.last_log_term);
            let applied = view.last_applied == view.commit_index && view.commit_index == view.last_log_index;
            if !applied || *first.get_or_insert(log) != log {
                return Some(false);
            }
        }
        Some(true)
    }

    fn events(&self, args: &[Expr], filters: &[EventFilter]) -> Option<usize> {
        if self.scene.events_read < self.since {
            return None;
        }
        let name = word(args.get(1)?)?;
        let is_named = |event: &NodeEvent| match EventKind::named(name) {
            Some(kind) => event.kind() == Some(kind),
            // A name that only the patterns of logs have, such as `install`.
            None => event.field("logged").is_some_and(|logged| logged == name),
        };
        let node = match word(args.first()?) {
            Some("any") => None,
            _ => Some(self.node(args.first()?)?),
        };
        let is_meant = |event: &&NodeEvent| is_named(event) && node.is_none_or(|node| node == event.node);
        let mut count = 0;
        for event in self.scene.events.iter().filter(is_meant) {
            let matches: Option<Vec<bool>> =
                filters.iter().map(|filter| self.event_matches(event, filter)).collect();
            count += usize::from(matches?.into_iter().all(|matches| matches));
        }
        Some(count)
    }

    fn event_matches(&self, event: &NodeEvent, filter: &EventFilter) -> Option<bool> {
        if filter.field == "since" {
            let label = self.scene.labels.get(word(&filter.value)?)?;
            return Some(event.at >= *label);
        }
        let is_part = filter.field == "has";
        let Some(found) = event.field(if is_part { "text" } else { &filter.field }) else {
            return Some(false);
        };
        // A word of the trace, such as `leader` or `taken`, unless it is bound to something.
        let wanted = match (&filter.value.kind, word(&filter.value)) {
            (ExprKind::Name(name), Some(text)) if !self.bindings.contains_key(name) => {
                role_word(text).unwrap_or(text).to_owned()
            }
            _ => match self.value(&filter.value)? {
                ExprValue::Node(node) => node.to_string(),
                ExprValue::Number(number) => number.to_string(),
                ExprValue::Reply(Datum::Text(text)) => text.to_string(),
                ExprValue::Reply(Datum::Int(number)) => number.to_string(),
                _ => return None,
            },
        };
        if is_part {
            return Some(found.contains(&wanted) != (filter.comparison == Comparison::Unequal));
        }
        Some(match (found.parse::<i128>(), wanted.parse::<i128>()) {
            (Ok(found), Ok(wanted)) => ordered(found, filter.comparison, wanted),
            _ => match filter.comparison {
                Comparison::Equal => found == wanted,
                Comparison::Unequal => found != wanted,
                _ => false,
            },
        })
    }
}

/// A text as stores give it back: they know no numbers, so `7` is the same as `'7'`, and another value than `'007'`.
pub fn stored(text: &str) -> Datum {
    match text.parse::<i64>() {
        Ok(number) if number.to_string() == text => Datum::Int(number),
        _ => Datum::Text(text.into()),
    }
}

/// The text of an expression that is a name or a quoted string.
fn word(expr: &Expr) -> Option<&str> {
    match &expr.kind {
        ExprKind::Name(name) | ExprKind::Quoted(name) => Some(name),
        _ => None,
    }
}

/// The leader of the highest term.
fn highest(leaders: Vec<(Option<i128>, NodeId)>) -> Option<ExprValue> {
    stores::view::leader_among(leaders.into_iter().map(|(term, node)| (node, term))).map(ExprValue::Node)
}

fn only_nodes(playing: Vec<(Option<i128>, NodeId)>) -> ExprValue {
    ExprValue::Nodes(playing.into_iter().map(|(_, node)| node).collect())
}

fn position(view: &View) -> Option<ExprValue> {
    Some(ExprValue::Position(view.last_log_index?.into(), view.last_log_term?.into()))
}

fn log(view: &View) -> Option<ExprValue> {
    let log = view.log.as_ref()?;
    // A tail alone says nothing of what is before it.
    if log.len() >= stores::view::LOG_TAIL_MAX {
        return None;
    }
    Some(ExprValue::Numbers(log.iter().map(|entry| Datum::Int(entry.term as i64)).collect()))
}

fn voted_for(view: &View) -> Option<ExprValue> {
    let node = match view.voted_for? {
        Vote::Nobody => None,
        Vote::For(node) => Some(node),
    };
    Some(ExprValue::Vote(node, Some(view.term?.into())))
}

fn ordered<T: Ord>(a: T, comparison: Comparison, b: T) -> bool {
    match comparison {
        Comparison::Equal => a == b,
        Comparison::Unequal => a != b,
        Comparison::Below => a < b,
        Comparison::AtMost => a <= b,
        Comparison::Above => a > b,
        Comparison::AtLeast => a >= b,
    }
}

/// Whether two values compare so; `None` if they are of kinds that do not.
fn compare(a: &ExprValue, comparison: Comparison, b: &ExprValue) -> Option<bool> {
    match (a, b) {
        (ExprValue::Number(a), ExprValue::Number(b)) => return Some(ordered(a, comparison, b)),
        (ExprValue::Duration(a), ExprValue::Duration(b)) => return Some(ordered(a, comparison, b)),
        (ExprValue::Reply(Datum::Int(a)), ExprValue::Number(b)) => {
            return Some(ordered(&i128::from(*a), comparison, b));
        }
        (ExprValue::Number(a), ExprValue::Reply(Datum::Int(b))) => {
            return Some(ordered(a, comparison, &i128::from(*b)));
        }
        (ExprValue::Reply(Datum::Int(a)), ExprValue::Reply(Datum::Int(b))) => {
            return Some(ordered(a, comparison, b));
        }
        _ => {}
    }
    let equal = match (a, b) {
        (ExprValue::Role(a, a_term), ExprValue::Role(b, b_term)) => {
            a == b && a_term.zip(*b_term).is_none_or(|(a, b)| a == b)
        }
        (ExprValue::Vote(a, a_term), ExprValue::Vote(b, b_term)) => {
            a == b && a_term.zip(*b_term).is_none_or(|(a, b)| a == b)
        }
        (ExprValue::Vote(vote, _), ExprValue::Node(node))
        | (ExprValue::Node(node), ExprValue::Vote(vote, _)) => *vote == Some(*node),
        (ExprValue::Reply(Datum::Nil), ExprValue::Vote(None, None))
        | (ExprValue::Vote(None, None), ExprValue::Reply(Datum::Nil)) => true,
        (ExprValue::Reply(Datum::List(list)), ExprValue::Numbers(items))
        | (ExprValue::Numbers(items), ExprValue::Reply(Datum::List(list))) => list == items,
        (ExprValue::Reply(_), _) | (_, ExprValue::Reply(_)) => a == b,
        _ if std::mem::discriminant(a) == std::mem::discriminant(b) => a == b,
        _ => return None,
    };
    match comparison {
        Comparison::Equal => Some(equal),
        Comparison::Unequal => Some(!equal),
        _ => None,
    }
}

impl fmt::Display for ExprValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ExprValue::Truth(truth) => write!(f, "{truth}"),
            ExprValue::Number(number) => write!(f, "{number}"),
            ExprValue::Duration(ns) => f.write_str(&units::duration_text(*ns)),
            ExprValue::Node(node) => write!(f, "{node}"),
            ExprValue::Nodes(nodes) => {
                let nodes: Vec<String> = nodes.iter().map(NodeId::to_string).collect();
                write!(f, "{{{}}}", nodes.join(", "))
            }
            ExprValue::Role(role, term) => {
                write!(f, "{}", format!("{role:?}").to_lowercase())?;
                term.iter().try_for_each(|term| write!(f, "@{term}"))
            }
            ExprValue::Vote(node, term) => {
                term.iter().try_for_each(|term| write!(f, "{term}/"))?;
                match node {
                    Some(node) => write!(f, "{node}"),
                    None => f.write_str("none"),
                }
            }
            ExprValue::Position(index, term) => write!(f, "{index}/{term}"),
            ExprValue::Numbers(items) => f.debug_list().entries(items).finish(),
            ExprValue::Reply(datum) => write!(f, "{datum}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use events::{Details, Happening, Source, TraceLines};

    use super::*;
    use crate::parse::parse;
    use crate::scene::OperationState;

    fn scene() -> Scene {
        let mut scene = Scene { members: [1, 2, 3].map(NodeId).into(), ..Scene::default() };
        let view = |role, term, vote| View {
            role: Some(role),
            term: Some(term),
            voted_for: Some(vote),
            last_log_index: Some(3),
            last_log_term: Some(2),
            ..View::default()
        };
        let seen = |view, asked, process| ObservedNode {
            view,
            asked,
            process,
            process_at: 10,
            ..ObservedNode::default()
        };
        let leads = view(Played::Leader, 2, Vote::For(NodeId(1)));
        scene.nodes.insert(NodeId(1), seen(Some(leads), Some(10), ProcessState::Running));
        let follows = view(Played::Follower, 2, Vote::Nobody);
        scene.nodes.insert(NodeId(2), seen(Some(follows), Some(5), ProcessState::Running));
        scene.nodes.insert(NodeId(3), seen(None, Some(10), ProcessState::Down));
        let acked =
            OperationState { outcome: Some(Outcome::Ok(Reply::Value(Datum::Int(7)))), unanswered: false };
        scene.operations.insert("r".to_owned(), acked);
        scene.operations.insert("w".to_owned(), OperationState::default());
        scene.labels.insert("cut".to_owned(), 4);
        let mut trace = TraceLines::new(NodeId(1), 0, 1, Details::Kept);
        let lines = [
            r#"{"t":3,"n":"n1","term":1,"ev":"vote","to":"n1"}"#,
            r#"{"t":5,"n":"n1","term":2,"ev":"role","role":"leader"}"#,
        ];
        scene.events.extend(lines.iter().filter_map(|line| trace.event(line.as_bytes())));
        scene.events.push(NodeEvent::new(
            6,
            NodeId(2),
            Source::Log,
            Happening::Line("n2 is ready".to_owned()),
        ));
        scene.events_read = 10;
        scene
    }

    fn holds(text: &str, since: Nanos) -> Option<bool> {
        let scene = scene();
        let bindings = Bindings::from([("L".to_owned(), ExprValue::Node(NodeId(1)))]);
        EvalContext { scene: &scene, bindings: &bindings, now: 20, since }.holds(&parse(text).unwrap())
    }

    #[test]
    fn what_is_known_is_decided() {
        for text in [
            "role(L) = leader@2 and role(L) = leader and role(L) != leader@3",
            "voted_for(n1) = n1 and voted_for(n1) = 2/n1 and voted_for(n2) = none and voted_for(n2) = 2/none",
            "last_log(n1) = 3/2 and last_index(n1) - 1 = 2",
            "term(n1) < 18446744073709551615 and 9223372036854775807 + 1 = 9223372036854775808",
            "leader() = n1 and leaders() = {n1} and others(L) = {n2, n3}",
            "primaries() = {n1} and first(peers(L)) = n2 and majority(n3) = {n1, n3} and half(n3) = {n3}",
            "leader_of({n1, n3}) = n1",
            "nodes() - L - {n3} = {n2} and L - L = {} and proxies() = {}",
            "crashed() = {n3} and crashed() != {} and ready(n1) and not ready(n3)",
            "role(n3) = down and exited(n3) and not running(n3)",
            "acked(r) and reply(r) = 7 and reply(r) > 6 and reply(r) >= reply(r) and not reply(r) > reply(r) and pending(w) and not acked(w)",
            "reply(r) = '7' and reply(r) != '007'",
            "elapsed(cut) = 16ns",
            "event(n1, vote, to = L) and event(any, role, role = leader, term >= 2)",
            "events(n1, vote, since = cut) = 0",
            "event(n2, log, has = \"is ready\") and not event(any, log, has = panic) and not event(n1, log)",
        ] {
            assert_eq!(holds(text, 0), Some(true), "{text}");
        }
    }

    #[test]
    fn a_store_without_a_leader_has_its_first_client_facing_node_as_its_primary() {
        let mut scene = Scene { is_leaderless: true, ..scene() };
        scene.nodes.get_mut(&NodeId(1)).unwrap().group.is_internal = true;
        let context = EvalContext { scene: &scene, bindings: &Bindings::new(), now: 20, since: 15 };
        assert_eq!(context.holds(&parse("primaries() = {n2}").unwrap()), Some(true));
    }

    #[test]
    fn what_is_not_known_is_neither_true_nor_false() {
        // n2 was asked before the step began.
        for text in
            ["role(n2) = follower", "not role(n2) = leader", "leader() = n1", "no_leader() and acked(r)"]
        {
            assert_eq!(holds(text, 8), if text.contains("no_leader") { Some(false) } else { None }, "{text}");
        }
        assert_eq!(holds("leader_of({n1, n3}) = n1", 8), Some(true), "it does not wait for other nodes");
        assert_eq!(holds("leader_of({n2, n3}) != none", 0), None);
        assert_eq!(holds("term(n3) = 0", 0), None);
        assert_eq!(holds("role(n2) = leader or acked(r)", 8), Some(true), "one side decides");
        assert_eq!(holds("role(n2) = follower and acked(w)", 8), Some(false), "one side decides");
        assert_eq!(holds("event(n1, vote)", 11), None, "the trace was read before");
    }
}
