//! The paths of the user's machine in a text that is to be published. They become relative to the run directory.

use std::path::{Path, PathBuf};

use rundir::layout::RunDir;
use rundir::plan::Plan;

/// Folders, each with what replaces it and the slash after it. An inner folder comes before an outer one.
pub(super) struct LocalPaths(Vec<(PathBuf, &'static str)>);

impl LocalPaths {
    pub(super) fn new(dir: &RunDir, plan: &Plan) -> Self {
        let mut folders = vec![(dir.path().to_owned(), "")];
        // The run carries a copy of the store's files there.
        folders.extend(plan.suite.system.described.as_ref().map(|store| (store.folder.clone(), "store/")));
        folders.extend(std::env::home_dir().map(|home| (home, "~/")));
        folders.retain(|(folder, _)| folder.is_absolute() && folder != Path::new("/"));
        Self(folders)
    }

    pub(super) fn shorten(&self, text: &str) -> String {
        let mut text = relative_to_nodes(text);
        for (folder, short) in &self.0 {
            text = replace_path_starts(&text, &format!("{}/", folder.display()), short);
        }
        text
    }
}

/// Leaves the folder alone in the middle of another path: `/opt/kv/root/bin` is not below the home directory `/root`.
fn replace_path_starts(text: &str, folder: &str, short: &str) -> String {
    let is_in_path = |sign: char| sign.is_alphanumeric() || "/._-+".contains(sign);
    let mut shortened = String::new();
    let mut copied = 0;
    for (at, _) in text.match_indices(folder) {
        let before = text[..at].rsplit(|sign| !is_in_path(sign)).next().unwrap_or_default();
        if !before.trim_end_matches('/').contains('/') {
            shortened.push_str(&text[copied..at]);
            shortened.push_str(short);
            copied = at + folder.len();
        }
    }
    shortened + &text[copied..]
}

/// Cuts off what stands before `nodes/n1/` in an absolute path. The nodes may have known the run directory under another name.
fn relative_to_nodes(text: &str) -> String {
    const NODE: &str = "/nodes/n";
    let is_boundary = |sign: char| sign.is_whitespace() || "\"'`=(<[".contains(sign);
    let shorten = |word: &'_ str| match word.rfind(NODE) {
        Some(at) if word.starts_with('/') && is_of_run(&word[..at]) => word[at + 1..].to_owned(),
        _ => word.to_owned(),
    };
    text.split_inclusive(is_boundary).map(shorten).collect()
}

/// Whether a folder has the name of a run directory, such as `20260102T030405Z-s7`. A key of a store may have `/nodes/n1` too.
fn is_of_run(folder: &str) -> bool {
    let name = folder.rsplit('/').next().unwrap_or_default();
    name.starts_with(|sign: char| sign.is_ascii_digit()) && name.contains("Z-s")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_of_the_user_are_gone_and_others_stay() {
        let paths = LocalPaths(vec![("/home/ann/my kv".into(), "store/"), ("/home/ann".into(), "~/")]);
        for (text, short) in [
            (
                "open '/ci/out/s/20260102T030405Z-s7/nodes/n2/data/wal': gone",
                "open 'nodes/n2/data/wal': gone",
            ),
            ("use: /home/ann/my kv/kv.yaml", "use: store/kv.yaml"),
            ("at /home/ann/.cargo/x.rs:3", "at ~/.cargo/x.rs:3"),
            ("/opt/image/home/ann/a.jar:/home/ann/b.jar", "/opt/image/home/ann/a.jar:~/b.jar"),
            ("key /cluster/nodes/n1 in /usr/lib/x.py", "key /cluster/nodes/n1 in /usr/lib/x.py"),
        ] {
            assert_eq!(paths.shorten(text), short);
        }
    }
}
