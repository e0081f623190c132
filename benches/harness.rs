//! The cost of the harness for each event, and for its start. `raftcheck bench` measures whole runs.
//!
//! `cargo bench --bench harness [NAME]` runs the cases that have NAME in their name.

use std::hint::black_box;
use std::process::{Command, Stdio};
use std::time::Instant;

use checker::history::{Event, EventBody, Key, Op, Outcome, ProcessId, Reply, Value};
use director::{Background, Director, DirectorEvent, DirectorSettings, FinalReadMode};
use recording::recorder::HistoryFile;
use workloads::{Context, Step, Workload};

/// A workload that costs nothing.
struct Writes(i64);

impl Workload for Writes {
    fn next(&mut self, _: &Context) -> Step {
        self.0 += 1;
        Step::Call(Op::Write { key: Key::new("a"), value: Value::Int(self.0) })
    }

    fn completed(&mut self, _: ProcessId, _: &Op, _: &Outcome) {}

    fn final_reads(&mut self) -> Vec<Op> {
        Vec::new()
    }
}

/// One call recorded: its invocation and its completion.
fn record() {
    let file = tempfile::NamedTempFile::new().expect("a temporary file");
    let mut history = HistoryFile::create(file.path()).expect("a history");
    let op = Op::Cas { key: Key::new("r3-1"), expected: Value::Int(17003), new: Value::Int(18003) };
    let mut time = 0;
    measure("record one call", 100_000, || {
        time += 1000;
        let event = |body| Event { time, process: ProcessId(7), node: Some("n3".to_owned()), body };
        history.event(&event(EventBody::Invoke(op.clone()))).expect("recorded");
        history.event(&event(EventBody::Complete(Outcome::Ok(Reply::Done)))).expect("recorded");
    });
}

/// Reports one completion to the director of 64 clients without a rate, and asks for the next call.
fn direct() {
    let second = 1_000_000_000;
    let settings = DirectorSettings {
        clients: 64,
        rate: None,
        warm_up: 0,
        warm_up_calls: 1,
        warm_up_limit: second,
        duration: 1_000_000 * second,
        faults: Vec::new(),
        quiesce: second,
        recovery_calls: 1,
        settle_limit: second,
        final_reads_limit: second,
        rereads: false,
        final_reads: FinalReadMode::WithWrites,
        background: Background::Clients,
    };
    let mut director = Director::new(settings, Box::new(Writes(0)));
    let mut actions = Vec::new();
    director.handle(0, DirectorEvent::Ready, &mut actions);
    let mut now = 0;
    measure("direct one completion", 100_000, || {
        now += 1000;
        let op = Op::Write { key: Key::new("a"), value: Value::Int(1) };
        let outcome = Outcome::Ok(Reply::Done);
        actions.clear();
        director.handle(
            now,
            DirectorEvent::Completed { client: 5, process: ProcessId(5), op, outcome },
            &mut actions,
        );
        black_box(&actions);
    });
}

/// A process that enters a sandbox, makes five hosts and the switch, moves all links 200 times, and ends.
fn sandbox() {
    measure("sandbox of five hosts, 200 cuts, and gone", 1, || {
        let status = Command::new(env!("CARGO_BIN_EXE_raftcheck"))
            .args(["bench", "--inside"])
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .status()
            .expect("the measuring process");
        assert!(status.success());
    });
}

/// Prints the time of one call in the best of ten turns. Other load only ever adds time.
fn measure(name: &str, calls: u32, mut call: impl FnMut()) {
    // Cargo adds `--bench`.
    if std::env::args().skip(1).any(|word| !word.starts_with('-') && !name.contains(&word)) {
        return;
    }
    let turn = |_| {
        let begun = Instant::now();
        (0..calls).for_each(|_| call());
        begun.elapsed() / calls
    };
    println!("{name}: {:.1?}", (0..10).map(turn).min().expect("a turn"));
}

fn main() {
    record();
    direct();
    sandbox();
}
