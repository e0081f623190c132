//! The tuned values that shape an episode. They decide what is tried, and never a verdict. The scheduler of a hunt has the shares
//! of the strategies.
//!
//! `cargo xtask planted-bugs --strategy` compares whole sets of options on planted bugs.

use std::ops::{Range, RangeInclusive};

use nemesis::traits::Silence;
use rundir::{CrashEffect, Side};

use super::method::Method;

/// How a hunt chooses its episodes. A *share* is a probability, and a time in *failovers* is a multiple of the failover time of the store.
#[derive(Clone, Debug)]
pub struct SearchOptions {
    /// One in this many of the episodes without armed crash points records the points that the nodes pass. Recording slows their writes down.
    pub record_points_every: u64,
    /// The search stops expecting a point, or a pair of a moment and a fault, after this many episodes have waited for it in vain.
    pub misses_max: u64,
    /// Whether episodes take the fault patterns in turn, so that a short hunt misses none by chance.
    pub takes_patterns_in_turn: bool,
    /// The number of candidate episodes that are drawn. The one with the most untried pairs of a moment and a
    /// fault is run.
    pub candidates: u64,
    pub rounds: RoundOptions,
    pub points: PointOptions,
    pub overlaps: OverlapOptions,
    pub findings: FindingOptions,
    pub episode: EpisodeOptions,
    pub topics: TopicOptions,
    pub audit: AuditOptions,
}

/// The rounds of an episode. The weight of a pair of a situation and a fault is the product of the factors that apply to it.
#[derive(Clone, Debug)]
pub struct RoundOptions {
    pub per_episode: usize,
    /// The longest time for all rounds of one episode.
    pub failovers_max: f64,
    /// The further time for the store's actions, which come before the rounds in the first episode of a workload.
    pub actions_failovers_max: f64,
    /// The faults that silence a node are the common ones in production. The others weigh 1.
    pub fault_weights: &'static [(Silence, f64)],
    /// The factor for a fault or an action that this hunt has not aimed at any situation yet. A root of it applies until that has had an effect.
    pub new_fault_factor: f64,
    /// After n tries, the weight of a pair is divided by (1 + n) to this power.
    pub pair_decay: i32,
    /// If a situation has had n rounds more than the rarest one, the weight of its pairs is divided by (1 +
    /// n) to this power. The square root of the number of its faults so far counts as rounds.
    pub situation_decay: i32,
}

impl RoundOptions {
    const TUNED: Self = Self {
        per_episode: 3,
        failovers_max: 26.0,
        actions_failovers_max: 6.0,
        fault_weights: &[
            (Silence::Killed, 5.0),
            (Silence::PoweredOff, 5.0),
            (Silence::CutOff, 5.0),
            (Silence::Frozen, 2.0),
            (Silence::ShutDown, 2.0),
        ],
        new_fault_factor: 30.0,
        pair_decay: 2,
        situation_decay: 2,
    };

    const UNIFORM: Self =
        Self { fault_weights: &[], new_fault_factor: 1.0, pair_decay: 0, situation_decay: 0, ..Self::TUNED };
}

/// The windows of an episode.
#[derive(Clone, Debug)]
pub struct OverlapOptions {
    pub per_episode: usize,
    /// The longest time for one window, apart from its filler writes.
    pub window_failovers_max: f64,
    /// The share of second events that come only when work has piled up behind the held call, and the time for that.
    pub delayed_share: f64,
    pub delay_failovers: Range<f64>,
    /// How long a call is held from the second event on, and how long the node is left alone after that.
    pub hold_failovers: Range<f64>,
    pub after_hold_failovers: f64,
    /// The longest time for the crashes at all operations of an activity.
    pub crashes_failovers_max: f64,
    /// The share of holds that outlast the TTL, in an episode with leases.
    pub beyond_ttl_share: f64,
    /// How a hold ends, with the weight without a second event and the weight with one. After [`CrashEffect::Hold`], the call goes on.
    /// A failure mostly ends the activity, so that it would never meet the second event.
    pub endings: [(CrashEffect, f64, f64); 4],
    /// The most files of ordinary calls that get a row.
    pub files_max: usize,
    /// The weight of an operation that ordinary calls make too. That of the others is 1.
    pub shared_point_weight: f64,
    /// The weight of the rows of ordinary calls, which are what a node does most. Any other row weighs the root of the number of its own operations.
    pub calls_row_weight: f64,
    /// The factor for the rows of a cluster of one node, in which few events can meet.
    pub single_node_factor: f64,
    /// The weight of the column without a second event, and of that of the crashes.
    pub failure_column_weight: f64,
    /// The weight of the column of an action that has changed no file.
    pub idle_action_weight: f64,
    /// An action and another activity that both replace a file can undo each other's work, in many orders. This many tries of their cell count as one.
    pub conflict_tries: f64,
    /// The share of windows after which the node runs every action. After a held action, it does so exactly if that was interrupted.
    pub every_action_share: f64,
    /// After n tries, the weight of a cell is divided by (1 + n) to this power.
    pub cell_decay: i32,
    /// The number of filler writes that the choice of cells counts as the cost of one window.
    pub fill_writes_per_window: f64,
    /// The lowest rate of calls, in a second and in a failover time. Half of them are those of the audit. The steps of a window wait for writes.
    pub rate_min: f64,
    pub calls_per_failover_min: f64,
}

