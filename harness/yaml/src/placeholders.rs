//! Values with a placeholder and without quotes: in `{ get: /kv/{key} }`, YAML takes `{key}` for a map.
//!
//! Invariant: a syntax error is blamed on a placeholder only if the quotes remove that error.

use std::ops::Range;

use super::diagnostics::{Diagnostic, ExpectedKind, SourceSpan, SourceText};

/// How many placeholders of a line are examined. Each costs a reading of the whole file.
const CANDIDATES_MAX: usize = 16;

/// The value whose placeholder causes the syntax error at the offset `at`. `ends_at` says where the reading of a text ends.
pub(crate) fn culprit(
    source: &str,
    at: usize,
    ends_at: impl Fn(&str) -> Option<usize>,
) -> Option<Diagnostic> {
    let start = source[..at].rfind('\n').map_or(0, |end| end + 1);
    let line = source[start..].lines().next()?;
    placeholders(line).take(CANDIDATES_MAX).find_map(|placeholder| {
        let value = value_around(line, placeholder.start);
        let place = start + value.start..start + value.end;
        let text = &line[value];
        let repaired = [&source[..place.start], &quoted(text), &source[place.end..]].concat();
        let old_end = at.max(place.end) + repaired.len() - source.len();
        let is_cause = !text.starts_with(['"', '\'']) && ends_at(&repaired).is_none_or(|end| end > old_end);
        is_cause.then(|| {
            let message = format!("YAML takes the braces of `{}` for a map", &line[placeholder]);
            Diagnostic::new(SourceSpan::file(place), message).help(help(text))
        })
    })
}

/// Adds the help to a problem with a value such as `{value}`, which is valid YAML, but is a map.
pub(crate) fn explain(found: &mut Diagnostic, source: &str) {
    let Some(text) = source.get(found.place.range.clone()) else { return };
    let is_meant_as_text = placeholders(text)
        .any(|placeholder| placeholder.len() == text.len() || found.expected == Some(ExpectedKind::Scalar));
    if found.place.origin == SourceText::File
        && is_meant_as_text
        && text.starts_with('{')
        && source[..found.place.range.start].trim_end().ends_with([':', ',', '[', '-'])
        && found.expected.is_some()
    {
        found.help.insert(0, help(text));
    }
}

fn help(value: &str) -> String {
    let what = if value.starts_with('/') { "a path" } else { "a value" };
    format!("put {what} with a placeholder in quotes: `{}`", quoted(value))
}

fn quoted(text: &str) -> String {
    if text.contains(['"', '\\']) { format!("'{}'", text.replace('\'', "''")) } else { format!("\"{text}\"") }
}

/// The places of `{key}`, `{value:base64}` and `${{ name }}` in a text.
fn placeholders(text: &str) -> impl Iterator<Item = Range<usize>> {
    text.match_indices('{').filter_map(|(start, _)| {
        let rest = &text[start + 1..];
        if text[..start].ends_with('$') && rest.starts_with('{') {
            return Some(start - 1..start + rest.find("}}")? + 3);
        }
        let length = rest.find(|c: char| !c.is_ascii_alphanumeric() && !"-_:".contains(c))?;
        (length > 0 && rest[length..].starts_with('}')).then_some(start..start + length + 2)
    })
}

/// The place of the value that has a placeholder at the offset `at` of its line.
fn value_around(line: &str, at: usize) -> Range<usize> {
    let after = |sign: &str| line[..at].rfind(sign).map(|found| found + sign.len());
    let start = [": ", ", ", " ["].into_iter().filter_map(after).max().or_else(|| after("- ")).unwrap_or(0);
    let start = line.len() - line[start..].trim_start().len();
    let rest = line[start..].split(" #").next().unwrap_or_default();
    // Outside of brackets, a comma does not end a value, and only a brace at its start is an error.
    let is_in_brackets = line[..start].contains(['{', '[']) || !rest.starts_with('{');
    let mut depth = 0_isize;
    let end = rest.char_indices().find(|(offset, c)| {
        depth += isize::from("{[".contains(*c)) - isize::from("}]".contains(*c));
        depth < 0 || (depth == 0 && is_in_brackets && rest[*offset..].starts_with(", "))
    });
    start..start + rest[..end.map_or(rest.len(), |(offset, _)| offset)].trim_end_matches([' ', ',']).len()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::diagnostics::Diagnostics;

    fn help_for(source: &str) -> String {
        let mut out = Diagnostics::default();
        assert_eq!(crate::tree::parse(source, &mut out), None, "{source}");
        out.first().unwrap().help.concat()
    }

    #[test]
    fn the_help_shows_the_whole_value_in_quotes() {
        for (source, value) in [
            ("read: { get: /{key}, missing: 404 }", "/{key}"),
            ("a: {post: /ü/{key}?if={expected},{new}}\r\nb: { get: /{key} }", "/ü/{key}?if={expected},{new}"),
            ("a: { body: {value}, put: /{key:base64} } # note", "/{key:base64}"),
            ("a: { put: \"/{key}\", body: v={value} }", "v={value}"),
            ("a: {\n  resp: GET {key},\n  missing: nil }", "GET {key}"),
            ("members: {name}={address}  # note", "{name}={address}"),
            ("start: {folder}/kv --tag \"a, b\"\nname: a", "{folder}/kv --tag \"a, b\""),
            ("start: [kv, --data={data}]", "--data={data}"),
            ("start:\n  - {folder}/kv", "{folder}/kv"),
            ("kill: { for: ${{ time }} }", "${{ time }}"),
        ] {
            assert_eq!(help_for(source), help(value), "{source}");
        }
    }

    #[test]
    fn another_mistake_beside_a_placeholder_is_not_blamed_on_it() {
        for source in ["a: { get: \"/{key}\" missing: 404 }", "a: { get: '/{key}' ]", "a: 1\n b: /{key}"] {
            assert!(!help_for(source).contains("placeholder"), "{source}");
        }
    }

    #[test]
    fn a_placeholder_that_was_read_as_a_map_gets_the_help_and_a_real_map_does_not() {
        for (value, helps) in [("{value}", 1), (r#"{"v": {value}}"#, 1), ("{ a: b }", 0)] {
            let source = format!("body: {value}");
            let mut found = Diagnostic::new(SourceSpan::file(6..source.len()), "expected a text, not a map")
                .expected(ExpectedKind::Scalar);
            explain(&mut found, &source);
            assert_eq!(found.help.len(), helps, "{value}");
        }
    }
}
