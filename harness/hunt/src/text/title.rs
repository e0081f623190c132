//! The title of a finding: one sentence that says what went wrong, and after which faults.
//!
//! Invariant: it says the worst thing that was proven of the run that the finding shows, and names only faults that were shown to be
//! needed.

use checker::history::visible;
use checker::properties::names;
use checker::verdict::LeaseViolation;
use judge::{NODES_STAY_UP, RECOVERS, ReplicaDamage};
use nemesis::traits::{self, FaultClass};
use report::terminal::shorten;
use suite::{Language, localized};

use crate::cause::{FindingCause, NEVER_FORMS, NODE_STAYS_DOWN, Trigger, ValueAnomaly, WRONG_VALUE};
use crate::finding::Finding;

/// The columns for the store's own message.
const QUOTE_COLUMNS: usize = 100;

/// What the violation of a check means. Any other check is called by its name.
const VIOLATIONS: [(&str, &str, &str); 33] = [
    (WRONG_VALUE, "客户端得到了错误的应答", "A client got a wrong answer"),
    (RECOVERS, "集群没有恢复", "The cluster did not recover"),
    (NODE_STAYS_DOWN, "节点没有恢复", "A node did not recover"),
    (NEVER_FORMS, "集群始终没有启动成功", "The cluster never came up"),
    (names::COMMIT_ADVANCES, "节点停止了提交", "A node stopped committing"),
    (
        names::COMMIT_HAS_QUORUM,
        "leader 未获多数派确认就提交了条目",
        "A leader committed an entry without a majority",
    ),
    (names::COMMIT_MONOTONIC, "节点的 commit index 回退", "A node's commit index went back"),
    (
        names::CONFIG_IN_LOG,
        "配置条目已从日志中删除，节点却仍在使用该配置",
        "A node kept a configuration whose entry had left its log",
    ),
    (names::CONVERGES, "副本没有收敛", "The replicas did not converge"),
    (names::DELIVERY, "队列丢失或凭空多出了元素", "A queue lost or invented an element"),
    (
        names::DURABLE_BEFORE_ACK,
        "节点在条目持久化之前就确认了它",
        "A node acknowledged an entry before it was durable",
    ),
    (names::ECHOES, "echo 返回了别的值", "An echo was answered with another value"),
    (
        names::ELECTION_HAS_QUORUM,
        "节点未获多数票就成为 leader",
        "A node became the leader without a majority",
    ),
    (names::ELECTION_SAFETY, "同一任期出现两个 leader", "Two nodes led in the same term"),
    (names::EXACTLY_ONCE, "一次更新生效了两次", "An update took effect twice"),
    (names::ISOLATION, "事务违反了隔离级别", "Transactions broke their isolation level"),
    (
        names::KEEPS_PROMISES,
        "节点忘记了投票或条目，或听从了过期的 leader",
        "A node forgot its vote or its entries, or served an outdated leader",
    ),
    (names::LEADER_APPEND_ONLY, "leader 删除了自己日志中的条目", "A leader removed entries of its own log"),
    (names::LEADER_COMPLETENESS, "新 leader 缺少已提交的条目", "A new leader lacked a committed entry"),
    (names::LEASE_EXPIRY, "租约没有遵守其 TTL", "A lease did not keep to its TTL"),
    (
        names::LEASE_OVERLAP,
        "已有别的 leader，节点却仍凭租约读取",
        "A node read by its lease while another one led",
    ),
    (names::LOG_MATCHING, "两个节点的日志出现分歧", "The logs of two nodes diverged"),
    (names::LOG_ORDER, "日志中的消息丢失、被跳过或乱序", "A log lost, skipped or reordered messages"),
    (names::MUTUAL_EXCLUSION, "锁没有排斥先前的持有者", "A lock did not exclude its earlier holder"),
    (
        names::QUORUM_OVERLAP,
        "相邻两个配置的多数派不相交",
        "Two consecutive configurations had disjoint majorities",
    ),
    (
        names::ROLE_TRANSITIONS,
        "节点的角色变化违反了 Raft 的规则",
        "A node changed its role in a way that Raft forbids",
    ),
    (
        names::STATE_HASH_EQUAL,
        "两个副本在同一 index 处状态不同",
        "Two replicas had different states at the same index",
    ),
    (
        names::STATE_MACHINE_SAFETY,
        "两个节点在同一 index 处应用了不同的条目",
        "Two nodes applied different entries at the same index",
    ),
    (names::TERM_MONOTONIC, "节点的任期回退", "A node's term went back"),
    (names::TOTAL_BALANCE, "转账改变了余额的总和", "Transfers changed the total of the balances"),
    (names::UNIQUE_IDS, "同一个 id 被分配了两次", "The same id was given out twice"),
    (names::VOTE_ONCE, "节点在同一任期投了两次票", "A node voted twice in the same term"),
    (names::WATCH_ORDER, "watch 的事件丢失、重复或乱序", "A watch lost, repeated or reordered events"),
];

