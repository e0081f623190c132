//! Joins the results of hunts: the parts of one hunt, and the earlier hunts in their folders.
//!
//! Invariant: a merge passes only if every part has run on one build, and has passed by itself. It counts no episode twice, and drops
//! no finding that the record has not closed.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use suite::Language;
use util::exit::Exit;
use util::shell;

use super::finding::Finding;
use super::lifecycle::record::Record;
use super::results::StoredResult;
use super::same_cause;
use super::summary::{FORMAT, Problem, Summary};

impl StoredResult {
    /// Whether one of its findings is gone or accepted since.
    pub fn is_closed(&self, finding: &Finding, record: &Record) -> bool {
        record.is_closed(&self.summary.subject, &finding.id(), self.summary.fingerprint.as_deref())
    }

    /// The findings of this result that are not closed. Merged findings are split into their members.
    fn open_findings(&self, record: &Record) -> Vec<Finding> {
        let mut findings = same_cause::split(self.summary.findings.clone());
        findings.retain(|finding| !self.is_closed(finding, record));
        findings
    }

    /// Whether it had findings, and all of them are closed. Its verdict was about an older store then, and no longer counts.
    pub fn is_resolved(&self, record: &Record) -> bool {
        !self.summary.findings.is_empty() && self.open_findings(record).is_empty()
    }

    /// The result as it stands today: without its closed findings, and with the newest states.
    pub fn today(&self, record: &Record) -> Summary {
        let earlier = record.reviews(Some(&self.summary.subject));
        let mut summary = Summary { findings: self.open_findings(record), earlier, ..self.summary.clone() };
        summary.merge_findings();
        summary
    }

    /// A note that an earlier finding still counts, with the command that removes it.
    pub fn reminder(&self, record: &Record) -> Option<String> {
        if !self.is_earlier() || self.open_findings(record).is_empty() {
            return None;
        }
        Some(format!(
            "an earlier hunt of {} found a violation, and `hunt --merge` and `summary` still report it. They stop when its suite \
             passes on a changed store. To forget it now, remove that result:\n  rm {}",
            self.summary.subject,
            shell::path(&self.file)
        ))
    }

    /// Identifies the episodes of a result: each of its parts, with the first seed.
    fn seed_ranges(&self) -> impl Iterator<Item = ((u64, u64), Option<u64>)> {
        self.summary.parts.iter().map(|part| (*part, self.summary.seed))
    }
}

/// Joins results. `Err` names each one that is about another subject.
pub fn merge(results: &[StoredResult], record: &Record) -> Result<Summary, Vec<String>> {
    let Some(newest) = results
        .iter()
        .max_by_key(|result| (!result.is_earlier(), result.summary.fingerprint.is_some(), result.time))
    else {
        return Ok(Summary { format: FORMAT, ..Summary::default() });
    };
    let subject = &newest.summary.subject;
    let parts: Vec<&StoredResult> = results.iter().filter(|result| !result.is_earlier()).collect();
    let mut foreign = Vec::new();
    for part in &parts {
        let (file, other) = (part.file.display(), &part.summary.subject);
        if other != subject {
            foreign.push(format!("{file}: it is about {other}, and the others are about {subject}"));
        }
    }
    if !foreign.is_empty() {
        return Err(foreign);
    }
    let mut all =
        Summary { format: FORMAT, subject: subject.clone(), seed: newest.summary.seed, ..Summary::default() };
    for (result, left_out) in results.iter().zip(left_out(results, newest, record)) {
        let findings = result.open_findings(record);
        match left_out {
            // The later hunt went on where this one was interrupted.
            None if result.is_earlier() => {
                let unfinished = result.summary.unfinished && parts.is_empty();
                all.add(Summary { interrupted: false, unfinished, findings, ..result.summary.clone() });
            }
            None => all.add(Summary { findings, ..result.summary.clone() }),
            Some(why) => {
                all.add_findings(findings);
                all.remarks.push(format!("the episodes of {} are not counted: {why}", result.file.display()));
            }
        }
        if let Some(reminder) = result.reminder(record) {
            all.remarks.push(reminder);
        }
    }
    all.earlier = record.reviews(Some(subject));
    all.deduplicate();
    // A hunt on a full disk retires the result before it, and cannot write its own.
    let begun = if parts.is_empty() { results.iter().collect() } else { parts.clone() };
    let count = begun.iter().flat_map(|result| &result.summary.parts).map(|(_, count)| *count).max();
    all.missing = missing_parts(&parts, count.unwrap_or(0));
    all.problems.extend(parts.into_iter().filter_map(|result| problem(result, newest, results.len())));
    Ok(all)
}

