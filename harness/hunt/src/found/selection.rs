//! Sorts all kept suites within reach into those that a command runs, and those that it leaves out for a reason.
//!
//! Invariant: the folder that has exactly the name of a subject always runs, unless all of its suites test a store of another name.
//! Any other suite runs only if it names the same store, and the name of its folder fits the settings. A suite from another checkout of
//! the store tests the command's own checkout.

use std::path::{Path, PathBuf};

use report::kept::KeptTally;
use suite::NotTested;

use super::FOLDER;
use super::folders::{self, Folder, NamedStore, Origin};
use super::wanted::{Wanted, store_of};

pub struct Selection {
    /// One for each subject, in their order.
    pub subjects: Vec<OfSubject>,
    /// The suites that belong to none of them.
    pub left_out: KeptTally,
}

pub struct OfSubject {
    /// Where new findings belong: the best of `folders`, or else a new one.
    pub home: PathBuf,
    /// Whether `home` has exactly the name of the subject, and lies where the command line says.
    pub has_exact_home: bool,
    /// The folders of the subject that exist, the best one first.
    pub folders: Vec<PathBuf>,
    pub suites: Vec<Selected>,
}

impl OfSubject {
    /// The name of the subject in results. It is that of its folder, so that `run` and `hunt` add to the same record.
    pub fn name(&self) -> String {
        self.home.file_name().unwrap_or_default().to_string_lossy().into_owned()
    }
}

pub struct Selected {
    pub file: PathBuf,
    /// Whether it lies in a home that is exact.
    pub is_exact: bool,
    /// The store file of the command, if the suite names that of another checkout.
    pub store_file: Option<PathBuf>,
}

/// `named` is the folder of `--found`, which is then the only one whose suites run. `suite_folders` hold the suites of the command.
pub fn select(wanted: &[Wanted], named: Option<&Path>, suite_folders: &[PathBuf]) -> Selection {
    let chosen = named.unwrap_or(FOLDER.as_ref());
    let mut near: Vec<PathBuf> = wanted.iter().filter_map(|subject| subject.store_folder.clone()).collect();
    near.extend_from_slice(suite_folders);
    near.push(".".into());
    let folders = if wanted.is_empty() { Vec::new() } else { folders::all(chosen, &near) };
    let may_run =
        |folder: &&Folder| folder.depth == 1 && (named.is_none() || folder.origin == Origin::Chosen);
    let candidates: Vec<&Folder> = folders.iter().filter(may_run).collect();
    let subjects: Vec<OfSubject> =
        wanted.iter().map(|subject| of_subject(subject, wanted, &candidates, chosen)).collect();
    let mut left_out = KeptTally::default();
    for folder in &folders {
        if let Some(error) = &folder.error {
            let why = format!("this folder cannot be read: {}", error.kind());
            left_out.leave_out(&folder.path.display().to_string(), NotTested::Host { lack: None, why });
        }
        for (file, store) in &folder.suites {
            let is_selected =
                subjects.iter().flat_map(|subject| &subject.suites).any(|suite| suite.file == *file);
            if !is_selected && let Some(why) = why_left_out(folder, store, wanted) {
                left_out.leave_out(&file.display().to_string(), NotTested::not_chosen(why));
            }
        }
    }
    Selection { subjects, left_out }
}

fn of_subject(wanted: &Wanted, all: &[Wanted], candidates: &[&Folder], chosen: &Path) -> OfSubject {
    let is_exact = |folder: &Folder| {
        // Ids such as `wrong-value+network` fit any store, so the accepted.txt of another one must not apply.
        let is_foreign = |(_, store): &(PathBuf, NamedStore)| matches!(store, NamedStore::File { name, .. } if *name != wanted.store);
        let is_of_other_store = !folder.suites.is_empty() && folder.suites.iter().all(is_foreign);
        folder.origin == Origin::Chosen && folder.name() == wanted.key && !is_of_other_store
    };
    let is_of_store = |folder: &Folder| {
        // A folder may hold nothing but accepted.txt.
        let has_only_its_name = folder.suites.is_empty() && has_name_of(folder, wanted);
        has_only_its_name || folder.suites.iter().any(|(_, store)| is_same_store(folder, store, wanted))
    };
    let mut own: Vec<&Folder> = candidates.to_vec();
    own.retain(|folder| {
        is_exact(folder) || (is_of_store(folder) && wanted.mismatch(&folder.name()).is_none())
    });
    own.sort_by_key(|folder| !is_exact(folder));
    let mut suites = Vec::new();
    for folder in &own {
        for (file, store) in &folder.suites {
            if is_exact(folder) || is_same_store(folder, store, wanted) {
                let names_a_subject = all.iter().any(|subject| is_same_store(folder, store, subject));
                let store_file = if names_a_subject { None } else { own_copy(store, wanted) };
                suites.push(Selected { file: file.clone(), is_exact: is_exact(folder), store_file });
            }
        }
    }
    let folders: Vec<PathBuf> = own.iter().map(|folder| folder.path.clone()).collect();
    let home = folders.first().cloned().unwrap_or_else(|| chosen.join(&wanted.key));
    OfSubject { home, has_exact_home: own.first().is_none_or(|folder| is_exact(folder)), folders, suites }
}

/// The subject's own copy of a store file that lies in another folder.
fn own_copy(store: &NamedStore, wanted: &Wanted) -> Option<PathBuf> {
    let NamedStore::File { name, file_name, .. } = store else { return None };
    let copy = wanted.store_folder.as_ref()?.join(file_name);
    (*name == wanted.store && copy.is_file()).then_some(copy)
}

/// A name alone says too little far from the store file.
fn has_name_of(folder: &Folder, wanted: &Wanted) -> bool {
    folder.origin != Origin::Above && store_of(&folder.name()) == wanted.store
}

fn is_same_store(folder: &Folder, store: &NamedStore, wanted: &Wanted) -> bool {
    match store {
        NamedStore::BuiltIn => has_name_of(folder, wanted),
        NamedStore::File { name, folder, .. } => {
            *name == wanted.store && wanted.store_folder.as_ref() == Some(folder)
        }
        NamedStore::Unreadable(_) => false,
    }
}

/// `None` for a suite of another project.
fn why_left_out(folder: &Folder, store: &NamedStore, wanted: &[Wanted]) -> Option<String> {
    let of_store: Vec<&Wanted> =
        wanted.iter().filter(|subject| is_same_store(folder, store, subject)).collect();
    let has_known_name = wanted.iter().any(|subject| store_of(&folder.name()) == subject.store);
    if of_store.is_empty() && folder.origin == Origin::Above && !has_known_name {
        return None;
    }
    if folder.depth != 1 {
        return Some(
            "only suites in FOUND/STORE/ run, where FOUND is `raftcheck-found` or the folder of --found"
                .to_owned(),
        );
    }
    if of_store.is_empty() {
        return Some(match store {
            NamedStore::Unreadable(file) => format!("its store file `{file}` is missing or has mistakes"),
            NamedStore::File { name, folder, .. } => {
                format!("it tests another store, `{name}` in {}", folder.display())
            }
            NamedStore::BuiltIn if folder.origin == Origin::Above => {
                "it names no store file, and lies above this folder. Use --found to run it".to_owned()
            }
            NamedStore::BuiltIn => "it does not name this store".to_owned(),
        });
    }
    let mismatches: Option<Vec<_>> =
        of_store.iter().map(|subject| subject.mismatch(&folder.name())).collect();
    Some(match mismatches.and_then(|all| all.into_iter().max()) {
        Some(nearest) => nearest.why(),
        None => "--found names another folder".to_owned(),
    })
}
