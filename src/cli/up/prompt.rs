//! The prompt of a session. It is a client of the socket like any other, so it also works from a second terminal.
//!
//! Invariant: answers go to standard output, and news and errors to standard error. What a node has said stays text.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io::{self, IsTerminal};
use std::path::Path;
use std::time::Instant;

use checker::history::visible;
use report::terminal;
use serde_json::{Value, json};
use util::exit::Failure;
use util::{files, shell};

use super::editor::Editor;
use super::program;
use super::socket::{Connection, TICK};
use crate::interrupt::{interrupted, runner};

const HELP: &str = "\
  put x 1    get x    cas x 1 2     call the leader, once there is one
  get x at=n2                       call one node, at once
  isolate n1    cut n1 n2           cut links; `leader` names a node too
  partition n1 | n2 n3    heal      split the cluster; restore all links
  kill n1    start n1    restart n1
  pause n1    resume n1
  fault network target=n1 delay=50ms    any fault, until `heal network`
  wait elected    wait 2s    wait role(n2) = leader
  { put: { key: x, value: 1 } }     any step of `raftcheck list steps`, as YAML
  status                            the nodes, their addresses and the faults
  !COMMAND                          run it in the clients' network; ! is a shell
  save FILE                         write the steps so far as a suite
  quit                              heal, judge the session, and leave
";

/// How a line has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Line {
    Done,
    Failed,
    Quit,
}

pub(super) struct Prompt<'a> {
    connection: &'a mut Connection,
    roles: Roles,
    /// Whether standard output is free for answers.
    pub(super) has_stdout: bool,
}

impl<'a> Prompt<'a> {
    pub(super) fn new(connection: &'a mut Connection, socket: &Path) -> Result<Self, Failure> {
        let mut roles =
            Roles { connection: Connection::open(socket)?, known: BTreeMap::new(), begun: Instant::now() };
        roles.news();
        Ok(Self { connection, roles, has_stdout: true })
    }

    /// Takes lines until `quit` or the end of the input. Returns the last outcome that was no `Done`.
    pub(super) fn converse(&mut self) -> Line {
        if io::stdin().is_terminal() {
            self.take("status");
            terminal::note_unwrapped(
                "Try `put x 1`, `isolate leader`, `get x`, `heal`, `help` and `quit`. Tab completes.\n",
            );
        }
        let mut editor = Editor::new(self.roles.known.keys().cloned().collect());
        let mut outcome = Line::Done;
        while outcome != Line::Quit
            && !interrupted()
            && let Some(line) = editor.read("up> ", &mut || self.roles.news())
        {
            outcome = Some(self.take(&line)).filter(|line| *line != Line::Done).unwrap_or(outcome);
        }
        outcome
    }

    /// Shows the roles until somebody else ends the session.
    pub(super) fn watch(&mut self) {
        self.take("status");
        while let Some(news) = self.roles.news() {
            terminal::note_unwrapped(&news);
            std::thread::sleep(TICK);
        }
    }

    pub(super) fn take(&mut self, line: &str) -> Line {
        runner().interrupt().leave_ctrl_c_to_child(false);
        let line = line.trim();
        let answer = match line.split_once(' ').unwrap_or((line, "")) {
            _ if line.is_empty() || line.starts_with('#') => return Line::Done,
            _ if line.starts_with('!') => self.shell(line[1..].trim()),
            ("quit" | "exit", "") => return Line::Quit,
            ("help" | "?", _) => Ok(HELP.to_owned()),
            ("status", "") => self.ask(&json!({ "op": "status" })).map(|status| table(&status)),
            ("save", "") => Err("write `save FILE`".to_owned()),
            ("save", file) => self.ask(&json!({ "op": "suite" })).and_then(|suite| {
                save(suite["text"].as_str().unwrap_or_default(), Path::new(file.trim()))
                    .map_err(|error| error.to_string())
            }),
            _ => self.ask(&json!({ "op": "step", "step": line })).map(|reply| {
                indented(reply["said"].as_str().filter(|said| !said.is_empty()).unwrap_or("done"))
            }),
        };
        match &answer {
            Ok(text) if self.has_stdout => terminal::print(text),
            Ok(text) => terminal::note_unwrapped(text),
            Err(why) => terminal::note(&format!("error: {}", indented(why).trim())),
        }
        if answer.is_ok() { Line::Done } else { Line::Failed }
    }

