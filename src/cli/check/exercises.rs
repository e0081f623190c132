//! A recorded history of logs, ids, echoes or a bank, from its operations to a verdict.

use checker::history::formats::Recorded;
use checker::history::visible;
use checker::properties::RecordedExercise;
use checker::verdict::{Verdict, counted};
use serde_json::json;
use util::exit::{Exit, Failure};

use super::history::Cost;
use super::names::ProcessNames;
use super::options::Options;
use super::show::{self, RenderedHistory};

/// Judges the history. `None` if it is of another workload, or if the user has named a model.
pub(super) fn check(
    name: &str,
    recorded: &Recorded,
    cost: &Cost<'_>,
    options: &Options,
) -> Result<Option<RenderedHistory>, Failure> {
    let detected =
        RecordedExercise::detect(&recorded.recording).filter(|_| options.specification().is_none());
    let Some(mut exercise) = detected else { return Ok(None) };
    if let (RecordedExercise::Bank { total }, Some(typed)) = (&mut exercise, &options.initial) {
        let why =
            || format!("--initial: a bank starts with a total such as 100, and not with {}", visible(typed));
        *total = Some(typed.trim().parse().map_err(|_| Failure::usage(why()))?);
    }
    let mut verdict = exercise.judge(&recorded.recording, &cost.budget);
    ProcessNames(&recorded.names).in_verdict(&mut verdict);
    let property = exercise.property().name;
    let calls = recorded.recording.counts().all();
    let took = cost.begun.elapsed();
    let exit = match verdict {
        Verdict::Violated(_) => Exit::Differs,
        _ if calls.ok == 0 => Exit::Vacuous,
        Verdict::Inconclusive(_) => Exit::Inconclusive,
        Verdict::Holds(_) => Exit::AsExpected,
    };
    let mut remarks = show::remarks(recorded.cut_off, recorded.times_back);
    remarks.extend(cost.limits.advice(&verdict));
    remarks.extend(left_out(exercise, options));
    remarks.extend(exercise.overdraft(&recorded.recording).map(|balance| {
        format!("a read shows the balance {balance}. Negative balances are not judged, because a history does not say whether accounts may be overdrawn")
    }));
    let mut human = format!(
        "{}: workload {} (detected)\n{}: {} ok, {} failed, {} unknown; judged in {:.3} s\n{}",
        show::style().bold(&visible(name)),
        exercise.name(),
        counted(calls.ok + calls.failed + calls.unknown, "operations"),
        calls.ok,
        calls.failed,
        calls.unknown,
        took.as_secs_f64(),
        show::verdict(property, &verdict, recorded.clock),
    );
    human.extend(remarks.iter().map(|remark| format!("note: {}\n", visible(remark))));
    let value = json!({
        "file": name,
        "model": exercise.name(),
        "model_detected": true,
        "times": show::times(recorded.clock),
        "calls": { "ok": calls.ok, "failed": calls.failed, "unknown": calls.unknown },
        "property": property,
        "result": show::result(&verdict, recorded.clock),
        "took_ms": took.as_millis() as u64,
        "remarks": remarks,
        "exit": exit.code(),
    });
    Ok(Some(RenderedHistory { human, value, exit }))
}

/// Says what was not done.
fn left_out(exercise: RecordedExercise, options: &Options) -> Vec<String> {
    let display_options =
        [(options.display.html.is_some(), "--html"), (options.display.explain, "--explain")];
    let is_bank = matches!(exercise, RecordedExercise::Bank { .. });
    let unused = display_options.into_iter().filter_map(|(given, option)| given.then_some(option));
    let unused = unused.chain(
        options
            .first_for_operations()
            .filter(|option| !(is_bank && ["--initial", "--independent"].contains(option))),
    );
    let mut remarks: Vec<String> = unused
        .map(|option| format!("{option} was left out: it is not for the workload {}", exercise.name()))
        .collect();
    if exercise == (RecordedExercise::Bank { total: None }) {
        remarks.push("the reads were compared with each other; to compare them with the bank's total, pass --initial TOTAL".to_owned());
    }
    if exercise == RecordedExercise::Log {
        remarks.push(
            "messages that are lost at the end of a log are found only if you check the run directory"
                .to_owned(),
        );
    }
    remarks
}
