//! Whether a limit of the host explains the failures of a run: a disk with little room, or an overload.
//!
//! Invariant: such a limit explains a crash or a loss of service, but never a wrong answer.

use checker::history::Outcome;
use checker::properties::Harm;
use checker::verdict::{Cause, Verdict};
use events::reported::Reported;
use rundir::layout::RunDir;
use rundir::{log_tail, mentions_space};

use crate::limitations::{self, Effect};
use crate::{Check, RECOVERS, RecordedRun, reported, undecided};

/// Why the run has no verdict, if the host explains all that went wrong. If it explains only some violations, these become
/// inconclusive.
pub(crate) fn excuse(dir: &RunDir, recorded: &RecordedRun, checks: &mut [Check]) -> Option<String> {
    let record = recorded.record.as_ref();
    let why = match record.and_then(|record| limitations::reason(record, Effect::VoidsAllButWrongAnswers)) {
        Some(why) => why,
        None if checks.iter().any(|check| is_explicable(check) || is_undecided_outage(check)) => {
            lack_of_room(dir, recorded)?
        }
        None => return None,
    };
    if checks.iter().filter(|check| check.is_violated()).all(is_explicable) {
        return Some(why);
    }
    for check in checks.iter_mut().filter(|check| is_explicable(check)) {
        check.verdict = undecided(why.clone());
    }
    None
}

/// Whether the check is violated in a way that a limit of the host could explain.
fn is_explicable(check: &Check) -> bool {
    let Verdict::Violated(violation) = &check.verdict else { return false };
    match check.harm() {
        Harm::FailedAssertion => violation.evidence.iter().all(|failed| mentions_space(&failed.what)),
        // The claims of a suite and the user's own test fail too if the store stops serving.
        Harm::UnmetExpectation => true,
        harm => harm.may_be_loss_of_service(),
    }
}

/// The advice for such an outage, such as a longer `recovery`, would mislead on a full disk.
fn is_undecided_outage(check: &Check) -> bool {
    check.name == RECOVERS && matches!(check.verdict, Verdict::Inconclusive(Cause::Evidence { .. }))
}

fn lack_of_room(dir: &RunDir, recorded: &RecordedRun) -> Option<String> {
    let Some(record) = &recorded.record else {
        // A disk that stays full has no room for the record either.
        let why = "a node has reported a lack of space, and the host's disk may have been full. Make room for the run directory";
        return has_store_blamed_disk(dir, recorded).then(|| why.to_owned());
    };
    let (disk, why) = limitations::low_host_disk(record)?;
    let has_crashed_before = record.unexpected_exits().any(|exit| exit.at < disk.had_room_at);
    let is_cause = (disk.is_nearly_full() && !has_crashed_before) || has_store_blamed_disk(dir, recorded);
    is_cause.then_some(why)
}

/// Whether the store has reported a lack of space, in a log or to a client, and no fault has filled its disk.
fn has_store_blamed_disk(dir: &RunDir, recorded: &RecordedRun) -> bool {
    if recorded.faults.spans.iter().any(|span| span.kind == nemesis::faults::DISK_FULL && span.was_injected())
    {
        return false;
    }
    let is_logged = |what: Reported| matches!(what, Reported::Line(line) if mentions_space(&line.text));
    log_tail::mentions_space(dir.path())
        || reported::reports(dir).any(|report| is_logged(report.what))
        || recorded.history.operations().any(|call| {
            matches!(call.outcome, Some(Outcome::Failed(why) | Outcome::Unknown(why)) if mentions_space(why))
        })
}

#[cfg(test)]
mod tests {
    use rundir::RunRecord;
    use serde_json::{Value, json};

    use super::*;
    use crate::{Expected, NODES_STAY_UP, violated};

    /// Whether a run with these fields and violations is void, and which violations stay otherwise.
    fn judged(fields: Option<Value>, log: &str, names: &[&str]) -> Result<Vec<String>, String> {
        let out = tempfile::tempdir().unwrap();
        let dir = RunDir::create(out.path(), "s", 1).unwrap();
        std::fs::create_dir_all(dir.file("nodes/n1")).unwrap();
        std::fs::write(dir.file("nodes/n1/stderr.log"), log).unwrap();
        let record = fields.map(|fields| {
            let mut record = serde_json::to_value(RunRecord::empty()).unwrap();
            record.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
            serde_json::from_value(record).unwrap()
        });
        let check = |name: &&str| Check::new(name, Expected::Holds, violated(String::new(), Vec::new()));
        let mut checks = Vec::from_iter(names.iter().map(check));
        match excuse(&dir, &RecordedRun { record, ..RecordedRun::default() }, &mut checks) {
            Some(why) => Err(why),
            None => Ok(checks.into_iter().filter(Check::is_violated).map(|check| check.name).collect()),
        }
    }

    /// A disk that gets full after the time 100.
    fn crash_at(at: u64) -> Option<Value> {
        Some(json!({
            "limitations": [{
                "kind": "low-host-disk", "place": "x", "supply": "bytes", "free": 0, "total": 1 << 30, "had_room_at": 100,
            }],
            "exits": [{ "node": "n1", "at": at, "status": "", "last": "", "facts": {} }],
        }))
    }

    #[test]
    fn a_full_disk_explains_neither_an_earlier_crash_nor_a_wrong_answer() {
        assert!(judged(crash_at(101), "", &[NODES_STAY_UP]).is_err());
        assert_eq!(judged(crash_at(99), "", &[NODES_STAY_UP]).unwrap(), [NODES_STAY_UP]);
        assert_eq!(judged(crash_at(101), "", &[NODES_STAY_UP, "stale-read"]).unwrap(), ["stale-read"]);
    }

    #[test]
    fn without_a_record_the_logs_decide_whether_the_disk_was_full() {
        assert!(judged(None, "PANIC: No space left on device", &["never"]).is_err());
        assert_eq!(judged(None, "PANIC: index out of range", &["never"]).unwrap(), ["never"]);
    }

    #[test]
    fn after_an_overload_only_a_wrong_answer_counts() {
        let overload =
            || Some(json!({ "limitations": [{ "kind": "overload", "delayed_ns": 9, "running_ns": 1 }] }));
        assert!(judged(overload(), "", &[]).unwrap_err().contains("overloaded"));
        assert!(judged(overload(), "", &["recovers", "live"]).is_err());
        assert_eq!(judged(overload(), "", &["recovers", "linearizable"]).unwrap(), ["linearizable"]);
    }
}
