//! Turns the files that a start has opened into the files of the store's code.
//!
//! Programs load modules lazily, so two starts of the same code open different files. Invariant: the result does not depend on that.
//! It has whole packages and all modules and libraries that the code names, whether they were loaded or not. It lacks what
//! a runtime loads for itself.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use rundir::loads::Access;

use super::code_files::{self, Language, Mentions, name_of};

/// The files of code among these loads, and no others.
pub(super) fn loaded(loads: &[(Access, PathBuf)]) -> BTreeSet<PathBuf> {
    let used = loads.iter().filter(|(access, _)| matches!(access, Access::Executed | Access::Opened));
    used.filter_map(|(access, path)| own_code(*access, path)).collect()
}

/// The code that these loads show, and the code that it can load later. `is_foreign` leaves a program out.
pub(super) fn reachable(
    loads: &[(Access, PathBuf)],
    is_foreign: &dyn Fn(&Path) -> bool,
) -> BTreeSet<PathBuf> {
    let mut search = Search::default();
    let runs_java = loads.iter().any(|(_, path)| Language::from_name(path) == Some(Language::Java));
    for (access, path) in loads {
        if path.is_dir() {
            if *access == Access::SearchPath && runs_java {
                search.add_package(path, Language::Java);
            }
            // Python lists each folder of its search path.
            if *access != Access::Argument {
                search.add_root(path);
            }
        } else if code_files::is_system_library(path) {
            search.system_libraries.insert(name_of(path).to_owned(), path.clone());
        } else if let Some(file) = own_code(*access, path).filter(|file| !is_foreign(file)) {
            search.add_loaded(file);
        }
    }
    while search.follow_mentions() {}
    search.files
}

/// The file of the store's code that an access stands for, if any.
fn own_code(access: Access, path: &Path) -> Option<PathBuf> {
    let file = code_files::source_of(path).canonicalize().ok().filter(|file| file.is_file())?;
    let is_code = match access {
        Access::Executed => true,
        // The JVM opens the jars of its class path only when it needs them.
        Access::Opened | Access::SearchPath => code_files::is_code(&file),
        _ => Language::from_name(&file).is_some(),
    };
    (is_code && !code_files::is_of_platform(&file)).then_some(file)
}

#[derive(Default)]
struct Search {
    files: BTreeSet<PathBuf>,
    /// The files whose mentions have not been read yet.
    unread: Vec<PathBuf>,
    mentions: Mentions,
    /// The folders in which modules and libraries are looked for, each with its entries.
    roots: BTreeMap<PathBuf, Vec<PathBuf>>,
    packages: BTreeSet<(PathBuf, Language)>,
    /// The libraries of the system that were loaded, by their names. One counts only if the code names it.
    system_libraries: BTreeMap<String, PathBuf>,
}

impl Search {
    /// Adds a file with its package, and looks for other modules beside it.
    fn add_loaded(&mut self, file: PathBuf) {
        let package = code_files::package_of(&file);
        let top = package.as_ref().map_or(&file, |(package, _)| package);
        top.parent().into_iter().for_each(|folder| self.add_root(folder));
        if Language::from_name(&file) == Some(Language::JavaScript) {
            file.ancestors().skip(1).for_each(|folder| self.add_root(&folder.join("node_modules")));
        }
        package.into_iter().for_each(|(package, language)| self.add_package(&package, language));
        self.add_file(&file);
    }

    fn add_file(&mut self, file: &Path) {
        let Ok(file) = file.canonicalize() else { return };
        // An installed package names many optional ones, which are no part of the store.
        if self.files.insert(file.clone()) && !code_files::is_installed_source(&file) {
            self.unread.push(file);
        }
    }

    fn add_root(&mut self, folder: &Path) {
        if !self.roots.contains_key(folder) {
            let is_searched = !code_files::is_of_platform(folder) && !code_files::is_system_folder(folder);
            self.roots.insert(folder.to_owned(), if is_searched { entries(folder) } else { Vec::new() });
        }
    }

    /// Adds the code in this language below a folder.
    fn add_package(&mut self, folder: &Path, language: Language) {
        if code_files::is_of_platform(folder) || !self.packages.insert((folder.to_owned(), language)) {
            return;
        }
        for entry in entries(folder).into_iter().filter(|entry| !code_files::is_test(entry)) {
            if !entry.is_dir() {
                if Language::from_name(&entry).is_some_and(|own| language.loads(own)) {
                    self.add_file(&entry);
                }
            } else if !entry.is_symlink() && code_files::may_hold_code(&entry) {
                self.add_package(&entry, language);
            }
        }
    }

    /// Adds what the files so far name. Returns whether that has brought more files.
    fn follow_mentions(&mut self) -> bool {
        let before = (self.files.len(), self.roots.len());
        for file in std::mem::take(&mut self.unread) {
            let paths = self.mentions.read(&file);
            paths.search_folders.iter().for_each(|folder| self.add_root(folder));
            let named = paths.files.iter().filter_map(|file| own_code(Access::Opened, file));
            named.for_each(|file| self.add_loaded(file));
        }
        let candidates = self.roots.values().flatten().chain(self.system_libraries.values());
        let candidates: Vec<PathBuf> =
            candidates.filter(|path| self.mentions.may_name(path)).cloned().collect();
        for path in candidates {
            if !path.is_dir() {
                if self.mentions.names_file(&path) {
                    self.add_file(&path);
                }
            } else if code_files::may_hold_code(&path) {
                for language in self.mentions.languages_that_import(name_of(&path)) {
                    self.add_package(&path, language);
                }
            }
        }
        (self.files.len(), self.roots.len()) != before
    }
}

