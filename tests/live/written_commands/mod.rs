//! Runs the commands of both READMEs and of the tutorial as they are written there, and the guides' live examples.
//!
//! Invariant: a shell gets the text of the page. A command that no table below names is a live test, so a
//! new one cannot be forgotten.

mod page;

use std::fs;
use std::path::Path;

use page::{Command, Edit, Instruction, instructions};
use testkit::Case;

use crate::support::manual::{self, Origin, Reader};

const READMES: [&str; 2] = [include_str!("../../../README.md"), include_str!("../../../README.zh.md")];
const TUTORIAL: &str = include_str!("../../../docs/start/tutorial.md");

/// The commands that are not run, by their first words, each with its reason.
const EXCEPTIONS: [(&str, &str); 4] = [
    ("cargo run -- run suites/partition.yaml", "a test must not build; `.ci/run` runs it"),
    ("cargo test --workspace", "`.ci/run` runs it"),
    ("cargo install", "it builds for minutes, and writes into the home directory"),
    ("raftcheck ask which isolation", "it needs a database, and the recipe for SQL has it as a live example"),
];

/// The commands that take minutes or need pytest, by their first words, each with the options that shorten it.
const SLOW: [(&str, &str); 7] = [
    ("raftcheck up --", ""),
    ("raftcheck run", ""),
    ("raftcheck ask what if", ""),
    ("raftcheck ask leader", ""),
    ("raftcheck profile", " --question one-of-three-down"),
    ("raftcheck hunt", " --for 2m"),
    ("raftcheck shrink", ""),
];

/// The commands that stand after `raftcheck init`, by their first words.
const IN_A_PROJECT: [&str; 7] = ["try", "run", "ask what if", "ask leader", "profile", "up --", "hunt"];

/// The sample that the READMEs check. It has a violation.
const HISTORY: (&str, &str) = ("docs/stale-read.edn", include_str!("../../../docs/stale-read.edn"));

const OWN_TEST: &str = r#"
def test_a_write_survives_a_failover(cluster):
    old = cluster.leader()
    cluster.step("put x 1")
    cluster.isolate(old)
    cluster.leader(other_than=old)
    cluster.step("get x sees=1")
"#;

impl Reader {
    fn edits(&self, edit: &Edit) {
        let text = fs::read_to_string(self.place.path().join(&edit.file)).expect("the file of a diff");
        assert_eq!(text.matches(&edit.before).count(), 1, "{edit:?}");
        self.place.write(&edit.file, text.replace(&edit.before, &edit.after));
    }

    /// Provides what a command of the README takes for granted. "Your own store" is that of the tutorial, with its fix.
    fn prepares(&self, line: &str) {
        fs::create_dir_all(self.place.path().join("docs")).expect("create");
        self.place.write(HISTORY.0, HISTORY.1);
        self.place.write("test_own.py", OWN_TEST);
        if IN_A_PROJECT.iter().any(|words| line.starts_with(&format!("raftcheck {words}"))) {
            self.types("raftcheck init my-kv --tutorial", &[]).exits(0);
            for edit in edits_of_the_tutorial().iter().filter(|edit| edit.file == "kv.py") {
                self.edits(edit);
            }
        }
        if ["raftcheck explain", "raftcheck shrink"].contains(&line) {
            let scenario = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/cli/demo/scenario.yaml");
            fs::copy(scenario, self.place.path().join("bug.yaml")).expect("copy");
            self.types("raftcheck run bug.yaml --cell local-reads", &[]).exits(0);
        }
    }
}

fn is_exception(command: &Command) -> bool {
    EXCEPTIONS.iter().any(|(beginning, _)| command.line.starts_with(beginning))
}

fn edits_of_the_tutorial() -> Vec<Edit> {
    let edit = |instruction| if let Instruction::Edit(edit) = instruction { Some(edit) } else { None };
    instructions(TUTORIAL).into_iter().filter_map(edit).collect()
}

