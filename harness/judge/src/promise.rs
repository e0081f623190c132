//! Says by which promise a run was judged, if its store file states a weaker one than linearizability.

use checker::properties::Applies;
use checker::properties::names::READ_AFTER_WRITE;
use stores::facts::Consistency;
use suite::{Bilingual, Suite, localized};

use super::evidence::RecordedRun;
use super::judged::Check;

/// The sentence for a suite that holds its store to `read-after-write`, and not to linearizability.
pub fn weaker_promise(suite: &Suite) -> Option<Bilingual> {
    let has = |check: &str| suite.checks.iter().any(|used| used.check == check);
    let is_weaker = suite.system.facts().consistency == Consistency::ReadAfterWrite;
    (is_weaker && has(READ_AFTER_WRITE) && !has(Consistency::Linearizable.word())).then(read_after_write_note)
}

pub fn read_after_write_note() -> Bilingual {
    Bilingual::new(|language| {
        localized!(
            language,
            "存储文件只承诺 `read-after-write`，所以没有检查线性一致性",
            "The store file promises only `read-after-write`, so linearizability was not checked"
        )
    })
}

/// The promise, and what the reader of a violation should know about it.
pub(super) fn remarks(suite: &Suite, checks: &[Check], recorded: &RecordedRun) -> Vec<String> {
    if suite.system.facts().consistency != Consistency::ReadAfterWrite {
        return Vec::new();
    }
    let mut remarks = Vec::from_iter(weaker_promise(suite).map(|note| note.en));
    for check in checks.iter().filter(|check| check.is_unexpected()) {
        if Applies::of(&check.name) == Applies::BeyondReadAfterWrite {
            remarks.push(format!(
                "the suite names `{}`, but the store file promises only `read-after-write`. To judge by that promise, remove \
                 `checks` from the suite",
                check.name
            ));
        }
    }
    let is_broken = checks.iter().any(|check| check.name == READ_AFTER_WRITE && check.is_violated());
    if is_broken && recorded.faults.spans.iter().any(|span| span.kind == "clock" && span.was_injected()) {
        remarks.push(
            "a store that orders writes by wall-clock time keeps `read-after-write` only while its clocks agree. If yours assumes \
             that, leave out the fault `clock`, as with `hunt --without clock`"
                .to_owned(),
        );
    }
    remarks
}
