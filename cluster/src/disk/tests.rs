//! Compares disks with a simple reference model that remembers every state that a file and the names ever had.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::time::UNIX_EPOCH;

use proptest::prelude::*;
use rand::SeedableRng;
use rand_chacha::ChaCha12Rng;

use super::content::{ALL_PAGES, File, PAGE, SECTOR};
use super::names::Metadata;
use super::store::{DiskStore, Existing, FileCreator, InodeKind, ROOT, SyncKind};
use super::*;

const MAKER: FileCreator = FileCreator { owner: (0, 0), now: UNIX_EPOCH };
const NAMES: [&str; 4] = ["a", "b", "c", "d"];
/// No file of these tests grows beyond it.
const SIZE_MAX: usize = 3 * PAGE as usize;

/// A directory (the root or the one in it) and a name.
type Name = (bool, usize);

#[derive(Clone, Debug)]
enum Step {
    Create(Name),
    Write(Name, usize, usize, u8),
    Truncate(Name, usize),
    Clear(Name, usize, usize),
    Sync(Name, bool),
    SyncDirectory(bool),
    Unlink(Name),
    Rename(Name, Name),
    Exchange(Name, Name),
    Link(Name, Name),
}

fn step() -> impl Strategy<Value = Step> {
    let name = || (any::<bool>(), 0..NAMES.len());
    let at = 0..SIZE_MAX - 6000;
    prop_oneof![
        4 => name().prop_map(Step::Create),
        8 => (name(), at.clone(), 1..6000_usize, any::<u8>()).prop_map(|(n, a, l, b)| Step::Write(n, a, l, b)),
        2 => (name(), 0..SIZE_MAX).prop_map(|(n, size)| Step::Truncate(n, size)),
        1 => (name(), at, 1..6000_usize).prop_map(|(n, a, l)| Step::Clear(n, a, l)),
        3 => (name(), any::<bool>()).prop_map(|(n, data)| Step::Sync(n, data)),
        1 => any::<bool>().prop_map(Step::SyncDirectory),
        2 => name().prop_map(Step::Unlink),
        3 => (name(), name()).prop_map(|(from, to)| Step::Rename(from, to)),
        1 => (name(), name()).prop_map(|(from, to)| Step::Exchange(from, to)),
        1 => (name(), name()).prop_map(|(from, to)| Step::Link(from, to)),
    ]
}

type Names = BTreeMap<Name, u64>;

/// The model remembers every content of a file since its last sync, the durable one first. It also remembers all states of the
/// names since they were last durable.
struct Reference {
    store: DiskStore,
    directory: u64,
    files: BTreeMap<u64, Vec<Vec<u8>>>,
    /// The durable content of each file, with every length that the file was given since.
    journal: BTreeMap<u64, Vec<u8>>,
    names: Vec<Names>,
    /// Files whose names have never been durable.
    fresh: Vec<u64>,
    /// Files that were changed in any way since the last commit, and those with writes since their last sync.
    changed: BTreeSet<u64>,
    written: BTreeSet<u64>,
}

impl Reference {
    fn new() -> Self {
        let mut store = DiskStore::new(Metadata::Journal, 1 << 30, MAKER);
        let directory =
            store.make(ROOT, OsStr::new("directory"), InodeKind::Directory, 0o755, MAKER).unwrap();
        store.sync_directory(ROOT);
        let files = BTreeMap::new();
        let journal = BTreeMap::new();
        Self {
            store,
            directory,
            files,
            journal,
            names: vec![Names::new()],
            fresh: Vec::new(),
            changed: BTreeSet::new(),
            written: BTreeSet::new(),
        }
    }

    fn place(&self, name: Name) -> (u64, &'static OsStr) {
        (if name.0 { self.directory } else { ROOT }, OsStr::new(NAMES[name.1]))
    }

    fn find(&self, name: Name) -> Option<u64> {
        self.names.last().and_then(|names| names.get(&name)).copied()
    }

