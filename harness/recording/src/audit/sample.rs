//! Chooses the keys that are read from each replica. Pure.

use std::collections::{BTreeMap, BTreeSet};

use rundir::Nanos;
use rundir::audit::{Change, KnownKey};

/// At most `count` keys. A crash loses the newest writes, so up to two thirds are those around each time in `troubles`. The others
/// are spread over all deleted and all written keys.
pub(super) fn choose(keys: &BTreeMap<u64, KnownKey>, troubles: &[Nanos], count: usize) -> Vec<u64> {
    let mut by_time: Vec<(Nanos, u64)> = keys.iter().map(|(key, known)| (known.end, *key)).collect();
    by_time.sort_unstable();
    let mut chosen = BTreeSet::new();
    // The last acknowledgement before a crash may reach its client after the crash.
    for offset in [-1, 0, -2] {
        for trouble in troubles.iter().chain([&Nanos::MAX]) {
            let first_after = by_time.partition_point(|(end, _)| end <= trouble);
            if chosen.len() < count * 2 / 3
                && let Some(place) = first_after.checked_add_signed(offset)
                && let Some((_, key)) = by_time.get(place)
            {
                chosen.insert(*key);
            }
        }
    }
    let mut spread = |is_wanted: &dyn Fn(&KnownKey) -> bool, one_in: usize| {
        let left = keys.iter().filter(|(key, known)| is_wanted(known) && !chosen.contains(*key));
        let left: Vec<u64> = left.map(|(key, _)| *key).collect();
        let taken = ((count - chosen.len()) / one_in).min(left.len());
        chosen.extend((0..taken).map(|at| left[at * left.len() / taken]));
    };
    // The deleted keys get up to a third of the places that are left, and any keys get the rest.
    spread(&|known| known.change == Change::Delete, 3);
    spread(&|_| true, 1);
    debug_assert!(chosen.len() <= count, "the sample has at most `count` keys");
    chosen.into_iter().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Key n was acknowledged at 10 n. Three keys were deleted.
    fn keys(count: u64) -> BTreeMap<u64, KnownKey> {
        let change = |key| if [7, 1234, 4001].contains(&key) { Change::Delete } else { Change::Write };
        (0..count)
            .map(|key| (key, KnownKey { change: change(key), start: 0, end: 10 * key, node: None }))
            .collect()
    }

    #[test]
    fn few_keys_are_all_read() {
        assert_eq!(choose(&keys(30), &[55], 30), Vec::from_iter(0..30));
        assert!(choose(&keys(0), &[55], 30).is_empty());
    }

    #[test]
    fn of_many_keys_the_last_writes_before_trouble_and_the_deletes_are_read() {
        let chosen = choose(&keys(5000), &[7775, 31_415], 60);
        assert_eq!(chosen.len(), 60);
        for key in [777, 778, 3141, 3142, 4999, 7, 1234, 4001] {
            assert!(chosen.contains(&key), "{key}: {chosen:?}");
        }
        assert!(chosen.windows(2).all(|pair| pair[1] - pair[0] < 120), "{chosen:?}");
    }
}
