//! The files that the nodes and the client program load, as the seccomp listener sees them.
//!
//! A sandbox has one run, so it has one list. Invariant: the list has only regular files and folders of the host. The run directory,
//! the files of an image and those that exist only in a layer are left out. Watching never changes the result of a call.

use std::collections::HashSet;
use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::{self, Write};
use std::os::fd::AsRawFd;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};

use crate::calls::{self, CallHandler, Interest, LoadCall};
use crate::layer::{self, Layer};
use crate::{path_alias, tracer};
use stores::system::NodeCommand;

/// The options of Java whose value is a search path.
const SEARCH_OPTIONS: [&str; 5] = ["-cp", "-classpath", "--class-path", "-p", "--module-path"];
/// The entry that ends the start of the cluster.
const READY: u8 = b'.';

static WATCH: OnceLock<LoadWatch> = OnceLock::new();

/// What a process has done with a path. The value is its tag in the list.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Access {
    Executed = b'x' as isize,
    /// The process has opened the file or folder for reading.
    Opened = b'o' as isize,
    /// The command line of the process names the file.
    Argument = b'a' as isize,
    /// The file or folder is on a search path such as `PYTHONPATH`, or on a class path.
    SearchPath = b's' as isize,
}

/// The list of a run.
#[derive(Clone, Debug, Default)]
pub struct Loads {
    all: Vec<(Access, PathBuf)>,
    /// How many of them came before the cluster was ready. `None` if it never was.
    before_ready: Option<usize>,
}

impl Loads {
    /// Reads the file of [`watch`], which may still be growing. Without a file, the list is empty.
    pub fn read(file: &Path) -> Self {
        let mut loads = Self::default();
        let bytes = fs::read(file).unwrap_or_default();
        for entry in bytes.split_inclusive(|byte| *byte == 0) {
            let [tag, path @ .., 0] = entry else { continue };
            let kinds = [Access::Executed, Access::Opened, Access::Argument, Access::SearchPath];
            match kinds.into_iter().find(|kind| *kind as u8 == *tag) {
                Some(access) => loads.all.push((access, OsStr::from_bytes(path).into())),
                None => loads.before_ready = Some(loads.all.len()),
            }
        }
        loads
    }

    pub fn all(&self) -> &[(Access, PathBuf)] {
        &self.all
    }

    /// What was loaded until the cluster was ready. `None` if it never was.
    pub fn of_start(&self) -> Option<&[(Access, PathBuf)]> {
        self.before_ready.map(|count| &self.all[..count])
    }
}

/// Writes the list of all nodes that start from now on.
#[derive(Clone, Debug)]
pub struct LoadWatch(Arc<Mutex<Watching>>);

#[derive(Debug)]
struct Watching {
    list: File,
    /// The run directory, by its own path and by the one that the nodes use.
    run_dirs: [PathBuf; 2],
    noted: HashSet<(Access, PathBuf)>,
    /// The threads whose program and command line have been noted since their last exec.
    threads: HashSet<i32>,
}

/// Begins the list in `file`. `None` if this host has no seccomp listeners, or if the user has switched the tracer off. Call this
/// inside the sandbox.
pub fn watch(file: &Path, run_dir: &Path) -> io::Result<Option<&'static LoadWatch>> {
    if tracer::is_switched_off() || crate::disk::watched::trial().is_err() {
        return Ok(None);
    }
    let run_dir = run_dir.canonicalize()?;
    let watching = Watching {
        list: File::create(file)?,
        run_dirs: [path_alias::directory(&run_dir)?, run_dir],
        noted: HashSet::new(),
        threads: HashSet::new(),
    };
    Ok(Some(WATCH.get_or_init(|| LoadWatch(Arc::new(Mutex::new(watching))))))
}

/// The handler for the start of a node, if loads are watched.
pub(crate) fn handler() -> Option<Box<dyn CallHandler>> {
    Some(Box::new(WATCH.get()?.clone()))
}

impl LoadWatch {
    /// Marks the end of the cluster's start.
    pub fn mark_ready(&self) -> io::Result<()> {
        self.locked().list.write_all(&[READY, 0])
    }

