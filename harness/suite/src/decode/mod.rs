//! The sections of a suite file, one file each.
//!
//! Every section is read even if an earlier one is wrong, with what could be read of the earlier ones. Invariant: a
//! section that is not read has left a problem behind. To add a section: a file here, a line in [`suite`], and its part
//! of the schema.

mod audit;
mod called;
mod checks;
mod exercise;
mod expect;
mod faults;
mod feasible;
mod fragments;
mod matrix;
mod moments;
mod programs;
mod question;
mod steps;
mod system;
mod thresholds;
mod workload;
mod writes;

pub(super) use called::drop_uncalled;
pub(super) use checks::TIMEOUT;
pub(super) use faults::{FaultsSection, SectionPresence, WEIGHT_MAX, fault};
use feasible::Draft;
pub use fragments::{read_lists, read_steps};
pub(super) use matrix::tree_of_cell;
pub(super) use moments::REPEAT_MAX;
pub(super) use question::{GROUPS, both as both_languages};
use script::model::Finish;
use steps::HasSteps;
pub(super) use steps::{ATTEMPTS_MAX, OP_TIMEOUT as STEP_TIMEOUT, VERBS, WITHIN};
pub use steps::{BESIDE, verb_name};
pub(super) use steps::{choice, one_of, possible};
pub use system::speed;
pub(super) use system::{NODES, NODES_MAX, SystemSection, only_system};
pub(super) use thresholds::Bound;
use util::suggest;
pub(super) use workload::{CLIENTS, CLIENTS_MAX, OP_TIMEOUT, RATE, RATE_MAX, Rate};

pub(super) use yaml::words::{DIRECTORY_NAMES, names_a_directory};

use super::diagnostics::{Diagnostic, Diagnostics, ExpectedKind, SourceSpan};
use super::entries::Registry;
use super::fields::{Fields, scalar};
use super::model::Suite;
use super::question::Question;
use super::settings::{self, malformed};
use super::tree::YamlNode;
use super::{scalars, tree};

/// The version of the format that this reader knows.
pub(super) const VERSION: u64 = 1;
/// The warm-up of a suite that names none.
pub(super) const WARM_UP: &str = "1s";
/// The `quiesce` of a suite that names none.
pub(super) const QUIESCE: &str = "5s";

/// The warm-up of a scenario that names none.
pub(super) const STEPS_WARM_UP: &str = "0s";
/// The `quiesce` of a scenario that names none.
pub(super) const STEPS_QUIESCE: &str = "2s";

/// A time with its place.
#[derive(Clone, Debug)]
pub(super) struct Timed {
    pub(super) ns: u64,
    pub(super) place: SourceSpan,
}

/// The content of a file: the question, and either one suite or one suite per cell of its matrix.
pub(super) type DecodedFile = (Option<Question>, Vec<Suite>);

/// Reads the whole file. `fit` may change the tree of each cell before it is read.
pub(super) fn file(
    root: &YamlNode,
    sets: &[String],
    registry: &Registry,
    out: &mut Diagnostics,
    fit: &mut dyn FnMut(&mut YamlNode, &mut Diagnostics),
) -> Option<DecodedFile> {
    let mut fitted = |mut root: YamlNode, others: &[&str], out: &mut Diagnostics| {
        fit(&mut root, out);
        suite(&root, sets, others, registry, out)
    };
    let question = question::read(matrix::entry(root, "question"), out);
    let Some(matrix) = matrix::entry(root, "matrix") else {
        let filled = yaml::template::CellValues::none().fill_in(root, out).map(|(filled, _)| filled);
        let suite = fitted(filled.unwrap_or_else(|| root.clone()), &[], out);
        return Some((question?, vec![suite?]));
    };
    let cells = matrix::read(root, matrix, out);
    matrix::refuse_sets(matrix, sets, out);
    if cells.is_empty() {
        // Still report the other mistakes. They do not depend on the cells.
        fitted(root.clone(), &[], out);
        return None;
    }
    let read = |cell: matrix::Cell| {
        let mark = out.len();
        let others: Vec<&str> = matrix::names(matrix).into_iter().filter(|name| *name != cell.name).collect();
        let suite = fitted(cell.root, &others, out);
        out.annotate(mark, &cell.notes);
        suite.map(|suite| Suite { cell: Some(cell.name), ..suite })
    };
    // Every cell is read, also after one with problems.
    let suites: Vec<Option<Suite>> = cells.into_iter().map(read).collect();
    let suites: Vec<Suite> = suites.into_iter().collect::<Option<_>>()?;
    matrix::controls(&suites, matrix, out);
    Some((question?, suites))
}

