//! The open sockets and files of a node: the addresses at which they listen, and files that they write.
//!
//! For people who describe a store: a server that listens on a wrong address, or keeps its data in a directory that all nodes
//! share, looks like one that loses data. Reference: proc(5), `/proc/PID/net/tcp` and `/proc/PID/fdinfo`.

use std::fs;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// A socket that listens, in `/proc/net/tcp`.
const LISTEN: &str = "0A";

/// The listening addresses on the host of a process.
pub(crate) fn listens(process: i32) -> Vec<SocketAddr> {
    let mut found = Vec::new();
    for table in ["tcp", "tcp6"] {
        let lines = fs::read_to_string(format!("/proc/{process}/net/{table}")).unwrap_or_default();
        found.extend(lines.lines().skip(1).filter_map(listening));
    }
    found.sort_unstable();
    found.dedup();
    found
}

/// The address of a line, if its socket listens.
fn listening(line: &str) -> Option<SocketAddr> {
    let mut fields = line.split_whitespace();
    let (address, port) = fields.nth(1)?.split_once(':')?;
    if fields.nth(1)? != LISTEN {
        return None;
    }
    let port = u16::from_str_radix(port, 16).ok()?;
    // Words of 32 bits in the order of this machine.
    let words: Vec<u8> = (0..address.len() / 8)
        .filter_map(|word| u32::from_str_radix(&address[word * 8..word * 8 + 8], 16).ok())
        .flat_map(u32::to_ne_bytes)
        .collect();
    let address: IpAddr = match words.len() {
        4 => Ipv4Addr::from(<[u8; 4]>::try_from(words).ok()?).into(),
        _ => Ipv6Addr::from(<[u8; 16]>::try_from(words).ok()?).into(),
    };
    Some(SocketAddr::new(address, port))
}

/// The regular files outside of a directory that a process has open for writing.
pub(crate) fn writes_outside(process: i32, directory: &Path) -> Vec<PathBuf> {
    let Ok(open) = fs::read_dir(format!("/proc/{process}/fd")) else { return Vec::new() };
    let written = open.flatten().filter_map(|entry| {
        let number = entry.file_name().into_string().ok()?;
        let info = fs::read_to_string(format!("/proc/{process}/fdinfo/{number}")).ok()?;
        let flags = info.lines().find_map(|line| line.strip_prefix("flags:"))?;
        let flags = i32::from_str_radix(flags.trim(), 8).ok()?;
        let path = fs::read_link(entry.path()).ok()?;
        let writes = flags & libc::O_ACCMODE != libc::O_RDONLY;
        // A process in a container has other files under the same paths, and no other node sees those.
        let opened = fs::metadata(entry.path()).ok()?;
        let at_path = fs::metadata(&path).ok()?;
        let is_shared = opened.is_file() && opened.dev() == at_path.dev() && opened.ino() == at_path.ino();
        (writes && is_shared && !path.starts_with(directory)).then_some(path)
    });
    let mut written: Vec<PathBuf> = written.collect();
    written.sort();
    written.dedup();
    written
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_listening_socket_is_found() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let own = std::process::id() as i32;
        assert!(listens(own).contains(&listener.local_addr().unwrap()));
    }

    #[test]
    fn files_elsewhere_are_found() {
        let here = tempfile::tempdir().unwrap();
        let elsewhere = tempfile::tempdir().unwrap();
        let path = elsewhere.path().canonicalize().unwrap().join("journal");
        let _open = fs::File::create(&path).unwrap();
        let _mine = fs::File::create(here.path().join("journal")).unwrap();
        let found = writes_outside(std::process::id() as i32, &here.path().canonicalize().unwrap());
        assert!(found.contains(&path), "{found:?}");
        assert!(!found.iter().any(|path| path.starts_with(here.path())), "{found:?}");
    }
}
