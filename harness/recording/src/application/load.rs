//! Runs the load of the store file, and starts it again whenever it exits. After a failure, it turns to the next node.
//!
//! Invariant: an exit that raftcheck has asked for is recorded only if it states a violation.

use std::collections::BTreeMap;
use std::io;
use std::os::fd::AsRawFd;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use checker::history::visible;
use cluster::running_clock::RunningInstant;
use rundir::application::{LOAD_FOLDER, LoadExit, LoadRecord, LoadTrial};
use rundir::{Nanos, Phase};
use stores::application::{LOAD_FOLDER_PREFIX, LoadCommand, LoadProcess, LoadSetting};
use stores::described::{ASSERTIONS_FILES, ASSERTIONS_VARIABLE};
use stores::node_directory::SHARED;
use stores::system::NodeId;
use tokio::net::UnixListener;
use tokio::time::sleep;

use super::Application;
use crate::node_variables::node_variables;

const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// The pause before a start that follows a failure, and the least time between two other starts.
const PAUSE: Duration = Duration::from_millis(100);
/// A load works if it exits with 0, or keeps running for this long after it has connected.
const WORKS_AFTER: Duration = Duration::from_secs(1);
/// On the recovered cluster, a load that has never ended works if it outlasts the usual timeouts.
const ENDLESS_WORKS_AFTER: Duration = Duration::from_secs(5);
/// Such a load must also outlast its starts that have failed, up to this age. It may be one that always fails at its end.
const FAILING_AGE_MAX: Duration = Duration::from_secs(30);
/// The longest that `prepare` may take.
const PREPARE_LIMIT: Duration = Duration::from_secs(120);
/// How long a load may take to exit after SIGTERM.
const GRACE: Duration = Duration::from_secs(1);
const LINES_KEPT: usize = 4;
/// How many violations and how many failures are recorded.
const EXITS_MAX: usize = 40;
const SOCKET: &str = "socket";
/// The exit code of a shell for a program that it cannot run.
const CANNOT_RUN: i32 = 127;
const TERMINATED: i32 = 128 + libc::SIGTERM;

/// The folder that a load shares with its run. It has the socket, and the assertions of the running command.
pub(crate) struct LoadFolder {
    folder: tempfile::TempDir,
    /// The folder of the run that keeps the assertions.
    kept: PathBuf,
}

impl LoadFolder {
    pub(crate) fn create(run: &Path) -> io::Result<(Arc<Self>, UnixListener)> {
        let folder = tempfile::Builder::new().prefix(LOAD_FOLDER_PREFIX).tempdir_in(run.join(SHARED))?;
        // The path of the folder may be too long for the address of a socket.
        let opened = std::fs::File::open(folder.path())?;
        let listener = UnixListener::bind(format!("/proc/self/fd/{}/{SOCKET}", opened.as_raw_fd()))?;
        Ok((Arc::new(Self { folder, kept: run.join(LOAD_FOLDER) }), listener))
    }

    fn link(&self) -> PathBuf {
        PathBuf::from("/tmp").join(self.folder.path().file_name().unwrap_or_default())
    }

    fn keep_assertions(&self, start: u64) -> io::Result<()> {
        let written = self.folder.path().join(ASSERTIONS_FILES);
        if written.exists() {
            std::fs::create_dir_all(&self.kept)?;
            std::fs::copy(&written, self.kept.join(format!("{ASSERTIONS_FILES}.{start:06}.jsonl")))?;
            std::fs::remove_file(written)?;
        }
        Ok(())
    }
}

pub(crate) struct Load {
    application: Application,
    folder: Arc<LoadFolder>,
    setting: LoadSetting,
    nodes: Vec<NodeId>,
    /// The position of the node that the command turns to.
    turn: usize,
    /// The running command, and when it was started.
    running: Option<(LoadProcess, RunningInstant)>,
    /// The longest time after which the command has exited with 0.
    longest_success: Duration,
    /// The longest time after which it has failed.
    longest_failure: Duration,
    /// When the last command was started, on the clock of the run.
    since: Option<Nanos>,
}

impl Load {
    pub(super) fn new(application: &Application, folder: Arc<LoadFolder>, nodes: u16) -> Self {
        let facts = application.cluster.system().facts();
        let mut variables = node_variables(&application.cluster, nodes, facts.stated_port);
        let link = folder.link();
        for (name, file) in [("RAFTCHECK_SOCKET", SOCKET), (ASSERTIONS_VARIABLE, ASSERTIONS_FILES)] {
            variables.insert(name.to_owned(), link.join(file).display().to_string());
        }
        application.record.lock().load = Some(LoadRecord::default());
        Self {
            application: application.clone(),
            setting: LoadSetting {
                variables: variables.into_iter().collect(),
                folder: folder.folder.path().to_owned(),
                link,
            },
            folder,
            nodes: facts.serving(nodes),
            turn: 0,
            running: None,
            longest_success: Duration::ZERO,
            longest_failure: Duration::ZERO,
            since: None,
        }
    }

