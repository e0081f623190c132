//! The names of functions as suites write them, and which of them belong to the store.
//!
//! Invariant: a name has nothing that changes with a build, such as a hash, the number of a closure, or the suffix of an optimisation.

use cpp_demangle::{DemangleOptions, Symbol};

/// The programs whose own functions say nothing about the store that they run. A version may follow the name.
const INTERPRETERS: [&str; 19] = [
    "ash", "bash", "beam.smp", "bun", "busybox", "dash", "deno", "dotnet", "java", "lua", "luajit", "node",
    "nodejs", "perl", "php", "pypy", "python", "ruby", "sh",
];

/// The first parts of the names in runtimes and in common libraries of Rust and C++.
const LIBRARY_MODULES: [&str; 32] = [
    "absl",
    "addr2line",
    "alloc",
    "axum",
    "boost",
    "bytes",
    "clap",
    "clap_builder",
    "compiler_builtins",
    "core",
    "fmt",
    "futures_util",
    "gimli",
    "google",
    "grpc",
    "grpc_core",
    "h2",
    "hashbrown",
    "http",
    "hyper",
    "itoa",
    "log",
    "mio",
    "regex_automata",
    "rustls",
    "serde",
    "serde_core",
    "serde_json",
    "std",
    "tokio",
    "tonic",
    "tracing",
];

/// The beginnings of the paths of common libraries of Go.
const LIBRARY_PACKAGES: [&str; 16] = [
    "github.com/beorn7/",
    "github.com/gogo/",
    "github.com/golang/",
    "github.com/google/",
    "github.com/grpc-ecosystem/",
    "github.com/json-iterator/",
    "github.com/modern-go/",
    "github.com/prometheus/",
    "github.com/sirupsen/",
    "github.com/spf13/",
    "go.opentelemetry.io/",
    "go.uber.org/",
    "golang.org/",
    "google.golang.org/",
    "gopkg.in/",
    "sigs.k8s.io/",
];

/// The parts after a dot that compilers add for a copy or a closure of a function. A number may follow.
const SUFFIXES: [&str; 11] =
    ["", "abi", "cold", "constprop", "deferwrap", "func", "gowrap", "isra", "llvm", "lto_priv", "part"];

/// What the code of a symbol is to the function that it is named after. The one that a call enters comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum BodyKind {
    /// The function itself, or a copy that the compiler has specialised.
    Whole,
    Closure,
    /// A piece that the compiler has moved out.
    Piece,
}

pub(super) fn body_kind(symbol: &str) -> BodyKind {
    let rest = without_suffixes(symbol);
    let mut suffixes = symbol[rest.len()..].split('.').map(|one| one.trim_end_matches(char::is_numeric));
    let is_rust_closure =
        || rustc_demangle::try_demangle(rest).is_ok_and(|name| name.to_string().contains("{closure"));
    match suffixes.find(|suffix| ["cold", "part", "func", "gowrap", "deferwrap"].contains(suffix)) {
        Some("cold" | "part") => BodyKind::Piece,
        Some(_) => BodyKind::Closure,
        // In C++, that beginning stands for a name inside a function.
        None if rest.starts_with("_ZZ") || is_rust_closure() => BodyKind::Closure,
        None => BodyKind::Whole,
    }
}

/// The package or module of a name, and the rest. `None` for a name without one, as in C.
pub(super) fn split_package(name: &str) -> Option<(&str, &str)> {
    if name.contains("::") {
        // The name of a trait's method begins with the path of its type, as in `<kv::Log as Drop>::drop`.
        let path = name.trim_start_matches(['<', '&']);
        let end_of_path = path.find(|sign: char| !sign.is_alphanumeric() && !"_:".contains(sign));
        let mut ends = path[..end_of_path.unwrap_or(path.len())].match_indices("::").map(|(at, _)| at);
        let before_type = ends.clone().find(|at| path[at + 2..].starts_with(char::is_uppercase));
        let end = before_type.or_else(|| ends.by_ref().last())?;
        return Some((&path[..end], if path.len() == name.len() { &path[end + 2..] } else { name }));
    }
    // The arguments of a generic function of Go have paths of their own.
    let path_start = name.split(['(', '[']).next()?.rfind('/').unwrap_or(0);
    let end = path_start + name[path_start..].find('.')?;
    Some((&name[..end], &name[end + 1..]))
}

