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

use crate::census::Census;
use crate::error::Result;
use crate::event_loop::{EventLoop, Incoming};
use crate::key_suffix::with_fresh_keys;
use crate::node_probe::{AwaitedReaders, NodeProbe, ProbeState};
use crate::post_run_probes::{CONFIRMATION_MIN, OP_TIMEOUT_MIN};
use crate::served::CallKind;

impl EventLoop {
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

    fn looks_for_stale_replicas(&self) -> bool {
        self.plan.suite.expect == Expect::Safe && self.plan.suite.workload.kind != SCRIPTED
    }

    /// Gives the restarted nodes all the time that `recovers` would give them. A slow one may have the write that seems lost, or may
    /// come back with old data. An episode of a hunt leaves the latter to its audit. `shows_loss` is `None` if that is not known.
    pub(super) fn await_readers(&self, shows_loss: Option<bool>) {
        let is_worth_it =
            shows_loss == Some(true) || (self.looks_for_stale_replicas() && self.plan.demands.every_node);
        let (cluster, facts, clock) = (self.cluster.clone(), self.facts.clone(), self.clock);
        let roster = self.members.roster();
        let mut nodes = facts.serving(self.plan.suite.system.nodes);
        nodes.retain(|&node| {
            let may_stay_away = !roster.state(node).is_member()
                || cluster.is_damaged(node)
                || cluster.has_met_disk_error(node);
            is_worth_it && !may_stay_away && self.exits.last_exit(node).is_some()
        });
        let (healed, quiesce) = (self.healed_at().unwrap_or(0), self.plan.suite.quiesce());
        let timeout = clock.time_left(healed, quiesce) + quiesce.max(CONFIRMATION_MIN);
        let prober = self.prober.with_timeout_min(OP_TIMEOUT_MIN);
        let (served, members) = (self.state.served.clone(), self.members.clone());
        let baseline = self.state.baseline.result.clone();
        self.spawn(async move {
            let mut probe = NodeProbe {
                cluster: &cluster,
                facts,
                census: Census::new(prober),
                served: &served,
                baseline: baseline.as_ref(),
                members: &members,
                restarted: nodes.clone(),
                since: healed,
                may_write: false,
                clock,
                state: ProbeState::default(),
            };
            probe.await_all(&nodes, timeout, Some(healed)).await;
            let ProbeState { absent, absent_until, .. } = probe.state;
            let (overdue, back) = nodes.into_iter().partition(|node| absent.contains_key(node));
            Incoming::ReadersAwaited { shows_loss, nodes: AwaitedReaders { back, overdue, absent_until } }
        });
    }

    pub(super) fn choose_readers(
        &mut self,
        now: Nanos,
        shows_loss: Option<bool>,
        nodes: AwaitedReaders,
    ) -> Result<Option<RunEnd>> {
        self.state.readers = nodes;
        let suite = &self.plan.suite;
        let looks_for_stale_replicas = self.looks_for_stale_replicas();
        let is_up = |node: &NodeId| self.state.readers.back.contains(node) || self.has_fresh_view(*node);
        // A question counts the stale reads, so a sample would not do.
        let counts_stale_reads = looks_for_stale_replicas && self.plan.demands.is_question;
        let is_sample = shows_loss == Some(false) && !counts_stale_reads;
        let roster = self.members.roster();
        let is_asked = |(client, node): &(usize, NodeId)| {
            let has_read = self.state.served.example(*node, CallKind::Read).is_some();
            let is_wanted = match shows_loss {
                Some(true) => true,
                _ if counts_stale_reads => *client < suite.workload.clients,
                Some(false) => looks_for_stale_replicas && has_read && is_up(node),
                None => has_read,
            };
            is_wanted && !roster.is_removed(*node) && !self.cluster.is_outside(*node)
        };
        // The first clients are at home at these nodes, in this order.
        let serving = self.facts.serving(suite.system.nodes);
        debug_assert!(
            self.homes.iter().zip(&serving).all(|(home, node)| home == node),
            "the first clients are at home at the serving nodes"
        );
        let mut asked = Vec::from_iter(serving.iter().copied().enumerate().filter(is_asked));
        if is_sample && asked.len() < 2 {
            asked.clear();
        }
        // The workload may have fewer clients than there are nodes to ask.
        let needed = asked.last().map_or(0, |(client, _)| client + 1);
        for &home in serving.iter().take(needed).skip(self.homes.len()) {
            let client = self.cluster.connect(home, self.op_timeout);
            self.clients.push(with_fresh_keys(client, self.earlier_runs));
            self.homes.push(home);
        }
        debug_assert_eq!(self.clients.len(), self.homes.len(), "each client has a home");
        // A client program would have to be started again, which takes too long for a sample.
        if !(is_sample && self.facts.speaker == Speaker::Program) {
            for (client, node) in asked.iter() {
                self.pin(*client, *node);
            }
        }
        let clients = asked.into_iter().map(|(client, _)| client).collect();
        self.handle_at(now, DirectorEvent::Readers(Readers { clients, is_sample }))
    }

    /// Lets a client ask only this node. It would otherwise stay with whichever node has answered it last.
    fn pin(&mut self, client: usize, node: NodeId) {
        let op_timeout = self.op_timeout;
        let direct = Direct { op_timeout, read_mode: ReadMode::default(), write_mode: WriteMode::default() };
        let pinned =
            self.cluster.connect_to(node, direct).unwrap_or_else(|_| self.cluster.connect(node, op_timeout));
        self.clients[client] = with_fresh_keys(pinned, self.earlier_runs);
    }
}
