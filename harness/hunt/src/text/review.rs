//! The state of a known finding in words, with the evidence for it.

use checker::history::visible;
use suite::{Language, localized};

use super::count::{Noun, count};
use crate::lifecycle::review::{Outcome, StoreChange, SuiteRuns, per_bug};
use crate::lifecycle::{FailureRate, FindingState, Review};

/// A sentence names at most this many of the nearest crash points or moments.
const NEAREST_SHOWN: usize = 2;

/// The entries of the list "Known findings": the state, the title and the id of each bug, and the evidence in a second line.
pub fn known_findings(reviews: &[Review], language: Language) -> Vec<String> {
    let entry = |bug: &Review| {
        let name = match &bug.title {
            Some(title) => format!("{title} [{}]", bug.id),
            None => bug.id.clone(),
        };
        let (state, name) = (bug.words_in(language), visible(&name));
        if bug.has_passed_again() {
            return localized!(language, "{state}：{name}", "{state}: {name}");
        }
        let evidence = bug.sentence(language);
        localized!(language, "{state}：{name}\n    {evidence}", "{state}: {name}\n    {evidence}")
    };
    per_bug(reviews).iter().map(entry).collect()
}

impl FindingState {
    pub fn words_in(self, language: Language) -> &'static str {
        let zh = match self {
            Self::BackAgain => "再次出现",
            Self::StillFailing => "仍然失败",
            Self::New => "新发现",
            Self::NotReproduced => "未复现",
            Self::Accepted => "已接受",
            Self::Fixed => "已修复",
        };
        localized!(language, zh, self.words())
    }
}

impl Review {
    /// Whether its fix was shown on another build, and its suite has passed on this one too. That is the usual case in CI,
    /// where each build differs.
    pub(crate) fn has_passed_again(&self) -> bool {
        self.fixed_elsewhere
            && self.state() == FindingState::NotReproduced
            && self.runs.passed > 0
            && self.runs.failed == 0
    }

