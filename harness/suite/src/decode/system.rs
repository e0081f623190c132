//! `system:` what is tested, on how many nodes, under which rules.

use std::collections::BTreeMap;

use cluster::network::NetworkKind;
use stores::facts::Speaker;
use util::suggest;

use super::{misfit, programs, unknown};
use crate::diagnostics::{Diagnostic, Diagnostics, SourceSpan, SourceText};
use crate::entries::{Registry, RuleBook, SystemEntry};
use crate::fields::{Fields, scalar};
use crate::model::{DataPlace, RuleUse, SystemUse};
use crate::settings::{self, Scope, malformed};
use crate::tree::{YamlNode, YamlValue};
use crate::{etcd, scalars};

pub(crate) use storefile::NODES_MAX;

/// The default if neither the suite nor the store file sets a value.
pub(crate) const NODES: u16 = 5;

/// The readable part of the system.
#[derive(Default)]
pub(crate) struct SystemSection<'v> {
    pub(super) value: Option<SystemUse>,
    pub(super) entry: Option<&'v SystemEntry>,
    pub(super) nodes: Option<u16>,
    pub(super) spares: u16,
}

impl SystemSection<'_> {
    /// The hosts: nodes, and those that may come later.
    pub(super) fn hosts(&self) -> Option<u16> {
        self.nodes.map(|nodes| nodes + self.spares)
    }

    /// The context for reading the settings of other sections.
    pub(super) fn scope(&self) -> Scope {
        Scope { nodes: self.nodes }
    }

    /// The name of a program that a node is to run.
    pub(super) fn program(&self, node: &YamlNode, out: &mut Diagnostics) -> Option<String> {
        // Where the system could not be read, that was said.
        programs::named(node, &self.value.as_ref()?.programs, out)
    }

    /// Like [`Self::scope`], where a spare host is as good as a node.
    pub(super) fn scope_of_hosts(&self) -> Scope {
        Scope { nodes: self.hosts() }
    }
}

pub(super) fn read<'v>(
    suite: &mut Fields<'_>,
    sets: &[String],
    registry: &'v Registry,
    out: &mut Diagnostics,
) -> SystemSection<'v> {
    let mut system = SystemSection::default();
    let needs_old = ["system", "faults", "steps", "procedures"]
        .iter()
        .filter_map(|key| suite.peek(key))
        .any(programs::mentions_old);
    let Some(entry) = suite.require("system", "system: { use: raftkv, nodes: 5 }", out) else {
        return system;
    };
    let Some(fields) = Fields::new(&entry.value, "`system`", out) else { return system };
    let mut fields = fields.at(entry.key_place.clone());
    let used = fields.require("use", "use: raftkv", out);
    system.entry = used.and_then(|used| lookup(&used.value, registry, out));
    system.nodes = nodes(&mut fields, system.entry, out);
    let spares = spares(&mut fields, system.nodes, out);
    system.spares = spares.unwrap_or(0);
    let data = data(&mut fields, out);
    let network = network(&mut fields, out);
    let speed = fields.take("speed").map_or(Some(1), |entry| {
        let text = &scalar(&entry.value, "a speed such as `10x`", out)?.text;
        speed(text).map_err(|error| out.push(malformed(entry.value.place.clone(), "speed", text, error))).ok()
    });
    let tcp_retry_ns =
        super::time(&mut fields, "tcp-retry", Some("0s"), out).map(|time| time.ns).filter(|ns| *ns > 0);
    let rules = rules(&mut fields, system.entry, sets, out);
    let programs = programs::read(&mut fields, (system.entry, needs_old), &system.scope(), out);
    let Some(known) = system.entry else { return system };
    let read = settings::read(known.entry.settings, &mut fields, &system.scope(), out);
    fields.finish(out);
    let (Some(read), Some(nodes), Some(data), Some(rules)) = (read, system.nodes, data, rules) else {
        return system;
    };
    let (Some(spares), Some(network), Some((programs, program))) = (spares, network, programs) else {
        return system;
    };
    let name = known.entry.name.to_owned();
    let settings = read.params.clone();
    let described = known.description.cloned().map(Box::new);
    let mut value = SystemUse {
        system: name,
        nodes,
        spares,
        data,
        network,
        speed: speed.unwrap_or(1),
        tcp_retry_ns,
        rules,
        settings,
        described,
        programs,
        program,
    };
    match etcd::move_keys_to_rules(&mut value).and_then(|()| (known.build)(&value.options())) {
        Ok(_) => system.value = Some(value),
        Err(why) => out.push(misfit(&why, &read, &entry.key_place)),
    }
    system
}

