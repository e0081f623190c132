//! The findings that a team knows of and lives with: `accepted.txt`, beside the kept suites of a subject.
//!
//! Each line is `ID: REASON`. Invariant: a line without a reason accepts nothing, and is an error.
//! `old_ids` decides about the lines with ids of earlier releases.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

use checker::history::visible;
use judge::RECOVERS;
use util::exit::Failure;

use super::cause::{FindingCause, NEVER_FORMS, NODE_STAYS_DOWN, WRONG_VALUE};
use super::finding::Finding;
use super::found;
use super::id::{self, ANY, covers};
use super::old_ids::origins::Origin;

pub const FILE: &str = "accepted.txt";
const LINE_ENDS: [char; 5] = ['\n', '\r', '\u{85}', '\u{2028}', '\u{2029}'];

/// The lines of the file.
#[derive(Clone, Debug, Default)]
pub struct Accepted {
    pub file: PathBuf,
    entries: Vec<Entry>,
    /// One for each line that can match no finding.
    pub warnings: Vec<String>,
    /// What is known about the finding that each old id was written for.
    pub(super) origins: BTreeMap<String, Origin>,
}

#[derive(Clone, Debug)]
pub(super) struct Entry {
    /// The file and the number of the line.
    pub(super) place: String,
    pub(super) id: String,
    pub(super) reason: String,
}

/// What the file says about one finding.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Decision {
    /// `Some` if the finding is accepted.
    pub reason: Option<String>,
    /// Whether a line with the old id accepts it, or would.
    pub(super) owns_old_id: bool,
    /// What the user should change in the file.
    pub(super) warning: Option<String>,
}

impl Accepted {
    /// Reads the file in this folder, if there is one.
    pub fn read(folder: &Path) -> Result<Self, Failure> {
        let file = folder.join(FILE);
        let bytes = match fs::read(&file) {
            Err(error) if matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory) => {
                Vec::new()
            }
            read => {
                read.map_err(|error| Failure::usage(format!("cannot read {}: {error}", file.display())))?
            }
        };
        let mut accepted = Self { file, ..Self::default() };
        // Ids are ASCII, so a reason in another encoding does no harm.
        let (text, ..) = encoding_rs::UTF_8.decode(&bytes);
        for (line, number) in text.replace("\r\n", "\n").split(LINE_ENDS).zip(1..) {
            // `cat` leaves byte order marks between files.
            accepted.add_line(line.trim_start_matches('\u{feff}').trim(), number)?;
        }
        Ok(accepted)
    }

    /// Adds the lines of the file in another folder of the same subject.
    pub fn add(&mut self, other: Self) {
        self.entries.extend(other.entries);
        self.warnings.extend(other.warnings);
    }

    fn add_line(&mut self, line: &str, number: usize) -> Result<(), Failure> {
        if line.chars().all(|character| character == '\0') || line.starts_with(['#', '＃']) {
            return Ok(());
        }
        let place = format!("{}:{number}", self.file.display());
        if line.contains('\0') {
            self.warnings.push(format!(
                "{place}: the line accepts nothing, because it is not UTF-8. Save the file as UTF-8"
            ));
            return Ok(());
        }
        let item = ["- ", "• "].iter().find_map(|bullet| line.strip_prefix(bullet)).unwrap_or(line);
        let (id, reason) = item.split_once([':', '：']).unwrap_or_default();
        let id = id::as_typed(id);
        let reason = reason.trim();
        if id.is_empty() || id.contains(' ') || reason.is_empty() {
            return Err(Failure::usage(format!(
                "{place}: write the id of a finding, a colon and your reason, such as `wrong-value+power-failure: we do not sync`"
            )));
        }
        let id = visible(&id).into_owned();
        if let Some(why) = why_unmatchable(&id) {
            self.warnings.push(format!("{place}: `{id}` accepts nothing, because {why}"));
        }
        self.entries.push(Entry { place, id, reason: visible(reason).into_owned() });
        Ok(())
    }

    pub(super) fn entry_for(&self, id: &str) -> Option<&Entry> {
        self.entries.iter().find(|entry| covers(&entry.id, id))
    }

    /// Decides about one of the findings of a hunt.
    pub fn decide(&self, cause: &FindingCause, all: &[Finding]) -> Decision {
        if let Some(entry) = self.entry_for(&cause.id) {
            return Decision { reason: Some(entry.reason.clone()), ..Decision::default() };
        }
        let unmatched = || Decision { warning: self.similar_line(cause), ..Decision::without_line(cause) };
        self.decide_by_old_id(cause, all).unwrap_or_else(unmatched)
    }

    /// A hint at a line whose id differs only in its hash, perhaps because a source line has moved.
    fn similar_line(&self, cause: &FindingCause) -> Option<String> {
        let readable = id::readable_part(&cause.id)?;
        if cause.location.is_none() || readable == id::WITHOUT_WORDS {
            return None;
        }
        let entry = self.entries.iter().find(|entry| id::readable_part(&entry.id) == Some(readable))?;
        Some(format!(
            "{}: `{}` begins like `{}`, but has another message or source location. If only the code has moved, replace the id",
            entry.place, entry.id, cause.id
        ))
    }

    /// Whether this kept suite is that of an accepted finding.
    pub fn has_suite(&self, file: &Path) -> bool {
        let old_id = found::Header::read(file).old_id;
        [found::id_of(file)].into_iter().chain(old_id).any(|id| self.entry_for(&id).is_some())
    }

    pub(super) fn ids(&self) -> Vec<String> {
        self.entries.iter().map(|entry| entry.id.clone()).collect()
    }
}

fn why_unmatchable(id: &str) -> Option<&'static str> {
    let is_word = |part: &str| {
        !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
    };
    let has_events = id.contains('+');
    if id == ANY {
        Some("a `*` needs an event, as in `*+kill`")
    } else if id.split('+').any(|part| part != ANY && part.contains(ANY)) {
        Some("a `*` stands only for a whole check or a whole event")
    } else if !id.split('+').all(|part| part == ANY || is_word(part)) {
        Some("an id has only ASCII letters, digits, `-` and `+`. Copy it from the output of `hunt`")
    } else if !has_events && [WRONG_VALUE, RECOVERS, NEVER_FORMS, NODE_STAYS_DOWN].contains(&id) {
        Some("it names no event. Add one, such as `+kill`, or `+no-fault`")
    } else if id.split('+').next().is_some_and(|check| judge::harm_of(check).is_of_values()) {
        Some("all checks of values have the id `wrong-value`, as in `wrong-value+kill`")
    } else if [judge::NODES_STAY_UP, "never", "assertions"].contains(&id) {
        Some("these findings have the id of their message. Copy it from the output of `hunt`")
    } else {
        None
    }
}
