//! An answer in whole sentences, in English or Chinese.
//!
//! Invariant: a number that the run cannot tell is said to be unknown, and never shown as zero. A proof that does not consist
//! of calls is in English only.

use report::terminal::shorten;
use suite::scenario::WorstCase;
use suite::{Language, clause, localized};

use crate::NS_PER_MS;
use crate::answer::{
    Answer, AnswerVerdict, Data, FailingWrites, Messages, NodeReport, NodeReturn, Numbers, Outage, Restart,
    Service, Stall, Violation,
};
pub(crate) use crate::brief::duration;
use crate::brief::{OUTAGE_MS_MIN, Tally, latency, rate};
use crate::calibration::{Calibration, Failover};
use judge::Recovery;

/// The most columns of a node's message. The page has all of it.
const MESSAGE_COLUMNS_MAX: usize = 240;

impl Answer {
    /// The lines below the verdict, each with one or two sentences.
    pub fn sentences(&self, language: Language) -> Vec<String> {
        let mut lines = Vec::from_iter(self.comparison(language));
        lines.extend(self.not_tested.iter().map(|reason| reason.sentence(language)));
        lines.extend(self.isolation.iter().map(|report| report.sentence(language)));
        let has_fault = self.isolation.is_none() || !self.fault_evidence.is_empty();
        if self.verdict == AnswerVerdict::NotTested {
            lines.extend(self.numbers.iter().map(|numbers| losses(numbers, language)));
        } else if let Some(numbers) = self
            .numbers
            .as_ref()
            .filter(|_| has_fault || self.verdict.severity() > AnswerVerdict::UnsafeWithoutFault.severity())
        {
            let service = self.known_service(numbers);
            // The proof of a lost commit has the number of all lost updates.
            let may_show_loss =
                numbers.lost_writes.map_or(self.verdict == AnswerVerdict::Unsafe, |lost| lost > 0);
            if self.isolation.is_none() || !may_show_loss {
                lines.push(join([losses(numbers, language), staleness(numbers, language)], language));
            }
            lines.push(self.frequencies(language));
            lines.push(join([availability(&service, language), failures(numbers, language)], language));
            lines.extend(partial_outages(numbers, language));
            lines.push(slowdown(&service, language));
            if matches!(self.verdict, AnswerVerdict::Stalls | AnswerVerdict::Unsafe)
                && numbers.recovery != Some(Recovery::ClusterStaysDown)
            {
                lines.extend(self.stall.map(|kind| stall(kind, &service, language)));
            }
            lines.push(join([leadership(numbers, language), recovery(numbers, language)], language));
            lines.extend(numbers.slow_nodes.iter().map(|node| slow_return(node, language)));
            lines.extend(numbers.troubled_nodes.iter().map(|node| trouble(node, numbers, language)));
        }
        lines.extend(self.notes.iter().map(|note| with_full_stop(note.text(language), language)));
        let (with_fault, without_fault) = if has_fault {
            (self.violations.first(), self.without_fault.first())
        } else {
            (self.without_fault.first(), None)
        };
        if let Some(violation) = with_fault {
            let check = &violation.check;
            let proof = violation.proof_in(language);
            lines.push(localized!(language, "证据（{check}）：{proof}。", "Proof ({check}): {proof}."));
        }
        if let Some(violation) = without_fault {
            let check = &violation.check;
            lines.push(localized!(
                language,
                "该存储没有故障时也违反 `{check}`，这一点不归咎于这个故障。",
                "The store violates `{check}` even without a fault, so that much is not due to this one."
            ));
        }
        if !self.fault_evidence.is_empty() {
            let faults = self.fault_evidence.iter().map(|line| shorten(&clause(line), MESSAGE_COLUMNS_MAX));
            let faults = faults.collect::<Vec<_>>().join("; ");
            lines.push(localized!(language, "已注入：{faults}。", "Injected: {faults}."));
        }
        lines.retain(|line| !line.is_empty());
        lines
    }

