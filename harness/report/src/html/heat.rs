//! The colour scale of a heat map.
//!
//! It is logarithmic, because a few cells of a hunt have most of the counts, and the rare ones matter most.

/// `style.css` has a class `heat-N` for each level, from 0 on.
const LEVELS: u32 = 4;

/// Each level begins at a power of the base.
pub(super) struct HeatScale {
    base: u64,
    largest: u64,
}

impl HeatScale {
    /// The finest scale that has a level for each count up to `largest`.
    pub(super) fn up_to(largest: u64) -> Self {
        // Two square roots are the fourth root, for the four levels.
        Self { base: (largest.isqrt().isqrt() + 1).max(2), largest }
    }

    /// The level of a count that is not 0.
    pub(super) fn level(&self, count: u64) -> u32 {
        count.ilog(self.base)
    }

    /// The levels up to that of the largest count, each with its counts in words.
    pub(super) fn ranges(&self) -> impl Iterator<Item = (u32, String)> {
        (0..LEVELS).filter_map(|level| {
            let first = self.base.pow(level);
            let last = (first.saturating_mul(self.base) - 1).min(self.largest);
            let words = if first == last { first.to_string() } else { format!("{first} to {last}") };
            (first <= last).then_some((level, words))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_levels_cover_each_count_up_to_the_largest() {
        let ranges = |largest| Vec::from_iter(HeatScale::up_to(largest).ranges().map(|(_, words)| words));
        assert_eq!(ranges(0), [""; 0]);
        assert_eq!(ranges(4), ["1", "2 to 3", "4"]);
        assert_eq!(ranges(80), ["1 to 2", "3 to 8", "9 to 26", "27 to 80"]);
        for largest in [15, 16, 81, 10_000, u64::MAX] {
            assert!(HeatScale::up_to(largest).level(largest) < LEVELS, "{largest}");
        }
    }
}
