//! Makes sure that a store is on this host: builds it, looks for its programs, and asks for its version.
//!
//! Invariant: "this host cannot run it" is said only if a program is missing. A build of the user's own that fails is an error,
//! because CI servers show the former as a test that was skipped.

mod bundle;
mod carried;
mod code;
mod code_files;
mod fingerprint;
mod mentioned;
mod named_files;
mod private_files;
mod versions;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::ExitStatus;
use std::time::{Duration, Instant};

pub(crate) use carried::Carried;
use checker::history::visible;
pub use fingerprint::LateCode;
use parking_lot::Mutex;
use report::terminal;
use stores::system::{HostCommand, Purpose, Unavailable};
use suite::{Suite, SystemUse};
use util::exit::{Exit, Failure};
use util::shell;

use crate::guard::{self, Guarded};
use crate::{Runner, secrets};

/// How long `version` may take before the user is told that it runs.
const ANNOUNCE_AFTER: Duration = Duration::from_secs(1);
/// How long `version` may take.
const VERSION_LIMIT: Duration = Duration::from_secs(30);
/// How many of the last lines of a failed command are shown, of each of its outputs.
const SHOWN: usize = 40;

/// Why a store cannot be started.
#[derive(Clone, Debug)]
enum ProbeError {
    /// A program is not installed.
    Missing(Unavailable),
    /// A command of the store file does not work.
    Mistake(Unavailable),
    Interrupted,
}

impl ProbeError {
    /// Says that it is another version of the store that cannot be started.
    fn of_version(mut self, name: &str) -> Self {
        if let ProbeError::Missing(problem) | ProbeError::Mistake(problem) = &mut self {
            problem.what = format!("in the version `{name}`, {}", problem.what);
        }
        self
    }
}

impl From<Unavailable> for ProbeError {
    fn from(missing: Unavailable) -> Self {
        ProbeError::Missing(missing)
    }
}

/// What a runner finds out about a store only once.
#[derive(Debug, Default)]
pub(super) struct Builds {
    /// The results of the builds so far, by their folders and commands.
    results: Mutex<BTreeMap<BuildKey, Result<(), ProbeError>>>,
    /// What the other versions of each store have reported, by the name and the settings of that store.
    versions: Mutex<BTreeMap<VersionKey, Result<String, ProbeError>>>,
    lists: carried::Lists,
    fingerprints: fingerprint::Fingerprints,
}

type BuildKey = (PathBuf, Vec<String>);
type VersionKey = (String, Vec<(String, String)>);

impl Runner {
    /// The version of the store of a suite. A failure calls the suite `name`.
    pub(super) fn version(&self, suite: &Suite, name: &str) -> Result<String, Failure> {
        require_variables(suite, name)?;
        let usable = self.refuse_unmasked(&suite.system).and_then(|()| suite.system.build().map(drop));
        usable.map_err(|error| Failure::usage(format!("{name}: {error}")))?;
        let found = || {
            suite.system.unpack()?;
            let own = self.probe_store(&suite.system.in_version(&Default::default()))?;
            self.probe_other_versions(&suite.system).map(|()| own)
        };
        let found = found().map_err(|lack| match lack {
            ProbeError::Missing(lack) => {
                Failure::new(Exit::Unavailable, format!("{name} cannot run here: {lack}"))
            }
            ProbeError::Mistake(mistake) => Failure::new(Exit::Usage, format!("{name}: {mistake}")),
            ProbeError::Interrupted => {
                Failure::new(Exit::Interrupted, format!("{name} was interrupted before it began"))
            }
        });
        found.map_err(|failure| {
            Failure::new(failure.exit, secrets::of(&suite.system).mask_text(&failure.message))
        })
    }

    /// Builds a store, looks for its programs, and asks for its version.
    fn probe_store(&self, used: &SystemUse) -> Result<String, ProbeError> {
        let unfit = |what| {
            ProbeError::Mistake(Unavailable { what, fix: "correct the settings of the store".to_owned() })
        };
        let system = used.build().map_err(unfit)?;
        if let Some(command) = system.host_command(Purpose::Build)? {
            self.build(used, &command)?;
        }
        // The build may have written them.
        used.images().iter().try_for_each(|file| unpack_image(file))?;
        require_stop_signals(used)?;
        let known = system.probe()?;
        let reported = system.host_command(Purpose::Version)?.map(|command| self.ask_version(used, &command));
        Ok(reported.transpose()?.flatten().unwrap_or(known))
    }

