//! The settings of the faults and the workloads as a Markdown page, from the files that implement them.
//!
//! Invariant: nothing about a single fault is written here; a fault that is added is on the page. A test compares
//! `docs/reference/fault-settings.md` with it.

use std::collections::BTreeMap;

use checker::params::{Param, Setting};
use nemesis::fault::FaultKind;
use nemesis::faults::registry;
use suite::Registry;

use super::{head, settings, shared};

const INTRODUCTION: &str = "\
Use a fault in the `mix` of a suite, or in a step `fault`. [faults.md](faults.md) lists them by family.
The settings of [the workloads](#workloads) come last.

* A node that a fault has taken down is restarted when the fault ends.
* A run records what each fault did, such as the number of dropped frames. A fault that touched nothing has had no effect.
* After damage to its data, a node may refuse to start. That is correct, and is reported.
* If Raft is not safe against a fault, a suite with it usually expects a violation.

## Shared settings

Defaults are bold. Each fault names the shared settings that it takes, with its own default if that differs. From a list, one item is drawn each time,
unless the setting says otherwise. A share is a number from 0 to 1, or a percentage.

A target is a node's name, `leader`, `follower`, `any`, `majority`, `minority`, `all` or `healed`. `leader` and `follower` need a store that reports its leader.

";

const REQUIREMENTS: &str = "
## What the faults need

| requirement | faults |
|---|---|
";

const WORKLOADS: &str = "
## Workloads

[workloads.md](workloads.md) explains what each one tests. They share these settings:

";

pub(in crate::cli) fn page(registry: &Registry) -> String {
    let sources = "`nemesis/src/faults/` and `workloads/src/`";
    head("The settings of faults and workloads", "faults", sources) + &faults() + &workloads(registry)
}

fn faults() -> String {
    let all: Vec<Setting> = registry().iter().flat_map(|kind| kind.settings).copied().collect();
    let shared = shared(&all);
    let mut text = INTRODUCTION.to_owned();
    text.extend(shared.iter().map(settings::item));
    text += &requirements();
    for kind in registry() {
        // A run shows its own proof, so the page leaves that paragraph out.
        let (does, _) = kind.page_and_proof();
        text += &format!("\n## {}\n\n{does}{}", kind.name, settings::list(kind.settings, &shared));
    }
    text
}

fn workloads(registry: &Registry) -> String {
    let entries = || registry.workloads.iter().map(|workload| &workload.entry);
    let all: Vec<Setting> = entries().flat_map(|entry| entry.settings).copied().collect();
    let shared = shared(&all);
    let mut text = WORKLOADS.to_owned();
    text.extend(shared.iter().map(settings::item));
    for entry in entries() {
        text += &format!("\n### {}\n{}", entry.name, settings::list(entry.settings, &shared));
    }
    text
}

/// Each requirement on the store or the host, with the faults that have it.
fn requirements() -> String {
    let mut faults = BTreeMap::<&str, Vec<String>>::new();
    for (need, fault) in registry().iter().flat_map(needs) {
        faults.entry(need).or_default().push(format!("`{fault}`"));
    }
    let rows = faults.iter().map(|(need, faults)| format!("| {need} | {} |\n", faults.join(", ")));
    REQUIREMENTS.to_owned() + &rows.collect::<String>()
}

/// The requirements of a fault with its defaults, and those that a single setting adds. Each comes with the YAML that has it.
fn needs(kind: &FaultKind) -> Vec<(&'static str, String)> {
    let defaults = suite::defaults(kind.settings);
    let always = (kind.needs)(&defaults).in_words();
    let mut needs: Vec<_> = always.iter().map(|need| (*need, kind.name.to_owned())).collect();
    for setting in kind.settings {
        for word in settings::words(setting.kind) {
            let mut params = defaults.clone();
            params.0.insert(setting.name.to_owned(), Param::Text((*word).to_owned()));
            let more = (kind.needs)(&params).in_words().into_iter().filter(|need| !always.contains(need));
            needs.extend(more.map(|need| (need, format!("{}: {{ {}: {word} }}", kind.name, setting.name))));
        }
    }
    needs
}
