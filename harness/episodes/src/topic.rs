//! The topics of the episodes that are about the life of a cluster in production instead of rounds: planned restarts, a member that leaves,
//! snapshots, short terms, a single node, new addresses, damaged files, stalled threads, leases under a stuck leader, two versions,
//! and the repeated faults that show leaks. `episode/topic.rs` draws their steps.
//!
//! Invariant: the topics of a strategy take turns and are not drawn, so a short hunt misses none of them by chance.

use std::time::Duration;

use stores::facts::{Addressing, Keeps};
use util::exit::Failure;

use super::grown::is_audited;
use super::leases::has_leases;
use super::optional_fault::OptionalFault;
use super::options::TopicOptions;
use super::strategy::Strategy;
use super::subject::{FaultSource, Subject, can_spare_a_node};

impl OptionalFault {
    /// Why a hunt of `subject` cannot draw this fault, or `None` if it can.
    fn obstacle(self, subject: &Subject) -> Option<&'static str> {
        let facts = subject.suite().system.facts();
        let has_minority = |nodes: &u16| can_spare_a_node(&facts, *nodes);
        if subject.faults != FaultSource::Patterns {
            Some("a suite brings its own faults. Hunt a store instead")
        } else if self == Self::StallThread {
            None
        } else if facts.keeps == Keeps::Nothing {
            Some("the store file says `keeps: nothing`, so no node is restarted")
        } else if self == Self::NewAddress {
            (facts.addressing == Addressing::Fixed).then_some(
                "give the members by host name, as in `members: \"{name}:7000\"`, and use no image",
            )
        } else {
            (!subject.sizes.iter().any(has_minority)).then_some(
                "only a minority is damaged, which needs at least 3 nodes in each role, and no shards",
            )
        }
    }
}

impl Subject {
    pub(super) fn can_remove_a_member_for_good(&self) -> bool {
        let mut system = self.suite().system.clone();
        system.nodes = self.sizes[0];
        can_spare_a_node(&system.facts(), system.nodes)
            && !self.upgrades()
            && self.store.read_steps("remove-member: { back: false }", &system).is_ok()
    }

    /// Whether the reducer may stall threads to bring a finding back. The bundled stores need `--with` for that, because their
    /// program is mostly the harness.
    pub fn allows_stalls(&self) -> bool {
        let is_left_out = self.without.iter().any(|name| name == OptionalFault::StallThread.name());
        let is_wanted = self.store.has_file() || self.with.contains(&OptionalFault::StallThread);
        self.faults == FaultSource::Patterns && is_wanted && !is_left_out
    }

    /// Lets some episodes draw these faults. Call it after the number of nodes is fixed.
    pub fn include(&mut self, faults: &[OptionalFault]) -> Result<(), Failure> {
        for fault in faults {
            if let Some(why) = fault.obstacle(self) {
                return Err(Failure::usage(format!("--with {} is not possible: {why}", fault.name())));
            }
        }
        self.with = faults.to_vec();
        Ok(())
    }
}

/// The topic of an episode.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EpisodeTopic {
    /// A stop of the whole cluster, and another planned restart or replacement.
    Restarts,
    /// A member leaves for good, and the others restart.
    LastingRemoval,
    /// A node is away until its return needs a snapshot.
    LongAbsence,
    /// A node that was away crashes at each file operation of the snapshot that it installs.
    CrashesInInstall,
    /// A leader that is cut off takes a burst of writes, and a snapshot follows.
    LongTail,
    /// A follower that lags elects a new leader, which is cut off before that follower has caught up.
    ShortTermsByPartitions,
    /// The same, but each node is away because it has crashed.
    ShortTermsByCrashes,
    /// The writes pause, and a node crashes in an action.
    CrashInAction,
    /// The only node of a cluster crashes.
    SingleNode,
    Fault(OptionalFault),
    /// A majority is upgraded and leads, and then a node with the old version takes over.
    MixedVersions,
    /// Many clients run transactions on few keys, without any fault.
    Contention,
    /// Clients renew leases while the leader is stuck for longer than their TTL.
    StuckLeader,
    /// The given number of elections in a row, without a restart.
    Elections(u32),
    /// The given number of cycles of any one fault.
    Cycles(u32),
}

