//! Why something was not tested, and what the user can do about that. Runs, hunts and the rows of `ask --store` all give these reasons.

use checker::history::visible;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use util::exit::{Exit, Failure};

use crate::scenario::ClusterSize;
use crate::{Language, localized};

/// What a host lacks for a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Lack {
    /// The namespaces of the sandbox.
    Sandbox,
    /// Disks that can fail.
    Disks,
    /// A clock for each node.
    Clocks,
    /// Timers of the store that follow such a clock.
    Timers,
    /// The kind of network that the suite asks for.
    Network,
    /// Enough open files.
    Descriptors,
    /// Something that only a later release knows.
    #[serde(other)]
    Other,
}

/// A `why` is in English.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "reason")]
pub enum NotTested {
    /// The store file needs these keys.
    MissingKeys { keys: Vec<String> },
    /// The store file, or `--nodes`, allows no cluster of this size.
    ClusterSize { needs: ClusterSize },
    /// The fault restarts a node, and the store promises nothing across a restart.
    KeepsNothing,
    /// The question is about an upgrade, and no other version of the store is known.
    NoOldVersion,
    /// No key would make it possible on this store.
    Unsupported { why: String },
    /// An option of the command would add it, or has left it out.
    NotChosen {
        why: String,
        /// The option that would add it. Older releases have it only in `why`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        option: Option<String>,
    },
    /// This host cannot inject the fault.
    Host { lack: Option<Lack>, why: String },
    /// The cluster did not come up, or the harness failed.
    NoStart { why: String },
    /// The run does not show that the fault took effect, or that the situation of its scenario came about.
    NoEffect { why: String },
    /// No node came to this crash point or moment.
    NotReached { what: String },
    /// No check has judged it, or the run came to no verdict.
    Undecided { why: String },
    /// An error has kept it from running, and gives the command this exit code.
    Failed { exit: Exit, why: String },
    /// An older release has stored only the sentence, or a later one has stored a reason that this one does not know.
    Other { why: String },
}

impl From<Failure> for NotTested {
    fn from(Failure { exit, message }: Failure) -> Self {
        Self::Failed { exit, why: message }
    }
}

impl NotTested {
    pub fn unsupported(why: impl Into<String>) -> Self {
        Self::Unsupported { why: why.into() }
    }

    pub fn not_chosen(why: impl Into<String>) -> Self {
        Self::NotChosen { why: why.into(), option: None }
    }

    pub fn missing_keys(keys: &[impl AsRef<str>]) -> Self {
        Self::MissingKeys { keys: keys.iter().map(|key| key.as_ref().to_owned()).collect() }
    }

