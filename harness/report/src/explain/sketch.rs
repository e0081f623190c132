//! A counterexample as bars: a row for each process or node, the ends of the bars in their order and not to scale.
//!
//! Invariant: one bar lies wholly left of another exactly if its operation ended before the other began.

use checker::verdict::Caller;

use super::Actor;

/// The bars of a counterexample.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sketch {
    /// The names of the rows.
    pub rows: Vec<String>,
    /// A bar for each of the last actors, in their order.
    pub bars: Vec<OperationBar>,
    pub columns: usize,
    /// How many earlier actors have no bar.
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

/// A process has one row, whichever node it talks to.
fn row(actor: &Actor) -> String {
    actor.caller.as_ref().map_or_else(|| actor.who.clone(), |caller| Caller::new(&caller.process).to_string())
}

/// The most bars that a reader can tell apart.
const BARS: usize = 12;
/// The widest text.
const WIDTH: usize = 96;

impl Sketch {
    pub(super) fn new(actors: &[Actor]) -> Self {
        let skipped = actors.len().saturating_sub(BARS);
        let actors = &actors[skipped..];
        let mut rows: Vec<String> = Vec::new();
        // Positions in a history decide, as they do in the judgement. Where there are none, beginnings come first at one time:
        // intervals that touch are concurrent.
        let positioned = actors.iter().all(|actor| actor.events.is_some());
        let is_instant = |actor: &Actor| {
            if positioned { actor.is_initial_value() } else { actor.end == Some(actor.start) }
        };
        let mut ends: Vec<(u64, u8, usize)> = Vec::new();
        for (at, actor) in actors.iter().enumerate() {
            let row = row(actor);
            if !rows.contains(&row) {
                rows.push(row);
            }
            let (begun, ended) = match actor.events {
                Some((begun, ended)) if positioned => (begun as u64, ended.map(|ended| ended as u64)),
                _ => (actor.start, actor.end),
            };
            ends.push((begun, 0, at));
            if let Some(ended) = ended
                && !is_instant(actor)
            {
                ends.push((ended, 1, at));
            }
        }
        ends.sort_unstable();
        let mut bars: Vec<OperationBar> = actors
            .iter()
            .map(|actor| OperationBar {
                letter: actor.letter.clone(),
                row: rows.iter().position(|name| *name == row(actor)).unwrap_or(0),
                from: 0,
                to: None,
            })
            .collect();
        for (column, &(_, side, at)) in ends.iter().enumerate() {
            match side {
                0 => {
                    bars[at].from = column;
                    bars[at].to = is_instant(&actors[at]).then_some(column);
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