pub(super) fn is_interpreter(file_name: &str) -> bool {
    INTERPRETERS
        .contains(&file_name.trim_end_matches(|sign: char| sign.is_ascii_digit() || ".-".contains(sign)))
}

pub(super) fn of_symbol(symbol: &str) -> String {
    let symbol = without_suffixes(symbol);
    if let Ok(of_rust) = rustc_demangle::try_demangle(symbol) {
        let name = format!("{of_rust:#}");
        return Vec::from_iter(name.split("::").filter(|part| !part.starts_with('{'))).join("::");
    }
    let options = DemangleOptions::new().no_params().no_return_type();
    // Without that beginning, the name of a function in C could be taken for a type.
    let of_cpp =
        symbol.starts_with("_Z").then(|| Symbol::new(symbol).ok()?.demangle_with_options(&options).ok());
    of_cpp.flatten().map_or_else(|| without_module_version(symbol), |name| plain_cpp_name(&name))
}

/// The name without its arguments of templates and functions, and without the lambdas in it.
fn plain_cpp_name(name: &str) -> String {
    let name = name.replace("(anonymous namespace)::", "");
    let (mut plain, mut depth) = (String::new(), 0u32);
    for (at, sign) in name.char_indices() {
        match sign {
            '{' if depth == 0 => break,
            _ if depth == 0 && plain.rsplit(':').next() == Some("operator") => return plain + &name[at..],
            '<' | '(' | '[' => depth += 1,
            '>' | ')' | ']' => depth = depth.saturating_sub(1),
            _ if depth == 0 => plain.push(sign),
            _ => {}
        }
    }
    plain.trim_end_matches(':').trim_end_matches(" const").to_owned()
}

fn without_suffixes(mut symbol: &str) -> &str {
    while let Some((rest, last)) = symbol.rsplit_once('.')
        && !last.is_empty()
        && SUFFIXES.contains(&last.trim_end_matches(|sign: char| sign.is_ascii_digit()))
    {
        symbol = rest;
    }
    symbol
}

/// `go.etcd.io/raft/v3.Start` is `go.etcd.io/raft.Start`, as the source calls it.
fn without_module_version(symbol: &str) -> String {
    let mut parts = symbol.split("/v");
    let mut name = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let rest = part.trim_start_matches(|sign: char| sign.is_ascii_digit());
        let is_version = rest.len() < part.len() && rest.starts_with(['.', '/']);
        name.extend(if is_version { ["", rest] } else { ["/v", part] });
    }
    name
}

pub(super) fn is_own(name: &str) -> bool {
    if let Some((module, _)) = name.trim_start_matches(['<', '&']).split_once("::") {
        // `<usize as core::fmt::Display>::fmt` has a blank in its first part.
        return !module.contains(' ') && !module.starts_with('_') && !LIBRARY_MODULES.contains(&module);
    }
    match name.split_once('/') {
        // The path of a package of Go begins with a host, unless it is in the standard library.
        Some((first, _)) if first.contains('.') && !first.contains([':', '[', '(', ' ']) => {
            !first.starts_with("type.") && !LIBRARY_PACKAGES.iter().any(|library| name.starts_with(library))
        }
        Some((first, _)) => !is_standard_package(first),
        None => match name.split_once('.') {
            Some((package, _)) => !is_standard_package(package) && !package.starts_with('_'),
            None => !name.starts_with('_') && !name.starts_with("x_cgo") && !name.starts_with("crosscall"),
        },
    }
}

