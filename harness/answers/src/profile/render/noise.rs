//! Keeps outages and latencies out of a cell if the store shows similar ones without a fault.
//!
//! Invariant: this changes only the text of a cell. An outage that can decide a verdict is never left out.

use suite::{Bilingual, Language, localized};

use crate::brief::{OUTAGE_MS_MIN, duration};
use crate::profile::{Column, Profile};
use crate::{Answer, Outage};

/// A time must be this many times the noise to count as an effect of the fault.
const FACTOR: u64 = 2;
/// The pause that is assumed if the control run has not recorded one. Multiplied by [`FACTOR`], it is the
/// delay that the comparison with a baseline allows for a busy host.
const ASSUMED_PAUSE_MS: u64 = 1_000;

/// A copy of an answer of this column, without the times that are within the column's noise.
pub(super) fn filter(answer: &Answer, column: &Column) -> Answer {
    let mut shown = answer.clone();
    let Some(service) = &mut shown.service else { return shown };
    // A change of the leader is independent evidence of an interruption, so it needs no margin.
    let has_new_leader = answer.numbers.as_ref().is_some_and(|numbers| numbers.leader_changes > Some(0));
    let pause_ms = control_pause_ms(column).unwrap_or(ASSUMED_PAUSE_MS);
    let noise_ms = if has_new_leader { pause_ms } else { pause_ms.saturating_mul(FACTOR) };
    let floor_ms = noise_ms.min(service.limit_ms);
    let is_clear = |outage: &Outage| outage.ms > floor_ms || outage.lasted_until_healing || !outage.has_ended;
    service.writes = service.writes.filter(is_clear);
    // Beside an outage of writes, a shorter one of reads only decides between "down" and "no writes".
    if service.writes.is_none() {
        service.reads = service.reads.filter(is_clear);
    }
    let during_us = service.during_fault.and_then(|speed| speed.median_latency_us);
    if let (Some(during_us), Some(usual_us)) = (during_us, highest_usual_latency_us(column))
        && during_us <= usual_us.saturating_mul(FACTOR)
    {
        service.during_fault = None;
        shown.brief_notes.push(Bilingual::new(|language| {
            localized!(language, "延迟在噪声范围内", "latency within the noise")
        }));
    }
    shown
}

fn control_pause_ms(column: &Column) -> Option<u64> {
    column.calibration.as_ref()?.control.longest_pause_ms
}

/// The highest median latency that any run of the column had before its fault. The control run cannot serve
/// here, because its load is much higher.
fn highest_usual_latency_us(column: &Column) -> Option<u64> {
    let of_runs = column.answers().flat_map(|answer| &answer.runs).map(|run| run.service);
    let services = column.answers().map(|answer| answer.service).chain(of_runs);
    services.filter_map(|service| service?.before_fault?.median_latency_us).max()
}

/// The lines of the legend that state the rules of [`filter`].
pub(super) fn legend(profile: &Profile, language: Language) -> [String; 2] {
    let [shortest, assumed] = [OUTAGE_MS_MIN, ASSUMED_PAUSE_MS].map(|ms| duration(ms, language));
    let mut outages = localized!(
        language,
        "短于 {shortest}的中断不显示。上限以内自行结束的中断，还必须超过无故障对照运行中最长停顿的 \
         {FACTOR} 倍；如果 leader 换了，超过该停顿即可。",
        "An outage below {shortest} is not shown. One that ended by itself within the limit must also exceed \
         {FACTOR} times the longest pause of the control run, which has no fault. If the leader changed, it \
         only has to exceed that pause."
    );
    let all = profile.columns.len();
    let unknown = profile.columns.iter().filter(|column| control_pause_ms(column).is_none()).count();
    if unknown > 0 {
        outages += &localized!(
            language,
            "{all} 个配置中有 {unknown} 个没有记录该停顿，按 {assumed}计算。",
            " The pause was not recorded for {unknown} of {all} configurations, so {assumed} is assumed."
        );
    }
    let latencies = localized!(
        language,
        "箭头比较故障前和故障期间写入延迟的中位数和速率。只有延迟超过该配置在任何故障前最高中位数的 \
         {FACTOR} 倍时才显示，否则就是“在噪声范围内”。",
        "Arrows compare the median latency and the rate of writes before the fault and during it. A latency \
         is \"within the noise\" unless it exceeds {FACTOR} times the highest median that this configuration \
         had before any fault."
    );
    [outages, latencies]
}
