//! `docs/reference/commands.md`: the help of every command for users.

use super::{code_block, head, section_links};
use crate::cli::help;

const INTRODUCTION: &str = "\
This page shows what `raftcheck COMMAND --help` prints. [Exit codes](exit-codes.md) have their own page.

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
