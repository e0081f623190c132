//! Sandboxes, node processes and clusters, watched from inside and from outside.

use std::fs;
use std::io::{BufRead, BufReader, Read};
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Stdio};
use std::sync::Arc;
use std::time::Duration;

use cluster::cluster::{Cluster, ClusterOptions, Medium, NodeExited, StartError};
use cluster::control::{ClusterControl, ControlError, Endpoint, Link, LinkRule, NodeSignal, ProcessState};
use cluster::disk::DiskFault;
use cluster::programs::{OWN, Programs};
use cluster::sandbox::early_signal;
use cluster::start::{StartAs, StartOutcome};
use nix::sys::signal::{SigSet, Signal, kill, killpg};
use nix::unistd::Pid;
use stores::system::{FileEdit, NodeId};
use stores::version::Version;
use tokio::signal::unix::{SignalKind, signal};

use crate::common::{Sleeper, TIMEOUT, block_on, eventually, scripts, start, until};
use crate::runner::{Scene, Stage};

pub(crate) const SCENES: &[Scene] = &[
    Scene::inside("a_sandbox_is_empty_and_private", a_sandbox_is_empty_and_private).also_as_root(),
    Scene::inside("a_pause_stops_every_process_of_a_node", a_pause_stops_every_process),
    Scene::inside("a_kill_leaves_nothing_of_a_node", a_kill_leaves_nothing).also_as_root(),
    Scene::inside("an_exit_is_reported_with_what_was_asked", an_exit_is_reported),
    Scene::inside("a_crash_is_not_blamed_on_the_kill_that_came_late", late_kill),
    Scene::inside("levers_refuse_what_the_state_forbids", control_refuses),
    Scene::inside("a_node_that_does_not_start_is_shown", a_node_that_does_not_start),
    Scene::inside("stopping_asks_first", stopping_asks_first),
    Scene::inside("stopping_insists_after_the_grace_period", stopping_insists),
    Scene::inside("orphans_of_a_running_node_are_reaped", orphans_are_reaped),
    Scene::inside("nodes_inherit_no_blocked_signal_and_dump_no_core", what_nodes_inherit),
    Scene::inside("a_pause_catches_a_node_that_forks", a_pause_catches_forks),
    Scene::inside("a_stop_waits_for_the_server_behind_a_wrapper", stop_behind_a_wrapper),
    Scene::inside("deaths_of_other_processes_are_reported", deaths_are_reported),
    Scene::inside("a_node_may_run_under_a_debugger", under_a_debugger),
    Scene::inside("a_server_that_a_disk_error_ended_is_missed", a_lost_server),
    Scene::inside("a_long_log_is_shortened", a_long_log),
    Scene::inside("nodes_of_two_programs_run_together", two_programs),
    Scene::inside("memory_is_a_medium", memory_is_a_medium).also_as_root(),
    Scene::outside("files_belong_to_the_caller", files_belong_to_the_caller).also_as_root(),
    Scene::outside("signals_and_exit_codes_pass_the_sandbox", signals_pass).also_as_root(),
    Scene::actor("run_nodes", run_nodes),
    Scene::actor("print_interrupts", print_interrupts),
    Scene::actor("exit_three", |_| std::process::exit(3)),
    Scene::actor("early_interrupt", early_interrupt),
    Scene::actor("die", die),
];

const N1: NodeId = NodeId(1);

/// Says that it is ready and then sleeps.
const SLEEPER: &str = "touch $1/ready; exec sleep 1000";
/// A wrapper script with children, one of which has left the group and the session before it says that it is ready.
const FAMILY: &str =
    "rm -f $1/free; sleep 1000 & (setsid sh -c 'touch $0/free; exec sleep 1000' $1 &); sleep 1000 &
    while ! test -e $1/free; do sleep 0.01; done; touch $1/ready; wait";

/// All processes in this pid namespace but this one, zombies too: name and state.
fn others() -> Vec<(i32, String, char)> {
    let own = std::process::id() as i32;
    let numbers =
        fs::read_dir("/proc").unwrap().flatten().filter_map(|entry| entry.file_name().to_str()?.parse().ok());
    let stat = |id: i32| {
        let line = fs::read_to_string(format!("/proc/{id}/stat")).ok()?;
        let open = line.find('(')?;
        let close = line.rfind(')')?;
        Some((id, line[open + 1..close].to_owned(), line[close + 2..].chars().next()?))
    };
    numbers.filter(|id| *id != own).filter_map(stat).collect()
}

