//! A saved cluster on its way from one run to another: its list of contents, and the archive beside a kept suite.
//!
//! Git and CI artifacts drop ignored and hidden files, empty folders and modes, so people commit one archive and not a folder.
//! Invariant: nodes never start from files that are known to be incomplete, because the audit would blame the store for the gap.
//!
//! A folder of an earlier release has no list, so it is refused only if a node's folder is missing, or if its files are too small to hold
//! the keys.

use std::collections::BTreeMap;
use std::fs::{self, File, Permissions};
use std::io::{self, BufReader, Read};
use std::os::unix::fs::{FileTypeExt, MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use flate2::Compression;
use flate2::bufread::GzDecoder;
use flate2::write::GzEncoder;
use serde::{Deserialize, Serialize};
use stores::system::NodeId;
use util::files::{self, named};

use crate::audit::{AuditRecord, Change, link_folder};

/// The list of contents. It is the first entry of an archive. Folders of earlier releases have none.
const CONTENTS: &str = "contents.json";
const FORMAT: u32 = 1;
const GZIP_MAGIC: [u8; 2] = [0x1f, 0x8b];
const LFS_POINTER: &[u8] = b"version https://git-lfs.github.com/spec/";
/// No store keeps a key of the audit and its value in fewer bytes.
const BYTES_PER_KEY_MIN: u64 = 2;

#[derive(Debug, Serialize, Deserialize)]
struct Contents {
    format: u32,
    /// The files of the nodes, by their paths in the folder.
    #[serde(default)]
    entries: BTreeMap<String, Entry>,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct Entry {
    /// The type and the permissions, as stat(2) gives them.
    mode: u32,
    /// The length of a regular file.
    bytes: Option<u64>,
    /// An archive keeps only seconds, and a store may order the segments of its log by this time.
    modified: SystemTime,
}

/// Adds the list of contents to a folder with the files of a cluster.
pub fn list_contents(folder: &Path) -> io::Result<()> {
    files::replace(&folder.join(CONTENTS), &serde_json::to_vec(&Contents::new(folder)?)?)
}

/// Writes a saved cluster, which is a folder or an archive, as the archive `to`.
pub fn pack(from: &Path, to: &Path) -> io::Result<()> {
    to.parent().map_or(Ok(()), fs::create_dir_all).map_err(|error| named(to, error))?;
    if !from.is_dir() {
        return files::replace(to, &fs::read(from).map_err(|error| named(from, error))?);
    }
    let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::fast()));
    archive.follow_symlinks(false);
    let contents = serde_json::to_vec(&Contents::new(from)?)?;
    let mut header = tar::Header::new_gnu();
    header.set_size(contents.len() as u64);
    header.set_mode(0o644);
    archive.append_data(&mut header, CONTENTS, &contents[..])?;
    for (name, _) in below(from)?.iter().filter(|(name, _)| name != Path::new(CONTENTS)) {
        let path = from.join(name);
        archive.append_path_with_name(&path, name).map_err(|error| named(&path, error))?;
    }
    files::replace(to, &archive.into_inner()?.finish()?)
}

/// Removes a saved cluster in either form. Anything else of that name stays.
pub fn remove(path: &Path) -> io::Result<()> {
    let removed = match path.is_dir() {
        true if AuditRecord::read(path).is_ok() => fs::remove_dir_all(path),
        false if start_of(path).starts_with(&GZIP_MAGIC) => fs::remove_file(path),
        _ => Ok(()),
    };
    removed.map_err(|error| named(path, error))
}

