//! Keys that are written once and read at the end, so that no later write can hide a loss.
//!
//! Each client turns the same share of its writes into such writes, at even distances. That takes no draw, so the other calls of a
//! seed keep their function, slot and value. Invariant: at most [`READS_MAX`] keys are read, the likeliest losses first. A slow
//! store that cannot answer all final reads in time has then answered those that matter.

use std::collections::VecDeque;

use vocabulary::params::{Param, Params, Setting, SettingType};
use vocabulary::{Key, Op, Outcome, Value, WRITE_ONCE_PREFIX};

use crate::step::is_write;

pub(crate) const SETTING: Setting = Setting {
    name: "write-once",
    kind: SettingType::Ratio,
    default: Some("0%"),
    doc: "The share of the writes that go to keys which nobody overwrites. These keys are read at the end, so a lost write shows.",
};

/// The most final reads of write-once keys.
const READS_MAX: usize = 2000;

/// The keys that were written once.
pub(crate) struct WriteOnce {
    share: f64,
    clients: Vec<Client>,
    /// The keys whose write was acknowledged, in the order of time.
    acknowledged: Vec<Key>,
    /// Positions in `acknowledged`: the last write of a client before a call of it went wrong. A failover loses the last writes.
    before_failure: Vec<usize>,
}

struct Client {
    /// Grows by `share` with each write. When it reaches 1, the write goes to a write-once key.
    credit: f64,
    latest: Option<usize>,
}

impl WriteOnce {
    /// Reads the setting `write-once`, which stored plans may lack.
    pub(crate) fn new(params: &Params, clients: usize) -> Self {
        let share = match params.0.get(SETTING.name) {
            Some(Param::Number(share)) => *share,
            _ => 0.0,
        };
        // The clients begin out of step, so that together they leave no gaps.
        let client = |number: usize| Client { credit: number as f64 / clients as f64, latest: None };
        let clients = (0..clients).map(client).collect();
        Self { share, clients, acknowledged: Vec::new(), before_failure: Vec::new() }
    }

    /// Returns a new write-once key for this unique value, if the client is due to write one.
    pub(crate) fn key_for(&mut self, client: usize, value: &Value) -> Option<Key> {
        let credit = &mut self.clients[client].credit;
        *credit += self.share;
        (*credit >= 1.0).then(|| {
            *credit -= 1.0;
            Key::new(format!("{WRITE_ONCE_PREFIX}{value}"))
        })
    }

    /// Takes note of how any call of a client ended.
    pub(crate) fn completed(&mut self, client: usize, op: &Op, outcome: &Outcome) {
        let latest = &mut self.clients[client].latest;
        match outcome {
            Outcome::Ok(_) if is_write(op) && op.key().0.starts_with(WRITE_ONCE_PREFIX) => {
                *latest = Some(self.acknowledged.len());
                self.acknowledged.push(op.key().clone());
            }
            Outcome::Ok(_) => {}
            Outcome::Failed(_) | Outcome::Unknown(_) => self.before_failure.extend(latest.take()),
        }
    }

    /// The keys to read. Writes just before a failure alternate with the others. Both kinds are ordered so
    /// that any prefix is spread evenly over the run.
    pub(crate) fn final_reads(&self) -> impl Iterator<Item = Key> {
        let mut suspects = evenly(self.before_failure.len()).map(|at| self.before_failure[at]);
        let turns = evenly(self.acknowledged.len()).flat_map(move |other| [suspects.next(), Some(other)]);
        let mut taken = vec![false; self.acknowledged.len()];
        let fresh = turns.flatten().filter(move |at| !std::mem::replace(&mut taken[*at], true));
        fresh.take(READS_MAX).map(|at| self.acknowledged[at].clone())
    }
}

