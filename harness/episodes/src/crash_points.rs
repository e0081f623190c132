//! Chooses the crash points of an episode, and the fault to inject at them. What has not been tried comes first.

use std::collections::BTreeSet;

use nemesis::traits::{CRASH_AT, timed_fault};
use rand::RngExt;
use rand::seq::{IndexedRandom, SliceRandom};
use rand_chacha::ChaCha12Rng;
use rundir::Stage;

use super::coverage::{HuntCoverage, PointCoverage};
use super::exercised::sum;
use super::fault_patterns::round;
use super::method::Method;
use super::options::{EpisodeOptions, PointOptions};

/// The `crash-at` of one episode.
#[derive(Clone, Debug)]
pub struct CrashPointChoice {
    pub stage: Stage,
    pub method: Method,
    pub points: Vec<String>,
    /// How many of the points get the fault, in the order in which the nodes reach them.
    pub injections: usize,
}

/// Everything that the choice depends on.
pub struct CrashPointChooser<'a> {
    pub options: &'a PointOptions,
    pub all_hunts: &'a HuntCoverage,
    pub this_hunt: &'a HuntCoverage,
    pub stages: &'a [Stage],
    /// The faults to leave out.
    pub banned: &'a [String],
    /// The points that have led to a known finding.
    pub avoided: &'a BTreeSet<String>,
    /// The choices of the episodes that are still running. The coverage lacks their hits, so an equal choice would repeat them.
    pub in_progress: &'a [(Stage, Method)],
}

#[derive(Clone, Copy)]
struct ScoredPoint<'a> {
    name: &'a str,
    coverage: &'a PointCoverage,
    score: f64,
}

/// A stage and a method, with the points that are worth arming for them.
struct Candidate<'a> {
    stage: Stage,
    method: Method,
    points: Vec<ScoredPoint<'a>>,
    weight: f64,
}

impl<'a> CrashPointChooser<'a> {
    /// `None` if no point is known, or if every method is left out.
    pub fn choose(&self, random: &mut ChaCha12Rng) -> Option<CrashPointChoice> {
        let mut candidates = Vec::new();
        for &stage in self.stages {
            let points = self.points_in(stage);
            for (method, weight) in self.options.methods {
                if !points.is_empty() && self.is_allowed(method) {
                    let running =
                        self.in_progress.iter().filter(|choice| **choice == (stage, method)).count();
                    let weight = weight * decay(running as u64, self.options.hit_decay);
                    candidates.push(self.candidate(stage, method, weight, &points));
                }
            }
        }
        let chosen = candidates.choose_weighted(random, |candidate| candidate.weight).ok()?;
        let mut points = chosen.points.clone();
        // The sort is stable, so the shuffle decides among points with equal scores.
        points.shuffle(random);
        points.sort_by(|one, other| other.score.total_cmp(&one.score));
        points.truncate(self.options.armed_max);
        Some(CrashPointChoice {
            stage: chosen.stage,
            method: chosen.method,
            injections: points.len().min(self.options.injections_max),
            points: points.iter().map(|point| point.name.to_owned()).collect(),
        })
    }

    fn is_allowed(&self, method: Method) -> bool {
        !self.banned.iter().any(|fault| fault == timed_fault(method.effect) || fault == CRASH_AT)
    }

    /// The points that nodes pass in this stage, scored by the factors that do not depend on the method.
    fn points_in(&self, stage: Stage) -> Vec<ScoredPoint<'a>> {
        let options = self.options;
        let mut points = Vec::new();
        for (name, coverage) in self.all_hunts.known_points() {
            if !coverage.passes.contains_key(stage.word()) {
                continue;
            }
            let hits = hits_in(coverage, stage);
            let misses = coverage.missed.get(stage.word()).copied().unwrap_or(0);
            // Hits prove that the point can be reached, so each of them makes the misses count less.
            let mut score = decay(misses / hits.saturating_add(2), options.miss_decay);
            if self.this_hunt.points.get(name).is_none_or(|point| point.hits.is_empty()) {
                score *= options.unhit_in_this_hunt_factor;
            }
            if hits == 0 {
                score *= options.unhit_in_stage_factor;
            }
            if is_passed_by_chance(coverage, stage) {
                score *= options.by_chance_factor;
            }
            if self.avoided.contains(name) {
                score *= options.known_finding_factor;
            }
            points.push(ScoredPoint { name, coverage, score });
        }
        points
    }

    fn candidate(
        &self,
        stage: Stage,
        method: Method,
        weight: f64,
        points: &[ScoredPoint<'a>],
    ) -> Candidate<'a> {
        let options = self.options;
        let key = method.key(stage);
        let mut points = points.to_vec();
        for point in &mut points {
            point.score *= decay(point.coverage.hits.get(&key).copied().unwrap_or(0), options.hit_decay);
            if rundir::PointName::of(point.name).is_half_written(method.side) {
                point.score *= options.half_written_factor;
            }
        }
        let best = points.iter().map(|point| point.score).fold(0.0, f64::max);
        points.retain(|point| point.score >= best * options.score_share_min);
        let injections = points.len().min(options.injections_max) as f64;
        let weight = (weight * best * injections.powf(options.breadth_exponent)).powi(options.greed);
        Candidate { stage, method, points, weight }
    }
}

/// Whether the point belongs to another stage, and a node has only happened to pass it in this one.
fn is_passed_by_chance(point: &PointCoverage, stage: Stage) -> bool {
    /// A point of normal operation is passed at least this many times as often there as during recoveries.
    const RUN_TO_RECOVERY_RATIO: u64 = 10;
    let passes = |stage: Stage| point.passes.get(stage.word()).copied().unwrap_or(0);
    let is_of_run = passes(stage).saturating_mul(RUN_TO_RECOVERY_RATIO) < passes(Stage::Run);
    passes(stage) < 2 || (stage == Stage::Recovery && is_of_run)
}

fn hits_in(point: &PointCoverage, stage: Stage) -> u64 {
    let in_stage = point.hits.iter().filter(|(key, _)| key.starts_with(stage.word()));
    sum(in_stage.map(|(_, count)| count))
}

fn decay(count: u64, exponent: i32) -> f64 {
    1.0 / (1.0 + count as f64).powi(exponent)
}

impl CrashPointChoice {
    /// The step as it is written in a suite.
    pub fn step(&self, options: &EpisodeOptions, failover_ns: u64, random: &mut ChaCha12Rng) -> String {
        let time = |failovers: f64| units::duration_text(round(failovers * failover_ns as f64));
        let Method { effect, side, is_together } = self.method;
        let together = if is_together {
            format!(", together: {}", time(options.together_failovers))
        } else {
            String::new()
        };
        format!(
            "{CRASH_AT}: {{ target: all, point: {}, how: {}, side: {}, strikes: {}, down: {}, during: {}{together} }}",
            serde_json::json!(self.points),
            effect.word(),
            side.word(),
            self.injections,
            time(random.random_range(options.down_failovers.clone())),
            self.stage.word(),
        )
    }
}
