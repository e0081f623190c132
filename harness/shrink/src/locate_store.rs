//! Finds the store of a recorded run on this machine.
//!
//! Invariant: the working directory wins over the recorded folder, and both win over the copy in the run directory. So a replay tests
//! the program that the user works on. A note names the folder, unless the store is a shipped one.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use checker::history::visible;
use episodes::store::Store;
use rundir::withheld::{Reason, Withheld};
use stores::described::Description;
use suite::{Suite, SystemUse};
use util::exit::Failure;
use util::shell;

use super::Draft;
use super::replay::Recorded;

/// The folder of a run directory that has the copy.
pub const BUNDLED: &str = "store";

impl Recorded {
    /// Points the plan at the store on this machine: at `given`, or else at the recorded one. Returns notes for the user.
    pub fn find_store(&mut self, given: Option<Store>, sets: &[String]) -> Result<Vec<String>, Failure> {
        let bundled = self.dir.file(BUNDLED);
        let withheld = Withheld::read(&self.dir);
        let system = &mut self.plan.suite.system;
        system.add_missing_store_file().map_err(Failure::usage)?;
        let mut notes = Vec::new();
        if given.is_none() {
            notes.extend(find_folder(system, &bundled, &withheld)?);
            notes.extend(edited_file(system, &bundled));
            notes.extend(missing_files(system, &withheld));
        }
        notes.extend(missing_variables(system, &withheld));
        notes.extend(forget_missing_paths(system, sets));
        if given.is_some() || !sets.is_empty() {
            let store = given.unwrap_or_else(|| Store::new(system));
            let suite = Suite { faults: None, ..self.plan.suite.clone() };
            let text = Draft::new(suite, &self.text)?.text(&store.word);
            let read = suite::read("the suite of the run", text.as_bytes(), sets, &store.registry);
            let read = read.map_err(|why| Failure::usage(why.message()))?;
            self.plan.suite.system = read.system;
        }
        Ok(notes)
    }

    /// Whether the plan uses the copy of its store in the run directory.
    pub fn uses_bundled_store(&self) -> bool {
        self.plan.suite.system.described.as_ref().is_some_and(|store| store.folder == self.dir.file(BUNDLED))
    }
}

/// Gives a described store a folder that exists here.
fn find_folder(
    system: &mut SystemUse,
    bundled: &Path,
    withheld: &Withheld,
) -> Result<Option<String>, Failure> {
    let Some(store) = system.described.as_deref_mut() else { return Ok(None) };
    let name = store.name.clone();
    let recorded = store.folder.clone();
    let shipped = if is_in_a_cache(store) { suite::shipped::description(&name) } else { None };
    // The name of such a folder is a hash of its files.
    if let Some(same) =
        shipped.as_ref().filter(|description| description.folder.file_name() == recorded.file_name())
    {
        move_to(store, &same.folder);
        return Ok(None);
    }
    let name = visible(&name);
    let is_here = std::env::current_dir().is_ok_and(|here| recorded.starts_with(here));
    let first = (is_here || shipped.is_some()).then(|| recorded.clone());
    let mut folders = first.into_iter().chain(below_here(&recorded)).chain([recorded.clone()]);
    if let Some(folder) = folders.find(|folder| has_store(folder, &store.name)) {
        let mut note = format!("this uses the store {name} in {}", shell::path(&folder));
        if folder != recorded {
            move_to(store, &folder);
            rebase_paths(system, &recorded, &folder);
            note += &format!(", and the recorded run used {}", shell::path(&recorded));
        }
        return Ok(Some(note));
    }
    // The plan has the keys of a store file that was withheld.
    if has_store(bundled, &store.name) || (!withheld.files.is_empty() && fs::create_dir_all(bundled).is_ok())
    {
        make_programs_executable(bundled);
        move_to(store, bundled);
        rebase_paths(system, &recorded, bundled);
        return Ok(Some(format!(
            "this uses the copy of {name} that the run carries. --store names another one"
        )));
    }
    let Some(shipped) = shipped else {
        return Err(Failure::usage(format!(
            "the store file of {name} is not on this machine, and this run has no copy of it. Name it with --store FILE. It was \
             in {}",
            shell::path(&recorded)
        )));
    };
    *store = shipped;
    Ok(Some(format!("another release has recorded this run. This uses the {name} of this release")))
}

/// Names each file that the recorded run had, and that the store lacks here.
fn missing_files(system: &SystemUse, withheld: &Withheld) -> Vec<String> {
    let Some(store) = system.described.as_deref() else { return Vec::new() };
    let put = if store.build.is_empty() { "Put" } else { "Unless `build` makes it, put" };
    let missing = withheld.files.iter().filter(|(file, _)| !store.folder.join(file).exists());
    let note = |(file, reason): (&String, &Reason)| {
        format!(
            "{} is missing here. The run has no copy, because {}. {put} it at {}, or name your store file with --store FILE",
            visible(file),
            reason.words(),
            shell::near(&store.folder.join(file))
        )
    };
    missing.map(note).collect()
}

