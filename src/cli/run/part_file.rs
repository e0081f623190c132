//! `run-I-of-N.json`: what one part of a `run` was asked to do, and how it ended.
//!
//! Invariant: the file is on disk as unfinished before a suite is read, so a part that is killed or cannot start never leaves an
//! older pass behind.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use judge::{Judged, Omission};
use parking_lot::{Mutex, MutexGuard};
use report::gate::GateReport;
use report::kept::KeptTally;
use report::terminal;
use runs::StoreMatch;
use runs::part::Part;
use runs::part::merge::{self, PartResult};
use serde::{Deserialize, Serialize};
use util::exit::{Exit, Failure};
use util::{files, shell};

use super::{Args, Outcome};
use crate::interrupt::runner;
use gate::LoadedSuite;

const FORMAT: u32 = 1;
const COMMAND: &str = "run";

#[derive(Serialize, Deserialize)]
pub(in crate::cli) struct RunPart {
    #[serde(skip)]
    file: PathBuf,
    format: u32,
    release: String,
    part: Part,
    /// The suites of all parts, in the order in which they are dealt out. It is empty until they have been read.
    suites: Vec<SuiteId>,
    /// The options that change what is run.
    options: BTreeMap<String, String>,
    /// The store of each suite that this host could run, by the position of the suite.
    stores: BTreeMap<usize, StoreId>,
    /// `None` until the part has finished.
    exit: Option<Exit>,
    pub(super) runs: Vec<Judged>,
    pub(super) not_run: Vec<Omission>,
    #[serde(default, skip_serializing_if = "KeptTally::is_empty")]
    pub(in crate::cli) kept_suites: KeptTally,
    #[serde(default, skip_serializing_if = "GateReport::is_empty")]
    pub(in crate::cli) gate: GateReport,
}

#[derive(PartialEq, Serialize, Deserialize)]
struct SuiteId {
    title: String,
    checksum: u32,
}

#[derive(Serialize, Deserialize)]
struct StoreId {
    name: String,
    version: String,
    fingerprint: String,
}

impl RunPart {
    pub(in crate::cli) fn has_name(file: &Path) -> bool {
        merge::is_result_of(COMMAND, file)
    }

    /// Reads the file. Run directories that lie beside it get the paths that they have on this machine.
    pub(in crate::cli) fn read(file: &Path) -> Result<Self, Failure> {
        let mut stored: Self = merge::read(file, "the result of `run --part`", FORMAT)?;
        stored.file = file.to_owned();
        for run in &mut stored.runs {
            let folder = file.parent().unwrap_or(file);
            let here = folder.join(&run.suite).join(run.directory.file_name().unwrap_or_default());
            if here.is_dir() {
                run.directory = here;
            }
        }
        Ok(stored)
    }

    /// The part's own exit code, if none of its runs or skipped suites has that code.
    pub(super) fn unexplained_failure(&self) -> Option<Omission> {
        let exit = self.exit.filter(|exit| *exit != Exit::AsExpected)?;
        let mut explained = self
            .runs
            .iter()
            .map(|run| run.exit)
            .chain(self.not_run.iter().map(|skipped| skipped.reason.exit()));
        let why = merge::failed_part(self, exit);
        (!explained.any(|code| code == exit)).then(|| Omission::failed("parts", Failure::new(exit, why)))
    }

    fn write(&self) -> Result<(), Failure> {
        let text = serde_json::to_string_pretty(self).map_err(Failure::harness)? + "\n";
        files::replace(&self.file, text.as_bytes())
            .map_err(|error| Failure::harness(format!("the result of this part was not written: {error}")))
    }

    /// The stores of the suites that both hosts could run.
    fn pairs_of_stores<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = (&'a StoreId, &'a StoreId)> {
        self.stores.iter().filter_map(|(position, own)| Some((own, other.stores.get(position)?)))
    }

    fn other_command(&self, other: &Self) -> Option<String> {
        if self.suites.is_empty() || other.suites.is_empty() {
            return None;
        }
        if self.suites != other.suites {
            let lacks = |own: &'_ Self, other: &Self| {
                own.suites.iter().find(|suite| !other.suites.contains(suite)).map(|suite| suite.title.clone())
            };
            return Some(match lacks(self, other).or_else(|| lacks(other, self)) {
                Some(title) => format!("the suite {title} is missing from one of them, or differs"),
                None => "its suites are in another order".to_owned(),
            });
        }
        let mut names = self.options.keys().chain(other.options.keys());
        let name = names.find(|name| self.options.get(*name) != other.options.get(*name))?;
        Some(format!("they differ in {name}"))
    }
}

impl PartResult for RunPart {
    fn file(&self) -> &Path {
        &self.file
    }

    fn part(&self) -> Part {
        self.part
    }

    fn is_finished(&self) -> bool {
        self.exit.is_some()
    }

