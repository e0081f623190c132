//! Recorded histories of the workloads `kafka`, `bank`, `unique-ids` and `echo` of Jepsen and Maelstrom.
//!
//! No model of linearizability fits them. They are spelled as our own calls, and judged by the check that judges a run.

mod kafka;

use super::{PropertyKind, Run, echoes, log_order, total_balance, unique_ids};
use crate::history::{EventBody, History, Op, Outcome, Recording, Reply, Value};
use crate::params::{Param, Params};
use crate::verdict::{Budget, Verdict};

/// The workload of such a history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RecordedExercise {
    /// Jepsen's `[:send key message]` and `[:poll]`.
    Kafka,
    /// Our own `send` and `poll`.
    Log,
    /// Jepsen's `transfer`, and its `read` of all balances. A history does not state the total.
    Bank {
        total: Option<i64>,
    },
    UniqueIds,
    Echo,
}

impl RecordedExercise {
    /// The workload that makes the calls of this recording, if it is one of the known workloads.
    pub fn detect(recording: &Recording) -> Option<Self> {
        let ops = || recording.operations().map(|call| call.op);
        let all = |names: &[&str]| !recording.is_empty() && ops().all(|op| names.contains(&op.name()));
        if all(&kafka::FUNCTIONS) && ops().any(kafka::has_steps) {
            return Some(Self::Kafka);
        }
        if all(&["read", "transfer"]) && ops().any(|op| op.name() == "transfer") {
            return Some(Self::Bank { total: None });
        }
        let has_offset =
            |op: &Op| matches!(op, Op::Other { argument: Value::Int(_), .. }) && op.name() == "poll";
        if all(&["send", "poll", "poll-keys", "commit-offsets", "list-offsets"]) && ops().any(has_offset) {
            return Some(Self::Log);
        }
        [("generate", Self::UniqueIds), ("echo", Self::Echo)]
            .into_iter()
            .find_map(|(name, exercise)| all(&[name]).then_some(exercise))
    }

    /// The name of the workload.
    pub fn name(self) -> &'static str {
        match self {
            Self::Kafka => "kafka",
            Self::Log => "log",
            Self::Bank { .. } => "bank",
            Self::UniqueIds => "unique-ids",
            Self::Echo => "echo",
        }
    }

    /// The check that judges this workload.
    pub fn property(self) -> PropertyKind {
        match self {
            Self::Kafka | Self::Log => log_order::KIND,
            Self::Bank { .. } => total_balance::KIND,
            Self::UniqueIds => unique_ids::KIND,
            Self::Echo => echoes::KIND,
        }
    }

    /// The lowest balance of a bank, if it is negative. No check judges that, because a history does not say whether overdrafts are allowed.
    pub fn overdraft(self, recording: &Recording) -> Option<i64> {
        let Self::Bank { .. } = self else { return None };
        total_balance::lowest_recorded(recording).filter(|balance| *balance < 0)
    }

    /// Judges a recording of this workload. A history does not mark its final polls, so the end of our own logs is not judged.
    pub fn judge(self, recording: &Recording, budget: &Budget<'_>) -> Verdict {
        let settings = [("tail", "may-lag"), ("start", "exact")];
        let mut params = Params::default();
        params.0.extend(settings.map(|(name, word)| (name.to_owned(), Param::Text(word.to_owned()))));
        let check = |history: &Recording| {
            let run = Run::of_history(history, None);
            match self {
                Self::Kafka => log_order::judge_logs(&run, &params, kafka::send_start(recording), budget),
                Self::Bank { total } => total_balance::judge_recorded(&run, total, budget),
                _ => (self.property().judge)(&run, &params, budget),
            }
        };
        let verdict = match self {
            Self::Log | Self::Bank { .. } | Self::UniqueIds => Ok(check(recording)),
            Self::Echo => packed(without_bodies(recording.history())).map(|echoes| check(&echoes)),
            Self::Kafka => kafka::translate(recording).and_then(packed).map(|calls| match check(&calls) {
                holds @ Verdict::Holds(_) => kafka::unseen(&calls).unwrap_or(holds),
                other => other,
            }),
        };
        verdict.unwrap_or_else(|undecided| undecided)
    }
}

fn packed(history: History) -> Result<Recording, Verdict> {
    Recording::new(history)
        .map_err(|malformed| super::by_key::undecided(format!("the history is damaged: {malformed}")))
}

/// Maelstrom records the whole body of an `echo_ok`. This leaves its field `echo`.
fn without_bodies(mut history: History) -> History {
    for event in &mut history.events {
        if let EventBody::Complete(Outcome::Ok(Reply::Value(answer))) = &mut event.body
            && let Value::Map(fields) = &*answer
            && let Some((_, echo)) = fields.iter().find(|(name, _)| word(name) == Some("echo"))
        {
            *answer = echo.clone();
        }
    }
    history
}

/// A keyword of EDN without its colon, or the text that stands for it in JSON.
fn word(value: &Value) -> Option<&str> {
    match value {
        Value::Word(word) => word.strip_prefix(':'),
        Value::Text(text) => Some(text),
        _ => None,
    }
}
