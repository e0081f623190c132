//! Untrusted text on its way into a page.

use std::path::Path;

/// The text as content or as an attribute in double quotes.
pub(crate) fn html(text: &str) -> String {
    let mut safe = String::with_capacity(text.len() + 8);
    for c in text.chars() {
        match c {
            '&' => safe.push_str("&amp;"),
            '<' => safe.push_str("&lt;"),
            '>' => safe.push_str("&gt;"),
            '"' => safe.push_str("&quot;"),
            '\'' => safe.push_str("&#39;"),
            // Neither HTML nor a reader knows what to do with the others.
            c if c.is_control() && c != '\n' && c != '\t' => safe.push('\u{fffd}'),
            c => safe.push(c),
        }
    }
    safe
}

/// A sentence as content. What stands between two backticks becomes code.
pub(crate) fn prose(text: &str) -> String {
    let mut safe = String::with_capacity(text.len() + 8);
    let mut rest = text;
    while let Some((before, (code, after))) =
        rest.split_once('`').and_then(|(before, open)| Some((before, open.split_once('`')?)))
    {
        safe.push_str(&format!("{}<code>{}</code>", html(before), html(code)));
        rest = after;
    }
    safe + &html(rest)
}

/// A sentence for a figure, which cannot show code.
pub(super) fn unquoted(text: &str) -> String {
    if text.matches('`').count().is_multiple_of(2) { text.replace('`', "") } else { text.to_owned() }
}

/// A relative path as the address of a link. No name can turn it into the address of another place.
pub fn address(path: &Path) -> String {
    let encoded = |&byte: &u8| {
        if byte.is_ascii_alphanumeric() || b"/-._".contains(&byte) {
            char::from(byte).to_string()
        } else {
            format!("%{byte:02X}")
        }
    };
    format!("./{}", path.as_os_str().as_encoded_bytes().iter().map(encoded).collect::<String>())
}

/// JSON inside a script element: nothing in it can end the element or open a comment.
pub(super) fn script(json: &str) -> String {
    let mut safe = String::with_capacity(json.len() + 8);
    for c in json.chars() {
        match c {
            // These stand only in strings of JSON, where an escape means the same.
            '<' => safe.push_str("\\u003c"),
            '>' => safe.push_str("\\u003e"),
            '&' => safe.push_str("\\u0026"),
            '\u{2028}' => safe.push_str("\\u2028"),
            '\u{2029}' => safe.push_str("\\u2029"),
            c => safe.push(c),
        }
    }
    safe
}

/// An upper bound on the size of the text in the script's data, in bytes.
pub(super) fn cost(text: &str) -> usize {
    let escaped = |byte: u8| byte < 0x20 || matches!(byte, b'<' | b'>' | b'&' | b'"' | b'\\');
    text.len() + 5 * text.bytes().filter(|&byte| escaped(byte)).count()
}

/// At most this many characters of a text.
pub(super) fn clip(text: &str, characters: usize) -> String {
    match text.char_indices().nth(characters) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}
