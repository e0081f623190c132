//! Messages between real sockets on the loopback interface.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::os::fd::{AsRawFd, BorrowedFd};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use super::*;
use crate::raft::message::Heartbeat;

/// Longer than anything here takes; reached only by a failure.
const TIMEOUT: Duration = Duration::from_secs(20);

fn heartbeat(round: u64) -> Message {
    Message::Heartbeat(Heartbeat { term: 1, commit: 0, round })
}

fn listener() -> (TcpListener, SocketAddr) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    (listener, address)
}

/// Peers in a thread of their own, until they are dropped.
struct Running {
    peers: Peers,
    runtime: tokio::runtime::Handle,
    stop: Arc<Notify>,
    thread: Option<JoinHandle<()>>,
}

impl Running {
    fn outbox(&self) -> Outbox {
        self.peers.outbox()
    }

    /// A configuration says where a node is.
    fn know(&self, node: u16, address: SocketAddr) {
        let _entered = self.runtime.enter();
        self.outbox().know(NodeId(node), address);
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.stop.notify_one();
        self.thread.take().unwrap().join().unwrap();
    }
}

fn start(id: u16, listener: TcpListener, other: (u16, SocketAddr)) -> (Running, Receiver<(NodeId, Message)>) {
    let (sender, received) = channel();
    let deliver = Arc::new(move |from, message| sender.send((from, message)).is_ok());
    let others = [(NodeId(other.0), other.1)].into();
    let config = PeersConfig {
        id: NodeId(id),
        at: listener.local_addr().unwrap(),
        cluster: "c".into(),
        others,
        queue_limit: QueueLimit::Bounded,
        incarnation: Incarnation { boot: 1, ..Incarnation::default() },
        known_peers: KnownPeers::default(),
        rules: Rules::default(),
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let entered = runtime.enter();
    let peers = Peers::spawn(config, listener, deliver).unwrap();
    drop(entered);
    let stop = Arc::new(Notify::new());
    let stopped = stop.clone();
    let handle = runtime.handle().clone();
    let thread = std::thread::spawn(move || runtime.block_on(stopped.notified()));
    (Running { peers, runtime: handle, stop, thread: Some(thread) }, received)
}

/// Sends numbered messages until one arrives, and returns its number.
fn send_until_received(from: &Running, to: u16, received: &Receiver<(NodeId, Message)>) -> u64 {
    let began = Instant::now();
    for round in 1.. {
        from.outbox().send(NodeId(to), heartbeat(round));
        match received.recv_timeout(Duration::from_millis(20)) {
            Ok((_, Message::Heartbeat(heartbeat))) => return heartbeat.round,
            Ok(other) => panic!("{other:?}"),
            Err(RecvTimeoutError::Timeout) => assert!(began.elapsed() < TIMEOUT, "nothing arrives"),
            Err(RecvTimeoutError::Disconnected) => panic!("the receiver has ended"),
        }
    }
    unreachable!("the numbers do not end")
}

#[test]
fn messages_go_both_ways_in_order() {
    let (a_listener, a_address) = listener();
    let (b_listener, b_address) = listener();
    let (a, at_a) = start(1, a_listener, (2, b_address));
    let (b, at_b) = start(2, b_listener, (1, a_address));
    send_until_received(&a, 2, &at_b);
    send_until_received(&b, 1, &at_a);
    for round in 1000..2000 {
        a.outbox().send(NodeId(2), heartbeat(round));
    }
    let rounds = std::iter::from_fn(|| match at_b.recv_timeout(TIMEOUT) {
        Ok((NodeId(1), Message::Heartbeat(heartbeat))) => Some(heartbeat.round),
        other => panic!("{other:?}"),
    });
    let ours: Vec<u64> = rounds.skip_while(|&round| round < 1000).take(1000).collect();
    assert!(ours.into_iter().eq(1000..2000));
    a.outbox().send(NodeId(9), heartbeat(1));
}

#[test]
fn a_restarted_peer_is_found_again() {
    let (a_listener, a_address) = listener();
    let (b_listener, b_address) = listener();
    let (a, _at_a) = start(1, a_listener, (2, b_address));
    // The copy keeps other tests from taking the port.
    let again = b_listener.try_clone().unwrap();
    let (b, at_b) = start(2, b_listener, (1, a_address));
    send_until_received(&a, 2, &at_b);
    drop(b);
    let (_b, at_b) = start(2, again, (1, a_address));
    send_until_received(&a, 2, &at_b);
}

#[test]
fn a_peer_that_has_moved_is_sent_everything_at_its_new_address() {
    let (a_listener, a_address) = listener();
    let (old_listener, old_address) = listener();
    let (a, _at_a) = start(1, a_listener, (2, old_address));
    let (old, at_old) = start(2, old_listener, (1, a_address));
    send_until_received(&a, 2, &at_old);
    a.know(2, old_address);
    send_until_received(&a, 2, &at_old);
    // The old one still lives when the new one is known.
    let (new_listener, new_address) = listener();
    let (_new, at_new) = start(2, new_listener, (1, a_address));
    a.know(2, new_address);
    send_until_received(&a, 2, &at_new);
    // Earlier heartbeats may still be on their way to either address.
    let later = Vec::from_iter((10_000..10_100).map(heartbeat));
    for message in &later {
        a.outbox().send(NodeId(2), message.clone());
    }
    let arriving = std::iter::repeat_with(|| at_new.recv_timeout(TIMEOUT).unwrap().1);
    assert_eq!(Vec::from_iter(arriving.filter(|message| later.contains(message)).take(later.len())), later);
    drop(old);
    assert!(at_old.try_iter().all(|(_, message)| !later.contains(&message)));
}

#[test]
fn an_unknown_node_that_speaks_as_a_member_is_answered() {
    let (new_listener, _) = listener();
    let again = new_listener.try_clone().unwrap();
    let (away_listener, away_address) = listener();
    let (_silent, nobody) = listener();
    let (away, at_away) = start(2, away_listener, (1, nobody));
    // Before it was added, it began with another directory.
    let mut silent = Vec::new();
    codec::encode(&hello(4, 2, "before"), &mut silent);
    is_closed_after(away_address, &silent);
    let (new, at_new) = start(4, new_listener, (2, away_address));
    send_until_received(&new, 2, &at_away);
    send_until_received(&away, 4, &at_new);
    drop(new);
    let (_new, at_new) = start(4, again, (2, away_address));
    send_until_received(&away, 4, &at_new);
}

/// The first message that a node sends.
fn hello(from: u16, to: u16, directory: &str) -> codec::Hello {
    codec::Hello {
        protocol: codec::PROTOCOL,
        cluster: "c".into(),
        from: NodeId(from),
        at: ([127, 0, 0, 1], 1).into(),
        to: NodeId(to),
        incarnation: Incarnation { directory: directory.into(), boot: 1, ..Incarnation::default() },
    }
}

/// Writes `bytes` to the port and waits until the other side closes. Why it does, if it says so.
fn is_closed_after(address: SocketAddr, bytes: &[u8]) -> Option<codec::RefusalFrame> {
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(TIMEOUT)).unwrap();
    // The other side may close before everything is written.
    let _ = stream.write_all(bytes);
    let mut said = Vec::new();
    match stream.read_to_end(&mut said) {
        Ok(_) => {}
        Err(error) if error.kind() == io::ErrorKind::ConnectionReset => {}
        Err(error) => panic!("expected a closed connection, got {error}"),
    }
    codec::RefusalFrame::decode(&said).unwrap()
}

