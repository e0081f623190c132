//! What a search says about its calibration and its work on findings, while it runs.

use std::time::Duration;

use checker::history::visible;
use suite::{Language, localized};

/// A time in whole seconds.
fn seconds(time: Duration) -> String {
    units::duration_text((time.as_secs_f64().ceil() as u64).saturating_mul(1_000_000_000))
}

pub(crate) fn calibrating(has_started: bool, language: Language) -> String {
    match has_started {
        false => localized!(language, "正在启动第一个集群", "starting the first cluster"),
        true => localized!(language, "正在测量故障切换时间", "measuring the failover time"),
    }
}

pub(crate) fn calibrated(failover_ns: u64, speed: u32, language: Language) -> String {
    let failover = units::duration_text(failover_ns);
    localized!(
        language,
        "故障按 {failover} 的故障切换时间安排，时钟速度为 {speed}x",
        "faults are timed for a failover time of {failover}, and time runs at {speed}x"
    )
}

pub(crate) fn too_short(start_ns: u64, sufficient: Duration, language: Language) -> String {
    let (start, time) = (seconds(Duration::from_nanos(start_ns)), seconds(sufficient));
    localized!(
        language,
        "--for 对这个存储来说太短，它的集群启动需要 {start}。请使用 --for {time}",
        "--for is too short for this store, whose cluster needs {start} to start. Use --for {time}"
    )
}

pub(crate) fn reproducing(id: &str, limit: Duration, language: Language) -> String {
    let (id, limit) = (visible(id), seconds(limit));
    localized!(
        language,
        "正在复现 {id}，最多 {limit}；按 Ctrl-C 可跳过",
        "reproducing {id} for up to {limit}; Ctrl-C skips that"
    )
}

pub(crate) fn reducing(step: &str, time_left: Duration, language: Language) -> String {
    let (step, left) = (visible(step), seconds(time_left));
    localized!(language, "正在精简，最多还需 {left}：{step}", "reducing for up to {left}: {step}")
}

pub(crate) fn trying_at_true_speed(id: &str, language: Language) -> String {
    localized!(
        language,
        "{id} 出现在一个为节省时间而加速了时钟的集群中，正在以 1x 重试",
        "{id} came from a cluster whose clocks the hunt had sped up, so it is tried at 1x"
    )
}
