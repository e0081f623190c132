//! Syncs that wait and fail on a plain directory, as any user may have them.

use std::fs;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::time::Duration;

use cluster::clock::{ClockFamily, ClockSetting, ClockShift};
use cluster::cluster::{ClockSource, Cluster, ClusterOptions, Medium};
use cluster::control::{ClusterControl, ControlError, NodeSignal, ProcessState};
use cluster::disk::{DiskEdit, DiskFault, Survival, Wait};
use stores::system::NodeId;

use crate::common::{block_on, eventually, processes, scripts, start};
use crate::runner::{Scene, Stage};

pub(crate) const SCENES: &[Scene] = &[
    Scene::inside("a_sync_fails_as_often_as_was_asked", failing_syncs),
    Scene::inside("a_sync_is_late_or_held_and_then_done", waiting_syncs),
    Scene::inside("every_way_to_sync_a_file_is_seen", ways_to_sync),
    Scene::inside("files_elsewhere_are_left_alone", files_elsewhere),
    Scene::inside("a_node_whose_sync_is_held_can_be_killed", held_and_killed),
    Scene::inside("a_node_whose_sync_is_held_can_be_paused", held_and_paused),
    Scene::inside("a_node_has_clocks_of_its_own_beside", clocks_beside),
    Scene::inside("what_needs_a_disk_is_refused", refused),
    Scene::outside("a_killed_harness_leaves_nothing", killed_harness),
    Scene::actor("held_for_ever", held_for_ever),
];

const N1: NodeId = NodeId(1);
/// Writes and syncs forever, and notes beside its data how each sync ended.
const WRITER: &str = "touch $1/ready; while :; do
    if dd if=/dev/zero of=$1/log bs=512 count=8 conv=fsync 2>/dev/null; then echo >> $1/../good; else echo >> $1/../bad; fi
done";
const HELD: DiskFault = DiskFault { sync_wait: Wait::Held, ..SOUND };
const SOUND: DiskFault = DiskFault {
    sync_error_ppm: 0,
    write_error_ppm: 0,
    read_error_ppm: 0,
    errors_max: 0,
    flip_ppm: 0,
    full: false,
    read_only: false,
    sync_wait: Wait::None,
    read_wait: Wait::None,
};

fn watched(script: &'static str, directory: &Path) -> ClusterOptions {
    ClusterOptions { medium: Medium::Watched, ..scripts(script, 1, directory) }
}

/// A file beside the data of the node.
fn beside(cluster: &Cluster, name: &str) -> PathBuf {
    cluster.spec(N1).unwrap().data_dir.join("..").join(name)
}

/// How many lines a node has noted.
fn noted(cluster: &Cluster, name: &str) -> usize {
    fs::read_to_string(beside(cluster, name)).unwrap_or_default().lines().count()
}

fn waiting(cluster: &Cluster) -> u64 {
    cluster.disk(N1).unwrap().waiting
}

fn failing_syncs(directory: &Path) {
    block_on(async {
        let (cluster, _exits) = start(watched(WRITER, directory)).await;
        eventually("syncs succeed", || noted(&cluster, "good") > 0);
        cluster.set_disk(N1, DiskFault { sync_error_ppm: 1_000_000, errors_max: 3, ..SOUND }).unwrap();
        eventually("three syncs fail", || noted(&cluster, "bad") == 3);
        let good = noted(&cluster, "good");
        eventually("the next ones succeed", || noted(&cluster, "good") > good + 3);
        assert_eq!((noted(&cluster, "bad"), cluster.disk(N1).unwrap().stats.sync_errors), (3, 3));
    });
}

fn waiting_syncs(directory: &Path) {
    block_on(async {
        let (cluster, _exits) = start(watched(WRITER, directory)).await;
        cluster.set_disk(N1, DiskFault { sync_wait: Wait::For(30_000), ..SOUND }).unwrap();
        let done = noted(&cluster, "good");
        // The first may have begun before.
        eventually("late syncs are done", || noted(&cluster, "good") > done + 2);
        let stats = cluster.disk(N1).unwrap().stats;
        assert!(stats.syncs_waited >= 2 && stats.waited_max_us >= 30_000, "{stats:?}");
        cluster.set_disk(N1, HELD).unwrap();
        eventually("a sync waits", || waiting(&cluster) == 1);
        let done = noted(&cluster, "good");
        cluster.set_disk(N1, SOUND).unwrap();
        assert_eq!(waiting(&cluster), 0);
        eventually("it goes on", || noted(&cluster, "good") > done + 2);
        assert_eq!(noted(&cluster, "bad"), 0);
    });
}

fn ways_to_sync(directory: &Path) {
    const WAYS: &str = "echo x > $1/log; touch $1/ready; until test -e $1/../go; do sleep 0.01; done
        for how in '' -d -f; do sync $how $1/log || echo >> $1/../bad; done; sync $1 || echo >> $1/../bad
        touch $1/../done; exec sleep 1000";
    block_on(async {
        let (cluster, _exits) = start(watched(WAYS, directory)).await;
        cluster.set_disk(N1, DiskFault { sync_error_ppm: 1_000_000, ..SOUND }).unwrap();
        fs::write(beside(&cluster, "go"), "").unwrap();
        eventually("all are tried", || beside(&cluster, "done").exists());
        // fsync, fdatasync and syncfs of a file, and fsync of a directory.
        assert_eq!((noted(&cluster, "bad"), cluster.disk(N1).unwrap().stats.sync_errors), (4, 4));
    });
}