/// Names each variable that the recorded run had, and that is not set here. One that a setting needs is an error later on.
fn missing_variables(system: &SystemUse, withheld: &Withheld) -> Vec<String> {
    let of_settings = system.referenced_variables();
    let missing = withheld.variables.difference(&of_settings).filter(|name| std::env::var_os(name).is_none());
    let note = |name: &String| {
        format!(
            "the variable {} is not set here. The store names it, and the recorded run had it. Export it if the store needs it",
            visible(name)
        )
    };
    missing.map(note).collect()
}

/// The plan has the store file as it was read, so a fix in that file would go untested without this note.
fn edited_file(system: &SystemUse, bundled: &Path) -> Option<String> {
    let file = Some(PathBuf::from(Store::new(system).word)).filter(|file| file.is_absolute())?;
    (fs::read(&file).ok()? != fs::read(bundled.join(file.file_name()?)).ok()?).then(|| {
        format!("the store file has changed, and this uses it as it was recorded. To use the new one, add --store {}", shell::near(&file))
    })
}

/// Whether the store came with some release of raftcheck, which writes it to `CACHE/raftcheck/NAME-HASH`.
fn is_in_a_cache(store: &Description) -> bool {
    const HASH_DIGITS: usize = 16;
    let hash = store.folder.file_name().and_then(|name| name.to_str()?.strip_prefix(&store.name));
    hash.is_some_and(|hash| hash.len() == "-".len() + HASH_DIGITS)
        && store.folder.parent().is_some_and(|up| up.ends_with("raftcheck"))
}

/// The folders below the working directory that end as this one does, the longest first. One of them may be in another checkout.
fn below_here(folder: &Path) -> impl Iterator<Item = PathBuf> {
    let here = std::env::current_dir().ok();
    (1..=folder.components().count()).filter_map(move |skipped| {
        here.as_ref()?.join(folder.components().skip(skipped).collect::<PathBuf>()).canonicalize().ok()
    })
}

fn has_store(folder: &Path, name: &str) -> bool {
    let files = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    let read = |file: PathBuf| suite::read_store("", &fs::read(file).ok()?, folder).ok();
    files.filter(|file| suite::is_yaml(file)).filter_map(read).any(|store| store.name == name)
}

fn move_to(store: &mut Description, folder: &Path) {
    folder.clone_into(&mut store.folder);
    store.roles.iter_mut().for_each(|role| move_to(&mut role.description, folder));
}

/// Points the settings and programs that were in the old folder at the new one.
fn rebase_paths(system: &mut SystemUse, old: &Path, new: &Path) {
    let moved = |path: &Path| Some(new.join(path.strip_prefix(old).ok()?)).filter(|path| path.exists());
    let of_versions = system.programs.values_mut().flat_map(|version| version.settings.values_mut());
    for value in system.rules.iter_mut().flat_map(|rules| rules.set.values_mut()).chain(of_versions) {
        if let Some(path) = moved(Path::new(value)) {
            *value = path.display().to_string();
        }
    }
    for program in system.programs.values_mut() {
        program.path = program.path.take().map(|path| moved(&path).unwrap_or(path));
    }
}

/// Takes back a `program` that named a file of the other machine.
fn forget_missing_paths(system: &mut SystemUse, sets: &[String]) -> Option<String> {
    const PROGRAM: &str = "program";
    let set = &mut system.rules.as_mut()?.set;
    let path = Path::new(set.get(PROGRAM)?);
    if path.is_relative() || path.exists() || sets.iter().any(|set| set.split('=').next() == Some(PROGRAM)) {
        return None;
    }
    let path = shell::path(path);
    set.remove(PROGRAM);
    Some(format!(
        "this uses the store's usual program. Name another one with --set program=FILE. The recorded one is not \
         here: {path}"
    ))
}

/// A zip file, such as an artifact of a CI, forgets which files can be executed.
fn make_programs_executable(folder: &Path) {
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let Ok(about) = entry.metadata() else { continue };
        let path = entry.path();
        let is_program =
            || fs::read(&path).is_ok_and(|bytes| bytes.starts_with(b"#!") || bytes.starts_with(b"\x7fELF"));
        if about.is_dir() {
            make_programs_executable(&path);
        } else if about.is_file() && about.permissions().mode() & 0o100 == 0 && is_program() {
            // If this fails, the start of the program reports why.
            let _ =
                fs::set_permissions(&path, fs::Permissions::from_mode(about.permissions().mode() | 0o111));
        }
    }
}
