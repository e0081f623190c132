//! Verbs that are operations of clients: `put`, `get`, `delete`, `cas`, `append`, `add`, `members`, `lock`, `unlock`,
//! `grant-lease`, `begin`, `retry`.

use script::expr::{Text, Type};
use script::model::{
    AnsweredBy, OpExpect, OpFunction, Retries, RunMode, ScriptCall, StepOperation, Verb, Via, WriteUse,
};
use stores::system::ReadMode;
use util::suggest;
use vocabulary::lease;
use yaml::forms::parsed;

use super::super::{named, unknown};
use super::args::{choice, duration, one_of, possible, required};
use super::keys::FOR;
use super::orders::LONG;
use super::{Given, Reader};
use crate::diagnostics::{Diagnostic, Diagnostics};
use crate::fields::{Fields, items, scalar};
use crate::scalars;
use crate::tree::{YamlNode, YamlValue};

/// How long an operation has to stay open to count as pending, where the step says nothing.
const PENDING_NS: u64 = 200_000_000;

const FUNCTIONS: [(&str, OpFunction); 11] = [
    ("put", OpFunction::Put),
    ("poison", OpFunction::Put),
    ("get", OpFunction::Get),
    ("delete", OpFunction::Delete),
    ("cas", OpFunction::Cas),
    ("append", OpFunction::Append),
    ("add", OpFunction::Add),
    ("members", OpFunction::Members),
    ("lock", OpFunction::Lock),
    ("unlock", OpFunction::Unlock),
    ("grant-lease", OpFunction::GrantLease),
];

const MODES: [(&str, Option<ReadMode>); 4] = [
    ("log", Some(ReadMode::Log)),
    ("read-index", Some(ReadMode::ReadIndex)),
    ("lease", Some(ReadMode::Lease)),
    ("local", Some(ReadMode::Local)),
];

const RETRIES: [(&str, Retries); 2] = [("none", Retries::None), ("by-hand", Retries::ByHand)];

const VIA: [(&str, Via); 2] = [("any", Via::Any), ("leader", Via::Leader)];

const ANSWERED_BY: [(&str, AnsweredBy); 2] = [("node", AnsweredBy::Node), ("any", AnsweredBy::Any)];

const OUTCOMES: [(&str, OpExpect); 4] = [
    ("ok", OpExpect::Ok),
    ("failed", OpExpect::Failed),
    ("unknown", OpExpect::Unknown),
    ("pending", OpExpect::Pending),
];

/// The longest value: the whole of it stands in the history.
const VALUE_BYTES_MAX: u64 = 16 << 20;

/// The possible types of an operation's value.
const VALUE: [Type; 2] = [Type::Number, Type::Reply];
/// The possible types of a read's expected result.
const SEEN: [Type; 4] = [Type::Number, Type::Reply, Type::Numbers, Type::Vote];

impl<'r, 'n> Reader<'r, 'n> {
    pub(super) fn operation(
        &mut self,
        given: &Given<'n>,
        beside: &mut Fields<'n>,
        out: &mut Diagnostics,
    ) -> Option<Verb> {
        let fields = self.map(given, out)?;
        let pending_ns = FOR.read(beside, out).map_or(PENDING_NS, |time| time.ns);
        let (operation, fields) = self.operation_of(given.verb, fields, RunMode::Foreground, out);
        fields.finish(out);
        let mut operation = operation?;
        operation.pending_ns = pending_ns;
        Some(Verb::Operation(operation))
    }

