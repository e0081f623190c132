//! Standard error. Invariant: every message goes through here, so none acts on a terminal or as a command of a CI server.

use std::io::{self, Write};

use crate::{job_log, printable};

/// Prints in one piece. There is no other place to report a failure.
pub fn print(text: &str) {
    let _ = io::stderr().write_all(printable::for_stream(&job_log::escape(text)).as_bytes());
}
