//! The shapes of the lines that a store prints in runs without a violation. They are kept in the cache, for each version of a store.
//!
//! Invariant: a run with a violation gets its own copy, so its timeline is the same on any machine. Trouble with the cache changes no run.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;

use judge::Judgement;
use rundir::layout::RunDir;
use serde::{Deserialize, Serialize};
use util::exit::Exit;
use util::files;

use super::{lines, message};

const FILE: &str = "usual-lines.json";
/// The most clean runs from which the usual lines are learned. Further runs add little, and cost time.
const RUNS_MAX: u32 = 40;
/// A store that prints more shapes has random words in its lines.
const SHAPES_MAX: usize = 5_000;
/// Only this many lines of a run are looked at.
const LINES_MAX: usize = 30_000;

#[derive(Default, Serialize, Deserialize)]
pub(super) struct Usual {
    runs: u32,
    /// In how many of the runs each shape was printed.
    shapes: BTreeMap<String, u32>,
}

impl Usual {
    /// What was known when the run was recorded.
    pub(super) fn new(dir: &RunDir) -> Self {
        dir.read_json(FILE).unwrap_or_default()
    }

    fn cached(path: &std::path::Path) -> Option<Self> {
        serde_json::from_slice(&fs::read(path).ok()?).ok()
    }

    /// Whether more than one clean run in five has printed it.
    pub(super) fn has(&self, shape: &str) -> bool {
        self.shapes.get(shape).is_some_and(|runs| runs.saturating_mul(5) > self.runs)
    }
}

fn cache_file(dir: &RunDir, store: &str) -> Option<PathBuf> {
    let environment: serde_json::Value = dir.read_json("env.json").ok()?;
    let name = format!("{store}-{}", environment["system"].as_str()?);
    let name: String = name
        .chars()
        .filter(|character| character.is_ascii_alphanumeric() || "-.".contains(*character))
        .take(120)
        .collect();
    Some(files::cache().join("usual-lines").join(name + ".json"))
}

/// Learns from a clean run, and gives a run with a violation what was learnt.
pub fn learn(dir: &RunDir, judgement: &Judgement) {
    let Some(path) = cache_file(dir, &judgement.plan.suite.system.system) else { return };
    let mut usual = Usual::cached(&path).unwrap_or_default();
    let judged = &judgement.judged;
    if judged.checks.iter().any(judge::Check::is_violated) {
        if usual.runs > 0 {
            let _ = dir.write_json(FILE, &usual);
        }
        return;
    }
    if usual.runs >= RUNS_MAX || judged.exit != Exit::AsExpected {
        return;
    }
    let mut shapes = BTreeSet::new();
    let mut count = 0;
    lines::each_timed(dir, &mut |_, _, kind, text| {
        count += 1;
        if kind.is_printed() {
            shapes.insert(message::shape(&message::of(&lines::plain(text))));
        }
        count < LINES_MAX
    });
    usual.runs += 1;
    for shape in shapes {
        if usual.shapes.len() < SHAPES_MAX || usual.shapes.contains_key(&shape) {
            *usual.shapes.entry(shape).or_default() += 1;
        }
    }
    // Of two runs that end together, one may be forgotten.
    if let Some(folder) = path.parent()
        && fs::create_dir_all(folder).is_ok()
        && let Ok(bytes) = serde_json::to_vec(&usual)
    {
        let _ = files::replace(&path, &bytes);
    }
}
