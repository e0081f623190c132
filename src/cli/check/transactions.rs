//! A history of transactions, from its bytes to a verdict.

use std::fmt::Write as _;
use std::io::Read;

use checker::history::formats::ReadError;
use checker::history::visible;
use checker::transactions::{self, Fate, MicroOp, RecordedTransactions};
use checker::verdict::{Budget, Verdict};
use serde_json::json;

use super::history::{Cost, InputCount, unreadable};
use super::names::ProcessNames;
use super::options::Options;
use super::picture;
use super::show::{self, RenderedHistory};
use crate::exit::Exit;

/// Judges the history in `text`.
pub(super) fn check(
    name: String,
    text: &mut (dyn Read + Send),
    (cost, input_count): (&Cost<'_>, InputCount),
    options: &Options,
) -> Result<RenderedHistory, String> {
    let why = "single operations, and these are transactions";
    let left_out = options.first_for_operations().map(|option| input_count.left_out(&name, option, why));
    let left_out = left_out.transpose()?;
    let level = options.level().name();
    let recorded = match transactions::read_from(text, &cost.budget) {
        Ok(recorded) => recorded,
        Err(ReadError::Spent(cause)) => return Ok(show::unread(&name, level, cause, cost, options)),
        Err(error) => return Err(unreadable(&name, &error)),
    };
    let memory_bytes = cost.budget.memory_bytes.saturating_sub(recorded.transactions.bytes());
    let budget = Budget { memory_bytes, ..cost.budget };
    let verdict = transactions::check(&recorded.transactions, options.level(), &budget);
    let mut shown = shown(&name, &recorded, (&verdict, left_out), options, cost);
    shown.human.push_str(&picture::of_transactions(
        &name,
        level,
        &recorded,
        &verdict,
        shown.exit,
        &options.showing,
    )?);
    Ok(shown)
}

fn shown(
    name: &str,
    recorded: &RecordedTransactions,
    (verdict, left_out): (&Verdict, Option<String>),
    options: &Options,
    cost: &Cost<'_>,
) -> RenderedHistory {
    let took = cost.begun.elapsed();
    let all = &recorded.transactions;
    let count = |fate| all.list.iter().filter(|transaction| transaction.fate == fate).count();
    let (ok, failed, unknown) = (count(Fate::Committed), count(Fate::Aborted), count(Fate::Unknown));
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
        Verdict::Holds(_) if !all.list.iter().any(|one| one.steps.iter().any(read)) => {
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
        "{}: model list-append, --consistency {level}\n{} transactions on {} lists: {ok} committed, {failed} aborted, {unknown} \
         unknown; judged in {:.3} s",
        show::style().bold(&visible(name)),
        all.list.len(),
        all.keys.len(),
        took.as_secs_f64()
    );
    human.push_str(&show::verdict(level, &verdict, recorded.clock));
    for remark in &remarks {
        let _ = writeln!(human, "note: {}", visible(remark));
    }
    let value = json!({
        "file": name,
        "model": "list-append",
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
