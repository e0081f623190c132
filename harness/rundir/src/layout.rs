//! The directory of one run: which file holds what, and the order in which they come into being.
//!
//! Invariant: everything that judgement needs is in here, so that `raftcheck check DIR` gives the same verdict as the
//! run did. Files that grow during the run are JSON lines, so that a run cut off at any byte is still readable.
//!
//! Between releases: `plan.json` and `run.json` name their formats, and `env.json` the release that wrote them, in every
//! release. If either format is newer, the directory is not opened, so nothing in it is judged in part or written over.

use std::fs::{self, File, TryLockError};
use std::io;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use nemesis::ledger::{self, LedgerEntry};
use raftkv::versions::{RELEASE, is_later};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize, Serializer};
pub use util::files::named;
use util::{files, output_folder, shell};

use crate::older_releases::{self, record::Format1};
use crate::plan::Plan;
use crate::{
    ExitRecord, FaultLine, FaultSpan, Limitation, RunRecord, Started, StepRecord, TrafficSample,
    UnreachedData,
};

/// The file of the [`Plan`]. A directory that has it is a run directory.
pub const PLAN: &str = "plan.json";
const RECORD: &str = "run.json";
const STARTED: &str = "started.json";

/// The log of the recording process itself. It is locked as long as that process lives.
const LOG: &str = "harness.log";

/// The version of the run directory's layout and of all files in it that have no number of their own. A newer one is refused.
pub const FORMAT: u32 = 1;

/// The format of `run.json`. A release that reads only format 1 would miss the limitations, and so accuse a store of them.
pub(crate) const RECORD_FORMAT: u32 = 2;

/// A run directory that exists.
#[derive(Clone, Debug)]
pub struct RunDir {
    path: PathBuf,
}

impl RunDir {
    /// Creates `<out>/<suite>/<utc>-s<seed>/` and points `<out>/<suite>/latest` at it.
    pub fn create(out: &Path, suite: &str, seed: u64) -> io::Result<Self> {
        Self::create_aside(out, suite, seed).inspect(|dir| make_latest(&dir.path))
    }

    /// Like [`Self::create`], for a run that must not move `latest`.
    pub fn create_aside(out: &Path, suite: &str, seed: u64) -> io::Result<Self> {
        output_folder::create(out)?;
        let parent = out.join(suite);
        let stamp = chrono::DateTime::<chrono::Utc>::from(std::time::SystemTime::now())
            .format("%Y%m%dT%H%M%SZ")
            .to_string();
        let base = format!("{stamp}-s{seed}");
        for attempt in 0..1000 {
            let name = if attempt == 0 { base.clone() } else { format!("{base}.{attempt}") };
            let path = parent.join(&name);
            fs::create_dir_all(&parent).map_err(|error| named(&parent, error))?;
            match fs::create_dir(&path) {
                Ok(()) => return Ok(Self { path: path.canonicalize()? }),
                // Another command has taken the name, or has removed the empty folder after its own last run.
                Err(error)
                    if matches!(error.kind(), io::ErrorKind::AlreadyExists | io::ErrorKind::NotFound) => {}
                Err(error) => return Err(named(&path, error)),
            }
        }
        Err(io::Error::other(format!("no free run directory name beside {}", parent.join(base).display())))
    }

    /// Opens a run directory that exists.
    pub fn open(path: &Path) -> io::Result<Self> {
        let path = path.canonicalize()?;
        if !path.join(PLAN).is_file() {
            return Err(io::Error::new(
                io::ErrorKind::InvalidInput,
                format!("{} is not a run directory: it has no {PLAN}", path.display()),
            ));
        }
        let this = Self { path };
        this.check_format()?;
        Ok(this)
    }

    /// Whether this release can read it.
    fn check_format(&self) -> io::Result<()> {
        /// The fields that every release finds in these files, even if newer releases add others.
        #[derive(Deserialize)]
        struct Head {
            format: u32,
        }
        for (name, newest) in [(PLAN, FORMAT), (RECORD, RECORD_FORMAT)] {
            // If the file cannot be read at all, its reader reports that.
            let Ok(Head { format }) = parse_file(&self.file(name)) else { continue };
            if format > newest {
                let release = self.release().unwrap_or_else(|| "a newer release".to_owned());
                return Err(io::Error::new(
                    io::ErrorKind::Unsupported,
                    format!(
                        "{name} has format {format}, and this release, raftcheck {RELEASE}, reads up to format {newest}. The \
                         recording was not changed: judge it with the release that wrote it, {release}, or a later one"
                    ),
                ));
            }
        }
        Ok(())
    }

