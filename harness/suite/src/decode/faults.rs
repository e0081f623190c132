//! `faults:` what breaks, and how often.

use std::collections::BTreeSet;

use checker::params::{Param, Params};
use events::moment::aim;
use nemesis::fault::Spare;
use nemesis::schedule::EVERY_NS_MIN;
use nemesis::target_selector::ROLE;
use nemesis::traits::ACTION;
use stores::system::NodeId;

use super::system::SystemSection;
use super::{Named, misfit, moments, named, unknown, writes};
use crate::diagnostics::{Diagnostic, Diagnostics, ExpectedKind, SourceSpan};
use crate::entries::{FaultEntry, Registry};
use crate::fields::{Fields, scalar};
use crate::model::{FaultOrder, FaultPlan, FaultStep, FaultUse, SEED, WHEN};
use crate::scalars;
use crate::settings::{self, malformed};
use crate::tree::{YamlNode, YamlValue};

pub(crate) const WEIGHT_MAX: u64 = 1000;

/// Whether the suite has a section of faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SectionPresence {
    Yes,
    No,
}

/// The readable part of the faults. An inner `None` in `value` means a suite without faults.
pub(crate) struct FaultsSection {
    pub(crate) value: Option<Option<FaultPlan>>,
    pub(crate) given: SectionPresence,
    /// The time between two injections, with its place.
    pub(crate) every: Option<((u64, u64), SourceSpan)>,
}

impl FaultsSection {
    /// The faults section of a suite that cannot have any faults.
    pub(super) fn none() -> Self {
        Self { value: Some(None), given: SectionPresence::No, every: None }
    }
}

pub(super) fn read(
    suite: &mut Fields<'_>,
    system: &SystemSection<'_>,
    registry: &Registry,
    out: &mut Diagnostics,
) -> FaultsSection {
    let Some(entry) = suite.take("faults") else {
        return FaultsSection { value: Some(None), given: SectionPresence::No, every: None };
    };
    let mut faults = FaultsSection { value: None, given: SectionPresence::Yes, every: None };
    let Some(fields) = Fields::new(&entry.value, "`faults`", out) else { return faults };
    let mut fields = fields.at(entry.key_place.clone());
    let plan = match fields.take("steps") {
        Some(entry) => {
            let repeat =
                moments::number(&mut fields, "repeat", 1, moments::REPEAT_MAX, out).unwrap_or(1) as u32;
            let ends_early = fields.take("end").is_some_and(|entry| ends_early(&entry.value, out));
            steps(&entry.value, system, registry, out).map(|steps| FaultPlan {
                repeat,
                ends_early,
                ..FaultPlan::of_steps(steps)
            })
        }
        None => {
            faults.every =
                fields.require("every", "every: 2s..5s", out).and_then(|entry| every(&entry.value, out));
            let mix = fields.require("mix", "mix: [{ kill: { target: leader } }]", out);
            let mix = mix.and_then(|entry| mix_of(&entry.value, system, registry, out));
            let order =
                fields.take("order").map_or(Some(FaultOrder::Random), |entry| order(&entry.value, out));
            faults.every.as_ref().zip(mix).zip(order).map(|(((every_ns, _), mix), order)| FaultPlan {
                every_ns: *every_ns,
                mix,
                order,
                ..FaultPlan::of_steps(Vec::new())
            })
        }
    };
    let within_ns =
        super::time(&mut fields, "within", Some("0s"), out).map(|time| time.ns).filter(|ns| *ns > 0);
    let permanent = fields
        .take("permanent")
        .and_then(|entry| fault_in(Place::Steps { has_actor: false }, &entry.value, system, registry, out));
    fields.finish(out);
    faults.value = plan.map(|plan| Some(FaultPlan { within_ns, permanent, ..plan }));
    faults
}

/// The list that a fault stands in.
#[derive(Clone, Copy)]
pub(super) enum Place {
    Mix,
    Steps {
        has_actor: bool,
    },
    /// The verb `fault` of a scenario, which can name spare hosts too.
    Scenario {
        has_actor: bool,
    },
}

