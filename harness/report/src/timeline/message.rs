//! What a line of a log says: its message without the stamps of its logger, its shape, and how alarming it is.

use rundir::crash_message::Alarm;
pub(super) use rundir::crash_message::is_frame;
use serde_json::Value as Json;

/// The length in bytes of the prefix that distinguishes a message from others, once its numbers are masked.
const SHAPE_LENGTH: usize = 90;
/// A logger names the level within this many words.
const HEAD_WORDS: usize = 8;
/// A path with more parts is shortened.
const PATH_DEPTH_MAX: usize = 4;

/// The message of a line, with its level if it has one.
pub(super) fn of(line: &str) -> String {
    if line.starts_with('{')
        && let Some(message) = of_json(line)
    {
        return without_folders(&message);
    }
    // A frame of Java needs no package: its file follows.
    if let Some((method, place)) = line.strip_prefix("\tat ").and_then(|frame| frame.split_once('(')) {
        let short = method.rmatch_indices('.').nth(1).map_or(method, |(at, _)| &method[at + 1..]);
        return format!("  at {short}({place}");
    }
    let mut rest = rundir::crash_message::without_date(line.trim_end());
    while let Some((_, after)) = rest.split_once(' ').filter(|(word, _)| is_stamp(word)) {
        rest = after.trim_start();
    }
    // Java's loggers: [thread] LEVEL class - message.
    let level = rest.split(' ').take(HEAD_WORDS).find(|word| LEVELS.contains(word));
    let after_level = level.and_then(|level| Some((level, rest.split_once(level)?.1.trim_start())));
    match after_level.and_then(|(level, after)| Some((level, after.split_once(" - ")?))) {
        Some((level, (source, message))) if !source.contains(' ') || source.starts_with('[') => {
            without_folders(&format!("{level} {message}"))
        }
        _ => without_folders(rest),
    }
}

const LEVELS: [&str; 6] = ["TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"];

/// Whether a word is a date, a time or a process id.
fn is_stamp(word: &str) -> bool {
    let digits = word.bytes().filter(u8::is_ascii_digit).count();
    let letters = word.chars().filter(|letter| letter.is_alphabetic()).count();
    let is_marked = word.contains(['[', ':', '/', '-', '.']);
    is_marked && digits > 0 && (letters == 0 || digits >= 6 && digits >= 2 * letters)
}

fn of_json(line: &str) -> Option<String> {
    const FIRST: [&str; 3] = ["level", "msg", "message"];
    const STAMPS: [&str; 7] = ["ts", "time", "timestamp", "caller", "stacktrace", "logger", "pid"];
    let Json::Object(fields) = serde_json::from_str(line).ok()? else { return None };
    let first = FIRST.iter().filter_map(|key| fields.get(*key)?.as_str().map(str::to_owned));
    let others =
        fields.iter().filter(|(key, _)| !FIRST.contains(&key.as_str()) && !STAMPS.contains(&key.as_str()));
    let mut others: Vec<(&String, &Json)> = others.collect();
    others.sort_by_key(|(key, _)| !key.starts_with("err"));
    let field = |key: &str, value: &Json| {
        value.as_str().map_or_else(|| format!("{key}={value}"), |text| format!("{key}={text}"))
    };
    Some(first.chain(others.into_iter().map(|(key, value)| field(key, value))).collect::<Vec<_>>().join(" "))
}

/// Absolute paths keep what follows a node's data directory, or their last two parts.
fn without_folders(message: &str) -> String {
    let word = |word: &str| {
        let start = word
            .find('/')
            .filter(|at| !word[..*at].ends_with(|last: char| last.is_alphanumeric() || ":/".contains(last)));
        let Some((head, path)) = start.map(|at| word.split_at(at)) else { return word.to_owned() };
        let in_data = path.split_once("/nodes/n").and_then(|(_, node)| Some(node.split_once("/data/")?.1));
        let is_deep = path.matches('/').count() > PATH_DEPTH_MAX;
        match (in_data, path.rmatch_indices('/').nth(1)) {
            (Some(inner), _) => format!("{head}{inner}"),
            (None, Some((at, _))) if is_deep => format!("{head}...{}", &path[at..]),
            (None, _) => word.to_owned(),
        }
    };
    message.split(' ').map(word).collect::<Vec<_>>().join(" ")
}

/// What all lines of one statement in a program have in common.
pub(super) fn shape(message: &str) -> String {
    let mut shape = rundir::without_numbers(message[..message.floor_char_boundary(4 * SHAPE_LENGTH)].trim());
    shape.truncate(shape.floor_char_boundary(SHAPE_LENGTH));
    shape
}

/// How alarming a message is. A warning counts as an error.
pub(super) fn alarm(message: &str) -> Alarm {
    const WARNINGS: [&str; 8] = ["WARN", "warn", "WARNING", "WARNING:", "[WARN]", "[WRN]", "W", "E"];
    let is_warning = message.split(' ').take(2).any(|word| WARNINGS.contains(&word));
    let alarm = Alarm::of(message);
    if is_warning { alarm.max(Alarm::Error) } else { alarm }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stamps_and_folders_go_and_the_level_stays() {
        for (line, message) in [
            ("[12] 2026/01/02 05:41:04.123456 [WRN] no meta", "[WRN] no meta"),
            ("raft2026/01/02 05:41:04 INFO: a became leader", "INFO: a became leader"),
            ("[Peer[myid=1](plain=0)] WARN org.a.B - 3 left - of 4", "WARN 3 left - of 4"),
            (r#"{"level":"warn","ts":1,"msg":"slow","a":2,"error":"EOF"}"#, "warn slow error=EOF a=2"),
            (
                "open '/r/s/nodes/n1/data/wal/1.log' by http://a/b/c/d/e/f",
                "open 'wal/1.log' by http://a/b/c/d/e/f",
            ),
            ("  File \"/a/b/c/d/lib/journal.py\", line 9", "  File \".../lib/journal.py\", line 9"),
            ("\tat org.a.Log.open(Log.java:7)", "  at Log.open(Log.java:7)"),
            ("7:M 27 Dec 2026 11:20:25.197 # no file", "# no file"),
            ("3 entries are missing", "3 entries are missing"),
        ] {
            assert_eq!(of(line), message);
        }
        assert_eq!(shape("cut at 17 of 0x1f"), shape("cut at 230 of 0x2a0"));
        assert!(alarm("panic: no log") > alarm("[WRN] no meta") && alarm("[WRN] no meta") > alarm("hello"));
    }
}
