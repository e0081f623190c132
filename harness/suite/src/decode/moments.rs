//! The parts of `faults:` that tie faults to moments: `when`, `wait`, and the targets around an actor.

use checker::params::{Param, Params};
use events::moment::{ENTER, Moment, is_around_actor};
use serde_json::Value;
use yaml::shape::{either, pattern, words};

use super::forms::TIME;
use super::system::SystemSection;
use super::unknown;
use crate::diagnostics::{Diagnostic, Diagnostics};
use crate::fields::scalar;
use crate::model::FaultStep;
use crate::tree::{YamlNode, YamlValue};

/// The schema of what [`moment`] reads.
pub(super) fn shape() -> Value {
    either(words(Moment::NAMES), pattern(&format!("^{ENTER}")))
}

/// Reads the name of a moment that the store shows.
pub(super) fn moment(node: &YamlNode, system: &SystemSection<'_>, out: &mut Diagnostics) -> Option<Moment> {
    let name = &scalar(node, "a moment such as `elected`", out)?.text;
    let Some(moment) = Moment::named(name) else {
        out.push(if name.starts_with(ENTER.trim_end()) || name.contains([' ', '.', ':', '_']) {
            Diagnostic::new(node.place.clone(), format!("unknown moment `{}`", name.escape_debug())).help(
                format!(
                    "to wait for a function, write `{ENTER}FUNCTION`. The other moments are {}",
                    Moment::NAMES.join(", ")
                ),
            )
        } else {
            unknown(&node.place, "moment", name, Moment::NAMES)
        });
        return None;
    };
    let Some(store) = system.entry.filter(|store| !moment.is_visible(&store.facts)) else {
        return Some(moment);
    };
    let visible: Vec<&str> =
        Moment::ALL.iter().filter(|other| other.is_visible(&store.facts)).map(|other| other.name()).collect();
    let message = format!("`{}` does not show the moment `{name}`", store.entry.name);
    out.push(
        Diagnostic::new(node.place.clone(), message)
            .help(format!("wait for {}", util::suggest::one_of(&visible)))
            .lacks([crate::lacks::of_moment(moment)]),
    );
    None
}

/// Reads the value of `wait`: a duration or a moment.
pub(super) fn wait(node: &YamlNode, system: &SystemSection<'_>, out: &mut Diagnostics) -> Option<FaultStep> {
    let text = &scalar(node, "a duration or a moment", out)?.text;
    if text.starts_with(char::is_alphabetic) {
        return moment(node, system, out).map(FaultStep::Wait);
    }
    TIME.parse(node, "wait", out).map(|time| FaultStep::Delay(time.ns))
}

/// Takes the targets around an actor out of the settings of a fault, and returns them. `any` stands in their places.
pub(super) fn take_actor_targets(settings: &mut YamlNode) -> Params {
    let mut taken = Params::default();
    let YamlValue::Map(entries) = &mut settings.value else { return taken };
    for entry in entries.iter_mut().filter(|entry| matches!(entry.key.as_str(), "target" | "peer")) {
        if let YamlValue::Scalar(word) = &mut entry.value.value
            && is_around_actor(&word.text)
        {
            taken
                .0
                .insert(entry.key.clone(), Param::Text(std::mem::replace(&mut word.text, "any".to_owned())));
        }
    }
    taken
}
