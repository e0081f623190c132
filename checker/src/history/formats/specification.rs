//! The models by name, and the functions that each knows.
//!
//! Invariant: a history and a specification that do not fit are an error that names both, never a verdict. Where functions
//! alone do not determine the model, the weakest one that they allow is taken, which accuses nobody falsely, and the output
//! says which stricter ones there are.

use std::fmt;

use super::{Function, NilReads, Recorded};
use super::{jepsen, maps, settle, shapes, usual};
use crate::history::{Key, Op, Operation, Outcome, Reply, Value};

/// The model of each key. The models themselves are in [`crate::model`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Specification {
    /// Read and write.
    Register,
    /// Read, write and compare-and-swap.
    CasRegister,
    /// A key-value store: get, put, compare-and-swap, delete, append.
    Kv,
    /// Registers that are read and written together.
    MultiRegister,
    /// A list: append, and read the whole list.
    Append,
    /// A grow-only set: add, and read the whole set.
    Set,
    /// A counter: add an integer, and read the sum.
    Counter,
    /// Enqueue, and dequeue the oldest element.
    FifoQueue,
    /// Enqueue, and dequeue any element.
    UnorderedQueue,
    /// A mutex: acquire and release, by whomever.
    Mutex,
    /// A mutex that only its holder releases.
    OwnerMutex,
    /// A mutex with an owner that also answers larger and larger tokens.
    FencedLock,
}

/// A function that the specification does not know, or a value that it makes no sense of.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("this history has :{} at line {}, and {against}", function.name, function.line)]
pub struct UnknownFunction {
    pub function: Function,
    /// The model or function that `function` conflicts with, and advice.
    pub against: String,
}

impl Specification {
    /// All specifications, in the order in which they are tried: narrower before wider, weaker before
    /// stricter.
    pub const ALL: [Specification; 12] = [
        Specification::Register,
        Specification::CasRegister,
        Specification::Mutex,
        Specification::OwnerMutex,
        Specification::FencedLock,
        Specification::Set,
        Specification::Counter,
        Specification::Append,
        Specification::UnorderedQueue,
        Specification::FifoQueue,
        Specification::Kv,
        Specification::MultiRegister,
    ];

