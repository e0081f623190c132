//! Runs the rows on one store.
//!
//! Invariant: a row is compared with a control run of the same workload and cluster size. `series.rs` decides how often it is run.

use std::path::{Path, PathBuf};
use std::time::Instant;

use checker::params::Param;
use judge::{JudgeLimits, Judged, Judgement};
use parking_lot::{Mutex, MutexGuard};
use rundir::layout::RunDir;
use rundir::plan::Demands;
use runs::failover::{self, Cache};
use runs::{RunRequest, Runner};
use stores::isolation::{Level, TransactionOptions};
use suite::scenario::ClusterSize;
use suite::{Bilingual, Case, Fitted, Language, NotTested, Suite, localized};
use util::exit::{Exit, Failure};

use crate::NS_PER_MS;
use crate::answer::{Answer, AnswerVerdict};
use crate::calibration::{self, Calibration, Control, Failover, Saved};
use crate::nodes;
use crate::observation::{Observation, lost_writes};
use crate::rows::{self, Row};
use crate::series::{self, Series};
use crate::subject::{Identity, Subject};
use crate::verdict::{self, Baseline};

/// `--runs` counts the seed up by one, so the further runs of a row keep this distance.
const SEED_DISTANCE: u64 = 1_000_003;
/// The control run makes up to this many times the calls of a row. Without a fault, a read is stale only right after a write.
const CONTROL_LOAD_FACTOR: f64 = 25.0;

/// A calibrated store. Several threads may ask it at once.
pub struct Examiner {
    bench: Bench,
    calibration: Calibration,
    /// Whether the control run is that of an earlier command.
    is_reused: bool,
    /// The file from which the failover time was read, if an earlier command has measured it.
    failover_file: Option<PathBuf>,
}

/// What every run on the store needs.
struct Bench {
    runner: Runner,
    subject: Subject,
    store: Identity,
    out: PathBuf,
    failover: Failover,
    /// Locked during a control run, so that two rows do not make the same one.
    saved: Mutex<Saved>,
}

impl Examiner {
    /// Measures the failover time unless `cache` has it, and makes the control run unless `out` has it.
    pub fn prepare(
        runner: &Runner,
        subject: &Subject,
        out: &Path,
        cache: Cache<'_>,
    ) -> Result<Self, Failure> {
        let store = subject.identify(runner)?;
        let found =
            calibration::find_failover(runner, subject.control_suite(None)?, &store.version, out, cache)?;
        let (failover, failover_file) = (found.failover, found.reused_from);
        let runner = &runner.noting_late_code();
        let saved = Saved::read(out, &store).unwrap_or_else(|| Saved::new(&store));
        let earlier_controls = saved.controls.clone();
        let bench = Bench {
            runner: runner.clone(),
            subject: subject.clone(),
            store: store.clone(),
            out: out.to_owned(),
            failover,
            saved: Mutex::new(saved),
        };
        let control = bench.control(&subject.control_suite(failover.ns())?)?;
        let is_reused = earlier_controls.contains(&control);
        Ok(Self { bench, calibration: Calibration { store, failover, control }, is_reused, failover_file })
    }

    /// One sentence for each part of the calibration that comes from an earlier command.
    pub fn notes_of_reuse(&self, language: Language) -> Vec<String> {
        let failover = self.failover_file.as_ref().map(|file| failover::reuse_sentence(file, language));
        let control = self.calibration.control.page.parent().filter(|_| self.is_reused).map(|run| {
            let run = util::files::shown(run);
            localized!(
                language,
                "存储没有变化，所以复用了之前的对照运行：{run}",
                "The store has not changed, so an earlier control run is reused: {run}"
            )
        });
        failover.into_iter().chain(control).collect()
    }

    pub fn calibration(&self) -> &Calibration {
        &self.calibration
    }

    /// Runs a row. It fails if the user interrupts it, or if the harness fails twice.
    pub fn answer(&self, row: &Row, seed: u64) -> Result<Answer, Failure> {
        let begun = Instant::now();
        let Bench { subject, failover, .. } = &self.bench;
        let fitted = match subject.fit(row, Case::Worst, failover.ns())? {
            Ok(fitted) => fitted,
            Err(reason) => return Ok(Answer::untested(row, reason)),
        };
        if row.situation.versions.is_some() {
            self.bench.runner.probe(&fitted.suite, &self.bench.store.name)?;
        }
        let control = if row.situation.is_without_fault {
            Ok(Control::default())
        } else {
            self.bench.control(&fitted.suite)
        };
        let control = match control {
            Ok(control) => control,
            // Only this row's size or workload is to blame, because the first control run has worked.
            Err(failure) if matches!(failure.exit, Exit::Usage | Exit::Vacuous | Exit::Inconclusive) => {
                return Ok(Answer::untested(row, without_control(row, failure)));
            }
            Err(failure) => return Err(failure),
        };
        let ordinary = row.situation.worst_case.as_ref().map(|_| Case::Ordinary);
        let mut all: Vec<Series> = Vec::new();
        for case in ordinary.into_iter().chain([Case::Worst]) {
            let mut series = Series::new(case, row.situation.is_race, fitted.failover_ns);
            let result = self.complete(&mut series, row, case, &control, seed);
            all.push(series);
            let has_proof = all.iter().flat_map(Series::runs).any(|run| has_own_violation(run, &control));
            match result {
                // A violation stands even if the harness fails in a later run.
                Err(failure) if failure.exit == Exit::Harness && has_proof => break,
                result => result?,
            }
        }
        let answer = series::combine(&all).ok_or_else(|| Failure::harness("the row was not run"))?;
        Ok(Answer {
            worst_case: row.situation.worst_case.clone(),
            seconds: begun.elapsed().as_secs_f64(),
            ..answer
        })
    }

