//! One history file, from its bytes to a verdict.

use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use checker::history::formats::{
    self, CasFailure, Clock, Format, Keys, ReadError, Reading, Recorded, Specification, UnknownFunction,
};
use checker::history::{Key, ProcessId, Recording, Tally, Value};
use checker::linearizability::{self, FailedCas};
use checker::transactions::Isolation;
use checker::verdict::{Actor, Budget, Cause, Evidence, Verdict, counted};
use judge::JudgeLimits;
use stores::facts::Exercise;
use util::exit::{Exit, Failure};

use super::deadline::Deadline;
use super::display::{self, JudgedOperations};
use super::input::{self, HistoryInput};
use super::maelstrom::MaelstromTest;
use super::names::ProcessNames;
use super::options::{Options, YesNo};
use super::show::{self, RenderedHistory};
use super::{queues, transactions};
use crate::cli::OutputFormat;
use crate::cli::failure;
use crate::cli::model::ModelOption;

/// A judged history, and how it was understood.
pub(super) struct JudgedHistory {
    pub(super) file: String,
    pub(super) format: Format,
    pub(super) specification: Specification,
    /// Whether the model was found in the history.
    pub(super) detected: bool,
    pub(super) reading: Reading,
    pub(super) initial: Value,
    pub(super) clock: Clock,
    pub(super) keys: usize,
    pub(super) calls: Tally,
    pub(super) verdict: Verdict,
    pub(super) took: Duration,
    pub(super) remarks: Vec<String>,
    /// The explanation, if one was asked for.
    pub(super) explained: String,
    pub(super) exit: Exit,
}

/// Judges the histories and shows the results.
pub(super) fn check_all(files: &[PathBuf], options: &Options, output: OutputFormat) -> Exit {
    let input_count = if files.len() > 1 { InputCount::Several } else { InputCount::One };
    let mut all = Vec::new();
    let mut exits = Vec::new();
    for file in files {
        match check_in_time(file, options, input_count) {
            Ok(rendered) => {
                exits.push(rendered.exit);
                show::judged(&rendered, output);
                all.push(rendered.value);
            }
            Err(failure) => exits.push(failure::print(failure)),
        }
    }
    show::finished(all, &exits, output);
    exits.into_iter().fold(Exit::AsExpected, Exit::worst)
}

/// Whether the command judges one history or several. With several, an option need not apply to each.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum InputCount {
    One,
    /// The histories of a store, or several that were named.
    Several,
}

impl InputCount {
    /// The note about an option that does not apply to this history. It is an error if there is no other input that the option
    /// could be meant for.
    pub(super) fn left_out(self, name: &str, option: &str, why: &str) -> Result<String, Failure> {
        match self {
            InputCount::One => Err(Failure::usage(format!("{name}: {option} is for {why}"))),
            InputCount::Several => Ok(format!("{option} was left out here: it is for {why}")),
        }
    }
}

/// Judges a history, and ends soon after its time limit whatever happens.
fn check_in_time(
    file: &Path,
    options: &Options,
    input_count: InputCount,
) -> Result<RenderedHistory, Failure> {
    let begun = Instant::now();
    let limits = options.limits();
    let unexplained = Arc::new(OnceLock::new());
    let own = (file.to_owned(), options.clone(), Arc::clone(&unexplained));
    let work = move || {
        let (file, options, unexplained) = &own;
        let limits = options.limits();
        // The time limit includes reading the file.
        let expired = || limits.timeout.is_some_and(|timeout| begun.elapsed() >= timeout);
        let budget = Budget { expired: &expired, memory_bytes: limits.memory };
        let keep = |rendered: &RenderedHistory| drop(unexplained.set(rendered.clone()));
        check(file, options, input_count, Cost { begun, budget, limits: &limits, keep: &keep })
    };
    Deadline::after(limits.timeout).wait_for(work).unwrap_or_else(|| {
        let name = input::name(file);
        if let Some(rendered) = unexplained.get() {
            if options.display.is_wanted() {
                report::terminal::note(&format!(
                    "note: {name}: the --timeout ended before the verdict was explained"
                ));
            }
            return Ok(rendered.clone());
        }
        let budget = Budget { expired: &|| true, memory_bytes: limits.memory };
        let cost = Cost { begun, budget, limits: &limits, keep: &|_| {} };
        let cause = Cause::Time { reached: "the history was still being read or judged".to_owned() };
        let property = options.consistency.map_or(show::PROPERTY, Isolation::name);
        Ok(show::unread(&name, property, cause, &cost, options))
    })
}

