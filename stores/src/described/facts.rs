//! The capabilities and facts of a description.

use std::time::Duration;

use vocabulary::event::{EventKind, EventKinds};

use super::{Description, KnownAction, StatusField, Transport};
use crate::action::{ActionFacts, Rejoin};
use crate::facts::{LeaderQuestion, Speaker, StoreFacts};
use crate::order::OrderKind;
use crate::roles::{FromCommands, JudgedStatus, RoleFacts};
use crate::search::SearchProfile;
use crate::system::Capabilities;
use crate::view::ViewField;

impl Description {
    /// The request whose answer has this field.
    fn asks_for(&self, field: StatusField) -> Option<&Transport> {
        let has = |fields: &[(StatusField, String)]| fields.iter().any(|(own, _)| *own == field);
        self.status.iter().find(|question| has(&question.fields)).map(|question| &question.request.how)
    }

    fn can(&self, known: KnownAction) -> bool {
        self.actions.iter().any(|action| KnownAction::named(&action.name) == Some(known))
    }

    fn rejoin(&self) -> Option<Rejoin> {
        let remove = self
            .actions
            .iter()
            .find(|action| KnownAction::named(&action.name) == Some(KnownAction::Remove))?;
        let has_learners = self.can(KnownAction::AddLearner) && self.can(KnownAction::Promote);
        let has_join =
            !self.join_start.is_empty() || self.services.iter().any(|service| !service.join_start.is_empty());
        let is_empty = remove.returns_with_data.map_or(has_join, |with_data| !with_data);
        (has_learners || self.can(KnownAction::Add)).then_some(Rejoin { is_empty, has_learners })
    }

    fn orders(&self) -> impl Iterator<Item = OrderKind> {
        self.actions.iter().filter_map(|action| KnownAction::named(&action.name)).map(KnownAction::order)
    }

    /// The fields that the views of some node have.
    pub(super) fn tells(&self) -> Vec<ViewField> {
        let mut fields = Vec::new();
        for part in self.parts() {
            if let Some(leader) = &part.leader {
                fields.extend([ViewField::Role, ViewField::Leader]);
                fields.extend((!leader.term.is_empty()).then_some(ViewField::Term));
            }
            fields.extend(
                part.status
                    .iter()
                    .flat_map(|question| &question.fields)
                    .filter_map(|(field, _)| field.in_views()),
            );
            fields
                .extend(part.orders().any(|order| order == OrderKind::Members).then_some(ViewField::Config));
        }
        fields
    }

    pub(super) fn capabilities(&self) -> Capabilities {
        let orders: Vec<OrderKind> = self.parts().flat_map(Description::orders).collect();
        Capabilities {
            ops: crate::intern::texts(self.client.calls.iter().map(|call| call.op.as_str())),
            trace: !self.trace.is_empty(),
            edits: false,
            roles: self.front().leader.is_some(),
            orders: orders.leak(),
            write_modes: false,
            starts: !self.settings.is_empty(),
            returns: self.parts().any(|part| part.rejoin().is_some()),
        }
    }

    fn role_facts(&self) -> RoleFacts {
        let is_command = |how: &Transport| matches!(how, Transport::Run(_));
        let term = self.asks_for(StatusField::Term);
        let commit = self.asks_for(StatusField::Commit);
        let own = self.actions.iter().filter(|action| KnownAction::named(&action.name).is_none());
        let facts = |action: &super::Action| ActionFacts {
            name: action.name.clone(),
            at: action.at,
            target: action.target.clone(),
            names_target: action.names_target,
            has_undo: !action.undo.is_empty(),
        };
        RoleFacts {
            tells_leader: self.leader.is_some(),
            has_shards: self.asks_for(StatusField::Group).is_some(),
            logs: self.logs.clone(),
            fields: self
                .status
                .iter()
                .flat_map(|question| &question.fields)
                .filter_map(|(field, _)| field.in_views())
                .collect(),
            judged: JudgedStatus { term: term.is_some(), commit: commit.is_some() },
            from_commands: FromCommands {
                role: self.leader.as_ref().is_some_and(|probe| is_command(&probe.request.how)),
                term: term.is_some_and(is_command),
                commit: commit.is_some_and(is_command),
            },
            orders: self.orders().collect(),
            actions: own.map(facts).collect(),
            rejoin: self.rejoin(),
            storage: self.storage.clone(),
            ..RoleFacts::default()
        }
    }

    pub(super) fn facts(&self, capabilities: &Capabilities) -> StoreFacts {
        let stated = |ns: u64| Some(ns).filter(|ns| *ns > 0);
        let mut facts = StoreFacts {
            speaker: match self.maelstrom {
                Some(_) => Speaker::BuiltIn,
                None if self.client.program.is_empty() => Speaker::Requests,
                None => Speaker::Program,
            },
            stated_port: Some(self.front().client.port),
            leader_question: self.front().leader.as_ref().map(|probe| LeaderQuestion {
                is_command: matches!(probe.request.how, Transport::Run(_)),
                term: probe.term.clone(),
            }),
            keeps: self.keeps,
            may_be_slow: true,
            has_stated_refusals: true,
            needs_installing: true,
            crash_is_violation: self.crash_is_violation,
            converges_ns: self.converges_ns,
            failover_ns: stated(self.failover_ns),
            recovery: stated(self.recovery_ns).map(Duration::from_nanos),
            isolation: self.isolation.clone(),
            exercise: self.maelstrom,
            node_names: if self.maelstrom.is_some() { self.first_node.note() } else { None },
            has_registers: self.has("write") && self.has("read"),
            // A store file may work with three nodes only.
            search: SearchProfile { sizes: &[3], ..SearchProfile::default() },
            sizes: self.sizes.clone(),
            limits: self.client.limits,
            reported_checks: vec!["assertions"],
            starts_by_rules_only: true,
            storage: self.front().storage.clone(),
            prepare_is_one_request: self.parts().filter_map(|part| part.prepare.as_ref()).all(|probe| {
                matches!(probe.request.how, Transport::Http { .. } | Transport::Resp(_) | Transport::Line(_))
            }),
            has_first_command: self.parts().any(|part| {
                !part.first_start.is_empty()
                    || part.services.iter().any(|service| !service.first_start.is_empty())
            }),
            ..capabilities.facts()
        };
        facts.events.traced =
            EventKinds::of(&self.trace.iter().filter_map(|name| EventKind::named(name)).collect::<Vec<_>>());
        let named = self.roles.iter().map(|role| RoleFacts {
            name: role.name.clone(),
            nodes: role.nodes,
            is_backstage: role.is_backstage,
            ..role.description.role_facts()
        });
        facts.with_roles(
            named.chain(self.roles.is_empty().then(|| self.role_facts())).collect(),
            &self.tells(),
        )
    }
}
