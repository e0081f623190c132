//! Runs the program of a node from a container image, without a daemon and without root.
//!
//! An image is verified and unpacked once, into the user's cache. Each start of a node gets a new writable layer over it, as a new
//! container does.
//! Invariant: nothing in an image can make raftcheck write outside of that cache and the run directory. Deliberately absent:
//! registries, extended attributes, and more than one user id in a container.

#![forbid(unsafe_code)]

mod cache;
mod compression;
mod digest;
mod enter;
mod error;
mod layer;
mod layout;
mod mounts;
mod paths;
mod spec;
#[cfg(test)]
mod tests;
mod user;
mod volumes;

pub use cache::{files, place, stop_signal, unpack};
pub use enter::enter;
pub use error::UnpackError;

/// The files of an unpacked image, and its configuration.
const ROOT: &str = "root";
const CONFIG: &str = "config.json";
