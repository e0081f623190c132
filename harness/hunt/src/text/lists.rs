//! The lists between the findings of a hunt and its verdict: what it has tested, what it has not, and what else the reader should know.

use std::collections::BTreeMap;

use checker::history::visible;
use episodes::scope::{Gap, Priority, Scope, Topic};
use events::moment::Moment;
use report::Style;
use report::document::Document;
use rundir::without_numbers;
use suite::{Language, localized};
use util::exit::Exit;

use super::count::{Noun, count};
use super::scope::{self, GoOn};
use super::{Detail, known_findings};
use crate::finding::Finding;
use crate::summary::{KeptGoing, Summary};

/// The most names in the list of crash points that were not hit.
const UNHIT_SHOWN: usize = 12;
/// The short form names this many of the things that were not tested, and this many alarming lines of the logs.
const GAPS_SHOWN: usize = 3;
const LOGGED_SHOWN: usize = 2;
const EXCEPTIONS_SHOWN: usize = 5;
/// Each piece of unfinished work has a command, and so takes two rows of a terminal.
const UNFINISHED_SHOWN: usize = 2;

/// A title and its lines. A list without lines is not printed.
type List = (String, Vec<String>);

fn list(title: &str, lines: impl IntoIterator<Item = String>) -> List {
    (title.to_owned(), lines.into_iter().collect())
}

fn text_of_lists(lists: impl Iterator<Item = List>, language: Language) -> String {
    let colon = localized!(language, "：", ":");
    let mut document = Document::default();
    for (title, lines) in lists {
        document.titled_list(&format!("{title}{colon}"), &lines);
    }
    if document.is_empty() { String::new() } else { document.terminal(Style::Plain) + "\n" }
}

/// The first lines, and how many others there are.
fn first(mut lines: Vec<String>, shown: usize, place_of_others: &str, language: Language) -> Vec<String> {
    if lines.len() > shown {
        let others = lines.split_off(shown).len();
        lines.push(localized!(
            language,
            "另有 {others} 项，{place_of_others}",
            "and {others} more, {place_of_others}"
        ));
    }
    lines
}

fn never(counts: &BTreeMap<String, u64>) -> impl Iterator<Item = &String> {
    counts.iter().filter(|(_, count)| **count == 0).map(|(name, _)| name)
}

/// One line for each reason. Reasons that differ only in their numbers share a line, or a busy host would fill several screens.
fn counted_reasons(counts: &BTreeMap<String, u64>, language: Language) -> Vec<String> {
    let mut alike: BTreeMap<String, Vec<(&String, u64)>> = BTreeMap::new();
    for (why, count) in counts {
        alike.entry(without_numbers(why)).or_default().push((why, *count));
    }
    let line = |reasons: Vec<(&String, u64)>| {
        let count = reasons.iter().map(|(_, count)| *count).fold(0, u64::saturating_add);
        let others = if reasons.len() > 1 {
            localized!(language, "（数字各不相同）", " (the numbers vary)")
        } else {
            String::new()
        };
        format!("{count} x {}{others}", reasons[0].0)
    };
    alike.into_values().map(line).collect()
}

impl Summary {
    pub(super) fn lists(&self, detail: Detail, language: Language) -> String {
        let coverage = match detail {
            Detail::Short => {
                vec![list(&localized!(language, "未测试", "Not tested"), self.main_gaps(language))]
            }
            Detail::All => self.coverage_lists(language),
        };
        text_of_lists(coverage.into_iter().chain(self.news(detail, language)), language)
    }

    /// The lists of all that was and was not tested, of which [`Detail::Short`] names only the main gaps.
    pub fn coverage_text(&self, language: Language) -> String {
        text_of_lists(self.coverage_lists(language).into_iter(), language)
    }

    /// What was tested and how often, with one line for each topic.
    pub fn tested(&self, language: Language) -> Vec<(Topic, String)> {
        scope::tested(&self.scope, language)
    }

    /// What would close a gap of this hunt.
    pub fn remedy(&self, gap: &Gap<'_>, language: Language) -> String {
        let go_on = if self.has_stopped_early() { GoOn::KeepGoing } else { GoOn::MoreTime };
        scope::remedy(gap, go_on, language)
    }

    /// Why a moment is missing from all episodes.
    pub fn absence_of(&self, moment: Moment, language: Language) -> String {
        let leader_changes = self.exercised.as_ref().and_then(|exercised| exercised.leader_changes);
        let is_of_election = matches!(moment, Moment::Campaign | Moment::Vote | Moment::Elected);
        let name = moment.name();
        if is_of_election && leader_changes > Some(0) {
            localized!(
                language,
                "leader 切换过，但未能观察到注入时机 `{name}`",
                "the leader changed, but the moment `{name}` could not be observed"
            )
        } else {
            let (zh, en) = moment.absence();
            localized!(language, zh, en).to_owned()
        }
    }

