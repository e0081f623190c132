//! The assertions that a store makes about itself with the SDK of Antithesis.
//!
//! Invariant: only a line that was hit proves anything. `hit: false` just announces an assertion.
//! Reference: "Fallback SDK" in the documentation of Antithesis.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use checker::history::visible;
use checker::verdict::{Actor, Evidence, Verdict, counted};
use nemesis::traits::{self, FaultClass};
use rundir::FaultSpan;
use rundir::application::LOAD_FOLDER;
use rundir::layout::RunDir;
use serde::Deserialize;
use serde_json::Value as Json;
use stores::described::ASSERTIONS_FILES;

use super::{SHOWN_MAX, holds};
use crate::evidence::lines;
use crate::restores::Restores;
use crate::{LOAD, violated};

/// The most characters of the details of an assertion.
const DETAILS_MAX: usize = 300;
/// The most different failures that are remembered. A store may put a counter into a message.
const FAILURES_MAX: usize = 256;
/// The Go SDK reports this as failed if it is built without CGO. It is about the build, and the store has not made it.
const BUILT_WITH_CGO: &str = "Go application under test compiled with CGO enabled";
/// The texts of the errors that a failing disk returns, in lower case.
const DISK_ERRORS: [&str; 3] = ["input/output error", "no space left on device", "read-only file system"];

#[derive(Deserialize)]
struct Line {
    antithesis_assert: Json,
}

#[derive(Deserialize)]
struct Assertion {
    assert_type: String,
    hit: bool,
    must_hit: bool,
    condition: bool,
    message: String,
    #[serde(default)]
    location: Json,
    #[serde(default)]
    details: Json,
}

/// The assertions of all nodes of a run.
#[derive(Default)]
pub struct Assertions {
    /// How many were hit, and could have failed.
    examined: u64,
    /// The message and the evidence of the first ones that have failed. Their lines have no times.
    failed: Vec<(String, Evidence)>,
    /// Each different assertion that has failed.
    failures: Vec<FailedAssertion>,
    /// Each assertion that wants to be reached, and whether it was.
    pub reached: BTreeMap<String, bool>,
    /// The first failed assertion of the load, in a run with a restore.
    pub of_load_across_restore: Option<String>,
    is_built_without_cgo: bool,
    /// The nodes whose disks a fault has made return errors.
    failing_disks: BTreeSet<String>,
    /// The messages of the failed assertions that quote such an error. They assume a healthy disk, and the run has broken that.
    excused: BTreeSet<String>,
    /// How many assertions lack a field, or are of an unknown type.
    unreadable: u64,
}

/// What identifies an assertion that has failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FailedAssertion {
    pub message: String,
    /// The source file and line of the assertion, if the store reports them.
    pub location: Option<String>,
}

/// The different assertions that have failed in a run.
pub fn failed_assertions(dir: &RunDir) -> Vec<FailedAssertion> {
    Assertions::read(dir).failures
}

fn injects_disk_errors(span: &FaultSpan) -> bool {
    let fault = span.crash_point().map_or(&*span.kind, |hit| traits::timed_fault(hit.how));
    span.may_have_caused(u64::MAX)
        && traits::of(fault).is_some_and(|fault_traits| fault_traits.class == Some(FaultClass::DISK_ERROR))
}

/// The names of the nodes that have got a disk error from a fault.
fn failing_disks(dir: &RunDir) -> BTreeSet<String> {
    let ledger = dir.ledger_entries().unwrap_or_default();
    let nodes = |span: &FaultSpan| match span.crash_point() {
        Some(hit) => hit.nodes.clone(),
        None => (ledger.iter().filter(|entry| Some(entry.id.0) == span.id))
            .flat_map(|entry| entry.target.processes().to_vec())
            .collect(),
    };
    let spans = dir.fault_spans();
    spans
        .iter()
        .filter(|span| injects_disk_errors(span))
        .flat_map(nodes)
        .map(|node| node.to_string())
        .collect()
}

fn quotes_disk_error(details: &Json) -> bool {
    let text = details.to_string().to_lowercase();
    DISK_ERRORS.iter().any(|error| text.contains(error))
}

impl Assertions {
    /// Whether the store has evaluated any assertion that could fail.
    pub(crate) fn are_made(&self) -> bool {
        self.examined > 0 || !self.failed.is_empty()
    }

    pub(crate) fn read(dir: &RunDir) -> Self {
        let mut all = Self { failing_disks: failing_disks(dir), ..Self::default() };
        for (node, directory) in dir.node_dirs().unwrap_or_default() {
            all.add_folder(&node, &directory);
        }
        if Restores::read(dir, &dir.fault_spans()).is_empty() {
            all.add_folder(LOAD, &dir.file(LOAD_FOLDER));
        } else {
            // The load cannot know which of its writes a restore has taken back.
            let mut of_load = Self::default();
            of_load.add_folder(LOAD, &dir.file(LOAD_FOLDER));
            all.of_load_across_restore = of_load.failures.into_iter().next().map(|failed| failed.message);
        }
        all
    }

