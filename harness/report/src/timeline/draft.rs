//! A bug report for the maintainers of a store, in Markdown.
//!
//! Invariant: each text of the store or its user stands in a code block or is escaped. A rate is given only if it was measured.
//! No path names a folder of the user.

use std::fs;

use checker::history::visible;
use judge::Judgement;
use rundir::layout::RunDir;
use serde_json::Value as Json;

use super::local_paths::LocalPaths;
use super::{Focus, RunTimeline, Violation};
use crate::{Style, cut};

/// `None` if no check was violated. If the run is a finding of a hunt, `hunt_title` is the title of that
/// finding, and `hunt_rate` says how many of how many runs of its suite have failed.
pub fn draft(
    dir: &RunDir,
    judgement: &Judgement,
    hunt_title: Option<&str>,
    hunt_rate: Option<(u64, u64)>,
) -> Option<String> {
    let timeline = RunTimeline::read(dir, judgement);
    let Violation { check, summary, title, .. } = timeline.violation.as_ref()?;
    let paths = LocalPaths::new(dir, &judgement.plan);
    let summary = &paths.shorten(summary);
    let environment: Json = dir.read_json("env.json").unwrap_or_default();
    let fact = |name: &str| escaped(environment[name].as_str().unwrap_or("not known"));
    let speed = match judgement.plan.suite.system.speed {
        1 => String::new(),
        speed => format!("\n* The clocks of all nodes ran {speed} times as fast as wall-clock time."),
    };
    let mut text = timeline.text(&Focus { width: 110, ..Focus::default() }, Style::Plain);
    text = paths.shorten(&text.replace(" See more with --lines, --from, --to or --node.", ""));
    let title = paths.shorten(hunt_title.unwrap_or(title));
    let parts = [
        format!("# {}", escaped(&cut::to(160, &title))),
        format!(
            "## Version\n\n* {}\n* Linux {} on {}, tested with raftcheck {}{speed}",
            escaped(&paths.shorten(&timeline.subject)),
            fact("kernel"),
            fact("machine"),
            fact("raftcheck")
        ),
        format!("## What was promised\n\n{}: {}", escaped(check), escaped(promise(check))),
        format!("## What happened\n\n{}\n\n{}", escaped(&cut::lines(summary)), block("text", &text)),
        format!("## How to reproduce it\n\n{}", paths.shorten(&reproduction(dir, hunt_rate))),
    ];
    Some(parts.join("\n\n") + "\n")
}

fn promise(check: &str) -> &str {
    match check {
        judge::RECOVERS => {
            "once the faults are over, every node comes back, and the cluster serves reads and writes"
        }
        judge::NODES_STAY_UP => "a node starts after a crash, and keeps running unless a fault kills it",
        _ => checker::properties::find(check).map_or("the suite names this check", |kind| kind.summary),
    }
}

fn reproduction(dir: &RunDir, hunt_rate: Option<(u64, u64)>) -> String {
    let sentence =
        |(failed, runs): (u64, u64)| (runs > 0).then(|| format!("It failed in {failed} of {runs} new runs."));
    let rate = |file: &str| {
        let result: Json = dir.read_json(file).ok()?;
        sentence((result["failed"].as_u64()?, result["runs"].as_u64()?))
    };
    let suite = |file: &str| {
        fs::read(dir.file(file)).ok().map(|bytes| block("yaml", &String::from_utf8_lossy(&bytes)))
    };
    let (about, rate, suite, command) = match suite("shrunk.yaml") {
        Some(suite) => {
            ("This is the smallest suite that was found.", rate("shrunk.json"), suite, "run RUN/shrunk.yaml")
        }
        None => (
            "This suite was not shrunk, so not each of its faults may be needed.",
            rate("replayed.json").or_else(|| sentence(hunt_rate?)),
            suite("suite.yaml").unwrap_or_default(),
            "replay RUN",
        ),
    };
    let rate = rate.unwrap_or_else(|| "How often it fails was not measured.".to_owned());
    format!(
        "{about} {rate}\n\n{suite}\n\nThe run directory has the history, the logs and the files of each node. With it as RUN:\n\n{}",
        block("console", &format!("$ raftcheck {command} --runs 20"))
    )
}

/// A code block that no line of the text can end.
fn block(language: &str, text: &str) -> String {
    let longest = text.split(|character| character != '`').map(str::len).max().unwrap_or(0);
    let fence = "`".repeat(longest.max(2) + 1);
    let lines: Vec<_> = text.lines().map(visible).collect();
    format!("{fence}{language}\n{}\n{fence}", lines.join("\n"))
}

/// A text that stays text in a line of Markdown, and mentions nobody.
fn escaped(text: &str) -> String {
    let mut plain = String::new();
    for character in visible(text).chars() {
        match character {
            '@' => plain.push_str("@&#8203;"),
            '\\' | '`' | '*' | '_' | '[' | ']' | '<' | '#' | '&' | '|' | '~' | '$' => {
                plain.extend(['\\', character])
            }
            _ => plain.push(character),
        }
    }
    plain
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_stay_text() {
        assert_eq!(block("text", "a\n````\n\x1b"), "`````text\na\n````\n\\u{1b}\n`````");
        assert_eq!(escaped("<b> [a](b) @all\n# x"), "\\<b> \\[a\\](b) @&#8203;all\\\\n\\# x");
    }
}
