//! Whether an expression makes sense where it stands, before any process is started.
//!
//! Invariant: an expression without a problem here can be evaluated; whether its value is known then is another matter. All
//! problems of an expression are reported, each with its range.

use std::collections::{BTreeMap, BTreeSet};

use events::{EventKind, EventKinds};
use stores::logs::LogEvent;

use super::expr::{Comparison, Expr, ExprKind, Function, Parameter, Sign, Type, WORDS, role_word};
use super::parse::ParseError;

/// The names in scope at one step.
#[derive(Clone, Debug, Default)]
pub struct NameScope {
    pub bindings: BTreeMap<String, Type>,
    /// Operations that have begun.
    pub operations: BTreeSet<String>,
    /// The operations that have begun and that take a lock, each with the key of its lock.
    pub locks: BTreeMap<String, String>,
    /// Orders that have begun in the background.
    pub orders: BTreeSet<String>,
    /// Moments that have a name.
    pub labels: BTreeSet<String>,
    /// Messages that are held back under a name.
    pub messages: BTreeSet<String>,
}

#[derive(Clone, Debug)]
pub struct CheckContext<'w> {
    pub names: &'w NameScope,
    /// How many nodes there are, spare ones counted; `None` where that could not be read.
    pub nodes: Option<u16>,
    /// The failpoints of the system; empty where it has none.
    pub points: &'w [&'static str],
    /// The names of the conditions and invariants of its store file.
    pub conditions: Vec<&'w str>,
    /// The functions whose answers the system reports.
    pub tells: &'w [Function],
    /// The events that can be seen of it.
    pub events: EventKinds,
    /// The events that its logs have patterns for.
    pub logged: Vec<LogEvent>,
    pub system: &'w str,
}

/// The type of an expression, with what is wrong in it added to `out`.
pub fn check(expr: &Expr, context: &CheckContext<'_>, out: &mut Vec<ParseError>) -> Type {
    match &expr.kind {
        ExprKind::Number(_) => Type::Number,
        ExprKind::Duration(_) => Type::Duration,
        ExprKind::Quoted(_) => Type::Reply,
        ExprKind::Node(node) => {
            if let Some(last) = context.nodes.filter(|last| node.0 == 0 || node.0 > *last) {
                let label = format!("the nodes are `n1` to `n{last}`");
                let help = "to prepare a host for a later node, use `spares: 1` in `system`, or `raftcheck up --spares 1`";
                let problem = ParseError::new(expr.range.clone(), format!("there is no node `{node}`"));
                out.push(problem.label(label).help(help));
            }
            Type::Node
        }
        ExprKind::Name(name) => self::name(expr, name, context, out),
        ExprKind::Call { .. } => call(expr, context, out),
        ExprKind::At(role, term) => {
            demand(role, &[Type::Role], context, out);
            demand(term, &[Type::Number], context, out);
            Type::Role
        }
        ExprKind::Slash(left, right) => {
            demand(left, &[Type::Number], context, out);
            match demand(right, &[Type::Node, Type::Number, Type::Vote], context, out) {
                Type::Number => Type::Position,
                Type::Anything => Type::Anything,
                _ => Type::Vote,
            }
        }
        ExprKind::List(items) => {
            for item in items {
                demand(item, &[Type::Number, Type::Reply], context, out);
            }
            Type::Numbers
        }
        ExprKind::Set(items) => {
            for item in items {
                demand(item, &[Type::Node], context, out);
            }
            Type::Nodes
        }
        ExprKind::Sum(left, sign, right) => sum(left, *sign, right, context, out),
        ExprKind::Compare(left, comparison, right) => compare(expr, left, *comparison, right, context, out),
        ExprKind::And(parts) | ExprKind::Or(parts) => {
            for part in parts {
                demand(part, &[Type::Truth], context, out);
            }
            Type::Truth
        }
        ExprKind::Not(inner) => demand(inner, &[Type::Truth], context, out),
    }
}

