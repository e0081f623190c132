//! Writes of values from empty to large, mixed into the calls of a register workload.
//!
//! They go to keys of their own. A compare-and-set never gets one, because many stores take its expected value in the URL. About half
//! are written once and read at the end, which shows what replication and snapshots have done to them. The others overwrite each other,
//! which shows the remains of an earlier value. Invariant: each large write is paid for by small ones, and the bytes that stay in the
//! store are bounded. So the sizes do not overload a store.

use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use vocabulary::padding::{self, BYTES_MAX, BYTES_MIN, EMPTY_VALUE_KEY, Padded};
use vocabulary::params::{Param, Params, Setting, SettingType};
use vocabulary::{Key, Op, Outcome, Value, WRITE_ONCE_PREFIX};

use crate::values::CLIENTS_MAX;

pub(crate) const VALUE_SIZE: Setting = Setting {
    name: "value-size",
    kind: SettingType::Bytes { min: 0, max: BYTES_MAX },
    default: Some("0"),
    doc: "The size of the largest value. Some writes then get values of up to this size. With 0, all values are small numbers.",
};

pub(crate) const EMPTY_VALUES: Setting = Setting {
    name: "empty-values",
    kind: SettingType::Flag,
    default: Some("false"),
    doc: "Whether some writes get the empty value. The store must tell it from an absent key.",
};

/// The number of small writes between two sized writes: its minimum, its maximum, and the bytes of a sized
/// value that add one small write.
const PAUSE_WRITES_MIN: u64 = 4;
const PAUSE_WRITES_MAX: u64 = 200;
const BYTES_PER_PAUSE_WRITE: u64 = 16 << 10;
/// No further key is written once when such keys hold this many bytes.
const KEPT_BYTES_MAX: u64 = 1 << 20;
/// A store adds a key and a header to a value. So its record fills a buffer exactly if the value is up to this much smaller.
const HEADER_BYTES_MAX: u64 = 128;
/// The number of keys whose sized values are overwritten.
const REGISTERS: u64 = 2;

pub(crate) struct ValueSizes {
    largest_bytes: u64,
    has_empty: bool,
    random: ChaCha8Rng,
    /// The number of small writes that remain before the next sized write.
    pause_writes: u64,
    kept_bytes: u64,
    /// The key whose write was acknowledged last, until it is read.
    unread: Option<Key>,
    /// The overwritten keys that were used.
    registers: Vec<Key>,
}

impl ValueSizes {
    /// Reads the settings `value-size` and `empty-values`, which stored plans may lack.
    pub(crate) fn new(params: &Params, seed: u64) -> Result<Self, String> {
        let largest_bytes = match params.0.get(VALUE_SIZE.name) {
            Some(Param::Count(bytes)) => *bytes,
            _ => 0,
        };
        if largest_bytes != 0 && !(BYTES_MIN..=BYTES_MAX).contains(&largest_bytes) {
            return Err(format!("`value-size` is 0, or from {BYTES_MIN} to {BYTES_MAX} bytes"));
        }
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        // The lower streams are those of the clients.
        random.set_stream(CLIENTS_MAX as u64);
        Ok(Self {
            largest_bytes,
            has_empty: params.0.get(EMPTY_VALUES.name) == Some(&Param::Flag(true)),
            random,
            pause_writes: PAUSE_WRITES_MIN,
            kept_bytes: 0,
            unread: None,
            registers: Vec::new(),
        })
    }

    /// Returns a sized write to replace the write of this unique number, if a sized write is due.
    pub(crate) fn write_for(&mut self, unique: &Value) -> Option<Op> {
        let Value::Int(number) = *unique else { return None };
        if self.largest_bytes == 0 && !self.has_empty {
            return None;
        }
        if self.pause_writes > 0 {
            self.pause_writes -= 1;
            return None;
        }
        let bytes = self.draw_bytes();
        self.pause_writes = (bytes / BYTES_PER_PAUSE_WRITE).clamp(PAUSE_WRITES_MIN, PAUSE_WRITES_MAX);
        if bytes == 0 {
            let key = Key::new(format!("{WRITE_ONCE_PREFIX}{EMPTY_VALUE_KEY}{number}"));
            return Some(Op::Write { key, value: Value::Text("".into()) });
        }
        let key = if self.kept_bytes < KEPT_BYTES_MAX && self.random.random() {
            self.kept_bytes += bytes;
            Key::new(format!("{WRITE_ONCE_PREFIX}{number}"))
        } else {
            self.draw_register()
        };
        Some(Op::Write { key, value: Padded { number: number.unsigned_abs(), bytes }.value() })
    }

