//! Chooses what the next episode of a strategy is about, from what the hunt has covered and found. It starts no run.

use std::collections::{BTreeMap, BTreeSet};

use episodes::crash_points::{CrashPointChoice, CrashPointChooser};
use episodes::episode::Guide;
use episodes::fault_patterns;
use episodes::grown::Start;
use episodes::method::Method;
use episodes::overlaps::choice::{Aims, WindowChooser};
use episodes::overlaps::{INSTALL, Role, Window};
use episodes::situations::PairCounts;
use episodes::situations::choice::PairChooser;
use episodes::strategy::Strategy;
use episodes::subject::{FaultSource, Subject};
use episodes::topic::{EpisodeTopic, PATTERNS, SITUATIONS, Turns};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha12Rng;
use rundir::Stage;

use super::Hunt;
use crate::steering;

/// Keeps the random numbers of the guide apart from those of the episode.
const GUIDE_SEED: u64 = 0x67_7569_6465;
/// One in this many episodes with a fault pattern has racing clients. More would leave less processor time for other clusters.
const RACING_CLIENTS_EVERY: usize = 4;
/// One in this many episodes with crash points or with rounds has a cluster of one node, if the store file allows that.
const SINGLE_NODE_EVERY: usize = 8;
/// One in this many episodes begins with a grown cluster.
const GROWN_EVERY: u64 = 6;

fn has_single_node(subject: &Subject, number: usize) -> bool {
    subject.allows_single_node && number % SINGLE_NODE_EVERY == 1
}

/// The choices so far.
#[derive(Default)]
pub(super) struct Choices {
    /// How many episodes each strategy has begun.
    begun: BTreeMap<Strategy, usize>,
    topics: Turns,
    /// How many episodes have begun with a grown cluster.
    grown: u64,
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
            Strategy::Requested if subject.faults != FaultSource::Patterns => {
                self.add_pattern(&mut guide, turn)
            }
            Strategy::Windows => {
                guide.windows = self.windows(&guide, random);
                let first = guide.windows.first()?;
                (guide.has_all_workloads, guide.has_single_node) = (true, first.role == Role::Only);
                // A probe of a grown cluster would see operations that a new one never makes.
                if first.overlap.is_some() {
                    self.add_start(&mut guide);
                }
            }
            Strategy::SinglePoints => {
                // A strategy that declines must not use up the turn of a grown cluster.
                self.crash_points(&guide, &avoided.points, random)?;
                (guide.has_all_workloads, guide.has_single_node) =
                    (random.random(), has_single_node(&subject, turn));
                self.add_start(&mut guide);
                guide.crash_points = self.crash_points(&guide, &avoided.points, random);
            }
            Strategy::Leaks => {
                let (topic, cycles) =
                    EpisodeTopic::of_leak_check(turn, &subject, self.time_for_faults(), &options.topics)?;
                (guide.topic, guide.cycles) = (Some(topic), cycles);
            }
            _ => self.add_topic(&mut guide, strategy, random)?,
        }
        Some(guide)
    }

    /// Adds the topic whose turn it is. `None` if there is none.
    fn add_topic(&self, guide: &mut Guide, strategy: Strategy, random: &mut ChaCha12Rng) -> Option<()> {
        let subject = self.subject();
        let (topic, number) = self.choices.borrow_mut().topics.next(strategy, &subject)?;
        guide.topic = Some(topic);
        guide.workload = (topic.workload)(&subject, number).map(str::to_owned);
        if *topic == PATTERNS {
            self.add_pattern(guide, number);
        }
        let has_usual_load = guide.workload.is_none() && !guide.has_sized_values && !guide.has_racing_clients;
        // The first episodes of rounds introduce the workloads.
        guide.has_single_node = *topic == SITUATIONS && has_usual_load && has_single_node(&subject, number);
        if strategy == Strategy::Rounds && has_usual_load {
            guide.has_all_workloads = random.random();
            self.add_start(guide);
        }
        if *topic == SITUATIONS {
            self.add_rounds(guide, random);
        }
        Some(())
    }

    fn add_pattern(&self, guide: &mut Guide, number: usize) {
        // The parts of a hunt begin at evenly spaced patterns.
        let part = self.search.part;
        let first = fault_patterns::turns_of_a_round() * (part.index() - 1) / part.count();
        guide.pattern_turn = Some(self.search.seed.wrapping_add(first + number as u64));
        guide.tried_pairs = self.state().coverage.tried_pairs(self.search.options.misses_max);
        // One early episode has values of all sizes. The others get them by chance.
        guide.has_sized_values =
            self.subject().value_range != Default::default() && !self.choices.borrow().has_sized_values;
        guide.has_racing_clients = !guide.has_sized_values && number % RACING_CLIENTS_EVERY == 1;
    }

    /// Lets the episode begin with a grown cluster, if it is the turn of one.
    fn add_start(&self, guide: &mut Guide) {
        let mut choices = self.choices.borrow_mut();
        if !guide.has_single_node && choices.episodes() >= GROWN_EVERY * choices.grown + GROWN_EVERY - 1 {
            guide.start = Start::grown(choices.grown as usize, &self.state().reuse, &self.subject())
                .unwrap_or_default();
            choices.grown += 1;
        }
    }

    fn windows(&self, guide: &Guide, random: &mut ChaCha12Rng) -> Vec<Window> {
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
            fill_writes: subject.snapshot_writes_with_restart.or(subject.snapshot_writes).unwrap_or(0),
        };
        let factor = if subject.starts_slowly() { options.episode.slow_start_factor as usize } else { 1 };
        chooser.next(factor, &mut self.choices.borrow_mut().aimed_windows, random)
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
            nodes_max: match &guide.start {
                Start::Saved(saved) => saved.nodes,
                _ if guide.has_single_node => 1,
                _ => largest,
            },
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
