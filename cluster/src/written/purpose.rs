//! What the name of a file suggests about its purpose.

use std::path::Path;

const RUNTIME_ENDINGS: &str =
    "pid pidfile lock lck sock socket cookie key token secret pem crt conf cfg ini properties sh so pyc";
const RUNTIME_STEMS: &str = "pid config token secret";
const LOG_WORDS: &str = "log logs out err stdout stderr trace metrics stats status health heartbeat";
const DATA_WORDS: &str = "wal journal data commit";

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// A pid file, a lock, a secret, configuration, or a file of a language's runtime.
    Runtime,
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
        let is_in = |list: &str, word: &str| list.split(' ').any(|listed| listed == word);
        let has_word = |list| name.split(|c: char| !c.is_ascii_alphabetic()).any(|word| is_in(list, word));
        let is_runtime = name.rsplit('.').next().is_some_and(|ending| is_in(RUNTIME_ENDINGS, ending))
            || name.split('.').next().is_some_and(|stem| is_in(RUNTIME_STEMS, stem))
            || parts.iter().any(|part| part.starts_with("hsperfdata_") || *part == "__pycache__");
        match () {
            () if is_runtime => Self::Runtime,
            () if has_word(DATA_WORDS) => Self::Unknown,
            () if has_word(LOG_WORDS) || parts.contains(&"logs") => Self::Log,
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
            (Purpose::Runtime, "kv.pid db/LOCK home/.erlang.cookie /tmp/hsperfdata_root/17 config.json"),
            (Purpose::Cache, "home/.cache/a/b /tmp/peers.cache"),
            (Purpose::Log, "server.log.1 /var/logs/n1 /tmp/n1-status.json"),
            (Purpose::Unknown, "db/key-1 wal.log catalog /home/me/.cache/kv/db/x"),
        ] {
            paths.split(' ').for_each(|path| assert_eq!(Purpose::of(path.as_ref()), purpose, "{path}"));
        }
    }
}
