//! What a part of a run has cost the clients, in numbers. The checks and the claims only say whether a bound was kept.

use std::ops::Range;
use std::time::{Duration, Instant};

use checker::history::Reply;
use checker::properties::{Anomalies, PackedRun, count_anomalies};
use checker::trace::PackedTrace;
use checker::verdict::Budget;
use rundir::Nanos;
use suite::ProgressKind;

use super::{JudgeLimits, RecordedRun, claims};

/// The same as the default timeout of a check.
const COUNTING_TIMEOUT: Duration = Duration::from_secs(60);

impl RecordedRun {
    /// The lost updates and the stale reads of the whole run. `None` if not all of the history could be examined.
    pub fn anomalies(&self) -> Option<Anomalies> {
        if self.history_spent.is_some() || self.damage.is_some() {
            return None;
        }
        let trace = PackedTrace::default();
        let run =
            PackedRun { history: &self.history, final_reads_from: self.final_reads_from(), trace: &trace };
        let begun = Instant::now();
        let expired = || begun.elapsed() > COUNTING_TIMEOUT;
        count_anomalies(&run, &Budget { expired: &expired, memory_bytes: JudgeLimits::default().memory }).ok()
    }

    /// The longest time within `span` in which the clients asked for reads or writes, and none of them got one. `None` if
    /// nobody asked, or if not all of the history was read.
    pub fn longest_outage(&self, of: ProgressKind, span: Range<Nanos>) -> Option<Nanos> {
        if self.history_spent.is_some() || span.is_empty() {
            return None;
        }
        claims::longest_outage(self, of, span)
    }

    /// When the last write before this time was acknowledged.
    pub fn last_write_before(&self, time: Nanos) -> Option<Nanos> {
        let writes = self.history.operations().filter(|call| workloads::is_write(call.op));
        let applied = writes.filter(|call| !matches!(call.reply(), Some(Reply::Mismatch(_))));
        applied.filter_map(|call| Some(call.acknowledged()?.time)).filter(|at| *at < time).max()
    }
}
