//! The fingerprint of a store: what its file names, and the code that its nodes load until the cluster is ready.
//!
//! The first ordinary run of a command shows that code. If the fingerprint is needed before any run, a cluster is started only for it.
//! Invariant: a runner keeps the first fingerprint that it has of a store. It depends on no path, and not on when the files were checked out.
//!
//! The client program is started once without a request, to see what it loads. Logs, reports, tests and `__pycache__` folders nearby do not
//! change the fingerprint, and neither do the faults of the run.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::Read;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;

use crc32fast::Hasher;
use parking_lot::Mutex;
use rundir::loads::{Access, Loads};
use serde::{Deserialize, Serialize};
use suite::SystemUse;

use super::named_files::{self, checksum};
use super::{bundle, code, code_files};
use crate::{Runner, session, store_match};

/// What is known of each store. The key is the store with its folder and its settings.
#[derive(Debug, Default)]
pub(super) struct Fingerprints(Mutex<BTreeMap<StoreKey, Arc<Mutex<Known>>>>);

type StoreKey = (Option<PathBuf>, String);

#[derive(Debug)]
struct Known {
    /// A time after the build of the store, and before its first start.
    begun: SystemTime,
    /// The first part of the fingerprint before that start.
    named_before_start: Option<u32>,
    /// The third part of the fingerprint.
    variables: Option<u32>,
    fingerprint: Option<String>,
    /// The files of code that the fingerprint covers.
    covered: BTreeSet<PathBuf>,
}

/// Code that runs have loaded after their start, and that the fingerprint does not cover. A cache keeps it beside its results.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct LateCode {
    /// The checksum of each file. It is `None` if the file has changed during its run.
    files: BTreeMap<String, Option<u32>>,
}

impl LateCode {
    pub fn is_empty(&self) -> bool {
        self.files.is_empty()
    }

    /// Whether each file still is what the runs have loaded.
    pub fn is_unchanged(&self) -> bool {
        self.files.iter().all(|(file, sum)| sum.is_some() && checksum(file.as_ref()).ok() == *sum)
    }

    /// Adds the files of later runs.
    pub fn add(&mut self, later: LateCode) {
        for (file, sum) in later.files {
            self.files
                .entry(file)
                .and_modify(|known| *known = known.filter(|_| *known == sum))
                .or_insert(sum);
        }
    }
}

impl Runner {
    /// A short word that changes when the store does. Compare two only with [`crate::StoreMatch::of`]. Call this after the store was
    /// built. Before the first run, it starts the store's cluster once.
    pub fn fingerprint(&self, system: &SystemUse) -> String {
        let known = self.known(system);
        let mut known = known.lock();
        if known.fingerprint.is_none() {
            let code = match is_bundled(system) {
                true => self.executable().ok().and_then(|program| identity_of_build(&program)),
                false => {
                    let loads = session::watch_a_start(self, system).unwrap_or_default();
                    loads.of_start().map(|loads| self.cover(&mut known, system, loads))
                }
            };
            known.fingerprint = Some(store_match::fingerprint(known.named(system), code, known.variables));
        }
        known.fingerprint.clone().unwrap_or_default()
    }

    /// A runner whose runs also note the code that they load late, for [`Self::late_code`].
    /// Measurements use it, so that they reuse nothing if any code that their runs loaded has changed.
    pub fn noting_late_code(&self) -> Self {
        Self { late_code: Some(Arc::default()), ..self.clone() }
    }

    /// The late code of the runs so far. It is empty unless this runner comes from [`Self::noting_late_code`].
    pub fn late_code(&self) -> LateCode {
        self.late_code.as_ref().map(|late| late.lock().clone()).unwrap_or_default()
    }

    /// The fingerprint with unknown code, if only the start of a cluster can give a better one.
    pub fn provisional_fingerprint(&self, system: &SystemUse) -> Option<String> {
        let known = self.known(system);
        let mut known = known.lock();
        (known.fingerprint.is_none() && !is_bundled(system))
            .then(|| store_match::fingerprint(known.named_before_start(system), None, known.variables))
    }

