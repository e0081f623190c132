//! A saved run under other expectations and thresholds: each verdict has its words and its exit code.

use serde_json::Value;
use testkit::Case;

use crate::support::saved::saved_run;
use crate::support::{Done, check, json};

/// Judges a saved run as if its suite had this line in place of `expect: safe`.
fn judged(name: &str, line: &str) -> Done {
    let (place, run) = saved_run(name);
    let suite = std::fs::read_to_string(run.join("suite.yaml")).unwrap().replace("expect: safe", line);
    let planned = place.run(&suite, &["--dry-run", "--format", "json"]).exits(0);
    let mut planned: Value = serde_json::from_str(&planned.stdout).unwrap();
    let mut plan = json(&run.join("plan.json"));
    plan["suite"] = planned["runs"][0]["plan"]["suite"].take();
    std::fs::write(run.join("plan.json"), plan.to_string()).unwrap();
    check(&run)
}

#[cases]
fn each_has_its_exit_code() -> Vec<Case> {
    const VIOLATES: &str = "expect: { violates: [linearizable] }";
    let table = [
        ("pass", "passing", "expect: safe", 0, "PASS no violation found"),
        ("violation", "stale", "expect: safe", 1, "FAIL violated: linearizable"),
        ("expected_violation", "stale", VIOLATES, 0, "PASS found the expected violation of linearizable"),
        ("missing_violation", "passing", VIOLATES, 1, "FAIL did not reproduce: no violation of linearizable"),
        ("live", "passing", "expect: { live: { within: 1s } }", 0, "ok live"),
        ("not_live", "passing", "expect: { live: { within: 50ms } }", 1, "FAIL violated: live"),
        ("stalls", "passing", "expect: { stalls: { for: 50ms } }", 0, "ok stalls"),
        ("does_not_stall", "passing", "expect: { stalls: { for: 1s } }", 1, "FAIL violated: stalls"),
        (
            "too_few_calls",
            "passing",
            "thresholds: { ops_ok: [count>=200] }",
            4,
            "VACUOUS too little happened to say anything: ops_ok count>=200 but was ",
        ),
        (
            "missed_threshold",
            "passing",
            "thresholds: { unavailability: [max<1ms] }",
            99,
            "THRESHOLD no violation found, but unavailability max<1ms but was ",
        ),
    ];
    let cases = table.map(|(name, run, line, code, words)| {
        Case::new(name, move || drop(judged(run, line).exits(code).prints(words)))
    });
    cases.into()
}
