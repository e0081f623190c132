//! The status line: the last line of the terminal says what goes on, and moves while nothing else does.
//!
//! A file, a pipe or a CI job cannot take a line back. It gets the same text as an ordinary line, at long intervals.
//!
//! Phases nest, and the line shows the latest one. A process has one terminal, so this is a global.
//! Invariant: the line is gone before anything else is printed, and when the last phase ends. It never takes two rows.

use std::io::{self, IsTerminal, Write as _};
use std::sync::{LazyLock, Once};
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};
use util::printable::escape;

use super::{columns, shorten, width};

/// A command that is over sooner shows no line.
const SHOW_AFTER: Duration = Duration::from_millis(500);
const FRAME: Duration = Duration::from_millis(200);
const SPINNER: [char; 4] = ['|', '/', '-', '\\'];
/// The columns of the spinner, of the gap behind it, and the last one, in which some terminals begin a new row.
const MARGIN: usize = 3;
/// A log gets its first line early, so that a slow start does not look like a hang.
const FIRST_LOG_AFTER: Duration = Duration::from_secs(10);
const LOG_INTERVAL: Duration = Duration::from_secs(30);
/// The columns of a line in a log.
const LOG_ROOM: usize = 160;
const ERASE: &str = "\r\x1b[2K";

/// Whether standard error can redraw a line. Otherwise it is a log.
static CAN_REDRAW: LazyLock<bool> = LazyLock::new(|| {
    let is_dumb = std::env::var_os("TERM").is_some_and(|term| term == "dumb");
    io::stderr().is_terminal() && !is_dumb && std::env::var_os("CI").is_none()
});
static STATUS: Mutex<Status> = Mutex::new(Status { phases: Vec::new(), next_id: 0, is_drawn: false });

struct Status {
    phases: Vec<Phase>,
    next_id: u64,
    is_drawn: bool,
}

struct Phase {
    id: u64,
    begun: Instant,
    text: Text,
}

enum Text {
    /// The seconds since the phase began follow it.
    Timed(String),
    Whole(String),
    /// Like `Timed`, but there is no progress to log.
    Waiting(String),
    Hidden,
}

/// A phase that the status line shows until this is dropped.
#[must_use = "the phase ends when this is dropped"]
pub struct Busy(u64);

/// Names a phase that may be slow: "measuring the failover". The first call starts a thread, so a process that
/// will enter a sandbox must not call it.
pub fn busy(what: &str) -> Busy {
    start_showing();
    begin(Text::Timed(what.to_owned()))
}

/// Like [`busy`], for a phase that only the user can end. A log does not get it.
pub(crate) fn waiting(what: &str) -> Busy {
    start_showing();
    begin(Text::Waiting(what.to_owned()))
}

/// Hides the status line, while a prompt or another program has the terminal.
pub fn quiet() -> Busy {
    let hidden = begin(Text::Hidden);
    // What `draw` has left there must not erase a prompt later.
    util::stdout::note(io::stdout().flush());
    hidden
}

fn begin(text: Text) -> Busy {
    let mut status = status();
    if matches!(text, Text::Hidden) {
        status.erase();
    }
    let id = status.next_id;
    status.next_id += 1;
    status.phases.push(Phase { id, begun: Instant::now(), text });
    Busy(id)
}

impl Busy {
    /// Shows this line instead of the name and the seconds of the phase.
    pub fn show(&self, line: &str) {
        if let Some(phase) = status().phases.iter_mut().find(|phase| phase.id == self.0) {
            phase.text = Text::Whole(line.to_owned());
        }
    }

    /// The columns that [`Busy::show`] has. A longer line is cut.
    pub fn room(&self) -> usize {
        room()
    }
}

impl Drop for Busy {
    fn drop(&mut self) {
        let mut status = status();
        status.phases.retain(|phase| phase.id != self.0);
        if status.phases.is_empty() {
            status.erase();
        }
    }
}

/// Erases the line, and keeps it away while `print` runs.
pub(super) fn without_line<T>(print: impl FnOnce() -> T) -> T {
    let mut status = status();
    status.erase();
    print()
}

fn status() -> MutexGuard<'static, Status> {
    STATUS.lock()
}

fn room() -> usize {
    width(&io::stderr()).filter(|_| *CAN_REDRAW).map_or(LOG_ROOM, |width| width - MARGIN)
}

impl Status {
    fn erase(&mut self) {
        if std::mem::take(&mut self.is_drawn) {
            let _ = io::stderr().write_all(ERASE.as_bytes());
        }
    }

    fn line(&self, room: usize) -> Option<String> {
        self.phases.first().filter(|first| first.begun.elapsed() >= SHOW_AFTER)?;
        let phase = self.phases.last()?;
        match &phase.text {
            Text::Waiting(_) if !*CAN_REDRAW => None,
            Text::Timed(what) | Text::Waiting(what) => {
                let seconds = format!("  {} s", phase.begun.elapsed().as_secs());
                Some(shorten(&escape(what), room.saturating_sub(columns(&seconds))) + &seconds)
            }
            Text::Whole(line) => Some(shorten(&escape(line), room)),
            Text::Hidden => None,
        }
    }
}

fn start_showing() {
    static THREAD: Once = Once::new();
    THREAD.call_once(|| spawn(if *CAN_REDRAW { keep_drawing } else { keep_logging }));
}

fn keep_drawing() {
    for spinner in SPINNER.into_iter().cycle() {
        std::thread::sleep(FRAME);
        draw(spinner);
    }
}

/// The intervals belong to the process and not to a phase, so a series of short phases is logged too.
fn keep_logging() {
    let begun = Instant::now();
    std::thread::sleep(FIRST_LOG_AFTER);
    loop {
        let status = status();
        let line = status.line(LOG_ROOM);
        if let Some(line) = &line {
            let seconds = begun.elapsed().as_secs();
            util::stderr::print(&format!("[{:02}:{:02}] {line}\n", seconds / 60, seconds % 60));
        }
        drop(status);
        std::thread::sleep(if line.is_some() { LOG_INTERVAL } else { SHOW_AFTER });
    }
}

/// Starts a thread that blocks all signals, so they reach the thread that waits for them.
fn spawn(forever: fn()) {
    // SAFETY: both sets are plain data on this stack, and the mask of this thread is restored before the block ends.
    unsafe {
        let mut all = std::mem::zeroed();
        let mut before = std::mem::zeroed();
        libc::sigfillset(&mut all);
        libc::pthread_sigmask(libc::SIG_SETMASK, &all, &mut before);
        // A command does its work without the line too.
        let _ = std::thread::Builder::new().name("status line".to_owned()).spawn(forever);
        libc::pthread_sigmask(libc::SIG_SETMASK, &before, std::ptr::null_mut());
    }
}

fn draw(spinner: char) {
    let mut stdout = io::stdout().lock();
    let mut status = status();
    let Some(line) = status.line(room()) else { return };
    if is_in_background() {
        return;
    }
    let _ = io::stderr().write_all(format!("{ERASE}{spinner} {line}").as_bytes());
    status.is_drawn = true;
    // Standard output holds this back until its next line is whole. So the next print erases the status line first.
    if stdout.is_terminal() {
        let _ = stdout.write_all(ERASE.as_bytes());
    }
}

/// Whether the terminal belongs to another job of the shell.
fn is_in_background() -> bool {
    // SAFETY: both calls only return a number.
    let (foreground, own) = unsafe { (libc::tcgetpgrp(libc::STDERR_FILENO), libc::getpgrp()) };
    foreground > 0 && foreground != own
}
