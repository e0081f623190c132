//! Lists the files that the program carries: the catalogue of questions and the general suites.
//!
//! Invariant: every YAML file below `suites/questions` is in the one list, by its path from there, and every one that lies directly
//! in `suites` in the other; nothing is named here, so a new suite is a new file and no more.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

const QUESTIONS: &str = "suites/questions";
/// Questions that need other stores, as a path from [`QUESTIONS`]. They lie apart, so `run suites/questions` needs none installed.
const STORE_QUESTIONS: &str = "../store-questions";
const GENERAL: &str = "suites";

fn main() -> io::Result<()> {
    let root = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").unwrap_or_default());
    let (mut questions, mut general) = (Vec::new(), Vec::new());
    search(&root.join(QUESTIONS), &mut questions)?;
    search(&root.join(QUESTIONS).join(STORE_QUESTIONS), &mut questions)?;
    files(&root.join(GENERAL), &mut general)?;
    println!("cargo::rustc-env=OPT_LEVEL={}", env::var("OPT_LEVEL").unwrap_or_default());
    list(&root.join(QUESTIONS), questions, "questions.rs")?;
    list(&root.join(GENERAL), general, "suites.rs")
}

fn list(root: &Path, mut files: Vec<PathBuf>, to: &str) -> io::Result<()> {
    files.sort();
    let mut list = String::from("&[\n");
    for file in files {
        let name = file.strip_prefix(root).unwrap_or(&file).display().to_string();
        let _ = writeln!(list, "    ({name:?}, include_str!({:?})),", file.display().to_string());
    }
    list.push_str("]\n");
    let out = PathBuf::from(env::var_os("OUT_DIR").unwrap_or_default());
    fs::write(out.join(to), list)
}

fn search(directory: &Path, found: &mut Vec<PathBuf>) -> io::Result<()> {
    for folder in files(directory, found)? {
        search(&folder, found)?;
    }
    Ok(())
}

/// The YAML files that lie directly in a directory. Returns its folders.
fn files(directory: &Path, found: &mut Vec<PathBuf>) -> io::Result<Vec<PathBuf>> {
    println!("cargo::rerun-if-changed={}", directory.display());
    let mut folders = Vec::new();
    for entry in fs::read_dir(directory)? {
        let path = entry?.path();
        if path.is_dir() {
            folders.push(path);
        } else if path.extension().is_some_and(|extension| extension == "yaml") {
            found.push(path);
        }
    }
    Ok(folders)
}
