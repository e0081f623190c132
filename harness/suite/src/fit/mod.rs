//! Fits a written suite to a store. No other code does that.
//!
//! An ordinary suite, a portable scenario and a file of rules each become the tree of an ordinary suite for the store: a draft.
//! All drafts then take the same path: `steps` leaves steps out, `failovers` turns failover times into durations, the reader of suites
//! reads each cell, and the options and margins are applied. What differs between the kinds is one row of `dialect`.
//!
//! Invariant: fitting is pure. A result says what it [`Needs`] to have measured, and the caller fits the source again with that.
//! Invariant: what a store lacks is found by the reader's own checks, which attach it to their diagnostics as data.

mod capabilities;
mod dialect;
mod edit;
mod failovers;
mod options;
mod portable;
mod print;
mod retarget;
mod rules;
mod source;
mod steps;
mod stretch;
mod target;

use std::path::Path;
use std::sync::Arc;

use events::{EventKind, EventKinds};
use stores::system::StoreFacts;

use capabilities::Capabilities;
pub use options::Options;
pub use rules::{MEASUREMENT, RULE_NODES};
pub use source::Source;
pub use stretch::takes_leader_out;
pub use target::{Case, Measured, Needs, Target};

use crate::diagnostics::{Diagnostics, Problems, StoreLack};
use crate::scenario::Situation;
use crate::tree::{self, YamlNode};
use crate::{NotTested, Question, Registry, Suite, decode};
use dialect::{Dialect, RunText};

/// A suite, or a cell of one, that is ready to run on one store.
#[derive(Clone, Debug, PartialEq)]
pub struct Fitted {
    pub suite: Suite,
    /// The text that a run keeps as `suite.yaml`.
    pub text: Arc<str>,
    /// The time that `1 failover` stands for.
    pub failover_ns: u64,
    pub needs: Needs,
    /// The situation of a portable scenario. A cluster of fewer than three nodes never keeps a majority.
    pub situation: Option<Situation>,
    /// A sentence for each change that the store file or the command line has caused.
    pub notes: Vec<String>,
    /// A sentence for each change that a measurement may still undo.
    pub remarks: Vec<String>,
}

/// All cells of a file that a store can run.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct FittedFile {
    pub question: Option<Question>,
    /// The cells in the order of the file. There is at least one.
    pub cells: Vec<Fitted>,
    /// The notes of the cells, each once, and a sentence for each cell that is left out.
    pub notes: Vec<String>,
    /// Warnings about parts that can run and are probably not meant.
    pub warnings: Option<Problems>,
}

/// Why a suite cannot run on a store.
#[derive(Clone, Debug, PartialEq)]
pub enum FitError {
    NotTested(NotTested),
    /// The file or a `--set` argument has a mistake.
    Invalid(Problems),
}

impl From<NotTested> for FitError {
    fn from(reason: NotTested) -> Self {
        Self::NotTested(reason)
    }
}

impl FitError {
    /// One step that the store cannot take may cause further diagnostics, so a lack explains all of them.
    pub fn by_lacks(problems: Problems) -> Self {
        let mut keys = Vec::new();
        for lack in problems.all().iter().flat_map(|problem| &problem.lacks) {
            match lack {
                StoreLack::Unsupported(why) => return NotTested::Unsupported { why: why.clone() }.into(),
                StoreLack::Key(key) if !keys.contains(key) => keys.push(key.clone()),
                StoreLack::Key(_) => {}
            }
        }
        if keys.is_empty() { Self::Invalid(problems) } else { NotTested::MissingKeys { keys }.into() }
    }
}

/// Fits one cell of a source, or its first one.
pub fn fit(
    source: &Source,
    cell: Option<&str>,
    target: &Target,
    registry: &Registry,
) -> Result<Fitted, FitError> {
    let fitter = Fitter { source, target, registry };
    let mut cells = fitter.read(cell)?.cells.into_iter();
    let wanted = cells.find(|fitted| cell.is_none() || fitted.suite.cell.as_deref() == cell);
    wanted.ok_or_else(|| fitter.no_such_cell(cell))
}

/// Fits all cells of a source. If the store can run none of them, that is a mistake.
pub fn fit_all(source: &Source, target: &Target, registry: &Registry) -> Result<FittedFile, Problems> {
    let fitter = Fitter { source, target, registry };
    let mut all = FittedFile::default();
    let mut left_out = Vec::new();
    for cell in source.cells() {
        match fitter.read(cell) {
            Ok(file) => {
                all.cells.extend(file.cells);
                (all.question, all.warnings) = (file.question, file.warnings);
            }
            Err(FitError::NotTested(reason)) => {
                left_out.push(format!(
                    "the cell `{}` cannot run: {}",
                    cell.unwrap_or_default(),
                    reason.why()
                ));
            }
            Err(FitError::Invalid(problems)) => return Err(problems),
        }
    }
    if all.cells.is_empty() {
        return Err(source.mistake(left_out.join("; ")));
    }
    for note in all.cells.iter().flat_map(|fitted| &fitted.notes).chain(&left_out) {
        if !all.notes.contains(note) {
            all.notes.push(note.clone());
        }
    }
    Ok(all)
}

