//! The names of functions as suites write them.
//!
//! Invariant: a name has nothing that changes with a build, such as a hash, a generic argument, the number of a closure, or the
//! suffix of an optimisation.

use cpp_demangle::{DemangleOptions, Symbol};

use super::rust_names;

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
    let mut suffixes =
        symbol[rest.len()..].split('.').map(|suffix| suffix.trim_end_matches(char::is_numeric));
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
    let path_start = name.split('(').next()?.rfind('/').unwrap_or(0);
    let end = path_start + name[path_start..].find('.')?;
    Some((&name[..end], &name[end + 1..]))
}

/// Whether a name has neither a package nor a namespace.
pub(super) fn is_of_c(name: &str) -> bool {
    !name.contains([':', '.'])
}

/// The crate or the outermost namespace of a name of Rust or C++, also behind a reference, as in `&mut kv::Log`.
pub(super) fn first_module(name: &str) -> Option<&str> {
    name.split_once("::")?.0.rsplit([' ', '&', '<', '(', '[']).next()
}

/// Whether the first part of a Rust path is a built-in type, as in `str::trim`, or the end of one, as in `[T]::sort`.
pub(super) fn is_primitive_type(module: &str) -> bool {
    let is_number =
        module.strip_prefix(['f', 'i', 'u']).is_some_and(|bits| bits == "size" || bits.parse::<u8>().is_ok());
    is_number || ["bool", "char", "str", "T"].contains(&module) || module.ends_with([']', ')'])
}

/// The three parts of a name such as `<kv::Log as kv::Storage>::append`.
pub(super) fn trait_method(name: &str) -> Option<(&str, &str, &str)> {
    let (block, method) = name.strip_prefix('<')?.rsplit_once(">::")?;
    block.rsplit_once(" as ").map(|(of_type, of_trait)| (of_type, of_trait, method))
}

/// The demangler of Rust also takes the symbols of variables in C++, but not those of functions.
pub(super) fn is_of_rust(symbol: &str) -> bool {
    rustc_demangle::try_demangle(symbol).is_ok()
}

/// Normalises a function name from a suite. Earlier releases kept generic arguments, and users copy names
/// from backtraces.
pub(super) fn of_written(name: &str) -> String {
    if name.contains("::") { rust_names::plain(name) } else { plain_go_name(name) }
}

pub(super) fn of_symbol(symbol: &str) -> String {
    let symbol = without_suffixes(symbol);
    if let Ok(of_rust) = rustc_demangle::try_demangle(symbol) {
        return rust_names::plain(&format!("{of_rust:#}"));
    }
    let options = DemangleOptions::new().no_params().no_return_type();
    // Without that beginning, the name of a function in C could be taken for a type.
    let of_cpp =
        symbol.starts_with("_Z").then(|| Symbol::new(symbol).ok()?.demangle_with_options(&options).ok());
    match of_cpp.flatten() {
        Some(name) => plain_cpp_name(&name),
        // The debug information has no symbol for a static template, and calls it `commit<int>`.
        None if symbol.ends_with('>') => plain_cpp_name(symbol),
        None => plain_go_name(symbol),
    }
}

/// The name without the type arguments of a generic function or type, as in `main.(*Log[go.shape.int]).Append`.
fn plain_go_name(symbol: &str) -> String {
    let (mut plain, mut depth) = (String::new(), 0u32);
    for sign in symbol.chars() {
        match sign {
            '[' => depth += 1,
            ']' => depth = depth.saturating_sub(1),
            _ if depth == 0 => plain.push(sign),
            _ => {}
        }
    }
    without_module_version(without_suffixes(&plain))
}

/// The name without its arguments of templates and functions, and without the lambdas in it.
fn plain_cpp_name(name: &str) -> String {
    let name = name.replace("(anonymous namespace)::", "");
    let (mut plain, mut depth) = (String::new(), 0u32);
    for (at, sign) in name.char_indices() {
        match sign {
            '{' | '$' if depth == 0 => break,
            _ if depth == 0 && plain.rsplit(':').next() == Some("operator") => {
                return plain + plain_operator(&name[at..]);
            }
            '<' | '(' | '[' => depth += 1,
            '>' | ')' | ']' => depth = depth.saturating_sub(1),
            _ if depth == 0 => plain.push(sign),
            _ => {}
        }
    }
    plain.trim_end_matches(':').trim_end_matches(" const").to_owned()
}

/// The sign of an operator without its template arguments, such as `>` for `><int>`.
fn plain_operator(rest: &str) -> &str {
    let is_argument = |at: &usize| {
        *at > 0 && rest[at + 1..].starts_with(|sign: char| sign.is_alphanumeric() || sign == '_')
    };
    rest.match_indices('<').map(|(at, _)| at).find(is_argument).map_or(rest, |at| rest[..at].trim_end())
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

/// Whether `name` is `full` without some of its packages, modules or types.
pub(super) fn ends_with(full: &str, name: &str) -> bool {
    full.strip_suffix(name).is_some_and(|before| before.ends_with(['/', '.', ':']))
}

/// Whether two names can stand for one method of a trait.
///
/// The legacy mangling of Rust names a default method `kv::Storage::append`, and one of a blanket implementation
/// `<T as kv::Storage>::append`. With v0, each has its concrete type. Users also write `Log::append` for the method of one type.
pub(super) fn is_same_method(full: &str, name: &str) -> bool {
    let is_parameter = |of_type: &str| of_type.starts_with(char::is_uppercase) && !of_type.contains("::");
    match (trait_method(full), trait_method(name)) {
        (Some((one, of_trait, method)), Some((other, other_trait, other_method))) => {
            (of_trait, method) == (other_trait, other_method) && (is_parameter(one) || is_parameter(other))
        }
        (Some((of_type, of_trait, method)), None) => {
            [of_type, of_trait].iter().any(|owner| ends_with(&format!("::{owner}::{method}"), name))
        }
        (None, Some((_, of_trait, method))) => full == format!("{of_trait}::{method}"),
        (None, None) => false,
    }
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
            ("_ZN2kvgtIiEEbT_S1_", "kv::operator>"),
            ("main.(*Log[go.shape.[]uint8_0]).Append.func1", "main.(*Log).Append"),
            ("main.commit[...]", "main.commit"),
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
    fn the_method_of_a_trait_is_found_in_both_manglings() {
        let concrete = "<kv::Log as kv::Storage>::append";
        for general in ["kv::Storage::append", "<T as kv::Storage>::append"] {
            assert!(is_same_method(concrete, general) && is_same_method(general, concrete), "{general}");
        }
        assert!(is_same_method(concrete, "Log::append"));
        assert!(!is_same_method(concrete, "<kv::Cache as kv::Storage>::append"));
    }
}