fn is_stopped(state: char) -> bool {
    matches!(state, 'T' | 't')
}

fn a_sandbox_is_empty_and_private(_: &Path) {
    assert_eq!(std::process::id(), 1);
    assert!(others().is_empty(), "{:?}", others());
    assert!(nix::unistd::geteuid().is_root());
    let interfaces = fs::read_to_string("/proc/self/net/dev").unwrap();
    assert_eq!(interfaces.lines().skip(2).count(), 1, "{interfaces}");
    let mounts = fs::read_to_string("/proc/self/mountinfo").unwrap();
    assert!(!mounts.contains(" shared:"), "a mount would leak out");
}

/// A second build of the "store": it says so and does the same.
fn two_programs(directory: &Path) {
    let other = directory.join("other");
    fs::write(&other, "#!/bin/sh\necho this is the other one\nexec /bin/sh \"$@\"\n").unwrap();
    fs::set_permissions(&other, fs::Permissions::from_mode(0o755)).unwrap();
    let other = Version { path: Some(other), ..Version::default() };
    let programs =
        Programs { others: [("other".to_owned(), other)].into(), first: [(N1, "other".to_owned())].into() };
    block_on(async {
        let (cluster, mut exits) = start(ClusterOptions { programs, ..scripts(SLEEPER, 2, directory) }).await;
        let said = |node| cluster.last_output(node).matches("this is the other one").count();
        // A node of this test answers before its program has printed anything.
        eventually("the other program", || said(N1) == 1);
        assert_eq!(cluster.program(N1), "other");
        assert_eq!((cluster.program(NodeId(2)), said(NodeId(2))), (OWN.to_owned(), 0));
        let mut restart = async |program: Option<&str>| {
            cluster.signal(N1, NodeSignal::Kill).await.unwrap();
            exits.recv().await.unwrap();
            let how = StartAs { program: program.map(str::to_owned), ..StartAs::default() };
            let started = cluster.start_as(N1, how, TIMEOUT).await;
            assert_eq!(started, Ok(StartOutcome::Answers));
            cluster.program(N1)
        };
        assert_eq!(restart(None).await, "other", "it keeps its program");
        eventually("the other program again", || said(N1) == 2);
        assert_eq!(restart(Some(OWN)).await, OWN);
        assert_eq!(restart(Some("other")).await, "other");
        eventually("the other program after its own", || said(N1) == 3);
        // Its files are edited by the program that reads them.
        cluster.signal(N1, NodeSignal::Kill).await.unwrap();
        let edited = cluster.edit(N1, FileEdit::TruncateLog { entries: 1 }).await;
        assert_eq!(edited, Ok("this is the other one".to_owned()));
        let unknown = StartAs { program: Some("third".to_owned()), ..StartAs::default() };
        let refused = cluster.start_as(N1, unknown, TIMEOUT).await;
        assert_eq!(refused, Err(ControlError::Unsupported("there is no program `third`".to_owned())));
    });
}

fn a_pause_stops_every_process(directory: &Path) {
    block_on(async {
        let (cluster, _exits) = start(scripts(FAMILY, 2, directory)).await;
        assert_eq!(cluster.process(N1), ProcessState::Running);
        cluster.signal(N1, NodeSignal::Pause).await.unwrap();
        assert_eq!(cluster.process(N1), ProcessState::Paused);
        assert_eq!(cluster.process(NodeId(2)), ProcessState::Running);
        // Of each family: the shell, two sleeps in its group, one sleep that left it.
        let stopped = || others().iter().filter(|(_, _, state)| is_stopped(*state)).count();
        assert!(stopped() >= 4, "{:?}", others());
        // The tracer of n2 may hold its shell for a moment, at the signal of a child that has exited.
        eventually("only the family of n1 is stopped", || stopped() == 4);
        cluster.signal(N1, NodeSignal::Resume).await.unwrap();
        assert_eq!(cluster.process(N1), ProcessState::Running);
        // The tracer holds the shell for a moment at each signal that tells it of a child that goes on.
        until("all go on", || !others().iter().any(|(_, _, state)| is_stopped(*state))).await;
    });
}

