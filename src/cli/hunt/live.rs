//! A hunt while it runs: a status line, a line for each finding as soon as it is known, and an overview page that keeps up.

use std::io;
use std::path::Path;
use std::time::{Duration, Instant};

use checker::history::visible;
use hunt::finding::Finding;
use hunt::id::covers;
use hunt::lifecycle::FindingState;
use hunt::summary::Summary;
use report::Style;
use report::terminal::{self, Busy, note};
use suite::{Language, localized};
use util::shell;

use crate::cli::{finding, overview};

const PAGE_INTERVAL: Duration = Duration::from_secs(5);
/// In a large folder, the page is written so seldom that it takes one part in this many of the time.
const PAGE_COST_RATIO: u32 = 20;

pub(super) struct LiveView<'a> {
    out: &'a Path,
    end: Instant,
    status: Busy,
    next_page: Instant,
    has_named_page: bool,
    news: News,
}

impl<'a> LiveView<'a> {
    /// For a hunt that writes to `out`, and whose time is over at `end`.
    pub(super) fn new(out: &'a Path, end: Instant, language: Language) -> Self {
        let now = Instant::now();
        let out_option = if out == Path::new(finding::OUT) {
            String::new()
        } else {
            format!(" --out {}", shell::path(out))
        };
        Self {
            out,
            end,
            status: terminal::busy(&localized!(language, "正在搜索", "hunting")),
            next_page: now,
            has_named_page: false,
            news: News { style: Style::of(&io::stderr()), language, out_option, findings: Vec::new() },
        }
    }

    pub(super) fn update(&mut self, summary: &Summary, step: Option<String>) {
        let now = Instant::now();
        let news = self.news.since_last(summary);
        // Whoever reads of a finding can open it at once.
        if !news.is_empty() || now >= self.next_page {
            self.write_page();
            self.next_page = now + PAGE_INTERVAL.max(now.elapsed() * PAGE_COST_RATIO);
        }
        news.iter().for_each(|text| note(text));
        let language = self.news.language;
        let left = time_left(self.end.saturating_duration_since(now), language);
        let mut parts = [vec![left], summary.progress(language)].concat();
        match step {
            // The hunt ends with its finding, so only the time of the reducer is left.
            Some(step) if summary.kept_going.is_none() && !summary.findings.is_empty() => parts = vec![step],
            Some(step) if summary.findings.is_empty() && summary.episodes == 0 => {
                parts = vec![parts.remove(0), step]
            }
            step => parts.extend(step),
        }
        self.status.show(&fitting(&parts, self.status.room()));
    }

    fn write_page(&mut self) {
        if let Some(page) = overview::write_live(self.out)
            && !std::mem::replace(&mut self.has_named_page, true)
        {
            let page = util::files::shown(&page);
            note(&localized!(
                self.news.language,
                "可在浏览器中查看进展：{page}",
                "follow it in your browser: {page}"
            ));
        }
    }
}

fn time_left(left: Duration, language: Language) -> String {
    match left.as_secs_f64().ceil() as u64 {
        0 => localized!(language, "正在收尾", "finishing"),
        seconds => {
            let time = units::duration_text(seconds.saturating_mul(1_000_000_000));
            localized!(language, "剩余 {time}", "{time} left")
        }
    }
}

/// Joins as many parts of the status line as fit into `room` columns. The first part stays even if it is too long.
fn fitting(parts: &[String], room: usize) -> String {
    let mut lines = (1..=parts.len()).rev().map(|count| parts[..count].join(", "));
    lines.find(|line| terminal::columns(line) <= room).or_else(|| parts.first().cloned()).unwrap_or_default()
}

/// What has been said about the findings so far.
struct News {
    style: Style,
    language: Language,
    /// What a command needs to find the runs of this hunt.
    out_option: String,
    findings: Vec<Finding>,
}

