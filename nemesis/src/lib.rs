//! Faults: planning, choosing, installing and undoing them.
//!
//! A suite's `faults:` become a list of [`schedule::Planned`] faults, drawn up front. When one is due, its
//! [`fault::Fault`] chooses a [`target::Target`] from a [`snapshot::ClusterSnapshot`], the [`nemesis::Nemesis`]
//! writes it to the ledger and only then installs it, and later undoes it from the ledger's line alone.
//!
//! Invariants: nothing is done to a cluster that the ledger does not already hold; whatever was done can be undone from
//! the serialized target without the fault that did it; choosing is pure. This crate never sees a client or a history,
//! and knows a cluster only as [`cluster::control::ClusterControl`].
//!
//! Adding a fault: one file in `faults/` with its `KIND`, and its lines in `faults/mod.rs`.
//! A new family also has a file in `target/`.

pub mod baseline;
pub mod claims;
pub mod fault;
pub mod faults;
pub mod ledger;
pub mod nemesis;
pub mod node_fault;
pub mod schedule;
pub mod select;
pub mod settings;
pub mod shape;
pub mod snapshot;
pub mod stream;
pub mod target;
pub mod target_selector;
pub mod traits;

mod description;
mod disk_faults;
mod file_edits;
mod limit_faults;
mod link_scope;
mod link_selector;
mod moves;
mod outage;
mod outcome;

pub use file_edits::files_needed;
