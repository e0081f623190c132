//! Stable sorts that share their machine code.
//!
//! The standard library compiles some 7 KiB of sort for each type of item and each closure. Here only the keys are sorted, by
//! code that exists once, and then the items are moved. Invariant: items with equal keys keep their order.
//! Deliberately lacking: a sort for plain numbers, or for the inner loop of a search. Those use the standard library.

use std::cmp::{Ordering, Reverse};

/// Up to this many items are sorted in place, without an allocation.
const SHORT: usize = 20;

/// A key whose order is that of a `u64`.
pub(crate) trait Number {
    fn number(self) -> u64;
}

impl Number for u64 {
    fn number(self) -> u64 {
        self
    }
}

impl Number for u32 {
    fn number(self) -> u64 {
        self.into()
    }
}

impl Number for usize {
    fn number(self) -> u64 {
        self as u64
    }
}

impl Number for (u32, u32) {
    fn number(self) -> u64 {
        u64::from(self.0) << 32 | u64::from(self.1)
    }
}

impl<N: Number> Number for Reverse<N> {
    fn number(self) -> u64 {
        !self.0.number()
    }
}

/// Sorts by any comparison. Each comparison costs an indirect call.
pub(crate) fn by<T>(items: &mut [T], compare: impl Fn(&T, &T) -> Ordering) {
    let order = order_by(items.len(), &|a, b| compare(&items[a], &items[b]));
    permute(items, order);
}

/// Sorts by any key, which is computed once for each item.
pub(crate) fn by_key<T, K: Ord>(items: &mut [T], key: impl Fn(&T) -> K) {
    let keys: Vec<K> = items.iter().map(key).collect();
    permute(items, order_by(keys.len(), &|a, b| keys[a].cmp(&keys[b])));
}

/// Sorts by a number, in linear time.
#[inline]
pub(crate) fn by_number<T, N: Number>(items: &mut [T], key: impl Fn(&T) -> N) {
    let number = |item: &T| key(item).number();
    if items.len() <= SHORT {
        for mut at in 1..items.len() {
            while at > 0 && number(&items[at]) < number(&items[at - 1]) {
                items.swap(at - 1, at);
                at -= 1;
            }
        }
    } else if !items.is_sorted_by_key(number) {
        let order = order_by_number(items.len(), &|at| number(&items[at]));
        permute(items, order);
    }
}

/// Sorts by a number, for lists as long as a history. It is faster than [`by_number`], and compiled for each caller.
///
/// The items are counted into short spans of numbers. Then the items of each span are sorted among themselves.
pub(crate) fn by_counting<T: Copy, N: Number>(items: &mut Vec<T>, key: impl Fn(&T) -> N) {
    let number = |item: &T| key(item).number();
    if items.is_sorted_by_key(number) {
        return;
    }
    if items.len() > u32::MAX as usize {
        return by(items, |a, b| number(a).cmp(&number(b)));
    }
    let mut first = u64::MAX;
    let mut last = 0;
    for item in items.iter() {
        let at = number(item);
        (first, last) = (first.min(at), last.max(at));
    }
    // There are one to four spans for each item, unless the numbers are closer than that.
    let shift = ((last - first) / items.len() as u64).checked_ilog2().unwrap_or(0).saturating_sub(1);
    let span = |item: &T| ((number(item) - first) >> shift) as usize;
    let mut places = vec![0_u32; ((last - first) >> shift) as usize + 1];
    for item in items.iter() {
        places[span(item)] += 1;
    }
    let mut before = 0;
    for place in &mut places {
        before += std::mem::replace(place, before);
    }
    let mut sorted = items.clone();
    for item in items.iter() {
        let place = &mut places[span(item)];
        sorted[*place as usize] = *item;
        *place += 1;
    }
    drop(places);
    *items = sorted;
    if shift > 0 {
        // A long span comes back here. Its range is smaller by a factor of more than `SHORT`, which bounds the depth.
        items.chunk_by_mut(|a, b| span(a) == span(b)).for_each(|close| by_number(close, number));
    }
}

/// The positions below `count`, sorted.
fn order_by(count: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<usize> {
    let mut order: Vec<usize> = (0..count).collect();
    order.sort_by(|&a, &b| compare(a, b));
    order
}

fn order_by_number(count: usize, number: &dyn Fn(usize) -> u64) -> Vec<usize> {
    let mut pairs: Vec<(u64, usize)> = (0..count).map(|at| (number(at), at)).collect();
    by_counting(&mut pairs, |pair| pair.0);
    pairs.into_iter().map(|pair| pair.1).collect()
}

/// Moves the item at `order[at]` to `at`, one cycle of the permutation after the other.
fn permute<T>(items: &mut [T], mut order: Vec<usize>) {
    for start in 0..order.len() {
        let mut at = start;
        loop {
            let from = std::mem::replace(&mut order[at], at);
            if from == start {
                break;
            }
            items.swap(at, from);
            at = from;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::generate::Random;

    type Item = (u64, u64);

    #[test]
    fn all_sorts_agree_with_the_standard_library() {
        let sorts: [fn(&mut Vec<Item>); 6] = [
            |items| by(items, |a, b| a.0.cmp(&b.0)),
            |items| by_key(items, |item| item.0),
            |items| by_number(items, |item| item.0),
            |items| by_number(items, |item| ((item.0 >> 32) as u32, item.0 as u32)),
            |items| by_number(items, |item| Reverse(!item.0)),
            |items| by_counting(items, |item| item.0),
        ];
        for seed in testkit::seeds(testkit::rounds(5000)) {
            let mut random = Random::new(seed);
            let count = random.below([40, 400][seed as usize % 2]);
            let first = random.below(1 << 40);
            // Clusters of several widths make spans that have to be counted again.
            let widths = [seed % 62, seed % 23, seed % 5].map(|bits| 1 + random.below(1 << bits));
            let mut number = |n: u64| match n % 16 {
                15 if seed % 3 == 0 => u64::MAX,
                _ => first + random.below(widths[(n % (1 + seed % 7 % 3)) as usize]),
            };
            let items: Vec<Item> = (0..count).map(|n| (number(n), n)).collect();
            let mut expected = items.clone();
            expected.sort_by_key(|item| item.0);
            for (which, sort) in sorts.iter().enumerate() {
                let mut sorted = items.clone();
                sort(&mut sorted);
                assert_eq!(sorted, expected, "sort {which}, seed {seed}");
            }
        }
    }
}