/// Lays a saved cluster out in the new folder `to`, and returns its record. An error of the kind `InvalidData` says what is wrong
/// with the saved cluster. Any other is a failure of this host.
pub fn open(from: &Path, to: &Path) -> io::Result<AuditRecord> {
    match fs::metadata(from) {
        Ok(found) if found.is_dir() => link_folder(from, to)?,
        Ok(_) => unpack(from, to)?,
        Err(error) => return Err(invalid(format!("it cannot be read: {error}"))),
    }
    let present = below(to)?;
    if let Some((name, _)) =
        present.iter().find(|(name, found)| found.is_file() && is_pointer(&to.join(name)))
    {
        return Err(invalid(format!("{} is a Git LFS pointer; run `git lfs pull`", name.display())));
    }
    let record = AuditRecord::read(to).map_err(|error| invalid(without_folder(&error, to)))?;
    if let Some(contents) = Contents::read(to)? {
        contents.restore(to, &present)?;
    } else {
        refuse_too_few_bytes(&record, &present)?;
    }
    let has_folder = |node: &NodeId| {
        present.iter().any(|(name, found)| found.is_dir() && name == Path::new(&node.to_string()))
    };
    match (1..=record.nodes).map(NodeId).find(|node| !has_folder(node)) {
        Some(node) => Err(incomplete(format!("the folder {node} is missing"))),
        None => Ok(record),
    }
}

fn unpack(archive: &Path, to: &Path) -> io::Result<()> {
    if is_pointer(archive) {
        return Err(invalid("it is a Git LFS pointer; run `git lfs pull`".to_owned()));
    }
    let file = File::open(archive).map_err(|error| invalid(format!("it cannot be read: {error}")))?;
    let mut entries = tar::Archive::new(GzDecoder::new(BufReader::new(file)));
    entries.set_preserve_permissions(true);
    // The checksum of the archive comes after its last entry.
    let unpacked = entries.unpack(to).and_then(|()| io::copy(&mut entries.into_inner(), &mut io::sink()));
    let error = match unpacked {
        Ok(_) if to.join(CONTENTS).is_file() => return Ok(()),
        Ok(_) => return Err(invalid(format!("it is no saved cluster, because it has no {CONTENTS}"))),
        Err(error) => error,
    };
    if matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded) {
        return Err(named(to, error));
    }
    let present = below(to).unwrap_or_default();
    let gap = Contents::read(to).ok().flatten().and_then(|mut contents| {
        // Empty folders are made last, so their absence does not show where the archive ends.
        contents.entries.retain(|_, entry| entry.bytes.is_some());
        contents.first_gap(&present)
    });
    let gap = gap.map(|gap| format!(": {gap}")).unwrap_or_default();
    Err(invalid(format!("the archive is truncated or damaged{gap}. Copy it again, as a binary file")))
}

/// Recognises a folder without a list that has lost the files with the keys.
fn refuse_too_few_bytes(record: &AuditRecord, present: &[(PathBuf, fs::Metadata)]) -> io::Result<()> {
    let keys = record.keys.values().filter(|key| key.change == Change::Write).count() as u64;
    let of_nodes = present.iter().filter(|(name, found)| found.is_file() && name.iter().count() > 1);
    let bytes: u64 = of_nodes.map(|(_, found)| found.len()).sum();
    if bytes >= keys * BYTES_PER_KEY_MIN {
        return Ok(());
    }
    let nodes: Vec<String> = (1..=record.nodes).map(|node| NodeId(node).to_string()).collect();
    Err(incomplete(format!(
        "the data files of {} are missing. The {bytes} bytes that are left cannot hold the {keys} keys of audit.json",
        nodes.join(", ")
    )))
}

impl Contents {
    fn new(folder: &Path) -> io::Result<Self> {
        let mut entries = BTreeMap::new();
        // The other files on top are the records, which may be written again.
        for (name, found) in below(folder)? {
            if found.is_dir() || name.iter().count() > 1 {
                let bytes = found.is_file().then_some(found.len());
                let entry = Entry { mode: found.mode(), bytes, modified: found.modified()? };
                entries.insert(name.to_string_lossy().into_owned(), entry);
            }
        }
        Ok(Self { format: FORMAT, entries })
    }

    fn read(folder: &Path) -> io::Result<Option<Self>> {
        let Ok(bytes) = fs::read(folder.join(CONTENTS)) else { return Ok(None) };
        let damaged = |error| invalid(format!("its {CONTENTS} is damaged: {error}"));
        let value: serde_json::Value = serde_json::from_slice(&bytes).map_err(damaged)?;
        if let Some(format) = value["format"].as_u64().filter(|format| *format > FORMAT.into()) {
            return Err(invalid(format!("it has format {format}; use the release that wrote it")));
        }
        serde_json::from_value(value).map_err(damaged)
    }

