//! The one line in which a program says why it exits, and the place in its code.
//!
//! Invariant: the ids of findings in users' files depend on the lines that [`reason`], [`deadly_place`] and [`most_alarming_place`]
//! choose, so these choices must not change.

/// Only this many of its last messages can be the reason. Earlier errors were survived.
const MESSAGES: usize = 8;
/// What a program prints only when it dies. A long report follows it, with registers, statistics and advice.
const DEADLY: [&str; 5] = [
    "Guru Meditation: ",
    "' is not true",
    " crashed by signal",
    "ERROR: AddressSanitizer",
    "] Check failed: ",
];
/// Such a report has at most this many lines.
const REPORT_MAX: usize = 2000;
const LENGTH_MAX: usize = 300;
/// A panic hook prints at most this many messages after a panic, such as a request for a bug report.
const PANIC_ADVICE_MAX: usize = 40;
/// The messages of the panics that only follow from an earlier one.
const SECONDARY_PANICS: [&str; 4] = [
    "panic in a function that cannot unwind",
    "panic in a destructor during cleanup",
    "value: Any { .. }",
    "value: PoisonError",
];

/// The reason among the last lines of some streams. The later stream wins a tie.
pub fn of(streams: &[Vec<String>]) -> Option<String> {
    reason(streams, |messages| place(messages, Alarm::of))
}

/// The most alarming of the messages that `place` chooses, one from each stream.
pub fn reason(streams: &[Vec<String>], place: impl Fn(&[String]) -> Option<usize>) -> Option<String> {
    let reasons = streams.iter().filter_map(|lines| {
        let mut messages = messages(lines);
        Some(messages.swap_remove(place(&messages)?))
    });
    let mut reason = reasons.max_by_key(|message| Alarm::of(message))?;
    reason.truncate(reason.floor_char_boundary(LENGTH_MAX));
    Some(reason)
}

/// Everything that distinguishes one crash from another.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Crash {
    /// The whole message, with the causes that follow it.
    pub message: String,
    /// The innermost frame of its stack trace. It has no line number if the trace names a function, so that it survives edits.
    pub location: Option<String>,
}

/// Finds the crash in a log whose reason [`of`] has given as `words`.
pub fn in_full(lines: &[String], words: &str) -> Option<Crash> {
    let message_at = |at: usize| {
        let line = &lines[at];
        if at > 0 && is_rust_panic(&lines[at - 1]) {
            return format!("panic: {line}");
        }
        of_json(line).unwrap_or_else(|| line.trim_end().to_owned())
    };
    let is_reason = |at: &usize| {
        let message = message_at(*at);
        message[..message.floor_char_boundary(LENGTH_MAX)] == *words
    };
    let mut at = (0..lines.len()).rev().find(is_reason)?;
    // `Alarm` knows only English, so it may have chosen a farewell, or an earlier error that was survived.
    let nearby = match Alarm::of(words) {
        Alarm::None => at.saturating_sub(MESSAGES)..at + 1,
        Alarm::Error => at..lines.len().min(at + MESSAGES),
        _ => at..at,
    };
    at = nearby.rev().find(|at| is_foreign_alarm(&lines[*at])).unwrap_or(at);
    let before = &lines[..at];
    let after = &lines[at + 1..];
    let mut message = message_at(at);
    let json: serde_json::Value = serde_json::from_str(&lines[at]).unwrap_or_default();
    let fields = ["reason", "cause", "panic", "exception"].iter().filter_map(|key| json[key].as_str());
    for cause in fields.chain(causes(after)) {
        message.push_str(": ");
        message.push_str(cause);
    }
    let location = json["caller"].as_str().map(source_location);
    Some(Crash {
        message,
        location: location.or_else(|| frame_before(before)).or_else(|| frame_after(after)),
    })
}

fn is_foreign_alarm(line: &str) -> bool {
    const ALARMS: [&str; 18] = [
        "错误",
        "錯誤",
        "致命",
        "失败",
        "失敗",
        "崩溃",
        "エラー",
        "오류",
        "실패",
        "ошибка",
        "сбой",
        "помилка",
        "fehler",
        "erreur",
        "erro:",
        "błąd",
        "خطأ",
        "त्रुटि",
    ];
    let lower = line.to_lowercase();
    !is_frame(line) && ALARMS.iter().any(|alarm| lower.contains(alarm))
}

/// The indented causes that C++ and Rust print below a message.
fn causes(after: &[String]) -> Vec<&str> {
    match after {
        [first, ..] if first.trim_start().starts_with("what():") => vec![first.trim()],
        [first, rest @ ..] if first == "Caused by:" => {
            rest.iter().take_while(|line| line.starts_with(' ')).map(|line| line.trim()).collect()
        }
        _ => Vec::new(),
    }
}

