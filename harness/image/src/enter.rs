//! Becomes a program of an unpacked image. This runs inside the sandbox, on the host of a node.
//!
//! Invariant: only the data directory, with the image's volumes in it, outlives the program. The node's directory and the folder of
//! the store file have the same paths as outside, so all placeholders stay true.
//! Reference: pivot_root(2), user_namespaces(7), and "Overlay Filesystem" in the documentation of Linux.

use std::convert::Infallible;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs, io};

use nix::mount::{MntFlags, MsFlags, mount, umount2};
use nix::sched::{CloneFlags, unshare};
use nix::unistd::{getegid, geteuid, pivot_root};
use oci_spec::image::Config;
use serde::Deserialize;

use crate::layer::inside;
use crate::{CONFIG, ROOT};

const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

#[derive(Deserialize)]
struct Settings {
    unpacked: PathBuf,
    /// Empty: that of the image.
    user: String,
    data: PathBuf,
    /// The directories of the host that the program sees.
    shared: Vec<PathBuf>,
    /// The variables that the store file sets. They win over those of the image.
    own_variables: Vec<String>,
}

fn failed<E: std::fmt::Display>(what: &str) -> impl Fn(E) -> io::Error {
    move |error| io::Error::other(format!("cannot {what}: {error}"))
}

/// Runs these words, or else the command of the image. Returns only if that fails.
pub fn enter(settings: &str, words: &[String]) -> io::Result<Infallible> {
    let settings: Settings = serde_json::from_str(settings)?;
    let config: Config = serde_json::from_slice(
        &fs::read(settings.unpacked.join(CONFIG)).map_err(failed("read the unpacked image"))?,
    )?;
    let root = writable_root(&settings.unpacked.join(ROOT))?;
    let of_host = ["/proc", "/dev", "/sys"]
        .map(Path::new)
        .into_iter()
        .chain(settings.shared.iter().map(PathBuf::as_path));
    // A volume may lie above a shared directory.
    for volume in config.volumes().iter().flatten() {
        bind(&volume_in(&settings.data, &root, volume)?, &inside(&root, volume.as_ref())?)?;
    }
    for directory in of_host.filter(|directory| directory.parent().is_some() && directory.is_dir()) {
        bind(directory, &inside(&root, directory)?)?;
    }
    env::set_current_dir(&root)?;
    pivot_root(".", ".")
        .and_then(|()| umount2(".", MntFlags::MNT_DETACH))
        .map_err(failed("enter the image"))?;
    let directory = config.working_dir().as_deref().filter(|directory| !directory.is_empty()).unwrap_or("/");
    fs::create_dir_all(directory).and_then(|()| env::set_current_dir(directory))?;
    // A container engine writes this file, so an image has an empty one or none.
    let name = fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
    fs::create_dir_all("/etc")
        .and_then(|()| fs::write("/etc/hosts", format!("127.0.0.1 localhost {}\n", name.trim())))?;
    become_user(if settings.user.is_empty() {
        config.user().as_deref().unwrap_or_default()
    } else {
        &settings.user
    })?;
    let own: Vec<String> = config.entrypoint().iter().chain(config.cmd()).flatten().cloned().collect();
    let (program, arguments) = if words.is_empty() { &own } else { words }
        .split_first()
        .ok_or_else(|| io::Error::other("the image has no command: add `start` to the store file"))?;
    let variables = [("PATH", PATH)]
        .into_iter()
        .chain(config.env().iter().flatten().filter_map(|pair| pair.split_once('=')));
    let error = Command::new(program)
        .args(arguments)
        .envs(variables.filter(|(name, _)| settings.own_variables.iter().all(|own| own != name)))
        .exec();
    Err(failed(&format!("run {program} in the image"))(error))
}

/// Mounts the image with a layer in memory over it, for this process alone. Returns where.
fn writable_root(image: &Path) -> io::Result<PathBuf> {
    let (none, scratch) = (None::<&str>, env::current_dir()?.join("container"));
    unshare(CloneFlags::CLONE_NEWNS)
        .and_then(|()| mount(none, "/", none, MsFlags::MS_REC | MsFlags::MS_PRIVATE, none))
        .map_err(failed("have mounts of its own"))?;
    fs::create_dir_all(&scratch)?;
    mount(Some("tmpfs"), &scratch, Some("tmpfs"), MsFlags::empty(), none).map_err(failed("mount a tmpfs"))?;
    env::set_current_dir(&scratch)?;
    ["upper", "work", "root"].iter().try_for_each(fs::create_dir)?;
    // The options could not hold a path with a comma or a colon.
    bind(image, "lower".as_ref())?;
    let options = Some("lowerdir=lower,upperdir=upper,workdir=work,userxattr");
    mount(Some("overlay"), "root", Some("overlay"), MsFlags::empty(), options)
        .map_err(failed("mount the image, which needs overlayfs of Linux 5.11 or later"))?;
    // The node's directory is shared with all that is mounted in it, but for this.
    mount(none, &scratch, none, MsFlags::MS_UNBINDABLE, none)?;
    Ok(scratch.join("root"))
}

fn bind(directory: &Path, place: &Path) -> io::Result<()> {
    fs::create_dir_all(place)?;
    mount(Some(directory), place, None::<&str>, MsFlags::MS_BIND | MsFlags::MS_REC, None::<&str>)
        .map_err(failed(&format!("mount {}", directory.display())))
}

/// The directory of a volume. It is synced when it is made, because the store would not be to blame for its loss.
fn volume_in(data: &Path, root: &Path, volume: &str) -> io::Result<PathBuf> {
    let directory = data.join(format!("volume-{}", volume.trim_matches('/').replace('/', "-")));
    if !directory.exists() {
        fs::create_dir_all(&directory)?;
        if let Ok(in_image) = fs::metadata(inside(root, volume.as_ref())?) {
            fs::set_permissions(&directory, in_image.permissions())?;
        }
        [&directory, data].into_iter().try_for_each(|path| fs::File::open(path)?.sync_all())?;
    }
    Ok(directory)
}

/// Takes the ids of `user` or `user:group`. The one id that the sandbox has is then that user, who owns all files.
fn become_user(user: &str) -> io::Result<()> {
    let (user, group) = user.split_once(':').map_or((user, None), |(user, group)| (user, Some(group)));
    if matches!(user, "" | "0" | "root") {
        return Ok(());
    }
    let entry = |file: &str, name: &str| -> Option<Vec<String>> {
        let text = fs::read_to_string(file).ok()?;
        text.lines()
            .map(|line| line.split(':').map(str::to_owned).collect::<Vec<_>>())
            .find(|fields| fields.len() > 3 && (fields[0] == name || fields[2] == name))
    };
    let id = |file: &str, name: &str| {
        let number = name.parse::<u32>().ok().or_else(|| entry(file, name)?[2].parse().ok());
        number.ok_or_else(|| io::Error::other(format!("{file} of the image has no `{name}`")))
    };
    let uid = id("/etc/passwd", user)?;
    let gid = group.map_or_else(
        || Ok(entry("/etc/passwd", user).and_then(|fields| fields[3].parse().ok()).unwrap_or(0)),
        |group| id("/etc/group", group),
    )?;
    let maps = [
        ("setgroups", "deny".to_owned()),
        ("uid_map", format!("{uid} {} 1", geteuid())),
        ("gid_map", format!("{gid} {} 1", getegid())),
    ];
    unshare(CloneFlags::CLONE_NEWUSER).map_err(failed("become the user of the image"))?;
    maps.iter().try_for_each(|(file, text)| fs::write(format!("/proc/self/{file}"), text))
}
