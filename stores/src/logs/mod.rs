//! What the lines of a store's log mean: patterns, and the events that they find.
//!
//! Invariant: a line only ever proves that something happened. Logs drop lines, so no check argues from a missing one.
//! Deliberately absent: files. Whoever runs the nodes reads those.

pub mod shipped;

use regex::bytes::{Captures, Regex, RegexBuilder};
use serde::{Deserialize, Serialize};
use vocabulary::event::EventKind;

/// Begins the line with which a node's supervisor reports that it restarts a service. Stored logs have it, so it does not change.
pub const SERVICE_EXIT: &str = "[raftcheck: the service ";

/// Lines that are worth a note in any store: panics, failed assertions, reports of sanitizers, and [`SERVICE_EXIT`].
const TROUBLE: &str = concat!(
    r"^panic: |panicked at |^fatal error: |\bPANIC\b|\bCRITICAL\b|\bBUG: |Assertion .*failed|ASSERTION FAILED|AssertionError",
    r"|Check failed: |(ERROR|WARNING): \w+Sanitizer|: runtime error: |WARNING: DATA RACE|^\[raftcheck: the service "
);

/// The first lines of the reports of sanitizers. A leak is only a note, and so is a warning about the sanitizer's own setup.
const SANITIZER: &str = concat!(
    r"ERROR: (Address|HWAddress|Memory|Thread|UndefinedBehavior)Sanitizer: |WARNING: MemorySanitizer: use-of",
    r"|WARNING: ThreadSanitizer: (data race|race on |heap-use-after-free)|^WARNING: DATA RACE|ERROR: TypeSanitizer: type-aliasing",
    // Undefined behaviour, at a line and a column. A time of day is no such place, and the headers of C++ have no extension.
    r"|(\.\w+|[A-Za-z_>]):\d+:\d+: runtime error: ",
    // Any other place could be that of a logger or an interpreter, so it must begin the line, and the words must be the sanitizer's.
    r"|^(\S*(\.\w+|[A-Za-z_>])(:\d+|\(\d+(,\d+)?\))|\S+\.\w+|<unknown>|\S*0x[0-9a-f]+\)?): runtime error: (",
    r"(un)?signed integer overflow: |(negation|division|left shift) of |shift exponent |index \S+ out of bounds for type ",
    r"|(load of|store to|reference binding to|member access within|(member|constructor) call on|(up|down)?cast (of|to virtual base of)) ",
    r"|null pointer (passed as|returned from) |applying (non-)?zero offset |(addition|subtraction) of unsigned offset |pointer index expression ",
    r"|execution reached |variable length array bound |\S+ is outside the range of representable |passing zero to |assumption of \d+ byte ",
    r"|implicit conversion from type |call to function .* through pointer |control flow integrity check |dynamic operation on )",
    // The minimal runtime of Clang.
    r"|^ubsan: [a-z]+(-[a-z]+)+( by 0x\w+)?$"
);

macro_rules! log_events {
    ($($variant:ident $name:literal $kind:ident [$($capture:literal)*] $about:literal,)*) => {
        /// What a line of a log can report.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
        pub enum LogEvent {
            $(#[doc = $about] #[serde(rename = $name)] $variant,)*
        }

        impl LogEvent {
            pub const ALL: &[LogEvent] = &[$(LogEvent::$variant),*];

            /// The name of the event under `events` in a store file.
            pub fn name(self) -> &'static str {
                [$($name),*][self as usize]
            }

            pub fn about(self) -> &'static str {
                [$($about),*][self as usize]
            }

            pub fn kind(self) -> EventKind {
                [$(EventKind::$kind),*][self as usize]
            }

            /// The names of the groups that its pattern may have, beside `group`.
            pub fn captures(self) -> &'static [&'static str] {
                const ALL: &[&[&str]] = &[$(&[$($capture),*]),*];
                ALL[self as usize]
            }
        }
    };
}

