//! A verdict as a few aligned lines of plain text, for a terminal or a log.
//!
//! Invariant: the text is a function of the verdict alone, without colours, so that it can be compared and pasted. A
//! front end that wants colour or HTML reads the [`Verdict`] itself.

use std::fmt::{self, Write as _};

use super::{Cause, Evidence, ProcessNamer, Verdict, process_name};

/// The decimals of a time, unless more are needed to tell two times apart.
const DECIMALS: usize = 3;
/// With this many, a time in seconds has all its nanoseconds.
const DECIMALS_MAX: usize = 9;

/// The width of a column of names. A longer name sticks out of it, because a name may come from a store, and a format panics at a width
/// beyond 16 bits.
pub fn column_width<'a>(names: impl Iterator<Item = &'a str>) -> usize {
    const WIDTH_MAX: usize = 200;
    names.map(|name| name.chars().count()).filter(|width| *width <= WIDTH_MAX).max().unwrap_or(0)
}

/// Renders the verdict of the property of this name. Ends with a newline.
pub fn render(property: &str, verdict: &Verdict) -> String {
    render_since(property, verdict, 0)
}

/// Renders a verdict with the times of a clock that showed `zero` nanoseconds at the time 0.
pub fn render_since(property: &str, verdict: &Verdict, zero: i64) -> String {
    let at = |time: u64, decimals| milliseconds_with((time as i64).wrapping_add(zero), decimals);
    render_with(property, verdict, &at, "ms", &process_name)
}

/// Like [`render`], with times in seconds, and with the clients of the evidence named by `namer`.
pub fn render_in_seconds(property: &str, verdict: &Verdict, namer: ProcessNamer<'_>) -> String {
    render_with(property, verdict, &seconds_with, "s", namer)
}

fn render_with(
    property: &str,
    verdict: &Verdict,
    at: &dyn Fn(u64, usize) -> String,
    unit: &str,
    namer: ProcessNamer<'_>,
) -> String {
    let mut text = String::new();
    // Writing to a String cannot fail.
    let _ = match verdict {
        Verdict::Holds(coverage) => {
            let power = match coverage.power.and_then(|power| power.percent()) {
                Some(0) => "; the check might have missed a stale read".to_owned(),
                Some(100) => "; the check would have caught every simulated stale read".to_owned(),
                Some(percent) => {
                    format!("; the check would have caught at least {percent} % of simulated stale reads")
                }
                None => String::new(),
            };
            let examined = coverage.text();
            writeln!(text, "{property}: no violation found in {examined}{power}")
        }
        Verdict::Violated(counterexample) => {
            let _ = writeln!(text, "{property}: VIOLATED");
            let _ = writeln!(text, "  {}", counterexample.summary);
            put_evidence(&mut text, &counterexample.evidence, at, unit, namer);
            Ok(())
        }
        Verdict::Inconclusive(cause) => writeln!(text, "{property}: inconclusive: {cause}"),
    };
    text
}

impl fmt::Display for Cause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Cause::Time { reached } => write!(f, "the time budget ran out: {reached}"),
            Cause::Memory { reached } => write!(f, "the memory budget ran out: {reached}"),
            Cause::Evidence { reason } => write!(f, "not enough evidence: {reason}"),
            Cause::Model { reason } => write!(f, "no model fits: {reason}"),
        }
    }
}

fn put_evidence(
    text: &mut String,
    evidence: &[Evidence],
    at: &dyn Fn(u64, usize) -> String,
    unit: &str,
    namer: ProcessNamer<'_>,
) {
    let decimals = distinct_decimals(evidence.iter().map(|e| (e.start, e.end)), at);
    let at = |time| at(time, decimals);
    let times: Vec<(String, String)> = evidence.iter().map(|e| (at(e.start), until(e, at))).collect();
    let actors: Vec<String> = evidence.iter().map(|e| e.actor.text(namer)).collect();
    let widths = (
        times.iter().map(|t| t.0.len()).max().unwrap_or(0),
        times.iter().map(|t| t.1.len()).max().unwrap_or(0),
        column_width(actors.iter().map(String::as_str)),
    );
    for ((item, (start, end)), who) in evidence.iter().zip(&times).zip(&actors) {
        let _ = writeln!(
            text,
            "  {start:>a$}{end:<b$} {unit}  {who:<c$}  {what}",
            a = widths.0,
            b = widths.1,
            c = widths.2,
            what = item.what
        );
    }
}

fn until(evidence: &Evidence, at: impl Fn(u64) -> String) -> String {
    match evidence.end {
        Some(end) if end == evidence.start => String::new(),
        Some(end) => format!(" .. {}", at(end)),
        None => " .. open".to_owned(),
    }
}

/// A time in milliseconds with three decimals, without its unit.
pub fn milliseconds(nanoseconds: i64) -> String {
    milliseconds_with(nanoseconds, DECIMALS)
}

