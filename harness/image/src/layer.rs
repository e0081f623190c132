//! Unpacks the archives of an image, as an ordinary user can.
//!
//! Invariant: every path is resolved as if the target were the root directory, also through symbolic links. All files belong to the
//! user, who can read and remove them. Devices are left out.
//! Reference: the OCI Image Format Specification, "Image Layer Filesystem Changeset".

use std::ffi::OsString;
use std::fs::{self, File, Permissions};
use std::io::{self, BufRead, BufReader, Read};
use std::os::unix::fs::PermissionsExt;
use std::path::{Component, Path, PathBuf};

use tar::{Archive, Entry, EntryType};

const WHITEOUT: &str = ".wh.";
const OPAQUE: &str = ".wh..opq";
const LINKS_MAX: usize = 40;

/// The place of a path below `root`. It need not exist.
pub(crate) fn inside(root: &Path, path: &Path) -> io::Result<PathBuf> {
    let reversed = |path: &Path| -> Vec<OsString> {
        path.components()
            .rev()
            .filter(|part| *part != Component::CurDir)
            .map(|part| part.as_os_str().to_owned())
            .collect()
    };
    let (mut found, mut left, mut links) = (PathBuf::new(), reversed(path), 0);
    while let Some(part) = left.pop() {
        match part.to_str() {
            Some("/") => found.clear(),
            Some("..") => drop(found.pop()),
            _ => match fs::read_link(root.join(&found).join(&part)) {
                Ok(_) if links == LINKS_MAX => {
                    return Err(io::Error::other(format!("the links of {path:?} go round in a circle")));
                }
                Ok(target) => {
                    links += 1;
                    left.extend(reversed(&target));
                }
                Err(_) => found.push(part),
            },
        }
    }
    Ok(root.join(found))
}

/// Like [`inside`], but the last part of the path is not followed. `None` for the root itself.
fn entry_inside(root: &Path, path: &Path) -> io::Result<Option<PathBuf>> {
    path.parent().zip(path.file_name()).map(|(parent, name)| Ok(inside(root, parent)?.join(name))).transpose()
}

fn open(file: &Path) -> io::Result<Archive<Box<dyn Read>>> {
    let mut bytes = BufReader::new(File::open(file).map_err(|error| basics::files::named(file, error))?);
    Ok(Archive::new(match bytes.fill_buf()? {
        [0x1f, 0x8b, ..] => Box::new(flate2::bufread::MultiGzDecoder::new(bytes)),
        [0x28, 0xb5, 0x2f, 0xfd, ..] => {
            Box::new(ruzstd::decoding::StreamingDecoder::new(bytes).map_err(io::Error::other)?)
        }
        _ => Box::new(bytes),
    }))
}

fn remove(path: &Path) -> io::Result<()> {
    match fs::symlink_metadata(path) {
        Ok(there) if there.is_dir() => fs::remove_dir_all(path),
        Ok(_) => fs::remove_file(path),
        Err(_) => Ok(()),
    }
}

/// What a whiteout of this name hides.
fn hidden(path: &Path) -> Option<&str> {
    path.file_name()?.to_str()?.strip_prefix(WHITEOUT)
}

/// Lays a layer over the lower ones. Its whiteouts hide only their files, wherever they stand in the archive.
pub(crate) fn apply(layer: &Path, root: &Path) -> io::Result<()> {
    for entry in open(layer)?.entries()? {
        let path = entry?.path()?.into_owned();
        let (Some(name), Some(parent)) = (hidden(&path), path.parent()) else { continue };
        let directory = inside(root, parent)?;
        match name {
            OPAQUE => {
                fs::read_dir(directory).into_iter().flatten().try_for_each(|entry| remove(&entry?.path()))?
            }
            "" | "." | ".." => {}
            name => remove(&directory.join(name))?,
        }
    }
    extract(layer, root)
}

