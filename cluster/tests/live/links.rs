//! The promises of the packet switch and of the kernel's bridge, watched from sockets inside the hosts: every host
//! reaches every other, cuts are directed, silent, at one instant and counted, and healing leaves nothing behind.

use std::io::{Read, Write};
use std::net::{IpAddr, SocketAddr, TcpListener, TcpStream, UdpSocket};
use std::path::Path;

use cluster::control::{Connections, ControlError, Endpoint, Link, LinkRule, LinkStats, Shaping};
use cluster::hosts::{CLIENTS, CONTROL, node_address};
use cluster::network::NetworkKind::{self, Kernel, Switch};
use cluster::switch::SwitchErrors;
use stores::system::NodeId;

use crate::common::eventually;
use crate::hosts::{all_links, assert_delivered, assert_silent, network, node};
use crate::runner::Scene;

/// Each of the named scenes on both networks, and then the other scenes.
macro_rules! on_both {
    ($($name:ident),* ; $($other:expr),* $(,)?) => {
        &[$(
            Scene::inside(concat!(stringify!($name), "_switch"), |_| $name(Switch)),
            Scene::inside(concat!(stringify!($name), "_kernel"), |_| if possible() { $name(Kernel) }),
        )* $($other),*]
    };
}

/// Whether this host has what the bridge needs; says so if not. A bridge that is there and does not work fails.
fn possible() -> bool {
    match cluster::bridge::trial() {
        Ok(_) => true,
        Err(why) => {
            assert!(why.contains("to fix it"), "{why}");
            testkit::unsupported(why);
            false
        }
    }
}

pub(crate) const SCENES: &[Scene] = on_both![
    every_host_reaches_every_other,
    a_cut_is_one_way_silent_and_counted,
    cuts_add_up_and_are_healed_one_by_one,
    the_control_address_is_never_cut,
    a_connection_outlives_a_cut,
    a_bulk_transfer_arrives_intact,
    all_links_change_at_once,
    a_change_with_an_unknown_link_changes_nothing,
    networks_follow_one_another;
    Scene::inside("what_the_kernel_cannot_do_is_refused", what_the_kernel_cannot_do_is_refused),
    Scene::inside("the_bridge_can_be_tried_again", the_bridge_can_be_tried_again),
];

fn every_host_reaches_every_other(kind: NetworkKind) {
    let network = network(kind, 5);
    let mut sockets = vec![UdpSocket::bind((CLIENTS, 9000)).unwrap()];
    sockets.extend((1..=5).map(|n| network.udp(n)));
    for (i, from) in sockets.iter().enumerate() {
        for (_, to) in sockets.iter().enumerate().filter(|(j, _)| *j != i) {
            assert_delivered(from, to, 20);
        }
    }
    assert_eq!(network.links.troubles(), SwitchErrors::default());
}

fn a_cut_is_one_way_silent_and_counted(kind: NetworkKind) {
    let network = network(kind, 3);
    let a = network.udp(1);
    let b = network.udp(2);
    let c = network.udp(3);
    network.cut(&[(node(1), node(2))], LinkRule::Drop);
    network.assert_dropped(&a, &b, 50);
    assert_delivered(&b, &a, 50);
    assert_delivered(&a, &c, 50);
    assert_delivered(&c, &b, 50);
    let (rule, stats) = network.links.link(Link { from: node(1), to: node(2) });
    assert_eq!((rule, stats.passed, stats.dropped), (LinkRule::Drop, 0, 50));
    network.cut(&[(node(1), node(2))], LinkRule::Pass);
    // The very first datagram passes: nothing has to be learnt again.
    assert_delivered(&a, &b, 1);
    // A cut client link, in the direction to the client alone.
    let client = UdpSocket::bind((CLIENTS, 9000)).unwrap();
    network.cut(&[(node(1), Endpoint::Clients)], LinkRule::Drop);
    assert_delivered(&client, &a, 50);
    network.assert_dropped(&a, &client, 50);
    assert_delivered(&b, &client, 50);
}

fn the_control_address_is_never_cut(kind: NetworkKind) {
    let network = network(kind, 2);
    let control = UdpSocket::bind((CONTROL, 9000)).unwrap();
    let client = UdpSocket::bind((CLIENTS, 9000)).unwrap();
    let node_socket = network.udp(1);
    network.cut(&all_links(2), LinkRule::Drop);
    assert_delivered(&control, &node_socket, 50);
    assert_delivered(&node_socket, &control, 50);
    network.assert_dropped(&client, &node_socket, 50);
    network.assert_dropped(&node_socket, &client, 50);
}

