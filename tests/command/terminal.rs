//! What people see: the help, and a terminal of 80 columns that is never silent.

use std::io::{BufRead, BufReader, Write};
use std::process::Stdio;

use crate::support::manual::{files_below, root};
use crate::support::terminal::{Screen, assert_fits};
use crate::support::{Done, Place, finish, raftcheck};

fn typed(line: &str) -> Done {
    finish(&mut raftcheck(&line.split(' ').collect::<Vec<_>>()))
}

/// The words that name each command that people may type.
fn commands(of: &clap::Command) -> Vec<String> {
    let with_inner = |subcommand: &clap::Command| {
        let name = subcommand.get_name();
        commands(subcommand)
            .iter()
            .map(|inner| format!("{name} {inner}"))
            .chain([name.to_owned()])
            .collect::<Vec<_>>()
    };
    of.get_subcommands().filter(|subcommand| !subcommand.is_hide_set()).flat_map(with_inner).collect()
}

#[test]
fn every_command_is_in_at_most_one_group_and_has_a_man_page_and_a_completion() {
    let place = Place::new();
    finish(raftcheck(&["man"]).arg(place.path())).exits(0);
    let help = typed("--help").exits(0).stdout;
    let completions = typed("completions fish").exits(0).stdout;
    for name in commands(&raftcheck::cli::command()).iter().filter(|name| !name.contains(' ')) {
        assert!(help.matches(&format!("\n  {name} ")).count() <= 1, "`{name}` is listed twice\n{help}");
        assert!(place.path().join(format!("raftcheck-{name}.1")).exists(), "{name}");
        assert!(completions.contains(&format!("-a \"{name}\"")), "{name}");
    }
    let order = ["  demo ", "  run ", "  explain ", "  schema "].map(|text| help.find(text));
    assert!(order[0].is_some() && order.is_sorted(), "{help}");
}

#[test]
fn the_short_help_has_only_the_commands_of_users() {
    let help = typed("-h").exits(0).stdout;
    assert!(help.contains("\n  hunt ") && help.contains("\n\nOptions:\n"), "{help}");
    assert!(!help.contains("developers") && !help.contains("\n  generate "), "{help}");
    assert_fits(&help);
}

#[test]
fn the_help_fits() {
    assert_fits(&typed("--help").exits(0).stdout);
    for name in commands(&raftcheck::cli::command()) {
        for flag in ["-h", "--help"] {
            let help = typed(&format!("{name} {flag}")).exits(0).stdout;
            assert_fits(&help);
        }
    }
}

/// Words that readers do not know in these senses, each with the word of the field.
const PRIVATE_WORDS: [(&[&str], &str); 8] = [
    (&["mend", "mends", "mended", "mending"], "fix"),
    (&["cure", "cures"], "hint, or remedy"),
    (&["strike", "strikes", "struck", "striking"], "inject, or hit"),
    (&["last words"], "last log line"),
    (&["story", "stories"], "timeline"),
    (&["choreography", "choreographies"], "scenario"),
    (&["at your hand"], "interactive"),
    (&["so many", "so often", "so long"], "this many, or the name of the setting"),
];

/// The private words of a text. Code between backticks is left out, because released keys keep their names.
fn private_words(text: &str) -> Vec<String> {
    let prose = text.split('`').step_by(2).collect::<Vec<_>>().join(" ").to_lowercase();
    let words: Vec<&str> =
        prose.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty()).collect();
    let prose = format!(" {} ", words.join(" "));
    let all = PRIVATE_WORDS.iter().flat_map(|(words, better)| words.iter().map(move |word| (word, better)));
    all.filter(|(word, _)| prose.contains(&format!(" {word} ")))
        .map(|(word, better)| format!("`{word}` (say: {better})"))
        .collect()
}

