//! The manual is true: its links lead somewhere, and its outputs are those of the program.

use std::fs;
use std::path::Path;

use testkit::Case;

use crate::support::manual::{self, Origin, files_below, root};

#[cases]
fn an_example_prints_what_its_page_shows() -> Vec<Case> {
    manual::cases(Origin::Saved)
}

#[test]
fn each_guide_shows_an_output_and_says_where_it_comes_from() {
    for (page, examples) in manual::guides() {
        let is_about_a_task =
            ["docs/guides", "docs/recipes"].iter().any(|kind| page.starts_with(root().join(kind)));
        assert!(!is_about_a_task || !examples.is_empty(), "{} shows no output", page.display());
        for example in examples {
            assert!(example.origin.is_some(), "{}: {example:#?}", page.display());
        }
    }
}

/// GitHub makes the anchor of a heading from its words, without their punctuation.
fn has_anchor(page: &Path, anchor: &str) -> bool {
    let is_punctuation = |c: char| !c.is_alphanumeric() && !" -_".contains(c);
    let anchor_of =
        |heading: &str| heading.to_lowercase().replace(is_punctuation, "").trim().replace(' ', "-");
    fs::read_to_string(page).unwrap().lines().any(|line| line.starts_with('#') && anchor_of(line) == anchor)
}

#[test]
fn every_link_leads_to_a_file_and_a_heading() {
    let folders = ["docs", "checker", "cluster", "harness", "raftkv", "real-stores", "packaging", "suites"];
    let mut pages = Vec::from_iter(folders.iter().flat_map(|folder| files_below(folder, "md")));
    pages.extend(["README.md", "README.zh.md", "CHANGELOG.md"].map(|name| root().join(name)));
    // The answer book has anchors of its own, and the parts of the table's page link from that page.
    pages.retain(|page| {
        !["docs/answers", "real-stores/table"].iter().any(|folder| page.starts_with(root().join(folder)))
    });
    let mut broken = Vec::new();
    for page in pages {
        let text = fs::read_to_string(&page).unwrap();
        let prose: String = text.split("\n```").step_by(2).collect();
        let links = prose.split("](").skip(1).filter_map(|rest| rest.split(')').next());
        for link in links.filter(|link| !link.contains("://")) {
            let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
            let target = if file.is_empty() { page.clone() } else { page.with_file_name(file) };
            if !target.exists() || !(anchor.is_empty() || has_anchor(&target, anchor)) {
                broken.push(format!("{}: {link}", page.display()));
            }
        }
    }
    assert!(broken.is_empty(), "{broken:#?}");
}

#[test]
fn every_page_that_the_program_names_exists() {
    let folders = [("src", "rs"), ("harness", "rs"), ("stores", "rs"), ("stores", "py"), ("suites", "yaml")];
    for file in folders.iter().flat_map(|(folder, extension)| files_below(folder, extension)) {
        let text = fs::read_to_string(&file).unwrap();
        let words = text.split(|c: char| !c.is_ascii_alphanumeric() && !"/.-".contains(c));
        for word in words.map(|word| word.trim_end_matches('.')) {
            let is_page = word.starts_with("docs/") && word.ends_with(".md");
            assert!(!is_page || root().join(word).exists(), "{}: {word}", file.display());
        }
    }
}

#[test]
fn the_index_names_every_page() {
    let index = fs::read_to_string(root().join("docs/README.md")).unwrap();
    for page in files_below("docs", "md") {
        let name = page.strip_prefix(root().join("docs")).unwrap().to_str().unwrap();
        assert!(
            name == "README.md" || name.starts_with("answers/") || index.contains(&format!("({name})")),
            "{name}"
        );
    }
}

/// The README of `checker` is one of its doctests, and `clients/test` runs `clients/rust-example`.
#[test]
fn each_example_in_rust_is_the_text_of_a_test() {
    let tested = fs::read_to_string(root().join("clients/rust-example/tests/failover.rs")).unwrap();
    let mut examples = 0;
    for page in files_below("docs", "md") {
        for block in fs::read_to_string(&page).unwrap().split("```rust\n").skip(1) {
            let (example, _) = block.split_once("```").unwrap();
            assert!(tested.contains(example), "no test runs this example of {}:\n{example}", page.display());
            examples += 1;
        }
    }
    assert!(examples > 0);
}
