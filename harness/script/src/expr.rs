//! Conditions and values of a scenario: the tree of an expression, its words and its functions.
//!
//! Invariant: a [`Text`] is written down as the text that the author wrote, and read back by the same parser, so that a plan
//! shows conditions as they stand in the suite. Deliberately absent: types, which `check.rs` has, and values, which `eval.rs`
//! has.

use std::fmt;
use std::ops::Range;

use events::{EventKind, EventKinds};
use serde::{Deserialize, Serialize};
use stores::logs::LogEvent;
use stores::system::NodeId;
use stores::view::ViewField;

use super::parse;

/// An expression with the text that it was read from.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct Text {
    /// As it was written.
    pub text: String,
    pub expr: Expr,
}

impl Text {
    /// A text that stands for itself, whatever is in it.
    pub fn literal(text: &str) -> Self {
        let written = format!("'{}'", text.replace('\'', "''"));
        let expr = Expr { range: 0..written.len(), kind: ExprKind::Quoted(text.to_owned()) };
        Self { text: written, expr }
    }
}

impl TryFrom<String> for Text {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let expr = parse::parse(&text).map_err(|error| format!("`{text}`: {}", error.message))?;
        Ok(Self { text, expr })
    }
}

impl From<Text> for String {
    fn from(text: Text) -> String {
        text.text
    }
}

impl fmt::Display for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct Expr {
    /// Which bytes of the text it is.
    pub range: Range<usize>,
    pub kind: ExprKind,
}

#[derive(Clone, Debug, PartialEq)]
pub enum ExprKind {
    /// `7`
    Number(i128),
    /// `300ms`, in nanoseconds.
    Duration(u64),
    /// `'two words'`; a quote in it stands twice.
    Quoted(String),
    /// `n1`
    Node(NodeId),
    /// A binding, or a word such as `leader`.
    Name(String),
    /// `commit(n1)`
    Call {
        function: Function,
        args: Vec<Expr>,
        /// `to = n2`: what an event has to say.
        filters: Vec<EventFilter>,
    },
    /// `leader@3`
    At(Box<Expr>, Box<Expr>),
    /// `1/n2`, `3/2`
    Slash(Box<Expr>, Box<Expr>),
    /// `[1, 1, 4]`
    List(Vec<Expr>),
    /// `{n1, n2}`
    Set(Vec<Expr>),
    /// `+` or `-` of numbers, or `-` of sets of nodes.
    Sum(Box<Expr>, Sign, Box<Expr>),
    /// `a >= b`
    Compare(Box<Expr>, Comparison, Box<Expr>),
    And(Vec<Expr>),
    Or(Vec<Expr>),
    Not(Box<Expr>),
}

