//! The checks of every run: that the healed cluster works again, and that its nodes stay up. Also the remarks on single nodes.
//!
//! `recovers` demands three things, in this order: a write, a read, and every node. `run`, `hunt` and `up` take its verdict, and `ask`
//! adds the [`Recovery`], which also says what help was needed. Invariant: an outage that a busy host or damaged data explains is
//! undecided, and so is one of reads or of a node that no longer wait has confirmed.

mod absent_nodes;
mod functions;
mod node_repairs;

use std::collections::BTreeSet;

use checker::history::{Recording, visible};
use checker::verdict::{Actor, Coverage, Evidence, Summary, Verdict};
use rundir::exits::ExitExcuse;
use rundir::plan::Plan;
use rundir::{
    CrashPointHitRecord, EndRecord, Intervention, Nanos, Outage, OutageEnd, RunRecord, Silence, SilentNode,
    Unformed, is_between_final_reads,
};
use serde::{Deserialize, Serialize};
use stores::repair::RepairCause;
use stores::system::NodeId;
use suite::{Expect, SCRIPTED, Suite};

pub use self::absent_nodes::{describe_silence, is_in_doubt};
pub(crate) use self::absent_nodes::{failed_restarts, unexplained_refusals};
use super::evidence::RecordedRun;
use super::judged::{Check, Expected};
use super::{NODES_STAY_UP, RECOVERS, expected, processes, stated, undecided, violated};

/// The most characters of a node's answer in a remark.
const ANSWER_LENGTH_MAX: usize = 200;
/// From this mean delay of the harness's timers on, the host is to blame for an outage. Each message passes the harness, so a round
/// trip then takes as long as a short election timeout.
const TIMER_DELAY_MAX_NS: Nanos = 25_000_000;

/// How the nodes came back after the faults. Starting a node that a fault has killed is part of that fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Recovery {
    ByItself,
    /// A node exited or hung, and served again after a plain restart.
    AfterRestart,
    /// The cluster served again after the `repair` of its store file.
    AfterRepair,
    /// A node got the `repair` that its store file has for single nodes.
    AfterNodeRepair,
    /// A node does not work, and the cluster is not known to be down.
    NodeStaysDown,
    /// The cluster acknowledges no writes, or answers no reads.
    ClusterStaysDown,
}

impl Recovery {
    /// `None` if the run does not show it: it was cut short, the host was too busy, the cluster came back after the final reads, or
    /// what was measured neither clears nor accuses a node.
    pub fn of(record: &RunRecord) -> Option<Self> {
        let has_exit = !record.own_exits().is_empty();
        let is_absent = |node: &SilentNode| !node.restart.is_some_and(|restart| restart.has_helped);
        let is_restarted =
            |node| record.silent.iter().any(|silent| silent.node == node && silent.restart.is_some());
        let has_lost_member =
            record.roster.as_ref().is_some_and(|roster| !roster.removed_by_store().is_empty());
        let mut standing = record.catch_up.iter().flat_map(|catch_up| &catch_up.standing);
        Some(if timer_delay_ms(record).is_some() && !has_exit {
            return None;
        } else if record.has_first_start_failed() {
            let names_node =
                has_exit || record.unformed.as_ref().is_some_and(|unformed| unformed.node.is_some());
            if names_node { Self::NodeStaysDown } else { Self::ClusterStaysDown }
        } else if record.end != EndRecord::Complete
            || record.outage.is_some_and(|outage| outage.end == OutageEnd::Waiting)
        {
            return None;
        } else if !record.has_recovered() {
            Self::ClusterStaysDown
        } else if record.silent.iter().any(|node| is_absent(node) && !is_in_doubt(node))
            || has_lost_member
            || standing.any(|standing| !is_restarted(standing.node))
        {
            Self::NodeStaysDown
        } else if record.repair().is_some() {
            Self::AfterRepair
        } else if record.done_node_repairs().next().is_some() {
            Self::AfterNodeRepair
        } else if record.silent.iter().any(is_in_doubt) {
            return None;
        } else if has_exit || !record.silent.is_empty() || !record.interventions.is_empty() {
            Self::AfterRestart
        } else {
            Self::ByItself
        })
    }
}

/// Whether the cluster or a node had an outage that a longer wait did not end.
pub fn is_outage_confirmed(record: &RunRecord) -> bool {
    record.unformed.is_some()
        || record.outage.is_some_and(|outage| outage.end != OutageEnd::Waiting)
        || record.silent_nodes(Silence::Confirmed).any(absent_nodes::is_proven)
}

