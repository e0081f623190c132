//! The rules that turn an observation into a verdict.
//!
//! Invariant: `unsafe` needs a counterexample of a check that the control run does not explain, and never depends on a time limit.
//! The limit for a stall is the same for every store, so a longer outage never has the better verdict.

use checker::properties::Harm;
use checker::properties::names::{LINEARIZABLE, READ_YOUR_WRITES, STALE_READ};
use suite::scenario::{FaultModel, Majority, STILL_DOWN, Situation};
use suite::{Bilingual, clause, localized};

use crate::NS_PER_MS;
use crate::answer::{Answer, AnswerVerdict, Data, Numbers, Service, Stall, Violation};
use crate::calibration::Control;
use crate::injected::UnsyncedWrites;
use crate::observation::{Observation, ObservedViolation};
use judge::{Covered, Recovery};

/// If reads are stale without a fault, a fault is to blame only for reads that are this many times as stale.
const STALENESS_FACTOR: u64 = 3;
/// If reads are stale without a fault, a fault is to blame only for reads that are stale by this percentage
/// of the failover time, because a busy host delays replication too.
const STALENESS_PERCENT_OF_FAILOVER: u64 = 45;
/// Scenarios wait eight failover times for a majority. An outage of half that time confirms that the wait was in vain.
const FAILOVERS_OF_WAIT_MIN: u64 = 4;

/// What an observation is compared with.
#[derive(Clone, Copy)]
pub(crate) struct Baseline<'a> {
    pub(crate) situation: &'a Situation,
    /// The failover time that the scenario was fitted to.
    pub(crate) failover_ns: u64,
    pub(crate) limit_ms: u64,
    pub(crate) control: &'a Control,
}

/// Fills in the verdict and everything that supports it.
pub(crate) fn decide(answer: &mut Answer, seen: Observation, baseline: Baseline<'_>) {
    attribute_violations(answer, &seen, baseline);
    let stall = stall(&seen, baseline);
    let needs_operator = needs_operator(&seen, baseline.control);
    let has_majority_stayed_down = has_majority_stayed_down(&seen, baseline);
    let data = data(answer, &seen);
    let service = service(&seen, baseline);
    let has_fault = seen.no_fault.is_none() && seen.missed_situation.is_none();
    let is_covered = seen.covered.is_ok();
    answer.verdict = if !answer.violations.is_empty() {
        AnswerVerdict::Unsafe
    } else if seen.no_fault.is_some() {
        answer.not_tested = seen.no_fault;
        AnswerVerdict::NotTested
    } else if needs_operator {
        AnswerVerdict::NeedsOperator
    } else if seen.missed_situation.is_some() {
        answer.not_tested = seen.missed_situation;
        AnswerVerdict::NotTested
    } else if may_freeze_decide(&seen, baseline) {
        answer.not_tested =
            Some(suite::NotTested::Undecided { why: judge::describe_freeze(seen.frozen_ms * NS_PER_MS) });
        AnswerVerdict::NotTested
    } else {
        match seen.covered {
            Ok(covered) => without_harm(&covered, stall, answer),
            Err(reason) => {
                answer.not_tested = Some(reason);
                AnswerVerdict::NotTested
            }
        }
    };
    answer.notes.extend(seen.unsynced.as_ref().map(without_sync));
    if answer.verdict == AnswerVerdict::NotTested {
        answer.is_node_in_doubt = seen.is_node_in_doubt;
        // The checks of the data have their verdicts, even if the outage has none.
        let has_count =
            |numbers: &Numbers| has_fault && numbers.checked_writes > 0 && numbers.lost_writes.is_some();
        answer.numbers = seen.numbers.filter(has_count).map(Numbers::of_data);
        answer.data = data.filter(|_| is_covered && answer.numbers.is_some());
        return;
    }
    let reports = baseline.situation.reports.iter().filter(|(label, _)| seen.labels.contains(label));
    for (_, report) in reports {
        answer.notes.push(report.sentence.clone());
        answer.brief_notes.extend(report.brief.clone());
    }
    if has_majority_stayed_down {
        note_wait_for_majority(answer);
        answer.is_wait_cut_short = stall != Some(Stall::SlowRecovery);
    }
    if !seen.notes_on_nodes.is_empty() {
        answer.brief_notes.push(Bilingual::new(|language| {
            localized!(language, "有节点可能没有恢复", "a node may not be back")
        }));
    }
    answer.notes.extend(seen.notes_on_nodes);
    answer.notes.extend(seen.complaints.iter().map(complaint));
    answer.notes.extend((seen.frozen_ms > 0).then(|| note_on_freeze(seen.frozen_ms)));
    answer.stall = stall;
    answer.data = data;
    answer.service = seen.numbers.is_some().then_some(service);
    answer.numbers = seen.numbers;
    if !baseline.situation.is_without_fault {
        answer.fault_evidence = seen.fault_evidence;
    }
    answer
        .brief_notes
        .extend(seen.isolation.iter().map(|report| Bilingual::new(|language| report.brief(language))));
    answer.isolation = seen.isolation;
}

