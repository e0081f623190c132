//! `raftcheck ask --store`: the answer is measured on the user's store, by a black-box scenario.
//!
//! Invariant: the general answer appears only where no scenario answers the question itself on this store, and is marked as general.

mod conclusion;
mod json;
mod select;
mod show;

use std::path::Path;

use answers::{Answer, Calibration, Examiner, HostCheck, Row, Subject};
use report::terminal::{busy, print};
use select::Question;
use suite::{Language, NotTested, localized};
use util::exit::{Exit, Failure};

use super::{Args, choose, pick};
use crate::cli::{failure, stores};
use crate::interrupt::{self, runner};
use catalogue::black_box::{BlackBoxIndex, Relation};
use catalogue::results::Results;
use catalogue::{Catalogue, CatalogueEntry, Heading};

/// A cluster mostly waits for its timers, but several that start at once would slow each other down.
const JOBS_MAX: usize = 3;

/// What came of the questions of one command.
pub(super) struct Outcome {
    pub(super) exit: Exit,
    calibration: Option<Calibration>,
    questions: Vec<Answered>,
}

/// A question with the answers of its rows. In a dry run, a row that could be tested has none.
struct Answered {
    question: Question,
    answers: Vec<Answer>,
}

/// The store that the options of a command name. Without `--store`, it is the bundled node.
pub(in crate::cli) fn subject(
    store: Option<&Path>,
    sets: &[String],
    nodes: Option<u16>,
) -> Result<Subject, Failure> {
    let name = store.map(|path| path.display().to_string());
    let mut registry = suite::registry();
    if let (Some(path), Some(name)) = (store, &name) {
        registry = stores::with_file(registry, path, name)?;
    }
    Ok(Subject {
        store: name,
        registry,
        sets: sets.to_vec(),
        upgrade_from: Vec::new(),
        nodes,
        outage_limit_ms: answers::DEFAULT_OUTAGE_LIMIT_MS,
    })
}

pub(super) fn main(args: &Args, language: Language) -> Result<Exit, Failure> {
    let mut subject = subject(args.store.as_deref(), &args.set, args.nodes)?;
    subject.outage_limit_ms = args.outage_limit.unwrap_or(subject.outage_limit_ms);
    if !args.upgrade_from.is_empty() {
        let store = subject.store.as_deref().unwrap_or(::stores::registry::BUNDLED.name);
        subject.registry.upgrade_from(store, &args.upgrade_from).map_err(Failure::usage)?;
        subject.upgrade_from.clone_from(&args.upgrade_from);
    }
    let index = BlackBoxIndex::read()?.with_rows(subject.role_rows()?);
    let query = args.query.join(" ");
    let is_list =
        args.list || (query.trim().is_empty() && !args.all && args.group.is_none() && args.browse.is_none());
    let mut open: Vec<&Heading> = Vec::new();
    let mut questions = if is_list || args.all {
        select::all(&index)
    } else if let Some(group) = &args.group {
        select::of_group(&index, &choose::of_group(group)?)
    } else if let Some(question) = select::by_row_id(&index, query.trim()) {
        vec![question]
    } else if let Some(question) = select::of_role(&index, &query, args)? {
        vec![question]
    } else {
        let chosen = choose::chosen(args, language)?;
        open.clone_from(&chosen.open);
        let wording = args.cell.is_empty().then_some(query.as_str());
        select::of_chosen(&index, &chosen, wording, &mut subject)?
    };
    if questions.is_empty() && args.browse.is_some() {
        return Ok(Exit::AsExpected);
    }
    select::keep_cells(&mut questions, &args.cell)?;
    let ids: Vec<String> = questions.iter().map(|question| question.id.clone()).collect();
    let ids: Vec<&str> = ids.iter().map(String::as_str).collect();
    let needs_texts = args.is_json() || questions.iter().any(|question| !question.is_one_of_many);
    let catalogue = Catalogue::part(if needs_texts { &ids } else { &[] })?;
    let opening = if args.query.is_empty() {
        String::new()
    } else {
        localized!(language, "理解为：", "Understood as: ")
    };
    let session = Session { args, subject: &subject, catalogue: &catalogue, opening: &opening, language };
    let general = select::general(&index);
    let outcome = if is_list {
        let outcome = session.plan(questions)?;
        session.print(&conclusion::list(index.broad_questions(), language));
        session.print(&show::list(&outcome.questions, &general, args, language));
        outcome
    } else {
        session.answer(questions)?
    };
    if args.is_json() {
        let entries: Vec<&CatalogueEntry> = ids.iter().filter_map(|id| catalogue.entry(id)).collect();
        let mut document =
            super::json::answered(&catalogue, &entries, &Results::default(), &open, args, language);
        outcome.add_to(&mut document, language);
        if is_list {
            document["general"] = super::json::titles(&general, language);
        }
        super::json::print(&document);
    }
    for advice in outcome.questions.iter().filter_map(|answered| answered.deeper_test(args, language)) {
        session.print(&advice);
    }
    session.print(&pick::unanswered_part(&open, args, language));
    Ok(outcome.exit)
}

