//! What the nodes and the client programs have changed in their layers, and who cannot see it.

use std::path::PathBuf;

use checker::history::visible;
use cluster::cluster::{Cluster, LayerChange};

use super::report::say;

const PATHS_SHOWN: usize = 10;

/// Lists the changes that are thrown away. Call this after the nodes have stopped, because coverage profiles are written at the exit.
pub(super) fn list_changes(cluster: &Cluster) {
    let changes = cluster.layer_changes();
    if !changes.is_empty() {
        let advice = "disk faults do not reach these changes, and they are thrown away. To keep one, list its folder under `writable`";
        say("layer", &format!("{}\n{advice}", lines(&changes).join("\n")));
    }
}

/// A note for a trial that has failed, and whose nodes may have meant to share files. `None` if no such file was written or `locked`.
/// The files that the `errors` mention come first.
pub(super) fn unshared_files(cluster: &Cluster, locked: &[PathBuf], errors: &str) -> Option<String> {
    let mut changes = cluster.layer_changes();
    changes.retain(|change| !change.is_removed);
    changes.sort_by_key(|change| {
        !errors.contains(&*change.path.file_name().unwrap_or_default().to_string_lossy())
    });
    let has_others = cluster.members().len() > 1 || cluster.system().client_command().is_some();
    let locks = locked.iter().take(PATHS_SHOWN).map(|path| {
        format!(
            "several nodes hold a lock on {} at once, each in its layer",
            visible(&path.to_string_lossy())
        )
    });
    let lines = Vec::from_iter(locks.chain(lines(&changes)));
    (has_others && !lines.is_empty()).then(|| {
        format!(
            "a file outside `{{shared}}` stays in the layer of its writer, where other nodes and client programs cannot see it\n  {}\n  \
             if they share such a file: move it to `{{shared}}`, or list its folder under `writable`",
            lines.join("\n  ")
        )
    })
}

/// One line for each path. If there are many, each folder has only one.
fn lines(changes: &[LayerChange]) -> Vec<String> {
    let is_beside = |one: &LayerChange, other: &LayerChange| {
        changes.len() > PATHS_SHOWN
            && (one.path.parent(), &one.changed_by, one.is_removed)
                == (other.path.parent(), &other.changed_by, other.is_removed)
    };
    let line = |group: &[LayerChange]| {
        let LayerChange { path, changed_by, is_removed } = &group[0];
        let verb = if *is_removed { "removed" } else { "wrote" };
        let others = if group.len() > 1 {
            format!(", and {} more in that folder", group.len() - 1)
        } else {
            String::new()
        };
        format!("{} {verb} {}{others}", changed_by.join(" "), visible(&path.to_string_lossy()))
    };
    let mut lines = Vec::from_iter(changes.chunk_by(is_beside).map(line));
    if lines.len() > PATHS_SHOWN + 1 {
        let more = lines.split_off(PATHS_SHOWN).len();
        lines.push(format!("and {more} more lines like these"));
    }
    lines
}
