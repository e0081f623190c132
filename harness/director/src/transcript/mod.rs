//! A scenario that is written while it is played: the suite of `raftcheck up`.
//!
//! Invariant: each step is read as a part of a whole suite, so a session takes exactly the steps that a file takes. The text of a
//! session can always be read again. Deliberately absent: playing.

mod short;

use std::collections::BTreeMap;
use std::fmt::Write as _;

use script::model::{Script, ScriptStep, Verb};
use stores::system::NodeId;
use units::duration_text;

use suite::{Problems, Registry, Suite, write};

const FILE: &str = "the session";
const SECOND_NS: u64 = 1_000_000_000;
/// The least time for a wait, and for the recovery at the end. Nobody has tuned the steps of a session to its store.
const TIMEOUT_NS: u64 = 10 * SECOND_NS;
/// The time for a call to a store whose speed nobody knows.
const SLOW_CALL_NS: u64 = 3 * SECOND_NS;
/// Pauses between steps are kept to this precision.
const PAUSE_UNIT_NS: u64 = SECOND_NS / 10;

/// What the command line says about a session.
#[derive(Clone, Copy, Debug)]
pub struct Opening<'a> {
    /// The name of the store in the registry.
    pub store: &'a str,
    pub nodes: Option<u16>,
    pub spares: u16,
    pub sets: &'a [String],
    /// All that fit, if none is named.
    pub checks: &'a [String],
}

impl Opening<'_> {
    /// The suite with which a session begins, and its text. Its one step waits for the cluster.
    pub fn read(&self, registry: &Registry) -> Result<(Suite, String), Problems> {
        let store = registry.system(self.store);
        let nodes = self.nodes.or(store.and_then(|store| store.facts.sizes.first().copied())).unwrap_or(3);
        let plain = format!(
            "version: 1\nname: up\nsystem: {{ use: {}, nodes: {nodes}, spares: {} }}\nchecks: [linearizable]\nsteps: [wait: 1ms]\n",
            write::word(self.store),
            self.spares
        );
        let Suite { system, quiesce_ns, .. } = suite::read(FILE, plain.as_bytes(), self.sets, registry)?;
        let facts = system.facts();
        let (word, registry) = system.word_and_registry();
        let timeout = duration_text(quiesce_ns.max(TIMEOUT_NS));
        let mut text =
            format!("version: 1\nname: up\nsystem:\n  {}\n", write::system(&system, &word).join("\n  "));
        let _ = writeln!(text, "within: {timeout}\nquiesce: {timeout}");
        if facts.may_be_slow {
            let timeout_ns = facts.limits.timeout_ns.unwrap_or(0).max(SLOW_CALL_NS);
            let _ = writeln!(text, "op-timeout: {}", duration_text(timeout_ns));
        }
        // The client that comes after the steps writes a register, and expects to read it back at once.
        let is_eventual = facts.converges_ns.is_some();
        if is_eventual || !facts.has_registers {
            text.push_str("finish: as-is\n");
        }
        let is_unchecked = is_eventual && self.checks.is_empty();
        if is_unchecked {
            text.push_str("checks: [converges]\n");
        } else if !self.checks.is_empty() {
            let checks: Vec<String> = self.checks.iter().map(|check| write::word(check)).collect();
            let _ = writeln!(text, "checks: [{}]", checks.join(", "));
        }
        text.push_str(match store.is_some_and(|store| store.facts.reports_leader) {
            true => "steps:\n  - { wait: leader, else: [] }\n",
            false => "steps:\n  - assert: running(n1)\n",
        });
        let mut suite = suite::read(FILE, text.as_bytes(), &[], &registry)?;
        if is_unchecked {
            // No step makes the reads that `converges` needs.
            suite.checks.clear();
        }
        Ok((suite, text))
    }
}

/// A step that was read, and has yet to be played.
#[derive(Clone, Debug)]
pub struct Given {
    pub step: ScriptStep,
    yaml: String,
}

/// The circumstances of a step.
#[derive(Clone, Copy, Debug)]
pub struct Played {
    /// The time since the step before it ended.
    pub pause_ns: u64,
    /// The node that led when it began.
    pub leader: Option<NodeId>,
    pub came_about: bool,
}

/// The steps of a session so far.
pub struct Transcript {
    opening: String,
    registry: Registry,
    /// The actions of the store file, which are steps too.
    actions: Vec<String>,
    /// The steps that later ones may refer to. The others need not be read again.
    context: String,
    steps: Vec<(Given, Played)>,
    /// The nodes, if any of them may take the place of another.
    alike: Option<u16>,
    pause_ns_max: u64,
}

impl Transcript {
    /// `opening` is the text of `suite`, as [`Opening::read`] gives both.
    pub fn new(suite: &Suite, opening: String) -> Self {
        let system = &suite.system;
        Self {
            opening,
            registry: system.word_and_registry().1,
            actions: system.facts().actions().map(|action| action.name.clone()).collect(),
            context: String::new(),
            steps: Vec::new(),
            alike: (system.nodes > 1 && system.facts().roles.len() <= 1).then_some(system.nodes),
            pause_ns_max: suite.quiesce_ns,
        }
    }

