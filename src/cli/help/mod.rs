//! The help: commands in groups, and one name for each idea.
//!
//! `-h` shows what a new user needs, and `--help` everything.
//!
//! Invariant: another name of an option keeps working, but no list of options has it. Only a footnote of `--help` gives it, because
//! you may still find it in a script.

use std::ffi::OsString;
use std::fmt::Write as _;

use clap::{Arg, ArgAction, Command};
use util::exit::Exit;

mod sections;

/// The most columns that the help takes.
pub(super) const WIDTH: usize = 80;

const FIRST_STEPS: &str = "New here? Try `raftcheck demo`. `raftcheck COMMAND --help` explains a command.";

/// The commands by job, in the order in which a new user needs them. The commands for developing raftcheck
/// are in no group, so `--help` leaves them out. They still have man pages and completions.
pub(super) const GROUPS: [Group; 5] = [
    ("Start here", &["demo", "ask", "doctor"]),
    ("Describe your store", &["init", "try", "list"]),
    ("Break it", &["run", "hunt", "profile", "up"]),
    ("Understand a result", &["explain", "replay", "shrink", "check", "report", "summary"]),
    ("Set up your shell and editor", &["completions", "man", "schema"]),
];

/// `-h` names these commands on one line.
const RARE_COMMANDS: [&str; 6] = ["replay", "report", "summary", "completions", "man", "schema"];

/// Which help is printed. Both accept the same command lines.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Length {
    Short,
    Full,
}

impl Length {
    pub(super) fn asked_by(words: impl ExactSizeIterator<Item = OsString>) -> Self {
        let is_bare = words.len() == 1;
        if is_bare || words.take_while(|word| word != "--").any(|word| word == "-h") {
            Self::Short
        } else {
            Self::Full
        }
    }
}

