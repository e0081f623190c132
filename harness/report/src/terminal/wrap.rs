//! Breaks long lines at words. A row of a table goes on below its last column, and any other line is indented.
//!
//! Invariant: only white space changes. A word or a command stays whole, so that you can copy it. If it is too long, it gets a
//! line of its own. Colours take no room.

use unicode_width::UnicodeWidthChar;

/// How the commands begin that messages suggest.
const COMMANDS: [&str; 4] = ["raftcheck ", "sudo ", "apt-get ", "ulimit "];
/// The columns by which the rest of a line is indented.
const HANG: usize = 2;
/// The least room for the last column of a table.
const LAST_COLUMN_MIN: usize = 28;
/// Chinese text has no spaces. It may break after any character, but not after the opening ones or before the closing ones.
const OPENING: &str = "（《";
const CLOSING: &str = "，。、；：？！）”》";

/// A text whose lines have `width` columns at most.
pub fn wrap(text: &str, width: usize) -> String {
    let wrapped = |line: &str| if columns(line) <= width { line.to_owned() } else { wrap_line(line, width) };
    text.split('\n').map(wrapped).collect::<Vec<_>>().join("\n")
}

fn wrap_line(line: &str, width: usize) -> String {
    let (prose, command) = line.split_at(start_of_command(line).unwrap_or(line.len()));
    let hang = hang(prose, width);
    let mut text = String::new();
    let mut column = 0;
    let mut has_word = false;
    for piece in pieces(prose).chain([command]).filter(|piece| !piece.is_empty()) {
        let word = piece.trim_end_matches(' ');
        if has_word && !word.is_empty() && column + columns(word) > width {
            // A long path may fit if it is indented less.
            column = if hang + columns(word) <= width { hang } else { hang.min(2 * HANG) };
            text.truncate(text.trim_end_matches(' ').len());
            text += &format!("\n{:column$}", "");
        }
        text += piece;
        column += columns(piece);
        has_word |= !word.is_empty();
    }
    text
}

/// The parts of a line between which it may break. Each has the space that follows it.
fn pieces(line: &str) -> impl Iterator<Item = &str> {
    let mut rest = line;
    std::iter::from_fn(move || {
        let mut pairs = rest.chars().zip(rest.char_indices().skip(1));
        let may_break = |one, next| {
            one == ' '
                || columns_of(one) > 1 && !OPENING.contains(one) && next != ' ' && !CLOSING.contains(next)
        };
        let end = pairs.find(|(one, (_, next))| may_break(*one, *next)).map_or(rest.len(), |(_, (at, _))| at);
        let piece;
        (piece, rest) = rest.split_at(end);
        (!piece.is_empty()).then_some(piece)
    })
}

/// Where the command begins that a line ends with. It follows a label, or stands alone.
fn start_of_command(line: &str) -> Option<usize> {
    let is_command = |text: &str| {
        let unquoted = text.split('\'').step_by(2).collect::<Vec<_>>().join("''");
        let is_sentence =
            [", ", "; ", ". ", "  ", "，", "；", "。"].iter().any(|mark| unquoted.contains(mark));
        COMMANDS.iter().any(|start| text.starts_with(start)) && !is_sentence
    };
    let indent = line.len() - line.trim_start_matches(' ').len();
    let labels = line.match_indices(": ").chain(line.match_indices('：')).map(|(at, label)| at + label.len());
    std::iter::once(indent).chain(labels).filter(|at| is_command(&line[*at..])).min()
}

/// The column in which the rest of a line stands.
fn hang(line: &str, width: usize) -> usize {
    let indent = line.len() - line.trim_start_matches(' ').len();
    let gaps = line.match_indices(' ').map(|(at, _)| at + 1).filter(|at| {
        indent > 0 && *at > indent && line[..*at].ends_with("  ") && !line[*at..].starts_with(' ')
    });
    let cells = gaps.map(|at| columns(&line[..at])).take_while(|column| column + LAST_COLUMN_MIN <= width);
    cells.last().unwrap_or((indent + HANG).min(width / 2))
}

/// The columns that a text takes on a terminal.
pub fn columns(text: &str) -> usize {
    let mut is_colour = false;
    let of = |character: char| {
        let is_hidden = is_colour || character == '\x1b';
        is_colour = is_hidden && !character.is_ascii_alphabetic();
        if is_hidden { 0 } else { columns_of(character) }
    };
    text.chars().map(of).sum()
}

/// A control character has no width of its own, and counts as one column.
fn columns_of(character: char) -> usize {
    character.width().unwrap_or(1)
}

/// The beginning of a plain text as one line of `room` columns at most. A cut ends with dots.
pub fn shorten(text: &str, room: usize) -> String {
    const DOTS: &str = "...";
    let text = text.replace(char::is_control, " ");
    if columns(&text) <= room {
        return text;
    }
    let mut used = DOTS.len();
    let fits = |character: &char| {
        used += columns_of(*character);
        used <= room
    };
    text.chars().take_while(fits).chain(DOTS.chars().take(room)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sentence_hangs_and_a_row_goes_on_below_its_last_column() {
        assert_eq!(wrap("note: one two three four\nshort\n", 15), "note: one two\n  three four\nshort\n");
        assert_eq!(
            wrap("  kill   Kills nodes with SIGKILL, and starts them again", 40),
            "  kill   Kills nodes with SIGKILL, and\n         starts them again"
        );
    }

    #[test]
    fn a_command_or_a_path_stays_whole() {
        let command = "raftcheck run a.yaml --set 'x=[1, 2]' --seed 7";
        assert_eq!(wrap(&format!("AGAIN: {command}"), 30), format!("AGAIN:\n  {command}"));
        assert_eq!(wrap(&format!("重试：{command}"), 30), format!("重试：\n  {command}"));
        assert_eq!(wrap(&format!("  {command}"), 30), format!("  {command}"));
        assert_eq!(wrap("page a/very/long/path.html is it", 20), "page\n  a/very/long/path.html\n  is it");
        assert_eq!(wrap("raftcheck runs, and judges", 20), "raftcheck runs, and\n  judges");
    }

    #[test]
    fn colours_take_no_room_and_chinese_twice_as_much() {
        assert_eq!(wrap("\x1b[32;1mok\x1b[0m one two", 10), "\x1b[32;1mok\x1b[0m one two");
        assert_eq!(wrap("节点挂了，还能写吗", 8), "节点挂\n  了，还\n  能写吗");
        assert_eq!(wrap("节点挂（12）", 8), "节点挂\n  （12）");
        assert_eq!(shorten("节点\x1b挂了还能写", 10), "节点 挂...");
        assert_eq!(shorten("abcdef", 2), "..");
    }

    #[test]
    fn a_combining_accent_takes_no_room() {
        assert_eq!(columns("cafe\u{301} ✅"), 7);
    }
}
