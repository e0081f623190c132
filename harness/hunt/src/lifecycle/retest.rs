//! The runs of known findings in one command: which run comes next, what it has shown, and when there are enough. It starts no run.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Instant;

use episodes::episode::Episode;
use episodes::store::Store;
use judge::{Check, Judged};
use runs::run_files;
use runs::run_pool::RunPool;
use suite::{Suite, write};

use super::known::{Known, Sources};
use super::observation::{FindingRef, Observation, Observed, Substitute, run_name};
use super::record::Record;
use super::review::StoreChange;
use super::state::{has_met_aim, is_same_store};
use super::{Review, Timestamp, nearest, rate};
use crate::accepted::Accepted;
use crate::dedup;
use crate::finding::Finding;
use crate::found::{self, KeptSuite};
use crate::results;

/// Of this many runs, one aims at the suite's own crash point although that seems to be gone, because it may only be rare.
const OWN_TURN_EVERY: u64 = 3;
/// A retest gives up after this many runs without evidence, and two more for each pass.
const WITHOUT_EVIDENCE_MAX: u64 = 3;
/// Every episode of a hunted suite is a run of its findings. Beyond the passes that a fix needs, only this many are recorded.
const RECORDED_RUNS_MIN: u64 = 100;

/// What a run of a kept suite aims at.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Aim {
    Own,
    Substitute(Substitute),
}

/// The runs of one kept suite in this command.
#[derive(Clone, Debug, Default)]
struct Progress {
    begun: u64,
    ended: u64,
    /// The suites that take its place once a run has not reached its crash point or moment, each with the name of its aim.
    substitutes: Vec<(String, Suite)>,
    substitutes_begun: usize,
}

#[derive(Clone, Debug, Default)]
pub struct Retests {
    /// The fingerprint of the store.
    store: String,
    pub(crate) started: Timestamp,
    /// The moment of `started` on the monotonic clock, which never jumps.
    start: Option<Instant>,
    known: Vec<Known>,
    /// The observations of earlier commands, and then those of this one.
    observations: Vec<Observation>,
    /// By the file of a kept suite.
    progress: BTreeMap<String, Progress>,
}

impl Retests {
    /// Reads what the `--out` folder and the kept suites know about the findings of a subject. `hunted` is a suite that runs as it is.
    pub fn new(
        subject: &str,
        store: String,
        kept: &[KeptSuite],
        hunted: Option<&Suite>,
        pool: &RunPool,
    ) -> Self {
        let results = results::read_all(results::in_folder(&pool.out));
        let known = Sources { subject, results: &results, kept, hunted, out: &pool.out }.known();
        Self::of(known, &Record::read(&pool.out), store)
    }

    pub(super) fn of(known: Vec<Known>, record: &Record, store: String) -> Self {
        let is_of_subject = |observation: &&Observation| {
            known.iter().any(|own| own.reference.subject == observation.finding.subject)
        };
        let mut observations: Vec<Observation> = record.all().filter(is_of_subject).cloned().collect();
        for of_header in known.iter().flat_map(Known::observations_of_header) {
            if !observations.contains(&of_header) {
                observations.push(of_header);
            }
        }
        let started = observations
            .iter()
            .map(|observation| observation.command.next())
            .fold(record.next_time(), Timestamp::max);
        Self { store, started, start: Some(Instant::now()), known, observations, progress: BTreeMap::new() }
    }

    /// Forgets the findings of other suites, which a gate does not run.
    pub(super) fn keep_only(&mut self, kept: &KeptSuite) {
        self.known.retain(|known| known.reference.suite.as_ref() == Some(&kept.file));
    }

    pub(crate) fn store(&self) -> &str {
        &self.store
    }

    /// The findings whose suite is in this file, or else those of the hunted suite.
    fn of_suite<'r>(&'r self, file: Option<&'r str>) -> impl Iterator<Item = &'r Known> {
        self.known.iter().filter(move |known| known.reference.suite.as_deref() == file)
    }

    /// The observations of a finding and its suite on today's store.
    fn here(&self, known: &Known) -> Vec<&Observation> {
        let is_its = |observation: &&Observation| {
            (&observation.finding.id, observation.finding.suite_name())
                == (&known.reference.id, known.reference.suite_name())
                && is_same_store(observation.store.as_deref(), Some(&self.store))
        };
        self.observations.iter().filter(is_its).collect()
    }

    /// How many observations of this command about a finding are of a kind.
    fn count(&self, known: &Known, is_it: impl Fn(&Observation) -> bool) -> u64 {
        self.here(known)
            .into_iter()
            .filter(|observation| observation.command == self.started && is_it(observation))
            .count() as u64
    }

