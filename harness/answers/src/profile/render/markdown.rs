//! The table as GitHub's Markdown, with one table for each topic.

use report::html::grid::address;

use super::{Footnote, Section, Table, TableCell, words};
use crate::Verdict;

impl Table {
    pub fn markdown(&self) -> String {
        let mut blocks = vec![format!("# {}", escape(&self.title))];
        blocks.extend(self.warning.iter().map(|warning| format!("**{}**", escape(warning))));
        if let Some(gate) = &self.gate {
            blocks.push(format!("## {}", words::gate_heading(self.language)));
            blocks.push(format!("**{}** {}", gate.word, escape(&gate.headline)));
            blocks.push(bullets(&gate.changes));
        }
        for section in &self.sections {
            blocks.push(format!("## {}", section.title));
            blocks.push(self.markdown_table(section));
        }
        if !self.footnotes.is_empty() {
            blocks.push(format!("## {}", words::notes_heading(self.language)));
            let lines: Vec<String> =
                (1..).zip(&self.footnotes).map(|(number, note)| footnote(number, note)).collect();
            blocks.push(lines.join("\n"));
        }
        blocks.push(format!("## {}", words::stores_heading(self.language)));
        let store = |(title, text): (&String, &String)| format!("* **{}**: {}", escape(title), escape(text));
        blocks.push(self.columns.iter().zip(&self.stores).map(store).collect::<Vec<_>>().join("\n"));
        blocks.push(format!("## {}", words::legend_heading(self.language)));
        blocks.push(bullets(&self.legend));
        blocks.retain(|block| !block.is_empty());
        blocks.join("\n\n") + "\n"
    }

    fn markdown_table(&self, section: &Section) -> String {
        let titles: Vec<String> = self.columns.iter().map(|title| escape(title)).collect();
        let mut lines = vec![
            format!("| {} | {} |", words::situation_heading(self.language), titles.join(" | ")),
            format!("|---|{}", "---|".repeat(titles.len())),
        ];
        for row in &section.rows {
            let cells: Vec<String> = row.cells.iter().map(|cell| self.markdown_cell(cell)).collect();
            let id = escape(&format!("`{}`", row.id));
            lines.push(format!("| {}<br>{id} | {} |", escape(&row.situation), cells.join(" | ")));
        }
        lines.join("\n")
    }

    fn markdown_cell(&self, cell: &TableCell) -> String {
        let mut verdict = cell.word.clone();
        if cell.verdict == Some(Verdict::Unsafe) {
            verdict = format!("**{verdict}**");
        }
        if let Some(page) = &cell.page {
            verdict = format!("[{verdict}]({})", address(page));
        }
        let mut lines = vec![verdict, escape(&cell.brief)];
        lines.extend(cell.footnotes.iter().map(|number| escape(&self.reference(*number))));
        lines.retain(|line| !line.is_empty());
        lines.join("<br>")
    }
}

fn footnote(number: usize, note: &Footnote) -> String {
    let label = match &note.link {
        Some(link) => format!("[{}]({})", note.label, link.replace('(', "%28").replace(')', "%29")),
        None => note.label.clone(),
    };
    if note.text.is_empty() {
        format!("{number}. {label}")
    } else {
        format!("{number}. {label}: {}", escape(&note.text))
    }
}

fn bullets(lines: &[String]) -> String {
    lines.iter().map(|line| format!("* {}", escape(line))).collect::<Vec<_>>().join("\n")
}

/// Keeps a text from becoming markup. What stands between two backticks stays code.
fn escape(text: &str) -> String {
    // Only single backticks in pairs are sure to be read as code.
    let has_code =
        text.matches('`').count().is_multiple_of(2) && !text.contains("``") && !text.contains('\\');
    let mut safe = String::new();
    let mut is_code = false;
    for character in text.chars() {
        if character == '`' && has_code {
            is_code = !is_code;
        } else if character == '|' || (!is_code && "\\`*_[]<>&~".contains(character)) {
            safe.push('\\');
        }
        safe.push(character);
    }
    safe
}
