//! Progress within a bound, and its absence for one.
//!
//! Only the time during which clients *ask* counts. A stretch begins when a call of the claimed kind is made or is still
//! open. It ends when a call of that kind is answered. Time without requests is not an outage. A stretch continues over
//! the gap between two attempts only if the gap is at most a quarter of the bound.
//!
//! Left out on purpose: rates. A single answer ends a stretch.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use checker::history::{Key, Operation, Reply};
use checker::verdict::{Actor, Evidence};
use events::moment::Moment;
use suite::{Liveness, ProgressKind, duration_text};

use super::{JudgedClaim, Window, holds, measured, seconds, violated};
use crate::Figure;
use crate::evidence::RecordedRun;

/// An outage of more than [`RARE_CALLS_NS`] needs this many calls. With fewer, it may be only the pause between two rare calls.
const ATTEMPTS_MIN: u64 = 3;
const RARE_CALLS_NS: u64 = 1_000_000_000;
/// The fewest calls that an outage of a single key needs. That many calls do not all fail by chance, even if
/// half of the clients ask a dead node.
const KEY_ATTEMPTS_MIN: u64 = 16;
/// After a pause of this length, the workload has given up a key.
const KEY_PAUSE_NS: u64 = 3_000_000_000;

/// Time in which clients asked without an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stretch {
    pub from: u64,
    pub to: u64,
    /// The number of calls that were made during the stretch, or were open at its start.
    pub asked: u64,
    /// Whether an answer ended it.
    pub answered: bool,
}

impl Stretch {
    pub fn length(self) -> u64 {
        self.to - self.from
    }
}

/// Whether progress was never missing for longer than the bound.
pub(super) fn live(claim: &Liveness, window: Window, recorded: &RecordedRun) -> Result<JudgedClaim, String> {
    if claim.of == ProgressKind::Elections {
        return elected_within(claim, window, recorded);
    }
    let stretches = asked(claim, window, recorded);
    let answers = stretches.iter().filter(|stretch| stretch.answered).count() as u64;
    let what = claim.of.name();
    let Some(longest) = longest(&stretches) else {
        return Err(format!("no client asked for {what} in the {} that count", seconds(window.length())));
    };
    let is_proof = |stretch: &Stretch| observed_length(*stretch, recorded) > claim.bound_ns;
    if let Some(longest) = stretches.iter().copied().filter(is_proof).max_by_key(|stretch| stretch.length()) {
        let bound = duration_text(claim.bound_ns);
        let summary = format!(
            "no {what} were acknowledged for {}, and the bound is {bound}",
            seconds(longest.length())
        );
        return Ok(violated(summary, vec![shown(longest)]).into());
    }
    // If a stretch exceeds the bound but is no proof, it contains a freeze. The claim is then undecided.
    if longest.length() > claim.bound_ns {
        recorded.require_no_freeze(longest.from..longest.to)?;
    }
    require_observed(claim, window, recorded)?;
    if answers == 0 {
        let reason = format!(
            "no {what} were acknowledged, and they were tried for {} only: less than the bound of {}",
            seconds(longest.length()),
            duration_text(claim.bound_ns)
        );
        return Err(reason);
    }
    Ok(measured(
        Figure::WaitNs(longest.length()),
        answers,
        format!("acknowledged {what}, never longer than {} without one", seconds(longest.length())),
    ))
}

/// Whether progress was missing for at least the bound.
pub(super) fn stalls(
    claim: &Liveness,
    window: Window,
    recorded: &RecordedRun,
) -> Result<JudgedClaim, String> {
    if claim.of == ProgressKind::Elections {
        return nobody_elected(claim, window, recorded);
    }
    let stretches = asked(claim, window, recorded);
    let what = claim.of.name();
    let bound = duration_text(claim.bound_ns);
    let Some(longest) = longest(&stretches) else {
        return Err(format!("no client asked for {what} in the {} that count", seconds(window.length())));
    };
    if longest.length() >= claim.bound_ns {
        if stretches.iter().all(|stretch| observed_length(*stretch, recorded) < claim.bound_ns) {
            recorded.require_no_freeze(longest.from..longest.to)?;
        }
        let unit = format!(
            "attempts at {what} without an answer, for {} from {} on",
            seconds(longest.length()),
            seconds(longest.from)
        );
        return Ok(measured(Figure::OutageNs(longest.length()), longest.asked, unit));
    }
    require_observed(claim, window, recorded)?;
    if !longest.answered && stretches.iter().all(|stretch| !stretch.answered) {
        let reason = format!(
            "{what} were tried for {} only, less than the bound of {bound}",
            seconds(longest.length())
        );
        return Err(reason);
    }
    let summary = format!(
        "{what} were acknowledged: the longest time without was {}, and {bound} are claimed",
        seconds(longest.length())
    );
    Ok(violated(summary, vec![shown(longest)]).into())
}

