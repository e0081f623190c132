//! Explains the verdicts, the times and the marks of a table.
//!
//! Invariant: it explains only what the table has, and says so if cells were judged by the rules of an older release.

use suite::scenario::FaultModel;
use suite::{Language, localized};

use super::words::{self, VERDICTS};
use super::{OUTSIDE_MARK, noise};
use crate::AnswerVerdict;
use crate::profile::Profile;
use crate::sentences::duration;

/// The rules by which the cells were judged. A terminal shows only this part of the legend.
pub(super) fn limits(profile: &Profile, language: Language) -> Vec<String> {
    let mut lines = Vec::new();
    if let Some(ms) = profile.outage_limit_ms {
        let limit = duration(ms, language);
        lines.push(localized!(
            language,
            "所有列的中断上限都是 {limit}（`--outage-limit`）。",
            "The outage limit is {limit} in all columns (`--outage-limit`)."
        ));
    }
    let weaker = judge::read_after_write_note();
    for column in &profile.columns {
        if column.cells.values().flat_map(|cell| &cell.answer).any(|answer| answer.notes.contains(&weaker)) {
            let (store, note) = (checker::history::visible(&column.title), weaker.text(language));
            lines.push(localized!(language, "{store}：{note}。", "{store}: {note}."));
        }
    }
    lines.extend(older_cells(profile, language));
    lines
}

pub(super) fn lines(profile: &Profile, language: Language) -> Vec<String> {
    let mut lines = limits(profile, language);
    for verdict in VERDICTS {
        if profile.answers().any(|answer| answer.verdict == verdict) {
            let word = words::verdict(verdict, language);
            let meaning = meaning(verdict, language);
            lines.push(localized!(language, "`{word}`：{meaning}", "`{word}`: {meaning}"));
        }
    }
    if profile.answers().any(|answer| answer.service.is_some()) {
        lines.extend(results(language));
        lines.extend(noise::legend(profile, language));
    }
    if profile.rows.iter().any(|row| row.fault_model == FaultModel::Outside) {
        lines.push(localized!(
            language,
            "{OUTSIDE_MARK}：超出故障模型，共识协议不承诺能承受这种故障。",
            "{OUTSIDE_MARK}: outside the fault model. Consensus does not promise to survive this fault."
        ));
    }
    lines
}

/// The meaning of the times, for the top of a page whose legend is many screens further down.
pub(super) fn times_in_short(language: Language) -> String {
    localized!(
        language,
        "下面各表中，“不可用”是读写都得不到确认的最长时段，箭头比较的是故障前和故障期间。完整的说明在页面末尾。",
        " In the tables below, \"down\" is the longest time in which neither a read nor a write was acknowledged, and an arrow \
         leads from before the fault to during it. The whole legend is at the end of the page."
    )
}

fn meaning(verdict: AnswerVerdict, language: Language) -> String {
    match verdict {
        AnswerVerdict::Safe => localized!(
            language,
            "数据完好，服务及时恢复。几次运行不等于证明。",
            "the data was kept, and the service was back in time. A few runs are not a proof."
        ),
        AnswerVerdict::Stalls => localized!(
            language,
            "故障没有损害数据，但写入或读取的中断超过了上限，或一直持续到故障结束。没有多数派时，后者不可避免。",
            "the fault harmed no data, but writes or reads stopped for longer than the limit, or until the fault ended. Without a \
             majority, the latter is unavoidable."
        ),
        AnswerVerdict::NeedsOperator => localized!(
            language,
            "有节点或整个集群没有自行恢复，或有节点崩溃而故障无法解释。",
            "a node or the whole cluster did not recover by itself, or a node crashed and the fault does not explain that."
        ),
        AnswerVerdict::Unsafe => localized!(
            language,
            "故障导致了写入丢失、读到旧值或其他违规。",
            "the fault led to a lost write, a stale read or another violation."
        ),
        AnswerVerdict::UnsafeWithoutFault => localized!(
            language,
            "没有故障时存储也违反检查，这个故障没有带来更多违规。",
            "the store violates a check even without a fault, and this fault added no violation."
        ),
        AnswerVerdict::NotTested => localized!(
            language,
            "这种情形不适用、无法注入，或运行无法给出结论。",
            "the situation does not apply, the fault could not be injected, or the run could not tell."
        ),
    }
}

fn results(language: Language) -> [String; 3] {
    [
        localized!(
            language,
            "单元格先说数据受到的损害，再说服务的中断。没有提到的部分，就是没有发现损害，或中断在噪声范围内。",
            "A cell names the harm to the data, and then the outage. If it names none, no harm was seen, or \
             no outage beyond the noise."
        ),
        localized!(
            language,
            "中断是没有任何写入或读取得到确认的最长时段，“不可用”指两者都中断。如果它持续到故障结束，给出的是此后到第一次应答的时间，而不是 raftcheck 自己的等待。",
            "An outage is the longest time in which no write, or no read, was acknowledged; \"down\" means both. If it lasted until \
             the fault ended, the cell gives the time from then to the first answer, and not raftcheck's own wait."
        ),
        localized!(
            language,
            "结果取决于时机的行会运行多次，一次违规就足以判为不安全。",
            "A row whose outcome depends on timing runs several times, and one violation makes it `unsafe`."
        ),
    ]
}

fn older_cells(profile: &Profile, language: Language) -> Option<String> {
    let older = profile.verdicts_without_limit();
    (older > 0).then(|| {
        localized!(
            language,
            "有 {older} 个单元格来自旧版本：它的上限是存储自身故障切换时间的倍数，只看写入，给出的时间可能包含 raftcheck 自己的等待。",
            "An older release has judged {older} of the cells. Its limit was a multiple of the store's own failover time and held \
             only for writes, and its times may include raftcheck's own wait."
        )
    })
}
