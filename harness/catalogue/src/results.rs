//! The results of running the catalogue: a file that the answer book is made from.
//!
//! Invariant: a result names the text of the suite that it is of (by its digest), so that nobody takes it for one of a
//! suite that was changed since. Runs of one entry replace earlier ones of the same entry and leave all others alone.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::path::Path;

use checker::verdict::Verdict;
use judge::Judged;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use util::exit::Exit;
use util::files;

/// The version of the file's format.
const FORMAT: u32 = 1;
/// The most lines of evidence that are kept of a cell.
const EVIDENCE_MAX: usize = 8;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Results {
    pub format: u32,
    /// By entry.
    #[serde(serialize_with = "util::json_records::map")]
    pub entries: BTreeMap<String, EntryResult>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct EntryResult {
    /// The digest of the suite's text, as 16 hexadecimal digits.
    pub digest: String,
    /// The version of raftcheck that ran it.
    pub raftcheck: String,
    /// The kernel that it ran on, and how many processors it had.
    pub host: String,
    /// In the order of the suite.
    pub cells: Vec<CellResult>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CellResult {
    /// Empty for a suite without a matrix.
    pub cell: String,
    /// The expectation, in words.
    pub expected: String,
    /// How often it was run.
    pub runs: u64,
    /// How often the expected verdict came.
    pub as_expected: u64,
    /// The results, with how often each came.
    pub verdicts: BTreeMap<String, u64>,
    /// The proof from the first run that came out as expected, or else from the first run.
    pub evidence: Vec<String>,
    /// Whether that run has lost a write that was read, and never acknowledged.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_loss_only_read: bool,
    /// The median duration of a run, including its judgement, in seconds.
    pub seconds_median: f64,
    /// The mean duration of a run, in seconds.
    pub seconds_mean: f64,
}

/// One run of a cell.
#[derive(Clone, Debug)]
pub struct Sample {
    /// The exit code of the run alone.
    pub exit: Exit,
    /// Why, in one sentence.
    pub headline: String,
    pub evidence: Vec<String>,
    pub is_loss_only_read: bool,
    /// How long it took, in seconds.
    pub seconds: f64,
}

impl Default for Results {
    fn default() -> Self {
        Self { format: FORMAT, entries: BTreeMap::new() }
    }
}

impl Results {
    /// Reads the file; an absent one is empty.
    pub fn read(path: &Path) -> io::Result<Self> {
        let bytes = match std::fs::read(path) {
            Ok(bytes) => bytes,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Self::default()),
            Err(error) => return Err(files::named(path, error)),
        };
        let read: Self = serde_json::from_slice(&bytes).map_err(|error| files::named(path, error.into()))?;
        if read.format != FORMAT {
            let problem = format!("results of format {}, and this raftcheck knows {FORMAT}", read.format);
            return Err(files::named(path, io::Error::other(problem)));
        }
        Ok(read)
    }

    /// Puts the result of an entry into the file, in place of an earlier one, and leaves all others alone. Others may do the same at
    /// the same time, also from other processes.
    pub fn keep(path: &Path, id: &str, result: EntryResult) -> io::Result<()> {
        static ONE_BY_ONE: Mutex<()> = Mutex::new(());
        let _turn = ONE_BY_ONE.lock();
        let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
        // Where the file system has no locks, two processes at once may lose an entry.
        let folder = File::open(folder);
        let _locked = folder.as_ref().map(File::lock);
        let mut kept = Self::read(path)?;
        kept.entries.insert(id.to_owned(), result);
        kept.write(path)
    }

    /// Writes the file in one piece.
    pub fn write(&self, path: &Path) -> io::Result<()> {
        let mut text = serde_json::to_string_pretty(self)?;
        text.push('\n');
        files::replace(path, text.as_bytes())
    }
}

impl CellResult {
    /// The summary of these runs of a cell; `None` of none.
    pub fn new(cell: &str, expected: &str, samples: &[Sample]) -> Option<Self> {
        let good = |sample: &&Sample| sample.exit == Exit::AsExpected;
        let shown = samples.iter().find(good).or(samples.first())?;
        let mut times: Vec<f64> = samples.iter().map(|sample| sample.seconds).collect();
        times.sort_by(f64::total_cmp);
        let mut verdicts = BTreeMap::new();
        for sample in samples {
            *verdicts.entry(sample.headline.clone()).or_default() += 1;
        }
        let round = |seconds: f64| (seconds * 1000.0).round() / 1000.0;
        Some(Self {
            cell: cell.to_owned(),
            expected: expected.to_owned(),
            runs: samples.len() as u64,
            as_expected: samples.iter().filter(good).count() as u64,
            verdicts,
            evidence: shown.evidence.clone(),
            is_loss_only_read: shown.is_loss_only_read,
            seconds_median: round(times[times.len() / 2]),
            seconds_mean: round(times.iter().sum::<f64>() / times.len() as f64),
        })
    }
}

impl Sample {
    pub fn new(judged: &Judged, seconds: f64) -> Self {
        // The path of the run is of no use to a later reader of its result.
        let directory = format!("{}/", judged.directory.display());
        let evidence = evidence(judged).iter().map(|line| line.replace(&directory, "")).collect();
        // The answer depends on the whole scenario. A violation on the way does not show that.
        let (exit, headline) = match judged.missed.as_deref().and_then(|missed| missed.lines().next()) {
            Some(step) if judged.exit == Exit::AsExpected => {
                (Exit::Inconclusive, format!("the scenario stopped at {step}"))
            }
            _ => (judged.exit, judged.headline.clone()),
        };
        Self {
            exit,
            headline,
            evidence,
            is_loss_only_read: judge::proof::is_loss_of_run_only_read(judged),
            seconds,
        }
    }

    /// A run that could not be made.
    pub fn failed(exit: Exit, reason: &str, seconds: f64) -> Self {
        let headline = reason.lines().next().unwrap_or_default().to_owned();
        Self {
            exit,
            headline,
            evidence: reason.lines().map(str::to_owned).collect(),
            is_loss_only_read: false,
            seconds,
        }
    }
}

/// The evidence for the result of a run. This is the first violation with its operations or events. Without a violation, it is
/// the reason why the run stayed undecided. Otherwise it is the checks that held, and how much they examined.
fn evidence(judged: &Judged) -> Vec<String> {
    let rendered = |wanted: fn(&Verdict) -> bool| {
        let check = judged.checks.iter().find(|check| wanted(&check.verdict))?;
        let text = report::check_text(check);
        let lines = text.lines().map(str::to_owned).take(EVIDENCE_MAX);
        Some(lines.collect::<Vec<_>>())
    };
    if let Some(lines) = rendered(|verdict| matches!(verdict, Verdict::Violated(_))) {
        return lines;
    }
    if let Some(failure) = judged.harness_failure.as_ref().or(judged.unavailable.as_ref()) {
        return failure.lines().take(EVIDENCE_MAX).map(str::to_owned).collect();
    }
    if let Some(lines) = rendered(|verdict| matches!(verdict, Verdict::Inconclusive(_))) {
        return lines;
    }
    let held = judged.checks.iter().filter_map(|check| match &check.verdict {
        Verdict::Holds(coverage) if coverage.examined > 0 || !coverage.unit.is_empty() => {
            Some(format!("{}: {}", check.name, coverage.text()))
        }
        _ => None,
    });
    held.take(EVIDENCE_MAX).collect()
}

/// The digest of a suite's text: FNV-1a with 64 bits.
pub fn digest(text: &str) -> String {
    let hash = text.bytes().fold(0xcbf2_9ce4_8422_2325_u64, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3)
    });
    format!("{hash:016x}")
}

