//! Decides what the next episode is: a kept suite, a simpler suite of a finding, or a new draw. It reads no clock and starts no run,
//! so `simulation` drives it just as `search` does.

use std::time::Duration;

use episodes::crash_points::CrashPointChooser;
use episodes::episode::{self, Episode, Guide};
use episodes::fault_patterns;
use episodes::grown::Start;
use episodes::maintenance::Maintenance;
use episodes::options::SearchOptions;
use episodes::situations::Pair;
use episodes::situations::choice::{Offer, PairChooser};
use episodes::subject::{FaultSource, Subject};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha12Rng;
use rundir::Stage;
use runs::part::Part;
use suite::Suite;
use util::exit::Failure;

use super::found::KeptSuite;
use super::lifecycle::retest::Aim;
use super::state::State;
use super::steering;

/// Keeps the random numbers of the guide apart from those of the episode.
const GUIDE_SEED: u64 = 0x67_7569_6465;
/// The stages after the first start.
const LATER_STAGES: &[Stage] = &[Stage::Recovery, Stage::Run];

/// The inputs of the decision that stay the same throughout a search.
pub(super) struct Scheduler<'a> {
    pub(super) subject: &'a Subject,
    pub(super) offer: &'a Offer,
    pub(super) options: &'a SearchOptions,
    pub(super) kept: &'a [KeptSuite],
    /// The seed of the first episode.
    pub(super) seed: u64,
    pub(super) part: Part,
    /// The time of the whole search.
    pub(super) limit: Duration,
}

/// The next episode.
pub(super) struct Scheduled {
    pub(super) seed: u64,
    pub(super) purpose: Purpose,
    /// Whether the run records the crash points that the nodes pass, even if it arms none.
    pub(super) records_points: bool,
    pub(super) source: Source,
}

/// Why an episode is run.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Purpose {
    /// To see whether the finding of the kept suite in this file is fixed.
    Retest {
        file: String,
        aim: Aim,
    },
    /// To learn which faults a finding needs.
    FollowUp,
    Search,
}

impl Purpose {
    pub(super) fn kept_file(&self) -> Option<&String> {
        match self {
            Purpose::Retest { file, .. } => Some(file),
            Purpose::FollowUp | Purpose::Search => None,
        }
    }
}

pub(super) enum Source {
    Ready(Box<Episode>),
    /// Drawing takes a while, so it is left to the caller, who need not hold a lock for it.
    Draw {
        guide: Box<Guide>,
        /// The faults that the user or the host leaves out.
        left_out: Vec<String>,
    },
}

impl Source {
    pub(super) fn start(&self) -> Start {
        match self {
            Source::Ready(_) => Start::New,
            Source::Draw { guide, .. } => guide.start.clone(),
        }
    }

    pub(super) fn into_episode(
        self,
        subject: &Subject,
        seed: u64,
        options: &SearchOptions,
    ) -> Result<Episode, Failure> {
        let (guide, left_out) = match self {
            Source::Ready(episode) => return Ok(*episode),
            Source::Draw { guide, left_out } => (guide, left_out),
        };
        if let Some(episode) = episode::draw(subject, seed, &guide, options)? {
            return Ok(episode);
        }
        // Avoiding the known findings has left no fault.
        let unsteered =
            Guide { banned: left_out, start: guide.start, time_left: guide.time_left, ..Guide::default() };
        episode::draw(subject, seed, &unsteered, options)?.ok_or_else(|| {
            Failure::usage(
                "no fault is left that a hunt can do to this store. Leave out fewer with --without",
            )
        })
    }
}

