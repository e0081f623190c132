//! The host names of the nodes, and the files by which programs resolve them.
//!
//! Invariant: a node's name has exactly one address, whatever the host's own `/etc/hosts` says. All other names stay as they are.
//! Reference: hosts(5), hostname(5), nsswitch.conf(5), nscd(8).

use std::fs;
use std::io;
use std::net::IpAddr;
use std::os::unix::fs::FileExt;
use std::path::Path;

use nix::errno::Errno;
use nix::mount::{MsFlags, mount};
use parking_lot::{Mutex, MutexGuard};

use super::cover::FileCover;
use stores::system::NodeId;

const HOSTS: &str = "/etc/hosts";
const HOSTNAME: &str = "/etc/hostname";
const NAME_SERVICES: &str = "/etc/nsswitch.conf";
/// The files that a program outside the sandbox needs from it to resolve the names of the nodes.
pub const RESOLVER_FILES: [&str; 2] = [HOSTS, NAME_SERVICES];

#[derive(Debug)]
pub(super) struct HostTable {
    hosts: Mutex<Vec<(NodeId, IpAddr)>>,
    /// The lines of the host's own file.
    inherited: String,
}

impl HostTable {
    pub(super) fn new(hosts: &[(NodeId, IpAddr)]) -> Self {
        Self::inheriting(hosts, &String::from_utf8_lossy(&fs::read(HOSTS).unwrap_or_default()))
    }

    fn inheriting(hosts: &[(NodeId, IpAddr)], file: &str) -> Self {
        let is_node = |name: &str| hosts.iter().any(|(node, _)| node.to_string().eq_ignore_ascii_case(name));
        let mut inherited = String::new();
        let mut has_localhost = false;
        for line in file.lines() {
            let mut words = line.split('#').next().unwrap_or_default().split_whitespace();
            let Some(address) = words.next() else { continue };
            let names: Vec<&str> = words.filter(|name| !is_node(name)).collect();
            if !names.is_empty() {
                has_localhost |= address == "127.0.0.1" && names.contains(&"localhost");
                inherited.push_str(&format!("{address} {}\n", names.join(" ")));
            }
        }
        if !has_localhost {
            inherited.insert_str(0, "127.0.0.1 localhost\n");
        }
        Self { hosts: Mutex::new(hosts.to_vec()), inherited }
    }

    fn hosts(&self) -> MutexGuard<'_, Vec<(NodeId, IpAddr)>> {
        self.hosts.lock()
    }

    /// Changes an address for the machines that boot from now on.
    pub(super) fn replace_address(&self, old: IpAddr, new: IpAddr) {
        self.hosts()
            .iter_mut()
            .filter(|(_, address)| *address == old)
            .for_each(|(_, address)| *address = new);
    }

    /// Covers the files that the calling thread sees. Returns false if there is no `/etc/hosts`.
    pub(super) fn install_for_all(&self, staging: &Path) -> io::Result<bool> {
        let lines: String =
            self.hosts().iter().map(|(node, address)| format!("{address} {node}\n")).collect();
        let has_file = FileCover::new(HOSTS, lines + &self.inherited, staging)?.mount()?;
        if let Some(text) = with_files_first(&fs::read_to_string(NAME_SERVICES).unwrap_or_default()) {
            FileCover::new(NAME_SERVICES, text, staging)?.mount()?;
        }
        hide_name_cache().map(|()| has_file)
    }

    /// Covers the files of one machine. It gets copies of its own, because some entry points append to them.
    pub(super) fn install_at(&self, host: NodeId, name: NodeId, staging: &Path) -> io::Result<()> {
        FileCover::new(HOSTS, self.text_at(host, name), staging)?.mount()?;
        FileCover::new(HOSTNAME, format!("{name}\n"), staging)?.mount()?;
        Ok(())
    }

    /// The table for a host that has this name. A twin resolves its name to its own address, not to that of its original.
    fn text_at(&self, host: NodeId, name: NodeId) -> String {
        let mut text = String::new();
        for (node, address) in self.hosts().iter() {
            if *node == host && name != host {
                text.push_str(&format!("{address} {name} {host}\n"));
            } else if *node == host || *node != name {
                text.push_str(&format!("{address} {node}\n"));
            }
        }
        text + &self.inherited
    }
}

