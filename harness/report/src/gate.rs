//! What a `run` command has and has not tested, beside the verdicts of its runs.
//!
//! Invariant: the terminal, `summary`, JUnit and JSON all show [`GateReport::not_tested`]. Nothing that any part of the command
//! has tested is in it.

use std::collections::BTreeSet;

use checker::history::visible;
use checker::verdict::counted;
use judge::{Item, Judged, Omission, RuleOutcome, RuleVerdict};
use serde::{Deserialize, Serialize};
use suite::{NotTested, clause};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct GateReport {
    /// The sizes of the clusters that ran. It is empty unless the command is the gate.
    pub nodes: BTreeSet<u16>,
    pub rules: Vec<RuleVerdict>,
    /// What the runs of the gate have tested of the inventory. Another part of the command may list it as a gap.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub tested: Vec<Item>,
    pub not_tested: Vec<Omission>,
}

impl GateReport {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub fn add_gap(&mut self, item: Item, reason: NotTested) {
        let gap = Omission { item, reason };
        if !self.not_tested.contains(&gap) && !self.tested.contains(&gap.item) {
            self.not_tested.push(gap);
        }
    }

    pub fn add_tested(&mut self, item: Item) {
        self.not_tested.retain(|gap| gap.item != item);
        if !self.tested.contains(&item) {
            self.tested.push(item);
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
        let item = Item::Rule(rule.name.clone());
        self.not_tested.retain(|gap| gap.item != item);
        if let RuleOutcome::NotTested(reason) = &rule.outcome {
            self.add_gap(item, reason.clone());
        }
        match known {
            Some(at) => self.rules[at] = rule,
            None => self.rules.push(rule),
        }
    }

    pub fn add_run(&mut self, run: &Judged) {
        match &run.rule {
            Some(rule) => self.add_rule(rule.clone()),
            None if run.is_gap => self.add_gap(Item::Suite(run.suite.clone()), reason_of_gap(run)),
            None => {}
        }
    }

    /// Adds the report of another part of the command.
    pub fn add(&mut self, other: &Self) {
        self.nodes.extend(&other.nodes);
        other.rules.iter().for_each(|rule| self.add_rule(rule.clone()));
        other.tested.iter().for_each(|item| self.add_tested(item.clone()));
        for gap in other.not_tested.iter().filter(|gap| !matches!(gap.item, Item::Rule(_))) {
            self.add_gap(gap.item.clone(), gap.reason.clone());
        }
    }

    /// Adds what these runs have left unchecked. A key of the store file, such as a log pattern, is no gap if it has delivered in any
    /// run, which may be that of a rule.
    pub fn add_unchecked(&mut self, judged: &[Judged]) {
        let runs = || judged.iter().filter(|run| !run.is_gap);
        for run in runs().filter(|run| run.rule.is_none()) {
            for omission in run.exercised.unchecked() {
                let reason = NotTested::Undecided { why: clause(&omission.reason.why()) };
                if omission.item != Item::StoreFile(None) {
                    self.add_gap(Item::PartOfSuite(run.suite.clone()), reason);
                } else if runs()
                    .all(|other| other.calls.ok == 0 || other.exercised.omissions.contains(omission))
                {
                    self.add_gap(Item::StoreFile(None), reason);
                }
            }
        }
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

    /// One line for each reason. Single faults that need a key or a suite are many, so the last line only counts them.
    pub fn gap_lines(&self) -> Vec<String> {
        let mut lines: Vec<(Vec<&Item>, &NotTested)> = Vec::new();
        for Omission { item, reason } in &self.not_tested {
            match lines.iter_mut().find(|(_, known)| known.why() == reason.why()) {
                Some((items, _)) => items.push(item),
                None => lines.push((vec![item], reason)),
            }
        }
        let are_counted = |(items, reason): &mut (Vec<&Item>, &NotTested)| {
            items.iter().all(|item| matches!(item, Item::Fault(_)))
                && matches!(reason, NotTested::MissingKeys { .. } | NotTested::NotChosen { option: None, .. })
        };
        let further: usize = lines.extract_if(.., are_counted).map(|(items, _)| items.len()).sum();
        let further = (further > 0).then(|| {
            format!(
                "{}: each needs a key or a suite of your own, as the JSON result says",
                counted(further as u64, "further faults")
            )
        });
        let line = |(items, reason): &(Vec<&Item>, &NotTested)| {
            let are_rules = items.len() > 1 && items.iter().all(|item| matches!(item, Item::Rule(_)));
            let names = if are_rules && items.len() == self.rules.len() {
                "all rules".to_owned()
            } else {
                Vec::from_iter(items.iter().map(ToString::to_string)).join(", ")
            };
            format!("{}: {}", visible(&names), visible(&reason.why()))
        };
        lines.iter().map(line).chain(further).collect()
    }
}

fn reason_of_gap(run: &Judged) -> NotTested {
    let why = clause(&run.headline);
    if run.unavailable.is_some() {
        NotTested::Host { lack: run.lack, why }
    } else {
        NotTested::NoEffect { why }
    }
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
        rule(name, RuleOutcome::NotTested(NotTested::unsupported("add `leader`")))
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
        second.add_gap(Item::FaultClass("clock".to_owned()), NotTested::not_chosen("hunt"));
        for (mut all, other) in [(first.clone(), &second), (second.clone(), &first)] {
            all.add(other);
            assert_eq!(all.counts(), "Rules: 1 broken, 1 held, 1 not tested\n");
            let mut gaps = Vec::from_iter(all.not_tested.iter().map(|gap| gap.item.to_string()));
            gaps.sort_unstable();
            assert_eq!(gaps, ["a wrong clock", "rule term"]);
        }
    }

    #[test]
    fn a_fault_that_one_part_has_injected_is_no_gap() {
        let part = |tested: &str, others: [&str; 2]| {
            let mut report = GateReport::default();
            report.add_tested(Item::Fault(tested.to_owned()));
            for fault in others {
                report.add_gap(Item::Fault(fault.to_owned()), NotTested::not_chosen("hunt"));
            }
            report
        };
        let mut all = part("kill", ["pause", "flap"]);
        all.add(&part("pause", ["kill", "flap"]));
        assert_eq!(Vec::from_iter(all.not_tested.iter().map(|gap| gap.item.to_string())), ["`flap`"]);
    }

    #[test]
    fn single_faults_that_need_a_key_are_only_counted() {
        let mut report = GateReport::default();
        for (item, key) in [
            (Item::Fault("campaign".into()), "a"),
            (Item::FaultClass("members".into()), "b"),
            (Item::Fault("twin".into()), "c"),
        ] {
            report.add_gap(item, NotTested::missing_keys(&[key]));
        }
        let [named, counted] = &report.gap_lines()[..] else { panic!("{report:?}") };
        assert_eq!(named, "a change of members: add `b` to the store file");
        assert!(counted.starts_with("2 further faults: "), "{counted}");
    }

    #[test]
    fn the_report_of_an_older_release_merges_with_a_new_one() {
        let stored = serde_json::json!({
            "rules": [{ "name": "vote", "says": "It holds.", "outcome": "not-tested", "why": "no leader" }],
            "not_tested": [{ "what": "rule vote", "why": "no leader" }, { "what": "clock jumps", "why": "hunt" }],
        });
        let mut report: GateReport = serde_json::from_value(stored).unwrap();
        assert_eq!(report.gap_lines(), ["rule vote: no leader", "clock jumps: hunt"]);
        assert_eq!(serde_json::json!(report)["rules"][0]["why"], "no leader");
        report.add_rule(rule("vote", RuleOutcome::Held));
        assert_eq!(report.gap_lines(), ["clock jumps: hunt"]);
    }

    #[test]
    fn each_reason_of_a_gap_is_listed_once() {
        let mut report = GateReport::default();
        ["no lease", "no watch", "no lease"].into_iter().for_each(|why| {
            report.add_gap(Item::PartOfSuite("kill".to_owned()), NotTested::unsupported(why))
        });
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
