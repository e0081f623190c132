//! The checks `load` and `invariants`, and what a run says about its retries.
//!
//! Invariant: a failure counts only if the same command or request has worked before the faults, and the cluster serves again.

use std::collections::{BTreeMap, BTreeSet};

use checker::history::visible;
use checker::verdict::{Actor, Coverage, Evidence, Verdict, counted};
use rundir::application::{InvariantRecord, LastAnswers, LoadExit, LoadRecord, LoadTrial, RetryCounts};
use rundir::plan::Plan;
use stores::application::{Holds, InvariantAnswer, InvariantFacts};
use stores::system::NodeId;

use crate::evidence::RecordedRun;
use crate::restores::Restores;
use crate::{
    Check, INVARIANTS, Item, LOAD, Omission, expected, load_calls, load_failures, undecided, violated,
};

/// The most characters of an answer in a proof.
const SHOWN_MAX: usize = 160;

/// The functions whose repetition shows only if another update comes in between, or never.
const IDEMPOTENT: [&str; 3] = ["write", "delete", "add"];

/// What the application adds to the verdict of a run.
#[derive(Default)]
pub(crate) struct JudgedApplication {
    pub(crate) checks: Vec<Check>,
    pub(crate) unchecked: Vec<Omission>,
    pub(crate) remarks: Vec<String>,
    pub(crate) vacuous: Option<String>,
    /// Why the load is of no use as it is.
    pub(crate) refusal: Option<String>,
}

/// One thing that is wrong. Its `message` is the same in each run that shows it.
pub(crate) struct Failure {
    pub(crate) message: String,
    pub(crate) summary: String,
    evidence: Vec<Evidence>,
}

pub(crate) fn judge(plan: &Plan, recorded: &RecordedRun) -> JudgedApplication {
    let mut judged = JudgedApplication::default();
    let Some(record) = &recorded.record else { return judged };
    let mut leave_out = |what: String| {
        let item = Item::PartOfCheck(INVARIANTS.to_owned());
        judged.unchecked.push(Omission::unjudged(item, format!("not checked: {what}")));
    };
    if !recorded.restores.is_empty() {
        judged.remarks.push("the updates between the backup and its restore may be missing".to_owned());
    }
    judged.remarks.extend(record.retries.map(|RetryCounts { calls, answered }| match calls {
        0 => "no update had an unknown outcome, so clients retried nothing".to_owned(),
        _ => format!(
            "clients sent {} again under the same id after an unknown outcome, and got an answer to {answered}",
            counted(calls, "calls")
        ),
    }));
    let facts = plan.suite.system.facts();
    let shows_repetition = |function: &&str| {
        !IDEMPOTENT.contains(function) && facts.request_ids.iter().any(|with_id| with_id == function)
    };
    if record.retries.is_some() && !plan.suite.functions().iter().any(shows_repetition) {
        let remark = "a write that is applied twice rarely shows. Give `append` or `increment` an id, and use its workload";
        judged.remarks.push(remark.to_owned());
    }
    let Some(application) = &record.application else { return judged };
    let mut answers = 0;
    let mut doubts = BTreeMap::new();
    for invariant in facts.invariants() {
        let Some(seen) = application.invariants.get(&invariant.name) else { continue };
        let has_answered = |node: &&NodeId| {
            let answer = seen.after_recovery.as_ref().and_then(|last| last.answers.get(*node));
            answer.is_some_and(|answer| !matches!(answer, InvariantAnswer::Silent(_)))
        };
        let (heard, unheard): (Vec<NodeId>, Vec<NodeId>) = seen.control.keys().partition(has_answered);
        answers += seen.answers + heard.len() as u64;
        let name = &invariant.name;
        if heard.is_empty() && invariant.holds != Holds::Always && seen.after_recovery.is_some() {
            doubts.insert(INVARIANTS, format!("no node has answered `{name}` after the recovery"));
        } else if heard.is_empty() || (!unheard.is_empty() && seen.is_answered_by_all()) {
            leave_out(format!("`{name}` at {} after the recovery", stores::ids::list(&unheard)));
        } else if invariant.holds == Holds::Equal && heard.len() == 1 {
            leave_out(format!("whether `{name}` is equal, because only one node answers it"));
        }
    }
    let mut is_load_unproven = false;
    if let Some(load) = &application.load {
        judged.refusal = load_failures::without_fault(&plan.suite, recorded, load);
        let unproven =
            judged.refusal.clone().or_else(|| load_failures::without_control(&plan.suite, recorded, load));
        is_load_unproven = unproven.is_some() && load.violations.is_empty();
        let doubt = unproven.or_else(|| load_failures::after_restore(recorded, load));
        judged.remarks.extend(load_failures::remark(load).filter(|_| judged.refusal.is_none()));
        doubts.extend(doubt.map(|why| (LOAD, why)));
    }
    let starts = application.load.as_ref().map_or(0, |load| load.starts);
    for (name, examined, unit) in [(INVARIANTS, answers, "answers"), (LOAD, starts, "starts")] {
        let failure = failures(name, &facts, record, &recorded.restores).into_iter().next();
        let verdict = match failure.filter(|_| name != LOAD || !is_load_unproven) {
            Some(Failure { summary, evidence, .. }) => violated(summary, evidence),
            None if let Some(why) = doubts.remove(name) => undecided(why),
            None if examined > 0 => Verdict::Holds(Coverage::new(examined, unit)),
            None => continue,
        };
        judged.checks.push(Check::new(name, expected(name, &plan.suite), verdict));
    }
    if let Some(load) = &application.load {
        judge_coverage_of_load(plan, recorded, load, &mut judged);
    }
    judged
}