impl Scheduler<'_> {
    /// `time_used` is the share of the time of the search that has passed.
    pub(super) fn next(&self, state: &mut State, time_used: f64) -> Scheduled {
        let number = state.begun;
        state.begun += 1;
        let mut seed = self.seed.wrapping_add(number as u64);
        let mut purpose = Purpose::Search;
        let began_at = *state.search_began_at.get_or_insert(time_used);
        let search_used = (time_used - began_at) / (1.0 - began_at).max(f64::EPSILON);
        let source = if let Some(kept) = self.next_kept(state, number, search_used) {
            let (aim, Episode { suite, text }) = state.retests.begin(kept);
            purpose = Purpose::Retest { file: kept.file.clone(), aim };
            Source::Ready(Box::new(Episode { suite: at_usable_speed(suite, state), text }))
        } else if let Some(episode) = self.follow_up(state, number, time_used) {
            purpose = Purpose::FollowUp;
            Source::Ready(Box::new(episode))
        } else {
            let time_left = self.limit.mul_f64(1.0 - time_used.min(1.0));
            let drawn_before = state.drawn;
            seed = self.take_seed(state);
            Source::Draw {
                guide: Box::new(self.guide(state, seed, drawn_before, time_left)),
                left_out: state.left_out(self.subject),
            }
        };
        let records_points = self.subject.faults == FaultSource::Patterns
            && (seed.is_multiple_of(self.options.record_points_every) || state.coverage.points.is_empty());
        Scheduled { seed, purpose, records_points, source }
    }

    /// Every kept suite comes first. Those that need more passes then share the time with the search. `search_used` is the share of the
    /// time after the calibration that has passed.
    fn next_kept(&self, state: &State, number: usize, search_used: f64) -> Option<&KeptSuite> {
        let options = &self.options.findings;
        if search_used >= options.retest_time_share && number % options.late_retest_every != 1 {
            return None;
        }
        state.next_kept(self.kept, |kept| {
            let begun = state.retests.begun(kept);
            // Follow-ups take the multiples of their own interval.
            let is_its_turn = match begun {
                begun if begun < options.prompt_retests => true,
                begun if begun < options.early_retests => number % options.retest_every == 1,
                _ => number % options.late_retest_every == 1,
            };
            begun < options.first_kept_runs || (is_its_turn && state.retests.passes_wanted(kept) > 0)
        })
    }

    /// A simpler suite of a finding, if the episode of this number is due for one.
    fn follow_up(&self, state: &mut State, number: usize, time_used: f64) -> Option<Episode> {
        let options = &self.options.findings;
        let is_first_half = time_used < 0.5;
        let every = if is_first_half { options.early_follow_up_every } else { options.late_follow_up_every };
        if !number.is_multiple_of(every) {
            return None;
        }
        let suite = state.next_follow_up()?;
        Episode::of(&at_usable_speed(suite, state), self.subject).ok()
    }

    /// The seed of the next drawn episode. The parts of a hunt take the seeds in turn.
    fn take_seed(&self, state: &mut State) -> u64 {
        let round = self.seed.wrapping_add(state.drawn * self.part.count());
        state.drawn += 1;
        state.summary.next_seed = round.wrapping_add(self.part.count());
        round.wrapping_add(self.part.index() - 1)
    }

    /// What the episodes so far suggest for the one of this seed. `number` counts the drawn episodes from 0.
    fn guide(&self, state: &mut State, seed: u64, number: u64, time_left: Duration) -> Guide {
        let random = &mut ChaCha12Rng::seed_from_u64(seed ^ GUIDE_SEED);
        let summary = &state.summary;
        let avoided = steering::avoid(
            &summary.findings,
            &state.occurrences,
            summary.episodes,
            &self.options.findings,
            random,
        );
        let banned = [state.left_out(self.subject), avoided.faults].concat();
        let mut guide =
            Guide { banned, avoided: avoided.workloads, time_left: Some(time_left), ..Guide::default() };
        guide.introduced_workload = self.workload_to_introduce(state, number);
        if guide.introduced_workload.is_some() {
            guide.rounds = self.rounds(state, &guide, self.options.rounds.per_episode - 1, random);
            return guide;
        }
        let number = number - state.introduced_workloads as u64;
        guide.has_sized_values =
            number == self.options.opening.first_sized_values_episode && number < self.plain_episodes();
        if let Some(turn) = number.checked_sub(self.plain_episodes()) {
            guide.maintenance =
                Maintenance::of_episode(turn, self.subject, time_left, &self.options.maintenance);
            guide.start = Start::of_episode(turn, &state.reuse, self.subject, &self.options.audit)
                .for_topic(guide.maintenance);
        }
        if guide.maintenance.is_some() {
            return guide;
        }
        let share = self.crash_point_share(state, time_left);
        let is_overdue = share > 0.0
            && !state.has_armed_points
            && number >= self.options.opening.first_crash_point_episode;
        if random.random_bool(share) || is_overdue {
            let chooser = CrashPointChooser {
                options: &self.options.points,
                all_hunts: &state.coverage,
                this_hunt: &state.summary.coverage,
                stages: if guide.start.is_new() { stages(self.subject) } else { LATER_STAGES },
                banned: &guide.banned,
                avoided: &avoided.points,
            };
            guide.crash_points = chooser.choose(random);
        }
        if guide.crash_points.is_some() {
            state.has_armed_points = true;
            return guide;
        }
        state.free_turns += 1;
        if !state.free_turns.is_multiple_of(self.patterns_every()) {
            guide.rounds = self.rounds(state, &guide, self.options.rounds.per_episode, random);
        }
        if guide.rounds.is_empty() {
            guide.pattern_turn = Some(self.take_pattern_turn(state));
            guide.tried_pairs = state.coverage.tried_pairs(self.options.misses_max);
        }
        guide
    }

    /// Every other episode has a workload that the hunt has not drawn yet, until there is none.
    fn workload_to_introduce(&self, state: &mut State, number: u64) -> Option<String> {
        let is_due = self.subject.faults == FaultSource::Patterns && !number.is_multiple_of(2);
        // The first kind is the usual one, and needs no introduction.
        let kind = self
            .subject
            .workload_kinds()
            .into_iter()
            .nth(state.introduced_workloads + 1)
            .filter(|_| is_due)?;
        state.introduced_workloads += 1;
        Some(kind.to_owned())
    }

    fn rounds(&self, state: &mut State, guide: &Guide, count: usize, random: &mut ChaCha12Rng) -> Vec<Pair> {
        let largest = self.subject.sizes.iter().copied().max().unwrap_or(1);
        let chooser = PairChooser {
            options: &self.options.rounds,
            offer: self.offer,
            all_hunts: &state.coverage.situations,
            this_hunt: &state.summary.coverage.situations,
            banned: &guide.banned,
            nodes_max: if let Start::Saved(saved) = &guide.start { saved.nodes } else { largest },
        };
        (0..count).filter_map(|_| chooser.choose(&mut state.aimed_pairs, random)).collect()
    }

    fn patterns_every(&self) -> u64 {
        match self.subject.has_failpoints() {
            true => self.options.patterns_every_with_failpoints,
            false => self.options.patterns_every,
        }
    }

    /// The episodes before the turns of maintenance and of grown clusters. What the user has asked for does not wait.
    fn plain_episodes(&self) -> u64 {
        let has_request = !self.subject.with.is_empty() || self.subject.fails_on_leaks;
        if has_request { 0 } else { self.options.opening.plain_episodes }
    }

    /// Other episodes take no turn, so they make the hunt skip no pattern. The parts of a hunt begin at evenly spaced turns.
    fn take_pattern_turn(&self, state: &mut State) -> u64 {
        let first_of_part = fault_patterns::turns_of_a_round() * (self.part.index() - 1) / self.part.count();
        let turn = self.seed.wrapping_add(first_of_part + state.pattern_turns);
        state.pattern_turns += 1;
        turn
    }

    fn is_in_opening(&self, time_left: Duration) -> bool {
        self.limit.saturating_sub(time_left).as_secs_f64() < self.options.opening.seconds_max
    }

    fn crash_point_share(&self, state: &State, time_left: Duration) -> f64 {
        if self.subject.faults != FaultSource::Patterns {
            0.0
        } else if self.subject.has_failpoints() {
            self.options.crash_point_share_with_failpoints
        } else if !self.is_in_opening(time_left)
            && state.summary.coverage.has_unhit_point(self.options.misses_max)
        {
            self.options.crash_point_share_while_unhit
        } else {
            self.options.crash_point_share
        }
    }
}

