//! `raftcheck try`: a look at a store before any suite. It starts the nodes, makes each call once at each node, kills the leader,
//! and says what came of it in the store's own words.
//!
//! This is the part inside the sandbox. It prints as it goes, and judges nothing but whether the store does what its file says.

mod calls;

use std::collections::VecDeque;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use checker::history::{Op, Outcome, ProcessId, Reply};
use cluster::client::Client;
use cluster::cluster::{ClockSource, Cluster, ClusterOptions, Medium};
use cluster::control::{ClusterControl, NodeSignal, ProcessState};
use cluster::network::NetworkKind;
use cluster::sandbox::{self, Entered};
use cluster::system::{NodeId, Role, System};
use stores::described::maelstrom::Exercise;
use stores::described::{Description, Keeps};
use tokio::signal::unix::{SignalKind, signal};

use crate::exit::Exit;
use crate::stdout;
use crate::suite::SystemUse;
use calls::TrialCall;

/// The file in the directory of a trial that says what is tried.
pub const SYSTEM: &str = "system.json";
/// How long the nodes may take until one of them leads.
const ELECTION_LIMIT: Duration = Duration::from_secs(20);
/// How long writes may take to succeed again after the leader was killed.
const FAILOVER_LIMIT: Duration = Duration::from_secs(60);
/// How long a node may take until it answers again.
const RESTART_LIMIT: Duration = Duration::from_secs(60);
/// How long one call may take.
const CALL_LIMIT: Duration = Duration::from_secs(2);
const LOOK_EVERY: Duration = Duration::from_millis(20);
const ANSWER_LIMIT: Duration = Duration::from_millis(500);

/// The arguments of the hidden command.
#[derive(Clone, Debug, clap::Args)]
pub struct Args {
    /// The directory of the trial
    directory: PathBuf,
    /// The process that started this one
    #[arg(long)]
    parent: i32,
}

/// Carries a trial out.
pub fn main(args: &Args) -> Exit {
    crate::recording::die_with_parent(args.parent);
    match sandbox::enter() {
        Ok(Entered::Inside) => {}
        Ok(Entered::Outer(ended)) => std::process::exit(ended.code().into()),
        Err(error) => {
            eprintln!("error: {error}");
            return Exit::Unavailable;
        }
    }
    let tried = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let tried = tried
        .map_err(|error| error.to_string())
        .and_then(|runtime| runtime.block_on(run_until_interrupted(&args.directory)));
    match tried {
        Ok(exit) => exit,
        Err(why) => {
            eprintln!("error: {why}");
            Exit::Differs
        }
    }
}

/// This process is pid 1 of the sandbox, so a signal reaches it only if it listens.
async fn run_until_interrupted(directory: &Path) -> Result<Exit, String> {
    let mut interrupt = signal(SignalKind::interrupt()).map_err(|error| error.to_string())?;
    let mut terminate = signal(SignalKind::terminate()).map_err(|error| error.to_string())?;
    if sandbox::early_signal().is_some() {
        return Ok(Exit::Interrupted);
    }
    tokio::select! {
        tried = run(directory) => tried,
        _ = interrupt.recv() => Ok(Exit::Interrupted),
        _ = terminate.recv() => Ok(Exit::Interrupted),
    }
}

async fn run(directory: &Path) -> Result<Exit, String> {
    let text = std::fs::read(directory.join(SYSTEM)).map_err(|error| error.to_string())?;
    let using: SystemUse = serde_json::from_slice(&text).map_err(|error| error.to_string())?;
    let system = crate::recording::system_of(&using)?;
    let begun = Instant::now();
    let options = ClusterOptions {
        system: Arc::clone(&system),
        nodes: using.nodes,
        spares: 0,
        network: NetworkKind::Switch,
        rules: Vec::new(),
        programs: Default::default(),
        run_dir: directory.to_owned(),
        medium: Medium::Disk,
        clocks: ClockSource::Host,
        seed: 1,
        ready_timeout: system.startup().unwrap_or(crate::recording::READY_TIMEOUT),
    };
    let (cluster, _exits) = Cluster::start(options).await.map_err(|error| error.to_string())?;
    say("start", &format!("{} nodes answer after {}", using.nodes, took(begun)));
    let trial = Trial { system, cluster, store: using.described.unwrap_or_default() };
    let leader = trial.leader().await;
    trial.places();
    let serves = trial.first_update(&trial.cluster.nodes(), 100, ELECTION_LIMIT).await.is_ok();
    let told = trial.calls().await;
    let failover = serves && trial.failover(leader).await;
    let works = calls::advise(&told);
    trial.cluster.stop_all(Duration::from_millis(500)).await;
    Ok(if works && failover { Exit::AsExpected } else { Exit::Differs })
}

