//! From a suite and a seed to a judged run. Every command that starts runs comes through here.
//!
//! A [`Runner`] carries out [`RunRequest`]s, also many side by side. Invariant: it keeps no state outside itself, and the calling
//! program need not be `raftcheck`. So your own test can start a run:
//!
//! ```no_run
//! # fn main() -> Result<(), Box<dyn std::error::Error>> {
//! let text = std::fs::read_to_string("suites/partition.yaml")?;
//! let suite = suite::read("partition.yaml", text.as_bytes(), &[], &suite::registry()).map_err(|problems| problems.to_string())?;
//! let runner = runs::Runner::new("/usr/local/bin/raftcheck");
//! let version = runner.probe(&suite, "partition.yaml")?;
//! let request = runs::RunRequest { version: &version, ..runs::RunRequest::new(&suite, &text, "", 1) };
//! let judged = runner.execute(&request, "runs".as_ref(), &report::Silent)?;
//! assert_eq!(judged.exit.code(), 0, "{}", judged.headline);
//! # Ok(()) }
//! ```

pub mod failover;
pub mod guard;
mod in_order;
mod installed;
pub mod interrupt;
mod leftovers;
pub mod load;
pub mod part;
mod resolved;
pub mod run_files;
pub mod run_pool;
mod secrets;
mod session;
mod store_match;
mod supervision;
pub mod workers;

use std::hash::{BuildHasher, Hasher, RandomState};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

pub use installed::LateCode;
use interrupt::Interrupt;
use judge::{ControlRun, Judged};
pub use leftovers::free_zeros;
use parking_lot::Mutex;
use report::Reporter;
pub use resolved::{FILE as RESOLVED, is_unchanged as is_resolved_unchanged};
use rundir::layout::RunDir;
use rundir::plan::{self, Demands, Packets, Plan};
use session::Session;
pub use session::{After, Guests};
pub use store_match::StoreMatch;
use suite::{Lack, Suite};
pub use supervision::{Control, Supervision};
use util::exit::{Exit, Failure};

/// A run that a command asks for.
pub struct RunRequest<'a> {
    pub suite: &'a Suite,
    /// The suite file as the user wrote it.
    pub text: &'a str,
    /// The name of that file in messages.
    pub file: Option<&'a str>,
    /// The command line that repeats the run, without seed and overrides.
    pub command: String,
    /// The `--set` arguments that the suite was read with.
    pub overrides: &'a [String],
    pub seed: u64,
    /// The version of the store, from [`Runner::probe`].
    pub version: &'a str,
    pub packets: Packets,
    pub demands: Demands,
    pub after: After,
    /// Whether the data of the nodes stays even if the run passes.
    pub keeps_data: bool,
    /// The run of the cell that this cell is compared with.
    pub control: Option<&'a Judged>,
    pub guests: Option<Guests<'a>>,
}

impl<'a> RunRequest<'a> {
    /// A run without options. Its `version` is that of the bundled store.
    pub fn new(suite: &'a Suite, text: &'a str, command: impl Into<String>, seed: u64) -> Self {
        Self {
            suite,
            text,
            file: None,
            command: command.into(),
            overrides: &[],
            seed,
            version: env!("CARGO_PKG_VERSION"),
            packets: Packets::default(),
            demands: Demands::default(),
            after: After::Stop,
            keeps_data: false,
            control: None,
            guests: None,
        }
    }

    pub fn plan(&self) -> Result<Plan, Failure> {
        let plan = Plan::draw(self.suite.clone(), &self.command, self.overrides, self.seed)?;
        let beside = self.guests.and_then(|guests| guests.command_text(&secrets::of(&self.suite.system)));
        Ok(Plan {
            beside,
            file: self.file.map(str::to_owned),
            packets: self.packets,
            demands: self.demands,
            ..plan
        })
    }

    fn measures_of_control(&self) -> Option<ControlRun> {
        let dir = RunDir::open(&self.control?.directory).ok()?;
        Some(ControlRun::read(self.suite, self.suite.control()?, &dir))
    }
}

