//! Each node, and the client programs, see the host through a layer that is thrown away.

use std::fs;
use std::os::unix::fs::{PermissionsExt, lchown};
use std::os::unix::net::UnixListener;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::Command;

use rundir::plan::{Plan, StartCopy};
use runs::{RunRequest, Runner};
use testkit::Case;
use util::exit::Exit;

use crate::findings::project::{CORRECT, Project, START, Store, scenario};
use crate::library::AfterWarmUp;
use crate::support::{self, Done, finish, in_namespaces, lacks_fuse};

const PROGRAM: &str = env!("CARGO_BIN_EXE_raftcheck");
/// It expects nothing, because n1 need not be the leader of two nodes.
pub(crate) const PUT: &str = "put: { at: n1, key: k, value: 1 }";
const NOBODY: u32 = 65534;
/// Prints whether the socket `server.sock` of the project takes a connection.
const CONNECT: &str = "/usr/bin/python3 -S -c 'import socket as s, sys; print(s.socket(s.AF_UNIX).connect_ex(sys.argv[1]) == 0)' $FOLDER/server.sock";

/// A store whose nodes run a shell script at each start. Only that script writes to standard output.
pub(crate) fn scripted(script: &str, keys: &str, steps: &[&str]) -> Project {
    let start = &format!("sh -e start.sh {START}");
    let project = Project::new(Store { start, keys, ..CORRECT }, &scenario(&[&[PUT], steps].concat()));
    project.write("start.sh", &format!("{script}\nexec \"$@\" >/dev/null"));
    project.edit("store.yaml", "environment:", "environment:\n  SHARED: '{shared}'\n  FOLDER: '{folder}'");
    project
}

/// Runs raftcheck as the owner of the project, who is not root.
fn as_ordinary_user(project: &Project, line: &str) -> Done {
    if !nix::unistd::geteuid().is_root() {
        return project.typed(line);
    }
    let program = project.file("raftcheck");
    if !program.exists() {
        support::install(PROGRAM.as_ref(), &program);
    }
    let entries = fs::read_dir(project.place.path()).unwrap().map(|entry| entry.unwrap().path());
    for path in entries.filter(|path| *path != program).chain([project.place.path().to_owned()]) {
        lchown(path, Some(NOBODY), Some(NOBODY)).unwrap();
    }
    let mut command = Command::new(program);
    command.args(line.split(' ')).current_dir(project.place.path()).env("HOME", project.place.path());
    finish(command.env("PATH", "/usr/bin:/bin").uid(NOBODY).gid(NOBODY))
}

/// Runs raftcheck in the project, after some mounts of its own.
fn after_mounts(project: &Project, mounts: &str, line: &str, check: &str) -> Option<Done> {
    let before = format!("cd {} && {mounts}", project.place.path().display());
    in_namespaces(&project.place.raftcheck(line), &before, check)
}

#[cases]
fn changes_stay_in_the_layer_of_their_node_as() -> Vec<Case> {
    let case = |name: &'static str, run: fn(&Project, &str) -> Done| {
        Case::new(name, move || {
            let file = format!("raftcheck-test-{}-{name}", std::process::id());
            let script = format!(
                "for folder in /tmp /var/tmp /run /dev $FOLDER ../..; do echo $NODE >>$folder/{file}; done
                 echo $(cat /tmp/{file} /run/{file} $FOLDER/{file}) $(cat $FOLDER/notes.txt || :)
                 rm -f $FOLDER/notes.txt ../../plan.json
                 test $NODE = n1 || rm -rf ../n1/data
                 echo $NODE >>$SHARED/$NODE"
            );
            let project = scripted(&script, "", &["kill: n2", "start: n2"]).with_nodes(2);
            project.write("notes.txt", "mine");
            project.edit("store.yaml", "get: /ready", &format!("run: 'sh ready.sh {{name}} /tmp/{file}'"));
            project.write("ready.sh", "grep -q $1 $2 && exec /usr/bin/python3 -S -c \"import socket; socket.create_connection(('$1', 8000))\"");
            run(&project, "run s.yaml --keep-data").exits(0);

            assert_eq!(project.output("n1", "stdout.log"), ["n1 n1 n1 mine"]);
            assert_eq!(project.output("n2", "stdout.log"), ["n2 n2 n2 mine", "n2 n2 n2 n2 n2 n2"]);
            assert_eq!(project.read("notes.txt"), "mine");
            let run = project.latest_run();
            for folder in ["/tmp", "/var/tmp", "/run", "/dev"]
                .map(Path::new)
                .into_iter()
                .chain([project.place.path(), &run])
            {
                assert!(!folder.join(&file).exists(), "{}", folder.display());
            }
            assert!(run.join("plan.json").exists() && run.join("nodes/n1/data/raft").exists());
            assert_eq!(fs::read_to_string(run.join("shared/n2")).unwrap(), "n2\nn2\n");
        })
    };
    vec![case("the_user_of_the_tests", Project::typed), case("an_ordinary_user", as_ordinary_user)]
}

