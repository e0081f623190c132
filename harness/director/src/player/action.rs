//! An action is a step whose nodes are known.
//!
//! Invariant: an action names nodes and links and holds no expression, so that the executor decides nothing.

use std::collections::BTreeSet;

use checker::history::{Key, Op, ProcessId, Reply, Value as Datum};
use checker::params::Param;
use cluster::control::{Endpoint, Link};
use cluster::start::{StartAs, Twin};
use events::moment::ACTOR;
use script::eval::{EvalContext, ExprValue, stored};
use script::expr::Text;
use script::model::{
    BeforeStart, EditUse, Ends, FaultUse, Heal, HeldAction, LinkDirection, LinkEnd, Nodes, OpFunction,
    OrderUse, ScriptCall, Signal, StartExpect, StartUse, TimerSpeed, Verb, WriteUse,
};
use stores::client::RequestNumber;
use stores::edit::{DataEdit, FileEdit, SeedEntry};
use stores::ids::list;
use stores::messages::{MessageFilter, MessageOrder, MessagePick, MessageRule};
use stores::order::{Belief, Failpoint, FailpointAction, MemberChange, Order};
use stores::system::{NodeId, ReadMode, WriteMode};
use stores::view::Vote;
use vocabulary::lease::Lease;

/// Something to be done to the cluster.
#[derive(Clone, Debug, PartialEq)]
pub enum Action {
    Signal {
        nodes: Vec<NodeId>,
        signal: Signal,
    },
    Start {
        nodes: Vec<NodeId>,
        first: BeforeStart,
        /// The options with which the nodes are started.
        how: StartAs,
        expect: StartExpect,
    },
    /// Kill nodes, and what was not synced is gone.
    PowerLoss {
        nodes: Vec<NodeId>,
    },
    /// Cut links, all at one instant.
    Cut {
        links: Vec<Link>,
        what: String,
    },
    /// Cut links in the place of the partition before.
    Partition {
        links: Vec<Link>,
        what: String,
    },
    /// Let links pass again.
    Heal {
        /// Which; all of them if absent.
        links: Option<Vec<Link>>,
    },
    /// End the fault of a label.
    EndFault {
        label: String,
    },
    /// Begin a fault of the registry.
    Fault {
        label: String,
        used: FaultUse,
        /// The node of the last moment.
        actor: Option<NodeId>,
    },
    /// Slow the timers of nodes down, or let them run normally.
    Timers {
        nodes: Vec<NodeId>,
        speed: TimerSpeed,
    },
    /// Ask nodes for things, one after another.
    Order {
        /// Whom, and for what.
        orders: Vec<(NodeId, Order)>,
    },
    /// Edit what nodes have stored.
    Edit {
        nodes: Vec<NodeId>,
        edit: StorageEdit,
    },
}

