//! Several workloads in one run, each with clients and keys of its own.
//!
//! Invariant: the name of a key says which workload it belongs to. So each check can be given the calls that it is about, from the
//! history alone.

use vocabulary::{Key, Op, Outcome, ProcessId, Reply};

use crate::step::{Context, Step, Workload};

/// The kinds that can run beside another one. All their keys begin with this text and a digit.
const KEY_PREFIXES: [(&str, &str); 8] = [
    ("set", "s"),
    ("append", "l"),
    ("counter", "c"),
    ("lock", "k"),
    ("queue", "q"),
    ("log", "g"),
    ("watch", "w"),
    ("lease", "lease-"),
];

/// The kinds that can be further workloads.
pub fn further_kinds() -> impl Iterator<Item = &'static str> {
    KEY_PREFIXES.into_iter().map(|(kind, _)| kind)
}

/// Whether further workloads can run beside this kind. Registers have keys of many forms, so they can only come first.
pub fn takes_further_kinds(kind: &str) -> bool {
    kind == "register" || further_kinds().any(|further| further == kind)
}

/// The position among `kinds` of the workload that has this key. The first one has all keys that no other one has.
pub fn owner<'k>(kinds: impl IntoIterator<Item = &'k str>, key: &Key) -> usize {
    let fits = |(_, prefix): &(&str, &str)| {
        key.0.strip_prefix(prefix).is_some_and(|rest| rest.starts_with(|sign: char| sign.is_ascii_digit()))
    };
    let Some((kind, _)) = KEY_PREFIXES.into_iter().find(fits) else { return 0 };
    kinds.into_iter().position(|other| other == kind).unwrap_or(0)
}

/// The workloads of a run whose calls a check judges: the workloads that have the check by default, or else those that allow it.
/// So `linearizable` does not demand a FIFO order of a queue that runs beside registers.
pub fn judged_by<'k>(kinds: impl IntoIterator<Item = &'k str>, check: &str) -> Vec<&'static str> {
    let mut kinds = Vec::from_iter(kinds.into_iter().filter_map(crate::find));
    let is_default = kinds.iter().any(|kind| kind.checks.contains(&check));
    kinds.retain(|kind| if is_default { kind.checks } else { kind.optional_checks }.contains(&check));
    kinds.into_iter().map(|kind| kind.name).collect()
}

/// Workloads side by side. Each gets a block of clients with consecutive numbers, which are at home at different nodes.
pub struct Mixed {
    kinds: Vec<&'static str>,
    workloads: Vec<Box<dyn Workload>>,
    clients: usize,
}

impl Mixed {
    /// Each workload comes with the name of its kind, and was built for all `clients`, so that no two of them write the same value.
    pub fn new(parts: Vec<(&'static str, Box<dyn Workload>)>, clients: usize) -> Self {
        let (kinds, workloads) = parts.into_iter().unzip();
        Self { kinds, workloads, clients }
    }

    fn owner(&self, op: &Op) -> usize {
        owner(self.kinds.iter().copied(), op.key())
    }
}

impl Workload for Mixed {
    fn next(&mut self, cx: &Context) -> Step {
        let block = cx.client * self.workloads.len() / self.clients;
        self.workloads[block].next(cx)
    }

    fn completed(&mut self, process: ProcessId, op: &Op, outcome: &Outcome) {
        let owner = self.owner(op);
        self.workloads[owner].completed(process, op, outcome);
    }

    fn final_reads(&mut self) -> Vec<Op> {
        self.workloads.iter_mut().flat_map(|workload| workload.final_reads()).collect()
    }

    fn next_final_read(&mut self, answered: &Op, reply: &Reply) -> Option<Op> {
        let owner = self.owner(answered);
        self.workloads[owner].next_final_read(answered, reply)
    }

    fn follow_up(&self, update: &Op, reply: &Reply) -> Option<Op> {
        self.workloads[self.owner(update)].follow_up(update, reply)
    }
}

#[cfg(test)]
mod tests {
    use vocabulary::params::Param;

    use super::*;
    use crate::testing;

    #[test]
    fn each_key_belongs_to_the_workload_that_has_made_it() {
        let kinds = Vec::from_iter(["register"].into_iter().chain(further_kinds()));
        for (position, name) in kinds.iter().enumerate() {
            let kind = crate::find(name).unwrap();
            let mut params = testing::defaults(kind);
            params.0.entry("value-size".to_owned()).and_modify(|size| *size = Param::Count(1 << 16));
            params.0.entry("write-once".to_owned()).and_modify(|share| *share = Param::Number(0.3));
            let run = testing::run(kind, &params, 5, 11, 2000);
            for op in run.calls.iter().map(|call| &call.op).chain(&run.final_reads) {
                assert_eq!(owner(kinds.iter().copied(), op.key()), position, "{op:?}");
            }
        }
    }

    #[test]
    fn each_workload_gets_a_block_of_clients() {
        let part = |name| {
            let kind = crate::find(name).unwrap();
            (kind.name, (kind.build)(&testing::defaults(kind), 7, 1).unwrap())
        };
        let mut mixed = Mixed::new(["register", "watch", "lease"].map(part).into(), 7);
        let owners = Vec::from_iter((0..7).map(|client| {
            match mixed.next(&Context { client, process: ProcessId(client as u64), now_ns: 0 }) {
                Step::Call(op) => mixed.owner(&op),
                other => panic!("{other:?}"),
            }
        }));
        assert_eq!(owners, [0, 0, 0, 1, 1, 2, 2]);
    }
}
