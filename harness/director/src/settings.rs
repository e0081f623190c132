//! From a plan to the numbers and the cues of its director.

use std::collections::VecDeque;

use checker::properties::names::LOST_COMMITS;
use events::moment::Moment;
use nemesis::schedule::Planned;
use rundir::plan::{Plan, moment_of};
use stores::system::StoreFacts;
use suite::{FaultPlan, FaultStep, SCRIPTED, Suite};

use super::{Background, Cue, Cues, DirectorSettings, FaultTime, FinalReadMode};

/// The warm-up and the recovery each need one second's worth of acknowledged calls, but at most this many.
const CALLS_MAX: u64 = 20;
/// The longest warm-up. A cluster that has not acknowledged enough calls by then cannot be tested.
const WARM_UP_LIMIT_NS: u64 = 20_000_000_000;
/// The longest that the nodes may take to agree before the final state is read anyway.
const SETTLE_LIMIT_NS: u64 = 2_000_000_000;
/// How many writes a second the client tries that comes after the steps.
const LAST_CLIENT_RATE: f64 = 100.0;
/// The limit for settling after steps, where the nodes have little to catch up with. Those that differ for good never agree.
const STEPS_SETTLE_LIMIT_NS: u64 = 300_000_000;
/// The longest that the final reads may take.
const FINAL_READS_LIMIT_NS: u64 = 10_000_000_000;

/// The longest wait for a moment, unless the suite says otherwise.
const WITHIN_NS: u64 = 1_000_000_000;

impl DirectorSettings {
    pub fn new(plan: &Plan) -> Self {
        let suite = &plan.suite;
        let store = plan.suite.system.facts();
        let faults = plan.faults.iter().filter(|fault| !plan.has_steps() && moment_of(fault).is_none());
        // A process starts no faster at a higher speed. So timeouts are measured in real time.
        let in_real_time = |ns: u64| ns.saturating_mul(suite.system.speed.into());
        let calls = suite.workload.rate.map_or(CALLS_MAX, |rate| (rate as u64).clamp(1, CALLS_MAX));
        let alone = suite.workload.kind == SCRIPTED;
        let after_injections = plan
            .first_start_faults()
            .next()
            .map_or(0, |_| plan.first_start_delay_ns().saturating_add(suite.quiesce_ns));
        Self {
            clients: if alone { 1 } else { suite.workload.clients },
            rate: if alone { Some(LAST_CLIENT_RATE) } else { suite.workload.rate },
            warm_up: suite.warm_up_ns,
            // Where elections begin by steps only, nothing is acknowledged before the first of them.
            // Faults of the first start last until the cluster serves, so they need the calls even there.
            warm_up_calls: if suite.script.is_some() && (alone || !plan.has_steps()) { 0 } else { calls },
            warm_up_limit: suite
                .warm_up_ns
                .saturating_add(in_real_time(store.limits.start_ns.unwrap_or(0)))
                .saturating_add(in_real_time(WARM_UP_LIMIT_NS.saturating_add(after_injections))),
            // Steps end by themselves.
            duration: if suite.script.is_some() { u64::MAX / 4 } else { suite.duration_ns },
            faults: faults.map(time_of).collect(),
            quiesce: in_real_time(suite.quiesce_ns),
            recovery_calls: if alone { 1 } else { calls },
            settle_limit: match suite.convergence_ns() {
                Some(ns) => ns,
                None if suite.script.is_some() || plan.has_steps() => in_real_time(STEPS_SETTLE_LIMIT_NS),
                None => in_real_time(SETTLE_LIMIT_NS),
            },
            final_reads: final_reads(suite, &store),
            rereads: store.serving(suite.system.nodes).len() > 1,
            final_reads_limit: in_real_time(match store.may_be_slow {
                // Some stores need long until a node that was killed serves again.
                true => FINAL_READS_LIMIT_NS.max(suite.quiesce_ns),
                false => FINAL_READS_LIMIT_NS,
            }),
            background: if alone { Background::Nobody } else { Background::Clients },
        }
    }
}

impl Cues {
    /// The faults that wait for more than the clock.
    pub fn of(plan: &Plan) -> Self {
        let Some(faults) = &plan.suite.faults else { return Cues::default() };
        // The faults beside a script are those of the first start, and they wait for nothing.
        if plan.suite.script.is_some() {
            return Cues::default();
        }
        let mut cues =
            Cues::new(faults.within_ns.unwrap_or(WITHIN_NS), plan.permanent.as_ref().map(|fault| fault.id.0));
        cues.ends_early = faults.ends_early;
        if plan.has_steps() {
            cues.set_steps(cues_of_steps(faults, plan));
        }
        for fault in &plan.faults {
            if let Some(moment) = moment_of(fault) {
                cues.add(moment, time_of(fault));
            }
        }
        cues
    }
}

