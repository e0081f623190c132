//! Reads what a page of the manual tells its reader to do.
//!
//! Invariant: every line of an `sh` block, every `$` line of a `console` block, every `diff` block, and every code span that begins
//! with `raftcheck` or `cargo` is an instruction. Nothing marks one as left out.

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Instruction {
    Run(Command),
    Edit(Edit),
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Command {
    pub(super) line: String,
    /// The lines to type at its prompt.
    pub(super) input: Vec<String>,
    /// The output that the page shows.
    pub(super) output: Vec<String>,
}

/// A change of one file. The block begins with the line `--- FILE`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Edit {
    pub(super) file: String,
    pub(super) before: String,
    pub(super) after: String,
}

pub(super) fn instructions(page: &str) -> Vec<Instruction> {
    let mut found = Vec::new();
    let mut lines = page.lines();
    while let Some(line) = lines.next() {
        let Some(language) = line.strip_prefix("```") else {
            found.extend(in_prose(line).into_iter().map(Instruction::Run));
            continue;
        };
        let block: Vec<&str> = lines.by_ref().take_while(|line| *line != "```").collect();
        match language {
            "sh" => found.extend(block.into_iter().map(command).map(Instruction::Run)),
            "console" => found.extend(in_console(&block).into_iter().map(Instruction::Run)),
            "diff" => found.push(Instruction::Edit(edit(&block))),
            _ => {}
        }
    }
    found
}

fn command(line: &str) -> Command {
    Command { line: line.to_owned(), ..Command::default() }
}

/// The code spans after `raftcheck up` in the same line are what you type at its prompt.
fn in_prose(line: &str) -> Vec<Command> {
    let mut found: Vec<Command> = Vec::new();
    for span in line.split('`').skip(1).step_by(2) {
        if span.starts_with("raftcheck ") || span.starts_with("cargo ") {
            found.push(command(span));
        } else if let Some(last) = found.last_mut().filter(|last| last.line == "raftcheck up") {
            last.input.push(span.to_owned());
        }
    }
    found
}

fn in_console(block: &[&str]) -> Vec<Command> {
    let mut found: Vec<Command> = Vec::new();
    for line in block {
        match line.strip_prefix("$ ") {
            Some(typed) => found.push(command(typed)),
            None => found.last_mut().expect("a command comes first").output.push((*line).to_owned()),
        }
    }
    found
}

fn edit(block: &[&str]) -> Edit {
    let file = block[0].strip_prefix("--- ").expect("a diff names its file").to_owned();
    let side = |sign: char| -> String {
        block[1..]
            .iter()
            .filter_map(|line| line.strip_prefix([' ', sign]))
            .flat_map(|line| [line, "\n"])
            .collect()
    };
    Edit { file, before: side('-'), after: side('+') }
}

#[test]
fn commands_and_edits_are_found_in_the_order_of_the_page() {
    let page = "| `raftcheck up` | type `get x` |\n```console\n$ raftcheck try a.yaml\nPASS\n```\n\
                ```yaml\nname: `raftcheck no`\n```\n```diff\n--- a.py\n a\n-b\n+c\n```\n";
    let expected = [
        Instruction::Run(Command { input: vec!["get x".to_owned()], ..command("raftcheck up") }),
        Instruction::Run(Command { output: vec!["PASS".to_owned()], ..command("raftcheck try a.yaml") }),
        Instruction::Edit(Edit {
            file: "a.py".to_owned(),
            before: "a\nb\n".to_owned(),
            after: "a\nc\n".to_owned(),
        }),
    ];
    assert_eq!(instructions(page), expected);
}
