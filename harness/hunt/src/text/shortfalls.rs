//! Why a hunt has tested too little for a pass, and what to do about that.

use checker::history::visible;
use episodes::exercised::Shortfall;
use episodes::leaks::DECIDING_CYCLES;
use suite::{Language, localized};

use super::count::{Noun, count};
use crate::summary::Summary;

impl Summary {
    /// Each reason why the hunt has tested too little for a pass, with a hint.
    pub fn shortfall_lines(&self, language: Language) -> Vec<String> {
        self.shortfalls().into_iter().map(|shortfall| line(shortfall, language)).collect()
    }
}

fn line(shortfall: Shortfall<'_>, language: Language) -> String {
    let more_time = localized!(language, "请用 --for 延长搜索时间。", "Give the hunt more time with --for.");
    match shortfall {
        Shortfall::NoFault => localized!(
            language,
            "没有一轮带故障的测试运行到结束。{more_time}",
            "No episode with a fault came to its end. {more_time}"
        ),
        Shortfall::FailingCalls(calls) => {
            let calls = calls.text(language);
            localized!(
                language,
                "{calls}。请用 `raftcheck try` 检查这个调用。如果存储过载或限流，请在存储文件的 `client.limits` 中设置较低的 `rate`。",
                "{calls}. Check that call with `raftcheck try`. If the store is overloaded or limits its rate, state a \
                 lower `rate` under `client.limits` in its file."
            )
        }
        Shortfall::VacuousEpisodes { vacuous, all, why } => {
            let all = count(all, Noun::Episodes, language);
            localized!(
                language,
                "{all}中有 {vacuous} 轮什么都没测到，最常见的原因是：{why}。",
                "{vacuous} of {all} tested nothing, most often for this reason: {why}."
            )
        }
        Shortfall::FewEpisodes { counting, needed } => {
            let episodes = count(counting, Noun::Episodes, language);
            localized!(
                language,
                "只有 {episodes}有效，而通过需要 {needed} 轮。{more_time}",
                "{episodes} tested the store, and a pass needs {needed}. {more_time}"
            )
        }
        Shortfall::FewCalls { answered, needed } => {
            let calls = count(answered, Noun::Calls, language);
            localized!(
                language,
                "存储应答了 {calls}，而这些轮次需要 {needed} 次。请减少 --jobs，并使用 --speed 1x。如果存储本来就这么慢，\
                 请改用 `rate` 较低的套件来搜索。",
                "The store answered {calls}, and these episodes need {needed}. Try fewer --jobs and --speed 1x. If the store is that slow, \
                 hunt a suite with a lower `rate`."
            )
        }
        Shortfall::NoLeaderChange => localized!(
            language,
            "leader 从未改变，所以没有测到故障切换。请用 --for 延长搜索时间，并用 --nodes 提供足够的节点。\
             如果存储从不更换 leader，请从存储文件中删去 `leader:`。",
            "The leader never changed, so no failover was tested. Give the hunt more time with --for, and enough --nodes for \
             a failover. If the store never replaces its leader, take `leader:` out of its file."
        ),
        Shortfall::SkippedFault { kind, count, why } => localized!(
            language,
            "`{kind}` 的 {count} 次注入全部被跳过：{why}。请排除这个原因，或从套件中删去该故障。",
            "`{kind}` was skipped all {count} times: {why}. Fix that, or take the fault out of the suite."
        ),
        Shortfall::UnconfirmedLeak(leak) => {
            let (fault, resource) = (visible(&leak.fault), super::scope::resource(leak.resource, language));
            localized!(
                language,
                "没有一轮测试完成 {DECIDING_CYCLES} 次 `{fault}`，所以{resource}的增长可能是泄漏，也可能是有上限的缓存。\
                 请改用更多次重复该故障的套件来搜索。",
                "No episode with {DECIDING_CYCLES} cycles of `{fault}` came to its end, so the growth of the {resource} may be a leak or a \
                 bounded cache. Hunt a suite that repeats this fault more often."
            )
        }
        Shortfall::NoLeakCheck => localized!(
            language,
            "没有一轮测试把故障重复到足以显示泄漏的次数。{more_time}",
            "No episode repeated a fault often enough to show a leak. {more_time}"
        ),
    }
}
