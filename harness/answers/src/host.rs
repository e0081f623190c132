//! Finds the rows whose faults this host cannot inject, before any time goes into the calibration.
//!
//! Invariant: the recording process decides, with the checks that it makes before every run. So a row is left out only if its run
//! would have been refused.

use runs::Runner;
use suite::{Case, Lack, Language, NotTested, localized};
use util::exit::{Exit, Failure};

use crate::answer::Answer;
use crate::rows::Row;
use crate::subject::Subject;

/// The result of trying the mechanisms that some rows need.
pub struct HostCheck {
    /// The answers of the rows that cannot be tested on this host.
    pub untested: Vec<Answer>,
}

impl HostCheck {
    /// Finds the rows that cannot be tested on this host, without starting a node. Fails if the host cannot
    /// run any cluster.
    pub fn new(runner: &Runner, subject: &Subject, rows: &[&Row]) -> Result<Self, Failure> {
        let check = |_, row: &&Row, _: &dyn Fn(String)| {
            let Ok(fitted) = subject.fit(row, Case::Worst, None)? else { return Ok(None) };
            match runner.host_lack(&fitted.suite)? {
                Some((Lack::Sandbox, why)) => Err(Failure::new(Exit::Unavailable, why)),
                Some((lack, why)) => {
                    Ok(Some(Answer::untested(row, NotTested::Host { lack: Some(lack), why })))
                }
                None => Ok(None),
            }
        };
        let results = runner.in_order(runs::load::cores(), rows, check, |_| ());
        Ok(Self { untested: results.into_iter().filter_map(Result::transpose).collect::<Result<_, _>>()? })
    }

    /// One line for each thing that the host lacks, with the number of rows that need it.
    pub fn sentences(&self, language: Language) -> Vec<String> {
        let mut counts = std::collections::BTreeMap::<String, usize>::new();
        for reason in self.untested.iter().filter_map(|answer| answer.not_tested.as_ref()) {
            *counts.entry(reason.sentence(language)).or_default() += 1;
        }
        let line = |(why, count): (String, usize)| {
            let rows = if count == 1 { "row" } else { "rows" };
            localized!(language, "有 {count} 行无法测试。{why}", "{count} {rows} will not be tested. {why}")
        };
        counts.into_iter().map(line).collect()
    }
}
