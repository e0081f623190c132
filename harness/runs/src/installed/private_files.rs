//! Which files of a store are private: those that git ignores, and those that only their owner may read.
//!
//! Invariant: a file is private if any folder or link on the way to it is, from the folder of the store file on. If git cannot
//! answer, the file is private too.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::io::{self, Seek, Write};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use rundir::withheld::Reason;

/// A hook of git sets these, and they would point git at the repository of the hook.
const REPOSITORY_VARIABLES: [&str; 4] = ["GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE", "GIT_COMMON_DIR"];

type Files = BTreeSet<PathBuf>;

/// Those of these files of a folder that neither the group nor others may read.
pub(super) fn owner_only(folder: &Path, files: &Files) -> BTreeMap<PathBuf, Reason> {
    let is_closed = |path: &PathBuf| {
        let Ok(about) = path.metadata() else { return false };
        about.permissions().mode() & if about.is_dir() { 0o011 } else { 0o044 } == 0
    };
    let closed = files.iter().filter(|file| steps_to(folder, file).iter().any(is_closed));
    closed.map(|file| (file.clone(), Reason::OwnerOnly)).collect()
}

/// Those of these files of a folder that git ignores, or may ignore.
pub(super) fn ignored(folder: &Path, files: &Files) -> BTreeMap<PathBuf, Reason> {
    let steps: Files = files.iter().flat_map(|file| steps_to(folder, file)).collect();
    // Git is asked in each folder, because it refuses a path that leads into a submodule.
    let mut names: BTreeMap<&Path, Vec<&OsStr>> = BTreeMap::new();
    for (parent, name) in steps.iter().filter_map(|step| step.parent().zip(step.file_name())) {
        names.entry(parent).or_default().push(name);
    }
    let mut reasons = BTreeMap::new();
    for (parent, names) in names {
        match check_ignore(parent, &names) {
            Ok(ignored) => reasons.extend(ignored.into_iter().map(|path| (path, Reason::Ignored))),
            Err(error) => {
                tracing::info!("git cannot tell which files of {} it ignores: {error}", parent.display());
                reasons.extend(names.iter().map(|name| (parent.join(name), Reason::MaybeIgnored)));
            }
        }
    }
    let reason =
        |file: &PathBuf| steps_to(folder, file).iter().filter_map(|step| reasons.get(step)).min().copied();
    files.iter().filter_map(|file| Some((file.clone(), reason(file)?))).collect()
}

/// Whether a file outside the folder of a store is a program, or a file that git tracks.
pub(super) fn is_code(file: &Path) -> bool {
    let is_tracked = |(folder, name)| {
        let mut command = git(folder);
        command.args(["--literal-pathspecs", "ls-files", "--error-unmatch", "--"]).arg(name);
        command.output().is_ok_and(|output| output.status.success())
    };
    let Ok(file) = file.canonicalize() else { return false };
    file.metadata().is_ok_and(|about| about.permissions().mode() & 0o005 == 0o005)
        && !file.file_name().is_some_and(|name| name.as_bytes().starts_with(b"."))
        || file.parent().zip(file.file_name()).is_some_and(is_tracked)
}

/// The folders, links and files that lead from a folder to a file, both as it is named and as it really lies. No path has a link
/// before its last part.
fn steps_to(folder: &Path, file: &Path) -> Vec<PathBuf> {
    let named = folder.join(file);
    let real = named.canonicalize().unwrap_or_else(|_| named.clone());
    let steps =
        named.ancestors().chain(real.ancestors()).filter(|step| step.starts_with(folder) && *step != folder);
    steps.filter_map(|step| Some(step.parent()?.canonicalize().ok()?.join(step.file_name()?))).collect()
}

/// The paths of those of these entries of a folder that git ignores. It ignores no file that it tracks.
fn check_ignore(folder: &Path, names: &[&OsStr]) -> io::Result<Vec<PathBuf>> {
    let is_above = |name: &str| folder.ancestors().any(|above| above.join(name).exists());
    let mut command = git(folder);
    let scratch;
    if !is_above(".git") {
        if !is_above(".gitignore") {
            return Ok(Vec::new());
        }
        // An exported project keeps its rules, but git reads them only for a repository.
        scratch = tempfile::Builder::new().prefix("raftcheck-git-").tempdir()?;
        git(scratch.path()).args(["init", "--bare", "--template="]).output()?;
        command.arg("--git-dir").arg(scratch.path()).arg("--work-tree=/");
    }
    let mut input = tempfile::tempfile()?;
    // A name that begins with a colon would be read as a pathspec with options.
    names.iter().try_for_each(|name| input.write_all(&[b"./", name.as_bytes(), b"\0"].concat()))?;
    input.rewind()?;
    let output = command.args(["check-ignore", "--stdin", "-z"]).stdin(input).output()?;
    // It exits with 1 if it ignores none of them.
    if !matches!(output.status.code(), Some(0 | 1)) {
        return Err(io::Error::other(String::from_utf8_lossy(&output.stderr).trim().to_owned()));
    }
    let paths = output.stdout.split(|byte| *byte == 0).map(|path| Path::new(OsStr::from_bytes(path)));
    Ok(paths.filter_map(|path| Some(folder.join(path.file_name()?))).collect())
}

