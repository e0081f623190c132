//! Converts the results of hunts and gates, and the kept suites, that older releases wrote. Only the readers of those files call this.
//!
//! Invariant: the phrases here are those that the older releases wrote, so they never follow a change of wording. A conversion fills
//! only what its file lacks. The ids of older releases are no format, and `old_ids` has them.

pub(crate) mod observations;
pub(crate) mod phrases;

use checker::properties::names::LEASE_EXPIRY;
use checker::verdict::LeaseViolation;

use crate::finding::Finding;
use crate::summary::Summary;

/// Gives the result of a hunt the facts that it has only in English sentences.
pub(crate) fn convert(summary: &mut Summary) {
    let accepted = summary.kept_going.iter_mut().flat_map(|part| &mut part.accepted);
    summary.findings.iter_mut().chain(accepted).for_each(convert_finding);
    if let Some(totals) = &mut summary.exercised
        && totals.unreached_data.is_none()
    {
        totals.unreached_data = totals.vacuous.keys().find_map(|why| unreached_data(why)).map(str::to_owned);
    }
}

fn convert_finding(finding: &mut Finding) {
    let proof = finding.violated.iter().find(|(check, _)| check == LEASE_EXPIRY);
    finding.lease = finding.lease.or_else(|| lease_violation(&proof?.1));
    if let Some(cause) = &mut finding.cause {
        for (class, phrase) in &cause.fault_classes {
            let in_chinese = || phrases::faults_in_chinese(phrase);
            cause.fault_classes_in_chinese.entry(class.clone()).or_insert_with(in_chinese);
        }
    }
    finding.also.iter_mut().for_each(convert_finding);
}

/// The promise that a summary of `lease-expiry` is about.
fn lease_violation(summary: &str) -> Option<LeaseViolation> {
    const WORDS: [(&str, LeaseViolation); 3] = [
        ("expired early:", LeaseViolation::ExpiredEarly),
        ("did not expire:", LeaseViolation::DidNotExpire),
        ("came back after it had expired:", LeaseViolation::CameBack),
    ];
    WORDS.into_iter().find(|(words, _)| summary.contains(words)).map(|(_, violation)| violation)
}

/// What a hunt says about data that its disk faults did not reach, if that is the reason why one of its episodes was vacuous.
fn unreached_data(reason: &str) -> Option<&str> {
    let is_about_data =
        reason.contains("keeps data outside `{data}`") || reason.contains("but changed no data in `{data}`");
    is_about_data.then(|| reason.split_once(": ").map_or(reason, |(_, data)| data))
}

/// The name of the check, if a line in the header of a kept suite has the sentence of its violation. Other lines have that form too.
pub(crate) fn violated_check(line: &str) -> Option<String> {
    let (name, _) = line.split_once(": ")?;
    let is_check =
        [judge::AUDIT, judge::RECOVERS, judge::NODES_STAY_UP, "never", "assertions"].contains(&name);
    (is_check || checker::properties::find(name).is_some()).then(|| name.to_owned())
}

#[cfg(test)]
mod tests {
    use episodes::exercised::ExercisedTotals;
    use suite::Language;

    use super::*;
    use crate::keep_going_tests::finding;

    #[test]
    fn a_finding_gets_the_facts_of_its_sentences() {
        for (proof, title) in [
            ("lease-1 expired early: a read found no key", "A lease expired too early"),
            ("lease-1 did not expire: its TTL is 2 s", "A lease did not expire"),
            ("lease-1 came back after it had expired: a read", "An expired lease came back"),
        ] {
            let mut lease = finding(LEASE_EXPIRY, &["kill"], "lease");
            lease.violated = vec![(LEASE_EXPIRY.to_owned(), proof.to_owned())];
            let cause = lease.cause.as_mut().unwrap();
            cause.is_distinctive = false;
            cause.fault_classes.insert("kill".to_owned(), "a kill on all nodes at once".to_owned());
            convert_finding(&mut lease);
            assert_eq!(lease.title(), format!("{title} after a kill"));
            lease.lease = Some(LeaseViolation::DidNotExpire);
            convert_finding(&mut lease);
            assert_eq!(lease.title(), "A lease did not expire after a kill");
            assert!(lease.cause.unwrap().sentence(Language::Zh).contains("进程被杀，同时发生在所有节点上"));
        }
    }

    #[test]
    fn only_a_reason_about_data_is_taken_for_unreached_data() {
        let data = "n1 keeps data outside `{data}`, in /var/kv. Move it";
        for (why, expected) in [(data, Some(data)), ("no node ever said that it leads", None)] {
            let vacuous = [(format!("too little happened: {why}"), 1)].into();
            let exercised = Some(ExercisedTotals { vacuous, ..ExercisedTotals::default() });
            let mut summary = Summary { exercised, ..Summary::default() };
            convert(&mut summary);
            assert_eq!(summary.exercised.unwrap().unreached_data.as_deref(), expected);
        }
    }
}
