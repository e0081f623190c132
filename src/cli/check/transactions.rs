//! A history of transactions, from its bytes to a verdict.

use std::fmt::Write as _;
use std::io::Read;

use checker::history::formats::{ReadError, Recorded};
use checker::history::visible;
use checker::transactions::{self, Fate, MicroOp, Objects, RecordedTransactions, Transactions};
use checker::verdict::{Budget, Verdict, counted};
use serde_json::json;
use util::exit::{Exit, Failure};

use super::display;
use super::history::{Cost, InputCount, unreadable};
use super::names::ProcessNames;
use super::options::Options;
use super::show::{self, RenderedHistory};

/// Judges the history in `text`.
pub(super) fn check(
    name: String,
    text: &mut (dyn Read + Send),
    objects: Objects,
    cost: &Cost<'_>,
    input_count: InputCount,
    options: &Options,
) -> Result<RenderedHistory, Failure> {
    let left_out = left_out(&name, input_count, options)?;
    match objects.read_from(text, &cost.budget) {
        Ok(recorded) => judge(&name, &recorded, objects, left_out, cost, options),
        Err(ReadError::Spent(cause)) => Ok(show::unread(&name, options.level().name(), cause, cost, options)),
        Err(error) => Err(unreadable(&name, &error)),
    }
}

/// Judges a history in raftcheck's own format, if it is one of transactions that are judged at a level.
pub(super) fn check_own(
    name: &str,
    recorded: &Recorded,
    cost: &Cost<'_>,
    input_count: InputCount,
    options: &Options,
) -> Option<Result<RenderedHistory, Failure>> {
    let (transactions, found) =
        Transactions::of(&recorded.recording).ok().filter(|(all, _)| !all.elements.is_empty())?;
    let objects = options.objects(|| Some(found)).filter(|objects| *objects == found)?;
    let Recorded { clock, cut_off, times_back, .. } = *recorded;
    let recorded =
        RecordedTransactions { transactions, clock, cut_off, times_back, names: recorded.names.clone() };
    Some(
        left_out(name, input_count, options)
            .and_then(|left_out| judge(name, &recorded, objects, left_out, cost, options)),
    )
}

/// The note about an option that means nothing for transactions.
fn left_out(name: &str, input_count: InputCount, options: &Options) -> Result<Option<String>, Failure> {
    let why = "single operations, and these are transactions";
    options.first_for_operations().map(|option| input_count.left_out(name, option, why)).transpose()
}

fn judge(
    name: &str,
    recorded: &RecordedTransactions,
    objects: Objects,
    left_out: Option<String>,
    cost: &Cost<'_>,
    options: &Options,
) -> Result<RenderedHistory, Failure> {
    let memory_bytes = cost.budget.memory_bytes.saturating_sub(recorded.transactions.bytes());
    let budget = Budget { memory_bytes, ..cost.budget };
    let verdict = transactions::check_at(&recorded.transactions, objects, options.level(), &budget);
    let mut rendered = render(name, recorded, objects, &verdict, left_out, options, cost);
    (cost.keep)(&rendered);
    let level = options.level().name();
    let explained =
        display::of_transactions(name, level, recorded, objects, &verdict, rendered.exit, &options.display)?;
    rendered.human.push_str(&explained);
    Ok(rendered)
}

fn render(
    name: &str,
    recorded: &RecordedTransactions,
    objects: Objects,
    verdict: &Verdict,
    left_out: Option<String>,
    options: &Options,
    cost: &Cost<'_>,
) -> RenderedHistory {
    let took = cost.begun.elapsed();
    let all = &recorded.transactions;
    let count = |fate| all.list.iter().filter(|transaction| transaction.fate == fate).count();
    let ok = count(Fate::Committed);
    let failed = count(Fate::Aborted);
    let unknown = count(Fate::Unknown);
    let level = options.level().name();
    let mut remarks = show::remarks(recorded.cut_off, recorded.times_back);
    remarks.extend(cost.limits.advice(verdict).into_iter().chain(left_out));
    let read = |step: &MicroOp| matches!(step, MicroOp::Read { seen: Some(_), .. });
    let exit = match verdict {
        Verdict::Violated(_) => Exit::Differs,
        Verdict::Inconclusive(_) => Exit::Inconclusive,
        Verdict::Holds(_) if ok == 0 => {
            remarks
                .push("no transaction committed, so this history could not have shown anything".to_owned());
            Exit::Vacuous
        }
        Verdict::Holds(_) if !all.list.iter().any(|transaction| transaction.steps.iter().any(read)) => {
            remarks.push(show::NOTHING_READ.to_owned());
            Exit::Vacuous
        }
        Verdict::Holds(_) => Exit::AsExpected,
    };
    let mut verdict = verdict.clone();
    ProcessNames(&recorded.names).in_verdict(&mut verdict);
    let mut human = String::new();
    // Writing to a String cannot fail.
    let _ = writeln!(
        human,
        "{}: model {}, --consistency {level}\n{} on {}: {ok} committed, {failed} aborted, {unknown} \
         unknown; judged in {:.3} s",
        show::style().bold(&visible(name)),
        objects.model(),
        counted(all.list.len() as u64, "transactions"),
        counted(all.keys.len() as u64, objects.plural()),
        took.as_secs_f64()
    );
    human.push_str(&show::verdict(level, &verdict, recorded.clock));
    for remark in &remarks {
        let _ = writeln!(human, "note: {}", visible(remark));
    }
    let value = json!({
        "file": name,
        "model": objects.model(),
        "times": show::times(recorded.clock),
        "keys": all.keys.len(),
        "calls": { "ok": ok, "failed": failed, "unknown": unknown },
        "property": level,
        "result": show::result(&verdict, recorded.clock),
        "took_ms": took.as_millis() as u64,
        "remarks": remarks,
        "exit": exit.code(),
    });
    RenderedHistory { human, value, exit }
}
