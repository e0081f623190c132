//! Splits what a node prints into lines, including those that never get their line feed.
//!
//! Invariants: every byte comes out in some line; a line that may be a fragment says so, because `term 1` may have been meant to
//! be `term 12`; text is excused if and only if a part of it was printed while the node had an excuse.

/// A longer line comes out in pieces.
const LINE_BYTES_MAX: usize = 1 << 20;
/// The pieces overlap by this much, so that no cut hides a message.
const OVERLAP_BYTES: usize = 4096;

/// Whether a fault gave the node a reason to give up.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Excuse {
    #[default]
    None,
    Fault,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Line {
    pub(crate) text: Vec<u8>,
    pub(crate) excuse: Excuse,
    /// Whether it may be a fragment, or out of order.
    pub(crate) is_uncertain: bool,
    /// Whether it is only the beginning of a line that comes out again later.
    pub(crate) is_preview: bool,
}

#[derive(Debug, Default)]
pub(crate) struct LineBuffer {
    /// The beginning of a line that has no line feed yet.
    open: Vec<u8>,
    excuse: Excuse,
    /// Whether an earlier piece of the open line has come out.
    is_continued: bool,
}

impl LineBuffer {
    pub(crate) fn push(&mut self, bytes: &[u8], excuse: Excuse) -> Vec<Line> {
        let mut lines = Vec::new();
        if !bytes.is_empty() && excuse > self.excuse {
            // The excuse does not cover what was printed before it.
            lines.extend(self.preview());
        }
        for part in bytes.split_inclusive(|byte| *byte == b'\n') {
            self.excuse = self.excuse.max(excuse);
            if let Some(end) = part.strip_suffix(b"\n") {
                self.open.extend_from_slice(end);
                lines.push(self.take());
            } else {
                self.open.extend_from_slice(part);
            }
        }
        if self.open.len() > LINE_BYTES_MAX {
            let overlap = self.open[self.open.len() - OVERLAP_BYTES..].to_vec();
            let excuse = self.excuse;
            lines.extend(self.end());
            *self = Self { open: overlap, excuse, is_continued: true };
        }
        lines
    }

    /// Ends the open line, because nothing more will come.
    pub(crate) fn end(&mut self) -> Option<Line> {
        let line = self.take();
        (!line.text.is_empty()).then_some(Line { is_uncertain: true, ..line })
    }

    /// The open line as it is now.
    pub(crate) fn preview(&self) -> Option<Line> {
        let line =
            || Line { text: self.open.clone(), excuse: self.excuse, is_uncertain: true, is_preview: true };
        (!self.open.is_empty()).then(line)
    }

    fn take(&mut self) -> Line {
        let Self { open, excuse, is_continued } = std::mem::take(self);
        Line { text: open, excuse, is_uncertain: is_continued, is_preview: false }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seen(lines: &[Line]) -> Vec<(&str, Excuse, bool)> {
        lines
            .iter()
            .map(|line| (str::from_utf8(&line.text).unwrap(), line.excuse, line.is_uncertain))
            .collect()
    }

    #[test]
    fn the_last_line_needs_no_line_feed_and_is_not_continued_by_the_next_start() {
        let mut buffer = LineBuffer::default();
        let mut lines = buffer.push(b"one\nter", Excuse::None);
        lines.extend(buffer.push(b"m 1", Excuse::None));
        lines.extend(buffer.push(b"", Excuse::Fault));
        lines.extend(buffer.end());
        lines.extend(buffer.push(b"2\n", Excuse::None));
        assert_eq!(buffer.end(), None);
        assert_eq!(
            seen(&lines),
            [("one", Excuse::None, false), ("term 1", Excuse::None, true), ("2", Excuse::None, false)]
        );
    }

    #[test]
    fn an_excuse_covers_only_what_was_printed_under_it() {
        let mut buffer = LineBuffer::default();
        let mut lines = buffer.push(b"bad", Excuse::None);
        lines.extend(buffer.push(b" worse", Excuse::Fault));
        lines.extend(buffer.push(b"\nlater\n", Excuse::None));
        assert_eq!(
            seen(&lines),
            [
                ("bad", Excuse::None, true),
                ("bad worse", Excuse::Fault, false),
                ("later", Excuse::None, false)
            ]
        );
    }

    #[test]
    fn no_cut_of_a_very_long_line_hides_a_word() {
        let mut buffer = LineBuffer::default();
        let mut lines = buffer.push(&[&[b'.'; LINE_BYTES_MAX][..], b"FAT"].concat(), Excuse::None);
        lines.extend(buffer.push(b"AL\n", Excuse::None));
        assert!(lines.len() == 2 && lines[1].text.ends_with(b"FATAL"));
        assert!(lines.iter().all(|line| line.is_uncertain));
    }

    #[test]
    fn any_output_comes_out_whole_however_it_arrives() {
        testkit::mutated::check(&["term 1\r\n\nterm 12\nopen"], 4000, |bytes| {
            let mut buffer = LineBuffer::default();
            let mut lines =
                Vec::from_iter(bytes.chunks(7).flat_map(|piece| buffer.push(piece, Excuse::None)));
            lines.extend(buffer.end());
            let texts = Vec::from_iter(lines.into_iter().map(|line| line.text));
            assert!(
                bytes.len() > LINE_BYTES_MAX
                    || texts.join(&b'\n') == bytes.strip_suffix(b"\n").unwrap_or(bytes)
            );
        });
    }
}