/// Whether this first part of a path is one of Go's standard library, or of its compiler.
fn is_standard_package(first: &str) -> bool {
    const STANDARD: &str = "archive bufio bytes cmp compress container context crypto database debug embed encoding errors expvar flag \
        fmt go hash html image index internal io iter log maps math mime net os path plugin reflect regexp runtime slices sort strconv \
        strings sync syscall testing text time type unicode unique vendor weak";
    let package = first.split(['.', ':']).next().unwrap_or_default();
    STANDARD.split(' ').any(|standard| standard == package)
}

/// Whether `name` is `full` without some of its packages, modules or types.
pub(super) fn ends_with(full: &str, name: &str) -> bool {
    full.strip_suffix(name).is_some_and(|before| before.ends_with(['/', '.', ':']))
}

/// How many edits turn `name` into `full`, or into a shorter form of it.
pub(super) fn distance(full: &str, name: &str) -> usize {
    let shorter = full.match_indices(['/', '.', ':']).map(|(at, _)| &full[at + 1..]);
    shorter.chain([full]).map(|form| strsim::osa_distance(form, name)).min().unwrap_or(usize::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_has_nothing_of_its_build() {
        for (symbol, name) in [
            ("commit.constprop.0.cold", "commit"),
            ("i", "i"),
            ("_ZN2kv4node4step28_$u7b$$u7b$closure$u7d$$u7d$17h0123456789abcdefE.llvm.123", "kv::node::step"),
            ("_ZN2kv4Node6AppendEiPKc", "kv::Node::Append"),
            ("_ZN2kv5StoreIiE3casEi", "kv::Store::cas"),
            ("_ZZN2kv3runEiENKUlvE_clEv", "kv::run"),
            ("_ZNK2kv3KeyltERKS0_", "kv::Key::operator<"),
            ("go.etcd.io/raft/v3.(*raft).becomeLeader.func1.2", "go.etcd.io/raft.(*raft).becomeLeader"),
            (
                "go.etcd.io/etcd/server/v3/etcdserver/api/v2store.New",
                "go.etcd.io/etcd/server/etcdserver/api/v2store.New",
            ),
        ] {
            assert_eq!(of_symbol(symbol), name);
        }
    }

    #[test]
    fn a_name_is_split_after_its_package() {
        for (name, parts) in [
            ("commit", None),
            ("main.serve", Some(("main", "serve"))),
            ("go.etcd.io/raft.(*raft).Step", Some(("go.etcd.io/raft", "(*raft).Step"))),
            ("kv/set.Of[a.io/b.C]", Some(("kv/set", "Of[a.io/b.C]"))),
            ("kv::log::Log::append", Some(("kv::log", "Log::append"))),
            ("kv::log::open", Some(("kv::log", "open"))),
            ("<kv::Log as core::ops::Drop>::drop", Some(("kv", "<kv::Log as core::ops::Drop>::drop"))),
        ] {
            assert_eq!(split_package(name), parts);
        }
        let symbols = ["commit.isra.0", "main.serve.func1", "_ZZN2kv3runEiENKUlvE_clEv", "commit.cold"];
        assert_eq!(
            symbols.map(body_kind),
            [BodyKind::Whole, BodyKind::Closure, BodyKind::Closure, BodyKind::Piece]
        );
    }

    #[test]
    fn runtimes_and_common_libraries_are_not_the_store() {
        let own = [
            "commit",
            "main.serve",
            "kv/store.Put",
            "kv::step",
            "<kv::Log as core::ops::Drop>::drop",
            "go.etcd.io/raft.Start",
        ];
        let others = [
            "_start",
            "runtime.mallocgc",
            "net/http.Serve",
            "sync/atomic.(*Pointer[go.shape.int]).Load",
            "type..eq.go.etcd.io/raft.Peer",
            "type:.eq.go.etcd.io/raft.Peer",
            "go.struct { net/http.Hijacker }.Hijack",
            "google.golang.org/grpc.Dial",
            "std::vector<int>::push_back",
            "<usize as core::fmt::Display>::fmt",
        ];
        assert_eq!(own.map(is_own), [true; 6]);
        assert_eq!(others.map(is_own), [false; 10]);
        assert!(is_interpreter("python3.11") && !is_interpreter("shard") && !is_interpreter("nodes"));
    }
}
