//! `raftcheck hunt --merge`: the results of the jobs of a CI matrix, as one report.

use std::fs;
use std::path::{Path, PathBuf};

use super::Common;
use crate::exit::Exit;
use crate::hunt::Failure;
use crate::hunt::summary::{FORMAT, Summary};

/// Artifacts of a CI lie a few folders deep.
const DEPTH: usize = 3;

pub(super) fn main(paths: &[PathBuf], common: &Common) -> Result<Exit, Failure> {
    let (mut all, mut problems) = (Summary { format: FORMAT, ..Summary::default() }, Vec::new());
    let mut files: Vec<PathBuf> = paths
        .iter()
        .flat_map(|path| if path.is_dir() { results_in(path, DEPTH) } else { vec![path.clone()] })
        .collect();
    files.sort();
    files.dedup();
    if files.is_empty() {
        problems.push(
            "these folders hold no file hunt-I-of-N.json; each hunt writes one into its --out folder"
                .to_owned(),
        );
    }
    for file in files {
        match read(&file) {
            Ok(part) if all.parts.is_empty() => all = part,
            Ok(part) if part.subject == all.subject => all.add(part),
            Ok(part) => problems.push(format!(
                "{}: it is about {}, and the others are about {}",
                file.display(),
                part.subject,
                all.subject
            )),
            Err(why) => problems.push(format!("{}: {why}", file.display())),
        }
    }
    if !problems.is_empty() {
        return Err((Exit::Usage, problems.join("\nerror: ")));
    }
    all.missing = all.missing_parts();
    common.print(&all.text(), &serde_json::json!(all));
    Ok(all.exit())
}

fn results_in(folder: &Path, depth: usize) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        if name.starts_with("hunt-") && name.ends_with(".json") {
            found.push(entry.path());
        } else if depth > 0 {
            found.extend(results_in(&entry.path(), depth - 1));
        }
    }
    found
}

fn read(file: &Path) -> Result<Summary, String> {
    let bytes = fs::read(file).map_err(|error| error.to_string())?;
    let no_result = |error| format!("this is no result of a hunt: {error}");
    let json: serde_json::Value = serde_json::from_slice(&bytes).map_err(no_result)?;
    if json["format"].as_u64().is_some_and(|format| format > FORMAT.into()) {
        return Err("a newer raftcheck wrote it; merge with that release".to_owned());
    }
    serde_json::from_value(json).map_err(no_result)
}
