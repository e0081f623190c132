//! A story as lines of text.
//!
//! Invariant: no character of a store can steer the terminal, and no line is wider than asked.

use checker::history::visible;

use super::rows::{IN_FULL, Row, RowKind};
use super::{Focus, Story, seconds};
use crate::{Style, terminal};

/// The width of a time, with the blank after it.
const TIME: usize = 8;
const LEGEND: &str = "!! fault  => proof  | log line. See more with --lines, --from, --to or --node.";

/// A text in `most` lines at most, broken at words.
fn wrap(text: &str, width: usize, most: usize) -> Vec<String> {
    let columns = |one: char| terminal::columns(one.encode_utf8(&mut [0; 4]));
    let text =
        text[..text.floor_char_boundary(8 * width.saturating_mul(most).min(1 << 16))].replace('\t', "  ");
    let text = visible(&text);
    let (mut rest, mut lines) = (text.trim_end(), Vec::new());
    loop {
        let is_last = lines.len() + 1 >= most;
        let end = |width: usize| {
            let mut used = 0;
            let mut is_beyond = |one| {
                used += columns(one);
                used > width
            };
            rest.char_indices().find(|(_, one)| is_beyond(*one)).map(|(at, _)| at)
        };
        let Some(full) = end(width) else { break };
        if is_last {
            lines.push(format!("{}...", &rest[..end(width - 3).unwrap_or(full)]));
            return lines;
        }
        let blank = rest[..rest.ceil_char_boundary(full + 1)].rfind(' ').filter(|at| *at > full / 2);
        let (line, after) = rest.split_at(blank.unwrap_or(full));
        lines.push(line.to_owned());
        rest = after.trim_start();
    }
    lines.push(rest.to_owned());
    lines
}

impl Row {
    /// Its lines, without its time.
    pub(super) fn wrapped(&self, width: usize) -> Vec<String> {
        let (sign, most) = match self.kind {
            RowKind::Fault => ("!!", 3),
            RowKind::Proof => ("=>", 3),
            RowKind::Lost => ("  ", 4),
            RowKind::Log if self.score >= 45 => ("  ", 3),
            _ => ("  ", 2),
        };
        let bar = if self.kind == RowKind::Log { " |" } else { "" };
        let nodes =
            if self.nodes.is_empty() { String::new() } else { format!("{}{bar} ", self.nodes.join(" ")) };
        let lines = wrap(&format!("{nodes}{}", self.text), width.max(40) - TIME - 3, most);
        lines
            .iter()
            .enumerate()
            .map(|(at, line)| format!("{} {line}", if at == 0 { sign } else { "  " }))
            .collect()
    }
}

impl Story {
    fn head(&self, width: usize) -> Vec<String> {
        let (width, mut about) = (width.max(40), format!("{}; times in seconds", self.subject));
        let result = match &self.violation {
            Some(violation) => {
                match self.faults.iter().filter(|fault| fault.from <= violation.end()).count() {
                    _ if self.has_steps() => {}
                    0 => about += "; no fault came before it",
                    // Not all of them may have a row.
                    count if count > IN_FULL => about += &format!("; {count} faults came before it"),
                    _ => {}
                }
                about.extend(
                    (!violation.also.is_empty())
                        .then(|| format!("; also violated: {}", violation.also.join(", "))),
                );
                format!("{}: {}", violation.check, violation.summary)
            }
            None => "No check was violated in this run.".to_owned(),
        };
        let old = (!self.has_timed_logs)
            .then_some("This run has no times of log lines. `raftcheck replay` records them.");
        [
            wrap(&result, width, 3),
            wrap(&about, width, 2),
            old.map(|old| wrap(old, width, 2)).unwrap_or_default(),
        ]
        .concat()
    }

    fn has_steps(&self) -> bool {
        self.facts.iter().any(|row| row.kind == RowKind::Step)
    }

    /// How many lines are not rows.
    pub(super) fn frame_lines(&self, focus: &Focus) -> usize {
        self.head(focus.width).len() + 1 + wrap(LEGEND, focus.width.max(40), 2).len()
    }

    pub fn text(&self, focus: &Focus, style: Style) -> String {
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
        lines.extend(wrap(LEGEND, focus.width.max(40), 2).iter().map(|line| style.faint(line)));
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
