//! The data files of the catalogue beside its suites.
//!
//! Invariant: a key that is not known is an error, so that nothing in the files is silently of no effect.

use serde::Deserialize;
use serde::de::DeserializeOwned;
use suite::Bilingual;
use util::exit::Failure;

use super::{CatalogueEntry, EntryAnswer, FILES};

/// An answer in words: a file of `texts/`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(super) struct TextFile {
    pub(super) id: String,
    /// Only the general answer of a black-box scenario has a group. Other texts are in that of the answers in words.
    pub(super) group: Option<char>,
    #[serde(default)]
    pub(super) asked: Vec<String>,
    pub(super) question: Bilingual,
    pub(super) answer: Bilingual,
    #[serde(default)]
    pub(super) see: Vec<String>,
    pub(super) shown_by: Option<String>,
    /// The build reads it, for the entry's `Heading`.
    #[serde(default, rename = "note")]
    _note: bool,
}

/// A question as it was found: an item of `index-numbers.yaml`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(super) struct NumberFile {
    pub(super) number: String,
    zh: String,
    en: String,
    pub(super) leads_to: Vec<String>,
}

/// A question that no suite decides yet: an item of `index-not-yet.yaml`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct NotYetFile {
    pub(super) id: String,
    asked: Vec<String>,
    pub(super) answer: Bilingual,
    zh: String,
    en: String,
}

impl NumberFile {
    pub(super) fn question(&self) -> Bilingual {
        Bilingual { zh: self.zh.clone(), en: self.en.clone() }
    }
}

impl NotYetFile {
    pub(super) fn into_entry(self) -> CatalogueEntry {
        CatalogueEntry {
            id: self.id,
            group: None,
            question: Bilingual { zh: self.zh, en: self.en },
            asked: self.asked,
            answer: EntryAnswer::NotYet,
        }
    }
}

pub(super) fn read<T: DeserializeOwned>(file: &str, text: &str) -> Result<T, Failure> {
    serde_yaml::from_str(text).map_err(|error| Failure::harness(format!("{file}: {error}")))
}

/// Reads an index. With `words`, it reads only the top-level items that mention one of them.
pub(super) fn items<T: DeserializeOwned + Default>(file: &str, words: Option<&[&str]>) -> Result<T, Failure> {
    let text = FILES.iter().find(|(name, _)| *name == file).map_or("", |(_, text)| text);
    let Some(words) = words else { return read(file, text) };
    let ends = text.match_indices('\n').map(|(at, _)| at + 1).filter(|at| !text[*at..].starts_with(' '));
    let (mut kept, mut start) = (String::new(), 0);
    for end in ends.chain([text.len()]) {
        let item = &text[std::mem::replace(&mut start, end)..end];
        if !item.starts_with('#') && words.iter().any(|word| item.contains(word)) {
            kept.push_str(item);
        }
    }
    if kept.is_empty() { Ok(T::default()) } else { read(file, &kept) }
}