struct Fitter<'a> {
    source: &'a Source,
    target: &'a Target,
    registry: &'a Registry,
}

/// The tree of an ordinary suite for the store. Its steps may still have conditions and failover times.
struct Draft {
    root: YamlNode,
    notes: Vec<String>,
    /// The checks that the file names, and that the draft leaves to the defaults of its workload.
    dropped_checks: Vec<String>,
    situation: Option<Situation>,
}

/// What has become of the steps of one cell.
#[derive(Default)]
struct Resolved {
    failover_ns: u64,
    needs: Needs,
    left_out: Vec<steps::DroppedStep>,
    /// The tree of the cell, if it differs from what was written.
    root: Option<YamlNode>,
}

impl Fitter<'_> {
    /// Reads the draft that has this cell.
    fn read(&self, cell: Option<&str>) -> Result<FittedFile, FitError> {
        let Source { file, text, .. } = self.source;
        let mut out = self.source.diagnostics();
        let draft = self.draft(cell, &mut out)?;
        let mut resolved = Vec::new();
        let read = decode::file(&draft.root, &self.target.sets, self.registry, &mut out, &mut |root, out| {
            resolved.push(self.resolve(root, out));
        });
        let (question, suites) = match read {
            Some(read) if out.is_empty() => read,
            _ => return Err(self.refusal(out)),
        };
        let is_made =
            |name: &&String| suites.iter().flat_map(|suite| &suite.checks).any(|used| used.check == **name);
        let unmade = draft.dropped_checks.iter().filter(|name| !is_made(name)).map(|name| {
            format!("`{name}` is not checked: with --store, a run makes the default checks of its workload")
        });
        let draft = Draft { notes: draft.notes.iter().cloned().chain(unmade).collect(), ..draft };
        let cells =
            suites.into_iter().zip(resolved).map(|(suite, resolved)| self.finish(suite, resolved, &draft));
        let warnings =
            out.into_warnings(file, text, &self.target.sets).filter(|_| !self.dialect().is_for_any_store);
        Ok(FittedFile { question, cells: cells.collect::<Result<_, _>>()?, notes: Vec::new(), warnings })
    }

    /// Leaves out the steps of a cell that are for other stores, and turns its failover times into durations.
    fn resolve(&self, root: &mut YamlNode, out: &mut Diagnostics) -> Resolved {
        let dialect = self.dialect();
        if !dialect.is_for_any_store && !steps::has_conditions(root) && !failovers::occur_in(root) {
            return Resolved::default();
        }
        // The reader reports the mistakes of `system`.
        let facts = self.facts(root, &mut Diagnostics::default()).unwrap_or_default();
        let failover_ns = dialect.failover_ns(&self.target.measured, &facts);
        let failover = failovers::expand(root, failover_ns);
        let capabilities = Capabilities::new(&facts, &self.target.measured);
        let try_reading = |root: &YamlNode| {
            let mut out = Diagnostics::default();
            decode::file(root, &self.target.sets, self.registry, &mut out, &mut |_, _| {});
            out
        };
        let selection =
            steps::Selection { capabilities: &capabilities, case: self.target.case, store: &facts };
        let steps::Selected { left_out, needs } = selection.apply(root, &try_reading, out);
        Resolved { failover_ns, needs: Needs { failover, ..needs }, left_out, root: Some(root.clone()) }
    }

    /// Completes a cell that the reader has accepted.
    fn finish(&self, suite: Suite, resolved: Resolved, draft: &Draft) -> Result<Fitted, FitError> {
        let Resolved { failover_ns, needs, left_out, root } = resolved;
        let dialect = self.dialect();
        let (mut suite, text) = self.with_text(suite, root.as_ref())?;
        if let Some(folder) = suite.start_files() {
            let beside = Path::new(&self.source.file).with_file_name("").join(folder);
            suite.relocate_start_files(beside);
        }
        self.target.options.apply(&mut suite);
        dialect.add_margins(&mut suite, failover_ns);

        let told = left_out.iter().filter(|_| !dialect.is_for_any_store);
        let (notes, remarks) = (draft.notes.clone(), told.map(|step| step.sentence(self.source)).collect());
        suite.stretch &=
            self.target.may_stretch && (self.target.store.is_some() || suite.system.facts().has_store_file);
        let mut fitted = Fitted { suite, text, failover_ns, needs, situation: None, notes, remarks };
        if fitted.suite.stretch || needs.failover {
            self.follow_failover(&mut fitted);
        }
        if dialect.needs_everything {
            fitted.needs = Needs::ALL;
        }
        if let Some(situation) = &draft.situation {
            self.place_in_situation(&mut fitted, situation)?;
        }
        Ok(fitted)
    }

    /// For a suite whose times depend on the failover: stretches its faults, and says whether a measurement could tell more.
    fn follow_failover(&self, Fitted { suite, needs, notes, remarks, .. }: &mut Fitted) {
        let store = suite.system.facts();
        if suite.stretch {
            remarks.extend(stretch::fit(
                suite,
                self.target.measured.failover_ns.or(store.failover_ns),
                self.target,
            ));
        }
        let has_times = needs.failover || suite.faults.is_some();
        if has_times && !self.dialect().is_for_any_store && hides_failover(suite, &store) {
            notes.push(NO_LEADER.to_owned());
        }
        let is_measurable = suite.must_change_leader() || (needs.failover && shows_failover(suite, &store));
        needs.failover = is_measurable && store.failover_ns.is_none();
    }

    /// The text of a run, and the suite whose steps have their line numbers. `root` is the tree of the cell if it has changed.
    fn with_text(&self, mut suite: Suite, root: Option<&YamlNode>) -> Result<(Suite, Arc<str>), FitError> {
        let written = &self.source.text;
        let printed = |root| print::text(root, suite.cell.as_deref());
        let text = match (self.dialect().text, root) {
            (RunText::Written, _) | (_, None) => Arc::clone(written),
            (RunText::Fitted, Some(root)) => {
                // The header of a kept suite names its finding.
                let header = written.split_inclusive('\n').take_while(|line| line.starts_with('#'));
                (String::from_iter(header) + &printed(root)).into()
            }
            (RunText::FittedWithItsLines, Some(root)) => {
                let text = printed(root);
                let mut out = Diagnostics::default();
                let read = tree::parse(&text, &mut out).and_then(|root| {
                    decode::file(&root, &self.target.sets, self.registry, &mut out, &mut |_, _| {})?.1.pop()
                });
                let problems = || crate::problems(out, &self.source.file, text.clone(), &self.target.sets);
                let mut suite = read.ok_or_else(problems).map_err(FitError::Invalid)?;
                number_lines(&mut suite, &text);
                return Ok((suite, text.into()));
            }
        };
        number_lines(&mut suite, written);
        Ok((suite, text))
    }

    fn dialect(&self) -> &'static Dialect {
        self.source.dialect()
    }

    /// The facts of the store of a tree, with its settings.
    fn facts(&self, root: &YamlNode, out: &mut Diagnostics) -> Option<StoreFacts> {
        decode::only_system(root, &self.target.sets, self.registry, out).map(|system| system.facts())
    }

    /// A suite for one store is wrong if it asks for what that store lacks.
    fn refusal(&self, out: Diagnostics) -> FitError {
        let problems =
            crate::problems(out, &self.source.file, self.source.text.to_string(), &self.target.sets);
        if self.dialect().is_for_any_store {
            FitError::by_lacks(problems)
        } else {
            FitError::Invalid(problems)
        }
    }

    fn no_such_cell(&self, cell: Option<&str>) -> FitError {
        FitError::Invalid(self.source.mistake(format!("there is no cell `{}`", cell.unwrap_or_default())))
    }
}

const NO_LEADER: &str =
    "without `leader:`, no failover can be measured. If yours takes over a second, state it: `failover: 5s`";

/// Whether a run can measure the failover of this cluster, and that may be worth the time.
fn shows_failover(suite: &Suite, store: &StoreFacts) -> bool {
    store.may_be_slow
        && store.replicas(suite.system.nodes).len() > 1
        && store.events.visible().has_all(EventKinds::of(&[EventKind::Role]))
}

/// Whether a cluster may have a failover that is neither stated nor visible. An eventually consistent store needs none.
fn hides_failover(suite: &Suite, store: &StoreFacts) -> bool {
    let is_unknown = store.failover_ns.is_none() && store.leader_question.is_none();
    suite.system.nodes > 1 && store.may_be_slow && store.converges_ns.is_none() && is_unknown
}

/// While steps are read, their positions are byte offsets. A run reports line numbers.
fn number_lines(suite: &mut Suite, text: &str) {
    let starts: Vec<usize> = text.match_indices('\n').map(|(at, _)| at).collect();
    if let Some(script) = &mut suite.script {
        script.walk_mut(&mut |step| step.line = starts.partition_point(|start| *start < step.line) + 1);
    }
}