    /// The first entry that is missing, or is no longer what it was.
    fn first_gap(&self, present: &[(PathBuf, fs::Metadata)]) -> Option<String> {
        const TYPE: u32 = 0o170_000;
        let present: BTreeMap<_, _> =
            present.iter().map(|(name, found)| (name.to_string_lossy(), found)).collect();
        self.entries.iter().find_map(|(name, entry)| match (present.get(name.as_str()), entry.bytes) {
            (None, _) => Some(format!("{name} is missing")),
            (Some(found), _) if found.mode() & TYPE != entry.mode & TYPE => {
                Some(format!("{name} has become another type of file"))
            }
            (Some(found), Some(bytes)) if found.len() != bytes => {
                Some(format!("{name} has {} bytes instead of {bytes}", found.len()))
            }
            _ => None,
        })
    }

    /// Fails if anything is missing. Otherwise it gives the files their modes and times back.
    fn restore(&self, folder: &Path, present: &[(PathBuf, fs::Metadata)]) -> io::Result<()> {
        if let Some(gap) = self.first_gap(present) {
            return Err(incomplete(gap));
        }
        for (name, found) in present.iter().filter(|(_, found)| !found.is_symlink()) {
            let Some(entry) = self.entries.get(&*name.to_string_lossy()) else { continue };
            let path = folder.join(name);
            // A link to a file of another user cannot be changed, and that file's own time serves as well.
            if found.modified().ok() != Some(entry.modified) {
                let _ = File::open(&path).and_then(|file| file.set_modified(entry.modified));
            }
            if found.mode() != entry.mode {
                let _ = fs::set_permissions(&path, Permissions::from_mode(entry.mode));
            }
        }
        Ok(())
    }
}

/// The files, folders and links below a folder, each folder before its entries. Sockets and pipes hold no data.
fn below(folder: &Path) -> io::Result<Vec<(PathBuf, fs::Metadata)>> {
    let mut found = Vec::new();
    let mut open = vec![PathBuf::new()];
    while let Some(inner) = open.pop() {
        let path = folder.join(&inner);
        for entry in fs::read_dir(&path).map_err(|error| named(&path, error))? {
            let entry = entry?;
            let (name, about) = (inner.join(entry.file_name()), entry.metadata()?);
            if about.is_dir() {
                open.push(name.clone());
            }
            if !about.file_type().is_socket() && !about.file_type().is_fifo() {
                found.push((name, about));
            }
        }
    }
    found.sort_by(|(one, _), (other, _)| one.cmp(other));
    Ok(found)
}

fn start_of(file: &Path) -> Vec<u8> {
    let mut start = Vec::new();
    let _ = File::open(file).and_then(|file| file.take(LFS_POINTER.len() as u64).read_to_end(&mut start));
    start
}

fn is_pointer(file: &Path) -> bool {
    start_of(file) == LFS_POINTER
}

/// The user knows the saved cluster, and not the folder that it was laid out in.
fn without_folder(error: &io::Error, folder: &Path) -> String {
    error.to_string().replace(&format!("{}/", folder.display()), "")
}

fn invalid(why: String) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, why)
}

