//! Changes to a data directory that know nothing of what its files mean.
//!
//! Invariant: the directory itself stays, because it may be a mount; a copy is whole before anything is removed for it; all
//! of it is synced before the proof is given. The caller sees to it that nobody uses the directory.

pub(crate) mod beside;
pub mod storage;

use std::ffi::OsStr;
use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{FileExt, PermissionsExt, symlink};
use std::path::{Path, PathBuf};

use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha12Rng;
use stores::storage::{FileKind, Storage};

use crate::edit::DataEdit;

pub(crate) struct EditPaths {
    pub(crate) data: PathBuf,
    /// The directory of saved copies that the edit reads or writes. It may belong to another node.
    pub(crate) copies: PathBuf,
    /// The data of the other node of a swap.
    pub(crate) other: Option<PathBuf>,
    /// What `{log}`, `{vote}` and `{snapshot}` stand for.
    pub(crate) storage: Storage,
}

/// Why an edit was not made.
#[derive(Debug, thiserror::Error)]
pub enum DataError {
    /// There is nothing that it could have changed; nothing was.
    #[error("{0}")]
    Nothing(String),
    /// The operating system refused; it may be done in part.
    #[error("cannot {what} {}: {source}", .path.display())]
    Io { what: &'static str, path: PathBuf, source: io::Error },
}

fn failed(what: &'static str, path: &Path) -> impl FnOnce(io::Error) -> DataError {
    move |source| DataError::Io { what, path: path.into(), source }
}

/// Makes the edit. Returns the line of proof.
pub(crate) fn edit(paths: &EditPaths, edit: &DataEdit) -> Result<String, DataError> {
    let data = &paths.data;
    match edit {
        DataEdit::Wipe => {
            let removed = files(data)?.len();
            clear(data)?;
            Ok(format!("removed all {removed} files"))
        }
        DataEdit::Save { name } => save(data, &copy(paths, name)?, name),
        DataEdit::Restore { name, .. } => restore(data, &copy(paths, name)?, name),
        DataEdit::RestoreFile { name, file } => restore_file(paths, name, file),
        DataEdit::Swap { .. } => swap(paths),
        DataEdit::FlipBits { file, bits, seed } => flip_bits(paths, file, *bits, *seed),
        DataEdit::Truncate { file, bytes } => truncate(paths, file, *bytes),
        DataEdit::DeleteFile { file } => {
            let (name, path) = one_file(data, &paths.storage, file)?;
            let length = fs::metadata(&path).map_err(failed("look at", &path))?.len();
            fs::remove_file(&path).map_err(failed("remove", &path))?;
            sync_directory(path.parent().unwrap_or(data))?;
            Ok(format!("removed {name}, {length} bytes"))
        }
    }
}

/// Where a copy of this name lies.
fn copy(paths: &EditPaths, name: &str) -> Result<PathBuf, DataError> {
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_';
    if name.is_empty() || !name.bytes().all(plain) {
        return Err(DataError::Nothing(format!(
            "`{name}` is no name for a copy: expected letters, digits, - and _"
        )));
    }
    Ok(paths.copies.join(name))
}

fn save(data: &Path, copy: &Path, name: &str) -> Result<String, DataError> {
    if copy.exists() {
        fs::remove_dir_all(copy).map_err(failed("remove", copy))?;
    }
    let copied = copy_files(data, copy)?;
    Ok(format!("copied {copied} files as {name}"))
}

fn restore(data: &Path, copy: &Path, name: &str) -> Result<String, DataError> {
    if !copy.is_dir() {
        return Err(DataError::Nothing(format!("there is no copy of the name {name}")));
    }
    let replaced = files(data)?.len();
    clear(data)?;
    let copied = copy_files(copy, data)?;
    Ok(format!("replaced {replaced} files by the {copied} of {name}"))
}

/// Restores one file from a saved copy. The other files stay as they are, so they may be inconsistent with it
/// afterwards.
fn restore_file(paths: &EditPaths, name: &str, pattern: &str) -> Result<String, DataError> {
    let data = paths.data.as_path();
    let copy = copy(paths, name)?;
    if !copy.is_dir() {
        return Err(DataError::Nothing(format!("there is no copy of the name {name}")));
    }
    let (file, source) = one_file(&copy, &paths.storage, pattern)?;
    let target = data.join(&file);
    // The target of a link in a volume is a path of the container. Here it would be one of the host.
    if target.ancestors().take_while(|part| *part != data).any(Path::is_symlink) {
        return Err(DataError::Nothing(format!("{file} is behind a symbolic link now")));
    }
    let old = fs::read(&source).map_err(failed("read", &source))?;
    let now = match fs::read(&target) {
        Ok(now) => Some(now),
        Err(error) if error.kind() == io::ErrorKind::NotFound => None,
        Err(error) => return Err(failed("read", &target)(error)),
    };
    let differs = |now: &[u8]| {
        let common = now.iter().zip(&old).filter(|(now, old)| now != old).count();
        common + now.len().abs_diff(old.len())
    };
    let what = match now.as_deref().map(differs) {
        Some(0) => return Err(DataError::Nothing(format!("{file} has not changed since {name}"))),
        Some(bytes) => format!("{bytes} bytes of it were others"),
        None => "it had been removed since".to_owned(),
    };
    let parent = target.parent().unwrap_or(data);
    fs::create_dir_all(parent).map_err(failed("create", parent))?;
    let written = File::create(&target).and_then(|mut file| {
        file.write_all(&old)?;
        file.sync_all()
    });
    written.map_err(failed("write", &target))?;
    sync_directory(parent)?;
    Ok(format!("put {file} of {name} back; {what}"))
}

/// Exchanges the contents of two nodes' data directories. Both may be mount points, so the files are copied
/// through a third directory.
fn swap(paths: &EditPaths) -> Result<String, DataError> {
    let one = &paths.data;
    let aside = paths.copies.join(".swap");
    let Some(other) = &paths.other else {
        return Err(DataError::Nothing("a swap needs two nodes".to_owned()));
    };
    if aside.exists() {
        fs::remove_dir_all(&aside).map_err(failed("remove", &aside))?;
    }
    let first = copy_files(one, &aside)?;
    clear(one)?;
    let second = copy_files(other, one)?;
    clear(other)?;
    copy_files(&aside, other)?;
    fs::remove_dir_all(&aside).map_err(failed("remove", &aside))?;
    Ok(format!("exchanged {first} files for {second}"))
}

fn flip_bits(paths: &EditPaths, pattern: &str, bits: u32, seed: u64) -> Result<String, DataError> {
    let (name, path) = one_file(&paths.data, &paths.storage, pattern)?;
    // Logs are often zeroed in advance; what lies after the last byte that was written is not worth a drawing.
    let mut bytes = vec![0; storage::written_length(&path)? as usize];
    File::open(&path).and_then(|file| file.read_exact_at(&mut bytes, 0)).map_err(failed("read", &path))?;
    // A placeholder asks for damage to data, so it skips the padding between records too.
    let skips_zeros = FileKind::in_placeholder(pattern).is_some();
    let candidates: Vec<usize> = (0..bytes.len()).filter(|at| !skips_zeros || bytes[*at] != 0).collect();
    let written = candidates.len();
    if written == 0 || bits == 0 {
        return Err(DataError::Nothing(format!("{name} has no byte to flip a bit of")));
    }
    let wanted = usize::try_from(bits).unwrap_or(usize::MAX).min(written);
    let mut rng = ChaCha12Rng::seed_from_u64(seed);
    let drawn = rand::seq::index::sample(&mut rng, written, wanted);
    let file = OpenOptions::new().write(true).open(&path).map_err(failed("open", &path))?;
    for offset in drawn.iter().map(|place| candidates[place]) {
        let changed = bytes[offset] ^ (1 << rng.random_range(0..8));
        file.write_all_at(&[changed], offset as u64).map_err(failed("write", &path))?;
    }
    file.sync_all().map_err(failed("sync", &path))?;
    Ok(format!("flipped {wanted} bits of {name}, drawn from seed {seed}"))
}

fn truncate(paths: &EditPaths, pattern: &str, bytes: u64) -> Result<String, DataError> {
    if let Some(kind) = FileKind::in_placeholder(pattern) {
        let file = storage::target(&paths.data, &paths.storage, kind)?;
        return storage::lose_tail(&file, file.written.saturating_sub(bytes));
    }
    let (name, path) = one_file(&paths.data, &paths.storage, pattern)?;
    let length = fs::metadata(&path).map_err(failed("look at", &path))?.len();
    let cut = length.min(bytes);
    if cut == 0 {
        return Err(DataError::Nothing(format!("{name} has no byte to cut off")));
    }
    let file = OpenOptions::new().write(true).open(&path).map_err(failed("open", &path))?;
    file.set_len(length - cut).map_err(failed("cut", &path))?;
    file.sync_all().map_err(failed("sync", &path))?;
    Ok(format!("cut {cut} of {length} bytes off {name}"))
}

/// The file that a placeholder stands for, or the first one by name that matches: its name relative to the directory, and its path.
fn one_file(data: &Path, storage: &Storage, pattern: &str) -> Result<(String, PathBuf), DataError> {
    if let Some(kind) = FileKind::in_placeholder(pattern) {
        return storage::target(data, storage, kind).map(|file| (file.name, file.path));
    }
    let there = files(data)?;
    let names: Vec<String> = there.iter().map(|path| path.display().to_string()).collect();
    match names.iter().position(|name| matches(pattern.as_bytes(), name.as_bytes())) {
        Some(found) => Ok((names[found].clone(), data.join(&there[found]))),
        None => Err(DataError::Nothing(format!("no file matches {pattern}; there are {}", names.join(", ")))),
    }
}

/// Whether a name matches a pattern in which `*` stands for any characters.
pub(crate) fn matches(pattern: &[u8], name: &[u8]) -> bool {
    match pattern.split_first() {
        None => name.is_empty(),
        Some((b'*', rest)) => (0..=name.len()).any(|skipped| matches(rest, &name[skipped..])),
        Some((wanted, rest)) => {
            name.split_first().is_some_and(|(first, name)| first == wanted && matches(rest, name))
        }
    }
}

/// The files below a directory, relative to it, sorted.
fn files(directory: &Path) -> Result<Vec<PathBuf>, DataError> {
    let mut found = Vec::new();
    let mut open = vec![PathBuf::new()];
    while let Some(at) = open.pop() {
        let path = directory.join(&at);
        for entry in fs::read_dir(&path).map_err(failed("list", &path))? {
            let entry = entry.map_err(failed("list", &path))?;
            let kind = entry.file_type().map_err(failed("look at", &path))?;
            let name = at.join(entry.file_name());
            if kind.is_dir() {
                open.push(name);
            } else if kind.is_file() {
                found.push(name);
            }
        }
    }
    found.sort();
    Ok(found)
}

/// Removes what is in a directory.
fn clear(directory: &Path) -> Result<(), DataError> {
    clear_entries(directory, |_| true)
}

fn clear_entries(directory: &Path, is_chosen: fn(&OsStr) -> bool) -> Result<(), DataError> {
    for entry in fs::read_dir(directory).map_err(failed("list", directory))? {
        let entry = entry.map_err(failed("list", directory))?;
        if !is_chosen(&entry.file_name()) {
            continue;
        }
        let path = entry.path();
        let is_directory = entry.file_type().map_err(failed("look at", &path))?.is_dir();
        if is_directory { fs::remove_dir_all(&path) } else { fs::remove_file(&path) }
            .map_err(failed("remove", &path))?;
    }
    sync_directory(directory)
}

/// Copies all files, directories and symbolic links, and makes the copies durable. Returns the number of files.
fn copy_files(from: &Path, to: &Path) -> Result<usize, DataError> {
    copy_entries(from, to, |_| true)
}

fn copy_entries(from: &Path, to: &Path, is_chosen: fn(&OsStr) -> bool) -> Result<usize, DataError> {
    fs::create_dir_all(to).map_err(failed("create", to))?;
    let mut count = 0;
    for entry in fs::read_dir(from).map_err(failed("list", from))? {
        let entry = entry.map_err(failed("list", from))?;
        if !is_chosen(&entry.file_name()) {
            continue;
        }
        let source = entry.path();
        let target = to.join(entry.file_name());
        let about = entry.metadata().map_err(failed("look at", &source))?;
        if about.is_dir() {
            count += copy_files(&source, &target)?;
            // Some stores check the mode of a directory. The user must be able to remove the copy.
            let mode = fs::Permissions::from_mode(about.permissions().mode() | 0o700);
            fs::set_permissions(&target, mode).map_err(failed("copy", &source))?;
        } else if about.is_symlink() {
            fs::read_link(&source)
                .and_then(|link| symlink(link, &target))
                .map_err(failed("copy", &source))?;
        } else if about.is_file() {
            fs::copy(&source, &target).map_err(failed("copy", &source))?;
            let file = File::open(&target).map_err(failed("open", &target))?;
            // The time tells which segment of a log is the newest.
            about.modified().and_then(|time| file.set_modified(time)).map_err(failed("copy", &source))?;
            file.sync_all().map_err(failed("sync", &target))?;
            count += 1;
        }
    }
    sync_directory(to)?;
    Ok(count)
}

fn sync_directory(path: &Path) -> Result<(), DataError> {
    File::open(path).and_then(|file| file.sync_all()).map_err(failed("sync the directory", path))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn paths() -> (tempfile::TempDir, EditPaths) {
        let directory = tempfile::tempdir().unwrap();
        let at = |name: &str| directory.path().join(name);
        for name in ["data/wal", "other"] {
            fs::create_dir_all(at(name)).unwrap();
        }
        fs::write(at("data/identity"), "n1").unwrap();
        fs::write(at("data/wal/01.log"), [1, 2, 3, 0, 0]).unwrap();
        fs::write(at("other/identity"), "n2").unwrap();
        let paths = EditPaths {
            data: at("data"),
            copies: at("copies"),
            other: Some(at("other")),
            storage: Storage::default(),
        };
        (directory, paths)
    }

    fn done(paths: &EditPaths, wanted: DataEdit) -> String {
        edit(paths, &wanted).unwrap()
    }

    fn content(paths: &EditPaths) -> Vec<(PathBuf, Vec<u8>)> {
        let read = |name: PathBuf| (name.clone(), fs::read(paths.data.join(name)).unwrap());
        files(&paths.data).unwrap().into_iter().map(read).collect()
    }

    #[test]
    fn a_copy_comes_back_as_it_was() {
        let (_directory, paths) = paths();
        let before = content(&paths);
        let name = || "before".to_owned();
        assert_eq!(done(&paths, DataEdit::Save { name: name() }), "copied 2 files as before");
        assert_eq!(done(&paths, DataEdit::Wipe), "removed all 2 files");
        assert!(content(&paths).is_empty() && paths.data.is_dir());
        let restored = done(&paths, DataEdit::Restore { name: name(), of: None });
        assert_eq!(restored, "replaced 0 files by the 2 of before");
        assert_eq!(content(&paths), before);
        for name in ["", "..", "a/b", "absent"] {
            let refused = edit(&paths, &DataEdit::Restore { name: name.into(), of: None });
            assert!(matches!(refused, Err(DataError::Nothing(_))), "{name}: {refused:?}");
        }
        assert_eq!(content(&paths), before);
    }

    #[test]
    fn a_copy_keeps_links_and_empty_directories_and_follows_no_link() {
        let (directory, paths) = paths();
        let name = || "before".to_owned();
        fs::create_dir(paths.data.join("empty")).unwrap();
        fs::set_permissions(paths.data.join("empty"), fs::Permissions::from_mode(0o700)).unwrap();
        symlink("wal", paths.data.join("current")).unwrap();
        done(&paths, DataEdit::Save { name: name() });
        done(&paths, DataEdit::Restore { name: name(), of: None });
        assert_eq!(fs::read_link(paths.data.join("current")).unwrap(), Path::new("wal"));
        assert_eq!(fs::metadata(paths.data.join("empty")).unwrap().permissions().mode() & 0o777, 0o700);
        let outside = directory.path().join("other/identity");
        fs::remove_file(paths.data.join("identity")).unwrap();
        symlink(&outside, paths.data.join("identity")).unwrap();
        assert!(edit(&paths, &DataEdit::RestoreFile { name: name(), file: "identity".into() }).is_err());
        assert_eq!(fs::read_to_string(outside).unwrap(), "n2");
    }

    #[test]
    fn one_file_goes_back_and_the_others_stay() {
        let (_directory, paths) = paths();
        let name = || "before".to_owned();
        let back = |file: &str| edit(&paths, &DataEdit::RestoreFile { name: name(), file: file.into() });
        assert!(matches!(back("wal/*"), Err(DataError::Nothing(_))), "nothing was copied yet");
        done(&paths, DataEdit::Save { name: name() });
        let same = back("wal/*").unwrap_err().to_string();
        assert_eq!(same, "wal/01.log has not changed since before");
        fs::write(paths.data.join("wal/01.log"), [1, 2, 4, 0, 0, 6, 7]).unwrap();
        fs::write(paths.data.join("identity"), "n9").unwrap();
        assert_eq!(back("wal/*").unwrap(), "put wal/01.log of before back; 3 bytes of it were others");
        let expected = [("identity".into(), b"n9".to_vec()), ("wal/01.log".into(), vec![1, 2, 3, 0, 0])];
        assert_eq!(content(&paths), expected);
        done(&paths, DataEdit::DeleteFile { file: "wal/*".into() });
        assert!(back("wal/*").unwrap().ends_with("it had been removed since"));
    }

    #[test]
    fn two_nodes_exchange_everything() {
        let (_directory, paths) = paths();
        let before = content(&paths);
        let swap = || DataEdit::Swap { with: crate::system::NodeId(2) };
        assert_eq!(done(&paths, swap()), "exchanged 2 files for 1");
        assert_eq!(content(&paths), [("identity".into(), b"n2".to_vec())]);
        done(&paths, swap());
        assert_eq!(content(&paths), before);
    }

    #[test]
    fn damage_is_where_something_was_written() {
        let (_directory, paths) = paths();
        let flip = || DataEdit::FlipBits { file: "wal/*".into(), bits: 2, seed: 7 };
        let proof = done(&paths, flip());
        assert_eq!(proof, "flipped 2 bits of wal/01.log, drawn from seed 7");
        let after = fs::read(paths.data.join("wal/01.log")).unwrap();
        let differs = after.iter().zip([1, 2, 3, 0, 0]).filter(|(new, old)| **new != *old).count();
        assert!(differs == 2 && after[3..] == [0, 0], "{after:?}");
        done(&paths, flip());
        assert_eq!(fs::read(paths.data.join("wal/01.log")).unwrap(), [1, 2, 3, 0, 0], "the same bits again");
        let cut = DataEdit::Truncate { file: "*.log".into(), bytes: 3 };
        assert_eq!(done(&paths, cut), "cut 3 of 5 bytes off wal/01.log");
        done(&paths, DataEdit::DeleteFile { file: "wal/*".into() });
        let gone = edit(&paths, &flip()).unwrap_err().to_string();
        assert_eq!(gone, "no file matches wal/*; there are identity");
    }
}
