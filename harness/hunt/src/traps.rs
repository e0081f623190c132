//! Chooses the crash points of an episode, and the way in which they are struck. What was not tried comes first.

use std::collections::BTreeSet;

use nemesis::traits::{CRASH_AT, timed_fault};
use rand::RngExt;
use rand::seq::{IndexedRandom, SliceRandom};
use rand_chacha::ChaCha12Rng;
use rundir::{CrashEffect, Side, Stage};

use super::coverage::sum;
use super::memory::{self, Memory, PointMemory};

/// The strikes of one episode. A start of the cluster costs more than a strike.
const STRIKES: usize = 16;
/// A trap waits for more points than it strikes, because not every episode comes to each.
const POINTS: usize = 40;
/// It waits for no point that is worth so much less than the best one. Frequent points would use up the strikes.
const WORTH_SHARE_MIN: f64 = 0.3;

/// A blow, its side, whether all nodes get it at once, and how likely it is to come first. Ordinary events do.
const WAYS: [(CrashEffect, Side, bool, f64); 10] = [
    (CrashEffect::Kill, Side::Before, false, 3.0),
    (CrashEffect::Kill, Side::After, true, 3.0),
    (CrashEffect::Kill, Side::Before, true, 3.0),
    (CrashEffect::Kill, Side::After, false, 0.5),
    (CrashEffect::PowerFailure, Side::After, true, 1.5),
    (CrashEffect::PowerFailure, Side::Before, true, 1.0),
    (CrashEffect::PowerFailure, Side::Before, false, 1.0),
    (CrashEffect::Error, Side::Before, false, 0.7),
    (CrashEffect::Error, Side::Before, true, 0.7),
    (CrashEffect::Hold, Side::Before, false, 0.4),
];

/// The `crash-at` of one episode.
#[derive(Clone, Debug)]
pub(super) struct TrapChoice {
    pub(super) stage: Stage,
    blow: CrashEffect,
    side: Side,
    pub(super) is_together: bool,
    points: Vec<String>,
}

/// What the choice goes by.
pub(super) struct Traps<'a> {
    /// The memory of all hunts so far, and of this one alone.
    pub(super) all: &'a Memory,
    pub(super) own: &'a Memory,
    pub(super) stages: &'a [Stage],
    pub(super) banned: &'a [String],
    /// Points that have led to a known finding.
    pub(super) avoided: &'a BTreeSet<String>,
    pub(super) part: (u64, u64),
}

impl Traps<'_> {
    /// Whether this hunt has not struck a point that it can hope to strike.
    pub(super) fn have_news(&self) -> bool {
        self.own.known_points().any(|(_, point)| point.struck.is_empty() && sum(point.missed.values()) < 3)
    }

    pub(super) fn choose(&self, random: &mut ChaCha12Rng) -> Option<TrapChoice> {
        let is_allowed =
            |blow| !self.banned.iter().any(|fault| fault == timed_fault(blow) || fault == CRASH_AT);
        let mut choices = Vec::new();
        for (stage, (blow, side, is_together, weight)) in
            self.stages.iter().flat_map(|stage| WAYS.map(|way| (*stage, way)))
        {
            let way = memory::way(stage, blow.word(), side.word(), is_together);
            let in_stage =
                self.all.known_points().filter(|(_, point)| point.passes.contains_key(stage.word()));
            let mut points: Vec<_> = in_stage
                .map(|(name, point)| {
                    (
                        self.worth(name, point, stage, &way) * if is_halfway(name, side) { 2.5 } else { 1.0 },
                        name,
                    )
                })
                .collect();
            points.shuffle(random);
            points.sort_by(|one, other| other.0.total_cmp(&one.0));
            let best = points.first().map_or(0.0, |(worth, _)| *worth);
            points.retain(|(worth, _)| *worth >= best * WORTH_SHARE_MIN && is_allowed(blow));
            points.truncate(POINTS);
            let worth = weight * best * (points.len().min(STRIKES) as f64).sqrt();
            let points = points.into_iter().map(|(_, name)| name.clone()).collect();
            choices.push((worth * worth, TrapChoice { stage, blow, side, is_together, points }));
        }
        choices.choose_weighted(random, |(worth, _)| *worth).ok().map(|(_, choice)| choice.clone())
    }

    fn worth(&self, name: &str, point: &PointMemory, stage: Stage, way: &str) -> f64 {
        let fading = |count: u64| 1.0 / (1.0 + count as f64).powi(2);
        let in_stage = point.struck.iter().filter(|(way, _)| way.starts_with(stage.word()));
        let struck = sum(in_stage.map(|(_, count)| count));
        let missed = point.missed.get(stage.word()).map_or(0, |missed| missed / struck.saturating_add(2));
        let is_new_here = self.own.points.get(name).is_none_or(|point| point.struck.is_empty());
        let passes = |stage: Stage| point.passes.get(stage.word()).copied().unwrap_or(0);
        let factors = [
            (is_new_here, 2.0),
            (struck == 0, 2.0),
            // A node came to it in this stage by chance.
            (
                passes(stage) < 2
                    || (stage == Stage::Recovery && passes(stage).saturating_mul(10) < passes(Stage::Run)),
                0.1,
            ),
            (self.avoided.contains(name), 0.02),
            (
                name.bytes().fold(0_u64, |hash, byte| hash.wrapping_mul(31).wrapping_add(byte.into()))
                    % self.part.1
                    != self.part.0 - 1,
                0.05,
            ),
        ];
        let factor: f64 = factors.iter().filter(|(applies, _)| *applies).map(|(_, factor)| factor).product();
        factor * fading(point.struck.get(way).copied().unwrap_or(0)) * fading(missed)
    }
}

/// Whether a file is empty here, or one step of replacing it is done. Few stores expect that at their start.
fn is_halfway(point: &str, side: Side) -> bool {
    match side {
        Side::Before => point.ends_with(" following create") || point.ends_with(" following truncate"),
        Side::After => {
            ["create ", "truncate ", "rename "].iter().any(|operation| point.starts_with(operation))
        }
    }
}

impl TrapChoice {
    /// The step, as a suite has it. `beats` gives a time in nanoseconds.
    pub(super) fn step(&self, beats: impl Fn(f64) -> u64, random: &mut ChaCha12Rng) -> String {
        let time = |count| units::duration_text(beats(count));
        let down = if self.blow == CrashEffect::Hold {
            random.random_range(0.3..2.0)
        } else {
            random.random_range(0.02..0.3)
        };
        let together = if self.is_together { format!(", together: {}", time(0.7)) } else { String::new() };
        format!(
            "crash-at: {{ target: all, point: {}, how: {}, side: {}, strikes: {}, down: {}, during: {}{together} }}",
            serde_json::json!(self.points),
            self.blow.word(),
            self.side.word(),
            self.points.len().min(STRIKES),
            time(down),
            self.stage.word(),
        )
    }
}