    /// A line about the data that disk faults could not reach, if there is any.
    /// The first reason stands for all, because the others differ only in the node and the files.
    fn unreached_data(&self) -> Vec<String> {
        let why = self.exercised.as_ref().and_then(|totals| totals.unreached_data.as_deref());
        Vec::from_iter(why.map(|why| visible(why).into_owned()))
    }

    fn has_stopped_early(&self) -> bool {
        !self.findings.is_empty() && self.kept_going.is_none()
    }

    /// Whether the hunt has run episodes, and did not stop early.
    /// A hunt that has stopped at its first finding had no time to reach much.
    fn has_searched(&self) -> bool {
        self.episodes > 0 && !self.has_stopped_early()
    }

    /// The part of the scope to print. After a finding, or if too little was tested, the reader has something
    /// else to do first, so only what the host or `--without` has ruled out is shown.
    fn scope_to_show(&self) -> Scope {
        if self.findings.is_empty() && self.exit() != Exit::Vacuous {
            self.scope.clone()
        } else {
            self.scope.ruled_out()
        }
    }

    fn coverage_lists(&self, language: Language) -> Vec<List> {
        let scope = self.scope_to_show();
        let tested = scope::tested(&scope, language).into_iter().map(|(_, line)| line);
        let mut lists = vec![
            list(&localized!(language, "已测试", "Tested"), tested),
            list(&localized!(language, "未测试", "Not tested"), scope::not_tested(&scope, language)),
        ];
        if self.has_searched() {
            let in_json =
                localized!(language, "见 JSON 结果中的 `memory`", "which `memory` in the JSON result names");
            let unhit = first(self.coverage.unhit_points(), UNHIT_SHOWN, &in_json, language);
            lists
                .push(list(&localized!(language, "未命中的崩溃点", "Crash points that were not hit"), unhit));
            let unreached = self
                .unreached_moments(language)
                .chain(self.idle_faults(language))
                .chain(self.unreached_assertions(language));
            let episodes = count(self.episodes, Noun::Episodes, language);
            lists.push(list(
                &localized!(language, "{episodes}中从未到达", "Never reached in {episodes}"),
                unreached,
            ));
        }
        lists.push(list(
            &localized!(language, "各策略所用的时间", "Where the time went"),
            self.time_by_strategy(),
        ));
        lists
    }

    /// The gaps that are most worth closing. The store's own assertions say what its authors want to see tested, so they rank high.
    fn main_gaps(&self, language: Language) -> Vec<String> {
        let scope = self.scope_to_show();
        let gaps = scope.gaps();
        let mut ranked: Vec<(Priority, String)> =
            gaps.iter().map(|gap| (gap.priority, scope::short_line(gap, language))).collect();
        if self.has_searched() {
            if let Some(line) = self.lack_of_crash_points(language) {
                ranked.push((Priority::CommonFault, line));
            }
            let assertions = self.unreached_assertions(language).map(|assertion| {
                localized!(language, "从未到达{assertion}", "{assertion} was never reached")
            });
            ranked.extend(assertions.map(|line| (Priority::KeyThatAimsFaults, line)));
            ranked.extend(self.unreached_moments(language).map(|line| (Priority::OtherKey, line)));
            // The scope of a suite lists no faults.
            if gaps.is_empty() {
                ranked.extend(self.idle_faults(language).map(|line| (Priority::Time, line)));
            }
        }
        ranked.sort_by_key(|(priority, _)| *priority);
        let in_details =
            localized!(language, "见 --verbose 或总览页面", "which --verbose and the overview list");
        first(ranked.into_iter().map(|(_, line)| line).collect(), GAPS_SHOWN, &in_details, language)
    }

    fn lack_of_crash_points(&self, language: Language) -> Option<String> {
        let (0, known @ 1..) = self.coverage.share_of_points() else { return None };
        let is_left_out = self.scope.faults_left_out().contains_key(rundir::CRASH_AT);
        (!is_left_out).then(|| {
            localized!(
                language,
                "{known} 个崩溃点均未命中：请用 --for 延长搜索时间",
                "no crash point was hit, of {known}: give the hunt more time with --for"
            )
        })
    }

    fn unreached_moments(&self, language: Language) -> impl Iterator<Item = String> {
        never(&self.reached).filter_map(move |name| Some(self.absence_of(Moment::named(name)?, language)))
    }

    fn idle_faults(&self, language: Language) -> impl Iterator<Item = String> {
        // "Not tested" has the actions by their names.
        let faults = never(&self.faults).filter(|name| *name != nemesis::traits::ACTION);
        faults.map(move |name| {
            localized!(language, "`{name}` 被选中过，但从未注入", "`{name}` was drawn and never injected")
        })
    }