    /// The results of the ordinary case and of the worst case, each with its condition.
    fn comparison(&self, language: Language) -> Option<String> {
        let WorstCase { with, without } = self.worst_case.as_ref()?;
        let (with, without) = (with.text(language), without.text(language));
        let [ordinary, worst] = self.cases()?.map(|run| self.result_of(run, language));
        Some(localized!(
            language,
            "这个故障在两种条件下做了测试。{without}：{ordinary}；{with}：{worst}。",
            "The result of this fault is \"{ordinary}\" {without}, and \"{worst}\" {with}."
        ))
    }

    /// How often the row came out as it did, and how often it stalled.
    fn frequencies(&self, language: Language) -> String {
        let Some(Tally { runs, alike, stalled, longest_stall_ms }) = self.tally() else {
            return String::new();
        };
        let verdict = self.verdict.word(language);
        // A run may show the same harm without the fault being to blame. `alike` then counts too few runs with that harm.
        let counts_harm = self.runs.iter().all(|run| run.data != self.data || run.verdict == self.verdict);
        let result = match (self.verdict, self.data.filter(|_| counts_harm)) {
            (AnswerVerdict::Unsafe, Some(Data::Lost)) => {
                localized!(
                    language,
                    "{runs} 次运行中有 {alike} 次丢失了写入。",
                    "Writes were lost in {alike} of {runs} runs."
                )
            }
            (AnswerVerdict::Unsafe, Some(Data::Stale)) => {
                localized!(
                    language,
                    "{runs} 次运行中有 {alike} 次读到旧值。",
                    "Reads were stale in {alike} of {runs} runs."
                )
            }
            _ => localized!(
                language,
                "{runs} 次运行中有 {alike} 次的结论是“{verdict}”。",
                "The verdict was \"{verdict}\" in {alike} of {runs} runs."
            ),
        };
        if stalled == 0 {
            return result;
        }
        let time = duration(longest_stall_ms, language);
        let stall = localized!(
            language,
            "有 {stalled} 次停滞，最长 {time}。",
            "The store stalled in {stalled}, for up to {time}."
        );
        join([result, stall], language)
    }
}

impl Violation {
    fn proof_in(&self, language: Language) -> String {
        clause(localized!(language, self.proof_zh.as_ref().unwrap_or(&self.proof), &self.proof))
    }
}

impl Calibration {
    /// The store, its failover time, and what it does without a fault.
    pub fn sentences(&self, language: Language) -> Vec<String> {
        let failover = match self.failover {
            Failover::Measured { ns } => {
                let time = duration(ns / NS_PER_MS, language);
                localized!(language, "实测故障切换时间为 {time}。", "The measured failover time is {time}.")
            }
            Failover::Stated { ns } => {
                let time = duration(ns / NS_PER_MS, language);
                localized!(
                    language,
                    "存储文件给出的故障切换时间为 {time}。",
                    "The stated failover time is {time}."
                )
            }
            Failover::NoSuccessor => localized!(
                language,
                "leader 被隔离或暂停期间没有节点接替。如果只是比较慢，请在存储文件中写明 `failover`。",
                "No node took over while the leader was cut off or paused. If the store is only slow, state `failover` in its file."
            ),
            Failover::NotMeasurable => String::new(),
        };
        let mut lines = vec![failover];
        if let Some(violation) = self.control.violations.first() {
            let check = &violation.check;
            let proof = violation.proof_in(language);
            lines.push(localized!(
                language,
                "没有任何故障时，该存储就违反了 `{check}`：{proof}。",
                "Without any fault, the store already violates `{check}`: {proof}."
            ));
        } else if self.control.loses_writes {
            lines.push(localized!(
                language,
                "没有任何故障时，该存储就会丢失已确认的写入，`converges` 允许这种结果。",
                "Without any fault, the store already loses acknowledged writes, which `converges` allows."
            ));
        }
        for node in &self.control.troubled_nodes {
            let trouble = trouble(node, &Numbers::default(), language);
            lines.push(localized!(language, "没有任何故障时：{trouble}", "Without any fault: {trouble}"));
        }
        lines.retain(|line| !line.is_empty());
        lines
    }
}

