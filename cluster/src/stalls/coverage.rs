//! Which functions of the store have run. Each gets a breakpoint until the first thread comes to it, so hot code pays only once.
//!
//! Invariant: a function counts as reached only if a thread has stood in it.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};

use super::image::{FileId, Image};
use super::process;

/// The functions of a store by their package, module or file. Coverages add up.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct FunctionCoverage(BTreeMap<String, FunctionGroup>);

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct FunctionGroup {
    pub reached: BTreeSet<String>,
    pub unreached: BTreeSet<String>,
}

impl FunctionCoverage {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn groups(&self) -> impl Iterator<Item = (&String, &FunctionGroup)> {
        self.0.iter()
    }

    /// How many functions were reached, and how many there are.
    pub fn share(&self) -> (usize, usize) {
        let reached: usize = self.0.values().map(|group| group.reached.len()).sum();
        (reached, reached + self.0.values().map(|group| group.unreached.len()).sum::<usize>())
    }

    /// Returns the names of the functions that only `other` has reached.
    pub fn add(&mut self, other: Self) -> Vec<String> {
        let mut new = Vec::new();
        for (name, theirs) in other.0 {
            let FunctionGroup { reached, unreached } = self.0.entry(name).or_default();
            for function in theirs.reached {
                if reached.insert(function.clone()) {
                    new.push(function);
                }
            }
            unreached.extend(theirs.unreached);
            unreached.retain(|function| !reached.contains(function));
        }
        new
    }

    /// All that a later run needs to know.
    pub fn only_reached(&self) -> Self {
        let reached = |group: &FunctionGroup| FunctionGroup {
            reached: group.reached.clone(),
            ..FunctionGroup::default()
        };
        Self(self.0.iter().map(|(name, group)| (name.clone(), reached(group))).collect())
    }
}

/// The coverage of one run while it goes on. The nodes share it.
#[derive(Debug)]
pub(crate) struct CoverageWatch {
    /// The coverage of earlier runs. The functions that they have reached get no breakpoints.
    earlier: FunctionCoverage,
    files: Mutex<HashMap<FileId, WatchedFile>>,
}

#[derive(Debug, Default)]
struct WatchedFile {
    functions: Vec<WatchedFunction>,
    /// The functions of each entry, by their positions. A linker may give equal functions one address.
    by_entry: HashMap<u64, Vec<usize>>,
    /// A tool that a start script runs is no part of the store.
    is_of_server: bool,
    /// The files of the processes that have loaded it. A plugin may be gone whenever somebody looks.
    loaded_by: BTreeSet<FileId>,
    /// The consensus libraries in it of which this run or an earlier one has reached a function. A program may link one that it never runs.
    used_libraries: BTreeSet<String>,
}

#[derive(Debug)]
struct WatchedFunction {
    group: String,
    name: String,
    library: Option<String>,
    entries: Vec<u64>,
    is_reached: bool,
}

impl CoverageWatch {
    pub(crate) fn new(earlier: FunctionCoverage) -> Arc<Self> {
        Arc::new(Self { earlier, files: Mutex::default() })
    }

    /// The entries of the functions that no thread has reached yet.
    pub(super) fn open_entries(&self, image: &Image) -> Vec<u64> {
        let mut files = self.files();
        let file = files.entry(image.file).or_insert_with(|| self.watched(image));
        file.functions
            .iter()
            .filter(|function| !function.is_reached)
            .flat_map(|function| &function.entries)
            .copied()
            .collect()
    }

    pub(super) fn is_open(&self, file: FileId, address: u64) -> bool {
        let is_open = |file: &WatchedFile| {
            file.by_entry.get(&address).into_iter().flatten().any(|at| !file.functions[*at].is_reached)
        };
        self.files().get(&file).is_some_and(is_open)
    }

    /// A thread has come to this address. Returns the entries of its functions, which need no breakpoints any more.
    pub(super) fn note(&self, file: FileId, address: u64) -> Vec<u64> {
        let mut files = self.files();
        let Some(WatchedFile { functions, by_entry, used_libraries, .. }) = files.get_mut(&file) else {
            return Vec::new();
        };
        let mut closed = Vec::new();
        for at in by_entry.get(&address).into_iter().flatten() {
            functions[*at].is_reached = true;
            used_libraries.extend(functions[*at].library.clone());
            closed.extend(&functions[*at].entries);
        }
        closed
    }

    /// This file was loaded while the cluster served.
    pub(super) fn note_server(&self, file: FileId) {
        if let Some(file) = self.files().get_mut(&file) {
            file.is_of_server = true;
        }
    }

    pub(super) fn note_loaded(&self, file: FileId, by: &[FileId]) {
        if let Some(file) = self.files().get_mut(&file) {
            file.loaded_by.extend(by);
        }
    }

    pub(crate) fn had_breakpoints(&self) -> bool {
        self.files().values().any(|file| !file.functions.is_empty())
    }

    /// The functions that it has watched.
    pub(crate) fn result(&self) -> FunctionCoverage {
        let mut all = FunctionCoverage::default();
        let files = self.files();
        let is_server = |id: &FileId| files.get(id).is_some_and(|file| file.is_of_server);
        for file in files.values().filter(|file| file.is_of_server || file.loaded_by.iter().any(is_server)) {
            let mut of_file = FunctionCoverage::default();
            let is_used = |function: &&WatchedFunction| {
                function.library.as_ref().is_none_or(|name| file.used_libraries.contains(name))
            };
            for WatchedFunction { group, name, is_reached, .. } in file.functions.iter().filter(is_used) {
                let group = of_file.0.entry(group.clone()).or_default();
                let names = if *is_reached { &mut group.reached } else { &mut group.unreached };
                names.insert(name.clone());
            }
            all.add(of_file);
        }
        all
    }

    fn watched(&self, image: &Image) -> WatchedFile {
        let mut file = WatchedFile::default();
        // Nearly all functions of raftcheck belong to the harness, and not to its bundled stores. The exported functions of a
        // stripped file would give a share that says nothing about its code.
        if process::is_own_program(image.file) || image.program.is_stripped() {
            return file;
        }
        for function in image.program.own_functions() {
            let (group, name) = function.group_and_name();
            let group = group.unwrap_or(&image.name);
            let is_known = self.earlier.0.get(group).is_some_and(|group| group.reached.contains(name));
            let library = function.library().map(str::to_owned);
            if is_known {
                // The function gets no breakpoint, so this run would not notice that its library is used.
                if let Some(library) = library {
                    file.used_libraries.insert(library);
                }
                continue;
            }
            let entries = image.program.entries(function);
            if !entries.is_empty() {
                for entry in entries.iter() {
                    file.by_entry.entry(*entry).or_default().push(file.functions.len());
                }
                let (group, name) = (group.to_owned(), name.to_owned());
                file.functions.push(WatchedFunction { group, name, library, entries, is_reached: false });
            }
        }
        file
    }

    fn files(&self) -> MutexGuard<'_, HashMap<FileId, WatchedFile>> {
        self.files.lock()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_function_that_any_run_has_reached_stays_reached() {
        let read = |text| serde_json::from_str::<FunctionCoverage>(text).unwrap();
        let mut all = read(r#"{"kv": {"reached": ["get"], "unreached": ["put", "scan"]}}"#);
        let new = all.add(read(
            r#"{"kv": {"reached": ["put"], "unreached": ["get"]}, "wal": {"unreached": ["cut"]}}"#,
        ));
        assert_eq!((new, all.share()), (vec!["put".to_owned()], (2, 4)));
        assert_eq!(all.only_reached().share(), (2, 2));
    }
}
