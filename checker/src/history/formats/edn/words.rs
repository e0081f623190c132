//! Gives each scalar one canonical spelling: `1.50` becomes `1.5`, and `\u0061` becomes `\a`.

use std::borrow::Cow;

/// How long a character is that begins with this byte.
pub(super) fn length(first: u8) -> usize {
    match first {
        0xf0.. => 4,
        0xe0.. => 3,
        0xc0.. => 2,
        _ => 1,
    }
}

/// Whether the byte at this place stands after a backslash that is not escaped itself.
pub(super) fn is_escaped(text: &[u8], at: usize) -> bool {
    text[..at].iter().rev().take_while(|&&byte| byte == b'\\').count() % 2 == 1
}

/// The canonical spelling of a number that is not a 64-bit integer, or `None` if `word` needs none. Large
/// integers, decimals (`1.5M`) and floats stay distinct. A ratio has only one spelling anyway.
pub(super) fn number(word: &str) -> Option<Cow<'_, str>> {
    let unsigned = word.trim_start_matches(['+', '-']);
    let is = |also: &[u8], text: &str| text.bytes().all(|byte| byte.is_ascii_digit() || also.contains(&byte));
    if !unsigned.starts_with(|first: char| first.is_ascii_digit()) || word.len() > unsigned.len() + 1 {
        return None;
    }
    let sign = if word.starts_with('-') { "-" } else { "" };
    let whole = unsigned.strip_suffix('N').unwrap_or(unsigned);
    if is(&[], whole) {
        return Some(format!("{sign}{}", whole.trim_start_matches('0')).into());
    }
    if let Some(decimal) = unsigned.strip_suffix('M').filter(|decimal| is(b".", decimal)) {
        let short = match decimal.contains('.') {
            true => decimal.trim_end_matches('0').trim_end_matches('.'),
            false => decimal,
        };
        return Some(format!("{sign}{short}M").into());
    }
    if !is(b".eE+-", unsigned) {
        return None;
    }
    let float: f64 = word.parse().ok()?;
    // Zero has one sign here, as `=` has it.
    float.is_finite().then(|| format!("{:?}", if float == 0.0 { 0.0 } else { float }).into())
}

/// The characters that have names.
const NAMED: [(&str, char); 6] = [
    ("newline", '\n'),
    ("space", ' '),
    ("tab", '\t'),
    ("return", '\r'),
    ("formfeed", '\u{c}'),
    ("backspace", '\u{8}'),
];

/// The character of this word, which begins with a backslash; nothing if there is none.
pub(super) fn character(word: &str) -> Option<Cow<'_, str>> {
    let name = &word[1..];
    let coded = |digits: &str, radix| u32::from_str_radix(digits, radix).ok().and_then(char::from_u32);
    let character = match (name.chars().count(), name.as_bytes().first()?) {
        (1, _) => name.chars().next(),
        (5, b'u') => coded(&name[1..], 16),
        (2..=4, b'o') => coded(&name[1..], 8),
        _ => return NAMED.iter().any(|(known, _)| *known == name).then_some(Cow::Borrowed(word)),
    }?;
    Some(match NAMED.iter().find(|(_, known)| *known == character) {
        Some((name, _)) => format!("\\{name}").into(),
        None => format!("\\{character}").into(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_has_one_spelling() {
        for (word, expected) in [
            ("1.50", Some("1.5")),
            ("1e3", Some("1000.0")),
            ("-0.0", Some("0.0")),
            ("+012345678901234567890N", Some("12345678901234567890")),
            ("1.50M", Some("1.5M")),
            ("-10M", Some("-10M")),
            ("1/3", None),
            ("a1", None),
            ("-", None),
            ("1e999", None),
        ] {
            assert_eq!(number(word).as_deref(), expected, "{word}");
        }
    }

    #[test]
    fn a_character_has_one_spelling() {
        for (word, expected) in [
            ("\\a", Some("\\a")),
            ("\\u0061", Some("\\a")),
            ("\\o141", Some("\\a")),
            ("\\ä", Some("\\ä")),
            ("\\newline", Some("\\newline")),
            ("\\u000a", Some("\\newline")),
            ("\\new", None),
            ("\\uzzzz", None),
        ] {
            assert_eq!(character(word).as_deref(), expected, "{word}");
        }
    }
}
