//! The limit of a hunt's time, and the list of what did not fit into it.
//!
//! No episode injects faults after `--for`. One that is still running is healed, and gets its final reads and its audit. That, and
//! the work on findings, ends at [`Hunt::deadline`]. Invariant: an outage or a finding that the deadline leaves undecided is named in
//! the result, with the command that finishes the work.

use std::time::Duration;

use episodes::exercised::{DRAWN_EPISODES_MIN, Shortfall};
use episodes::strategy::Strategy;
use episodes::subject::FaultSource;
use rundir::{Phase, Silence};
use runs::Control;
use runs::workers::{Run, Status};
use suite::{Bilingual, localized};
use suite::{Language, Suite};
use util::exit::Exit;
use util::files::shown;
use util::shell;

use super::Hunt;
use crate::finding::Finding;
use crate::lifecycle::{FindingState, Review};
use crate::summary::Summary;
use crate::text::progress;

/// All runs are killed this share of `--for` after its end.
const GRACE_SHARE: f64 = 0.06;
/// A shorter hunt may still take this long. Confirming one violation takes the same time in any hunt, and guards against false alarms.
const DEADLINE_MIN: Duration = Duration::from_secs(60);
/// Runs are stopped this long before they are killed, so that they close their files and can be judged.
const STOP_TIME: Duration = Duration::from_secs(2);
/// An episode is worth its start if its faults get this many failover times. Its recovery and its audit take about as long.
const FAILOVERS_MIN: f64 = 4.0;
/// The optional measurements are left out unless the workers have time for this many episodes.
const EPISODES_FOR_EXTRAS: u32 = 4;