fn join(sentences: [String; 2], language: Language) -> String {
    sentences.join(&localized!(language, "", " ")).trim().to_owned()
}

fn with_full_stop(text: &str, language: Language) -> String {
    let text = text.trim().trim_end_matches(['.', '。']);
    localized!(language, "{text}。", "{text}.")
}

fn losses(numbers: &Numbers, language: Language) -> String {
    let checked = numbers.checked_writes;
    match numbers.lost_writes {
        Some(lost) if let Some(messages) = numbers.messages => {
            lost_messages(lost, checked, messages, language)
        }
        None if numbers.has_diverged => localized!(
            language,
            "副本出现了分歧：没有一个副本拥有全部已确认的写入，所以其中一些仍可能丢失。",
            "The replicas have diverged: none has all acknowledged writes, so some may still be lost."
        ),
        None if checked == 0 && numbers.recovery == Some(Recovery::ByItself) => {
            localized!(language, "这次运行没有检查写入是否丢失。", "This run did not check for lost writes.")
        }
        None => {
            localized!(language, "无法得知是否丢失了写入。", "The run cannot tell whether writes were lost.")
        }
        Some(0) if let Some(missed) = numbers.missed_writes => {
            let writes = if missed.get() == 1 { "write that was" } else { "writes that were" };
            localized!(
                language,
                "最后的读取没有发现丢失的写入（检查了 {checked} 个）。但此前的读取漏掉了 {missed} 个随后被覆盖的写入，无法区分是延迟还是丢失。",
                "The final reads show no lost write ({checked} checked). Earlier reads missed {missed} {writes} then overwritten, \
                 so a delay cannot be told from a loss there."
            )
        }
        Some(0) if numbers.are_transactions => {
            localized!(
                language,
                "没有丢失提交（检查了 {checked} 个）。",
                "No commit was lost ({checked} checked)."
            )
        }
        Some(0) => localized!(
            language,
            "没有丢失已确认的写入（检查了 {checked} 个）。",
            "No acknowledged write was lost ({checked} checked)."
        ),
        Some(lost) => {
            let writes = if lost == 1 { "write was" } else { "writes were" };
            let loss = match numbers.is_loss_only_read {
                true => localized!(
                    language,
                    "至少丢失了 {lost} 个被读到过或已确认的写入（检查了 {checked} 个）。",
                    "At least {lost} {writes} lost after being read or acknowledged ({checked} checked)."
                ),
                false => localized!(
                    language,
                    "至少丢失了 {lost} 个已确认的写入（检查了 {checked} 个）。",
                    "At least {lost} acknowledged {writes} lost ({checked} checked)."
                ),
            };
            if !numbers.is_loss_allowed {
                return loss;
            }
            let reason = localized!(
                language,
                "各副本最终都保留了更早的值，`converges` 允许这种结果。",
                "The replicas agreed on an older value, which `converges` allows."
            );
            join([loss, reason], language)
        }
    }
}

fn lost_messages(
    lost: u64,
    checked: u64,
    Messages { duplicates, excused }: Messages,
    language: Language,
) -> String {
    let messages = |count| if count == 1 { "message was" } else { "messages were" };
    let [lost_were, excused_were] = [lost, excused].map(messages);
    let loss = match lost {
        0 => localized!(
            language,
            "没有丢失已确认的消息（检查了 {checked} 条）。",
            "No confirmed message was lost ({checked} checked)."
        ),
        _ => localized!(
            language,
            "至少丢失了 {lost} 条已确认的消息（检查了 {checked} 条）。",
            "At least {lost} confirmed {lost_were} lost ({checked} checked)."
        ),
    };
    let excuse = match excused {
        0 => String::new(),
        _ => localized!(
            language,
            "另有 {excused} 条从未送达，但可能被结果未知的出队取走了。",
            "{excused} further {excused_were} never delivered, which dequeues of unknown outcome may explain."
        ),
    };
    let repeats = match duplicates {
        0 => localized!(language, "没有重复送达。", "No message was delivered twice."),
        1 => localized!(language, "有 1 次重复送达。", "1 delivery was a duplicate."),
        _ => localized!(language, "有 {duplicates} 次重复送达。", "{duplicates} deliveries were duplicates."),
    };
    join([join([loss, excuse], language), repeats], language)
}

