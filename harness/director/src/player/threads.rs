//! The threads of a scenario: where each stands, what it waits for, and what it does next.

use std::collections::{BTreeSet, VecDeque};

use events::moment::{ACTOR, Moment};
use rundir::{Nanos, StepFailure, StepRecord, StepStatus};
use script::eval::{Bindings, EvalContext, ExprValue};
use script::expr::{Expr, ExprKind, Function, Text};
use script::model::{RunMode, Verb};
use stores::system::NodeId;

use super::action::ActionResolver;
use super::program::{Instruction, Opcode, Pc, Title};
use super::{Player, ScriptCommand, WatchList};

/// The most instructions of one thread between two looks at the world.
const INSTRUCTIONS_MAX: usize = 100_000;

#[derive(Debug)]
pub(super) struct Thread {
    pub(super) pc: Pc,
    pub(super) state: ThreadState,
    pub(super) bindings: Bindings,
    /// The bindings from outside the procedures that the thread is in.
    saved: Vec<Bindings>,
    loops: Vec<Loop>,
    /// When the steps began that hold the present one, the innermost last.
    holders: Vec<Nanos>,
    parent: Option<usize>,
    /// When the present step began.
    pub(super) began: Nanos,
    /// Since when the condition of the present wait has held.
    holds_since: Option<Nanos>,
    /// From when on a moment counts: the start of the last action, which may cause it before it ends, or the end of the last wait.
    moments_from: Nanos,
    /// When the fault of the present step last found no node in the role that it aims at, and why.
    pub(super) unaimed: Option<(Nanos, String)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ThreadState {
    /// The thread has not yet attempted its current instruction.
    Fresh,
    /// The thread's current instruction waits for the known state of the run to change.
    Looking,
    /// An action is being done.
    Doing(u64),
    /// An operation is open.
    Calling(u64),
    /// The thread waits for the threads that it started, of which this many are still running.
    Joining(usize),
    Over,
}

/// A loop has missed its end after this many turns in a row for which its condition was unknown.
const UNKNOWN_TURNS: u64 = 10;

#[derive(Debug)]
enum Loop {
    Turns {
        left: u64,
        /// The number of consecutive iterations after which the loop's condition was unknown.
        unknown: u64,
    },
    Nodes(VecDeque<NodeId>),
}

pub(super) enum InstructionResult {
    /// Go there at once; the step is done if there is a line for the log.
    Go(Pc, Option<(StepStatus, String)>),
    /// Nothing yet.
    Stay,
    /// Wait in this state.
    Enter(ThreadState),
    /// The scenario cannot be played to its end.
    Miss(String),
}

impl Thread {
    pub(super) fn at(pc: Pc, parent: Option<usize>) -> Self {
        Self {
            pc,
            state: ThreadState::Fresh,
            bindings: Bindings::new(),
            saved: Vec::new(),
            loops: Vec::new(),
            holders: Vec::new(),
            parent,
            began: 0,
            holds_since: None,
            moments_from: 0,
            unaimed: None,
        }
    }

    /// The present step holds others, which begin now; [`Opcode::Mark`] ends it.
    fn open(&mut self) {
        self.holders.push(self.began);
    }

    /// Ends it wherever it stands. It keeps the names that were bound outside of procedures.
    pub(super) fn abandon(&mut self) {
        if let Some(outermost) = self.saved.drain(..).next() {
            self.bindings = outermost;
        }
        self.loops.clear();
        self.holders.clear();
        self.state = ThreadState::Over;
    }

    pub(super) fn resume_at(&mut self, pc: Pc) {
        (self.pc, self.state) = (pc, ThreadState::Fresh);
    }

    pub(super) fn is_over(&self) -> bool {
        self.state == ThreadState::Over
    }

    /// Whether time alone can let it go on.
    pub(super) fn is_looking(&self) -> bool {
        matches!(self.state, ThreadState::Looking | ThreadState::Calling(_))
    }
}

impl Player {
    /// Lets every thread go as far as it can.
    pub(super) fn go_on(&mut self, now: Nanos, out: &mut Vec<ScriptCommand>) {
        let mut left = INSTRUCTIONS_MAX;
        let mut moved = true;
        while moved && self.missed.is_none() {
            moved = false;
            for index in 0..self.threads.len() {
                while self.advance(index, now, out) {
                    moved = true;
                    left -= 1;
                    if left == 0 {
                        return self.miss(index, now, "it goes round without ever waiting".to_owned(), out);
                    }
                }
                if self.missed.is_some() {
                    return;
                }
            }
        }
    }