#[test]
fn a_node_of_another_release_is_told_what_this_one_speaks() {
    let (_silent, nobody) = listener();
    let (listener, address) = listener();
    let (_peers, _received) = start(2, listener, (1, nobody));
    let mut newer = Vec::new();
    // The beginning of a hello of any release, and something that this one knows nothing about.
    codec::encode(&(codec::PROTOCOL + 1, "a field of tomorrow", 7), &mut newer);
    let refusal = is_closed_after(address, &newer).expect("a refusal");
    assert_eq!((refusal.protocol, refusal.release.as_str()), (codec::PROTOCOL, crate::versions::RELEASE));
    assert!(refusal.why.starts_with("it speaks protocol 6, this node"), "{}", refusal.why);
}

#[test]
fn a_refusal_reaches_the_node_that_is_refused() {
    let (listener, address) = listener();
    let refusing = std::thread::spawn(move || {
        let (mut stream, _) = listener.accept().unwrap();
        let mut bytes = Vec::new();
        codec::encode(&codec::RefusalFrame::new("it is a test"), &mut bytes);
        stream.write_all(&bytes).unwrap();
        // Closing with the hello unread would reset the connection.
        stream
    });
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let ended = runtime.block_on(outbound::ended(address, hello(1, 2, ""), &Queue::default()));
    refusing.join().unwrap();
    assert!(ended.contains("it refuses this node: it is a test (it is of release"), "{ended}");
}

