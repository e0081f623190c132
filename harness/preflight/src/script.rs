//! The calls of a trial, with the answers that they must get.
//!
//! Invariant: an answer is wrong only if no correct store could give it. An earlier state is never wrong at once, because a replica
//! may lag. Keys and values are new in each round.

use std::time::{Duration, Instant};

use checker::history::{Key, Op, Reply, Value};

use super::calls::{Aim, Clients, Fit, Round};
use super::leases;

/// The calls of one workload.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Group {
    Register,
    List,
    Set,
    Counter,
    Queue,
    Log,
    ListTransactions,
    RegisterTransactions,
    Bank,
    Lock,
    Echo,
    Ids,
    Watch,
    Lease,
}

/// Some stores have only one counter.
pub(super) const COUNTER: &str = "try-counter";

fn key(name: &str, round: i64) -> Key {
    Key::new(format!("try-{name}-{round}"))
}

fn number(round: i64, more: i64) -> Value {
    Value::Int(round * 10 + more)
}

fn other(function: &str, key: Key, argument: Value) -> Op {
    Op::Other { key, function: function.into(), argument }
}

/// The elements of a list. As for the checker, a single value is a list of one.
fn items(value: &Value) -> &[Value] {
    match value {
        Value::Nil => &[],
        Value::List(items) => items,
        single => std::slice::from_ref(single),
    }
}

/// Whether an answer contains the value of the first call of a round.
pub(super) fn has_first_value(answer: &Value, round: i64) -> bool {
    match answer {
        Value::List(items) => items.iter().any(|item| has_first_value(item, round)),
        single => *single == number(round, 0),
    }
}

/// The judge of a call that answers a value.
fn value(judge: impl Fn(&Value) -> Fit) -> impl Fn(&Reply) -> Fit {
    move |reply| if let Reply::Value(value) = reply { judge(value) } else { Fit::Wrong }
}

/// The judge of a read of something that has had these states. The last one is the present one.
fn latest(states: &[Value]) -> impl Fn(&Reply) -> Fit {
    value(move |seen| match states.iter().rposition(|state| state == seen) {
        Some(at) if at + 1 == states.len() => Fit::Right,
        Some(_) => Fit::Behind,
        None => Fit::Wrong,
    })
}

/// The fit of a collection that may have `all`, and must have `needed` of them.
fn part_of(seen: &[Value], all: &[Value], needed: usize) -> Fit {
    if !seen.iter().all(|value| all.contains(value)) {
        Fit::Wrong
    } else if all.iter().filter(|value| seen.contains(value)).count() < needed {
        Fit::Behind
    } else {
        Fit::Right
    }
}

impl Group {
    /// The groups of a store that has these functions. `transactions` is the group for `txn`.
    pub(super) fn of(functions: &[&str], transactions: Group) -> Vec<Group> {
        use Group::*;
        let all =
            [Register, List, Set, Counter, Queue, Log, transactions, Bank, Lock, Echo, Ids, Watch, Lease];
        all.into_iter().filter(|group| functions.contains(&group.first(0).name())).collect()
    }

    /// The first call of the group, which every store must acknowledge.
    pub(super) fn first(self, round: i64) -> Op {
        let value = number(round, 0);
        match self {
            Group::Register => Op::Write { key: key("kv", round), value },
            Group::List => Op::Append { key: key("list", round), value },
            Group::Set => Op::Add { key: key("set", round), value },
            Group::Counter => other("increment", Key::new(COUNTER), Value::Int(1)),
            Group::Queue => other("enqueue", key("queue", round), value),
            Group::Log => other("send", key("log", round), value),
            Group::ListTransactions => transaction(round, &[("append", value), ("r", Value::Nil)]),
            Group::RegisterTransactions => transaction(round, &[("w", value), ("r", Value::Nil)]),
            Group::Bank => {
                other("transfer", key("bank", round), Value::List(vec![Value::Int(1), Value::Int(2), value]))
            }
            Group::Lock => other("acquire", key("lock", round), value),
            Group::Watch => other("change", key("watched", round), value),
            Group::Lease => leases::of_round(round).grant(),
            Group::Echo => other("echo", key("echo", round), Value::Text("hello".into())),
            Group::Ids => other("generate", key("ids", round), Value::Nil),
        }
    }

