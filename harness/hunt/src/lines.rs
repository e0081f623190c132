//! Fits texts into 80 columns.
//!
//! Invariant: a path or a command is never broken, so that it can be pasted. It stands on a line that begins with [`WHOLE`].

const COLUMNS: usize = 80;
/// The beginning of a line that stays whole.
pub const WHOLE: &str = "    ";

/// The text with its long lines broken between words.
pub fn fit(text: &str) -> String {
    let line = |line: &str| if line.starts_with(WHOLE) { line.to_owned() } else { wrap(line, "") };
    text.split('\n').map(line).collect::<Vec<_>>().join("\n")
}

/// Breaks one line. The further lines begin with its indentation, and then with `hang`.
pub fn wrap(line: &str, hang: &str) -> String {
    let words = line.trim_start_matches(' ');
    let indent = &line[..line.len() - words.len()];
    let (mut text, mut width) = (indent.to_owned(), indent.len());
    // A key of YAML stays with its value.
    let mut is_after_key = false;
    let is_gap = |sign: char| {
        let is_gap = sign == ' ' && (!is_after_key || hang.is_empty());
        is_after_key = sign == ':';
        is_gap
    };
    for (number, word) in words.split(is_gap).enumerate() {
        let length = word.chars().count();
        if number > 0 && width + 1 + length > COLUMNS {
            text += &format!("\n{indent}{hang}");
            width = indent.len() + hang.len();
        } else if number > 0 {
            text.push(' ');
            width += 1;
        }
        text += word;
        width += length;
    }
    text
}

/// A path or a command after its label, or below it if both do not fit into one line.
pub fn labelled(label: &str, whole: &str) -> String {
    match format!("  {label:<10} {whole}") {
        line if line.chars().count() <= COLUMNS => line + "\n",
        _ => format!("  {label}\n{WHOLE}{whole}\n"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sentences_are_broken_and_commands_are_not() {
        let (sentence, command) = ("word ".repeat(20), format!("raftcheck explain '{}'", "a b/".repeat(20)));
        let text = fit(&format!("  {}\n{}", sentence.trim_end(), labelled("why", &command)));
        let (first, second) = (["word"; 15].join(" "), ["word"; 5].join(" "));
        assert_eq!(text, format!("  {first}\n  {second}\n  why\n    {command}\n"));
        assert_eq!(wrap(&format!("{first} how: kill"), "  "), format!("{first}\n  how: kill"));
        assert_eq!(labelled("page", "a.html"), "  page       a.html\n");
    }
}
