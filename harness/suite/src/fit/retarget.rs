//! A suite that was written for another store, made to fit this one: `raftcheck run partition --store my-kv.yaml`.
//!
//! Invariant: each fault or call that the store lacks is a sentence for the user. What was said about the other store goes without
//! a word: its rules, its bounds and its checks. The run then makes all checks that fit.
//! Steps and the sections of cells are not changed here.

use events::moment::{Moment, aim, is_around_actor};
use stores::system::NodeId;
use vocabulary::sql;

use super::edit::{self, entry_mut, scalar_at, text};
use super::{Draft, Target};
use crate::decode::{self, SystemSection};
use crate::diagnostics::{Diagnostics, SourceSpan};
use crate::entries::{Registry, SystemEntry, WorkloadEntry};
use crate::model::WHEN;
use crate::tree::{MapEntry, YamlNode, YamlValue};
use crate::{scalars, settings};

/// The keys of `system` that say nothing about the store itself.
const KEPT: [&str; 6] = ["speed", "tcp-retry", "nodes", "spares", "data", "network"];
/// The keys of `workload` that say nothing about the operations.
pub(super) const CLIENTS: [&str; 3] = ["clients", "rate", "op-timeout"];
/// The settings of faults that a small cluster cannot have, each with the nodes that it needs.
const NEEDS_NODES: [(&str, &str, u16); 8] = [
    ("shape", "ring", 4),
    ("shape", "bridge", 3),
    ("shape", "majority", 3),
    ("target", "minority", 3),
    ("shape", "isolate-leader", 2),
    ("shape", "isolate", 2),
    ("shape", "one-way", 2),
    ("shape", "split", 2),
];

/// The draft of a suite for the store of the target, with this number of nodes if one is given.
pub(super) fn draft(mut root: YamlNode, nodes: Option<u16>, target: &Target, registry: &Registry) -> Draft {
    let mut notes = Vec::new();
    let mut dropped_checks = Vec::new();
    let store = target.store.as_deref().and_then(|word| registry.system(word));
    if store.is_some() {
        dropped_checks = checks_for_any_store(&root);
        entry_mut(&mut root, &["system"]).and_then(|system| edit::remove(system, "rules"));
    }
    if let Some(nodes) = nodes.or_else(|| size_for(&root, store?)) {
        resize(&mut root, nodes, registry, &mut notes);
    }
    if let Some(store) = store {
        notes.extend(adapt(&mut root, store, target.workload.as_deref(), registry));
    }
    Draft { root, notes, dropped_checks, situation: None }
}

/// Changes the tree of a suite so that it runs on this store, with the workload `kind` if one is named. Returns the changes.
pub(super) fn adapt(
    root: &mut YamlNode,
    store: &SystemEntry,
    kind: Option<&str>,
    registry: &Registry,
) -> Vec<String> {
    let mut notes = Vec::new();
    let name = store.file.as_deref().unwrap_or(store.entry.name);
    // Without a leader, the actor of a step stays the node that has acknowledged a write.
    if let Some(YamlValue::List(steps)) = entry_mut(root, &["faults", "steps"]).map(|list| &mut list.value) {
        steps.retain(|step| store.facts.reports_leader || scalar_at(step, "wait") != Some("leader"));
    }
    let YamlValue::Map(suite) = &mut root.value else { return notes };
    suite.retain(|entry| !["checks", "thresholds", "quiesce"].contains(&entry.key.as_str()));
    if let Some(system) = suite.iter_mut().find(|entry| entry.key == "system")
        && let YamlValue::Map(entries) = &mut system.value.value
    {
        entries.retain(|entry| KEPT.contains(&entry.key.as_str()));
        let place = system.key_place.clone();
        entries.insert(
            0,
            MapEntry { key: "use".to_owned(), key_place: place.clone(), value: text(name, &place) },
        );
    }
    if let Some(workload) = suite.iter_mut().find(|entry| entry.key == "workload") {
        calls(&mut workload.value, store, kind, registry, &workload.key_place, &mut notes);
        notes.extend(drop_pause(&mut workload.value, store));
        keep_limits(&mut workload.value, store, &workload.key_place, &mut notes);
    }
    notes.extend(store.facts.node_names.clone());
    faults(suite, store, registry, &mut notes);
    notes.dedup();
    notes
}

