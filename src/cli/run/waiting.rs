//! Shows on a terminal that something slow goes on, and for how long.
//!
//! Invariant: quick work shows nothing, and the line is gone when the work is.

use std::io::{self, IsTerminal, Write};
use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

const EVERY: Duration = Duration::from_secs(1);
/// The most characters of the text, so that the line fits 80 columns.
const TEXT_MAX: usize = 70;

/// Counts the seconds while it lives.
pub(in crate::cli) struct Waiting(Option<(Sender<()>, JoinHandle<()>)>);

impl Waiting {
    pub(in crate::cli) fn for_the(work: String) -> Self {
        let (sender, ended) = channel();
        let count = move || {
            let (begun, is_terminal) = (Instant::now(), io::stderr().is_terminal());
            let mut is_shown = false;
            while ended.recv_timeout(EVERY) == Err(RecvTimeoutError::Timeout) {
                // The cursor stays at the start, so a note of the work replaces the line. A log gets one line.
                let _ = match (is_terminal, is_shown) {
                    (true, _) => {
                        write!(io::stderr(), "\x1b[2K{work:.TEXT_MAX$} {} s\r", begun.elapsed().as_secs())
                    }
                    (false, false) => writeln!(io::stderr(), "note: {work}"),
                    (false, true) => Ok(()),
                };
                is_shown = true;
            }
            if is_shown && is_terminal {
                let _ = write!(io::stderr(), "\x1b[2K");
            }
        };
        Self(Some((sender, std::thread::spawn(count))))
    }
}

impl Drop for Waiting {
    fn drop(&mut self) {
        if let Some((sender, thread)) = self.0.take() {
            drop(sender);
            let _ = thread.join();
        }
    }
}
