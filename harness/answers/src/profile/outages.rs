//! Whether an outage is longer than that of a baseline by more than noise can explain.
//!
//! Invariant: the longest outage of the baseline's runs is compared with the shortest of the new ones. The time for which a scenario
//! holds its fault is never a growth, because it follows the measured failover time.

use serde::Serialize;
use suite::{Language, localized};

use super::RowHeading;
use crate::sentences::duration;
use crate::{Answer, Numbers, Outage, RunResult, Service};

/// A busy host may delay a process by this much.
const NOISE_MS_MIN: u64 = 2_000;
/// By bad luck, a run may need an election that the baseline did not, and its vote may be split.
const NOISE_FAILOVERS: u64 = 2;
/// Election timeouts are drawn from a range whose end is usually twice its beginning.
const NOISE_FACTOR: u64 = 2;
/// After the healing, nodes start and replay their logs, which depends on the speed of the host.
const NOISE_FACTOR_AFTER_HEALING: u64 = 3;
/// An outage that has crossed the limit is still the baseline's outage if it has grown by at most this share.
const BORDERLINE_PERCENT: u64 = 25;

const MEASURES: [Measure; 4] = [
    Measure { calls: Calls::Writes, is_after_healing: false },
    Measure { calls: Calls::Reads, is_after_healing: false },
    Measure { calls: Calls::Writes, is_after_healing: true },
    Measure { calls: Calls::Reads, is_after_healing: true },
];

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
enum Calls {
    Writes,
    Reads,
}

/// One of the times that are compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Measure {
    calls: Calls,
    is_after_healing: bool,
}

/// An outage that has grown beyond its noise.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Growth {
    #[serde(flatten)]
    pub(super) measure: Measure,
    before_ms: u64,
    now_ms: u64,
    /// The longest outage that would have passed.
    allowed_ms: u64,
}

/// The outages of one cell of a baseline.
pub(super) struct KnownOutages<'a> {
    pub(super) row: &'a RowHeading,
    pub(super) before: &'a Answer,
    /// The failover time of the baseline, or 0 if it has none.
    pub(super) failover_ms: u64,
}

impl KnownOutages<'_> {
    pub(super) fn grown_in(&self, now: &Answer) -> Vec<Growth> {
        let growth = |measure: Measure| {
            let before_ms = self.longest(measure)?;
            let now_ms = self.shortest(now, measure)?;
            let factor = if measure.is_after_healing { NOISE_FACTOR_AFTER_HEALING } else { NOISE_FACTOR };
            let noise_ms = self.failover_ms.saturating_mul(NOISE_FAILOVERS).max(NOISE_MS_MIN);
            let allowed_ms = before_ms.saturating_mul(factor).max(before_ms.saturating_add(noise_ms));
            (now_ms > allowed_ms).then_some(Growth { measure, before_ms, now_ms, allowed_ms })
        };
        MEASURES.into_iter().filter_map(growth).collect()
    }

    /// Whether this answer is over the limit only with outages that were just below it in the baseline.
    pub(super) fn is_borderline(&self, now: &Answer) -> bool {
        let Some(service) = &now.service else { return false };
        let is_close = |(measure, now_ms): (Measure, u64)| {
            let allowed =
                |before: u64| before.saturating_add(before.saturating_mul(BORDERLINE_PERCENT) / 100);
            self.longest(measure).is_some_and(|before| now_ms <= allowed(before))
        };
        let times =
            MEASURES.into_iter().filter_map(|measure| Some((measure, self.at_least(service, measure)?)));
        let mut over_limit = times.filter(|(_, ms)| *ms > service.limit_ms).peekable();
        over_limit.peek().is_some() && over_limit.all(is_close)
    }

    /// An upper bound of the time in all runs of the baseline. `None` if one of them gives none.
    fn longest(&self, measure: Measure) -> Option<u64> {
        let Some(deciding) = &self.before.service else {
            return at_most_by_length(self.before.numbers.as_ref()?, measure);
        };
        let mut services = self.before.runs.iter().filter_map(|run| self.service_of(run));
        services.try_fold(at_most(deciding, measure)?, |longest, service| {
            Some(longest.max(at_most(service, measure)?))
        })
    }

    /// The time that every run of the ordinary case has reached, or every run of the worst case.
    fn shortest(&self, now: &Answer, measure: Measure) -> Option<u64> {
        if now.runs.is_empty() {
            return self.at_least(now.service.as_ref()?, measure);
        }
        let of_case = |is_worst_case: bool| {
            let runs = now.runs.iter().filter(|run| run.is_worst_case == is_worst_case);
            runs.filter_map(|run| self.service_of(run))
                .map(|service| self.at_least(service, measure))
                .min()?
        };
        of_case(true).max(of_case(false))
    }

    fn service_of<'r>(&self, run: &'r RunResult) -> Option<&'r Service> {
        run.service.as_ref().filter(|_| self.row.loses_majority || self.row.is_brief || !is_cut_short(run))
    }

    /// A lower bound of the time for which the store itself is responsible.
    fn at_least(&self, service: &Service, measure: Measure) -> Option<u64> {
        let outage = measure.calls.outage(service)?;
        match outage.after_healing_ms {
            after if measure.is_after_healing => after,
            _ if self.row.loses_majority => None,
            None => (!outage.lasted_until_healing).then_some(outage.ms),
            // A majority could have gone on all this time. That counts only against a baseline in which it did.
            Some(after) => {
                (outage.lasted_until_healing && !self.row.is_brief).then(|| outage.ms.saturating_sub(after))
            }
        }
    }
}

