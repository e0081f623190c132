//! Which suites are meant: files, those of directories, and those that the program carries.
//!
//! Invariant: a file or directory wins over a suite of that name in the program. Every problem of every suite is reported before
//! anything is run.

use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gate::{GatePart, LoadedSuite, Origin};
use report::terminal;
use shrink::suite_folder::FolderListing;
use suite::{Problems, Registry, Target};
use util::exit::{Exit, Failure};
use util::shell;

use crate::cli::builtin_suites::{self, BuiltinSuite};
use crate::cli::{failure, stores};
use catalogue::Catalogue;

/// Where a suite comes from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::cli) enum Source {
    File(PathBuf),
    /// A file whose `use:` stands for this store file.
    WithStore {
        file: PathBuf,
        store: PathBuf,
    },
    BuiltinSuite(BuiltinSuite),
}

/// The suites that the arguments name, each once, those of a directory sorted by name.
pub(in crate::cli) fn of(paths: &[PathBuf]) -> Result<Vec<Source>, Failure> {
    let mut files = Vec::new();
    for path in paths {
        if path.is_dir() {
            let mut found = Vec::new();
            search(path, &mut found)?;
            if found.is_empty() {
                return Err(Failure::usage(format!(
                    "{} holds no suite: no file in it ends in .yaml",
                    path.display()
                )));
            }
            found.sort();
            files.extend(found.into_iter().map(Source::File));
            continue;
        }
        let carried = if is_absent(path) { path.to_str().and_then(builtin_suites::find) } else { None };
        files.push(carried.map_or_else(|| Source::File(path.clone()), Source::BuiltinSuite));
    }
    let mut seen = BTreeSet::new();
    files.retain(|file| seen.insert(file.word()));
    Ok(files)
}

/// Whether a word is a suite file, a folder or a built-in suite.
pub(super) fn names_suites(word: &Path) -> bool {
    word.is_dir()
        || suite::is_yaml(word)
        || builtin_suites::means_rules(word)
        || word.to_str().and_then(builtin_suites::find).is_some()
}

fn is_absent(path: &Path) -> bool {
    path.symlink_metadata().is_err_and(|error| error.kind() == ErrorKind::NotFound)
}

fn search(directory: &Path, found: &mut Vec<PathBuf>) -> Result<(), Failure> {
    let FolderListing { suites, folders } =
        FolderListing::read(directory).map_err(|error| Failure::usage(error.to_string()))?;
    suites.iter().try_for_each(|file| check_ending(file))?;
    found.extend(suites);
    folders.iter().try_for_each(|folder| search(folder, found))
}

/// Refuses a suite in a folder that does not end in `.yaml`. It may be a copy that is not meant to run, or a suite with a wrong name.
pub(in crate::cli) fn check_ending(file: &Path) -> Result<(), Failure> {
    if suite::is_yaml(file) {
        return Ok(());
    }
    Err(Failure::usage(format!(
        "{} is a suite, but its name does not end in .yaml or .yml\n  \
         to run it, rename it. To keep it from running, move it out of the folder",
        file.display()
    )))
}

impl Source {
    /// The name in messages.
    pub(super) fn name(&self) -> String {
        match self {
            Source::File(path) | Source::WithStore { file: path, .. } => path.display().to_string(),
            Source::BuiltinSuite(suite) => suite.name().to_owned(),
        }
    }

    fn word(&self) -> String {
        match self {
            Source::File(path) | Source::WithStore { file: path, .. } => shell::path(path),
            Source::BuiltinSuite(suite) => suite.name().to_owned(),
        }
    }

    /// Whether it is a file of rules. A pipe is taken for a suite, because it can be read only once.
    pub(super) fn has_rules(&self) -> bool {
        matches!(self, Source::File(path) if path.is_file())
            && self.read().is_ok_and(|bytes| gate::rules::is_file(&bytes))
    }

    pub(super) fn read(&self) -> Result<Vec<u8>, Failure> {
        match self {
            Source::BuiltinSuite(suite) => Ok(suite.text.as_bytes().to_owned()),
            Source::File(path) | Source::WithStore { file: path, .. } => {
                std::fs::read(path).map_err(|error| match error.kind() {
                    ErrorKind::NotFound => Failure::usage(format!("{}: {}", path.display(), not_found(path))),
                    _ => Failure::usage(format!("{}: {error}", path.display())),
                })
            }
        }
    }
}

