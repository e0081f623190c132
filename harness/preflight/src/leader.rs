//! Whether `leader:` of a store file finds the leader.
//!
//! Invariant: it is judged only after the store has acknowledged an update, so an election is not taken for a mistake.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use checker::history::Outcome;
use recording::warm_up_failure::CallErrors;
use stores::facts::Speaker;
use stores::system::{NodeId, Outlook, Role, View};

use super::pace::back_off;
use super::report::say;
use super::store::{ANSWER_LIMIT, ELECTION_LIMIT, Trial};

/// How long a node that acknowledges updates may take until it says that it leads, or until the others stop saying so.
const LAG: Duration = Duration::from_secs(8);
/// Takes the place of [`LAG`] if the answer has the text of `has:` in another spelling.
const SHORT_LAG: Duration = Duration::from_secs(1);
/// How many keys are written to find shards.
const KEYS: i64 = 16;

impl Trial {
    /// The lines to add if no update succeeds because the nodes may not have found one another.
    pub(super) async fn advice_on_members(&self, errors: &CallErrors) -> Option<String> {
        let nodes = Vec::from_iter(self.nodes());
        let has_other_advice =
            errors.most_frequent().is_some_and(|words| self.facts.speaker.advice(words).is_some());
        if nodes.len() < 2
            || has_other_advice
            || self.ended(&nodes).is_some()
            || !self.claims().await.is_empty()
        {
            return None;
        }
        let members = self.system.member_list(&self.cluster.spec(nodes[0])?)?;
        let seen = if self.facts.reports_leader { "no node became the leader, so " } else { "" };
        Some(format!(
            "\n  {seen}the nodes may not reach one another. At {}, `{{members}}` is `{}`\n  \
             to fix it: if your store expects another form, such as one with ports, change `members`",
            nodes[0],
            checker::history::visible(&members)
        ))
    }

    /// Waits until a node says that it leads. `Err` says why `leader:` does not fit.
    pub(super) async fn leader(&self) -> Result<Option<NodeId>, String> {
        if !self.facts.reports_leader {
            if self.facts.speaker != Speaker::BuiltIn {
                say("leader", "the store file has no `leader:`, so faults cannot aim at the leader");
            }
            return Ok(None);
        }
        let begun = Instant::now();
        let nodes = self.data_nodes().count();
        let mut claims = self.claims().await;
        let mut may_all_lead = None;
        while claims.is_empty() || (nodes > 1 && claims.len() == nodes) {
            if !claims.is_empty() && may_all_lead.is_none() {
                may_all_lead = Some(self.may_all_lead().await);
            }
            if !claims.is_empty() && may_all_lead == Some(true) {
                break;
            }
            if begun.elapsed() > self.leader_limit() {
                return Err(self.no_leader(claims.len()));
            }
            back_off(begun).await;
            claims = self.claims().await;
        }
        let Some(leader) = stores::view::leader(claims.iter().map(|(node, view)| (*node, view))) else {
            return Ok(None);
        };
        if let [_, _, ..] = claims[..] {
            let all: Vec<String> = claims.iter().map(|(node, _)| node.to_string()).collect();
            say(
                "leader",
                &format!("{} all say that they lead, as the primaries of shards do", all.join(", ")),
            );
        } else {
            say("leader", &format!("{leader} says that it leads"));
        }
        let term = self.facts.leader_question.as_ref().map_or("", |question| &question.term);
        if !term.is_empty() && claims.iter().all(|(_, view)| view.term.is_none()) {
            let answers = self.system.why_no_leader().map(|why| why.cause).unwrap_or_default();
            return Err(format!(
                "`term:` of `leader` finds no number in the answer of {leader}\n  {}\n  to fix it: write `term: /pointer` for \
                 JSON, or the text before the number",
                answers.replace('\n', "\n  ")
            ));
        }
        Ok(Some(leader))
    }

    /// The nodes that say that they lead.
    async fn claims(&self) -> Vec<(NodeId, View)> {
        let mut claims = Vec::new();
        for node in self.data_nodes() {
            let view = self.cluster.observe(node, ANSWER_LIMIT).await;
            claims.extend(view.filter(|view| view.role == Some(Role::Leader)).map(|view| (node, view)));
        }
        claims
    }

    fn leader_limit(&self) -> Duration {
        let is_command = self.facts.leader_question.as_ref().is_some_and(|question| question.is_command);
        match self.system.why_no_leader() {
            Some(why) if why.outlook == Outlook::Lasting => SHORT_LAG,
            Some(_) if !is_command && self.system.startup().is_none() => LAG,
            Some(_) => ELECTION_LIMIT,
            // A command may not have exited yet.
            None => 2 * ELECTION_LIMIT,
        }
    }

    /// Whether it can be right that all nodes lead: each node is its own primary, or different nodes serve different keys.
    async fn may_all_lead(&self) -> bool {
        let may_be_wrong = self.facts.leader_question.is_some() && self.facts.converges_ns.is_none();
        if !may_be_wrong {
            return true;
        }
        let Some(group) = self.groups.first() else { return true };
        let mut owners: Vec<BTreeSet<NodeId>> = Vec::new();
        let begun = Instant::now();
        for round in (1000..1000 + KEYS).take_while(|_| begun.elapsed() < LAG) {
            let mut own = BTreeSet::new();
            for client in &self.at_nodes {
                let done = self.clients.call(client, &group.first(round)).await;
                own.extend(matches!(done.outcome, Outcome::Ok(_)).then_some(done.node.unwrap_or(client.0)));
            }
            if !own.is_empty() && owners.iter().any(|other| other.is_disjoint(&own)) {
                return true;
            }
            owners.extend((!own.is_empty()).then_some(own));
        }
        false
    }

    fn no_leader(&self, claims: usize) -> String {
        let (what, more) = match claims {
            0 => ("the store acknowledges updates, but `leader:` fits no node", ""),
            _ => (
                "`leader:` fits all nodes at once, and they do not serve different shards",
                ". If every node really leads, leave `leader:` out",
            ),
        };
        match self.system.why_no_leader() {
            Some(why) => {
                format!("{what}\n  {}\n  to fix it: {}{more}", why.cause.replace('\n', "\n  "), why.cure)
            }
            None => format!("{what}\n  to fix it: look at the logs of the nodes"),
        }
    }
}
