//! What a gate has tested of the inventory, and the command that tests the rest.

use judge::{Exercised, Feature, Item, Omission};
use nemesis::traits::{self, FaultClass};
use suite::{NotTested, Suite};

use super::{Scope, parse};
use crate::subject::{FaultSource, Subject};

/// What these runs have tested, and what else the store of this suite could be tested for. A class of faults that no run has injected
/// is one gap, and single faults come last.
pub fn of_gate<'a>(suite: &Suite, runs: impl Iterator<Item = &'a Exercised>) -> (Vec<Item>, Vec<Omission>) {
    let subject = Subject { faults: FaultSource::Patterns, ..Subject::from_suite(suite.clone(), "") };
    let mut scope = Scope::of_faults_and_application(&subject);
    for exercised in runs {
        scope.add_faults(suite, exercised);
        scope.add_application(exercised);
    }
    let ids = scope.tested().into_values().flatten();
    let tested = Vec::from_iter(ids.flat_map(|(id, _)| [Some(item(id)), class(id)]).flatten());
    let mut gaps: Vec<Omission> = Vec::new();
    for gap in scope.gaps().iter().filter(|gap| !gap.reason.is_some_and(NotTested::is_inapplicable)) {
        for (_, id) in &gap.items {
            let item = class(id).filter(|class| !tested.contains(class)).unwrap_or_else(|| item(id));
            // The upgrade is a part of the gate, which says itself why it did not run.
            if *id != FaultClass::UPGRADE.id && gaps.iter().all(|known| known.item != item) {
                gaps.push(Omission { reason: remedy(&item, gap.reason), item });
            }
        }
    }
    gaps.extend(of_questions(suite));
    gaps.sort_by_key(|gap| matches!(gap.item, Item::Fault(_)));
    (tested, gaps)
}

fn item(id: &str) -> Item {
    parse(id).map_or_else(|| Item::Fault(id.to_owned()), Item::Feature)
}

fn class(fault: &str) -> Option<Item> {
    Some(Item::FaultClass(traits::of(fault)?.class?.id.to_owned()))
}

/// The reason of a hunt, as the gate gives it.
fn remedy(item: &Item, reason: Option<&NotTested>) -> NotTested {
    match reason {
        None => NotTested::not_chosen("`raftcheck hunt` tests these"),
        Some(NotTested::NotChosen { option: Some(option), .. }) => NotTested::NotChosen {
            why: format!("run `raftcheck hunt {option}`"),
            option: Some(option.clone()),
        },
        Some(NotTested::NotChosen { .. }) => NotTested::not_chosen("name it in a suite of your own"),
        Some(reason) if *item == Item::Feature(Feature::RetryingClients) => {
            NotTested::not_chosen(format!("if the store deduplicates requests, {}", reason.why()))
        }
        Some(reason) => reason.clone(),
    }
}

/// What only `ask` tests.
fn of_questions(suite: &Suite) -> Vec<Omission> {
    let gap = |item, why: &str| Omission { item, reason: NotTested::not_chosen(why) };
    let why = "`raftcheck ask what if a node restarts with an empty disk` tests this. Raft alone is not safe against it";
    let mut gaps = vec![gap(Item::Feature(Feature::LostDisk), why)];
    for role in suite.system.facts().roles.iter().filter(|role| !role.holds_data()) {
        gaps.push(gap(
            Item::Role(role.name.clone()),
            &format!("`raftcheck ask role-{}` tests this", role.name),
        ));
    }
    gaps
}
