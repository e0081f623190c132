//! Whether a run has put the store through enough for a pass.
//!
//! Invariant: chance alone does not make a run vacuous. A fault of a mix may be skipped because another one is in its way, and
//! may not be drawn at all. Both are said, and neither shows that the fault could never be installed.

use std::collections::BTreeSet;

use checker::history::{Operation, visible};
use rundir::application::RetryCounts;
use rundir::plan::Plan;
use rundir::{FaultOutcome, FaultSpan, Nanos, RunRecord};

use super::{Exercised, Item, Omission, Skipped};
use crate::evidence::RecordedRun;
use crate::limitations::{Effect, reason};

/// If a fault was skipped this often for one reason and never installed, that is not bad luck.
const SKIPS_MIN: u64 = 3;
/// The cluster may still be recovering for this long after a fault.
const RECOVERY_NS: Nanos = 1_000_000_000;

/// Why the disk faults of a run prove nothing: the store keeps its data elsewhere, in memory, or where the watch of files does not see it.
pub(super) fn unreached_data(recorded: &RecordedRun) -> Option<String> {
    let record = recorded.record.as_ref()?;
    let is_acknowledged_write = |call: Operation<'_>| call.reply().is_some() && workloads::is_write(call.op);
    reason(record, Effect::PreventsPass).or_else(|| {
        reason(record, Effect::PreventsPassAfterWrites)
            .filter(|_| recorded.history.operations().any(is_acknowledged_write))
    })
}

/// Why no run can pass until the store file is corrected, if that is so.
pub(crate) fn of_store_file(plan: &Plan, recorded: &RecordedRun, exercised: &Exercised) -> Option<String> {
    let record = recorded.record.as_ref()?;
    if exercised.unreached_data.is_some() {
        return exercised.unreached_data.clone();
    }
    let declares_leader = plan.suite.system.facts().leader_question.is_some();
    if declares_leader && record.leaders.as_ref().is_some_and(Vec::is_empty) {
        let answer = record.leader_answer.as_deref().map(|answer| format!(" ({})", visible(answer)));
        return Some(format!(
            "no node ever said that it leads{}. Check `leader:` in the store file with `raftcheck try`",
            answer.unwrap_or_default()
        ));
    }
    None
}

/// Why the situation that the suite is about has not come about, if it has not.
pub(crate) fn of_faults(plan: &Plan, recorded: &RecordedRun, exercised: &Exercised) -> Option<String> {
    let record = recorded.record.as_ref()?;
    if let Some(situation) = exercised.omission_of(&Item::Situation).filter(|_| !has_own_verdict(plan)) {
        return Some(situation.to_string());
    }
    let spans = &recorded.faults.spans;
    let could_never = |skipped: &&Skipped| {
        let is_no_chance =
            plan.has_steps() || skipped.count >= SKIPS_MIN || was_skipped_in_peace(&skipped.fault, spans);
        plan.demands.every_fault && is_no_chance && !was_installed(&skipped.fault, spans)
    };
    if let Some(Skipped { fault, why, .. }) = exercised.skipped.iter().find(could_never) {
        return Some(format!("`{fault}` could never be installed: {}", visible(why)));
    }
    if plan.demands.every_fault
        && recorded.is_whole()
        && let Some(why) = without_effect(plan, record, exercised)
    {
        return Some(why);
    }
    if plan.demands.answered_retry && record.retries.is_none_or(|retries| retries.answered == 0) {
        return Some(why_no_retry(record.retries));
    }
    (plan.demands.leader_change && exercised.leader_changes == Some(0)).then(|| {
        "the suite takes the leader out, and no other node ever took over. Run it for longer, or state `failover:` in the \
         store file if a failover takes long"
            .to_owned()
    })
}

/// What has never taken effect: all the faults of a mix, or one kind of step.
fn without_effect(plan: &Plan, record: &RunRecord, exercised: &Exercised) -> Option<String> {
    let faults = plan.suite.faults.as_ref()?;
    let of_fault = |omission: &&Omission| matches!(omission.item, Item::Fault(_));
    let idle = exercised.omissions.iter().find(of_fault).map(|idle| exercised.missed_aim().unwrap_or(idle));
    if faults.steps.is_empty() {
        let why = idle.map(Omission::to_string).or_else(|| empty_plan(plan));
        return why.filter(|_| exercised.struck.is_empty());
    }
    let moment = record.missed_moments.keys().find(|name| !record.moments.contains_key(*name));
    let writes =
        plan.suite.writes_steps().map(|step| step.name()).find(|name| !exercised.writes.contains(*name));
    (idle.map(Omission::to_string))
        .or(moment.map(|name| {
            format!("the moment `{name}` never came. `within` under `faults` sets how long a step waits")
        }))
        .or(writes.map(|name| format!("the step `{name}` was never carried out in full")))
}

