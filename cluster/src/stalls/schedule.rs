//! Decides which arrivals at a site are stalled, and for how long. It reads no clock.
//!
//! A race needs other threads to pass the place while one is held, and it needs a store that still makes progress. So a site rests after
//! each stall, and the sites next to locks and writes rest least.
//!
//! Without named places, a few are drawn among those that threads reach. Each place gets a random rank, which tends to be higher if
//! it has likely sites. The best of the frequent places are taken. A place that first runs later, as in an election, is taken if its
//! rank is about as good, so that the first functions to run do not always use up the room.
//!
//! Invariant: all sites of a node together hold a thread for about half of the time at most.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha12Rng;

use crate::code::SiteKind;
use stores::system::NodeId;

/// A place that a thread reaches within this time after the first arrival is frequent. Nothing is stalled meanwhile.
const SURVEY: Duration = Duration::from_millis(100);
/// How many of the frequent places are drawn, and how many of the others. Those are elections, snapshots and recoveries.
const FREQUENT_PLACES: usize = 3;
const RARE_PLACES: usize = 3;
/// The factor for the weight of a place that runs seldom. Such code is tested least, and its stalls cost little.
const RARE_WEIGHT: f64 = 2.0;
/// The shortest stall is the longest one divided by this.
const SPREAD: f64 = 20.0;
const RARE_SPREAD: f64 = 2.0;
/// A site rests for this multiple of its stall, for each equally likely site of its node that has had one.
const REST: f64 = 2.0;
/// A site no longer lengthens the rests of the others once its rest has been over for this multiple of the longest stall.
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
    /// The likeliest kind among the sites of the place.
    pub(super) place_kind: SiteKind,
    /// The address of the instruction, or the number of the system call.
    pub(super) site: u64,
    pub(super) kind: SiteKind,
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
    rests: BTreeMap<(NodeId, u64), (Instant, SiteKind)>,
    stalled: BTreeMap<String, StalledPlace>,
}

#[derive(Debug, Default)]
struct Draw {
    survey_end: Option<Instant>,
    /// The rank of each place that a thread has reached.
    ranks: BTreeMap<String, f64>,
    /// `None` during the survey.
    chosen: Option<BTreeSet<String>>,
    /// The rank of the best frequent place that was not taken.
    rank_to_beat: f64,
    rare: usize,
}

fn weight(kind: SiteKind) -> f64 {
    match kind {
        SiteKind::Other => 1.0,
        SiteKind::NearLockOrWrite => 3.0,
        SiteKind::BetweenLocks => 9.0,
    }
}

impl Draw {
    fn may_choose(&self, place: &str) -> bool {
        let has_room = self.rare < RARE_PLACES && !self.ranks.contains_key(place);
        self.chosen.as_ref().is_none_or(|chosen| has_room || chosen.contains(place))
    }

