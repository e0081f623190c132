//! What a power failure has lost, in words: changes of names, and ranges of files.

use std::collections::HashMap;
use std::path::PathBuf;

use super::content::{FileContent, Lost};
use super::names::NameChange;
use crate::timed_log::Loss;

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
        [one] if one.to.is_some() => Loss::Create(&path(one)).to_string(),
        [one] => Loss::Remove(&path(one)).to_string(),
        [from, to] if from.to.is_none() => Loss::Rename { from: &path(from), to: &path(to) }.to_string(),
        [one, other] => Loss::Exchange(&path(one), &path(other)).to_string(),
        _ => return None,
    })
}

/// How a file differs from what its program last saw. `None` if it does not.
pub(super) fn of_file(path: &std::path::Path, seen: &FileContent, left: &FileContent) -> Option<String> {
    let path = &*path.to_string_lossy();
    let had = seen.size();
    let has = left.size();
    if has == 0 && had > 0 {
        return Some(Loss::Content { path, bytes: had }.to_string());
    }
    let changed = seen.differing(left, had.min(has));
    let loss = if has < had {
        Loss::Bytes { path, from: changed.map_or(has, |range| range.start), to: had, end: Some(has) }
    } else if has > had {
        Loss::Cut { path, from: has, to: had }
    } else {
        let range = changed?;
        Loss::Bytes { path, from: range.start, to: range.end, end: None }
    };
    Some(loss.to_string())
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
