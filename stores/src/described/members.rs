//! What is known of the members of a described store: their ids, their shards, and who votes.
//!
//! Invariant: until the first change is ordered, the members are the first ones. From then on the answer to `membership` counts. A file
//! without that question gets the belief that each change took effect, unless the store refused it.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use serde_json::Value as Json;

use super::MembershipQuestion;
use super::answers::text_of;
use super::store_answer::StoreAnswer;
use crate::ids::NodeId;
use crate::order::{MemberChange, MemberRole};
use crate::view::Membership;

#[derive(Default)]
pub(super) struct Roster {
    /// The names that the store has for its nodes.
    pub(super) ids: BTreeMap<NodeId, String>,
    pub(super) shards: BTreeMap<NodeId, String>,
    /// The members of each role in which a change was ordered.
    pub(super) changed: BTreeMap<String, Membership>,
    /// The nodes that somebody has tried to add.
    pub(super) joiners: BTreeSet<NodeId>,
}

pub(super) fn membership(voters: Vec<NodeId>, learners: Vec<NodeId>) -> Membership {
    Membership { voters, learners, committed: true, ..Membership::default() }
}

/// Applies a membership change to the assumed list of members.
pub(super) fn apply(members: &mut Membership, change: &MemberChange) {
    let (node, part) = match change {
        MemberChange::Add { node, part } => (*node, Some(*part)),
        MemberChange::Promote { node } => (*node, Some(MemberRole::Voter)),
        MemberChange::Remove { node } => (*node, None),
        MemberChange::Replace { .. } => return,
    };
    for (list, role) in
        [(&mut members.voters, MemberRole::Voter), (&mut members.learners, MemberRole::Learner)]
    {
        list.retain(|member| *member != node);
        list.extend((part == Some(role)).then_some(node));
        list.sort_unstable();
    }
}

impl Roster {
    /// Reads the answer to `membership`, and learns the ids in it. `None` if it names none of the hosts.
    pub(super) fn read(
        &mut self,
        question: &MembershipQuestion,
        answer: &StoreAnswer,
        hosts: &[(NodeId, IpAddr)],
    ) -> Option<Membership> {
        let whole = || question.value.is_empty().then(|| Json::from(answer.text.as_str()));
        if !answer.good {
            return None;
        }
        let entries = match answer.part(&question.value).or_else(whole)? {
            Json::Array(entries) => entries,
            Json::Object(entries) => {
                entries.into_iter().map(|(key, entry)| format!("{key} {entry}").into()).collect()
            }
            text => text_of(&text).split(['\n', '}']).map(Json::from).collect(),
        };
        let mut voters = BTreeSet::new();
        let mut learners = BTreeSet::new();
        for entry in &entries {
            let text = text_of(entry);
            let Some(node) = self.named_in(&text, hosts) else { continue };
            let is_learner = !question.learner.is_empty() && text.contains(&question.learner);
            if is_learner { &mut learners } else { &mut voters }.insert(node);
            if !question.id.is_empty()
                && let Some(id) = entry.pointer(&question.id)
            {
                self.ids.insert(node, text_of(id));
            }
        }
        (!voters.is_empty()).then(|| membership(Vec::from_iter(voters), Vec::from_iter(learners)))
    }

    /// Whether each entry of a JSON list names a host. A text also has lines that are about no member.
    pub(super) fn knows_each_entry(
        &self,
        question: &MembershipQuestion,
        answer: &StoreAnswer,
        hosts: &[(NodeId, IpAddr)],
    ) -> bool {
        let Some(Json::Array(entries)) = answer.part(&question.value) else { return true };
        entries.iter().all(|entry| self.named_in(&text_of(entry), hosts).is_some())
    }