fn a_kill_leaves_nothing(directory: &Path) {
    block_on(async {
        let (cluster, mut exits) = start(scripts(FAMILY, 1, directory)).await;
        for is_paused in [false, true, false] {
            if is_paused {
                cluster.signal(N1, NodeSignal::Pause).await.unwrap();
            }
            cluster.signal(N1, NodeSignal::Kill).await.unwrap();
            assert_eq!(cluster.process(N1), ProcessState::Down);
            assert!(others().is_empty(), "left over: {:?}", others());
            assert_eq!(exits.recv().await.unwrap().asked, Some(NodeSignal::Kill));
            let ready = cluster.spec(N1).unwrap().data_dir.join("ready");
            fs::remove_file(&ready).unwrap();
            ClusterControl::start(&*cluster, N1).await.unwrap();
            eventually("started again", || ready.exists());
        }
    });
}

fn an_exit_is_reported(directory: &Path) {
    block_on(async {
        // Exits by itself as soon as it is told to through a file.
        let script = "touch $1/ready; while ! test -e $1/end; do sleep 0.01; done; echo the end; exit 5";
        let (cluster, mut exits) = start(scripts(script, 2, directory)).await;
        fs::write(cluster.spec(N1).unwrap().data_dir.join("end"), "").unwrap();
        let exited = exits.recv().await.unwrap();
        assert_eq!((exited.node, exited.status.code(), exited.asked), (N1, Some(5), None));
        assert!(cluster.wait_down(N1, Duration::ZERO).await);
        assert!(cluster.last_output(N1).contains("    the end"), "{}", cluster.last_output(N1));
        fs::remove_file(cluster.spec(N1).unwrap().data_dir.join("end")).unwrap();
        ClusterControl::start(&*cluster, N1).await.unwrap();
        assert_eq!(cluster.exit_message(N1), None);
        assert_eq!(cluster.ending(N1).1.as_deref(), Some("the end"), "they outlast the next start");
        assert!(!cluster.wait_down(NodeId(2), Duration::from_millis(10)).await);
        cluster.signal(NodeId(2), NodeSignal::Terminate).await.unwrap();
        let NodeExited { node, status, asked, .. } = exits.recv().await.unwrap();
        use std::os::unix::process::ExitStatusExt;
        assert_eq!((node, status.signal(), asked), (NodeId(2), Some(15), Some(NodeSignal::Terminate)));
        cluster.stop_all(Duration::ZERO).await;
        assert!(exits.try_recv().is_err());
    });
}

/// A node that has crashed, and was not reaped yet when the next fault wanted to kill it.
fn late_kill(directory: &Path) {
    block_on(async {
        let script = "touch $1/ready; while ! test -e $1/die; do sleep 0.01; done; exit 3";
        let (cluster, mut exits) = start(scripts(script, 1, directory)).await;
        fs::write(cluster.spec(N1).unwrap().data_dir.join("die"), "").unwrap();
        // This thread runs the runtime as well: nobody reaps until the next await.
        eventually("the node has crashed", || {
            // Its tracer ends once it has passed the end on.
            others().iter().all(|(_, _, state)| *state == 'Z')
        });
        let late = cluster.signal(N1, NodeSignal::Kill).await;
        assert!(matches!(late, Err(ControlError::WrongState(_))), "{late:?}");
        let NodeExited { status, asked, .. } = exits.recv().await.unwrap();
        assert_eq!((status.code(), asked), (Some(3), None));
    });
}

/// A harness that takes its signals with `sigwait` has them blocked, and a blocked signal stays blocked across exec: a
/// node would sleep through every SIGTERM.
fn what_nodes_inherit(directory: &Path) {
    SigSet::all().thread_block().unwrap();
    block_on(async {
        let options = ClusterOptions { system: Arc::new(Sleeper), ..scripts("", 1, directory) };
        let (cluster, mut exits) = start(options).await;
        let node = others().into_iter().find(|(_, name, _)| name == "sleep").expect("a node");
        let limits = fs::read_to_string(format!("/proc/{}/limits", node.0)).unwrap();
        let core = limits.lines().find_map(|line| line.strip_prefix("Max core file size")).unwrap();
        let core: Vec<&str> = core.split_whitespace().collect();
        // Where this process may have none, it cannot allow its nodes that one byte.
        assert!(
            [["1", "1", "bytes"], ["0", "0", "bytes"]].contains(&core[..].try_into().unwrap()),
            "{core:?}"
        );
        cluster.signal(N1, NodeSignal::Terminate).await.unwrap();
        let ended = tokio::time::timeout(TIMEOUT, exits.recv()).await;
        let NodeExited { asked, .. } = ended.expect("the node obeys SIGTERM").unwrap();
        assert_eq!(asked, Some(NodeSignal::Terminate));
    });
}

