//! The findings that a team knows of and lives with: `accepted.txt`, beside the kept suites of a subject.
//!
//! Each line is `ID: REASON`. Invariant: a line without a reason accepts nothing, and is an error. A line with an id of an earlier
//! release accepts one message, although several may have had that id.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::{fs, io};

use checker::history::visible;
use judge::{RECOVERS, store_message};
use util::exit::Failure;
use yaml::diagnostics::Diagnostics;

use super::cause::{Cause, NEVER_FORMS, NODE_STAYS_DOWN, WRONG_VALUE};
use super::dedup::milliseconds;
use super::finding::Finding;
use super::found;
use super::id::{self, ANY, covers};
use super::results::StoredResult;

pub const FILE: &str = "accepted.txt";
const UTF16_MARK_BYTES: usize = 2;
const LINE_ENDS: [char; 5] = ['\n', '\r', '\u{85}', '\u{2028}', '\u{2029}'];

/// The lines of the file.
#[derive(Clone, Debug, Default)]
pub struct Accepted {
    pub file: PathBuf,
    entries: Vec<Entry>,
    /// One for each line that can match no finding.
    pub warnings: Vec<String>,
    /// What is known about the finding that each old id was written for.
    origins: BTreeMap<String, Origin>,
}

#[derive(Clone, Debug)]
struct Entry {
    /// The file and the number of the line.
    place: String,
    id: String,
    reason: String,
}

