//! `system:` what is tested, on how many nodes, under which rules.

use std::collections::BTreeMap;

use cluster::network::NetworkKind;
use serde_json::{Map, Value, json};
use storefile::NODES_MAX;
use stores::facts::Speaker;
use util::suggest;
use yaml::forms::{Count, Custom, Mode, parsed};
use yaml::key::{Key, key, keys};
use yaml::shape::{any_of, anything, described, map, object, or_nothing, pattern, text, words};

use super::forms::{TIME, Time};
use super::{FAULTS, PROCEDURES, STEPS, SYSTEM, misfit, programs, shapes, unknown};
use crate::diagnostics::{Diagnostic, Diagnostics, SourceSpan, SourceText};
use crate::entries::{Registry, RuleBook, SystemEntry};
use crate::etcd;
use crate::fields::{Fields, scalar};
use crate::model::{DataPlace, RuleUse, SystemUse};
use crate::settings::{self, Scope};
use crate::tree::{YamlNode, YamlValue};

keys! {
    fn system_keys;

    /// The name of a built-in store, or the path of a store file.
    const USE: Key<Custom> = key("use", Custom(anything)).required("use: raftkv");
    /// How many nodes. A store file can have another default.
    pub(super) const SIZE: Key<Count> = key("nodes", Count(1, NODES_MAX)).or("5");
    /// How many hosts beside them, for nodes that steps add and for twins.
    const SPARES: Key<Count> = key("spares", Count(0, NODES_MAX - 1)).or("0");
    /// Where the nodes keep their data.
    const DATA: Key<Mode<DataPlace>> = key("data", Mode(&[("disk", DataPlace::Disk), ("memory", DataPlace::Memory)]));
    /// The network between nodes and clients. `kernel` can only cut links.
    const NETWORK: Key<Mode<NetworkKind>> =
        key("network", Mode(&[("switch", NetworkKind::Switch), ("kernel", NetworkKind::Kernel)]));
    /// The speed of the clocks of the nodes and of the run, such as `10x`.
    const SPEED: Key<Custom> = key("speed", Custom(|| json!({ "type": ["string", "integer"] })));
    /// The shortest time until TCP sends a lost segment again.
    const TCP_RETRY: Key<Time> = key("tcp-retry", TIME).or("200ms");
    /// Protocol rules, or values for the `settings` of a store file.
    pub(super) const RULES: Key<Custom> = key("rules", Custom(|| or_nothing(map(anything()))));
}

/// The number of nodes if neither the suite nor the store file sets one.
pub(crate) const NODES: u16 = match u16::from_str_radix(SIZE.default.unwrap(), 10) {
    Ok(nodes) => nodes,
    Err(_) => panic!("the default of `nodes` is a number"),
};

/// The key among the rules that chooses the others.
const PRESET: &str = "preset";

pub(super) fn shape(registry: &Registry) -> Value {
    let keys = [system_keys(), programs::program_keys()].concat();
    let built_in = registry.systems().map(|system| {
        let mut keys = keys.clone();
        keys.retain(|key| key.name != RULES.name || system.rules.is_some());
        let mut shape = shapes::selected(&system.entry, USE.name, keys);
        if let Some(rule_book) = &system.rules {
            shape["properties"][RULES.name]["properties"] = rule_shapes(rule_book).into();
            shape["properties"][RULES.name]["additionalProperties"] = false.into();
        }
        shape
    });
    let mut of_file = described("A store that a file describes.", object([keys.clone()]));
    of_file["properties"][USE.name] = described("The path of the store file.", pattern(r"/|\.ya?ml$"));
    any_of(built_in.chain([of_file]))
}

fn rule_shapes(rule_book: &RuleBook) -> Map<String, Value> {
    let rule = |name: &str, values: Vec<&str>, summary: &str, default: &str| {
        let mut shape = described(summary, if values.is_empty() { text() } else { words(&values) });
        shape["default"] = default.into();
        (name.to_owned(), shape)
    };
    let presets = rule_book.presets.iter().map(|(name, _)| name.as_str()).collect();
    let about = "The starting set of rules. Your other rules change it.";
    let rules = rule_book.rules.iter().map(|known| {
        rule(&known.name, known.values.iter().map(String::as_str).collect(), &known.summary, &known.default)
    });
    rules.chain([rule(PRESET, presets, about, &rule_book.default_preset)]).collect()
}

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
    let needs_old = [SYSTEM.name, FAULTS.name, STEPS.name, PROCEDURES.name]
        .iter()
        .filter_map(|key| suite.peek(key))
        .any(programs::mentions_old);
    let Some(entry) = SYSTEM.entry(suite, out) else {
        return system;
    };
    let Some(fields) = Fields::new(&entry.value, "`system`", out) else { return system };
    let mut fields = fields.at(entry.key_place.clone());
    let used = USE.entry(&mut fields, out);
    system.entry = used.and_then(|used| lookup(&used.value, registry, out));
    system.nodes = nodes(&mut fields, system.entry, out);
    let spares = spares(&mut fields, system.nodes, out);
    system.spares = spares.unwrap_or(0);
    let data = DATA.read(&mut fields, out);
    let network = NETWORK.read(&mut fields, out);
    let speed = SPEED
        .take(&mut fields)
        .and_then(|entry| parsed(&entry.value, SPEED.name, "a speed such as `10x`", speed, out));
    // The declared default is that of the kernel, which needs no setting.
    let tcp_retry_ns = TCP_RETRY.read(&mut fields, out).map(|time| time.ns).filter(|ns| *ns > 0);
    let rules = rules(&mut fields, system.entry, sets, out);
    let programs = programs::read(&mut fields, (system.entry, needs_old), &system.scope(), out);
    let Some(known) = system.entry else { return system };
    let read = settings::read(known.entry.settings, &mut fields, &system.scope(), out);
    fields.finish(out);
    let (Some(read), Some(nodes), Some(rules)) = (read, system.nodes, rules) else {
        return system;
    };
    let (Some(spares), Some((programs, program))) = (spares, programs) else {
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
        let known: Vec<&str> = registry.systems().map(|system| system.entry.name).collect();
        out.push(unknown(&node.place, "system", name, &known));
    }
    found
}

fn nodes(fields: &mut Fields<'_>, store: Option<&SystemEntry>, out: &mut Diagnostics) -> Option<u16> {
    let usual = store.and_then(|store| store.facts.sizes.first().copied()).unwrap_or(NODES);
    let form = Count(store.map_or(1, |store| store.facts.nodes_min().into()), NODES_MAX);
    Key { form, ..SIZE }.read_or(fields, usual.into(), out)?.try_into().ok()
}

/// Hosts for nodes that come later.
fn spares(fields: &mut Fields<'_>, nodes: Option<u16>, out: &mut Diagnostics) -> Option<u16> {
    let form = Count(0, NODES_MAX.saturating_sub(u64::from(nodes.unwrap_or(0))));
    Key { form, ..SPARES }.read_or_default(fields, out)?.try_into().ok()
}

/// The outer `None` stands for rules that could not be read, the inner one for a system that has none.
fn rules(
    fields: &mut Fields<'_>,
    system: Option<&SystemEntry>,
    sets: &[String],
    out: &mut Diagnostics,
) -> Option<Option<RuleUse>> {
    let before = out.len();
    let given = RULES.take(fields);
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
    if name == PRESET {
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
        names.extend((noun == RULE).then_some(PRESET));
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
