//! Chooses what the next episode of a strategy is about, from what the hunt has covered and found. It starts no run.

use std::collections::{BTreeMap, BTreeSet};

use episodes::crash_points::{CrashPointChoice, CrashPointChooser};
use episodes::episode::Guide;
use episodes::fault_patterns;
use episodes::grown::Start;
use episodes::method::Method;
use episodes::overlaps::choice::{Aims, SINGLE_POINTS_EVERY, WindowChooser};
use episodes::overlaps::{INSTALL, Role, Window};
use episodes::situations::PairCounts;
use episodes::situations::choice::PairChooser;
use episodes::strategy::Strategy;
use episodes::subject::is_of_transactions;
use episodes::topic::EpisodeTopic;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha12Rng;
use rundir::Stage;

use super::Hunt;
use crate::steering;

/// Keeps the random numbers of the guide apart from those of the episode.
const GUIDE_SEED: u64 = 0x67_7569_6465;
/// One in this many episodes with a fault pattern has racing clients. More would leave less processor time for other clusters.
const RACING_CLIENTS_EVERY: usize = 4;
/// One in this many episodes with crash points has a cluster of one node, if the store file allows that.
const SINGLE_NODE_EVERY: usize = 8;
/// One in this many episodes of transactions without faults has the workload `bank`, if the store can take it.
const BANK_EVERY: usize = 5;

/// The choices so far.
#[derive(Default)]
pub(super) struct Choices {
    /// How many episodes each strategy has begun.
    begun: BTreeMap<Strategy, usize>,
    has_sized_values: bool,
    /// How many rounds have aimed at each pair.
    aimed_pairs: PairCounts,
    aimed_windows: Aims,
    /// The windows of each running episode, by its seed.
    pub(super) windows: BTreeMap<u64, Vec<Window>>,
    /// The stage and the method of each running episode with crash points, by its seed.
    pub(super) armed: BTreeMap<u64, (Stage, Method)>,
}

impl Choices {
    pub(super) fn episodes(&self) -> u64 {
        self.begun.values().sum::<usize>() as u64
    }
}

