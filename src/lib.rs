//! The `raftcheck` command. Its work is done by the crates of `harness/`.
//!
//! `docs/architecture.md` says where things are and what is deliberately absent.

pub mod cli;
pub mod interrupt;
