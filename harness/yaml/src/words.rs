//! Single values that are one of some words, or have a form.

use units::UnitError;
use util::suggest;

use crate::diagnostics::{Diagnostic, Diagnostics, SourceSpan};
use crate::tree::YamlNode;

/// A value of the wrong form.
pub fn malformed(place: SourceSpan, name: &str, text: &str, error: UnitError) -> Diagnostic {
    let diagnostic = Diagnostic::new(place, format!("`{name}` cannot be `{text}`")).label(error.why);
    match error.meant {
        Some(meant) => diagnostic.help(format!("did you mean `{meant}`?")),
        None => diagnostic,
    }
}

/// One of some words.
pub fn word(
    node: &YamlNode,
    text: &str,
    words: &[&'static str],
    name: &str,
    out: &mut Diagnostics,
) -> Option<&'static str> {
    let found = words.iter().copied().find(|word| *word == text);
    if found.is_none() {
        let label = suggest::did_you_mean(text, words).unwrap_or_else(|| "unknown value".to_owned());
        let diagnostic =
            Diagnostic::new(node.place.clone(), format!("`{name}` cannot be `{text}`")).label(label);
        out.push(diagnostic.help(format!("it is {}", suggest::one_of(words))));
    }
    found
}

pub const DIRECTORY_NAMES: &str =
    "use at most 64 lower-case letters, digits, `-`, `_` and `.`, the first a letter or digit";

pub fn names_a_directory(text: &str) -> bool {
    let plain = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || matches!(c, '-' | '_' | '.');
    let begins_well = text.starts_with(|c: char| c.is_ascii_lowercase() || c.is_ascii_digit());
    begins_well && text.chars().all(plain) && text.len() <= 64
}