/// The run sees a `/run` of the test's own, with a folder of a package, and a second file system below it.
#[test]
fn a_power_failure_resets_run_and_spares_the_rest_of_the_layer() {
    if lacks_fuse("a power failure") {
        return;
    }
    let script = "echo x >>/tmp/raftcheck-starts; cd /run
        echo $(wc -l </tmp/raftcheck-starts) $(find . -mindepth 1 | sort) $(cat kv/etc/settings lock/real/starts)
        rm -rf kv/etc lock/old; mkdir -p kv/etc new/deep; echo changed >kv/etc/settings; touch kv.pid lock/kv new/deep/file
        printf x >>lock/real/starts; cd - >/dev/null";
    let steps = ["kill: n1", "start: n1", "power-loss: n1", "start: n1", "power-loss: n1", "start: n1"];
    let project =
        scripted(script, "writable: /run/lock/real\nnot-data: [/tmp/raftcheck-starts, /run]", &steps);
    let mounts = "mount -nt tmpfs none /run && mkdir -p /run/kv/etc/empty /run/lock && mount -nt tmpfs none /run/lock &&
        mkdir /run/lock/real && touch /run/lock/old /run/lock/real/starts /run/kv/host.pid && echo first >/run/kv/etc/settings";
    let Some(done) = after_mounts(&project, mounts, "run s.yaml", "grep -q xxxx /run/lock/real/starts")
    else {
        return;
    };
    done.exits(0);
    let first = "./kv ./kv/etc ./kv/etc/empty ./kv/etc/settings ./lock ./lock/old ./lock/real ./lock/real/starts first";
    let killed = "./kv ./kv.pid ./kv/etc ./kv/etc/settings ./lock ./lock/kv ./lock/real ./lock/real/starts ./new ./new/deep ./new/deep/file";
    assert_eq!(
        project.output("n1", "stdout.log"),
        [
            format!("1 {first}"),
            format!("2 {killed} changed x"),
            format!("3 {first} xx"),
            format!("4 {first} xxx")
        ]
    );
}

#[test]
fn a_missing_path_under_writable_is_named_and_not_left_behind() {
    let project = scripted("echo started >>$FOLDER/logs/kv.log", "writable: logs/kv.log", &[]);
    project.typed("run s.yaml").exits(64).prints("logs/kv.log, which the host lacks");
    assert!(!project.file("logs").exists());
}

#[test]
fn an_ordinary_user_can_write_to_each_own_folder_of_the_project() {
    // Only root can prepare the folders of two users.
    if !nix::unistd::geteuid().is_root() {
        return;
    }
    let project = scripted(
        "for folder in team team/logs vendor/lib/own; do echo x >$FOLDER/$folder/log; done",
        "",
        &[],
    );
    for (folder, is_own) in [("team/logs", true), ("vendor/lib", false), ("vendor/lib/own", true)] {
        let folder = project.file(folder);
        fs::create_dir_all(&folder).unwrap();
        lchown(folder, is_own.then_some(NOBODY), is_own.then_some(NOBODY)).unwrap();
    }
    // The entries are those of the owner, the group, the group 77, the mask and the others. See acl(5).
    let acl = "import os, struct, sys
entries = [struct.pack('<HHI', tag, 7, 77) for tag in (1, 4, 8, 16, 32)]
os.setxattr(sys.argv[1], 'system.posix_acl_access', struct.pack('<I', 2) + b''.join(entries))";
    let add_acl = |path| finish(Command::new("python3").args(["-c", acl]).arg(project.file(path))).exits(0);
    add_acl("team");
    as_ordinary_user(&project, "run s.yaml").exits(0);

    project.write("old.log", "");
    add_acl("old.log");
    project.edit("start.sh", "for folder", "echo x >>$FOLDER/old.log; for folder");
    as_ordinary_user(&project, "run s.yaml").exits(64).prints("an ACL").prints("`writable`");
}