    /// The call whose answer depends on [`Self::first`], which got this `reply`. `None` if the `functions` have no such call.
    pub(super) fn follow_up(self, round: i64, reply: &Reply, functions: &[&str]) -> Option<Op> {
        let key = self.first(round).key().clone();
        let op = match (self, reply) {
            (Group::Register | Group::List | Group::Counter | Group::Lease, _) => Op::Read { key },
            (Group::Set, _) => Op::Members { key },
            (Group::Bank, _) => other("balances", key, Value::Nil),
            (Group::Queue, _) => other("dequeue", key, Value::Nil),
            (Group::Log, _) => other("poll", key, Value::Int(0)),
            (Group::ListTransactions | Group::RegisterTransactions, _) => {
                transaction(round, &[("r", Value::Nil)])
            }
            (Group::Watch, Reply::Value(revision)) => other("watch", key, revision.clone()),
            // Without `release`, nothing has shown that the tokens of this store grow.
            (Group::Lock, _) if functions.contains(&"release") => other("acquire", key, number(round, 1)),
            (Group::Ids, _) => self.first(round),
            (Group::Watch | Group::Lock | Group::Echo, _) => return None,
        };
        functions.contains(&op.name()).then_some(op)
    }

    /// Whether a replica may answer [`Self::follow_up`] from an earlier state.
    pub(super) fn may_lag(self) -> bool {
        !matches!(self, Group::Lock | Group::Ids)
    }

    /// Whether [`Self::first`] leaves data that stays until somebody changes it.
    pub(super) fn lasts(self) -> bool {
        !matches!(self, Group::Lock | Group::Lease | Group::Ids | Group::Echo)
    }

    /// Whether the answer to [`Self::follow_up`] shows the first call of this round.
    pub(super) fn shows_first(self, round: i64, answer: &Value, clients: &Clients) -> bool {
        match self {
            Group::Counter => matches!(answer, Value::Int(sum) if sum >= clients.possible_sums().start()),
            _ => has_first_value(answer, round),
        }
    }

    /// Makes all calls of the group.
    pub(super) async fn play(self, round: &mut Round<'_>) {
        let first = self.first(round.number);
        match self {
            Group::Register => register(round, first).await,
            Group::List => list(round, first).await,
            Group::Set => set(round, first).await,
            Group::Counter => counter(round, first).await,
            Group::Queue => queue(round, first).await,
            Group::Log => log(round, first).await,
            Group::ListTransactions | Group::RegisterTransactions => transactions(round, first, self).await,
            Group::Bank => bank(round, first).await,
            Group::Watch => watch(round, first).await,
            Group::Lease => leases::calls(round).await,
            Group::Lock => lock(round, first).await,
            Group::Echo => {
                let aim = Aim::new("an echo must answer its value", VALUE);
                round.expect(aim, first, latest(&[Value::Text("hello".into())])).await;
            }
            Group::Ids => {
                let id = round.update(first.clone()).await;
                let is_new = |reply: &Reply| if Some(reply) == id.as_ref() { Fit::Wrong } else { Fit::Right };
                round.expect(Aim::new("two ids must differ", VALUE), first, is_new).await;
            }
        }
    }
}

const VALUE: &str = "check that `value:` and `decode:` pick the value out of the answer";
const READ_BACK: &str = "check that the update sends `{value}`, that both calls have `{key}`, and that `value:` and `decode:` \
                         pick the value out of the answer. If the store sends an error with a good status, list it under `failed:`";

