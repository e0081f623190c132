//! Why a store does not do what it is asked before any fault, how to fix that, and whether waiting can help.
//!
//! Invariant: an answer that speaks of the state of the cluster is never taken for a mistake in a file. A slow start must not look
//! like one.

use std::fmt;
use std::net::SocketAddr;
use std::time::Duration;

use vocabulary::visible;

use crate::ids::NodeId;
use crate::secrets;

/// How every error of a client program begins that is no answer of the store.
pub const CLIENT_PROGRAM: &str = "the client program";
// An `Outcome` holds only a text. So the errors that get an advice are written with these words, and are known by them.
pub(crate) const NO_ANSWER_IN_TIME: &str = "no answer in time";
pub(crate) const NO_CONNECTION_IN_TIME: &str = "no connection in time";
pub(crate) const NOT_STARTED: &str = "cannot be started";
const NOT_ANSWERED: &str = "did not answer";
const NO_FIRST_ANSWER: &str = "never gave a first answer";
pub(crate) const ENDED: &str = "exited";
pub(crate) const BEFORE_FIRST_ANSWER: &str = "before its first answer";
pub(crate) const SAY_WHERE_THE_VALUE_IS: &str = "say with `value";
pub(crate) const ANSWER_HAS_NO: &str = "the answer has no";
pub(crate) const ANSWER_TO: &str = "the answer to `";
pub(crate) const IS_NO_REPLY: &str = "is no reply";
/// The hint for a client program that has not answered since its start.
pub const SLOW_PROGRAM_HINT: &str = "if the program needs longer to start, raise `start` under `limits` of `client`: \
                                     `limits: { start: 1m }`. Otherwise check that it flushes each answer, and keeps to `timeout_ms`";
/// The most characters of an answer in a message.
const EXCERPT: usize = 300;

/// Whether waiting helps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Outlook {
    /// A correct store does this while it starts, or while it has no leader.
    MayPass,
    /// The obstacle usually means a mistake in the setup, but some stores show it for a while.
    Doubtful,
    /// The obstacle means a mistake in the setup, so waiting does not help.
    Lasting,
}

impl Outlook {
    /// How long an obstacle must stay the same before it is believed. `None`: until the time is over.
    pub fn patience(self) -> Option<Duration> {
        match self {
            Outlook::MayPass => None,
            Outlook::Doubtful => Some(Duration::from_secs(11)),
            Outlook::Lasting => Some(Duration::from_secs(3)),
        }
    }
}

/// Something that keeps a store from being tested.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Obstacle {
    /// What was observed, without characters that would control a terminal.
    pub cause: String,
    /// A hint on how to fix the problem.
    pub cure: String,
    pub outlook: Outlook,
}

impl Obstacle {
    pub fn new(cause: impl Into<String>, (outlook, hint): (Outlook, impl Into<String>)) -> Self {
        Self { cause: cause.into(), cure: hint.into(), outlook }
    }

    /// The obstacle of a Maelstrom program whose port for clients stays closed.
    pub(crate) fn without_init(node: NodeId) -> Self {
        let hint = "make it answer `init` with `init_ok`, and `topology` with `topology_ok`, each with `in_reply_to`. It must \
                    flush its output after each line";
        Self::new(
            format!("the program of {node} has not answered its first messages"),
            (Outlook::MayPass, hint),
        )
    }
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}\n  to fix it: {}", self.cause, self.cure)
    }
}

/// A text from outside as one short line, without secrets.
pub fn excerpt(text: &str) -> String {
    let text = secrets::mask(text);
    let lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
    let mut characters = lines.flat_map(|line| " ".chars().chain(line.chars())).skip(1);
    let start: String = characters.by_ref().take(EXCERPT).collect();
    format!("{}{}", visible(&start), if characters.next().is_some() { "..." } else { "" })
}