fn cues_of_steps(faults: &FaultPlan, plan: &Plan) -> VecDeque<Cue> {
    let mut planned = plan.faults.iter();
    let is_timed = |fault: &&Planned| plan.first_start_faults().all(|first| first.id != fault.id);
    let mut begun: Vec<&Planned> = Vec::new();
    let mut cues = VecDeque::new();
    let is_of_nodes = |kind: &str| nemesis::traits::of(kind).is_some_and(|traits| !traits.acts_on_links);
    let mut frees_nodes = false;
    for step in faults.all_steps() {
        let follows_healing = std::mem::take(&mut frees_nodes);
        match step {
            FaultStep::Fault(used) => {
                // A node takes one such fault at a time, so this one would be skipped while the healing is under way.
                if follows_healing && is_of_nodes(&used.fault) {
                    cues.push_back(Cue::After(Moment::Healed));
                }
                let fault = planned.next().filter(is_timed);
                begun.extend(fault);
                cues.extend(fault.map(time_of).map(Cue::Fault));
            }
            FaultStep::Delay(ns) => cues.push_back(Cue::Delay(*ns)),
            FaultStep::Wait(moment) => cues.push_back(Cue::Wait(*moment)),
            FaultStep::After(moment) => cues.push_back(Cue::After(*moment)),
            FaultStep::Writes(step) => cues.push_back(Cue::Writes(*step)),
            FaultStep::Heal(_) => {
                let healed = Vec::from_iter(begun.extract_if(.., |fault| step.heals(&fault.kind)));
                frees_nodes = healed.iter().any(|fault| is_of_nodes(&fault.kind));
                cues.extend(healed.iter().map(|fault| Cue::Heal(fault.id.0)));
            }
        }
    }
    cues
}

fn final_reads(suite: &Suite, store: &StoreFacts) -> FinalReadMode {
    // The checks of other workloads know no registers.
    let kind = workloads::find(&suite.workload.kind);
    let is_key_value = kind.is_none_or(|kind| kind.checks.contains(&LOST_COMMITS));
    match suite.convergence_ns() {
        Some(_) => FinalReadMode::AtEachNode(store.serving(suite.system.nodes).len()),
        None if store.has_registers && is_key_value => FinalReadMode::WithWrites,
        None => FinalReadMode::Plain,
    }
}

fn time_of(fault: &Planned) -> FaultTime {
    FaultTime { id: fault.id.0, at: fault.at_ns, lasts: fault.for_ns }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn settings(source: &str) -> DirectorSettings {
        let suite = suite::read("x.yaml", source.as_bytes(), &[], &suite::registry());
        let suite = suite.unwrap_or_else(|problems| panic!("{problems}"));
        DirectorSettings::new(&Plan::draw(suite, "raftcheck run x.yaml", &[], 1).expect("it can be drawn"))
    }

    #[test]
    fn steps_begin_only_when_the_cluster_has_survived_the_faults_of_its_first_start() {
        let source = "version: 1\nname: x\nsystem: { use: raftkv, nodes: 3 }\nworkload: { kind: register }\n\
            faults: { steps: [{ crash-at: { point: any, during: first-start } }] }\nsteps:\n  - wait: 1s\n";
        let settings = settings(source);
        assert!(settings.warm_up_calls > 0 && settings.faults.is_empty());
    }

    #[test]
    fn steps_wait_for_no_calls_of_the_clients_beside_them() {
        let head = "version: 1\nname: x\nsystem: { use: raftkv, nodes: 3 }\nworkload: { kind: register }\n";
        let steps = settings(&format!("{head}steps:\n  - campaign: n1\n"));
        assert_eq!((steps.warm_up, steps.warm_up_calls), (0, 0));
        let stated = settings(&format!("{head}warm-up: 300ms\nsteps:\n  - campaign: n1\n"));
        assert_eq!((stated.warm_up, stated.warm_up_calls), (300_000_000, 0));
        let planned = settings(&format!(
            "{head}duration: 10s\nfaults: {{ every: 2s..4s, mix: [{{ kill: {{ target: leader, for: 500ms }} }}] }}\n"
        ));
        assert!(planned.warm_up_calls > 0);
    }
}
