//! A second mount of `nodes`, through which the harness reaches its own files while disks cover the directories of the nodes.

use std::path::{Path, PathBuf};
use std::{fs, io};

use nix::mount::{MntFlags, MsFlags, mount, umount2};
use stores::node_directory::UNCOVERED;

pub(super) struct Uncovered(PathBuf);

impl Uncovered {
    pub(super) fn mount(run_dir: &Path) -> io::Result<Self> {
        let (nodes, second) = (run_dir.join("nodes"), Self(run_dir.join(UNCOVERED)));
        fs::create_dir_all(&second.0)?;
        mount(Some(&nodes), &second.0, None::<&str>, MsFlags::MS_BIND, None::<&str>)?;
        // Otherwise the disks would be mounted here too.
        mount(None::<&str>, &second.0, None::<&str>, MsFlags::MS_PRIVATE, None::<&str>)?;
        crate::path_alias::note(&nodes, &second.0);
        Ok(second)
    }

    /// A failure leaves only an empty folder.
    pub(super) fn remove(&self) {
        let _ = umount2(&self.0, MntFlags::MNT_DETACH);
        let _ = fs::remove_dir(&self.0);
    }
}

impl Drop for Uncovered {
    fn drop(&mut self) {
        self.remove();
    }
}
