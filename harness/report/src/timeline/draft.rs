//! A bug report for the maintainers of a store, in Markdown.
//!
//! Invariant: each text of the store or its user stands in a code block or is escaped. A rate is given only if it was measured.
//! No path names a folder of the user.

use std::fs;

use judge::Judgement;
use rundir::layout::RunDir;
use serde_json::Value as Json;

use super::local_paths::LocalPaths;
use super::{Focus, RunTimeline, Violation};
use crate::cut;
use crate::document::{Document, Text};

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
    let environment: Json = dir.read_json("env.json").unwrap_or_default();
    let fact = |name: &str| environment[name].as_str().unwrap_or("not known");
    let mut versions = vec![
        paths.shorten(&timeline.subject),
        format!(
            "Linux {} on {}, tested with raftcheck {}",
            fact("kernel"),
            fact("machine"),
            fact("raftcheck")
        ),
    ];
    let speed = judgement.plan.suite.system.speed;
    if speed != 1 {
        versions.push(format!("The clocks of all nodes ran {speed} times as fast as wall-clock time."));
    }
    let mut draft = Document::default();
    draft.heading(1, Text::Quoted(cut::to(160, &paths.shorten(hunt_title.unwrap_or(title))).to_string()));
    draft.heading(2, "Version");
    draft.list(versions.into_iter().map(Text::Quoted));
    draft.heading(2, "What was promised");
    draft.paragraph(Text::Quoted(format!("{check}: {}", promise(check))));
    draft.heading(2, "What happened");
    draft.paragraph(Text::Quoted(cut::lines(&paths.shorten(summary)).to_string()));
    draft.code("text", &paths.shorten(&timeline.excerpt(&Focus { width: 110, ..Focus::default() })));
    draft.heading(2, "How to reproduce it");
    add_reproduction(&mut draft, dir, hunt_rate, &paths);
    Some(draft.markdown())
}

fn promise(check: &str) -> &str {
    match check {
        judge::RECOVERS => {
            "once the faults are over, every node comes back, and the cluster serves reads and writes"
        }
        judge::NODES_STAY_UP => "a node starts after a crash, and keeps running unless a fault kills it",
        judge::AUDIT => "every replica has the acknowledged data, even if no client reads from it",
        judge::COMMAND => "the command that runs beside the faults exits with 0",
        _ => suite::registry().check(check).map_or("the suite expects this", |check| check.entry.summary),
    }
}

fn add_reproduction(draft: &mut Document, dir: &RunDir, hunt_rate: Option<(u64, u64)>, paths: &LocalPaths) {
    let sentence =
        |(failed, runs): (u64, u64)| (runs > 0).then(|| format!("It failed in {failed} of {runs} new runs."));
    let rate = |file: &str| {
        let result: Json = dir.read_json(file).ok()?;
        sentence((result["failed"].as_u64()?, result["runs"].as_u64()?))
    };
    let suite = |file: &str| {
        fs::read(dir.file(file)).ok().map(|bytes| paths.shorten(&String::from_utf8_lossy(&bytes)))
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
    draft.paragraph(format!("{about} {rate}"));
    draft.code("yaml", &suite);
    draft
        .paragraph("The run directory has the history, the logs and the files of each node. With it as RUN:");
    draft.code("console", &format!("$ raftcheck {command} --runs 20"));
}
