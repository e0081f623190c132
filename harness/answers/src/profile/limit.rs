//! The outage limit of a profile.
//!
//! Invariant: the answers of one profile are judged by one limit. Only answers of older releases, which had none, may stand beside
//! them, and the legend counts those.

use util::exit::Failure;

use super::Profile;
use crate::{Answer, AnswerVerdict, NS_PER_MS};

/// The milliseconds of a limit such as `5s`.
pub fn parse(text: &str) -> Result<u64, String> {
    match units::duration(text).map_err(|error| error.to_string())? / NS_PER_MS {
        0 => Err("the limit must be at least 1ms; the default is 5s".to_owned()),
        ms => Ok(ms),
    }
}

/// A limit as it is written after `--outage-limit`.
pub fn text(ms: u64) -> String {
    units::duration_text(ms.saturating_mul(NS_PER_MS))
}

/// The two limits as texts, if both profiles have one and they differ.
pub(super) fn conflict(one: &Profile, other: &Profile) -> Option<[String; 2]> {
    let limits = [one.outage_limit_ms?, other.outage_limit_ms?];
    (limits[0] != limits[1]).then(|| limits.map(text))
}

/// Fails if an update would keep answers that another limit has judged.
pub(super) fn check_update(plan: &Profile, saved: &Profile) -> Result<(), Failure> {
    let keeps_answers = saved.columns.iter().any(|column| {
        let is_kept =
            |answer: &Answer| plan.column(&column.title).is_none() || !plan.selection.has_row(&answer.id());
        column.answers().any(|answer| answer.service.is_some() && is_kept(answer))
    });
    match conflict(plan, saved) {
        Some([wanted, used]) if keeps_answers => Err(Failure::usage(format!(
            "the other answers of this profile were judged by an outage limit of {used}, and not of {wanted}. Update it with \
             --outage-limit {used}, or measure the whole profile again"
        ))),
        _ => Ok(()),
    }
}

impl Profile {
    /// The number of verdicts from releases that compared an outage with the store's own failover time.
    pub(super) fn verdicts_without_limit(&self) -> usize {
        let is_older = |answer: &&Answer| answer.service.is_none() && answer.runs.is_empty();
        self.answers().filter(|answer| answer.verdict != AnswerVerdict::NotTested).filter(is_older).count()
    }

    /// A warning if this profile has an outage limit, but contains verdicts that an older release reached
    /// without that limit.
    pub fn mixed_limits(&self) -> Option<String> {
        let limit = text(self.outage_limit_ms?);
        let older = self.verdicts_without_limit();
        (older > 0).then(|| {
            format!(
                "an older release has judged {older} of the cells by the store's own failover time, and not by the outage limit \
                 of {limit}. Measure them again before you compare their stalls"
            )
        })
    }
}