    /// Makes the runs that a series asks for. Each has a seed of its own.
    fn complete(
        &self,
        series: &mut Series,
        row: &Row,
        case: Case,
        control: &Control,
        seed: u64,
    ) -> Result<(), Failure> {
        while let Some(failover_ns) = series.next_failover_ns() {
            let fitted = match self.bench.subject.fit(row, case, Some(failover_ns))? {
                Ok(fitted) => fitted,
                Err(reason) => {
                    series.add(Answer::untested(row, reason));
                    break;
                }
            };
            let seed = seed.wrapping_add(series.runs().len() as u64 * SEED_DISTANCE);
            series.add(match self.attempt(row, &fitted, control, seed) {
                Err(failure) if failure.exit == Exit::Harness => self.attempt(row, &fitted, control, seed)?,
                other => other?,
            });
        }
        Ok(())
    }

    fn attempt(&self, row: &Row, fitted: &Fitted, control: &Control, seed: u64) -> Result<Answer, Failure> {
        let judgement =
            self.bench.run(&fitted.suite, row.text, self.bench.subject.command(row), seed, Demands::row())?;
        self.bench.saved().write(&self.bench.out, &self.bench.runner);
        let directory = &judgement.judged.directory;
        let mut answer = Answer {
            nodes: Some(fitted.suite.system.nodes),
            run: Some(directory.clone()),
            page: Some(directory.join(report::html::FILE)),
            ..Answer::blank(row)
        };
        let seen = Observation::new(&judgement, fitted.failover_ns);
        answer.complaints = Some(seen.complaints.iter().map(|complaint| complaint.check.clone()).collect());
        let baseline = Baseline {
            situation: fitted.situation.as_ref().unwrap_or(&row.situation),
            failover_ns: fitted.failover_ns,
            limit_ms: self.bench.subject.outage_limit_ms,
            control,
        };
        verdict::decide(&mut answer, seen, baseline);
        // A violation stands even if the harness failed after it.
        if !has_own_violation(&answer, control)
            && let Some(failure) = judgement.judged.failure()
            && failure.exit == Exit::Harness
        {
            return Err(failure_of(&judgement.judged));
        }
        if answer.verdict != AnswerVerdict::NotTested {
            answer.notes.extend(limits(fitted));
            answer.notes.extend(crate::notes::of_run(&judgement));
        }
        Ok(answer)
    }
}

impl Bench {
    fn saved(&self) -> MutexGuard<'_, Saved> {
        self.saved.lock()
    }

    /// The control run for the workload and the cluster of this suite.
    fn control(&self, like: &Suite) -> Result<Control, Failure> {
        let mut saved = self.saved();
        let fits = |control: &&Control| {
            (&control.workload, control.level, control.nodes)
                == (&like.workload.kind, asked_level(like), like.system.nodes)
        };
        if let Some(control) = saved.controls.iter().find(fits) {
            return Ok(control.clone());
        }
        // The check `isolation` cannot judge a history that has a plain write.
        let transactions = Some(like.workload.kind.as_str()).filter(|kind| *kind == "transactions");
        let mut suite = self.subject.control_suite_with(transactions, self.failover.ns())?;
        suite.system = like.system.clone();
        if suite.workload.kind != like.workload.kind || transactions.is_some() {
            suite.workload = like.workload.clone();
            suite.checks.clone_from(&like.checks);
        }
        intensify(&mut suite);
        let judgement =
            self.run(&suite, rows::control()?.text, String::new(), runs::random_seed(), Demands::control())?;
        let control = control_of(&judgement)?;
        saved.controls.push(control.clone());
        saved.write(&self.out, &self.runner);
        Ok(control)
    }

    fn run(
        &self,
        suite: &Suite,
        text: &str,
        command: String,
        seed: u64,
        demands: Demands,
    ) -> Result<Judgement, Failure> {
        if self.runner.interrupt().is_requested() {
            return Err(interrupted());
        }
        let request = RunRequest {
            version: &self.store.version,
            overrides: &self.subject.sets,
            demands,
            ..RunRequest::new(suite, text, command, seed)
        };
        let judged = self.runner.execute(&request, &self.out, &report::Silent)?;
        if self.runner.interrupt().is_requested() {
            return Err(interrupted());
        }
        Ok(judge::look(&RunDir::open(&judged.directory)?, &JudgeLimits::default())?)
    }
}