pub(crate) fn extract(archive: &Path, root: &Path) -> io::Result<()> {
    let unreadable = |error: io::Error| {
        io::Error::other(format!(
            "it is no whole tar archive: {}",
            error.to_string().escape_debug().take(80).collect::<String>()
        ))
    };
    for entry in open(archive)?.entries()? {
        let mut entry = entry.map_err(unreadable)?;
        let path = entry.path()?.into_owned();
        if let Some(place) = entry_inside(root, &path)?.filter(|_| hidden(&path).is_none()) {
            write(&mut entry, &place, root)
                .map_err(|error| io::Error::new(error.kind(), format!("{path:?}: {error}")))?;
        }
    }
    Ok(())
}

fn write(entry: &mut Entry<'_, Box<dyn Read>>, place: &Path, root: &Path) -> io::Result<()> {
    let (kind, mode) = (entry.header().entry_type(), entry.header().mode().unwrap_or(0o644) & 0o1777);
    fs::create_dir_all(place.parent().unwrap_or(root))?;
    if !(kind.is_dir() && fs::symlink_metadata(place).is_ok_and(|there| there.is_dir())) {
        remove(place)?;
    }
    match kind {
        EntryType::Directory => fs::create_dir_all(place)
            .and_then(|()| fs::set_permissions(place, Permissions::from_mode(mode | 0o700))),
        EntryType::Link => {
            let target = entry.link_name()?.unwrap_or_default();
            fs::hard_link(entry_inside(root, &target)?.ok_or(io::ErrorKind::InvalidData)?, place)
        }
        EntryType::Symlink => entry.unpack(place).map(drop),
        EntryType::Regular | EntryType::Continuous | EntryType::GNUSparse => {
            entry.unpack(place).and_then(|_| fs::set_permissions(place, Permissions::from_mode(mode | 0o400)))
        }
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A layer of files with texts, and of links whose text begins with `->`.
    fn lay(root: &Path, entries: &[(&str, &str)]) {
        let file = tempfile::NamedTempFile::new().unwrap();
        let mut archive = tar::Builder::new(file.reopen().unwrap());
        for (path, text) in entries {
            let (mut header, link) = (tar::Header::new_gnu(), text.strip_prefix("->"));
            // The builder itself refuses `..`.
            header.as_old_mut().name[..path.len()].copy_from_slice(path.as_bytes());
            header.set_entry_type(if link.is_some() { EntryType::Symlink } else { EntryType::Regular });
            link.inspect(|target| header.set_link_name(target).unwrap());
            let text = if link.is_some() { "" } else { text };
            header.set_size(text.len() as u64);
            header.set_cksum();
            archive.append(&header, text.as_bytes()).unwrap();
        }
        archive.finish().unwrap();
        apply(file.path(), root).unwrap();
    }

    #[test]
    fn whiteouts_hide_only_lower_layers() {
        let root = tempfile::tempdir().unwrap();
        lay(root.path(), &[("a/old", "1"), ("b/gone", "1"), ("b/stays", "1")]);
        lay(root.path(), &[("a/new", "2"), ("a/.wh..wh..opq", ""), ("b/.wh.gone", "")]);
        let there =
            ["a/old", "a/new", "b/gone", "b/stays", "b/.wh.gone"].map(|path| root.path().join(path).exists());
        assert_eq!(there, [false, true, false, true, false]);
    }

    #[test]
    fn no_path_and_no_link_leads_out_of_the_root() {
        let (outside, inner) = (tempfile::tempdir().unwrap(), "root");
        let root = outside.path().join(inner);
        fs::create_dir(&root).unwrap();
        fs::write(outside.path().join("mine"), "mine").unwrap();
        let link = format!("->{}", outside.path().display());
        lay(&root, &[("../mine", "1"), ("up", "->.."), ("up/mine", "2"), ("out", &link), ("out/mine", "3")]);
        assert_eq!(fs::read_to_string(root.join("mine")).unwrap(), "2");
        lay(&root, &[("out/.wh.mine", ""), ("up/.wh...", ""), ("../.wh..wh..opq", "")]);
        assert_eq!(fs::read_to_string(outside.path().join("mine")).unwrap(), "mine");
    }
}