/// The number of nodes that the store file asks for, unless the suite has one of its sizes.
fn size_for(root: &YamlNode, store: &SystemEntry) -> Option<u16> {
    let own = own_size(root);
    if own.is_some_and(|own| store.facts.sizes.contains(&own)) {
        return None;
    }
    store.facts.sizes.first().copied()
}

fn own_size(root: &YamlNode) -> Option<u16> {
    scalar_at(entry(root, "system")?, "nodes")?.parse().ok()
}

/// The names of the checks of a suite. Those of a suite for the bundled store are left out, because they mostly need its trace.
fn checks_for_any_store(root: &YamlNode) -> Vec<String> {
    let is_bundled = entry(root, "system").and_then(|system| scalar_at(system, "use"))
        == Some(stores::registry::BUNDLED.name);
    let checks = entry(root, "checks").filter(|_| !is_bundled).map_or(&[][..], crate::fields::items);
    let name = |check: &YamlNode| match &check.value {
        YamlValue::Scalar(word) => Some(word.text.clone()),
        _ => check.entries().first().map(|entry| entry.key.clone()),
    };
    checks.iter().filter_map(name).collect()
}

fn entry<'n>(map: &'n YamlNode, key: &str) -> Option<&'n YamlNode> {
    map.entry(key).map(|entry| &entry.value)
}

/// Removes the pauses between the statements of a transaction, unless the store has a SQL client. Returns a sentence if there were any.
pub(super) fn drop_pause(workload: &mut YamlNode, store: &SystemEntry) -> Option<String> {
    let YamlValue::Map(entries) = &mut workload.value else { return None };
    let at = entries
        .iter()
        .position(|entry| entry.key == sql::PAUSE.name)
        .filter(|_| store.facts.sql.is_none())?;
    entries.remove(at);
    Some(format!("`pause` is left out: {} gets each transaction as one call", store.entry.name))
}

/// Lowers the load of a workload to the limits of the store file.
fn keep_limits(workload: &mut YamlNode, store: &SystemEntry, place: &SourceSpan, notes: &mut Vec<String>) {
    let limits = store.facts.limits;
    let own = |key| scalar_at(workload, key);
    let timeout = limits.timeout_ns.filter(|least| {
        own("op-timeout").and_then(|own| scalars::duration(own).ok()).is_none_or(|own| own < *least)
    });
    let rate = limits
        .rate()
        .filter(|most| own("rate").and_then(|own| scalars::rate(own).ok()).is_none_or(|own| own > *most));
    let clients = limits
        .clients
        .filter(|most| own("clients").and_then(|own| own.parse().ok()).is_none_or(|own: usize| own > *most));
    let ttl = limits.stated_lease_ttl_ns().filter(|_| own("kind") == Some("lease")).filter(|least| {
        own("ttl").and_then(|own| scalars::duration(own).ok()).is_none_or(|own| own < *least)
    });
    let changes = [
        ("ttl", ttl.map(units::duration_text)),
        ("op-timeout", timeout.map(units::duration_text)),
        ("rate", rate.map(|rate| format!("{rate}/s"))),
        ("clients", clients.map(|clients| clients.to_string())),
    ];
    for (key, value) in changes.into_iter().filter_map(|(key, value)| Some((key, value?))) {
        edit::set(workload, key, &value, place);
        notes.push(format!("`{key}` is {value}, by the `limits` of {}", store.entry.name));
    }
}

/// Turns the rules of a `reconfigure` into settings of the store that have the same names, and drops the others.
fn translate_rules(fault: &mut YamlNode, store: &SystemEntry, notes: &mut Vec<String>) {
    let YamlValue::Map(named) = &mut fault.value else { return };
    if store.description.is_none() {
        return;
    }
    let Some(YamlValue::Map(entries)) = named.first_mut().map(|entry| &mut entry.value.value) else {
        return;
    };
    let Some(YamlValue::List(rules)) =
        entries.iter_mut().find(|entry| entry.key == "rules").map(|entry| &mut entry.value.value)
    else {
        return;
    };
    let translated = |rule: &YamlNode| {
        let YamlValue::Scalar(rule_text) = &rule.value else { return None };
        let dashed = rule_text.text.replace('_', "-");
        let spellings =
            [rule_text.text.clone(), dashed.replace("=off", "=false").replace("=on", "=true"), dashed];
        spellings.into_iter().find(|spelling| store.cannot_restart_with(spelling).is_none())
    };
    let kept: Vec<String> = rules.iter().filter_map(translated).collect();
    if !kept.is_empty()
        && let Some(place) = rules.first().map(|rule| rule.place.clone())
    {
        notes.push(format!("`reconfigure` restarts nodes with `{}`", kept.join(", ")));
        *rules = kept.iter().map(|rule| text(rule, &place)).collect();
    }
}