impl OverlapOptions {
    const TUNED: Self = Self {
        per_episode: 4,
        window_failovers_max: 16.0,
        delayed_share: 0.7,
        delay_failovers: 0.3..1.0,
        hold_failovers: 1.3..2.3,
        after_hold_failovers: 0.3,
        crashes_failovers_max: 12.0,
        beyond_ttl_share: 0.25,
        endings: [
            (CrashEffect::Hold, 1.0, 12.0),
            (CrashEffect::Error, 4.0, 2.0),
            (CrashEffect::Kill, 2.0, 1.0),
            (CrashEffect::PowerFailure, 2.0, 1.0),
        ],
        files_max: 4,
        shared_point_weight: 0.25,
        calls_row_weight: 4.0,
        single_node_factor: 0.4,
        failure_column_weight: 3.0,
        idle_action_weight: 0.2,
        conflict_tries: 3.0,
        every_action_share: 0.25,
        cell_decay: 3,
        fill_writes_per_window: 3200.0,
        rate_min: 4.0,
        calls_per_failover_min: 6.0,
    };
}

/// The episodes of the [topics](crate::topic).
#[derive(Clone, Debug)]
pub struct TopicOptions {
    /// The longest time for the steps of the topics that have one turn, apart from their filler writes.
    pub single_turn_failovers_max: f64,
    /// How many new leaders an episode of short terms deposes.
    pub short_terms: u32,
    /// The share of the writes that nobody overwrites, where a crash puts only the newest ones at risk.
    pub write_once_share: f64,
    /// The keys of an episode with two versions. An update that a version applies wrongly shows only if it is the last one of its key.
    pub mixed_version_keys: u64,
    /// The cycles that show a leak of descriptors, and those that show the other leaks too. Both leave room for skipped faults.
    pub few_cycles: u32,
    pub many_cycles: u32,
    /// The usual and the longest time of a cycle.
    pub cycle_failovers: f64,
    pub cycle_failovers_max: f64,
    pub cycle_calls_per_failover: f64,
}

impl TopicOptions {
    const USUAL: Self = Self {
        single_turn_failovers_max: 26.0,
        short_terms: 3,
        write_once_share: 0.7,
        mixed_version_keys: 16,
        few_cycles: 11,
        many_cycles: 30,
        cycle_failovers: 2.0,
        cycle_failovers_max: 4.0,
        cycle_calls_per_failover: 20.0,
    };
}

/// The audit of an episode, and the episodes whose cluster has grown.
#[derive(Clone, Debug)]
pub struct AuditOptions {
    /// The keys before the first fault.
    pub keys: u64,
    /// The rate of the audit's writes, as shares of the workload's rate.
    pub rate_shares: &'static [f64],
    /// With crash points or with one node, the audit takes this share of its rate away from the workload.
    pub crash_point_rate_share: f64,
    /// The most keys that are read from each replica, of a new cluster and of a grown one, and the wall-clock time for a slow store.
    pub reads: u64,
    pub grown_reads: u64,
    pub reading_seconds: f64,
    /// The fewest keys that the audit reads from each replica, however slow the store is.
    pub reads_min: u64,
    /// The share of new clusters whose leaders may be paused to read the other replicas. Each pause costs a failover.
    pub pausing_share: f64,
    /// The timeout for a new leader or a lagging replica, and its minimum in wall-clock time.
    pub within_failovers: f64,
    pub within_seconds_min: f64,
    /// The keys of an episode that begins with many.
    pub many_keys: u64,
    /// How many episodes may continue with the files of one cluster.
    pub episodes_of_a_cluster_max: u64,
    /// The largest size of a saved cluster's files, for all nodes together.
    pub saved_bytes_max: u64,
}

