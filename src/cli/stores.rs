//! Store files on the command line: read once, and known to all suites of the command.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use parking_lot::Mutex;
use suite::{Problems, Registry};
use util::exit::{Exit, Failure};
use util::shell;

use super::{builtin_suites, failure};

/// The registry with the store of a file, under the name by which a suite calls it. The name of a built-in store needs no file.
pub fn with_file(registry: Registry, path: &Path, name: &str) -> Result<Registry, Failure> {
    if registry.system(name).is_some() {
        return Ok(registry);
    }
    let shown = path.display().to_string();
    let bytes = std::fs::read(path);
    if bytes.as_ref().map_or_else(|_| builtin_suites::find(name).is_some(), |bytes| is_suite(bytes)) {
        return Err(Failure::usage(format!(
            "{shown} is a suite, not a store file\n  to run it: raftcheck run {}\n  \
             A store file says how to start a store and how to call it. `raftcheck init` writes one.",
            shell::path(path)
        )));
    }
    let bytes = bytes.map_err(|error| {
        let names: Vec<&str> = registry.systems().map(|system| system.entry.name).collect();
        let file = PathBuf::from(format!("{shown}.yaml"));
        let help = if file.is_file() {
            format!("did you mean {}?", shell::path(&file))
        } else {
            format!("a store is a file, or one of the built-in ones: {}", names.join(", "))
        };
        Failure::usage(format!("{shown}: {error}\n  {help}"))
    })?;
    let folder = path.parent().unwrap_or(Path::new("."));
    let folder = if folder.as_os_str().is_empty() { Path::new(".") } else { folder };
    let folder = folder.canonicalize().unwrap_or_else(|_| folder.to_owned());
    match suite::read_store_file(&shown, &bytes, &folder) {
        Ok(file) => {
            if let Some(warnings) = &file.warnings {
                warn_once(path, warnings);
            }
            Ok(suite::with_store(registry, name, file.description))
        }
        Err(problems) => {
            failure::print_problems(&problems);
            Err(failure::printed(Exit::Usage))
        }
    }
}

/// Prints the warnings of a store file, unless they were printed already. Several suites of one command may name the same file.
fn warn_once(path: &Path, warnings: &Problems) {
    static WARNED: Mutex<BTreeSet<PathBuf>> = Mutex::new(BTreeSet::new());
    let file = path.canonicalize().unwrap_or_else(|_| path.to_owned());
    if WARNED.lock().insert(file) {
        failure::print_problems(warnings);
    }
}

fn is_suite(bytes: &[u8]) -> bool {
    suite::has_system(bytes) && !suite::has_any_key(bytes, &["start"])
}
