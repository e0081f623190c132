//! The first process of a node that has several services. It starts them, and treats the exit of each as the
//! store file says.
//!
//! Invariant: a service that is not restarted stops the node, with its own exit code or signal. So the harness sees one node, as for a
//! single program. A stop signal is passed on only if it is meant for the first process of each service.
//!
//! An orphan does not say which service it came from. So a service whose orphans have to be ended is the only one of its supervisor:
//! beside other services, it runs below a second instance of this one.

use std::fs::File;
use std::io::{self, Write};
use std::os::unix::process::ExitStatusExt;
use std::process::{Command, ExitStatus};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicI32, Ordering};
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};

use super::launch::NewData;
use super::{ASSERTIONS_VARIABLE, Restart};
use crate::assertion_files::AssertionGuard;
use crate::logs::SERVICE_EXIT;
use crate::orphans;
use crate::stop::{Recipients, Shutdown, StopSignal};

/// The hidden command that runs [`run`].
pub(super) const COMMAND: &str = "node-services";
/// The lower and the upper bound of the pause before a restart. The pause doubles while the service keeps
/// exiting soon after its start.
const PAUSE: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(2));
/// How long the processes that a service has left behind may take to exit after SIGTERM.
const GRACE: Duration = Duration::from_secs(5);
const SHORT_SLEEP: Duration = Duration::from_millis(10);

static IS_ENDING: AtomicBool = AtomicBool::new(false);
/// For each service, the process to which the stop signal is passed on, or 0.
static RECIPIENTS: OnceLock<Vec<AtomicI32>> = OnceLock::new();

/// The stop signal of a supervisor, and the children to which it passes that on.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) struct Relay {
    signal: i32,
    to_supervisors: bool,
    to_services: bool,
}

impl From<Shutdown> for Relay {
    fn from(shutdown: Shutdown) -> Self {
        match shutdown {
            Shutdown::Signal(StopSignal { number, to }) => {
                let is_passed_on = to == Recipients::Main;
                Self { signal: number, to_supervisors: is_passed_on, to_services: is_passed_on }
            }
            Shutdown::Request { .. } => {
                Self { signal: libc::SIGTERM, to_supervisors: true, to_services: false }
            }
        }
    }
}

/// Passes the signal on to each process at most once, because a second one tells many programs to give up their orderly shutdown.
extern "C" fn note_ending(signal: libc::c_int) {
    IS_ENDING.store(true, Ordering::SeqCst);
    for recipient in RECIPIENTS.get().into_iter().flatten() {
        let process = recipient.swap(0, Ordering::SeqCst);
        if process != 0 {
            // SAFETY: a plain system call, which is async-signal-safe.
            unsafe { libc::kill(process, signal) };
        }
    }
}

/// Sets the process that gets the stop signal for the service at this position. The signal may have come already.
fn set_recipient(position: usize, process: u32, relay: Relay) {
    RECIPIENTS.get().into_iter().for_each(|all| all[position].store(process as i32, Ordering::SeqCst));
    if IS_ENDING.load(Ordering::SeqCst) {
        note_ending(relay.signal);
    }
}

/// A service, without its command.
#[derive(Serialize, Deserialize)]
pub(super) struct Header {
    pub(super) name: String,
    pub(super) restart: Restart,
    #[serde(default)]
    pub(super) kills_children: Option<bool>,
    pub(super) environment: Vec<(String, String)>,
    /// How many of the words its command takes.
    pub(super) words: usize,
    /// How many further words are the command for its restarts. With 0, a restart repeats the first command.
    #[serde(default)]
    pub(super) restart_words: usize,
    /// Restarts repeat the first command while this directory is empty.
    #[serde(default)]
    pub(super) first_while: Option<NewData>,
    pub(super) stop: Relay,
}

