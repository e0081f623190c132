//! Decides how often a row is run, and which of its runs is the answer.
//!
//! Invariant: a proof is never outvoted. A stall, which a busy host can cause, needs at least half of the runs. A row is `safe` only
//! if its worst case was tested, and no run has left a node in doubt. All runs are judged by the same limit, however long their
//! faults last.

use suite::{Case, NotTested};

use crate::NS_PER_MS;
use crate::answer::{Answer, AnswerVerdict, Data, RunResult, Service, Stall};

/// A race is run this often.
const RACE_RUNS: usize = 3;
/// A busy host delays a process by a few seconds at most. From this failover time on, that is small beside the store's own timers.
const NOISE_FREE_FAILOVER_NS: u64 = 4_000_000_000;
/// With a failover time of this share of the limit, a fault of two failover times outlasts the limit.
const PERCENT_OF_LIMIT: u64 = 60;

/// The runs of one case of a row.
pub(crate) struct Series {
    case: Case,
    is_race: bool,
    /// The failover time that the first run was fitted to.
    failover_ns: u64,
    runs: Vec<Answer>,
}

impl Series {
    pub(crate) fn new(case: Case, is_race: bool, failover_ns: u64) -> Self {
        Self { case, is_race: is_race && case == Case::Worst, failover_ns, runs: Vec::new() }
    }

    pub(crate) fn runs(&self) -> &[Answer] {
        &self.runs
    }

    pub(crate) fn add(&mut self, answer: Answer) {
        self.runs.push(answer);
    }

    /// The failover time to fit the next run to. `None` if the series is complete.
    pub(crate) fn next_failover_ns(&self) -> Option<u64> {
        let Some(first) = self.runs.first() else { return Some(self.failover_ns) };
        let may_be_noise = self.failover_ns < NOISE_FREE_FAILOVER_NS;
        let is_transient = |run: &Answer| run.not_tested.as_ref().is_some_and(NotTested::may_be_transient);
        let is_wanted = match self.runs.as_slice() {
            [run] if run.verdict == AnswerVerdict::NotTested => {
                may_be_noise && is_transient(run) && !run.is_node_in_doubt
            }
            runs if runs.iter().all(|run| run.verdict == AnswerVerdict::NotTested) => false,
            runs if self.is_race && runs.len() < RACE_RUNS => true,
            [run] => is_cut_short(run) || (may_be_noise && is_avoidable_stall(run)),
            [first, second] => {
                let is_tied =
                    is_avoidable_stall(first) && !is_cut_short(first) && !is_avoidable_stall(second);
                let is_unconfirmed = first.verdict == AnswerVerdict::NotTested && is_avoidable_stall(second);
                (is_tied && is_harmless(second)) || is_unconfirmed
            }
            _ => false,
        };
        is_wanted.then(|| {
            let was_ended_by_steps = |service: &Service| first.is_wait_cut_short || has_waited(service);
            match first.service.filter(|service| is_avoidable_stall(first) && was_ended_by_steps(service)) {
                // A longer fault shows whether the store gets around it in the end.
                Some(service) => (2 * self.failover_ns)
                    .max(service.limit_ms.saturating_mul(NS_PER_MS) / 100 * PERCENT_OF_LIMIT),
                None if first.verdict == AnswerVerdict::NotTested => 2 * self.failover_ns,
                None => self.failover_ns,
            }
        })
    }

    /// The run that stands for the series. Of equal ones it is the last, whose fault has lasted longest.
    fn deciding_run(&self) -> Option<&Answer> {
        let is_conclusive = |run: &&Answer| run.verdict != AnswerVerdict::NotTested && !is_cut_short(run);
        let mut tested: Vec<&Answer> = self.runs.iter().filter(is_conclusive).collect();
        if 2 * tested.iter().filter(|run| is_avoidable_stall(run)).count() < tested.len() {
            tested.retain(|run| !is_avoidable_stall(run));
        }
        let worst = tested.into_iter().max_by_key(|run| badness(run));
        worst.or_else(|| self.runs.iter().max_by_key(|run| badness(run)))
    }
}

/// One answer for the series of a row, with the ordinary case first. `None` if nothing was run.
pub(crate) fn combine(all: &[Series]) -> Option<Answer> {
    let deciding: Vec<&Answer> = all.iter().filter_map(Series::deciding_run).collect();
    // Of equal results, that of the ordinary case has the numbers that an operator will see.
    let worst = deciding.iter().rev().max_by_key(|run| badness(run))?;
    let untested_worst_case = deciding.last().filter(|run| run.verdict == AnswerVerdict::NotTested);
    let in_doubt = all.iter().flat_map(Series::runs).find(|run| run.is_node_in_doubt);
    let undecided = in_doubt.or(untested_worst_case.copied());
    let mut answer = undecided.filter(|_| is_harmless(worst)).unwrap_or(worst).clone();
    for series in all {
        for run in &series.runs {
            answer.runs.push(RunResult {
                verdict: run.verdict,
                data: run.data,
                service: run.service,
                is_worst_case: series.case == Case::Worst,
                is_deciding: series.deciding_run().is_some_and(|deciding| std::ptr::eq(deciding, run)),
                page: run.page.clone(),
            });
            for violation in &run.without_fault {
                if answer.without_fault.iter().all(|known| known.check != violation.check) {
                    answer.without_fault.push(violation.clone());
                }
            }
        }
    }
    if answer.verdict == AnswerVerdict::Safe && !answer.without_fault.is_empty() {
        answer.verdict = AnswerVerdict::UnsafeWithoutFault;
    }
    if answer.verdict != AnswerVerdict::NotTested {
        answer.data = answer
            .data
            .max(answer.runs.iter().filter_map(|run| run.data).max().filter(|data| *data > Data::Kept));
    }
    Some(answer)
}

fn badness(run: &Answer) -> impl Ord + use<> {
    (run.verdict.severity(), run.data, is_avoidable_stall(run))
}

/// Whether a run says that the fault has harmed no data.
fn is_harmless(run: &Answer) -> bool {
    matches!(run.verdict, AnswerVerdict::Safe | AnswerVerdict::UnsafeWithoutFault | AnswerVerdict::Stalls)
}

fn is_avoidable_stall(run: &Answer) -> bool {
    run.verdict == AnswerVerdict::Stalls && !run.stall.is_some_and(Stall::is_inevitable)
}

fn has_waited(service: &Service) -> bool {
    service.outages().any(|outage| outage.lasted_until_healing)
}

/// Whether the fault was undone before the outage had reached the limit, so that the store might still have got around it in time.
fn is_cut_short(run: &Answer) -> bool {
    let is_within_limit = run.numbers.as_ref().is_none_or(|numbers| numbers.key_outage.is_none())
        && run.service.is_some_and(|service| service.outages().all(|outage| outage.ms <= service.limit_ms));
    is_avoidable_stall(run)
        && run.stall == Some(Stall::DespiteMajority)
        && (is_within_limit || run.is_wait_cut_short)
}

#[cfg(test)]
mod tests;