/// A sum or a difference of numbers, or the difference of two sets of nodes.
fn sum(left: &Expr, sign: Sign, right: &Expr, context: &CheckContext<'_>, out: &mut Vec<ParseError>) -> Type {
    const NODES: [Type; 2] = [Type::Node, Type::Nodes];
    let allowed: &[Type] =
        if sign == Sign::Minus { &[Type::Number, Type::Node, Type::Nodes] } else { &[Type::Number] };
    let first = demand(left, allowed, context, out);
    let allowed: &[Type] = if first == Type::Anything {
        allowed
    } else if NODES.contains(&first) {
        &NODES
    } else {
        &[Type::Number]
    };
    let is_of_nodes = [first, demand(right, allowed, context, out)].iter().any(|side| NODES.contains(side));
    if is_of_nodes { Type::Nodes } else { Type::Number }
}

/// Checks an expression at a place where only some types make sense.
pub fn demand(expr: &Expr, wanted: &[Type], context: &CheckContext<'_>, out: &mut Vec<ParseError>) -> Type {
    let before = out.len();
    let found = check(expr, context, out);
    if out.len() == before && found != Type::Anything && !wanted.contains(&found) {
        let nouns: Vec<&str> = wanted.iter().map(|wanted| wanted.noun()).collect();
        let message = format!("this is {}, and {} is needed here", found.noun(), nouns.join(" or "));
        out.push(ParseError::new(expr.range.clone(), message).help(way_out(expr, found, wanted)));
    }
    if out.len() == before { found } else { Type::Anything }
}

/// A hint at the probable intent behind a value of the wrong type; empty if the intent is not clear.
fn way_out(expr: &Expr, found: Type, wanted: &[Type]) -> &'static str {
    match &expr.kind {
        ExprKind::Name(name) if wanted.contains(&Type::Node) && name == "leader" => {
            "the node that leads is `leader()`"
        }
        ExprKind::Name(name) if wanted.contains(&Type::Nodes) && name == "follower" => {
            "the nodes that follow are `followers()`"
        }
        _ if wanted == [Type::Truth] && found == Type::Node => {
            "compare it: `leader() = n1`, or `leader() != none` for any"
        }
        _ => "",
    }
}

fn name(expr: &Expr, name: &str, context: &CheckContext<'_>, out: &mut Vec<ParseError>) -> Type {
    if let Some(found) = context.names.bindings.get(name) {
        return *found;
    }
    match name {
        "none" => return Type::Vote,
        role if role_word(role).is_some() => return Type::Role,
        _ => {}
    }
    let mut known: Vec<&str> = context.names.bindings.keys().map(String::as_str).collect();
    known.extend(&WORDS[..6]);
    let label =
        util::suggest::did_you_mean(name, &known).unwrap_or_else(|| "nothing has this name".to_owned());
    let problem =
        ParseError::new(expr.range.clone(), format!("`{name}` is used before it is bound")).label(label);
    out.push(problem.help(format!("bind it in a step before: `let: {{ {name}: leader() }}`")));
    Type::Anything
}

fn call(expr: &Expr, context: &CheckContext<'_>, out: &mut Vec<ParseError>) -> Type {
    let ExprKind::Call { function, args, filters } = &expr.kind else { return Type::Anything };
    let name = function.name();
    if !context.tells.contains(function) {
        let message = format!("`{}` does not report `{name}`", context.system);
        out.push(ParseError::new(expr.range.clone(), message).label("this can never hold"));
        return function.gives();
    }
    let takes = function.takes();
    let least = takes.iter().filter(|takes| **takes != Parameter::Point).count();
    if args.len() < least || args.len() > takes.len() {
        let shown: Vec<&str> = takes.iter().map(|takes| example(*takes)).collect();
        let message = format!("`{name}` takes {}, and this gives {}", counted(least), counted(args.len()));
        let help = format!("write `{name}({})`", shown.join(", "));
        out.push(ParseError::new(expr.range.clone(), message).help(help));
    }
    for (arg, takes) in args.iter().zip(takes) {
        argument(arg, *takes, context, out);
    }
    for filter in filters {
        if !function.reads_events() {
            let message = format!("`{name}` takes no conditions on fields");
            out.push(ParseError::new(filter.range.clone(), message));
        } else if filter.field == "since" {
            argument(&filter.value, Parameter::Label, context, out);
        } else if !matches!(&filter.value.kind, ExprKind::Name(_) | ExprKind::Number(_) | ExprKind::Quoted(_))
        {
            demand(&filter.value, &[Type::Node, Type::Number], context, out);
        }
    }
    function.gives()
}

fn counted(count: usize) -> String {
    match count {
        0 => "nothing".to_owned(),
        1 => "one value".to_owned(),
        count => format!("{count} values"),
    }
}