    /// The release that has recorded the run, if that is known: "raftcheck 0.1.0".
    fn release(&self) -> Option<String> {
        let environment: serde_json::Value = parse_file(&self.file("env.json")).ok()?;
        Some(format!("raftcheck {}", environment.get("raftcheck")?.as_str()?))
    }

    /// A remark if a later release has recorded the run: not all of it may be known here.
    pub fn later_release(&self) -> Option<String> {
        let release = self.release()?;
        is_later(release.strip_prefix("raftcheck ")?, RELEASE).then(|| {
            format!("{release} has recorded this run, and this is raftcheck {RELEASE}, which may not know all of it")
        })
    }

    /// Makes the log of the recording process, and locks it. The lock belongs to the open file: the kernel releases it with the last
    /// process that has the file open, however that process exits.
    pub fn start_log(&self) -> io::Result<File> {
        let path = self.file(LOG);
        let log = File::create(&path).map_err(|error| named(&path, error))?;
        // Some file systems know no locks. A run is worth more there than the notice that it goes on.
        if let Err(error) = log.lock() {
            tracing::warn!("{}: it cannot be locked: {error}", path.display());
        }
        Ok(log)
    }

    /// Whether the run is still being recorded.
    pub fn is_going_on(&self) -> bool {
        let log = File::open(self.file(LOG));
        log.is_ok_and(|log| matches!(log.try_lock_shared(), Err(TryLockError::WouldBlock)))
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    pub fn file(&self, name: &str) -> PathBuf {
        self.path.join(name)
    }

    /// The directories of the nodes, by node name, sorted.
    pub fn node_dirs(&self) -> io::Result<Vec<(String, PathBuf)>> {
        let mut dirs = Vec::new();
        let nodes = match fs::read_dir(self.path.join("nodes")) {
            Ok(nodes) => nodes,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(dirs),
            Err(error) => return Err(error),
        };
        for entry in nodes {
            let entry = entry?;
            dirs.push((entry.file_name().to_string_lossy().into_owned(), entry.path()));
        }
        dirs.sort();
        Ok(dirs)
    }

    pub fn plan(&self) -> io::Result<Plan> {
        Ok(older_releases::convert_plan(self.read_json(PLAN)?, || self.release()))
    }

    pub fn write_plan(&self, plan: &Plan) -> io::Result<()> {
        self.write_json(PLAN, plan)
    }

    /// Fails with `NotFound` if the recording process has not reached the end of the run.
    pub fn record(&self) -> io::Result<RunRecord> {
        let record: RunRecord = self.read_json(RECORD)?;
        if record.format > 1 {
            return Ok(record);
        }
        Ok(self.read_json::<Format1>(RECORD)?.convert(record, &self.fault_lines()))
    }

    pub fn write_record(&self, record: &RunRecord) -> io::Result<()> {
        /// The record with the lists that scripts read. Both follow from its other fields, so raftcheck never reads them back.
        #[derive(Serialize)]
        struct Stored<'r> {
            #[serde(flatten)]
            record: &'r RunRecord,
            unexpected_exits: Vec<&'r ExitRecord>,
            #[serde(skip_serializing_if = "Vec::is_empty")]
            unreached_data: Vec<&'r UnreachedData>,
        }
        let unexpected_exits = record.unexpected_exits().collect();
        let unreached_data = record.limitations.iter().filter_map(Limitation::unreached_data).collect();
        self.write_json(RECORD, &Stored { record, unexpected_exits, unreached_data })
    }

    pub fn started(&self) -> io::Result<Started> {
        self.read_json(STARTED)
    }

    pub fn write_started(&self, started: &Started) -> io::Result<()> {
        self.write_json(STARTED, started)
    }

    /// The lines of `faults.jsonl`, as far as they can be read.
    pub fn fault_lines(&self) -> Vec<FaultLine> {
        self.lines("faults.jsonl").into_iter().map(older_releases::convert_fault).collect()
    }

    /// The faults of `faults.jsonl` and the injections at crash points of `run.json`, in the order of their starts.
    pub fn fault_spans(&self) -> Vec<FaultSpan> {
        FaultSpan::all(&self.fault_lines(), self.record().ok().as_ref())
    }

    /// The lines of `steps.jsonl`, as far as they can be read.
    pub fn step_records(&self) -> Vec<StepRecord> {
        self.lines("steps.jsonl")
    }

    /// The lines of `traffic.jsonl`, as far as they can be read. Older runs have none.
    pub fn traffic(&self) -> Vec<TrafficSample> {
        self.lines(crate::TRAFFIC)
    }

