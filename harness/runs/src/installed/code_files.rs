//! What a single file is: code or data, of the store or of its platform, and which other code it names.
//!
//! Invariant: each answer depends only on the files, and never on what a run has done with them.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::Read;
use std::path::{Path, PathBuf};

use nix::libc;

const ELF: &[u8] = b"\x7fELF";
const SCRIPT: &[u8] = b"#!";
const PYTHON_PACKAGES: [&str; 2] = ["site-packages", "dist-packages"];
const NODE_MODULES: &str = "node_modules";
/// A larger script is a bundle, which has its modules in it.
const SCANNED_BYTES_MAX: usize = 1 << 20;
/// Scripts call these for chores, and often only sometimes, such as `sleep` while a peer is not up yet.
const UTILITIES: &str = "[ awk basename cat chmod chown cp curl cut date dd df dirname du echo env expr false find flock gawk getent \
    grep head hostname id install ip kill ln locale ls mawk mkdir mktemp mv nc nice nohup nproc pgrep printf ps pwd readlink realpath \
    rm rmdir sed seq setsid sleep sort ss stat sync tail tee test timeout touch tr true uname unshare wc wget which whoami xargs";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Language {
    Python,
    JavaScript,
    /// Class files and archives of them.
    Java,
    /// Compiled modules of Erlang and Elixir.
    Beam,
    Ruby,
    Perl,
    Lua,
    Shell,
    /// A shared library.
    Native,
    /// Any other source, which a node compiles or interprets.
    Other,
}

impl Language {
    pub(super) fn from_name(file: &Path) -> Option<Self> {
        let name = name_of(file);
        let is_version = |rest: &str| rest.chars().all(|sign| sign == '.' || sign.is_ascii_digit());
        if name.rsplit_once(".so").is_some_and(|(_, rest)| is_version(rest)) {
            return Some(Self::Native);
        }
        Some(match name.rsplit_once('.')?.1 {
            "py" | "pyc" | "pyz" | "egg" | "whl" => Self::Python,
            "js" | "cjs" | "mjs" | "ts" | "mts" | "cts" | "wasm" => Self::JavaScript,
            "class" | "jar" | "war" => Self::Java,
            "beam" | "ez" => Self::Beam,
            "rb" => Self::Ruby,
            "pl" | "pm" => Self::Perl,
            "lua" => Self::Lua,
            "sh" | "bash" => Self::Shell,
            "node" => Self::Native,
            "c" | "clj" | "cljc" | "dll" | "erl" | "ex" | "exs" | "go" | "groovy" | "java" | "jl" | "kts"
            | "php" | "scala" | "tcl" => Self::Other,
            _ => return None,
        })
    }

    /// Whether a package in this language can load a file in the other one.
    pub(super) fn loads(self, other: Self) -> bool {
        self == other || other == Self::Native
    }

    /// A line that loads a module by its name has one of these words.
    fn import_words(self) -> &'static [&'static str] {
        match self {
            Self::Python => &["import", "find_library"],
            Self::JavaScript => &["import", "require", "from "],
            // A shell names whole files.
            Self::Shell => &[],
            _ => &["import", "require", "include", "load", "use "],
        }
    }

    /// The language of a script without an extension.
    fn from_first_line(text: &str) -> Self {
        let line = text.lines().next().unwrap_or_default();
        let known = [
            ("python", Self::Python),
            ("node", Self::JavaScript),
            ("ruby", Self::Ruby),
            ("perl", Self::Perl),
        ];
        known.into_iter().find(|(word, _)| line.contains(word)).map_or(Self::Shell, |(_, language)| language)
    }
}

pub(super) fn name_of(path: &Path) -> &str {
    path.file_name().and_then(|name| name.to_str()).unwrap_or_default()
}

/// The name under which a module is imported: `wal` for `wal.py` and for `wal.cpython-311-x86_64-linux-gnu.so`.
fn stem_of(path: &Path) -> &str {
    name_of(path).split('.').next().unwrap_or_default()
}

pub(super) fn is_code(file: &Path) -> bool {
    let mut start = Vec::new();
    // Python imports from zip files, and tools such as Maven also keep data in them.
    let is_archive = || name_of(file).ends_with(".zip");
    Language::from_name(file).is_some() || is_archive() || {
        let _ = File::open(file).and_then(|file| file.take(ELF.len() as u64).read_to_end(&mut start));
        start.starts_with(ELF) || start.starts_with(SCRIPT)
    }
}