/// The typed options, and those that follow from a test of Maelstrom.
fn completed(options: &Options, test: &MaelstromTest, input: &HistoryInput) -> Result<Options, Failure> {
    let mut options = options.clone();
    let name = &input.name;
    let head = &input.head;
    // Other tests may have that name too, so the values must be pairs.
    let has_pairs = |format| {
        let lines = &head[..head.iter().rposition(|byte| *byte == b'\n').unwrap_or(0)];
        formats::read(format, lines, &Reading { keys: Keys::Independent, ..Reading::default() }).is_ok()
    };
    if test.workload == Some(Exercise::LinKv) && formats::detect(head).is_some_and(has_pairs) {
        options.independent.get_or_insert(YesNo::Yes);
    }
    if options.consistency.is_none() && options.specification().is_none() {
        options.consistency = test.level().map_err(|level| {
            Failure::usage(format!("{name}: its jepsen.log asks for {level}, which raftcheck does not judge. Name a level with --consistency"))
        })?;
    }
    Ok(options)
}

fn check(
    file: &Path,
    options: &Options,
    input_count: InputCount,
    cost: Cost<'_>,
) -> Result<RenderedHistory, Failure> {
    let input = HistoryInput::open(file)?;
    let name = input.name.clone();
    let test = MaelstromTest::new(file, options.workload);
    let is_own = formats::detect(&input.head) == Some(Format::Raftcheck);
    let options = &if is_own { options.clone() } else { completed(options, &test, &input)? };
    let advice = input.advice();
    let with_advice = |failure: Failure| Failure::new(failure.exit, failure.message + advice);
    if !is_own && let Some(objects) = options.objects(|| checker::transactions::objects_in(&input.head)) {
        return transactions::check(name, &mut input.into_text(), objects, &cost, input_count, options)
            .map_err(with_advice);
    }
    let format = options
        .format(formats::detect(&input.head))
        .ok_or_else(|| Failure::usage(format!("{name}:1:1: {}", input::why_no_history(&input.head))))?;
    let reading = options.reading(format, &input.head);
    let mut recorded = match formats::read_from(format, &mut input.into_text(), &reading, &cost.budget) {
        Ok(recorded) => recorded,
        Err(ReadError::Spent(cause)) => {
            return Ok(show::unread(&name, show::PROPERTY, cause, &cost, options));
        }
        Err(error) => return Err(with_advice(unreadable(&name, &error))),
    };
    if is_own && let Some(judged) = transactions::check_own(&name, &recorded, &cost, input_count, options) {
        return judged;
    }
    if let Some(objects) = options.model.and_then(ModelOption::objects) {
        return Err(Failure::usage(format!(
            "{name}: --model {} is for transactions on {}, and this history has none",
            objects.model(),
            objects.plural()
        )));
    }
    let why = "transactions (:txn), and this history has none";
    let left_out =
        options.consistency.map(|_| input_count.left_out(&name, "--consistency", why)).transpose()?;
    if let Some(rendered) = super::exercises::check(&name, &recorded, &cost, options)? {
        return Ok(rendered);
    }
    let specification = match options.specification() {
        Some(named) => named.fits(&recorded.functions).map(|()| named),
        None => Specification::detect(&recorded),
    };
    let place = |unknown: UnknownFunction| {
        Failure::usage(format!("{name}:{}:{}: {unknown}", unknown.function.line, unknown.function.column))
    };
    let specification = specification.map_err(place)?;
    specification.settle(&mut recorded, reading.nil_reads).map_err(place)?;
    // Maelstrom marks no final reads in `g-set`, and none in any `history.txt`.
    if test.promises_only_finals() {
        recorded.mark_reads_after_pause();
    }
    let initial = match &options.initial {
        None => Value::Nil,
        Some(typed) => initial(typed, specification, &recorded, format)?,
    };
    let settings = JudgeSettings { format, specification, reading, initial, cost };
    let mut judged = judge(name, &mut recorded, settings, options)?;
    if input_count == InputCount::One {
        // The process exits now. That frees a million operations sooner than their destructors do.
        std::mem::forget(recorded);
    }
    judged.remarks.extend(left_out);
    Ok(show::operations(&judged))
}