    /// Every fault that the ledger has ever held, in order. The reader of plans has the code for targets already.
    pub fn ledger_entries(&self) -> io::Result<Vec<LedgerEntry>> {
        let path = self.file("ledger.jsonl");
        Ok(ledger::all_entries(&fs::read_to_string(&path).map_err(|error| named(&path, error))?))
    }

    /// A cut last line is an event that was not recorded, and no damage.
    fn lines<T: DeserializeOwned>(&self, name: &str) -> Vec<T> {
        let bytes = fs::read(self.file(name)).unwrap_or_default();
        bytes.split(|byte| *byte == b'\n').filter_map(|line| serde_json::from_slice(line).ok()).collect()
    }

    /// Writes a JSON file in one piece.
    pub fn write_json(&self, name: &str, value: &impl Serialize) -> io::Result<()> {
        let text = serde_json::to_string_pretty(value)? + "\n";
        files::replace(&self.file(name), stores::secrets::of_process().mask_json(&text).as_bytes())
    }

    /// Reads a JSON file. The error names the file.
    ///
    /// Each crate that calls this compiles the reader of `T` again. So give a large type one function, such as [`Self::plan`].
    pub fn read_json<T: DeserializeOwned>(&self, name: &str) -> io::Result<T> {
        parse_file(&self.file(name)).map_err(|error| match self.later_release() {
            Some(remark) if error.kind() == io::ErrorKind::InvalidData => {
                io::Error::new(error.kind(), format!("{error}; {remark}"))
            }
            _ => error,
        })
    }
}

/// The error names the file.
pub(crate) fn parse_file<T: DeserializeOwned>(path: &Path) -> io::Result<T> {
    let bytes = fs::read(path).map_err(|error| named(path, error))?;
    serde_json::from_slice(&bytes).map_err(|error| named(path, error.into()))
}

/// Writes a path as text for JSON, which has no other bytes: what is not UTF-8 in it is replaced.
pub fn path_as_text<S: Serializer>(path: &Path, to: S) -> Result<S::Ok, S::Error> {
    to.serialize_str(&path.to_string_lossy())
}

/// Stands before the command in the `reproduce` of a verdict. Scripts look for it, so it is a part of the format.
pub const REPRODUCE_WITH: &str = "REPRODUCE WITH: ";

/// The line that shows how to run the plan of a run directory again, from any folder.
pub fn reproduce(run: &Path) -> String {
    format!("{REPRODUCE_WITH}raftcheck replay {}", shell::path(run))
}

/// The link to the newest run of a suite.
pub const LATEST: &str = "latest";

