//! Runs the search against a simulated store, without processes or time. The scheduler, the coverage and the deduplication are the real ones.

mod ablation;
mod store;
mod tests;

use std::collections::BTreeSet;

use episodes::coverage::{ArmedPoints, Coverage};
use episodes::crash_points::CrashPointChoice;
use episodes::method::Method;
use episodes::options::SearchOptions;
use episodes::situations::choice::Offer;
use episodes::subject::Subject;
use nemesis::settings;
use rand::SeedableRng;
use rand_chacha::ChaCha12Rng;
use rundir::{CrashEffect, CrashPointHitRecord, Side, Stage};
use runs::part::Part;
use shrink::class_of;
use suite::{FaultPlan, FaultStep, FaultUse, Suite};

use self::store::{Bug, Fault, SimulatedStore};
use crate::finding::Finding;
use crate::keep_going_tests::finding;
use crate::schedule::{Scheduler, Source};
use crate::state::State;

fn subject(store: &str) -> Subject {
    Subject { failover_ns: 120_000_000, ..Subject::of_store(store, &[], &suite::vocabulary()).unwrap() }
}

/// A hunt that keeps going.
struct Simulation<'a> {
    subject: &'a Subject,
    store: &'a SimulatedStore,
    options: &'a SearchOptions,
    /// The bugs that end an episode.
    bugs: Vec<Bug>,
    /// Whether episodes are drawn as whole suites. That takes nearly all the time, and crash points do not need it.
    draws_suites: bool,
    seed: u64,
}

/// The result of a simulated hunt.
struct Hunted {
    /// The faults of each episode, in order.
    episodes: Vec<Vec<Fault>>,
    state: State,
}

impl Hunted {
    /// The number of the first episode that triggers the bug, counted from 1.
    fn episodes_until(&self, bug: &Bug) -> Option<usize> {
        let index = self.episodes.iter().position(|faults| bug.triggered_at(faults).is_some())?;
        Some(index + 1)
    }
}

impl<'a> Simulation<'a> {
    fn new(subject: &'a Subject, store: &'a SimulatedStore, options: &'a SearchOptions, seed: u64) -> Self {
        Self {
            subject,
            store,
            options,
            bugs: Vec::new(),
            draws_suites: false,
            // Hunts with neighbouring seeds would share most of their episodes.
            seed: seed * 1_000_003,
        }
    }

    fn run(&self, episodes: usize) -> Hunted {
        let Self { subject, options, seed, .. } = *self;
        let limit = std::time::Duration::from_secs(600);
        let offer = &if self.draws_suites { Offer::of(subject) } else { Offer::default() };
        let scheduler = Scheduler { subject, offer, options, kept: &[], seed, part: Part::WHOLE, limit };
        let mut state = State::default();
        let mut random = ChaCha12Rng::seed_from_u64(!seed);
        let episodes = (0..episodes)
            .map(|number| {
                self.run_episode(&scheduler, &mut state, number as f64 / episodes as f64, &mut random)
            })
            .collect();
        Hunted { episodes, state }
    }

    fn run_episode(
        &self,
        scheduler: &Scheduler<'_>,
        state: &mut State,
        time_used: f64,
        random: &mut ChaCha12Rng,
    ) -> Vec<Fault> {
        let scheduled = scheduler.next(state, time_used);
        let (suite, armed) = match scheduled.source {
            Source::Draw { guide, .. } if !self.draws_suites => {
                (self.subject.suite().clone(), guide.crash_points)
            }
            source => {
                let suite = source.into_episode(self.subject, scheduled.seed, self.options).unwrap().suite;
                let armed = suite.faults.iter().flat_map(FaultPlan::uses).find_map(crash_points_of);
                (suite, armed)
            }
        };
        let mut coverage = Coverage::default();
        let mut faults = Vec::new();
        if scheduled.records_points || armed.is_some() {
            let passes = self.store.passes(random);
            coverage.note_passes(&passes);
            faults.extend(armed.iter().flat_map(|armed| self.store.injections(armed, &passes)));
        }
        let injections = faults.len();
        faults.extend(steps_of(&suite));

        let triggered =
            self.bugs.iter().enumerate().filter_map(|(bug, one)| Some((one.triggered_at(&faults)?, bug)));
        let first_triggered = triggered.min();
        if let Some((last_fault, _)) = first_triggered {
            faults.truncate(last_fault + 1);
        }
        if let Some(armed) = &armed {
            note_injections(&mut coverage, armed, &faults);
        }
        if let Some(plan) = &suite.faults {
            let played = faults.len().saturating_sub(injections) + usize::from(armed.is_some());
            coverage.note_pairs(plan, |_, id| id < played as u64);
        }
        state.summary.episodes += 1;
        state.add_coverage(coverage);
        if let Some((_, bug)) = first_triggered {
            let finding = finding_of(bug, &faults, state.summary.episodes);
            state.add_occurrence(finding, &suite, self.subject, &self.options.findings);
        }
        faults
    }
}

