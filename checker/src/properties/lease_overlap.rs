//! `lease-overlap`: no node answers reads by its lease while another one leads a later term.
//!
//! ```yaml
//! checks: [lease-overlap]
//! checks: [{ lease-overlap: { slack: 500ms } }]
//! ```
//!
//! The times of the traces are those of one clock of the host. A line may be written later than its event was decided, because its
//! process stood still in between; so one late line proves nothing. A violation is two answers under a lease of one term, both after the
//! election of another node in a later term, and further apart than the slack. The second was then decided after the first. The reader of
//! a violation sees the election and the two answers. Reference: Ongaro's thesis, section 6.4.1.

use rustc_hash::FxHashMap;
use vocabulary::event::EventKind::{Read, Role};
use vocabulary::event::EventKinds;

use super::walk::Walk;
use super::{Applies, Harm, PropertyInput, PropertyKind, Run, evidence};
use crate::params::{Param, Params, Setting, SettingType};
use crate::trace::{TraceEvent, TraceEventKind, TracedNode, TracedReadMode, TracedRole};
use crate::verdict::{Budget, Verdict};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::LEASE_OVERLAP,
    summary: "No node answers reads by its lease while another one leads a later term.",
    example: "checks: [lease-overlap]",
    settings: &[Setting {
        name: "slack",
        kind: SettingType::Duration,
        default: Some("100ms"),
        doc: "How far apart the two answers must be to count as a violation.",
    }],
    needs: PropertyInput::Trace(EventKinds::of(&[Role, Read])),
    shows: Harm::BrokenRule,
    applies: Applies::Usually,
    judge,
};

const SLACK_NS: u64 = 100_000_000;

/// The first answer of a node by its lease after the election of another one.
#[derive(Clone, Copy)]
struct Answer {
    position: usize,
    time: u64,
    election: usize,
}

fn judge(run: &Run<'_>, params: &Params, budget: &Budget<'_>) -> Verdict {
    let trace = run.trace;
    let slack = match params.0.get("slack") {
        Some(Param::Duration(ns)) => *ns,
        _ => SLACK_NS,
    };
    // The election of the highest term so far, and the first answer of each node in each term after a later election.
    let mut elected: Option<(TraceEvent, usize)> = None;
    let mut first: FxHashMap<(TracedNode, u64), Answer> = FxHashMap::default();
    let mut examined = 0;
    let mut walk = Walk::new(trace, budget);
    while let Some((position, event)) = walk.step() {
        match event.what {
            TraceEventKind::Role(TracedRole::Leader, _)
                if elected.is_none_or(|(last, _)| last.term < event.term) =>
            {
                elected = Some((event, position));
            }
            TraceEventKind::Read(TracedReadMode::Lease, _) => {
                examined += 1;
                let other =
                    |(last, _): &(TraceEvent, usize)| last.term > event.term && last.node != event.node;
                let Some((_, election)) = elected.filter(other) else { continue };
                let answer = Answer { position, time: event.time, election };
                let Answer { position: answer, time, election } =
                    *first.entry((event.node, event.term)).or_insert(answer);
                if event.time - time <= slack {
                    continue;
                }
                let later = trace.event(election);
                let who = trace.name(event.node);
                let other = trace.name(later.node);
                let summary = format!(
                    "{who} answers reads by its lease of term {} while {other} leads term {}",
                    event.term, later.term
                );
                let read = |at| {
                    evidence::instant(
                        trace,
                        at,
                        format!("answers a read by its lease of term {}", event.term),
                    )
                };
                let items = vec![evidence::event(trace, election), read(answer), read(position)];
                return evidence::violated(summary, items);
            }
            _ => {}
        }
    }
    walk.holds(examined, "reads by lease")
}