#[test]
fn the_help_and_the_docs_use_the_words_of_the_field() {
    assert_eq!(
        private_words("A history of `strikes`. Its Last\nwords."),
        ["`last words` (say: last log line)"]
    );
    let mut texts = vec![("--help".to_owned(), typed("--help").exits(0).stdout)];
    for name in commands(&raftcheck::cli::command()) {
        let line = format!("{name} --help");
        let help = typed(&line).exits(0).stdout;
        texts.push((line, help));
    }
    let pages =
        files_below("docs", "md").into_iter().filter(|page| !page.starts_with(root().join("docs/answers")));
    for page in pages.chain(["README.md", "CHANGELOG.md"].map(|name| root().join(name))) {
        texts.push((page.display().to_string(), std::fs::read_to_string(&page).unwrap()));
    }
    let found: Vec<String> = texts
        .iter()
        .flat_map(|(place, text)| private_words(text).into_iter().map(move |word| format!("{place}: {word}")))
        .collect();
    assert!(found.is_empty(), "{}", found.join("\n"));
}

#[test]
fn the_options_have_one_name_for_each_idea() {
    for name in commands(&raftcheck::cli::command()) {
        let help = typed(&format!("{name} --help")).exits(0).stdout;
        let options = help.split("Other names").next().unwrap();
        for old in ["--json", "--rule", "--repeat", "systems", "--all-checks", "--details", "--forget"] {
            assert!(!options.contains(old), "{name} has {old}\n{help}");
        }
    }
}

#[test]
fn both_names_of_an_option_are_understood() {
    let rules = |line: &str| {
        let all = raftcheck::cli::command().try_get_matches_from(line.split(' ')).unwrap();
        all.subcommand().unwrap().1.get_many::<String>("rules").unwrap().cloned().collect::<Vec<_>>()
    };
    for command in ["node", "design-node paxos"] {
        let line =
            format!("raftcheck {command} --id n1 --members n1=127.0.0.1 --data-dir d --rule a=1 --set b=2");
        assert_eq!(rules(&line), ["a=1", "b=2"]);
    }
    for line in
        ["doctor --json", "doctor --format json", "run --all-checks --duration 5s", "hunt --details --forget"]
    {
        let words = ["raftcheck"].into_iter().chain(line.split(' '));
        assert!(raftcheck::cli::command().try_get_matches_from(words).is_ok(), "{line}");
    }
}

#[test]
fn lists_and_errors_are_wrapped_for_a_terminal_and_whole_in_a_pipe() {
    for (line, code) in [("list", 0), ("list faults kill", 0), ("try no-such-store", 64), ("list fautls", 64)]
    {
        let (wrapped, _) = Screen::new(raftcheck(&line.split(' ').collect::<Vec<_>>())).exits(code);
        let piped = typed(line).exits(code);
        let piped = piped.stdout + &piped.stderr;
        assert!(piped.lines().count() < wrapped.lines().count(), "{piped}");
        assert!(piped.split_whitespace().eq(wrapped.split_whitespace()), "{wrapped}");
    }
}

#[test]
fn a_command_that_waits_says_so_and_takes_that_back() {
    let mut screen = Screen::new(raftcheck(&["check", "-"]));
    screen.wait_for("judging");
    let history = typed("generate history --operations 20").exits(0).stdout;
    screen.child.stdin.take().unwrap().write_all(history.as_bytes()).unwrap();
    let (staying, _) = screen.exits(0);
    assert!(staying.contains("no violation found") && !staying.contains("judging"), "{staying}");
}

#[test]
fn a_long_command_logs_its_progress_in_a_pipe_and_leaves_its_json_whole() {
    let mut command = raftcheck(&["check", "-", "--format", "json"]);
    let mut child =
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    // The command waits for its input, so it lasts until it has logged a line.
    let mut log = BufReader::new(child.stderr.take().unwrap());
    let mut line = String::new();
    log.read_line(&mut line).unwrap();
    assert!(
        line.starts_with("[0") && line.contains("] judging") && !line.contains(['\r', '\x1b']),
        "{line:?}"
    );
    let history = typed("generate history --operations 20").exits(0).stdout;
    child.stdin.take().unwrap().write_all(history.as_bytes()).unwrap();
    let output = child.wait_with_output().unwrap();
    assert!(output.status.success(), "{output:?}");
    serde_json::from_slice::<serde_json::Value>(&output.stdout).unwrap();
}
