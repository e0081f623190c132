//! A compact entry that has only numbers, `nil`, and the few keywords that nearly all histories are made of.
//!
//! `Brief` is the fast path of an entry. A reader of it must get the same
//! result as from [`Brief::entry`]. It costs no allocation. What it lacks: texts, errors, nodes, and negative numbers.

use super::edn::Edn;
use super::entry::{Field, HistoryEntry};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BriefKind {
    Invoke,
    Ok,
    Fail,
    Info,
}

impl BriefKind {
    pub(super) const ALL: [BriefKind; 4] =
        [BriefKind::Invoke, BriefKind::Ok, BriefKind::Fail, BriefKind::Info];

    /// The keyword without its colon.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            BriefKind::Invoke => "invoke",
            BriefKind::Ok => "ok",
            BriefKind::Fail => "fail",
            BriefKind::Info => "info",
        }
    }
}

/// A function that is called often.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BriefCall {
    Read,
    Write,
    Cas,
    Append,
    Add,
    Txn,
}

impl BriefCall {
    pub(super) const ALL: [BriefCall; 6] = [
        BriefCall::Read,
        BriefCall::Write,
        BriefCall::Cas,
        BriefCall::Append,
        BriefCall::Add,
        BriefCall::Txn,
    ];

    /// The keyword without its colon.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            BriefCall::Read => "read",
            BriefCall::Write => "write",
            BriefCall::Cas => "cas",
            BriefCall::Append => "append",
            BriefCall::Add => "add",
            BriefCall::Txn => "txn",
        }
    }
}

/// A part of a value. The parts stand in the order of the text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Atom {
    Nil,
    Int(i64),
    /// `:r`
    R,
    /// `:append`
    Append,
    /// A list that consists of the next parts. Their number includes the parts of nested lists.
    List(u32),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Brief<'p> {
    pub(crate) process: u64,
    pub(crate) time: Option<u64>,
    pub(crate) index: Option<u64>,
    pub(crate) kind: BriefKind,
    pub(crate) call: BriefCall,
    /// One value, or nothing if there is none.
    pub(crate) value: &'p [Atom],
}

impl Brief<'_> {
    /// Converts this compact entry into the general form.
    pub(crate) fn entry(&self) -> HistoryEntry<'static> {
        let mut entry = HistoryEntry::map();
        entry.put(Field::Process, Edn::Int(self.process as i64));
        entry.put(Field::Type, Edn::Keyword(self.kind.name()));
        entry.put(Field::Function, Edn::Keyword(self.call.name()));
        if let Some(time) = self.time {
            entry.put(Field::Time, Edn::Int(time as i64));
        }
        if let Some(index) = self.index {
            entry.put(Field::Index, Edn::Int(index as i64));
        }
        if let Some(value) = items(self.value).pop() {
            entry.put(Field::Value, value);
        }
        entry
    }
}

fn items(mut parts: &[Atom]) -> Vec<Edn<'static>> {
    let mut found = Vec::new();
    while let Some((first, rest)) = parts.split_first() {
        parts = rest;
        found.push(match *first {
            Atom::Nil => Edn::Nil,
            Atom::Int(number) => Edn::Int(number),
            Atom::R => Edn::Keyword("r"),
            Atom::Append => Edn::Keyword("append"),
            Atom::List(length) => {
                let (inner, behind) = rest.split_at(length as usize);
                parts = behind;
                Edn::List(items(inner))
            }
        });
    }
    found
}
