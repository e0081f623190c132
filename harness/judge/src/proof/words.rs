//! Calls and their answers as sentences, in English and in Chinese.

use checker::history::{Op, Operation, ProcessId, Reply, Value, visible};
use checker::linearizability::describe;
use checker::verdict::{Summary, seconds};
use rundir::{FOLLOW_UP_PROCESSES_FROM, STEP_PROCESSES_FROM};
use suite::{Language, localized};

use super::ValueCheck;
use super::damaged::DamagedValue;
use super::missed::{KeyKind, MissedUpdate, seen, stored};

const MILLISECOND_NS: u64 = 1_000_000;

/// Some clients have large numbers only to stay clear of the others. These are the first number of each such kind, and its names.
const SPECIAL_CLIENTS: [(u64, &str, &str); 4] = [
    (STEP_PROCESSES_FROM, "scenario client", "场景客户端"),
    (FOLLOW_UP_PROCESSES_FROM, "follow-up client", "跟进客户端"),
    (2_000_000, "test client", "测试客户端"),
    (1_000_000, "last client", "收尾客户端"),
];
/// Of a longer proof, only the last calls are listed.
const CALLS_MAX: usize = 5;

/// The name that the reports of a run use for a process, such as `client 7`.
pub fn client_name(process: ProcessId) -> String {
    client(process, Language::En)
}

fn client(ProcessId(number): ProcessId, language: Language) -> String {
    let special = SPECIAL_CLIENTS.iter().find(|(first, ..)| number >= *first);
    let &(first, en, zh) = special.unwrap_or(&(0, "client", "客户端"));
    let name = localized!(language, zh, en);
    match special {
        None => format!("{name} {number}"),
        Some(_) if number == first => name.to_owned(),
        Some(_) => format!("{name} {}", number - first + 1),
    }
}

/// The node that answered a call.
fn node(call: &Operation<'_>, language: Language) -> String {
    let store = localized!(language, "存储", "the store");
    visible(call.node.unwrap_or(&store)).into_owned()
}

fn answered_at(call: &Operation<'_>) -> String {
    seconds(call.completed.unwrap_or(call.invoked).time)
}

impl MissedUpdate<'_> {
    /// Two sentences, without the last full stop.
    pub(super) fn text(&self, language: Language) -> String {
        let good = sentence(&self.good, language);
        let at = match answered_at(&self.wrong) {
            at if at == answered_at(&self.good) => {
                localized!(language, "不到 1 毫秒后", "Less than 1 ms later")
            }
            at => localized!(language, "{at} 秒时", "At {at} s"),
        };
        let node = node(&self.wrong, language);
        let answer = self.wrong_answer(language);
        let age_ns = self.wrong.invoked.time.saturating_sub(self.good.completed.map_or(0, |end| end.time));
        let age = if age_ns < MILLISECOND_NS {
            "less than 1 ms".to_owned()
        } else {
            format!("{} s", seconds(age_ns))
        };
        let is_final_read = self.check == ValueCheck::LostCommits && self.wrong.op.is_read();
        let opening = if self.check == ValueCheck::LostCommits { "lost write: " } else { "" };
        let to_reader = match self.check {
            ValueCheck::StaleRead => localized!(language, "", " to a read that began {age} after that"),
            ValueCheck::Session => localized!(language, "向同一个客户端", " to the same client"),
            _ if is_final_read => localized!(language, "在最终读取中", " to the final read"),
            _ => String::new(),
        };
        localized!(
            language,
            "{good}。{at}，{node} {to_reader}{answer}",
            "{opening}{good}. {at}, {node} {answer}{to_reader}"
        )
    }

    fn wrong_answer(&self, language: Language) -> String {
        let shown = seen(&self.wrong).unwrap_or(&Value::Nil);
        let key = self.wrong.op.key();
        let (en, zh) = match (self.key, self.wrong.op, self.wrong.reply()) {
            (KeyKind::Growing, ..) => {
                let element = stored(&self.good).unwrap_or(&Value::Nil);
                (format!("returned {key} without {element}"), format!("返回的 {key} 里没有 {element}"))
            }
            (_, Op::Cas { new, .. }, Some(Reply::Done)) => (
                format!("accepted a compare-and-set from the older value {shown} to {new}"),
                format!("接受了从旧值 {shown} 到 {new} 的 CAS"),
            ),
            (_, Op::Cas { .. }, _) => (
                format!("refused a compare-and-set, because it found the older value {shown}"),
                format!("拒绝了一个 CAS，因为它看到的是旧值 {shown}"),
            ),
            (KeyKind::Register(None), ..) => ("returned no value".to_owned(), "返回了空值".to_owned()),
            (KeyKind::Register(Some(_)), ..) => {
                (format!("returned the older value {shown}"), format!("返回了旧值 {shown}"))
            }
        };
        localized!(language, zh, en)
    }

    /// What happened, in a few English words.
    pub(super) fn title(&self) -> String {
        let key = self.wrong.op.key();
        match (self.check, self.key, self.is_acknowledged()) {
            (ValueCheck::LostCommits, _, true) => format!("An acknowledged write to {key} was lost"),
            (ValueCheck::LostCommits, _, false) => format!("A write to {key} was read, and then lost"),
            (_, KeyKind::Register(Some(_)), _) => format!("A client got a stale value of {key}"),
            (.., true) => format!("A client did not see an acknowledged write to {key}"),
            (.., false) => format!("A client did not see a write to {key} that had already been read"),
        }
    }
}

