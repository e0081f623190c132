//! A run with a guest beside it: the prompt, or a command whose exit code is a check.
//!
//! Invariant: the guest begins when the nodes are up, and has ended when the run returns. The terminal belongs to the guest during that
//! time.

use std::ffi::OsString;
use std::io;
use std::path::Path;
use std::process::Child;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Sender, channel};
use std::time::{Duration, Instant};

use checker::history::visible;
use judge::Judged;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use parking_lot::Mutex;
use report::terminal;
use report::{OutputFormat, Reporter};
use rundir::plan::Plan;
use rundir::{Phase, RunEvent};
use runs::{Guests, RunRequest};
use serde_json::json;
use util::exit::Failure;

use super::program;
use super::socket::{Connection, Place};
use crate::interrupt::{interrupted, runner};

/// How long a command may take to end after SIGTERM.
const GRACE: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Where a run is stored, and who gets its events.
pub(in crate::cli) struct Host<'a> {
    pub(in crate::cli) out: &'a Path,
    pub(in crate::cli) reporter: &'a dyn Reporter,
    pub(in crate::cli) format: OutputFormat,
}

/// What a guest knows of its run.
pub(super) struct Visit<'a> {
    pub(super) socket: &'a Path,
    pub(super) connection: Connection,
    is_over: &'a AtomicBool,
}

impl Host<'_> {
    /// Makes a run with the command of `guests` beside it.
    pub(in crate::cli) fn with_command(
        &self,
        request: RunRequest<'_>,
        guests: Guests<'_>,
    ) -> Result<Judged, Failure> {
        let format = self.format;
        self.with_guest(request, guests, |visit| {
            let code = run_command(visit, guests.command, format).unwrap_or_else(|error| {
                terminal::note(&format!("error: the command cannot be run: {error}"));
                None
            });
            // If the run is over already, its record says that the command did not end.
            let _ = visit.connection.ask(&json!({ "op": "exit", "code": code }));
        })
    }

    /// Makes a run, and calls `guest` beside it. A session ends when `guest` returns.
    pub(super) fn with_guest(
        &self,
        request: RunRequest<'_>,
        guests: Guests<'_>,
        guest: impl FnOnce(&mut Visit<'_>) + Send,
    ) -> Result<Judged, Failure> {
        let place = Place::new()?;
        let (opened, is_open) = channel();
        let socket = &place.socket();
        let is_over = &AtomicBool::new(false);
        let is_gone = &AtomicBool::new(false);
        let system = &request.suite.system;
        let starting = terminal::busy(&format!("starting {} nodes of {}", system.nodes, system.system));
        let request = RunRequest { guests: Some(Guests { socket: Some(socket), ..guests }), ..request };
        let gate = Gate { host: self, opened, is_gone, is_live: guests.is_live, phase: Mutex::new(None) };
        std::thread::scope(|scope| {
            let visitor = scope.spawn(move || {
                let connection = is_open.recv().ok().and_then(|()| welcomed(socket));
                drop(starting);
                if let Some(connection) = connection {
                    let mut visit = Visit { socket, connection, is_over };
                    let quiet = terminal::quiet();
                    guest(&mut visit);
                    drop(quiet);
                    if guests.is_live && !interrupted() {
                        // Somebody else may have stopped it.
                        let _ = visit.connection.ask(&json!({ "op": "leave" }));
                    }
                }
                is_gone.store(true, Ordering::SeqCst);
                guests.is_live.then(|| terminal::busy("healing the cluster, and judging"))
            });
            let judged = runner().execute(&request, self.out, &gate);
            is_over.store(true, Ordering::SeqCst);
            drop(gate);
            drop(visitor.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)));
            judged
        })
    }
}

/// A connection that the run has begun to serve. A run that cannot be reached would wait forever, so it is stopped.
fn welcomed(socket: &Path) -> Option<Connection> {
    let mut connection = Connection::open(socket)
        .inspect_err(|failure| {
            terminal::note(&format!("error: {failure}"));
            runner().interrupt().request();
        })
        .ok()?;
    connection.ask(&json!({ "op": "status" })).ok().map(|_| connection)
}

/// The exit code of the command; `None` if it did not exit by itself.
fn run_command(visit: &mut Visit<'_>, words: &[OsString], format: OutputFormat) -> io::Result<Option<i32>> {
    let mut command = program::command(&mut visit.connection, words)?;
    if format != OutputFormat::Human {
        command.stdout(io::stderr());
    }
    let mut child = command.spawn()?;
    while !interrupted() && !visit.is_over.load(Ordering::SeqCst) {
        if let Some(code) = child.try_wait()?.map(program::code) {
            // Ctrl-C may reach the command before it reaches this process.
            return Ok(Some(code).filter(|code| *code != 128 + Signal::SIGINT as i32 && !interrupted()));
        }
        std::thread::sleep(POLL_INTERVAL);
    }
    end(&mut child).map(|()| None)
}

fn end(child: &mut Child) -> io::Result<()> {
    // It was not waited for, so this id is still its own.
    kill(Pid::from_raw(child.id() as i32), Signal::SIGTERM)?;
    let begun = Instant::now();
    while child.try_wait()?.is_none() {
        if begun.elapsed() > GRACE {
            child.kill()?;
        }
        std::thread::sleep(POLL_INTERVAL);
    }
    Ok(())
}

/// Lets the guest in, and keeps the live line off the terminal while the guest has it. A session has no live line.
struct Gate<'a> {
    host: &'a Host<'a>,
    opened: Sender<()>,
    is_gone: &'a AtomicBool,
    is_live: bool,
    /// The last phase that the reporter has not been given.
    phase: Mutex<Option<RunEvent>>,
}

impl Reporter for Gate<'_> {
    fn event(&self, plan: &Plan, event: &RunEvent) {
        if matches!(event, RunEvent::Phase { phase: Phase::WarmUp | Phase::Faults, .. }) {
            let _ = self.opened.send(());
        }
        let mut phase = self.phase.lock();
        if self.host.format != OutputFormat::Human || (!self.is_live && self.is_gone.load(Ordering::SeqCst)) {
            phase.take().iter().chain([event]).for_each(|event| self.host.reporter.event(plan, event));
            return;
        }
        match event {
            RunEvent::Phase { phase: begun, .. } => {
                if *begun == Phase::Settling && !self.is_live {
                    terminal::note("note: the faults are over, and the run waits for your command");
                }
                *phase = Some(event.clone());
            }
            RunEvent::Fault { at, text } if !self.is_live => {
                terminal::note(&format!("{:>6.1}s {}", *at as f64 / 1e9, visible(text)))
            }
            _ => {}
        }
    }

    fn judged(&self, _: &Judged) {}

    fn finished(&self, _: &[Judged]) {}
}
