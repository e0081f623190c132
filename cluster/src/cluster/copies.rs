//! The data of a cluster as a copy, from which other clusters begin.

use std::io;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use stores::node_directory::SHARED;

use super::Cluster;
use crate::data::beside;

impl Cluster {
    /// Copies the data of all nodes, the new files in their layers and their shared folder into a folder. They must have been stopped.
    pub fn save_files(&self, folder: &Path) -> io::Result<()> {
        for node in self.initial() {
            let saved = folder.join(node.host().to_string());
            copy(node.data_dir(), &saved)?;
            if node.written.has_data_beside() {
                beside::replace(&node.home.directory, &beside::folder_of(&saved))
                    .map_err(io::Error::other)?;
            }
        }
        let run_dir = self.shared_folder.with_file_name("");
        self.layers().try_for_each(|(name, layer)| layer.save(&saved_layer(folder, &name), &run_dir))?;
        copy_unless_empty(&self.shared_folder, &folder.join(SHARED))
    }

    /// Gives the nodes the data of [`Self::save_files`], before their first start.
    pub(super) fn load_files(&self, folder: &Path) -> io::Result<()> {
        for node in self.initial() {
            let saved = folder.join(node.host().to_string());
            copy(&saved, node.data_dir())?;
            if beside::folder_of(&saved).is_dir() {
                beside::replace(&beside::folder_of(&saved), &node.home.directory)
                    .map_err(io::Error::other)?;
                node.written.note_data_beside();
            }
            node.disk.iter().for_each(|disk| disk.make_durable());
        }
        self.layers().try_for_each(|(name, layer)| layer.load(&saved_layer(folder, &name)))?;
        copy_unless_empty(&folder.join(SHARED), &self.shared_folder)
    }
}

fn saved_layer(folder: &Path, name: &str) -> PathBuf {
    folder.join(name).with_extension("layer")
}

fn copy_unless_empty(from: &Path, to: &Path) -> io::Result<()> {
    let has_entries = from.read_dir().is_ok_and(|mut entries| entries.next().is_some());
    if has_entries { copy(from, to) } else { Ok(()) }
}

/// Gives a folder of [`Cluster::save_files`] a second place. Nobody changes its files, so they are hard links where that is possible.
pub fn link_folder(from: &Path, to: &Path) -> io::Result<()> {
    cp("--link", from, to).or_else(|_| copy(from, to))
}

/// Logs that are allocated ahead are mostly zeros, which need no space in a copy.
fn copy(from: &Path, to: &Path) -> io::Result<()> {
    cp("--sparse=always", from, to)
}

/// Empty folders and modes must stay: some stores check them.
fn cp(option: &str, from: &Path, to: &Path) -> io::Result<()> {
    std::fs::create_dir_all(to)?;
    let mut cp = Command::new("cp");
    let output = cp
        .args(["-RPp", option])
        .arg("--")
        .arg(from.join("."))
        .arg(to)
        .stdin(Stdio::null())
        .process_group(0)
        .output()?;
    match output.status.success() {
        true => Ok(()),
        false => Err(io::Error::other(String::from_utf8_lossy(&output.stderr).trim().to_owned())),
    }
}
