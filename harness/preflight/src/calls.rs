//! Makes the calls of a trial, and keeps what they prove.
//!
//! Invariant: a call is judged only while all updates before it are known to have taken effect. A call that one node refuses, or
//! answers with an earlier state, gets its chance at the others.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::{Duration, Instant};

use checker::history::{Op, Outcome, ProcessId, Reply};
use recording::warm_up_failure::CallErrors;
use stores::client::{Client, Completion};
use stores::obstacle::excerpt;
use stores::system::NodeId;

use super::pace::back_off;
use super::report::{self, CallReport, took};

/// How long a call that has only had errors is tried at other nodes.
const ERROR_LIMIT: Duration = Duration::from_secs(1);

/// A client, with the node that it asks first.
pub(super) type NodeClient = (NodeId, Arc<dyn Client>);

/// How an answer fits what must be true.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fit {
    Right,
    /// The answer is stale: it was true earlier. The call may be repeated.
    Behind,
    Wrong,
}

/// What a call is to show.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Aim {
    /// The rule, as a sentence.
    pub(super) rule: String,
    /// What to do about a wrong answer, in a store file with requests.
    pub(super) hint: &'static str,
    /// The response matcher of the store file that should match the answer, if the store sends it as an
    /// error.
    pub(super) row: Option<&'static str>,
    tolerated: Tolerated,
}

/// The errors that are as good as the right answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Tolerated {
    None,
    Refusals,
    All,
}

impl Aim {
    pub(super) fn new(rule: impl Into<String>, hint: &'static str) -> Self {
        Self { rule: rule.into(), hint, row: None, tolerated: Tolerated::None }
    }

    pub(super) fn with_row(self, row: &'static str) -> Self {
        Self { row: Some(row), ..self }
    }

    /// A failure of the call is as good as the right answer.
    pub(super) fn or_refused(self) -> Self {
        Self { tolerated: Tolerated::Refusals, ..self }
    }

    /// Only a wrong answer is a mistake, and no error is.
    pub(super) fn or_any_error(self) -> Self {
        Self { tolerated: Tolerated::All, ..self }
    }
}

/// What all calls with one aim have shown.
#[derive(Debug)]
pub(super) struct Evidence {
    pub(super) aim: Aim,
    pub(super) function: String,
    pub(super) was_right: bool,
    /// The first wrong answer, with its call, and whether it was an earlier state that never went away.
    pub(super) wrong: Option<(String, Fit)>,
    pub(super) errors: CallErrors,
    /// The words of unknown outcomes, each with the node that gave it.
    pub(super) unknown: Vec<(NodeId, String)>,
}

/// The functions that have kept all their rules, in alphabetical order.
pub(super) fn working_functions(all: &[Evidence]) -> Vec<&str> {
    let mut functions = BTreeSet::from_iter(all.iter().map(|evidence| evidence.function.as_str()));
    for broken in all.iter().filter(|evidence| !evidence.was_right || evidence.wrong.is_some()) {
        functions.remove(broken.function.as_str());
    }
    functions.into_iter().collect()
}

/// The clients of a trial.
pub(super) struct Clients {
    /// One for each node, as in a run: it is at home there, and goes on to other nodes after a refusal.
    pub(super) all: Vec<NodeClient>,
    pub(super) functions: &'static [&'static str],
    /// How long an update may take until some node shows it.
    pub(super) lag: Duration,
    /// The smallest and the largest sum that the counter can have.
    sums: RefCell<RangeInclusive<i64>>,
}

impl Clients {
    pub(super) fn new(all: Vec<NodeClient>, functions: &'static [&'static str], lag: Duration) -> Self {
        Self { all, functions, lag, sums: RefCell::new(0..=0) }
    }

    pub(super) fn possible_sums(&self) -> RangeInclusive<i64> {
        self.sums.borrow().clone()
    }

    /// Makes one call. All calls of a trial come through here.
    pub(super) async fn call(&self, (node, client): &NodeClient, op: &Op) -> Completion {
        let completion = client.call(ProcessId(node.0.into()), op).await;
        if op.name() == "increment" {
            let surely = i64::from(matches!(completion.outcome, Outcome::Ok(_)));
            let perhaps = i64::from(!matches!(completion.outcome, Outcome::Failed(_)));
            self.sums.replace_with(|sums| sums.start() + surely..=sums.end() + perhaps);
        }
        completion
    }
}

/// The calls of one group at one node.
pub(super) struct Round<'a> {
    /// The number of the round. Keys and values are derived from it, so that each round uses new ones.
    pub(super) number: i64,
    pub(super) clients: &'a Clients,
    /// The client that is asked first.
    pub(super) first: &'a NodeClient,
    pub(super) evidence: &'a mut Vec<Evidence>,
    /// Takes the report of each call.
    pub(super) show: &'a dyn Fn(CallReport),
    /// Whether the store is known to be as the script thinks.
    pub(super) is_sure: bool,
}

/// One try of a call.
struct Attempt {
    node: NodeId,
    outcome: Outcome,
    /// `None` for an error.
    fit: Option<Fit>,
}

