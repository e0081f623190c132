//! Lists the files that the program carries: the catalogue of questions and the general suites. Makes the index of the questions.
//!
//! Invariant: every YAML file below `suites/questions` is in the one list, by its path from there, and every one that lies directly
//! in `suites` in the other; nothing is named here, so a new suite is a new file and no more.

#[path = "src/catalogue/matching"]
#[allow(unreachable_pub, reason = "the program exports items of these files")]
mod matching {
    mod concepts;
    mod share;
    mod terms;
    pub(crate) mod write;
}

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
    index(&root.join(QUESTIONS), &questions)?;
    list(&root.join(QUESTIONS), questions, "questions.rs")?;
    list(&root.join(GENERAL), general, "suites.rs")
}

fn out() -> PathBuf {
    PathBuf::from(env::var_os("OUT_DIR").unwrap_or_default())
}

fn index(root: &Path, questions: &[PathBuf]) -> io::Result<()> {
    let mut entries = Vec::new();
    for file in questions {
        let id = file.file_stem().unwrap_or_default().to_string_lossy();
        if !id.starts_with("index-") {
            entries.push((id.into_owned(), fs::read_to_string(file)?));
        }
    }
    let mut files: Vec<PathBuf> =
        fs::read_dir(root.join("wordings"))?.map(|file| Ok(file?.path())).collect::<io::Result<_>>()?;
    files.retain(|file| file.extension().is_some_and(|extension| extension == "txt"));
    files.sort();
    let wordings: Vec<String> = files.iter().map(fs::read_to_string).collect::<io::Result<_>>()?;
    let numbers = fs::read_to_string(root.join("index-numbers.yaml"))?;
    matching::write::index(&entries, &numbers, &wordings.join("\n"), &out())
}

fn list(root: &Path, mut files: Vec<PathBuf>, to: &str) -> io::Result<()> {
    files.sort();
    let mut list = String::from("&[\n");
    for file in files {
        let name = file.strip_prefix(root).unwrap_or(&file).display().to_string();
        let _ = writeln!(list, "    ({name:?}, include_str!({:?})),", file.display().to_string());
    }
    list.push_str("]\n");
    fs::write(out().join(to), list)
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