/// The checks that every run is subject to.
pub(super) fn always(suite: &Suite, recorded: &RecordedRun) -> Vec<Check> {
    let Some(record) = &recorded.record else { return Vec::new() };
    let check = |name: &str, verdict| Check::new(name, expected(name, suite), verdict);
    let mut checks = Vec::new();
    if record.end == EndRecord::Complete
        && let Some(healed) = record.healed_at()
    {
        checks.push(check(RECOVERS, after_healing(suite, recorded, record, healed)));
    }
    if let Some(Unformed { why, .. }) = &record.unformed {
        let why = excerpt(why);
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
    stated::add_of_every_run(suite, &recorded.steps, &mut checks);
    checks
}

fn after_healing(suite: &Suite, recorded: &RecordedRun, record: &RunRecord, healed: Nanos) -> Verdict {
    if !record.has_recovered() {
        return of_outage(suite, recorded, record, healed);
    }
    // Part of the cluster works, and what was asked of it was not done all the time.
    if !recorded.faults.left.is_empty() {
        return undecided(format!("after healing it still waits for {}", recorded.faults.left.join("; ")));
    }
    if let Some(Intervention::Repair { is_cause_certain: false, cause, .. }) = record.repair() {
        let doubt = if *cause == RepairCause::AllDown {
            "its nodes were down in turn. That is a bug, unless a node can be `ready` before it has rejoined"
        } else {
            "a majority of its nodes was running and connected at all times. That is a bug, unless a fault has cost a node its \
             place in the cluster"
        };
        return undecided(format!("the cluster needed its `repair`, although {doubt}"));
    }
    // The exit of a node may be reported only after the node was found to be down.
    let has_not_crashed = |silent: &&SilentNode| !record.has_crashed(silent.node);
    let absent = Vec::from_iter(record.silent_nodes(Silence::Confirmed).filter(has_not_crashed));
    if !absent.is_empty() {
        let failed_step = || node_repairs::failure(record, absent.iter().map(|silent| silent.node));
        return match busy_host(suite, record).or_else(failed_step) {
            Some(excuse) => undecided(excuse),
            None => absent_nodes::verdict(suite, record, &absent, healed),
        };
    }
    if let Some(violation) = functions::lost_function(recorded, record) {
        return violation;
    }
    if let Some(doubt) = node_repairs::doubt(record) {
        return undecided(doubt);
    }
    if suite.expect == Expect::Safe
        && let Some(doubt) = absent_nodes::late_removal(record).or_else(|| absent_nodes::expulsion(record))
    {
        return undecided(doubt);
    }
    // A write that was first tried after a freeze does not show that the cluster was back in time.
    let deadline = healed.saturating_add(suite.quiesce_ns);
    let until_recovery = healed..healed.saturating_add(record.recovered_after.unwrap_or(0));
    if let Some(freeze) = recorded.freezes_within(until_recovery).find(|freeze| freeze.contains(&deadline)) {
        return undecided(crate::describe_freeze(freeze.end - freeze.start));
    }
    match record.silent_nodes(Silence::Unconfirmed).next() {
        Some(silent) => {
            undecided(format!("the run ended while it was waiting for {} to come back", silent.node))
        }
        None => Verdict::Holds(Coverage::new(1, "recovery")),
    }
}

fn of_outage(suite: &Suite, recorded: &RecordedRun, record: &RunRecord, healed: Nanos) -> Verdict {
    if let Some(cause) = &recorded.history_spent {
        return Verdict::Inconclusive(cause.clone());
    }
    if let Some(Intervention::Repair { error: Some(error), .. }) = record.repair() {
        return undecided(format!("{}. Check `repair` in the store file", excerpt(error)));
    }
    let failed_step = || node_repairs::failure(record, (1..=suite.system.nodes).map(NodeId));
    if let Some(excuse) = excuse_for_outage(suite, record).or(busy_host(suite, record)).or_else(failed_step) {
        return undecided(excuse);
    }
    if let Some(Outage { waited_ns, end: OutageEnd::Waiting }) = record.outage
        && suite.is_quiesce_guessed
        && expected(RECOVERS, suite) == Expected::Holds
    {
        return undecided(format!(
            "{} in the {} after everything was healed, but the cluster came back by itself {} after the final reads. That limit is \
             only a default. State how long your store may take, as `recovery` in the store file",
            symptom(record),
            suite::duration_text(suite.quiesce_ns),
            seconds(waited_ns)
        ));
    }
    let repair = record.repair().map(|_| "The `repair` of the store file did not help".to_owned());
    let remedies = Vec::from_iter(repair.into_iter().chain(record.outage.map(what_helped)));
    let Some(error) = &record.read_outage else {
        return not_recovered(suite, healed, &recorded.history, &remedies);
    };
    let summary =
        Summary::from("no read was answered after everything was healed, although writes were acknowledged")
            .then_all(remedies);
    if !is_outage_confirmed(record) {
        return undecided(summary.to_string());
    }
    let what = format!("read without success: {}", excerpt(error));
    violated(
        summary,
        vec![Evidence {
            start: healed,
            end: Some(recorded.history.end()),
            actor: Actor::other("all clients"),
            call: None,
            what,
        }],
    )
}

fn excerpt(answer: &str) -> String {
    visible(&answer[..answer.floor_char_boundary(ANSWER_LENGTH_MAX)]).into_owned()
}

/// The mean delay of the harness's timers, if it is large enough to explain an outage.
fn timer_delay_ms(record: &RunRecord) -> Option<u64> {
    record
        .timer_delay_ns
        .filter(|delay_ns| *delay_ns >= TIMER_DELAY_MAX_NS)
        .map(|delay_ns| delay_ns / 1_000_000)
}

fn symptom(record: &RunRecord) -> &'static str {
    match (record.recovered_after, &record.read_outage) {
        (None, _) => "no write was acknowledged",
        (Some(_), Some(_)) => "no read was answered",
        (Some(_), None) => "a node did not recover",
    }
}

