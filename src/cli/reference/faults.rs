//! The reference of the faults as a Markdown page, from the files that implement them.
//!
//! Invariant: nothing about a single fault is written here; a fault that is added is on the page. A test compares
//! `docs/reference/fault-settings.md` with it.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use checker::params::{Param, Params, Setting, SettingType};
use nemesis::fault::FaultKind;
use nemesis::faults::registry;

use super::{SETTINGS_HEADER, head, section_links, setting_row};

const INTRODUCTION: &str = "\
Use a fault in the `mix` of a suite, with an optional `weight`, or in a step `fault`.
[faults.md](faults.md) lists them by family, and explains how several combine.

The targets `leader` and `follower` need a store that reports its leader.
";

/// A setting that at least this many faults share is described once, at the top.
const COMMON_FROM: usize = 10;

pub(in crate::cli) fn page() -> String {
    let head = head("Reference of the faults", "faults", "the files in `nemesis/src/faults/`");
    let links = section_links(registry().iter().map(|kind| kind.name));
    let rows: Vec<String> = registry().iter().flat_map(|kind| kind.settings).map(setting_row).collect();
    let is_common = |one: &&String| rows.iter().filter(|other| other == one).count() >= COMMON_FROM;
    let common: BTreeSet<&str> = rows.iter().filter(is_common).map(String::as_str).collect();
    let table: String = common.iter().copied().collect();
    let mut page = format!("{head}{INTRODUCTION}\n{links}\n\n## Common settings\n\n{SETTINGS_HEADER}{table}");
    for kind in registry() {
        let (does, proof) = kind.page_and_proof();
        let settings = settings(kind.settings, &common);
        let needs = needs(kind);
        // Writing to a String cannot fail.
        let _ = write!(
            page,
            "\n## {}\n\n{}\n\n{settings}**Needs** {needs}\n\n**Proof.** {}\n",
            kind.name,
            does.trim_end(),
            proof.trim_end()
        );
    }
    page
}

/// A table of the fault's own settings, and the names of its common ones.
fn settings(settings: &[Setting], common: &BTreeSet<&str>) -> String {
    let mut own = String::new();
    let mut names = Vec::new();
    for setting in settings {
        let row = setting_row(setting);
        if common.contains(row.as_str()) {
            names.push(format!("`{}`", setting.name));
        } else {
            own += &row;
        }
    }
    let mut text = if own.is_empty() { own } else { format!("{SETTINGS_HEADER}{own}\n") };
    if !names.is_empty() {
        let _ = write!(text, "[Common settings](#common-settings): {}.\n\n", names.join(", "));
    }
    text
}

/// The requirements on the system or the host, in one sentence, followed by the extra requirements of single settings.
fn needs(kind: &FaultKind) -> String {
    let defaults = suite::defaults(kind.settings);
    let always: BTreeSet<&str> = (kind.needs)(&defaults).in_words().into_iter().collect();
    let mut text = match always.is_empty() {
        true => "nothing but the sandbox.".to_owned(),
        false => format!("{}.", always.iter().copied().collect::<Vec<_>>().join("; ")),
    };
    for setting in kind.settings {
        for word in words(setting.kind) {
            let with = (kind.needs)(&changed(&defaults, setting.name, word)).in_words();
            let more: Vec<&str> = with.into_iter().filter(|need| !always.contains(need)).collect();
            if !more.is_empty() {
                let _ = write!(text, " `{}: {word}` needs {}.", setting.name, more.join("; "));
            }
        }
    }
    text
}

/// The words that may stand after a setting.
fn words(kind: SettingType) -> &'static [&'static str] {
    match kind {
        SettingType::Word(words) => words,
        SettingType::List(inner) => words(*inner),
        _ => &[],
    }
}

fn changed(params: &Params, name: &str, word: &str) -> Params {
    let mut params = params.clone();
    params.0.insert(name.to_owned(), Param::Text(word.to_owned()));
    params
}
