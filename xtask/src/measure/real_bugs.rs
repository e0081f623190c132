//! How many known bugs of real stores a hunt finds.

use std::fs;
use std::path::{Path, PathBuf};

use serde::Deserialize;
use util::exit::{Exit, Failure};

use super::figures::{Figure, counted};
use super::plan::{Cost, Measurement, Sample};
use super::session::Session;
use crate::optimised::root;

const NAME: &str = "real-bugs";
pub(super) const MEASUREMENT: Measurement = Measurement { name: NAME, part: NAME, costs, run };

const CATALOGUE: &str = "real-stores/benchmark/bugs.toml";
/// The subjects that the catalogue marks as `scored`.
const SUBJECTS: [&str; 8] = [
    "pysyncobj-0.3.17",
    "pysyncobj-0.3.11",
    "etcd-gateway-3.4.3",
    "etcd-gateway-3.4.23",
    "zookeeper-3.8.0",
    "nats-2.9.10",
    "hashicorp-raft-1.1.2",
    "valkey-cluster-9.1.0",
];
const SHRINK_SECONDS: u32 = 30;

/// Each score has the bugs that were found, and those that were sought.
#[derive(Deserialize)]
struct Totals {
    reported: (usize, usize),
    untuned: (usize, usize),
    held_back: (usize, usize),
    problems: Vec<String>,
}

fn seconds(sample: Sample) -> u32 {
    sample.seconds(210, 90)
}

fn costs(sample: Sample) -> Vec<Cost> {
    let subjects = sample.count(SUBJECTS.len());
    vec![
        Cost::installs(subjects),
        Cost::new(subjects, "hunt, with its final checks", seconds(sample) + 35),
        Cost::new(subjects, "finding that is shrunk, and hunted again", 2 * SHRINK_SECONDS),
    ]
}

fn run(session: &mut Session) -> Result<Vec<Figure>, Failure> {
    let mut subjects = Vec::new();
    for &subject in session.sample.first(&SUBJECTS) {
        subjects.extend(session.install_subject(subject)?.then_some(subject));
    }
    if subjects.is_empty() {
        return Err(session.nothing_installed());
    }
    let seconds = seconds(session.sample);
    let mut command = session.script("real-stores/benchmark/score.py");
    command.args([format!("--for={seconds}s"), format!("--shrink-for={SHRINK_SECONDS}s")]);
    command.arg("--work").arg(&session.work).arg("--only").args(&subjects);
    if !session.sample.is_whole() {
        command.arg("--catalogue").arg(without_held_back_bugs(&session.folder)?);
    }
    // The exit code 1 says that a fixed version has shown its bug, which changes no score.
    let totals: Totals = session.totals(&mut command, &[0, 1])?;
    if !totals.problems.is_empty() {
        return Err(Failure::new(Exit::Inconclusive, totals.problems.join("; ")));
    }

    let sample = format!("one hunt of {seconds} s for each of {}", counted(subjects.len(), "version"));
    let scores = [
        (
            "reported",
            "[real bugs](#real-bugs) that others have reported, and that a hunt finds",
            totals.reported,
        ),
        ("untuned", "those of them without a fault pattern of their own", totals.untuned),
        ("held-back", "further reported bugs, which are held back as a blind test", totals.held_back),
    ];
    let figure = |(id, title, (found, sought))| {
        (sought > 0).then(|| {
            Figure::new(&format!("{NAME}/{id}"), &sample).scored(title, format!("{found} of {sought}"))
        })
    };
    Ok(scores.into_iter().filter_map(figure).collect())
}

/// A copy of the catalogue for a trial, which must not spend the blind test.
fn without_held_back_bugs(folder: &Path) -> std::io::Result<PathBuf> {
    let (catalogue, copy) = (root().join(CATALOGUE), folder.join("bugs.toml"));
    fs::copy(&catalogue, &copy)?;
    fs::create_dir(folder.join("bugs"))?;
    for file in fs::read_dir(catalogue.with_extension(""))? {
        let file = file?;
        if file.file_name() != "held-back.toml" {
            fs::copy(file.path(), folder.join("bugs").join(file.file_name()))?;
        }
    }
    Ok(copy)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn the_sample_has_the_scored_subjects_of_the_catalogue() {
        let text = fs::read_to_string(root().join(CATALOGUE)).unwrap();
        let scored = text.split("[[subject]]").filter(|subject| subject.contains("\nscored = true"));
        // The first two texts of a subject are its store and its version.
        let name = |subject: &str| Vec::from_iter(subject.split('"').skip(1).step_by(2).take(2)).join("-");
        assert_eq!(BTreeSet::from_iter(scored.map(name)), SUBJECTS.map(str::to_owned).into());
    }
}
