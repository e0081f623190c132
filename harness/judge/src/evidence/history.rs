//! The history, line by line into the form in which long ones are held.
//!
//! Invariant: what stands before a damaged line, or was read before the budget was over, is judged: a violation in it is one of
//! the whole.

use std::fs::File;
use std::io::{self, BufRead, BufReader};

use checker::history::jsonl::{Ending, JsonlReader};
use checker::history::{Event, EventBody, Malformed, Recorder};
use checker::verdict::{Budget, Cause};
use rundir::layout::RunDir;
use util::files::named;

use super::RecordedRun;
use crate::restores::Rewriter;

/// Lines between two checks of the budget.
const LINES_PER_BUDGET_CHECK: usize = 4096;
/// Bytes that are read at once.
const BUFFER: usize = 256 << 10;

pub(super) fn read(dir: &RunDir, recorded: &mut RecordedRun, budget: &Budget<'_>) {
    let path = dir.file("history.jsonl");
    let file = match File::open(&path) {
        Ok(file) => BufReader::with_capacity(BUFFER, file),
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            recorded.damage = Some("no history was recorded".to_owned());
            return;
        }
        Err(error) => {
            recorded.damage = Some(named(&path, error).to_string());
            return;
        }
    };
    let mut recorder = Recorder::default();
    match read_lines(file, Rewriter::new(recorded.restores.clone()), &mut recorder, budget) {
        Ok(End::Whole(Ending::Complete)) => {}
        Ok(End::Whole(Ending::Truncated(line))) => recorded
            .reading_remarks
            .push(format!("the history is cut off in line {line}; it was judged up to there")),
        Ok(End::Spent(cause)) => recorded.history_spent = Some(cause),
        Err(problem) => recorded.damage = Some(format!("{}: {problem}", path.display())),
    }
    recorded.history = recorder.finish();
}

/// Why there is no more to read.
enum End {
    Whole(Ending),
    Spent(Cause),
}

fn read_lines(
    mut text: impl BufRead,
    mut rewriter: Rewriter,
    recorder: &mut Recorder,
    budget: &Budget<'_>,
) -> Result<End, String> {
    let mut reader = JsonlReader::default();
    let mut line = Vec::new();
    for number in 1.. {
        if number % LINES_PER_BUDGET_CHECK == 0
            && let Some(cause) = spent(recorder, budget)
        {
            return Ok(End::Spent(cause));
        }
        line.clear();
        if text.read_until(b'\n', &mut line).map_err(|error| error.to_string())? == 0 {
            break;
        }
        if let Some(mut event) = reader.line(number, &line).map_err(|error| error.to_string())? {
            rewriter.rewrite(&mut event);
            take(recorder, event).map_err(|malformed| format!("line {number}: {}", malformed.problem))?;
        }
    }
    reader.finish().map(End::Whole).map_err(|error| error.to_string())
}

fn take(recorder: &mut Recorder, event: Event) -> Result<(), Malformed> {
    let Event { time, process, node, body } = event;
    match body {
        EventBody::Invoke(op) => recorder.invoke(time, process, node.as_deref(), op),
        EventBody::Complete(outcome) => recorder.complete(time, process, node.as_deref(), outcome),
    }
}

/// Why nothing more is read.
fn spent(recorder: &Recorder, budget: &Budget<'_>) -> Option<Cause> {
    let reached = || format!("the history was read up to operation {}", recorder.len());
    if (budget.expired)() {
        return Some(Cause::Time { reached: reached() });
    }
    (recorder.held() > budget.memory_bytes).then(|| Cause::Memory { reached: reached() })
}