/// A place such as `src/log.rs:12`, without the directories of an absolute path.
pub fn source_location(place: &str) -> String {
    match place.rsplit_once('/') {
        Some((_, name)) if place.starts_with('/') => name.to_owned(),
        _ => place.to_owned(),
    }
}

fn is_rust_panic(line: &str) -> bool {
    line.contains("panicked at") && line.trim_end().ends_with(':')
}

/// Rust and Python print the place before the message.
fn frame_before(before: &[String]) -> Option<String> {
    if let Some(last) = before.last().filter(|line| is_rust_panic(line)) {
        let (_, place) = last.split_once("panicked at ")?;
        let (without_column, _) = place.trim_end().trim_end_matches(':').rsplit_once(':')?;
        return Some(source_location(without_column));
    }
    let frames = before.iter().rev().take_while(|line| line.starts_with(' ')).map(|line| line.trim());
    let mut code = "";
    for line in frames {
        if let Some((file, rest)) = line.strip_prefix("File \"").and_then(|rest| rest.split_once('"')) {
            let (_, function) = rest.split_once(", in ")?;
            return Some(format!("{} in {function}: {code}", file.rsplit('/').next()?));
        }
        code = line;
    }
    None
}

/// Go and Java print it after the message.
fn frame_after(after: &[String]) -> Option<String> {
    let function = |line: &str| Some(line.rsplit_once('(')?.0.trim().to_owned());
    if let Some(frame) = after.first()?.strip_prefix("\tat ") {
        return function(frame);
    }
    let start = after.iter().take(MESSAGES).position(|line| line.starts_with("goroutine "))?;
    // The runtime and the logger are in every trace.
    let is_own = |line: &&String| {
        !["\t", "runtime.", "panic(", "log.", "go.uber.org/zap"].iter().any(|start| line.starts_with(start))
    };
    function(after[start + 1..].iter().find(is_own)?)
}

/// Where the reason is among the lines of one life: at the head of a report of its death, at its last panic, or at the most alarming
/// last message.
pub fn place(lines: &[impl AsRef<str>], alarm: impl Fn(&str) -> Alarm) -> Option<usize> {
    deadly_place(lines).or_else(|| panic_place(lines)).or_else(|| most_alarming_place(lines, alarm))
}

/// The last lines that are no frames, each with its position.
fn last_messages(lines: &[impl AsRef<str>]) -> impl DoubleEndedIterator<Item = (usize, &str)> {
    let last = lines.iter().map(AsRef::as_ref).enumerate().skip(lines.len().saturating_sub(REPORT_MAX));
    last.filter(|(_, line)| !is_frame(line))
}

/// Where the report of a death begins.
pub fn deadly_place(lines: &[impl AsRef<str>]) -> Option<usize> {
    last_messages(lines).find(|(_, line)| is_deadly(line)).map(|(at, _)| at)
}

/// Where the most alarming of the last messages is.
pub fn most_alarming_place(lines: &[impl AsRef<str>], alarm: impl Fn(&str) -> Alarm) -> Option<usize> {
    last_messages(lines).rev().take(MESSAGES).max_by_key(|(at, line)| (alarm(line), *at)).map(|(at, _)| at)
}

/// The last panic with a reason of its own, unless the program has gone on after it, or has given another reason since.
fn panic_place(lines: &[impl AsRef<str>]) -> Option<usize> {
    let mut records = 0;
    for (at, line) in last_messages(lines).rev().take(PANIC_ADVICE_MAX) {
        let is_panics_message = at > 0 && is_rust_panic(lines[at - 1].as_ref());
        if line.starts_with("panic: ") || line.contains("panicked at ") {
            let message = lines.get(at + 1).filter(|_| is_rust_panic(line)).map_or(line, AsRef::as_ref);
            if !SECONDARY_PANICS.iter().any(|words| message.contains(words)) {
                return Some(at);
            }
        } else if is_log_record(line) && !is_panics_message {
            records += 1;
            if records >= MESSAGES || Alarm::of(line) >= Alarm::Fatal {
                return None;
            }
        }
    }
    None
}

/// Whether a line reports an event of its own, because it has a time, a level or the name of an exception. The advice of a panic hook
/// has none of them.
fn is_log_record(line: &str) -> bool {
    const LEVELS: [&str; 7] = ["debug", "info", "warn", "warning", "error", "fatal", "critical"];
    let is_time = |bytes: &[u8]| matches!(bytes, [b'0'..=b'9', b':', b'0'..=b'9', b'0'..=b'9', b':']);
    let first = line.split(' ').next().unwrap_or_default().trim_matches(['[', ']', ':']);
    let has_level = LEVELS.iter().any(|level| first.eq_ignore_ascii_case(level));
    // The runtime of Rust prints this when it aborts after a panic.
    (has_level && !line.starts_with("fatal runtime error: failed to initiate panic"))
        || line.starts_with('{')
        || line.as_bytes().windows(5).any(is_time)
        || matches!(Alarm::of(line), Alarm::Exception | Alarm::RootCause)
}

