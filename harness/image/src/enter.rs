//! Becomes a program of an unpacked image. This runs inside the sandbox, on the host of a node.
//!
//! Invariant: only the data directory, with the image's volumes in it, outlives the program. The node's directory and the folder of
//! the store file have the same paths as outside, so all placeholders stay true.
//! Reference: the OCI Image Format Specification, "Conversion to OCI Runtime Configuration".

use std::convert::Infallible;
use std::fs::{self, File};
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::Command;
use std::{env, io};

use serde::Deserialize;

use crate::mounts::{self, Root};
use crate::spec::Config;
use crate::user::User;
use crate::{CONFIG, ROOT, volumes};

const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

#[derive(Deserialize)]
struct Settings {
    unpacked: PathBuf,
    /// Empty: that of the image.
    user: String,
    data: PathBuf,
    /// The name of the directory in `data` in which new volumes are filled.
    staging: String,
    /// The directories of the host that the program sees. Outer ones come first.
    shared: Vec<PathBuf>,
    /// The folder of the working directory that takes the changes of all containers of this start. The harness limits its size.
    scratch: PathBuf,
    /// The variables that the store file sets. They win over those of the image.
    own_variables: Vec<String>,
}

pub(crate) fn failed<E: std::fmt::Display>(what: &str) -> impl Fn(E) -> io::Error {
    move |error| io::Error::other(format!("cannot {what}: {error}"))
}

/// Runs these words, or else the command of the image. Returns only if that fails.
pub fn enter(request: &str, words: &[String]) -> io::Result<Infallible> {
    let settings: &Settings = &serde_json::from_str(request)?;
    mounts::make_private()?;
    let config: Config = serde_json::from_slice(
        &fs::read(settings.unpacked.join(CONFIG)).map_err(failed("read the unpacked image"))?,
    )?;
    let host_name = fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
    change_root(settings, &config, host_name.trim())?;

    let name =
        if settings.user.is_empty() { config.user.as_deref().unwrap_or_default() } else { &settings.user };
    let read = |file: &str| String::from_utf8_lossy(&fs::read(file).unwrap_or_default()).into_owned();
    let user = User::find(name, &read("/etc/passwd"), &read("/etc/group"))?;
    user.switch_to()?;

    // `ENTRYPOINT [""]` clears the entry point of the base image.
    let entry_point = config.entrypoint.iter().flatten().skip_while(|word| word.is_empty());
    let own: Vec<String> = entry_point.chain(config.cmd.iter().flatten()).cloned().collect();
    let (program, arguments) = if words.is_empty() { &own } else { words }
        .split_first()
        .ok_or_else(|| io::Error::other("the image has no command: add `start` to the store file"))?;
    let variables = [("PATH", PATH), ("HOSTNAME", host_name.trim()), ("HOME", &user.home)]
        .into_iter()
        .chain(config.env.iter().flatten().filter_map(|pair| pair.split_once('=')));
    let error = Command::new(program)
        .args(arguments)
        .envs(variables.filter(|(name, _)| settings.own_variables.iter().all(|own| own != name)))
        .exec();
    Err(failed(&format!("run {program} in the image"))(error))
}

/// Sets up the file tree of the container, and moves this process to its working directory.
fn change_root(settings: &Settings, config: &Config, host_name: &str) -> io::Result<()> {
    let image = settings.unpacked.join(ROOT);
    let scratch = env::current_dir()?.join(&settings.scratch);
    // The services of a node start together, and have the same volumes.
    let lock = File::open(&scratch)?;
    lock.lock()?;
    let mut root = Root::new(&image, &scratch)?;
    root.mount_defaults()?;

    // Under this second path, our own changes to the data directory are not taken for crash points of the store.
    let data = root.own_folder().join("data");
    fs::create_dir(&data)?;
    mounts::bind(&settings.data, &data)?;
    let volumes = volumes::of_image(&image, &config.volumes())?;
    volumes::create_missing(&volumes, &image, &data, &data.join(&settings.staging))
        .map_err(failed("create the volumes of the image"))?;
    let mut kept = Vec::new();
    for volume in &volumes {
        let place = root.directory(&volume.path)?;
        mounts::bind(&data.join(&volume.folder), &place)?;
        kept.push(place);
    }

    let hosts =
        fs::read("/etc/hosts").unwrap_or_else(|_| format!("127.0.0.1 localhost {host_name}\n").into());
    root.write_in_etc("hosts", &hosts)?;
    root.write_in_etc("hostname", format!("{host_name}\n").as_bytes())?;
    root.write_in_etc("resolv.conf", &fs::read("/etc/resolv.conf").unwrap_or_default())?;

    let place = root.directory(config.working_dir.as_deref().unwrap_or_default().as_ref())?;
    let working_directory = root.path_of(&place);
    // A shared directory that lacks it must not cover it.
    if !working_directory.is_dir() {
        kept.push(place);
    }
    // The node's directory is shared with all that is mounted in it, except for this.
    mounts::make_unbindable(&scratch)?;
    for directory in settings.shared.iter().filter(|path| path.parent().is_some() && path.is_dir()) {
        root.share(directory, &kept)?;
    }
    root.enter()?;
    env::set_current_dir(working_directory).map_err(failed("enter the working directory of the image"))
}
