//! An explanation as plain text for a terminal.

use std::fmt::Write as _;

use checker::history::formats::Clock;

use super::{Explanation, ProofEntry};

/// The explanation as lines of plain text. Ends with a newline.
pub fn text(explanation: &Explanation) -> String {
    let mut text = String::new();
    // Writing to a String cannot fail.
    let _ = writeln!(text, "{}: {}", explanation.property, explanation.sentence);
    if explanation.left_out > 0 {
        let _ = writeln!(
            text,
            "  the last {} of {} operations:",
            explanation.entries.len(),
            explanation.entries.len() + explanation.left_out
        );
    }
    for line in explanation.sketch.text().lines() {
        let _ = writeln!(text, "    {line}");
    }
    put_actors(&mut text, explanation);
    put_cycle(&mut text, explanation);
    for section in &explanation.points {
        let _ = writeln!(text, "  {}:", section.heading);
        for line in &section.lines {
            let _ = writeln!(text, "    - {line}");
        }
    }
    text
}

fn put_actors(text: &mut String, explanation: &Explanation) {
    let rows: Vec<[String; 3]> = explanation
        .entries
        .iter()
        .map(|entry| [entry.letter.clone(), entry.who.clone(), when(entry, explanation)])
        .collect();
    let width = |column: usize| checker::verdict::column_width(rows.iter().map(|row| row[column].as_str()));
    let widths = [width(0), width(1), width(2)];
    for (row, entry) in rows.iter().zip(&explanation.entries) {
        let _ = writeln!(
            text,
            "    {:<a$}  {:<b$}  {:<c$}  {}",
            row[0],
            row[1],
            row[2],
            entry.what,
            a = widths[0],
            b = widths[1],
            c = widths[2]
        );
    }
}

fn put_cycle(text: &mut String, explanation: &Explanation) {
    let Some(first) = explanation.cycle.first() else { return };
    let mut line = format!("T{}", first.from);
    for arrow in &explanation.cycle {
        let _ = write!(line, " --{}--> T{}", arrow.relation, arrow.to);
    }
    let _ = writeln!(text, "  The cycle:\n    {line}");
    for arrow in &explanation.cycle {
        let _ =
            writeln!(text, "    T{} before T{} ({}): {}", arrow.from, arrow.to, arrow.relation, arrow.why);
    }
}

/// When an operation was, with its lines where they are known.
pub(crate) fn when(entry: &ProofEntry, explanation: &Explanation) -> String {
    let Explanation { clock, unit, .. } = *explanation;
    let symbol = unit.symbol();
    if entry.is_initial_value() {
        return String::new();
    }
    let decimals = unit.decimals(&explanation.entries, clock);
    let short = |at: u64| match clock {
        Clock::Lines => at.to_string(),
        Clock::Nanoseconds | Clock::Since(_) => unit.number(at, clock, decimals),
    };
    let span = match entry.end {
        Some(end) if end == entry.start => short(end),
        Some(end) => format!("{} .. {}", short(entry.start), short(end)),
        None => format!("{} .. open", short(entry.start)),
    };
    match (clock, entry.lines) {
        (Clock::Lines, _) => format!("lines {span}"),
        (_, Some((begun, ended))) => {
            let ended = ended.map_or_else(|| "-".to_owned(), |line| line.to_string());
            format!("{span} {symbol} (lines {begun}, {ended})")
        }
        (_, None) => format!("{span} {symbol}"),
    }
}
