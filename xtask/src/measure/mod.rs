//! `cargo xtask measure`: measures the figures of the manual, saves them, and writes the pages from what is saved.
//!
//! Invariant: a figure is saved only when its measurement has ended with a verdict, and replaces no other figure than its own.
//! Invariant: the manual gets only figures of the whole sample, from the optimised build of a commit.

mod designs;
mod false_alarms;
mod figures;
mod isolation;
mod mutants;
mod pages;
mod plan;
mod planted_bugs;
mod real_bugs;
mod session;
mod speed;
mod stores;

use std::path::{Path, PathBuf};
use std::time::Instant;

use report::terminal::note;
use util::exit::{Exit, Failure};
use util::stdout;

use crate::commit::Commit;
use crate::optimised::{Build, root};
use figures::Origin;
use plan::{Measurement, Sample};
use session::Session;

/// All measurements, in the order in which they run. Those of one part stand together.
const MEASUREMENTS: &[Measurement] = &[
    planted_bugs::MEASUREMENT,
    real_bugs::MEASUREMENT,
    mutants::MEASUREMENT,
    false_alarms::OWN_STORES,
    false_alarms::ENGINES,
    false_alarms::REAL_STORES,
    false_alarms::GATES,
    stores::MEASUREMENT,
    isolation::MEASUREMENT,
    designs::MEASUREMENT,
    speed::LARGE_HISTORY,
    speed::HARNESS,
    speed::CHECKER,
];

/// The arguments of `cargo xtask measure`.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct Args {
    /// The parts, or single measurements of them; all if none is given
    #[arg(value_name = "PART")]
    parts: Vec<String>,
    /// List the parts, with their samples and their times on 2 cores
    #[arg(long)]
    list: bool,
    /// Measure nothing, and write the pages again from the saved figures
    #[arg(long, conflicts_with_all = ["parts", "list", "sample"])]
    pages: bool,
    /// Measure only this share of each sample. 1 is the smallest sample that gives a result
    #[arg(long, value_name = "PERCENT", default_value = "100", value_parser = clap::value_parser!(u32).range(1..=100))]
    sample: u32,
    /// Write a copy of the figures and the pages into this folder, and leave the manual as it is
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Where the stores are installed, and where the last runs of each measurement stay
    #[arg(long, value_name = "DIR", default_value = "raftcheck-runs/measure")]
    work: PathBuf,
    /// A clone of github.com/anishathalye/porcupine. Without it, `checker` is not run
    #[arg(long, value_name = "DIR")]
    porcupine: Option<PathBuf>,
}

pub(crate) fn main(args: &Args, build: Build) -> Result<Exit, Failure> {
    let chosen = plan::choose(MEASUREMENTS, &args.parts)?;
    if args.list {
        stdout::print(&plan::list(&chosen, Sample(args.sample)));
        return Ok(Exit::AsExpected);
    }
    let out = args.out.as_deref().unwrap_or(root());
    if args.pages {
        pages::write(out, &figures::load(out)?)?;
        return Ok(Exit::AsExpected);
    }
    let commit = Commit::of_checkout()?;
    if out.canonicalize().ok() == root().canonicalize().ok() {
        check_fit_for_manual(Sample(args.sample), build, &commit)?;
    }
    // A page with a wrong mark must not cost the hours of a measurement.
    pages::write(out, &figures::load(out)?)?;
    build.switch_to()?;
    let raftcheck = build.raftcheck()?;
    let origin = Origin::of_this_host(&commit, build);

    let mut exit = Exit::AsExpected;
    let mut summary = String::new();
    for measurement in chosen {
        note(&format!("\n== {}", measurement.name));
        let begun = Instant::now();
        let (own_exit, words) = match measure(measurement, args, &raftcheck, &origin, out) {
            Ok(outcome) => outcome,
            Err(failure) if failure.exit == Exit::Interrupted => return Err(failure),
            Err(failure) => (failure.exit, format!("not measured, so its old figures stay: {failure}")),
        };
        let (taken, planned) = (begun.elapsed().as_secs(), measurement.seconds(Sample(args.sample)));
        let line = format!("{} ({taken} s, planned {planned} s): {words}\n", measurement.name);
        note(line.trim_end());
        summary += &line;
        exit = exit.worst(own_exit);
    }
    note("");
    stdout::print(&summary);
    Ok(exit)
}

