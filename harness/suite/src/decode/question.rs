//! `question:` what the suite answers.

use serde_json::Value;
use yaml::forms::{Custom, Parsed};
use yaml::key::{Key, key, keys};
use yaml::shape::{object, pattern, some, text, words};

use crate::Bilingual;
use crate::diagnostics::{Diagnostic, Diagnostics};
use crate::fields::{Fields, items, scalar};
use crate::question::Question;
use crate::tree::{MapEntry, YamlNode};

/// The groups of the catalogue.
const GROUPS: [&str; 11] = ["A", "B", "C", "D", "E", "F", "G", "H", "I", "J", "P"];

keys! {
    fn question_keys;

    /// The group of the catalogue.
    const GROUP: Key<Parsed<char>> = key("group", Parsed(|| words(&GROUPS), group)).required("group: A");
    /// Where it was asked.
    const ASKED: Key<Parsed<Vec<String>>> =
        key("asked", Parsed(|| some(pattern("^S[0-9]-[0-9]{3}$")), asked)).required("asked: [S1-023]");
    /// The answer in one or two sentences.
    const ANSWER: Key<Parsed<Bilingual>> = key("answer", LANGUAGES).required("answer: { zh: ..., en: ... }");
    /// Why it is so.
    const WHY: Key<Parsed<Bilingual>> = key("why", LANGUAGES).required("why: { zh: ..., en: ... }");
    /// Where one can read about it.
    const SOURCES: Key<Custom> = key("sources", Custom(|| some(text())));
}

keys! {
    /// The keys that [`both`] reads.
    pub(crate) fn language_keys;

    /// In Chinese.
    const ZH: Key<Custom> = key("zh", Custom(text)).required("zh: ...");
    /// In English.
    const EN: Key<Custom> = key("en", Custom(text)).required("en: ...");
}

pub(super) fn shape() -> Value {
    object([question_keys(), language_keys()])
}

/// Reads the section. The outer `None` stands for one with errors, the inner one for a suite without.
pub(super) fn read(entry: Option<&MapEntry>, out: &mut Diagnostics) -> Option<Option<Question>> {
    let Some(entry) = entry else { return Some(None) };
    let before = out.len();
    let mut fields = Fields::new(&entry.value, "`question`", out)?.at(entry.key_place.clone());
    let group = GROUP.read(&mut fields, out);
    let asked = ASKED.read(&mut fields, out);
    let question = both(&mut fields, out);
    let answer = ANSWER.read(&mut fields, out);
    let why = WHY.read(&mut fields, out);
    let sources = SOURCES.take(&mut fields).map(|entry| texts(&entry.value, "a source", out));
    fields.finish(out);
    if out.len() > before {
        return None;
    }
    let sources = sources.unwrap_or_default();
    Some(Some(Question {
        group: group?,
        asked: asked?,
        question: question?,
        answer: answer?,
        why: why?,
        sources,
    }))
}

fn group(entry: &MapEntry, out: &mut Diagnostics) -> Option<char> {
    let text = &scalar(&entry.value, "a group", out)?.text;
    if GROUPS.contains(&text.as_str()) {
        return text.chars().next();
    }
    let diagnostic = Diagnostic::new(entry.value.place.clone(), format!("there is no group `{text}`"));
    out.push(diagnostic.help(format!("the groups are {}", GROUPS.join(", "))));
    None
}

/// Numbers of questions, `S1-023`. None at all is allowed: nobody has to have asked what is worth an answer.
fn asked(entry: &MapEntry, out: &mut Diagnostics) -> Option<Vec<String>> {
    let mut numbers = Vec::new();
    for item in items(&entry.value) {
        let Some(text) = scalar(item, "a number such as `S1-023`", out).map(|scalar| &scalar.text) else {
            continue;
        };
        if !is_number(text) {
            let diagnostic =
                Diagnostic::new(item.place.clone(), format!("`{text}` is no number of a question"));
            out.push(diagnostic.help("a number has the form `S1-023`: document, then question"));
        } else if numbers.contains(text) {
            out.push(Diagnostic::new(item.place.clone(), format!("`{text}` stands here twice")));
        }
        numbers.push(text.clone());
    }
    Some(numbers)
}

/// Whether the text has the form of a question's number: `S1-023`.
pub(crate) fn is_number(text: &str) -> bool {
    let bytes = text.as_bytes();
    bytes.len() == 6
        && bytes[0] == b'S'
        && bytes[1].is_ascii_digit()
        && bytes[2] == b'-'
        && bytes[3..].iter().all(u8::is_ascii_digit)
}

/// A map that has one text in both languages.
pub(crate) const LANGUAGES: Parsed<Bilingual> = Parsed(|| object([language_keys()]), nested);

fn nested(entry: &MapEntry, out: &mut Diagnostics) -> Option<Bilingual> {
    let mut fields = Fields::new(&entry.value, format!("`{}`", entry.key), out)?.at(entry.key_place.clone());
    let read = both(&mut fields, out);
    fields.finish(out);
    read
}

pub(crate) fn both(fields: &mut Fields<'_>, out: &mut Diagnostics) -> Option<Bilingual> {
    let [zh, en] = [ZH, EN].map(|key| {
        let entry = key.entry(fields, out)?;
        let text = scalar(&entry.value, "text", out)?.text.trim().to_owned();
        if text.is_empty() {
            out.push(Diagnostic::new(entry.value.place.clone(), format!("`{}` is empty", key.name)));
            return None;
        }
        Some(text)
    });
    Some(Bilingual { zh: zh?, en: en? })
}

fn texts(node: &YamlNode, what: &str, out: &mut Diagnostics) -> Vec<String> {
    items(node).iter().filter_map(|item| scalar(item, what, out).map(|scalar| scalar.text.clone())).collect()
}
