//! Whether the nodes share their data: each node is asked for an update that another node has acknowledged.
//!
//! Invariant: a refusal proves nothing. A node lacks an update only if it still answers without it after the whole time that a replica
//! may lag, while another node returns it.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use checker::history::{Op, Outcome, Reply};
use stores::ids::list;
use stores::system::NodeId;

use super::calls::{Clients, NodeClient};
use super::pace::back_off;
use super::report::{call, meant};
use super::script::Group;

/// The rounds of each shard begin at a multiple of this. Each reader has its own, because a dequeue removes what it returns.
const ROUNDS: i64 = 20_000;
pub(super) const HINT: &str = "check how the nodes learn of each other, such as `{members}` or `{others}` in `start`. If the store is a \
                               single server, write `nodes: 1`";

pub(super) struct Sharing<'a> {
    pub(super) clients: &'a Clients,
    /// The nodes that should have the same data: those of one shard, or else all that clients call.
    pub(super) nodes: Vec<&'a NodeClient>,
    /// How long a node may lack an update.
    pub(super) limit: Duration,
}

/// An acknowledged update, and the node that is asked for it.
struct Probe<'a> {
    group: Group,
    round: i64,
    writer: NodeId,
    acknowledgement: Reply,
    reader: &'a NodeClient,
    /// The call that depends on the update.
    read: Op,
    seen: Seen,
}

#[derive(Debug, PartialEq)]
enum Seen {
    Present,
    /// The node gave this answer, which does not reflect the update.
    Absent(Outcome),
    /// The node refused the call, or left it to another node.
    Unknown,
}

impl<'a> Sharing<'a> {
    /// Returns the sentences that say what was checked, and the nodes at which nothing was. `Err` is the mistake.
    pub(super) async fn check(&self, groups: &[Group]) -> Result<(Vec<String>, Vec<NodeId>), String> {
        let mut probes = Vec::new();
        for group in groups {
            probes.extend(self.probes_of(*group).await);
        }
        self.wait_for_replicas(&mut probes).await;
        let witnesses = self.witnesses(&probes).await;
        for probe in probes.iter().filter(|probe| !witnesses.contains(&probe.reader.0)) {
            self.judge(probe).await?;
        }
        let has_returned =
            |node: &NodeId| probes.iter().any(|probe| probe.reader.0 == *node && probe.seen == Seen::Present);
        let others = self.nodes.iter().map(|(node, _)| *node).filter(|node| !witnesses.contains(node));
        let (checked, unchecked): (Vec<NodeId>, Vec<NodeId>) = others.partition(has_returned);
        if probes.is_empty() {
            return Ok(Default::default());
        }
        let sentences = [
            (checked, "a read at", " returns what another node acknowledged"),
            (witnesses, "no read at", " returns data. Give a witness a role that clients do not call"),
        ];
        let needed = sentences.iter().filter(|(nodes, ..)| !nodes.is_empty());
        Ok((needed.map(|(nodes, start, end)| format!("{start} {}{end}", list(nodes))).collect(), unchecked))
    }