    /// `begin: { put: { ... }, as: w }`, `begin: { add-member: { ... }, as: x }`
    pub(super) fn begin(
        &mut self,
        given: &Given<'n>,
        _: &mut Fields<'n>,
        out: &mut Diagnostics,
    ) -> Option<Verb> {
        let mut outer = self.map(given, out)?;
        let name =
            outer.take("as").and_then(|entry| self.fresh(&entry.value, "the name of an operation", out));
        let inner = FUNCTIONS.iter().find_map(|(word, _)| Some((*word, outer.take(word)?)));
        let order = LONG.iter().find_map(|word| Some((*word, outer.take(word)?)));
        outer.finish(out);
        if let (None, Some((verb, entry))) = (inner, order) {
            return self.begun_order(verb, entry, name, out);
        }
        let Some((word, entry)) = inner else {
            let message = "`begin` names no operation and no order that takes its time";
            let help = "write `begin: { put: { key: k, value: 1 }, as: w }`";
            out.push(Diagnostic::new(given.place.clone(), message).help(help));
            return None;
        };
        let fields = Fields::new(&entry.value, format!("`{word}`"), out)?.at(entry.key_place.clone());
        let (operation, fields) = self.operation_of(word, fields, RunMode::Background, out);
        fields.finish(out);
        let mut operation = operation?;
        if name.is_some() {
            operation.name = name;
        }
        self.has_begun(&operation);
        if !operation.expect.is_empty() || operation.sees.is_some() {
            let message = "nothing can be expected of an operation that only begins";
            let help = "wait for it: `wait: acked(w)`";
            out.push(Diagnostic::new(given.place.clone(), message).help(help));
            return None;
        }
        Some(Verb::Operation(operation))
    }

    fn operation_of(
        &mut self,
        word: &str,
        mut fields: Fields<'n>,
        run_mode: RunMode,
        out: &mut Diagnostics,
    ) -> (Option<StepOperation>, Fields<'n>) {
        let read = self.operation_fields(word, &mut fields, run_mode, out);
        if let Some(operation) = &read {
            self.has_begun(operation);
        }
        (read, fields)
    }

    /// Registers the name of an operation, so that later steps can refer to it.
    fn has_begun(&mut self, operation: &StepOperation) {
        let Some(name) = &operation.name else { return };
        self.names.operations.insert(name.clone());
        match operation.call.function {
            OpFunction::Lock => self.names.locks.insert(name.clone(), operation.call.key.clone()),
            _ => self.names.locks.remove(name),
        };
    }