/// Reads back the `crash-at` of a drawn suite.
fn crash_points_of(used: &FaultUse) -> Option<CrashPointChoice> {
    if !nemesis::faults::strikes_at_files(&used.fault, &used.settings) {
        return None;
    }
    let armed = ArmedPoints::of(&used.settings);
    let word = |name| settings::text(&used.settings, name).unwrap();
    let method = Method {
        effect: CrashEffect::ALL.into_iter().find(|effect| effect.word() == word("how")).unwrap(),
        side: if word("side") == Side::After.word() { Side::After } else { Side::Before },
        is_together: armed.is_together,
    };
    Some(CrashPointChoice {
        stage: Stage::ALL.into_iter().find(|stage| stage.word() == armed.stage).unwrap(),
        method,
        points: armed.points.iter().map(|point| (*point).to_owned()).collect(),
        injections: settings::count(&used.settings, "strikes").unwrap() as usize,
    })
}

/// The faults of a suite other than its crash points. The simulated store reaches every moment.
fn steps_of(suite: &Suite) -> Vec<Fault> {
    let mut faults = Vec::new();
    let mut moment = None;
    for step in suite.faults.iter().flat_map(FaultPlan::all_steps) {
        match step {
            FaultStep::Wait(awaited) | FaultStep::After(awaited) => moment = Some(awaited.name()),
            FaultStep::Fault(used) if crash_points_of(used).is_none() => {
                faults.push(Fault::Step { name: used.fault.clone(), class: class_of(used), moment });
            }
            _ => {}
        }
    }
    faults
}

fn note_injections(coverage: &mut Coverage, armed: &CrashPointChoice, faults: &[Fault]) {
    let Method { effect, side, is_together } = armed.method;
    let record = |point: &str| CrashPointHitRecord {
        at: 0,
        point: point.to_owned(),
        stage: armed.stage,
        nodes: Vec::new(),
        how: effect,
        side,
    };
    let records: Vec<CrashPointHitRecord> = faults.iter().filter_map(Fault::point).map(record).collect();
    let points = armed.points.iter().map(String::as_str).collect();
    coverage.note_injections(&ArmedPoints { stage: armed.stage.word(), points, is_together }, &records);
}

/// Each bug crashes a node with a message of its own.
fn finding_of(bug: usize, faults: &[Fault], episode: u64) -> Finding {
    let classes: BTreeSet<&str> = faults
        .iter()
        .map(|fault| match fault {
            Fault::Injection { method, .. } => nemesis::traits::timed_fault(method.effect),
            Fault::Step { class, .. } => class,
        })
        .collect();
    let mut finding = finding(&format!("bug {bug}"), &Vec::from_iter(classes), "register");
    finding.directory = format!("run-{episode}");
    finding.after_seconds = episode as f64;
    let cause = finding.cause.as_mut().unwrap();
    cause.faults = faults.len() as u64;
    cause.suspects = faults.iter().rev().filter_map(Fault::point).map(str::to_owned).collect();
    cause.point = cause.suspects.first().cloned();
    finding
}
