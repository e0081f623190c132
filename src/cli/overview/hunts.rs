//! The results of hunts as parts of an overview: one for each store, merged as `hunt --merge` does it.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use checker::verdict::counted;
use episodes::coverage::PointCoverage;
use episodes::overlaps::ledger::Ledger;
use episodes::scope::Topic;
use episodes::situations::{PairCounts, Situation};
use hunt::finding::Finding;
use hunt::lifecycle::record::Record;
use hunt::lifecycle::{FindingState, Review};
use hunt::results::StoredResult;
use hunt::summary::Summary;
use report::html::Tone;
use report::html::overview::{self, Grid, Part, Reach, Run, State};
use suite::Language;
use util::exit::Exit;

use super::folder::StoredRun;
use super::gaps;

const OUTDATED: &str = "This hunt has tested an older store, and its findings no longer fail. Hunt again to search the new store.";

/// Takes the runs of the findings out of `runs`.
pub(super) fn parts(
    folder: &Path,
    hunts: Vec<StoredResult>,
    record: &Record,
    runs: &mut Vec<StoredRun>,
) -> Vec<Part> {
    let mut subjects: BTreeMap<String, Vec<StoredResult>> = BTreeMap::new();
    for hunt in hunts {
        subjects.entry(hunt.summary.subject.clone()).or_default().push(hunt);
    }
    let mut taken = BTreeSet::new();
    let mut take = |finding: &Finding| {
        let run = runs.iter().find(|run| is_run_of(finding, run))?;
        taken.insert(run.directory.clone());
        Some(run.link(folder))
    };
    let parts = subjects.values().map(|results| part(results, record, &mut take)).collect();
    runs.retain(|run| !taken.contains(&run.directory));
    parts
}

/// Whether `run` is the example of `finding`. The folder may have moved, so only the directory names are
/// compared, which contain the time and the seed.
pub(super) fn is_run_of(finding: &Finding, run: &StoredRun) -> bool {
    run.directory.file_name() == Path::new(&finding.directory).file_name()
}

/// Whether a run shows an accepted finding and no other. One run may show two findings.
pub(in crate::cli) fn is_accepted(run: &StoredRun, hunts: &[StoredResult]) -> bool {
    let mut accepted = hunts.iter().flat_map(|hunt| hunt.summary.accepted());
    let mut failing = hunts.iter().flat_map(|hunt| &hunt.summary.findings).flat_map(Finding::members);
    accepted.any(|finding| is_run_of(finding, run)) && !failing.any(|finding| is_run_of(finding, run))
}

fn part(results: &[StoredResult], record: &Record, take: &mut dyn FnMut(&Finding) -> Option<Run>) -> Part {
    // A merge only refuses results of different stores. One part alone is a whole hunt to its reader.
    let summary = match results {
        [only] if !only.is_earlier() => only.today(record),
        _ => hunt::merge::merge(results, record).unwrap_or_default(),
    };
    let mut listed: Vec<overview::Finding> =
        findings(&summary).map(|finding| entry(finding, &summary)).collect();
    let mut earlier: Vec<overview::Finding> = summary.not_found_again().iter().map(entry_of_review).collect();
    for (entry, finding) in listed.iter_mut().zip(findings(&summary)) {
        finding.members().filter_map(&mut *take).for_each(|run| add_run(entry, run));
    }
    // A merge keeps one example of each finding. The examples of the other parts and of earlier hunts are linked beside it.
    for result in results {
        for finding in findings(&result.summary).flat_map(Finding::members) {
            let Some(run) = take(finding) else { continue };
            let has_it = |listed: &Finding| listed.members().any(|member| member.id() == finding.id());
            let entry = match findings(&summary).position(has_it) {
                Some(at) if !result.is_closed(finding, record) => listed.get_mut(at),
                _ => earlier.iter_mut().find(|entry| entry.id == Some(finding.id())),
            };
            if let Some(entry) = entry {
                add_run(entry, run);
            }
        }
    }
    // The verdict of such a hunt was about an older store. The runs that have closed its findings give today's.
    let is_outdated = summary.findings.is_empty()
        && results.iter().any(|result| !result.is_earlier() && result.is_resolved(record));
    let (_, headline) = summary.verdict(Language::En);
    Part {
        title: format!("Hunt of {}", summary.subject),
        result: (!is_outdated).then_some((summary.exit(), headline)),
        facts: facts(&summary),
        findings: listed,
        earlier,
        suites: Vec::new(),
        tested: tested(&summary),
        not_tested: gaps::tables(&summary),
        grids: overlaps(&summary.coverage.overlaps)
            .into_iter()
            .chain(pairs(&summary.coverage.situations))
            .collect(),
        reach: reach(&summary),
        functions: functions(&summary),
        times: summary.time_by_strategy(),
        lists: if is_outdated { Vec::new() } else { lists(&summary) },
        notes: if is_outdated { vec![OUTDATED.to_owned()] } else { notes(&summary) },
    }
}

