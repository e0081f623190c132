//! The inventory of what a store can be tested for, with how often each item was tested, or else the key or flag that would add it.
//! A hunt and a gate both count their runs in it.
//!
//! Invariant: only episodes with a verdict count, and whatever has the count 0 is reported as not tested. The scopes of several
//! hunts add up, so a fault that one host cannot inject counts if another host has.

mod count;
mod gap;
mod gate;
mod inventory;

use std::cmp::Reverse;
use std::collections::BTreeMap;

use judge::Feature;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize, Serializer};
use suite::{Lack, NotTested};

pub use self::gap::{Gap, Priority};
pub use self::gate::of_gate;

/// The kinds of items. Each item has an id. Faults and workloads have those of their registries, or that of a [`Feature`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Topic {
    Faults,
    /// The situations of nodes.
    Situations,
    Workloads,
    /// The sizes of clusters.
    Clusters,
    /// Each is a [`Feature`].
    Data,
    /// The audited replicas, counted by the way in which the audit read them.
    Replicas,
    /// The checks for leaks, counted by resource.
    Leaks,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct Entry {
    count: u64,
    /// `None` if it has been tested, or only lacks time.
    #[serde(flatten, serialize_with = "with_why")]
    reason: Option<NotTested>,
    /// The Chinese for a reason that is a fixed sentence.
    #[serde(skip_serializing_if = "Option::is_none")]
    why_zh: Option<String>,
}

fn with_why<S: Serializer>(reason: &Option<NotTested>, serializer: S) -> Result<S::Ok, S::Error> {
    match reason {
        Some(reason) => reason.serialize_with_why(serializer),
        None => serializer.serialize_none(),
    }
}

impl From<NotTested> for Entry {
    fn from(reason: NotTested) -> Self {
        Self { reason: Some(reason), ..Self::default() }
    }
}

impl Entry {
    fn bilingual(zh: &str, reason: NotTested) -> Self {
        Self { why_zh: Some(zh.to_owned()), ..reason.into() }
    }
}

/// The id of a variant without fields, such as a [`Feature`].
fn id(variant: impl Serialize) -> String {
    serde_json::json!(variant).as_str().unwrap_or_default().to_owned()
}

/// The variant with this id. `None` for an item that only another release knows.
pub fn parse<T: DeserializeOwned>(id: &str) -> Option<T> {
    serde_json::from_value(id.into()).ok()
}

/// The scope of a hunt. Results of older releases have an empty one.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Scope {
    items: BTreeMap<Topic, BTreeMap<String, Entry>>,
    /// The largest size of values that an episode drew from.
    value_bytes_max: u64,
    /// The replicas that an audit could not read, counted by the id of the reason.
    unaudited: BTreeMap<String, u64>,
}

fn without() -> Entry {
    Entry::bilingual("已被 --without 排除", NotTested::not_chosen("left out by --without"))
}

impl Scope {
    pub fn is_empty(&self) -> bool {
        self.items.is_empty()
    }

    fn item(&mut self, topic: Topic, name: &str) -> &mut Entry {
        self.items.entry(topic).or_default().entry(name.to_owned()).or_default()
    }

    fn count(&mut self, topic: Topic, name: &str, count: u64) {
        let item = self.item(topic, name);
        item.count = item.count.saturating_add(count);
        if item.count > 0 {
            (item.reason, item.why_zh) = (None, None);
        }
    }

