//! Carries out the actions of a description, over the control link.
//!
//! Invariant: "did nothing" is said only if no request has changed anything: none was sent, or the store refused it. An action with
//! `done` has succeeded only once that question is answered with a yes.

use std::time::{Duration, Instant};

use serde_json::Value as Json;

use super::calls::{fill_own, is_as_wanted, meaning, said, take};
use super::fill::{Escaping, PlaceholderValues, fill, placeholders};
use super::members::{apply, membership};
use super::node::Described;
use super::outcome::Meaning;
use super::probe::{ProbeError, says_yes};
use super::program::NoAnswer;
use super::sql;
use super::store_answer::StoreAnswer;
use super::{Action, CallStep, KnownAction, RequestTemplate, Stop, Transport};
use crate::action::{ActionCall, Asked, BACKUP};
use crate::error::ControlError;
use crate::ids::NodeId;
use crate::order::{MemberChange, MemberRole, Order};
use crate::repair::NodeRepairCause;
use crate::system::{NodeSpec, System};
use crate::view::Role;

/// The interval at which an action is polled for completion.
const DONE_INTERVAL: Duration = Duration::from_millis(50);
/// How long a node may take to report its status.
const VIEW_TIMEOUT: Duration = Duration::from_secs(1);

/// How many bytes of a success are shown.
const SHOWN_MAX: usize = 48;

/// One action under way.
struct Doing<'d> {
    store: &'d Described,
    at: NodeSpec,
    values: PlaceholderValues,
    deadline: Instant,
}

/// Derives the spec of `node` from `known`, the spec of another node of the same cluster.
fn spec_of(node: NodeId, known: &NodeSpec) -> Result<NodeSpec, ControlError> {
    let host = known.hosts.iter().find(|(host, _)| *host == node);
    let (_, address) = host.ok_or_else(|| ControlError::WrongState(format!("there is no host {node}")))?;
    let nodes = known.data_dir.ancestors().nth(2).unwrap_or(&known.data_dir);
    Ok(NodeSpec {
        id: node,
        address: *address,
        data_dir: nodes.join(node.to_string()).join("data"),
        ..known.clone()
    })
}

impl Described {
    fn known(&self, node: NodeId, known: KnownAction) -> Option<&Action> {
        self.description
            .of(node)
            .actions
            .iter()
            .find(|action| KnownAction::named(&action.name) == Some(known))
    }

    /// Carries an order out by the action of its name. `node` is the leader, or the node that a snapshot or a campaign is about.
    pub(super) async fn obey(&self, node: &NodeSpec, order: &Order) -> Result<String, ControlError> {
        let unknown = || {
            ControlError::Unsupported(format!("the store file of {} has no action to {order}", self.name()))
        };
        let (known, target) = match order {
            Order::Transfer { to: Some(to) } => (KnownAction::Transfer, *to),
            Order::Transfer { to: None } => {
                (KnownAction::Transfer, self.one_that_is(Role::Follower, node).await?)
            }
            Order::Snapshot => (KnownAction::Snapshot, node.id),
            Order::Campaign => (KnownAction::Campaign, node.id),
            Order::Members(MemberChange::Add { node, part: MemberRole::Voter }) => (KnownAction::Add, *node),
            Order::Members(MemberChange::Add { node, part: MemberRole::Learner }) => {
                (KnownAction::AddLearner, *node)
            }
            Order::Members(MemberChange::Promote { node }) => (KnownAction::Promote, *node),
            Order::Members(MemberChange::Remove { node }) => (KnownAction::Remove, *node),
            _ => return Err(unknown()),
        };
        let action = self.known(node.id, known).ok_or_else(unknown)?;
        let asked = match (action.at, known.usually_at()) {
            (Asked::Target, _) => target,
            (_, Asked::Target) => self.one_that_is(Role::Leader, node).await?,
            _ => node.id,
        };
        if known == KnownAction::Campaign && action.at == Asked::Leader && asked == target {
            return Err(ControlError::WrongState("it leads already".to_owned()));
        }
        let change = if let Order::Members(change) = order { Some(change) } else { None };
        change.inspect(|change| self.note_change(node, change, false));
        let done = self.perform(action, asked, target, node, false).await;
        let may_have = !done.as_ref().is_err_and(ControlError::did_nothing);
        if may_have && let Some(change) = &change {
            self.note_change(node, change, true);
        }
        done
    }

