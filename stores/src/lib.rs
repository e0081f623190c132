//! The interface of a replicated store, and the stores that raftcheck can run.
//!
//! The seam is [`system::System`]: how a node is started, how a client speaks to it, what it says of itself and what it can
//! be asked for. Invariant: nothing here knows the sandbox that the nodes live in, or a fault.

pub mod action;
pub mod application;
pub mod assertion_files;
pub mod client;
pub mod described;
mod drivers;
pub mod edit;
pub mod environment;
pub mod error;
pub mod facts;
pub mod ids;
pub mod intern;
pub mod isolation;
pub mod logs;
pub mod messages;
pub mod node_directory;
mod observability;
pub mod obstacle;
pub mod order;
pub mod orphans;
pub mod printed;
pub mod raftkv;
pub mod registry;
pub mod repair;
pub mod roles;
pub mod rules;
pub mod search;
pub mod secrets;
pub mod stop;
pub mod storage;
pub mod system;
pub mod version;
pub mod view;

use std::sync::Arc;

use described::Description;
use registry::{SystemKind, SystemOptions};
use system::System;

/// Makes the store that a plan names: by its description if it has one, and else by its entry among `kinds`.
pub fn build(
    kinds: &[SystemKind],
    name: &str,
    description: Option<Description>,
    options: &SystemOptions,
) -> Result<Arc<dyn System>, String> {
    match (description, kinds.iter().find(|kind| kind.name == name)) {
        (Some(description), _) => described::build(description, options),
        (None, Some(kind)) => (kind.build)(options),
        (None, None) => Err(format!("no system is called {name}")),
    }
}

/// The store files that come with raftcheck, and their programs: names and texts, sorted by name.
pub static FILES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/files.rs"));
