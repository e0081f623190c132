//! The one fault of a trial: the leader is killed and started again.
//!
//! Invariant: the store gets the times that its file asks for, in `recovery` and `startup`.

use std::time::{Duration, Instant};

use checker::history::{Op, Outcome, Reply};
use cluster::control::{ClusterControl, NodeSignal};
use stores::client::Completion;
use stores::described::Keeps;
use stores::described::sql::is_of_read_only_node;
use stores::obstacle::excerpt;
use stores::system::NodeId;

use super::pace::back_off;
use super::report::{self, say, took};
use super::store::{ANSWER_LIMIT, ELECTION_LIMIT, Trial};

/// How long writes may take to succeed again, unless the file says it. A node may always take as long to start again.
const RECOVERY: Duration = Duration::from_secs(60);

impl Trial {
    /// Kills a node, waits until writes succeed again, and starts it again. `Err` says what did not happen.
    /// `oldest` is the first update of the trial. `unchecked` is emptied if another node shows it, which proves the replication.
    pub(super) async fn failover(
        &self,
        killed: NodeId,
        oldest: Op,
        unchecked: &mut Vec<NodeId>,
    ) -> Result<(), String> {
        let others: Vec<NodeId> = self.nodes().filter(|node| *node != killed).collect();
        if self.data_nodes().all(|node| node == killed) {
            say(
                "kill",
                "left out: only one node holds the data, so neither a failover nor a restart was tried",
            );
            return Ok(());
        }
        self.cluster.signal(killed, NodeSignal::Kill).await.map_err(|error| error.to_string())?;
        self.has_killed.set(true);
        let begun = Instant::now();
        let limit = self.facts.recovery.unwrap_or(RECOVERY);
        self.successor(killed, begun, limit).await?;
        let update = match self.first_update(&others, 10_000, limit).await {
            Ok(update) => update,
            Err(errors) => {
                let error = errors.most_frequent().unwrap_or("none");
                if let Some(ended) = self.ended(&others) {
                    return Err(ended);
                } else if !self.facts.reports_leader && is_of_read_only_node(error) {
                    return self.restart_fixed_primary(killed, oldest, begun).await;
                }
                let hint = if self.data_nodes().count() == 2 {
                    "one node of two is no majority, so try it with `--nodes 3`"
                } else {
                    "check how the nodes learn of each other. If the store needs longer, raise `recovery:`. If it has no failover, \
                     you can still run suites on it"
                };
                return Err(format!(
                    "{killed} was killed, and no write succeeded within {}. The usual error was: {}\n  to fix it: {hint}",
                    took(begun),
                    excerpt(error)
                ));
            }
        };
        say("kill", &format!("{killed} was killed; the next write succeeded after {}", took(begun)));
        if self.read_at_survivors(oldest.clone(), &others).await {
            unchecked.clear();
        }
        if self.facts.keeps == Keeps::Nothing {
            say("restart", "left out: a node forgets everything when it is killed (`keeps: nothing`)");
            return Ok(());
        }
        self.restart(killed).await?;
        let read = self.reads_back(update).await;
        if read.is_ok() {
            self.read_at_restarted(oldest, killed).await;
        }
        self.cluster.describe_exit(killed).map_or(read, |ended| Err(format!("after its restart, {ended}")))
    }

    /// A database whose file names no `leader` has not promised a failover, so its replicas may stay read-only.
    async fn restart_fixed_primary(
        &self,
        primary: NodeId,
        oldest: Op,
        killed_at: Instant,
    ) -> Result<(), String> {
        let hint = "if the database should fail over, check its setup, and add `leader` to the store file";
        say(
            "warning",
            &format!(
                "{} after the kill of {primary}, the other nodes were still read-only:\n{hint}",
                took(killed_at)
            ),
        );
        self.restart(primary).await?;
        self.reads_back(oldest).await
    }

    /// Says whether a write has outlived the kill. If only the leader answers reads, nothing else shows that the store replicates.
    /// A loss is no mistake in the store file, because the replication may be asynchronous.
    async fn read_at_survivors(&self, update: Op, survivors: &[NodeId]) -> bool {
        let (Op::Write { key, value }, true) = (update, self.clients.functions.contains(&"read")) else {
            return false;
        };
        let read = Op::Read { key };
        let mut lacking = None;
        for client in self.at_nodes.iter().filter(|(node, _)| survivors.contains(node)) {
            let Completion { outcome, node } = self.clients.call(client, &read).await;
            let node = node.unwrap_or(client.0);
            match outcome {
                Outcome::Ok(Reply::Value(seen)) if seen == value => {
                    say("replicas", &format!("{node} has a write that was acknowledged before the kill"));
                    return true;
                }
                Outcome::Ok(_) => lacking = Some(node),
                _ => {}
            }
        }
        if let Some(node) = lacking {
            let hint = "unless the store replicates asynchronously, check how the nodes learn of each other";
            say(
                "warning",
                &format!("{node} does not return a write that was acknowledged before the kill:\n{hint}"),
            );
        }
        false
    }

