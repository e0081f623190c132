//! Numbers with their nouns. English needs a singular and a plural, and Chinese a measure word.

use checker::verdict::counted;
use suite::{Language, localized};

#[derive(Clone, Copy)]
pub(super) enum Noun {
    Calls,
    Episodes,
    Faults,
    Findings,
    KnownFindings,
    LeaderChanges,
    Reruns,
    Restarts,
    Runs,
    Times,
}

pub(super) fn count(number: u64, noun: Noun, language: Language) -> String {
    let (zh, en) = match noun {
        Noun::Calls => ("次调用", "calls"),
        Noun::Episodes => ("轮测试", "episodes"),
        Noun::Faults => ("次故障", "faults"),
        Noun::Findings => ("个问题", "findings"),
        Noun::KnownFindings => ("个已知问题", "known findings"),
        Noun::LeaderChanges => ("次 leader 切换", "leader changes"),
        Noun::Reruns => ("次重跑", "reruns"),
        Noun::Restarts => ("次重启", "restarts"),
        Noun::Runs => ("次运行", "runs"),
        Noun::Times => ("次", "times"),
    };
    let english =
        if matches!(noun, Noun::Times) && number == 1 { "once".to_owned() } else { counted(number, en) };
    localized!(language, "{number} {zh}", english)
}