impl Round<'_> {
    pub(super) fn can(&self, function: &str) -> bool {
        self.clients.functions.contains(&function)
    }

    /// Makes a call that must succeed.
    pub(super) async fn update(&mut self, op: Op) -> Option<Reply> {
        let aim = Aim::new(format!("`{}` must succeed", op.name()), "");
        self.expect(aim, op, |_| Fit::Right).await
    }

    /// Makes a call that does not depend on those before it.
    pub(super) async fn expect_always(&mut self, aim: Aim, op: Op, judge: impl Fn(&Reply) -> Fit) {
        let was_sure = std::mem::replace(&mut self.is_sure, true);
        self.expect(aim, op, judge).await;
        self.is_sure &= was_sure;
    }

    /// Makes a call, if the store has its function, and judges the answer. Returns the answer if it is right.
    pub(super) async fn expect(&mut self, aim: Aim, op: Op, judge: impl Fn(&Reply) -> Fit) -> Option<Reply> {
        self.call_and_judge(aim, op, &judge).await
    }

    /// This is not generic, so that it is compiled once for all judges.
    async fn call_and_judge(&mut self, aim: Aim, op: Op, judge: &dyn Fn(&Reply) -> Fit) -> Option<Reply> {
        if !self.can(op.name()) {
            return None;
        }
        let begun = Instant::now();
        let first = self.attempt(self.first, &op, judge).await;
        let mut line = format!("{} {}, {}", report::call(&op), report::meant(&first.outcome), took(begun));
        if first.node != self.first.0 {
            line += &format!("; answered by {}", first.node);
        }
        if !self.is_sure {
            (self.show)(CallReport { line, is_right: false, answered_by: first.node, detour: None });
            return None;
        }
        let at = self.position_of(aim, &op);
        self.note_error(at, &op, &first);
        let detour = match &first.outcome {
            Outcome::Failed(why) => excerpt(why).to_string(),
            _ => "the first answer was stale".to_owned(),
        };
        let (last, repeated) = self.persist(at, &op, judge, first).await;
        let later = (repeated > 0 && last.fit.is_some())
            .then(|| format!("; then at {} {}", last.node, report::meant(&last.outcome)));
        (self.show)(CallReport {
            is_right: self.is_right(at, &last),
            answered_by: if last.fit.is_some() { last.node } else { self.first.0 },
            detour: later.is_some().then_some(detour),
            line: line + &later.unwrap_or_default(),
        });
        self.conclude(at, &op, last)
    }

    async fn attempt(&self, client: &NodeClient, op: &Op, judge: &dyn Fn(&Reply) -> Fit) -> Attempt {
        let Completion { outcome, node } = self.clients.call(client, op).await;
        let fit = if let Outcome::Ok(reply) = &outcome { Some(judge(reply)) } else { None };
        Attempt { node: node.unwrap_or(client.0), outcome, fit }
    }

    /// Repeats a call at all nodes in turn while it changes nothing and may still get the right answer. Returns the attempt that
    /// counts, and how many repetitions there were.
    async fn persist(
        &mut self,
        at: usize,
        op: &Op,
        judge: &dyn Fn(&Reply) -> Fit,
        mut best: Attempt,
    ) -> (Attempt, usize) {
        let begun = Instant::now();
        let all = &self.clients.all;
        // One wrong answer is enough to wait for.
        let lag = if self.evidence[at].wrong.is_some() { Duration::ZERO } else { self.clients.lag };
        let mut repeated = 0;
        loop {
            let goes_on = match (best.fit, &best.outcome) {
                (Some(Fit::Behind), _) => repeated < all.len() || begun.elapsed() < lag,
                (None, Outcome::Failed(_)) => repeated < all.len() && begun.elapsed() < ERROR_LIMIT,
                _ => false,
            };
            if !goes_on {
                return (best, repeated);
            }
            if repeated > 0 && repeated % all.len() == 0 {
                back_off(begun).await;
            }
            let next = self.attempt(&all[repeated % all.len()], op, judge).await;
            repeated += 1;
            self.note_error(at, op, &next);
            if best.fit.is_none() || !matches!(next.outcome, Outcome::Failed(_)) {
                best = next;
            }
        }
    }

    fn position_of(&mut self, aim: Aim, op: &Op) -> usize {
        self.evidence.iter().position(|known| known.aim == aim).unwrap_or_else(|| {
            let function = op.name().to_owned();
            let errors = CallErrors::default();
            self.evidence.push(Evidence {
                aim,
                function,
                was_right: false,
                wrong: None,
                errors,
                unknown: Vec::new(),
            });
            self.evidence.len() - 1
        })
    }

    fn note_error(&mut self, at: usize, op: &Op, attempt: &Attempt) {
        self.evidence[at].errors.note(op, &attempt.outcome);
        if let Outcome::Unknown(words) = &attempt.outcome {
            self.evidence[at].unknown.push((attempt.node, words.clone()));
        }
    }

    fn is_right(&self, at: usize, attempt: &Attempt) -> bool {
        match (attempt.fit, self.evidence[at].aim.tolerated) {
            (Some(fit), _) => fit == Fit::Right,
            (None, Tolerated::None) => false,
            (None, Tolerated::Refusals) => matches!(attempt.outcome, Outcome::Failed(_)),
            (None, Tolerated::All) => true,
        }
    }

    fn conclude(&mut self, at: usize, op: &Op, last: Attempt) -> Option<Reply> {
        let is_right = self.is_right(at, &last);
        let evidence = &mut self.evidence[at];
        evidence.was_right |= is_right;
        self.is_sure = is_right || (op.is_read() && last.fit.is_none());
        if !is_right && let Some(fit) = last.fit {
            let line = format!("{} {} at {}", report::call(op), report::meant(&last.outcome), last.node);
            evidence.wrong.get_or_insert((line, fit));
        }
        match last.outcome {
            Outcome::Ok(reply) if is_right => Some(reply),
            _ => None,
        }
    }
}