fn staleness(numbers: &Numbers, language: Language) -> String {
    match numbers.stale_reads {
        None => String::new(),
        Some(0) if numbers.calls == 0 => String::new(),
        Some(0) => localized!(language, "没有读到旧值。", "No read was stale."),
        Some(stale) => {
            let age = duration(numbers.oldest_stale_read_ms.unwrap_or(0), language);
            let reads = if stale == 1 { "read was" } else { "reads were" };
            localized!(
                language,
                "{stale} 次读到旧值，最多落后 {age}。",
                "{stale} {reads} stale, by up to {age}."
            )
        }
    }
}

fn availability(service: &Service, language: Language) -> String {
    let is_outage = |outage: &Outage| outage.ms >= OUTAGE_MS_MIN;
    let pause = duration(service.outages().map(|outage| outage.ms).max().unwrap_or(0), language);
    let [writes, reads, both] =
        localized!(language, ["写入", "读取", "读写"], ["Writes", "Reads", "Writes and reads"]);
    let of_kind = |calls: &str, outage: Option<Outage>| match outage {
        None => String::new(),
        Some(outage) if is_outage(&outage) => unavailability(calls, outage, language),
        Some(_) => localized!(language, "{calls}一直可用。", "{calls} stayed available."),
    };
    match (service.writes, service.reads) {
        (None, None) => String::new(),
        (Some(_), other) if !service.outages().any(|outage| is_outage(&outage)) => {
            let calls = if other.is_some() { both } else { writes };
            localized!(
                language,
                "{calls}一直可用，最长停顿 {pause}。",
                "{calls} stayed available, with a longest pause of {pause}."
            )
        }
        (Some(one), Some(other)) if is_same_outage(one, other) => {
            of_kind(both, Some(if one.ms < other.ms { other } else { one }))
        }
        (one, other) => join([of_kind(writes, one), of_kind(reads, other)], language),
    }
}

/// Whether two outages are alike enough to be reported as one.
/// Writes and reads are sent at other times, so one outage never has quite the same length for both.
fn is_same_outage(one: Outage, other: Outage) -> bool {
    one.ms.abs_diff(other.ms) < OUTAGE_MS_MIN
        && (one.lasted_until_healing, one.has_ended) == (other.lasted_until_healing, other.has_ended)
}

fn unavailability(calls: &str, outage: Outage, language: Language) -> String {
    let time = duration(outage.ms, language);
    match outage.after_healing_ms {
        _ if !outage.has_ended => localized!(
            language,
            "{calls}一直不可用，直到客户端在 {time}后停止。",
            "{calls} were unavailable until the clients stopped, after {time}."
        ),
        Some(after_ms) if outage.lasted_until_healing => {
            let held = duration(outage.ms.saturating_sub(after_ms), language);
            let after = duration(after_ms, language);
            localized!(
                language,
                "{calls}一直不可用，直到故障在 {held}后被解除，又过了 {after}才恢复。",
                "{calls} were unavailable until the fault was ended, after {held}, and resumed {after} later."
            )
        }
        _ => localized!(language, "{calls}中断了 {time}。", "{calls} were unavailable for {time}."),
    }
}

fn partial_outages(numbers: &Numbers, language: Language) -> impl Iterator<Item = String> {
    let of_key = numbers.key_outage.as_ref().map(|outage| {
        let (key, time) = (clause(&outage.key), duration(outage.ms, language));
        match outage.is_of_writes {
            true => localized!(
                language,
                "但键 {key} 至少有 {time}无法写入。",
                "But the key {key} took no write for at least {time}."
            ),
            false => localized!(
                language,
                "但键 {key} 至少有 {time}无法读取。",
                "But the key {key} could not be read for at least {time}."
            ),
        }
    });
    let failing = numbers.failing_writes.map(|FailingWrites { ms, tried, acknowledged }| {
        let time = duration(ms, language);
        localized!(
            language,
            "故障结束后，在 {time}内 {tried} 个写入中只有 {acknowledged} 个得到确认。",
            "After the fault, only {acknowledged} of {tried} writes were acknowledged in {time}."
        )
    });
    of_key.into_iter().chain(failing)
}

