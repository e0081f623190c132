//! Copies the public files of a store into the folder `store` of a run directory, so that the run can travel.
//!
//! Invariant: a run directory can be published. It gets only the name of a private file, and of a variable.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use checker::history::visible;
use parking_lot::Mutex;
use report::terminal;
use rundir::layout::RunDir;
use rundir::withheld::{Reason, Withheld};
use stores::described::Description;
use stores::environment;
use stores::secrets::Replacements;
use suite::SystemUse;

use super::bundle::{self, Bundle};
use super::{mentioned, named_files, private_files};
use crate::{Runner, secrets};

const FOLDER: &str = "store";

/// What is known of each store so far, by its folder and its settings.
#[derive(Debug, Default)]
pub(super) struct Lists {
    of_stores: Mutex<BTreeMap<(PathBuf, String), Arc<Carried>>>,
    /// The files and settings that a note has named.
    announced: Mutex<BTreeSet<PathBuf>>,
}

/// What the runs of a store get, and what they do not get.
#[derive(Debug, Default)]
pub(crate) struct Carried {
    /// The files, by their paths from the folder of the store file.
    files: BTreeSet<PathBuf>,
    pub(crate) withheld: Withheld,
    pub(crate) secrets: Replacements,
}

impl Runner {
    /// Copies the files of a described store into a run directory, unless it has a copy already. A failure is
    /// only logged, because the run is useful without the copy.
    pub fn carry_store(&self, system: &SystemUse, dir: &RunDir) {
        let Some(store) = system.described.as_deref() else { return };
        if dir.file(FOLDER).exists() {
            return;
        }
        let carried = self.carried(system);
        self.announce(store, &carried.withheld);
        let copy = |file: &PathBuf| -> io::Result<()> {
            let to = dir.file(FOLDER).join(file);
            to.parent().map_or(Ok(()), fs::create_dir_all)?;
            fs::copy(store.folder.join(file), to).map(drop)
        };
        if let Err(error) = carried.withheld.write(dir).and_then(|()| carried.files.iter().try_for_each(copy))
        {
            tracing::info!("{} has no whole copy of its store: {error}", dir.path().display());
        }
    }

    pub(crate) fn carried(&self, system: &SystemUse) -> Arc<Carried> {
        let Some(store) = system.described.as_deref() else { return Arc::default() };
        let key = (store.folder.clone(), named_files::configuration(system));
        let mut lists = self.builds.lists.of_stores.lock();
        Arc::clone(lists.entry(key).or_insert_with(|| Arc::new(Carried::new(system))))
    }

    /// Whether no note has named this file or setting yet.
    pub(crate) fn is_first_mention(&self, name: impl Into<PathBuf>) -> bool {
        self.builds.lists.announced.lock().insert(name.into())
    }

    /// Names each file that is kept back for a reason which the store file does not show, once.
    fn announce(&self, store: &Description, withheld: &Withheld) {
        for (file, reason) in &withheld.files {
            let is_private = matches!(reason, Reason::Ignored | Reason::OwnerOnly | Reason::MaybeIgnored);
            let path = store.folder.join(file);
            if is_private && path.exists() && self.is_first_mention(path) {
                let (file, why) = (visible(file), reason.words());
                terminal::note(&format!("note: run directories get no copy of {file}, because {why}"));
            }
        }
    }
}

impl Carried {
    pub(crate) fn new(system: &SystemUse) -> Self {
        let Some(store) = system.described.as_deref() else { return Self::default() };
        let Bundle { mut files, mut left_out } = bundle::needed(store, system);
        let texts = mentioned::texts(store, system, files.iter().chain(left_out.keys()));
        let variables = named_variables(store, system, texts.values());
        let mut private = Vec::new();
        if !suite::shipped::is_folder_of(&store.name, &store.folder) {
            let all = BTreeSet::from_iter(files.iter().chain(texts.keys()).cloned());
            let (inside, outside): (BTreeSet<_>, BTreeSet<_>) =
                all.into_iter().partition(|file| bundle::inside(&store.folder, file).is_some());
            left_out.extend(private_files::owner_only(&store.folder, &inside));
            left_out.extend(ignored(&store.folder, &inside));
            let is_code = |file: &&PathBuf| private_files::is_code(&store.folder.join(file));
            let (code, others): (Vec<_>, Vec<_>) = outside.iter().partition(is_code);
            left_out.extend(others.into_iter().map(|file| (file.clone(), Reason::Location)));
            files.retain(|file| !left_out.contains_key(file));
            let is_private = |file| left_out.get(file).is_some_and(|why| *why != Reason::Size);
            private.extend(texts.iter().filter(|(file, _)| is_private(*file) && !code.contains(file)));
        }
        let secrets =
            secrets::find(store, &variables, &Vec::from_iter(private.iter().map(|(_, text)| &***text)));
        let left_out =
            left_out.into_iter().map(|(file, reason)| (file.to_string_lossy().into_owned(), reason));
        let variables = variables.into_iter().map(|(name, _)| name).collect();
        Self { files, withheld: Withheld { files: left_out.collect(), variables }, secrets }
    }
}

/// Git ignores the copy in a run directory as a whole. There, the files count that its run has withheld, which the user has added since.
fn ignored(folder: &Path, files: &BTreeSet<PathBuf>) -> BTreeMap<PathBuf, Reason> {
    let run = folder.parent().filter(|_| folder.ends_with(FOLDER)).and_then(|run| RunDir::open(run).ok());
    match run {
        Some(run) => Withheld::read(&run).files.into_iter().map(|(file, why)| (file.into(), why)).collect(),
        None => private_files::ignored(folder, files),
    }
}

/// The private variables whose names stand in the store file, in its settings, or in one of these texts, with their values.
fn named_variables<'t>(
    store: &Description,
    system: &SystemUse,
    texts: impl Iterator<Item = &'t String>,
) -> Vec<(String, String)> {
    let mut all = bundle::words_of_store(store, system);
    all.extend(texts.cloned().chain(system.referenced_variables()));
    all.extend(store.settings.iter().flat_map(|setting| setting.values.clone()));
    let is_separator = |sign: char| !sign.is_ascii_alphanumeric() && sign != '_';
    let words: BTreeSet<&str> = all.iter().flat_map(|text| text.split(is_separator)).collect();
    environment::private_variables().filter(|(name, _)| words.contains(name.as_str())).collect()
}
