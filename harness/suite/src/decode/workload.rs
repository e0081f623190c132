//! `workload:` what the clients do, how many they are, and how fast.

use checker::params::{Params, SettingType};
use script::model::Script;
use serde_json::{Value, json};
use stores::isolation::TransactionOptions;
use util::suggest;
use yaml::forms::{Count, Custom, Parsed};
use yaml::key::{Derived, Key, key, keys};
use yaml::shape::{any_of, anything, described, either, some};

use super::forms::{Time, Timed};
use super::steps::HasSteps;
use super::system::SystemSection;
use super::{Section, WORKLOAD, misfit, shapes, unknown};
use crate::diagnostics::{Diagnostic, Diagnostics, SourceSpan, StoreLack};
use crate::entries::{Registry, WorkloadEntry};
use crate::fields::{Fields, items, scalar};
use crate::model::{SCRIPTED, WorkloadUse};
use crate::scalars;
use crate::settings::{self, malformed};
use crate::tree::MapEntry;

keys! {
    fn workload_keys(registry: &Registry);

    /// The name of the workload.
    const KIND: Key<Custom> = key("kind", Custom(anything)).required("kind: register");
    /// How many clients.
    const CLIENTS: Key<Count> = key("clients", Count(1, workloads::CLIENTS_MAX as u64)).or("10");
    /// Operations per second over all clients, or `max` for as many as they can.
    const RATE: Key<Parsed<Rate>> =
        key("rate", Parsed(|| either(json!({ "const": RATE_MAX }), shapes::of_type(SettingType::Rate)), rate)).or("400/s");
    /// The longest that one call may take until its outcome is unknown.
    pub(super) const OP_TIMEOUT: Key<Time> = key("op-timeout", Time::above_zero("1s", "every call would time out")).or("1s");
    /// Further workloads, which share the clients.
    const ALSO: Section = key("also", Derived(further_shape));
}

pub(super) fn shape(registry: &Registry) -> Value {
    let keys = workload_keys(registry);
    any_of(registry.workloads.iter().map(|WorkloadEntry { entry, .. }| {
        let mut keys = keys.clone();
        keys.retain(|key| key.name != ALSO.name || workloads::takes_further_kinds(entry.name));
        shapes::selected(entry, KIND.name, keys)
    }))
}

fn further_shape(registry: &Registry) -> Value {
    let further = workloads::further_kinds().filter_map(|kind| registry.workload(kind));
    some(described(
        "A further workload.",
        any_of(further.flat_map(|one| shapes::named(&one.entry, Vec::new()))),
    ))
}

/// The functions that change nothing.
const READS: [&str; 2] = ["read", "members"];
/// The word for no limit on the rate.
const RATE_MAX: &str = "max";

/// How fast the clients are.
pub(crate) struct Rate {
    /// Operations per second; `None` for no limit.
    pub(crate) per_second: Option<f64>,
}

/// The readable part of the workload.
#[derive(Default)]
pub(super) struct WorkloadSection<'v> {
    pub(super) value: Option<WorkloadUse>,
    pub(super) entry: Option<&'v WorkloadEntry>,
    pub(super) also: Vec<&'v WorkloadEntry>,
    pub(super) clients: Option<usize>,
    pub(super) rate: Option<Rate>,
    pub(super) op_timeout: Option<Timed>,
    pub(super) transaction_options: TransactionOptions,
}

impl<'v> WorkloadSection<'v> {
    /// Reads `also`, after the first kind and the clients.
    fn read_further(
        &mut self,
        also: &MapEntry,
        scripted: HasSteps,
        system: &SystemSection<'_>,
        registry: &'v Registry,
        out: &mut Diagnostics,
    ) -> Vec<(String, Params)> {
        let (first, list) = (self.entry.map_or("", |first| first.entry.name), items(&also.value));
        let obstacles = [
            (scripted == HasSteps::Yes, "a scenario has only one workload"),
            (system.entry.is_some_and(|store| store.facts.converges_ns.is_some()), "this store `converges`"),
            (!workloads::takes_further_kinds(first), "this kind of workload runs only alone"),
        ];
        if let Some((_, why)) = obstacles.iter().find(|(applies, _)| *applies) {
            let message = format!("`also` is not possible: {why}");
            out.push(
                Diagnostic::new(also.key_place.clone(), message)
                    .help("give each workload a suite of its own"),
            );
        }
        if self.clients.is_some_and(|clients| clients <= list.len()) {
            let help = format!("write `clients: {}`, or more", list.len() + 1);
            out.push(Diagnostic::new(also.key_place.clone(), "each workload needs a client").help(help));
        }
        let mut left = Vec::from_iter(workloads::further_kinds().filter(|kind| *kind != first));
        let mut read_one = |item| {
            let named = super::named(item, "workload", "- lease: { ttl: 3s }", out)?;
            let Some(at) = left.iter().position(|kind| *kind == named.name) else {
                out.push(unknown(named.place, "further workload", named.name, &left));
                return None;
            };
            let found = registry.workload(left.remove(at))?;
            self.also.push(found);
            let mut fields = named.fields(out)?;
            let read = settings::read(found.entry.settings, &mut fields, &system.scope(), out);
            fields.finish(out);
            check_calls(found, read.as_ref()?, self.clients?, system, named.place, out);
            Some((named.name.to_owned(), read?.params))
        };
        list.iter().filter_map(&mut read_one).collect()
    }

