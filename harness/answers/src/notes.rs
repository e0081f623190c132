//! What an answer has to say about the way in which its run went: the versions, and what was left untested.

use judge::{INVARIANTS, Item, Judgement, LOAD, Omission};
use rundir::CRASH_AT;
use stores::described::{DIGEST, LOCAL_READ};
use suite::{Bilingual, localized};

pub(crate) fn of_run(judgement: &Judgement) -> Vec<Bilingual> {
    let Some(record) = &judgement.recorded.record else { return Vec::new() };
    let mut notes = Vec::from_iter(record.first_kill_after_sigterm.map(|_| {
        Bilingual::new(|language| {
            localized!(
                language,
                "有节点在收到停止请求后没有按时退出，于是被 kill，所以没有测试它的正常停止。",
                "A node did not exit in time when it was asked to stop, and was killed. So its graceful stop was not tested."
            )
        })
    }));
    notes.extend(judgement.judged.exercised.omissions.iter().filter_map(of_application));
    let Some(Bilingual { en, zh }) = judge::versions_of_nodes(&judgement.plan, record) else { return notes };
    notes.push(Bilingual { en: en + ".", zh: zh + "。" });
    if judgement.recorded.faults.spans.iter().any(|span| span.kind == CRASH_AT && span.had_no_effect()) {
        notes.push(Bilingual::new(|language| {
            localized!(
                language,
                "新版本在就绪之前没有修改任何文件，所以它只在就绪之后崩溃过。",
                "The new version changed no file before it was ready, so it crashed only after that."
            )
        }));
    }
    notes.extend(uncalled_functions(judgement));
    notes
}

fn of_application(omission: &Omission) -> Option<Bilingual> {
    let Item::PartOfCheck(check) = &omission.item else { return None };
    [LOAD, INVARIANTS]
        .contains(&check.as_str())
        .then(|| Bilingual::new(|language| localized!(language, "注意：{omission}。", "Note: {omission}.")))
}

/// Each kind of data has its own format, which a version may change.
fn uncalled_functions(judgement: &Judgement) -> Option<Bilingual> {
    let suite = &judgement.plan.suite;
    let history = judgement.recorded.history.operations().map(|call| call.op.name());
    let called =
        std::collections::BTreeSet::from_iter(history.chain(suite.functions()).chain([DIGEST, LOCAL_READ]));
    let names =
        Vec::from_iter(suite.system.facts().ops.iter().copied().filter(|name| !called.contains(name)))
            .join("`, `");
    (!names.is_empty()).then(|| {
        Bilingual::new(|language| {
            localized!(
                language,
                "没有调用 `{names}`。存储文件写了 `upgrade` 时，可以用 `raftcheck run rolling-upgrade --workload KIND` 测试它们。",
                "No client called `{names}`. With `upgrade` in the store file, `raftcheck run rolling-upgrade --workload KIND` tests them."
            )
        })
    })
}
