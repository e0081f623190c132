//! Disturbs chosen types of Raft messages, which makes rare orders of events likely. Raft is safe against this.
//!
//! ```yaml
//! - messages: { target: leader, kinds: [append-reply], how: drop, share: 30%, for: 2s..5s }
//! ```
//!
//! `hold` delivers them when the fault ends. `replay` lets them pass, and delivers them again at the end.
//!
//! You see the number of messages. It is missing if the node exited, or if `count` was reached.

// Others overtake a delayed message, whereas held messages keep their order. `replay` also repeats the messages that were held
// or recorded before. `share` picks a fixed part. A second fault for the same kind and node is skipped.

use cluster::control::ProcessState;
use rand::Rng;
use stores::messages::{MessageAction, MessageFilter, MessageRule};
use stores::order::OrderKind;
use stores::system::NodeId;
use vocabulary::params::{Params, Setting, SettingType};

use crate::claims::Claims;
use crate::description::{FaultClass, FaultTraits, Overrides};
use crate::fault::{Fault, FaultKind, Requirements, TargetChoice};
use crate::select::Selector;
use crate::settings::{self, FOR, TARGET};
use crate::snapshot::ClusterSnapshot;
use crate::target::Target;
use crate::target::gated::Gated;

const KINDS: &[&str] = &[
    "pre-vote",
    "pre-vote-reply",
    "request-vote",
    "vote-reply",
    "append-entries",
    "probe",
    "append-reply",
    "heartbeat",
    "heartbeat-reply",
    "timeout-now",
    "install-snapshot",
    "install-reply",
    "read-index",
    "read-index-reply",
    "state-hash",
    "state-hash-reply",
];

pub(crate) const KIND: FaultKind = FaultKind {
    name: "messages",
    summary: "Delays, drops, repeats or holds chosen types of Raft messages.",
    source: include_str!("messages.rs"),
    settings: &[
        TARGET,
        Setting {
            name: "kinds",
            kind: SettingType::List(&SettingType::Word(KINDS)),
            default: Some("append-entries"),
            doc: "The types of messages. All listed types are affected.",
        },
        Setting {
            name: "how",
            kind: SettingType::Word(&["delay", "drop", "duplicate", "hold", "replay"]),
            default: Some("delay"),
            doc: "The effect on these messages.",
        },
        Setting {
            name: "by",
            kind: SettingType::Duration,
            default: Some("50ms"),
            doc: "The delay for `how: delay`, at most 1m.",
        },
        Setting {
            name: "share",
            kind: SettingType::Ratio,
            default: Some("100%"),
            doc: "The share of the messages that is affected.",
        },
        Setting {
            name: "direction",
            kind: SettingType::Word(&["incoming", "outgoing"]),
            default: Some("incoming"),
            doc: "The messages that the target receives, or those that it sends.",
        },
        Setting {
            name: "count",
            kind: SettingType::Count { min: 0, max: 1_000_000_000 },
            default: Some("0"),
            doc: "How many messages are affected at each node, or 0 for no limit.",
        },
        FOR,
    ],
    needs,
    build,
    traits: FaultTraits {
        class: Some(FaultClass::NETWORK),
        can_end_process: false,
        silences_target: None,
        acts_on_links: false,
        is_drawn_by_hunts: true,
        overrides: Overrides::NONE,
    },
};

struct Messages {
    selector: Selector,
    direction: Direction,
    rule: MessageRule,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Direction {
    Incoming,
    Outgoing,
}

fn needs(params: &Params) -> Requirements {
    Requirements { order: Some(OrderKind::Messages), ..Selector::needs(params) }
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    let kinds = settings::words(params, "kinds")?;
    let kinds = kinds.iter().map(|kind| kind.replace('-', "_").parse()).collect::<Result<Vec<_>, _>>();
    let kinds = kinds.map_err(|why| format!("`kinds`: {why}"))?;
    let ms = settings::duration(params, "by")?.as_millis();
    let ms = u32::try_from(ms).ok().filter(|ms| (1..=60_000).contains(ms));
    let ms = ms.ok_or("`by` is from 1ms to 1m")?;
    let action = match settings::text(params, "how")? {
        "delay" => MessageAction::Delay { ms },
        "drop" => MessageAction::Drop,
        "duplicate" => MessageAction::Duplicate,
        "hold" => MessageAction::Hold,
        "replay" => MessageAction::Record,
        other => {
            return Err(format!("`how` is `delay`, `drop`, `duplicate`, `hold` or `replay`, not `{other}`"));
        }
    };
    let share_ppm = settings::ppm(params, "share")?;
    if share_ppm == 0 {
        return Err("`share` is 0%, so nothing would happen".to_owned());
    }
    let filter = MessageFilter { kinds, ..MessageFilter::default() };
    let count = Some(settings::count(params, "count")?).filter(|count| *count > 0);
    let rule = MessageRule { share_ppm, count, ..MessageRule::new(action, filter) };
    let selector = Selector::read(params, nodes)?;
    let direction = match settings::text(params, "direction")? {
        "incoming" => Direction::Incoming,
        "outgoing" => Direction::Outgoing,
        other => return Err(format!("`direction` is `incoming` or `outgoing`, not `{other}`")),
    };
    let several =
        matches!(selector, Selector::Majority | Selector::Minority | Selector::All | Selector::Several(_));
    if direction == Direction::Outgoing && several {
        return Err(
            "`direction: outgoing` is of one node: `target` is `leader`, `any`, or a name such as `n2`"
                .to_owned(),
        );
    }
    Ok(Box::new(Messages { selector, direction, rule }))
}

impl Messages {
    fn gates(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> Result<Gated, String> {
        let nodes = self.selector.select(snapshot, rng)?;
        let mut rule = self.rule.clone();
        if self.direction == Direction::Incoming {
            return Ok(Gated { nodes, rule });
        }
        // The messages that a node sends are caught at their receivers.
        rule.filter.from = nodes.first().copied();
        let running = snapshot.nodes.iter().filter(|node| node.process == ProcessState::Running);
        let others: Vec<NodeId> = running.map(|node| node.id).filter(|id| !nodes.contains(id)).collect();
        if others.is_empty() {
            return Err("no other node runs".to_owned());
        }
        Ok(Gated { nodes: others, rule })
    }
}

impl Fault for Messages {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        match self.gates(snapshot, rng) {
            Ok(gated) => match conflict(&gated, &snapshot.active) {
                None => TargetChoice::Target(Target::Gated(gated)),
                Some(why) => TargetChoice::Skipped(why),
            },
            Err(why) => TargetChoice::Skipped(why),
        }
    }
}

/// Why this cannot be put up beside what is active. A gate knows its rules by their filters, and only the first one that
/// matches a message counts: of two faults with a type in common, the second would do nothing, and end with the first.
fn conflict(gated: &Gated, active: &Claims) -> Option<String> {
    active.0.iter().find_map(|(id, target)| {
        let Target::Gated(other) = target else { return None };
        let node = gated.nodes.iter().find(|node| other.nodes.contains(node))?;
        let mine = &gated.rule.filter.kinds;
        let theirs = &other.rule.filter.kinds;
        let common = match (mine.is_empty(), theirs.is_empty()) {
            (true, true) => "all messages".to_owned(),
            (true, false) => theirs.first()?.name().to_owned(),
            (false, true) => mine.first()?.name().to_owned(),
            (false, false) => mine.iter().find(|kind| theirs.contains(kind))?.name().to_owned(),
        };
        Some(format!("{common} at {node} is already affected by {id}"))
    })
}
