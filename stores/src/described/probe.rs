//! Looking at a node of a described store: whether it serves, whether it leads, and why not.
//!
//! Invariant: a question never holds up the run. Commands on this host may take seconds, so they run beside it, and their last
//! answer counts until it is [`FRESH`] old.

mod command;
mod explain;
mod prepare;
mod status;

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};

use super::commands::resolve;
use super::fill::{Escaping, PlaceholderValues, fill, fill_command};
use super::members::Roster;
use super::sql::Database;
use super::store_answer::{Body, StoreAnswer};
use super::tls::Tls;
use super::wire::Wire;
use super::{Description, Probe, RequestTemplate, Transport};
use crate::drivers::http::HttpError;
use crate::ids::{CONTROL, NodeId};
use crate::obstacle::{self, Obstacle, Outlook};
use crate::system::NodeHosts;
use explain::Question;

/// How old the answer of a command may be.
const FRESH: Duration = Duration::from_secs(10);
/// How long after its answer a fresh look is expected to come again.
const RENEWAL: Duration = Duration::from_millis(500);
/// How long a question may take that only explains something.
const EXPLAIN_LIMIT: Duration = Duration::from_secs(1);

pub(super) type ProbeResult = Result<StoreAnswer, ProbeError>;

/// Why a probe got no answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum ProbeError {
    /// The probe is a command, and that or a program in it is not there.
    CannotRun(String),
    /// Nothing of the request reached the node.
    NotSent(String),
    Failed(String),
}

/// A node, as the probes of its store see it.
pub(super) struct Subject<'a> {
    pub(super) store: &'a Description,
    pub(super) node: NodeId,
    pub(super) role: &'a str,
    /// The initial members that have the same role as this node.
    pub(super) first_members: Vec<NodeId>,
    pub(super) hosts: &'a [(NodeId, IpAddr)],
    /// The address at which clients call the node.
    pub(super) address: SocketAddr,
    pub(super) names: PlaceholderValues,
}

impl Subject<'_> {
    fn question<'a>(&'a self, key: &'static str, probe: &'a Probe) -> Question<'a> {
        Question { key, probe, node: self.node, names: &self.names }
    }

    /// A command of the file, ready to be run.
    fn command(&self, words: &[String], hosts: Option<Arc<dyn NodeHosts>>) -> command::Invocation {
        let filled =
            |(name, text): &(String, String)| (name.clone(), fill(text, &self.names, Escaping::Plain));
        let environment = self.store.client.environment.iter().map(filled).collect();
        let host = hosts.map(|hosts| (hosts, self.address.ip()));
        command::Invocation {
            words: resolve(&self.store.folder, fill_command(self.store, words, &self.names)),
            environment,
            host,
        }
    }

    /// Where a request goes. A command goes nowhere.
    fn target(&self, request: &RequestTemplate) -> Option<SocketAddr> {
        match (&request.how, request.port) {
            (Transport::Run(_), _) => None,
            (_, 0) => Some(self.address),
            (_, port) => Some(SocketAddr::new(self.address.ip(), port)),
        }
    }
}

/// Probes the nodes, and remembers their latest answers.
pub(super) struct Watcher {
    wire: Wire,
    commands: Mutex<BTreeMap<CommandKey, Arc<Mutex<LastAnswer>>>>,
    /// What came of the last question whether a node leads, with the placeholders of the node.
    leads: Mutex<BTreeMap<NodeId, (ProbeResult, PlaceholderValues)>>,
    /// Why the last try to prepare the cluster failed.
    unprepared: Mutex<Option<Obstacle>>,
    roster: Mutex<Roster>,
    hosts: Mutex<Option<Arc<dyn NodeHosts>>>,
    /// Whether each view has the answers to the conditions and invariants.
    pub(super) asks_conditions: AtomicBool,
}

/// A command, and the node that it is about.
type CommandKey = (NodeId, Vec<String>);

/// The latest answer of a command.
#[derive(Default)]
struct LastAnswer {
    answer: Option<(Instant, ProbeResult)>,
    running: bool,
    /// Until this time, `fresh_look` keeps the answer up to date, so `look` need not start the command.
    renewed_until: Option<Instant>,
}

impl Watcher {
    pub(super) fn new(tls: Arc<Tls>, database: Option<&Arc<Database>>) -> Self {
        let wire = Wire::for_observer(CONTROL.into(), tls).with_database(database);
        let roster = Mutex::default();
        Self {
            wire,
            commands: Mutex::default(),
            leads: Mutex::default(),
            unprepared: Mutex::default(),
            roster,
            hosts: Mutex::default(),
            asks_conditions: AtomicBool::new(false),
        }
    }

