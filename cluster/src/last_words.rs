//! The one line in which a program says why it ends.

/// Only so many of its last messages can be the reason. Earlier errors were survived.
const MESSAGES: usize = 8;
/// What a program prints only when it dies. A long report follows it, with registers, statistics and advice.
const DEADLY: [&str; 5] = [
    "Guru Meditation: ",
    "' is not true",
    " crashed by signal",
    "ERROR: AddressSanitizer",
    "] Check failed: ",
];
/// Such a report has at most so many lines.
const REPORT_MAX: usize = 2000;
const LENGTH_MAX: usize = 300;

/// The reason among the last lines of some streams. The later stream wins a tie.
pub fn of(streams: &[Vec<String>]) -> Option<String> {
    let reasons = streams.iter().filter_map(|lines| {
        let mut messages = messages(lines);
        Some(messages.swap_remove(place(&messages, rank)?))
    });
    let mut reason = reasons.max_by_key(|message| rank(message))?;
    reason.truncate(reason.floor_char_boundary(LENGTH_MAX));
    Some(reason)
}

/// Where the reason is among the lines of one life: at the head of a report of its death, or the most alarming last message.
pub fn place(lines: &[impl AsRef<str>], alarm: impl Fn(&str) -> u8) -> Option<usize> {
    let line = |at: &usize| lines[*at].as_ref();
    let messages = (lines.len().saturating_sub(REPORT_MAX)..lines.len()).filter(|at| !is_frame(line(at)));
    let deadly = messages.clone().find(|at| is_deadly(line(at)));
    deadly.or_else(|| messages.rev().take(MESSAGES).max_by_key(|at| (alarm(line(at)), *at)))
}

fn is_deadly(message: &str) -> bool {
    DEADLY.iter().any(|words| message.contains(words))
}

/// A line without a leading date that names its month, such as `7:M 27 Dec 2026 11:20:25.197` or `Dec 27 11:20:25`.
pub fn without_date(line: &str) -> &str {
    const MONTHS: [&str; 12] =
        ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];
    let (mut rest, mut has_month) = (line, false);
    for _ in 0..5 {
        let Some((word, after)) = rest.split_once(' ') else { break };
        rest = after.trim_start();
        has_month |= MONTHS.contains(&word);
        if has_month && word.matches(':').count() == 2 && word.starts_with(|c: char| c.is_ascii_digit()) {
            return rest;
        }
    }
    line
}

/// Whether it is a line of a stack trace.
pub fn is_frame(line: &str) -> bool {
    const STARTS: [&str; 7] = [
        "goroutine ",
        "created by ",
        "Traceback ",
        "stack backtrace",
        "note: run with",
        "note: Some details",
        "[signal ",
    ];
    line.starts_with(char::is_whitespace)
        || line.split(' ').next().is_some_and(|first| first.contains('(') && line.ends_with(')'))
        || STARTS.iter().any(|start| line.starts_with(start))
}

/// The lines without those of stack traces.
fn messages(lines: &[String]) -> Vec<String> {
    let mut messages: Vec<String> = Vec::new();
    for line in lines {
        match messages.last_mut() {
            _ if is_frame(line) => {}
            // Rust has the message of a panic in the next line.
            Some(last) if last.contains("panicked at") && last.ends_with(':') => {
                *last = format!("panic: {line}")
            }
            _ => messages.push(of_json(line).unwrap_or_else(|| line.trim_end().to_owned())),
        }
    }
    messages
}

/// The level, the message and the error of a structured line.
fn of_json(line: &str) -> Option<String> {
    let object: serde_json::Value = serde_json::from_str(line).ok()?;
    let fields =
        ["level", "msg", "message", "error", "err"].iter().filter_map(|key| object.get(key)?.as_str());
    Some(fields.collect::<Vec<_>>().join(": ")).filter(|text| !text.is_empty())
}

/// How alarming a message is, from 0 to 5.
pub fn rank(message: &str) -> u8 {
    let lower = message.to_lowercase();
    let has = |words: &[&str]| words.iter().any(|word| lower.contains(word));
    let first = message.split(':').next().unwrap_or_default();
    match () {
        () if message.starts_with("Caused by: ") || is_deadly(message) => 5,
        () if has(&["panic", "assert"]) => 4,
        () if !first.contains(' ') && (first.ends_with("Error") || first.ends_with("Exception")) => 3,
        () if has(&["fatal", "[ftl]", "critical"]) => 2,
        () if has(&["error", "[err]", "fail", "cannot"]) => 1,
        () => 0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_reason_is_found_among_stack_traces_and_farewells() {
        for (log, reason) in [
            (
                "error: no peer\npanic: bad index 7\n\ngoroutine 1 [running]:\nmain.(*s).run(0x1, {0x2})\n\t/a.go:1\ncreated by main.go",
                "panic: bad index 7",
            ),
            (
                "java.lang.RuntimeException: no start\n\tat a.B(B.java)\nCaused by: java.io.EOFException\n\t... 4 more\nERROR Exiting JVM",
                "Caused by: java.io.EOFException",
            ),
            (
                "Traceback (most recent call last):\n  File \"a.py\"\nValueError: empty file\nbye",
                "ValueError: empty file",
            ),
            ("thread 'main' panicked at src/a.rs:1:2:\nno log\nnote: run with a backtrace", "panic: no log"),
            ("{\"level\":\"fatal\",\"ts\":1,\"msg\":\"no start\",\"error\":\"EOF\"}", "fatal: no start: EOF"),
            (
                "may fail\n# Guru Meditation: bad file\n# crashed by signal: 11\n1\n2\n3\n4\n5\n6\n7\nmain(_serverPanic+0x1)[0x2]\nEND",
                "# Guru Meditation: bad file",
            ),
            ("hello\nbye", "bye"),
        ] {
            let lines = log.lines().filter(|line| !line.is_empty()).map(str::to_owned).collect();
            assert_eq!(of(&[lines]).as_deref(), Some(reason));
        }
        assert_eq!(of(&[Vec::new()]), None);
    }

    #[test]
    fn only_a_date_with_a_month_is_left_out() {
        assert_eq!(without_date("7:M 27 Dec 2026 11:20:25.197 # no file"), "# no file");
        assert_eq!(without_date("Dec  7 11:20:25 host: no file"), "host: no file");
        for line in ["May fail at any time", "failed at 11:20:25 again", ""] {
            assert_eq!(without_date(line), line);
        }
    }
}
