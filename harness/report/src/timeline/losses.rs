//! The losses of a power failure in few words: what cancels out is left out, and a lost folder stands for all in it.

use std::collections::BTreeSet;

use rundir::timed_log::Loss;

use super::lines::Line;

/// The losses that are worth showing, one of each shape. Those whose file a line of `later` names come first.
pub(super) fn distinct<'l>(failure: &[&'l Line], later: &[&Line]) -> Vec<(&'l Line, String)> {
    let mut losses: Vec<(&Line, Option<Loss<'_>>)> =
        failure.iter().map(|line| (*line, Loss::parse(&line.text))).collect();
    let (mut created, mut removed) = (BTreeSet::new(), BTreeSet::new());
    for (_, loss) in &losses {
        match *loss {
            Some(Loss::Create(path)) => created.insert(path),
            Some(Loss::Remove(path)) => removed.insert(path),
            _ => continue,
        };
    }
    // `?` is a folder that was made and removed again.
    let is_in_lost_folder = |path: &str| {
        path.starts_with("?/") || path.match_indices('/').any(|(at, _)| created.contains(&path[..at]))
    };
    let is_worth_showing = |loss: Option<Loss<'_>>| match loss {
        Some(Loss::Create(path) | Loss::Remove(path)) => {
            !(is_in_lost_folder(path) || created.contains(path) && removed.contains(path))
        }
        Some(Loss::Rename { to, .. }) => !is_in_lost_folder(to),
        _ => true,
    };
    let mut shapes = BTreeSet::new();
    losses.retain(|(line, loss)| is_worth_showing(*loss) && shapes.insert(&line.shape));
    losses.sort_by_cached_key(|(_, loss)| {
        (!loss.is_some_and(|loss| is_named(loss, later)), matches!(loss, Some(Loss::Remove(_))))
    });
    let is_folder = |folder: &str| created.iter().any(|path| path.starts_with(&format!("{folder}/")));
    let with_words = |(line, loss): (&'l Line, Option<Loss<'_>>)| match loss {
        Some(Loss::Create(path)) if is_folder(path) => (line, format!("the folder {path}/ with all in it")),
        _ => (line, line.text.clone()),
    };
    losses.into_iter().map(with_words).collect()
}

/// Whether one of these lines names a file of the loss. A bare word, such as `log`, would be found in too many of them.
fn is_named(loss: Loss<'_>, lines: &[&Line]) -> bool {
    let paths = loss.paths().into_iter().filter(|path| path.contains(['.', '/']));
    let mut names = paths.filter_map(|path| path.rsplit('/').next());
    names.any(|name| lines.iter().any(|line| line.message.contains(name)))
}
