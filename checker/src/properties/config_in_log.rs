//! `config-in-log`: a node gives a configuration up when its entry leaves the log.
//!
//! ```yaml
//! checks: [config-in-log]
//! ```
//!
//! A configuration counts as soon as it is in the log. A later leader may replace that entry. The node must then go back to the
//! configuration before, or it counts by members that nobody agreed on. The reader of a violation sees the configuration and the
//! removal. Reference: Ongaro's thesis, section 4.1.

use vocabulary::event::EventKind::{Append, Truncate};
use vocabulary::event::EventKinds;

use super::input::CONFIGURATION_EVENTS;
use super::walk::Walk;
use super::{Applies, Harm, PropertyInput, PropertyKind, Run, evidence};
use crate::params::Params;
use crate::trace::{ConfigState, SnapshotState, TraceEventKind};
use crate::verdict::{Budget, Verdict};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::CONFIG_IN_LOG,
    summary: "A node gives a configuration up when its entry leaves the log.",
    example: "checks: [config-in-log]",
    settings: &[],
    needs: PropertyInput::Trace(CONFIGURATION_EVENTS.and(EventKinds::of(&[Append, Truncate]))),
    shows: Harm::BrokenRule,
    applies: Applies::OnlyIfNamed,
    judge,
};

/// The latest configuration in the log of a node.
#[derive(Clone, Copy)]
struct Latest {
    index: u64,
    appended_at: usize,
    removed_at: Option<usize>,
}

fn judge(run: &Run<'_>, _: &Params, budget: &Budget<'_>) -> Verdict {
    let trace = run.trace;
    let mut examined = 0;
    let mut nodes: Vec<Option<Latest>> = vec![None; trace.nodes.len()];
    let mut walk = Walk::new(trace, budget);
    while let Some((position, event)) = walk.step() {
        let latest = &mut nodes[event.node.0 as usize];
        match (event.what, *latest) {
            (TraceEventKind::Config(config), _) if config.state == ConfigState::Append => {
                examined += 1;
                *latest = Some(Latest { index: config.index, appended_at: position, removed_at: None });
            }
            (TraceEventKind::Boot(_), _)
            | (TraceEventKind::Config(_), Some(Latest { removed_at: Some(_), .. })) => *latest = None,
            (TraceEventKind::Truncate(from), Some(known)) if from <= known.index => {
                *latest = Some(Latest { removed_at: Some(position), ..known });
            }
            // The log goes on, and no line has shown another configuration.
            (
                TraceEventKind::Append(_) | TraceEventKind::Snapshot(SnapshotState::Installed, ..),
                Some(Latest { index, appended_at, removed_at: Some(removed_at) }),
            ) => {
                return evidence::violated(
                    format!(
                        "{} removed entry {index} and kept the configuration of that entry",
                        trace.name(event.node)
                    ),
                    vec![evidence::event(trace, appended_at), evidence::event(trace, removed_at)],
                );
            }
            _ => {}
        }
    }
    walk.holds(examined, "configurations")
}
