//! The `raftcheck` command. Its work is done by the crates of `harness/`, which it exports too.
//!
//! `docs/architecture.md` tells where things are and what is deliberately absent.

pub mod catalogue;
pub mod cli;
pub mod interrupt;

pub use ::events::moment;
pub use basics::{allocator, exit, files, shell, stdout};
pub use director;
pub use hunt;
pub use judge;
pub use recording::{self, recorder};
pub use records::{self, plan, rundir};
pub use report;
pub use runs::{self, guard};
pub use script;
pub use suite;
pub use trial;

/// What a run tells its reporters.
pub mod events {
    pub use records::{CallCounts, Lack, Phase, RunEvent};
}