/// The verdicts that say that the fault has harmed no data. They take the proof that harm would have been seen.
fn without_harm(_: &Covered, stall: Option<Stall>, answer: &Answer) -> AnswerVerdict {
    if stall.is_some() {
        AnswerVerdict::Stalls
    } else if !answer.without_fault.is_empty() {
        AnswerVerdict::UnsafeWithoutFault
    } else {
        AnswerVerdict::Safe
    }
}

fn note_wait_for_majority(answer: &mut Answer) {
    answer.notes.push(Bilingual::new(|language| {
        localized!(
            language,
            "只有多数节点恢复时，服务没有完全恢复，raftcheck 随后启动了其余节点。中断时间可能包含这段等待。",
            "The service did not fully recover while only a majority of the nodes was back, so raftcheck then started the others. \
             The outage may include that wait."
        )
    }));
    answer.brief_notes.push(Bilingual::new(|language| {
        localized!(language, "多数节点恢复后仍不可用", "still down with a majority")
    }));
}

fn without_sync(UnsyncedWrites { nodes, writes, .. }: &UnsyncedWrites) -> Bilingual {
    let counted = checker::verdict::counted(*writes, "writes");
    Bilingual::new(|language| {
        localized!(
            language,
            "存储确认了 {writes} 个写入，而 {nodes} 没有做任何 sync，所以这个故障没有触及它。没有 sync 的写入在断电时可能丢失，关于断电的问题会测试这一点。",
            "The store acknowledged {counted} without a sync at {nodes}, so the fault did not reach it. \
             A power failure can lose writes that were not synced, which the questions about power failures test."
        )
    })
}

fn note_on_freeze(ms: u64) -> Bilingual {
    Bilingual::new(|language| {
        localized!(
            language,
            "raftcheck 自己的客户端停顿了 {ms} ms，所以这些时间可能有同样大的误差。",
            "raftcheck's own clients were frozen for {ms} ms, so these times may be off by that much."
        )
    })
}

fn complaint(violation: &Violation) -> Bilingual {
    let check = &violation.check;
    let proof = clause(&violation.proof);
    Bilingual::new(|language| {
        localized!(
            language,
            "存储自己报告了错误（`{check}`）：{proof}",
            "The store itself reported an error (`{check}`): {proof}"
        )
    })
}

/// Sorts the violations into those that the fault has caused, and those that the store shows anyway.
fn attribute_violations(answer: &mut Answer, seen: &Observation, baseline: Baseline<'_>) {
    answer.without_fault.clone_from(&baseline.control.violations);
    let needs_no_fault =
        |observed: &&ObservedViolation| observed.is_before_fault || baseline.situation.is_without_fault;
    for early in seen.violations.iter().filter(needs_no_fault) {
        if answer.without_fault.iter().all(|known| known.check != early.violation.check) {
            answer.without_fault.push(early.violation.clone());
        }
    }
    let is_staleness = |violation: &Violation| violation.harm().may_be_stale_read();
    let is_usually_stale =
        answer.without_fault.iter().any(is_staleness) || seen.stale_before_fault_ms.is_some();
    let is_staler = is_staler_than_usual(seen, baseline);
    for observed in &seen.violations {
        let violation = &observed.violation;
        if is_staleness(violation) && is_usually_stale {
            if is_staler && violation.check == STALE_READ {
                answer.violations.push(violation.clone());
            } else if !answer.without_fault.iter().any(is_staleness) {
                answer.without_fault.push(violation.clone());
            }
        } else if answer.without_fault.iter().any(|known| known.check == violation.check) {
            continue;
        } else if observed.is_client_visible || baseline.situation.fault_model == FaultModel::Inside {
            answer.violations.push(violation.clone());
        } else {
            // A node that was robbed of its data cannot help breaking the rules of Raft. Only harm to clients counts then.
            let check = &violation.check;
            answer.notes.push(Bilingual::new(|language| {
                localized!(
                    language,
                    "节点违反了 `{check}`，这是这种故障的直接后果。",
                    "The nodes violated `{check}`, which this fault forces on them."
                )
            }));
        }
    }
    answer.violations.sort_by_key(rank);
    answer.without_fault.sort_by_key(rank);
}

/// The sort key of a violation. A lost write comes first, because it tells an operator most, and an unexplained value tells least.
/// Among the checks of one harm, the better-known ones come first.
fn rank(violation: &Violation) -> (u8, u8) {
    match (violation.harm(), violation.check.as_str()) {
        (Harm::LostWrite, _) => (0, 0),
        (Harm::StaleRead, STALE_READ) => (2, 0),
        (Harm::StaleRead, READ_YOUR_WRITES) => (2, 1),
        (Harm::StaleRead, _) => (2, 2),
        (Harm::WrongValue, LINEARIZABLE) => (3, 0),
        (Harm::WrongValue, _) => (3, 1),
        _ => (1, 0),
    }
}

