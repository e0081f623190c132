//! Characters that people take for others, in each place in which they change what is read.

use super::registry::registry;
use crate::{SuiteFile, read_file};

const SUITE: &str = "\
version: 1
name: x
system: { use: raftkv, nodes: 3 }
steps:
  - elect: n1
  - put: { at: n1, key: k, value: 1 }
  - wait: role(n1) = leader
    within: 2s
checks: [linearizable]
";

fn read(text: &str) -> Result<SuiteFile, String> {
    read_file("suite.yaml", text.as_bytes(), &[], &registry()).map_err(|problems| problems.to_string())
}

#[test]
fn what_is_plainly_meant_is_read_like_that_with_a_warning() {
    let plain = read(SUITE).expect("it is a suite").suites;
    for (from, to, place, what) in [
        ("key: k,", "key: k\u{200b},", "6:26", "a zero-width space (U+200B)"),
        ("key: k,", "key: k\u{a0},", "6:26", "a no-break space (U+00A0)"),
        ("key: k,", "key: “k”,", "6:25", "a typographic quote, `“` (U+201C)"),
        ("elect:", "elect\u{200b}:", "5:10", "a zero-width space"),
        ("role(n1) = leader", "role(n1)\u{a0}= leader", "7:19", "a no-break space"),
    ] {
        let file = read(&SUITE.replace(from, to)).unwrap_or_else(|problems| panic!("{to}: {problems}"));
        assert_eq!(file.suites, plain, "{to}");
        let warnings = file.warnings.expect("it is told").to_string();
        assert!(warnings.contains(what) && warnings.contains(&format!("suite.yaml:{place}\n")), "{warnings}");
    }
}

#[test]
fn what_makes_a_file_no_yaml_is_named_with_its_place() {
    for (from, to, place, what) in [
        ("name: x", "name：x", "2:5", "a full-width character, `：` (U+FF1A) stands here"),
        ("name: x", "name:\u{a0}x", "2:6", "a no-break space (U+00A0) stands here"),
        ("    within", "  \u{a0} within", "8:3", "a no-break space"),
        ("    within", "\twithin", "8:1", "a tab indents this line"),
        ("  - put", "\t- put", "6:1", "a tab indents this line"),
        ("  - put", "  – put", "6:3", "a typographic dash, `–`"),
        ("n1, key", "n1， key", "6:18", "`，` (U+FF0C)"),
    ] {
        let problems = read(&SUITE.replace(from, to)).map(drop).expect_err(to);
        assert!(
            problems.contains(what) && problems.contains(&format!("suite.yaml:{place}\n")),
            "{to}: {problems}"
        );
    }
}

#[test]
fn what_leads_to_another_problem_is_named_beside_it() {
    for (from, to, what) in [
        ("elect: n1", "elect：n1", "`：` (U+FF1A) stands here: write `:`"),
        ("elect: n1", "elect:\u{a0}n1", "a no-break space (U+00A0) stands here: write a plain space"),
        ("key: k", "key：k", "write `:`"),
        ("value: 1", "value: −1", "`−` (U+2212) stands here: write `-`"),
    ] {
        let problems = read(&SUITE.replace(from, to)).map(drop).expect_err(to);
        assert!(problems.contains(what), "{to}: {problems}");
    }
}

#[test]
fn texts_for_people_and_quoted_ones_keep_every_character() {
    let noted = SUITE.replace("    within: 2s", "    within: 2s\n    note: “日志”：先 sync\u{a0}再读");
    let file =
        read(&noted.replace("key: k", "key: \"k\u{a0}\"")).unwrap_or_else(|problems| panic!("{problems}"));
    assert_eq!(file.warnings, None);
    let steps = &file.suites[0].script.as_ref().expect("there are steps").steps;
    assert_eq!(steps[2].note.as_deref(), Some("“日志”：先 sync\u{a0}再读"));
    assert!(steps[1].text.contains("k\u{a0}"), "{}", steps[1].text);
}

#[test]
fn another_mistake_on_a_line_with_such_a_character_is_not_blamed_on_it() {
    let problems =
        read(&SUITE.replace("name: x", "name: x # 日志：\nother: [1, 2")).map(drop).expect_err("no end");
    assert!(problems.contains("this is not YAML"), "{problems}");
}
