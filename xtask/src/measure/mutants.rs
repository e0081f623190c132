//! How many of the planted mistakes of gokv the gate catches.

use serde::Deserialize;
use util::exit::Failure;

use super::figures::{Figure, counted};
use super::plan::{Cost, Measurement, Sample};
use super::session::Session;
use crate::optimised::root;

const NAME: &str = "mutants";
pub(super) const MEASUREMENT: Measurement = Measurement { name: NAME, part: NAME, costs, run };

const MISTAKES: &str = include_str!("../../../real-stores/mutants/gokv/mistakes.toml");
/// The time of a whole gate on gokv.
pub(super) const GATE_SECONDS: u32 = 150;

/// The names of the mistakes, by their outcome.
#[derive(Deserialize)]
struct Totals {
    caught: Vec<String>,
    other: Vec<String>,
    missed: Vec<String>,
}

fn mistakes(sample: Sample) -> usize {
    sample.count(MISTAKES.lines().filter(|line| !line.is_empty() && !line.starts_with('#')).count())
}

fn costs(sample: Sample) -> Vec<Cost> {
    // Only the mistakes that no rule catches need a whole gate, and those are three in eight.
    let mistakes = mistakes(sample);
    vec![Cost::new(mistakes, "scenario of a rule", 20), Cost::new(mistakes * 3 / 8, "gate", GATE_SECONDS)]
}

fn run(session: &mut Session) -> Result<Vec<Figure>, Failure> {
    if !session.install_packages("gokv", &["golang-go"])? {
        return Err(session.nothing_installed());
    }
    let mut command = session.script("real-stores/mutants/score");
    command.arg(root().join("real-stores/mutants/gokv/store.yaml"));
    command.arg(format!("--first={}", mistakes(session.sample)));
    let Totals { caught, other, missed } = session.totals(&mut command, &[0])?;

    let all = caught.len() + other.len() + missed.len();
    let mut sample = format!("one attempt for each of {} of gokv", counted(all, "mistake"));
    if !other.is_empty() {
        sample += &format!("; {} more with only other violations", other.len());
    }
    let uncaught = Vec::from_iter(other.iter().chain(&missed).map(|name| format!("`{name}`")));
    let figure = Figure::new(NAME, sample)
        .scored("[mutants](#mutants) that the gate catches", format!("{} of {all}", caught.len()))
        .with_value("uncaught", if uncaught.is_empty() { "none".to_owned() } else { uncaught.join(", ") });
    Ok(vec![figure])
}
