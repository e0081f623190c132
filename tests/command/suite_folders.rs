//! Each suite in a folder runs or is refused, whatever its name is. A dry run shows which.

use crate::support::Place;

fn suite(name: &str) -> String {
    format!(
        "version: 1\nname: {name}\nsystem: {{ use: raftkv, nodes: 1 }}\nsteps: [put: {{ key: a, value: 1 }}]\n"
    )
}

#[test]
fn no_name_or_place_hides_a_suite() {
    let place = Place::new();
    let files = [
        "index-rebuild.yaml",
        "questions/texts/one.yaml",
        "questions/symptoms/two.yml",
        "UPPER.YAML",
        "mixed.Yml",
        ".hidden/.three.yaml",
        "folder.yaml/four.yaml",
    ];
    for (number, file) in files.iter().enumerate() {
        place.write(&format!("suites/{file}"), suite(&format!("s{number}")));
    }
    std::os::unix::fs::symlink("..", place.path().join("suites/questions/back")).unwrap();
    let done = place.typed("run suites --dry-run").exits(0);
    for (number, file) in files.iter().enumerate() {
        assert_eq!(done.stdout.matches(&format!("{file}: s{number}")).count(), 1, "{done}");
    }
}

#[test]
fn a_suite_with_another_ending_is_refused_unless_it_is_named() {
    for (file, text) in [
        ("rebuild.yaml.txt", suite("rebuild")),
        ("rebuild", suite("rebuild")),
        ("rebuild.json", r#"{"version": 1, "name": "rebuild", "system": {"use": "raftkv"}}"#.to_owned()),
        ("own.rules", "version: 1\nname: own\nrules: {}\n".to_owned()),
    ] {
        let place = Place::new();
        place.write("suites/good.yaml", suite("good"));
        place.write(&format!("suites/{file}"), text);
        place
            .typed("run suites --dry-run")
            .exits(64)
            .complains(&format!("suites/{file}"))
            .complains("rename");
    }
    let place = Place::new();
    place.write("rebuild.txt", suite("rebuild"));
    place.typed("run rebuild.txt --dry-run").exits(0).prints("rebuild.txt: rebuild");
}

#[test]
fn other_files_and_the_copies_of_editors_are_no_suites() {
    let place = Place::new();
    for file in ["good.yaml", "good.yaml~", ".good.yaml.swp"] {
        place.write(&format!("suites/{file}"), suite("good"));
    }
    place.write("suites/README.md", "# Suites\n\nEach has `system:` and `version:`.\n");
    place.write("suites/node.bin", [0, 159, 146, 150]);
    let done = place.typed("run suites --dry-run").exits(0);
    assert_eq!(done.stdout.matches(": good").count(), 1, "{done}");
}
