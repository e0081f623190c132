//! What a file of columns says about a column for the reader: its product, its deciding settings and its version.
//!
//! Invariant: a label changes no run, so it is no part of the store's fingerprint.

use serde::{Deserialize, Serialize};
use suite::{Language, localized};

use super::Text;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Label {
    /// The columns of one product are configurations of one store.
    pub product: Option<String>,
    /// For example "defaults".
    pub configuration: Option<Text>,
    /// The settings that the page shows in place of those of `--set`.
    pub show: Option<Vec<String>>,
    /// The version to show in place of the one that the store prints.
    pub version: Option<String>,
}

impl Label {
    pub(super) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// "Valkey, defaults".
    pub(super) fn title(&self, language: Language) -> Option<String> {
        let product = self.product.as_ref()?;
        Some(match self.configuration.as_ref().map(|text| text.get(language)) {
            Some(configuration) => {
                localized!(language, "{product}，{configuration}", "{product}, {configuration}")
            }
            None => product.clone(),
        })
    }
}

/// Whether the value of `NAME=VALUE` is a path, or a list of paths. It means nothing on another host.
pub(super) fn has_path(set: &str) -> bool {
    let value = set.split_once('=').map_or("", |(_, value)| value);
    ["/", "./", "../", "~/"].iter().any(|start| value.starts_with(start)) || value.contains(".jar")
}
