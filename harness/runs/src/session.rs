//! One run seen from outside: make its directory, start the process that carries it out, listen, judge.
//!
//! Invariant: judgement happens here, after the recording process is gone, from files only. So a harness that was
//! killed in the middle still leaves a verdict on what it had recorded, and a violation found is never lost to a
//! failure that came after it.

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, BufRead, BufReader};
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::path::Path;
use std::process::{Command, ExitStatus, Stdio};
use std::sync::LazyLock;
use std::time::SystemTime;

use judge::{JudgeLimits, Judged, RecorderExit};
use nix::sys::signal::{SigSet, SigmaskHow, Signal};
use nix::sys::wait::{Id, WaitPidFlag, waitid};
use nix::unistd::Pid;
use report::{Reporter, html};
use rundir::layout::RunDir;
use rundir::loads::{self, Loads, Watch};
use rundir::plan::Plan;
use rundir::{Phase, RunEvent};
use serde_json::json;
use stores::secrets::Secrets;
use suite::{Suite, SystemUse};
use util::exit::Exit;
use util::files::named;

use super::supervision::{Supervision, Supervisor};
use crate::{RunRequest, Runner, leftovers, resolved};

const ENVIRONMENT: &str = "env.json";

/// One run in progress.
pub(super) struct Session<'a> {
    pub(super) runner: &'a Runner,
    pub(super) request: &'a RunRequest<'a>,
    pub(super) plan: &'a Plan,
    pub(super) supervision: Option<Supervision<'a>>,
}

/// The treatment of the nodes after the final reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum After {
    Stop,
    /// Keep the nodes running until Ctrl-C.
    Keep,
}

/// People and programs that take part in a run, over a socket.
#[derive(Clone, Copy, Debug, Default)]
pub struct Guests<'a> {
    /// Where the run makes its socket. The directory must exist.
    pub socket: Option<&'a Path>,
    /// Whether they give more steps, after those of the suite.
    pub is_live: bool,
    /// Whether those steps may let disks fail, move clocks, and stall threads.
    pub has_disks: bool,
    pub has_clocks: bool,
    pub has_stalls: bool,
    /// The command that the caller runs beside the faults, if any. The run waits until it is given the exit code.
    pub command: &'a [OsString],
}

impl Guests<'_> {
    /// The command as a shell reads it.
    pub(super) fn command_text(&self, secrets: &Secrets) -> Option<String> {
        let words = Vec::from_iter(self.command.iter().map(util::shell::quote));
        (!words.is_empty()).then(|| secrets.mask_text(&words.join(" ")).into_owned())
    }

    /// The arguments of the recording process.
    fn arguments(self, secrets: &Secrets) -> Vec<OsString> {
        let flags = [
            (self.is_live, "--live"),
            (self.has_disks, "--disks"),
            (self.has_clocks, "--clocks"),
            (self.has_stalls, "--stalls"),
        ];
        let flags = flags.into_iter().filter(|(is_set, _)| *is_set).map(|(_, flag)| flag.into());
        let socket = self.socket.into_iter().flat_map(|socket| ["--socket".into(), socket.into()]);
        flags
            .chain(socket)
            .chain(self.command_text(secrets).map(|text| format!("--command={text}").into()))
            .collect()
    }
}

