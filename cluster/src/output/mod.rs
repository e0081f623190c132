//! The standard output and error of a node. Both are pipes, which the harness copies into `stdout.log` and `stderr.log`.
//!
//! Invariants: what has entered a pipe reaches the reader of the lines, whatever happens to the file; a pipe is emptied at once, so
//! a node waits only if it prints faster than its lines can be judged.

mod cursor;
mod lines;

use std::fs::{self, File, OpenOptions};
use std::io::{self, PipeReader, PipeWriter, Read, Seek, Write};
use std::os::fd::{AsFd, AsRawFd};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use nix::fcntl::{FcntlArg, OFlag, fcntl};
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::stat::{Mode, fchmod};
use parking_lot::{Mutex, MutexGuard};
use stores::secrets::{self, Secrets};

use crate::log_limit::LimitedLog;
use crate::spawn;
pub(crate) use cursor::{Cursor, Growth, Origin, ReadLimit, read_at};
pub(crate) use lines::{Excuse, Line, LineBuffer};

/// How much may wait for the reader of the lines. Beyond that the node waits. If nobody reads the lines, only the file gets the rest.
const UNREAD_BYTES_MAX: usize = 16 << 20;
/// How much may wait for a reader on the event loop of a run. The clients stand still while it works through
/// these lines, and a long pause would look like an outage of the store.
const BACKLOG_BYTES_MAX: usize = 128 << 10;
/// What a node writes to the file itself is read at once, because piped bytes are appended behind it.
const DIRECT_LIMIT: ReadLimit = ReadLimit { batch: 4 << 20, backlog: 4 << 20 };
/// After copying less than this, the copier pauses, so that a node does not wake it for each line.
const BATCH_BYTES: usize = 4 << 10;
const BATCH_PAUSE: Duration = Duration::from_micros(500);
/// A longer line is masked in pieces.
const HELD_BYTES_MAX: usize = 4 << 20;

/// The two streams of one host, over all its starts.
#[derive(Clone, Debug)]
pub struct NodeOutput([Arc<Mutex<Stream>>; 2]);

/// What has come on one stream since the last reading.
#[derive(Debug, Default)]
pub(crate) struct Arrived {
    pub(crate) piped: Vec<u8>,
    /// What the node has written to the file itself, which lies in its working directory.
    pub(crate) direct: Vec<Growth>,
    /// How many bytes of that kind came too fast.
    pub(crate) skipped: u64,
}

#[derive(Debug)]
struct Stream {
    path: PathBuf,
    /// The pipe of the latest start, until that has exited.
    pipe: Option<Arc<PipeReader>>,
    file: Option<File>,
    /// The end of the known part of the file.
    cursor: Cursor,
    limit: LimitedLog,
    /// The beginning of a line, which waits for its rest because a secret may span both.
    held: Vec<u8>,
    is_line_open: bool,
    unread: Arrived,
    has_reader: bool,
    /// The node has to wait while this many bytes are unread.
    backlog_max: usize,
}

impl NodeOutput {
    pub(crate) fn new(stdout: &Path, stderr: &Path) -> Self {
        Self([stdout, stderr].map(|path| Arc::new(Mutex::new(Stream::new(path)))))
    }

    /// Makes the pipes of a new start, and returns the ends that the node writes to.
    pub(crate) fn open(&self) -> io::Result<[PipeWriter; 2]> {
        self.close();
        let [stdout, stderr] = &self.0;
        Ok([open_pipe(stdout)?, open_pipe(stderr)?])
    }

    /// Brings the files up to date, and returns their lengths.
    pub(crate) fn flush(&self) -> [u64; 2] {
        self.0.each_ref().map(|stream| {
            let mut stream = locked(stream);
            stream.copy();
            stream.cursor.offset()
        })
    }

    /// Copies the rest of a start that has exited. An open line is ended in the file, so that the next start does not continue it.
    pub(crate) fn close(&self) {
        for stream in &self.0 {
            let mut stream = locked(stream);
            stream.copy();
            stream.pipe = None;
            let rest = std::mem::take(&mut stream.held);
            stream.store(&secrets::of_process().mask(&rest));
            if stream.is_line_open {
                stream.store(b"\n");
            }
        }
    }

