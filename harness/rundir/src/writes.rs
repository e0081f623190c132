//! What the steps `fill`, `burst` and `pause-writes` of a run have done.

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
    /// The node that a burst went to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<NodeId>,
    pub sent: u64,
    pub acknowledged: u64,
}

impl WritesRecord {
    /// Whether the store has had all that the step asks for. The writes of a burst need no acknowledgement.
    pub fn is_complete(&self) -> bool {
        let done = if matches!(self.step, WritesStep::Burst { .. }) { self.sent } else { self.acknowledged };
        done >= self.step.writes()
    }

    pub fn text(&self) -> String {
        let Self { step, sent, acknowledged, .. } = *self;
        match step {
            WritesStep::Fill { .. } if self.is_complete() => counted(acknowledged, "filler writes"),
            WritesStep::Fill { writes, .. } => format!("only {acknowledged} of {writes} filler writes"),
            WritesStep::Burst { writes } if sent < writes => {
                format!("a burst of only {sent} of {writes} writes")
            }
            WritesStep::Burst { .. } => {
                format!("a burst of {}, {acknowledged} acknowledged", counted(sent, "writes"))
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
