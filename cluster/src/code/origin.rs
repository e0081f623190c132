//! Tells the store's own code from that of its dependencies and its runtime.
//!
//! Most functions of a program are not the store's. Stalls in them would waste a hunt, and their coverage would mean nothing.
//! The path of a source file says most, because package managers and compilers keep their files in known folders. Go's table has
//! the path of each function, debug information has it for other languages, and the panic messages of a Rust program name the
//! folders of its dependencies. Only code without any of these is judged by its name.
//!
//! A dependency that implements consensus counts as the store's own, because many stores are a thin layer around one.

use std::collections::BTreeSet;

use object::{Object, ObjectSection};

use super::inlined::DebugInfo;
use super::symbols::Symbol;
use super::{Elf, names};

/// The folders of compilers and of the system's headers.
const RUNTIME_FOLDERS: [&str; 7] = [
    "/rustc/",
    "/rust/deps/",
    "/lib/rustlib/",
    "/usr/src/rustc-",
    "/usr/include/",
    "/include/c++/",
    "/lib/gcc/",
];
/// The folders of dependencies, each with the number of folders between it and that of one dependency.
const DEPENDENCY_FOLDERS: [(&str, usize); 8] = [
    ("/registry/src/", 1),
    ("/cargo/registry/", 0),
    ("/git/checkouts/", 0),
    ("/vendor/", 0),
    ("/deps/", 0),
    ("/_deps/", 0),
    ("/third_party/", 0),
    ("/third-party/", 0),
];
/// The namespaces of the standard libraries of C++ and Rust. Names that begin with an underscore are reserved for them too.
const STANDARD_MODULES: [&str; 3] = ["alloc", "core", "std"];
/// Common namespaces and crates, for code without a source file. A crate that cannot panic leaves no path in the program.
const COMMON_MODULES: &str = "absl addr2line adler adler2 boost compiler_builtins fmt gimli google grpc grpc_core hashbrown itoa \
    log memchr miniz_oxide object panic_abort panic_unwind rustc_demangle serde serde_core std_detect tracing";
/// A path among a program's strings has no terminator. This many bytes after a known folder include the name of the dependency.
const PATH_BYTES: usize = 160;

/// Where code comes from. A function with code of several origins has the first of them.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Origin {
    Store,
    /// A dependency that implements consensus, with the name of its module.
    ConsensusLibrary(String),
    Dependency(String),
    Runtime,
}

impl Origin {
    pub(super) fn is_own(&self) -> bool {
        matches!(self, Self::Store | Self::ConsensusLibrary(_))
    }
}

/// What is known about the modules of one program.
#[derive(Default)]
pub(super) struct Origins {
    /// The folder of Go's standard library, which is empty after `-trimpath`. `None` if the program is not written in Go.
    go_root: Option<String>,
    /// The crates from a registry or a git repository. `None` if the program is not written in Rust.
    rust_dependencies: Option<BTreeSet<String>>,
    /// The modules of the store itself. After `go install` or `cargo install`, their files lie among those of the dependencies.
    store_modules: BTreeSet<String>,
    consensus_modules: BTreeSet<String>,
    /// Whether it has a static C library, and debug information for its own code.
    is_static_with_sources: bool,
}