    /// Takes the fingerprint from the list of a run. `None` if its cluster has not become ready.
    pub(crate) fn fingerprint_from(&self, system: &SystemUse, loads: &Loads) -> Option<String> {
        let loads = loads.of_start()?;
        let known = self.known(system);
        let mut known = known.lock();
        if known.fingerprint.is_none() {
            let code = self.cover(&mut known, system, loads);
            known.fingerprint =
                Some(store_match::fingerprint(known.named(system), Some(code), known.variables));
        }
        known.fingerprint.clone()
    }

    /// Whether the runs of this store must list what they load, also when its fingerprint is known.
    pub(crate) fn notes_late_code(&self, system: &SystemUse) -> bool {
        self.late_code.is_some() && !is_bundled(system)
    }

    /// Notes the code of a run that began at this time.
    pub(crate) fn note_late_code(&self, system: &SystemUse, loads: &Loads, begun: SystemTime) {
        let Some(late) = &self.late_code else { return };
        let mut files = code::loaded(loads.all());
        let known = self.known(system);
        let known = known.lock();
        files.retain(|file| !known.covered.contains(file) && !self.is_own_program(file));
        drop(known);
        let sum = |file: &Path| {
            let modified = file.metadata().and_then(|about| about.modified()).ok()?;
            checksum(file).ok().filter(|_| !(begun..SystemTime::now()).contains(&modified))
        };
        let files = files.iter().map(|file| (file.to_string_lossy().into_owned(), sum(file))).collect();
        late.lock().add(LateCode { files });
    }

    /// The checksum of the code that a start has loaded, and of the code that it may load later.
    fn cover(&self, known: &mut Known, system: &SystemUse, loads: &[(Access, PathBuf)]) -> u32 {
        let mut files = code::reachable(loads, &|file| self.is_own_program(file));
        let configuration = [read_by_name(system, loads), read_beside_code(system, loads, &files)].concat();
        files.extend(configuration.into_iter().filter(|file| !known.is_output(file)));
        files.extend(system.images().iter().flat_map(|image| image::files(image)));
        // A copy of a file is no other code.
        let sums: BTreeSet<u32> = files.iter().filter_map(|file| checksum(file).ok()).collect();
        tracing::debug!("the code of {} is {files:?}", system.system);
        known.covered = files;
        let mut hasher = Hasher::new();
        sums.iter().for_each(|sum| hasher.update(&sum.to_le_bytes()));
        hasher.finalize()
    }

    /// raftcheck wraps some nodes, and a new release of it is no change of their store.
    fn is_own_program(&self, file: &Path) -> bool {
        let inode = |path: &Path| path.metadata().ok().map(|about| (about.dev(), about.ino()));
        self.executable().is_ok_and(|own| inode(&own) == inode(file))
    }

    fn known(&self, system: &SystemUse) -> Arc<Mutex<Known>> {
        let folder = system.described.as_ref().map(|store| store.folder.clone());
        let key = (folder, named_files::configuration(system));
        Arc::clone(
            self.builds
                .fingerprints
                .0
                .lock()
                .entry(key)
                .or_insert_with(|| Arc::new(Mutex::new(Known::new(system)))),
        )
    }
}

impl Known {
    fn new(system: &SystemUse) -> Self {
        Self {
            begun: SystemTime::now(),
            named_before_start: None,
            variables: named_files::digest_of_variables(system),
            fingerprint: None,
            covered: BTreeSet::new(),
        }
    }

    fn named_before_start(&mut self, system: &SystemUse) -> u32 {
        let named = self.named_before_start.unwrap_or_else(|| self.named(system));
        *self.named_before_start.insert(named)
    }

    fn named(&self, system: &SystemUse) -> u32 {
        named_files::checksum_of_store(system, &|file| self.is_output(file))
    }

    /// Whether the nodes write this file. It would make each start look like a new build.
    fn is_output(&self, file: &Path) -> bool {
        let modified = file.metadata().and_then(|about| about.modified());
        let is_written = modified.is_ok_and(|time| (self.begun..=SystemTime::now()).contains(&time));
        file.extension().is_some_and(|extension| extension == "log" || extension == "pid")
            || (is_written && !code_files::is_code(file))
    }
}

/// Whether the nodes are raftcheck itself.
fn is_bundled(system: &SystemUse) -> bool {
    system.described.is_none()
}