    /// Carries out an action of any name at this node, or takes it back.
    pub(super) async fn act_at(&self, node: &NodeSpec, call: &ActionCall) -> Result<String, ControlError> {
        let action = self.description.of(node.id).actions.iter().find(|action| action.name == call.name);
        let action = action
            .ok_or_else(|| ControlError::Unsupported(format!("{} has no action `{}`", node.id, call.name)))?;
        let performed = self.perform(action, node.id, call.target, node, call.is_undo);
        if action.name != BACKUP || call.is_undo {
            return performed.await;
        }
        let mut has_backup = self.has_backup.lock().await;
        // A backup that fails half-way may have overwritten the one before it.
        *has_backup = false;
        performed.await.inspect(|_| *has_backup = true)
    }

    pub(super) async fn repair_at(&self, node: &NodeSpec) -> Result<String, ControlError> {
        let repair = self.description.of(node.id).repair.as_ref();
        let repair =
            repair.ok_or_else(|| ControlError::Unsupported(format!("{} has no `repair`", node.id)))?;
        self.perform(repair, node.id, node.id, node, false).await
    }

    pub(super) async fn repair_node_at(
        &self,
        node: &NodeSpec,
        cause: NodeRepairCause,
    ) -> Result<String, ControlError> {
        let repair = self.description.of(node.id).node_repairs.iter().find(|repair| repair.after == cause);
        let repair =
            repair.ok_or_else(|| ControlError::Unsupported(format!("{} has no such `repair`", node.id)))?;
        self.perform(&repair.action, node.id, node.id, node, false).await
    }

    pub(super) async fn stop_at(&self, node: &NodeSpec) -> Result<String, ControlError> {
        let Some(Stop::Request(action)) = &self.description.of(node.id).stop else {
            return Err(ControlError::Unsupported(format!("{} is stopped by a signal", node.id)));
        };
        self.perform(action, node.id, node.id, node, false).await
    }

    pub(super) async fn rank_at(&self, node: &NodeSpec) -> Result<i64, ControlError> {
        let part = self.description.of(node.id);
        let (Some(repair), Some(rank)) = (&part.repair, &part.repair_procedure.rank) else {
            return Err(ControlError::Unsupported(format!("{} has no `rank`", node.id)));
        };
        let deadline = Instant::now() + Duration::from_nanos(repair.within_ns);
        let doing = Doing { store: self, at: node.clone(), values: self.node_placeholders(node), deadline };
        let answer = doing.ask(&rank.request).await.map_err(|error| {
            let why = format!("`rank` got no answer for {}: {error}", node.id);
            if error.did_nothing() { ControlError::Refused(why) } else { ControlError::Failed(why) }
        })?;
        let text = match fill(&rank.value, &doing.values, Escaping::Pointer).as_str() {
            "" => Some(answer.text.clone()),
            pointer => answer.part(pointer).map(|part| super::answers::text_of(&part)),
        };
        let number = text.filter(|_| answer.good).and_then(|text| text.trim().parse().ok());
        number.ok_or_else(|| {
            ControlError::Failed(format!("`rank` gave no whole number for {}: {}", node.id, said(&answer)))
        })
    }

    /// Notes that a change is about to be ordered, or that it may have taken effect.
    fn note_change(&self, node: &NodeSpec, change: &MemberChange, may_have_effect: bool) {
        let first = self.first_members(node).map(|(member, _)| member).collect();
        let mut roster = self.watcher.roster();
        if let MemberChange::Add { node, .. } = change {
            roster.joiners.insert(*node);
        }
        let role = self.description.role_name(node.id).to_owned();
        let members = roster.changed.entry(role).or_insert_with(|| membership(first, Vec::new()));
        if may_have_effect {
            apply(members, change);
        }
    }

