//! How fast time goes in a cluster.

use std::time::Duration;
use std::{fs, io};

use crate::hosts::Hosts;

/// Linux sends a lost segment again after this time at the earliest (`TCP_RTO_MIN`).
const TCP_RETRY: Duration = Duration::from_millis(200);

/// How fast time goes in a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pace {
    /// The clocks of all nodes run this many times as fast as real time. More than 1 needs
    /// [`super::ClockSource::PerNode`].
    pub speed: u32,
    /// The shortest time until TCP sends a lost segment again, by the clocks of the nodes. `None` stands for Linux's 200 ms.
    pub tcp_retry: Option<Duration>,
}

impl Default for Pace {
    fn default() -> Self {
        Self { speed: 1, tcp_retry: None }
    }
}

impl Pace {
    /// Lets TCP follow on all hosts. Fails before Linux 6.11, and if `/proc/sys` is read-only.
    pub(super) fn set_tcp_timers(self, hosts: &Hosts) -> io::Result<()> {
        let retry = self.tcp_retry.unwrap_or(TCP_RETRY) / self.speed.max(1);
        if retry == TCP_RETRY {
            return Ok(());
        }
        let set = || fs::write("/proc/sys/net/ipv4/tcp_rto_min_us", retry.as_micros().max(1000).to_string());
        hosts
            .members()
            .iter()
            .filter_map(|(node, _)| hosts.node(*node))
            .try_for_each(|host| host.run(set))?;
        // The clients live in the namespace of the sandbox itself.
        set()
    }
}
