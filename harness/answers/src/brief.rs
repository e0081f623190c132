//! An answer in a few words, for a cell of a table: what became of the data, then of the service, then of the nodes.
//!
//! Invariant: a wait of the scenario or of the harness is never shown as the length of an outage.

use checker::properties::names::{CONVERGES, LINEARIZABLE};
use checker::verdict::counted;
use judge::Recovery;
use suite::{Language, localized};

use crate::answer::{Answer, AnswerVerdict, Data, Numbers, Outage, RunResult, Service, Speed};

/// A busy host causes shorter pauses by itself, so they are not called an outage.
pub(crate) const OUTAGE_MS_MIN: u64 = 500;
/// An outage of reads is named beside that of writes if it is longer by this much.
const READS_LONGER_MS: u64 = 1000;

/// The tested runs of the case that has decided a row.
pub(crate) struct Tally {
    pub(crate) runs: usize,
    /// The number of runs that have the same result as the row.
    pub(crate) alike: usize,
    /// The number of runs with an outage over the limit, in a row whose verdict does not report that outage.
    pub(crate) stalled: usize,
    pub(crate) longest_stall_ms: u64,
}

impl Answer {
    /// All that a cell says beside the verdict. It may be empty.
    pub fn brief(&self, language: Language) -> String {
        if let Some(reason) = &self.not_tested {
            return reason.brief(language);
        }
        let Some(numbers) = &self.numbers else { return String::new() };
        let mut parts = Vec::new();
        if self.verdict == AnswerVerdict::Unsafe {
            parts.push(self.damage_with_condition(language));
        } else if numbers.is_loss_allowed {
            let damage = self.damage(language);
            parts.push(localized!(language, "{damage}（converges 允许）", "{damage} as converges allows"));
        }
        parts.extend(self.brief_tally(language));
        if !matches!(numbers.recovery, Some(Recovery::ClusterStaysDown | Recovery::AfterRepair)) {
            let service = self.known_service(numbers);
            parts.extend(outages(&service, numbers, language));
            parts.extend(partial_outage(numbers, language));
            parts.extend(slowdown(&service, language));
        }
        parts.extend(self.brief_recovery(numbers, language));
        parts.extend(self.brief_notes.iter().map(|note| note.text(language).to_owned()));
        parts.join(&localized!(language, "，", ", "))
    }

    /// An answer without a [`Service`] has only the lengths of its outages.
    pub(crate) fn known_service(&self, numbers: &Numbers) -> Service {
        let outage = |ms| Outage { ms, lasted_until_healing: false, after_healing_ms: None, has_ended: true };
        self.service.unwrap_or(Service {
            writes: numbers.writes_unavailable_ms.map(outage),
            reads: numbers.reads_unavailable_ms.map(outage),
            limit_ms: 0,
            before_fault: None,
            during_fault: None,
        })
    }

    /// The runs that stand for the ordinary case and for the worst case.
    pub(crate) fn cases(&self) -> Option<[&RunResult; 2]> {
        let of_case =
            |is_worst| self.runs.iter().find(|run| run.is_deciding && run.is_worst_case == is_worst);
        Some([of_case(false)?, of_case(true)?])
    }

    /// "safe", or "12 writes lost". Only the run that has decided the row has its numbers.
    pub(crate) fn result_of(&self, run: &RunResult, language: Language) -> String {
        let is_own = run.page == self.page && run.verdict == self.verdict;
        match (run.verdict, run.data) {
            (AnswerVerdict::Unsafe, _) if is_own => self.damage(language),
            (AnswerVerdict::Unsafe, Some(Data::Lost)) => localized!(language, "丢失写入", "writes lost"),
            (AnswerVerdict::Unsafe, Some(Data::Stale)) => localized!(language, "读到旧值", "stale reads"),
            (verdict, _) => verdict.word(language).to_owned(),
        }
    }