fn steps(
    node: &YamlNode,
    system: &SystemSection<'_>,
    registry: &Registry,
    out: &mut Diagnostics,
) -> Option<Vec<FaultStep>> {
    let items = match &node.value {
        YamlValue::List(items) if !items.is_empty() => items,
        _ => {
            out.push(
                Diagnostic::new(node.place.clone(), "`steps` is a list of faults and waits")
                    .help("write `- wait: leader`, and below it `- kill: { target: actor, for: 1s }`"),
            );
            return None;
        }
    };
    let mut has_actor = false;
    // A store file may have an action that is called like one of the newer steps.
    let is_action = |name: &str| {
        system.entry.is_some_and(|store| store.facts.actions().any(|action| action.name == name))
    };
    let read: Vec<Option<FaultStep>> = items
        .iter()
        .map(|item| {
            let only_entry = match &item.value {
                YamlValue::Map(entries) if entries.len() == 1 => Some(&entries[0]),
                _ => None,
            };
            let has_settings =
                |node: &YamlNode| !matches!(node.value, YamlValue::Scalar(_) | YamlValue::List(_));
            match only_entry.map(|entry| (entry.key.as_str(), &entry.value)) {
                Some(("wait", value)) => {
                    let step = moments::wait(value, system, out);
                    has_actor |= !matches!(step, Some(FaultStep::Delay(_)));
                    step
                }
                Some((name, value)) if is_action(name) && has_settings(value) => {
                    fault_in(Place::Steps { has_actor }, item, system, registry, out).map(FaultStep::Fault)
                }
                Some(("after", value)) => moments::moment(value, system, out).map(FaultStep::After),
                Some(("heal", value)) => healed_kinds(value, registry, out).map(FaultStep::Heal),
                _ => match only_entry.and_then(|entry| Some((writes::kind(&entry.key)?, entry))) {
                    Some((kind, entry)) if !is_action(kind.name) => {
                        writes::read(kind, entry, has_actor, system, out).map(FaultStep::Writes)
                    }
                    _ => fault_in(Place::Steps { has_actor }, item, system, registry, out)
                        .map(FaultStep::Fault),
                },
            }
        })
        .collect();
    read.into_iter().collect()
}

/// Reads the value of `heal`: the name of a fault, or a list of them.
fn healed_kinds(node: &YamlNode, registry: &Registry, out: &mut Diagnostics) -> Option<Vec<String>> {
    let items = match &node.value {
        YamlValue::List(items) if !items.is_empty() => &items[..],
        _ => std::slice::from_ref(node),
    };
    let mut kind = |item: &YamlNode| {
        let name = &scalar(item, "the name of a fault, such as `partition`", out)?.text;
        let found = registry.fault(name).map(|fault| fault.entry.name.to_owned());
        if found.is_none() {
            let names: Vec<&str> = registry.faults.iter().map(|fault| fault.entry.name).collect();
            out.push(unknown(&item.place, "fault", name, &names));
        }
        found
    };
    Vec::from_iter(items.iter().map(&mut kind)).into_iter().collect()
}

fn every(node: &YamlNode, out: &mut Diagnostics) -> Option<((u64, u64), SourceSpan)> {
    let text = &scalar(node, "a duration or a range such as `2s..5s`", out)?.text;
    match scalars::duration_range(text) {
        Ok((shortest_ns, _)) if shortest_ns < EVERY_NS_MIN => {
            let least = units::duration_text(EVERY_NS_MIN);
            let message = format!("faults cannot follow each other faster than every {least}");
            out.push(Diagnostic::new(node.place.clone(), message).label("too short"));
            None
        }
        Ok(range) => Some((range, node.place.clone())),
        Err(error) => {
            out.push(malformed(node.place.clone(), "every", text, error));
            None
        }
    }
}