/// Gives the system of a suite `nodes` nodes. A cell that has its own number keeps it.
fn resize(root: &mut YamlNode, nodes: u16, registry: &Registry, notes: &mut Vec<String>) {
    let own = own_size(root).unwrap_or(decode::NODES);
    resize_quorums(root, own, nodes, notes);
    for (key, word, needed) in NEEDS_NODES {
        if nodes < needed && drop_word(root, key, word) > 0 {
            notes.push(format!("the {key} `{word}` is left out: it needs {needed} nodes"));
        }
    }
    if nodes < own {
        retarget_last_node(root, own, nodes, notes);
        drop_faults_of_larger_clusters(root, own, nodes, registry, notes);
    }
    if let Some(place) = root.entry("system").map(|system| system.key_place.clone())
        && let Some(system) = entry_mut(root, &["system"])
    {
        edit::set(system, "nodes", &nodes.to_string(), &place);
    }
}

fn mix_mut(root: &mut YamlNode) -> Option<&mut Vec<YamlNode>> {
    match &mut entry_mut(root, &["faults", "mix"])?.value {
        YamlValue::List(faults) => Some(faults),
        _ => None,
    }
}

/// Aims the faults that name the last of `own` nodes at the last of fewer nodes. That node must still be a minority, and no other
/// fault may name it.
fn retarget_last_node(root: &mut YamlNode, own: u16, nodes: u16, notes: &mut Vec<String>) {
    let old = format!("n{own}");
    let new = format!("n{nodes}");
    let names = |fault: &YamlNode, node: &str| {
        setting(fault, "target")
            .is_some_and(|target| matches!(&target.value, YamlValue::Scalar(word) if word.text == node))
    };
    let Some(faults) = mix_mut(root) else { return };
    if nodes < 3 || faults.iter().any(|fault| names(fault, &new)) {
        return;
    }
    for fault in faults.iter_mut().filter(|fault| names(fault, &old)) {
        let name = fault.entries()[0].key.clone();
        if let Some(target) = entry_mut(fault, &[&name, "target"]) {
            *target = text(&new, &target.place);
            notes.push(format!("`{name}` targets the last node, {new}, in place of {old}"));
        }
    }
}

/// Leaves out the faults of a mix that need more nodes, such as `remove-member` with two, if the mix has another fault.
fn drop_faults_of_larger_clusters(
    root: &mut YamlNode,
    own: u16,
    nodes: u16,
    registry: &Registry,
    notes: &mut Vec<String>,
) {
    let why_too_small = |fault: &YamlNode| {
        // A fault that names a node which is not there is a mistake, and the suite reader reports it.
        let used = decode::fault(fault, &SystemSection::default(), registry, &mut Diagnostics::default())?;
        let kind = registry.fault(&used.fault)?;
        let build = |nodes: u16| (kind.build)(&aim(&used.settings, Some(NodeId(1)), nodes)?, nodes.into());
        if nodes >= 3 || build(own).is_err() {
            return None;
        }
        build(nodes).err().map(|why| format!("`{}` is left out: {why}", used.fault))
    };
    let Some(faults) = mix_mut(root) else { return };
    if faults.iter().all(|fault| why_too_small(fault).is_some()) {
        return;
    }
    faults.retain(|fault| match why_too_small(fault) {
        Some(note) => {
            if !notes.contains(&note) {
                notes.push(note);
            }
            false
        }
        None => true,
    });
}