    /// The name on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Specification::Register => "register",
            Specification::CasRegister => "cas-register",
            Specification::Kv => "kv",
            Specification::MultiRegister => "multi-register",
            Specification::Append => "append",
            Specification::Set => "set",
            Specification::Counter => "counter",
            Specification::FifoQueue => "fifo-queue",
            Specification::UnorderedQueue => "unordered-queue",
            Specification::Mutex => "mutex",
            Specification::OwnerMutex => "owner-mutex",
            Specification::FencedLock => "fenced-lock",
        }
    }

    /// The operations of the model, in a few words.
    pub fn about(self) -> &'static str {
        match self {
            Specification::Register => "Read and write",
            Specification::CasRegister => "Read, write and compare-and-swap",
            Specification::Kv => "Get, put, compare-and-swap, delete, append",
            Specification::MultiRegister => "Several registers that are read and written together",
            Specification::Append => "A list: append, and read the whole list",
            Specification::Set => "A grow-only set: add, and read the whole set",
            Specification::Counter => "Add an integer, and read the sum",
            Specification::FifoQueue => "Enqueue, and dequeue the oldest element",
            Specification::UnorderedQueue => "Enqueue, and dequeue any element",
            Specification::Mutex => "Acquire, and release by any client",
            Specification::OwnerMutex => "Acquire, and release by the holder",
            Specification::FencedLock => "Acquire with growing tokens, and release by the holder",
        }
    }

    /// The functions that the model knows.
    pub fn functions(self) -> &'static [&'static str] {
        match self {
            Specification::Register => &["read", "get", "write", "put"],
            Specification::CasRegister => &["read", "get", "write", "put", "cas"],
            Specification::Kv => &["read", "get", "write", "put", "cas", "delete", "append"],
            Specification::MultiRegister => &["txn", "read", "get", "write", "put", "cas"],
            Specification::Append => &["read", "get", "append"],
            Specification::Set => &["read", "get", "members", "add"],
            Specification::Counter => {
                &["read", "get", "add", "inc", "increment", "incr", "dec", "decrement", "decr"]
            }
            Specification::FifoQueue | Specification::UnorderedQueue => &["enqueue", "dequeue", "drain"],
            Specification::Mutex | Specification::OwnerMutex | Specification::FencedLock => {
                &["acquire", "release", "lock", "unlock"]
            }
        }
    }

    fn knows(self, functions: &[Function]) -> bool {
        functions.iter().all(|function| self.knows_one(function))
    }

    fn knows_one(self, function: &Function) -> bool {
        let name = function.name.as_str();
        self.functions().contains(&usual::name(name).unwrap_or(name))
    }

    /// Fails with the first of `functions` that the model does not know.
    pub fn fits(self, functions: &[Function]) -> Result<(), UnknownFunction> {
        let unknown = functions.iter().find(|function| !self.knows_one(function));
        let Some(function) = unknown else { return Ok(()) };
        let against = format!("the model is {self}{}", advice(functions));
        Err(UnknownFunction { function: function.clone(), against })
    }

    /// The narrowest specification that knows all functions of the history. If there are several, the weakest
    /// that fits the values is chosen.
    pub fn detect(recorded: &Recorded) -> Result<Specification, UnknownFunction> {
        let functions = &recorded.functions;
        let found = match Self::ALL.into_iter().find(|spec| spec.knows(functions)) {
            Some(Specification::Set) if adds_up(recorded) => Ok(Specification::Counter),
            Some(Specification::Register | Specification::CasRegister) if has_steps(recorded) => {
                Ok(Specification::MultiRegister)
            }
            Some(found @ (Specification::Register | Specification::CasRegister)) => {
                maps::specification(recorded, found)
            }
            Some(found) => Ok(found),
            None => Err(Self::first_unknown(functions)),
        }?;
        shapes::check(found, recorded).map_err(|unmodelled| located(unmodelled, functions))?;
        Ok(found)
    }

    /// Why no model knows these functions.
    fn first_unknown(functions: &[Function]) -> UnknownFunction {
        // Of the functions before it one exists that no model knows together with it.
        let known = |upto: usize| Self::ALL.iter().any(|spec| spec.knows(&functions[..upto]));
        let upto = (1..functions.len()).find(|&upto| !known(upto)).unwrap_or(functions.len());
        let before: Vec<String> = functions[..upto - 1]
            .iter()
            .map(|function| format!(":{} (line {})", function.name, function.line))
            .collect();
        let against = match before.is_empty() {
            true => "no model knows it".to_owned(),
            false => format!("no model knows it together with {}", before.join(", ")),
        };
        UnknownFunction { function: functions[upto - 1].clone(), against }
    }

    /// Whether the answer of an operation could have contradicted others. A history without such an answer shows nothing.
    pub fn observes(operation: &Operation<'_>) -> bool {
        let reply = match operation.outcome {
            Some(Outcome::Ok(reply)) => reply,
            // It found nil, and could have found anything else.
            Some(Outcome::Failed(why) | Outcome::Unknown(why)) if why == jepsen::SAYS_NOTHING => return true,
            // It was refused for no other reason than its comparison, and could have been carried out.
            Some(Outcome::Failed(why)) => return why.is_empty() && matches!(operation.op, Op::Cas { .. }),
            Some(Outcome::Unknown(_)) | None => return false,
        };
        match (operation.op, reply) {
            (Op::Read { .. } | Op::Members { .. } | Op::Cas { .. }, _) => true,
            (Op::Write { .. } | Op::Append { .. } | Op::Add { .. } | Op::Delete { .. }, _) => false,
            (Op::Other { function, argument, .. }, reply) => match &**function {
                "enqueue" | "add" => false,
                // It read something, or compared something that it then replaced.
                "txn" => {
                    settle::compares(argument)
                        || matches!(reply, Reply::Value(returned) if settle::reads(returned))
                }
                _ => true,
            },
        }
    }

    /// A hint for a user who did not name the model: the stricter ones that this history could be judged by.
    pub fn stricter(self) -> Option<&'static str> {
        match self {
            Specification::Mutex => Some(
                "judged as a mutex that anybody may release; --model owner-mutex or fenced-lock ask for more",
            ),
            Specification::UnorderedQueue => {
                Some("judged as a queue without an order; --model fifo-queue asks for more")
            }
            _ => None,
        }
    }

    /// Whether the values of keys are lists here.
    pub(super) fn holds_lists(self, functions: &[Function]) -> bool {
        match self {
            Specification::Append => true,
            Specification::Kv => {
                functions.iter().any(|function| function.name.eq_ignore_ascii_case("append"))
            }
            _ => false,
        }
    }

    /// Spells a history in the words that the specification is decided in: a `read` of a set is one of its members, an
    /// empty list is what an absent one reads as, `inc` is an add of 1, the process that acquires is the owner.
    pub fn settle(self, recorded: &mut Recorded, nil_reads: NilReads) -> Result<(), UnknownFunction> {
        settle::settle(self, recorded, nil_reads)
            .map_err(|unmodelled| located(unmodelled, &recorded.functions))
    }

    /// Whether the model is a set, a queue or a lock, whose keys normally start empty or free.
    pub fn starts_empty(self) -> bool {
        use Specification as S;
        !matches!(self, S::Register | S::CasRegister | S::Kv | S::MultiRegister | S::Append | S::Counter)
    }

    /// The value that every key holds before the history, as asked for. Or why it cannot hold that.
    pub fn initial(self, value: Value, functions: &[Function]) -> Result<Value, String> {
        let refuse = |what: &str| Err(format!("{value} is no initial value of {self}: {what}"));
        match (self, &value) {
            (_, Value::Nil) => Ok(value),
            (Specification::Set, _) => refuse("a set starts empty"),
            (Specification::Mutex, locked) if settle::word(locked) == Some("locked") => Ok(value),
            (Specification::Mutex, _) => refuse("a mutex starts as nil or as locked"),
            (Specification::OwnerMutex | Specification::FencedLock, _) => refuse("the lock starts free"),
            (Specification::FifoQueue | Specification::UnorderedQueue, _) => refuse("a queue starts empty"),
            (Specification::Counter, Value::Int(_)) => Ok(value),
            (Specification::Counter, _) => refuse("a counter starts as an integer"),
            (Specification::MultiRegister, _) if settle::entries(&value).is_some() => Ok(value),
            (Specification::MultiRegister, _) => refuse("it is a map of registers, such as {x 0, y 0}"),
            (_, Value::List(items)) if self.holds_lists(functions) && items.is_empty() => Ok(Value::Nil),
            (_, Value::List(_)) => Ok(value),
            _ if self.holds_lists(functions) => refuse("its keys hold lists, such as [1 2]"),
            _ => Ok(value),
        }
    }

    /// The operation that brings a key from what it is at first to this initial value.
    pub fn before(self, key: &Key, initial: &Value) -> Op {
        let key = key.clone();
        match self {
            Specification::Mutex => Op::Other { key, function: "acquire".into(), argument: Value::Nil },
            Specification::Counter => settle::adding(key, if let Value::Int(by) = initial { *by } else { 0 }),
            Specification::MultiRegister => {
                settle::writing(key, settle::entries(initial).unwrap_or_default())
            }
            _ => Op::Write { key, value: initial.clone() },
        }
    }
}