/// Reports the keys that nothing has read. `matrix` and `question` were read before, by their own files.
fn finish_keys(mut fields: Fields<'_>, out: &mut Diagnostics) {
    fields.take("matrix");
    fields.take("question");
    fields.finish(out);
}

/// A key that is `true` or, by default, `false`.
fn flag(fields: &mut Fields<'_>, key: &'static str, out: &mut Diagnostics) -> Option<bool> {
    let Some(entry) = fields.take(key) else { return Some(false) };
    let text = &crate::fields::scalar(&entry.value, "`true` or `false`", out)?.text;
    Some(crate::settings::word(&entry.value, text, &["true", "false"], key, out)? == "true")
}

/// Reads one suite; `others` are the other cells of its matrix.
fn suite(
    root: &YamlNode,
    sets: &[String],
    others: &[&str],
    registry: &Registry,
    out: &mut Diagnostics,
) -> Option<Suite> {
    let mut fields = Fields::new(root, "the suite", out)?;
    let scripted = steps::scripted(root);
    let version = version(&mut fields, out);
    let name = name(&mut fields, out);
    let system = system::read(&mut fields, sets, registry, out);
    let steps = steps::read(&mut fields, scripted, &system, registry, out);
    let mut workload = workload::read(&mut fields, scripted, &system, registry, out);
    let (warm_up, quiesce) = default_times(scripted, &system);
    let warm_up = time(&mut fields, "warm-up", Some(warm_up), out);
    let (duration, faults) = duration_and_faults(root, &mut fields, &system, registry, out);
    let script = steps.value.as_ref().and_then(Option::as_ref);
    let of_workload = workload.op_timeout.as_ref().map(|timeout| timeout.ns);
    let quiesce =
        read_quiesce(&mut fields, quiesce, of_workload.or(script.map(|script| script.op_timeout_ns)), out);
    exercise::wait_as_maelstrom(root, &system, quiesce.as_ref(), &mut workload);
    script.into_iter().for_each(|script| workload.come_after(script));
    let finish = script.map_or(Finish::Heal, |script| script.finish);
    let checks = checks::read(&mut fields, scripted, finish, &system, &workload, registry, out);
    script.inspect(|script| checks::refuse_misfits(root, script, workload.entry, registry, out));
    let audit = audit::read(root, &mut fields, scripted, &system, &workload, &faults, out);
    let thresholds = thresholds::read(&mut fields, scripted, faults.given, registry, out);
    let context = expect::ExpectContext {
        checks: checks.as_deref(),
        audit: audit.as_ref(),
        system: &system,
        registry,
        others,
        labels: steps.labels(),
    };
    let expect = expect::read(&mut fields, &context, out);
    if let (Some(script), Some(expect)) = (script, &expect) {
        checks::warn_of_undecided(root, script, expect, registry, out);
    }
    let stretch = flag(&mut fields, "stretch", out);
    let needs_answered_retry = flag(&mut fields, "needs-answered-retry", out);
    finish_keys(fields, out);

    let draft = Draft {
        clients: workload.clients,
        rate: workload.rate.as_ref(),
        op_timeout: workload.op_timeout.as_ref(),
        warm_up: warm_up.as_ref(),
        duration: duration.as_ref(),
        quiesce: quiesce.as_ref(),
        faults: &faults,
        bounds: thresholds.as_deref().unwrap_or_default(),
        registry,
    };
    if scripted == HasSteps::No {
        feasible::judge(&draft, out);
    }
    Some(Suite {
        version: version?,
        name: name?,
        cell: None,
        system: system.value?,
        workload: workload.value?,
        warm_up_ns: warm_up?.ns,
        duration_ns: duration?.ns,
        faults: faults.value?,
        stretch: stretch?,
        needs_answered_retry: needs_answered_retry?,
        script: steps.value?,
        quiesce_ns: quiesce?.ns,
        is_quiesce_guessed: root.entry("quiesce").is_none() && system.entry.is_some_and(lacks_recovery),
        audit,
        checks: checks?,
        thresholds: thresholds?.into_iter().map(|bound| bound.threshold).collect(),
        expect: expect?,
    })
    .inspect(|suite| checks::refuse_across_restore(root, suite, out))
}

