//! The commands of a store file: where their programs are, and whether the store is installed.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::{Mutex, PoisonError};

use super::Description;
use super::fill::{PlaceholderValues, fill_all};
use crate::system::Unavailable;

/// Where programs are looked for beside the search path: servers often lie there, and ordinary users do not have them on theirs.
const MORE_PLACES: [&str; 3] = ["/usr/sbin", "/usr/local/sbin", "/sbin"];

/// Runs a command under another user id, in a user namespace of its own. The program is part of util-linux.
pub(super) const AS_ORDINARY_USER: [&str; 4] = ["unshare", "--map-user=1000", "--map-group=1000", "--"];

/// The command with programs and files of the description found.
pub(super) fn resolve(folder: &Path, words: Vec<String>) -> Vec<String> {
    let beside = |word: &String| {
        let path = folder.join(word);
        if path.is_file() { path.display().to_string() } else { word.clone() }
    };
    let mut words: Vec<String> = words.iter().map(beside).collect();
    if let Some(program) = words.first_mut()
        && let Some(found) = find(program)
    {
        *program = found.display().to_string();
    }
    words
}

/// Where a program lies; `None` if it is nowhere.
fn find(program: &str) -> Option<PathBuf> {
    if program.contains('/') {
        return Some(PathBuf::from(program)).filter(|path| path.is_file());
    }
    let search = std::env::var_os("PATH").unwrap_or_default();
    let places = std::env::split_paths(&search).chain(MORE_PLACES.map(PathBuf::from));
    places.map(|place| place.join(program)).find(|path| path.is_file())
}

/// Builds the store if its file says how, looks for its programs, and returns its version.
pub(super) fn installed(store: &Description, settings: &PlaceholderValues) -> Result<String, Unavailable> {
    /// The builds that this process has done.
    static BUILT: Mutex<BTreeSet<(PathBuf, Vec<String>)>> = Mutex::new(BTreeSet::new());
    let fix = match store.install.as_str() {
        "" => format!("install it, or correct the command in the store file of {}", store.name),
        install => install.to_owned(),
    };
    let missing = |what| Unavailable { what, fix: fix.clone() };
    let command = |words| resolve(&store.folder, fill_all(words, settings));
    let build = (store.folder.clone(), fill_all(&store.build, settings));
    let mut built = BUILT.lock().unwrap_or_else(PoisonError::into_inner);
    if !built.contains(&build) {
        first_line(&store.folder, &build.1).map_err(missing)?;
        built.insert(build);
    }
    drop(built);
    let programs = [&store.first_start, &store.start, &store.client.program]
        .map(|words| command(words).into_iter().next());
    let wrapper = store.ordinary_user.then(|| AS_ORDINARY_USER[0].to_owned());
    if let Some(program) =
        programs.into_iter().flatten().chain(wrapper).find(|program| find(program).is_none())
    {
        return Err(missing(format!("{program} is not on this host")));
    }
    let version = first_line(&store.folder, &command(&store.version)).map_err(missing)?;
    Ok(version.unwrap_or_else(|| "version unknown".to_owned()))
}

/// Runs a command, unless it is empty, and returns the first line that it prints. `Err` says how it failed.
fn first_line(folder: &Path, words: &[String]) -> Result<Option<String>, String> {
    let Some((program, arguments)) = words.split_first() else { return Ok(None) };
    let output = Command::new(program).args(arguments).current_dir(folder).stdin(Stdio::null()).output();
    let output = output.map_err(|error| format!("{program} cannot be run: {error}"))?;
    let said = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    if !output.status.success() {
        return Err(format!("`{}` failed ({}):\n{}", words.join(" "), output.status, said.trim_end()));
    }
    Ok(said.lines().next().map(|line| line.trim().to_owned()))
}
