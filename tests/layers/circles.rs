//! Files that import one another in a cycle must be read together, so cycles stay small.
//!
//! An arrow is a path that begins with `crate::` or `super::`, or with the name of a submodule. An import from an enclosing module
//! is no arrow: the files of a folder share the types of its `mod.rs`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::{CRATES, HARNESS, read, root, sources};

const FILES_MAX: usize = 5;
/// This file chooses a rule of the checker, and some rules hand parts of a history back to it.
const DISPATCHER: &str = "crate::linearizability::kinds";

/// For each module, the modules that it imports from.
type Imports = BTreeMap<String, BTreeSet<String>>;

#[test]
fn circles_of_imports_are_small() {
    let mut large = Vec::new();
    for folder in CRATES
        .map(String::from)
        .into_iter()
        .chain(HARNESS.map(|name| format!("harness/{name}")))
        .chain([".".into()])
    {
        let imports = imports(&modules(&root().join(&folder).join("src")));
        for circle in circles(&imports) {
            if circle.len() > FILES_MAX && !circle.contains(DISPATCHER) {
                large.push(format!("{} files of {folder}:", circle.len()));
                let arrows = |from: &String| imports[from].intersection(&circle).cloned().collect::<Vec<_>>();
                large.extend(circle.iter().map(|from| format!("  {from} -> {}", arrows(from).join(" "))));
            }
        }
    }
    assert!(large.is_empty(), "{}", large.join("\n").replace("crate::", ""));
}

#[test]
fn a_circle_is_found_through_groups_and_relative_paths() {
    let modules = [
        ("crate::a", "use crate::{b::{One, Two}, d};"),
        ("crate::b", "pub use c::Three;"),
        ("crate::b::c", "use super::One; fn f() { super::super::a::g() }"),
        ("crate::d", "// crate::a"),
    ];
    let modules = modules.map(|(name, text)| (name.to_owned(), text.to_owned())).into();
    let circle = ["crate::a", "crate::b", "crate::b::c"].map(str::to_owned).into();
    assert_eq!(circles(&imports(&modules)), BTreeSet::from([circle]));
}

/// The text of each module of a crate, by its path.
fn modules(folder: &Path) -> BTreeMap<String, String> {
    let mut files = Vec::new();
    sources(folder, &mut files);
    let name = |file: &Path| {
        let path = file.strip_prefix(folder).unwrap().with_extension("");
        format!("crate::{}", path.to_str().unwrap().trim_end_matches("/mod").replace('/', "::"))
            .replace("crate::lib", "crate")
    };
    files.iter().map(|file| (name(file), read(file))).collect()
}

fn imports(modules: &BTreeMap<String, String>) -> Imports {
    let of_module = |name: &String, text: &String| {
        let encloses = |other: &String| format!("{name}::").starts_with(&format!("{other}::"));
        let found = paths(text).into_iter().filter_map(|path| resolve(name, &path, modules));
        found.filter(|other| !encloses(other)).collect()
    };
    modules.iter().map(|(name, text)| (name.clone(), of_module(name, text))).collect()
}

/// The paths in a source text, without its tests and comments. `a::{b, c}` is `a::b` and `a::c`.
fn paths(text: &str) -> Vec<String> {
    let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
    let code = code.lines().flat_map(|line| line.split("//").next().unwrap_or_default().chars().chain([' ']));
    let mut paths = Vec::new();
    let mut groups = Vec::<String>::new();
    let mut word = String::new();
    for character in code {
        if character.is_alphanumeric() || "_:".contains(character) {
            word.push(character);
        } else if character == '{' && word.ends_with("::") {
            groups.push(std::mem::take(&mut word));
        } else {
            if !word.is_empty() {
                paths.push(groups.concat() + &std::mem::take(&mut word));
            }
            if character == '}' {
                groups.pop();
            }
        }
    }
    paths.retain(|path| path.contains("::"));
    paths
}

/// The module of this crate that a path leads into.
fn resolve(from: &str, path: &str, modules: &BTreeMap<String, String>) -> Option<String> {
    let mut parts: Vec<&str> = from.split("::").collect();
    for part in path.split("::") {
        match part {
            "crate" => parts.truncate(1),
            "super" => drop(parts.pop()),
            "self" => {}
            name => parts.push(name),
        }
    }
    (1..=parts.len()).rev().map(|length| parts[..length].join("::")).find(|name| modules.contains_key(name))
}

/// The largest sets of modules that all reach one another.
fn circles(imports: &Imports) -> BTreeSet<BTreeSet<String>> {
    let reach = |from: &String| {
        let mut reached = BTreeSet::new();
        let mut open = vec![from];
        while let Some(next) = open.pop() {
            open.extend(imports[next].iter().filter(|other| reached.insert((*other).clone())));
        }
        reached
    };
    let reached: Imports = imports.keys().map(|from| (from.clone(), reach(from))).collect();
    let circle = |from: &String| -> BTreeSet<String> {
        reached[from].iter().filter(|other| reached[*other].contains(from)).cloned().collect()
    };
    imports.keys().map(circle).filter(|circle| !circle.is_empty()).collect()
}