impl EpisodeTopic {
    /// The topics of a strategy that this store can take, in the order of their turns.
    pub fn topics(strategy: Strategy, subject: &Subject) -> Vec<Self> {
        let facts = subject.suite().system.facts();
        let has_only_names = facts.addressing == Addressing::Names;
        let can_be_absent = is_audited(subject) && subject.sizes[0] > 2;
        let can_elect = subject.fails_over && can_spare_a_node(&facts, subject.sizes[0]);
        let can_fill = can_be_absent && subject.fails_over;
        let has_actions =
            is_audited(subject) && (facts.actions().next().is_some() || subject.takes_snapshots);
        let has_leases = subject.bases.iter().any(has_leases);
        let topics = match strategy {
            Strategy::Operations => vec![
                (Self::SingleNode, subject.allows_single_node),
                (Self::Restarts, true),
                (Self::StuckLeader, has_leases),
                (Self::CrashInAction, has_actions),
                (Self::LastingRemoval, subject.can_remove_a_member_for_good()),
                (Self::Fault(OptionalFault::NewAddress), has_only_names),
                (Self::SingleNode, subject.allows_single_node),
                (Self::Restarts, true),
                (Self::StuckLeader, has_leases),
                (Self::CrashInAction, has_actions),
            ],
            Strategy::Snapshots => vec![
                (Self::LongAbsence, can_be_absent),
                (Self::CrashesInInstall, can_fill && facts.keeps != Keeps::Nothing),
                (Self::LongTail, can_fill),
                (Self::LongAbsence, can_be_absent),
                (Self::LongTail, can_fill),
            ],
            Strategy::NewLeaders => vec![
                (Self::ShortTermsByPartitions, can_elect),
                (Self::ShortTermsByCrashes, can_elect && facts.keeps != Keeps::Nothing),
            ],
            Strategy::Transactions => vec![(Self::Contention, subject.has_transactions())],
            Strategy::Requested => {
                let can_upgrade = subject.old_version().is_some()
                    && facts.keeps != Keeps::Nothing
                    && !subject.without.iter().any(|name| name == "upgrade");
                subject
                    .with
                    .iter()
                    .map(|fault| (Self::Fault(*fault), true))
                    .chain([(Self::MixedVersions, can_upgrade)])
                    .collect()
            }
            _ => Vec::new(),
        };
        topics.into_iter().filter_map(|(topic, is_possible)| is_possible.then_some(topic)).collect()
    }

    /// The topic of the leak check with this number, if it fits into the time. Elections come first, because they involve every node
    /// and show leaks of all resources.
    pub fn from_leak_check(
        number: usize,
        subject: &Subject,
        time_left: Duration,
        options: &TopicOptions,
    ) -> Option<Self> {
        let is_first = number == 0;
        // An upgrade restarts every node.
        if subject.upgrades() {
            return None;
        }
        let cycle_seconds = options.cycle_failovers * subject.failover_ns as f64
            / 1e9
            / f64::from(subject.suite().system.speed);
        // A hunt that is to fail on leaks must look for them, however slow the store is.
        let seconds_max = if subject.fails_on_leaks { f64::INFINITY } else { options.leak_seconds_max };
        let seconds = time_left.as_secs_f64().min(seconds_max);
        let fits = |cycles: u32| f64::from(cycles) * cycle_seconds <= seconds;
        let wants_many = !is_first || subject.fails_on_leaks;
        let cycles =
            if wants_many && fits(options.many_cycles) { options.many_cycles } else { options.few_cycles };
        let is_first_long_one = number == 1 && cycles == options.many_cycles;
        let topic =
            if is_first || is_first_long_one { Self::Elections(cycles) } else { Self::Cycles(cycles) };
        fits(cycles).then_some(topic)
    }

    /// Whether an episode with this topic may write large values.
    /// The memory for large values would hide a leak. Under stalls, they would leave few calls,
    /// and they would slow filler writes down.
    pub(super) fn takes_large_values(self) -> bool {
        !self.looks_for_leaks()
            && !matches!(
                self,
                Self::Contention
                    | Self::Fault(OptionalFault::StallThread)
                    | Self::LongAbsence
                    | Self::CrashesInInstall
            )
    }

