//! The built-in suite `rules` and the user's files of rules: their cells, and the measurements that fit them to the store.
//!
//! Invariant: every rule that the command asks for either runs, or is reported as not tested with a reason.

use judge::{Check, RuleVerdict};
use report::terminal;
use rules::{Checklist, Habits, RuleFile, Scenario, Unfit};
use runs::run_files;
use suite::{Lack, Problems, Replaced, Suite, clause};
use util::exit::{Exit, Failure};

use super::failover::Measurements;
use super::sources::{GatePart, LoadedSuite, Source};
use super::{Args, Job, jobs};
use crate::cli::{builtin_suites, failure, stores};
use crate::interrupt::{self, runner};

pub(super) struct Rules {
    checklist: Checklist,
    untested: Vec<RuleVerdict>,
}

impl Rules {
    /// Takes the files of rules out of `sources`. `None` if the command runs no rule.
    pub(super) fn of(args: &Args, sources: &mut Vec<Source>) -> Result<Option<Self>, Failure> {
        let has_built_in = args.is_gate || args.paths.iter().any(|path| builtin_suites::means_rules(path));
        let mut files = Vec::from_iter(has_built_in.then(RuleFile::built_in));
        for source in sources.extract_if(.., |source| source.has_rules()) {
            files.push(RuleFile::read(&source.name(), &source.read()?, &files).map_err(printed)?);
        }
        if files.is_empty() {
            return Ok(None);
        }
        let store = args.store.as_ref().map(|path| path.display().to_string());
        let mut registry = suite::registry();
        if let (Some(path), Some(name)) = (&args.store, &store) {
            registry = stores::with_file(registry, path, name)?;
        }
        let checklist = Checklist { files, store, sets: args.set.clone(), registry, nodes: args.nodes };
        Ok(Some(Self { checklist, untested: Vec::new() }))
    }

    pub(super) fn names(&self) -> Vec<String> {
        self.checklist.names().map(str::to_owned).collect()
    }

    /// The scenarios of these cells, or of all, as they are before anything is measured.
    pub(super) fn suites(&mut self, cells: &[String]) -> Result<Vec<LoadedSuite>, Failure> {
        let mut suites = Vec::new();
        for name in
            self.checklist.names().filter(|name| cells.is_empty() || cells.iter().any(|cell| cell == name))
        {
            match self.checklist.assumed_habits().and_then(|habits| self.checklist.scenario(name, &habits)) {
                Ok(scenario) => suites.push(loaded(scenario)),
                Err(Unfit::Lacks(why)) => self.untested.push(self.checklist.untested(name, &why)),
                Err(Unfit::Invalid(problems)) => return Err(printed(problems)),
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
    ) -> Result<Vec<RuleVerdict>, Failure> {
        let Some((first, version)) = ready.iter().find(|(loaded, _)| loaded.part == GatePart::Rule) else {
            return Ok(self.untested);
        };
        let habits = self.measure(&first.suite, version, measurements);
        for (entry, version) in std::mem::take(ready) {
            let Some(name) = entry.suite.cell.as_ref().filter(|_| entry.part == GatePart::Rule) else {
                ready.push((entry, version));
                continue;
            };
            match habits
                .clone()
                .map_err(Unfit::Lacks)
                .and_then(|habits| self.checklist.scenario(name, &habits))
            {
                Ok(scenario) => ready.push((loaded_like(scenario, &entry.suite), version)),
                Err(Unfit::Lacks(why)) => self.untested.push(self.checklist.untested(name, &why)),
                Err(Unfit::Invalid(problems)) => return Err(printed(problems)),
            }
        }
        Ok(self.untested)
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
        if let Some(scenario) = self.checklist.scenario_with_disks(&habits)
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
        let Checklist { store, sets, registry, .. } = &self.checklist;
        let partition = builtin_suites::find("partition")?;
        let replaced = Replaced { store: store.as_deref(), nodes: Some(rules::NODES), ..Replaced::default() };
        let (mut file, _) =
            suite::read_file_for(replaced, rules::NAME, partition.text.as_bytes(), sets, registry).ok()?;
        let mut suite = Suite { system: like.system.clone(), ..file.suites.swap_remove(0) };
        suite.fit_workload();
        Some(loaded(Scenario { suite, text: partition.text.to_owned(), file: rules::NAME.to_owned() }))
    }
}

fn printed(problems: Problems) -> Failure {
    failure::print_problems(&problems);
    failure::printed(Exit::Usage)
}

fn loaded(Scenario { suite, text, file }: Scenario) -> LoadedSuite {
    LoadedSuite {
        word: util::shell::quote(&file),
        file,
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
