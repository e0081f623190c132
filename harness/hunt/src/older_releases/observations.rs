//! Turns the files of older releases into observations. They stored each conclusion, but neither its runs nor its time.
//!
//! Invariant: such a conclusion stands until a later command has tested the finding. Its passes do not add to later ones, because nobody
//! knows what they have tested.

use std::path::Path;

use crate::lifecycle::review::Outcome;
use crate::lifecycle::{
    FindingRef, FindingState, Observation, Observed, Review, Timestamp, run_name, run_time,
};
use crate::results::StoredResult;

fn observation(review: &Review, subject: &str, store: Option<String>, time: Timestamp) -> Observation {
    let Review { id, title, same_as, suite, before: rate, .. } = review.clone();
    let is_accepted = review.state() == FindingState::Accepted;
    let finding =
        FindingRef { subject: subject.to_owned(), id, title, same_as, suite, rate, rerun: None, is_accepted };
    let result = Observed::Reviewed { review: Box::new(review.clone()) };
    Observation { finding, store, command: time, time, run: None, result }
}

/// The conclusion of a gate in the directory of one of its runs.
pub(crate) fn of_gate(review: &Review, store: &str, run: &Path) -> Observation {
    let folder = review.suite.as_ref().and_then(|suite| Path::new(suite).parent()?.file_name()?.to_str());
    let time = run_time(run).unwrap_or_default();
    Observation {
        run: Some(run_name(run)),
        ..observation(review, folder.unwrap_or_default(), Some(store.to_owned()), time)
    }
}

/// The conclusions of hunts. A hunt that passed names no run, so its time may be far too early. `gates` can correct that.
pub(crate) fn of_results(results: &[StoredResult], gates: &[Observation]) -> Vec<Observation> {
    let mut all: Vec<Observation> = Vec::new();
    for StoredResult { summary, time, .. } in results.iter().filter(|result| result.summary.started.is_none())
    {
        for review in &summary.earlier {
            // After a fix, a gate would have said "fixed" or "back again". So the gates that said neither came before it.
            let precedes = |gate: &&Observation| {
                matches!(&gate.result, Observed::Reviewed { review: its } if its.id == review.id
                    && matches!(its.state(), FindingState::StillFailing | FindingState::NotReproduced))
            };
            let is_fix = review.outcome == Outcome::Gone;
            let gates = gates.iter().filter(|gate| {
                is_fix && (review.state() == FindingState::Fixed || gate.store != summary.fingerprint)
            });
            let after_gates = gates.filter(precedes).map(|gate| gate.command.next());
            // A hunt may have been moved behind a gate, and the next hunt must still follow it.
            let earlier = all.iter().filter(|observation| {
                observation.finding.id == review.id && observation.store != summary.fingerprint
            });
            let time = after_gates
                .chain(earlier.map(|observation| observation.command.next()))
                .fold(*time, Timestamp::max);
            all.push(observation(review, &summary.subject, summary.fingerprint.clone(), time));
        }
    }
    all
}
