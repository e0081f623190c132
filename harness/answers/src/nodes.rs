//! What happened to each node after a fault, and how long its return took. The judge decides what that means.

use std::collections::BTreeMap;

use rundir::{Intervention, Nanos, OutageEnd, RunRecord};
use suite::{Bilingual, NotTested, localized};

use crate::NS_PER_MS;
use crate::answer::{NodeReport, NodeReturn, Restart};

/// An ordinary start is over sooner, and is not worth a sentence.
const SLOW_RETURN_NS: Nanos = 3_000_000_000;

/// The nodes that have exited by themselves, or have served nothing. `healed` is when the scenario began to undo its fault.
pub(crate) fn troubled(record: &RunRecord, healed: Nanos) -> Vec<NodeReport> {
    let mut nodes: BTreeMap<String, NodeReport> = BTreeMap::new();
    let blank = |node: &String| NodeReport { node: node.clone(), ..NodeReport::default() };
    for exit in record.own_exits() {
        let report = nodes.entry(exit.node.clone()).or_insert_with_key(blank);
        report.has_exited = true;
        // The run has ended with this exit, or the cluster has never formed after it.
        report.is_absent = record.has_first_start_failed();
        report.message = report.message.take().or_else(|| exit.words.clone());
    }
    if let Some(unformed) = &record.unformed
        && let Some(node) = unformed.node
    {
        let report = nodes.entry(node.to_string()).or_insert_with_key(blank);
        report.is_absent = true;
        report.message.get_or_insert_with(|| unformed.why.clone());
    }
    for intervention in &record.interventions {
        let Intervention::Restart { at, nodes: restarted } = intervention else { continue };
        let restart =
            Restart { waited_ms: at.saturating_sub(healed) / NS_PER_MS, has_helped: record.has_recovered() };
        for node in restarted {
            nodes.entry(node.to_string()).or_insert_with_key(blank).restart = Some(restart);
        }
    }
    let probed_from = record.healed_at().unwrap_or(healed);
    for silent in record.silent.iter().filter(|silent| !judge::is_in_doubt(silent)) {
        let report = nodes.entry(silent.node.to_string()).or_insert_with_key(blank);
        let waited_ms = (probed_from + silent.after_ns).saturating_sub(healed) / NS_PER_MS;
        report.restart = silent.restart.map(|restart| Restart { waited_ms, has_helped: restart.has_helped });
        report.is_absent = !silent.restart.is_some_and(|restart| restart.has_helped);
        report.is_running = silent.restart.is_some_and(|restart| restart.is_running);
        report
            .message
            .get_or_insert_with(|| silent.error.clone().unwrap_or_else(|| judge::describe_silence(silent)));
    }
    for stuck in record.catch_up.iter().flat_map(|catch_up| &catch_up.standing) {
        let report = nodes.entry(stuck.node.to_string()).or_insert_with_key(blank);
        report.is_absent |=
            record.silent.iter().all(|silent| silent.node != stuck.node || silent.restart.is_none());
        report.message.get_or_insert_with(|| {
            format!(
                "its commit index stays at {}, while the others have reached {}",
                stuck.index, stuck.highest
            )
        });
    }
    for node in record.roster.iter().flat_map(|roster| roster.removed_by_store()) {
        let report = nodes.entry(node.to_string()).or_insert_with_key(blank);
        (report.is_absent, report.restart) = (true, None);
        report.message = Some("the store has removed it from its members".to_owned());
    }
    nodes.into_values().collect()
}

/// The notes on nodes that may not have come back, and that the run does not accuse.
pub(crate) fn doubts(record: &RunRecord) -> Vec<Bilingual> {
    let undecided = record.silent.iter().filter(|silent| judge::is_in_doubt(silent)).map(|silent| {
        let node = silent.node;
        Bilingual::new(|language| {
            localized!(
                language,
                "这次运行无法判定 {node} 是否已经恢复。",
                "The run could not decide whether {node} has come back."
            )
        })
    });
    let uncounted = record.uncounted_nodes.iter().map(|node| {
        Bilingual::new(|language| {
            localized!(
                language,
                "多数派依赖 {node} 时，没有写入成功。如果它是保存数据的投票成员，那么它没有恢复。存储文件中 `status` 下的 `commit` 可以判定这一点。",
                "No write succeeded while the majority depended on {node}. If it is a voter with data, it has not recovered. \
                 A `commit` under `status` in the store file would decide that."
            )
        })
    });
    let read_only = record.read_only_nodes.iter().map(|node| {
        Bilingual::new(|language| {
            localized!(
                language,
                "{node} 拒绝其他节点接受的写入。它在重启之前也没有确认过写入，所以它可能是只读副本。",
                "{node} refuses writes that other nodes serve. It had acknowledged none before its restart either, so it may be a \
                 read-only replica."
            )
        })
    });
    undecided.chain(uncounted).chain(read_only).collect()
}

pub(crate) fn slow(record: &RunRecord, healed: Nanos) -> Vec<NodeReturn> {
    let slow = record
        .returns
        .iter()
        .filter(|returned| returned.absent_until >= healed.saturating_add(SLOW_RETURN_NS));
    slow.map(|returned| NodeReturn {
        node: returned.node.to_string(),
        after_ms: (returned.absent_until - healed) / NS_PER_MS,
    })
    .collect()
}

/// `clients_stopped` is when the last of the ordinary writes was tried.
pub(crate) fn cluster_restart(record: &RunRecord, healed: Nanos, clients_stopped: Nanos) -> Option<Restart> {
    let outage = record.outage?;
    let has_helped = match outage.end {
        OutageEnd::Restart => true,
        OutageEnd::Nothing => false,
        OutageEnd::Waiting | OutageEnd::NotWaiting => return None,
    };
    let stopped = record.phases.last().map_or(clients_stopped, |phase| phase.at);
    Some(Restart { waited_ms: (stopped + outage.waited_ns).saturating_sub(healed) / NS_PER_MS, has_helped })
}

/// Why the data is unchecked, if the cluster came back by itself, but only after the final reads.
pub(crate) fn late_recovery(record: &RunRecord) -> Option<NotTested> {
    record.outage.filter(|outage| outage.end == OutageEnd::Waiting)?;
    let why = "the cluster came back by itself, but too late for the final reads. Raise `recovery` in the store file";
    Some(NotTested::Undecided { why: why.to_owned() })
}
