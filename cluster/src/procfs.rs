//! Reads facts about processes from `/proc`: states, groups, namespaces, memory.
//!
//! Invariant: a process that exits while it is looked at is simply not in the answer. The kernel cuts the name of a
//! program after 15 bytes, so these files are not always UTF-8. Reference: proc(5).

use std::fs;
use std::io::Read;
use std::os::unix::fs::MetadataExt;
use std::time::Duration;

/// The kernel shows hundredths of a second to programs, whatever it counts in itself.
pub(crate) const TICK: Duration = Duration::from_millis(10);
const PF_FORKNOEXEC: u32 = 0x40;
/// PF_EXITING and PF_SIGNALED.
const PF_DYING: u64 = 0x404;

/// The fields of `/proc/PID/stat` that matter here.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Stat {
    /// The process, or the thread.
    pub(crate) id: i32,
    /// `R`, `S`, `D`, `T`, `Z`...
    pub(crate) state: char,
    pub(crate) parent: i32,
    /// The process group.
    pub(crate) group: i32,
    /// Whether it still runs the program of the process that forked it.
    pub(crate) is_fork: bool,
    /// How many threads the process has.
    pub(crate) threads: u32,
    /// When it was forked, since the boot of the host, to a [`TICK`].
    pub(crate) started: Duration,
}

impl Stat {
    /// Whether the process has not exited. Its first thread may have.
    pub(crate) fn lives(&self) -> bool {
        !matches!(self.state, 'Z' | 'X' | 'x') || self.threads > 1
    }
}

/// All processes that this pid namespace shows, zombies too, in the order of their ids.
pub(crate) fn ids() -> Vec<i32> {
    numbers("/proc")
}

/// The process group of a process; 0 stands for the caller.
pub(crate) fn group_of(process: i32) -> Option<i32> {
    nix::unistd::getpgid(Some(nix::unistd::Pid::from_raw(process))).ok().map(|group| group.as_raw())
}

/// The name of the program that a process runs.
pub(crate) fn name(process: i32) -> Option<String> {
    parse_start(&format!("/proc/{process}/comm"), |name| Some(name.trim_end().to_owned()))
}

/// The time since the boot of the host.
pub(crate) fn since_boot() -> Duration {
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: the pointer is to a live timespec, which is all that the call writes.
    unsafe { libc::clock_gettime(libc::CLOCK_BOOTTIME, &raw mut time) };
    Duration::new(time.tv_sec as u64, time.tv_nsec as u32)
}

/// The threads of a process.
pub(crate) fn threads(process: i32) -> Vec<Stat> {
    let tasks = format!("/proc/{process}/task");
    numbers(&tasks).into_iter().filter_map(|id| read_stat(&format!("{tasks}/{id}/stat"))).collect()
}

/// One process, if it exists (also as a zombie). If only its main thread has exited, the state is that of another thread.
pub(crate) fn process(id: i32) -> Option<Stat> {
    let main = read_stat(&format!("/proc/{id}/stat"))?;
    Some(Stat { state: survivor(&main).unwrap_or(main).state, ..main })
}

/// The id under which `/proc` shows the memory, descriptors and namespaces of a process. A main thread that has exited has none.
/// This reads another file, so the functions that are polled try the main thread first.
pub(crate) fn live_thread(id: i32) -> i32 {
    read_stat(&format!("/proc/{id}/stat")).and_then(|main| survivor(&main)).map_or(id, |thread| thread.id)
}

/// The oldest thread that goes on after this main thread has exited.
fn survivor(main: &Stat) -> Option<Stat> {
    if main.state != 'Z' || main.threads < 2 {
        return None;
    }
    let tasks = format!("/proc/{}/task", main.id);
    numbers(&tasks).into_iter().find_map(|id| parse_start(&format!("{tasks}/{id}/stat"), parse_unless_dying))
}

