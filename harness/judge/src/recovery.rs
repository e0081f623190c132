//! The checks of every run: that the healed cluster works again, and that its nodes stay up. Also the remarks on single nodes.

use std::collections::BTreeSet;

use checker::history::{Recording, visible};
use checker::verdict::{Coverage, Evidence, Verdict};
use rundir::plan::Plan;
use rundir::{
    CrashPointHitRecord, EndRecord, Nanos, Outage, OutageEnd, Phase, RunRecord, Unformed,
    is_between_final_reads,
};
use stores::system::NodeId;
use suite::{SCRIPTED, Suite};

use super::evidence::RecordedRun;
use super::judged::{Check, Expected};
use super::{NODES_STAY_UP, RECOVERS, expected, processes, undecided, violated};

/// The most characters of a node's answer in a remark.
const ANSWER_LENGTH_MAX: usize = 200;
/// From this mean delay of the harness's timers on, the host is to blame for an outage. Each message passes the harness, so a round
/// trip then takes as long as a short election timeout.
const TIMER_DELAY_MAX_NS: Nanos = 25_000_000;

/// The checks that every run is subject to.
pub(super) fn always(suite: &Suite, recorded: &RecordedRun) -> Vec<Check> {
    let Some(record) = &recorded.record else { return Vec::new() };
    let check = |name: &str, verdict| Check {
        name: name.to_owned(),
        expected: expected(name, suite),
        took_ms: 0,
        verdict,
    };
    let mut checks = Vec::new();
    let healed = record.phases.iter().find(|phase| phase.phase == Phase::Recovery).map(|phase| phase.at);
    if let Some(healed) = healed
        && record.end == EndRecord::Complete
    {
        let left = &recorded.faults.left;
        let verdict = match record.recovered_after {
            // Part of the cluster works, and what was asked of it was not done all the time.
            Some(_) if !left.is_empty() => {
                undecided(format!("after healing it still waits for {}", left.join("; ")))
            }
            Some(_) => Verdict::Holds(Coverage { examined: 1, unit: "recovery".to_owned(), power: None }),
            None => {
                match (&recorded.history_spent, excuse_for_outage(suite, record).or(busy_host(suite, record)))
                {
                    (Some(cause), _) => Verdict::Inconclusive(cause.clone()),
                    (None, Some(excuse)) => undecided(excuse),
                    (None, None) => not_recovered(suite, healed, &recorded.history, record.outage),
                }
            }
        };
        checks.push(check(RECOVERS, verdict));
    }
    if let Some(Unformed { why, .. }) = &record.unformed {
        let why = visible(&why[..why.floor_char_boundary(ANSWER_LENGTH_MAX)]);
        let summary = format!("the cluster never came up after a fault in its first start: {why}");
        let verdict = match busy_host(suite, record) {
            Some(excuse) => undecided(excuse),
            None => violated(summary, record.strikes.iter().map(evidence_of_hit).collect()),
        };
        checks.push(check(RECOVERS, verdict));
    }
    if let Some(why) = &record.undecided_start {
        checks.push(check(RECOVERS, undecided(visible(why).into_owned())));
    }
    checks.push(check(NODES_STAY_UP, processes::stay_up(suite, record)));
    checks
}

/// Says so if the host was too busy to show whether the cluster works. A suite that expects the outage needs no excuse.
fn busy_host(suite: &Suite, record: &RunRecord) -> Option<String> {
    let delay_ns = record.timer_delay_ns.filter(|delay_ns| *delay_ns >= TIMER_DELAY_MAX_NS)?;
    (expected(RECOVERS, suite) == Expected::Holds).then(|| {
        format!(
            "no write was acknowledged, but the host was so busy that raftcheck's own timers fired {} ms late on average. Use \
             fewer --jobs, or a host with less load",
            delay_ns / 1_000_000
        )
    })
}

/// Why a cluster may be right to stay unavailable: it lacks nodes that refuse to run on damaged data. A suite that expects the
/// outage needs no excuse.
fn excuse_for_outage(suite: &Suite, record: &RunRecord) -> Option<String> {
    // A node may also refuse without exiting. The others can be expected to go on only if they are a majority.
    let lacks_majority = 2 * record.damaged.len() >= usize::from(suite.system.nodes);
    if expected(RECOVERS, suite) != Expected::Holds
        || (record.exits_after_damage.is_empty() && !lacks_majority)
    {
        return None;
    }
    Some(format!(
        "no write was acknowledged after the healing, but a fault had damaged the data of {}. A store may stay down rather than \
         serve such data",
        stores::ids::list(&record.damaged)
    ))
}

