//! A map from log indices to values.
//!
//! Indices are usually consecutive, so the values are kept in a vector. Invariant: a distant index, such as a
//! corrupt one, does not grow the vector. Its value goes into a separate map.

use std::collections::BTreeMap;

/// A value for each index that has one.
#[derive(Clone, Debug)]
pub(super) struct ByIndex<T> {
    near: Vec<Option<T>>,
    far: BTreeMap<u64, T>,
}

/// The list grows by at most its own length, or by this many slots.
const STEP: usize = 1 << 16;

impl<T> Default for ByIndex<T> {
    fn default() -> Self {
        Self { near: Vec::new(), far: BTreeMap::new() }
    }
}

impl<T: Copy> ByIndex<T> {
    pub(super) fn get(&self, index: u64) -> Option<T> {
        match usize::try_from(index).ok().and_then(|at| self.near.get(at)) {
            Some(near) => *near,
            None => self.far.get(&index).copied(),
        }
    }

    pub(super) fn set(&mut self, index: u64, value: T) {
        let room = self.near.len() + self.near.len().max(STEP);
        let Some(at) = usize::try_from(index).ok().filter(|at| *at < room) else {
            self.far.insert(index, value);
            return;
        };
        if at >= self.near.len() {
            self.near.resize(at + 1, None);
            while let Some(entry) = self.far.first_entry().filter(|entry| *entry.key() <= index) {
                let (index, value) = entry.remove_entry();
                self.near[index as usize] = Some(value);
            }
        }
        self.near[at] = Some(value);
    }

    /// The value at this index, which is `new` if there was none.
    pub(super) fn get_or_set(&mut self, index: u64, new: T) -> T {
        let known = self.get(index);
        if known.is_none() {
            self.set(index, new);
        }
        known.unwrap_or(new)
    }

    /// The approximate memory of the map, in bytes.
    pub(super) fn bytes(&self) -> usize {
        self.near.len() * size_of::<Option<T>>() + self.far.len() * 2 * size_of::<(u64, T)>()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn far_numbers_take_no_room_and_are_not_forgotten() {
        let mut known: ByIndex<u64> = ByIndex::default();
        let far = [u64::MAX, 1 << 40, 3 * STEP as u64];
        far.into_iter().for_each(|index| known.set(index, index));
        assert!(known.bytes() < 1000, "{}", known.bytes());
        for index in (1..=4 * STEP as u64).step_by(3) {
            assert_eq!(known.get_or_set(index, index), index);
        }
        for index in far.into_iter().chain([1, 4, STEP as u64]) {
            assert_eq!(
                known.get(index),
                (index % 3 == 1 || far.contains(&index)).then_some(index),
                "{index}"
            );
        }
        assert_eq!(known.get_or_set(1, 7), 1);
        assert!(known.bytes() < 5 * STEP * size_of::<Option<u64>>());
    }
}
