//! A first-in-first-out queue: `enqueue` and `dequeue`. Initially empty.
//!
//! | function | legal | then |
//! |---|---|---|
//! | `enqueue` of `v` | always | `v` is the last |
//! | `dequeue` -> `v` | while `v` is the first | `v` is gone |
//! | `dequeue` -> nil | while it is empty | - |
//!
//! In recorded histories a dequeue that failed with the error `:empty` is one that answered nil; with any other error it
//! had no effect and says nothing. One of unknown outcome may have taken whatever was first. A `drain` that answered a list
//! is as many dequeues at once, as in Jepsen's `expand-queue-drain-ops`: clients end it for reasons of their own, so it does
//! not say that nothing was left. One of unknown outcome may be any number of dequeues.
//! Reference: `knossos.model/fifo-queue`.

use std::collections::VecDeque;

use super::{Class, Model};
use crate::history::formats::Specification;
use crate::history::{Op, Reply, Value};

#[derive(Clone, Copy, Debug, Default)]
pub struct FifoQueue;

/// The effect of an operation on a queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Passing<'o> {
    Enqueue(&'o Value),
    Dequeue(&'o Value),
    /// A dequeue that found nothing.
    Empty,
    /// A dequeue of unknown outcome. Nobody knows what it took.
    Unseen,
}

impl<'o> Passing<'o> {
    /// `None` if `op` is not an operation on a queue, or cannot have this reply.
    pub(crate) fn of(op: &'o Op, reply: Option<&'o Reply>) -> Option<Passing<'o>> {
        let Op::Other { function, argument, .. } = op else { return None };
        match (&**function, reply) {
            ("enqueue", None | Some(Reply::Done)) => Some(Passing::Enqueue(argument)),
            ("dequeue", None) => Some(Passing::Unseen),
            ("dequeue", Some(Reply::Value(Value::Nil))) => Some(Passing::Empty),
            ("dequeue", Some(Reply::Value(taken))) => Some(Passing::Dequeue(taken)),
            _ => None,
        }
    }

    /// The class of an operation on a queue, whatever it answered.
    pub(crate) fn class(op: &Op) -> Option<Class> {
        let Op::Other { function, .. } = op else { return None };
        match &**function {
            "enqueue" => Some(Class::Total),
            "dequeue" => Some(Class::Conditional),
            _ => None,
        }
    }

    pub(crate) fn value(self) -> Option<&'o Value> {
        match self {
            Passing::Enqueue(value) | Passing::Dequeue(value) => Some(value),
            Passing::Empty | Passing::Unseen => None,
        }
    }
}

impl Model for FifoQueue {
    /// The elements of the queue, the oldest first.
    type State = VecDeque<Value>;

    fn initial(&self) -> VecDeque<Value> {
        VecDeque::new()
    }

    fn class(&self, op: &Op) -> Option<Class> {
        Passing::class(op)
    }

    fn step(&self, queue: &VecDeque<Value>, op: &Op, reply: Option<&Reply>) -> Option<VecDeque<Value>> {
        self.advance(queue.clone(), op, reply)
    }

    fn advance(&self, mut queue: VecDeque<Value>, op: &Op, reply: Option<&Reply>) -> Option<VecDeque<Value>> {
        match Passing::of(op, reply)? {
            Passing::Enqueue(value) => queue.push_back(value.clone()),
            Passing::Dequeue(value) => drop(queue.pop_front().filter(|first| first == value)?),
            Passing::Empty => return queue.is_empty().then_some(queue),
            Passing::Unseen => drop(queue.pop_front()?),
        }
        Some(queue)
    }

    fn is_read_only(&self, op: &Op, reply: Option<&Reply>) -> bool {
        Passing::of(op, reply) == Some(Passing::Empty)
    }

    fn part(&self, op: &Op, reply: Option<&Reply>) -> Option<Value> {
        Passing::of(op, reply)?.value().cloned()
    }

    fn specification(&self) -> Option<Specification> {
        Some(Specification::FifoQueue)
    }
}
