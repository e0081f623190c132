//! `steps:` a scenario, and the `procedures:` that it calls.
//!
//! Invariant: names are followed in the order of the text, so that nothing is used before a step could have set it; a
//! procedure is read once for each call, with the types of its arguments, and put in its place. What a step needs of the
//! system is checked here, before anything starts. The page for authors is docs/reference/steps.md. Deliberately absent: doing.

mod args;
mod edits;
mod elect;
mod flow;
pub(super) mod keys;
mod network;
mod operations;
mod orders;
mod processes;
pub(crate) mod rule;
mod timers;
mod values;

use std::collections::{BTreeMap, BTreeSet};

use events::{EventKind, EventKinds};
use keys::{
    ATTEMPTS, BESIDE, BODY, FINISH, LABEL, LIMIT, MISSED, NOTE, OP_TIMEOUT, PROCEDURES, RULE, STEPS, TAKES,
    WITHIN,
};
use nemesis::faults::TWO_NAMES;
use script::check::{CheckContext, NameScope};
use script::expr::Function;
use script::model::{Script, ScriptStep, Verb};
use util::suggest;

use super::system::SystemSection;
use super::{DURATION, FAULTS};
use crate::diagnostics::{Diagnostic, Diagnostics, SourceSpan};
use crate::entries::Registry;
use crate::fields::{Fields, scalar};
use crate::tree::{MapEntry, YamlNode, YamlValue};

/// How deep procedures may call one another.
const CALLS_MAX: usize = 16;
/// The most steps of a suite, procedures put in their places.
const STEPS_MAX: usize = 10_000;

/// Whether a suite is a scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HasSteps {
    Yes,
    No,
}

/// The readable part of the scenario. An inner `None` in `value` means a suite without a scenario.
pub(super) struct Steps {
    pub(super) value: Option<Option<Script>>,
}

impl Steps {
    /// The labels of all steps; none without steps, and `None` where those could not be read.
    pub(super) fn labels(&self) -> Option<BTreeSet<&str>> {
        let mut labels = BTreeSet::new();
        if let Some(script) = self.value.as_ref()? {
            script.walk(&mut |step| labels.extend(step.label.as_deref()));
        }
        Some(labels)
    }
}

/// Whether the file has steps.
pub(super) fn scripted(root: &YamlNode) -> HasSteps {
    if STEPS.of(root).is_some() { HasSteps::Yes } else { HasSteps::No }
}

pub(super) fn read(
    suite: &mut Fields<'_>,
    scripted: HasSteps,
    system: &SystemSection<'_>,
    registry: &Registry,
    out: &mut Diagnostics,
) -> Steps {
    let (Some(entry), HasSteps::Yes) = (STEPS.take(suite), scripted) else {
        return Steps { value: Some(None) };
    };
    let before = out.len();
    let procedures = PROCEDURES.take(suite).map(|entry| procedures(entry, out)).unwrap_or_default();
    let within = WITHIN.read_or_default(suite, out);
    let op_timeout = OP_TIMEOUT.read_or_default(suite, out);
    let finish = FINISH.read(suite, out);
    let attempts = ATTEMPTS.read(suite, out);
    let rule = RULE.take(suite).and_then(|entry| rule::read(entry, registry, out));
    let mut steps = Steps { value: None };
    let mut reader = Reader::new(system, registry, procedures);
    let read = reader.steps(&entry.value, out);
    if read.as_ref().is_some_and(Vec::is_empty) {
        out.push(Diagnostic::new(entry.key_place.clone(), "a scenario without a step does nothing"));
    }
    reader.uncalled(out);
    if let (Some(read), Some(within), Some(op_timeout)) = (read, within, op_timeout)
        && out.len() == before
    {
        let op_timeout_ns = op_timeout.ns.max(1_000_000);
        let script = Script {
            steps: read,
            finish,
            within_ns: within.ns,
            op_timeout_ns,
            attempts,
            rule,
            ..Script::default()
        };
        steps.value = Some(Some(script));
    }
    steps
}

/// Whether `faults` has only faults of the first start. They are over before the first step, so they may stand beside steps.
pub(super) fn has_first_start_faults(root: &YamlNode) -> bool {
    let is_of_first_start = |step: &YamlNode| {
        let settings = step.entries().first().map(|fault| &fault.value);
        let during = settings.and_then(|settings| settings.entry("during"));
        match during.map(|during| &during.value.value) {
            Some(crate::tree::YamlValue::Scalar(stage)) => stage.text == "first-start",
            _ => false,
        }
    };
    match FAULTS.of(root).map(|faults| faults.value.entries()) {
        Some([only]) => {
            only.key == STEPS.name && crate::fields::items(&only.value).iter().all(is_of_first_start)
        }
        _ => false,
    }
}

