//! Compares the outputs that the manual shows with those of the program.
//!
//! A comment before each `console` block with an output says how to get that output again:
//!
//! ```text
//! <!-- saved in FOLDER: COMMAND -->    COMMAND prints it from saved runs, word for word
//! <!-- live in FOLDER: COMMAND -->     COMMAND starts nodes, so numbers and the order of lines may differ
//! ```
//!
//! FOLDER is a project in `tests/runs/manual.tar.gz`. Without `: COMMAND`, the block's own commands run.
//! `$REPOSITORY` leads a command to the other saved runs.
//! A line `...` stands for lines that the page leaves out. A code block that begins with `# NAME.yaml` or
//! `# NAME.py` is a file that the reader has saved by then.

use std::fs::{self, File};
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;

use testkit::Case;

use super::{Done, Place, finish};

/// The folders of the pages that teach by example.
const GUIDES: [&str; 4] = ["docs/start", "docs/concepts", "docs/guides", "docs/recipes"];

pub(crate) fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// The files with this extension below a folder of the repository.
pub(crate) fn files_below(folder: impl AsRef<Path>, extension: &str) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for entry in root().join(folder).read_dir().expect("a folder") {
        let path = entry.expect("an entry").path();
        if path.is_dir() {
            files.extend(files_below(&path, extension));
        } else if path.extension().is_some_and(|own| own == extension) {
            files.push(path);
        }
    }
    files.sort();
    files
}

/// A reader in an empty directory, with `raftcheck` on the path.
pub(crate) struct Reader {
    pub(crate) place: Place,
}

impl Reader {
    pub(crate) fn new() -> Self {
        let place = Place::new();
        fs::create_dir(place.path().join(".bin")).expect("create");
        symlink(env!("CARGO_BIN_EXE_raftcheck"), place.path().join(".bin/raftcheck")).expect("link");
        Self { place }
    }

    pub(crate) fn types(&self, line: &str, input: &[String]) -> Done {
        let path =
            format!("{}:{}", self.place.path().join(".bin").display(), std::env::var("PATH").expect("PATH"));
        let input = File::open(self.place.write(".input", input.join("\n"))).expect("open");
        let mut shell = Command::new("timeout");
        shell.args(["20m", "sh", "-c", line]).current_dir(self.place.path()).stdin(input);
        shell.env("PATH", path).env("NO_COLOR", "1").env("CI", "1").env("LC_ALL", "C.UTF-8");
        shell.env("REPOSITORY", root());
        let output = shell.output().expect("a shell");
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        // A failing test prints this, and so shows what was typed.
        let stderr = format!("$ {line}\n{}", text(&output.stderr));
        Done { status: output.status, stdout: text(&output.stdout), stderr }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    Saved,
    Live,
}

/// A `console` block that shows an output.
#[derive(Clone, Debug, Default)]
pub(crate) struct Example {
    /// `None` if no comment says where the output comes from.
    pub(crate) origin: Option<Origin>,
    folder: String,
    command: String,
    /// The lines to type at the prompt of `up`.
    input: Vec<String>,
    output: Vec<String>,
    /// The names and texts of the files that the page has shown before.
    files: Vec<(String, String)>,
}

impl Example {
    fn new(comment: &str, block: &[&str], files: &[(String, String)]) -> Self {
        let mut example = Self { files: files.to_vec(), ..Self::default() };
        for line in block {
            match (line.strip_prefix("$ "), line.strip_prefix("up> ")) {
                (Some(command), _) => example.command += &format!("{command}\n"),
                (_, Some(step)) => example.input.push(step.to_owned()),
                _ => example.output.push((*line).to_owned()),
            }
        }
        for (origin, opening) in [(Origin::Saved, "<!-- saved in "), (Origin::Live, "<!-- live in ")] {
            if let Some(text) = comment.strip_prefix(opening).and_then(|rest| rest.strip_suffix(" -->")) {
                let (folder, command) = text.split_once(": ").unwrap_or((text, &example.command));
                (example.folder, example.command) = (folder.to_owned(), command.to_owned());
                example.origin = Some(origin);
            }
        }
        example
    }

    fn compare(&self) {
        let reader = Reader::new();
        let mut tar = Command::new("tar");
        tar.arg("-xzf").arg(root().join("tests/runs/manual.tar.gz")).current_dir(reader.place.path());
        finish(tar.args(["--strip-components=1", &self.folder])).exits(0);
        for (name, text) in &self.files {
            reader.place.write(name, text);
        }
        let done = reader.types(&format!("exec 2>&1\n{}", self.command), &self.input);
        let is_live = self.origin == Some(Origin::Live);
        let normalise = if is_live { without_numbers } else { unwrapped };
        let printed = normalise(&done.stdout);
        let parts: Vec<&[String]> = match is_live {
            true => self.output.chunks(1).filter(|line| line[0].trim() != "...").collect(),
            false => self.output.split(|line| line.trim() == "...").collect(),
        };
        for part in parts.into_iter().map(|lines| lines.join("\n")) {
            assert!(printed.contains(&normalise(&part)), "the program does not print\n{part}\n\n{done}");
        }
    }
}

/// A page wraps long lines as a terminal does, and a pipe does not.
fn unwrapped(text: &str) -> String {
    Vec::from_iter(text.split_whitespace()).join(" ")
}

/// Leaves out the words with digits, and the units of time and the plurals that depend on them.
fn without_numbers(text: &str) -> String {
    let words = text.split(|c: char| c.is_whitespace() || ",;.".contains(c));
    let words = words.filter(|word| !word.contains(char::is_numeric) && !["", "s", "ms"].contains(word));
    Vec::from_iter(words.map(|word| word.trim_end_matches('s'))).join(" ")
}

/// The guides, each with its examples.
pub(crate) fn guides() -> Vec<(PathBuf, Vec<Example>)> {
    let pages = GUIDES.iter().flat_map(|folder| files_below(folder, "md"));
    pages.map(|page| (page.clone(), examples(&fs::read_to_string(page).expect("a page")))).collect()
}

fn examples(page: &str) -> Vec<Example> {
    let (mut examples, mut files) = (Vec::new(), Vec::new());
    let (mut lines, mut previous) = (page.lines(), "");
    while let Some(line) = lines.next() {
        if line.starts_with("```") {
            let block = Vec::from_iter(lines.by_ref().take_while(|line| *line != "```"));
            let name = block.first().and_then(|first| first.strip_prefix("# "));
            if line == "```console" {
                examples.push(Example::new(previous, &block, &files));
            } else if let Some(name) = name.filter(|name| name.ends_with(".yaml") || name.ends_with(".py")) {
                files.push((name.to_owned(), block.join("\n") + "\n"));
            }
        }
        previous = line;
    }
    examples.retain(|example| !example.output.is_empty());
    examples
}

/// A test for each example of this origin, named by its page and its position there.
pub(crate) fn cases(origin: Origin) -> Vec<Case> {
    let mut cases = Vec::new();
    for (page, examples) in guides() {
        let page = page.file_stem().expect("a name").display();
        let wanted = examples.into_iter().zip(1..).filter(|(example, _)| example.origin == Some(origin));
        cases
            .extend(wanted.map(|(example, at)| Case::new(format!("{page}-{at}"), move || example.compare())));
    }
    cases
}