fn control_refuses(directory: &Path) {
    block_on(async {
        let (cluster, _exits) = start(scripts(SLEEPER, 1, directory)).await;
        let truncate = || FileEdit::TruncateLog { entries: 2 };
        let wrong = |result: Result<(), ControlError>| {
            assert!(matches!(result, Err(ControlError::WrongState(_))), "{result:?}")
        };
        wrong(ClusterControl::start(&*cluster, N1).await);
        wrong(cluster.edit(N1, truncate()).await.map(drop));
        let unknown = cluster.signal(NodeId(7), NodeSignal::Kill).await;
        assert!(matches!(unknown, Err(ControlError::Unsupported(_))), "{unknown:?}");
        cluster.signal(N1, NodeSignal::Kill).await.unwrap();
        for signal in [NodeSignal::Kill, NodeSignal::Terminate, NodeSignal::Pause, NodeSignal::Resume] {
            wrong(cluster.signal(N1, signal).await);
        }
        assert_eq!(cluster.edit(N1, truncate()).await.unwrap(), "removed 2");
        let unsupported = cluster.edit(N1, FileEdit::LoseVote).await;
        assert!(matches!(unsupported, Err(ControlError::Unsupported(_))), "{unsupported:?}");
        // Without the file, the edit has nothing to do and fails.
        fs::remove_file(cluster.spec(N1).unwrap().data_dir.join("ready")).unwrap();
        let failed = cluster.edit(N1, truncate()).await;
        assert!(matches!(failed, Err(ControlError::Failed(_))), "{failed:?}");
        let cut = Link { from: Endpoint::Clients, to: Endpoint::Node(NodeId(2)) };
        assert!(matches!(cluster.set_links(&[(cut, LinkRule::Drop)]), Err(ControlError::Unsupported(_))));
    });
}

fn a_node_that_does_not_start(directory: &Path) {
    block_on(async {
        let error = |options| async { Cluster::start(options).await.err().expect("an error") };
        let script = "if test $NODE = n2; then echo no disk >&2; exit 4; fi; exec sleep 1000";
        let ended = error(scripts(script, 3, directory)).await;
        assert!(
            matches!(&ended, StartError::Exited(NodeId(2), status, log) if status.code() == Some(4) && log.contains("no disk")),
            "{ended}"
        );
        let mut options = scripts("echo thinking; touch $1/printed; exec sleep 1000", 1, directory);
        options.ready_timeout = Duration::from_millis(10);
        let silent = error(options).await;
        assert!(matches!(&silent, StartError::Silent(N1, _, log) if log.contains("thinking")), "{silent}");
        let mut options = scripts(SLEEPER, 0, directory);
        assert!(matches!(error(options).await, StartError::Prepare(..)));
        options = scripts(SLEEPER, 1, directory);
        options.run_dir = "/proc/nowhere".into();
        assert!(matches!(error(options).await, StartError::Prepare(..)));
        // The processes of a failed start are gone once their exit was seen.
        until("no process is left", || others().is_empty()).await;
    });
}

fn stopping_asks_first(directory: &Path) {
    let script = "trap 'echo tidy; exit 0' TERM; : > $1/ready; while :; do sleep 0.01; done";
    assert!(stop_paused_node(script, TIMEOUT, directory).contains("tidy"));
}

fn stopping_insists(directory: &Path) {
    stop_paused_node("trap '' TERM; touch $1/ready; exec sleep 1000", Duration::from_millis(10), directory);
}

/// Ends a run whose node is paused, and returns the node's output.
fn stop_paused_node(script: &'static str, grace: Duration, directory: &Path) -> String {
    block_on(async {
        let (cluster, mut exits) = start(scripts(script, 1, directory)).await;
        cluster.signal(N1, NodeSignal::Pause).await.unwrap();
        cluster.stop_all(grace).await;
        assert_eq!(cluster.process(N1), ProcessState::Down);
        assert!(others().is_empty(), "{:?}", others());
        assert!(exits.try_recv().is_err(), "the end of a run is not an event of it");
        cluster.last_output(N1)
    })
}

