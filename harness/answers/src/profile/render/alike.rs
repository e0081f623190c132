//! Whether two cells have the same result, so that the page need not set them apart.
//!
//! Invariant: only numbers may differ between such cells, and only by what a second run of one store could differ.

use crate::{Answer, Outage, Service};
use suite::NotTested;

/// A time must be this many times another one to be a different result.
const FACTOR: u64 = 3;
const OUTAGE_DIFFERENCE_MS_MIN: u64 = 2_000;
const LATENCY_DIFFERENCE_US_MIN: u64 = 50_000;

pub(super) fn are_alike(one: &Answer, other: &Answer) -> bool {
    let result = |answer: &Answer| {
        let numbers = answer.numbers.as_ref();
        (
            (answer.verdict, answer.data, answer.stall),
            numbers.map(|numbers| (numbers.lost_writes > Some(0), numbers.recovery)),
            answer.not_tested.as_ref().map(NotTested::is_inapplicable),
        )
    };
    result(one) == result(other)
        && one.brief_notes == other.brief_notes
        && one.service.zip(other.service).is_none_or(|(one, other)| have_like_service(&one, &other))
}

fn have_like_service(one: &Service, other: &Service) -> bool {
    let latency = |service: &Service| service.during_fault?.median_latency_us;
    let outages = [one.writes.zip(other.writes), one.reads.zip(other.reads)];
    outages.into_iter().flatten().all(|(one, other)| are_like_outages(one, other))
        && latency(one)
            .zip(latency(other))
            .is_none_or(|(one, other)| are_close(one, other, LATENCY_DIFFERENCE_US_MIN))
}

fn are_like_outages(one: Outage, other: Outage) -> bool {
    let own_ms = |outage: Outage| outage.after_healing_ms.unwrap_or(outage.ms);
    (one.lasted_until_healing, one.has_ended) == (other.lasted_until_healing, other.has_ended)
        && are_close(own_ms(one), own_ms(other), OUTAGE_DIFFERENCE_MS_MIN)
}

fn are_close(one: u64, other: u64, difference_min: u64) -> bool {
    one.abs_diff(other) < difference_min || one.max(other) < one.min(other).saturating_mul(FACTOR)
}
