//! Whether an event of the nodes happened.
//!
//! Invariant: an event that did happen is shown, and one that did not is only said to be absent where the run and every
//! node's trace are whole.

use checker::trace::{SnapshotState, Trace, TracedNode};
use checker::verdict::{Actor, Evidence, Verdict};
use events::{Followed, Happening};
use rundir::exits::ExitExcuse;
use script::model::Script;
use stores::system::Role;
use suite::{Behaviour, ClaimedEvent, When};

use super::{CUT_OFF, holds, seconds, violated};
use crate::evidence::RecordedRun;

/// Two clocks of a host differ by less than one part in this many.
const SLEW: u64 = 1000;

pub(super) fn judge(
    claim: &Behaviour,
    script: Option<&Script>,
    recorded: &RecordedRun,
) -> Result<Verdict, String> {
    let mut window = super::window(&claim.part, recorded)?;
    if claim.when == When::Occurs {
        if let Some(label) = &claim.part.after
            && script.is_some_and(|script| script.acts_at(label))
        {
            window.from = super::label_begin(label, recorded)?;
        }
        // Traces use a clock that is never corrected. Steps use one that the host may be slewing.
        (window.from, window.to) =
            (window.from - window.from / SLEW, window.to.saturating_add(window.to / SLEW));
    }
    if claim.event == ClaimedEvent::Exits && claim.part.until.is_none() {
        // An exit is on record from when it was noticed, which may be after the last step has seen it.
        window.to = u64::MAX;
    }
    let seen = match claim.event {
        ClaimedEvent::Exits => exits(recorded)?,
        _ if recorded.trace.events.is_empty() => return Err("there is no trace of any node".to_owned()),
        event => traced(event, &recorded.trace),
    };
    let meant = |seen: &Seen| {
        window.holds(seen.at)
            && claim.node.as_ref().is_none_or(|node| *node == seen.node)
            && claim.term.is_none_or(|term| seen.term == Some(term))
    };
    let seen: Vec<Seen> = seen.into_iter().filter(meant).collect();
    match (claim.when, seen.first()) {
        (When::Occurs, Some(first)) => {
            let unit =
                format!("such events, the first at {}: {} {}", seconds(first.at), first.node, first.what);
            Ok(holds(seen.len() as u64, unit))
        }
        (When::Never, Some(first)) => {
            let evidence = Evidence {
                start: first.at,
                end: Some(first.at),
                actor: Actor::node(&first.node),
                call: None,
                what: first.what.clone(),
            };
            Ok(violated(format!("{} {}, which it was never to do", first.node, first.what), vec![evidence]))
        }
        (when, None) => {
            if let Some(damage) = &recorded.trace_damage {
                return Err(damage.clone());
            }
            if !recorded.is_whole() {
                return Err(CUT_OFF.to_owned());
            }
            match when {
                When::Never => Ok(holds(0, format!("events `{}`", claim.event.name()))),
                When::Occurs => Ok(violated(
                    format!("no event `{}` happened", claim.event.name()),
                    vec![nothing(recorded)],
                )),
            }
        }
    }
}

/// The evidence that all traces were read and that none of them contains the claimed event.
fn nothing(recorded: &RecordedRun) -> Evidence {
    let end = recorded.trace.events.last().map(|event| event.time);
    let what = format!("{} events, none of them meant", recorded.trace_events);
    Evidence::period(0, end, Actor::other("all nodes"), what)
}

/// An event that a claim may mean.
struct Seen {
    at: u64,
    node: String,
    term: Option<u64>,
    what: String,
}

fn exits(recorded: &RecordedRun) -> Result<Vec<Seen>, String> {
    let record = recorded.record.as_ref().ok_or("the run ended without a record of the nodes that exited")?;
    let seen = record.unexpected_exits().chain(record.excused_exits(ExitExcuse::Damage)).map(|exit| Seen {
        at: exit.at,
        node: exit.node.clone(),
        term: None,
        what: exit.summary(),
    });
    Ok(seen.collect())
}

fn traced(wanted: ClaimedEvent, trace: &Trace) -> Vec<Seen> {
    let seen = events::follow_trace(trace).filter_map(|followed| {
        let what = words(wanted, &followed, trace)?;
        let event = followed.event;
        Some(Seen { at: event.at, node: trace.name(event.node).to_owned(), term: event.term, what })
    });
    seen.collect()
}

