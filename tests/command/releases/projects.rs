//! The runs, hunts, profiles and kept suites of every release still open, and keep their verdicts and ids.
//!
//! Each archive in `tests/releases/projects` has a snapshot beside it. A changed snapshot is a corrected result, and belongs in the changelog.

use std::path::{Path, PathBuf};
use std::process::Command;

use hunt::accepted::Accepted;
use judge::JudgeLimits;
use rundir::layout::RunDir;
use serde_json::Value;
use testkit::Case;

use crate::support::manual::{files_below, root};
use crate::support::{Done, Place, finish};

fn folder() -> PathBuf {
    root().join("tests/releases/projects")
}

fn words(values: impl IntoIterator<Item = Value>) -> String {
    values.into_iter().map(|value| value.to_string().replace('"', "")).collect::<Vec<_>>().join(" ")
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// A project as a release has left it.
struct Project(Place);

impl Project {
    fn read_with(&self, line: &str, path: &Path) -> Done {
        let done = finish(self.0.raftcheck(line).arg(path));
        assert!(![64, 70].contains(&done.code()), "{line} {}: {done}", path.display());
        done
    }

    fn document(&self, line: &str, path: &Path) -> (i32, Value) {
        let done = self.read_with(line, path);
        (done.code(), serde_json::from_str(&done.stdout).unwrap_or_else(|error| panic!("{error}: {done}")))
    }

    /// The exit code, the verdict of each check, and the id and the severity of each finding.
    fn run(&self, run: &Path) -> Vec<String> {
        let judgement = judge::look(&RunDir::open(run).unwrap(), &JudgeLimits::default()).unwrap();
        let judged = serde_json::to_value(&judgement.judged).unwrap();
        let checks = list(&judged["checks"]).iter();
        let checks =
            checks.flat_map(|check| [&check["name"], &check["verdict"]["verdict"]].map(Value::clone));
        let mut lines = vec![format!("exit {}", judged["exit"]), words(checks)];
        for finding in hunt::cause::of_run(&judgement) {
            let stored = serde_json::to_value(&finding).unwrap();
            lines.push(words(["id", "weight"].map(|field| stored[field].clone())));
        }
        self.read_with("report", run);
        lines
    }

    fn hunt(&self, result: &Path) -> Vec<String> {
        self.read_with("summary", result.parent().unwrap());
        let (exit, hunt) = self.document("hunt --format json --merge", result);
        let findings = list(&hunt["findings"]).iter();
        let findings = findings.map(|found| {
            words([&found["cause"]["id"], &found["cause"]["weight"], &found["state"]].map(Value::clone))
        });
        [format!("exit {exit}")].into_iter().chain(findings).collect()
    }

    fn profile(&self, file: &Path) -> Vec<String> {
        let (_, profile) = self.document("profile --format json --show", file);
        let cells = list(&profile["columns"]).iter().flat_map(|column| column["cells"].as_object().unwrap());
        let answers = cells.map(|(row, cell)| {
            format!("{row} {}", words(["verdict", "data"].map(|field| cell["answer"][field].clone())))
        });
        answers.collect()
    }

    fn kept_suite(&self, file: &Path) -> Vec<String> {
        self.read_with("run --dry-run", file);
        let is_accepted = Accepted::read(file.parent().unwrap()).unwrap().has_suite(file);
        let mut lines = vec![format!("accepted {is_accepted}")];
        let files = file.with_extension("files");
        if files.exists() {
            let opened = Place::new();
            rundir::saved_cluster::open(&files, &opened.path().join("files")).unwrap();
            lines.push("starts on a saved cluster".to_owned());
        }
        lines
    }

    /// What the file holds, if raftcheck reads such a file by itself.
    fn open(&self, file: &Path) -> Option<Vec<String>> {
        let name = file.file_name()?.to_str()?;
        let is_kept = file.ancestors().nth(2)?.file_name()?.to_str()?.contains("found");
        Some(match name.rsplit_once('.')? {
            ("plan", "json") if !file.parent()?.is_symlink() => self.run(file.parent()?),
            (stem, "json") if stem.starts_with("hunt-") => self.hunt(file),
            (stem, "json") if stem.starts_with("profile") => self.profile(file),
            ("kept-suites", "json") => {
                let summary = self.read_with("summary", file.parent()?).stdout;
                summary.lines().filter(|line| line.contains("ept suites")).map(str::to_owned).collect()
            }
            (_, "yaml") if is_kept => self.kept_suite(file),
            _ => return None,
        })
    }
}

fn opens(archive: &Path, release: &str) {
    let project = Project(Place::new());
    let top = project.0.path();
    finish(Command::new("tar").arg("-xzf").arg(archive).arg("-C").arg(top)).exits(0);
    let mut text = String::new();
    for file in [files_below(top, "json"), files_below(top, "yaml")].concat() {
        if let Some(lines) = project.open(&file) {
            text += &format!("{}\n  {}\n", file.strip_prefix(top).unwrap().display(), lines.join("\n  "));
        }
    }
    insta::with_settings!({ snapshot_path => folder(), prepend_module_to_snapshot => false, omit_expression => true }, {
        insta::assert_snapshot!(release, text);
    });
}

#[cases]
fn a_project_keeps_its_verdicts_and_ids() -> Vec<Case> {
    let case = |archive: PathBuf| {
        let release = archive.file_name().unwrap().to_str().unwrap().replace(".tar.gz", "");
        Case::new(release.clone(), move || opens(&archive, &release))
    };
    files_below(folder(), "gz").into_iter().map(case).collect()
}
