//! Converts a `run.json` of format 1, which had a list of exits for each excuse, and a field for each kind of limitation.

use serde::Deserialize;
use stores::system::NodeId;

use crate::exits::{ExitBasis, ExitExcuse, NodeExit};
use crate::{
    ExitRecord, FaultEvent, FaultLine, FilledDisk, InterruptibleNode, Limitation, NewMemberExits, RunRecord,
    UnreachedData, layout,
};

/// The fields that only format 1 has.
#[derive(Deserialize)]
pub(crate) struct Format1 {
    unexpected_exits: Vec<ExitRecord>,
    #[serde(default)]
    excused_exits: Vec<ExitRecord>,
    #[serde(default)]
    exits_after_damage: Vec<ExitRecord>,
    #[serde(default)]
    exits_after_removal: Vec<ExitRecord>,
    #[serde(default)]
    exits_before_repair: Vec<ExitRecord>,
    #[serde(default)]
    refused_starts: Vec<ExitRecord>,
    unscaled_time: Option<String>,
    breakpoint_doubt: Option<String>,
    filled_disk: Option<FilledDisk>,
    nearly_filled_disk: Option<FilledDisk>,
    interruptible_node: Option<InterruptibleNode>,
    #[serde(default)]
    unreached_data: Vec<UnreachedData>,
    #[serde(default)]
    are_disks_unused: bool,
    #[serde(default)]
    is_reach_unknown: bool,
    possibly_unreached_data: Option<UnreachedData>,
    #[serde(default)]
    may_lack_deaths: bool,
    skipped_log_bytes: Option<u64>,
    #[serde(default)]
    has_stalls_in_stripped_file: bool,
}

impl Format1 {
    /// Completes the record that was read from the same file. Each exit keeps the conclusion of its recording.
    pub(crate) fn convert(self, record: RunRecord, faults: &[FaultLine]) -> RunRecord {
        let lists = [
            (self.unexpected_exits, None),
            (self.excused_exits, Some(ExitExcuse::Fault)),
            (self.exits_after_damage, Some(ExitExcuse::Damage)),
            (self.exits_after_removal, Some(ExitExcuse::RemovedByStore)),
            (self.exits_before_repair, Some(ExitExcuse::Repair)),
            (self.refused_starts, Some(ExitExcuse::RefusedStart)),
        ];
        let mut exits = Vec::from_iter(lists.into_iter().flat_map(|(list, excuse)| {
            list.into_iter().map(move |record| NodeExit {
                record: ExitRecord { is_by_signal: !record.status.starts_with("exit status"), ..record },
                basis: ExitBasis::Conclusion(excuse),
            })
        }));
        exits.sort_by_key(|exit| exit.record.at);
        let others = [
            self.are_disks_unused.then_some(Limitation::UnusedDisks),
            self.is_reach_unknown.then_some(Limitation::UnknownReach),
            self.possibly_unreached_data.map(Limitation::PossiblyUnreachedData),
            self.has_stalls_in_stripped_file.then_some(Limitation::StallsInStrippedFile),
            self.unscaled_time.map(|why| Limitation::UnscaledTime { why }),
            self.skipped_log_bytes.map(|bytes| Limitation::SkippedLogs { bytes }),
            self.filled_disk.map(Limitation::FilledDisk),
            self.nearly_filled_disk.map(Limitation::NearlyFilledDisk),
            self.interruptible_node.map(Limitation::InterruptibleNode),
            self.breakpoint_doubt.map(|why| Limitation::Breakpoint { why }),
            self.may_lack_deaths.then_some(Limitation::UntracedProcess),
        ];
        let unreached = self.unreached_data.into_iter().map(Limitation::UnreachedData);
        let limitations = unreached.chain(others.into_iter().flatten()).collect();
        let exits_of_new_members = faults.iter().filter_map(exits_of_new_member).collect();
        RunRecord { format: layout::RECORD_FORMAT, exits, exits_of_new_members, limitations, ..record }
    }
}

