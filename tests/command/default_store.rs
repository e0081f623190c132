//! Which store a command tests if it names none. Dry runs show that, so nothing is started.

use crate::support::Place;

const USAGE: i32 = 64;
const BUNDLED: &str = r#""raftkv""#;
const MARK: &str = "default: true\n";

fn project() -> Place {
    let place = Place::new();
    place.typed("init mine").exits(0).prints("type: raftcheck try\n");
    place
}

fn remove_mark(place: &Place) {
    let text = std::fs::read_to_string(place.path().join("mine.yaml")).unwrap();
    assert!(text.contains(MARK));
    place.write("mine.yaml", text.replace(MARK, ""));
}

#[test]
fn after_init_the_commands_test_that_store() {
    let place = project();
    place.typed("init other").exits(0).prints("type: raftcheck try other.yaml\n");
    for command in [
        "run --format json",
        "run partition --format json",
        "ask power-loss-whole-rack",
        "profile --question one-of-three-down",
    ] {
        let done = place.typed(&format!("{command} --dry-run")).exits(0).prints("mine");
        assert!(done.stderr.starts_with("testing mine.yaml, the default store"), "{done}");
    }
    place.typed("run --dry-run").prints("partition").prints("kill").prints("pause");
    place.typed("run --dry-run --nodes 1").exits(0).complains("`partition` does not fit this store");
    place.typed("run partition --store raftkv --dry-run --format json").exits(0).prints(BUNDLED);
}

#[test]
fn the_comments_of_a_new_file_name_it_only_if_it_is_not_the_default() {
    let place = project();
    place.typed("init other").exits(0);
    let text = |file| std::fs::read_to_string(place.path().join(file)).unwrap();
    assert!(text("mine.yaml").contains("raftcheck try\n") && !text("mine.yaml").contains("mine.yaml"));
    assert!(text("other.yaml").contains("raftcheck try other.yaml\n"));
}

#[test]
fn a_suite_file_keeps_its_own_store() {
    let place = project();
    place.typed("init own --suite").exits(0);
    place.typed("run own.yaml --dry-run --format json").exits(0).prints(BUNDLED);
}

#[test]
fn without_the_mark_a_command_keeps_its_meaning_and_names_the_store_file() {
    let place = project();
    remove_mark(&place);
    let advice = "To test yours: raftcheck run partition --store mine.yaml";
    place.typed("run partition --dry-run --format json").exits(0).prints(BUNDLED).complains(advice);
    place.typed("hunt --set no=such").exits(USAGE).complains("To test yours: raftcheck hunt mine.yaml");
    place.typed("run --dry-run").exits(0).complains("the only store file of this folder");
    place.typed("try mine").exits(USAGE).complains("did you mean mine.yaml?");
}

#[test]
fn an_unclear_or_broken_default_tests_no_other_store() {
    Place::new().typed("try").exits(USAGE).complains("this folder has no store file");
    let place = project();
    place.write("second.yaml", format!("name: second\n{MARK}"));
    place.typed("hunt").exits(USAGE).complains("several store files say `default: true`");
    remove_mark(&place);
    place.write("second.yaml", format!("name: [second\n{MARK}"));
    place.typed("hunt").exits(USAGE).complains("second.yaml");
}