/// Whether nothing is known of the time that this store needs to recover.
fn lacks_recovery(store: &crate::SystemEntry) -> bool {
    store.facts.may_be_slow && store.quiesce.is_none()
}

/// The warm-up and the time for recovery of a suite that names neither.
fn default_times(scripted: HasSteps, system: &system::SystemSection<'_>) -> (&'static str, &'static str) {
    let (warm_up, quiesce) = match scripted {
        HasSteps::Yes => (STEPS_WARM_UP, STEPS_QUIESCE),
        HasSteps::No => (WARM_UP, QUIESCE),
    };
    (warm_up, system.entry.and_then(|system| system.quiesce).unwrap_or(quiesce))
}

/// A scenario has no duration, and no faults beside its steps but those of the first start.
fn duration_and_faults(
    root: &YamlNode,
    fields: &mut Fields<'_>,
    system: &system::SystemSection<'_>,
    registry: &Registry,
    out: &mut Diagnostics,
) -> (Option<Timed>, FaultsSection) {
    match steps::scripted(root) {
        HasSteps::No => {
            let duration = time(fields, "duration", None, out);
            (duration, faults::read(fields, system, registry, out))
        }
        HasSteps::Yes => {
            steps::refuse(root, out);
            fields.take("duration");
            let faults = if steps::has_first_start_faults(root) {
                faults::read(fields, system, registry, out)
            } else {
                fields.take("faults");
                FaultsSection::none()
            };
            (Some(Timed { ns: 0, place: fields.place().clone() }), faults)
        }
    }
}

fn version(fields: &mut Fields<'_>, out: &mut Diagnostics) -> Option<u64> {
    let entry = fields.require("version", "version: 1", out)?;
    let text = &scalar(&entry.value, "`1`", out)?.text;
    if text == &VERSION.to_string() {
        return Some(VERSION);
    }
    let message = format!("this raftcheck reads suites of version {VERSION}, not of version `{text}`");
    out.push(Diagnostic::new(entry.value.place.clone(), message).help("write `version: 1`"));
    None
}

/// The name is also that of a directory.
fn name(fields: &mut Fields<'_>, out: &mut Diagnostics) -> Option<String> {
    let entry = fields.require("name", "name: partition", out)?;
    let text = &scalar(&entry.value, "a name", out)?.text;
    if names_a_directory(text) {
        return Some(text.clone());
    }
    let message = format!("`{text}` cannot name a suite, because its runs go to a directory of that name");
    out.push(
        Diagnostic::new(entry.value.place.clone(), message)
            .label(like_a_directory(text))
            .help(DIRECTORY_NAMES),
    );
    None
}

/// The nearest name that a directory may have: "did you mean `leader-failover`?"
fn like_a_directory(text: &str) -> String {
    let letters = text.chars().map(|c| c.to_ascii_lowercase());
    let plain = letters.map(|c| if c.is_ascii_alphanumeric() || c == '_' || c == '.' { c } else { '-' });
    let parts: String = plain.take(64).collect();
    let name = parts.split('-').filter(|part| !part.is_empty()).collect::<Vec<_>>().join("-");
    if text.is_ascii() && names_a_directory(&name) {
        format!("did you mean `{name}`?")
    } else {
        String::new()
    }
}

/// The `quiesce` of a suite. Its default grows with `op-timeout`, because a call has to end before the final reads.
fn read_quiesce(
    fields: &mut Fields<'_>,
    usual: &str,
    op_timeout_ns: Option<u64>,
    out: &mut Diagnostics,
) -> Option<Timed> {
    let default_ns = known(usual).max(op_timeout_ns.unwrap_or(0));
    time(fields, "quiesce", Some(&units::duration_text(default_ns)), out)
}

