//! What a `run` command has and has not tested, beside the verdicts of its runs.
//!
//! Invariant: the terminal, `summary`, JUnit and JSON all show [`GateReport::not_tested`]. A rule that any run has decided is not in it.

use std::collections::BTreeSet;

use checker::history::visible;
use judge::{Judged, RuleOutcome, RuleVerdict};
use serde::{Deserialize, Serialize};
use suite::clause;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct GateReport {
    /// The sizes of the clusters that ran. It is empty unless the command is the gate.
    pub nodes: BTreeSet<u16>,
    pub rules: Vec<RuleVerdict>,
    pub not_tested: Vec<Gap>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Gap {
    pub what: String,
    /// The reason, with the key or the command that would close the gap.
    pub why: String,
}

impl GateReport {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub fn add_gap(&mut self, what: impl Into<String>, why: impl Into<String>) {
        let gap = Gap { what: what.into(), why: why.into() };
        if !self.not_tested.contains(&gap) {
            self.not_tested.push(gap);
        }
    }

    /// Of several verdicts on one rule, `broken` outranks `held`, and that outranks `not tested`.
    pub fn add_rule(&mut self, rule: RuleVerdict) {
        let rank = |rule: &RuleVerdict| match rule.outcome {
            RuleOutcome::Broken => 2,
            RuleOutcome::Held => 1,
            RuleOutcome::NotTested(_) => 0,
        };
        let known = self.rules.iter().position(|known| known.name == rule.name);
        if known.is_some_and(|at| rank(&self.rules[at]) >= rank(&rule)) {
            return;
        }
        let what = gap_name(&rule);
        self.not_tested.retain(|gap| gap.what != what);
        if let RuleOutcome::NotTested(reason) = &rule.outcome {
            self.add_gap(what, reason.why());
        }
        match known {
            Some(at) => self.rules[at] = rule,
            None => self.rules.push(rule),
        }
    }

    pub fn add_run(&mut self, run: &Judged) {
        match &run.rule {
            Some(rule) => self.add_rule(rule.clone()),
            None if run.is_gap => self.add_gap(format!("suite {}", run.suite), clause(&run.headline)),
            None => {}
        }
    }

    /// Adds the report of another part of the command.
    pub fn add(&mut self, other: &Self) {
        self.nodes.extend(&other.nodes);
        other.rules.iter().for_each(|rule| self.add_rule(rule.clone()));
        let is_of_rule = |gap: &Gap| other.rules.iter().any(|rule| gap_name(rule) == gap.what);
        other
            .not_tested
            .iter()
            .filter(|gap| !is_of_rule(gap))
            .for_each(|gap| self.add_gap(&gap.what, &gap.why));
    }

    /// The counts of the rules and the sizes of the clusters, as far as there are any.
    pub fn counts(&self) -> String {
        let mut text = String::new();
        if !self.rules.is_empty() {
            let count = |word| self.rules.iter().filter(|rule| rule.outcome.word() == word).count();
            let counts = ["broken", "held", "not tested"].map(|word| format!("{} {word}", count(word)));
            text += &format!("Rules: {}\n", counts.join(", "));
        }
        if !self.nodes.is_empty() {
            let sizes = Vec::from_iter(self.nodes.iter().map(u16::to_string)).join(" and ");
            text += &format!("Nodes in each cluster: {sizes}\n");
        }
        text
    }

    /// The gaps as a paragraph. It is empty if there is none.
    pub fn gaps(&self) -> String {
        let lines = String::from_iter(self.gap_lines().iter().map(|line| format!("  {line}\n")));
        if lines.is_empty() { lines } else { format!("Not tested:\n{lines}") }
    }

    /// One line for each reason.
    pub fn gap_lines(&self) -> Vec<String> {
        let mut lines: Vec<(Vec<&str>, &str)> = Vec::new();
        for Gap { what, why } in &self.not_tested {
            match lines.iter_mut().find(|(_, known)| known == why) {
                Some((names, _)) => names.push(what),
                None => lines.push((vec![what], why)),
            }
        }
        let line = |(names, why): &(Vec<&str>, &str)| {
            let is_every_rule = names.len() > 1 && names.iter().copied().eq(self.rules.iter().map(gap_name));
            let names = if is_every_rule { "all rules".to_owned() } else { names.join(", ") };
            format!("{}: {}", visible(&names), visible(why))
        };
        lines.iter().map(line).collect()
    }
}

fn gap_name(rule: &RuleVerdict) -> String {
    format!("rule {}", rule.name)
}

/// One line for a rule. `word` is that of its outcome, which may have colours.
pub fn rule_line(rule: &RuleVerdict, word: &str) -> String {
    let text = match &rule.outcome {
        RuleOutcome::NotTested(reason) => &reason.why(),
        RuleOutcome::Broken | RuleOutcome::Held => &rule.says,
    };
    let padding = " ".repeat("not tested".len() - rule.outcome.word().len());
    format!("{word}{padding}  {:15}  {}\n", visible(&rule.name).as_ref(), visible(text))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rule(name: &str, outcome: RuleOutcome) -> RuleVerdict {
        RuleVerdict { name: name.to_owned(), says: "It holds.".to_owned(), outcome }
    }

    fn untested(name: &str) -> RuleVerdict {
        rule(name, RuleOutcome::NotTested(suite::NotTested::unsupported("add `leader`")))
    }

    #[test]
    fn a_rule_that_one_part_has_decided_is_no_gap() {
        let (mut first, mut second) = (GateReport::default(), GateReport::default());
        [untested("vote"), untested("term"), rule("no-op", RuleOutcome::Broken)]
            .into_iter()
            .for_each(|rule| first.add_rule(rule));
        [rule("vote", RuleOutcome::Held), rule("no-op", RuleOutcome::Held)]
            .into_iter()
            .for_each(|rule| second.add_rule(rule));
        second.add_gap("clocks", "hunt");
        for (mut all, other) in [(first.clone(), &second), (second.clone(), &first)] {
            all.add(other);
            assert_eq!(all.counts(), "Rules: 1 broken, 1 held, 1 not tested\n");
            let mut gaps = Vec::from_iter(all.not_tested.iter().map(|gap| gap.what.as_str()));
            gaps.sort_unstable();
            assert_eq!(gaps, ["clocks", "rule term"]);
        }
    }

    #[test]
    fn each_reason_of_a_gap_is_listed_once() {
        let mut report = GateReport::default();
        ["no lease", "no watch", "no lease"]
            .into_iter()
            .for_each(|why| report.add_gap("a part of kill", why));
        assert_eq!(report.gap_lines(), ["a part of kill: no lease", "a part of kill: no watch"]);
    }

    #[test]
    fn gaps_with_one_reason_share_a_line() {
        let mut report = GateReport::default();
        report.add_rule(untested("vote"));
        report.add_rule(untested("term"));
        assert_eq!(report.gaps(), "Not tested:\n  all rules: add `leader`\n");
        report.add_rule(rule("no-op", RuleOutcome::Held));
        assert_eq!(report.gaps(), "Not tested:\n  rule vote, rule term: add `leader`\n");
    }
}