/// The longest part of a stretch without a freeze of the clients. The parts do not add up, because the store
/// may have been available during a freeze.
fn observed_length(stretch: Stretch, recorded: &RecordedRun) -> u64 {
    let (mut longest, mut from) = (0, stretch.from);
    for freeze in recorded.freezes_within(stretch.from..stretch.to) {
        longest = longest.max(freeze.start.saturating_sub(from));
        from = freeze.end;
    }
    longest.max(stretch.to - from)
}

/// Fails if a freeze of the clients may hide an outage that exceeds the bound. Frozen clients ask nothing,
/// which would split that outage in two. So this looks at the time between the answers around each freeze.
fn require_observed(claim: &Liveness, window: Window, recorded: &RecordedRun) -> Result<(), String> {
    let answers = || {
        let calls = recorded.history.operations().filter(|call| is_of_kind(call, claim.of));
        calls
            .filter(|call| call.reply().is_some())
            .filter_map(|call| Some((call.invoked.time, call.completed?.time)))
    };
    for freeze in recorded.freezes_within(window.from..window.to) {
        let earlier = answers().map(|(_, end)| end).filter(|end| *end <= freeze.start);
        let later = answers().filter(|(sent, _)| *sent >= freeze.end).map(|(_, end)| end);
        let from = earlier.fold(window.from, u64::max);
        let to = later.fold(window.to, u64::min);
        if to - from > claim.bound_ns {
            recorded.require_no_freeze(from..to)?;
        }
    }
    Ok(())
}

/// The times without an acknowledged call of this kind, for clients that never stop asking. They may overlap. `None` if nobody asked.
pub(crate) fn outages(recorded: &RecordedRun, of: ProgressKind, span: Range<u64>) -> Option<Vec<Stretch>> {
    let window = Window { from: span.start, to: span.end };
    let calls = || recorded.history.operations();
    // A compare-and-set that is refused has written nothing, but a lock that is refused does its job.
    let is_refused = |call: &Operation<'_>| {
        matches!(call.reply(), Some(Reply::Mismatch(_))) && call.op.name() != "acquire"
    };
    let mut found =
        stretches(calls().filter(|call| is_of_kind(call, of) && !is_refused(call)), window, u64::MAX);
    if found.is_empty() {
        return None;
    }
    found.retain(|stretch| stretch.asked >= ATTEMPTS_MIN || stretch.length() < RARE_CALLS_NS);
    // All clients may be stuck in calls of the other kind. If nothing at all is answered, that is an outage of both kinds.
    found.extend(stretches(calls(), window, u64::MAX));
    Some(found)
}

/// The times in which the workload got no answer for one key, although its clients were served otherwise.
/// The steps do not count, because they insist on one node.
pub(crate) fn outages_of_keys(
    recorded: &RecordedRun,
    of: ProgressKind,
    span: Range<u64>,
) -> Vec<(&Key, Stretch)> {
    let calls = recorded.history.operations().filter(|call| call.process.0 < rundir::STEP_PROCESSES_FROM);
    key_stretches(&calls.collect::<Vec<_>>(), of, Window { from: span.start, to: span.end })
}

