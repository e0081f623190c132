//! The traces of the nodes, and those that are missing.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, BufReader};

use basics::files::named;
use checker::trace::{self, PackedTrace, TraceSource};
use checker::verdict::Budget;
use records::plan::Plan;
use records::rundir::RunDir;
use records::{Started, trace_file};
use stores::system::NodeId;

use super::RecordedRun;

/// Bytes that are read at once.
const BUFFER: usize = 256 << 10;
/// The fault that starts nodes a second time, on spare hosts.
const TWIN: &str = "twin";

pub(super) fn read(dir: &RunDir, recorded: &mut RecordedRun, budget: &Budget<'_>) -> PackedTrace {
    let Ok(Started { clock_origin, .. }) = dir.read_json("started.json") else {
        return PackedTrace::default();
    };
    let nodes = match dir.node_dirs() {
        Ok(nodes) => nodes,
        Err(error) => {
            recorded.trace_damage = Some(error.to_string());
            return PackedTrace::default();
        }
    };
    let hosts = spares(dir);
    let twins = recorded.faults.lines.iter().any(|line| line.fault == TWIN);
    let (mut sources, mut without) = (Vec::new(), Vec::new());
    let count = nodes.len();
    for (node, directory) in nodes {
        let path = trace_file(&directory);
        match File::open(&path) {
            Ok(file) => sources.push(TraceSource {
                name: format!("the trace of {node}"),
                // A choreography that starts a twin tells of two processes under one name, and wants them judged as that node.
                host: twins.then_some(node),
                text: Box::new(BufReader::with_capacity(BUFFER, file)),
            }),
            // A spare host that nobody started had no process that could have told anything. One that refused to start has
            // told nothing in a trace that is there.
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                if !hosts.contains(&node) || directory.join("stderr.log").exists() {
                    without.push(node);
                }
            }
            Err(error) => recorded.trace_damage = Some(named(&path, error).to_string()),
        }
    }
    let speed = dir.read_json::<Plan>("plan.json").map_or(1, |plan| plan.suite.system.speed);
    let read = trace::read_at_speed(clock_origin, speed.into(), sources, budget);
    if let Some(error) = read.failed.last() {
        recorded.trace_damage = Some(error.to_string());
    }
    // A store without traces has none at all. Where only some are missing, what they would have told is.
    if !without.is_empty() && without.len() < count {
        recorded.trace_damage.get_or_insert(format!("there is no trace of {}", without.join(", ")));
    }
    if let Some(cause) = &read.spent {
        recorded.trace_damage.get_or_insert(cause.to_string());
    }
    recorded.trace_spent = read.spent;
    read.trace
}

/// The hosts of the run that were no members at first.
fn spares(dir: &RunDir) -> BTreeSet<String> {
    let Ok(plan) = dir.read_json::<Plan>("plan.json") else { return BTreeSet::new() };
    let (nodes, spares) = (plan.suite.system.nodes, plan.suite.system.spares);
    (1..=spares).map(|number| NodeId(nodes + number).to_string()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn budget() -> Budget<'static> {
        Budget { expired: &|| false, memory_bytes: 1 << 20 }
    }

    #[test]
    fn a_trace_that_is_missing_is_missed() {
        let boot = "{\"t\":1,\"n\":\"n1\",\"term\":0,\"ev\":\"boot\",\"boot\":1}\n";
        let damage = |traces: &[&str]| {
            let out = tempfile::tempdir().unwrap();
            let dir = RunDir::create(out.path(), "s", 1).unwrap();
            dir.write_json("started.json", &serde_json::json!({ "clock_origin": 0, "unix_ns": 0 })).unwrap();
            for node in ["n1", "n2", "n3"] {
                let directory = dir.file("nodes").join(node);
                std::fs::create_dir_all(&directory).unwrap();
                if traces.contains(&node) {
                    std::fs::write(trace_file(&directory), boot).unwrap();
                }
            }
            let mut recorded = RecordedRun::default();
            let trace = read(&dir, &mut recorded, &budget());
            (recorded.trace_damage, trace.len())
        };
        assert_eq!(damage(&["n1", "n2", "n3"]), (None, 3));
        assert_eq!(damage(&[]), (None, 0));
        assert_eq!(damage(&["n1", "n3"]), (Some("there is no trace of n2".to_owned()), 2));
    }

    /// Two members and a spare host, n3.
    #[test]
    fn a_spare_host_without_a_process_misses_no_trace_and_one_with_a_process_does() {
        let text = "version: 1\nname: s\nsystem: { use: raftkv, nodes: 2, spares: 1 }\nsteps:\n  - campaign: n1\n\
                    checks: [election-safety]\nexpect: safe\n";
        let suite = suite::read("s.yaml", text.as_bytes(), &[], &suite::vocabulary()).unwrap();
        let out = tempfile::tempdir().unwrap();
        let dir = RunDir::create(out.path(), "s", 1).unwrap();
        dir.write_json("started.json", &serde_json::json!({ "clock_origin": 0, "unix_ns": 0 })).unwrap();
        dir.write_json("plan.json", &Plan::draw(suite, "raftcheck run s.yaml", &[], 1).unwrap()).unwrap();
        for node in ["n1", "n2", "n3"] {
            std::fs::create_dir_all(dir.file("nodes").join(node)).unwrap();
        }
        let boot = "{\"t\":1,\"n\":\"n1\",\"term\":0,\"ev\":\"boot\",\"boot\":1}\n";
        std::fs::write(trace_file(&dir.file("nodes").join("n1")), boot).unwrap();
        let damage = || {
            let mut recorded = RecordedRun::default();
            read(&dir, &mut recorded, &budget());
            recorded.trace_damage
        };
        assert_eq!(damage().as_deref(), Some("there is no trace of n2"));
        std::fs::write(dir.file("nodes").join("n3").join("stderr.log"), "").unwrap();
        assert_eq!(damage().as_deref(), Some("there is no trace of n2, n3"));
    }
}