/// The exits of a new member, which ended the report of the fault that had added it.
fn exits_of_new_member(line: &FaultLine) -> Option<NewMemberExits> {
    let (FaultEvent::Installed { proof: report, .. }
    | FaultEvent::Skipped { why: report }
    | FaultEvent::Indeterminate { why: report }
    | FaultEvent::Undone { how: report, .. }
    | FaultEvent::Stuck { why: report }) = &line.event;
    let (_, sentence) = report.rsplit_once("After it had been added as a member, n")?;
    let (node, count) = sentence.split_once(" exited ")?;
    let count = if count == "once" { 1 } else { count.strip_suffix(" times")?.parse().ok()? };
    Some(NewMemberExits { node: NodeId(node.parse().ok()?), count })
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::layout::RunDir;

    /// Reads a `run.json` of format 1 with this field. Three faults of its run have added a member.
    fn read(field: &str, value: Value) -> RunRecord {
        let mut file = json!({
            "format": 1, "end": "complete", "calls": { "ok": 0, "failed": 0, "unknown": 0 }, "phases": [],
            "peak_memory_bytes": 0, "unexpected_exits": [], "recovered_after": null,
        });
        file[field] = value;
        let out = tempfile::tempdir().unwrap();
        let dir = RunDir::create(out.path(), "s", 1).unwrap();
        dir.write_json("run.json", &file).unwrap();
        let added = ". After it had been added as a member,";
        let faults =
            [String::new(), format!("{added} n2 exited once"), format!("{added} n12 exited 3 times")].map(
                |end| {
                    let why = format!("n2 is no voter, says n1{end}");
                    json!({ "t": 1, "id": 1, "fault": "rejoin", "what": "n2", "event": "stuck", "why": why })
                        .to_string()
                },
            );
        std::fs::write(dir.file("faults.jsonl"), faults.join("\n")).unwrap();
        dir.record().unwrap()
    }

    #[test]
    fn the_exits_of_new_members_are_read_from_the_reports_of_the_faults() {
        let exits = read("unexpected_exits", json!([])).exits_of_new_members;
        assert_eq!(Vec::from_iter(exits.iter().map(|exits| (exits.node.0, exits.count))), [(2, 1), (12, 3)]);
    }

    #[test]
    fn each_exit_keeps_the_conclusion_of_its_list() {
        for (list, excuse) in [
            ("unexpected_exits", None),
            ("excused_exits", Some(ExitExcuse::Fault)),
            ("exits_after_damage", Some(ExitExcuse::Damage)),
            ("exits_after_removal", Some(ExitExcuse::RemovedByStore)),
            ("exits_before_repair", Some(ExitExcuse::Repair)),
            ("refused_starts", Some(ExitExcuse::RefusedStart)),
        ] {
            let mut exit =
                json!({ "node": "n2", "at": 7, "status": "signal: 6 (SIGABRT)", "last": "x", "words": "y" });
            let [converted] = &read(list, json!([exit])).exits[..] else { panic!("{list}") };
            exit["is_by_signal"] = true.into();
            assert_eq!((converted.excuse(), json!(converted.record)), (excuse, exit), "{list}");
        }
    }

    #[test]
    fn each_field_of_a_limit_becomes_a_limitation() {
        let disk = json!({ "node": 2, "bytes": 9 });
        let data = json!({ "node": 2, "paths": ["/var/kv"] });
        let node = json!({ "node": 2, "has_logged_eintr": true });
        for (field, value, kind, mut limitation) in [
            ("unscaled_time", json!("a timer"), "unscaled-time", json!({ "why": "a timer" })),
            ("breakpoint_doubt", json!("a trap"), "breakpoint", json!({ "why": "a trap" })),
            ("filled_disk", disk.clone(), "filled-disk", disk.clone()),
            ("nearly_filled_disk", disk.clone(), "nearly-filled-disk", disk),
            ("interruptible_node", node.clone(), "interruptible-node", node),
            ("unreached_data", json!([data]), "unreached-data", data.clone()),
            ("possibly_unreached_data", data.clone(), "possibly-unreached-data", data),
            ("are_disks_unused", json!(true), "unused-disks", json!({})),
            ("is_reach_unknown", json!(true), "unknown-reach", json!({})),
            ("may_lack_deaths", json!(true), "untraced-process", json!({})),
            ("skipped_log_bytes", json!(9), "skipped-logs", json!({ "bytes": 9 })),
            ("has_stalls_in_stripped_file", json!(true), "stalls-in-stripped-file", json!({})),
        ] {
            limitation["kind"] = kind.into();
            assert_eq!(json!(read(field, value).limitations), json!([limitation]), "{field}");
        }
    }
}