impl Hunt<'_> {
    /// When every run is stopped.
    pub(super) fn deadline(&self) -> Duration {
        self.search.limit.mul_f64(1.0 + GRACE_SHARE).max(DEADLINE_MIN) - STOP_TIME
    }

    pub(super) fn enforce_deadline(&self) {
        if let Some(overtime) = self.workers.now().checked_sub(self.deadline()) {
            self.workers.close(if overtime < STOP_TIME { Control::Stop } else { Control::Kill });
        }
    }

    /// The wall-clock time of a start and of this many failovers.
    fn start_and(&self, failovers: f64) -> Duration {
        let subject = self.subject();
        let failover = Duration::from_nanos(subject.failover_ns) / subject.suite().system.speed;
        Duration::from_nanos(subject.start_ns) + failover.mul_f64(failovers)
    }

    pub(super) fn usual_episode(&self) -> Duration {
        let options = &self.search.options.episode;
        let factor = if self.subject().starts_slowly() { options.slow_start_factor } else { 1 };
        self.start_and(options.duration_failovers) * factor
    }

    /// How long episodes may still inject faults. They must leave themselves the time to recover and to be audited.
    pub(super) fn time_for_faults(&self) -> Duration {
        let limit = self.search.limit;
        // A node may have been killed just before the end, and all clusters then recover at once.
        let usual = self.state().usual_ending().unwrap_or_default();
        let ending = usual.max(self.start_and(FAILOVERS_MIN)).mul_f64(1.3);
        let end_of_faults = self.deadline().saturating_sub(ending).clamp(limit.mul_f64(0.7), limit);
        end_of_faults.saturating_sub(self.workers.now())
    }

    pub(super) fn is_time_over(&self) -> bool {
        if self.workers.is_closed() {
            true
        } else if self.search.subject.faults == FaultSource::AsWritten {
            self.workers.now() >= self.search.limit
        } else {
            self.time_for_faults().is_zero()
        }
    }

    pub(super) fn may_begin_episode(&self) -> bool {
        let is_worth_it = || {
            self.search.subject.faults == FaultSource::AsWritten
                || self.choices.borrow().episodes() < DRAWN_EPISODES_MIN
                || self.time_for_faults() > self.start_and(FAILOVERS_MIN)
        };
        self.has_begun.get() && !self.is_decided() && !self.is_time_over() && is_worth_it()
    }

    pub(super) fn has_room_for_extras(&self) -> bool {
        self.time_for_faults().saturating_mul(self.search.capacity.most as u32)
            > self.usual_episode() * EPISODES_FOR_EXTRAS
    }

    /// What the time demands of a run. One that has healed its faults goes on, because the end of the time must not hide an outage.
    /// The claims of a user's suite are about its whole length, so such a suite may not be shortened.
    pub(super) fn control_by_time(&self, status: &Status, may_be_shortened: bool) -> Control {
        let is_over =
            if may_be_shortened { self.is_time_over() } else { self.workers.now() >= self.search.limit };
        match status.phase {
            Phase::Faults if is_over && may_be_shortened => Control::EndFaults,
            Phase::Starting | Phase::WarmUp | Phase::Faults if is_over => Control::Stop,
            _ => Control::Continue,
        }
    }

    /// How many episodes a worker has to run one after another, until the hunt has enough for a pass.
    fn waves(&self) -> u32 {
        DRAWN_EPISODES_MIN.div_ceil(self.search.capacity.most as u64) as u32
    }

    /// A `--for` that is enough for a pass, even if the calibration and each episode take twice as long as a usual episode.
    fn ample_time(&self) -> Duration {
        let time = 2 * (self.waves() + 1) * self.usual_episode();
        Duration::from_secs(time.as_secs().max(1).next_multiple_of(60))
    }

    /// Says once that the time cannot suffice, as soon as the measurements show that.
    pub(super) fn warn_of_short_time(&self) {
        // The calibration, the last episode, a restart in it, and its recovery each take a start.
        let least = match self.has_begun.get() {
            true => 4 * self.start_and(1.0) + (self.waves() - 1) * self.usual_episode(),
            false => 4 * self.start_and(0.0),
        };
        if self.search.limit < least && self.measured().advised_time.is_none() {
            let (start_ns, time) = (self.subject().start_ns, self.ample_time());
            self.measured().advised_time = Some((start_ns, time));
            let sentence = progress::too_short(start_ns, time, self.search.language);
            self.note(&format!("warning: {sentence}"));
        }
    }

    /// The remark of a hunt that has had too few episodes, if the start of the store explains that.
    fn remark_on_time(&self) -> Option<String> {
        if let Some((start_ns, time)) = self.measured().advised_time {
            return Some(progress::too_short(start_ns, time, Language::En));
        }
        // On a busy host, the time may be over before the first run of the calibration.
        let has_searched =
            self.workers.spent(Duration::ZERO).into_keys().any(|strategy| strategy != Strategy::Calibration);
        match self.subject().start_ns {
            0 if !has_searched => Some(
                "--for was too short for a cluster to start. `raftcheck try` shows how long a start takes"
                    .to_owned(),
            ),
            0 => None,
            start_ns => (self.ample_time() > self.search.limit)
                .then(|| progress::too_short(start_ns, self.ample_time(), Language::En)),
        }
    }

    /// Keeps a run that the end of the time has stopped during an outage. Returns false for any other run.
    pub(super) fn take_unfinished_recovery(&self, run: &Run) -> bool {
        if !run.status.is_stopped()
            || !self.is_time_over()
            || self.workers.is_interrupted()
            || run.is_violated()
        {
            return false;
        }
        // `None` means that the run was not waiting for a cluster to come back.
        let is_overdue = match run.status.phase {
            Phase::Starting | Phase::WarmUp => {
                self.delay_of_first_start(run).map(|delay| is_recovery_overdue(&run.plan.suite, delay))
            }
            Phase::Faults | Phase::Healing => None,
            Phase::Recovery => {
                Some(is_recovery_overdue(&run.plan.suite, self.workers.now() - run.status.phase_began))
            }
            Phase::Settling | Phase::FinalReads | Phase::Stopping => {
                was_confirming_outage(run).then_some(true)
            }
        };
        let Some(is_overdue) = is_overdue else { return false };
        add_unfinished_recovery(&mut self.state().summary, run, is_overdue);
        true
    }

    /// How long a cluster is overdue after a fault in its first start. `None` if a normal start could still be in progress.
    fn delay_of_first_start(&self, run: &Run) -> Option<Duration> {
        let last_fault =
            Duration::from_nanos(run.record.as_ref()?.strikes.last()?.at) / run.plan.suite.system.speed;
        // The hunt of a suite that runs as it is has not measured how long the nodes need.
        if self.subject().start_ns == 0 && run.status.phase != Phase::WarmUp {
            return None;
        }
        run.took.checked_sub(last_fault + self.start_and(FAILOVERS_MIN))
    }

    /// Adds the work that is left for the findings of a finished hunt, and for the known ones.
    pub(super) fn list_unfinished_work(&self, summary: &mut Summary) {
        let mut left = Vec::new();
        let with_new_suites =
            if self.search.reduces_findings { self.writer.borrow().with_new_suites() } else { Vec::new() };
        for finding in summary.findings.iter().flat_map(Finding::members) {
            let (id, run) = (finding.id(), shell::path(finding.directory()));
            if finding.true_speed.as_ref().is_some_and(|at_1x| at_1x.runs == 0) {
                let command = format!("raftcheck replay {run} --runs 5 --speed 1x");
                left.push(Bilingual::new(|language| {
                    localized!(language, "以 1x 重跑 {id}：{command}", "the runs of {id} at 1x: {command}")
                }));
            }
            if finding.rate.is_none() && with_new_suites.iter().any(|new| new.id() == id) {
                let command = format!("raftcheck replay {run} --runs 10");
                left.push(Bilingual::new(|language| {
                    localized!(
                        language,
                        "测量 {id} 的失败率：{command}",
                        "the failure rate of {id}: {command}"
                    )
                }));
            }
        }
        // A hunt that stops at its first finding had other reasons than time.
        if summary.findings.is_empty() || self.search.keep_going.is_some() {
            let was_not_run = |review: &&Review| {
                review.state() == FindingState::NotReproduced && review.runs == Default::default()
            };
            for review in summary.earlier.iter().filter(was_not_run) {
                let Review { id, rerun: Some(command), .. } = review else { continue };
                left.push(Bilingual::new(|language| {
                    localized!(language, "重测 {id}：{command}", "the retest of {id}: {command}")
                }));
            }
        }
        for work in left {
            summary.add_unfinished_work(work);
        }
        if summary.exit() == Exit::Vacuous
            && matches!(summary.shortfalls()[..], [Shortfall::FewEpisodes { .. }, ..])
            && let Some(remark) = self.remark_on_time()
        {
            summary.remarks.push(remark);
        }
    }
}