fn incomplete(gap: String) -> io::Error {
    invalid(format!(
        "{gap}\n  git leaves out ignored files and empty folders, and CI artifacts also leave out hidden files. Copy it again in full"
    ))
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{FileExt, symlink};

    use super::*;
    use crate::audit::KnownKey;

    /// A folder `saved` with all that git would lose, and with the record of ten keys.
    fn saved() -> (tempfile::TempDir, PathBuf) {
        let top = tempfile::tempdir().unwrap();
        let folder = top.path().join("saved");
        for inner in ["n1/empty", "n2"] {
            fs::create_dir_all(folder.join(inner)).unwrap();
        }
        fs::write(folder.join("n1/raft.log"), "one entry\r\nanother entry\n").unwrap();
        fs::write(folder.join("n1/.id"), "1").unwrap();
        fs::set_permissions(folder.join("n1"), Permissions::from_mode(0o700)).unwrap();
        symlink("raft.log", folder.join("n1/current")).unwrap();
        let _socket = std::os::unix::net::UnixListener::bind(folder.join("n2/socket")).unwrap();
        let key = KnownKey { change: Change::Write, start: 1, end: 2, node: None };
        let mut record = AuditRecord::new(2);
        record.keys.extend((0..10).map(|number| (number, key)));
        record.write(&folder).unwrap();
        (top, folder)
    }

    fn refusal(from: &Path) -> String {
        let error = open(from, &tempfile::tempdir().unwrap().path().join("opened")).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::InvalidData, "{error}");
        error.to_string()
    }

    #[test]
    fn an_archive_keeps_hidden_and_sparse_files_links_modes_times_and_empty_folders() {
        let (top, folder) = saved();
        let wal = File::create(folder.join("n2/wal")).unwrap();
        wal.write_all_at(b"middle", 1 << 20).unwrap();
        wal.set_len(4 << 20).unwrap();
        let (archive, opened) = (top.path().join("a.files"), top.path().join("opened"));
        pack(&folder, &archive).unwrap();
        assert!(fs::metadata(&archive).unwrap().len() < 100 << 10);
        assert_eq!(open(&archive, &opened).unwrap().keys.len(), 10);
        for (name, before) in below(&folder).unwrap() {
            let after = opened.join(&name).symlink_metadata().unwrap();
            assert_eq!(after.mode(), before.mode(), "{name:?}");
            assert_eq!(fs::read(opened.join(&name)).ok(), fs::read(folder.join(&name)).ok(), "{name:?}");
        }
        let time = |folder: &Path| folder.join("n2/wal").metadata().unwrap().modified().unwrap();
        assert_eq!(time(&opened), time(&folder));
        remove(&archive).unwrap();
        assert!(!archive.exists());
    }

    #[test]
    fn a_damaged_archive_is_refused_with_the_reason() {
        let (top, folder) = saved();
        let noise: Vec<u8> =
            (0..50_000_u32).flat_map(|n| n.wrapping_mul(2_654_435_761).to_le_bytes()).collect();
        fs::write(folder.join("n2/wal"), noise).unwrap();
        let archive = top.path().join("a.files");
        pack(&folder, &archive).unwrap();
        let whole = fs::read(&archive).unwrap();
        let pointer = [LFS_POINTER, b"v1\noid sha256:0\nsize 1\n"].concat();
        for (bytes, reason) in [
            (&whole[..whole.len() / 2], "truncated or damaged: n2/wal has"),
            (&whole[..whole.len() - 1], "truncated or damaged"),
            (&[], "truncated or damaged"),
            (&pointer, "Git LFS pointer"),
        ] {
            fs::write(&archive, bytes).unwrap();
            assert!(refusal(&archive).contains(reason), "{}", refusal(&archive));
        }
        assert!(refusal(&top.path().join("absent.files")).contains("cannot be read"));
    }

    #[test]
    fn a_folder_with_a_list_names_what_it_lacks() {
        let (_top, folder) = saved();
        list_contents(&folder).unwrap();
        fs::write(folder.join("n1/raft.log"), "one entry\nanother entry\n").unwrap();
        assert!(refusal(&folder).starts_with("n1/raft.log has 24 bytes instead of 25"));
        fs::remove_file(folder.join("n1/.id")).unwrap();
        assert!(refusal(&folder).starts_with("n1/.id is missing"));
        fs::write(folder.join(CONTENTS), r#"{"format": 2, "entries": 7}"#).unwrap();
        assert!(refusal(&folder).contains("format 2"));
    }

    #[test]
    fn a_folder_of_an_earlier_release_opens_unless_it_is_evidently_incomplete() {
        let (top, folder) = saved();
        open(&folder, &top.path().join("opened")).unwrap();
        fs::remove_dir_all(folder.join("n2")).unwrap();
        assert!(refusal(&folder).starts_with("the folder n2 is missing"));
        fs::remove_file(folder.join("n1/raft.log")).unwrap();
        assert!(refusal(&folder).starts_with("the data files of n1, n2 are missing"));
    }
}