    /// Looks at the instruction of a thread once; whether it went on.
    fn advance(&mut self, index: usize, now: Nanos, out: &mut Vec<ScriptCommand>) -> bool {
        let thread = &self.threads[index];
        let instruction = self.program.instructions[thread.pc].clone();
        let step = match thread.state {
            ThreadState::Fresh => {
                let thread = &mut self.threads[index];
                thread.began = now;
                thread.holds_since = None;
                thread.unaimed = None;
                thread.state = ThreadState::Looking;
                self.attempt(index, &instruction, now, out)
            }
            ThreadState::Looking => self.attempt(index, &instruction, now, out),
            ThreadState::Calling(number) => self.look_at_call(index, &instruction, number, now),
            ThreadState::Joining(0) => match &instruction.what {
                Opcode::Fork { join, .. } => InstructionResult::Go(*join, None),
                _ => InstructionResult::Stay,
            },
            ThreadState::Doing(_) | ThreadState::Joining(_) | ThreadState::Over => return false,
        };
        match step {
            InstructionResult::Stay => false,
            InstructionResult::Enter(state) => {
                self.threads[index].state = state;
                matches!(state, ThreadState::Over | ThreadState::Joining(_))
            }
            InstructionResult::Go(pc, log_line) => {
                if let Some((came, seen)) = log_line {
                    self.log_step(index, instruction.step, now, came, seen, out);
                }
                let thread = &mut self.threads[index];
                thread.pc = pc;
                thread.state = ThreadState::Fresh;
                true
            }
            InstructionResult::Miss(why) => {
                self.miss(index, now, why, out);
                false
            }
        }
    }

    pub(super) fn title(&self, step: usize) -> &Title {
        &self.program.titles[step]
    }

    pub(super) fn log_step(
        &mut self,
        index: usize,
        step: usize,
        now: Nanos,
        came: StepStatus,
        seen: String,
        out: &mut Vec<ScriptCommand>,
    ) {
        let from = self.threads[index].began;
        let bindings = &self.threads[index].bindings;
        let mut title = self.title(step).clone();
        // Where names are bound, they are the news.
        let binds = |instruction: &Instruction| {
            instruction.step == step && matches!(instruction.what, Opcode::Let(_))
        };
        let seen = if self.program.instructions.iter().any(binds) {
            seen
        } else {
            title.text = filled_in(&title.text, bindings);
            filled_in(&seen, bindings)
        };
        if came == StepStatus::Done
            && let Some(label) = title.label.as_ref()
        {
            self.scene.labels.insert(label.clone(), now);
        }
        let line = title.line;
        let step = title.text;
        let label = title.label;
        let note = title.missed.filter(|_| came == StepStatus::Missed).or(title.note);
        let action = title.action;
        out.push(ScriptCommand::Log(StepRecord {
            from,
            t: now,
            line,
            step,
            label,
            note,
            seen,
            came,
            action,
        }));
    }

    pub(super) fn miss(&mut self, index: usize, now: Nanos, why: String, out: &mut Vec<ScriptCommand>) {
        let step = self.program.instructions[self.threads[index].pc].step;
        self.log_step(index, step, now, StepStatus::Missed, why.clone(), out);
        let title = self.title(step);
        let bindings = &self.threads[index].bindings;
        let line = title.line;
        let text = filled_in(&title.text, bindings);
        let why = filled_in(&why, bindings);
        self.missed = Some(StepFailure { line, step: text, why, views: self.views() });
    }

    pub(super) fn context(&self, index: usize, now: Nanos) -> EvalContext<'_> {
        let thread = &self.threads[index];
        EvalContext { scene: &self.scene, bindings: &thread.bindings, now, since: thread.began }
    }

    pub(super) fn is_late(&self, index: usize, step: usize, now: Nanos) -> bool {
        let limit = self.title(step).within_ns.unwrap_or(self.within_ns);
        self.freezes.running_time(self.threads[index].began..now) >= limit
    }

    pub(super) fn within(&self, step: usize) -> String {
        units::duration_text(self.title(step).within_ns.unwrap_or(self.within_ns))
    }

