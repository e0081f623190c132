//! The questions by what broke, and then by what you want to know. `index-browse.yaml` has them.
//!
//! Invariant: every question is in one place at least, and a test sees to that. No suite is read.

use std::collections::BTreeMap;

use serde::Deserialize;
use suite::Bilingual;
use util::exit::Failure;

use super::data;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Menus {
    /// The title of each wish, by its name.
    pub wishes: BTreeMap<String, Bilingual>,
    pub troubles: Vec<Trouble>,
}

/// What broke.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Trouble {
    pub name: String,
    pub title: Bilingual,
    pub wishes: Vec<Wish>,
}

/// What you want to know about a trouble.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Wish {
    pub name: String,
    pub questions: Vec<String>,
}

impl Menus {
    pub fn read() -> Result<Self, Failure> {
        data::BROWSE.read()
    }
}
