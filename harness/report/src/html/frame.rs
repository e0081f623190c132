//! What all pages share: the head and the foot of the document, facts and tables.

use std::fmt::Write as _;

use super::escape::{html, prose};
use super::page::{Table, Tone};

const STYLE: &str = include_str!("style.css");
const SCRIPT: &str = include_str!("page.js");
/// Nothing is loaded from anywhere.
const POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'";
/// Every page begins with these bytes. They distinguish it from a file of the user.
pub(super) const BEGINNING: &str = "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n<meta \
                                    name=\"generator\" content=\"raftcheck\">\n";

/// The document up to its body.
pub(super) fn open(title: &str) -> String {
    format!(
        "{BEGINNING}<meta http-equiv=\"Content-Security-Policy\" content=\"{POLICY}\">\n<meta name=\"viewport\" \
         content=\"width=device-width, initial-scale=1\">\n<meta name=\"color-scheme\" content=\"light dark\">\n\
         <title>{} - raftcheck</title>\n<style>\n{STYLE}</style>\n</head>\n<body>\n",
        html(title)
    )
}

/// Ends the document. The scripts may use the functions of `page.js`.
pub(super) fn close(text: String, scripts: &[&str]) -> String {
    format!(
        "{text}<footer>raftcheck {} · one file, which loads nothing from anywhere</footer>\n<script>\n{SCRIPT}{}</script>\n\
         </body>\n</html>\n",
        env!("CARGO_PKG_VERSION"),
        scripts.concat()
    )
}

/// Opens the `header`.
pub(super) fn heading(text: &mut String, title: &str) {
    let _ = writeln!(
        text,
        "<header>\n<div class=\"bar\"><h1>{}</h1><button id=\"theme\" type=\"button\" hidden>theme</button></div>",
        prose(title)
    );
}

pub(super) fn pill(tone: Tone, word: &str) -> String {
    format!("<span class=\"pill {}\">{}</span>", tone.class(), html(word))
}

pub(super) fn facts(text: &mut String, facts: &[(&'static str, String)]) {
    text.push_str("<dl class=\"facts\">");
    for (name, value) in facts {
        let _ = write!(text, "<div><dt>{}</dt><dd>{}</dd></div>", html(name), prose(value));
    }
    text.push_str("</dl>\n");
}

/// A table as a section of its own.
pub(super) fn table(text: &mut String, table: &Table) {
    let _ = writeln!(text, "<section><h2>{}</h2>", html(table.title));
    rows(text, table);
    text.push_str("</section>\n");
}

/// A table without its title.
pub(super) fn rows(text: &mut String, table: &Table) {
    let class = if table.head.len() > 5 { " class=\"wide\"" } else { "" };
    let _ = write!(text, "<div class=\"scroll\"><table{class}>");
    if table.head.iter().any(|name| !name.is_empty()) {
        text.push_str("<thead><tr>");
        for name in &table.head {
            let _ = write!(text, "<th>{}</th>", html(name));
        }
        text.push_str("</tr></thead>");
    }
    text.push_str("<tbody>\n");
    for row in &table.rows {
        text.push_str("<tr>");
        for cell in row {
            let missed = if cell == "missed" { " class=\"missed\"" } else { "" };
            let _ = write!(text, "<td{missed}>{}</td>", prose(cell));
        }
        text.push_str("</tr>\n");
    }
    text.push_str("</tbody></table></div>");
}