/// Without `--store`: measures those of the entries that have nothing but a black-box scenario.
pub(super) fn on_bundled_node(
    args: &Args,
    entries: &[&CatalogueEntry],
    language: Language,
) -> Result<Outcome, Failure> {
    let ids: Vec<&str> =
        entries.iter().filter(|entry| entry.has_only_scenario()).map(|entry| entry.id.as_str()).collect();
    if ids.is_empty() {
        return Ok(Outcome { exit: Exit::AsExpected, calibration: None, questions: Vec::new() });
    }
    let index = BlackBoxIndex::read()?;
    let mut questions: Vec<Question> = ids.iter().filter_map(|id| select::by_row_id(&index, id)).collect();
    select::keep_cells(&mut questions, &args.cell)?;
    let session = Session {
        args,
        subject: &subject(None, &[], None)?,
        catalogue: &Catalogue::part(&[])?,
        opening: &localized!(language, "\n在自带的节点上实测：", "\nMeasured on the bundled node: "),
        language,
    };
    session.answer(questions)
}

struct Session<'a> {
    args: &'a Args,
    subject: &'a Subject,
    /// The part of the catalogue with the questions whose general answers are shown.
    catalogue: &'a Catalogue,
    /// The words before each question.
    opening: &'a str,
    language: Language,
}

/// One row to run, or a question without any.
struct Task<'q> {
    /// The position of its question.
    question: usize,
    row: Option<&'q Row>,
    /// What is printed before it.
    heading: String,
}