    /// Pairs each node with the nearest one before it that takes updates. However the nodes are split, some pair spans the gap.
    async fn probes_of(&self, group: Group) -> Vec<Probe<'a>> {
        let count = self.nodes.len();
        let mut probes = Vec::new();
        let mut refusing = BTreeSet::new();
        let mut round = ROUNDS * self.nodes.first().map_or(1, |(node, _)| i64::from(node.0));
        for position in 1..=count {
            let reader = self.nodes[position % count];
            for client in (1..count).map(|back| self.nodes[(position + count - back) % count]) {
                if refusing.contains(&client.0) {
                    continue;
                }
                round += 1;
                let done = self.clients.call(client, &group.first(round)).await;
                let writer = done.node.unwrap_or(client.0);
                let Outcome::Ok(acknowledgement) = done.outcome else {
                    refusing.insert(client.0);
                    continue;
                };
                let Some(read) = group.follow_up(round, &acknowledgement, self.clients.functions) else {
                    return probes;
                };
                if writer != reader.0 {
                    let mut probe =
                        Probe { group, round, writer, acknowledgement, reader, read, seen: Seen::Unknown };
                    probe.seen = self.ask(reader, &probe).await;
                    probes.push(probe);
                    break;
                }
            }
        }
        probes
    }

    async fn ask(&self, client: &NodeClient, probe: &Probe<'_>) -> Seen {
        let done = self.clients.call(client, &probe.read).await;
        let (Outcome::Ok(Reply::Value(answer)), true) =
            (&done.outcome, done.node.is_none_or(|node| node == client.0))
        else {
            return Seen::Unknown;
        };
        let is_present = match (probe.group, &probe.acknowledgement) {
            (Group::Ids, Reply::Value(id)) if answer == id => false,
            (Group::Lock, Reply::Value(token)) if answer <= token => false,
            // Ids need no shared data, and a lock may expire at any time.
            (Group::Ids | Group::Lock, _) => return Seen::Unknown,
            (group, _) => group.shows_first(probe.round, answer, self.clients),
        };
        if is_present { Seen::Present } else { Seen::Absent(done.outcome) }
    }

    /// Repeats the reads that lack their update. The last one is sent after the limit, so a slow host accuses no node.
    async fn wait_for_replicas(&self, probes: &mut [Probe<'_>]) {
        let lags = |probe: &Probe<'_>| matches!(probe.seen, Seen::Absent(_)) && probe.group.may_lag();
        let begun = Instant::now();
        let mut is_last = false;
        while !is_last && probes.iter().any(lags) {
            back_off(begun).await;
            is_last = begun.elapsed() >= self.limit;
            for probe in probes.iter_mut().filter(|probe| lags(probe)) {
                let seen = self.ask(probe.reader, probe).await;
                if is_last || seen != Seen::Unknown {
                    probe.seen = seen;
                }
            }
        }
    }

    /// The minority of nodes that pass updates on to the others, and return none themselves.
    async fn witnesses(&self, probes: &[Probe<'_>]) -> Vec<NodeId> {
        let lacks = |node: &&&NodeClient| {
            probes.iter().any(|probe| probe.reader.0 == node.0 && matches!(probe.seen, Seen::Absent(_)))
        };
        let mut witnesses = Vec::new();
        for node in self.nodes.iter().filter(lacks) {
            let passed_on = probes.iter().find(|probe| {
                probe.writer == node.0 && probe.seen == Seen::Present && probe.group != Group::Queue
            });
            if let Some(own) = passed_on
                && matches!(self.ask(node, own).await, Seen::Absent(_))
            {
                witnesses.push(node.0);
            }
        }
        if 2 * witnesses.len() < self.nodes.len() { witnesses } else { Vec::new() }
    }

    async fn judge(&self, probe: &Probe<'_>) -> Result<(), String> {
        let Seen::Absent(outcome) = &probe.seen else { return Ok(()) };
        let (reader, writer) = (probe.reader.0, probe.writer);
        let calls = format!(
            "at {writer}, {} {}\n  at {reader}, {} {}",
            call(&probe.group.first(probe.round)),
            meant(&Outcome::Ok(probe.acknowledgement.clone())),
            call(&probe.read),
            meant(outcome)
        );
        if !probe.group.may_lag() {
            let what = if probe.group == Group::Ids {
                format!("{reader} gives out the same id as {writer}")
            } else {
                format!("{reader} grants a lock that {writer} has granted, without a higher token")
            };
            return Err(format!("{what}\n  {calls}\n  to fix it: {HINT}"));
        }
        // If no node has the update, a lease has expired, or an asynchronous store has failed over.
        for other in self.nodes.iter().filter(|(node, _)| *node != reader) {
            if self.ask(other, probe).await == Seen::Present {
                return Err(format!(
                    "{reader} does not return what {writer} acknowledged, even after {:?}\n  {calls}\n  to fix it: {HINT}\n  If a \
                     replica may lag for longer, state that time as `converges:` or `catch-up:`. Give a witness a role that clients \
                     do not call, and let `status` report the `group` of a shard.",
                    self.limit
                ));
            }
        }
        Ok(())
    }
}