/// The budget of one history. It covers reading the text and all later work.
pub(super) struct Cost<'b> {
    /// When the history was opened.
    pub(super) begun: Instant,
    /// Counts from `begun`.
    pub(super) budget: Budget<'b>,
    /// The limits that the budget comes from.
    pub(super) limits: &'b JudgeLimits,
    /// Takes the verdict before it is explained, in case the time ends during that.
    pub(super) keep: &'b dyn Fn(&RenderedHistory),
}

/// How a history is understood, and what that may cost.
struct JudgeSettings<'b> {
    format: Format,
    specification: Specification,
    reading: Reading,
    initial: Value,
    cost: Cost<'b>,
}

fn judge(
    file: String,
    recorded: &mut Recorded,
    settings: JudgeSettings<'_>,
    options: &Options,
) -> Result<JudgedHistory, Failure> {
    let JudgeSettings { format, specification, reading, initial, cost: Cost { begun, budget, limits, keep } } =
        settings;
    // If the user named the model, all reads are checked.
    let finals_only = options.specification().is_none() && recorded.promises_finals(specification);
    let initial_writes = InitialWrites::put(recorded, specification, &initial);
    let memory_bytes = budget.memory_bytes.saturating_sub(recorded.recording.bytes());
    let budget = Budget { memory_bytes, ..budget };
    let failed_cas = failed_cas(reading.cas_failure);
    let check = |recording: &Recording| {
        linearizability::check_recording(recording, specification, failed_cas, &budget)
    };
    let (mut verdict, (mut calls, keys)) = side_by_side(
        || if finals_only { of_finals(recorded, &budget, check) } else { check(&recorded.recording) },
        || (recorded.recording.counts().all(), recorded.recording.keys().len()),
    );
    calls.ok -= initial_writes.writes;
    initial_writes.take_out(&mut verdict);
    let detected = options.specification().is_none();
    let mut remarks = Vec::from_iter(specification.stricter().filter(|_| detected).map(str::to_owned));
    remarks.extend(show::remarks(recorded.cut_off, recorded.times_back));
    if finals_only {
        remarks.extend(remarks_on_finals(recorded, specification, &verdict));
    }
    remarks.extend(queues::remark_on_missing(&recorded.recording, specification, &verdict));
    remarks.extend(limits.advice(&verdict));
    let has_known_start = options.initial.is_some()
        || specification.starts_empty()
        || matches!(format, Format::Raftcheck | Format::PorcupineEtcd | Format::PorcupineKv);
    remarks.extend(remark_on_defaults(recorded, &verdict, options, has_known_start));
    let (exit, why_vacuous) = exit_of(&verdict, calls.ok, || shows_anything(recorded, finals_only));
    remarks.extend(why_vacuous.map(str::to_owned));
    let took = begun.elapsed();
    let names = ProcessNames(&recorded.names);
    let operations = JudgedOperations {
        file: &file,
        specification,
        recording: &recorded.recording,
        names,
        room: budget.memory_bytes,
        clock: recorded.clock,
        failed_cas,
        added: initial_writes.events(),
        first_line: recorded.first_line.map(|line| line as u64),
        finals_only,
        verdict: &verdict,
        exit,
        remarks: &remarks,
    };
    let mut named = verdict.clone();
    names.in_verdict(&mut named);
    initial_writes.renumber_calls(&mut named);
    let mut judged = JudgedHistory {
        file: file.clone(),
        format,
        specification,
        detected,
        reading,
        initial,
        clock: recorded.clock,
        keys,
        calls,
        verdict: named,
        took,
        remarks: remarks.clone(),
        explained: String::new(),
        exit,
    };
    keep(&show::operations(&judged));
    judged.explained = display::of_operations(&operations, &options.display)?;
    Ok(judged)
}

