//! A network of hosts without nodes, and sockets inside the hosts.

use std::io::ErrorKind;
use std::net::{TcpStream, UdpSocket};
use std::sync::atomic::{AtomicU64, Ordering};

use cluster::control::{Endpoint, Link, LinkRule, LinkStats};
use cluster::hosts::{CLIENTS, Hosts, node_address};
use cluster::network::{self, NetworkKind};
use stores::system::NodeId;

use crate::common::{TIMEOUT, eventually};

/// Hosts that are connected.
pub(crate) struct Network {
    // The network goes before its hosts.
    pub(crate) links: network::Network,
    pub(crate) hosts: Hosts,
}

/// A network of this kind with `nodes` hosts.
pub(crate) fn network(kind: NetworkKind, nodes: u16) -> Network {
    let (hosts, links) =
        network::Network::build(kind, nodes, 1).unwrap_or_else(|error| panic!("{kind:?}: {error}"));
    Network { links, hosts }
}

impl Network {
    /// A UDP socket on a node's host.
    pub(crate) fn udp(&self, node: u16) -> UdpSocket {
        self.udp_on(node, 9000)
    }

    /// A UDP socket on this port of a node's host.
    pub(crate) fn udp_on(&self, node: u16, port: u16) -> UdpSocket {
        let address = node_address(NodeId(node));
        let socket = self.on(node, || UdpSocket::bind((address, port)));
        socket.set_read_timeout(Some(TIMEOUT)).expect("a timeout");
        socket
    }

    /// Does this on a node's host.
    pub(crate) fn on<T: Send>(&self, node: u16, work: impl FnOnce() -> std::io::Result<T> + Send) -> T {
        self.hosts.node(NodeId(node)).expect("a host").run(work).expect("done on the host")
    }

    /// Gives these links this rule.
    pub(crate) fn cut(&self, links: &[(Endpoint, Endpoint)], rule: LinkRule) {
        let rules: Vec<_> = links.iter().map(|(from, to)| (Link { from: *from, to: *to }, rule)).collect();
        self.links.set_links(&rules).expect("rules");
    }

    /// The rule and the counters of a link.
    pub(crate) fn link(&self, from: Endpoint, to: Endpoint) -> (LinkRule, LinkStats) {
        self.links.link(Link { from, to })
    }

    /// The counters of a link between nodes.
    pub(crate) fn stats(&self, from: u16, to: u16) -> LinkStats {
        self.link(node(from), node(to)).1
    }

    /// Sends datagrams, and waits until their link has counted them as dropped. None of them may have arrived.
    #[track_caller]
    pub(crate) fn assert_dropped(&self, from: &UdpSocket, to: &UdpSocket, count: u64) {
        let dropped = || self.link(self.endpoint(from), self.endpoint(to)).1.dropped;
        let before = dropped();
        send(from, to, count);
        eventually("the link drops the datagrams", || dropped() >= before + count);
        assert_no_datagram(to);
    }

    fn endpoint(&self, socket: &UdpSocket) -> Endpoint {
        let address = socket.local_addr().expect("an address").ip();
        if address == CLIENTS {
            return Endpoint::Clients;
        }
        let members = self.hosts.members();
        Endpoint::Node(members.iter().find(|member| member.1 == address).expect("a node").0)
    }
}

/// A node's end of a link.
pub(crate) fn node(n: u16) -> Endpoint {
    Endpoint::Node(NodeId(n))
}

/// Every directed link.
pub(crate) fn all_links(nodes: u16) -> Vec<(Endpoint, Endpoint)> {
    let ends: Vec<Endpoint> = std::iter::once(Endpoint::Clients).chain((1..=nodes).map(node)).collect();
    let pairs = ends.iter().flat_map(|a| ends.iter().map(move |b| (*a, *b)));
    pairs.filter(|(a, b)| a != b).collect()
}

/// Sends datagrams, and returns their numbers. No number is used twice, so a stray datagram fails the next check of its receiver.
pub(crate) fn send(from: &UdpSocket, to: &UdpSocket, count: u64) -> Vec<u64> {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    let first = NEXT.fetch_add(count, Ordering::Relaxed);
    let numbers = Vec::from_iter(first..first + count);
    for number in &numbers {
        from.send_to(&number.to_le_bytes(), to.local_addr().expect("an address")).expect("sent");
    }
    numbers
}

/// Waits for this many datagrams of [`send`], and returns their numbers in the order of arrival.
pub(crate) fn receive(socket: &UdpSocket, count: u64) -> Vec<u64> {
    socket.set_read_timeout(Some(TIMEOUT)).expect("a timeout");
    let next = |_| {
        let mut number = [0; 8];
        socket.recv(&mut number).expect("a datagram arrives");
        u64::from_le_bytes(number)
    };
    (0..count).map(next).collect()
}

/// Sends datagrams, and waits until exactly these have arrived.
#[track_caller]
pub(crate) fn assert_delivered(from: &UdpSocket, to: &UdpSocket, count: u64) {
    let sent = send(from, to, count);
    let mut received = receive(to, count);
    received.sort_unstable();
    assert_eq!(received, sent);
}

#[track_caller]
pub(crate) fn assert_no_datagram(socket: &UdpSocket) {
    socket.set_nonblocking(true).unwrap();
    assert_eq!(socket.peek(&mut [0]).map_err(|error| error.kind()), Err(ErrorKind::WouldBlock));
    socket.set_nonblocking(false).unwrap();
}

/// Fails if data, a close or a reset has arrived.
#[track_caller]
pub(crate) fn assert_silent(stream: &TcpStream) {
    stream.set_nonblocking(true).unwrap();
    assert_eq!(stream.peek(&mut [0]).map_err(|error| error.kind()), Err(ErrorKind::WouldBlock));
    stream.set_nonblocking(false).unwrap();
}
