//! Counts what one episode has tested.

use judge::{AuditCoverage, Covered, Exercised, Feature};
use suite::{FaultPlan, FaultUse, NotTested, Suite};

use super::{Entry, Scope, Topic, id};
use crate::optional_fault::OptionalFault;
use crate::situations::Situation;
use crate::situations::observed::Reached;
use crate::value_sizes::ValueRange;

/// A cluster that begins with this many keys has "thousands".
const MANY_KEYS_MIN: u64 = 1000;

/// Whether an episode has tested one of its workloads. Of several, one may have had too few calls for its checks.
fn has_verdict(kind: &str, suite: &Suite, exercised: &Exercised) -> bool {
    let is_judged = |check: &&str| exercised.checks.contains_key(*check);
    suite.workload.also.is_empty()
        || workloads::find(kind).is_some_and(|kind| kind.checks.iter().any(is_judged))
}

impl Scope {
    /// Adds an episode that has passed, with the proof that it has tested something.
    pub fn add_pass(&mut self, suite: &Suite, exercised: &Exercised, _: &Covered) {
        self.add_episode(suite, exercised);
    }

    /// Adds an episode with a violation, which is its own proof.
    pub fn add_failure(&mut self, suite: &Suite, exercised: &Exercised) {
        self.add_episode(suite, exercised);
    }

    /// Adds the pairs of an episode that counts. Only they tell one action from another, and failing reads from failing writes.
    pub fn add_pairs(&mut self, reached: &Reached) {
        for pair in reached.pairs.iter().filter(|pair| pair.situation != Situation::Other) {
            self.count(Topic::Situations, pair.situation.id(), 1);
        }
        for name in reached.faults.iter().filter(|name| nemesis::faults::find(name).is_none()) {
            self.count(Topic::Faults, name, 1);
        }
        for (name, why) in &reached.refused_actions {
            self.leave_out(Topic::Faults, name, NotTested::NoEffect { why: why.clone() });
        }
    }

    /// Adds only the faults of a run with a verdict.
    pub fn add_faults(&mut self, suite: &Suite, exercised: &Exercised) {
        let damage = OptionalFault::damage_in(suite);
        for (kind, count) in exercised.struck.iter().filter(|(kind, _)| *kind != nemesis::traits::ACTION) {
            let name = match damage {
                Some(fault) if kind == OptionalFault::DAMAGING_FAULT => fault.name(),
                _ => kind,
            };
            self.count(Topic::Faults, name, *count);
        }
    }

    pub(super) fn add_application(&mut self, exercised: &Exercised) {
        for (part, is_tested) in [
            (Feature::OwnLoad, exercised.checks.contains_key(judge::LOAD)),
            (Feature::OwnInvariants, exercised.checks.contains_key(judge::INVARIANTS)),
            (Feature::RetryingClients, exercised.clients.retries > Some(0)),
        ] {
            if is_tested {
                self.count(Topic::Workloads, &id(part), 1);
            }
        }
    }

    fn add_episode(&mut self, suite: &Suite, exercised: &Exercised) {
        for kind in suite.workload.kinds().filter(|kind| has_verdict(kind, suite, exercised)) {
            self.count(Topic::Workloads, kind, 1);
        }
        self.add_application(exercised);
        self.count(Topic::Clusters, &suite.system.nodes.to_string(), 1);
        self.add_faults(suite, exercised);
        let is_strict =
            |used: &FaultUse| nemesis::settings::text(&used.settings, "directories") == Ok("strict");
        if suite
            .faults
            .iter()
            .flat_map(FaultPlan::uses)
            .any(|used| is_strict(used) && exercised.struck.contains_key(&used.fault))
        {
            self.count(Topic::Data, &id(Feature::UnsyncedNames), 1);
        }
        let values = ValueRange::from_suite(suite);
        if exercised.clients.value_bytes_max > 0 {
            self.count(Topic::Data, &id(Feature::LargeValues), 1);
            self.value_bytes_max = self.value_bytes_max.max(values.largest_bytes);
        }
        if values.has_empty {
            self.count(Topic::Data, &id(Feature::EmptyValues), 1);
        }
        if let Some(audit) = &exercised.audit {
            self.add_audit(audit);
        }
        for resource in exercised.leaks.iter().flat_map(|leaks| &leaks.checked) {
            self.count(Topic::Leaks, &id(resource), 1);
        }
    }

    fn add_audit(&mut self, audit: &AuditCoverage) {
        for (name, is_tested) in [
            (Feature::ManyKeys, audit.keys_at_start >= MANY_KEYS_MIN),
            (Feature::EarlierFiles, audit.earlier_runs > 0),
            (Feature::DeletedKeys, audit.deleted > 0),
            (Feature::FewerMembers, audit.member_lists > 0),
        ] {
            if is_tested {
                self.count(Topic::Data, &id(name), 1);
            }
        }
        if audit.skips_members {
            let reason = NotTested::Undecided { why: judge::WHY_NO_MEMBER_LISTS.to_owned() };
            self.leave_out(
                Topic::Data,
                &id(Feature::MembersAfterRestore),
                Entry::bilingual("恢复备份可能带回备份时或首次启动时的成员", reason),
            );
        }
        for method in audit.audited.values() {
            self.count(Topic::Replicas, &id(method), 1);
        }
        for gap in audit.unaudited.values() {
            *self.unaudited.entry(id(gap)).or_default() += 1;
        }
    }
}
