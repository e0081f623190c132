//! A whole history in a bounded number of buckets: how much was answered, how fast, and when nothing was.
//!
//! Invariant: every operation is counted in exactly one bucket, the one in which it ended. Latencies are known to a
//! sixteenth of their size.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

/// Buckets of a timeline.
const BUCKETS: usize = 200;
/// Steps of the scale of latencies, 16 for each power of two.
const STEPS: usize = 16 * 48;
/// A gap without an answer is shown if it lasts `GAP` nanoseconds, and `GAP_USUAL` times the usual gap.
const GAP: u64 = 200_000_000;
const GAP_USUAL: u64 = 6;
/// Gaps that are shown, the longest ones.
const GAPS: usize = 50;

/// How an operation ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CallEnd {
    /// The operation took effect.
    Ok,
    /// The operation provably had no effect.
    Failed,
    /// Nobody knows.
    Unknown,
}

/// One operation: when it began and ended, and how.
pub type TimedCall = (u64, u64, CallEnd);

/// The calls of one interval.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Bucket {
    /// Operations that ended `ok`, `failed` or `unknown` here.
    pub ended: [u64; 3],
    /// The median latency of the answered calls, in nanoseconds.
    pub median: Option<u64>,
    /// The 99th percentile of the latencies of the answered calls, in nanoseconds.
    pub p99: Option<u64>,
}

/// A history over time.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HistoryTimeline {
    /// The parts, of equal length.
    pub buckets: Vec<Bucket>,
    pub span: (u64, u64),
    /// Stretches in which nothing was answered, in the order of time.
    pub gaps: Vec<(u64, u64)>,
}

impl HistoryTimeline {
    /// The timeline of these operations, which come in the order of their beginnings. They are gone through twice.
    pub fn new<I: Iterator<Item = TimedCall>>(calls: impl Fn() -> I) -> Self {
        let mut from = u64::MAX;
        let mut to = 0;
        for (begun, ended, _) in calls() {
            from = from.min(begun).min(ended);
            to = to.max(ended);
        }
        if from > to {
            return Self::default();
        }
        let width = to - from + 1;
        let count = BUCKETS.min(usize::try_from(width).unwrap_or(BUCKETS));
        let bucket = |at: u64| ((at - from) as u128 * count as u128 / width as u128) as usize;
        let mut buckets = vec![Bucket::default(); count];
        let mut latencies = vec![vec![0_u32; STEPS]; count];
        let mut answers = Answers::new(calls());
        for (begun, ended, how) in calls() {
            let at = bucket(ended);
            buckets[at].ended[how as usize] += 1;
            if how == CallEnd::Ok {
                latencies[at][step(ended.saturating_sub(begun))] += 1;
                answers.add(begun, ended);
            }
        }
        for (bucket, steps) in buckets.iter_mut().zip(&latencies) {
            bucket.median = quantile(steps, bucket.ended[0], 50);
            bucket.p99 = quantile(steps, bucket.ended[0], 99);
        }
        Self { buckets, span: (from, to), gaps: answers.gaps() }
    }
}

/// Sorts answers by time to find the gaps between them. An answer is buffered only while a later call could
/// still be answered before it.
struct Answers {
    /// The shortest gap that is shown.
    long: u64,
    waiting: BinaryHeap<Reverse<u64>>,
    last: Option<u64>,
    gaps: Vec<(u64, u64)>,
}

impl Answers {
    /// Prepares for the answers to these calls. None of them is added yet.
    fn new(calls: impl Iterator<Item = TimedCall>) -> Self {
        let ends = calls.filter(|(.., how)| *how == CallEnd::Ok).map(|(_, ended, _)| ended);
        let mut count: u64 = 0;
        let mut first = u64::MAX;
        let mut last: u64 = 0;
        for end in ends {
            count += 1;
            first = first.min(end);
            last = last.max(end);
        }
        let usual = last.saturating_sub(first) / count.max(1);
        let long = GAP.max(usual.saturating_mul(GAP_USUAL));
        Self { long, waiting: BinaryHeap::new(), last: None, gaps: Vec::new() }
    }

    fn add(&mut self, begun: u64, ended: u64) {
        while self.waiting.peek().is_some_and(|Reverse(end)| *end <= begun) {
            self.pass();
        }
        self.waiting.push(Reverse(ended));
    }

