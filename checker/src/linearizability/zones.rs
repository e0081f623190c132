//! The zone theorem: groups of operations that must be contiguous in any order can be arranged if and only if no two
//! of them must each come before the other.
//!
//! A zone has `f`, the smallest return, and `s`, the largest call of its operations; zone A must precede zone B if
//! `f_A < s_B`. Reference: Gibbons & Korach, Testing Shared Memories, SIAM J. Computing 1997.

use crate::sort;

/// A group of operations that must be contiguous.
#[derive(Clone, Copy, Debug)]
pub(super) struct Zone {
    /// The smallest return and the call that has it.
    pub(super) first_return: (u32, usize),
    /// The largest call instant and the call that has it.
    pub(super) last_call: (u32, usize),
}

impl Zone {
    pub(super) fn f(&self) -> u32 {
        self.first_return.0
    }

    pub(super) fn s(&self) -> u32 {
        self.last_call.0
    }

    pub(super) fn is_forward(&self) -> bool {
        self.f() < self.s()
    }

    /// Where the zone goes in a valid arrangement; backward zones first among equals.
    pub(super) fn rank(&self) -> (u32, bool) {
        (self.f().min(self.s()), self.is_forward())
    }
}

/// Two zones, by their positions, that must each come before the other, if there are any.
pub(super) fn conflict<'z>(zones: impl Iterator<Item = &'z Zone> + Clone) -> Option<(usize, usize)> {
    // The instants are copied, so that sorting and searching stay within one array.
    let spans = zones.clone().enumerate().map(|(at, zone)| (zone.f(), zone.s(), at));
    let mut forward: Vec<(u32, u32, usize)> = spans.filter(|(f, s, _)| f < s).collect();
    sort::by_counting(&mut forward, |&(f, s, _)| (f, s));
    for (&(_, s, earlier), &(f, _, later)) in forward.iter().zip(forward.iter().skip(1)) {
        if f < s {
            return Some((earlier, later));
        }
    }
    // The forward zones are disjoint from here on, so only the last one that starts before can hold a backward one.
    let mut before = 0;
    for (at, zone) in zones.enumerate().filter(|(_, zone)| !zone.is_forward()) {
        before = partition_near(&forward, before, |&(f, ..)| f < zone.s());
        if let Some(&(_, s, holder)) = forward[..before].last()
            && zone.f() < s
        {
            return Some((holder, at));
        }
    }
    None
}

/// Finds the result of [`slice::partition_point`]. It is faster if the result is close to `guess`.
fn partition_near<T>(items: &[T], guess: usize, is_before: impl Fn(&T) -> bool) -> usize {
    const CLOSE: usize = 16;
    let from = guess.saturating_sub(CLOSE).min(items.len());
    let to = (guess + CLOSE).min(items.len());
    if items[..from].last().is_none_or(&is_before) && !items.get(to).is_some_and(&is_before) {
        return from + items[from..to].partition_point(is_before);
    }
    items.partition_point(is_before)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_guess_never_changes_the_partition() {
        for length in [0, 1, 40, 90] {
            let items: Vec<usize> = (0..length).collect();
            for (point, guess) in (0..=length).flat_map(|point| (0..120).map(move |guess| (point, guess))) {
                assert_eq!(partition_near(&items, guess, |&item| item < point), point, "{length} {guess}");
            }
        }
    }
}
