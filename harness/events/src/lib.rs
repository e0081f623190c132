//! The one model of what happens at the nodes of a cluster.
//!
//! Every source becomes a [`NodeEvent`]: a line of a trace, a change between two views, the exit of a process, a line of a log. The
//! [`Follower`] works out what an event means after those before it. Moments, conditions of steps, claims, measures and the page all rely
//! on it.
//!
//! Invariant: only a trace shows that something has not happened. Logs and views may miss events, so [`checks`] judges them only
//! by what they say.
//! Deliberately absent: files and clocks, and a second parser: `checker::trace` reads the lines, and keeps them packed for its checks.

#![forbid(unsafe_code)]

pub mod checks;
mod event;
mod follower;
pub mod moment;
pub mod reported;
mod sources;
mod traffic;

pub use event::{Group, Happening, NodeEvent, Source};
pub use follower::{Followed, Follower, Stretch, StretchEnd, follow_trace, stretches};
pub use sources::{Details, TraceLines, ViewChanges};
pub use traffic::{ElectionTraffic, Sent};
pub use vocabulary::event::{EventKind, EventKinds};

/// Nanoseconds since the start of the run.
pub type Nanos = u64;
