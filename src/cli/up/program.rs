//! Starts a program in the clients' network, with the addresses of the nodes in its environment.
//!
//! Invariant: only its network and the names of the nodes differ. It keeps your user, files and terminal, and dies with the thread that started it.
//! Reference: setns(2), user_namespaces(7).

use std::ffi::{CStr, OsString};
use std::fs::File;
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::path::Path;
use std::process::{Command, ExitStatus};

use cluster::machine::{FileCover, RESOLVER_FILES, hide_name_cache};
use nix::fcntl::{OFlag, open};
use nix::mount::{MsFlags, mount};
use nix::sched::{CloneFlags, setns, unshare};
use nix::sys::signal::{SigSet, Signal};
use nix::sys::stat::Mode;
use nix::unistd::{getegid, geteuid};
use serde_json::json;
use util::exit::Failure;
use util::shell;

use super::socket::Connection;

/// No proxy can be reached from that network.
const PROXIES: [&str; 3] = ["http_proxy", "https_proxy", "all_proxy"];

/// Fails if the first word names no program: better now than when the cluster is up.
pub(in crate::cli) fn must_exist(words: &[OsString]) -> Result<(), Failure> {
    let Some(program) = words.first().map(Path::new) else { return Ok(()) };
    let runs = |path: &Path| {
        path.metadata().is_ok_and(|found| found.is_file() && found.permissions().mode() & 0o111 != 0)
    };
    let is_found = match program.as_os_str().as_encoded_bytes().contains(&b'/') {
        true => runs(program),
        false => std::env::var_os("PATH")
            .is_none_or(|path| std::env::split_paths(&path).any(|folder| runs(&folder.join(program)))),
    };
    let why = || format!("{} is no program that you can run, so nothing was started", shell::quote(program));
    if is_found { Ok(()) } else { Err(Failure::usage(why())) }
}

/// The command for these words, ready to be started.
pub(super) fn command(connection: &mut Connection, words: &[OsString]) -> io::Result<Command> {
    let (program, arguments) = words.split_first().ok_or(io::ErrorKind::InvalidInput)?;
    let reply = connection.ask(&json!({ "op": "enter" })).map_err(|why| io::Error::other(why.to_string()))?;
    let mut command = Command::new(program);
    command.args(arguments);
    for (name, value) in reply["env"].as_object().into_iter().flatten() {
        command.env(name, value.as_str().unwrap_or_default());
    }
    for proxy in PROXIES {
        command.env_remove(proxy).env_remove(proxy.to_uppercase());
    }
    let namespace = |kind: &str| File::open(format!("/proc/{}/ns/{kind}", connection.recorder));
    let user = namespace("user")?;
    let network = namespace("net")?;
    let maps = (!geteuid().is_root()).then(|| (format!("{} 0 1", geteuid()), format!("{} 0 1", getegid())));
    let covers = resolver_files(&format!("/proc/{}/root", connection.recorder))?;
    let enter = move || -> io::Result<()> {
        // Root needs no user namespace.
        if setns(&network, CloneFlags::CLONE_NEWNET).is_ok() {
            resolve_node_names(&covers)?;
        } else {
            setns(&user, CloneFlags::CLONE_NEWUSER)?;
            setns(&network, CloneFlags::CLONE_NEWNET)?;
            resolve_node_names(&covers)?;
            // You are root in the sandbox. One more namespace gives you your own number back.
            if let Some((users, groups)) = &maps {
                unshare(CloneFlags::CLONE_NEWUSER)?;
                write(c"/proc/self/uid_map", users)?;
                write(c"/proc/self/gid_map", groups)?;
            }
        }
        nix::sys::prctl::set_pdeathsig(Signal::SIGKILL)?;
        Ok(SigSet::empty().thread_set_mask()?)
    };
    // SAFETY: the closure makes only system calls, and allocates nothing.
    unsafe { command.pre_exec(enter) };
    Ok(command)
}

/// The files by which programs in the sandbox with this root resolve names.
fn resolver_files(root: &str) -> io::Result<Vec<FileCover>> {
    let mut covers = Vec::new();
    for file in RESOLVER_FILES {
        // An absolute link would lead out of that root.
        let Ok(resolved) = Path::new(file).canonicalize() else { continue };
        if let Ok(text) = std::fs::read(format!("{root}{}", resolved.display())) {
            covers.push(FileCover::new(file, text, Path::new("/proc"))?);
        }
    }
    Ok(covers)
}

/// Mounts these files for the calling process alone. Async-signal-safe.
fn resolve_node_names(covers: &[FileCover]) -> io::Result<()> {
    unshare(CloneFlags::CLONE_NEWNS)?;
    mount(None::<&str>, c"/", None::<&str>, MsFlags::MS_REC | MsFlags::MS_SLAVE, None::<&str>)?;
    for cover in covers {
        cover.mount()?;
    }
    hide_name_cache()
}

fn write(path: &CStr, text: &str) -> nix::Result<()> {
    nix::unistd::write(open(path, OFlag::O_WRONLY | OFlag::O_CLOEXEC, Mode::empty())?, text.as_bytes())
        .map(drop)
}

/// The exit code, as a shell reports it.
pub(super) fn code(status: ExitStatus) -> i32 {
    status.code().unwrap_or_else(|| 128 + status.signal().unwrap_or_default())
}
