//! Disk faults reach the data of a node in its whole directory, and prove nothing about data elsewhere.

use testkit::Case;

use crate::findings::project::{CORRECT, Project, START, Store, scenario};
use crate::support::lacks_fuse;

const PUT: &str = "put: { at: n1, key: k, value: 1, expect: ok }";
const GET: &str = "get: { at: n1, key: k }";
const POWER_FAILURE: &[&str] = &[PUT, "power-loss: n1", "start: n1", GET];
const WIPE: &[&str] = &[PUT, "kill: n1", "wipe: n1", "start: n1", GET];
const UNREACHED: &str = "n1 keeps data outside `{data}`";

/// A store whose start script may change `DATA`.
fn project(script: &str, bugs: &str, steps: &[&str]) -> Project {
    let start = &format!("sh -e start.sh {START}");
    let project = Project::new(Store { start, bugs, ..CORRECT }, &scenario(steps));
    project.write("start.sh", &format!("echo $$ >$DATA/kv.pid\n{script}\nmkdir -p $DATA; exec \"$@\""));
    project.edit("store.yaml", "environment:", "environment:\n  SHARED: '{shared}'\n  FOLDER: '{folder}'");
    project
}

#[cases]
fn a_power_failure_takes_only_unsynced_data_in() -> Vec<Case> {
    let case = |name: &str, script: &'static str| {
        Case::new(name, move || {
            if !lacks_fuse("a power failure") {
                project(script, "never-syncs", POWER_FAILURE)
                    .typed("run s.yaml")
                    .exits(1)
                    .prints("lost-commits");
                project(script, "none", POWER_FAILURE).typed("run s.yaml").exits(0);
            }
        })
    };
    vec![case("the_working_directory", "DATA=."), case("home", "DATA=$HOME/.kv")]
}

#[cases]
fn a_wipe_proves_nothing_about_data() -> Vec<Case> {
    let case = |name: &str, script: &'static str, path: &'static str| {
        Case::new(name, move || {
            let project = project(script, "never-syncs", WIPE);
            project.typed("run s.yaml").prints("VACUOUS").prints(UNREACHED).prints(path);
            project.typed("try store.yaml").exits(0).prints(UNREACHED).prints(path);
        })
    };
    vec![
        case("in_the_shared_folder", "DATA=$SHARED", "{shared}/raft"),
        case(
            "behind_a_link",
            "mkdir -p $FOLDER/far; ln -sfn $FOLDER/far $DATA/db; DATA=$DATA/db",
            "/far/raft",
        ),
    ]
}