    pub(super) fn use_hosts(&self, hosts: Arc<dyn NodeHosts>) {
        *self.hosts.lock() = Some(hosts);
    }

    pub(super) fn hosts(&self) -> Option<Arc<dyn NodeHosts>> {
        self.hosts.lock().clone()
    }

    pub(super) fn roster(&self) -> MutexGuard<'_, Roster> {
        self.roster.lock()
    }

    /// Why a node does not serve. `listens` are its sockets.
    pub(super) async fn why_unready(&self, subject: Subject<'_>, listens: &[SocketAddr]) -> Option<Obstacle> {
        let Some(probe) = &subject.store.ready else {
            return obstacle::of_sockets(subject.node, subject.address, listens);
        };
        let target = subject.target(&probe.request);
        if let Some(unbound) = target.and_then(|target| obstacle::of_sockets(subject.node, target, listens)) {
            return Some(self.ready_elsewhere(&subject, probe, listens, &unbound).await.unwrap_or(unbound));
        }
        let heard = self.ask(&subject, &probe.request, Instant::now() + EXPLAIN_LIMIT).await?;
        if heard.as_ref().is_ok_and(|answer| says_yes(probe, answer, &subject.names)) {
            return None;
        }
        let mut obstacle = subject.question("ready", probe).obstacle(&heard);
        // A server that answers another path at this port has its routes.
        let beside = subject.store.leader.as_ref().filter(|other| subject.target(&other.request) == target);
        if let Some(other) = beside
            && heard.is_ok_and(|answer| answer.code == "404")
        {
            let heard = self.ask(&subject, &other.request, Instant::now() + EXPLAIN_LIMIT).await;
            if obstacle.outlook == Outlook::Doubtful
                && heard.is_some_and(|heard| heard.is_ok_and(|answer| answer.good))
            {
                obstacle.outlook = Outlook::Lasting;
            }
        }
        Some(obstacle)
    }

    /// Whether the node answers `ready` with an error that waiting does not end, such as the status 501.
    pub(super) async fn rejects_ready(&self, subject: Subject<'_>) -> bool {
        let Some(probe) = &subject.store.ready else { return false };
        let heard = self.ask(&subject, &probe.request, Instant::now() + EXPLAIN_LIMIT).await;
        let answer = heard.and_then(Result::ok).filter(|answer| !answer.good);
        answer.is_some_and(|answer| {
            subject.question("ready", probe).obstacle(&Ok(answer)).outlook == Outlook::Lasting
        })
    }

    /// The obstacle, if the node says that it is ready at a port other than the configured port. A store with
    /// `startup` is known to open its ports late, and is not asked.
    async fn ready_elsewhere(
        &self,
        subject: &Subject<'_>,
        probe: &Probe,
        listens: &[SocketAddr],
        unbound: &Obstacle,
    ) -> Option<Obstacle> {
        if unbound.outlook != Outlook::Doubtful || subject.store.startup_ns > 0 {
            return None;
        }
        let deadline = Instant::now() + EXPLAIN_LIMIT;
        for port in listens.iter().map(SocketAddr::port) {
            let mut request = probe.request.clone();
            request.port = port;
            let turn = deadline.min(Instant::now() + EXPLAIN_LIMIT / 3);
            let heard = self.ask(subject, &request, turn).await?;
            if heard.is_ok_and(|answer| says_yes(probe, &answer, &subject.names)) {
                let hint = format!("the node answers `ready` at {port}: write `port: {port}`");
                return Some(Obstacle::new(&unbound.cause, (Outlook::Lasting, hint)));
            }
        }
        None
    }

    /// Why the last answers to `leader` do not name one node: none fits, or all do.
    pub(super) fn why_no_leader(&self, probe: &Probe) -> Option<Obstacle> {
        let explain = |(node, (heard, names)): (&NodeId, &(ProbeResult, PlaceholderValues))| {
            let question = Question { key: "leader", probe, node: *node, names };
            if !heard.as_ref().is_ok_and(|answer| says_yes(probe, answer, names)) {
                return question.obstacle(heard);
            }
            let hint = "give `has:` of `leader` a text that only the answer of the leader has. `value: /pointer` looks at \
                        one part of an answer";
            Obstacle::new(question.outcome(heard), (Outlook::MayPass, hint))
        };
        let mut all: Vec<Obstacle> = self.leads.lock().iter().map(explain).collect();
        // The answer that nearly fits is that of the leader.
        all.sort_by_key(|diagnosis| std::cmp::Reverse(diagnosis.outlook));
        let causes: Vec<&str> = all.iter().map(|diagnosis| diagnosis.cause.as_str()).collect();
        all.first().map(|first| Obstacle::new(causes.join("\n"), (first.outlook, &first.cure)))
    }

    /// Sends a probe. A command gives its latest answer without waiting, or `None` if it has no recent
    /// answer.
    async fn ask(
        &self,
        subject: &Subject<'_>,
        request: &RequestTemplate,
        deadline: Instant,
    ) -> Option<ProbeResult> {
        match &request.how {
            Transport::Run(words) => self.last_said(subject.node, subject.command(words, self.hosts())),
            _ => Some(self.send(subject, request, deadline).await),
        }
    }

    /// Waits for the answer, also for that of a command.
    pub(super) async fn ask_now(
        &self,
        subject: &Subject<'_>,
        request: &RequestTemplate,
        deadline: Instant,
    ) -> ProbeResult {
        let Transport::Run(words) = &request.how else { return self.send(subject, request, deadline).await };
        let invocation = subject.command(words, self.hosts());
        let limit = deadline.saturating_duration_since(Instant::now());
        let ran = tokio::task::spawn_blocking(move || command::run(&invocation, limit)).await;
        ran.unwrap_or_else(|error| Err(ProbeError::Failed(error.to_string())))
    }

    /// Like [`Self::ask_now`], but an answer whose text may be cut off or encoded is none.
    pub(super) async fn whole_answer(
        &self,
        subject: &Subject<'_>,
        request: &RequestTemplate,
        deadline: Instant,
    ) -> ProbeResult {
        let answer = self.ask_now(subject, request, deadline).await?;
        match &answer.body {
            Body::Whole => Ok(answer),
            Body::UntilClose if self.wire.still_serves(subject.address, request, deadline).await => {
                Ok(answer)
            }
            Body::UntilClose => Err(ProbeError::Failed("the answer may be cut off".to_owned())),
            Body::Encoded(coding) => Err(ProbeError::Failed(format!("the answer is in the coding {coding}"))),
        }
    }

    async fn send(&self, subject: &Subject<'_>, request: &RequestTemplate, deadline: Instant) -> ProbeResult {
        self.wire.ask(subject.address, request, &subject.names, deadline).await.map_err(|error| match error {
            HttpError::NotSent(why) => ProbeError::NotSent(why),
            HttpError::Unclear(why) => ProbeError::Failed(why),
        })
    }

    /// Runs a command and waits for its answer, which then is the latest one for other looks too.
    async fn next_answer(&self, node: NodeId, invocation: command::Invocation) -> Option<ProbeResult> {
        let slot = Arc::clone(self.commands.lock().entry((node, invocation.words.clone())).or_default());
        slot.lock().renewed_until = Some(Instant::now() + command::LIMIT);
        let (sender, receiver) = tokio::sync::oneshot::channel();
        // The end of a run would wait for a blocking task of the runtime, but not for a thread.
        let asking = std::thread::Builder::new().name("probe".to_owned()).spawn(move || {
            let answer = command::run(&invocation, command::LIMIT);
            let mut last = slot.lock();
            last.answer = Some((Instant::now(), answer.clone()));
            last.renewed_until = Some(Instant::now() + RENEWAL);
            drop(sender.send(answer));
        });
        asking.ok()?;
        receiver.await.ok()
    }

    /// The latest answer of a command. Starts the command again if it is not running.
    fn last_said(&self, node: NodeId, invocation: command::Invocation) -> Option<ProbeResult> {
        let slot = Arc::clone(self.commands.lock().entry((node, invocation.words.clone())).or_default());
        let mut seen = slot.lock();
        if !seen.running && seen.renewed_until < Some(Instant::now()) {
            let shared = Arc::clone(&slot);
            let asking = std::thread::Builder::new().name("probe".to_owned());
            let asked = asking.spawn(move || {
                let answer = command::run(&invocation, command::LIMIT);
                let mut last = shared.lock();
                last.running = false;
                // Otherwise a fresh look has asked later.
                if last.answer.is_none() || last.renewed_until < Some(Instant::now()) {
                    last.answer = Some((Instant::now(), answer));
                }
            });
            seen.running = asked.is_ok();
        }
        seen.answer.as_ref().filter(|(at, _)| at.elapsed() < FRESH).map(|(_, heard)| heard.clone())
    }
}

