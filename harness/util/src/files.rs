//! Files that are replaced whole, and whether that will be possible.
//!
//! Invariant: a reader of such a file finds the old content or the new one, also after a kill at any moment. What is no
//! ordinary file (a pipe, a device) is written to and never replaced.

use std::fs::{self, File, OpenOptions, Permissions};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::{MetadataExt, PermissionsExt, fchown};
use std::path::{Path, PathBuf};

use nix::unistd::{AccessFlags, access};

/// The directory in which raftcheck keeps what it can make again.
pub fn cache() -> PathBuf {
    let cache = std::env::var_os("XDG_CACHE_HOME").map(PathBuf::from).filter(|path| path.is_absolute());
    cache
        .unwrap_or_else(|| std::env::home_dir().unwrap_or_else(|| "/".into()).join(".cache"))
        .join("raftcheck")
}

/// Replaces the content of a file with these bytes. The error names the file.
pub fn replace(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let before = fs::metadata(path).ok();
    let written = match &before {
        Some(found) if !found.is_file() || is_of_the_system(path) => over(path, bytes),
        // A link stays a link.
        Some(found) => swap(&path.canonicalize()?, bytes, Some(found)),
        None => swap(path, bytes, None),
    };
    let written = match written {
        // The file may be written to, and nothing may be made beside it.
        Err(error) if before.is_some() && is_forbidden(&error) => over(path, bytes),
        written => written,
    };
    written.map_err(|error| named(path, error))
}

/// Fails if [`replace`] could not write this file now. Leaves everything as it is.
pub fn can_replace(path: &Path) -> io::Result<()> {
    let result = match fs::metadata(path) {
        Ok(found) if found.is_dir() => Err(io::Error::new(ErrorKind::IsADirectory, "this is a directory")),
        Ok(found) if !found.is_file() => access(path, AccessFlags::W_OK).map_err(io::Error::from),
        Ok(_) => OpenOptions::new().write(true).open(path).map(drop),
        Err(error) if error.kind() == ErrorKind::NotFound && !folder(path).is_dir() => Err(io::Error::new(
            ErrorKind::NotFound,
            format!("there is no directory {}", folder(path).display()),
        )),
        Err(error) if error.kind() == ErrorKind::NotFound => {
            tempfile::tempfile_in(folder(path)).map(drop).map_err(plain)
        }
        Err(error) => Err(error),
    };
    result.map_err(|error| named(path, error))
}

/// Fails if no directory can be made in this one, which need not be there yet. Leaves everything as it is.
pub fn can_hold_directories(path: &Path) -> io::Result<()> {
    let mut nearest = path;
    while let (Err(_), Some(parent)) = (fs::symlink_metadata(nearest), nearest.parent()) {
        nearest = parent;
    }
    // People look for a whole path where they are told that something is wrong with it.
    let nearest = &or_here(nearest).canonicalize()?;
    if !nearest.is_dir() {
        return Err(named(nearest, io::Error::new(ErrorKind::NotADirectory, "this is no directory")));
    }
    tempfile::tempdir_in(nearest).map(drop).map_err(|error| named(nearest, plain(error)))
}

/// Puts the name of a file in front of an error.
pub fn named(path: &Path, error: io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("{}: {error}", path.display()))
}

/// Strips the name of the temporary file from an error, because that name means nothing to the user.
fn plain(error: io::Error) -> io::Error {
    if error.raw_os_error().is_some() { error } else { error.kind().into() }
}

fn folder(path: &Path) -> &Path {
    path.parent().map_or(path, or_here)
}

fn or_here(path: &Path) -> &Path {
    if path.as_os_str().is_empty() { Path::new(".") } else { path }
}

/// Whether a path lies below `/dev` or `/proc`. `/dev/stdout` looks like a regular file if it is redirected
/// to one, and replacing that file would lose the other output.
fn is_of_the_system(path: &Path) -> bool {
    path.starts_with("/dev") || path.starts_with("/proc")
}

fn is_forbidden(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem)
}

fn over(path: &Path, bytes: &[u8]) -> io::Result<()> {
    File::create(path)?.write_all(bytes)
}

/// Replaces `path` atomically, by writing a temporary file beside it and renaming that. On an error the
/// temporary file is removed, which frees its space on a full disk.
fn swap(path: &Path, bytes: &[u8], before: Option<&fs::Metadata>) -> io::Result<()> {
    // The user's umask reduces these permissions.
    let new = tempfile::Builder::new()
        .prefix(".raftcheck-")
        .permissions(Permissions::from_mode(0o666))
        .tempfile_in(folder(path))
        .map_err(plain)?;
    new.as_file().write_all(bytes)?;
    if let Some(before) = before {
        // Under sudo a file would change its owner. Nobody else may give files away, and has no need to.
        let _ = fchown(new.as_file(), Some(before.uid()), Some(before.gid()));
        new.as_file().set_permissions(before.permissions())?;
    }
    new.persist(path).map(drop).map_err(|error| error.error)
}

/// A path from the working directory on, if it lies below that.
pub fn shown(path: &Path) -> String {
    std::env::current_dir()
        .ok()
        .and_then(|here| path.strip_prefix(here).ok())
        .unwrap_or(path)
        .display()
        .to_string()
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn a_file_is_replaced_where_it_lies_with_its_permissions() {
        let place = tempfile::tempdir().unwrap();
        let file = place.path().join("file");
        let link = place.path().join("link");
        replace(&file, b"one").unwrap();
        fs::set_permissions(&file, Permissions::from_mode(0o640)).unwrap();
        symlink("file", &link).unwrap();
        replace(&link, b"two").unwrap();
        assert_eq!(fs::read(&file).unwrap(), b"two");
        assert!(link.is_symlink());
        assert_eq!(file.metadata().unwrap().mode() & 0o777, 0o640);
        assert_eq!(fs::read_dir(place.path()).unwrap().count(), 2, "something was left beside them");
    }

    #[test]
    fn what_cannot_be_written_is_known_before() {
        let place = tempfile::tempdir().unwrap();
        let at = |name: &str| place.path().join(name);
        fs::write(at("file"), "here").unwrap();
        can_replace(&at("new")).unwrap();
        can_replace(&at("file")).unwrap();
        can_replace(Path::new("/dev/null")).unwrap();
        can_hold_directories(&at("a/b/c")).unwrap();
        let text = |result: io::Result<()>| result.unwrap_err().to_string();
        assert!(text(can_replace(place.path())).contains("this is a directory"));
        assert!(text(can_replace(&at("no/new"))).contains("there is no directory"));
        assert!(text(can_hold_directories(&at("file/a"))).ends_with("file: this is no directory"));
        assert!(text(can_hold_directories(Path::new("/proc/a"))).starts_with("/proc: "));
        assert_eq!(fs::read(at("file")).unwrap(), b"here");
        assert_eq!(fs::read_dir(place.path()).unwrap().count(), 1, "something was left behind");
    }
}
