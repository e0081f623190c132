//! Fits the calls in the steps of a scenario to the workload of a store, and leaves out optional steps that the store cannot take.
//!
//! Scenarios are written with `put` and `get`. One history has one model, so on a store of sets or lists they become the calls of
//! that workload. A call that stays and cannot be made is refused by the reader, which names the missing key.

use stores::order::OrderKind;

use super::{ONE_OF, OPTIONAL};
use crate::decode::choice;
use crate::diagnostics::Diagnostics;
use crate::entries::SystemEntry;
use crate::tree::{MapEntry, YamlNode, YamlValue};

/// What happens to a step that the store cannot take.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Optional {
    No,
    Yes,
    /// The step is left out only if the store can take another such step of the same list.
    OneOf,
}

const OPTIONS: [(&str, Optional); 3] =
    [("true", Optional::Yes), ("false", Optional::No), (ONE_OF, Optional::OneOf)];

/// The calls and orders that a store can take in one run.
pub(super) struct StoreCalls<'a> {
    pub(super) store: &'a SystemEntry,
    /// The kind of its workload.
    pub(super) workload: &'a str,
}

impl StoreCalls<'_> {
    /// Fits all steps below this node.
    pub(super) fn fit(&self, node: &mut YamlNode, out: &mut Diagnostics) {
        match &mut node.value {
            YamlValue::List(steps) => self.fit_steps(steps, out),
            YamlValue::Map(entries) => {
                for entry in entries {
                    self.rename(entry);
                    self.fit(&mut entry.value, out);
                }
            }
            YamlValue::Scalar(_) | YamlValue::Null => {}
        }
    }

    fn fit_steps(&self, steps: &mut Vec<YamlNode>, out: &mut Diagnostics) {
        let fitted = Vec::from_iter(steps.iter_mut().map(|step| {
            let optional = take_optional(step, out);
            self.fit(step, out);
            (optional, optional == Optional::No || self.can_take(step))
        }));
        // If the store can take none of the alternatives, the first one stays, so that the reader names its key.
        let needed = fitted.iter().position(|(optional, _)| *optional == Optional::OneOf);
        let needed = needed.filter(|_| !fitted.contains(&(Optional::OneOf, true)));
        let mut stays = fitted.iter().enumerate().map(|(at, (_, stays))| *stays || needed == Some(at));
        steps.retain(|_| stays.next() == Some(true));
    }

    fn rename(&self, entry: &mut MapEntry) {
        // Only `put` can fill a value up to a size.
        if entry.value.entry("bytes").is_some() {
            return;
        }
        let verb = match (self.workload, entry.key.as_str()) {
            ("set", "put") => "add",
            ("set", "get") => "members",
            ("append", "put") => "append",
            _ => return,
        };
        verb.clone_into(&mut entry.key);
    }

    fn can_take(&self, node: &YamlNode) -> bool {
        match &node.value {
            YamlValue::List(items) => items.iter().all(|item| self.can_take(item)),
            YamlValue::Map(entries) => {
                entries.iter().all(|entry| self.has_verb(&entry.key) && self.can_take(&entry.value))
            }
            YamlValue::Scalar(scalar) => match script::parse::parse(&scalar.text) {
                Ok(expr) => crate::lacks::of_expression(&expr, self.store).is_empty(),
                Err(_) => true,
            },
            YamlValue::Null => true,
        }
    }

    fn has_verb(&self, verb: &str) -> bool {
        let facts = &self.store.facts;
        match verb {
            "put" => self.workload == "register",
            "get" => matches!(self.workload, "register" | "append"),
            "cas" => self.workload == "register" && facts.ops.contains(&"cas"),
            "delete" => self.workload == "register" && facts.ops.contains(&"delete"),
            "checkpoint" => facts.actions().any(|action| action.name == verb),
            "snapshot" => facts.orders.contains(&OrderKind::Snapshot),
            _ => true,
        }
    }
}

/// Removes `optional` from a step, and returns its value.
fn take_optional(step: &mut YamlNode, out: &mut Diagnostics) -> Optional {
    let YamlValue::Map(entries) = &mut step.value else { return Optional::No };
    let Some(at) = entries.iter().position(|entry| entry.key == OPTIONAL) else { return Optional::No };
    choice(&entries.remove(at).value, OPTIONAL, OPTIONS, out).unwrap_or(Optional::No)
}