impl Session<'_> {
    /// Carries the run out and judges it.
    pub(super) fn run(&self, out: &Path, reporter: &dyn Reporter) -> io::Result<Judged> {
        let create = if self.plan.has_command() { RunDir::create } else { RunDir::create_aside };
        let dir = create(out, &self.plan.suite.title(), self.plan.seed)?;
        // From here on the directory shows that its run is in progress.
        let log = dir.start_log()?;
        let watch = self.write_inputs(&dir)?;
        let mut exit = RecorderExit::default();
        let begun = SystemTime::now();
        let status = self.record(&dir, log, watch, reporter, &mut exit)?;
        if watch.is_some() {
            self.runner.note_late_code(&self.plan.suite.system, &Loads::read(&dir.file(loads::FILE)), begun);
            let _ = std::fs::remove_file(dir.file(loads::FILE));
        }
        exit.killed_by_user =
            status.signal() == Some(Signal::SIGKILL as i32) && self.runner.interrupt.is_urgent();
        if exit.failure.is_none() && !exit.killed_by_user {
            exit.failure = lost(status);
        }
        if self.request.guests.is_some_and(|guests| guests.is_live)
            && let Err(error) = resolved::write(&dir)
        {
            tracing::warn!("the steps of the session are missing from a file: {error}");
        }
        if let Err(error) = self.mask_files(&dir) {
            exit.failure =
                Some(format!("do not publish this run, because its secrets could not be removed: {error}"));
        }
        let mut judgement = judge::judge(&dir, exit, &JudgeLimits::default())?;
        if !self.request.keeps_data && !needs_data(&judgement.judged) {
            leftovers::remove_data(dir.path());
        }
        leftovers::free_zeros(dir.path());
        report::timeline::learn(&dir, &judgement);
        if self.supervision.is_some() && judgement.judged.first_violation.is_none() {
            return Ok(judgement.judged);
        }
        let page = html::page_of_run(&dir, &judgement);
        if let Err(error) = html::write(&dir.file(html::FILE), &page) {
            judgement.judged.remarks.push(format!("the page could not be written: {error}"));
        }
        Ok(judgement.judged)
    }

    fn secrets(&self) -> Secrets {
        self.runner.secrets(&self.plan.suite.system)
    }

    /// Removes the secrets from the files that the nodes have written themselves.
    fn mask_files(&self, dir: &RunDir) -> io::Result<()> {
        let system = &self.plan.suite.system;
        self.plan.save_files_to.iter().try_for_each(|saved| self.runner.discard_if_secret(system, saved))?;
        self.runner.mask_files(system, dir.path())
    }

    /// Returns what the run must watch.
    fn write_inputs(&self, dir: &RunDir) -> io::Result<Option<Watch>> {
        let suite = dir.file("suite.yaml");
        std::fs::write(&suite, self.request.text).map_err(|error| named(&suite, error))?;
        if let Some(control) = self.request.measures_of_control() {
            dir.write_json(judge::CONTROL, &control)?;
        }
        dir.write_plan(self.plan)?;
        self.runner.carry_store(&self.plan.suite.system, dir);
        resolved::write(dir)?;
        let system = &self.plan.suite.system;
        let provisional =
            self.runner.provisional_fingerprint(system).filter(|_| has_ordinary_start(self.plan));
        let (fingerprint, watch) = match provisional {
            Some(provisional) => (provisional, Some(Watch::Start)),
            None => {
                (self.runner.fingerprint(system), self.runner.notes_late_code(system).then_some(Watch::Nodes))
            }
        };
        dir.write_json(ENVIRONMENT, &environment(self.request.version, &fingerprint, &self.secrets()))?;
        Ok(watch)
    }

    /// Replaces the provisional fingerprint of a run whose cluster has started.
    fn complete_fingerprint(&self, dir: &RunDir) -> io::Result<()> {
        let loads = Loads::read(&dir.file(loads::FILE));
        let Some(fingerprint) = self.runner.fingerprint_from(&self.plan.suite.system, &loads) else {
            return Ok(());
        };
        let mut environment: serde_json::Map<String, serde_json::Value> = dir.read_json(ENVIRONMENT)?;
        environment.insert("fingerprint".to_owned(), fingerprint.into());
        dir.write_json(ENVIRONMENT, &environment)
    }

    /// Starts the recording process and passes its events on until it is gone.
    fn record(
        &self,
        dir: &RunDir,
        log: File,
        watch: Option<Watch>,
        reporter: &dyn Reporter,
        exit: &mut RecorderExit,
    ) -> io::Result<ExitStatus> {
        let mut command = Command::new(self.runner.executable()?);
        command
            .arg("record")
            .arg(dir.path())
            .args(["--parent".to_owned(), std::process::id().to_string()])
            .args((self.request.after == After::Keep).then_some("--keep-running"))
            .args(self.request.guests.iter().flat_map(|guests| guests.arguments(&self.secrets())))
            .args(watch.map(|watch| format!("--watch-loads={}", watch.word())))
            .stdout(Stdio::piped())
            .stderr(log)
            .process_group(0);
        self.runner.pass_secrets(&self.plan.suite.system, &mut command)?;
        // A signal must wait until the child has its handlers, whatever the calling program does with its own signals.
        let held: SigSet = [Signal::SIGINT, Signal::SIGTERM].into_iter().collect();
        let own = held.thread_swap_mask(SigmaskHow::SIG_BLOCK)?;
        let spawned = command.spawn();
        own.thread_set_mask()?;
        let mut child = spawned?;
        let registered = self.runner.interrupt.register(child.id());
        if let Some(events) = child.stdout.take() {
            let recorder = Pid::from_raw(child.id() as i32);
            let listen = || self.listen(BufReader::new(events), dir, watch, recorder, reporter, exit);
            match self.supervision {
                Some(supervision) => supervision.cancels(recorder, listen),
                None => listen(),
            }
        }
        // Signals are passed on until the process is known to be gone, and never to a process id that is free again.
        waitid(Id::Pid(Pid::from_raw(child.id() as i32)), WaitPidFlag::WEXITED | WaitPidFlag::WNOWAIT)?;
        drop(registered);
        child.wait()
    }

    fn listen(
        &self,
        events: impl BufRead,
        dir: &RunDir,
        mut watch: Option<Watch>,
        recorder: Pid,
        reporter: &dyn Reporter,
        exit: &mut RecorderExit,
    ) {
        let mut supervisor = self.supervision.map(Supervisor::new);
        for line in events.lines() {
            let Ok(line) = line else { break };
            let Ok(event) = serde_json::from_slice::<RunEvent>(line.as_bytes()) else {
                tracing::warn!("the recording process wrote a line that is no event: {line}");
                continue;
            };
            supervisor.iter_mut().for_each(|supervisor| supervisor.note(&event));
            match &event {
                RunEvent::HarnessFailure { message, is_setup_error } => {
                    exit.failure = Some(message.clone());
                    exit.is_setup_error = *is_setup_error;
                }
                RunEvent::Unavailable { message, lack } => {
                    (exit.unavailable, exit.lack) = (Some(message.clone()), Some(*lack));
                }
                // The files are read at once, because the user may edit them during the run.
                RunEvent::Phase { phase, .. } if *phase != Phase::Starting && watch == Some(Watch::Start) => {
                    watch = None;
                    if let Err(error) = self.complete_fingerprint(dir) {
                        tracing::warn!("the run has no complete fingerprint: {error}");
                    }
                }
                RunEvent::Progress { at, .. } => {
                    if let Some(signal) = supervisor
                        .as_mut()
                        .and_then(|supervisor| supervisor.signal(&self.plan.suite, dir, *at))
                    {
                        // It may have exited just now.
                        let _ = nix::sys::signal::kill(recorder, signal);
                    }
                }
                _ => {}
            }
            reporter.event(self.plan, &event);
        }
    }
}