#[test]
fn strangers_and_garbage_are_cut_off_and_disturb_nobody() {
    let (a_listener, a_address) = listener();
    let (b_listener, b_address) = listener();
    let (a, _at_a) = start(1, a_listener, (2, b_address));
    let (_b, at_b) = start(2, b_listener, (1, a_address));
    send_until_received(&a, 2, &at_b);
    let hello = |change: fn(&mut codec::Hello)| {
        let mut hello = hello(1, 2, "");
        change(&mut hello);
        let mut bytes = Vec::new();
        codec::encode(&hello, &mut bytes);
        bytes
    };
    let refused = [
        b"GET / HTTP/1.1\r\n\r\n".to_vec(),
        vec![0; 64],
        hello(|hello| hello.cluster = "d".into()),
        hello(|hello| hello.to = NodeId(1)),
        hello(|hello| hello.protocol += 1),
        hello(|hello| hello.incarnation.directory = "wiped".into()),
        hello(|hello| hello.incarnation.start = 1),
    ];
    // The node pauses after each refusal, so the strangers come together.
    std::thread::scope(|scope| {
        for bytes in &refused {
            scope.spawn(move || is_closed_after(b_address, bytes));
        }
        let began = Instant::now();
        is_closed_after(b_address, &hello(|hello| hello.from = NodeId(7)));
        assert!(
            began.elapsed() >= Duration::from_millis(500),
            "one that waits to be added would come back at once"
        );
    });
    let mut garbage_later = hello(|_| {});
    garbage_later.extend([0xff; 64]);
    is_closed_after(b_address, &garbage_later);
    while at_b.try_recv().is_ok() {}
    send_until_received(&a, 2, &at_b);
}

#[test]
fn an_unreachable_peer_costs_nothing() {
    let queue = Queue::default();
    for round in 0..10_000 {
        queue.push(heartbeat(round));
    }
    let kept = &queue.lock().messages;
    assert_eq!(kept.len(), Queue::OFFLINE_MAX);
    assert_eq!(kept.back(), Some(&heartbeat(9999)), "the newest are kept");
}

#[test]
fn a_slow_peer_costs_a_bounded_amount_unless_nothing_bounds_it() {
    use crate::raft::log::{Entry, Payload};
    use crate::raft::message::AppendEntries;
    let filled = |queue_limit| {
        let queue = Queue::new(queue_limit);
        queue.set_connected(Connected::Yes);
        for index in 1..100 {
            let entries = vec![Entry { index, term: 1, payload: Payload::Command(vec![0; 1 << 20].into()) }];
            let append = AppendEntries { term: 1, prev_index: index - 1, prev_term: 1, entries, commit: 0 };
            queue.push(Message::AppendEntries(append));
        }
        let waiting = queue.lock();
        (waiting.messages.len(), waiting.bytes)
    };
    let (messages, bytes) = filled(QueueLimit::Bounded);
    assert!(bytes <= Queue::BYTES_MAX && messages >= 8);
    let (messages, bytes) = filled(QueueLimit::Endless);
    assert!(messages == 99 && bytes >= 99 << 20);
}

