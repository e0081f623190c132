//! Asks the replicas for their members. A node that takes them from its command line, from an old snapshot or from a truncated entry
//! counts its majorities wrongly.
//!
//! Invariant: a follower's list counts only if it has shown all audited keys. A missing answer neither ends nor prolongs a list.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use cluster::control::{ClusterControl, ProcessState};
use judge::audit_rules::{self, Answers};
use rundir::audit::{MemberList, Members, Removal};
use rundir::layout::RunDir;
use rundir::{FaultOutcome, FaultSpan, Nanos};
use stores::system::{NodeId, Role};
use stores::view::Membership;

use super::Auditor;

const INTERVAL: Duration = Duration::from_millis(200);
/// How much longer a member list may be wrong than a key, because stores often cache their lists or spread
/// them by gossip.
const MORE_PATIENCE: Duration = Duration::from_secs(12);

impl Auditor {
    /// The removal for good, if a write followed it while no other fault was active. Some stores list a change before it is committed,
    /// and a new leader may then take it back.
    pub(super) fn committed_removal(&self, dir: &RunDir, spans: &[FaultSpan]) -> Option<Removal> {
        let ledger = dir.ledger_entries().ok()?;
        let patience_ns = self.list_patience_ns();
        spans.iter().find_map(|span| {
            let entry = ledger.iter().find(|entry| Some(entry.id.0) == span.id)?;
            let node = entry.target.removed_for_good()?;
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

    fn list_patience_ns(&self) -> Nanos {
        self.keys().record.patience_ns.saturating_add(self.clock.span(MORE_PATIENCE))
    }

    /// The replicas that have shown all audited keys, or the same digest as one that has.
    fn current_replicas(&self) -> BTreeSet<NodeId> {
        let record = &self.keys().record;
        let right = record.readings.iter().filter(|reading| Answers::new(record, reading).are_right());
        let mut replicas: BTreeSet<NodeId> =
            right.filter_map(|reading| Some(reading.replica?.node)).collect();
        if let Some(round) = record.digests.last().filter(|round| round.agrees() && !replicas.is_empty()) {
            replicas.extend(round.digests.keys());
        }
        replicas.retain(|node| !record.gaps.contains_key(node));
        replicas
    }

    /// Asks until no list is suspect, or until one has been wrong for too long.
    pub(super) async fn read_member_lists(&self, mut removal: Option<Removal>, spans: &[FaultSpan]) {
        let replicas = self.current_replicas();
        let mut running = self.replicas();
        running.retain(|node| self.cluster.process(*node) == ProcessState::Running);
        // A node whose removal has an unknown outcome may still be a member, and may lead.
        let (outside, mut expected): (Vec<_>, Vec<_>) =
            running.into_iter().partition(|node| self.cluster.is_outside(*node));
        // Each role has its own members.
        let role = |node: &NodeId| self.facts.role_of(*node).map(|role| &role.name);
        let is_compared = |node: &NodeId| role(node) == replicas.first().and_then(role);
        expected.retain(is_compared);
        let mut members = Members { expected, patience_ns: self.list_patience_ns(), ..Members::default() };
        let deadline = self.clock.now().saturating_add(members.patience_ns.saturating_mul(2));
        let mut lists = BTreeMap::new();
        loop {
            for &node in replicas.iter().chain(&outside) {
                let list = self.member_list(node, lists.get(&node)).await;
                if let Some(list) = list {
                    lists.insert(node, list);
                }
            }
            members.lists.clone_from(&lists);
            members
                .lists
                .retain(|node, list| is_compared(node) && (list.is_leader || replicas.contains(node)));
            let mut is_suspect = !audit_rules::missing_members(&members).is_empty();
            let mut is_wrong = audit_rules::lasting_missing_member(&members).is_some();
            if let Some(removal) = &mut removal {
                removal.lists.clone_from(&lists);
                removal.lists.retain(|node, _| replicas.contains(node));
                is_suspect |= audit_rules::suspect_lists(removal).next().is_some();
                is_wrong |= audit_rules::wrong_member_list(removal).is_some();
            }
            if !is_suspect || is_wrong || self.clock.now() >= deadline {
                break;
            }
            tokio::time::sleep(INTERVAL).await;
        }
        let changes_members = |span: &FaultSpan| matches!(&*span.kind, "add-member" | "remove-member");
        if !lists.is_empty() && spans.iter().any(changes_members) {
            members.silent = replicas.iter().copied().filter(|node| !lists.contains_key(node)).collect();
        }
        let record = &mut self.keys().record;
        (record.members, record.removal) = (members, removal);
    }

    async fn member_list(&self, node: NodeId, earlier: Option<&MemberList>) -> Option<MemberList> {
        let (system, spec) = (self.cluster.system(), self.cluster.spec(node)?);
        let timeout = self.status_timeout().max(Duration::from_nanos(self.settings.within_ns));
        // `until` is taken before the question and `since` after the answer, so a slow answer never makes a
        // list seem to have lasted longer.
        let until = self.clock.now();
        let Membership { voters, learners, .. } =
            system.listed_members(&spec, timeout).await.filter(|list| !list.voters.is_empty())?;
        let is_leader = system.observe_fresh(&spec, timeout).await?.role? == Role::Leader;
        let same = earlier
            .filter(|list| list.voters == voters && list.learners == learners && list.is_leader == is_leader);
        let since = same.map_or_else(|| self.clock.now(), |list| list.since);
        Some(MemberList { voters, learners, is_leader, since, until })
    }
}
