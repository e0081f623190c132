//! The helpers for tests of the built program: starting it, listening to it, reading what it left.
//!
//! Invariant: nothing here waits for a time to pass. Whatever is waited for is a condition with a deadline, and missing
//! the deadline is a failed test that shows what the program had said until then.

#![allow(dead_code, reason = "the programs `command` and `live` each use a part of this module")]

use std::io::{BufRead, BufReader, Read};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use serde_json::Value;
pub(crate) use testkit::not_tested;

pub(crate) mod manual;
pub(crate) mod minimal_store;
pub(crate) mod processes;
pub(crate) mod saved;
pub(crate) mod terminal;
pub(crate) mod twin;

/// The timeout of every wait. It only guards against a hang, so it is far longer than any run takes on a slow, busy machine.
pub(crate) const DEADLINE: Duration = Duration::from_secs(300);

/// The keys of a scenario whose timeouts only guard against a hang.
pub(crate) const LONG_TIMEOUTS: &str = "within: 60s\nop-timeout: 60s\nquiesce: 60s\n";

/// Whether this user may not open `/dev/fuse`. If so, `subject` is [`not_tested`].
pub(crate) fn lacks_fuse(subject: &str) -> bool {
    let fuse = std::fs::OpenOptions::new().read(true).write(true).open("/dev/fuse");
    fuse.inspect_err(|error| not_tested(format!("{subject} (/dev/fuse: {error})"))).is_err()
}

/// Whether a program is not on the PATH. If so, `subject` is [`not_tested`].
pub(crate) fn lacks_program(program: &str, subject: &str) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let is_missing = !std::env::split_paths(&path).any(|folder| folder.join(program).is_file());
    if is_missing {
        not_tested(format!("{subject} ({program} is not installed)"));
    }
    is_missing
}

/// The program under test, with the environment of a script: no colours, no terminal, and English messages.
pub(crate) fn raftcheck(arguments: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_raftcheck"));
    command.args(arguments).env("NO_COLOR", "1").env("CI", "1").env("LC_ALL", "C.UTF-8").stdin(Stdio::null());
    command
}

/// The exit status and output of a program.
#[derive(Debug)]
pub(crate) struct Done {
    pub(crate) status: ExitStatus,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
}

impl Done {
    /// The exit code. A program that was killed by a signal has none, and that is never what a test wants here.
    pub(crate) fn code(&self) -> i32 {
        self.status.code().unwrap_or_else(|| panic!("ended by a signal: {self}"))
    }

    /// Fails unless the program exited with this code.
    #[track_caller]
    pub(crate) fn exits(self, code: i32) -> Self {
        assert_eq!(self.code(), code, "{self}");
        assert!(!self.stderr.contains("panicked at"), "{self}");
        self
    }

    /// Fails unless standard output holds the text.
    #[track_caller]
    pub(crate) fn prints(self, text: &str) -> Self {
        assert!(self.stdout.contains(text), "standard output lacks {text:?}\n{self}");
        self
    }

    /// Fails unless standard error holds the text.
    #[track_caller]
    pub(crate) fn complains(self, text: &str) -> Self {
        assert!(self.stderr.contains(text), "standard error lacks {text:?}\n{self}");
        self
    }
}

impl std::fmt::Display for Done {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}\n--- stdout\n{}\n--- stderr\n{}", self.status, self.stdout, self.stderr)
    }
}

/// Runs a command to its end.
pub(crate) fn finish(command: &mut Command) -> Done {
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().unwrap_or_else(|error| panic!("{command:?}: {error}"));
    let stdout = drain(child.stdout.take().expect("piped"));
    let stderr = drain(child.stderr.take().expect("piped"));
    let (status, has_hung) = wait_or_kill(&mut child);
    let done =
        Done { status, stdout: stdout.join().expect("reader"), stderr: stderr.join().expect("reader") };
    assert!(!has_hung, "{command:?} had not exited after {DEADLINE:?}: {done}");
    done
}

fn drain(mut pipe: impl Read + Send + 'static) -> JoinHandle<String> {
    std::thread::spawn(move || {
        let mut bytes = Vec::new();
        // The output before an error is still worth showing.
        let _ = pipe.read_to_end(&mut bytes);
        String::from_utf8_lossy(&bytes).into_owned()
    })
}

/// Waits for a child to exit. One that never does is killed, and fails the test.
pub(crate) fn ended(child: &mut Child) -> ExitStatus {
    let (status, has_hung) = wait_or_kill(child);
    assert!(!has_hung, "the program had not exited after {DEADLINE:?}");
    status
}

/// The exit status of a child, and whether it had to be killed at the deadline.
fn wait_or_kill(child: &mut Child) -> (ExitStatus, bool) {
    let has_hung = until(DEADLINE, || child.try_wait().expect("wait")).is_none();
    if has_hung {
        child.kill().expect("kill");
    }
    (child.wait().expect("wait"), has_hung)
}