/// The stages in which faults are injected. If a store has a special command for its first start, nobody knows which
/// command is right after a crash in it. A store with `repair` is known to wait for its operator after such a crash.
pub(super) fn stages(subject: &Subject) -> &'static [Stage] {
    let facts = subject.suite().system.facts();
    if facts.has_first_command || facts.has_repair { LATER_STAGES } else { &Stage::ALL }
}

fn at_usable_speed(mut suite: Suite, state: &State) -> Suite {
    if state.is_slowed {
        suite.system.speed = 1;
    }
    suite
}

#[cfg(test)]
mod tests {
    use episodes::optional_fault::OptionalFault;
    use rundir::PointRecord;

    use super::*;

    const OPTIONS: &SearchOptions = &SearchOptions::TUNED;

    fn subject() -> Subject {
        let subject = Subject::of_store("etcd-gateway", &[], &suite::vocabulary()).unwrap();
        Subject { failover_ns: 500_000_000, ..subject }
    }

    fn scheduler<'a>(subject: &'a Subject, offer: &'a Offer) -> Scheduler<'a> {
        let limit = Duration::from_secs(600);
        Scheduler { subject, offer, options: OPTIONS, kept: &[], seed: 7, part: Part::WHOLE, limit }
    }

    /// The state of a hunt that knows one crash point, and has not hit it.
    fn with_unhit_point() -> State {
        let mut coverage = episodes::coverage::Coverage::default();
        coverage.note_passes(&[PointRecord { point: "sync wal".to_owned(), stage: Stage::Run, passes: 9 }]);
        let mut state = State::default();
        state.add_coverage(coverage);
        state
    }