/// Reads a speed such as `10x`. A `clock` fault can double it, and clocks run at most 100 times as fast as
/// real time.
pub fn speed(text: &str) -> Result<u32, units::UnitError> {
    let number = text.trim().trim_end_matches(['x', 'X', '×']).trim().parse().ok();
    number
        .filter(|speed| (1..=50).contains(speed))
        .ok_or_else(|| units::UnitError::because("a speed is a whole number from 1x to 50x"))
}

fn lookup<'v>(node: &YamlNode, registry: &'v Registry, out: &mut Diagnostics) -> Option<&'v SystemEntry> {
    let name = &scalar(node, "the name of a system", out)?.text;
    let found = registry.system(name);
    if found.is_none() {
        let known: Vec<&str> = registry.systems.iter().map(|system| system.entry.name).collect();
        out.push(unknown(&node.place, "system", name, &known));
    }
    found
}

fn nodes(fields: &mut Fields<'_>, store: Option<&SystemEntry>, out: &mut Diagnostics) -> Option<u16> {
    let Some(entry) = fields.take("nodes") else {
        return store.and_then(|store| store.facts.sizes.first().copied()).or(Some(NODES));
    };
    let text = &scalar(&entry.value, "a number of nodes", out)?.text;
    match scalars::count(text, store.map_or(1, |store| store.facts.nodes_min().into()), NODES_MAX) {
        Ok(nodes) => u16::try_from(nodes).ok(),
        Err(error) => {
            out.push(malformed(entry.value.place.clone(), "nodes", text, error));
            None
        }
    }
}

/// Hosts for nodes that come later.
fn spares(fields: &mut Fields<'_>, nodes: Option<u16>, out: &mut Diagnostics) -> Option<u16> {
    let Some(entry) = fields.take("spares") else { return Some(0) };
    let text = &scalar(&entry.value, "a number of hosts", out)?.text;
    let most = NODES_MAX.saturating_sub(u64::from(nodes.unwrap_or(0)));
    match scalars::count(text, 0, most) {
        Ok(spares) => u16::try_from(spares).ok(),
        Err(error) => {
            out.push(malformed(entry.value.place.clone(), "spares", text, error));
            None
        }
    }
}

fn data(fields: &mut Fields<'_>, out: &mut Diagnostics) -> Option<DataPlace> {
    let Some(entry) = fields.take("data") else { return Some(DataPlace::Disk) };
    let text = &scalar(&entry.value, "`disk` or `memory`", out)?.text;
    settings::word(&entry.value, text, &["disk", "memory"], "data", out).map(|word| match word {
        "memory" => DataPlace::Memory,
        _ => DataPlace::Disk,
    })
}

fn network(fields: &mut Fields<'_>, out: &mut Diagnostics) -> Option<NetworkKind> {
    let Some(entry) = fields.take("network") else { return Some(NetworkKind::Switch) };
    let text = &scalar(&entry.value, "`switch` or `kernel`", out)?.text;
    settings::word(&entry.value, text, &["switch", "kernel"], "network", out).map(|word| match word {
        "kernel" => NetworkKind::Kernel,
        _ => NetworkKind::Switch,
    })
}

