//! A document as a part of a page. Each heading of level 2 begins a `section`, which the pages draw as a card.

use super::{Block, Document, Text, join};
use crate::html::escape::{html, prose};

impl Document {
    pub fn html(&self) -> String {
        let begins_section = |block: &Block| matches!(block, Block::Heading(2, _));
        let mut page = String::new();
        for blocks in self.blocks.chunk_by(|_, next| !begins_section(next)) {
            let content: String = blocks.iter().map(block).collect();
            if begins_section(&blocks[0]) {
                page += &format!("<section>{content}</section>\n");
            } else {
                page += &content;
            }
        }
        page
    }
}

fn block(block: &Block) -> String {
    let each = |tag: &str, texts: &[Text]| -> String {
        texts.iter().map(|text| format!("<{tag}>{}</{tag}>", inline(text))).collect()
    };
    match block {
        Block::Heading(level, text) => format!("<h{level}>{}</h{level}>", inline(text)),
        Block::Paragraph(text) => format!("<p>{}</p>", inline(text)),
        Block::List { is_numbered: false, items } => format!("<ul>{}</ul>", each("li", items)),
        Block::List { is_numbered: true, items } => format!("<ol>{}</ol>", each("li", items)),
        Block::Table { header, rows } => {
            let body: String = rows.iter().map(|row| format!("<tr>{}</tr>", each("td", row))).collect();
            format!("<table><thead><tr>{}</tr></thead><tbody>{body}</tbody></table>", each("th", header))
        }
        Block::Code(_, text) => format!("<pre>{}</pre>", html(text)),
        Block::Folded(title, part) => {
            format!("<details><summary>{}</summary>{}</details>", html(title), part.html())
        }
    }
}

fn inline(text: &Text) -> String {
    match text {
        Text::Prose(words) => prose(words),
        Text::Quoted(words) => html(words),
        Text::Strong(text) => format!("<b>{}</b>", inline(text)),
        Text::Small(text) => format!("<small>{}</small>", inline(text)),
        Text::Link(text, address) => {
            format!("<a href=\"{}\" rel=\"noreferrer\">{}</a>", html(address), inline(text))
        }
        Text::Joined(texts) => join(texts, "", inline),
        Text::Lines(texts) => join(texts, "<br>", inline),
    }
}