log_events! {
    Leader "leader" Role ["term"] "The node begins to lead.",
    Follower "follower" Role ["term"] "The node begins to follow.",
    Candidate "candidate" Role ["term"] "The node stands for election.",
    Term "term" Term ["term"] "The node comes into a term.",
    Vote "vote" Vote ["term" "to"] "The node votes. The vote may not be on its disk yet.",
    SavedVote "saved-vote" Vote ["term" "to"] "The vote of the node is on its disk.",
    GotVote "got-vote" Role ["term" "from" "to"] "The node has received a vote. If its own vote has such a line, capture its own name as `to`.",
    Transfer "transfer" Transfer [] "The node tells its successor to stand for election.",
    Append "append" Append ["index"] "The node adds entries to its log.",
    Ack "ack" Ack ["index"] "The node acknowledges entries.",
    Commit "commit" Commit ["index"] "The node commits entries.",
    Truncate "truncate" Truncate ["index"] "The node removes entries from the end of its log.",
    Config "config" Config ["index"] "The members change.",
    Snapshot "snapshot" Snapshot ["index"] "The node has taken a snapshot.",
    Install "install" Snapshot ["index"] "The node installs the snapshot of its leader.",
}

impl LogEvent {
    /// Whether the term in such a line is the current term of the node.
    pub fn has_own_term(self) -> bool {
        self <= LogEvent::SavedVote
    }
}

/// How to read the logs of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct LogRules {
    /// One set of patterns for each program of the node that has terms of its own. The first is that of the
    /// store itself.
    pub sets: Vec<PatternSet>,
    /// Lines that violate the check `never`.
    pub never: Vec<String>,
    /// Log files below the data directory, beside the standard output and error. `*` stands for any part of a name.
    pub files: Vec<String>,
    /// Finds the Raft group of a line, in a node that has several. Empty: it has one.
    pub group: String,
}

/// The patterns for one program or library.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct PatternSet {
    pub name: String,
    pub events: Vec<(LogEvent, String)>,
    /// Lines that get a note.
    pub notes: Vec<String>,
}

impl LogRules {
    /// The rules of a node that has these patterns alone.
    pub fn of(set: PatternSet) -> Self {
        Self { sets: vec![set], ..Self::default() }
    }

    pub fn events(&self) -> impl Iterator<Item = &(LogEvent, String)> {
        self.sets.iter().flat_map(|set| &set.events)
    }

    /// A copy of the rules that keeps only the event patterns which match one of `lines` with all their
    /// captures.
    #[must_use]
    pub fn seen_in(&self, lines: &[&[u8]]) -> Self {
        let is_seen = |pattern: &str| {
            let Ok(regex) = compile(pattern) else { return false };
            lines.iter().any(|line| {
                let line = without_colours(line);
                regex.captures(&line).is_some_and(|found| {
                    regex.capture_names().flatten().all(|name| found.name(name).is_some())
                })
            })
        };
        let mut seen = self.clone();
        for set in &mut seen.sets {
            set.events.retain(|(_, pattern)| is_seen(pattern));
        }
        seen
    }

    /// Whether some event that `fits` has a pattern that captures all of `names`.
    pub fn tells(&self, fits: impl Fn(LogEvent) -> bool, names: &[&str]) -> bool {
        let has = |pattern: &str, name| pattern.contains(&format!("<{name}>"));
        self.events().any(|(event, pattern)| fits(*event) && names.iter().all(|name| has(pattern, name)))
    }
}

/// The meaning of one line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LineMatch {
    Event(LoggedEvent),
    /// The line matches a pattern of `never`.
    Never,
    /// A sanitizer reports a bad access to memory, a data race or undefined behaviour.
    Sanitizer,
    /// The line matches a pattern that gets a note, such as a panic or a failed assertion.
    Note,
}

impl LineMatch {
    /// Whether such a line violates `never`, unless a fault explains it.
    pub fn is_forbidden(&self) -> bool {
        matches!(self, Self::Never | Self::Sanitizer)
    }
}

/// An event, with all that its pattern has captured.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LoggedEvent {
    pub ev: LogEvent,
    /// The place of its patterns in [`LogRules::sets`].
    #[serde(default)]
    pub set: usize,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub term: Option<u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub index: Option<u64>,
    /// Nodes, by the names that the store has for them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
}

/// [`LogRules`], compiled.
pub struct LogReader {
    events: Vec<(usize, LogEvent, Regex)>,
    never: Vec<Regex>,
    sanitizer: Option<Regex>,
    notes: Vec<Regex>,
    group: Option<Regex>,
}

/// Compiles a pattern. `\d` and `\w` mean ASCII. `Err` says what is wrong with it, in one line.
fn compile(pattern: &str) -> Result<Regex, String> {
    RegexBuilder::new(pattern).unicode(false).size_limit(1 << 20).build().map_err(|error| {
        let text = error.to_string();
        text.lines().last().unwrap_or_default().trim_start_matches("error: ").to_owned()
    })
}