pub(crate) fn empty_plan(plan: &Plan) -> Option<String> {
    let is_empty = plan.suite.faults.is_some() && plan.faults.is_empty() && !plan.has_steps();
    is_empty.then(|| {
        "the plan holds no fault: with these `every` and `for`, none fits into `duration`".to_owned()
    })
}

fn why_no_retry(retries: Option<RetryCounts>) -> String {
    match retries {
        None => "no call of this workload has an id, so none was retried. Put `{request-id}` into the requests of updates, or list \
                 them under `request-ids` for a client program"
            .to_owned(),
        Some(RetryCounts { calls: 0, .. }) => "no update had an unknown outcome, so none was retried".to_owned(),
        Some(_) => "the store answered no retry. It must answer a repeated request with the result of the first one".to_owned(),
    }
}

/// A remark on the kinds of fault that the suite names, and that this run has not installed.
pub(crate) fn untested_faults(plan: &Plan, recorded: &RecordedRun) -> Option<String> {
    let named = plan.suite.faults.iter().flat_map(|faults| faults.uses()).map(|used| used.fault.as_str());
    let never: BTreeSet<&str> = named.filter(|fault| !was_installed(fault, &recorded.faults.spans)).collect();
    (plan.demands.every_fault && recorded.is_whole() && !never.is_empty()).then(|| {
        format!("this run says nothing about these faults of the suite: {}", Vec::from_iter(never).join(", "))
    })
}

fn was_installed(kind: &str, spans: &[FaultSpan]) -> bool {
    spans.iter().any(|span| span.kind == kind && span.is_installed())
}

/// Whether a fault of this kind was skipped although no other fault was active, or had just ended.
fn was_skipped_in_peace(kind: &str, spans: &[FaultSpan]) -> bool {
    let is_busy = |at: Nanos| {
        let mut earlier = spans.iter().filter(|span| span.was_injected() && span.start <= at);
        earlier.any(|span| span.end().is_none_or(|end| at < end.saturating_add(RECOVERY_NS)))
    };
    let mut skipped = spans.iter().filter(|span| matches!(span.outcome, FaultOutcome::Skipped { .. }));
    skipped.any(|span| span.kind == kind && !is_busy(span.start))
}

/// Why a scenario says itself that its situation did not come about.
pub(crate) fn stated_by_steps(plan: &Plan, recorded: &RecordedRun) -> Option<String> {
    super::situation::stated_by_steps(recorded).filter(|_| !has_own_verdict(plan))
}

/// A rule and an answer say `not tested` if their situation did not come about, so their runs need not be vacuous.
fn has_own_verdict(plan: &Plan) -> bool {
    plan.demands.is_question || plan.suite.script.as_ref().is_some_and(|script| script.rule.is_some())
}

#[cfg(test)]
mod tests {
    use nemesis::target::Effect;
    use rundir::plan::Demands;
    use rundir::{FaultEvent, FaultLine, LeaderRecord, Phase, PhaseRecord};

    use super::*;
    use crate::FaultCounts;
    use crate::exercised::skipped;

    const MIX: &str = "{ every: 1s, mix: [{ kill: { for: 1s } }, { pause: { for: 1s } }] }";
    const STEPS: &str = "{ steps: [{ pause: { for: 1s } }, { kill: { for: 1s } }] }";

    fn plan(faults: &str, demands: Demands) -> Plan {
        let text = format!(
            "version: 1\nname: s\nsystem: {{ use: raftkv, nodes: 3 }}\nworkload: {{ kind: register }}\nduration: 9s\nfaults: {faults}\n"
        );
        let suite = suite::read("s.yaml", text.as_bytes(), &[], &suite::registry()).unwrap();
        Plan { demands, ..Plan::draw(suite, "", &[], 1).unwrap() }
    }

    /// One event every 600 ms: `P` installs a pause, `p` undoes it, `.` is nothing, and a digit skips a kill of that node.
    fn recorded(events: &str) -> RecordedRun {
        let line = |(at, letter): (usize, char)| {
            let t = at as u64 * 600_000_000;
            let (fault, event) = match letter {
                'P' => ("pause", FaultEvent::Installed { requested: t, effective: t, proof: String::new() }),
                'p' => {
                    ("pause", FaultEvent::Undone { how: String::new(), effect: Effect::Seen(String::new()) })
                }
                '.' => return None,
                node => ("kill", FaultEvent::Skipped { why: format!("n{node} is busy") }),
            };
            Some(FaultLine {
                target: None,
                t,
                id: if fault == "pause" { 0 } else { 1 + at as u64 },
                fault: fault.to_owned(),
                what: String::new(),
                event,
            })
        };
        let mut recorded = RecordedRun { record: Some(RunRecord::empty()), ..RecordedRun::default() };
        let lines: Vec<FaultLine> = events.chars().enumerate().filter_map(line).collect();
        recorded.faults.spans = FaultSpan::all(&lines, None);
        recorded.faults.injected = events.matches('P').map(|_| "pause".to_owned()).collect();
        recorded
    }

