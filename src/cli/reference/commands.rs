//! `docs/reference/commands.md`: the help of every command for users.

use super::{code_block, head, section_links};
use crate::cli::help;

const INTRODUCTION: &str = "\
This page shows what `raftcheck COMMAND --help` prints. [Exit codes](exit-codes.md) have their own page.

";

const DEFAULT_STORE: &str = "
## The default store

`raftcheck init` writes `default: true` into the first store file of a folder. In that folder, a command that names no store tests this one, and says so in its first line.

| command | with that mark | without it |
|---|---|---|
| `try`, `profile`, and `run` without a suite | the default store | the only store file of the folder |
| `hunt`, `ask`, `up`, and `run` with built-in suites | the default store | the bundled store, with a note that names the store files of the folder |
| `run` or `hunt` with a suite file | the store of that suite | the same |

`run` without a suite is [the gate](gate.md) for CI.
To test the bundled store in a project, name it as `raftkv`. For the answers about Raft with their explanations, run `ask` in another folder.
";

const DEVELOPMENT: &str = "
## Commands for developing raftcheck

`raftcheck --help` leaves these commands out. Each has its own `--help`.

| command | purpose |
|---|---|
";

pub(in crate::cli) fn page() -> String {
    let command = crate::cli::command();
    let sources = "the definitions of the arguments in `src/cli/`";
    let mut page = head("Reference of the commands", "commands", sources) + INTRODUCTION;
    for (job, names) in help::GROUPS {
        page += &format!("* **{job}:** {}\n", section_links(names.iter().copied()));
    }
    page += DEFAULT_STORE;
    for name in help::user_commands() {
        page += &format!("\n## {name}\n\n{}", code_block("text", &help::text(&command, name)));
    }
    page += DEVELOPMENT;
    for name in
        command.get_subcommands().filter(|subcommand| !subcommand.is_hide_set()).map(clap::Command::get_name)
    {
        if !help::user_commands().any(|listed| listed == name) {
            page += &format!("| `{name}` | {} |\n", help::about(&command, name));
        }
    }
    page
}
