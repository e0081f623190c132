//! A document as GitHub's Markdown.

use checker::history::visible;

use super::{Block, Document, Text, join};
use crate::html::escape::html;

impl Document {
    pub fn markdown(&self) -> String {
        self.blocks.iter().map(|one| block(one) + "\n").collect::<Vec<_>>().join("\n")
    }
}

fn block(block: &Block) -> String {
    match block {
        Block::Heading(level, text) => format!("{} {}", "#".repeat(*level), inline(text)),
        Block::Paragraph(text) => inline(text),
        Block::List { is_numbered, items } => {
            let item = |(number, text): (usize, &Text)| match is_numbered {
                true => format!("{number}. {}", inline(text)),
                false => format!("* {}", inline(text)),
            };
            (1..).zip(items).map(item).collect::<Vec<_>>().join("\n")
        }
        Block::Table { header, rows } => table(header, rows),
        Block::Code(Some(language), text) => fenced(language, text),
        Block::Code(None, text) => {
            let lines = text.trim_end().split(['\n', '\r']);
            lines.map(|line| format!("    {line}")).collect::<Vec<_>>().join("\n")
        }
        Block::Folded(title, part) => {
            format!("<details><summary>{}</summary>\n\n{}\n</details>", html(title), part.markdown())
        }
    }
}

/// Markdown has no table without a header, so such a table gets an empty one.
fn table(header: &[Text], rows: &[Vec<Text>]) -> String {
    let columns = rows.iter().map(Vec::len).fold(header.len(), usize::max);
    let line = |cells: &[Text]| {
        let cells = (0..columns).map(|column| cells.get(column).map(inline).unwrap_or_default());
        format!("| {} |", cells.collect::<Vec<_>>().join(" | "))
    };
    let mut lines = vec![line(header), format!("|{}", "---|".repeat(columns))];
    lines.extend(rows.iter().map(|row| line(row)));
    lines.join("\n")
}

fn inline(text: &Text) -> String {
    match text {
        Text::Prose(words) => prose(words),
        Text::Quoted(words) => quoted(words),
        Text::Strong(text) => format!("**{}**", inline(text)),
        Text::Small(text) => format!("<sub>{}</sub>", inline(text)),
        Text::Link(text, address) => {
            format!("[{}]({})", inline(text), address.replace('(', "%28").replace(')', "%29"))
        }
        Text::Joined(texts) => join(texts, "", inline),
        Text::Lines(texts) => join(texts, "<br>", inline),
    }
}

/// Keeps a text from becoming markup. What stands between two backticks stays code.
fn prose(text: &str) -> String {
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

/// A code block that no line of the text can end.
fn fenced(language: &str, text: &str) -> String {
    let longest = text.split(|character| character != '`').map(str::len).max().unwrap_or(0);
    let fence = "`".repeat(longest.max(2) + 1);
    let lines: Vec<_> = text.lines().map(visible).collect();
    format!("{fence}{language}\n{}\n{fence}", lines.join("\n"))
}

/// A text that stays text in a line of Markdown, and mentions nobody.
fn quoted(text: &str) -> String {
    let mut plain = String::new();
    for character in visible(text).chars() {
        match character {
            '@' => plain.push_str("@&#8203;"),
            '\\' | '`' | '*' | '_' | '[' | ']' | '<' | '#' | '&' | '|' | '~' | '$' => {
                plain.extend(['\\', character])
            }
            _ => plain.push(character),
        }
    }
    plain
}