fn is_deadly(message: &str) -> bool {
    DEADLY.iter().any(|words| message.contains(words))
}

/// A line without a leading date that names its month, such as `7:M 27 Dec 2026 11:20:25.197` or `Dec 27 11:20:25`.
pub fn without_date(line: &str) -> &str {
    const MONTHS: [&str; 12] =
        ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];
    let mut rest = line;
    let mut has_month = false;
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
            Some(last) if is_rust_panic(last) => *last = format!("panic: {line}"),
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

/// How likely a message is to be the reason of a crash, from least to most.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Alarm {
    None,
    /// The message mentions an error or a failure.
    Error,
    Fatal,
    /// The message begins with the name of an exception.
    Exception,
    /// A panic or a failed assertion.
    Panic,
    /// The cause of an exception, or the head of a crash report.
    RootCause,
}

impl Alarm {
    pub fn of(message: &str) -> Self {
        let lower = message.to_lowercase();
        let has = |words: &[&str]| words.iter().any(|word| lower.contains(word));
        let first = message.split(':').next().unwrap_or_default();
        if message.starts_with("Caused by: ") || is_deadly(message) {
            Alarm::RootCause
        } else if has(&["panic", "assert"]) {
            Alarm::Panic
        } else if !first.contains(' ') && (first.ends_with("Error") || first.ends_with("Exception")) {
            Alarm::Exception
        } else if has(&["fatal", "[ftl]", "critical"]) {
            Alarm::Fatal
        } else if has(&["error", "[err]", "fail", "cannot"]) {
            Alarm::Error
        } else {
            Alarm::None
        }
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
    fn a_panic_is_named_by_its_message_unless_the_program_went_on() {
        let advice = format!("{}at the time of this error.\nVERSION: 1", "Please report this.\n".repeat(9));
        let abort = "thread 'a' panicked at core/src/panicking.rs:2:5:\npanic in a function that cannot unwind\n\
                     thread caused non-unwinding panic. aborting.";
        let join = "thread 'main' panicked at src/main.rs:9:1:\ncalled `Result::unwrap()` on an `Err` value: Any { .. }";
        let served = format!("{}bye", "10:11:12 served a call\n".repeat(9));
        let gave_up = format!("{advice}\nFATAL no disk");
        for (after, reason) in [
            (advice.as_str(), "panic: no log"),
            (abort, "panic: no log"),
            (join, "panic: no log"),
            ("note: run with a backtrace", "panic: no log"),
            (served.as_str(), "bye"),
            (gave_up.as_str(), "FATAL no disk"),
        ] {
            let log = format!("panicked at src/a.rs:1:2:\nno log\n{after}");
            let streams = [Vec::from_iter(log.lines().map(str::to_owned))];
            assert_eq!(of(&streams).unwrap(), reason);
            let at = place(&streams[0], Alarm::of);
            assert_eq!(at == Some(0), reason == "panic: no log", "{after}");
        }
    }

    #[test]
    fn a_crash_has_its_whole_message_and_its_place() {
        let long = format!("fatal: {} end", "and so on ".repeat(50));
        for (log, message, location) in [
            (long.as_str(), long.as_str(), None),
            (
                "thread 'a' panicked at src/a.rs:10:2:\nno log\nnote: run with it",
                "panic: no log",
                Some("src/a.rs:10"),
            ),
            (
                "Traceback (most recent call last):\n  File \"/x/a.py\", line 9, in run\n    go()\n  File \"/x/a.py\", line 3, in go\n    assert ok\n           ^^\nAssertionError",
                "AssertionError",
                Some("a.py in go: assert ok"),
            ),
            (
                "panic: nil map\ngoroutine 1 [running]:\npanic({0x1})\n\t/go/panic.go:1\nmain.(*s).run(0x1)\n\t/a.go:1",
                "panic: nil map",
                Some("main.(*s).run"),
            ),
            (
                "java.lang.NullPointerException\n\tat a.B.c(B.java:7)",
                "java.lang.NullPointerException",
                Some("a.B.c"),
            ),
            ("Error: no start\nCaused by:\n    no log", "Error: no start: no log", None),
            ("ошибка: нет журнала\nдо свидания", "ошибка: нет журнала", None),
            ("error: no peer\nエラー：ログなし", "エラー：ログなし", None),
        ] {
            let lines: Vec<String> = log.lines().map(str::to_owned).collect();
            let crash = in_full(&lines, &of(std::slice::from_ref(&lines)).unwrap()).unwrap();
            assert_eq!((crash.message.as_str(), crash.location.as_deref()), (message, location));
        }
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