/// Why nobody answers at `asked`, if the sockets of the node show it.
pub fn of_sockets(node: NodeId, asked: SocketAddr, listens: &[SocketAddr]) -> Option<Obstacle> {
    let list = |all: &[SocketAddr]| all.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
    let at_port: Vec<SocketAddr> = listens.iter().copied().filter(|own| own.port() == asked.port()).collect();
    if at_port.iter().any(|own| own.ip().is_unspecified() || own.ip().to_canonical() == asked.ip()) {
        return None;
    }
    Some(if !at_port.is_empty() {
        Obstacle::new(
            format!("{node} listens at {}, but clients call {asked}", list(&at_port)),
            (Outlook::Lasting, "make the server bind to `{address}`. Each node has a host of its own"),
        )
    } else if listens.is_empty() {
        Obstacle::new(
            format!("{node} listens at no TCP port, and clients call {asked}"),
            (Outlook::MayPass, "look at the log of the node. If it needs longer to start, raise `startup:`"),
        )
    } else {
        let is_hidden = listens.iter().all(|own| own.ip().to_canonical().is_loopback());
        let bind = if is_hidden { ", and make the server bind to `{address}`" } else { "" };
        Obstacle::new(
            format!("nothing listens at {asked}; {node} listens at {}", list(listens)),
            (Outlook::Doubtful, format!("if the server never opens {}, correct `port:`{bind}", asked.port())),
        )
    })
}

/// The status or the error word that an answer begins with.
pub fn code_of(words: &str) -> &str {
    words.split([':', ' ']).next().unwrap_or_default()
}

/// Whether these words speak of a cluster that is not ready, or of a node that does not lead.
fn is_about_state(words: &str) -> bool {
    const SIGNS: &str = "leader,primary,master,follower,replica,standby,read-only,read only,readonly,quorum,election,ready,\
                         starting,initiali,loading,unavailable,not yet";
    let words = words.to_lowercase();
    SIGNS.split(',').any(|sign| words.contains(sign))
}

/// The error of a call that the client program did not answer.
pub(crate) fn program_timeout() -> String {
    format!("{CLIENT_PROGRAM} {NOT_ANSWERED} in time")
}

/// The error of a first call that the client program did not answer, although it had this much more time to start.
pub(crate) fn program_start_timeout(start_limit: Duration) -> String {
    format!("{CLIENT_PROGRAM} {NO_FIRST_ANSWER} in time, with {start_limit:?} for its start")
}

/// Whether an error says that the time of a call was over. A client program may say that in its own words.
pub fn is_timeout(words: &str) -> bool {
    words.contains(" in time")
}

/// Whether a node has only said that another one is in charge.
pub fn is_redirect(words: &str) -> bool {
    let says = |words: String| {
        ["notleader", "nottheleader", "notprimary", "nottheprimary"].iter().any(|sign| words.contains(sign))
    };
    code_of(words) == "421"
        || of_answer(words).is_some_and(|(outlook, _)| outlook == Outlook::MayPass)
        || says(words.to_lowercase().replace([' ', '_', '-'], ""))
}