fn order(node: &YamlNode, out: &mut Diagnostics) -> Option<FaultOrder> {
    match scalar(node, "`random` or `in-turn`", out)?.text.as_str() {
        "random" => Some(FaultOrder::Random),
        "in-turn" => Some(FaultOrder::InTurn),
        other => {
            out.push(unknown(&node.place, "order", other, &["random", "in-turn"]));
            None
        }
    }
}

fn ends_early(node: &YamlNode, out: &mut Diagnostics) -> bool {
    let word = scalar(node, "`in-time` or `after-failover`", out).map(|word| word.text.as_str());
    if let Some(other) = word.filter(|word| !["in-time", "after-failover"].contains(word)) {
        out.push(unknown(&node.place, "end", other, &["in-time", "after-failover"]));
    }
    word == Some("after-failover")
}

fn mix_of(
    node: &YamlNode,
    system: &SystemSection<'_>,
    registry: &Registry,
    out: &mut Diagnostics,
) -> Option<Vec<FaultUse>> {
    let YamlValue::List(items) = &node.value else {
        let message = format!("`mix` is a list of faults, not {}", node.kind());
        out.push(
            Diagnostic::new(node.place.clone(), message)
                .expected(ExpectedKind::List)
                .help("begin each fault with a `-`: `- kill: { target: leader }`"),
        );
        return None;
    };
    if items.is_empty() {
        let message = "the mix is empty";
        out.push(
            Diagnostic::new(node.place.clone(), message).help("leave `faults` out for a run without any"),
        );
        return None;
    }
    let read: Vec<Option<FaultUse>> = items.iter().map(|item| fault(item, system, registry, out)).collect();
    let read = read.into_iter().collect::<Option<Vec<FaultUse>>>()?;
    let spare = |used: &FaultUse| (registry.fault(&used.fault)?.needs)(&used.settings).spare;
    let uses: BTreeSet<Spare> = read.iter().filter_map(spare).collect();
    if uses.len() > 1 {
        let message = "a spare host is either for twins or for new members, and this mix has both";
        out.push(Diagnostic::new(node.place.clone(), message).help("make two suites of it"));
        return None;
    }
    Some(read)
}

/// One fault of a mix.
pub(crate) fn fault(
    node: &YamlNode,
    system: &SystemSection<'_>,
    registry: &Registry,
    out: &mut Diagnostics,
) -> Option<FaultUse> {
    fault_in(Place::Mix, node, system, registry, out)
}

fn fault_in(
    place: Place,
    node: &YamlNode,
    system: &SystemSection<'_>,
    registry: &Registry,
    out: &mut Diagnostics,
) -> Option<FaultUse> {
    let named = named(node, "fault", "- kill: { target: leader }", out)?;
    named_fault(place, &named, system, registry, out)
}

