//! The times of a history as its text has them, which is how they are shown.
//!
//! They decide nothing: the order of the entries does. Where the two contradict each other, the first such line is remembered,
//! because logs may have been joined that should have been sorted. Not so where a recorder has numbered its entries: it knew their
//! order, and took the times a moment earlier. Clocks may begin anywhere, also before zero.

use super::Clock;
use super::brief::{Brief, BriefKind};
use super::edn::Edn;
use super::entry::{Field, HistoryEntry, TextPosition};

/// Takes the time of one entry after the other.
pub(crate) struct Times {
    clock: Option<Clock>,
    /// The latest call and the latest end.
    called: i64,
    ended: i64,
    last: i64,
    least: i64,
    index: Option<i64>,
    back: Option<usize>,
}

/// Whether a call begins or ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CallSide {
    Call,
    End,
}

impl Default for Times {
    fn default() -> Self {
        Times::new(None)
    }
}

impl Times {
    /// `clock` gives the meaning of the times. With `None`, the first entry decides it.
    pub(crate) fn new(clock: Option<Clock>) -> Self {
        Times { clock, called: i64::MIN, ended: i64::MIN, last: 0, least: 0, index: None, back: None }
    }

    /// The time of an entry. Until [`Times::finish`] shifts the times, the result is an `i64` cast to `u64`.
    pub(crate) fn take(&mut self, entry: &HistoryEntry<'_>, side: CallSide, position: TextPosition) -> u64 {
        let number = |field| match entry.get(field) {
            Some(Edn::Int(number)) => Some(*number),
            _ => None,
        };
        let time = number(Field::Time);
        let index = number(Field::Index);
        let clock = if time.is_some() { Clock::Nanoseconds } else { Clock::Lines };
        self.clock.get_or_insert(clock);
        self.known(time, index, side, position).unwrap_or_default()
    }

    /// The time of a brief entry; `None` until it is known what the times are.
    #[inline]
    pub(crate) fn brief(&mut self, brief: &Brief<'_>, position: TextPosition) -> Option<u64> {
        let side = if brief.kind == BriefKind::Invoke { CallSide::Call } else { CallSide::End };
        let time = brief.time.map(|time| time as i64);
        let index = brief.index.map(|index| index as i64);
        self.known(time, index, side, position)
    }

    #[inline]
    fn known(
        &mut self,
        time: Option<i64>,
        index: Option<i64>,
        side: CallSide,
        position: TextPosition,
    ) -> Option<u64> {
        if self.clock? == Clock::Lines {
            return Some(position.line as u64);
        }
        let time = time.unwrap_or(self.last);
        let (own, other) = match side {
            CallSide::Call => (&mut self.called, self.ended),
            CallSide::End => (&mut self.ended, self.called),
        };
        *own = time.max(*own);
        // An entry may be looked at twice.
        let numbered = index.is_some() && index >= self.index;
        if time < other && !numbered {
            self.back.get_or_insert(position.line);
        }
        (self.last, self.least, self.index) = (time, self.least.min(time), index);
        Some(time as u64)
    }

    /// Returns the clock, and the first line in which the times go back. Pass all times that were taken as `times`.
    pub(crate) fn finish<'t>(self, times: impl Iterator<Item = &'t mut u64>) -> (Clock, Option<usize>) {
        let clock = self.clock.unwrap_or_default();
        if self.least == 0 {
            return (clock, self.back);
        }
        times.for_each(|time| *time = time.wrapping_sub(self.least as u64));
        (Clock::Since(self.least), self.back)
    }
}