/// The entries of a folder without the hidden ones, among which are the backups of editors.
fn entries(folder: &Path) -> Vec<PathBuf> {
    let all = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    all.filter(|path| !name_of(path).starts_with('.')).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The reachable files, from the top of a folder with these files. `loads` has the letter of an access before each path.
    fn reached(files: &[(&str, &str)], loads: &[&str]) -> Vec<String> {
        let place = tempfile::tempdir().unwrap();
        let top = place.path().canonicalize().unwrap();
        for (name, text) in files {
            fs::create_dir_all(top.join(name).parent().unwrap()).unwrap();
            fs::write(top.join(name), text).unwrap();
        }
        let load = |line: &&str| match line.split_once(' ').unwrap() {
            ("x", path) => (Access::Executed, top.join(path)),
            ("s", path) => (Access::SearchPath, top.join(path)),
            (_, path) => (Access::Opened, top.join(path)),
        };
        let found = reachable(&loads.iter().map(load).collect::<Vec<_>>(), &|_| false);
        found.iter().map(|file| file.strip_prefix(&top).unwrap().display().to_string()).collect()
    }

    #[test]
    fn python_code_is_the_same_whatever_was_loaded_lazily_or_from_bytecode() {
        let files = [
            (
                "ci/main.py",
                "import engine\nsys.path.append(here + '/../extra')\ndef later():\n  import plugin, wire",
            ),
            ("ci/report.py", ""),
            ("ci/notes.txt", ""),
            ("extra/plugin.py", ""),
            ("src/engine/__init__.py", "def recover():\n    import repair, sqlite3"),
            ("src/engine/disk/wal.py", ""),
            ("src/engine/debug.log", ""),
            ("src/engine/runs/1/plan.json", ""),
            ("src/engine/runs/1/store/main.py", ""),
            ("src/repair.py", ""),
            ("src/__pycache__/repair.cpython-311.pyc", ""),
            ("src/test_engine.py", ""),
            ("conda-meta/history", ""),
            ("lib/libsqlite3.so.0", ""),
            ("lib/python3/os.py", ""),
            ("lib/python3/encodings/idna.py", ""),
            ("lib/python3/sqlite3/__init__.py", ""),
            ("lib/python3/site-packages/wire/__init__.py", "import optional"),
            ("lib/python3/site-packages/optional.py", ""),
        ];
        let early = [
            "o ci/main.py",
            "s src",
            "o src/engine/__init__.py",
            "o lib/python3",
            "o lib/python3/site-packages",
        ];
        let late = [
            "o src/__pycache__/repair.cpython-311.pyc",
            "o lib/python3/sqlite3/__init__.py",
            "o ci/notes.txt",
            "o lib/libsqlite3.so.0",
        ];
        let expected = [
            "ci/main.py",
            "extra/plugin.py",
            "lib/python3/site-packages/wire/__init__.py",
            "src/engine/__init__.py",
            "src/engine/disk/wal.py",
            "src/repair.py",
        ];
        assert_eq!(reached(&files, &early), expected);
        assert_eq!(reached(&files, &[&early[..], &late].concat()), expected);
    }

    #[test]
    fn a_class_path_counts_as_a_whole() {
        let files = [
            ("classes/kv/Main.class", ""),
            ("classes/other/Late.class", ""),
            ("classes/kv/Main.java", ""),
            ("lib/unopened.jar", ""),
            ("lib/unrelated.jar", ""),
        ];
        let found = reached(&files, &["s classes", "s lib/unopened.jar", "o classes/kv/Main.class"]);
        assert_eq!(found, ["classes/kv/Main.class", "classes/other/Late.class", "lib/unopened.jar"]);
    }

    #[test]
    fn node_modules_count_if_the_code_requires_them() {
        let files = [
            (
                "app/main.js",
                "const late = () => [require('./lib/late'), require('@kv/wal'), require('../shared')]",
            ),
            ("app/lib/late.js", ""),
            ("app/coverage/sorter.js", ""),
            ("shared/index.js", ""),
            ("node_modules/@kv/wal/lib/index.js", ""),
            ("node_modules/linter/index.js", ""),
        ];
        let expected =
            ["app/lib/late.js", "app/main.js", "node_modules/@kv/wal/lib/index.js", "shared/index.js"];
        assert_eq!(reached(&files, &["o app/main.js"]), expected);
    }

    #[test]
    fn a_library_counts_if_a_program_names_it() {
        let files = [
            ("start.sh", "#!/bin/sh\ntest -e \"$1\" && \"$HERE/bin/repair\"\nexec bin/kv"),
            ("bin/repair", "\x7fELF"),
            ("bin/kv", "\x7fELF\0libwal.so.1\0"),
            ("lib/libwal.so.1", "\x7fELF\0plugin.so\0"),
            ("lib/plugin.so", "\x7fELF"),
            ("lib/libother.so", "\x7fELF"),
        ];
        let found = reached(&files, &["x start.sh", "x bin/kv", "o lib/libwal.so.1"]);
        assert_eq!(found, ["bin/kv", "bin/repair", "lib/libwal.so.1", "lib/plugin.so", "start.sh"]);
    }
}