/// The part of an answer that a probe looks at; `None` if the answer has no such part.
pub(super) fn looked_at(probe: &Probe, answer: &StoreAnswer, names: &PlaceholderValues) -> Option<String> {
    if probe.value.is_empty() {
        return Some(answer.text.clone());
    }
    let part = answer.part(&fill(&probe.value, names, Escaping::Pointer))?;
    Some(part.as_str().map_or_else(|| part.to_string(), str::to_owned))
}

pub(super) fn says_yes(probe: &Probe, answer: &StoreAnswer, names: &PlaceholderValues) -> bool {
    let has = |part: &str, text: &String| {
        let filled = fill(text, names, Escaping::Plain);
        // `n1` is not in `n12`, and `10.77.0.1` is not in `10.77.0.12`.
        let ends_with_a_node = ["{name}", "{address}", "{target}", "{target-name}", "{target-address}"]
            .iter()
            .any(|name| text.ends_with(name));
        let mut ends = part.match_indices(&filled).map(|(at, _)| &part[at + filled.len()..]);
        ends.any(|rest| !(ends_with_a_node && rest.starts_with(|c: char| c.is_ascii_digit())))
    };
    let fits =
        |part: String| has(&part, &probe.has) && !probe.lacks.as_ref().is_some_and(|lacks| has(&part, lacks));
    answer.good && looked_at(probe, answer, names).is_some_and(fits)
}

