//! Decides which arrivals at a site are stalled, and for how long. It reads no clock.
//!
//! A race needs other threads to pass the place while one is held, and it needs a store that still makes progress. So a site rests after
//! each stall. Invariant: all sites of a node together hold a thread for about half of the time at most.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use rand::seq::IteratorRandom;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha12Rng;

use crate::system::NodeId;

/// A place that a thread reaches within this time after the first arrival is frequent. Nothing is stalled meanwhile.
const SURVEY: Duration = Duration::from_millis(100);
/// How many of the frequent places are drawn, and how many of the others. Those are elections, snapshots and recoveries.
const FREQUENT_PLACES: usize = 3;
const RARE_PLACES: usize = 3;
/// The shortest stall is the longest one divided by this.
const SPREAD: f64 = 20.0;
const RARE_SPREAD: f64 = 2.0;
/// A site rests for this multiple of its stall, for each site of its node that has had one.
const REST: f64 = 2.0;
/// A site does not count for that any more once its rest has been over for this multiple of the longest stall.
const RECENT: u32 = 10;

/// The stalls at one place.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StalledPlace {
    pub place: String,
    /// The lines of the source at which they were, if the program has debug information.
    pub lines: Vec<String>,
    pub count: u64,
    pub first: Instant,
}

/// A thread has come to a site.
pub(super) struct Arrival<'a> {
    pub(super) node: NodeId,
    pub(super) place: &'a str,
    /// The address of the instruction, or the number of the system call.
    pub(super) site: u64,
    pub(super) line: Option<&'a str>,
    pub(super) at: Instant,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Decision {
    /// When the thread goes on.
    pub(super) resume: Instant,
    /// When the site stalls again. `None` if it never does.
    pub(super) again: Option<Instant>,
}

#[derive(Debug)]
pub(super) struct Schedule {
    longest: Duration,
    random: ChaCha12Rng,
    /// `None` if the places are named.
    draw: Option<Draw>,
    /// Until when each site rests. The processes of a node share that, although each has a breakpoint of its own.
    rests: BTreeMap<(NodeId, u64), Instant>,
    stalled: BTreeMap<String, StalledPlace>,
}

#[derive(Debug, Default)]
struct Draw {
    survey_end: Option<Instant>,
    frequent: BTreeSet<String>,
    /// `None` during the survey.
    chosen: Option<BTreeSet<String>>,
    rare: usize,
}

impl Draw {
    fn may_choose(&self, place: &str) -> bool {
        let has_room = self.rare < RARE_PLACES && !self.frequent.contains(place);
        self.chosen.as_ref().is_none_or(|chosen| has_room || chosen.contains(place))
    }

    /// `Err` has the decision for an arrival that is not stalled.
    fn admit(&mut self, place: &str, at: Instant, random: &mut ChaCha12Rng) -> Result<(), Decision> {
        let survey_end = *self.survey_end.get_or_insert(at + SURVEY);
        if at < survey_end {
            self.frequent.insert(place.to_owned());
            return Err(Decision { resume: at, again: Some(survey_end) });
        }
        if self.chosen.is_none() {
            self.chosen =
                Some(self.frequent.iter().cloned().sample(random, FREQUENT_PLACES).into_iter().collect());
        }
        if !self.may_choose(place) {
            return Err(Decision { resume: at, again: None });
        }
        self.rare += usize::from(self.chosen.get_or_insert_default().insert(place.to_owned()));
        Ok(())
    }
}

impl Schedule {
    pub(super) fn new(longest: Duration, draws_places: bool, seed: u64) -> Self {
        Self {
            longest,
            random: ChaCha12Rng::seed_from_u64(seed),
            draw: draws_places.then(Draw::default),
            rests: BTreeMap::new(),
            stalled: BTreeMap::new(),
        }
    }

    /// Whether an arrival at this place may still be stalled.
    pub(super) fn wants(&self, place: &str) -> bool {
        self.draw.as_ref().is_none_or(|draw| draw.may_choose(place))
    }

