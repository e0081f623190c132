//! Keeps the processes of a node from erasing each other's assertions.
//!
//! All processes get the same path, and older SDKs of Antithesis empty that file and write from its beginning. A pipe would not do,
//! because the SDK for Go gives up if `ftruncate` fails. So the file at that path is always empty and leased. A process that opens
//! it for writing waits in `open`, until its file has got a name of its own and a new one is at the path.
//!
//! Invariant: all files begin with the name of the path, and an assertion is in one of them at every moment, even if this is killed.
//! Limit: processes that come to `open` before the first of them is served get the same file.
//! Reference: "Leases" in fcntl(2), and `RENAME_EXCHANGE` in rename(2).

use std::collections::VecDeque;
use std::ffi::CString;
use std::fs::{self, File, OpenOptions, Permissions};
use std::io::{self, Write};
use std::os::fd::AsRawFd;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::os::unix::thread::JoinHandleExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, mpsc};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

/// The signal by which the kernel reports that a lease is wanted. It is ignored by default.
const LEASE_SIGNAL: libc::c_int = libc::SIGURG;
const F_SETSIG: libc::c_int = 10;
const F_SETOWN_EX: libc::c_int = 15;
const F_OWNER_TID: libc::c_int = 0;
/// By this age, every `open` that found a file at the path has completed.
const SETTLED: Duration = Duration::from_secs(1);

/// Guards one path until it is dropped.
#[derive(Debug)]
pub struct AssertionGuard {
    thread: Option<JoinHandle<()>>,
    is_over: Arc<AtomicBool>,
}

impl AssertionGuard {
    /// Starts guarding `path`. Fails on a file system without leases, such as NFS. The path is then an
    /// ordinary file.
    pub fn start(path: &Path) -> io::Result<Self> {
        let is_over = Arc::new(AtomicBool::new(false));
        let (notify, ready) = mpsc::channel();
        let path = path.to_owned();
        let stops = Arc::clone(&is_over);
        let thread = std::thread::Builder::new().name("assertions".to_owned()).spawn(move || {
            let signals = block_lease_signal();
            match leased(&path) {
                Ok(file) => {
                    let _ = notify.send(Ok(()));
                    Files { path, current: file, count: 0, handed_out: VecDeque::new() }
                        .serve(&signals, &stops);
                }
                Err(error) => drop(notify.send(Err(error))),
            }
        })?;
        ready.recv().map_err(io::Error::other)??;
        Ok(Self { thread: Some(thread), is_over })
    }
}

impl Drop for AssertionGuard {
    fn drop(&mut self) {
        self.is_over.store(true, Ordering::SeqCst);
        if let Some(thread) = self.thread.take() {
            // SAFETY: the thread is not joined yet, so its id is valid.
            unsafe { libc::pthread_kill(thread.as_pthread_t() as libc::pthread_t, LEASE_SIGNAL) };
            let _ = thread.join();
        }
    }
}

struct Files {
    path: PathBuf,
    /// The empty file at the path.
    current: File,
    count: u64,
    handed_out: VecDeque<(Instant, PathBuf)>,
}

impl Files {
    fn serve(mut self, signals: &libc::sigset_t, is_over: &AtomicBool) {
        // After an error the path is an ordinary file.
        let _ = self.hand_out_until(signals, is_over);
        if is_leased(&self.current) {
            let _ = fs::remove_file(&self.path);
        }
        release(&self.current);
    }

    fn hand_out_until(&mut self, signals: &libc::sigset_t, is_over: &AtomicBool) -> io::Result<()> {
        loop {
            // The next file is made in advance, because a second process must not find the current one at the path.
            self.count += 1;
            let own_name = with_suffix(&self.path, &format!("{:06}", self.count));
            let next = leased(&own_name)?;
            while is_leased(&self.current) {
                if is_over.load(Ordering::SeqCst) {
                    return fs::remove_file(own_name);
                }
                // SAFETY: the set is valid, and no details are asked for.
                unsafe { libc::sigwaitinfo(signals, std::ptr::null_mut()) };
            }
            self.hand_out(own_name, next)?;
        }
    }

    /// Lets the waiting process have the current file, which changes names with the next one.
    fn hand_out(&mut self, own_name: PathBuf, next: File) -> io::Result<()> {
        exchange(&own_name, &self.path)?;
        release(&std::mem::replace(&mut self.current, next));
        self.handed_out.push_back((Instant::now(), own_name));
        // A program that opens the file for each assertion would leave thousands of files.
        while let Some((_, old)) = self.handed_out.pop_front_if(|(since, _)| since.elapsed() > SETTLED) {
            // A file that is still open, or cannot be merged, stays as it is.
            let _ = self.merge_if_closed(&old);
        }
        Ok(())
    }

    fn merge_if_closed(&self, path: &Path) -> io::Result<()> {
        let file = File::open(path)?;
        // The kernel grants the lease only if nobody has the file open for writing.
        control(&file, libc::F_SETLEASE, libc::F_RDLCK)?;
        release(&file);
        let mut lines = fs::read(path)?;
        if lines.last().is_some_and(|last| *last != b'\n') {
            lines.push(b'\n');
        }
        let merged = with_suffix(&self.path, "000000");
        OpenOptions::new().create(true).append(true).open(merged)?.write_all(&lines)?;
        fs::remove_file(path)
    }
}