/// Says so if the host was too busy to show whether the cluster works. A suite that expects the outage needs no excuse.
fn busy_host(suite: &Suite, record: &RunRecord) -> Option<String> {
    let delay_ms = timer_delay_ms(record)?;
    (expected(RECOVERS, suite) == Expected::Holds).then(|| {
        format!(
            "{}, but the host was so busy that raftcheck's own timers fired {delay_ms} ms late on average. Use \
             fewer --jobs, or a host with less load",
            symptom(record)
        )
    })
}

/// Why a cluster may be right to stay unavailable: it lacks nodes that refuse to run on damaged data. A suite that expects the
/// outage needs no excuse.
fn excuse_for_outage(suite: &Suite, record: &RunRecord) -> Option<String> {
    // A node may also refuse without exiting. The others can be expected to go on only if they are a majority.
    let lacks_majority = 2 * record.damaged.len() >= usize::from(suite.system.nodes);
    if expected(RECOVERS, suite) != Expected::Holds
        || (record.excused_exits(ExitExcuse::Damage).next().is_none() && !lacks_majority)
    {
        return None;
    }
    Some(format!(
        "{} after the healing, but a fault had damaged the data of {}. A store may stay down rather than \
         serve such data",
        symptom(record),
        stores::ids::list(&record.damaged)
    ))
}

fn evidence_of_hit(hit: &CrashPointHitRecord) -> Evidence {
    let what = format!("{} {} `{}`", hit.how.event(&hit.point), hit.side.word(), visible(&hit.point));
    let actor = match &hit.nodes[..] {
        [only] => Actor::node(only),
        several => Actor::other(stores::ids::list(several)),
    };
    Evidence::event(hit.at, actor, what)
}

/// No write was acknowledged after everything was healed. That says something only if one was tried once the cluster had
/// had time to elect a leader: a slow workload may not write in so short a time, and its clients may still be waiting
/// for what they asked before. `remedies` are the sentences on what was tried afterwards.
pub(super) fn not_recovered(suite: &Suite, healed: u64, history: &Recording, remedies: &[String]) -> Verdict {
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
        Summary::from(summary).then_all(remedies),
        vec![Evidence {
            start: healed,
            end: Some(healed.saturating_add(suite.quiesce_ns)),
            actor: Actor::other("all clients"),
            call: None,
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
            "Waiting helped as soon as the clients had stopped, so their calls may have \
            overloaded the store. If your store may take this long, raise `recovery` or `quiesce`"
                .to_owned()
        }
        OutageEnd::Waiting => format!(
            "Waiting helped, after {waited} more. If your store may take this long, raise `recovery` or `quiesce`"
        ),
        OutageEnd::NotWaiting => format!("Waiting {waited} more did not help"),
        OutageEnd::Restart => format!("Waiting {waited} more did not help, but a restart of all nodes did"),
        OutageEnd::Nothing => {
            format!("Neither waiting {waited} more nor a restart of all nodes from their files helped")
        }
    }
}

