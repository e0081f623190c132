//! The part of `recovers` that is about single nodes of a cluster that works.
//!
//! Invariant: a node is accused only if it is down, is not ready, or has failed a measurement with a control. A refusal that its role
//! may explain is undecided.

use checker::verdict::{Actor, Evidence, Summary, Verdict};
use rundir::exits::ExitExcuse;
use rundir::plan::Plan;
use rundir::roster::{MemberState, Roster};
use rundir::{Absence, Nanos, RunRecord, Silence, SilentNode};
use stores::ids::list;
use stores::system::StoreFacts;
use suite::{SCRIPTED, Suite};

use super::{excerpt, seconds};
use crate::{undecided, violated};

/// Whether what was measured is enough to accuse the node.
pub(super) fn is_proven(silent: &SilentNode) -> bool {
    !matches!(
        silent.absence,
        Some(Absence::Refuses | Absence::LateInMajority { .. } | Absence::StopsTheCluster { .. })
    )
}

/// Whether the node has no excuse, but what was measured neither clears nor accuses it.
pub fn is_in_doubt(silent: &SilentNode) -> bool {
    silent.silence == Silence::Confirmed && !is_proven(silent)
}

/// The verdict on nodes that have no excuse, and that a longer wait has not brought back.
pub(super) fn verdict(suite: &Suite, record: &RunRecord, absent: &[&SilentNode], healed: Nanos) -> Verdict {
    debug_assert!(!absent.is_empty(), "the verdict is about at least one node");
    let facts = suite.system.facts();
    let proven = Vec::from_iter(absent.iter().copied().filter(|silent| is_proven(silent)));
    if proven.is_empty() {
        return undecided(doubt(absent[0], &facts, record));
    }
    let waited = seconds(proven.iter().map(|silent| silent.after_ns).min().unwrap_or(0));
    let mut summary = Summary::from(format!(
        "{} did not recover in the {waited} after everything was healed",
        list(&Vec::from_iter(proven.iter().map(|silent| silent.node)))
    ));
    if proven.iter().any(|silent| silent.restart.is_none_or(|restart| restart.is_running)) {
        summary = summary
            .then("If a node of your store may take this long, raise `recovery` or `quiesce`")
            .and(hint(&facts, record, &proven));
    }
    let evidence = |silent: &&SilentNode| Evidence {
        start: healed,
        end: Some(healed.saturating_add(silent.after_ns)),
        actor: Actor::node(silent.node),
        call: None,
        what: format!("did not serve: {}", state_of(silent)),
    };
    violated(summary, proven.iter().map(evidence).collect())
}

/// The sentence on the key with which a store file can say that these nodes are right.
fn hint(facts: &StoreFacts, record: &RunRecord, absent: &[&SilentNode]) -> &'static str {
    let has_list = record.roster.as_ref().is_some_and(Roster::has_list);
    if !facts.has_store_file {
        ""
    } else if absent.iter().any(|silent| matches!(silent.absence, Some(Absence::NotInMajority { .. }))) {
        ". If the node is not meant to count for a majority, mark it with `learner` under `membership`"
    } else if !facts.has_membership {
        ". If your store removes dead members by itself, add `membership` to the store file"
    } else if !has_list {
        ". `membership` gave no list in which each entry names a node, so a removal by the store would have gone unnoticed"
    } else {
        ""
    }
}

/// The doubt about a node that never got ready, and that the store has removed only after the healing. Either may have caused the other.
pub(super) fn late_removal(record: &RunRecord) -> Option<String> {
    let roster = record.roster.as_ref()?;
    let silent = record.silent.iter().find(|silent| {
        silent.absence == Some(Absence::NotReady)
            && roster.state(silent.node) == MemberState::RemovedByStore
            && roster.was_listed_at_healing(silent.node)
            && !record.damaged.contains(&silent.node)
    })?;
    Some(format!(
        "{} was in the last list of members before the healing, but never got ready, and the store has removed it since that \
         list. If it was only slow to start, let the store wait longer for its members",
        silent.node
    ))
}

/// The doubt about nodes that the store has removed for no known reason. A busy host may have starved them, so that is no proof.
pub(super) fn expulsion(record: &RunRecord) -> Option<String> {
    let leaders = record.leaders.as_ref().filter(|leaders| !leaders.is_empty());
    let may_decide = |node| leaders.is_none_or(|leaders| leaders.iter().any(|leader| leader.node == node));
    let expelled = record.roster.as_ref()?.expelled(may_decide);
    (!expelled.is_empty() && record.freezes.is_empty()).then(|| {
        format!(
            "the store has removed {} from its members, although no fault had touched {} or a leader. That is a bug, unless the \
             host was too busy for its failure detector",
            list(&expelled),
            if expelled.len() == 1 { "it" } else { "them" }
        )
    })
}

/// A remark on each removed node whose restart has failed. It may have refused because of its removal, or be unable to start at all.
pub(crate) fn failed_restarts(record: &RunRecord) -> impl Iterator<Item = String> {
    let removed = record.roster.as_ref().map(Roster::removed_by_store).unwrap_or_default();
    removed.into_iter().filter_map(|node| {
        let exits = Vec::from_iter(record.exits.iter().filter(|exit| exit.record.node == node.to_string()));
        let silence = record.silent.iter().find(|silent| silent.node == node).and_then(|silent| silent.absence.as_ref());
        let how = match exits.last()? {
            exit if exit.record.is_failed_start && exit.excuse() != Some(ExitExcuse::Expected) => "exited",
            _ if silence == Some(&Absence::NotReady) => "was not ready",
            _ => return None,
        };
        Some(format!(
            "not checked: whether {node} can restart. It {how} after its restart, but the store had removed it meanwhile. A fault \
             that ends before the removal would decide that"
        ))
    })
}

