//! The few lines that tell why a node has ended: the reason, and the frames or lines next to it.

use records::last_words;

use super::message;

/// The most lines that lead up to the reason, with it.
const LEADING: usize = 4;
/// The most lines that begin with the reason, if a stack trace follows it.
const TRAILING: usize = 7;

/// The place of the reason among the last lines of a process, and the places of all lines that are worth showing.
pub(super) fn reason(lines: &[&str]) -> Option<(usize, Vec<usize>)> {
    let is_frame = |at: usize| lines.get(at).is_some_and(|line| message::is_frame(line));
    let reason = last_words::place(lines, |line| message::alarm(&message::of(line)))?;
    let near = match is_frame(reason + 1) {
        true => reason..reason + TRAILING,
        false => (reason + 1).saturating_sub(LEADING)..reason + 1,
    };
    Some((reason, near.filter(|at| *at <= reason || is_frame(*at)).collect()))
}

/// Splits a piece of evidence into how a node ended, and the messages that tell why. Other evidence has no messages.
pub(crate) fn parts(what: &str) -> (&str, Vec<String>) {
    let Some((end, said)) = what.split_once("; it said last: ") else { return (what, Vec::new()) };
    // The lines of each file are indented below its name, and their tabs are escaped.
    let lines =
        said.split(" | ").filter(|line| !line.starts_with("  the end of ") && !line.trim().is_empty());
    let lines: Vec<String> =
        lines.map(|line| line.strip_prefix("    ").unwrap_or(line).replace("\\t", "\t")).collect();
    let lines: Vec<&str> = lines.iter().map(String::as_str).collect();
    let last = || (lines.len().saturating_sub(LEADING)..lines.len()).collect();
    let told = reason(&lines).map_or_else(last, |(_, told)| told);
    (end, told.into_iter().take(LEADING).map(|at| message::of(lines[at])).collect())
}

#[cfg(test)]
mod tests {
    use super::parts;

    #[test]
    fn the_reason_is_shown_and_not_the_farewell() {
        let told = |lines: &[&str]| {
            parts(&format!("ended; it said last:   the end of err.log: |     {}", lines.join(" |     "))).1
        };
        let java =
            ["java.io.EOFException", "\\tat a.B.c(B.java)", "INFO a", "INFO b", "INFO c", "ERROR Exiting"];
        assert_eq!(told(&java), ["java.io.EOFException", "  at B.c(B.java)"]);
        let python = ["up", "Traceback (most)", "  File a", "    b()", "ValueError: empty", "bye"];
        assert_eq!(told(&python), python[1..5]);
        assert_eq!(told(&["  a", "  b"]), ["  a", "  b"]);
        assert_eq!(parts("read x -> 1"), ("read x -> 1", Vec::new()));
    }
}
