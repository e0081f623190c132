//! A finding in words: its proof, the faults before it, how often it comes back, and what to do next.

use checker::history::visible;
use report::cut;
use suite::{Language, localized};
use util::shell;

use super::count::{Noun, count};
use crate::cause::{FindingCause, ValueAnomaly};
use crate::finding::Finding;
use crate::id::covers;
use crate::lifecycle::{FailureRate, FindingState};
use crate::true_speed::TrueSpeed;

impl Finding {
    /// How often its suite fails, as a sentence.
    pub fn rate_sentence(&self, language: Language) -> Option<String> {
        if self.never_came_back() {
            let (runs, run) = (count(self.attempts, Noun::Runs, language), shell::path(self.directory()));
            return Some(localized!(
                language,
                "在 {runs}中都未复现。要尝试更久：raftcheck shrink {run} --for 10m",
                "It was not reproduced in {runs}. To try for longer: raftcheck shrink {run} --for 10m"
            ));
        }
        let FailureRate { failed, runs } = self.rate?;
        let runs = count(runs, Noun::Runs, language);
        Some(localized!(
            language,
            "它的套件在 {runs}中失败 {failed} 次。",
            "Its suite failed in {failed} of {runs}."
        ))
    }

    /// The only finding of a hunt, with its steps and what to do next.
    pub(super) fn text(&self, state: FindingState, language: Language) -> String {
        let (seconds, title, state) = (self.after_seconds, self.title_in(language), state.words_in(language));
        let heading = localized!(
            language,
            "{seconds:.1} 秒后发现：{title}（{state}）",
            "Found after {seconds:.1} s: {title} ({state})"
        );
        let steps = indented(self.steps_text(language));
        let run = shell::path(self.directory());
        let mut next = self.files(language);
        next.push(localized!(
            language,
            "精简用例：raftcheck shrink {run}",
            "to make it small: raftcheck shrink {run}"
        ));
        let replay = format!("raftcheck replay {run} --runs 20");
        if self.true_speed.is_some() {
            next.push(localized!(
                language,
                "以 1x 重试：{replay} --speed 1x",
                "to try it at 1x: {replay} --speed 1x"
            ));
        }
        next.push(localized!(language, "统计复现率：{replay}", "to see how often: {replay}"));
        format!("{heading}\n{}\n{steps}\n{}\n", indented(self.description(language)), indented(next))
    }

    /// The steps of a short suite, or the path of a long one.
    fn steps_text(&self, language: Language) -> Vec<String> {
        let listed = || fault_section(&self.suite).filter(|line| line.trim_start().starts_with("- ")).count();
        let steps = self.steps.unwrap_or_else(listed);
        if steps <= shrink::SHORT_STEPS_MAX {
            return fault_section(&self.suite).map(|line| cut::lines(line).to_string()).collect();
        }
        let file =
            self.file.clone().unwrap_or_else(|| self.directory().join("suite.yaml").display().to_string());
        vec![localized!(language, "它的套件有 {steps} 个步骤：{file}", "Its suite has {steps} steps: {file}")]
    }

    /// One entry of a list of findings.
    pub(super) fn entry(&self, number: usize, state: FindingState, language: Language) -> String {
        let Some(cause) = &self.cause else { return self.text(state, language) };
        let (title, state) = (self.title_in(language), state.words_in(language));
        let (times, seconds) = (count(self.count(), Noun::Times, language), cause.first_after_seconds);
        let heading = localized!(
            language,
            "{title}（{state}，共 {times}，首次在 {seconds:.0} 秒后）",
            "{title} ({state}, {times}, first after {seconds:.0} s)"
        );
        format!(
            "{number}. {heading}\n{}{}\n",
            indented(self.description(language)),
            indented(self.files(language))
        )
    }

    /// The proof of the worst check, the crash message of a node, and the faults before the violation.
    fn description(&self, language: Language) -> Vec<String> {
        let mut lines = Vec::new();
        if let Some(((check, proof), others)) = self.violated.split_first() {
            let proof = cut::lines(proof);
            lines.push(localized!(language, "{check}：{proof}", "{check}: {proof}"));
            // The title names the loss, so its proof must not be missing.
            let anomaly = self.cause.as_ref().and_then(|cause| cause.anomaly);
            let is_its_loss =
                |check: &str| anomaly.is_some() && ValueAnomaly::lasting(judge::harm_of(check)) == anomaly;
            let (losses, others): (Vec<_>, Vec<_>) = others.iter().partition(|(check, _)| is_its_loss(check));
            for (check, proof) in losses {
                let proof = cut::lines(proof);
                lines.push(localized!(language, "{check}：{proof}", "{check}: {proof}"));
            }
            if !others.is_empty() {
                let names = Vec::from_iter(others.iter().map(|(check, _)| check.as_str()));
                let names = names.join(&localized!(language, "、", ", "));
                lines.push(localized!(language, "同时违反了：{names}。", "Also violated: {names}."));
            }
        }
        if let Some(cause) = &self.cause {
            lines.extend(cause.quoted_message(language));
            lines.push(cause.sentence(language));
            if cause.has_come_without_stalls {
                lines.push(localized!(
                    language,
                    "没有线程停顿时它也出现过，所以停顿只是让它更容易出现。",
                    "It has also come without stalls, so they only make it likelier."
                ));
            }
            let mut causes = self.members().filter_map(|member| member.cause.as_ref());
            if !cause.fault_classes.is_empty()
                && causes.any(|cause| cause.needs.is_empty() && !cause.is_distinctive)
            {
                lines.push(localized!(
                    language,
                    "另一次运行中，没有故障也出现了违例。",
                    "Another run had a violation without any fault."
                ));
            }
        }
        for former in self.former_ids.iter().filter(|former| !covers(&self.id(), former)) {
            let former = visible(former);
            lines.push(localized!(
                language,
                "它最初的 id 是 {former}。如果那是另一个 bug，修复后再搜索会重新找到它。",
                "It was first seen as {former}. If that is another bug, a hunt after the fix finds it again."
            ));
        }
        lines.extend(self.rate_sentence(language));
        if let Some(at_1x) = &self.true_speed {
            lines.push(at_1x.text(language));
        }
        lines
    }

