//! `docs/reference/commands.md`: the arguments and options of every command for users.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use clap::builder::PossibleValue;
use clap::{Arg, Command};

use super::{Shareable, head, section_links, shared};
use crate::cli::help;

const INTRODUCTION: &str = "\
`raftcheck COMMAND --help` shows these options too, with examples, and explains every value. [Exit codes](exit-codes.md) have their own page.

";

const DEFAULT_STORE: &str = "
## The default store

`raftcheck init` writes `default: true` into the first store file of a folder. In that folder, a command that names no store tests this one.
A suite file keeps its own store.

Without that mark, `try`, `profile` and [the gate](gate.md) test the only store file of the folder. `hunt`, `ask`, `up` and built-in suites then use the bundled store,
which you can also name as `raftkv`.

## Shared options

";

const DEVELOPMENT: &str = "
## Commands for developing raftcheck

`raftcheck --help` leaves these out. Each has its own `--help`. The benchmarks and the scores are in [`cargo xtask`](../internals/testing.md#benchmarks-and-scores).

| command | purpose |
|---|---|
";

/// Of an argument with more values, the page gives only their names. `--help` explains each.
const EXPLAINED_VALUES_MAX: usize = 8;

/// An argument or an option, with its item in a list.
#[derive(Clone)]
struct Described {
    name: String,
    item: String,
    values: Vec<String>,
}

impl Shareable for Described {
    fn name(&self) -> &str {
        &self.name
    }

    /// One of the two may lack the last values of the other.
    fn means_the_same(&self, other: &Self) -> bool {
        self.item.starts_with(&other.item) || other.item.starts_with(&self.item)
    }
}

pub(in crate::cli) fn page() -> String {
    let mut all = crate::cli::command();
    all.build();
    let commands: Vec<&Command> =
        help::user_commands().filter_map(|name| all.find_subcommand(name)).collect();
    let mut described: Vec<Described> =
        commands.iter().flat_map(|command| arguments(command)).map(describe).collect();
    // The first of its kind is the one that the page shows, so it must have all values.
    described.sort_by_key(|arg| Reverse(arg.values.len()));
    let shared = shared(&described);
    let mut page =
        head("Reference of the commands", "commands", "the arguments in `src/cli/`") + INTRODUCTION;
    for (job, names) in help::GROUPS {
        page += &format!("* **{job}:** {}\n", section_links(names.iter().copied()));
    }
    page += DEFAULT_STORE;
    page.extend(shared.iter().map(|option| option.item.as_str()));
    page.extend(commands.iter().map(|command| section(command, &shared)));
    page + &other_names(&commands) + &development(&all)
}

fn section(command: &Command, shared: &[Described]) -> String {
    let usage = command.clone().render_usage().to_string();
    let about = command.get_about().map(ToString::to_string).unwrap_or_default();
    let mut text = format!("\n## {}\n\n{about}. `{usage}`\n\n", command.get_name());
    let mut mentions = Vec::new();
    for arg in arguments(command).map(describe) {
        match shared.iter().find(|usual| arg.means_the_same(usual)) {
            Some(usual) if usual.values == arg.values => mentions.push(format!("`{}`", arg.name)),
            Some(_) => mentions.push(format!("`{}` (only `{}`)", arg.name, arg.values.join("`, `"))),
            None => text += &arg.item,
        }
    }
    if !mentions.is_empty() {
        text += &format!("* [Shared](#shared-options): {}.\n", mentions.join(", "));
    }
    text
}

/// The positional arguments, and then the options.
fn arguments(command: &Command) -> impl Iterator<Item = &Arg> {
    let options = command.get_arguments().filter(|arg| arg.get_long().is_some_and(|name| name != "help"));
    command.get_positionals().chain(options).filter(|arg| !arg.is_hide_set())
}

fn describe(arg: &Arg) -> Described {
    let mut text = arg.get_help().map(ToString::to_string).unwrap_or_default();
    let mut values = Vec::new();
    if arg.get_action().takes_values() {
        text.extend(arg.get_default_values().iter().map(|value| format!(" [default: {}]", value.display())));
        values.extend(arg.get_possible_values().into_iter().filter(|value| !value.is_hide_set()));
    }
    let names: Vec<String> = values.iter().map(|value| value.get_name().to_owned()).collect();
    let explain =
        |value: &PossibleValue| Some(format!("\n  * `{}`: {}.", value.get_name(), value.get_help()?));
    let explained: Option<String> = values.iter().map(explain).collect();
    let list = explained.filter(|_| values.len() <= EXPLAINED_VALUES_MAX);
    let list = list.unwrap_or_else(|| format!(" Values: `{}`.", names.join("`, `")));
    let name = arg.get_long().map_or_else(|| arg.to_string(), |long| format!("--{long}"));
    Described { name, item: format!("* `{arg}`: {text}.{list}\n"), values: names }
}

fn other_names(commands: &[&Command]) -> String {
    let names = commands.iter().flat_map(|command| command.get_arguments()).flat_map(help::other_names);
    let rows: BTreeSet<String> = names.map(|(other, usual)| format!("* `{other}`: `{usual}`\n")).collect();
    let head = "\n## Other names\n\nSome commands accept these aliases.\n\n";
    head.to_owned() + &rows.into_iter().collect::<String>()
}

fn development(all: &Command) -> String {
    let names = all.get_subcommands().filter(|command| !command.is_hide_set()).map(Command::get_name);
    let unlisted =
        names.filter(|name| *name != "help" && !help::user_commands().any(|listed| listed == *name));
    let rows = unlisted.map(|name| format!("| `{name}` | {} |\n", help::about(all, name)));
    DEVELOPMENT.to_owned() + &rows.collect::<String>()
}
