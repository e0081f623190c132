//! Turns the logs and the views of a running cluster into reports.
//!
//! Invariant: a view has a life only if that was the same before the question and after the answer. An ordinary view may hold an old
//! answer of a command. So a node whose status needs commands gets questions of its own, one after the other, which wait for them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use cluster::cluster::{Cluster, Life, PrintedLine};
use cluster::control::ClusterControl;
use events::Nanos;
use events::reported::{LogLine, Report, Reported, Status};
use stores::facts::Crashes;
use stores::logs::{LineMatch, LogReader, LogRules, without_colours};
use stores::roles::RoleFacts;
use stores::system::{NodeId, StoreFacts, View};
use tokio::sync::oneshot::{self, error::TryRecvError};

/// How many bytes of a line are kept.
const TEXT_BYTES_MAX: usize = 400;
/// A `never` line is the identity of its finding, so it is kept whole.
const NEVER_BYTES_MAX: usize = 64 << 10;
/// How many lines of trouble are kept of each node, so that a flood of notes never crowds out a line of `never`.
const TROUBLE_MAX: u32 = 200;
/// How long each request of a fresh view may take, unless it is a command.
const FRESH_VIEW_TIMEOUT: Duration = Duration::from_secs(2);

/// A view that has waited for its commands.
struct FreshView {
    view: View,
    /// `None` unless the node had one life from the first question to the last answer.
    life: Option<Life>,
}

pub struct Reporter {
    cluster: Arc<Cluster>,
    facts: StoreFacts,
    /// The fresh view that each node was last asked for.
    awaited: BTreeMap<NodeId, oneshot::Receiver<FreshView>>,
    readers: BTreeMap<NodeId, Arc<LogReader>>,
    /// The number of lines of trouble at each node. The `never` lines without an excuse count under `true`.
    trouble: BTreeMap<(NodeId, bool), u32>,
    /// The last status of each node, and whether it was reported twice.
    last: BTreeMap<NodeId, (Report, bool)>,
}

impl Reporter {
    /// Follows the logs of all hosts, from their beginning.
    pub fn new(cluster: Arc<Cluster>) -> Result<Self, String> {
        let facts = cluster.system().facts().clone();
        let nothing = LogRules::default();
        let mut of_roles = BTreeMap::new();
        let mut readers = BTreeMap::new();
        for host in cluster.nodes().into_iter().chain(cluster.spares()) {
            let (role, rules) = facts.role_of(host).map_or(("", &nothing), |role| (&role.name, &role.logs));
            if !of_roles.contains_key(role) {
                let reader = LogReader::new(rules).map_err(|why| format!("a pattern of `logs`: {why}"))?;
                let reader = if facts.crashes == Crashes::Note { reader } else { reader.with_sanitizers() };
                of_roles.insert(role, Arc::new(reader));
            }
            readers.insert(host, Arc::clone(&of_roles[role]));
            cluster.follow_logs(host, &rules.files);
        }
        Ok(Self {
            cluster,
            facts,
            awaited: BTreeMap::new(),
            readers,
            trouble: BTreeMap::new(),
            last: BTreeMap::new(),
        })
    }

    /// The report in a log line.
    pub fn of_line(&mut self, line: &PrintedLine, now: Nanos) -> Vec<Report> {
        let mut findings =
            self.readers.get(&line.node).map(|reader| reader.read(&line.text)).unwrap_or_default();
        if line.is_uncertain {
            findings.retain(|finding| !matches!(finding, LineMatch::Event(_)));
        }
        findings.retain(|finding| {
            if matches!(finding, LineMatch::Event(_)) {
                return true;
            }
            let is_forbidden = finding.is_forbidden() && !line.is_excused;
            let count = self.trouble.entry((line.node, is_forbidden)).or_default();
            *count = count.saturating_add(1);
            *count <= TROUBLE_MAX
        });
        let report = |finding| {
            let text = without_colours(line.text.trim_ascii());
            let never_start = self.readers.get(&line.node).and_then(|reader| reader.find_never(&text));
            let (text, most) = match never_start {
                _ if finding != LineMatch::Never => (&text[..], TEXT_BYTES_MAX),
                // The beginning of such a long line would not show what was matched.
                Some(start) if start >= NEVER_BYTES_MAX => (&text[start..], TEXT_BYTES_MAX),
                _ => (&text[..], NEVER_BYTES_MAX),
            };
            let text = stores::secrets::of_process().mask(text);
            let text = String::from_utf8_lossy(&text[..text.len().min(most)]).into_owned();
            let what =
                Reported::Line(LogLine { finding, file: line.file, is_excused: line.is_excused, text });
            Report { t: now, node: line.node, life: line.life, what }
        };
        findings.into_iter().map(report).collect()
    }

    /// The report in a view, unless it is already known. `life` is that of the node when it was asked.
    pub fn of_view(&mut self, node: NodeId, view: &View, life: Option<Life>, now: Nanos) -> Option<Report> {
        if self.facts.role_of(node).is_some_and(RoleFacts::needs_fresh_views) {
            let FreshView { view, life } = self.next_fresh_view(node)?;
            let status = Status { is_fresh: true, ..self.status(node, &view)? };
            return self.unless_known(Report { t: now, node, life, what: Reported::Status(status) });
        }
        let life = life.filter(|life| Some(*life) == self.cluster.life(node));
        let status = self.status(node, view)?;
        self.unless_known(Report { t: now, node, life, what: Reported::Status(status) })
    }

    /// The fresh view of a node, if it has come. The next one is asked for then.
    fn next_fresh_view(&mut self, node: NodeId) -> Option<FreshView> {
        let came = match self.awaited.get_mut(&node).map(oneshot::Receiver::try_recv) {
            Some(Err(TryRecvError::Empty)) => return None,
            Some(Ok(view)) => Some(view),
            Some(Err(TryRecvError::Closed)) | None => None,
        };
        let (sender, receiver) = oneshot::channel();
        self.awaited.insert(node, receiver);
        let cluster = Arc::clone(&self.cluster);
        tokio::spawn(async move {
            let Some(spec) = cluster.spec(node) else { return };
            let before = cluster.life(node);
            let Some(view) = cluster.system().observe_fresh(&spec, FRESH_VIEW_TIMEOUT).await else { return };
            let life = if cluster.life(node) == before { before } else { None };
            // Nobody listens once the run is over.
            let _ = sender.send(FreshView { view, life });
        });
        came
    }

    /// `None` if the view is empty.
    fn status(&self, node: NodeId, view: &View) -> Option<Status> {
        let shard = self.cluster.system().shard(node);
        let status =
            Status { role: view.role, term: view.term, commit: view.commit_index, shard, is_fresh: false };
        (status != Status::default()).then_some(status)
    }

    /// The report of a status, unless the last two said the same.
    fn unless_known(&mut self, report: Report) -> Option<Report> {
        let node = report.node;
        let (is_same, was_reported_twice) = match self.last.get(&node) {
            Some((last, twice)) if last.life == report.life && last.what == report.what => (true, *twice),
            _ => (false, false),
        };
        self.last.insert(node, (report.clone(), is_same));
        if was_reported_twice { None } else { Some(report) }
    }
}
