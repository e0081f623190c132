//! `elect`: a node, or one of several, is to lead, however many elections that takes.
//!
//! Invariant: it is nothing but steps that an author could have written. A store that takes the order `campaign` gets campaigns. One
//! alone is not enough after a cut or a restart, because what is sent while a connection is being made again is lost. In any other
//! store, the timers of the other nodes are slowed down.

use script::expr::{Function, Text};
use script::model::{FaultUse, Heal, Nodes, OrderExpect, OrderUse, RunMode, ScriptStep, TimerSpeed, Verb};
use stores::order::{Order, OrderKind};

use super::args::one_of;
use super::timers::everybody;
use super::{Given, Reader};
use crate::diagnostics::{Diagnostic, Diagnostics, StoreLack};
use crate::fields::{Fields, items};
use crate::tree::{YamlNode, YamlValue};

/// How often each of the nodes is told to stand, at most.
const CAMPAIGNS: u64 = 25;
/// How long one of them may take to win.
const CAMPAIGN_NS: u64 = 200_000_000;
/// How often the timers of the other nodes are slowed down, at most.
const ROUNDS: u64 = 5;
/// The failover time of a store that does not state one.
const FAILOVER_NS: u64 = 2_000_000_000;
/// A cut drops the frames that are being delayed. This is the time in which the first append can be taken back.
const DELAY: &str = "{ target: all, direction: outgoing, delay: 30ms }";
const BLACKOUT: &str = "{ target: all, loss: 100% }";

const FIRST_APPEND: [(&str, bool); 2] = [("sent", false), ("lost", true)];

/// Writes the steps of one `elect`.
struct Election {
    line: usize,
    candidates: Nodes,
    /// Holds if one of the candidates leads.
    leads: Text,
}

impl<'n> Reader<'_, 'n> {
    /// `n1`, or `[n3, n2]`: n3 stands first, and n2 where n3 does not win. The long form is `{ node: n1, first-append: lost }`.
    pub(super) fn elect(
        &mut self,
        given: &Given<'n>,
        _: &mut Fields<'n>,
        out: &mut Diagnostics,
    ) -> Option<Verb> {
        let (named, loses_append) = self.candidates_and_option(given, out)?;
        let candidates: Vec<Option<Text>> = items(named).iter().map(|item| self.node(item, out)).collect();
        let election = Election::new(given.place.range.start, candidates.into_iter().collect::<Option<_>>()?);
        let Some(election) = election else {
            out.push(Diagnostic::new(named.place.clone(), "no node is named here"));
            return None;
        };
        if let Some(system) = self.system.entry.filter(|system| !system.tells.contains(&Function::Role)) {
            let message = format!("`{}` does not report its leader", system.entry.name);
            let diagnostic =
                Diagnostic::new(given.place.clone(), message).label("this step can never be taken");
            out.push(diagnostic.lacks([StoreLack::Key("leader".to_owned())]));
            return None;
        }
        let mut verb = match self.takes(OrderKind::Campaign) {
            true => election.by_campaigns(),
            false => self.by_timers(&election, given, out)?,
        };
        if loses_append {
            verb = election.losing_first_append(verb, self.implied_fault("network", DELAY, given, out)?);
        }
        Some(verb)
    }

    fn candidates_and_option(
        &self,
        given: &Given<'n>,
        out: &mut Diagnostics,
    ) -> Option<(&'n YamlNode, bool)> {
        if !matches!(given.value.value, YamlValue::Map(_)) {
            return Some((given.value, false));
        }
        let mut fields = self.map(given, out)?;
        let named = fields.require("node", "node: n1", out);
        let loses_append = one_of(&mut fields, "first-append", false, FIRST_APPEND, out);
        fields.finish(out);
        Some((&named?.value, loses_append?))
    }

    /// A voter that has just heard a leader may refuse its vote, and on a slow clock it would do so for a long time. So if slow timers
    /// are not enough, all links are cut until every node has timed out.
    fn by_timers(&self, election: &Election, given: &Given<'_>, out: &mut Diagnostics) -> Option<Verb> {
        let clock = self.slow_clock(given, out)?;
        let failover_ns =
            self.system.entry.and_then(|system| system.facts.failover_ns).unwrap_or(FAILOVER_NS);
        let others = || vec![expression(format!("others({})", election.set()))];
        let (blackout, end) =
            election.fault("network: loss", self.implied_fault("network", BLACKOUT, given, out)?);
        let silence = Verb::Wait {
            until: expression("0 = 0".to_owned()),
            moment: None,
            hold_ns: failover_ns,
            then: Vec::new(),
            otherwise: None,
        };
        let after_timeouts = vec![
            blackout,
            election.timers(everybody(), TimerSpeed::Normal),
            election.step(format!("wait: {}", units::duration_text(failover_ns)), silence),
            // A leader that outlasts the cut is deposed only if its heartbeats are late.
            election.timers(others(), TimerSpeed::Slow(clock.clone())),
            end,
            election.wait(failover_ns.saturating_mul(3), Vec::new()),
        ];
        let round = vec![
            election.timers(election.candidates.clone(), TimerSpeed::Normal),
            election.timers(others(), TimerSpeed::SlowUnlessLeading(clock)),
            election.wait(failover_ns, after_timeouts),
        ];
        let mut steps = vec![election.step(election.title(), election.repeat(ROUNDS, round))];
        steps.extend((!self.has_slow_timers).then(|| election.timers(others(), TimerSpeed::Normal)));
        Some(Verb::Call { with: Vec::new(), steps })
    }
}

