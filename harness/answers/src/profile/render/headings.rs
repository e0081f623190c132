//! How the pages name each column: its title, its version and its deciding settings, and which columns are one store.
//!
//! Invariant: no heading has a path, or a version that nobody knows.

use checker::verdict::counted;
use report::terminal::shorten;
use stores::described::UNKNOWN_VERSION;
use suite::{Language, localized};

use super::plain;
use crate::profile::label::has_path;
use crate::profile::{Column, Profile};

const VERSION_COLUMNS_MAX: usize = 40;
const SETTING_COLUMNS_MAX: usize = 48;
/// What may stand directly before the version number in a line that a store prints.
const VERSION_PREFIXES: [&str; 5] = ["", "v", "v=", "version=", "version:"];

pub(super) struct Heading {
    pub(super) title: String,
    /// The name of the store, without its configuration.
    pub(super) product: String,
    /// What tells this column from the others of its store.
    pub(super) configuration: String,
    pub(super) version: Option<String>,
    pub(super) settings: Vec<String>,
    /// The position of the first column of the same store, which may be this one.
    pub(super) first_of_store: usize,
}

impl Heading {
    pub(super) fn of_all(profile: &Profile, language: Language) -> Vec<Self> {
        let columns = &profile.columns;
        let sizes_differ = columns.iter().any(|column| column.store.nodes != columns[0].store.nodes);
        let heading = |(position, column): (usize, &Column)| {
            let label = &column.label;
            let has_own_title = label.title(Language::En).as_ref() != Some(&column.title);
            let title =
                label.title(language).filter(|_| !has_own_title).unwrap_or_else(|| column.title.clone());
            let configuration = label.configuration.as_ref().filter(|_| !has_own_title);
            let mut settings = settings(column);
            if sizes_differ {
                settings.push(size(column, language));
            }
            let first_of_store = columns[..position].iter().position(|other| is_same_store(column, other));
            Self {
                product: plain(label.product.as_ref().unwrap_or(&column.store.name)),
                configuration: plain(configuration.map_or(&title, |text| text.get(language))),
                title: plain(&title),
                version: version(column),
                settings,
                first_of_store: first_of_store.unwrap_or(position),
            }
        };
        columns.iter().enumerate().map(heading).collect()
    }

    /// The settings that the title does not name already.
    pub(super) fn further_settings(&self) -> impl Iterator<Item = &String> {
        let title = format!("{} ", self.title);
        self.settings.iter().filter(move |setting| !title.contains(&format!(" {setting} ")))
    }

    /// The version, unless the title names it already.
    pub(super) fn further_version(&self) -> Option<&String> {
        self.version.as_ref().filter(|version| !self.title.contains(*version))
    }
}

pub(super) fn size(column: &Column, language: Language) -> String {
    let nodes = column.store.nodes;
    let size = counted(nodes.into(), "nodes");
    localized!(language, "{nodes} 个节点", "{size}")
}

/// Whether two columns differ only in settings that the page shows.
fn is_same_store(one: &Column, other: &Column) -> bool {
    let paths = |column: &Column| -> Vec<String> {
        column.store.settings.iter().filter(|set| has_path(set)).cloned().collect()
    };
    let is_one_product = match (&one.label.product, &other.label.product) {
        (None, None) => one.store.name == other.store.name && paths(one) == paths(other),
        (own, others) => own == others,
    };
    is_one_product && version(one) == version(other)
}

fn settings(column: &Column) -> Vec<String> {
    let shown: Vec<&String> = match &column.label.show {
        Some(show) => show.iter().collect(),
        None => column.store.settings.iter().filter(|set| !has_path(set)).collect(),
    };
    let texts = shown.into_iter().map(|setting| shorten(&plain(setting), SETTING_COLUMNS_MAX));
    texts.filter(|text| !text.is_empty()).collect()
}

fn version(column: &Column) -> Option<String> {
    let version = column.label.version.as_deref().map_or_else(|| short_version(&column.store.version), plain);
    (!version.is_empty() && version != UNKNOWN_VERSION).then_some(version)
}

/// The version number of a line, or the beginning of a line that has none or several.
fn short_version(line: &str) -> String {
    let line = plain(line);
    let numbers: Vec<&str> = line.split(' ').filter_map(version_number).collect();
    match numbers[..] {
        [only] => shorten(only, VERSION_COLUMNS_MAX),
        _ => shorten(&line, VERSION_COLUMNS_MAX),
    }
}

fn version_number(word: &str) -> Option<&str> {
    let word = word.trim_matches([',', ';', '"', '(', ')']);
    let (prefix, number) = word.split_at(word.find(|letter: char| letter.is_ascii_digit())?);
    let is_dotted = number.trim_start_matches(|letter: char| letter.is_ascii_digit()).starts_with('.');
    (is_dotted && VERSION_PREFIXES.contains(&prefix.to_lowercase().as_str())).then_some(number)
}

#[cfg(test)]
mod tests {
    use super::short_version;

    #[test]
    fn a_version_line_shrinks_to_its_number_only_if_that_is_unambiguous() {
        for (line, short) in [
            ("etcd Version: 3.5.30", "3.5.30"),
            ("nats-server: v2.15.1-beta", "2.15.1-beta"),
            ("Valkey server v=9.1.2 sha=00000000:0 malloc=jemalloc-5.3.1 bits=64", "9.1.2"),
            ("kv 4f2a built with go1.22", "kv 4f2a built with go1.22"),
            (
                "mysql Ver 15.1 Distrib 10.11.6-MariaDB, for debian-linux-gnu",
                "mysql Ver 15.1 Distrib 10.11.6-MariaD...",
            ),
        ] {
            assert_eq!(short_version(line), short);
        }
    }
}