/// Starts a cluster of this store in a temporary folder, and stops it when it is ready. Returns what it has loaded.
pub(super) fn watch_a_start(runner: &Runner, system: &SystemUse) -> io::Result<Loads> {
    const TEXT: &str = "version: 1\nname: start\nsystem: { use: raftkv }\nworkload: { kind: register, clients: 1 }\nduration: 1s\n";
    let usual = suite::read("start.yaml", TEXT.as_bytes(), &[], &suite::registry());
    let usual = usual.map_err(|problems| io::Error::other(problems.to_string()))?;
    let system = SystemUse {
        system: system.system.clone(),
        nodes: system.nodes,
        rules: system.rules.clone(),
        settings: system.settings.clone(),
        described: system.described.clone(),
        ..usual.system.clone()
    };
    let suite = Suite { system, ..usual };
    let out = tempfile::Builder::new().prefix("raftcheck-start-").tempdir()?;
    let (dir, _) = record_part(runner, &RunRequest::new(&suite, TEXT, "", 1), Watch::OnlyStart, out.path())?;
    Ok(Loads::read(&dir.file(loads::FILE)))
}

/// Lets the recording process try the mechanisms that a run needs, and no more.
pub(super) fn check_host(runner: &Runner, request: &RunRequest<'_>) -> io::Result<RecorderExit> {
    let out = tempfile::Builder::new().prefix("raftcheck-host-").tempdir()?;
    Ok(record_part(runner, request, Watch::OnlyHost, out.path())?.1)
}