/// This host in a few words.
pub fn host() -> String {
    let kernel = nix::sys::utsname::uname().ok();
    let release = kernel.as_ref().map(|kernel| kernel.release().to_string_lossy().into_owned());
    // The rest is the name of somebody's build.
    let release = release.as_deref().and_then(|release| release.split('-').next()).unwrap_or_default();
    let cpus = std::thread::available_parallelism().map_or(0, std::num::NonZero::get);
    format!("Linux {release}, {cpus} processors")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample(exit: Exit, headline: &str, seconds: f64) -> Sample {
        let evidence = vec![format!("because of {headline}")];
        Sample { exit, headline: headline.to_owned(), evidence, is_loss_only_read: false, seconds }
    }

    #[test]
    fn an_inconclusive_run_is_a_miss() {
        let samples = [
            sample(Exit::Inconclusive, "open", 3.0),
            sample(Exit::AsExpected, "found", 1.0),
            sample(Exit::AsExpected, "found", 2.0),
        ];
        let result = CellResult::new("memory", "safe", &samples).unwrap();
        assert_eq!((result.runs, result.as_expected), (3, 2));
        assert_eq!(result.verdicts, BTreeMap::from([("open".to_owned(), 1), ("found".to_owned(), 2)]));
        assert_eq!(result.evidence, ["because of found"]);
        assert_eq!((result.seconds_median, result.seconds_mean), (2.0, 2.0));
        assert_eq!(CellResult::new("memory", "safe", &[]), None);
    }

    #[test]
    fn results_are_read_back_and_those_of_other_formats_are_refused() {
        let place = tempfile::tempdir().unwrap();
        let path = place.path().join("results.json");
        assert_eq!(Results::read(&path).unwrap(), Results::default());
        let cells = vec![CellResult::new("a", "safe", &[sample(Exit::AsExpected, "x", 0.5)]).unwrap()];
        let entry = EntryResult { digest: digest("text"), raftcheck: "1".to_owned(), host: host(), cells };
        let results = Results { format: FORMAT, entries: BTreeMap::from([("q".to_owned(), entry)]) };
        results.write(&path).unwrap();
        assert_eq!(Results::read(&path).unwrap(), results);
        Results { format: 99, ..results }.write(&path).unwrap();
        assert!(Results::read(&path).unwrap_err().to_string().contains("format 99"));
        std::fs::write(&path, "{").unwrap();
        assert!(Results::read(&path).unwrap_err().to_string().contains("results.json"));
    }

    #[test]
    fn entries_are_kept_one_by_one_and_beside_each_other() {
        let place = tempfile::tempdir().unwrap();
        let path = place.path().join("results.json");
        let result = |expected: &str| {
            let cells = CellResult::new("a", expected, &[sample(Exit::AsExpected, "x", 0.5)]);
            EntryResult {
                digest: String::new(),
                raftcheck: String::new(),
                host: host(),
                cells: cells.into_iter().collect(),
            }
        };
        Results::keep(&path, "q0", result("old")).unwrap();
        std::thread::scope(|scope| {
            for number in 0..8 {
                let (path, result) = (&path, result("new"));
                scope.spawn(move || Results::keep(path, &format!("q{number}"), result).unwrap());
            }
        });
        let kept = Results::read(&path).unwrap().entries;
        assert_eq!(kept.len(), 8);
        assert!(kept.values().all(|entry| entry.cells[0].expected == "new"));
    }

    #[test]
    fn digests_tell_texts_apart() {
        assert_eq!(digest(""), "cbf29ce484222325");
        assert_ne!(digest("a"), digest("b"));
    }
}
