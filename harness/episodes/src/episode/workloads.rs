//! Chooses the workloads of an episode, and takes them apart again.

use std::collections::BTreeSet;

use checker::params::Params;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha12Rng;
use suite::Suite;

use super::Guide;
use crate::grown::Start;
use crate::leases::{EXCUSING_FAULT, has_leases};
use crate::options::EpisodeOptions;
use crate::subject::Subject;
use crate::value_sizes;

/// The suite that an episode is drawn from: one of the subject's, perhaps with the workloads of the others.
pub(super) fn draw(
    subject: &Subject,
    guide: &Guide,
    options: &EpisodeOptions,
    random: &mut ChaCha12Rng,
) -> Option<Suite> {
    let moves_clocks = guide.rounds.iter().any(|pair| pair.fault == EXCUSING_FAULT);
    let is_wanted = |base: &&Suite| {
        let fits = match &guide.workload {
            Some(kind) => return *kind == base.workload.kind,
            None if guide.has_sized_values => value_sizes::takes_sizes(base),
            // Other workloads show more of what a crash point loses, and no lease is judged after a fault of a clock.
            None => !has_leases(base) || (guide.crash_points.is_none() && !moves_clocks),
        };
        fits && !guide.avoided.contains(&subject.workload_of(base))
    };
    let fitting = Vec::from_iter(subject.bases.iter().filter(|base| guide.start.takes(base)));
    let wanted = Vec::from_iter(fitting.iter().copied().filter(is_wanted));
    // Grown clusters give some workloads episodes of their own, and leases need a long calm end. So the others weigh more.
    let weight = |base: &&Suite| {
        if Start::ManyKeys.takes(base) || has_leases(base) { 1 } else { options.new_cluster_workload_weight }
    };
    let drawn = *wanted.choose_weighted(random, weight).ok().or_else(|| fitting.choose(random))?;
    let facts = drawn.system.facts();
    // A few clients cannot serve many workloads, and each node of an eventually consistent store must agree on every key.
    let can_mix = workloads::takes_further_kinds(&drawn.workload.kind)
        && facts.limits.clients.is_none()
        && facts.converges_ns.is_none();
    Some(if guide.has_all_workloads && can_mix { mixed(drawn, &wanted) } else { drawn.clone() })
}

/// One suite with all of these workloads that can share a run, and with their checks.
fn mixed(drawn: &Suite, bases: &[&Suite]) -> Suite {
    let is_register = |base: &&Suite| base.workload.kind == "register";
    let mut suite =
        [drawn].into_iter().chain(bases.iter().copied()).find(is_register).unwrap_or(drawn).clone();
    // Beside other workloads, so many acquires can time out that the episode is vacuous.
    for base in bases.iter().filter(|base| base.workload.kind != "lock") {
        let kind = &base.workload.kind;
        if workloads::further_kinds().any(|further| further == kind)
            && suite.workload.kinds().all(|own| own != kind)
        {
            suite.workload.also.push((kind.clone(), base.workload.settings.clone()));
            let is_new = |used: &&suite::CheckUse| suite.checks.iter().all(|own| own.check != used.check);
            suite.checks.extend(Vec::from_iter(base.checks.iter().filter(is_new).cloned()));
        }
    }
    suite
}

/// The suite with each of its workloads alone, without the checks of the others. With a check of calls, only the workloads
/// that it judges get one. With any other check, only the first workload does.
pub fn single_workloads(mixed: &Suite, check: Option<&str>) -> Vec<Suite> {
    let judges = |check: &str, kind: &str| mixed.workload.judged_by(check).contains(&kind);
    let is_of_calls = |check: &str| !mixed.workload.judged_by(check).is_empty();
    let is_wanted = |kind: &str| match check {
        Some(check) if is_of_calls(check) => judges(check, kind),
        Some(_) => kind == mixed.workload.kind,
        None => true,
    };
    let alone = |(kind, settings): (&str, &Params)| {
        let mut suite = mixed.clone();
        suite.checks.retain(|used| judges(&used.check, kind) || !is_of_calls(&used.check));
        (suite.workload.kind, suite.workload.settings) = (kind.to_owned(), settings.clone());
        suite.workload.also.clear();
        suite
    };
    mixed.workload.parts().filter(|(kind, _)| is_wanted(kind)).map(alone).collect()
}

impl Subject {
    /// The workloads of a suite that a violation of this check belongs to, as in [`Self::workload_of`].
    pub fn workloads_behind(&self, check: &str, suite: &Suite) -> BTreeSet<String> {
        single_workloads(suite, Some(check)).iter().map(|single| self.workload_of(single)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::episode;
    use crate::options::SearchOptions;

    #[test]
    fn an_episode_has_all_workloads_but_the_avoided_ones_and_each_can_be_taken_alone() {
        let etcd = Subject::from_store("etcd-gateway", &[], &suite::registry()).unwrap();
        let etcd = Subject { failover_ns: 1_000_000_000, ..etcd };
        let sets = etcd.bases.iter().find(|base| base.workload.kind == "set").unwrap();
        let guide =
            Guide { has_all_workloads: true, avoided: vec![etcd.workload_of(sets)], ..Guide::default() };
        let suite = episode::draw(&etcd, 1, &guide, &SearchOptions::TUNED).unwrap().unwrap().suite;
        assert_eq!(Vec::from_iter(suite.workload.kinds()), ["register", "watch", "lease"]);
        for (check, kind) in [("watch-order", "watch"), ("lost-commits", "register"), ("audit", "register")] {
            let [single] = &single_workloads(&suite, Some(check))[..] else { panic!("{check}") };
            let read = episode::Episode::new(single, &etcd).unwrap().suite;
            assert_eq!(Vec::from_iter(read.workload.kinds()), [kind]);
        }
    }

    #[test]
    fn all_workloads_but_locks_share_a_run_and_the_reader_says_why_it_refuses_further_workloads() {
        let subject = Subject::from_store("raftkv", &[], &suite::registry()).unwrap();
        let guide = Guide { has_all_workloads: true, ..Guide::default() };
        for seed in 0..20 {
            let suite = episode::draw(&subject, seed, &guide, &SearchOptions::TUNED).unwrap().unwrap().suite;
            let kinds = Vec::from_iter(suite.workload.kinds());
            assert_eq!(kinds, ["register", "set", "append", "counter"]);
        }
        for (workload, why) in [
            ("register, also: [echo]", "further workload"),
            ("register, also: [set, set]", "further workload"),
            ("unique-ids, also: [set]", "runs only alone"),
            ("register, clients: 1, also: [set]", "each workload needs a client"),
        ] {
            let head = "version: 1\nname: x\nsystem: { use: raftkv, nodes: 3 }\nduration: 1s";
            let problems =
                subject.store.read(&format!("{head}\nworkload: {{ kind: {workload} }}\n")).unwrap_err();
            assert!(problems.to_string().contains(why), "{problems}");
        }
    }
}