/// Notes whether the load has done nothing, or has done work that nothing judges.
fn judge_coverage_of_load(
    plan: &Plan,
    recorded: &RecordedRun,
    load: &LoadRecord,
    judged: &mut JudgedApplication,
) {
    let Some(record) = &recorded.record else { return };
    let calls = record.guests.as_ref().map_or((0, 0), |guests| (guests.own_calls, guests.own_calls_ok));
    judged.vacuous = match calls {
        (1.., 0) => Some("the load did no work: none of its calls was acknowledged".to_owned()),
        (0, _) if !load.has_connected => Some("the load did no work: it made no connection".to_owned()),
        _ => None,
    };
    let has_invariants = record.application.iter().any(|application| !application.invariants.is_empty());
    let is_judged = calls.0 > 0 || has_invariants || recorded.assertions.are_made();
    let has_codes =
        plan.suite.system.facts().load.as_ref().is_some_and(|load| !load.violation_codes.is_empty());
    let gap = if load.after_recovery == Some(LoadTrial::Undecided) {
        Some("the load after the recovery, because it did not end")
    } else if calls.0 > 0 && load_calls::check(&plan.suite).is_none() {
        Some("the calls of the load, which need the check `linearizable` or `read-after-write`")
    } else if has_codes && load.successes == 0 && load.violations.is_empty() {
        Some("the load's own verdict, because none of its starts came to its end")
    } else {
        (!is_judged && !has_codes)
            .then_some("the data of the load. Add `invariants`, or `violation` under `load`")
    };
    let item = Item::PartOfCheck(LOAD.to_owned());
    judged.unchecked.extend(gap.map(|gap| Omission::unjudged(item, format!("not checked: {gap}"))));
}

/// All that violates one of the two checks.
pub(crate) fn failures(
    check: &str,
    facts: &stores::system::StoreFacts,
    record: &rundir::RunRecord,
    restores: &Restores,
) -> Vec<Failure> {
    let Some(application) = &record.application else { return Vec::new() };
    if check == LOAD {
        return Vec::from_iter(application.load.as_ref().and_then(|load| of_load(load, restores)));
    }
    let failure = |invariant: &InvariantFacts| {
        let (what, evidence) =
            of_invariant(invariant, application.invariants.get(&invariant.name)?, restores)?;
        let message = format!("the invariant `{}` {what}", invariant.name);
        let request =
            Evidence::event(evidence.first()?.start, Actor::other("the request"), shown(&invariant.request));
        let expectation = if invariant.expected.is_empty() {
            String::new()
        } else {
            format!(". A right answer {}", invariant.expected)
        };
        Some(Failure {
            summary: format!("{message}{}", visible(&expectation)),
            message,
            evidence: [vec![request], evidence].concat(),
        })
    };
    facts.invariants().filter_map(failure).collect()
}

