//! Compares a mounted disk with real ext4: both get the same seeded sequences of system calls, and every result must be the same.
//!
//! ext4 lies on a loop device whose image is on a second disk of ours. So a fault of that disk makes the writes of the device fail.
//! This needs root, `mkfs.ext4` and a free loop device: `.ci/slow ext4` runs it.

mod player;
mod steps;

use std::fs;
use std::path::Path;
use std::process::Command;

use nix::mount::{MsFlags, mount};
use nix::sched::{CloneFlags, unshare};
use rand::SeedableRng;
use rand_chacha::ChaCha12Rng;

use super::{Disk, DiskFormat};
use player::{FileSystem, Player};
use steps::Step;

const SEQUENCES: u32 = 10_000;
const STEPS: usize = 40;

fn run(command: &mut Command) -> Result<(), String> {
    let output = command.output().map_err(|error| format!("{command:?}: {error}"))?;
    let failure = || format!("{command:?}: {}", String::from_utf8_lossy(&output.stderr));
    output.status.success().then_some(()).ok_or_else(failure)
}

fn mount_disk(directory: &Path) -> Result<Disk, String> {
    super::available()?;
    fs::create_dir(directory).map_err(|error| error.to_string())?;
    Disk::mount(directory, None, DiskFormat::default(), 1).map_err(|error| error.to_string())
}

/// Mounts ext4 at `top/ext4`, where only this thread and its children see it. Returns the disk with its image.
fn mount_ext4(top: &Path) -> Result<Disk, String> {
    unshare(CloneFlags::CLONE_NEWNS)
        .and_then(|()| {
            mount(None::<&str>, "/", None::<&str>, MsFlags::MS_REC | MsFlags::MS_PRIVATE, None::<&str>)
        })
        .map_err(|errno| format!("a mount namespace needs root: {errno}"))?;
    let device = mount_disk(&top.join("device"))?;
    let image = top.join("device/image");
    // Nothing may write in the background, because a failed write of the journal stops the file system.
    let eager = "lazy_itable_init=0,lazy_journal_init=0";
    // With the feature `encrypt`, ext4 caches single pages. Otherwise it writes and evicts folios, whose sizes vary.
    run(Command::new("mkfs.ext4")
        .args(["-q", "-b", "4096", "-O", "encrypt", "-E", eager])
        .arg(&image)
        .arg("128M"))?;
    // The first options keep ext4 from writing pages back before it is asked to.
    // `dioread_lock` and `discard` make a new block read as zeros if its first write has failed. See cluster/README.md.
    let options = "loop,commit=3600,noauto_da_alloc,data=writeback,dioread_lock,discard,X-mount.mkdir";
    run(Command::new("mount").args(["-o", options]).arg(&image).arg(top.join("ext4")))?;
    Ok(device)
}

/// The first step whose results differ, with both results.
fn first_difference(steps: &[Step], [ext4, ours]: [FileSystem<'_>; 2]) -> Option<(usize, String)> {
    let (mut ext4, mut ours) = (Player::new(ext4), Player::new(ours));
    steps.iter().enumerate().find_map(|(position, step)| {
        let (expected, found) = (ext4.play(step), ours.play(step));
        (expected != found).then(|| (position, format!("ext4: {expected:?}\nours: {found:?}")))
    })
}

/// Drops the steps that a difference does not need, and describes the rest.
fn reduced(mut steps: Vec<Step>, mut difference: String, systems: [FileSystem<'_>; 2]) -> String {
    for position in (0..steps.len()).rev() {
        let fewer = [&steps[..position], &steps[position + 1..]].concat();
        if let Some((_, other)) = first_difference(&fewer, systems) {
            (steps, difference) = (fewer, other);
        }
    }
    steps.iter().map(|step| format!("  {step:?}\n")).collect::<String>() + &difference
}

#[test]
#[ignore = "needs root and a loop device"]
fn manual_the_disk_gives_the_results_of_ext4() {
    let top = tempfile::tempdir().unwrap();
    let top = top.path();
    let device = match mount_ext4(top) {
        Ok(device) => device,
        Err(why) => return testkit::not_tested(format!("the comparison with ext4 cannot run: {why}")),
    };
    let [direct, cached] = ["direct", "cached"].map(|name| mount_disk(&top.join(name)).unwrap());
    cached.take_all_writes();
    let ext4_directory = top.join("ext4");
    let ext4 = FileSystem::Ext4 { directory: &ext4_directory, device: &device };
    let mut differences = Vec::new();
    for seed in testkit::seeds(SEQUENCES) {
        let can_refuse = seed % 2 == 0;
        let systems = [ext4, FileSystem::Ours(if can_refuse { &direct } else { &cached })];
        let steps = steps::draw(STEPS, can_refuse, &mut ChaCha12Rng::seed_from_u64(seed));
        if let Some((position, difference)) = first_difference(&steps, systems) {
            let steps = reduced(steps[..=position].to_vec(), difference, systems);
            differences.push(format!("seed {seed}:\n{steps}"));
        }
        if differences.len() == 10 {
            break;
        }
    }
    run(Command::new("umount").arg(&ext4_directory)).unwrap();
    assert!(differences.is_empty(), "{}", differences.join("\n\n"));
}
