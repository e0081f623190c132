//! Grown clusters: the audit of each episode, episodes with thousands of keys, and episodes that start from the files of an earlier one.
//!
//! Invariant: files are reused only after a run without faults has shown that this store starts from a copy of them with all its
//! keys. Some stores write the path of their data into it.

use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::Arc;

use events::EventKinds;
use judge::Judged;
use rand::RngExt;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha12Rng;
use rundir::audit::{AuditRecord, Gap};
use stores::described::Keeps;
use suite::{AUDIT, AuditUse, FaultPlan, Suite, WORKLOADS_WITH_PLAIN_KEYS};
use tempfile::TempDir;
use util::exit::Exit;

use super::fault_patterns::{self, round};
use super::options::AuditOptions;
use super::subject::{FaultSource, Subject};

const SECOND_NS: f64 = 1e9;

/// The cluster that an episode begins with.
#[derive(Clone, Default)]
pub enum Start {
    #[default]
    New,
    /// A new cluster that gets thousands of keys before its first fault.
    ManyKeys,
    Saved(Arc<SavedCluster>),
}

/// The files that an episode has left. They are removed with the last episode that uses them.
pub struct SavedCluster {
    pub folder: TempDir,
    pub nodes: u16,
    /// The episodes that it has lived through.
    pub episodes: u64,
}

impl SavedCluster {
    /// Whether the files are complete, and small enough. Large values would otherwise pile up until the store is out of space.
    pub fn is_usable(&self, options: &AuditOptions) -> bool {
        // The record of the audit is saved last.
        AuditRecord::read(self.folder.path()).is_ok()
            && bytes_on_disk(self.folder.path()).is_ok_and(|bytes| bytes <= options.saved_bytes_max)
    }
}

/// The disk space that a file or a directory tree takes.
/// The holes of sparse files do not count.
fn bytes_on_disk(path: &Path) -> io::Result<u64> {
    const BLOCK_BYTES: u64 = 512;
    let metadata = path.symlink_metadata()?;
    if metadata.is_dir() {
        path.read_dir()?.map(|entry| bytes_on_disk(&entry?.path())).sum()
    } else {
        Ok(metadata.blocks() * BLOCK_BYTES)
    }
}

/// What a hunt knows about starting from earlier files.
#[derive(Default)]
pub enum Reuse {
    #[default]
    Untried,
    /// The store starts from a copy of its files. This is the oldest cluster so far.
    Works(Arc<SavedCluster>),
    Impossible,
}

impl Start {
    /// The start of the grown cluster with this number. Two of three continue an earlier cluster, if the store allows that.
    /// `None` if the store has no keys to grow by.
    pub fn grown(number: usize, reuse: &Reuse, subject: &Subject) -> Option<Self> {
        is_audited(subject).then(|| match reuse {
            Reuse::Works(saved) if !number.is_multiple_of(3) => Start::Saved(Arc::clone(saved)),
            _ => Start::ManyKeys,
        })
    }

    pub fn is_new(&self) -> bool {
        matches!(self, Start::New)
    }

    /// Whether an episode with this start can have the workload of this suite.
    pub fn takes(&self, base: &Suite) -> bool {
        self.is_new() || WORKLOADS_WITH_PLAIN_KEYS.contains(&base.workload.kind.as_str())
    }
}

/// Whether the episodes have an audit.
pub(super) fn is_audited(subject: &Subject) -> bool {
    subject.faults == FaultSource::Patterns && subject.suite().system.facts().has_registers
}

/// What the audit of an episode is drawn from.
pub(super) struct AuditDraw<'a> {
    pub subject: &'a Subject,
    pub options: &'a AuditOptions,
    pub start: &'a Start,
    pub failover_ns: u64,
    pub banned: &'a [&'a str],
}

impl AuditDraw<'_> {
    /// Adds the audit to an episode whose faults are drawn.
    pub(super) fn add_to(&self, suite: &mut Suite, random: &mut ChaCha12Rng) {
        let Self { subject, options, start, failover_ns, banned } = *self;
        if !is_audited(subject) {
            return;
        }
        let speed = f64::from(suite.system.speed);
        let workload_rate = suite.workload.rate.unwrap_or(1.0);
        let mut uses = suite.faults.iter().flat_map(FaultPlan::uses);
        let has_crash_points =
            uses.any(|used| nemesis::faults::strikes_at_files(&used.fault, &used.settings));
        let mut rate = workload_rate * options.rate_shares.choose(random).copied().unwrap_or(0.0);
        if has_crash_points || suite.system.nodes == 1 {
            // A crash at a point, or of the only node, may lose just the newest write. That shows best if it is one of the audit.
            rate = workload_rate * options.crash_point_rate_share;
            suite.workload.rate = Some((workload_rate - rate).ceil());
        }
        let keys = if matches!(start, Start::ManyKeys) { options.many_keys } else { options.keys };
        let reads = if start.is_new() { options.reads } else { options.grown_reads };
        let affordable_reads = (options.reading_seconds * SECOND_NS) as u64 / subject.call_ns.max(1);
        // A store that does not report its leader may well fail over.
        let may_fail_over = subject.fails_over || subject.suite().system.facts().leader_question.is_none();
        let pauses_leaders = may_fail_over
            && !banned.contains(&"pause")
            && (!start.is_new() || random.random_bool(options.pausing_share));
        let within_ns = options.within_failovers * failover_ns as f64;
        suite.audit = Some(AuditUse {
            keys,
            rate: rate.ceil(),
            reads: reads.min(affordable_reads).max(options.reads_min),
            pauses: if pauses_leaders { suite.system.nodes.into() } else { 0 },
            within_ns: round(within_ns.max(options.within_seconds_min * SECOND_NS * speed)),
            from: if let Start::Saved(saved) = start { Some(saved.folder.path().to_owned()) } else { None },
        });
    }
}

