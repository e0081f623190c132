//! Verifies and unpacks the archives of an image, as an ordinary user can.
//!
//! Invariant: an archive is read to its end and verified before any of it is written. All files belong to the user, who can read and
//! remove them. A device becomes an empty file.
//! Reference: the OCI Image Format Specification, "Image Layer Filesystem Changeset".

use std::collections::HashMap;
use std::ffi::OsStr;
use std::fs::{self, File, Permissions};
use std::io::{self, Read};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use nix::sys::stat::Mode;
use tar::{Archive, Entry, EntryType};

use crate::digest::{Digest, Verifying};
use crate::layout::Layer;
use crate::paths::{entry_inside, inside, is_directory, make_directory, normalized, remove};
use crate::{UnpackError, compression};

const WHITEOUT: &[u8] = b".wh.";
/// The name of an opaque whiteout, after [`WHITEOUT`].
const OPAQUE: &[u8] = b".wh..opq";

/// The type of each entry of an archive, by its normalized path.
type Listing = HashMap<PathBuf, EntryType>;

/// Applies a layer to the lower ones.
pub(crate) fn apply(layer: &Layer, root: &Path) -> Result<(), UnpackError> {
    let blob = &layer.blob;
    blob.verify()?;
    let listing = list(&blob.file, layer.diff_id.as_ref()).map_err(|error| blob.damaged(error))?;
    apply_whiteouts(&listing, root)
        .and_then(|()| extract(&blob.file, root))
        .map_err(|error| UnpackError::while_writing(&blob.name, error))
}

/// Extracts the archive that holds a whole image.
pub(crate) fn extract_archive(file: &Path, folder: &Path) -> Result<(), UnpackError> {
    let name = "the archive";
    list(file, None).map_err(|error| UnpackError::damaged(name, error))?;
    extract(file, folder).map_err(|error| UnpackError::while_writing(name, error))
}

/// Some tools, such as `umoci insert`, write neither the padding of the last file nor the end of the archive.
fn padded(source: impl Read) -> Archive<impl Read> {
    Archive::new(source.chain(io::repeat(0).take(1024)))
}

/// Reads a whole archive, and compares it with its digest.
fn list(file: &Path, digest: Option<&Digest>) -> io::Result<Listing> {
    let mut content = Verifying::new(compression::open(file)?, digest);
    let mut listing = Listing::new();
    let mut last = None;
    let mut end = 0;
    let incomplete = |last: Option<PathBuf>, problem: &str| {
        let place = last.map(|path| format!(" in {path:?}")).unwrap_or_default();
        io::Error::other(format!("it is no whole tar archive: {problem}{place}"))
    };
    for entry in padded(&mut content).entries()? {
        let entry = match entry {
            Ok(entry) => entry,
            Err(error) => {
                let problem: String = error.to_string().chars().take(80).collect();
                return Err(incomplete(last, &problem));
            }
        };
        let path = normalized(&entry.path()?);
        let kind = type_of(&entry);
        let stored = if kind.is_gnu_sparse() { entry.header().entry_size()? } else { entry.size() };
        end = entry.raw_file_position().saturating_add(stored);
        listing.insert(path.clone(), kind);
        last = Some(path);
    }
    if content.finish()? < end {
        return Err(incomplete(last, "it ends"));
    }
    Ok(listing)
}

fn type_of(entry: &Entry<'_, impl Read>) -> EntryType {
    match entry.header().entry_type() {
        // The oldest format has no type for directories.
        EntryType::Regular if entry.path_bytes().ends_with(b"/") => EntryType::Directory,
        kind => kind,
    }
}

/// What a whiteout of this name hides.
fn hidden(path: &Path) -> Option<&[u8]> {
    path.file_name()?.as_bytes().strip_prefix(WHITEOUT)
}