/// The value at a place of an answer: at a pointer into its JSON, or the word after a text. Without a place it is the first word.
fn word(place: &str, answer: &StoreAnswer) -> Option<String> {
    if place.starts_with('/') {
        return answer.part(place).filter(|part| !part.is_null()).map(|part| super::answers::text_of(&part));
    }
    let (_, rest) = answer.text.split_once(place)?;
    rest.trim_start()
        .split(|c: char| c.is_whitespace() || ",;".contains(c))
        .next()
        .filter(|word| !word.is_empty())
        .map(str::to_owned)
}

/// The term of `leader`, which may be hexadecimal.
fn term(place: &str, answer: &StoreAnswer) -> Option<u64> {
    if place.is_empty() {
        return None;
    }
    crate::logs::number(&word(place, answer)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_leader_is_known_by_its_host_name_and_not_by_a_longer_one() {
        let probe = Probe { value: "/leader".into(), has: "{name}".into(), ..Probe::default() };
        let leads = |leader: &str| {
            let answer = StoreAnswer {
                good: true,
                text: format!(r#"{{"leader":"{leader}"}}"#),
                ..StoreAnswer::default()
            };
            says_yes(&probe, &answer, &[("name".to_owned(), "n1".to_owned())].into())
        };
        assert_eq!(["n1", "http://n1:80", "n12:80", "n2"].map(leads), [true, true, false, false]);
    }

    #[test]
    fn a_term_is_read_from_json_and_from_text() {
        let answer = |text: &str| StoreAnswer { good: true, text: text.to_owned(), ..StoreAnswer::default() };
        assert_eq!(term("/raft/term", &answer(r#"{"raft":{"term":7}}"#)), Some(7));
        assert_eq!(term("/term", &answer(r#"{"term":"7"}"#)), Some(7));
        assert_eq!(
            term("Zxid:", &answer("Received: 3\nZxid: 0x100000005\nMode: leader\n")),
            Some(0x1_0000_0005)
        );
        assert_eq!(term("epoch=", &answer("epoch=12,mode=x")), Some(12));
        assert_eq!(term("epoch=", &answer("mode=x")), None);
    }

    #[test]
    fn no_status_panics() {
        let samples = [
            r#"{"raft": {"term": "7", "leader": "http://n1:80"}}"#,
            "Zxid: 0x100000005\nMode: leader n1, n12\n",
        ];
        testkit::mutated::check(&samples, 4000, |bytes| {
            let answer = StoreAnswer {
                good: true,
                text: String::from_utf8_lossy(bytes).into(),
                ..StoreAnswer::default()
            };
            for (value, place) in [("/raft/leader", "/raft/term"), ("", "Zxid:")] {
                let probe = Probe { value: value.into(), has: "{name}".into(), ..Probe::default() };
                says_yes(&probe, &answer, &[("name".to_owned(), "n1".to_owned())].into());
                term(place, &answer);
            }
            super::super::calls::mutated_tests::read_as_any_call(&answer);
        });
    }
}
