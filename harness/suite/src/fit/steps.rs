//! The one pass that leaves steps out: for `only-if`, `unless`, `worst-case` and `optional`.
//!
//! Whether a store can take an optional step is up to the reader of suites. It reads a trial copy, in which the place of each such step
//! is its number, so a lack that it reports there names the step.
//! Invariant: a step without these keys stays. If the store cannot take it, the reader refuses the suite and names the missing key.

use std::collections::BTreeSet;

use stores::system::StoreFacts;
use yaml::key::{Key, Read};

use super::capabilities::{self, Capabilities};
use super::edit::{remove, scalar_at};
use super::{Case, Needs, Source};
use crate::conditions::{ONLY_IF, OPTIONAL, Optional, UNLESS, WORST_CASE};
use crate::decode;
use crate::diagnostics::{Diagnostics, SourceSpan};
use crate::tree::{YamlNode, YamlValue};

const KEYS: [&str; 4] = [ONLY_IF.name, UNLESS.name, WORST_CASE.name, OPTIONAL.name];
/// In a trial copy, an optional step has this many bytes of its own. No file is that long.
const TRIAL_BYTES: usize = 1 << 32;

/// Whether a step below this node has one of the keys.
pub(super) fn has_conditions(node: &YamlNode) -> bool {
    match &node.value {
        YamlValue::List(steps) => {
            steps.iter().any(|step| KEYS.iter().any(|key| step.entry(key).is_some()) || has_conditions(step))
        }
        YamlValue::Map(entries) => entries.iter().any(|entry| has_conditions(&entry.value)),
        YamlValue::Scalar(_) | YamlValue::Null => false,
    }
}

/// Reports the mistakes in the conditions below this node.
pub(super) fn check(node: &YamlNode, out: &mut Diagnostics) {
    let selection = Selection {
        capabilities: &Capabilities::default(),
        case: Case::Worst,
        store: &StoreFacts::default(),
    };
    Pass::new(&selection, node, &BTreeSet::new(), false, out).node(&mut node.clone());
}

/// What decides which steps stay.
pub(super) struct Selection<'a> {
    pub(super) capabilities: &'a Capabilities,
    pub(super) case: Case,
    pub(super) store: &'a StoreFacts,
}

#[derive(Default)]
pub(super) struct Selected {
    pub(super) left_out: Vec<DroppedStep>,
    /// The measurements on which the conditions depend.
    pub(super) needs: Needs,
}

/// A step that is not for this store.
pub(super) struct DroppedStep {
    place: SourceSpan,
    why: String,
}

impl DroppedStep {
    pub(super) fn sentence(&self, source: &Source) -> String {
        let line = source.text.bytes().take(self.place.range.start).filter(|byte| *byte == b'\n').count() + 1;
        format!("{}:{line}: this step is left out, because {}", source.file, self.why)
    }
}

impl Selection<'_> {
    /// Removes the steps of a cell that are not for the store, and the keys of the others. `read` gives the diagnostics of a tree.
    pub(super) fn apply(
        &self,
        root: &mut YamlNode,
        read: &dyn Fn(&YamlNode) -> Diagnostics,
        out: &mut Diagnostics,
    ) -> Selected {
        let mut refused = BTreeSet::new();
        // One refusal may hide another.
        loop {
            let mut trial = root.clone();
            if self.pass(&mut trial, &refused, true, &mut Diagnostics::default()).0 == 0 {
                break;
            }
            let (known, found) = (refused.len(), read(&trial));
            let lacks = found.all().iter().filter(|problem| !problem.lacks.is_empty());
            refused.extend(
                lacks.map(|problem| problem.place.range.start / TRIAL_BYTES).filter(|number| *number > 0),
            );
            if refused.len() == known {
                break;
            }
        }
        self.pass(root, &refused, false, out).1
    }

    /// Returns the number of optional steps too.
    fn pass(
        &self,
        root: &mut YamlNode,
        refused: &BTreeSet<usize>,
        is_trial: bool,
        out: &mut Diagnostics,
    ) -> (usize, Selected) {
        let mut pass = Pass::new(self, root, refused, is_trial, out);
        pass.node(root);
        if pass.has_dropped {
            // The reader refuses a procedure that no step calls.
            decode::drop_uncalled(root);
        }
        (pass.optional_steps, pass.selected)
    }
}

struct Pass<'a> {
    selection: &'a Selection<'a>,
    /// The kind of the workload, if the suite has one.
    workload: Option<String>,
    /// The numbers of the optional steps that the reader has refused. They are counted from 1.
    refused: &'a BTreeSet<usize>,
    is_trial: bool,
    optional_steps: usize,
    has_dropped: bool,
    selected: Selected,
    out: &'a mut Diagnostics,
}