/// Removes what the whiteouts of a layer hide. This comes before all its other entries, so it reaches only the lower layers.
fn apply_whiteouts(listing: &Listing, root: &Path) -> io::Result<()> {
    let mut whiteouts: Vec<(&Path, &[u8])> =
        listing.keys().filter_map(|path| path.parent().zip(hidden(path))).collect();
    // An outer whiteout may remove a link that an inner one would otherwise follow.
    whiteouts.sort_by_key(|(parent, name)| (parent.components().count(), *parent, *name));
    for (parent, name) in whiteouts {
        remove_replaced(listing, root, parent)?;
        match name {
            OPAQUE => {
                // It stands for a new directory, also if the layer has no entry for that.
                let directory = entry_inside(root, parent)?.unwrap_or_else(|| root.to_owned());
                make_directory(&directory)?;
                fs::read_dir(directory)?.try_for_each(|entry| remove(&entry?.path()))?;
            }
            b"" | b"." | b".." => {}
            name => remove(&inside(root, parent)?.join(OsStr::from_bytes(name)))?,
        }
    }
    Ok(())
}

/// Removes the parts of a path that the layer replaces. A whiteout must not reach the target of a link that is replaced.
fn remove_replaced(listing: &Listing, root: &Path, path: &Path) -> io::Result<()> {
    let mut part = PathBuf::new();
    for name in path {
        part.push(name);
        if let Some(kind) = listing.get(&part)
            && let Some(place) = entry_inside(root, &part)?
            && !(kind.is_dir() && is_directory(&place))
        {
            remove(&place)?;
        }
    }
    Ok(())
}

fn extract(archive: &Path, root: &Path) -> io::Result<()> {
    let mut directories = Vec::new();
    for entry in padded(compression::open(archive)?).entries()? {
        let mut entry = entry?;
        let path = normalized(&entry.path()?);
        let kind = type_of(&entry);
        if hidden(&path).is_some() || kind.is_pax_global_extensions() {
            continue;
        }
        write(&mut entry, &path, root)
            .map_err(|error| io::Error::new(error.kind(), format!("{path:?}: {error}")))?;
        if kind.is_dir() {
            directories.push((path, modified(&entry)));
        }
    }
    // Each entry has changed the time of its directory.
    for (path, time) in directories {
        if let Some(place) = entry_inside(root, &path)?
            && is_directory(&place)
        {
            File::open(place)?.set_modified(time)?;
        }
    }
    Ok(())
}

fn modified(entry: &Entry<'_, impl Read>) -> SystemTime {
    let seconds = Duration::from_secs(entry.header().mtime().unwrap_or(0));
    SystemTime::UNIX_EPOCH.checked_add(seconds).unwrap_or(SystemTime::UNIX_EPOCH)
}

fn write(entry: &mut Entry<'_, impl Read>, path: &Path, root: &Path) -> io::Result<()> {
    let Some(place) = entry_inside(root, path)? else { return Ok(()) };
    let mode = entry.header().mode().unwrap_or(0o644) & 0o1777;
    let set_mode = |of_owner: u32| fs::set_permissions(&place, Permissions::from_mode(mode | of_owner));
    let target = entry.link_name()?.unwrap_or_default().into_owned();
    make_directory(place.parent().unwrap_or(root))?;
    match type_of(entry) {
        EntryType::Directory => make_directory(&place).and_then(|()| set_mode(0o700)),
        EntryType::Link => {
            let original = entry_inside(root, &normalized(&target))?;
            match original {
                // tar writes this for a file that it was given twice.
                Some(original) if original == place => Ok(()),
                Some(original) if !is_directory(&original) => {
                    remove(&place).and_then(|()| fs::hard_link(original, &place))
                }
                _ => Err(io::Error::other("it is a hard link to a directory")),
            }
        }
        EntryType::Symlink => remove(&place).and_then(|()| symlink(target, &place)),
        EntryType::Fifo => {
            remove(&place)?;
            nix::unistd::mkfifo(&place, Mode::S_IRUSR)?;
            set_mode(0o400)
        }
        _ => {
            remove(&place)?;
            let mut file = File::create_new(&place)?;
            io::copy(entry, &mut file)?;
            file.set_modified(modified(entry))?;
            set_mode(0o400)
        }
    }
}
