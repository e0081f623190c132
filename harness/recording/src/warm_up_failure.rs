//! A cluster that acknowledges too little before any fault: the errors of its calls, and who is to blame for them.
//!
//! Invariant: the wait is cut short only while every call fails with a permanent error.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::ops::Range;
use std::time::Instant;

use checker::history::{Op, Outcome};
use cluster::cluster::Cluster;
use stores::facts::Speaker;
use stores::obstacle::{self, Obstacle, Outlook, excerpt, is_redirect};

/// How many kinds of errors are counted, and how many of them are shown.
const KINDS_MAX: usize = 100;
const KINDS_SHOWN: usize = 3;

#[derive(Debug, Default)]
pub struct CallErrors {
    /// By their words without numbers, which often name a key or a node.
    kinds: BTreeMap<String, Kind>,
    calls: u64,
    /// The outlook of the latest errors that are no redirects, and the times of the first and the last of them.
    steady: Option<(Outlook, Range<Instant>)>,
}

#[derive(Debug)]
struct Kind {
    /// The latest words.
    words: String,
    count: u64,
    /// Whether only a `cas` got it. That may be the store's way to say that it found another value.
    is_of_cas: bool,
}

impl CallErrors {
    pub fn note(&mut self, op: &Op, outcome: &Outcome) {
        self.calls += 1;
        let (Outcome::Failed(words) | Outcome::Unknown(words)) = outcome else {
            if !op.is_read() {
                self.steady = None;
            }
            return;
        };
        let advice = obstacle::of_program(words).or_else(|| obstacle::of_answer(words));
        let outlook = advice.map_or(Outlook::MayPass, |(outlook, _)| outlook);
        if !is_redirect(words) {
            let now = Instant::now();
            let since = match &self.steady {
                Some((steady, times)) if *steady == outlook => times.start,
                _ => now,
            };
            self.steady = Some((outlook, since..now));
        }
        let code = obstacle::code_of(words);
        let name = format!("{code}{}", rundir::without_numbers(&excerpt(&words[code.len()..])));
        if self.kinds.len() < KINDS_MAX || self.kinds.contains_key(&name) {
            let kind =
                self.kinds.entry(name).or_insert(Kind { words: String::new(), count: 0, is_of_cas: true });
            kind.words.clone_from(words);
            kind.count += 1;
            kind.is_of_cas &= op.name() == "cas";
        }
    }

    /// Whether the latest errors have all had the outlook `least` or a worse one, for longer than such errors
    /// are tolerated.
    pub fn are_steadily(&self, least: Outlook) -> bool {
        self.steady.as_ref().is_some_and(|(outlook, times)| {
            *outlook >= least
                && outlook.patience().is_some_and(|patience| times.end - times.start >= patience)
        })
    }

    /// The kinds, the most frequent first. A node that only points to another one has no real error.
    fn ranked(&self) -> Vec<&Kind> {
        let mut kinds: Vec<&Kind> = self.kinds.values().collect();
        kinds.sort_by_key(|kind| (kind.is_of_cas, is_redirect(&kind.words), std::cmp::Reverse(kind.count)));
        kinds
    }

    /// The most frequent real error.
    pub fn most_frequent(&self) -> Option<&str> {
        self.ranked().first().map(|kind| kind.words.as_str())
    }

    /// Why the calls did not succeed. The first line names the most frequent error, and the others say what to do.
    pub fn explain(&self, cluster: &Cluster) -> String {
        if let Some(ended) = cluster.members().iter().find_map(|(node, _)| cluster.describe_exit(*node)) {
            return ended;
        }
        if self.calls == 0 && cluster.system().facts().speaker == Speaker::Program {
            return format!(
                "the client program never gave a first answer\n  to fix it: {}",
                obstacle::SLOW_PROGRAM_HINT
            );
        }
        let kinds = self.ranked();
        let Some(first) = kinds.first() else {
            return format!(
                "only {} calls ended in that time, all of them well\n  to fix it: the store is slow or this host is busy, so \
                 lower the `rate` of the suite",
                self.calls
            );
        };
        let mut text =
            format!("{} of {} calls ended with: {}", first.count, self.calls, excerpt(&first.words));
        for other in kinds.iter().take(KINDS_SHOWN).skip(1) {
            text += &format!("\n  {} ended with: {}", other.count, excerpt(&other.words));
        }
        text + &blame(&first.words, cluster)
    }
}

