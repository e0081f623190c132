//! The thread that writes the log: group commit, and what may only be said once a write is durable.
//!
//! Invariants: jobs are finished in the order in which they were given; what a job says (trace lines here, then messages
//! by the driver, to which they are handed back) is said after its own write and every earlier one is durable. After an
//! error nothing more is written or said: the node stops (fail-stop).
//! While the disk is full nothing is said either, and everything is written once there is room.
//! Left out on purpose: any choice. The core decides which messages wait for which write.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::time::{Duration, Instant};

use crate::failpoints::{self, Point, steps};
use crate::raft::io::{DiskSpace, Flush, HardState, NodeId, Persist, PersistId};
use crate::raft::message::Message;
use crate::raft::rules::{LogSync, Rules};
use crate::raft::trace::{EventKind, FsyncEvent, RaftEvent};
use crate::scheduling::{ThreadPolicy, Wakeups};
use crate::tracefile::TraceFile;
use crate::wal::{Wal, WalError};

/// How often a full disk is asked again.
const FULL_RETRY: Duration = Duration::from_millis(100);

/// No further batch joins a write that has grown to this.
const GROUP_BYTES_MAX: usize = 1 << 20;

/// A write and what depends on it.
#[derive(Debug, Default)]
pub(crate) struct WriteJob {
    /// The batch to write; `None` for a job that only waits for earlier writes.
    pub(crate) persist: Option<Persist>,
    /// The trace events to write once the batch is durable.
    pub(crate) trace: Vec<RaftEvent>,
    /// The messages to send once the batch is durable.
    pub(crate) send: Vec<(NodeId, Message)>,
    /// How the writer is to be woken from now on.
    pub(crate) wakeups: Wakeups,
}

/// A message from the writer to the core's thread.
#[derive(Debug)]
pub(crate) enum WriteReport {
    /// Some jobs are done.
    Finished {
        /// Everything up to this batch is durable.
        persisted: Option<PersistId>,
        /// The messages of these jobs, which may leave now.
        send: Vec<(NodeId, Message)>,
    },
    /// The disk has become full, or has room again.
    Disk(DiskSpace),
    /// Nothing can be written any more.
    Failed(String),
}

/// Everything that the thread needs.
pub(crate) struct WalWriter {
    wal: Wal,
    rules: Rules,
    trace: Option<Arc<TraceFile>>,
    /// Jobs that arrived while the disk was full.
    waiting: VecDeque<WriteJob>,
    /// The deadline of a deferred sync, and the trace event to write after it.
    late: Option<(Instant, Option<RaftEvent>)>,
}

/// Jobs that share a write.
#[derive(Default)]
struct Group {
    jobs: Vec<WriteJob>,
    /// A hard state that is written after the jobs, without a sync.
    cached: Option<HardState>,
}

impl WalWriter {
    /// A thread's work on an open log.
    pub(crate) fn new(wal: Wal, rules: Rules, trace: Option<Arc<TraceFile>>) -> Self {
        Self { wal, rules, trace, waiting: VecDeque::new(), late: None }
    }

    /// Works until no job can come any more.
    pub(crate) fn run(mut self, jobs: &Receiver<WriteJob>, report: impl Fn(WriteReport)) {
        let mut group = Group::default();
        let mut policy = ThreadPolicy::default();
        loop {
            let result = match self.next(jobs) {
                Ok(None) => return,
                Ok(Some(first)) => {
                    policy.set(first.wakeups);
                    let gathered = self.gather(first, jobs, &mut group);
                    gathered.and_then(|()| self.finish(&mut group, jobs, &report)).map(&report)
                }
                Err(error) => Err(error),
            };
            if let Err(error) = result {
                return report(WriteReport::Failed(error));
            }
            self.wal.prepare_next();
        }
    }

    /// The next job; syncs what is due meanwhile. `None` when no job can come any more.
    fn next(&mut self, jobs: &Receiver<WriteJob>) -> Result<Option<WriteJob>, String> {
        if let Some(job) = self.waiting.pop_front() {
            return Ok(Some(job));
        }
        while let Some((due, _)) = &self.late {
            match jobs.recv_timeout(due.saturating_duration_since(Instant::now())) {
                Ok(job) => return Ok(Some(job)),
                Err(RecvTimeoutError::Timeout) => self.sync_late()?,
                Err(RecvTimeoutError::Disconnected) => {
                    // An orderly end leaves nothing behind.
                    self.sync_late()?;
                    return Ok(None);
                }
            }
        }
        Ok(jobs.recv().ok())
    }