    fn rename(&mut self, act: impl FnOnce(&mut Names)) {
        let mut names = self.names.last().unwrap().clone();
        act(&mut names);
        self.names.push(names);
    }

    fn content(&self, file: u64) -> Vec<u8> {
        self.files[&file].last().unwrap().clone()
    }

    fn commit(&mut self) {
        self.names = self.names.split_off(self.names.len() - 1);
        self.fresh.clear();
        self.changed.clear();
        for (file, states) in self.files.iter_mut().filter(|(_, states)| states.len() > 1) {
            // Data that was truncated in between never comes back.
            *states = vec![self.journal[file].clone(), states.pop().unwrap()];
        }
    }

    fn note_change(&mut self, step: &Step) {
        let files = match *step {
            Step::Write(name, ..) | Step::Clear(name, ..) => {
                self.written.extend(self.find(name));
                [self.find(name), None]
            }
            Step::Truncate(name, _) | Step::Unlink(name) => [self.find(name), None],
            Step::Link(from, to) if self.find(to).is_none() => [self.find(from), None],
            Step::Rename(from, to) if self.find(from).is_some() && self.find(from) != self.find(to) => {
                [self.find(from), self.find(to)]
            }
            Step::Exchange(from, to) if self.find(from).is_some() && self.find(to).is_some() => {
                [self.find(from), self.find(to)]
            }
            _ => [None, None],
        };
        self.changed.extend(files.into_iter().flatten());
    }

    #[expect(clippy::too_many_lines, reason = "one arm for each case")]
    fn play(&mut self, step: &Step) {
        self.note_change(step);
        match *step {
            Step::Create(name) => {
                let (directory, text) = self.place(name);
                let kind = InodeKind::File(File::default());
                let made = self.store.make(directory, text, kind, 0o644, MAKER);
                assert_eq!(made.is_ok(), self.find(name).is_none());
                if let Ok(file) = made {
                    self.files.insert(file, vec![Vec::new()]);
                    self.journal.insert(file, Vec::new());
                    self.fresh.push(file);
                    self.rename(|names| {
                        let _ = names.insert(name, file);
                    });
                }
            }
            Step::Write(name, at, length, byte) => {
                let Some(file) = self.find(name) else { return };
                let data: Vec<u8> = (0..length).map(|index| byte.wrapping_add((index / 97) as u8)).collect();
                self.store.write(file, at as u64, &data, UNIX_EPOCH).unwrap();
                let mut content = self.content(file);
                content.resize(content.len().max(at + length), 0);
                content[at..at + length].copy_from_slice(&data);
                self.files.get_mut(&file).unwrap().push(content);
            }
            Step::Truncate(name, size) => {
                let Some(file) = self.find(name) else { return };
                self.store.truncate(file, size as u64, UNIX_EPOCH).unwrap();
                let mut content = self.content(file);
                if size != content.len() {
                    self.journal.get_mut(&file).unwrap().resize(size, 0);
                }
                content.resize(size, 0);
                self.files.get_mut(&file).unwrap().push(content);
            }
            Step::Clear(name, at, length) => {
                let Some(file) = self.find(name) else { return };
                let mode = libc::FALLOC_FL_PUNCH_HOLE | libc::FALLOC_FL_KEEP_SIZE;
                self.store.allocate(file, mode, (at as u64, length as u64), UNIX_EPOCH).unwrap();
                let mut content = self.content(file);
                let end = (at + length).min(content.len());
                content[at.min(end)..end].fill(0);
                self.files.get_mut(&file).unwrap().push(content);
            }
            Step::Sync(name, data_only) => {
                let Some(file) = self.find(name) else { return };
                let kind = if data_only { SyncKind::Data } else { SyncKind::Full };
                let states = &self.files[&file];
                let resized = states.iter().any(|state| state.len() != states[0].len());
                self.store.sync(file, kind).unwrap();
                // A length that changed and came back may or may not take the names along; either is allowed.
                let back = resized && states.last().unwrap().len() == states[0].len();
                let content = self.content(file);
                self.journal.insert(file, content.clone());
                self.files.insert(file, vec![content]);
                // The same holds for writes before the last commit: they may have left no page to write back.
                let was_written = self.written.remove(&file) && !self.changed.contains(&file);
                let is_changed = !data_only && self.changed.contains(&file);
                if is_changed || (resized && !back) || self.fresh.contains(&file) {
                    self.commit();
                } else if back || was_written {
                    // Settle it for both sides.
                    self.store.sync_directory(ROOT);
                    self.commit();
                }
            }
            Step::SyncDirectory(inner) => {
                self.store.sync_directory(if inner { self.directory } else { ROOT });
                self.commit();
            }
            Step::Unlink(name) => {
                let (directory, text) = self.place(name);
                let done = self.store.unlink(directory, text, UNIX_EPOCH);
                assert_eq!(done.is_ok(), self.find(name).is_some());
                if done.is_ok() {
                    self.rename(|names| {
                        let _ = names.remove(&name);
                    });
                }
            }
            Step::Rename(from, to) => {
                let Some(file) = self.find(from) else { return };
                let places = (self.place(from), self.place(to));
                self.store.rename(places.0, places.1, Existing::Replace, UNIX_EPOCH).unwrap();
                if self.find(to) != Some(file) {
                    self.rename(|names| {
                        names.remove(&from);
                        names.insert(to, file);
                    });
                }
            }
            Step::Exchange(from, to) => {
                let (Some(one), Some(other)) = (self.find(from), self.find(to)) else { return };
                let places = (self.place(from), self.place(to));
                self.store.rename(places.0, places.1, Existing::Exchange, UNIX_EPOCH).unwrap();
                self.rename(|names| {
                    names.insert(from, other);
                    names.insert(to, one);
                });
            }
            Step::Link(from, to) => {
                let Some(file) = self.find(from) else { return };
                let (directory, text) = self.place(to);
                let done = self.store.link(file, directory, text, UNIX_EPOCH);
                assert_eq!(done.is_ok(), self.find(to).is_none());
                if done.is_ok() {
                    self.rename(|names| {
                        let _ = names.insert(to, file);
                    });
                }
            }
        }
        self.same_as_now();
    }

