//! Tries the replicas: that they share their data, and `local-read` and `digest`. With a wrong one of these two, the audit would read no
//! replica, or take equal replicas for different ones.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use checker::history::{Key, Op, Outcome, Reply, Value};
use stores::described::{DIGEST, LOCAL_READ};
use stores::system::Direct;
use stores::system::NodeId;

use super::calls::NodeClient;
use super::pace::back_off;
use super::report::{meant, say};
use super::sharing::Sharing;
use super::store::Trial;

const KEY: &str = "try-replica";
const VALUE: Value = Value::Int(7);
const CALL_LIMIT: Duration = Duration::from_secs(2);
/// What the audit assumes if the store file does not limit the lag of a replica.
const WITH_LEADER: &str = "the audit expects a replica to apply the writes of a shard in order.
    If yours gets missed writes later, as by anti-entropy, state that time as `catch-up`";
const WITHOUT_LEADER: &str = "without `leader` or `catch-up`, a replica may lack the writes that it missed
    in a fault. To have those audited, state the time for their repair as `catch-up`";
/// How much longer than its usual lag a replica of a new cluster may need to join, and to get its first copy of the data.
const FIRST_SYNC: Duration = Duration::from_secs(10);

impl Trial {
    /// Checks that the nodes of each shard have the same data, and returns those at which no read could show that. `Err` is the mistake.
    pub(super) async fn sharing(&self) -> Result<Vec<NodeId>, String> {
        // A Maelstrom program may meet a weak isolation level without any replication.
        let is_weak = self.facts.isolation.as_ref().is_some_and(|level| !level.ends_with("serializable"));
        if self.facts.exercise.is_some() && is_weak {
            return Ok(Vec::new());
        }
        let mut shards: BTreeMap<Option<String>, Vec<&NodeClient>> = BTreeMap::new();
        for client in &self.at_nodes {
            // The status names the shard, which may have changed since the start.
            self.cluster.observe(client.0, CALL_LIMIT).await;
            shards.entry(self.system.shard(client.0)).or_default().push(client);
        }
        let mut unchecked = Vec::new();
        for nodes in shards.into_values() {
            let sharing = Sharing { clients: &self.clients, nodes, limit: self.replica_lag() + FIRST_SYNC };
            let (sentences, nodes) = sharing.check(&self.groups).await?;
            sentences.iter().for_each(|sentence| say("replicas", sentence));
            unchecked.extend(nodes);
        }
        Ok(unchecked)
    }

    /// Tries the calls `local-read` and `digest`, which the audit uses, at every node. `Err` describes the
    /// mistake in the store file.
    pub(super) async fn replicas(&self) -> Result<(), String> {
        let has = |function: &str| self.clients.functions.contains(&function);
        // The audit makes neither call in a store with shards.
        if !(has(LOCAL_READ) || has(DIGEST))
            || !has("write")
            || self.facts.roles.iter().any(|role| role.has_shards)
        {
            return Ok(());
        }
        let direct = Direct {
            op_timeout: CALL_LIMIT.max(Duration::from_nanos(self.facts.limits.timeout_ns.unwrap_or(0))),
            read_mode: Default::default(),
            write_mode: Default::default(),
        };
        let connect = |node| Some((node, self.cluster.connect_to(node, direct.clone()).ok()?));
        let nodes: Vec<NodeClient> = self.nodes().filter_map(connect).collect();
        let digest_before = if has(DIGEST) { Some(self.common_digest(&nodes, None).await?) } else { None };
        if has(LOCAL_READ) {
            self.read_locally(&nodes, &Value::Nil).await?;
        }
        self.write_key().await?;
        if has(LOCAL_READ) {
            self.read_locally(&nodes, &VALUE).await?;
            say("replicas", "`local-read` shows a new write at every node");
        }
        if let Some(before) = &digest_before {
            self.common_digest(&nodes, Some(before)).await?;
            say(
                "replicas",
                "`digest` is the same at every node, and changes with a write. It promises that replicas become equal without a read",
            );
        }
        if self.facts.catch_up_ns.or(self.facts.converges_ns).is_none() {
            say("replicas", if self.facts.reports_leader { WITH_LEADER } else { WITHOUT_LEADER });
        }
        Ok(())
    }

    /// How long a replica may take to show a write.
    fn replica_lag(&self) -> Duration {
        self.clients.lag + Duration::from_nanos(self.facts.catch_up_ns.unwrap_or(0))
    }

    async fn write_key(&self) -> Result<(), String> {
        let write = Op::Write { key: Key::new(KEY), value: VALUE };
        let begun = Instant::now();
        for client in self.clients.all.iter().cycle() {
            match self.clients.call(client, &write).await.outcome {
                Outcome::Ok(_) => break,
                outcome if begun.elapsed() > self.clients.lag => {
                    return Err(format!("no node took the write of {KEY} {}", meant(&outcome)));
                }
                _ => back_off(begun).await,
            }
        }
        Ok(())
    }

    async fn call_other(&self, client: &NodeClient, function: &str) -> Outcome {
        let op = Op::Other { key: Key::new(KEY), function: function.into(), argument: Value::Nil };
        self.clients.call(client, &op).await.outcome
    }

    /// Waits until every node shows this value.
    async fn read_locally(&self, nodes: &[NodeClient], value: &Value) -> Result<(), String> {
        let expected = Outcome::Ok(Reply::Value(value.clone()));
        for client in nodes {
            let begun = Instant::now();
            loop {
                let outcome = self.call_other(client, LOCAL_READ).await;
                if outcome == expected {
                    break;
                }
                if begun.elapsed() > self.replica_lag() {
                    return Err(format!(
                        "at {}, `{LOCAL_READ}` of {KEY} {}, but it must be {}\n  to fix it: every node must answer it from its own \
                         state, in the form of `read`. If a replica may lag for longer, state that time as `catch-up`",
                        client.0,
                        meant(&outcome),
                        meant(&expected)
                    ));
                }
                // In some stores, only an ordinary read repairs a replica.
                self.clients.call(client, &Op::Read { key: Key::new(KEY) }).await;
                back_off(begun).await;
            }
        }
        Ok(())
    }

    /// Waits until all nodes have the same digest, and it is not the `outdated` one.
    async fn common_digest(&self, nodes: &[NodeClient], outdated: Option<&str>) -> Result<String, String> {
        let begun = Instant::now();
        loop {
            let mut digests = BTreeSet::new();
            let mut answers = Vec::new();
            for client in nodes {
                let outcome = self.call_other(client, DIGEST).await;
                answers.push(format!("{} {}", client.0, meant(&outcome)));
                digests.insert(match outcome {
                    Outcome::Ok(Reply::Value(digest)) if digest != Value::Nil => Some(digest.edn()),
                    _ => None,
                });
            }
            let problem = match &Vec::from_iter(digests)[..] {
                [Some(digest)] if Some(digest.as_str()) != outdated => return Ok(digest.clone()),
                [Some(_)] => "did not change with a write",
                [None, ..] => "got no answer from some node",
                _ => "differs between the nodes, without any fault",
            };
            if begun.elapsed() > self.replica_lag() {
                return Err(format!(
                    "`{DIGEST}` {problem}: {}\n  to fix it: it must cover all keys and values, and nothing that belongs to one node. \
                     `value` picks it out of JSON. If a replica may lag for longer, state that time as `catch-up`",
                    answers.join(", ")
                ));
            }
            back_off(begun).await;
        }
    }
}
