//! Paths of an image, as paths below a directory of the host.
//!
//! Invariant: a path is resolved as if that directory were the root, so no `..` and no symbolic link leads out of it.

use std::ffi::OsString;
use std::path::{Component, Path, PathBuf};
use std::{fs, io};

const LINKS_MAX: usize = 40;

/// The path relative to the root, without `.` and `..`.
pub(crate) fn normalized(path: &Path) -> PathBuf {
    let mut normal = PathBuf::new();
    for part in path.components() {
        match part {
            Component::Normal(name) => normal.push(name),
            Component::ParentDir => drop(normal.pop()),
            Component::RootDir | Component::CurDir | Component::Prefix(_) => {}
        }
    }
    normal
}

/// The place of a path below `root`, with all links resolved. It need not exist.
pub(crate) fn inside(root: &Path, path: &Path) -> io::Result<PathBuf> {
    let reversed = |path: &Path| -> Vec<OsString> {
        path.components()
            .rev()
            .filter(|part| *part != Component::CurDir)
            .map(|part| part.as_os_str().to_owned())
            .collect()
    };
    let mut found = PathBuf::new();
    let mut left = reversed(path);
    let mut links = 0;
    while let Some(part) = left.pop() {
        match part.to_str() {
            Some("/") => found.clear(),
            Some("..") => drop(found.pop()),
            _ => match fs::read_link(root.join(&found).join(&part)) {
                Ok(_) if links == LINKS_MAX => {
                    return Err(io::Error::other(format!("the symbolic links of {path:?} form a loop")));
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
pub(crate) fn entry_inside(root: &Path, path: &Path) -> io::Result<Option<PathBuf>> {
    path.parent().zip(path.file_name()).map(|(parent, name)| Ok(inside(root, parent)?.join(name))).transpose()
}

/// Whether this is a directory, and not a link to one.
pub(crate) fn is_directory(place: &Path) -> bool {
    fs::symlink_metadata(place).is_ok_and(|there| there.is_dir())
}

/// Creates a directory and its parents, replacing whatever else has their names. No parent may be a link of the image.
pub(crate) fn make_directory(place: &Path) -> io::Result<()> {
    let missing: Vec<&Path> = place.ancestors().take_while(|part| !is_directory(part)).collect();
    for part in missing.into_iter().rev() {
        remove(part)?;
        fs::create_dir(part)?;
    }
    Ok(())
}

/// Removes a file, a link or a whole directory, if it exists.
pub(crate) fn remove(place: &Path) -> io::Result<()> {
    match fs::symlink_metadata(place) {
        Ok(there) if there.is_dir() => fs::remove_dir_all(place),
        Ok(_) => fs::remove_file(place),
        Err(_) => Ok(()),
    }
}
