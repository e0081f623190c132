//! Makes the draft of one rule of a file of rules: a suite with one cell, on three nodes of any store that reports its leader.
//!
//! Invariant: a rule branches on what the store was seen to do and on its store file, and never on its name.

use std::sync::Arc;

use stores::system::StoreFacts;

use super::capabilities::{self, Capabilities};
use super::edit::{self, words};
use super::{Draft, FitError, Fitter, Source, retarget, steps};
use crate::conditions::{DISKS, LARGE_VALUES, NEEDS};
use crate::decode::{PROCEDURES, RULE, VERSION};
use crate::diagnostics::{Diagnostic, Diagnostics};
use crate::fields::Fields;
use crate::rule_keys::{COMMON, GENERATED, HABITS, LACKS, NAME, RULES, STEPS};
use crate::tree::{MapEntry, YamlNode, YamlValue};
use crate::{Lack, NotTested, decode, write};

pub const RULE_NODES: u16 = 3;
/// The section, and the cell, whose steps measure the capabilities that no store file states.
pub const MEASUREMENT: &str = HABITS.name;
/// The label of that measurement which shows that a store does not elect as Raft does.
const ELECTS_ALONE: &str = "elects_alone";
/// The bundled node would take a snapshot only after hours.
const BUNDLED_RULES: &str = ", rules: { snapshot: 400, log_keep: 0 }";

impl Source {
    /// The names of the rules of a file of rules, in the order in which they run.
    pub fn rules(&self) -> impl Iterator<Item = &str> {
        self.entries(RULES.name).iter().map(|rule| rule.key.as_str())
    }

    /// The text under one key of a rule, such as `says` or `question`.
    pub fn text_of_rule(&self, rule: &str, key: &str) -> Option<&str> {
        words(&self.rule(rule)?.value, key).next()
    }

    /// Whether a file of rules has its own steps for [`MEASUREMENT`].
    pub fn has_measurement(&self) -> bool {
        self.root.entry(MEASUREMENT).is_some()
    }

    fn rule(&self, name: &str) -> Option<&MapEntry> {
        self.entries(RULES.name).iter().find(|rule| rule.key == name)
    }

    fn entries(&self, section: &str) -> &[MapEntry] {
        self.root.entry(section).map_or(&[], |entry| entry.value.entries())
    }
}

impl Fitter<'_> {
    pub(super) fn rule_draft(&self, defaults: &Source, cell: Option<&str>) -> Result<Draft, FitError> {
        let measurement = || self.source.root.entry(MEASUREMENT).filter(|_| cell == Some(MEASUREMENT));
        let rule = cell
            .and_then(|name| self.source.rule(name))
            .or_else(measurement)
            .ok_or_else(|| self.no_such_cell(cell))?;
        if let Some(store) = self.registry.system(self.target.store_or_bundled()) {
            obstacle(&store.facts, self.target.nodes).map_or(Ok(()), Err)?;
        }
        let mut draft =
            retarget::draft(self.tree_of_rule(rule, defaults), Some(RULE_NODES), self.target, self.registry);
        let mut out = Diagnostics::default();
        let Some(facts) = self.facts(&draft.root, &mut out).filter(|_| out.is_empty()) else {
            return Err(self.refusal(out));
        };
        if self.target.measured.labels.as_ref().is_some_and(|labels| labels.contains(ELECTS_ALONE)) {
            return Err(NotTested::unsupported(
                "a node that was cut off became a leader, so the store does not elect as Raft does",
            )
            .into());
        }
        let capabilities = Capabilities::new(&facts, &self.target.measured);
        if let Some(name) = words(&rule.value, NEEDS.name).find(|name| !capabilities.has(name)) {
            let why = [self.source, defaults]
                .into_iter()
                .find_map(|file| words(&file.root.entry(LACKS.name)?.value, name).next());
            let why = why.unwrap_or(name).to_owned();
            let is_of_host = name == DISKS && self.target.measured.lacks_disks;
            return Err(if is_of_host {
                NotTested::Host { lack: Some(Lack::Disks), why }
            } else {
                NotTested::Unsupported { why }
            }
            .into());
        }
        if !capabilities.has(LARGE_VALUES) {
            edit::for_each_map(&mut draft.root, &mut |entries| entries.retain(|entry| entry.key != "bytes"));
        }
        Ok(draft)
    }

    /// What the rule does not say itself has the place of its name.
    fn tree_of_rule(&self, rule: &MapEntry, defaults: &Source) -> YamlNode {
        let (source, place) = (self.source, &rule.key_place);
        let map = |entries| YamlNode { place: place.clone(), value: YamlValue::Map(entries) };
        let section = |key: &str, entries| MapEntry {
            key: key.to_owned(),
            key_place: place.clone(),
            value: map(entries),
        };
        // The entries of `defaults` that `own` does not replace, and then `own`.
        let over = |defaults: &[MapEntry], own: &[MapEntry]| {
            let mut added = map(defaults
                .iter()
                .filter(|default| own.iter().all(|entry| entry.key != default.key))
                .cloned()
                .collect());
            added.move_to(place);
            [added.entries(), own].concat()
        };

        let store = self.target.store_or_bundled();
        let rules = if store == stores::registry::BUNDLED.name { BUNDLED_RULES } else { "" };
        let [store, cell] = [store, &rule.key].map(write::word);
        let head = format!(
            "system: {{ use: {store}, nodes: {RULE_NODES}{rules} }}\nmatrix: [{{ cell: {cell}, expect: safe }}]"
        );
        let mut root = Vec::from_iter(
            [VERSION.name, NAME.name].into_iter().filter_map(|key| source.root.entry(key).cloned()),
        );
        root.extend(edit::parsed(&head, place).iter().flat_map(YamlNode::entries).cloned());

        let common =
            if source.root.entry(COMMON.name).is_some() { source } else { defaults }.entries(COMMON.name);
        let own = over(common, rule.value.entries()).into_iter().filter(|entry| entry.key != NEEDS.name);
        let rule_keys = decode::rule::rule_keys();
        let (of_rule, sections): (Vec<_>, Vec<_>) =
            own.partition(|entry| rule_keys.iter().any(|key| key.name == entry.key));
        root.extend((!of_rule.is_empty()).then(|| section(RULE.name, of_rule)));
        root.extend(sections);
        root.push(section(
            PROCEDURES.name,
            over(defaults.entries(PROCEDURES.name), source.entries(PROCEDURES.name)),
        ));
        let mut root = map(root);
        decode::drop_uncalled(&mut root);
        root
    }
}

