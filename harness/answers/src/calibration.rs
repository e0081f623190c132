//! What is measured once for a store: its failover time, and how it behaves without any fault.
//!
//! Invariant: a saved control run is used only for the same code, settings, size and release. It only saves time, so a file that
//! cannot be read or written is no error.

use std::fs;
use std::path::{Path, PathBuf};

pub use runs::failover::Failover;
use runs::failover::{self, Cache, FOLDER, Measurement, NoFailover};
use runs::{LateCode, RunRequest, Runner, StoreMatch};
use serde::{Deserialize, Serialize};
use stores::isolation::Level;
use suite::{Suite, scenario};
use util::exit::{Exit, Failure};

use crate::answer::{NodeReport, Violation};
use crate::subject::Identity;

/// The version of the saved file.
const FORMAT: u32 = 1;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Calibration {
    pub store: Identity,
    pub failover: Failover,
    /// The control run with the usual clients and the usual size.
    pub control: Control,
}

/// The outcome of a run without any fault.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Control {
    pub workload: String,
    /// The isolation level that its transactions asked for, if that is not the one of the store file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub level: Option<Level>,
    pub nodes: u16,
    pub violations: Vec<Violation>,
    /// Whether acknowledged writes were lost. With `converges`, that need not be a violation.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub loses_writes: bool,
    pub oldest_stale_read_ms: Option<u64>,
    /// The longest time without an acknowledged write, or without a read. Older releases did not record it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub longest_pause_ms: Option<u64>,
    /// The nodes that crashed, or served nothing.
    pub troubled_nodes: Vec<NodeReport>,
    pub page: PathBuf,
}

/// The file in which the control runs are kept between commands.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Saved {
    format: u32,
    store: Identity,
    /// One for each workload and size that a row has needed.
    pub(crate) controls: Vec<Control>,
    /// What the runs beside this file have loaded, beyond the code of the fingerprint.
    #[serde(default, skip_serializing_if = "LateCode::is_empty")]
    late_code: LateCode,
}

impl Saved {
    pub(crate) fn new(store: &Identity) -> Self {
        Self { format: FORMAT, store: store.clone(), controls: Vec::new(), late_code: LateCode::default() }
    }

    /// A control run whose directory was deleted is forgotten, because it is the proof of its violations.
    pub(crate) fn read(out: &Path, store: &Identity) -> Option<Self> {
        let mut saved = Self::parse(out, store)?;
        if saved.store.compare(store) != StoreMatch::Same || !saved.late_code.is_unchanged() {
            return None;
        }
        saved.controls.retain(|control| control.page.exists());
        Some(saved)
    }

    /// Whether the runs in this folder have loaded code that has changed since, although the fingerprint has not.
    pub(crate) fn has_other_late_code(out: &Path, store: &Identity) -> bool {
        Self::parse(out, store).is_some_and(|saved| !saved.late_code.is_unchanged())
    }

    fn parse(out: &Path, store: &Identity) -> Option<Self> {
        let saved: Self = serde_json::from_slice(&fs::read(path(out, store)).ok()?).ok()?;
        (saved.format == FORMAT).then_some(saved)
    }

    /// Also notes the code that the runs of this runner have loaded.
    pub(crate) fn write(&mut self, out: &Path, runner: &Runner) {
        self.late_code.add(runner.late_code());
        if let Ok(bytes) = serde_json::to_vec_pretty(self)
            && fs::create_dir_all(out.join(FOLDER)).is_ok()
        {
            let _ = util::files::replace(&path(out, &self.store), &bytes);
        }
    }
}

fn path(out: &Path, store: &Identity) -> PathBuf {
    let key = serde_json::json!([store, env!("CARGO_PKG_VERSION"), scenario::CONTROL]).to_string();
    out.join(FOLDER).join(format!("{:08x}.json", crc32fast::hash(key.as_bytes())))
}

/// The failover time of the store. `control` is the suite of the control run.
pub(crate) fn find_failover(
    runner: &Runner,
    control: Suite,
    version: &str,
    out: &Path,
    cache: Cache<'_>,
) -> Result<Measurement, Failure> {
    // The rows judge what a failover does to the data. These runs only time it.
    let suite = Suite { name: failover::SUITE_NAME.to_owned(), checks: Vec::new(), ..control };
    let demands = rundir::plan::Demands::question();
    let run = RunRequest { version, demands, ..RunRequest::new(&suite, "", "", runs::random_seed()) };
    let found = failover::Request::new(runner, run, out).find(cache)?;
    if runner.interrupt().is_requested() {
        return Err(crate::examiner::interrupted());
    }
    let Some(run) = &found.kept else { return Ok(found) };
    match run.failover_ns {
        Err(NoFailover::NoLeader) => {
            let store = &suite.system.system;
            let why = format!(
                "no node of {store} ever reported that it leads. Check `leader:` with `raftcheck try`\n  (the run is in {})",
                util::files::shown(&run.judged.directory)
            );
            Err(Failure::new(Exit::Vacuous, why))
        }
        Err(NoFailover::NoRun) => Err(crate::examiner::failure_of(&run.judged)),
        Ok(_) | Err(NoFailover::NoSuccessor) => {
            run.discard();
            Ok(found)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn store(fingerprint: &str) -> Identity {
        Identity {
            name: "kv".to_owned(),
            version: "1.0".to_owned(),
            nodes: 3,
            fingerprint: fingerprint.to_owned(),
            settings: Vec::new(),
        }
    }

    #[test]
    fn a_calibration_is_reused_only_for_the_same_store_and_while_its_proof_exists() {
        let out = tempfile::tempdir().unwrap();
        let page = out.path().join("report.html");
        fs::write(&page, "").unwrap();
        let mut saved = Saved::new(&store("aaaa"));
        saved.controls.push(Control { page: page.clone(), ..Control::default() });
        saved.write(out.path(), &Runner::default());
        assert_eq!(Saved::read(out.path(), &store("aaaa")), Some(saved));
        assert_eq!(Saved::read(out.path(), &store("bbbb")), None);
        assert_eq!(Saved::read(out.path(), &Identity { nodes: 5, ..store("aaaa") }), None);
        fs::remove_file(page).unwrap();
        assert_eq!(Saved::read(out.path(), &store("aaaa")).unwrap().controls, []);
    }

    #[test]
    fn format_1_is_read_and_other_files_are_ignored() {
        let out = tempfile::tempdir().unwrap();
        let file = path(out.path(), &store("aaaa"));
        fs::create_dir(out.path().join(FOLDER)).unwrap();
        let text = r#"{"format": 1, "failover": {"source": "stated", "ns": 7}, "controls": [],
            "store": {"name": "kv", "version": "1.0", "nodes": 3, "fingerprint": "aaaa", "settings": []}}"#;
        fs::write(&file, text).unwrap();
        assert_eq!(Saved::read(out.path(), &store("aaaa")), Some(Saved::new(&store("aaaa"))));
        for other in [text.replace(r#""format": 1"#, r#""format": 2"#), text[..40].to_owned()] {
            fs::write(&file, other).unwrap();
            assert_eq!(Saved::read(out.path(), &store("aaaa")), None);
        }
    }
}