fn a_connection_outlives_a_cut(kind: NetworkKind) {
    let network = network(kind, 2);
    let address = SocketAddr::new(IpAddr::V4(node_address(NodeId(1))), 7000);
    let listener = network.on(1, || TcpListener::bind(address));
    let mut near = network.on(2, || TcpStream::connect(address));
    let (mut far, _) = listener.accept().unwrap();
    let mut byte = [0];
    near.write_all(b"a").unwrap();
    far.read_exact(&mut byte).unwrap();
    network.cut(&all_links(2), LinkRule::Drop);
    near.write_all(b"b").unwrap();
    eventually("the segment is dropped", || network.stats(2, 1).dropped > 0);
    assert_silent(&far);
    network.cut(&all_links(2), LinkRule::Pass);
    far.read_exact(&mut byte).unwrap();
    assert_eq!(byte, *b"b");
}

fn a_bulk_transfer_arrives_intact(kind: NetworkKind) {
    const BYTES: usize = 4 << 20;
    let network = network(kind, 2);
    let address = SocketAddr::new(IpAddr::V4(node_address(NodeId(1))), 7000);
    let listener = network.on(1, || TcpListener::bind(address));
    let sent: Vec<u8> = (0..BYTES as u32).map(|i| (i.wrapping_mul(2_654_435_761) >> 24) as u8).collect();
    let received = std::thread::scope(|scope| {
        let receiver = scope.spawn(|| {
            let (mut stream, _) = listener.accept().unwrap();
            let mut received = Vec::with_capacity(BYTES);
            stream.read_to_end(&mut received).unwrap();
            received
        });
        let mut stream = network.on(2, || TcpStream::connect(address));
        stream.write_all(&sent).unwrap();
        drop(stream);
        receiver.join().unwrap()
    });
    assert!(received == sent, "the bytes that arrived are not those that were sent");
    let (_, stats) = network.links.link(Link { from: node(2), to: node(1) });
    // Frames larger than the MTU crossed in one piece, or there would be at least this many.
    assert!(stats.passed < (BYTES / 1448) as u64, "{stats:?}");
    // Frames of exactly the MTU, which no offload touches.
    let a = network.udp(1);
    let b = network.udp(2);
    a.send_to(&[7; 1472], b.local_addr().unwrap()).unwrap();
    let mut buffer = [0; 2000];
    assert_eq!(b.recv(&mut buffer).unwrap(), 1472);
    assert!(buffer[..1472].iter().all(|byte| *byte == 7));
}

fn all_links_change_at_once(kind: NetworkKind) {
    let network = network(kind, 5);
    let links = all_links(5);
    // Traffic in the background, so that the lock is contended as in a run.
    let a = network.udp(1);
    let b = network.udp(2);
    let target = b.local_addr().unwrap();
    std::thread::scope(|scope| {
        let changes = scope.spawn(|| {
            for rule in [LinkRule::Drop, LinkRule::Pass].repeat(5) {
                network.cut(&links, rule);
                assert!(links.iter().all(|(from, to)| network.link(*from, *to).0 == rule));
            }
        });
        while !changes.is_finished() {
            let _ = a.send_to(&[0; 100], target);
        }
    });
    // Nothing that an older rule let through arrives after the change: what is there now is all there will be.
    network.cut(&links, LinkRule::Drop);
    let before = network.links.link(Link { from: node(1), to: node(2) }).1.passed;
    network.assert_dropped(&a, &network.udp_on(2, 9001), 50);
    assert_eq!(network.links.link(Link { from: node(1), to: node(2) }).1.passed, before);
}

fn networks_follow_one_another(kind: NetworkKind) {
    for _ in 0..2 {
        let network = network(kind, 5);
        let a = network.udp(1);
        let b = network.udp(5);
        assert_delivered(&a, &b, 5);
    }
    for nodes in [0, 255] {
        assert!(cluster::network::Network::build(kind, nodes, 1).is_err());
    }
}