    fn names_of_store(&self) -> Names {
        let mut found = Names::new();
        for (inner, directory) in [(false, ROOT), (true, self.directory)] {
            for (name, file) in self.store.entries(directory) {
                if let Some(index) = NAMES.iter().position(|known| OsStr::new(known) == name) {
                    found.insert((inner, index), file);
                }
            }
        }
        found
    }

    fn read(&self, file: u64) -> Vec<u8> {
        self.store.read(file, 0, u64::MAX).unwrap()
    }

    fn same_as_now(&self) {
        assert_eq!(&self.names_of_store(), self.names.last().unwrap());
        for file in self.names.last().unwrap().values() {
            assert!(self.read(*file) == self.content(*file), "what is read differs from what was written");
        }
    }

    /// Checks what a power failure left against all that it may leave, and goes on from there.
    fn power_failure(&mut self, survival: Survival, seed: u64) {
        let (lost, _) = self.store.power_failure(survival, &mut ChaCha12Rng::seed_from_u64(seed));
        let names = self.names_of_store();
        match survival {
            Survival::Nothing => assert_eq!(names, self.names[0]),
            Survival::Some { .. } => assert!(self.names.contains(&names), "names that never were together"),
        }
        for file in names.values() {
            let content = self.read(*file);
            let states = &self.files[file];
            match survival {
                Survival::Nothing => assert!(content == states[0], "not what was durable"),
                Survival::Some { .. } => {
                    let journal = [self.journal[file].clone()];
                    allowed(&content, &[&states[..], &journal].concat());
                }
            }
            if states.len() == 1 {
                assert!(content == states[0], "a file that was durable has changed");
            }
        }
        if self.names.len() == 1 && self.files.values().all(|states| states.len() == 1) {
            assert_eq!(lost, Lost::default(), "nothing could be lost");
        }
        let contents: Vec<(u64, Vec<u8>)> = names.values().map(|file| (*file, self.read(*file))).collect();
        self.journal = contents.iter().cloned().collect();
        self.files = contents.into_iter().map(|(file, content)| (file, vec![content])).collect();
        self.names = vec![names];
        self.fresh.clear();
        self.changed.clear();
        self.written.clear();
    }
}

