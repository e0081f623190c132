//! How the histories for the [oracle](super) are generated: what the clients of each model call, and which answers they may get.

use super::Owned;
use crate::generate::Random;
use crate::history::{Key, Op, Reply, Value};
use crate::linearizability::OPEN;
use crate::model::{
    Batch, Class, Counter, FencedLock, FifoQueue, GrowSet, List, Model, MultiRegister, Mutex, OwnerMutex,
    Register, UnorderedQueue, pieces,
};
use crate::sort;

/// The parameters that all calls of one history share.
pub(super) struct HistoryContext {
    /// Values are used once each.
    unique: bool,
    /// How many values there are, unless they are unique.
    domain: u64,
    /// How likely an outcome gets lost, in eighths.
    lost: u64,
    /// How likely an answer is falsified, in sixteenths.
    lies: u64,
    /// One more choice of the model.
    variant: u64,
    /// Which calls get lost, and how long they take.
    pace: Pace,
}

/// Which calls get lost, and how long they take.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Pace {
    /// All kinds of calls are treated alike.
    Even,
    /// Calls that may have done this or that, such as dequeues, are short; only they get lost, and they take effect all the
    /// same. All others are long. Then it matters which of the lost ones did what.
    Guesses,
}

impl Pace {
    /// The exclusive upper bound on the duration of a call, in instants.
    fn longest(self, class: Option<Class>) -> u64 {
        match (self, class) {
            (Pace::Even, _) => 5,
            (Pace::Guesses, Some(Class::Conditional)) => 2,
            (Pace::Guesses, _) => 14,
        }
    }

    fn loses(self, class: Option<Class>) -> bool {
        match self {
            Pace::Even => class != Some(Class::ReadOnly),
            Pace::Guesses => class == Some(Class::Conditional),
        }
    }
}

/// How calls of a model are made up.
pub(super) trait CallGenerator<T>: Model {
    /// A call by this process, the n-th of the history.
    fn call(&self, mix: T, process: u64, n: u64, context: &HistoryContext, random: &mut Random) -> Op;

    /// The replies that the operation could get in this state.
    fn answers(&self, state: &Self::State, op: &Op) -> Vec<Reply>;

    /// A random reply that the operation could get in some state.
    fn false_reply(&self, op: &Op, n: u64, random: &mut Random) -> Reply;
}

/// The kind of history to generate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Extent {
    /// So few calls that all orders can be tried, some with false answers.
    Small,
    /// Up to a hundred and more, with true answers only: these hold because of how they are made.
    LargeAndHonest,
    /// Some twenty calls with true answers, where it matters which call of unknown outcome did what.
    Guesses,
}

