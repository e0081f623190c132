//! Bounds for recorded texts in reports. A store may answer with megabytes, and a stored verdict may quote all of them.
//!
//! Invariant: a cut says how much it leaves out, and keeps the end of the text, where a sentence says what is wrong.

/// The most characters of a line.
const LINE_MAX: usize = 1_000;

/// A text with about `most` characters at most.
pub(crate) fn to(most: usize, text: &str) -> String {
    let left_out = text.chars().count().saturating_sub(most);
    if left_out == 0 {
        return text.to_owned();
    }
    let byte = |character| text.char_indices().nth(character).map_or(text.len(), |(at, _)| at);
    let head = most - most / 3;
    format!("{} [{left_out} characters left out] {}", &text[..byte(head)], &text[byte(head + left_out)..])
}

/// A text without long lines.
pub fn lines(text: &str) -> String {
    text.split('\n').map(|line| to(LINE_MAX, line)).collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_long_line_keeps_its_beginning_and_its_end() {
        assert_eq!(super::to(6, "读到了很长很长的值"), "读到了很 [3 characters left out] 的值");
        let cut = super::lines(&format!("first\nread {} was never written\n", "x".repeat(1 << 20)));
        assert!(
            cut.len() < 1_100 && cut.starts_with("first\nread x") && cut.ends_with("x was never written\n")
        );
    }
}
