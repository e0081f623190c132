//! The losses of a power failure in few words: what cancels out is left out, and a lost folder stands for all in it.

use std::collections::BTreeSet;

use super::lines::Line;

/// The losses that are worth showing, one of each shape. Those whose file a line of `later` names come first.
pub(super) fn distinct<'l>(failure: &[&'l Line], later: &[&Line]) -> Vec<(&'l Line, String)> {
    let with = |verb: &'static str| failure.iter().filter_map(move |loss| loss.text.strip_prefix(verb));
    let created: BTreeSet<&str> = with("create ").collect();
    let removed: BTreeSet<&str> = with("remove ").collect();
    // `?` is a folder that was made and removed again.
    let is_in_lost_folder = |path: &str| {
        path.starts_with("?/") || path.match_indices('/').any(|(at, _)| created.contains(&path[..at]))
    };
    let is_worth_showing = |loss: &&&Line| match loss.text.split_once(' ') {
        Some(("create" | "remove", path)) => {
            !(is_in_lost_folder(path) || created.contains(path) && removed.contains(path))
        }
        Some(("rename", paths)) => !paths.rsplit(" -> ").next().is_some_and(is_in_lost_folder),
        _ => true,
    };
    let is_named = |loss: &Line| {
        let paths =
            loss.text.split([' ', ',']).filter(|word| word.contains(['.', '/']) && !word.contains(".."));
        paths
            .filter_map(|path| path.rsplit('/').next())
            .any(|name| later.iter().any(|line| line.message.contains(name)))
    };
    let mut shapes = BTreeSet::new();
    let mut losses: Vec<&Line> =
        failure.iter().filter(is_worth_showing).filter(|loss| shapes.insert(&loss.shape)).copied().collect();
    losses.sort_by_cached_key(|loss| (!is_named(loss), loss.text.starts_with("remove ")));
    let words = |loss: &Line| {
        let folder = loss.text.strip_prefix("create ").map(|path| format!("{path}/"));
        match folder.filter(|folder| created.iter().any(|path| path.starts_with(folder))) {
            Some(folder) => format!("the folder {folder} with all in it"),
            None => loss.text.clone(),
        }
    };
    losses.into_iter().map(|loss| (loss, words(loss))).collect()
}