fn asked_level(suite: &Suite) -> Option<Level> {
    TransactionOptions::of(&suite.workload.settings).level
}

/// Raises the load, within the limits of the store file, and puts it on one key.
fn intensify(suite: &mut Suite) {
    let limit = suite.system.facts().limits.rate().unwrap_or(f64::INFINITY);
    suite.workload.rate = suite.workload.rate.map(|rate| (rate * CONTROL_LOAD_FACTOR).min(limit));
    if let Some(keys) = suite.workload.settings.0.get_mut("keys") {
        *keys = Param::Count(1);
    }
    // The pause of a lock's holder is the fault of its row, so the control run must not have it.
    if let Some(hold) = suite.workload.settings.0.get_mut("hold") {
        *hold = Param::Duration(NS_PER_MS);
    }
}

/// Fails if the store does not work well enough without a fault to be asked anything.
fn control_of(judgement: &Judgement) -> Result<Control, Failure> {
    let Judgement { judged, recorded, plan, .. } = judgement;
    let seen = Observation::new(judgement, 0);
    let works = recorded.record.as_ref().is_some_and(|record| record.has_recovered());
    if seen.violations.is_empty() && (!works || seen.covered.is_err() || judged.failure().is_some()) {
        return Err(failure_of(judged));
    }
    let anomalies = recorded.anomalies(&plan.suite);
    let loses_writes = lost_writes(judgement, anomalies.as_ref()) > Some(0);
    let stale_reads = anomalies.map(|anomalies| anomalies.stale_reads).unwrap_or_default();
    Ok(Control {
        workload: plan.suite.workload.kind.clone(),
        level: asked_level(&plan.suite),
        nodes: plan.suite.system.nodes,
        violations: seen.violations.into_iter().map(|observed| observed.violation).collect(),
        loses_writes,
        oldest_stale_read_ms: stale_reads.iter().map(|read| read.age_ns / NS_PER_MS).max(),
        longest_pause_ms: seen.writes.iter().chain(&seen.reads).map(|outage| outage.longest.ms).max(),
        troubled_nodes: recorded.record.iter().flat_map(|record| nodes::troubled(record, 0)).collect(),
        page: judged.directory.join(report::html::FILE),
    })
}

pub(crate) fn interrupted() -> Failure {
    Failure::new(Exit::Interrupted, "interrupted")
}

/// The failure of a run that should have passed.
pub(crate) fn failure_of(judged: &Judged) -> Failure {
    if let Some(why) = &judged.unavailable {
        return Failure::new(Exit::Unavailable, why);
    }
    let failure = judged.failure().unwrap_or_else(|| {
        let why = match judged.is_void() {
            true => format!("the control run has {}", judged.headline),
            false => format!("the store does not work even without a fault: {}", judged.headline),
        };
        Failure::new(Exit::Inconclusive, why)
    });
    let run = util::files::shown(&judged.directory);
    Failure::new(failure.exit, format!("{}\n  (the run is in {run})", failure.message))
}

/// Why a row is not tested if the store does not work at its size, or with its workload.
fn without_control(row: &Row, failure: Failure) -> NotTested {
    if row.situation.size != ClusterSize::Single {
        return NotTested::NoStart { why: failure.message };
    }
    NotTested::Unsupported {
        why: format!("the store file does not work with a single node: {}", failure.message),
    }
}

/// Whether the row's own run has proved a violation that the control run has not.
fn has_own_violation(answer: &Answer, control: &Control) -> bool {
    answer.verdict == AnswerVerdict::Unsafe
        || answer.without_fault.iter().any(|violation| !control.violations.contains(violation))
}

/// Notes on how the store file limits the answer: it has no `leader`, or promises less than linearizability.
fn limits(fitted: &Fitted) -> Vec<Bilingual> {
    let mut notes = Vec::new();
    if fitted.hits_any_node() {
        notes.push(Bilingual::new(|language| {
            localized!(
                language,
                "存储文件没有 `leader`，所以把第一个节点当作 leader。",
                "The store file has no `leader`, so the first node stood in for the leader."
            )
        }));
    }
    if fitted.suite.system.facts().converges_ns.is_some() {
        notes.push(Bilingual::new(|language| {
            localized!(
                language,
                "该存储只承诺最终一致，所以允许读到旧值。",
                "The store promises only eventual consistency, so stale reads are allowed."
            )
        }));
    }
    notes.extend(judge::weaker_promise(&fitted.suite));
    notes
}