fn orphans_are_reaped(directory: &Path) {
    block_on(async {
        // Each subshell ends at once and leaves its child to pid 1; the node itself goes on.
        let script = "for i in 1 2 3 4 5; do (sleep 0.05 &); (setsid sleep 0.05 &); done; touch $1/ready; exec sleep 1000";
        let (cluster, mut exits) = start(scripts(script, 1, directory)).await;
        // The node and its tracer stay.
        until("the orphans are reaped", || others().len() == 2).await;
        assert_eq!(cluster.process(N1), ProcessState::Running);
        assert!(exits.try_recv().is_err());
    });
}

/// The node's processes detach in every way, and one keeps starting new sessions.
fn a_pause_catches_forks(directory: &Path) {
    block_on(async {
        let script = "(setsid unshare --user --net sleep 1000 &)
            setsid sh -c 'while :; do setsid sh -c \"echo >> $0/beats\"; touch $0/ready; done' $1 & wait";
        let (cluster, _exits) = start(scripts(script, 1, directory)).await;
        let beats = || fs::metadata(cluster.spec(N1).unwrap().data_dir.join("beats")).unwrap().len();
        for _ in 0..20 {
            cluster.signal(N1, NodeSignal::Pause).await.unwrap();
            let awake =
                |(_, name, state): &(i32, String, char)| name != "node-tracer" && "RS".contains(*state);
            assert!(!others().iter().any(awake), "{:?}", others());
            let before = beats();
            cluster.signal(N1, NodeSignal::Resume).await.unwrap();
            until("it goes on", || beats() > before).await;
        }
        cluster.signal(N1, NodeSignal::Kill).await.unwrap();
        assert!(others().is_empty(), "{:?}", others());
        assert_eq!(cluster.process_deaths(), []);
    });
}

fn stop_behind_a_wrapper(directory: &Path) {
    block_on(async {
        // The wrapper ends at once. The server of n1 tidies up when a file lets it, and that of n2 never ends.
        let script = "setsid sh -c 'trap \"until test -e $0/go; do sleep 0.01; done; echo tidy; exit\" TERM
            touch $0/ready; while :; do sleep 0.01; done' $1 & wait";
        let (cluster, mut exits) = start(scripts(script, 2, directory)).await;
        cluster.signal(N1, NodeSignal::Terminate).await.unwrap();
        let go = async {
            until("the wrapper has ended", || {
                others().iter().any(|(_, name, state)| name == "sh" && *state == 'Z')
            })
            .await;
            assert_eq!(cluster.process(N1), ProcessState::Running);
            fs::write(cluster.spec(N1).unwrap().data_dir.join("go"), "").unwrap();
        };
        assert!(tokio::join!(cluster.wait_down(N1, TIMEOUT), go).0);
        assert!(cluster.last_output(N1).contains("tidy"));
        assert_eq!(exits.recv().await.unwrap().asked, Some(NodeSignal::Terminate));
        cluster.signal(NodeId(2), NodeSignal::Terminate).await.unwrap();
        until("the second wrapper has ended", || {
            others().iter().any(|(_, name, state)| name == "sh" && *state == 'Z')
        })
        .await;
        assert!(cluster.wait_down(NodeId(2), Duration::from_millis(50)).await);
        assert!(others().is_empty(), "{:?}", others());
    });
}

fn deaths_are_reported(directory: &Path) {
    block_on(async {
        // Their parent reaps them. The last one handles its signal.
        let script = "sleep 1000 & sh -c 'kill -BUS $$'; sh -c 'kill -TERM $$'; false
            sh -c 'trap true SEGV; kill -SEGV $$'; touch $1/ready; wait";
        let (cluster, _exits) = start(scripts(script, 1, directory)).await;
        until("two deaths", || cluster.process_deaths().len() >= 2).await;
        cluster.stop_all(TIMEOUT).await;
        let deaths = cluster.process_deaths();
        let seen: Vec<_> =
            deaths.iter().map(|d| (d.node, &*d.program, &*d.signal, d.is_crash, d.excused)).collect();
        assert_eq!(seen, [(N1, "sh", "SIGBUS", true, false), (N1, "sh", "SIGTERM", false, false)]);
        assert!(cluster.sees_all_deaths());
    });
}

fn under_a_debugger(directory: &Path) {
    if std::process::Command::new("strace").args(["-o", "/dev/null", "true"]).status().is_err() {
        return testkit::not_tested("strace is not there");
    }
    block_on(async {
        let script = "strace -o /dev/null true && touch $1/ready && exec sleep 1000";
        let (cluster, _exits) = start(scripts(script, 1, directory)).await;
        assert!(!cluster.sees_all_deaths());
    });
}

