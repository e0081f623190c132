//! Limits on running nodes, as their processes meet them.

use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use cluster::cluster::Cluster;
use cluster::control::{ClusterControl, ControlError, NodeSignal, ProcessState};
use cluster::limits::{Duty, LimitState, Limits};
use stores::system::NodeId;

use crate::common::{Exits, TIMEOUT, block_on, eventually, scripts, start};
use crate::runner::Scene;

pub(crate) const SCENES: &[Scene] = &[
    Scene::inside("a_node_that_may_open_nothing_more_is_refused", descriptors),
    Scene::inside("a_few_descriptors_are_left_where_that_was_asked_for", spare),
    Scene::inside("memory_beyond_the_headroom_is_refused_until_the_limit_is_lifted", memory),
    Scene::inside("a_node_that_ends_for_want_of_memory_was_under_that_limit", starved),
    Scene::inside("a_starved_node_runs_for_its_share_only", starve),
    Scene::inside("limits_end_with_the_process", restart),
    Scene::inside("who_ends_late_was_still_under_its_limit", late),
    Scene::inside("a_limit_is_never_raised", never_raised),
];

const N1: NodeId = NodeId(1);
const NONE: Limits = Limits { descriptors: None, memory: None, duty: None };

/// Executes the lines of a named pipe, and rests in between. So no process starts or opens a file while a limit is set.
const SHELL: &str = r#"
test -p "$1/commands" || mkfifo "$1/commands"
exec <>"$1/commands" >>"$1/log"
: > "$1/ready"
while read -r command; do eval "$command"; done"#;

/// Makes a text of 2 MiB.
const GROW: &str = "text=0123456789abcdef; while [ ${#text} -lt 2000000 ]; do text=$text$text; done";