impl Header {
    /// Starts a supervisor for this service alone, and returns its process id.
    fn delegate(&self, command: &[String], restart_command: &[String]) -> io::Result<u32> {
        let mut supervisor = Command::new(std::env::current_exe()?);
        supervisor.args([COMMAND, &serde_json::to_string(&[self])?, "--"]);
        Ok(supervisor.args(command).args(restart_command).spawn()?.id())
    }
}

struct Supervised<'w> {
    header: Header,
    /// The index of this service in `RECIPIENTS`.
    position: usize,
    /// Whether all other children of this process are orphans of this service.
    has_own_supervisor: bool,
    command: &'w [String],
    restart_command: &'w [String],
    /// The process id, or `None` once the service has exited for good.
    process: Option<u32>,
    starts: u64,
    started: Instant,
    pause: Duration,
    assertions: Option<AssertionGuard>,
    /// A fault may leave no free file descriptor. Closing these frees two for the search for orphans.
    spare_descriptors: Vec<File>,
}

/// Runs the services of these headers, whose commands follow one another in `words`. Returns the exit code of the node.
pub fn run(headers: &str, mut words: &[String]) -> io::Result<i32> {
    let headers: Vec<Header> = serde_json::from_str(headers)?;
    RECIPIENTS.get_or_init(|| headers.iter().map(|_| AtomicI32::new(0)).collect());
    for signal in headers.iter().map(|header| header.stop.signal).chain([libc::SIGTERM]) {
        // SAFETY: the handler only uses atomics and `kill`.
        unsafe { libc::signal(signal, note_ending as *const () as libc::sighandler_t) };
    }
    let is_alone = headers.len() == 1;
    if is_alone {
        orphans::adopt()?;
    }
    let mut services = Vec::new();
    let mut supervisors = Vec::new();
    for (position, header) in headers.into_iter().enumerate() {
        let (command, rest) = words.split_at_checked(header.words).ok_or(io::ErrorKind::InvalidInput)?;
        let (restart_command, rest) =
            rest.split_at_checked(header.restart_words).ok_or(io::ErrorKind::InvalidInput)?;
        words = rest;
        if !is_alone && header.kills_children == Some(true) && header.restart != Restart::Never {
            let supervisor = header.delegate(command, restart_command)?;
            if header.stop.to_supervisors {
                set_recipient(position, supervisor, header.stop);
            }
            supervisors.push(supervisor);
            continue;
        }
        let mut service = Supervised {
            header,
            position,
            has_own_supervisor: is_alone,
            command,
            restart_command: if restart_command.is_empty() { command } else { restart_command },
            process: None,
            starts: 0,
            started: Instant::now(),
            pause: PAUSE.0,
            assertions: None,
            spare_descriptors: Vec::new(),
        };
        service.start()?;
        services.push(service);
    }
    while !supervisors.is_empty() || services.iter().any(|service| service.process.is_some()) {
        let (process, status) = next_end()?;
        if let Some(index) = supervisors.iter().position(|supervisor| *supervisor == process) {
            supervisors.remove(index);
            // It restarts its service, so it fails only if it cannot start that, and has then printed why.
            if !status.success() && !IS_ENDING.load(Ordering::SeqCst) {
                return Ok(status.code().unwrap_or(1));
            }
        }
        let Some(service) = services.iter_mut().find(|service| service.process == Some(process)) else {
            continue;
        };
        service.process = None;
        set_recipient(service.position, 0, service.header.stop);
        match service.header.restart {
            _ if IS_ENDING.load(Ordering::SeqCst) => {}
            Restart::Never => return Ok(service.end_node(status)),
            Restart::OnFailure if status.success() => {}
            Restart::OnFailure | Restart::Always => service.restart(status)?,
        }
    }
    Ok(0)
}

