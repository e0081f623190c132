//! The placeholders that a text of a store file may hold, and what only looks as if it would be filled.
//!
//! Invariant: braces and dollars of other languages are left alone, unless they spell a placeholder or stand where no program reads
//! that language. Even then they get only a warning, because the store may expect this very text.

use std::collections::BTreeSet;
use std::rc::Rc;

use stores::described::{FUNCTIONS, Placeholder, is_script, placeholders};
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

    /// Whether the file has this text anywhere.
    pub(crate) fn file_has(&self, text: &str) -> bool {
        self.source.contains(text)
    }

    pub(crate) fn and<'a>(&self, more: impl IntoIterator<Item = &'a str>) -> Self {
        let mut all = self.clone();
        all.names.extend(more.into_iter().map(str::to_owned));
        all
    }

    /// Reports the placeholders of a text that are unknown.
    pub(crate) fn check(&self, text: &str, place: &SourceSpan, out: &mut Diagnostics) {
        for found in placeholders(text) {
            let Some(problem) = self.problem(text, &found, place) else { continue };
            // `{a:base64}` with an unknown name and `${name}` may be meant literally.
            if self.names.contains(found.name) == found.form.is_some() {
                out.push(problem);
            } else {
                out.warn(problem);
            }
        }
    }

    /// Like [`Self::check`], for a text in which braces may be meant literally, such as a file name or a pointer.
    pub(crate) fn warn_of_unknown(&self, text: &str, place: &SourceSpan, out: &mut Diagnostics) {
        for problem in placeholders(text).filter_map(|found| self.problem(text, &found, place)) {
            out.warn(problem);
        }
    }

    /// Like [`Self::warn_of_unknown`], for a text that a store may say, such as `{ok}`. Only what resembles a placeholder is taken
    /// for one.
    pub(crate) fn check_quoted(&self, text: &str, place: &SourceSpan, out: &mut Diagnostics) {
        let of_calls = FUNCTIONS.iter().flat_map(|(_, names)| names.iter().copied());
        let all: Vec<&str> = self.names.iter().map(String::as_str).chain(OF_NODES).chain(of_calls).collect();
        let resembles =
            |found: &Placeholder<'_>| all.contains(&found.name) || suggest::alike(found.name, &all).is_some();
        for problem in
            placeholders(text).filter(resembles).filter_map(|found| self.problem(text, &found, place))
        {
            out.warn(problem);
        }
    }

    /// Like [`Self::check`], for a text that goes to the store as it is. Nobody else fills anything there.
    pub(crate) fn check_sent(&self, text: &str, place: &SourceSpan, out: &mut Diagnostics) {
        self.check(text, place, out);
        self.warn_of_variables(text, place, out);
        self.warn_of_capitals(text, place, out);
    }

    /// Warns of `{KEY}` where `{key}` is known.
    pub(crate) fn warn_of_capitals(&self, text: &str, place: &SourceSpan, out: &mut Diagnostics) {
        let lower = text.to_ascii_lowercase();
        for found in placeholders(&lower).filter(|found| self.names.contains(found.name)) {
            let written = &text[found.range.clone()];
            if *written != lower[found.range.clone()] && !text[..found.range.start].ends_with('$') {
                let problem = Diagnostic::new(
                    self.narrow(place, "", written),
                    format!("`{written}` is no placeholder"),
                );
                out.warn(problem.label(format!("did you mean `{}`?", &lower[found.range])));
            }
        }
    }

    /// Like [`Self::check`], for the words of a command. Only a shell fills variables in them.
    pub(crate) fn check_command(&self, words: &[String], place: &SourceSpan, out: &mut Diagnostics) {
        words.iter().for_each(|word| self.check(word, place, out));
        if (0..words.len()).any(|index| is_script(words, index)) {
            return;
        }
        // After `-c` or `-e` an interpreter has its script, with dollars of its own.
        let is_for_an_interpreter =
            |index: usize| index > 0 && ["-c", "-e", "-S"].contains(&words[index - 1].as_str());
        for (_, word) in words.iter().enumerate().filter(|(index, _)| !is_for_an_interpreter(*index)) {
            self.warn_of_variables(word, place, out);
            let value = word.rsplit('=').next().and_then(|value| value.split('/').next());
            self.warn_of_bare_variable(value.unwrap_or_default(), place, out);
        }
    }

    /// Warns of each `${TOKEN}`.
    pub(crate) fn warn_of_variables(&self, text: &str, place: &SourceSpan, out: &mut Diagnostics) {
        let braced = text.split("${").skip(1).filter_map(|rest| Some(rest.split_once('}')?.0));
        for inner in braced.filter(|inner| is_variable(inner.split(':').next().unwrap_or(inner))) {
            out.warn(self.not_filled(&format!("${{{inner}}}"), place));
        }
    }

    /// Warns of a word that is a `$TOKEN`.
    pub(crate) fn warn_of_bare_variable(&self, word: &str, place: &SourceSpan, out: &mut Diagnostics) {
        if word.strip_prefix('$').is_some_and(is_variable) {
            out.warn(self.not_filled(word, place));
        }
    }

    fn not_filled(&self, variable: &str, place: &SourceSpan) -> Diagnostic {
        Diagnostic::new(
            self.narrow(place, "", variable),
            format!("`{variable}` is not filled, because no shell reads this text"),
        )
        .help(
            "it is passed on as it stands. If you mean its value, write that, or make it a setting: `settings: { token: [abc] }` gives you `{token}`",
        )
        .help("in a command, a shell can fill it: `sh -c 'exec ./server \"$TOKEN\"'`")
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
        let all: Vec<String> = words.iter().map(|word| format!("{{{word}}}")).collect();
        let help = match all.as_slice() {
            [] => "no placeholder is filled here".to_owned(),
            all => format!("known here: {}", all.join(" ")),
        };
        Some(Diagnostic::new(place, message).label(label).help(help))
    }

    /// The place of a part of a text that may have many lines. `before` is the text up to that part.
    fn narrow(&self, place: &SourceSpan, before: &str, part: &str) -> SourceSpan {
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

fn is_variable(name: &str) -> bool {
    name.starts_with(|c: char| c.is_ascii_uppercase())
        && name.chars().all(|c| c.is_ascii_uppercase() || c.is_ascii_digit() || c == '_')
        && !OF_THE_LINKER.contains(&name)
}