/// The commands of both READMEs, each once.
fn readme_commands() -> Vec<Command> {
    let mut commands = Vec::new();
    for instruction in READMES.into_iter().flat_map(instructions) {
        let Instruction::Run(command) = instruction else { panic!("a README has no file to edit") };
        if !commands.contains(&command) {
            commands.push(command);
        }
    }
    commands
}

/// The options that shorten a command, if it is a slow one.
fn shortening(command: &Command) -> Option<&'static str> {
    SLOW.iter().find(|(beginning, _)| command.line.starts_with(beginning)).map(|(_, options)| *options)
}

fn readme_case(command: Command) -> Case {
    Case::new(command.line.replace(' ', "_"), move || {
        let reader = Reader::new();
        reader.prepares(&command.line);
        let line = format!("{}{}", command.line, shortening(&command).unwrap_or_default());
        let done = reader.types(&line, &command.input).exits(i32::from(line.ends_with(HISTORY.0)));
        // A call that fails does not fail its session, so the answers count too.
        let answers = done.stdout.lines().take(command.input.len());
        assert!(
            answers.clone().all(|answer| !answer.contains("failed") && !answer.contains("unknown")),
            "{done}"
        );
        assert!(command.input.is_empty() || answers.last() == Some("  ok: 1"), "{done}");
    })
}

#[cases]
fn a_short_command_of_the_readme_works() -> Vec<Case> {
    let is_short = |command: &Command| !is_exception(command) && shortening(command).is_none();
    readme_commands().into_iter().filter(is_short).map(readme_case).collect()
}

#[cases]
#[ignore = "slow: they take minutes, and need pytest with the Python package"]
fn a_long_command_of_the_readme_works() -> Vec<Case> {
    readme_commands().into_iter().filter(|command| shortening(command).is_some()).map(readme_case).collect()
}

#[test]
#[ignore = "slow: a hunt has to find the bug"]
fn the_tutorial_ends_with_a_green_gate() {
    let reader = Reader::new();
    for instruction in &instructions(TUTORIAL) {
        match instruction {
            Instruction::Edit(edit) => reader.edits(edit),
            Instruction::Run(command) if is_exception(command) => {}
            Instruction::Run(command) => {
                let shows =
                    |word: &str| command.output.iter().any(|line| line.trim_start().starts_with(word));
                let is_long = command.line == "raftcheck hunt" && shows("fixed:");
                let line = format!("{}{}", command.line, if is_long { " --for 1m" } else { "" });
                let mut done = reader.types(&line, &command.input).exits(i32::from(shows("FAIL")));
                if shows("fixed:") && done.stdout.contains("not reproduced:") {
                    // A rare finding needs the whole time that the page gives it.
                    done = reader.types(&command.line, &[]).exits(0);
                }
                for word in ["FAIL", "PASS", "fixed:"].into_iter().filter(|word| shows(word)) {
                    done = done.prints(word);
                }
            }
        }
    }
}

#[cases]
#[ignore = "slow: they start real stores, and some have to bring a violation back"]
fn a_live_example_of_the_manual_prints_its_lines() -> Vec<Case> {
    manual::cases(Origin::Live)
}

#[test]
fn the_tables_name_only_commands_that_a_readme_shows() {
    let commands = readme_commands();
    for beginning in EXCEPTIONS.map(|(line, _)| line).into_iter().chain(SLOW.map(|(line, _)| line)) {
        assert!(commands.iter().any(|command| command.line.starts_with(beginning)), "{beginning}");
    }
    assert!(commands.iter().any(|command| command.input.len() > 1), "the steps of `up` were not found");
}

#[test]
fn the_edits_of_the_tutorial_fit_its_files() {
    let reader = Reader::new();
    reader.types("raftcheck init my-kv --tutorial", &[]).exits(0);
    let edits = edits_of_the_tutorial();
    assert!(edits.iter().any(|edit| edit.file == "kv.py"), "{edits:?}");
    edits.iter().for_each(|edit| reader.edits(edit));
    reader.types("raftcheck run partition --store my-kv.yaml --dry-run", &[]).exits(0);
}
