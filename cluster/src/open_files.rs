//! The addresses at which a node listens.
//!
//! Reference: proc(5), `/proc/PID/net/tcp`.

use std::fs;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

/// A socket that listens, in `/proc/net/tcp`.
const LISTEN: &str = "0A";

/// The listening addresses on the host of a process.
pub(crate) fn listens(process: i32) -> Vec<SocketAddr> {
    let process = crate::procfs::live_thread(process);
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_listening_socket_is_found() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let own = std::process::id() as i32;
        assert!(listens(own).contains(&listener.local_addr().unwrap()));
    }
}
