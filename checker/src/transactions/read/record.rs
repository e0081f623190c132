//! The fast path for transactions of numbers: lists and elements that have numbers for names.
//!
//! Invariant: what it records is what `Builder::accept` would have recorded. Unusual and malformed entries
//! are left to that method, so this path reports no errors.

use super::Builder;
use crate::history::formats::brief::{Atom, Brief, BriefCall, BriefKind};
use crate::history::formats::entry::TextPosition;
use crate::history::{ProcessId, Value};
use crate::transactions::{Element, Fate, MicroOp, Objects, Transaction};

impl Builder {
    /// Records a call or a commit of which nothing is special. Otherwise nothing is recorded, except that lists and elements
    /// may have got the numbers that they get anyway.
    pub(super) fn record(&mut self, brief: &Brief<'_>, position: TextPosition) -> Option<()> {
        let (BriefCall::Txn, [Atom::List(_), parts @ ..]) = (brief.call, brief.value) else { return None };
        let process = ProcessId(brief.process);
        let entries = self.entries + 1;
        if !self.processes.are_numbers() || self.objects != Objects::Lists {
            return None;
        }
        let time = self.times.brief(brief, position)?;
        match (brief.kind, self.open.get(&process)) {
            (BriefKind::Invoke, None) => {
                let steps = self.invoked(parts)?;
                self.open.insert(process, self.transactions.list.len());
                let transaction = Transaction {
                    process,
                    invoked: entries,
                    completed: usize::MAX,
                    times: (time, None),
                    fate: Fate::Unknown,
                    steps,
                };
                self.transactions_bytes += transaction.bytes();
                self.transactions.list.push(transaction);
            }
            (BriefKind::Ok, Some(&at)) => {
                let mut steps = std::mem::take(&mut self.transactions.list[at].steps);
                let committed = self.committed(&mut steps, parts);
                if committed.is_none() {
                    steps.iter_mut().for_each(MicroOp::forget);
                }
                self.transactions.list[at].steps = steps;
                self.transactions_bytes += committed?;
                self.open.remove(&process);
                let transaction = &mut self.transactions.list[at];
                (transaction.fate, transaction.completed) = (Fate::Committed, entries);
                transaction.times.1 = Some(time);
            }
            _ => return None,
        }
        self.entries = entries;
        Some(())
    }

    /// The steps of a call.
    fn invoked(&mut self, mut parts: &[Atom]) -> Option<Vec<MicroOp>> {
        // No step has fewer parts than four.
        let mut steps = Vec::with_capacity(parts.len() / 4);
        while !parts.is_empty() {
            let (step, rest) = BriefStep::first_of(parts)?;
            parts = rest;
            steps.push(match step {
                BriefStep::Append(key, number) => {
                    let key = self.numbered_key(key);
                    MicroOp::Append(self.numbered_element(key, number))
                }
                BriefStep::Read(key, []) => MicroOp::Read { key: self.numbered_key(key), seen: None },
                BriefStep::Read(..) => return None,
            });
        }
        Some(steps)
    }

    /// Fills in what the steps of a transaction saw, and says how many bytes that takes. Nothing if these are other steps.
    fn committed(&mut self, steps: &mut [MicroOp], mut parts: &[Atom]) -> Option<usize> {
        let mut bytes = 0;
        for step in steps {
            let (returned, rest) = BriefStep::first_of(parts)?;
            parts = rest;
            match (step, returned) {
                (MicroOp::Append(element), BriefStep::Append(key, number)) => {
                    let (of, value) = &self.transactions.elements[element.0 as usize];
                    if *value != Value::Int(number) || self.transactions.keys[*of as usize] != Value::Int(key)
                    {
                        return None;
                    }
                }
                (MicroOp::Read { key: of, seen }, BriefStep::Read(key, items)) => {
                    if self.transactions.keys[*of as usize] != Value::Int(key) {
                        return None;
                    }
                    let items = self.seen(*of, items)?;
                    bytes += size_of_val::<[Element]>(&items);
                    *seen = Some(items);
                }
                _ => return None,
            }
        }
        parts.is_empty().then_some(bytes)
    }

    /// The elements of a list of numbers that was read. See [`Builder::elements`].
    fn seen(&mut self, key: u32, items: &[Atom]) -> Option<Box<[Element]>> {
        let mut latest = std::mem::take(&mut self.latest_reads[key as usize]);
        let same =
            latest.iter().zip(items).take_while(|((known, _), item)| **item == Atom::Int(*known)).count();
        let mut seen = Vec::with_capacity(items.len());
        seen.extend(latest[..same].iter().map(|(_, element)| *element));
        if same < items.len() {
            latest.truncate(same);
            for item in &items[same..] {
                let Atom::Int(number) = *item else { return None };
                let element = self.numbered_element(key, number);
                seen.push(element);
                latest.push((number, element));
            }
        }
        self.latest_reads[key as usize] = latest;
        Some(seen.into_boxed_slice())
    }
}

impl MicroOp {
    /// Discards the answer of a read, which restores the step as it was invoked.
    fn forget(&mut self) {
        if let MicroOp::Read { seen, .. } = self {
            *seen = None;
        }
    }
}

/// A step of numbers.
enum BriefStep<'p> {
    Append(i64, i64),
    /// The key of a list, and the elements that were read. `nil` gives no elements.
    Read(i64, &'p [Atom]),
}

impl<'p> BriefStep<'p> {
    /// The first step, and the others.
    fn first_of(parts: &'p [Atom]) -> Option<(BriefStep<'p>, &'p [Atom])> {
        match *parts {
            [Atom::List(3), Atom::Append, Atom::Int(key), Atom::Int(number), ref rest @ ..] => {
                Some((BriefStep::Append(key, number), rest))
            }
            [Atom::List(3), Atom::R, Atom::Int(key), Atom::Nil, ref rest @ ..] => {
                Some((BriefStep::Read(key, &[]), rest))
            }
            [Atom::List(all), Atom::R, Atom::Int(key), Atom::List(count), ref rest @ ..]
                if all == count + 3 =>
            {
                let (items, rest) = rest.split_at(count as usize);
                Some((BriefStep::Read(key, items), rest))
            }
            _ => None,
        }
    }
}