/// A heading, and the names of its commands.
type Group = (&'static str, &'static [&'static str]);

/// The command line as people see it.
pub(super) fn arrange(command: Command, length: Length) -> Command {
    let header = command.get_styles().get_header();
    let template = format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n{{before-help}}{header}Options:{header:#}\n{{options}}{{after-help}}"
    );
    let before = commands(&command, length);
    let after = format!("{FIRST_STEPS}\n\n{}", exit_codes());
    let command = command.help_template(template).before_help(before).after_help(after);
    let arranged = if length == Length::Short { with_essentials } else { with_sections };
    command.mut_subcommands(with_one_name).mut_subcommands(arranged)
}

/// Hides all but the essential options of a command.
fn with_essentials(command: Command) -> Command {
    let name = command.get_name().to_owned();
    let Some((_, essentials)) = sections::ESSENTIALS.iter().find(|(command, _)| *command == name) else {
        return command;
    };
    let header = *command.get_styles().get_header();
    let examples = match sections::PAGES.iter().find(|page| page.command == name) {
        Some(page) => format!("{header}Examples:{header:#}\n{}\n\n", page.examples),
        None => command.get_after_help().map(|text| format!("{}\n\n", text.ansi())).unwrap_or_default(),
    };
    let shown = |arg: Arg| match essentials.iter().position(|name| arg.get_long() == Some(name)) {
        Some(at) => arg.help_heading(None).display_order(at),
        None if arg.is_positional() => arg,
        None => arg.hide(true),
    };
    command.mut_args(shown).after_help(format!("{examples}`raftcheck {name} --help` lists all options."))
}

/// The names of the commands that `--help` lists, in its order.
pub(super) fn user_commands() -> impl Iterator<Item = &'static str> {
    GROUPS.into_iter().flat_map(|(_, names)| names.iter().copied())
}

/// The line that describes the subcommand `name`.
pub(super) fn about(command: &Command, name: &str) -> String {
    command.find_subcommand(name).and_then(Command::get_about).map(ToString::to_string).unwrap_or_default()
}

/// What `raftcheck NAME --help` prints, without colours and whatever the width of the terminal is.
pub(super) fn text(command: &Command, name: &str) -> String {
    // clap returns the help as an error. Parsing the flag lets each command choose its short or long form.
    let parsed = command.clone().term_width(WIDTH).try_get_matches_from(["raftcheck", name, "--help"]);
    parsed.err().map(|help| help.render().to_string()).unwrap_or_default()
}

/// All exit codes, in two columns.
fn exit_codes() -> String {
    let cells = Exit::ALL.map(|exit| format!("{:4}  {}", exit.code(), exit.summary()));
    let (left, right) = cells.split_at(cells.len().div_ceil(2));
    let width = left.iter().map(String::len).max().unwrap_or(0);
    let mut text = "Exit codes:".to_owned();
    for (row, cell) in left.iter().enumerate() {
        text += format!("\n{cell:width$}{}", right.get(row).map_or("", String::as_str)).trim_end();
    }
    text
}

/// Sorts the options of a large command into sections, and adds its examples. `--help` then prints the compact form, because
/// the long one spends three lines on each option.
fn with_sections(command: Command) -> Command {
    let Some(page) = sections::PAGES.iter().find(|page| page.command == command.get_name()) else {
        return command;
    };
    let options =
        page.sections.iter().flat_map(|(heading, names)| names.iter().map(move |name| (*heading, *name)));
    let options: Vec<(&str, &str)> = options.collect();
    let sorted = |arg: Arg| match options.iter().position(|(_, name)| arg.get_long() == Some(name)) {
        Some(at) => arg.help_heading(options[at].0).display_order(at),
        None => arg,
    };
    let header = *command.get_styles().get_header();
    let older = command.get_after_long_help().map(|text| format!("\n\n{text}")).unwrap_or_default();
    let help = Arg::new("help").short('h').long("help").action(ArgAction::HelpShort).help("Print help");
    let mut command = command.disable_help_flag(true).arg(help).mut_args(sorted);
    // clap prints the sections in the order of their first options, and `mut_arg` moves an option to the end.
    for (_, name) in &options {
        let id =
            command.get_arguments().find(|arg| arg.get_long() == Some(name)).map(|arg| arg.get_id().clone());
        command = id.into_iter().fold(command, |command, id| command.mut_arg(id, |arg| arg));
    }
    command.after_long_help(None).after_help(format!("{header}Examples:{header:#}\n{}{older}", page.examples))
}

/// The list of the commands in their groups.
fn commands(command: &Command, length: Length) -> String {
    let header = command.get_styles().get_header();
    let literal = command.get_styles().get_literal();
    let is_listed = |name: &&str| length == Length::Full || !RARE_COMMANDS.contains(name);
    let width = user_commands().filter(is_listed).map(str::len).max().unwrap_or(0);
    let mut text = format!("{header}Commands:{header:#}\n");
    for (job, names) in GROUPS.into_iter().filter(|(_, names)| names.iter().any(is_listed)) {
        let _ = writeln!(text, " {header}{job}{header:#}");
        for name in names.iter().copied().filter(is_listed) {
            let _ = writeln!(text, "  {literal}{name:width$}{literal:#}  {}", about(command, name));
        }
        text.push('\n');
    }
    if length == Length::Short {
        let _ = write!(text, " {header}More{header:#}\n  {literal}{}{literal:#}", RARE_COMMANDS.join(", "));
    }
    text.trim_end().to_owned()
}

fn with_one_name(command: Command) -> Command {
    // The harness starts nodes of every release with `--rule`, so their crates keep that name.
    let renamed = |arg: Arg| if arg.get_long() == Some("rule") { arg.long("set").alias("rule") } else { arg };
    let command = command.mut_args(renamed).mut_subcommands(with_one_name);
    let line = |(other, usual)| format!("\n  {other} is {usual}");
    let older: String = command.get_arguments().flat_map(other_names).map(line).collect();
    if older.is_empty() {
        return command;
    }
    let before = command.get_after_long_help().or(command.get_after_help());
    let before = before.map(|text| format!("{}\n\n", text.ansi())).unwrap_or_default();
    command.after_long_help(format!("{before}Other names, which also work:{older}"))
}

/// Each other name of an option, with what you usually write for it.
pub(super) fn other_names(arg: &Arg) -> Vec<(String, String)> {
    match arg.get_long() {
        Some("json") if arg.is_hide_set() => vec![("--json".to_owned(), "--format json".to_owned())],
        Some(name) => arg
            .get_aliases()
            .into_iter()
            .flatten()
            .map(|old| (format!("--{old}"), format!("--{name}")))
            .collect(),
        None => Vec::new(),
    }
}
