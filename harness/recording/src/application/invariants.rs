//! Asks the nodes for the invariants of the store file: before the faults, during them, and after the recovery.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use checker::history::visible;
use cluster::control::{ClusterControl, ProcessState};
use cluster::running_clock::RunningInstant;
use rundir::Phase;
use rundir::application::{Breach, InvariantRecord, LastAnswers};
use stores::application::{Holds, InvariantAnswer, InvariantFacts};
use stores::system::NodeId;
use tokio::time::sleep;

use super::Application;

const TIMEOUT: Duration = Duration::from_secs(5);
/// The pause between two requests to a node is at least this long, and at least this many times as long as the last request.
const PAUSE_MIN: Duration = Duration::from_millis(100);
const PAUSES_PER_REQUEST: u32 = 4;
/// How long the other nodes of a new cluster get to answer, once one has.
const FURTHER_ANSWERS_WITHIN: Duration = Duration::from_secs(1);
const BREACHES_MAX: usize = 100;
/// The most bytes of an answer in the record. The judge needs all of it only to compare the nodes.
const ANSWER_BYTES_MAX: usize = 1 << 16;

type Answers = BTreeMap<NodeId, InvariantAnswer>;

/// Whether at least one node has answered, and all answers are as the invariant demands.
fn is_kept(invariant: &InvariantFacts, answers: &Answers) -> bool {
    let texts = BTreeSet::from_iter(answers.values().filter_map(InvariantAnswer::text));
    answers.values().any(InvariantAnswer::fits)
        && answers.values().all(|answer| !matches!(answer, InvariantAnswer::Differs(_)))
        && (invariant.holds != Holds::Equal || texts.len() == 1)
}

impl Application {
    async fn ask(&self, node: NodeId, name: &str) -> Option<InvariantAnswer> {
        self.cluster.system().ask_invariant(&self.cluster.spec(node)?, name, TIMEOUT).await
    }

    async fn ask_each(&self, nodes: &[NodeId], name: &str) -> Answers {
        let mut answers = Answers::new();
        for &node in nodes {
            answers.extend(self.ask(node, name).await.map(|answer| (node, answer)));
        }
        answers
    }

    /// `Err` says which invariant does not hold on the new cluster.
    pub(super) async fn control_invariants(&self) -> Result<(), String> {
        for invariant in self.cluster.system().facts().invariants() {
            let mut deadline = RunningInstant::now() + self.limit;
            let answers = loop {
                let answers = self.ask_each(&self.cluster.nodes(), &invariant.name).await;
                if is_kept(invariant, &answers) {
                    deadline = deadline.min(RunningInstant::now() + FURTHER_ANSWERS_WITHIN);
                }
                let is_complete = is_kept(invariant, &answers) && answers.values().all(InvariantAnswer::fits);
                if is_complete || RunningInstant::now() >= deadline {
                    break answers;
                }
                sleep(PAUSE_MIN).await;
            };
            if !is_kept(invariant, &answers) {
                return Err(why_broken_at_first(invariant, &answers));
            }
            let control = answers.iter().map(|(node, answer)| (*node, answer.fits())).collect();
            let record = InvariantRecord { control, ..InvariantRecord::default() };
            self.record.lock().invariants.insert(invariant.name.clone(), record);
        }
        Ok(())
    }

    /// Keeps asking each node for the invariants that always hold, until the final reads begin.
    pub(super) fn watch_invariants(&self) {
        let always =
            self.cluster.system().facts().invariants().filter(|invariant| invariant.holds == Holds::Always);
        for name in always.map(|invariant| &invariant.name) {
            for node in self.record.lock().invariants[name].control.keys().copied() {
                let (application, name) = (self.clone(), name.clone());
                tokio::spawn(async move {
                    tokio::select! {
                        () = application.watch(node, &name) => {}
                        _ = application.until(Phase::FinalReads) => {}
                    }
                });
            }
        }
    }

    async fn watch(&self, node: NodeId, name: &str) {
        loop {
            let (begun, asked) = (Instant::now(), self.clock.now());
            let is_asked =
                self.cluster.process(node) == ProcessState::Running && !self.cluster.is_damaged(node);
            let answer = if is_asked { self.ask(node, name).await } else { None };
            if let Some(answer) = answer.as_ref().filter(|answer| answer.text().is_some()) {
                self.note(node, name, asked, answer);
            }
            let has_answered = answer.is_some_and(|answer| answer.text().is_some());
            sleep(PAUSE_MIN.max(begun.elapsed() * PAUSES_PER_REQUEST * u32::from(has_answered))).await;
        }
    }

    fn note(&self, node: NodeId, name: &str, asked: rundir::Nanos, answer: &InvariantAnswer) {
        let mut record = self.record.lock();
        let Some(InvariantRecord { answers, breaches, .. }) = record.invariants.get_mut(name) else { return };
        *answers += 1;
        let has_room = breaches.len() < BREACHES_MAX;
        match (breaches.iter_mut().find(|breach| breach.node == node && !breach.has_ended), answer) {
            (Some(open), InvariantAnswer::Fits(_)) => open.has_ended = true,
            (None, InvariantAnswer::Differs(text)) if has_room => {
                let answer = text[..text.floor_char_boundary(ANSWER_BYTES_MAX)].to_owned();
                breaches.push(Breach { node, asked, answered: self.clock.now(), answer, has_ended: false });
            }
            _ => {}
        }
    }

    /// Asks the nodes that are due and ready, until each invariant holds at all that have to answer.
    pub(crate) async fn conclude_invariants(&self, is_due: &dyn Fn(NodeId) -> bool) {
        let facts = self.cluster.system().facts();
        let since = self.clock.now();
        let deadline =
            RunningInstant::now() + self.limit.max(Duration::from_nanos(facts.catch_up_ns.unwrap_or(0)));
        let mut nodes = Vec::new();
        for node in self.cluster.nodes().into_iter().filter(|node| is_due(*node)) {
            nodes.extend(self.cluster.observe(node, TIMEOUT).await.map(|_| node));
        }
        for invariant in facts.invariants() {
            let is_of_all = self.record.lock().invariants[&invariant.name].is_answered_by_all();
            let answers = loop {
                let answers = self.ask_each(&nodes, &invariant.name).await;
                let is_complete = !is_of_all || answers.values().all(InvariantAnswer::fits);
                if answers.is_empty()
                    || (is_kept(invariant, &answers) && is_complete)
                    || RunningInstant::now() >= deadline
                {
                    break answers;
                }
                sleep(PAUSE_MIN).await;
            };
            let last = LastAnswers { since, at: self.clock.now(), answers };
            self.record.lock().invariants.entry(invariant.name.clone()).or_default().after_recovery =
                Some(last);
        }
    }
}

fn why_broken_at_first(InvariantFacts { name, request, .. }: &InvariantFacts, answers: &Answers) -> String {
    let line = |(node, answer): (&NodeId, &InvariantAnswer)| {
        let (InvariantAnswer::Fits(text)
        | InvariantAnswer::Differs(text)
        | InvariantAnswer::Error(text)
        | InvariantAnswer::Silent(text)) = answer;
        format!("\n  {node}: {}", visible(&text[..text.floor_char_boundary(200)]))
    };
    format!(
        "the invariant `{name}` does not hold on the new cluster, before any fault. Its request is `{}`{}\n  \
         to fix it: correct it in the store file, or create its data with `prepare` under `load`",
        visible(request),
        String::from_iter(answers.iter().map(line))
    )
}