/// Adds the place at which the function was first called.
fn located(unmodelled: settle::Unmodelled, functions: &[Function]) -> UnknownFunction {
    let first = functions.iter().find(|function| function.name == unmodelled.function);
    let function = first.cloned().unwrap_or(Function { name: unmodelled.function, line: 1, column: 1 });
    UnknownFunction { function, against: unmodelled.why }
}

/// The models that know all of these functions.
fn advice(functions: &[Function]) -> String {
    let mut names: Vec<&str> = Specification::ALL
        .into_iter()
        .filter(|spec| spec.knows(functions))
        .map(Specification::name)
        .collect();
    if functions.iter().any(|function| function.name == "txn") {
        names.insert(0, "list-append");
    }
    match names.split_last() {
        None => String::new(),
        Some((last, [])) => format!("; try --model {last}"),
        Some((last, others)) => format!("; try --model {} or {last}", others.join(", ")),
    }
}

/// Whether the reads see numbers, as those of a counter do, and not collections.
fn adds_up(recorded: &Recorded) -> bool {
    let saw = |outcome| matches!(outcome, Some(&Outcome::Ok(Reply::Value(Value::Int(_)))));
    // The answer to an addition may repeat the number that was added.
    let adds = |op: &Op| matches!(op, Op::Other { function, .. } if usual::name(function) == Some("add"));
    recorded.recording.operations().any(|operation| saw(operation.outcome) && !adds(operation.op))
}

/// Whether the first thing that is written or read is a list of steps `[w x 1]`.
fn has_steps(recorded: &Recorded) -> bool {
    let mut first: Option<(usize, &Value)> = None;
    for operation in recorded.recording.operations() {
        // They stand in the order of their calls: nothing that follows was written or read earlier.
        if first.is_some_and(|(index, _)| index < operation.invoked.index) {
            break;
        }
        let returned = match (operation.op, operation.completed, operation.outcome) {
            (Op::Write { value, .. }, ..) => Some((operation.invoked.index, value)),
            (_, Some(end), Some(Outcome::Ok(Reply::Value(value @ Value::List(_))))) => {
                Some((end.index, value))
            }
            _ => None,
        };
        first = first.into_iter().chain(returned).min_by_key(|(index, _)| *index);
    }
    first.is_some_and(|(_, value)| settle::are_steps(value))
}

impl fmt::Display for Specification {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
