//! What the calls of a trial say about the store file: its mistakes, and what would make it better.
//!
//! Invariant: an error is a mistake only if no node ever gave the right answer. One cause is reported once.

use std::collections::BTreeSet;
use std::time::Duration;

use stores::facts::Speaker;
use stores::obstacle::{self, Outlook, excerpt, is_redirect};

use super::calls::{Evidence, Fit};
use super::{script, sharing};

/// The mistakes, each with a hint. `lag` is how long an earlier state was waited out.
pub(super) fn mistakes(all: &[Evidence], speaker: Speaker, lag: Duration) -> Vec<String> {
    let mut reported = BTreeSet::new();
    let mistake = |evidence: &Evidence| {
        let rule = &evidence.aim.rule;
        if let Some((line, fit)) = &evidence.wrong {
            let late = match fit {
                Fit::Behind if evidence.function != "cas" && speaker != Speaker::BuiltIn => format!(
                    "\n  No node answered better within {lag:?}. If your store may lag for longer, give that time as `converges:`."
                ),
                _ => String::new(),
            };
            // Only the counter gets updates at several nodes.
            let unshared = if *fit == Fit::Behind && line.contains(script::COUNTER) {
                format!("\n  If each node counts only its own increments, {}.", sharing::HINT)
            } else {
                String::new()
            };
            return Some(format!(
                "{rule}, but: {line}\n  to fix it: {}{unshared}{late}",
                hint_for_answer(evidence, speaker)
            ));
        }
        if evidence.was_right {
            return None;
        }
        let words = evidence.errors.most_frequent()?;
        let hint = hint_for_error(evidence, words, speaker);
        // A second call that gets the same hint has the same cause.
        let is_new = reported.insert((evidence.function.clone(), obstacle::code_of(words).to_owned()));
        is_new.then(|| {
            format!(
                "{rule}, but no node did that. The usual error was: {}\n  to fix it: {hint}",
                excerpt(words)
            )
        })
    };
    all.iter().filter_map(mistake).collect()
}

fn hint_for_answer(evidence: &Evidence, speaker: Speaker) -> String {
    match speaker {
        Speaker::Requests => evidence.aim.hint.to_owned(),
        Speaker::Program => {
            format!(
                "check how the client program carries out `{}` and the calls before it, and what it answers",
                evidence.function
            )
        }
        _ => "this is the store's own answer, without any fault: look at the logs of the nodes".to_owned(),
    }
}

fn hint_for_error(evidence: &Evidence, words: &str, speaker: Speaker) -> String {
    let function = &evidence.function;
    let advice = speaker.advice(words);
    let is_other_mistake =
        is_redirect(words) || advice.as_ref().is_some_and(|(outlook, _)| *outlook == Outlook::Lasting);
    match (speaker, evidence.aim.row, advice) {
        (Speaker::Requests, Some(row), _) if !is_other_mistake => {
            let meaning = if row == "missing" { "there is nothing" } else { "the key holds another value" };
            let pattern = row_for(words).unwrap_or("{ has: TEXT }` or `{ lacks: TEXT }");
            format!("if this answer means that {meaning}, write `{row}: {pattern}` in `{function}`")
        }
        (Speaker::Program, _, Some((_, hint))) => {
            format!(
                "{hint}. Its standard error is in harness.log{}",
                stores::printed::last_output_of_client()
            )
        }
        (_, _, Some((_, hint))) => hint,
        (Speaker::Program, Some(row), None) => {
            format!("make the client program answer {{\"{row}\": true}} in this case")
        }
        (Speaker::Program, None, None) => {
            format!("check how the client program carries out `{function}`, and look at harness.log")
        }
        (Speaker::Requests, _, None) => {
            format!("check the request of `{function}`, and look at the logs of the nodes")
        }
        (_, _, None) => "look at the logs of the nodes".to_owned(),
    }
}

/// The status or the error word of an answer, if a response matcher may consist of that alone.
fn row_for(words: &str) -> Option<&str> {
    let code = obstacle::code_of(words);
    let is_code =
        code.len() > 2 && code.bytes().all(|byte| byte.is_ascii_digit() || byte.is_ascii_uppercase());
    (is_code && code != "ERR" && !code.starts_with(['2', '5'])).then_some(code)
}

/// Advice about unknown outcomes of calls that other nodes carried out.
pub(super) fn advice(all: &[Evidence], speaker: Speaker) -> Vec<String> {
    let mut reported = BTreeSet::new();
    let working = all.iter().filter(|evidence| evidence.was_right);
    let unknown = working
        .flat_map(|evidence| evidence.unknown.iter().map(move |(node, words)| (evidence, node, words)));
    let advise = |(evidence, node, words): (&Evidence, _, &String)| {
        let advice =
            if speaker == Speaker::Program || is_redirect(words) { speaker.advice(words) } else { None };
        let hint = match (speaker, advice) {
            (_, Some((_, hint))) => hint,
            _ if obstacle::is_timeout(words) => "a store that is this slow without a fault needs a longer `op-timeout`".to_owned(),
            (Speaker::Requests, None) => {
                "if this answer proves that nothing was done, and never will be, name it under `failed:`".to_owned()
            }
            (Speaker::Program, None) => {
                "if this proves that nothing was done, and never will be, make the client program answer `failed`".to_owned()
            }
            (_, None) => return None,
        };
        reported.insert((obstacle::code_of(words).to_owned(), hint.clone())).then(|| {
            format!(
                "{node} answered a `{}` with: {}\n  That outcome is unknown, which is safe and shows little.\n  to do better: {hint}",
                evidence.function,
                excerpt(words)
            )
        })
    };
    unknown.filter_map(advise).collect()
}
