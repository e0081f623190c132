//! The things that a gate or a hunt can test, and that no registry lists.

use serde::{Deserialize, Serialize};
use suite::{Language, localized};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Feature {
    OwnLoad,
    OwnInvariants,
    RetryingClients,
    ManyKeys,
    EarlierFiles,
    LargeValues,
    EmptyValues,
    DeletedKeys,
    UnsyncedNames,
    MembersAfterRestore,
    FewerMembers,
    FunctionCoverage,
    FaultsInFunctions,
    LostDisk,
}

impl Feature {
    pub fn phrase(self, language: Language) -> &'static str {
        let (zh, en) = match self {
            Self::OwnLoad => ("你自己的负载", "your own load"),
            Self::OwnInvariants => ("你自己的不变量", "your own invariants"),
            Self::RetryingClients => ("会重试的客户端", "clients that retry"),
            Self::ManyKeys => ("数千个键", "thousands of keys"),
            Self::EarlierFiles => ("带着已有数据启动", "a start with existing data"),
            Self::LargeValues => ("大值", "large values"),
            Self::EmptyValues => ("空值", "empty values"),
            Self::DeletedKeys => ("已删除的键", "deleted keys"),
            Self::UnsyncedNames => ("丢失未同步的文件名", "the loss of unsynced file names"),
            Self::MembersAfterRestore => ("恢复备份后的成员列表", "the lists of members after a restore"),
            Self::FewerMembers => ("永久移除成员", "a member that is removed for good"),
            Self::FunctionCoverage => ("函数覆盖率", "the coverage of functions"),
            Self::FaultsInFunctions => ("函数内的停顿和崩溃", "stalls and crashes in functions"),
            Self::LostDisk => ("丢失磁盘的节点", "a node that has lost its disk"),
        };
        localized!(language, zh, en)
    }
}
