//! One look at a node: `ready`, `leader`, `status` and `membership` become its view.
//!
//! Invariant: a request that several of these share is made once. A field whose answer does not come is absent.

use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use super::{ProbeResult, Subject, Watcher, says_yes, term, word};
use crate::described::fill::{Escaping, fill};
use crate::described::members::membership;
use crate::described::store_answer::StoreAnswer;
use crate::described::stream::connect;
use crate::described::{KnownAction, RequestTemplate, StatusField, Transport};
use crate::ids::{CONTROL, NodeId};
use crate::order::OrderKind;
use crate::view::{Membership, Role, View};

/// How a look gets its answers.
#[derive(Clone, Copy)]
enum Waiting {
    /// All requests end by this time. A command gives its last answer.
    Until(Instant),
    /// Each request gets this long. A command is awaited.
    ForEach(Duration),
}

impl Waiting {
    /// The deadline of a request that is sent now.
    fn deadline(self) -> Instant {
        match self {
            Self::Until(deadline) => deadline,
            Self::ForEach(timeout) => Instant::now() + timeout,
        }
    }
}

/// The answers of one look. `None`: a command has not answered lately.
type Heard<'d> = Vec<(&'d RequestTemplate, Option<ProbeResult>)>;

impl Watcher {
    /// The state that a node reports; `None` if the node does not serve.
    pub(in crate::described) async fn look(&self, subject: Subject<'_>, timeout: Duration) -> Option<View> {
        self.view(subject, Waiting::Until(Instant::now() + timeout)).await
    }

    /// Like [`Self::look`], but it waits for new answers of commands, one after the other.
    pub(in crate::described) async fn fresh_look(
        &self,
        subject: Subject<'_>,
        timeout: Duration,
    ) -> Option<View> {
        self.view(subject, Waiting::ForEach(timeout)).await
    }

    /// Drops what commands have answered about a node. One that still runs leaves its answer where nobody looks any more.
    pub(in crate::described) fn forget(&self, node: NodeId) {
        self.commands.lock().retain(|(about, _), _| *about != node);
    }

    async fn view(&self, mut subject: Subject<'_>, waiting: Waiting) -> Option<View> {
        let store = subject.store;
        let mut heard = Heard::new();
        match &store.ready {
            Some(probe) => {
                let answer = self.once(&subject, &probe.request, &mut heard, waiting).await?.ok()?;
                says_yes(probe, &answer, &subject.names).then_some(())?;
            }
            // Nobody calls such a node, and its file names no port.
            None if subject.address.port() == 0 => {}
            None => drop(connect(subject.address, Some(CONTROL.into()), waiting.deadline()).await.ok()?),
        }
        let mut view = View::default();
        for question in &store.status {
            let answer =
                self.once(&subject, &question.request, &mut heard, waiting).await.and_then(Result::ok);
            answer
                .filter(|answer| answer.good)
                .inspect(|answer| self.take_fields(&question.fields, answer, &mut subject, &mut view));
        }
        for invariant in store.invariants.iter().filter(|_| self.asks_conditions.load(Ordering::Relaxed)) {
            if let Some(answer) = self.once(&subject, &invariant.probe.request, &mut heard, waiting).await {
                let fits = answer.is_ok_and(|answer| invariant.judge(&answer, &subject.names).fits());
                view.conditions.insert(invariant.name.clone(), fits);
            }
        }
        // A node that serves and does not say who leads does not lead, as far as anybody knows.
        if let Some(probe) = &store.leader
            && let Some(answer) = self.once(&subject, &probe.request, &mut heard, waiting).await
        {
            if let Ok(answer) = &answer {
                let leads = says_yes(probe, answer, &subject.names);
                (view.role, view.leader) = if leads {
                    (Some(Role::Leader), Some(subject.node))
                } else {
                    (Some(Role::Follower), None)
                };
                // Only the term of `status` is judged, so the other one must not stand in for it.
                if !store
                    .status
                    .iter()
                    .flat_map(|question| &question.fields)
                    .any(|(field, _)| *field == StatusField::Term)
                {
                    view.term = term(&fill(&probe.term, &subject.names, Escaping::Plain), answer);
                }
            }
            self.leads.lock().insert(subject.node, (answer, subject.names.clone()));
        }
        if store
            .actions
            .iter()
            .filter_map(|action| KnownAction::named(&action.name))
            .any(|known| known.order() == OrderKind::Members)
        {
            let changed = self.roster().changed.get(subject.role).cloned();
            view.config = match changed {
                None => Some(membership(subject.first_members.clone(), Vec::new())),
                Some(believed) if store.membership.is_none() => Some(believed),
                Some(_) if view.role == Some(Role::Leader) => {
                    self.members(&subject, waiting.deadline()).await
                }
                Some(_) => None,
            };
        }
        Some(view)
    }

    /// Asks a node for the members.
    pub(in crate::described) async fn members(
        &self,
        subject: &Subject<'_>,
        deadline: Instant,
    ) -> Option<Membership> {
        let question = subject.store.membership.as_ref()?;
        let answer = self.ask_now(subject, &question.request, deadline).await.ok()?;
        let mut roster = self.roster();
        let members = roster.read(question, &answer, subject.hosts)?;
        roster.changed.entry(subject.role.to_owned()).and_modify(|known| known.clone_from(&members));
        Some(members)
    }

    /// Asks a node for the members, unless it names one that raftcheck does not know.
    pub(in crate::described) async fn all_members(
        &self,
        subject: &Subject<'_>,
        deadline: Instant,
    ) -> Option<Membership> {
        let question = subject.store.membership.as_ref()?;
        let answer = self.ask_now(subject, &question.request, deadline).await.ok()?;
        let mut roster = self.roster();
        let members = roster.read(question, &answer, subject.hosts)?;
        roster.knows_each_entry(question, &answer, subject.hosts).then_some(members)
    }

    async fn once<'d>(
        &self,
        subject: &Subject<'_>,
        request: &'d RequestTemplate,
        heard: &mut Heard<'d>,
        waiting: Waiting,
    ) -> Option<ProbeResult> {
        if let Some((_, answer)) = heard.iter().find(|(asked, _)| *asked == request) {
            return answer.clone();
        }
        let answer = match (&request.how, waiting) {
            (Transport::Run(words), Waiting::ForEach(_)) => {
                self.next_answer(subject.node, subject.command(words, self.hosts())).await
            }
            _ => self.ask(subject, request, waiting.deadline()).await,
        };
        heard.push((request, answer.clone()));
        answer
    }

    fn take_fields(
        &self,
        fields: &[(StatusField, String)],
        answer: &StoreAnswer,
        subject: &mut Subject<'_>,
        view: &mut View,
    ) {
        for (field, place) in fields {
            let Some(word) = word(&fill(place, &subject.names, Escaping::Plain), answer) else { continue };
            // Text that ends with its connection may be cut off in the middle of its last number.
            if answer.body != crate::described::store_answer::Body::Whole && answer.text.ends_with(&word) {
                continue;
            }
            let number = crate::logs::number(&word);
            match field {
                StatusField::Id => {
                    subject.names.insert("id".to_owned(), word.clone());
                    self.roster().ids.insert(subject.node, word);
                }
                StatusField::Group => drop(self.roster().shards.insert(subject.node, word)),
                StatusField::Term => view.term = number,
                StatusField::Commit => view.commit_index = number,
                StatusField::Applied => view.last_applied = number,
                StatusField::LastIndex => view.last_log_index = number,
                StatusField::Snapshot => view.snapshot_index = number,
            }
        }
    }
}