    /// Whether this command has taken a run of the suite to its end.
    pub(crate) fn has_run(&self, kept: &KeptSuite) -> bool {
        self.of_suite(Some(&kept.file))
            .any(|known| self.count(known, |observation| observation.run.is_some()) > 0)
    }

    pub(crate) fn begun(&self, kept: &KeptSuite) -> u64 {
        self.progress.get(&kept.file).map_or(0, |progress| progress.begun)
    }

    /// How many more runs of a suite must pass until the state of its findings is clear. 0 if more runs would not help.
    pub(crate) fn passes_wanted(&self, kept: &KeptSuite) -> u64 {
        let Progress { begun, ended, .. } = self.progress.get(&kept.file).cloned().unwrap_or_default();
        debug_assert!(ended <= begun, "a run that has ended counts as begun");
        let wanted = |known: &Known| {
            let review = self.review_so_far(known)?;
            let passes = self.count(known, Observation::is_pass);
            // This includes the runs that left no observation, such as those that were cancelled.
            let is_futile = ended.saturating_sub(passes) >= WITHOUT_EVIDENCE_MAX + 2 * passes;
            let needed = match review.store {
                // To prove each old fix again on each build would make a gate slower with every bug.
                StoreChange::Changed if review.fixed_elsewhere => 1,
                StoreChange::Changed => review.passes_needed.max(1),
                // No pass can show a fix here, but enough runs show a bug that is still there.
                StoreChange::Unchanged | StoreChange::Unknown => rate::passes_needed(review.before),
            };
            let is_decided = kept.is_accepted || review.runs.failed > 0 || is_futile;
            // The runs in progress count as passes, so that no more begin than are needed.
            (!is_decided).then(|| needed.saturating_sub(review.runs.passed + (begun - ended)))
        };
        self.of_suite(Some(&kept.file)).filter_map(wanted).max().unwrap_or(0)
    }

    /// Whether the runs of a suite have tested nothing so far, and it has no substitute either.
    pub(crate) fn is_idle(&self, kept: &KeptSuite) -> bool {
        let is_idle = |known: &Known| {
            self.count(known, Observation::is_pass) == 0
                && self.count(known, |observation| observation.omission().is_some()) > 0
        };
        self.progress.get(&kept.file).is_some_and(|progress| progress.substitutes.is_empty())
            && self.of_suite(Some(&kept.file)).any(is_idle)
    }

    /// The next run of a suite. Call [`Self::end`] when it is over, whatever became of it.
    pub(crate) fn begin(&mut self, kept: &KeptSuite) -> (Aim, Episode) {
        let is_gone = self.of_suite(Some(&kept.file)).all(|known| !has_met_aim(&self.here(known)));
        let progress = self.progress.entry(kept.file.clone()).or_default();
        progress.begun += 1;
        let of = progress.substitutes.len();
        let is_own_turn = progress.substitutes_begun >= of && progress.begun.is_multiple_of(OWN_TURN_EVERY);
        if !is_gone || of == 0 || is_own_turn {
            return (Aim::Own, Episode { suite: kept.suite.clone(), text: kept.text.clone() });
        }
        let (name, suite) = progress.substitutes[progress.substitutes_begun % of].clone();
        progress.substitutes_begun += 1;
        let named = Suite { name: found::suite_name(&suite.name), ..suite.clone() };
        let text = write::suite(&named, &Store::new(&suite.system).word);
        (Aim::Substitute(Substitute { name, of }), Episode { suite, text })
    }

    pub(crate) fn end(&mut self, file: &str) {
        let progress = self.progress.entry(file.to_owned()).or_default();
        progress.ended += 1;
        progress.begun = progress.begun.max(progress.ended);
    }

    /// Adds a run of the kept suite in `file`, or else of the hunted suite. Its directory must still be there.
    pub(crate) fn observe(&mut self, file: Option<&str>, aim: &Aim, suite: &Suite, judged: &Judged) {
        let mut new = Vec::new();
        for known in self.of_suite(file) {
            let result = result_of(known, aim, suite, judged);
            let most = rate::passes_needed(known.reference.rate).max(RECORDED_RUNS_MIN);
            let is_alike = |observation: &Observation| {
                std::mem::discriminant(&observation.result) == std::mem::discriminant(&result)
            };
            if self.count(known, is_alike) < most {
                new.push(self.observation(known, Some(&judged.directory), result));
            }
        }
        let unreached = new.iter().filter_map(Observation::omission).find(|omission| omission.is_unreached());
        if let (Some(file), Aim::Own, Some(unreached)) = (file, aim, unreached) {
            let progress = self.progress.entry(file.to_owned()).or_default();
            if progress.substitutes.is_empty()
                && let Some(record) = run_files::record(judged)
            {
                progress.substitutes = nearest::of(suite, &unreached.item, &record);
            }
        }
        self.observations.extend(new);
    }