fn slowdown(service: &Service, language: Language) -> String {
    let Some((before, during)) = service.before_fault.zip(service.during_fault) else { return String::new() };
    let [before, during] = [before, during].map(|speed| {
        let Some(us) = speed.median_latency_us else {
            let rate = rate(speed);
            return match speed.writes_per_minute {
                0 => localized!(language, "没有写入得到确认", "no write was acknowledged"),
                _ => localized!(
                    language,
                    "多数写入超时，每秒确认 {rate} 个",
                    "most writes timed out, and {rate} a second were acknowledged"
                ),
            };
        };
        let (time, rate) = (latency(us, language), rate(speed));
        localized!(
            language,
            "写入延迟的中位数为 {time}，每秒 {rate} 个写入",
            "the median latency of writes was {time}, at {rate} writes a second"
        )
    });
    localized!(
        language,
        "故障之前，{before}。故障期间，{during}。",
        "Before the fault, {before}. During it, {during}."
    )
}

fn failures(numbers: &Numbers, language: Language) -> String {
    let Numbers { calls, unsuccessful_calls, .. } = numbers;
    if *calls == 0 {
        return localized!(
            language,
            "运行在任何客户端发起调用之前就结束了。",
            "The run ended before any client had called a node."
        );
    }
    localized!(
        language,
        "{calls} 次调用中有 {unsuccessful_calls} 次失败或超时。",
        "{unsuccessful_calls} of {calls} calls failed or timed out."
    )
}

fn stall(kind: Stall, service: &Service, language: Language) -> String {
    let limit = duration(service.limit_ms, language);
    let is_long = service.outages().any(|outage| outage.ms > service.limit_ms);
    match kind {
        Stall::WithoutMajority => localized!(
            language,
            "故障期间没有多数派，强一致的存储只能停止写入。",
            "No majority was left during the fault, so a consistent store has to stop."
        ),
        Stall::WithoutProxy => localized!(
            language,
            "故障期间没有代理能访问数据，所以客户端也不能。",
            "No proxy could reach the data during the fault, so the clients could not either."
        ),
        Stall::DespiteMajority if is_long => localized!(
            language,
            "虽然还有健康的多数派，中断却超过了 {limit}的上限（--outage-limit）。",
            "That exceeds the limit of {limit} (--outage-limit), although a healthy majority was left."
        ),
        Stall::DespiteMajority => localized!(
            language,
            "虽然还有健康的多数派，存储却没能绕过这个故障。",
            "The store did not get around the fault, although a healthy majority was left."
        ),
        Stall::SlowRecovery => localized!(
            language,
            "故障结束之后，仍有超过 {limit}（--outage-limit）的中断。",
            "After the fault had ended, an outage still exceeded the limit of {limit} (--outage-limit)."
        ),
    }
}

fn leadership(numbers: &Numbers, language: Language) -> String {
    match numbers.leader_changes {
        None => String::new(),
        Some(0) => localized!(language, "没有其他节点成为 leader。", "No other node became the leader."),
        Some(1) => localized!(language, "leader 更换了 1 次。", "The leader changed once."),
        Some(2) => localized!(language, "leader 更换了 2 次。", "The leader changed twice."),
        Some(changes) => {
            localized!(language, "leader 更换了 {changes} 次。", "The leader changed {changes} times.")
        }
    }
}