/// An edit of what is stored.
#[derive(Clone, Debug, PartialEq)]
pub enum StorageEdit {
    /// In the system's own terms.
    File(FileEdit),
    /// By its files alone.
    Data(DataEdit),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ActionResult {
    pub outcome: ActionStatus,
    pub said: String,
    /// Nodes that ended instead of answering.
    pub refused: Vec<NodeId>,
    /// The nodes that have rewritten a file on their simulated disks meanwhile.
    pub rewriters: Vec<NodeId>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ActionStatus {
    Done,
    /// A node refused it, and nothing was done.
    Refused,
    /// Nothing was done, and nobody was asked.
    NotDone,
    /// A fault found no target, so nothing was done or recorded.
    Unaimed,
    /// The action failed, or its outcome is unknown.
    Failed,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Invocation {
    /// The number of the operation in the scenario.
    pub number: u64,
    /// Under which process to record it.
    pub process: ProcessId,
    pub op: Op,
    /// This node alone; any if absent.
    pub at: Option<NodeId>,
    /// Without `at`: the node to ask first, if the step has chosen one.
    pub first: Option<NodeId>,
    /// How long the attempt may take, in nanoseconds.
    pub timeout_ns: u64,
    pub mode: ReadMode,
    pub write_mode: WriteMode,
    /// Under which number it is sent, if it can be repeated or its client has a name.
    pub place: Option<RequestNumber>,
    /// Whose connection it uses; one of its own if absent.
    pub client: Option<String>,
    pub attempt: Attempt,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Attempt {
    /// The only attempt: its outcome is that of the operation.
    Only,
    /// The first of several: without a definite answer, the operation stays open.
    First,
    /// A later one: an earlier one may have taken effect, so that only an acknowledgement ends the operation.
    Later,
}

/// The context that is needed to turn a verb into an action.
pub(super) struct ActionResolver<'m> {
    pub(super) context: EvalContext<'m>,
    /// Every node, spare ones included.
    pub(super) all: Vec<NodeId>,
    /// The number of the step, for what is random in it.
    pub(super) step: usize,
    pub(super) label: Option<&'m str>,
}

impl ActionResolver<'_> {
    fn node(&self, text: &Text) -> Option<NodeId> {
        self.context.node(&text.expr)
    }

    pub(super) fn nodes(&self, nodes: &Nodes) -> Option<Vec<NodeId>> {
        let mut all: Vec<NodeId> = Vec::new();
        for text in nodes {
            for node in self.context.nodes(&text.expr)? {
                if !all.contains(&node) {
                    all.push(node);
                }
            }
        }
        Some(all)
    }

    fn number(&self, text: &Text) -> Option<u64> {
        match self.context.value(&text.expr)? {
            ExprValue::Number(number) => u64::try_from(number).ok(),
            _ => None,
        }
    }

    /// `None`: not known yet. `Some(None)`: the step does not set this argument.
    fn maybe<T>(&self, text: Option<&Text>, read: impl Fn(&Self, &Text) -> Option<T>) -> Option<Option<T>> {
        text.map_or(Some(None), |text| read(self, text).map(Some))
    }

    /// The action of a verb; `None` while a node that it names is not known.
    pub(super) fn action(&self, verb: &Verb) -> Option<Action> {
        Some(match verb {
            Verb::Signal { nodes, signal } => Action::Signal { nodes: self.nodes(nodes)?, signal: *signal },
            Verb::Start { nodes, first, how, expect } => Action::Start {
                nodes: self.nodes(nodes)?,
                first: *first,
                how: self.start(how)?,
                expect: *expect,
            },
            Verb::PowerLoss { nodes } => Action::PowerLoss { nodes: self.nodes(nodes)? },
            Verb::Failpoint { node, point, action, skip, index, key, to } => {
                let failpoint = Failpoint {
                    skip: *skip,
                    index: self.maybe(index.as_ref(), Self::number)?,
                    key: key.clone(),
                    to: self.maybe(to.as_ref(), Self::node)?,
                    ..Failpoint::new(point.clone(), *action)
                };
                Action::Order { orders: vec![(self.node(node)?, Order::Failpoint(failpoint))] }
            }
            Verb::Release { node, point } => {
                let order = Order::ReleaseFailpoint { point: point.clone() };
                Action::Order { orders: vec![(self.node(node)?, order)] }
            }
            Verb::Cut(ends) => Action::Cut { links: self.links(ends)?, what: self.in_words(ends)? },
            Verb::Isolate(nodes) => {
                let nodes = self.nodes(nodes)?;
                let groups: Vec<Vec<NodeId>> = nodes.iter().map(|node| vec![*node]).collect();
                let rest = self.all.iter().filter(|node| !nodes.contains(node)).copied().collect();
                let mut links = self.between(&[groups, vec![rest]].concat());
                // A proxy stays connected as the clients do, unless the step names one.
                let proxies = self.context.scene.proxies();
                if !nodes.iter().any(|node| proxies.contains(node)) {
                    let is_proxy = |end| matches!(end, Endpoint::Node(node) if proxies.contains(&node));
                    links.retain(|link| !is_proxy(link.from) && !is_proxy(link.to));
                }
                Action::Cut { links, what: format!("{} alone", list(&nodes)) }
            }
            Verb::Partition(groups) => {
                let groups: Vec<Vec<NodeId>> =
                    groups.iter().map(|group| self.nodes(group)).collect::<Option<_>>()?;
                let what = groups.iter().map(|group| list(group)).collect::<Vec<_>>().join(" | ");
                Action::Partition { links: self.between(&groups), what }
            }
            Verb::Heal(Heal::All) => Action::Heal { links: None },
            Verb::Heal(Heal::Fault(label)) => Action::EndFault { label: label.clone() },
            Verb::Heal(Heal::Links(ends)) => Action::Heal { links: Some(self.links(ends)?) },
            Verb::Heal(Heal::Nodes(nodes)) => {
                let nodes: BTreeSet<NodeId> = self.nodes(nodes)?.into_iter().collect();
                let touches = |end| matches!(end, Endpoint::Node(node) if nodes.contains(&node));
                let links = self.all_links().into_iter();
                let links = links.filter(|link| touches(link.from) || touches(link.to)).collect();
                Action::Heal { links: Some(links) }
            }
            Verb::Fault { used, bound } => self.fault(used, bound)?,
            Verb::Timers { nodes, speed } => {
                Action::Timers { nodes: self.nodes(nodes)?, speed: speed.clone() }
            }
            Verb::Messages { action, skip, count, to, .. } => {
                let rule = MessageRule {
                    skip: *skip,
                    count: *count,
                    ..MessageRule::new(*action, self.filter(verb)?)
                };
                Action::Order { orders: vec![(self.node(to)?, Order::Messages(MessageOrder::Arm(rule)))] }
            }
            Verb::Held { held, action, count } => self.held(held, *action, *count)?,
            Verb::Order { nodes, order, .. } => {
                let order = self.order(order)?;
                let nodes = self.nodes(nodes)?;
                Action::Order { orders: nodes.into_iter().map(|node| (node, order.clone())).collect() }
            }
            Verb::Edit { nodes, edit } => Action::Edit { nodes: self.nodes(nodes)?, edit: self.edit(edit)? },
            _ => return None,
        })
    }

    fn fault(&self, used: &FaultUse, bound: &[(String, Text)]) -> Option<Action> {
        let mut used = used.clone();
        for (setting, text) in bound {
            let node = Param::Text(self.node(text)?.to_string());
            used.settings.0.insert(setting.clone(), node);
        }
        let actor = match self.context.bindings.get(ACTOR) {
            Some(ExprValue::Node(node)) => Some(*node),
            _ => None,
        };
        Some(Action::Fault { label: self.label.unwrap_or_default().to_owned(), used, actor })
    }

    fn start(&self, used: &StartUse) -> Option<StartAs> {
        let twin = match &used.twin {
            Some(twin) => Some(Twin { of: self.node(&twin.of)?, data: twin.data }),
            None => None,
        };
        let members = match &used.members {
            Some(members) => Some(self.nodes(members)?),
            None => None,
        };
        let rules = used.rules.clone();
        let cluster = used.cluster.clone();
        let program = used.program.clone();
        let bootstrap = used.bootstrap;
        Some(StartAs { rules, bootstrap, cluster, members, twin, program, ..StartAs::default() })
    }

    /// Which messages a step is about.
    pub(super) fn filter(&self, verb: &Verb) -> Option<MessageFilter> {
        let Verb::Messages { kinds, from, term, index, .. } = verb else { return None };
        Some(MessageFilter {
            kinds: kinds.clone(),
            from: self.maybe(from.as_ref(), Self::node)?,
            term: self.maybe(term.as_ref(), Self::number)?,
            index: self.maybe(index.as_ref(), Self::number)?,
        })
    }

    fn held(&self, label: &str, action: HeldAction, count: Option<u64>) -> Option<Action> {
        let (node, filter) = self.context.scene.messages.get(label)?.clone();
        let pick = MessagePick { filter: filter.clone(), count };
        let disarm = MessageOrder::Disarm { filter: Some(filter) };
        let orders = match action {
            // A part of them goes on; what comes later is still held.
            HeldAction::Release if count.is_some() => vec![MessageOrder::Release(pick)],
            HeldAction::Release => vec![disarm, MessageOrder::Release(pick)],
            HeldAction::Discard if count.is_some() => vec![MessageOrder::Discard(pick)],
            HeldAction::Discard => vec![disarm, MessageOrder::Discard(pick)],
            HeldAction::Replay => vec![MessageOrder::Replay(pick)],
        };
        Some(Action::Order {
            orders: orders.into_iter().map(|order| (node, Order::Messages(order))).collect(),
        })
    }

    fn order(&self, order: &OrderUse) -> Option<Order> {
        Some(match order {
            OrderUse::Ready(order) => order.clone(),
            OrderUse::Transfer(to) => Order::Transfer { to: self.maybe(to.as_ref(), Self::node)? },
            OrderUse::Poke { of, next, matched } => {
                let next = self.maybe(next.as_ref(), Self::number)?;
                let matched = self.maybe(matched.as_ref(), Self::number)?;
                let belief = next.map(Belief::NextIndex).or(matched.map(Belief::MatchIndex))?;
                Order::Poke { of: self.node(of)?, belief }
            }
            OrderUse::Add(node, part) => {
                Order::Members(MemberChange::Add { node: self.node(node)?, part: *part })
            }
            OrderUse::Promote(node) => Order::Members(MemberChange::Promote { node: self.node(node)? }),
            OrderUse::Remove(node) => Order::Members(MemberChange::Remove { node: self.node(node)? }),
            OrderUse::Replace(voters) => {
                Order::Members(MemberChange::Replace { voters: self.nodes(voters)? })
            }
        })
    }

    fn edit(&self, edit: &EditUse) -> Option<StorageEdit> {
        Some(match edit {
            EditUse::File(edit) => StorageEdit::File(edit.clone()),
            EditUse::Data(edit) => StorageEdit::Data(edit.clone()),
            EditUse::HardState { term, voted_for } => {
                let vote = match voted_for {
                    None => None,
                    Some(text) => Some(match self.context.value(&text.expr)? {
                        ExprValue::Node(node) | ExprValue::Vote(Some(node), _) => Vote::For(node),
                        _ => Vote::Nobody,
                    }),
                };
                let term = self.maybe(term.as_ref(), Self::number)?;
                StorageEdit::File(FileEdit::EditHardState { term, vote })
            }
            EditUse::TruncateLog(entries) => StorageEdit::File(FileEdit::TruncateLog { entries: *entries }),
            EditUse::SeedLog(terms) => {
                let entries = terms.iter().map(|term| SeedEntry { term: *term, put: None }).collect();
                StorageEdit::File(FileEdit::SeedLog { entries })
            }
            EditUse::CorruptRecord(index) => {
                StorageEdit::File(FileEdit::CorruptRecord { index: self.number(index)? })
            }
            EditUse::TornWrite(keep) => StorageEdit::File(FileEdit::TornWrite { keep: *keep }),
            EditUse::Save(name) => StorageEdit::Data(DataEdit::Save { name: name.clone() }),
            EditUse::Restore { from, of } => {
                let of = self.maybe(of.as_ref(), Self::node)?;
                StorageEdit::Data(DataEdit::Restore { name: from.clone(), of })
            }
            EditUse::Swap(with) => StorageEdit::Data(DataEdit::Swap { with: self.node(with)? }),
            EditUse::FlipBits { file, bits } => StorageEdit::Data(DataEdit::FlipBits {
                file: file.clone(),
                bits: *bits,
                seed: self.step as u64,
            }),
            EditUse::DeleteFile(file) => StorageEdit::Data(DataEdit::DeleteFile { file: file.clone() }),
        })
    }

    /// The call of an operation of this client.
    pub(super) fn call(&self, call: &ScriptCall, client: Option<&str>) -> Option<Op> {
        let key = Key::new(&call.key);
        let datum = |text: Option<&Text>| match self.context.value(&text?.expr)? {
            ExprValue::Number(number) => Some(stored(&number.to_string())),
            ExprValue::Reply(datum) => Some(datum),
            _ => None,
        };
        let value = || Some(padded(datum(call.value.as_ref())?, call.bytes));
        Some(match call.function {
            OpFunction::Put => Op::Write { key, value: value()? },
            OpFunction::Get => Op::Read { key },
            OpFunction::Delete => Op::Delete { key },
            OpFunction::Cas => Op::Cas { key, expected: datum(call.expected.as_ref())?, new: value()? },
            OpFunction::Append => Op::Append { key, value: value()? },
            OpFunction::Add => Op::Add { key, value: value()? },
            OpFunction::Members => Op::Members { key },
            OpFunction::Lock | OpFunction::Unlock => {
                let argument = Datum::Text(client?.into());
                Op::Other { key, function: call.function.name().into(), argument }
            }
            OpFunction::GrantLease => Lease { key, value: value()?, ttl_seconds: call.ttl_seconds? }.grant(),
        })
    }

    /// The options of a write, apart from its value.
    pub(super) fn write_mode(&self, used: &WriteUse) -> Option<WriteMode> {
        Some(match used {
            WriteUse::Plain => WriteMode::Plain,
            WriteUse::Expiring(ttl_ms) => WriteMode::Expiring { ttl_ms: *ttl_ms },
            WriteUse::Fenced { lock, by } => {
                let granted = self.context.scene.operations.get(by)?.reply()?;
                let Reply::Value(Datum::Int(token)) = granted else { return None };
                WriteMode::Fenced { lock: lock.clone(), token: u64::try_from(*token).ok()? }
            }
            WriteUse::Poison(only) => WriteMode::Poison { only: self.maybe(only.as_ref(), Self::node)? },
        })
    }

    fn ends(&self, ends: &[LinkEnd]) -> Option<Vec<Endpoint>> {
        let mut all = Vec::new();
        for end in ends {
            match end {
                LinkEnd::Clients => {
                    all.push(Endpoint::Clients);
                    all.extend(self.context.scene.proxies().into_iter().map(Endpoint::Node));
                }
                LinkEnd::Nodes(text) => {
                    all.extend(self.context.nodes(&text.expr)?.into_iter().map(Endpoint::Node));
                }
            }
        }
        Some(all)
    }

    fn links(&self, ends: &[Ends]) -> Option<Vec<Link>> {
        let mut links = Vec::new();
        for Ends { from, to, way } in ends {
            let from = self.ends(from)?;
            let to = self.ends(to)?;
            for (a, b) in from.iter().flat_map(|a| to.iter().map(move |b| (*a, *b))) {
                let there = Link { from: a, to: b };
                let back = Link { from: b, to: a };
                let both = [Some(there), (*way == LinkDirection::Both).then_some(back)];
                links.extend(both.into_iter().flatten().filter(|link| link.from != link.to));
            }
        }
        links.sort_unstable();
        links.dedup();
        Some(links)
    }

    fn in_words(&self, ends: &[Ends]) -> Option<String> {
        let name = |end: &Endpoint| match end {
            Endpoint::Clients => "clients".to_owned(),
            Endpoint::Node(node) => node.to_string(),
        };
        let side = |ends: &[LinkEnd]| Some(self.ends(ends)?.iter().map(name).collect::<Vec<_>>().join(" "));
        let one = |ends: &Ends| {
            let arrow = if ends.way == LinkDirection::Both { "<->" } else { "->" };
            Some(format!("{} {arrow} {}", side(&ends.from)?, side(&ends.to)?))
        };
        Some(ends.iter().map(one).collect::<Option<Vec<_>>>()?.join(", "))
    }

    /// The links between nodes that stand in no common group. Nodes in no group at all see only one another.
    fn between(&self, groups: &[Vec<NodeId>]) -> Vec<Link> {
        let grouped = |node: &NodeId| groups.iter().any(|group| group.contains(node));
        let rest: Vec<NodeId> = self.all.iter().filter(|node| !grouped(node)).copied().collect();
        let together = |a: NodeId, b: NodeId| {
            groups.iter().chain([&rest]).any(|group| group.contains(&a) && group.contains(&b))
        };
        let pairs = self.all.iter().flat_map(|a| self.all.iter().map(move |b| (*a, *b)));
        let apart = pairs.filter(|(a, b)| a != b && !together(*a, *b));
        apart.map(|(a, b)| Link { from: Endpoint::Node(a), to: Endpoint::Node(b) }).collect()
    }

    fn all_links(&self) -> Vec<Link> {
        nemesis::baseline::all_links(&self.all)
    }
}

impl Action {
    /// Nodes that may exit by themselves from now on, because a step expects it.
    pub fn dooms(&self) -> Vec<NodeId> {
        let doom = |(node, order): &(NodeId, Order)| match order {
            Order::Failpoint(Failpoint { action: FailpointAction::Crash, .. }) => Some(*node),
            _ => None,
        };
        match self {
            Action::Order { orders } => orders.iter().filter_map(doom).collect(),
            _ => Vec::new(),
        }
    }
}

/// Fills a value with dots until it has this many bytes.
fn padded(value: Datum, bytes: Option<usize>) -> Datum {
    let Some(bytes) = bytes else { return value };
    let mut text = match value {
        Datum::Text(text) => text.to_string(),
        other => other.to_string(),
    };
    let missing = bytes.saturating_sub(text.len());
    text.extend(std::iter::repeat_n('.', missing));
    stored(&text)
}