/// Reads a fault of the registry, in any of the three notations.
pub(super) fn named_fault(
    place: Place,
    named: &Named<'_>,
    system: &SystemSection<'_>,
    registry: &Registry,
    out: &mut Diagnostics,
) -> Option<FaultUse> {
    let actions = || system.entry.into_iter().flat_map(|system| system.facts.actions());
    let is_action = registry.fault(named.name).is_none() && actions().any(|action| action.name == named.name);
    let Some(found) = registry.fault(if is_action { ACTION } else { named.name }) else {
        let faults = registry.faults.iter().map(|fault| fault.entry.name);
        let mut names: Vec<&str> = faults.chain(actions().map(|action| &*action.name)).collect();
        // A step of writes with its right name and without a map of settings also comes here, and must not be suggested.
        let steps = crate::writes::KINDS.iter().map(|kind| kind.name).filter(|name| *name != named.name);
        names.extend(steps.filter(|_| matches!(place, Place::Steps { .. })));
        out.push(unknown(named.place, "fault", named.name, &names));
        return None;
    };
    let before = out.len();
    let owner = format!("`{}`", named.name);
    let mut given = named.settings.cloned();
    let mut cues = given.as_mut().map(moments::take_actor_targets).unwrap_or_default();
    let needs_actor = !cues.0.is_empty();
    let mut fields = match &given {
        Some(settings) => Fields::new(settings, owner, out)?.at(named.place.clone()),
        None => Fields::none(owner, named.place.clone()),
    };
    let (weight, has_actor) = take_cues(place, &mut fields, &mut cues, system, out);
    if needs_actor && !has_actor {
        out.push(without_actor(named));
    }
    let (scope, hosts) = match place {
        Place::Scenario { .. } => (system.scope_of_hosts(), system.hosts()),
        Place::Mix | Place::Steps { .. } => (system.scope(), system.nodes),
    };
    if fields.has(ROLE) {
        let role = fields.take(ROLE).and_then(|entry| role(&entry.value, system, out));
        cues.0.extend(role.map(|role| (ROLE.to_owned(), Param::Text(role))));
    }
    let read = settings::read(found.entry.settings, &mut fields, &scope, out);
    fields.finish(out);
    let (weight, mut read) = weight.zip(read)?;
    read.params.0.extend(cues.0);
    read.params.0.extend(is_action.then(|| ("name".to_owned(), Param::Text(named.name.to_owned()))));
    let action = actions().find(|action| {
        found.entry.name == ACTION && read.params.0.get("name") == Some(&Param::Text(action.name.clone()))
    });
    if let Some(action) = action
        && !read.places.contains_key("target")
    {
        read.params.0.insert("target".to_owned(), Param::Text(action.target.clone()));
    }
    check_store(named, found, &read.params, system, out);
    if let Some(Err(why)) =
        hosts.map(|nodes| (found.build)(&aim(&read.params, Some(NodeId(1)), nodes)?, usize::from(nodes)))
    {
        out.push(misfit(&why, &read, named.place));
    }
    check_place(place, found, &read, needs_actor, named, out);
    if matches!(place, Place::Steps { .. }) && !read.places.contains_key("for") {
        read.params.0.remove("for");
    }
    if action.is_some_and(|action| !action.has_undo) {
        read.params.0.insert("for".to_owned(), Param::Range(0, 0));
    }
    (out.len() == before).then(|| FaultUse {
        fault: found.entry.name.to_owned(),
        weight,
        settings: read.params,
    })
}

/// Takes the keys that only this notation has, and adds those that aim the fault to `cues`. Returns the weight of the fault, and
/// whether a moment comes before it.
fn take_cues(
    place: Place,
    fields: &mut Fields<'_>,
    cues: &mut Params,
    system: &SystemSection<'_>,
    out: &mut Diagnostics,
) -> (Option<u64>, bool) {
    match place {
        Place::Mix => {
            let weight = fields.take("weight").map_or(Some(1), |entry| weight(&entry.value, out));
            let when = fields.take(WHEN);
            let moment = when.and_then(|entry| moments::moment(&entry.value, system, out));
            cues.0.extend(moment.map(|moment| (WHEN.to_owned(), Param::Text(moment.name().to_owned()))));
            (weight, when.is_some())
        }
        Place::Steps { has_actor } => {
            cues.0.extend(
                moments::number(fields, SEED, 0, u64::MAX, out)
                    .map(|seed| (SEED.to_owned(), Param::Count(seed))),
            );
            (Some(1), has_actor)
        }
        Place::Scenario { has_actor } => (Some(1), has_actor),
    }
}

fn without_actor(named: &Named<'_>) -> Diagnostic {
    let message =
        format!("`{}` is aimed by the actor of a moment, and no moment comes before it", named.name);
    Diagnostic::new(named.place.clone(), message)
        .help("in a mix, add `when: elected`. In steps, put `- wait: leader` before it")
}

