//! Writes the directory of a run that never took place, as long as you like, to measure how long runs are judged:
//!
//! ```console
//! $ cargo run --release --example long_run -- 1000000 /tmp/runs
//! $ raftcheck check /tmp/runs/long-run/latest
//! ```
//!
//! The calls are those of the `register` workload on a store that answers one after the other, so no check is violated. The
//! traces are those of three nodes that replicate each update, with an election now and then. Lacks faults.

use std::error::Error;
use std::fs::File;
use std::io::{BufWriter, Write};
use std::path::Path;

use checker::history::jsonl::Writer;
use checker::history::{Event, EventBody, Key, Op, Outcome, ProcessId, Reply, Value};
use raftkv::raft::io::NodeId;
use raftkv::raft::rules::Rules;
use raftkv::raft::trace::{
    BootEvent, CommitEvent, EntryMark, EventKind, FsyncEvent, RaftEvent as TraceEvent, Role, VoteEvent,
};
use records::plan::Plan;
use records::rundir::RunDir;
use records::{CallCounts, Phase, PhaseRecord, RunRecord, Started};
use workloads::{Context, Step, Workload};

const SUITE: &str = "
version: 1
name: long-run
system: { use: raftkv, nodes: 3 }
workload: { kind: register, clients: 10, rate: 400/s, keys: 8, mix: { read: 5, write: 4, cas: 1 } }
duration: 1h
thresholds: { ops_ok: [count>=1], latency: [p99<1s], unavailability: [max<1s] }
expect: safe
";
const CLIENTS: usize = 10;
const NODES: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];
/// Between two calls, in nanoseconds: 400 a second.
const STEP: u64 = 2_500_000;
/// Of so many calls one is not answered.
const UNKNOWN: u64 = 1000;
/// So many entries later another node is elected.
const ENTRIES_PER_TERM: u64 = 20_000;

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [operations, out] = arguments.as_slice() else {
        return Err("usage: long_run OPERATIONS DIRECTORY".into());
    };
    let suite = suite::read("long-run.yaml", SUITE.as_bytes(), &[], &suite::vocabulary());
    let plan =
        Plan::draw(suite.map_err(|problems| problems.to_string())?, "raftcheck run long-run.yaml", &[], 1)?;
    let dir = RunDir::create(Path::new(out), "long-run", 1)?;
    dir.write_plan(&plan)?;
    dir.write_started(&Started { clock_origin: 0, unix_ns: 0 })?;
    let kind = workloads::find("register").ok_or("there is no workload `register`")?;
    let workload = (kind.build)(&plan.suite.workload.settings, CLIENTS, plan.streams.workload)?;
    let record = Clients::new(&dir)?.record(workload, operations.parse()?)?;
    dir.write_record(&record)?;
    println!("{}", dir.path().display());
    Ok(())
}

/// The clients, the store that answers them, and the history of both.
struct Clients {
    cluster: Cluster,
    held: std::collections::HashMap<Key, Value>,
    /// Each one's process id and open call.
    open: Vec<(ProcessId, Option<Op>)>,
    processes: u64,
    file: BufWriter<File>,
    writer: Writer,
    events: usize,
    now: u64,
    calls: CallCounts,
}

impl Clients {
    fn new(dir: &RunDir) -> Result<Self, Box<dyn Error>> {
        let (mut file, writer) = (BufWriter::new(File::create(dir.file("history.jsonl"))?), Writer::new());
        let mut header = String::new();
        writer.header(&mut header);
        file.write_all(header.as_bytes())?;
        let open = (0..CLIENTS as u64).map(|client| (ProcessId(client), None)).collect();
        let (held, processes) = (std::collections::HashMap::new(), CLIENTS as u64);
        let (cluster, calls) = (Cluster::start(dir)?, CallCounts::default());
        Ok(Self { cluster, held, open, processes, file, writer, events: 0, now: 0, calls })
    }

    fn record(
        mut self,
        mut workload: Box<dyn Workload>,
        operations: u64,
    ) -> Result<RunRecord, Box<dyn Error>> {
        let mut phases = Vec::new();
        let mut begin = |phase, of: &Self| phases.push(PhaseRecord { phase, at: of.now, events: of.events });
        begin(Phase::WarmUp, &self);
        begin(Phase::Faults, &self);
        for number in 0..operations {
            let client = (number % CLIENTS as u64) as usize;
            self.finish(client, workload.as_mut(), number % UNKNOWN == UNKNOWN - 1)?;
            let cx = Context { client, process: self.open[client].0, now_ns: self.now };
            if let Step::Call(op) = workload.next(&cx) {
                self.invoke(client, op)?;
            }
            self.now += STEP;
        }
        for client in 0..CLIENTS {
            self.finish(client, workload.as_mut(), false)?;
        }
        for phase in [Phase::Healing, Phase::Recovery, Phase::Settling, Phase::FinalReads] {
            begin(phase, &self);
        }
        for op in workload.final_reads() {
            self.invoke(0, op)?;
            self.finish(0, workload.as_mut(), false)?;
        }
        begin(Phase::Stopping, &self);
        self.file.flush()?;
        self.cluster.flush()?;
        Ok(RunRecord { calls: self.calls, phases, recovered_after: Some(0), ..RunRecord::empty() })
    }

    fn invoke(&mut self, client: usize, op: Op) -> Result<(), Box<dyn Error>> {
        self.open[client].1 = Some(op.clone());
        self.event(client, EventBody::Invoke(op))
    }