    /// Runs a client program until it first reads its input, by which time it has loaded its code. It gets no request.
    pub(crate) async fn load_client(
        &self,
        layer: &Layer,
        client: &NodeCommand,
        limit: Duration,
    ) -> io::Result<()> {
        let listening = calls::listen(vec![Box::new(self.clone())])?.ok_or(io::ErrorKind::Unsupported)?;
        let (input, mut feed) = io::pipe()?;
        feed.write_all(b" ")?;
        let mut command = Command::new(&client.program);
        command.args(&client.args).envs(client.env.iter().cloned()).process_group(0);
        command.stdin(input).stdout(Stdio::null()).stderr(Stdio::null());
        layer.enter(&mut command)?;
        let filter = listening.fd();
        // SAFETY: entering allocates nothing and takes no lock.
        unsafe { command.pre_exec(move || filter.enter()) };
        let group = command.spawn()?.id() as i32;
        listening.confirm()?;
        let deadline = Instant::now() + limit;
        let is_loading = || unread_bytes(&feed) > 0 && !crate::process::children::has_ended(group);
        while is_loading() && Instant::now() < deadline {
            tokio::time::sleep(Duration::from_millis(2)).await;
        }
        let result = if is_loading() { Err(io::ErrorKind::TimedOut.into()) } else { Ok(()) };
        // SAFETY: plain system calls. The child is not reaped yet, so its group is its own.
        unsafe {
            libc::kill(-group, libc::SIGKILL);
            libc::waitpid(group, std::ptr::null_mut(), 0);
        }
        result
    }

    fn locked(&self) -> MutexGuard<'_, Watching> {
        self.0.lock()
    }
}

fn unread_bytes(pipe: &impl AsRawFd) -> libc::c_int {
    let mut count = 0;
    // SAFETY: the pointer is valid for the call.
    unsafe { libc::ioctl(pipe.as_raw_fd(), libc::FIONREAD, &raw mut count) };
    count
}

impl CallHandler for LoadWatch {
    fn interests(&self) -> &'static [Interest] {
        &[Interest::Loads]
    }

    fn sees_load(&mut self, load: &LoadCall) {
        let mut watching = self.locked();
        if load.is_exec {
            watching.threads.remove(&load.thread);
            watching.note(load.thread, Access::Executed, &load.path);
        } else {
            watching.note_process(load.thread);
            watching.note(load.thread, Access::Opened, &load.path);
        }
    }
}

impl Watching {
    /// Notes a process's program, which no call names if it interprets a script, and the paths that the process was given.
    fn note_process(&mut self, thread: i32) {
        if !self.threads.insert(thread) {
            return;
        }
        let Ok(program) = fs::read_link(format!("/proc/{thread}/exe")) else { return };
        self.note(thread, Access::Executed, &program);
        let read = |name: &str| fs::read(format!("/proc/{thread}/{name}")).unwrap_or_default();
        let working_directory = fs::read_link(format!("/proc/{thread}/cwd")).unwrap_or_default();
        for (access, path) in given_paths(&read("cmdline"), &read("environ")) {
            let path = working_directory.join(path);
            match path.parent().filter(|_| access == Access::SearchPath && path.ends_with("*")) {
                Some(folder) => jars_in(folder).iter().for_each(|jar| self.note(thread, access, jar)),
                None => self.note(thread, access, &path),
            }
        }
    }

    fn note(&mut self, thread: i32, access: Access, path: &Path) {
        // A data directory may be a disk that hangs, so its paths are left out before the file system is asked.
        let given = (access, path.to_owned());
        if self.noted.contains(&given) || self.is_own(path) {
            return;
        }
        let Some(path) = on_host(thread, path) else { return };
        self.noted.insert(given);
        if !self.is_own(&path) {
            let entry = [&[access as u8], path.as_os_str().as_bytes(), &[0]].concat();
            if let Err(error) = self.list.write_all(&entry) {
                tracing::warn!("the list of loaded files lacks {}: {error}", path.display());
            }
        }
    }