type WeightedMethods = [(Method, f64); 9];

/// Which crash points an episode arms. The score of a point is the product of the factors that apply to it.
#[derive(Clone, Debug)]
pub struct PointOptions {
    /// The most injections in one episode. Starting a cluster costs more than an injection.
    pub injections_max: usize,
    /// The most armed points. There are more of them than injections, because not every episode reaches every point.
    pub armed_max: usize,
    /// The methods of injection, each with its weight. Failures that are common in production weigh more.
    pub methods: WeightedMethods,
    /// The factor for a point that this hunt has not hit.
    pub unhit_in_this_hunt_factor: f64,
    /// The factor for a point that no hunt has hit in this stage.
    pub unhit_in_stage_factor: f64,
    /// The factor for a point at which a file is empty or half replaced. Few stores expect that when they start.
    pub half_written_factor: f64,
    /// The factor for a point that has led to a known finding.
    pub known_finding_factor: f64,
    /// After n hits with one method, the score for that method is divided by (1 + n) to this power.
    pub hit_decay: i32,
    /// After n episodes have waited for a point in vain, its score is divided by (1 + n / (2 + hits)) to this
    /// power.
    pub miss_decay: i32,
    /// A point is armed only if it has this share of the best score. Otherwise frequent points would use up the injections.
    pub score_share_min: f64,
    /// A method is drawn in proportion to its weight, times the best score of a point, times the number of injections to this power.
    pub breadth_exponent: f64,
    /// For a point that nodes pass in a stage only by chance. An episode would mostly wait for it in vain.
    pub by_chance_factor: f64,
    /// The exponent of a candidate's weight. Above 1, the best candidates are drawn even more often.
    pub greed: i32,
}

/// What a hunt that keeps going does after a finding.
#[derive(Clone, Debug)]
pub struct FindingOptions {
    /// The share of episodes that leave out the trigger of a finding is this multiple of the share that the finding has ended.
    pub avoidance: f64,
    /// The largest share of episodes that leave out the trigger of a finding. It is below 1, because the same
    /// trigger may expose another bug.
    pub avoided_share_max: f64,
    /// A finding that has occurred at more crash points than this is not specific to any of them.
    pub specific_points_max: usize,
}