    fn difference(&self, other: &Self) -> Option<String> {
        let other_store = |(own, others): (&StoreId, &StoreId)| {
            if own.name != others.name || own.version != others.version {
                Some(format!(
                    "it tested {} ({}), not {} ({})",
                    own.name, own.version, others.name, others.version
                ))
            } else if StoreMatch::of(&own.fingerprint, &others.fingerprint) == StoreMatch::Different {
                Some(format!(
                    "the file, the settings or the programs of {} differ. Give all parts one build",
                    own.name
                ))
            } else {
                None
            }
        };
        self.other_command(other).or_else(|| self.pairs_of_stores(other).find_map(other_store))
    }

    fn may_be_other_build(&self, other: &Self) -> bool {
        self.pairs_of_stores(other)
            .any(|(own, others)| StoreMatch::of(&own.fingerprint, &others.fingerprint) == StoreMatch::Unknown)
    }
}

/// The file of the part that this command runs.
pub(super) struct PartFile {
    result: Mutex<RunPart>,
    /// The result that this one has replaced.
    earlier: Option<RunPart>,
}

impl PartFile {
    pub(super) fn begin(args: &Args, part: Part) -> Result<Self, Failure> {
        let result = RunPart {
            file: args.out.join(part.file_stem(COMMAND) + ".json"),
            format: FORMAT,
            release: env!("CARGO_PKG_VERSION").to_owned(),
            part,
            suites: Vec::new(),
            options: options(args),
            stores: BTreeMap::new(),
            exit: None,
            runs: Vec::new(),
            not_run: Vec::new(),
            kept_suites: KeptTally::default(),
            gate: GateReport::default(),
        };
        let earlier = RunPart::read(&result.file).ok();
        util::output_folder::create(&args.out)
            .map_err(|error| Failure::harness(format!("{error}; choose another place with --out DIR")))?;
        // On a full disk, the earlier result can still be removed.
        result.write().inspect_err(|_| drop(fs::remove_file(&result.file)))?;
        Ok(Self { result: Mutex::new(result), earlier })
    }

    /// Records the suites of all parts.
    pub(super) fn set_suites(&self, loaded: &[LoadedSuite]) {
        let mut result = self.result();
        result.suites = loaded.iter().map(suite_id).collect();
        if self.earlier.as_ref().is_some_and(|earlier| earlier.other_command(&result).is_some()) {
            terminal::note(&format!(
                "warning: {} was the result of another command, and is replaced. To merge both, give each its own --out",
                result.file.display()
            ));
        }
    }

    /// Records the stores of these suites, each of which comes with its store's version.
    pub(super) fn set_stores(&self, ready: &[(LoadedSuite, String)]) {
        let mut result = self.result();
        for (loaded, version) in ready {
            let system = &loaded.suite.system;
            let id = suite_id(loaded);
            let Some(position) = result.suites.iter().position(|suite| *suite == id) else { continue };
            let name = system.described.as_ref().map_or(&system.system, |store| &store.name).clone();
            let store = StoreId { name, version: version.clone(), fingerprint: runner().fingerprint(system) };
            result.stores.insert(position, store);
        }
    }

    /// Saves the first violation at once, so that it reaches the merge even if this part is killed later.
    pub(super) fn keep_violation(&self, judged: &Judged) {
        let mut result = self.result();
        if judged.exit == Exit::Differs && result.runs.is_empty() {
            result.runs.push(judged.clone());
            // `finish` writes the file again, and reports a failure.
            let _ = result.write();
        }
    }

    pub(super) fn finish(&self, outcome: &Outcome, exit: Exit) -> Result<(), Failure> {
        let mut result = self.result();
        result.runs = outcome.judged.clone();
        result.kept_suites = outcome.kept.clone();
        result.gate = outcome.gate.clone();
        result.not_run = outcome.not_run.clone();
        if !crate::interrupt::interrupted() {
            result.exit = Some(exit);
        }
        result.write()
    }

    fn result(&self) -> MutexGuard<'_, RunPart> {
        self.result.lock()
    }
}

fn suite_id(loaded: &LoadedSuite) -> SuiteId {
    SuiteId { title: loaded.suite.title(), checksum: crc32fast::hash(loaded.text.as_bytes()) }
}

fn options(args: &Args) -> BTreeMap<String, String> {
    let command: Vec<String> = args.command.iter().map(shell::quote).collect();
    let options = [
        ("--runs", Some(args.runs.to_string())),
        ("--seed", args.seed.map(|seed| seed.to_string())),
        ("--for", args.duration_ns.map(units::duration_text)),
        ("--clients", args.clients.map(|clients| clients.to_string())),
        ("--workload", args.workload.clone()),
        ("--nodes", args.nodes.map(|nodes| nodes.to_string())),
        ("--set", Some(args.set.join(" "))),
        ("--net", args.net.map(|net| format!("{net:?}").to_lowercase())),
        ("--speed", args.speed.map(|speed| speed.to_string())),
        ("the command after --", Some(command.join(" "))),
    ];
    let given = options.into_iter().filter_map(|(name, value)| Some((name.to_owned(), value?)));
    given.filter(|(_, value)| !value.is_empty()).collect()
}