    /// Reads one line, in the short form or as YAML. `Err` says what is wrong with it.
    pub fn read(&self, line: &str) -> Result<Given, String> {
        let yaml = short::spelled_out(line)?;
        let text = format!("{}{}{}", self.opening, self.context, entry(&yaml));
        let why = |problems| self.unknown_command(&yaml).unwrap_or_else(|| in_words(&problems));
        let step = self.script(&text).map_err(why)?.steps.pop();
        Ok(Given { step: step.ok_or("this is no step")?, yaml })
    }

    /// The error for a line whose first word is no step. At a prompt, that word may have been meant as any command.
    fn unknown_command(&self, yaml: &str) -> Option<String> {
        let word = yaml.split(':').next().filter(|word| !word.starts_with('{'))?;
        let verbs = suite::verbs().iter().map(|(verb, _)| *verb);
        let known: Vec<&str> = verbs.chain(self.actions.iter().map(String::as_str)).collect();
        let advice = util::suggest::did_you_mean(word, &known).unwrap_or_else(|| "type `help`".to_owned());
        (!known.contains(&suite::verb_name(word))).then(|| format!("unknown command `{word}`; {advice}"))
    }

    pub fn add(&mut self, given: Given, played: Played) {
        if played.came_about && gives_names(&given.step) {
            self.context.push_str(&entry(&given.yaml));
        }
        self.steps.push((given, played));
    }

    /// The session as a suite file, and its steps. `pause_ns` is the time since the last step.
    pub fn suite(&self, pause_ns: u64) -> Result<(String, Script), String> {
        let read = |alike| {
            let text = self.text(alike, pause_ns);
            self.script(&text).map(|script| (text, script))
        };
        // Not every place that takes a node takes a name for it.
        read(self.alike).or_else(|_| read(None)).map_err(|problems| in_words(&problems))
    }

    fn script(&self, text: &str) -> Result<Script, Problems> {
        Ok(suite::read(FILE, text.as_bytes(), &[], &self.registry)?.script.unwrap_or_default())
    }

    /// The session as the text of a suite. Another run elects other leaders, so interchangeable nodes
    /// (`alike`) are named by their roles.
    fn text(&self, alike: Option<u16>, last_pause_ns: u64) -> String {
        let mut text = self.opening.clone();
        let mut cast = Cast::default();
        let names_nodes = |(given, _): &(Given, Played)| pieces(&given.yaml).any(|(_, node)| node.is_some());
        let nodes = if self.steps.iter().any(names_nodes) { alike } else { None };
        for (number, (Given { step, yaml }, played)) in self.steps.iter().enumerate() {
            // A moment counts from the action before it, and a pause would hide it.
            if number > 0 && !matches!(step.verb, Verb::Wait { moment: Some(_), .. }) {
                text.push_str(&self.pause(played.pause_ns));
            }
            if !played.came_about {
                let _ = writeln!(text, "  # This did not come about: {}", yaml.replace('\n', ", "));
                continue;
            }
            match nodes.zip(played.leader) {
                Some((nodes, leader)) if number == 0 || cast.0.is_empty() => {
                    text.push_str(&cast.begin(nodes, leader));
                }
                Some((_, leader)) if targets_leader(step, yaml) => text.push_str(&cast.lead(leader, number)),
                _ => {}
            }
            text.push_str(&entry(&cast.renamed(yaml)));
        }
        text + &if self.steps.is_empty() { String::new() } else { self.pause(last_pause_ns) }
    }

    fn pause(&self, ns: u64) -> String {
        match ns.min(self.pause_ns_max) / PAUSE_UNIT_NS {
            0 => String::new(),
            units => entry(&format!("wait: {}", duration_text(units * PAUSE_UNIT_NS))),
        }
    }
}

/// The names of the nodes in a saved session.
#[derive(Default)]
struct Cast(BTreeMap<NodeId, String>);

impl Cast {
    /// The step that names all nodes.
    fn begin(&mut self, nodes: u16, leader: NodeId) -> String {
        let followers = (1..=nodes).map(NodeId).filter(|node| *node != leader);
        self.0 = followers.zip(1..).map(|(node, number)| (node, format!("follower{number}"))).collect();
        let names: Vec<String> = self.0.values().cloned().collect();
        self.0.insert(leader, "first_leader".to_owned());
        entry(&format!("let: {{ first_leader: leader(), \"{}\": others(first_leader) }}", names.join(", ")))
    }

    /// The step that names a later leader, so that the step that starts it again finds it.
    fn lead(&mut self, leader: NodeId, number: usize) -> String {
        let name = format!("leader_at_{number}");
        self.0.insert(leader, name.clone());
        entry(&format!("let: {{ {name}: leader() }}"))
    }