async fn register(round: &mut Round<'_>, write: Op) {
    let n = round.number;
    let kv = write.key().clone();
    let read = || Op::Read { key: kv.clone() };
    let cas = |expected, new| Op::Cas { key: kv.clone(), expected: number(n, expected), new: number(n, new) };
    let mut states = vec![Value::Nil, number(n, 0)];
    round.update(write).await;
    round.expect(Aim::new("a read must return what was written", READ_BACK), read(), latest(&states)).await;

    let hint = "name the answer for an absent key under `missing:` of `read`, and check that the request has `{key}`";
    let aim = Aim::new("a read of a key that nobody wrote must find nothing", hint).with_row("missing");
    round.expect_always(aim, Op::Read { key: key("none", n) }, latest(&[Value::Nil])).await;

    if round.can("cas") {
        let hint = "check that `cas` sends `{expected}` and `{new}` in their places, spelt as `write` spells `{value}`, and that \
                    its `mismatch:` does not fit a success";
        let swaps =
            |reply: &Reply| if matches!(reply, Reply::Mismatch(_)) { Fit::Behind } else { Fit::Right };
        round
            .expect(
                Aim::new("a cas must succeed if the key holds the expected value", hint),
                cas(0, 1),
                swaps,
            )
            .await;
        states.push(number(n, 1));

        let hint = "check that `cas` sends `{expected}`, and name the answer for another value under `mismatch:` of `cas`";
        let aim = Aim::new("a cas must mismatch if the key holds another value", hint).with_row("mismatch");
        let mismatches = |reply: &Reply| match reply {
            Reply::Mismatch(found) if found.as_ref().is_none_or(|found| states.contains(found)) => Fit::Right,
            _ => Fit::Wrong,
        };
        round.expect(aim.or_refused(), cas(9, 2), mismatches).await;

        let hint = "check that `cas` sends `{new}`, and that its matchers `ok:` and `mismatch:` match the right answers";
        let aim = Aim::new("a read must return what the last successful cas wrote", hint);
        round.expect(aim, read(), latest(&states)).await;
    }
    if round.can("delete") {
        round.update(Op::Delete { key: kv.clone() }).await;
        states.push(Value::Nil);
        let aim = Aim::new("a read of a deleted key must find nothing", "check the request of `delete`");
        round.expect(aim.with_row("missing"), read(), latest(&states)).await;

        let hint = "name the answer for an absent key under `mismatch:` of `cas` too";
        let aim = Aim::new("a cas must not succeed on a deleted key", hint).or_any_error();
        let mismatches =
            |reply: &Reply| if matches!(reply, Reply::Mismatch(_)) { Fit::Right } else { Fit::Wrong };
        round.expect(aim, cas(9, 3), mismatches).await;
    }
}

async fn list(round: &mut Round<'_>, append: Op) {
    let key = append.key().clone();
    let both = [0, 1].map(|more| number(round.number, more));
    round.update(append).await;
    round.update(Op::Append { key: key.clone(), value: both[1].clone() }).await;
    let in_order = value(|seen| match items(seen) {
        seen if seen == both => Fit::Right,
        seen if both.starts_with(seen) || both.ends_with(seen) => Fit::Behind,
        _ => Fit::Wrong,
    });
    round
        .expect(
            Aim::new("a read must return the list of all that was appended", READ_BACK),
            Op::Read { key },
            in_order,
        )
        .await;
}

async fn set(round: &mut Round<'_>, add: Op) {
    let key = add.key().clone();
    let both = [0, 1].map(|more| number(round.number, more));
    round.update(add).await;
    round.update(Op::Add { key: key.clone(), value: both[1].clone() }).await;
    let aim = Aim::new("`members` must return all that was added, and nothing else", READ_BACK);
    round.expect(aim, Op::Members { key }, value(|seen| part_of(items(seen), &both, 2))).await;
}

