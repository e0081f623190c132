//! The workloads, which choose the calls of the clients.
//!
//! A [`Workload`] is asked for the next step of one client at a time and given the outcome of every call; a caller drives
//! it. Invariant: this crate performs no IO and knows no clock and no async runtime. What a client draws depends on the
//! seed, the client's number and its own earlier draws alone, so that another client, another fault or another machine
//! never shifts it. Deliberately absent: any judgement of the answers (that is the `checker` crate) and retries (a call is
//! made once; whether it took effect is the history's question).
//!
//! One kind of workload is one file in [`kinds`] and one line in [`registry`].

#![forbid(unsafe_code)]

mod draw;
mod keys;
pub mod kinds;
mod mixed;
mod own_keys;
mod settings;
mod sizes;
mod step;
#[cfg(test)]
mod testing;
mod values;
mod write_once;

pub use kinds::{AfterRestore, WorkloadKind, find, registry};
pub use mixed::{Mixed, further_kinds, judged_by, owner, takes_further_kinds};
pub use own_keys::OWN_KEYS;
pub use step::{Context, Step, Workload, is_write};
pub use values::CLIENTS_MAX;
