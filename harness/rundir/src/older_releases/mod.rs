//! Converts the files of run directories that older releases wrote. Only `layout`, their reader, calls this.
//!
//! Invariant: the phrases here are those that the older releases wrote, so they never follow a change of wording. A conversion fills
//! only what its file lacks.

pub(crate) mod record;

use crate::FaultLine;
use crate::plan::Plan;

/// Plans of 0.1.0 name their suite file only in their command. `release` gives the release that has recorded the run.
pub(crate) fn convert_plan(mut plan: Plan, release: impl FnOnce() -> Option<String>) -> Plan {
    if plan.file.is_none() && release().is_some_and(|release| release == "raftcheck 0.1.0") {
        let is_suite = |word: &&str| word.ends_with(".yaml") || word.ends_with(".yml");
        plan.file = plan.command.split_whitespace().find(is_suite).map(str::to_owned);
    }
    plan
}

/// Lines up to 0.4.0 have their target only together with words that repeat the kind of the fault.
pub(crate) fn convert_fault(mut line: FaultLine) -> FaultLine {
    line.target.get_or_insert_with(|| bare_target(&line.fault, &line.what));
    line
}

/// The target "n2 paused" of a `pause` is "n2".
fn bare_target(kind: &str, target: &str) -> String {
    let repeated_kind = format!(": {}", kind.replace('-', " "));
    match (kind, target.split_once(&repeated_kind)) {
        (_, Some((nodes, rest))) if rest.is_empty() || rest.starts_with(',') => format!("{nodes}{rest}"),
        ("kill" | "stop", _) => target.trim_end_matches(" down").to_owned(),
        ("pause", _) => target.trim_end_matches(" paused").to_owned(),
        _ => target.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_target_loses_only_the_words_that_repeat_its_kind() {
        assert_eq!(bare_target("pause", "n2 paused"), "n2");
        assert_eq!(bare_target("power-failure", "n1 n2: power failure, all survives"), "n1 n2, all survives");
        assert_eq!(bare_target("disk-full", "n1: disk read-only"), "n1: disk read-only");
    }

    #[test]
    fn only_the_first_release_has_its_suite_file_in_the_command() {
        let text = "version: 1\nname: s\nsystem: { use: raftkv, nodes: 3 }\nsteps: [kill: n1]\n";
        let suite = suite::read("s.yaml", text.as_bytes(), &[], &suite::registry()).unwrap();
        let file = |command, release: &str| {
            let plan = Plan::draw(suite.clone(), command, &[], 1).unwrap();
            convert_plan(plan, || Some(format!("raftcheck {release}"))).file
        };
        assert_eq!(file("raftcheck run s.yaml", "0.1.0").unwrap(), "s.yaml");
        assert_eq!(file("raftcheck ask --store kv.yaml leader-crash", "0.5.0"), None);
    }
}
