//! Shrinks a proof in which several registers are read together.
//!
//! Invariant: leaving this out of a history that is linearizable leaves one that is. That is so for transactions that only read,
//! and for one that writes if no remaining one saw any of what it wrote.

use rustc_hash::FxHashSet;

use super::KeptCall;
use crate::history::Value;
use crate::linearizability::Call;
use crate::linearizability::projections::{ProjectedEffect, effects};
use crate::sort;

/// Leaves out what may be left out of this range.
pub(super) fn without<'h>(kept: &[KeptCall<'h>], range: std::ops::Range<usize>) -> Vec<KeptCall<'h>> {
    let writes = |call: &Call<'_>| of(call).any(|(_, effect)| effect.put.is_some());
    let stays = |at: usize, kept: &KeptCall<'h>| !range.contains(&at) || writes(&kept.call);
    let mut rest: Vec<KeptCall<'h>> =
        kept.iter().enumerate().filter(|(at, kept)| stays(*at, kept)).map(|(_, kept)| *kept).collect();
    let chosen: FxHashSet<usize> = kept[range.clone()].iter().map(|kept| kept.position).collect();
    loop {
        let before = rest.len();
        let effects = rest.iter().flat_map(|kept| of(&kept.call));
        let seen: FxHashSet<(&Value, &Value)> =
            effects.filter_map(|(register, effect)| Some((register, effect.found?))).collect();
        rest.retain(|kept| {
            let mut put = of(&kept.call).filter_map(|(register, effect)| Some((register, effect.put?)));
            !chosen.contains(&kept.position) || put.any(|put| seen.contains(&put))
        });
        // One that was left out saw something, too.
        if rest.len() == before {
            return rest;
        }
    }
}

/// Extends `picked` transitively with the calls that wrote the values which the picked calls read.
pub(super) fn makers(calls: &[Call<'_>], mut picked: Vec<usize>) -> Vec<usize> {
    let put = |(at, call)| {
        let of = of(call).filter_map(|(register, effect)| Some((register, effect.put?)));
        of.map(move |put| (put, at)).collect::<Vec<_>>()
    };
    let mut made: Vec<((&Value, &Value), usize)> = calls.iter().enumerate().flat_map(put).collect();
    sort::by(&mut made, Ord::cmp);
    let mut known: FxHashSet<usize> = picked.iter().copied().collect();
    let mut next = 0;
    while let Some(&at) = picked.get(next) {
        next += 1;
        for found in of(&calls[at]).filter_map(|(register, effect)| Some((register, effect.found?))) {
            let from = made.partition_point(|entry| entry.0 < found);
            let makers = made[from..].iter().take_while(|entry| entry.0 == found).map(|entry| entry.1);
            picked.extend(makers.filter(|&maker| known.insert(maker)));
        }
    }
    picked
}

/// The effect of a call on each register; empty if the call has no such effects.
fn of<'h>(call: &Call<'h>) -> impl Iterator<Item = (&'h Value, ProjectedEffect<'h>)> {
    effects(call).into_iter().flatten()
}
