//! What a test of Maelstrom promised. Its history does not say that, but its directory does: `store/WORKLOAD/TIME/history.edn`, with
//! the options of the test in `jepsen.log` beside it.
//!
//! Invariant: a typed option wins over anything that is found here.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use checker::transactions::Isolation;
use stores::facts::Exercise;

/// Jepsen logs the options of a test within this many bytes.
const LOG_HEAD: u64 = 64 << 10;

/// The workload of Maelstrom with this name.
pub(super) fn exercise(name: &str) -> Option<Exercise> {
    Exercise::ALL.into_iter().find_map(|(known, exercise)| (known == name).then_some(exercise))
}

/// The test that recorded a history, as far as it is one of Maelstrom.
pub(super) struct MaelstromTest {
    pub(super) workload: Option<Exercise>,
    /// The beginning of its log.
    log: String,
}

impl MaelstromTest {
    pub(super) fn new(history: &Path, typed: Option<Exercise>) -> Self {
        let history = history.canonicalize().unwrap_or_default();
        let mut log = Vec::new();
        if let Some(Ok(file)) = history.parent().map(|test| File::open(test.join("jepsen.log"))) {
            // A log that cannot be read says nothing, like one that is missing.
            let _ = file.take(LOG_HEAD).read_to_end(&mut log);
        }
        let log = String::from_utf8_lossy(&log).into_owned();
        let logged = ["--workload", " -w ", ":workload "].into_iter().filter_map(|name| option(&log, name));
        let folder = history.ancestors().nth(2).and_then(|test| test.file_name()?.to_str());
        let found = folder.into_iter().chain(logged).find_map(exercise);
        Self { workload: typed.or(found), log }
    }

    /// Whether only the final reads must be right.
    pub(super) fn promises_only_finals(&self) -> bool {
        use Exercise::{Broadcast, GCounter, GSet, PnCounter};
        matches!(self.workload, Some(Broadcast | GSet | GCounter | PnCounter))
    }

    /// The isolation level that the test asked for. The error is the name of one that raftcheck does not judge.
    pub(super) fn level(&self) -> Result<Option<Isolation>, &str> {
        let has_transactions =
            matches!(self.workload, Some(Exercise::TxnListAppend | Exercise::TxnRwRegister));
        let name = if has_transactions { option(&self.log, "consistency-models") } else { None };
        name.map(|name| Isolation::named(name).ok_or(name)).transpose()
    }
}

/// The first word after the name of an option, on a command line or in a map of Clojure.
fn option<'l>(log: &'l str, name: &str) -> Option<&'l str> {
    let is_of_word = |letter: char| letter.is_ascii_alphanumeric() || matches!(letter, '-' | '.');
    log.split_once(name)?.1.split(|letter| !is_of_word(letter)).find(|word| !word.is_empty())
}