/// The files of any kind that the store file names and the nodes have read, such as a configuration outside its folder.
fn read_by_name(system: &SystemUse, loads: &[(Access, PathBuf)]) -> Vec<PathBuf> {
    let Some(store) = system.described.as_deref() else { return Vec::new() };
    let opened = loads.iter().filter(|(access, path)| *access == Access::Opened && path.is_file());
    let opened: BTreeSet<PathBuf> = opened.filter_map(|(_, path)| path.canonicalize().ok()).collect();
    // Files under an absolute path, such as /etc/hosts, differ between machines.
    let words = bundle::words_of_store(store, system).into_iter().filter(|word| !word.starts_with('/'));
    let named = words.map(|word| store.folder.join(word.strip_prefix("{folder}/").unwrap_or(&word)));
    named.filter_map(|path| path.canonicalize().ok()).filter(|path| opened.contains(path)).collect()
}

/// The files that the nodes have read below the store's folder, or below a folder of its code, such as `conf/sync.ini`.
fn read_beside_code(
    system: &SystemUse,
    loads: &[(Access, PathBuf)],
    code: &BTreeSet<PathBuf>,
) -> Vec<PathBuf> {
    let own =
        code.iter().filter(|file| !code_files::is_installed_source(file)).filter_map(|file| file.parent());
    let mut folders: BTreeSet<&Path> =
        own.chain(system.described.as_ref().map(|store| store.folder.as_path())).collect();
    folders.retain(|folder| folder.parent().is_some() && !code_files::is_system_folder(folder));
    let is_beside = |file: &PathBuf| {
        let mut relative = folders.iter().filter_map(|folder| file.strip_prefix(folder).ok());
        // Hidden folders hold caches, and a virtual environment has the path of its checkout.
        relative.any(|path| {
            path.parent().into_iter().flatten().all(|name| !name.as_encoded_bytes().starts_with(b"."))
        }) && !file.ends_with("pyvenv.cfg")
    };
    let opened = loads
        .iter()
        .filter(|(access, _)| *access == Access::Opened)
        .filter_map(|(_, path)| path.canonicalize().ok());
    let is_data = |file: &PathBuf| {
        file.is_file()
            && !code_files::is_code(file)
            && !code_files::is_of_platform(file)
            && !code_files::is_installed_source(file)
    };
    opened.filter(is_beside).filter(is_data).collect()
}

/// The checksum of the build id that the linker has put at the start of a program, or else that of the whole program.
fn identity_of_build(program: &Path) -> Option<u32> {
    /// The type NT_GNU_BUILD_ID and the owner of an ELF note. The length of the id comes before them, and the id after them.
    const NOTE: &[u8] = b"\x03\0\0\0GNU\0";
    const NOTES_BYTES_MAX: u64 = 4096;
    let mut start = Vec::new();
    File::open(program).ok()?.take(NOTES_BYTES_MAX).read_to_end(&mut start).ok()?;
    let id = start.windows(NOTE.len()).position(|bytes| bytes == NOTE).and_then(|at| {
        let length = usize::from(*start.get(at.checked_sub(4)?)?);
        start[at + NOTE.len()..].get(..length).filter(|id| !id.is_empty())
    });
    id.map(crc32fast::hash).or_else(|| checksum(program).ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bundled_node_is_the_program_itself() {
        let text = "version: 1\nname: s\nsystem: { use: raftkv }\nsteps: [kill: n1]\n";
        let system = suite::read("s.yaml", text.as_bytes(), &[], &suite::registry()).unwrap().system;
        let of_program = |bytes: &[u8]| {
            let program = tempfile::NamedTempFile::new().unwrap();
            std::fs::write(&program, bytes).unwrap();
            Runner::new(program.path()).fingerprint(&system)
        };
        let built = of_program(b"\x04\0\0\0\x03\0\0\0GNU\0id-1 with symbols");
        assert_eq!(of_program(b"\x04\0\0\0\x03\0\0\0GNU\0id-1 stripped"), built);
        assert_ne!(of_program(b"\x04\0\0\0\x03\0\0\0GNU\0id-2 with symbols"), built);
        assert_ne!(of_program(b"one without an id"), of_program(b"another without an id"));
    }
}