fn of_load(load: &LoadRecord, restores: &Restores) -> Option<Failure> {
    // The load cannot know which of its writes a restore has taken back.
    let stated = load.violations.iter().find(|exit| !restores.may_precede(exit.at));
    let (what, exits) = match (stated, &load.after_recovery) {
        (Some(exit), _) => ("has found a violation", std::slice::from_ref(exit)),
        (None, Some(LoadTrial::Fails { exits, .. })) => {
            ("worked before the faults, and fails on the recovered cluster", &exits[..])
        }
        _ => return None,
    };
    let evidence = |LoadExit { at, node, code, last_lines, .. }: &LoadExit| {
        let said = visible(&last_lines.join(" | ")).to_string();
        Evidence::event(
            *at,
            Actor::other("the load"),
            format!("turns to {node}, and exits with code {code}: {said}"),
        )
    };
    let message = format!("the load {what}");
    let said = stated
        .and_then(|exit| exit.last_lines.last())
        .map(|line| format!(": {}", shown(line)))
        .unwrap_or_default();
    Some(Failure {
        summary: format!("{message}{said}"),
        message: message + &said,
        evidence: exits.iter().map(evidence).collect(),
    })
}

fn of_invariant(
    invariant: &InvariantFacts,
    seen: &InvariantRecord,
    restores: &Restores,
) -> Option<(&'static str, Vec<Evidence>)> {
    // The nodes are empty for a while before a restore. An answer that the restore does not correct is still wrong after the recovery.
    if let Some(breach) =
        seen.breaches.iter().find(|breach| !restores.takes_back(breach.asked, breach.answered))
    {
        let what = format!("answers {}", shown(&breach.answer));
        return Some((
            "does not hold",
            vec![Evidence::period(breach.asked, Some(breach.answered), Actor::node(breach.node), what)],
        ));
    }
    let LastAnswers { since, at, answers } = seen.after_recovery.as_ref()?;
    let texts = BTreeSet::from_iter(answers.values().filter_map(InvariantAnswer::text));
    let has = |is_it: fn(&InvariantAnswer) -> bool| answers.values().any(is_it);
    let mut common = 0;
    let what = if has(|answer| matches!(answer, InvariantAnswer::Differs(_))) {
        "does not hold"
    } else if invariant.holds == Holds::Equal && texts.len() > 1 {
        let (first, last) = (texts.first()?, texts.last()?);
        common = first.bytes().zip(last.bytes()).take_while(|(one, other)| one == other).count();
        "differs between the nodes"
    } else if has(|answer| matches!(answer, InvariantAnswer::Error(_)))
        && (seen.is_answered_by_all()
            || answers.values().all(|answer| matches!(answer, InvariantAnswer::Error(_))))
    {
        "gets an error from the recovered cluster"
    } else {
        return None;
    };
    let evidence = answers.iter().filter_map(|(node, answer)| {
        let text = match answer {
            // A long answer is shown from just before its first difference.
            InvariantAnswer::Fits(text) | InvariantAnswer::Differs(text) if common > SHOWN_MAX / 2 => {
                format!("...{}", shown(&text[text.floor_char_boundary(common - SHOWN_MAX / 4)..]))
            }
            InvariantAnswer::Fits(text) | InvariantAnswer::Differs(text) | InvariantAnswer::Error(text) => {
                shown(text)
            }
            InvariantAnswer::Silent(_) => return None,
        };
        Some(Evidence::period(*since, Some(*at), Actor::node(node), format!("still answers {text}")))
    });
    Some((what, evidence.collect()))
}

pub(crate) fn shown(text: &str) -> String {
    let more = if text.len() > SHOWN_MAX { "..." } else { "" };
    format!("`{}{more}`", visible(&text[..text.floor_char_boundary(SHOWN_MAX)]))
}