fn files_elsewhere(directory: &Path) {
    const BESIDE: &str = "touch $1/ready; while :; do
        dd if=/dev/zero of=$1/../log bs=512 count=8 conv=fsync 2>/dev/null && echo >> $1/../good; done";
    block_on(async {
        let (cluster, _exits) = start(watched(BESIDE, directory)).await;
        cluster.set_disk(N1, HELD).unwrap();
        let done = noted(&cluster, "good");
        eventually("it syncs all the same", || noted(&cluster, "good") > done + 3);
        assert_eq!(cluster.disk(N1).unwrap().stats.syncs, 0);
    });
}

fn held_and_killed(directory: &Path) {
    block_on(async {
        let (cluster, _exits) = start(watched(WRITER, directory)).await;
        for _ in 0..2 {
            cluster.set_disk(N1, HELD).unwrap();
            eventually("a sync waits", || waiting(&cluster) == 1);
            cluster.signal(N1, NodeSignal::Kill).await.unwrap();
            assert_eq!((cluster.process(N1), waiting(&cluster)), (ProcessState::Down, 0));
            cluster.set_disk(N1, SOUND).unwrap();
            ClusterControl::start(&*cluster, N1).await.unwrap();
        }
    });
}

fn held_and_paused(directory: &Path) {
    block_on(async {
        let (cluster, _exits) = start(watched(WRITER, directory)).await;
        cluster.set_disk(N1, HELD).unwrap();
        eventually("a sync waits", || waiting(&cluster) == 1);
        cluster.signal(N1, NodeSignal::Pause).await.unwrap();
        assert_eq!((cluster.process(N1), waiting(&cluster)), (ProcessState::Paused, 1));
        cluster.signal(N1, NodeSignal::Resume).await.unwrap();
        let done = noted(&cluster, "good");
        cluster.set_disk(N1, SOUND).unwrap();
        eventually("it goes on", || noted(&cluster, "good") > done + 2);
    });
}

/// Two filters and a tracer on the same processes.
fn clocks_beside(directory: &Path) {
    const DATED: &str = "touch $1/ready; while date >> $1/log; do
        if sync $1/log; then echo >> $1/../good; else echo >> $1/../bad; fi
    done";
    if let Err(why) = cluster::clock::NodeClock::trial() {
        testkit::not_tested(why);
        return;
    }
    block_on(async {
        let options = ClusterOptions { clocks: ClockSource::PerNode, ..watched(DATED, directory) };
        let (cluster, _exits) = start(options).await;
        let hour = 3_600_000_000_000;
        let ahead = ClockSetting { shift: ClockShift::By(hour), speed_ppm: 1_000_000, strobe: None };
        cluster.set_clock(N1, ClockFamily::Wall, &ahead).unwrap();
        eventually("its clock is read", || cluster.clock(N1, ClockFamily::Wall).unwrap().read);
        cluster.set_disk(N1, HELD).unwrap();
        eventually("a sync waits", || waiting(&cluster) == 1);
        cluster.signal(N1, NodeSignal::Pause).await.unwrap();
        cluster.signal(N1, NodeSignal::Resume).await.unwrap();
        cluster.set_disk(N1, DiskFault { sync_error_ppm: 1_000_000, errors_max: 1, ..SOUND }).unwrap();
        eventually("a sync fails", || noted(&cluster, "bad") == 1);
        let done = noted(&cluster, "good");
        eventually("it goes on", || noted(&cluster, "good") > done + 2);
        cluster.signal(N1, NodeSignal::Kill).await.unwrap();
    });
}

fn refused(directory: &Path) {
    block_on(async {
        let (cluster, _exits) = start(watched(WRITER, directory)).await;
        eventually("it has written", || noted(&cluster, "good") > 0);
        for fault in [
            DiskFault { full: true, ..SOUND },
            DiskFault { write_error_ppm: 1, sync_error_ppm: 1, ..SOUND },
            DiskFault { read_wait: Wait::For(1), ..HELD },
        ] {
            let answer = cluster.set_disk(N1, fault);
            assert!(matches!(answer, Err(ControlError::Unsupported(_))), "{fault:?}: {answer:?}");
        }
        assert_eq!(cluster.disk(N1).unwrap().trouble, SOUND);
        cluster.signal(N1, NodeSignal::Kill).await.unwrap();
        let edit = DiskEdit::PowerFailure { survival: Survival::Nothing };
        let answer = cluster.edit_disk(N1, edit, 1).await;
        assert!(matches!(answer, Err(ControlError::Unsupported(_))), "{answer:?}");
        // The written data is still there after the run.
        cluster.stop_all(Duration::from_millis(200)).await;
        cluster.save_disks().unwrap();
        assert!(cluster.spec(N1).unwrap().data_dir.join("log").exists());
    });
}

fn held_for_ever(directory: &Path) {
    block_on(async {
        let (cluster, _exits) = start(watched(WRITER, directory)).await;
        cluster.set_disk(N1, HELD).unwrap();
        eventually("a sync waits", || waiting(&cluster) == 1);
        println!("ready");
        std::future::pending::<()>().await;
    });
}

fn killed_harness(stage: &Stage) {
    let mut actor = stage.actor("held_for_ever").stdout(std::process::Stdio::piped()).spawn().unwrap();
    actor.stdout.as_mut().unwrap().read_exact(&mut [0; 5]).unwrap();
    actor.kill().unwrap();
    actor.wait().unwrap();
    let needle = stage.directory.display().to_string();
    eventually("no process is left", || !processes().iter().any(|line| line.contains(&needle)));
}
