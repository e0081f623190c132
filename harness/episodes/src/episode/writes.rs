//! Fits the steps `fill`, `burst` and `pause-writes` to a store.
//!
//! Invariant: these steps need the audit. For a store without one they expand to nothing, so every other episode can still be drawn.

use events::moment::Moment;
use rand::SeedableRng;
use rand_chacha::ChaCha12Rng;
use suite::{AuditUse, FaultPlan, Suite, WritesStep};

use super::Draft;
use crate::fault_patterns::{WITHIN_FAILOVERS, round};
use crate::grown::is_audited;
use crate::options::SearchOptions;
use crate::subject::Subject;

/// A name of the grammar with the alternatives that replace those of `fault_patterns.yaml`.
type Alternatives = (&'static str, Vec<String>);

/// The suite that keeps a node away once for each of these numbers of writes, to see after which of them it installs a snapshot.
pub fn snapshot_probe(subject: &Subject, amounts: &[u64], restarts_peers: bool) -> Option<Suite> {
    let options = &SearchOptions::TUNED;
    let random = ChaCha12Rng::seed_from_u64(0);
    let mut draft =
        Draft::new(subject, subject.measuring_suite(1), &options.episode, &subject.without, random);
    // A store that waits for its operator after the loss of a majority would not go on.
    if restarts_peers && draft.facts.has_repair {
        return None;
    }
    let mut steps = Vec::new();
    for &writes in amounts {
        let own = vec![("fill", vec![draft.fill_of(writes, restarts_peers)])];
        steps.extend(draft.expand_with("$measured-absence", own, usize::MAX)?);
    }
    // A node that was away for long may need several timeouts until it tries to connect again.
    let within_ns = draft.failovers(2.0 * WITHIN_FAILOVERS as f64);
    let plan = FaultPlan { within_ns: Some(within_ns), ..FaultPlan::of_steps(steps) };
    draft.suite.duration_ns = 2 * within_ns * amounts.len() as u64;
    draft.add_time_of_fills(&plan);
    let reads = options.audit.reads_min;
    let audit = AuditUse { keys: options.audit.keys, rate: 1.0, reads, pauses: 0, within_ns, from: None };
    Some(Suite { faults: Some(plan), audit: Some(audit), ..draft.suite })
}

impl Draft<'_> {
    /// What the store has for the names of the grammar that add writes or pause them.
    pub(super) fn writes_alternatives(&self) -> Vec<Alternatives> {
        let nothing = || vec![String::new()];
        if !is_audited(self.subject) {
            return vec![("fill", nothing()), ("burst", nothing()), ("before-action", nothing())];
        }
        let Subject { snapshot_writes, snapshot_writes_with_restart, .. } = *self.subject;
        let fill = |writes: &u64| self.fill_of(snapshot_writes.unwrap_or(0).max(*writes), false);
        let mut own = vec![("fill", self.options.fill_writes.iter().map(fill).collect())];
        // A finding would seem to need that restart, so only the table has it, which needs many installs.
        if let Some(writes) = snapshot_writes_with_restart.filter(|_| !self.banned.contains(&"kill")) {
            own.push(("quick-fill", vec![self.fill_of(writes, true)]));
        }
        if !self.subject.moments().any(|moment| moment == Moment::Install) {
            own.push(("until-installed", vec!["wait: 1T".to_owned()]));
        }
        own
    }

    /// A fill, and what makes the nodes that have its writes give up their logs.
    fn fill_of(&self, writes: u64, restarts_peers: bool) -> String {
        let seconds = (writes as f64 / self.options.fill_rate_min).max(self.options.fill_seconds_min);
        let within = units::duration_text(round(seconds * 1e9 * f64::from(self.suite.system.speed)));
        let then = match restarts_peers {
            true => "$restart-of-peers",
            false if self.takes_snapshots() => "$snapshot-of-peers",
            false => "",
        };
        format!("fill: {{ writes: {writes}, within: {within} }}; {then}")
    }

    fn takes_snapshots(&self) -> bool {
        self.subject.takes_snapshots && !self.banned.contains(&"take-snapshot")
    }

    /// Lengthens the episode by the time that its fills may take. The steps end it as soon as they are done.
    pub(super) fn add_time_of_fills(&mut self, plan: &FaultPlan) {
        for step in plan.writes() {
            if let WritesStep::Fill { within_ns, .. } = step {
                self.suite.duration_ns += within_ns * u64::from(plan.repeat);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use suite::FaultStep;

    use super::*;
    use crate::episode::{self, Episode, Guide};
    use crate::situations::{Pair, Situation};
    use crate::topic::EpisodeTopic;

    fn subject(store: &str) -> Subject {
        let subject = Subject::from_store(store, &[], &suite::registry()).unwrap();
        Subject { failover_ns: 1_000_000_000, fails_over: true, ..subject }
    }

    fn drawn(subject: &Subject, seed: u64, guide: &Guide) -> Episode {
        episode::draw(subject, seed, guide, &SearchOptions::TUNED).unwrap().unwrap()
    }

    #[test]
    fn a_round_with_an_install_gets_the_measured_writes_and_the_time_for_them() {
        let etcd = Subject {
            snapshot_writes: Some(6400),
            snapshot_writes_with_restart: Some(400),
            ..subject("etcd-gateway")
        };
        let rounds = vec![Pair { situation: Situation::InstalledSnapshot, fault: "pause".to_owned() }];
        let Episode { suite, text } = drawn(&etcd, 1, &Guide { rounds, ..Guide::default() });
        let Some(WritesStep::Fill { writes: 6400, within_ns }) = suite.writes_steps().next() else {
            panic!("{text}")
        };
        assert!(suite.duration_ns > within_ns && text.contains("after: install"), "{text}");
    }

    #[test]
    fn a_long_tail_has_its_burst_directly_after_the_cut() {
        let guide = Guide { topic: Some(EpisodeTopic::named("long-tail")), ..Guide::default() };
        for seed in 0..10 {
            let Episode { suite, text } = drawn(&subject("hashicorp-raft"), seed, &guide);
            let steps = suite.faults.unwrap().steps;
            let cut = steps.iter().position(|step| step.fault().is_some()).unwrap();
            assert!(matches!(steps[cut + 1], FaultStep::Writes(WritesStep::Burst { .. })), "{text}");
        }
    }

    #[test]
    fn the_probe_has_one_absence_for_each_amount() {
        let etcd = subject("etcd-gateway");
        for (restarts_peers, kills) in [(false, 0), (true, 2)] {
            let probe = snapshot_probe(&etcd, &[100, 400], restarts_peers).unwrap();
            let Episode { suite, text } = Episode::new(&probe, &etcd).unwrap();
            assert_eq!(Vec::from_iter(suite.writes_steps().map(WritesStep::writes)), [100, 400]);
            assert_eq!(text.matches("- kill").count(), kills, "{text}");
        }
    }
}
