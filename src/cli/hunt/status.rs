//! The progress of `hunt`, `replay` and `shrink`, on standard error.
//!
//! Invariant: a terminal has one line that lives, with a clock that goes on whatever the command waits for. A log gets only whole lines.

use std::io::IsTerminal;
use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use checker::history::visible;

use crate::hunt::lines;
use crate::hunt::shrink::Listener;

const CLEAR: &str = "\r\x1b[K";
const DRAW_EVERY: Duration = Duration::from_millis(250);
const COLUMNS: usize = 79;

/// The line lives until this is dropped. Make it after [`crate::interrupt::watch`], because it has a thread.
pub(super) struct Status {
    start: Instant,
    /// `None` if nothing is drawn.
    line: Arc<Mutex<Option<String>>>,
    _ends_thread: Sender<()>,
}

/// Prints a line that fits the screen.
pub(super) fn say(text: &str) {
    eprintln!("{}", lines::fit(text));
}

fn lock(line: &Mutex<Option<String>>) -> MutexGuard<'_, Option<String>> {
    line.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Status {
    /// The clock counts from `start`.
    pub(super) fn new(start: Instant, doing: &str) -> Self {
        let is_terminal = std::io::stderr().is_terminal();
        let (line, (sender, ended)) =
            (Arc::new(Mutex::new(is_terminal.then(|| doing.to_owned()))), mpsc::channel());
        if is_terminal {
            let line = Arc::clone(&line);
            std::thread::spawn(move || {
                while ended.recv_timeout(DRAW_EVERY) == Err(RecvTimeoutError::Timeout) {
                    if let Some(line) = &*lock(&line) {
                        // A line that wraps cannot be cleared.
                        let text: String = timed(start, line).chars().take(COLUMNS).collect();
                        eprint!("{CLEAR}\x1b[?7l{text}\x1b[?7h");
                    }
                }
            });
        }
        Self { start, line, _ends_thread: sender }
    }

    pub(super) fn is_live(&self) -> bool {
        lock(&self.line).is_some()
    }
}

fn timed(start: Instant, line: &str) -> String {
    format!("{:>4} s  {}", start.elapsed().as_secs(), visible(line))
}

impl Listener for Status {
    fn tell(&self, line: &str) {
        let live = lock(&self.line);
        eprintln!(
            "{}{}",
            live.as_ref().map_or("", |_| CLEAR),
            lines::wrap(&timed(self.start, line), "      ")
        );
    }

    fn show(&self, line: &str) {
        lock(&self.line).iter_mut().for_each(|shown| line.clone_into(shown));
    }
}

impl Drop for Status {
    fn drop(&mut self) {
        if lock(&self.line).take().is_some() {
            eprint!("{CLEAR}");
        }
    }
}
