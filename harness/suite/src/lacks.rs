//! The key of a store file that would make a refused step, fault or workload possible.
//!
//! The reader attaches these to its diagnostics, so that a caller can name the key without reading a message.

use checker::params::Params;
use events::moment::Moment;
use script::expr::{Expr, ExprKind};
use stores::order::OrderKind;
use stores::storage::MissingFiles;
use stores::view::ViewField;

use crate::diagnostics::StoreLack;
use crate::entries::{FaultEntry, SystemEntry};

fn key(name: &str) -> StoreLack {
    StoreLack::Key(name.to_owned())
}

/// The key that a store file lacks if its clients cannot call this function.
pub(crate) fn of_function(function: &str) -> StoreLack {
    StoreLack::Key(format!("client.{function}"))
}

pub(crate) fn of_order(order: OrderKind) -> Vec<StoreLack> {
    match order {
        OrderKind::Campaign => vec![key("actions.campaign")],
        OrderKind::Transfer => vec![key("actions.transfer-leader")],
        OrderKind::Snapshot => vec![key("actions.take-snapshot")],
        OrderKind::Members => vec![key("actions.add-member"), key("actions.remove-member")],
        other => vec![StoreLack::Unsupported(format!("only the bundled node can be told to {other}"))],
    }
}

pub(crate) fn of_files(missing: MissingFiles) -> StoreLack {
    match missing.reason {
        Some(reason) => StoreLack::Unsupported(reason),
        None => key(missing.kind.key()),
    }
}

pub(crate) fn of_moment(moment: Moment) -> StoreLack {
    match moment {
        Moment::Leader | Moment::Elected | Moment::Deposed | Moment::Campaign | Moment::Vote => key("leader"),
        _ => key("logs"),
    }
}

/// The keys that a store file lacks for the functions in an expression.
pub(crate) fn of_expression(expr: &Expr, store: &SystemEntry) -> Vec<StoreLack> {
    let mut lacks = Vec::new();
    expr.walk(&mut |part| {
        if let ExprKind::Call { function, .. } = &part.kind
            && !store.tells.contains(function)
        {
            lacks.push(key(if function.reads_view() == [ViewField::Role] { "leader" } else { "status" }));
        }
    });
    lacks
}

/// What a store lacks for a fault that was refused for the reason `why`.
pub(crate) fn of_fault(
    fault: &FaultEntry,
    settings: &Params,
    store: &SystemEntry,
    why: &str,
) -> Vec<StoreLack> {
    let needs = (fault.needs)(settings);
    let mut lacks = Vec::new();
    if needs.roles && !store.facts.reports_leader {
        lacks.push(key("leader"));
    }
    if let Some(order) = needs.order.filter(|order| !store.facts.orders.contains(order)) {
        lacks.extend(of_order(order));
    }
    if needs.returns && !store.facts.takes_members_back {
        lacks.extend(of_order(OrderKind::Members));
    }
    if let Some(kind) = nemesis::files_needed(fault.entry.name, settings) {
        lacks.extend(store.facts.missing_everywhere(kind).map(of_files));
    }
    if lacks.is_empty() {
        lacks.push(StoreLack::Unsupported(why.to_owned()));
    }
    lacks
}
