//! How much a hunt has done: the line above its verdict, and its status line.

use episodes::exercised::{self, ExercisedTotals};
use episodes::overlaps::ledger::Ledger;
use episodes::strategy::Strategy;
use suite::{Language, localized};

use super::Detail;
use super::count::{Noun, count};
use crate::lifecycle::FindingState;
use crate::summary::{Summary, sum};

/// A stored result may have any time. More than this would overflow as nanoseconds.
const SECONDS_MAX: f64 = 1e9;

impl Summary {
    /// What was done so far, in short phrases. The most important one comes first.
    pub fn progress(&self, language: Language) -> Vec<String> {
        let mut parts = vec![
            count(self.episodes, Noun::Episodes, language),
            count(self.findings.len() as u64, Noun::Findings, language),
        ];
        if let fixed @ 1.. =
            self.not_found_again().iter().filter(|review| review.state() == FindingState::Fixed).count()
        {
            parts.push(localized!(language, "{fixed} 个已修复", "{fixed} fixed"));
        }
        if let (hit, all @ 1..) = self.coverage.share_of_points() {
            parts.push(localized!(language, "崩溃点 {hit}/{all}", "{hit}/{all} crash points"));
        }
        if let (reached, all @ 1..) = self.share_of_moments() {
            parts.push(localized!(language, "注入时机 {reached}/{all}", "{reached}/{all} moments"));
        }
        parts.push(count(sum(&self.faults), Noun::Faults, language));
        parts.push(count(self.calls, Noun::Calls, language));
        parts
    }

    /// How much was done, and which share of the store it has reached.
    pub(super) fn totals(&self, detail: Detail, language: Language) -> String {
        let subject = &self.subject;
        let time = units::duration_text(self.seconds.ceil().min(SECONDS_MAX) as u64 * 1_000_000_000);
        let episodes = count(self.episodes, Noun::Episodes, language);
        let faults = count(sum(&self.faults), Noun::Faults, language);
        let calls = count(self.calls, Noun::Calls, language);
        let mut totals = vec![localized!(
            language,
            "{subject}：{episodes}，{faults}，{calls}，用时 {time}",
            "{subject}: {episodes}, {faults}, {calls} in {time}"
        )];
        // How far the search has got matters only if it has found nothing.
        if detail != Detail::All && !self.findings.is_empty() {
            return totals.concat();
        }
        if self.episodes > 0
            && let Some(exercised) = &self.exercised
        {
            totals.push(effects(exercised, language));
            if detail == Detail::All
                && let Some(skipped) = skipped_faults(exercised, language)
            {
                totals.push(skipped);
            }
        }
        if detail == Detail::All {
            if let (reached, all @ 1..) = self.share_of_moments() {
                totals.push(localized!(
                    language,
                    "覆盖注入时机 {reached}/{all}",
                    "{reached} of {all} moments reached"
                ));
            }
            if let (reached, all @ 1..) = self.coverage.situations.share() {
                totals.push(localized!(
                    language,
                    "覆盖节点状态与故障的组合 {reached}/{all}",
                    "{reached} of {all} pairs of a situation and a fault"
                ));
            }
        }
        if let (hit, all @ 1..) = self.coverage.share_of_points() {
            totals.push(localized!(language, "命中崩溃点 {hit}/{all}", "{hit} of {all} crash points hit"));
        }
        totals.extend(overlaps(&self.coverage.overlaps, language));
        if let (reached, all @ 1..) = self.functions.share() {
            let percent = reached * 100 / all;
            totals.push(localized!(
                language,
                "覆盖函数 {reached}/{all}（{percent}%）",
                "{reached} of {all} functions reached ({percent} %)"
            ));
        }
        if let Some(percent) = self.percent_in_episodes() {
            totals.push(localized!(
                language,
                "{percent}% 的时间用于新的轮次",
                "{percent} % of the time in new episodes"
            ));
        }
        totals.join(&localized!(language, "；", "; "))
    }

    /// One line for each strategy with its part of the workers' time, the largest first.
    pub fn time_by_strategy(&self) -> Vec<String> {
        let mut all = Vec::from_iter(&self.worker_seconds);
        all.sort_by_key(|(_, seconds)| std::cmp::Reverse(*seconds));
        let line = |(name, seconds): (&String, &u64)| {
            format!("{}: {} % ({seconds} s)", checker::history::visible(name), self.percent_of_time(*seconds))
        };
        all.into_iter().map(line).collect()
    }

    /// `None` for the result of an older release.
    pub fn percent_in_episodes(&self) -> Option<u64> {
        let overhead =
            Strategy::OVERHEAD.iter().filter_map(|strategy| self.worker_seconds.get(strategy.id()));
        (!self.worker_seconds.is_empty()).then(|| 100 - self.percent_of_time(exercised::sum(overhead)))
    }

    fn percent_of_time(&self, seconds: u64) -> u64 {
        (100.0 * seconds as f64 / sum(&self.worker_seconds).max(1) as f64).round() as u64
    }

    fn share_of_moments(&self) -> (usize, usize) {
        (self.reached.values().filter(|count| **count > 0).count(), self.reached.len())
    }
}

/// What the faults have done to the clusters: "5 leader changes, 12 restarts".
fn effects(exercised: &ExercisedTotals, language: Language) -> String {
    let leaders = match exercised.leader_changes {
        Some(changes) => count(changes, Noun::LeaderChanges, language),
        None => localized!(language, "leader 未知", "no known leader"),
    };
    let restarts = count(exercised.restarts, Noun::Restarts, language);
    localized!(language, "{leaders}，{restarts}", "{leaders}, {restarts}")
}

/// How much of the table was tried, and the activities that have no rows in it. `None` if the store has no such table.
fn overlaps(ledger: &Ledger, language: Language) -> Option<String> {
    let (done, all) = ledger.share();
    let unseen = match checker::history::visible(&ledger.unseen().join(", ")).as_ref() {
        "" => String::new(),
        names => localized!(language, "（从未见到：{names}）", " (never seen: {names})"),
    };
    let text =
        localized!(language, "尝试了重叠 {done}/{all}{unseen}", "{done} of {all} overlaps tried{unseen}");
    (!ledger.is_empty()).then_some(text)
}

/// How many faults were skipped, with the most frequent reason. `None` if none was.
fn skipped_faults(exercised: &ExercisedTotals, language: Language) -> Option<String> {
    let (kind, most) = exercised.skipped.iter().max_by_key(|(_, skipped)| skipped.count)?;
    let all = exercised::sum(exercised.skipped.values().map(|skipped| &skipped.count));
    let which =
        if most.count < all { localized!(language, "最多的是 ", "most often ") } else { String::new() };
    let (faults, why) = (count(all, Noun::Faults, language), &most.why);
    Some(localized!(
        language,
        "跳过 {faults}（{which}`{kind}`：{why}）",
        "{faults} skipped ({which}`{kind}`: {why})"
    ))
}