/// The ranges that an episode is drawn from. Each value of a list is equally likely.
#[derive(Clone, Debug)]
pub struct EpisodeOptions {
    /// The number of faults in one turn of the steps.
    pub faults: RangeInclusive<usize>,
    /// The longest time for all turns.
    pub duration_failovers: f64,
    /// The most turns. Starting a cluster costs more than a turn.
    pub turns: u32,
    /// The most turns with crash points. Each injection cuts a snapshot or a recovery short, so it needs one of its own.
    pub crash_point_turns: u32,
    /// The most turns with stalled threads, and the longest time for them. A race needs many tries, and a restart soon after it.
    pub stalls_turns: u32,
    pub stalls_failovers: f64,
    /// The workload under stalls and in plain suites: the fewest clients, the most keys, and the share of writes that nobody overwrites.
    pub racing_clients_min: usize,
    pub racing_keys_max: u64,
    pub racing_write_once_share: f64,
    /// The time of the plain suites that are tried for a finding. Most of them pass, so they are short.
    pub plain_failovers: f64,
    /// From this failover time on, some episodes heal each fault as soon as the store has got over it.
    pub slow_failover_ns: u64,
    pub early_healing_share: f64,
    /// The share of episodes with slower timers, if the hunt has given the store fast ones.
    pub slower_timers_share: f64,
    /// The share of episodes in which a setting of `--vary` differs from its default.
    pub varied_share: f64,
    /// The shares of episodes with a background fault, with one more aimed fault, with an action, and with a permanent fault.
    pub background_share: f64,
    pub extra_fault_share: f64,
    pub action_share: f64,
    pub permanent_share: f64,
    /// The share of episodes whose power failures lose unsynced names, if the store file allows that.
    pub strict_directories_share: f64,
    /// The filler writes while a node is away, unless the store was seen to need more for a snapshot.
    pub fill_writes: &'static [u64],
    /// The timeout of a fill allows for this few writes a second, and is at least this long. Both are in wall-clock time.
    pub fill_rate_min: f64,
    pub fill_seconds_min: f64,
    /// A workload that only new clusters can have, such as `watch`, is drawn this many times as often there.
    pub new_cluster_workload_weight: usize,
    /// The time until TCP sends a lost packet again.
    pub tcp_retry_failovers: f64,
    pub keys: &'static [u64],
    pub clients_per_node: &'static [usize],
    /// Shares of the workload's rate, and the calls per second of a workload that has no rate.
    pub rate_shares: &'static [f64],
    pub default_rate: f64,
    /// The most calls in one failover time, but no fewer than `rate_min` a second. Calls cost most of the processor time, and a
    /// store with slow timers needs no more of them around each fault than a quick one.
    pub calls_per_failover: &'static [f64],
    pub rate_min: f64,
    /// A cluster that is slow to start takes this many times as many faults before it is replaced.
    pub slow_start_factor: u32,
    /// The timeouts of a call in ascending order, and their minimum as a multiple of the usual latency.
    pub call_timeout_failovers: &'static [f64],
    pub call_timeout_latencies_min: f64,
    /// The least time that the cluster gets to recover.
    pub recovery_failovers_min: f64,
    /// At a crash point: how long a node stays down, and how long it waits for the others.
    pub down_failovers: Range<f64>,
    pub together_failovers: f64,
    /// With the mix of a suite: the length of a fault, and the delay after it.
    pub mix_fault_failovers: Range<f64>,
    pub mix_delay_failovers: Range<f64>,
    /// With the mix of a suite: the shares of faults that aim at the actor, and that are followed by a moment instead of a delay.
    pub mix_actor_share: f64,
    pub mix_moment_share: f64,
    pub value_sizes: ValueSizeOptions,
    pub leases: LeaseOptions,
}

/// Which episodes of registers get values from empty to large.
#[derive(Clone, Debug)]
pub struct ValueSizeOptions {
    pub share: f64,
    /// Among the episodes with sized values, the share whose values go up to the store's limit. These run in
    /// wall-clock time. The others keep their speed, and go up to `modest_bytes`.
    pub full_range_share: f64,
    pub modest_bytes: u64,
    /// The least timeout of a call, in wall-clock time, for each KiB of the largest value.
    pub timeout_ns_per_kib: u64,
}

/// The episodes of the workload `lease`.
#[derive(Clone, Debug)]
pub struct LeaseOptions {
    pub ttl_failovers_min: f64,
    /// A TTL is at least this many times what the store may round it by. Otherwise the allowance would hide an early expiry.
    pub ttl_resolutions_min: u64,
    /// The number of calls that can time out, one after another, within a TTL.
    pub timeouts_per_ttl: u64,
    /// The calm end of an episode waits at most this many TTLs for a store that removes keys late.
    pub calm_ttls_max: u64,
}

impl SearchOptions {
    /// The options of `raftcheck hunt`.
    pub const TUNED: Self = Self {
        record_points_every: 8,
        misses_max: 3,
        takes_patterns_in_turn: true,
        candidates: 3,
        rounds: RoundOptions::TUNED,
        points: PointOptions::TUNED,
        overlaps: OverlapOptions::TUNED,
        findings: FindingOptions::TUNED,
        episode: EpisodeOptions::USUAL,
        topics: TopicOptions::USUAL,
        audit: AuditOptions::USUAL,
    };

    /// The baseline that [`Self::TUNED`] has to beat. It draws from the same episodes, but prefers none of them.
    pub const UNIFORM: Self = Self {
        takes_patterns_in_turn: false,
        candidates: 1,
        rounds: RoundOptions::UNIFORM,
        points: PointOptions::UNIFORM,
        overlaps: OverlapOptions { cell_decay: 0, ..OverlapOptions::TUNED },
        findings: FindingOptions { avoidance: 0.0, ..FindingOptions::TUNED },
        ..Self::TUNED
    };
}