impl Origins {
    pub(super) fn new(file: &Elf<'_>, symbols: &[Symbol<'_>], debug: &DebugInfo<'_>) -> Self {
        let data =
            |name| file.section_by_name(name).and_then(|section| section.data().ok()).unwrap_or_default();
        let named = |name| symbols.iter().find(|symbol| symbol.name == name);
        let go_root = |main: &Symbol<'_>| main.go_file.unwrap_or_default().replace("runtime/proc.go", "");
        let is_rust_main = |symbol: &&Symbol<'_>| {
            symbol.name.strip_suffix("::main").is_some_and(|module| !module.contains(':'))
                && names::is_of_rust(symbol.mangled)
        };
        let rust_main = symbols.iter().find(is_rust_main);
        let mut origins = Self {
            go_root: named("runtime.main").map(go_root),
            rust_dependencies: rust_main.map(|_| crates_in_strings(data(".rodata"))),
            store_modules: local_go_modules(&String::from_utf8_lossy(data(".go.buildinfo"))),
            consensus_modules: BTreeSet::new(),
            is_static_with_sources: symbols.iter().any(|symbol| symbol.is_of_libc)
                && named("main").is_some_and(|main| debug.unit_at(main.range.start).is_some()),
        };
        if let Some(main) = named("main.main").or(rust_main).or_else(|| named("main")) {
            let of_file = main.go_file.or(debug.unit_at(main.range.start)).map(|file| origins.of_file(file));
            for origin in [origins.of_name(&main.name)].into_iter().chain(of_file) {
                if let Origin::Dependency(module) | Origin::ConsensusLibrary(module) = origin {
                    origins.store_modules.insert(module);
                }
            }
        }
        // The name of a Go module may not say what it does, but one of its packages or files then does.
        let paths = symbols
            .iter()
            .filter_map(|symbol| symbol.go_file.or(Some(names::split_package(&symbol.name)?.0)));
        let imported = paths.filter(|path| names_consensus(path)).filter_map(go_import_path);
        origins.consensus_modules = imported.filter(|path| is_consensus_code(path)).map(go_module).collect();
        origins
    }

    /// `unit` is the source file of its compilation unit, which also contains the generic code that it takes from libraries.
    pub(super) fn of_symbol(&self, symbol: &Symbol<'_>, unit: Option<&str>) -> Origin {
        let is_c_in_other_language =
            (self.go_root.is_some() || self.rust_dependencies.is_some()) && names::is_of_c(&symbol.name);
        match (symbol.go_file, unit) {
            (Some(file), _) => self.of_file(file),
            _ if symbol.is_of_libc => Origin::Runtime,
            (_, Some(unit)) => self.of_name(&symbol.name).max(self.of_file(unit)),
            _ if is_c_in_other_language || self.is_static_with_sources => Origin::Runtime,
            _ => self.of_name(&symbol.name),
        }
    }

    pub(super) fn of_file(&self, path: &str) -> Origin {
        if let Some(root) = &self.go_root {
            let is_standard = !root.is_empty() && path.starts_with(root);
            return match go_import_path(path) {
                _ if is_standard || !path.ends_with(".go") => Origin::Runtime,
                Some(import_path) => self.of_module(go_module(import_path)),
                None => Origin::Store,
            };
        }
        if RUNTIME_FOLDERS.iter().any(|folder| path.contains(folder)) {
            return Origin::Runtime;
        }
        dependency_in(path).map_or(Origin::Store, |module| self.of_module(module))
    }

    fn of_name(&self, name: &str) -> Origin {
        if let Some((of_type, of_trait, _)) = names::trait_method(name) {
            // The store can implement its trait for a foreign type, and a foreign trait for its type.
            let paths = [of_type, of_trait].into_iter().filter(|path| path.contains("::"));
            return paths.map(|path| self.of_name(path)).min().unwrap_or(Origin::Runtime);
        }
        if is_reserved(name) {
            return Origin::Runtime;
        }
        if let Some(module) = names::first_module(name) {
            let is_dependency = self.rust_dependencies.as_ref().is_some_and(|crates| crates.contains(module))
                || COMMON_MODULES.split(' ').any(|common| common == module);
            return if is_dependency { self.of_module(module.to_owned()) } else { Origin::Store };
        }
        match names::split_package(name).filter(|_| self.go_root.is_some()) {
            Some(("main", _)) | None => Origin::Store,
            Some((package, _)) => self.of_module(go_module(package)),
        }
    }

    fn of_module(&self, module: String) -> Origin {
        if self.store_modules.contains(&module) {
            Origin::Store
        } else if self.consensus_modules.contains(&module) || names_consensus(&module) {
            Origin::ConsensusLibrary(module)
        } else {
            Origin::Dependency(module)
        }
    }
}

/// Whether a language keeps this name for its compiler or its standard library.
pub(super) fn is_reserved(name: &str) -> bool {
    let is_standard = |module| STANDARD_MODULES.contains(&module) || names::is_primitive_type(module);
    ["_", "type.", "go.(", "go.struct", "operator new", "operator delete"]
        .iter()
        .any(|start| name.starts_with(start))
        || (names::trait_method(name).is_none() && names::first_module(name).is_some_and(is_standard))
}

/// Whether a name or a path contains `paxos`, or `raft` other than in `draft`, `craft` and `graft`.
pub(super) fn names_consensus(name: &str) -> bool {
    let mut rafts = name.match_indices("raft").chain(name.match_indices("Raft"));
    name.contains("paxos") || rafts.any(|(at, _)| !name[..at].ends_with(['c', 'd', 'g']))
}

/// Whether the path of a Go package or file is that of a consensus protocol. A client library has files such as `raft_status.go`.
fn is_consensus_code(import_path: &str) -> bool {
    let is_implementation =
        |part: &str| part == "raft.go" || (names_consensus(part) && !part.ends_with(".go"));
    import_path.split('/').any(is_implementation)
}

/// The dependency in whose folder a file lies, without its version, and spelled as a crate is in the source.
fn dependency_in(path: &str) -> Option<String> {
    let folder = DEPENDENCY_FOLDERS.iter().find_map(|(folder, between)| {
        path.rsplit_once(folder)?.1.rsplit_once('/')?.0.split('/').nth(*between)
    })?;
    Some(without_version(folder))
}

fn without_version(folder: &str) -> String {
    let is_version =
        |part: &str| part.contains('.') || (part.len() == 16 && u64::from_str_radix(part, 16).is_ok());
    Vec::from_iter(folder.split('-').take_while(|part| !is_version(part))).join("_")
}