/// A history, and the order in which its calls took effect, by their positions. With false answers that order may
/// explain nothing.
pub(super) fn legal_history<M: CallGenerator<T>, T: Copy>(
    model: &M,
    mix: T,
    extent: Extent,
    random: &mut Random,
) -> (Vec<Owned>, Vec<usize>) {
    let honest = extent != Extent::Small;
    let (context, n, clients) = draw_shape(extent, random);
    let mut free = vec![1; clients as usize];
    let mut owned: Vec<(u32, Owned)> = Vec::new();
    // After an unknown outcome a process goes on under another name.
    let mut names: Vec<u64> = (0..free.len() as u64).collect();
    for fresh in 1..=n {
        let process = random.below(free.len() as u64) as usize;
        let op = model.call(mix, names[process], fresh, &context, random);
        let class = model.class(&op);
        let call = free[process] + random.below(3) as u32;
        let ret = call + random.below(context.pace.longest(class)) as u32;
        let unknown = random.below(8) < context.lost && context.pace.loses(class);
        let point = call + random.below(u64::from(ret - call) + 1) as u32;
        match unknown {
            true => {
                names[process] += free.len() as u64;
                free[process] = call + 1;
                // It takes effect, if it does, at any later time.
                let point = point + random.below(8) as u32;
                owned.push((point, Owned { op, reply: None, call, ret: OPEN }));
            }
            false => {
                free[process] = ret + 1 + random.below(2) as u32;
                owned.push((point, Owned { op, reply: Some(Reply::Done), call, ret }));
            }
        }
    }
    sort::by_number(&mut owned, |(point, _)| *point);
    let mut state = model.initial();
    // With the place in the order of those that took effect.
    let mut answered: Vec<(Owned, Option<usize>)> = Vec::new();
    for (_, mut call) in owned {
        if call.ret == OPEN {
            let effective = context.pace == Pace::Guesses || random.below(2) == 0;
            let next = if effective { model.step(&state, &call.op, None) } else { None };
            answered.push((call, next.is_some().then_some(answered.len())));
            state = next.unwrap_or(state);
            continue;
        }
        let answers: Vec<Reply> = model
            .answers(&state, &call.op)
            .into_iter()
            .filter(|reply| model.step(&state, &call.op, Some(reply)).is_some())
            .collect();
        let lies = random.below(16) < context.lies;
        call.reply = match answers.len() as u64 {
            0 if honest || (!lies && random.below(4) > 0) => continue,
            0 => Some(model.false_reply(&call.op, n, random)),
            count => {
                let reply = answers[random.below(count) as usize].clone();
                state = model.step(&state, &call.op, Some(&reply)).unwrap_or(state);
                Some(if lies { model.false_reply(&call.op, n, random) } else { reply })
            }
        };
        answered.push((call, Some(answered.len())));
    }
    sort::by_number(&mut answered, |(call, _)| call.call);
    let mut order: Vec<usize> = (0..answered.len()).filter(|&at| answered[at].1.is_some()).collect();
    sort::by_key(&mut order, |&at| answered[at].1);
    (answered.into_iter().map(|(call, _)| call).collect(), order)
}

/// The context of a history, the number of its calls, and the number of its clients.
fn draw_shape(extent: Extent, random: &mut Random) -> (HistoryContext, u64, u64) {
    let mut context = HistoryContext {
        unique: random.below(2) == 0,
        domain: 1 + random.below(3),
        lost: random.below(4),
        lies: [0, 2, 4, 8][random.below(4) as usize],
        variant: random.below(4),
        pace: Pace::Even,
    };
    let mut n = 1 + random.below(8);
    let mut clients = 1 + random.below(4);
    if extent != Extent::Small {
        context.lies = 0;
        (n, clients) = (10 + random.below(120), 1 + random.below(8));
        // Many unknown calls of few values are what makes the search exponential; some histories have them anyway.
        context.lost = context.lost.min(random.below(4));
    }
    if extent == Extent::Guesses {
        (n, clients) = (16 + random.below(8), 6);
        (context.unique, context.lost, context.pace) = (true, 3, Pace::Guesses);
    }
    (context, n, clients)
}

fn key() -> Key {
    Key::new("k")
}

fn int(n: u64) -> Value {
    Value::Int(n as i64)
}

fn other(function: &str, argument: Value) -> Op {
    Op::Other { key: key(), function: function.into(), argument }
}

impl HistoryContext {
    fn value(&self, n: u64, random: &mut Random) -> Value {
        if self.unique { int(n) } else { int(1 + random.below(self.domain)) }
    }
}

/// Which operations a register knows.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum RegisterKind {
    NoCas,
    Cas,
    Deletes,
}

impl CallGenerator<RegisterKind> for Register {
    fn call(&self, mix: RegisterKind, _: u64, n: u64, context: &HistoryContext, random: &mut Random) -> Op {
        let key = key();
        match (random.below(8), mix) {
            (0..=2, _) => Op::Read { key },
            (5..=6, RegisterKind::Cas | RegisterKind::Deletes) => {
                let expected = match (random.below(4), context.unique) {
                    (0, _) => Value::Nil,
                    (_, true) => int(1 + random.below(n)),
                    (_, false) => int(1 + random.below(context.domain)),
                };
                Op::Cas { key, expected, new: context.value(n, random) }
            }
            (7, RegisterKind::Deletes) => Op::Delete { key },
            _ => Op::Write { key, value: context.value(n, random) },
        }
    }

