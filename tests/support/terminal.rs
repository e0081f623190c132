//! The program on a pseudo-terminal of 80 columns.

use std::fs::File;
use std::io::Read;
use std::os::fd::{AsFd, AsRawFd, FromRawFd};
use std::os::unix::fs::OpenOptionsExt;
use std::process::{Child, Command, Stdio};

use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use report::terminal::columns;

use super::{DEADLINE, ended};

const WIDTH: usize = 80;

const ERASE: &str = "\r\x1b[2K";

/// A program on a terminal of 80 columns, and all that it has written there.
pub(crate) struct Screen {
    pub(crate) child: Child,
    pub(crate) terminal: File,
    bytes: Vec<u8>,
}

impl Screen {
    pub(crate) fn new(command: Command) -> Self {
        Self::start(command, |_| Stdio::piped())
    }

    /// The program also reads from the terminal, and not from a pipe.
    pub(crate) fn with_keyboard(command: Command) -> Self {
        Self::start(command, Stdio::from)
    }

    fn start(mut command: Command, input: fn(File) -> Stdio) -> Self {
        // Both ends close on exec. Otherwise a child of another test could keep the terminal open.
        let terminal =
            File::options().read(true).write(true).custom_flags(libc::O_NOCTTY).open("/dev/ptmx").unwrap();
        let size = libc::winsize { ws_row: 24, ws_col: WIDTH as u16, ws_xpixel: 0, ws_ypixel: 0 };
        // SAFETY: the calls take numbers and read `size`, and nobody else owns the new descriptor.
        let inner = unsafe {
            assert_eq!(libc::unlockpt(terminal.as_raw_fd()), 0);
            assert_eq!(libc::ioctl(terminal.as_raw_fd(), libc::TIOCSWINSZ, &size), 0);
            let flags = libc::O_RDWR | libc::O_NOCTTY | libc::O_CLOEXEC;
            let inner = libc::ioctl(terminal.as_raw_fd(), libc::TIOCGPTPEER, flags);
            assert!(inner >= 0, "{}", std::io::Error::last_os_error());
            File::from_raw_fd(inner)
        };
        command.stdin(input(inner.try_clone().unwrap()));
        command.env_remove("CI").env("TERM", "xterm").stdout(inner.try_clone().unwrap()).stderr(inner);
        Self { child: command.spawn().unwrap(), terminal, bytes: Vec::new() }
    }

    fn text(&self) -> String {
        String::from_utf8_lossy(&self.bytes).replace("\r\n", "\n")
    }

    /// Reads until the program has written this text.
    #[track_caller]
    pub(crate) fn wait_for(&mut self, text: &str) {
        while !self.text().contains(text) {
            assert!(self.read(), "the program never wrote {text:?}:\n{}", self.text());
        }
    }

    /// Reads what comes next; false at the end.
    fn read(&mut self) -> bool {
        let waiting = poll(
            &mut [PollFd::new(self.terminal.as_fd(), PollFlags::POLLIN)],
            PollTimeout::try_from(DEADLINE).unwrap(),
        );
        assert_eq!(waiting, Ok(1), "silence after {:?}", self.text());
        let mut bytes = [0; 4096];
        // A terminal without a process ends with an error.
        let count = self.terminal.read(&mut bytes).unwrap_or(0);
        self.bytes.extend(&bytes[..count]);
        count > 0
    }

    /// Waits for the exit code. Returns the lines that stay, and the status lines that were erased.
    #[track_caller]
    pub(crate) fn exits(mut self, code: i32) -> (String, String) {
        while self.read() {}
        let text = self.text();
        assert_eq!(ended(&mut self.child).code(), Some(code), "{text}");
        let rows = text.split('\n').map(|row| row.rsplit_once(ERASE).unwrap_or(("", row)));
        let (erased, staying): (Vec<&str>, Vec<&str>) = rows.unzip();
        let staying = staying.join("\n");
        let erased = erased.join("\n").replace(ERASE, "\n");
        assert_fits(&staying);
        assert_fits(&erased);
        (staying, erased)
    }
}

/// Only a path or a command may be longer, on a line of its own.
#[track_caller]
pub(crate) fn assert_fits(text: &str) {
    for line in text.lines().filter(|line| columns(line) > WIDTH).map(str::trim_start) {
        assert!(line.starts_with("raftcheck ") || !line.contains(' '), "too long: {line}\n{text}");
    }
}