    /// Keeps each result of [`Self::take`] small. The caller must then call that every few milliseconds.
    pub(crate) fn limit_backlog(&self) {
        self.0.iter().for_each(|stream| locked(stream).backlog_max = BACKLOG_BYTES_MAX);
    }

    /// All that the node has printed since the last call.
    pub(crate) fn take(&self) -> [Arrived; 2] {
        self.0.each_ref().map(|stream| {
            let mut stream = locked(stream);
            stream.has_reader = true;
            stream.copy();
            if !stream.unread.direct.is_empty() {
                // The thread that copies does not notice these writes.
                stream.shorten();
            }
            std::mem::take(&mut stream.unread)
        })
    }

    /// Shortens the files that are too long.
    pub(crate) fn shorten(&self) {
        self.0.iter().for_each(|stream| locked(stream).shorten());
    }
}

fn open_pipe(stream: &Arc<Mutex<Stream>>) -> io::Result<PipeWriter> {
    let (reader, writer) = io::pipe()?;
    fcntl(&reader, FcntlArg::F_SETFL(OFlag::O_NONBLOCK))?;
    // Opening /dev/stdout checks these permissions, and a node may have changed its user.
    fchmod(&writer, Mode::from_bits_truncate(0o666))?;
    let reader = Arc::new(reader);
    let stream = Arc::clone(stream);
    {
        let mut stream = locked(&stream);
        if stream.file.is_none() {
            let file = open_log(&stream.path)?;
            stream.cursor = Cursor::at_end(file.metadata()?.len(), |at, length| read_at(&file, at, length));
            stream.file = Some(file);
        }
        stream.pipe = Some(Arc::clone(&reader));
    }
    spawn::thread("output", move || copy_until_closed(&stream, &reader))?;
    Ok(writer)
}

fn copy_until_closed(stream: &Mutex<Stream>, pipe: &Arc<PipeReader>) {
    loop {
        let mut waited = [PollFd::new(pipe.as_fd(), PollFlags::POLLIN)];
        // After an interruption the pipe is simply empty.
        let _ = poll(&mut waited, PollTimeout::NONE);
        let mut stream = locked(stream);
        if !stream.pipe.as_ref().is_some_and(|current| Arc::ptr_eq(current, pipe)) {
            return;
        }
        let is_backed_up = stream.has_reader && stream.unread.bytes() >= stream.backlog_max;
        let copied = if is_backed_up { 0 } else { stream.copy() };
        if stream.cursor.offset() > stream.limit.bytes() {
            stream.shorten();
        }
        drop(stream);
        // A process that has closed its descriptor can get none back, because /dev/stdout leads through it.
        if waited[0].revents() == Some(PollFlags::POLLHUP) {
            return;
        }
        if copied < BATCH_BYTES {
            std::thread::sleep(BATCH_PAUSE);
        }
    }
}

impl Arrived {
    fn bytes(&self) -> usize {
        self.piped.len() + self.direct.iter().map(|growth| growth.bytes.len()).sum::<usize>()
    }
}

impl Stream {
    fn new(path: &Path) -> Self {
        Self {
            path: path.to_owned(),
            pipe: None,
            file: None,
            cursor: Cursor::default(),
            limit: LimitedLog::new(path.to_owned()),
            held: Vec::new(),
            is_line_open: false,
            unread: Arrived::default(),
            has_reader: false,
            backlog_max: UNREAD_BYTES_MAX,
        }
    }

    /// Empties the pipe, and returns how many bytes it held.
    fn copy(&mut self) -> usize {
        let Some(pipe) = &self.pipe else { return 0 };
        let bytes = read_available(pipe);
        // This runs every few milliseconds for each stream, so both questions share one `stat`.
        let own = self.metadata();
        if let Some(own) = &own {
            self.read_up_to(own.len());
        }
        if !self.is_in_place(own) {
            self.reopen();
        }
        if !bytes.is_empty() {
            self.store_masked(&bytes, secrets::of_process());
            if self.keeps_unread() {
                self.unread.piped.extend(&bytes);
            }
        }
        bytes.len()
    }