    fn guides(subject: &Subject, count: usize) -> Vec<Guide> {
        let mut state = with_unhit_point();
        let offer = Offer::of(subject);
        let next = |_| match scheduler(subject, &offer).next(&mut state, 0.0).source {
            Source::Draw { guide, .. } => *guide,
            Source::Ready(_) => panic!("no suite is kept"),
        };
        (0..count).map(next).collect()
    }

    #[test]
    fn other_episodes_make_a_hunt_skip_no_pattern() {
        let guides = guides(&subject(), 160);
        assert!(guides.iter().any(|guide| guide.crash_points.is_some()));
        assert!(guides.iter().any(|guide| guide.maintenance.is_some()));
        let turns: Vec<u64> = guides.iter().filter_map(|guide| guide.pattern_turn).collect();
        assert!(turns.len() > 10 && turns.iter().copied().eq((7..).take(turns.len())), "{turns:?}");
    }

    #[test]
    fn a_hunt_begins_with_plain_episodes_unless_the_user_asks_for_others() {
        let count = OPTIONS.opening.plain_episodes as usize;
        let is_plain = |guide: &Guide| guide.maintenance.is_none() && guide.start.is_new();
        let mut subject = subject();
        assert!(guides(&subject, count).iter().all(is_plain));
        subject.include(&[OptionalFault::BitRot]).unwrap();
        assert_eq!(guides(&subject, 1)[0].maintenance, Some(Maintenance::Fault(OptionalFault::BitRot)));
    }

    #[test]
    fn each_workload_each_action_and_crash_points_come_early() {
        let subject = subject();
        let guides = guides(&subject, 24);
        let introduced: Vec<&str> =
            guides[..10].iter().filter_map(|guide| guide.introduced_workload.as_deref()).collect();
        assert_eq!(introduced, ["set", "lock", "watch", "lease"]);
        assert!(guides[..6].iter().any(|guide| guide.crash_points.is_some()));
        assert!(guides[..10].iter().any(|guide| guide.maintenance == Some(Maintenance::LastingRemoval)));
        let faults: Vec<&str> =
            guides.iter().flat_map(|guide| &guide.rounds).map(|pair| &*pair.fault).collect();
        for fault in ["compact", "defragment", "read-error", "transfer-leader", "remove-member"] {
            assert!(faults.contains(&fault), "{fault}: {faults:?}");
        }
    }

    #[test]
    fn kept_suites_come_first_for_only_half_of_the_search() {
        let (subject, offer) = (subject(), Offer::default());
        let suite = |number| KeptSuite::new(format!("{number}.yaml"), subject.suite().clone(), String::new());
        let kept: Vec<KeptSuite> = (0..100).map(suite).collect();
        let scheduler = Scheduler { kept: &kept, ..scheduler(&subject, &offer) };
        let mut state = State::default();
        // The calibration has taken two fifths of the time.
        let mut is_retest =
            |percent| scheduler.next(&mut state, f64::from(percent) / 100.0).purpose.kept_file().is_some();
        assert!((40..69).all(&mut is_retest));
        assert_eq!((71..95).filter(|percent| is_retest(*percent)).count(), 4);
    }

    #[test]
    fn crash_points_get_their_higher_share_after_the_opening() {
        let (subject, offer) = (subject(), Offer::default());
        let scheduler = scheduler(&subject, &offer);
        let state = with_unhit_point();
        let share = |state: &State, seconds| {
            scheduler.crash_point_share(state, scheduler.limit - Duration::from_secs_f64(seconds))
        };
        assert_eq!(share(&state, 0.0), OPTIONS.crash_point_share);
        assert_eq!(share(&state, OPTIONS.opening.seconds_max), OPTIONS.crash_point_share_while_unhit);
    }
}
