//! Whether enough calls of each function have succeeded for a pass.
//!
//! A failed call contradicts nothing, so every check holds for a store that refuses nearly all calls. The rules:
//!
//! * The share of successes must be low among all calls, and also among the *calm* calls, which no fault can have hit.
//! * The cluster is calm from an acknowledged update without an active fault until the next fault.
//! * Failures that a correct store gives by design are not counted: see [`is_counted`] and [`Tally::into_counts`].
//! * The final reads are not counted, because they are repeated until a node answers.
//! * Whatever the share, a function that reads must have returned some data if calm calls of it fail. A store whose answers have a wrong
//!   shape still succeeds in the transactions that only write, and in the polls that find nothing.

use std::collections::BTreeMap;
use std::ops::Range;

use checker::history::padding::has_unusual_size;
use checker::history::{Op, Operation, Outcome, ProcessId, Reply, Value, visible};
use rundir::{Nanos, Phase, StepRecord};
use script::model::{OpExpect, Verb};
use serde::{Deserialize, Serialize};
use stores::obstacle::excerpt;
use suite::{Expect, Language, Suite, localized};

use crate::evidence::RecordedRun;

/// A pass needs one success in this many calls.
const CALLS_PER_SUCCESS_MAX: u64 = 5;
/// Fewer calls, or fewer calm calls, may fail by chance. A store that refuses every second call at random misses the share in about
/// one of 800 runs with 20 calls.
const CALLS_MIN: u64 = 20;
const CALM_CALLS_MIN: u64 = 8;
/// A function that has returned no data may fail fewer times than this by chance.
const FAILED_READS_MIN: u64 = 3;
/// A client with this many successes, and no more failures, has a node that serves it.
const CLIENT_SUCCESSES_MIN: u64 = 3;
/// The functions that a correct store may refuse most of the time: for a conflict, an empty queue or a compacted revision.
const CONDITIONAL: [&str; 6] = ["cas", "acquire", "txn", "transfer", "dequeue", "watch"];
/// The functions that a correct store may refuse every time, because each holder may have outlasted its lock or lease.
const OF_HOLDERS: [&str; 3] = ["release", "fenced-write", "renew-lease"];

/// The calls of each function, in one run or in all episodes of a hunt.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct CallSuccess(BTreeMap<String, Counts>);

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
struct Counts {
    all: Share,
    calm: Share,
    /// The error of the last calm call that did not succeed.
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<String>,
    #[serde(skip_serializing_if = "Reads::is_empty")]
    reads: Reads,
}

/// The calls of one function that were to return data, with the final reads.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
struct Reads {
    with_data: u64,
    calm_failures: u64,
    /// The error of the last of those failures.
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
struct Share {
    ok: u64,
    calls: u64,
}

/// A function of which too few calls have succeeded.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct FailingCalls<'a> {
    pub(super) function: &'a str,
    counts: &'a Counts,
}

impl Share {
    fn add(&mut self, other: Self) {
        self.ok = self.ok.saturating_add(other.ok);
        self.calls = self.calls.saturating_add(other.calls);
    }

    fn is_low(self, calls_min: u64) -> bool {
        self.calls >= calls_min && self.ok.saturating_mul(CALLS_PER_SUCCESS_MAX) < self.calls
    }
}

impl Reads {
    fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    fn add(&mut self, other: Self) {
        self.with_data = self.with_data.saturating_add(other.with_data);
        self.calm_failures = self.calm_failures.saturating_add(other.calm_failures);
        self.error = other.error.or(self.error.take());
    }

    fn have_read_nothing(&self) -> bool {
        self.with_data == 0 && self.calm_failures >= FAILED_READS_MIN
    }
}

impl Counts {
    fn is_low(&self, function: &str) -> bool {
        // A few conditional calls in a row may all meet a conflict.
        let calm_min = if CONDITIONAL.contains(&function) { CALLS_MIN } else { CALM_CALLS_MIN };
        self.all.is_low(CALLS_MIN) && self.calm.is_low(calm_min)
    }
}

impl CallSuccess {
    pub(super) fn from_run(suite: &Suite, recorded: &RecordedRun) -> Self {
        // A suite with another expectation may be about an overloaded or a stalled store.
        if suite.expect != Expect::Safe {
            return Self::default();
        }
        let final_reads_from = recorded.final_reads_from().unwrap_or(usize::MAX);
        Self::from_calls(recorded.history.operations(), final_reads_from, disturbances(suite, recorded))
    }

