//! The operations of a scenario: how they begin, who sends them again, and when their steps go on.

use checker::history::{Op, Outcome, ProcessId, Reply, Value as Datum, visible};
use rundir::{Nanos, StepRecord, StepStatus};
use script::eval::{EvalContext, ExprValue, stored};
use script::expr::Text;
use script::model::{AnsweredBy, OpExpect, Retries, RunMode, StepOperation as Called, Verb, Via};
use script::parse::parse;
use script::rule::NO_EFFECT;
use script::scene;
use stores::client::RequestNumber;
use stores::system::{NodeId, ReadMode};

use super::action::{Attempt, Invocation};
use super::program::{Instruction, Opcode};
use super::routing::Route;
use super::threads::{InstructionResult, ThreadState, filled_in};
use super::{NamedClient, Operation, Player, SESSIONS_FROM, ScriptCommand};

/// The node that a step has sent its call to, and needs the answer of.
pub(super) struct Aim {
    node: NodeId,
    line: usize,
    /// The step in short, with its names filled in.
    step: String,
}

impl Player {
    fn aim(&self, index: usize, node: NodeId) -> Aim {
        let thread = &self.threads[index];
        let title = self.title(self.program.instructions[thread.pc].step);
        Aim { node, line: title.line, step: filled_in(&title.text, &thread.bindings) }
    }

    /// Logs that the scenario is untested, if another node has handled a call that was aimed at one. The steps go on, because they may
    /// still show a violation.
    pub(super) fn note_other_node(
        &mut self,
        now: Nanos,
        number: u64,
        handler: Option<NodeId>,
        out: &mut Vec<ScriptCommand>,
    ) {
        let aim = self.operations.get_mut(&number).and_then(|operation| operation.aim.take());
        let Some((Aim { node, line, step }, other)) =
            aim.zip(handler).filter(|(aim, other)| aim.node != *other)
        else {
            return;
        };
        let note = format!(
            "{other} answered a call that was sent to {node}, so {node} was not tested. A client program must call only the `nodes` \
             of its first line"
        );
        out.push(ScriptCommand::Log(StepRecord {
            from: now,
            t: now,
            line,
            step,
            label: Some(NO_EFFECT.to_owned()),
            note: Some(note),
            seen: format!("answered by {other}"),
            came: StepStatus::Done,
            action: None,
        }));
    }

    pub(super) fn call(
        &mut self,
        index: usize,
        step: usize,
        called: &Called,
        now: Nanos,
        out: &mut Vec<ScriptCommand>,
        not_known: impl Fn(&Self, &str) -> InstructionResult,
    ) -> InstructionResult {
        let resolver = self.resolver(index, step, now);
        let at = called.at.as_ref().map(|at| resolver.context.node(&at.expr));
        let op = resolver.call(&called.call, called.client.as_deref());
        let write_mode = resolver.write_mode(&called.write_mode);
        let (Some(op), Some(write_mode), false) = (op, write_mode, at == Some(None)) else {
            return not_known(self, if at == Some(None) { "which node to call" } else { "what to send" });
        };
        let route = match called.via {
            Via::Any => Some(Route::default()),
            Via::Leader => self.route_to_leader(index, step, now),
        };
        let Some(Route { first, obstacle }) = route else { return InstructionResult::Stay };
        let number = self.operations.len() as u64 + 1;
        let process = match self.process_of(called.client.as_deref(), number) {
            Some(process) => process,
            None => return not_known(self, "how the last operation of this client ends"),
        };
        let attempt = if called.retries == Retries::ByHand { Attempt::First } else { Attempt::Only };
        let place = self.place(called.client.as_deref(), number, attempt, &op);
        let timeout_ns = called.timeout_ns.unwrap_or(self.op_timeout_ns);
        let client = called.client.clone();
        let name = called.name.clone();
        if let Some(name) = &name {
            self.scene.operations.insert(name.clone(), scene::OperationState::default());
        }
        let at = at.flatten().map(|node| self.scene.entry_to(node));
        out.push(ScriptCommand::Invoke(Invocation {
            number,
            process,
            op: op.clone(),
            at,
            first: first.map(|node| self.scene.entry_to(node)),
            timeout_ns,
            mode: called.mode.unwrap_or(ReadMode::ByRules),
            write_mode: write_mode.clone(),
            place,
            client: client.clone(),
            attempt,
        }));
        let operation = Operation {
            name,
            op,
            process,
            client,
            attempt,
            place,
            write_mode,
            timeout_ns,
            outcome: None,
            unanswered: false,
            obstacle,
            aim: at.filter(|_| called.answered_by == AnsweredBy::Node).map(|node| self.aim(index, node)),
        };
        self.operations.insert(number, operation);
        self.scene.calls = number;
        match called.run_mode {
            RunMode::Foreground => InstructionResult::Enter(ThreadState::Calling(number)),
            RunMode::Background => InstructionResult::Go(
                self.threads[index].pc + 1,
                Some((StepStatus::Done, "has begun".to_owned())),
            ),
        }
    }