impl News {
    fn since_last(&mut self, summary: &Summary) -> Vec<String> {
        let current: Vec<Finding> = summary.findings.iter().chain(summary.accepted()).cloned().collect();
        let before = std::mem::replace(&mut self.findings, current.clone());
        let is_in = |all: &[Finding], finding: &Finding| all.iter().any(|known| known.id() == finding.id());
        let mut added: Vec<&Finding> = current.iter().filter(|finding| !is_in(&before, finding)).collect();
        let mut news = Vec::new();
        for old in before.iter().filter(|finding| !is_in(&current, finding)) {
            let successor = current.iter().find(|new| is_successor(new, old));
            let what = match successor {
                Some(new) => {
                    let change = if new.former_ids.contains(&old.id()) {
                        localized!(self.language, "现在报告为：", "is now reported as: ")
                    } else {
                        localized!(self.language, "已并入：", "is now part of: ")
                    };
                    format!("{change}{} [{}]", new.title_in(self.language), new.id())
                }
                None => localized!(
                    self.language,
                    "不再单独列出，详情见最终结果",
                    "is no longer listed by itself. The result will have the details"
                ),
            };
            news.push(visible(&format!("{} {what}", old.id())).into_owned());
            added.retain(|new| successor.is_none_or(|successor| successor.id() != new.id()));
        }
        news.extend(added.into_iter().map(|finding| self.announcement(finding, summary.state_of(finding))));
        news
    }

    fn announcement(&self, finding: &Finding, state: FindingState) -> String {
        let id = visible(&finding.id()).into_owned();
        let (words, title) = (state.words_in(self.language), finding.title_in(self.language));
        let colon = localized!(self.language, "：", ": ");
        if state == FindingState::Accepted {
            return format!("{}{colon}{title} [{id}]", self.style.faint(words));
        }
        let command = format!("raftcheck explain {}{}", shell::quote(&id), self.out_option);
        format!("{}{colon}{title} [{id}]\n  {command}", self.style.bad(words))
    }
}

/// Whether a finding has taken the place of an older one: it needs fewer faults, or the two were merged.
fn is_successor(new: &Finding, old: &Finding) -> bool {
    let first_seen = |finding: &Finding| finding.cause.as_ref().map(|cause| cause.first_after_seconds);
    new.members().any(|finding| {
        covers(&finding.id(), &old.id())
            || finding.has_occurrence(old)
            || first_seen(finding) == first_seen(old)
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn with_findings(findings: &[(&[&str], f64)]) -> Summary {
        let finding = |(needs, first): &(&[&str], f64)| {
            let cause = json!({
                "id": format!("recovers+{}", needs.join("+")), "weight": "cluster-down", "symptom": "recovers",
                "is_telling": false, "events": {}, "needs": needs, "faults": 1, "point": null, "workloads": [], "count": 1,
                "first_after_seconds": first,
            });
            let finding = json!({ "violated": [], "seed": 1, "after_seconds": 1.0, "directory": "", "suite": "", "cause": cause });
            serde_json::from_value(finding).unwrap()
        };
        Summary { findings: findings.iter().map(finding).collect(), ..Summary::default() }
    }

    #[test]
    fn a_finding_is_announced_once_and_a_shorter_id_is_no_new_finding() {
        let mut news = News {
            style: Style::Plain,
            language: Language::En,
            out_option: String::new(),
            findings: Vec::new(),
        };
        let first = with_findings(&[(&["kill", "pause"], 2.0)]);
        assert_eq!(
            news.since_last(&first),
            [
                "new: The cluster did not recover after a kill and a pause [recovers+kill+pause]\n  raftcheck explain recovers+kill+pause"
            ]
        );
        assert!(news.since_last(&first).is_empty());
        let later = news.since_last(&with_findings(&[(&["kill"], 2.0), (&["clock"], 9.0)]));
        assert_eq!(
            later[0],
            "recovers+kill+pause is now part of: The cluster did not recover after a kill [recovers+kill]"
        );
        assert!(later.len() == 2 && later[1].starts_with("new: ") && later[1].ends_with("recovers+clock"));
    }

    #[test]
    fn a_narrow_terminal_gets_fewer_parts_and_no_cut_one() {
        let parts = [
            time_left(Duration::from_millis(89_100), Language::En),
            "7 episodes".to_owned(),
            "1 finding".to_owned(),
        ];
        assert_eq!(fitting(&parts, 30), "1m30s left, 7 episodes");
    }
}
