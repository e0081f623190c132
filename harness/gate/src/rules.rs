//! The safety rules of Raft. `raft.yaml` has one scenario for each, and users can write such a file too.
//!
//! The program carries `raft.yaml`, and the tests read all of it, so a mistake in that file is a panic.

use std::sync::{Arc, LazyLock};

use judge::{RuleOutcome, RuleVerdict};
use suite::{FitError, NotTested, Options, Problems, Registry, Source, Target};

use crate::{Agenda, GatePart, Origin};

/// The name of the suite. Each rule is a cell of it.
pub const NAME: &str = "rules";
/// The text of `raft.yaml`.
pub const TEXT: &str = include_str!("raft.yaml");

pub fn built_in() -> Arc<Source> {
    static BUILT_IN: LazyLock<Arc<Source>> = LazyLock::new(|| {
        Source::read_rules(NAME, TEXT.as_bytes(), None, &[]).expect("raft.yaml is a file of rules").into()
    });
    Arc::clone(&BUILT_IN)
}

/// Whether a file has rules, and is no suite.
pub fn is_file(bytes: &[u8]) -> bool {
    suite::has_any_key(bytes, &["rules"]) && !suite::has_system(bytes)
}

/// Reads a file of the user's. Its rules must not have the name of one in the `others`.
pub fn read(file: &str, bytes: &[u8], others: &[Arc<Source>]) -> Result<Arc<Source>, Problems> {
    Source::read_rules(file, bytes, Some(built_in()), others).map(Arc::new)
}

impl Agenda {
    /// Adds the rules of a file. Their steps decide how long they take and what is called.
    pub fn add_rules(
        &mut self,
        source: &Arc<Source>,
        target: &Target,
        registry: &Arc<Registry>,
    ) -> Result<(), Problems> {
        let options = Options { duration_ns: None, clients: None, ..target.options };
        let origin = Origin {
            source: Arc::clone(source),
            word: util::shell::quote(&source.file),
            part: GatePart::Rule,
            target: Target { workload: None, options, ..target.clone() },
            registry: Arc::clone(registry),
        };
        for name in source.rules() {
            self.rules.push(name.to_owned());
            match origin.fit(Some(name)) {
                Ok(loaded) => self.suites.push(loaded),
                Err(FitError::NotTested(reason)) => self.untested.push(untested(source, name, reason)),
                Err(FitError::Invalid(problems)) => return Err(problems),
            }
        }
        Ok(())
    }
}

/// The verdict on a rule whose scenario does not run.
pub(crate) fn untested(source: &Source, name: &str, reason: NotTested) -> RuleVerdict {
    let says = source.text_of_rule(name, "says").unwrap_or_default().to_owned();
    RuleVerdict { name: name.to_owned(), says, outcome: RuleOutcome::NotTested(reason) }
}