fn key_stretches<'h>(calls: &[Operation<'h>], of: ProgressKind, window: Window) -> Vec<(&'h Key, Stretch)> {
    let mut of_nodes: BTreeMap<Option<&str>, BTreeSet<u64>> = BTreeMap::new();
    let mut of_clients: BTreeMap<u64, BTreeSet<u64>> = BTreeMap::new();
    for call in calls.iter().filter(|call| call.reply().is_some()) {
        of_nodes.entry(call.node).or_default().insert(call.invoked.time);
        of_clients.entry(call.process.0).or_default().insert(call.invoked.time);
    }
    // A key may belong to a single client, as a lease does. While that client's node is down, nothing is known about the key.
    // A refused call names the node that was tried last, and a timeout ends a process. So a success of either one counts.
    let is_amid_successes = |call: &Operation<'_>| {
        let time = call.invoked.time;
        let sides = [time.saturating_sub(KEY_PAUSE_NS)..=time, time..=time.saturating_add(KEY_PAUSE_NS)];
        let mut successes = of_nodes.get(&call.node).into_iter().chain(of_clients.get(&call.process.0));
        successes.any(|times| sides.iter().all(|side| times.range(side.clone()).next().is_some()))
    };
    let mut by_key: BTreeMap<&Key, Vec<Operation<'_>>> = BTreeMap::new();
    for call in calls.iter().filter(|call| is_of_kind(call, of) && is_amid_successes(call)) {
        by_key.entry(call.op.key()).or_default().push(*call);
    }
    let mut found = Vec::new();
    for (key, calls) in by_key {
        for stretch in stretches(calls.into_iter(), window, KEY_PAUSE_NS) {
            if stretch.asked >= KEY_ATTEMPTS_MIN {
                found.push((key, stretch));
            }
        }
    }
    found
}

fn is_of_kind(operation: &Operation<'_>, kind: ProgressKind) -> bool {
    workloads::is_write(operation.op) != (kind == ProgressKind::Reads)
}

fn longest(stretches: &[Stretch]) -> Option<Stretch> {
    stretches.iter().copied().max_by_key(|stretch| stretch.length())
}

fn shown(stretch: Stretch) -> Evidence {
    let end = if stretch.answered { "then an acknowledgement" } else { "and no acknowledgement" };
    Evidence {
        start: stretch.from,
        end: Some(stretch.to),
        actor: Actor::other("all clients"),
        call: None,
        what: format!("{} attempts, {end}", stretch.asked),
    }
}

fn asked(claim: &Liveness, window: Window, recorded: &RecordedRun) -> Vec<Stretch> {
    let wanted = |operation: &Operation<'_>| is_of_kind(operation, claim.of);
    stretches(recorded.history.operations().filter(wanted), window, claim.bound_ns / 4)
}

/// An event in the life of a call, as the waiting client sees it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Point {
    Asked,
    Answered,
    GivenUp,
}

/// The stretches of the window, in order. `pause` is the longest gap between two attempts within one.
fn stretches<'h>(
    operations: impl Iterator<Item = Operation<'h>>,
    window: Window,
    pause: u64,
) -> Vec<Stretch> {
    let mut sweep = Sweep { window, pause, open: 0, current: None, idle_since: None, found: Vec::new() };
    let mut points: Vec<(u64, Point)> = Vec::new();
    for operation in operations {
        points.push((operation.invoked.time, Point::Asked));
        if let Some(completed) = operation.completed {
            let point = if operation.reply().is_some() { Point::Answered } else { Point::GivenUp };
            points.push((completed.time, point));
        }
    }
    points.sort_unstable();
    // Calls that are still open when the window begins start a stretch there.
    let begin = points.partition_point(|(time, _)| *time < window.from);
    for (_, point) in &points[..begin] {
        sweep.open = if *point == Point::Asked { sweep.open + 1 } else { sweep.open.saturating_sub(1) };
    }
    if sweep.open > 0 {
        sweep.current = Some((window.from, sweep.open));
    }
    for (time, point) in points[begin..].iter().take_while(|(time, _)| *time <= window.to) {
        sweep.at(*time, *point);
    }
    sweep.end();
    sweep.found
}

struct Sweep {
    window: Window,
    pause: u64,
    open: u64,
    /// When the present stretch began, and the number of calls in it so far.
    current: Option<(u64, u64)>,
    /// Since when no attempt is open, in a stretch.
    idle_since: Option<u64>,
    found: Vec<Stretch>,
}