    fn attempt(
        &mut self,
        index: usize,
        instruction: &Instruction,
        now: Nanos,
        out: &mut Vec<ScriptCommand>,
    ) -> InstructionResult {
        let next = self.threads[index].pc + 1;
        let number = instruction.step;
        let late = self.is_late(index, instruction.step, now);
        let not_known = |player: &Self, what: &str| {
            let why = format!("within {} it was not known {what}", player.within(number));
            if late { InstructionResult::Miss(why) } else { InstructionResult::Stay }
        };
        match &instruction.what {
            Opcode::Do(verb) => {
                self.threads[index].moments_from = now;
                self.request_action(index, number, verb, now, out, &not_known)
            }
            Opcode::Wait { moment: Some(moment), then, otherwise, .. } => {
                self.wait_for(index, number, *moment, *then, *otherwise, now)
            }
            Opcode::Wait { until, hold_ns, then, otherwise, .. } => {
                self.threads[index].moments_from = now;
                self.wait(index, instruction, until, *hold_ns, (*then, *otherwise), now)
            }
            Opcode::Demand(condition) => self
                .demand(index, condition, next, now)
                .unwrap_or_else(|| not_known(self, &format!("whether {condition}"))),
            Opcode::Decide { condition, then, otherwise } => self
                .decide(index, condition, (*then, *otherwise), now)
                .unwrap_or_else(|| not_known(self, &format!("whether {condition}"))),
            Opcode::Let(bindings) => match self.bind(index, bindings, now) {
                Ok(seen) => InstructionResult::Go(next, Some((StepStatus::Done, seen))),
                Err(None) => not_known(self, "what to bind"),
                Err(Some(why)) => InstructionResult::Miss(why),
            },
            Opcode::Repeat { times } => {
                self.threads[index].open();
                self.threads[index].loops.push(Loop::Turns { left: *times, unknown: 0 });
                InstructionResult::Go(next, None)
            }
            Opcode::Again { until, body } => self.again(index, until.as_ref(), *body, late, now),
            Opcode::Each { nodes } => match self.resolver(index, number, now).nodes(nodes) {
                Some(nodes) => {
                    self.threads[index].open();
                    self.threads[index].loops.push(Loop::Nodes(nodes.into()));
                    InstructionResult::Go(next, None)
                }
                None => not_known(self, "which nodes there are"),
            },
            Opcode::Next { name, end } => self.next_node(index, name, next, *end),
            Opcode::Fork { branches, .. } => self.fork(index, branches),
            Opcode::End => self.end_thread(index),
            Opcode::Enter { with } => self.enter(index, with, next, now, &not_known),
            Opcode::Leave => {
                let thread = &mut self.threads[index];
                thread.bindings = thread.saved.pop().unwrap_or_default();
                InstructionResult::Go(next, None)
            }
            Opcode::Jump(to) => InstructionResult::Go(*to, None),
            Opcode::Mark => {
                let thread = &mut self.threads[index];
                thread.began = thread.holders.pop().unwrap_or(thread.began);
                InstructionResult::Go(next, Some((StepStatus::Done, String::new())))
            }
        }
    }

    /// `None` while it is not known whether the condition holds.
    fn demand(&self, index: usize, condition: &Text, next: Pc, now: Nanos) -> Option<InstructionResult> {
        let holds = self.context(index, now).holds(&condition.expr)?;
        let seen = self.observed(index, condition, now);
        Some(match holds {
            true => InstructionResult::Go(next, Some((StepStatus::Done, seen))),
            false if seen.is_empty() => InstructionResult::Miss("it does not hold".to_owned()),
            false => InstructionResult::Miss(format!("it does not hold: {seen}")),
        })
    }

    /// `None` while it is not known whether the condition holds.
    fn decide(
        &self,
        index: usize,
        condition: &Text,
        (then, otherwise): (Pc, Pc),
        now: Nanos,
    ) -> Option<InstructionResult> {
        let holds = self.context(index, now).holds(&condition.expr)?;
        let (pc, came) = if holds { (then, StepStatus::Done) } else { (otherwise, StepStatus::Otherwise) };
        Some(InstructionResult::Go(pc, Some((came, self.observed(index, condition, now)))))
    }

    fn fork(&mut self, index: usize, branches: &[Pc]) -> InstructionResult {
        self.threads[index].open();
        for branch in branches {
            let mut thread = Thread::at(*branch, Some(index));
            thread.bindings = self.threads[index].bindings.clone();
            thread.moments_from = self.threads[index].moments_from;
            self.threads.push(thread);
        }
        InstructionResult::Enter(ThreadState::Joining(branches.len()))
    }

