//! The steps of a scenario on the page: what each step wanted, when, and what was seen.
//!
//! Invariant: however many steps there were, the last one is shown, because a run that missed a step ended there.

use checker::verdict::seconds;
use rundir::{FaultSpan, Nanos, StepRecord, StepStatus};

use super::escape::clip;
use super::page::{Band, Table};

/// Rows of the table.
const STEPS: usize = 400;
/// Characters of a text.
const LONG: usize = 240;

/// The steps that do nothing to a store that it does not see every day: those that control other steps, calls, and elections.
const ORDINARY: &str = "wait assert if let repeat for-each parallel call begin retry put get delete cas append add members lock unlock \
                        grant-lease campaign elect timers";

/// Whether a step has done something to the store that may be the cause of a violation, such as `wipe`.
pub(super) fn interferes(step: &StepRecord) -> bool {
    let verb = step.step.split([':', ' ']).next().unwrap_or_default();
    step.came == StepStatus::Done && ORDINARY.split(' ').all(|ordinary| ordinary != verb)
}

pub(super) fn is_during(step: &StepRecord, at: Nanos) -> bool {
    (step.from..=step.t).contains(&at)
}

/// The steps that interfered without a fault, as bands beside those of the faults.
pub(super) fn bands(steps: &[StepRecord], faults: &[FaultSpan]) -> Vec<Band> {
    let of_plan = faults.iter().filter(|fault| fault.crash_point().is_none());
    let times: Vec<Nanos> = of_plan.flat_map(|fault| [Some(fault.start), fault.end()]).flatten().collect();
    let has_no_fault = |step: &&StepRecord| !times.iter().any(|at| is_during(step, *at));
    let band = |step: &StepRecord| Band {
        from: step.from,
        to: Some(step.t),
        label: clip(&step.step, LONG),
        detail: clip(&step.seen, LONG),
    };
    steps.iter().filter(|step| interferes(step)).filter(has_no_fault).take(STEPS).map(band).collect()
}

/// The table; `None` of a run without steps.
pub(super) fn table(steps: &[StepRecord]) -> Option<Table> {
    let last = steps.last()?;
    let mut rows: Vec<Vec<String>> = steps.iter().take(STEPS).map(row).collect();
    if steps.len() > STEPS {
        let between = steps.len() - STEPS;
        rows[STEPS - 1] = vec![String::new(); HEAD.len()];
        rows[STEPS - 1][1] = format!("{between} more");
        rows.push(row(last));
    }
    Some(Table { title: "Steps", head: HEAD.to_vec(), rows })
}

const HEAD: [&str; 6] = ["line", "step", "began", "done", "seen", "label, note"];

fn row(step: &StepRecord) -> Vec<String> {
    let at = |time: u64| format!("{} s", seconds(time));
    let seen = match step.came {
        StepStatus::Done => step.seen.clone(),
        StepStatus::Otherwise => format!("did not happen: {}", step.seen),
        StepStatus::Missed => format!("MISSED: {}", step.seen),
    };
    let notes: Vec<&str> = [&step.label, &step.note].into_iter().flatten().map(String::as_str).collect();
    vec![
        step.line.to_string(),
        clip(&step.step, LONG),
        at(step.from),
        at(step.t),
        clip(&seen, LONG),
        clip(&notes.join(": "), LONG),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    fn step(line: usize, came: StepStatus) -> StepRecord {
        StepRecord {
            action: None,
            from: 1_500_000_000,
            t: 2_000_000_000,
            line,
            step: "wait: role(n1) = leader".to_owned(),
            label: Some("led".to_owned()),
            note: None,
            seen: "role(n1) is follower@1".to_owned(),
            came,
        }
    }

    #[test]
    fn a_step_has_its_times_and_what_was_seen() {
        assert!(table(&[]).is_none());
        let table =
            table(&[step(7, StepStatus::Done), step(8, StepStatus::Missed)]).expect("there are steps");
        assert_eq!(
            table.rows[0],
            ["7", "wait: role(n1) = leader", "1.500 s", "2.000 s", "role(n1) is follower@1", "led"]
        );
        assert_eq!(table.rows[1][4], "MISSED: role(n1) is follower@1");
        assert!(table.rows.iter().all(|row| row.len() == table.head.len()));
    }

    #[test]
    fn of_many_steps_the_last_one_is_there() {
        let mut steps: Vec<StepRecord> = (0..900).map(|line| step(line, StepStatus::Done)).collect();
        steps.push(step(900, StepStatus::Missed));
        let table = table(&steps).expect("there are steps");
        assert_eq!(table.rows.len(), STEPS + 1);
        assert_eq!(table.rows[STEPS - 1][1], "501 more");
        assert_eq!(table.rows[STEPS][0], "900");
        assert!(table.rows.iter().all(|row| row.len() == table.head.len()));
    }
}
