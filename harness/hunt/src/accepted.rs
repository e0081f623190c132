//! The findings that a team knows of and lives with: `accepted.txt`, beside the kept suites of a subject.
//!
//! Each line is `ID: REASON`. Invariant: a line without a reason accepts nothing, and is an error.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fs, io};

use basics::exit::Failure;
use checker::history::visible;

use super::cause::NO_FAULT;

const FILE: &str = "accepted.txt";
const ANY: &str = "*";

/// The lines of the file.
#[derive(Clone, Debug, Default)]
pub struct Accepted {
    pub file: PathBuf,
    /// Each id with its reason.
    entries: Vec<(String, String)>,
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
        let mut entries = Vec::new();
        for (line, number) in
            String::from_utf8_lossy(&bytes).trim_start_matches('\u{feff}').lines().map(str::trim).zip(1..)
        {
            match line.split_once(':').map(|(id, reason)| (id.trim(), reason.trim())) {
                _ if line.is_empty() || line.starts_with('#') => {}
                Some((id, reason)) if !id.is_empty() && !id.contains(' ') && !reason.is_empty() => {
                    entries.push((visible(id).into_owned(), visible(reason).into_owned()));
                }
                _ => {
                    return Err(Failure::usage(format!(
                        "{}:{number}: write the id of a finding, a colon and your reason, such as `wrong-value+power-failure: we do not sync`",
                        file.display()
                    )));
                }
            }
        }
        Ok(Self { file, entries })
    }

    /// The reason for which the group of this id is accepted.
    pub fn reason(&self, id: &str) -> Option<&str> {
        self.entries.iter().find(|(entry, _)| covers(entry, id)).map(|(_, reason)| reason.as_str())
    }

    /// Whether this kept suite is that of an accepted finding.
    pub fn has_suite(&self, file: &Path) -> bool {
        file.file_stem().is_some_and(|id| self.reason(&id.to_string_lossy()).is_some())
    }

    pub(super) fn ids(&self) -> Vec<String> {
        self.entries.iter().map(|(id, _)| id.clone()).collect()
    }
}

/// An id is a symptom and its events. A group may have more events than the entry, if the hunt could not tell which it needs.
/// In an entry with events, `*` is any symptom or any fault.
pub(super) fn covers(entry: &str, id: &str) -> bool {
    let parts = |text| -> BTreeSet<&str> { str::split(text, '+').skip(1).collect() };
    let (wanted, events) = (parts(entry), parts(id));
    let symptom = entry.split('+').next();
    let has = |event: &&str| events.contains(event) || (*event == ANY && !events.contains(NO_FAULT));
    (symptom == id.split('+').next() || (symptom == Some(ANY) && !wanted.is_empty()))
        && wanted.iter().all(has)
        && wanted.is_empty() == events.is_empty()
}