/// Refuses what stands beside steps and has no meaning there.
pub(super) fn refuse(root: &YamlNode, out: &mut Diagnostics) {
    let YamlValue::Map(entries) = &root.value else { return };
    for entry in entries.iter().filter(|entry| [FAULTS.name, DURATION.name].contains(&entry.key.as_str())) {
        if entry.key == FAULTS.name && has_first_start_faults(root) {
            continue;
        }
        let message = format!("a suite with `steps` has no `{}`", entry.key);
        let help = match entry.key.as_str() {
            "faults" => {
                "a step begins a fault: `- fault: { network: { target: n1, delay: 50ms } }` with a `label`"
            }
            _ => "it ends when its steps have ended",
        };
        out.push(Diagnostic::new(entry.key_place.clone(), message).label("remove this").help(help));
    }
}

#[derive(Clone)]
struct Procedure<'n> {
    takes: Vec<&'n str>,
    steps: &'n YamlNode,
    place: &'n SourceSpan,
}

fn procedures<'n>(entry: &'n MapEntry, out: &mut Diagnostics) -> BTreeMap<&'n str, Procedure<'n>> {
    let YamlValue::Map(entries) = &entry.value.value else {
        let message = format!("`procedures` is a map from names to steps, not {}", entry.value.kind());
        out.push(Diagnostic::new(entry.value.place.clone(), message));
        return BTreeMap::new();
    };
    entries.iter().filter_map(|entry| Some((entry.key.as_str(), procedure(entry, out)?))).collect()
}

fn procedure<'n>(entry: &'n MapEntry, out: &mut Diagnostics) -> Option<Procedure<'n>> {
    let mut fields = Fields::new(&entry.value, format!("`{}`", entry.key), out)?.at(entry.key_place.clone());
    let takes = TAKES.take(&mut fields).map_or(&[][..], |takes| crate::fields::items(&takes.value));
    let takes: Option<Vec<&str>> =
        takes.iter().map(|node| Some(scalar(node, "the name of an argument", out)?.text.as_str())).collect();
    let steps = BODY.entry(&mut fields, out);
    fields.finish(out);
    Some(Procedure { takes: takes?, steps: &steps?.value, place: &entry.key_place })
}

/// Reads steps, and follows the names that they set.
struct Reader<'r, 'n> {
    system: &'r SystemSection<'r>,
    registry: &'r Registry,
    procedures: BTreeMap<&'n str, Procedure<'n>>,
    called: BTreeSet<&'n str>,
    /// The calls that are being put in their places.
    calls: Vec<String>,
    names: NameScope,
    /// Labels of faults, which can be healed.
    faults: BTreeSet<String>,
    /// Copies of data that have been made.
    copies: BTreeSet<String>,
    count: usize,
    /// Whether the last step `timers` has slowed clocks down.
    has_slow_timers: bool,
}

/// The verb of a step and its value.
struct Given<'n> {
    verb: &'static str,
    place: &'n SourceSpan,
    value: &'n YamlNode,
}

/// Reads what stands after a verb.
type ReadVerb<'r, 'n> =
    fn(&mut Reader<'r, 'n>, &Given<'n>, &mut Fields<'n>, &mut Diagnostics) -> Option<Verb>;