    /// Ends the open call of a client: it takes effect now.
    fn finish(
        &mut self,
        client: usize,
        workload: &mut dyn Workload,
        unknown: bool,
    ) -> Result<(), Box<dyn Error>> {
        let (process, open) = &mut self.open[client];
        let (process, Some(op)) = (*process, open.take()) else { return Ok(()) };
        self.now += STEP / 4;
        let held = self.held.get(op.key()).cloned().unwrap_or_default();
        let reply = match &op {
            Op::Read { .. } => Reply::Value(held),
            Op::Cas { expected, .. } if *expected != held => Reply::Mismatch(Some(held)),
            Op::Cas { new: value, .. } | Op::Write { value, .. } => {
                self.held.insert(op.key().clone(), value.clone());
                Reply::Done
            }
            other => return Err(format!("the store does not know {}", other.name()).into()),
        };
        self.cluster.carry_out(self.now, &op)?;
        let outcome = if unknown { Outcome::Unknown("timeout".to_owned()) } else { Outcome::Ok(reply) };
        workload.completed(process, &op, &outcome);
        self.event(client, EventBody::Complete(outcome))?;
        if unknown {
            self.calls.unknown += 1;
            self.open[client].0 = ProcessId(self.processes);
            self.processes += 1;
        } else {
            self.calls.ok += 1;
        }
        Ok(())
    }

    fn event(&mut self, client: usize, body: EventBody) -> Result<(), Box<dyn Error>> {
        self.events += 1;
        let node = Some(NODES[client % NODES.len()].to_string());
        let mut line = String::new();
        self.writer.event(&Event { time: self.now, process: self.open[client].0, node, body }, &mut line);
        Ok(self.file.write_all(line.as_bytes())?)
    }
}

/// Three nodes and their traces.
struct Cluster {
    traces: Vec<BufWriter<File>>,
    leader: usize,
    term: u64,
    last: u64,
}

impl Cluster {
    fn start(dir: &RunDir) -> Result<Self, Box<dyn Error>> {
        let mut traces = Vec::new();
        for node in NODES {
            let directory = dir.file("nodes").join(node.to_string());
            std::fs::create_dir_all(&directory)?;
            traces.push(BufWriter::new(File::create(records::trace_file(&directory))?));
        }
        let mut cluster = Self { traces, leader: 0, term: 0, last: 0 };
        for node in 0..NODES.len() {
            let boot = BootEvent {
                boot: 1,
                voted_for: None,
                last_index: 0,
                last_term: 0,
                snapshot_index: 0,
                members: NODES.to_vec(),
                outgoing: Vec::new(),
                rules: Rules::default(),
            };
            cluster.tell(0, node, EventKind::Boot(Box::new(boot)))?;
        }
        cluster.elect(0, 0)?;
        Ok(cluster)
    }

    fn tell(&mut self, now: u64, node: usize, kind: EventKind) -> std::io::Result<()> {
        let line = TraceEvent { term: self.term, kind }.line(now, NODES[node]);
        self.traces[node].write_all(line.as_bytes())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        self.traces.iter_mut().try_for_each(Write::flush)
    }

    fn elect(&mut self, now: u64, leader: usize) -> std::io::Result<()> {
        self.term += 1;
        for node in 0..NODES.len() {
            self.tell(now, node, EventKind::Term)?;
            let role = if node == leader { Role::Candidate } else { Role::Follower };
            self.tell(now, node, EventKind::Role(role, Vec::new()))?;
            self.tell(now, node, EventKind::Fsync(FsyncEvent { index: self.last, hard_state: true }))?;
            let vote = VoteEvent { to: NODES[leader], last_index: self.last, last_term: self.term - 1 };
            self.tell(now, node, EventKind::Vote(vote))?;
        }
        self.leader = leader;
        self.tell(now, leader, EventKind::Role(Role::Leader, NODES.to_vec()))?;
        self.replicate(now)
    }

    /// Writes the trace events of the nodes for one call.
    fn carry_out(&mut self, now: u64, op: &Op) -> std::io::Result<()> {
        if op.is_read() {
            return self.tell(now, self.leader, EventKind::Read("read_index", self.last));
        }
        if self.last % ENTRIES_PER_TERM == ENTRIES_PER_TERM - 1 {
            self.elect(now, (self.leader + 1) % NODES.len())?;
        }
        self.replicate(now)
    }

    /// One more entry on all nodes.
    fn replicate(&mut self, now: u64) -> std::io::Result<()> {
        self.last += 1;
        let index = self.last;
        let entry = EntryMark(index, self.term, index.wrapping_mul(0x9e37_79b9_7f4a_7c15));
        let leader = self.leader;
        for node in 0..NODES.len() {
            self.tell(now, node, EventKind::Append(vec![entry]))?;
            self.tell(now, node, EventKind::Fsync(FsyncEvent { index, hard_state: false }))?;
            if node != leader {
                self.tell(now, node, EventKind::Ack(NODES[leader], index))?;
            }
        }
        for node in 0..NODES.len() {
            let acks = (node == leader).then(|| NODES.to_vec());
            self.tell(now, node, EventKind::Commit(CommitEvent { index, entry_term: self.term, acks }))?;
            self.tell(now, node, EventKind::Apply(vec![entry]))?;
            if index.is_multiple_of(100) {
                self.tell(now, node, EventKind::State(index, index))?;
            }
        }
        Ok(())
    }
}
