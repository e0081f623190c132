//! Reads from the files of a run the messages with which the store failed: crash messages, `never` lines and assertions.
//!
//! The location of a message is the innermost function of its stack trace, or else the printed file and line.

mod normalise;
mod symptom;

use std::path::Path;

use events::checks::is_forbidden;
use events::reported::Reported;
use rundir::ExitRecord;
use rundir::crash_message::{self, Alarm};
use rundir::layout::RunDir;
use rundir::log_tail::{self, CRASH_MESSAGE_BYTES};
use rundir::timed_log::{self, LineKind, TIMED_LOG};

pub use self::normalise::normalise;
pub use self::symptom::symptom;

/// The message of one failure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoreMessage {
    pub symptom: String,
    pub message: String,
    pub location: Option<String>,
    /// False for a node that exited without a message.
    pub is_distinctive: bool,
    /// The line by which earlier releases named this crash, if that was not the message of its panic. `symptom` comes from it too.
    pub former: Option<Box<StoreMessage>>,
}

impl StoreMessage {
    /// `line` is what release 0.1.1 made the id from, and `whole` is the complete message.
    fn new(run: &Path, line: &str, whole: &str, location: Option<String>) -> Self {
        // The name of the run directory may have any character, so no rule for paths would find its end.
        let whole = whole.replace(&*run.to_string_lossy(), "/run");
        Self {
            symptom: symptom(line),
            message: normalise(&whole),
            location,
            is_distinctive: true,
            former: None,
        }
    }

    pub fn from_line(run: &Path, line: &str) -> Self {
        Self::new(run, line, line, None)
    }

    pub fn from_exit(run: &Path, exit: &ExitRecord) -> Self {
        let own = Self::from_words(run, exit, exit.words.as_deref());
        let Some(words) = former_words(run, exit) else { return own };
        let former = Self::from_words(run, exit, Some(&words));
        Self { symptom: former.symptom.clone(), former: Some(Box::new(former)), ..own }
    }

    /// The message of an exit whose reason is the line `words`.
    fn from_words(run: &Path, exit: &ExitRecord, words: Option<&str>) -> Self {
        // Whether a core is dumped depends on the host.
        let status = exit.status.trim_end_matches(" (core dumped)");
        let Some(words) = words else {
            return Self {
                symptom: symptom(&exit.status),
                message: status.to_owned(),
                location: None,
                is_distinctive: false,
                former: None,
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

/// The line that earlier releases took for the reason of a panic, if that is not the recorded one.
fn former_words(run: &Path, exit: &ExitRecord) -> Option<String> {
    let words = exit.words.as_ref().filter(|words| Alarm::of(words) >= Alarm::Panic)?;
    let log =
        log_tail::read(&run.join("nodes").join(&exit.node).join(TIMED_LOG), CRASH_MESSAGE_BYTES).ok()?;
    let lines = Vec::from_iter(log.iter().filter_map(|line| timed_log::parse(line.as_bytes())));
    // A life of the node lasts from one start to the next.
    let lives = lines.chunk_by(|_, (_, next, _)| *next != LineKind::Start);
    let streams = lives.filter(|life| life[0].0 <= exit.at).map(|life| {
        [LineKind::Out, LineKind::Err].map(|stream| {
            let printed =
                life.iter().filter(|(_, kind, text)| *kind == stream && !text.trim_ascii().is_empty());
            Vec::from_iter(printed.map(|(.., text)| String::from_utf8_lossy(text).into_owned()))
        })
    });
    // The node may have been started again before its exit was recorded.
    let streams = streams.rev().find(|streams| crash_message::of(streams).as_ref() == Some(words))?;
    crash_message::by_last_messages(&streams).filter(|former| former != words)
}