/// A filter for events: `to = n2`.
#[derive(Clone, Debug, PartialEq)]
pub struct EventFilter {
    pub field: String,
    /// Where its name stands.
    pub range: Range<usize>,
    pub comparison: Comparison,
    pub value: Expr,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sign {
    /// `+`
    Plus,
    /// `-`
    Minus,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Comparison {
    /// `=`
    Equal,
    /// `!=`
    Unequal,
    /// `<`
    Below,
    /// `<=`
    AtMost,
    /// `>`
    Above,
    /// `>=`
    AtLeast,
}

impl Comparison {
    /// Whether only things with an order compare so.
    pub fn is_order(self) -> bool {
        !matches!(self, Comparison::Equal | Comparison::Unequal)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Parameter {
    Node,
    /// A node or several.
    Nodes,
    /// A node, or `any`.
    NodeOrAny,
    /// The name of an operation.
    Operation,
    /// The name of an operation, or of an order in the background.
    Begun,
    /// The name of a moment.
    Label,
    /// The name of messages that are held back.
    Messages,
    /// A failpoint; may be left out.
    Point,
    /// The kind of an event.
    Event,
    /// A condition or an invariant of the store file.
    Condition,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Type {
    Truth,
    Number,
    Duration,
    Node,
    Nodes,
    /// A role, perhaps with its term.
    Role,
    /// A vote with its term.
    Vote,
    /// An index with its term.
    Position,
    Numbers,
    /// The value that an operation returned.
    Reply,
    /// Not known before it is used: the argument of a procedure that nobody calls.
    Anything,
}

impl Type {
    /// As a noun.
    pub fn noun(self) -> &'static str {
        match self {
            Type::Truth => "a condition",
            Type::Number => "a number",
            Type::Duration => "a duration",
            Type::Node => "a node",
            Type::Nodes => "a set of nodes",
            Type::Role => "a role",
            Type::Vote => "a vote",
            Type::Position => "an index with its term",
            Type::Numbers => "a list of numbers",
            Type::Reply => "what an operation returned",
            Type::Anything => "anything",
        }
    }
}

/// Defines the functions, their names and what they take and give, in one table.
macro_rules! functions {
    ($($variant:ident = $name:literal ($($takes:ident),*) -> $gives:ident, $doc:literal;)+) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Function {
            $(#[doc = $doc] $variant,)+
        }

        impl Function {
            pub const ALL: &[Function] = &[$(Function::$variant),+];

            /// The name in conditions.
            pub fn name(self) -> &'static str {
                match self { $(Function::$variant => $name,)+ }
            }

            pub fn takes(self) -> &'static [Parameter] {
                match self { $(Function::$variant => &[$(Parameter::$takes),*],)+ }
            }

            /// The type of its result.
            pub fn gives(self) -> Type {
                match self { $(Function::$variant => Type::$gives,)+ }
            }

            /// One sentence.
            pub fn summary(self) -> &'static str {
                match self { $(Function::$variant => $doc,)+ }
            }
        }
    };
}

functions! {
    Role = "role"(Node) -> Role, "The role of a node. `leader@1` adds the term.";
    Term = "term"(Node) -> Number, "Its term.";
    Commit = "commit"(Node) -> Number, "The highest index that it knows to be committed.";
    Applied = "applied"(Node) -> Number, "The highest index that it has applied.";
    LastIndex = "last_index"(Node) -> Number, "The last index of its log.";
    LastTerm = "last_term"(Node) -> Number, "The term of its last entry.";
    LastLog = "last_log"(Node) -> Position, "Index and term of its last entry: 3/2.";
    Durable = "durable"(Node) -> Number, "How far its log is on its disk.";
    Log = "log"(Node) -> Numbers, "The terms of the entries of its log.";
    VotedFor = "voted_for"(Node) -> Vote, "Its term and its vote: 1/n2, 1/none.";
    Snapshot = "snapshot"(Node) -> Number, "The last index of its newest snapshot, 0 without one.";
    Boots = "boots"(Node) -> Number, "How often it was started on its data.";
    Leader = "leader"() -> Node, "The node that says that it leads the highest term.";
    LeaderOf = "leader_of"(Nodes) -> Node, "The same, among the named nodes.";
    Leaders = "leaders"() -> Nodes, "All nodes that say that they lead.";
    Followers = "followers"() -> Nodes, "All nodes that say that they follow.";
    Nodes = "nodes"() -> Nodes, "The first members of the cluster.";
    Others = "others"(Nodes) -> Nodes, "The first members of the cluster, without the named nodes.";
    Primaries = "primaries"() -> Nodes, "The leader of each group that holds data. In a store that reports no leader, its first node.";
    Proxies = "proxies"() -> Nodes, "The nodes through which clients reach the role that holds the data.";
    Peers = "peers"(Nodes) -> Nodes, "The other members of the replica group of the named nodes.";
    Majority = "majority"(Node) -> Nodes, "The smallest majority of its group that includes the node.";
    Half = "half"(Node) -> Nodes, "Half of its group, rounded down, including the node.";
    First = "first"(Nodes) -> Node, "The node with the lowest number.";
    Crashed = "crashed"() -> Nodes, "The members that have no process.";
    NoLeader = "no_leader"() -> Truth, "Every running node answers, and none leads.";
    Match = "match"(Node, Node) -> Number, "The last entry that a follower has, as far as the leader knows.";
    Next = "next"(Node, Node) -> Number, "The next entry that a leader sends to a follower.";
    Config = "config"(Node) -> Nodes, "The voters of its configuration.";
    Learners = "learners"(Node) -> Nodes, "The learners of its configuration.";
    Outgoing = "outgoing"(Node) -> Nodes, "The old voters in a joint configuration.";
    ConfigIndex = "config_index"(Node) -> Number, "The log index of its configuration.";
    ConfigCommitted = "config_committed"(Node) -> Truth, "Whether its configuration is committed, as far as it knows.";
    Lease = "lease"(Node) -> Truth, "Whether its lease as a leader lasts.";
    Held = "held"(Node, Point) -> Truth, "Whether it is held at a failpoint.";
    HeldBack = "held_back"(Messages) -> Number, "How many messages are held under this label.";
    Running = "running"(Node) -> Truth, "Its process runs.";
    Ready = "ready"(Node) -> Truth, "It answers when it is asked for its status.";
    Holds = "holds"(Node, Condition) -> Truth, "It gives the expected answer to this condition or invariant of its store file.";
    Paused = "paused"(Node) -> Truth, "Its process is stopped.";
    Exited = "exited"(Node) -> Truth, "It has no process.";
    RefusedStart = "refused_start"(Node) -> Truth, "At its last start, it exited without an answer.";
    Converged = "converged"() -> Truth, "All running nodes have the same log, committed and applied.";
    Acked = "acked"(Begun) -> Truth, "The operation took effect, or the order was carried out.";
    Failed = "failed"(Begun) -> Truth, "The operation provably had no effect, or the order was refused.";
    Unknown = "unknown"(Begun) -> Truth, "The operation has ended, and its outcome is unknown.";
    Pending = "pending"(Begun) -> Truth, "The operation has not ended.";
    Unanswered = "unanswered"(Operation) -> Truth, "The operation has not ended, and its last attempt got no definite answer.";
    Reply = "reply"(Operation) -> Reply, "The answer of the operation.";
    Event = "event"(NodeOrAny, Event) -> Truth, "Whether a node has had such an event.";
    Events = "events"(NodeOrAny, Event) -> Number, "How many such events it has.";
    Unique = "unique"() -> Number, "The number of the next operation, as a value that no other one writes.";
    Rewrote = "rewrote"(Node, Label) -> Truth, "Whether it overwrote, truncated, renamed or removed a file on its simulated disk during that step.";
    Elapsed = "elapsed"(Label) -> Duration, "The time since a label.";
}

impl Function {
    pub fn named(name: &str) -> Option<Self> {
        Function::ALL.iter().copied().find(|function| function.name() == name)
    }

