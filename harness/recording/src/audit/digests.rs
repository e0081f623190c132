//! Compares the digests of the replicas. If they differ, it finds out whether every replica follows writes all over the key space.

use std::collections::BTreeMap;
use std::time::Duration;

use checker::history::{Key, Op, Outcome, Reply, Value};
use judge::audit_rules::{self, DIGEST_WRITES};
use rundir::audit::{DigestRound, key_name, value_of};
use stores::client::Completion;
use stores::described::DIGEST;
use stores::system::{NodeId, ReadMode};

use super::{Auditor, write_of};
use crate::prober::{Caller, RETRY_AFTER};

const DIGEST_INTERVAL: Duration = Duration::from_millis(100);

type Digests = BTreeMap<NodeId, String>;

impl Auditor {
    /// Compares the digests of the nodes, adds the rounds to the record, and returns the last one. `None` if
    /// the nodes give no stable digests.
    pub(super) async fn compare_digests(&self, nodes: &[NodeId], sample: &[u64]) -> Option<DigestRound> {
        let caller = |node: &NodeId| Some((*node, self.prober.at(*node, ReadMode::ByRules)?));
        let mut callers: Vec<_> = nodes.iter().map(caller).collect::<Option<_>>()?;
        let first = self.digest_round(&mut callers).await;
        self.keys().record.digest_failure = first.as_ref().err().cloned();
        let first = first.ok()?;
        if first.agrees() || audit_rules::has_violation(&self.keys().record) {
            return Some(first);
        }
        let mut writer = self.prober.through(*nodes.first()?);
        // If the writes can prove nothing, one of them still passes the last commit on.
        let count = if self.keys().record.may_miss_writes_from.is_some() { 1 } else { DIGEST_WRITES };
        for prefix in prefixes(sample).take(count) {
            if self.change_all_digests(&mut writer, &mut callers, &prefix).await.is_none() {
                break;
            }
            self.keys().record.writes_in_digests += 1;
        }
        let Ok(last) = self.digest_round(&mut callers).await else {
            // The first round is older than the writes, so they say nothing about it.
            self.keys().record.writes_in_digests = 0;
            return Some(first);
        };
        Some(last)
    }

    /// Polls the digests until they agree, or have not changed for `patience_ns`. `Err` says why neither has
    /// happened.
    async fn digest_round(&self, callers: &mut [(NodeId, Caller)]) -> Result<DigestRound, String> {
        let patience_ns = self.keys().record.patience_ns;
        let deadline = self.deadline().saturating_add(patience_ns);
        let mut round = DigestRound { start: 0, end: 0, digests: Digests::new() };
        while self.clock.now() < deadline {
            let asked_at = self.clock.now();
            let digests = digests(callers).await?;
            // A round ends at the last question and begins at the first answer, so the digests are sure to
            // have lasted that long.
            if digests == round.digests {
                round.end = asked_at;
            } else {
                let now = self.clock.now();
                round = DigestRound { start: now, end: now, digests };
            }
            if round.agrees() || round.end.saturating_sub(round.start) >= patience_ns {
                self.keys().record.digests.push(round.clone());
                return Ok(round);
            }
            tokio::time::sleep(DIGEST_INTERVAL).await;
        }
        Err("the answers to `client.digest` kept changing, although nobody wrote".to_owned())
    }

    /// Writes a new key until each digest has changed, because a replica may drop some writes. `None` if one stays as it is.
    async fn change_all_digests(
        &self,
        writer: &mut Caller,
        callers: &mut [(NodeId, Caller)],
        prefix: &str,
    ) -> Option<()> {
        let number = self.keys().new_key();
        let write = write_of(format!("{prefix}-{number}"), value_of(number));
        let mut unchanged = digests(callers).await.ok()?;
        let deadline = self.deadline();
        while self.clock.now() < deadline {
            writer.attempt(&write).await;
            tokio::time::sleep(RETRY_AFTER).await;
            let now = digests(callers).await.ok()?;
            unchanged.retain(|node, digest| now.get(node) == Some(digest));
            if unchanged.is_empty() {
                return Some(());
            }
        }
        None
    }
}

/// The beginnings of [`DIGEST_WRITES`] keys. Each letter stands for the keys of a workload, and the others lie among those of the audit.
fn prefixes(sample: &[u64]) -> impl Iterator<Item = String> {
    let letters = 'a'..='z';
    let count = DIGEST_WRITES - letters.clone().count();
    let mut names: Vec<String> = sample.iter().copied().map(key_name).collect();
    names.sort();
    let spread =
        (0..count).filter_map(move |at| names.get(at * names.len().saturating_sub(1) / (count - 1)).cloned());
    spread.chain(letters.map(String::from))
}

/// Fails unless each node answers with its own digest.
async fn digests(callers: &mut [(NodeId, Caller)]) -> Result<Digests, String> {
    let op = Op::Other { key: Key::new(DIGEST), function: DIGEST.into(), argument: Value::Nil };
    let mut digests = Digests::new();
    for (node, caller) in callers {
        let Completion { outcome, node: answered } = caller.call(&op).await;
        let digest = match outcome {
            Outcome::Failed(why) | Outcome::Unknown(why) => Err(why),
            _ if answered != Some(*node) => Err("another node answered".to_owned()),
            Outcome::Ok(Reply::Value(digest)) if digest != Value::Nil => Ok(digest.edn()),
            Outcome::Ok(_) => Err("the answer has no value".to_owned()),
        };
        digests.insert(*node, digest.map_err(|why| format!("`client.digest` failed at {node}: {why}"))?);
    }
    Ok(digests)
}