fn is_staler_than_usual(seen: &Observation, baseline: Baseline<'_>) -> bool {
    let usual_ms = baseline.control.oldest_stale_read_ms.max(seen.stale_before_fault_ms).unwrap_or(0);
    let floor_ms = baseline.failover_ns / NS_PER_MS * STALENESS_PERCENT_OF_FAILOVER / 100;
    let oldest_ms = seen.numbers.as_ref().and_then(|numbers| numbers.oldest_stale_read_ms);
    oldest_ms.is_some_and(|oldest| oldest >= floor_ms.max(usual_ms * STALENESS_FACTOR))
}

fn data(answer: &Answer, seen: &Observation) -> Option<Data> {
    let harms = || answer.violations.iter().chain(&answer.without_fault).map(Violation::harm);
    let of_harm = |harm| match harm {
        Harm::LostWrite => Data::Lost,
        Harm::StaleRead => Data::Stale,
        // Without a stale read, such a check has found something else.
        Harm::WrongValue if harms().any(|other| other == Harm::StaleRead) => Data::Stale,
        _ => Data::Wrong,
    };
    harms().map(of_harm).max().or(seen.covered.is_ok().then_some(Data::Kept))
}

fn service(seen: &Observation, baseline: Baseline<'_>) -> Service {
    let speeds = seen.speeds.filter(|_| baseline.situation.is_about_slowness);
    Service {
        writes: seen.writes.map(|outage| outage.longest),
        reads: seen.reads.map(|outage| outage.longest),
        limit_ms: baseline.limit_ms,
        before_fault: speeds.map(|[before, _]| before),
        during_fault: speeds.map(|[_, during]| during),
    }
}

fn stall(seen: &Observation, baseline: Baseline<'_>) -> Option<Stall> {
    let Baseline { situation, limit_ms, .. } = baseline;
    let outages = || seen.writes.iter().chain(&seen.reads);
    let key_outage = seen.numbers.as_ref().and_then(|numbers| numbers.key_outage.as_ref());
    let failing = seen.numbers.as_ref().and_then(|numbers| numbers.failing_writes);
    let partial = key_outage.map(|outage| outage.after_healing_ms).max(failing.map(|failing| failing.ms));
    if outages().map(|outage| outage.after_fault_ms).chain(partial).any(|ms| ms > limit_ms) {
        return Some(Stall::SlowRecovery);
    }
    if has_majority_stayed_down(seen, baseline) {
        return Some(Stall::DespiteMajority);
    }
    if situation.is_brief {
        return None;
    }
    let is_long = outages()
        .map(|outage| outage.longest.ms)
        .chain(key_outage.map(|outage| outage.ms))
        .any(|ms| ms > limit_ms);
    // However short it was, it would have gone on for as long as the fault.
    let is_endless = outages().any(|outage| outage.longest.lasted_until_healing)
        || key_outage.is_some_and(|outage| outage.is_ongoing);
    (is_long || is_endless).then_some(match situation.majority {
        Majority::Kept => Stall::DespiteMajority,
        Majority::Lost if situation.store_role.is_some() => Stall::WithoutProxy,
        Majority::Lost => Stall::WithoutMajority,
    })
}

/// Whether a majority was back, and did not serve every key until the scenario started the other nodes. The clients must have seen that too,
/// because the steps read only one key.
fn has_majority_stayed_down(seen: &Observation, baseline: Baseline<'_>) -> bool {
    let least_ms = FAILOVERS_OF_WAIT_MIN * (baseline.failover_ns / NS_PER_MS);
    let is_all_down = seen.labels.iter().any(|label| label == STILL_DOWN)
        && seen.writes.iter().chain(&seen.reads).any(|outage| outage.after_fault_ms >= least_ms);
    is_all_down || seen.is_key_down_with_majority
}

/// Whether a freeze of the clients may make the difference between `safe` and `stalls`.
fn may_freeze_decide(seen: &Observation, baseline: Baseline<'_>) -> bool {
    let stalls_with = |limit_ms| stall(seen, Baseline { limit_ms, ..baseline }).is_some();
    if stalls_with(baseline.limit_ms.saturating_add(seen.frozen_ms)) {
        // A short outage is a stall if it lasts until the healing, and a freeze at that moment looks the same.
        let mut outages = seen.writes.iter().chain(&seen.reads);
        return seen.frozen_ms > 0 && outages.all(|outage| outage.longest.ms <= 2 * seen.frozen_ms);
    }
    baseline.limit_ms.checked_sub(seen.frozen_ms).is_none_or(stalls_with)
}

/// A node that stops on a disk error needs no operator if a restart fixes it: stopping is the right reaction, and a supervisor restarts it.
fn needs_operator(seen: &Observation, control: &Control) -> bool {
    let is_usual = !control.troubled_nodes.is_empty();
    match seen.numbers.as_ref().and_then(|numbers| numbers.recovery) {
        Some(Recovery::ClusterStaysDown | Recovery::AfterRepair | Recovery::AfterNodeRepair) => true,
        Some(Recovery::NodeStaysDown) if !is_usual => true,
        _ => seen.has_unexplained_failure && !is_usual,
    }
}

#[cfg(test)]
mod tests;