    pub fn reads_events(self) -> bool {
        matches!(self, Function::Event | Function::Events)
    }

    /// The fields that it needs from a node's view; nothing for what is seen from outside.
    pub fn reads_view(self) -> &'static [ViewField] {
        match self {
            Function::Role
            | Function::Leader
            | Function::LeaderOf
            | Function::Leaders
            | Function::Followers
            | Function::NoLeader => &[ViewField::Role],
            Function::Term => &[ViewField::Term],
            Function::Commit => &[ViewField::CommitIndex],
            Function::Applied => &[ViewField::LastApplied],
            Function::LastIndex => &[ViewField::LastLogIndex],
            Function::LastTerm => &[ViewField::LastLogTerm],
            Function::LastLog => &[ViewField::LastLogIndex, ViewField::LastLogTerm],
            Function::Durable => &[ViewField::DurableIndex],
            Function::Log => &[ViewField::Log],
            Function::VotedFor => &[ViewField::VotedFor, ViewField::Term],
            Function::Snapshot => &[ViewField::SnapshotIndex],
            Function::Boots => &[ViewField::Boot],
            Function::Match | Function::Next => &[ViewField::Progress],
            Function::Config
            | Function::Learners
            | Function::Outgoing
            | Function::ConfigIndex
            | Function::ConfigCommitted => &[ViewField::Config],
            Function::Lease => &[ViewField::Lease],
            Function::Held => &[ViewField::Held],
            Function::HeldBack => &[ViewField::Messages],
            Function::Converged => &[
                ViewField::LastLogIndex,
                ViewField::LastLogTerm,
                ViewField::CommitIndex,
                ViewField::LastApplied,
            ],
            Function::Running
            | Function::Paused
            | Function::Exited
            | Function::RefusedStart
            | Function::Ready
            | Function::Holds
            | Function::Crashed
            | Function::Primaries
            | Function::Proxies
            | Function::Peers
            | Function::Majority
            | Function::Half
            | Function::First
            | Function::Nodes
            | Function::Others
            | Function::Acked
            | Function::Failed
            | Function::Unknown
            | Function::Pending
            | Function::Unanswered
            | Function::Reply
            | Function::Event
            | Function::Events
            | Function::Unique
            | Function::Rewrote
            | Function::Elapsed => &[],
        }
    }