fn a_lost_server(directory: &Path) {
    block_on(async {
        // A program counts as a server once it has run for 2 s. This one exits at a failed sync.
        let script = "cp /bin/sh $1/../server
            serve() { $1/../server -c 'sleep 2.1; touch $0/ready; while sync $0; do sleep 0.01; done; exit 1' $1; }
            (serve $1; until test -e $1/again; do sleep 0.01; done; serve $1) &
            exec sleep 1000";
        let (cluster, _exits) =
            start(ClusterOptions { medium: Medium::Watched, ..scripts(script, 1, directory) }).await;
        let is_missed = || cluster.lost_servers(N1).contains(&"server".to_owned());
        cluster.set_disk(N1, DiskFault { sync_error_ppm: 1_000_000, ..DiskFault::default() }).unwrap();
        until("the server is missed", is_missed).await;
        cluster.set_disk(N1, DiskFault::default()).unwrap();
        assert!(is_missed(), "a sound disk does not bring it back");
        fs::write(cluster.spec(N1).unwrap().data_dir.join("again"), "").unwrap();
        until("its supervisor has replaced it", || !is_missed()).await;
    });
}

fn a_long_log(directory: &Path) {
    block_on(async {
        let script = "echo first; seq 3000000 || exit; echo last; touch $1/ready; exec sleep 1000";
        let (_cluster, _exits) = start(scripts(script, 1, directory)).await;
        let path = directory.join("run/nodes/n1/stdout.log");
        until("the log is short", || fs::metadata(&path).unwrap().len() <= 16 << 20).await;
        let log = fs::read_to_string(&path).unwrap();
        assert!(log.starts_with("first\n1\n") && log.contains("bytes are left out here"));
    });
}

fn memory_is_a_medium(directory: &Path) {
    block_on(async {
        let is_tmpfs = |path: &Path| {
            let mounts = fs::read_to_string("/proc/self/mountinfo").unwrap();
            mounts
                .lines()
                .any(|line| line.contains(&format!(" {} ", path.display())) && line.contains(" - tmpfs "))
        };
        let options = || ClusterOptions { medium: Medium::Memory, ..scripts(SLEEPER, 2, directory) };
        let (cluster, _exits) = start(options()).await;
        let data = cluster.spec(N1).unwrap().data_dir.clone();
        assert!(is_tmpfs(&data) && data.join("ready").exists());
        cluster.stop_all(TIMEOUT).await;
        drop(cluster);
        // The abandoned reaper holds the last reference until the runtime drops it.
        until("it is unmounted", || !is_tmpfs(&data)).await;
        // A second run in the same sandbox begins from scratch.
        let (_cluster, _exits) = start(options()).await;
    });
}

// ---- from outside --------------------------------------------------------------------------------------------------

/// Starts nodes, and waits to be killed.
fn run_nodes(directory: &Path) {
    block_on(async {
        let options = ClusterOptions { medium: Medium::Memory, ..scripts(FAMILY, 3, directory) };
        let _running = start(options).await;
        println!("started");
        std::future::pending::<()>().await;
    });
}

/// Every process of this host that carries the directory's unique name in its environment, arguments or working
/// directory.
fn carrying(mark: &str) -> Vec<String> {
    let holds =
        |path: String| fs::read(path).is_ok_and(|bytes| String::from_utf8_lossy(&bytes).contains(mark));
    let own = std::process::id().to_string();
    let ids =
        fs::read_dir("/proc").unwrap().flatten().filter_map(|entry| entry.file_name().into_string().ok());
    ids.filter(|id| id.bytes().all(|byte| byte.is_ascii_digit()) && *id != own)
        .filter(|id| {
            let at_home = fs::read_link(format!("/proc/{id}/cwd"))
                .is_ok_and(|cwd| cwd.to_string_lossy().contains(mark));
            at_home || holds(format!("/proc/{id}/environ")) || holds(format!("/proc/{id}/cmdline"))
        })
        .collect()
}

