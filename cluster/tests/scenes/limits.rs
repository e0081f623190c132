//! Limits on running nodes, as their processes meet them.

use std::fs;
use std::path::Path;
use std::time::Duration;

use cluster::cluster::Cluster;
use cluster::control::{ClusterControl, ControlError, NodeSignal, ProcessState};
use cluster::limits::{Duty, LimitState, Limits};
use cluster::system::NodeId;

use crate::common::{block_on, eventually, scripts, start};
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

/// Opens a file again and again, and prints the result. Its log is its output: to put the output of one command elsewhere, a
/// shell needs a further descriptor itself.
const OPENER: &str = r#"
exec >>"$1/log"
: > "$1/ready"
while true
do
    if (exec 4</dev/null); then echo opened; else echo refused; fi
    sleep 0.01
done"#;

/// Holds as many files open as it can, one after the other, and says which numbers they have.
const HOARDER: &str = r#"
exec >>"$1/log"
: > "$1/ready"
until [ -e "$1/go" ]; do :; done
for number in 3 4 5 6 7 8
do
    if (eval "exec $number</dev/null")
    then eval "exec $number</dev/null"; echo "opened $number"
    else echo "refused $number"
    fi
done
echo over
while :; do :; done"#;

/// Makes a text of 2 MiB again and again, in a process of its own each time, and prints the result and which limit it is under.
const GROWER: &str = r#"
exec >>"$1/log" 2>/dev/null
: > "$1/ready"
while true
do
    if (text=0123456789abcdef; for double in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17; do text=$text$text; done)
    then echo "got under $(ulimit -S -d)"
    else echo "refused under $(ulimit -S -d)"
    fi
    sleep 0.01
done"#;

/// Makes such a text itself once it is told to.
const GLUTTON: &str = r#"
: > "$1/ready"
until [ -e "$1/go" ]; do sleep 0.01; done
text=0123456789abcdef
for double in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17; do text=$text$text; done
echo "there is room" >>"$1/log"
while true; do sleep 1; done"#;

/// Notices that it gets no memory, and exits once it is told to.
const BROKEN: &str = r#"
exec 2>/dev/null
: > "$1/ready"
while (text=0123456789abcdef; for double in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17; do text=$text$text; done)
do sleep 0.01
done
: > "$1/refused"
until [ -e "$1/go" ]; do :; done
exit 3"#;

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

/// The number of lines that begin so, among those after the first `after`.
fn count(directory: &Path, after: usize, word: &str) -> usize {
    log(directory).iter().skip(after).filter(|line| line.starts_with(word)).count()
}

fn set(cluster: &Cluster, limits: Limits) -> LimitState {
    cluster.set_limits(N1, limits).unwrap();
    let state = cluster.limits(N1);
    assert_eq!(state.limits, limits);
    state
}

fn descriptors(directory: &Path) {
    block_on(async {
        let (cluster, _exits) = start(scripts(OPENER, 1, directory)).await;
        eventually("it opens files", || count(directory, 0, "opened") > 3);
        let state = set(&cluster, Limits { descriptors: Some(0), ..NONE });
        assert!(state.open >= 3 && state.left == Some(0), "{state:?}");
        // The line of a file that was opened before may come after the limit, but only one.
        let limited = log(directory).len() + 1;
        eventually("it is refused", || count(directory, limited, "refused") > 3);
        assert_eq!(count(directory, limited, "opened"), 0);
        assert_eq!(set(&cluster, NONE), LimitState::default());
        let freed = log(directory).len() + 1;
        eventually("it opens files again", || count(directory, freed, "opened") > 3);
        assert_eq!(count(directory, freed, "refused"), 0);
    });
}