    /// Whether a node has to report its status for it.
    pub fn asks_nodes(self) -> bool {
        !matches!(
            self,
            Function::Nodes
                | Function::Others
                | Function::Proxies
                | Function::Peers
                | Function::Majority
                | Function::Half
                | Function::First
                | Function::Acked
                | Function::Failed
                | Function::Unknown
                | Function::Pending
                | Function::Unanswered
                | Function::Reply
                | Function::Event
                | Function::Events
                | Function::Unique
                | Function::Rewrote
                | Function::Elapsed
        )
    }
}

/// The role that a word names; `pre_candidate` has two spellings in the literature.
pub fn role_word(word: &str) -> Option<&'static str> {
    let word = if word == "precandidate" { "pre_candidate" } else { word };
    ROLES.into_iter().find(|role| *role == word)
}

const ROLES: [&str; 5] = ["leader", "follower", "candidate", "pre_candidate", "down"];

/// Words that stand for themselves, and can therefore be no names.
pub const WORDS: [&str; 10] =
    ["leader", "follower", "candidate", "pre_candidate", "down", "none", "any", "and", "or", "not"];

impl Expr {
    /// Calls `visit` with this and everything in it.
    pub fn walk(&self, visit: &mut dyn FnMut(&Expr)) {
        visit(self);
        match &self.kind {
            ExprKind::Number(_)
            | ExprKind::Duration(_)
            | ExprKind::Quoted(_)
            | ExprKind::Node(_)
            | ExprKind::Name(_) => {}
            ExprKind::Call { args, filters, .. } => {
                args.iter().chain(filters.iter().map(|filter| &filter.value)).for_each(|e| e.walk(visit));
            }
            ExprKind::At(a, b)
            | ExprKind::Slash(a, b)
            | ExprKind::Sum(a, _, b)
            | ExprKind::Compare(a, _, b) => {
                a.walk(visit);
                b.walk(visit);
            }
            ExprKind::List(items) | ExprKind::Set(items) | ExprKind::And(items) | ExprKind::Or(items) => {
                items.iter().for_each(|item| item.walk(visit));
            }
            ExprKind::Not(inner) => inner.walk(visit),
        }
    }

    /// Whether it calculates with numbers alone, as `555-1234` seems to.
    pub fn is_sum_of_numbers(&self) -> bool {
        let mut numbers = true;
        self.walk(&mut |e| numbers &= matches!(e.kind, ExprKind::Number(_) | ExprKind::Sum(..)));
        numbers && matches!(self.kind, ExprKind::Sum(..))
    }

    /// The kinds of events that it asks for.
    pub fn events(&self) -> EventKinds {
        let mut kinds = EventKinds::NONE;
        self.walk(&mut |expr| {
            if let ExprKind::Call { function, args, .. } = &expr.kind
                && let Some(ExprKind::Name(name) | ExprKind::Quoted(name)) = args.get(1).map(|arg| &arg.kind)
                && function.reads_events()
            {
                let logged = LogEvent::ALL.iter().find(|event| event.name() == name);
                let kind = EventKind::named(name).or(logged.map(|event| event.kind()));
                kinds = kinds.and(EventKinds::of(kind.as_slice()));
            }
        });
        kinds
    }
}
