//! A suite that restores a backup needs a workload that can be judged across the restore.

use suite::{read, registry};

#[test]
fn each_way_to_restore_is_refused_under_a_workload_that_it_invalidates() {
    let problems = |workload: &str, plan: &str| {
        let suite = format!(
            "version: 1\nname: a\nsystem: {{ use: etcd-gateway }}\nworkload: {{ kind: {workload} }}\n{plan}"
        );
        read("a.yaml", suite.as_bytes(), &[], &registry()).err().map(|problems| problems.to_string())
    };
    for plan in [
        "duration: 30s\nfaults: { every: 3s, mix: [backup: {}, restore-backup: {}] }",
        "duration: 30s\nfaults: { steps: [backup: {}, action: { name: restore }] }",
        "steps: [backup: n1, { fault: { restore-backup: {} }, label: lost }]",
        "steps: [backup: n1, restore: n1]",
    ] {
        assert_eq!(problems("set", plan), None);
        for workload in ["watch", "register, also: [watch]"] {
            let problems = problems(workload, plan).unwrap_or_default();
            assert!(
                problems.contains("cannot be judged across the restore"),
                "{workload}, {plan}: {problems}"
            );
        }
    }
    assert_eq!(problems("watch", "steps: [backup: n1]"), None);
}
