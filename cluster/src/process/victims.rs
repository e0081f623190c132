//! The servers that a node has lost to a fault while its first process went on.
//!
//! A server may exit when its disk fails. On a machine, a service manager would start it again. In a node it may be a background
//! job of a shell, which nobody looks after.
//!
//! Invariant: a worker that a server has forked is that server's business, and a short command is nobody's.

use std::time::Duration;

use crate::procfs::{self, Stat};
use crate::tracer::ProcessExit;

/// A program is a server if it ran for this long, or was started this soon after its node.
const SERVER_TIME: Duration = Duration::from_secs(2);

#[derive(Debug, Default)]
pub(super) struct Victims(Vec<Victim>);

#[derive(Debug)]
struct Victim {
    program: String,
    /// Since the boot of the host.
    ended: Duration,
}

impl Victims {
    /// Notes a process that has failed, in a node whose first process is this.
    pub(super) fn note(&mut self, end: ProcessExit, leader: &Stat) {
        let ended = procfs::since_boot().saturating_sub(end.at.elapsed());
        if is_server(&end.stat, ended, leader) {
            self.0.retain(|earlier| earlier.program != end.program);
            self.0.push(Victim { program: end.program, ended });
        }
    }

    /// The programs that the node has not started again by itself.
    pub(super) fn missing(&self, living: &[Stat]) -> Vec<String> {
        let replaces = |stat: &Stat, victim: &Victim| {
            stat.started + procfs::TICK >= victim.ended
                && procfs::name(stat.id).is_some_and(|name| name == victim.program)
        };
        let missing = self.0.iter().filter(|victim| !living.iter().any(|stat| replaces(stat, victim)));
        missing.map(|victim| victim.program.clone()).collect()
    }
}

fn is_server(stat: &Stat, ended: Duration, leader: &Stat) -> bool {
    let is_worker = stat.is_fork && stat.parent != 1;
    !is_worker && (ended >= stat.started + SERVER_TIME || stat.started <= leader.started + SERVER_TIME)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn servers_are_distinguished_from_workers_and_commands() {
        let at = Duration::from_secs;
        let leader =
            Stat { id: 5, state: 'S', parent: 1, group: 5, is_fork: false, threads: 1, started: at(100) };
        let child =
            |parent, is_fork, started| Stat { id: 9, parent, is_fork, started: at(started), ..leader };
        assert!(is_server(&child(5, false, 100), at(101), &leader), "it failed at its start");
        assert!(is_server(&child(5, false, 120), at(130), &leader));
        assert!(is_server(&child(1, true, 120), at(130), &leader), "a daemon");
        assert!(!is_server(&child(5, true, 100), at(130), &leader), "a worker");
        assert!(!is_server(&child(5, false, 130), at(130), &leader), "a command");
    }
}
