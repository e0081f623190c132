//! A choreography whose steps arrive one by one, while it is played.
//!
//! Invariant: one step is played at a time, and each is answered by one [`ScriptCommand::Settled`]. A step that is missed ends
//! nothing but itself.

use events::moment::Moment;
use script::model::ScriptStep;

use super::{Player, ScriptCommand};

/// Whether more steps may come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Supply {
    /// The program is complete.
    Closed,
    /// A step is being played.
    Busy,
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

    /// Tells that the step has ended, if it has.
    pub(super) fn settle(&mut self, out: &mut Vec<ScriptCommand>) {
        if self.supply == Supply::Busy && (self.missed.is_some() || self.threads[0].is_over()) {
            self.supply = Supply::Idle;
            self.threads.truncate(1);
            self.threads[0].abandon();
            out.push(ScriptCommand::Settled(self.missed.take()));
        }
    }
}
