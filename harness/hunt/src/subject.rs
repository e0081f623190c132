//! The subject of a hunt: a store, or the store and the faults of a suite. Its beat is measured before the first episode.

use basics::exit::{Exit, Failure};
use checker::params::{Param, Params};
use events::EventKinds;
use events::moment::Moment;
use runs::RunRequest;
use stores::search::{SearchProfile, Timers};
use suite::{CheckUse, EvidenceSource, FaultUse, STRICT_CHECKS, Suite, Vocabulary, write};

use super::coverage::{DRAWN_EPISODES_MIN, Needs};
use super::failover::{self, Measured};
use super::lab::{self, Lab};
use super::store::Store;
use super::{profile, storms};

const MILLISECOND: u64 = 1_000_000;
const SECOND: u64 = 1_000_000_000;
/// The highest speed that a hunt chooses by itself.
const SPEED_MAX: u32 = 5;
/// A higher speed is chosen only while a beat keeps this true length. Processes need their time to start and to work.
const TRUE_BEAT_NS: u64 = 400_000_000;
/// The beat of a store whose change of leaders cannot be seen.
const USUAL_BEAT_NS: u64 = SECOND;
const BEAT_NS_MIN: u64 = 100_000_000;
/// The longest wait for a new leader, unless the store states a slower failover.
const FAILOVER_PATIENCE_NS: u64 = 40 * SECOND;
/// The patience for a recovery. It is long, because episodes share the processors.
const QUIESCE_NS_MIN: u64 = 10 * SECOND;

/// Each workload that the store cannot do is replaced by one that it can.
const WORKLOADS: [&str; 8] = [
    "register",
    "register, mix: { read: 9, write: 2 }",
    "append",
    "set, mix: { add: 3, members: 1 }",
    "queue",
    "log",
    "transactions",
    "watch",
];

/// The origin of the faults of episodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FaultSource {
    /// The storms, with drawn settings and sizes.
    Storms,
    /// The mix of a suite, at drawn moments.
    Mix,
    /// The suite as it is, with new seeds.
    AsWritten,
}

/// The fixed part of all episodes.
#[derive(Clone)]
pub struct Subject {
    pub store: Store,
    /// One suite for each workload. Never empty.
    pub(super) bases: Vec<Suite>,
    /// The file of a suite that runs as it is.
    pub(super) text: String,
    pub(super) faults: FaultSource,
    pub(super) profile: SearchProfile,
    /// The sizes of clusters to draw from.
    pub(super) sizes: Vec<u16>,
    /// The time from the failure of a leader to the next one, by the clocks of the nodes. 0 until it is known.
    pub beat_ns: u64,
    /// Whether the store was seen to replace its leader.
    pub(super) fails_over: bool,
    /// The timers for some episodes, if the hunt has given the store its fast ones.
    pub(super) calm_timers: Option<Timers>,
    /// Whether the user or the suite asks for a higher speed. A hunt gives up only a speed that a hunt has chosen.
    pub(super) has_given_speed: bool,
    /// Why the store did not run at the speed that the hunt tried first.
    pub(super) speed_refused: Option<String>,
}