    /// The node with this role in the same group as `beside`. Among several, the highest term wins.
    async fn one_that_is(&self, role: Role, beside: &NodeSpec) -> Result<NodeId, ControlError> {
        let group = |node| (self.description.role_name(node), self.shard(node));
        let mut found = Vec::new();
        for (host, _) in beside.hosts.iter().filter(|(host, _)| group(*host) == group(beside.id)) {
            let view = self.observe(&spec_of(*host, beside)?, VIEW_TIMEOUT / 4).await;
            found.extend(view.filter(|view| view.role == Some(role)).map(|view| (*host, view.term)));
        }
        let none = || ControlError::WrongState(format!("no {} is known", format!("{role:?}").to_lowercase()));
        crate::view::leader_among(found).ok_or_else(none)
    }

    async fn perform(
        &self,
        action: &Action,
        asked: NodeId,
        target: NodeId,
        known: &NodeSpec,
        is_undo: bool,
    ) -> Result<String, ControlError> {
        let at = spec_of(asked, known)?;
        let target = spec_of(target, known)?;
        let deadline = Instant::now() + Duration::from_nanos(action.within_ns);
        // A member that has come back may have a new id.
        if action.names_target {
            self.watcher.members(&self.subject(&at), Instant::now() + VIEW_TIMEOUT).await;
        }
        let mut values = self.node_placeholders(&at);
        let of_target = self.member_placeholders(target.id, target.address);
        values.extend(of_target.into_iter().map(|(name, value)| (format!("target-{name}"), value)));
        values.insert("target".to_owned(), self.description.first_node.name(target.id));
        let mut doing = Doing { store: self, at, values, deadline };
        let named = |error| prefixed(&action.name, error);
        let answer = doing.all(if is_undo { &action.undo } else { &action.steps }).await.map_err(named)?;
        let is_transfer = KnownAction::named(&action.name) == Some(KnownAction::Transfer);
        let seen = match &action.done {
            _ if is_undo => "",
            Some(_) => {
                doing.until_done(action, &target).await.map(|()| ", and `done` fits").map_err(named)?
            }
            None if is_transfer => {
                doing.until_done(action, &target).await.map(|()| ", and the target leads").map_err(named)?
            }
            None => "",
        };
        let answer = String::from_utf8_lossy(&crate::logs::without_colours(answer.as_bytes())).into_owned();
        let more = if answer.len() > SHOWN_MAX { "..." } else { "" };
        Ok(format!(
            "{}{more}{seen}",
            if answer.is_empty() { "done" } else { &answer[..answer.floor_char_boundary(SHOWN_MAX)] }
        ))
    }
}

fn prefixed(name: &str, error: ControlError) -> ControlError {
    match error {
        ControlError::Failed(why) => ControlError::Failed(format!("`{name}` may be done in part: {why}")),
        other => ControlError::Refused(format!("`{name}` was not done: {other}")),
    }
}

