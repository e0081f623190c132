//! The event loop's part in the moments that a store does not report: it passes the traffic between the nodes to [`events::ElectionTraffic`].
//!
//! Invariant: only a run that waits for such a moment pays for the traffic.

use cluster::control::Transmission;
use director::RunEnd;
use events::Sent;
use rundir::Phase;
use rundir::plan::{inferred_moment, shows_traffic};

use super::error::{Result, failed};
use super::event_loop::EventLoop;

impl EventLoop {
    /// Notifies the director of the moments in the traffic since the last call.
    pub(super) fn infer_moments(&mut self) -> Result<Option<RunEnd>> {
        if self.in_phase(Phase::Faults).is_none() {
            return Ok(None);
        }
        let is_tapped =
            self.state.is_tapped.get_or_insert_with(|| inferred_moment(&self.plan.suite).is_some());
        // The steps of a guest are in no plan.
        *is_tapped |= shows_traffic(&self.plan.suite.system)
            && self.director.awaited().any(|moment| moment.is_inferred(&self.facts));
        if !*is_tapped {
            return Ok(None);
        }
        let mut transmissions = self.cluster.transmissions().map_err(failed)?;
        transmissions.retain(|transmission| self.is_within_group(transmission));
        let mut end = None;
        for Transmission { at, from, to, is_delivered } in transmissions {
            let at = self.clock.at(at);
            if let Some(moment) = self.state.election.moment(Sent { at, from, to, is_delivered })
                && moment.is_inferred(&self.facts)
            {
                end = end.or(self.moment(moment, from, at)?);
            }
        }
        Ok(end)
    }

    /// Whether both ends take part in the same elections.
    fn is_within_group(&self, transmission: &Transmission) -> bool {
        let group =
            |node| (self.facts.role_of(node).map(|role| &role.name), self.cluster.system().shard(node));
        self.facts.role_of(transmission.from).is_none_or(|role| role.tells_leader)
            && group(transmission.from) == group(transmission.to)
    }
}
