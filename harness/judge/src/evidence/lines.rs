//! The lines of a small file, one at a time. They stop at the first one that cannot be read.

use std::fs::File;
use std::io::{BufRead, BufReader};
use std::path::Path;

/// The lines of `path`, with their line feeds; none if there is no such file.
pub(crate) fn lines(path: &Path) -> impl Iterator<Item = Vec<u8>> + use<> {
    let mut reader = File::open(path).ok().map(BufReader::new);
    std::iter::from_fn(move || {
        let mut line = Vec::new();
        match reader.as_mut()?.read_until(b'\n', &mut line) {
            Ok(0) | Err(_) => None,
            Ok(_) => Some(line),
        }
    })
}