    /// Gives a scenario without clients an empty workload, because every run must have one.
    pub(super) fn come_after(&mut self, script: &Script) {
        if self.value.is_none() && self.entry.is_none() {
            self.value = Some(WorkloadUse {
                kind: SCRIPTED.to_owned(),
                clients: 0,
                rate: None,
                op_timeout_ns: script.op_timeout_ns,
                settings: Params::default(),
                also: Vec::new(),
            });
        }
    }
}

pub(super) fn read<'v>(
    suite: &mut Fields<'_>,
    scripted: HasSteps,
    system: &SystemSection<'_>,
    registry: &'v Registry,
    out: &mut Diagnostics,
) -> WorkloadSection<'v> {
    let mut workload = WorkloadSection::default();
    let given = match scripted {
        HasSteps::Yes => WORKLOAD.take(suite),
        HasSteps::No => WORKLOAD.require(suite, "workload: { kind: register }", out),
    };
    let Some(entry) = given else { return workload };
    let Some(fields) = Fields::new(&entry.value, "`workload`", out) else { return workload };
    let mut fields = fields.at(entry.key_place.clone());
    let kind = KIND.entry(&mut fields, out);
    workload.clients = CLIENTS.read_or_default(&mut fields, out).map(|clients| clients as usize);
    workload.rate = RATE.read_or_default(&mut fields, out);
    workload.op_timeout = OP_TIMEOUT.read_or_default(&mut fields, out);
    let Some(kind) = kind else { return workload };
    let Some(name) = scalar(&kind.value, "the name of a workload", out).map(|scalar| &scalar.text) else {
        return workload;
    };
    let Some(found) = registry.workload(name) else {
        let names: Vec<&str> = registry.workloads.iter().map(|workload| workload.entry.name).collect();
        out.push(unknown(&kind.value.place, "workload", name, &names));
        return workload;
    };
    workload.entry = Some(found);
    let read = settings::read(found.entry.settings, &mut fields, &system.scope(), out);
    let also =
        ALSO.take(&mut fields).map(|also| workload.read_further(also, scripted, system, registry, out));
    fields.finish(out);
    let (Some(read), Some(clients)) = (read, workload.clients) else { return workload };
    check_calls(found, &read, clients, system, &kind.value.place, out);
    workload.transaction_options = TransactionOptions::of(&read.params);
    refuse_options_without_sql(workload.transaction_options, system, &kind.value.place, out);
    let called = (found.functions)(&read.params);
    if scripted == HasSteps::No && called.iter().all(|function| READS.contains(function)) {
        let message = "these clients only read, and without writes no answer can be wrong";
        out.push(
            Diagnostic::new(kind.value.place.clone(), message)
                .help("give a function that writes a weight in `mix`"),
        );
    }
    if let (Some(rate), Some(op_timeout)) = (&workload.rate, &workload.op_timeout) {
        workload.value = Some(WorkloadUse {
            kind: name.clone(),
            clients,
            rate: rate.per_second,
            op_timeout_ns: op_timeout.ns,
            settings: read.params,
            also: also.unwrap_or_default(),
        });
    }
    workload
}

/// Only raftcheck's own SQL client can choose a level or a node, or pause within a transaction.
fn refuse_options_without_sql(
    options: TransactionOptions,
    system: &SystemSection<'_>,
    place: &SourceSpan,
    out: &mut Diagnostics,
) {
    if let Some(store) = system.entry.filter(|store| store.facts.sql.is_none())
        && options != TransactionOptions::default()
    {
        let why =
            format!("`level`, `reads` and `pause` need a SQL client, and {} has none", store.entry.name);
        out.push(
            Diagnostic::new(place.clone(), &why).help("remove them").lacks([StoreLack::Unsupported(why)]),
        );
    }
}

fn rate(entry: &MapEntry, out: &mut Diagnostics) -> Option<Rate> {
    let text = &scalar(&entry.value, "a rate such as `400/s`, or `max`", out)?.text;
    let rate = (text != RATE_MAX).then(|| scalars::rate(text)).transpose().map_err(|error| {
        let mistake = malformed(entry.value.place.clone(), &entry.key, text, error);
        out.push(mistake.help("`max` stands for as many as the clients can"));
    });
    Some(Rate { per_second: rate.ok()? })
}

/// Reports settings that do not fit together, and calls that the system cannot perform.
fn check_calls(
    workload: &WorkloadEntry,
    read: &settings::LocatedSettings,
    clients: usize,
    system: &SystemSection<'_>,
    place: &SourceSpan,
    out: &mut Diagnostics,
) {
    if let Err(why) = (workload.build)(&read.params, clients, 0) {
        out.push(misfit(&why, read, place));
    }
    let Some(system) = system.entry else { return };
    let ops = system.facts.ops;
    let called = (workload.functions)(&read.params);
    let missing: Vec<&str> = called.into_iter().filter(|function| !ops.contains(function)).collect();
    if missing.is_empty() {
        return;
    }
    let name = workload.entry.name;
    let on = system.entry.name;
    let message =
        format!("the workload `{name}` calls {}, which `{on}` cannot perform", suggest::one_of(&missing));
    let help = format!("`{on}` performs {}", suggest::one_of(ops));
    let lacks = missing.into_iter().map(crate::lacks::of_function);
    out.push(Diagnostic::new(place.clone(), message).help(help).lacks(lacks));
}
