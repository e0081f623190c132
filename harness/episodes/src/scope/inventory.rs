//! Lists what a store could be tested for, before the first run. The suite reader says which keys a store file lacks for each item.

use events::moment::Moment;
use judge::{Feature, Resource};
use nemesis::faults::RESTORE_BACKUP;
use nemesis::traits::{ACTION, FaultClass};
use rundir::CRASH_AT;
use stores::facts::{Addressing, Keeps, Speaker};
use suite::{NotTested, Problems};
use yaml::diagnostics::StoreLack;

use super::{Entry, Scope, Topic, id};
use crate::fault_patterns;
use crate::optional_fault::OptionalFault;
use crate::situations::choice::Offer;
use crate::situations::{READ_ERROR, Situation};
use crate::subject::{FaultSource, Subject};

/// The remedy for the workloads that need calls of their own. One line for each would bury the rest.
fn more_calls() -> Entry {
    unsupported(
        "如果存储支持这类调用，请把它们加入 `client`（见 raftcheck list store-keys）",
        "if the store has such calls, add them to `client` (see raftcheck list store-keys)",
    )
}

fn only_in_suites() -> Entry {
    let why = "a hunt injects these only if it is given a suite that names them";
    Entry::bilingual("只有搜索的套件列出了这些故障，才会注入", NotTested::not_chosen(why))
}

fn not_of_this_store() -> Entry {
    unsupported("这个存储不支持", "not possible with this store")
}

fn add_keys(keys: &[impl AsRef<str>]) -> Entry {
    NotTested::missing_keys(keys).into()
}

fn add_option(option: &str) -> Entry {
    NotTested::NotChosen { why: format!("add {option}"), option: Some(option.to_owned()) }.into()
}

fn unsupported(zh: &str, en: &str) -> Entry {
    Entry::bilingual(zh, NotTested::unsupported(en))
}

fn lacks(problems: &Problems) -> impl Iterator<Item = &StoreLack> {
    problems.all().iter().flat_map(|problem| &problem.lacks)
}

/// Whether more keys in the store file would solve these problems.
fn lacks_only_keys(problems: &Problems) -> bool {
    lacks(problems).next().is_some() && lacks(problems).all(|lack| matches!(lack, StoreLack::Key(_)))
}

impl Scope {
    /// The initial scope of a hunt. A hunt of a store lists all that it could test. A suite defines its own
    /// scope, so its hunt lists only the faults of `--without`.
    pub fn of(subject: &Subject, offer: &Offer) -> Self {
        let mut scope = Self::default();
        if subject.faults == FaultSource::Patterns {
            scope = Self::of_faults_and_application(subject);
            scope.list_variants_of_faults(subject, offer);
            scope.list_situations(subject, offer);
            scope.list_workloads(subject);
            scope.list_data(subject);
            scope.list_variations(subject);
            for resource in Resource::ALL {
                scope.count(Topic::Leaks, &id(resource), 0);
                if !subject.fails_on_leaks {
                    scope.leave_out(Topic::Leaks, &id(resource), add_option("--fail-on-leaks"));
                }
            }
        }
        for name in &subject.without {
            scope.leave_out(Topic::Faults, name, super::without());
        }
        scope
    }

    /// The part of the inventory that does not depend on how a hunt draws its episodes.
    pub(super) fn of_faults_and_application(subject: &Subject) -> Self {
        let mut scope = Self::default();
        scope.list_faults(subject);
        scope.list_application(subject);
        scope.list_undrawn_faults(subject);
        let facts = subject.suite().system.facts();
        facts.harmless_actions().for_each(|action| scope.count(Topic::Faults, &action.name, 0));
        scope
    }

    fn list_application(&mut self, subject: &Subject) {
        let facts = subject.suite().system.facts();
        if !facts.has_store_file || facts.exercise.is_some() {
            return;
        }
        let ids = if facts.speaker == Speaker::Program { "client.request-ids" } else { "{request-id}" };
        let parts: [(_, _, _, &[&str]); 4] = [
            (Topic::Workloads, id(Feature::OwnLoad), facts.load.is_none(), &["load"]),
            (
                Topic::Workloads,
                id(Feature::OwnInvariants),
                facts.invariants().next().is_none(),
                &["invariants"],
            ),
            (Topic::Workloads, id(Feature::RetryingClients), facts.request_ids.is_empty(), &[ids]),
            (
                Topic::Faults,
                RESTORE_BACKUP.to_owned(),
                facts.restore.is_none(),
                &["actions.backup", "actions.restore"],
            ),
        ];
        for (topic, id, lacks_keys, keys) in parts {
            self.count(topic, &id, 0);
            if lacks_keys {
                self.leave_out(topic, &id, add_keys(keys));
            }
        }
    }