/// Records the beginning of a run, which nobody judges.
fn record_part(
    runner: &Runner,
    request: &RunRequest<'_>,
    watch: Watch,
    out: &Path,
) -> io::Result<(RunDir, RecorderExit)> {
    let plan = request.plan().map_err(|failure| io::Error::other(failure.message))?;
    let dir = RunDir::create_aside(out, &plan.suite.name, plan.seed)?;
    dir.write_plan(&plan)?;
    let session = Session { runner, request, plan: &plan, supervision: None };
    let mut exit = RecorderExit::default();
    session.record(&dir, dir.start_log()?, Some(watch), &report::Silent, &mut exit)?;
    Ok((dir, exit))
}

/// Whether the nodes of a plan start as those of [`watch_a_start`] do: without files, faults or other builds.
fn has_ordinary_start(plan: &Plan) -> bool {
    plan.copy.is_none()
        && plan.suite.start_files().is_none()
        && plan.first_start_faults().next().is_none()
        && plan.suite.system.program.is_empty()
}

/// Whether somebody may want to look into the data of the nodes.
fn needs_data(judged: &Judged) -> bool {
    let is_uneventful = matches!(judged.exit, Exit::AsExpected | Exit::Vacuous) || judged.missed.is_some();
    !is_uneventful || judged.checks.iter().any(judge::Check::is_violated)
}

fn lost(status: ExitStatus) -> Option<String> {
    if let Some(signal) = status.signal() {
        return Some(format!("the recording process was killed by signal {signal}"));
    }
    match status.code() {
        Some(0) => None,
        code => Some(format!(
            "the recording process exited with code {} (see harness.log in the run directory)",
            code.map_or_else(|| "unknown".to_owned(), |code| code.to_string())
        )),
    }
}

/// Tells the runs of this process from those of an earlier use of the same command.
static INVOCATION: LazyLock<String> =
    LazyLock::new(|| format!("{}-{}", std::process::id(), crate::short_random_number()));

/// The facts about the host that a reader of the run needs.
fn environment(system_version: &str, fingerprint: &str, secrets: &Secrets) -> serde_json::Value {
    let kernel = nix::sys::utsname::uname().ok();
    let text = |value: Option<OsString>| value.map(|value| value.to_string_lossy().into_owned());
    json!({
        "format": rundir::layout::FORMAT,
        "raftcheck": env!("CARGO_PKG_VERSION"),
        "system": system_version,
        "fingerprint": fingerprint,
        "started": chrono::DateTime::<chrono::Utc>::from(SystemTime::now()).to_rfc3339_opts(chrono::SecondsFormat::AutoSi, true),
        "invocation": *INVOCATION,
        "kernel": text(kernel.as_ref().map(|kernel| kernel.release().to_owned())),
        "machine": text(kernel.as_ref().map(|kernel| kernel.machine().to_owned())),
        "cpus": std::thread::available_parallelism().map(std::num::NonZero::get).ok(),
        "uid": nix::unistd::getuid().as_raw(),
        "arguments": std::env::args_os().map(|argument| secrets.mask_text(&argument.to_string_lossy()).into_owned()).collect::<Vec<_>>(),
    })
}
