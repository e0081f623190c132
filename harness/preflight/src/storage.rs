//! Where the running nodes keep their data, and whether the patterns under `storage` match their files.
//!
//! Invariant: a log is a mistake if no node has one, because updates were acknowledged. A vote or a snapshot may come later.

use std::path::{Path, PathBuf};

use cluster::data::storage::{WrittenFile, matching, newest_written};
use stores::roles::RoleFacts;
use stores::storage::FileKind;

use super::inside::of_role;
use super::report::{conclude, say};
use super::store::Trial;

/// How many files of a node a message lists.
const FILES_SHOWN: usize = 12;

impl Trial {
    /// Returns the warning about data that no disk fault can reach. Without any, it lists the files that may be such data.
    pub(super) fn data_places(&self) -> Option<String> {
        let found = self.hosts().filter_map(|node| self.cluster.unreachable_data(node));
        let lines = Vec::from_iter(found.map(|data| data.to_string()));
        if !lines.is_empty() {
            let advice = "Disk faults cannot reach those files, so they prove nothing.\n  to fix it: give the store `{data}` as its data directory";
            return Some(format!("{}\n  {advice}", lines.join("\n  ")));
        }
        let node = self.nodes().next()?;
        let paths = self.cluster.writes_elsewhere(node).join(", ");
        if !paths.is_empty() {
            let reach = "disk faults reach only `{data}`, the working directory, HOME and TMPDIR";
            say("files", &format!("{node} writes outside `{{data}}`, to {paths}\n{reach}"));
        }
        None
    }

    /// Prints the file that a fault would damage, for each kind of file. Returns the mistakes.
    pub(super) fn storage(&self) -> Vec<String> {
        let mut mistakes = Vec::new();
        for role in &self.facts.roles {
            let specs = self.nodes_of(role).into_iter().filter_map(|node| self.cluster.spec(node));
            let directories: Vec<PathBuf> = specs.map(|spec| spec.data_dir).collect();
            for kind in FileKind::ALL {
                mistakes.extend(check(role, kind, &directories).err());
            }
            mistakes.extend(directories.iter().find_map(|data| vote_in_log(role, data)));
        }
        mistakes
    }
}

fn check(role: &RoleFacts, kind: FileKind, directories: &[PathBuf]) -> Result<(), String> {
    let Ok(patterns) = role.storage.patterns(kind) else { return Ok(()) };
    // A running node may remove a file at any moment, so an error counts as no match.
    let found = directories.iter().find_map(|data| newest_written(data, patterns).ok().flatten());
    if let Some(WrittenFile { name, length, written, .. }) = found {
        let text = format!(
            "the {}{} is in {name}: {written} of {length} bytes are written",
            kind.name(),
            of_role(role)
        );
        say("storage", &text);
        return Ok(());
    }
    let unmatched = format!("`{}`{} matches no file with data", kind.key(), of_role(role));
    let present = directories.first().map(|data| listing(data)).unwrap_or_default();
    match kind {
        FileKind::Log => Err(format!(
            "{unmatched}, although updates were acknowledged. A node has: {present}\n  to fix it: name the files that grow with each update"
        )),
        FileKind::Vote => {
            conclude("note", &format!("{unmatched}, so `lose-vote` would fail. A node has: {present}"));
            Ok(())
        }
        _ => {
            say("storage", &format!("{unmatched} so far. The store may take its first snapshot later"));
            Ok(())
        }
    }
}

/// An error message if one file matches both `storage.vote` and `storage.log`.
/// `lose-vote` removes whole files, so it would remove such a log too.
fn vote_in_log(role: &RoleFacts, data: &Path) -> Option<String> {
    let files_of = |kind| matching(data, role.storage.patterns(kind).ok()?).ok();
    let logs = files_of(FileKind::Log)?;
    let shared = files_of(FileKind::Vote)?.into_iter().find(|file| logs.contains(file))?;
    Some(format!(
        "`storage.vote` and `storage.log`{} both match {}, so `lose-vote` would remove the log\n  to fix it: narrow the patterns, or write \
         `vote: {{ none: the vote is a record of the log }}`",
        of_role(role),
        shared.display()
    ))
}

fn listing(data: &Path) -> String {
    let files = matching(data, &["*".to_owned()]).unwrap_or_default();
    let mut names: Vec<String> =
        files.iter().take(FILES_SHOWN).map(|file| file.display().to_string()).collect();
    if files.len() > FILES_SHOWN {
        names.push(format!("and {} more", files.len() - FILES_SHOWN));
    }
    if names.is_empty() { "no file".to_owned() } else { names.join(", ") }
}