    pub fn looks_for_leaks(self) -> bool {
        matches!(self, Self::Elections(_) | Self::Cycles(_))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use nemesis::settings;
    use suite::{FaultUse, Suite};

    use super::*;
    use crate::episode::{self, Guide};
    use crate::options::SearchOptions;
    use crate::value_sizes::ValueRange;

    fn subject(store: &str) -> Subject {
        Subject {
            failover_ns: 1_000_000_000,
            ..Subject::from_store(store, &[], &suite::vocabulary()).unwrap()
        }
    }

    #[test]
    fn a_finding_of_a_store_file_gets_stalls_unless_they_are_left_out() {
        let mut etcd = subject("etcd-gateway");
        assert!(etcd.allows_stalls());
        etcd.leave_out(&["stall-thread".to_owned()]).unwrap();
        assert!(!etcd.allows_stalls() && !subject("raftkv").allows_stalls());
    }

    fn drawn(subject: &Subject, topic: EpisodeTopic, seed: u64) -> Suite {
        let guide = Guide { topic: Some(topic), ..Guide::default() };
        episode::draw(subject, seed, &guide, &SearchOptions::TUNED).unwrap().unwrap().suite
    }

    fn faults(suite: &Suite) -> Vec<&FaultUse> {
        suite.faults.iter().flat_map(|plan| plan.uses()).collect()
    }

    #[test]
    fn a_hunt_that_fails_on_leaks_begins_with_the_long_check_even_for_a_slow_store() {
        let many = SearchOptions::TUNED.topics.many_cycles;
        let slow = Subject { failover_ns: 7_000_000_000, ..subject("nats") };
        let first = |subject: &Subject| {
            EpisodeTopic::from_leak_check(0, subject, Duration::from_secs(3600), &SearchOptions::TUNED.topics)
        };
        assert_eq!(first(&slow), None);
        assert_eq!(first(&Subject { fails_on_leaks: true, ..slow }), Some(EpisodeTopic::Elections(many)));
    }

    #[test]
    fn short_terms_keep_to_one_way_of_losing_a_node_and_need_no_events() {
        for store in ["zookeeper", "hashicorp-raft", "nats"] {
            let subject = Subject { fails_over: true, ..subject(store) };
            let topics = EpisodeTopic::topics(Strategy::NewLeaders, &subject);
            assert_eq!(topics.len(), 2, "{store}");
            for (seed, topic) in (0..6).zip(topics.into_iter().cycle()) {
                let suite = drawn(&subject, topic, seed);
                let count = |fault: &str| faults(&suite).iter().filter(|used| used.fault == fault).count();
                let crashes = count("kill") + count("power-failure");
                let expected = if topic == EpisodeTopic::ShortTermsByPartitions { (9, 0) } else { (0, 12) };
                assert_eq!((count("partition"), crashes), expected, "{store}: {suite:?}");
            }
        }
    }

    #[test]
    fn a_request_that_cannot_be_met_is_refused() {
        let mut subject = subject("dqlite");
        let refusal = subject.include(&[OptionalFault::NewAddress]).unwrap_err().message;
        assert!(refusal.contains("by host name"), "{refusal}");
        subject.include(&[OptionalFault::BitRot, OptionalFault::LostFiles]).unwrap();
        assert!(
            EpisodeTopic::topics(Strategy::Requested, &subject)
                .contains(&EpisodeTopic::Fault(OptionalFault::LostFiles))
        );
        subject.fix_nodes(2);
        assert!(subject.include(&[OptionalFault::BitRot]).unwrap_err().message.contains("minority"));
    }

    #[test]
    fn one_node_is_damaged_and_only_the_answers_to_clients_are_judged() {
        let subject = subject("raftkv");
        for (seed, fault) in (0..6).zip([OptionalFault::BitRot, OptionalFault::LostFiles].into_iter().cycle())
        {
            let suite = drawn(&subject, EpisodeTopic::Fault(fault), seed);
            assert_eq!(OptionalFault::damage_in(&suite), Some(fault));
            let damage = faults(&suite).into_iter().filter(|used| used.fault == "data-damage");
            let targets: BTreeSet<&str> =
                damage.map(|used| settings::text(&used.settings, "target").unwrap()).collect();
            assert!(matches!(Vec::from_iter(targets)[..], [node] if node.starts_with('n')), "{suite:?}");
            assert!(suite.checks.iter().all(|used| used.check != "vote-once") && !suite.checks.is_empty());
        }
    }

    #[test]
    fn planned_stops_end_with_a_kill_and_leak_cycles_have_one_fault_and_small_values() {
        let value_range = ValueRange { largest_bytes: 1 << 20, has_empty: true };
        let subject = Subject { value_range, ..subject("etcd-gateway") };
        for seed in 0..20 {
            let restarts = drawn(&subject, EpisodeTopic::Restarts, seed);
            let stops: Vec<_> = faults(&restarts).into_iter().filter(|used| used.fault == "stop").collect();
            assert!(!stops.is_empty(), "{restarts:?}");
            assert!(stops.iter().all(|used| settings::text(&used.settings, "then") == Ok("kill")));
            let cycles = drawn(&subject, EpisodeTopic::Cycles(30), seed);
            assert_eq!((faults(&cycles).len(), cycles.faults.as_ref().unwrap().repeat), (1, 30));
            assert_eq!(ValueRange::from_suite(&cycles), ValueRange::default());
        }
    }
}
