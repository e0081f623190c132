//! What a power failure has lost, in words: changes of names, and ranges of files.

use std::collections::HashMap;
use std::path::PathBuf;

use super::content::{FileContent, Lost};
use super::names::NameChange;

/// How many losses the proof of a fault names. `timed.log` has all.
const IN_PROOF: usize = 3;

/// The paths of directories and files, by their numbers.
pub(super) type Paths = HashMap<u64, PathBuf>;

/// A transaction of names, as the call that made it.
pub(super) fn of_names(transaction: &[NameChange], paths: &Paths) -> Option<String> {
    let path = |change: &NameChange| {
        let directory = paths.get(&change.directory).map_or_else(|| "?".into(), PathBuf::clone);
        directory.join(&change.name).display().to_string()
    };
    Some(match transaction {
        [one] if one.to.is_some() => format!("create {}", path(one)),
        [one] => format!("remove {}", path(one)),
        [from, to] if from.to.is_none() => format!("rename {} -> {}", path(from), path(to)),
        [one, other] => format!("exchange {} and {}", path(one), path(other)),
        _ => return None,
    })
}

/// How a file differs from what its program last saw. `None` if it does not.
pub(super) fn of_file(path: &std::path::Path, seen: &FileContent, left: &FileContent) -> Option<String> {
    let path = path.display();
    let had = seen.size();
    let has = left.size();
    if has == 0 && had > 0 {
        return Some(format!("all {had} bytes of {path}"));
    }
    let changed = seen.differing(left, had.min(has));
    let from = changed.as_ref().map_or(has, |range| range.start);
    match changed {
        _ if has < had => Some(format!("bytes {from}..{had} of {path}, which ends at {has}")),
        _ if has > had => Some(format!("the cut of {path} from {has} to {had} bytes")),
        range => range.map(|range| format!("bytes {}..{} of {path}", range.start, range.end)),
    }
}

pub(super) fn proof(lost: Lost, losses: &[String]) -> String {
    if losses.is_empty() {
        return lost.to_string();
    }
    // The pages that a failed sync has dropped are not counted as unsynced.
    let lost = if lost == Lost::default() {
        "data that never became durable was lost".to_owned()
    } else {
        lost.to_string()
    };
    match losses.split_at_checked(IN_PROOF) {
        Some((first, rest)) if !rest.is_empty() => {
            format!("{lost} ({}, and {} more)", first.join(", "), rest.len())
        }
        _ => format!("{lost} ({})", losses.join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_loss_of_pages_that_a_failed_sync_has_dropped_is_not_counted_as_none() {
        let losses = ["all 9 bytes of log".to_owned()];
        let said = proof(Lost::default(), &losses);
        assert_eq!(said, "data that never became durable was lost (all 9 bytes of log)");
        assert_eq!(proof(Lost::default(), &[]), "everything was durable, so nothing was lost");
    }
}
