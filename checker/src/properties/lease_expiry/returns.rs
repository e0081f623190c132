//! Finds a key that is back after a read has found it expired.
//!
//! A node that lags may not have the grant yet, or may still have the key. So each of the two reads counts only if its node is known
//! to have caught up. A renewal may write the key again, so none may be on its way. A refused renewal does not count as an expiry,
//! because stores such as etcd refuse renewals before they commit the removal of the key.

use std::collections::BTreeMap;

use vocabulary::lease::{self, GRANT};

use super::{LeaseCalls, answered_at, finds_it_gone, finds_the_key, seconds, violated};
use crate::history::{Key, Operation};
use crate::properties::by_key::precedes;
use crate::properties::{Disturbances, Run};
use crate::verdict::{LeaseViolation, Verdict};

pub(super) struct Returns<'h> {
    disturbances: &'h Disturbances,
    /// The grants that each node has acknowledged, in the order of their invocations.
    grants: BTreeMap<Option<&'h str>, Vec<Operation<'h>>>,
    /// Whether the store may answer from an old state at any node, or has been seen to.
    has_stale_reads: bool,
    /// The first key that came back. `proven` has the first return that no lagging node explains.
    returned: Option<Key>,
    proven: Option<Verdict>,
}

impl<'h> Returns<'h> {
    pub(super) fn new(run: &Run<'h>) -> Self {
        let mut grants: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for call in
            run.history.operations().filter(|call| call.op.name() == GRANT && call.acknowledged().is_some())
        {
            grants.entry(call.node).or_default().push(call);
        }
        Self {
            disturbances: run.disturbances,
            grants,
            has_stale_reads: run.disturbances.allows_stale_reads,
            returned: None,
            proven: None,
        }
    }

    pub(super) fn add(&mut self, calls: &LeaseCalls<'_>, resolution_ns: u64) {
        let LeaseCalls { lease, grant, later } = calls;
        let clocks_right_until = self.disturbances.first_clock_fault.unwrap_or(u64::MAX);
        let is_judged = |call: &&Operation<'_>| answered_at(call).is_some_and(|at| at < clocks_right_until);
        let sightings: Vec<_> = later.iter().filter(|call| finds_the_key(call)).filter(is_judged).collect();
        // A lease that is no longer than the resolution has no shortest life.
        let life_ns = lease::shortest_life_ns(lease.ttl_ns(), resolution_ns).max(lease.ttl_ns() / 2);
        for gone in
            later.iter().filter(|call| call.op.is_read() && finds_it_gone(call) && precedes(grant, call))
        {
            for seen in sightings.iter().filter(|seen| precedes(gone, seen)) {
                let mut renewals = later
                    .iter()
                    .filter(|call| !call.op.is_read() && !finds_it_gone(call) && !precedes(seen, call));
                let promise = renewals.clone().next_back().unwrap_or(grant);
                if !renewals.all(|renewal| precedes(renewal, gone)) {
                    break;
                }
                if answered_at(gone) < Some(promise.invoked.time.saturating_add(life_ns)) {
                    self.has_stale_reads = true;
                    break;
                }
                self.returned.get_or_insert_with(|| lease.key.clone());
                if self.proven.is_some() {
                    return;
                }
                let had_the_key = sightings.iter().any(|read| read.node == gone.node && precedes(read, gone));
                if (had_the_key || self.has_caught_up(gone, grant)) && self.has_caught_up(seen, gone) {
                    let summary = format!(
                        "{} came back after it had expired: a read found no key, and another read found the key {} later, \
                         although nobody had granted or renewed the lease in between",
                        lease.key,
                        seconds(seen.invoked.time.saturating_sub(gone.invoked.time))
                    );
                    self.proven =
                        Some(violated(LeaseViolation::CameBack, summary.into(), [grant, gone, seen]));
                }
            }
        }
    }

    /// Whether the node of a read has answered the earlier call too, leads, or has granted a lease between the two.
    fn has_caught_up(&self, read: &Operation<'_>, earlier: &Operation<'_>) -> bool {
        let leader = self.disturbances.leaders.range(..=read.invoked.time).next_back();
        let grants = self.grants.get(&read.node).map_or(&[][..], Vec::as_slice);
        let since = &grants[grants.partition_point(|grant| !precedes(earlier, grant))..];
        read.node == earlier.node
            || leader.is_some_and(|(_, leader)| read.node == Some(leader.as_str()))
            || since.iter().take_while(|grant| !precedes(read, grant)).any(|grant| precedes(grant, read))
    }

    pub(super) fn violation(&self) -> Option<Verdict> {
        self.proven.clone().filter(|_| !self.has_stale_reads)
    }

    /// The note for a key that came back in a run without a violation.
    pub(super) fn doubt(&self) -> Option<String> {
        let key = self.returned.as_ref()?;
        Some(format!(
            "not checked: whether expired leases stay gone. A read found {key} after another had found no key, but one of \
             them may have been stale"
        ))
    }
}
