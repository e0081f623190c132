//! A scenario whose steps arrive one by one, while it is played.
//!
//! Invariant: one step is played at a time, and each is answered by one [`ScriptCommand::Settled`]. A step that is missed ends
//! nothing but itself.

use events::moment::Moment;
use rundir::Nanos;
use script::model::ScriptStep;

use super::program::Opcode;
use super::threads::{Thread, ThreadState};
use super::{Player, ScriptCommand};

/// Whether more steps may come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Supply {
    /// The program is complete.
    Closed,
    /// A step is being played.
    Busy,
    /// A step is being played, and must not wait any more.
    Abandoned,
    Idle,
}

impl Player {
    /// Waits for more steps after the last one, until [`super::ScriptEvent::Closed`].
    pub(crate) fn stay_open(&mut self) {
        self.supply = Supply::Busy;
        // A moment counts from the action before its wait, and then nobody knows that wait.
        self.moments = Moment::ALL.to_vec();
    }

    pub(super) fn take(&mut self, step: &ScriptStep) {
        if self.supply == Supply::Idle {
            self.supply = Supply::Busy;
            self.threads[0].resume_at(self.program.append(step));
        }
    }

    pub(super) fn abandon(&mut self) {
        if self.supply == Supply::Busy {
            self.supply = Supply::Abandoned;
        }
    }

    /// Ends an abandoned step that waits. Its actions and calls finish first, so none is left half done.
    pub(super) fn give_up_waiting(&mut self, now: Nanos, out: &mut Vec<ScriptCommand>) {
        let is_acting =
            |thread: &Thread| matches!(thread.state, ThreadState::Doing(_) | ThreadState::Calling(_));
        if self.supply != Supply::Abandoned || self.missed.is_some() || self.threads.iter().any(is_acting) {
            return;
        }
        let is_waiting = |thread: &Thread| {
            thread.state == ThreadState::Looking
                && matches!(self.program.instructions[thread.pc].what, Opcode::Wait { .. })
        };
        if let Some(index) = self.threads.iter().position(is_waiting) {
            self.miss(index, now, "its client has gone, or the session is ending".to_owned(), out);
        }
    }

    /// Reports that the step is over, if it is.
    pub(super) fn settle(&mut self, out: &mut Vec<ScriptCommand>) {
        let is_playing = matches!(self.supply, Supply::Busy | Supply::Abandoned);
        if is_playing && (self.missed.is_some() || self.threads[0].is_over()) {
            self.supply = Supply::Idle;
            self.threads.truncate(1);
            self.threads[0].abandon();
            out.push(ScriptCommand::Settled(self.missed.take()));
        }
    }
}
