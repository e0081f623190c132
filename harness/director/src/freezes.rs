//! The times in which the recording process did not run. They count towards no wait.

use std::ops::Range;

use rundir::Nanos;

#[derive(Clone, Debug, Default)]
pub(crate) struct Freezes(Vec<Range<Nanos>>);

impl Freezes {
    pub(crate) fn add(&mut self, freeze: Range<Nanos>) {
        self.0.push(freeze);
    }

    /// The frozen time within `span`.
    pub(crate) fn within(&self, span: Range<Nanos>) -> Nanos {
        self.0
            .iter()
            .map(|freeze| freeze.end.min(span.end).saturating_sub(freeze.start.max(span.start)))
            .sum()
    }

    /// The length of `span` without its freezes.
    pub(crate) fn running_time(&self, span: Range<Nanos>) -> Nanos {
        span.end.saturating_sub(span.start) - self.within(span)
    }
}

/// A deadline that was set before this freeze, with the time that the freeze has taken from it.
pub(crate) fn postponed(deadline: Nanos, freeze: &Range<Nanos>) -> Nanos {
    if deadline > freeze.start { deadline.saturating_add(freeze.end - freeze.start) } else { deadline }
}