    fn unreached_assertions(&self, language: Language) -> impl Iterator<Item = String> {
        let assertion = localized!(language, "断言", "the assertion");
        never(&self.assertions).map(move |message| format!("{assertion} \"{}\"", visible(message)))
    }

    /// What has happened beside the findings.
    fn news(&self, detail: Detail, language: Language) -> Vec<List> {
        let kept_going = self.kept_going.clone().unwrap_or_default();
        let mut undecided = counted_reasons(&self.undecided, language);
        // A few episodes without a verdict are usual under faults, so a pass gives only their reasons.
        if detail == Detail::All || self.exit() != Exit::AsExpected {
            undecided
                .extend(self.undecided_runs.iter().map(|run| localized!(language, "见 {run}", "see {run}")));
        }
        let logged = self.logged_lines().map(|(count, line)| format!("{count} x {line}")).collect();
        let shortened = |lines, shown| match detail {
            Detail::Short => {
                first(lines, shown, &localized!(language, "见总览页面", "which the overview lists"), language)
            }
            Detail::All => lines,
        };
        let problems = self.problems.iter().map(|problem| problem.why.clone()).collect();
        let unfinished = self
            .unfinished_work
            .iter()
            .map(|line| visible(self.in_language(line, language)).into_owned())
            .collect();
        let shortfalls =
            if self.exit() == Exit::Vacuous { self.shortfall_lines(language) } else { Vec::new() };
        let lists = [
            ("已接受", "Accepted", kept_going.lines()),
            ("已接受，但这次没有发现", "Accepted, and not found this time", kept_going.unseen()),
            ("没有结论的轮次", "Episodes without a verdict", undecided),
            ("磁盘故障未触及的数据", "Data that disk faults did not reach", self.unreached_data()),
            ("日志中的可疑内容", "In the logs", shortened(logged, LOGGED_SHOWN)),
            (
                "警告：仅在故障后出现、但不构成违例的异常",
                "Warning: exceptions that came only after faults, and violate no check",
                shortened(self.exception_lines(language), EXCEPTIONS_SHOWN),
            ),
            ("疑似泄漏", "Possible leaks", self.leak_lines(language)),
            ("没有结果的分片", "Parts without a result", self.missing.clone()),
            ("导致合并结果不通过的分片", "Parts that keep the merge from passing", problems),
            ("在 --for 时限内没有完成", "Did not fit into --for", shortened(unfinished, UNFINISHED_SHOWN)),
            (
                "备注",
                "Remarks",
                self.error
                    .iter()
                    .chain(&self.remarks)
                    .map(|remark| self.in_language(remark, language).to_owned())
                    .collect(),
            ),
            ("保留的套件", "Kept suites", self.kept_suites.lines("ran")),
            ("已知问题", "Known findings", known_findings(&self.earlier, language)),
            ("测试太少", "Too little was tested", shortfalls),
        ];
        lists.map(|(zh, en, lines)| list(localized!(language, zh, en), lines)).into()
    }
}

impl KeptGoing {
    fn lines(&self) -> Vec<String> {
        let line = |finding: &Finding| {
            let cause = finding.cause.as_ref()?;
            let reason = finding.reason.as_deref()?;
            Some(visible(&format!("{} x {}: {reason}", cause.count, cause.id)).into_owned())
        };
        self.accepted.iter().filter_map(line).collect()
    }

    /// The accepted ids that no finding has, so that the user can remove their lines.
    fn unseen(&self) -> Vec<String> {
        let seen = || self.accepted.iter().filter_map(|finding| finding.cause.as_ref());
        let is_seen = |id: &str| seen().any(|cause| cause.is_or_was_covered_by(id));
        self.ids.iter().filter(|id| !is_seen(id)).map(|id| visible(id).into_owned()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_details_list_all_unfinished_work() {
        let unfinished_work = (1..=15).map(|number| format!("work {number}")).collect();
        let summary = Summary { unfinished_work, ..crate::tests::clean(1) };
        let short = summary.lists(Detail::Short, Language::En);
        assert!(
            short.contains("--for:\n  work 1\n  work 2\n  and 13 more, which the overview lists\n"),
            "{short}"
        );
        assert_eq!(summary.lists(Detail::All, Language::En).matches("\n  work ").count(), 15);
    }

    #[test]
    fn reasons_that_differ_only_in_their_numbers_share_a_line() {
        let counts = [("53 of 65 calls timed out", 1), ("7 of 9 calls timed out", 2), ("n1 hangs", 4)];
        assert_eq!(
            counted_reasons(&counts.map(|(why, count)| (why.to_owned(), count)).into(), Language::En),
            ["3 x 53 of 65 calls timed out (the numbers vary)", "4 x n1 hangs"]
        );
    }
}
