//! The descriptions of faults: the ids that users rely on.

use cluster::points::Blow;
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
        assert_eq!(traits::phrase(kind.name, &settings), phrase, "{entry}");
    }
}

#[test]
fn each_effect_of_a_crash_point_has_one_timed_fault() {
    for effect in Blow::ALL {
        assert_eq!(traits::crash_effect(traits::timed_fault(effect)), Some(effect));
    }
    assert_eq!(traits::crash_effect("stop"), None);
}
