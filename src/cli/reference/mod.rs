//! The pages of `docs/reference` that `raftcheck list TOPIC --markdown` writes.
//!
//! Each page is made from the data that the program itself uses, and `tests/command/cli.rs` compares it with
//! the committed file. The page of store files is written by the crate that reads them.

pub(super) mod checks;
pub(super) mod commands;
pub(super) mod exit_codes;
pub(super) mod faults;
mod settings;

/// The title of a page, and a comment that sends its editors to the sources.
fn head(title: &str, topic: &str, sources: &str) -> String {
    format!("# {title}\n\n<!-- Written by `raftcheck list {topic} --markdown` from {sources}. -->\n\n")
}

/// Links to the sections of these names on the same page.
fn section_links<'n>(names: impl Iterator<Item = &'n str>) -> String {
    names.map(|name| format!("[`{name}`](#{name})")).collect::<Vec<_>>().join(", ")
}

fn code_block(language: &str, text: &str) -> String {
    let lines: Vec<&str> = text.trim_end().lines().map(str::trim_end).collect();
    format!("```{language}\n{}\n```\n", lines.join("\n"))
}

/// A setting or an option that several sections of a page may have. The page then explains it only once.
trait Shareable: Clone {
    fn name(&self) -> &str;
    fn means_the_same(&self, other: &Self) -> bool;
}

/// The items that occur more than once. If a name has several meanings, only the most frequent one is shared.
fn shared<T: Shareable>(all: &[T]) -> Vec<T> {
    let count = |item: &T| all.iter().filter(|other| item.means_the_same(other)).count();
    let mut shared: Vec<T> = all.iter().filter(|item| count(item) > 1).cloned().collect();
    shared.sort_by(|one, other| one.name().cmp(other.name()).then_with(|| count(other).cmp(&count(one))));
    shared.dedup_by(|one, other| one.name() == other.name());
    shared
}
