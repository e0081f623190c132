//! Draws the steps of rounds. A *round* puts a node into a situation, injects a fault there, and then makes the cluster depend on that
//! node. `fault_patterns.yaml` has the steps of each situation under its id, and those of each fault under `inject-NAME`.

use rand::SeedableRng;
use rand_chacha::ChaCha12Rng;
use suite::{FaultPlan, FaultStep};

use super::{Draft, Guide, action_step, has_any};
use crate::fault_patterns;
use crate::options::SearchOptions;
use crate::situations::choice::Offer;
use crate::situations::{Pair, Situation};
use crate::subject::{FaultSource, Subject};

/// A fault that every store can take, to find out whether it can take a situation.
const NO_FAULT: &str = "wait: 1ms";

impl Offer {
    /// What the store and `--without` allow, by the verdict of the suite reader.
    pub fn new(subject: &Subject) -> Self {
        if subject.faults != FaultSource::Patterns {
            return Self::default();
        }
        let mut suite = subject.suite().clone();
        subject.set_size(&mut suite, subject.sizes.iter().copied().max().unwrap_or(1));
        let nodes = suite.system.nodes;
        let random = ChaCha12Rng::seed_from_u64(0);
        let mut draft = Draft::new(subject, suite, &SearchOptions::TUNED.episode, &subject.without, random);
        let actions: Vec<String> = draft.facts.harmless_actions().map(|action| action.name.clone()).collect();
        let mut faults: Vec<String> = fault_patterns::injected_faults().map(str::to_owned).collect();
        faults.extend(
            actions.into_iter().filter(|name| !fault_patterns::injected_faults().any(|own| own == name)),
        );
        faults.retain(|fault| {
            let steps = draft.steps_of_fault(fault);
            ["actor", "neighbour"].iter().any(|node| draft.expand_round("$the-fault", node, &steps).is_some())
        });
        let mut is_possible = |situation: &Situation| {
            let description = situation.description();
            description.nodes_min <= nodes
                && description.moment.is_none_or(|needed| subject.moments().any(|moment| moment == needed))
                && draft
                    .expand_round(&format!("${}", description.id), description.nodes[0], NO_FAULT)
                    .is_some()
        };
        let situations = Situation::ALL.into_iter().filter(&mut is_possible).collect();
        subject.set_size(&mut draft.suite, subject.sizes[0]);
        Self { situations, faults, overlaps: draft.layout() }
    }
}

impl Draft<'_> {
    /// `None` if the store can take none of the rounds.
    pub(super) fn of_rounds(&mut self, guide: &Guide, options: &SearchOptions) -> Option<FaultPlan> {
        let mut steps: Vec<FaultStep> =
            guide.rounds.iter().filter_map(|pair| self.round(pair)).flatten().collect();
        if steps.is_empty() {
            return None;
        }
        self.suite.duration_ns = self.failovers(options.rounds.failovers_max);
        if self.suite.system.nodes == 1 || has_any(&steps, &["stop", "rolling-restart"]) {
            self.protect_newest_writes(&options.topics);
        }
        if guide.workload.is_some() {
            if self.allowed_actions().next().is_some()
                && let Some(actions) = self.expand_with("$many-actions", Vec::new(), usize::MAX)
            {
                steps.splice(..0, actions);
                self.suite.duration_ns += self.failovers(options.rounds.actions_failovers_max);
            }
            steps.extend(self.stop_of_cluster().unwrap_or_default());
        }
        Some(self.with_permanent_fault(suite::without_idle_heals(steps)))
    }

    pub(super) fn round(&mut self, pair: &Pair) -> Option<Vec<FaultStep>> {
        let situation = pair.situation.description();
        let node = if self.suite.system.nodes > 1 { self.pick(situation.nodes) } else { "actor" };
        let text = format!("$round-start; $slowness; ${}; $round-end", situation.id);
        let fault = self.steps_of_fault(&pair.fault);
        let mut steps = self.expand_round(&text, node, &fault)?;
        self.await_slow_restart(&mut steps);
        Some(steps)
    }

    fn steps_of_fault(&self, name: &str) -> String {
        let action = self.facts.harmless_actions().find(|action| action.name == name);
        match action.filter(|_| fault_patterns::injected_faults().all(|own| own != name)) {
            Some(action) => format!("{}; $after-fault", action_step(action, "$node")),
            None => format!("$inject-{name}"),
        }
    }

    pub(super) fn expand_round(&mut self, text: &str, node: &str, fault: &str) -> Option<Vec<FaultStep>> {
        let mut own = vec![("node", vec![node.to_owned()]), ("the-fault", vec![fault.to_owned()])];
        if node == "actor" {
            own.push(("peers", vec!["others".to_owned()]));
        }
        if self.suite.system.nodes < Situation::FollowsMinority.description().nodes_min {
            own.push(("minority", vec!["actor".to_owned()]));
        }
        self.expand_with(text, own, usize::MAX)
    }
}
