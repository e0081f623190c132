//! The enqueues and dequeues of each value, and their contradictions.

use std::cmp::Reverse;

use rustc_hash::FxHashMap;

use crate::history::Value;
use crate::linearizability::calls::sort_by_call;
use crate::linearizability::{Call, Contradiction, KeyResult, OPEN};
use crate::model::Passing;
use crate::sort;

/// The dequeue time of an element that is never dequeued. It is later than every return, even `OPEN`.
const NEVER: u64 = OPEN as u64 + 1;

/// When an element is put, or taken, and by which call.
#[derive(Clone, Copy, Debug)]
pub(super) struct ElementSide {
    pub(super) call: u64,
    pub(super) ret: u64,
    /// `None` for a take that never comes.
    pub(super) by: Option<usize>,
}

impl ElementSide {
    fn new(calls: &[Call<'_>], at: usize) -> ElementSide {
        ElementSide { call: calls[at].call.into(), ret: calls[at].ret.into(), by: Some(at) }
    }
}

/// One element; or a dequeue that found nothing, whose two sides are the same.
#[derive(Clone, Copy, Debug)]
pub(super) struct QueueElement {
    pub(super) put: ElementSide,
    pub(super) take: ElementSide,
}

impl QueueElement {
    fn is_left(&self) -> bool {
        self.take.by.is_none()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.put.by == self.take.by
    }
}

/// In which order elements leave.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Discipline {
    FirstInFirstOut,
    AnyOrder,
}

pub(super) struct Elements<'c, 'h> {
    calls: &'c [Call<'h>],
    /// The elements that were put for certain, or taken.
    known: Vec<QueueElement>,
    /// Dequeues that found nothing.
    empty: Vec<usize>,
    /// Dequeues of unknown outcome, by call.
    pub(super) unseen: Vec<usize>,
}