/// Whether every sector is one that the file had since it was durable, and the length a possible one.
fn allowed(content: &[u8], states: &[Vec<u8>]) {
    let longest = states.iter().map(Vec::len).max().unwrap_or(0);
    let shortest = states.iter().map(Vec::len).min().unwrap_or(0);
    assert!((shortest..=longest).contains(&content.len()), "a length of {} that never was", content.len());
    for (number, sector) in content.chunks(SECTOR).enumerate() {
        let at = number * SECTOR;
        let of = |state: &Vec<u8>| {
            let mut bytes = vec![0; SECTOR];
            let there = state.get(at..state.len().min(at + SECTOR)).unwrap_or_default();
            bytes[..there.len()].copy_from_slice(there);
            bytes
        };
        let mut padded = sector.to_vec();
        padded.resize(SECTOR, 0);
        // The end of the file may lie in the middle of a sector whose other bytes a longer state had.
        let equal = |state: &Vec<u8>| of(state)[..sector.len()] == *sector || of(state) == padded;
        assert!(states.iter().any(equal), "sector {number} holds what was never written there");
    }
}

proptest! {
    #![proptest_config(testkit::proptest_config(testkit::rounds(256)))]

    #[test]
    fn a_power_failure_leaves_what_it_may(
        parts in prop::collection::vec((prop::collection::vec(step(), 0..25), any::<bool>(), any::<u64>()), 1..4),
    ) {
        let mut reference = Reference::new();
        for (steps, all, seed) in parts {
            steps.iter().for_each(|step| reference.play(step));
            let some = Survival::Some { keep_ppm: 500_000, torn_ppm: 500_000 };
            reference.power_failure(if all { Survival::Nothing } else { some }, seed);
        }
    }

    #[test]
    fn a_power_failure_that_keeps_everything_loses_nothing(
        steps in prop::collection::vec(step(), 0..40), seed in any::<u64>(),
    ) {
        let mut reference = Reference::new();
        steps.iter().for_each(|step| reference.play(step));
        let all = Survival::Some { keep_ppm: 1_000_000, torn_ppm: 0 };
        let (_, losses) = reference.store.power_failure(all, &mut ChaCha12Rng::seed_from_u64(seed));
        prop_assert_eq!(losses, [""; 0]);
        reference.same_as_now();
    }

    #[test]
    fn after_failed_write_backs_a_sync_saves_what_the_device_has(
        steps in prop::collection::vec((0..7_u8, 0..SIZE_MAX as u64 - 6000, 1..6000_u64), 0..30), seed in any::<u64>(),
    ) {
        let (mut file, mut rng) = (File::default(), ChaCha12Rng::seed_from_u64(seed));
        let mut states = vec![Vec::new()];
        for (number, (kind, offset, length)) in (1..).zip(steps) {
            let pages = content::pages_of(offset, length);
            match kind {
                0 | 1 => file.write(offset, &vec![number; length as usize]),
                2 => file.truncate(offset),
                3 => file.clear(offset, length),
                4 => drop(file.fail_write_back(ALL_PAGES)),
                5 => file.write_back(pages),
                _ => file.evict(pages),
            }
            states.extend([file.now().read(0, u64::MAX), file.read_device(0, u64::MAX)]);
        }
        let mut unsynced = file.clone();
        unsynced.power_failure(Survival::Some { keep_ppm: 500_000, torn_ppm: 500_000 }, &mut rng, &mut Lost::default());
        allowed(&unsynced.now().read(0, u64::MAX), &states);
        file.sync();
        let on_device = file.read_device(0, u64::MAX);
        file.power_failure(Survival::Nothing, &mut rng, &mut Lost::default());
        prop_assert!(file.now().read(0, u64::MAX) == on_device);
    }

    #[test]
    fn an_orderly_end_loses_nothing(steps in prop::collection::vec(step(), 0..40), seed in any::<u64>()) {
        let mut reference = Reference::new();
        steps.iter().for_each(|step| reference.play(step));
        reference.store.unmounted();
        reference.store.sync_all();
        reference.same_as_now();
        let (lost, _) = reference.store.power_failure(Survival::Nothing, &mut ChaCha12Rng::seed_from_u64(seed));
        prop_assert_eq!(lost, Lost::default());
        reference.same_as_now();
    }
}

