//! The exceptions that the nodes of a hunt have logged after faults, and survived or died of with an excuse. They are warnings, and fail nothing.
//!
//! Invariant: no exception is listed that any run has logged without a fault, whichever of the two came first, also across parts.

use std::collections::BTreeSet;

use judge::{ExceptionKind, Exceptions, LoggedException};
use serde::{Deserialize, Serialize};

use super::summary::Summary;

/// The most kinds of exception that a hunt lists, and so the most runs that it keeps for them.
const LISTED_MAX: usize = 20;
/// The most kinds that it remembers as logged without faults.
const CONTROL_MAX: usize = 1000;

/// The exceptions of one type and one top frame.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SurvivedException {
    /// The first of them. Its `count` is that of the whole hunt.
    #[serde(flatten)]
    pub logged: LoggedException,
    /// From the start of the hunt to the end of the first run that had it, in wall-clock seconds.
    pub first_after_seconds: f64,
    /// The strategy of that run.
    pub found_by: String,
    /// The directory of that run.
    pub directory: String,
}

impl Summary {
    /// Adds the exceptions of the run in `directory`, which has ended after this many seconds of the hunt.
    pub(super) fn add_exceptions_of_run(
        &mut self,
        run: &Exceptions,
        seconds: f64,
        strategy: &str,
        directory: &str,
    ) {
        let survived = |logged: &LoggedException| SurvivedException {
            logged: logged.clone(),
            first_after_seconds: seconds,
            found_by: strategy.to_owned(),
            directory: directory.to_owned(),
        };
        self.add_exceptions(run.after_faults.iter().map(survived).collect(), run.without_faults.clone());
    }

    pub(super) fn add_exceptions(
        &mut self,
        survived: Vec<SurvivedException>,
        control: BTreeSet<ExceptionKind>,
    ) {
        self.exceptions.retain(|known| !control.contains(&known.logged.kind));
        for mut new in survived {
            if self.exceptions_without_faults.contains(&new.logged.kind) || control.contains(&new.logged.kind)
            {
                continue;
            }
            let has_room = self.exceptions.len() < LISTED_MAX;
            match self.exceptions.iter_mut().find(|known| known.logged.kind == new.logged.kind) {
                Some(known) => {
                    if new.first_after_seconds < known.first_after_seconds {
                        std::mem::swap(known, &mut new);
                    }
                    known.logged.count = known.logged.count.saturating_add(new.logged.count);
                }
                None if has_room => self.exceptions.push(new),
                None => {}
            }
        }
        let room = CONTROL_MAX.saturating_sub(self.exceptions_without_faults.len());
        self.exceptions_without_faults.extend(control.into_iter().take(room));
    }

    /// Whether this run is the one to look at for an exception.
    pub(super) fn has_exception_in(&self, directory: &str) -> bool {
        self.exceptions.iter().any(|exception| exception.directory == directory)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use suite::Language;
    use util::exit::Exit;

    use super::*;
    use crate::tests::clean;
    use crate::text::Detail;

    fn kind() -> ExceptionKind {
        ExceptionKind { type_name: "KeyError".to_owned(), frame: "apply".to_owned() }
    }

    fn hunt_with_exception(seconds: f64, directory: &str) -> Summary {
        let (message, node) = ("7".to_owned(), "n2".to_owned());
        let logged =
            LoggedException { kind: kind(), count: 3, message, node, at: 4_500_000_000, is_fatal: false };
        let run = Exceptions { after_faults: vec![logged], ..Exceptions::default() };
        let mut summary = clean(1);
        summary.add_exceptions_of_run(&run, seconds, "rounds", directory);
        summary
    }

    #[test]
    fn parts_add_their_counts_and_name_the_earliest_run_and_still_pass() {
        let mut all = hunt_with_exception(9.0, "late");
        all.add(serde_json::from_value(json!(hunt_with_exception(2.0, "early"))).unwrap());
        let expected = json!([{
            "type": "KeyError", "frame": "apply", "count": 6, "first_after_seconds": 2.0, "found_by": "rounds",
            "directory": "early", "message": "7", "node": "n2", "at": 4_500_000_000_u64,
        }]);
        assert_eq!((&json!(all)["exceptions"], all.exit()), (&expected, Exit::AsExpected));
        let text = all.text(Detail::Short, Language::En);
        assert!(text.contains("6 x KeyError in apply: 7 (see n2 at 4.5 s in early)"), "{text}");
        assert!(all.text(Detail::Short, Language::Zh).contains("KeyError"));
    }

    #[test]
    fn a_run_without_faults_clears_an_exception_whether_it_comes_before_or_after() {
        let control = Summary { exceptions_without_faults: [kind()].into(), ..clean(2) };
        let listed = hunt_with_exception(1.0, "run");
        for (mut first, second) in [(control.clone(), listed.clone()), (listed, control)] {
            first.add(second);
            assert!(first.exceptions.is_empty() && !first.has_exception_in("run"));
        }
    }
}