/// The advice for an error that a request of a store file got, if the error is a known one.
pub fn of_answer(words: &str) -> Option<(Outlook, String)> {
    let code = code_of(words);
    let begins = |starts: &[&str]| starts.iter().any(|start| words.starts_with(start));
    let refusal =
        |row: &str| format!("write `failed: {row}` under `client`. raftcheck then asks the next node");
    let (outlook, hint) = match code {
        "301" | "302" | "303" | "307" | "308" => {
            let hint = format!(
                "if a node that redirects has done nothing, {}. With `follow: {code}` in its place, it asks the node that is named. If \
                 all nodes redirect, correct the path",
                refusal(code)
            );
            return Some((Outlook::MayPass, hint));
        }
        "MOVED" | "ASK" => {
            let hint = format!(
                "another node has this key, and this one has done nothing: {}. With `follow` in the place of `failed`, it asks that one",
                refusal("[MOVED, ASK]")
            );
            return Some((Outlook::MayPass, hint));
        }
        "READONLY" => {
            return Some((Outlook::MayPass, format!("a replica has refused the call: {}", refusal(code))));
        }
        "DENIED" => {
            (Outlook::Lasting, "start the server with `protected-mode no`: clients come from another host")
        }
        "NOAUTH" | "WRONGPASS" | "NOPERM" => (
            Outlook::Lasting,
            "start the server without a password, or begin each call with the request `AUTH PASSWORD`",
        ),
        _ if let Some(advice) = of_sql_error(code) => advice,
        _ if is_about_state(words) => return None,
        "401" | "403" => (
            Outlook::Lasting,
            "the store wants a header with credentials. Write `headers: { Authorization: Bearer TOKEN }` under `client`, \
             and all requests send it",
        ),
        "404" => (Outlook::Doubtful, "the server does not know this path: correct the path of the request"),
        "405" | "501" => {
            (Outlook::Lasting, "the server does not take this method here: correct the method or the path")
        }
        "400" | "406" | "411" | "415" | "422" => (
            Outlook::Doubtful,
            "the server does not understand the request: correct its `body` or its `headers`",
        ),
        _ if begins(&["ERR unknown", "ERR wrong number", "ERR syntax"]) => {
            (Outlook::Lasting, "the server does not understand the command: correct its words")
        }
        _ if begins(&[SAY_WHERE_THE_VALUE_IS, ANSWER_HAS_NO, ANSWER_TO]) => (
            Outlook::Doubtful,
            "make the pointers of the request (`value:`, `take:`, `page:`) name the right parts of the answer",
        ),
        _ if begins(&["invalid HTTP"]) || words.ends_with(IS_NO_REPLY) => (
            Outlook::Doubtful,
            "the server speaks another protocol at this port: correct `port:` or the form of the request",
        ),
        _ => return None,
    };
    Some((outlook, hint.to_owned()))
}

/// The advice for an SQLSTATE of PostgreSQL or an error number of MySQL.
fn of_sql_error(code: &str) -> Option<(Outlook, &'static str)> {
    Some(match code {
        "28P01" | "28000" | "1045" | "1130" | "1698" => (
            Outlook::Lasting,
            "correct the user and the password of the connection line, and let that user log in from other hosts",
        ),
        "3D000" => {
            (Outlook::Lasting, "name a database that exists in the connection line, such as `postgres`")
        }
        "42501" | "1044" | "1142" | "1227" => {
            (Outlook::Lasting, "grant the user of the connection line that privilege")
        }
        "42601" | "42703" | "42704" | "42883" | "1054" | "1064" | "1193" => {
            (Outlook::Lasting, "the server does not understand the statement: correct it")
        }
        "42P01" | "1146" => (
            Outlook::Doubtful,
            "create the table in `prepare`. If only some nodes lack it, check that they replicate",
        ),
        // These classes of SQLSTATE are data exceptions, violated constraints, and mistakes in the syntax or the names.
        _ if (code.len() == 5 && ["22", "23", "42"].iter().any(|class| code.starts_with(class)))
            || ["P0001", "1048", "1136", "1264", "1305", "1364", "1366", "1406", "1644"].contains(&code) =>
        {
            (Outlook::Lasting, "the server refuses the statement: correct it")
        }
        _ => return None,
    })
}

