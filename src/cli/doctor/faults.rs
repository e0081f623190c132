//! Every family of faults, tried on a small cluster by one of its faults.
//!
//! Invariant: a family works if its fault was installed, did something, and was undone. What a run would report as without effect
//! is a failure here, because nothing else happens meanwhile.

use std::sync::Arc;
use std::time::{Duration, Instant};

use checker::history::{Key, Op, ProcessId, Value};
use checker::params::Param;
use cluster::cluster::Cluster;
use cluster::control::{ClusterControl, ProcessState};
use nemesis::claims::FaultId;
use nemesis::fault::{Injection, TargetChoice};
use nemesis::nemesis::Nemesis;
use nemesis::snapshot::ClusterSnapshot;
use nemesis::stream::stream;
use nemesis::target::{Effect, Target, before, effect};
use stores::order::Order;
use stores::system::{NodeId, Role};

use super::Diagnosis;

/// How long the cluster may take until all nodes answer and one of them leads.
const CALM_LIMIT: Duration = Duration::from_secs(10);
/// How long a fault may take until it has done something.
const EFFECT_LIMIT: Duration = Duration::from_secs(10);
/// How often a skipped fault is tried: the leader may have changed since the cluster was observed.
const TRIES: u32 = 3;
/// How long a node may take over an answer about itself, and how old an answer may be.
const VIEW_TIMEOUT: Duration = Duration::from_millis(250);
const FRESH: Duration = Duration::from_secs(1);
/// No node has this many bytes in reserve.
const LARGE_VALUE_BYTES: usize = 900 << 10;
/// The polling interval.
const INTERVAL: Duration = Duration::from_millis(10);

/// One fault of a family.
struct Trial {
    family: &'static str,
    fault: &'static str,
    /// The settings that differ from the defaults of the fault.
    settings: &'static [(&'static str, &'static str)],
}

/// In this order: what needs a leader comes before what deposes one, and a spare host that was a member may become a twin, but not
/// the other way round.
const TRIALS: &[Trial] = &[
    Trial { family: "orders", fault: "transfer-leader", settings: &[] },
    Trial { family: "bad lines", fault: "network", settings: &[("target", "n2")] },
    Trial { family: "connections", fault: "connections", settings: &[("target", "leader")] },
    Trial { family: "messages", fault: "messages", settings: &[("target", "all"), ("kinds", "heartbeat")] },
    Trial { family: "members", fault: "remove-member", settings: &[("target", "follower")] },
    Trial { family: "new members", fault: "add-member", settings: &[] },
    Trial { family: "failpoints", fault: "crash-at", settings: &[("target", "follower"), ("point", VOTING)] },
    Trial { family: "limits: processor", fault: "starve", settings: &[("target", "n2")] },
    Trial { family: "limits: descriptors", fault: "descriptors", settings: &[("target", "n2")] },
    Trial { family: "limits: memory", fault: "memory", settings: &[("target", "n2")] },
    Trial { family: "rules", fault: "reconfigure", settings: &[("target", "n3")] },
    Trial { family: "edits of a node's files", fault: "edit-hard-state", settings: &[("target", "n3")] },
    Trial { family: "twins", fault: "twin", settings: &[("target", "n2"), ("data", "copy")] },
    // Last of all: a node without its data is not taken back by the others.
    Trial {
        family: "edits of stored data",
        fault: "data-damage",
        settings: &[("target", "n3"), ("how", "wipe")],
    },
];

/// A node reaches this point when it stands for election.
const VOTING: &str = "hard_state_mid_write";

/// Tries the families one after the other.
pub(super) async fn try_all(cluster: &Arc<Cluster>, report: &dyn Fn(&Diagnosis)) -> Result<(), String> {
    let control: Arc<dyn ClusterControl> = cluster.clone();
    let nemesis = Nemesis::new(control, Box::new(std::io::sink())).map_err(|error| error.to_string())?;
    for (number, trial) in (1..).zip(TRIALS) {
        let result = trial.run(FaultId(number), cluster, &nemesis).await;
        report(&Diagnosis::new(&format!("{} ({})", trial.family, trial.fault), false, result));
    }
    Ok(())
}

enum Attempt {
    /// The proof of what the fault did.
    Worked(String),
    /// The fault was not injected, or its effect is unknown, for this reason. Nothing of the fault remains.
    Missed(String),
}

