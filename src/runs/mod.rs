//! From a suite and a seed to a judged run. Every command that starts runs comes through here.
//!
//! [`RunRequest`] is one run. [`in_order`] does many things side by side.

mod in_order;
mod installed;
mod session;
mod supervision;

use std::hash::{BuildHasher, Hasher, RandomState};
use std::path::Path;

use crate::exit::Exit;
use crate::judge::{ControlRun, Judged};
use crate::plan::{self, Demands, Packets, Plan};
use crate::report::Reporter;
use crate::rundir::RunDir;
use crate::suite::Suite;
pub use in_order::in_order;
use session::Session;
pub use session::{After, executable};
pub use supervision::Supervision;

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
    /// The version of the store, from [`probe`].
    pub version: &'a str,
    pub packets: Packets,
    pub demands: Demands,
    pub after: After,
    /// The run of the cell that this cell is compared with.
    pub control: Option<&'a Judged>,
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
            control: None,
        }
    }

    /// Draws the plan. `Err` says why the faults of the suite cannot be drawn.
    pub fn plan(&self) -> Result<Plan, String> {
        let plan = Plan::draw(self.suite.clone(), &self.command, self.overrides, self.seed)?;
        Ok(Plan { file: self.file.map(str::to_owned), packets: self.packets, demands: self.demands, ..plan })
    }

    /// Plans, records and judges the run, in a new directory below `out`. `Err` is a failure of the harness.
    ///
    /// The recording process dies with the calling thread.
    pub fn execute(&self, out: &Path, reporter: &dyn Reporter) -> Result<Judged, String> {
        self.execute_plan(&self.plan()?, None, out, reporter)
    }

    /// The same with a plan that exists already, and perhaps under supervision.
    pub fn execute_plan(
        &self,
        plan: &Plan,
        supervision: Option<Supervision<'_>>,
        out: &Path,
        reporter: &dyn Reporter,
    ) -> Result<Judged, String> {
        let control = self.measures_of_control();
        let session = Session {
            plan,
            supervision,
            suite_text: self.text,
            system_version: self.version,
            out,
            after: self.after,
            control: control.as_ref(),
        };
        session.run(reporter).map_err(|error| error.to_string())
    }

    fn measures_of_control(&self) -> Option<ControlRun> {
        let dir = RunDir::open(&self.control?.directory).ok()?;
        Some(ControlRun::read(self.suite, self.suite.control()?, &dir))
    }
}

/// The version of the store of a suite. `Err` says why the suite cannot run here, and calls the suite `name`.
pub fn probe(suite: &Suite, name: &str) -> Result<String, (Exit, String)> {
    if let Some(lack) = plan::network_lacks(suite) {
        return Err((Exit::Unavailable, format!("{name} cannot run like this: {lack}")));
    }
    installed::version(suite, name)
}

/// A seed for those who do not ask for one. Short, because people type it again.
pub fn random_seed() -> u64 {
    RandomState::new().build_hasher().finish() % 1_000_000
}