fn with_suffix(path: &Path, suffix: &str) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(format!(".{suffix}"));
    name.into()
}

/// A new, empty file. The calling thread gets [`LEASE_SIGNAL`] when somebody opens it for writing.
fn leased(path: &Path) -> io::Result<File> {
    // A descriptor for writing would prevent the lease, also as a copy in a child that is just being started.
    let file = OpenOptions::new().read(true).custom_flags(libc::O_CREAT | libc::O_EXCL).open(path)?;
    // A node may have changed its user.
    file.set_permissions(Permissions::from_mode(0o666))?;
    control(&file, F_SETSIG, LEASE_SIGNAL)?;
    // SAFETY: the array has the layout of a `struct f_owner_ex`, and outlives the call.
    let owned = unsafe { libc::fcntl(file.as_raw_fd(), F_SETOWN_EX, [F_OWNER_TID, libc::gettid()].as_ptr()) };
    if owned < 0 {
        return Err(io::Error::last_os_error());
    }
    control(&file, libc::F_SETLEASE, libc::F_RDLCK)?;
    Ok(file)
}

/// False from the moment at which somebody waits for the file.
fn is_leased(file: &File) -> bool {
    control(file, libc::F_GETLEASE, 0).is_ok_and(|lease| lease == libc::F_RDLCK)
}

fn release(file: &File) {
    // This fails only if the kernel has taken the lease already.
    let _ = control(file, libc::F_SETLEASE, libc::F_UNLCK);
}

fn control(file: &File, command: libc::c_int, argument: libc::c_int) -> io::Result<libc::c_int> {
    // SAFETY: all callers pass a command whose argument is a number.
    match unsafe { libc::fcntl(file.as_raw_fd(), command, argument) } {
        ..0 => Err(io::Error::last_os_error()),
        result => Ok(result),
    }
}

fn exchange(one: &Path, other: &Path) -> io::Result<()> {
    let one = CString::new(one.as_os_str().as_bytes())?;
    let other = CString::new(other.as_os_str().as_bytes())?;
    let here = libc::AT_FDCWD;
    let flags = libc::RENAME_EXCHANGE;
    // SAFETY: both paths are C strings that outlive the call.
    match unsafe { libc::syscall(libc::SYS_renameat2, here, one.as_ptr(), here, other.as_ptr(), flags) } {
        0 => Ok(()),
        _ => Err(io::Error::last_os_error()),
    }
}

/// Blocks the signal in the calling thread, so that it stays pending until the thread waits for it.
fn block_lease_signal() -> libc::sigset_t {
    // SAFETY: the set is initialised before it is used, and outlives the calls.
    unsafe {
        let mut signals = std::mem::zeroed();
        libc::sigemptyset(&raw mut signals);
        libc::sigaddset(&raw mut signals, LEASE_SIGNAL);
        libc::pthread_sigmask(libc::SIG_BLOCK, &raw const signals, std::ptr::null_mut());
        signals
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn folder(name: &str) -> PathBuf {
        let folder = std::env::temp_dir().join(format!("raftcheck-{name}-{}", std::process::id()));
        fs::create_dir_all(&folder).unwrap();
        folder
    }

    /// The lines of all files of a folder, which is then removed.
    fn lines_in(folder: &Path) -> Vec<String> {
        let texts =
            fs::read_dir(folder).unwrap().map(|file| fs::read_to_string(file.unwrap().path()).unwrap());
        let mut lines: Vec<String> = texts.collect::<String>().lines().map(str::to_owned).collect();
        lines.sort();
        fs::remove_dir_all(folder).unwrap();
        lines
    }

    #[test]
    fn writers_that_empty_the_file_lose_nothing_of_each_other() {
        let folder = folder("guard");
        let path = folder.join("assertions");
        let guard = AssertionGuard::start(&path).unwrap();
        let mut first = File::create(&path).unwrap();
        writeln!(first, "a").unwrap();
        let mut second = OpenOptions::new().read(true).write(true).open(&path).unwrap();
        second.set_len(0).unwrap();
        writeln!(second, "b, which is longer").unwrap();
        writeln!(first, "c").unwrap();
        fs::write(&path, "d\n").unwrap();
        drop(guard);
        assert_eq!(lines_in(&folder), ["a", "b, which is longer", "c", "d"]);
    }

    #[test]
    fn only_files_that_are_closed_are_merged() {
        let folder = folder("merge");
        let path = folder.join("assertions");
        let open = folder.join("open");
        let closed = folder.join("closed");
        let files = Files { current: leased(&path).unwrap(), path, count: 0, handed_out: VecDeque::new() };
        let mut writer = File::create(&open).unwrap();
        let mut child = std::process::Command::new("sh");
        assert!(child.args(["-c", "printf a >closed"]).current_dir(&folder).status().unwrap().success());
        assert!(files.merge_if_closed(&open).is_err());
        files.merge_if_closed(&closed).unwrap();
        writeln!(writer, "b").unwrap();
        assert!(!closed.exists());
        assert_eq!(lines_in(&folder), ["a", "b"]);
    }
}
