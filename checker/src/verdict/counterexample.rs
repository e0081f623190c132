//! A violation as a value: its kind, its evidence, and its sentences.
//!
//! Invariant: the sentences are only for people. Whatever a program needs to know about a violation is a field.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{Anomaly, Evidence, ProcessNamer, Summary};

/// The smallest evidence known for a violation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counterexample {
    pub kind: ViolationKind,
    /// What happened, in one sentence.
    pub title: String,
    /// The contradiction, in a few short sentences.
    pub summary: String,
    /// The operations or events that prove it, in the order of time.
    pub evidence: Vec<Evidence>,
    /// The parts of `summary`, if it names a process.
    #[serde(skip)]
    parts: Option<Box<Summary>>,
}

impl Counterexample {
    /// A violation of the kind [`ViolationKind::Other`], whose title is the first sentence of its summary.
    pub fn new(summary: impl Into<Summary>, evidence: Vec<Evidence>) -> Self {
        let summary = summary.into();
        Self {
            kind: ViolationKind::Other,
            title: summary.first_sentence(),
            summary: summary.to_string(),
            evidence,
            parts: summary.names_process().then(|| Box::new(summary)),
        }
    }

    pub fn of_kind(self, kind: ViolationKind) -> Self {
        Self { kind, ..self }
    }

    /// The summary, with its processes named by `namer`. One that was read from a file keeps the names that it has there.
    pub fn summary_with(&self, namer: ProcessNamer<'_>) -> String {
        self.parts.as_ref().map_or_else(|| self.summary.clone(), |parts| parts.text(namer))
    }
}

/// What a violation is, beyond the name of its check. Each call is a position, as in [`Evidence::call`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "type")]
pub enum ViolationKind {
    /// A call has missed an update that was complete before the call began.
    MissedUpdate {
        /// The last good answer: the acknowledged update, or a read that saw it.
        good: usize,
        /// The call that has missed it.
        wrong: usize,
        /// The first read after the wrong answer that shows the update. If there is one, the update was not lost.
        seen_again: Option<usize>,
    },
    /// A read has returned a large value truncated, corrupted or mixed with another one.
    DamagedValue {
        write: usize,
        read: usize,
    },
    /// Transactions show an anomaly that their isolation level forbids.
    Anomaly {
        name: Anomaly,
        /// The dependencies from each transaction to the next. It is empty unless the proof is a cycle.
        cycle: Box<[Dependency]>,
    },
    Lease {
        violation: LeaseViolation,
    },
    /// The name of the check says all that a program can know. A kind of a later release is read as this one too.
    #[serde(other)]
    Other,
}

/// Which promise about a lease a store has broken.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LeaseViolation {
    ExpiredEarly,
    DidNotExpire,
    CameBack,
}

/// An edge of a cycle. Its ends are the numbers in [`Caller::transaction`](super::Caller::transaction).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Dependency {
    /// The transaction that has to come first.
    pub from: usize,
    /// The transaction that has to come later.
    pub to: usize,
    pub relation: Relation,
    /// Why, in words.
    pub why: String,
}

/// Why one transaction has to come before another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Relation {
    /// The second wrote after the first.
    Ww,
    /// The second read what the first wrote.
    Wr,
    /// The first read a key before the second wrote to it.
    Rw,
    /// One process completed the first before it invoked the second.
    Process,
    /// The first completed before the second was invoked.
    Realtime,
}

impl fmt::Display for Relation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}