/// All verbs, in the order of the page, with a sentence and an example.
pub(crate) const VERBS: &[(&str, &str)] = &[
    ("kill", "Sends SIGKILL: `kill: n1`."),
    ("stop", "Sends SIGTERM and waits: `stop: n1`."),
    ("start", "Starts a node that is down, on its data: `start: { node: n1, rules: { pre_vote: full } }`."),
    ("start-twin", "Starts a second process for a node on a spare host: `start-twin: { node: n4, of: n1 }`."),
    ("restart", "Kills a node and starts it: `restart: n1`."),
    ("pause", "Sends SIGSTOP: `pause: n1`."),
    ("resume", "Sends SIGCONT: `resume: n1`."),
    ("power-loss", "Kills nodes, and drops their unsynced data: `power-loss: [n1, n2]`."),
    ("crash-at", "Makes a node kill itself at a failpoint: `crash-at: { node: n1, point: mid_apply }`."),
    ("hold-at", "Holds a node at a failpoint: `hold-at: { node: n1, point: before_fsync }`."),
    ("release", "Releases a node that is held at a failpoint: `release: n1`."),
    ("cut", "Cuts links: `cut: n1 <-> n3`, `cut: n1 -> clients`."),
    ("isolate", "Cuts a node from all others: `isolate: n1`."),
    ("partition", "Cuts the links between nodes that share no group: `partition: [[n1, n2], [n3]]`."),
    ("heal", "Heals links, or ends a fault: `heal: n1 <-> n3`, `heal: n1`, `heal: all`, `heal: LABEL`."),
    (
        "fault",
        "Begins any fault of `raftcheck list faults`: `fault: { network: { target: n1, delay: 50ms } }` with a `label`.",
    ),
    (
        "hold-messages",
        "Holds messages of the Raft protocol back: `hold-messages: { type: vote-reply, to: n1 }` with a `label`.",
    ),
    ("drop-messages", "Drops messages: `drop-messages: { type: heartbeat, from: n1, to: n2, count: 3 }`."),
    ("duplicate-messages", "Delivers messages twice: `duplicate-messages: { type: vote-reply, to: n1 }`."),
    ("delay-messages", "Delays messages: `delay-messages: { to: n1, by: 50ms }`."),
    (
        "record-messages",
        "Keeps copies of messages: `record-messages: { type: append-entries, to: n2 }` with a `label`.",
    ),
    ("release-messages", "Delivers held messages: `release-messages: LABEL`."),
    ("discard-messages", "Drops held messages: `discard-messages: LABEL`."),
    ("replay-messages", "Delivers recorded messages again: `replay-messages: LABEL`."),
    ("campaign", "Tells a node to stand for election: `campaign: n1`."),
    ("elect", "Repeats elections until one of the named nodes leads: `elect: n1`, `elect: [n3, n2]`."),
    ("transfer", "Tells a leader to hand leadership over: `transfer: { from: n1, to: n2 }`."),
    ("snapshot", "Tells a node to take a snapshot: `snapshot: n1`."),
    ("timers", "Says whether elections begin by themselves: `timers: manual`, `timers: armed`."),
    ("hold-fsync", "Holds the syncs of a node's log: `hold-fsync: n1`."),
    ("release-fsync", "Releases the held syncs: `release-fsync: n1`."),
    ("poke", "Overwrites a leader's index for a follower: `poke: { at: n1, of: n2, next-index: 1 }`."),
    ("add-member", "Adds a member: `add-member: { at: n1, node: n4, part: learner }`."),
    ("promote", "Makes a learner a voter: `promote: { at: n1, node: n4 }`."),
    ("remove-member", "Removes a member: `remove-member: { at: n1, node: n2 }`."),
    ("change-members", "Makes these nodes the voters: `change-members: { at: n1, to: [n1, n4, n5] }`."),
    ("lose-vote", "Removes the vote of a stopped node: `lose-vote: n2`."),
    ("lose-term", "Removes the term and vote of a stopped node: `lose-term: n2`."),
    (
        "edit-hard-state",
        "Sets the term and vote of a stopped node: `edit-hard-state: { node: n2, term: 7, voted-for: none }`.",
    ),
    ("truncate-log", "Removes the last entries of a stopped node: `truncate-log: { node: n2, entries: 1 }`."),
    (
        "seed-log",
        "Gives a stopped node a log with entries of these terms: `seed-log: { node: n1, terms: [1, 1, 4] }`.",
    ),
    ("corrupt-record", "Flips a bit of an entry: `corrupt-record: { node: n1, index: 3 }`."),
    ("torn-write", "Leaves a part of the last write: `torn-write: { node: n1, keep: 20 }`."),
    ("wipe", "Removes all data of a stopped node: `wipe: n2`."),
    ("copy-data", "Makes a named copy of a stopped node's data: `copy-data: { node: n1, to: yesterday }`."),
    (
        "restore-data",
        "Replaces a stopped node's data with a copy: `restore-data: { node: n2, from: yesterday, of: n1 }`.",
    ),
    ("swap-data", "Swaps the data of two stopped nodes: `swap-data: { node: n1, with: n2 }`."),
    ("flip-bits", "Flips bits of a file: `flip-bits: { node: n1, file: wal/*, bits: 1 }`."),
    ("delete-file", "Removes a file: `delete-file: { node: n1, file: wal/* }`."),
    ("put", "Writes: `put: { at: n1, key: k, value: 1, expect: ok }`."),
    (
        "poison",
        "Writes an entry that some replicas cannot apply: `poison: { at: n1, key: k, value: 1, only: n2 }`.",
    ),
    ("get", "Reads: `get: { at: n1, key: k }`."),
    ("delete", "Removes a key: `delete: { key: k }`."),
    ("cas", "Compares and sets: `cas: { key: k, from: 1, to: 2 }`."),
    ("append", "Appends to a list: `append: { key: l, value: 1 }`."),
    ("add", "Adds to a set: `add: { key: s, value: 1 }`."),
    ("members", "Reads a set: `members: { key: s }`."),
    ("lock", "Takes a lock: `lock: { at: n1, key: l, client: a, ttl: 300ms, as: t }`."),
    ("unlock", "Gives a lock back: `unlock: { key: l, client: a }`."),
    (
        "grant-lease",
        "Writes a key that expires, beside the workload `lease`: `grant-lease: { key: k, value: 1, ttl: 20s }`.",
    ),
    (
        "begin",
        "Begins an operation or an order, and does not wait for it: `begin: { put: { key: k, value: 1 }, as: w }`.",
    ),
    ("retry", "Sends an operation again, with the same session and number: `retry: { op: w, at: n2 }`."),
    (
        "wait",
        "Waits for a moment, a time or a condition: `wait: elected`, `wait: 2s`, `wait: role(n1) = leader@1` with `within`, `for`, `then`, `else`.",
    ),
    ("assert", "Demands a condition: `assert: term(n1) = 1`."),
    (
        "violation",
        "States that the store has violated a check: `violation: { of: term-monotonic, says: TEXT, proof: [LABEL] }`.",
    ),
    ("if", "Takes one of two branches: `if: role(n1) = leader` with `then`, `else`."),
    ("let", "Binds names: `let: { L: leader(), \"F1, F2\": others(L) }`."),
    ("repeat", "Repeats steps: `repeat: 3` with `do`, `until`."),
    ("for-each", "Runs steps for each node: `for-each: { F: others(n1) }` with `do`."),
    ("parallel", "Runs lists of steps side by side: `parallel: [[...], [...]]`."),
    ("call", "Runs a procedure: `call: elect` with `with: { node: n1 }`."),
];