impl PointOptions {
    const TUNED: Self = Self {
        injections_max: 16,
        armed_max: 40,
        methods: [
            (Method::on_one(CrashEffect::Kill, Side::Before), 3.0),
            (Method::on_all(CrashEffect::Kill, Side::After), 3.0),
            (Method::on_all(CrashEffect::Kill, Side::Before), 3.0),
            (Method::on_one(CrashEffect::Kill, Side::After), 0.5),
            (Method::on_all(CrashEffect::PowerFailure, Side::After), 1.5),
            (Method::on_all(CrashEffect::PowerFailure, Side::Before), 1.0),
            (Method::on_one(CrashEffect::PowerFailure, Side::Before), 1.0),
            (Method::on_one(CrashEffect::Error, Side::Before), 0.7),
            (Method::on_all(CrashEffect::Error, Side::Before), 0.7),
        ],
        unhit_in_this_hunt_factor: 2.0,
        unhit_in_stage_factor: 2.0,
        half_written_factor: 2.5,
        known_finding_factor: 0.02,
        hit_decay: 2,
        miss_decay: 2,
        score_share_min: 0.3,
        breadth_exponent: 0.5,
        by_chance_factor: 0.1,
        greed: 2,
    };

    /// Every point is good enough to be armed, and every method is equally likely.
    const UNIFORM: Self = Self {
        unhit_in_this_hunt_factor: 1.0,
        unhit_in_stage_factor: 1.0,
        half_written_factor: 1.0,
        known_finding_factor: 1.0,
        hit_decay: 0,
        miss_decay: 0,
        breadth_exponent: 0.0,
        by_chance_factor: 1.0,
        greed: 1,
        methods: equally_weighted(Self::TUNED.methods),
        ..Self::TUNED
    };
}

const fn equally_weighted(mut methods: WeightedMethods) -> WeightedMethods {
    let mut at = 0;
    while at < methods.len() {
        methods[at].1 = 1.0;
        at += 1;
    }
    methods
}

impl AuditOptions {
    const USUAL: Self = Self {
        keys: 16,
        rate_shares: &[0.05, 0.1, 0.3],
        crash_point_rate_share: 0.5,
        reads: 100,
        grown_reads: 300,
        reading_seconds: 3.0,
        reads_min: 32,
        pausing_share: 0.5,
        within_failovers: 4.0,
        within_seconds_min: 1.0,
        many_keys: 2000,
        episodes_of_a_cluster_max: 25,
        saved_bytes_max: 128 << 20,
    };
}

impl FindingOptions {
    const TUNED: Self = Self { avoidance: 8.0, avoided_share_max: 0.9, specific_points_max: 3 };
}

impl EpisodeOptions {
    const USUAL: Self = Self {
        faults: 2..=6,
        duration_failovers: 12.0,
        turns: 4,
        crash_point_turns: 12,
        stalls_turns: 16,
        stalls_failovers: 14.0,
        racing_clients_min: 8,
        racing_keys_max: 2,
        racing_write_once_share: 0.25,
        plain_failovers: 8.0,
        slow_failover_ns: 500_000_000,
        early_healing_share: 0.5,
        slower_timers_share: 0.2,
        varied_share: 0.5,
        background_share: 0.5,
        extra_fault_share: 0.25,
        action_share: 2.0 / 3.0,
        permanent_share: 0.25,
        strict_directories_share: 0.5,
        fill_writes: &[200, 200, 200, 2000],
        fill_rate_min: 100.0,
        fill_seconds_min: 10.0,
        new_cluster_workload_weight: 2,
        tcp_retry_failovers: 0.1,
        keys: &[1, 2, 4],
        clients_per_node: &[2, 3, 4],
        rate_shares: &[0.4, 0.6, 1.0],
        default_rate: 400.0,
        calls_per_failover: &[50.0, 50.0, 100.0, 200.0],
        rate_min: 20.0,
        slow_start_factor: 3,
        call_timeout_failovers: &[0.5, 1.0, 2.0, 3.0],
        call_timeout_latencies_min: 3.0,
        recovery_failovers_min: 3.0,
        down_failovers: 0.02..0.3,
        together_failovers: 0.7,
        mix_fault_failovers: 0.1..3.0,
        mix_delay_failovers: 0.1..2.0,
        mix_actor_share: 0.5,
        mix_moment_share: 2.0 / 3.0,
        value_sizes: ValueSizeOptions {
            share: 0.25,
            full_range_share: 0.3,
            modest_bytes: 256 << 10,
            timeout_ns_per_kib: 1_000_000,
        },
        leases: LeaseOptions {
            ttl_failovers_min: 1.5,
            ttl_resolutions_min: 3,
            timeouts_per_ttl: 3,
            calm_ttls_max: 10,
        },
    };
}
