//! Replaces the private values of the environment in `--set` and `--vary` by references, while the command line is parsed.
//!
//! Invariant: no command sees such a value, so none can record it.

use std::convert::Infallible;

use clap::{Arg, Command};
use stores::environment;

/// The program's commands, with that replacement in each.
pub(super) fn refer_to_environment(command: Command) -> Command {
    let referring = |argument: Arg| match argument.get_long() {
        Some("set") => argument.value_parser(|text: &str| assignment(text, environment::refer)),
        Some("vary") => argument.value_parser(|text: &str| assignment(text, each_value)),
        _ => argument,
    };
    command.mut_subcommands(|subcommand| subcommand.mut_args(referring))
}

fn assignment(text: &str, refer: fn(&str) -> String) -> Result<String, Infallible> {
    Ok(text
        .split_once('=')
        .map_or_else(|| text.to_owned(), |(name, value)| format!("{name}={}", refer(value))))
}

fn each_value(list: &str) -> String {
    Vec::from_iter(list.split(',').map(environment::refer)).join(",")
}