impl Subject {
    /// The store of this name in the vocabulary, with these `--set` arguments.
    pub fn of_store(name: &str, sets: &[String], vocabulary: &Vocabulary) -> Result<Self, Failure> {
        let (mut bases, mut problem) = (Vec::new(), None);
        for workload in WORKLOADS {
            let text = format!(
                "version: 1\nname: hunt\nsystem: {{ nodes: 3, data: memory }}\nworkload: {{ kind: {workload} }}\nduration: 1s\n"
            );
            match suite::read_file_for(
                suite::Replaced::store(name),
                "the suite of the hunt",
                text.as_bytes(),
                sets,
                vocabulary,
            ) {
                Ok((file, _)) => {
                    bases.extend(Some(file.suites[0].clone()).filter(|suite| !bases.contains(suite)))
                }
                Err(problems) => problem = problem.or(Some(problems.to_string())),
            }
        }
        let first = bases
            .first()
            .ok_or_else(|| Failure::usage(problem.unwrap_or_default().trim_start_matches("error: ")))?;
        let mut subject = Self { faults: FaultSource::Storms, ..Self::of_suite(first.clone(), "") };
        let profile = subject.profile;
        let facts = first.system.facts();
        subject.sizes = if facts.sizes.is_empty() { profile.sizes.to_vec() } else { facts.sizes };
        let fast_timers = profile.fast_timers.filter(|_| !profile::has_own_times(&first.system));
        let has_traces = facts.events.traced == EventKinds::TRACED;
        for base in &mut bases {
            let strict = STRICT_CHECKS.iter().filter(|_| has_traces);
            base.checks.extend(strict.map(|name| CheckUse {
                check: (*name).to_owned(),
                named: false,
                timeout_ns: SECOND,
                settings: Params::default(),
            }));
            if let Some(rules) = &base.system.rules {
                base.checks.retain(|used| profile.fits(&used.check, rules));
            }
            base.quiesce_ns = base.quiesce_ns.max(QUIESCE_NS_MIN);
            if let Some(timers) = fast_timers {
                profile::set_timers(&mut base.system, timers);
                (subject.beat_ns, subject.fails_over) = (timers.beat_ns, true);
                subject.calm_timers = profile.calm_timers;
            }
        }
        Ok(Self { bases, ..subject })
    }

    /// The store, the workload, the faults and the checks of a suite.
    pub fn of_suite(suite: Suite, text: &str) -> Self {
        // Claims are about the whole length of a suite.
        let has_mix = suite.faults.as_ref().is_some_and(|faults| !faults.mix.is_empty())
            && suite.expect.claims().is_empty();
        Self {
            store: Store::of(&suite.system),
            profile: suite.system.facts().search,
            sizes: vec![suite.system.nodes],
            text: text.to_owned(),
            faults: if has_mix { FaultSource::Mix } else { FaultSource::AsWritten },
            bases: vec![suite],
            beat_ns: 0,
            fails_over: false,
            calm_timers: None,
            has_given_speed: false,
            speed_refused: None,
        }
    }

    /// A suite that stands for all episodes.
    pub fn suite(&self) -> &Suite {
        &self.bases[0]
    }

    /// Gives every episode so many nodes.
    pub fn fix_nodes(&mut self, nodes: u16) {
        self.sizes = vec![nodes];
    }

    /// Leaves out the checks of traces, logs and status.
    pub fn judge_clients_only(&mut self) {
        for base in &mut self.bases {
            base.checks.retain(|used| {
                self.store.vocabulary.check(&used.check).is_some_and(|check| {
                    !matches!(check.evidence, EvidenceSource::Trace(_) | EvidenceSource::Reports(_))
                })
            });
        }
    }

    /// The moments that episodes can reach.
    pub fn moments(&self) -> impl Iterator<Item = Moment> {
        let store =
            self.store.vocabulary.system(&self.store.word).filter(|_| self.faults != FaultSource::AsWritten);
        Moment::ALL
            .iter()
            .copied()
            .filter(move |moment| store.is_some_and(|store| moment.is_visible(&store.facts)))
    }

    /// How many episodes fit side by side on this machine.
    pub fn usual_jobs(suite: &Suite) -> usize {
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        (cores * suite.system.facts().search.jobs_per_core).min(64)
    }

    /// Measures the beat, and chooses a speed unless one is given.
    pub fn calibrate(&mut self, speed: Option<u32>, lab: &Lab) -> Result<(), Failure> {
        let keeps_speed = self.faults != FaultSource::Storms || self.profile.keeps_speed;
        let given = speed.or(keeps_speed.then_some(self.suite().system.speed));
        let mut speed = given.unwrap_or(SPEED_MAX);
        self.has_given_speed = given.is_some_and(|given| given > 1);
        if self.beat_ns == 0 && self.faults != FaultSource::AsWritten {
            let mut measured = self.failover_ns(speed, lab);
            if let Err(failure) = &measured
                && given.is_none()
                && !lab.is_interrupted()
            {
                // This host, or this store, does not work with faster clocks.
                self.speed_refused = Some(refusal(speed, &failure.message));
                speed = 1;
                measured = self.failover_ns(speed, lab);
            }
            let measured = measured?;
            self.fails_over = measured.is_some();
            self.beat_ns = storms::round(measured.unwrap_or(USUAL_BEAT_NS).max(BEAT_NS_MIN) as f64);
        }
        let speed = given.unwrap_or((self.beat_ns / TRUE_BEAT_NS).clamp(1, speed.into()) as u32);
        self.set_speed(speed);
        Ok(())
    }

