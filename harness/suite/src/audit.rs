//! `audit:` keys that are written or deleted once, and read from every replica after the healing.

use std::path::{Path, PathBuf};

use checker::params::{Param, Params, Setting, SettingType};
use serde::{Deserialize, Serialize};

use crate::model::Suite;

/// The name of the section, and of its check.
pub const AUDIT: &str = "audit";

/// The workloads whose calls name no key but their own. Only these can get fresh keys in a cluster that has served before.
pub const WORKLOADS_WITH_PLAIN_KEYS: [&str; 4] = ["register", "append", "set", "counter"];

pub(crate) const SETTINGS: &[Setting] = &[
    Setting {
        name: "keys",
        kind: SettingType::Count { min: 1, max: 1_000_000 },
        default: Some("16"),
        doc: "The keys that are written before the first fault.",
    },
    Setting {
        name: "rate",
        kind: SettingType::Rate,
        default: Some("20/s"),
        doc: "The writes and deletes of further keys during the faults.",
    },
    Setting {
        name: "reads",
        kind: SettingType::Count { min: 1, max: 1_000_000 },
        default: Some("200"),
        doc: "The most keys that are read from each replica. The last writes before each fault come first.",
    },
    Setting {
        name: "pauses",
        kind: SettingType::Count { min: 0, max: 100 },
        default: Some("6"),
        doc: "How often the leader may be paused, so that another replica leads and can be read.",
    },
    Setting {
        name: "within",
        kind: SettingType::Duration,
        default: Some("5s"),
        doc: "The timeout for a new leader, and for a replica to catch up. The first keys get twice this time.",
    },
    Setting {
        name: "from",
        kind: SettingType::Text,
        default: Some("\"\""),
        doc: "The archive or folder in which a hunt has saved the files of a cluster, relative to the suite. The nodes start from them.",
    },
];

/// The audit of a suite. [`SETTINGS`] explains the fields.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct AuditUse {
    pub keys: u64,
    pub rate: f64,
    pub reads: u64,
    pub pauses: u64,
    pub within_ns: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<PathBuf>,
}

impl AuditUse {
    /// `None` unless these are values of all [`SETTINGS`].
    pub(crate) fn new(params: &Params) -> Option<Self> {
        let number = |name: &str| match params.0.get(name)? {
            Param::Count(number) | Param::Duration(number) => Some(*number),
            _ => None,
        };
        let (Param::Number(rate), Param::Text(from)) = (params.0.get("rate")?, params.0.get("from")?) else {
            return None;
        };
        Some(Self {
            keys: number("keys")?,
            rate: *rate,
            reads: number("reads")?,
            pauses: number("pauses")?,
            within_ns: number("within")?,
            from: (!from.is_empty()).then(|| from.into()),
        })
    }

    pub(crate) fn params(&self) -> Params {
        let from = self.from.as_ref().map(|folder| folder.display().to_string()).unwrap_or_default();
        let values = [
            ("keys", Param::Count(self.keys)),
            ("rate", Param::Number(self.rate)),
            ("reads", Param::Count(self.reads)),
            ("pauses", Param::Count(self.pauses)),
            ("within", Param::Duration(self.within_ns)),
            ("from", Param::Text(from)),
        ];
        Params(values.into_iter().map(|(name, value)| (name.to_owned(), value)).collect())
    }
}

impl Suite {
    /// The archive or folder with the files that the nodes start from, if they are no new cluster.
    pub fn start_files(&self) -> Option<&Path> {
        self.audit.as_ref()?.from.as_deref()
    }

    /// Names another place for those files. A suite that starts a new cluster stays as it is.
    pub fn relocate_start_files(&mut self, folder: impl Into<PathBuf>) {
        if let Some(AuditUse { from: Some(from), .. }) = &mut self.audit {
            *from = folder.into();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Problems, write};

    const HEAD: &str = "version: 1\nname: s\nsystem: { use: raftkv, nodes: 3 }\n";

    fn read(rest: &str) -> Result<Suite, Problems> {
        crate::read("found/s.yaml", format!("{HEAD}{rest}\n").as_bytes(), &[], &crate::registry())
    }

    fn with_registers(rest: &str) -> Result<Suite, Problems> {
        read(&format!("workload: {{ kind: register }}\nduration: 1s\n{rest}"))
    }

    #[test]
    fn it_is_off_unless_a_suite_asks_for_it_and_reads_back_from_its_text() {
        assert_eq!(with_registers("").unwrap().audit, None);
        for section in ["audit:", "audit: {}", "audit: { keys: 2000, rate: 7/s, pauses: 0, from: /a b }"] {
            let suite = with_registers(section).unwrap();
            let text = write::suite(&suite, "raftkv");
            let again = crate::read("s.yaml", text.as_bytes(), &[], &crate::registry()).unwrap();
            assert!(suite.audit.is_some() && again.audit == suite.audit, "{text}");
        }
    }

    #[test]
    fn the_files_are_found_beside_the_suite() {
        let suite = with_registers("audit: { from: s.files }").unwrap();
        assert_eq!(suite.start_files(), Some(Path::new("found/s.files")));
    }

    #[test]
    fn what_the_audit_cannot_do_is_refused() {
        let refusal = |read: Result<Suite, Problems>| read.unwrap_err().to_string();
        assert!(refusal(read("steps: [{ elect: n1 }]\naudit:")).contains("cannot follow `steps`"));
        let locks = "workload: { kind: lock }\nduration: 1s\naudit: { from: x }";
        assert!(refusal(read(locks)).contains("needs a new cluster"));
        assert!(with_registers("expect: { violates: [audit] }").is_err());
        assert!(with_registers("audit:\nexpect: { violates: [audit] }").is_ok());
    }
}