/// The numbers below `count`, each in the middle of the widest gap that is left.
fn evenly(count: usize) -> impl Iterator<Item = usize> {
    let mut gaps = VecDeque::from([(0, count)]);
    std::iter::from_fn(move || {
        let (from, to) = std::iter::from_fn(|| gaps.pop_front()).find(|(from, to)| from < to)?;
        let middle = from.midpoint(to);
        gaps.extend([(from, middle), (middle + 1, to)]);
        Some(middle)
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use vocabulary::Reply;

    use super::*;
    use crate::testing;

    fn with_share(share: f64) -> Params {
        let mut params = testing::defaults(crate::find("register").unwrap());
        params.0.insert(SETTING.name.to_owned(), Param::Number(share));
        params
    }

    fn is_once(op: &Op) -> bool {
        op.key().0.starts_with(WRITE_ONCE_PREFIX)
    }

    #[test]
    fn every_client_writes_its_share_once_and_the_acknowledged_keys_are_read() {
        let run = testing::run(crate::find("register").unwrap(), &with_share(0.25), 5, 3, 4000);
        let once: Vec<_> = run.calls.iter().filter(|call| is_once(&call.op)).collect();
        assert!(once.iter().all(|call| call.op.name() == "write"));
        assert_eq!(once.iter().map(|call| call.op.key()).collect::<BTreeSet<_>>().len(), once.len());
        for client in 0..5 {
            let count = once.iter().filter(|call| call.client == client).count();
            assert!((60..100).contains(&count), "{count} of about 320 writes");
        }
        let acknowledged = once.iter().filter(|call| call.outcome == Outcome::Ok(Reply::Done));
        let read: BTreeSet<_> = run.final_reads.iter().filter(|op| is_once(op)).map(Op::key).collect();
        assert_eq!(read, acknowledged.map(|call| call.op.key()).collect());
    }

    #[test]
    fn a_transaction_that_is_written_once_has_registers_of_its_own() {
        let kind = crate::find("transactions").unwrap();
        let mut params = testing::defaults(kind);
        params.0.insert(SETTING.name.to_owned(), Param::Number(0.5));
        let run = testing::run(kind, &params, 5, 3, 1000);
        let once: Vec<_> = run.calls.iter().filter(|call| is_once(&call.op)).collect();
        assert!((300..450).contains(&once.len()), "{}", once.len());
        let acknowledged = once.iter().filter(|call| matches!(call.outcome, Outcome::Ok(_)));
        let read: BTreeSet<_> = run.final_reads.iter().filter(|op| is_once(op)).map(Op::key).collect();
        assert_eq!(read, acknowledged.map(|call| call.op.key()).collect());
        let arguments = run.final_reads.iter().map(|read| format!("{read:?}").replace(&*read.key().0, ""));
        assert_eq!(arguments.collect::<BTreeSet<_>>().len(), run.final_reads.len());
    }

    #[test]
    fn it_is_off_unless_a_suite_asks_for_it() {
        let kind = crate::find("register").unwrap();
        let mut stored = testing::defaults(kind);
        let run = testing::run(kind, &stored, 5, 3, 2000);
        assert!(!run.calls.iter().any(|call| is_once(&call.op)));
        stored.0.remove(SETTING.name);
        assert_eq!(testing::run(kind, &stored, 5, 3, 2000), run);
    }

    #[test]
    fn the_reads_are_few_and_begin_with_the_last_write_before_trouble() {
        let mut once = WriteOnce::new(&with_share(1.0), 1);
        for number in 0..50_000 {
            let value = Value::Int(number);
            let write = Op::Write { key: once.key_for(0, &value).unwrap(), value };
            let outcome =
                if number == 778 { Outcome::Failed(String::new()) } else { Outcome::Ok(Reply::Done) };
            once.completed(0, &write, &outcome);
        }
        let number = |key: Key| key.0[WRITE_ONCE_PREFIX.len()..].parse::<i64>().unwrap();
        let mut read: Vec<i64> = once.final_reads().map(number).collect();
        assert_eq!((read.len(), read[0]), (READS_MAX, 777));
        read.truncate(130);
        read.sort_unstable();
        assert!(read.windows(2).all(|pair| pair[1] - pair[0] < 400), "{read:?}");
    }
}
