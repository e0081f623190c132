//! The last line of a hunt: its result as a word and a sentence.

use std::collections::BTreeMap;

use suite::{Language, localized};
use util::exit::Exit;

use super::count::{Noun, count};
use crate::finding::Finding;
use crate::lifecycle::{FindingState, Review};
use crate::summary::Summary;

impl Summary {
    /// The result as a word in capitals, and as a sentence. The word is the same in each language, because scripts look for it.
    pub fn verdict(&self, language: Language) -> (&'static str, String) {
        let known = self.about_known(language);
        let (word, zh, en) = match self.exit() {
            Exit::Differs if self.kept_going.is_some() => {
                let states = by_state(self.findings.iter().map(|finding| self.state_of(finding)), language);
                let findings = count(self.findings.len() as u64, Noun::Findings, language);
                return (
                    "FAIL",
                    localized!(language, "{findings}（{states}）{known}", "{findings} ({states}){known}"),
                );
            }
            Exit::AsExpected if self.kept_going.as_ref().is_some_and(|part| !part.accepted.is_empty()) => {
                ("PASS", "只发现了已接受的违例", "only accepted violations found")
            }
            Exit::Differs
                if self.findings.iter().all(Finding::never_came_back) && !self.findings.is_empty() =>
            {
                ("FAIL", "发现违例，但未能复现", "found a violation, which was not reproduced")
            }
            Exit::Differs => ("FAIL", "发现违例", "found a violation"),
            Exit::Thresholds => {
                ("FAIL", "未发现违例，但节点有资源泄漏", "no violation found, but the nodes leak resources")
            }
            Exit::Interrupted => ("INTERRUPTED", "到中断时为止未发现违例", "no violation so far"),
            Exit::Usage => (
                "ERROR",
                "各分片测试的不是存储的同一个构建",
                "the parts have tested different builds of the store",
            ),
            Exit::Inconclusive if self.error.is_some() => {
                ("INCONCLUSIVE", "有一次搜索未能运行", "a hunt could not run")
            }
            Exit::Inconclusive if self.unfinished => {
                ("INCONCLUSIVE", "有一次搜索被终止，或仍在运行", "a hunt was killed, or is still running")
            }
            Exit::Inconclusive if !self.missing.is_empty() => {
                ("INCONCLUSIVE", "有分片缺失", "a part is missing")
            }
            Exit::Inconclusive if self.has_unconfirmed_outage => (
                "INCONCLUSIVE",
                "有集群没有恢复，但还没来得及确认，时间就用完了",
                "a cluster did not recover, and the time was over before that was confirmed",
            ),
            Exit::Inconclusive if self.has_failure_after_eintr => (
                "INCONCLUSIVE",
                "有节点在记录 EINTR 之后崩溃或停止服务；请在 x86-64 上启用 tracer 重新搜索",
                "a node crashed or stopped serving after EINTR was logged, so hunt again with the tracer on x86-64",
            ),
            Exit::Inconclusive | Exit::Vacuous if self.exit_of_episodes() != self.exit() => (
                if self.exit() == Exit::Vacuous { "VACUOUS" } else { "INCONCLUSIVE" },
                "有分片没有通过",
                "a part has not passed",
            ),
            Exit::Inconclusive => (
                "INCONCLUSIVE",
                "没有结论的轮次太多；如果主机繁忙，请减少 --jobs，或使用 --speed 1x",
                "too many episodes have no verdict; if the host is busy, try fewer --jobs or --speed 1x",
            ),
            Exit::Vacuous => (
                "VACUOUS",
                "测试太少，这次搜索不能说明存储是否正确",
                "too little was tested, so the hunt says nothing about the store",
            ),
            _ => ("PASS", "未发现违例", "no violation found"),
        };
        (word, format!("{}{known}", localized!(language, zh, en)))
    }

    /// "; 2 known findings: 1 not reproduced, 1 fixed", for those that were not found again.
    fn about_known(&self, language: Language) -> String {
        let known = self.not_found_again();
        let number = known.len() as u64;
        match known.first().map(|first| first.words_in(language)) {
            None => String::new(),
            Some(state) if known.iter().all(|review| review.words_in(language) == state) => {
                let findings = count(number, Noun::Findings, language);
                localized!(language, "；{findings}{state}", "; {findings} {state}")
            }
            Some(_) => {
                let findings = count(number, Noun::KnownFindings, language);
                let states = by_state(known.iter().map(Review::state), language);
                localized!(language, "；{findings}：{states}", "; {findings}: {states}")
            }
        }
    }
}

/// "1 still failing, 2 new".
fn by_state(states: impl Iterator<Item = FindingState>, language: Language) -> String {
    let mut counts: BTreeMap<FindingState, u64> = BTreeMap::new();
    for state in states {
        *counts.entry(state).or_default() += 1;
    }
    let phrase = |(state, number): (FindingState, u64)| {
        let state = state.words_in(language);
        localized!(language, "{number} 个{state}", "{number} {state}")
    };
    Vec::from_iter(counts.into_iter().map(phrase)).join(&localized!(language, "，", ", "))
}
