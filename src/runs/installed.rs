//! Makes sure that a store is on this host: builds it, looks for its programs, and asks for its version.
//!
//! Invariant: "this host cannot run it" is said only if a program is missing. A build of the user's own that fails is an error,
//! because CI servers show the former as a test that was skipped.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::ExitStatus;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use checker::history::visible;
use cluster::system::{HostCommand, Purpose, Unavailable};

use crate::exit::Exit;
use crate::guard::{self, Guarded};
use crate::suite::{self, Suite};
use crate::{interrupt, recording, shell};

/// How long `version` may take before the user is told that it runs.
const MOMENT: Duration = Duration::from_secs(1);
/// How long `version` may take.
const VERSION_LIMIT: Duration = Duration::from_secs(30);
/// How many of the last lines of a failed command are shown, of each of its outputs.
const SHOWN: usize = 40;

/// Why a store cannot be started.
#[derive(Clone)]
enum Lack {
    /// A program is not installed.
    Missing(Unavailable),
    /// A command of the store file does not work.
    Mistake(Unavailable),
    Interrupted,
}

impl From<Unavailable> for Lack {
    fn from(missing: Unavailable) -> Self {
        Lack::Missing(missing)
    }
}

/// The version of the store of a suite. `Err` says why the suite cannot run here, and calls the suite `name`.
pub(super) fn version(suite: &Suite, name: &str) -> Result<String, (Exit, String)> {
    let system = recording::system(suite).map_err(|error| (Exit::Usage, format!("{name}: {error}")))?;
    let found = || {
        suite.system.described.as_deref().map_or(Ok(()), suite::shipped::unpack)?;
        suite.system.find_programs()?;
        if let Some(command) = system.host_command(Purpose::Build)? {
            build(suite, &command)?;
        }
        let known = system.probe()?;
        let told = system.host_command(Purpose::Version)?.map(|command| ask_version(system.name(), &command));
        Ok(told.transpose()?.flatten().unwrap_or(known))
    };
    found().map_err(|lack| match lack {
        Lack::Missing(lack) => (Exit::Unavailable, format!("{name} cannot run here: {lack}")),
        Lack::Mistake(mistake) => (Exit::Usage, format!("{name}: {mistake}")),
        Lack::Interrupted => (Exit::Interrupted, format!("{name} was interrupted before it began")),
    })
}

/// Runs a build, once in the life of this process.
fn build(suite: &Suite, command: &HostCommand) -> Result<(), Lack> {
    type Builds = BTreeMap<(PathBuf, Vec<String>), Result<(), Lack>>;
    static BUILDS: Mutex<Builds> = Mutex::new(BTreeMap::new());
    let store = &suite.system.system;
    let run = || {
        eprintln!("note: building {store}: {}", shown(command));
        let mut running = start(command)?;
        let Some(status) = wait(&mut running, command, Duration::MAX)? else { return Err(Lack::Interrupted) };
        if status.success() {
            return Ok(());
        }
        let what =
            format!("the build of {store}, `{}`, failed ({status}){}", shown(command), output(&running));
        // The sources of a store that comes with raftcheck are right, so its build lacks a package.
        let shipped = suite::vocabulary().system(store).and_then(|known| known.description);
        if status.code() == Some(guard::NOT_FOUND)
            || shipped.is_some_and(|store| store.folder == command.folder)
        {
            return Err(Lack::Missing(Unavailable { what, fix: command.fix.clone() }));
        }
        let fix = format!(
            "mend the build. To run it yourself: cd {} && {}",
            shell::path(&command.folder),
            shown(command)
        );
        Err(Lack::Mistake(Unavailable { what, fix }))
    };
    let mut builds = BUILDS.lock().unwrap_or_else(PoisonError::into_inner);
    builds.entry((command.folder.clone(), command.words.clone())).or_insert_with(run).clone()
}

/// The first line that the command prints.
fn ask_version(store: &str, command: &HostCommand) -> Result<Option<String>, Lack> {
    let mut running = start(command)?;
    let mut status = wait(&mut running, command, MOMENT)?;
    if status.is_none() {
        eprintln!("note: asking for the version of {store}: {}", shown(command));
        status = wait(&mut running, command, VERSION_LIMIT - MOMENT)?;
    }
    let failed = |how: String| format!("`{}` {how}{}", shown(command), output(&running));
    match status {
        Some(status) if status.success() => {
            let line = running.stdout.first_line().or_else(|| running.stderr.first_line());
            Ok(line.map(|line| visible(line.trim()).into_owned()))
        }
        Some(status) => Err(Lack::Missing(Unavailable {
            what: failed(format!("failed ({status})")),
            fix: command.fix.clone(),
        })),
        None => Err(Lack::Mistake(Unavailable {
            what: failed(format!("did not end within {VERSION_LIMIT:?}")),
            fix: "`version:` must print the version and end. Correct it, or leave it out".to_owned(),
        })),
    }
}

fn start(command: &HostCommand) -> Result<Guarded, Lack> {
    let started = super::executable().and_then(|own| Guarded::start(&own, &command.words, &command.folder));
    started.map_err(|error| cannot_run(command, &error))
}

/// Waits for the end of a command; `None` if it still runs after this time.
fn wait(running: &mut Guarded, command: &HostCommand, limit: Duration) -> Result<Option<ExitStatus>, Lack> {
    let begun = Instant::now();
    loop {
        let status = running.status().map_err(|error| cannot_run(command, &error))?;
        // Ctrl-C reaches the command too, which then fails.
        if interrupt::interrupted() {
            return Err(Lack::Interrupted);
        }
        if status.is_some() || begun.elapsed() >= limit {
            return Ok(status);
        }
        std::thread::sleep(Duration::from_millis(5));
    }
}

fn cannot_run(command: &HostCommand, error: &std::io::Error) -> Lack {
    let what = format!("`{}` cannot be run in {}: {error}", shown(command), command.folder.display());
    Lack::Missing(Unavailable {
        what,
        fix: "make sure that the folder of the store file is there".to_owned(),
    })
}

fn shown(command: &HostCommand) -> String {
    command.words.iter().map(shell::quote).collect::<Vec<_>>().join(" ")
}

fn output(running: &Guarded) -> String {
    running.stdout.indented(SHOWN) + &running.stderr.indented(SHOWN)
}
