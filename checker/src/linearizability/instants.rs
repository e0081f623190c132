//! Sorting and searching by instants.
//!
//! The items are counted into short spans of time, and only the items of one span are compared.
//! Invariant: the result is that of a stable sort.

/// Sorts by an instant, or by anything else that is a number. Items with equal ones keep their order.
pub(super) fn sort<T: Copy>(items: &mut Vec<T>, instant: impl Fn(&T) -> u64) {
    if items.is_sorted_by_key(&instant) {
        return;
    }
    let (mut first, mut last) = (u64::MAX, 0);
    for item in items.iter() {
        let at = instant(item);
        (first, last) = (first.min(at), last.max(at));
    }
    if items.len() > u32::MAX as usize {
        return items.sort_by_key(instant);
    }
    // There are one to four spans for each item, unless the instants are closer than that.
    let shift = ((last - first) / items.len() as u64).checked_ilog2().unwrap_or(0).saturating_sub(1);
    let span = |item: &T| ((instant(item) - first) >> shift) as usize;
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
    if shift > 0 {
        sorted.chunk_by_mut(|a, b| span(a) == span(b)).for_each(|close| close.sort_by_key(&instant));
    }
    *items = sorted;
}

/// The same as [`slice::partition_point`], and faster if the result is close to `guess`.
pub(super) fn partition_near<T>(items: &[T], guess: usize, is_before: impl Fn(&T) -> bool) -> usize {
    const CLOSE: usize = 16;
    let (from, to) = (guess.saturating_sub(CLOSE).min(items.len()), (guess + CLOSE).min(items.len()));
    if items[..from].last().is_none_or(&is_before) && !items.get(to).is_some_and(&is_before) {
        return from + items[from..to].partition_point(is_before);
    }
    items.partition_point(is_before)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::generate::Random;

    #[test]
    fn a_guess_never_changes_the_partition() {
        for length in [0, 1, 40, 90] {
            let items: Vec<usize> = (0..length).collect();
            for (point, guess) in (0..=length).flat_map(|point| (0..120).map(move |guess| (point, guess))) {
                assert_eq!(partition_near(&items, guess, |&item| item < point), point, "{length} {guess}");
            }
        }
    }

    #[test]
    fn counting_and_comparing_sort_alike() {
        for seed in 0..200 {
            let mut random = Random::new(seed);
            let (count, width) = (random.below(40), 1 + random.below(1 << (seed % 62)));
            let first = random.below(1 << 40);
            let mut items: Vec<(u64, u64)> = (0..count).map(|n| (first + random.below(width), n)).collect();
            let mut expected = items.clone();
            expected.sort_by_key(|item| item.0);
            sort(&mut items, |item| item.0);
            assert_eq!(items, expected, "seed {seed}");
        }
    }
}
