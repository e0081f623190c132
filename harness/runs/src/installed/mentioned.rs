//! The small text files that a store names: in its store file, in its settings, or in another such file.
//!
//! Invariant: this decides what is masked and which variables are passed on, and never what a run carries or its fingerprint covers.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Component, Path, PathBuf};

use stores::described::Description;
use suite::SystemUse;

use super::bundle::{self, FILE_BYTES_MAX};

/// A store that names more files names a whole source tree.
const FILES_MAX: usize = 256;

/// The text of each file, by its path from the folder of the store file. The search begins at the store's words and at `known`.
pub(super) fn texts<'k>(
    store: &Description,
    system: &SystemUse,
    known: impl Iterator<Item = &'k PathBuf>,
) -> BTreeMap<PathBuf, String> {
    let mut words = bundle::words_of_store(store, system);
    for text in bundle::texts_of_store(store, system) {
        words.extend(
            quoted(&text)
                .chain([&*text])
                .chain(text.split_once('=').map(|(_, value)| value))
                .map(str::to_owned),
        );
    }
    let named = words.iter().map(|word| word.strip_prefix("{folder}/").unwrap_or(word).into());
    let mut open = std::collections::VecDeque::from_iter(known.cloned().chain(named));
    let mut texts = BTreeMap::new();
    while texts.len() < FILES_MAX
        && let Some(path) = open.pop_front()
    {
        let path = path.strip_prefix(&store.folder).unwrap_or(&path);
        let path = PathBuf::from_iter(path.components().filter(|part| *part != Component::CurDir));
        let Some(text) = (!texts.contains_key(&path)).then(|| read(&store.folder.join(&path))).flatten()
        else {
            continue;
        };
        let beside = path.parent().unwrap_or(Path::new(""));
        for word in std::collections::BTreeSet::from_iter(bundle::words(&text).chain(quoted(&text))) {
            // A script may put a variable for its folder before the name.
            let name = word.split_once('/').map_or(word, |(_, rest)| rest);
            open.extend([word.into(), beside.join(word), name.into(), beside.join(name)]);
        }
        texts.insert(path, text);
    }
    texts
}

/// The parts of a text that stand between quotes. A name may have spaces there.
fn quoted(text: &str) -> impl Iterator<Item = &str> {
    text.lines()
        .flat_map(|line| ['"', '\''].into_iter().flat_map(|quote| line.split(quote).skip(1).step_by(2)))
}

/// `None` for anything but a small text, and for a log, whose lines the nodes would print again.
fn read(file: &Path) -> Option<String> {
    let about =
        file.metadata().ok().filter(|about| about.is_file() && (1..=FILE_BYTES_MAX).contains(&about.len()));
    let bytes = about
        .filter(|_| file.extension().is_none_or(|ending| ending != "log"))
        .and_then(|_| fs::read(file).ok())?;
    (!bytes.contains(&0)).then(|| {
        String::from_utf8_lossy(bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&bytes)).into_owned()
    })
}
