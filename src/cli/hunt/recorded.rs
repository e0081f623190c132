//! What `replay` and `shrink` share: a recorded run, and its store on this machine.

use std::path::{Path, PathBuf};

use checker::history::visible;
use runs::run_pool::RunPool;

use super::Common;
use crate::cli::stores;
use episodes::store::Store;
use hunt::lifecycle::Source;
use report::terminal::note;
use runs::StoreMatch;
use shrink::locate_store::BUNDLED;
use shrink::replay::Recorded;
use util::exit::{Exit, Failure};
use util::shell;

#[derive(Clone, Debug, clap::Args)]
pub(super) struct StoreOptions {
    /// Use this store in the place of the recorded one
    #[arg(long, value_name = "FILE|NAME")]
    store: Option<PathBuf>,
    /// Replace a setting of the store, such as program=/usr/bin/etcd
    #[arg(long, value_name = "NAME=VALUE")]
    pub(super) set: Vec<String>,
}

impl StoreOptions {
    /// The run that new runs of `recorded` belong to. With another store or other settings, they stand by themselves.
    pub(super) fn source(&self, recorded: &Recorded) -> Option<String> {
        (self.store.is_none() && self.set.is_empty()).then(|| Source::name_of(recorded.dir.path()))
    }

    /// Reads a run directory, and finds its store.
    pub(super) fn read(&self, run: &Path) -> Result<Recorded, Failure> {
        let mut recorded = Recorded::read(run).map_err(Failure::usage)?;
        let given = self.store.as_deref().map(given_store).transpose()?;
        recorded.find_store(given, &self.set)?.iter().for_each(|text| note(&format!("note: {text}")));
        if let Some(command) = &recorded.plan.beside {
            note(&format!(
                "note: this command ran beside the faults, and is not run again: {}",
                visible(command)
            ));
        }
        Ok(recorded)
    }
}

fn given_store(path: &Path) -> Result<Store, Failure> {
    let name = path.display().to_string();
    let registry = suite::registry();
    let file = if registry.system(&name).is_none() { path.canonicalize().ok() } else { None };
    let word = file.map_or(name, |file| file.display().to_string());
    Ok(Store { registry: stores::with_file(registry, path, &word)?, word })
}

/// Makes sure that the store of a recorded run can start, and prints a note if its version differs.
pub(super) fn pool(recorded: &Recorded, common: &Common) -> Result<RunPool, Failure> {
    let pool = common.pool(&recorded.plan.suite).map_err(|failure| {
        if !recorded.uses_bundled_store() || !matches!(failure.exit, Exit::Unavailable | Exit::Usage) {
            return failure;
        }
        let folder = shell::path(&recorded.dir.file(BUNDLED));
        let advice =
            "A run carries only small files. Name your store file with --store FILE, or install the rest in";
        Failure::new(failure.exit, format!("{failure}\n  {advice} {folder}"))
    })?;
    if let Some(version) = recorded.version().filter(|version| *version != pool.version) {
        note(&format!(
            "note: the run had the version `{}`, and this is `{}`",
            visible(&version),
            pool.version
        ));
    }
    Ok(pool)
}

/// Prints a note if the new runs had another build than the recorded one. Before a run, the fingerprint would cost a start of the cluster.
pub(super) fn note_changed_store(recorded: &Recorded, pool: &RunPool) {
    let Some(before) = recorded.fingerprint().filter(|_| !pool.is_interrupted()) else { return };
    let now = pool.runner.fingerprint(&recorded.plan.suite.system);
    if StoreMatch::has_other_variables(&before, &now) {
        note("note: a variable that the settings refer to had another value in the recorded run");
    }
    if StoreMatch::of(&before, &now) == StoreMatch::Different {
        note(
            "note: the store has changed since the recorded run, so this result is about another build or other settings",
        );
    }
}

/// Saves a result in the run directory, if that can be written to.
pub(super) fn save_result(recorded: &Recorded, name: &str, result: &serde_json::Value) {
    if let Err(error) = recorded.dir.write_json(name, result) {
        note(&format!("note: the run directory gets no {name}: {}", error.kind()));
    }
}
