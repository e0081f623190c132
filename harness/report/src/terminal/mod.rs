//! Text for people: wrapped to the terminal, and printed above a status line that says what a slow command is doing.
//!
//! Invariant: in a pipe, nothing is wrapped or redrawn. There each fact stays on one line, so that `grep` finds it.

mod status;
mod wrap;

use std::io;
use std::os::fd::{AsFd, AsRawFd};

pub(crate) use status::waiting;
pub use status::{Busy, busy, quiet};
pub use wrap::{columns, shorten, wrap};

/// The width of a terminal that does not report its own.
const USUAL_WIDTH: usize = 80;
const WIDTH_MIN: usize = 20;

/// Prints whole lines to standard output, wrapped if that is a terminal.
pub fn print(text: &str) {
    let text = fit(text);
    // The status line takes this lock first too.
    let _stdout = io::stdout().lock();
    status::without_line(|| util::stdout::print(&text));
}

/// Prints a line to standard error, wrapped if that is a terminal. Use it instead of `eprintln!`.
pub fn note(line: &str) {
    note_unwrapped(&(fit_to(&io::stderr(), line) + "\n"));
}

/// Prints a text to standard error, below which the status line comes back. Use it instead of `eprint!`.
pub fn note_unwrapped(text: &str) {
    status::without_line(|| util::stderr::print(text));
}

/// [`note_unwrapped`] for a library that needs a writer.
pub struct StandardError;

impl io::Write for StandardError {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        note_unwrapped(&stores::secrets::mask(&String::from_utf8_lossy(bytes)));
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// A text as [`print`] would print it.
pub fn fit(text: &str) -> String {
    fit_to(&io::stdout(), text)
}

fn fit_to(stream: &impl AsFd, text: &str) -> String {
    // Escapes take room, so they come before the wrapping.
    width(stream).map_or_else(|| text.to_owned(), |width| wrap(&util::printable::escape(text), width))
}

/// The columns of a terminal; `None` for any other stream.
pub fn width(stream: &impl AsFd) -> Option<usize> {
    let mut size = libc::winsize { ws_row: 0, ws_col: 0, ws_xpixel: 0, ws_ypixel: 0 };
    // SAFETY: TIOCGWINSZ fills the structure that it is given and touches nothing else.
    let is_terminal = unsafe { libc::ioctl(stream.as_fd().as_raw_fd(), libc::TIOCGWINSZ, &mut size) } == 0;
    is_terminal.then(|| if size.ws_col == 0 { USUAL_WIDTH } else { usize::from(size.ws_col).max(WIDTH_MIN) })
}
