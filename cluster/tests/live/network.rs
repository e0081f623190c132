//! Tests the effects of the switch on frames, observed from sockets inside the hosts. Cut links are tested in `links.rs`.

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::Path;
use std::time::{Duration, Instant};

use cluster::control::{Connections, Link, LinkRule, LinkStats, Shaping};
use cluster::hosts::node_address;
use cluster::network::NetworkKind::Switch;
use nix::sched::{CpuSet, sched_getcpu, sched_setaffinity};
use nix::unistd::Pid;
use stores::system::NodeId;

use crate::common::eventually;
use crate::hosts::{
    Network, assert_delivered, assert_no_datagram, assert_silent, network, node, receive, send,
};
use crate::runner::Scene;

pub(crate) const SCENES: &[Scene] = &[
    Scene::inside("a_late_line_is_late_and_keeps_order", a_late_line_is_late),
    Scene::inside("shares_of_frames_are_touched", shares_of_frames_are_touched),
    Scene::inside("a_slow_line_carries_what_it_says", a_slow_line_carries_what_it_says),
    Scene::inside("healing_delivers_what_waits", healing_delivers_what_waits),
    Scene::inside("old_connections_are_reset_and_new_ones_pass", connections_are_reset),
    Scene::inside("old_connections_stall_and_new_ones_pass", connections_stall),
    Scene::inside("held_data_outlives_its_sender_and_the_way_back_stays_open", held_data_arrives_late),
    Scene::inside("what_became_of_frames_is_captured", captured),
    Scene::inside("the_shortest_cut_drops_its_frames", shortest_cut),
    Scene::inside("a_link_loses_nothing_while_it_changes_its_way", ways_change),
    Scene::inside("healthy_and_cut_links_take_the_shortcut", shortcut_is_taken),
    Scene::inside("the_switch_works_without_the_shortcut", without_the_shortcut),
];

/// Keeps this thread and its future threads on one core. The kernel queues frames for each core, so it then keeps their order.
fn stay_on_one_core() {
    let mut cores = CpuSet::new();
    cores.set(sched_getcpu().unwrap()).unwrap();
    sched_setaffinity(Pid::from_raw(0), &cores).unwrap();
}

/// A line with any delay goes through the switch's thread, and a healed one through the kernel.
fn ways_change(_: &Path) {
    let network = network(Switch, 2);
    let a = network.udp(1);
    let b = network.udp(2);
    let mut frames = 0;
    std::thread::scope(|scope| {
        let changes = scope.spawn(|| {
            for rule in
                [LinkRule::Shape(Shaping { delay_us: 1, ..Shaping::default() }), LinkRule::Pass].repeat(25)
            {
                network.cut(&[(node(1), node(2))], rule);
                let before = network.stats(1, 2).passed;
                eventually("frames pass", || network.stats(1, 2).passed > before);
            }
        });
        while !changes.is_finished() {
            assert_delivered(&a, &b, 1);
            frames += 1;
        }
    });
    assert_eq!(network.stats(1, 2).passed, frames);
}

fn shortcut_is_taken(_: &Path) {
    let network = network(Switch, 2);
    let cluster::network::Network::Switch(switch) = &network.links else { panic!("no switch") };
    let on_shortcut = || switch.frames_on_shortcut(Link { from: node(1), to: node(2) }).map(Result::unwrap);
    let a = network.udp(1);
    let b = network.udp(2);
    let is_taken_under = |rule| {
        network.cut(&[(node(1), node(2))], rule);
        let before = on_shortcut();
        a.send_to(&[0], b.local_addr().unwrap()).unwrap();
        b.recv(&mut [0]).expect("the frame arrives");
        on_shortcut() > before
    };
    // Older kernels need a moment until a new interface can take frames.
    eventually("the shortcut is taken", || is_taken_under(LinkRule::Pass) || on_shortcut().is_none());
    if on_shortcut().is_none() {
        assert!(!kernel_can_forward(), "this kernel has nft_fwd_netdev, and it refused our filter");
        return testkit::unsupported("the shortcut (this kernel has no nft_fwd_netdev)");
    }
    assert!(!is_taken_under(LinkRule::Shape(Shaping { delay_us: 1, ..Shaping::default() })));
    assert!(is_taken_under(LinkRule::Pass));

    network.cut(&[(node(1), node(2))], LinkRule::Drop);
    network.assert_dropped(&a, &b, 5);
    assert_delivered(&b, &a, 5);
    let by_kernel =
        || switch.frames_dropped_on_shortcut(Link { from: node(1), to: node(2) }).unwrap().unwrap();
    eventually("the kernel drops the frames", || by_kernel() == 5);
    assert_eq!(network.stats(1, 2).dropped, 5);
    // The kernel stops dropping also where the thread takes the link over.
    assert!(!is_taken_under(LinkRule::Shape(Shaping { delay_us: 1, ..Shaping::default() })));
    assert_eq!(by_kernel(), 5);
}

