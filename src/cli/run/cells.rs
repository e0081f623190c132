//! The cells of a matrix among the runs: which of them are chosen, and which one another is compared with.

use std::collections::BTreeSet;

use judge::Judged;
use util::exit::Failure;

use super::Job;
use gate::LoadedSuite;

/// The chosen cells, with the controls that they are compared with; all if none is named. `further` has the cells that
/// are not among the suites.
pub(super) fn choose(
    loaded: Vec<LoadedSuite>,
    names: &[String],
    further: &[String],
) -> Result<Vec<LoadedSuite>, Failure> {
    if names.is_empty() {
        return Ok(loaded);
    }
    let cells: BTreeSet<&str> = loaded
        .iter()
        .filter_map(|loaded| loaded.suite.cell.as_deref())
        .chain(further.iter().map(String::as_str))
        .collect();
    if let Some(unknown) = names.iter().find(|name| !cells.contains(name.as_str())) {
        let near = cells.iter().max_by(|one, other| {
            strsim::jaro_winkler(one, unknown).total_cmp(&strsim::jaro_winkler(other, unknown))
        });
        return Err(Failure::usage(match near {
            None => format!("there is no cell `{unknown}`: these suites have no matrix"),
            Some(near) => format!(
                "there is no cell `{unknown}`; did you mean `{near}`? There is {}",
                cells.iter().copied().collect::<Vec<_>>().join(", ")
            ),
        }));
    }
    let chosen = |loaded: &LoadedSuite| loaded.suite.cell.as_ref().is_some_and(|cell| names.contains(cell));
    let controls: BTreeSet<(String, String)> = loaded
        .iter()
        .filter(|loaded| chosen(loaded))
        .filter_map(|loaded| Some((loaded.word.clone(), loaded.suite.control()?.to_owned())))
        .collect();
    let needed = |loaded: &LoadedSuite| {
        loaded.suite.cell.as_ref().is_some_and(|cell| controls.contains(&(loaded.word.clone(), cell.clone())))
    };
    Ok(loaded.into_iter().filter(|loaded| chosen(loaded) || needed(loaded)).collect())
}

/// The run of the control cell with the same seed, if this run is compared with one.
pub(super) fn control<'a>(
    jobs: &[Job<'_>],
    number: usize,
    before: &'a [(usize, Judged)],
) -> Option<&'a Judged> {
    let job = &jobs[number];
    let cell = job.loaded.suite.control()?;
    let is_control = |other: &Job<'_>| {
        other.loaded.word == job.loaded.word
            && other.loaded.suite.cell.as_deref() == Some(cell)
            && other.seed == job.seed
    };
    let (_, judged) = before.iter().find(|(number, _)| is_control(&jobs[*number]))?;
    Some(judged)
}