#[test]
fn the_largest_entry_fits_into_a_frame() {
    let largest = crate::raft::rules::MAX_ENTRY_BYTES_MAX;
    assert!(largest + (4 << 20) < codec::FRAME_MAX, "with a message of smaller entries before it");
}

/// Makes the kernel drop every segment that arrives at a socket, as a partition does: no reset, no answer.
fn blackhole(socket: &impl AsRawFd) -> io::Result<()> {
    let mut drop_all = libc::sock_filter { code: (libc::BPF_RET | libc::BPF_K) as u16, jt: 0, jf: 0, k: 0 };
    let program = libc::sock_fprog { len: 1, filter: &raw mut drop_all };
    // SAFETY: `program` points to one instruction, and the kernel copies it before the call returns.
    let result = unsafe {
        libc::setsockopt(
            socket.as_raw_fd(),
            libc::SOL_SOCKET,
            libc::SO_ATTACH_FILTER,
            (&raw const program).cast(),
            size_of::<libc::sock_fprog>() as libc::socklen_t,
        )
    };
    if result == 0 { Ok(()) } else { Err(io::Error::last_os_error()) }
}

fn heal(socket: BorrowedFd<'_>) {
    let unused = 0;
    // SAFETY: the option takes no value, the kernel only reads the integer that is passed.
    let result = unsafe {
        libc::setsockopt(
            socket.as_raw_fd(),
            libc::SOL_SOCKET,
            libc::SO_DETACH_FILTER,
            (&raw const unused).cast(),
            size_of::<i32>() as libc::socklen_t,
        )
    };
    assert_eq!(result, 0, "{}", io::Error::last_os_error());
}

/// Accepts connections until one carries a heartbeat. Attempts to connect overlap, and the sender closes those that it does not use.
fn accept_heartbeats(listener: &TcpListener) -> TcpStream {
    listener.incoming().map(Result::unwrap).find(carries_heartbeat).unwrap()
}

fn carries_heartbeat(mut stream: &TcpStream) -> bool {
    stream.set_read_timeout(Some(TIMEOUT)).unwrap();
    let mut bytes = Vec::new();
    let mut chunk = [0; 4096];
    loop {
        match stream.read(&mut chunk) {
            Ok(0) => return false,
            Ok(read) => bytes.extend_from_slice(&chunk[..read]),
            Err(error) if error.kind() == io::ErrorKind::ConnectionReset => return false,
            Err(error) => panic!("nothing arrives: {error}"),
        }
        if let Some((_, hello)) = codec::decode_hello(&Rules::default(), &bytes).unwrap()
            && let Some((Message::Heartbeat(_), _)) =
                codec::decode(&bytes[hello..], codec::FRAME_MAX).unwrap()
        {
            return true;
        }
    }
}

#[test]
#[ignore = "slow: waits for TCP retransmissions, and needs the right to attach a socket filter"]
fn after_a_partition_a_fresh_connection_takes_over() {
    use std::os::fd::AsFd;
    let (listener, address) = listener();
    let queue = Arc::new(Queue::default());
    let (finish, ending) = channel();
    let sent = queue.clone();
    std::thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        finish.send(runtime.block_on(outbound::ended(address, hello(1, 2, ""), &sent))).unwrap();
    });
    queue.push(heartbeat(1));
    let first = accept_heartbeats(&listener);

    blackhole(&listener).and_then(|()| blackhole(&first)).expect("this user may filter its own sockets");
    queue.push(heartbeat(2));
    // The partition lasts until the sender's kernel is deep in its back-off. Nothing can be waited for: it is silent.
    assert_eq!(ending.recv_timeout(Duration::from_millis(1500)), Err(RecvTimeoutError::Timeout));
    // The old connection stays cut. Without a fresh one, it would end with a timeout of the kernel.
    heal(listener.as_fd());
    assert_eq!(ending.recv_timeout(TIMEOUT).unwrap(), "connection stalled and was replaced");
}
