//! Decides which episodes are about the life of a cluster in production instead of rounds: planned restarts, a member that leaves,
//! new addresses, damaged files, stalled threads, leases under a stuck leader, reads at a deposed one, and the repeated faults that show leaks.
//! `episode/maintenance.rs` draws their steps.
//!
//! Invariant: they take turns by the number of the episode and not by chance, so a short hunt has the common ones too.

use std::time::Duration;

use stores::facts::{Addressing, Keeps};
use util::exit::Failure;

use super::leases::has_leases;
use super::optional_fault::OptionalFault;
use super::options::MaintenanceOptions;
use super::subject::{FaultSource, Subject, can_spare_a_node};

impl OptionalFault {
    /// Why this hunt cannot draw it.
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

    /// Whether episodes may stall threads. The bundled stores need `--with`, because their program is mostly the harness.
    pub fn draws_stalls(&self) -> bool {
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
pub enum Maintenance {
    /// A stop of the whole cluster, and another planned restart or replacement.
    Restarts,
    /// A member leaves for good, and the others restart.
    LastingRemoval,
    Fault(OptionalFault),
    /// Clients renew leases while the leader is stuck for longer than their TTL.
    StuckLeader,
    /// Clients read at a leader that cannot know yet that it was replaced.
    DeposedLeader,
    /// This many elections in a row, without a restart.
    Elections(u32),
    /// This many cycles of any one fault.
    Cycles(u32),
}

impl Maintenance {
    /// The topic of the drawn episode of this number. `None` if it gets rounds, fault patterns or crash points.
    pub fn of_episode(
        number: u64,
        subject: &Subject,
        time_left: Duration,
        options: &MaintenanceOptions,
    ) -> Option<Self> {
        if subject.faults != FaultSource::Patterns {
            return None;
        }
        if let Some(topic) = Self::of_leak_check(number, subject, time_left, options) {
            return Some(topic);
        }
        if options.requested_stalls.includes(number) && subject.with.contains(&OptionalFault::StallThread) {
            return Some(Self::Fault(OptionalFault::StallThread));
        }
        if options.requested.includes(number) && !subject.with.is_empty() {
            let turn = number / options.requested.every % subject.with.len() as u64;
            return Some(Self::Fault(subject.with[turn as usize]));
        }
        if options.restarts.includes(number) {
            return Some(Self::Restarts);
        }
        if options.lasting_removal.includes(number) && subject.can_remove_a_member_for_good() {
            return Some(Self::LastingRemoval);
        }
        if options.stuck_leader.includes(number) && subject.bases.iter().any(has_leases) {
            return Some(Self::StuckLeader);
        }
        if options.deposed_leader.includes(number) && subject.fails_over {
            return Some(Self::DeposedLeader);
        }
        let has_only_names = subject.suite().system.facts().addressing == Addressing::Names;
        if has_only_names && options.new_address.includes(number) {
            return Some(Self::Fault(OptionalFault::NewAddress));
        }
        (options.stalls.includes(number) && subject.draws_stalls())
            .then_some(Self::Fault(OptionalFault::StallThread))
    }

    /// Elections come first, because they involve every node and show leaks of all resources.
    fn of_leak_check(
        number: u64,
        subject: &Subject,
        time_left: Duration,
        options: &MaintenanceOptions,
    ) -> Option<Self> {
        let is_first = number == options.first_leak_check;
        // An upgrade restarts every node.
        if !(is_first || options.leaks.includes(number)) || subject.upgrades() {
            return None;
        }
        let cycle_seconds = options.cycle_failovers * subject.failover_ns as f64
            / 1e9
            / f64::from(subject.suite().system.speed);
        // A hunt that is to fail on leaks must look for them, however slow the store is.
        let seconds_max = if subject.fails_on_leaks { f64::INFINITY } else { options.leak_seconds_max };
        let seconds = (time_left.as_secs_f64() * options.leak_time_share).min(seconds_max);
        let fits = |cycles: u32| f64::from(cycles) * cycle_seconds <= seconds;
        let wants_many = !is_first || subject.fails_on_leaks;
        let cycles =
            if wants_many && fits(options.many_cycles) { options.many_cycles } else { options.few_cycles };
        let is_first_long_one = number == options.leaks.first && cycles == options.many_cycles;
        let topic =
            if is_first || is_first_long_one { Self::Elections(cycles) } else { Self::Cycles(cycles) };
        fits(cycles).then_some(topic)
    }

    /// The memory for large values would hide a leak, and they would block a congested link. Under stalls, they would leave few calls.
    pub(super) fn takes_large_values(self) -> bool {
        !self.looks_for_leaks()
            && !matches!(self, Self::DeposedLeader | Self::Fault(OptionalFault::StallThread))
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
    use crate::grown::{Reuse, Start};
    use crate::options::SearchOptions;
    use crate::value_sizes::ValueRange;

    fn subject(store: &str) -> Subject {
        Subject { failover_ns: 1_000_000_000, ..Subject::of_store(store, &[], &suite::vocabulary()).unwrap() }
    }

    fn topics(subject: &Subject, seconds: u64) -> Vec<Maintenance> {
        let options = &SearchOptions::TUNED.maintenance;
        let topic = |number| Maintenance::of_episode(number, subject, Duration::from_secs(seconds), options);
        (0..100).filter_map(topic).filter(|topic| *topic != STALLS).collect()
    }

    const STALLS: Maintenance = Maintenance::Fault(OptionalFault::StallThread);

    #[test]
    fn a_store_file_gets_stalls_unless_they_are_left_out() {
        let options = &SearchOptions::TUNED.maintenance;
        let count = |subject: &Subject| {
            let topic = |number| Maintenance::of_episode(number, subject, Duration::from_secs(600), options);
            (0..100).filter(|number| topic(*number) == Some(STALLS)).count()
        };
        let mut etcd = subject("etcd-gateway");
        assert!((10..=17).contains(&count(&etcd)), "{}", count(&etcd));
        etcd.leave_out(&["stall-thread".to_owned()]).unwrap();
        assert_eq!((count(&etcd), count(&subject("raftkv"))), (0, 0));
    }

    fn drawn(subject: &Subject, topic: Maintenance, seed: u64) -> Suite {
        let guide = Guide { maintenance: Some(topic), ..Guide::default() };
        episode::draw(subject, seed, &guide, &SearchOptions::TUNED).unwrap().unwrap().suite
    }

    fn faults(suite: &Suite) -> Vec<&FaultUse> {
        suite.faults.iter().flat_map(|plan| plan.uses()).collect()
    }

    #[test]
    fn leaks_and_restarts_come_early_and_most_episodes_are_left_for_the_rounds() {
        let all = topics(&subject("etcd-gateway"), 600);
        use Maintenance::{Elections, LastingRemoval, Restarts, StuckLeader};
        assert!(matches!(all[..4], [LastingRemoval, Elections(_), Restarts, StuckLeader]), "{all:?}");
        assert!(
            all.len() <= 25 && !all.iter().any(|topic| matches!(topic, Maintenance::Fault(_))),
            "{all:?}"
        );
        assert!(topics(&subject("nats"), 10).iter().all(|topic| *topic == Maintenance::Restarts));
    }

    #[test]
    fn a_hunt_that_fails_on_leaks_begins_with_the_long_check_even_for_a_slow_store() {
        let many = SearchOptions::TUNED.maintenance.many_cycles;
        let slow = Subject { failover_ns: 7_000_000_000, ..subject("nats") };
        assert!(!topics(&slow, 3600).iter().any(|topic| topic.looks_for_leaks()));
        assert_eq!(topics(&Subject { fails_on_leaks: true, ..slow }, 3600)[0], Maintenance::Elections(many));
    }

    #[test]
    fn restarts_meet_new_and_large_clusters_and_leave_most_large_ones_to_the_patterns() {
        let subject = subject("etcd-gateway");
        let SearchOptions { maintenance, audit, .. } = &SearchOptions::TUNED;
        let topic = |number| Maintenance::of_episode(number, &subject, Duration::from_secs(600), maintenance);
        let is_new = |number: &u64| Start::of_episode(*number, &Reuse::Untried, &subject, audit).is_new();
        let (new, large): (Vec<u64>, Vec<u64>) = (0..200).partition(is_new);
        let restarts = |numbers: &[u64]| {
            numbers.iter().filter(|number| topic(**number) == Some(Maintenance::Restarts)).count()
        };
        assert!(restarts(&new) > 0 && (1..large.len() / 2).contains(&restarts(&large)));
    }

    #[test]
    fn a_deposed_leader_gets_reads_and_its_faults_outlast_the_failover() {
        let subject = Subject { fails_over: true, ..subject("etcd-gateway") };
        assert!(topics(&subject, 600)[..5].contains(&Maintenance::DeposedLeader));
        for seed in 0..10 {
            let suite = drawn(&subject, Maintenance::DeposedLeader, seed);
            let kinds: BTreeSet<&str> = faults(&suite).iter().map(|used| &*used.fault).collect();
            assert_eq!(kinds, ["network"].into());
            assert_eq!(suite.workload.kind, "register");
            assert!(!suite.faults.unwrap().ends_early);
        }
    }

    #[test]
    fn a_request_that_cannot_be_met_is_refused() {
        let mut subject = subject("dqlite");
        let refusal = subject.include(&[OptionalFault::NewAddress]).unwrap_err().message;
        assert!(refusal.contains("by host name"), "{refusal}");
        subject.include(&[OptionalFault::BitRot, OptionalFault::LostFiles]).unwrap();
        assert!(topics(&subject, 600).contains(&Maintenance::Fault(OptionalFault::LostFiles)));
        subject.fix_nodes(2);
        assert!(subject.include(&[OptionalFault::BitRot]).unwrap_err().message.contains("minority"));
    }

    #[test]
    fn one_node_is_damaged_and_only_the_answers_to_clients_are_judged() {
        let subject = subject("raftkv");
        for (seed, fault) in (0..6).zip([OptionalFault::BitRot, OptionalFault::LostFiles].into_iter().cycle())
        {
            let suite = drawn(&subject, Maintenance::Fault(fault), seed);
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
            let restarts = drawn(&subject, Maintenance::Restarts, seed);
            let stops: Vec<_> = faults(&restarts).into_iter().filter(|used| used.fault == "stop").collect();
            assert!(!stops.is_empty(), "{restarts:?}");
            assert!(stops.iter().all(|used| settings::text(&used.settings, "then") == Ok("kill")));
            let cycles = drawn(&subject, Maintenance::Cycles(30), seed);
            assert_eq!((faults(&cycles).len(), cycles.faults.as_ref().unwrap().repeat), (1, 30));
            assert_eq!(ValueRange::of_suite(&cycles), ValueRange::default());
        }
    }
}