    pub(super) fn set_speed(&mut self, speed: u32) {
        self.bases.iter_mut().for_each(|base| base.system.speed = speed);
    }

    /// The evidence that a pass needs, before the episodes add their calls.
    pub(super) fn needs(&self) -> Needs {
        let mix = self.suite().faults.iter().flat_map(|faults| &faults.mix);
        let shows_failover = self.sizes[0] > 1 && self.moments().any(|moment| moment == Moment::Elected);
        let aims_at_leader = match self.faults {
            FaultSource::Storms => true,
            FaultSource::Mix => self.suite().faults_against_leader().next().is_some(),
            FaultSource::AsWritten => false,
        };
        Needs {
            episodes: if self.faults == FaultSource::AsWritten { 1 } else { DRAWN_EPISODES_MIN },
            calls: 0,
            leader_change: aims_at_leader && shows_failover,
            faults: mix.map(|used| used.fault.clone()).collect(),
        }
    }

    /// Pauses the leader once, and measures the time until another node leads. `None` if that is not seen.
    fn failover_ns(&self, speed: u32, lab: &Lab) -> Result<Option<u64>, Failure> {
        let suite = self.measuring_suite(speed);
        let text = write::suite(&suite, &self.store.word);
        let request = RunRequest { version: &lab.version, ..RunRequest::new(&suite, &text, "", 1) };
        let Measured { judged, failover_ns } = failover::measure(&lab.runner, &request, &lab.out, None)?;
        if let (Some(why), None) = (&judged.harness_failure, &judged.unavailable) {
            return Err(Failure::harness(format!("{why}\n  the run is in {}", judged.directory.display())));
        }
        lab::discard(&judged);
        judged.unavailable.map_or(Ok(failover_ns.ok()), |why| Err(Failure::new(Exit::Unavailable, why)))
    }

    /// Where no failover can be seen, this suite has no faults. It then only shows whether the store runs at this speed.
    fn measuring_suite(&self, speed: u32) -> Suite {
        let mut suite = Suite { name: "hunt".to_owned(), cell: None, ..self.suite().clone() };
        (suite.system.speed, suite.system.nodes, suite.workload.rate) = (
            speed,
            self.sizes[0],
            suite.system.facts().limits.rate().map_or(Some(20.0), |most| Some(most.min(20.0))),
        );
        let stated_ns = suite.system.facts().failover_ns.unwrap_or(0);
        let patience_ns = FAILOVER_PATIENCE_NS.max(stated_ns.saturating_mul(2));
        let shows_failover = self.sizes[0] >= 3 && self.moments().any(|moment| moment == Moment::Elected);
        suite.faults = shows_failover.then(|| failover::faults(pause_of_actor(), patience_ns));
        suite.duration_ns = if shows_failover { patience_ns } else { MILLISECOND };
        suite
    }
}

/// A pause that lasts until the final healing.
fn pause_of_actor() -> FaultUse {
    let mut settings = suite::defaults(nemesis::faults::find("pause").map_or(&[], |kind| kind.settings));
    settings.0.insert("target".to_owned(), Param::Text("actor".to_owned()));
    settings.0.remove("for");
    FaultUse { fault: "pause".to_owned(), weight: 1, settings }
}

/// The remark of a hunt that gives up a speed.
pub(super) fn refusal(speed: u32, why: &str) -> String {
    format!(
        "the hunt went on at 1x, because a run at {speed}x said: {}",
        why.lines().next().unwrap_or_default()
    )
}