/// Whether the kernel says that it has the module of the shortcut, loaded or built in.
fn kernel_can_forward() -> bool {
    let config = std::process::Command::new("zgrep")
        .args(["-qx", "CONFIG_NFT_FWD_NETDEV=y", "/proc/config.gz"])
        .output();
    Path::new("/sys/module/nft_fwd_netdev").exists() || config.is_ok_and(|output| output.status.success())
}

fn shortest_cut(_: &Path) {
    stay_on_one_core();
    let network = network(Switch, 2);
    let a = network.udp(1);
    let b = network.udp(2);
    for _ in 0..20 {
        network.cut(&[(node(1), node(2))], LinkRule::Drop);
        send(&a, &b, 1);
        // This datagram queues behind the first. So the first has reached the switch, which may not have read it yet.
        assert_delivered(&a, &a, 1);
        network.cut(&[(node(1), node(2))], LinkRule::Pass);
    }
    assert_eq!(network.stats(1, 2).dropped, 20);
}

fn without_the_shortcut(_: &Path) {
    let (hosts, ports) = cluster::hosts::Hosts::build(2).unwrap();
    let links = cluster::network::Network::Switch(cluster::switch::Switch::start(ports, 1).unwrap());
    let network = Network { links, hosts };
    let a = network.udp(1);
    let b = network.udp(2);
    network.cut(&[(node(1), node(2))], LinkRule::Drop);
    network.assert_dropped(&a, &b, 5);
    assert_delivered(&b, &a, 5);
    network.cut(&[(node(1), node(2))], LinkRule::Pass);
    connection(&network, &listener(&network));
}

/// A TCP connection from n1 to n2, which says one byte each way first.
fn connection(network: &Network, listener: &TcpListener) -> (TcpStream, TcpStream) {
    let to = listener.local_addr().unwrap();
    let mut near = network.on(1, || TcpStream::connect(to));
    let (mut far, _) = listener.accept().unwrap();
    near.write_all(&[1]).unwrap();
    far.read_exact(&mut [0]).unwrap();
    far.write_all(&[1]).unwrap();
    near.read_exact(&mut [0]).unwrap();
    (near, far)
}

fn listener(network: &Network) -> TcpListener {
    let to = SocketAddr::from((node_address(NodeId(2)), 8000));
    network.on(2, || TcpListener::bind(to))
}

fn only_old(connections: Connections) -> LinkRule {
    LinkRule::Shape(Shaping { connections, ..Shaping::default() })
}

/// Reads the capture as any program would that knows pcapng: the packets with their interface's name and their comment.
fn packets(file: &[u8]) -> Vec<(String, String, Vec<u8>)> {
    let number = |at: usize| u32::from_ne_bytes(file[at..at + 4].try_into().unwrap()) as usize;
    let text = |from: usize, code: u8, end: usize| {
        let mut at = from;
        while at + 4 <= end {
            let length = usize::from(file[at + 2]) + 256 * usize::from(file[at + 3]);
            if file[at] == code {
                return String::from_utf8(file[at + 4..at + 4 + length].to_vec()).unwrap();
            }
            at += 4 + length.next_multiple_of(4);
        }
        String::new()
    };
    let mut names = Vec::new();
    let mut packets = Vec::new();
    let mut at = 0;
    while at < file.len() {
        let end = at + number(at + 4);
        match number(at) {
            1 => names.push(text(at + 16, 2, end - 4)),
            6 => {
                let length = number(at + 20);
                let comment = text(at + 28 + length.next_multiple_of(4), 1, end - 4);
                let bytes = file[at + 28..at + 28 + length].to_vec();
                packets.push((names[number(at + 8)].clone(), comment, bytes));
            }
            _ => {}
        }
        at = end;
    }
    assert_eq!(at, file.len());
    packets
}