    pub(super) fn decide(&mut self, arrival: &Arrival<'_>) -> Decision {
        let Arrival { node, place, site, line, at } = *arrival;
        if let Some(Err(passed)) = self.draw.as_mut().map(|draw| draw.admit(place, at, &mut self.random)) {
            return passed;
        }
        if let Some(until) = self.rests.get(&(node, site)).filter(|until| at < **until) {
            return Decision { resume: at, again: Some(*until) };
        }
        let first = || StalledPlace { place: place.to_owned(), lines: Vec::new(), count: 0, first: at };
        let stalled = self.stalled.entry(place.to_owned()).or_insert_with(first);
        stalled.count += 1;
        if let Some(line) = line.filter(|line| stalled.lines.iter().all(|known| known != line)) {
            stalled.lines.push(line.to_owned());
            stalled.lines.sort_by(|one, other| (one.len(), one).cmp(&(other.len(), other)));
        }
        self.rests.retain(|_, until| at.saturating_duration_since(*until) < self.longest * RECENT);
        let sites = 1 + self.rests.keys().filter(|(of, other)| *of == node && *other != site).count();
        // Windows of races differ by orders of magnitude, so the length is uniform on a logarithmic scale.
        // A site that threads seldom pass has few chances, so it gets only long stalls.
        let is_rare = self.rests.get(&(node, site)).is_none_or(|until| at > *until + self.longest);
        let spread = if is_rare { RARE_SPREAD } else { SPREAD };
        let length = self.longest.div_f64(spread.powf(self.random.random()));
        let rest = length.mul_f64(REST * sites as f64 * self.random.random_range(0.5..1.5));
        self.rests.insert((node, site), at + length + rest);
        Decision { resume: at + length, again: Some(at + length + rest) }
    }

    pub(super) fn stalled(&self) -> Vec<StalledPlace> {
        self.stalled.values().cloned().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LONGEST: Duration = Duration::from_millis(40);

    fn arrival(place: &str, site: u64, at: Instant) -> Arrival<'_> {
        Arrival { node: NodeId(1), place, site, line: None, at }
    }

    #[test]
    fn a_thread_that_passes_many_sites_still_makes_progress() {
        let (mut schedule, start) = (Schedule::new(LONGEST, false, 1), Instant::now());
        let (mut now, mut held, mut armed_at) = (start, Duration::ZERO, [start; 20]);
        while now < start + Duration::from_secs(60) {
            for (site, armed_at) in (0..).zip(&mut armed_at) {
                if *armed_at <= now {
                    let Decision { resume, again } = schedule.decide(&arrival("commit", site, now));
                    assert!((LONGEST / 21..=LONGEST).contains(&(resume - now)));
                    (held, now, *armed_at) = (held + (resume - now), resume, again.unwrap());
                }
            }
            now += Duration::from_millis(1);
        }
        assert!((20..33).contains(&held.as_secs()), "{held:?}");
    }

    #[test]
    fn a_site_rests_for_all_processes_of_its_node() {
        let (mut schedule, now) = (Schedule::new(LONGEST, false, 1), Instant::now());
        let first = schedule.decide(&arrival("commit", 7, now));
        assert_eq!(schedule.decide(&arrival("commit", 7, now)), Decision { resume: now, ..first });
        assert!(schedule.decide(&Arrival { node: NodeId(2), ..arrival("commit", 7, now) }).resume > now);
    }

    #[test]
    fn a_few_frequent_places_are_drawn_and_the_first_rare_ones() {
        let names = ["a", "b", "c", "d", "e", "f", "elect", "snapshot", "recover", "late"];
        let mut drawn = BTreeSet::new();
        for seed in 0..20 {
            let (mut schedule, start) = (Schedule::new(LONGEST, true, seed), Instant::now());
            for name in &names[..6] {
                let passed = Decision { resume: start, again: Some(start + SURVEY) };
                assert_eq!(schedule.decide(&arrival(name, 0, start)), passed);
            }
            for (site, name) in (0..).zip(names) {
                schedule.decide(&arrival(name, site, start + SURVEY));
            }
            let stalled: Vec<String> = schedule.stalled().into_iter().map(|one| one.place).collect();
            assert_eq!(stalled.len(), FREQUENT_PLACES + RARE_PLACES);
            assert!(schedule.wants("recover") && !schedule.wants("late"));
            drawn.extend(stalled);
        }
        assert_eq!(drawn.len(), names.len() - 1);
    }
}