/// Fills a set beyond the usual size of a page, as far as the time allows, and reads it back.
pub(super) async fn large_set(round: &mut Round<'_>) {
    const ELEMENTS: i64 = 130;
    const LIMIT: Duration = Duration::from_secs(3);
    let set = key("large-set", round.number);
    let begun = Instant::now();
    let mut added = Vec::new();
    for more in 0..ELEMENTS {
        let value = number(round.number, more);
        if round.update(Op::Add { key: set.clone(), value: value.clone() }).await.is_none() {
            return;
        }
        added.push(value);
        if begun.elapsed() > LIMIT {
            break;
        }
    }
    let hint =
        "if the store answers in pages, describe them with `page:`, and check its pointers `next` and `more`";
    let aim = Aim::new("`members` must return all elements of a large set", hint);
    round
        .expect(aim, Op::Members { key: set }, value(|seen| part_of(items(seen), &added, added.len())))
        .await;
}

async fn counter(round: &mut Round<'_>, increment: Op) {
    round.update(increment).await;
    let sums = round.clients.possible_sums();
    let counts = value(|seen| match seen {
        Value::Int(sum) if sums.contains(sum) => Fit::Right,
        Value::Int(sum) if (0..*sums.start()).contains(sum) => Fit::Behind,
        Value::Nil => Fit::Behind,
        _ => Fit::Wrong,
    });
    let aim = Aim::new("a read must return the sum of all increments", READ_BACK);
    round.expect(aim, Op::Read { key: Key::new(COUNTER) }, counts).await;
}

async fn queue(round: &mut Round<'_>, enqueue: Op) {
    let dequeue = other("dequeue", enqueue.key().clone(), Value::Nil);
    let element = number(round.number, 0);
    round.update(enqueue).await;
    let aim = Aim::new("a dequeue must return what was enqueued", READ_BACK);
    round.expect(aim, dequeue.clone(), latest(&[Value::Nil, element.clone()])).await;
    let hint =
        "check that `dequeue` removes the element, and name the answer of an empty queue under `missing:`";
    let aim = Aim::new("a dequeue of an empty queue must find nothing", hint).with_row("missing");
    // A queue may deliver an element twice, but not for ever.
    round.expect(aim, dequeue, latest(&[element, Value::Nil])).await;
}

async fn log(round: &mut Round<'_>, send: Op) {
    let n = round.number;
    let key = send.key().clone();
    let offset =
        |reply: Option<Reply>| if let Some(Reply::Value(offset)) = reply { offset } else { Value::Int(0) };
    let first = offset(round.update(send).await);
    let aim = Aim::new("two messages must get two offsets", VALUE);
    let differs = value(|offset| if *offset == first { Fit::Wrong } else { Fit::Right });
    let second = offset(round.expect(aim, other("send", key.clone(), number(n, 1)), differs).await);
    let mut sent = [Value::List(vec![first, number(n, 0)]), Value::List(vec![second, number(n, 1)])];
    sent.sort();

    let hint = "check that `send` answers the offset under which `poll` returns the message, and that `poll` begins at `{offset}`";
    let poll = |from: &Value| other("poll", key.clone(), from.clone());
    let aim = Aim::new("a poll must return messages with the offsets that `send` answered", hint);
    round.expect(aim, poll(&Value::Int(0)), value(|seen| part_of(items(seen), &sent, 1))).await;
    let hint = "check that `poll` sends `{offset}`. If the store answers whole batches, drop the earlier messages in a client \
                program, or give your suites `log-order: { start: may-be-early }`";
    let aim = Aim::new("a poll must begin at its offset", hint);
    round.expect(aim, poll(&items(&sent[1])[0]), value(|seen| part_of(items(seen), &sent[1..], 1))).await;

    let name = Value::Text(key.0.clone());
    let at = Value::List(vec![Value::List(vec![name.clone(), items(&sent[0])[0].clone()])]);
    round.update(other("poll-keys", key.clone(), at.clone())).await;
    round.update(other("commit-offsets", key.clone(), at)).await;
    round.update(other("list-offsets", key, Value::List(vec![name]))).await;
}