impl<'c, 'h> Elements<'c, 'h> {
    /// Sorts the calls; refuses what the rule does not cover.
    pub(super) fn collect(calls: &'c [Call<'h>]) -> Result<Self, KeyResult> {
        let mut sides: FxHashMap<&Value, (Vec<usize>, Vec<usize>)> = FxHashMap::default();
        let mut empty = Vec::new();
        let mut unseen = Vec::new();
        for (at, call) in calls.iter().enumerate() {
            match Passing::of(call.op, call.reply) {
                Some(Passing::Enqueue(value)) => sides.entry(value).or_default().0.push(at),
                Some(Passing::Dequeue(value)) => sides.entry(value).or_default().1.push(at),
                Some(Passing::Empty) => empty.push(at),
                Some(Passing::Unseen) => unseen.push(at),
                None => return Err(KeyResult::NotCovered),
            }
        }
        sort_by_call(&mut unseen, calls);
        let mut elements = Elements { calls, known: Vec::new(), empty, unseen };
        if sides.values().any(|(puts, _)| puts.len() > 1) {
            return Err(KeyResult::NotCovered);
        }
        for (puts, takes) in sides.values() {
            elements.add(puts.first().copied(), takes).map_err(KeyResult::Violated)?;
        }
        // The order of a hash map is nobody's business.
        sort::by_number(&mut elements.known, |e| e.put.by.map_or((0, 0), |by| (calls[by].call, by as u32)));
        Ok(elements)
    }

    fn add(&mut self, put: Option<usize>, takes: &[usize]) -> Result<(), Contradiction> {
        let calls = self.calls;
        let refuse = |picked: Vec<usize>, why: String| Err(Contradiction::new(picked, why));
        match (put, takes) {
            (None, []) => Ok(()),
            (None, &[take, ..]) => {
                refuse(vec![take], format!("{} took an element that no operation had put there", calls[take]))
            }
            (Some(put), &[a, b, ..]) => {
                let why =
                    format!("{} and {} both took it, but it was put there only once", calls[a], calls[b]);
                refuse(vec![put, a, b], why)
            }
            (Some(put), &[take]) if calls[take].ret < calls[put].call => {
                let why = format!("{} ended before {} began", calls[take], calls[put]);
                refuse(vec![put, take], why)
            }
            (Some(put), &[take]) => {
                self.known.push(QueueElement {
                    put: ElementSide::new(calls, put),
                    take: ElementSide::new(calls, take),
                });
                Ok(())
            }
            // Of what nobody saw, only what was put for certain counts.
            (Some(put), []) if calls[put].ret == OPEN => Ok(()),
            (Some(put), []) => {
                let take = ElementSide { call: NEVER, ret: NEVER, by: None };
                self.known.push(QueueElement { put: ElementSide::new(calls, put), take });
                Ok(())
            }
        }
    }

    /// Two elements that were put in one order and taken in the other.
    pub(super) fn overtaken(&self) -> Option<Contradiction> {
        let mut by_put: Vec<&QueueElement> = self.known.iter().filter(|e| !e.is_left()).collect();
        sort::by_number(&mut by_put, |e| e.put.ret);
        let mut by_call = by_put.clone();
        sort::by_number(&mut by_call, |e| e.put.call);
        let mut earlier = by_put.into_iter().peekable();
        let mut latest: Option<&QueueElement> = None;
        for b in by_call {
            while let Some(a) = earlier.next_if(|a| a.put.ret < b.put.call) {
                if latest.is_none_or(|latest| latest.take.call < a.take.call) {
                    latest = Some(a);
                }
            }
            if let Some(a) = latest.filter(|a| b.take.ret < a.take.call) {
                return Some(self.wrong_way(a, b));
            }
        }
        None
    }

    fn wrong_way(&self, a: &QueueElement, b: &QueueElement) -> Contradiction {
        let sides = [a.put.by, b.put.by, b.take.by, a.take.by];
        let mut picked: Vec<usize> = sides.into_iter().flatten().collect();
        picked.dedup();
        let of = |at: Option<usize>| at.map(|at| self.calls[at].to_string()).unwrap_or_default();
        let why = match a.take.by {
            _ if b.is_empty() => format!(
                "{} found nothing, but {} had ended before it began, and that element was never taken",
                of(b.put.by),
                of(a.put.by)
            ),
            Some(_) => format!(
                "wrong order: {} ended before {} began, but {} ended before {} began",
                of(a.put.by),
                of(b.put.by),
                of(b.take.by),
                of(a.take.by)
            ),
            None => format!(
                "wrong order: {} ended before {} began, but the first element was never taken, and {} took the later one",
                of(a.put.by),
                of(b.put.by),
                of(b.take.by)
            ),
        };
        Contradiction::new(picked, why)
    }

    /// Gives every element that must have been taken unseen an unknown dequeue that may have done it; or says which ones
    /// find none.
    ///
    /// An element must be gone before a dequeue that began after its put found nothing; in a queue with an order, also
    /// before what was put after it is taken.
    pub(super) fn assign(&mut self, discipline: Discipline) -> Option<Contradiction> {
        let taken = self.known.iter().filter(|e| !e.is_left() && discipline == Discipline::FirstInFirstOut);
        let mut behind: Vec<QueueElement> = taken.copied().chain(self.found_nothing()).collect();
        sort::by_number(&mut behind, |e| Reverse(e.put.call));
        let mut left: Vec<usize> = (0..self.known.len()).filter(|&at| self.known[at].is_left()).collect();
        sort::by_number(&mut left, |&at| Reverse(self.known[at].put.ret));
        // By element: the first of those that it must be gone for.
        let mut needed: Vec<(usize, QueueElement)> = Vec::new();
        let mut first: Option<QueueElement> = None;
        let mut behind = behind.into_iter().peekable();
        for at in left {
            while let Some(b) = behind.next_if(|b| b.put.call > self.known[at].put.ret) {
                if first.is_none_or(|first| b.take.ret < first.take.ret) {
                    first = Some(b);
                }
            }
            needed.extend(first.map(|b| (at, b)));
        }
        // An element that was certainly put earlier does not have a later deadline. So the first dequeue takes the oldest
        // element. If this choice takes some element too late, every other choice does too.
        sort::by_number(&mut needed, |&(at, _)| self.known[at].put.ret);
        for (position, &(at, b)) in needed.iter().enumerate() {
            match self.unseen.get(position).map(|&unseen| ElementSide::new(self.calls, unseen)) {
                Some(side) if side.call <= b.take.ret => self.known[at].take = side,
                _ => return Some(self.unexplained(&needed[..=position])),
            }
        }
        None
    }

    fn unexplained(&self, needed: &[(usize, QueueElement)]) -> Contradiction {
        let last = needed[needed.len() - 1];
        let mut never_taken = self.known[last.0];
        never_taken.take.by = None;
        if needed.len() == 1 {
            return self.wrong_way(&never_taken, &last.1);
        }
        let helpers = self.unseen[..needed.len() - 1].iter().copied();
        let sides = |(at, b): &(usize, QueueElement)| [self.known[*at].put.by, b.put.by, b.take.by];
        let mut picked: Vec<usize> = needed.iter().flat_map(sides).flatten().chain(helpers).collect();
        picked.sort_unstable();
        picked.dedup();
        let why = format!(
            "{} elements disappeared, but only {} dequeues of unknown outcome can have taken them",
            needed.len(),
            needed.len() - 1
        );
        Contradiction::new(picked, why)
    }

    /// The times at which an element was there for certain: after its put returned and before its take began.
    fn present(&self) -> Vec<(u64, u64, usize)> {
        let spans = self.known.iter().enumerate().map(|(at, e)| (e.put.ret, e.take.call, at));
        let mut spans: Vec<(u64, u64, usize)> = spans.filter(|span| span.0 < span.1).collect();
        spans.sort_unstable();
        spans
    }

    /// The first instant from this one on at which nothing is there for certain, and what is there until then.
    fn gap(spans: &[(u64, u64, usize)], furthest: &[usize], from: u64) -> (u64, Vec<usize>) {
        let mut at = from;
        let mut cover = Vec::new();
        loop {
            let before = spans.partition_point(|span| span.0 < at);
            let longest = before.checked_sub(1).map(|last| spans[furthest[last]]);
            match longest {
                Some((_, end, element)) if end > at => {
                    cover.push(element);
                    at = end;
                }
                _ => return (at, cover),
            }
        }
    }

    /// By position: which span up to there ends last.
    fn furthest(spans: &[(u64, u64, usize)]) -> Vec<usize> {
        let mut furthest: Vec<usize> = Vec::with_capacity(spans.len());
        for (at, span) in spans.iter().enumerate() {
            let best = match furthest.last() {
                Some(&best) if spans[best].1 >= span.1 => best,
                _ => at,
            };
            furthest.push(best);
        }
        furthest
    }

    /// A dequeue that found nothing although something was there all the time.
    pub(super) fn never_empty(&self) -> Option<Contradiction> {
        let spans = self.present();
        let furthest = Self::furthest(&spans);
        // Unknown dequeues that had begun may have taken elements that are left, and nobody knows which. They are
        // sorted by call.
        let first = self.unseen.first().map_or(OPEN, |&unseen| self.calls[unseen].call);
        let doubtful = |at: usize, ret: u32| self.known[at].is_left() && first <= ret;
        self.empty.iter().find_map(|&at| {
            let call = &self.calls[at];
            let (free, cover) = Self::gap(&spans, &furthest, call.call.into());
            if free <= u64::from(call.ret) || cover.iter().any(|&element| doubtful(element, call.ret)) {
                return None;
            }
            let sides = cover.iter().flat_map(|&e| [self.known[e].put.by, self.known[e].take.by]);
            let mut picked: Vec<usize> = std::iter::once(at).chain(sides.flatten()).collect();
            let there = match &cover[..] {
                _ if picked.iter().any(|&side| self.is_unseen(side)) => {
                    self.count_unseen(&mut picked, call.ret);
                    "something was there all the time, whatever the dequeues of unknown outcome took"
                        .to_owned()
                }
                &[one] => match self.known[one].put.by {
                    Some(put) => format!("the element of {} was there all the time", self.calls[put]),
                    None => "something was there all the time".to_owned(),
                },
                _ => format!("at every moment one of {} elements was there", cover.len()),
            };
            Some(Contradiction::new(picked, format!("{call} found nothing, but {there}")))
        })
    }

    fn is_unseen(&self, at: usize) -> bool {
        Passing::of(self.calls[at].op, self.calls[at].reply) == Some(Passing::Unseen)
    }

    /// Adds to `picked` all unknown dequeues that had begun by `until`, and the enqueues of the elements that
    /// they may have taken. The proof needs all of them, because it only shows that there were too few.
    fn count_unseen(&self, picked: &mut Vec<usize>, until: u32) {
        picked.retain(|&at| !self.is_unseen(at));
        picked.extend(self.unseen.iter().filter(|&&at| self.calls[at].call <= until));
        let taken = |e: &&QueueElement| e.take.by.is_some_and(|take| self.is_unseen(take));
        let before = |e: &&QueueElement| e.put.ret <= u64::from(until);
        picked.extend(self.known.iter().filter(taken).filter(before).filter_map(|e| e.put.by));
        picked.sort_unstable();
        picked.dedup();
    }

    fn found_nothing(&self) -> impl Iterator<Item = QueueElement> {
        self.empty.iter().map(|&at| {
            let side = ElementSide::new(self.calls, at);
            QueueElement { put: side, take: side }
        })
    }

    /// All elements, and the dequeues that found nothing.
    pub(super) fn settled(&self) -> Vec<QueueElement> {
        self.known.iter().copied().chain(self.found_nothing()).collect()
    }

    /// Builds an order for an unordered queue. If the enqueue and the dequeue of an element overlap, both
    /// take effect together. Other elements are enqueued late and dequeued early. An empty dequeue takes
    /// effect when no element is certainly present. `None` if an empty dequeue has no such instant.
    pub(super) fn around_the_empty(&self) -> Option<Vec<usize>> {
        let spans = self.present();
        let furthest = Self::furthest(&spans);
        // At one instant: takes, then who finds nothing, then what comes and goes, then puts.
        let mut moves: Vec<(u64, u8, usize, usize)> = Vec::new();
        for (at, element) in self.known.iter().enumerate() {
            let put = element.put.by.unwrap_or(at);
            let take = element.take.by;
            match (element.put.ret < element.take.call, take) {
                (true, take) => {
                    moves.push((element.put.ret, 3, at, put));
                    moves.extend(take.map(|take| (element.take.call, 0, at, take)));
                }
                (false, Some(take)) => {
                    let instant = element.put.call.max(element.take.call);
                    moves.push((instant, 2, at * 2, put));
                    moves.push((instant, 2, at * 2 + 1, take));
                }
                (false, None) => moves.push((element.put.ret, 3, at, put)),
            }
        }
        for &at in &self.empty {
            let (free, _) = Self::gap(&spans, &furthest, self.calls[at].call.into());
            if free > self.calls[at].ret.into() {
                return None;
            }
            moves.push((free, 1, at, at));
        }
        moves.sort_unstable();
        Some(moves.into_iter().map(|step| step.3).collect())
    }
}