    fn end_thread(&mut self, index: usize) -> InstructionResult {
        if let Some(parent) = self.threads[index].parent
            && let ThreadState::Joining(left) = &mut self.threads[parent].state
        {
            *left -= 1;
        }
        InstructionResult::Enter(ThreadState::Over)
    }

    /// Makes an action or a call of a verb.
    fn request_action(
        &mut self,
        index: usize,
        number: usize,
        verb: &Verb,
        now: Nanos,
        out: &mut Vec<ScriptCommand>,
        not_known: &dyn Fn(&Self, &str) -> InstructionResult,
    ) -> InstructionResult {
        match verb {
            Verb::Operation(called) => return self.call(index, number, called, now, out, not_known),
            Verb::Retry { op, at, .. } => {
                return self.call_again(index, op, at.as_ref(), now, out, not_known);
            }
            Verb::Violation { says, .. } => {
                return InstructionResult::Go(
                    self.threads[index].pc + 1,
                    Some((StepStatus::Done, says.clone())),
                );
            }
            _ => {}
        }
        if let Some((tried, why)) = &self.threads[index].unaimed {
            if self.is_late(index, number, now) {
                return InstructionResult::Miss(format!("after {}, {why}", self.within(number)));
            }
            if !self.scene.nodes.values().any(|node| node.asked > Some(*tried)) {
                return InstructionResult::Stay;
            }
        }
        let resolver = self.resolver(index, number, now);
        let action = resolver.action(verb);
        let filter = resolver.filter(verb);
        let (Some(action), label) = (action, self.title(number).label.clone()) else {
            return not_known(self, "which nodes this step is about");
        };
        if let (Verb::Messages { to, .. }, Some(filter), Some(label)) = (verb, filter, label)
            && let Some(node) = self.context(index, now).node(&to.expr)
        {
            self.scene.messages.insert(label, (node, filter));
        }
        self.tickets += 1;
        self.cut_links.note(&action);
        out.push(ScriptCommand::Execute {
            ticket: self.tickets,
            action,
            within_ns: self.title(number).within_ns,
        });
        match verb {
            Verb::Order { run_mode: RunMode::Background, name, .. } => {
                self.begin_order(index, number, name.clone(), now)
            }
            _ => InstructionResult::Enter(ThreadState::Doing(self.tickets)),
        }
    }