    /// Forgets a failed run that only the speed has caused.
    pub(crate) fn retract(&mut self, run: &Path) {
        let name = Some(run_name(run));
        self.observations
            .retain(|observation| observation.command != self.started || observation.run != name);
    }

    fn observation(&self, known: &Known, run: Option<&Path>, result: Observed) -> Observation {
        Observation {
            finding: known.reference.clone(),
            store: Some(self.store.clone()),
            command: self.started,
            time: self.started.after(self.start.map(|start| start.elapsed()).unwrap_or_default()),
            run: run.map(run_name),
            result,
        }
    }

    /// The record with this command in it. `occurrences` are those of all its findings, accepted or not.
    fn record(&self, occurrences: &[Finding], accepted: Option<&Accepted>) -> Record {
        let findings = dedup::findings_of(occurrences.to_vec());
        let mut all = self.observations.clone();
        for known in &self.known {
            let mut own = Vec::new();
            let may_be_fixed = || {
                let is_open =
                    |review: Review| review.store == StoreChange::Changed && review.runs.failed == 0;
                known.reference.suite.is_some() && self.review_so_far(known).is_some_and(is_open)
            };
            for new in findings.iter().filter(|new| known.is(new, occurrences, may_be_fixed)) {
                let result = Observed::CameBack { found_as: new.id(), count: new.count() };
                own.push(self.observation(known, Some(new.directory.as_ref()), result));
            }
            if own.is_empty() && self.count(known, |_| true) == 0 {
                own.push(self.observation(known, None, Observed::NotRun));
            }
            all.extend(own);
            let cause = known.finding.as_ref().and_then(|finding| finding.cause.as_ref());
            let is_accepted = accepted
                .zip(cause)
                .is_some_and(|(file, cause)| file.decide(cause, &findings).reason.is_some());
            for observation in all.iter_mut().filter(|observation| {
                observation.command == self.started && observation.finding.id == known.reference.id
            }) {
                observation.finding.is_accepted = is_accepted;
            }
        }
        Record::new(all)
    }

    /// The state of one finding by the runs of its suite alone. Each episode asks for this, so it looks at no other finding.
    fn review_so_far(&self, known: &Known) -> Option<Review> {
        let FindingRef { id, suite, .. } = &known.reference;
        let is_related = |observation: &&Observation| {
            observation.finding.id == *id || observation.finding.suite_name() == known.reference.suite_name()
        };
        let related = self.observations.iter().filter(is_related).cloned();
        let record = Record::new(related.chain([self.observation(known, None, Observed::NotRun)]).collect());
        record.reviews(None).into_iter().find(|review| (&review.id, &review.suite) == (id, suite))
    }

    /// The states of the known findings, and the observations from which a reader of one file can derive them again.
    pub(crate) fn conclude(
        &self,
        occurrences: &[Finding],
        accepted: Option<&Accepted>,
    ) -> (Vec<Review>, Vec<Observation>) {
        let record = self.record(occurrences, accepted);
        let mut reviews = record.reviews(None);
        reviews.retain(|review| self.known.iter().any(|known| known.reference.id == review.id));
        let findings: BTreeMap<&str, &str> =
            self.known.iter().map(|known| (&known.reference.id[..], &known.reference.subject[..])).collect();
        let mut observations = Vec::new();
        for (id, subject) in findings {
            observations.extend(record.extract(subject, id, &self.store));
        }
        (reviews, observations)
    }
}

/// The only place where a run becomes a pass of a finding.
fn result_of(known: &Known, aim: &Aim, suite: &Suite, judged: &Judged) -> Observed {
    let (required, substitute) = match aim {
        Aim::Own => (known.required.clone(), None),
        Aim::Substitute(one) => (known.required.aimed_elsewhere(suite), Some(one.clone())),
    };
    match judged.exercised.covers(&required) {
        _ if judged.checks.iter().any(Check::is_unexpected) => Observed::Failed { substitute },
        Ok(evidence) => Observed::Passed {
            evidence,
            milliseconds: judged.lasted / 1_000_000 / u64::from(suite.system.speed.max(1)),
            substitute,
        },
        Err(omission) => Observed::NoEvidence { omission, substitute },
    }
}
