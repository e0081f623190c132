//! Looking at a node of a described store: whether it serves, and whether it leads.
//!
//! Invariant: a question never holds up the run. Commands on this host may take seconds, so they run beside it, and their last
//! answer counts until it is [`FRESH`] old.

use std::collections::BTreeMap;
use std::io::Read;
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use super::commands::resolve;
use super::fill::{Escaping, PlaceholderValues, fill, fill_all};
use super::resp::connect;
use super::wire::{StoreAnswer, Wire};
use super::{Description, Probe, RequestTemplate, Transport};
use crate::ids::{CONTROL, NodeId};
use crate::view::{Role, View};

/// How old the answer of a command may be.
const FRESH: Duration = Duration::from_secs(10);
/// How long a command may take.
const COMMAND_LIMIT: Duration = Duration::from_secs(30);

/// The one who looks at the nodes.
pub(super) struct Watcher {
    wire: Wire,
    commands: Mutex<BTreeMap<Asked, Arc<Mutex<Seen>>>>,
}

/// A command, and the node that it is about.
type Asked = (NodeId, Vec<String>);

/// The latest answer of a command.
#[derive(Default)]
struct Seen {
    answer: Option<(Instant, Option<StoreAnswer>)>,
    running: bool,
}

impl Watcher {
    pub(super) fn new() -> Self {
        Self { wire: Wire::for_observer(CONTROL.into()), commands: Mutex::default() }
    }

    /// The state that a node reports; `None` if the node does not serve.
    pub(super) async fn look(
        &self,
        description: &Description,
        (node, address): (NodeId, SocketAddr),
        names: &PlaceholderValues,
        timeout: Duration,
    ) -> Option<View> {
        let deadline = Instant::now() + timeout;
        let ready = match &description.ready {
            Some(probe) => {
                let answer =
                    self.ask(&description.folder, (node, address), &probe.request, names, deadline).await?;
                if !says_yes(probe, &answer, names) {
                    return None;
                }
                Some((&probe.request, answer))
            }
            None => {
                connect(address, Some(CONTROL.into()), deadline).await.ok()?;
                None
            }
        };
        let Some(probe) = &description.leader else { return Some(View::default()) };
        let answer = match ready {
            // One question is enough where both are answered by it.
            Some((request, answer)) if *request == probe.request => Some(answer),
            _ => self.ask(&description.folder, (node, address), &probe.request, names, deadline).await,
        };
        // A node that serves and does not say who leads does not lead, as far as anybody knows.
        let Some(answer) = answer else { return Some(View::default()) };
        let role = if says_yes(probe, &answer, names) { Role::Leader } else { Role::Follower };
        let leader = (role == Role::Leader).then_some(node);
        Some(View { role: Some(role), leader, term: term(&probe.term, &answer), ..View::default() })
    }

    async fn ask(
        &self,
        folder: &Path,
        (node, address): (NodeId, SocketAddr),
        request: &RequestTemplate,
        names: &PlaceholderValues,
        deadline: Instant,
    ) -> Option<StoreAnswer> {
        match &request.how {
            Transport::Run(words) => self.last_said(node, resolve(folder, fill_all(words, names))),
            _ => self.wire.ask(address, request, names, deadline).await.ok(),
        }
    }

    /// The latest answer of a command. Starts the command again if it is not running.
    fn last_said(&self, node: NodeId, words: Vec<String>) -> Option<StoreAnswer> {
        let mut commands = self.commands.lock().unwrap_or_else(PoisonError::into_inner);
        let place = Arc::clone(commands.entry((node, words.clone())).or_default());
        drop(commands);
        let mut seen = place.lock().unwrap_or_else(PoisonError::into_inner);
        if !seen.running {
            let told = Arc::clone(&place);
            let asking = std::thread::Builder::new().name("probe".to_owned());
            let asked = asking.spawn(move || {
                let answer = run(&words);
                let mut seen = told.lock().unwrap_or_else(PoisonError::into_inner);
                *seen = Seen { answer: Some((Instant::now(), answer)), running: false };
            });
            seen.running = asked.is_ok();
        }
        seen.answer.as_ref().filter(|(at, _)| at.elapsed() < FRESH)?.1.clone()
    }
}