impl Sweep {
    fn at(&mut self, time: u64, point: Point) {
        debug_assert!(self.window.holds(time), "only points within the window are swept");
        debug_assert!(
            self.idle_since.is_none() || (self.open == 0 && self.current.is_some()),
            "only a stretch without open calls is idle"
        );
        // The clients have paused for too long, so the stretch ended when the last of them gave up.
        if let Some(since) = self.idle_since
            && time - since > self.pause
        {
            self.close(since, false);
        }
        match point {
            Point::Asked => {
                self.open += 1;
                self.idle_since = None;
                let (_, asked) = self.current.get_or_insert((time, 0));
                *asked += 1;
            }
            Point::Answered => {
                self.open = self.open.saturating_sub(1);
                self.close(time, true);
                // The other open calls go on waiting, so the next stretch begins at once.
                if self.open > 0 {
                    self.current = Some((time, self.open));
                }
            }
            Point::GivenUp => {
                self.open = self.open.saturating_sub(1);
                if self.open == 0 && self.current.is_some() {
                    self.idle_since = Some(time);
                }
            }
        }
    }

    fn close(&mut self, to: u64, answered: bool) {
        self.idle_since = None;
        if let Some((from, asked)) = self.current.take() {
            self.found.push(Stretch { from, to, asked, answered });
        }
    }

    fn end(&mut self) {
        let end = self.window.to;
        let to = self.idle_since.filter(|since| end - since > self.pause).unwrap_or(end);
        self.close(to, false);
    }
}

/// The first election of the window, as time and description.
fn first_election(window: Window, recorded: &RecordedRun) -> Result<Option<(u64, String)>, String> {
    let trace = &recorded.trace;
    if trace.events.is_empty() {
        return Err("there is no trace of any node".to_owned());
    }
    let elections = events::follow_trace(trace).filter(|followed| followed.moment() == Some(Moment::Elected));
    let first = elections.map(|followed| followed.event).find(|event| window.holds(event.at));
    Ok(first.map(|event| {
        (event.at, format!("{} leads term {}", trace.name(event.node), event.term.unwrap_or(0)))
    }))
}

fn elected_within(claim: &Liveness, window: Window, recorded: &RecordedRun) -> Result<JudgedClaim, String> {
    let bound = duration_text(claim.bound_ns);
    match first_election(window, recorded)? {
        Some((at, what)) if at - window.from <= claim.bound_ns => Ok(measured(
            Figure::WaitNs(at - window.from),
            1,
            format!("election, {} after the begin: {what}", seconds(at - window.from)),
        )),
        _ if window.length() < claim.bound_ns => Err(format!(
            "no node was elected in {}, less than the bound of {bound}",
            seconds(window.length())
        )),
        found => {
            if found.is_none()
                && let Some(damage) = &recorded.trace_damage
            {
                return Err(damage.clone());
            }
            let end = found.as_ref().map_or(window.to, |(at, _)| *at);
            let what = found.map_or_else(|| "no node is elected".to_owned(), |(_, what)| what);
            let evidence = Evidence::period(window.from, Some(end), Actor::other("all nodes"), what);
            Ok(violated(format!("no node was elected within {bound}"), vec![evidence]).into())
        }
    }
}

fn nobody_elected(claim: &Liveness, window: Window, recorded: &RecordedRun) -> Result<JudgedClaim, String> {
    let bound = duration_text(claim.bound_ns);
    match first_election(window, recorded)? {
        Some((at, what)) if at - window.from < claim.bound_ns => {
            let evidence = Evidence::event(at, Actor::other("trace"), what);
            let summary = format!("a node was elected after {}, within {bound}", seconds(at - window.from));
            Ok(violated(summary, vec![evidence]).into())
        }
        _ if window.length() < claim.bound_ns => {
            Err(format!("the {} that count are less than the bound of {bound}", seconds(window.length())))
        }
        _ => match &recorded.trace_damage {
            Some(damage) => Err(damage.clone()),
            None => Ok(holds(0, format!("elections in {bound}")).into()),
        },
    }
}

#[cfg(test)]
mod tests {
    use checker::history::{Key, Op, Outcome, ProcessId, Recorder, Reply, Value};
    use checker::trace::TraceBuilder;
    use checker::verdict::Verdict;
    use suite::RunSection;

    use super::*;

    const MS: u64 = 1_000_000;
    const WINDOW: Window = Window { from: 1000 * MS, to: 5000 * MS };

