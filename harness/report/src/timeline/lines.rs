//! The lines of all timed logs, each with its class.
//!
//! Invariant: memory and time are bounded. Of long logs, the lines near the violation and all marks of the harness are read.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::fs::File;
use std::io::{BufRead, BufReader};

use events::reported::{Report, Reported};
use rundir::Nanos;
use rundir::crash_message::Alarm;
use rundir::layout::RunDir;
use rundir::timed_log::{self, ExitCause, TIMED_LOG};
use stores::logs::{LineMatch, LogEvent, without_colours};

use super::usual::Usual;
use super::{LineKind, message};

/// The most printed lines of a timeline.
const LINES_MAX: usize = 40_000;
/// Reports keep at least this many bytes of a line.
const KEY_BYTES: usize = 200;
/// What follows the violation cannot be its cause, so it counts as this many times as far away.
const LATER_FACTOR: u64 = 8;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Line {
    pub at: Nanos,
    pub node: String,
    pub kind: LineKind,
    /// As it was printed, without colours.
    pub text: String,
    pub class: LineClass,
    /// The text without the stamps of its logger.
    pub message: String,
    pub(super) shape: String,
    /// Whether it only reports an election.
    pub(super) is_about_election: bool,
}

/// What kind of line it is, from the least to the most important.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum LineClass {
    /// Clean runs print it too, or it is part of a stack trace.
    Usual,
    Unusual,
    /// The line matches a pattern of `events`.
    Event,
    /// A warning or an error that clean runs do not print.
    Warning,
    /// A panic, a failed assertion, a line of `never`.
    Alarm,
    /// The harness wrote it.
    Mark,
}

impl Line {
    /// Whether it marks an exit that the harness did not ask for.
    pub fn is_unrequested_exit(&self) -> bool {
        self.kind == LineKind::End && ExitCause::parse(&self.text) == Some(ExitCause::Unrequested)
    }
}

pub(super) struct Logs {
    pub(super) lines: Vec<Line>,
    pub(super) left_out: u64,
    pub(super) are_timed: bool,
}

/// Hands over the node, time, kind and text of each line up to the end of the run, as long as `take` returns true.
pub(super) fn each_timed(dir: &RunDir, take: &mut impl FnMut(&str, Nanos, LineKind, &[u8]) -> bool) {
    for (node, folder) in dir.node_dirs().unwrap_or_default() {
        let Ok(mut file) = File::open(folder.join(TIMED_LOG)).map(BufReader::new) else { continue };
        let mut line = Vec::new();
        while file.read_until(b'\n', &mut line).is_ok_and(|length| length > 0) {
            match timed_log::parse(line.strip_suffix(b"\n").unwrap_or(&line)) {
                Some((_, LineKind::Over, _)) => break,
                Some((at, kind, text)) if !take(&node, at, kind, text) => return,
                _ => line.clear(),
            }
        }
    }
}

pub(super) fn plain(text: &[u8]) -> String {
    String::from_utf8_lossy(without_colours(text).trim_ascii_end()).into_owned()
}

/// Lines before `calm_until` came without a fault. Of long logs, those nearest to `around` are kept.
pub(super) fn read(dir: &RunDir, reports: &[Report], calm_until: Nanos, around: Nanos) -> Logs {
    let distance =
        |at: Nanos| if at <= around { around - at } else { (at - around).saturating_mul(LATER_FACTOR) };
    let mut distances = Vec::new();
    each_timed(dir, &mut |_, at, kind, _| {
        distances.push(if kind.is_printed() { distance(at) } else { 0 });
        true
    });
    let total = distances.len();
    let reach = if total > LINES_MAX { *distances.select_nth_unstable(LINES_MAX).1 } else { Nanos::MAX };
    // A flood may have one time for more lines than are wanted.
    let mut room_at_reach =
        LINES_MAX.saturating_sub(distances.iter().filter(|distance| **distance < reach).count());
    let mut lines = Vec::new();
    each_timed(dir, &mut |node, at, kind, text| {
        if !kind.is_printed() || distance(at) < reach {
            lines.push(line(node, at, kind, plain(text)));
        } else if distance(at) == reach && room_at_reach > 0 {
            room_at_reach -= 1;
            lines.push(line(node, at, kind, plain(text)));
        }
        true
    });
    let left_out = total.saturating_sub(lines.len()) as u64;
    let reported = reported(reports);
    // Lines that fit a pattern are few, and are kept however far away they are.
    let is_missing = |report: &&Report| total == 0 || distance(report.t) > reach;
    for report in reports.iter().filter(is_missing) {
        if let Reported::Line(logged) = &report.what
            && (total == 0 || !matches!(logged.finding, LineMatch::Event(_)))
        {
            lines.push(line(&report.node.to_string(), report.t, LineKind::Err, logged.text.clone()));
        }
    }
    lines.sort_by_key(|line| line.at);
    classify(&mut lines, &reported, &Usual::new(dir), calm_until);
    Logs { lines, left_out, are_timed: total > 0 }
}

