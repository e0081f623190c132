//! The simulated disk takes the calls that FUSE does not pass on, and its own limits accuse no store.

use testkit::Case;

use crate::findings::project::{CORRECT, Project, START, Store, scenario};
use crate::support::lacks_fuse;

const PUT: &str = "put: { at: n1, key: k, value: 1, expect: ok }";
const POWER_FAILURE: &[&str] = &[PUT, "power-loss: n1", "start: n1", "get: { at: n1, key: k }"];

/// A store whose start runs these commands first.
fn started_by(script: &str, keys: &str, steps: &[&str]) -> Project {
    let start = &format!("sh -e start.sh {START}");
    let project = Project::new(Store { start, keys, ..CORRECT }, &scenario(steps));
    project.write("start.sh", &format!("{script}\nexec \"$@\""));
    project.edit("store.yaml", "environment:", "environment:\n  SHARED: '{shared}'");
    project
}

/// The start script fails if its file is lost, so the scenario does not come about.
#[cases]
fn syncfs_saves_the_files_of() -> Vec<Case> {
    let case = |name: &str, sync: &'static str, code| {
        Case::new(name, move || {
            if !lacks_fuse("a power failure") {
                let script = format!(
                    "if test -e $SHARED/started; then grep -q made $DATA/table; fi
                    touch $SHARED/started; echo made >$DATA/table; {sync}"
                );
                started_by(&script, "", POWER_FAILURE).typed("run s.yaml").exits(code);
            }
        })
    };
    vec![case("the_disk", "sync -f $DATA", 0), case("no_other_file_system", "sync -f /dev/shm", 2)]
}

#[cases]
fn a_command_under_run_saves_the_files_of_its_node_with() -> Vec<Case> {
    let case = |name: &str, sync: &'static str, code| {
        Case::new(name, move || {
            if !lacks_fuse("a power failure") {
                let script =
                    "if test -e $SHARED/started; then grep -q made $DATA/table; fi; touch $SHARED/started";
                let keys = format!(
                    "actions: {{ import: {{ run: \"sh -c 'echo made >{{data}}/table; {sync}'\" }} }}"
                );
                let steps = [PUT, "import: n1", "power-loss: n1", "start: n1", PUT];
                started_by(script, &keys, &steps).typed("run s.yaml").exits(code);
            }
        })
    };
    vec![case("syncfs", "sync -f {data}", 0), case("no_sync_of_another_file_system", "sync -f /dev/shm", 2)]
}

#[test]
fn a_page_whose_sync_has_failed_is_gone_once_it_is_dropped_from_the_cache() {
    if lacks_fuse("a failed sync") {
        return;
    }
    let script = "if test -e $DATA/table; then
            echo new | dd of=$DATA/table conv=notrunc,fsync && exit 1
            grep -q new $DATA/table
            dd if=$DATA/table iflag=nocache count=0
            grep -q old $DATA/table
            mv $DATA/table $DATA/checked
        elif ! test -e $DATA/checked; then
            echo old | dd of=$DATA/table conv=fsync
        fi";
    let error = "{ fault: { disk-error: { target: n1, on: sync, errors: 1, limit: none } }, label: error }";
    let steps = [PUT, error, "kill: n1", "start: n1", PUT];
    started_by(script, "", &steps).typed("run s.yaml").exits(0);
}

#[test]
fn a_store_that_changes_nothing_on_its_disk_does_not_pass_a_disk_fault() {
    if lacks_fuse("a power failure") {
        return;
    }
    let project = Project::new(CORRECT, &scenario(&[PUT, "power-loss: n1", "start: n1", PUT]));
    project.typed("run s.yaml --set habits=in-memory").exits(4).prints("had nothing to lose");
    project.typed("run s.yaml").exits(0);
}

#[test]
fn a_store_file_can_say_that_a_backup_is_no_data() {
    if lacks_fuse("a slow disk") {
        return;
    }
    let backups = "mkdir $SHARED/backups
        while :; do date | dd of=$SHARED/backups/n1 conv=fsync status=none; echo saved; done &";
    let slow = "{ fault: { disk-slow: { target: n1, sync: 1ms, limit: none } }, label: slow }";
    let steps = [slow, PUT, r#"wait: events(n1, log, has = "saved", since = slow) > 9"#];
    started_by(backups, "", &steps).typed("run s.yaml").exits(4).prints("`not-data`");
    started_by(backups, "not-data: '{shared}/backups'", &steps).typed("run s.yaml").exits(0);
}

#[test]
fn a_store_that_fills_its_disk_gets_no_verdict() {
    if lacks_fuse("a power failure") {
        return;
    }
    let reserve = "fallocate -l 1100M $DATA/reserve";
    started_by(reserve, "", POWER_FAILURE).typed("run s.yaml").exits(64).prints("simulated disk of 1GiB");
    started_by(reserve, "disk-size: 2GiB", POWER_FAILURE).typed("run s.yaml").exits(0);
    let at_restart = "if test -e $DATA/vote; then fallocate -l 9M $DATA/reserve; fi";
    started_by(at_restart, "disk-size: 8MiB", POWER_FAILURE)
        .typed("run s.yaml")
        .exits(2)
        .prints("n1 has filled its simulated disk of 8MiB");
}

#[test]
fn lines_that_come_too_fast_leave_never_undecided() {
    let logging = |script| {
        let project = started_by(script, "", &[PUT]);
        project.edit("store.yaml", "logs: {", "logs: { files: '*.log',");
        project.typed("run s.yaml")
    };
    // A hole is the fastest way to write.
    logging("truncate -s 900M $DATA/server.log").exits(2).prints("skipped");
    logging("seq 200000 >$DATA/server.log; echo PANIC >>$DATA/server.log").exits(1).prints("PANIC");
}
