//! The few lines that say why a node has crashed: its crash message, and the frames or lines next to it.

use rundir::{ExitRecord, crash_message};

use super::message;

/// The most lines that lead up to the crash message, including it.
const LEADING: usize = 4;
/// The most lines that begin with the crash message, if a stack trace follows it.
const TRAILING: usize = 7;

/// Positions among the last lines of a process.
pub(super) struct Excerpt {
    pub(super) crash_message: usize,
    /// All lines that are worth showing.
    pub(super) shown: Vec<usize>,
}

pub(super) fn excerpt(lines: &[&str]) -> Option<Excerpt> {
    let is_frame = |at: usize| lines.get(at).is_some_and(|line| message::is_frame(line));
    let crash_message = crash_message::place(lines, |line| message::alarm(&message::of(line)))?;
    let next = crash_message + 1;
    let near = if is_frame(next) {
        crash_message..crash_message + TRAILING
    } else {
        next.saturating_sub(LEADING)..next
    };
    Some(Excerpt { crash_message, shown: near.filter(|at| *at <= crash_message || is_frame(*at)).collect() })
}

/// The messages that say why a node has exited, from the lines that its record quotes.
pub(crate) fn of_exit(exit: &ExitRecord) -> Vec<String> {
    let lines: Vec<&str> = exit.earlier_crash_message().into_iter().chain(exit.printed_lines()).collect();
    let shown = match excerpt(&lines) {
        Some(excerpt) => excerpt.shown,
        None => (lines.len().saturating_sub(LEADING)..lines.len()).collect(),
    };
    shown.into_iter().take(LEADING).map(|at| message::of(lines[at])).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(lines: &[&str], crash_message: Option<&str>) -> Vec<String> {
        of_exit(&ExitRecord {
            node: "n1".to_owned(),
            at: 0,
            status: String::new(),
            last: format!("  the end of err.log:\n    {}\n", lines.join("\n    ")),
            words: crash_message.map(str::to_owned),
        })
    }

    #[test]
    fn the_crash_message_is_shown_and_not_the_last_line() {
        let java =
            ["java.io.EOFException", "\tat a.B.c(B.java)", "INFO a", "INFO b", "INFO c", "ERROR Exiting"];
        assert_eq!(shown(&java, None), ["java.io.EOFException", "  at B.c(B.java)"]);
        let python = ["up", "Traceback (most)", "  File a", "    b()", "ValueError: a | b", "bye"];
        assert_eq!(shown(&python, None), python[1..5]);
        assert_eq!(shown(&["  a", "  b"], None), ["  a", "  b"]);
        assert_eq!(shown(&["  a"], Some("panic: no log")), ["panic: no log", "  a"]);
    }
}