pub(super) fn line(node: &str, at: Nanos, kind: LineKind, text: String) -> Line {
    let message = if kind.is_printed() { message::of(&text) } else { text.clone() };
    let shape = message::shape(&message);
    Line {
        at,
        node: node.to_owned(),
        kind,
        text,
        class: LineClass::Mark,
        message,
        shape,
        is_about_election: false,
    }
}

fn key(text: &str) -> &str {
    let text = text.trim();
    &text[..text.floor_char_boundary(KEY_BYTES)]
}

/// What the patterns of the store file have found in each text. Trouble comes after an event, and replaces it.
fn reported(reports: &[Report]) -> HashMap<&str, &LineMatch> {
    let lines = reports.iter().filter_map(|report| match &report.what {
        Reported::Line(line) => Some((key(&line.text), &line.finding)),
        _ => None,
    });
    lines.collect()
}

fn classify(lines: &mut [Line], reported: &HashMap<&str, &LineMatch>, usual: &Usual, calm_until: Nanos) {
    let calm: HashSet<String> =
        lines.iter().filter(|line| line.at < calm_until).map(|line| line.shape.clone()).collect();
    // The first line of a shape decides for all of them.
    let mut alarms: BTreeMap<String, Alarm> = BTreeMap::new();
    for line in lines.iter_mut().filter(|line| line.kind.is_printed()) {
        let is_frame = line.text.is_empty() || message::is_frame(&line.text);
        let is_usual = is_frame || calm.contains(&line.shape) || usual.has(&line.shape);
        let alarm = *alarms.entry(line.shape.clone()).or_insert_with(|| message::alarm(&line.message));
        line.class = match reported.get(key(&line.text)) {
            Some(LineMatch::Event(event)) => {
                line.is_about_election = event.ev <= LogEvent::GotVote;
                LineClass::Event
            }
            Some(_) => LineClass::Alarm,
            None if is_usual => LineClass::Usual,
            None => match alarm {
                Alarm::Fatal | Alarm::Panic | Alarm::RootCause => LineClass::Alarm,
                // An exception may be no more than a lost connection.
                Alarm::Error | Alarm::Exception => LineClass::Warning,
                Alarm::None => LineClass::Unusual,
            },
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_is_classified_by_its_words_unless_it_came_before_the_first_fault() {
        let expected = [
            (0, "ERROR peer 1 is late", LineClass::Usual),
            (9, "ERROR peer 22 is late", LineClass::Usual),
            (9, "\tat a.Panic.run(Panic.java:7)", LineClass::Usual),
            (9, "compacted the log", LineClass::Unusual),
            (9, "WARN slow disk", LineClass::Warning),
            (9, "java.net.SocketException: reset", LineClass::Warning),
            (9, "FATAL no log", LineClass::Alarm),
            (9, "panic: no log", LineClass::Alarm),
        ];
        let mut lines = expected.map(|(at, text, _)| line("n1", at, LineKind::Err, text.to_owned()));
        classify(&mut lines, &HashMap::new(), &Usual::default(), 5);
        assert_eq!(lines.map(|line| line.class), expected.map(|(.., class)| class));
    }
}
