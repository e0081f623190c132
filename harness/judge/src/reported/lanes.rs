//! The roles of the nodes as their reports show them, in the form of a trace. The page draws it.
//!
//! Invariant: it is for the eye alone. Its times are those of reading, and a short role may be missing.

use std::collections::BTreeMap;
use std::io::Cursor;

use checker::trace::{self, Trace, TraceSource};
use checker::verdict::Budget;
use events::Happening;
use events::reported::{Report, Reported};
use rundir::layout::RunDir;
use serde_json::{Value as Json, json};
use stores::system::{NodeId, Role};

/// The trace of one node.
#[derive(Default)]
struct Lane {
    text: Vec<u8>,
    starts: u64,
    is_up: bool,
    /// What its last view said.
    viewed: Option<Role>,
    shown: Option<(Role, u64)>,
}

impl Lane {
    fn write(&mut self, report: &Report, term: u64, mut fields: Json) {
        (fields["t"], fields["n"], fields["term"]) =
            (report.t.into(), report.node.to_string().into(), term.into());
        self.text.extend(format!("{fields}\n").bytes());
    }

    fn add(&mut self, report: &Report) {
        let known = self.shown.map_or(0, |(_, term)| term);
        let (role, term) = match (&report.what, report.event()) {
            (Reported::Exit(_), _) => {
                self.write(report, known, json!({ "ev": "term" }));
                (self.is_up, self.viewed, self.shown) = (false, None, None);
                return;
            }
            // A view cannot show a candidate, and may be older than a line. So only its changes count.
            (Reported::Status(status), _) => {
                let is_news = std::mem::replace(&mut self.viewed, status.role) != status.role;
                (
                    status.role.filter(|role| is_news && self.shown.is_none_or(|(shown, _)| shown != *role)),
                    status.term,
                )
            }
            (_, Some(event)) if report.logged().is_some_and(|(event, _)| event.group.is_none()) => {
                (if let Happening::Role { role, .. } = event.what { Some(role) } else { None }, event.term)
            }
            _ => return,
        };
        // The term of a view may be any number that grows, such as a position in the log.
        let term = term.filter(|term| *term < u64::from(u32::MAX)).unwrap_or(0);
        if !std::mem::replace(&mut self.is_up, true) {
            self.starts += 1;
            let boot = json!({ "ev": "boot", "boot": self.starts, "voted_for": null, "last_index": 0, "last_term": 0, "snapshot_index": 0, "members": [] });
            self.write(report, term, boot);
            self.shown = Some((Role::Follower, term));
        }
        if let Some(role) = role.filter(|role| self.shown != Some((*role, term))) {
            self.shown = Some((role, term));
            self.write(report, term, json!({ "ev": "role", "role": role, "votes": [] }));
        }
    }
}

pub fn reported_lanes(dir: &RunDir, end: u64) -> Trace {
    let mut lanes: BTreeMap<NodeId, (Lane, Report)> = BTreeMap::new();
    for report in super::reports(dir) {
        lanes.entry(report.node).or_insert_with(|| (Lane::default(), report.clone())).0.add(&report);
    }
    let source = |(mut lane, first): (Lane, Report)| {
        if let Some((_, term)) = lane.shown {
            lane.write(&Report { t: end, ..first }, term, json!({ "ev": "term" }));
        }
        TraceSource { name: "the reports".to_owned(), host: None, text: Box::new(Cursor::new(lane.text)) }
    };
    let sources = lanes.into_values().filter(|(lane, _)| lane.starts > 0).map(source).collect();
    trace::read_at_speed(0, 1, sources, &Budget { expired: &|| false, memory_bytes: 256 << 20 })
        .trace
        .landmarks()
}
