//! Fits the steps `fill`, `burst` and `pause-writes` to a store, and draws the episodes that are built around them.
//!
//! Invariant: these steps need the audit. For a store without one they expand to nothing, so every other episode can still be drawn.

use checker::params::Param;
use events::moment::Moment;
use nemesis::traits::{CRASH_AT, timed_fault};
use rand::SeedableRng;
use rand::seq::SliceRandom;
use rand_chacha::ChaCha12Rng;
use rundir::CrashEffect;
use suite::{AuditUse, FaultPlan, FaultStep, Suite, WritesStep};

use super::{Draft, Guide, action_step};
use crate::fault_patterns::{WITHIN_FAILOVERS, round};
use crate::grown::is_audited;
use crate::options::SearchOptions;
use crate::subject::Subject;

/// A name of the grammar with the alternatives that replace those of `fault_patterns.yaml`.
type Alternatives = (&'static str, Vec<String>);

/// The suite that keeps a node away once for each of these numbers of writes, to see after which of them it installs a snapshot.
pub fn snapshot_probe(subject: &Subject, amounts: &[u64]) -> Option<Suite> {
    let options = &SearchOptions::TUNED;
    let random = ChaCha12Rng::seed_from_u64(0);
    let mut draft =
        Draft::new(subject, subject.measuring_suite(1), &options.episode, &subject.without, random);
    let mut steps = Vec::new();
    for &writes in amounts {
        let own = vec![("fill", vec![draft.fill_of(writes)])];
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
            return vec![("fill", nothing()), ("burst", nothing()), ("last-write", nothing())];
        }
        let least = self.subject.snapshot_writes.unwrap_or(0);
        let amounts = self.options.fill_writes.iter().map(|writes| least.max(*writes));
        let mut own = vec![("fill", amounts.map(|writes| self.fill_of(writes)).collect())];
        if !self.subject.moments().any(|moment| moment == Moment::Install) {
            own.push(("until-installed", vec!["wait: 1T".to_owned()]));
        }
        own
    }

    /// A fill, and a snapshot at the nodes that have its writes, if the store takes one on request.
    fn fill_of(&self, writes: u64) -> String {
        let seconds = (writes as f64 / self.options.fill_rate_min).max(self.options.fill_seconds_min);
        let within = units::duration_text(round(seconds * 1e9 * f64::from(self.suite.system.speed)));
        let snapshot = if self.takes_snapshots() { "$snapshot-of-the-others" } else { "" };
        format!("fill: {{ writes: {writes}, within: {within} }}; {snapshot}")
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

    /// A node stays away until it needs a snapshot, and then the cluster depends on it.
    pub(super) fn of_absence(&mut self) -> Option<Vec<FaultStep>> {
        self.expand_round("$long-absence", "neighbour", "").map(suite::without_idle_heals)
    }

    /// A leader that is cut off takes a burst of writes, and a snapshot has to deal with that tail.
    pub(super) fn of_long_tail(&mut self) -> Option<Vec<FaultStep>> {
        self.expand_round("$long-tail", "actor", "").map(suite::without_idle_heals)
    }

    /// A node crashes at one file operation after another while it installs a snapshot.
    pub(super) fn of_crashes_in_install(&mut self, guide: &Guide) -> Option<Vec<FaultStep>> {
        self.with_crash_points("$crashes-in-install", Vec::new(), guide)
    }

    /// The writes pause, so that a crash hits the file operations of an action, and no later write hides what that has left.
    pub(super) fn of_crash_in_action(&mut self, guide: &Guide) -> Option<Vec<FaultStep>> {
        let mut actions = Vec::from_iter(self.allowed_actions().map(|action| action_step(action, "actor")));
        let every_action =
            actions.iter().map(|action| format!("{action}; wait: 0.3T")).collect::<Vec<_>>().join("; ");
        if actions.is_empty() && self.takes_snapshots() {
            actions.push("take-snapshot: { target: actor }".to_owned());
        }
        // The actions take turns, so that one episode misses none of a few.
        actions.shuffle(&mut self.random);
        let mut steps = Vec::new();
        for action in actions.iter().cycle().take(self.options.turns as usize) {
            let own =
                vec![("store-action", vec![action.clone()]), ("every-action", vec![every_action.clone()])];
            steps.extend(self.with_crash_points("$crash-in-action", own, guide)?);
        }
        (!steps.is_empty()).then_some(steps)
    }

    /// Expands a text with `crash-at`. Its `point: any` leaves out the points of known findings.
    fn with_crash_points(
        &mut self,
        text: &str,
        mut own: Vec<Alternatives>,
        guide: &Guide,
    ) -> Option<Vec<FaultStep>> {
        let effects = [CrashEffect::Kill, CrashEffect::Kill, CrashEffect::PowerFailure].into_iter();
        let allowed = effects.filter(|effect| !self.banned.contains(&timed_fault(*effect)));
        own.push(("crash-effect", allowed.map(|effect| effect.word().to_owned()).collect()));
        let mut steps = self.expand_with(text, own, usize::MAX)?;
        // The name of a point may have the signs of the grammar, so it cannot be a part of the text.
        let Some(points) = &guide.points_without_findings else { return Some(steps) };
        for step in &mut steps {
            if let FaultStep::Fault(used) = step
                && used.fault == CRASH_AT
                && nemesis::settings::words(&used.settings, "point").is_ok_and(|words| words == ["any"])
            {
                let list = Param::List(points.iter().cloned().map(Param::Text).collect());
                used.settings.0.insert("point".to_owned(), list);
            }
        }
        Some(steps)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::episode::{self, Episode};
    use crate::topic::EpisodeTopic;

    fn subject(store: &str) -> Subject {
        let subject = Subject::from_store(store, &[], &suite::vocabulary()).unwrap();
        Subject { failover_ns: 1_000_000_000, fails_over: true, ..subject }
    }

    fn drawn(subject: &Subject, seed: u64, guide: &Guide) -> Episode {
        episode::draw(subject, seed, guide, &SearchOptions::TUNED).unwrap().unwrap()
    }

    fn about(topic: EpisodeTopic) -> Guide {
        Guide { topic: Some(topic), ..Guide::default() }
    }

    #[test]
    fn each_workload_gets_an_absence_with_the_measured_writes_and_the_time_for_them() {
        let etcd = Subject { snapshot_writes: Some(6400), ..subject("etcd-gateway") };
        for (seed, kind) in (0..).zip(etcd.workload_kinds()) {
            let guide = Guide { workload: Some(kind.to_owned()), ..about(EpisodeTopic::LongAbsence) };
            let Episode { suite, text } = drawn(&etcd, seed, &guide);
            let Some(WritesStep::Fill { writes, within_ns }) = suite.writes_steps().next() else {
                panic!("{text}")
            };
            assert_eq!((suite.workload.kind.as_str(), writes), (kind, 6400));
            assert!(suite.duration_ns > within_ns && text.contains("after: install"), "{text}");
        }
    }

    #[test]
    fn a_store_that_reports_no_leader_gets_absences_too() {
        let file = "name: kv\nstart: kv {data}\nclient: { port: 1, read: { get: '/{key}' }, write: { put: '/{key}', body: '{value}' } }\n";
        let description = suite::read_store("kv.yaml", file.as_bytes(), "/".as_ref()).unwrap();
        let vocabulary = suite::with_store(suite::vocabulary(), "kv.yaml", description);
        let kv = Subject {
            failover_ns: 1_000_000_000,
            ..Subject::from_store("kv.yaml", &[], &vocabulary).unwrap()
        };
        let topics = EpisodeTopic::topics(crate::strategy::Strategy::Snapshots, &kv);
        assert_eq!(drawn(&kv, 1, &about(topics[0])).suite.writes_steps().count(), 1);
    }

    #[test]
    fn a_long_tail_has_its_burst_directly_after_the_cut() {
        for seed in 0..10 {
            let Episode { suite, text } =
                drawn(&subject("hashicorp-raft"), seed, &about(EpisodeTopic::LongTail));
            let steps = suite.faults.unwrap().steps;
            let cut = steps.iter().position(|step| step.fault().is_some()).unwrap();
            assert!(matches!(steps[cut + 1], FaultStep::Writes(WritesStep::Burst { .. })), "{text}");
        }
    }

    #[test]
    fn crashes_keep_to_the_allowed_faults_and_points() {
        for (seed, topic) in
            (0..8).zip([EpisodeTopic::CrashInAction, EpisodeTopic::CrashesInInstall].iter().cycle())
        {
            let guide = Guide {
                banned: vec!["kill".to_owned()],
                points_without_findings: Some(vec!["write $SYS/<T".to_owned()]),
                ..about(*topic)
            };
            let Episode { suite, text } = drawn(&subject("etcd-gateway"), seed, &guide);
            let plan = suite.faults.unwrap();
            let crashes = Vec::from_iter(plan.uses().filter(|used| used.fault == CRASH_AT));
            assert!(!crashes.is_empty() && plan.writes().next().is_some(), "{text}");
            for crash in crashes {
                assert_eq!(nemesis::settings::text(&crash.settings, "how"), Ok("power-failure"));
                let points = nemesis::settings::words(&crash.settings, "point").unwrap();
                assert!(points == ["write $SYS/<T"] || points == ["rename"], "{text}");
            }
        }
    }

    #[test]
    fn each_allowed_action_is_interrupted_in_one_episode() {
        let interrupted = |banned: &[&str], seed| {
            let banned = Vec::from_iter(banned.iter().map(|name| (*name).to_owned()));
            let guide = Guide { banned, ..about(EpisodeTopic::CrashInAction) };
            let steps = drawn(&subject("etcd-gateway"), seed, &guide).suite.faults.unwrap().steps;
            let mut names = BTreeSet::new();
            for pair in steps.windows(2) {
                if let (Some(crash), Some(action)) = (pair[0].fault(), pair[1].fault())
                    && crash.fault == CRASH_AT
                {
                    names.insert(nemesis::settings::text(&action.settings, "name").unwrap().to_owned());
                }
            }
            Vec::from_iter(names)
        };
        for seed in 0..5 {
            assert_eq!(interrupted(&[], seed), ["compact", "defragment"]);
            assert_eq!(interrupted(&["compact"], seed), ["defragment"]);
        }
    }

    #[test]
    fn the_probe_has_one_absence_for_each_amount() {
        let etcd = subject("etcd-gateway");
        let suite = Episode::new(&snapshot_probe(&etcd, &[100, 400]).unwrap(), &etcd).unwrap().suite;
        assert_eq!(Vec::from_iter(suite.writes_steps().map(WritesStep::writes)), [100, 400]);
    }
}
