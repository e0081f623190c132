//! What people see: the help, a pass in a few lines, and a terminal of 80 columns that is never silent.

use std::fs::File;
use std::io::Read;
use std::os::fd::{AsFd, AsRawFd, FromRawFd};
use std::os::unix::fs::OpenOptionsExt;
use std::process::{Child, Command, Stdio};

use nix::poll::{PollFd, PollFlags, poll};
use report::terminal::columns;

use crate::support::{Done, Place, ended, finish, raftcheck, slot};

const WIDTH: usize = 80;
const ERASE: &str = "\r\x1b[2K";

fn typed(line: &str) -> Done {
    finish(&mut raftcheck(&line.split(' ').collect::<Vec<_>>()))
}

/// A program on a terminal of 80 columns, and all that it has written there.
struct Screen {
    child: Child,
    terminal: File,
    bytes: Vec<u8>,
}

impl Screen {
    fn of(mut command: Command) -> Self {
        // Both ends close on exec. Otherwise a child of another test could keep the terminal open.
        let terminal =
            File::options().read(true).write(true).custom_flags(libc::O_NOCTTY).open("/dev/ptmx").unwrap();
        let size = libc::winsize { ws_row: 24, ws_col: WIDTH as u16, ws_xpixel: 0, ws_ypixel: 0 };
        // SAFETY: the calls take numbers and read `size`, and nobody else owns the new descriptor.
        let inner = unsafe {
            assert_eq!(libc::unlockpt(terminal.as_raw_fd()), 0);
            assert_eq!(libc::ioctl(terminal.as_raw_fd(), libc::TIOCSWINSZ, &size), 0);
            let flags = libc::O_RDWR | libc::O_NOCTTY | libc::O_CLOEXEC;
            let inner = libc::ioctl(terminal.as_raw_fd(), libc::TIOCGPTPEER, flags);
            assert!(inner >= 0, "{}", std::io::Error::last_os_error());
            File::from_raw_fd(inner)
        };
        command.env_remove("CI").env("TERM", "xterm").stdout(inner.try_clone().unwrap()).stderr(inner);
        Self { child: command.spawn().unwrap(), terminal, bytes: Vec::new() }
    }

    fn text(&self) -> String {
        String::from_utf8_lossy(&self.bytes).replace("\r\n", "\n")
    }

    /// Reads what comes next; false at the end.
    fn read(&mut self) -> bool {
        let waiting = poll(&mut [PollFd::new(self.terminal.as_fd(), PollFlags::POLLIN)], 60_000_u16);
        assert_eq!(waiting, Ok(1), "silence after {:?}", self.text());
        let mut bytes = [0; 4096];
        // A terminal without a process ends with an error.
        let count = self.terminal.read(&mut bytes).unwrap_or(0);
        self.bytes.extend(&bytes[..count]);
        count > 0
    }

    /// Waits for the exit code. Returns the lines that stay, and the status lines that were erased.
    #[track_caller]
    fn exits(mut self, code: i32) -> (String, String) {
        while self.read() {}
        let text = self.text();
        assert_eq!(ended(&mut self.child).code(), Some(code), "{text}");
        let rows = text.split('\n').map(|row| row.rsplit_once(ERASE).unwrap_or(("", row)));
        let (erased, staying): (Vec<&str>, Vec<&str>) = rows.unzip();
        let staying = staying.join("\n");
        let erased = erased.join("\n").replace(ERASE, "\n");
        assert_fits(&staying);
        assert_fits(&erased);
        (staying, erased)
    }
}

/// Only a path or a command may be longer, on a line of its own.
#[track_caller]
fn assert_fits(text: &str) {
    for line in text.lines().filter(|line| columns(line) > WIDTH).map(str::trim_start) {
        assert!(line.starts_with("raftcheck ") || !line.contains(' '), "too long: {line}\n{text}");
    }
}

/// The words that name each command that people may type.
fn commands(of: &clap::Command) -> Vec<String> {
    let with_inner = |one: &clap::Command| {
        let name = one.get_name();
        commands(one)
            .iter()
            .map(|inner| format!("{name} {inner}"))
            .chain([name.to_owned()])
            .collect::<Vec<_>>()
    };
    of.get_subcommands().filter(|one| !one.is_hide_set()).flat_map(with_inner).collect()
}

#[test]
fn every_command_is_in_one_group_and_has_a_man_page_and_a_completion() {
    let place = Place::new();
    finish(raftcheck(&["man"]).arg(place.path())).exits(0);
    let help = typed("--help").exits(0).stdout;
    let completions = typed("completions fish").exits(0).stdout;
    for name in commands(&raftcheck::cli::command()).iter().filter(|name| !name.contains(' ')) {
        assert_eq!(
            help.matches(&format!("\n  {name} ")).count(),
            1,
            "give `{name}` a group in help/mod.rs\n{help}"
        );
        assert!(place.path().join(format!("raftcheck-{name}.1")).exists(), "{name}");
        assert!(completions.contains(&format!("-a \"{name}\"")), "{name}");
    }
    let order =
        ["  demo ", "  run ", "  explain ", "For developers", "  generate "].map(|text| help.find(text));
    assert!(order[0].is_some() && order.is_sorted(), "{help}");
}