    fn add_folder(&mut self, node: &str, directory: &Path) {
        let files = fs::read_dir(directory).into_iter().flatten().flatten();
        let mut files: Vec<_> = files
            .filter(|file| file.file_name().to_string_lossy().starts_with(ASSERTIONS_FILES))
            .map(|file| file.path())
            .collect();
        files.sort();
        for line in files.iter().flat_map(|file| lines(file)) {
            // The SDKs write other lines too, and a kill may cut one off.
            let Ok(Line { antithesis_assert }) = serde_json::from_slice(&line) else { continue };
            match serde_json::from_value(antithesis_assert) {
                Ok(assertion) => self.add(node, assertion),
                Err(_) => self.unreadable += 1,
            }
        }
    }

    fn add(&mut self, node: &str, assertion: Assertion) {
        let Assertion { assert_type, hit, must_hit, condition, message, location, details } = assertion;
        if message == BUILT_WITH_CGO {
            self.is_built_without_cgo |= hit && !condition;
            return;
        }
        let (has_failed, is_reached) = match assert_type.as_str() {
            "always" => (hit && !condition, hit),
            "sometimes" => (false, hit && condition),
            "reachability" => (hit && !must_hit, hit),
            _ => {
                self.unreadable += 1;
                return;
            }
        };
        // An assertion that a place is unreachable is tested by the whole run, even if it is only announced.
        let could_fail = (hit && assert_type == "always") || (!must_hit && assert_type == "reachability");
        if could_fail {
            self.examined += 1;
        }
        if must_hit {
            *self.reached.entry(message.clone()).or_default() |= is_reached;
        }
        if !has_failed {
            return;
        }
        if self.failing_disks.contains(node) && quotes_disk_error(&details) {
            if self.excused.len() < SHOWN_MAX {
                self.excused.insert(message);
            }
            return;
        }
        let location = location["file"].as_str().map(|file| format!("{file}:{}", location["begin_line"]));
        if self.failures.len() < FAILURES_MAX {
            let failure = FailedAssertion { message: message.clone(), location: location.clone() };
            if !self.failures.contains(&failure) {
                self.failures.push(failure);
            }
        }
        if self.failed.len() < SHOWN_MAX {
            let place = location.map(|location| format!(" at {location}")).unwrap_or_default();
            let details = if details.is_null() { String::new() } else { format!(", with {details}") };
            let what = format!(
                "fails its assertion \"{message}\"{place}{}",
                &details[..details.floor_char_boundary(DETAILS_MAX)]
            );
            let actor = if node == LOAD { Actor::other("the load") } else { Actor::node(node) };
            let failed = (message, Evidence::period(0, None, actor, visible(&what).to_string()));
            if !self.failed.contains(&failed) {
                self.failed.push(failed);
            }
        }
    }

    pub(crate) fn verdict(&self) -> Verdict {
        match self.failed.first() {
            Some((message, _)) => violated(
                format!("an assertion of the store has failed: {}", visible(message)),
                self.failed.iter().map(|(_, item)| item.clone()).collect(),
            ),
            None => holds(self.examined, "assertions of the store"),
        }
    }

    pub(crate) fn remarks(&self) -> Vec<String> {
        let mut remarks = Vec::from_iter(self.never_reached());
        remarks.extend(self.excused.iter().map(|message| {
            format!(
                "the assertion \"{}\" has failed with an injected disk error, which is no violation",
                visible(message)
            )
        }));
        if self.is_built_without_cgo {
            remarks.push(
                "the Go SDK of Antithesis reports that the store was built without CGO. That matters only to Antithesis itself, \
                 and is no violation"
                    .to_owned(),
            );
        }
        if self.unreadable > 0 {
            remarks.push(format!(
                "not checked: {} in an unknown form. Each needs `message`, `hit`, `must_hit`, `condition`, and the `assert_type` \
                 always, sometimes or reachability",
                counted(self.unreadable, "assertions")
            ));
        }
        remarks
    }

    /// A remark on the assertions that want to be reached, and were not.
    fn never_reached(&self) -> Option<String> {
        let never: Vec<String> = self
            .reached
            .iter()
            .filter(|(_, is_reached)| !**is_reached)
            .map(|(message, _)| format!("\"{}\"", visible(message)))
            .collect();
        let more = if never.len() > SHOWN_MAX {
            format!(" and {} more", never.len() - SHOWN_MAX)
        } else {
            String::new()
        };
        (!never.is_empty()).then(|| {
            format!(
                "assertions that were never reached: {}{more}",
                never[..never.len().min(SHOWN_MAX)].join(", ")
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_assertion_that_quotes_a_disk_error_of_its_own_node_is_excused() {
        let is_violated = |failing: &str, error: &str| {
            let mut all = Assertions { failing_disks: [failing.to_owned()].into(), ..Assertions::default() };
            let unreachable = serde_json::json!({
                "assert_type": "reachability", "hit": true, "must_hit": false, "condition": false,
                "message": "flush failed", "details": { "err": error },
            });
            all.add("n1", serde_json::from_value(unreachable).unwrap());
            assert_eq!(all.remarks().len() + all.failures.len(), 1);
            matches!(all.verdict(), Verdict::Violated(_))
        };
        assert!(!is_violated("n1", "write wal: Input/output error"));
        assert!(is_violated("n2", "write wal: Input/output error"));
        assert!(is_violated("n1", "index out of range"));
    }
}
