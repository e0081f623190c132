//! Fits the faults of a suite with `stretch` to the failover of another store.
//!
//! The suites are written for a store that replaces its leader within half a second. On a slower store, their faults would end
//! before anything happens. Invariant: a fault that takes the leader out lasts longer than the failover, and faults that did not
//! overlap still do not. The built-in suites have that key. Any other suite means what it says.

use checker::params::Param;
use events::moment::Moment;
use nemesis::traits;

use super::Target;
use super::dialect::STRETCHED_FAILOVERS;
use crate::model::{FaultOrder, FaultPlan, FaultUse, Suite, WHEN};

/// A run that is stretched lasts for this many of those faults. Stretching all of it would take a quarter of an hour on a slow store.
const FAULTS_PER_RUN: f64 = 8.0;
/// Each kind of order in its mix adds the time of this many faults.
const FAULTS_PER_ORDER: f64 = 4.0;
/// The rate of calls is lowered for a longer run, but not below this.
const RATE_MIN: f64 = 40.0;
/// A call may take this share of a failover, up to [`TIMEOUT_NS_MAX`]. A store that fails over slowly is slow at other things too.
const TIMEOUT_SHARE: u64 = 8;
const TIMEOUT_NS_MAX: u64 = 5_000_000_000;
/// The share of the writes that nobody overwrites. A slow store may acknowledge only a few writes that a failover then loses.
const WRITE_ONCE: f64 = 0.4;

/// Whether a fault may cut the leader off, or end or pause it. Another node should take over then.
pub fn takes_leader_out(used: &FaultUse) -> bool {
    let has = |setting: &str, word: &str| match used.settings.0.get(setting) {
        Some(Param::Text(text)) => text == word,
        Some(Param::List(items)) => items.contains(&Param::Text(word.to_owned())),
        _ => false,
    };
    if traits::silence(&used.fault).is_none() {
        return false;
    }
    // The shape of a cut decides who is on the smaller side, whatever the target is.
    if used.settings.0.contains_key("shape") {
        has("shape", "isolate-leader")
    } else {
        has("target", "leader")
    }
}

/// The shortest and the longest time that a fault may last.
fn length_ns(used: &FaultUse) -> Option<(u64, u64)> {
    match used.settings.0.get("for")? {
        Param::Range(low, high) => Some((*low, *high)),
        _ => None,
    }
}

/// Fits a suite with `stretch`, as far as the failover is known. Returns a sentence if its faults have become longer.
pub(super) fn fit(suite: &mut Suite, failover_ns: Option<u64>, target: &Target) -> Option<String> {
    suite.fit_workload();
    let factor = suite.fit_to_failover(failover_ns?);
    suite.duration_ns = target.options.duration_ns.unwrap_or(suite.duration_ns);
    let (seconds, duration) = (failover_ns? as f64 / 1e9, units::duration_text(suite.duration_ns));
    (factor > 1.0).then(|| {
        format!("a failover takes {seconds:.1} s, so faults last {factor:.1} times as long, for {duration}")
    })
}

impl Suite {
    /// Whether its faults are stretched to the failover time, so that a run must see a new leader to pass.
    pub fn must_change_leader(&self) -> bool {
        self.stretch && self.system.nodes > 1 && self.faults_against_leader().next().is_some()
    }

    /// The faults of its mix that take the leader out.
    pub fn faults_against_leader(&self) -> impl Iterator<Item = &FaultUse> {
        self.faults.iter().flat_map(|faults| &faults.mix).filter(|used| takes_leader_out(used))
    }

    /// Gives a register workload under faults keys that nobody overwrites. The store may have got it in the place of another one.
    /// The clients of a Maelstrom program wait as long as those of Maelstrom.
    pub fn fit_workload(&mut self) {
        if let Some(exercise) = self.system.facts().exercise {
            let usual_ns = self.quiesce_ns.min(exercise.op_timeout().as_nanos() as u64);
            self.workload.op_timeout_ns = self.workload.op_timeout_ns.max(usual_ns);
        }
        if self.faults.is_some()
            && let Some(share) = self.workload.settings.0.get_mut("write-once")
        {
            *share = Param::Number(WRITE_ONCE);
        }
    }

