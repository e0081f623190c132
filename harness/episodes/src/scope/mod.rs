//! The sum of what the episodes of a hunt have tested, from the `Exercised` of each: what the episodes tested and how often, what they did not, and the key or flag that would add it.
//!
//! Invariant: only episodes with a verdict count, and whatever has the count 0 is reported as not tested. The scopes of several
//! hunts add up, so a fault that one host cannot inject counts if another host has.

mod count;
mod gap;
mod inventory;

use std::cmp::Reverse;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use suite::{Lack, NotTested};

pub use self::gap::{Gap, Priority};

// The names of the items that are no faults or workloads.
const MANY_KEYS: &str = "thousands of keys";
pub const EARLIER_FILES: &str = "files of an earlier episode";
pub const LARGE_VALUES: &str = "large values";
const EMPTY_VALUES: &str = "empty values";
const DELETED_KEYS: &str = "deleted keys";
const UNSYNCED_NAMES: &str = "the loss of unsynced file names";
const MEMBERS_AFTER_RESTORE: &str = "the lists of members after a restore";
const FEWER_MEMBERS: &str = "a member that is removed for good";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Topic {
    Faults,
    /// The situations of nodes, each named by its phrase.
    Situations,
    Workloads,
    Clusters,
    Data,
    /// The audited replicas, counted by the way in which the audit read them.
    Replicas,
    /// The checks for leaks, counted by resource.
    Leaks,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct Item {
    count: u64,
    /// `None` if it has been tested, or only lacks time.
    #[serde(flatten, skip_serializing_if = "Option::is_none")]
    reason: Option<NotTested>,
    /// The reason in words, for readers of the JSON. Results of older releases have only this.
    #[serde(skip_serializing_if = "Option::is_none")]
    remedy: Option<String>,
}

/// The scope of a hunt. Results of older releases have an empty one.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Scope {
    items: BTreeMap<Topic, BTreeMap<String, Item>>,
    /// The largest size of values that an episode drew from.
    value_bytes_max: u64,
    /// The replicas that an audit could not read, counted by reason.
    unaudited: BTreeMap<String, u64>,
}

fn without() -> NotTested {
    NotTested::NotChosen { why: "left out by --without".to_owned(), option: None }
}

impl Scope {
    pub fn is_empty(&self) -> bool {
        self.items.is_empty()
    }

    fn item(&mut self, topic: Topic, name: &str) -> &mut Item {
        self.items.entry(topic).or_default().entry(name.to_owned()).or_default()
    }

    fn count(&mut self, topic: Topic, name: &str, count: u64) {
        let item = self.item(topic, name);
        item.count = item.count.saturating_add(count);
        if item.count > 0 {
            (item.reason, item.remedy) = (None, None);
        }
    }

    fn leave_out(&mut self, topic: Topic, name: &str, reason: NotTested) {
        let item = self.item(topic, name);
        if item.count == 0 {
            (item.remedy, item.reason) = (Some(reason.why()), Some(reason));
        }
    }

    /// Notes that this host cannot inject these faults.
    pub fn exclude_faults(&mut self, faults: &[&str], lack: Lack, why: &str) {
        let why = Vec::from_iter(why.lines().map(str::trim)).join("; ");
        let of_reads = faults.contains(&"disk-error").then_some(&crate::situations::READ_ERROR);
        let is_listed =
            |name: &&&str| self.items.get(&Topic::Faults).is_some_and(|all| all.contains_key(**name));
        let of_reads = of_reads.filter(is_listed);
        for fault in faults.iter().chain(of_reads) {
            self.leave_out(Topic::Faults, fault, NotTested::Host { lack: Some(lack), why: why.clone() });
        }
    }

    /// Notes why the hunt cannot say which functions it has reached.
    pub fn exclude_function_coverage(&mut self, why: String) {
        self.leave_out(Topic::Data, "the coverage of functions", NotTested::Unsupported { why });
    }

    /// The part that the host or `--without` has ruled out. More time would not add it, so a hunt reports it with any verdict.
    pub fn ruled_out(&self) -> Self {
        let mut faults = self.items.get(&Topic::Faults).cloned().unwrap_or_default();
        faults.retain(|_, item| {
            matches!(item.reason, Some(NotTested::Host { .. })) || item.reason == Some(without())
        });
        Self { items: [(Topic::Faults, faults)].into(), ..Self::default() }
    }

    /// The faults that were not tested for another reason than time, each with that reason.
    pub fn faults_left_out(&self) -> BTreeMap<String, String> {
        let faults = self.items.get(&Topic::Faults).into_iter().flatten();
        faults.filter_map(|(name, item)| Some((name.clone(), item.remedy.clone()?))).collect()
    }

    pub fn add(&mut self, other: Scope) {
        for (topic, items) in other.items {
            for (name, Item { count, reason, remedy }) in items {
                self.count(topic, &name, count);
                if let Some(reason) = reason.or(remedy.map(|why| NotTested::Unsupported { why })) {
                    self.leave_out(topic, &name, reason);
                }
            }
        }
        self.value_bytes_max = self.value_bytes_max.max(other.value_bytes_max);
        crate::exercised::add_counts(&mut self.unaudited, other.unaudited);
    }

    /// The tested items of each topic with their counts, the most frequent one first.
    pub fn tested(&self) -> BTreeMap<Topic, Vec<(&str, u64)>> {
        let mut tested: BTreeMap<Topic, Vec<(&str, u64)>> = BTreeMap::new();
        for (topic, items) in &self.items {
            for (name, item) in items.iter().filter(|(_, item)| item.count > 0) {
                tested.entry(*topic).or_default().push((name, item.count));
            }
        }
        tested.values_mut().for_each(|items| items.sort_by_key(|(_, count)| Reverse(*count)));
        tested
    }

