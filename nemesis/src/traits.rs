//! Looks up what the rest of raftcheck needs to know about a fault, in the [`FaultTraits`] of the registry.
//!
//! Invariant: no other code keeps a list of fault names. It asks here instead.

use cluster::points::CrashEffect;
use vocabulary::params::Params;

pub use crate::description::{FaultClass, FaultTraits, Overrides, Phrase, Silence, StoreCheck};
use crate::faults;
pub use crate::faults::action::NAME as ACTION;
pub use crate::faults::crash_at::NAME as CRASH_AT;

/// The name and the description of every fault, in the order of the registry.
pub fn all() -> impl Iterator<Item = (&'static str, &'static FaultTraits)> {
    faults::registry().iter().map(|kind| (kind.name, &kind.traits))
}

/// The description of the fault of this name, or `None` if the registry has no such fault.
pub fn of(fault: &str) -> Option<&'static FaultTraits> {
    faults::find(fault).map(|kind| &kind.traits)
}

/// How the target of this fault falls silent, if it does.
pub fn silence(fault: &str) -> Option<Silence> {
    of(fault)?.silences_target
}

/// The id of the class of a fault with these settings.
pub fn class_id(fault: &str, settings: &Params) -> String {
    let Some(traits) = of(fault) else { return fault.to_owned() };
    match (traits.overrides.class_id, traits.class) {
        (Some(by_settings), _) => by_settings(settings),
        (None, Some(class)) => class.id.to_owned(),
        (None, None) => fault.to_owned(),
    }
}

/// The names of the faults in a class. Any other id is the name of a fault or an action that is a class of its own.
pub fn faults_in_class(id: &str) -> Vec<&str> {
    let members = all().filter(|(_, traits)| traits.class.is_some_and(|class| class.id == id));
    let names: Vec<&str> = members.map(|(name, _)| name).collect();
    if names.is_empty() { vec![id] } else { names }
}

/// What a finding calls a fault with these settings: "a power failure".
pub fn phrase(fault: &str, settings: &Params) -> Phrase {
    if let Some(own_phrase) = of(fault).and_then(|traits| traits.overrides.phrase) {
        return own_phrase(settings);
    }
    let id = class_id(fault, settings);
    match class(&id) {
        Some(class) => Phrase::new(class.phrase, class.phrase_zh),
        None => Phrase::new(format!("`{id}`"), format!("`{id}`")),
    }
}

/// The class with this id, unless the id is that of a fault or an action that is a class of its own.
pub fn class(id: &str) -> Option<FaultClass> {
    all().filter_map(|(_, traits)| traits.class).find(|class| class.id == id)
}

/// Whether a fault with these settings stops its nodes with SIGTERM.
pub fn is_graceful(fault: &str, settings: &Params) -> bool {
    of(fault).and_then(|traits| traits.overrides.is_graceful).is_some_and(|by_settings| by_settings(settings))
}

/// The fault that does at a chosen time what this effect does at a crash point.
pub fn timed_fault(effect: CrashEffect) -> &'static str {
    faults::crash_at::timed_fault(effect)
}

/// The effect that does at a crash point what this fault does at a chosen time.
pub fn crash_effect(fault: &str) -> Option<CrashEffect> {
    CrashEffect::ALL.into_iter().find(|effect| timed_fault(*effect) == fault)
}