    /// The host whose address an entry has, or else its name or id, or else whose number the entry begins with.
    fn named_in(&self, entry: &str, hosts: &[(NodeId, IpAddr)]) -> Option<NodeId> {
        let words: Vec<&str> = entry
            .split(|c: char| !c.is_alphanumeric() && !".-_".contains(c))
            .filter(|word| !word.is_empty())
            .collect();
        let has = |text: &str| words.contains(&text);
        let by_address = hosts.iter().find(|(_, address)| has(&address.to_string()));
        let by_name = || {
            hosts.iter().find(|(node, _)| {
                has(&node.to_string()) || self.ids.get(node).is_some_and(|id| words.first() == Some(&&**id))
            })
        };
        let by_number = || hosts.iter().find(|(node, _)| words.first() == Some(&&*node.0.to_string()));
        by_address.or_else(by_name).or_else(by_number).map(|(node, _)| *node)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str, value: &str, learner: &str) -> Option<(Vec<u16>, Vec<u16>)> {
        let hosts: Vec<_> =
            (1..=12).map(|number| (NodeId(number), IpAddr::from([10, 77, 0, number as u8]))).collect();
        let question =
            MembershipQuestion { value: value.into(), learner: learner.into(), ..Default::default() };
        let answer = StoreAnswer { good: true, text: text.to_owned(), ..StoreAnswer::default() };
        let numbers = |nodes: Vec<NodeId>| nodes.into_iter().map(|node| node.0).collect();
        Roster::default()
            .read(&question, &answer, &hosts)
            .map(|found| (numbers(found.voters), numbers(found.learners)))
    }

    #[test]
    fn members_are_found_by_address_name_or_number() {
        let list = r#"{"members": [{"peerURLs": ["http://10.77.0.12:2380"]}, {"peerURLs": ["http://10.77.0.2:2380"], "isLearner": true}]}"#;
        assert_eq!(read(list, "/members", "isLearner"), Some((vec![12], vec![2])));
        let text = r#"{"c": "[{Suffrage:Voter ID:n1} {Suffrage:Nonvoter ID:n11}]"}"#;
        assert_eq!(read(text, "/c", "Nonvoter"), Some((vec![1], vec![11])));
        assert_eq!(read("[3, 1]", "", ""), Some((vec![1, 3], vec![])));
        assert_eq!(read("server.1=10.77.0.4:2888\nversion=5", "", ""), Some((vec![4], vec![])));
    }

    #[test]
    fn an_entry_that_names_no_host_makes_a_list_incomplete() {
        let hosts = [1, 2].map(|number| (NodeId(number), IpAddr::from([10, 77, 0, number as u8])));
        let is_complete = |text: &str| {
            let answer = StoreAnswer { good: true, text: text.to_owned(), ..StoreAnswer::default() };
            Roster::default().knows_each_entry(&MembershipQuestion::default(), &answer, &hosts)
        };
        assert!(is_complete(r#"["n1", "10.77.0.2:80"]"#));
        assert!(!is_complete(r#"["n1", "8e9e05c52164694d"]"#));
    }

    #[test]
    fn an_answer_without_any_member_says_nothing() {
        assert_eq!(read(r#"{"error": "no leader"}"#, "/members", ""), None);
        assert_eq!(read("try again in 3 s", "", ""), None);
    }

    #[test]
    fn no_list_of_members_panics() {
        let samples = [
            r#"{"members": [{"id": 17, "url": "http://n1:2380"}, {"id": "b", "url": "10.77.0.2", "learner": true}]}"#,
            r#"{"members": {"1": "voter", "n2": "learner"}}"#,
            "server.1=10.77.0.1:2888:participant\n{Voter n2 10.77.0.2:7000}\n",
        ];
        let hosts = [1, 2].map(|number: u8| (NodeId(number.into()), IpAddr::from([10, 77, 0, number])));
        testkit::mutated::check(&samples, 4000, |bytes| {
            let answer = StoreAnswer {
                good: true,
                text: String::from_utf8_lossy(bytes).into(),
                ..StoreAnswer::default()
            };
            let mut roster = Roster::default();
            for value in ["", "/members"].map(str::to_owned) {
                let question = MembershipQuestion {
                    value,
                    id: "/id".into(),
                    learner: "learner".into(),
                    ..Default::default()
                };
                roster.read(&question, &answer, &hosts);
                roster.knows_each_entry(&question, &answer, &hosts);
            }
        });
    }
}