    fn renamed(&self, yaml: &str) -> String {
        pieces(yaml)
            .map(|(piece, node)| node.and_then(|node| self.0.get(&node)).map_or(piece, String::as_str))
            .collect()
    }
}

/// A text in pieces, each with the node that it names. A text in quotes names none, and neither does a key.
fn pieces(yaml: &str) -> impl Iterator<Item = (&str, Option<NodeId>)> {
    let is_word = |c: char| c.is_alphanumeric() || c == '_';
    let mut at = 0;
    let mut is_quoted = false;
    std::iter::from_fn(move || {
        let (before, rest) = yaml.split_at(at);
        let first = rest.chars().next()?;
        let length =
            if is_word(first) { rest.find(|c| !is_word(c)).unwrap_or(rest.len()) } else { first.len_utf8() };
        is_quoted ^= first == '"' && !before.ends_with('\\');
        at += length;
        let is_text = is_quoted || before.ends_with("key: ") || before.ends_with(['-', '/', '.']);
        let word = &rest[..length];
        let node = if is_text { None } else { script::parse::node_named(word) };
        Some((word, node))
    })
}

fn targets_leader(step: &ScriptStep, yaml: &str) -> bool {
    matches!(step.verb, Verb::Signal { .. } | Verb::PowerLoss { .. } | Verb::Isolate(_))
        && yaml.contains("leader()")
}

/// Whether a later step may refer to this one.
fn gives_names(step: &ScriptStep) -> bool {
    step.label.is_some()
        || match &step.verb {
            Verb::Operation(called) => called.name.is_some(),
            Verb::Wait { moment, .. } => {
                moment.is_some() || step.inner().iter().any(|steps| !steps.is_empty())
            }
            Verb::Signal { .. } | Verb::Start { .. } | Verb::Assert(_) => false,
            Verb::Cut(_) | Verb::Isolate(_) | Verb::Partition(_) | Verb::Heal(_) => false,
            _ => true,
        }
}

fn entry(yaml: &str) -> String {
    format!("  - {}\n", yaml.replace('\n', "\n    "))
}

/// The problems without their places, which lie in a text that nobody has seen.
fn in_words(problems: &Problems) -> String {
    let lines = problems.all().iter().flat_map(|problem| {
        let label = Some(&problem.label).filter(|label| !label.is_empty());
        let first =
            format!("{}{}", problem.message, label.map(|label| format!(": {label}")).unwrap_or_default());
        [first].into_iter().chain(problem.help.iter().cloned())
    });
    lines.collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_word_that_is_no_step_is_an_unknown_command() {
        let error = |line| transcript().read(line).err().unwrap();
        assert_eq!(error("clear"), "unknown command `clear`; type `help`");
        assert_eq!(error("isolat n1"), "unknown command `isolat`; did you mean `isolate`?");
        assert!(error("isolate n9").contains("n9"));
    }

    fn transcript() -> Transcript {
        let opening = Opening { store: "raftkv", nodes: None, spares: 0, sets: &[], checks: &[] };
        let (suite, text) = opening.read(&suite::registry()).unwrap();
        Transcript::new(&suite, text)
    }

    fn play(transcript: &mut Transcript, line: &str, leader: u16, pause_ms: u64) {
        let played =
            Played { pause_ns: pause_ms * 1_000_000, leader: Some(NodeId(leader)), came_about: true };
        transcript.add(transcript.read(line).unwrap(), played);
    }

    #[test]
    fn a_step_knows_the_names_of_the_steps_before() {
        let mut transcript = transcript();
        assert!(transcript.read("kill old").is_err());
        assert!(transcript.read("kil n1").unwrap_err().contains("did you mean `kill`"));
        play(&mut transcript, "let old = leader", 1, 0);
        assert_eq!(transcript.read("kill old").unwrap().step.text, "kill: old");
    }

    #[test]
    fn a_saved_session_names_nodes_by_their_parts_and_keeps_its_pauses() {
        let mut transcript = transcript();
        play(&mut transcript, "isolate n2", 2, 9000);
        play(&mut transcript, "put n1 n1 at=n1", 3, 1250);
        play(&mut transcript, "kill leader", 3, 20);
        play(&mut transcript, "start n3", 1, 3_600_000);
        let (text, _) = transcript.suite(0).unwrap();
        let steps: Vec<&str> = text.lines().filter_map(|line| line.strip_prefix("  - ")).skip(1).collect();
        assert_eq!(
            steps,
            [
                r#"let: { first_leader: leader(), "follower1, follower2": others(first_leader) }"#,
                "isolate: first_leader",
                "wait: 1.2s",
                r#"put: { key: n1, value: "n1", at: follower1 }"#,
                "let: { leader_at_2: leader() }",
                "kill: leader()",
                "wait: 10s",
                "start: leader_at_2",
            ]
        );
    }
}
