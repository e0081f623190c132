//! A counterexample as bars: a row for each process or node, the ends of the bars in their order and not to scale.
//!
//! Invariant: one bar lies wholly left of another exactly if its operation ended before the other began.

use checker::verdict::ProcessNamer;

use super::ProofEntry;

/// The bars of a counterexample.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sketch {
    /// The names of the rows.
    pub rows: Vec<String>,
    /// A bar for each of the last entries, in their order.
    pub bars: Vec<OperationBar>,
    pub columns: usize,
    /// How many earlier entries have no bar.
    pub skipped: usize,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OperationBar {
    pub letter: String,
    pub row: usize,
    /// The column in which it begins.
    pub from: usize,
    /// The column in which it ends; `None` if it is open, the same as `from` for an instant.
    pub to: Option<usize>,
}

/// The most bars that a reader can tell apart.
const BARS: usize = 12;
/// The widest text.
const WIDTH: usize = 96;

impl Sketch {
    pub(super) fn new(entries: &[ProofEntry], namer: ProcessNamer<'_>) -> Self {
        // A process has one row, whichever node it talks to.
        let row = |entry: &ProofEntry| {
            entry.actor.caller().map_or_else(|| entry.who.clone(), |caller| namer(caller.process))
        };
        let skipped = entries.len().saturating_sub(BARS);
        let entries = &entries[skipped..];
        let mut rows: Vec<String> = Vec::new();
        // Positions in a history decide, as they do in the judgement. Where there are none, beginnings come first at one time:
        // intervals that touch are concurrent.
        let positioned = entries.iter().all(|entry| entry.events.is_some());
        let is_instant = |entry: &ProofEntry| {
            if positioned { entry.is_initial_value() } else { entry.end == Some(entry.start) }
        };
        let mut ends: Vec<(u64, u8, usize)> = Vec::new();
        for (at, entry) in entries.iter().enumerate() {
            let row = row(entry);
            if !rows.contains(&row) {
                rows.push(row);
            }
            let (begun, ended) = match entry.events {
                Some((begun, ended)) if positioned => (begun as u64, ended.map(|ended| ended as u64)),
                _ => (entry.start, entry.end),
            };
            ends.push((begun, 0, at));
            if let Some(ended) = ended
                && !is_instant(entry)
            {
                ends.push((ended, 1, at));
            }
        }
        ends.sort_unstable();
        let mut bars: Vec<OperationBar> = entries
            .iter()
            .map(|entry| OperationBar {
                letter: entry.letter.clone(),
                row: rows.iter().position(|name| *name == row(entry)).unwrap_or(0),
                from: 0,
                to: None,
            })
            .collect();
        for (column, &(_, side, at)) in ends.iter().enumerate() {
            match side {
                0 => {
                    bars[at].from = column;
                    bars[at].to = is_instant(&entries[at]).then_some(column);
                }
                _ => bars[at].to = Some(column),
            }
        }
        Self { rows, bars, columns: ends.len(), skipped }
    }

    /// The bars in plain text, a line for each row. Empty if they would be too wide.
    pub fn text(&self) -> String {
        let margin = self.rows.iter().map(|row| row.chars().count()).max().unwrap_or(0) + 2;
        let letters = self.bars.iter().map(|bar| bar.letter.chars().count()).max().unwrap_or(1);
        if self.columns == 0 {
            return String::new();
        }
        let step = (WIDTH.saturating_sub(margin) / self.columns).min(8);
        if step < 2 + letters / 2 {
            return String::new();
        }
        let mut text = String::new();
        for (number, row) in self.rows.iter().enumerate() {
            let mut line = vec![' '; self.columns * step + letters + 1];
            for bar in self.bars.iter().filter(|bar| bar.row == number) {
                put(&mut line, bar, step, self.columns);
            }
            let line: String = line.into_iter().collect();
            let pad = margin - row.chars().count();
            text.push_str(format!("{row}{}{line}", " ".repeat(pad)).trim_end());
            text.push('\n');
        }
        text
    }
}

fn put(line: &mut [char], bar: &OperationBar, step: usize, columns: usize) {
    let from = bar.from * step;
    let letters: Vec<char> = bar.letter.chars().collect();
    if bar.to == Some(bar.from) {
        line[from] = '*';
        line[from + 1..][..letters.len()].copy_from_slice(&letters);
        return;
    }
    let to = bar.to.map_or(columns * step, |to| to * step);
    line[from] = '|';
    line[from + 1..to].fill('-');
    line[to] = if bar.to.is_some() { '|' } else { '>' };
    let middle = from + 1 + (to - from - 1).saturating_sub(letters.len()) / 2;
    line[middle..][..letters.len()].copy_from_slice(&letters);
}