#[test]
fn a_client_program_has_a_layer_of_its_own() {
    let project = scripted("echo n1 >$FOLDER/of-node", "", &[]);
    let text = project.read("store.yaml");
    let client =
        "client: { port: 8000, program: 'sh -e client.sh {folder} {shared}', limits: { op-timeout: 60s } }";
    project.write("store.yaml", &format!("{}{client}", &text[..text.find("client:").unwrap()]));
    let script = "rm -f $1/notes.txt; test ! -e $1/of-node; getent hosts n1 >$2/seen; read greeting\nwhile read call; do echo '{\"ok\": 1}'; done";
    project.write("client.sh", script);
    project.write("notes.txt", "mine");
    project.typed("run s.yaml").exits(0);
    assert_eq!(project.read("notes.txt"), "mine");
    assert!(project.read("raftcheck-runs/s/latest/shared/seen").starts_with("10.77.0.1"));
}

#[test]
fn a_socket_of_the_host_needs_writable() {
    for (keys, connects) in [("", "False"), ("writable: server.sock", "True")] {
        let project = scripted(CONNECT, keys, &[]);
        let _server = UnixListener::bind(project.file("server.sock")).unwrap();
        project.typed("run s.yaml").exits(0);
        assert_eq!(project.output("n1", "stdout.log"), [connects]);
    }
}

#[test]
fn try_names_a_file_that_nodes_share_through_the_host_and_writable_lets_them() {
    let script = "mkdir -p $FOLDER/keys; echo $NODE >$FOLDER/other
        if test $NODE = n1; then echo secret >$FOLDER/keys/token; touch $SHARED/made; fi
        until test -e $SHARED/made; do :; done
        cat $FOLDER/keys/token";
    let project = scripted(script, "", &[]).with_nodes(2);
    let token = project.place.path().canonicalize().unwrap().join("keys/token");
    let failed = project.typed("try store.yaml").exits(1).complains("`writable`");
    assert!(failed.stderr.contains(&format!("n1 wrote {}", token.display())), "{failed}");
    assert!(!project.file("keys").exists());

    project.edit("store.yaml", "startup: 60s", "startup: 60s\nwritable: keys");
    project.typed("run s.yaml").exits(0);
    assert_eq!(project.output("n2", "stdout.log"), ["secret"]);
    assert_eq!(project.read("keys/token"), "secret\n");
    assert!(!project.file("other").exists());
}

#[test]
fn try_names_a_file_of_the_host_that_several_nodes_lock() {
    let keys = "leader: { run: 'false', has: leader }";
    let project = scripted("exec 9<$FOLDER/leader.lock; flock -n 9", keys, &[]).with_nodes(2);
    project.write("leader.lock", "");
    let lock = project.file("leader.lock").canonicalize().unwrap();
    project.typed("try store.yaml").exits(1).prints(&format!("hold a lock on {}", lock.display()));
}

#[test]
fn try_lists_the_changes_that_are_thrown_away() {
    let project = scripted("rm $FOLDER/notes.txt; echo x >/tmp/server.key", "", &[]);
    project.write("notes.txt", "mine");
    project
        .typed("try store.yaml")
        .exits(0)
        .prints("n1 wrote /tmp/server.key")
        .prints("n1 removed /")
        .prints("/notes.txt");
}

#[test]
fn a_project_may_have_a_mount_point_in_it() {
    let script =
        "for file in $FOLDER/notes.txt $FOLDER/disk/notes.txt; do echo changed >$file; cat $file; done";
    let project = scripted(script, "", &[]);
    project.write("notes.txt", "mine");
    let mounts = "mkdir disk && mount -t tmpfs none disk && printf mine >disk/notes.txt";
    let Some(done) = after_mounts(&project, mounts, "run s.yaml", "grep -q mine disk/notes.txt") else {
        return;
    };
    done.exits(0);
    assert_eq!(project.output("n1", "stdout.log"), ["changed", "changed"]);
    assert_eq!(project.read("notes.txt"), "mine");
}