impl Reuse {
    /// Whether the files of this episode would be worth keeping, if it passes.
    pub fn wants(&self, start: &Start, options: &AuditOptions) -> bool {
        let is_worn_out = |saved: &SavedCluster| saved.episodes >= options.episodes_of_a_cluster_max;
        match (start, self) {
            (Start::New, _) | (_, Reuse::Impossible) => false,
            (Start::ManyKeys, Reuse::Untried) => true,
            (Start::ManyKeys, Reuse::Works(saved)) => is_worn_out(saved),
            (Start::Saved(saved), _) => !is_worn_out(saved),
        }
    }

    /// Takes the files of an episode, unless an older cluster is known.
    pub fn adopt(&mut self, saved: SavedCluster) {
        let is_outdated =
            matches!(self, Reuse::Works(known) if saved.episodes > 1 && known.episodes >= saved.episodes);
        if !is_outdated && !matches!(self, Reuse::Impossible) {
            *self = Reuse::Works(Arc::new(saved));
        }
    }
}

/// Why no episode of this hunt starts from the files of an earlier one.
pub(super) fn obstacle_to_reuse(subject: &Subject) -> Option<(&'static str, &'static str)> {
    let system = &subject.suite().system;
    let facts = system.facts();
    let leaves_out = |fault: &str| subject.without.iter().any(|name| name == fault);
    if facts.events.traced != EventKinds::NONE {
        Some((
            "对 trace 的检查必须从第一条日志看起",
            "the checks of traces must see each log from its first entry",
        ))
    } else if facts.keeps == Keeps::Nothing {
        Some(("存储文件写了 `keeps: nothing`", "the store file says `keeps: nothing`"))
    } else if facts.repair.has_start {
        Some((
            "所有节点停止后，这个存储只能通过 `repair` 启动",
            "after a stop of all nodes, this store starts only by its `repair`",
        ))
    } else if facts.exercise.is_some() {
        Some((
            "Maelstrom 程序的键在每次运行中重新编号",
            "the keys of a Maelstrom program are numbered anew in each run",
        ))
    } else if !subject.varied.is_empty() || subject.upgrades() {
        Some((
            "使用 --vary 或 --upgrade-from 时，一轮的文件可能不适用于下一轮",
            "with --vary or --upgrade-from, the files of one episode may not fit the next",
        ))
    } else if leaves_out("kill") || leaves_out("stop") {
        Some((
            "这需要停止所有节点，而 --without 排除了这种故障",
            "that would stop all nodes, which --without leaves out",
        ))
    } else if system.speed > 1
        && fault_patterns::faults_needing(suite::Lack::Clocks).into_iter().any(leaves_out)
    {
        Some((
            "时间加速之后时钟会回拨，而 --without 排除了这种故障。请加上 --speed 1x",
            "after faster time the clocks would go back, which --without leaves out. Add --speed 1x",
        ))
    } else {
        None
    }
}

/// Whether another episode may start from the files that this one leaves.
pub fn can_be_continued(suite: &Suite, subject: &Subject) -> bool {
    let mut uses = suite.faults.iter().flat_map(FaultPlan::uses);
    let moves_clocks =
        uses.any(|used| fault_patterns::is_needing(&used.fault, &used.settings, suite::Lack::Clocks));
    obstacle_to_reuse(subject).is_none() && suite.system.spares == 0 && !moves_clocks
}

/// Whether a run has passed, with all its nodes in order and its keys in place.
pub fn has_left_sound_files(judged: &Judged) -> bool {
    let is_unwell = |gap: &Gap| matches!(gap, Gap::Down | Gap::NoAnswer | Gap::Lags | Gap::AwaitsRepair);
    judged.exit == Exit::AsExpected
        && judged.checks.iter().any(|check| check.name == AUDIT)
        && judged.exercised.audit.as_ref().is_some_and(|audit| !audit.unaudited.values().any(is_unwell))
        && runs::run_files::record(judged).is_some_and(|record| record.damaged.is_empty())
}