    /// Prefers the sizes at which stores go wrong: the extremes, and those around a power of two.
    fn draw_bytes(&mut self) -> u64 {
        if self.largest_bytes == 0 || (self.has_empty && self.random.random_ratio(1, 8)) {
            return 0;
        }
        let power = 1 << self.random.random_range(BYTES_MIN.ilog2()..=self.largest_bytes.ilog2());
        let bytes = match self.random.random_range(0..5) {
            0 => self.largest_bytes,
            1 => self.random.random_range(power - 1..=power + 1),
            2 => power - self.random.random_range(0..HEADER_BYTES_MAX.min(power)),
            _ => self.random.random_range(power..2 * power),
        };
        bytes.clamp(BYTES_MIN, self.largest_bytes)
    }

    fn draw_register(&mut self) -> Key {
        let key = Key::new(format!("sized-{}", self.random.random_range(0..REGISTERS)));
        if !self.registers.contains(&key) {
            self.registers.push(key.clone());
        }
        key
    }

    /// The key that the next read should look at, in place of its own.
    pub(crate) fn take_unread(&mut self) -> Option<Key> {
        self.unread.take()
    }

    /// Takes note of how any call ended.
    pub(crate) fn completed(&mut self, op: &Op, outcome: &Outcome) {
        let Op::Write { key, value } = op else { return };
        match outcome {
            Outcome::Ok(_) if padding::has_unusual_size(op) => self.unread = Some(key.clone()),
            // A cluster without a leader must not use up the budget.
            Outcome::Failed(_) if key.0.starts_with(WRITE_ONCE_PREFIX) => {
                self.kept_bytes -= Padded::of(value).map_or(0, |padded| padded.bytes);
            }
            _ => {}
        }
    }

    /// The keys to read at the end, beside those that were written once.
    pub(crate) fn final_reads(&self) -> impl Iterator<Item = Key> {
        self.registers.iter().cloned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing;

    const LARGEST: u64 = 300_000;

    fn sized_run() -> testing::Run {
        let kind = crate::find("register").unwrap();
        let mut params = testing::defaults(kind);
        params.0.insert(VALUE_SIZE.name.to_owned(), Param::Count(LARGEST));
        params.0.insert(EMPTY_VALUES.name.to_owned(), Param::Flag(true));
        testing::run(kind, &params, 5, 3, 4000)
    }

    fn bytes_of(op: &Op) -> Option<u64> {
        let Op::Write { value, .. } = op else { return None };
        padding::has_unusual_size(op).then(|| Padded::of(value).map_or(0, |padded| padded.bytes))
    }

    #[test]
    fn sizes_range_from_empty_to_the_largest_and_few_bytes_stay() {
        let run = sized_run();
        let sizes: Vec<u64> = run.calls.iter().filter_map(|call| bytes_of(&call.op)).collect();
        assert_eq!((sizes.iter().min(), sizes.iter().max()), (Some(&0), Some(&LARGEST)));
        assert!(sizes.iter().any(|bytes| (1000..10_000).contains(bytes)));
        let once = run.calls.iter().filter(|call| call.op.key().0.starts_with(WRITE_ONCE_PREFIX));
        assert!(once.filter_map(|call| bytes_of(&call.op)).sum::<u64>() < KEPT_BYTES_MAX + LARGEST);
    }

    #[test]
    fn sizes_that_fill_a_buffer_together_with_a_header_are_preferred() {
        let mut params = Params::default();
        params.0.insert(VALUE_SIZE.name.to_owned(), Param::Count(LARGEST));
        let mut sizes = ValueSizes::new(&params, 1).unwrap();
        let below_buffer = (1 << 17) - HEADER_BYTES_MAX..(1 << 17) - 1;
        let hits = (0..10_000).filter(|_| below_buffer.contains(&sizes.draw_bytes())).count();
        // Uniform sizes would give about 4.
        assert!(hits > 50, "{hits}");
    }

    #[test]
    fn each_acknowledged_value_is_read_at_the_end_and_no_cas_gets_one() {
        let run = sized_run();
        for call in &run.calls {
            if bytes_of(&call.op).is_some() && matches!(call.outcome, Outcome::Ok(_)) {
                assert!(run.final_reads.iter().any(|read| read.key() == call.op.key()), "{call:?}");
            }
            assert!(!matches!(call.op, Op::Cas { expected: Value::Text(_), .. }), "{call:?}");
        }
    }
}