fn example(takes: Parameter) -> &'static str {
    match takes {
        Parameter::Node | Parameter::NodeOrAny => "n1",
        Parameter::Nodes => "n2",
        Parameter::Operation | Parameter::Begun => "w",
        Parameter::Label => "label",
        Parameter::Messages => "h",
        Parameter::Point => "mid_apply",
        Parameter::Event => "vote",
        Parameter::Condition => "idle",
    }
}

fn own(set: &BTreeSet<String>) -> Vec<&str> {
    set.iter().map(String::as_str).collect()
}

fn argument(arg: &Expr, takes: Parameter, context: &CheckContext<'_>, out: &mut Vec<ParseError>) {
    let names = context.names;
    let (known, what) = match takes {
        Parameter::NodeOrAny if matches!(&arg.kind, ExprKind::Name(name) if name == "any") => return,
        Parameter::Node | Parameter::NodeOrAny => {
            demand(arg, &[Type::Node], context, out);
            return;
        }
        Parameter::Nodes => {
            demand(arg, &[Type::Node, Type::Nodes], context, out);
            return;
        }
        Parameter::Operation => (own(&names.operations), "operation"),
        Parameter::Begun => ([own(&names.operations), own(&names.orders)].concat(), "operation or order"),
        Parameter::Label => (own(&names.labels), "label"),
        Parameter::Messages => (own(&names.messages), "label of held messages"),
        Parameter::Point => (context.points.to_vec(), "failpoint"),
        Parameter::Condition => (context.conditions.clone(), "condition or invariant"),
        Parameter::Event => {
            let mut known = context.events.names();
            for event in &context.logged {
                if !known.contains(&event.name()) {
                    known.push(event.name());
                }
            }
            (known, "event")
        }
    };
    let given = match &arg.kind {
        ExprKind::Name(name) | ExprKind::Quoted(name) => name,
        _ => {
            return out
                .push(ParseError::new(arg.range.clone(), format!("the name of an {what} is needed here")));
        }
    };
    if known.contains(&given.as_str()) {
        return;
    }
    let is_an_event =
        EventKind::named(given).is_some() || LogEvent::ALL.iter().any(|event| event.name() == given);
    if takes == Parameter::Event && is_an_event {
        let message = format!("`{}` does not report the event `{given}`", context.system);
        let help = format!("it reports {}", util::suggest::one_of(&known));
        return out.push(ParseError::new(arg.range.clone(), message).label("this can never hold").help(help));
    }
    let label = util::suggest::did_you_mean(given, &known).unwrap_or_else(|| match takes {
        Parameter::Operation if names.orders.contains(given) => "this is an order".to_owned(),
        Parameter::Operation | Parameter::Begun => "no step before begins it".to_owned(),
        Parameter::Label | Parameter::Messages => "no step before has this label".to_owned(),
        _ => format!("unknown {what}"),
    });
    let problem = ParseError::new(arg.range.clone(), format!("there is no {what} `{given}`")).label(label);
    out.push(match takes {
        Parameter::Operation if names.orders.contains(given) => {
            problem.help("orders are acked, failed, unknown or pending, and tell no more")
        }
        Parameter::Operation | Parameter::Begun => {
            problem.help(format!("name it where it begins: `put: {{ ..., as: {given} }}`"))
        }
        Parameter::Label => problem.help(format!("name the step: `label: {given}` beside its verb")),
        _ if known.is_empty() => problem,
        _ => problem.help(format!("there is {}", util::suggest::one_of(&known))),
    });
}

fn compare(
    whole: &Expr,
    left: &Expr,
    comparison: Comparison,
    right: &Expr,
    context: &CheckContext<'_>,
    out: &mut Vec<ParseError>,
) -> Type {
    let before = out.len();
    let a = check(left, context, out);
    let b = check(right, context, out);
    if out.len() > before {
        if a == Type::Role
            && let Some(problem) = out.last_mut().filter(|problem| problem.range == right.range)
        {
            problem.help =
                "a role is `follower`, `pre_candidate`, `candidate`, `leader` or `down`".to_owned();
        }
        return Type::Truth;
    }
    if !comparable(a, b) {
        let message = format!("{} cannot be compared with {}", a.noun(), b.noun());
        let problem = ParseError::new(whole.range.clone(), message);
        out.push(match (&left.kind, &right.kind) {
            (ExprKind::Quoted(word), _) | (_, ExprKind::Quoted(word)) => {
                problem.help(format!("only values of operations have quotes: write `{word}`"))
            }
            _ => problem,
        });
    } else if comparison.is_order() && !has_order(a) {
        let message = format!("{} is not more or less than another: use `=` or `!=`", a.noun());
        out.push(ParseError::new(whole.range.clone(), message));
    }
    Type::Truth
}

