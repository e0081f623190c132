//! The stores that raftcheck can run, and what a suite can say about each.
//!
//! To add one: implement [`System`] and [`crate::client::Client`], and add a line to [`registry`].
//!
//! Invariant: everything about a store that the reader of suites needs is data of its [`SystemKind`]; nobody asks for a
//! store by its name. A [`SystemKind`] can also be made while the program runs: [`crate::intern`] keeps its texts.

use std::fmt;
use std::sync::Arc;

use vocabulary::params::{Params, Setting};

use crate::raftkv;
use crate::rules::RuleBook;
use crate::system::System;
use crate::view::ViewField;

/// Makes a system, or says what is wrong with the options.
pub type SystemBuilder = &'static (dyn Fn(&SystemOptions) -> Result<Arc<dyn System>, String> + Send + Sync);

/// A store that a suite file can name under `system: { use: ... }`.
#[derive(Clone, Copy)]
pub struct SystemKind {
    pub name: &'static str,
    /// A description in one sentence.
    pub summary: &'static str,
    /// The settings of a suite beside the number of nodes.
    pub settings: &'static [Setting],
    /// A suite's `system:` entry, as YAML.
    pub example: &'static str,
    /// The longest that the store may take to acknowledge writes after all faults are healed, even with
    /// unlucky elections. `None` if the usual limit is enough.
    pub recovery: Option<&'static str>,
    /// The protocol rules, if any can be switched.
    pub rules: Option<&'static RuleBook>,
    /// The failpoints of its nodes.
    pub failpoints: &'static [&'static str],
    /// The fields that its nodes report, for use in conditions.
    pub tells: &'static [ViewField],
    /// Makes the system. Called before the sandbox is entered.
    pub build: SystemBuilder,
}

/// The options from the `system` section of a suite.
#[derive(Clone, Debug, Default)]
pub struct SystemOptions {
    /// The values of the system's settings.
    pub params: Params,
    /// Protocol rules in the order in which they were given; `preset` is one of them.
    pub rules: Vec<(String, String)>,
}

/// The store that comes with raftcheck, and that needs no installing.
pub const BUNDLED: SystemKind = raftkv::KIND;

/// The built-in stores, in the order in which they are listed.
pub fn registry() -> &'static [SystemKind] {
    &[raftkv::KIND]
}

/// The built-in stores and `more`. A store of `more` takes the place of a built-in one of the same name.
pub fn registry_with(more: &[SystemKind]) -> Vec<SystemKind> {
    let mut kinds = registry().to_vec();
    for kind in more {
        match kinds.iter_mut().find(|known| known.name == kind.name) {
            Some(known) => *known = *kind,
            None => kinds.push(*kind),
        }
    }
    kinds
}

impl fmt::Debug for SystemKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SystemKind").field("name", &self.name).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::intern;

    #[test]
    fn every_system_builds_from_its_defaults() {
        for kind in registry() {
            let system = (kind.build)(&SystemOptions::default()).unwrap();
            assert_eq!(system.name(), kind.name);
            assert!(kind.example.contains(kind.name));
            let facts = system.facts();
            assert_eq!(facts.reports_leader, kind.tells.contains(&ViewField::Role), "{}", kind.name);
        }
    }

    #[test]
    fn a_store_can_be_made_from_what_a_file_says() {
        let name = String::from("mine");
        let program = String::from("/bin/mine");
        let build = move |_: &SystemOptions| -> Result<Arc<dyn System>, String> {
            Ok(Arc::new(raftkv::RaftKv::new(program.clone().into(), Vec::new())))
        };
        let mine = SystemKind { name: intern::text(&name), build: Box::leak(Box::new(build)), ..BUNDLED };
        let kinds = registry_with(&[mine, SystemKind { summary: "Another.", ..BUNDLED }]);
        let names: Vec<&str> = kinds.iter().map(|kind| kind.name).collect();
        assert_eq!(names, ["raftkv", "mine"]);
        assert_eq!(kinds[0].summary, "Another.");
        assert!(
            (kinds[1].build)(&SystemOptions::default()).unwrap().probe().is_err(),
            "there is no such program"
        );
    }
}
