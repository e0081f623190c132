//! No value in an answer makes a workload or one of its checks panic. Both compute with offsets, revisions, tokens and balances.

use checker::history::{Event, EventBody, History, Op, Outcome, ProcessId, Recording, Reply, Value};
use checker::properties::{self, Run};
use checker::verdict::Budget;
use serde_json::Value as Json;
use workloads::{Context, Step, WorkloadKind};

const CALLS: u64 = 40;

/// The workload, and for each function the values with which it answers in turn.
const SAMPLES: [&str; 11] = [
    "register\nread 1 2 null",
    "set\nmembers [1] [1,2]",
    "append\nread [1] [1,2]",
    "counter\nread 0 3 9",
    "queue\ndequeue 1 null 2",
    "lock\nacquire 1 2 3\nread 1 2",
    "log\nsend 0 1 2\npoll [[0,1],[1,2]] [[2,3]] []",
    "watch\nchange 1 2 3\nerase 4\nwatch [[1,1],[2,2]] [[4,null]] []",
    "lease\nread 1 null",
    "bank\nbalances [[1,-5],[2,5]] [[1,7],[2,3]]",
    "transactions\ntxn [1] [1,2] null",
];

fn value_of(json: &Json) -> Value {
    match json {
        Json::Null => Value::Nil,
        Json::Array(items) => Value::List(items.iter().map(value_of).collect()),
        _ => json.as_i64().map_or_else(|| Value::Text(json.to_string().into()), Value::Int),
    }
}

fn reply(script: &str, op: &Op, turn: u64) -> Reply {
    let line = script.lines().find_map(|line| line.strip_prefix(op.name())?.strip_prefix(' '));
    let Some(words) = line.map(|line| Vec::from_iter(line.split(' '))) else { return Reply::Done };
    let value = value_of(&serde_json::from_str(words[turn as usize % words.len()]).unwrap_or_default());
    let Op::Other { argument: Value::List(steps), .. } = op else { return Reply::Value(value) };
    let answered = |step: &Value| match step {
        Value::List(parts) if let [read @ .., Value::Nil] = &parts[..] => {
            Value::List(read.iter().chain([&value]).cloned().collect())
        }
        _ => step.clone(),
    };
    Reply::Value(Value::List(steps.iter().map(answered).collect()))
}

/// The history of one client, and the event with which its final reads begin.
fn history(kind: &WorkloadKind, script: &str) -> (History, usize) {
    let mut workload = (kind.build)(&suite::defaults(kind.settings), 1, testkit::seed()).unwrap();
    let (mut history, process) = (History::default(), ProcessId(0));
    let mut record = |op: &Op, turn: u64| {
        let reply = reply(script, op, turn);
        let bodies = [EventBody::Invoke(op.clone()), EventBody::Complete(Outcome::Ok(reply.clone()))];
        history.events.extend(bodies.map(|body| Event {
            time: turn * 100_000_000,
            process,
            node: None,
            body,
        }));
        reply
    };
    let mut calls = 0;
    for turn in 0..CALLS {
        if let Step::Call(op) = workload.next(&Context { client: 0, process, now_ns: turn * 100_000_000 }) {
            let reply = record(&op, turn);
            workload.follow_up(&op, &reply);
            workload.completed(process, &op, &Outcome::Ok(reply));
            calls += 1;
        }
    }
    let mut reads = workload.final_reads();
    for turn in CALLS..2 * CALLS {
        let Some(op) = reads.pop() else { break };
        reads.extend(workload.next_final_read(&op, &record(&op, turn)));
    }
    (history, 2 * calls)
}

#[test]
fn no_value_makes_a_workload_or_a_check_panic() {
    testkit::mutated::check(&SAMPLES, 10_000, |bytes| {
        let script = String::from_utf8_lossy(bytes);
        let Some(kind) = script.lines().next().and_then(workloads::find) else { return };
        let (history, final_reads_from) = history(kind, &script);
        let recording = Recording::new(history).unwrap();
        let run = Run::of_history(&recording, Some(final_reads_from));
        for check in kind.checks.iter().chain(kind.optional_checks).filter_map(|name| properties::find(name))
        {
            let budget = Budget { expired: &|| false, memory_bytes: 64 << 20 };
            (check.judge)(&run, &suite::defaults(check.settings), &budget);
        }
    });
}
