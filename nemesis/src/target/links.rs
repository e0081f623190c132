//! Links that are cut or bad. These faults hold no process: a node that is cut off runs, and is back with the link.

use std::collections::BTreeMap;
use std::time::Instant;

use cluster::control::{ClusterControl, ControlError, Endpoint, Link, LinkRule, LinkStats};
use serde::{Deserialize, Serialize};
use stores::system::{BoxFuture, NodeId};
use vocabulary::counted;

use super::family::{Before, Family, Undoing};
use crate::outcome::{Effect, Injection, Installed, NotUndone, Undone};

/// Links and the rules that a fault puts on them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cut {
    /// A description for people: "majority: n1 n2 n4 | n3 n5".
    pub what: String,
    /// The links that are changed, each once.
    pub rules: Vec<(Link, LinkRule)>,
}

/// The links of a cluster, as one fault sees them.
pub(crate) trait Links {
    /// Replaces the rules that this fault puts on these links, and returns the instant from which they hold.
    fn set(&self, rules: &[(Link, LinkRule)]) -> Result<Instant, ControlError>;

    /// The rule that is in force on a link.
    fn rule(&self, link: Link) -> LinkRule;
}

/// The links of a cluster with no other fault.
impl Links for &dyn ClusterControl {
    fn set(&self, rules: &[(Link, LinkRule)]) -> Result<Instant, ControlError> {
        self.set_links(rules)
    }

    fn rule(&self, link: Link) -> LinkRule {
        self.link(link).0
    }
}

impl Cut {
    /// Gives the links of these proxies the rules that those of the clients have.
    pub(crate) fn with_clients_at(mut self, proxies: &[NodeId]) -> Self {
        let of_clients = |link: &Link| link.from == Endpoint::Clients || link.to == Endpoint::Clients;
        for (link, rule) in Vec::from_iter(self.rules.iter().copied().filter(|(link, _)| of_clients(link))) {
            for &proxy in proxies {
                let moved = |end| if end == Endpoint::Clients { Endpoint::Node(proxy) } else { end };
                self.rules.push((Link { from: moved(link.from), to: moved(link.to) }, rule));
            }
        }
        self
    }

    /// Puts the rules on the links, and checks that they are in force.
    pub(crate) fn apply(&self, links: &dyn Links) -> Injection {
        let effective = match links.set(&self.rules) {
            Ok(effective) => Some(effective),
            Err(error) if error.did_nothing() => return Injection::Skipped(error.to_string()),
            Err(error) => return Injection::Indeterminate(error.to_string()),
        };
        let obeys = |(link, wanted): &&(Link, LinkRule)| match wanted {
            LinkRule::Drop => links.rule(*link) == LinkRule::Drop,
            _ => links.rule(*link) != LinkRule::Pass,
        };
        let all = self.rules.len();
        let obeying = self.rules.iter().filter(obeys).count();
        let (state_of_one, state) = if self.only_drops() {
            ("drops frames", "drop frames")
        } else if self.rules.iter().all(|(_, rule)| rule.holds()) {
            ("holds messages", "hold messages")
        } else {
            ("is bad", "are bad")
        };
        if obeying < all {
            return Injection::Indeterminate(format!("only {obeying} of {all} links {state}"));
        }
        let proof = if all == 1 { format!("1 link {state_of_one}") } else { format!("{all} links {state}") };
        Injection::Installed(Installed { proof, effective })
    }

    /// Takes the rules off the links.
    pub(crate) fn release(&self, links: &dyn Links) -> Result<Undone, NotUndone> {
        let pass: Vec<(Link, LinkRule)> =
            self.rules.iter().map(|(link, _)| (*link, LinkRule::Pass)).collect();
        let effective = Some(links.set(&pass).map_err(|error| format!("{}: {error}", self.what))?);
        Ok(Undone { effective, ..Undone::new(format!("{} released", counted(pass.len() as u64, "links"))) })
    }

    fn only_drops(&self) -> bool {
        self.rules.iter().all(|(_, rule)| *rule == LinkRule::Drop)
    }

    fn counters(&self, control: &dyn ClusterControl) -> Vec<LinkStats> {
        self.rules.iter().map(|(link, _)| control.link(*link).1).collect()
    }
}

impl Family for Cut {
    fn describe(&self) -> String {
        self.what.clone()
    }

    /// The nodes that lose the most links.
    fn touched(&self) -> Vec<NodeId> {
        let mut links: BTreeMap<NodeId, usize> = BTreeMap::new();
        for (link, _) in &self.rules {
            for end in [link.from, link.to] {
                if let Endpoint::Node(node) = end {
                    *links.entry(node).or_default() += 1;
                }
            }
        }
        let most = links.values().copied().max().unwrap_or(0);
        links.into_iter().filter(|(_, count)| *count == most).map(|(node, _)| node).collect()
    }

    fn before(&self, control: &dyn ClusterControl) -> Before {
        Before { frames: self.counters(control), ..Before::default() }
    }

    fn install<'a>(&'a self, control: &'a dyn ClusterControl) -> BoxFuture<'a, Injection> {
        Box::pin(async move { self.apply(&control) })
    }

    fn effect(&self, before: &Before, control: &dyn ClusterControl) -> Effect {
        frames_touched(self, before, &self.counters(control))
    }

    fn undo<'a>(&'a self, control: &'a dyn ClusterControl) -> Undoing<'a> {
        Box::pin(async move { self.release(&control) })
    }
}

/// Reads one counter of a link.
type Counter = fn(&LinkStats) -> u64;

/// The things that can happen to a frame other than passing: a description and a counter for each.
const TOUCHES: [(&str, Counter); 7] = [
    ("dropped", |stats| stats.dropped),
    ("delayed", |stats| stats.delayed),
    ("held", |stats| stats.held),
    ("duplicated", |stats| stats.duplicated),
    ("reordered", |stats| stats.reordered),
    ("corrupted", |stats| stats.corrupted),
    ("answered with resets", |stats| stats.reset),
];

fn frames_touched(cut: &Cut, before: &Before, now: &[LinkStats]) -> Effect {
    let earlier = |index: usize| before.frames.get(index).copied().unwrap_or_default();
    let since = |index: usize, count: Counter| count(&now[index]).saturating_sub(count(&earlier(index)));
    let touched = |index: usize| TOUCHES.iter().any(|(_, count)| since(index, *count) > 0);
    let all = cut.rules.len();
    let links = (0..now.len()).filter(|index| touched(*index)).count();
    let sums =
        TOUCHES.map(|(word, count)| (word, (0..now.len()).map(|index| since(index, count)).sum::<u64>()));
    if links == 0 {
        let words = if cut.only_drops() { "dropped" } else { "touched" };
        return Effect::None(format!(
            "no frame was {words} on any of its {all} links: nobody tried to use them"
        ));
    }
    let seen: Vec<String> = sums
        .iter()
        .filter(|(_, frames)| *frames > 0)
        .map(|(word, frames)| format!("{} {word}", counted(*frames, "frames")))
        .collect();
    Effect::Seen(format!("{} on {links} of {all} links", seen.join(", ")))
}