fn failed_cas(failure: CasFailure) -> FailedCas {
    match failure {
        CasFailure::NothingHappened => FailedCas::Drop,
        CasFailure::Mismatch => FailedCas::Observe,
    }
}

/// Runs `check` on this thread and `count` on another. If no thread can be started, `count` runs after
/// `check`.
fn side_by_side<T: Send>(
    check: impl FnOnce() -> Verdict,
    count: impl Fn() -> T + Copy + Send,
) -> (Verdict, T) {
    std::thread::scope(|scope| {
        let counting = std::thread::Builder::new().spawn_scoped(scope, count);
        (check(), counting.ok().and_then(|thread| thread.join().ok()).unwrap_or_else(count))
    })
}

/// Says what a verdict owes to a default.
fn remark_on_defaults(
    recorded: &Recorded,
    verdict: &Verdict,
    options: &Options,
    has_known_start: bool,
) -> Option<String> {
    match verdict {
        Verdict::Violated(_) if !has_known_start => {
            Some("every key was assumed to start as nil; if that is wrong, pass --initial VALUE".to_owned())
        }
        Verdict::Holds(_) if options.nil_reads.is_none() => {
            let reads = match recorded.ignored_reads() {
                0 => return None,
                1 => "1 read of nil was".to_owned(),
                count => format!("{count} reads of nil were"),
            };
            Some(format!(
                "{reads} ignored, as in Knossos; if nil means an absent value, pass --nil-reads exact"
            ))
        }
        _ => None,
    }
}

fn remarks_on_finals(recorded: &Recorded, specification: Specification, verdict: &Verdict) -> Vec<String> {
    let mut remarks = vec![format!(
        "this history ends with final reads, as tests of eventually consistent stores do, so the reads before them may lag \
             ({}); --model {specification} allows no read to lag",
        counted(recorded.reads_before_finals() as u64, "reads"),
    )];
    if matches!(verdict, Verdict::Holds(_)) {
        remarks.extend(limits_of_finals(recorded));
    }
    remarks
}

/// The exit code of a verdict, and the reason if the history could not have shown anything.
fn exit_of(
    verdict: &Verdict,
    answered: u64,
    shows_anything: impl FnOnce() -> bool,
) -> (Exit, Option<&'static str>) {
    match verdict {
        Verdict::Violated(_) => (Exit::Differs, None),
        Verdict::Inconclusive(_) => (Exit::Inconclusive, None),
        Verdict::Holds(_) if answered == 0 => {
            (Exit::Vacuous, Some("no operation was answered, so this history could not have shown anything"))
        }
        Verdict::Holds(_) if !shows_anything() => (Exit::Vacuous, Some(show::NOTHING_READ)),
        Verdict::Holds(_) => (Exit::AsExpected, None),
    }
}

/// Judges each final read by itself, and then what the earlier reads saw.
fn of_finals(recorded: &Recorded, budget: &Budget<'_>, check: impl Fn(&Recording) -> Verdict) -> Verdict {
    let mut held = None;
    for recording in recorded.by_final_read() {
        match (check(&recording), &held) {
            (violated @ Verdict::Violated(_), _) => return violated,
            (_, Some(Verdict::Inconclusive(_))) => {}
            (verdict, _) => held = Some(verdict),
        }
    }
    let of_final_reads = held.unwrap_or_else(|| check(&recorded.recording));
    match recorded.judge_earlier_reads(budget) {
        Verdict::Holds(_) => of_final_reads,
        other => other,
    }
}