fn check_fit_for_manual(sample: Sample, build: Build, commit: &Commit) -> Result<(), Failure> {
    let flaw = if build == Build::Unoptimised {
        "an unoptimised build"
    } else if !sample.is_whole() {
        "a smaller sample"
    } else if commit.has_changes {
        "code that is not committed"
    } else {
        return Ok(());
    };
    Err(Failure::usage(format!("the manual takes no figures of {flaw}. Write them elsewhere with --out DIR")))
}

/// Runs one measurement and saves its figures. Returns how it went, also in words.
fn measure(
    measurement: &Measurement,
    args: &Args,
    raftcheck: &Path,
    origin: &Origin,
    out: &Path,
) -> Result<(Exit, String), Failure> {
    let mut session = Session::new(measurement.name, &args.work, raftcheck, Sample(args.sample))?;
    session.porcupine = args.porcupine.as_deref().map(std::path::absolute).transpose()?;
    let mut measured = (measurement.run)(&mut session)?;
    for figure in &mut measured {
        figure.origin = origin.clone();
        figure.not_run.clone_from(&session.not_run);
    }
    pages::write(out, &figures::add(out, measured)?)?;

    Ok(match (session.alarm, &session.not_run[..]) {
        (Some(alarm), _) => (Exit::Differs, format!("written, but {alarm}")),
        (None, []) => (Exit::AsExpected, "written".to_owned()),
        (None, stores) => (Exit::Inconclusive, format!("written, but not run on {}", stores.join(", "))),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_manual_takes_only_the_whole_sample_of_a_committed_optimised_build() {
        let is_taken = |percent, build, has_changes| {
            let commit = Commit { hash: "0".to_owned(), has_changes };
            check_fit_for_manual(Sample(percent), build, &commit).is_ok()
        };
        assert!(is_taken(100, Build::Optimised, false));
        assert!(!is_taken(99, Build::Optimised, false));
        assert!(!is_taken(100, Build::Unoptimised, false));
        assert!(!is_taken(100, Build::Optimised, true));
    }

    #[test]
    fn each_saved_figure_belongs_to_a_measurement() {
        for figure in figures::load(root()).unwrap() {
            let is_own = |measurement: &Measurement| figure.id.split('/').next() == Some(measurement.name);
            assert!(MEASUREMENTS.iter().any(is_own), "nothing measures {}", figure.id);
        }
    }

    #[test]
    fn a_measurement_saves_its_figure_only_if_it_ends_with_a_verdict() {
        use clap::{Args as _, FromArgMatches};

        let folder = tempfile::tempdir().unwrap();
        let (work, out) = (folder.path().join("work"), folder.path().join("out"));
        let words = ["measure".as_ref(), "--work".as_ref(), work.as_os_str()];
        let matches = Args::augment_args(clap::Command::new("measure")).get_matches_from(words);
        let args = Args::from_arg_matches(&matches).unwrap();
        let run = |run| {
            let measurement = Measurement { run, ..mutants::MEASUREMENT };
            let outcome = measure(&measurement, &args, Path::new("/bin/sh"), &Origin::default(), &out);
            outcome.map_or_else(|failure| failure.exit, |(exit, _)| exit)
        };
        fn after(session: &mut Session, script: &str) -> Result<Vec<figures::Figure>, Failure> {
            let result = session.output(session.raftcheck().args(["-c", script]), &[0])?;
            Ok(vec![figures::Figure::new("new", "all").scored("A new score", result.trim())])
        }
        let page = || std::fs::read_to_string(out.join("docs/evidence/track-record.md")).unwrap();

        assert_eq!(run(|session| after(session, "echo 3 of 4")), Exit::AsExpected);
        assert_eq!(run(|session| after(session, "echo 1 of 4; exit 2")), Exit::Harness);
        assert_eq!(run(|session| after(session, "echo 1 of 4; exit 130")), Exit::Interrupted);
        assert_eq!(run(|session| after(session, "echo 1 of 4; kill -9 $$")), Exit::Harness);
        assert!(page().contains("| A new score | **3 of 4** | all |"), "{}", page());

        let without_a_store = |session: &mut Session| {
            session.install("kv 1.0", session.raftcheck().args(["-c", "exit 1"]))?;
            after(session, "echo 2 of 3")
        };
        assert_eq!(run(without_a_store), Exit::Inconclusive);
        assert!(page().contains("| A new score | **2 of 3** | all; not run: kv 1.0 |"), "{}", page());
        let mut saved = figures::load(&out).unwrap();
        saved.retain(|figure| figure.id != "new");
        assert_eq!(saved, figures::load(root()).unwrap());
    }
}
