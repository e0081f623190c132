//! The frames between the nodes, as the network has counted them: `traffic.jsonl`.

use std::collections::BTreeMap;

use cluster::cluster::Cluster;
use cluster::control::{ClusterControl, Endpoint, Link};
use rundir::layout::RunDir;
use rundir::{LinkTraffic, Nanos, TRAFFIC, TrafficSample};
use stores::system::NodeId;

use crate::error::Result;
use crate::recorder::LineFile;

/// The wall-clock time between two samples, for each link. The kernel is asked for each one, so a large
/// cluster is sampled less often.
const FOR_EACH_LINK: Nanos = 5_000_000;
const EVERY_MIN: Nanos = 100_000_000;

pub(super) struct Traffic {
    file: LineFile,
    next: Nanos,
    every: Nanos,
    /// The frames that have passed and that were dropped, up to the last sample.
    counted: BTreeMap<(NodeId, NodeId), (u64, u64)>,
}

impl Traffic {
    pub(super) fn create(dir: &RunDir, cluster: &Cluster, speed: u32) -> Result<Self> {
        let hosts: Vec<NodeId> = cluster.nodes().into_iter().chain(cluster.spares()).collect();
        let pairs = hosts.iter().flat_map(|from| hosts.iter().map(move |to| (*from, *to)));
        let counted: BTreeMap<_, _> =
            pairs.filter(|(from, to)| from != to).map(|pair| (pair, (0, 0))).collect();
        let every = (FOR_EACH_LINK * counted.len() as Nanos).max(EVERY_MIN) * Nanos::from(speed);
        Ok(Self { file: LineFile::create(&dir.file(TRAFFIC))?, next: 0, every, counted })
    }

    /// Takes a sample, if one is due.
    pub(super) fn sample(&mut self, now: Nanos, cluster: &Cluster) -> Result {
        if now < self.next {
            return Ok(());
        }
        self.next = now + self.every;
        let mut links = Vec::new();
        for (&(from, to), counted) in &mut self.counted {
            let (_, stats) = cluster.link(Link { from: Endpoint::Node(from), to: Endpoint::Node(to) });
            let before = std::mem::replace(counted, (stats.passed, stats.dropped));
            if before != *counted {
                let passed = counted.0.saturating_sub(before.0);
                let dropped = counted.1.saturating_sub(before.1);
                links.push(LinkTraffic { from, to, passed, dropped });
            }
        }
        Ok(self.file.json(&TrafficSample { t: now, links })?)
    }
}