    fn list_faults(&mut self, subject: &Subject) {
        let mut system = subject.suite().system.clone();
        system.nodes = subject.sizes[0];
        for kind in fault_patterns::drawn_kinds() {
            // By default it aims at a failpoint, which only the bundled node has.
            let settings = if kind.name == CRASH_AT { "point: any" } else { "" };
            match subject.store.read_steps(&format!("{}: {{ {settings} }}", kind.name), &system) {
                // Episodes of a store without a file remove members with `change-members`.
                Ok(_) if kind.name == "remove-member" && !subject.store.has_file() => {}
                _ if [ACTION, RESTORE_BACKUP].contains(&kind.name) => {}
                Ok(_) => self.count(Topic::Faults, kind.name, 0),
                Err(problems) => self.list_refused_fault(kind.name, &problems),
            }
        }
        for fault in OptionalFault::DAMAGE {
            self.count(Topic::Faults, fault.name(), 0);
            if !subject.with.contains(&fault) {
                self.leave_out(Topic::Faults, fault.name(), add_option("--with bit-rot,lost-files"));
            }
        }
        if subject.suite().system.facts().addressing == Addressing::NamesAndOwnAddress
            && !subject.with.contains(&OptionalFault::NewAddress)
        {
            self.leave_out(Topic::Faults, "change-address", add_option("--with new-address"));
        }
        self.count(Topic::Faults, OptionalFault::StallThread.name(), 0);
        if !subject.with.contains(&OptionalFault::StallThread) {
            self.leave_out(
                Topic::Faults,
                OptionalFault::StallThread.name(),
                add_option("--with stall-thread"),
            );
        }
        if let Some(why) = cluster::stalls::NO_BREAKPOINTS {
            self.exclude_faults(&[&id(Feature::FaultsInFunctions)], suite::Lack::Other, why);
        }
        self.count(Topic::Faults, "upgrade", 0);
        if subject.old_version().is_none() {
            self.leave_out(Topic::Faults, "upgrade", add_option("--upgrade-from PROGRAM"));
        }
    }

    /// Lists a fault that the suite reader has refused, with the keys that the store file lacks. A fault that
    /// no key would allow does not apply to the store, and is listed only if it restarts a node.
    fn list_refused_fault(&mut self, fault: &str, problems: &Problems) {
        // Each store has its own fault for changes of members, and that one is listed.
        let restarts = nemesis::traits::of(fault)
            .is_some_and(|traits| traits.can_end_process && traits.class != Some(FaultClass::MEMBERS));
        let mut keys = Vec::new();
        for lack in lacks(problems) {
            match lack {
                StoreLack::Key(key) if !keys.contains(&key) => keys.push(key),
                StoreLack::Key(_) => {}
                StoreLack::Unsupported(why) if restarts => {
                    return self.leave_out(Topic::Faults, fault, NotTested::unsupported(why));
                }
                StoreLack::Unsupported(_) => return,
            }
        }
        if !keys.is_empty() {
            self.leave_out(Topic::Faults, fault, add_keys(&keys));
        }
    }

    /// The rest of the registry, so that no fault is missing from both lists.
    fn list_undrawn_faults(&mut self, subject: &Subject) {
        let mut system = subject.suite().system.clone();
        (system.nodes, system.spares) = (subject.sizes[0], 1);
        for kind in nemesis::faults::registry() {
            let is_listed =
                self.items.get(&Topic::Faults).is_some_and(|faults| faults.contains_key(kind.name));
            // These two are listed under the names of their actions, and under those of `--with`.
            if is_listed || [ACTION, OptionalFault::DAMAGING_FAULT].contains(&kind.name) {
                continue;
            }
            let reason = match subject.store.read_steps(&format!("{}: {{}}", kind.name), &system) {
                Err(problems) if !lacks_only_keys(&problems) => not_of_this_store(),
                _ => only_in_suites(),
            };
            self.leave_out(Topic::Faults, kind.name, reason);
        }
    }

    fn list_variants_of_faults(&mut self, subject: &Subject, offer: &Offer) {
        if offer.faults.iter().any(|fault| fault == READ_ERROR) {
            self.count(Topic::Faults, READ_ERROR, 0);
        }
        if crate::topic::can_remove_a_member_for_good(subject)
            && offer.faults.iter().any(|fault| fault == "remove-member")
        {
            self.count(Topic::Data, &id(Feature::FewerMembers), 0);
        }
    }

