//! The leaders and the times without one, from the traces.
//!
//! A node leads from the line on that says so until its next change of role, or its next start; where its process was
//! killed, until the last line that it wrote before, so that an idle leader's last time may count as leaderless.
//! Several leaders of different terms at once are possible, and then somebody leads.

use checker::trace::Trace;
use events::{Stretch, StretchEnd};
use stores::system::Role;

use super::Window;

/// The statistics of leadership in one window of a run.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Leadership {
    /// Nodes that became leader.
    pub(super) elections: u64,
    /// The number of elections whose winner differs from the previous leader, who may have been elected
    /// before the window.
    pub(super) changes: u64,
    /// Terms that began.
    pub(super) terms: u64,
    /// Stretches without a leader, in nanoseconds.
    pub(super) leaderless: Vec<u64>,
}

impl Leadership {
    /// Computes the statistics of `window` from the traces. Returns `None` if there are no traces.
    pub(super) fn new(trace: &Trace, window: Window) -> Option<Self> {
        if trace.events.is_empty() {
            return None;
        }
        let mut reigns = events::stretches(trace);
        reigns.retain(|stretch| stretch.role == Role::Leader);
        let highest_term = |is_meant: &dyn Fn(u64) -> bool| {
            trace
                .events
                .iter()
                .filter(|event| is_meant(event.time))
                .map(|event| event.term)
                .max()
                .unwrap_or(0)
        };
        let is_within = |reign: &Stretch| (window.from..=window.to).contains(&reign.first.at);
        let is_change = |two: &&[Stretch]| is_within(&two[1]) && two[0].first.node != two[1].first.node;
        Some(Self {
            elections: reigns.iter().filter(|reign| is_within(reign)).count() as u64,
            changes: reigns.windows(2).filter(is_change).count() as u64,
            terms: highest_term(&|at| at <= window.to).saturating_sub(highest_term(&|at| at < window.from)),
            leaderless: leaderless(&reigns, window),
        })
    }
}

/// The gaps between reigns that are sorted by their starts.
fn leaderless(reigns: &[Stretch], window: Window) -> Vec<u64> {
    let mut since = window.from;
    let mut gaps = Vec::new();
    for reign in reigns {
        if reign.first.at > since && since < window.to {
            gaps.push(reign.first.at.min(window.to) - since);
        }
        since = since.max(match reign.end {
            StretchEnd::Changed(at) => at,
            StretchEnd::Restarted(_) => reign.last_at,
            StretchEnd::Open => u64::MAX,
        });
    }
    if since < window.to {
        gaps.push(window.to - since);
    }
    gaps
}

#[cfg(test)]
mod tests {
    use checker::trace::TraceBuilder;

    use super::*;

    #[test]
    fn elections_changes_terms_and_gaps() {
        let line =
            |t: u64, n: &str, term: u64, rest: &str| format!(r#"{{"t":{t},"n":"{n}","term":{term},{rest}}}"#);
        let role = |t, n, term, role: &str| line(t, n, term, &format!(r#""ev":"role","role":"{role}""#));
        let boot = r#""ev":"boot","boot":2"#;
        let lines = [
            role(10, "n1", 1, "leader"),
            role(110, "n1", 2, "follower"),
            role(130, "n2", 3, "leader"),
            line(150, "n2", 3, r#""ev":"commit","index":1"#),
            line(170, "n2", 3, boot),
            role(180, "n2", 4, "leader"),
        ];
        let mut builder = TraceBuilder::new(0);
        builder.read("trace", &lines).unwrap();
        let trace = builder.finish();
        let found = Leadership::new(&trace, Window { from: 100, to: 200 }).unwrap();
        assert_eq!(found, Leadership { elections: 2, changes: 1, terms: 3, leaderless: vec![20, 30] });
        let calm = Leadership::new(&trace, Window { from: 20, to: 100 }).unwrap();
        assert_eq!(calm, Leadership::default());
        assert_eq!(Leadership::new(&Trace::default(), Window { from: 0, to: 1 }), None);
    }
}