fn make(store: &mut DiskStore, directory: u64, name: &str) -> u64 {
    store.make(directory, OsStr::new(name), InodeKind::File(File::default()), 0o644, MAKER).unwrap()
}

fn names(store: &DiskStore, directory: u64) -> Vec<String> {
    store.entries(directory).into_iter().map(|(name, _)| name.into_string().unwrap()).collect()
}

fn fail(store: &mut DiskStore) -> Lost {
    store.power_failure(Survival::Nothing, &mut ChaCha12Rng::seed_from_u64(1)).0
}

#[test]
fn a_power_failure_names_its_losses() {
    let mut store = DiskStore::new(Metadata::Journal, 1 << 20, MAKER);
    let folder = store.make(ROOT, OsStr::new("wal"), InodeKind::Directory, 0o755, MAKER).unwrap();
    let [log, _, fixed, cut, same] =
        ["log", "db.tmp", "fixed", "cut", "same"].map(|name| make(&mut store, folder, name));
    let empty = make(&mut store, ROOT, "meta");
    for file in [log, fixed, cut, same] {
        store.write(file, 0, &[1; 5000], UNIX_EPOCH).unwrap();
        store.sync(file, SyncKind::Full).unwrap();
    }
    store.write(log, 5000, &[2; 100], UNIX_EPOCH).unwrap();
    store.write(fixed, 4090, &[2; 10], UNIX_EPOCH).unwrap();
    store.truncate(cut, 10, UNIX_EPOCH).unwrap();
    store.write(same, 0, &[1; 10], UNIX_EPOCH).unwrap();
    store.write(empty, 0, b"abc", UNIX_EPOCH).unwrap();
    let from = (folder, OsStr::new("db.tmp"));
    let to = (ROOT, OsStr::new("db"));
    store.rename(from, to, Existing::Replace, UNIX_EPOCH).unwrap();
    let (_, losses) = store.power_failure(Survival::Nothing, &mut ChaCha12Rng::seed_from_u64(1));
    assert_eq!(
        losses,
        [
            "rename wal/db.tmp -> db",
            "bytes 5000..5100 of wal/log, which ends at 5000",
            "bytes 4090..4100 of wal/fixed",
            "the cut of wal/cut from 5000 to 10 bytes",
            "all 3 bytes of meta"
        ]
    );
}

#[test]
fn strictly_a_name_needs_a_sync_of_its_directory() {
    let mut store = DiskStore::new(Metadata::Strict, 1 << 20, MAKER);
    let kept = make(&mut store, ROOT, "kept");
    let gone = make(&mut store, ROOT, "early");
    store.write(kept, 0, b"x", UNIX_EPOCH).unwrap();
    store.sync(kept, SyncKind::Full).unwrap();
    store.sync_directory(ROOT);
    let late = make(&mut store, ROOT, "late");
    store.sync(late, SyncKind::Full).unwrap();
    store.unlink(ROOT, OsStr::new("early"), UNIX_EPOCH).unwrap();
    let lost = fail(&mut store);
    assert_eq!(names(&store, ROOT), ["early", "kept"]);
    assert_eq!((lost.names, lost.pages), (2, 0));
    assert_eq!(store.read(kept, 0, 9).unwrap(), b"x");
    assert_eq!(store.read(gone, 0, 9).unwrap(), b"");
}

