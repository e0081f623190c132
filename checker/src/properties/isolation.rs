//! `isolation`: transactions show no anomaly that their isolation level forbids.
//!
//! A `txn` is a list of steps `[function, key, value]`: `r` with `append` on lists, or `r` with `w` on registers. Written values must
//! be unique. [`crate::transactions`] decides every level. No level allows a store to lose a commit, although the weaker ones allow
//! reads that miss it. So [`lost`] also compares the commits with the final reads.

mod lost;

use super::by_key::undecided;
use super::{Applies, Harm, PropertyInput, PropertyKind, Run};
use crate::history::formats::Specification;
use crate::linearizability::{self, FailedCas};
use crate::params::{Param, Params, Setting, SettingType};
use crate::sort;
use crate::transactions::{self, Consistency, Isolation, Objects, Transactions};
use crate::verdict::{Budget, Verdict};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::ISOLATION,
    summary: "Transactions show no anomaly that their isolation level forbids, and no committed one is lost.",
    example: "checks: [isolation]",
    settings: &[Setting {
        name: "level",
        kind: SettingType::Word(&Isolation::WORDS),
        default: Some("strict-serializable"),
        doc: "The isolation level that the store promises.",
    }],
    needs: PropertyInput::History,
    shows: Harm::WrongAnswer,
    applies: Applies::WithItsWorkload,
    judge,
};

fn judge(run: &Run<'_>, params: &Params, budget: &Budget<'_>) -> Verdict {
    let level = match params.0.get("level") {
        Some(Param::Text(word)) => match Isolation::named(word) {
            Some(level) => level,
            None => return undecided(format!("this raftcheck knows no isolation level called {word}")),
        },
        _ => Isolation::default(),
    };
    let (all, objects) = match Transactions::of(run.history) {
        Ok(read) => read,
        Err(reason) => return undecided(reason),
    };
    let commits = match lost::judge(run, &all, objects, level) {
        Ok(commits) => commits,
        Err(lost) => return lost,
    };
    match anomalies(run, &all, objects, level, budget) {
        Verdict::Holds(coverage) => Verdict::Holds(commits.qualify(coverage)),
        Verdict::Violated(mut proof) => {
            // The report of a run shows evidence by time, not in the order of the cycle.
            sort::by_number(&mut proof.evidence, |evidence| evidence.start);
            Verdict::Violated(proof)
        }
        undecided @ Verdict::Inconclusive(_) => undecided,
    }
}

/// The check `lost-commits` on transactions. It knows no level, so it assumes a weak one.
pub(super) fn lost_commits(run: &Run<'_>) -> Verdict {
    match Transactions::of(run.history) {
        Ok((all, objects)) => match lost::judge(run, &all, objects, Consistency::ReadCommitted.into()) {
            Ok(commits) => commits.verdict(),
            Err(lost) => lost,
        },
        Err(reason) => undecided(reason),
    }
}

fn anomalies(
    run: &Run<'_>,
    all: &Transactions,
    objects: Objects,
    level: Isolation,
    budget: &Budget<'_>,
) -> Verdict {
    if objects == Objects::Lists || level != Isolation::default() {
        return transactions::check_at(all, objects, level, budget);
    }
    // Strict serializability is linearizability of each group of registers, which is decided group by group.
    match transactions::check_at(all, objects, Consistency::ReadCommitted.into(), budget) {
        dirty @ Verdict::Violated(_) => dirty,
        _ => linearizability::check_recording(
            run.history,
            Specification::MultiRegister,
            FailedCas::Drop,
            budget,
        ),
    }
}