/// Healing one cut leaves the other cuts in place. At the end all cuts are gone.
fn cuts_add_up_and_are_healed_one_by_one(kind: NetworkKind) {
    let network = network(kind, 3);
    let a = network.udp(1);
    let b = network.udp(2);
    let c = network.udp(3);
    network.cut(&[(node(1), node(2)), (node(2), node(1))], LinkRule::Drop);
    network.cut(&[(node(1), node(3))], LinkRule::Drop);
    // Cutting what is cut, and healing what is whole, changes nothing.
    network.cut(&[(node(1), node(3))], LinkRule::Drop);
    network.cut(&[(node(2), node(3))], LinkRule::Pass);
    network.assert_dropped(&a, &b, 5);
    network.assert_dropped(&b, &a, 5);
    network.assert_dropped(&a, &c, 5);
    assert_delivered(&b, &c, 5);
    assert_delivered(&c, &a, 5);
    assert_delivered(&c, &b, 5);
    // One change may cut and heal.
    let mixed = [
        (Link { from: node(1), to: node(2) }, LinkRule::Pass),
        (Link { from: node(3), to: node(1) }, LinkRule::Drop),
    ];
    network.links.set_links(&mixed).expect("rules");
    assert_delivered(&a, &b, 5);
    network.assert_dropped(&b, &a, 5);
    network.assert_dropped(&a, &c, 5);
    network.assert_dropped(&c, &a, 5);
    network.cut(&all_links(3), LinkRule::Pass);
    for (from, to) in [(&a, &b), (&b, &a), (&a, &c), (&c, &a), (&b, &c), (&c, &b)] {
        assert_delivered(from, to, 5);
    }
    for (from, to) in all_links(3) {
        assert_eq!(network.link(from, to).0, LinkRule::Pass, "{from:?} to {to:?}");
    }
    // No frame was counted twice or forgotten.
    let counted = |from, to| network.stats(from, to);
    let seen = |passed, dropped| LinkStats { passed, dropped, ..LinkStats::default() };
    assert_eq!(counted(1, 2), seen(10, 5));
    assert_eq!(counted(2, 1), seen(5, 10));
    assert_eq!(counted(1, 3), seen(5, 10));
    assert_eq!(counted(3, 1), seen(10, 5));
    assert_eq!((counted(2, 3), counted(3, 2)), (seen(10, 0), seen(10, 0)));
}

fn a_change_with_an_unknown_link_changes_nothing(kind: NetworkKind) {
    let network = network(kind, 2);
    let good = Link { from: node(1), to: node(2) };
    for bad in [
        Link { from: node(1), to: node(3) },
        Link { from: node(1), to: node(1) },
        Link { from: node(0), to: node(1) },
    ] {
        let result = network.links.set_links(&[(good, LinkRule::Drop), (bad, LinkRule::Drop)]);
        assert!(matches!(result, Err(ControlError::Unsupported(_))), "{bad:?}: {result:?}");
        assert_eq!(network.links.link(good).0, LinkRule::Pass);
        assert_eq!(network.links.link(bad), (LinkRule::Pass, LinkStats::default()));
    }
    assert_delivered(&network.udp(1), &network.udp(2), 5);
}

/// A rule that it cannot keep is refused as a whole, and nobody takes a cut for link shaping.
fn what_the_kernel_cannot_do_is_refused(_: &Path) {
    if !possible() {
        return;
    }
    let network = network(Kernel, 2);
    let [there, back] = [(1, 2), (2, 1)].map(|(from, to)| Link { from: node(from), to: node(to) });
    let shapings = [
        Shaping { delay_us: 1000, ..Shaping::default() },
        Shaping { loss_ppm: 1_000_000, ..Shaping::default() },
        Shaping { connections: Connections::Reset, ..Shaping::default() },
    ];
    for shaping in shapings {
        let result = network.links.set_links(&[(back, LinkRule::Drop), (there, LinkRule::Shape(shaping))]);
        let Err(ControlError::Unsupported(why)) = result else { panic!("{shaping:?}: {result:?}") };
        assert!(why.contains("network: switch"), "{why}");
        assert_eq!([there, back].map(|link| network.links.link(link).0), [LinkRule::Pass; 2]);
    }
}

fn the_bridge_can_be_tried_again(_: &Path) {
    if !possible() {
        return;
    }
    // Nothing of the first trial is in the way of the second.
    cluster::bridge::trial().unwrap_or_else(|why| panic!("{why}"));
}
