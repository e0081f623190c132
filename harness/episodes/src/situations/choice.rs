//! Chooses the pairs of a situation and a fault that the rounds of an episode aim at. What is missing comes first.

use std::collections::{BTreeMap, BTreeSet};

use rand::seq::IndexedRandom;
use rand_chacha::ChaCha12Rng;

use super::{Pair, PairCounts, READ_ERROR, Situation};
use crate::options::RoundOptions;
use crate::overlaps::choice::Layout;

/// The situations, the faults and the overlaps that a store allows.
#[derive(Clone, Debug, Default)]
pub struct Offer {
    pub situations: Vec<Situation>,
    pub faults: Vec<String>,
    pub overlaps: Layout,
}

impl Offer {
    fn pairs(&self) -> impl Iterator<Item = Pair> {
        let with_faults =
            |&situation| self.faults.iter().map(move |fault| Pair { situation, fault: fault.clone() });
        self.situations.iter().flat_map(with_faults)
    }

    pub fn has(&self, pair: &Pair) -> bool {
        self.situations.contains(&pair.situation) && self.faults.contains(&pair.fault)
    }

    /// Each of its pairs with the count 0.
    pub fn unreached(&self) -> PairCounts {
        let mut counts = PairCounts::default();
        self.pairs().for_each(|pair| counts.count(&pair, 0));
        counts
    }
}

/// Everything that the choice depends on.
pub struct PairChooser<'a> {
    pub options: &'a RoundOptions,
    pub offer: &'a Offer,
    /// What all hunts in this folder have reached, and this one alone.
    pub all_hunts: &'a PairCounts,
    pub this_hunt: &'a PairCounts,
    /// The faults and actions to leave out.
    pub banned: &'a [String],
    /// The size of the largest cluster that the episode can have.
    pub nodes_max: u16,
}

impl PairChooser<'_> {
    /// The next pair, which is added to those that this hunt has `aimed` at. They count at once, because episodes run side by side,
    /// and because a pair that the store never reaches must not be tried for ever.
    pub fn choose(&self, aimed: &mut PairCounts, random: &mut ChaCha12Rng) -> Option<Pair> {
        let pairs: Vec<Pair> = self.offer.pairs().filter(|pair| self.is_possible(pair)).collect();
        let situations = BTreeSet::from_iter(pairs.iter().map(|pair| pair.situation));
        let loads: BTreeMap<Situation, f64> =
            situations.into_iter().map(|situation| (situation, self.load(situation, aimed))).collect();
        let least = loads.values().copied().fold(f64::INFINITY, f64::min);
        let of_situation =
            |pair: &Pair| (1.0 + loads[&pair.situation] - least).powi(-self.options.situation_decay);
        let chosen =
            pairs.choose_weighted(random, |pair| self.weight(pair, aimed) * of_situation(pair)).ok()?;
        aimed.count(chosen, 1);
        Some(chosen.clone())
    }

    fn is_possible(&self, pair: &Pair) -> bool {
        let is_banned = |fault: &str| self.banned.iter().any(|banned| banned == fault);
        let situation = pair.situation.description();
        let fault = if pair.fault == READ_ERROR { "disk-error" } else { &pair.fault };
        situation.nodes_min <= self.nodes_max
            && !is_banned(fault)
            && !(situation.needs_partition && is_banned("partition"))
    }

    /// How much attention a situation has had. Some come about in most episodes, and others only in their own rounds.
    fn load(&self, situation: Situation, aimed: &PairCounts) -> f64 {
        let sum = |counts| self.offer.faults.iter().map(|fault| times(counts, situation, fault)).sum::<f64>();
        sum(aimed) + sum(self.this_hunt).sqrt()
    }

    fn weight(&self, pair: &Pair, aimed: &PairCounts) -> f64 {
        let options = self.options;
        let silence = nemesis::traits::silence(&pair.fault);
        let weighted = options.fault_weights.iter().find(|(fault, _)| Some(*fault) == silence);
        let of_fault = weighted.map_or(1.0, |(_, weight)| *weight);
        let sum = |counts| {
            self.offer.situations.iter().map(|situation| times(counts, *situation, &pair.fault)).sum::<f64>()
        };
        // A fault may have no effect, such as a full disk that nobody writes to. It then keeps a part of its lead.
        let is_new_fault = sum(self.this_hunt) == 0.0;
        let of_novelty =
            if is_new_fault { options.new_fault_factor.powf(1.0 / (1.0 + 2.0 * sum(aimed))) } else { 1.0 };
        let tried = times(aimed, pair.situation, &pair.fault)
            + times(self.all_hunts, pair.situation, &pair.fault).sqrt();
        of_fault * of_novelty / (1.0 + tried).powi(options.pair_decay)
    }
}

fn times(counts: &PairCounts, situation: Situation, fault: &str) -> f64 {
    counts.get(situation, fault).unwrap_or(0) as f64
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;

    use super::*;
    use crate::options::SearchOptions;

    fn offer() -> Offer {
        let faults = ["kill", "partition", "pause", "clock", READ_ERROR, "compact", "defragment"];
        Offer {
            situations: Situation::ALL.to_vec(),
            faults: faults.map(str::to_owned).to_vec(),
            ..Offer::default()
        }
    }

    fn chosen(chooser: &PairChooser<'_>, rounds: usize, seed: u64) -> PairCounts {
        let (mut aimed, mut random) = (PairCounts::default(), ChaCha12Rng::seed_from_u64(seed));
        (0..rounds).for_each(|_| drop(chooser.choose(&mut aimed, &mut random)));
        aimed
    }

    #[test]
    fn a_short_hunt_aims_at_each_fault_and_a_longer_one_at_more_pairs_than_chance_would() {
        let (offer, reached) = (offer(), PairCounts::default());
        let with = |options| PairChooser {
            options,
            offer: &offer,
            all_hunts: &reached,
            this_hunt: &reached,
            banned: &[],
            nodes_max: 5,
        };
        let (tuned, uniform) = (with(&SearchOptions::TUNED.rounds), with(&SearchOptions::UNIFORM.rounds));
        for seed in 0..testkit::rounds(5).into() {
            assert_eq!(chosen(&tuned, 15, seed).faults().len(), offer.faults.len());
            assert!(chosen(&tuned, 100, seed).share().0 > chosen(&uniform, 100, seed).share().0);
        }
    }

    #[test]
    fn nothing_is_chosen_that_is_left_out_or_needs_more_nodes() {
        let (offer, reached) = (offer(), PairCounts::default());
        let banned = ["partition", "disk-error", "compact"].map(str::to_owned);
        let options = &SearchOptions::TUNED.rounds;
        let aimed = chosen(
            &PairChooser {
                options,
                offer: &offer,
                all_hunts: &reached,
                this_hunt: &reached,
                banned: &banned,
                nodes_max: 3,
            },
            200,
            1,
        );
        assert_eq!(aimed.faults(), ["clock", "defragment", "kill", "pause"]);
        assert!(aimed.situations().iter().all(|situation| !situation.description().needs_partition));
    }
}