    /// Stages a job and those that may share its sync.
    fn gather(
        &mut self,
        first: WriteJob,
        jobs: &Receiver<WriteJob>,
        group: &mut Group,
    ) -> Result<(), String> {
        // Everything that waits shares one sync: none is reported before it, and either all of them are on disk or none
        // (section 10.2.2 of the thesis on batching). One sync for each is as safe, and as slow as the disk.
        match self.rules.storage.log_sync {
            LogSync::Serial => self.stage_serially(first, group),
            LogSync::GroupCommit => {
                self.stage(first, group);
                while self.wal.staged() < GROUP_BYTES_MAX
                    && let Some(next) = self.waiting.pop_front().or_else(|| jobs.try_recv().ok())
                {
                    self.stage(next, group);
                }
                Ok(())
            }
        }
    }

    fn stage(&mut self, job: WriteJob, group: &mut Group) {
        if let Some(persist) = &job.persist {
            self.wal.stage(persist);
            // A cached hard state is written after all synced records, unless a synced one is newer.
            if persist.cached.is_some() || persist.hard_state.is_some() {
                group.cached = persist.cached;
            }
        }
        group.jobs.push(job);
    }

    /// Writes and syncs each entry of a job on its own, up to the last one.
    fn stage_serially(&mut self, mut job: WriteJob, group: &mut Group) -> Result<(), String> {
        if let Some(persist) = &mut job.persist
            && persist.must_be_synced()
        {
            let last = persist.entries.len().saturating_sub(1);
            for entry in persist.entries.drain(..last).collect::<Vec<_>>() {
                let before = Persist {
                    hard_state: persist.hard_state.take(),
                    reset: persist.reset.take(),
                    truncate_from: persist.truncate_from.take(),
                    entries: vec![entry],
                    ..Persist::default()
                };
                self.wal.stage(&before);
                match self.wal.commit() {
                    // Records that stay staged are written with the rest.
                    Ok(()) => steps::durable(&before.entries),
                    Err(WalError::Full) => {}
                    Err(error) => return Err(error.to_string()),
                }
            }
        }
        self.stage(job, group);
        Ok(())
    }

    /// Makes a group as durable as it asks for, then traces what depends on it.
    fn finish(
        &mut self,
        group: &mut Group,
        jobs: &Receiver<WriteJob>,
        report: &impl Fn(WriteReport),
    ) -> Result<WriteReport, String> {
        let covered = group.jobs.iter().filter_map(|job| job.persist.as_ref()?.compact).max();
        self.write(covered, jobs, report)?;
        if self.group_is_synced(group)? {
            self.late = None;
        } else {
            self.remember_sync(group);
        }
        if let Some(cached) = group.cached.take() {
            self.wal.stage_hard_state(cached);
            self.write(covered, jobs, report)?;
        }
        for persist in group.jobs.iter().filter_map(|job| job.persist.as_ref()) {
            steps::durable(&persist.entries);
        }
        if let Some(index) = covered {
            failpoints::hit(Point::SnapshotCompact);
            self.wal.compact(index).map_err(|error| error.to_string())?;
        }
        self.trace(group.jobs.iter_mut().flat_map(|job| job.trace.drain(..)).collect())?;
        let mut persisted = None;
        let mut send = Vec::new();
        for mut job in group.jobs.drain(..) {
            send.append(&mut job.send);
            persisted = job.persist.map(|persist| persist.id).or(persisted);
        }
        Ok(WriteReport::Finished { persisted, send })
    }

    /// Syncs if anything in the group has to be synced now.
    fn group_is_synced(&mut self, group: &Group) -> Result<bool, String> {
        let asks = group.jobs.iter().filter_map(|job| job.persist.as_ref()).any(Persist::must_be_synced);
        if asks {
            self.wal.sync().map_err(|error| error.to_string())?;
        }
        Ok(asks)
    }

    /// Removes the `fsync` trace events from a group that was not synced, and schedules a deferred sync if a
    /// job asks for it.
    fn remember_sync(&mut self, group: &mut Group) {
        for job in &mut group.jobs {
            let claims = |event: &mut RaftEvent| matches!(event.kind, EventKind::Fsync(_));
            let claimed = job.trace.extract_if(.., claims).last();
            if let Some(Persist { flush: Flush::Within(millis), .. }) = &job.persist
                && job.persist.as_ref().is_some_and(Persist::writes)
            {
                let due = Instant::now() + Duration::from_millis(*millis);
                let (due, _) = self.late.take().unwrap_or((due, None));
                self.late = Some((due, claimed));
            }
        }
    }

    fn sync_late(&mut self) -> Result<(), String> {
        self.wal.sync().map_err(|error| error.to_string())?;
        let event = self.late.take().and_then(|(_, event)| event);
        self.trace(event.into_iter().collect())
    }