/// Counts as fast as it can, and says when its clock jumped: hundredths of a second by which it was late.
const COUNTER: &str = r#"
exec 3>>"$1/log"
: > "$1/ready"
read before rest < /proc/uptime
before=${before%.*}${before#*.}
while true
do
    read now rest < /proc/uptime
    now=${now%.*}${now#*.}
    [ $((now - before)) -ge 5 ] && echo "gap $((now - before))" >&3
    before=$now
done"#;

fn log(directory: &Path) -> Vec<String> {
    let text = fs::read_to_string(directory.join("run/nodes/n1/data/log")).unwrap_or_default();
    text.lines().map(str::to_owned).collect()
}

/// Starts a node that runs [`SHELL`], and waits until it rests. The file `ready` does not show that: it exists before the
/// shell has finished the redirection that creates it, and a limit on descriptors at that moment makes the shell exit.
async fn start_shell(directory: &Path) -> (Arc<Cluster>, Exits) {
    let started = start(scripts(SHELL, 1, directory)).await;
    assert!(succeeds(directory, "true"));
    started
}

fn tell(directory: &Path, command: &str) {
    fs::write(directory.join("run/nodes/n1/data/commands"), format!("{command}\n")).unwrap();
}

/// Returns the line that a command prints.
fn ask(directory: &Path, command: &str) -> String {
    let before = log(directory).len();
    tell(directory, command);
    eventually(command, || log(directory).len() > before);
    log(directory).remove(before)
}

/// Whether a command succeeds in a child process of the node.
fn succeeds(directory: &Path, command: &str) -> bool {
    ask(directory, &format!("({command}); echo $?")) == "0"
}

fn set(cluster: &Cluster, limits: Limits) -> LimitState {
    cluster.set_limits(N1, limits).unwrap();
    let state = cluster.limits(N1);
    assert_eq!(state.limits, limits);
    state
}

fn descriptors(directory: &Path) {
    block_on(async {
        let (cluster, _exits) = start_shell(directory).await;
        let can_open = || succeeds(directory, "exec 4</dev/null");
        assert!(can_open());
        let state = set(&cluster, Limits { descriptors: Some(0), ..NONE });
        assert!(state.open >= 3 && state.left == Some(0), "{state:?}");
        assert!(!can_open());
        assert_eq!(set(&cluster, NONE), LimitState::default());
        assert!(can_open());
    });
}

fn spare(directory: &Path) {
    block_on(async {
        let (cluster, _exits) = start_shell(directory).await;
        let state = set(&cluster, Limits { descriptors: Some(2), ..NONE });
        assert_eq!(state.left, Some(2), "{state:?}");
        assert_eq!(ask(directory, "exec 3</dev/null; exec 4</dev/null; echo opened"), "opened");
        assert!(!succeeds(directory, "exec 5</dev/null"));
        assert_eq!(cluster.limits(N1).left, Some(0));
    });
}

fn memory(directory: &Path) {
    block_on(async {
        let (cluster, _exits) = start_shell(directory).await;
        assert!(succeeds(directory, GROW));
        let before = ask(directory, "ulimit -S -d");
        let headroom = 512 << 10;
        let state = set(&cluster, Limits { memory: Some(headroom), ..NONE });
        assert!(state.memory > 0 && state.memory_left.unwrap() <= headroom, "{state:?}");
        assert!(!succeeds(directory, GROW));
        assert_eq!(cluster.process(N1), ProcessState::Running, "a refusal kills nobody");
        assert_eq!(set(&cluster, NONE), LimitState::default());
        assert!(succeeds(directory, GROW));
        assert_eq!(ask(directory, "ulimit -S -d"), before);
    });
}

fn starved(directory: &Path) {
    block_on(async {
        let (cluster, mut exits) = start_shell(directory).await;
        let limits = Limits { memory: Some(256 << 10), ..NONE };
        set(&cluster, limits);
        tell(directory, GROW);
        let exit = exits.recv().await.unwrap();
        assert_eq!((exit.limits, exit.asked), (limits, None));
        assert!(limits.may_crash_node());
        // Its next start has what it needs.
        ClusterControl::start(&*cluster, N1).await.unwrap();
        assert!(succeeds(directory, GROW));
    });
}

fn late(directory: &Path) {
    block_on(async {
        let (cluster, mut exits) = start_shell(directory).await;
        let limits = Limits { memory: Some(512 << 10), ..NONE };
        set(&cluster, limits);
        assert!(!succeeds(directory, GROW));
        set(&cluster, NONE);
        tell(directory, "exit 3");
        let exit = exits.recv().await.unwrap();
        assert_eq!((exit.limits, exit.status.code()), (limits, Some(3)));
    });
}

fn never_raised(directory: &Path) {
    block_on(async {
        let (cluster, _exits) = start_shell(directory).await;
        let refused = cluster.set_limits(N1, Limits { descriptors: Some(u32::MAX), ..NONE });
        assert!(
            matches!(&refused, Err(ControlError::WrongState(why)) if why.contains("may already")),
            "{refused:?}"
        );
        assert_eq!(cluster.limits(N1), LimitState::default());
    });
}

fn starve(directory: &Path) {
    block_on(async {
        let (cluster, _exits) = start(scripts(COUNTER, 1, directory)).await;
        let duty = Duty { run_us: 10_000, stop_us: 90_000 };
        set(&cluster, Limits { duty: Some(duty), ..NONE });
        let before = log(directory).len();
        // A gap that it notices is nearly as long as a stop: its clock has steps of 10 ms.
        let gaps =
            |line: &String| line.strip_prefix("gap ").is_some_and(|gap| gap.parse::<u32>().unwrap() >= 8);
        eventually("it notices 5 stops", || {
            log(directory).iter().skip(before).filter(|line| gaps(line)).count() >= 5
        });
        eventually("5 stops are counted", || cluster.limits(N1).stops >= 5);
        eventually("it has run in between", || cluster.limits(N1).used > Duration::ZERO);
        let state = cluster.limits(N1);
        assert!(state.stopped >= Duration::from_millis(5 * 90), "{state:?}");
        // However loaded this machine is, it never has more than its share. Its use is counted in two sums of 10 ms steps.
        assert!(state.used <= state.ran + Duration::from_millis(20), "{state:?}");
        // It counts as running all the while, unless it is paused, and a pause stays one.
        assert!((0..200).all(|_| cluster.process(N1) == ProcessState::Running));
        cluster.signal(N1, NodeSignal::Pause).await.unwrap();
        let stops = cluster.limits(N1).stops;
        eventually("it is stopped again", || cluster.limits(N1).stops > stops + 3);
        assert_eq!(cluster.process(N1), ProcessState::Paused);
        set(&cluster, NONE);
        assert_eq!(cluster.process(N1), ProcessState::Paused);
        cluster.signal(N1, NodeSignal::Resume).await.unwrap();
        assert_eq!(cluster.process(N1), ProcessState::Running);
    });
}

fn restart(directory: &Path) {
    block_on(async {
        let (cluster, mut exits) = start_shell(directory).await;
        let before = ask(directory, "ulimit -S -n");
        let limits =
            Limits { descriptors: Some(3), duty: Some(Duty { run_us: 5_000, stop_us: 5_000 }), ..NONE };
        set(&cluster, limits);
        cluster.signal(N1, NodeSignal::Kill).await.unwrap();
        assert_eq!(exits.recv().await.unwrap().limits, limits);
        assert_eq!(cluster.limits(N1), LimitState::default());
        let down = cluster.set_limits(N1, limits);
        assert!(matches!(down, Err(ControlError::WrongState(_))), "{down:?}");
        ClusterControl::start(&*cluster, N1).await.unwrap();
        assert_eq!((cluster.limits(N1), cluster.process(N1)), (LimitState::default(), ProcessState::Running));
        assert_eq!(ask(directory, "ulimit -S -n"), before);
        // The orderly end of a run does not wait for a turn.
        set(&cluster, limits);
        cluster.stop_all(TIMEOUT).await;
        assert_eq!(cluster.process(N1), ProcessState::Down);
    });
}
