//! The few lines that say why a node has crashed: its crash message, and the frames or lines next to it.

use rundir::stack::{self, Frame, Owner};
use rundir::{ExitRecord, crash_message};

use super::message;
use super::relevance::Relevance;

/// The most lines that lead up to the crash message, including it.
const LEADING: usize = 4;
/// The most lines that begin with the crash message, if a stack trace of an unknown form follows it.
const TRAILING: usize = 7;

/// Positions among the last lines of a process.
pub(super) struct Excerpt {
    pub(super) crash_message: usize,
    /// All lines that are worth quoting.
    pub(super) shown: Vec<usize>,
    /// Where in the code it crashed, and who called that.
    pub(super) frames: Vec<(String, Relevance)>,
}

pub(super) fn excerpt(lines: &[&str]) -> Option<Excerpt> {
    let is_frame = |at: usize| lines.get(at).is_some_and(|line| message::is_frame(line));
    let crash_message = crash_message::place(lines, |line| message::alarm(&message::of(line)))?;
    let next = crash_message + 1;
    let frames = describe(&stack::of_crash(lines, crash_message));
    let shown = if lines[crash_message].contains("panicked at ") && next < lines.len() && !is_frame(next) {
        // Rust has the message of a panic in the next line.
        vec![crash_message, next]
    } else if !frames.is_empty() {
        vec![crash_message]
    } else if is_frame(next) {
        (crash_message..crash_message + TRAILING).filter(|at| *at == crash_message || is_frame(*at)).collect()
    } else {
        (next.saturating_sub(LEADING)..next).collect()
    };
    Some(Excerpt { crash_message, shown, frames })
}

/// The innermost frame and the first one of the store's own code are never left out.
fn describe(frames: &[Frame]) -> Vec<(String, Relevance)> {
    let own = frames.iter().position(|frame| frame.owner == Owner::Store);
    let row = |(at, frame): (usize, &Frame)| match at {
        0 => (format!("crashed in {frame}"), Relevance::Essential),
        _ if Some(at) == own => {
            (format!("reached from the store's own code in {frame}"), Relevance::Essential)
        }
        _ => (format!("called from {frame}"), Relevance::Clue),
    };
    frames.iter().enumerate().map(row).collect()
}

/// The messages that say why a node has exited, from the lines that its record quotes.
pub(crate) fn of_exit(exit: &ExitRecord) -> Vec<String> {
    let lines: Vec<&str> = exit.earlier_crash_message().into_iter().chain(exit.printed_lines()).collect();
    let (shown, frames) = match excerpt(&lines) {
        Some(excerpt) => (excerpt.shown, excerpt.frames),
        None => ((lines.len().saturating_sub(LEADING)..lines.len()).collect(), Vec::new()),
    };
    let quoted = shown.into_iter().take(LEADING).map(|at| message::of(lines[at]));
    quoted.chain(frames.into_iter().map(|(text, _)| text)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(lines: &[&str], crash_message: Option<&str>) -> Vec<String> {
        of_exit(&ExitRecord {
            is_by_signal: false,
            node: "n1".to_owned(),
            at: 0,
            status: String::new(),
            last: format!("  the end of err.log:\n    {}\n", lines.join("\n    ")),
            words: crash_message.map(str::to_owned),
            is_failed_start: false,
        })
    }

    #[test]
    fn the_crash_message_is_shown_and_not_the_last_line() {
        let java =
            ["java.io.EOFException", "\tat a.B.c(B.java)", "INFO a", "INFO b", "INFO c", "ERROR Exiting"];
        assert_eq!(shown(&java, None), ["java.io.EOFException", "crashed in B.c (B.java)"]);
        let python = ["up", "Traceback (most)", "  File a", "    b()", "ValueError: a | b", "bye"];
        assert_eq!(shown(&python, None), python[1..5]);
        assert_eq!(shown(&["  a", "  b"], None), ["  a", "  b"]);
        assert_eq!(shown(&["  a"], Some("panic: no log")), ["panic: no log", "  a"]);
    }
}