/// Points the link `latest` at a run. It is a convenience: a run is none the worse without it, as on file systems that have no
/// links.
pub fn make_latest(run: &Path) {
    let Some((parent, name)) = run.parent().zip(run.file_name().and_then(|name| name.to_str())) else {
        return;
    };
    let latest = parent.join(LATEST);
    // An archive that follows links holds a copy of the newest run under this name. It is kept, under another one.
    if !latest.is_symlink() && latest.join(PLAN).is_file() {
        let _ = fs::rename(&latest, parent.join(format!("{LATEST}-before-{name}")));
    }
    // The run's own name: runs of one suite may start side by side.
    let temporary = parent.join(format!(".latest-{name}"));
    let linked = symlink(name, &temporary).and_then(|()| fs::rename(&temporary, &latest));
    if let Err(error) = linked {
        let _ = fs::remove_file(&temporary);
        tracing::info!("{} does not lead to the run {name}: {error}", latest.display());
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::process::{Command, Stdio};

    use serde_json::json;

    use super::*;

    /// A run directory with these files.
    fn recorded(files: &[(&str, &str)]) -> tempfile::TempDir {
        let dir = tempfile::tempdir().unwrap();
        files.iter().for_each(|(name, text)| fs::write(dir.path().join(name), text).unwrap());
        dir
    }

    #[test]
    fn a_newer_format_is_refused_and_says_which_release_reads_it() {
        let environment = ("env.json", r#"{"format":2,"raftcheck":"77.1.0"}"#);
        for (files, refusal) in [
            ([("plan.json", r#"{"format":2,"suite":"of tomorrow"}"#), environment], "plan.json has format 2"),
            ([("plan.json", r#"{"format":1}"#), ("run.json", r#"{"format":3}"#)], "run.json has format 3"),
        ] {
            let error = RunDir::open(recorded(&files).path()).unwrap_err().to_string();
            let by = if files.contains(&environment) { "raftcheck 77.1.0" } else { "a newer release" };
            assert!(error.contains(refusal) && error.contains(by), "{error}");
        }
    }

    #[test]
    fn the_record_lists_the_unexpected_exits_and_the_unreached_data_for_scripts() {
        let exit = |at: u64| json!({ "node": "n1", "at": at, "status": "exit status: 1", "is_by_signal": false, "last": "" });
        let mut exits = json!([exit(1), exit(2)]);
        (exits[0]["facts"], exits[1]["facts"]) = (json!({ "was_damaged": true }), json!({}));
        let data = json!({ "node": 1, "paths": ["/var/kv"] });
        let record = RunRecord {
            exits: serde_json::from_value(exits.clone()).unwrap(),
            limitations: vec![Limitation::UnreachedData(serde_json::from_value(data.clone()).unwrap())],
            ..RunRecord::empty()
        };
        let out = tempfile::tempdir().unwrap();
        let dir = RunDir::create(out.path(), "s", 1).unwrap();
        dir.write_record(&record).unwrap();
        let file: serde_json::Value = dir.read_json(RECORD).unwrap();
        assert_eq!((&file["format"], &file["exits"]), (&json!(2), &exits));
        assert_eq!((&file["unexpected_exits"], &file["unreached_data"]), (&json!([exit(2)]), &json!([data])));
        assert_eq!(json!(dir.record().unwrap()), json!(record));
    }

    #[test]
    fn what_a_later_release_has_added_is_explained_where_it_matters() {
        let environment = r#"{"format":1,"raftcheck":"77.1.0"}"#;
        let dir =
            recorded(&[("plan.json", r#"{"format":1,"end":"of a new kind"}"#), ("env.json", environment)]);
        let dir = RunDir::open(dir.path()).unwrap();
        let error = dir.plan().unwrap_err().to_string();
        assert!(error.contains("raftcheck 77.1.0 has recorded this run"), "{error}");
        assert!(!dir.record().unwrap_err().to_string().contains("77.1.0"), "none");
    }

    #[test]
    fn a_run_goes_on_until_its_recording_process_is_gone() {
        let out = tempfile::tempdir().unwrap();
        let dir = RunDir::create(out.path(), "s", 1).unwrap();
        assert!(!dir.is_going_on(), "runs of older versions have no log that is locked");
        let log = dir.start_log().unwrap();
        let mut recording = Command::new("cat").stdin(Stdio::piped()).stderr(log).spawn().unwrap();
        assert!(dir.is_going_on());
        recording.kill().unwrap();
        recording.wait().unwrap();
        assert!(!dir.is_going_on());
    }

    #[test]
    fn runs_of_one_suite_that_start_together_do_not_disturb_each_other() {
        let out = tempfile::tempdir().unwrap();
        let made: Vec<PathBuf> = std::thread::scope(|scope| {
            let run =
                || (0..50).map(|_| RunDir::create(out.path(), "s", 1).unwrap().path).collect::<Vec<_>>();
            let workers: Vec<_> = (0..4).map(|_| scope.spawn(run)).collect();
            workers.into_iter().flat_map(|worker| worker.join().unwrap()).collect()
        });
        assert_eq!(made.iter().collect::<BTreeSet<_>>().len(), 200, "each has its own directory");
        let latest = out.path().join("s/latest").canonicalize().unwrap();
        assert!(made.contains(&latest), "{}", latest.display());
    }
    /// A zip file or a CI artifact may turn the link into a copy of the run, a text file, or some other folder.
    #[test]
    fn runs_can_be_added_to_a_copy_of_run_directories() {
        let out = tempfile::tempdir().unwrap();
        let latest = out.path().join("s/latest");
        fs::create_dir_all(&latest).unwrap();
        fs::write(latest.join("plan.json"), "{}").unwrap();
        let first = RunDir::create(out.path(), "s", 1).unwrap();
        assert_eq!(latest.canonicalize().unwrap(), first.path);
        let kept = fs::read_dir(out.path().join("s")).unwrap().flatten();
        let kept = kept.filter(|entry| entry.path().join("plan.json").is_file());
        assert_eq!(kept.count(), 1, "the copy is gone");

        fs::remove_file(&latest).unwrap();
        fs::write(&latest, "20261120T161830Z-s1").unwrap();
        let second = RunDir::create(out.path(), "s", 2).unwrap();
        assert_eq!(latest.canonicalize().unwrap(), second.path);

        fs::remove_file(&latest).unwrap();
        fs::create_dir_all(latest.join("notes")).unwrap();
        RunDir::create(out.path(), "s", 3).unwrap();
        assert!(latest.join("notes").is_dir());
        assert_eq!(fs::read_dir(out.path().join("s")).unwrap().count(), 5, "something else was left");
    }
}
