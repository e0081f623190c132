//! `timed.log` of a node: each line that it has printed with the time of its arrival, and what happened to it between them.
//!
//! A line is `SECONDS NODE KIND TEXT`, so `sort -n nodes/*/timed.log` merges all nodes.
//! Invariant: this is a stored format. A reader passes over kinds that it does not know. A failed write never ends a run.

use std::fmt::Display;
use std::fs::{File, OpenOptions};
use std::io::{self, Write};
use std::path::Path;
use std::time::{Duration, Instant};

use crate::system::NodeId;

/// The name of the file in the directory of a node.
pub const TIMED_LOG: &str = "timed.log";
/// Of a longer line only the beginning is kept. The node's own log has all of it.
const TEXT_BYTES_MAX: usize = 4096;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum LineKind {
    /// A line of the standard output.
    Out,
    /// A line of the standard error.
    Err,
    /// A line of a log file.
    File,
    Start,
    /// The node has exited. The text says how.
    End,
    /// One of the last crash points that the node reached before it exited, at the time when it did.
    Point,
    /// One thing that a power failure has lost.
    Lost,
    /// The run is over, and the harness stops the node.
    Over,
}

impl LineKind {
    const ALL: [Self; 8] =
        [Self::Out, Self::Err, Self::File, Self::Start, Self::End, Self::Point, Self::Lost, Self::Over];

    pub fn word(self) -> &'static str {
        ["out", "err", "file", "start", "end", "point", "lost", "over"][self as usize]
    }

    /// Whether the node itself has printed it.
    pub fn is_printed(self) -> bool {
        matches!(self, Self::Out | Self::Err | Self::File)
    }
}

/// Why the process of a node is gone, as a line of the kind [`LineKind::End`] records it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExitCause {
    /// The harness sent SIGKILL.
    Killed,
    /// The harness asked it to stop.
    Stopped,
    /// The harness sent no signal.
    Unrequested,
}

impl ExitCause {
    const ALL: [Self; 3] = [Self::Killed, Self::Stopped, Self::Unrequested];

    fn words(self) -> &'static str {
        match self {
            Self::Killed => "killed",
            Self::Stopped => "stopped",
            Self::Unrequested => "by itself",
        }
    }

    /// The text of the line.
    pub(crate) fn text(self, status: impl Display) -> String {
        match self {
            Self::Killed => self.words().to_owned(),
            Self::Stopped | Self::Unrequested => format!("{}, {status}", self.words()),
        }
    }

    /// Reads the text of such a line.
    pub fn parse(text: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|cause| text.starts_with(cause.words()))
    }
}

/// The time in nanoseconds, the kind and the text of a line without its line feed.
pub fn parse(line: &[u8]) -> Option<(u64, LineKind, &[u8])> {
    let mut parts = line.trim_ascii_start().splitn(4, |byte| *byte == b' ');
    let (seconds, micros) = std::str::from_utf8(parts.next()?).ok()?.split_once('.')?;
    let micros = seconds.parse::<u64>().ok()?.checked_mul(1_000_000)?.checked_add(micros.parse().ok()?)?;
    let word = parts.nth(1)?;
    let kind = LineKind::ALL.into_iter().find(|kind| kind.word().as_bytes() == word)?;
    Some((micros.checked_mul(1000)?, kind, parts.next().unwrap_or_default()))
}

#[derive(Debug)]
pub(crate) struct TimedLog {
    file: File,
    node: NodeId,
    origin: Instant,
    speed: u32,
}

impl TimedLog {
    /// Creates a log whose times count from `origin`, and run `speed` times as fast as wall-clock time.
    pub(crate) fn create(path: &Path, node: NodeId, origin: Instant, speed: u32) -> io::Result<Self> {
        let file = OpenOptions::new().create(true).append(true).open(path)?;
        Ok(Self { file, node, origin, speed })
    }

    pub(crate) fn write<T: AsRef<[u8]>>(&mut self, at: Instant, kind: LineKind, lines: &[T]) {
        if lines.is_empty() {
            return;
        }
        let since: Duration = at.saturating_duration_since(self.origin) * self.speed;
        let head =
            format!("{:4}.{:06} {} {} ", since.as_secs(), since.subsec_micros(), self.node, kind.word());
        let mut bytes = Vec::new();
        for line in lines.iter().map(AsRef::as_ref) {
            bytes.extend(head.as_bytes());
            // The name of a file may hold a line feed.
            let text = line.iter().take(TEXT_BYTES_MAX);
            bytes.extend(text.map(|byte| if *byte == b'\n' { b' ' } else { *byte }));
            bytes.push(b'\n');
        }
        if let Err(error) = self.file.write_all(&bytes) {
            tracing::debug!("lines are missing in {TIMED_LOG} of {}: {error}", self.node);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cause_of_an_exit_is_read_as_it_was_written() {
        let texts = ExitCause::ALL.map(|cause| cause.text("exit status: 1"));
        assert_eq!(texts, ["killed", "stopped, exit status: 1", "by itself, exit status: 1"]);
        assert_eq!(texts.map(|text| ExitCause::parse(&text)), ExitCause::ALL.map(Some));
    }

    #[test]
    fn a_line_is_read_as_it_was_written() {
        let directory = tempfile::tempdir().unwrap();
        let origin = Instant::now();
        let path = directory.path().join(TIMED_LOG);
        let mut log = TimedLog::create(&path, NodeId(2), origin, 2).unwrap();
        log.write(origin + Duration::from_millis(750), LineKind::Err, &[&b"  at \xff"[..], b""]);
        log.write(origin, LineKind::Lost, &["create a\nb"]);
        let bytes = std::fs::read(&path).unwrap();
        assert!(bytes.starts_with(b"   1.500000 n2 err   at"));
        assert_eq!(
            bytes.split(|byte| *byte == b'\n').filter_map(parse).collect::<Vec<_>>(),
            [
                (1_500_000_000, LineKind::Err, &b"  at \xff"[..]),
                (1_500_000_000, LineKind::Err, b""),
                (0, LineKind::Lost, b"create a b")
            ]
        );
        assert_eq!(parse(b"1.000000 n1 later text"), None);
        assert_eq!(parse(b"99999999999999999.000000 n1 out text"), None);
    }
}
