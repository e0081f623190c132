//! The sections of a suite file, one file each.
//!
//! Every section is read even if an earlier one is wrong, with what could be read of the earlier ones. Invariant: a
//! section that is not read has left a problem behind. Each key is declared once, with [`keys!`], and the schema is made from
//! those declarations. To add a section: its key and a line in [`suite`], and a file here.

mod audit;
mod called;
mod checks;
mod exercise;
mod expect;
mod faults;
mod feasible;
mod forms;
mod fragments;
mod matrix;
mod moments;
mod programs;
mod question;
mod shapes;
mod steps;
mod system;
mod thresholds;
mod workload;
mod writes;

pub(super) use called::drop_uncalled;
pub(super) use faults::{FaultsSection, SectionPresence, fault};
use feasible::Draft;
pub(super) use forms::DirectoryName;
use forms::{TIME, Time, Timed};
pub use fragments::{read_lists, read_steps};
pub(super) use matrix::{CELL, MATRIX, cell_keys, shape as matrix_shape, tree_of_cell};
pub(super) use question::{LANGUAGES, both as both_languages, language_keys};
use script::model::Finish;
use steps::HasSteps;
pub use steps::keys::BESIDE;
pub(super) use steps::keys::{PROCEDURES, RULE, STEPS};
pub use steps::verb_name;
pub(super) use steps::{VERBS, rule};
pub use system::speed;
pub(super) use system::{NODES, SystemSection, only_system};
pub(super) use thresholds::Bound;
use util::suggest;
pub(super) use workload::Rate;
use yaml::forms::{Custom, Flag};
use yaml::key::{Derived, Key, KeyDoc, Read, key, keys};
use yaml::shape::{object, or_nothing, words};

use super::diagnostics::{Diagnostic, Diagnostics, ExpectedKind, SourceSpan};
use super::entries::Registry;
use super::fields::{Fields, scalar};
use super::model::Suite;
use super::question::Question;
use super::tree::YamlNode;
use super::{settings, tree};

/// The version of the format that this reader knows.
const FORMAT: u64 = 1;

/// A key whose schema lists entries of the registry.
type Section = Key<Derived<Registry>>;

keys! {
    fn suite_keys(registry: &Registry);

    /// The version of this format.
    pub(super) const VERSION: Key<Custom> = key("version", Custom(|| words(&[&FORMAT.to_string()]))).required("version: 1");
    /// The name of the suite; its runs go to a directory of that name.
    pub(super) const NAME: Key<DirectoryName> = key("name", DirectoryName("suite")).required("name: partition");
    /// What is tested.
    pub(super) const SYSTEM: Section = key("system", Derived(system::shape)).required("system: { use: raftkv, nodes: 5 }");
    /// What the clients do.
    pub(super) const WORKLOAD: Section = key("workload", Derived(workload::shape));
    /// How long the clients work before the first fault can come. A suite of steps has no warm-up unless it names one.
    const WARM_UP: Key<Time> = key("warm-up", TIME).or("1s");
    /// How long faults are injected.
    pub(super) const DURATION: Key<Time> = key("duration", Time::above_zero("30s", "nothing would happen"));
    /// Faults drawn at random, or in order.
    pub(super) const FAULTS: Section = key("faults", Derived(faults::shape));
    /// The longest that the cluster may take to acknowledge writes again after everything is healed. A store file's `recovery`
    /// replaces the default.
    const QUIESCE: Key<Time> = key("quiesce", TIME).or("5s");
    /// The checks. By default, you get all checks that fit.
    const CHECKS: Section = key("checks", Derived(checks::shape));
    /// Keys that are written or deleted once, and read from every replica at the end.
    const AUDIT: Key<Custom> = key(crate::AUDIT, Custom(|| or_nothing(object([shapes::settings(crate::audit::SETTINGS)]))));
    /// Bounds on what was measured.
    const THRESHOLDS: Section = key("thresholds", Derived(thresholds::shape));
    /// What has to come out.
    pub(super) const EXPECT: Section = key("expect", Derived(expect::shape)).or(expect::SAFE);
    /// On a store of yours, `run` makes the faults outlast its failover time, and demands a change of the leader.
    const STRETCH: Key<Flag> = key("stretch", Flag).or("false");
    /// On a store of yours, the run is vacuous unless a call that was sent again under its id gets an answer.
    const NEEDS_ANSWERED_RETRY: Key<Flag> = key("needs-answered-retry", Flag).or("false");
    /// The question that the suite answers.
    const QUESTION: Key<Custom> = key("question", Custom(question::shape));
}

