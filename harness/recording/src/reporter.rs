//! Turns the logs and the views of a running cluster into reports.
//!
//! Invariant: a view has a life only if that was the same before the question and after the answer.

use std::collections::BTreeMap;
use std::sync::Arc;

use cluster::cluster::{Cluster, Life, PrintedLine};
use cluster::control::ClusterControl;
use events::Nanos;
use events::reported::{LogLine, Report, Reported, Status};
use stores::logs::{Finding, LogReader, LogRules, without_colours};
use stores::system::{NodeId, View};

/// How many bytes of a line are kept.
const TEXT_BYTES_MAX: usize = 400;
/// A `never` line is the identity of its finding, so it is kept whole.
const NEVER_BYTES_MAX: usize = 64 << 10;
/// How many lines of trouble are kept of each node, so that a flood of notes never crowds out a line of `never`.
const TROUBLE_MAX: u32 = 200;

pub struct Reporter {
    cluster: Arc<Cluster>,
    readers: BTreeMap<NodeId, Arc<LogReader>>,
    trouble: BTreeMap<(NodeId, bool), u32>,
    /// The last status of each node, and whether it was reported twice.
    last: BTreeMap<NodeId, (Report, bool)>,
}

impl Reporter {
    /// Follows the logs of all hosts, from their beginning.
    pub fn new(cluster: Arc<Cluster>) -> Result<Self, String> {
        let (facts, nothing) = (cluster.system().facts(), LogRules::default());
        let (mut of_roles, mut readers) = (BTreeMap::new(), BTreeMap::new());
        for host in cluster.nodes().into_iter().chain(cluster.spares()) {
            let (role, rules) = facts.role_of(host).map_or(("", &nothing), |role| (&role.name, &role.logs));
            if !of_roles.contains_key(role) {
                of_roles.insert(
                    role,
                    Arc::new(LogReader::new(rules).map_err(|why| format!("a pattern of `logs`: {why}"))?),
                );
            }
            readers.extend(of_roles.get(role).map(|reader| (host, Arc::clone(reader))));
            cluster.follow_logs(host, &rules.files);
        }
        Ok(Self { cluster, readers, trouble: BTreeMap::new(), last: BTreeMap::new() })
    }

    /// What a line tells.
    pub fn of_line(&mut self, line: &PrintedLine, now: Nanos) -> Vec<Report> {
        let mut findings =
            self.readers.get(&line.node).map(|reader| reader.read(&line.text)).unwrap_or_default();
        if line.is_uncertain {
            findings.retain(|finding| !matches!(finding, Finding::Event(_)));
        }
        findings.retain(|finding| {
            let count =
                self.trouble.entry((line.node, *finding == Finding::Never && !line.is_excused)).or_default();
            let is_event = matches!(finding, Finding::Event(_));
            *count = count.saturating_add(u32::from(!is_event));
            is_event || *count <= TROUBLE_MAX
        });
        let report = |finding| {
            let text = without_colours(line.text.trim_ascii());
            let most = if finding == Finding::Never { NEVER_BYTES_MAX } else { TEXT_BYTES_MAX };
            let text = String::from_utf8_lossy(&text[..text.len().min(most)]).into_owned();
            let what =
                Reported::Line(LogLine { finding, file: line.file, is_excused: line.is_excused, text });
            Report { t: now, node: line.node, life: line.life, what }
        };
        findings.into_iter().map(report).collect()
    }

    /// What a view tells, unless that is known. `life` is that of the node when it was asked.
    pub fn of_view(&mut self, node: NodeId, view: &View, life: Option<Life>, now: Nanos) -> Option<Report> {
        let status = Status {
            role: view.role,
            term: view.term,
            commit: view.commit_index,
            shard: self.cluster.system().shard(node),
        };
        let life = life.filter(|life| Some(*life) == self.cluster.life(node));
        let report = Report {
            t: now,
            node,
            life,
            what: Reported::Status(Some(status).filter(|status| *status != Status::default())?),
        };
        let same =
            self.last.get(&node).filter(|(last, _)| (last.life, &last.what) == (report.life, &report.what));
        let (is_known, is_confirmed) = same.map_or((false, false), |(_, is_confirmed)| (true, *is_confirmed));
        self.last.insert(node, (report.clone(), is_known));
        (!is_confirmed).then_some(report)
    }
}