/// The source of cached Python bytecode, which differs with the time and the path of a checkout. Any other file is its own source.
pub(super) fn source_of(file: &Path) -> PathBuf {
    let (Some(folder), true) = (file.parent(), name_of(file).ends_with(".pyc")) else {
        return file.to_owned();
    };
    let source = format!("{}.py", stem_of(file));
    if folder.ends_with("__pycache__") {
        return folder.with_file_name(source);
    }
    // PYTHONPYCACHEPREFIX puts the whole path of the source below another folder.
    let tails = (1..folder.iter().count()).map(|skipped| folder.iter().skip(skipped).collect::<PathBuf>());
    tails
        .map(|tail| Path::new("/").join(tail).join(&source))
        .find(|path| path.is_file())
        .unwrap_or(file.to_owned())
}

/// The folder of the package that a file belongs to.
pub(super) fn package_of(file: &Path) -> Option<(PathBuf, Language)> {
    let language = Language::from_name(file)?;
    let mut folders = file.ancestors().skip(1);
    let package = match language {
        Language::Python => folders.take_while(|folder| folder.join("__init__.py").is_file()).last()?,
        Language::JavaScript => {
            folders.find(|folder| folder.parent().is_some_and(|it| it.ends_with(NODE_MODULES)))?
        }
        Language::Java if name_of(file).ends_with(".class") => folders.next()?,
        // The applications of a release lie side by side, each with a folder `ebin`.
        Language::Beam if file.parent()?.ends_with("ebin") => folders.nth(2)?,
        Language::Beam => folders.next()?,
        _ => return None,
    };
    Some((package.to_owned(), language))
}

/// False for caches, for the dependencies of a package, and for run directories, which have copies of the store.
pub(super) fn may_hold_code(folder: &Path) -> bool {
    !["__pycache__", NODE_MODULES].contains(&name_of(folder))
        && !["plan.json", "pyvenv.cfg"].iter().any(|sign| folder.join(sign).exists())
}

/// Whether this has the usual name of a test, or of a folder of tests. It counts as code only if a node loads it.
pub(super) fn is_test(path: &Path) -> bool {
    let stem = stem_of(path);
    ["tests", "__tests__", "conftest"].contains(&stem) || stem.starts_with("test_") || stem.ends_with("_test")
}

/// Whether this is a source that a package manager has installed.
pub(super) fn is_installed_source(file: &Path) -> bool {
    Language::from_name(file) != Some(Language::Native)
        && file.iter().any(|part| part == NODE_MODULES || PYTHON_PACKAGES.iter().any(|name| part == *name))
}

/// Whether a folder has the programs or libraries of a whole distribution.
pub(super) fn is_system_folder(folder: &Path) -> bool {
    let top = if name_of(folder).contains("-linux-") { folder.parent().unwrap_or(folder) } else { folder };
    let is_prefix = |prefix: &Path| prefix == "/" || prefix == "/usr" || prefix.join("conda-meta").is_dir();
    ["lib", "lib64", "bin", "sbin"].contains(&name_of(top)) && top.parent().is_some_and(is_prefix)
}

pub(super) fn is_system_library(file: &Path) -> bool {
    Language::from_name(file) == Some(Language::Native) && file.parent().is_some_and(is_system_folder)
}

/// Whether this is a utility, a library of the system, or a part of a language's standard library. Its interpreter stands for that.
pub(super) fn is_of_platform(path: &Path) -> bool {
    let name = name_of(path);
    // pip writes the path of the checkout into the module that finds an editable package.
    if is_system_library(path) || name.starts_with("__editable__") {
        return true;
    }
    if path.parent().is_some_and(is_system_folder)
        && UTILITIES.split_whitespace().any(|utility| utility == name)
    {
        return true;
    }
    let is_runtime = |folder: &Path| {
        let is_python = folder.join("os.py").is_file() && folder.join("encodings").is_dir();
        let is_jdk = folder.join("lib/jvm.cfg").exists() && name != "libjvm.so";
        let is_perl_or_ruby = folder.starts_with("/usr") && ["perl", "perl-base"].contains(&name_of(folder))
            || folder.join("rubygems.rb").is_file();
        is_python || is_jdk || is_perl_or_ruby || folder.ends_with("gconv")
    };
    path.ancestors().take_while(|folder| !PYTHON_PACKAGES.contains(&name_of(folder))).any(is_runtime)
}

/// The names of other code in the files that were read.
#[derive(Default)]
pub(super) struct Mentions {
    /// The words of the lines that import, each with the languages that have it.
    modules: BTreeMap<String, BTreeSet<Language>>,
    /// Names with an extension of code, such as `libwal.so.1`.
    files: BTreeSet<String>,
}

/// The relative paths in a script that lead somewhere.
#[derive(Default)]
pub(super) struct NamedPaths {
    pub(super) files: Vec<PathBuf>,
    /// The folders on lines such as `sys.path.append(...)`.
    pub(super) search_folders: Vec<PathBuf>,
}