/// The keys of a suite without a matrix.
pub(super) fn sections(registry: &Registry) -> Vec<KeyDoc> {
    [suite_keys(registry), steps::keys::scenario_keys()].concat()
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
    let question = question::read(QUESTION.of(root), out);
    let Some(matrix) = MATRIX.of(root) else {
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
    MATRIX.take(&mut fields);
    QUESTION.take(&mut fields);
    fields.finish(out);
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
    let name = NAME.read(&mut fields, out);
    let system = system::read(&mut fields, sets, registry, out);
    let steps = steps::read(&mut fields, scripted, &system, registry, out);
    let mut workload = workload::read(&mut fields, scripted, &system, registry, out);
    let (warm_up, quiesce) = default_times(scripted, &system);
    let warm_up = warm_up.read_or_default(&mut fields, out);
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
    let stretch = STRETCH.read_or_default(&mut fields, out);
    let needs_answered_retry = NEEDS_ANSWERED_RETRY.read_or_default(&mut fields, out);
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
        is_quiesce_guessed: QUIESCE.of(root).is_none() && system.entry.is_some_and(lacks_recovery),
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

/// The keys of the warm-up and of the time for recovery, with the defaults for this suite.
fn default_times(scripted: HasSteps, system: &system::SystemSection<'_>) -> (Key<Time>, Key<Time>) {
    let (warm_up, quiesce) = match scripted {
        HasSteps::Yes => (WARM_UP.or("0s"), QUIESCE.or("2s")),
        HasSteps::No => (WARM_UP, QUIESCE),
    };
    (warm_up, system.entry.and_then(|system| system.quiesce).map_or(quiesce, |recovery| QUIESCE.or(recovery)))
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
            let duration = DURATION.require(fields, "duration: 30s", out);
            let duration = duration.and_then(|entry| DURATION.form.read(entry, out));
            (duration, faults::read(fields, system, registry, out))
        }
        HasSteps::Yes => {
            steps::refuse(root, out);
            DURATION.take(fields);
            let faults = if steps::has_first_start_faults(root) {
                faults::read(fields, system, registry, out)
            } else {
                FAULTS.take(fields);
                FaultsSection::none()
            };
            (Some(Timed { ns: 0, place: fields.place().clone() }), faults)
        }
    }
}

fn version(fields: &mut Fields<'_>, out: &mut Diagnostics) -> Option<u64> {
    let entry = VERSION.entry(fields, out)?;
    let text = &scalar(&entry.value, "`1`", out)?.text;
    if text == &FORMAT.to_string() {
        return Some(FORMAT);
    }
    let message = format!("this raftcheck reads suites of version {FORMAT}, not of version `{text}`");
    out.push(Diagnostic::new(entry.value.place.clone(), message).help("write `version: 1`"));
    None
}

/// The `quiesce` of a suite. Its default grows with `op-timeout`, because a call has to end before the final reads.
fn read_quiesce(
    fields: &mut Fields<'_>,
    key: Key<Time>,
    op_timeout_ns: Option<u64>,
    out: &mut Diagnostics,
) -> Option<Timed> {
    let usual = key.default_in(fields)?;
    key.read_or(fields, Timed { ns: usual.ns.max(op_timeout_ns.unwrap_or(0)), ..usual }, out)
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
