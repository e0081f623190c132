//! The times in which the recording process did not run its clients, for example because the host had suspended it.
//!
//! The history of such a time looks like an outage, and can also hide one. The order of the calls is still
//! right, so a freeze casts doubt only on results that depend on how long the clients waited.

use std::ops::Range;

use rundir::Nanos;

use crate::claims::seconds;
use crate::evidence::RecordedRun;

impl RecordedRun {
    /// The parts of the freezes that lie within `span`.
    pub(crate) fn freezes_within(&self, span: Range<Nanos>) -> impl Iterator<Item = Range<Nanos>> {
        let freezes = self.record.iter().flat_map(|record| &record.freezes);
        let parts = freezes.map(move |freeze| freeze.start.max(span.start)..freeze.end.min(span.end));
        parts.filter(|part| !part.is_empty())
    }

    /// How long the clients were frozen within `span`.
    pub fn frozen_ns(&self, span: Range<Nanos>) -> Nanos {
        self.freezes_within(span).map(|freeze| freeze.end - freeze.start).sum()
    }

    /// Fails with a description if the clients were frozen within `span`.
    pub(crate) fn require_no_freeze(&self, span: Range<Nanos>) -> Result<(), String> {
        match self.frozen_ns(span) {
            0 => Ok(()),
            frozen_ns => Err(describe_freeze(frozen_ns)),
        }
    }
}

/// Says that the clients were frozen for this long, and what to do about it.
pub fn describe_freeze(frozen_ns: Nanos) -> String {
    format!(
        "raftcheck's own clients were frozen for {}, so it is unknown whether the store served in that time. Use a host \
         with less load",
        seconds(frozen_ns)
    )
}
