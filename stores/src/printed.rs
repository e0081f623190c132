//! What a program on this host prints: its first and last lines for messages, and the log of client programs.
//!
//! Invariant: a program never waits for its reader, and however much it prints, memory and log stay bounded.
//! Secrets are masked in each line.

use std::collections::VecDeque;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::{Condvar, Mutex, MutexGuard};
use vocabulary::visible;

use crate::secrets;

/// How many bytes all client programs of a run may write to its log.
const LOG_LIMIT: usize = 16 << 20;
/// A longer line is taken in pieces, in bytes.
const LINE_MAX: usize = 4096;
/// How much of a line is masked at once, in bytes. A program may print its whole environment on one line.
const MASKED_MAX: u64 = 1 << 20;
/// How many of the last lines are kept.
const KEPT: usize = 40;

static LOG: Mutex<ClientLog> = Mutex::new(ClientLog { file: None, written: 0, last_ended: None });

/// The log that all client programs of this process share.
struct ClientLog {
    /// The log file, or `None` for the standard error of this process.
    file: Option<File>,
    written: usize,
    /// The output of the last program that exited by itself.
    last_ended: Option<Printed>,
}

impl ClientLog {
    fn write(&mut self, line: &[u8]) {
        if self.written > LOG_LIMIT {
            return;
        }
        self.written += line.len();
        let note = (self.written > LOG_LIMIT).then(|| {
            format!("the client programs have logged {} MiB; the rest is left out\n", LOG_LIMIT >> 20)
        });
        let line = note.as_ref().map_or(line, String::as_bytes);
        // A log that cannot be written must not end a run.
        let _ = match &mut self.file {
            Some(file) => file.write_all(line),
            None => io::stderr().write_all(line),
        };
    }
}

fn log() -> MutexGuard<'static, ClientLog> {
    LOG.lock()
}

/// Sends the standard error of client programs to this file, instead of the standard error of this process.
pub fn log_clients_to(file: File) {
    log().file = Some(file);
}

/// The last lines of the last client program that exited by itself, each after a line feed and indented.
pub fn last_output_of_client() -> String {
    log().last_ended.as_ref().map(|printed| printed.indented(12)).unwrap_or_default()
}

/// The output of a program, which a thread reads until it ends.
#[derive(Clone, Default)]
pub struct Printed(Arc<(Mutex<Lines>, Condvar)>);

#[derive(Default)]
struct Lines {
    first: Option<String>,
    last: VecDeque<String>,
    is_complete: bool,
}

impl Printed {
    /// Begins to read.
    pub fn read(output: impl Read + Send + 'static) -> io::Result<Self> {
        Self::passed_to(output, |_| ())
    }

    /// Like [`Self::read`], for a client program, whose lines also go to the log.
    pub(crate) fn logged(output: impl Read + Send + 'static) -> io::Result<Self> {
        Self::passed_to(output, |line| log().write(line))
    }

    fn passed_to(output: impl Read + Send + 'static, each: fn(&[u8])) -> io::Result<Self> {
        let printed = Self::default();
        let shared = printed.clone();
        std::thread::Builder::new().name("output".to_owned()).spawn(move || {
            let mut output = BufReader::new(output);
            let mut line = Vec::new();
            while output.by_ref().take(MASKED_MAX).read_until(b'\n', &mut line).is_ok_and(|read| read > 0) {
                for piece in secrets::of_process().mask(&line).chunks(LINE_MAX) {
                    each(piece);
                    shared.keep(String::from_utf8_lossy(piece).trim_end());
                }
                line.clear();
            }
            shared.lines().is_complete = true;
            shared.0.1.notify_all();
        })?;
        Ok(printed)
    }

    fn keep(&self, line: &str) {
        if line.is_empty() {
            return;
        }
        let mut lines = self.lines();
        lines.first.get_or_insert_with(|| line.to_owned());
        if lines.last.len() == KEPT {
            lines.last.pop_front();
        }
        lines.last.push_back(line.to_owned());
    }

    fn lines(&self) -> MutexGuard<'_, Lines> {
        self.0.0.lock()
    }

    /// Waits for the end of the output. A process in the background may keep it open, so there is a limit.
    pub fn wait(&self, limit: Duration) {
        self.0.1.wait_while_for(&mut self.lines(), |lines| !lines.is_complete, limit);
    }

    pub(crate) fn is_complete(&self) -> bool {
        self.lines().is_complete
    }

    /// Takes note that this is the output of a client program that has exited by itself.
    pub(crate) fn remember_as_last_output(&self) {
        log().last_ended = Some(self.clone());
    }

    /// The first line that is not empty.
    pub fn first_line(&self) -> Option<String> {
        self.lines().first.clone()
    }

    /// The last lines that are not empty, oldest first.
    pub fn last_lines(&self, count: usize) -> Vec<String> {
        let lines = self.lines();
        lines.last.iter().skip(lines.last.len().saturating_sub(count)).cloned().collect()
    }

    /// The last lines for a message: each after a line feed, and indented.
    pub fn indented(&self, count: usize) -> String {
        let shown = |line: &String| format!("\n    {}", visible(&line.replace('\t', "    ")));
        self.last_lines(count).iter().map(shown).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_and_the_last_lines_are_kept() {
        let text: String = (0..1000).map(|number| format!("\nline {number}\n")).collect();
        let printed = Printed::read(io::Cursor::new(text + "\x1b[2J")).unwrap();
        printed.wait(Duration::from_secs(60));
        assert_eq!(printed.first_line().as_deref(), Some("line 0"));
        assert_eq!(printed.last_lines(9999).len(), KEPT);
        assert_eq!(printed.indented(2), "\n    line 999\n    \\u{1b}[2J");
    }

    #[test]
    fn a_full_log_says_so_once_and_takes_no_more() {
        let (mut reader, writer) = io::pipe().unwrap();
        let file = Some(std::os::fd::OwnedFd::from(writer).into());
        let mut log = ClientLog { file, written: LOG_LIMIT - 5, last_ended: None };
        ["fits\n", "too much\n", "more\n"].iter().for_each(|line| log.write(line.as_bytes()));
        drop(log);
        let mut text = String::new();
        reader.read_to_string(&mut text).unwrap();
        assert_eq!(text, "fits\nthe client programs have logged 16 MiB; the rest is left out\n");
    }
}