/// The findings of a hunt: those that make it fail, the worst first, and then the accepted ones.
fn findings(summary: &Summary) -> impl Iterator<Item = &Finding> {
    let mut failing: Vec<&Finding> = summary.findings.iter().collect();
    failing.sort_by_key(|finding| {
        (finding.cause.as_ref().map(|cause| cause.severity), !finding.has_lost_data())
    });
    failing.into_iter().chain(summary.accepted())
}

fn add_run(entry: &mut overview::Finding, run: Run) {
    if entry.runs.iter().all(|known| known.link != run.link) {
        entry.runs.push(run);
    }
}

fn entry(finding: &Finding, summary: &Summary) -> overview::Finding {
    let (cause, first) = (finding.cause.as_ref(), finding.violated.first());
    let sentences = [
        first.map(|(check, sentence)| format!("{check}: {sentence}")),
        cause.and_then(|cause| cause.quoted_message(Language::En)),
        cause.map(|cause| {
            format!(
                "{} It was first found after {:.0} s.",
                cause.sentence(Language::En),
                cause.first_after_seconds
            )
        }),
        summary
            .review_of(finding)
            .map(|review| review.sentence(Language::En))
            .or_else(|| finding.rate_sentence(Language::En)),
        finding.reason.as_ref().map(|reason| format!("Accepted: {reason}")),
    ];
    let also = finding
        .also
        .iter()
        .map(|duplicate| format!("It was also found as `{}`: {}.", duplicate.id(), duplicate.title()));
    overview::Finding {
        severity: cause.map_or("A violation", |cause| cause.severity.text()),
        title: finding.title(),
        id: Some(finding.id()),
        state: Some(state(summary.state_of(finding))),
        count: finding.count(),
        sentences: sentences.into_iter().flatten().chain(also).collect(),
        runs: Vec::new(),
    }
}

pub(super) fn entry_of_review(review: &Review) -> overview::Finding {
    overview::Finding {
        title: review.title.clone().unwrap_or_else(|| "A finding of an earlier hunt".to_owned()),
        id: Some(review.id.clone()),
        state: Some(state(review.state())),
        sentences: vec![review.sentence(Language::En)],
        ..overview::Finding::default()
    }
}

fn state(state: FindingState) -> State {
    let tone = match state {
        FindingState::New | FindingState::StillFailing | FindingState::BackAgain => Tone::Bad,
        FindingState::NotReproduced => Tone::Unclear,
        FindingState::Accepted => Tone::Expected,
        FindingState::Fixed => Tone::Good,
    };
    State { words: state.words(), tone }
}

fn facts(summary: &Summary) -> Vec<(&'static str, String)> {
    // The scope counts each episode that has tested something once, under the size of its cluster.
    let of_scope = summary.scope.tested().remove(&Topic::Clusters).unwrap_or_default();
    let episodes = match of_scope.iter().fold(0, |sum: u64, (_, count)| sum.saturating_add(*count)) {
        tested if tested < summary.episodes && !summary.scope.is_empty() => {
            format!("{}, of which {tested} tested the store", summary.episodes)
        }
        _ => summary.episodes.to_string(),
    };
    let mut facts = vec![
        ("searched for", format!("{:.0} s", summary.seconds)),
        ("episodes", episodes),
        ("answered calls", summary.calls.to_string()),
        ("injected faults", sum(&summary.faults).to_string()),
    ];
    if let Some(exercised) = &summary.exercised {
        facts.extend(exercised.leader_changes.map(|count| ("leader changes", count.to_string())));
        facts.push(("restarts", exercised.restarts.to_string()));
    }
    facts
}

/// The page counts each fault in one place, so that the table of their kinds adds up to the total at its top.
fn tested(summary: &Summary) -> Vec<String> {
    let lines = summary.tested(Language::En).into_iter();
    let mut lines = Vec::from_iter(lines.filter(|(topic, _)| *topic != Topic::Faults).map(|(_, line)| line));
    let mut further = summary.scope.tested().remove(&Topic::Faults).unwrap_or_default();
    further.retain(|(name, _)| summary.faults.get(*name).is_none_or(|count| *count == 0));
    if !further.is_empty() {
        let names = Vec::from_iter(further.iter().map(|(name, count)| format!("{name} ({count})")));
        lines.push(format!(
            "faults that came only in reruns, or count as another kind below: {}",
            names.join(", ")
        ));
    }
    lines
}

fn sum(counts: &BTreeMap<String, u64>) -> u64 {
    counts.values().fold(0, |sum, count| sum.saturating_add(*count))
}