fn seconds(ns: Nanos) -> String {
    format!("{:.1} s", ns as f64 / 1e9)
}

/// Remarks on the help that the cluster has got, and on the nodes that were slow or that a pass says nothing about.
pub(super) fn remarks(plan: &Plan, recorded: &RecordedRun) -> Vec<String> {
    let Some(record) = &recorded.record else { return Vec::new() };
    let suite = &plan.suite;
    let mut remarks = Vec::from_iter(record.interventions.iter().map(Intervention::text));
    if record.outage.is_some() && record.recovered_after.is_none() && record.repair().is_none() {
        let facts = suite.system.facts();
        if facts.has_repair {
            let causes = Vec::from_iter(facts.repair.causes.iter().map(|cause| cause.text()));
            remarks.push(format!(
                "`repair` was not run, because it is only for an outage after {}. Its key `after` can name other causes",
                causes.join(" or ")
            ));
        } else if facts.has_store_file && record.restarts >= Some(suite.system.nodes.into()) {
            remarks.push("if an operator has to bootstrap your store after all nodes were down, name that step under `repair` in the store file".to_owned());
        }
        remarks.extend(node_repairs::advice(
            &facts,
            record,
            &Vec::from_iter((1..=suite.system.nodes).map(NodeId)),
        ));
    } else {
        let absent = Vec::from_iter(record.silent_nodes(Silence::Confirmed).map(|silent| silent.node));
        remarks.extend(
            (!absent.is_empty())
                .then(|| node_repairs::advice(&suite.system.facts(), record, &absent))
                .flatten(),
        );
    }
    remarks.extend(node_repairs::remarks(record));
    remarks.extend(absent_nodes::remarks(plan, record));
    // The time for recovery passes in wall-clock time. A permanent fault or an intervention delays its start.
    if plan.permanent.is_none()
        && record.interventions.is_empty()
        && let Some(healed) = record.healed_at()
    {
        let allowed_ns = suite.quiesce_ns.saturating_mul(suite.system.speed.into());
        for returned in &record.returns {
            let absent_ns = returned.absent_until.saturating_sub(healed);
            if absent_ns > allowed_ns {
                let (node, after) = (&returned.node, seconds(absent_ns));
                remarks.push(format!("{node} came back only {after} after the healing"));
            }
        }
    }
    remarks.extend(unread_nodes(plan, recorded));
    remarks
}

/// A remark on the nodes that had no client of their own, and that no other client has used.
fn unread_nodes(plan: &Plan, recorded: &RecordedRun) -> Option<String> {
    let suite = &plan.suite;
    let clients = plan.callers();
    if !plan.demands.every_node || suite.workload.kind == SCRIPTED || !recorded.is_whole() {
        return None;
    }
    let serving = suite.system.facts().serving(suite.system.nodes);
    let mut unread: BTreeSet<String> = serving.iter().skip(clients).map(NodeId::to_string).collect();
    for call in recorded.history.operations().filter(|call| call.acknowledged().is_some()) {
        if unread.is_empty() {
            break;
        }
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

#[cfg(test)]
mod tests {
    use rundir::Absence;

    use super::*;

    fn recovery_with(absences: &[Absence]) -> Option<Recovery> {
        let silent = |(node, absence): (u16, &Absence)| SilentNode {
            node: NodeId(node),
            after_ns: 0,
            why: String::new(),
            error: None,
            restart: None,
            silence: Silence::Confirmed,
            absence: Some(absence.clone()),
        };
        Recovery::of(&RunRecord {
            end: EndRecord::Complete,
            recovered_after: Some(0),
            silent: (1..).zip(absences).map(silent).collect(),
            ..RunRecord::empty()
        })
    }

    #[test]
    fn a_node_stays_down_only_if_that_is_proven() {
        assert_eq!(recovery_with(&[]), Some(Recovery::ByItself));
        assert_eq!(recovery_with(&[Absence::Refuses]), None);
        assert_eq!(recovery_with(&[Absence::LateInMajority { took_ms: 900, control: NodeId(3) }]), None);
        assert_eq!(recovery_with(&[Absence::RefusesInEveryRole]), Some(Recovery::NodeStaysDown));
        assert_eq!(recovery_with(&[Absence::Refuses, Absence::NotReady]), Some(Recovery::NodeStaysDown));
    }
}