/// Runs a command; `None` unless it ends well, in time.
pub(super) fn run(words: &[String]) -> Option<StoreAnswer> {
    let (program, arguments) = words.split_first()?;
    let mut command = Command::new(program);
    command.args(arguments).stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut child = command.spawn().ok()?;
    let output = child.stdout.take()?;
    // The output is read during the wait, so that a long answer does not block the command.
    let reader = std::thread::spawn(move || {
        let mut text = Vec::new();
        let _ = output.take(1 << 20).read_to_end(&mut text);
        text
    });
    let deadline = Instant::now() + COMMAND_LIMIT;
    let status = loop {
        match child.try_wait().ok()? {
            Some(status) => break status,
            None if Instant::now() < deadline => std::thread::sleep(Duration::from_millis(10)),
            None => {
                child.kill().ok()?;
                break child.wait().ok()?;
            }
        }
    };
    let text = String::from_utf8_lossy(&reader.join().ok()?).into_owned();
    status.success().then_some(StoreAnswer { good: true, text, ..StoreAnswer::default() })
}

/// Whether the answer is a yes.
pub(super) fn says_yes(probe: &Probe, answer: &StoreAnswer, names: &PlaceholderValues) -> bool {
    let part = match probe.value.as_str() {
        "" => Some(answer.text.clone()),
        pointer => {
            answer.part(pointer).map(|part| part.as_str().map_or_else(|| part.to_string(), str::to_owned))
        }
    };
    answer.good && part.is_some_and(|part| part.contains(&fill(&probe.has, names, Escaping::Plain)))
}

/// The term in an answer: at a pointer into its JSON, or the number after a text, which may be hexadecimal.
fn term(place: &str, answer: &StoreAnswer) -> Option<u64> {
    if place.is_empty() {
        return None;
    }
    if place.starts_with('/') {
        let part = answer.part(place)?;
        return part.as_u64().or_else(|| part.as_str()?.parse().ok());
    }
    let (_, rest) = answer.text.split_once(place)?;
    let rest = rest.trim_start();
    match rest.strip_prefix("0x") {
        Some(hex) => {
            let end = hex.find(|c: char| !c.is_ascii_hexdigit()).unwrap_or(hex.len());
            u64::from_str_radix(&hex[..end], 16).ok()
        }
        None => {
            let end = rest.find(|c: char| !c.is_ascii_digit()).unwrap_or(rest.len());
            rest[..end].parse().ok()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_term_is_read_from_json_and_from_text() {
        let answer = |text: &str| StoreAnswer { good: true, text: text.to_owned(), ..StoreAnswer::default() };
        assert_eq!(term("/raft/term", &answer(r#"{"raft":{"term":7}}"#)), Some(7));
        assert_eq!(term("/term", &answer(r#"{"term":"7"}"#)), Some(7));
        assert_eq!(
            term("Zxid:", &answer("Received: 3\nZxid: 0x100000005\nMode: leader\n")),
            Some(0x1_0000_0005)
        );
        assert_eq!(term("epoch=", &answer("epoch=12,mode=x")), Some(12));
        assert_eq!(term("epoch=", &answer("mode=x")), None);
    }

    #[test]
    fn a_command_answers_if_it_ends_well() {
        let words = |script: &str| ["sh", "-c", script].map(str::to_owned).to_vec();
        assert_eq!(run(&words("echo leader")).map(|answer| answer.text), Some("leader\n".to_owned()));
        assert_eq!(run(&words("echo leader; exit 3")), None);
        assert_eq!(run(&["/nonexistent".to_owned()]), None);
    }
}