/// A checkpoint leaves a journal empty, and so does a kill in the middle of a rewrite.
#[cases]
#[expect(clippy::too_many_lines, reason = "a table of cases")]
fn a_journal_in_the_shared_folder() -> Vec<Case> {
    #[derive(Clone, Copy, PartialEq)]
    enum TakenFor {
        Data,
        Undecided,
        NoData,
    }
    use TakenFor::{Data, NoData, Undecided};
    const STEPS: &[&str] = &[
        "{ fault: { disk-slow: { target: n1, sync: 1ms, limit: none } }, label: slow }",
        "put: { at: n1, key: trigger, value: 1, expect: ok }",
        r#"wait: events(n1, log, has = "checkpoint", since = slow) > 0"#,
    ];
    const SYNCED: &str = "write(fd, b'entry'); fsync(fd); fsync(fd); ftruncate(fd, 0)";
    // A run has a restart only if the store has a `recovery`.
    let case = |name: &str,
                flags: &'static str,
                work: &'static str,
                recovery: Option<&'static str>,
                taken_for| {
        Case::new(name, move || {
            if lacks_fuse("a slow disk") {
                return;
            }
            let script = format!(
                "if test -e $SHARED/journal; then {}; else
                    {{ until grep -qs trigger $DATA/raft; do :; done; echo; }} | /usr/bin/python3 -S $FOLDER/writer.py &
                    until test -e $SHARED/journal; do :; done
                fi",
                recovery.unwrap_or("true")
            );
            let restart: &[&str] = if recovery.is_some() { &["kill: n1", "start: n1"] } else { &[] };
            let project = project(&script, "none", &[STEPS, restart].concat());
            let start = format!("path = environ['SHARED'] + '/journal'; fd = open(path, O_CREAT | {flags})");
            project.write(
                "writer.py",
                &format!("from os import *\n{start}\ninput()\n{work}\nprint('checkpoint')"),
            );
            let run = project.typed("run s.yaml").exits(if taken_for == Data { 4 } else { 0 });
            let is_named = run.stdout.contains("not checked: whether n1 keeps data in {shared}/journal");
            assert_eq!(is_named, taken_for == Undecided, "{}", run.stdout);
        })
    };
    let read = Some("cat $SHARED/journal");
    vec![
        case("is_data_if_emptied", "O_WRONLY", SYNCED, None, Data),
        case("is_data_if_the_restart_found_it_empty", "O_WRONLY", SYNCED, Some("true"), Data),
        case("is_data_with_o_dsync", "O_WRONLY | O_DSYNC", "write(fd, b'entry')", None, Data),
        case(
            "is_data_if_truncated_and_read",
            "O_WRONLY",
            "write(fd, b'entry'); ftruncate(fd, 0)",
            read,
            Data,
        ),
        case(
            "is_data_if_reopened_and_read",
            "O_WRONLY",
            "write(fd, b'entry'); open(path, O_WRONLY | O_TRUNC)",
            read,
            Data,
        ),
        case(
            "is_data_if_replaced_and_read",
            "O_WRONLY",
            "write(fd, b'entry'); unlink(path); open(path, O_WRONLY | O_CREAT)",
            read,
            Data,
        ),
        case(
            "is_data_if_renamed_into_place_with_o_dsync",
            "O_WRONLY",
            "fd = open(path + '.new', O_CREAT | O_WRONLY | O_DSYNC); rename(path + '.new', path); write(fd, b'entry')",
            None,
            Data,
        ),
        case("is_undecided_if_unsynced", "O_WRONLY", "write(fd, b'entry')", None, Undecided),
        case(
            "is_undecided_if_unsynced_and_empty_at_the_restart",
            "O_WRONLY",
            "write(fd, b'entry'); ftruncate(fd, 0)",
            Some("true"),
            Undecided,
        ),
        case(
            "is_no_data_if_the_restart_ignored_its_content",
            "O_WRONLY | O_DSYNC",
            "write(fd, b'entry')",
            Some("true"),
            NoData,
        ),
        case(
            "is_no_data_if_deleted",
            "O_WRONLY | O_DSYNC",
            "write(fd, b'entry'); unlink(path)",
            None,
            NoData,
        ),
        case(
            "is_no_data_if_always_empty",
            "O_WRONLY",
            "fsync(fd); fsync(fd); ftruncate(fd, 0)",
            read,
            NoData,
        ),
    ]
}

#[test]
fn a_wipe_reaches_data_in_the_working_directory() {
    project("DATA=db", "none", WIPE).typed("run s.yaml").exits(1).prints("lost-commits");
}

#[test]
fn data_in_the_working_directory_has_crash_points() {
    let armed = "{ fault: { crash-at: { limit: none, target: n1, point: sync db/raft } }, label: armed }";
    let steps = [PUT, armed, "put: { at: n1, key: k, value: 2 }", "wait: event(n1, exit) and ready(n1)", GET];
    project("DATA=db", "none", &steps).typed("run s.yaml").exits(0);
}

#[test]
fn secrets_configuration_and_logs_are_neither_lost_nor_taken_for_data() {
    if lacks_fuse("a power failure") {
        return;
    }
    let script = "for file in $HOME/.erlang.cookie peers $SHARED/unseal; do
            test -e $DATA/vote || echo made >$file
            grep -q made $file
        done
        echo $$ >$FOLDER/arguments; cat $FOLDER/arguments
        ln -sf $FOLDER/output.log $DATA/store.log";
    project(script, "none", &POWER_FAILURE.repeat(2)).typed("run s.yaml").exits(0);
}

#[test]
fn a_setting_named_shared_keeps_its_meaning() {
    let project = project("test $SHARED = mine", "none", &[PUT, GET]);
    project.edit("store.yaml", "settings: {", "settings: { shared: [mine],");
    project.typed("run s.yaml").exits(0);
}