    /// The lines that give the finding's ids, its files, and the command to run next.
    fn files(&self, language: Language) -> Vec<String> {
        let mut lines = Vec::new();
        if let Some(cause) = &self.cause {
            lines.push(format!("id         {}", visible(&cause.id)));
        }
        for other in &self.also {
            let (id, title) = (visible(&other.id()).into_owned(), other.title_in(language));
            let point = other.cause.as_ref().and_then(|cause| cause.point.as_deref());
            lines.push(match point.filter(|_| other.id() == self.id()).map(visible) {
                Some(point) => {
                    let run = shell::path(other.directory());
                    localized!(language, "也发生在   `{point}`：{run}", "also at    `{point}`: {run}")
                }
                None => localized!(language, "也表现为   {id}：{title}", "also as    {id}: {title}"),
            });
        }
        let page = self.directory().join("report.html").display().to_string();
        lines.push(localized!(language, "报告页面   {page}", "page       {page}"));
        if let Some(file) = &self.file {
            lines.push(localized!(language, "套件       {file}", "suite      {file}"));
        }
        let run = shell::path(self.directory());
        lines.push(localized!(
            language,
            "查看原因：raftcheck explain {run}",
            "to see why: raftcheck explain {run}"
        ));
        lines
    }
}

impl FindingCause {
    /// The [`Self::quote`] with its source location, as a sentence.
    pub fn quoted_message(&self, language: Language) -> Option<String> {
        let quote = cut::lines(self.quote()?);
        let place = self.location.as_ref().map(|location| format!(" ({location})")).unwrap_or_default();
        let sentence =
            localized!(language, "存储的原始消息：{quote}{place}", "The store said: {quote}{place}");
        Some(visible(&sentence).into_owned())
    }

    /// The faults before it, in one sentence.
    pub fn sentence(&self, language: Language) -> String {
        let phrases = localized!(language, &self.fault_classes_in_chinese, &self.fault_classes);
        let phrases = Vec::from_iter(phrases.values().cloned());
        let faults = phrases.join(&localized!(language, "；", "; "));
        let are_proven =
            self.proven_needs.is_some() && self.fault_classes.keys().all(|class| self.is_needed(class));
        let sentence = match phrases.len() {
            0 => localized!(language, "不需要任何故障。", "No fault was needed."),
            1 => localized!(
                language,
                "此前只有一类故障：{faults}。",
                "It came after {faults}, with no other kind of fault."
            ),
            _ if are_proven => localized!(
                language,
                "此前的故障：{faults}。每一类都是必需的。",
                "It came after: {faults}. Each of them is needed."
            ),
            _ => localized!(
                language,
                "此前的故障：{faults}。它们未必都是必需的。",
                "It came after: {faults}. Not all of them may be needed."
            ),
        };
        visible(&sentence).into_owned()
    }
}

impl TrueSpeed {
    fn text(&self, language: Language) -> String {
        let Self { found_at, runs: number, failed } = *self;
        let runs = count(number.into(), Noun::Runs, language);
        let result = match (number, failed) {
            (0, _) => localized!(
                language,
                "还没有 1x 的运行证实或排除它",
                "No run at 1x has confirmed or refuted it"
            ),
            (_, 0) => localized!(
                language,
                "在 1x 下，{runs}都未复现。它可能是加速造成的，也可能只是很少出现",
                "At 1x it did not come again in {runs}. It may be an effect of the speed, or only rare"
            ),
            _ => localized!(
                language,
                "在 1x 下，{runs}中有 {failed} 次再度出现违例",
                "At 1x a violation came again in {failed} of {runs}"
            ),
        };
        localized!(
            language,
            "它是在时钟加速到 {found_at}x 时发现的。{result}。",
            "It was found at {found_at}x. {result}."
        )
    }
}

fn indented(lines: impl IntoIterator<Item = impl std::fmt::Display>) -> String {
    lines.into_iter().map(|line| format!("  {line}\n")).collect()
}

/// The lines of `faults:` in the text of a suite.
fn fault_section(suite: &str) -> impl Iterator<Item = &str> {
    let mut lines = suite.lines().skip_while(|line| *line != "faults:");
    lines.next().into_iter().chain(lines.take_while(|line| line.starts_with(' ')))
}
