//! The `raftcheck` command. Its work is done by the crates of `harness/`, which it exports too.
//!
//! `docs/architecture.md` says where things are and what is deliberately absent.

pub mod cli;
pub mod interrupt;

pub use ::events::moment;
pub use director;
pub use episodes;
pub use hunt;
pub use judge;
pub use preflight;
pub use recording::{self, recorder};
pub use report;
pub use rundir::{self, layout, plan};
pub use runs::{self, guard};
pub use script;
pub use shrink;
pub use suite;
pub use util::{allocator, exit, files, shell, stdout};

/// The events that a run sends to its reporters.
pub mod events {
    pub use rundir::{CallCounts, Lack, Phase, RunEvent};
}