    fn leave_out(&mut self, topic: Topic, name: &str, entry: impl Into<Entry>) {
        let item = self.item(topic, name);
        if item.count == 0 {
            *item = entry.into();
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
        self.leave_out(Topic::Data, &id(Feature::FunctionCoverage), NotTested::Unsupported { why });
    }

    /// The part that the host or `--without` has ruled out. More time would not add it, so a hunt reports it with any verdict.
    pub fn ruled_out(&self) -> Self {
        let mut faults = self.items.get(&Topic::Faults).cloned().unwrap_or_default();
        faults.retain(|_, item| {
            matches!(item.reason, Some(NotTested::Host { .. })) || item.reason == without().reason
        });
        Self { items: [(Topic::Faults, faults)].into(), ..Self::default() }
    }

    /// The faults that were not tested for another reason than time, each with that reason.
    pub fn faults_left_out(&self) -> BTreeMap<String, String> {
        let faults = self.items.get(&Topic::Faults).into_iter().flatten();
        faults.filter_map(|(name, item)| Some((name.clone(), item.reason.as_ref()?.why()))).collect()
    }

    pub fn add(&mut self, other: Scope) {
        for (topic, items) in other.items {
            for (name, entry) in items {
                self.count(topic, &name, entry.count);
                if entry.reason.is_some() {
                    self.leave_out(topic, &name, entry);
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
                let (reason, why_zh) = (item.reason.as_ref(), item.why_zh.as_deref());
                match gaps.iter_mut().find(|gap| gap.reason.map(NotTested::why) == reason.map(NotTested::why))
                {
                    Some(gap) => gap.items.push((*topic, name)),
                    None => gaps.push(Gap {
                        reason,
                        why_zh,
                        priority: Priority::of(reason),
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
    fn remedies(scope: &Scope) -> BTreeMap<&str, String> {
        let mut remedies = BTreeMap::new();
        for gap in scope.gaps() {
            remedies.extend(
                gap.items
                    .iter()
                    .map(|(_, name)| (*name, gap.reason.map_or(MORE_TIME.to_owned(), NotTested::why))),
            );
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
            ("deleted-keys", "`client.delete`"),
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
    fn a_gate_lists_the_rest_of_the_inventory_by_class() {
        let subject = minimal_store();
        let run = judge::Exercised { struck: [("partition".to_owned(), 1)].into(), ..Default::default() };
        let (tested, gaps) = of_gate(subject.suite(), [&run].into_iter());
        let why =
            |what: &str| gaps.iter().find(|gap| gap.item.to_string() == what).map(|gap| gap.reason.why());
        assert_eq!(Vec::from_iter(tested.iter().map(ToString::to_string)), ["`partition`", "a bad network"]);
        for what in ["`partition`", "a bad network", "`disk-full`"] {
            assert_eq!(why(what), None, "{what}");
        }
        for (what, remedy) in [
            ("`flap`", "`raftcheck hunt` tests"),
            ("a failing disk", "`raftcheck hunt` tests"),
            ("`bit-rot`", "`raftcheck hunt --with bit-rot"),
            ("a change of members", "`actions.remove-member`"),
            ("your own load", "add `load`"),
        ] {
            assert!(why(what).is_some_and(|why| why.contains(remedy)), "{what}: {gaps:#?}");
        }
    }

    #[test]
    fn no_key_of_the_json_is_a_phrase() {
        let scope = scope_of(&minimal_store());
        assert!(scope.items.values().flat_map(BTreeMap::keys).all(|id| !id.contains(' ')), "{scope:#?}");
        assert_eq!(serde_json::from_value::<Scope>(serde_json::json!(scope)).unwrap(), scope);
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
        assert_eq!(
            remedies(&without_fuse),
            [("disk-full", "no FUSE".into()), ("disk-slow", "no FUSE".into())].into()
        );
        let mut with_fuse = Scope::default();
        with_fuse.count(Topic::Faults, "disk-full", 2);
        with_fuse.count(Topic::Faults, "kill", 5);
        for (mut first, second) in [(without_fuse.clone(), with_fuse.clone()), (with_fuse, without_fuse)] {
            first.add(second);
            assert_eq!(first.tested(), [(Topic::Faults, vec![("kill", 5), ("disk-full", 2)])].into());
            assert_eq!(remedies(&first), [("disk-slow", "no FUSE".into())].into());
        }
    }
}