/// Starts runs. Its clones share the interrupt, and the builds of stores that were made.
#[derive(Clone, Debug, Default)]
pub struct Runner {
    /// The program `raftcheck`; `None` if that is the running one.
    executable: Option<PathBuf>,
    interrupt: Interrupt,
    builds: Arc<installed::Builds>,
    /// `None` unless the runs note what they load after their start.
    late_code: Option<Arc<Mutex<LateCode>>>,
}

impl Runner {
    /// A runner that records its runs with this `raftcheck` program. Use the release that this crate is from.
    pub fn new(executable: impl Into<PathBuf>) -> Self {
        Self { executable: Some(executable.into()), ..Self::default() }
    }

    /// The runner of the program `raftcheck` itself.
    pub fn of_this_program() -> Self {
        Self::default()
    }

    pub fn interrupt(&self) -> &Interrupt {
        &self.interrupt
    }

    /// The file of the program `raftcheck`. It is an error if the running one was replaced or removed.
    pub fn executable(&self) -> io::Result<PathBuf> {
        if let Some(path) = &self.executable {
            return path.canonicalize().map_err(|error| util::files::named(path, error));
        }
        let replaced = "the file of raftcheck was replaced or removed while it ran: start the command again";
        Some(std::env::current_exe()?).filter(|path| path.exists()).ok_or_else(|| io::Error::other(replaced))
    }

    /// Builds the store of a suite if it needs that, and returns its version. A failure calls the suite `name`.
    pub fn probe(&self, suite: &Suite, name: &str) -> Result<String, Failure> {
        match plan::network_lacks(suite) {
            Some(lack) => {
                Err(Failure::new(Exit::Unavailable, format!("{name} cannot run like this: {lack}")))
            }
            None => self.version(suite, name),
        }
    }

    /// What this host lacks for the faults of a suite, and the explanation. It starts no node.
    pub fn host_lack(&self, suite: &Suite) -> Result<Option<(Lack, String)>, Failure> {
        let exit = session::check_host(self, &RunRequest::new(suite, "", "", 1))?;
        Ok(exit.lack.zip(exit.unavailable))
    }

    /// Plans, records and judges a run, in a new directory below `out`. The recording process dies with the calling thread.
    pub fn execute(
        &self,
        request: &RunRequest<'_>,
        out: &Path,
        reporter: &dyn Reporter,
    ) -> Result<Judged, Failure> {
        self.execute_plan(request, &request.plan()?, None, out, reporter)
    }

    /// Records and judges a plan that exists already, perhaps under supervision.
    pub fn execute_plan(
        &self,
        request: &RunRequest<'_>,
        plan: &Plan,
        supervision: Option<Supervision<'_>>,
        out: &Path,
        reporter: &dyn Reporter,
    ) -> Result<Judged, Failure> {
        let plan =
            &Plan { versions: self.version_labels(&plan.suite.system, request.version), ..plan.clone() };
        let session = Session { runner: self, request, plan, supervision };
        Ok(util::panics::contain(|| session.run(out, reporter))??)
    }
}

/// A seed for those who do not ask for one. Short, because people type it again.
///
/// The tests set `RAFTCHECK_TEST_SEED`, which fixes the sequence of these seeds. It also reaches runs that `--seed` does not, such
/// as those of `shrink`.
pub fn random_seed() -> u64 {
    /// A command counts its runs up from a seed, so two seeds must not be neighbours.
    const DISTANCE: u64 = 1000;
    static DRAWN: AtomicU64 = AtomicU64::new(0);
    match std::env::var("RAFTCHECK_TEST_SEED").ok().and_then(|text| text.parse::<u32>().ok()) {
        Some(first) => u64::from(first) + DISTANCE * DRAWN.fetch_add(1, Ordering::Relaxed),
        None => short_random_number(),
    }
}

fn short_random_number() -> u64 {
    RandomState::new().build_hasher().finish() % 1_000_000
}
