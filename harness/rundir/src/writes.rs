//! What the steps `fill`, `burst` and `pause-writes` of a run have done.

use std::ops::Range;

use checker::verdict::counted;
use serde::{Deserialize, Serialize};
use stores::system::NodeId;
use suite::WritesStep;

use crate::Nanos;

/// One step that has begun.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WritesRecord {
    pub step: WritesStep,
    pub at: Nanos,
    /// When the next step could follow. `None` if the faults ended first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<Nanos>,
    /// The node that a burst went to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<NodeId>,
    pub sent: u64,
    pub acknowledged: u64,
    /// The writes that provably had no effect.
    pub failed: u64,
}

impl WritesRecord {
    /// A step that begins now.
    pub fn new(step: WritesStep, at: Nanos, node: Option<NodeId>) -> Self {
        Self { step, at, until: None, node, sent: 0, acknowledged: 0, failed: 0 }
    }

    /// Whether the store has had what the step asks for. The writes of a burst need no acknowledgement, but at least half of them
    /// must have been sent and not refused.
    pub fn is_complete(&self) -> bool {
        match self.step {
            WritesStep::Burst { writes } => 2 * self.sent.saturating_sub(self.failed) >= writes,
            step => self.acknowledged >= step.writes(),
        }
    }

    /// The time in which this step has let no client call. The healing ends a pause.
    pub fn pause(&self, healing: Nanos) -> Option<Range<Nanos>> {
        let WritesStep::PauseWrites { for_ns, .. } = self.step else { return None };
        Some(self.at..self.until.map_or(healing, |until| until.saturating_add(for_ns).min(healing)))
    }

    pub fn text(&self) -> String {
        let Self { step, sent, acknowledged, failed, .. } = *self;
        match step {
            WritesStep::Fill { .. } if self.is_complete() => counted(acknowledged, "filler writes"),
            WritesStep::Fill { writes, .. } => format!("only {acknowledged} of {writes} filler writes"),
            WritesStep::Burst { writes } => {
                let size = if sent < writes {
                    format!("only {sent} of {writes} writes")
                } else {
                    counted(sent, "writes")
                };
                format!("a burst of {size}: {acknowledged} acknowledged, {failed} failed")
            }
            WritesStep::PauseWrites { for_ns, ends_with_delete } => {
                let last = match (ends_with_delete, acknowledged) {
                    (false, _) => "",
                    (true, 0) => ", without an acknowledged delete",
                    (true, _) => ", after a delete",
                };
                format!("no writes for {}{last}", suite::duration_text(for_ns))
            }
        }
    }
}
