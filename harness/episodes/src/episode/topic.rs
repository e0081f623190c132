//! Draws the steps of an episode that is about a [topic](crate::topic).

use checker::params::Param;
use events::moment::Moment;
use rand::RngExt;
use rand::seq::SliceRandom;
use stores::system::NodeId;
use suite::{FaultPlan, FaultStep};
use workloads::{AfterRestore, WorkloadKind};

use super::Draft;
use crate::optional_fault::OptionalFault;
use crate::options::TopicOptions;
use crate::subject::{can_spare_a_node, is_of_transactions};
use crate::{fault_patterns, leases};

/// The steps of those parts that the store can take. `None` if it takes neither.
fn joined(parts: [Option<Vec<FaultStep>>; 2]) -> Option<Vec<FaultStep>> {
    parts.into_iter().flatten().reduce(|first, second| [first, second].concat())
}

impl Draft<'_> {
    fn repeated(&mut self, steps: Vec<FaultStep>) -> FaultPlan {
        self.in_turns(FaultPlan::of_steps(steps), self.options.turns)
    }

    /// The plan that takes these steps once, however many failovers they wait for.
    fn once(&mut self, steps: Vec<FaultStep>, options: &TopicOptions) -> FaultPlan {
        self.suite.duration_ns = self.failovers(options.single_turn_failovers_max);
        FaultPlan::of_steps(steps)
    }

    pub(crate) fn of_long_tail(&mut self, options: &TopicOptions) -> Option<FaultPlan> {
        let steps = self.expand_round("$long-tail", "actor", "")?;
        Some(self.once(suite::without_idle_heals(steps), options))
    }

    pub(crate) fn of_paused_leader(&mut self, options: &TopicOptions) -> Option<FaultPlan> {
        let beyond = self.lease_times?.beyond_ttl();
        let own = vec![("beyond-ttl", vec![format!("{:.1}..{:.1}T", beyond.start, beyond.end)])];
        let steps = self.expand_with("$paused-leader", own, usize::MAX)?;
        Some(self.once(steps, options))
    }

    /// Draws the steps anew for each turn.
    pub(crate) fn of_turns(&mut self, text: &str, turns: usize, options: &TopicOptions) -> Option<FaultPlan> {
        let steps = (0..turns).map(|_| self.expand(text)).collect::<Option<Vec<_>>>()?;
        Some(self.once(suite::without_idle_heals(steps.concat()), options))
    }

    pub(crate) fn of_backup(&mut self, options: &TopicOptions) -> Option<FaultPlan> {
        let is_invalid = |kind: &WorkloadKind| matches!(kind.after_restore, AfterRestore::Invalid(_));
        if self.suite.workload.kinds().filter_map(workloads::find).any(is_invalid) {
            return None;
        }
        let plan = self.of_turns("$backup-and-restore", 1, options)?;
        // Later writes would hide the loss of a register.
        if self.suite.workload.kind == "register" {
            self.suite.workload.settings.0.insert("write-once".to_owned(), Param::Number(0.5));
        }
        Some(plan)
    }

    /// Draws each term anew, so that one episode ends its terms at different moments.
    pub(crate) fn of_short_terms(&mut self, term: &str, options: &TopicOptions) -> Option<FaultPlan> {
        let mut own = Vec::new();
        if !self.subject.moments().any(|moment| moment == Moment::Ack) {
            own.push(("until-first-ack", vec!["after: elected".to_owned()]));
        }
        let mut steps = Vec::new();
        for _ in 0..options.short_terms {
            steps.extend(self.expand_with(term, own.clone(), usize::MAX)?);
        }
        Some(self.once(steps, options))
    }

    /// Upgrades all nodes but a minority of the replicas, and lets each version lead after the other one. The rest is upgraded last, or
    /// stays behind until the final reads.
    pub(crate) fn of_mixed_versions(&mut self, options: &TopicOptions) -> Option<FaultPlan> {
        let mut new = self.subject.begin_with_old_version(&mut self.suite);
        let mut replicas = Vec::from_iter(new.iter().copied().filter(|node| self.facts.holds_data(*node)));
        replicas.shuffle(&mut self.random);
        let minority = nemesis::select::minority(replicas.len());
        let old = replicas.split_off(replicas.len() - minority.max(usize::from(replicas.len() == 2)));
        new.retain(|node| !old.contains(node));
        let mut steps = [self.expand("$plain-calm")?, self.upgrades_of(&new)].concat();
        if minority > 0 {
            for _ in 0..2 {
                let (lagging, ahead) = replicas.split_at(minority);
                let groups =
                    [("old-nodes-leave", &old[..]), ("new-nodes-lag", lagging), ("new-nodes-crash", ahead)];
                let own = Vec::from_iter(groups.map(|(name, nodes)| {
                    let each =
                        nodes.iter().map(|node| fault_patterns::at_node(name, node.0, &mut self.random));
                    (name, vec![Vec::from_iter(each).join("; ")])
                }));
                steps.extend(self.expand_with("$mixed-versions", own, usize::MAX).unwrap_or_default());
                replicas.reverse();
            }
        } else {
            steps.extend(self.expand("$pattern").unwrap_or_default());
        }
        if self.random.random_bool(0.5) {
            steps.extend(self.upgrades_of(&old));
        }
        if let Some(keys) = self.suite.workload.settings.0.get_mut("keys") {
            *keys = Param::Count(options.mixed_version_keys);
        }
        Some(self.once(steps, options))
    }

    pub(super) fn upgrades_of(&mut self, nodes: &[NodeId]) -> Vec<FaultStep> {
        let upgrade = |node: &NodeId| self.expand(&fault_patterns::upgrade_of(node.0.into()));
        nodes.iter().filter_map(upgrade).flatten().collect()
    }

    /// A crash puts only the newest writes at risk, and the first write after the restart would hide their loss.
    pub(super) fn protect_newest_writes(&mut self, options: &TopicOptions) {
        if let Some(share) = self.suite.workload.settings.0.get_mut("write-once") {
            *share = Param::Number(options.write_once_share);
        }
    }

    pub(super) fn stop_of_cluster(&mut self) -> Option<Vec<FaultStep>> {
        self.expand("$cluster-stop").or_else(|| self.expand("$unordered-stop"))
    }

    pub(crate) fn of_lasting_removal(&mut self, options: &TopicOptions) -> Option<FaultPlan> {
        let removal = self.expand("$lasting-removal")?;
        let restarts = joined([self.expand("$restart"), self.stop_of_cluster()])?;
        Some(self.once([removal, restarts].concat(), options))
    }

    /// The plan that gives a node a new address.
    /// A node that its peers cannot find any more goes unnoticed until they need it for a majority, so another node stays down.
    pub(crate) fn of_new_addresses(&mut self) -> Option<FaultPlan> {
        let steps = self.expand("$new-address")?;
        Some(FaultPlan { permanent: self.permanent_fault(), ..self.repeated(steps) })
    }

    /// The stalls begin in the first turn, and last until the final healing.
    ///
    /// A race either leaves damage on the disk, which shows after a crash, or gives a wrong answer at once. The first kind needs
    /// writes that nobody overwrites. The second needs calls on the same key, of few clients or of many.
    pub(crate) fn of_stalls(&mut self, options: &TopicOptions) -> Option<FaultPlan> {
        let stalls = self.expand("$stall-thread")?;
        let crashes = if self.random.random() { self.expand("$crash-under-stalls") } else { None };
        let has_crashes = crashes.is_some();
        let steps = crashes.or_else(|| self.expand("$calm-under-stalls"))?;
        self.suite.duration_ns = self.failovers(self.options.stalls_failovers);
        self.let_clients_race();
        if self.random.random_ratio(2, 3) {
            match self.suite.workload.settings.0.get_mut("write-once") {
                Some(share) if has_crashes => *share = Param::Number(options.write_once_share),
                _ => self.suite = super::plain::with_few_clients(&self.suite),
            }
        }
        Some(self.in_turns(FaultPlan::of_steps([stalls, steps].concat()), self.options.stalls_turns))
    }

    /// A race needs other calls on the same data while a thread is stalled, and a write that it loses must not be overwritten at once.
    pub(super) fn let_clients_race(&mut self) {
        let base = self.subject.bases.iter().find(|base| base.workload.kind == self.suite.workload.kind);
        let Some(base) = base.filter(|base| !leases::has_leases(base)) else { return };
        let (options, workload) = (self.options, &mut self.suite.workload);
        // The first workload of a kind has its usual mix. The others have fewer updates. Transactions keep what they have drawn.
        if !is_of_transactions(base) {
            workload.settings.clone_from(&base.workload.settings);
        }
        let clients_min = options.racing_clients_min.min(self.facts.limits.clients.unwrap_or(usize::MAX));
        workload.clients = workload.clients.max(clients_min);
        let full_rate =
            (base.workload.rate.unwrap_or(options.default_rate) / f64::from(self.suite.system.speed)).ceil();
        workload.rate = workload.rate.map(|drawn| drawn.max(full_rate));
        if let Some(Param::Count(keys)) = workload.settings.0.get_mut("keys") {
            *keys = options.racing_keys_max.min(*keys);
        }
        if let Some(share) = workload.settings.0.get_mut("write-once") {
            *share = Param::Number(options.racing_write_once_share);
        }
    }

    /// The plan that damages files.
    /// All damage hits one node, so the other nodes keep all acknowledged data between them.
    pub(crate) fn of_damage(&mut self, damage: OptionalFault) -> Option<FaultPlan> {
        let nodes = self.suite.system.nodes;
        if !can_spare_a_node(&self.facts, nodes) {
            return None;
        }
        let node = self.random.random_range(1..=nodes);
        let step = fault_patterns::at_node(damage.name(), node, &mut self.random);
        let steps = self.expand(&format!("$before-damage; {step}; $after-damage"))?;
        // A node that has lost its vote or its log cannot keep the rules of Raft. It only must not answer wrongly.
        self.subject.store.keep_client_checks(&mut self.suite);
        Some(self.repeated(steps))
    }

    /// The plan that repeats this cycle, or else any other one, to look for leaks.
    /// Few clients make few calls, so that connection pools and the growing log hide no leak.
    pub(crate) fn of_cycles(
        &mut self,
        cycle: &str,
        cycles: u32,
        options: &TopicOptions,
    ) -> Option<FaultPlan> {
        let steps = self.expand(cycle).or_else(|| self.expand("$leak-cycle"))?;
        self.suite.duration_ns = self.failovers(options.cycle_failovers_max * f64::from(cycles));
        let workload = &mut self.suite.workload;
        workload.clients = workload.clients.min(self.facts.serving(self.suite.system.nodes).len());
        let rate = (options.cycle_calls_per_failover * 1e9 / self.failover_ns.max(1) as f64).ceil();
        workload.rate = Some(workload.rate.map_or(rate, |drawn| drawn.min(rate)));
        Some(FaultPlan { repeat: cycles, ends_early: true, ..FaultPlan::of_steps(steps) })
    }
}
