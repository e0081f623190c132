//! The results of hunts as parts of an overview: one for each store, merged as `hunt --merge` does it.

use std::collections::BTreeMap;
use std::path::Path;

use basics::exit::Exit;
use checker::verdict::counted;
use hunt::finding::Finding;
use hunt::memory::PointMemory;
use hunt::results::{self, Stored};
use hunt::summary::Summary;
use report::html::overview::{Group, Part, Reach, Run};

use super::folder::StoredRun;

/// Takes the runs of the findings out of `runs`.
pub(super) fn parts(folder: &Path, hunts: Vec<Stored>, runs: &mut Vec<StoredRun>) -> Vec<Part> {
    let mut subjects: BTreeMap<String, Vec<Stored>> = BTreeMap::new();
    for hunt in hunts {
        subjects.entry(hunt.summary.subject.clone()).or_default().push(hunt);
    }
    // The folder may have moved. The name of a run has its time and its seed.
    let mut take = |finding: &Finding| {
        let name = Path::new(&finding.directory).file_name();
        Some(runs.remove(runs.iter().position(|run| run.directory.file_name() == name)?).link(folder))
    };
    subjects.values().map(|results| part(results, &mut take)).collect()
}

fn part(results: &[Stored], take: &mut dyn FnMut(&Finding) -> Option<Run>) -> Part {
    // A merge only refuses results of different stores. One part alone is a whole hunt to its reader.
    let summary = match results {
        [only] => only.summary.clone(),
        _ => results::merge(results).unwrap_or_default(),
    };
    let mut groups: Vec<Group> = findings(&summary).map(|finding| group(finding, take(finding))).collect();
    // A merge keeps one example of each group. The examples of the other parts are linked beside it.
    for finding in results.iter().flat_map(|one| findings(&one.summary)) {
        let is_its = |group: &&mut Group| finding.cause.as_ref().is_some_and(|cause| cause.id == group.name);
        if let Some(group) = groups.iter_mut().find(is_its) {
            group.runs.extend(take(finding));
        }
    }
    let verdict = summary.verdict();
    let headline = verdict.split_once("  ").map_or(verdict.as_str(), |(_, sentence)| sentence);
    Part {
        title: format!("Hunt of {}", summary.subject),
        result: Some((summary.exit(), headline.to_owned())),
        facts: facts(&summary),
        groups,
        suites: Vec::new(),
        reach: reach(&summary),
        notes: notes(&summary),
    }
}

/// Those that fail the hunt, the worst first, and then the accepted ones.
fn findings(summary: &Summary) -> impl Iterator<Item = &Finding> {
    let mut failing: Vec<&Finding> = summary.findings.iter().collect();
    failing.sort_by_key(|finding| finding.cause.as_ref().map(|cause| cause.weight));
    failing.into_iter().chain(summary.kept_going.iter().flat_map(|part| &part.accepted))
}

fn group(finding: &Finding, run: Option<Run>) -> Group {
    let (cause, first) = (finding.cause.as_ref(), finding.violated.first());
    let is_quoted = |symptom: &String| finding.violated.iter().all(|(check, _)| check != symptom);
    let sentences = [
        first.map(|(check, sentence)| format!("{check}: {sentence}")),
        cause
            .filter(|cause| cause.is_telling && is_quoted(&cause.symptom))
            .map(|cause| format!("The store said: {}", cause.symptom)),
        cause.map(|cause| {
            format!("{} The first one was found after {:.0} s.", cause.sentence(), cause.first_after_seconds)
        }),
        finding.reason.as_ref().map(|reason| format!("Accepted: {reason}")),
    ];
    Group {
        weight: cause.map_or("A violation", |cause| cause.weight.text()),
        is_accepted: finding.reason.is_some(),
        name: cause.map(|cause| &cause.id).or(first.map(|(check, _)| check)).cloned().unwrap_or_default(),
        count: cause.map_or(1, |cause| cause.count),
        sentences: sentences.into_iter().flatten().collect(),
        runs: Vec::from_iter(run),
    }
}

fn facts(summary: &Summary) -> Vec<(&'static str, String)> {
    let mut facts = vec![
        ("searched for", format!("{:.0} s", summary.seconds)),
        ("episodes", summary.episodes.to_string()),
        ("calls", summary.calls.to_string()),
        ("faults", sum(&summary.faults).to_string()),
    ];
    if let Some(exercised) = &summary.exercised {
        facts.extend(exercised.leader_changes.map(|count| ("leader changes", count.to_string())));
        facts.push(("restarts", exercised.restarts.to_string()));
    }
    facts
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
    let skipped = |fault: &str, _| {
        let skipped = summary.exercised.as_ref()?.skipped.get(fault)?;
        Some(format!("{} skipped: {}", skipped.count, skipped.why))
    };
    let absence = |name: &str, count| {
        Some(events::moment::Moment::named(name).filter(|_| count == 0)?.absence().to_owned())
    };
    let point = |(name, point): (&String, &PointMemory)| {
        (
            name.clone(),
            sum(&point.struck),
            format!("the nodes came to it {}", counted(sum(&point.passes), "times")),
        )
    };
    vec![
        Reach::points(summary.memory.known_points().map(point).collect()),
        Reach::faults(things(&summary.faults, &skipped)),
        Reach {
            title: "Moments",
            verb: "reached",
            unit: "episodes",
            things: things(&summary.reached, &absence),
        },
        Reach::assertions("episodes", things(&summary.assertions, &|_, _| None)),
    ]
}

fn notes(summary: &Summary) -> Vec<String> {
    let mut notes = if summary.exit() == Exit::Vacuous { summary.starvation() } else { Vec::new() };
    notes.extend(summary.missing.iter().map(|part| format!("The part {part} has no result.")));
    notes.extend(
        summary
            .undecided
            .iter()
            .map(|(why, count)| format!("{} without a verdict: {why}", counted(*count, "episodes"))),
    );
    notes.extend(
        summary
            .logged
            .iter()
            .map(|(line, count)| format!("In the logs of {}: {line}", counted(*count, "episodes"))),
    );
    notes.extend(summary.remarks.iter().cloned());
    notes
}
