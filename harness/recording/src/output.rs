//! The output of the recording process: events as JSON lines on standard output.

use std::io::Write;

use rundir::RunEvent;

/// How often progress is reported.
pub(super) const PROGRESS_EVERY: std::time::Duration = std::time::Duration::from_millis(200);

/// Emits an event. If nobody listens any more, this process is about to be killed with its parent.
pub(super) fn event(event: &RunEvent) {
    if let Ok(mut line) = serde_json::to_string(event) {
        line.push('\n');
        let mut out = std::io::stdout().lock();
        let _ = out.write_all(stores::secrets::of_process().mask_json(&line).as_bytes());
        let _ = out.flush();
    }
}