pub(crate) fn verbs() -> Vec<&'static str> {
    VERBS.iter().map(|(verb, _)| *verb).collect()
}

impl<'r, 'n> Reader<'r, 'n> {
    fn new(
        system: &'r SystemSection<'r>,
        registry: &'r Registry,
        procedures: BTreeMap<&'n str, Procedure<'n>>,
    ) -> Self {
        Self {
            system,
            registry,
            procedures,
            called: BTreeSet::new(),
            calls: Vec::new(),
            names: NameScope::default(),
            faults: BTreeSet::new(),
            copies: BTreeSet::new(),
            count: 0,
            has_slow_timers: false,
        }
    }

    fn check_context(&self) -> CheckContext<'_> {
        let entry = self.system.entry;
        CheckContext {
            names: &self.names,
            nodes: self.system.hosts(),
            points: entry.map_or(&[], |entry| entry.failpoints),
            conditions: entry
                .iter()
                .flat_map(|entry| &entry.facts.conditions)
                .map(|own| &*own.name)
                .collect(),
            tells: entry.map_or(Function::ALL, |entry| &entry.tells),
            events: entry.map_or(EventKinds::of(EventKind::ALL), |entry| {
                entry.facts.events.visible().and(entry.facts.events.reported)
            }),
            logged: match entry {
                // Only the store's own program, whose patterns come first, makes events.
                Some(entry) => (entry.facts.roles.iter())
                    .filter_map(|role| role.logs.sets.first())
                    .flat_map(|set| set.events.iter().map(|(event, _)| *event))
                    .collect(),
                None => stores::logs::LogEvent::ALL.to_vec(),
            },
            system: entry.map_or("the system", |entry| entry.entry.name),
        }
    }

    /// A list of steps, each read even if an earlier one is wrong.
    fn steps(&mut self, node: &'n YamlNode, out: &mut Diagnostics) -> Option<Vec<ScriptStep>> {
        match &node.value {
            YamlValue::List(items) => {
                let read: Vec<Option<ScriptStep>> = items.iter().map(|item| self.step(item, out)).collect();
                read.into_iter().collect()
            }
            YamlValue::Null => Some(Vec::new()),
            _ => {
                let message = format!("expected a list of steps, not {}", node.kind());
                let help = "begin each step with a `-`: `- campaign: n1`";
                out.push(Diagnostic::new(node.place.clone(), message).help(help));
                None
            }
        }
    }

    fn step(&mut self, node: &'n YamlNode, out: &mut Diagnostics) -> Option<ScriptStep> {
        self.count += 1;
        if self.count > STEPS_MAX {
            let message = format!("the scenario has more than {STEPS_MAX} steps once its calls are expanded");
            out.push(Diagnostic::new(node.place.clone(), message));
            return None;
        }
        let YamlValue::Map(entries) = &node.value else {
            let message = format!("a step is a verb with its arguments, not {}", node.kind());
            out.push(Diagnostic::new(node.place.clone(), message).help("write for example `- campaign: n1`"));
            return None;
        };
        let given = self.verb(node, entries, out)?;
        let before = out.len();
        let mut fields = Fields::new(node, "this step", out)?.at(given.place.clone());
        fields.take(given.verb).or_else(|| fields.take(nemesis::faults::registry_name(given.verb)));
        let label = LABEL.take(&mut fields).and_then(|entry| self.fresh(&entry.value, "a label", out));
        let [note, missed] = [NOTE, MISSED].map(|key| key.read(&mut fields, out));
        let within_ns = LIMIT.read(&mut fields, out).map(|time| time.ns);
        let verb = if verbs().contains(&given.verb) {
            reader_of(given.verb)(self, &given, &mut fields, out)
        } else {
            self.action(&given, out)
        };
        fields.finish(out);
        self.set_label(label.as_deref(), verb.as_ref(), &given, out);
        if out.len() != before {
            return None;
        }
        let verb = verb?;
        let text = match &verb {
            // The step log has its sentence, with the names filled in.
            Verb::Violation { check, .. } => format!("{}: {check}", given.verb),
            _ => format!("{}: {}", given.verb, args::shown(given.value)),
        };
        // The place of the verb; `number_lines` makes a line of it.
        Some(ScriptStep { line: given.place.range.start, text, label, note, missed, within_ns, verb })
    }

    /// The one key of a step that is its verb.
    fn verb(&self, node: &'n YamlNode, entries: &'n [MapEntry], out: &mut Diagnostics) -> Option<Given<'n>> {
        // An action of the store file is a verb only where no other one is: its name may be that of an argument.
        let has_verb = entries.iter().any(|entry| verbs().contains(&verb_name(&entry.key)));
        let system = if has_verb { None } else { self.system.entry };
        let actions = system.into_iter().flat_map(|system| system.facts.actions());
        let all: Vec<&str> =
            verbs().into_iter().chain(actions.map(|action| stores::intern::text(&action.name))).collect();
        let is_verb = |entry: &&MapEntry| all.contains(&verb_name(&entry.key));
        let mut found = entries.iter().filter(is_verb);
        match (found.next(), found.next()) {
            (Some(entry), None) => {
                let verb = all.into_iter().find(|verb| *verb == verb_name(&entry.key))?;
                Some(Given { verb, place: &entry.key_place, value: &entry.value })
            }
            (Some(first), Some(second)) => {
                let message =
                    format!("a step has one verb, and this has two: `{}` and `{}`", first.key, second.key);
                let help = format!("begin the next step with a `-` of its own: `- {}: ...`", second.key);
                out.push(
                    Diagnostic::new(second.key_place.clone(), message).label("the second verb").help(help),
                );
                None
            }
            (None, _) => {
                let strange = entries.iter().find(|entry| !BESIDE.contains(&entry.key.as_str()));
                match strange {
                    None => {
                        out.push(
                            Diagnostic::new(node.place.clone(), "this step has no verb")
                                .help("write for example `- campaign: n1`"),
                        );
                    }
                    Some(entry) => {
                        let label = suggest::did_you_mean(&entry.key, &all)
                            .unwrap_or_else(|| "unknown verb".to_owned());
                        let message = format!("there is no verb `{}`", entry.key);
                        let help = match entry.key.as_str() {
                            "sleep" => {
                                "wait for the condition that the next step needs, or give a step a `label: cut` and `wait: elapsed(cut) >= 2s`"
                            }
                            _ => {
                                "the verbs are listed in docs/reference/steps.md, and by `raftcheck list steps`"
                            }
                        };
                        out.push(Diagnostic::new(entry.key_place.clone(), message).label(label).help(help));
                    }
                }
                None
            }
        }
    }

    /// Makes the label of a step known to the steps after it.
    fn set_label(
        &mut self,
        label: Option<&str>,
        verb: Option<&Verb>,
        given: &Given<'_>,
        out: &mut Diagnostics,
    ) {
        let mut actions = self.system.entry.into_iter().flat_map(|system| system.facts.actions());
        let has_no_end = actions.any(|action| action.name == given.verb && !action.has_undo);
        let needs = matches!(verb, Some(Verb::Fault { .. })) && !has_no_end
            || matches!(given.verb, "hold-messages" | "record-messages");
        match label {
            None if needs => {
                let help = "write for example `label: slow` beside it, and end it with that name";
                let message = format!("a step `{}` needs a label", given.verb);
                out.push(Diagnostic::new(given.place.clone(), message).help(help));
            }
            None => {}
            Some(label) => {
                self.names.labels.insert(label.to_owned());
                match verb {
                    Some(Verb::Fault { .. }) => drop(self.faults.insert(label.to_owned())),
                    Some(Verb::Messages { .. }) => drop(self.names.messages.insert(label.to_owned())),
                    _ => {}
                }
            }
        }
    }

    /// A name that the author gives: a word that means nothing else.
    fn fresh(&self, node: &YamlNode, what: &str, out: &mut Diagnostics) -> Option<String> {
        let text = &scalar(node, what, out)?.text;
        if let Err(why) = args::is_name(text) {
            out.push(Diagnostic::new(node.place.clone(), format!("`{text}` cannot be {what}")).label(why));
            return None;
        }
        Some(text.clone())
    }

    /// Procedures that nobody calls are read anyway, with arguments of any type.
    fn uncalled(&mut self, out: &mut Diagnostics) {
        let left: Vec<(&str, Procedure<'n>)> = self
            .procedures
            .iter()
            .filter(|(name, _)| !self.called.contains(*name))
            .map(|(name, procedure)| (*name, procedure.clone()))
            .collect();
        for (name, procedure) in left {
            let message = format!("no step calls the procedure `{name}`");
            out.push(Diagnostic::new(procedure.place.clone(), message).label("remove it, or call it"));
        }
    }
}

