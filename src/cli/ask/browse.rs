//! `raftcheck ask --browse`: what broke, then what you want to know, then the questions.
//!
//! Invariant: a terminal and a pipe show the same menus. On a terminal you type a number, and elsewhere each line has its command.
//! With a store, they show only what leads to a question that can be measured on it.

use checker::history::visible;
use report::terminal::print;
use suite::{Language, localized};
use util::exit::Failure;

use super::scope::Scope;
use super::{Args, pick};
use crate::catalogue::Heading;
use crate::catalogue::browse::{Menus, Trouble, Wish};

/// A line of a menu.
struct Item<'m> {
    name: &'m str,
    title: &'m str,
    has_questions: bool,
}

/// Goes down the menus, from the place that `--browse` names. Returns the questions that the user has picked.
pub(super) fn walk(
    args: &Args,
    scope: Scope<'_>,
    language: Language,
) -> Result<Vec<&'static Heading>, Failure> {
    let path = args.browse.as_deref().unwrap_or_default();
    let menus = Menus::read()?;
    let has_questions = |wish: &Wish| wish.questions.chunks(1).any(|id| !scope.offered(id).is_empty());
    let troubles = menus.troubles.iter().map(|Trouble { name, title, wishes }| Item {
        name,
        title: title.text(language),
        has_questions: wishes.iter().any(has_questions),
    });
    let troubles: Vec<Item<'_>> = troubles.collect();
    let command = |name: &str| args.command(&format!("--browse {name}"));
    let title = localized!(language, "什么坏了？", "What broke?");
    let Some(at) = step(&title, &troubles, path.first(), &command, language)? else { return Ok(Vec::new()) };
    let trouble = &menus.troubles[at];
    let wishes = trouble.wishes.iter().map(|wish| Item {
        name: &wish.name,
        title: menus.wishes.get(&wish.name).map_or("", |title| title.text(language)),
        has_questions: has_questions(wish),
    });
    let wishes: Vec<Item<'_>> = wishes.collect();
    let title = localized!(language, "你想知道什么？", "What do you want to know?");
    let command = |name: &str| command(&format!("{} {name}", trouble.name));
    let Some(at) = step(&title, &wishes, path.get(1), &command, language)? else { return Ok(Vec::new()) };
    let questions = scope.offered(&trouble.wishes[at].questions);
    print(&pick::list(wishes[at].title, &questions, args, scope, language));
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
    let shown: Vec<usize> = (0..items.len()).filter(|at| items[*at].has_questions).collect();
    if let Some(given) = given {
        let names: Vec<&str> = shown.iter().map(|at| items[*at].name).collect();
        let unknown = || format!("--browse has no `{}` here; it has {}", visible(given), names.join(", "));
        let at = items.iter().position(|item| item.name == given).ok_or_else(|| Failure::usage(unknown()))?;
        if items[at].has_questions {
            return Ok(Some(at));
        }
        print(&localized!(
            language,
            "这一项里没有可以在这个存储上实测的问题。\n\n",
            "No question of this menu can be measured on this store.\n\n"
        ));
    }
    let line = |(number, Item { name, title, .. }): (usize, &Item<'_>)| match pick::is_possible() {
        true => format!("  {number}  {title}\n"),
        false => format!("  {title}\n      {}\n", command(name)),
    };
    let lines: String = (1..).zip(shown.iter().map(|at| &items[*at])).map(line).collect();
    print(&format!("{title}\n\n{lines}\n"));
    let prompt = localized!(language, "输入序号；直接回车退出：", "Type a number, or only Enter to leave: ");
    Ok(pick::numbers(&prompt, shown.len()).first().map(|at| shown[*at]))
}