    /// Takes the earliest buffered answer, and records the gap before it if that is long enough.
    fn pass(&mut self) {
        let Some(Reverse(end)) = self.waiting.pop() else { return };
        let gap = self.last.filter(|last| end.saturating_sub(*last) >= self.long);
        self.gaps.extend(gap.map(|last| (last, end)));
        self.last = self.last.max(Some(end));
    }

    /// The longest gaps, in the order of time.
    fn gaps(mut self) -> Vec<(u64, u64)> {
        while !self.waiting.is_empty() {
            self.pass();
        }
        self.gaps.sort_by_key(|&(from, to)| Reverse(to - from));
        self.gaps.truncate(GAPS);
        self.gaps.sort_unstable();
        self.gaps
    }
}

/// The step of the scale on which a latency lies.
fn step(latency: u64) -> usize {
    let latency = latency.max(16);
    let power = 63 - latency.leading_zeros();
    let sixteenth = (latency >> (power - 4)) as usize & 15;
    ((power as usize - 4) * 16 + sixteenth).min(STEPS - 1)
}

/// The least latency of a step.
fn least(step: usize) -> u64 {
    (16 + (step as u64 & 15)) << (step / 16)
}

fn quantile(steps: &[u32], all: u64, percent: u64) -> Option<u64> {
    let wanted = (all * percent).div_ceil(100).max(1);
    let mut seen = 0;
    let found = steps.iter().position(|&count| {
        seen += u64::from(count);
        seen >= wanted
    });
    found.map(least)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn latencies_lie_on_the_scale_to_a_sixteenth() {
        for latency in [16, 17, 31, 32, 1000, 123_456_789, 60_000_000_000] {
            let rounded = least(step(latency));
            assert!(rounded <= latency && latency - rounded <= latency / 16, "{latency} became {rounded}");
        }
        assert_eq!(step(0), 0);
        assert!(step(u64::MAX) < STEPS);
    }

    #[test]
    fn every_operation_is_counted_where_it_ended() {
        let ms = 1_000_000;
        let calls = || (0..1000_u64).map(|at| (at * ms, at * ms + ms / 2, CallEnd::Ok));
        let timeline = HistoryTimeline::new(calls);
        assert_eq!(timeline.buckets.len(), BUCKETS);
        assert_eq!(timeline.buckets.iter().map(|bucket| bucket.ended[0]).sum::<u64>(), 1000);
        assert!(timeline.buckets.iter().all(|bucket| bucket.ended[0] == 5));
        let median = timeline.buckets[3].median.unwrap();
        assert!(median <= ms / 2 && ms / 2 - median <= ms / 32, "{median}");
        assert!(timeline.gaps.is_empty());
    }

    #[test]
    fn a_late_answer_ends_the_gap_in_which_it_comes() {
        let second = 1_000_000_000;
        // The first call is answered between the others, although it was made before them.
        let late =
            [(0, 5 * second, CallEnd::Ok), (1, second, CallEnd::Ok), (second + 1, 8 * second, CallEnd::Ok)];
        let many = (0..50_u64).map(move |at| (9 * second, 9 * second + at, CallEnd::Ok));
        let calls = || late.into_iter().chain(many.clone());
        assert_eq!(
            HistoryTimeline::new(calls).gaps,
            [(second, 5 * second), (5 * second, 8 * second), (8 * second, 9 * second)]
        );
    }

    #[test]
    fn a_gap_is_a_time_without_any_answer() {
        let second = 1_000_000_000;
        let steady = |from: u64| (0..50_u64).map(move |at| (from, from + at, CallEnd::Ok));
        let calls = || steady(0).chain([(2, second, CallEnd::Unknown)]).chain(steady(2 * second));
        assert_eq!(HistoryTimeline::new(calls).gaps, [(49, 2 * second)]);
        // Where answers are rare, their absence says nothing.
        let rare = || (0..50_u64).map(|at| (at * second, at * second, CallEnd::Ok));
        assert!(HistoryTimeline::new(rare).gaps.is_empty());
        assert_eq!(HistoryTimeline::new(std::iter::empty).buckets.len(), 0);
    }
}