    fn operation_fields(
        &self,
        word: &str,
        fields: &mut Fields<'n>,
        run_mode: RunMode,
        out: &mut Diagnostics,
    ) -> Option<StepOperation> {
        let function = FUNCTIONS.iter().find(|(name, _)| *name == word)?.1;
        self.can_perform(function, fields, out);
        let is_read = matches!(function, OpFunction::Get | OpFunction::Members);
        let at = self.optional(fields, "at", &[Type::Node], out);
        let (answered_by, via) = if matches!(at, Ok(Some(_))) {
            (one_of(fields, "answered-by", AnsweredBy::Node, ANSWERED_BY, out), Some(Via::Any))
        } else {
            (Some(AnsweredBy::Node), one_of(fields, "via", Via::Any, VIA, out))
        };
        let key = required(fields, ("key", "key: k"), out, key);
        let (value, expected) = self.values(function, fields, out);
        let bytes = match function {
            OpFunction::Put => possible(fields, "bytes", None, out, value_bytes),
            _ => Some(None),
        };
        let ttl_seconds = match function {
            OpFunction::GrantLease => required(fields, ("ttl", "ttl: 20s"), out, |node, out| {
                self.lease_seconds(node, out).map(Some)
            }),
            _ => Some(None),
        };
        let whom = at.as_ref().ok().and_then(Option::as_ref).map(drop);
        let write_mode = self.write_mode(word, whom, fields, out);
        let fresh = |what: &'static str| {
            move |node: &YamlNode, out: &mut Diagnostics| self.fresh(node, what, out).map(Some)
        };
        let name = possible(fields, "as", None, out, fresh("the name of an operation"));
        let expect = possible(fields, "expect", Vec::new(), out, expectations);
        let seen = |node: &YamlNode, out: &mut Diagnostics| self.value(node, &SEEN, out).map(Some);
        let sees = if is_read { possible(fields, "sees", None, out, seen) } else { Some(None) };
        let mode = if is_read { one_of(fields, "mode", None, MODES, out) } else { Some(None) };
        let timeout = |node: &YamlNode, out: &mut Diagnostics| duration(node, "timeout", out).map(Some);
        let timeout_ns = possible(fields, "timeout", None, out, timeout);
        let whose = fresh("the name of a client");
        let client = match function {
            OpFunction::Lock | OpFunction::Unlock => required(fields, ("client", "client: a"), out, whose),
            _ => possible(fields, "client", None, out, whose),
        };
        let retries = one_of(fields, "retries", Retries::None, RETRIES, out);
        Some(StepOperation {
            call: ScriptCall {
                function,
                key: key?,
                value: value?,
                expected: expected?,
                bytes: bytes?,
                ttl_seconds: ttl_seconds?,
            },
            at: at.ok()?,
            answered_by: answered_by?,
            via: via?,
            name: name?,
            expect: expect?,
            sees: sees?,
            timeout_ns: timeout_ns?,
            mode: mode?,
            write_mode: write_mode?,
            client: client?,
            retries: retries?,
            run_mode,
            pending_ns: PENDING_NS,
        })
    }

    /// Reads the options of a write, apart from its value. Only a write that goes to one named node can have options.
    fn write_mode(
        &self,
        word: &str,
        at: Option<()>,
        fields: &mut Fields<'n>,
        out: &mut Diagnostics,
    ) -> Option<WriteUse> {
        let place = fields.place().clone();
        let before = out.len();
        let mode = match word {
            "poison" => self.optional(fields, "only", &[Type::Node], out).ok().map(WriteUse::Poison)?,
            "put" => match (fields.take("ttl"), fields.take("token")) {
                (None, None) => WriteUse::Plain,
                (Some(ttl), None) => ends_after(&ttl.value, out)?,
                (None, Some(token)) => self.token(&token.value, out)?,
                (Some(_), Some(token)) => {
                    let message = "a write with a `token` cannot expire";
                    out.push(Diagnostic::new(token.key_place.clone(), message).label("there is a `ttl` too"));
                    return None;
                }
            },
            "lock" => possible(fields, "ttl", WriteUse::Plain, out, ends_after)?,
            _ => return Some(WriteUse::Plain),
        };
        if mode == WriteUse::Plain {
            return Some(mode);
        }
        if at.is_none() {
            let message = format!("a `{word}` that is more than a plain one turns to one node");
            out.push(Diagnostic::new(place.clone(), message).help("add for example `at: n1`"));
        }
        if let Some(system) = self.system.entry.filter(|system| !system.facts.has_write_modes) {
            let message = format!("`{}` knows no such writes", system.entry.name);
            out.push(Diagnostic::new(place, message).label("this step can never be taken"));
        }
        (out.len() == before).then_some(mode)
    }

    /// The TTL of a lease. It is raised to the shortest one that the store file states, so that a portable scenario fits any store.
    fn lease_seconds(&self, node: &YamlNode, out: &mut Diagnostics) -> Option<u32> {
        let ttl_ns = duration(node, "ttl", out)?;
        let least_ns = self.system.entry.and_then(|system| system.facts.limits.stated_lease_ttl_ns());
        let seconds =
            lease::whole_seconds(ttl_ns).and(lease::whole_seconds(ttl_ns.max(least_ns.unwrap_or(0))));
        seconds.map_err(|why| out.push(Diagnostic::new(node.place.clone(), why))).ok()
    }

    /// The operation whose token a write carries.
    fn token(&self, node: &YamlNode, out: &mut Diagnostics) -> Option<WriteUse> {
        let by = &scalar(node, "the name of an operation that takes a lock", out)?.text;
        if let Some(lock) = self.names.locks.get(by) {
            return Some(WriteUse::Fenced { lock: lock.clone(), by: by.clone() });
        }
        let known: Vec<&str> = self.names.locks.keys().map(String::as_str).collect();
        out.push(match (self.names.operations.contains(by), known.as_slice()) {
            (true, _) => Diagnostic::new(node.place.clone(), format!("`{by}` takes no lock"))
                .label("only that is answered with a token"),
            (false, []) => Diagnostic::new(node.place.clone(), format!("there is no lock operation `{by}`"))
                .label("no step before takes a lock under a name")
                .help(format!("name it: `lock: {{ at: n1, key: l, client: a, as: {by} }}`")),
            (false, known) => unknown(&node.place, "lock operation", by, known),
        });
        None
    }

    /// Reads the value to write, and the value that is expected to be there.
    fn values(
        &self,
        function: OpFunction,
        fields: &mut Fields<'n>,
        out: &mut Diagnostics,
    ) -> (Option<Option<Text>>, Option<Option<Text>>) {
        let mut needed = |name, example| {
            let entry = fields.require(name, example, out)?;
            self.value(&entry.value, &VALUE, out).map(Some)
        };
        match function {
            OpFunction::Put | OpFunction::Append | OpFunction::Add | OpFunction::GrantLease => {
                (needed("value", "value: 1"), Some(None))
            }
            OpFunction::Cas => {
                let expected = needed("from", "from: 1");
                (needed("to", "to: 2"), expected)
            }
            OpFunction::Get
            | OpFunction::Delete
            | OpFunction::Members
            | OpFunction::Lock
            | OpFunction::Unlock => (Some(None), Some(None)),
        }
    }

    fn can_perform(&self, function: OpFunction, fields: &Fields<'n>, out: &mut Diagnostics) {
        let Some(system) = self.system.entry else { return };
        let ops = system.facts.ops;
        if !ops.contains(&function.name()) {
            let message = format!("`{}` cannot perform {}", system.entry.name, function.name());
            let help = format!("it performs {}", suggest::one_of(ops));
            let lack = crate::lacks::of_function(function.name());
            out.push(Diagnostic::new(fields.place().clone(), message).help(help).lacks([lack]));
        }
    }

    pub(super) fn retry(
        &mut self,
        given: &Given<'n>,
        _: &mut Fields<'n>,
        out: &mut Diagnostics,
    ) -> Option<Verb> {
        let mut fields = self.map(given, out)?;
        let op = fields.require("op", "op: w", out);
        let at = self.optional(&mut fields, "at", &[Type::Node], out);
        let expect = possible(&mut fields, "expect", Vec::new(), out, expectations);
        fields.finish(out);
        let op = op?;
        let name = &scalar(&op.value, "the name of an operation", out)?.text;
        if !self.names.operations.contains(name) {
            let known: Vec<&str> = self.names.operations.iter().map(String::as_str).collect();
            out.push(unknown(&op.value.place, "operation", name, &known));
            return None;
        }
        Some(Verb::Retry { op: name.clone(), at: at.ok()?, expect: expect? })
    }
}

