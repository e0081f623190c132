//! The first process of a node that has several services. It starts them, and treats the exit of each as the
//! store file says.
//!
//! Invariant: a service that is not restarted stops the node, with its own exit code or signal. So the harness sees one node, as for a
//! single program. Signals reach all processes of a node, so none is passed on here.

use std::io::{self, Write};
use std::os::unix::process::ExitStatusExt;
use std::process::{Command, ExitStatus};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};

use super::{ASSERTIONS_VARIABLE, Restart};
use crate::assertion_files::AssertionGuard;
use crate::logs::SERVICE_EXIT;

/// The hidden command that runs [`run`].
pub(super) const COMMAND: &str = "node-services";
/// The lower and the upper bound of the pause before a restart. The pause doubles while the service keeps
/// exiting soon after its start.
const PAUSE: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(2));

static IS_ENDING: AtomicBool = AtomicBool::new(false);

/// A service, without its command.
#[derive(Serialize, Deserialize)]
pub(super) struct Header {
    pub(super) name: String,
    pub(super) restart: Restart,
    pub(super) environment: Vec<(String, String)>,
    /// How many of the words its command takes.
    pub(super) words: usize,
    /// How many further words are the command for its restarts. With 0, a restart repeats the first command.
    #[serde(default)]
    pub(super) restart_words: usize,
}

struct Supervised<'w> {
    header: Header,
    command: &'w [String],
    restart_command: &'w [String],
    /// The process id, or `None` once the service has exited for good.
    process: Option<u32>,
    starts: u64,
    started: Instant,
    pause: Duration,
    assertions: Option<AssertionGuard>,
}

/// Runs the services of these headers, whose commands follow one another in `words`. Returns the exit code of the node.
pub fn run(headers: &str, mut words: &[String]) -> io::Result<i32> {
    extern "C" fn note_ending(_: libc::c_int) {
        IS_ENDING.store(true, Ordering::SeqCst);
    }
    // SAFETY: the handler only stores an atomic.
    unsafe { libc::signal(libc::SIGTERM, note_ending as *const () as libc::sighandler_t) };
    let mut services = Vec::new();
    for header in serde_json::from_str::<Vec<Header>>(headers)? {
        let (command, rest) = words.split_at_checked(header.words).ok_or(io::ErrorKind::InvalidInput)?;
        let (restart_command, rest) =
            rest.split_at_checked(header.restart_words).ok_or(io::ErrorKind::InvalidInput)?;
        words = rest;
        let mut service = Supervised {
            header,
            command,
            restart_command: if restart_command.is_empty() { command } else { restart_command },
            process: None,
            starts: 0,
            started: Instant::now(),
            pause: PAUSE.0,
            assertions: None,
        };
        service.start()?;
        services.push(service);
    }
    while services.iter().any(|service| service.process.is_some()) {
        let (process, status) = next_end()?;
        let Some(service) = services.iter_mut().find(|service| service.process == Some(process)) else {
            continue;
        };
        service.process = None;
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
        Ok(())
    }

    fn restart(&mut self, status: ExitStatus) -> io::Result<()> {
        let has_lasted = self.started.elapsed() > PAUSE.1;
        self.pause = if has_lasted { PAUSE.0 } else { (2 * self.pause).min(PAUSE.1) };
        std::thread::sleep(self.pause);
        if IS_ENDING.load(Ordering::SeqCst) {
            return Ok(());
        }
        let _ = writeln!(
            io::stderr(),
            "{SERVICE_EXIT}{} ended ({status}), and is started again]",
            self.header.name
        );
        self.command = self.restart_command;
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
