//! How many of the held-back bugs of the bundled store a short hunt finds.

use util::exit::Failure;

use super::figures::{Figure, counted};
use super::plan::{Cost, Measurement, Sample};
use super::session::Session;
use crate::bench::halves::Half;

const NAME: &str = "planted-bugs";
pub(super) const MEASUREMENT: Measurement = Measurement { name: NAME, part: NAME, costs, run };

/// A smaller sample is a trial, which must not show the held-back bugs to a developer.
fn half(sample: Sample) -> (Half, &'static str) {
    if sample.is_whole() { (Half::HeldBack, "held-back") } else { (Half::Development, "development") }
}

fn bugs(sample: Sample) -> usize {
    let all = raftkv::raft::rules::UNSAFE_RULES.iter();
    sample.count(all.filter(|bug| Half::of(bug) == Some(half(sample).0)).count())
}

fn seconds(sample: Sample) -> u32 {
    sample.seconds(60, 20)
}

fn costs(sample: Sample) -> Vec<Cost> {
    // A hunt ends at its first finding, and about half of the hunts have one.
    let (bugs, seconds) = (bugs(sample), seconds(sample));
    vec![
        Cost::new(bugs.div_ceil(2), "hunt that finds nothing", seconds),
        Cost::new(bugs / 2, "hunt with a finding, and its control", seconds / 3),
    ]
}

fn run(session: &mut Session) -> Result<Vec<Figure>, Failure> {
    let ((_, half), seconds) = (half(session.sample), seconds(session.sample));
    let mut command = session.xtask()?;
    command.args([NAME, "--half", half, "--checks", "store-file", "--searches", "1", "--seed", "1"]);
    command.args([format!("--for={seconds}s"), format!("--first={}", bugs(session.sample))]);
    let times: Vec<Option<f64>> = session.totals(&mut command, &[0])?;

    let found = times.iter().flatten().filter(|time| **time <= f64::from(seconds)).count();
    let sample =
        format!("one hunt of {seconds} s for each of {}", counted(times.len(), &format!("{half} bug")));
    let figure = Figure::new(NAME, sample)
        .scored("[planted bugs](#planted-bugs) that a hunt finds", format!("{found} of {}", times.len()));
    Ok(vec![figure.with_value("found", found).with_value("bugs", times.len()).with_value("seconds", seconds)])
}