fn git(folder: &Path) -> Command {
    let mut command = Command::new("git");
    for name in REPOSITORY_VARIABLES {
        command.env_remove(name);
    }
    // The folder may come from a run of somebody else, and this setting of a repository names a program.
    command.args(["-c", "core.fsmonitor="]).current_dir(folder);
    command
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::symlink;

    use super::*;

    /// A folder with these files, which everybody may read.
    fn project(files: &[(&str, &str)]) -> (tempfile::TempDir, PathBuf) {
        let place = tempfile::tempdir().unwrap();
        let top = place.path().canonicalize().unwrap();
        for (name, text) in files {
            let file = top.join(name);
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            fs::write(&file, text).unwrap();
            file.ancestors().take_while(|path| *path != top).for_each(|path| chmod(path, 0o755));
        }
        (place, top)
    }

    fn chmod(path: &Path, mode: u32) {
        fs::set_permissions(path, fs::Permissions::from_mode(mode)).unwrap();
    }

    fn run_git(folder: &Path, arguments: &[&str]) {
        assert!(git(folder).args(arguments).output().unwrap().status.success(), "{arguments:?}");
    }

    fn paths(names: &[&str]) -> Files {
        names.iter().map(PathBuf::from).collect()
    }

    fn all(names: &[&str], reason: Reason) -> BTreeMap<PathBuf, Reason> {
        names.iter().map(|name| (name.into(), reason)).collect()
    }

    #[test]
    fn every_rule_of_git_counts_and_a_tracked_file_is_not_ignored() {
        let private = ["a.env", ":b.env", "excluded", "personal", "out/kv", "clone/kv", "inner/own"];
        let public = ["tracked.env", "out/tracked", "node.py", "inner/kv"];
        let files = Vec::from_iter(private.iter().chain(&public).map(|name| format!("store/{name}")));
        let rules =
            [(".gitignore", "*.env\nout/\nclone/"), ("store/inner/.gitignore", "own"), ("mine", "personal")];
        let (_place, top) = project(&Vec::from_iter(files.iter().map(|name| (&**name, "")).chain(rules)));
        let folder = top.join("store");
        [&top, &folder.join("clone"), &folder.join("inner")].iter().for_each(|at| run_git(at, &["init"]));
        run_git(&top, &["config", "core.excludesFile", top.join("mine").to_str().unwrap()]);
        fs::create_dir_all(top.join(".git/info")).unwrap();
        fs::write(top.join(".git/info/exclude"), "excluded").unwrap();
        run_git(&folder, &["add", "--force", "tracked.env", "out/tracked"]);
        let links = [("to-file", "a.env"), ("to-folder", "out"), ("link.env", "node.py")];
        links.iter().for_each(|(link, target)| symlink(target, folder.join(link)).unwrap());
        let private = [&private[..], &["to-file", "to-folder/kv", "link.env"]].concat();
        let asked = paths(&[&private[..], &public].concat());
        assert_eq!(ignored(&folder, &asked), all(&private, Reason::Ignored));
    }

    #[test]
    fn the_rules_count_without_a_repository_and_a_broken_one_keeps_all_files_back() {
        let (_place, top) =
            project(&[(".gitignore", "/kv/prod.env"), ("kv/prod.env", ""), ("kv/node.py", "")]);
        let names = ["node.py", "prod.env"];
        assert_eq!(ignored(&top.join("kv"), &paths(&names)), all(&["prod.env"], Reason::Ignored));
        fs::write(top.join(".git"), "gitdir: gone").unwrap();
        assert_eq!(ignored(&top.join("kv"), &paths(&names)), all(&names, Reason::MaybeIgnored));
    }

    #[test]
    fn a_closed_folder_closes_its_files_unless_it_is_that_of_the_store() {
        let (_place, top) = project(&[("own", ""), ("of-group", ""), ("closed/conf", ""), ("open", "")]);
        for (name, mode) in [("own", 0o600), ("of-group", 0o640), ("closed", 0o700), ("", 0o700)] {
            chmod(&top.join(name), mode);
        }
        symlink("closed/conf", top.join("link")).unwrap();
        let private = ["own", "closed/conf", "link"];
        let asked = paths(&[&private[..], &["of-group", "open"]].concat());
        assert_eq!(owner_only(&top, &asked), all(&private, Reason::OwnerOnly));
    }
}
