//! `--for`, `--clients`, `--net` and `--speed`: the options of a command that replace values of a suite after it is read.
//!
//! Invariant: a bound on a count follows the length, so a short run is not vacuous only because it is short.

use cluster::network::NetworkKind;

use crate::{BoundComparison, SCRIPTED, Suite};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Options {
    /// How long the faults go on, whatever the failover time is.
    pub duration_ns: Option<u64>,
    /// Another length in the place of the written one. `stretch` may extend it.
    pub usual_duration_ns: Option<u64>,
    pub clients: Option<usize>,
    pub network: Option<NetworkKind>,
    pub speed: Option<u32>,
}

impl Options {
    /// Applies those options that mean something for this suite.
    pub fn apply(&self, suite: &mut Suite) {
        if let Some(duration_ns) =
            self.duration_ns.or(self.usual_duration_ns).filter(|_| suite.script.is_none())
        {
            scale_counts(suite, duration_ns as f64 / suite.duration_ns as f64, |_| true);
            suite.duration_ns = duration_ns;
        }
        if let Some(clients) = self.clients.filter(|_| suite.workload.kind != SCRIPTED) {
            let factor = (clients as f64 / suite.workload.clients as f64).min(1.0);
            scale_counts(suite, factor, |measure| measure == "ops_ok");
            suite.workload.clients = clients;
        }
        suite.system.network = self.network.unwrap_or(suite.system.network);
        suite.system.speed = self.speed.unwrap_or(suite.system.speed);
    }

    /// Refuses an option that this suite cannot take. The text follows the name of its file.
    pub fn check(&self, suite: &Suite) -> Result<(), String> {
        if self.duration_ns.is_some() && suite.script.is_some() {
            return Err("ends when its steps have ended: leave --for out".to_owned());
        }
        let Some(clients) = self.clients else { return Ok(()) };
        let kind = workloads::find(&suite.workload.kind).filter(|_| suite.workload.kind != SCRIPTED);
        let kind = kind.ok_or("has no workload: leave --clients out")?;
        (kind.build)(&suite.workload.settings, clients, 0)
            .map_err(|why| format!("cannot run with --clients {clients}: {why}"))?;
        if clients <= suite.workload.also.len() {
            return Err(format!("cannot run with --clients {clients}: each workload needs a client"));
        }
        Ok(())
    }
}

/// Lowers the least counts for a factor below 1, and raises the greatest counts for one above.
fn scale_counts(suite: &mut Suite, factor: f64, is_meant: impl Fn(&str) -> bool) {
    for bound in
        suite.thresholds.iter_mut().filter(|bound| bound.aggregate == "count" && is_meant(&bound.measure))
    {
        let (sign, value) = match bound.comparison {
            BoundComparison::AtLeast if factor < 1.0 => {
                (">=", (bound.value * factor).floor().max(bound.value.min(1.0)))
            }
            BoundComparison::Above if factor < 1.0 => (">", (bound.value * factor).floor()),
            BoundComparison::AtMost if factor > 1.0 => ("<=", (bound.value * factor).ceil()),
            BoundComparison::Below if factor > 1.0 => ("<", (bound.value * factor).ceil()),
            _ => continue,
        };
        (bound.value, bound.text) = (value, format!("count{sign}{value}"));
    }
}
