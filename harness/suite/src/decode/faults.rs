//! `faults:` what breaks, and how often.

use std::collections::BTreeSet;

use checker::params::{Param, Params, SettingType};
use events::moment::aim;
use nemesis::fault::Spare;
use nemesis::schedule::EVERY_NS_MIN;
use nemesis::traits::ACTION;
use serde_json::{Value, json};
use stores::system::NodeId;
use yaml::forms::{Count, Custom, Mode, parsed};
use yaml::key::{Derived, Key, KeyDoc, key, keys};
use yaml::shape::{any_of, described, either, list, object, one_or_more, text, words};

use super::forms::{TIME, Time};
use super::system::SystemSection;
use super::{FAULTS, Named, Section, misfit, moments, named, shapes, unknown, writes};
use crate::diagnostics::{Diagnostic, Diagnostics, ExpectedKind, SourceSpan};
use crate::entries::{FaultEntry, Registry, RegistryEntry};
use crate::fields::{Fields, scalar};
use crate::model::{FaultOrder, FaultPlan, FaultStep, FaultUse};
use crate::scalars;
use crate::settings;
use crate::tree::{MapEntry, YamlNode, YamlValue};

keys! {
    fn section_keys(registry: &Registry);

    /// The time between two injections, and before the first.
    const EVERY: Key<Custom> = key("every", Custom(|| shapes::of_type(SettingType::DurationRange)));
    /// The faults to draw from.
    const MIX: Section = key("mix", Derived(|registry| list(described("A fault.", any_of(variants(registry, mix_keys()))))));
    /// Whether the faults of the mix are drawn, or take turns.
    const ORDER: Key<Mode<FaultOrder>> = key("order", Mode(&[("random", FaultOrder::Random), ("in-turn", FaultOrder::InTurn)]));
    /// Faults and waits in order.
    const STEPS: Section = key("steps", Derived(steps_shape));
    /// How often the steps are taken.
    const REPEAT: Key<Count> = key("repeat", Count(1, 1000)).or("1");
    /// Whether the faults of steps end early, once a new leader has acknowledged a write.
    const END: Key<Mode<bool>> = key("end", Mode(&[("in-time", false), ("after-failover", true)]));
    /// The longest wait for a moment.
    const WITHIN: Key<Time> = key("within", TIME).or("1s");
    /// A fault that stays while the rest of the cluster must recover.
    const PERMANENT: Section = key("permanent", Derived(|registry| any_of(variants(registry, single_keys()))));
}

keys! {
    /// The steps that are no faults, and do not change the writes.
    fn step_keys(registry: &Registry);

    /// Waits for a moment or a duration.
    const WAIT: Key<Custom> = key("wait", Custom(|| either(moments::shape(), shapes::duration())));
    /// Waits for a moment, and keeps the actor.
    const AFTER: Key<Custom> = key("after", Custom(moments::shape));
    /// Ends earlier faults of these kinds.
    const HEAL: Section =
        key("heal", Derived(|registry| one_or_more(words(&Vec::from_iter(entries(registry).map(|entry| entry.name))))));
}

keys! {
    /// The keys that each fault has beside its settings.
    fn fault_keys;

    /// The role of the store file whose nodes it targets.
    const ROLE: Key<Custom> = key(nemesis::target_selector::ROLE, Custom(text));
}

keys! {
    /// The further keys of a fault in a mix.
    fn mix_keys;

    /// How often it is chosen, relative to the others.
    const WEIGHT: Key<Count> = key("weight", Count(1, 1000)).or("1");
    /// When the fault is due, it waits for this moment.
    const WHEN: Key<Custom> = key(crate::WHEN, Custom(moments::shape));
}

keys! {
    /// The further keys of a fault in `steps`, and of the permanent one.
    fn single_keys;

    /// Fixes its random choices.
    const SEED: Key<Count> = key(crate::SEED, Count(0, u64::MAX));
}

pub(super) fn shape(registry: &Registry) -> Value {
    let mut shape = object([section_keys(registry)]);
    shape["anyOf"] = json!([{ "required": [EVERY.name, MIX.name] }, { "required": [STEPS.name] }]);
    shape
}

fn steps_shape(registry: &Registry) -> Value {
    let writes = crate::writes::KINDS
        .map(|kind| KeyDoc::new(kind.name, object([shapes::settings(kind.settings)]), kind.summary));
    let others = step_keys(registry).into_iter().chain(writes).map(shapes::only);
    let step = any_of(variants(registry, single_keys()).chain(others));
    list(described("A fault, a wait, the end of faults, or a change of the writes.", step))
}

