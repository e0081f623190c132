//! The one line in which a program says why it ends.

/// Only so many of its last messages can be the reason. Earlier errors were survived.
pub const MESSAGES: usize = 8;
const LENGTH_MAX: usize = 300;

/// The reason among the last lines of some streams. The later stream wins a tie.
pub fn of(streams: &[Vec<String>]) -> Option<String> {
    let messages = streams.iter().flat_map(|lines| {
        let mut messages = messages(lines);
        messages.split_off(messages.len().saturating_sub(MESSAGES))
    });
    let mut reason = messages.max_by_key(|message| rank(message))?;
    reason.truncate(reason.floor_char_boundary(LENGTH_MAX));
    Some(reason)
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
        () if message.starts_with("Caused by: ") => 5,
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
            ("hello\nbye", "bye"),
        ] {
            let lines = log.lines().filter(|line| !line.is_empty()).map(str::to_owned).collect();
            assert_eq!(of(&[lines]).as_deref(), Some(reason));
        }
        assert_eq!(of(&[Vec::new()]), None);
    }
}
