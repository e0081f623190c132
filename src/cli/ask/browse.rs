//! `raftcheck ask --browse`: what broke, then what you want to know, then the questions.
//!
//! Invariant: a terminal and a pipe show the same menus. On a terminal you type a number, and elsewhere each line has its command.

use checker::history::visible;
use report::terminal::print;
use suite::Language;
use util::exit::Failure;

use super::show::word;
use super::{Args, pick};
use crate::catalogue::Heading;
use crate::catalogue::browse::Menus;

/// Goes down the menus, from the place that `--browse` names. Returns the questions that the user has picked.
pub(super) fn walk(args: &Args, language: Language) -> Result<Vec<&'static Heading>, Failure> {
    let path = args.browse.as_deref().unwrap_or_default();
    let menus = Menus::read()?;
    let troubles: Vec<_> =
        menus.troubles.iter().map(|one| (one.name.as_str(), one.title.text(language))).collect();
    let command = |name: &str| args.command(&format!("--browse {name}"));
    let title = word(language, "什么坏了？", "What broke?");
    let Some(at) = step(title, &troubles, path.first(), &command, language)? else { return Ok(Vec::new()) };
    let trouble = &menus.troubles[at];
    let title_of = |name| menus.wishes.get(name).map_or("", |title| title.text(language));
    let wishes: Vec<_> = trouble.wishes.iter().map(|one| (one.name.as_str(), title_of(&one.name))).collect();
    let title = word(language, "你想知道什么？", "What do you want to know?");
    let command = |name: &str| command(&format!("{} {name}", trouble.name));
    let Some(at) = step(title, &wishes, path.get(1), &command, language)? else { return Ok(Vec::new()) };
    let questions: Vec<_> = trouble.wishes[at].questions.iter().filter_map(|id| Heading::of(id)).collect();
    print(&pick::list(wishes[at].1, &questions, args, language));
    Ok(pick::choose(&questions, language))
}

/// One menu of names and titles. Returns the item that was `given` in the command, or else the one that the user picks.
fn step(
    title: &str,
    items: &[(&str, &str)],
    given: Option<&String>,
    command: &dyn Fn(&str) -> String,
    language: Language,
) -> Result<Option<usize>, Failure> {
    if let Some(given) = given {
        let names: Vec<&str> = items.iter().map(|(name, _)| *name).collect();
        let unknown = || format!("--browse has no `{}` here; it has {}", visible(given), names.join(", "));
        return names
            .iter()
            .position(|name| name == given)
            .map(Some)
            .ok_or_else(|| Failure::usage(unknown()));
    }
    let line = |(number, (name, title)): (usize, &(&str, &str))| match pick::is_possible() {
        true => format!("  {number}  {title}\n"),
        false => format!("  {title}\n      {}\n", command(name)),
    };
    print(&format!("{title}\n\n{}\n", (1..).zip(items).map(line).collect::<String>()));
    let prompt = word(language, "输入序号；直接回车退出：", "Type a number, or only Enter to leave: ");
    Ok(pick::numbers(prompt, items.len()).first().copied())
}
