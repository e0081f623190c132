//! The scheduling policy of a running node.

use std::io::{Read, Write};
use std::net::TcpStream;

use crate::cluster::{Cluster, TIMEOUT, until};

/// The policy of a thread. 0 names the calling thread. The function of musl always fails, so this uses the system call.
fn policy(thread: libc::pid_t) -> libc::c_int {
    // SAFETY: the call takes no pointer.
    unsafe { libc::syscall(libc::SYS_sched_getscheduler, thread) as libc::c_int }
}

fn has_a_batched_thread(process: u32) -> bool {
    let threads = std::fs::read_dir(format!("/proc/{process}/task")).unwrap();
    let mut threads = threads.filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok());
    threads.any(|thread| policy(thread) == libc::SCHED_BATCH)
}

/// Sends many reads at once, so that the node never waits for the client.
fn burst_of_reads(cluster: &Cluster) {
    let read = "GET /kv/x HTTP/1.1\r\nhost: n1\r\n\r\n";
    let last = "GET /kv/x HTTP/1.1\r\nhost: n1\r\nconnection: close\r\n\r\n";
    let mut stream = TcpStream::connect(cluster.addresses.client(1)).unwrap();
    stream.set_read_timeout(Some(TIMEOUT)).unwrap();
    stream.write_all((read.repeat(500) + last).as_bytes()).unwrap();
    let mut answers = String::new();
    stream.read_to_string(&mut answers).unwrap();
    assert_eq!(answers.matches("HTTP/1.1 200").count(), 501);
}

#[test]
#[ignore = "slow: only an optimised node is sure to serve 4,000 requests a second"]
fn a_node_waits_for_its_turn_only_while_it_is_under_load() {
    if policy(0) != libc::SCHED_OTHER {
        return testkit::unsupported("the tests run under a chosen scheduling policy, and a node keeps that");
    }
    let cluster = Cluster::started(1, "");
    assert_eq!(cluster.ask("PUT", "/kv/x", &[], "1").status, 200);
    let node = cluster.process_id(1);
    assert!(!has_a_batched_thread(node));
    until("the node changes its policy", || {
        burst_of_reads(&cluster);
        has_a_batched_thread(node).then_some(())
    });
    until("the node has its first policy again", || {
        cluster.ask("PUT", "/kv/x", &[], "2");
        (!has_a_batched_thread(node)).then_some(())
    });
}