impl Finding {
    /// The title in English, as results and kept suites store it.
    pub fn title(&self) -> String {
        self.title_in(Language::En)
    }

    pub fn title_in(&self, language: Language) -> String {
        let check = self.main_check().unwrap_or_default();
        let Some(cause) = &self.cause else { return visible(&self.violation(check, language)).into_owned() };
        let has_crashed = check == NODES_STAY_UP;
        let anomalies = self.members().filter_map(|member| member.cause.as_ref()?.anomaly);
        let after_faults = |zh: &str, en: &str| {
            (localized!(language, zh, en).to_owned(), self.circumstances(cause, language))
        };
        let (what, when) = match (cause.quote(), anomalies.max()) {
            (Some(quote), _) if [judge::LOAD, judge::INVARIANTS].contains(&check) => {
                let what = localized!(language, "应用出错", "The application failed");
                (
                    format!("{what}: {}", shorten(quote, 2 * QUOTE_COLUMNS)),
                    self.circumstances(cause, language),
                )
            }
            (Some(quote), _) => {
                let what = match check {
                    _ if has_crashed => localized!(language, "节点崩溃，消息为", "A node crashed with"),
                    "assertions" => localized!(language, "存储报告了", "The store reported"),
                    _ => localized!(language, "节点的日志中出现", "A node logged"),
                };
                (format!("{what} \"{}\"", shorten(quote, QUOTE_COLUMNS)), self.stall(cause, language))
            }
            (None, _) if has_crashed => {
                after_faults("节点退出，且没有留下消息", "A node exited without a message")
            }
            (None, Some(ValueAnomaly::LostWrite)) if cause.is_loss_only_read => {
                after_faults("被读到过的写入丢失", "A write that had been read was lost")
            }
            (None, Some(ValueAnomaly::LostWrite)) => {
                after_faults("已确认的写入丢失", "An acknowledged write was lost")
            }
            (None, Some(ValueAnomaly::WrongReplica)) => {
                let (zh, en) = replica_damage(cause.damage);
                after_faults(zh, en)
            }
            (None, Some(ValueAnomaly::StaleRead)) => {
                after_faults("读到了旧值", "A read returned a stale value")
            }
            (None, None) if cause.is_distinctive => {
                (self.violation(&cause.symptom, language), self.stall(cause, language))
            }
            (None, None) => (self.violation(&cause.symptom, language), self.circumstances(cause, language)),
        };
        visible(&localized!(language, "{when}{what}", "{what}{when}")).into_owned()
    }

