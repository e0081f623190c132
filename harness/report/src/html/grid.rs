//! A page with one large table of verdicts, such as the profile of a store. The caller supplies every word, in its language.

use std::fmt::Write as _;
use std::path::PathBuf;

pub use super::escape::address;
use super::escape::{html, prose};
use super::frame::{self, pill};
use super::page::Tone;

const STYLE: &str = include_str!("grid.css");

pub struct Grid {
    /// The language tag of the texts: "en".
    pub language: &'static str,
    pub title: String,
    pub warning: Option<String>,
    pub outcome: Option<Outcome>,
    pub columns: Vec<String>,
    pub sections: Vec<Section>,
    pub footnotes_title: String,
    pub footnotes: Vec<Footnote>,
    /// They stand below the table.
    pub lists: Vec<List>,
}

/// A result of the whole table, which stands above it.
pub struct Outcome {
    pub tone: Tone,
    pub word: &'static str,
    pub headline: String,
    pub reasons: List,
}

pub struct Section {
    pub title: String,
    pub rows: Vec<Row>,
}

pub struct Row {
    pub title: String,
    pub id: String,
    pub cells: Vec<Cell>,
}

pub struct Cell {
    /// `None` for a cell without a verdict.
    pub tone: Option<Tone>,
    pub word: String,
    /// A page, from the folder of this one on.
    pub link: Option<PathBuf>,
    /// A few words. A click on them shows the details.
    pub summary: String,
    pub details: Vec<String>,
    /// Positions in [`Grid::footnotes`], counted from 1.
    pub footnotes: Vec<usize>,
}

pub struct Footnote {
    pub label: String,
    pub text: String,
    /// An http or https address.
    pub link: Option<String>,
}

pub struct List {
    pub title: String,
    pub lines: Vec<String>,
}

pub fn render(grid: &Grid) -> String {
    let mut text = frame::open(&grid.title);
    let _ = writeln!(text, "<style>\n{STYLE}</style>\n<div lang=\"{}\">", grid.language);
    frame::heading(&mut text, &grid.title);
    if let Some(warning) = &grid.warning {
        let _ = writeln!(text, "<p class=\"result missed\">{}</p>", prose(warning));
    }
    if let Some(outcome) = &grid.outcome {
        let _ = writeln!(
            text,
            "<p class=\"result\">{} {}</p>",
            pill(outcome.tone, outcome.word),
            prose(&outcome.headline)
        );
    }
    text.push_str("</header>\n<main class=\"grid\">\n");
    if let Some(outcome) = &grid.outcome {
        list(&mut text, &outcome.reasons);
    }
    for one in &grid.sections {
        section(&mut text, grid, one);
    }
    footnotes(&mut text, grid);
    for one in &grid.lists {
        list(&mut text, one);
    }
    text.push_str("</main>\n</div>\n");
    frame::close(text, &[])
}

fn section(text: &mut String, grid: &Grid, section: &Section) {
    let _ =
        write!(text, "<section><div class=\"scroll\"><table style=\"--columns: {}\">", grid.columns.len());
    let _ = write!(text, "<thead><tr><th><h2>{}</h2></th>", html(&section.title));
    for column in &grid.columns {
        let _ = write!(text, "<th scope=\"col\">{}</th>", html(column));
    }
    text.push_str("</tr></thead><tbody>\n");
    for row in &section.rows {
        let _ =
            write!(text, "<tr><th scope=\"row\">{}<small>{}</small></th>", prose(&row.title), html(&row.id));
        for (column, one) in grid.columns.iter().zip(&row.cells) {
            let _ = write!(text, "<td data-column=\"{}\"><div>", html(column));
            cell(text, grid, one);
            text.push_str("</div></td>");
        }
        text.push_str("</tr>\n");
    }
    text.push_str("</tbody></table></div></section>\n");
}

fn cell(text: &mut String, grid: &Grid, cell: &Cell) {
    let verdict = match cell.tone {
        Some(tone) => pill(tone, &cell.word),
        None => format!("<span class=\"none\">{}</span>", html(&cell.word)),
    };
    match &cell.link {
        Some(link) => {
            text.push_str(&format!("<a class=\"verdict\" href=\"{}\">{verdict}</a>", address(link)))
        }
        None => text.push_str(&verdict),
    }
    for (number, note) in (1..).zip(&grid.footnotes).filter(|(number, _)| cell.footnotes.contains(number)) {
        let _ = write!(
            text,
            " <a class=\"reference\" href=\"#note-{number}\">{} [{number}]</a>",
            html(&note.label)
        );
    }
    if !cell.summary.is_empty() {
        let details: String = cell.details.iter().map(|line| format!("<p>{}</p>", prose(line))).collect();
        let _ = write!(text, "<details><summary>{}</summary>{details}</details>", html(&cell.summary));
    }
}

fn footnotes(text: &mut String, grid: &Grid) {
    if grid.footnotes.is_empty() {
        return;
    }
    let _ = writeln!(text, "<section><h2>{}</h2><ol>", html(&grid.footnotes_title));
    for (number, note) in (1..).zip(&grid.footnotes) {
        let label = match &note.link {
            Some(link) => format!("<a href=\"{}\" rel=\"noreferrer\">{}</a>", html(link), html(&note.label)),
            None => html(&note.label),
        };
        let _ = writeln!(text, "<li id=\"note-{number}\"><b>{label}</b> {}</li>", prose(&note.text));
    }
    text.push_str("</ol></section>\n");
}

fn list(text: &mut String, list: &List) {
    if !list.lines.is_empty() {
        let items: String = list.lines.iter().map(|line| format!("<li>{}</li>\n", prose(line))).collect();
        let _ = writeln!(text, "<section><h2>{}</h2><ul>\n{items}</ul></section>", html(&list.title));
    }
}
