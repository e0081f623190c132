//! From the bytes of a suite file to a [`Suite`], or to everything that is wrong with it at once.
//!
//! Order: bytes -> text (`encoding`) -> spanned tree (`tree`) -> sections (`decode`) against a [`Registry`] -> what no run could fulfil
//! (`feasible`). Each step reports into one list and goes on as far as it can. Invariant: [`read`] returns a complete
//! suite or at least one problem with a position, and never panics, whatever the bytes. Deliberately absent: serde on
//! the way in (it stops at the first problem and forgets positions), and files.

#![forbid(unsafe_code)]

mod adapt;
mod audit;
mod bundled;
mod claim;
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
pub use decode::{BESIDE, drop_uncalled, read_lists, read_steps, speed, unknown as unknown_name, verb_name};
use diagnostics::Diagnostics;
pub use diagnostics::{Colour, Diagnostic, Located, Problems, Severity, SourceSpan, SourceText};
pub use entries::{
    BuildFault, BuildWorkload, CheckEntry, CountCeiling, EvidenceSource, FaultEntry, MeasureEntry, Registry,
    RegistryEntry, RuleBook, RuleEntry, SystemEntry, Unit, WorkloadEntry, WorseDirection,
};
pub use fit::takes_leader_out;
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
    read_file_for(Replaced::default(), file, bytes, sets, registry).map(|(read, _)| read)
}

/// The parts of a suite that the command line replaces.
#[derive(Clone, Copy, Debug, Default)]
pub struct Replaced<'a> {
    /// The name of another store in the registry.
    pub store: Option<&'a str>,
    /// Another kind of workload for that store.
    pub workload: Option<&'a str>,
    pub nodes: Option<u16>,
    /// The measured failover time of that store. Only [portable scenarios](scenario) use it.
    pub failover_ns: Option<u64>,
}

impl<'a> Replaced<'a> {
    /// Only the store is replaced.
    pub fn store(name: &'a str) -> Self {
        Self { store: Some(name), ..Self::default() }
    }
}

/// Reads a suite file with some parts replaced. Also returns a sentence for each part that had to be left out.
pub fn read_file_for(
    replaced: Replaced<'_>,
    file: &str,
    bytes: &[u8],
    sets: &[String],
    registry: &Registry,
) -> Result<(SuiteFile, Vec<String>), Problems> {
    if scenario::is_scenario(bytes) {
        return scenario::fit_all(replaced, file, bytes, sets, registry);
    }
    read_generated(replaced, file, bytes, sets, registry, None)
}

/// As [`read_file_for`], but it reads the tree that was `generated` from the file, if there is one. Its places are in that file.
pub fn read_generated(
    replaced: Replaced<'_>,
    file: &str,
    bytes: &[u8],
    sets: &[String],
    registry: &Registry,
    generated: Option<&tree::YamlNode>,
) -> Result<(SuiteFile, Vec<String>), Problems> {
    let mut notes = Vec::new();
    let mut named_checks = Vec::new();
    let adapt = |root: &mut tree::YamlNode| {
        if let Some(generated) = generated {
            root.clone_from(generated);
        }
        let store = replaced.store.and_then(|name| registry.system(name));
        if store.is_some() {
            named_checks = adapt::checks_for_any_store(root);
            adapt::drop_rules(root);
        }
        if let Some(nodes) = replaced.nodes.or_else(|| adapt::size_for(root, store?)) {
            adapt::resize(root, nodes, registry, &mut notes);
        }
        if let Some(store) = store {
            notes.extend(adapt::adapt(root, store, replaced.workload, registry));
        }
    };
    let read = read_tree(file, bytes, sets, registry, adapt)?;
    let is_made =
        |name: &String| read.suites.iter().flat_map(|suite| &suite.checks).any(|used| used.check == *name);
    for name in named_checks.iter().filter(|name| !is_made(name)) {
        notes.push(format!(
            "`{name}` is not checked: with --store, a run makes the default checks of its workload"
        ));
    }
    Ok((read, notes))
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

fn read_tree(
    file: &str,
    bytes: &[u8],
    sets: &[String],
    registry: &Registry,
    change: impl FnOnce(&mut tree::YamlNode),
) -> Result<SuiteFile, Problems> {
    let mut out = Diagnostics::default();
    let source = encoding::text(bytes, &mut out);
    let root = if out.is_empty() { tree::parse(&source, &mut out) } else { None };
    let read = root.and_then(|mut root| {
        characters::clean(&mut root, &source, &mut out);
        change(&mut root);
        decode::file(&root, sets, registry, &mut out)
    });
    match read {
        Some((question, mut suites)) if out.is_empty() => {
            for suite in &mut suites {
                number_lines(suite, &source);
                if let Some(beside) =
                    suite.start_files().map(|folder| Path::new(file).with_file_name("").join(folder))
                {
                    suite.relocate_start_files(beside);
                }
            }
            let warnings = out.into_warnings(file, &source, sets);
            Ok(SuiteFile { question, suites, warnings, source })
        }
        _ => Err(problems(out, file, source, sets)),
    }
}

/// The problems of a file that could not be read. There is always at least one.
fn problems(mut out: Diagnostics, file: &str, source: String, sets: &[String]) -> Problems {
    if out.is_empty() {
        out.push(Diagnostic::new(SourceSpan::file(0..0), "the suite cannot be read"));
    }
    out.into_problems(file, source, sets)
}

/// While steps are read, their positions are byte offsets. A run reports line numbers.
fn number_lines(suite: &mut Suite, source: &str) {
    let starts: Vec<usize> = source.match_indices('\n').map(|(at, _)| at).collect();
    if let Some(script) = &mut suite.script {
        script.walk_mut(&mut |step| step.line = starts.partition_point(|start| *start < step.line) + 1);
    }
}

/// The defaults of those settings that have one.
pub fn defaults(settings: &[Setting]) -> Params {
    settings::defaults(settings)
}

/// The verbs of steps, each with a sentence.
pub fn verbs() -> &'static [(&'static str, &'static str)] {
    decode::VERBS
}
