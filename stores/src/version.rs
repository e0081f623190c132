//! Other versions of a store. A version is a set of settings, or the path of another program.

use std::collections::BTreeMap;
use std::fmt;
use std::path::{PathBuf, absolute};

use serde::{Deserialize, Serialize};

/// The name of the version that a store runs anyway.
pub const OWN: &str = "own";
/// The name of the version that `upgrade` of a store file, or `--upgrade-from`, describes.
pub const OLD: &str = "old";

/// How a version differs from the store's own.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct Version {
    /// The program that takes the place of the store's own.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub path: Option<PathBuf>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub settings: BTreeMap<String, String>,
    /// The only role that has this version. With `None`, each role has it whose start it changes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub role: Option<String>,
    /// The command that gets the program.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub get: Option<String>,
}

impl Version {
    /// The version that the arguments of `--upgrade-from` name. Each is `NAME=VALUE`, or the path of a program. Nodes run in folders
    /// of their own, so relative paths are made absolute.
    pub fn of_arguments(arguments: &[String]) -> std::io::Result<Self> {
        let mut version = Self::default();
        for argument in arguments {
            match argument.split_once('=').filter(|(name, _)| !name.contains('/')) {
                Some((name, value)) => {
                    let is_path = value.starts_with("./") || value.starts_with("../");
                    let value =
                        if is_path { absolute(value)?.display().to_string() } else { value.to_owned() };
                    version.settings.insert(name.to_owned(), value);
                }
                None if argument.contains('/') || argument.is_empty() => {
                    version.path = Some(absolute(argument)?)
                }
                None => version.path = Some(argument.into()),
            }
        }
        Ok(version)
    }

    pub fn is_empty(&self) -> bool {
        self.path.is_none() && self.settings.is_empty()
    }
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let path = self.path.iter().map(|path| path.display().to_string());
        let settings = self.settings.iter().map(|(name, value)| format!("{name}={value}"));
        f.write_str(&Vec::from_iter(path.chain(settings)).join(" "))
    }
}

/// `upgrade` of a store file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct Upgrade {
    /// The old version. It is empty if the store file leaves that to `--upgrade-from`.
    pub from: Version,
    /// Whether the old version need not run on data that the new one has touched.
    pub is_one_way: bool,
}