    /// `Err` has the decision for an arrival that is not stalled.
    fn admit(&mut self, arrival: &Arrival<'_>, random: &mut ChaCha12Rng) -> Result<(), Decision> {
        let Arrival { place, place_kind, at, .. } = *arrival;
        // The highest of such ranks are a weighted sample without replacement.
        let mut rank = |factor: f64| random.random::<f64>().powf(1.0 / (factor * weight(place_kind)));
        let survey_end = *self.survey_end.get_or_insert(at + SURVEY);
        if at < survey_end {
            self.ranks.entry(place.to_owned()).or_insert_with(|| rank(1.0));
            return Err(Decision { resume: at, again: Some(survey_end) });
        }
        // The first arrival after the survey settles which of the frequent places are taken.
        let chosen = self.chosen.get_or_insert_with(|| {
            let mut frequent = Vec::from_iter(&self.ranks);
            frequent.sort_by(|one, other| other.1.total_cmp(one.1));
            self.rank_to_beat = frequent.get(FREQUENT_PLACES).map_or(0.0, |(_, rank)| **rank);
            frequent.into_iter().take(FREQUENT_PLACES).map(|(place, _)| place.clone()).collect()
        });
        if self.rare < RARE_PLACES && !self.ranks.contains_key(place) {
            let rank = rank(RARE_WEIGHT);
            self.ranks.insert(place.to_owned(), rank);
            if rank >= self.rank_to_beat && chosen.insert(place.to_owned()) {
                self.rare += 1;
            }
        }
        debug_assert!(chosen.len() <= FREQUENT_PLACES + RARE_PLACES, "only a few places are drawn");
        if chosen.contains(place) { Ok(()) } else { Err(Decision { resume: at, again: None }) }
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
        let Arrival { node, place, site, kind, line, at, .. } = *arrival;
        if let Some(draw) = &mut self.draw
            && let Err(passed) = draw.admit(arrival, &mut self.random)
        {
            return passed;
        }
        if let Some((until, _)) = self.rests.get(&(node, site))
            && at < *until
        {
            return Decision { resume: at, again: Some(*until) };
        }
        let first = || StalledPlace { place: place.to_owned(), lines: Vec::new(), count: 0, first: at };
        let stalled = self.stalled.entry(place.to_owned()).or_insert_with(first);
        stalled.count += 1;
        if let Some(line) = line.filter(|line| stalled.lines.iter().all(|known| known != line)) {
            stalled.lines.push(line.to_owned());
            // Shorter texts come first, so that line 9 of a file comes before its line 10.
            stalled.lines.sort_by(|one, other| (one.len(), one).cmp(&(other.len(), other)));
        }
        // The more sites of this node have stalled recently, the longer this one rests.
        self.rests.retain(|_, (until, _)| at.saturating_duration_since(*until) < self.longest * RECENT);
        let others = self.rests.iter().filter(|((of, other), _)| *of == node && *other != site);
        let sites = 1.0 + others.map(|(_, (_, kind))| weight(*kind)).sum::<f64>() / weight(kind);
        // Windows of races differ by orders of magnitude, so the length is uniform on a logarithmic scale.
        // A site that threads seldom pass has few chances, so it gets only long stalls.
        let is_rare = self.rests.get(&(node, site)).is_none_or(|(until, _)| at > *until + self.longest);
        let spread = if is_rare { RARE_SPREAD } else { SPREAD };
        let length = self.longest.div_f64(spread.powf(self.random.random()));
        let rest = length.mul_f64(REST * sites * self.random.random_range(0.5..1.5));
        let resume = at + length;
        let rest_end = resume + rest;
        self.rests.insert((node, site), (rest_end, kind));
        Decision { resume, again: Some(rest_end) }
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
        Arrival {
            node: NodeId(1),
            place,
            place_kind: SiteKind::Other,
            site,
            kind: SiteKind::Other,
            line: None,
            at,
        }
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
    fn a_few_places_are_drawn_and_one_between_two_locks_most_often() {
        let names = ["apply", "b", "c", "d", "e", "f", "g", "h", "elect", "snapshot", "recover", "late"];
        let mut drawn: BTreeMap<String, u32> = BTreeMap::new();
        for seed in 0..200 {
            let (mut schedule, start) = (Schedule::new(LONGEST, true, seed), Instant::now());
            for name in &names[..8] {
                let place_kind = if *name == "apply" { SiteKind::BetweenLocks } else { SiteKind::Other };
                let passed = Decision { resume: start, again: Some(start + SURVEY) };
                assert_eq!(schedule.decide(&Arrival { place_kind, ..arrival(name, 0, start) }), passed);
            }
            for (site, name) in (0..).zip(names) {
                schedule.decide(&arrival(name, site, start + SURVEY));
            }
            let stalled: Vec<String> = schedule.stalled().into_iter().map(|stall| stall.place).collect();
            assert!((FREQUENT_PLACES..=FREQUENT_PLACES + RARE_PLACES).contains(&stalled.len()));
            assert_eq!(names.iter().filter(|name| schedule.wants(name)).count(), stalled.len());
            stalled.into_iter().for_each(|place| *drawn.entry(place).or_default() += 1);
        }
        assert_eq!(drawn.len(), names.len());
        assert!(drawn["apply"] > 2 * drawn["b"], "{drawn:?}");
    }
}
