//! Reads the end of a node's log. A log can have gigabytes, so nobody reads all of it into memory.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::Path;

/// The files of a node's folder that have its output.
pub const FILES: [&str; 2] = ["stdout.log", "stderr.log"];
/// A crash message is looked for in this much of the end of a log.
pub const CRASH_MESSAGE_BYTES: u64 = 4 << 20;

/// The lines that are not empty among the last `bytes_max` bytes of a file. The first one may be cut.
pub fn read(path: &Path, bytes_max: u64) -> io::Result<Vec<String>> {
    let mut file = File::open(path)?;
    file.seek(SeekFrom::Start(file.metadata()?.len().saturating_sub(bytes_max)))?;
    let mut bytes = Vec::new();
    file.take(bytes_max).read_to_end(&mut bytes)?;
    let text = String::from_utf8_lossy(&bytes);
    Ok(text.lines().filter(|line| !line.trim().is_empty()).map(str::to_owned).collect())
}

/// Whether the last output of any node of a run or a trial is about a lack of space.
pub fn mentions_space(directory: &Path) -> bool {
    const BYTES: u64 = 256 << 10;
    let nodes = directory.join("nodes").read_dir().into_iter().flatten().flatten();
    let logs = nodes.flat_map(|node| FILES.map(|name| node.path().join(name)));
    logs.flat_map(|log| read(&log, BYTES).unwrap_or_default()).any(|line| crate::mentions_space(&line))
}