    /// Writes, each with its begin and end in milliseconds: `+` answered, `-` refused, `?` unknown.
    fn writes(calls: &[(u64, u64, char)]) -> RecordedRun {
        let mut ends = Vec::new();
        for (process, &(begin, end, how)) in calls.iter().enumerate() {
            let outcome = match how {
                '+' => Outcome::Ok(Reply::Done),
                '-' => Outcome::Failed("no leader".to_owned()),
                _ => Outcome::Unknown("timeout".to_owned()),
            };
            ends.extend([(begin, process, None), (end, process, Some(outcome))]);
        }
        ends.sort_by_key(|(at, ..)| *at);
        let mut recorder = Recorder::default();
        for (at, number, outcome) in ends {
            let process = ProcessId(number as u64);
            let op = || Op::Write { key: Key::new("a"), value: Value::Int(number as i64) };
            match outcome {
                Some(outcome) => recorder.complete(at * MS, process, None, outcome),
                None => recorder.invoke(at * MS, process, None, op()),
            }
            .unwrap();
        }
        RecordedRun { history: recorder.finish(), ..RecordedRun::default() }
    }

    #[test]
    fn a_key_is_out_only_while_its_node_or_its_client_has_other_successes() {
        let outages = |failing_node: &str, failing_client: u64| {
            let mut recorder = Recorder::default();
            for tick in 0..100 {
                let refused = Outcome::Failed("no".to_owned());
                for (key, node, outcome) in
                    [("a", "n1", Outcome::Ok(Reply::Done)), ("b", failing_node, refused)]
                {
                    let (time, process) =
                        (tick * 100 * MS, ProcessId(if key == "b" { failing_client } else { 0 }));
                    let write = Op::Write { key: Key::new(key), value: Value::Int(tick as i64) };
                    recorder.invoke(time, process, Some(node), write).unwrap();
                    recorder.complete(time, process, Some(node), outcome).unwrap();
                }
            }
            let recorded = RecordedRun { history: recorder.finish(), ..RecordedRun::default() };
            let outages = outages_of_keys(&recorded, ProgressKind::Writes, 0..10_000 * MS);
            outages.iter().map(|(key, stretch)| (key.to_string(), stretch.length() / MS)).collect::<Vec<_>>()
        };
        assert_eq!(outages("n1", 1), [("b".to_owned(), 10_000)]);
        assert_eq!(outages("n2", 0), [("b".to_owned(), 10_000)]);
        assert_eq!(outages("n2", 1), []);
    }

    fn claim(of: ProgressKind, bound_ms: u64) -> Liveness {
        Liveness { of, bound_ns: bound_ms * MS, part: RunSection::default() }
    }

    /// `+` holds, `-` violated, `?` inconclusive: live, then stalls.
    fn both(recorded: &RecordedRun, of: ProgressKind, bound_ms: u64) -> String {
        let mark = |judged: Result<JudgedClaim, String>| match judged.map(|judged| judged.verdict) {
            Ok(Verdict::Holds(_)) => '+',
            Ok(Verdict::Violated(_)) => '-',
            Ok(Verdict::Inconclusive(_)) | Err(_) => '?',
        };
        let claim = claim(of, bound_ms);
        [mark(live(&claim, WINDOW, recorded)), mark(stalls(&claim, WINDOW, recorded))].iter().collect()
    }

    #[test]
    fn a_freeze_of_the_clients_neither_proves_nor_hides_an_outage() {
        let verdicts = |calls: &[(u64, u64, char)], frozen_ms: Range<u64>| {
            let mut record = rundir::RunRecord::empty();
            record.freezes.push(frozen_ms.start * MS..frozen_ms.end * MS);
            both(&RecordedRun { record: Some(record), ..writes(calls) }, ProgressKind::Writes, 2000)
        };
        let slow = [(1100, 4500, '+')];
        assert_eq!(verdicts(&slow, 1200..4400), "??");
        assert_eq!(verdicts(&slow, 1200..2300), "-+", "the rest of the outage exceeds the bound");
        assert_eq!(verdicts(&slow, 2500..3100), "??", "these may be two short outages");
        let quick = [(1100, 1110, '+'), (4500, 4510, '+')];
        assert_eq!(verdicts(&quick, 1200..4400), "??");
        assert_eq!(verdicts(&quick, 4600..9000), "+-", "most of the freeze is outside the window");
        let split = [(1100, 2400, '-'), (3100, 4400, '-'), (4500, 4510, '+')];
        assert_eq!(verdicts(&split, 2450..3050), "??", "the outage may have gone on during the freeze");
    }

