//! The user's environment: the references with which settings take values from it, and the variables that reach a store.
//!
//! Invariant: a plan holds only the reference `{environment:NAME}`. The value is put in when a store is built from the plan.

use std::borrow::Cow;
use std::ffi::OsStr;
use std::path::Path;
use std::sync::LazyLock;

use regex::{Captures, Regex};

/// The variables that describe a session, as POSIX and sudo(8) know them.
const OF_THE_SESSION: [&str; 16] = [
    "_",
    "CI",
    "COLORTERM",
    "HOME",
    "HOSTNAME",
    "LANG",
    "LANGUAGE",
    "LOGNAME",
    "NO_COLOR",
    "PATH",
    "SHELL",
    "SHLVL",
    "TERM",
    "TMPDIR",
    "TZ",
    "USER",
];
/// The variables that the processes of raftcheck read inside the sandbox.
const OF_RAFTCHECK: [&str; 4] = ["RAFTCHECK_LOG", "RAFTCHECK_TRACER", "RAFTKV_LOG", "RUST_BACKTRACE"];

static REFERENCE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\{environment:([A-Za-z0-9_]+)\}").expect("a valid pattern"));

pub fn reference(name: &str) -> String {
    format!("{{environment:{name}}}")
}

/// Puts the value of each variable in the place of its references. A reference to a variable that is not set stays.
pub fn expand(text: &str) -> Cow<'_, str> {
    REFERENCE.replace_all(text, |found: &Captures<'_>| {
        std::env::var(&found[1]).unwrap_or_else(|_| found[0].to_owned())
    })
}

/// The names of the variables that a text refers to.
pub fn referenced(text: &str) -> impl Iterator<Item = &str> {
    REFERENCE.captures_iter(text).filter_map(|found| Some(found.get(1)?.as_str()))
}

/// Each reference in a text with its variable, also if it is misspelt, as `{env:NAME}` is. `${env:NAME}` belongs to another language.
pub fn attempted_references(text: &str) -> impl Iterator<Item = (&str, &str)> {
    static ATTEMPT: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r"\{ *[Ee][Nn][Vv][A-Za-z]*: *([A-Za-z0-9_]+) *\}").expect("a valid pattern")
    });
    ATTEMPT.captures_iter(text).filter_map(|found| {
        let (whole, name) = (found.get(0)?, found.get(1)?.as_str());
        let is_foreign =
            text[..whole.start()].ends_with(['$', '%', '{']) || !name.contains(char::is_uppercase);
        (whole.as_str() == reference(name) || !is_foreign).then_some((whole.as_str(), name))
    })
}

/// Fails if the value of a setting has a misspelt reference, which would reach the store as it stands.
pub fn refuse_misspelt(value: &str) -> Result<(), String> {
    match attempted_references(value).find(|(written, name)| *written != reference(name)) {
        Some((written, name)) => {
            Err(format!("`{written}` refers to no variable: write `{}`", reference(name)))
        }
        None => Ok(()),
    }
}

/// The variables of this process that may hold a secret. A store gets only those that it names.
pub fn private_variables() -> impl Iterator<Item = (String, String)> {
    let private = std::env::vars_os().filter(|(name, value)| !is_public(name, value));
    private.filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)))
}

/// Whether a variable describes the session or holds paths. The programs of a store always get it.
pub fn is_public(name: &OsStr, value: &OsStr) -> bool {
    let name = name.to_string_lossy();
    OF_THE_SESSION.contains(&&*name)
        || OF_RAFTCHECK.contains(&&*name)
        || name.starts_with("LC_")
        || is_path(&value.to_string_lossy())
}

/// Whether a value is a path or a search path of this host. A key in base64 may have slashes too, but it names no file.
pub fn is_path(value: &str) -> bool {
    let entries = || value.split(':').filter(|entry| !entry.is_empty());
    let is_whole = |entry: &str| entry.contains('/') && !entry.starts_with("//") || entry == ".";
    entries().all(is_whole) && entries().any(|entry| Path::new(entry.trim_end_matches('*')).exists())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_session_and_paths_are_public() {
        let is_public = |(name, value): (&str, &str)| is_public(name.as_ref(), value.as_ref());
        for variable in [("LC_ALL", "C"), ("KEY", "/dev/null"), ("CLASSPATH", ".:/nowhere:/dev/*:")] {
            assert!(is_public(variable), "{variable:?}");
        }
        for variable in [
            ("MODE", "src"),
            ("KEY", "/9j4AAQSkZJRg=="),
            ("URL", "sqlite:///dev/null"),
            ("RAFTCHECK_PIN", ""),
        ] {
            assert!(!is_public(variable), "{variable:?}");
        }
    }

    #[test]
    fn a_reference_to_a_variable_that_is_not_set_stays() {
        let text = "{environment:PATH} {environment:RAFTCHECK_NEVER_SET} {environment:} {data}";
        assert_eq!(Vec::from_iter(referenced(text)), ["PATH", "RAFTCHECK_NEVER_SET"]);
        assert_eq!(expand(text), text.replace("{environment:PATH}", &std::env::var("PATH").unwrap()));
    }
}