fn evidence_of_hit(hit: &CrashPointHitRecord) -> Evidence {
    let what = format!("{} {} `{}`", hit.how.event(&hit.point), hit.side.word(), visible(&hit.point));
    Evidence { start: hit.at, end: Some(hit.at), who: stores::ids::list(&hit.nodes), what }
}

/// No write was acknowledged after everything was healed. That says something only if one was tried once the cluster had
/// had time to elect a leader: a slow workload may not write in so short a time, and its clients may still be waiting
/// for what they asked before.
pub(super) fn not_recovered(
    suite: &Suite,
    healed: u64,
    history: &Recording,
    outage: Option<Outage>,
) -> Verdict {
    let from = healed.saturating_add(suite.quiesce_ns / 2);
    let late = history.operations().skip(history.since(from));
    let tried = late.filter(|call| workloads::is_write(call.op) && !is_between_final_reads(call.op)).count();
    let quiesce = suite::duration_text(suite.quiesce_ns);
    if tried == 0 {
        return undecided(format!(
            "no client wrote in the second half of the {quiesce} after everything was healed: make `quiesce` longer or \
             the rate of writes higher"
        ));
    }
    let summary = match suite.faults.as_ref().and_then(|faults| faults.permanent.as_ref()) {
        Some(used) => format!(
            "no write was acknowledged for {quiesce}, although only the permanent `{}` was left",
            used.fault
        ),
        None => format!(
            "no write was acknowledged in the {quiesce} after everything was healed, nor during the final reads"
        ),
    };
    violated(
        summary + &outage.map(what_helped).unwrap_or_default(),
        vec![Evidence {
            start: healed,
            end: Some(healed.saturating_add(suite.quiesce_ns)),
            who: "all clients".to_owned(),
            what: "wrote without success".to_owned(),
        }],
    )
}

/// The sentence that follows the summary of an outage.
fn what_helped(Outage { waited_ns, end }: Outage) -> String {
    const AT_ONCE_NS: u64 = 100_000_000;
    let waited = seconds(waited_ns);
    match end {
        OutageEnd::Waiting if waited_ns < AT_ONCE_NS => {
            ". Waiting helped as soon as the clients had stopped, so their calls may have \
            overloaded the store. If your store may take this long, raise `recovery` or `quiesce`"
                .to_owned()
        }
        OutageEnd::Waiting => format!(
            ". Waiting helped, after {waited} more. If your store may take this long, raise `recovery` or `quiesce`"
        ),
        OutageEnd::NotWaiting => format!(". Waiting {waited} more did not help"),
        OutageEnd::Restart => format!(". Waiting {waited} more did not help, but a restart of all nodes did"),
        OutageEnd::Nothing => {
            format!(". Neither waiting {waited} more nor a restart of all nodes from their files helped")
        }
    }
}

fn seconds(ns: Nanos) -> String {
    format!("{:.1} s", ns as f64 / 1e9)
}

/// Remarks on the nodes that a pass says nothing about.
pub(super) fn untested_nodes(plan: &Plan, recorded: &RecordedRun) -> Vec<String> {
    let silent = recorded.record.iter().flat_map(|record| &record.silent).map(|node| {
        let why = visible(&node.why[..node.why.floor_char_boundary(ANSWER_LENGTH_MAX)]);
        format!("{} still served nothing {} after the healing: {why}", node.node, seconds(node.after_ns))
    });
    silent.chain(unread_nodes(plan, recorded)).collect()
}

/// A remark on the nodes that had no client of their own, and that no other client has used.
fn unread_nodes(plan: &Plan, recorded: &RecordedRun) -> Option<String> {
    let suite = &plan.suite;
    let clients = plan.callers();
    if !plan.demands.every_node || suite.workload.kind == SCRIPTED || !recorded.is_whole() {
        return None;
    }
    let mut unread: BTreeSet<String> = suite
        .system
        .facts()
        .serving(suite.system.nodes)
        .iter()
        .skip(clients)
        .map(NodeId::to_string)
        .collect();
    let mut answered = recorded.history.operations().filter(|call| call.acknowledged().is_some());
    while !unread.is_empty()
        && let Some(call) = answered.next()
    {
        if let Some(node) = call.node {
            unread.remove(node);
        }
    }
    (!unread.is_empty()).then(|| {
        let unread = Vec::from_iter(unread).join(", ");
        format!(
            "no client has read from {unread}. With `clients: {}`, each node gets one",
            suite.system.nodes
        )
    })
}