    /// The process of an operation; `None` while its client has another one open.
    fn process_of(&mut self, client: Option<&str>, number: u64) -> Option<ProcessId> {
        let fresh = ProcessId(self.first_process + number - 1);
        let Some(client) = client else { return Some(fresh) };
        let new =
            NamedClient { process: Some(fresh), open: None, session: SESSIONS_FROM + number, written: 0 };
        let client = self.clients.entry(client.to_owned()).or_insert(new);
        if client.open.is_some() {
            return None;
        }
        client.open = Some(number);
        Some(*client.process.get_or_insert(fresh))
    }

    /// The session and sequence number of an operation. A write of a named client gets the next number of
    /// that client's session, at any node. Any other operation gets a number only if it can be retried.
    fn place(
        &mut self,
        client: Option<&str>,
        number: u64,
        attempt: Attempt,
        op: &Op,
    ) -> Option<RequestNumber> {
        let named = client.and_then(|client| self.clients.get_mut(client));
        let writer = if op.is_read() { None } else { named };
        match writer {
            Some(client) => {
                client.written += 1;
                Some(RequestNumber { session: client.session, sequence: client.written })
            }
            None => (attempt != Attempt::Only)
                .then_some(RequestNumber { session: SESSIONS_FROM + number, sequence: 1 }),
        }
    }

    pub(super) fn call_again(
        &mut self,
        index: usize,
        op: &str,
        at: Option<&Text>,
        now: Nanos,
        out: &mut Vec<ScriptCommand>,
        not_known: impl Fn(&Self, &str) -> InstructionResult,
    ) -> InstructionResult {
        let to = at.map(|at| self.context(index, now).node(&at.expr));
        if to == Some(None) {
            return not_known(self, "whom to ask again");
        }
        let at = to.flatten().map(|node| self.scene.entry_to(node));
        let aim = at.map(|node| self.aim(index, node));
        let found =
            self.operations.iter_mut().rev().find(|(_, operation)| operation.name.as_deref() == Some(op));
        let Some((number, operation)) = found else {
            return InstructionResult::Miss(format!("the operation {op} has not begun"));
        };
        if operation.attempt == Attempt::Only {
            return InstructionResult::Miss(format!(
                "the operation {op} is not one to be repeated: it needs `retries: by-hand`"
            ));
        }
        if operation.outcome.is_some() {
            return InstructionResult::Miss(format!(
                "the operation {op} has ended, so that nobody repeats it"
            ));
        }
        if !operation.unanswered {
            return not_known(self, &format!("whether the attempt of {op} before would be answered"));
        }
        operation.attempt = Attempt::Later;
        operation.unanswered = false;
        operation.aim = aim;
        let number = *number;
        out.push(ScriptCommand::Invoke(Invocation {
            number,
            process: operation.process,
            op: operation.op.clone(),
            at,
            first: None,
            timeout_ns: operation.timeout_ns,
            mode: ReadMode::ByRules,
            write_mode: operation.write_mode.clone(),
            place: operation.place,
            client: None,
            attempt: Attempt::Later,
        }));
        self.scene.operations.insert(op.to_owned(), scene::OperationState::default());
        InstructionResult::Enter(ThreadState::Calling(number))
    }