fn files_belong_to_the_caller(stage: &Stage) {
    let mut outer = stage.actor("run_nodes").stdout(Stdio::piped()).spawn().unwrap();
    wait_for_line(&mut outer);
    outer.kill().unwrap();
    outer.wait().unwrap();
    eventually("the sandbox is gone", || carrying(stage.directory.to_str().unwrap()).is_empty());
    let run = stage.directory.join("run");
    for path in [run.clone(), run.join("nodes/n1/data"), run.join("nodes/n1/stdout.log")] {
        let owner = fs::metadata(&path).unwrap().uid();
        assert_eq!(owner, stage.user(), "{}", path.display());
    }
    // The tmpfs went with the sandbox.
    assert_eq!(fs::read_dir(run.join("nodes/n1/data")).unwrap().count(), 0);
    fs::remove_dir_all(run).unwrap();
}

/// Prints a line for each SIGINT, and exits with code 5 after a SIGTERM.
fn print_interrupts(_: &Path) {
    block_on(async {
        let mut interrupts = signal(SignalKind::interrupt()).unwrap();
        let mut terms = signal(SignalKind::terminate()).unwrap();
        println!("started");
        loop {
            tokio::select! {
                // Both may have come before the first poll; the interrupt was first.
                biased;
                _ = interrupts.recv() => println!("interrupt"),
                _ = terms.recv() => {
                    std::process::exit(5);
                }
            }
        }
    });
}

/// Waits to be killed: pid 1 cannot even do that to itself.
fn die(_: &Path) {
    println!("started");
    loop {
        std::thread::park();
    }
}

/// Has no handlers of its own yet when the signal comes.
fn early_interrupt(_: &Path) {
    println!("started");
    eventually("the early signal is noted", || early_signal() == Some(Signal::SIGINT as i32));
    std::process::exit(7);
}

fn wait_for_line(child: &mut Child) -> BufReader<&mut std::process::ChildStdout> {
    let mut lines = BufReader::new(child.stdout.as_mut().unwrap());
    let mut line = String::new();
    lines.read_line(&mut line).unwrap();
    assert_eq!(line, "started\n");
    lines
}

fn signals_pass(stage: &Stage) {
    assert_eq!(stage.actor("exit_three").status().unwrap().code(), Some(3));
    // To the outer process alone, as `kill` does; and to its whole group at once, as a terminal and `timeout` do.
    for whole_group in [false, true] {
        let mut outer =
            stage.actor("print_interrupts").stdout(Stdio::piped()).process_group(0).spawn().unwrap();
        let id = Pid::from_raw(outer.id() as i32);
        let mut lines = wait_for_line(&mut outer);
        if whole_group {
            killpg(id, Signal::SIGINT).unwrap();
        } else {
            kill(id, Signal::SIGINT).unwrap();
        }
        let mut printed = String::new();
        lines.read_line(&mut printed).unwrap();
        kill(id, Signal::SIGTERM).unwrap();
        lines.read_to_string(&mut printed).unwrap();
        assert_eq!(printed, "interrupt\n", "whole group: {whole_group}");
        assert_eq!(outer.wait().unwrap().code(), Some(5));
    }
    // The parent of the sandbox may have its own signals blocked, which the sandbox then inherits.
    let mut blocked = stage.actor("print_interrupts");
    // SAFETY: sigprocmask is async-signal-safe, and the set was made before the fork.
    unsafe {
        let set: SigSet = [Signal::SIGINT, Signal::SIGTERM].into_iter().collect();
        blocked.pre_exec(move || set.thread_block().map_err(Into::into));
    }
    let mut outer = blocked.stdout(Stdio::piped()).spawn().unwrap();
    drop(wait_for_line(&mut outer));
    kill(Pid::from_raw(outer.id() as i32), Signal::SIGTERM).unwrap();
    eventually("a signal that was blocked outside arrives inside", || outer.try_wait().unwrap().is_some());
    assert_eq!(outer.wait().unwrap().code(), Some(5));
    let mut outer = stage.actor("early_interrupt").stdout(Stdio::piped()).spawn().unwrap();
    wait_for_line(&mut outer);
    kill(Pid::from_raw(outer.id() as i32), Signal::SIGINT).unwrap();
    assert_eq!(outer.wait().unwrap().code(), Some(7));
    // A run that is killed is a failure of the harness.
    let mut outer = stage.actor("die").stdout(Stdio::piped()).spawn().unwrap();
    wait_for_line(&mut outer);
    let inner = fs::read_to_string(format!("/proc/{0}/task/{0}/children", outer.id())).unwrap();
    kill(Pid::from_raw(inner.trim().parse().unwrap()), Signal::SIGKILL).unwrap();
    assert_eq!(outer.wait().unwrap().code(), Some(70));
}
