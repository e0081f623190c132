//! The samples of the measurements, and the time that follows from them.
//!
//! Invariant: on 2 cores, a part takes at most 45 minutes, and all parts together at most three hours.

use std::fmt::Write as _;

use util::exit::Failure;

use super::figures::Figure;
use super::session::Session;

/// The part that only builds. Any other part begins with these builds too, if they are missing.
const BUILD: &str = "build";
const BUILDS: [Cost; 2] = [Cost::new(1, "unoptimised xtask", 240), Cost::new(1, "optimised build", 780)];

pub(super) struct Measurement {
    /// The id of each of its figures is this name, or begins with it and a slash.
    pub(super) name: &'static str,
    pub(super) part: &'static str,
    /// What `run` does with this sample.
    pub(super) costs: fn(Sample) -> Vec<Cost>,
    pub(super) run: fn(&mut Session) -> Result<Vec<Figure>, Failure>,
}

impl Measurement {
    pub(super) fn seconds(&self, sample: Sample) -> u32 {
        (self.costs)(sample).iter().map(Cost::seconds).sum()
    }
}

/// Some runs of one kind.
#[derive(Clone, Copy)]
pub(super) struct Cost {
    count: usize,
    what: &'static str,
    seconds_each: u32,
    jobs: usize,
}

impl Cost {
    pub(super) const fn new(count: usize, what: &'static str, seconds_each: u32) -> Self {
        Self { count, what, seconds_each, jobs: 1 }
    }

    pub(super) const fn installs(count: usize) -> Self {
        Self::new(count, "installation", 25)
    }

    pub(super) const fn side_by_side(self, jobs: usize) -> Self {
        Self { jobs, ..self }
    }

    fn seconds(&self) -> u32 {
        self.count.div_ceil(self.jobs) as u32 * self.seconds_each
    }
}

/// A share of the whole sample, in percent.
#[derive(Clone, Copy, Debug)]
pub(super) struct Sample(pub(super) u32);

impl Sample {
    pub(super) fn is_whole(self) -> bool {
        self.0 == 100
    }

    /// This share of a count, rounded up.
    pub(super) fn count(self, whole: usize) -> usize {
        (whole * self.0 as usize).div_ceil(100)
    }

    pub(super) fn first<T>(self, all: &[T]) -> &[T] {
        &all[..self.count(all.len())]
    }

    /// This share of a time, but no less than a verdict needs.
    pub(super) fn seconds(self, whole: u32, least: u32) -> u32 {
        (whole * self.0 / 100).max(least)
    }
}

/// The measurements that have one of these names, or belong to such a part. No name means all.
pub(super) fn choose<'a>(all: &'a [Measurement], names: &[String]) -> Result<Vec<&'a Measurement>, Failure> {
    let fits = |measurement: &Measurement, name: &str| [measurement.name, measurement.part].contains(&name);
    if let Some(name) = names.iter().find(|name| *name != BUILD && !all.iter().any(|one| fits(one, name))) {
        return Err(Failure::usage(format!(
            "there is no part `{name}`. `cargo xtask measure --list` names them"
        )));
    }
    Ok(all.iter().filter(|one| names.is_empty() || names.iter().any(|name| fits(one, name))).collect())
}

struct Part {
    name: &'static str,
    /// The costs, each with the name of its measurement.
    costs: Vec<(&'static str, Cost)>,
}

impl Part {
    fn seconds(&self) -> u32 {
        self.costs.iter().map(|(_, cost)| cost.seconds()).sum()
    }
}

fn parts(measurements: &[&Measurement], sample: Sample) -> Vec<Part> {
    let mut parts = vec![Part { name: BUILD, costs: BUILDS.map(|cost| (BUILD, cost)).to_vec() }];
    for own in measurements.chunk_by(|one, next| one.part == next.part) {
        let costs = own.iter().flat_map(|one| (one.costs)(sample).into_iter().map(|cost| (one.name, cost)));
        parts.push(Part { name: own[0].part, costs: costs.filter(|(_, cost)| cost.count > 0).collect() });
    }
    parts
}

pub(super) fn list(measurements: &[&Measurement], sample: Sample) -> String {
    let parts = parts(measurements, sample);
    let mut text = String::new();
    for part in &parts {
        let _ = writeln!(text, "{}: {} min", part.name, part.seconds().div_ceil(60));
        for (name, Cost { count, what, seconds_each, jobs }) in &part.costs {
            let name = if *name == part.name { String::new() } else { format!("{name}: ") };
            let jobs = if *jobs > 1 { format!(", {jobs} at a time") } else { String::new() };
            let _ = writeln!(text, "  {count:3} x {seconds_each:3} s  {name}{what}{jobs}");
        }
    }
    format!("{text}in all: {} min on 2 cores\n", parts.iter().map(Part::seconds).sum::<u32>().div_ceil(60))
}

#[cfg(test)]
mod tests {
    use super::super::MEASUREMENTS;
    use super::*;

    #[test]
    fn a_part_takes_at_most_45_minutes_and_all_take_at_most_three_hours() {
        let all = choose(MEASUREMENTS, &[]).unwrap();
        let (parts, list) = (parts(&all, Sample(100)), list(&all, Sample(100)));
        for part in &parts {
            assert!(part.seconds() <= 45 * 60, "{list}");
            assert_eq!(parts.iter().filter(|other| other.name == part.name).count(), 1, "{list}");
        }
        assert!(parts.iter().map(Part::seconds).sum::<u32>() <= 3 * 60 * 60, "{list}");
    }

    #[test]
    fn runs_side_by_side_take_whole_rounds() {
        assert_eq!(Cost::new(7, "run", 10).side_by_side(3).seconds(), 30);
    }

    #[test]
    fn the_smallest_sample_is_not_empty() {
        assert_eq!((Sample(1).first(&[7, 8, 9]), Sample(1).seconds(60, 10)), (&[7][..], 10));
    }

    #[test]
    fn a_name_chooses_a_part_or_one_of_its_measurements() {
        let count = |name: &str| choose(MEASUREMENTS, &[name.to_owned()]).map(|chosen| chosen.len()).ok();
        assert_eq!(["speed", "checker", "build", "sped"].map(count), [Some(3), Some(1), Some(0), None]);
    }
}
