//! Embeds the entries of the catalogue, and makes the index of their wordings.
//!
//! Invariant: the folder of a file says what kind of entry it is. No entry is named here, so a new one is a new file and no more.

#[path = "src/matching"]
#[allow(unreachable_pub, reason = "the library exports items of these files")]
mod matching {
    mod concepts;
    mod share;
    mod terms;
    pub(crate) mod write;
}

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

/// The folders of each `EntryKind`. The questions that need other stores lie apart, so `run suites/questions` needs none installed.
const FOLDERS: [(&str, &str); 4] = [
    ("Suite", "../../suites/questions"),
    ("Suite", "../../suites/store-questions"),
    ("Text", "data/texts"),
    ("Symptom", "data/symptoms"),
];

fn main() -> io::Result<()> {
    let [root, out] =
        ["CARGO_MANIFEST_DIR", "OUT_DIR"].map(|name| PathBuf::from(env::var_os(name).unwrap_or_default()));
    println!("cargo::rerun-if-changed=data");
    let (mut list, mut entries) = (String::from("&[\n"), Vec::new());
    for (kind, folder) in FOLDERS {
        for file in files(&root.join(folder))? {
            let id = file.file_stem().unwrap_or_default().to_string_lossy().into_owned();
            let name = file.file_name().unwrap_or_default();
            let fields = format!("id: {id:?}, name: {name:?}, text: include_str!({file:?})");
            let _ = writeln!(list, "    EntryFile {{ kind: EntryKind::{kind}, {fields} }},");
            entries.push((id, fs::read_to_string(file)?));
        }
    }
    fs::write(out.join("entries.rs"), list + "]\n")?;
    let wordings: Vec<String> =
        files(&root.join("data/wordings"))?.iter().map(fs::read_to_string).collect::<io::Result<_>>()?;
    let numbers = fs::read_to_string(root.join("data/index-numbers.yaml"))?;
    matching::write::index(&entries, &numbers, &wordings.join("\n"), &out)
}

/// The YAML and text files of a folder, sorted.
fn files(folder: &Path) -> io::Result<Vec<PathBuf>> {
    println!("cargo::rerun-if-changed={}", folder.display());
    let mut files = fs::read_dir(folder)?.map(|file| Ok(file?.path())).collect::<io::Result<Vec<_>>>()?;
    files.retain(|file| file.extension().is_some_and(|extension| extension == "yaml" || extension == "txt"));
    files.sort();
    Ok(files)
}