impl DamagedValue<'_> {
    /// Two English sentences, without the last full stop.
    pub(super) fn text(&self) -> String {
        let write = sentence(&self.write, Language::En);
        let node = node(&self.read, Language::En);
        format!("{write}. At {} s, {node} returned it {}", answered_at(&self.read), visible(self.damage))
    }

    /// What happened, in a few English words.
    pub(super) fn title(&self) -> String {
        format!("A client got a damaged value of {}", self.read.op.key())
    }
}

/// The calls of any proof, without the last full stop.
pub(super) fn calls_in_chinese(calls: &[Operation<'_>]) -> String {
    let left_out = calls.len().saturating_sub(CALLS_MAX);
    let sentences: Vec<String> = calls[left_out..].iter().map(|call| sentence(call, Language::Zh)).collect();
    let opening =
        if left_out > 0 { format!("（略去更早的 {left_out} 个调用）") } else { String::new() };
    format!("{opening}{}。正确的存储不会给出这样的结果", sentences.join("；"))
}

/// The calls that prove a lost write, in English and without the last full stop. The last of them is the final `read`.
pub(super) fn calls_of_loss(calls: &[Operation<'_>], read: &Operation<'_>) -> Summary {
    let left_out = calls.len().saturating_sub(CALLS_MAX);
    let sentences = Vec::from_iter(calls[left_out..].iter().map(|call| sentence(call, Language::En)));
    let opening = if left_out > 0 { "after earlier updates, " } else { "" };
    Summary::from(format!("lost write: {opening}{}", sentences.join("; ")))
        .then(format!("That final read lacks an update of {}", read.op.key()))
}

/// Who made a call, and how it ended.
fn sentence(call: &Operation<'_>, language: Language) -> String {
    // The numbers of a scenario's clients stand nowhere in its steps, so they would tell the reader nothing.
    let client = match call.process {
        ProcessId(STEP_PROCESSES_FROM..) => localized!(language, "某客户端", "a client"),
        process => client(process, language),
    };
    let node = node(call, language);
    let at = answered_at(call);
    let (did_en, did_zh) = action(call);
    let (en, zh) = match call.reply() {
        None if call.failed() => (format!("which failed at {at} s"), format!("在 {at} 秒时失败")),
        None => ("with an unknown outcome".to_owned(), "结果未知".to_owned()),
        Some(Reply::Done) => {
            (format!("acknowledged by {node} at {at} s"), format!("{node} 在 {at} 秒时确认"))
        }
        Some(_) => (format!("answered by {node} at {at} s"), format!("{node} 在 {at} 秒时应答")),
    };
    localized!(language, "{client} {did_zh}，{zh}", "{client} {did_en}, {en}")
}

/// What a client did, in English and in Chinese.
fn action(call: &Operation<'_>) -> (String, String) {
    let key = call.op.key();
    match (call.op, call.reply()) {
        (Op::Write { value, .. }, _) => (format!("wrote {value} to {key}"), format!("向 {key} 写入 {value}")),
        (Op::Cas { expected, new, .. }, Some(Reply::Done)) => (
            format!("changed {key} from {expected} to {new}"),
            format!("用 CAS 把 {key} 从 {expected} 改为 {new}"),
        ),
        (Op::Delete { .. }, _) => (format!("deleted {key}"), format!("删除 {key}")),
        (Op::Append { value, .. }, _) => {
            (format!("appended {value} to {key}"), format!("向 {key} 追加 {value}"))
        }
        (Op::Add { value, .. }, _) => (format!("added {value} to {key}"), format!("向 {key} 添加 {value}")),
        (Op::Read { .. }, Some(Reply::Value(value))) if !matches!(value, Value::List(_)) => {
            (format!("read {value} from {key}"), format!("从 {key} 读到 {value}"))
        }
        (op, reply) => {
            let call = describe(op, reply);
            (format!("called `{call}`"), format!("调用 `{call}`"))
        }
    }
}