/// Asks until there is an answer; `None` if there was none in time.
pub(crate) fn until<T>(limit: Duration, mut ask: impl FnMut() -> Option<T>) -> Option<T> {
    let begun = Instant::now();
    loop {
        if let Some(answer) = ask() {
            return Some(answer);
        }
        if begun.elapsed() > limit {
            return None;
        }
        std::thread::sleep(Duration::from_millis(10));
    }
}

/// A directory that is gone after the test, and unique: its path in a command line marks a process as ours.
pub(crate) struct Place {
    directory: tempfile::TempDir,
}

impl Place {
    pub(crate) fn new() -> Self {
        Self { directory: tempfile::Builder::new().prefix("raftcheck-test-").tempdir().expect("tempdir") }
    }

    pub(crate) fn path(&self) -> &Path {
        self.directory.path()
    }

    pub(crate) fn write(&self, name: &str, text: impl AsRef<[u8]>) -> PathBuf {
        let path = self.path().join(name);
        std::fs::create_dir_all(path.parent().expect("a folder")).expect("create");
        std::fs::write(&path, text).expect("write");
        path
    }

    /// Where runs of this place go.
    pub(crate) fn out(&self) -> PathBuf {
        self.path().join("runs")
    }

    /// `raftcheck run` of a suite with this text. It prints every check.
    pub(crate) fn command(&self, suite: &str, arguments: &[&str]) -> Command {
        let file = self.write("suite.yaml", suite);
        let mut command = raftcheck(&["run", "--verbose"]);
        command.arg(file).arg("--out").arg(self.out()).args(arguments);
        command
    }

    /// Runs a suite to its end.
    pub(crate) fn run(&self, suite: &str, arguments: &[&str]) -> Done {
        finish(&mut self.command(suite, arguments))
    }

    /// The program with this place as its working directory. The line is split at its spaces.
    pub(crate) fn raftcheck(&self, line: &str) -> Command {
        let mut command = raftcheck(&Vec::from_iter(line.split(' ')));
        command.current_dir(self.path());
        command
    }

    /// Runs [`Self::raftcheck`] to its end.
    pub(crate) fn typed(&self, line: &str) -> Done {
        finish(&mut self.raftcheck(line))
    }

    /// The run directories, oldest first.
    pub(crate) fn runs(&self) -> Vec<PathBuf> {
        run_dirs(&self.out())
    }

    /// The only run directory.
    #[track_caller]
    pub(crate) fn only_run(&self) -> PathBuf {
        let runs = self.runs();
        assert_eq!(runs.len(), 1, "{runs:?}");
        runs[0].clone()
    }
}

/// All run directories below a place that runs go to.
pub(crate) fn run_dirs(out: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for suite in entries(out) {
        found.extend(entries(&suite).into_iter().filter(|run| !run.is_symlink() && run.is_dir()));
    }
    found.sort();
    found
}

fn entries(directory: &Path) -> Vec<PathBuf> {
    let Ok(entries) = std::fs::read_dir(directory) else { return Vec::new() };
    entries.filter_map(|entry| Some(entry.ok()?.path())).collect()
}

/// `raftcheck check` of a run directory.
pub(crate) fn check(run: &Path) -> Done {
    finish(raftcheck(&["check"]).arg(run))
}