    fn lack(plan: &Plan, recorded: &RecordedRun) -> Option<String> {
        of_faults(plan, recorded, &Exercised::new(plan, recorded, &[]))
    }

    #[test]
    fn a_mix_needs_one_fault_with_an_effect_and_steps_need_each_of_theirs() {
        let demands = Demands { every_fault: true, ..Demands::default() };
        let mut idle = recorded("Pp");
        idle.faults.injected.clear();
        assert!(lack(&plan(MIX, demands), &idle).unwrap().starts_with("no `pause` took effect"));
        let why = lack(&plan(STEPS, demands), &recorded("Pp"));
        assert_eq!(why.as_deref(), Some("no `kill` took effect (the run never came to it)"));

        let waiting = plan("{ steps: [{ wait: snapshot }, { pause: { for: 1s } }] }", demands);
        let mut run = recorded("Pp");
        run.record.as_mut().unwrap().missed_moments.insert("snapshot".to_owned(), 1);
        assert!(lack(&waiting, &run).unwrap().starts_with("the moment `snapshot` never came"));
        run.record.as_mut().unwrap().moments.entry("snapshot".to_owned()).or_default();
        assert_eq!(lack(&waiting, &run), None);
    }

    #[test]
    fn a_fault_that_could_never_be_installed_differs_from_one_with_bad_luck() {
        let demands = Demands { every_fault: true, ..Demands::default() };
        let mix = plan(MIX, demands);
        for events in ["Pp", "P1p", "P12p", "Pp1"] {
            assert_eq!(lack(&mix, &recorded(events)), None, "{events}");
            assert!(untested_faults(&mix, &recorded(events)).unwrap().ends_with(": kill"));
        }
        for events in ["1Pp", "Pp.1", "P123p"] {
            let why = lack(&mix, &recorded(events));
            assert_eq!(why.as_deref(), Some("`kill` could never be installed: n1 is busy"), "{events}");
        }
        assert!(lack(&plan(STEPS, demands), &recorded("P1p")).is_some(), "nothing in steps is drawn");
        assert_eq!(lack(&plan(STEPS, Demands::default()), &recorded("P1p")), None);
    }

    #[test]
    fn a_suite_that_takes_the_leader_out_needs_a_new_one() {
        let plan = plan(MIX, Demands { leader_change: true, ..Demands::default() });
        let with_leaders = |times: &[Nanos]| {
            let mut recorded = recorded("Pp");
            let record = recorded.record.as_mut().unwrap();
            let leader =
                |(node, at): (u16, &Nanos)| LeaderRecord { node: stores::system::NodeId(node), at: *at };
            record.leaders = Some((1..).zip(times).map(leader).collect());
            let phase = |phase, at| PhaseRecord { phase, at, events: 0 };
            record.phases = vec![phase(Phase::Faults, 10), phase(Phase::Settling, 20)];
            lack(&plan, &recorded)
        };
        assert!(with_leaders(&[5]).unwrap().contains("no other node ever took over"));
        assert!(with_leaders(&[3, 5]).is_some(), "these two led before the first fault");
        assert!(with_leaders(&[15]).is_some(), "the first leader replaces nobody");
        assert_eq!(with_leaders(&[5, 15]), None);
    }

    #[test]
    fn the_line_names_kinds_and_reasons() {
        let exercised = Exercised {
            omissions: vec![crate::Omission::unjudged(crate::Item::DiskData, "not checked".to_owned())],
            leader_changes: Some(1),
            restarts: Some(2),
            struck: [("kill".to_owned(), 2), ("pause".to_owned(), 1)].into(),
            skipped: skipped(&recorded("12").faults.spans),
            crashes: 1,
            silent: vec!["n3".to_owned()],
            ..Exercised::default()
        };
        assert_eq!(
            exercised.brief(FaultCounts { installed: 3, ..FaultCounts::default() }),
            "3 faults, 1 leader change, 2 restarts, 1 crashed child process, n3 serves nothing, not all was checked"
        );
        assert_eq!(
            exercised.line(FaultCounts { installed: 3, skipped: 2, ..FaultCounts::default() }),
            "3 faults installed (kill 2, pause 1), 2 skipped (kill: n1 is busy); 1 leader change, 2 restarts"
        );
        assert_eq!(
            Exercised::default().line(FaultCounts::default()),
            "0 faults installed; leaders not visible"
        );
    }
}
