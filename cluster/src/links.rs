//! Links between hosts: their ends, their rules and their counters.

use std::time::Instant;

use serde::{Deserialize, Serialize};

use stores::system::NodeId;

/// An end of a link: a node's host, or the host that all clients live on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Endpoint {
    Clients,
    Node(NodeId),
}

/// The direction from one endpoint to another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Link {
    /// Where frames come from.
    pub from: Endpoint,
    /// Where they go to.
    pub to: Endpoint,
}

/// The rule for the frames of one link.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LinkRule {
    /// Frames pass.
    #[default]
    Pass,
    /// Frames vanish, as on a cut cable: no reset, no ICMP.
    Drop,
    /// Frames are delayed, dropped or reordered.
    Shape(Shaping),
}

impl LinkRule {
    /// Whether the sender's messages wait until the link is released.
    pub fn holds(self) -> bool {
        matches!(self, LinkRule::Shape(shape) if shape.holds)
    }
}

/// How bad a line is. Shares are in parts of a million, each drawn for every frame on its own; all zero is a perfect line.
/// A frame is what the sender's kernel hands out, up to 64 KiB of a TCP stream.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct Shaping {
    /// How much later every frame arrives, in microseconds.
    pub delay_us: u32,
    /// By how much the delay differs from frame to frame, in both directions, evenly. Frames keep their order.
    pub jitter_us: u32,
    /// The share of frames that are lost.
    pub loss_ppm: u32,
    /// How many frames in a row are lost in the mean; 0 or 1: each on its own.
    pub burst_frames: u32,
    /// The share of frames that arrive twice.
    pub duplicate_ppm: u32,
    /// The share of frames that arrive up to 10 ms later than their place.
    pub reorder_ppm: u32,
    /// The share of frames in which a bit of the payload changes, unnoticed by any checksum below the program.
    pub corrupt_ppm: u32,
    /// How much the line carries, in kilobits a second; 0: any amount.
    pub rate_kbit: u32,
    /// How long each outage of a flapping link lasts, in milliseconds. 0 means that the link does not flap.
    pub down_ms: u32,
    /// How long a flapping link is up between two outages, in milliseconds. The cycle begins at the first
    /// frame, with the link up.
    pub up_ms: u32,
    /// The treatment of TCP connections that are older than the last change of the link's rule.
    pub connections: Connections,
    /// Whether the sender's messages wait until the link gets a rule without this. The opposite direction keeps working.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub holds: bool,
}

impl Shaping {
    /// Two shaped links in series: delays and their jitters add up, a frame gets through where both let it, and the slower
    /// one sets the rate.
    #[must_use]
    pub fn and(self, other: Self) -> Self {
        let either = |one: u32, other: u32| {
            let one = u64::from(one);
            let other = u64::from(other);
            (one + other - one * other / 1_000_000).min(1_000_000) as u32
        };
        let slower = match (self.rate_kbit, other.rate_kbit) {
            (0, rate) | (rate, 0) => rate,
            (one, other) => one.min(other),
        };
        Self {
            delay_us: self.delay_us.saturating_add(other.delay_us),
            jitter_us: self.jitter_us.saturating_add(other.jitter_us),
            loss_ppm: either(self.loss_ppm, other.loss_ppm),
            burst_frames: self.burst_frames.max(other.burst_frames),
            duplicate_ppm: either(self.duplicate_ppm, other.duplicate_ppm),
            reorder_ppm: either(self.reorder_ppm, other.reorder_ppm),
            corrupt_ppm: either(self.corrupt_ppm, other.corrupt_ppm),
            rate_kbit: slower,
            down_ms: self.down_ms.max(other.down_ms),
            up_ms: match (self.down_ms, other.down_ms) {
                (0, _) => other.up_ms,
                (_, 0) => self.up_ms,
                _ => self.up_ms.min(other.up_ms),
            },
            connections: self.connections.max(other.connections),
            holds: self.holds || other.holds,
        }
    }
}

/// The treatment of TCP connections that are older than a rule. New ones pass.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Connections {
    /// Existing connections continue.
    #[default]
    Pass,
    /// Nothing of them gets through, and neither end is notified.
    Stall,
    /// The next segment of each is answered with a reset to both ends, as by a firewall that has lost its table.
    Reset,
}

/// Counters of one link since the start of the run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LinkStats {
    /// Frames let through, at once or later.
    pub passed: u64,
    /// Frames dropped by the rule of the link.
    pub dropped: u64,
    /// Frames that passed and had to wait.
    pub delayed: u64,
    /// Frames that passed and had to wait until their link was released.
    pub held: u64,
    /// Frames that arrived twice.
    pub duplicated: u64,
    /// Frames that others could overtake.
    pub reordered: u64,
    /// Frames that passed and were changed.
    pub corrupted: u64,
    /// Frames that were dropped, and answered with resets to both ends of their connection.
    pub reset: u64,
    /// Frames that vanished because their sender had lost power since their connection began.
    pub stale: u64,
}

/// A frame in which one node sent new data to another one. Acknowledgements and retransmissions are none.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Transmission {
    /// When the switch read it.
    pub at: Instant,
    pub from: NodeId,
    pub to: NodeId,
    /// False if its link has dropped it, or holds it.
    pub is_delivered: bool,
}