    fn ask(&mut self, request: &Value) -> Result<Value, String> {
        let roles = &mut self.roles;
        let mut ticks = 0;
        let mut meanwhile = || {
            ticks += 1;
            terminal::note_unwrapped(&roles.news().unwrap_or_default());
            if ticks == 15 && io::stderr().is_terminal() {
                terminal::note("  waiting ...");
            }
        };
        self.connection.ask_and(request, &mut meanwhile).map_err(|why| why.to_string())
    }

    fn shell(&mut self, line: &str) -> Result<String, String> {
        let words: Vec<OsString> = match line {
            "" => vec![std::env::var_os("SHELL").unwrap_or_else(|| "sh".into())],
            _ => vec!["sh".into(), "-c".into(), line.into()],
        };
        runner().interrupt().leave_ctrl_c_to_child(io::stdin().is_terminal());
        let has_stdout = self.has_stdout;
        let status = program::command(self.connection, &words).and_then(|mut command| {
            if !has_stdout {
                command.stdout(io::stderr());
            }
            command.status()
        });
        match status.map(program::code) {
            Ok(0) => Ok(String::new()),
            Ok(code) => Err(format!("it exited with code {code}")),
            Err(error) => Err(format!("it cannot be run: {error}")),
        }
    }
}

/// Writes the suite of a session. A store file below the suite's folder is named from there, so that both can move.
pub(super) fn save(text: &str, file: &Path) -> io::Result<String> {
    let full = std::path::absolute(file)?;
    let folder = full.parent().and_then(|folder| folder.canonicalize().ok()).unwrap_or_default();
    let text = ["", "\""].iter().fold(text.to_owned(), |text, quote| {
        text.replacen(
            &format!("\n  use: {quote}{}/", folder.display()),
            &format!("\n  use: {quote}./"),
            usize::from(folder.is_absolute()),
        )
    });
    files::replace(file, text.as_bytes())?;
    Ok(format!("  saved. To replay it: raftcheck run {}\n", shell::path(file)))
}

fn indented(text: &str) -> String {
    text.lines().map(|line| format!("  {}\n", visible(line))).collect()
}

fn nodes(status: &Value) -> impl Iterator<Item = (&str, &Value)> {
    status["nodes"]
        .as_array()
        .into_iter()
        .flatten()
        .map(|node| (node["name"].as_str().unwrap_or_default(), node))
}

/// The role of a node, or the state of its process if it has none.
fn role(node: &Value) -> String {
    match (node["process"].as_str(), node["role"].as_str()) {
        (Some("running"), Some(role)) => role.replace('_', "-"),
        (Some("running"), None) => if node["answers"] == true { "up" } else { "does not answer" }.to_owned(),
        (process, _) => process.unwrap_or_default().to_owned(),
    }
}

/// "leader, term 3"
fn state(node: &Value) -> String {
    role(node) + &node["term"].as_u64().map(|term| format!(", term {term}")).unwrap_or_default()
}

fn table(status: &Value) -> String {
    let row = |(name, node): (&str, &Value)| {
        let port = node["port"].as_u64().map(|port| format!(":{port}")).unwrap_or_default();
        let address = format!("{}{port}", node["host"].as_str().unwrap_or_default());
        format!("  {name:<3} {address:<16} {}\n", state(node))
    };
    let faults = status["faults"].as_array().into_iter().flatten().filter_map(Value::as_str);
    nodes(status).map(row).chain(faults.map(|fault| indented(&format!("active fault: {fault}")))).collect()
}

/// Follows the roles, over a connection that no step holds up.
struct Roles {
    connection: Connection,
    known: BTreeMap<String, String>,
    begun: Instant,
}

impl Roles {
    /// A line for each node whose role has changed. `None` when the session is over.
    fn news(&mut self) -> Option<String> {
        let status = self.connection.ask(&json!({ "op": "status" })).ok()?;
        let seconds = self.begun.elapsed().as_secs_f64();
        let mut news = String::new();
        for (name, node) in nodes(&status) {
            // A new term is no news, because some stores report one that grows with each write.
            if self.known.insert(name.to_owned(), role(node)) != Some(role(node)) {
                news += &format!("  [{seconds:.1}s] {name}: {}\n", state(node));
            }
        }
        matches!(status["phase"].as_str(), Some("warm-up" | "faults")).then_some(news)
    }
}
