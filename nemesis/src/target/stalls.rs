//! Nodes whose threads are stalled.
//!
//! The stalls outlast a restart. In steps, other faults may meet the same nodes meanwhile: they bring about the elections and recoveries
//! whose code seldom runs.

use cluster::control::ClusterControl;
use cluster::stalls::{Stall, StalledPlace};
use stores::ids::list;
use stores::system::{BoxFuture, NodeId};

use super::family::{Before, Family, Undoing};
use crate::outcome::{Effect, Injection, Undone};

/// The most lines of one function that an effect names.
const LINES_MAX: usize = 4;

impl Family for Stall {
    fn describe(&self) -> String {
        let places = match &self.places[..] {
            [] => "random places".to_owned(),
            [one] => format!("`{}`", one.escape_debug()),
            many => format!("{} places", many.len()),
        };
        format!("threads of {} stall at {places}", list(&self.nodes))
    }

    fn processes(&self) -> &[NodeId] {
        &self.nodes
    }

    /// A node with a slow thread still runs and answers.
    fn takes_out(&self) -> usize {
        0
    }

    fn install<'a>(&'a self, control: &'a dyn ClusterControl) -> BoxFuture<'a, Injection> {
        Box::pin(async {
            match control.begin_stall(self).await {
                Ok(proof) => Injection::installed(proof),
                Err(error) if error.did_nothing() => Injection::Skipped(error.to_string()),
                Err(error) => Injection::Indeterminate(error.to_string()),
            }
        })
    }

    fn effect(&self, _: &Before, control: &dyn ClusterControl) -> Effect {
        let stalled = control.stalled(self);
        if stalled.is_empty() {
            return Effect::None("no thread came to one of the places".to_owned());
        }
        let unreached = self.places.iter().filter(|place| stalled.iter().all(|stall| stall.place != **place));
        let unreached = unreached.map(|place| format!("none in `{}`", place.escape_debug()));
        Effect::Seen(format!(
            "stalls: {}",
            Vec::from_iter(stalled.iter().map(in_words).chain(unreached)).join("; ")
        ))
    }

    fn undo<'a>(&'a self, control: &'a dyn ClusterControl) -> Undoing<'a> {
        Box::pin(async {
            control.end_stall(self);
            Ok(Undone::new("no further thread is stalled"))
        })
    }
}

/// "12 in `commit` (kv.c:38, kv.c:39)".
fn in_words(stalled: &StalledPlace) -> String {
    let StalledPlace { place, lines, count, .. } = stalled;
    let lines = match lines.len() {
        0 => String::new(),
        1..=LINES_MAX => format!(" ({})", lines.join(", ").escape_debug()),
        count => format!(" (at {count} lines)"),
    };
    format!("{count} in `{}`{lines}", place.escape_debug())
}