impl Trial {
    async fn run(&self, id: FaultId, cluster: &Cluster, nemesis: &Nemesis) -> Result<String, String> {
        let mut missed = String::new();
        for _ in 0..TRIES {
            match self.once(id, cluster, nemesis).await? {
                Attempt::Worked(proof) => return Ok(proof),
                Attempt::Missed(why) => missed = why,
            }
        }
        Err(missed)
    }

    async fn once(&self, id: FaultId, cluster: &Cluster, nemesis: &Nemesis) -> Result<Attempt, String> {
        let kind = nemesis::faults::find(self.fault).ok_or("there is no such fault")?;
        let mut params = suite::defaults(kind.settings);
        let text = |value: &str| Param::Text(value.to_owned());
        params.0.extend(self.settings.iter().map(|(name, value)| ((*name).to_owned(), text(value))));
        let fault = (kind.build)(&params, cluster.nodes().len())?;
        let snapshot = calm_snapshot(cluster).await?;
        let target = match fault.choose(&snapshot, &mut stream(id.0, "doctor")) {
            TargetChoice::Target(target) => target,
            TargetChoice::Skipped(why) => return Ok(Attempt::Missed(why)),
        };
        let counters = before(&target, cluster);
        nemesis.begin(id, kind.name, target.clone()).map_err(|error| error.to_string())?;
        let installed = match nemesis.inject(id, fault.as_ref()).await.map_err(|error| error.to_string())? {
            Injection::Installed(installed) => Ok(installed.proof),
            Injection::Skipped(why) => return Ok(Attempt::Missed(why)),
            Injection::Indeterminate(why) => Err(why),
        };
        provoke(&target, &snapshot, cluster).await;
        let deadline = Instant::now() + EFFECT_LIMIT;
        while matches!(effect(&target, &counters, cluster), Effect::None(_)) && Instant::now() < deadline {
            tokio::time::sleep(INTERVAL).await;
        }
        // Also what is in place in part only has to go.
        let ended = nemesis.undo(id).await.map_err(|error| error.to_string())?;
        match (installed, ended.effect) {
            (Ok(proof), Effect::Seen(seen)) => Ok(Attempt::Worked(format!("{proof}; {seen}"))),
            (Ok(proof), Effect::None(why)) => Err(format!("{proof}, but {why}")),
            (Err(why), _) => Ok(Attempt::Missed(why)),
        }
    }
}

/// Provokes the effect of a fault. A node with a memory limit gets a large write. A node with an armed crash
/// point is offered the leadership, so that it stands for election and reaches the point.
async fn provoke(target: &Target, snapshot: &ClusterSnapshot, cluster: &Cluster) {
    if let Target::Limited(limited) = target
        && limited.limits.memory.is_some()
    {
        let value = Value::Text(".".repeat(LARGE_VALUE_BYTES).into());
        let write = Op::Write { key: Key::new("doctor"), value };
        for node in &limited.nodes {
            // A node that it crashes gives no answer.
            let _ = cluster.connect(*node, VIEW_TIMEOUT).call(ProcessId(0), &write).await;
        }
    }
    if let (Target::Armed(armed), Some(leader)) = (target, snapshot.leader()) {
        // Whether it obeyed shows in the effect.
        let _ = cluster.order(leader, Order::Transfer { to: armed.nodes.first().copied() }).await;
    }
}

/// The cluster once all of its nodes answer and one of them leads.
async fn calm_snapshot(cluster: &Cluster) -> Result<ClusterSnapshot, String> {
    let deadline = Instant::now() + CALM_LIMIT;
    loop {
        let mut views = Vec::new();
        for node in cluster.nodes() {
            views.extend(cluster.look(node, VIEW_TIMEOUT).await.map(|view| (node, view)));
        }
        let seen = |node: NodeId| {
            let view = views.iter().find(|(of, _)| *of == node).map(|(_, view)| view.clone());
            view.map(|view| (view, Duration::ZERO))
        };
        let snapshot = ClusterSnapshot::take(cluster, nemesis::claims::Claims::default(), FRESH, seen);
        let runs = |node: &NodeId| cluster.process(*node) == ProcessState::Running;
        let leaders = views.iter().filter(|(_, view)| view.role == Some(Role::Leader)).count();
        if leaders == 1 && views.len() == cluster.nodes().len() && cluster.nodes().iter().all(runs) {
            return Ok(snapshot);
        }
        if Instant::now() >= deadline {
            return Err(format!("{} nodes answer and {leaders} lead after {CALM_LIMIT:?}", views.len()));
        }
        tokio::time::sleep(INTERVAL).await;
    }
}