    fn answers(&self, state: &Value, op: &Op) -> Vec<Reply> {
        match op {
            Op::Read { .. } => vec![Reply::Value(state.clone())],
            Op::Cas { .. } => {
                vec![Reply::Done, Reply::Mismatch(None), Reply::Mismatch(Some(state.clone()))]
            }
            _ => vec![Reply::Done],
        }
    }

    fn false_reply(&self, op: &Op, n: u64, random: &mut Random) -> Reply {
        let value = match random.below(n + 1) {
            0 => Value::Nil,
            value => int(value),
        };
        match (op, random.below(3)) {
            (Op::Read { .. }, _) => Reply::Value(value),
            (Op::Cas { .. }, 0) => Reply::Mismatch(None),
            (Op::Cas { .. }, 1) => Reply::Mismatch(Some(value)),
            _ => Reply::Done,
        }
    }
}

/// The other operations on a key that receives appends.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Appends {
    /// Nothing else, and it is read as a list.
    Alone,
    /// All that a key-value store does, and it is read as a list.
    ToLists,
    /// All that a key-value store does, and it is read as a text.
    ToTexts,
}

/// The key that holds texts.
const TEXT: &str = "text";

/// A piece of what is in this key.
fn piece(key: &Key, n: u64, context: &HistoryContext, random: &mut Random) -> Value {
    match (&*key.0 == TEXT, context.unique) {
        (false, _) => context.value(n, random),
        (true, true) => Value::Text(format!("{n}.").into()),
        // Some are parts of others, and one is none.
        (true, false) => Value::Text(["a", "b", "ab", ""][random.below(1 + context.domain) as usize].into()),
    }
}

/// Something that may be in this key.
fn whole(key: &Key, n: u64, random: &mut Random) -> Value {
    let items: Vec<u64> = (0..random.below(4)).map(|_| 1 + random.below(n)).collect();
    match &*key.0 == TEXT {
        true => Value::Text(items.iter().map(|item| format!("{item}.")).collect::<String>().into()),
        false => Value::List(items.into_iter().map(int).collect()),
    }
}

impl CallGenerator<Appends> for List {
    fn call(&self, mix: Appends, _: u64, n: u64, context: &HistoryContext, random: &mut Random) -> Op {
        let key = if mix == Appends::ToTexts { Key::new(TEXT) } else { key() };
        let value = piece(&key, n, context, random);
        match (random.below(12), mix) {
            (0..=5, _) => Op::Read { key },
            (_, Appends::Alone) | (6..=7, _) => Op::Append { key, value },
            (8..=9, _) => Op::Write { key, value },
            (10, _) => {
                let expected = match random.below(3) {
                    0 => Value::Nil,
                    1 => piece(&key, 1 + random.below(n), context, random),
                    _ => whole(&key, n, random),
                };
                Op::Cas { key, expected, new: value }
            }
            _ => Op::Delete { key },
        }
    }

    fn answers(&self, state: &Value, op: &Op) -> Vec<Reply> {
        let text = |piece: &Value| match piece {
            Value::Text(text) => text.to_string(),
            _ => String::new(),
        };
        let shown = match pieces(state) {
            [] => state.clone(),
            items if &*op.key().0 == TEXT => Value::Text(items.iter().map(text).collect::<String>().into()),
            items => Value::List(items.to_vec()),
        };
        match op {
            Op::Read { .. } => vec![Reply::Value(shown)],
            Op::Cas { .. } => vec![Reply::Done, Reply::Mismatch(None), Reply::Mismatch(Some(shown))],
            _ => vec![Reply::Done],
        }
    }