impl Session<'_> {
    fn print(&self, text: &str) {
        if !self.args.is_json() {
            print(text);
        }
    }

    fn heading(&self, answered: &Answered) -> String {
        match &answered.question.broad {
            Some(broad) => conclusion::heading(self.opening, broad, self.args, self.language),
            None => show::heading(self.opening, answered, self.catalogue, self.args, self.language),
        }
    }

    /// Answers only the rows that the store file rules out, and starts nothing.
    fn plan(&self, questions: Vec<Question>) -> Result<Outcome, Failure> {
        self.subject.control_suite(None)?;
        let mut planned = Vec::new();
        for question in questions {
            let mut answers = Vec::new();
            for row in &question.rows {
                answers.extend(self.subject.obstacle(row)?.map(|reason| Answer::untested(row, reason)));
            }
            planned.push(Answered { question, answers });
        }
        Ok(Outcome { exit: Exit::AsExpected, calibration: None, questions: planned })
    }

    fn answer(&self, questions: Vec<Question>) -> Result<Outcome, Failure> {
        let mut outcome = self.plan(questions)?;
        let mut has_runs = outcome.questions.iter().any(Answered::can_run);
        if has_runs && !self.args.dry_run {
            has_runs = self.check_host(&mut outcome)?;
        }
        if self.args.dry_run || !has_runs {
            let blocks: Vec<String> = outcome
                .questions
                .iter()
                .map(|answered| self.heading(answered) + &show::planned(answered, self.language))
                .collect();
            self.print(&blocks.join("\n"));
            if self.args.dry_run {
                self.print(&localized!(self.language, "\n没有运行。\n", "\nNothing was run.\n"));
                return Ok(outcome);
            }
        } else {
            self.run(&mut outcome)?;
        }
        outcome.exit =
            outcome.questions.iter().fold(outcome.exit, |exit, answered| exit.worst(answered.exit()));
        Ok(outcome)
    }

    /// Answers the rows whose faults this host cannot inject. Returns whether any row is left to run.
    fn check_host(&self, outcome: &mut Outcome) -> Result<bool, Failure> {
        let rows: Vec<&Row> = outcome.questions.iter().flat_map(|answered| &answered.question.rows).collect();
        let host = HostCheck::new(runner(), self.subject, &rows)?;
        for Answered { question, answers } in &mut outcome.questions {
            let is_own = |answer: &&Answer| question.rows.iter().any(|row| row.id() == answer.id());
            answers.extend(host.untested.iter().filter(is_own).cloned());
        }
        let has_runs = outcome.questions.iter().any(Answered::can_run);
        if has_runs {
            host.sentences(self.language).iter().for_each(|line| report::terminal::note(line));
        }
        Ok(has_runs)
    }

    fn run(&self, outcome: &mut Outcome) -> Result<(), Failure> {
        let Self { args, language, .. } = *self;
        let questions: Vec<Question> =
            outcome.questions.iter().map(|answered| answered.question.clone()).collect();
        crate::cli::can_write_runs(
            &args.out,
            questions.iter().flat_map(|question| &question.rows).map(Row::id),
        )?;
        interrupt::watch()?;
        let mut tasks = self.tasks(&questions, &outcome.questions);
        // A single question is shown at once, so that the user can stop if it was misunderstood.
        if let ([_], Some(first)) = (questions.as_slice(), tasks.first_mut()) {
            self.print(&(std::mem::take(&mut first.heading) + "\n"));
        }
        let waiting = busy(&localized!(
            language,
            "正在测量故障切换时间，并做无故障的对照运行",
            "measuring the failover time, then a run without faults"
        ));
        let cache = runs::failover::Cache { out: &args.out, may_reuse: true };
        let examiner = Examiner::prepare(runner(), self.subject, &args.out, cache)
            .map_err(failure::unless_interrupted)?;
        drop(waiting);
        self.print(&show::store(examiner.calibration(), language));
        examiner.notes_of_reuse(language).iter().for_each(|note| self.print(&format!("{note}\n")));
        let first_seed = args.seed.unwrap_or_else(runs::random_seed);
        let work = |_, task: &Task<'_>, say: &dyn Fn(String)| {
            say(task.heading.clone());
            let Some(row) = task.row else { return (Vec::new(), Exit::AsExpected) };
            let _busy = busy(&row.id());
            let (answers, exit) = self.repeat(&examiner, row, first_seed);
            say(show::row(&answers, examiner.calibration(), language));
            (answers, exit)
        };
        let cores = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
        let done = runner()
            .in_order(args.jobs.unwrap_or(cores.min(JOBS_MAX)), &tasks, work, |text| self.print(text));
        outcome.questions.iter_mut().for_each(|answered| answered.answers.clear());
        for (task, (answers, exit)) in tasks.iter().zip(done) {
            outcome.questions[task.question].answers.extend(answers);
            outcome.exit = outcome.exit.worst(exit);
        }
        if interrupt::interrupted() {
            outcome.exit = outcome.exit.worst(Exit::Interrupted);
            self.print(&localized!(
                language,
                "\n已中断：未完成的情形没有答案。\n",
                "\nThe command was interrupted, so the situations that had not finished have no answer.\n"
            ));
        }
        for answered in &outcome.questions {
            self.print(&show::isolation(&answered.answers, language));
        }
        self.print(&show::summary(&outcome.questions, args, language));
        for sentence in outcome.questions.iter().filter_map(|answered| answered.conclusion(language)) {
            self.print(&format!("\n{sentence}\n"));
        }
        outcome.calibration = Some(examiner.calibration().clone());
        Ok(())
    }

    /// `planned` has the same questions, with the answers of the rows that cannot run.
    fn tasks<'q>(&self, questions: &'q [Question], planned: &[Answered]) -> Vec<Task<'q>> {
        let mut tasks = Vec::new();
        for (position, question) in questions.iter().enumerate() {
            let gap = if questions.len() > 1 { "\n" } else { "" };
            let heading = format!("{gap}{}", self.heading(&planned[position]));
            tasks.push(Task { question: position, row: question.rows.first(), heading });
            let others = question.rows.iter().skip(1);
            tasks.extend(others.map(|row| Task {
                question: position,
                row: Some(row),
                heading: String::new(),
            }));
        }
        tasks
    }

    /// Runs a row `--runs` times. The exit code is that of a failure, which ends the series.
    fn repeat(&self, examiner: &Examiner, row: &Row, first_seed: u64) -> (Vec<Answer>, Exit) {
        let mut answers = Vec::new();
        for run in 0..self.args.runs {
            match examiner.answer(row, first_seed.wrapping_add(run)) {
                Ok(answer) if answer.run.is_none() => return (vec![answer], Exit::AsExpected),
                Ok(answer) => answers.push(answer),
                Err(error) => {
                    let error = Failure::new(error.exit, format!("{}: {error}", row.id()));
                    return (answers, failure::print(failure::unless_interrupted(error)));
                }
            }
        }
        (answers, Exit::AsExpected)
    }
}

impl Answered {
    /// Before the runs: whether neither the store file nor the host has ruled out all rows.
    fn can_run(&self) -> bool {
        self.answers.len() < self.question.rows.len()
    }

    /// The worst exit code of the question's rows.
    /// A row that the store file rules out does not count if it does not apply, or if another scenario took its place.
    fn exit(&self) -> Exit {
        let has_run = self.answers.iter().any(|answer| answer.run.is_some());
        let is_excused = |answer: &Answer| {
            let is_inapplicable = answer.not_tested.as_ref().is_some_and(NotTested::is_inapplicable);
            answer.run.is_none()
                && (self.question.relation != Relation::Same
                    || (is_inapplicable && (has_run || self.question.is_one_of_many)))
        };
        let counted = self.answers.iter().filter(|answer| !is_excused(answer));
        counted.fold(Exit::AsExpected, |exit, answer| exit.worst(answer.exit()))
    }
}
