//! A measure against that of another cell of the same matrix.
//!
//! The measures of the control run are stored in the directory of the run that is compared with it. So you get the same
//! verdict when you judge that run again. Invariant: without a measured control there is no verdict.

use std::path::PathBuf;

use checker::verdict::{Actor, Evidence};
use rundir::layout::RunDir;
use serde::{Deserialize, Serialize};
use suite::{Claim, Degrades, Factor, Suite, WorseDirection};

use super::{JudgedClaim, holds, violated};
use crate::Figure;
use crate::evidence::{self, RecordedRun};
use crate::measures;

/// The file with what the control measured.
pub const CONTROL: &str = "control.json";

/// The run that another one is compared with.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ControlRun {
    pub cell: String,
    #[serde(serialize_with = "rundir::layout::path_as_text")]
    pub directory: PathBuf,
    /// Each measure that a claim names, such as `latency.p99` or `memory.max of n1`, with its value.
    /// The value is `None` if it could not be measured on a whole run without a freeze.
    pub measured: Vec<(String, Option<f64>)>,
}

impl ControlRun {
    /// Reads the measures of a control cell from the run in this directory.
    pub fn read(suite: &Suite, cell: &str, dir: &RunDir) -> Self {
        let recorded = evidence::read_all(dir);
        let claims = suite.expect.claims().iter().filter_map(|claim| match claim {
            Claim::Degrades(claim) if claim.control == cell => Some(claim),
            _ => None,
        });
        let measured = claims.map(|claim| {
            let measure =
                || measures::measure(&claim.measure, &claim.aggregate, claim.node.as_deref(), &recorded);
            // Of a run that failed or missed its scenario there is a part at most.
            let is_usable =
                recorded.is_whole() && measures::require_undistorted(&claim.measure, &recorded).is_ok();
            let value = if is_usable { measure() } else { None };
            (claim.measured(), value.map(|(value, _)| value))
        });
        Self { cell: cell.to_owned(), directory: dir.path().to_owned(), measured: measured.collect() }
    }
}

/// Whether the measure is worse by the factor.
pub(super) fn degrades(
    claim: &Degrades,
    dir: &RunDir,
    recorded: &RecordedRun,
) -> Result<JudgedClaim, String> {
    let Degrades { measure, aggregate, node, control, factor } = claim;
    let name = claim.measured();
    let no_control = || format!("there is no run of the cell `{control}` to compare {name} with");
    let other: ControlRun = dir.read_json(CONTROL).map_err(|_| no_control())?;
    let (_, theirs) = other.measured.iter().find(|(measured, _)| *measured == name).ok_or_else(no_control)?;
    let theirs = theirs.ok_or_else(|| {
        format!("the run of the cell `{control}` gave no usable {name}, for example because it ended early or raftcheck was frozen")
    })?;
    let ours = measures::measure(measure, aggregate, node.as_deref(), recorded);
    let (ours, unit) = ours.ok_or_else(|| format!("{name} was not measured"))?;
    measures::require_undistorted(measure, recorded)?;
    let worse = match measures::direction(measure) {
        WorseDirection::MoreIsWorse => ratio(ours, theirs),
        WorseDirection::LessIsWorse => ratio(theirs, ours),
    };
    let text = |value| measures::text(value, unit);
    let description =
        format!("{name} is {}, {worse:.2} times worse than the {} of {control}", text(ours), text(theirs));
    let kept = match factor {
        Factor::AtLeast(factor) => worse >= *factor,
        Factor::AtMost(factor) => worse <= *factor,
    };
    if kept {
        let figure = worse.is_normal().then_some(Figure::Factor(worse));
        return Ok(JudgedClaim { verdict: holds(1, format!("comparison: {description}")), figure });
    }
    let end = recorded.history.end();
    let evidence = Evidence::period(0, Some(end), Actor::other("all clients"), description.clone());
    Ok(violated(format!("{description}, and {}", claimed(*factor)), vec![evidence]).into())
}

fn claimed(factor: Factor) -> String {
    match factor {
        Factor::AtLeast(factor) => format!("at least {factor} times is claimed"),
        Factor::AtMost(factor) => format!("at most {factor} times is claimed"),
    }
}

/// `value / base`, where a positive value divided by 0 is infinite, and 0 divided by 0 is 1.
fn ratio(value: f64, base: f64) -> f64 {
    match (value > 0.0, base > 0.0) {
        (false, false) => 1.0,
        (true, false) => f64::INFINITY,
        _ => value / base,
    }
}