/// Keeps the meaning of `quorum: election=3,replication=4` with another number of nodes: a majority elects, and the two quorums
/// share as many nodes as before. Quorums that a suite has made unsafe on purpose stay as they are.
fn resize_quorums(root: &mut YamlNode, own: u16, nodes: u16, notes: &mut Vec<String>) {
    let Some(rule) = entry_mut(root, &["system", "rules", "quorum"]) else { return };
    let YamlValue::Scalar(written) = &rule.value else { return };
    let Some(replication) = written.text.strip_prefix(&format!("election={},replication=", own / 2 + 1))
    else {
        return;
    };
    let Ok(replication) = replication.parse::<u16>() else { return };
    let shared = (own / 2 + 1).saturating_add(replication).saturating_sub(own);
    let election = nodes / 2 + 1;
    if own != nodes && (1..=election).contains(&shared) {
        let resized = format!("election={election},replication={}", nodes - election + shared);
        notes.push(format!("`quorum` is `{resized}` with {nodes} nodes"));
        *rule = text(&resized, &rule.place);
    }
}

/// Removes a word from each list under `key` that has another one, and from each mix the faults that have only this word, if the
/// mix has another fault. Returns how often it was removed.
fn drop_word(node: &mut YamlNode, key: &str, word: &str) -> usize {
    let is_word = |item: &YamlNode| matches!(&item.value, YamlValue::Scalar(scalar) if scalar.text == word);
    let has_only_word = |fault: &YamlNode| match setting(fault, key) {
        Some(YamlNode { value: YamlValue::List(items), .. }) => items.iter().all(is_word),
        other => other.is_some_and(is_word),
    };
    let in_entry = |entry: &mut MapEntry| {
        let dropped = match &mut entry.value.value {
            YamlValue::List(items) if entry.key == key && items.len() > 1 => {
                items.extract_if(.., |item| is_word(item)).count()
            }
            YamlValue::List(faults) if entry.key == "mix" && !faults.iter().all(has_only_word) => {
                faults.extract_if(.., |fault| has_only_word(fault)).count()
            }
            _ => 0,
        };
        dropped + drop_word(&mut entry.value, key, word)
    };
    match &mut node.value {
        YamlValue::Map(entries) => entries.iter_mut().map(in_entry).sum(),
        YamlValue::List(items) => items.iter_mut().map(|item| drop_word(item, key, word)).sum(),
        _ => 0,
    }
}

/// The value of one setting of a fault.
fn setting<'n>(fault: &'n YamlNode, key: &str) -> Option<&'n YamlNode> {
    let YamlValue::Map(named) = &fault.value else { return None };
    entry(&named.first()?.value, key)
}

const WITHOUT_CAS: &str = "kind: register, mix: { read: 5, write: 4 }";
const WATCH_WITH_ERASE: &str = "kind: watch, mix: { change: 3, erase: 2, watch: 5 }";
/// The workload of locks for a store without `fenced-write`.
const PLAIN_LOCK: &str = "kind: lock, writes: plain";

/// Replaces the workload if the user names another one, or if the store does not have its functions.
fn calls(
    workload: &mut YamlNode,
    store: &SystemEntry,
    kind: Option<&str>,
    registry: &Registry,
    place: &SourceSpan,
    notes: &mut Vec<String>,
) {
    let YamlValue::Map(entries) = &mut workload.value else { return };
    let is_register =
        |node: &YamlNode| matches!(&node.value, YamlValue::Scalar(word) if word.text == "register");
    let was_register = entries.iter().any(|entry| entry.key == "kind" && is_register(&entry.value));
    let wanted = match (kind, store.facts.exercise) {
        (Some("lock"), _) if !store.facts.ops.contains(&"fenced-write") => PLAIN_LOCK.to_owned(),
        (Some("register"), _) if store.facts.ops.contains(&"delete") => {
            let cas = if store.facts.ops.contains(&"cas") { ", cas: 1" } else { "" };
            format!("kind: register, mix: {{ read: 5, write: 4{cas}, delete: 1 }}")
        }
        (Some("register"), _) if !store.facts.ops.contains(&"cas") => WITHOUT_CAS.to_owned(),
        (Some("watch"), _) if store.facts.ops.contains(&"erase") => WATCH_WITH_ERASE.to_owned(),
        (Some(kind), _) => format!("kind: {kind}"),
        (None, Some(exercise)) => format!("{}, rate: {}", exercise.workload(), exercise.rate()),
        (None, None) => match substitute(entries, store, registry) {
            Some(wanted) => wanted,
            None => return,
        },
    };
    let Some(YamlValue::Map(new)) = edit::parsed(&format!("{{ {wanted} }}"), place).map(|read| read.value)
    else {
        return;
    };
    entries.retain(|entry| {
        CLIENTS.contains(&entry.key.as_str()) && new.iter().all(|other| other.key != entry.key)
    });
    entries.extend(new);
    notes.push(match wanted.as_str() {
        WITHOUT_CAS if !store.facts.ops.contains(&"cas") && was_register => {
            "no compare-and-set is tested, because the store file has no `cas`".to_owned()
        }
        WITHOUT_CAS if kind.is_none() => format!(
            "the clients only read and write, because {} lacks the calls of this suite",
            store.entry.name
        ),
        _ if kind.is_none() && store.facts.exercise.is_none() => {
            format!("the workload is `{wanted}`, because {} lacks calls of this suite", store.entry.name)
        }
        _ => format!("the workload for {} is `{wanted}`", store.entry.name),
    });
}