/// Like [`milliseconds`], with up to six decimals.
pub fn milliseconds_with(nanoseconds: i64, decimals: usize) -> String {
    let sign = if nanoseconds < 0 { "-" } else { "" };
    let size = nanoseconds.unsigned_abs();
    let fraction = format!("{:06}", size % 1_000_000);
    format!("{sign}{}.{fraction:.decimals$}", size / 1_000_000)
}

/// A time in seconds with three decimals, without its unit.
pub fn seconds(nanoseconds: u64) -> String {
    seconds_with(nanoseconds, DECIMALS)
}

/// Like [`seconds`], with this many decimals.
pub fn seconds_with(nanoseconds: u64, decimals: usize) -> String {
    format!("{:.decimals$}", nanoseconds as f64 / 1e9)
}

/// The fewest decimals, from three on, with which `text` prints no two different starts or ends of these periods as equal.
/// A proof rests on the order of its times, so it would look wrong otherwise.
pub fn distinct_decimals(
    periods: impl IntoIterator<Item = (u64, Option<u64>)>,
    text: impl Fn(u64, usize) -> String,
) -> usize {
    let mut times =
        Vec::from_iter(periods.into_iter().flat_map(|(start, end)| [start, end.unwrap_or(start)]));
    times.sort_unstable();
    times.dedup();
    let are_distinct = |decimals: &usize| {
        times.array_windows().all(|&[one, next]| text(one, *decimals) != text(next, *decimals))
    };
    (DECIMALS..DECIMALS_MAX).find(are_distinct).unwrap_or(DECIMALS_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::ProcessId;
    use crate::verdict::{Actor, Caller, Counterexample, Coverage, Power};

    fn item(start: u64, end: Option<u64>, actor: Actor, what: &str) -> Evidence {
        Evidence::period(start, end, actor, what.to_owned())
    }

    fn client(process: u64, node: &str) -> Actor {
        Actor::Client(Caller::new(ProcessId(process)).via(Some(node)))
    }

    #[test]
    fn a_violation_is_a_sentence_and_a_table() {
        let verdict = Verdict::Violated(Counterexample::new(
            "read r3 -> 17 saw an old value: write r3 = 18 had replaced 17 before this read began",
            vec![
                item(9_500_000, Some(12_250_000), client(3, "n2"), "write r3 = 17"),
                item(1_204_000_500, None, client(12, "n3"), "write r3 = 18 (outcome unknown)"),
                item(1_300_000_000, Some(1_300_000_000), Actor::node("n1"), "leads term 4"),
            ],
        ));
        insta::assert_snapshot!(render("linearizable", &verdict), @r"
        linearizable: VIOLATED
          read r3 -> 17 saw an old value: write r3 = 18 had replaced 17 before this read began
             9.500 .. 12.250 ms  process 3 via n2   write r3 = 17
          1204.000 .. open   ms  process 12 via n3  write r3 = 18 (outcome unknown)
          1300.000           ms  n1                 leads term 4
        ");
    }

    #[test]
    fn times_get_the_decimals_that_tell_them_apart() {
        let decimals = |end, start| distinct_decimals([(0, Some(end)), (start, None)], seconds_with);
        assert_eq!(decimals(17_565_000_000, 17_566_000_000), 3);
        assert_eq!(decimals(17_565_000_000, 17_565_000_000), 3);
        assert_eq!(decimals(17_565_100_000, 17_565_400_000), 4);
        assert_eq!(decimals(17_565_000_001, 17_565_000_002), 9);
    }

    #[test]
    fn the_power_of_a_history_is_shown_in_percent() {
        let power = Some(Power { tried: 7, refuted: 2 });
        let holds = Verdict::Holds(Coverage { power, ..Coverage::new(3, "operations") });
        insta::assert_snapshot!(render("linearizable", &holds), @"linearizable: no violation found in 3 operations; the check would have caught at least 28 % of simulated stale reads");
        let power = Some(Power { tried: 7, refuted: 7 });
        let strong = Verdict::Holds(Coverage { power, ..Coverage::new(3, "operations") });
        assert!(render("linearizable", &strong).ends_with("would have caught every simulated stale read\n"));
        let power = Some(Power { tried: 7, refuted: 0 });
        let weak = Verdict::Holds(Coverage { power, ..Coverage::new(3, "operations") });
        assert!(render("linearizable", &weak).contains("might have missed a stale read"));
    }

    #[test]
    fn the_other_verdicts_take_one_line() {
        let holds = Verdict::Holds(Coverage::new(12_000, "operations"));
        let unclear = Verdict::Inconclusive(Cause::Time { reached: "key r1: after 3 operations".to_owned() });
        insta::assert_snapshot!(render("linearizable", &holds) + &render("lost-commits", &unclear), @r"
        linearizable: no violation found in 12000 operations
        lost-commits: inconclusive: the time budget ran out: key r1: after 3 operations
        ");
    }
}