    fn keeps_unread(&self) -> bool {
        self.has_reader || self.unread.bytes() < UNREAD_BYTES_MAX
    }

    fn metadata(&self) -> Option<fs::Metadata> {
        self.file.as_ref()?.metadata().ok()
    }

    fn read_direct_writes(&mut self) {
        if let Some(own) = self.metadata() {
            self.read_up_to(own.len());
        }
    }

    fn read_up_to(&mut self, size: u64) {
        let Some(file) = &self.file else { return };
        let growth = self.cursor.advance(size, DIRECT_LIMIT, |at, length| read_at(file, at, length));
        self.unread.skipped += self.cursor.take_skipped();
        if !growth.is_nothing() && self.keeps_unread() {
            self.unread.direct.push(growth);
        }
    }

    /// Restores the file if the node has removed it, and goes on in the node's own file if it has put one there.
    fn reopen(&mut self) {
        // The node may have put a link or a directory there. Then only `timed.log` has the lines.
        let old = std::mem::replace(&mut self.file, open_log(&self.path).ok());
        let known = std::mem::take(&mut self.cursor).offset();
        self.limit = LimitedLog::new(self.path.clone());
        self.read_direct_writes();
        if let Some(old) = old
            && self.cursor.offset() == 0
        {
            self.store(&read_at(&old, 0, known));
        }
    }

    /// Whether the path still leads to the open file, whose metadata is `own`.
    fn is_in_place(&self, own: Option<fs::Metadata>) -> bool {
        own.zip(fs::symlink_metadata(&self.path).ok()).is_some_and(|(own, there)| own.ino() == there.ino())
    }

    fn store_masked(&mut self, bytes: &[u8], secrets: &Secrets) {
        if secrets.longest().is_none() {
            return self.store(bytes);
        }
        self.held.extend(bytes);
        let whole = match bytes.iter().rev().position(|byte| *byte == b'\n') {
            Some(open) => self.held.len() - open,
            None if self.held.len() > HELD_BYTES_MAX => self.held.len(),
            None => return,
        };
        let rest = self.held.split_off(whole);
        let lines = std::mem::replace(&mut self.held, rest);
        self.store(&secrets.mask(&lines));
    }

    /// Appends to the file. A full disk loses no line for the checks.
    fn store(&mut self, bytes: &[u8]) {
        let (Some(mut file), Some(last)) = (self.file.as_ref(), bytes.last()) else { return };
        self.is_line_open = *last != b'\n';
        match file.write_all(bytes).and_then(|()| file.stream_position()) {
            Ok(end) => {
                // The node may have appended a moment earlier.
                let start = end.saturating_sub(bytes.len() as u64);
                if start != self.cursor.offset() {
                    self.read_up_to(start);
                }
                self.cursor.pass(bytes);
            }
            Err(error) => {
                tracing::debug!("lines are missing in {}: {error}", self.path.display());
                self.move_to_end();
            }
        }
    }

    fn shorten(&mut self) {
        if !self.is_in_place(self.metadata()) || !self.limit.is_too_long() {
            return;
        }
        self.read_direct_writes();
        if let Err(error) = self.limit.shorten() {
            tracing::warn!("{} cannot be shortened: {error}", self.path.display());
        }
        self.move_to_end();
    }

    fn move_to_end(&mut self) {
        if let Some(file) = &self.file
            && let Ok(found) = file.metadata()
        {
            self.cursor = Cursor::at_end(found.len(), |at, length| read_at(file, at, length));
        }
    }
}

fn open_log(path: &Path) -> io::Result<File> {
    let flags = libc::O_NOFOLLOW | libc::O_NONBLOCK;
    let file = OpenOptions::new().read(true).append(true).create(true).custom_flags(flags).open(path)?;
    if !file.metadata()?.is_file() {
        return Err(io::Error::other(format!("{} is not a regular file", path.display())));
    }
    Ok(file)
}