    pub(super) fn resolver(&self, index: usize, step: usize, now: Nanos) -> ActionResolver<'_> {
        let all = self.scene.nodes.keys().copied().collect();
        let label = self.title(step).label.as_deref();
        ActionResolver { context: self.context(index, now), all, step, label }
    }

    fn wait(
        &mut self,
        index: usize,
        instruction: &Instruction,
        until: &Text,
        hold_ns: Nanos,
        (then, otherwise): (Pc, Option<Pc>),
        now: Nanos,
    ) -> InstructionResult {
        let holds = self.context(index, now).holds(&until.expr) == Some(true);
        let thread = &mut self.threads[index];
        thread.holds_since = if holds { thread.holds_since.or(Some(now)) } else { None };
        let since = thread.holds_since;
        if since.is_some_and(|since| self.freezes.running_time(since..now) >= hold_ns) {
            return InstructionResult::Go(then, Some((StepStatus::Done, self.observed(index, until, now))));
        }
        // If the condition began to hold in time, its holding period may go past the deadline.
        if since.is_some() || !self.is_late(index, instruction.step, now) {
            return InstructionResult::Stay;
        }
        match otherwise {
            Some(otherwise) => InstructionResult::Go(
                otherwise,
                Some((StepStatus::Otherwise, self.observed(index, until, now))),
            ),
            None => {
                let seen = self.explained(index, until, now);
                InstructionResult::Miss(format!(
                    "it did not come about within {}: {seen}",
                    self.within(instruction.step)
                ))
            }
        }
    }

    /// Waits for a moment, and binds its actor.
    fn wait_for(
        &mut self,
        index: usize,
        step: usize,
        wanted: Moment,
        then: Pc,
        otherwise: Option<Pc>,
        now: Nanos,
    ) -> InstructionResult {
        let is_late = self.is_late(index, step, now);
        let within = self.within(step);
        let thread = &mut self.threads[index];
        let seen =
            self.scene.moments.iter().find(|(moment, _, at)| *moment == wanted && *at >= thread.moments_from);
        match (seen, otherwise) {
            (Some((_, actor, at)), _) => {
                thread.moments_from = at + 1;
                thread.bindings.insert(ACTOR.to_owned(), ExprValue::Node(*actor));
                InstructionResult::Go(then, Some((StepStatus::Done, format!("at {actor}"))))
            }
            (None, _) if !is_late => InstructionResult::Stay,
            (None, Some(otherwise)) => {
                InstructionResult::Go(otherwise, Some((StepStatus::Otherwise, String::new())))
            }
            (None, None) => {
                InstructionResult::Miss(format!("`{}` did not come within {within}", wanted.name()))
            }
        }
    }

    /// Why a condition does not hold, where that is known, and what its parts are worth now.
    fn explained(&self, index: usize, condition: &Text, now: Nanos) -> String {
        let seen = self.observed(index, condition, now);
        match self.why_nobody_leads(&condition.expr, &self.context(index, now)) {
            Some(why) => format!("{why} ({seen})"),
            None => seen,
        }
    }

    /// Describes the parts of a condition with their current values.
    fn observed(&self, index: usize, condition: &Text, now: Nanos) -> String {
        let context = self.context(index, now);
        let mut seen: Vec<String> = Vec::new();
        condition.expr.walk(&mut |expr| {
            let log_line = match &expr.kind {
                ExprKind::Compare(left, _, right) => [left, right].into_iter().find(|side| asks(side)),
                ExprKind::Call { function, .. } if function.gives() == script::expr::Type::Truth => {
                    return seen.push(shown(condition, expr, &context));
                }
                _ => None,
            };
            if let Some(side) = log_line {
                seen.push(shown(condition, side, &context));
            }
        });
        seen.dedup();
        seen.join(", ")
    }

    fn bind(
        &mut self,
        index: usize,
        bindings: &[(Vec<String>, Text)],
        now: Nanos,
    ) -> Result<String, Option<String>> {
        let before = self.threads[index].bindings.clone();
        let mut seen = Vec::new();
        for (names, text) in bindings {
            let Some(value) = self.context(index, now).value(&text.expr) else {
                self.threads[index].bindings = before;
                return Err(None);
            };
            let values: Vec<ExprValue> = match (&value, names.len()) {
                (_, 1) => vec![value],
                (ExprValue::Nodes(nodes), count) if nodes.len() == count => {
                    nodes.iter().map(|node| ExprValue::Node(*node)).collect()
                }
                (other, count) => return Err(Some(format!("{text} is {other}, which is not {count} nodes"))),
            };
            for (name, value) in names.iter().zip(values) {
                seen.push(format!("{name} is {value}"));
                self.threads[index].bindings.insert(name.clone(), value);
            }
        }
        Ok(seen.join(", "))
    }

    fn again(
        &mut self,
        index: usize,
        until: Option<&Text>,
        body: Pc,
        late: bool,
        now: Nanos,
    ) -> InstructionResult {
        let next = self.threads[index].pc + 1;
        let holds = until.map(|until| self.context(index, now).holds(&until.expr));
        if holds == Some(None) && !late {
            return InstructionResult::Stay;
        }
        let done = holds == Some(Some(true));
        let thread = &mut self.threads[index];
        let Some(Loop::Turns { left, unknown }) = thread.loops.last_mut() else {
            return InstructionResult::Go(next, None);
        };
        *left = left.saturating_sub(1);
        // Some values cannot be known yet, such as the leader while no node leads. Then the loop takes another turn, up to a limit.
        *unknown = if holds == Some(None) { *unknown + 1 } else { 0 };
        if !done && *left > 0 && *unknown < UNKNOWN_TURNS {
            return InstructionResult::Go(body, None);
        }
        thread.loops.pop();
        match until {
            Some(until) if !done => InstructionResult::Miss(format!(
                "it did not come about: {}",
                self.explained(index, until, now)
            )),
            _ => InstructionResult::Go(next, None),
        }
    }

    fn next_node(&mut self, index: usize, name: &str, body: Pc, end: Pc) -> InstructionResult {
        let thread = &mut self.threads[index];
        let next = match thread.loops.last_mut() {
            Some(Loop::Nodes(nodes)) => nodes.pop_front(),
            _ => None,
        };
        match next {
            Some(node) => {
                thread.bindings.insert(name.to_owned(), ExprValue::Node(node));
                InstructionResult::Go(body, None)
            }
            None => {
                thread.loops.pop();
                InstructionResult::Go(end, None)
            }
        }
    }

    fn enter(
        &mut self,
        index: usize,
        with: &[(String, Text)],
        next: Pc,
        now: Nanos,
        not_known: &dyn Fn(&Self, &str) -> InstructionResult,
    ) -> InstructionResult {
        let mut bound = Vec::new();
        for (name, text) in with {
            match self.context(index, now).value(&text.expr) {
                Some(value) => bound.push((name.clone(), value)),
                None => return not_known(self, &format!("what {text} is")),
            }
        }
        let thread = &mut self.threads[index];
        thread.open();
        thread.saved.push(thread.bindings.clone());
        thread.bindings.extend(bound);
        InstructionResult::Go(next, None)
    }

    /// Adds the things that a thread waits for to `wants`.
    pub(super) fn wants_of(&self, thread: &Thread, wants: &mut WatchList) {
        if thread.state != ThreadState::Looking {
            return;
        }
        let context =
            EvalContext { scene: &self.scene, bindings: &thread.bindings, now: 0, since: thread.began };
        let all = || self.scene.nodes.keys().copied().collect::<BTreeSet<_>>();
        let mut look = |text: &Text| {
            text.expr.walk(&mut |expr| {
                let ExprKind::Call { function, args, .. } = &expr.kind else { return };
                wants.events |= function.reads_events();
                if function.asks_nodes() {
                    match about(*function, args, &context) {
                        Some(node) => drop(wants.nodes.insert(node)),
                        None => wants.nodes.extend(all()),
                    }
                }
            });
        };
        match &self.program.instructions[thread.pc].what {
            Opcode::Wait { until, .. } => look(until),
            Opcode::Demand(condition) | Opcode::Decide { condition, .. } => look(condition),
            Opcode::Again { until, .. } => until.iter().for_each(look),
            Opcode::Let(bindings) => bindings.iter().for_each(|(_, text)| look(text)),
            Opcode::Enter { with } => with.iter().for_each(|(_, text)| look(text)),
            // The nodes of a verb: rarely more than names, which are known at once.
            Opcode::Do(_) | Opcode::Each { .. } => wants.nodes.extend(all()),
            _ => {}
        }
    }
}

