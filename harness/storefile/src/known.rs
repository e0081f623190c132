//! The placeholders that a text of a store file may hold, and what only looks as if it would be filled.
//!
//! Invariant: what looks as if it would be filled, and is not, is refused. Braces and dollars of other languages are left alone, unless
//! they resemble a placeholder or stand where no program reads that language.

use std::collections::BTreeSet;
use std::rc::Rc;

use stores::described::{FUNCTIONS, Placeholder, placeholders};
use stores::environment;
use util::suggest;

use super::OF_NODES;
use yaml::diagnostics::{Diagnostic, Diagnostics, SourceSpan};

/// Variables that the dynamic linker fills itself.
const OF_THE_LINKER: [&str; 3] = ["ORIGIN", "LIB", "PLATFORM"];

/// The placeholders that a text may hold.
#[derive(Clone)]
pub(crate) struct KnownNames {
    names: BTreeSet<String>,
    /// The text of the file.
    source: Rc<str>,
}

impl KnownNames {
    /// No placeholder at all.
    pub(crate) fn nothing(source: &str) -> Self {
        Self { names: BTreeSet::new(), source: source.into() }
    }

    /// No placeholder at all, in the same file.
    pub(crate) fn none(&self) -> Self {
        Self { names: BTreeSet::new(), source: Rc::clone(&self.source) }
    }

    pub(crate) fn has(&self, name: &str) -> bool {
        self.names.contains(name)
    }

    /// Whether the file has this text anywhere.
    pub(crate) fn file_has(&self, text: &str) -> bool {
        self.source.contains(text)
    }

