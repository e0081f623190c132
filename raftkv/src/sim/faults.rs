//! The faults of a run: the next fault, drawn, and its doing.

use rand::RngExt;

use super::disk::Crash;
use super::drawn;
use super::nemesis::{self, AfterDesertion, SimFault};
use super::world::{SimEvent, World};
use crate::raft::control::AdminCommand;
use crate::raft::io::NodeId;

/// For this long after it is isolated, about one election, a leader gets only reads.
const LULL_MS: u64 = 700;

impl World {
    pub(super) fn begin_fault(&mut self) {
        let mean = self.report.shape.fault_every_ms * 1_000;
        let pause = self.random.random_range(0..=2 * mean);
        if let Some(calm) = self.lull.and_then(|(_, until)| until.0.checked_sub(self.now.0)) {
            self.schedule(calm + pause, SimEvent::Fault);
            return;
        }
        self.schedule(pause, SimEvent::Fault);
        match nemesis::draw(&mut self.random) {
            SimFault::Crash(crash, outage) => {
                let ids = self.ids();
                self.crash_one(&ids, crash, outage);
            }
            SimFault::CrashLeader(crash, outage) => {
                let leaders = self.leaders();
                self.crash_one(&leaders, crash, outage);
            }
            SimFault::PowerFailure => {
                for id in self.ids() {
                    self.crash_one(&[id], Crash::Power, 1);
                }
            }
            SimFault::DiskFull(millis) => {
                let ids = self.ids();
                if let Some(id) = self.any(&ids) {
                    self.fill_disk(id, millis);
                }
            }
            SimFault::SyncError => {
                let ids = self.ids();
                if let Some(id) = self.any(&ids) {
                    self.node(id).disk.fails_next_sync = true;
                }
            }
            SimFault::Split => self.split(),
            SimFault::IsolateLeader => {
                let leaders = self.leaders();
                if let Some(leader) = self.any(&leaders) {
                    self.separate(&[leader]);
                }
            }
            SimFault::CutOneWay => {
                let ids = self.ids();
                if let (Some(from), Some(to)) = (self.any(&ids), self.any(&ids)) {
                    self.network.cut(from, to);
                    self.report.cuts += 1;
                }
            }
            SimFault::Pause(millis) => {
                let ids = self.ids();
                if let Some(id) = self.any(&ids) {
                    self.node(id).paused_until = self.now.plus_millis(millis);
                }
            }
            SimFault::Suspend(millis) => {
                let leaders = self.leaders();
                if let Some(id) = self.any(&leaders) {
                    let now = self.now;
                    let node = self.node(id);
                    node.paused_until = node.paused_until.max(now.plus_millis(millis));
                    node.clocks.suspend(now, millis * 1000);
                }
            }
            SimFault::Desert(millis, rest) => self.begin_desertion(millis, rest),
            SimFault::SetClock(millis) => {
                let ids = self.ids();
                if let Some(id) = self.any(&ids) {
                    self.node(id).clocks.set_by(millis * 1000);
                }
            }
            SimFault::Transfer => self.begin_transfer(),
            SimFault::Heal => self.network.heal(),
        }
    }

    fn begin_desertion(&mut self, millis: u64, rest: AfterDesertion) {
        let leaders = self.leaders();
        let ids = self.ids();
        if let (Some(leader), Some(other)) = (self.any(&leaders), self.any(&ids)) {
            self.network.cut(leader, other);
            self.network.cut(other, leader);
            self.report.cuts += 1;
            self.schedule(millis * 1000, SimEvent::Desert { leader, other, rest });
            if self.lull.is_none() && self.random.random_range(0..2) == 0 {
                self.lull = Some((leader, self.now.plus_millis(millis + LULL_MS)));
            }
        }
    }

    fn begin_transfer(&mut self) {
        let leaders = self.leaders();
        if let Some(leader) = self.any(&leaders) {
            self.transfer(leader);
            if self.random.random_range(0..2) == 0 {
                // The target hears of it and the old leader of nothing more, if the moment is right.
                let soon = self.random.random_range(0..=2_000 + 2 * self.report.shape.latency_us_max);
                self.schedule(soon, SimEvent::Desert { leader, other: leader, rest: AfterDesertion::Stays });
            }
        }
    }

    pub(super) fn transfer(&mut self, leader: NodeId) {
        let ids = self.ids();
        let target = drawn::target(&mut self.random, &ids);
        self.order(leader, AdminCommand::Transfer(target));
    }

    /// Isolates `leader`. Depending on `rest`, all nodes except `leader` and `other` then crash and restart.
    pub(super) fn desert(&mut self, leader: NodeId, other: NodeId, rest: AfterDesertion) {
        self.separate(&[leader]);
        if let AfterDesertion::Restarts(outage) = rest {
            for id in self.ids().into_iter().filter(|&id| id != leader && id != other) {
                self.crash(id, Crash::Process);
                self.schedule(outage * 1_000, SimEvent::Restart(id));
            }
        }
    }

    pub(super) fn crash_one(&mut self, candidates: &[NodeId], crash: Crash, outage_ms: u64) {
        if let Some(id) = self.any(candidates) {
            self.crash(id, crash);
            self.schedule(outage_ms * 1_000, SimEvent::Restart(id));
        }
    }

    pub(super) fn split(&mut self) {
        let side: Vec<NodeId> =
            self.ids().into_iter().filter(|_| self.random.random_range(0..2) == 0).collect();
        self.network.heal();
        self.separate(&side);
    }

    /// Cuts every link between `side` and the rest.
    pub(super) fn separate(&mut self, side: &[NodeId]) {
        for from in self.ids() {
            for to in self.ids() {
                if side.contains(&from) != side.contains(&to) {
                    self.network.cut(from, to);
                }
            }
        }
        self.report.cuts += 1;
    }
}
