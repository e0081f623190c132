//! From the bytes of a suite file to a [`Suite`], or to everything that is wrong with it at once.
//!
//! Order: bytes -> text (`encoding`) -> spanned tree (`tree`) -> the tree for one store (`fit`) -> sections (`decode`) against a [`Registry`] -> what no run could fulfil
//! (`feasible`). Each step reports into one list and goes on as far as it can. Invariant: [`read`] returns a complete
//! suite or at least one problem with a position, and never panics, whatever the bytes. Deliberately absent: serde on
//! the way in (it stops at the first problem and forgets positions), and files.

#![forbid(unsafe_code)]

mod audit;
mod bundled;
mod claim;
mod conditions;
mod decode;
mod entries;
mod etcd;
mod fit;
mod lacks;
mod mixed;
mod model;
mod naming;
mod not_tested;
mod programs;
mod question;
mod registries;
mod rule_keys;
pub mod scenario;
mod schema;
mod settings;
mod variables;
pub mod write;
mod writes;

#[cfg(test)]
mod tests;

use std::path::Path;

pub use audit::{AUDIT, AuditUse, WORKLOADS_WITH_PLAIN_KEYS};
pub use bundled::built_in_systems;
use checker::params::{Params, Setting};
pub use claim::{Behaviour, Claim, ClaimedEvent, Degrades, Factor, Liveness, ProgressKind, RunSection, When};
pub use conditions::capability_names;
pub use decode::{BESIDE, read_lists, read_steps, speed, verb_name};
use diagnostics::Diagnostics;
pub use diagnostics::{Colour, Diagnostic, Located, Problems, Severity, SourceSpan, SourceText};
pub use entries::{
    BuildFault, BuildWorkload, CheckEntry, CountCeiling, EvidenceSource, FaultEntry, MeasureEntry, Registry,
    RegistryEntry, RuleBook, RuleEntry, SystemEntry, Unit, WorkloadEntry, WorseDirection,
};
pub use fit::{
    Case, FitError, Fitted, FittedFile, MEASUREMENT, Measured, Needs, Options, RULE_NODES, Source, Target,
    fit, fit_all, takes_leader_out,
};
pub use model::{
    BoundComparison, CheckUse, DataPlace, Expect, FaultOrder, FaultPlan, FaultStep, FaultUse, RuleUse,
    SCRIPTED, SEED, Suite, SuiteFile, SystemUse, Threshold, WHEN, WorkloadUse, without_idle_heals,
};
pub use not_tested::{Lack, NotTested, clause};
pub use programs::find as find_program;
pub use question::Question;
pub use registries::{measures, registry};
pub use schema::schema;
pub use storefile::{
    NODES_MAX, read_store, read_store_file, reference as store_reference, shipped, store_schema,
};
pub use units::duration_text;
pub use util::language::{Bilingual, Language};
pub use util::localized;
pub use writes::WritesStep;
pub use yaml::schema::with_definitions;
use yaml::{characters, diagnostics, encoding, fields, scalars, tree};

/// Whether a file ends in `.yaml` or `.yml`, in any case.
pub fn is_yaml(path: &Path) -> bool {
    path.extension().is_some_and(|end| end.eq_ignore_ascii_case("yaml") || end.eq_ignore_ascii_case("yml"))
}

/// Reads a suite without a matrix, or the first cell of one. See [`read_file`].
pub fn read(file: &str, bytes: &[u8], sets: &[String], registry: &Registry) -> Result<Suite, Problems> {
    read_file(file, bytes, sets, registry).map(|mut file| file.suites.swap_remove(0))
}

/// Reads a suite file. `file` is its name for messages, `sets` are the `name=value` arguments that replace protocol
/// rules.
pub fn read_file(
    file: &str,
    bytes: &[u8],
    sets: &[String],
    registry: &Registry,
) -> Result<SuiteFile, Problems> {
    let source = Source::read(file, bytes)?;
    let FittedFile { question, cells, warnings, .. } =
        fit_all(&source, &Target { sets: sets.to_vec(), ..Target::default() }, registry)?;
    let suites = cells.into_iter().map(|fitted| fitted.suite).collect();
    Ok(SuiteFile { question, suites, warnings, source: source.text.to_string() })
}

/// Reads a suite without a matrix, or the first cell of one that the store can run, and fits it to a target.
pub fn read_for(file: &str, bytes: &[u8], target: &Target, registry: &Registry) -> Result<Suite, Problems> {
    fit_all(&Source::read(file, bytes)?, target, registry).map(|mut file| file.cells.swap_remove(0).suite)
}

/// The store file that a suite names, as it stands there: `system: { use: ./my-kv.yaml }`.
pub fn store_file_of(bytes: &[u8]) -> Option<String> {
    let mut out = Diagnostics::default();
    let source = encoding::text(bytes, &mut out);
    let root = tree::parse(&source, &mut out)?;
    let entry = |node: &tree::YamlNode, name: &str| match &node.value {
        tree::YamlValue::Map(entries) => Some(entries.iter().find(|entry| entry.key == name)?.value.clone()),
        _ => None,
    };
    match entry(&entry(&root, "system")?, "use")?.value {
        tree::YamlValue::Scalar(scalar) if is_store_file(&scalar.text) => Some(scalar.text),
        _ => None,
    }
}

/// Whether a file has one of these keys at its top.
pub fn has_any_key(bytes: &[u8], keys: &[&str]) -> bool {
    let mut out = Diagnostics::default();
    let root = tree::parse(&encoding::text(bytes, &mut out), &mut out);
    root.is_some_and(|root| keys.iter().any(|key| root.entry(key).is_some()))
}

/// Whether a file says `default: true`. A broken file counts too, so that its errors are shown, and no other store is tested instead.
pub fn is_default_store(bytes: &[u8]) -> bool {
    let mut out = Diagnostics::default();
    let text = encoding::text(bytes, &mut out);
    let Some(root) = tree::parse(&text, &mut out) else {
        return text.lines().any(|line| line.trim_end() == "default: true");
    };
    let is_true =
        |node: &tree::YamlNode| matches!(&node.value, tree::YamlValue::Scalar(word) if word.text == "true");
    root.entry("name").is_some() && root.entry("default").is_some_and(|entry| is_true(&entry.value))
}

/// Whether a file is a suite and no store file.
pub fn has_system(bytes: &[u8]) -> bool {
    has_any_key(bytes, &["system"]) || scenario::is_scenario(bytes)
}

/// Whether a file describes a store, and is no suite.
pub fn describes_store(bytes: &[u8]) -> bool {
    !has_system(bytes) && has_any_key(bytes, &["start", "client", "maelstrom"])
}

/// Whether the name of a system is that of a file.
fn is_store_file(name: &str) -> bool {
    name.contains('/') || is_yaml(name.as_ref())
}

/// The words of this registry and the store of a description, under the name of its file.
pub fn with_store(registry: Registry, file: &str, description: stores::described::Description) -> Registry {
    registries::with_store(registry, file, description)
}

/// The problems of a file that could not be read. There is always at least one.
fn problems(mut out: Diagnostics, file: &str, source: String, sets: &[String]) -> Problems {
    if out.is_empty() {
        out.push(Diagnostic::new(SourceSpan::file(0..0), "the suite cannot be read"));
    }
    out.into_problems(file, source, sets)
}

/// The defaults of those settings that have one.
pub fn defaults(settings: &[Setting]) -> Params {
    settings::defaults(settings)
}

/// The verbs of steps, each with a sentence.
pub fn verbs() -> &'static [(&'static str, &'static str)] {
    decode::VERBS
}