    pub(crate) fn and<'a>(&self, more: impl IntoIterator<Item = &'a str>) -> Self {
        let mut all = self.clone();
        all.names.extend(more.into_iter().map(str::to_owned));
        all
    }

    /// Reports the placeholders of a text that are unknown or misspelt.
    pub(crate) fn check(&self, text: &str, place: &SourceSpan, out: &mut Diagnostics) {
        self.check_among(placeholders(text), text, place, out);
    }

    /// Like [`Self::check`], for a text that a program reads. It may have names of its own, as in `${dir}` and `%{http_code}`.
    pub(crate) fn check_for_program(&self, text: &str, place: &SourceSpan, out: &mut Diagnostics) {
        let is_ours = |found: &Placeholder<'_>| {
            self.has(found.name) || !text[..found.range.start].ends_with(['$', '%'])
        };
        self.check_among(placeholders(text).filter(is_ours), text, place, out);
    }

    fn check_among<'t>(
        &self,
        found: impl Iterator<Item = Placeholder<'t>>,
        text: &str,
        place: &SourceSpan,
        out: &mut Diagnostics,
    ) {
        for problem in found.filter_map(|found| self.problem(text, &found, place)) {
            out.push(problem);
        }
        for (written, word) in words_in_braces(text) {
            let meant = self.names.iter().find(|name| letters(name) == letters(word));
            // Other languages write their names in capitals, but not as a whole word or as the beginning of a path.
            let stands_alone = text
                .strip_prefix(written)
                .is_some_and(|rest| rest.is_empty() || rest.starts_with(['/', ':']));
            if let Some(meant) =
                meant.filter(|_| !can_be_a_name(word) && (word.contains(char::is_lowercase) || stands_alone))
            {
                out.push(self.no_placeholder(written, place).label(format!("did you mean `{{{meant}}}`?")));
            }
        }
        self.refuse_references(text, place, out);
    }

    /// Refuses `{environment:NAME}`, which only the value of a setting may have.
    fn refuse_references(&self, text: &str, place: &SourceSpan, out: &mut Diagnostics) {
        for (written, name) in environment::attempted_references(text) {
            let (reference, setting) = (environment::reference(name), name.to_ascii_lowercase());
            let problem =
                Diagnostic::new(self.narrow(place, "", written), "only a setting can refer to a variable");
            out.push(problem.help(format!(
                "add `settings: {{ {setting}: {{ default: \"{reference}\" }} }}`, and write `{{{setting}}}` here"
            )));
        }
    }

    /// Like [`Self::check`], for a text that a store may say, such as `{ok}`. Only what resembles a placeholder is taken for one.
    pub(crate) fn check_quoted(&self, text: &str, place: &SourceSpan, out: &mut Diagnostics) {
        let of_calls = FUNCTIONS.iter().flat_map(|(_, names)| names.iter().copied());
        let all: Vec<&str> = self.names.iter().map(String::as_str).chain(OF_NODES).chain(of_calls).collect();
        let resembles =
            |found: &Placeholder<'_>| all.contains(&found.name) || suggest::alike(found.name, &all).is_some();
        for problem in
            placeholders(text).filter(resembles).filter_map(|found| self.problem(text, &found, place))
        {
            out.push(problem);
        }
        self.refuse_references(text, place, out);
    }

    /// Like [`Self::check`], for a text that goes to the store as it is. Nobody else fills anything there.
    pub(crate) fn check_sent(&self, text: &str, place: &SourceSpan, out: &mut Diagnostics) {
        self.check(text, place, out);
        self.refuse_variables(text, place, out);
        let spaced = text.strip_prefix("{ ").and_then(|rest| rest.strip_suffix(" }"));
        if let Some(meant) = spaced.filter(|name| self.has(name)) {
            out.push(self.no_placeholder(text, place).label(format!("did you mean `{{{meant}}}`?")));
        }
        for (written, word) in words_in_braces(text).filter(|(_, word)| !can_be_a_name(word)) {
            // `check` has reported the other spellings of a known name.
            match self.names.iter().find(|name| letters(name) == letters(word)) {
                Some(meant) if !word.contains(char::is_lowercase) => out
                    .push(self.no_placeholder(written, place).label(format!("did you mean `{{{meant}}}`?"))),
                None if word.starts_with(char::is_lowercase) => {
                    out.push(self.no_placeholder(written, place).help(self.listed()))
                }
                _ => {}
            }
        }
    }

    fn no_placeholder(&self, written: &str, place: &SourceSpan) -> Diagnostic {
        Diagnostic::new(self.narrow(place, "", written), format!("`{written}` is no placeholder"))
    }

    /// Refuses each `${TOKEN}`.
    pub(crate) fn refuse_variables(&self, text: &str, place: &SourceSpan, out: &mut Diagnostics) {
        let braced = text.split("${").skip(1).filter_map(|rest| Some(rest.split_once('}')?.0));
        for inner in braced.filter(|inner| is_variable(inner.split(':').next().unwrap_or(inner))) {
            out.push(self.not_filled(&format!("${{{inner}}}"), place));
        }
    }

    /// Refuses a word that is a `$TOKEN`.
    pub(crate) fn refuse_bare_variable(&self, word: &str, place: &SourceSpan, out: &mut Diagnostics) {
        if word.strip_prefix('$').is_some_and(is_variable) {
            out.push(self.not_filled(word, place));
        }
    }

    fn not_filled(&self, variable: &str, place: &SourceSpan) -> Diagnostic {
        Diagnostic::new(
            self.narrow(place, "", variable),
            format!("`{variable}` is not filled, because no shell reads this text"),
        )
        .help("make it a setting: `settings: { token: { default: \"{environment:TOKEN}\" } }` gives you `{token}`")
        .help("if you mean this very text, make that the value of the setting")
    }

    fn listed(&self) -> String {
        match Vec::from_iter(self.names.iter().map(|name| format!("{{{name}}}"))).as_slice() {
            [] => "no placeholder is filled here".to_owned(),
            all => format!("known here: {}", all.join(" ")),
        }
    }

    /// What is wrong with a placeholder, if anything.
    fn problem(&self, text: &str, found: &Placeholder<'_>, place: &SourceSpan) -> Option<Diagnostic> {
        let name = found.name;
        let before = &text[..found.range.start];
        let place = self.narrow(place, before, &text[found.range.clone()]);
        let known = self.names.contains(name);
        // A shell takes `${number}` for one of its arguments, and `${value}` is a price.
        let makes_a_variable =
            before.ends_with('$') && ["data", "folder", "address", "port", "name", "key"].contains(&name);
        let message = match found.form {
            None | Some("base64") if !known => format!("`{{{name}}}` stands for nothing here"),
            Some(form) if known && form != "base64" => {
                format!("`{{{name}}}` can be written as `base64`, and not as `{form}`")
            }
            None if makes_a_variable => format!("`${{{name}}}` keeps its `$`: write `{{{name}}}`"),
            _ => return None,
        };
        let words: Vec<&str> = self.names.iter().map(String::as_str).collect();
        let label =
            if known { String::new() } else { suggest::did_you_mean(name, &words).unwrap_or_default() };
        let problem = Diagnostic::new(place, message).label(label.clone()).help(self.listed());
        Some(match known || !label.is_empty() {
            true => problem,
            false => problem.help(
                "to keep the braces, make this text the value of a setting, and write the setting here",
            ),
        })
    }

    /// The place of a part of a text that may have many lines. `before` is the text up to that part.
    pub(crate) fn narrow(&self, place: &SourceSpan, before: &str, part: &str) -> SourceSpan {
        // The place of such a text is only its first line.
        let written = self.source.get(place.range.start..).unwrap_or_default();
        let found = written.match_indices(part).nth(before.matches(part).count());
        let start = found.map(|(offset, _)| place.range.start + offset);
        start.map_or_else(|| place.clone(), |start| SourceSpan::file(start..start + part.len()))
    }
}

/// Whether a word in braces is a placeholder.
pub(crate) fn can_be_a_name(word: &str) -> bool {
    placeholders(&format!("{{{word}}}")).any(|found| found.name == word)
}

/// Each word in braces that no `$` or `%` precedes, with and without its braces.
fn words_in_braces(text: &str) -> impl Iterator<Item = (&str, &str)> {
    text.match_indices('{').filter_map(|(start, _)| {
        let end = start + text[start..].find('}')?;
        let word = &text[start + 1..end];
        let is_word = word.chars().all(|sign| sign.is_ascii_alphanumeric() || "-_".contains(sign));
        (is_word && !text[..start].ends_with(['$', '%'])).then(|| (&text[start..=end], word))
    })
}

/// A name without its case and its separators.
fn letters(name: &str) -> String {
    name.replace(['-', '_'], "").to_ascii_lowercase()
}

pub(crate) fn is_variable(name: &str) -> bool {
    name.starts_with(|c: char| c.is_ascii_uppercase())
        && name.chars().all(|c| c.is_ascii_uppercase() || c.is_ascii_digit() || c == '_')
        && !OF_THE_LINKER.contains(&name)
}