    /// `None` if one run has decided.
    pub(crate) fn tally(&self) -> Option<Tally> {
        let deciding = self.runs.iter().find(|run| run.is_deciding && run.page == self.page)?;
        let is_counted = |run: &&RunResult| {
            run.is_worst_case == deciding.is_worst_case && run.verdict != AnswerVerdict::NotTested
        };
        // Such a run was repeated only because its fault was too short to tell.
        let is_cut_short = |run: &&RunResult| {
            run.verdict == AnswerVerdict::Stalls
                && deciding.verdict != AnswerVerdict::Stalls
                && longest_stall(run).is_none()
        };
        let runs: Vec<&RunResult> =
            self.runs.iter().filter(is_counted).filter(|run| !is_cut_short(run)).collect();
        let is_alike = |run: &&&RunResult| (run.verdict, run.data) == (deciding.verdict, deciding.data);
        let is_hidden_stall = |run: &&&RunResult| {
            run.verdict == AnswerVerdict::Stalls && deciding.verdict.severity() < run.verdict.severity()
        };
        let stalls: Vec<u64> =
            runs.iter().filter(is_hidden_stall).filter_map(|run| longest_stall(run)).collect();
        (runs.len() > 1).then(|| Tally {
            runs: runs.len(),
            alike: runs.iter().filter(is_alike).count(),
            stalled: stalls.len(),
            longest_stall_ms: stalls.iter().copied().max().unwrap_or(0),
        })
    }

    fn brief_tally(&self, language: Language) -> Option<String> {
        let Tally { runs, alike, stalled, .. } = self.tally()?;
        if stalled > 0 {
            return Some(localized!(
                language,
                "{runs} 次中停滞 {stalled} 次",
                "stalled in {stalled} of {runs} runs"
            ));
        }
        (alike < runs).then(|| localized!(language, "{runs} 次中有 {alike} 次", "in {alike} of {runs} runs"))
    }

    fn damage_with_condition(&self, language: Language) -> String {
        let damage = self.damage(language);
        match (&self.worst_case, self.cases()) {
            (Some(conditions), Some([ordinary, worst]))
                if ordinary.data.is_some() && ordinary.data < worst.data =>
            {
                let with = conditions.with.text(language);
                localized!(language, "{with}{damage}", "{damage} {with}")
            }
            _ => damage,
        }
    }

    fn damage(&self, language: Language) -> String {
        match self.numbers.as_ref().map(|numbers| (numbers.lost_writes, numbers.stale_reads)) {
            Some((Some(lost @ 1..), _)) => {
                let writes = counted(lost, "writes");
                localized!(language, "丢失 {lost} 个写入", "{writes} lost")
            }
            _ if self.numbers.as_ref().is_some_and(|numbers| numbers.has_diverged) => {
                localized!(language, "副本出现分歧", "diverged replicas")
            }
            // A store with `converges` may serve stale reads, so they are not its damage.
            Some((_, Some(stale @ 1..)))
                if self.violations.iter().all(|violation| violation.check != CONVERGES) =>
            {
                let reads = counted(stale, "stale reads");
                localized!(language, "{stale} 次读到旧值", "{reads}")
            }
            _ => match self.violations.first().map(|violation| violation.check.as_str()) {
                Some(LINEARIZABLE) => localized!(language, "不满足线性一致性", "not linearizable"),
                Some(check) => localized!(language, "违反 {check}", "{check} violated"),
                None => String::new(),
            },
        }
    }

    fn brief_recovery(&self, numbers: &Numbers, language: Language) -> Option<String> {
        Some(match numbers.recovery? {
            Recovery::ClusterStaysDown
                if numbers.cluster_restart.is_some_and(|restart| restart.has_helped) =>
            {
                localized!(language, "集群需要重启", "cluster needs a restart")
            }
            Recovery::ClusterStaysDown => localized!(language, "集群不可用", "cluster stays down"),
            Recovery::NodeStaysDown if self.verdict.severity() >= AnswerVerdict::NeedsOperator.severity() => {
                localized!(language, "节点不可用", "node stays down")
            }
            Recovery::AfterRestart if numbers.troubled_nodes.iter().any(|node| node.restart.is_some()) => {
                localized!(language, "节点需要重启", "node needs a restart")
            }
            Recovery::AfterRepair => localized!(language, "集群需要修复", "cluster needs a repair"),
            Recovery::AfterNodeRepair => localized!(language, "节点需要人工步骤", "node needs its operator"),
            Recovery::AfterRestart => localized!(language, "节点退出", "node exits"),
            Recovery::ByItself | Recovery::NodeStaysDown => {
                let slowest_ms = numbers.slow_nodes.iter().map(|node| node.after_ms).max();
                let time = duration(
                    slowest_ms.filter(|ms| self.service.is_some_and(|service| *ms > service.limit_ms))?,
                    language,
                );
                localized!(language, "节点 {time}后恢复", "node back after {time}")
            }
        })
    }
}

