//! The keys of a history, shared out between two threads.
//!
//! Invariant: the results do not depend on which thread is faster. No key can hide the violation of another by its difficulty:
//! all are judged with a small share of the budget first, then those that are left with larger and larger
//! ones. What a history could have shown ([`power`]) is measured as soon as a key was judged, while its calls
//! are still in a cache, and of a key that is being judged by a thread that has nothing else to do.

use std::panic::resume_unwind;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread::ScopedJoinHandle;

use super::kinds::JudgedAgainst;
use super::sub_budget::with_sub_budget;
use super::{Call, Decision, KeyResult, decide, explained, power};
use crate::history::Key;
use crate::sort;
use crate::verdict::{Budget, Cause, Power};

/// A second thread saves less on fewer calls than it takes to start.
const WORTH_A_THREAD: usize = 4_000;

/// How often the check of one key may poll the budget, for each round. After these rounds there is no limit.
const ROUNDS: [u64; 3] = [64, 64 * 16, 64 * 256];

/// The keys to judge, with their model and budget.
pub(super) struct KeyWork<'w, 'h> {
    keys: &'w [(&'h Key, Vec<Call<'h>>)],
    against: JudgedAgainst<'w>,
    budget: &'w Budget<'w>,
    /// The power of each key, once it is measured. `None` if the measurement was cancelled.
    powers: Vec<OnceLock<Option<Power>>>,
}

impl<'w, 'h> KeyWork<'w, 'h> {
    pub(super) fn new(
        keys: &'w [(&'h Key, Vec<Call<'h>>)],
        against: JudgedAgainst<'w>,
        budget: &'w Budget<'w>,
    ) -> Self {
        KeyWork { keys, against, budget, powers: keys.iter().map(|_| OnceLock::new()).collect() }
    }

    /// The results of the keys, in their order; only those up to the first violation, if there is one.
    pub(super) fn results(&self) -> Vec<KeyResult> {
        let mut results: Vec<KeyResult> = self.keys.iter().map(|_| KeyResult::NotCovered).collect();
        let mut left: Vec<usize> = (0..self.keys.len()).collect();
        for round in 0..=ROUNDS.len() {
            let ration = match ROUNDS.get(round) {
                // A single key waits for no other.
                Some(&looks) if left.len() > 1 => Some(looks),
                _ => None,
            };
            for (at, decision) in self.decide_all(&left, ration) {
                results[at] = match decision {
                    Decision::Undecided(cause) => KeyResult::Undecided(cause),
                    Decision::Holds(order) => KeyResult::Holds(order),
                    violated => {
                        results[at] = explained(&self.keys[at].1, violated, self.against, self.budget);
                        results.truncate(at + 1);
                        return results;
                    }
                };
            }
            let open = |at: &usize| {
                matches!(results[*at], KeyResult::Undecided(Cause::Time { .. } | Cause::Memory { .. }))
            };
            left.retain(open);
            if left.is_empty() || ration.is_none() || (self.budget.expired)() {
                break;
            }
        }
        results
    }

    /// Decides the keys `which`, up to the first violation. Each may poll the budget `ration` times.
    ///
    /// Keys are taken in order and each one that was taken is judged to its end, so the first violation does not depend on
    /// which thread is faster.
    fn decide_all(&self, which: &[usize], ration: Option<u64>) -> Vec<(usize, Decision)> {
        let threads = match which.iter().map(|&at| self.keys[at].1.len()).sum::<usize>() >= WORTH_A_THREAD {
            true => 2,
            false => 1,
        };
        let budget = Budget { memory_bytes: self.budget.memory_bytes / threads, ..*self.budget };
        let next = AtomicUsize::new(0);
        let found = AtomicBool::new(false);
        let in_vain = AtomicBool::new(false);
        let work = || {
            let mut decisions = Vec::new();
            while !found.load(Ordering::Relaxed) {
                let Some(&at) = which.get(next.fetch_add(1, Ordering::Relaxed)) else { break };
                let calls = &self.keys[at].1;
                let decision = match ration {
                    Some(looks) => {
                        with_sub_budget(&budget, looks, |budget| decide(calls, self.against, budget))
                    }
                    None => decide(calls, self.against, &budget),
                };
                match decision {
                    Decision::Holds(_) => self.measure(at, &found),
                    Decision::Undecided(_) => in_vain.store(true, Ordering::Relaxed),
                    Decision::Contradicted(_) | Decision::Unexplained => {
                        found.store(true, Ordering::Relaxed);
                        in_vain.store(true, Ordering::Relaxed);
                    }
                }
                decisions.push((at, decision));
            }
            if threads > 1 {
                which.iter().for_each(|&at| self.measure(at, &in_vain));
            }
            decisions
        };
        let mut decisions = match threads {
            1 => work(),
            _ => std::thread::scope(|scope| {
                // Without room for another thread this one does all of it.
                let other = std::thread::Builder::new().spawn_scoped(scope, work);
                let mut own = work();
                let theirs = other.ok().map(ScopedJoinHandle::join);
                own.extend(
                    theirs.into_iter().flat_map(|joined| joined.unwrap_or_else(|panic| resume_unwind(panic))),
                );
                own
            }),
        };
        sort::by_number(&mut decisions, |(at, _)| *at);
        decisions
    }

    /// Measures the power of a key at most once. The flag `in_vain` cancels the measurement.
    fn measure(&self, at: usize, in_vain: &AtomicBool) {
        if matches!(self.against, JudgedAgainst::Store) && !in_vain.load(Ordering::Relaxed) {
            self.powers[at].get_or_init(|| power::of(&self.keys[at].1, in_vain));
        }
    }

    /// The power of all keys that are registers.
    pub(super) fn power(&self) -> Option<Power> {
        if !matches!(self.against, JudgedAgainst::Store) {
            return None;
        }
        let measured = |(power, (_, calls)): (&OnceLock<Option<Power>>, &(&Key, Vec<Call<'_>>))| {
            let known = power.get().copied().flatten();
            known.or_else(|| power::of(calls, &AtomicBool::new(false))).unwrap_or_default()
        };
        let sum = self.powers.iter().zip(self.keys).map(measured).fold(Power::default(), Power::and);
        Some(sum).filter(|power| power.tried > 0)
    }
}