fn captured(directory: &Path) {
    let network = network(Switch, 2);
    let file = directory.join("network.pcapng");
    network.links.capture(&file).unwrap();
    let one = network.udp(1);
    let two = network.udp(2);
    let to = two.local_addr().unwrap();
    let link = [(node(1), node(2))];
    one.send_to(b"passes", to).unwrap();
    two.recv(&mut [0; 64]).unwrap();
    network.cut(&link, LinkRule::Drop);
    let before = network.stats(1, 2).dropped;
    one.send_to(b"vanishes", to).unwrap();
    eventually("it vanished", || network.stats(1, 2).dropped > before);
    network.cut(&link, LinkRule::Shape(Shaping { delay_us: 600_000_000, ..Shaping::default() }));
    let before = network.stats(1, 2).delayed;
    one.send_to(b"comes late", to).unwrap();
    eventually("it waits", || network.stats(1, 2).delayed > before);
    network.cut(&link, LinkRule::Pass);
    two.recv(&mut [0; 64]).unwrap();
    network.links.flush_capture().unwrap();
    let packets = packets(&std::fs::read(&file).unwrap());
    let seen = packets.iter().map(|(link, comment, bytes)| {
        let payload = String::from_utf8_lossy(&bytes[42..]).into_owned();
        (link.as_str(), comment.as_str(), payload)
    });
    let late = "late: the link held it back";
    let expected = [("", "passes"), ("lost: the link drops it", "vanishes"), (late, "comes late")];
    let expected: Vec<_> =
        expected.into_iter().map(|(comment, payload)| ("n1 -> n2", comment, payload.to_owned())).collect();
    assert_eq!(seen.collect::<Vec<_>>(), expected);
}

const BOTH_WAYS: [(u16, u16); 2] = [(1, 2), (2, 1)];

fn held_data_arrives_late(_: &Path) {
    let network = network(Switch, 2);
    let listener = listener(&network);
    let (mut near, mut far) = connection(&network, &listener);
    let link = [(node(1), node(2))];
    let holding = Shaping { holds: true, ..Shaping::default() };
    network.cut(&link, LinkRule::Shape(holding));
    // This is more than a sender may have unacknowledged at first.
    let mut back = vec![7; 60_000];
    far.write_all(&back).unwrap();
    near.read_exact(&mut back).unwrap();

    near.write_all(b"stale").unwrap();
    drop(near);
    eventually("the data and the close are held", || network.stats(1, 2).held >= 2);
    network.cut(&link, LinkRule::Shape(Shaping { delay_us: 1, ..holding }));
    // Another fault on the link releases nothing.
    assert_silent(&far);

    network.cut(&link, LinkRule::Pass);
    let mut late = String::new();
    far.read_to_string(&mut late).unwrap();
    assert_eq!(late, "stale");
}

fn connections_are_reset(_: &Path) {
    let network = network(Switch, 2);
    let listener = listener(&network);
    let (mut near, mut far) = connection(&network, &listener);
    let links = BOTH_WAYS.map(|(from, to)| (node(from), node(to)));
    network.cut(&links, only_old(Connections::Reset));
    // Nobody is notified before a segment is sent. That may be a delayed acknowledgement, so the write can already fail.
    let at_sender = near.write_all(&[2]).and_then(|()| near.read_exact(&mut [0]));
    for result in [at_sender, far.read_exact(&mut [0])] {
        assert_eq!(result.expect_err("it is reset").kind(), std::io::ErrorKind::ConnectionReset);
    }
    let stats = network.stats(1, 2);
    // An acknowledgement that was delayed may have been answered as well.
    assert!(stats.reset >= 1 && stats.dropped >= stats.reset, "{stats:?}");
    // A new one is left alone.
    connection(&network, &listener);
}

fn connections_stall(_: &Path) {
    let network = network(Switch, 2);
    let listener = listener(&network);
    let (mut near, mut far) = connection(&network, &listener);
    let links = BOTH_WAYS.map(|(from, to)| (node(from), node(to)));
    network.cut(&links, only_old(Connections::Stall));
    near.write_all(&[2]).unwrap();
    eventually("the segment is dropped", || network.stats(1, 2).dropped > 0);
    connection(&network, &listener);
    assert_silent(&far);
    let stats = network.stats(1, 2);
    assert!(stats.dropped >= 1 && stats.reset == 0, "{stats:?}");
    network.cut(&links, LinkRule::Pass);
    far.read_exact(&mut [0]).expect("TCP sends it again");
}

fn a_late_line_is_late(_: &Path) {
    stay_on_one_core();
    let network = network(Switch, 2);
    let a = network.udp(1);
    let b = network.udp(2);
    let late = Shaping { delay_us: 30_000, jitter_us: 10_000, ..Shaping::default() };
    network.cut(&[(node(1), node(2))], LinkRule::Shape(late));
    let sent = Vec::from_iter((0..100).map(|_| (Instant::now(), send(&a, &b, 1))));
    for (at, number) in sent {
        assert_eq!(receive(&b, 1), number, "frames keep their order");
        assert!(at.elapsed() >= Duration::from_millis(20), "{:?}", at.elapsed());
    }
    assert_eq!(network.stats(1, 2).delayed, 100);
    assert_delivered(&b, &a, 20);
    assert_eq!(network.stats(2, 1).delayed, 0);
}