/// The schemas of all faults, each with these keys beside its settings.
fn variants(registry: &Registry, keys: Vec<KeyDoc>) -> impl Iterator<Item = Value> {
    entries(registry).flat_map(move |entry| shapes::named(&entry, [fault_keys(), keys.clone()].concat()))
}

/// The faults of the registry, under each of their names.
fn entries(registry: &Registry) -> impl Iterator<Item = RegistryEntry> {
    let second_names = nemesis::faults::TWO_NAMES
        .iter()
        .filter_map(|(fault, name)| Some(RegistryEntry { name, ..registry.fault(fault)?.entry.clone() }));
    registry.faults.iter().map(|fault| fault.entry.clone()).chain(second_names)
}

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
    let Some(entry) = FAULTS.take(suite) else {
        return FaultsSection { value: Some(None), given: SectionPresence::No, every: None };
    };
    let mut faults = FaultsSection { value: None, given: SectionPresence::Yes, every: None };
    let Some(fields) = Fields::new(&entry.value, "`faults`", out) else { return faults };
    let mut fields = fields.at(entry.key_place.clone());
    let plan = match STEPS.take(&mut fields) {
        Some(entry) => {
            let repeat = REPEAT.read_or_default(&mut fields, out).unwrap_or(1) as u32;
            let ends_early = END.read(&mut fields, out);
            steps(&entry.value, system, registry, out).map(|steps| FaultPlan {
                repeat,
                ends_early,
                ..FaultPlan::of_steps(steps)
            })
        }
        None => {
            faults.every =
                EVERY.require(&mut fields, "every: 2s..5s", out).and_then(|entry| every(entry, out));
            let mix = MIX.require(&mut fields, "mix: [{ kill: { target: leader } }]", out);
            let mix = mix.and_then(|entry| mix_of(&entry.value, system, registry, out));
            let order = ORDER.read(&mut fields, out);
            faults.every.as_ref().zip(mix).map(|((every_ns, _), mix)| FaultPlan {
                every_ns: *every_ns,
                mix,
                order,
                ..FaultPlan::of_steps(Vec::new())
            })
        }
    };
    // The scheduler applies the default, so a plan has only what the suite says.
    let within_ns = WITHIN.read(&mut fields, out).map(|time| time.ns).filter(|ns| *ns > 0);
    let permanent = PERMANENT
        .take(&mut fields)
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
                Some((name, value)) if name == WAIT.name => {
                    let step = moments::wait(value, system, out);
                    has_actor |= !matches!(step, Some(FaultStep::Delay(_)));
                    step
                }
                Some((name, value)) if is_action(name) && has_settings(value) => {
                    fault_in(Place::Steps { has_actor }, item, system, registry, out).map(FaultStep::Fault)
                }
                Some((name, value)) if name == AFTER.name => {
                    moments::moment(value, system, out).map(FaultStep::After)
                }
                Some((name, value)) if name == HEAL.name => {
                    healed_kinds(value, registry, out).map(FaultStep::Heal)
                }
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

fn every(entry: &MapEntry, out: &mut Diagnostics) -> Option<((u64, u64), SourceSpan)> {
    let range = parsed(
        &entry.value,
        EVERY.name,
        "a duration or a range such as `2s..5s`",
        scalars::duration_range,
        out,
    )?;
    let place = entry.value.place.clone();
    if range.0 < EVERY_NS_MIN {
        let least = units::duration_text(EVERY_NS_MIN);
        let message = format!("faults cannot follow each other faster than every {least}");
        out.push(Diagnostic::new(place, message).label("too short"));
        return None;
    }
    Some((range, place))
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
    if ROLE.is_in(&fields) {
        let role = ROLE.take(&mut fields).and_then(|entry| role(&entry.value, system, out));
        cues.0.extend(role.map(|role| (ROLE.name.to_owned(), Param::Text(role))));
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
            let weight = WEIGHT.read_or_default(fields, out);
            let when = WHEN.take(fields);
            let moment = when.and_then(|entry| moments::moment(&entry.value, system, out));
            cues.0.extend(moment.map(|moment| (WHEN.name.to_owned(), Param::Text(moment.name().to_owned()))));
            (weight, when.is_some())
        }
        Place::Steps { has_actor } => {
            cues.0.extend(SEED.read(fields, out).map(|seed| (SEED.name.to_owned(), Param::Count(seed))));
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