    /// `calls` are in the order of their starts.
    fn from_calls<'h>(
        calls: impl Iterator<Item = Operation<'h>>,
        final_reads_from: usize,
        mut faults: Vec<Range<Nanos>>,
    ) -> Self {
        faults.sort_by_key(|fault| fault.start);
        let mut faults = faults.into_iter().peekable();
        let (mut healed, mut calm_from) = (0, Nanos::MAX);
        let mut tallies: BTreeMap<&str, Tally<'_>> = BTreeMap::new();
        for call in calls.filter(is_counted) {
            let (start, Some(end)) = (call.invoked.time, call.completed.map(|end| end.time)) else {
                continue;
            };
            while let Some(fault) = faults.next_if(|fault| fault.start <= start) {
                healed = healed.max(fault.end);
                calm_from = Nanos::MAX;
            }
            let is_calm = calm_from <= start && faults.peek().is_none_or(|next| end < next.start);
            let tally = tallies.entry(call.op.name()).or_default();
            tally.add_read(&call, is_calm);
            if call.invoked.index < final_reads_from {
                tally.add(&call, is_calm);
            }
            // The end of a fault is not enough for calm, because the cluster may still be recovering.
            if healed <= start && call.reply().is_some() && workloads::is_write(call.op) {
                calm_from = calm_from.min(end);
            }
        }
        Self(tallies.into_iter().map(|(name, tally)| (name.to_owned(), tally.into_counts(name))).collect())
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Adds the calls of another run.
    pub fn add(&mut self, other: Self) {
        for (function, more) in other.0 {
            let counts = self.0.entry(function).or_default();
            counts.all.add(more.all);
            counts.calm.add(more.calm);
            counts.error = more.error.or(counts.error.take());
            counts.reads.add(more.reads);
        }
    }

    /// The first function of which too few calls have succeeded for a pass.
    pub fn failing(&self) -> Option<FailingCalls<'_>> {
        let mut functions = self.0.iter().map(|(function, counts)| FailingCalls { function, counts });
        functions.find(|calls| calls.counts.is_low(calls.function) || calls.counts.reads.have_read_nothing())
    }
}

impl FailingCalls<'_> {
    /// Whether enough calls have succeeded, but none that returned data.
    pub(super) fn have_read_nothing(&self) -> bool {
        !self.counts.is_low(self.function)
    }

    /// The share of the failed calls, with the last error.
    pub fn text(&self, language: Language) -> String {
        let function = visible(self.function);
        if self.have_read_nothing() {
            let Reads { calm_failures, error, .. } = &self.counts.reads;
            let error = visible(error.as_deref().unwrap_or_default());
            return localized!(
                language,
                "没有一次 `{function}` 调用读到数据，其中 {calm_failures} 次失败，且无法用故障解释；最后的错误是：{error}",
                "no `{function}` call has read any data, and no fault explains that {calm_failures} of them failed; the last error was: {error}"
            );
        }
        let Share { ok, calls } = self.counts.all;
        let failed = calls.saturating_sub(ok);
        let percent = failed.saturating_mul(100) / calls.max(1);
        let error = visible(self.counts.error.as_deref().unwrap_or_default());
        localized!(
            language,
            "{calls} 次 `{function}` 调用中有 {failed} 次（{percent}%）失败，且无法用故障解释；最后的错误是：{error}",
            "{failed} of {calls} `{function}` calls ({percent} %) failed, and no fault explains that; the last error was: {error}"
        )
    }
}

/// Whether a call counts toward the success rate. A store may rightly refuse empty and large values, and the
/// calls of a client whose lock or lease has expired.
fn is_counted(call: &Operation<'_>) -> bool {
    let is_late_holder = call.failed() && OF_HOLDERS.contains(&call.op.name());
    !has_unusual_size(call.op) && !is_late_holder
}