/// The longest outage of a run, if it exceeds the limit.
fn longest_stall(run: &RunResult) -> Option<u64> {
    let service = run.service?;
    service.outages().map(|outage| outage.ms).max().filter(|ms| *ms > service.limit_ms)
}

/// The outage of writes, and that of reads if it is worse.
fn outages(service: &Service, numbers: &Numbers, language: Language) -> Vec<String> {
    let text = |what: &str, measured| outage(what, measured, service.limit_ms, numbers, language);
    let [writes, reads] =
        [service.writes, service.reads].map(|outage| outage.filter(|outage| outage.ms >= OUTAGE_MS_MIN));
    let both = localized!(language, "不可用", "down");
    let no_writes = localized!(language, "无法写入", "no writes");
    let no_reads = localized!(language, "无法读取", "no reads");
    let Some(writes) = writes else {
        return reads.map(|reads| text(&no_reads, reads)).into_iter().collect();
    };
    match reads {
        Some(reads) if reads.ms > writes.ms + READS_LONGER_MS => {
            vec![text(&no_writes, writes), text(&no_reads, reads)]
        }
        Some(reads) if reads.ms + READS_LONGER_MS >= writes.ms => vec![text(&both, writes)],
        _ => vec![text(&no_writes, writes)],
    }
}

/// Whether the outage went on until the harness gave up waiting, and restarted a node.
fn lasted_until_restart(outage: Outage, numbers: &Numbers) -> bool {
    let mut restarts = numbers.troubled_nodes.iter().filter_map(|node| node.restart);
    restarts.any(|restart| restart.has_helped && outage.after_healing_ms >= Some(restart.waited_ms))
}

fn outage(what: &str, outage: Outage, limit_ms: u64, numbers: &Numbers, language: Language) -> String {
    let time = duration(outage.ms, language);
    match outage.after_healing_ms.map(|ms| duration(ms, language)) {
        // The clients may have stopped in the middle of a short pause.
        None if !outage.has_ended && outage.ms <= limit_ms => {
            localized!(language, "{what}至少 {time}", "{what} for at least {time}")
        }
        _ if !outage.has_ended => localized!(language, "直到运行结束都{what}", "{what} until the end"),
        _ if lasted_until_restart(outage, numbers) => {
            localized!(language, "直到重启都{what}", "{what} until a restart")
        }
        Some(after) if outage.lasted_until_healing => {
            localized!(
                language,
                "故障期间一直{what}，{after}后恢复",
                "{what} until the fault ended, back after {after}"
            )
        }
        _ => localized!(language, "{what} {time}", "{what} for {time}"),
    }
}

fn partial_outage(numbers: &Numbers, language: Language) -> Option<String> {
    if let Some(failing) = numbers.failing_writes {
        let time = duration(failing.ms, language);
        return Some(localized!(language, "多数写入失败 {time}", "most writes fail for {time}"));
    }
    let time = duration(numbers.key_outage.as_ref()?.ms, language);
    Some(localized!(language, "部分键不可用 {time}", "some keys down for {time}"))
}

fn slowdown(service: &Service, language: Language) -> Option<String> {
    let (before, during) = service.before_fault.zip(service.during_fault)?;
    let from = latency(before.median_latency_us?, language);
    let to = during
        .median_latency_us
        .map_or_else(|| localized!(language, "超时", "timeouts"), |us| latency(us, language));
    let [many, few] = [before, during].map(rate);
    Some(localized!(
        language,
        "写入 {from} → {to}，每秒 {many} → {few} 个",
        "writes {from} → {to}, {many} → {few} a second"
    ))
}

/// The writes in a second.
pub(crate) fn rate(speed: Speed) -> String {
    let rate = speed.writes_per_minute as f64 / 60.0;
    if rate < 10.0 { format!("{rate:.1}") } else { format!("{rate:.0}") }
}

pub(crate) fn latency(us: u64, language: Language) -> String {
    if us >= 10_000 {
        return duration(us / 1000, language);
    }
    let ms = us as f64 / 1000.0;
    localized!(language, "{ms:.1} 毫秒", "{ms:.1} ms")
}

/// "1.2 s", "350 毫秒".
pub(crate) fn duration(ms: u64, language: Language) -> String {
    let seconds = ms as f64 / 1000.0;
    match ms {
        0 => localized!(language, "不到 1 毫秒", "less than 1 ms"),
        1..1000 => localized!(language, "{ms} 毫秒", "{ms} ms"),
        _ => localized!(language, "{seconds:.1} 秒", "{seconds:.1} s"),
    }
}