/// The outer `None` stands for rules that could not be read, the inner one for a system that has none.
fn rules(
    fields: &mut Fields<'_>,
    system: Option<&SystemEntry>,
    sets: &[String],
    out: &mut Diagnostics,
) -> Option<Option<RuleUse>> {
    let before = out.len();
    let given = fields.take("rules");
    let system = system?;
    // The bundled stores have protocol rules and presets. A store file has settings.
    let noun = if system.facts.speaker == Speaker::BuiltIn { RULE } else { "setting" };
    let Some(rule_book) = &system.rules else {
        let message = format!("`{}` has no {noun}s that could be switched", system.entry.name);
        if let Some(given) = given {
            out.push(Diagnostic::new(given.key_place.clone(), message.clone()));
        }
        for (index, set) in sets.iter().enumerate() {
            out.push(Diagnostic::new(SourceSpan::set(index, 0..set.len()), message.clone()));
        }
        return (out.len() == before).then_some(None);
    };
    let mut rules = RuleUse { preset: rule_book.default_preset.clone(), set: BTreeMap::new() };
    match given.map(|given| (&given.value.value, given)) {
        None | Some((YamlValue::Null, _)) => {}
        Some((YamlValue::Map(entries), _)) => {
            for entry in entries {
                let Some(value) = scalar(&entry.value, "the value of a rule", out) else { continue };
                let text = RuleText {
                    name: &entry.key,
                    name_place: entry.key_place.clone(),
                    value: &value.text,
                    value_place: entry.value.place.clone(),
                };
                rule((rule_book, noun), &text, &mut rules, out);
            }
        }
        Some((_, given)) => {
            let message = format!("`rules` is a map from rules to values, not {}", given.value.kind());
            out.push(Diagnostic::new(given.value.place.clone(), message));
        }
    }
    for (index, set) in sets.iter().enumerate() {
        let Some((name, value)) = set.split_once('=') else {
            let place = SourceSpan::set(index, 0..set.len());
            out.push(
                Diagnostic::new(place, format!("`--set` takes `{noun}=value`")).label("there is no `=`"),
            );
            continue;
        };
        let text = RuleText {
            name,
            name_place: SourceSpan::set(index, 0..name.len()),
            value,
            value_place: SourceSpan::set(index, name.len() + 1..set.len()),
        };
        rule((rule_book, noun), &text, &mut rules, out);
    }
    if out.len() == before
        && let Err(why) = (rule_book.validate)(&rules)
    {
        let place = given.map_or(fields.place(), |given| &given.key_place).clone();
        out.push(Diagnostic::new(place, why));
    }
    (out.len() == before).then_some(Some(rules))
}

/// One rule as it is written, in the file or in a `--set` argument.
struct RuleText<'t> {
    name: &'t str,
    name_place: SourceSpan,
    value: &'t str,
    value_place: SourceSpan,
}

const RULE: &str = "rule";

fn rule(
    (rule_book, noun): (&RuleBook, &str),
    text: &RuleText<'_>,
    rules: &mut RuleUse,
    out: &mut Diagnostics,
) {
    let RuleText { name, value, .. } = *text;
    // Only a setting that takes any text can be a secret, and so keeps its references to the environment.
    let is_open =
        rule_book.rules.iter().any(|rule| rule.name == name && rule.form == stores::described::ANY_TEXT);
    let expanded = stores::environment::expand(value);
    let value = if is_open { value } else { &expanded };
    if name == "preset" {
        let presets: Vec<&str> = rule_book.presets.iter().map(|(preset, _)| preset.as_str()).collect();
        if presets.contains(&value) {
            rules.preset = value.to_owned();
        } else {
            out.push(unknown(&text.value_place, "preset", value, &presets));
        }
        return;
    }
    let Some(known) = rule_book.rules.iter().find(|rule| rule.name == name) else {
        let mut names: Vec<&str> = rule_book.rules.iter().map(|rule| rule.name.as_str()).collect();
        names.extend((noun == RULE).then_some("preset"));
        out.push(unknown(&text.name_place, noun, name, &names));
        return;
    };
    match (rule_book.check)(name, value) {
        Ok(()) => {
            // Nodes run in folders of their own, so a path on the command line is made absolute.
            let is_path = known.values.is_empty()
                && text.value_place.origin != SourceText::File
                && (value.starts_with("./") || value.starts_with("../"));
            let path = if is_path && is_open { std::path::absolute(value).ok() } else { None };
            rules.set.insert(
                name.to_owned(),
                path.map_or_else(|| value.to_owned(), |path| path.display().to_string()),
            );
        }
        Err(why) if is_open && known.values.is_empty() => {
            let message = format!("the {noun} `{name}` cannot be `{value}`");
            out.push(Diagnostic::new(text.value_place.clone(), message).help(why));
        }
        Err(_) => {
            let values: Vec<&str> = known.values.iter().map(String::as_str).collect();
            let label = suggest::did_you_mean(value, &values)
                .unwrap_or_else(|| format!("not a value of this {noun}"));
            let form = if values.is_empty() { known.form.clone() } else { suggest::one_of(&values) };
            let message = format!("the {noun} `{name}` cannot be `{value}`");
            let help = format!("it is {form}; the default is `{}`", known.default);
            out.push(Diagnostic::new(text.value_place.clone(), message).label(label).help(help));
        }
    }
}

/// Reads nothing of a suite but its `system`.
pub(crate) fn only_system(
    root: &YamlNode,
    sets: &[String],
    registry: &Registry,
    out: &mut Diagnostics,
) -> Option<SystemUse> {
    read(&mut Fields::new(root, "the suite", out)?, sets, registry, out).value
}