/// The entries of a workload that the store can perform. `None` if it can perform the given one, or none at all.
fn substitute(given: &[MapEntry], store: &SystemEntry, registry: &Registry) -> Option<String> {
    let has = |function: &&str| store.facts.ops.contains(function);
    let fits = |workload: &WorkloadEntry| {
        (workload.functions)(&settings::defaults(workload.entry.settings)).iter().all(has)
    };
    let YamlValue::Scalar(kind) = &given.iter().find(|entry| entry.key == "kind")?.value.value else {
        return None;
    };
    // Nothing is deleted from a set or a list, so they cannot stand in for these calls.
    if let Some(mix) = given.iter().find(|entry| entry.key == "mix").map(|entry| &entry.value)
        && mix.entry("delete").is_some()
        && mix.entries().iter().all(|function| has(&function.key.as_str()))
    {
        return None;
    }
    // Sets, counters and logs show more of an eventually consistent store than registers and lists do.
    let is_eventual = store.facts.converges_ns.is_some();
    let is_judged = |workload: &WorkloadEntry| {
        !is_eventual || !matches!(workload.entry.name, "register" | "append" | "lease")
    };
    if registry.workload(&kind.text).is_none_or(|given| fits(given) && is_judged(given)) {
        return None;
    }
    if !is_eventual && kind.text == "lease" && ["read", "grant-lease"].iter().all(has) {
        return Some("kind: lease, renewed: 0".to_owned());
    }
    if !is_eventual && ["read", "write"].iter().all(has) && !has(&"cas") {
        let mix = given.iter().find(|entry| entry.key == "mix" && kind.text == "register");
        let can_mix = mix.is_some_and(|mix| mix.value.entries().iter().all(|call| has(&call.key.as_str())));
        return (!can_mix).then(|| WITHOUT_CAS.to_owned());
    }
    // But registers and lists show more than a workload that never compares the replicas, as that of locks.
    let must_compare = is_eventual && has(&"read") && ["write", "append"].iter().any(has);
    let is_candidate = |workload: &&WorkloadEntry| {
        let compares = matches!(workload.entry.name, "set" | "counter" | "log");
        fits(workload) && is_judged(workload) && (compares || !must_compare)
    };
    match registry.workloads.iter().find(is_candidate) {
        Some(workload) => Some(format!("kind: {}", workload.entry.name)),
        None if has(&"acquire") && !must_compare => Some(PLAIN_LOCK.to_owned()),
        None if registry.workload(&kind.text).is_some_and(fits) => None,
        None if ["read", "write"].iter().all(has) => Some(WITHOUT_CAS.to_owned()),
        None => ["read", "append"].iter().all(has).then(|| "kind: append".to_owned()),
    }
}

