//! The entries of the bundled stores in the registry, with the rules that their nodes have.
//!
//! It lies here because the program alone knows both: `stores` does not know the node, and the node knows no harness.

use std::sync::LazyLock;

use designs::DesignKind;
use raftkv::failpoints::Point;
use raftkv::raft::rules::{PRESETS, Rules};
use stores::registry::{self, SystemKind, SystemOptions};
use stores::rules::{RuleBook, RuleEntry, RuleUse};
use stores::view::ViewField;

static RULES: LazyLock<RuleBook> = LazyLock::new(rules);
static FAILPOINTS: LazyLock<Vec<&str>> =
    LazyLock::new(|| Point::ALL.iter().map(|point| point.name()).collect());

/// The entry, with rules and failpoints.
pub(super) fn kind() -> SystemKind {
    SystemKind { rules: Some(&RULES), failpoints: &FAILPOINTS, ..stores::raftkv::KIND }
}

/// All stores that need no store file.
pub fn built_in_systems() -> &'static [SystemKind] {
    static KINDS: LazyLock<Vec<SystemKind>> = LazyLock::new(|| {
        registry::registry_with(&[kind()]).into_iter().chain(designs::ALL.iter().map(design)).collect()
    });
    &KINDS
}

fn design(design: &'static DesignKind) -> SystemKind {
    let rules = RuleBook {
        presets: vec![("default".to_owned(), "The safe form of the design.".to_owned())],
        default_preset: "default".to_owned(),
        rules: design
            .switches
            .iter()
            .map(|switch| RuleEntry::new(switch.name, switch.doc, switch.values, switch.values[0]))
            .collect(),
        check: Box::leak(Box::new(|name: &str, value: &str| design.check(name, value))),
        validate: &|_| Ok(()),
    };
    let build = |options: &SystemOptions| {
        stores::raftkv::design::build(design.name, design.functions, design.has_leader, options)
    };
    SystemKind {
        name: design.name,
        summary: design.summary,
        // Of the bundled node's settings, only `resend-after` is about the client.
        settings: &stores::raftkv::KIND.settings[..1],
        example: format!("{{ use: {}, nodes: 3 }}", design.name).leak(),
        recovery: Some("10s"),
        rules: Some(Box::leak(Box::new(rules))),
        failpoints: &[],
        tells: if design.has_leader {
            &[
                ViewField::LastLogIndex,
                ViewField::Messages,
                ViewField::Role,
                ViewField::Term,
                ViewField::Config,
            ]
        } else {
            &[ViewField::LastLogIndex, ViewField::Messages]
        },
        build: Box::leak(Box::new(build)),
    }
}

fn rules() -> RuleBook {
    let rules = Rules::describe().into_iter();
    RuleBook {
        presets: PRESETS.iter().map(|(name, what)| ((*name).to_owned(), (*what).to_owned())).collect(),
        default_preset: "production".to_owned(),
        rules: rules
            .map(|rule| {
                let summary = format!("{} Other values: {}", rule.governs, rule.breaks);
                RuleEntry::new(rule.name, &summary, &rule.values, &rule.default)
            })
            .collect(),
        check: &|name, value| Rules::default().set(name, value).map_err(|error| error.to_string()),
        validate: &a_cluster_works,
    }
}

/// Whether a cluster can work at all under these rules.
fn a_cluster_works(using: &RuleUse) -> Result<(), String> {
    let mut rules = Rules::preset(&using.preset).map_err(|error| error.to_string())?;
    for (name, value) in &using.set {
        rules.set(name, value).map_err(|error| error.to_string())?;
    }
    rules.validate().map_err(|error| error.to_string())
}
