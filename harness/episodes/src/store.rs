//! The store of a suite, as another suite file can name it.

use std::path::{Path, PathBuf};

use rundir::audit::START_FILES;
use suite::{FaultStep, Problems, Registry, Suite, SystemUse, write};
use util::exit::Failure;

/// The time for each check of an episode. A history that needs longer is not worth the wait.
const CHECK_NS: u64 = 5_000_000_000;

/// A store, with the registry for reading suites about it.
#[derive(Clone)]
pub struct Store {
    /// The name of the store, or the absolute path of its file.
    pub word: String,
    pub registry: Registry,
}

impl Store {
    pub fn new(system: &SystemUse) -> Self {
        let (word, registry) = system.word_and_registry();
        Self { word, registry }
    }

    /// Whether a store file describes it.
    pub fn has_file(&self) -> bool {
        self.registry.system(&self.word).is_some_and(|store| store.description.is_some())
    }

    /// Whether its client has the call of this name.
    pub(super) fn has_call(&self, call: &str) -> bool {
        self.registry.system(&self.word).is_some_and(|store| store.facts.ops.contains(&call))
    }

    /// Reads steps of faults for a system of this store, with commas between them.
    pub fn read_steps(&self, steps: &str, system: &SystemUse) -> Result<Vec<FaultStep>, Problems> {
        suite::read_steps(steps, system, &self.word, &self.registry)
    }

    /// The suite of an episode as it is read back from its text, and that text.
    pub(super) fn written_and_read(&self, suite: &Suite) -> Result<(Suite, String), Failure> {
        // The text is for the run directory, which has its own link to the files that the nodes start from.
        let mut written = suite.clone();
        written.relocate_start_files(START_FILES);
        let text = write::suite(&written, &self.word);
        let read = self.read(&text).map_err(Failure::harness)?;
        let mut suite =
            Suite { audit: suite.audit.clone(), is_quiesce_guessed: suite.is_quiesce_guessed, ..read };
        suite.checks.iter_mut().for_each(|check| check.timeout_ns = CHECK_NS);
        Ok((suite, text))
    }

    /// Reads a suite about this store. A warning is an error here: it says that a violation may be no bug of the store.
    pub fn read(&self, text: &str) -> Result<Suite, Problems> {
        let mut file = suite::read_file("the drawn suite", text.as_bytes(), &[], &self.registry)?;
        if let Some(warnings) = file.warnings {
            return Err(warnings);
        }
        let mut suite = file.suites.swap_remove(0);
        // No person has asked for these checks, so a run may give them nothing to judge.
        suite.checks.iter_mut().for_each(|check| check.named = false);
        Ok(suite)
    }

    /// The word after `use:` for a suite in this folder. A relative path survives a commit and a clone.
    pub fn word_in(&self, folder: &Path) -> String {
        let file = Path::new(&self.word);
        if file.is_relative() {
            return self.word.clone();
        }
        let Ok(folder) = folder.canonicalize() else {
            return self.word.clone();
        };
        let common =
            folder.components().zip(file.components()).take_while(|(one, other)| one == other).count();
        let up: PathBuf = folder.components().skip(common).map(|_| "..").collect();
        up.join(file.components().skip(common).collect::<PathBuf>()).display().to_string()
    }

    /// Leaves out the checks of traces, logs and status.
    pub(super) fn keep_client_checks(&self, suite: &mut Suite) {
        suite.checks.retain(|used| {
            self.registry.check(&used.check).is_some_and(|check| {
                !matches!(check.evidence, suite::EvidenceSource::Trace(_) | suite::EvidenceSource::Reports(_))
            })
        });
    }
}