fn next_end() -> io::Result<(u32, ExitStatus)> {
    loop {
        let mut status = 0;
        // SAFETY: a plain system call, with a place for the status.
        match u32::try_from(unsafe { libc::wait(&raw mut status) }) {
            Ok(process) => return Ok((process, ExitStatus::from_raw(status))),
            Err(_) if io::Error::last_os_error().kind() == io::ErrorKind::Interrupted => {}
            Err(_) => return Err(io::Error::last_os_error()),
        }
    }
}

impl Supervised<'_> {
    fn start(&mut self) -> io::Result<()> {
        let (program, arguments) = self.command.split_first().ok_or(io::ErrorKind::InvalidInput)?;
        let mut command = Command::new(program);
        self.starts += 1;
        if self.header.kills_children == Some(true) {
            self.spare_descriptors = (0..2).filter_map(|_| File::open("/dev/null").ok()).collect();
        }
        // Services start at the same moment, so each gets a path of its own.
        if let Some(file) = std::env::var(ASSERTIONS_VARIABLE).ok().filter(|file| file.ends_with(".jsonl")) {
            let file = format!("{file}.{}.{}", self.header.name, self.starts);
            // Without a guard, the processes of the service share the file.
            self.assertions = AssertionGuard::start(file.as_ref()).ok();
            command.env(ASSERTIONS_VARIABLE, file);
        }
        let failed =
            |error: io::Error| io::Error::new(error.kind(), format!("cannot start {program}: {error}"));
        let child =
            command.args(arguments).envs(self.header.environment.iter().cloned()).spawn().map_err(failed)?;
        (self.process, self.started) = (Some(child.id()), Instant::now());
        if self.header.stop.to_services {
            set_recipient(self.position, child.id(), self.header.stop);
        }
        Ok(())
    }

    fn restart(&mut self, status: ExitStatus) -> io::Result<()> {
        let has_lasted = self.started.elapsed() > PAUSE.1;
        self.pause = if has_lasted { PAUSE.0 } else { (2 * self.pause).min(PAUSE.1) };
        let ended = Instant::now();
        let is_ending = || IS_ENDING.load(Ordering::SeqCst);
        let kills_children = self.has_own_supervisor && self.header.kills_children == Some(true);
        if kills_children && !is_ending() {
            self.spare_descriptors.clear();
            orphans::terminate();
        }
        // A frozen clock stretches a sleep a hundredfold, so a long one would outlast that fault.
        while ended.elapsed() < self.pause && !is_ending() {
            std::thread::sleep(SHORT_SLEEP);
        }
        if is_ending() {
            return Ok(());
        }
        let may_be_blocked =
            self.has_own_supervisor && self.header.kills_children.is_none() && orphans::are_running();
        let hint = if may_be_blocked {
            ". Its old children still run, unless you set `kill-children: true`"
        } else {
            ""
        };
        let _ = writeln!(
            io::stderr(),
            "{SERVICE_EXIT}{} ended ({status}), and is started again{hint}]",
            self.header.name
        );
        if kills_children {
            orphans::wait(ended + GRACE, is_ending);
            if is_ending() {
                return Ok(());
            }
        }
        // A service that has crashed before it stored anything needs its first command once more.
        if !self.header.first_while.as_ref().is_some_and(|data| data.is_empty().unwrap_or(false)) {
            self.command = self.restart_command;
        }
        self.start()
    }

    /// Returns the exit code of the service for the node to exit with. If a signal killed the service, the
    /// same signal is raised in this process.
    fn end_node(&self, status: ExitStatus) -> i32 {
        // SIGTERM may have reached the service a moment before this process.
        std::thread::sleep(PAUSE.0);
        if IS_ENDING.load(Ordering::SeqCst) {
            return 0;
        }
        let _ = writeln!(
            io::stderr(),
            "[raftcheck: the node ends with its service {} ({status})]",
            self.header.name
        );
        if let Some(signal) = status.signal() {
            // SAFETY: plain system calls.
            unsafe {
                libc::signal(signal, libc::SIG_DFL);
                libc::raise(signal);
            }
        }
        status.code().unwrap_or(1)
    }
}
