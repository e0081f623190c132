//! `cargo xtask book`: the answer book, made from the catalogue and from what came out when it was run.
//!
//! Invariant: the pages are a function of the catalogue and the file of results, so that anybody can make them again and
//! compare; no page is edited, and a suite that was changed after its run is said to be.

mod page;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

use checker::verdict::counted;
use report::terminal::{busy, note, print};
use util::exit::{Exit, Failure};
use util::files::named;
use util::shell;

use catalogue::Catalogue;
use catalogue::results::{Results, digest};

/// The file with the results, in the book's directory.
const RESULTS: &str = "results.json";

/// The arguments of `cargo xtask book`.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct Args {
    /// The directory of the book. It also holds the results that `ask --results` wrote
    #[arg(long, value_name = "DIR", default_value = "docs/answers")]
    out: PathBuf,
    /// The results; `results.json` in the book's directory if not given
    #[arg(long, value_name = "FILE")]
    results: Option<PathBuf>,
    /// Write nothing. Fail if a page differs, or if a suite was changed after its run
    #[arg(long)]
    check: bool,
}

/// Writes the book, or compares it.
pub(super) fn main(args: &Args) -> Result<Exit, Failure> {
    let _busy = busy("reading the questions");
    let catalogue = Catalogue::get()?;
    let path = args.results.clone().unwrap_or_else(|| args.out.join(RESULTS));
    let results = Results::read(&path)?;
    if results.entries.is_empty() {
        let again = shell::path(&path);
        note(&format!("note: {} has no results: raftcheck ask --all --results {again}", path.display()));
    }
    let pages = pages(catalogue, &results);
    if args.check {
        return check(args, &path, catalogue, &results, &pages);
    }
    for (name, text) in &pages {
        write(&args.out.join(name), text)?;
    }
    for stale in leftovers(&args.out, &pages)? {
        fs::remove_file(&stale).map_err(|error| named(&stale, error))?;
    }
    print(&format!("{} in {}\n", counted(pages.len() as u64, "pages"), args.out.display()));
    Ok(Exit::AsExpected)
}

/// Checks that the book on disk equals `pages`, and that no result is older than its suite.
fn check(
    args: &Args,
    path: &Path,
    catalogue: &Catalogue,
    results: &Results,
    pages: &BTreeMap<String, String>,
) -> Result<Exit, Failure> {
    if !args.out.is_dir() {
        let message = format!("there is no book in {}: `cargo xtask book` writes it", args.out.display());
        return Err(Failure::new(Exit::Differs, message));
    }
    let mut wrong = Vec::new();
    for (name, text) in pages {
        if fs::read_to_string(args.out.join(name)).ok().as_ref() != Some(text) {
            wrong.push(format!("{} is not what `cargo xtask book` writes", args.out.join(name).display()));
        }
    }
    match leftovers(&args.out, pages) {
        Ok(files) => wrong
            .extend(files.iter().map(|file| format!("{} is no longer a page of the book", file.display()))),
        Err(error) => wrong.push(error.to_string()),
    }
    // Where nothing was run, that was said already.
    if !results.entries.is_empty() {
        wrong.extend(older(path, catalogue, results));
    }
    for problem in &wrong {
        note(&format!("error: {problem}"));
    }
    Ok(if wrong.is_empty() { Exit::AsExpected } else { Exit::Differs })
}

/// Lists the results that are older than their suite or have no suite, and the suites that were never run.
fn older(path: &Path, catalogue: &Catalogue, results: &Results) -> Vec<String> {
    let testable = catalogue.entries().filter_map(|entry| Some((entry, entry.runs()?)));
    let again = shell::path(path);
    let problem = |id: &str, what: &str| format!("{id} {what}: raftcheck ask {id} --results {again}");
    let mut found: Vec<String> = testable
        .filter_map(|(entry, runs)| match results.entries.get(&entry.id) {
            None => Some(problem(&entry.id, "was never run")),
            Some(result) if result.digest != digest(runs.text) => {
                Some(problem(&entry.id, "was changed after its run"))
            }
            Some(_) => None,
        })
        .collect();
    let gone =
        results.entries.keys().filter(|id| catalogue.entry(id).is_none_or(|entry| entry.runs().is_none()));
    found.extend(
        gone.map(|id| format!("{} has results of {id}, which is no suite of the catalogue", path.display())),
    );
    found
}

/// The pages by their names below the book's directory.
fn pages(catalogue: &Catalogue, results: &Results) -> BTreeMap<String, String> {
    let mut pages = BTreeMap::from([("README.md".to_owned(), page::cover(catalogue, results))]);
    for language in page::LANGUAGES {
        let folder = page::folder(language);
        pages.insert(format!("{folder}/numbers.md"), page::numbers(catalogue, language));
        for (letter, ..) in catalogue::GROUPS {
            if let Some(text) = page::group(catalogue, results, letter, language) {
                pages.insert(format!("{folder}/{}", page::file(letter)), text);
            }
        }
    }
    pages
}

