//! Writes the saved figures into the marked regions of the manual.
//!
//! A region lies between `<!-- measured NAME -->` and `<!-- end -->`. The name is `scores` for the table of all scores, the id of a
//! figure for its own table, or `ID.VALUE` for a value within a sentence.

use std::path::Path;

use util::exit::Failure;
use util::files;

use super::figures::{Figure, Origin, save, table};
use crate::optimised::root;

const PAGES: [&str; 7] = [
    "README.md",
    "README.zh.md",
    "docs/evidence/isolation.md",
    "docs/evidence/performance.md",
    "docs/evidence/real-stores.md",
    "docs/evidence/track-record.md",
    "docs/raft/designs.md",
];
const BEGIN: &str = "<!-- measured ";
const END: &str = "<!-- end -->";

/// Writes the pages of the manual to the same paths below `out`.
pub(super) fn write(out: &Path, figures: &[Figure]) -> Result<(), Failure> {
    for page in PAGES {
        let file = root().join(page);
        let text = std::fs::read_to_string(&file).map_err(|error| files::named(&file, error))?;
        let text = filled(&text, figures).map_err(|why| Failure::harness(format!("{page}: {why}")))?;
        save(&out.join(page), &text)?;
    }
    Ok(())
}

fn filled(page: &str, figures: &[Figure]) -> Result<String, String> {
    let mut pieces = page.split(BEGIN);
    let mut text = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let (name, rest) = piece.split_once(" -->").ok_or(format!("a mark `{BEGIN}` lacks its ` -->`"))?;
        let (_, after) = rest.split_once(END).ok_or(format!("the region `{name}` lacks its `{END}`"))?;
        let content =
            content(name, figures).ok_or(format!("the figure has nothing for the region `{name}`"))?;
        text += &format!("{BEGIN}{name} -->{content}{END}{after}");
    }
    Ok(text)
}

/// `None` if the figure has no such value, or no table.
fn content(name: &str, figures: &[Figure]) -> Option<String> {
    if name == "scores" {
        return Some(format!("\n\n{}\n\n", scores(figures)));
    }
    let (id, value) = name.split_once('.').map_or((name, None), |(id, value)| (id, Some(value)));
    let Some(figure) = figures.iter().find(|figure| figure.id == id) else {
        return Some("(not measured)".to_owned());
    };
    if let Some(value) = value {
        return figure.values.get(value).cloned();
    }
    let (table, Origin { build, hardware }) = (figure.table.join("\n"), &figure.origin);
    let caption = format!("Sample: {}. Measured with raftcheck {build}, on {hardware}.", sample(figure));
    (!table.is_empty()).then(|| format!("\n\n{table}\n\n{caption}\n\n"))
}

fn scores(figures: &[Figure]) -> String {
    let row = |figure: &Figure| {
        let (score, origin) = (figure.score.clone()?, figure.origin.clone());
        Some(vec![
            score.title,
            format!("**{}**", score.result),
            sample(figure),
            origin.build,
            origin.hardware,
        ])
    };
    let head = ["score", "result", "sample", "raftcheck", "hardware"];
    table(&head, &Vec::from_iter(figures.iter().filter_map(row))).join("\n")
}

fn sample(figure: &Figure) -> String {
    match &figure.not_run[..] {
        [] => figure.sample.clone(),
        stores => format!("{}; not run: {}", figure.sample, stores.join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use super::super::figures;
    use super::*;

    #[test]
    fn the_pages_show_the_saved_figures() {
        let figures = figures::load(root()).unwrap();
        let pages = PAGES.map(|page| std::fs::read_to_string(root().join(page)).unwrap());
        for (name, page) in PAGES.iter().zip(&pages) {
            assert!(*page == filled(page, &figures).unwrap(), "{name}: run `cargo xtask measure --pages`");
        }
        let tables = figures.iter().filter(|figure| !figure.table.is_empty());
        for name in tables.map(|figure| figure.id.as_str()).chain(["scores"]) {
            assert_eq!(pages.concat().matches(&format!("{BEGIN}{name} -->")).count(), 1, "{name}");
        }
    }

    #[test]
    fn only_the_regions_change_and_a_wrong_mark_is_refused() {
        let figures = [Figure::new("bugs", "all").with_value("found", 3)];
        let page = |value| format!("It found <!-- measured bugs.found -->{value}<!-- end --> of 1.\n");
        assert_eq!(filled(&page(1), &figures), Ok(page(3)));
        for wrong in [page(1).replace("found -", "lost -"), page(1).replace(END, "") + &page(1)] {
            assert!(filled(&wrong, &figures).is_err(), "{wrong}");
        }
    }
}