/// The findings that had one old id in the past.
#[derive(Clone, Debug, Default)]
struct Origin {
    /// The symptoms of the findings, from the files of release 0.1.1.
    symptoms: BTreeSet<String>,
    /// The whole messages of the findings, from the files of releases after 0.1.1.
    messages: BTreeSet<String>,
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
        for (line, number) in decode(&bytes).replace("\r\n", "\n").split(LINE_ENDS).zip(1..) {
            accepted.add_line(line.trim(), number)?;
        }
        Ok(accepted)
    }

    /// Adds the lines of the file in another folder of the same subject.
    pub fn add(&mut self, other: Self) {
        self.entries.extend(other.entries);
        self.warnings.extend(other.warnings);
    }

    fn add_line(&mut self, line: &str, number: usize) -> Result<(), Failure> {
        if line.is_empty() || line.starts_with(['#', '＃']) {
            return Ok(());
        }
        let place = format!("{}:{number}", self.file.display());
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

    /// Learns from earlier results and from the kept suites which messages the old ids were written for.
    pub fn learn_origins(&mut self, results: &[StoredResult], kept: &[PathBuf]) {
        // People write a line for a finding that failed their hunt. One that was accepted may have slipped in under that line.
        let failing = results.iter().flat_map(|result| &result.summary.findings).flat_map(Finding::members);
        let accepted = results.iter().flat_map(|result| result.summary.accepted());
        let mut reported = BTreeSet::new();
        for cause in failing.filter_map(|finding| finding.cause.as_ref()) {
            if cause.message.is_none() {
                self.origin(&cause.id).symptoms.insert(cause.symptom.clone());
                reported.insert(cause.id.clone());
            }
        }
        for cause in accepted.filter_map(|finding| finding.cause.as_ref()) {
            match &cause.message {
                None if !reported.contains(&cause.id) => {
                    self.origin(&cause.id).symptoms.insert(cause.symptom.clone());
                }
                Some(message) if self.entry_for(&cause.id).is_none() => {
                    self.origin(&cause.old_id()).messages.insert(message.clone());
                }
                _ => {}
            }
        }
        for file in kept {
            let header = found::Header::read(file);
            if let Some((old_id, message)) = header.old_id.zip(header.message) {
                self.origin(&old_id).messages.insert(message);
            } else if let Some(assertion) = header.assertion {
                self.origin(&found::id_of(file)).symptoms.insert(store_message::symptom(&assertion));
            }
        }
    }

    fn origin(&mut self, old_id: &str) -> &mut Origin {
        self.origins.entry(old_id.to_owned()).or_default()
    }

    fn entry_for(&self, id: &str) -> Option<&Entry> {
        self.entries.iter().find(|entry| covers(&entry.id, id))
    }

    /// Decides about one of the findings of a hunt.
    pub fn decide(&self, cause: &Cause, all: &[Finding]) -> Decision {
        if let Some(entry) = self.entry_for(&cause.id) {
            return Decision { reason: Some(entry.reason.clone()), ..Decision::default() };
        }
        let Some(Entry { place, id, reason }) = cause.old_ids().find_map(|id| self.entry_for(&id)) else {
            let owns_old_id = cause.is_old_id_complete();
            return Decision { reason: None, owns_old_id, warning: self.similar_line(cause) };
        };
        let new_id = &cause.id;
        let release = if cause.former.is_some() { "an earlier release" } else { "release 0.1.1" };
        if !self.is_origin(cause, all) {
            let warning = format!(
                "{place}: `{id}` is an id of {release}, and stands for another message that begins alike. So it does not accept `{new_id}`"
            );
            return Decision { warning: Some(warning), ..Decision::default() };
        }
        let mut warning = None;
        if !cause.is_old_id_complete() {
            warning = Some(format!(
                "{place}: `{id}` is an id of {release}, which different messages can share. If you mean \"{}\", replace it by `{new_id}`",
                report::cut::lines(cause.quote().unwrap_or_default())
            ));
        }
        Decision { reason: Some(reason.clone()), owns_old_id: true, warning }
    }

    /// Whether the line with its old id may have been written for this finding.
    fn is_origin(&self, cause: &Cause, all: &[Finding]) -> bool {
        let old_id = cause.old_id();
        let origin = self.origins.get(&old_id).cloned().unwrap_or_default();
        let has_known_message =
            |cause: &Cause| cause.message.as_ref().is_some_and(|message| origin.messages.contains(message));
        let fits = |cause: &Cause| {
            let symptom = store_message::normalise(&cause.symptom);
            (origin.symptoms.is_empty()
                || origin.symptoms.iter().any(|old| store_message::normalise(old) == symptom))
                && (origin.messages.is_empty()
                    || has_known_message(cause)
                    || cause.former.as_ref().is_some_and(|former| origin.messages.contains(&former.message)))
        };
        if !fits(cause) {
            return false;
        }
        // Each message that was reported under the id may have been meant. Otherwise the line stands for one of those in this hunt.
        let is_competitor = |other: &Cause| {
            other.old_id() == old_id
                && fits(other)
                && self.entry_for(&other.id).is_none()
                && (origin.symptoms.is_empty() || other.symptom == cause.symptom)
        };
        let causes = all.iter().filter_map(|finding| Some((finding, finding.cause.as_ref()?)));
        let likeliest = causes.filter(|(_, other)| is_competitor(other)).min_by_key(|(finding, other)| {
            let is_of_its_suite = finding
                .file
                .as_ref()
                .is_some_and(|file| other.old_ids().any(|id| id == found::id_of(file.as_ref())));
            (!is_of_its_suite, !other.is_old_id_complete(), milliseconds(other.first_after_seconds))
        });
        has_known_message(cause) || likeliest.is_none_or(|(_, other)| other.message == cause.message)
    }

    /// A hint at a line whose id differs only in its hash, perhaps because a source line has moved.
    fn similar_line(&self, cause: &Cause) -> Option<String> {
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

/// The text of the file. Ids are ASCII, so a reason in another encoding does no harm.
fn decode(bytes: &[u8]) -> String {
    let mut text = yaml::encoding::text(bytes, &mut Diagnostics::default());
    if text.is_empty() && bytes.len() > UTF16_MARK_BYTES {
        // The file is longer than a suite may be.
        text = String::from_utf8_lossy(bytes).into_owned();
    }
    // `>>` in Windows PowerShell appends UTF-16 to a file in UTF-8, and `cat` leaves byte-order marks between files.
    text.replace(['\0', '\u{feff}'], "")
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