/// The run without faults that shows whether the store starts from these files.
pub fn trial_of(episode: &Suite, saved: &SavedCluster, options: &AuditOptions) -> Suite {
    const MILLISECOND_NS: u64 = 1_000_000;
    let audit = episode.audit.clone().map(|audit| AuditUse {
        keys: options.keys,
        reads: audit.reads.min(options.reads),
        pauses: 0,
        from: Some(saved.folder.path().to_owned()),
        ..audit
    });
    Suite { faults: None, duration_ns: MILLISECOND_NS, audit, ..episode.clone() }
}

#[cfg(test)]
mod tests {

    use rand::SeedableRng;

    use super::*;
    use crate::episode::{self, Episode, Guide};
    use crate::options::SearchOptions;

    const OPTIONS: &AuditOptions = &SearchOptions::TUNED.audit;

    fn subject(store: &str) -> Subject {
        let subject = Subject::from_store(store, &[], &suite::registry()).unwrap();
        Subject { failover_ns: 500_000_000, fails_over: true, ..subject }
    }

    fn saved(episodes: u64) -> SavedCluster {
        SavedCluster { folder: tempfile::tempdir().unwrap(), nodes: 5, episodes }
    }

    fn drawn(subject: &Subject, seed: u64, start: &Start) -> Episode {
        let banned = vec!["clock".to_owned(), "pause".to_owned()];
        let guide = Guide { start: start.clone(), banned, ..Guide::default() };
        episode::draw(subject, seed, &guide, &SearchOptions::TUNED).unwrap().unwrap()
    }

    #[test]
    fn every_episode_is_audited_and_a_grown_one_fits_its_files() {
        let subject = subject("etcd-gateway");
        let start = Start::Saved(Arc::new(saved(1)));
        for seed in testkit::seeds(testkit::rounds(40)) {
            let audit = drawn(&subject, seed, &Start::New).suite.audit.unwrap();
            assert_eq!((audit.from, audit.pauses), (None, 0));
            assert!(drawn(&subject, seed, &Start::ManyKeys).suite.audit.unwrap().keys >= 1000);
            let Episode { suite, text } = drawn(&subject, seed, &start);
            assert!(suite.start_files().unwrap().is_dir() && text.contains("from: start-files"), "{text}");
            assert_eq!(suite.system.nodes, 5);
        }
    }

    #[test]
    fn a_cluster_lives_on_until_it_is_worn_out() {
        let subject = subject("etcd-gateway");
        let suite = drawn(&subject, 1, &Start::ManyKeys).suite;
        let mut reuse = Reuse::default();
        let mut ages = Vec::new();
        for number in 1..200 {
            let start = Start::grown(number, &reuse, &subject).unwrap();
            if reuse.wants(&start, OPTIONS) && can_be_continued(&suite, &subject) {
                let age = if let Start::Saved(earlier) = &start { earlier.episodes + 1 } else { 1 };
                ages.push(age);
                reuse.adopt(saved(age));
            }
        }
        let first_life = 1..=OPTIONS.episodes_of_a_cluster_max;
        assert!(ages.starts_with(&Vec::from_iter(first_life.chain([1, 2]))), "{ages:?}");
    }

    #[test]
    fn files_of_a_store_with_traces_or_without_a_disk_are_not_reused() {
        for store in ["raftkv", "openraft"] {
            let subject = subject(store);
            let suite = drawn(&subject, 1, &Start::ManyKeys).suite;
            assert!(!can_be_continued(&suite, &subject), "{store}");
        }
    }

    #[test]
    fn incomplete_or_large_files_are_not_kept() {
        let options = AuditOptions { saved_bytes_max: 1 << 20, ..OPTIONS.clone() };
        let saved = saved(1);
        let node = saved.folder.path().join("n1");
        std::fs::create_dir(&node).unwrap();
        std::fs::File::create(node.join("sparse")).unwrap().set_len(64 << 20).unwrap();
        assert!(!saved.is_usable(&options));
        AuditRecord::new(5).write(saved.folder.path()).unwrap();
        assert!(saved.is_usable(&options));
        let mut random = ChaCha12Rng::seed_from_u64(1);
        // A file system that compresses would store regular bytes in too few blocks.
        let block = Vec::from_iter((0..128 << 10).map(|_| random.random::<u8>()));
        std::fs::write(node.join("log"), block.repeat(16)).unwrap();
        std::fs::File::open(node.join("log")).unwrap().sync_all().unwrap();
        assert!(!saved.is_usable(&options));
    }

    #[test]
    fn reusing_files_is_no_way_around_without() {
        let without = |fault: &str, speed| {
            let mut subject = Subject { without: vec![fault.to_owned()], ..subject("etcd-gateway") };
            subject.set_speed(speed);
            obstacle_to_reuse(&subject).is_some()
        };
        assert!(without("kill", 1) && without("stop", 1) && without("clock", 2));
        assert!(!without("pause", 2) && !without("clock", 1));
    }
}