    pub(super) fn words_in(&self, language: Language) -> &'static str {
        if self.has_passed_again() {
            let (zh, en) = ("此前已修复，再次通过", "fixed earlier, and passed again");
            localized!(language, zh, en)
        } else {
            self.state().words_in(language)
        }
    }

    /// The evidence for its state.
    pub fn sentence(&self, language: Language) -> String {
        let sentences =
            [self.about_runs(language), self.about_missing_passes(language), self.about_omission(language)];
        visible(&Vec::from_iter(sentences.into_iter().flatten()).join(&localized!(language, "", " ")))
            .into_owned()
    }

    fn about_runs(&self, language: Language) -> Option<String> {
        let SuiteRuns { passed, failed, without_evidence, .. } = self.runs;
        let runs = count(passed.saturating_add(failed), Noun::Runs, language);
        let rate = localized!(language, "{runs}中失败 {failed} 次", "It failed in {failed} of {runs}");
        let before = self.before.map(|rate| earlier_rate(rate, language)).unwrap_or_default();
        let shown = localized!(language, "此前的运行已表明修复有效。", "Earlier runs have shown the fix.");
        Some(match (self.outcome, self.store) {
            (Outcome::CameBack, _) if failed == 0 => {
                let times = count(self.count, Noun::Times, language);
                localized!(language, "又发现了 {times}。", "It was found again {times}.")
            }
            (Outcome::CameBack, _) => localized!(language, "{rate}{before}。", "{rate}{before}."),
            _ if failed > 0 => localized!(
                language,
                "它的套件在 {runs}中有 {failed} 次以别的方式失败，这可能掩盖了它。",
                "Its suite failed in another way in {failed} of {runs}, which may hide it."
            ),
            _ if passed == 0 && without_evidence > 0 => return None,
            _ if self.fixed_elsewhere => localized!(
                language,
                "它的套件在这个构建上通过了 {runs}。此前的修复结论只适用于当时验证过的构建。",
                "Its suite has passed {runs} on this build. An earlier fix counts only for the build that it was shown on."
            ),
            (Outcome::Gone, _) if passed == 0 => shown.to_owned(),
            _ if passed == 0 => {
                localized!(
                    language,
                    "它的套件没有一次运行得出结论。",
                    "No run of its suite came to a verdict."
                )
            }
            (_, StoreChange::Changed) if self.passes_needed == 0 => localized!(
                language,
                "存储改动后，{rate}{before}。{shown}",
                "{rate} on the changed store{before}. {shown}"
            ),
            (_, StoreChange::Changed) => {
                localized!(language, "存储改动后，{rate}{before}。", "{rate} on the changed store{before}.")
            }
            (_, StoreChange::Unchanged) => localized!(
                language,
                "{rate}{before}。但存储自失败以来没有改动，所以它可能只是很少出现。",
                "{rate}{before}. But the store is unchanged since it failed, so it may only be rare."
            ),
            (_, StoreChange::Unknown) => localized!(
                language,
                "{rate}{before}。无法确定存储是否改动过。",
                "{rate}{before}. It is not known whether the store has changed."
            ),
        })
    }

    /// The command that finishes the proof of a fix, with its duration.
    fn about_missing_passes(&self, language: Language) -> Option<String> {
        let needed = self.passes_needed;
        let missing = needed.saturating_sub(self.runs.passed);
        if self.outcome != Outcome::Gone || missing == 0 {
            return None;
        }
        let needed = localized!(
            language,
            "需要通过 {needed} 次才能认定为已修复。",
            "It takes {needed} passing runs to call it fixed."
        );
        let duration = self.run_milliseconds.map_or_else(String::new, |ms| {
            let seconds = ms.saturating_mul(missing).div_ceil(1000);
            let time = units::duration_text(seconds.saturating_mul(1_000_000_000));
            localized!(language, "（约需 {time}）", " in about {time}")
        });
        Some(match &self.rerun {
            Some(command) => localized!(
                language,
                "{needed}要补足 {missing} 次{duration}，请运行 `{command} --runs {missing}`。",
                "{needed} To add {missing}{duration}, run `{command} --runs {missing}`."
            ),
            None => localized!(
                language,
                "{needed}以后在这个存储上搜索时，通过的次数会累加。",
                "{needed} The passes of later hunts on this store add to these."
            ),
        })
    }

    fn about_omission(&self, language: Language) -> Option<String> {
        let SuiteRuns { passed, failed, without_evidence, unreached, nearest } = self.runs;
        let has_verdicts = passed > 0 || failed > 0;
        let point = self
            .unreached
            .clone()
            .unwrap_or_else(|| localized!(language, "原来的崩溃点或注入时机", "its crash point or moment"));
        if nearest > 0 && has_verdicts {
            let names = self.nearest[..self.nearest.len().min(NEAREST_SHOWN)]
                .join(&localized!(language, "` 和 `", "` and `"));
            let runs = count(nearest, Noun::Runs, language);
            return Some(localized!(
                language,
                "它的套件已到达不了 {point}，所以有 {runs}改用了最接近的位置，例如 `{names}`。",
                "Its suite no longer reaches {point}, so {runs} tried the nearest ones, such as `{names}`."
            ));
        }
        let runs = count(without_evidence, Noun::Runs, language);
        match &self.omission {
            Some(omission) if has_verdicts => Some(localized!(
                language,
                "另有 {runs}不可能暴露它，未计入（{omission}）。",
                "Not counted: {runs} that could not have shown it ({omission})."
            )),
            Some(omission) => Some(localized!(
                language,
                "它的套件的 {runs}都不可能暴露它（{omission}）。",
                "Its suite could not have shown it in {runs} ({omission})."
            )),
            None => (unreached > 0).then(|| {
                let runs = count(unreached, Noun::Runs, language);
                localized!(
                    language,
                    "它的套件有 {runs}没有到达 {point}。",
                    "Its suite did not reach {point} in {runs}."
                )
            }),
        }
    }
}

/// "; it failed 8 of 10 before".
fn earlier_rate(FailureRate { failed, runs }: FailureRate, language: Language) -> String {
    if failed == 0 {
        let reruns = count(runs, Noun::Reruns, language);
        localized!(
            language,
            "；此前就很少出现，{reruns}都没有失败",
            "; it was rare before, and none of {reruns} failed"
        )
    } else {
        localized!(language, "；此前 {runs} 次中失败 {failed} 次", "; it failed {failed} of {runs} before")
    }
}