    /// Warns if the restarted node answers without a write from before the kill. Another node may have answered the last read.
    async fn read_at_restarted(&self, update: Op, restarted: NodeId) {
        let client = self.at_nodes.iter().find(|(node, _)| *node == restarted);
        let (Op::Write { key, value }, Some(client), true) =
            (update, client, self.clients.functions.contains(&"read"))
        else {
            return;
        };
        let (read, limit, begun) = (Op::Read { key }, self.clients.lag, Instant::now());
        loop {
            let Completion { outcome, node } = self.clients.call(client, &read).await;
            let lacks_write = matches!(outcome, Outcome::Ok(Reply::Value(seen)) if seen != value);
            if !lacks_write || node.is_some_and(|node| node != restarted) {
                return;
            }
            if begun.elapsed() > limit {
                let lack = format!(
                    "{restarted} does not return a write from before its restart, even after {limit:?}"
                );
                return say(
                    "warning",
                    &format!("{lack}:\ncheck that it keeps its files in `{{data}}`, and that it rejoins"),
                );
            }
            back_off(begun).await;
        }
    }

    /// Waits for a new leader of the shard of a killed one. A write could succeed at another shard.
    async fn successor(&self, killed: NodeId, begun: Instant, limit: Duration) -> Result<(), String> {
        let is_peer = |node: &NodeId| {
            *node != killed
                && self.system.shard(killed).is_some()
                && self.system.shard(*node) == self.system.shard(killed)
        };
        while self.data_nodes().any(|node| is_peer(&node)) {
            if let Some(leader) = self.snapshot().await.leaders().into_iter().find(is_peer) {
                say("shard", &format!("{leader} leads in the place of {killed} after {}", took(begun)));
                break;
            }
            if begun.elapsed() > limit {
                return Err(format!(
                    "{killed} was killed, and no other node of its shard took over within {limit:?}\n  to fix it: if the store needs longer, raise `recovery:`"
                ));
            }
            back_off(begun).await;
        }
        Ok(())
    }

    async fn restart(&self, node: NodeId) -> Result<(), String> {
        let begun = Instant::now();
        let limit =
            [self.system.startup(), self.facts.recovery].into_iter().flatten().fold(RECOVERY, Duration::max);
        self.cluster.start(node).await.map_err(|error| error.to_string())?;
        let spec = self.cluster.spec(node).ok_or_else(|| format!("there is no node {node}"))?;
        while self.system.observe_fresh(&spec, ANSWER_LIMIT).await.is_none() {
            if let Some(ended) = self.cluster.describe_exit(node) {
                return Err(format!(
                    "{node} was killed and started again on its files, but then {ended}\n  If a later start needs another \
                     command than the first, write `start: {{ first: ..., again: ... }}`."
                ));
            }
            if begun.elapsed() > limit {
                let why =
                    self.cluster.why_unready(node).await.map(|why| format!("  {why}\n")).unwrap_or_default();
                let said = self.cluster.last_output(node);
                return Err(format!(
                    "{node} was started again, and did not answer within {limit:?}\n{why}{said}"
                ));
            }
            back_off(begun).await;
        }
        say("restart", &format!("{node} answers again after {}", took(begun)));
        Ok(())
    }

    /// Whether some node has the last acknowledged write. The node that came back may lag, or cause another election.
    async fn reads_back(&self, update: Op) -> Result<(), String> {
        let (Op::Write { key, value }, true) = (update, self.clients.functions.contains(&"read")) else {
            return Ok(());
        };
        let limit = self.facts.recovery.unwrap_or_default().max(ELECTION_LIMIT).max(self.clients.lag);
        let begun = Instant::now();
        let read = Op::Read { key };
        let mut best = None;
        while begun.elapsed() < limit {
            for client in &self.clients.all {
                let Completion { outcome, node } = self.clients.call(client, &read).await;
                if outcome == Outcome::Ok(Reply::Value(value.clone())) {
                    let node = node.unwrap_or(client.0);
                    say(
                        "read",
                        &format!("the last acknowledged write is there: {value}, answered by {node}"),
                    );
                    return Ok(());
                }
                if !matches!(best, Some(Outcome::Ok(_))) {
                    best = Some(outcome);
                }
            }
            back_off(begun).await;
        }
        Err(format!(
            "the last acknowledged write was {value}, but after the restart no node returned it within {limit:?}: {} {}\n  to fix \
             it: check that each node keeps its files in `{{data}}`. If it does, the store has lost a write",
            report::call(&read),
            best.as_ref().map(report::meant).unwrap_or_default()
        ))
    }
}
