//! The files in which commands with the same `--out` share their measured failover times.
//!
//! Invariant: a saved time is used only for the same code, settings, size, fault and release. It only saves time, so a file that
//! cannot be read or written is no error.

use std::fs;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use suite::SystemUse;

use crate::{LateCode, RunRequest, Runner, StoreMatch};

/// The version of the saved file.
const FORMAT: u32 = 1;
/// The folder of the saved files, below `--out`.
pub const FOLDER: &str = "calibration";

/// Where a command saves the failover times that it measures.
#[derive(Clone, Copy, Debug)]
pub struct Cache<'a> {
    /// The `--out` folder of the command.
    pub out: &'a Path,
    /// Whether the command uses the times of earlier commands.
    pub may_reuse: bool,
}

#[derive(Serialize, Deserialize)]
struct Saved {
    format: u32,
    fingerprint: String,
    #[serde(default, skip_serializing_if = "LateCode::is_empty")]
    late_code: LateCode,
    /// In ascending order. It is empty if no node took over within `timeout_ns`.
    samples_ns: Vec<u64>,
    timeout_ns: u64,
    /// The speed of the clocks, if it kept the host so busy that the times hold for no other speed.
    only_at_speed: Option<u32>,
}

/// The file of one cluster and one fault.
pub struct File<'a> {
    pub path: PathBuf,
    may_reuse: bool,
    runner: &'a Runner,
    system: &'a SystemUse,
}

impl Cache<'_> {
    /// The name does not depend on the fingerprint, because taking that before the first run costs a start of the cluster.
    pub fn file<'a>(self, runner: &'a Runner, run: &RunRequest<'a>, fault: &str) -> File<'a> {
        let system = &run.suite.system;
        let name = system.described.as_ref().map_or(&system.system, |store| &store.name);
        let builds: Vec<_> =
            system.program.iter().map(|(node, build)| (node, system.programs.get(build))).collect();
        let cluster = (name, run.version, &system.rules, &system.settings, system.nodes, builds);
        let key = serde_json::json!([cluster, fault, env!("CARGO_PKG_VERSION")]).to_string();
        let path =
            self.out.join(FOLDER).join(format!("failover-{:08x}.json", crc32fast::hash(key.as_bytes())));
        File { path, may_reuse: self.may_reuse, runner, system }
    }
}

impl File<'_> {
    /// Whether [`Self::read`] is worth the start of a cluster, which it needs for the fingerprint.
    pub fn may_have_times(&self) -> bool {
        self.may_reuse && self.path.exists()
    }

    /// The saved times. That no node took over is an answer only for those who would not wait longer than `timeout_ns`.
    pub fn read(&self, timeout_ns: u64) -> Option<Vec<u64>> {
        let saved: Saved = serde_json::from_slice(&fs::read(&self.path).ok()?).ok()?;
        let holds = self.may_reuse
            && saved.format == FORMAT
            && saved.only_at_speed.is_none_or(|speed| speed == self.system.speed)
            && (!saved.samples_ns.is_empty() || saved.timeout_ns >= timeout_ns)
            && saved.late_code.is_unchanged()
            && StoreMatch::of(&saved.fingerprint, &self.runner.fingerprint(self.system)) == StoreMatch::Same;
        holds.then_some(saved.samples_ns)
    }

    pub fn write(&self, samples_ns: &[u64], timeout_ns: u64, was_host_saturated: bool) {
        let saved = Saved {
            format: FORMAT,
            fingerprint: self.runner.fingerprint(self.system),
            late_code: self.runner.late_code(),
            samples_ns: samples_ns.to_vec(),
            timeout_ns,
            only_at_speed: Some(self.system.speed).filter(|speed| *speed > 1 && was_host_saturated),
        };
        if let Ok(bytes) = serde_json::to_vec_pretty(&saved)
            && self.path.parent().is_some_and(|folder| fs::create_dir_all(folder).is_ok())
        {
            let _ = util::files::replace(&self.path, &bytes);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn saved_times_hold_only_for_what_was_measured() {
        let out = tempfile::tempdir().unwrap();
        let cache = Cache { out: out.path(), may_reuse: true };
        let runner = Runner::of_this_program();
        let suite = |system: &str| {
            let text =
                format!("version: 1\nname: s\nsystem: {{ use: raftkv, {system} }}\nsteps: [kill: n1]\n");
            suite::read("s.yaml", text.as_bytes(), &[], &suite::registry()).unwrap()
        };
        let (usual, larger, mut faster) = (suite("nodes: 3"), suite("nodes: 5"), suite("nodes: 3"));
        faster.system.speed = 5;
        let file = |suite, fault| cache.file(&runner, &RunRequest::new(suite, "", "", 1), fault);
        let own = file(&usual, "partition");

        file(&faster, "partition").write(&[7, 8], 10, false);
        assert_eq!(own.read(40), Some(vec![7, 8]));
        assert_eq!(file(&larger, "partition").read(10), None);
        assert_eq!(file(&usual, "pause").read(10), None);
        assert_eq!(File { may_reuse: false, ..file(&usual, "partition") }.read(10), None);

        file(&faster, "partition").write(&[9], 10, true);
        assert_eq!((own.read(10), file(&faster, "partition").read(10)), (None, Some(vec![9])));

        own.write(&[], 10, true);
        assert_eq!((own.read(10), own.read(40)), (Some(Vec::new()), None));

        let text = fs::read_to_string(&own.path).unwrap();
        let other_store = text.replace(r#""fingerprint": ""#, r#""fingerprint": "0"#);
        for other in [text.replace(r#""format": 1"#, r#""format": 2"#), other_store, text[..40].to_owned()] {
            fs::write(&own.path, other).unwrap();
            assert_eq!(own.read(10), None);
        }
    }
}
