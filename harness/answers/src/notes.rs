//! What an answer has to say about the way in which its run went: the versions, and what lies beside its question.
//!
//! Invariant: no note says that the situation of the row did not come about. That is an omission of the judge, and changes the verdict.

use judge::{INVARIANTS, Item, Judgement, LOAD, Omission};
use stores::described::{DIGEST, LOCAL_READ};
use suite::{Bilingual, localized};

pub(crate) fn of_run(judgement: &Judgement) -> Vec<Bilingual> {
    let Some(record) = &judgement.recorded.record else { return Vec::new() };
    let mut notes = Vec::from_iter(judgement.judged.exercised.omissions.iter().filter_map(of_application));
    let Some(Bilingual { en, zh }) = judge::versions_of_nodes(&judgement.plan, record) else { return notes };
    notes.push(Bilingual { en: en + ".", zh: zh + "。" });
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