/// Reports what the store or the cluster lacks for a fault, and warns if the store promises nothing after it.
fn check_store(
    named: &Named<'_>,
    found: &FaultEntry,
    params: &Params,
    system: &SystemSection<'_>,
    out: &mut Diagnostics,
) {
    if let Some(system) = system.entry {
        if let Some(why) = system.loses_state(found.entry.name) {
            let message = format!("a violation after `{}` may be no bug of the store", named.name);
            out.warn(Diagnostic::new(named.place.clone(), message).label(why));
        }
        if system.facts.has_first_command && nemesis::faults::strikes_first_start(found.entry.name, params) {
            let message = "a violation after a crash in the first start may be no bug of the store";
            let why =
                "its first start has a command of its own, and a crashed node is not started with it again";
            out.warn(Diagnostic::new(named.place.clone(), message).label(why));
        }
        for lack in system.lacks(found, params) {
            let message =
                format!("`{}` as it stands here cannot be done to `{}`", named.name, system.entry.name);
            let lacks = crate::lacks::of_fault(found, params, system, &lack);
            out.push(Diagnostic::new(named.place.clone(), message).label(lack).lacks(lacks));
        }
    }
    if (found.needs)(params).spare.is_some() && system.value.as_ref().is_some_and(|value| value.spares == 0) {
        let message = format!("`{}` needs a host that no node lives on", named.name);
        let label = "say `spares: 1` in `system`, or start `raftcheck up` with `--spares 1`";
        out.push(Diagnostic::new(named.place.clone(), message).label(label));
    }
    if (found.needs)(params).programs && system.value.as_ref().is_some_and(|value| value.programs.is_empty())
    {
        let message = format!("`{}` needs another version of the store", named.name);
        out.push(Diagnostic::new(named.place.clone(), message).label(
            "add `upgrade` to the store file, or say `programs: { old: PATH }` in `system` of a suite",
        ));
    }
}

/// Reports a fault that can only stand in `faults: steps`, and stands elsewhere or has a duration.
fn check_place(
    place: Place,
    found: &FaultEntry,
    read: &settings::LocatedSettings,
    needs_actor: bool,
    named: &Named<'_>,
    out: &mut Diagnostics,
) {
    if nemesis::faults::strikes_first_start(found.entry.name, &read.params)
        && (!matches!(place, Place::Steps { .. }) || needs_actor || read.places.contains_key("for"))
    {
        let message = "a fault of the first start begins before the nodes do, and ends with the warm-up";
        let help = "put it into `faults: steps`, without `for` and without an actor";
        out.push(
            Diagnostic::new(read.places.get("during").unwrap_or(named.place).clone(), message).help(help),
        );
    }
    if nemesis::faults::removes_for_good(found.entry.name, &read.params)
        && (!matches!(place, Place::Steps { .. }) || read.places.contains_key("for"))
    {
        let message = "a member that does not come back is removed once, until the end of the run";
        let help = "put it into `faults: steps`, without `for`. A scenario has the step `remove-member`";
        out.push(Diagnostic::new(read.places.get("back").unwrap_or(named.place).clone(), message).help(help));
    }
}

/// The role that a fault is limited to.
fn role(node: &YamlNode, system: &SystemSection<'_>, out: &mut Diagnostics) -> Option<String> {
    let name = &scalar(node, "the name of a role", out)?.text;
    let roles: Vec<&str> =
        system.entry?.facts.roles.iter().map(|role| &*role.name).filter(|name| !name.is_empty()).collect();
    if roles.is_empty() {
        out.push(Diagnostic::new(node.place.clone(), format!("`{}` has no roles", system.entry?.entry.name)));
    } else if !roles.contains(&&**name) {
        out.push(unknown(&node.place, "role", name, &roles));
    }
    Some(name.clone())
}

fn weight(node: &YamlNode, out: &mut Diagnostics) -> Option<u64> {
    let text = &scalar(node, "a weight", out)?.text;
    scalars::count(text, 1, WEIGHT_MAX)
        .map_err(|error| out.push(malformed(node.place.clone(), "weight", text, error)))
        .ok()
}
