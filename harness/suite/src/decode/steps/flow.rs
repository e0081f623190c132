//! Verbs that wait, decide, bind and repeat, and the calls of procedures.

use events::moment::{ACTOR, ENTER, Moment};
use script::check::NameScope;
use script::expr::{Text, Type};
use script::model::{ScriptStep, Verb};
use util::suggest;

use super::super::{moments, unknown};
use super::args::{count, is_name};
use super::keys::{DO, ELSE, FOR, THEN, UNTIL, WITH};
use super::{CALLS_MAX, Given, Reader};
use crate::diagnostics::{Diagnostic, Diagnostics, ExpectedKind};
use crate::fields::{Fields, scalar};
use crate::tree::{YamlNode, YamlScalar, YamlValue};

/// The names that are set however a decision turns out.
fn common(one: &NameScope, other: &NameScope) -> NameScope {
    let both = |a: &std::collections::BTreeSet<String>, b: &std::collections::BTreeSet<String>| {
        a.intersection(b).cloned().collect()
    };
    let locks = one.locks.iter().filter(|(name, key)| other.locks.get(*name) == Some(key));
    let bindings = one.bindings.iter().filter(|(name, _)| other.bindings.contains_key(*name));
    NameScope {
        bindings: bindings.map(|(name, kind)| (name.clone(), *kind)).collect(),
        operations: both(&one.operations, &other.operations),
        locks: locks.map(|(name, key)| (name.clone(), key.clone())).collect(),
        orders: both(&one.orders, &other.orders),
        labels: both(&one.labels, &other.labels),
        messages: both(&one.messages, &other.messages),
    }
}

impl<'r, 'n> Reader<'r, 'n> {
    fn condition(&self, node: &YamlNode, out: &mut Diagnostics) -> Option<Text> {
        self.text(node, &[Type::Truth], out)
    }

    /// A word that is meant as a moment, even if it is misspelt. A name that the author has bound is none.
    fn moment_named(&self, node: &YamlNode) -> Option<String> {
        let YamlValue::Scalar(YamlScalar { text, .. }) = &node.value else { return None };
        let is_free_word = text.chars().all(char::is_alphabetic) && !self.names.bindings.contains_key(text);
        let is_moment = || Moment::named(text).is_some() || suggest::nearest(text, Moment::NAMES).is_some();
        // An author may have bound the first word of a moment at a function, and then this is a condition.
        let is_entry = text.starts_with(ENTER) && !self.names.bindings.contains_key(ENTER.trim_end());
        (is_entry || (is_free_word && is_moment())).then(|| text.clone())
    }

    pub(super) fn wait(
        &mut self,
        given: &Given<'n>,
        beside: &mut Fields<'n>,
        out: &mut Diagnostics,
    ) -> Option<Verb> {
        if let YamlValue::Scalar(YamlScalar { text, .. }) = &given.value.value
            && let Ok(hold_ns) = crate::scalars::duration(text)
        {
            // A pause is a condition that always holds, and has to hold for its duration.
            let until = Text::try_from("0 = 0".to_owned()).ok()?;
            return Some(Verb::Wait { until, moment: None, hold_ns, then: Vec::new(), otherwise: None });
        }
        let (until, moment) = match self.moment_named(given.value) {
            // The name of a function is no expression, and nothing reads `until` beside a moment.
            Some(name) => (
                Text::try_from(name.split(' ').next().unwrap_or_default().to_owned()).ok(),
                Some(moments::moment(given.value, self.system, out)),
            ),
            None => (self.condition(given.value, out), None),
        };
        // A moment does not last, so `for` is no key beside it.
        let hold_ns = moment.is_none().then(|| FOR.read(beside, out)).flatten().map_or(0, |time| time.ns);
        let before = self.names.clone();
        self.names.bindings.extend(moment.map(|_| (ACTOR.to_owned(), Type::Node)));
        let then = match THEN.take(beside) {
            None => Some(Vec::new()),
            Some(entry) => self.steps(&entry.value, out),
        };
        let otherwise = match ELSE.take(beside) {
            // Without it the run ends, so that what `then` sets is set.
            None => {
                if then.as_ref().is_some_and(|then| !then.is_empty()) {
                    let message =
                        "`then` decides nothing here: without `else`, the run ends if this does not happen";
                    let help = "write `else: []` to go on in that case, or put these steps behind the `wait`";
                    out.warn(Diagnostic::new(given.place.clone(), message).help(help));
                }
                Some(None)
            }
            Some(entry) => {
                let fulfilled = std::mem::replace(&mut self.names, before);
                let steps = self.steps(&entry.value, out);
                self.names = common(&fulfilled, &self.names);
                steps.map(Some)
            }
        };
        let moment = moment.map_or(Some(None), |moment| moment.map(Some))?;
        Some(Verb::Wait { until: until?, moment, hold_ns, then: then?, otherwise: otherwise? })
    }

