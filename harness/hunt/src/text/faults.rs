//! The faults before a violation as phrases, such as "a kill on all nodes at once, and a stop with SIGTERM".

use std::collections::BTreeMap;

use checker::params::Params;
use nemesis::traits::{self, FaultClass, Phrase};
use rundir::{CrashEffect, CrashPointHitRecord, Side, Stage};
use suite::{Language, localized};

use crate::cause::TimedFault;

/// All that came before one violation.
pub(crate) struct FaultsBefore<'a> {
    /// Sorted by the number of their nodes.
    pub(crate) timed: &'a [TimedFault],
    /// The likeliest culprit comes first.
    pub(crate) injections: &'a [&'a CrashPointHitRecord],
    pub(crate) stalled_places: &'a [String],
    /// The classes of the faults that the files of the cluster have been through in earlier episodes, each with its phrase.
    pub(crate) earlier: Option<&'a BTreeMap<String, String>>,
    /// The settings that the hunt has varied. Each is a class too.
    pub(crate) settings: Vec<String>,
    pub(crate) cluster_size: usize,
}

impl FaultsBefore<'_> {
    /// The id of each class of faults, with a phrase for it.
    pub(crate) fn phrases(&self, language: Language) -> BTreeMap<String, String> {
        debug_assert!(self.timed.is_sorted_by_key(|fault| fault.nodes), "the faults are sorted by nodes");
        // Each kind of a class is named once. The fault on the most nodes comes last, and so stands for its kind.
        let mut kinds: BTreeMap<(&str, &Phrase), usize> = BTreeMap::new();
        for fault in self.timed {
            kinds.insert((&fault.class, &fault.phrase), fault.nodes);
        }
        let mut classes: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for ((class, kind), nodes) in kinds {
            classes
                .entry(class.to_owned())
                .or_default()
                .push(localized!(language, &kind.zh, &kind.en).clone() + &self.at_once(nodes, language));
        }
        if let Some(injection) = self.injections.first() {
            let class = traits::class_id(traits::timed_fault(injection.how), &Params::default());
            classes.entry(class).or_default().push(self.injection(injection, language));
        }
        if let Some(stalls) = classes.get_mut(FaultClass::STALL.id) {
            let places = self.stalled_places.join("`, `");
            *stalls =
                vec![localized!(language, "线程在 `{places}` 处停顿", "stalls of threads in `{places}`")];
        }
        for (class, phrase) in self.earlier.into_iter().flatten() {
            let in_chinese = traits::class(class).map_or(phrase.as_str(), |class| class.phrase_zh);
            let fault = localized!(language, in_chinese, phrase.as_str());
            let earlier =
                localized!(language, "{fault}，发生在此前的轮次中", "{fault} in an earlier episode");
            classes.entry(class.clone()).or_insert(vec![earlier]);
        }
        for setting in &self.settings {
            classes.insert(setting.clone(), vec![format!("`{setting}`")]);
        }
        let and = localized!(language, "，以及", ", and ");
        classes.into_iter().map(|(class, phrases)| (class, phrases.join(&and))).collect()
    }

    fn injection(&self, injection: &CrashPointHitRecord, language: Language) -> String {
        let CrashPointHitRecord { point, how, side, stage, nodes, .. } = injection;
        let operation = point.split(' ').next().unwrap_or_default();
        let event = match how {
            CrashEffect::Error => localized!(language, "{operation} 失败", how.event(point)),
            CrashEffect::Hold => localized!(language, "{operation} 变慢", how.event(point)),
            CrashEffect::Kill | CrashEffect::PowerFailure => {
                let phrase = traits::phrase(traits::timed_fault(*how), &Params::default());
                localized!(language, phrase.zh, phrase.en)
            }
        };
        let place = match (how, side) {
            (CrashEffect::Error, _) => localized!(language, "，在 `{point}` 处", " at `{point}`"),
            (_, Side::Before) => localized!(language, "，在 `{point}` 之前", " before `{point}`"),
            (_, Side::After) => localized!(language, "，在 `{point}` 之后", " after `{point}`"),
        };
        let stage = match stage {
            Stage::FirstStart => localized!(language, "，在首次启动时", ", in the first start"),
            Stage::Recovery => localized!(language, "，在恢复过程中", ", during a recovery"),
            Stage::Run => String::new(),
        };
        let among = match self.injections.len() {
            1 => String::new(),
            count => localized!(language, "（{count} 次注入之一）", " (one of {count} injections)"),
        };
        format!("{event}{}{place}{stage}{among}", self.at_once(nodes.len(), language))
    }

    fn at_once(&self, nodes: usize, language: Language) -> String {
        match nodes {
            0 | 1 => String::new(),
            _ if nodes >= self.cluster_size => {
                localized!(language, "，同时发生在所有节点上", " on all nodes at once")
            }
            _ => localized!(language, "，同时发生在 {nodes} 个节点上", " on {nodes} nodes at once"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn before<'a>(timed: &'a [TimedFault], injections: &'a [&'a CrashPointHitRecord]) -> FaultsBefore<'a> {
        FaultsBefore {
            timed,
            injections,
            stalled_places: &[],
            earlier: None,
            settings: Vec::new(),
            cluster_size: 3,
        }
    }

    fn fault(nodes: usize, class: &str, kind: &str) -> TimedFault {
        TimedFault {
            nodes,
            class: class.to_owned(),
            phrase: traits::phrase(kind, &Params::default()),
            kind: String::new(),
            is_graceful: false,
        }
    }

    #[test]
    fn each_kind_of_fault_of_a_class_is_named_once() {
        let timed = [
            fault(1, "kill", "kill"),
            fault(1, "kill", "stop"),
            fault(1, "pause", "pause"),
            fault(1, "pause", "pause"),
            fault(3, "kill", "kill"),
        ];
        let phrases = before(&timed, &[]).phrases(Language::En);
        assert_eq!(phrases["kill"], "a kill on all nodes at once, and a stop with SIGTERM");
        assert_eq!(phrases["pause"], "a pause");
    }

    #[test]
    fn an_injection_keeps_all_its_circumstances_in_both_languages() {
        let hit = r#"{"at":1,"point":"write log","stage":"first-start","nodes":[1,2],"how":"kill","side":"before"}"#;
        let hit = serde_json::from_str(hit).unwrap();
        let (timed, hits) = ([fault(1, "kill", "stop")], [&hit; 3]);
        assert_eq!(
            before(&timed, &hits).phrases(Language::En)["kill"],
            "a stop with SIGTERM, and a kill on 2 nodes at once before `write log`, in the first start (one of 3 injections)"
        );
        assert_eq!(
            before(&timed, &hits).phrases(Language::Zh)["kill"],
            "进程被 SIGTERM 停止，以及进程被杀，同时发生在 2 个节点上，在 `write log` 之前，在首次启动时（3 次注入之一）"
        );
    }
}
