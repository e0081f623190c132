//! Actions that have ended: whose step goes on, or which order in the background is over.
//!
//! Invariant: an order in the background has failed only where nothing was done; without an answer its outcome is unknown, as
//! that of an operation. Deliberately absent: doing anything.

use checker::history::{Outcome, Reply};
use nemesis::select::Selector;
use rundir::{Nanos, StepRecord, StepStatus};
use script::model::{FaultUse, OrderExpect, OrderUse, StartExpect, Verb};
use script::scene;

use super::action::{Action, ActionResult, ActionStatus};
use super::program::Opcode;
use super::threads::{InstructionResult, ThreadState, filled_in};
use super::{Player, ScriptCommand};

/// An order whose step has ended before it did.
pub(super) struct BegunOrder {
    name: Option<String>,
    step: usize,
    /// The step in short, bindings filled in.
    text: String,
    from: Nanos,
}

impl Player {
    /// Goes on beside the order that was taken last.
    pub(super) fn begin_order(
        &mut self,
        index: usize,
        step: usize,
        name: Option<String>,
        now: Nanos,
    ) -> InstructionResult {
        if let Some(name) = &name {
            self.scene.operations.insert(name.clone(), scene::OperationState::default());
        }
        let text = filled_in(&self.title(step).text, &self.threads[index].bindings);
        self.orders.insert(self.tickets, BegunOrder { name, step, text, from: now });
        InstructionResult::Go(self.threads[index].pc + 1, Some((StepStatus::Done, "has begun".to_owned())))
    }

    /// An order in the background has ended. Without an answer nobody knows what was done.
    fn order_ended(
        &mut self,
        now: Nanos,
        order: BegunOrder,
        result: ActionResult,
        out: &mut Vec<ScriptCommand>,
    ) {
        let (outcome, how) = match result.outcome {
            ActionStatus::Done => (Outcome::Ok(Reply::Done), "done"),
            ActionStatus::Refused => (Outcome::Failed(result.said.clone()), "refused"),
            ActionStatus::NotDone | ActionStatus::Unaimed => {
                (Outcome::Failed(result.said.clone()), "not done")
            }
            ActionStatus::Failed => (Outcome::Unknown(result.said.clone()), "unknown"),
        };
        if let Some(name) = order.name {
            let ended = scene::OperationState { outcome: Some(outcome), unanswered: false };
            self.scene.operations.insert(name, ended);
        }
        let line = self.title(order.step).line;
        let seen = format!("{how}: {}", result.said);
        let step = order.text;
        let came = StepStatus::Done;
        out.push(ScriptCommand::Log(StepRecord {
            from: order.from,
            t: now,
            line,
            step,
            label: None,
            note: None,
            seen,
            came,
            action: None,
        }));
    }

    /// Keeps track of the members that orders have removed.
    fn note_members(&mut self, index: usize, order: &OrderUse, now: Nanos) {
        let (OrderUse::Remove(member) | OrderUse::Add(member, _)) = order else { return };
        let Some(member) = self.context(index, now).node(&member.expr) else { return };
        if matches!(order, OrderUse::Remove(_)) {
            self.scene.removed.insert(member);
        } else {
            self.scene.removed.remove(&member);
        }
    }

    pub(super) fn executed(
        &mut self,
        now: Nanos,
        ticket: u64,
        result: ActionResult,
        out: &mut Vec<ScriptCommand>,
    ) {
        if let Some(order) = self.orders.remove(&ticket) {
            return self.order_ended(now, order, result, out);
        }
        let Some(index) = self.threads.iter().position(|thread| thread.state == ThreadState::Doing(ticket))
        else {
            return;
        };
        let instruction = self.program.instructions[self.threads[index].pc].clone();
        let Opcode::Do(verb) = &instruction.what else { return };
        if let Some(label) = self.title(instruction.step).label.clone() {
            self.scene.rewriters.insert(label, result.rewriters.clone());
        }
        if let Verb::Start { .. } = verb.as_ref() {
            let nodes = self.resolver(index, instruction.step, now).action(verb);
            if let Some(Action::Start { nodes, .. }) = nodes {
                for node in nodes {
                    if let Some(seen) = self.scene.nodes.get_mut(&node) {
                        seen.refused = result.refused.contains(&node);
                    }
                }
            }
        }
        if let Verb::Order { order, .. } = verb.as_ref()
            && result.outcome == ActionStatus::Done
        {
            self.note_members(index, order, now);
        }
        // Roles come from views, and the view that shows this one may be on its way.
        if let Verb::Fault { used, .. } = verb.as_ref()
            && result.outcome == ActionStatus::Unaimed
            && needs_roles(used)
        {
            let thread = &mut self.threads[index];
            (thread.state, thread.unaimed) = (ThreadState::Looking, Some((now, result.said)));
            return;
        }
        let wanted = match verb.as_ref() {
            Verb::Start { expect: StartExpect::Refused, .. } => Some(ActionStatus::Refused),
            Verb::Start { expect: StartExpect::Any, .. } => None,
            Verb::Order { expect: OrderExpect::Refused, .. } => Some(ActionStatus::Refused),
            Verb::Order { expect: OrderExpect::Any, .. } => None,
            _ => Some(ActionStatus::Done),
        };
        match wanted {
            Some(wanted) if wanted != result.outcome => {
                let why = match wanted {
                    ActionStatus::Refused => format!("it was expected to be refused: {}", result.said),
                    _ => result.said,
                };
                self.miss(index, now, why, out);
            }
            _ => {
                self.log_step(index, instruction.step, now, StepStatus::Done, result.said, out);
                let thread = &mut self.threads[index];
                thread.pc += 1;
                thread.state = ThreadState::Fresh;
            }
        }
    }
}

/// Whether a fault can only be aimed once the roles are known, because of its target or, like `isolate-leader`, of its kind.
fn needs_roles(used: &FaultUse) -> bool {
    Selector::needs(&used.settings).roles
        || nemesis::faults::find(&used.fault).is_some_and(|kind| (kind.needs)(&used.settings).roles)
}