/// When a whole process exits, each of its threads gets SIGKILL.
fn parse_unless_dying(line: &str) -> Option<Stat> {
    let field = |at| line[line.rfind(')')? + 1..].split_whitespace().nth(at)?.parse::<u64>().ok();
    let (flags, pending) = (field(6)?, field(28)?);
    parse_stat(line).filter(|_| flags & PF_DYING == 0 && pending & (1 << (libc::SIGKILL - 1)) == 0)
}

/// How long a process was on a processor, in user code and in the kernel.
pub(crate) fn processor_time(id: i32) -> Option<Duration> {
    parse_start(&format!("/proc/{id}/stat"), parse_processor_time)
}

/// How many bytes of a process lie in memory: its resident set.
pub(crate) fn resident_bytes(id: i32) -> Option<u64> {
    // SAFETY: sysconf only reads a number of the system.
    let page = u64::try_from(unsafe { libc::sysconf(libc::_SC_PAGESIZE) }).ok()?;
    let read = |id| parse_start(&format!("/proc/{id}/statm"), parse_resident_pages);
    read(id).filter(|pages| *pages > 0).or_else(|| read(live_thread(id))).map(|pages| pages * page)
}

/// How many bytes of writable memory a process has of its own, used or not: what `RLIMIT_DATA` is compared with.
pub(crate) fn data_bytes(id: i32) -> Option<u64> {
    let read = |id| parse_data_bytes(&String::from_utf8_lossy(&fs::read(format!("/proc/{id}/status")).ok()?));
    read(id).or_else(|| read(live_thread(id)))
}

/// The network namespace that a process is in; zombies are in none.
pub(crate) fn network_of(process: i32) -> Option<u64> {
    let read = |id| fs::metadata(format!("/proc/{id}/ns/net")).ok().map(|namespace| namespace.ino());
    read(process).or_else(|| read(live_thread(process)))
}

fn numbers(directory: &str) -> Vec<i32> {
    let Ok(entries) = fs::read_dir(directory) else { return Vec::new() };
    entries.flatten().filter_map(|entry| entry.file_name().to_str()?.parse().ok()).collect()
}

fn read_stat(path: &str) -> Option<Stat> {
    parse_start(path, parse_stat)
}

/// Parses the first fields of a file. This runs many times a second, so it reads only once.
fn parse_start<T>(path: &str, parse: impl FnOnce(&str) -> Option<T>) -> Option<T> {
    let mut start = [0; 512];
    let length = fs::File::open(path).ok()?.read(&mut start).ok()?;
    parse(&String::from_utf8_lossy(&start[..length]))
}

/// The name of the program stands in parentheses and may hold anything, parentheses and newlines too.
pub(crate) fn parse_stat(line: &str) -> Option<Stat> {
    let id = line.split(' ').next()?.parse().ok()?;
    let mut fields = line[line.rfind(')')? + 1..].split_whitespace();
    let state = fields.next()?.chars().next()?;
    let parent = fields.next()?.parse().ok()?;
    let group = fields.next()?.parse().ok()?;
    let is_fork = fields.nth(3)?.parse::<u32>().ok()? & PF_FORKNOEXEC != 0;
    let threads = fields.nth(10)?.parse().ok()?;
    let started = from_ticks(fields.nth(1)?.parse().ok()?);
    Some(Stat { id, state, parent, group, is_fork, threads, started })
}

fn parse_resident_pages(line: &str) -> Option<u64> {
    line.split_whitespace().nth(1)?.parse().ok()
}

/// `/proc/PID/statm` has a number of that name as well, in which the stack is counted too.
fn parse_data_bytes(status: &str) -> Option<u64> {
    let line = status.lines().find_map(|line| line.strip_prefix("VmData:"))?;
    line.trim().strip_suffix(" kB")?.parse::<u64>().ok().map(|kib| kib * 1024)
}

fn parse_processor_time(line: &str) -> Option<Duration> {
    let mut fields = line[line.rfind(')')? + 1..].split_whitespace().skip(11);
    let ticks: u64 = fields.next()?.parse::<u64>().ok()? + fields.next()?.parse::<u64>().ok()?;
    Some(from_ticks(ticks))
}

