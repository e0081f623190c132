//! Simulated clusters: with the correct rules nothing breaks, with each weakened rule something does.
//!
//! `cargo run --release -p raftkv --example simulate` plays as many seeds as wanted; here a bounded number.

use raftkv::raft::rules::Rules;
use raftkv::sim::{self, Demand};

fn nothing_breaks(preset: &str, seeds: u32) {
    let seeds = testkit::quick_or_full(seeds / 40, seeds);
    let mut rules = Rules::preset(preset).unwrap();
    // A preset without sessions does not promise that a command which its client sent again takes effect once.
    rules.set("dedup_sessions", "replicated").unwrap();
    let mut elections = 0;
    let mut writes = 0;
    let mut reads = 0;
    let mut crashes = 0;
    for seed in testkit::seeds(seeds) {
        let report = sim::run(seed, &rules, Demand::Progress);
        elections += report.elections;
        writes += report.writes;
        reads += report.reads;
        crashes += report.crashes;
        if let Some(finding) = report.finding {
            panic!(
                "seed {seed}: {finding}\n{}\nREPRODUCE WITH: cargo run -p raftkv --example simulate -- --seeds 1 --first {seed} \
                 --preset {preset} --rule dedup_sessions=replicated --progress",
                report.shape
            );
        }
    }
    println!(
        "{preset}: {seeds} seeds, {elections} elections, {writes} writes, {reads} reads, {crashes} crashes"
    );
    let seeds = u64::from(seeds);
    // A simulation in which nothing happens finds nothing.
    assert!(elections > seeds && writes > 10 * seeds && reads > 10 * seeds && crashes > seeds);
}

#[test]
fn the_correct_rules_hold_and_clusters_recover() {
    nothing_breaks("production", 400);
}

#[test]
fn the_protocol_of_the_paper_alone_is_safe() {
    nothing_breaks("paper", 150);
}

#[test]
fn what_etcd_does_is_safe() {
    nothing_breaks("etcd-like", 150);
}

#[test]
fn a_typical_course_solution_is_safe() {
    let rules = Rules::preset("naive-6824").unwrap();
    for seed in testkit::seeds(testkit::quick_or_full(3, 150)) {
        let report = sim::run(seed, &rules, Demand::Safety);
        assert_eq!(report.finding, None, "seed {seed}");
    }
}

#[test]
#[ignore = "slow: searches up to 3000 seeds for each weakened rule"]
fn weakened_rules_are_found() {
    // Those that take more than a moment are in the table of `--example simulate -- --table`.
    for unsafe_rule in sim::UNSAFE_RULES {
        if sim::NEEDS_MANY_SEEDS.contains(unsafe_rule) {
            continue;
        }
        let found = sim::hunt("paper", unsafe_rule, testkit::seeds(3000).start, 3000);
        let (seeds, finding) = found.unwrap_or_else(|| panic!("{unsafe_rule} was not found in 3000 seeds"));
        println!("{unsafe_rule}: found after {seeds} seeds: {finding}");
    }
}

#[test]
fn a_seed_fixes_the_run() {
    let rules = Rules::default();
    for seed in testkit::seeds(testkit::rounds(20)) {
        let [first, second] = [(); 2].map(|()| sim::run(seed, &rules, Demand::Safety));
        let numbers = |r: &sim::SimReport| {
            (r.shape.clone(), r.steps, r.elections, r.writes, r.reads, r.crashes, r.transfers)
        };
        assert_eq!(numbers(&first), numbers(&second));
    }
}

#[test]
fn each_bug_of_a_real_library_breaks_its_invariant() {
    for (rules, preset, seed, invariant) in [
        ("vote_reset=step_down", "paper", 266, "VoteOnce"),
        ("vote_reset=leader_heard", "production", 266, "VoteOnce"),
        ("heartbeat_term=adopt_only", "production", 46, "LogMatching"),
        ("vote_compare=earlier_look", "production", 3, "LeaderCompleteness"),
        ("match_from=hint", "production", 11, "StateMachineSafety"),
        ("append_conflict=trust_after_base", "production", 68, "CommitQuorum"),
        ("log_on_new_term=drop_uncommitted", "production", 3, "CommittedStays"),
        ("follower_commit=as_told", "production", 11, "CommitMonotonic"),
        ("match_order=one_pass", "production", 3, "CommitQuorum"),
        ("snapshot_contents=latest_config", "production", 108, "ConfigurationInLog"),
        ("snapshot_install_term=of_snapshot", "production", 50, "VoteOnce"),
        ("snapshot_install_config=highest_index", "paper", 354, "ConfigurationInLog"),
        ("config_effective=on_apply campaign_guard_by=commit_index", "production", 37, "LeaderCompleteness"),
        ("vote_reset=elected noop_on_election=false", "paper", 90, "VoteOnce"),
    ] {
        let found = sim::hunt(preset, rules, seed, 1).map(|(_, finding)| format!("{:?}", finding.invariant));
        assert_eq!(found.as_deref(), Some(invariant), "{rules}");
    }
}