    pub fn value_bytes_max(&self) -> u64 {
        self.value_bytes_max
    }

    pub fn unaudited(&self) -> &BTreeMap<String, u64> {
        &self.unaudited
    }

    /// What was not tested, with one entry for each remedy. The gap that is most worth closing comes first.
    pub fn gaps(&self) -> Vec<Gap<'_>> {
        let mut gaps: Vec<Gap<'_>> = Vec::new();
        for (topic, items) in &self.items {
            for (name, item) in items.iter().filter(|(_, item)| item.count == 0) {
                let (reason, remedy) = (item.reason.as_ref(), item.remedy.as_deref());
                match gaps.iter_mut().find(|gap| gap.remedy == remedy) {
                    Some(gap) => gap.items.push((*topic, name)),
                    None => gaps.push(Gap {
                        reason,
                        remedy,
                        priority: Priority::of(item),
                        items: vec![(*topic, name)],
                    }),
                }
            }
        }
        gap::rank(&mut gaps);
        gaps
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::subject::Subject;

    const MINIMAL_FILE: &str = "name: kv\nstart: ./kv {name}\nleader: { get: /status, has: leader }\nclient:\n  port: 80\n  \
                                read: { get: \"/{key}\", missing: 404 }\n  write: { put: \"/{key}\", body: \"{value}\" }\n";

    fn minimal_store() -> Subject {
        let file = suite::read_store_file("kv.yaml", MINIMAL_FILE.as_bytes(), Path::new("/")).unwrap();
        let registry = suite::with_store(suite::registry(), "kv.yaml", file.description);
        Subject::from_store("kv.yaml", &[], &registry).unwrap()
    }

    fn scope_of(subject: &Subject) -> Scope {
        Scope::of(subject, &crate::situations::choice::Offer::new(subject))
    }

    const MORE_TIME: &str = "more time";

    /// Each item that was not tested, with its remedy.
    fn remedies(scope: &Scope) -> BTreeMap<&str, &str> {
        let mut remedies = BTreeMap::new();
        for gap in scope.gaps() {
            remedies.extend(gap.items.iter().map(|(_, name)| (*name, gap.remedy.unwrap_or(MORE_TIME))));
        }
        remedies
    }

    #[test]
    fn what_a_store_file_lacks_is_named_by_its_key() {
        let scope = scope_of(&minimal_store());
        for (item, remedy) in [
            ("transfer-leader", "`actions.transfer-leader`"),
            ("remove-member", "`actions.remove-member`"),
            ("lease", "`client.grant-lease`"),
            ("deleted keys", "`client.delete`"),
            ("bit-rot", "--with bit-rot"),
            ("upgrade", "--upgrade-from"),
            ("kill", MORE_TIME),
            ("crash-at", MORE_TIME),
        ] {
            assert!(remedies(&scope)[item].contains(remedy), "{item}: {:#?}", remedies(&scope));
        }
        assert!(scope.tested().is_empty());
    }

    #[test]
    fn a_common_fault_that_was_not_injected_is_the_first_gap() {
        let mut scope = scope_of(&minimal_store());
        for fault in ["kill", "partition", "power-failure", "stop"] {
            scope.count(Topic::Faults, fault, 1);
        }
        assert_eq!(scope.gaps()[0].items[0], (Topic::Faults, "pause"));
        assert!(!remedies(&scope)["add-member"].contains("not possible"));
    }

    #[test]
    fn each_fault_action_and_workload_of_the_registries_is_listed() {
        let built_in = ["raftkv", "etcd-gateway", "nats"];
        let subjects = built_in.map(|name| Subject::from_store(name, &[], &suite::registry()).unwrap());
        for subject in subjects.iter().chain([&minimal_store()]) {
            let scope = scope_of(subject);
            let facts = subject.suite().system.facts();
            let faults = nemesis::faults::registry().iter().map(|kind| kind.name);
            let names = faults
                .filter(|name| !["action", "data-damage"].contains(name))
                .chain(facts.harmless_actions().map(|action| &*action.name))
                .chain(workloads::registry().iter().map(|kind| kind.name));
            for name in names {
                assert!(remedies(&scope).contains_key(name), "{name}: {scope:#?}");
            }
        }
    }

    #[test]
    fn a_fault_that_the_user_leaves_out_is_not_tested() {
        let mut subject = minimal_store();
        subject.leave_out(&["clock".to_owned()]).unwrap();
        assert!(remedies(&scope_of(&subject))["clock"].contains("--without"));
    }

    #[test]
    fn a_fault_counts_if_any_host_has_injected_it() {
        let mut without_fuse = Scope::default();
        without_fuse.exclude_faults(&["disk-full", "disk-slow"], Lack::Disks, "no FUSE");
        assert_eq!(remedies(&without_fuse), [("disk-full", "no FUSE"), ("disk-slow", "no FUSE")].into());
        let mut with_fuse = Scope::default();
        with_fuse.count(Topic::Faults, "disk-full", 2);
        with_fuse.count(Topic::Faults, "kill", 5);
        for (mut first, second) in [(without_fuse.clone(), with_fuse.clone()), (with_fuse, without_fuse)] {
            first.add(second);
            assert_eq!(first.tested(), [(Topic::Faults, vec![("kill", 5), ("disk-full", 2)])].into());
            assert_eq!(remedies(&first), [("disk-slow", "no FUSE")].into());
        }
    }
}