    fn is_own(&self, path: &Path) -> bool {
        let path = calls::plain(path);
        path.starts_with("/proc")
            || path.starts_with("/sys")
            || self.run_dirs.iter().any(|run_dir| path.starts_with(run_dir))
    }
}

/// The path of a regular file or a folder without links among its folders, if the thread sees the host's file, be it through a layer.
fn on_host(thread: i32, path: &Path) -> Option<PathBuf> {
    let seen = |path: &Path| fs::metadata(layer::below(format!("/proc/{thread}/root").as_ref(), path)).ok();
    let own = fs::metadata(path).ok()?;
    let is_same = seen(path).is_some_and(|seen| (own.dev(), own.ino()) == (seen.dev(), seen.ino()));
    // Only the directories of an overlay have its device.
    let folder = if own.is_dir() { path } else { path.parent()? };
    if !is_same && !layer::has_device(seen(folder)?.dev()) {
        return None;
    }
    match own.is_file() {
        // Other programs name a library by its link, so that name stays.
        true => Some(path.parent()?.canonicalize().ok()?.join(path.file_name()?)),
        false => path.canonicalize().ok().filter(|_| own.is_dir()),
    }
}

/// The words of a command line and of an environment that may be paths of code.
fn given_paths(arguments: &[u8], environment: &[u8]) -> Vec<(Access, PathBuf)> {
    let mut paths = Vec::new();
    let mut add = |access, list: &[u8]| {
        let words = list.split(|byte| *byte == b':').filter(|word| !word.is_empty());
        paths.extend(words.map(|word| (access, PathBuf::from(OsStr::from_bytes(word)))));
    };
    let is_search_option = |word: &[u8]| SEARCH_OPTIONS.iter().any(|option| option.as_bytes() == word);
    let arguments: Vec<&[u8]> = arguments.split(|byte| *byte == 0).collect();
    for pair in arguments.windows(2) {
        let (name, value) = name_and_value(pair[1]).unwrap_or((pair[0], pair[1]));
        let is_search_path = is_search_option(name) || name.ends_with(b".path");
        add(if is_search_path { Access::SearchPath } else { Access::Argument }, value);
    }
    for (name, value) in environment.split(|byte| *byte == 0).filter_map(name_and_value) {
        if name.ends_with(b"PATH") && name != b"PATH" || [&b"PERL5LIB"[..], b"RUBYLIB"].contains(&name) {
            add(Access::SearchPath, value);
        }
    }
    paths
}

fn name_and_value(word: &[u8]) -> Option<(&[u8], &[u8])> {
    let at = word.iter().position(|byte| *byte == b'=')?;
    Some((&word[..at], &word[at + 1..]))
}

/// What `FOLDER/*` stands for on a class path.
fn jars_in(folder: &Path) -> Vec<PathBuf> {
    let files = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    files.filter(|file| file.extension().is_some_and(|extension| extension == "jar")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn class_paths_and_search_variables_are_told_from_other_arguments() {
        let arguments = b"java\0-cp\0/a:lib/*\0-Djava.library.path=/n\0--config=/c\0Main\0";
        let found = given_paths(arguments, b"PATH=/bin\0PYTHONPATH=/p::/q\0HOME=/h\0");
        let of = |wanted| -> Vec<&str> {
            let paths = found.iter().filter(|(access, _)| *access == wanted);
            paths.filter_map(|(_, path)| path.to_str()).collect()
        };
        assert_eq!(of(Access::SearchPath), ["/a", "lib/*", "/n", "/p", "/q"]);
        assert_eq!(of(Access::Argument), ["-cp", "/c", "Main"]);
    }

    #[test]
    fn a_list_is_read_up_to_its_last_whole_entry() {
        let file = tempfile::NamedTempFile::new().unwrap();
        fs::write(&file, b"x/bin/kv\0o/lib/a b\0").unwrap();
        assert_eq!(Loads::read(file.path()).of_start(), None);
        fs::write(&file, b"x/bin/kv\0.\0o/late\0o/cut").unwrap();
        let loads = Loads::read(file.path());
        assert_eq!(loads.of_start(), Some(&[(Access::Executed, "/bin/kv".into())][..]));
        assert_eq!(loads.all().len(), 2);
    }
}
