//! What a scenario claims: its section `rule`, and the step `violation`.

use script::model::Verb;
use script::rule::Rule;
use yaml::forms::{Custom, Flag};
use yaml::key::{Key, key, keys};
use yaml::shape::{self, some};

use super::super::unknown;
use super::args::required;
use super::{Given, Reader};
use crate::diagnostics::Diagnostics;
use crate::entries::Registry;
use crate::fields::{Fields, items, scalar};
use crate::tree::{MapEntry, YamlNode};

/// The checks that every run makes. No suite names them under `checks`.
const OF_EVERY_RUN: [&str; 2] = ["recovers", "nodes-stay-up"];

keys! {
    /// The keys of the section `rule`. In a file of rules, they stand beside the sections of the scenario.
    pub(crate) fn rule_keys;

    /// The rule in one sentence.
    pub(crate) const SAYS: Key<Custom> = key("says", Custom(shape::text)).required("says: The vote is durable.");
    /// What a store must do to keep it.
    const MUST: Key<Custom> = key("must", Custom(shape::text)).required("must: Sync the vote before you answer.");
    /// The question of `raftcheck ask` that explains it.
    pub(crate) const QUESTION: Key<Custom> = key("question", Custom(shape::text));
    /// A violation on one of these keys shows that the rule is broken.
    const KEYS: Key<Custom> = key("keys", Custom(|| some(shape::text())));
    /// A violation of one of these checks shows that the rule is broken.
    const CHECKS: Key<Custom> = key("checks", KEYS.form);
    /// Whether the rule holds only if a crash point has hit a removal or a rewrite of the log.
    const CUTS_LOG: Key<Flag> = key("cuts-log", Flag).or("false");
}

pub(super) fn read(entry: &MapEntry, registry: &Registry, out: &mut Diagnostics) -> Option<Rule> {
    let mut fields = Fields::new(&entry.value, "`rule`", out)?.at(entry.key_place.clone());
    let [says, must, question] =
        [SAYS, MUST, QUESTION].map(|key| text(&key.entry(&mut fields, out)?.value, out));
    let keys = list(&mut fields, KEYS.name, out, text);
    let known = check_names(registry);
    let checks = list(&mut fields, CHECKS.name, out, |node, out| name(node, "check", &known, out));
    let cuts_log = CUTS_LOG.read_or_default(&mut fields, out);
    fields.finish(out);
    Some(Rule { says: says?, must: must?, question, keys: keys?, checks: checks?, cuts_log: cuts_log? })
}

impl<'n> Reader<'_, 'n> {
    pub(super) fn violation(
        &mut self,
        given: &Given<'n>,
        _: &mut Fields<'n>,
        out: &mut Diagnostics,
    ) -> Option<Verb> {
        let mut fields = self.map(given, out)?;
        let checks = check_names(self.registry);
        let check = required(&mut fields, ("of", "of: term-monotonic"), out, |node, out| {
            name(node, "check", &checks, out)
        });
        let says = required(&mut fields, ("says", "says: n1 has forgotten its term"), out, text);
        let labels = Vec::from_iter(self.names.labels.iter().map(String::as_str));
        let proof = list(&mut fields, "proof", out, |node, out| name(node, "label", &labels, out));
        fields.finish(out);
        Some(Verb::Violation { check: check?, says: says?, proof: proof? })
    }
}

fn check_names(registry: &Registry) -> Vec<&'static str> {
    registry.checks.iter().map(|check| check.entry.name).chain(OF_EVERY_RUN).collect()
}

fn text(node: &YamlNode, out: &mut Diagnostics) -> Option<String> {
    Some(scalar(node, "a text", out)?.text.trim().to_owned())
}

fn name(node: &YamlNode, what: &str, known: &[&str], out: &mut Diagnostics) -> Option<String> {
    let name = text(node, out)?;
    if !known.contains(&name.as_str()) {
        out.push(unknown(&node.place, what, &name, known));
        return None;
    }
    Some(name)
}

/// An optional list. All of its items are read, also after one with a mistake.
fn list(
    fields: &mut Fields<'_>,
    key: &'static str,
    out: &mut Diagnostics,
    read: impl Fn(&YamlNode, &mut Diagnostics) -> Option<String>,
) -> Option<Vec<String>> {
    let items = fields.take(key).map_or(&[][..], |entry| items(&entry.value));
    Vec::from_iter(items.iter().map(|item| read(item, out))).into_iter().collect()
}
