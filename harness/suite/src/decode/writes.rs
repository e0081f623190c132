//! Reads `fill`, `burst` and `pause-writes` in `faults: steps`.

use super::system::SystemSection;
use super::{AUDIT, FAULTS};
use crate::diagnostics::{Diagnostic, Diagnostics};
use crate::fields::{Fields, items};
use crate::settings;
use crate::tree::{MapEntry, YamlNode};
use crate::writes::{KINDS, WritesKind, WritesStep};

pub(super) fn kind(name: &str) -> Option<&'static WritesKind> {
    KINDS.into_iter().find(|kind| kind.name == name)
}

pub(super) fn read(
    kind: &WritesKind,
    entry: &MapEntry,
    has_actor: bool,
    system: &SystemSection<'_>,
    out: &mut Diagnostics,
) -> Option<WritesStep> {
    let place = &entry.key_place;
    let mut fields = Fields::new(&entry.value, format!("`{}`", kind.name), out)?.at(place.clone());
    let read = settings::read(kind.settings, &mut fields, &system.scope(), out);
    fields.finish(out);
    let step = WritesStep::new(kind, &read?.params)?;
    let lacks = |call: &str| system.entry.is_some_and(|store| !store.facts.ops.contains(&call));
    let (message, help) = match step {
        WritesStep::Fill { within_ns: 0, .. } | WritesStep::PauseWrites { for_ns: 0, .. } => {
            ("nothing would happen in a time of 0", "write a duration such as `2s`")
        }
        WritesStep::Burst { .. } if !has_actor => (
            "`burst` goes to the actor of a moment, and no moment comes before it",
            "put `- wait: leader` before it",
        ),
        WritesStep::PauseWrites { ends_with_delete: true, .. } if lacks("delete") => (
            "`last: delete` needs a store that can delete a key",
            "add `delete` under `client` in the store file",
        ),
        _ => return Some(step),
    };
    out.push(Diagnostic::new(place.clone(), message).help(help));
    None
}

/// Reports a suite that has this step, and no audit.
pub(super) fn demand_audit(suite: &YamlNode, step: WritesStep, out: &mut Diagnostics) {
    let steps = FAULTS.of(suite).and_then(|faults| faults.value.entry("steps"));
    let entry = steps.and_then(|steps| items(&steps.value).iter().find_map(|item| item.entry(step.name())));
    if let Some(entry) = entry.filter(|_| AUDIT.of(suite).is_none()) {
        let message = format!("`{}` works on the keys of the audit, and this suite has none", step.name());
        out.push(Diagnostic::new(entry.key_place.clone(), message).help("add `audit: {}` to the suite"));
    }
}