fn write(path: &Path, text: &str) -> io::Result<()> {
    if let Some(folder) = path.parent() {
        fs::create_dir_all(folder).map_err(|error| named(folder, error))?;
    }
    fs::write(path, text).map_err(|error| named(path, error))
}

/// The Markdown files on disk that are no longer pages of the book.
fn leftovers(out: &Path, pages: &BTreeMap<String, String>) -> io::Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    for language in page::LANGUAGES {
        let folder = page::folder(language);
        let list = match fs::read_dir(out.join(&folder)) {
            Ok(list) => list,
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            Err(error) => return Err(named(&out.join(&folder), error)),
        };
        for entry in list {
            let entry = entry?;
            let name = format!("{folder}/{}", entry.file_name().to_string_lossy());
            if name.ends_with(".md") && !pages.contains_key(&name) {
                found.push(entry.path());
            }
        }
    }
    found.sort();
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The book in the repository.
    fn book() -> PathBuf {
        Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/answers")
    }

    /// `RAFTCHECK_BLESS=1` rewrites the pages, as `cargo xtask book` does.
    #[test]
    fn the_book_is_what_is_written_from_its_results_and_these_are_not_older_than_the_suites() {
        let catalogue = Catalogue::get().unwrap();
        let results = Results::read(&book().join(RESULTS)).unwrap();
        for (id, result) in &results.entries {
            let runs = catalogue.entry(id).and_then(|entry| entry.runs());
            let runs = runs.unwrap_or_else(|| panic!("{id} has results and is no suite of the catalogue"));
            assert_eq!(result.digest, digest(runs.text), "{id} was changed after its run: ask it again");
            assert!(!result.cells.is_empty(), "{id}");
        }
        for (name, text) in pages(catalogue, &results) {
            if std::env::var_os("RAFTCHECK_BLESS").is_some() {
                write(&book().join(&name), &text).unwrap();
            }
            let found = fs::read_to_string(book().join(&name)).unwrap_or_default();
            assert!(found == text, "{name} is not what `cargo xtask book` writes: run it");
        }
        assert_eq!(leftovers(&book(), &pages(catalogue, &results)).unwrap(), Vec::<PathBuf>::new());
    }

    #[test]
    fn the_results_of_the_first_release_make_a_book() {
        let folder = tempfile::tempdir().unwrap();
        let archive = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/releases/0.1.0.tar.gz");
        let mut tar = std::process::Command::new("tar");
        assert!(tar.arg("-xzf").arg(archive).arg("-C").arg(folder.path()).status().unwrap().success());
        let results = Results::read(&folder.path().join(RESULTS)).unwrap();
        let evidence = &results.entries["ack-before-commit"].cells[0].evidence[0];
        assert!(pages(Catalogue::get().unwrap(), &results).values().any(|page| page.contains(evidence)));
    }

    #[test]
    fn the_chinese_pages_have_chinese_results() {
        let results = Results::read(&book().join(RESULTS)).unwrap();
        let pages = pages(Catalogue::get().unwrap(), &results);
        for (name, text) in pages.iter().filter(|(name, _)| name.starts_with("zh/")) {
            for english in ["violation", "VIOLATED", "violates", "| safe", "a node"] {
                assert!(!text.contains(english), "{name} has `{english}`");
            }
        }
        assert!(pages["zh/group-a.md"].contains("**不安全**。一个节点投了两票。已确认的写丢了。"));
    }

    #[test]
    fn a_page_links_the_paper_and_the_thesis_once() {
        let pages = pages(Catalogue::get().unwrap(), &Results::default());
        for name in ["en/group-a.md", "zh/group-a.md"] {
            for link in ["(https://raft.github.io/raft.pdf)", "(https://github.com/ongardie/dissertation)"] {
                assert_eq!(pages[name].matches(link).count(), 1, "{name}: {link}");
            }
        }
    }

    #[test]
    fn pages_name_every_entry_and_every_number() {
        let catalogue = Catalogue::get().unwrap();
        let pages = pages(catalogue, &Results::default());
        for language in page::LANGUAGES {
            let folder = page::folder(language);
            let numbers = &pages[&format!("{folder}/numbers.md")];
            assert!(catalogue.numbers().all(|(number, _)| numbers.contains(number)));
            for entry in catalogue.entries() {
                let Some(group) = entry.group else { continue };
                let text = &pages[&format!("{folder}/{}", page::file(group))];
                assert!(text.contains(&format!("## {}\n", entry.id)), "{}", entry.id);
            }
        }
    }
}
