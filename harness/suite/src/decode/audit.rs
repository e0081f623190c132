//! `audit:` whether every replica is read at the end.

use super::AUDIT;
use super::faults::FaultsSection;
use super::steps::HasSteps;
use super::system::SystemSection;
use super::workload::WorkloadSection;
use crate::audit::{AuditUse, SETTINGS, WORKLOADS_WITH_PLAIN_KEYS};
use crate::diagnostics::{Diagnostic, Diagnostics};
use crate::fields::Fields;
use crate::model::FaultPlan;
use crate::settings;
use crate::tree::{YamlNode, YamlValue};

/// `None` if the suite has no such section, or if a problem was reported.
pub(super) fn read(
    root: &YamlNode,
    suite: &mut Fields<'_>,
    scripted: HasSteps,
    system: &SystemSection<'_>,
    workload: &WorkloadSection<'_>,
    faults: &FaultsSection,
    out: &mut Diagnostics,
) -> Option<AuditUse> {
    if let Some(step) = faults.value.iter().flatten().flat_map(FaultPlan::writes).next() {
        super::writes::demand_audit(root, step, out);
    }
    let entry = AUDIT.take(suite)?;
    let place = &entry.key_place;
    let mut fields = match entry.value.value {
        YamlValue::Null => Fields::none("`audit`", place.clone()),
        _ => Fields::new(&entry.value, "`audit`", out)?.at(place.clone()),
    };
    let read = settings::read(SETTINGS, &mut fields, &system.scope(), out);
    fields.finish(out);
    let audit = AuditUse::new(&read?.params)?;

    let mut refuse = |message: &str, help: &str| out.push(Diagnostic::new(place.clone(), message).help(help));
    if scripted == HasSteps::Yes {
        refuse("`audit` cannot follow `steps`", "read the replicas with `get` steps, or use `faults`");
    }
    if system.entry.is_some_and(|store| !store.facts.has_registers) {
        refuse("`audit` needs a store with `read` and `write`", "add them under `client` in the store file");
    }
    let mut kinds = workload.entry.iter().chain(&workload.also).map(|workload| workload.entry.name);
    if audit.from.is_some()
        && let Some(name) = kinds.find(|name| !WORKLOADS_WITH_PLAIN_KEYS.contains(name))
    {
        let help = format!("remove `from`, or use {}", util::suggest::one_of(&WORKLOADS_WITH_PLAIN_KEYS));
        refuse(&format!("the workload `{name}` needs a new cluster"), &help);
    }
    Some(audit)
}
