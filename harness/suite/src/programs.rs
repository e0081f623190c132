//! Other builds of the store that nodes can run: where they are, and how to get them.
//!
//! A path is what it is in a shell: relative to the working directory, or the name of a command. Invariant: what is handed to a
//! cluster was found and can be executed; what was not found comes with the command that gets it, if the suite names one.

use std::env;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use cluster::programs::Programs;
use serde::{Deserialize, Serialize};
use stores::system::Unavailable;

use super::model::SystemUse;

/// Another build of the store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct ProgramUse {
    pub path: PathBuf,
    /// The command that gets it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub get: Option<String>,
}

impl SystemUse {
    /// The programs of the suite, and who runs which.
    pub fn find_programs(&self) -> Result<Programs, Unavailable> {
        let mut programs = Programs { first: self.program.clone(), ..Programs::default() };
        for (name, program) in &self.programs {
            let Some(found) = find(&program.path) else {
                let otherwise = || "put it there, or name another one in `programs` of the suite".to_owned();
                return Err(Unavailable {
                    what: format!("the program `{name}` is missing: there is no {}", program.path.display()),
                    fix: program.get.clone().unwrap_or_else(otherwise),
                });
            };
            programs.others.insert(name.clone(), found);
        }
        Ok(programs)
    }
}

/// The executable that a shell would start.
pub fn find(path: &Path) -> Option<PathBuf> {
    let is_program = |path: &PathBuf| {
        path.metadata().is_ok_and(|file| file.is_file() && file.permissions().mode() & 0o111 != 0)
    };
    let places = if path.components().count() > 1 || path.is_absolute() {
        vec![path.to_owned()]
    } else {
        env::split_paths(&env::var_os("PATH")?).map(|place| place.join(path)).collect()
    };
    places.into_iter().find(is_program).and_then(|path| std::path::absolute(path).ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn programs_are_found_as_in_a_shell() {
        let shell = find(Path::new("sh")).expect("a shell");
        assert!(shell.is_absolute() && shell.ends_with("sh"));
        assert_eq!(find(&shell), Some(shell.clone()));
        assert_eq!(find(Path::new("Cargo.toml")), None, "the working directory is not searched");
        assert_eq!(find(Path::new("./Cargo.toml")), None, "it cannot be executed");
        assert_eq!(find(shell.parent().expect("a directory")), None);
    }
}
