//! The facts of a description.

use std::collections::BTreeSet;
use std::time::Duration;

use vocabulary::event::{EventKind, EventKinds};

use super::{Description, KnownAction, StatusField, Transport};
use crate::action::{ActionFacts, BACKUP, RESTORE, Rejoin, RestoreFacts};
use crate::application::{Holds, InvariantFacts};
use crate::facts::{Addressing, LeaderQuestion, Speaker, StoreFacts, ToldEvents};
use crate::intern::Lists;
use crate::order::OrderKind;
use crate::repair::NodeRepairFacts;
use crate::roles::{FromCommands, JudgedStatus, RoleFacts};
use crate::search::SearchProfile;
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

    fn restore(&self) -> Option<RestoreFacts> {
        let named = |name| self.actions.iter().find(|action| action.name == name);
        let restore = named(BACKUP).and(named(RESTORE))?;
        Some(if restore.is_before_start { RestoreFacts::BeforeStart } else { RestoreFacts::AfterStart })
    }

    fn invariant_commands(&self) -> BTreeSet<String> {
        let all = self.parts().flat_map(|part| &part.invariants);
        all.filter(|invariant| invariant.holds != Holds::Sometimes)
            .filter(|invariant| matches!(invariant.probe.request.how, Transport::Run(_)))
            .map(|invariant| invariant.name.clone())
            .collect()
    }

    /// Roles inherit theirs, so each name is listed once.
    fn conditions(&self) -> Vec<InvariantFacts> {
        let mut all: Vec<InvariantFacts> = Vec::new();
        for invariant in self.parts().flat_map(|part| &part.invariants) {
            if all.iter().all(|known| known.name != invariant.name) {
                all.push(invariant.facts());
            }
        }
        all
    }

    fn addressing(&self) -> Addressing {
        let has = |text: &str, name: &str| super::placeholders(text).any(|found| found.name == name);
        // Every store file has `{members}`, by default with addresses, even if it only uses lists of its own.
        let is_used = |list: &&super::MemberList| {
            let mut files = self.parts().flat_map(|part| &part.files);
            self.starts_with_setting(&list.name) || files.any(|file| has(&file.text, &list.name))
        };
        // The nodes may also learn their peers from `prepare`, through any list.
        let has_prepare = self.parts().any(|part| part.prepare.is_some());
        let may_be_used = |list: &&super::MemberList| has_prepare || is_used(list);
        let lists =
            || self.parts().flat_map(|part| &part.lists).filter(may_be_used).map(|list| list.each.as_str());
        let has_names = lists().any(|each| has(each, "name") || each.contains("n{number}"));
        let has_addresses = lists().any(|each| has(each, "address") || each.contains("10.77."));
        // A container has a copy of /etc/hosts, and raftcheck itself carries the messages of a Maelstrom program.
        let resolves_names = self.maelstrom.is_none() && self.parts().all(|part| part.image.is_none());
        // A file that is written once would keep the old address.
        let mut files = self.parts().flat_map(|part| &part.files);
        let keeps_address =
            files.any(|file| file.written == super::WriteTime::Once && has(&file.text, "address"));
        if !has_names || has_addresses || !resolves_names || keeps_address {
            Addressing::Fixed
        } else if self.starts_with_setting("address") {
            Addressing::NamesAndOwnAddress
        } else {
            Addressing::Names
        }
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

    fn events(&self) -> ToldEvents {
        let traced = Vec::from_iter(self.trace.iter().filter_map(|name| EventKind::named(name)));
        ToldEvents::new(EventKinds::of(&traced), self.data().leader.is_some())
    }

    fn all_role_facts(&self) -> Vec<RoleFacts> {
        let named = self.roles.iter().map(|role| RoleFacts {
            name: role.name.clone(),
            nodes: role.nodes,
            is_backstage: role.is_backstage,
            is_proxy: self.has_proxy() && !role.is_backstage,
            is_behind_proxy: role.is_backstage && Some(&role.name) == self.data_role.as_ref(),
            ..role.description.role_facts()
        });
        named.chain(self.roles.is_empty().then(|| self.role_facts())).collect()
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
            node_repairs: Vec::from_iter(
                self.node_repairs
                    .iter()
                    .map(|repair| NodeRepairFacts { cause: repair.after, stops_node: repair.stops_node }),
            ),
            has_repair: self.repair.is_some(),
            ..RoleFacts::default()
        }
    }

    pub(super) fn facts(&self) -> StoreFacts {
        static ORDERS: Lists<OrderKind> = Lists::new();
        let stated = |ns: u64| Some(ns).filter(|ns| *ns > 0);
        let repaired = [self.data(), self.front()].into_iter().find(|part| part.repair.is_some());
        let facts = StoreFacts {
            has_store_file: true,
            ops: crate::intern::texts(self.client.calls.iter().map(|call| call.op.as_str())),
            events: self.events(),
            reports_leader: self.data().leader.is_some(),
            states_data_role: self.data_role.is_some(),
            upgrade: self.upgrade.clone().unwrap_or_default(),
            orders: ORDERS.keep(self.parts().flat_map(Description::orders).collect()),
            has_start_options: !self.settings.is_empty(),
            takes_members_back: self.parts().any(|part| part.rejoin().is_some()),
            speaker: match self.maelstrom {
                Some(_) => Speaker::BuiltIn,
                None if self.client.program.is_empty() => Speaker::Requests,
                None => Speaker::Program,
            },
            stated_port: Some(self.front().client.port),
            leader_question: self.data().leader.as_ref().map(|probe| LeaderQuestion {
                is_command: matches!(probe.request.how, Transport::Run(_)),
                term: probe.term.clone(),
            }),
            is_ready_a_command: self
                .parts()
                .flat_map(|part| &part.ready)
                .any(|probe| matches!(probe.request.how, Transport::Run(_))),
            keeps: self.keeps,
            may_be_slow: true,
            has_stated_refusals: true,
            needs_installing: true,
            crashes: match (self.crash_is_violation, self.crash_is_note) {
                (true, _) => crate::facts::Crashes::Violation,
                (_, true) => crate::facts::Crashes::Note,
                _ => crate::facts::Crashes::Defects,
            },
            converges_ns: self.converges_ns,
            catch_up_ns: stated(self.catch_up_ns),
            failover_ns: stated(self.failover_ns),
            recovery: stated(self.recovery_ns).map(Duration::from_nanos),
            has_membership: self.parts().any(|part| part.membership.is_some()),
            has_repair: repaired.is_some(),
            repair: repaired.map(|part| part.repair_procedure.facts()).unwrap_or_default(),
            exercise: self.maelstrom,
            node_names: if self.maelstrom.is_some() { self.first_node.note() } else { None },
            has_registers: self.has("write") && self.has("read"),
            // A store file may work with three nodes only.
            search: SearchProfile { sizes: &[3], ..SearchProfile::default() },
            sizes: self.sizes.clone(),
            hunt: self.hunt.clone(),
            limits: self.client.limits,
            request_ids: self.functions_with_ids(),
            load: self.front().load.as_ref().map(super::Load::facts),
            conditions: self.conditions(),
            restore: self.data().restore(),
            reported_checks: vec!["assertions"],
            starts_by_rules_only: true,
            addressing: self.addressing(),
            storage: self.data().storage.clone(),
            not_data: Vec::from_iter(
                self.not_data
                    .iter()
                    .map(|pattern| pattern.replace("{folder}", &self.folder.to_string_lossy())),
            ),
            disk_bytes: self.disk_bytes,
            layer_bytes: self.layer_bytes,
            invariant_commands: self.invariant_commands(),
            has_prepare: self.front().prepare.is_some(),
            prepare_is_one_request: self.parts().filter_map(|part| part.prepare.as_ref()).all(|probe| {
                matches!(probe.request.how, Transport::Http { .. } | Transport::Resp(_) | Transport::Line(_))
            }),
            has_first_command: self.parts().any(|part| {
                !part.first_start.is_empty()
                    || part.services.iter().any(|service| !service.first_start.is_empty())
            }),
            ..StoreFacts::default()
        };
        facts.with_roles(self.all_role_facts(), &self.tells())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::described::{MemberList, MemberScope};

    #[test]
    fn only_members_that_are_given_by_name_may_change_their_addresses() {
        let addressing = |each: &str, start: &str| {
            let list = |name: &str, each: &str| MemberList {
                name: name.to_owned(),
                of: MemberScope::Members,
                each: each.to_owned(),
                between: ",".to_owned(),
                role: String::new(),
            };
            let start = start.split(' ').map(str::to_owned).collect();
            Description {
                lists: vec![list("members", each), list("others", "{address}")],
                start,
                ..Description::default()
            }
            .addressing()
        };
        assert_eq!(addressing("{name}:7000", "kv {members}"), Addressing::Names);
        assert_eq!(addressing("n{number}:7000", "kv {address} {members}"), Addressing::NamesAndOwnAddress);
        assert_eq!(addressing("{name}:7000", "kv {members} {others}"), Addressing::Fixed);
        for each in ["{name}={address}", "{number}", "{name}=10.77.0.{number}"] {
            assert_eq!(addressing(each, "kv {members}"), Addressing::Fixed, "{each}");
        }
    }
}