/// The advice for an error that is the client program's own. `None` for any other error.
pub fn of_program(words: &str) -> Option<(Outlook, String)> {
    let what = words.strip_prefix(CLIENT_PROGRAM)?.trim_start();
    let lower = what.to_lowercase();
    let missed_the_store = is_about_state(what)
        || ["connection", "refused", "timeout", "timed out"].iter().any(|sign| lower.contains(sign));
    let (outlook, hint) = if what.starts_with(NOT_STARTED) {
        (Outlook::Lasting, "correct `program:`. A script needs `chmod +x` and a first line with `#!`")
    } else if what.starts_with(NO_FIRST_ANSWER) {
        (Outlook::MayPass, SLOW_PROGRAM_HINT)
    } else if what.starts_with(NOT_ANSWERED) {
        (
            Outlook::MayPass,
            "make the program flush its output after each line, and give up a call after `timeout_ms`",
        )
    } else if what.starts_with(ENDED) {
        let is_broken = what.contains(BEFORE_FIRST_ANSWER) && !missed_the_store;
        (
            if is_broken { Outlook::Lasting } else { Outlook::MayPass },
            "fix the program of `client`. It must keep running, and answer an error of the store with `failed` or `unknown`",
        )
    } else {
        (
            if missed_the_store { Outlook::MayPass } else { Outlook::Lasting },
            "make the program answer each call with one line of JSON, such as {\"ok\": 5}, and log to standard error",
        )
    };
    Some((outlook, hint.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn our_own_timeouts_are_known_as_such() {
        assert!(is_timeout(NO_ANSWER_IN_TIME) && is_timeout(NO_CONNECTION_IN_TIME));
        assert!(is_timeout(&program_timeout()) && is_timeout(&program_start_timeout(Duration::ZERO)));
        assert!(!is_timeout("503: no leader"));
    }

    #[test]
    fn the_sockets_of_a_node_tell_a_wrong_address_from_a_wrong_port() {
        let seen = |listens: &[&str]| {
            let listens: Vec<SocketAddr> = listens.iter().map(|address| address.parse().unwrap()).collect();
            of_sockets(NodeId(2), "10.77.0.2:80".parse().unwrap(), &listens).map(|seen| seen.outlook)
        };
        for right in ["10.77.0.2:80", "0.0.0.0:80", "[::]:80", "[::ffff:10.77.0.2]:80"] {
            assert_eq!(seen(&["127.0.0.1:80", right]), None, "{right}");
        }
        assert_eq!(seen(&["[::1]:80", "10.77.0.2:81"]), Some(Outlook::Lasting));
        assert_eq!(seen(&["10.77.0.2:81"]), Some(Outlook::Doubtful));
        assert_eq!(seen(&[]), Some(Outlook::MayPass));
    }

    #[test]
    fn known_answers_have_a_hint_and_a_cluster_that_starts_has_none() {
        for (words, hint) in [
            ("401: who are you", "headers: {"),
            ("403", "headers: {"),
            ("307: {\"leader\": \"n2\"}", "`failed: 307`"),
            ("MOVED 866 10.77.0.3:6379", "`failed: [MOVED, ASK]`"),
            ("NOAUTH Authentication required.", "AUTH"),
            ("405", "method"),
        ] {
            assert!(of_answer(words).is_some_and(|(_, sent)| sent.contains(hint)), "{words}");
        }
        for words in ["403: not the leader", "404: still starting", "503", "500: oops", "no answer in time"] {
            assert_eq!(of_answer(words), None, "{words}");
        }
    }

    #[test]
    fn a_program_that_ends_for_want_of_the_store_may_work_later() {
        let outlook = |said: &str| {
            of_program(&format!("{CLIENT_PROGRAM} exited (exit status: 1) before its first answer: {said}"))
                .unwrap()
                .0
        };
        assert_eq!(outlook("No module named 'driver'"), Outlook::Lasting);
        assert_eq!(outlook("ConnectionRefusedError"), Outlook::MayPass);
        assert_eq!(of_program("503"), None);
    }

    #[test]
    fn an_excerpt_is_one_short_line() {
        assert_eq!(excerpt("{\r\n  \"a\": 1\n}\x1b\n"), "{ \"a\": 1 }\\u{1b}");
        assert_eq!(excerpt(&"ü".repeat(9999)).chars().count(), EXCERPT + 3);
    }
}