    fn false_reply(&self, op: &Op, n: u64, random: &mut Random) -> Reply {
        match op {
            Op::Read { .. } => Reply::Value(whole(op.key(), n, random)),
            Op::Cas { .. } if random.below(2) == 0 => {
                Reply::Mismatch((random.below(2) == 0).then(|| whole(op.key(), n, random)))
            }
            _ => Reply::Done,
        }
    }
}

impl CallGenerator<()> for GrowSet {
    fn call(&self, _: (), _: u64, n: u64, context: &HistoryContext, random: &mut Random) -> Op {
        match random.below(2) {
            0 => Op::Members { key: key() },
            _ => Op::Add { key: key(), value: context.value(n, random) },
        }
    }

    fn answers(&self, state: &Self::State, op: &Op) -> Vec<Reply> {
        match op {
            Op::Members { .. } => vec![Reply::Value(Value::List(state.iter().cloned().collect()))],
            _ => vec![Reply::Done],
        }
    }

    fn false_reply(&self, op: &Op, n: u64, random: &mut Random) -> Reply {
        if op.is_read() { Reply::Value(whole(op.key(), n, random)) } else { Reply::Done }
    }
}

impl CallGenerator<()> for Counter {
    fn call(&self, _: (), _: u64, _: u64, context: &HistoryContext, random: &mut Random) -> Op {
        let by = match context.variant {
            0 => 1,
            1 => 2,
            2 => 1 + random.below(3) as i64,
            _ => random.below(5) as i64 - 2,
        };
        match random.below(2) {
            0 => Op::Read { key: key() },
            _ => other("add", Value::Int(by)),
        }
    }

    fn answers(&self, state: &i128, op: &Op) -> Vec<Reply> {
        match op {
            Op::Read { .. } => vec![Reply::Value(Value::Int(*state as i64))],
            _ => vec![Reply::Done],
        }
    }

    fn false_reply(&self, op: &Op, n: u64, random: &mut Random) -> Reply {
        if op.is_read() { Reply::Value(Value::Int(random.below(n + 3) as i64 - 1)) } else { Reply::Done }
    }
}

fn passing(n: u64, context: &HistoryContext, random: &mut Random) -> Op {
    match random.below(2) {
        0 => other("dequeue", Value::Nil),
        _ => other("enqueue", context.value(n, random)),
    }
}

fn taken(op: &Op, values: impl IntoIterator<Item = Value>) -> Vec<Reply> {
    match op.name() {
        "enqueue" => vec![Reply::Done],
        _ => values.into_iter().chain([Value::Nil]).map(Reply::Value).collect(),
    }
}

fn false_take(op: &Op, n: u64, random: &mut Random) -> Reply {
    match (op.name(), random.below(n + 1)) {
        ("enqueue", _) => Reply::Done,
        (_, 0) => Reply::Value(Value::Nil),
        (_, value) => Reply::Value(int(value)),
    }
}

impl CallGenerator<()> for FifoQueue {
    fn call(&self, _: (), _: u64, n: u64, context: &HistoryContext, random: &mut Random) -> Op {
        passing(n, context, random)
    }

    fn answers(&self, state: &Self::State, op: &Op) -> Vec<Reply> {
        taken(op, state.front().cloned())
    }

    fn false_reply(&self, op: &Op, n: u64, random: &mut Random) -> Reply {
        false_take(op, n, random)
    }
}

impl CallGenerator<()> for UnorderedQueue {
    fn call(&self, _: (), _: u64, n: u64, context: &HistoryContext, random: &mut Random) -> Op {
        passing(n, context, random)
    }

    fn answers(&self, state: &Self::State, op: &Op) -> Vec<Reply> {
        taken(op, state.iter().flat_map(Batch::values).cloned())
    }

    fn false_reply(&self, op: &Op, n: u64, random: &mut Random) -> Reply {
        false_take(op, n, random)
    }
}

fn turn(random: &mut Random) -> &'static str {
    ["acquire", "release"][random.below(2) as usize]
}

impl CallGenerator<()> for Mutex {
    fn call(&self, _: (), _: u64, _: u64, _: &HistoryContext, random: &mut Random) -> Op {
        other(turn(random), Value::Nil)
    }

