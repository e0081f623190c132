//! Numbers for the values of one key.
//!
//! Invariant: equal values have the same number and others another; they are counted from 0 on in the order in which they
//! are first seen. Most histories write small integers, which are found in a table without a look at their hash.

use rustc_hash::FxHashMap;

use crate::history::Value;

/// The table has room for this many integers per call.
const WIDE: usize = 4;

const NONE: u32 = u32::MAX;

pub(super) struct Numbers<'h> {
    /// The numbers of the integers from 0 up to `limit`, as far as they were seen.
    small: Vec<u32>,
    limit: usize,
    integers: FxHashMap<i64, u32>,
    others: FxHashMap<&'h Value, u32>,
    count: u32,
}

impl<'h> Numbers<'h> {
    /// An empty table for the values of `calls` calls.
    pub(super) fn new(calls: usize) -> Self {
        Numbers {
            small: Vec::new(),
            limit: WIDE * calls + 64,
            integers: FxHashMap::default(),
            others: FxHashMap::default(),
            count: 0,
        }
    }

    /// The number of a value, which is the next one if it was not seen before.
    #[inline]
    pub(super) fn of(&mut self, value: &'h Value) -> u32 {
        let number = match *value {
            Value::Int(integer) => match usize::try_from(integer) {
                Ok(small) if small < self.limit => {
                    if small >= self.small.len() {
                        self.small.resize((small + 1).next_power_of_two().min(self.limit), NONE);
                    }
                    let number = &mut self.small[small];
                    if *number == NONE {
                        *number = self.count;
                    }
                    *number
                }
                _ => *self.integers.entry(integer).or_insert(self.count),
            },
            _ => *self.others.entry(value).or_insert(self.count),
        };
        self.count += u32::from(number == self.count);
        number
    }

    /// How many numbers were given.
    pub(super) fn len(&self) -> usize {
        self.count as usize
    }

    /// The number of a value that was seen.
    pub(super) fn known(&self, value: &Value) -> Option<u32> {
        match value {
            Value::Int(integer) => match usize::try_from(*integer) {
                Ok(small) if small < self.limit => {
                    self.small.get(small).copied().filter(|&number| number != NONE)
                }
                _ => self.integers.get(integer).copied(),
            },
            _ => self.others.get(value).copied(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::generate::Random;

    #[test]
    fn values_are_numbered_as_a_list_of_them_would() {
        for seed in testkit::seeds(200) {
            let mut random = Random::new(seed);
            let calls = random.below(30) as usize;
            let values: Vec<Value> = (0..200)
                .map(|_| match random.below(6) {
                    0 => Value::Nil,
                    1 => Value::Text(random.below(5).to_string().into()),
                    2 => Value::Int(-(random.below(5) as i64)),
                    3 => Value::Int(i64::MAX - random.below(5) as i64),
                    // On both sides of where the table ends.
                    _ => Value::Int(random.below(8 * calls as u64 + 80) as i64),
                })
                .collect();
            let mut numbers = Numbers::new(calls);
            let mut list: Vec<&Value> = Vec::new();
            for value in &values {
                let known = list.iter().position(|known| *known == value);
                assert_eq!(numbers.known(value), known.map(|at| at as u32), "seed {seed}");
                let expected = known.unwrap_or(list.len());
                if known.is_none() {
                    list.push(value);
                }
                assert_eq!(numbers.of(value), expected as u32, "seed {seed}: {value}");
            }
        }
    }
}