impl Doing<'_> {
    /// Makes these requests, and returns the last answer in words.
    async fn all(&mut self, steps: &[CallStep]) -> Result<String, ControlError> {
        let mut last = String::new();
        let mut has_changed = false;
        for step in steps {
            last = self
                .one(step)
                .await
                .map_err(|error| if has_changed { ControlError::Failed(error.to_string()) } else { error })?;
            // A request that only fetches something for the next ones changes nothing.
            has_changed |= step.changes || (step.take.is_empty() && step.equals.is_none());
        }
        Ok(last)
    }

    async fn one(&mut self, step: &CallStep) -> Result<String, ControlError> {
        fill_own(step, &mut self.values);
        let answer = self.ask(&step.request).await?;
        let is_refusal =
            answer.code.parse().is_ok_and(|status: u16| (300..500).contains(&status) && status != 408)
                || matches!(step.request.how, Transport::Resp(_))
                || sql::errors::is_read_only(&answer.code);
        match meaning(step, &answer, &self.values) {
            Meaning::Ok if is_as_wanted(step, &answer, &self.values) => {}
            Meaning::Unknown if answer.code == "202" => {}
            Meaning::Unknown if answer.good || !is_refusal => {
                return Err(ControlError::Failed(said(&answer)));
            }
            _ => return Err(ControlError::Refused(said(&answer))),
        }
        take(step, &answer, &mut self.values).map_err(if step.changes {
            ControlError::Failed
        } else {
            ControlError::Refused
        })?;
        Ok(said(&answer))
    }

    async fn ask(&self, request: &RequestTemplate) -> Result<StoreAnswer, ControlError> {
        let lacks = |name: &&str| {
            !self.values.contains_key(*name)
                && request.texts().any(|text| placeholders(text).any(|found| found.name == *name))
        };
        if let Some(name) = ["id", "target-id"].into_iter().find(lacks) {
            return Err(ControlError::WrongState(format!(
                "the store has not reported the value of {{{name}}}"
            )));
        }
        if let Transport::Call(name) = &request.how {
            return self.call_program(&fill(name, &self.values, Escaping::Plain)).await;
        }
        let mut subject = self.store.subject(&self.at);
        subject.names.clone_from(&self.values);
        self.store.watcher.ask_now(&subject, request, self.deadline).await.map_err(|error| match error {
            ProbeError::CannotRun(why) | ProbeError::NotSent(why) => ControlError::WrongState(why),
            ProbeError::Failed(why) => ControlError::Failed(why),
        })
    }

    async fn call_program(&self, function: &str) -> Result<StoreAnswer, ControlError> {
        let left = self.deadline.saturating_duration_since(Instant::now());
        let program = self.store.program_client(&self.at.hosts, self.at.id, left);
        let line = serde_json::json!({ "op": function, "node": self.values.get("name"), "target": self.values.get("target") });
        match program.ask(&line).await {
            Ok(answer) if answer.get("ok").is_some_and(|ok| *ok != false) => {
                let ok = answer.get("ok").filter(|ok| !ok.is_null());
                Ok(StoreAnswer {
                    good: true,
                    text: ok.map(Json::to_string).unwrap_or_default(),
                    ..StoreAnswer::default()
                })
            }
            Ok(answer) if answer.get("failed").is_some() => Err(ControlError::Refused(answer.to_string())),
            Ok(answer) => Err(ControlError::Failed(answer.to_string())),
            Err(NoAnswer::NotAsked(why)) => Err(ControlError::WrongState(why)),
            Err(NoAnswer::Unclear(why)) => Err(ControlError::Failed(why)),
        }
    }

    /// Waits until `done` fits. A transfer without `done` is complete when its target leads.
    async fn until_done(&self, action: &Action, target: &NodeSpec) -> Result<(), ControlError> {
        let mut why = String::new();
        while Instant::now() < self.deadline {
            match &action.done {
                Some(probe) => match self.ask(&probe.request).await {
                    Ok(answer) if says_yes(probe, &answer, &self.values) => return Ok(()),
                    Ok(answer) => why = format!("`done` was answered with {}", said(&answer)),
                    Err(error) if why.is_empty() => why = format!("`done` got no answer: {error}"),
                    Err(_) => {}
                },
                None => match self.store.observe(target, VIEW_TIMEOUT).await {
                    Some(view) if view.role == Some(Role::Leader) => return Ok(()),
                    _ => why = format!("{} does not lead", target.id),
                },
            }
            tokio::time::sleep(DONE_INTERVAL).await;
        }
        Err(ControlError::Failed(format!(
            "it is not complete after {:?}: {why}",
            Duration::from_nanos(action.within_ns)
        )))
    }
}
