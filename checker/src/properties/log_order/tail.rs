//! The end of a log: the final polls must reach every message that an earlier answer has shown.
//!
//! Invariant: a message counts as lost only if a final poll came back empty before its offset. Final polls that were cut short
//! prove nothing.

use std::collections::BTreeMap;

use super::super::Run;
use super::super::by_key::{is_final, is_set, precedes, undecided, violated};
use super::calls::{LogCalls, Poll};
use super::{Log, Shown};
use crate::history::visible;
use crate::params::Params;
use crate::verdict::{Summary, Verdict, counted};

/// Which final polls must reach the end.
#[derive(Clone, Copy)]
pub(super) enum Tail {
    /// The final polls of the store as a whole.
    Complete,
    AtEachNode,
    AtSomeNode,
    /// No final poll has to reach the end.
    MayLag,
}

impl Tail {
    pub(super) const WORDS: [&str; 4] = ["complete", "at-each-node", "at-some-node", "may-lag"];

    pub(super) fn of(params: &Params) -> Self {
        let all = [Self::Complete, Self::AtEachNode, Self::AtSomeNode, Self::MayLag];
        let named = Self::WORDS.into_iter().zip(all).find(|(word, _)| is_set(params, "tail", word));
        named.map_or(Self::Complete, |(_, tail)| tail)
    }

    pub(super) fn judge(self, run: &Run<'_>, calls: &LogCalls<'_>, log: &Log<'_>) -> Result<(), Verdict> {
        if log.messages.is_empty() {
            return Ok(());
        }
        let finals: Vec<&Poll<'_>> = calls.polls.iter().filter(|poll| is_final(run, &poll.call)).collect();
        let mut nodes: BTreeMap<Option<&str>, Vec<&Poll<'_>>> = BTreeMap::new();
        nodes.extend(
            calls.unanswered.iter().filter(|call| is_final(run, call)).map(|call| (call.node, Vec::new())),
        );
        for poll in &finals {
            nodes.entry(poll.call.node).or_default().push(poll);
        }
        let at_nodes = nodes.iter().map(|(node, polls)| reach_the_end(polls, *node, log));
        let is_violated = |result: &Result<(), Verdict>| matches!(result, Err(Verdict::Violated(_)));
        let at_nodes = match self {
            Self::MayLag => return Ok(()),
            Self::Complete => None,
            Self::AtEachNode => at_nodes.max_by_key(|result| (is_violated(result), result.is_err())),
            // If each node lacks a message, all polls together show whether some node has it.
            Self::AtSomeNode => at_nodes.filter(|result| !is_violated(result)).min_by_key(Result::is_err),
        };
        at_nodes.unwrap_or_else(|| reach_the_end(&finals, None, log))
    }
}

/// A final poll without a new message says that the log ends there, unless another one gets further.
fn reach_the_end(finals: &[&Poll<'_>], node: Option<&str>, log: &Log<'_>) -> Result<(), Verdict> {
    let place =
        format!("{}{}", log.name, node.map(|node| format!(" at {}", visible(node))).unwrap_or_default());
    let last = finals.iter().filter_map(|poll| Some(poll.messages.last()?.0)).max();
    if last >= log.messages.keys().next_back().copied() {
        return Ok(());
    }
    let is_end = |poll: &&&Poll<'_>| poll.messages.iter().all(|(offset, _)| *offset < poll.from);
    let end = finals.iter().filter(is_end).max_by_key(|poll| poll.from).filter(|end| last < Some(end.from));
    let end = end.ok_or_else(|| undecided(format!("{place} was not read to its end")))?;
    let mut gone = log.messages.range(end.from..).filter(|(_, shown)| precedes(&shown.call, &end.call));
    let Some((offset, Shown { message, call })) = gone.next() else { return Ok(()) };
    let summary = Summary::from(format!("{message} at offset {offset} is gone: {place} ends before it"))
        .then(format!("The final polls miss {}", counted(gone.count() as u64 + 1, "messages")));
    Err(violated(summary, &[call, &end.call]))
}