impl Hunt<'_> {
    /// The seed and the guide of a new episode. `None` if this strategy has nothing to try.
    pub(super) fn choose(&self, strategy: Strategy) -> Option<(u64, Guide)> {
        // The parts of a hunt take the seeds in turn.
        let (first_of_turn, part) = (self.state().summary.next_seed, self.search.part);
        let seed = first_of_turn.wrapping_add(part.index() - 1);
        let guide = self.guide(strategy, &mut ChaCha12Rng::seed_from_u64(seed ^ GUIDE_SEED))?;
        // A strategy that declines uses up no seed.
        self.state().summary.next_seed = first_of_turn.wrapping_add(part.count());
        let mut choices = self.choices.borrow_mut();
        *choices.begun.entry(strategy).or_default() += 1;
        choices.has_sized_values |= guide.has_sized_values;
        if let Some(choice) = &guide.crash_points {
            choices.armed.insert(seed, (choice.stage, choice.method));
        }
        choices.windows.insert(seed, guide.windows.clone());
        Some((seed, guide))
    }

    fn guide(&self, strategy: Strategy, random: &mut ChaCha12Rng) -> Option<Guide> {
        let (subject, options) = (self.subject(), self.search.options);
        let turn = self.choices.borrow().begun.get(&strategy).copied().unwrap_or(0);
        let state = self.state();
        let (findings, episodes) = (&state.summary.findings, state.summary.episodes);
        let avoided = steering::avoid(findings, &state.occurrences, episodes, &options.findings, random);
        let banned = [state.left_out(&subject), avoided.faults].concat();
        drop(state);
        let mut guide = Guide { banned, avoided: avoided.workloads, ..Guide::default() };
        match strategy {
            Strategy::Rounds => {
                // The first kind of workload is the usual one, and needs no introduction.
                if turn > 0 {
                    guide.workload = subject.workload_kinds().into_iter().nth(turn).map(str::to_owned);
                }
                self.add_rounds(&mut guide, random);
            }
            Strategy::Overlaps => {
                guide.windows = self.windows(&guide, &avoided.points, turn, random);
                guide.has_single_node = match guide.windows.first() {
                    Some(window) => window.role == Role::Only,
                    None => {
                        subject.allows_single_node && (turn / SINGLE_POINTS_EVERY) % SINGLE_NODE_EVERY == 1
                    }
                };
                if guide.windows.is_empty() {
                    guide.crash_points = Some(self.crash_points(&guide, &avoided.points, random)?);
                }
            }
            Strategy::Patterns => {
                // The parts of a hunt begin at evenly spaced patterns.
                let part = self.search.part;
                let first = fault_patterns::turns_of_a_round() * (part.index() - 1) / part.count();
                guide.pattern_turn = Some(self.search.seed.wrapping_add(first + turn as u64));
                guide.tried_pairs = self.state().coverage.tried_pairs(options.misses_max);
                // One early episode has values of all sizes. The others get them by chance.
                guide.has_sized_values =
                    subject.value_range != Default::default() && !self.choices.borrow().has_sized_values;
                guide.has_racing_clients = !guide.has_sized_values && turn % RACING_CLIENTS_EVERY == 1;
            }
            Strategy::GrownClusters => {
                guide.start = Start::grown(turn, &self.state().reuse, &subject)?;
                match random.random_range(0..5) {
                    0 | 1 => guide.crash_points = self.crash_points(&guide, &avoided.points, random),
                    2 | 3 => self.add_rounds(&mut guide, random),
                    _ => guide.topic = Some(EpisodeTopic::Restarts),
                }
            }
            // With too little filler, its episodes would be wasted. It catches up on its share afterwards.
            Strategy::Snapshots if self.measured().is_measuring_snapshots => return None,
            Strategy::Leaks => {
                let topic =
                    EpisodeTopic::from_leak_check(turn, &subject, self.time_for_faults(), &options.topics);
                guide.topic = Some(topic?);
            }
            _ => {
                self.add_topic(&mut guide, &EpisodeTopic::topics(strategy, &subject), turn, &avoided.points)?
            }
        }
        Some(guide)
    }

    /// Adds the topic whose turn it is. `None` if there is none.
    fn add_topic(
        &self,
        guide: &mut Guide,
        topics: &[EpisodeTopic],
        turn: usize,
        avoided: &BTreeSet<String>,
    ) -> Option<()> {
        let topic = topics[turn.checked_rem(topics.len())?];
        guide.topic = Some(topic);
        guide.has_single_node = topic == EpisodeTopic::SingleNode;
        if topic == EpisodeTopic::Contention {
            let subject = self.subject();
            let bases = Vec::from_iter(subject.bases.iter().filter(|base| is_of_transactions(base)));
            // Lists show every anomaly that a bank does, apart from those of a read of many rows.
            let base = if turn % BANK_EVERY == BANK_EVERY - 1 { bases.last() } else { bases.first() };
            guide.workload = base.map(|base| base.workload.kind.clone());
        }
        // A store has separate code to log and to restore each kind of data, so the workloads take turns.
        let own_turn = topics.iter().cycle().take(turn).filter(|earlier| **earlier == topic).count();
        let subject = self.subject();
        let kinds = subject.workload_kinds().into_iter().map(str::to_owned);
        match topic {
            EpisodeTopic::LongAbsence => guide.workload = kinds.rev().cycle().nth(own_turn),
            EpisodeTopic::MixedVersions => guide.workload = kinds.cycle().nth(own_turn),
            _ => {}
        }
        if !avoided.is_empty() {
            let state = self.state();
            let known = state.coverage.known_points().map(|(name, _)| name);
            let points = Vec::from_iter(known.filter(|name| !avoided.contains(*name)).cloned());
            guide.points_without_findings = (!points.is_empty()).then_some(points);
        }
        Some(())
    }

    /// The windows of the episode with this turn. Without any, it injects many faults at single points instead.
    fn windows(
        &self,
        guide: &Guide,
        avoided: &BTreeSet<String>,
        turn: usize,
        random: &mut ChaCha12Rng,
    ) -> Vec<Window> {
        let (subject, options, state) = (self.subject(), self.search.options, self.state());
        let mut banned = guide.banned.clone();
        // With too little filler, its windows would be wasted.
        banned.extend(self.measured().is_measuring_snapshots.then(|| INSTALL.to_owned()));
        let chooser = WindowChooser {
            options: &options.overlaps,
            layout: &self.offer.overlaps,
            earlier_hunts: &self.search.coverage.overlaps,
            this_hunt: &state.summary.coverage.overlaps,
            banned: &banned,
            avoided,
            fill_writes: subject.snapshot_writes.unwrap_or(0),
        };
        let factor = if subject.starts_slowly() { options.episode.slow_start_factor as usize } else { 1 };
        chooser.of_turn(turn, factor, &mut self.choices.borrow_mut().aimed_windows, random)
    }

    fn crash_points(
        &self,
        guide: &Guide,
        avoided: &BTreeSet<String>,
        random: &mut ChaCha12Rng,
    ) -> Option<CrashPointChoice> {
        // If a store has a special command for its first start, nobody knows which command is right after a crash in it. A store
        // with `repair` is known to wait for its operator after such a crash.
        let facts = self.search.subject.suite().system.facts();
        let has_first_start = guide.start.is_new() && !facts.has_first_command && !facts.has_repair;
        let state = self.state();
        let chooser = CrashPointChooser {
            options: &self.search.options.points,
            all_hunts: &state.coverage,
            this_hunt: &state.summary.coverage,
            stages: if has_first_start { &Stage::ALL } else { &[Stage::Recovery, Stage::Run] },
            banned: &guide.banned,
            avoided,
            in_progress: &Vec::from_iter(self.choices.borrow().armed.values().copied()),
        };
        chooser.choose(random)
    }

    fn add_rounds(&self, guide: &mut Guide, random: &mut ChaCha12Rng) {
        let (subject, options, state) = (self.subject(), self.search.options, self.state());
        let largest = subject.sizes.iter().copied().max().unwrap_or(1);
        let chooser = PairChooser {
            options: &options.rounds,
            offer: &self.offer,
            all_hunts: &state.coverage.situations,
            this_hunt: &state.summary.coverage.situations,
            banned: &guide.banned,
            nodes_max: if let Start::Saved(saved) = &guide.start { saved.nodes } else { largest },
        };
        // The restart of all nodes takes the place of one round.
        let count = match guide.workload {
            Some(_) => options.rounds.per_episode - 1,
            None if subject.starts_slowly() => {
                options.rounds.per_episode * options.episode.slow_start_factor as usize
            }
            None => options.rounds.per_episode,
        };
        let aimed = &mut self.choices.borrow_mut().aimed_pairs;
        guide.rounds = (0..count).filter_map(|_| chooser.choose(aimed, random)).collect();
    }
}