    pub(super) fn assert(
        &mut self,
        given: &Given<'n>,
        _: &mut Fields<'n>,
        out: &mut Diagnostics,
    ) -> Option<Verb> {
        self.condition(given.value, out).map(Verb::Assert)
    }

    pub(super) fn decide(
        &mut self,
        given: &Given<'n>,
        beside: &mut Fields<'n>,
        out: &mut Diagnostics,
    ) -> Option<Verb> {
        let condition = self.condition(given.value, out);
        let before = self.names.clone();
        let then = THEN.require(beside, "then: [...]", out);
        let then = then.and_then(|entry| self.steps(&entry.value, out));
        let fulfilled = std::mem::replace(&mut self.names, before);
        let otherwise = match ELSE.take(beside) {
            None => Some(Vec::new()),
            Some(entry) => self.steps(&entry.value, out),
        };
        self.names = common(&fulfilled, &self.names);
        Some(Verb::If { condition: condition?, then: then?, otherwise: otherwise? })
    }

    /// `{ L: leader(), "F1, F2": others(L) }`
    pub(super) fn bind(
        &mut self,
        given: &Given<'n>,
        _: &mut Fields<'n>,
        out: &mut Diagnostics,
    ) -> Option<Verb> {
        let YamlValue::Map(entries) = &given.value.value else {
            let message = format!("`let` is a map from names to values, not {}", given.value.kind());
            out.push(
                Diagnostic::new(given.value.place.clone(), message).help("write `let: { L: leader() }`"),
            );
            return None;
        };
        let before = out.len();
        let mut bindings = Vec::new();
        for entry in entries {
            let names: Vec<String> = entry.key.split(',').map(|name| name.trim().to_owned()).collect();
            for name in &names {
                if let Err(why) = is_name(name) {
                    let message = format!("`{name}` cannot be bound");
                    out.push(Diagnostic::new(entry.key_place.clone(), message).label(why));
                }
            }
            if matches!(entry.value.value, YamlValue::Null) {
                let message = format!("`{}` is bound to nothing", entry.key);
                let help = "write `let: { L: leader() }`; of several names: `let: { \"F1, F2\": others(L) }`";
                out.push(Diagnostic::new(entry.key_place.clone(), message).help(help));
                continue;
            }
            let text = match names.len() {
                1 => self.bound(&entry.value, out),
                _ => self.text(&entry.value, &[Type::Nodes], out).map(|text| (text, Type::Nodes)),
            };
            let found = text.as_ref().map_or(Type::Anything, |(_, found)| *found);
            let each = if names.len() > 1 { Type::Node } else { found };
            for name in &names {
                self.names.bindings.insert(name.clone(), each);
            }
            if let Some((text, _)) = text {
                bindings.push((names, text));
            }
        }
        (out.len() == before).then_some(Verb::Let(bindings))
    }

    fn body(&mut self, beside: &mut Fields<'n>, out: &mut Diagnostics) -> Option<Vec<ScriptStep>> {
        let body = DO.require(beside, "do: [...]", out)?;
        self.steps(&body.value, out)
    }

    pub(super) fn repeat(
        &mut self,
        given: &Given<'n>,
        beside: &mut Fields<'n>,
        out: &mut Diagnostics,
    ) -> Option<Verb> {
        let times = count(given.value, "repeat", 1, out);
        let steps = self.body(beside, out);
        let until = match UNTIL.take(beside) {
            None => Some(None),
            Some(entry) => self.condition(&entry.value, out).map(Some),
        };
        Some(Verb::Repeat { times: times?, until: until?, steps: steps? })
    }