/// The node that must be polled to evaluate this function, if it depends on a single node.
fn about(function: Function, args: &[Expr], context: &EvalContext<'_>) -> Option<NodeId> {
    if function == Function::HeldBack {
        let ExprKind::Name(label) = &args.first()?.kind else { return None };
        return context.scene.messages.get(label).map(|(node, _)| *node);
    }
    context.node(args.first()?)
}

/// A text in which bindings are replaced by what they are bound to: `campaign: node` -> `campaign: n1`.
pub(super) fn filled_in(text: &str, bindings: &Bindings) -> String {
    let is_word = |c: char| c.is_ascii_alphanumeric() || c == '_' || c == '-';
    let mut filled = String::with_capacity(text.len());
    let mut rest = text;
    // A word in quotes is text, not a use of a name.
    let mut quotes = 0;
    while let Some(start) = rest.find(is_word) {
        quotes += rest[..start].matches('"').count();
        let end = rest[start..].find(|c| !is_word(c)).map_or(rest.len(), |length| start + length);
        let word = &rest[start..end];
        filled.push_str(&rest[..start]);
        // The key of a map is no use of a name.
        let is_use = quotes % 2 == 0 && !rest[end..].starts_with(':');
        match bindings.get(word) {
            Some(value) if is_use => filled.push_str(&value.to_string()),
            _ => filled.push_str(word),
        }
        rest = &rest[end..];
    }
    filled + rest
}

fn asks(expr: &Expr) -> bool {
    let mut asks = false;
    expr.walk(&mut |expr| asks |= matches!(expr.kind, ExprKind::Call { .. }));
    asks
}

fn shown(whole: &Text, expr: &Expr, context: &EvalContext<'_>) -> String {
    let text = whole.text.get(expr.range.clone()).unwrap_or_default();
    match context.value(expr) {
        Some(value) => format!("{text} is {value}"),
        None => format!("{text} is not known"),
    }
}
