//! The reasons for a contradiction between operations: the order of time, what each answer says, and what would have to
//! be different.
//!
//! Invariant: whatever is said to make the operations hold was tried, on these operations alone, by the checker.

use checker::history::{Event, EventBody, History, Op, Operation, Outcome, Reply, Value};
use checker::linearizability;
use checker::verdict::{Budget, Verdict, counted};

use super::{ExplainContext, ProofEntry, Section, time_with};

/// The longest list of sentences under one heading.
const LINES: usize = 12;
/// The most operations of a counterexample for which the explanation looks for changes that would resolve the
/// contradiction.
const TRIED: usize = 16;
/// How often one trial may check its budget. It has only a few operations.
const BUDGET_CHECKS: u32 = 64;
const MEMORY: usize = 1 << 26;

/// The facts that force the contradiction, and the changes that would resolve it. `complete`: these are all its operations.
pub(super) fn sections(
    entries: &[ProofEntry],
    complete: bool,
    context: &ExplainContext<'_>,
) -> Vec<Option<Section>> {
    let found: Option<Vec<Operation<'_>>> =
        entries.iter().map(|entry| entry.operation.map(|at| context.recording.operation(at))).collect();
    let Some(core) = found.filter(|core| !core.is_empty()) else { return Vec::new() };
    let mut values: Vec<String> =
        core.iter().zip(entries).filter_map(|(o, a)| says(o, a, &core, entries)).collect();
    shorten(&mut values);
    let mut resolve = Vec::new();
    if complete && core.len() <= TRIED {
        resolve.extend(unknown_instead(&core, entries, context));
        resolve.extend(leaving_out(&core, entries, context));
        resolve.extend(other_answers(&core, entries, context));
    }
    vec![
        Section::new("What the order of time says", precedences(&core, entries, context)),
        Section::new("What the answers say", values),
        Section::new("What would make it hold", resolve),
    ]
}

/// Describes the part of the history that was examined.
pub(super) fn examined(context: &ExplainContext<'_>) -> Vec<String> {
    let recorded = || context.recording.operations().filter(|o| !context.origin.is_added(o));
    let count = |keep: &dyn Fn(&Operation<'_>) -> bool| recorded().filter(keep).count();
    let answered = count(&|o| o.reply().is_some());
    if answered == 0 {
        return Vec::new();
    }
    let reads = count(&|o| o.op.is_read() && o.reply().is_some());
    let unknown = count(&|o| !o.failed() && o.reply().is_none());
    let keys: std::collections::HashSet<_> = recorded().map(|o| o.op.key()).collect();
    vec![
        format!(
            "{} answered, {reads} of them reads; {unknown} of unknown outcome",
            counted(answered as u64, "operations")
        ),
        format!(
            "{}, at most {} open at a time",
            counted(keys.len() as u64, "keys"),
            counted(open_at_once(context.recording.operations()) as u64, "calls")
        ),
    ]
}

/// The largest number of calls that were open at the same time, those of unknown outcome until they were given up.
fn open_at_once<'h>(operations: impl Iterator<Item = Operation<'h>>) -> usize {
    let mut ends = std::collections::BinaryHeap::new();
    let mut most = 0;
    for operation in operations {
        while ends.peek().is_some_and(|&std::cmp::Reverse(end)| end < operation.invoked.index) {
            ends.pop();
        }
        ends.push(std::cmp::Reverse(operation.completed.map_or(usize::MAX, |point| point.index)));
        most = most.max(ends.len());
    }
    most
}

fn shorten(lines: &mut Vec<String>) {
    let more = lines.len().saturating_sub(LINES);
    if more > 0 {
        lines.truncate(LINES);
        lines.push(format!("and {more} more like these"));
    }
}