    #[test]
    fn the_longest_outage_spans_retries_and_ends_with_its_span() {
        let run = writes(&[
            (100, 110, '+'),
            (200, 700, '?'),
            (900, 910, '-'),
            (1500, 1600, '+'),
            (1700, 1710, '+'),
        ]);
        let longest = |of, span| run.outages(of, span).and_then(|all| longest(&all)).map(Stretch::length);
        assert_eq!(longest(ProgressKind::Writes, 0..2000 * MS), Some(1400 * MS));
        assert_eq!(longest(ProgressKind::Writes, 0..600 * MS), Some(400 * MS));
        assert_eq!(longest(ProgressKind::Writes, 1650 * MS..2000 * MS), Some(10 * MS));
        assert_eq!(longest(ProgressKind::Reads, 0..2000 * MS), None);
    }

    #[test]
    fn a_write_that_waits_is_an_outage_and_silence_is_none() {
        let served = writes(&[(1100, 1110, '+'), (2000, 2020, '+'), (4900, 4910, '+')]);
        assert_eq!(both(&served, ProgressKind::Writes, 1000), "+-");
        let waits = writes(&[(1100, 1110, '+'), (2000, 4000, '+')]);
        assert_eq!(both(&waits, ProgressKind::Writes, 1000), "-+");
        assert_eq!(both(&waits, ProgressKind::Writes, 2500), "+-");
        assert_eq!(both(&waits, ProgressKind::Reads, 1000), "??");
    }

    #[test]
    fn attempts_that_are_given_up_go_on_in_the_next_one() {
        let tried = writes(&[(1100, 1600, '?'), (1700, 2200, '-'), (2300, 2800, '?')]);
        assert_eq!(both(&tried, ProgressKind::Writes, 1500), "-+");
        // Two attempts with a second between them: nobody knows what came in between.
        let apart = writes(&[(1100, 1200, '?'), (2300, 2400, '?'), (3500, 3510, '-')]);
        assert_eq!(both(&apart, ProgressKind::Writes, 1500), "??");
    }

    #[test]
    fn what_was_asked_before_the_window_counts_from_its_begin() {
        let before = writes(&[(500, 3000, '+'), (3100, 3110, '+')]);
        assert_eq!(both(&before, ProgressKind::Writes, 1900), "-+");
        assert_eq!(both(&before, ProgressKind::Writes, 2100), "+-");
        // An answer after the window does not help within it.
        let after = writes(&[(1500, 6000, '+')]);
        assert_eq!(both(&after, ProgressKind::Writes, 3000), "-+");
    }

    #[test]
    fn too_short_a_time_decides_nothing() {
        let short = writes(&[(1100, 1200, '?')]);
        assert_eq!(both(&short, ProgressKind::Writes, 2000), "??");
        assert_eq!(both(&RecordedRun::default(), ProgressKind::Writes, 2000), "??");
    }

    #[test]
    fn elections_are_read_from_the_traces() {
        let traced = |lines: &[&str]| {
            let mut builder = TraceBuilder::new(0);
            builder.read("n1", lines).unwrap();
            RecordedRun { trace: builder.finish(), ..RecordedRun::default() }
        };
        let boot = r#"{"t":1,"n":"n1","term":0,"ev":"boot","boot":1}"#;
        let early = r#"{"t":900000000,"n":"n1","term":1,"ev":"role","role":"leader"}"#;
        let late = r#"{"t":3000000000,"n":"n1","term":2,"ev":"role","role":"leader"}"#;
        assert_eq!(both(&traced(&[boot, early]), ProgressKind::Elections, 1000), "-+");
        assert_eq!(both(&traced(&[boot, early, late]), ProgressKind::Elections, 1000), "-+");
        assert_eq!(both(&traced(&[boot, early, late]), ProgressKind::Elections, 2500), "+-");
        assert_eq!(both(&traced(&[boot]), ProgressKind::Elections, 9000), "??");
        assert_eq!(both(&RecordedRun::default(), ProgressKind::Elections, 1000), "??");
        let damaged = RecordedRun { trace_damage: Some("cut".to_owned()), ..traced(&[boot, early]) };
        assert_eq!(both(&damaged, ProgressKind::Elections, 1000), "??");
    }
}