/// Leaves faults out that cannot be done to the store.
fn faults(suite: &mut Vec<MapEntry>, store: &SystemEntry, registry: &Registry, notes: &mut Vec<String>) {
    let Some(faults) = suite.iter_mut().find(|entry| entry.key == "faults") else { return };
    let Some(mix) = entry_mut(&mut faults.value, &["mix"]) else { return };
    let YamlValue::List(items) = &mut mix.value else { return };
    if !store.facts.reports_leader {
        notes.push(format!("{} does not report its leader: faults target any node", store.entry.name));
        items.iter_mut().for_each(target_any);
    }
    for item in items.iter_mut() {
        drop_unseen_moment(item, store, notes);
        use_journal(item, notes);
        translate_rules(item, store, notes);
    }
    items.retain(|item| {
        // The suite reader reports mistakes in the fault itself.
        let used = decode::fault(item, &SystemSection::default(), registry, &mut Diagnostics::default());
        let Some((kind, used)) = used.and_then(|used| Some((registry.fault(&used.fault)?, used))) else {
            return true;
        };
        let needs = (kind.needs)(&used.settings);
        let mut lacks = store.lacks(kind, &used.settings);
        if needs.programs && store.old_version.is_none() {
            lacks.push("the programs of the suite are builds of another store".to_owned());
        }
        lacks.extend(store.loses_state(&used.fault));
        if let Some(why) = lacks.first() {
            notes.push(format!("`{}` is left out: {why}", used.fault));
        }
        lacks.is_empty()
    });
    if items.is_empty() {
        notes.push("no fault of the suite is left: its clients work undisturbed".to_owned());
        suite.retain(|entry| entry.key != "faults");
    }
}

/// Removes `when` from a fault if the store does not show that moment.
fn drop_unseen_moment(fault: &mut YamlNode, store: &SystemEntry, notes: &mut Vec<String>) {
    let YamlValue::Map(named) = &mut fault.value else { return };
    let Some(YamlValue::Map(entries)) = named.first_mut().map(|entry| &mut entry.value.value) else { return };
    let word = |entry: &MapEntry| match &entry.value.value {
        YamlValue::Scalar(word) => word.text.clone(),
        _ => String::new(),
    };
    let moment = entries.iter().find(|entry| entry.key == WHEN).and_then(|entry| Moment::named(&word(entry)));
    let Some(moment) = moment.filter(|moment| !moment.is_reported(&store.facts)) else { return };
    entries.retain(|entry| entry.key != WHEN && !is_around_actor(&word(entry)));
    let (moment, store) = (moment.name(), store.entry.name);
    notes.push(format!("`when: {moment}` is left out: {store} does not show that moment"));
}

/// Removes `directories: strict` from a fault. It makes all disks of the run lose files that ext4 and XFS would keep.
fn use_journal(fault: &mut YamlNode, notes: &mut Vec<String>) {
    let YamlValue::Map(entries) = &mut fault.value else { return };
    let is_strict = |entry: &MapEntry| {
        entry.key == "directories"
            && matches!(&entry.value.value, YamlValue::Scalar(word) if word.text == "strict")
    };
    if let Some(at) = entries.iter().position(is_strict) {
        entries.remove(at);
        notes.push("`directories: strict` is left out: it demands more syncs than ext4 and XFS do. To test that, name your store in the suite".to_owned());
    }
    entries.iter_mut().for_each(|entry| use_journal(&mut entry.value, notes));
}

/// Aims a fault at any node where it would need to know who leads.
fn target_any(node: &mut YamlNode) {
    const OF_ROLES: [&str; 3] = ["leader", "follower", "isolate-leader"];
    match &mut node.value {
        YamlValue::Map(entries) => entries.iter_mut().for_each(|entry| target_any(&mut entry.value)),
        YamlValue::List(items) => {
            let needs_role = |item: &YamlNode| matches!(&item.value, YamlValue::Scalar(word) if OF_ROLES.contains(&word.text.as_str()));
            if !items.iter().all(needs_role) {
                items.retain(|item| !needs_role(item));
            }
            items.iter_mut().for_each(target_any);
        }
        YamlValue::Scalar(word) if matches!(word.text.as_str(), "leader" | "follower") => {
            "any".clone_into(&mut word.text)
        }
        YamlValue::Scalar(word) if word.text == "isolate-leader" => "isolate".clone_into(&mut word.text),
        YamlValue::Scalar(_) | YamlValue::Null => {}
    }
}
