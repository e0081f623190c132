//! The line by which earlier releases named a panic. They could take a line that the program prints after every panic.
//!
//! Invariant: this choice never changes, because users have the ids of such lines in their files.

use std::path::Path;

use rundir::ExitRecord;
use rundir::crash_message::{self, Alarm, deadly_place, most_alarming_place};
use rundir::log_tail::{self, CRASH_MESSAGE_BYTES};
use rundir::timed_log::{self, LineKind, TIMED_LOG};
use serde::{Deserialize, Serialize};

/// The id and the message of a crash in earlier releases. Different panics of one store share them.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FormerName {
    pub id: String,
    pub message: String,
}

/// The line that earlier releases took for the reason of a panic, if that is not the recorded one.
pub(super) fn former_words(run: &Path, exit: &ExitRecord) -> Option<String> {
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
    by_last_messages(&streams).filter(|former| former != words)
}

/// Like [`crash_message::of`], but without its search for the message of a panic.
fn by_last_messages(streams: &[Vec<String>]) -> Option<String> {
    crash_message::reason(streams, |messages| {
        deadly_place(messages).or_else(|| most_alarming_place(messages, Alarm::of))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn earlier_releases_took_the_most_alarming_of_the_last_lines() {
        let advice = format!("{}at the time of this error.\nVERSION: 1", "Please report this.\n".repeat(9));
        let abort = "thread 'a' panicked at core/src/panicking.rs:2:5:\npanic in a function that cannot unwind\n\
                     thread caused non-unwinding panic. aborting.";
        let join = "thread 'main' panicked at src/main.rs:9:1:\ncalled `Result::unwrap()` on an `Err` value: Any { .. }";
        let served = format!("{}bye", "10:11:12 served a call\n".repeat(9));
        let gave_up = format!("{advice}\nFATAL no disk");
        for (after, former) in [
            (advice.as_str(), "at the time of this error."),
            (abort, "thread caused non-unwinding panic. aborting."),
            (join, "panic: called `Result::unwrap()` on an `Err` value: Any { .. }"),
            ("note: run with a backtrace", "panic: no log"),
            (served.as_str(), "bye"),
            (gave_up.as_str(), "FATAL no disk"),
        ] {
            let log = format!("panicked at src/a.rs:1:2:\nno log\n{after}");
            let streams = [Vec::from_iter(log.lines().map(str::to_owned))];
            assert_eq!(by_last_messages(&streams).unwrap(), former);
        }
    }
}