/// The names of the groups of a pattern. `Err` says why it is none, or why it cannot tell lines apart.
pub fn capture_names(pattern: &str) -> Result<Vec<String>, String> {
    let regex = compile(pattern)?;
    if regex.is_match(b"") && regex.is_match(b"any line") {
        return Err("it fits every line".to_owned());
    }
    Ok(regex.capture_names().flatten().map(str::to_owned).collect())
}

impl LogReader {
    pub fn new(rules: &LogRules) -> Result<Self, String> {
        let mut events = Vec::new();
        for (at, set) in rules.sets.iter().enumerate() {
            for (event, pattern) in &set.events {
                events.push((at, *event, compile(pattern)?));
            }
        }
        let notes = rules.sets.iter().flat_map(|set| &set.notes).map(String::as_str).chain([TROUBLE]);
        Ok(Self {
            events,
            never: rules.never.iter().map(|pattern| compile(pattern)).collect::<Result<_, _>>()?,
            sanitizer: None,
            notes: notes.map(compile).collect::<Result<_, _>>()?,
            group: Some(&rules.group)
                .filter(|group| !group.is_empty())
                .map(|group| compile(group))
                .transpose()?,
        })
    }

    /// Lets the reports of sanitizers be [`LineMatch::Sanitizer`], and no notes.
    pub fn with_sanitizers(self) -> Self {
        Self { sanitizer: compile(SANITIZER).ok(), ..self }
    }

    /// Everything that a line reports.
    pub fn read(&self, line: &[u8]) -> Vec<LineMatch> {
        let line = &*without_colours(line);
        let fits = |patterns: &[Regex]| patterns.iter().any(|pattern| pattern.is_match(line));
        let trouble = if fits(&self.never) {
            Some(LineMatch::Never)
        } else if fits(self.sanitizer.as_slice()) {
            Some(LineMatch::Sanitizer)
        } else {
            fits(&self.notes).then_some(LineMatch::Note)
        };
        let fitting = self.events.iter().filter(|(_, _, pattern)| pattern.is_match(line));
        let events = fitting
            .filter_map(|(set, event, pattern)| self.event(*set, *event, &pattern.captures(line)?, line));
        events.map(LineMatch::Event).chain(trouble).collect()
    }

    /// The offset of the first match of a `never` pattern in a line without colours.
    pub fn find_never(&self, line: &[u8]) -> Option<usize> {
        self.never.iter().filter_map(|pattern| Some(pattern.find(line)?.start())).min()
    }

    /// `None` if the node has several groups, and the line names none: it could be of any.
    fn event(&self, set: usize, ev: LogEvent, found: &Captures<'_>, line: &[u8]) -> Option<LoggedEvent> {
        let group = match (text(found, "group"), &self.group) {
            (None, Some(pattern)) => Some(text(&pattern.captures(line)?, "group")?),
            (own, _) => own,
        };
        let [term, index] = ["term", "index"].map(|name| number(&text(found, name)?));
        Some(LoggedEvent { ev, set, group, term, index, to: text(found, "to"), from: text(found, "from") })
    }
}

fn text(found: &Captures<'_>, name: &str) -> Option<String> {
    found.name(name).map(|part| String::from_utf8_lossy(part.as_bytes()).into_owned())
}

/// The number at the start of a text. With `0x` it is hexadecimal.
pub(crate) fn number(text: &str) -> Option<u64> {
    let (digits, radix) = text.strip_prefix("0x").map_or((text, 10), |digits| (digits, 16));
    let end = digits.find(|c: char| !c.is_digit(radix)).unwrap_or(digits.len());
    u64::from_str_radix(&digits[..end], radix).ok()
}

/// A line without the escape sequences that colour it. Some loggers write them into files too.
pub fn without_colours(line: &[u8]) -> std::borrow::Cow<'_, [u8]> {
    if !line.contains(&0x1b) {
        return line.into();
    }
    let mut parts = line.split(|byte| *byte == 0x1b);
    let mut plain = parts.next().unwrap_or_default().to_vec();
    for part in parts {
        let end = part.iter().skip(1).position(|byte| !byte.is_ascii_digit() && *byte != b';');
        plain.extend(
            end.filter(|end| part[0] == b'[' && part[end + 1] == b'm').map_or(part, |end| &part[end + 2..]),
        );
    }
    plain.into()
}

#[cfg(test)]
mod tests;