    /// " after a kill". It is empty if the merged findings have nothing of that kind in common.
    fn circumstances(&self, own: &FindingCause, language: Language) -> String {
        // Another run may have needed no fault, but the title is about the one that is shown.
        let without_faults = match own.fault_classes.len() {
            0 => localized!(language, "没有任何故障时，", " without any fault"),
            _ => String::new(),
        };
        let causes = || self.members().filter_map(|member| member.cause.as_ref());
        if causes().any(FindingCause::is_stale_without_faults) {
            return without_faults;
        }
        if causes().any(|cause| !cause.is_distinctive && cause.needs != own.needs) {
            let is_failover = causes().all(|cause| cause.trigger == Some(Trigger::Failover));
            return if is_failover {
                localized!(language, "故障切换后，", " after a failover")
            } else {
                String::new()
            };
        }
        let named = own.needs.iter().filter(|class| own.is_proven(class) && *class != FaultClass::STALL.id);
        let phrases: Vec<String> = named.map(|class| phrase(class, own, language)).collect();
        let stall = self.stall(own, language);
        match phrases.split_last() {
            None if own.needs.is_empty() => without_faults,
            None => stall,
            Some((only, [])) => localized!(language, "{only}后，{stall}", " after {only}{stall}"),
            Some((last, others)) => {
                let others = others.join(&localized!(language, "、", ", "));
                localized!(language, "{others}和{last}后，{stall}", " after {others} and {last}{stall}")
            }
        }
    }

    /// " when a thread stalled in `commit` (kv.c:57)". It is empty unless the violation has never come without stalls.
    fn stall(&self, cause: &FindingCause, language: Language) -> String {
        let line = cause.stalled_line.as_ref().map(|line| format!(" ({line})")).unwrap_or_default();
        let mut merged = self.also.iter().filter_map(|member| member.cause.as_ref());
        if !cause.is_needed(FaultClass::STALL.id) || merged.any(FindingCause::is_seen_without_stalls) {
            return String::new();
        }
        match &cause.stalled_places[..] {
            [place] => localized!(
                language,
                "线程在 `{place}`{line} 处停顿时，",
                " when a thread stalled in `{place}`{line}"
            ),
            [] => localized!(language, "线程停顿时，", " when threads stalled"),
            several => {
                let places = several.join("`, `");
                localized!(language, "线程在 `{places}` 处停顿时，", " when threads stalled in `{places}`")
            }
        }
    }

    fn violation(&self, check: &str, language: Language) -> String {
        let (zh, en) = match self.lease.filter(|_| check == names::LEASE_EXPIRY) {
            Some(LeaseViolation::ExpiredEarly) => ("租约提前过期", "A lease expired too early"),
            Some(LeaseViolation::DidNotExpire) => ("租约始终没有过期", "A lease did not expire"),
            Some(LeaseViolation::CameBack) => ("已过期的租约再次出现", "An expired lease came back"),
            _ => match VIOLATIONS.iter().find(|(name, ..)| *name == check) {
                Some((_, zh, en)) => (*zh, *en),
                None => return localized!(language, "存储违反了 `{check}`", "The store violated `{check}`"),
            },
        };
        localized!(language, zh, en).to_owned()
    }
}

/// In Chinese and in English. Not every finding has a [`ReplicaDamage`]: a wrong list of members has none.
fn replica_damage(damage: Option<ReplicaDamage>) -> (&'static str, &'static str) {
    match damage {
        Some(ReplicaDamage::LostEverywhere) => ("已确认的写入丢失", "An acknowledged write was lost"),
        Some(ReplicaDamage::LeaderLacksWrite) => {
            ("leader 缺少已确认的写入", "A leader lacked an acknowledged write")
        }
        Some(ReplicaDamage::LacksWrite) => ("副本缺少已确认的写入", "A replica lacked an acknowledged write"),
        Some(ReplicaDamage::KeepsDeletedKey) => ("副本仍保留已删除的键", "A replica kept a deleted key"),
        Some(ReplicaDamage::UnwrittenValue) => {
            ("副本中出现了无人写入的值", "A replica had a value that nobody wrote")
        }
        Some(ReplicaDamage::Diverged) => ("副本之间出现分歧", "The replicas diverged"),
        None => ("副本的数据有误", "A replica had wrong data"),
    }
}

fn phrase(class: &str, cause: &FindingCause, language: Language) -> String {
    match traits::class(class) {
        Some(FaultClass::NETWORK) => localized!(language, "网络故障", "a network fault"),
        Some(FaultClass::KILL) if cause.is_after_graceful_stops => {
            localized!(language, "进程被 SIGTERM 停止", "a stop with SIGTERM")
        }
        Some(known) => localized!(language, known.phrase_zh, known.phrase).to_owned(),
        None => format!("`{class}`"),
    }
}
