//! The pages of `docs/reference` that `raftcheck list TOPIC --markdown` writes.
//!
//! Each page is made from the data that the program itself uses, and `tests/command/cli.rs` compares it with
//! the committed file. The page of store files is written by the crate that reads them.

pub(super) mod checks;
pub(super) mod commands;
pub(super) mod exit_codes;
pub(super) mod faults;

use checker::params::Setting;

use super::setting_text::{REQUIRED, form};

const SETTINGS_HEADER: &str = "| setting | value | default | meaning |\n|---|---|---|---|\n";

/// The title of a page, and a comment that sends its editors to the sources.
fn head(title: &str, topic: &str, sources: &str) -> String {
    format!(
        "# {title}\n\n<!-- Written by `raftcheck list {topic} --markdown` from {sources}. \
         Change those, not this page. -->\n\n"
    )
}

/// Links to the sections of these names on the same page.
fn section_links<'n>(names: impl Iterator<Item = &'n str>) -> String {
    names.map(|name| format!("[`{name}`](#{name})")).collect::<Vec<_>>().join(", ")
}

fn code_block(language: &str, text: &str) -> String {
    let lines: Vec<&str> = text.trim_end().lines().map(str::trim_end).collect();
    format!("```{language}\n{}\n```\n", lines.join("\n"))
}

fn setting_row(setting: &Setting) -> String {
    let value = form(setting.kind).replace('|', "\\|");
    let default = match setting.default {
        Some(value) => format!("`{value}`"),
        None => REQUIRED.to_owned(),
    };
    format!("| `{}` | {value} | {default} | {} |\n", setting.name, setting.doc)
}