async fn watch(round: &mut Round<'_>, change: Op) {
    let key = change.key().clone();
    let value_of_change = number(round.number, 0);
    let Some(Reply::Value(first)) = round.update(change).await else { return };
    let mut events = vec![Value::List(vec![first.clone(), value_of_change])];
    let erased = round.update(other("erase", key.clone(), Value::Nil)).await;
    if let Some(Reply::Value(revision @ Value::Int(_))) = &erased {
        events.push(Value::List(vec![revision.clone(), Value::Nil]));
    }
    // An erase without an answer may have made an event too.
    let known = if erased.is_some() { usize::MAX } else { 1 };
    let fits = value(|seen| part_of(&items(seen)[..items(seen).len().min(known)], &events, events.len()));
    let hint = "check that `change` and `erase` answer the revision of their event, and `events`, `revision` and `value` of `watch`";
    round
        .expect(
            Aim::new("a watch must return the events from its revision on", hint),
            other("watch", key, first),
            fits,
        )
        .await;
}

fn transaction(round: i64, steps: &[(&str, Value)]) -> Op {
    let step = |(function, value): &(&str, Value)| {
        Value::List(vec![Value::Text((*function).into()), Value::Int(round), value.clone()])
    };
    other("txn", key("group", round), Value::List(steps.iter().map(step).collect()))
}

/// What the last step of a transaction has read.
fn last_read(steps: &Value) -> &Value {
    items(steps).last().and_then(|step| items(step).get(2)).unwrap_or(&Value::Nil)
}

/// Whether this answer to the first transaction of a round has read the write of that transaction.
pub(super) fn sees_own_write(group: Group, round: i64, reply: &Reply) -> bool {
    let wanted =
        if group == Group::ListTransactions { Value::List(vec![number(round, 0)]) } else { number(round, 0) };
    matches!(reply, Reply::Value(steps) if *last_read(steps) == wanted)
}

async fn transactions(round: &mut Round<'_>, first: Op, group: Group) {
    const HINT: &str = "check that `txn` carries out its steps in order, commits them, and answers them with the values read";
    let n = round.number;
    let own = |reply: &Reply| if sees_own_write(group, n, reply) { Fit::Right } else { Fit::Wrong };
    round.expect(Aim::new("a transaction must read its own write", HINT), first, own).await;
    let written = value(|steps| part_of(items(last_read(steps)), &[number(n, 0)], 1));
    let aim = Aim::new("a transaction must read what an earlier one wrote", HINT);
    round.expect(aim, transaction(n, &[("r", Value::Nil)]), written).await;
}

async fn bank(round: &mut Round<'_>, transfer: Op) {
    let read = other("balances", transfer.key().clone(), Value::Nil);
    let amount = round.number * 10;
    round.update(transfer).await;
    let both = [(1, -amount), (2, amount)]
        .map(|(account, balance)| Value::List(vec![Value::Int(account), Value::Int(balance)]));
    let is_moved = value(|seen| {
        // A store may also list the accounts that no transfer has touched.
        let touched = Vec::from_iter(
            items(seen).iter().filter(|pair| items(pair).last() != Some(&Value::Int(0))).cloned(),
        );
        part_of(&touched, &both, 2)
    });
    let hint = "check that `transfer` takes `{amount}` from `{from}` and gives it to `{to}`, and that accounts begin at 0";
    round.expect(Aim::new("`balances` must show both sides of a transfer", hint), read, is_moved).await;
}

/// A lock may expire at any time, so nothing is said about a second holder.
async fn lock(round: &mut Round<'_>, acquire: Op) {
    let n = round.number;
    let lock = acquire.key().clone();
    let Some(Reply::Value(token)) = round.update(acquire).await else { return };
    let write = Value::List(vec![Value::Text(lock.0.clone()), token.clone(), Value::Int(1)]);
    round.update(other("fenced-write", key("fenced", n), write)).await;
    if round.update(other("release", lock.clone(), number(n, 0))).await.is_none() {
        return;
    }
    let hint =
        "make `acquire` answer a number that grows with each holder, and check that `release` frees the lock";
    let grows = value(|next| if *next > token { Fit::Right } else { Fit::Wrong });
    let aim = Aim::new("a lock that was released must be acquired with a higher token", hint);
    round.expect(aim, other("acquire", lock, number(n, 1)), grows).await;
}
