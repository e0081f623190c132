//! A small replicated key-value store on Raft, whose protocol rules can be switched off one at a time.

mod clock;
pub mod datadir;
mod driver;
pub mod failpoints;
#[cfg(feature = "simulation")]
pub mod fuzz;
pub mod host;
pub mod http;
mod inbox;
pub mod kept;
pub mod machine;
pub mod node;
pub mod offline;
pub mod peers;
pub mod raft;
mod scheduling;
pub mod sessions;
mod shards;
#[cfg(feature = "simulation")]
pub mod sim;
pub mod snapshot;
pub mod store;
mod task;
pub mod tracefile;
pub mod versions;
pub mod wal;
mod writer;