    fn note<T>(&self, change: impl FnOnce(&mut LoadRecord) -> T) -> T {
        change(self.application.record.lock().load.get_or_insert_default())
    }

    fn node(&self) -> NodeId {
        self.nodes[self.turn % self.nodes.len()]
    }

    /// Waits for the exit of a command, which is started unless one runs. `None` if it still runs when `is_enough` says so of its age.
    async fn exit_of(
        &mut self,
        command: LoadCommand,
        mut is_enough: impl FnMut(Duration) -> bool,
    ) -> Option<LoadExit> {
        let (code, last_lines) = loop {
            match self.poll(command) {
                Ok(Some(exit)) => break exit,
                Ok(None) if self.running.as_ref().is_some_and(|(_, begun)| is_enough(begun.elapsed())) => {
                    return None;
                }
                Ok(None) => sleep(POLL_INTERVAL).await,
                Err(error) => break (CANNOT_RUN, vec![error.to_string()]),
            }
        };
        let took = self.reap();
        let exit = self.exit(code, last_lines);
        self.turn += usize::from(code != 0);
        if command == LoadCommand::Run {
            self.note_exit(&exit, took);
        }
        sleep(if code == 0 { PAUSE.saturating_sub(took) } else { PAUSE }).await;
        Some(exit)
    }

    fn exit(&self, code: i32, last_lines: Vec<String>) -> LoadExit {
        LoadExit { since: self.since, at: self.application.clock.now(), node: self.node(), code, last_lines }
    }

    fn poll(&mut self, command: LoadCommand) -> io::Result<Option<(i32, Vec<String>)>> {
        let Some((process, _)) = &mut self.running else {
            let cluster = &self.application.cluster;
            let spec = cluster.spec(self.node()).ok_or(io::ErrorKind::NotFound)?;
            self.running =
                Some((cluster.system().start_load(&spec, command, &self.setting)?, RunningInstant::now()));
            self.since = Some(self.application.clock.now());
            self.note(|record| record.starts += u64::from(command == LoadCommand::Run));
            return Ok(None);
        };
        Ok(process.exit_code()?.map(|code| (code, process.last_lines(LINES_KEPT))))
    }

    /// Ends what is left of the command, and returns its age.
    fn reap(&mut self) -> Duration {
        let age = self.running.take().map(|(_, begun)| begun.elapsed()).unwrap_or_default();
        if let Err(error) = self.folder.keep_assertions(self.note(|record| record.starts)) {
            tracing::warn!("the assertions of the load could not be kept: {error}");
        }
        age
    }

    fn is_violation(&self, exit: &LoadExit) -> bool {
        self.application
            .cluster
            .system()
            .facts()
            .load
            .iter()
            .any(|load| load.violation_codes.contains(&exit.code))
    }

    fn note_exit(&mut self, exit: &LoadExit, took: Duration) {
        let longest = if exit.code == 0 { &mut self.longest_success } else { &mut self.longest_failure };
        *longest = took.max(*longest);
        let is_violation = self.is_violation(exit);
        self.note(|record| match exit.code {
            0 => {
                record.successes += 1;
                record.first_successes.entry(exit.node).or_insert(exit.at);
            }
            _ if !is_violation => {
                record.failures += 1;
                record.last_failure = Some(exit.clone());
                record.first_failures.extend((record.first_failures.len() < EXITS_MAX).then(|| exit.clone()));
            }
            _ if record.violations.len() < EXITS_MAX => record.violations.push(exit.clone()),
            _ => {}
        });
    }

    /// Starts a command until it has not failed. `Err` has the last exit for each node, if the time of the cluster is over.
    async fn until_it_works(
        &mut self,
        command: LoadCommand,
        mut is_enough: impl FnMut(Duration) -> bool,
    ) -> Result<(), Vec<LoadExit>> {
        let deadline = RunningInstant::now() + self.application.limit;
        let mut failures = BTreeMap::new();
        while let Some(exit) = self.exit_of(command, &mut is_enough).await {
            if exit.code == 0 || (command == LoadCommand::Run && self.is_violation(&exit)) {
                break;
            }
            let is_hopeless = exit.code == CANNOT_RUN;
            failures.insert(exit.node, exit);
            if is_hopeless || (RunningInstant::now() >= deadline && failures.len() == self.nodes.len()) {
                return Err(failures.into_values().collect());
            }
        }
        Ok(())
    }

