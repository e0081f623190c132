//! Draws the steps and the load of an episode with [windows](crate::overlaps).

use checker::params::Param;
use events::moment::Moment;
use nemesis::traits::{CRASH_AT, timed_fault};
use rand::RngExt;
use rand::seq::IndexedRandom;
use rundir::{CrashEffect, Stage};
use suite::{FaultPlan, FaultStep};

use super::{Draft, action_step, faults};
use crate::grown::is_audited;
use crate::leases::LeaseTimes;
use crate::options::OverlapOptions;
use crate::overlaps::choice::Layout;
use crate::overlaps::{CALLS, Event, INSTALL, MANY_WRITES, Overlap, RECOVERY, Role, TORN_WRITES, Window};

/// An episode with probes has this many times the lowest rate of calls.
const PROBE_RATE_FACTOR: f64 = 2.0;

/// The texts that a window has for some names of the grammar.
type Names = Vec<(&'static str, String)>;

impl Draft<'_> {
    /// What the store and `--without` allow, by the verdict of the suite reader.
    pub(super) fn layout(&mut self) -> Layout {
        let may_hold = !self.banned.contains(&timed_fault(CrashEffect::Hold));
        if !may_hold || self.expand("crash-at: { point: any, how: hold }").is_none() {
            return Layout::default();
        }
        let mut roles = match self.suite.system.nodes {
            1 => Vec::new(),
            _ if Moment::Leader.is_visible(&self.facts) => vec![Role::Follower, Role::Leader],
            _ => vec![Role::Unknown],
        };
        if roles.is_empty() || self.subject.allows_single_node {
            roles.push(Role::Only);
        }
        let mut events = Event::built_in();
        events.extend(
            self.allowed_actions().map(|action| Event::action(&action.name, action_step(action, "$node"))),
        );
        if events.iter().all(|event| event.id != "take-snapshot") {
            events.push(Event::action("take-snapshot", "take-snapshot: { target: $node }".to_owned()));
        }
        events.retain_mut(|event| {
            let steps =
                self.expand_round(&format!("{}; {}", event.before, event.start), roles[0].target(), "");
            event.faults.extend(faults(steps.as_deref().unwrap_or_default()).map(|used| used.fault.clone()));
            steps.is_some()
                && (![INSTALL, MANY_WRITES].contains(&event.id.as_str()) || is_audited(self.subject))
        });
        Layout { events, roles }
    }

    /// `None` if there are no windows, or if the store cannot take one of them.
    pub(super) fn of_windows(&mut self, windows: &[Window], options: &OverlapOptions) -> Option<FaultPlan> {
        if windows.is_empty() {
            return None;
        }
        let mut steps = Vec::new();
        for window in windows {
            let mut own = self.window(window, options)?;
            self.await_slow_restart(&mut own);
            steps.extend(own);
        }
        self.draw_quiet_load(windows.iter().any(|window| window.overlap.is_none()), options);
        self.suite.duration_ns = self.failovers(options.window_failovers_max * windows.len() as f64);
        Some(FaultPlan::of_steps(suite::without_idle_heals(steps)))
    }

    /// Later writes and snapshots repair a damaged node before anybody looks. So the rate is drawn on a logarithmic scale.
    /// Under a high rate, a probe would also see the operations of many writes.
    fn draw_quiet_load(&mut self, has_probes: bool, options: &OverlapOptions) {
        let least =
            options.rate_min.max(options.calls_per_failover_min * 1e9 / self.failover_ns.max(1) as f64);
        if let Some(rate) = self.suite.workload.rate.as_mut().filter(|rate| **rate > least) {
            let drawn = self.random.random_range(least.ln()..rate.ln()).exp();
            *rate = if has_probes { rate.min(PROBE_RATE_FACTOR * least) } else { drawn }.round();
        }
    }

    fn window(
        &mut self,
        Window { role, activity, overlap }: &Window,
        options: &OverlapOptions,
    ) -> Option<Vec<FaultStep>> {
        let stage = if activity.id == RECOVERY { Stage::Recovery.word() } else { "any" };
        // A call could otherwise be held in the place of the action.
        let pauses_writes = activity.is_action() && overlap.as_ref().is_none_or(|overlap| overlap.is_shared);
        let mut own = vec![
            ("node", role.target().to_owned()),
            ("before-activity", if pauses_writes { "$before-action" } else { activity.before }.to_owned()),
            ("the-activity", activity.start.clone()),
            ("its-stage", stage.to_owned()),
        ];
        let Some(overlap) = overlap else {
            let end = match activity.id.as_str() {
                INSTALL => "$until-installed",
                RECOVERY => "after: restart",
                _ => "",
            };
            own.push(("until-it-ends", end.to_owned()));
            own.push(("pause-length", "2.4T".to_owned()));
            return self.expand_window("$probe", own);
        };
        let (text, (settings, effect)) = match overlap.second.id.as_str() {
            CRASH_AT => ("$crashes", self.crashes(overlap, options)?),
            _ => ("$window", self.hold(overlap, options)?),
        };
        // After an action that has run to its end, a second run could repair what it has damaged.
        let is_interrupted = activity.is_action() && effect != CrashEffect::Hold;
        let has_actions =
            is_interrupted || (!activity.is_action() && self.chance(options.every_action_share));
        let actions = self.allowed_actions().filter(|_| has_actions);
        let actions =
            Vec::from_iter(actions.map(|action| format!("{}; wait: 0.2T", action_step(action, "$node"))));
        own.extend([("pause-length", "0.6T".to_owned()), ("every-action", actions.join("; "))]);
        own.extend(settings);
        if *role == Role::Only {
            own.push(("ending", String::new()));
        }
        let mut steps = self.expand_window(text, own)?;
        // The name of a point may have the signs of the grammar, so it cannot be a part of the text.
        for step in &mut steps {
            if let FaultStep::Fault(used) = step
                && used.fault == CRASH_AT
            {
                used.settings.0.insert(
                    "point".to_owned(),
                    Param::List(overlap.points.iter().cloned().map(Param::Text).collect()),
                );
            }
        }
        Some(steps)
    }

    /// The names of `$window` for a hold with a drawn length, and its drawn ending.
    fn hold(&mut self, overlap: &Overlap, options: &OverlapOptions) -> Option<(Names, CrashEffect)> {
        let beyond_ttl =
            self.lease_times.map(LeaseTimes::beyond_ttl).filter(|_| self.chance(options.beyond_ttl_share));
        let with_second = self.random.random_range(beyond_ttl.unwrap_or(options.hold_failovers.clone()));
        let is_alone = overlap.second.id == CALLS;
        let is_delayed = !is_alone && self.chance(options.delayed_share);
        let delay = if is_delayed { self.random.random_range(options.delay_failovers.clone()) } else { 0.0 };
        let failovers = delay + with_second;
        let endings = options
            .endings
            .map(|(effect, alone, with_second)| (effect, if is_alone { alone } else { with_second }));
        let effect = self.draw_effect(&endings)?;
        let how = match effect {
            CrashEffect::Hold => format!("hold, down: {failovers:.1}T"),
            CrashEffect::Error => format!("error, hold: {failovers:.1}T"),
            crash => format!("{}, side: <before|after>, hold: {failovers:.1}T, down: 0.02T", crash.word()),
        };
        let names = vec![
            (
                "before-second",
                if overlap.second.id == TORN_WRITES { "$earlier-flush" } else { overlap.second.before }
                    .to_owned(),
            ),
            ("until-second", format!("wait: {delay:.1}T")),
            ("the-second", overlap.second.start.clone()),
            ("the-hold", format!("skip: {}, how: {how}", overlap.skip)),
            ("until-released", format!("wait: {:.1}T", with_second + options.after_hold_failovers)),
        ];
        Some((names, effect))
    }

    /// The names of `$crashes`, and the kind of the crashes. The node crashes once at each of the points.
    fn crashes(&mut self, overlap: &Overlap, options: &OverlapOptions) -> Option<(Names, CrashEffect)> {
        let effect = self.draw_effect(&[(CrashEffect::Kill, 2.0), (CrashEffect::PowerFailure, 1.0)])?;
        let injections = overlap.points.len();
        let failovers = (injections as f64).min(options.crashes_failovers_max);
        let names = vec![
            ("the-crashes", format!("skip: {}, how: {}, strikes: {injections}", overlap.skip, effect.word())),
            ("until-crashed", format!("after: restart; wait: {:.0}T", failovers - 1.0)),
        ];
        Some((names, effect))
    }

    /// `None` if all of these effects are left out.
    fn draw_effect(&mut self, weighted: &[(CrashEffect, f64)]) -> Option<CrashEffect> {
        let allowed = Vec::from_iter(
            weighted.iter().filter(|(effect, _)| !self.banned.contains(&timed_fault(*effect))),
        );
        Some(allowed.choose_weighted(&mut self.random, |(_, weight)| *weight).ok()?.0)
    }

    fn expand_window(&mut self, text: &str, own: Names) -> Option<Vec<FaultStep>> {
        let own = Vec::from_iter(own.into_iter().map(|(name, text)| (name, vec![text])));
        self.expand_with(text, own, usize::MAX)
    }
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;
    use rand_chacha::ChaCha12Rng;

    use crate::episode::{self, Guide};
    use crate::options::SearchOptions;
    use crate::overlaps::choice::{Aims, WindowChooser};
    use crate::overlaps::ledger::Ledger;
    use crate::situations::choice::Offer;
    use crate::subject::Subject;

    #[test]
    fn a_store_of_one_node_has_rows_for_its_actions_and_its_recovery() {
        let mut etcd = Subject::from_store("etcd-gateway", &[], &suite::registry()).unwrap();
        etcd.bases.iter_mut().for_each(|base| base.system.nodes = 1);
        let outline = Offer::new(&etcd).overlaps.outline(&Ledger::default(), &SearchOptions::TUNED.overlaps);
        assert!(["compact", "recovery"].iter().all(|id| outline.unseen().contains(id)), "{outline:?}");
    }

    #[test]
    fn a_store_takes_every_probe_and_window_of_its_table_under_quiet_and_busy_loads() {
        let etcd = Subject::from_store("etcd-gateway", &[], &suite::registry()).unwrap();
        let etcd = Subject { failover_ns: 1_000_000_000, fails_over: true, ..etcd };
        let (options, layout, nothing) =
            (&SearchOptions::TUNED, Offer::new(&etcd).overlaps, Ledger::default());
        let mut seen = layout.outline(&nothing, &options.overlaps);
        assert_eq!(
            seen.unseen(),
            [
                "calls",
                "catch-up",
                "compact",
                "defragment",
                "election",
                "install",
                "many-writes",
                "recovery",
                "take-snapshot"
            ]
        );
        seen.activities.values_mut().for_each(|points| points.extend(vec!["write $SYS/<T".to_owned(); 2]));
        let chooser = |this_hunt| WindowChooser {
            options: &options.overlaps,
            layout: &layout,
            earlier_hunts: &nothing,
            this_hunt,
            banned: &[],
            fill_writes: 0,
        };
        let (mut aims, mut random, mut rates) = (Aims::default(), ChaCha12Rng::seed_from_u64(1), Vec::new());
        for seed in 0..testkit::quick_or_full(40, 100) {
            let mut windows = chooser(&nothing).probes(0, &mut aims);
            if windows.is_empty() {
                windows = chooser(&seen).windows(3, None, &mut aims, &mut random);
            }
            let guide = Guide { windows, has_all_workloads: true, ..Guide::default() };
            let episode = episode::draw(&etcd, seed, &guide, options).unwrap().unwrap();
            assert_eq!(
                episode.text.matches("- crash-at").count(),
                guide.windows.len(),
                "{guide:?}",
                guide = guide.windows
            );
            rates.extend(episode.suite.workload.rate);
        }
        assert!(rates.iter().any(|rate| *rate < 5.0) && rates.iter().any(|rate| *rate > 10.0), "{rates:?}");
    }
}