#[test]
fn a_rename_survives_whole_and_with_what_it_builds_on() {
    let mut store = DiskStore::new(Metadata::Strict, 1 << 20, MAKER);
    let inner = store.make(ROOT, OsStr::new("inner"), InodeKind::Directory, 0o755, MAKER).unwrap();
    store.sync_directory(ROOT);
    make(&mut store, ROOT, "a");
    store.rename((ROOT, OsStr::new("a")), (inner, OsStr::new("b")), Existing::Replace, UNIX_EPOCH).unwrap();
    make(&mut store, ROOT, "other");
    // The new name is durable; so the old one must not come back when the root is synced later, and is not lost before.
    store.sync_directory(inner);
    fail(&mut store);
    assert_eq!((names(&store, ROOT), names(&store, inner)), (vec!["inner".to_owned()], vec!["b".to_owned()]));
}

#[test]
fn a_sync_that_failed_is_not_made_up_for_by_the_next() {
    let mut store = DiskStore::new(Metadata::Journal, 1 << 20, MAKER);
    let file = make(&mut store, ROOT, "log");
    store.write(file, 0, b"first", UNIX_EPOCH).unwrap();
    store.sync(file, SyncKind::Full).unwrap();
    store.write(file, 0, b"other", UNIX_EPOCH).unwrap();
    store.sync_failed(file);
    store.sync(file, SyncKind::Full).unwrap();
    assert_eq!(store.read(file, 0, 9).unwrap(), b"other", "the cache still has it");
    fail(&mut store);
    assert_eq!(store.read(file, 0, 9).unwrap(), b"first");
}

#[test]
fn a_sync_of_another_file_takes_lengths_along_and_nothing_that_was_written() {
    for (model, left) in [(Metadata::Journal, &b"fi\0\0"[..]), (Metadata::Strict, b"first")] {
        let mut store = DiskStore::new(model, 1 << 20, MAKER);
        let file = make(&mut store, ROOT, "log");
        let other = make(&mut store, ROOT, "other");
        store.write(file, 0, b"first", UNIX_EPOCH).unwrap();
        store.sync(file, SyncKind::Full).unwrap();
        store.sync_directory(ROOT);
        store.truncate(file, 2, UNIX_EPOCH).unwrap();
        store.truncate(file, 4, UNIX_EPOCH).unwrap();
        store.write(file, 1, b"other", UNIX_EPOCH).unwrap();
        store.write(other, 0, b"x", UNIX_EPOCH).unwrap();
        store.sync(other, SyncKind::Full).unwrap();
        assert_eq!(store.read(file, 0, 9).unwrap(), b"fother");
        fail(&mut store);
        assert_eq!(store.read(file, 0, 9).unwrap(), left, "{model:?}");
    }
}

#[test]
fn only_the_fsync_of_a_changed_file_makes_names_durable() {
    type Change = fn(&mut DiskStore, u64);
    let changes: [(Change, bool); 5] = [
        (|_, _| {}, false),
        (|store, file| store.write(file, 0, b"y", UNIX_EPOCH).unwrap(), true),
        (|store, file| store.change_inode(file, |inode| inode.mode = 0o600).unwrap(), true),
        (|store, file| store.link(file, ROOT, OsStr::new("second"), UNIX_EPOCH).unwrap(), true),
        (
            |store, _| {
                let from = (ROOT, OsStr::new("log"));
                let to = (ROOT, OsStr::new("moved"));
                store.rename(from, to, Existing::Replace, UNIX_EPOCH).unwrap();
            },
            true,
        ),
    ];
    for (position, (change, is_durable)) in changes.into_iter().enumerate() {
        let mut store = DiskStore::new(Metadata::Journal, 1 << 20, MAKER);
        let file = make(&mut store, ROOT, "log");
        store.write(file, 0, b"x", UNIX_EPOCH).unwrap();
        store.sync(file, SyncKind::Full).unwrap();
        make(&mut store, ROOT, "new");
        change(&mut store, file);
        store.sync(file, SyncKind::Full).unwrap();
        fail(&mut store);
        assert_eq!(store.lookup(ROOT, OsStr::new("new")).is_ok(), is_durable, "change {position}");
    }
}