#[test]
fn the_short_help_has_only_the_commands_of_users() {
    let help = typed("-h").exits(0).stdout;
    assert!(help.contains("\n  hunt ") && help.contains("\n\nOptions:\n"), "{help}");
    assert!(!help.contains("developers") && !help.contains("\n  bench "), "{help}");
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
    let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR"));
    for entry in ["", "docs"].into_iter().flat_map(|folder| root.join(folder).read_dir().unwrap()) {
        let path = entry.unwrap().path();
        if path.extension().is_some_and(|extension| extension == "md") {
            texts.push((path.display().to_string(), std::fs::read_to_string(&path).unwrap()));
        }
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
        let options = help.split("Older names").next().unwrap();
        for old in ["--json", "--rule", "--repeat", "systems"] {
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
    for line in ["doctor --json", "doctor --format json", "list systems", "list stores"] {
        let words = ["raftcheck"].into_iter().chain(line.split(' '));
        assert!(raftcheck::cli::command().try_get_matches_from(words).is_ok(), "{line}");
    }
}

#[test]
fn lists_and_errors_are_wrapped_for_a_terminal_and_whole_in_a_pipe() {
    for (line, code) in [("list", 0), ("list faults kill", 0), ("try no-such-store", 64), ("list fautls", 64)]
    {
        let (wrapped, _) = Screen::of(raftcheck(&line.split(' ').collect::<Vec<_>>())).exits(code);
        let piped = typed(line).exits(code);
        let piped = piped.stdout + &piped.stderr;
        assert!(piped.lines().count() < wrapped.lines().count(), "{piped}");
        assert!(piped.split_whitespace().eq(wrapped.split_whitespace()), "{wrapped}");
    }
}

#[test]
fn a_command_that_waits_says_so_and_takes_that_back() {
    let mut command = raftcheck(&["check", "-"]);
    command.stdin(Stdio::piped());
    let mut screen = Screen::of(command);
    while !screen.text().contains("judging") {
        assert!(screen.read(), "{}", screen.text());
    }
    let history = typed("generate history --operations 20").exits(0).stdout;
    std::io::Write::write_all(&mut screen.child.stdin.take().unwrap(), history.as_bytes()).unwrap();
    let (staying, _) = screen.exits(0);
    assert!(staying.contains("no violation found") && !staying.contains("judging"), "{staying}");
}

/// Runs a suite on a terminal.
fn shown(place: &Place, suite: &str, code: i32) -> (String, String) {
    place.write("suite.yaml", suite);
    let mut command = raftcheck(&["run", "suite.yaml", "--out", "runs"]);
    command.current_dir(place.path());
    let _slot = slot();
    Screen::of(command).exits(code)
}

#[test]
fn a_pass_is_a_few_lines_and_claims_nothing_for_a_check_of_nothing() {
    let suite = "version: 1
name: few
system: { use: raftkv, nodes: 3, data: memory }
workload: { kind: register, clients: 3, rate: 100/s }
duration: 3s
faults: { steps: [{ pause: { target: n2, for: 2s } }] }
";
    let place = Place::new();
    let (text, status) = shown(&place, suite, 0);
    assert!(text.lines().count() <= 16 && text.trim_end().ends_with("PASS no violation found"), "{text}");
    for part in ["1 fault installed (pause)", "ok linearizable", "other checks held", "nothing to judge for"]
    {
        assert!(text.contains(part), "{part}\n{text}");
    }
    assert_eq!(text.matches("runs/few/").count(), 1, "{text}");
    assert!(!text.contains(place.path().to_str().unwrap()), "{text}");
    assert!(status.lines().any(|line| line.contains('/') && line.contains(" s  pause")), "{status}");

    let all = finish(raftcheck(&["check", "--all-checks"]).arg(place.only_run())).exits(0);
    let all = all.prints("ok election-safety").prints("-- lease-overlap: nothing to judge").stdout;
    assert!(!all.contains("found in 0 "), "{all}");
    let words = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
    for remark in all.lines().filter(|line| line.contains("; ") || line.starts_with("  note")) {
        // A high share of wrong answers that would have been noticed is no reservation.
        let remark = remark.split("; a read of another recent value would have been noticed").next().unwrap();
        assert!(words(&text).contains(&words(remark)), "{remark}\n{text}");
    }
}

#[test]
fn a_violation_ends_with_the_next_command_and_no_narrower_check_is_ok() {
    let suite = "version: 1
name: stale
system: { use: raftkv, nodes: 3, rules: { election_timer: manual, read_mode: local } }
steps:
  - elect: n1
  - isolate: n3
  - put: { at: n1, key: x, value: 1, expect: ok }
  - get: { at: n3, key: x, expect: ok }
checks: [linearizable, { stale-read: { max-age: 1h } }]
";
    let place = Place::new();
    let (text, _) = shown(&place, suite, 1);
    let run = place.only_run();
    let near = run.strip_prefix(place.path()).unwrap().display();
    assert!(
        text.ends_with(&format!("NEXT: raftcheck explain {near}\n")) && !text.contains("  ok "),
        "{text}"
    );
    finish(raftcheck(&["check", "--all-checks"]).arg(&run))
        .exits(1)
        .prints("-- stale-read: no violation found");
}