    fn answers(&self, _: &bool, _: &Op) -> Vec<Reply> {
        vec![Reply::Done]
    }

    fn false_reply(&self, _: &Op, _: u64, _: &mut Random) -> Reply {
        Reply::Done
    }
}

/// Mostly the process itself; at times a name that several share.
fn owner_of(process: u64, context: &HistoryContext) -> Value {
    if context.variant == 0 { int(process % 2) } else { int(process) }
}

impl CallGenerator<()> for OwnerMutex {
    fn call(&self, _: (), process: u64, _: u64, context: &HistoryContext, random: &mut Random) -> Op {
        other(turn(random), owner_of(process, context))
    }

    fn answers(&self, _: &Option<Value>, _: &Op) -> Vec<Reply> {
        vec![Reply::Done]
    }

    fn false_reply(&self, _: &Op, _: u64, _: &mut Random) -> Reply {
        Reply::Done
    }
}

impl CallGenerator<()> for FencedLock {
    fn call(&self, _: (), process: u64, _: u64, context: &HistoryContext, random: &mut Random) -> Op {
        other(turn(random), owner_of(process, context))
    }

    fn answers(&self, state: &Self::State, op: &Op) -> Vec<Reply> {
        let last = state.last.unwrap_or(0);
        match op.name() {
            "acquire" => (1..3).map(|more| Reply::Value(Value::Int(last + more))).collect(),
            _ => vec![Reply::Done],
        }
    }

    fn false_reply(&self, op: &Op, n: u64, random: &mut Random) -> Reply {
        match (op.name(), random.below(n + 1)) {
            ("acquire", 0) | ("release", _) => Reply::Done,
            (_, token) => Reply::Value(int(token)),
        }
    }
}

impl MultiRegister {
    fn step_of(context: &HistoryContext, n: u64, random: &mut Random) -> Value {
        let register = int(random.below(1 + context.variant.min(2)));
        let word = |word: &str| Value::Text(word.into());
        let parts = match random.below(8) {
            0..=3 => vec![word("r"), register, Value::Nil],
            4..=6 => vec![word("w"), register, context.value(n, random)],
            _ => vec![word("is"), register, context.value(n, random)],
        };
        Value::List(parts)
    }
}

impl CallGenerator<()> for MultiRegister {
    fn call(&self, _: (), _: u64, n: u64, context: &HistoryContext, random: &mut Random) -> Op {
        let steps = (0..1 + random.below(2)).map(|_| Self::step_of(context, n, random)).collect();
        other("txn", Value::List(steps))
    }

    fn answers(&self, state: &Self::State, op: &Op) -> Vec<Reply> {
        let Op::Other { argument: Value::List(steps), .. } = op else { return Vec::new() };
        let mut state = state.clone();
        let answered = steps.iter().map(|step| {
            let Value::List(parts) = step else { return step.clone() };
            let mut parts = parts.clone();
            match &parts[0] {
                Value::Text(word) if &**word == "r" => {
                    parts[2] = state.get(&parts[1]).cloned().unwrap_or_default();
                }
                Value::Text(word) if &**word == "w" => {
                    state.insert(parts[1].clone(), parts[2].clone());
                }
                _ => {}
            }
            Value::List(parts)
        });
        vec![Reply::Value(Value::List(answered.collect())), Reply::Done]
    }

    fn false_reply(&self, op: &Op, n: u64, random: &mut Random) -> Reply {
        let Op::Other { argument: Value::List(steps), .. } = op else { return Reply::Done };
        let answered = steps.iter().map(|step| {
            let Value::List(parts) = step else { return step.clone() };
            let mut parts = parts.clone();
            if parts[0] == Value::Text("r".into()) && random.below(3) > 0 {
                parts[2] = int(1 + random.below(n));
            }
            Value::List(parts)
        });
        Reply::Value(Value::List(answered.collect()))
    }
}