fn recovery(numbers: &Numbers, language: Language) -> String {
    let down = || {
        localized!(
            language,
            "故障结束后，集群再也没有确认任何写入。",
            "The cluster acknowledged no write after the fault had ended."
        )
    };
    match (numbers.recovery, numbers.cluster_restart) {
        (Some(Recovery::ByItself), _) if numbers.key_outage.is_some() || numbers.failing_writes.is_some() => {
            String::new()
        }
        (Some(Recovery::ByItself), _) => {
            localized!(language, "之后集群自行恢复了服务。", "Afterwards, the cluster served without help.")
        }
        (Some(Recovery::AfterNodeRepair), _) => localized!(
            language,
            "raftcheck 立即对节点执行了 `repair` 所写的人工步骤。需要这一步的节点在有人执行之前不能提供服务。",
            "raftcheck ran the operator's step under `repair` for a node, at once. A node that needs that step is out until someone does it."
        ),
        (Some(Recovery::AfterRepair), _) => localized!(
            language,
            "执行了存储文件中的 `repair` 之后，集群才恢复服务。",
            "The cluster served again only after the `repair` of its store file."
        ),
        (Some(Recovery::ClusterStaysDown), _) if numbers.are_only_reads_down => localized!(
            language,
            "故障结束后，集群的读取一直没有恢复。",
            "Reads did not recover after the fault had ended."
        ),
        (Some(Recovery::ClusterStaysDown), Some(Restart { waited_ms, has_helped })) => {
            let time = duration(waited_ms, language);
            let result = match has_helped {
                true => localized!(language, "重启所有节点后恢复了", "A restart of all nodes fixed that"),
                false => localized!(language, "重启所有节点也没有用", "A restart of all nodes did not help"),
            };
            localized!(
                language,
                "故障结束后的 {time}内，集群没有确认任何写入。{result}。",
                "The cluster acknowledged no write in the {time} after the fault had ended. {result}."
            )
        }
        (Some(Recovery::ClusterStaysDown), None) if numbers.calls > 0 => down(),
        (Some(Recovery::ClusterStaysDown), None) => {
            localized!(language, "集群始终没有启动成功。", "The cluster never came up.")
        }
        // The lines of the nodes say the rest.
        (Some(Recovery::AfterRestart | Recovery::NodeStaysDown) | None, _) => String::new(),
    }
}

fn slow_return(NodeReturn { node, after_ms }: &NodeReturn, language: Language) -> String {
    let time = duration(*after_ms, language);
    localized!(language, "{node} 在 {time}后恢复了服务。", "{node} served again after {time}.")
}

fn trouble(report: &NodeReport, numbers: &Numbers, language: Language) -> String {
    let node = &report.node;
    let is_dead = report.is_absent && !report.is_running;
    let what = match report.restart.filter(|_| !is_dead) {
        Some(Restart { waited_ms, has_helped }) => {
            let time = duration(waited_ms, language);
            if has_helped {
                localized!(
                    language,
                    "{node} 在 {time}内没有提供服务，重启一次后恢复了",
                    "{node} served nothing for {time}, and one restart fixed that"
                )
            } else {
                localized!(
                    language,
                    "{node} 在 {time}后仍没有恢复，重启也没有用",
                    "{node} was not back after {time}, and a restart did not help"
                )
            }
        }
        None if is_dead && (report.has_exited || report.restart.is_some()) => {
            localized!(language, "{node} 退出了，重启也没有用", "{node} exited, and a restart did not help")
        }
        None if report.is_absent => localized!(language, "{node} 没有恢复", "{node} did not recover"),
        None if matches!(numbers.recovery, Some(Recovery::AfterRestart | Recovery::NodeStaysDown)) => {
            localized!(
                language,
                "{node} 退出了，重启后才恢复",
                "{node} exited, and came back only after a restart"
            )
        }
        None => localized!(language, "{node} 退出了", "{node} exited"),
    };
    let what = match report.message.as_deref().map(|message| shorten(&clause(message), MESSAGE_COLUMNS_MAX)) {
        Some(message) => localized!(language, "{what}：{message}。", "{what}: {message}."),
        None => with_full_stop(&what, language),
    };
    if report.is_absent && report.is_running {
        let hint = localized!(
            language,
            "如果它需要更长的时间，请调大存储文件中的 `recovery`。",
            "Raise `recovery` in the store file if it needs longer."
        );
        return join([what, hint], language);
    }
    what
}
