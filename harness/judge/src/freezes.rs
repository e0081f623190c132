//! The times in which the recording process did not run its clients, for example because the host had suspended it.
//!
//! The history of such a time looks like an outage, and can also hide one. The order of the calls is still
//! right, so a freeze casts doubt only on results that depend on how long the clients waited.

use std::ops::Range;

use rundir::Nanos;

use crate::claims::seconds;
use crate::evidence::RecordedRun;

/// A run that was frozen for less than this gets no note.
const NOTABLE_NS: Nanos = 1_000_000_000;

impl RecordedRun {
    /// The length of each freeze, as far as it lies within `span`.
    pub(crate) fn freezes_within(&self, span: Range<Nanos>) -> impl Iterator<Item = Nanos> {
        let freezes = self.record.iter().flat_map(|record| &record.freezes);
        freezes.map(move |freeze| freeze.end.min(span.end).saturating_sub(freeze.start.max(span.start)))
    }

    /// Describes the freezes within `span`, if they are notable and could account for half of an outage of this length.
    pub fn doubt_about_outage(&self, span: Range<Nanos>, outage_ns: Nanos) -> Option<String> {
        let frozen_ns = self.freezes_within(span).sum();
        (frozen_ns >= NOTABLE_NS.max(outage_ns / 2)).then(|| describe(frozen_ns))
    }
}

pub(crate) fn describe(frozen_ns: Nanos) -> String {
    format!(
        "raftcheck's own clients were frozen for {}, so it is unknown whether the store served in that time. Use a host \
         with less load, or lower the log level if a node floods one of its `logs.files`",
        seconds(frozen_ns)
    )
}
