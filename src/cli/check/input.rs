//! Where a history comes from: a file or standard input, looked into before it is read.
//!
//! Invariant: what was looked into is read again, and no more than [`HEAD`] bytes are held for it.

use std::fs::File;
use std::io::{self, Cursor, Read};
use std::path::{Path, PathBuf};

use encoding_rs_io::DecodeReaderBytesBuilder;
use flate2::read::MultiGzDecoder;
use util::exit::Failure;

/// The most bytes that are read to detect the format of a history. Detection needs no more.
const HEAD: u64 = 1 << 20;

/// An opened history.
pub(super) struct HistoryInput {
    /// The name in messages.
    pub(super) name: String,
    /// The first [`HEAD`] bytes at most.
    pub(super) head: Vec<u8>,
    rest: Box<dyn Read + Send>,
}

impl HistoryInput {
    /// Opens a file, or standard input if it is called `-`. A failure names it.
    pub(super) fn open(file: &Path) -> Result<HistoryInput, Failure> {
        let name = name(file);
        let is_stdin = file.as_os_str() == "-";
        let open = || -> io::Result<(Vec<u8>, Box<dyn Read + Send>)> {
            let bytes = unpacked(if is_stdin { Box::new(io::stdin()) } else { Box::new(File::open(file)?) })?;
            let mut rest = DecodeReaderBytesBuilder::new().utf8_passthru(true).strip_bom(true).build(bytes);
            let mut head = Vec::new();
            rest.by_ref().take(HEAD).read_to_end(&mut head)?;
            Ok((head, Box::new(rest)))
        };
        match open() {
            // A reader of lines would take such a history for its first event.
            Ok((head, _)) if head.trim_ascii_end().contains(&b'\r') && !head.contains(&b'\n') => {
                Err(Failure::usage(format!(
                    "{name}: its lines end with a carriage return alone. Convert them: tr '\\r' '\\n' <FILE | raftcheck check -"
                )))
            }
            Ok((head, rest)) => Ok(HistoryInput { name, head, rest }),
            Err(error) => Err(Failure::usage(format!("{name}: {error}"))),
        }
    }

    /// What to add to an error, if the history is in another encoding.
    pub(super) fn advice(&self) -> &'static str {
        // The last character may be cut off.
        let is_utf8 =
            std::str::from_utf8(&self.head).map_or_else(|error| error.error_len().is_none(), |_| true);
        if !is_utf8 || self.head.contains(&0) {
            "; the file is not in UTF-8. Convert it, as in: iconv -f WINDOWS-1252 -t UTF-8 FILE | raftcheck check -"
        } else {
            ""
        }
    }

    /// The whole text, with its head.
    pub(super) fn into_text(self) -> impl Read + Send {
        Cursor::new(self.head).chain(self.rest)
    }
}

/// The name of a history in messages.
pub(super) fn name(file: &Path) -> String {
    if file.as_os_str() == "-" { "standard input".to_owned() } else { file.display().to_string() }
}

/// The bytes of a source, unpacked if they begin as those of gzip do.
fn unpacked(mut source: Box<dyn Read + Send>) -> io::Result<Box<dyn Read + Send>> {
    let mut first = Vec::new();
    source.by_ref().take(2).read_to_end(&mut first)?;
    let is_packed = first == [0x1f, 0x8b];
    let whole = Cursor::new(first).chain(source);
    Ok(if is_packed { Box::new(MultiGzDecoder::new(whole)) } else { Box::new(whole) })
}

/// Why a text that begins like this is not taken for a history, and what may help.
pub(super) fn why_no_history(head: &[u8]) -> &'static str {
    match head {
        [] => "this is empty; if it is a history without operations, name its format with --input-format",
        [0x1f, 0x8b, ..] => "this is compressed: zcat FILE | raftcheck check -",
        [0xff, 0xfe, 0, 0, ..] | [0, 0, 0xfe, 0xff, ..] => {
            "this is UTF-32: iconv -f UTF-32 -t UTF-8 FILE | raftcheck check -"
        }
        [_, 0, ..] | [0, ..] => "the file is not in UTF-8, and has no byte order mark: save it as UTF-8",
        [0x28, 0xb5, 0x2f, 0xfd, ..] => "this is compressed: zstdcat FILE | raftcheck check -",
        _ if head.starts_with(b"```") => {
            "this begins with the ``` of Markdown: remove that line and the last one"
        }
        _ if head.starts_with(b"JEPSEN") => {
            "this is Jepsen's binary file of a test; its history is in the history.edn beside it"
        }
        _ => {
            "this begins like no history that raftcheck knows (its own, Jepsen's, Knossos' or Porcupine's). If it is one, name its format with --input-format"
        }
    }
}

/// The files of a Jepsen test directory that hold its history, the better one first.
const JEPSEN: [&str; 4] = ["history.edn", "history.edn.gz", "history.txt", "history.txt.gz"];

/// Files by which a test directory is known that has no history.
const OTHERS: [&str; 4] = ["test.jepsen", "test.fressian", "jepsen.log", "results.edn"];

/// `store/<test>/<time>/`: no test lies deeper.
const DEPTH: usize = 2;

/// The tests of a Jepsen store.
#[derive(Default)]
pub(super) struct JepsenStore {
    /// In the order of their names.
    pub(super) histories: Vec<PathBuf>,
    /// Test directories without a history.
    pub(super) without: Vec<PathBuf>,
}

impl JepsenStore {
    /// Lists the contents of a test directory, a store, or a part of a store. Links are not followed, because `latest` and
    /// `current` lead to tests that are also there under their own names. Fails if the directory cannot be read.
    pub(super) fn new(directory: &Path) -> Result<JepsenStore, Failure> {
        let mut store = JepsenStore::default();
        store.collect(directory, DEPTH)?;
        Ok(store)
    }

    fn collect(&mut self, directory: &Path, depth: usize) -> Result<(), Failure> {
        let has = |name: &&str| directory.join(name).is_file();
        if let Some(name) = JEPSEN.iter().find(|name| has(name)) {
            self.histories.push(directory.join(name));
            return Ok(());
        }
        if OTHERS.iter().any(has) {
            self.without.push(directory.to_owned());
            return Ok(());
        }
        if depth == 0 {
            return Ok(());
        }
        let unreadable = |error: io::Error| Failure::usage(format!("{}: {error}", directory.display()));
        let mut inner = Vec::new();
        for entry in std::fs::read_dir(directory).map_err(unreadable)? {
            let entry = entry.map_err(unreadable)?;
            if entry.file_type().map_err(unreadable)?.is_dir() {
                inner.push(entry.path());
            }
        }
        inner.sort();
        inner.iter().try_for_each(|directory| self.collect(directory, depth - 1))
    }
}