/// Whether the healing ended the outage of a run before the limit, so that another run had to decide.
pub(super) fn is_cut_short(run: &RunResult) -> bool {
    !run.is_deciding
        && run.service.is_some_and(|service| {
            service.outages().any(|outage| outage.lasted_until_healing)
                && service.outages().all(|outage| outage.ms <= service.limit_ms)
        })
}

fn at_most(service: &Service, measure: Measure) -> Option<u64> {
    let outage = measure.calls.outage(service).filter(|outage| outage.has_ended)?;
    match outage.after_healing_ms {
        Some(after) if measure.is_after_healing => Some(after),
        _ => (!outage.lasted_until_healing).then_some(outage.ms),
    }
}

/// For an answer without a [`Service`], which has only the length of an outage. The healing may have ended one that fills most of the fault.
fn at_most_by_length(numbers: &Numbers, measure: Measure) -> Option<u64> {
    let ms = match measure.calls {
        Calls::Writes => numbers.writes_unavailable_ms?,
        Calls::Reads => numbers.reads_unavailable_ms?,
    };
    (measure.is_after_healing || ms < numbers.fault_ms / 2).then_some(ms)
}

impl Calls {
    fn outage(self, service: &Service) -> Option<Outage> {
        match self {
            Calls::Writes => service.writes,
            Calls::Reads => service.reads,
        }
    }
}

impl Growth {
    pub(super) fn sentence(&self, language: Language) -> String {
        let [before, now, allowed] =
            [self.before_ms, self.now_ms, self.allowed_ms].map(|ms| duration(ms, language));
        let what = match (self.measure.calls, self.measure.is_after_healing) {
            (Calls::Writes, false) => localized!(language, "写入中断", "The outage of writes"),
            (Calls::Reads, false) => localized!(language, "读取中断", "The outage of reads"),
            (Calls::Writes, true) => {
                localized!(language, "故障结束后的写入中断", "The outage of writes after the healing")
            }
            (Calls::Reads, true) => {
                localized!(language, "故障结束后的读取中断", "The outage of reads after the healing")
            }
        };
        localized!(
            language,
            "{what}从 {before}增加到至少 {now}，而正常波动最多到 {allowed}",
            "{what} has grown from {before} to at least {now}, and noise explains up to {allowed}"
        )
    }
}