    pub(super) async fn prepare(&mut self) -> Result<(), String> {
        if !self.application.cluster.system().facts().load.as_ref().is_some_and(|load| load.has_prepare) {
            return Ok(());
        }
        let prepared = self.until_it_works(LoadCommand::Prepare, |age| age > PREPARE_LIMIT).await;
        prepared.map_err(|exits| why_it_fails("`prepare` of the load", &exits))?;
        match self.running {
            Some(_) => Err(format!(
                "`prepare` of the load has not ended within {PREPARE_LIMIT:?}. Let it create less data"
            )),
            None => Ok(()),
        }
    }

    /// Starts the load on the new cluster. Nothing else makes a connection meanwhile, so the counters of the network show whether it does.
    pub(super) async fn control(&mut self) -> Result<(), String> {
        let (before, limit) = (connections(), self.application.limit);
        let mut connected_at = None;
        let is_enough = |age: Duration| {
            connected_at =
                connected_at.filter(|at| *at <= age).or_else(|| (connections() > before).then_some(age));
            connected_at.map_or(age > limit, |at| age > at + WORKS_AFTER)
        };
        self.until_it_works(LoadCommand::Run, is_enough)
            .await
            .map_err(|exits| why_it_fails("the load", &exits))?;
        self.note(|record| {
            record.has_connected = connections() > before;
            record.first_failures.clear();
        });
        Ok(())
    }

    /// Keeps the load running until the cluster has had its time to recover. If it has, the load must then work once more.
    pub(crate) async fn run(mut self) {
        let application = self.application.clone();
        let has_recovered = tokio::select! {
            has_recovered = application.until(Phase::Settling) => has_recovered,
            never = async { loop { self.exit_of(LoadCommand::Run, |_| false).await; } } => never,
        };
        self.stop().await;
        if has_recovered {
            // A load may check its data at its end, and may fail only after a timeout. So one that has ended before must do so again.
            let (since, ends) = (application.clock.now(), self.note(|record| record.successes > 0));
            let enough = match ends {
                true => 2 * self.longest_success + application.limit,
                false => (self.longest_failure + WORKS_AFTER).clamp(ENDLESS_WORKS_AFTER, FAILING_AGE_MAX),
            };
            let trial = match self.until_it_works(LoadCommand::Run, |age| age > enough).await {
                Err(exits) => LoadTrial::Fails { since, exits },
                Ok(()) if ends && self.running.is_some() => LoadTrial::Undecided,
                Ok(()) => LoadTrial::Works,
            };
            self.note(|record| record.after_recovery = Some(trial));
            self.stop().await;
        }
    }

    async fn stop(&mut self) {
        let Some((process, _)) = &mut self.running else { return };
        process.terminate();
        let deadline = RunningInstant::now() + GRACE;
        let mut exit = None;
        while exit.is_none() && RunningInstant::now() < deadline {
            sleep(POLL_INTERVAL).await;
            exit = process.exit_code().ok().flatten().map(|code| (code, process.last_lines(LINES_KEPT)));
        }
        let took = self.reap();
        let exit = exit.map(|(code, last_lines)| self.exit(code, last_lines));
        if let Some(exit) = exit.filter(|exit| self.is_violation(exit) && exit.code != TERMINATED) {
            self.note_exit(&exit, took);
        }
    }
}

impl Drop for Load {
    fn drop(&mut self) {
        self.reap();
    }
}

fn why_it_fails(what: &str, exits: &[LoadExit]) -> String {
    let lines = |LoadExit { node, code, last_lines, .. }: &LoadExit| {
        let lines = String::from_iter(last_lines.iter().map(|line| format!("\n    {}", visible(line))));
        format!("\n  for {node}, it exits with code {code}{lines}")
    };
    format!("{what} fails on the new cluster, before any fault{}", String::from_iter(exits.iter().map(lines)))
}

/// The TCP connections that were established in the clients' network, and the UDP datagrams that have arrived there. See RFC 1213.
fn connections() -> u64 {
    let table = std::fs::read_to_string("/proc/thread-self/net/snmp").unwrap_or_default();
    let rows = Vec::from_iter(table.lines());
    let counter = |protocol: &str, name: &str| {
        let [names, values] = rows.as_chunks().0.iter().find(|[names, _]| names.starts_with(protocol))?;
        names.split(' ').zip(values.split(' ')).find(|(own, _)| *own == name)?.1.parse::<u64>().ok()
    };
    let [opened, failed, datagrams] =
        [("Tcp:", "ActiveOpens"), ("Tcp:", "AttemptFails"), ("Udp:", "InDatagrams")]
            .map(|(protocol, name)| counter(protocol, name).unwrap_or_default());
    opened.saturating_sub(failed) + datagrams
}