    /// Runs a build, once in the life of this runner.
    fn build(&self, used: &SystemUse, command: &HostCommand) -> Result<(), ProbeError> {
        let store = &used.system;
        let run = || {
            terminal::note(
                &secrets::of(used).mask_text(&format!("note: building {store}: {}", shown(command))),
            );
            let _busy = terminal::busy(&format!("building {store}"));
            let mut running = self.start(command)?;
            let Some(status) = self.wait(&mut running, command, Duration::MAX)? else {
                return Err(ProbeError::Interrupted);
            };
            if status.success() {
                return Ok(());
            }
            let what =
                format!("the build of {store}, `{}`, failed ({status}){}", shown(command), output(&running));
            // The sources of a store that comes with raftcheck are right, so its build lacks a package.
            if status.code() == Some(guard::NOT_FOUND) || suite::shipped::is_folder_of(store, &command.folder)
            {
                return Err(ProbeError::Missing(Unavailable { what, fix: command.fix.clone() }));
            }
            let fix = format!(
                "fix the build. To run it yourself: cd {} && {}",
                shell::path(&command.folder),
                shown(command)
            );
            Err(ProbeError::Mistake(Unavailable { what, fix }))
        };
        let mut builds = self.builds.results.lock();
        builds.entry((command.folder.clone(), command.words.clone())).or_insert_with(run).clone()
    }

    /// The first line that the command prints.
    fn ask_version(&self, used: &SystemUse, command: &HostCommand) -> Result<Option<String>, ProbeError> {
        let (store, secrets) = (&used.system, self.secrets(used));
        let mut running = self.start(command)?;
        let mut status = self.wait(&mut running, command, ANNOUNCE_AFTER)?;
        if status.is_none() {
            terminal::note(
                &secrets.mask_text(&format!("note: asking for the version of {store}: {}", shown(command))),
            );
            status = self.wait(&mut running, command, VERSION_LIMIT - ANNOUNCE_AFTER)?;
        }
        let failed = |how: String| format!("`{}` {how}{}", shown(command), output(&running));
        match status {
            Some(status) if status.success() => {
                let line = running.stdout.first_line().or_else(|| running.stderr.first_line());
                Ok(line.map(|line| visible(&secrets.mask_text(line.trim())).into_owned()))
            }
            Some(status) => Err(ProbeError::Missing(Unavailable {
                what: failed(format!("failed ({status})")),
                fix: command.fix.clone(),
            })),
            None => Err(ProbeError::Mistake(Unavailable {
                what: failed(format!("did not exit within {VERSION_LIMIT:?}")),
                fix: "`version:` must print the version and exit. Correct it, or leave it out".to_owned(),
            })),
        }
    }

    fn start(&self, command: &HostCommand) -> Result<Guarded, ProbeError> {
        let started = self.executable().and_then(|own| Guarded::start(&own, &command.words, &command.folder));
        started.map_err(|error| cannot_run(command, &error))
    }

    /// Waits for a command to exit; `None` if it still runs after this time.
    fn wait(
        &self,
        running: &mut Guarded,
        command: &HostCommand,
        limit: Duration,
    ) -> Result<Option<ExitStatus>, ProbeError> {
        let begun = Instant::now();
        loop {
            let status = running.status().map_err(|error| cannot_run(command, &error))?;
            // Ctrl-C reaches the command too, which then fails.
            if self.interrupt.is_requested() {
                return Err(ProbeError::Interrupted);
            }
            if status.is_some() || begun.elapsed() >= limit {
                return Ok(status);
            }
            std::thread::sleep(Duration::from_millis(5));
        }
    }
}

/// Fails if a setting refers to a variable that is not set.
fn require_variables(suite: &Suite, name: &str) -> Result<(), Failure> {
    let mut missing = suite.system.referenced_variables();
    missing.retain(|variable| std::env::var(variable).is_err());
    if missing.is_empty() {
        return Ok(());
    }
    Err(Failure::usage(format!(
        "{name}: the settings of the store need environment variables that are not set: {}. Export them, or give those \
         settings other values with --set NAME=VALUE",
        Vec::from_iter(missing).join(", ")
    )))
}

fn unpack_image(file: &Path) -> Result<(), ProbeError> {
    image::unpack(file).map_err(|error| {
        let what = format!("the image {} cannot be unpacked: {error}", file.display());
        let problem = Unavailable { what, fix: error.fix() };
        if error.is_bad_input() { ProbeError::Mistake(problem) } else { ProbeError::Missing(problem) }
    })
}

/// Fails if a node would be stopped by the `STOPSIGNAL` of an unpacked image, and that is no signal which stops a process.
fn require_stop_signals(used: &SystemUse) -> Result<(), ProbeError> {
    for (_, file) in used.named_images(|part| part.stop.is_none()) {
        let name = image::stop_signal(&image::place(&file).unwrap_or_default()).unwrap_or_default();
        if !name.is_empty() && util::signals::stop_signal_named(&name).is_none() {
            let (file, name) = (file.display(), visible(&name));
            return Err(ProbeError::Mistake(Unavailable {
                what: format!(
                    "the STOPSIGNAL of the image {file} is `{name}`, which is no signal that stops a process"
                ),
                fix: "correct the image, or write a signal such as `stop: SIGTERM` into the store file"
                    .to_owned(),
            }));
        }
    }
    Ok(())
}

fn cannot_run(command: &HostCommand, error: &std::io::Error) -> ProbeError {
    let what = format!("`{}` cannot be run in {}: {error}", shown(command), command.folder.display());
    ProbeError::Missing(Unavailable {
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
