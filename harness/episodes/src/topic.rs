//! The topics of episodes: one row for each kind of episode that is not drawn from the table of overlaps.
//!
//! A row says which strategy has the topic, how often a store gets it, and what draws its steps. `episode/topic.rs` has those functions.
//! Invariant: the topics of a strategy take turns and are not drawn, so a short hunt misses none of them by chance.

use std::collections::BTreeMap;
use std::time::Duration;

use stores::facts::{Addressing, Keeps};
use suite::FaultPlan;
use workloads::AfterRestore;

use super::episode::{Draft, Guide};
use super::grown::is_audited;
use super::leases::LEASE;
use super::optional_fault::OptionalFault::{self, BitRot, LostFiles, NewAddress, StallThread};
use super::options::{SearchOptions, TopicOptions};
use super::strategy::Strategy;
use super::subject::{Subject, can_spare_a_node, is_of_transactions};

/// One in this many episodes of transactions without faults has the workload `bank`, if the store can take it.
const BANK_EVERY: usize = 5;

pub struct EpisodeTopic {
    pub id: &'static str,
    strategy: Strategy,
    /// The weight of the topic among those of its strategy, or 0 if the store cannot take the topic.
    turns: fn(&Subject) -> u32,
    /// The kind of workload that the episode with this number must have, counted within the topic.
    pub workload: fn(&Subject, usize) -> Option<&str>,
    /// Whether the episodes of the topic may write large values.
    pub takes_large_values: bool,
    /// Draws the plan. `None` if the store cannot take it, and the suite is then as it was.
    pub(crate) plan: fn(&mut Draft<'_>, &Guide, &SearchOptions) -> Option<FaultPlan>,
}

const USUAL: EpisodeTopic = EpisodeTopic {
    id: "",
    strategy: Strategy::Rounds,
    turns: |_| 0,
    workload: |_, _| None,
    takes_large_values: true,
    plan: |_, _, _| None,
};

/// Rounds, for the pairs of a situation and a fault that the guide has.
pub static SITUATIONS: EpisodeTopic = EpisodeTopic {
    id: "situations",
    turns: |_| 11,
    // The first kind of workload is the usual one, and needs no introduction.
    workload: |subject, number| subject.workload_kinds().into_iter().nth(number).filter(|_| number > 0),
    ..USUAL
};

/// The free patterns of faults at moments. Only they use the failpoints of the bundled node, and its faults on single messages.
pub static PATTERNS: EpisodeTopic =
    EpisodeTopic { id: "patterns", turns: |subject| if subject.has_failpoints() { 16 } else { 6 }, ..USUAL };

/// A majority is upgraded and leads, and then a node with the old version takes over.
pub(crate) static MIXED_VERSIONS: EpisodeTopic = EpisodeTopic {
    id: "mixed-versions",
    strategy: Strategy::Requested,
    turns: |subject| {
        let is_left_out = subject.without.iter().any(|name| name == "upgrade");
        u32::from(subject.old_version().is_some() && keeps_data(subject) && !is_left_out)
    },
    // A store has separate code to log and to restore each kind of data, so the workloads take turns.
    workload: |subject, number| subject.workload_kinds().into_iter().cycle().nth(number),
    plan: |draft, _, options| draft.of_mixed_versions(&options.topics),
    ..USUAL
};

/// Elections in a row, and cycles of any one fault. The memory for large values would hide a leak.
static LEAKS: [EpisodeTopic; 2] = [
    EpisodeTopic {
        id: "elections",
        plan: |draft, guide, options| draft.of_cycles("$election-cycle", guide.cycles, &options.topics),
        ..OF_LEAKS
    },
    EpisodeTopic {
        id: "cycles",
        plan: |draft, guide, options| draft.of_cycles("$leak-cycle", guide.cycles, &options.topics),
        ..OF_LEAKS
    },
];
const OF_LEAKS: EpisodeTopic = EpisodeTopic { strategy: Strategy::Leaks, takes_large_values: false, ..USUAL };

static OTHERS: [EpisodeTopic; 13] = [
    // A follower that lags elects a new leader, which is gone before that follower has caught up.
    EpisodeTopic {
        id: "short-terms-by-partitions",
        turns: |subject| 2 * u32::from(can_elect(subject)),
        plan: |draft, _, options| draft.of_short_terms("$short-terms-by-partitions", &options.topics),
        ..USUAL
    },
    EpisodeTopic {
        id: "short-terms-by-crashes",
        turns: |subject| 2 * u32::from(can_elect(subject) && keeps_data(subject)),
        plan: |draft, _, options| draft.of_short_terms("$short-terms-by-crashes", &options.topics),
        ..USUAL
    },
    // A leader that is cut off takes a burst of writes, and a snapshot follows.
    EpisodeTopic {
        id: "long-tail",
        turns: |subject| 2 * u32::from(can_elect(subject) && is_audited(subject)),
        plan: |draft, _, options| draft.of_long_tail(&options.topics),
        ..USUAL
    },
    // A leader is paused until its own deadlines have passed, while clients renew many leases at its successor.
    // Windows hold only its disk, and a round seldom has so many leases.
    EpisodeTopic {
        id: "paused-leader",
        turns: |subject| u32::from(can_elect(subject) && subject.workload_kinds().contains(&LEASE)),
        workload: |_, _| Some(LEASE),
        plan: |draft, _, options| draft.of_paused_leader(&options.topics),
        ..USUAL
    },
    // A member leaves for good, and the others restart. No round could follow that.
    EpisodeTopic {
        id: "lasting-removal",
        turns: |subject| u32::from(can_remove_a_member_for_good(subject)),
        plan: |draft, _, options| draft.of_lasting_removal(&options.topics),
        ..USUAL
    },
    EpisodeTopic {
        id: "new-names",
        turns: |subject| u32::from(subject.suite().system.facts().addressing == Addressing::Names),
        plan: |draft, _, _| draft.of_new_addresses(),
        ..USUAL
    },
    // Answers are lost just before the leader is, so that clients repeat updates which its successor has.
    EpisodeTopic {
        id: "lost-answers",
        turns: |subject| 4 * u32::from(!subject.suite().system.facts().request_ids.is_empty()),
        workload: |subject, number| with_ids(subject).into_iter().cycle().nth(number),
        plan: |draft, _, options| draft.of_turns("$lost-answers", 3, &options.topics),
        ..USUAL
    },
    // A backup is taken, perhaps under a fault, and restored on empty nodes.
    EpisodeTopic {
        id: "backups",
        turns: |subject| 4 * u32::from(!for_restores(subject).is_empty()),
        workload: |subject, number| for_restores(subject).into_iter().cycle().nth(number),
        plan: |draft, _, options| draft.of_backup(&options.topics),
        ..USUAL
    },
    // Many clients run transactions on few keys, without any fault.
    EpisodeTopic {
        id: "contention",
        strategy: Strategy::Transactions,
        turns: |subject| u32::from(subject.has_transactions()),
        // Lists show every anomaly that a bank does, apart from those of a read of many rows.
        workload: |subject, number| {
            let mut bases = subject.bases.iter().filter(|base| is_of_transactions(base));
            let base = if number % BANK_EVERY == BANK_EVERY - 1 { bases.next_back() } else { bases.next() };
            Some(&base?.workload.kind)
        },
        takes_large_values: false,
        plan: |draft, _, _| Some(draft.of_contention()),
    },
    EpisodeTopic {
        id: "bit-rot",
        turns: |subject| is_requested(subject, BitRot),
        plan: |draft, _, _| draft.of_damage(BitRot),
        ..REQUESTED
    },
    EpisodeTopic {
        id: "lost-files",
        turns: |subject| is_requested(subject, LostFiles),
        plan: |draft, _, _| draft.of_damage(LostFiles),
        ..REQUESTED
    },
    EpisodeTopic {
        id: "new-address",
        turns: |subject| is_requested(subject, NewAddress),
        plan: |draft, _, _| draft.of_new_addresses(),
        ..REQUESTED
    },
    // Under stalls, large values would leave few calls.
    EpisodeTopic {
        id: "stall-thread",
        turns: |subject| is_requested(subject, StallThread),
        takes_large_values: false,
        plan: |draft, _, options| draft.of_stalls(&options.topics),
        ..REQUESTED
    },
];
const REQUESTED: EpisodeTopic = EpisodeTopic { strategy: Strategy::Requested, ..USUAL };

fn is_requested(subject: &Subject, fault: OptionalFault) -> u32 {
    subject.with.contains(&fault).into()
}

/// The workloads with calls that have ids. Those that show a repeated update best come first.
fn with_ids(subject: &Subject) -> Vec<&str> {
    let ids = subject.suite().system.facts().request_ids.clone();
    let has_ids =
        |base: &&suite::Suite| base.functions().iter().any(|called| ids.iter().any(|id| id == called));
    let mut kinds =
        Vec::from_iter(subject.bases.iter().filter(has_ids).map(|base| base.workload.kind.as_str()));
    kinds.sort_by_key(|kind| !["append", "counter"].contains(kind));
    kinds
}

/// The workloads of a store that show the most of a restore. Empty if it has no backups, or if no workload can be judged across one.
fn for_restores(subject: &Subject) -> Vec<&str> {
    let mut kinds = subject.workload_kinds();
    let worth = |kind: &str| workloads::find(kind).map(|kind| kind.after_restore);
    let best = kinds.iter().filter_map(|kind| worth(kind)).min();
    let can_restore =
        subject.suite().system.facts().restore.is_some() && !matches!(best, Some(AfterRestore::Invalid(_)));
    kinds.retain(|kind| can_restore && worth(kind) == best);
    kinds
}

fn keeps_data(subject: &Subject) -> bool {
    subject.suite().system.facts().keeps != Keeps::Nothing
}

fn can_elect(subject: &Subject) -> bool {
    subject.fails_over && can_spare_a_node(&subject.suite().system.facts(), subject.sizes[0])
}

pub(super) fn can_remove_a_member_for_good(subject: &Subject) -> bool {
    let mut system = subject.suite().system.clone();
    system.nodes = subject.sizes[0];
    can_spare_a_node(&system.facts(), system.nodes)
        && !subject.upgrades()
        && subject.store.read_steps("remove-member: { back: false }", &system).is_ok()
}

/// How many episodes of each topic a hunt has begun.
#[derive(Default)]
pub struct Turns(BTreeMap<&'static str, usize>);

impl Turns {
    /// The topic of a strategy that is furthest behind its turns, and the number of its episodes before this one.
    pub fn next(&mut self, strategy: Strategy, subject: &Subject) -> Option<(&'static EpisodeTopic, usize)> {
        let served = |topic: &'static EpisodeTopic| {
            let (turns, begun) = ((topic.turns)(subject), self.0.get(topic.id).copied().unwrap_or(0));
            // A third of the next episode counts too, so that the rare topics come early and yet not first.
            (turns > 0).then(|| (topic, (begun as f64 + 1.0 / 3.0) / f64::from(turns)))
        };
        let own = EpisodeTopic::all().filter(|topic| topic.strategy == strategy);
        let (topic, _) = own.filter_map(served).min_by(|(_, one), (_, other)| one.total_cmp(other))?;
        let begun = self.0.entry(topic.id).or_default();
        *begun += 1;
        Some((topic, *begun - 1))
    }
}

impl PartialEq for EpisodeTopic {
    fn eq(&self, other: &Self) -> bool {
        self.id == other.id
    }
}

impl EpisodeTopic {
    fn all() -> impl Iterator<Item = &'static Self> {
        [&SITUATIONS, &PATTERNS].into_iter().chain(&OTHERS).chain([&MIXED_VERSIONS]).chain(&LEAKS)
    }

