//! Reads pieces of YAML without a suite around them, for programs that put suites together.
//!
//! Invariant: steps are accepted here exactly if a suite with this system may have them without a warning.

use super::faults;
use super::system::SystemSection;
use crate::diagnostics::{Diagnostics, Problems};
use crate::entries::Registry;
use crate::fields::{Fields, items, scalar};
use crate::model::{FaultStep, SystemUse};
use crate::tree::{self, YamlValue};

/// Reads entries of `faults: steps`, with commas between them. `store` is the word of the system in the registry.
pub fn read_steps(
    steps: &str,
    system: &SystemUse,
    store: &str,
    registry: &Registry,
) -> Result<Vec<FaultStep>, Problems> {
    const FILE: &str = "the steps";
    let section = SystemSection {
        value: Some(system.clone()),
        entry: registry.system(store),
        nodes: Some(system.nodes),
        spares: system.spares,
    };
    let source = format!("faults: {{ steps: [{steps}] }}");
    let mut out = Diagnostics::default();
    let plan = tree::parse(&source, &mut out).and_then(|root| {
        let mut fields = Fields::new(&root, FILE, &mut out)?;
        faults::read(&mut fields, &section, registry, &mut out).value?
    });
    match plan {
        Some(plan) if out.is_empty() => out.into_warnings(FILE, &source, &[]).map_or(Ok(plan.steps), Err),
        _ => Err(out.into_problems(FILE, source, &[])),
    }
}

/// Reads a map from names to lists of texts, in the order of the file. `None` if it has another form.
pub fn read_lists(source: &str) -> Option<Vec<(String, Vec<String>)>> {
    let mut out = Diagnostics::default();
    let YamlValue::Map(entries) = tree::parse(source, &mut out)?.value else { return None };
    let mut lists = Vec::new();
    for entry in entries {
        let texts = items(&entry.value).iter().filter_map(|item| scalar(item, "a text", &mut out));
        lists.push((entry.key, texts.map(|scalar| scalar.text.clone()).collect()));
    }
    out.is_empty().then_some(lists)
}
