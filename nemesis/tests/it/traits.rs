//! The descriptions of faults: the ids that users rely on, and that no other code lists faults by name.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use cluster::points::CrashEffect;
use nemesis::faults::registry;
use nemesis::traits;
use vocabulary::params::Params;

use crate::params::read;

/// These ids are in users' files of accepted findings.
#[test]
fn released_faults_keep_their_classes() {
    let classes = [
        ("kill", "kill stop rolling-restart"),
        ("power-failure", "power-failure"),
        ("disk-error", "disk-error disk-full"),
        ("slow-disk", "disk-slow"),
        ("pause", "pause starve"),
        ("network", "partition network flap connections messages"),
        ("clock", "clock"),
        ("members", "change-members remove-member add-member"),
        ("upgrade", "upgrade"),
        ("cascade", "cascade"),
        ("take-snapshot", "take-snapshot"),
        ("no-fault-of-the-registry", "no-fault-of-the-registry"),
    ];
    for (class, faults) in classes {
        for fault in faults.split(' ') {
            assert_eq!(traits::class_id(fault, &Params::default()), class);
            assert!(traits::faults_in_class(class).contains(&fault), "{fault}");
        }
    }
}

#[test]
fn settings_can_decide_the_class_and_the_phrase() {
    let cases = [
        ("crash-at: {}", "kill", "a kill"),
        ("crash-at: { point: any, how: power-failure }", "power-failure", "a power failure"),
        ("crash-at: { point: any, how: error }", "disk-error", "a failing disk"),
        ("crash-at: { point: any, how: hold }", "slow-disk", "a slow disk"),
        ("action: { name: defragment }", "defragment", "`defragment`"),
        ("partition: {}", "network", "a partition"),
        ("flap: {}", "network", "a bad network"),
        ("disk-full: {}", "disk-error", "a full or read-only disk"),
        ("twin: {}", "twin", "`twin`"),
    ];
    for (entry, class, phrase) in cases {
        let (kind, settings) = read(entry);
        assert_eq!(traits::class_id(kind.name, &settings), class, "{entry}");
        assert_eq!(traits::phrase(kind.name, &settings).en, phrase, "{entry}");
    }
}

#[test]
fn each_effect_of_a_crash_point_has_one_timed_fault() {
    for effect in CrashEffect::ALL {
        assert_eq!(traits::crash_effect(traits::timed_fault(effect)), Some(effect));
    }
    assert_eq!(traits::crash_effect("stop"), None);
}

/// The places that name several faults for a reason.
const MAY_NAME_FAULTS: [&str; 6] = [
    // The registry, and the ids of classes.
    "nemesis/src/faults",
    "nemesis/src/description.rs",
    // The verbs of scenarios, some of which are spelled like faults.
    "harness/suite/src/decode/steps",
    "harness/recording/src/executor.rs",
    // `doctor` and `try` each inject a few chosen faults as samples.
    "src/cli/doctor/faults.rs",
    "harness/preflight/src/actions.rs",
];

fn sources_in(folder: &Path, found: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_name().unwrap().to_string_lossy();
        if name.ends_with("tests") || name.ends_with("tests.rs") {
            continue;
        }
        if path.is_dir() {
            sources_in(&path, found);
        } else if name.ends_with(".rs") {
            found.push(path);
        }
    }
}

/// A new fault would silently be missing from such a list.
#[test]
fn no_source_outside_the_registry_lists_faults_by_name() {
    const NAMES_IN_A_LIST: usize = 4;
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    let mut sources = Vec::new();
    for folder in ["nemesis/src", "harness", "src/cli"] {
        sources_in(&root.join(folder), &mut sources);
    }
    sources.retain(|path| !MAY_NAME_FAULTS.iter().any(|allowed| path.starts_with(root.join(allowed))));
    assert!(sources.len() > 100, "only {} sources were found", sources.len());
    for path in sources {
        let text = fs::read_to_string(&path).unwrap();
        let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap();
        let quoted: BTreeSet<&str> = code.split('"').collect();
        let names = registry().iter().map(|kind| kind.name);
        let named: BTreeSet<&str> = names.filter(|name| quoted.contains(name)).collect();
        assert!(
            named.len() < NAMES_IN_A_LIST,
            "{} names the faults {named:?}. Add what it needs to know to `FaultTraits` instead.",
            path.display()
        );
    }
}
