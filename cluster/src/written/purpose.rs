//! What the name of a file suggests about its purpose.

use std::path::Path;

use crate::layer::is_byproduct;

const RUNTIME_ENDINGS: &str = "pid pidfile lock lck sock socket cookie key token secret pem crt sh so pyc";
const RUNTIME_STEMS: &str = "pid token secret";
const CONFIGURATION_WORDS: &str = "config conf cfg ini properties";
const LOG_WORDS: &str =
    "log logs out err stdout stderr trace audit access metrics stats status health heartbeat";
const DATA_WORDS: &str = "wal journal data commit raft redo aof sqlite snapshot";

fn is_in(list: &str, word: &str) -> bool {
    list.split(' ').any(|listed| listed == word)
}

fn has_word(list: &str, name: &str) -> bool {
    name.split(|c: char| !c.is_ascii_alphabetic()).any(|word| is_in(list, word))
}

/// Whether a file has a name such as `wal`, `n1.db`, or that of a numbered segment like `000003.log`.
pub(super) fn is_named_like_data(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
    has_word(DATA_WORDS, &name) || name.rsplit('.').next() == Some("db") || name.starts_with("000")
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// A pid file, a lock, a secret, or a file of a language's runtime.
    Runtime,
    /// A cache or configuration. It is data only if the node has no other.
    Cache,
    /// Output for people, unless the node treats it as a write-ahead log.
    Log,
    #[default]
    Unknown,
}

impl Purpose {
    /// Of an absolute path, only the last folder counts, because the others say where the user keeps a project.
    pub(crate) fn of(path: &Path) -> Self {
        let text = path.to_string_lossy().to_lowercase();
        let parts = Vec::from_iter(text.rsplit('/').take(if path.is_absolute() { 2 } else { usize::MAX }));
        let name = parts.first().copied().unwrap_or_default();
        let is_runtime = name.rsplit('.').next().is_some_and(|ending| is_in(RUNTIME_ENDINGS, ending))
            || name.split('.').next().is_some_and(|stem| is_in(RUNTIME_STEMS, stem))
            || is_byproduct(path);
        match () {
            () if is_runtime => Self::Runtime,
            () if has_word(CONFIGURATION_WORDS, name) => Self::Cache,
            () if is_named_like_data(path) => Self::Unknown,
            () if has_word(LOG_WORDS, name) || parts.contains(&"logs") => Self::Log,
            () if parts.iter().any(|part| part.contains("cache")) => Self::Cache,
            () => Self::Unknown,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_suggest_a_purpose() {
        for (purpose, paths) in [
            (Purpose::Runtime, "kv.pid db/LOCK home/.erlang.cookie /tmp/hsperfdata_root/17"),
            (Purpose::Cache, "home/.cache/a/b /tmp/peers.cache config.json nodes.conf"),
            (Purpose::Log, "server.log.1 /var/logs/n1 /tmp/n1-status.json"),
            (
                Purpose::Unknown,
                "db/key-1 wal.log raft.log 000003.log cache.db catalog /home/me/.cache/kv/db/x",
            ),
        ] {
            paths.split(' ').for_each(|path| assert_eq!(Purpose::of(path.as_ref()), purpose, "{path}"));
        }
    }
}