impl Mentions {
    pub(super) fn read(&mut self, file: &Path) -> NamedPaths {
        let language = Language::from_name(file);
        // The C library names the modules that it loads when it first resolves a name or ends a thread.
        let is_opaque = matches!(language, Some(Language::Java | Language::Beam)) || stem_of(file) == "libc";
        let bytes = if is_opaque { Vec::new() } else { fs::read(file).unwrap_or_default() };
        if bytes.starts_with(ELF) {
            self.files.extend(libraries_in(&bytes));
        } else if let Ok(text) = str::from_utf8(&bytes)
            && text.len() <= SCANNED_BYTES_MAX
        {
            let language = language.unwrap_or_else(|| Language::from_first_line(text));
            return self.read_script(text, language, file.parent().unwrap_or(file));
        }
        NamedPaths::default()
    }

    fn read_script(&mut self, text: &str, language: Language, folder: &Path) -> NamedPaths {
        let mut paths = NamedPaths::default();
        let is_comment = |line: &&str| line.starts_with('#') || line.starts_with("//");
        for line in text.lines().map(str::trim_start).filter(|line| !is_comment(line)) {
            let imports = language.import_words().iter().any(|word| line.contains(word));
            let is_search_path = ["sys.path", "PATH", "use lib"].iter().any(|word| line.contains(word));
            for word in line.split(|sign: char| !sign.is_alphanumeric() && !"._-/@".contains(sign)) {
                if Language::from_name(word.as_ref()).is_some() {
                    self.files.insert(name_of(word.as_ref()).to_owned());
                }
                let mut names = word.split(['.', '/']).filter(|name| !name.is_empty());
                if let Some(module) = names.next().filter(|_| imports) {
                    self.modules.entry(module.to_owned()).or_default().insert(language);
                }
                if word.contains('/') || is_search_path && !word.is_empty() {
                    paths.add(folder, word, is_search_path, imports && language == Language::JavaScript);
                }
            }
        }
        paths
    }

    /// A test that asks no file system, before [`Self::names_file`] and [`Self::languages_that_import`].
    pub(super) fn may_name(&self, path: &Path) -> bool {
        self.names_file(path) || self.modules.contains_key(name_of(path))
    }

    pub(super) fn names_file(&self, file: &Path) -> bool {
        let Some(own) = Language::from_name(file) else { return false };
        let stem = stem_of(file);
        let library = stem.strip_prefix("lib").filter(|_| own == Language::Native);
        let mut importers =
            [stem].into_iter().chain(library).filter_map(|name| self.modules.get(name)).flatten();
        // `import sqlite3` does not name libsqlite3. The standard library loads that, perhaps lazily.
        self.files.contains(name_of(file))
            || !is_system_library(file) && importers.any(|language| language.loads(own))
    }

    pub(super) fn languages_that_import(&self, module: &str) -> BTreeSet<Language> {
        self.modules.get(module).cloned().unwrap_or_default()
    }
}

impl NamedPaths {
    /// `word` may begin with a variable for the script's folder, as in `$HERE/../bin/kv`.
    fn add(&mut self, folder: &Path, word: &str, is_search_path: bool, is_required: bool) {
        let relative = [Some(word), word.split_once('/').map(|(_, rest)| rest)].into_iter().flatten();
        for path in relative.filter(|word| !word.starts_with('/')).map(|word| folder.join(word)) {
            if is_search_path && path.is_dir() {
                self.search_folders.extend(path.canonicalize());
            } else if path.is_file() {
                self.files.push(path);
            } else if is_required && word.starts_with('.') {
                self.files.extend([path.with_added_extension("js"), path.join("index.js")]);
            }
        }
    }
}

/// The names of the shared libraries among the strings of a program. They are those that it is linked to, and those that it opens.
fn libraries_in(program: &[u8]) -> Vec<String> {
    const SIGN: &[u8] = b".so";
    let is_outside = |byte: &u8| !byte.is_ascii_alphanumeric() && !b"._-+".contains(byte);
    let mut names = Vec::new();
    let mut rest = program;
    loop {
        // SAFETY: both pointers are valid for their lengths. A search in Rust would take seconds in a build without optimisation.
        let found =
            unsafe { libc::memmem(rest.as_ptr().cast(), rest.len(), SIGN.as_ptr().cast(), SIGN.len()) };
        if found.is_null() {
            return names;
        }
        let at = found.addr() - rest.as_ptr().addr();
        let start = rest[..at].iter().rposition(is_outside).map_or(0, |before| before + 1);
        let end = rest[at..].iter().position(is_outside).map_or(rest.len(), |length| at + length);
        names.push(String::from_utf8_lossy(&rest[start..end]).into_owned());
        rest = &rest[end..];
    }
}