fn from_ticks(ticks: u64) -> Duration {
    Duration::from_millis(ticks * TICK.as_millis() as u64)
}

#[cfg(test)]
mod tests {
    use std::io::{Read, Write};
    use std::process::{Command, Stdio};

    use super::*;

    #[test]
    fn a_program_may_be_called_anything() {
        let stat =
            parse_stat("17 (a) S 1 ) (\n) T 1 16 15 0 -1 4194560 5 6 7 8 31 12 99 98 20 0 3 0 77").unwrap();
        assert_eq!(
            stat,
            Stat { id: 17, state: 'T', parent: 1, group: 16, is_fork: false, threads: 3, started: TICK * 77 }
        );
        assert_eq!(parse_stat("17 (cut"), None);
        assert_eq!(parse_stat(""), None);
    }

    #[test]
    fn time_on_the_processor_is_the_sum_of_both_kinds() {
        let line = "17 (a) S 1 ) (\n) T 1 16 15 0 -1 4194560 5 6 7 8 31 12 99 98 20";
        assert_eq!(parse_processor_time(line), Some(Duration::from_millis(430)));
        assert_eq!(parse_processor_time("17 (a) T 1 16"), None);
        assert!(processor_time(std::process::id() as i32).is_some());
    }

    #[test]
    fn the_resident_set_is_the_second_number() {
        assert_eq!(parse_resident_pages("25000 700 500 3 0 900 0\n"), Some(700));
        assert_eq!(parse_resident_pages("25000"), None);
    }

    #[test]
    fn writable_memory_is_read_from_the_status() {
        let status = "Name:\tx\nVmPeak:\t  900 kB\nVmData:\t  312 kB\nVmStk:\t 132 kB\n";
        assert_eq!(parse_data_bytes(status), Some(312 * 1024));
        assert_eq!(parse_data_bytes("Name:\tzombie\n"), None);
    }

    /// A child is measured, because other tests change the memory of this process.
    #[test]
    fn memory_is_writable_once_it_is_mapped_and_resident_once_it_is_touched() {
        let script = "import mmap; input('.'); memory = mmap.mmap(-1, 32 << 20, mmap.MAP_PRIVATE); input('.'); \
                      memory[::4096] = bytes(8192); input('.')";
        let mut command = Command::new("python3");
        command.args(["-c", script]).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = command.spawn().unwrap();
        let id = child.id() as i32;
        let (mut writable, mut resident) = (Vec::new(), Vec::new());
        for _ in 0..3 {
            child.stdout.as_mut().unwrap().read_exact(&mut [0]).unwrap();
            writable.push(data_bytes(id).unwrap());
            resident.push(resident_bytes(id).unwrap());
            writeln!(child.stdin.as_mut().unwrap()).unwrap();
        }
        assert!(child.wait().unwrap().success());
        assert!(writable[1] >= writable[0] + (24 << 20), "{writable:?}");
        assert!(resident[2] >= resident[1] + (24 << 20), "{resident:?}");
    }

    #[test]
    fn a_name_may_be_cut_within_a_character() {
        let look = || {
            nix::sys::prctl::set_name(c"kv-\xe6\x9c").unwrap();
            let id = nix::unistd::gettid().as_raw();
            assert_eq!(process(id).map(|stat| stat.state), Some('R'));
            assert!(processor_time(id).is_some() && data_bytes(id).is_some());
        };
        std::thread::spawn(look).join().unwrap();
    }

    #[test]
    fn this_process_is_there() {
        let own = std::process::id() as i32;
        assert!(ids().contains(&own));
        assert_eq!(process(own).unwrap().id, own);
        assert_eq!(group_of(own), Some(process(own).unwrap().group));
        assert!(threads(own).iter().any(|thread| thread.id == own));
        assert!(network_of(own).is_some());
    }
}