#[test]
fn an_unnamed_file_survives_only_with_a_durable_link() {
    let mut store = DiskStore::new(Metadata::Journal, 1 << 20, MAKER);
    let [kept, late, unlinked] = [(); 3].map(|()| store.make_unnamed(0o600, MAKER));
    for file in [kept, late, unlinked] {
        store.reference(file);
    }
    for file in [kept, late, unlinked] {
        store.write(file, 0, b"x", UNIX_EPOCH).unwrap();
        store.sync(file, SyncKind::Full).unwrap();
    }
    store.link(kept, ROOT, OsStr::new("kept"), UNIX_EPOCH).unwrap();
    store.sync(kept, SyncKind::Full).unwrap();
    store.link(late, ROOT, OsStr::new("late"), UNIX_EPOCH).unwrap();
    fail(&mut store);
    assert_eq!(names(&store, ROOT), ["kept"]);
    assert_eq!(store.read(kept, 0, 9).unwrap(), b"x");
    assert_eq!(store.space().1, PAGE);
}

#[test]
fn room_is_counted_and_comes_back() {
    let mut store = DiskStore::new(Metadata::Journal, 4 * PAGE, MAKER);
    let file = make(&mut store, ROOT, "a");
    store.allocate(file, 0, (0, 3 * PAGE), UNIX_EPOCH).unwrap();
    let other = make(&mut store, ROOT, "b");
    store.write(other, 0, b"x", UNIX_EPOCH).unwrap();
    assert_eq!(store.write(other, PAGE, b"x", UNIX_EPOCH), Err(nix::errno::Errno::ENOSPC));
    store.write(file, 0, &[1; 3 * PAGE as usize], UNIX_EPOCH).unwrap();
    assert_eq!(store.space(), (4 * PAGE, 4 * PAGE));
    store.unlink(ROOT, OsStr::new("a"), UNIX_EPOCH).unwrap();
    // A file without a name that nobody has open goes with the next commit.
    store.sync_directory(ROOT);
    assert_eq!(store.space(), (4 * PAGE, PAGE));
    store.write(other, PAGE, b"x", UNIX_EPOCH).unwrap();
}

#[test]
fn a_removed_file_gives_its_room_before_a_write_is_refused() {
    let mut store = DiskStore::new(Metadata::Journal, PAGE, MAKER);
    for _ in 0..2 {
        let file = make(&mut store, ROOT, "scratch");
        store.write(file, 0, b"x", UNIX_EPOCH).unwrap();
        store.unlink(ROOT, OsStr::new("scratch"), UNIX_EPOCH).unwrap();
    }
    assert_eq!(store.space(), (PAGE, PAGE));
}

#[test]
fn files_that_are_open_outlive_their_names() {
    let mut store = DiskStore::new(Metadata::Journal, 1 << 20, MAKER);
    let file = make(&mut store, ROOT, "a");
    store.reference(file);
    store.unlink(ROOT, OsStr::new("a"), UNIX_EPOCH).unwrap();
    store.sync_directory(ROOT);
    store.write(file, 0, b"x", UNIX_EPOCH).unwrap();
    assert_eq!(store.read(file, 0, 1).unwrap(), b"x");
    store.forget(file, 1);
    assert!(store.read(file, 0, 1).is_err());
}
