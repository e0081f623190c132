//! `timers`: whether nodes stand for election by themselves.
//!
//! The bundled node takes an order for that. Any other node gets a slow monotonic clock: it still votes, but its timer hardly moves.

use script::expr::Text;
use script::model::{Nodes, OrderExpect, OrderUse, RunMode, TimerSpeed, Verb};
use stores::order::{Elections, Order, OrderKind};

use super::super::Named;
use super::super::faults::{Place, named_fault};
use super::args::{choice, one_of, required};
use super::orders::EXPECT;
use super::{Given, Reader};
use crate::diagnostics::Diagnostics;
use crate::fields::Fields;
use crate::model::FaultUse;
use crate::tree::{self, YamlValue};

/// The settings of the fault `clock` under which a timer takes 20 times as long.
const SLOW_CLOCK: &str = "{ target: n1, change: slow, clocks: monotonic, drift: 95% }";

#[derive(Clone, Copy)]
enum Word {
    Elections(Elections),
    Slow,
    Normal,
}

const WORDS: [(&str, Word); 4] = [
    ("manual", Word::Elections(Elections::Manual)),
    ("armed", Word::Elections(Elections::Armed)),
    ("slow", Word::Slow),
    ("normal", Word::Normal),
];

impl<'n> Reader<'_, 'n> {
    /// `manual`, or `{ nodes: n1, elections: manual }`.
    pub(super) fn timers(
        &mut self,
        given: &Given<'n>,
        _: &mut Fields<'n>,
        out: &mut Diagnostics,
    ) -> Option<Verb> {
        let word = |node, out: &mut _| choice(node, "elections", WORDS, out);
        let (nodes, (word, expect)) = match given.value.value {
            YamlValue::Map(_) => self.nodes_with(given, "nodes", out, |_, fields, out| {
                let word = required(fields, ("elections", "elections: manual"), out, word);
                word.zip(one_of(fields, "expect", OrderExpect::Done, EXPECT, out))
            })?,
            _ => (everybody(), (word(given.value, out)?, OrderExpect::Done)),
        };
        let speed = match word {
            Word::Elections(elections) if self.takes(OrderKind::Elections) => {
                let order = OrderUse::Ready(Order::Elections(elections));
                return Some(Verb::Order { nodes, order, expect, run_mode: RunMode::Foreground, name: None });
            }
            Word::Elections(Elections::Manual) => TimerSpeed::SlowUnlessLeading(self.slow_clock(given, out)?),
            Word::Slow => TimerSpeed::Slow(self.slow_clock(given, out)?),
            Word::Elections(Elections::Armed) | Word::Normal => TimerSpeed::Normal,
        };
        self.has_slow_timers = speed != TimerSpeed::Normal;
        Some(Verb::Timers { nodes, speed })
    }

    pub(super) fn takes(&self, order: OrderKind) -> bool {
        self.system.entry.is_none_or(|system| system.facts.orders.contains(&order))
    }

    pub(super) fn slow_clock(&self, given: &Given<'_>, out: &mut Diagnostics) -> Option<FaultUse> {
        self.implied_fault("clock", SLOW_CLOCK, given, out)
    }

    /// A fault that a step brings along. A store that cannot have it is refused at that step.
    pub(super) fn implied_fault(
        &self,
        name: &str,
        settings: &str,
        given: &Given<'_>,
        out: &mut Diagnostics,
    ) -> Option<FaultUse> {
        let mut settings = tree::parse(settings, out)?;
        settings.move_to(given.place);
        let named = Named { name, place: given.place, settings: Some(&settings) };
        named_fault(Place::Scenario { has_actor: false }, &named, self.system, self.registry, out)
    }
}

/// The first members of the cluster.
pub(super) fn everybody() -> Nodes {
    Vec::from_iter(Text::try_from("nodes()".to_owned()))
}