    pub(super) fn for_each(
        &mut self,
        given: &Given<'n>,
        beside: &mut Fields<'n>,
        out: &mut Diagnostics,
    ) -> Option<Verb> {
        let YamlValue::Map(entries) = &given.value.value else {
            let message = format!("`for-each` is a name and its nodes, not {}", given.value.kind());
            let help = "write `for-each: { F: others(L) }`";
            out.push(Diagnostic::new(given.value.place.clone(), message).help(help));
            return None;
        };
        let [entry] = entries.as_slice() else {
            let message = "`for-each` binds one name";
            out.push(Diagnostic::new(given.value.place.clone(), message));
            return None;
        };
        if let Err(why) = is_name(&entry.key) {
            let message = format!("`{}` cannot be bound", entry.key);
            out.push(Diagnostic::new(entry.key_place.clone(), message).label(why));
            return None;
        }
        let nodes = self.nodes(&entry.value, out);
        let outer = self.names.bindings.insert(entry.key.clone(), Type::Node);
        let steps = self.body(beside, out);
        match outer {
            Some(outer) => drop(self.names.bindings.insert(entry.key.clone(), outer)),
            None => drop(self.names.bindings.remove(&entry.key)),
        }
        Some(Verb::ForEach { name: entry.key.clone(), nodes: nodes?, steps: steps? })
    }

    pub(super) fn parallel(
        &mut self,
        given: &Given<'n>,
        _: &mut Fields<'n>,
        out: &mut Diagnostics,
    ) -> Option<Verb> {
        let YamlValue::List(branches) = &given.value.value else {
            let message = format!("`parallel` is a list of lists of steps, not {}", given.value.kind());
            out.push(Diagnostic::new(given.value.place.clone(), message).expected(ExpectedKind::List));
            return None;
        };
        let read: Vec<_> = branches.iter().map(|branch| self.steps(branch, out)).collect();
        read.into_iter().collect::<Option<_>>().map(Verb::Parallel)
    }

    pub(super) fn call(
        &mut self,
        given: &Given<'n>,
        beside: &mut Fields<'n>,
        out: &mut Diagnostics,
    ) -> Option<Verb> {
        let name = scalar(given.value, "the name of a procedure", out)?.text.as_str();
        let given_args = WITH.take(beside);
        let Some((known, procedure)) = self.procedures.get_key_value(name).map(|(k, p)| (*k, p.clone()))
        else {
            let known: Vec<&str> = self.procedures.keys().copied().collect();
            out.push(unknown(&given.value.place, "procedure", name, &known));
            return None;
        };
        self.called.insert(known);
        if self.calls.iter().any(|call| call == name) || self.calls.len() >= CALLS_MAX {
            let message = format!("`{name}` calls itself: {} -> {name}", self.calls.join(" -> "));
            out.push(Diagnostic::new(given.value.place.clone(), message).label("this would never end"));
            return None;
        }
        let owner = format!("`with` of `{name}`");
        let mut fields = match given_args {
            Some(entry) => Fields::new(&entry.value, owner, out)?.at(entry.key_place.clone()),
            None => Fields::none(owner, given.place.clone()),
        };
        let before = out.len();
        let mut with = Vec::new();
        let outer = self.names.bindings.clone();
        for parameter in &procedure.takes {
            let Some(entry) = fields.take(parameter) else {
                let message = format!("`{name}` needs `{parameter}`");
                let help = format!("add it to `with: {{ {parameter}: ... }}`");
                out.push(Diagnostic::new(given.place.clone(), message).help(help));
                continue;
            };
            if let Some((text, found)) = self.bound(&entry.value, out) {
                with.push(((*parameter).to_owned(), text, found));
            }
        }
        fields.finish(out);
        if out.len() > before {
            return None;
        }
        for (parameter, _, found) in &with {
            self.names.bindings.insert(parameter.clone(), *found);
        }
        self.calls.push(name.to_owned());
        let steps = self.steps(procedure.steps, out);
        self.calls.pop();
        self.names.bindings = outer;
        let with = with.into_iter().map(|(parameter, text, _)| (parameter, text)).collect();
        Some(Verb::Call { with, steps: steps? })
    }
}
