//! Reads a line while news is printed above it. On a terminal you can edit the line, complete words and recall earlier lines.
//!
//! Invariant: the terminal is in raw mode only while a line is read. No byte after the line is taken from the input, so a program
//! that the line starts gets the rest. Reference: termios(3).
//!
//! rustyline cannot serve here. It reads its input through a buffer, and nothing can end its `readline` when the run ends.

use std::io::{self, IsTerminal, Write};
use std::os::fd::AsFd;

use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use report::terminal;

use super::completion;
use super::socket::TICK;

const CLEAR: &str = "\r\x1b[2K";
const ESCAPE: u8 = 0x1b;

#[derive(Default)]
pub(super) struct Editor {
    /// The names of the nodes, for Tab.
    nodes: Vec<String>,
    history: Vec<String>,
    /// How many lines back in the history the shown one is.
    recalled: usize,
    line: Vec<char>,
    cursor: usize,
    /// The bytes of a character or an escape sequence that is not whole yet.
    partial: Vec<u8>,
}

enum Typed {
    More,
    /// Tab has found several words, and they have no more letters in common.
    Choices(Vec<String>),
    Line,
    End,
}

impl Editor {
    pub(super) fn new(nodes: Vec<String>) -> Self {
        Self { nodes, ..Self::default() }
    }

    /// `None` at the end of the input, or when `news` returns `None`.
    pub(super) fn read(&mut self, prompt: &str, news: &mut dyn FnMut() -> Option<String>) -> Option<String> {
        let raw = RawMode::begin();
        let show = |text: &str| {
            if raw.is_some() {
                let _ = write!(io::stderr(), "{CLEAR}{text}");
            }
        };
        (self.recalled, self.cursor) = (0, 0);
        show(prompt);
        loop {
            if !has_input() {
                let text = news().or_else(|| {
                    show("");
                    None
                })?;
                if !text.is_empty() {
                    show("");
                    terminal::note_unwrapped(&text);
                    show(&self.shown(prompt));
                }
                continue;
            }
            let mut byte = [0];
            let typed = match nix::unistd::read(io::stdin(), &mut byte) {
                Ok(1) if raw.is_some() || byte[0] >= b' ' || byte[0] == b'\n' => self.take(byte[0]),
                Ok(1) => self.take(b' '),
                _ if self.line.is_empty() || raw.is_some() => Typed::End,
                _ => Typed::Line,
            };
            match typed {
                Typed::More => show(&self.shown(prompt)),
                Typed::Choices(words) => {
                    show(&terminal::fit(&format!("  {}\n", words.join(" "))));
                    show(&self.shown(prompt));
                }
                Typed::End => {
                    show("");
                    return None;
                }
                Typed::Line => {
                    let line: String = self.line.drain(..).collect();
                    show(&format!("{prompt}{line}\n"));
                    self.history.extend(Some(line.clone()).filter(|line| !line.trim().is_empty()));
                    return Some(line);
                }
            }
        }
    }

    /// The prompt and as much of the line as fits, with the cursor in its place.
    fn shown(&self, prompt: &str) -> String {
        let room =
            terminal::width(&io::stderr()).unwrap_or(usize::MAX).saturating_sub(prompt.len() + 1).max(1);
        let first = self.cursor.saturating_sub(room);
        let part = |end: usize| self.line[first..end.min(self.line.len())].iter().collect::<String>();
        format!("{prompt}{}\r{prompt}{}", part(first.saturating_add(room)), part(self.cursor))
    }

    fn take(&mut self, byte: u8) -> Typed {
        self.partial.push(byte);
        let partial = std::mem::take(&mut self.partial);
        match partial.as_slice() {
            b"\n" | b"\r" => return Typed::Line,
            b"\t" => return self.complete(),
            b"\x04" if self.line.is_empty() => return Typed::End,
            b"\x03" => self.erase(0, self.line.len()),
            b"\x15" => self.erase(0, self.cursor),
            b"\x0b" => self.erase(self.cursor, self.line.len()),
            b"\x7f" | b"\x08" => self.erase(self.cursor.saturating_sub(1), self.cursor),
            b"\x04" | b"\x1b[3~" => self.erase(self.cursor, (self.cursor + 1).min(self.line.len())),
            b"\x17" => {
                let end = self.line[..self.cursor].iter().rposition(|c| *c != ' ').unwrap_or(0);
                self.erase(
                    self.line[..end].iter().rposition(|c| *c == ' ').map_or(0, |at| at + 1),
                    self.cursor,
                );
            }
            b"\x01" | [ESCAPE, _, b'H'] => self.cursor = 0,
            b"\x05" | [ESCAPE, _, b'F'] => self.cursor = self.line.len(),
            [ESCAPE, _, b'D'] => self.cursor = self.cursor.saturating_sub(1),
            [ESCAPE, _, b'C'] => self.cursor = (self.cursor + 1).min(self.line.len()),
            [ESCAPE, _, b'A'] => self.recall((self.recalled + 1).min(self.history.len())),
            [ESCAPE, _, b'B'] => self.recall(self.recalled.saturating_sub(1)),
            [ESCAPE] | [ESCAPE, b'[' | b'O'] | [ESCAPE, b'[', .., b'0'..=b'?'] => self.partial = partial,
            [ESCAPE, ..] => {}
            bytes => match std::str::from_utf8(bytes) {
                Ok(text) => self.insert(text),
                Err(error) if error.error_len().is_none() => self.partial = partial,
                Err(_) => {}
            },
        }
        Typed::More
    }