/// The lines that say whose error this is, and what to do.
fn blame(words: &str, cluster: &Cluster) -> String {
    const LOG: &str = "the standard error of the client program is in harness.log";
    let speaker = cluster.system().facts().speaker;
    match (speaker, speaker.advice(words)) {
        (Speaker::Program, Some((_, hint))) => {
            let said = stores::printed::last_output_of_client();
            let said = if said.is_empty() { said } else { format!("\n  it said last:{said}") };
            format!(
                "\n  this is an error of the client program, not of the store{said}\n  {LOG}\n  to fix it: {hint}"
            )
        }
        (_, Some((_, hint))) => format!("\n  the store file does not fit the store\n  to fix it: {hint}"),
        (_, None) => match unbound_port(words, cluster) {
            Some(unbound) => format!("\n  {unbound}"),
            None if speaker == Speaker::Program => {
                format!("\n  the client program reported this; {LOG}{}", last_output_of_nodes(cluster))
            }
            None => format!("\n  the nodes did not carry the calls out{}", last_output_of_nodes(cluster)),
        },
    }
}

/// The obstacle, if connections are refused because no node listens where the clients call.
pub fn unbound_port(words: &str, cluster: &Cluster) -> Option<Obstacle> {
    if !words.to_lowercase().contains("refused") {
        return None;
    }
    let port = cluster.system().facts().stated_port?;
    let unbound = cluster.members().iter().map(|(node, address)| {
        obstacle::of_sockets(*node, SocketAddr::new(*address, port), &cluster.listens(*node))
    });
    unbound.collect::<Option<Vec<_>>>()?.into_iter().next()
}

fn last_output_of_nodes(cluster: &Cluster) -> String {
    let said: String = cluster.members().iter().map(|(node, _)| cluster.last_output(*node)).collect();
    let lines = said.lines().map(|line| format!("\n{}", checker::history::visible(line)));
    if said.is_empty() { ", and have printed nothing".to_owned() } else { lines.collect() }
}

/// Why a cluster that answers, but acknowledges too little, cannot be tested.
pub(super) fn warm_up_failed(errors: &CallErrors, cluster: &Cluster) -> String {
    let is_of_program = errors.most_frequent().is_some_and(|words| obstacle::of_program(words).is_some());
    let what = if is_of_program {
        "the client program does not work"
    } else {
        "the cluster did not acknowledge enough calls before any fault"
    };
    format!("{what}: {}", errors.explain(cluster))
}

#[cfg(test)]
mod tests {
    use checker::history::{Key, Reply, Value};

    use super::*;

    fn write() -> Op {
        Op::Write { key: Key::new("k"), value: Value::Int(1) }
    }

    #[test]
    fn the_most_frequent_error_is_no_redirect_and_its_numbers_do_not_count() {
        let mut errors = CallErrors::default();
        for words in
            ["307", "307", "307", "307", "500: disk 1", "500: disk 22", "502: disk 1", "no answer in time"]
        {
            errors.note(&write(), &Outcome::Unknown(words.to_owned()));
        }
        assert_eq!(errors.most_frequent(), Some("500: disk 22"));
    }

    #[test]
    fn a_success_or_a_transient_error_restarts_the_grace_period() {
        for news in [Outcome::Ok(Reply::Done), Outcome::Failed("503: no leader".to_owned())] {
            let long_ago = Instant::now() - Outlook::Lasting.patience().unwrap();
            let mut errors =
                CallErrors { steady: Some((Outlook::Lasting, long_ago..long_ago)), ..CallErrors::default() };
            errors.note(&write(), &Outcome::Failed("503: not the leader".to_owned()));
            assert!(!errors.are_steadily(Outlook::Lasting));
            errors.note(&write(), &Outcome::Unknown("401".to_owned()));
            assert!(errors.are_steadily(Outlook::Lasting));
            errors.note(&write(), &news);
            assert!(!errors.are_steadily(Outlook::MayPass), "{news:?}");
        }
    }
}
