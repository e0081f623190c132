//! The traces of the nodes, and those that are missing.

use std::fs::File;
use std::io::{self, BufReader};

use checker::trace::{self, PackedTrace, TraceSource};
use checker::verdict::Budget;
use nemesis::fault::Spare;
use rundir::layout::RunDir;
use rundir::{Started, trace_file};
use stores::system::NodeId;
use suite::SystemUse;
use util::files::named;

use super::RecordedRun;

/// Bytes that are read at once.
const BUFFER: usize = 256 << 10;

pub(super) fn read(dir: &RunDir, recorded: &mut RecordedRun, budget: &Budget<'_>) -> PackedTrace {
    let Ok(Started { clock_origin, .. }) = dir.started() else {
        return PackedTrace::default();
    };
    let nodes = match dir.node_dirs() {
        Ok(nodes) => nodes,
        Err(error) => {
            recorded.trace_damage = Some(error.to_string());
            return PackedTrace::default();
        }
    };
    let system = dir.plan().ok().map(|plan| plan.suite.system);
    let twins = recorded.faults.spans.iter().any(|span| starts_twin(&span.kind));
    let mut sources = Vec::new();
    let mut without = Vec::new();
    let count = nodes.len();
    for (node, directory) in nodes {
        let path = trace_file(&directory);
        match File::open(&path) {
            Ok(file) => sources.push(TraceSource {
                name: format!("the trace of {node}"),
                // A scenario that starts a twin reports two processes under one name, and wants them judged as that node.
                host: twins.then_some(node),
                text: Box::new(BufReader::with_capacity(BUFFER, file)),
            }),
            // A spare host that nobody started had no process that could have traced anything. One that refused to start has an
            // empty trace.
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                let is_spare = system.as_ref().is_some_and(|system| is_spare(system, &node));
                if !is_spare || directory.join("stderr.log").exists() {
                    without.push(node);
                }
            }
            Err(error) => recorded.trace_damage = Some(named(&path, error).to_string()),
        }
    }
    let must_trace =
        system.as_ref().is_some_and(|system| system.facts().events.traced != events::EventKinds::NONE);
    let speed = system.map_or(1, |system| system.speed);
    let read = trace::read_at_speed(clock_origin, speed.into(), sources, budget);
    if let Some(error) = read.failed.last() {
        recorded.trace_damage = Some(error.to_string());
    }
    // A store without traces has none at all. If only some are missing, so are their events.
    if !without.is_empty() && (without.len() < count || must_trace) {
        recorded.trace_damage.get_or_insert(format!("there is no trace of {}", without.join(", ")));
    }
    if let Some(cause) = &read.spent {
        recorded.trace_damage.get_or_insert(cause.to_string());
    }
    recorded.trace_spent = read.spent;
    read.trace
}

/// Whether a fault of this name starts a node a second time, on a spare host.
fn starts_twin(fault: &str) -> bool {
    let kind = nemesis::faults::find(fault);
    kind.is_some_and(|kind| (kind.needs)(&suite::defaults(kind.settings)).spare == Some(Spare::Twin))
}

/// Whether the host was no member at first.
fn is_spare(system: &SystemUse, host: &str) -> bool {
    (1..=system.spares).any(|number| NodeId(system.nodes + number).to_string() == host)
}

#[cfg(test)]
mod tests {
    use rundir::plan::Plan;

    use super::*;

    fn budget() -> Budget<'static> {
        Budget { expired: &|| false, memory_bytes: 1 << 20 }
    }

    #[test]
    fn only_the_fault_twin_starts_a_twin() {
        let names = nemesis::faults::registry().iter().map(|kind| kind.name);
        assert_eq!(names.filter(|name| starts_twin(name)).collect::<Vec<_>>(), ["twin"]);
        assert!(!starts_twin("of-a-later-release"));
    }

    #[test]
    fn a_trace_that_is_missing_is_missed() {
        let boot = "{\"t\":1,\"n\":\"n1\",\"term\":0,\"ev\":\"boot\",\"boot\":1}\n";
        let damage = |traces: &[&str]| {
            let out = tempfile::tempdir().unwrap();
            let dir = RunDir::create(out.path(), "s", 1).unwrap();
            dir.write_started(&Started { clock_origin: 0, unix_ns: 0 }).unwrap();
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
        let suite = suite::read("s.yaml", text.as_bytes(), &[], &suite::registry()).unwrap();
        let out = tempfile::tempdir().unwrap();
        let dir = RunDir::create(out.path(), "s", 1).unwrap();
        dir.write_started(&Started { clock_origin: 0, unix_ns: 0 }).unwrap();
        dir.write_plan(&Plan::draw(suite, "raftcheck run s.yaml", &[], 1).unwrap()).unwrap();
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
