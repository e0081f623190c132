//! A file of rules: the built-in `raft.yaml`, or one of the user's.
//!
//! This reader checks the sections and the names of habits. The steps are checked as those of a suite, once they are fitted to a store.
//! The program carries `raft.yaml`, and the tests read all of it, so a mistake in that file is a panic.

use std::sync::{Arc, LazyLock};

use suite::Problems;
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::{Fields, items, scalar};
use yaml::tree::{self, MapEntry, YamlNode, YamlValue};
use yaml::{characters, encoding};

use crate::habits;

/// The keys that say which stores a scenario or a step is for.
pub(crate) const CONDITIONS: [&str; 3] = ["needs", "only-if", "unless"];

static BUILT_IN: LazyLock<Arc<RuleFile>> = LazyLock::new(|| {
    let root = tree::parse(crate::TEXT, &mut Diagnostics::default()).expect("raft.yaml is YAML");
    Arc::new(RuleFile { file: crate::NAME.to_owned(), source: crate::TEXT.to_owned(), root })
});

#[derive(Debug)]
pub struct RuleFile {
    /// The name of the file, as messages show it.
    pub file: String,
    pub(crate) source: String,
    pub(crate) root: YamlNode,
}

impl RuleFile {
    pub fn built_in() -> Arc<Self> {
        Arc::clone(&BUILT_IN)
    }

    /// Whether a file has rules, and is no suite.
    pub fn is_one(bytes: &[u8]) -> bool {
        suite::has_any_key(bytes, &["rules"]) && !suite::has_system(bytes)
    }

    /// Reads a file of the user's. Its rules must not have the name of one in the `others`.
    pub fn read(file: &str, bytes: &[u8], others: &[Arc<Self>]) -> Result<Arc<Self>, Problems> {
        let mut out = Diagnostics::default();
        let source = encoding::text(bytes, &mut out);
        let root = tree::parse(&source, &mut out).map(|mut root| {
            characters::clean(&mut root, &source, &mut out);
            check_sections(&root, others, &mut out);
            check_habits(&root, &mut out);
            root
        });
        match root {
            Some(root) if out.is_empty() => Ok(Arc::new(Self { file: file.to_owned(), source, root })),
            _ => Err(out.into_problems(file, source, &[])),
        }
    }

    /// The names of its rules, in the order in which they run.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.entries("rules").iter().map(|rule| rule.key.as_str())
    }

    /// The question of `raftcheck ask` that explains a rule.
    pub fn question(&self, name: &str) -> Option<&str> {
        words(&self.rule(name)?.value, "question").next()
    }

    pub(crate) fn rule(&self, name: &str) -> Option<&MapEntry> {
        self.entries("rules").iter().find(|rule| rule.key == name)
    }

    /// A section of this file, or else that of `raft.yaml`.
    pub(crate) fn section(&self, name: &str) -> &MapEntry {
        self.root.entry(name).unwrap_or_else(|| built_in(name))
    }

    pub(crate) fn entries(&self, section: &str) -> &[MapEntry] {
        self.root.entry(section).map_or(&[], |entry| entry.value.entries())
    }
}

/// A section of `raft.yaml`.
pub(crate) fn built_in(section: &str) -> &'static MapEntry {
    BUILT_IN.root.entry(section).expect("raft.yaml has each section")
}

/// The value of a key, or the items of its list. There are none if the map lacks the key.
pub(crate) fn words<'n>(map: &'n YamlNode, key: &str) -> impl Iterator<Item = &'n str> + use<'n> {
    let text = |node: &'n YamlNode| {
        if let YamlValue::Scalar(word) = &node.value { Some(word.text.as_str()) } else { None }
    };
    map.entry(key).map_or(&[][..], |entry| items(&entry.value)).iter().filter_map(text)
}

fn check_sections(root: &YamlNode, others: &[Arc<RuleFile>], out: &mut Diagnostics) {
    let Some(mut fields) = Fields::new(root, "a file of rules", out) else { return };
    fields.require("version", "version: 1", out);
    fields.require("name", "name: my-rules", out);
    for section in
        ["procedures", "common", "lacks", crate::HABITS].into_iter().filter_map(|key| fields.take(key))
    {
        Fields::new(&section.value, format!("`{}`", section.key), out);
    }
    if let Some(rules) = fields.take("rules")
        && Fields::new(&rules.value, "`rules`", out).is_some()
    {
        if rules.value.entries().is_empty() {
            out.push(Diagnostic::new(rules.key_place.clone(), "this file has no rule"));
        }
        rules.value.entries().iter().for_each(|rule| check_rule(rule, others, out));
    }
    fields.finish(out);
}

fn check_rule(rule: &MapEntry, others: &[Arc<RuleFile>], out: &mut Diagnostics) {
    if let Some(other) = others.iter().find(|other| other.rule(&rule.key).is_some()) {
        let message = format!("`{}` also has a rule `{}`", other.file, rule.key);
        out.push(Diagnostic::new(rule.key_place.clone(), message).help("give this one another name"));
    }
    if let Some(fields) = Fields::new(&rule.value, format!("the rule `{}`", rule.key), out) {
        let mut fields = fields.at(rule.key_place.clone());
        fields.require("says", "says: The vote is durable.", out);
        fields.require("steps", "steps: [call: settle]", out);
        let generated = ["version", "name", "system", "matrix", "rule", "procedures"];
        for entry in generated.into_iter().filter_map(|key| fields.peek(key)) {
            let message = format!("a rule has no key `{}`", entry.key);
            let help = "raftcheck writes it for each rule, from the top of this file and the command line";
            out.push(Diagnostic::new(entry.key_place.clone(), message).help(help));
        }
    }
}

pub(crate) fn check_habits(node: &YamlNode, out: &mut Diagnostics) {
    if let YamlValue::List(items) = &node.value {
        items.iter().for_each(|item| check_habits(item, out));
    }
    for entry in node.entries() {
        if !CONDITIONS.contains(&entry.key.as_str()) {
            check_habits(&entry.value, out);
            continue;
        }
        let known = Vec::from_iter(habits::names());
        for item in items(&entry.value) {
            if let Some(word) = scalar(item, "a habit", out).filter(|word| !known.contains(&&*word.text)) {
                out.push(suite::unknown_name(&item.place, "habit", &word.text, &known));
            }
        }
    }
}