impl<'a> Pass<'a> {
    fn new(
        selection: &'a Selection<'a>,
        root: &YamlNode,
        refused: &'a BTreeSet<usize>,
        is_trial: bool,
        out: &'a mut Diagnostics,
    ) -> Self {
        let workload =
            root.entry("workload").and_then(|workload| scalar_at(&workload.value, "kind")).map(str::to_owned);
        Self {
            selection,
            workload,
            refused,
            is_trial,
            optional_steps: 0,
            has_dropped: false,
            selected: Selected::default(),
            out,
        }
    }

    /// Fits the lists below a node, and returns whether the store can take all that stays.
    fn node(&mut self, node: &mut YamlNode) -> bool {
        match &mut node.value {
            YamlValue::List(steps) => self.list(steps),
            YamlValue::Map(entries) => entries
                .iter_mut()
                .fold(true, |all, entry| self.node(&mut entry.value) & self.has_verb(&entry.key) & all),
            YamlValue::Scalar(_) | YamlValue::Null => true,
        }
    }

    fn list(&mut self, steps: &mut Vec<YamlNode>) -> bool {
        let count = steps.len();
        let fitted = Vec::from_iter(steps.drain(..).filter_map(|step| self.step(step)));
        // If the store can take none of the alternatives, the first one stays, so that the reader names its key.
        let mut needs_alternative =
            !fitted.iter().any(|(_, optional, fits)| *optional == Optional::OneOf && *fits);
        let mut all_fit = true;
        for (step, optional, fits) in fitted {
            if fits
                || optional == Optional::No
                || (optional == Optional::OneOf && std::mem::take(&mut needs_alternative))
            {
                all_fit &= fits;
                steps.push(step);
            } else {
                self.selected
                    .left_out
                    .push(DroppedStep { place: step.place, why: "the store cannot take it".to_owned() });
            }
        }
        self.has_dropped |= steps.len() < count;
        all_fit
    }

    /// A step without its conditions, and whether the store can take it. `None` if a condition excludes it.
    fn step(&mut self, mut step: YamlNode) -> Option<(YamlNode, Optional, bool)> {
        let is_worst = self.take(&mut step, &WORST_CASE);
        let optional = self.take(&mut step, &OPTIONAL).unwrap_or(Optional::No);
        let unmet = [(ONLY_IF.name, true), (UNLESS.name, false)]
            .map(|(key, must_have)| self.unmet(&mut step, key, must_have));
        let mut is_refused = false;
        if optional != Optional::No {
            self.optional_steps += 1;
            is_refused = self.refused.contains(&self.optional_steps);
            if self.is_trial {
                let start = self.optional_steps * TRIAL_BYTES;
                step.move_to(&SourceSpan::file(start..start + 1));
            }
        }
        // The conditions inside an excluded step are checked too, but their steps need no sentence of their own.
        let sentences = self.selected.left_out.len();
        let fits = self.node(&mut step) && !is_refused;
        let unmet = unmet.into_iter().flatten().next();
        if unmet.is_none() && is_worst.is_none_or(|is_worst| is_worst == (self.selection.case == Case::Worst))
        {
            return Some((step, optional, fits));
        }
        self.selected.left_out.truncate(sentences);
        self.selected.left_out.extend(unmet.map(|why| DroppedStep { place: step.place, why }));
        None
    }

    /// Removes a key from a step, and returns its value.
    fn take<F: Read>(&mut self, step: &mut YamlNode, key: &Key<F>) -> Option<F::Value> {
        let value = key.form.read(key.of(step)?, self.out);
        remove(step, key.name);
        value
    }

    /// Removes a condition from a step, and says why the store does not meet it.
    fn unmet(&mut self, step: &mut YamlNode, key: &str, must_have: bool) -> Option<String> {
        let names = capabilities::read(&remove(step, key)?, self.out);
        names.iter().for_each(|name| capabilities::add_need(name, &mut self.selected.needs));
        let name = names.iter().find(|name| self.selection.capabilities.has(name) != must_have)?;
        Some(format!("the store {} the capability `{name}`", if must_have { "lacks" } else { "has" }))
    }

    /// What the reader cannot tell by a lack: one history has one model, and an action that a store does not have is no verb at all.
    fn has_verb(&self, verb: &str) -> bool {
        match (verb, self.workload.as_deref()) {
            ("put" | "cas" | "delete", Some(workload)) => workload == "register",
            ("get", Some(workload)) => matches!(workload, "register" | "append"),
            ("checkpoint", _) => self.selection.store.actions().any(|action| action.name == verb),
            _ => true,
        }
    }
}