/// Why no rule can run on such a store. `nodes` is the value of `--nodes`, and a larger number leaves the rules their three nodes.
fn obstacle(store: &StoreFacts, nodes: Option<u16>) -> Option<NotTested> {
    let allows_size =
        store.sizes.is_empty() || store.sizes.iter().chain(&store.hunt.nodes).any(|size| *size == RULE_NODES);
    if nodes.map_or(!allows_size, |nodes| nodes < RULE_NODES || (nodes > RULE_NODES && !allows_size)) {
        Some(NotTested::unsupported("the scenarios need three nodes. Add 3 to `nodes` in the store file"))
    } else if store.converges_ns.is_some() {
        Some(NotTested::unsupported(
            "the store file says `converges`, so it promises nothing that these rules protect",
        ))
    } else if !store.reports_leader {
        Some(NotTested::missing_keys(&["leader"]))
    } else if store.roles.len() > 1 || store.roles.iter().any(|role| role.has_shards) {
        Some(NotTested::unsupported(
            "the scenarios need one group of nodes that elects its leader by itself, and the store has several roles or shards",
        ))
    } else if !store.has_registers {
        Some(NotTested::missing_keys(&["client.read", "client.write"]))
    } else {
        None
    }
}

/// Checks the sections of a file and its conditions. The steps are checked as those of a suite, once they are fitted to a store.
pub(super) fn check(root: &YamlNode, others: &[Arc<Source>], out: &mut Diagnostics) {
    let Some(mut fields) = Fields::new(root, "a file of rules", out) else { return };
    VERSION.entry(&mut fields, out);
    NAME.entry(&mut fields, out);
    for section in
        [PROCEDURES.name, COMMON.name, LACKS.name, MEASUREMENT].into_iter().filter_map(|key| fields.take(key))
    {
        Fields::new(&section.value, format!("`{}`", section.key), out);
    }
    if let Some(rules) = RULES.entry(&mut fields, out)
        && Fields::new(&rules.value, "`rules`", out).is_some()
    {
        if rules.value.entries().is_empty() {
            out.push(Diagnostic::new(rules.key_place.clone(), "this file has no rule"));
        }
        rules.value.entries().iter().for_each(|rule| check_rule(rule, others, out));
    }
    fields.finish(out);
    steps::check(root, out);
}

fn check_rule(rule: &MapEntry, others: &[Arc<Source>], out: &mut Diagnostics) {
    if let Some(other) = others.iter().find(|other| other.rule(&rule.key).is_some()) {
        let message = format!("`{}` also has a rule `{}`", other.file, rule.key);
        out.push(Diagnostic::new(rule.key_place.clone(), message).help("give this one another name"));
    }
    if let Some(fields) = Fields::new(&rule.value, format!("the rule `{}`", rule.key), out) {
        let mut fields = fields.at(rule.key_place.clone());
        decode::rule::SAYS.entry(&mut fields, out);
        STEPS.entry(&mut fields, out);
        if let Some(needs) = fields.peek(NEEDS.name) {
            capabilities::read(&needs.value, out);
        }
        for entry in GENERATED.into_iter().filter_map(|key| fields.peek(key)) {
            let message = format!("a rule has no key `{}`", entry.key);
            let help = "raftcheck writes it for each rule, from the top of this file and the command line";
            out.push(Diagnostic::new(entry.key_place.clone(), message).help(help));
        }
    }
}