/// A duration of the suite; it must be above 0 if it has no default.
fn time(
    fields: &mut Fields<'_>,
    name: &'static str,
    default: Option<&str>,
    out: &mut Diagnostics,
) -> Option<Timed> {
    let entry = match default {
        None => fields.require(name, &format!("{name}: 30s"), out)?,
        Some(default) => match fields.take(name) {
            Some(entry) => entry,
            None => return Some(Timed { ns: known(default), place: fields.place().clone() }),
        },
    };
    let text = &scalar(&entry.value, "a duration such as `30s`", out)?.text;
    let place = entry.value.place.clone();
    match scalars::duration(text) {
        Ok(0) if default.is_none() => {
            out.push(Diagnostic::new(place, format!("`{name}` cannot be 0")).label("nothing would happen"));
            None
        }
        Ok(ns) => Some(Timed { ns, place }),
        Err(error) => {
            out.push(malformed(place, name, text, error));
            None
        }
    }
}

/// A duration of this file's own constants.
fn known(text: &str) -> u64 {
    scalars::duration(text).expect("the reader's own defaults are durations")
}

/// An entry of a list that is a name, or a map from one name to settings: `kill`, `kill: { target: leader }`.
struct Named<'n> {
    name: &'n str,
    place: &'n SourceSpan,
    settings: Option<&'n YamlNode>,
}

impl<'n> Named<'n> {
    /// The settings that follow the name. They are empty if the name stands alone.
    fn fields(&self, out: &mut Diagnostics) -> Option<Fields<'n>> {
        let (owner, place) = (format!("`{}`", self.name), self.place.clone());
        Some(match self.settings {
            Some(settings) => Fields::new(settings, owner, out)?.at(place),
            None => Fields::none(owner, place),
        })
    }
}

fn named<'n>(node: &'n YamlNode, what: &str, example: &str, out: &mut Diagnostics) -> Option<Named<'n>> {
    match &node.value {
        tree::YamlValue::Scalar(scalar) => {
            Some(Named { name: &scalar.text, place: &node.place, settings: None })
        }
        tree::YamlValue::Map(entries) => match entries.as_slice() {
            [only] => {
                let settings = (only.value.value != tree::YamlValue::Null).then_some(&only.value);
                Some(Named { name: &only.key, place: &only.key_place, settings })
            }
            [first, second, ..] => {
                let message = format!(
                    "an entry names one {what}, and this names two: `{}` and `{}`",
                    first.key, second.key
                );
                let help = match first.value.value {
                    tree::YamlValue::Null => {
                        format!("indent `{}` so that it belongs to `{}:`", second.key, first.key)
                    }
                    _ => format!("write `{example}`, and begin the next {what} with a `-` of its own"),
                };
                out.push(
                    Diagnostic::new(second.key_place.clone(), message).label("the second key").help(help),
                );
                None
            }
            [] => {
                out.push(
                    Diagnostic::new(node.place.clone(), format!("this names no {what}"))
                        .help(format!("write `{example}`")),
                );
                None
            }
        },
        _ => {
            let message = format!("expected the name of a {what}, not {}", node.kind());
            out.push(
                Diagnostic::new(node.place.clone(), message)
                    .expected(ExpectedKind::Scalar)
                    .help(format!("write `{example}`")),
            );
            None
        }
    }
}

/// A name that the registry does not have.
pub(super) fn unknown(place: &SourceSpan, what: &str, name: &str, known: &[&str]) -> Diagnostic {
    if name.contains(',') && name.split(',').all(|name| known.contains(&name.trim())) {
        let message = format!("this is one text, and no list of {what}s");
        return Diagnostic::new(place.clone(), message).label(format!("write `[{name}]`"));
    }
    let label = suggest::did_you_mean(name, known).unwrap_or_else(|| format!("unknown {what}"));
    let help = match known {
        [] => format!("there is no {what} at all"),
        known => format!("there is {}", suggest::one_of(known)),
    };
    Diagnostic::new(place.clone(), format!("there is no {what} `{name}`")).label(label).help(help)
}

/// An entry's complaint about its own settings. It is shown at the first setting that it names.
fn misfit(why: &str, read: &settings::LocatedSettings, place: &SourceSpan) -> Diagnostic {
    let bare = why.strip_prefix('`').unwrap_or(why);
    let name = bare.split([':', '`', ' ']).next().unwrap_or("");
    Diagnostic::new(read.places.get(name).unwrap_or(place).clone(), why)
}
