//! The event loop's part in events: it reads them when somebody may wait, and passes them and their moments to the director.
//!
//! Invariant: only moments of the fault phase count.

use std::collections::BTreeSet;
use std::time::Duration;

use director::player::ScriptEvent;
use director::{DirectorEvent, RunEnd};
use events::moment::Moment;
use events::{EventKinds, Followed, NodeEvent, Source};
use rundir::{MomentRecord, Nanos, Phase};
use stores::system::{NodeId, Role};

use super::entries::Entered;
use super::error::Result;
use super::event_loop::{EventLoop, Incoming};
use super::watch::NodeWatch;

/// How often the events are read while a step of a scenario waits for a moment, or a fault for one of a trace.
const WATCH_OFTEN: Duration = Duration::from_millis(1);
/// How often the events are read while a fault waits for a line of a log, or for traffic.
const WATCH_LOGS: Duration = Duration::from_millis(3);
/// How often they are read at other times.
const WATCH_SELDOM: Duration = Duration::from_millis(20);
/// The most moments whose times are recorded.
const MOMENT_TIMES_MAX: usize = 1000;

impl From<Entered> for Incoming {
    fn from(entered: Entered) -> Self {
        Incoming::Entered(entered)
    }
}

impl EventLoop {
    /// Counts a moment and notifies the director, if anything in this run waits for moments.
    pub(super) fn moment(&mut self, moment: Moment, actor: NodeId, at: Nanos) -> Result<Option<RunEnd>> {
        // A proxy only passes on the acknowledgement of the leader.
        let is_passed_on = moment == Moment::Write && self.moments.is_some() && self.facts.is_proxy(actor);
        let first_replica = || self.facts.replicas(self.plan.suite.system.nodes).first().copied();
        let actor =
            if is_passed_on { self.leader_in_turn().or_else(first_replica).unwrap_or(actor) } else { actor };
        let is_in_time = self.in_phase(Phase::Faults).is_some_and(|since| at >= since);
        // The faults of a plan cannot name a spare host.
        let is_target = self.scripted.is_some() || actor.0 <= self.plan.suite.system.nodes;
        if !is_in_time || !is_target {
            return Ok(None);
        }
        let Some(counts) = self.moments.as_mut() else { return Ok(None) };
        *counts.entry(moment).or_default() += 1;
        if moment.changes_situation() && self.state.moment_times.len() < MOMENT_TIMES_MAX {
            self.state.moment_times.push(MomentRecord { moment, node: actor, at });
        }
        self.handle_at(self.clock.now(), DirectorEvent::Moment { moment, actor, at })
    }

    /// The thread goes on at once, unless a step waits for its function.
    pub(super) fn entered(&mut self, Entered(moment, entry): Entered, now: Nanos) -> Result<Option<RunEnd>> {
        let node = entry.node;
        if self.director.awaited().any(|awaited| awaited == moment) {
            self.state.entries.hold(entry);
        }
        self.moment(moment, node, now)
    }

    /// Whether a moment is awaited that only the nodes can show. The harness knows the others without asking.
    pub(super) fn awaits_news_of_nodes(&self) -> bool {
        self.director
            .awaited()
            .any(|moment| !matches!(moment, Moment::Write | Moment::Healed | Moment::Held | Moment::Enter(_)))
    }

    pub(super) fn next_watch(&self) -> Nanos {
        let Some(watch) = &self.watch else { return Nanos::MAX };
        // Outside of the fault phase no moment counts, so only the reports are worth reading.
        if !watch.records_reports() && self.in_phase(Phase::Faults).is_none() {
            return Nanos::MAX;
        }
        self.state.last_watch + self.clock.span(self.watch_interval() * self.poll_factor())
    }

    /// Reading the logs takes several system calls for each node, so it is done only as often as the awaited moment needs.
    fn watch_interval(&self) -> Duration {
        if !self.awaits_news_of_nodes() {
            WATCH_SELDOM
        } else if self.scripted.is_some() || self.facts.events.traced != EventKinds::NONE {
            WATCH_OFTEN
        } else if self.facts.roles.iter().any(|role| role.logs.events().next().is_some())
            || self.director.awaited().any(|moment| moment.is_inferred(&self.facts))
        {
            WATCH_LOGS
        } else {
            WATCH_SELDOM
        }
    }

    /// Reads the new events, if that is due or a condition asks for them.
    pub(super) fn watch_events(&mut self) -> Result<Option<RunEnd>> {
        let now = self.clock.now();
        let has_news = self.watch.as_ref().is_some_and(NodeWatch::has_unread) && self.awaits_news_of_nodes();
        let is_due =
            self.watch.is_some() && (has_news || now >= self.next_watch() || self.director.wants().events);
        if !is_due {
            return Ok(None);
        }
        let Some(watch) = self.watch.as_mut() else { return Ok(None) };
        self.state.last_watch = now;
        let new = watch.read(now)?;
        let is_asked_for = |followed: &&Followed| match followed.event.kind() {
            Some(kind) => watch.is_asked_for(kind),
            // An event under its name in the store file is made only if it was asked for.
            None => followed.event.source == events::Source::Log,
        };
        let events = new.iter().filter(is_asked_for).map(|followed| followed.event.clone()).collect();
        let mut end = self.notify_scenario(now, ScriptEvent::Happened { events })?;
        for followed in new.iter() {
            self.state.election.follow(&followed.event);
        }
        end = end.or(self.infer_moments()?);
        for (moment, event) in new.iter().filter_map(|followed| Some((followed.moment()?, &followed.event))) {
            self.update_view(moment, event);
            end = end.or(self.moment(moment, event.node, event.at)?);
        }
        // No event is needed for this moment: it has come whenever the views show a leader.
        if self.director.awaited().any(|moment| moment == Moment::Leader)
            && self.leader().is_some()
            && let Some(leader) = self.leader_in_turn()
        {
            end = end.or(self.moment(Moment::Leader, leader, self.clock.now())?);
        }
        Ok(end)
    }

    /// The leader of the nodes that hold the data. Shards take turns.
    fn leader_in_turn(&self) -> Option<NodeId> {
        let mut snapshot = self.snapshot();
        snapshot.nodes.retain(|node| self.facts.holds_data(node.id));
        let group =
            |node| (self.facts.role_of(node).map(|role| &role.name), self.cluster.system().shard(node));
        let groups = BTreeSet::from_iter(snapshot.leaders().into_iter().map(group));
        // The seed decides which group has the first turn.
        let turns_so_far = self.moments.as_ref()?.get(&Moment::Leader).copied().unwrap_or(0);
        let turn = turns_so_far.wrapping_add(self.plan.seed);
        let chosen = groups.iter().nth(turn as usize % groups.len().max(1))?;
        snapshot.nodes.retain(|node| group(node.id) == *chosen);
        snapshot.leader()
    }

    /// A fault that is injected at a moment must know the leader of that moment, and a trace shows it sooner than a view.
    fn update_view(&mut self, moment: Moment, event: &NodeEvent) {
        let role = match moment {
            Moment::Elected => Role::Leader,
            Moment::Deposed | Moment::Restart => Role::Follower,
            _ => return,
        };
        if event.source == Source::Trace
            && let Some((view, _)) = self.state.views.get_mut(&event.node)
        {
            (view.role, view.term) = (Some(role), event.term);
        }
    }
}
