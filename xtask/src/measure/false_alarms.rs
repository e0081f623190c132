//! How often a correct store is accused, on a sample of real-stores/false-alarms/stores.toml.

use serde::Deserialize;
use serde::de::IgnoredAny;
use util::exit::{Exit, Failure};

use super::figures::{Figure, counted};
use super::mutants::GATE_SECONDS;
use super::plan::{Cost, Measurement, Sample};
use super::session::Session;

macro_rules! measurement {
    ($name:literal, $title:literal, $batches:expr) => {
        Measurement {
            name: $name,
            part: "false-alarms",
            costs: |sample| costs($batches, sample),
            run: |session| run($name, $title, $batches, session),
        }
    };
}

pub(super) const OWN_STORES: Measurement = measurement!(
    "alarms-own",
    "[false alarms](#false-alarms) on a small store of ours",
    &[
        Batch(
            Kind::Hunt(60),
            BUSY,
            &["quorum", "leader-only-bare", "redirects-sqlite", "leader-refuses", "cleanup"]
        ),
        Batch(Kind::Suites { count: 23, jobs: 6 }, QUIET, &["forwarding", "cleanup-no-status"]),
    ]
);
pub(super) const ENGINES: Measurement = measurement!(
    "alarms-engines",
    "false alarms on storage engines",
    &[
        Batch(Kind::Suites { count: 2, jobs: 2 }, QUIET, &["sqlite", "lmdb", "bbolt"]),
        Batch(Kind::Controls, QUIET, &["sqlite-without-syncs", "lmdb-without-syncs", "bbolt-without-syncs"]),
    ]
);
pub(super) const REAL_STORES: Measurement = measurement!(
    "alarms-real",
    "false alarms on real stores",
    &[Batch(Kind::Hunt(180), QUIET, &["etcd", "hashicorp-raft"])]
);
pub(super) const GATES: Measurement = measurement!(
    "alarms-gate",
    "false alarms of the whole gate",
    &[Batch(Kind::Gate, BUSY, &["gokv", "etcd"])]
);

const QUIET: &str = "quiet";
const BUSY: &str = "busy";
const SUITE_SECONDS: u32 = 12;
const OWN_PACKAGES: [&str; 4] =
    ["golang-go", "golang-github-coreos-bbolt-dev", "golang-github-mattn-go-sqlite3-dev", "liblmdb-dev"];

/// One kind of test on some stores, under one load of the host.
struct Batch(Kind, &'static str, &'static [&'static str]);

#[derive(Clone, Copy)]
enum Kind {
    /// A hunt of this many seconds, also in a smaller sample: a shorter one would have too few episodes for a verdict.
    Hunt(u32),
    /// The suites of a store, with their number and their jobs in stores.toml.
    Suites {
        count: usize,
        jobs: usize,
    },
    /// The two suites of an engine whose syncs are turned off. They must catch it, and count for no figure.
    Controls,
    Gate,
}

impl Kind {
    fn cost(self, stores: usize) -> Cost {
        match self {
            Self::Hunt(seconds) => Cost::new(stores, "hunt", seconds + 20),
            Self::Suites { count, jobs } => {
                Cost::new(stores * count, "suite", SUITE_SECONDS + 8).side_by_side(jobs)
            }
            Self::Controls => Cost::new(stores * 2, "control", SUITE_SECONDS + 8).side_by_side(2),
            Self::Gate => Cost::new(stores, "gate on a busy host", GATE_SECONDS * 3 / 2),
        }
    }

    fn arguments(self) -> [String; 2] {
        let (kind, size) = match self {
            Self::Hunt(seconds) => ("hunt", format!("--for={seconds}s")),
            Self::Suites { .. } | Self::Controls => ("suites", format!("--suites-for={SUITE_SECONDS}s")),
            Self::Gate => ("gate", "--gates=1".to_owned()),
        };
        [format!("--kind={kind}"), size]
    }

    /// What a batch has run, as a phrase.
    fn words(self, totals: &Totals) -> String {
        let runs = match self {
            Self::Hunt(_) => counted(totals.episodes, "episode"),
            Self::Suites { .. } => counted(totals.suite_runs, "suite run"),
            Self::Controls => return format!("{} of {} control runs fail", totals.traced, totals.suite_runs),
            Self::Gate => {
                format!("{} with {}", counted(totals.gates, "gate"), counted(totals.suite_runs, "run"))
            }
        };
        let remarks = [(totals.undecided, "without a verdict"), (totals.traced, "with a known bug")];
        let remarks =
            remarks.iter().filter(|(count, _)| *count > 0).map(|(count, what)| format!(", {count} {what}"));
        format!("{runs} and {}{}", counted(totals.faults, "fault"), String::from_iter(remarks))
    }
}

#[derive(Deserialize)]
struct Totals {
    episodes: usize,
    faults: usize,
    suite_runs: usize,
    gates: usize,
    undecided: usize,
    traced: usize,
    alarms: Vec<IgnoredAny>,
    problems: Vec<String>,
}

fn costs(batches: &[Batch], sample: Sample) -> Vec<Cost> {
    let runs = batches.iter().map(|Batch(kind, _, stores)| kind.cost(sample.count(stores.len())));
    [Cost::installs(1)].into_iter().chain(runs).collect()
}

fn install(store: &str, session: &mut Session) -> Result<bool, Failure> {
    match store {
        "etcd" => session.install_subject("etcd-gateway-3.4.23"),
        "hashicorp-raft" => session.install_subject("hashicorp-raft-1.1.2"),
        "gokv" => session.install_packages(store, &["golang-go"]),
        _ => session.install_packages("the store in Go", &OWN_PACKAGES),
    }
}

fn run(id: &str, title: &str, batches: &[Batch], session: &mut Session) -> Result<Vec<Figure>, Failure> {
    let (mut alarms, mut phrases) = (0, Vec::new());
    for (number, &Batch(kind, load, all)) in batches.iter().enumerate() {
        let mut stores = Vec::new();
        for &store in session.sample.first(all) {
            stores.extend(install(store, session)?.then_some(store));
        }
        if stores.is_empty() {
            continue;
        }
        let mut command = session.script("real-stores/false-alarms/count.py");
        command.args(kind.arguments()).args(["--load", load, "--out", &number.to_string()]);
        command.arg("--programs").arg(&session.work).arg("--only").args(&stores);
        let totals: Totals = session.totals(&mut command, &[0, 1, 2])?;
        if !totals.problems.is_empty() {
            return Err(Failure::new(Exit::Inconclusive, totals.problems.join("; ")));
        }
        alarms += totals.alarms.len();
        phrases.push(format!("{} ({}; {load} host)", kind.words(&totals), stores.join(", ")));
    }
    if phrases.is_empty() {
        return Err(session.nothing_installed());
    }
    if alarms > 0 {
        let (alarms, folder) = (counted(alarms, "false alarm"), session.folder.display());
        session.alarm = Some(format!("with {alarms} to trace in {folder}"));
    }
    Ok(vec![Figure::new(id, phrases.join("; ")).scored(title, alarms.to_string())])
}