/// The kernel stacks at most two overlays.
#[test]
fn a_folder_without_a_layer_is_read_only_and_doctor_names_it() {
    const MOUNTS: &str = "mkdir -p m && mount -t tmpfs none m && cd m && mkdir 0 && echo mine >0/notes.txt && for n in 1 2; do
            mkdir $n u$n w$n && mount -t overlay none -o userxattr,lowerdir=$((n - 1)),upperdir=u$n,workdir=w$n $n
        done && cd ..";
    let project =
        scripted("echo layered >$FOLDER/m/1/notes.txt; echo refused >$FOLDER/m/2/notes.txt", "", &[]);
    let check = "grep -q mine m/1/notes.txt && grep -q mine m/2/notes.txt";
    let Some(done) = after_mounts(&project, MOUNTS, "try store.yaml", check) else { return };
    done.exits(1)
        .complains("m/2/notes.txt: Read-only file system")
        .complains("list the path under `writable`");
    let doctor =
        after_mounts(&project, &format!("{MOUNTS} && cd m/2"), "doctor --json", "true").unwrap().exits(0);
    let line = doctor.stdout.lines().find(|line| line.contains("a layer for each node")).unwrap_or_default();
    assert!(line.contains(r#""works":false"#) && line.contains("/m/2") && !line.contains("/m/1"), "{doctor}");
}

#[test]
fn a_log_is_followed_through_a_link_into_the_layer() {
    let project = scripted(
        "mkdir -p /tmp/raftcheck-kv; ln -s /tmp/raftcheck-kv $DATA/logs; echo PANIC >/tmp/raftcheck-kv/server.log",
        "",
        &[],
    );
    project.edit("store.yaml", "never: [PANIC]", "never: [PANIC], files: 'logs/*.log'");
    project.typed("run s.yaml").exits(1).prints("never: VIOLATED");
}

/// In memory, such a write changes neither the length nor a time of the file.
#[test]
fn a_file_that_a_node_changes_through_a_mapping_is_data() {
    if lacks_fuse("a slow disk") {
        return;
    }
    let script = "mkfifo $SHARED/ready; /usr/bin/python3 -S $FOLDER/mapped.py $SHARED/ready & cat $SHARED/ready; rm $SHARED/ready";
    let steps = ["{ fault: { disk-slow: { target: n1, sync: 1ms, limit: none } }, label: slow }", PUT];
    let project = scripted(script, "", &steps);
    project.write(
        "mapped.py",
        "import mmap, os, sys, time
file = os.open('/tmp/raftcheck-mapped', os.O_RDWR | os.O_CREAT)
os.ftruncate(file, 8)
mapping = mmap.mmap(file, 8)
open(sys.argv[1], 'w').close()
while True:
    mapping[:] = os.urandom(8)
    time.sleep(0.001)",
    );
    project.typed("run s.yaml").prints("data in /tmp/raftcheck-mapped");
}

/// No call of the node opens this file.
#[test]
fn a_file_that_only_the_layer_knows_of_is_named_as_possible_data() {
    if lacks_fuse("a slow disk") {
        return;
    }
    let keys = "actions: { export: { run: \"sh -c 'echo entry >/tmp/raftcheck-journal'\" } }";
    let steps =
        ["{ fault: { disk-slow: { target: n1, sync: 1ms, limit: none } }, label: slow }", "export: n1", PUT];
    scripted("", keys, &steps)
        .typed("run s.yaml")
        .exits(0)
        .prints("whether n1 keeps data in /tmp/raftcheck-journal");
}

#[test]
fn a_copy_of_a_cluster_has_the_new_files_of_its_layers_and_no_file_of_the_user() {
    let script = "if test -e $DATA/raft; then test -d /run/kv && test -x /tmp/raftcheck-kv/tool; else
            mkdir -p /run/kv /tmp/raftcheck-kv; echo true >/tmp/raftcheck-kv/tool; chmod +x /tmp/raftcheck-kv/tool; echo more >>$FOLDER/prod.env
        fi";
    let project = scripted(script, "", &[]);
    project.write("prod.env", "PASSWORD=x\n");
    let folder = project.place.path().canonicalize().unwrap();
    let store = suite::read_store("store.yaml", project.read("store.yaml").as_bytes(), &folder).unwrap();
    let registry = suite::with_store(suite::registry(), "./store.yaml", store);
    let text = project.read("s.yaml");
    let suite = suite::read("s.yaml", text.as_bytes(), &[], &registry).unwrap();
    let copy = folder.join("copy");
    let run = |kind: fn(std::path::PathBuf) -> StartCopy| {
        let request = RunRequest::new(&suite, &text, "", 1);
        let plan = Plan { copy: Some(kind(copy.clone())), ..request.plan().unwrap() };
        let reporter = AfterWarmUp(&|| ());
        Runner::new(PROGRAM)
            .execute_plan(&request, &plan, None, &project.place.out(), &reporter)
            .unwrap()
            .exit
    };
    run(StartCopy::Make);
    assert_eq!(
        fs::metadata(copy.join("n1.layer/tmp/raftcheck-kv/tool")).unwrap().permissions().mode() & 0o100,
        0o100
    );
    assert!(!copy.join("n1.layer").join(folder.strip_prefix("/").unwrap()).join("prod.env").exists());
    assert_eq!(run(StartCopy::Use), Exit::AsExpected);
}
