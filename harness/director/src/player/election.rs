//! Why a node does not lead although a step waits for that, from what is known of the cluster.
//!
//! Invariant: every reason is one that this node cannot overcome by standing again. Only recent reports count as a reason.
//! Deliberately absent: what a rule of the store makes of it; a leader that is heard stops an election only where PreVote or
//! stickiness is on, and then nobody votes.

use std::collections::BTreeSet;

use cluster::control::{Endpoint, Link, ProcessState};
use rundir::Nanos;
use script::eval::EvalContext;
use script::expr::{Comparison, Expr, ExprKind, Function};
use stores::system::{NodeId, Role, View};

use super::Player;
use super::action::Action;

/// The maximum age of a node's report when a wait begins. Older reports are not used to explain how the wait ended.
const RECENT: Nanos = 1_000_000_000;

/// The links that steps have cut.
#[derive(Debug, Default)]
pub(super) struct CutLinks {
    cut: BTreeSet<Link>,
    /// A partition replaces the one before, and not the cuts.
    partition: BTreeSet<Link>,
}

impl CutLinks {
    /// Takes note of what is being done.
    pub(super) fn note(&mut self, action: &Action) {
        match action {
            Action::Cut { links, .. } => self.cut.extend(links),
            Action::Partition { links, .. } => self.partition = links.iter().copied().collect(),
            Action::Heal { links: None } => *self = Self::default(),
            Action::Heal { links: Some(links) } => {
                for set in [&mut self.cut, &mut self.partition] {
                    set.retain(|link| !links.contains(link));
                }
            }
            _ => {}
        }
    }

    /// Whether messages pass in both directions.
    pub(super) fn pass(&self, a: NodeId, b: NodeId) -> bool {
        let is_cut = |from, to| {
            let link = Link { from: Endpoint::Node(from), to: Endpoint::Node(to) };
            self.cut.contains(&link) || self.partition.contains(&link)
        };
        !is_cut(a, b) && !is_cut(b, a)
    }
}

/// The nodes that a condition wants to lead.
fn wanted(condition: &Expr, context: &EvalContext<'_>) -> Vec<NodeId> {
    let mut nodes = Vec::new();
    condition.walk(&mut |expr| {
        let ExprKind::Compare(left, Comparison::Equal, right) = &expr.kind else { return };
        let role = match &right.kind {
            ExprKind::At(role, _) => role,
            _ => right,
        };
        if let ExprKind::Call { function: Function::Role, args, .. } = &left.kind
            && matches!(&role.kind, ExprKind::Name(name) if name == "leader")
        {
            nodes.extend(args.first().and_then(|node| context.node(node)));
        }
    });
    nodes
}

impl Player {
    /// Why none of the nodes that a condition wants to lead does so.
    pub(super) fn why_nobody_leads(&self, condition: &Expr, context: &EvalContext<'_>) -> Option<String> {
        let reasons: Vec<String> = wanted(condition, context)
            .into_iter()
            .filter_map(|node| self.why_not_leader(node, context.since.saturating_sub(RECENT)))
            .collect();
        (!reasons.is_empty()).then(|| reasons.join("; "))
    }

    fn why_not_leader(&self, node: NodeId, since: Nanos) -> Option<String> {
        match self.scene.nodes.get(&node)?.process {
            ProcessState::Down => return Some(format!("{node} is down: start it before")),
            ProcessState::Paused => return Some(format!("{node} is paused: resume it before")),
            ProcessState::Running => {}
        }
        let own = self.recent(node, since)?;
        if own.role == Some(Role::Leader) {
            return None;
        }
        let voters = self.voters(since);
        if !voters.contains(&node) {
            return Some(format!("{node} is no voter: those are {}", list(&voters)));
        }
        let majority = voters.len() / 2 + 1;
        let (near, far): (Vec<NodeId>, Vec<NodeId>) =
            voters.iter().copied().partition(|voter| *voter == node || self.answers(node, *voter));
        if near.len() < majority {
            let far: Vec<String> = far.iter().map(|voter| self.why_silent(*voter)).collect();
            return Some(format!(
                "{node} needs {majority} votes of {}, and {}",
                list(&voters),
                far.join(", ")
            ));
        }
        let last = |view: &View| Some((view.last_log_term?, view.last_log_index?));
        let newer: Vec<NodeId> = near
            .iter()
            .filter(|voter| self.recent(**voter, since).and_then(last) > last(own))
            .copied()
            .collect();
        if near.len() - newer.len() < majority
            && let Some((term, index)) = last(own)
        {
            let (have, log) = if newer.len() == 1 { ("has", "a newer log") } else { ("have", "newer logs") };
            return Some(format!(
                "{} {have} {log} than {node}, which ends with {index}/{term}, and {} not vote for it",
                list(&newer),
                if newer.len() == 1 { "does" } else { "do" },
            ));
        }
        self.living_leader(node, &near, since)
    }

    /// "n1 leads and n2, n3 hear it"
    fn living_leader(&self, node: NodeId, near: &[NodeId], since: Nanos) -> Option<String> {
        let leads = |other: &&NodeId| {
            **other != node && self.recent(**other, since).is_some_and(|view| view.role == Some(Role::Leader))
        };
        let all: Vec<NodeId> = self.scene.nodes.keys().copied().collect();
        let leader = *all
            .iter()
            .filter(leads)
            .max_by_key(|other| self.recent(**other, since).and_then(|view| view.term))?;
        let hears =
            |other: &&NodeId| self.recent(**other, since).is_some_and(|view| view.leader == Some(leader));
        let hearing: Vec<NodeId> =
            near.iter().filter(|other| **other != leader).filter(hears).copied().collect();
        if hearing.is_empty() {
            return None;
        }
        let hear = if hearing.len() == 1 { "hears" } else { "hear" };
        Some(format!(
            "{leader} leads and {} {hear} it: isolate or kill {leader} before, or write `transfer: {{ from: {leader}, to: {node} }}`",
            list(&hearing)
        ))
    }

    /// The state that a node reported recently.
    pub(super) fn recent(&self, node: NodeId, since: Nanos) -> Option<&View> {
        let seen = self.scene.nodes.get(&node)?;
        if seen.asked.is_some_and(|asked| asked >= since) { seen.view.as_ref() } else { None }
    }

    /// The voters of the latest configuration that a node has reported, or else the initial ones.
    pub(super) fn voters(&self, since: Nanos) -> BTreeSet<NodeId> {
        let reported = self.scene.nodes.keys().filter_map(|node| self.recent(*node, since)?.config.as_ref());
        let latest = reported.filter(|config| !config.voters.is_empty()).max_by_key(|config| config.index);
        latest.map_or_else(|| self.scene.members.clone(), |config| config.voters.iter().copied().collect())
    }

    pub(super) fn answers(&self, node: NodeId, voter: NodeId) -> bool {
        let running = self.scene.nodes.get(&voter).is_some_and(|seen| seen.process == ProcessState::Running);
        running && self.cut_links.pass(node, voter)
    }

    pub(super) fn why_silent(&self, voter: NodeId) -> String {
        let why = match self.scene.nodes.get(&voter).map(|seen| seen.process) {
            Some(ProcessState::Paused) => "is paused",
            Some(ProcessState::Running) => "is cut off",
            _ => "is down",
        };
        format!("{voter} {why}")
    }
}

fn list<'n>(nodes: impl IntoIterator<Item = &'n NodeId>) -> String {
    nodes.into_iter().map(NodeId::to_string).collect::<Vec<_>>().join(", ")
}