fn spare(directory: &Path) {
    block_on(async {
        let (cluster, _exits) = start(scripts(HOARDER, 1, directory)).await;
        // 0, 1, 2 and two more.
        let state = set(&cluster, Limits { descriptors: Some(2), ..NONE });
        assert_eq!(state.left, Some(2), "{state:?}");
        fs::write(directory.join("run/nodes/n1/data/go"), "").unwrap();
        eventually("it has tried them all", || count(directory, 0, "over") == 1);
        assert_eq!(count(directory, 0, "opened"), 2, "{:?}", log(directory));
        assert_eq!(count(directory, 0, "refused"), 4, "{:?}", log(directory));
        assert_eq!(cluster.limits(N1).left, Some(0));
    });
}

fn memory(directory: &Path) {
    block_on(async {
        let (cluster, _exits) = start(scripts(GROWER, 1, directory)).await;
        eventually("it gets memory", || count(directory, 0, "got") > 3);
        let before = log(directory).last().unwrap().replace("got under ", "");
        let headroom = 512 << 10;
        let state = set(&cluster, Limits { memory: Some(headroom), ..NONE });
        assert!(state.memory > 0 && state.memory_left.unwrap() <= headroom, "{state:?}");
        // The text under way may still have been made without the limit.
        let limited = log(directory).len() + 1;
        eventually("it is refused", || count(directory, limited, "refused") > 3);
        assert_eq!(count(directory, limited, "got"), 0, "{:?}", log(directory));
        assert_eq!(cluster.process(N1), ProcessState::Running, "a refusal kills nobody");
        assert_eq!(set(&cluster, NONE), LimitState::default());
        let freed = log(directory).len() + 1;
        eventually("it gets memory again", || count(directory, freed, "got") > 3);
        let after: Vec<String> = log(directory).split_off(freed);
        assert!(after.iter().all(|line| *line == format!("got under {before}")), "{before}: {after:?}");
    });
}

fn starved(directory: &Path) {
    block_on(async {
        let (cluster, mut exits) = start(scripts(GLUTTON, 1, directory)).await;
        let limits = Limits { memory: Some(256 << 10), ..NONE };
        set(&cluster, limits);
        fs::write(directory.join("run/nodes/n1/data/go"), "").unwrap();
        let exit = exits.recv().await.unwrap();
        assert_eq!((exit.limits, exit.asked), (limits, None));
        assert!(limits.may_crash_node() && log(directory).is_empty());
        // Its next start has what it needs.
        ClusterControl::start(&*cluster, N1).await.unwrap();
        eventually("it gets its memory", || count(directory, 0, "there is room") == 1);
    });
}

fn late(directory: &Path) {
    block_on(async {
        let (cluster, mut exits) = start(scripts(BROKEN, 1, directory)).await;
        let limits = Limits { memory: Some(512 << 10), ..NONE };
        set(&cluster, limits);
        let data = directory.join("run/nodes/n1/data");
        eventually("it is refused memory", || data.join("refused").exists());
        set(&cluster, NONE);
        fs::write(data.join("go"), "").unwrap();
        let exit = exits.recv().await.unwrap();
        assert_eq!((exit.limits, exit.status.code()), (limits, Some(3)));
    });
}

fn never_raised(directory: &Path) {
    block_on(async {
        let (cluster, _exits) = start(scripts(HOARDER, 1, directory)).await;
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
        eventually("it notices 20 stops", || {
            log(directory).iter().skip(before).filter(|line| gaps(line)).count() >= 20
        });
        let state = cluster.limits(N1);
        assert!(state.stops >= 20 && state.stopped >= Duration::from_millis(20 * 90), "{state:?}");
        // However loaded this machine is, it never has more than its share. Its use is counted in two sums of 10 ms steps.
        assert!(state.used > Duration::ZERO, "{state:?}");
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
        let (cluster, mut exits) = start(scripts(COUNTER, 1, directory)).await;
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
        // The orderly end of a run does not wait for a turn.
        set(&cluster, limits);
        cluster.stop_all(Duration::from_secs(20)).await;
        assert_eq!(cluster.process(N1), ProcessState::Down);
    });
}
