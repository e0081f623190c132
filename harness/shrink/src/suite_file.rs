//! Prepares the suite of a failed run for a file of its own: its checks, and the data that its nodes start from.

use std::io;
use std::path::{Path, PathBuf};

use rundir::saved_cluster;
use suite::{Expect, Suite};

/// The archive beside a suite file that has the files which its nodes start from.
pub fn start_files_of(file: &Path) -> PathBuf {
    file.with_extension("files")
}

/// Puts the files that the nodes of a suite start from beside the file that it is written to, and has the suite name them there.
pub fn carry_start_files(suite: &mut Suite, file: &Path) -> io::Result<()> {
    let own = suite.start_files().map(Path::to_owned);
    if let Some(folder) = own.as_ref().filter(|folder| folder.parent() == file.parent()) {
        suite.relocate_start_files(folder.file_name().unwrap_or_default());
        return Ok(());
    }
    let beside = start_files_of(file);
    // The name is that of the suite, so a saved cluster there belongs to the suite that is replaced.
    saved_cluster::remove(&beside)?;
    if let Some(folder) = own {
        saved_cluster::pack(&folder, &beside)?;
        suite.relocate_start_files(beside.file_name().unwrap_or_default());
    }
    Ok(())
}

/// Keeps the violated checks, which must hold from now on. A named check of traces that has nothing to judge would leave the suite undecided
/// after the bug is fixed.
pub fn narrow_checks(suite: &mut Suite, violated: &[&str]) {
    let first = suite.checks.first().cloned();
    suite.checks.retain(|used| violated.contains(&used.check.as_str()));
    if suite.checks.is_empty() {
        suite.checks.extend(first);
    }
    suite.expect = Expect::Safe;
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn the_files_of_a_kept_suite_lie_beside_it_until_it_is_replaced_by_one_without_them() {
        let top = tempfile::tempdir().unwrap();
        let (of_run, file) = (top.path().join("run/start-files"), top.path().join("found/lost+kill.yaml"));
        fs::create_dir_all(of_run.join("n1")).unwrap();
        fs::write(of_run.join("n1/log"), "entries").unwrap();
        rundir::audit::AuditRecord::new(1).write(&of_run).unwrap();
        let suite = |audit: &str| {
            let text = format!(
                "version: 1\nname: s\nsystem: {{ use: raftkv }}\nworkload: {{ kind: register }}\nduration: 1s\naudit: {audit}\n"
            );
            suite::read("s.yaml", text.as_bytes(), &[], &suite::registry()).unwrap()
        };

        let mut grown = suite("{ from: x }");
        grown.relocate_start_files(&of_run);
        carry_start_files(&mut grown, &file).unwrap();
        fs::remove_dir_all(of_run).unwrap();
        assert_eq!(grown.start_files(), Some(Path::new("lost+kill.files")));
        saved_cluster::open(&start_files_of(&file), &top.path().join("opened")).unwrap();
        assert_eq!(fs::read(top.path().join("opened/n1/log")).unwrap(), b"entries");

        carry_start_files(&mut suite("{}"), &file).unwrap();
        assert!(!start_files_of(&file).exists());
    }
}
