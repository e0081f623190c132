//! `timed.log` of a node: each line that it has printed with the time of its arrival, and what happened to it between them.
//!
//! A line is `SECONDS NODE KIND TEXT`, so `sort -n nodes/*/timed.log` merges all nodes.
//! Invariant: this is a stored format, and so are the texts of an [`ExitCause`] and a [`Loss`]. A reader passes over kinds that it does not know. A failed write never ends a run.

use std::fmt::{self, Display};
use std::fs::{File, OpenOptions};
use std::io::{self, Write};
use std::path::Path;
use std::time::{Duration, Instant};

use stores::secrets;
use stores::system::NodeId;

/// The name of the file in the directory of a node.
pub const TIMED_LOG: &str = "timed.log";
/// Of a longer line only the beginning is kept. The node's own log has all of it.
const TEXT_BYTES_MAX: usize = 4096;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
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

    /// The status in the text of such a line, if it has one.
    pub fn status(text: &str) -> Option<&str> {
        text.strip_prefix(Self::parse(text)?.words())?.strip_prefix(", ")
    }
}

/// One thing that a power failure has lost, as a line of the kind [`LineKind::Lost`] records it. The paths are relative to the disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Loss<'a> {
    Create(&'a str),
    Remove(&'a str),
    Rename {
        from: &'a str,
        to: &'a str,
    },
    Exchange(&'a str, &'a str),
    /// All the content of a file.
    Content {
        path: &'a str,
        bytes: u64,
    },
    /// A range of a file. `end` is its new size, if the file has become shorter.
    Bytes {
        path: &'a str,
        from: u64,
        to: u64,
        end: Option<u64>,
    },
    /// The truncation of a file.
    Cut {
        path: &'a str,
        from: u64,
        to: u64,
    },
}

impl Display for Loss<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Create(path) => write!(f, "create {path}"),
            Self::Remove(path) => write!(f, "remove {path}"),
            Self::Rename { from, to } => write!(f, "rename {from} -> {to}"),
            Self::Exchange(one, other) => write!(f, "exchange {one} and {other}"),
            Self::Content { path, bytes } => write!(f, "all {bytes} bytes of {path}"),
            Self::Bytes { path, from, to, end: None } => write!(f, "bytes {from}..{to} of {path}"),
            Self::Bytes { path, from, to, end: Some(end) } => {
                write!(f, "bytes {from}..{to} of {path}, which ends at {end}")
            }
            Self::Cut { path, from, to } => write!(f, "the cut of {path} from {from} to {to} bytes"),
        }
    }
}

impl<'a> Loss<'a> {
    /// Reads the text of such a line. `None` if it was cut off, or is of a later release.
    pub fn parse(text: &'a str) -> Option<Self> {
        let (verb, rest) = text.split_once(' ')?;
        Some(match verb {
            "create" => Self::Create(rest),
            "remove" => Self::Remove(rest),
            "rename" => rest.rsplit_once(" -> ").map(|(from, to)| Self::Rename { from, to })?,
            "exchange" => rest.rsplit_once(" and ").map(|(one, other)| Self::Exchange(one, other))?,
            "all" => {
                let (bytes, path) = rest.split_once(" bytes of ")?;
                Self::Content { path, bytes: bytes.parse().ok()? }
            }
            "bytes" => {
                let (range, path) = rest.split_once(" of ")?;
                let (from, to) = range.split_once("..")?;
                let (path, end) = match path.rsplit_once(", which ends at ") {
                    Some((path, end)) => (path, Some(end.parse().ok()?)),
                    None => (path, None),
                };
                Self::Bytes { path, from: from.parse().ok()?, to: to.parse().ok()?, end }
            }
            _ => {
                let (path, sizes) = text.strip_prefix("the cut of ")?.rsplit_once(" from ")?;
                let (from, to) = sizes.strip_suffix(" bytes")?.split_once(" to ")?;
                Self::Cut { path, from: from.parse().ok()?, to: to.parse().ok()? }
            }
        })
    }

    /// The one or two paths that it names.
    pub fn paths(self) -> Vec<&'a str> {
        match self {
            Self::Rename { from: one, to: other } | Self::Exchange(one, other) => vec![one, other],
            Self::Create(path)
            | Self::Remove(path)
            | Self::Content { path, .. }
            | Self::Bytes { path, .. }
            | Self::Cut { path, .. } => vec![path],
        }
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
        for line in lines.iter().map(|line| secrets::of_process().mask(line.as_ref())) {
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
        assert_eq!(
            ["killed", "by itself, signal: 6, x"].map(ExitCause::status),
            [None, Some("signal: 6, x")]
        );
    }

    #[test]
    fn a_loss_is_read_as_it_was_written() {
        for (text, loss) in [
            ("create wal/a b", Loss::Create("wal/a b")),
            ("remove log", Loss::Remove("log")),
            ("rename a.tmp -> a", Loss::Rename { from: "a.tmp", to: "a" }),
            ("exchange a and b", Loss::Exchange("a", "b")),
            ("all 9 bytes of log", Loss::Content { path: "log", bytes: 9 }),
            ("bytes 1..9 of log", Loss::Bytes { path: "log", from: 1, to: 9, end: None }),
            ("bytes 1..9 of log, which ends at 4", Loss::Bytes { path: "log", from: 1, to: 9, end: Some(4) }),
            ("the cut of log from 9 to 4 bytes", Loss::Cut { path: "log", from: 9, to: 4 }),
        ] {
            assert_eq!((loss.to_string().as_str(), Loss::parse(text)), (text, Some(loss)));
        }
        assert_eq!(Loss::parse("bytes 1.."), None);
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

    #[test]
    fn no_line_panics() {
        let samples = [
            "   1.000250 n1 err term 7",
            "  12.500000 n2 end by itself, exit status: 1",
            "   3.000000 n3 lost bytes 0..512 of wal, which ends at 9",
            "   3.000000 n3 lost the cut of wal from 9 to 3 bytes",
        ];
        testkit::mutated::check(&samples, 4000, |line| {
            let text = String::from_utf8_lossy(parse(line).map_or(line, |(.., text)| text));
            ExitCause::status(&text);
            Loss::parse(&text).map(Loss::paths);
        });
    }
}