/// The crates whose files are named in the panic messages of a Rust program.
fn crates_in_strings(strings: &[u8]) -> BTreeSet<String> {
    let starts = DEPENDENCY_FOLDERS.iter().flat_map(|(folder, _)| memchr::memmem::find_iter(strings, folder));
    let paths = starts.map(|at| String::from_utf8_lossy(&strings[at..strings.len().min(at + PATH_BYTES)]));
    paths.filter_map(|path| dependency_in(path.split_once(".rs")?.0)).collect()
}

/// The main module and the others of its workspace, from the lines that `go version -m` prints.
fn local_go_modules(build_information: &str) -> BTreeSet<String> {
    let (mut local, mut module) = (BTreeSet::new(), "");
    for line in build_information.lines() {
        // A module that is replaced by a folder has that folder on the next line.
        if let Some(rest) = line.strip_prefix("mod\t").or(line.strip_prefix("dep\t")) {
            module = rest.split('\t').next().unwrap_or_default();
        }
        if line.starts_with("mod\t") || line.contains("\t(devel)") {
            local.insert(go_module(module));
        }
    }
    local
}

/// The end of a file's path that begins with the import path of its package. `None` for a file in a working directory.
fn go_import_path(path: &str) -> Option<&str> {
    let has_host = |rest: &&str| rest.split_once('/').is_some_and(|(first, _)| first.contains('.'));
    let after = |folder| Some(path.rsplit_once(folder)?.1).filter(has_host);
    let in_other_cache = || {
        let starts = path[..path.find("@v")?].match_indices('/').map(|(at, _)| &path[at + 1..]);
        starts.filter(|rest| !rest.starts_with('.')).find(has_host)
    };
    match after("/vendor/") {
        None if path.starts_with('/') => after("/pkg/mod/").or_else(in_other_cache).or(after("/src/")),
        None => {
            Some(path).filter(|path| !path.starts_with("./") && !path.starts_with("command-line-arguments/"))
        }
        vendored => vendored,
    }
}

/// The repository of an import path, such as `go.etcd.io/etcd`. A store often consists of several modules in one repository.
fn go_module(import_path: &str) -> String {
    let parts = import_path.split('@').next().unwrap_or_default().split('/');
    let count = match parts.clone().next().unwrap_or_default() {
        "github.com" | "gitlab.com" | "bitbucket.org" | "codeberg.org" | "golang.org" => 3,
        host if host.contains('.') => 2,
        _ => 1,
    };
    Vec::from_iter(parts.take(count)).join("/")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_of_go_belongs_to_the_store_by_its_module() {
        let modules = "path\tkv/cmd\nmod\tkv\t(devel)\t\ndep\tgo.uber.org/zap\tv1.2.0\ndep\ta.io/wal\tv0.0.0\n=>\t../wal\t(devel)\t\n";
        let origins = Origins {
            go_root: Some("/usr/lib/go/src/".to_owned()),
            store_modules: local_go_modules(modules),
            ..Origins::default()
        };
        for (path, is_own) in [
            ("/home/me/src/kv/store.go", true),
            ("./main.go", true),
            ("kv/log/log.go", true),
            ("a.io/wal@v0.0.0/wal.go", true),
            ("/root/go/pkg/mod/go.etcd.io/raft/v3@v3.6.0/node.go", true),
            ("/usr/lib/go/src/net/http/server.go", false),
            ("net/http/server.go", false),
            ("<autogenerated>", false),
            ("go.uber.org/zap@v1.2.0/logger.go", false),
            ("/home/raft/.cache/github.com/spf13/cobra@v1.0.0/args.go", false),
            ("/home/raft/kv/vendor/github.com/spf13/cobra/args.go", false),
            ("/usr/share/gocode/src/github.com/a/draft/a.go", false),
        ] {
            assert_eq!(origins.of_file(path).is_own(), is_own, "{path}");
        }
    }

    #[test]
    fn a_crate_is_a_dependency_if_a_panic_message_names_its_folder() {
        let strings = b"src/main.rs/root/.cargo/registry/src/index-1f/tower-http-0.5.2/src/a.rsoops\
            /root/.cargo/registry/src/index-1f/openraft-0.9.1/src/b.rs/root/.cargo/git/checkouts/sled-0123456789abcdef/1a/src/c.rs";
        let origins = Origins { rust_dependencies: Some(crates_in_strings(strings)), ..Origins::default() };
        for (name, is_own) in [
            ("kv::step", true),
            ("openraft::Raft::new", true),
            ("<kv::Log as core::ops::Drop>::drop", true),
            ("<alloc::vec::Vec as kv::Encode>::encode", true),
            ("tower_http::serve", false),
            ("sled::open", false),
            ("<&mut std::fs::File as std::io::Write>::write", false),
            ("<usize as core::fmt::Display>::fmt", false),
            ("str::trim", false),
        ] {
            assert_eq!(origins.of_name(name).is_own(), is_own, "{name}");
        }
    }
}
