//! The files that the catalogue is made of: the suites of `suites/questions`, and those of `data`.
//!
//! Invariant: a key that is not known is an error, so that nothing in the files is silently of no effect.

use serde::Deserialize;
use serde::de::DeserializeOwned;
use suite::Bilingual;
use util::exit::Failure;

use super::{CatalogueEntry, EntryAnswer};

pub(super) static ENTRIES: &[EntryFile] = include!(concat!(env!("OUT_DIR"), "/entries.rs"));

/// The file of one entry.
pub(super) struct EntryFile {
    pub(super) kind: EntryKind,
    /// The name of the file without its ending.
    pub(super) id: &'static str,
    pub(super) name: &'static str,
    pub(super) text: &'static str,
}

pub(super) enum EntryKind {
    Suite,
    Text,
    Symptom,
}

/// A file that says something about many entries.
pub(super) struct Index {
    name: &'static str,
    text: &'static str,
}

macro_rules! index {
    ($name:literal) => {
        Index { name: $name, text: include_str!(concat!("../data/", $name)) }
    };
}

pub(super) static BLACK_BOX: Index = index!("index-black-box.yaml");
pub(super) static BROWSE: Index = index!("index-browse.yaml");
pub(super) static CELLS: Index = index!("index-cells.yaml");
pub(super) static CUES: Index = index!("index-cues.yaml");
pub(super) static NOT_YET: Index = index!("index-not-yet.yaml");
pub(super) static NUMBERS: Index = index!("index-numbers.yaml");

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

impl Index {
    pub(super) fn read<T: DeserializeOwned>(&self) -> Result<T, Failure> {
        read(self.name, self.text)
    }

    /// With `words`, it reads only the top-level items that mention one of them.
    pub(super) fn items<T: DeserializeOwned + Default>(&self, words: Option<&[&str]>) -> Result<T, Failure> {
        let Some(words) = words else { return self.read() };
        let text = self.text;
        let ends = text.match_indices('\n').map(|(at, _)| at + 1).filter(|at| !text[*at..].starts_with(' '));
        let (mut kept, mut start) = (String::new(), 0);
        for end in ends.chain([text.len()]) {
            let item = &text[std::mem::replace(&mut start, end)..end];
            if !item.starts_with('#') && words.iter().any(|word| item.contains(word)) {
                kept.push_str(item);
            }
        }
        if kept.is_empty() { Ok(T::default()) } else { read(self.name, &kept) }
    }
}
