//! The Chinese for the composed phrases in the results of older hunts, which stored them only in English.
//!
//! Invariant: only the wording depends on this. A phrase that fits no pattern stays as it is.

/// Stands for a name or a number, which is copied. Both languages have their placeholders in the same order.
const PLACEHOLDER: &str = "{}";

/// The first entry that matches counts.
const PATTERNS: &[(&str, &str)] = &[
    ("stalls of threads in `{}`", "线程在 `{}` 处停顿"),
    ("a failed {}", "{} 失败"),
    ("a slow {}", "{} 变慢"),
    ("{} nodes", "{} 个节点"),
    ("add --{}", "请加上 --{}"),
    (
        "`{}` is an interpreter or a script, so the functions of the store are not in it",
        "`{}` 是解释器或脚本，其中没有存储自己的函数",
    ),
    (
        "disk faults need access to /dev/fuse: Permission denied (os error 13); to fix it: {}",
        "磁盘故障需要 /dev/fuse 的访问权限；解决办法：{}",
    ),
    ("disk faults need access to /dev/fuse: {}", "磁盘故障需要访问 /dev/fuse：{}"),
    (
        "The store file promises only `{}`, so linearizability was not checked",
        "存储文件只承诺 `{}`，所以没有检查线性一致性",
    ),
    ("the runs of {} at 1x: {}", "以 1x 重跑 {}：{}"),
    ("the failure rate of {}: {}", "测量 {} 的失败率：{}"),
    ("the retest of {}: {}", "重测 {}：{}"),
    ("the recovery of an episode: {}", "等待某一轮的集群恢复：{}"),
    (
        "--for was too short to measure the failover time of the store, so the hunt assumed {}",
        "--for 太短，来不及测量存储的故障切换时间，所以按 {} 计",
    ),
];

/// The circumstances of a fault, the outermost first. The first placeholder is the rest of the phrase.
const CIRCUMSTANCES: &[(&str, &str)] = &[
    ("{} in an earlier episode", "{}，发生在此前的轮次中"),
    ("{} (one of {} injections)", "{}（{} 次注入之一）"),
    ("{}, in the first start", "{}，在首次启动时"),
    ("{}, during a recovery", "{}，在恢复过程中"),
    ("{} before `{}`", "{}，在 `{}` 之前"),
    ("{} after `{}`", "{}，在 `{}` 之后"),
    ("{} at `{}`", "{}，在 `{}` 处"),
    ("{} on all nodes at once", "{}，同时发生在所有节点上"),
    ("{} on {} nodes at once", "{}，同时发生在 {} 个节点上"),
];

/// `None` if the phrase fits no pattern.
pub fn in_chinese(phrase: &str) -> Option<String> {
    PATTERNS.iter().find_map(|(en, zh)| {
        let values = values_in(phrase, en)?;
        // Any sentence might end with "nodes", so only a number fills a placeholder at the beginning.
        (!en.starts_with(PLACEHOLDER) || values[0].parse::<u64>().is_ok()).then(|| filled(zh, &values))
    })
}

/// The faults of one class, such as "a kill on all nodes at once, and a stop with SIGTERM". `name` translates a fault without its
/// circumstances.
pub fn faults_in_chinese(phrase: &str, name: &dyn Fn(&str) -> String) -> String {
    Vec::from_iter(phrase.split(", and ").map(|fault| fault_in_chinese(fault, CIRCUMSTANCES, name)))
        .join("，以及")
}

fn fault_in_chinese(phrase: &str, circumstances: &[(&str, &str)], name: &dyn Fn(&str) -> String) -> String {
    let Some(((en, zh), inner)) = circumstances.split_first() else { return name(phrase) };
    let Some(mut values) = values_in(phrase, en) else { return fault_in_chinese(phrase, inner, name) };
    let fault = fault_in_chinese(values[0], inner, name);
    values[0] = &fault;
    filled(zh, &values)
}

/// What a phrase has in place of each placeholder. `None` if it does not fit the pattern.
fn values_in<'p>(phrase: &'p str, pattern: &str) -> Option<Vec<&'p str>> {
    let mut literals = Vec::from_iter(pattern.split(PLACEHOLDER)).into_iter();
    let rest = phrase.strip_prefix(literals.next()?)?;
    let Some(ending) = literals.next_back() else { return rest.is_empty().then(Vec::new) };
    let mut rest = rest.strip_suffix(ending)?;
    let mut values = Vec::new();
    for literal in literals {
        let (value, after) = rest.split_once(literal)?;
        values.push(value);
        rest = after;
    }
    values.push(rest);
    Some(values)
}

fn filled(pattern: &str, values: &[&str]) -> String {
    let values = values.iter().copied().chain([""]);
    pattern.split(PLACEHOLDER).zip(values).flat_map(|(literal, value)| [literal, value]).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_copied_and_unknown_phrases_are_not_translated() {
        assert_eq!(in_chinese("5 nodes").unwrap(), "5 个节点");
        assert_eq!(in_chinese("stalls of threads in `a kill`").unwrap(), "线程在 `a kill` 处停顿");
        assert_eq!(in_chinese("it needs two more nodes"), None);
    }

    #[test]
    fn a_fault_keeps_all_its_circumstances() {
        let phrase = "a stop, and a kill on 2 nodes at once before `write log`, in the first start (one of 3 injections)";
        assert_eq!(
            faults_in_chinese(phrase, &str::to_uppercase),
            "A STOP，以及A KILL，同时发生在 2 个节点上，在 `write log` 之前，在首次启动时（3 次注入之一）"
        );
    }
}
