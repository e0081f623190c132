//! `withheld.json`: the names of the files and variables that a store has used, and that its run directory does not hold.
//!
//! Invariant: it has names, and never a content or a value.

use std::collections::{BTreeMap, BTreeSet};
use std::io;

use serde::{Deserialize, Serialize};

use crate::layout::RunDir;

const FILE: &str = "withheld.json";
const FORMAT: u32 = 1;

/// What a replay on another machine must get from its user.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Withheld {
    /// The files, by their paths from the folder of the store file.
    pub files: BTreeMap<String, Reason>,
    /// The variables that were set, and that the store file or one of its files names.
    pub variables: BTreeSet<String>,
}

/// Why a run directory has no copy of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Reason {
    Ignored,
    OwnerOnly,
    /// Git is missing, or has failed.
    MaybeIgnored,
    PrivateKey,
    /// It is hidden or installed, or lies outside the folder of the store file.
    Location,
    Size,
}

impl Reason {
    /// The clause after "because".
    pub fn words(self) -> &'static str {
        match self {
            Reason::Ignored => "git ignores it",
            Reason::OwnerOnly => "only its owner may read it",
            Reason::MaybeIgnored => "`git check-ignore` could not tell whether git ignores it",
            Reason::PrivateKey => "it holds a private key",
            Reason::Location => "it is hidden, installed, or outside the folder of the store file",
            Reason::Size => "a run carries only a few small files",
        }
    }
}

#[derive(Serialize, Deserialize)]
struct Stored {
    format: u32,
    #[serde(flatten)]
    withheld: Withheld,
}

impl Withheld {
    /// No verdict depends on the file, so one that is missing, damaged or of a later format counts as empty.
    pub fn read(dir: &RunDir) -> Self {
        let stored = dir.read_json::<Stored>(FILE).ok().filter(|stored| stored.format <= FORMAT);
        stored.map(|stored| stored.withheld).unwrap_or_default()
    }

    /// Writes the file, unless nothing was withheld.
    pub fn write(&self, dir: &RunDir) -> io::Result<()> {
        if *self == Self::default() {
            return Ok(());
        }
        dir.write_json(FILE, &Stored { format: FORMAT, withheld: self.clone() })
    }
}
