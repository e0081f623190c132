//! A page with one large table of verdicts, such as the profile of a store. The caller supplies every word, in its language.

use std::fmt::Write as _;
use std::path::PathBuf;

pub use super::escape::address;
use super::escape::{html, prose};
use super::frame::{self, pill};
use super::page::Tone;
use crate::document::Document;

const STYLE: &str = include_str!("grid.css");

pub struct Grid {
    /// The language tag of the texts: "en".
    pub language: String,
    pub title: String,
    pub warning: Option<String>,
    pub outcome: Option<Outcome>,
    pub summary: Summary,
    pub columns: Vec<Column>,
    pub sections: Vec<Section>,
    pub footnotes_title: String,
    pub footnotes: Vec<Footnote>,
    /// The lists that are shown below the table.
    pub lists: Vec<List>,
}

/// A result of the whole table, which stands above it.
pub struct Outcome {
    pub tone: Tone,
    pub word: &'static str,
    pub headline: String,
    pub reasons: List,
}

/// A small table that stands first.
pub struct Summary {
    pub title: String,
    pub headings: Vec<String>,
    /// Each has its own heading, and then one statement for each of `headings`.
    pub rows: Vec<Vec<Statement>>,
    pub caption: String,
}

pub struct Statement {
    pub text: String,
    /// The detail that is shown below `text`, in small print.
    pub detail: String,
    pub is_bad: bool,
}

pub struct Column {
    pub title: String,
    /// The lines that are shown below the title, in small print.
    pub lines: Vec<String>,
}

pub struct Section {
    pub title: String,
    pub rows: Vec<Row>,
}

pub struct Row {
    pub title: String,
    pub id: String,
    /// The entries of each column.
    pub cells: Vec<Vec<Entry>>,
}

pub struct Entry {
    /// What tells it from the other entries of its cell.
    pub label: Option<String>,
    /// `None` for an entry without a verdict.
    pub tone: Option<Tone>,
    pub word: String,
    /// A page, from the folder of this one on.
    pub link: Option<PathBuf>,
    /// A few words. A click on them shows the details.
    pub summary: String,
    pub details: Vec<String>,
    /// Positions in [`Grid::footnotes`], counted from 1.
    pub footnotes: Vec<usize>,
    /// Entries with the same result, which stand among the details.
    pub alike: Vec<Entry>,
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
    summary(&mut text, &grid.summary);
    if let Some(outcome) = &grid.outcome {
        list(&mut text, &outcome.reasons);
    }
    for rows in &grid.sections {
        section(&mut text, grid, rows);
    }
    footnotes(&mut text, grid);
    for items in &grid.lists {
        list(&mut text, items);
    }
    text.push_str("</main>\n</div>\n");
    frame::close(text, &[])
}

fn summary(text: &mut String, summary: &Summary) {
    if summary.rows.is_empty() {
        return;
    }
    let _ = write!(
        text,
        "<section class=\"summary\"><div class=\"scroll\"><table><thead><tr><th><h2>{}</h2></th>",
        html(&summary.title)
    );
    for heading in &summary.headings {
        let _ = write!(text, "<th scope=\"col\">{}</th>", html(heading));
    }
    text.push_str("</tr></thead><tbody>\n");
    for (own, statements) in summary.rows.iter().filter_map(|row| row.split_first()) {
        let _ = write!(text, "<tr><th scope=\"row\">{}</th>", statement(own));
        for (heading, one) in summary.headings.iter().zip(statements) {
            let _ = write!(text, "<td data-column=\"{}\">{}</td>", html(heading), statement(one));
        }
        text.push_str("</tr>\n");
    }
    let _ =
        writeln!(text, "</tbody></table></div><p><small>{}</small></p></section>", prose(&summary.caption));
}

fn statement(statement: &Statement) -> String {
    if statement.text.is_empty() {
        return String::new();
    }
    let class = if statement.is_bad { " class=\"harm\"" } else { "" };
    format!("<div{class}>{}{}</div>", prose(&statement.text), small(&statement.detail))
}

fn small(text: &str) -> String {
    if text.is_empty() { String::new() } else { format!("<small>{}</small>", prose(text)) }
}

fn section(text: &mut String, grid: &Grid, section: &Section) {
    let _ =
        write!(text, "<section><div class=\"scroll\"><table style=\"--columns: {}\">", grid.columns.len());
    let _ = write!(text, "<thead><tr><th><h2>{}</h2></th>", html(&section.title));
    for column in &grid.columns {
        let lines: String = column.lines.iter().map(|line| small(line)).collect();
        let _ = write!(text, "<th scope=\"col\">{}{lines}</th>", html(&column.title));
    }
    text.push_str("</tr></thead><tbody>\n");
    for row in &section.rows {
        let _ =
            write!(text, "<tr><th scope=\"row\">{}<small>{}</small></th>", prose(&row.title), html(&row.id));
        for (column, entries) in grid.columns.iter().zip(&row.cells) {
            let _ = write!(text, "<td data-column=\"{}\"><div>", html(&column.title));
            entries.iter().for_each(|item| entry(text, grid, item));
            text.push_str("</div></td>");
        }
        text.push_str("</tr>\n");
    }
    text.push_str("</tbody></table></div></section>\n");
}

fn entry(text: &mut String, grid: &Grid, one: &Entry) {
    text.push_str("<div class=\"entry\">");
    if let Some(label) = &one.label {
        let _ = write!(text, "<span class=\"configuration\">{}</span> ", html(label));
    }
    let verdict = match one.tone {
        Some(tone) => pill(tone, &one.word),
        None => format!("<span class=\"none\">{}</span>", html(&one.word)),
    };
    match &one.link {
        Some(link) => {
            text.push_str(&format!("<a class=\"verdict\" href=\"{}\">{verdict}</a>", address(link)))
        }
        None => text.push_str(&verdict),
    }
    for (number, note) in (1..).zip(&grid.footnotes).filter(|(number, _)| one.footnotes.contains(number)) {
        let _ = write!(
            text,
            " <a class=\"reference\" href=\"#note-{number}\">{} [{number}]</a>",
            html(&note.label)
        );
    }
    if !one.summary.is_empty() {
        let details: String = one.details.iter().map(|line| format!("<p>{}</p>", prose(line))).collect();
        let _ = write!(text, "<details><summary>{}</summary>{details}", html(&one.summary));
        one.alike.iter().for_each(|other| entry(text, grid, other));
        text.push_str("</details>");
    }
    text.push_str("</div>");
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
    let mut document = Document::default();
    document.titled_list(&list.title, &list.lines);
    *text += &document.html();
}
