//! The saved runs of the bundled store in `tests/runs`, for tests that need a recording but no cluster.

use std::path::{Path, PathBuf};
use std::process::Command;

use super::{Place, finish};

/// The suite of the saved run `stale`. Its steps force a stale read, so live tests use it too.
pub(crate) const STALE_SUITE: &str = include_str!("../runs/stale.yaml");

/// Unpacks a saved run as the only run of a new place, and returns that place and the run directory.
pub(crate) fn saved_run(name: &str) -> (Place, PathBuf) {
    let place = Place::new();
    let run = place.out().join(name).join("saved");
    std::fs::create_dir_all(&run).expect("create");
    let archive = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/runs/{name}.tar.gz"));
    finish(Command::new("tar").arg("-xzf").arg(archive).arg("-C").arg(&run)).exits(0);
    (place, run)
}

/// Unpacks one of the projects whose results the manual shows, such as `failed`, into a new place.
pub(crate) fn saved_project(name: &str) -> Place {
    let place = Place::new();
    let archive = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/runs/manual.tar.gz");
    let mut tar = Command::new("tar");
    finish(tar.arg("-xzf").arg(archive).arg("-C").arg(place.path()).args(["--strip-components=1", name]))
        .exits(0);
    place
}
