//! Reads from the files of a run the messages with which the store failed: crash messages, `never` lines and assertions.
//!
//! The location of a message is the innermost function of its stack trace, or else the printed file and line.

mod normalise;

use std::path::Path;

use events::checks::is_forbidden;
use events::reported::Reported;
use rundir::crash_message::{self, Alarm};
use rundir::layout::RunDir;
use rundir::log_tail::{self, CRASH_MESSAGE_BYTES};
use rundir::{ExitRecord, RunRecord};
use stores::system::StoreFacts;

pub use self::normalise::normalise;
use crate::restores::Restores;

/// The message of one failure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoreMessage {
    /// The line that shows the failure, as it was recorded.
    pub line: String,
    /// The whole message, without what differs between runs.
    pub message: String,
    pub location: Option<String>,
    /// False for a node that exited without a message.
    pub is_distinctive: bool,
}

impl StoreMessage {
    fn new(run: &Path, line: &str, whole: &str, location: Option<String>) -> Self {
        // The name of the run directory may have any character, so no rule for paths would find its end.
        let whole = whole.replace(&*run.to_string_lossy(), "/run");
        Self { line: line.to_owned(), message: normalise(&whole), location, is_distinctive: true }
    }

    pub fn from_line(run: &Path, line: &str) -> Self {
        Self::new(run, line, line, None)
    }

    pub fn from_exit(run: &Path, exit: &ExitRecord) -> Self {
        Self::from_words(run, exit, exit.words.as_deref())
    }

    /// The message of an exit whose reason is the line `words`.
    pub fn from_words(run: &Path, exit: &ExitRecord, words: Option<&str>) -> Self {
        // Whether a core is dumped depends on the host.
        let status = exit.status.trim_end_matches(" (core dumped)");
        let Some(words) = words else {
            return Self {
                line: exit.status.clone(),
                message: status.to_owned(),
                location: None,
                is_distinctive: false,
            };
        };
        let node = run.join("nodes").join(&exit.node);
        let mut logs = log_tail::FILES
            .into_iter()
            .rev()
            .filter_map(|name| log_tail::read(&node.join(name), CRASH_MESSAGE_BYTES).ok());
        let Some(crash) = logs.find_map(|lines| crash_message::in_full(&lines, words)) else {
            return Self::from_line(run, words);
        };
        // An ordinary last line says little, so the way in which the process exited counts too.
        let is_ordinary = Alarm::of(words) == Alarm::None;
        let location = crash.location.or_else(|| is_ordinary.then(|| status.to_owned()));
        Self::new(run, words, &crash.message, location)
    }

    pub fn of_never_lines(dir: &RunDir) -> Vec<Self> {
        let mut all = Vec::new();
        for report in crate::reports(dir).filter(is_forbidden) {
            if let Reported::Line(line) = &report.what {
                all.push(Self::new(dir.path(), &events::checks::evidence(&report).what, &line.text, None));
            }
        }
        all
    }

    /// One message for each failure that violates `load` or `invariants`.
    pub fn of_application(check: &str, facts: &StoreFacts, dir: &RunDir, record: &RunRecord) -> Vec<Self> {
        let failures =
            crate::application::failures(check, facts, record, &Restores::read(dir, &dir.fault_spans()));
        Vec::from_iter(
            failures.iter().map(|failure| Self::new(dir.path(), &failure.summary, &failure.message, None)),
        )
    }

    pub fn of_assertions(dir: &RunDir) -> Vec<Self> {
        let message_of = |failed: crate::FailedAssertion| {
            let line = format!(
                "an assertion of the store has failed: {}",
                checker::history::visible(&failed.message)
            );
            let location = failed.location.as_deref().map(crash_message::source_location);
            Self::new(dir.path(), &line, &format!("assertion: {}", failed.message), location)
        };
        crate::failed_assertions(dir).into_iter().map(message_of).collect()
    }
}