/// Whether a cluster has been down for longer than its store file or its episode allows.
fn is_recovery_overdue(suite: &Suite, outage: Duration) -> bool {
    let facts = suite.system.facts();
    let allowed = facts.recovery.map_or(suite.quiesce(), |stated| stated.min(suite.quiesce()));
    // The repair runs after the first wait, and the cluster then gets its time once more.
    let before_repair = if facts.has_repair { suite.quiesce() } else { Duration::ZERO };
    outage * suite.system.speed >= before_repair + allowed
}

/// Whether the run ended after writes, reads or a node had failed to come back in time, and before that was judged.
fn was_confirming_outage(run: &Run) -> bool {
    run.record.as_ref().is_some_and(|record| {
        (run.start_of(Phase::Recovery).is_some() && !record.has_recovered() && record.outage.is_none())
            || record.silent_nodes(Silence::Unconfirmed).next().is_some()
    })
}

/// Keeps an episode whose cluster had not recovered, or had recovered too late, when the time was over.
pub(super) fn add_unfinished_recovery(summary: &mut Summary, run: &Run, is_overdue: bool) {
    run.keep();
    let command = format!("raftcheck replay {}", shell::near(&run.judged.directory));
    summary.add_unfinished_work(Bilingual::new(|language| {
        localized!(language, "等待某一轮的集群恢复：{command}", "the recovery of an episode: {command}")
    }));
    summary.unfinished_runs.push(shown(&run.judged.directory));
    summary.has_unconfirmed_outage |= is_overdue;
}