/// The verb for either name of a fault that has two.
pub fn verb_name(name: &str) -> &str {
    TWO_NAMES.iter().find(|(fault, _)| *fault == name).map_or(name, |(_, verb)| verb)
}

/// The function that reads the argument of this verb.
fn reader_of<'r, 'n>(verb: &str) -> ReadVerb<'r, 'n> {
    match verb {
        "kill" | "stop" | "pause" | "resume" => Reader::signal,
        "start" | "restart" => Reader::start,
        "start-twin" => Reader::start_twin,
        "power-loss" => Reader::power_loss,
        "crash-at" | "hold-at" => Reader::failpoint,
        "release" => Reader::release,
        "cut" => Reader::cut,
        "isolate" => Reader::isolate,
        "partition" => Reader::partition,
        "heal" => Reader::heal,
        "fault" => Reader::fault,
        "hold-messages" | "drop-messages" | "duplicate-messages" | "delay-messages" | "record-messages" => {
            Reader::messages
        }
        "release-messages" | "discard-messages" | "replay-messages" => Reader::held,
        "campaign" | "snapshot" | "hold-fsync" | "release-fsync" => Reader::plain_order,
        "elect" => Reader::elect,
        "transfer" => Reader::transfer,
        "timers" => Reader::timers,
        "poke" => Reader::poke,
        "add-member" | "promote" | "remove-member" => Reader::member,
        "change-members" => Reader::change_members,
        "lose-vote" | "lose-term" | "wipe" => Reader::plain_edit,
        "edit-hard-state" | "truncate-log" | "seed-log" | "corrupt-record" | "torn-write" => Reader::log_edit,
        "copy-data" | "restore-data" | "swap-data" | "flip-bits" | "delete-file" => Reader::data_edit,
        "begin" => Reader::begin,
        "retry" => Reader::retry,
        "wait" => Reader::wait,
        "assert" => Reader::assert,
        "violation" => Reader::violation,
        "if" => Reader::decide,
        "let" => Reader::bind,
        "repeat" => Reader::repeat,
        "for-each" => Reader::for_each,
        "parallel" => Reader::parallel,
        "call" => Reader::call,
        _ => Reader::operation,
    }
}