    /// Extends the word before the cursor as far as all of its completions agree.
    fn complete(&mut self) -> Typed {
        let before: String = self.line[..self.cursor].iter().collect();
        let begun = before.rsplit(' ').next().unwrap_or_default();
        let words = completion::candidates(&before, &self.nodes);
        let (Some(first), Some(last)) = (words.first(), words.last()) else { return Typed::More };
        let common = first.chars().zip(last.chars()).take_while(|(one, other)| one == other);
        let more: String = common.skip(begun.chars().count()).map(|(letter, _)| letter).collect();
        if more.is_empty() && words.len() > 1 {
            return Typed::Choices(words);
        }
        self.insert(&more);
        if words.len() == 1 && !first.ends_with('=') {
            self.insert(" ");
        }
        Typed::More
    }

    fn insert(&mut self, text: &str) {
        for character in text.chars().filter(|character| !character.is_control()) {
            self.line.insert(self.cursor, character);
            self.cursor += 1;
        }
    }

    fn erase(&mut self, from: usize, to: usize) {
        self.line.drain(from..to);
        self.cursor = from;
    }

    fn recall(&mut self, back: usize) {
        let line = self.history.get(self.history.len() - back);
        self.line = line.map(|line| line.chars().collect()).unwrap_or_default();
        (self.recalled, self.cursor) = (back, self.line.len());
    }
}

fn has_input() -> bool {
    let timeout = PollTimeout::try_from(TICK).unwrap_or(PollTimeout::ZERO);
    poll(&mut [PollFd::new(io::stdin().as_fd(), PollFlags::POLLIN)], timeout).is_ok_and(|ready| ready > 0)
}

/// Holds the settings that the terminal gets back.
struct RawMode(libc::termios);

impl RawMode {
    /// `None` without a terminal.
    fn begin() -> Option<Self> {
        if !io::stderr().is_terminal() {
            return None;
        }
        // SAFETY: both calls touch only the structure that they are given, and zeroes are a valid one.
        unsafe {
            let mut before: libc::termios = std::mem::zeroed();
            if libc::tcgetattr(libc::STDIN_FILENO, &mut before) != 0 {
                return None;
            }
            let mut raw = before;
            raw.c_lflag &= !(libc::ICANON | libc::ECHO | libc::ISIG);
            (raw.c_cc[libc::VMIN], raw.c_cc[libc::VTIME]) = (1, 0);
            (libc::tcsetattr(libc::STDIN_FILENO, libc::TCSANOW, &raw) == 0).then(|| Self(before))
        }
    }
}

impl Drop for RawMode {
    fn drop(&mut self) {
        // SAFETY: it only reads the settings that `tcgetattr` gave.
        unsafe { libc::tcsetattr(libc::STDIN_FILENO, libc::TCSANOW, &self.0) };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_edit_the_line() {
        for (keys, line) in [
            ("kil n1\x1b[D\x1b[D\x1b[Dl", "kill n1"),
            ("put 钥 12\x7f", "put 钥 1"),
            ("kill n1 \x17n2", "kill n2"),
            ("x\x03\x1b[A\x1b[A\x1b[A\x1b[B", "heal"),
            ("ab\x01\x1b[3~\x1b[1;5C\x7f", "b"),
            ("iso\tl\t", "isolate leader "),
            ("get 钥 \t\t", "get 钥 at=leader "),
            ("hold-m\t", "hold-messages "),
            ("rele\t", "release"),
        ] {
            let mut editor =
                Editor { history: vec!["status".to_owned(), "heal".to_owned()], ..Editor::default() };
            for byte in keys.bytes() {
                editor.take(byte);
            }
            assert_eq!(editor.line.iter().collect::<String>(), line, "{keys:?}");
        }
    }
}
