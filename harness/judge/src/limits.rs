//! The budget for judging one run or history, and the system limit that sets it.
//!
//! Invariant: more memory than half of what the system lets this process have is never planned for, because an allocator
//! that gets none ends the program, and the kernel ends one that a control group has no room for. It does not know what
//! other processes use: they may take the memory that it counts on.

use std::path::{Path, PathBuf};
use std::time::Duration;

use checker::verdict::{Cause, Verdict};
use nix::sys::resource::{RLIM_INFINITY, Resource, getrlimit};
use util::allocator;
use util::exit::Exit;

/// The default memory limit, in bytes.
const USUAL: u64 = 2 << 30;

/// The most that one judgement may cost.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JudgeLimits {
    /// The approximate limit on the bytes that are held in memory at once.
    pub memory: usize,
    /// The system limit that has lowered `memory` below the requested or the default value.
    pub ceiling: Option<MemoryCeiling>,
    /// The longest time in all. Without it each check of a run has the time that its suite gives it.
    pub timeout: Option<Duration>,
}

/// A limit that the system sets to the memory of this process.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemoryCeiling {
    /// The memory that it leaves, in bytes.
    pub bytes: u64,
    /// The name for messages: "`ulimit -v`".
    pub name: String,
}

impl Default for JudgeLimits {
    fn default() -> Self {
        Self::new(None, None)
    }
}

impl JudgeLimits {
    /// The requested limits, as far as the system allows them.
    pub fn new(memory: Option<usize>, timeout: Option<Duration>) -> Self {
        let asked = memory.map_or(USUAL, |bytes| bytes as u64);
        let within = |ceiling: &MemoryCeiling| ceiling.bytes / 2 < asked;
        let ceiling = ceilings().into_iter().min_by_key(|ceiling| ceiling.bytes).filter(within);
        let memory = ceiling.as_ref().map_or(asked, |ceiling| ceiling.bytes / 2) as usize;
        Self { memory, ceiling, timeout }
    }

    /// Advice for a check that was undecided because a limit was too small.
    pub fn advice(&self, verdict: &Verdict) -> Option<String> {
        match (verdict, self.timeout) {
            (Verdict::Inconclusive(Cause::Time { .. }), Some(timeout)) => {
                Some(format!("a --timeout of more than {timeout:?} goes on longer"))
            }
            (Verdict::Inconclusive(Cause::Time { .. }), None) => Some(
                "`raftcheck check` goes on longer with a --timeout; so does a run whose suite gives the check more of it"
                    .to_owned(),
            ),
            (Verdict::Inconclusive(Cause::Memory { .. }), _) => Some(self.more_memory()),
            _ => None,
        }
    }

    /// Makes this process name its tightest memory limit and exit as inconclusive when an allocation fails,
    /// instead of aborting.
    pub fn explain_out_of_memory() {
        let smallest = ceilings().into_iter().min_by_key(|ceiling| ceiling.bytes);
        let limit = smallest.map_or_else(String::new, |MemoryCeiling { bytes, name }| {
            format!(": {name} leaves {} to this process", mib(bytes))
        });
        let message = format!(
            "error: there is no more memory{limit}. A smaller --memory gives up earlier, and keeps the results so far.\n"
        );
        allocator::explain(message, Exit::Inconclusive.code());
    }

    fn more_memory(&self) -> String {
        let memory = mib(self.memory as u64);
        match &self.ceiling {
            Some(MemoryCeiling { bytes, name }) => format!(
                "{memory} is half of the {} that {name} leaves to this process: with a higher limit it holds more",
                mib(*bytes)
            ),
            None => format!("a --memory of more than {memory} holds more"),
        }
    }
}

fn mib(bytes: u64) -> String {
    format!("{:.1} MiB", bytes as f64 / f64::from(1 << 20))
}

/// The limits of this process, of its control groups, and of the host.
fn ceilings() -> Vec<MemoryCeiling> {
    let read = |path: &Path| std::fs::read_to_string(path).ok();
    let pages = read(Path::new("/proc/self/statm")).unwrap_or_default();
    let used = |field: usize| {
        let pages = pages.split_whitespace().nth(field).and_then(|pages| pages.parse::<u64>().ok());
        pages.unwrap_or(0).saturating_mul(page_size())
    };
    // The fields are the whole address space, and data with stacks.
    let own = [(Resource::RLIMIT_AS, "`ulimit -v`", 0), (Resource::RLIMIT_DATA, "`ulimit -d`", 5)];
    let mut ceilings: Vec<MemoryCeiling> = Vec::new();
    for (resource, name, field) in own {
        if let Ok((soft, _)) = getrlimit(resource)
            && soft != RLIM_INFINITY
        {
            ceilings.push(MemoryCeiling { bytes: soft.saturating_sub(used(field)), name: name.to_owned() });
        }
    }
    let groups = read(Path::new("/proc/self/cgroup")).unwrap_or_default();
    let mounts = read(Path::new("/proc/self/mountinfo")).unwrap_or_default();
    ceilings.extend(of_groups(&groups, &mounts, &read));
    if let Some(bytes) = read(Path::new("/proc/meminfo")).as_deref().and_then(total) {
        ceilings.push(MemoryCeiling { bytes, name: "the memory of this host".to_owned() });
    }
    ceilings
}

fn page_size() -> u64 {
    // SAFETY: sysconf only looks up a number.
    let size = unsafe { libc::sysconf(libc::_SC_PAGESIZE) };
    u64::try_from(size).unwrap_or(4096)
}