    /// Writes the fields of the reason, and always a `why`.
    pub fn serialize_with_why<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        #[derive(Serialize)]
        struct WithWhy<'a> {
            #[serde(flatten)]
            reason: &'a NotTested,
            #[serde(skip_serializing_if = "Option::is_none")]
            why: Option<String>,
        }
        let why = self.stated_why().is_none().then(|| self.why());
        WithWhy { reason: self, why }.serialize(serializer)
    }

    /// Reads a reason, or else a `why` that stands alone or beside an `exit`.
    pub fn deserialize_or_why<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        #[derive(Deserialize)]
        #[serde(untagged)]
        enum Stored {
            Typed(NotTested),
            Sentence { exit: Option<Exit>, why: String },
        }
        Ok(match Stored::deserialize(deserializer)? {
            Stored::Typed(reason) => reason,
            Stored::Sentence { exit: Some(exit), why } => Self::Failed { exit, why },
            Stored::Sentence { exit: None, why } => Self::Other { why },
        })
    }

    /// Whether the question makes no sense for this store, so that nothing is missing.
    pub fn is_inapplicable(&self) -> bool {
        matches!(self, Self::ClusterSize { .. } | Self::KeepsNothing | Self::Unsupported { .. })
    }

    /// Whether a busy host or bad luck may be the reason.
    pub fn may_be_transient(&self) -> bool {
        self.exit() == Exit::Inconclusive
    }

    pub fn exit(&self) -> Exit {
        match self {
            Self::Host { .. } => Exit::Unavailable,
            Self::Failed { exit, .. } => *exit,
            Self::NoStart { .. }
            | Self::NoEffect { .. }
            | Self::NotReached { .. }
            | Self::Undecided { .. } => Exit::Inconclusive,
            Self::MissingKeys { .. }
            | Self::ClusterSize { .. }
            | Self::KeepsNothing
            | Self::NoOldVersion
            | Self::NotChosen { .. }
            | Self::Unsupported { .. }
            | Self::Other { .. } => Exit::Vacuous,
        }
    }

    /// The reason or the remedy in English, to follow the name of what was not tested.
    pub fn why(&self) -> String {
        match self {
            Self::MissingKeys { keys } => format!("add `{}` to the store file", keys.join("` and `")),
            Self::NoOldVersion => "name the old version under `upgrade` in the store file".to_owned(),
            Self::NotReached { what } => format!("the run never reached {what}"),
            Self::ClusterSize { needs } => {
                format!("it needs a replica group of {}", size(*needs, Language::En))
            }
            Self::KeepsNothing => "it can kill a node, and the store file says `keeps: nothing`".to_owned(),
            _ => self.stated_why().unwrap_or_default().to_owned(),
        }
    }

    fn stated_why(&self) -> Option<&str> {
        match self {
            Self::Unsupported { why }
            | Self::NotChosen { why, .. }
            | Self::Host { why, .. }
            | Self::NoStart { why }
            | Self::NoEffect { why }
            | Self::Undecided { why }
            | Self::Failed { why, .. }
            | Self::Other { why } => Some(why),
            Self::MissingKeys { .. }
            | Self::ClusterSize { .. }
            | Self::KeepsNothing
            | Self::NoOldVersion
            | Self::NotReached { .. } => None,
        }
    }

    /// A few words for a cell of a table.
    pub fn brief(&self, language: Language) -> String {
        match self {
            Self::MissingKeys { keys } => {
                let keys = keys.join(", ");
                localized!(language, "需要 {keys}", "needs {keys}")
            }
            Self::ClusterSize { .. } => {
                localized!(language, "需要别的集群规模", "needs another cluster size")
            }
            Self::KeepsNothing | Self::Unsupported { .. } => localized!(language, "不适用", "does not apply"),
            Self::NoOldVersion => localized!(language, "需要 upgrade.from", "needs upgrade.from"),
            Self::Host { .. } => localized!(language, "本机不支持", "not possible on this host"),
            Self::NoStart { .. } => {
                localized!(language, "集群未能提供服务", "the cluster did not begin to serve")
            }
            Self::NotChosen { .. } => localized!(language, "未选择", "not chosen"),
            Self::NoEffect { .. } | Self::NotReached { .. } => {
                localized!(language, "该情形没有出现", "the situation did not come about")
            }
            Self::Undecided { .. } | Self::Failed { .. } | Self::Other { .. } => {
                localized!(language, "无法判定", "undecided")
            }
        }
    }

    pub fn sentence(&self, language: Language) -> String {
        match self {
            Self::MissingKeys { keys } => {
                let keys = keys.iter().map(|key| format!("`{key}`")).collect::<Vec<_>>().join(", ");
                localized!(
                    language,
                    "请在存储文件中添加 {keys}（见 raftcheck list store-keys）。",
                    "Add {keys} to the store file (see raftcheck list store-keys)."
                )
            }
            Self::ClusterSize { needs } => {
                let size = size(*needs, language);
                localized!(
                    language,
                    "这种情形需要{size}。请用 --nodes 指定，或修改存储文件中的 `nodes`。",
                    "This needs {size}. Choose that with --nodes, or with `nodes` in the store file."
                )
            }
            Self::NoOldVersion => localized!(
                language,
                "没有指定不同的旧版本。请用 `--upgrade-from 设置=值` 或 `--upgrade-from 程序`，或者在存储文件中写 `upgrade: {{ from: ... }}`。",
                "No different old version is named. Add `--upgrade-from SETTING=VALUE` or `--upgrade-from PROGRAM`, or write \
                 `upgrade: {{ from: ... }}` in the store file."
            ),
            Self::KeepsNothing => localized!(
                language,
                "不适用：存储文件写了 `keeps: nothing`，节点重启后不保留任何数据。",
                "This does not apply: with `keeps: nothing`, the store promises nothing across a restart."
            ),
            Self::Unsupported { why } => {
                let why = clause(why);
                localized!(language, "不适用：{why}。", "This does not apply: {why}.")
            }
            Self::Host { why, .. } => {
                let why = clause(why);
                localized!(
                    language,
                    "本机无法注入这个故障：{why}。",
                    "This host cannot inject the fault: {why}."
                )
            }
            Self::NoStart { why } => {
                let why = clause(why);
                localized!(
                    language,
                    "集群未能提供服务：{why}。",
                    "The cluster did not begin to serve: {why}."
                )
            }
            Self::NotChosen { why, .. } => {
                let why = clause(why);
                localized!(language, "未选择：{why}。", "This was not chosen: {why}.")
            }
            Self::NoEffect { .. } | Self::NotReached { .. } => {
                let why = clause(&self.why());
                localized!(
                    language,
                    "这次运行不能证明该情形出现了：{why}。",
                    "The run does not show that this situation came about: {why}."
                )
            }
            Self::Undecided { why } | Self::Failed { why, .. } | Self::Other { why } => {
                let why = clause(why);
                localized!(language, "无法判定这次运行：{why}。", "The run could not be judged: {why}.")
            }
        }
    }
}

fn size(size: ClusterSize, language: Language) -> String {
    match size {
        ClusterSize::Any => localized!(language, "另一种集群规模", "another cluster size"),
        ClusterSize::Single => localized!(language, "单个节点", "a single node"),
        ClusterSize::TwoOrMore => localized!(language, "至少两个节点", "at least two nodes"),
        ClusterSize::ThreeOrMore => localized!(language, "至少三个节点", "at least three nodes"),
        ClusterSize::FiveOrMore => localized!(language, "至少五个节点", "at least five nodes"),
        ClusterSize::Even => localized!(language, "偶数个节点", "an even number of nodes"),
    }
}

/// A text of a store or of the judge as part of a sentence: on one line, safe for a terminal, and without a final full stop.
pub fn clause(text: &str) -> String {
    let line = text.split_whitespace().collect::<Vec<_>>().join(" ");
    visible(line.trim_end_matches('.')).into_owned()
}
