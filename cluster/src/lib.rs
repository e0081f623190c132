//! Real node processes in a private network, and the means to break them.
//!
//! Invariant: everything that this crate creates (process, namespace, interface, mount) lives inside the sandbox of
//! the run and dies with it. Knows nothing of suites, faults or verdicts.

#[cfg(not(any(target_arch = "x86_64", target_arch = "aarch64")))]
compile_error!("raftcheck knows the system calls and the registers of x86-64 and ARM64 only");

pub mod bridge;
mod bytes;
mod calls;
pub mod clock;
pub mod cluster;
pub mod code;
pub mod control;
pub mod crash_message;
pub mod data;
pub mod disk;
pub mod host_disks;
pub mod hosts;
pub mod layer;
pub mod limits;
mod links;
pub mod loads;
mod log_limit;
pub mod logs;
pub mod machine;
mod mount_table;
mod netlink;
pub mod network;
mod open_files;
pub mod output;
pub mod path_alias;
pub mod points;
pub mod process;
mod process_state;
mod procfs;
pub mod programs;
pub mod quota;
pub mod running_clock;
pub mod sandbox;
mod seccomp;
mod spawn;
pub mod stalls;
pub mod start;
pub mod switch;
pub mod timed_log;
mod tracer;
pub mod usage;
pub mod written;
