//! Why a row has no verdict, and what the user can do about that.

use checker::history::visible;
use rundir::Lack;
use serde::{Deserialize, Serialize};
use suite::Language;
use suite::scenario::ClusterSize;
use util::exit::Exit;

/// The reason of the verdict `not-tested`. A `why` is in English.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "reason")]
pub enum NotTested {
    /// The store file needs these keys.
    MissingKeys { keys: Vec<String> },
    /// The store file, or `--nodes`, allows no cluster of this size.
    ClusterSize { needs: ClusterSize },
    /// The fault restarts a node, and the store promises nothing across a restart.
    KeepsNothing,
    /// No key would make it possible on this store.
    Unsupported { why: String },
    /// This host cannot inject the fault.
    Host { lack: Option<Lack>, why: String },
    /// The cluster of this row did not come up, although that of the control run did.
    NoStart { why: String },
    /// The run does not show that the fault took effect.
    NoEffect { why: String },
    /// The fault took effect, but the history could not be judged.
    Undecided { why: String },
}

impl NotTested {
    /// Whether the question makes no sense for this store, so that nothing is missing.
    pub fn is_inapplicable(&self) -> bool {
        matches!(self, Self::ClusterSize { .. } | Self::KeepsNothing | Self::Unsupported { .. })
    }

    /// Whether a busy host or bad luck may be the reason.
    pub(crate) fn may_be_transient(&self) -> bool {
        matches!(self, Self::NoStart { .. } | Self::NoEffect { .. } | Self::Undecided { .. })
    }

    pub fn exit(&self) -> Exit {
        match self {
            Self::Host { .. } => Exit::Unavailable,
            Self::NoStart { .. } | Self::NoEffect { .. } | Self::Undecided { .. } => Exit::Inconclusive,
            Self::MissingKeys { .. }
            | Self::ClusterSize { .. }
            | Self::KeepsNothing
            | Self::Unsupported { .. } => Exit::Vacuous,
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
            Self::Host { .. } => localized!(language, "本机不支持", "not possible on this host"),
            Self::NoStart { .. } => localized!(language, "集群没有启动", "the cluster did not start"),
            Self::NoEffect { .. } => localized!(language, "故障没有生效", "the fault had no effect"),
            Self::Undecided { .. } => localized!(language, "无法判定", "undecided"),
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
                localized!(language, "集群没有启动：{why}。", "The cluster did not start: {why}.")
            }
            Self::NoEffect { why } => {
                let why = clause(why);
                localized!(
                    language,
                    "这次运行不能证明故障生效了：{why}。",
                    "The run does not show that the fault took effect: {why}."
                )
            }
            Self::Undecided { why } => {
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
pub(crate) fn clause(text: &str) -> String {
    let line = text.split_whitespace().collect::<Vec<_>>().join(" ");
    visible(line.trim_end_matches('.')).into_owned()
}