    /// Whether an open operation lets its step go on.
    pub(super) fn look_at_call(
        &self,
        index: usize,
        instruction: &Instruction,
        number: u64,
        now: Nanos,
    ) -> InstructionResult {
        let next = self.threads[index].pc + 1;
        let Opcode::Do(verb) = &instruction.what else { return InstructionResult::Stay };
        let (expect, sees, pending_ns) = match verb.as_ref() {
            Verb::Operation(called) => (&called.expect, called.sees.as_ref(), called.pending_ns),
            Verb::Retry { expect, .. } => (expect, None, 0),
            _ => return InstructionResult::Stay,
        };
        let Some(operation) = self.operations.get(&number) else { return InstructionResult::Stay };
        let seen = operation.outcome.as_ref().map(in_words);
        let wanted = || expect.iter().map(|outcome| expected(*outcome)).collect::<Vec<_>>().join(" or ");
        let (class, seen) = match (&operation.outcome, seen) {
            (Some(outcome), Some(seen)) => (class_of(outcome), seen),
            _ if operation.unanswered => (OpExpect::Unknown, "no definite answer".to_owned()),
            _ => {
                let open = self.freezes.running_time(self.threads[index].began..now);
                if expect.contains(&OpExpect::Pending) && open >= pending_ns {
                    return InstructionResult::Go(next, Some((StepStatus::Done, "still open".to_owned())));
                }
                return InstructionResult::Stay;
            }
        };
        let seen = match &operation.obstacle {
            Some(obstacle) if class != OpExpect::Ok => format!("{seen} ({obstacle})"),
            _ => seen,
        };
        if !expect.is_empty() && !expect.contains(&class) {
            return InstructionResult::Miss(format!("expected {}, but it was {seen}", wanted()));
        }
        if let Some(sees) = sees {
            let context = self.context(index, now);
            let found = match &operation.outcome {
                Some(Outcome::Ok(Reply::Value(value))) => Some(value),
                _ => None,
            };
            if !found
                .zip(context.value(&sees.expr))
                .is_some_and(|(found, wanted)| shows(found, wanted, &context))
            {
                return InstructionResult::Miss(format!("expected to see {sees}, but it was {seen}"));
            }
        }
        InstructionResult::Go(next, Some((StepStatus::Done, seen)))
    }
}

/// Whether a read has shown what a step wants to see.
fn shows(found: &Datum, wanted: ExprValue, context: &EvalContext<'_>) -> bool {
    match (found, wanted) {
        (_, ExprValue::Number(number)) => *found == stored(&number.to_string()),
        (Datum::List(found), ExprValue::Numbers(items)) => *found == items,
        (Datum::Nil, ExprValue::Vote(None, None)) => true,
        // A list may be written as one text: `"[1, 2]"`.
        (Datum::List(_), ExprValue::Reply(Datum::Text(text))) => {
            match parse(&text).ok().and_then(|list| context.value(&list)) {
                Some(list @ ExprValue::Numbers(_)) => shows(found, list, context),
                _ => false,
            }
        }
        (_, ExprValue::Reply(datum)) => *found == datum,
        _ => false,
    }
}

fn class_of(outcome: &Outcome) -> OpExpect {
    match outcome {
        Outcome::Ok(_) => OpExpect::Ok,
        Outcome::Failed(_) => OpExpect::Failed,
        Outcome::Unknown(_) => OpExpect::Unknown,
    }
}

fn expected(outcome: OpExpect) -> &'static str {
    match outcome {
        OpExpect::Ok => "ok",
        OpExpect::Failed => "failed",
        OpExpect::Unknown => "unknown",
        OpExpect::Pending => "pending",
    }
}

fn in_words(outcome: &Outcome) -> String {
    match outcome {
        Outcome::Ok(Reply::Done) => "ok".to_owned(),
        Outcome::Ok(Reply::Value(value)) => format!("ok: {}", in_short(value)),
        Outcome::Ok(Reply::Mismatch(Some(value))) => format!("ok: found {} instead", in_short(value)),
        Outcome::Ok(Reply::Mismatch(None)) => "ok: found another value".to_owned(),
        Outcome::Failed(why) => format!("failed: {}", visible(why)),
        Outcome::Unknown(why) => format!("unknown: {}", visible(why)),
    }
}

/// A value for people, who need no more than the beginning of a long one.
fn in_short(value: &Datum) -> String {
    const SHOWN: usize = 80;
    let text = if let Datum::Text(text) = value { format!("{text:?}") } else { value.to_string() };
    match text.char_indices().nth(SHOWN) {
        None => text,
        Some((end, _)) => format!("{}... ({} bytes)", &text[..end], text.len()),
    }
}
