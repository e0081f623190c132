//! The seam between a workload and the code that drives its clients.
//!
//! Invariant of the caller: one client has at most one call open, and every call that [`Workload::next`] returned is
//! reported to [`Workload::completed`] before the same client asks again. Deliberately absent: time as anything but a
//! number that the caller hands in.

use vocabulary::{Op, Outcome, ProcessId, Reply, Value, lease};

/// The asking client, and the time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Context {
    /// Which client, counted from 0. Stays the same for the whole run.
    pub client: usize,
    /// The process id that the client uses now. It changes after every unknown outcome.
    pub process: ProcessId,
    /// Nanoseconds since the start of the run.
    pub now_ns: u64,
}

/// The next step of a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// Make this call now.
    Call(Op),
    /// Do nothing, and ask again at this time (nanoseconds since the start of the run).
    WaitUntil(u64),
    /// Nothing any more: this client has finished.
    Done,
}

/// A source of calls for all clients of one run.
pub trait Workload: Send {
    /// The next step of the client `cx.client`.
    fn next(&mut self, cx: &Context) -> Step;

    /// Reports the outcome of a call, under the process id that made it.
    fn completed(&mut self, process: ProcessId, op: &Op, outcome: &Outcome);

    /// The reads that look at everything which the workload ever touched, for after the faults are healed. A value
    /// that was acknowledged and that none of these can see is lost.
    fn final_reads(&mut self) -> Vec<Op>;

    /// The final read that follows an answered one, if one call does not show everything. A queue is read until it is empty.
    fn next_final_read(&mut self, _answered: &Op, _reply: &Reply) -> Option<Op> {
        None
    }

    /// The call that shows whether a node knows of an acknowledged update. It changes no value, and is not reported to the workload.
    fn follow_up(&self, _update: &Op, _reply: &Reply) -> Option<Op> {
        None
    }
}

impl<W: Workload + ?Sized> Workload for Box<W> {
    fn next(&mut self, cx: &Context) -> Step {
        (**self).next(cx)
    }

    fn completed(&mut self, process: ProcessId, op: &Op, outcome: &Outcome) {
        (**self).completed(process, op, outcome);
    }

    fn final_reads(&mut self) -> Vec<Op> {
        (**self).final_reads()
    }

    fn next_final_read(&mut self, answered: &Op, reply: &Reply) -> Option<Op> {
        (**self).next_final_read(answered, reply)
    }

    fn follow_up(&self, update: &Op, reply: &Reply) -> Option<Op> {
        (**self).follow_up(update, reply)
    }
}

/// Whether a call of a workload asks for a change. Only such a call shows that a cluster makes progress. A leader may renew
/// a lease by itself, so a renewal does not.
pub fn is_write(op: &Op) -> bool {
    let reads = |step: &Value| matches!(step, Value::List(parts) if parts.last() == Some(&Value::Nil));
    match op {
        Op::Other { argument: Value::List(steps), .. } if op.name() == "txn" => !steps.iter().all(reads),
        _ => {
            !op.is_read()
                && !matches!(op.name(), "watch" | "poll" | "poll-keys" | "list-offsets" | lease::RENEW)
        }
    }
}
