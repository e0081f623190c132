//! The built-in suite `rules`: its cells, and the measurements that fit them to the store.
//!
//! Invariant: every rule that the command asks for either runs, or is reported as not tested with a reason.

use judge::{Check, RuleVerdict, clause};
use report::terminal;
use rules::{Checklist, Habits, Scenario, Unfit};
use rundir::Lack;
use runs::run_files;
use suite::{Replaced, Suite};
use util::exit::{Exit, Failure};

use super::failover::Measurements;
use super::sources::{GatePart, LoadedSuite};
use super::{Args, Job, jobs};
use crate::cli::{builtin_suites, failure, stores};
use crate::interrupt::{self, runner};

pub(super) struct Rules {
    checklist: Checklist,
    untested: Vec<RuleVerdict>,
}

impl Rules {
    /// `None` unless the command runs the rules.
    pub(super) fn of(args: &Args) -> Result<Option<Self>, Failure> {
        if !args.is_gate && !args.paths.iter().any(|path| builtin_suites::means_rules(path)) {
            return Ok(None);
        }
        let store = args.store.as_ref().map(|path| path.display().to_string());
        let mut vocabulary = suite::vocabulary();
        if let (Some(path), Some(name)) = (&args.store, &store) {
            vocabulary = stores::with_file(vocabulary, path, name)?;
        }
        let checklist = Checklist { store, sets: args.set.clone(), vocabulary, nodes: args.nodes };
        Ok(Some(Self { checklist, untested: Vec::new() }))
    }

    /// The scenarios of these cells, or of all, as they are before anything is measured.
    pub(super) fn suites(&mut self, cells: &[String]) -> Result<Vec<LoadedSuite>, Failure> {
        let mut suites = Vec::new();
        for name in rules::names().filter(|name| cells.is_empty() || cells.iter().any(|cell| cell == name)) {
            match self.checklist.assumed_habits().and_then(|habits| self.checklist.scenario(name, &habits)) {
                Ok(scenario) => suites.push(loaded(scenario)),
                Err(Unfit::Lacks(why)) => self.untested.push(rules::untested(name, &why)),
                Err(Unfit::Invalid(problems)) => {
                    failure::print_problems(&problems);
                    return Err(failure::printed(Exit::Usage));
                }
            }
        }
        Ok(suites)
    }

    pub(super) fn note_untested(&self) {
        for rule in &self.untested {
            terminal::note(report::gate::rule_line(rule, rule.outcome.word()).trim_end());
        }
    }

    /// Writes the scenarios anew for the measured store, and removes those that cannot run. Returns all rules that do not run.
    pub(super) fn fit(
        mut self,
        ready: &mut Vec<(LoadedSuite, String)>,
        measurements: &mut Measurements<'_>,
    ) -> Vec<RuleVerdict> {
        let Some((first, version)) = ready.iter().find(|(loaded, _)| loaded.part == GatePart::Rule) else {
            return self.untested;
        };
        let habits = self.measure(&first.suite, version, measurements);
        ready.retain_mut(|(entry, _)| {
            let Some(name) = entry.suite.cell.clone().filter(|_| entry.part == GatePart::Rule) else {
                return true;
            };
            let fitted =
                habits.clone().and_then(|habits| self.checklist.scenario(&name, &habits).map_err(reason));
            match fitted {
                Ok(scenario) => *entry = loaded_like(scenario, &entry.suite),
                Err(why) => {
                    self.untested.push(rules::untested(&name, &why));
                    return false;
                }
            }
            true
        });
        self.untested
    }

    /// `Err` says why no rule can be tested. `like` is the suite of a rule.
    fn measure(
        &self,
        like: &Suite,
        version: &str,
        measurements: &mut Measurements<'_>,
    ) -> Result<Habits, String> {
        let mut habits = self.checklist.assumed_habits().map_err(reason)?;
        let base = self.suite_with_clients(like).ok_or("the suite `partition` does not fit this store")?;
        habits.set_failover(measurements.failover(&base, version).map_err(|why| clause(&why))?);
        if let Ok(scenario) = self.checklist.scenario(rules::NEEDS_DISKS, &habits)
            && let Ok(Some((Lack::Disks, _))) = runner().host_lack(&scenario.suite)
        {
            habits.do_without_disks();
        }

        let entry = loaded_like(self.checklist.measurement(&habits).map_err(reason)?, like);
        let job = Job { loaded: &entry, version, seed: measurements.seed };
        let mut run = job.run(measurements.args);
        // No cell of the command has this name.
        run.command = run.command.replace(&format!(" --cell {}", rules::HABITS), "");
        run.guests = None;
        run.after = runs::After::Stop;
        let waiting = terminal::busy(&format!("watching how {} elects and restarts", like.system.system));
        let judged =
            jobs::execute(measurements.args, run, &report::Silent).map_err(|failure| failure.to_string())?;
        drop(waiting);
        let has_ended = judged.missed.is_none()
            && matches!(judged.exit, Exit::AsExpected | Exit::Differs | Exit::Vacuous);
        let why = judged.steps.last().filter(|_| judged.missed.is_some()).and_then(|step| step.note.clone());
        let why = clause(&why.unwrap_or_else(|| judged.headline.clone()));
        habits.learn(&judged.steps);
        if judged.checks.iter().any(Check::is_unexpected)
            || matches!(judged.exit, Exit::Usage | Exit::Harness)
        {
            measurements.add_failed(judged);
        } else {
            run_files::discard(&judged);
            let _ = judged.directory.parent().map(std::fs::remove_dir);
        }
        if has_ended && !interrupt::interrupted() { Ok(habits) } else { Err(why) }
    }

    /// The failover is measured under the clients of the suite `partition`.
    fn suite_with_clients(&self, like: &Suite) -> Option<LoadedSuite> {
        let Checklist { store, sets, vocabulary, .. } = &self.checklist;
        let partition = builtin_suites::find("partition")?;
        let replaced = Replaced { store: store.as_deref(), nodes: Some(rules::NODES), ..Replaced::default() };
        let (mut file, _) =
            suite::read_file_for(replaced, rules::NAME, partition.text.as_bytes(), sets, vocabulary).ok()?;
        let mut suite = Suite { system: like.system.clone(), ..file.suites.swap_remove(0) };
        suite.fit_workload();
        Some(loaded(Scenario { suite, text: partition.text.to_owned() }))
    }
}

fn loaded(Scenario { suite, text }: Scenario) -> LoadedSuite {
    let name = || rules::NAME.to_owned();
    LoadedSuite {
        file: name(),
        word: name(),
        text: text.into(),
        suite,
        is_found: false,
        part: GatePart::Rule,
    }
}

/// The command line may have changed the network and the speed of `like`.
fn loaded_like(mut scenario: Scenario, like: &Suite) -> LoadedSuite {
    scenario.suite.system = like.system.clone();
    loaded(scenario)
}

fn reason(unfit: Unfit) -> String {
    match unfit {
        Unfit::Lacks(why) => why,
        Unfit::Invalid(problems) => clause(&problems.message()),
    }
}