/// Remarks on what the final reads leave open.
fn limits_of_finals(recorded: &Recorded) -> Vec<String> {
    let named = |keys: &[&Key]| match keys {
        [] => None,
        [only] => Some(format!("key {only}")),
        [first, more @ ..] => Some(format!("key {first} and {} more", more.len())),
    };
    let mut remarks = Vec::new();
    if let Some(keys) = named(&recorded.keys_with_different_finals()) {
        remarks.push(format!(
            "not checked: whether the replicas converge. The final reads of {keys} differ, and an update of unknown outcome may \
             have taken effect between them"
        ));
    }
    if let Some(keys) = named(&recorded.keys_without_finals()) {
        remarks.push(format!(
            "not checked: whether updates of {keys} were lost. No final read of theirs was answered"
        ));
    }
    remarks
}

/// Whether there is an answer that could have contradicted the others.
fn shows_anything(recorded: &Recorded, finals_only: bool) -> bool {
    let is_asked = |at: usize| !finals_only || recorded.finals.binary_search(&at).is_ok();
    let mut operations = recorded.recording.operations().enumerate();
    operations.any(|(at, operation)| is_asked(at) && Specification::observes(&operation))
}

/// Where a history is damaged, or why it cannot be read.
pub(super) fn unreadable(name: &str, error: &ReadError) -> Failure {
    Failure::usage(match error {
        ReadError::Format(error) => format!("{name}:{}:{}: {}", error.line, error.column, error.problem),
        other => format!("{name}: {other}"),
    })
}

fn initial(
    typed: &str,
    specification: Specification,
    recorded: &Recorded,
    format: Format,
) -> Result<Value, Failure> {
    if format == Format::PorcupineKv {
        return Err(Failure::usage("--initial: in this format every key starts as the empty text"));
    }
    let value =
        formats::value(typed).map_err(|error| Failure::usage(format!("--initial: {}", error.problem)))?;
    let value = recorded.as_spelled(value);
    specification
        .initial(value, &recorded.functions)
        .map_err(|problem| Failure::usage(format!("--initial: {problem}")))
}

/// The synthetic writes that stand for initial values. They end before everything else, and do not count as
/// operations of the recorded history.
struct InitialWrites {
    writes: u64,
}

impl InitialWrites {
    fn put(recorded: &mut Recorded, specification: Specification, initial: &Value) -> InitialWrites {
        let used: HashSet<ProcessId> = recorded.recording.processes().iter().copied().collect();
        let free = (0..).map(ProcessId).find(|process| !used.contains(process));
        let process = free.unwrap_or(ProcessId(u64::MAX));
        if *initial == Value::Nil {
            return InitialWrites { writes: 0 };
        }
        let keys = recorded.recording.keys();
        let writes = keys.iter().map(|key| specification.before(key, initial));
        recorded.recording.begin_with(process, writes);
        recorded.finals.iter_mut().for_each(|at| *at += keys.len());
        InitialWrites { writes: keys.len() as u64 }
    }

    /// The events that these writes take at the front of the history.
    fn events(&self) -> usize {
        self.writes as usize * 2
    }

    /// Counts the positions of the calls among the recorded events alone. An initial value has none.
    fn renumber_calls(&self, verdict: &mut Verdict) {
        let Verdict::Violated(counterexample) = verdict else { return };
        for evidence in &mut counterexample.evidence {
            evidence.call = evidence.call.and_then(|call| call.checked_sub(self.events()));
        }
    }

    fn take_out(&self, verdict: &mut Verdict) {
        if self.writes == 0 {
            return;
        }
        match verdict {
            Verdict::Holds(coverage) => coverage.examined = coverage.examined.saturating_sub(self.writes),
            Verdict::Violated(counterexample) => {
                let theirs =
                    |evidence: &&mut Evidence| evidence.call.is_some_and(|call| call < self.events());
                for evidence in counterexample.evidence.iter_mut().filter(theirs) {
                    evidence.actor = Actor::InitialValue;
                    evidence.end = Some(evidence.start);
                }
            }
            Verdict::Inconclusive(_) => {}
        }
    }
}