/// `MemTotal` of `/proc/meminfo`, in bytes.
fn total(meminfo: &str) -> Option<u64> {
    let line = meminfo.lines().find_map(|line| line.strip_prefix("MemTotal:"))?;
    let kib: u64 = line.trim().strip_suffix("kB")?.trim().parse().ok()?;
    Some(kib * 1024)
}

/// The limits of the control groups that this process is in, and of those around them. `groups` is `/proc/self/cgroup`,
/// `mounts` is `/proc/self/mountinfo`.
fn of_groups(groups: &str, mounts: &str, read: &dyn Fn(&Path) -> Option<String>) -> Vec<MemoryCeiling> {
    let mut ceilings = Vec::new();
    for line in groups.lines() {
        let mut fields = line.splitn(3, ':');
        let (Some(_), Some(controllers), Some(group)) = (fields.next(), fields.next(), fields.next()) else {
            continue;
        };
        // The second version has one hierarchy for all controllers, and names none.
        let (kind, files): (_, &[&str]) = match controllers {
            "" => ("cgroup2", &["memory.max", "memory.high"]),
            named if named.split(',').any(|controller| controller == "memory") => {
                ("cgroup", &["memory.limit_in_bytes"])
            }
            _ => continue,
        };
        let Some((root, mount)) = hierarchy(mounts, kind) else { continue };
        // The groups that a namespace hides lie above its root.
        let below = Path::new(group).strip_prefix(&root).unwrap_or(Path::new(""));
        let directory = mount.join(below);
        for directory in directory.ancestors().take_while(|directory| directory.starts_with(&mount)) {
            for file in files {
                // A group without a limit may have the word `max` here, which is no number.
                if let Some(bytes) = read(&directory.join(file)).and_then(|text| text.trim().parse().ok()) {
                    let name = format!("{file} of the control group {}", directory.display());
                    ceilings.push(MemoryCeiling { bytes, name });
                }
            }
        }
    }
    ceilings
}

/// The root and the mount point of the cgroup hierarchy that can limit memory. `mounts` is the text of
/// `/proc/self/mountinfo`, and `kind` is the file system type.
fn hierarchy(mounts: &str, kind: &str) -> Option<(PathBuf, PathBuf)> {
    mounts.lines().find_map(|line| {
        let (place, what) = line.split_once(" - ")?;
        let mut what = what.split(' ');
        let is_kind = what.next() == Some(kind);
        let has_memory =
            kind == "cgroup2" || what.nth(1)?.split(',').any(|controller| controller == "memory");
        if !is_kind || !has_memory {
            return None;
        }
        let mut place = place.split(' ').skip(3);
        let (root, mount) = (place.next()?, place.next()?);
        Some((PathBuf::from(root), PathBuf::from(mount)))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const MOUNTS: &str = "\
        22 1 0:20 / / rw - ext4 /dev/vda rw\n\
        30 22 0:25 / /sys/fs/cgroup/cpu rw shared:9 - cgroup cgroup rw,cpu,cpuacct\n\
        31 22 0:26 /outer /sys/fs/cgroup/memory rw shared:10 - cgroup cgroup rw,memory\n\
        32 22 0:27 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw,nsdelegate\n";

    fn groups(groups: &str, files: &[(&str, &str)]) -> Vec<(u64, String)> {
        let read = |path: &Path| {
            let found = files.iter().find(|(name, _)| Path::new("/sys/fs/cgroup").join(name) == path);
            found.map(|(_, text)| (*text).to_owned())
        };
        of_groups(groups, MOUNTS, &read).into_iter().map(|ceiling| (ceiling.bytes, ceiling.name)).collect()
    }

    #[test]
    fn limits_of_the_groups_around_a_process_count() {
        let files = [
            ("unified/a/b/memory.max", "max\n"),
            ("unified/a/b/memory.high", "900\n"),
            ("unified/a/memory.max", "700\n"),
        ];
        let name = |file: &str, group: &str| format!("{file} of the control group /sys/fs/cgroup/{group}");
        assert_eq!(
            groups("4:cpu,cpuacct:/x\n0::/a/b\n", &files),
            [(900, name("memory.high", "unified/a/b")), (700, name("memory.max", "unified/a"))]
        );
        let files = [
            ("memory/mine/memory.limit_in_bytes", "9223372036854771712\n"),
            ("memory/memory.limit_in_bytes", "800\n"),
        ];
        let found = groups("7:memory:/outer/mine\n", &files);
        assert_eq!(found[1], (800, name("memory.limit_in_bytes", "memory")));
        assert_eq!(groups("0::/../other\n", &[("unified/memory.max", "5\n")]).len(), 1);
        assert_eq!(groups("nonsense\n", &[]), []);
    }

    #[test]
    fn the_smallest_limit_is_halved_and_named() {
        assert_eq!(total("MemTotal:       24576 kB\nMemFree: 1 kB\n"), Some(24 << 20));
        let little = JudgeLimits::new(Some(1 << 20), None);
        assert_eq!((little.memory, &little.ceiling), (1 << 20, &None));
        let spent = Verdict::Inconclusive(Cause::Memory { reached: String::new() });
        assert_eq!(little.advice(&spent).unwrap(), "a --memory of more than 1.0 MiB holds more");
        let much = JudgeLimits::new(Some(usize::MAX), None);
        let ceiling = much.ceiling.clone().expect("a host has an end");
        assert_eq!(much.memory as u64, ceiling.bytes / 2);
        assert!(much.advice(&spent).unwrap().contains(&ceiling.name));
        assert_eq!(much.advice(&Verdict::Holds(Default::default())), None);
    }
}
