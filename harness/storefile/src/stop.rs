//! `stop:` of a store file: the signal or the request that shuts a node down.

use serde_json::Value;
use stores::described::{Description, Stop};
use stores::stop::{Recipients, StopSignal};
use util::signals::stop_signal_named;
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::{Fields, scalar};
use yaml::forms::{Custom, Mode};
use yaml::key::{Key, key, keys};
use yaml::shape::{either, object, text};
use yaml::tree::{MapEntry, YamlNode, YamlValue};

use super::known::KnownNames;
use super::operator::{self, WITHIN};
use super::rows::Row;

/// How long a command may take if its file does not say. It may wait until the server has exited.
const WITHIN_NS: u64 = 30_000_000_000;

keys! {
    /// The keys of `stop`, if it is a signal.
    pub(crate) fn stop_keys;

    /// The name or the number of the signal. The default is `SIGTERM`.
    const SIGNAL: Key<Custom> = key("signal", Custom(text));

    /// The processes that get it. `main` is the first process of the node, or of each service.
    const TO: Key<Mode<Recipients>> = key("to", Mode(&[("main", Recipients::Main), ("all", Recipients::All)]));
}

pub(crate) fn shape() -> Value {
    either(either(text(), object([stop_keys()])), operator::action_shape(Vec::new()))
}

pub(crate) fn read(
    entry: &MapEntry,
    part: &Description,
    known: &KnownNames,
    refusals: &[Row],
    out: &mut Diagnostics,
) -> Option<Stop> {
    let node = &entry.value;
    if matches!(node.value, YamlValue::Scalar(_)) {
        return Some(Stop::Signal(StopSignal { number: signal(node, out)?, to: Recipients::Main }));
    }
    if stop_keys().iter().any(|key| node.entry(key.name).is_some()) {
        let mut fields = Fields::new(node, "`stop`", out)?;
        let number = SIGNAL.take(&mut fields).and_then(|entry| signal(&entry.value, out));
        let to = TO.read(&mut fields, out);
        fields.finish(out);
        return Some(Stop::Signal(StopSignal { number: number.unwrap_or(StopSignal::default().number), to }));
    }
    operator::refuse_keys_of_faults(entry, "it goes to the node that is to stop", out);
    let mut action = operator::action(entry, known, refusals, &mut |_, _| {}, out)?;
    if node.entry(WITHIN.name).is_none() {
        action.within_ns = WITHIN_NS;
    }
    operator::refuse_call_without_program(entry, &action, part, out);
    Some(Stop::Request(Box::new(action)))
}

fn signal(node: &YamlNode, out: &mut Diagnostics) -> Option<i32> {
    let name = &scalar(node, "a signal such as `SIGINT`", out)?.text;
    let number = stop_signal_named(name);
    if number.is_none() {
        out.push(
            Diagnostic::new(node.place.clone(), format!("`{name}` is no signal that stops a process"))
                .help("write a signal such as `SIGINT`, or a command as `stop: { run: ./ctl stop }`"),
        );
    }
    number
}