    #[cfg(test)]
    pub(crate) fn named(id: &str) -> &'static Self {
        Self::all().find(|topic| topic.id == id).unwrap()
    }

    /// The topic and the cycles of the leak check with this number, if it fits into the time. Elections come first, because they involve
    /// every node and show leaks of all resources.
    pub fn of_leak_check(
        number: usize,
        subject: &Subject,
        time_left: Duration,
        options: &TopicOptions,
    ) -> Option<(&'static Self, u32)> {
        let speed = f64::from(subject.suite().system.speed);
        let cycle_seconds = options.cycle_failovers * subject.failover_ns as f64 / 1e9 / speed;
        let fits = |cycles: &u32| f64::from(*cycles) * cycle_seconds <= time_left.as_secs_f64();
        // An upgrade restarts every node.
        let cycles = [options.many_cycles, options.few_cycles]
            .into_iter()
            .find(fits)
            .filter(|_| !subject.upgrades())?;
        let is_of_elections = number == 0 || (number == 1 && cycles == options.many_cycles);
        Some((&LEAKS[usize::from(!is_of_elections)], cycles))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use nemesis::settings;
    use suite::{FaultUse, Suite};

    use super::*;
    use crate::episode;
    use crate::value_sizes::ValueRange;

    fn subject(store: &str) -> Subject {
        Subject { failover_ns: 1_000_000_000, ..Subject::from_store(store, &[], &suite::registry()).unwrap() }
    }

    #[test]
    fn a_finding_of_a_store_file_gets_stalls_unless_they_are_left_out() {
        let mut etcd = subject("etcd-gateway");
        assert!(etcd.allows_stalls());
        etcd.leave_out(&["stall-thread".to_owned()]).unwrap();
        assert!(!etcd.allows_stalls() && !subject("raftkv").allows_stalls());
    }

    fn drawn(subject: &Subject, topic: &str, seed: u64) -> Suite {
        let topic = EpisodeTopic::named(topic);
        let workload = (topic.workload)(subject, seed as usize).map(str::to_owned);
        let guide = Guide { topic: Some(topic), workload, cycles: 30, ..Guide::default() };
        episode::draw(subject, seed, &guide, &SearchOptions::TUNED).unwrap().unwrap().suite
    }

    fn faults(suite: &Suite) -> Vec<&FaultUse> {
        suite.faults.iter().flat_map(|plan| plan.uses()).collect()
    }

    /// The first topics of a strategy.
    fn turns(strategy: Strategy, subject: &Subject, count: usize) -> Vec<&'static str> {
        let mut turns = Turns::default();
        (0..count).filter_map(|_| Some(turns.next(strategy, subject)?.0.id)).collect()
    }

    #[test]
    fn a_leak_check_has_as_many_cycles_as_fit() {
        let options = &SearchOptions::TUNED.topics;
        let cycles = |seconds| {
            let check =
                EpisodeTopic::of_leak_check(0, &subject("nats"), Duration::from_secs(seconds), options);
            check.map(|(_, cycles)| cycles)
        };
        assert_eq!([10, 30, 3600].map(cycles), [None, Some(options.few_cycles), Some(options.many_cycles)]);
    }

    #[test]
    fn a_few_episodes_have_each_topic_that_the_store_can_take() {
        let etcd = Subject { fails_over: true, ..subject("etcd-gateway") };
        let ids = turns(Strategy::Rounds, &etcd, 14);
        assert_eq!((ids[0], BTreeSet::from_iter(&ids).len()), (SITUATIONS.id, 8), "{ids:?}");
        assert_eq!(BTreeSet::from_iter(turns(Strategy::Rounds, &subject("nats"), 30)).len(), 2);
        assert_eq!(turns(Strategy::Requested, &subject("nats"), 1), [""; 0]);
    }

    #[test]
    fn short_terms_keep_to_one_way_of_losing_a_node_and_need_no_events() {
        let topics = [("short-terms-by-partitions", (9, 0)), ("short-terms-by-crashes", (0, 12))];
        for store in ["zookeeper", "hashicorp-raft", "nats"] {
            let subject = Subject { fails_over: true, ..subject(store) };
            for (seed, (topic, expected)) in (0..6).zip(topics.into_iter().cycle()) {
                let suite = drawn(&subject, topic, seed);
                let count = |fault: &str| faults(&suite).iter().filter(|used| used.fault == fault).count();
                let crashes = count("kill") + count("power-failure");
                assert_eq!((count("partition"), crashes), expected, "{store}: {suite:?}");
            }
        }
    }

    #[test]
    fn a_restore_follows_its_backup_and_no_other_episode_takes_either() {
        let etcd = Subject { fails_over: true, ..subject("etcd-gateway") };
        let of_backups = |topic, seed| {
            let suite = drawn(&etcd, topic, seed);
            let names = faults(&suite).into_iter().map(|used| {
                nemesis::settings::text(&used.settings, "name").unwrap_or(&used.fault).to_owned()
            });
            Vec::from_iter(names.filter(|name| name.contains("backup") || name.contains("restore")))
        };
        for seed in 0..20 {
            assert_eq!(of_backups("backups", seed), ["backup", "restore-backup"]);
            assert_eq!(of_backups("patterns", seed), [""; 0]);
        }
    }

    #[test]
    fn a_backup_is_restored_only_under_workloads_that_can_be_judged_across_it() {
        let mut etcd = subject("etcd-gateway");
        assert_eq!(for_restores(&etcd), ["register", "set"]);
        etcd.bases.retain(|base| ["watch", "lease"].contains(&base.workload.kind.as_str()));
        assert_eq!(for_restores(&etcd), ["lease"]);
        etcd.bases.retain(|base| base.workload.kind == "watch");
        assert_eq!((EpisodeTopic::named("backups").turns)(&etcd), 0);
        assert!(for_restores(&subject("postgres")).contains(&"transactions"));
    }

    #[test]
    fn a_store_without_a_leader_has_its_backups_restored_too() {
        let suite = drawn(&subject("postgres"), "backups", 1);
        assert!(faults(&suite).iter().any(|used| used.fault == "restore-backup"), "{suite:?}");
    }

    #[test]
    fn only_a_measured_failover_turns_the_default_time_for_a_recovery_into_a_limit() {
        let mut etcd = subject("etcd-gateway");
        etcd.bases.iter_mut().for_each(|base| base.is_quiesce_guessed = true);
        let is_guessed =
            |fails_over| drawn(&Subject { fails_over, ..etcd.clone() }, "patterns", 1).is_quiesce_guessed;
        assert_eq!([false, true].map(is_guessed), [true, false]);
    }

    #[test]
    fn a_leader_is_paused_for_longer_than_the_ttl_of_its_leases() {
        let etcd = Subject { fails_over: true, ..subject("etcd-gateway") };
        let topic = Some(EpisodeTopic::named("paused-leader"));
        let guide = Guide { topic, workload: Some(LEASE.to_owned()), ..Guide::default() };
        let suite = episode::draw(&etcd, 1, &guide, &SearchOptions::TUNED).unwrap().unwrap().suite;
        let [pause] = faults(&suite)[..] else { panic!("{suite:?}") };
        let ttl = settings::duration(&suite.workload.settings, "ttl").unwrap();
        assert_eq!(pause.fault, "pause");
        assert!(u128::from(settings::for_range(&pause.settings).unwrap().0) > ttl.as_nanos(), "{suite:?}");
    }

    #[test]
    fn a_request_that_cannot_be_met_is_refused() {
        let mut subject = subject("dqlite");
        let refusal = subject.include(&[OptionalFault::NewAddress]).unwrap_err().message;
        assert!(refusal.contains("by host name"), "{refusal}");
        subject.include(&[OptionalFault::BitRot, OptionalFault::LostFiles]).unwrap();
        assert_eq!(turns(Strategy::Requested, &subject, 2), ["bit-rot", "lost-files"]);
        subject.fix_nodes(2);
        assert!(subject.include(&[OptionalFault::BitRot]).unwrap_err().message.contains("minority"));
    }

    #[test]
    fn one_node_is_damaged_and_only_the_answers_to_clients_are_judged() {
        let subject = subject("raftkv");
        for (seed, fault) in (0..6).zip([OptionalFault::BitRot, OptionalFault::LostFiles].into_iter().cycle())
        {
            let suite = drawn(&subject, fault.name(), seed);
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
            let restarts = drawn(&subject, "lasting-removal", seed);
            let stops: Vec<_> = faults(&restarts).into_iter().filter(|used| used.fault == "stop").collect();
            assert!(!stops.is_empty(), "{restarts:?}");
            assert!(stops.iter().all(|used| settings::text(&used.settings, "then") == Ok("kill")));
            let cycles = drawn(&subject, "cycles", seed);
            assert_eq!((faults(&cycles).len(), cycles.faults.as_ref().unwrap().repeat), (1, 30));
            assert_eq!(ValueRange::from_suite(&cycles), ValueRange::default());
        }
    }
}