/// One line of the report.
fn say(what: &str, text: &str) {
    print(&format!("  {what:<9} {text}"));
}

fn print(line: &str) {
    stdout::print(&format!("{line}\n"));
}

fn took(since: Instant) -> String {
    match since.elapsed() {
        short if short < Duration::from_secs(1) => format!("{} ms", short.as_millis()),
        long => format!("{:.1} s", long.as_secs_f64()),
    }
}

struct Trial {
    system: Arc<dyn System>,
    cluster: Arc<Cluster>,
    /// The store file. It is empty for a built-in store.
    store: Box<Description>,
}

impl Trial {
    fn can(&self, op: &str) -> bool {
        self.system.capabilities().ops.contains(&op)
    }

    fn round(&self, number: i64) -> Vec<Op> {
        calls::of(
            number,
            self.system.capabilities().ops,
            self.store.maelstrom == Some(Exercise::TxnRwRegister),
        )
    }

    /// Tries updates at these nodes in turn, from the round `first` on. Returns the one that succeeded, or the last refusal.
    async fn first_update(
        &self,
        nodes: &[NodeId],
        first: i64,
        limit: Duration,
    ) -> Result<(Arc<dyn Client>, Op), String> {
        let clients: Vec<_> = nodes.iter().map(|node| self.cluster.connect(*node, CALL_LIMIT)).collect();
        let (begun, mut last) = (Instant::now(), "the store has no update".to_owned());
        for (round, client) in (first..).zip(clients.iter().cycle()) {
            let Some(op) = self.round(round).into_iter().next().filter(|_| begun.elapsed() < limit) else {
                break;
            };
            match client.call(ProcessId(round.unsigned_abs()), &op).await.outcome {
                Outcome::Ok(_) => return Ok((Arc::clone(client), op)),
                Outcome::Failed(why) | Outcome::Unknown(why) => last = why,
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
        Err(last)
    }

    /// Waits until a node says that it leads.
    async fn leader(&self) -> Option<NodeId> {
        if self.store.maelstrom.is_some() {
            return None;
        }
        if !self.system.capabilities().roles {
            say("leader", "the store file has no `leader:`, so faults cannot aim at the leader");
            return None;
        }
        let begun = Instant::now();
        while begun.elapsed() < ELECTION_LIMIT {
            if let Some(leader) = self.leads().await {
                say("leader", &format!("{leader} says that it leads, after {}", took(begun)));
                return Some(leader);
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
        say("leader", &format!("no node says within {ELECTION_LIMIT:?} that it leads: check `leader:`"));
        None
    }

    /// The node that says that it leads; of several the one with the highest term.
    async fn leads(&self) -> Option<NodeId> {
        let mut found = None;
        for node in self.cluster.nodes() {
            let Some(view) = self.cluster.observe(node, ANSWER_LIMIT).await else { continue };
            if view.role == Some(Role::Leader) {
                found = found.max(Some((view.term, node)));
            }
        }
        found.map(|(_, node)| node)
    }

    /// Prints the addresses where a node listens, and the files that are open for writing outside the directories of the nodes.
    fn places(&self) {
        let Some(node) = self.cluster.nodes().first().copied() else { return };
        let listens: Vec<String> = self.cluster.listens(node).iter().map(ToString::to_string).collect();
        say("listens", &format!("{node} at {}", listens.join(", ")));
        let elsewhere = self.cluster.writes_elsewhere(node);
        for path in &elsewhere {
            let shared = "all nodes of a host may share it, and then look like nodes that lose data";
            say("files", &format!("{node} writes to {}: {shared}", path.display()));
        }
    }

    /// Makes each call once at each node.
    async fn calls(&self) -> Vec<TrialCall> {
        let mut told = Vec::new();
        for node in self.cluster.nodes() {
            let direct = cluster::system::Direct {
                op_timeout: CALL_LIMIT,
                read_mode: Default::default(),
                write_mode: Default::default(),
            };
            let client = match self.cluster.connect_to(node, direct) {
                Ok(client) => client,
                Err(error) => {
                    say(&format!("at {node}"), &error.to_string());
                    continue;
                }
            };
            let mut ops = VecDeque::from(self.round(node.0.into()));
            while let Some(op) = ops.pop_front() {
                let begun = Instant::now();
                let outcome = client.call(ProcessId(u64::from(node.0)), &op).await.outcome;
                if let Some(write) = calls::fenced_write(&op, &outcome).filter(|write| self.can(write.name()))
                {
                    ops.push_front(write);
                }
                told.push(TrialCall::new(node, &op, &outcome));
                say(
                    &format!("at {node}"),
                    &format!("{} {}, {}", calls::name(&op), calls::meant(&outcome), took(begun)),
                );
            }
        }
        told
    }

    /// Kills the leader, or the first node, and waits until writes succeed again; then starts it again. False if that did not
    /// happen.
    async fn failover(&self, leader: Option<NodeId>) -> bool {
        let Some(killed) = leader.or_else(|| self.cluster.nodes().first().copied()) else { return false };
        let others: Vec<NodeId> = self.cluster.nodes().into_iter().filter(|node| *node != killed).collect();
        if others.is_empty() {
            return true;
        }
        if let Err(error) = self.cluster.signal(killed, NodeSignal::Kill).await {
            say("kill", &error.to_string());
            return false;
        }
        let begun = Instant::now();
        let (client, update) = match self.first_update(&others, 10_000, FAILOVER_LIMIT).await {
            Ok(acknowledged) => acknowledged,
            Err(last) => {
                say(
                    "kill",
                    &format!("{killed} was killed, and no write succeeded within {FAILOVER_LIMIT:?}: {last}"),
                );
                return false;
            }
        };
        say("kill", &format!("{killed} was killed; the next write succeeded after {}", took(begun)));
        if self.store.keeps == Keeps::Nothing {
            say("restart", "left out: a node forgets everything when it is killed (`keeps: nothing`)");
            return true;
        }
        let begun = Instant::now();
        if let Err(error) = self.cluster.start(killed).await {
            say("restart", &error.to_string());
            return false;
        }
        while self.cluster.observe(killed, ANSWER_LIMIT).await.is_none() {
            if begun.elapsed() > RESTART_LIMIT || self.cluster.process(killed) == ProcessState::Down {
                let said = self.cluster.last_output(killed);
                say("restart", &format!("{killed} does not answer any more. It said last:\n{said}"));
                return false;
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
        say("restart", &format!("{killed} answers again after {}", took(begun)));
        self.reads_back(&*client, update).await
    }

    /// Whether the last acknowledged write is there.
    async fn reads_back(&self, client: &dyn Client, update: Op) -> bool {
        let (Op::Write { key, value }, true) = (update, self.can("read")) else { return true };
        // The node that came back may cause another election.
        let (begun, read) = (Instant::now(), Op::Read { key });
        let mut outcome = client.call(ProcessId(0), &read).await.outcome;
        while !matches!(outcome, Outcome::Ok(_)) && begun.elapsed() < ELECTION_LIMIT {
            tokio::time::sleep(LOOK_EVERY).await;
            outcome = client.call(ProcessId(0), &read).await.outcome;
        }
        match outcome {
            Outcome::Ok(Reply::Value(found)) if found == value => {
                say("read", &format!("the last acknowledged write is there: {value}"));
                true
            }
            other => {
                say(
                    "read",
                    &format!("the last acknowledged write was {value}; the read {}", calls::meant(&other)),
                );
                false
            }
        }
    }
}
