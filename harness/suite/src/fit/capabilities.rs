//! What `only-if`, `unless` and `needs` can ask of a store: from its store file, from the host, and from a run that has watched it.

use std::collections::BTreeSet;

use stores::facts::{Keeps, Speaker};
use stores::order::OrderKind;
use stores::system::StoreFacts;
use stores::view::ViewField;

use super::{Measured, Needs};
use crate::conditions::{DISKS, LARGE_VALUES, RESTARTS, STATED, WATCHED, capability_names};
use crate::decode;
use crate::diagnostics::Diagnostics;
use crate::fields::{items, scalar};
use crate::tree::YamlNode;

/// The size of the values with which the rules fill a log.
const LARGE_VALUE_BYTES: u64 = 5000;

/// Reads one name, or a list of names.
pub(super) fn read(node: &YamlNode, out: &mut Diagnostics) -> Vec<&'static str> {
    let name = |item| {
        let word = &scalar(item, "a capability", out)?.text;
        let known = capability_names().find(|name| name == word);
        if known.is_none() {
            out.push(decode::unknown(&item.place, "capability", word, &Vec::from_iter(capability_names())));
        }
        known
    };
    items(node).iter().filter_map(name).collect()
}

/// Adds the measurement that decides this capability.
pub(super) fn add_need(name: &str, needs: &mut Needs) {
    needs.disks |= name == DISKS;
    needs.labels |= !STATED.contains(&name);
}

#[derive(Default)]
pub(super) struct Capabilities(BTreeSet<&'static str>);

impl Capabilities {
    pub(super) fn new(store: &StoreFacts, measured: &Measured) -> Self {
        // The answer of a command may be older than the step that asks for it. A store without roles reports everything.
        let role = store.roles.first();
        let keeps = store.keeps != Keeps::Nothing;
        let stated = [
            ("term", role.is_none_or(|role| role.judged.term && !role.from_commands.term)),
            ("commit", role.is_none_or(|role| role.judged.commit && !role.from_commands.commit)),
            ("last_index", role.is_none_or(|role| role.fields.contains(&ViewField::LastLogIndex))),
            ("keeps", keeps),
            (DISKS, keeps && !measured.lacks_disks),
            ("requests", store.speaker != Speaker::Program),
            (LARGE_VALUES, store.limits.value_bytes.is_none_or(|most| most >= LARGE_VALUE_BYTES)),
            ("takes_snapshots", store.orders.contains(&OrderKind::Snapshot)),
        ];
        let watched = WATCHED.map(|(name, is_usual)| match &measured.labels {
            Some(labels) => (name, labels.contains(name)),
            None => (name, is_usual && (keeps || name != RESTARTS)),
        });
        Self(stated.into_iter().chain(watched).filter(|(_, has)| *has).map(|(name, _)| name).collect())
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.0.contains(name)
    }
}