/// What the pipe holds at this moment, and no more: a node may never stop printing.
fn read_available(mut pipe: &PipeReader) -> Vec<u8> {
    let mut count: libc::c_int = 0;
    // SAFETY: FIONREAD writes one int. If it fails, the count stays 0.
    unsafe { libc::ioctl(pipe.as_raw_fd(), libc::FIONREAD, &raw mut count) };
    let mut bytes = vec![0; usize::try_from(count).unwrap_or(0)];
    if !bytes.is_empty() {
        let length = pipe.read(&mut bytes).unwrap_or(0);
        bytes.truncate(length);
    }
    bytes
}

fn locked(stream: &Mutex<Stream>) -> MutexGuard<'_, Stream> {
    stream.lock()
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    /// Runs a script as a start of a node.
    fn start(output: &NodeOutput, directory: &Path, script: &str) {
        let [stdout, stderr] = output.open().unwrap();
        let mut command = Command::new("sh");
        command.args(["-c", script]).current_dir(directory).stdout(stdout).stderr(stderr);
        assert!(command.status().unwrap().success());
        output.close();
    }

    fn output_in(directory: &Path) -> NodeOutput {
        NodeOutput::new(&directory.join("stdout.log"), &directory.join("stderr.log"))
    }

    #[test]
    fn nothing_that_a_node_does_erases_what_it_has_printed() {
        for erase in [
            ": >/dev/stdout",
            ": >/proc/self/fd/1",
            ": >stdout.log",
            "rm stdout.log",
            "ln -sf /dev/null stdout.log",
        ] {
            let directory = tempfile::tempdir().unwrap();
            let output = output_in(directory.path());
            start(&output, directory.path(), &format!("echo one; {erase}; echo two >/dev/stdout"));
            assert_eq!(output.take()[0].piped, b"one\ntwo\n", "{erase}");
        }
    }

    #[test]
    fn the_file_has_each_start_on_lines_of_its_own_and_comes_back_after_its_removal() {
        let directory = tempfile::tempdir().unwrap();
        let output = output_in(directory.path());
        start(&output, directory.path(), "printf cut >&2");
        start(&output, directory.path(), "rm stderr.log; echo next >&2");
        assert_eq!(fs::read_to_string(directory.path().join("stderr.log")).unwrap(), "cut\nnext\n");
    }

    #[test]
    fn what_a_node_writes_to_the_file_itself_is_read_too() {
        let directory = tempfile::tempdir().unwrap();
        let output = output_in(directory.path());
        start(&output, directory.path(), "echo piped");
        start(&output, directory.path(), "echo longer than before >stdout.log");
        let [Arrived { piped, direct, .. }, _] = output.take();
        let direct: Vec<u8> = direct.into_iter().flat_map(|growth| growth.bytes).collect();
        assert_eq!((&piped[..], &direct[..]), (&b"piped\n"[..], &b"longer than before\n"[..]));
    }

    #[test]
    fn a_secret_that_arrives_in_two_pieces_never_reaches_the_file() {
        let directory = tempfile::tempdir().unwrap();
        let output = output_in(directory.path());
        let _pipes = output.open().unwrap();
        let secrets = Secrets::new(&[("sesame".to_owned(), "***".to_owned())].into());
        for (piece, file) in [("one\nopen ses", "one\n"), ("a", "one\n"), ("me\n", "one\nopen ***\n")] {
            locked(&output.0[0]).store_masked(piece.as_bytes(), &secrets);
            assert_eq!(fs::read_to_string(directory.path().join("stdout.log")).unwrap(), file);
        }
    }

    #[test]
    fn the_limit_of_the_file_drops_no_line_for_the_reader() {
        let directory = tempfile::tempdir().unwrap();
        let output = output_in(directory.path());
        locked(&output.0[0]).limit = LimitedLog::with_limit(directory.path().join("stdout.log"), 40_000);
        start(&output, directory.path(), "seq 100000 199999");
        output.shorten();
        assert!(fs::metadata(directory.path().join("stdout.log")).unwrap().len() <= 40_000);
        let [Arrived { piped, direct, .. }, _] = output.take();
        assert_eq!((piped.len(), direct.len()), (700_000, 0));
    }
}