/// The event in words, if it is the wanted one.
fn words(wanted: ClaimedEvent, followed: &Followed<TracedNode>, trace: &Trace) -> Option<String> {
    let list =
        |nodes: &[TracedNode]| nodes.iter().map(|node| trace.name(*node)).collect::<Vec<_>>().join(", ");
    let event = &followed.event;
    let term = followed.event.term?;
    let stood = matches!(followed.role_before, Some(Role::Leader | Role::Candidate));
    Some(match (wanted, &event.what) {
        (ClaimedEvent::Elected, Happening::Role { role: Role::Leader, votes }) => {
            format!("leads term {term}, voted for by {}", list(votes))
        }
        (ClaimedEvent::Campaigns, Happening::Role { role: Role::Candidate, .. }) => {
            format!("asks for votes in term {term}")
        }
        (ClaimedEvent::AsksPreVote, Happening::Role { role: Role::PreCandidate, .. }) => {
            format!("asks for pre-votes in term {term}")
        }
        (ClaimedEvent::Follows, Happening::Role { role: Role::Follower, .. }) if stood => {
            format!("follows in term {term}")
        }
        // A vote for oneself says nothing about the others.
        (ClaimedEvent::Votes, Happening::Vote { to }) if *to != event.node => {
            format!("votes for {} in term {term}", trace.name(*to))
        }
        (ClaimedEvent::Truncates, Happening::Truncate { from }) => {
            format!("removes its log from index {from} on")
        }
        (ClaimedEvent::TakesSnapshot, Happening::Snapshot { state: SnapshotState::Taken, index }) => {
            format!("takes a snapshot up to entry {index}")
        }
        (ClaimedEvent::InstallsSnapshot, Happening::Snapshot { state: SnapshotState::Installed, index }) => {
            format!("installs a snapshot up to entry {index}")
        }
        (ClaimedEvent::Restarts, Happening::Boot { count: Some(count @ 2..) }) => {
            format!("starts again (start {count})")
        }
        (ClaimedEvent::CommitsOldTerm, Happening::Commit { index, entry_term, acks })
            if !acks.is_empty() && *entry_term < term =>
        {
            format!("commits entry {index} of term {entry_term} in term {term}, counting {}", list(acks))
        }
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use checker::trace::TraceBuilder;
    use rundir::{EndRecord, Phase, PhaseRecord, RunRecord};
    use suite::RunSection;

    use super::*;

    /// A run whose steps began at 2 ns and were over at 5.
    fn recorded(lines: &[&str], end: EndRecord) -> RecordedRun {
        let mut builder = TraceBuilder::new(0);
        builder.read("trace", lines).unwrap();
        let phase = |phase, at| PhaseRecord { phase, at, events: 0 };
        let phases = vec![phase(Phase::Faults, 2), phase(Phase::Healing, 5)];
        let record = RunRecord { end, phases, ..RunRecord::empty() };
        RecordedRun { trace: builder.finish(), record: Some(record), ..RecordedRun::default() }
    }

    fn judge(claim: &Behaviour, recorded: &RecordedRun) -> Result<Verdict, String> {
        super::judge(claim, None, recorded)
    }

    fn claim(when: When, event: ClaimedEvent) -> Behaviour {
        Behaviour { when, event, node: None, term: None, part: RunSection::default() }
    }

    const LINES: [&str; 6] = [
        r#"{"t":1,"n":"n1","term":1,"ev":"role","role":"candidate"}"#,
        r#"{"t":1,"n":"n1","term":1,"ev":"vote","to":"n1"}"#,
        r#"{"t":2,"n":"n1","term":1,"ev":"role","role":"leader","votes":["n1","n2"]}"#,
        r#"{"t":3,"n":"n1","term":2,"ev":"role","role":"follower"}"#,
        r#"{"t":4,"n":"n2","term":2,"ev":"commit","index":3,"entry_term":1,"acks":["n2","n3"]}"#,
        r#"{"t":6,"n":"n2","term":2,"ev":"truncate","from":3}"#,
    ];

    #[test]
    fn events_are_found_by_node_and_term() {
        let run = recorded(&LINES, EndRecord::Complete);
        let elected = claim(When::Occurs, ClaimedEvent::Elected);
        assert!(matches!(judge(&elected, &run), Ok(Verdict::Holds(_))));
        let by_another = Behaviour { node: Some("n2".to_owned()), ..elected.clone() };
        assert!(matches!(judge(&by_another, &run), Ok(Verdict::Violated(_))));
        let later = Behaviour { term: Some(2), when: When::Never, ..elected };
        assert!(matches!(judge(&later, &run), Ok(Verdict::Holds(_))));
        for event in [ClaimedEvent::Follows, ClaimedEvent::CommitsOldTerm] {
            assert!(matches!(judge(&claim(When::Occurs, event), &run), Ok(Verdict::Holds(_))), "{event:?}");
            assert!(matches!(judge(&claim(When::Never, event), &run), Ok(Verdict::Violated(_))), "{event:?}");
        }
        assert!(matches!(judge(&claim(When::Never, ClaimedEvent::Votes), &run), Ok(Verdict::Holds(_))));
    }

    #[test]
    fn what_came_before_the_steps_or_after_them_is_not_claimed_about() {
        let run = recorded(&LINES, EndRecord::Complete);
        assert!(matches!(judge(&claim(When::Never, ClaimedEvent::Campaigns), &run), Ok(Verdict::Holds(_))));
        assert!(matches!(
            judge(&claim(When::Occurs, ClaimedEvent::Truncates), &run),
            Ok(Verdict::Violated(_))
        ));
    }

    #[test]
    fn a_reaction_may_come_before_the_end_of_a_step_that_acts() {
        let holds = |step: &str, when| {
            let line = serde_json::json!({ "from": 2, "t": 4, "line": 1, "step": step, "label": "x", "seen": "", "came": "done" });
            let mut run = recorded(&LINES, EndRecord::Complete);
            run.steps.push(serde_json::from_value(line).unwrap());
            let mut claim = claim(when, ClaimedEvent::Follows);
            claim.part.after = Some("x".to_owned());
            let text = format!(
                "version: 1\nname: t\nsystem: {{ use: raftkv, nodes: 3 }}\nsteps:\n  - {{ {step}, label: x }}\nexpect: safe\n"
            );
            let suite = suite::read("t", text.as_bytes(), &[], &suite::registry());
            let suite = suite.unwrap_or_else(|problems| panic!("{problems}"));
            matches!(super::judge(&claim, suite.script.as_ref(), &run), Ok(Verdict::Holds(_)))
        };
        for step in ["heal: all", "restart: n1", "campaign: n2", "parallel: [[kill: n1], [kill: n2]]"] {
            assert!(holds(step, When::Occurs) && holds(step, When::Never), "{step}");
        }
        for step in ["wait: converged()", "parallel: [[kill: n1], [wait: converged()]]"] {
            assert!(!holds(step, When::Occurs), "{step}");
        }
    }

    #[test]
    fn absence_is_not_concluded_from_a_trace_with_holes_or_a_run_without_an_end() {
        let run = recorded(&LINES, EndRecord::Complete);
        let holes = RecordedRun { trace_damage: Some("there is no trace of n3".to_owned()), ..run };
        for run in [holes, recorded(&LINES, EndRecord::Interrupted), recorded(&LINES, EndRecord::Failed)] {
            assert!(judge(&claim(When::Never, ClaimedEvent::Truncates), &run).is_err());
            assert!(judge(&claim(When::Occurs, ClaimedEvent::Truncates), &run).is_err());
            assert!(matches!(
                judge(&claim(When::Occurs, ClaimedEvent::Elected), &run),
                Ok(Verdict::Holds(_))
            ));
            assert!(matches!(
                judge(&claim(When::Never, ClaimedEvent::Elected), &run),
                Ok(Verdict::Violated(_))
            ));
        }
        assert!(
            judge(&claim(When::Never, ClaimedEvent::Elected), &recorded(&[], EndRecord::Complete)).is_err()
        );
        assert!(judge(&claim(When::Never, ClaimedEvent::Exits), &RecordedRun::default()).is_err());
    }
}
