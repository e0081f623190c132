//! A mutex that anybody may release: exact, in O(n log n), with any number of unknown operations.
//!
//! Acquires and releases alternate, and of calls that want the same it does not matter which one it was. So everything
//! happens as late as possible: when a call returns that has not happened, it does; if it is not its turn, one of
//! the other kind happens before it, the open one that returns first, unknown ones last. Doing anything earlier leaves
//! no more choice later. Where no call can help, the history is violated.
//!
//! The evidence is a window of time in which more acquires must have happened than releases can have (or the other way
//! round); where there is none that is small, everything up to the return at which it fails.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use super::calls::events;
use super::{Call, Contradiction, KeyResult};
use crate::model::Turn;

/// Judges the calls of one mutex.
pub(super) fn judge(calls: &[Call<'_>]) -> KeyResult {
    let Some(turns) = calls.iter().map(|call| Turn::of(call.op)).collect::<Option<Vec<Turn>>>() else {
        return KeyResult::NotCovered;
    };
    let mut mutex =
        LazyOrder { open: [BinaryHeap::new(), BinaryHeap::new()], held: false, order: Vec::new() };
    let mut done = vec![false; calls.len()];
    for (_, returns, at) in events(calls) {
        let own = turns[at] as usize;
        if !returns {
            mutex.open[own].push(Reverse((calls[at].ret, at)));
            continue;
        }
        if done[at] {
            continue;
        }
        if mutex.held == (turns[at] == Turn::Acquire) {
            match mutex.take(1 - own, &done) {
                Some(helper) => done[helper] = true,
                None => return KeyResult::Violated(contradiction(calls, &turns, at)),
            }
        }
        done[at] = true;
        mutex.happens(at);
    }
    KeyResult::Holds(mutex.order)
}

/// The calls that have taken effect so far, and the open calls that still may.
struct LazyOrder {
    /// The open acquires and the open releases, each with the earliest return on top. Some of them have
    /// already taken effect.
    open: [BinaryHeap<Reverse<(u32, usize)>>; 2],
    held: bool,
    order: Vec<usize>,
}

impl LazyOrder {
    fn happens(&mut self, at: usize) {
        self.held = !self.held;
        self.order.push(at);
    }

    /// Lets the open call of this turn happen that returns first.
    fn take(&mut self, turn: usize, done: &[bool]) -> Option<usize> {
        while let Some(Reverse((_, at))) = self.open[turn].pop() {
            if !done[at] {
                self.happens(at);
                return Some(at);
            }
        }
        None
    }
}

/// The evidence when the call `failing` has to happen by now, but it is not its turn.
fn contradiction(calls: &[Call<'_>], turns: &[Turn], failing: usize) -> Contradiction {
    let now = calls[failing].ret;
    let wanted = turns[failing];
    // All that can have happened by now, the youngest first: what must have by its call, what may have by its return.
    let mut steps: Vec<(u32, bool, usize)> = (0..calls.len())
        .filter(|&at| calls[at].call <= now)
        .filter(|&at| turns[at] != wanted || calls[at].ret <= now)
        .map(|at| match turns[at] == wanted {
            true => (calls[at].call, false, at),
            false => (calls[at].ret, true, at),
        })
        .collect();
    steps.sort_unstable();
    steps.reverse();
    let mut must = Vec::new();
    let mut may = Vec::new();
    for (_, other, at) in steps {
        match other {
            true => may.push(at),
            false => must.push(at),
        }
        if must.len() >= may.len() + 2 {
            break;
        }
    }
    let small = must.len() >= may.len() + 2;
    let (did, act, others) = match wanted {
        Turn::Acquire => ("got the lock", "acquires", "releases"),
        Turn::Release => ("released the lock", "releases", "acquires"),
    };
    let why = match (small, may.len()) {
        (true, 0) => format!(
            "{} and {} both {did}, and there was no {} between them",
            calls[must[1]],
            calls[must[0]],
            others.trim_end_matches('s')
        ),
        (true, count) => format!(
            "{} {act} succeeded one after the other, but there were at most {count} {others} between them",
            must.len()
        ),
        (false, _) => {
            format!("{} was impossible: there had been too many {act} and too few {others}", calls[failing])
        }
    };
    let picked = match small {
        true => must.into_iter().chain(may).collect(),
        false => (0..calls.len()).filter(|&at| calls[at].call <= now).collect(),
    };
    Contradiction::new(picked, why)
}
