//! What a search says when it turns from its episodes to a finding.

use std::time::Duration;

use judge::localized;
use suite::Language;

use super::count::{Noun, count};

pub(crate) fn reproducing(findings: usize, language: Language) -> String {
    let findings = count(findings as u64, Noun::NewFindings, language);
    localized!(language, "正在复现 {findings}；按 Ctrl-C 可跳过", "reproducing {findings}; Ctrl-C skips that")
}

pub(crate) fn trying_at_true_speed(id: &str, limit: Duration, language: Language) -> String {
    let limit = units::duration_text(limit.as_secs_f64().ceil() as u64 * 1_000_000_000);
    localized!(
        language,
        "{id} 是在时钟加速时发现的。正在以 1x 重试，最多 {limit}；按 Ctrl-C 可跳过",
        "{id} was found with faster clocks. Trying it at 1x for up to {limit}; Ctrl-C skips that"
    )
}
