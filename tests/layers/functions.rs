//! No function outside the tests is longer than a large screen. rustfmt ends each function at the indentation of its first line.

use crate::{CRATES, read, root, sources};

const LINES_MAX: usize = 80;
/// What may stand before `fn`.
const QUALIFIERS: [&str; 6] = ["pub", "pub(crate)", "pub(super)", "const", "async", "unsafe"];

/// The first line of each function of a source that has too many lines.
fn long_functions(source: &str) -> Vec<&str> {
    let code = source.split("#[cfg(test)]\nmod ").next().unwrap_or_default();
    let lines: Vec<&str> = code.lines().collect();
    let indentation = |line: &str| line.len() - line.trim_start().len();
    let is_long = |at: &usize| {
        let first = lines[*at];
        let is_function = first.split_whitespace().find(|word| !QUALIFIERS.contains(word)) == Some("fn");
        let is_last = |line: &&str| indentation(line) == indentation(first) && line.ends_with(['}', ';']);
        is_function && !lines[*at..].iter().take(LINES_MAX).any(is_last)
    };
    (0..lines.len()).filter(is_long).map(|at| lines[at].trim()).collect()
}

#[test]
fn no_function_is_longer_than_80_lines() {
    let function = |body: usize| format!("pub fn long() {{\n{}}}\n", "    step();\n".repeat(body));
    assert_eq!((long_functions(&function(78)).len(), long_functions(&function(79)).len()), (0, 1));

    let mut files = Vec::new();
    for folder in CRATES.map(|name| format!("{name}/src")).into_iter().chain(["harness".into(), "src".into()])
    {
        sources(&root().join(folder), &mut files);
    }
    for file in files {
        assert_eq!(long_functions(&read(&file)), [""; 0], "split these functions of {}", file.display());
    }
}
