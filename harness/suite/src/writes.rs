//! The entries of `faults: steps` that add writes or pause them: `fill`, `burst` and `pause-writes`.
//!
//! Many bugs need a certain log at the time of a fault, which clients at a steady rate do not produce. These steps change keys of the
//! audit, so they fit every workload.

use checker::params::{Param, Params, Setting, SettingType};
use serde::{Deserialize, Serialize};

/// One such step. Its [`WritesKind`] explains the fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", rename_all_fields = "kebab-case")]
pub enum WritesStep {
    Fill { writes: u64, within_ns: u64 },
    Burst { writes: u64 },
    PauseWrites { for_ns: u64, ends_with_delete: bool },
}

/// The name and the settings of a [`WritesStep`].
pub(crate) struct WritesKind {
    pub(crate) name: &'static str,
    pub(crate) summary: &'static str,
    pub(crate) settings: &'static [Setting],
}

const FILL: WritesKind = WritesKind {
    name: "fill",
    summary: "Writes new keys as fast as the store takes them, and waits for that.",
    settings: &[
        Setting {
            name: "writes",
            kind: SettingType::Count { min: 1, max: 1_000_000 },
            default: None,
            doc: "How many writes must be acknowledged.",
        },
        Setting {
            name: "within",
            kind: SettingType::Duration,
            default: Some("1m"),
            doc: "The longest time for them.",
        },
    ],
};

const BURST: WritesKind = WritesKind {
    name: "burst",
    summary: "Sends writes to the actor all at once, and does not wait for their answers.",
    settings: &[Setting {
        name: "writes",
        kind: SettingType::Count { min: 1, max: 200 },
        default: None,
        doc: "How many writes are sent, each on a connection of its own.",
    }],
};

const PAUSE: WritesKind = WritesKind {
    name: "pause-writes",
    summary: "Waits for the open writes, and lets no client begin a call for a time.",
    settings: &[
        Setting { name: "for", kind: SettingType::Duration, default: None, doc: "How long the pause lasts." },
        Setting {
            name: "last",
            kind: SettingType::Word(&["any", "delete"]),
            default: Some("any"),
            doc: "With `delete`, a key is deleted after all other writes.",
        },
    ],
};

pub(crate) const KINDS: [&WritesKind; 3] = [&FILL, &BURST, &PAUSE];

impl WritesStep {
    /// `None` unless these are values of all settings of the kind.
    pub(crate) fn new(kind: &WritesKind, params: &Params) -> Option<Self> {
        let number = |name: &str| match params.0.get(name)? {
            Param::Count(number) | Param::Duration(number) => Some(*number),
            _ => None,
        };
        Some(if kind.name == FILL.name {
            Self::Fill { writes: number("writes")?, within_ns: number("within")? }
        } else if kind.name == BURST.name {
            Self::Burst { writes: number("writes")? }
        } else {
            let ends_with_delete = matches!(params.0.get("last")?, Param::Text(last) if last == "delete");
            Self::PauseWrites { for_ns: number("for")?, ends_with_delete }
        })
    }

    pub(crate) fn kind(self) -> &'static WritesKind {
        match self {
            Self::Fill { .. } => &FILL,
            Self::Burst { .. } => &BURST,
            Self::PauseWrites { .. } => &PAUSE,
        }
    }

    /// The name of the step in a suite, such as `fill`.
    pub fn name(self) -> &'static str {
        self.kind().name
    }

    pub(crate) fn params(self) -> Params {
        let values = match self {
            Self::Fill { writes, within_ns } => {
                vec![("writes", Param::Count(writes)), ("within", Param::Duration(within_ns))]
            }
            Self::Burst { writes } => vec![("writes", Param::Count(writes))],
            Self::PauseWrites { for_ns, ends_with_delete } => {
                let last = if ends_with_delete { "delete" } else { "any" };
                vec![("for", Param::Duration(for_ns)), ("last", Param::Text(last.to_owned()))]
            }
        };
        Params(values.into_iter().map(|(name, value)| (name.to_owned(), value)).collect())
    }

    /// How many writes it asks for. A delete is one.
    pub fn writes(self) -> u64 {
        match self {
            Self::Fill { writes, .. } | Self::Burst { writes } => writes,
            Self::PauseWrites { ends_with_delete, .. } => ends_with_delete.into(),
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::{Problems, Suite, write};

    fn read(store: &str, steps: &str, audit: &str) -> Result<Suite, Problems> {
        let text = format!(
            "version: 1\nname: s\nsystem: {{ use: {store}, nodes: 3 }}\nworkload: {{ kind: register }}\nduration: 1s\n\
             faults: {{ steps: [{steps}] }}\n{audit}\n"
        );
        crate::read("s.yaml", text.as_bytes(), &[], &crate::registry())
    }

    #[test]
    fn the_steps_read_back_from_their_text_even_without_a_fault() {
        let steps = "wait: leader, fill: { writes: 5000 }, fill: { writes: 7, within: 2s }, burst: { writes: 50 }, \
                     pause-writes: { for: 1s }, pause-writes: { for: 2s, last: delete }";
        let suite = read("etcd-gateway", steps, "audit:").unwrap();
        assert_eq!(suite.faults.as_ref().unwrap().writes().count(), 5);
        let text = write::suite(&suite, "etcd-gateway");
        let again = crate::read("s.yaml", text.as_bytes(), &[], &crate::registry()).unwrap();
        assert_eq!(again.faults, suite.faults, "{text}");
    }

    #[test]
    fn a_step_that_cannot_be_carried_out_is_refused_with_its_remedy() {
        for (store, steps, audit, remedy) in [
            ("etcd-gateway", "fill: { writes: 9 }", "", "add `audit: {}`"),
            ("etcd-gateway", "burst: { writes: 9 }", "audit:", "put `- wait: leader` before it"),
            ("etcd-gateway", "pause-writes: { for: 0s }", "audit:", "write a duration"),
            ("etcd-gateway", "pause_writes: { for: 1s }", "audit:", "did you mean `pause-writes`"),
            ("etcd-gateway", "fill: 9", "audit:", "`fill`"),
            ("hashicorp-raft", "pause-writes: { for: 1s, last: delete }", "audit:", "add `delete`"),
        ] {
            let refusal = read(store, steps, audit).unwrap_err().to_string();
            assert!(refusal.contains(remedy), "{refusal}");
        }
    }
}