/// Whether a call has returned data of the store. `None` if it does not ask for any.
fn has_read_data(call: &Operation<'_>) -> Option<bool> {
    let answer = if let Some(Reply::Value(value)) = call.reply() { value } else { &Value::Nil };
    match call.op {
        Op::Other { argument: Value::List(steps), .. } if call.op.name() == "txn" => {
            let is_read = |step: &Value| items(step).last() == Some(&Value::Nil);
            let mut answers = steps.iter().zip(items(answer)).filter(|(step, _)| is_read(step));
            let has_data = answers.any(|(_, answer)| items(answer).last().is_some_and(is_data));
            steps.iter().any(is_read).then_some(has_data)
        }
        op => (op.is_read() || ["poll", "watch", "dequeue"].contains(&op.name())).then(|| is_data(answer)),
    }
}

fn items(value: &Value) -> &[Value] {
    if let Value::List(items) = value { items } else { &[] }
}

fn is_data(value: &Value) -> bool {
    !matches!(value, Value::Nil) && !matches!(value, Value::List(items) if items.is_empty())
}

/// The calls of one function in one run.
#[derive(Default)]
struct Tally<'h> {
    counts: Counts,
    without_refusals: Counts,
    calm_by_client: BTreeMap<ProcessId, Share>,
    error: Option<&'h str>,
    error_without_refusals: Option<&'h str>,
    reads: Reads,
    error_of_reads: Option<&'h str>,
}

impl<'h> Tally<'h> {
    fn add_read(&mut self, call: &Operation<'h>, is_calm: bool) {
        let Some(has_data) = has_read_data(call) else { return };
        self.reads.with_data += u64::from(has_data);
        if is_calm && let Some(Outcome::Failed(why) | Outcome::Unknown(why)) = call.outcome {
            self.reads.calm_failures += 1;
            self.error_of_reads = Some(why);
        }
    }

    fn add(&mut self, call: &Operation<'h>, is_calm: bool) {
        let share = Share { ok: call.reply().is_some().into(), calls: 1 };
        let calm = if is_calm { share } else { Share::default() };
        self.counts.all.add(share);
        self.counts.calm.add(calm);
        if !call.failed() {
            self.without_refusals.all.add(share);
            self.without_refusals.calm.add(calm);
        }
        self.calm_by_client.entry(call.process).or_default().add(calm);
        if is_calm && let Some(Outcome::Failed(why) | Outcome::Unknown(why)) = call.outcome {
            self.error = Some(why);
            if !call.failed() {
                self.error_without_refusals = Some(why);
            }
        }
    }

    /// Leaves out the refusals of a conditional function that does work, and the clients of nodes that leave the calls to others.
    fn into_counts(self, function: &str) -> Counts {
        let may_refuse = CONDITIONAL.contains(&function) && self.counts.all.ok > 0;
        let (mut counts, error) = if may_refuse {
            (self.without_refusals, self.error_without_refusals)
        } else {
            (self.counts, self.error)
        };
        let is_served = |client: &Share| client.ok >= CLIENT_SUCCESSES_MIN && 2 * client.ok >= client.calls;
        let mut served = Share::default();
        for client in self.calm_by_client.into_values().filter(is_served) {
            served.add(client);
        }
        // If the served clients have most of the successes, the others may just ask nodes that do not serve.
        if 2 * served.ok > counts.calm.ok {
            counts.calm = served;
        }
        let reads = Reads { error: self.error_of_reads.map(excerpt), ..self.reads };
        Counts { error: error.map(excerpt), reads, ..counts }
    }
}

/// The times of the faults. No file says when the effect of a step ends, so the first step that acts lasts until the recovery.
pub(crate) fn disturbances(suite: &Suite, recorded: &RecordedRun) -> Vec<Range<Nanos>> {
    let mut expects_failures = false;
    if let Some(script) = &suite.script {
        script.walk(&mut |step| {
            if let Verb::Operation(call) = &step.verb {
                expects_failures |= call.expect.iter().any(|outcome| *outcome != OpExpect::Ok);
            }
        });
    }
    let acts = |step: &&StepRecord| !step.is_control_flow() && (expects_failures || !step.is_call());
    let mut phases = recorded.record.iter().flat_map(|record| &record.phases);
    let healed = phases.find(|phase| phase.phase == Phase::Recovery).map_or(Nanos::MAX, |phase| phase.at);
    let steps = recorded.steps.iter().filter(acts).map(|step| step.from..healed);
    let faults = recorded.faults.spans.iter().filter(|span| span.was_injected());
    faults.map(|span| span.start..span.end().unwrap_or(Nanos::MAX)).chain(steps).collect()
}

#[cfg(test)]
pub(super) mod tests;