/// Why a node is neither cleared nor accused, and what would decide that.
fn doubt(silent: &SilentNode, facts: &StoreFacts, record: &RunRecord) -> String {
    let (node, state) = (silent.node, state_of(silent));
    if let Some(Absence::LateInMajority { .. } | Absence::StopsTheCluster { .. }) = silent.absence {
        return format!(
            "{node} may not have come back: {state}. With `catch-up`, or a `commit` under `status`, the store file can say that \
             a replica has to catch up by itself"
        );
    }
    let remedy = if facts.leader_question.is_none() {
        ". With `leader` in the store file, raftcheck can tell the roles apart"
    } else if record.serving_before_faults.is_none() {
        ". raftcheck counts the nodes that serve reads before the faults, unless the suite begins with a fault, or the store file has \
         `limits: { clients }`"
    } else {
        ""
    };
    format!("{node} refused calls after the healing, but its role may explain that: {state}{remedy}")
}

/// Why a node counts as silent, and the control of that measurement.
pub fn describe_silence(silent: &SilentNode) -> String {
    let control = match &silent.absence {
        Some(Absence::FewerServe { before, now }) => {
            format!(". Before the faults {before} nodes served them at one instant, and now only {now}")
        }
        Some(Absence::RefusesInEveryRole) => {
            ". Pauses that change the roles of the nodes did not change that".to_owned()
        }
        Some(Absence::NotInMajority { paused, control }) => format!(
            ", and no write succeeded while the majority depended on it, with {} paused. With {control} in its place, one did",
            list(paused)
        ),
        Some(Absence::LateInMajority { took_ms, control }) => format!(
            ", and a write took {took_ms} ms once the majority depended on it, far longer than with {control} in its place"
        ),
        Some(Absence::StopsTheCluster { paused }) => format!(
            ", and no write succeeded while the majority depended on it, with {} paused, nor after that pause",
            list(paused)
        ),
        Some(Absence::Down | Absence::NotReady | Absence::Refuses) | None => String::new(),
    };
    format!("{}{control}", excerpt(&silent.why))
}

/// The silence of a node, what a restart did, and its last error.
fn state_of(silent: &SilentNode) -> String {
    let restart = match silent.restart {
        Some(restart) if restart.has_helped => ". A restart helped",
        Some(_) => ". A restart did not help",
        None => "",
    };
    let error = silent.error.as_ref().map(|error| format!(". Its last error: {}", excerpt(error)));
    format!("{}{restart}{}", describe_silence(silent), error.unwrap_or_default())
}

/// Remarks on the nodes that are not back, or of which less was demanded, and that violate nothing.
pub(super) fn remarks(plan: &Plan, record: &RunRecord) -> Vec<String> {
    let mut remarks = Vec::new();
    if let Some(roster) = &record.roster {
        let removed = roster.removed_by_store();
        if !removed.is_empty() {
            remarks.push(format!(
                "the store has removed {} by itself, according to `membership`. Only members have to come back",
                list(&removed)
            ));
        }
    }
    for silent in record.silent_nodes(Silence::Excused) {
        let after = seconds(silent.after_ns);
        remarks.push(format!(
            "{} still served nothing {after} after the healing: {}",
            silent.node,
            state_of(silent)
        ));
    }
    for node in &record.uncounted_nodes {
        remarks.push(format!(
            "no write succeeded while the majority depended on {node}, although one did with another node in its place. If {node} \
             is a voter with data, it has not recovered. A `commit` under `status` in the store file would decide that"
        ));
    }
    for node in &record.read_only_nodes {
        remarks.push(format!(
            "{node} refuses writes that other nodes serve. It had acknowledged none before its restart either, so it may be a \
             read-only replica. A `put` at that node before the fault would decide that"
        ));
    }
    if plan.demands.every_node
        && let Some(count) = &record.serving_before_faults
        && let Some((node, answer)) = count.refusing.first()
    {
        let serving = count.serving.len();
        remarks.push(format!(
            "only {serving} of {} nodes served reads before the faults, so no more have to serve after the healing. {node} did not: {}",
            serving + count.refusing.len(),
            excerpt(answer)
        ));
    }
    remarks
}

/// A remark on the nodes that refuse reads, if nothing shows whether they are meant to.
pub(crate) fn unexplained_refusals(suite: &Suite, record: &RunRecord) -> Option<String> {
    let (node, answer) = record.unexplained_refusals.first()?;
    let nodes = list(&Vec::from_iter(record.unexplained_refusals.iter().map(|(node, _)| *node)));
    let cause = if suite.system.facts().limits.clients.is_some() {
        "With `limits: { clients }`, raftcheck does not count the nodes that serve before the faults"
    } else if suite.workload.kind == SCRIPTED {
        "A `workload` with a `warm-up` lets raftcheck count the nodes that serve before the first fault"
    } else {
        "A `warm-up` lets raftcheck count the nodes that serve before the first fault"
    };
    Some(format!(
        "not checked: whether {nodes} came back. {node} refused a read in the end ({}), but its role or a slow start may explain that. {cause}",
        excerpt(answer)
    ))
}