fn reach(summary: &Summary) -> Vec<Reach> {
    let things = |counts: &BTreeMap<String, u64>, remark: &dyn Fn(&str, u64) -> Option<String>| {
        counts
            .iter()
            .map(|(name, count)| (name.clone(), *count, remark(name, *count).unwrap_or_default()))
            .collect()
    };
    let mut faults = summary.faults.clone();
    for fault in summary.left_out.keys() {
        faults.entry(fault.clone()).or_default();
    }
    let gaps = summary.scope.gaps();
    let skipped = |fault: &str, count| {
        if count > 0 && gaps.iter().any(|gap| gap.items.contains(&(Topic::Faults, fault))) {
            return Some("not tested: it had no effect, or its episodes had no verdict".to_owned());
        }
        if let (0, Some(why)) = (count, summary.left_out.get(fault)) {
            return Some(format!("left out: {why}"));
        }
        let skipped = summary.exercised.as_ref()?.skipped.get(fault)?;
        Some(format!("{} skipped: {}", skipped.count, skipped.why))
    };
    let absence = |name: &str, count| {
        if count != 0 {
            return None;
        }
        Some(summary.absence_of(events::moment::Moment::named(name)?, Language::En))
    };
    let point = |(name, point): (&String, &PointCoverage)| {
        (
            name.clone(),
            sum(&point.hits),
            format!("the nodes came to it {}", counted(sum(&point.passes), "times")),
        )
    };
    vec![
        Reach::points(summary.coverage.known_points().map(point).collect()),
        Reach::faults(things(&faults, &skipped)),
        Reach {
            title: "Moments",
            verb: "reached",
            unit: "episodes",
            things: things(&summary.reached, &absence),
        },
        Reach::assertions("episodes", things(&summary.assertions, &|_, _| None)),
    ]
}

fn functions(summary: &Summary) -> Vec<overview::FunctionGroup> {
    let group = |(name, group): (&String, &rundir::functions::FunctionGroup)| overview::FunctionGroup {
        name: name.clone(),
        reached: group.reached.len(),
        unreached: group.unreached.iter().cloned().collect(),
    };
    summary.functions.groups().map(group).collect()
}

fn overlaps(ledger: &Ledger) -> Option<Grid> {
    let (columns, (done, all)) = (ledger.columns(), ledger.share());
    let row = |row: &String| {
        let cell = |column: &&str| {
            ledger.tries(row, column).filter(|tries| !tries.is_dropped()).map(|tries| tries.done)
        };
        (row.clone(), columns.iter().map(cell).collect())
    };
    let unseen = match ledger.unseen().join(", ").as_str() {
        "" => String::new(),
        names => format!(" These activities were never seen to change a file: {names}."),
    };
    (all > 0).then(|| Grid {
        title: "Overlaps",
        caption: format!(
            "{done} of {all} overlaps were tried. A number says how often a file operation of that activity was held while the event \
             of the column happened. Under `crash-at`, the node crashed there instead.{unseen}"
        ),
        corner: "held",
        columns: columns.iter().map(|column| (*column).to_owned()).collect(),
        rows: ledger.cells.keys().map(row).collect(),
    })
}

fn pairs(counts: &PairCounts) -> Option<Grid> {
    let faults = counts.faults();
    let row = |situation: Situation| {
        let cells = faults.iter().map(|fault| counts.get(situation, fault)).collect();
        (situation.description().phrase.to_owned(), cells)
    };
    let (reached, all) = counts.share();
    (all > 0).then(|| Grid {
        title: "Situations and faults",
        caption: format!(
            "{reached} of {all} pairs were reached. A number says how often the fault hit a node in that situation. \
             One fault can count in several rows."
        ),
        corner: "a node that",
        columns: faults.iter().map(|fault| (*fault).to_owned()).collect(),
        rows: counts.situations().into_iter().map(row).collect(),
    })
}

fn lists(summary: &Summary) -> Vec<(&'static str, Vec<String>)> {
    let of_episodes =
        |count: u64, line: &dyn std::fmt::Display| format!("{}: {line}", counted(count, "episodes"));
    let shortfalls =
        if summary.exit() == Exit::Vacuous { summary.shortfall_lines(Language::En) } else { Vec::new() };
    vec![
        ("Too little was tested", shortfalls),
        ("Parts without a result", summary.missing.clone()),
        (
            "Episodes without a verdict",
            summary.undecided.iter().map(|(why, count)| of_episodes(*count, why)).collect(),
        ),
        (
            "Suspicious log lines",
            summary.logged_lines().map(|(count, line)| of_episodes(count, &line)).collect(),
        ),
        ("Exceptions that came after a fault, and violate no check", summary.exception_lines(Language::En)),
        ("Possible leaks", summary.leak_lines(Language::En)),
        ("Work that did not fit into --for", summary.unfinished_work.clone()),
    ]
}

fn notes(summary: &Summary) -> Vec<String> {
    let problems = summary.problems.iter().map(|problem| &problem.why);
    problems.chain(&summary.error).chain(&summary.remarks).cloned().collect()
}
