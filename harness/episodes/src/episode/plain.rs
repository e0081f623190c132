//! The plainest suites for the cluster and the workload of an episode. Pure.
//!
//! Many faults can show one bug. If every hunt tries the same few suites in the same order, that bug gets the same id in each.

use std::collections::BTreeSet;

use checker::params::Param;
use nemesis::faults::STALL_THREAD;
use nemesis::traits::{self, ACTION};
use rand::SeedableRng;
use rand_chacha::ChaCha12Rng;
use suite::{FaultPlan, FaultStep, FaultUse, Suite};

use super::Draft;
use crate::fault_patterns::WITHIN_FAILOVERS;
use crate::options::SearchOptions;
use crate::subject::{Subject, can_spare_a_node};
use crate::value_sizes;

/// A new cluster with small values, and with the settings and the kind of workload of a suite.
fn draft<'a>(subject: &'a Subject, suite: &Suite, banned: &'a [String]) -> Draft<'a> {
    let options = &SearchOptions::TUNED;
    let mut suite = suite.clone();
    value_sizes::reset(&mut suite);
    if let Some(audit) = &mut suite.audit {
        (audit.from, audit.keys) = (None, audit.keys.min(options.audit.keys));
    }
    // An episode with stalls has drawn its clients for races already, and its finding may need just those.
    let has_stalls = suite.faults.iter().flat_map(FaultPlan::uses).any(|used| used.fault == STALL_THREAD);
    let mut draft = Draft::new(subject, suite, &options.episode, banned, ChaCha12Rng::seed_from_u64(0));
    if !has_stalls {
        draft.let_clients_race();
    }
    draft
}

/// No fault, a restart of all nodes, a kill of the leader, and a partition of the leader, as far as the store can take them.
/// Then each action of the suite alone, such as a compaction. Each form repeats its fault until its time is over.
pub fn forms(subject: &Subject, suite: &Suite, banned: &[String]) -> Vec<Suite> {
    let mut draft = draft(subject, suite, banned);
    let mut texts = vec!["$plain-calm", "$plain-restart"];
    if subject.fails_over && can_spare_a_node(&draft.facts, suite.system.nodes) {
        texts.extend(["$plain-failover", "$plain-partition"]);
    }
    let mut turns = Vec::from_iter(texts.into_iter().filter_map(|text| draft.expand(text)));
    for action in actions(suite) {
        turns.extend(
            draft.expand("$plain-calm").map(|calm| [calm, vec![FaultStep::Fault(action.clone())]].concat()),
        );
    }
    turns.into_iter().map(|steps| draft.in_all_turns(steps)).collect()
}

/// One use of each action of the store file that a suite has.
fn actions(suite: &Suite) -> Vec<&FaultUse> {
    let mut names = BTreeSet::new();
    let uses = suite.faults.iter().flat_map(FaultPlan::uses).filter(|used| used.fault == ACTION);
    uses.filter(|used| names.insert(traits::class_id(&used.fault, &used.settings))).collect()
}

/// The suite with threads that stall at random places from its beginning on.
pub fn with_stalls(subject: &Subject, suite: &Suite, banned: &[String]) -> Option<Suite> {
    let mut draft = draft(subject, suite, banned);
    let stalls = draft.expand("$plain-stalls").filter(|_| subject.allows_stalls())?;
    let mut suite = match suite.faults {
        Some(_) => suite.clone(),
        None => draft.expand("$plain-calm").map(|steps| draft.in_all_turns(steps))?,
    };
    suite.faults.as_mut()?.steps.splice(..0, stalls);
    Some(suite)
}

/// The suite with two clients on one key. Many clients can hide a race: the next write may repair the damage, or make each read
/// wait for the stalled thread. Only a workload of registers is changed.
pub fn with_few_clients(suite: &Suite) -> Suite {
    let mut suite = suite.clone();
    let workload = &mut suite.workload;
    if let Some(share) = workload.settings.0.get_mut("write-once") {
        *share = Param::Number(0.0);
        workload.settings.0.insert("keys".to_owned(), Param::Count(1));
        workload.clients = workload.clients.min(2);
    }
    suite
}

impl Draft<'_> {
    fn in_all_turns(&self, steps: Vec<FaultStep>) -> Suite {
        let within_ns = Some(self.failovers(WITHIN_FAILOVERS as f64));
        let faults = FaultPlan { repeat: self.options.stalls_turns, within_ns, ..FaultPlan::of_steps(steps) };
        Suite {
            faults: Some(faults),
            duration_ns: self.failovers(self.options.plain_failovers),
            ..self.suite.clone()
        }
    }
}