/// The parts without a result: "2/5".
fn missing_parts(parts: &[&StoredResult], count: u64) -> Vec<String> {
    /// A stored result may name any number of parts, but no hunt has more than this.
    const PARTS_MAX: u64 = 1000;
    let is_missing =
        |index: &u64| parts.iter().all(|result| !result.summary.parts.contains(&(*index, count)));
    (1..=count.min(PARTS_MAX)).filter(is_missing).map(|index| format!("{index}/{count}")).collect()
}

/// Why `part` keeps a merge from passing. `results` is the number of merged results. The part's own verdict
/// is not repeated here if the part has a finding, or is the only result.
fn problem(part: &StoredResult, newest: &StoredResult, results: usize) -> Option<Problem> {
    let file = part.file.display();
    if part.has_other_store(newest) {
        let why = format!(
            "{file} has tested another build of the store than {}. Build the store once, and run all parts on it",
            newest.file.display()
        );
        return Some(Problem { exit: Exit::Usage, why });
    }
    // A merge that was saved may lack parts that the other results have.
    let summary = Summary { missing: Vec::new(), ..part.summary.clone() };
    let exit = summary.exit();
    // Release 0.1.0 recorded no evidence, and let a part pass without it.
    let has_passed = exit == Exit::AsExpected || (exit == Exit::Vacuous && summary.exercised.is_none());
    if has_passed || exit == Exit::Differs || results == 1 {
        return None;
    }
    let mut sentences = vec![format!("{file}: {}.", summary.verdict(Language::En).1)];
    if exit == Exit::Vacuous {
        sentences.extend(summary.shortfall_lines(Language::En));
    }
    Some(Problem { exit, why: sentences.join(" ") })
}

/// For each result, why its episodes do not count. Of two with the same episodes, the newer or else the longer one counts.
fn left_out(results: &[StoredResult], newest: &StoredResult, record: &Record) -> Vec<Option<String>> {
    let mut order: Vec<(usize, &StoredResult)> = results.iter().enumerate().collect();
    order.sort_by_key(|(_, result)| {
        (
            result.is_earlier(),
            result.summary.unfinished,
            Reverse((result.summary.parts.len(), result.summary.episodes)),
        )
    });
    let mut reasons = vec![None; results.len()];
    let mut counted = BTreeSet::new();
    for (at, result) in order {
        let is_outdated = result.is_earlier() && !newest.is_earlier();
        reasons[at] = if result.summary.subject != newest.summary.subject {
            Some(format!("that earlier hunt was about {}", result.summary.subject))
        } else if result.is_resolved(record) {
            Some("the findings of that hunt have been fixed or accepted since".to_owned())
        } else if is_outdated && matches!(result.summary.exit(), Exit::Inconclusive | Exit::Vacuous) {
            Some("that earlier hunt came to no verdict".to_owned())
        } else if is_outdated && result.summary.findings.is_empty() && result.has_other_store(newest) {
            Some("that earlier hunt tested another build".to_owned())
        } else if result.seed_ranges().next().is_some()
            && result.seed_ranges().all(|range| counted.contains(&range))
        {
            Some("another result has the same part".to_owned())
        } else {
            counted.extend(result.seed_ranges());
            None
        };
    }
    reasons
}
