//! Chooses the nodes at which the final reads are repeated, so that a write is called lost only if no node shows it.
//!
//! If the first answers show a loss, every member is asked. Otherwise a few keys are read again at the nodes that have answered reads
//! before: clients leave a node that fails, and would never notice that it has come back with old data.
//! Invariant: without a loss, no read goes to a node that the suite has never read from, because such a node may be meant to lag.

use cluster::control::ClusterControl;
use director::{DirectorEvent, Readers, RunEnd};
use rundir::Nanos;
use stores::facts::Speaker;
use stores::system::{Direct, NodeId, ReadMode, WriteMode};
use suite::{Expect, SCRIPTED};

use crate::error::Result;
use crate::served::CallKind;
use crate::timeline::{Incoming, Timeline};

impl Timeline {
    /// Judges the final reads so far, beside the event loop. They begin at the event `from` of the history.
    pub(super) fn look_for_loss(&mut self, from: usize) -> Result {
        self.history.flush()?;
        let (suite, dir) = (self.plan.suite.clone(), self.dir.clone());
        self.spawn(async move {
            let judging = tokio::task::spawn_blocking(move || judge::shows_loss(&suite, &dir, from));
            Incoming::FinalReadsJudged { shows_loss: judging.await.ok().flatten() }
        });
        Ok(())
    }

    /// `shows_loss` is `None` if that is not known.
    pub(super) fn choose_readers(&mut self, now: Nanos, shows_loss: Option<bool>) -> Result<Option<RunEnd>> {
        let suite = &self.plan.suite;
        let looks_for_stale_replicas = suite.expect == Expect::Safe && suite.workload.kind != SCRIPTED;
        // A question counts the stale reads, so a sample would not do.
        let counts_stale_reads = looks_for_stale_replicas && self.plan.demands.is_question;
        let is_sample = shows_loss == Some(false) && !counts_stale_reads;
        let removed = self.removed_members();
        let is_asked = |(client, node): &(usize, NodeId)| {
            let has_read = self.state.served.example(*node, CallKind::Read).is_some();
            let is_wanted = match shows_loss {
                Some(true) => true,
                _ if counts_stale_reads => *client < suite.workload.clients,
                Some(false) => looks_for_stale_replicas && has_read && self.has_fresh_view(*node),
                None => has_read,
            };
            is_wanted && !removed.contains(node) && !self.cluster.is_outside(*node)
        };
        // The first clients are at home at these nodes, in this order.
        let serving = self.facts.serving(suite.system.nodes);
        let mut asked = Vec::from_iter(serving.iter().copied().enumerate().filter(is_asked));
        if is_sample && asked.len() < 2 {
            asked.clear();
        }
        let needed = asked.last().map_or(0, |(client, _)| client + 1);
        for &home in serving.iter().take(needed).skip(self.homes.len()) {
            self.clients.push(self.cluster.connect(home, self.op_timeout));
            self.homes.push(home);
        }
        // A client program would have to be started again, which takes too long for a sample.
        if !(is_sample && self.facts.speaker == Speaker::Program) {
            asked.iter().for_each(|(client, node)| self.pin(*client, *node));
        }
        let clients = asked.into_iter().map(|(client, _)| client).collect();
        self.handle_at(now, DirectorEvent::Readers(Readers { clients, is_sample }))
    }

    /// Lets a client ask only this node. It would otherwise stay with whichever node has answered it last.
    fn pin(&mut self, client: usize, node: NodeId) {
        let op_timeout = self.op_timeout;
        let direct = Direct { op_timeout, read_mode: ReadMode::default(), write_mode: WriteMode::default() };
        self.clients[client] =
            self.cluster.connect_to(node, direct).unwrap_or_else(|_| self.cluster.connect(node, op_timeout));
    }
}