    fn list_situations(&mut self, subject: &Subject, offer: &Offer) {
        let nodes = subject.sizes.iter().copied().max().unwrap_or(1);
        for situation in Situation::ALL.into_iter().filter(|situation| *situation != Situation::Other) {
            let description = situation.description();
            let unseen =
                description.moment.filter(|needed| subject.moments().all(|moment| moment != *needed));
            let reason = match unseen {
                _ if offer.situations.contains(&situation) => {
                    self.count(Topic::Situations, description.id, 0);
                    continue;
                }
                _ if nodes < description.nodes_min => {
                    add_option(&format!("--nodes {}", description.nodes_min))
                }
                _ if !subject.store.has_file() => not_of_this_store(),
                Some(Moment::Snapshot | Moment::Install) => add_keys(&["logs"]),
                Some(_) => add_keys(&["leader"]),
                None if situation == Situation::NewMembers && subject.without.is_empty() => {
                    add_keys(&["actions.add-member", "actions.remove-member"])
                }
                None if subject.without.is_empty() => not_of_this_store(),
                None => super::without(),
            };
            self.leave_out(Topic::Situations, description.id, reason);
        }
    }

    fn list_workloads(&mut self, subject: &Subject) {
        for kind in workloads::registry().iter().map(|kind| kind.name) {
            if subject.bases.iter().any(|base| base.workload.kind == kind) {
                self.count(Topic::Workloads, kind, 0);
            } else if subject.store.has_file() {
                let remedy = if kind == "lease" { add_keys(&["client.grant-lease"]) } else { more_calls() };
                self.leave_out(Topic::Workloads, kind, remedy);
            } else {
                self.leave_out(Topic::Workloads, kind, not_of_this_store());
            }
        }
    }

    fn list_data(&mut self, subject: &Subject) {
        let has_call = |call: &str| subject.store.has_call(call);
        for feature in [Feature::ManyKeys, Feature::EarlierFiles, Feature::DeletedKeys] {
            let name = &id(feature);
            self.count(Topic::Data, name, 0);
            if !has_call("read") || !has_call("write") {
                self.leave_out(Topic::Data, name, add_keys(&["client.read", "client.write"]));
            } else if feature == Feature::DeletedKeys && !has_call("delete") {
                self.leave_out(Topic::Data, name, add_keys(&["client.delete"]));
            } else if feature == Feature::EarlierFiles
                && let Some((zh, en)) = crate::grown::obstacle_to_reuse(subject)
            {
                self.leave_out(Topic::Data, name, unsupported(zh, en));
            }
        }
        self.list_values(subject);
    }

    /// Lists the clusters and the file system that only the key `hunt` allows. A file with that key has made its choice.
    fn list_variations(&mut self, subject: &Subject) {
        let facts = subject.suite().system.facts();
        if facts.hunt.has_strict_directories {
            self.count(Topic::Data, &id(Feature::UnsyncedNames), 0);
        }
        if subject.allows_single_node {
            self.count(Topic::Clusters, "1", 0);
        }
        if !subject.store.has_file() || facts.hunt.is_stated {
            return;
        }
        if facts.keeps != Keeps::Nothing {
            self.leave_out(Topic::Data, &id(Feature::UnsyncedNames), add_keys(&["hunt"]));
        }
        for nodes in
            [1, 5].into_iter().filter(|nodes| facts.sizes.is_empty() && !subject.sizes.contains(nodes))
        {
            self.leave_out(Topic::Clusters, &nodes.to_string(), add_keys(&["hunt"]));
        }
    }

    /// Lists the sizes of values. Call it again when a probe has found them.
    pub fn list_values(&mut self, subject: &Subject) {
        let large = self.item(Topic::Data, &id(Feature::LargeValues));
        (large.reason, large.why_zh) = (None, None);
        if subject.value_range.largest_bytes == 0 {
            let remedy = if subject.stated_value_range().is_some() {
                unsupported(
                    "`client.limits.value-size` 只允许较小的值",
                    "`client.limits.value-size` allows only small values",
                )
            } else if subject.store.has_file() {
                add_keys(&["client.limits.value-size"])
            } else {
                unsupported("只有用存储文件描述的存储才支持", "only a store file can have them")
            };
            self.leave_out(Topic::Data, &id(Feature::LargeValues), remedy);
        }
        if subject.value_range.has_empty {
            self.count(Topic::Data, &id(Feature::EmptyValues), 0);
        }
    }
}