fn comparable(a: Type, b: Type) -> bool {
    let one_way = |a, b| {
        matches!(
            (a, b),
            (Type::Anything, _)
                | (Type::Vote, Type::Node)
                | (Type::Reply, Type::Number | Type::Numbers | Type::Vote | Type::Node)
        )
    };
    a == b || one_way(a, b) || one_way(b, a)
}

fn has_order(a: Type) -> bool {
    matches!(a, Type::Number | Type::Duration | Type::Anything | Type::Reply)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::parse::parse;

    fn troubles(text: &str) -> Vec<String> {
        let mut names = NameScope::default();
        names.bindings.insert("L".to_owned(), Type::Node);
        names.operations.insert("w".to_owned());
        names.orders.insert("grow".to_owned());
        names.labels.insert("cut".to_owned());
        let told: Vec<Function> = Function::ALL.iter().copied().filter(|f| *f != Function::Lease).collect();
        let context = CheckContext {
            names: &names,
            nodes: Some(3),
            points: &["mid_apply", "before_fsync"],
            conditions: Vec::new(),
            tells: &told,
            events: EventKinds::TRACED,
            logged: vec![LogEvent::Install, LogEvent::GotVote, LogEvent::Leader],
            system: "raftkv",
        };
        let mut out = Vec::new();
        demand(&parse(text).unwrap(), &[Type::Truth], &context, &mut out);
        out.into_iter().map(|problem| format!("{} {}", problem.message, problem.label)).collect()
    }

    #[test]
    fn sound_conditions_pass() {
        for text in [
            "role(L) = leader@1 and voted_for(n2) = 1/L",
            "voted_for(n2) = n1 or voted_for(n2) = none or voted_for(n2) = 1/none",
            "last_log(n1) = 3/2 and log(n1) = [1, 2]",
            "others(L) = {n1, n2} and config(n1) != nodes()",
            "acked(w) and reply(w) = 1 and elapsed(cut) >= 2s",
            "event(any, vote, to = n2, term >= 2, since = cut)",
            "event(n1, install) and event(any, leader) and events(n1, got-vote, from = n2) > 1",
            "held(n1, mid_apply) or held(n1)",
            "reply(w) = none",
            "role(n1) = precandidate or role(n1) = pre-candidate@2",
            "pending(grow) or failed(grow)",
        ] {
            assert_eq!(troubles(text), Vec::<String>::new(), "{text}");
        }
    }

    #[test]
    fn what_makes_no_sense_is_said() {
        for (text, part) in [
            ("role(n4) = leader", "`n1` to `n3`"),
            ("role(K) = leader", "before it is bound"),
            ("role(n1) = leadr", "did you mean `leader`"),
            ("term(n1) = leader", "cannot be compared"),
            ("role(n1) > leader", "not more or less"),
            ("term(n1)", "a condition is needed"),
            ("acked(open)", "no step before begins it"),
            ("reply(grow) = 1", "this is an order"),
            ("unanswered(grow)", "this is an order"),
            ("elapsed(cutt) > 1s", "did you mean `cut`"),
            ("elapsed(cut) > 1", "cannot be compared"),
            ("held(n1, mid_aply)", "did you mean `mid_apply`"),
            ("lease(n1)", "does not report"),
            ("match(n1) = 2", "2 values"),
            ("event(n1, exit)", "does not report the event `exit`"),
            ("event(n1, saved-vote)", "does not report the event `saved-vote`"),
            ("event(n1, votes)", "did you mean `vote`"),
            ("event(n1, vote, since = healed)", "no step before has this label"),
            ("term(n1, to = n2) = 1", "takes no conditions"),
        ] {
            let found = troubles(text);
            assert!(found.iter().any(|problem| problem.contains(part)), "{text}: {found:?}");
        }
    }
}