fn shares_of_frames_are_touched(_: &Path) {
    stay_on_one_core();
    let network = network(Switch, 2);
    let a = network.udp(1);
    let b = network.udp(2);
    let bad = Shaping {
        loss_ppm: 200_000,
        duplicate_ppm: 200_000,
        reorder_ppm: 100_000,
        corrupt_ppm: 100_000,
        ..Shaping::default()
    };
    network.cut(&[(node(1), node(2))], LinkRule::Shape(bad));
    let mut received = Vec::new();
    // The buffer of the receiver has room for a batch.
    for batch in 0..20u32 {
        let end = 50 * (batch + 1);
        for number in 50 * batch..end {
            a.send_to(&number.to_be_bytes().repeat(2), b.local_addr().unwrap()).unwrap();
        }
        let judged = |stats: LinkStats| stats.passed + stats.dropped;
        eventually("the batch has reached the switch", || judged(network.stats(1, 2)) == u64::from(end));
        let stats = network.stats(1, 2);
        received.extend(receive(&b, stats.passed + stats.duplicated - received.len() as u64));
    }
    assert_no_datagram(&b);
    let stats = network.stats(1, 2);
    // Five standard deviations of 1000 draws.
    let near = |found: u64, expected: f64| {
        let spread = 5.0 * (expected * (1.0 - expected / 1000.0)).sqrt();
        assert!((found as f64 - expected).abs() <= spread, "{found}, not {expected}: {stats:?}");
    };
    near(stats.dropped, 200.0);
    near(stats.duplicated, 160.0);
    near(stats.reordered, 80.0);
    near(stats.corrupted, 80.0);
    let datagrams = received.into_iter().map(u64::to_le_bytes);
    let (intact, mut damaged): (Vec<_>, Vec<_>) = datagrams.partition(|bytes| bytes[..4] == bytes[4..]);
    damaged.sort_unstable();
    damaged.dedup();
    assert_eq!(damaged.len() as u64, stats.corrupted);
    assert!(!intact.is_sorted(), "some were overtaken");
}

fn a_slow_line_carries_what_it_says(_: &Path) {
    let network = network(Switch, 2);
    let slow = Shaping { rate_kbit: 8_000, ..Shaping::default() };
    network.cut(&[(node(1), node(2))], LinkRule::Shape(slow));
    let address = SocketAddr::from((node_address(NodeId(2)), 9100));
    let listener =
        network.hosts.node(NodeId(2)).unwrap().run(|| TcpListener::bind(address)).expect("a listener");
    let mut sender =
        network.hosts.node(NodeId(1)).unwrap().run(|| TcpStream::connect(address)).expect("connected");
    let (mut receiver, _) = listener.accept().expect("accepted");
    const BYTES: usize = 300_000;
    let begun = Instant::now();
    let writer = std::thread::spawn(move || sender.write_all(&vec![7; BYTES]));
    let mut all = vec![0; BYTES];
    receiver.read_exact(&mut all).expect("all of it arrives");
    writer.join().expect("no panic").expect("written");
    let took = begun.elapsed();
    assert!(took >= Duration::from_millis(300), "2.4 Mbit at 8 Mbit/s took {took:?}");
}

fn healing_delivers_what_waits(_: &Path) {
    stay_on_one_core();
    let network = network(Switch, 2);
    let a = network.udp(1);
    let b = network.udp(2);
    let link = [(node(1), node(2))];
    network.cut(&link, LinkRule::Shape(Shaping { delay_us: 600_000_000, ..Shaping::default() }));
    let sent = send(&a, &b, 5);
    eventually("they wait", || network.stats(1, 2).delayed == 5);
    assert_no_datagram(&b);
    assert_eq!(network.stats(1, 2), LinkStats { passed: 5, delayed: 5, ..LinkStats::default() });
    network.cut(&link, LinkRule::Pass);
    assert_eq!(receive(&b, 5), sent);
    network.cut(&link, LinkRule::Shape(Shaping { delay_us: 600_000_000, ..Shaping::default() }));
    send(&a, &b, 5);
    eventually("they wait", || network.stats(1, 2).delayed == 10);
    network.cut(&link, LinkRule::Drop);
    network.cut(&link, LinkRule::Pass);
    // Those that waited when the line was cut are gone.
    assert_delivered(&a, &b, 3);
    assert_eq!(network.stats(1, 2).dropped, 5);
}
