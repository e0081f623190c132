//! `elect`: a node, or one of several, is to lead, however often it has to stand for that.
//!
//! Invariant: it is nothing but steps that an author could have written: campaigns, and waits after them. One campaign alone is not
//! enough after a cut or a restart, because what is sent while a connection is being made again is lost.

use script::expr::Text;
use script::model::{OrderExpect, OrderUse, RunMode, ScriptStep, Verb};
use stores::order::{Order, OrderKind};

use super::{Given, Reader};
use crate::diagnostics::{Diagnostic, Diagnostics};
use crate::fields::{Fields, items};

/// How often each of the nodes stands, at most.
const TURNS: u64 = 25;
/// How long one of them may take to win, in nanoseconds.
const TURN: u64 = 200_000_000;

impl<'r, 'n> Reader<'r, 'n> {
    /// `n1`, or `[n3, n2]`: n3 stands first, and n2 where n3 does not win.
    pub(super) fn elect(
        &mut self,
        given: &Given<'n>,
        _: &mut Fields<'n>,
        out: &mut Diagnostics,
    ) -> Option<Verb> {
        self.can_be_told(OrderKind::Campaign, given, out)?;
        let nodes: Vec<Option<Text>> = items(given.value).iter().map(|item| self.node(item, out)).collect();
        let nodes: Vec<Text> = nodes.into_iter().collect::<Option<_>>()?;
        if nodes.is_empty() {
            out.push(Diagnostic::new(given.value.place.clone(), "no node is named here"));
            return None;
        }
        let leads: Vec<String> = nodes.iter().map(|node| format!("role({}) = leader", node.text)).collect();
        let leads =
            Text::try_from(leads.join(" or ")).expect("a test of roles of expressions that were read");
        let line = given.place.range.start;
        let step = |text: String, within_ns, verb| ScriptStep {
            line,
            text,
            label: None,
            note: None,
            within_ns,
            verb,
        };
        let stand = |rest: Vec<ScriptStep>, node: &Text| {
            let campaign = Verb::Order {
                nodes: vec![node.clone()],
                order: OrderUse::Ready(Order::Campaign),
                expect: OrderExpect::Any,
                run_mode: RunMode::Foreground,
                name: None,
            };
            let wait = Verb::Wait {
                until: leads.clone(),
                moment: None,
                hold_ns: 0,
                then: Vec::new(),
                otherwise: Some(rest),
            };
            vec![
                step(format!("campaign: {}", node.text), None, campaign),
                step(format!("wait: {}", leads.text), Some(TURN), wait),
            ]
        };
        let all = nodes.iter().rev().fold(Vec::new(), stand);
        let unless = Verb::If { condition: leads.clone(), then: Vec::new(), otherwise: all };
        let turn = vec![step(format!("if: {}", leads.text), None, unless)];
        Some(Verb::Repeat { times: TURNS, until: Some(leads), steps: turn })
    }
}