    /// Writes what is staged. While the disk is full it gives up what a snapshot covers, waits for room and collects what else
    /// is to be written.
    fn write(
        &mut self,
        mut covered: Option<u64>,
        jobs: &Receiver<WriteJob>,
        report: &impl Fn(WriteReport),
    ) -> Result<(), String> {
        let mut reported = false;
        loop {
            match self.wal.write() {
                Ok(()) => break,
                Err(WalError::Full) => {}
                Err(error) => return Err(error.to_string()),
            }
            if let Some(index) = covered.take() {
                self.make_room(index)?;
                continue;
            }
            self.wal.remove_spares();
            if !std::mem::replace(&mut reported, true) {
                tracing::error!("the disk is full: this node acknowledges nothing until there is room");
                report(WriteReport::Disk(DiskSpace::Full));
            }
            self.wait_for_room(jobs)?;
        }
        if reported {
            tracing::info!("the disk has room again");
            report(WriteReport::Disk(DiskSpace::Free));
        }
        Ok(())
    }

    fn wait_for_room(&mut self, jobs: &Receiver<WriteJob>) -> Result<(), String> {
        let again = Instant::now() + FULL_RETRY;
        loop {
            match jobs.recv_timeout(again.saturating_duration_since(Instant::now())) {
                Ok(job) => {
                    let covered = job.persist.as_ref().and_then(|persist| persist.compact);
                    self.waiting.push_back(job);
                    if let Some(index) = covered {
                        return self.make_room(index);
                    }
                }
                Err(RecvTimeoutError::Timeout) => return Ok(()),
                Err(RecvTimeoutError::Disconnected) => return Err("stopped while the disk was full".into()),
            }
        }
    }

    /// Compacts the log up to `index` ahead of the queued jobs, to free space on a full disk.
    fn make_room(&mut self, index: u64) -> Result<(), String> {
        self.wal.sync().and_then(|()| self.wal.compact(index)).map_err(|error| error.to_string())?;
        self.wal.remove_spares();
        Ok(())
    }

    fn trace(&self, events: Vec<RaftEvent>) -> Result<(), String> {
        if events.is_empty() {
            return Ok(());
        }
        let Some(trace) = self.trace.as_ref() else { return Ok(()) };
        trace.write(&merge_syncs(events)).map_err(|error| format!("cannot write the trace: {error}"))
    }
}

/// One sync made several batches durable: successive lines about it become one, unless the log became shorter between
/// them.
fn merge_syncs(events: Vec<RaftEvent>) -> Vec<RaftEvent> {
    let mut merged: Vec<RaftEvent> = Vec::with_capacity(events.len());
    for event in events {
        if let EventKind::Fsync(next) = &event.kind
            && let Some(RaftEvent { term, kind: EventKind::Fsync(last) }) = merged.last_mut()
            && *term == event.term
            && last.index <= next.index
        {
            *last = FsyncEvent { index: next.index, hard_state: last.hard_state || next.hard_state };
            continue;
        }
        merged.push(event);
    }
    merged
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sync(term: u64, index: u64, hard_state: bool) -> RaftEvent {
        RaftEvent { term, kind: EventKind::Fsync(FsyncEvent { index, hard_state }) }
    }

    #[test]
    fn successive_syncs_are_one_line() {
        let ack = RaftEvent { term: 1, kind: EventKind::Ack(NodeId(2), 5) };
        let events =
            vec![sync(1, 4, true), sync(1, 5, false), ack.clone(), sync(1, 6, false), sync(1, 3, false)];
        let expected = [sync(1, 5, true), ack, sync(1, 6, false), sync(1, 3, false)];
        assert_eq!(merge_syncs(events), expected);
        assert_eq!(merge_syncs(vec![sync(1, 1, false), sync(2, 1, true)]).len(), 2, "the terms differ");
    }

    /// How many reports it takes until this many jobs, which all waited before the writer began, are durable.
    fn reports(rule: (&str, &str)) -> usize {
        let dir = tempfile::tempdir().unwrap();
        let (wal, _) = Wal::open(&dir.path().join("wal"), crate::wal::Sizes::default()).unwrap();
        let mut rules = Rules::default();
        rules.set(rule.0, rule.1).unwrap();
        let (jobs, received) = std::sync::mpsc::channel();
        for index in 1..=5 {
            let entry = crate::raft::log::Entry { index, term: 1, payload: crate::raft::log::Payload::Noop };
            let persist = Persist { id: PersistId(index), entries: vec![entry], ..Persist::default() };
            jobs.send(WriteJob { persist: Some(persist), ..WriteJob::default() }).unwrap();
        }
        drop(jobs);
        let reports = std::cell::RefCell::new(Vec::new());
        WalWriter::new(wal, rules, None).run(&received, |report| reports.borrow_mut().push(report));
        let reports = reports.into_inner();
        let last = reports.last();
        assert!(
            matches!(last, Some(WriteReport::Finished { persisted: Some(PersistId(5)), .. })),
            "{last:?}"
        );
        reports.len()
    }

    #[test]
    fn what_waits_shares_a_sync_unless_each_gets_its_own() {
        assert_eq!(reports(("log_sync", "group_commit")), 1);
        assert_eq!(reports(("log_sync", "serial")), 5);
    }
}