impl Election {
    fn new(line: usize, candidates: Nodes) -> Option<Self> {
        let leads = Vec::from_iter(candidates.iter().map(|node| format!("role({node}) = leader")));
        let leads = Text::try_from(leads.join(" or ")).ok()?;
        Some(Self { line, candidates, leads })
    }

    fn by_campaigns(&self) -> Verb {
        let stand = |rest: Vec<ScriptStep>, node: &Text| {
            let campaign = Verb::Order {
                nodes: vec![node.clone()],
                order: OrderUse::Ready(Order::Campaign),
                expect: OrderExpect::Any,
                run_mode: RunMode::Foreground,
                name: None,
            };
            vec![self.step(format!("campaign: {node}"), campaign), self.wait(CAMPAIGN_NS, rest)]
        };
        self.repeat(CAMPAIGNS, self.candidates.iter().rev().fold(Vec::new(), stand))
    }

    fn losing_first_append(&self, election: Verb, delay: FaultUse) -> Verb {
        let winner = match self.candidates.as_slice() {
            [only] => only.clone(),
            _ => expression(format!("leader_of({})", self.set())),
        };
        let (begin, end) = self.fault("network: delay", delay);
        let isolate = self.step(format!("isolate: {winner}"), Verb::Isolate(vec![winner]));
        Verb::Call { with: Vec::new(), steps: vec![begin, self.step(self.title(), election), isolate, end] }
    }

    /// Takes these steps until a candidate leads.
    fn repeat(&self, times: u64, steps: Vec<ScriptStep>) -> Verb {
        let unless = Verb::If { condition: self.leads.clone(), then: Vec::new(), otherwise: steps };
        Verb::Repeat {
            times,
            until: Some(self.leads.clone()),
            steps: vec![self.step(format!("if: {}", self.leads), unless)],
        }
    }

    fn wait(&self, within_ns: u64, otherwise: Vec<ScriptStep>) -> ScriptStep {
        let wait = Verb::Wait {
            until: self.leads.clone(),
            moment: None,
            hold_ns: 0,
            then: Vec::new(),
            otherwise: Some(otherwise),
        };
        ScriptStep { within_ns: Some(within_ns), ..self.step(format!("wait: {}", self.leads), wait) }
    }

    fn timers(&self, nodes: Nodes, speed: TimerSpeed) -> ScriptStep {
        let word = if speed == TimerSpeed::Normal { "normal" } else { "slow" };
        let names = Vec::from_iter(nodes.iter().map(Text::to_string)).join(", ");
        self.step(format!("timers: {word} at {names}"), Verb::Timers { nodes, speed })
    }

    /// The steps that begin and end a fault. No label of a user has a space.
    fn fault(&self, label: &str, used: FaultUse) -> (ScriptStep, ScriptStep) {
        let begin = self.step(format!("fault: {label}"), Verb::Fault { used, bound: Vec::new() });
        let end = self.step(format!("heal: {label}"), Verb::Heal(Heal::Fault(label.to_owned())));
        (ScriptStep { label: Some(label.to_owned()), ..begin }, end)
    }

    fn step(&self, text: String, verb: Verb) -> ScriptStep {
        ScriptStep { line: self.line, text, label: None, note: None, missed: None, within_ns: None, verb }
    }

    fn title(&self) -> String {
        format!("repeat: until {}", self.leads)
    }

    fn set(&self) -> String {
        format!("{{{}}}", Vec::from_iter(self.candidates.iter().map(Text::to_string)).join(", "))
    }
}

fn expression(text: String) -> Text {
    Text::try_from(text).expect("it consists of expressions that were read")
}
