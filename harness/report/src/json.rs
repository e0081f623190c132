//! Results for programs: one document at the end, or one line per event.

use judge::{Judged, Omission};
use rundir::RunEvent;
use rundir::plan::Plan;
use serde::Serialize;
use serde_json::json;
use util::exit::Exit;
use util::stdout::print;

use super::Reporter;
use super::gate::GateReport;
use super::kept::KeptTally;

/// One JSON document with all runs, at the end.
pub(super) struct Document;

/// One JSON object per line, as things happen.
pub(super) struct Lines;

impl Reporter for Document {
    fn event(&self, _: &Plan, _: &RunEvent) {}

    fn judged(&self, _: &Judged) {}

    fn finished(&self, all: &[Judged]) {
        print(&format!("{:#}\n", json!({ "format": 1, "runs": all })));
    }

    fn concluded(
        &self,
        all: &[Judged],
        not_run: &[Omission],
        kept: &KeptTally,
        gate: &GateReport,
        exit: Exit,
    ) {
        let problems = Vec::from_iter(not_run.iter().map(|skipped| skipped.reason.why()));
        let mut document = json!({ "format": 1, "exit": exit, "problems": problems, "runs": all });
        if !kept.is_empty() {
            document["kept_suites"] = json!(kept);
        }
        if !gate.is_empty() {
            document["gate"] = json!(gate);
        }
        print(&format!("{document:#}\n"));
    }
}

impl Reporter for Lines {
    fn event(&self, plan: &Plan, event: &RunEvent) {
        line(&Line { suite: &plan.suite.title(), seed: plan.seed, body: event });
    }

    fn judged(&self, judged: &Judged) {
        let body = json!({ "event": "judged", "result": judged });
        line(&Line { suite: &judged.suite, seed: judged.seed, body: &body });
    }

    fn finished(&self, _: &[Judged]) {}

    fn concluded(&self, _: &[Judged], _: &[Omission], _: &KeptTally, gate: &GateReport, _: Exit) {
        if !gate.is_empty() {
            line(&json!({ "event": "gate", "gate": gate }));
        }
    }
}

#[derive(Serialize)]
struct Line<'a, T: Serialize> {
    suite: &'a str,
    seed: u64,
    #[serde(flatten)]
    body: &'a T,
}

fn line(value: &impl Serialize) {
    print(&(serde_json::to_string(value).unwrap_or_default() + "\n"));
}