/// The key of an operation, as it stands there.
pub(super) fn key(node: &YamlNode, out: &mut Diagnostics) -> Option<String> {
    let text = &scalar(node, "a key", out)?.text;
    if text.is_empty() {
        out.push(Diagnostic::new(node.place.clone(), "a key has at least one character"));
        return None;
    }
    Some(text.clone())
}

/// `ttl`: stores count in milliseconds.
fn ends_after(node: &YamlNode, out: &mut Diagnostics) -> Option<WriteUse> {
    duration(node, "ttl", out).map(|ns| WriteUse::Expiring(ns.div_ceil(1_000_000)))
}

/// How many bytes a value is made to have.
fn value_bytes(node: &YamlNode, out: &mut Diagnostics) -> Option<Option<usize>> {
    let bytes =
        parsed(node, "bytes", "a size such as `64KiB`", |text| scalars::size(text, 1, VALUE_BYTES_MAX), out)?;
    usize::try_from(bytes).ok().map(Some)
}

fn expectations(node: &YamlNode, out: &mut Diagnostics) -> Option<Vec<OpExpect>> {
    if let YamlValue::Map(_) = &node.value {
        let named = named(node, "outcome", "expect: ok", out)?;
        out.push(Diagnostic::new(named.place.clone(), "`expect` is a word or a list of words"));
        return None;
    }
    let read: Vec<Option<OpExpect>> =
        items(node).iter().map(|item| choice(item, "expect", OUTCOMES, out)).collect();
    read.into_iter().collect()
}
