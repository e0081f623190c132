//! `raftcheck ask --browse`: what broke, then what you want to know, then the questions.
//!
//! Invariant: a terminal and a pipe show the same menus. On a terminal you type a number, and elsewhere each line has its command.

use checker::history::visible;
use report::terminal::print;
use suite::{Language, localized};
use util::exit::Failure;

use super::{Args, pick};
use catalogue::Heading;
use catalogue::browse::{Menus, Trouble};

/// A line of a menu.
struct Item<'m> {
    name: &'m str,
    title: &'m str,
}

/// Goes down the menus, from the place that `--browse` names. Returns the questions that the user has picked.
pub(super) fn walk(args: &Args, language: Language) -> Result<Vec<&'static Heading>, Failure> {
    let path = args.browse.as_deref().unwrap_or_default();
    let menus = Menus::read()?;
    let troubles =
        menus.troubles.iter().map(|Trouble { name, title, .. }| Item { name, title: title.text(language) });
    let troubles: Vec<Item<'_>> = troubles.collect();
    let command = |name: &str| args.command(&format!("--browse {name}"));
    let title = localized!(language, "什么坏了？", "What broke?");
    let Some(at) = step(&title, &troubles, path.first(), &command, language)? else { return Ok(Vec::new()) };
    let trouble = &menus.troubles[at];
    let wishes = trouble.wishes.iter().map(|wish| Item {
        name: &wish.name,
        title: menus.wishes.get(&wish.name).map_or("", |title| title.text(language)),
    });
    let wishes: Vec<Item<'_>> = wishes.collect();
    let title = localized!(language, "你想知道什么？", "What do you want to know?");
    let command = |name: &str| command(&format!("{} {name}", trouble.name));
    let Some(at) = step(&title, &wishes, path.get(1), &command, language)? else { return Ok(Vec::new()) };
    let questions = Vec::from_iter(trouble.wishes[at].questions.iter().filter_map(|id| Heading::of(id)));
    print(&pick::list(wishes[at].title, &questions, args, language));
    Ok(pick::choose(&questions, language))
}

/// One menu. Returns the item that was `given` in the command, or else the one that the user picks.
fn step(
    title: &str,
    items: &[Item<'_>],
    given: Option<&String>,
    command: &dyn Fn(&str) -> String,
    language: Language,
) -> Result<Option<usize>, Failure> {
    if let Some(given) = given {
        let names: Vec<&str> = items.iter().map(|item| item.name).collect();
        let unknown = || format!("--browse has no `{}` here; it has {}", visible(given), names.join(", "));
        let at = names.iter().position(|name| name == given).ok_or_else(|| Failure::usage(unknown()))?;
        return Ok(Some(at));
    }
    let line = |(number, Item { name, title }): (usize, &Item<'_>)| match pick::is_possible() {
        true => format!("  {number}  {title}\n"),
        false => format!("  {title}\n      {}\n", command(name)),
    };
    let lines: String = (1..).zip(items).map(line).collect();
    print(&format!("{title}\n\n{lines}\n"));
    let prompt = localized!(language, "输入序号；直接回车退出：", "Type a number, or only Enter to leave: ");
    Ok(pick::numbers(&prompt, items.len()).first().copied())
}