/// Changes an address in the file of the machine that the calling thread is on. The file is never empty meanwhile.
pub(super) fn replace_address_in_file(old: IpAddr, new: IpAddr) -> io::Result<()> {
    let text = with_address_replaced(&String::from_utf8_lossy(&fs::read(HOSTS)?), old, new);
    let file = fs::OpenOptions::new().write(true).open(HOSTS)?;
    file.write_all_at(text.as_bytes(), 0)?;
    file.set_len(text.len() as u64)
}

fn with_address_replaced(file: &str, old: IpAddr, new: IpAddr) -> String {
    let old = format!("{old} ");
    let replaced = |line: &str| match line.strip_prefix(&old) {
        Some(names) => format!("{new} {names}\n"),
        None => format!("{line}\n"),
    };
    file.lines().map(replaced).collect()
}

/// Hides the socket of nscd, which would answer from the host's own files. Async-signal-safe.
pub fn hide_name_cache() -> io::Result<()> {
    match mount(Some(c"tmpfs"), c"/var/run/nscd", Some(c"tmpfs"), MsFlags::MS_RDONLY, None::<&str>) {
        Ok(()) | Err(Errno::ENOENT | Errno::ENOTDIR | Errno::EACCES) => Ok(()),
        Err(error) => Err(error.into()),
    }
}

/// This `nsswitch.conf`, changed to ask `/etc/hosts` before any service of the host. `None` if it does so already.
fn with_files_first(configuration: &str) -> Option<String> {
    let mut changed = String::new();
    let mut is_changed = false;
    for line in configuration.lines() {
        match line.trim_start().strip_prefix("hosts:") {
            Some(services) if services.split_whitespace().next() != Some("files") => {
                changed.push_str(&format!("hosts: files {}\n", services.trim()));
                is_changed = true;
            }
            _ => changed.push_str(&format!("{line}\n")),
        }
    }
    is_changed.then_some(changed)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn table(file: &str) -> HostTable {
        HostTable::inheriting(
            &[1, 2, 3].map(|number| (NodeId(number.into()), [10, 77, 0, number].into())),
            file,
        )
    }

    #[test]
    fn the_names_of_the_nodes_win_over_those_of_the_host() {
        let text = table("127.0.0.1 localhost # n1\n192.168.1.5\tN2\n192.168.1.6 n3 build\n")
            .text_at(NodeId(1), NodeId(1));
        assert_eq!(
            text,
            "10.77.0.1 n1\n10.77.0.2 n2\n10.77.0.3 n3\n127.0.0.1 localhost\n192.168.1.6 build\n"
        );
    }

    #[test]
    fn a_new_address_replaces_only_the_old_one() {
        let file = "10.77.0.1 n1\n10.77.0.12 n12\n";
        let text = with_address_replaced(file, [10, 77, 0, 1].into(), [10, 77, 1, 1].into());
        assert_eq!(text, "10.77.1.1 n1\n10.77.0.12 n12\n");
    }

    #[test]
    fn a_twin_resolves_the_name_of_its_original_to_itself() {
        let text = table("").text_at(NodeId(3), NodeId(1));
        assert_eq!(text, "10.77.0.2 n2\n10.77.0.3 n1 n3\n127.0.0.1 localhost\n");
    }

    #[test]
    fn the_file_is_asked_before_the_resolver_of_the_host() {
        assert_eq!(with_files_first("passwd: sss\nhosts:  files dns\n"), None);
        assert_eq!(
            with_files_first("passwd: sss\nhosts: resolve [!UNAVAIL=return] files\n").unwrap(),
            "passwd: sss\nhosts: files resolve [!UNAVAIL=return] files\n"
        );
    }
}
