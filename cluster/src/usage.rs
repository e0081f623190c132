//! Counts the file descriptors, threads and memory of a node's processes, by the kernel's account.
//!
//! Invariant: a node with a process that cannot be looked at has no counts, rather than wrong ones. Reference: proc(5).

use std::collections::BTreeSet;
use std::fs;
use std::io::ErrorKind;
use std::os::unix::ffi::OsStrExt;

use serde::{Deserialize, Serialize};

use crate::procfs;

/// What all processes of a node hold at one moment.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ResourceUsage {
    /// The id of the node's first process. It changes with each restart.
    pub pid: i32,
    /// All file descriptors.
    pub descriptors: u64,
    /// How many of them are sockets.
    pub sockets: u64,
    /// How many different files they refer to that still exist.
    pub files: u64,
    pub threads: u64,
    /// The bytes of private writable memory, whether they are in use or only reserved.
    pub allocated: u64,
}

impl ResourceUsage {
    /// The sums over these processes of the node whose first process is `pid`.
    pub(crate) fn of(pid: i32, processes: &[i32]) -> Option<Self> {
        let mut usage = Self { pid, ..Self::default() };
        for process in processes {
            usage.threads += u64::from(procfs::process(*process)?.threads);
            usage.allocated += procfs::data_bytes(*process)?;
            usage.add_descriptors(procfs::live_thread(*process))?;
        }
        (usage.threads > 0).then_some(usage)
    }

    fn add_descriptors(&mut self, process: i32) -> Option<()> {
        let mut files = BTreeSet::new();
        for entry in fs::read_dir(format!("/proc/{process}/fd")).ok()? {
            let target = match fs::read_link(entry.ok()?.path()) {
                Ok(target) => target,
                // It was closed meanwhile.
                Err(error) if error.kind() == ErrorKind::NotFound => continue,
                Err(_) => return None,
            };
            self.descriptors += 1;
            let name = target.as_os_str().as_bytes();
            if name.starts_with(b"socket:") {
                self.sockets += 1;
            } else if name.starts_with(b"/") && !name.ends_with(b" (deleted)") {
                files.insert(target);
            }
        }
        self.files += files.len() as u64;
        Some(())
    }
}

#[cfg(test)]
mod tests {
    use std::io::Read;
    use std::process::{Command, Stdio};

    use super::*;

    #[test]
    fn a_file_counts_once_and_only_while_it_exists() {
        let folder = tempfile::tempdir().unwrap();
        let script = "exec 2>&1 3>kept 4<kept 5>gone; rm gone; echo; read line";
        let mut command = Command::new("sh");
        command.args(["-c", script]).current_dir(folder.path()).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = command.spawn().unwrap();
        child.stdout.as_mut().unwrap().read_exact(&mut [0]).unwrap();
        let pid = child.id() as i32;
        let before = ResourceUsage::of(pid, &[pid]).unwrap();
        fs::remove_file(folder.path().join("kept")).unwrap();
        let after = ResourceUsage::of(pid, &[pid]).unwrap();
        assert!(before.descriptors >= before.files + 5 && before.threads == 1, "{before:?}");
        assert_eq!((after.descriptors, after.files), (before.descriptors, before.files - 1));
        drop(child.stdin.take());
        child.wait().unwrap();
        assert_eq!(ResourceUsage::of(pid, &[pid]), None);
    }
}
