//! Standard output, and whether all of it arrived.
//!
//! Invariant: output that is lost makes the command fail in the end, with a message. A reader that has seen enough and closes
//! its pipe loses nothing. Everything that a command prints goes through here.

use std::io::{self, ErrorKind, Write};

use parking_lot::Mutex;

/// The first write that failed.
static LOST: Mutex<Option<io::Error>> = Mutex::new(None);

/// Prints in one piece. The text may quote a store, so nothing in it acts on a terminal or as a command of a CI server.
pub fn print(text: &str) {
    print_workflow_commands(&crate::job_log::escape(text));
}

/// Prints commands for a CI server, such as annotations.
pub fn print_workflow_commands(text: &str) {
    note(io::stdout().lock().write_all(crate::printable::for_stream(text).as_bytes()));
}

/// Remembers a failed write to standard output.
pub fn note(written: io::Result<()>) {
    if let Err(error) = written
        && !matches!(error.kind(), ErrorKind::BrokenPipe | ErrorKind::Interrupted)
    {
        LOST.lock().get_or_insert(error);
    }
}

/// Writes out what is left, and returns whether anything was lost since the start.
pub fn finish() -> io::Result<()> {
    note(io::stdout().lock().flush());
    LOST.lock().take().map_or(Ok(()), Err)
}
