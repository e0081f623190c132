//! A scenario as a list of instructions, so that any number of threads can stand anywhere in it.
//!
//! Invariant: every jump leads to an instruction or just after the last one, which is the end.

use events::moment::Moment;
use rundir::StepAction;
use script::expr::Text;
use script::model::{Nodes, Script, ScriptStep, Verb};

/// A position in a program.
pub(super) type Pc = usize;

/// The title of a step in the step log.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Title {
    pub(super) line: usize,
    pub(super) text: String,
    pub(super) label: Option<String>,
    pub(super) note: Option<String>,
    pub(super) missed: Option<String>,
    pub(super) within_ns: Option<u64>,
    pub(super) action: Option<StepAction>,
}

/// One instruction, with the number of its step.
#[derive(Clone, Debug)]
pub(super) struct Instruction {
    pub(super) step: usize,
    pub(super) what: Opcode,
}

#[derive(Clone, Debug)]
pub(super) enum Opcode {
    /// A verb that holds no steps.
    Do(Box<Verb>),
    /// Goes to `then` at the moment or when the condition has held for the given time, and to `otherwise` when the time is over.
    Wait {
        until: Text,
        moment: Option<Moment>,
        hold_ns: u64,
        then: Pc,
        otherwise: Option<Pc>,
    },
    /// Goes on if the condition holds, and ends the run if not.
    Demand(Text),
    /// Jumps to `then` if the condition holds, and to `otherwise` if it does not.
    Decide {
        condition: Text,
        then: Pc,
        otherwise: Pc,
    },
    Let(Vec<(Vec<String>, Text)>),
    /// Begins a loop.
    Repeat {
        times: u64,
    },
    /// Ends a turn of a loop: goes back to `body`, or on.
    Again {
        until: Option<Text>,
        body: Pc,
    },
    /// Collects the nodes of a loop.
    Each {
        nodes: Nodes,
    },
    /// Binds `name` to the next node of the loop, or jumps to `end` if none is left.
    Next {
        name: String,
        end: Pc,
    },
    /// Starts a thread at each of these and goes to `join` when all have ended.
    Fork {
        branches: Vec<Pc>,
        join: Pc,
    },
    End,
    /// Binds the arguments of a procedure.
    Enter {
        with: Vec<(String, Text)>,
    },
    /// Restores the bindings from before the matching `Enter`.
    Leave,
    Jump(Pc),
    /// A step that holds others is done.
    Mark,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Program {
    pub(super) instructions: Vec<Instruction>,
    pub(super) titles: Vec<Title>,
}

impl Program {
    /// Compiles a scenario.
    pub(super) fn new(script: &Script) -> Self {
        let mut program = Self::default();
        program.steps(&script.steps);
        let step = program.titles.len().saturating_sub(1);
        program.push(step, Opcode::End);
        program
    }

    /// Adds a step after the end. Returns where it begins.
    pub(super) fn append(&mut self, step: &ScriptStep) -> Pc {
        let start = self.here();
        let number = self.titles.len();
        self.step(step);
        self.push(number, Opcode::End);
        start
    }

    fn push(&mut self, step: usize, what: Opcode) -> Pc {
        self.instructions.push(Instruction { step, what });
        self.instructions.len() - 1
    }

    fn here(&self) -> Pc {
        self.instructions.len()
    }

    fn steps(&mut self, steps: &[ScriptStep]) {
        steps.iter().for_each(|step| self.step(step));
    }

    fn step(&mut self, step: &ScriptStep) {
        let number = self.titles.len();
        self.titles.push(Title::new(step));
        match &step.verb {
            Verb::Wait { until, moment, hold_ns, then, otherwise } => {
                let wait = |then, otherwise| Opcode::Wait {
                    until: until.clone(),
                    moment: *moment,
                    hold_ns: *hold_ns,
                    then,
                    otherwise,
                };
                let at = self.push(number, Opcode::End);
                self.steps(then);
                let over = self.push(number, Opcode::End);
                let other = otherwise.as_ref().map(|steps| {
                    let other = self.here();
                    self.steps(steps);
                    other
                });
                self.instructions[at].what = wait(at + 1, other);
                self.instructions[over].what = Opcode::Jump(self.here());
            }
            Verb::Assert(condition) => drop(self.push(number, Opcode::Demand(condition.clone()))),
            Verb::If { condition, then, otherwise } => {
                let at = self.push(number, Opcode::End);
                self.steps(then);
                let over = self.push(number, Opcode::End);
                let other = self.here();
                self.steps(otherwise);
                let condition = condition.clone();
                self.instructions[at].what = Opcode::Decide { condition, then: at + 1, otherwise: other };
                self.instructions[over].what = Opcode::Jump(self.here());
            }
            Verb::Let(bindings) => drop(self.push(number, Opcode::Let(bindings.clone()))),
            Verb::Repeat { times, until, steps } => {
                let at = self.push(number, Opcode::Repeat { times: *times });
                self.steps(steps);
                self.push(number, Opcode::Again { until: until.clone(), body: at + 1 });
                self.push(number, Opcode::Mark);
            }
            Verb::ForEach { name, nodes, steps } => {
                self.push(number, Opcode::Each { nodes: nodes.clone() });
                let next = self.push(number, Opcode::End);
                self.steps(steps);
                self.push(number, Opcode::Jump(next));
                self.instructions[next].what = Opcode::Next { name: name.clone(), end: self.here() };
                self.push(number, Opcode::Mark);
            }
            Verb::Parallel(branches) => {
                let at = self.push(number, Opcode::End);
                let mut starts = Vec::new();
                for branch in branches {
                    starts.push(self.here());
                    self.steps(branch);
                    self.push(number, Opcode::End);
                }
                self.instructions[at].what = Opcode::Fork { branches: starts, join: self.here() };
                self.push(number, Opcode::Mark);
            }
            Verb::Call { with, steps } => {
                self.push(number, Opcode::Enter { with: with.clone() });
                self.steps(steps);
                self.push(number, Opcode::Leave);
                self.push(number, Opcode::Mark);
            }
            leaf => drop(self.push(number, Opcode::Do(Box::new(leaf.clone())))),
        }
    }
}

impl Title {
    fn new(step: &ScriptStep) -> Self {
        Self {
            line: step.line,
            text: step.text.clone(),
            label: step.label.clone(),
            note: step.note.clone(),
            missed: step.missed.clone(),
            within_ns: step.within_ns,
            action: match step.verb {
                Verb::Edit { .. } => Some(StepAction::Edit),
                Verb::Order { .. } => Some(StepAction::Order),
                Verb::Start { .. } => Some(StepAction::Start),
                _ => None,
            },
        }
    }
}
