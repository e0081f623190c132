//! Which failures of a node follow a line about EINTR.
//!
//! Invariant: such a line explains a failure only if the node has printed it since the same start.

use std::collections::BTreeSet;

use crate::bytes::contains;

/// The name of the error, and its text as C and Go write it.
const EINTR: [&str; 3] = ["EINTR", "Interrupted system call", "interrupted system call"];

/// The starts of one host after which it has logged EINTR, and those after which a process has failed.
#[derive(Debug, Default)]
pub(super) struct EintrLog {
    logged: BTreeSet<u64>,
    failed: BTreeSet<u64>,
}

impl EintrLog {
    pub(super) fn note_line(&mut self, start: u64, line: &[u8]) {
        if EINTR.iter().any(|text| contains(line, text.as_bytes())) {
            self.logged.insert(start);
        }
    }

    pub(super) fn note_failure(&mut self, start: u64) {
        self.failed.insert(start);
    }

    pub(super) fn was_logged(&self) -> bool {
        !self.logged.is_empty()
    }

    pub(super) fn explains_all_failures(&self) -> bool {
        self.failed.is_subset(&self.logged)
    }
}
