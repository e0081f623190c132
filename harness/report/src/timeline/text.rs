//! A timeline as lines of text.
//!
//! Invariant: no character of a store can steer the terminal, and no line is wider than asked.

use checker::history::visible;

use super::relevance::{Relevance, UNCROWDED};
use super::rows::{Row, RowKind};
use super::{Focus, RunTimeline, seconds};
use crate::{Style, terminal};

/// The width of a time, with the space after it.
const TIME: usize = 8;
const WIDTH_MIN: usize = 40;
const LEGEND: &str = "!! fault  => proof  | log line.";
const OPTIONS: &str = "See more with --lines, --from, --to or --node.";
const SAVED_CLUSTER: &str = "This run started from a saved cluster, so the cause may lie in an earlier run.";

/// A text in `most` lines at most, broken at words.
fn wrap(text: &str, width: usize, most: usize) -> Vec<String> {
    let columns = |character: char| terminal::columns(character.encode_utf8(&mut [0; 4]));
    let text =
        text[..text.floor_char_boundary(8 * width.saturating_mul(most).min(1 << 16))].replace('\t', "  ");
    let text = visible(&text);
    let mut rest = text.trim_end();
    let mut lines = Vec::new();
    loop {
        let is_last = lines.len() + 1 >= most;
        let end = |width: usize| {
            let mut used = 0;
            let mut is_beyond = |character| {
                used += columns(character);
                used > width
            };
            rest.char_indices().find(|(_, character)| is_beyond(*character)).map(|(at, _)| at)
        };
        let Some(full) = end(width) else { break };
        if is_last {
            lines.push(format!("{}...", &rest[..end(width - 3).unwrap_or(full)]));
            return lines;
        }
        let space = rest[..rest.ceil_char_boundary(full + 1)].rfind(' ').filter(|at| *at > full / 2);
        let (line, after) = rest.split_at(space.unwrap_or(full));
        lines.push(line.to_owned());
        rest = after.trim_start();
    }
    lines.push(rest.to_owned());
    lines
}

impl Row {
    /// The lines of the row, wrapped to fit `width`, without its time.
    pub(super) fn wrapped(&self, width: usize) -> Vec<String> {
        let (sign, most) = match self.kind {
            RowKind::Fault => ("!!", 3),
            RowKind::Proof => ("=>", 3),
            RowKind::Lost | RowKind::Role => ("  ", 4),
            RowKind::Frame => ("  ", 3),
            RowKind::Log if self.score > Relevance::Unusual.score() => ("  ", 3),
            _ => ("  ", 2),
        };
        let bar = if self.kind == RowKind::Log { " |" } else { "" };
        let nodes =
            if self.nodes.is_empty() { String::new() } else { format!("{}{bar} ", self.nodes.join(" ")) };
        let lines = wrap(&format!("{nodes}{}", self.text), width.max(WIDTH_MIN) - TIME - 3, most);
        lines
            .iter()
            .enumerate()
            .map(|(at, line)| format!("{} {line}", if at == 0 { sign } else { "  " }))
            .collect()
    }
}

impl RunTimeline {
    fn head(&self, width: usize) -> Vec<String> {
        let width = width.max(WIDTH_MIN);
        let mut about = format!("{}; times in seconds", self.subject);
        let result = match &self.violation {
            Some(violation) => {
                match self.faults.iter().filter(|fault| fault.start <= violation.end()).count() {
                    _ if self.has_steps() => {}
                    0 => about += "; no fault came before it",
                    // Not all of them may have a row.
                    count if count > UNCROWDED => about += &format!("; {count} faults came before it"),
                    _ => {}
                }
                if !violation.also.is_empty() {
                    about += &format!("; also violated: {}", violation.also.join(", "));
                }
                // All crashes have one summary, so the crash message says more.
                let what = if violation.exits.is_empty() { &violation.summary } else { &violation.title };
                format!("{}: {what}", violation.check)
            }
            None => "No check was violated in this run.".to_owned(),
        };
        let mut lines = wrap(&result, width, 4);
        lines.extend(wrap(&about, width, 3));
        if self.is_from_saved_cluster && self.violation.is_some() {
            lines.extend(wrap(SAVED_CLUSTER, width, 3));
        }
        if !self.has_timed_logs {
            lines.extend(wrap(
                "This run has no times of log lines. `raftcheck replay` records them.",
                width,
                2,
            ));
        }
        lines
    }

    fn has_steps(&self) -> bool {
        self.facts.iter().any(|row| row.kind == RowKind::Step)
    }

    /// How many lines are not rows.
    pub(super) fn frame_lines(&self, focus: &Focus) -> usize {
        self.head(focus.width).len()
            + 1
            + wrap(&format!("{LEGEND} {OPTIONS}"), focus.width.max(WIDTH_MIN), 2).len()
    }

    pub fn text(&self, focus: &Focus, style: Style) -> String {
        self.text_with(&format!("{LEGEND} {OPTIONS}"), focus, style)
    }

    /// The text for readers who have not got the run, and so cannot ask for more of it.
    pub(super) fn excerpt(&self, focus: &Focus) -> String {
        self.text_with(LEGEND, focus, Style::Plain)
    }

    fn text_with(&self, legend: &str, focus: &Focus, style: Style) -> String {
        let mut lines = self.head(focus.width);
        lines[0] = style.bold(&lines[0]);
        lines.push(String::new());
        for row in self.rows(focus) {
            for (at, line) in row.wrapped(focus.width).iter().enumerate() {
                let time = if at == 0 { seconds(row.at) } else { String::new() };
                let line = match row.kind {
                    RowKind::Fault | RowKind::Lost => style.warn(line),
                    RowKind::Proof => style.bad(line),
                    _ => line.clone(),
                };
                let time = format!("{:>7}", time[..time.len().min(TIME - 1)].trim_end_matches('.'));
                lines.push(format!("{} {line}", style.faint(&time)));
            }
        }
        lines.extend(wrap(legend, focus.width.max(WIDTH_MIN), 2).iter().map(|line| style.faint(line)));
        lines.join("\n") + "\n"
    }
}

#[cfg(test)]
mod tests {
    use super::wrap;

    #[test]
    fn a_text_is_broken_at_words_and_cut_at_its_last_line() {
        assert_eq!(wrap("one two three four", 9, 3), ["one two", "three", "four"]);
        assert_eq!(wrap("one two three four five", 9, 2), ["one two", "three ..."]);
        assert_eq!(wrap("日志日志日志日志", 9, 2), ["日志日志", "日志日志"]);
        assert_eq!(wrap("a\x1b[2Jb\r", 40, 1), ["a\\u{1b}[2Jb\\r"]);
    }
}