/// A JSON file of a run directory.
#[track_caller]
pub(crate) fn json(path: &Path) -> Value {
    let text = std::fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    serde_json::from_str(&text).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// A file of JSON lines, every one of which has to be whole.
#[track_caller]
pub(crate) fn json_lines(path: &Path) -> Vec<Value> {
    let text = std::fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    let parse = |(number, line): (usize, &str)| -> Value {
        serde_json::from_str(line).unwrap_or_else(|error| panic!("{}:{number}: {error}", path.display()))
    };
    text.lines().enumerate().map(parse).collect()
}

/// The verdict on one property in a `verdict.json`: "holds", "violated" or "inconclusive".
#[track_caller]
pub(crate) fn verdict(judged: &Value, property: &str) -> String {
    let checks = judged["checks"].as_array().expect("checks");
    let check = checks.iter().find(|check| check["name"] == property);
    let check = check.unwrap_or_else(|| panic!("no check {property} in {judged:#}"));
    check["verdict"]["verdict"].as_str().expect("a verdict").to_owned()
}

/// Copies a program. Another process does it: a file that this one has open for writing may be inherited, for a moment,
/// by a child that another test is just starting, and the kernel starts no program that anybody may still write to.
pub(crate) fn install(from: &Path, to: &Path) {
    finish(Command::new("install").args(["-m", "755"]).arg(from).arg(to)).exits(0);
}

/// A run in progress, followed event by event.
pub(crate) struct Live {
    pub(crate) child: Child,
    events: Receiver<Value>,
    heard: Vec<Value>,
    stderr: JoinHandle<String>,
}

impl Live {
    /// Starts a command that was given `--format jsonl`.
    pub(crate) fn start(command: &mut Command) -> Self {
        command.args(["--format", "jsonl"]).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().unwrap_or_else(|error| panic!("{command:?}: {error}"));
        let stderr = drain(child.stderr.take().expect("piped"));
        let stdout = BufReader::new(child.stdout.take().expect("piped"));
        let (sender, events) = channel();
        std::thread::spawn(move || {
            for line in stdout.lines().map_while(Result::ok) {
                let event = serde_json::from_str(&line).unwrap_or_else(|error| panic!("{line}: {error}"));
                if sender.send(event).is_err() {
                    return;
                }
            }
        });
        Self { child, events, heard: Vec::new(), stderr }
    }

    pub(crate) fn pid(&self) -> i32 {
        i32::try_from(self.child.id()).expect("a process id")
    }

    /// Waits for an event; returns the first that fits.
    #[track_caller]
    pub(crate) fn wait_for(&mut self, what: &str, fits: impl Fn(&Value) -> bool) -> Value {
        let begun = Instant::now();
        loop {
            match self.events.recv_timeout(DEADLINE.saturating_sub(begun.elapsed())) {
                Ok(event) => {
                    self.heard.push(event.clone());
                    if fits(&event) {
                        return event;
                    }
                }
                Err(RecvTimeoutError::Timeout | RecvTimeoutError::Disconnected) => {
                    let _ = self.child.kill();
                    panic!("waited in vain for {what}; heard {:#?}", self.heard);
                }
            }
        }
    }

    /// Waits until a fault is in force.
    #[track_caller]
    pub(crate) fn wait_for_fault(&mut self) {
        self.wait_for("a fault to be installed", |event| {
            event["event"] == "fault" && event["text"].as_str().is_some_and(|text| text.contains("installed"))
        });
    }

    /// Sends the outer process a signal.
    pub(crate) fn signal(&self, signal: nix::sys::signal::Signal) {
        nix::sys::signal::kill(nix::unistd::Pid::from_raw(self.pid()), signal).expect("kill");
    }

    /// Waits for the end; returns what it left and all events.
    pub(crate) fn finish(mut self) -> (Done, Vec<Value>) {
        let status = ended(&mut self.child);
        self.heard.extend(self.events.iter());
        let stdout = self.heard.iter().map(|event| format!("{event}\n")).collect();
        (Done { status, stdout, stderr: self.stderr.join().expect("reader") }, self.heard)
    }
}

/// A copy of a run directory, for breaking.
pub(crate) fn copy_run(from: &Path, to: &Path) {
    std::fs::create_dir_all(to).expect("create");
    for entry in std::fs::read_dir(from).expect("read_dir") {
        let entry = entry.expect("entry");
        let target = to.join(entry.file_name());
        if entry.file_type().expect("type").is_dir() {
            copy_run(&entry.path(), &target);
        } else if let Err(error) = std::fs::copy(entry.path(), &target) {
            // A run in progress makes its files under another name and moves them into place.
            assert_eq!(error.kind(), std::io::ErrorKind::NotFound, "{}", entry.path().display());
        }
    }
}

/// Runs a command as root of a user and mount namespace of its own, with shell commands around it; `None`, said loudly,
/// where the host does not allow that.
pub(crate) fn in_namespaces(command: &Command, before: &str, after: &str) -> Option<Done> {
    let allowed = finish(Command::new("unshare").args(["-rm", "true"]));
    if !allowed.status.success() {
        not_tested(format!("this host does not let a test make namespaces with `unshare -rm`: {allowed}"));
        return None;
    }
    let mut outer = Command::new("unshare");
    let script = format!("{before} || exit 98\n\"$@\"\ncode=$?\n{after} || exit 97\nexit $code");
    outer.args(["-rm", "sh", "-c", &script, "sh"]).arg(command.get_program()).args(command.get_args());
    outer.envs(command.get_envs().filter_map(|(name, value)| Some((name, value?))));
    Some(finish(&mut outer))
}

/// `sh -c` with the program under test as `raftcheck`, in this directory.
pub(crate) fn shell(line: &str, place: &Place) -> Command {
    let program = Path::new(env!("CARGO_BIN_EXE_raftcheck")).parent().expect("a folder");
    let path = std::env::var("PATH").unwrap_or_default();
    let mut command = Command::new("sh");
    command.args(["-c", line]).current_dir(place.path()).env("NO_COLOR", "1").env("CI", "1");
    command.env("PATH", format!("{}:{path}", program.display()));
    command
}