    /// Makes its faults long enough for a store with this failover. Returns the factor, which is 1 if they are long enough.
    pub fn fit_to_failover(&mut self, failover_ns: u64) -> f64 {
        let needed = failover_ns as f64 * STRETCHED_FAILOVERS;
        // If no fault knows the leader, any of them may hit it.
        let usual_of = |uses: &mut dyn Iterator<Item = &FaultUse>| {
            uses.filter_map(length_ns).map(|(low, high)| low.midpoint(high)).max()
        };
        let usual = usual_of(&mut self.faults_against_leader())
            .or_else(|| usual_of(&mut self.faults.iter().flat_map(|faults| &faults.mix)))
            .unwrap_or(u64::MAX);
        let factor = (needed / usual as f64).max(1.0);
        let Some(faults) = &mut self.faults else { return factor };
        let before_ns = self.duration_ns;
        let orders = faults.mix.iter_mut().filter_map(await_leader).count();
        let room = FAULTS_PER_RUN + FAULTS_PER_ORDER * orders as f64;
        self.duration_ns = round((needed * room).min(before_ns as f64 * factor)).max(before_ns);
        if orders > 0 {
            faults.within_ns = faults.within_ns.or(Some(round(2.0 * needed)));
        }
        stretch(faults, factor, round(needed));
        // In a long mix, the last entries would never have their turn. Such a mix has enough faults to leave the leader to chance.
        let (shortest, longest) = faults.every_ns;
        if (2 * self.duration_ns).checked_div(shortest.midpoint(longest)) >= Some(faults.mix.len() as u64) {
            take_turns(faults);
        }
        let workload = &mut self.workload;
        let slower =
            |rate: f64| (rate * before_ns as f64 / self.duration_ns as f64).round().max(RATE_MIN.min(rate));
        workload.rate = workload.rate.map(slower);
        self.fit_timeouts(failover_ns);
        factor
    }

    /// Gives the calls of clients and of steps more time on a store with a long failover.
    pub(super) fn fit_timeouts(&mut self, failover_ns: u64) {
        let least_ns = round((failover_ns / TIMEOUT_SHARE).min(TIMEOUT_NS_MAX) as f64);
        self.workload.op_timeout_ns = self.workload.op_timeout_ns.max(least_ns);
        if let Some(script) = &mut self.script {
            script.op_timeout_ns = script.op_timeout_ns.max(self.workload.op_timeout_ns);
        }
    }
}

/// Lets an order to the leader wait until there is one. `None` for any other fault.
fn await_leader(used: &mut FaultUse) -> Option<()> {
    let needs = (nemesis::faults::find(&used.fault)?.needs)(&used.settings);
    if needs.order.is_none() || !needs.roles {
        return None;
    }
    used.settings.0.entry(WHEN.to_owned()).or_insert_with(|| Param::Text(Moment::Leader.name().to_owned()));
    Some(())
}

/// Lets the faults of a mix take turns, and one that takes the leader out begin.
fn take_turns(faults: &mut FaultPlan) {
    faults.order = FaultOrder::InTurn;
    let heaviest = faults.mix.iter().map(|used| used.weight).max().unwrap_or(1);
    if let Some(at) = faults.mix.iter().position(takes_leader_out) {
        faults.mix[..=at].rotate_right(1);
        faults.mix[0].weight = heaviest;
    }
}

/// Multiplies the times of a mix. A fault that takes the leader out then lasts at least `needed_ns`.
fn stretch(faults: &mut FaultPlan, factor: f64, needed_ns: u64) {
    let longer = |ns: u64| if factor > 1.0 { round(ns as f64 * factor) } else { ns };
    for used in &mut faults.mix {
        let Some((low, high)) = length_ns(used) else { continue };
        let least = if takes_leader_out(used) { needed_ns } else { 0 };
        used.settings
            .0
            .insert("for".to_owned(), Param::Range(longer(low).max(least), longer(high).max(least)));
    }
    if factor > 1.0 {
        faults.first_ns = Some(faults.every_ns.0);
        faults.every_ns = (longer(faults.every_ns.0), longer(faults.every_ns.1));
    }
}

/// A time with two significant digits.
fn round(ns: f64) -> u64 {
    let unit = 10_f64.powi((ns.max(10.0).log10().floor() as i32) - 1);
    ((ns / unit).round() * unit) as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: u64 = 1_000_000_000;

    fn suite(text: &str) -> Suite {
        crate::read("x.yaml", text.as_bytes(), &[], &crate::registry()).unwrap()
    }

    fn partition() -> Suite {
        suite(include_str!("../../../../suites/partition.yaml"))
    }

    #[test]
    fn a_fast_store_gets_the_suite_as_it_is() {
        let mut fitted = partition();
        assert_eq!(fitted.fit_to_failover(SECOND / 2), 1.0);
        assert_eq!(fitted, partition());
    }

    #[test]
    fn only_a_fault_that_silences_the_leader_needs_a_new_one() {
        assert_eq!(
            suite(include_str!("../../../../suites/connections.yaml")).faults_against_leader().count(),
            0
        );
        assert_eq!(suite(include_str!("../../../../suites/disk.yaml")).faults_against_leader().count(), 1);
    }
}