/// Lists which operation ended before which other one began. Pairs that follow from other pairs are left out.
fn precedences(core: &[Operation<'_>], entries: &[ProofEntry], context: &ExplainContext<'_>) -> Vec<String> {
    let before =
        |a: usize, b: usize| core[a].acknowledged().is_some_and(|end| end.index < core[b].invoked.index);
    let decimals = context.unit.decimals(entries, context.clock);
    let time = |at| time_with(at, context.clock, context.unit, decimals);
    let mut lines = Vec::new();
    for a in 0..core.len() {
        for b in 0..core.len() {
            let follows = (0..core.len()).any(|c| before(a, c) && before(c, b));
            if !before(a, b) || follows {
                continue;
            }
            let name = &entries[a].letter;
            let other = &entries[b].letter;
            lines.push(match (entries[a].is_initial_value(), entries[a].end) {
                (true, _) | (_, None) => {
                    format!("{name} is before {other}: it is the initial value of the key")
                }
                (_, Some(end)) if end > entries[b].start => format!(
                    "{name} stands before {other} in the file, so {name} comes first; the times say otherwise, {} and {}",
                    time(end),
                    time(entries[b].start)
                ),
                (_, Some(end)) if end == entries[b].start => format!(
                    "{name} ended and {other} began at {}, and the history has them in that order: so {name} comes first",
                    time(end)
                ),
                (_, Some(end)) => format!(
                    "{name} ended at {}, before {other} began at {}: so {name} comes first",
                    time(end),
                    time(entries[b].start)
                ),
            });
        }
    }
    for (_, entry) in core.iter().zip(entries).filter(|(operation, _)| operation.failed()) {
        lines.push(format!(
            "{} was reported as failed, so it counts as if it had never been made",
            entry.letter
        ));
    }
    let is_open = |(operation, _): &(&Operation<'_>, &ProofEntry)| operation.settled().is_none();
    for (_, entry) in core.iter().zip(entries).filter(is_open) {
        let name = &entry.letter;
        lines.push(format!(
            "the outcome of {name} is unknown: it may take effect at any time after it began, or never"
        ));
    }
    shorten(&mut lines);
    lines
}

/// Describes the state of the key when one operation took effect, according to its answer.
fn says(
    operation: &Operation<'_>,
    entry: &ProofEntry,
    core: &[Operation<'_>],
    entries: &[ProofEntry],
) -> Option<String> {
    let name = &entry.letter;
    let origin = |value: &Value| origin(value, core, entries);
    match (operation.op, operation.reply()?) {
        (Op::Read { key }, Reply::Value(Value::List(_))) => Some(format!(
            "{name} saw the whole list {key}: exactly these elements were appended before it, in this order"
        )),
        (Op::Members { key }, Reply::Value(_)) => {
            Some(format!("{name} saw the whole set {key}: exactly these elements were added before it"))
        }
        (Op::Read { key }, Reply::Value(Value::Nil)) => {
            Some(format!("{name} found no value in {key}, and {}", origin(&Value::Nil)))
        }
        (Op::Read { key }, Reply::Value(value)) => {
            Some(format!("{name} read {} from {key}, and {}", short(value), origin(value)))
        }
        (Op::Cas { key, expected, new }, Reply::Done) => Some(format!(
            "{name} swapped: {key} held {} just before it ({}) and {} just after it",
            short(expected),
            origin(expected),
            short(new)
        )),
        (Op::Cas { key, expected, .. }, Reply::Mismatch(found)) => Some(match found {
            Some(found) => {
                format!("{name} was refused: {key} held {} then, and {}", short(found), origin(found))
            }
            None => {
                format!("{name} was refused: {key} did not hold {} at some moment of it", short(expected))
            }
        }),
        _ => None,
    }
}

/// Names the operations among these that wrote the value.
fn origin(value: &Value, core: &[Operation<'_>], entries: &[ProofEntry]) -> String {
    let puts = |operation: &Operation<'_>| match operation.op {
        Op::Write { value: put, .. } => put == value,
        Op::Cas { new, .. } => new == value && !matches!(operation.reply(), Some(Reply::Mismatch(_))),
        Op::Delete { .. } => *value == Value::Nil,
        _ => false,
    };
    let writers: Vec<&str> =
        core.iter().zip(entries).filter(|(o, _)| puts(o)).map(|(_, a)| a.letter.as_str()).collect();
    match (writers.as_slice(), value) {
        ([], Value::Nil) => "the key is absent only before the first write".to_owned(),
        ([], _) => "none of the calls shown here wrote it".to_owned(),
        (_, Value::Nil) => format!("the key is absent at first and after {}", writers.join(", ")),
        ([only], _) => format!("of these only {only} wrote it"),
        (several, _) => format!("{} wrote it", several.join(" and ")),
    }
}

fn short(value: &Value) -> String {
    let text = value.to_string();
    match text.char_indices().nth(60) {
        Some((end, _)) => format!("{}...", &text[..end]),
        None => text,
    }
}

/// A history of these operations alone, some with another answer.
fn history<'h>(core: impl Iterator<Item = (Operation<'h>, Option<Outcome>)>) -> History {
    let mut events: Vec<(usize, Event)> = Vec::new();
    for (operation, answer) in core {
        let event = |time, body| Event { time, process: operation.process, node: None, body };
        let invoked = operation.invoked;
        events.push((invoked.index, event(invoked.time, EventBody::Invoke(operation.op.clone()))));
        if let (Some(end), Some(outcome)) = (operation.completed, answer.or(operation.outcome.cloned())) {
            events.push((end.index, event(end.time, EventBody::Complete(outcome))));
        }
    }
    events.sort_by_key(|(index, _)| *index);
    History { events: events.into_iter().map(|(_, event)| event).collect() }
}

fn can_be_explained(history: &History, context: &ExplainContext<'_>) -> bool {
    let looks = std::sync::atomic::AtomicU32::new(0);
    let expired = || looks.fetch_add(1, std::sync::atomic::Ordering::Relaxed) > BUDGET_CHECKS;
    let budget = Budget { expired: &expired, memory_bytes: MEMORY };
    let verdict =
        linearizability::check_specification(history, context.specification, context.failed_cas, &budget);
    matches!(verdict, Verdict::Holds(_))
}

/// Names the failed operations, if treating their outcomes as unknown would resolve the contradiction.
fn unknown_instead(
    core: &[Operation<'_>],
    entries: &[ProofEntry],
    context: &ExplainContext<'_>,
) -> Option<String> {
    let unknown = |operation: &Operation<'_>| operation.failed().then(|| Outcome::Unknown(String::new()));
    let failed: Vec<&str> = core
        .iter()
        .zip(entries)
        .filter(|(operation, _)| operation.failed())
        .map(|(_, entry)| entry.letter.as_str())
        .collect();
    let all = history(core.iter().map(|&operation| (operation, unknown(&operation))));
    (!failed.is_empty() && can_be_explained(&all, context))
        .then(|| format!("an unknown outcome of {} instead of a failure", failed.join(" and ")))
}

/// Names each operation whose removal would resolve the contradiction.
fn leaving_out(
    core: &[Operation<'_>],
    entries: &[ProofEntry],
    context: &ExplainContext<'_>,
) -> Option<String> {
    let without = |out: usize| {
        let others = core.iter().enumerate().filter(|(at, _)| *at != out);
        can_be_explained(&history(others.map(|(_, o)| (*o, None))), context)
    };
    let needed: Vec<&str> =
        (0..core.len()).filter(|&at| without(at)).map(|at| entries[at].letter.as_str()).collect();
    match needed.len() {
        0 => None,
        all if all == core.len() => {
            Some("leaving out any one of these operations: each is needed for the contradiction".to_owned())
        }
        _ => Some(format!("without {} the others can be explained", needed.join(", or without "))),
    }
}

/// The values that the reads would have had to see.
fn other_answers(
    core: &[Operation<'_>],
    entries: &[ProofEntry],
    context: &ExplainContext<'_>,
) -> Vec<String> {
    let mut values: Vec<Value> = vec![Value::Nil];
    for operation in core {
        match operation.op {
            Op::Write { value, .. } => values.push(value.clone()),
            Op::Cas { expected, new, .. } => values.extend([expected.clone(), new.clone()]),
            _ => {}
        }
    }
    values.sort();
    values.dedup();
    let mut lines = Vec::new();
    for (at, entry) in entries.iter().enumerate() {
        let (Op::Read { .. }, Some(Reply::Value(seen))) = (core[at].op, core[at].reply()) else { continue };
        if matches!(seen, Value::List(_)) {
            continue;
        }
        let holds = |value: &&Value| {
            let answer = Outcome::Ok(Reply::Value((*value).clone()));
            let changed = core.iter().enumerate();
            let changed = changed.map(|(other, o)| (*o, (other == at).then(|| answer.clone())));
            *value != seen && can_be_explained(&history(changed), context)
        };
        let fitting: Vec<String> = values.iter().filter(holds).map(short).collect();
        if !fitting.is_empty() {
            lines.push(format!(
                "{} reading {} instead of {}",
                entry.letter,
                fitting.join(" or "),
                short(seen)
            ));
        }
    }
    shorten(&mut lines);
    lines
}
