//! Refuses a request id that two different updates would share. A correct store would drop one of them, and be accused of that.

use stores::described::{CallTemplate, DIGEST, LOCAL_READ, OF_REQUEST_IDS, placeholders};
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::tree::YamlNode;

use super::known::KnownNames;

/// The functions that change nothing, and so may name their client without an id.
const READS: [&str; 7] = ["read", LOCAL_READ, DIGEST, "members", "poll", "balances", "watch"];

/// `known` has the names that the file has chosen itself, and which are therefore no ids.
pub(crate) fn refuse_ambiguous(
    call: &CallTemplate,
    node: &YamlNode,
    known: &KnownNames,
    out: &mut Diagnostics,
) {
    let own = || call.steps.iter().flat_map(|step| step.take.iter().chain(&step.with));
    let texts = call.steps.iter().flat_map(|step| step.request.texts()).chain(own().map(|(_, text)| text));
    let texts = Vec::from_iter(texts);
    let is_own = |name: &str| known.has(name) || own().any(|(own, _)| own == name);
    let is_used =
        |name: &str| texts.iter().flat_map(|text| placeholders(text)).any(|found| found.name == name);
    let [id, client, number] = OF_REQUEST_IDS;
    let are_joined = |text: &&String| {
        let text = text.replace(|sign: char| sign.is_ascii_digit(), "");
        [(client, number), (number, client)]
            .iter()
            .any(|(one, other)| text.contains(&format!("{{{one}}}{{{other}}}")))
    };
    let has = |name| is_used(name) && !is_own(name);
    let (part, why) = match [id, client, number].map(has) {
        [false, false, true] => (number, "each client counts from 1"),
        [false, true, false] if !READS.contains(&call.op.as_str()) => {
            (client, "a client has one id for all its calls")
        }
        [false, true, true] if texts.iter().any(are_joined) => {
            (client, "1 and 11 give the same digits as 11 and 1")
        }
        _ => return,
    };
    let place = known.narrow(&node.place, "", &format!("{{{part}}}"));
    out.push(Diagnostic::new(place, format!("the id of `{}` is not unique, because {why}", call.op)).help(
        "write `{request-id}`, or send both `{client-id}` and `{request-number}`, apart from each other",
    ));
}