/// The message for a path that does not exist. It suggests the suite that the user may have meant.
fn not_found(path: &Path) -> String {
    const NEITHER: &str = "there is no such file, and raftcheck carries no suite of that name";
    let carried: Vec<&str> =
        builtin_suites::all().map(BuiltinSuite::name).chain([gate::rules::NAME]).collect();
    let name = path.file_stem().map(|name| name.to_string_lossy()).unwrap_or_default();
    if let Some(suite) = carried.iter().find(|suite| **suite == name) {
        return format!(
            "there is no such file; raftcheck carries a suite of that name: raftcheck run {suite}"
        );
    }
    if Catalogue::part(&[&name]).is_ok_and(|catalogue| catalogue.entry(&name).is_some()) {
        return format!("{NEITHER}; it is a question: raftcheck ask {name}");
    }
    match util::suggest::did_you_mean(&name, &carried) {
        Some(near) => format!("{NEITHER}; {near}"),
        None => format!("{NEITHER}; see `raftcheck list suites`, or write one with `raftcheck init --suite`"),
    }
}

/// The registry with the store file that the suite names, whose path begins at the suite.
fn with_own_store(registry: &Arc<Registry>, source: &Source, bytes: &[u8]) -> Result<Arc<Registry>, Failure> {
    let with_file =
        |path: &Path, word: &str| stores::with_file(Registry::clone(registry), path, word).map(Arc::new);
    let (path, written) = match (source, suite::store_file_of(bytes)) {
        (Source::File(path), Some(written)) => (path, written),
        (Source::WithStore { store, .. }, Some(written)) => return with_file(store, &written),
        _ => return Ok(Arc::clone(registry)),
    };
    let folder = path.parent().unwrap_or(Path::new(""));
    let named = folder.join(&written);
    // A suite in a run directory that was moved finds the copy that the run carries.
    let copy = named.file_name().map(|name| folder.join("store").join(name));
    let copy = copy.filter(|copy| !named.exists() && copy.is_file() && folder.join("plan.json").is_file());
    with_file(&copy.unwrap_or(named), &written)
}

/// The command that was typed, with this store file as its `--store`. `sources` is the number of files that it names.
fn with_store_option(store: &str, sources: usize) -> String {
    let mut words: Vec<String> = std::env::args_os().skip(1).map(shell::quote).collect();
    let has_store = words.iter().any(|word| word == "--store" || word.starts_with("--store="));
    let position = if has_store { None } else { words.iter().position(|word| word == store) };
    match position {
        Some(at) if sources == 1 => words[at] = format!("partition --store {store}"),
        Some(at) => words[at] = format!("--store {store}"),
        None => return format!("raftcheck run partition --store {store}"),
    }
    format!("raftcheck {}", words.join(" "))
}

/// The registry with the store of the target.
pub(in crate::cli) fn registry_for(target: &Target) -> Result<Arc<Registry>, Failure> {
    let registry = suite::registry();
    match &target.store {
        Some(word) => stores::with_file(registry, Path::new(word), word).map(Arc::new),
        None => Ok(registry.into()),
    }
}

/// Prints the mistakes of a file, which end the command.
pub(super) fn printed(problems: Problems) -> Failure {
    failure::print_problems(&problems);
    failure::printed(Exit::Usage)
}

/// Reads every suite for the target, and prints all problems of all of them.
pub(in crate::cli) fn load(
    sources: &[Source],
    target: &Target,
    registry: &Arc<Registry>,
) -> Result<Vec<LoadedSuite>, Failure> {
    let mut loaded = Vec::new();
    let mut exit = Exit::AsExpected;
    for source in sources {
        match load_one(source, sources.len(), target, registry) {
            Ok(suites) => loaded.extend(suites),
            Err(failure) => exit = failure::print(failure),
        }
    }
    if exit == Exit::AsExpected { Ok(loaded) } else { Err(failure::printed(exit)) }
}

/// Reads the cells of one suite, and prints its notes and warnings. `sources` is the number of files that the command names.
fn load_one(
    source: &Source,
    sources: usize,
    target: &Target,
    registry: &Arc<Registry>,
) -> Result<Vec<LoadedSuite>, Failure> {
    let bytes = source.read()?;
    let file = source.name();
    let word = source.word();
    if let Source::File(path) = source
        && let Some(run) = super::resolved::run_of(path)
    {
        let (suite, text) = super::resolved::read(run, target)?;
        return Ok(vec![LoadedSuite::recorded(file, word, text.into(), suite, target.clone())]);
    }
    if suite::describes_store(&bytes) {
        return Err(Failure::usage(format!(
            "{file} is a store file, not a suite\n  to run a suite on this store: {}\n  \
             to see whether the file fits: raftcheck try {word}",
            with_store_option(&word, sources)
        )));
    }
    let registry =
        if target.store.is_some() { Arc::clone(registry) } else { with_own_store(registry, source, &bytes)? };
    let source = suite::Source::read(&file, &bytes).map_err(printed)?;
    let fitted = suite::fit_all(&source, target, &registry).map_err(printed)?;
    fitted.notes.iter().for_each(|note| terminal::note(&format!("note: {file}: {note}")));
    fitted.warnings.iter().for_each(failure::print_problems);
    let origin =
        Origin { source: source.into(), word, part: GatePart::Named, target: target.clone(), registry };
    Ok(fitted.cells.into_iter().map(|cell| origin.loaded(cell)).collect())
}
