//! Asks the replicas for their members after one was removed for good. A node that takes them from its command line, or from an old
//! snapshot, counts its majorities wrongly.
//!
//! Invariant: only a replica that has shown all audited keys is asked, so it has applied the log beyond the removal.

use std::time::Duration;

use judge::audit_rules::{self, Answers};
use rundir::audit::{MemberList, Removal};
use rundir::layout::RunDir;
use rundir::{FaultOutcome, FaultSpan};
use stores::system::{NodeId, Role};

use super::Auditor;

const TIMEOUT: Duration = Duration::from_secs(1);
const INTERVAL: Duration = Duration::from_millis(200);
/// What a list gets beyond the patience for a key, because stores often cache their lists or spread them by gossip.
const MORE_PATIENCE: Duration = Duration::from_secs(12);

impl Auditor {
    /// The removal for good, if a write followed it while no other fault was active. Some stores list a change before it is committed,
    /// and a new leader may then take it back.
    pub(super) fn committed_removal(&self, dir: &RunDir, spans: &[FaultSpan]) -> Option<Removal> {
        let ledger = dir.ledger_entries().ok()?;
        let patience_ns = self.keys().record.patience_ns.saturating_add(self.clock.span(MORE_PATIENCE));
        spans.iter().find_map(|span| {
            let node = ledger.iter().find(|entry| Some(entry.id.0) == span.id)?.target.removed_for_good()?;
            let FaultOutcome::Installed { effective, .. } = span.outcome else { return None };
            let keys = &self.keys().record.keys;
            let written = keys.values().filter(|key| key.start > effective).map(|key| key.end).min()?;
            let overlaps = |other: &FaultSpan| {
                other.id != span.id
                    && other.start <= written
                    && other.end().is_none_or(|end| end >= span.start)
            };
            let removal =
                Removal { node, start: span.start, end: effective, patience_ns, lists: Default::default() };
            (!spans.iter().any(overlaps)).then_some(removal)
        })
    }

    /// Asks until no replica lists the removed node, or until one has done so for too long.
    pub(super) async fn read_member_lists(&self, mut removal: Removal) {
        let replicas = {
            let record = &self.keys().record;
            let right = record.readings.iter().filter(|reading| Answers::of(record, reading).are_right());
            let mut replicas: Vec<NodeId> = right.filter_map(|reading| Some(reading.replica?.node)).collect();
            replicas.retain(|node| !record.gaps.contains_key(node));
            replicas
        };
        let deadline = self.clock.now().saturating_add(removal.patience_ns.saturating_mul(2));
        loop {
            for &node in &replicas {
                let earlier = removal.lists.remove(&node);
                removal.lists.extend(self.member_list(node, earlier).await.map(|list| (node, list)));
            }
            if audit_rules::suspect_lists(&removal).next().is_none()
                || audit_rules::wrong_member_list(&removal).is_some()
                || self.clock.now() >= deadline
            {
                break;
            }
            tokio::time::sleep(INTERVAL).await;
        }
        self.keys().record.removal = Some(removal);
    }

    async fn member_list(&self, node: NodeId, earlier: Option<MemberList>) -> Option<MemberList> {
        let (system, spec) = (self.cluster.system(), self.cluster.spec(node)?);
        let until = self.clock.now();
        let voters =
            system.listed_members(&spec, TIMEOUT).await.filter(|list| !list.voters.is_empty())?.voters;
        let is_leader = system.observe_fresh(&spec, TIMEOUT).await?.role? == Role::Leader;
        let same = earlier.filter(|list| list.voters == voters && list.is_leader == is_leader);
        let since = same.map_or_else(|| self.clock.now(), |list| list.since);
        Some(MemberList { voters, is_leader, since, until })
    }
}
