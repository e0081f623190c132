//! The explanation of every check that a verdict can name, for `list checks` and the reference page.
//!
//! `checks.yaml` has the prose and one anomaly for each check. Whatever the registries know is taken from
//! them: the summary, the settings, and the workloads or events that a check needs.

use checker::params::Setting;
use checker::properties::Applies;
use serde::Deserialize;
use suite::{CheckEntry, EvidenceSource, Registry};
use util::exit::Failure;

pub(super) const RAFT_PAPER: &str = "https://raft.github.io/raft.pdf";

/// The checks that read the same kind of evidence.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct CheckGroup {
    pub(super) title: String,
    /// An introduction in Markdown, for the reference page.
    pub(super) about: String,
    pub(super) checks: Vec<CheckDoc>,
}

/// One check. Its texts are also printed in a terminal, so they contain no Markdown links.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct CheckDoc {
    pub(super) name: String,
    /// The promise in one sentence. The file states it only for a check that no registry has.
    pub(super) summary: String,
    /// The lines of a suite that ask for the check. The file states them only if no registry does.
    pub(super) example: Option<String>,
    pub(super) about: String,
    /// What a run needs for the check. The file's text follows what the registries say.
    pub(super) needs: String,
    /// A sequence of events that violates the check, in two to five lines. Only `list checks NAME` shows it.
    pub(super) anomaly: String,
    /// The figure or section of the Raft paper that states the rule.
    pub(super) paper: Option<String>,
    /// The page of `docs/reference` that has the details.
    pub(super) see: Option<String>,
    #[serde(skip)]
    pub(super) settings: &'static [Setting],
}

pub(super) fn groups(registry: &Registry) -> Result<Vec<CheckGroup>, Failure> {
    let mut groups: Vec<CheckGroup> = serde_yaml::from_str(include_str!("checks.yaml"))
        .map_err(|error| Failure::harness(format!("checks.yaml: {error}")))?;
    for doc in groups.iter_mut().flat_map(|group| &mut group.checks) {
        let Some(check) = registry.check(&doc.name) else { continue };
        doc.summary = check.entry.summary.to_owned();
        doc.example = Some(check.entry.example.to_string());
        doc.settings = check.entry.settings;
        doc.needs = format!("{} {}", needs(check, registry), doc.needs).trim_end().to_owned();
    }
    Ok(groups)
}

fn needs(check: &CheckEntry, registry: &Registry) -> String {
    let name = check.entry.name;
    let (mut workloads, mut on_request) = (Vec::new(), Vec::new());
    for workload in &registry.workloads {
        if workload.checks.contains(&name) {
            workloads.push(workload.entry.name);
        } else if workload.optional_checks.contains(&name) {
            on_request.push(workload.entry.name);
        }
    }
    if workloads.is_empty() {
        workloads.append(&mut on_request);
    }
    let workloads = listed(&workloads, "or");
    let mut text = match check.evidence {
        EvidenceSource::Model => format!("The workload {workloads}."),
        EvidenceSource::FinalReads => format!("The workload {workloads}, and the final reads."),
        EvidenceSource::Trace(events) => format!("A trace with {} events.", listed(&events.names(), "and")),
        EvidenceSource::Reports(keys) => format!("A store file with {keys}."),
        EvidenceSource::Any => "Nothing.".to_owned(),
    };
    if !on_request.is_empty() {
        text += &format!(" If a suite names it, it also judges {}.", listed(&on_request, "and"));
    }
    if Applies::of(name) == Applies::OnlyIfNamed {
        text += " A suite must name it. A hunt adds it if the store traces all events.";
    }
    text
}

/// Names in a sentence: "`a`, `b` or `c`".
fn listed(names: &[&str], conjunction: &str) -> String {
    match names {
        [] => String::new(),
        [only] => format!("`{only}`"),
        [first @ .., last] => format!("`{}` {conjunction} `{last}`", first.join("`, `")),
    }
}

#[cfg(test)]
mod tests {
    use super::groups;

    #[test]
    fn every_check_is_explained_once_with_an_anomaly_that_fits_a_terminal() {
        let registry = suite::registry();
        let docs: Vec<_> = groups(&registry).unwrap().into_iter().flat_map(|group| group.checks).collect();
        let mut checks: Vec<&str> = registry.checks.iter().map(|check| check.entry.name).collect();
        checks.extend([
            judge::RECOVERS,
            judge::NODES_STAY_UP,
            judge::AUDIT,
            judge::COMMAND,
            judge::LOAD,
            judge::INVARIANTS,
        ]);
        // The results of `Claim::name`.
        checks.extend(["live", "stalls", "degrades", "behaviour"]);
        checks.sort_unstable();
        let mut explained: Vec<&str> = docs.iter().map(|doc| doc.name.as_str()).collect();
        explained.sort_unstable();
        assert_eq!(explained, checks, "give each check one entry in src/cli/check_docs/checks.yaml");
        for doc in &docs {
            let name = &doc.name;
            for text in [&doc.summary, &doc.about, &doc.needs] {
                assert!(text.ends_with('.') && !text.ends_with(" ."), "{name}: {text:?}");
            }
            assert!((2..=5).contains(&doc.anomaly.lines().count()), "{name}");
            assert!(doc.anomaly.lines().all(|line| line.len() <= 78), "{name}");
        }
    }
}
