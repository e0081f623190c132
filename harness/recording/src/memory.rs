//! The memory, file descriptors and threads that the nodes hold, from the outside and while the run goes on: `memory.jsonl`.
//!
//! Invariant: what stands here was read from the kernel's account of the nodes' processes, so that it means the same for every
//! system and no node can be wrong about itself. A node without a process is not in a sample. Peaks between two samples are
//! not seen.

use std::collections::BTreeMap;

use cluster::cluster::Cluster;
use rundir::layout::RunDir;
use rundir::plan::Plan;
use rundir::{MEMORY, MemorySample, Nanos};

use crate::error::Result;
use crate::recorder::LineFile;

/// Between two samples.
const EVERY: Nanos = 100_000_000;
/// Counting takes a system call for each descriptor. So the counts are left out of one sample for every this
/// many open descriptors.
const DESCRIPTORS_PER_SAMPLE: u64 = 500;

pub(super) struct Memory {
    file: LineFile,
    next: Nanos,
    every: Nanos,
    /// When the descriptors and threads are counted again. That is never in a run which cannot show a leak.
    next_count: Nanos,
}

impl Memory {
    pub(super) fn create(dir: &RunDir, plan: &Plan) -> Result<Self> {
        let file = LineFile::create(&dir.file(MEMORY))?;
        let next_count = if judge::may_show_leaks(plan) { 0 } else { Nanos::MAX };
        Ok(Self { file, next: 0, every: EVERY * Nanos::from(plan.suite.system.speed), next_count })
    }

    /// When the next sample is due.
    pub(super) fn next(&self) -> Nanos {
        self.next
    }

    /// Takes a sample, if one is due.
    pub(super) fn sample(&mut self, now: Nanos, cluster: &Cluster) -> Result {
        if now < self.next {
            return Ok(());
        }
        self.next = now + self.every;
        let resident = cluster.resident_bytes();
        let resident = resident.into_iter().map(|(node, bytes)| (node.to_string(), bytes)).collect();
        let mut usage = BTreeMap::new();
        if now >= self.next_count {
            usage.extend(cluster.resource_usage().into_iter().map(|(node, used)| (node.to_string(), used)));
            let descriptors: u64 = usage.values().map(|used| used.descriptors).sum();
            self.next_count = self.next + self.every * (descriptors / DESCRIPTORS_PER_SAMPLE);
        }
        Ok(self.file.json(&MemorySample { t: now, resident, usage })?)
    }
}
