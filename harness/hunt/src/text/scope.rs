//! What a hunt has and has not tested, in words.

use checker::history::visible;
use checker::verdict::counted;
use episodes::scope::{Gap, Scope, Topic, parse};
use episodes::situations::Situation;
use judge::{Feature, Resource};
use rundir::audit::{self, ReadMethod};
use suite::{Language, NotTested, localized};

/// The short line of a gap names this many items.
const NAMED_MAX: usize = 3;

/// The remedy for everything that the store and the host allow.
#[derive(Clone, Copy)]
pub(super) enum GoOn {
    MoreTime,
    KeepGoing,
}

/// One line for each topic.
pub(super) fn tested(scope: &Scope, language: Language) -> Vec<(Topic, String)> {
    let item = |topic, (name, count): (&str, u64)| {
        let name = if parse(name) == Some(Feature::LargeValues) {
            let size = match scope.value_bytes_max() {
                bytes if bytes > 1000 && !bytes.is_multiple_of(1024) => format!("{} kB", bytes / 1000),
                bytes => units::bytes_text(bytes),
            };
            localized!(language, "最大 {size} 的值", "values of up to {size}")
        } else {
            item_name(topic, name, language)
        };
        localized!(language, "{name}（{count}）", "{name} ({count})")
    };
    let line = |(topic, items): (Topic, Vec<(&str, u64)>)| {
        let label = label(topic, language)?;
        let items = Vec::from_iter(items.into_iter().map(|gap| item(topic, gap)))
            .join(&localized!(language, "、", ", "));
        Some((topic, visible(&localized!(language, "{label}：{items}", "{label}: {items}")).into_owned()))
    };
    scope.tested().into_iter().filter_map(line).collect()
}

/// Faults and workloads keep the names that suites and options use, and so does an item that only another release knows.
fn item_name(topic: Topic, id: &str, language: Language) -> String {
    let words = match topic {
        Topic::Faults | Topic::Workloads | Topic::Data => {
            parse(id).map(|feature: Feature| feature.phrase(language))
        }
        Topic::Situations => Situation::with_id(id)
            .map(Situation::description)
            .map(|words| localized!(language, words.phrase_zh, words.phrase)),
        Topic::Replicas => parse(id).map(|method| read_method(method, language)),
        Topic::Leaks => parse(id).map(|kind| resource(kind, language)),
        Topic::Clusters => match id.parse() {
            Ok(nodes) => return localized!(language, "{nodes} 个节点", counted(nodes, "nodes")),
            Err(_) => None,
        },
    };
    words.unwrap_or(id).to_owned()
}

pub(super) fn resource(resource: Resource, language: Language) -> &'static str {
    let zh = match resource {
        Resource::Descriptors => "文件描述符",
        Resource::Sockets => "套接字",
        Resource::Threads => "线程",
        Resource::Memory => "内存",
    };
    localized!(language, zh, resource.name())
}

fn read_method(method: ReadMethod, language: Language) -> &'static str {
    let zh = match method {
        ReadMethod::LocalRead => "通过本地读",
        ReadMethod::Digest => "通过摘要",
        ReadMethod::AsLeader => "作为 leader",
        ReadMethod::OnlyNode => "作为唯一的节点",
    };
    localized!(language, zh, method.text())
}

/// Why an audit could not read a replica. `id` is a key of [`Scope::unaudited`].
pub fn why_unaudited(id: &str, language: Language) -> &str {
    let Some(gap) = parse(id) else { return id };
    let zh = match gap {
        audit::Gap::LeaderUnknown => "存储文件中既没有 `client.local-read`，也没有 `leader`",
        audit::Gap::NeverLed => "副本没有成为 leader；有了 `client.local-read` 就可以直接读取它",
        audit::Gap::Sharded => "副本只保存一部分键",
        audit::Gap::NotCalled => "客户端不访问这种角色",
        audit::Gap::Proxy => "该节点是代理",
        audit::Gap::Down => "副本已宕机，或不是集群成员",
        audit::Gap::NoAnswer => "副本没有应答全部读请求",
        audit::Gap::NoDigest => "`client.digest` 请求失败",
        audit::Gap::Lags => "副本没有及时追上；在存储文件中写上 `catch-up`，这就会算作违例",
        audit::Gap::AwaitsRepair => "副本缺少故障期间的写入；存储文件中的 `catch-up` 可以规定补齐的期限",
        audit::Gap::AfterViolation => "核对在发现第一个违例后就结束了",
    };
    localized!(language, zh, gap.text())
}

/// What is counted. The table of pairs has the counts of the situations, so they get no line.
fn label(topic: Topic, language: Language) -> Option<String> {
    Some(match topic {
        Topic::Faults => {
            localized!(language, "生效的故障（含复现时的运行）", "faults that took effect, also in reruns")
        }
        Topic::Situations => return None,
        Topic::Workloads => localized!(language, "各负载的轮数", "episodes by workload"),
        Topic::Clusters => localized!(language, "各集群规模的轮数", "episodes by cluster"),
        Topic::Data => localized!(language, "各类数据的轮数", "episodes with"),
        Topic::Replicas => localized!(language, "核对过的副本", "replicas audited"),
        Topic::Leaks => localized!(language, "检查过泄漏的轮数", "episodes checked for leaks of"),
    })
}

/// One line for each gap, and for each reason why an audit could not read a replica.
pub(super) fn not_tested(scope: &Scope, language: Language) -> Vec<String> {
    let gaps = scope.gaps().into_iter().map(|gap| gap_line(&gap, gap.items.len(), language));
    let replicas = scope.unaudited().iter().map(|(why, count)| {
        let why = visible(why_unaudited(why, language));
        match count {
            1 => localized!(language, "对 1 个副本的核对：{why}", "the audit of 1 replica: {why}"),
            _ => localized!(
                language,
                "对 {count} 个副本的核对：{why}",
                "the audits of {count} replicas, each for this reason: {why}"
            ),
        }
    });
    gaps.chain(replicas).collect()
}

/// The first items of a gap, and the remedy. The phrase of a situation is long, so it is named only if it comes first, and then alone.
pub(super) fn short_line(gap: &Gap<'_>, language: Language) -> String {
    let before_situations = gap.items.iter().take_while(|(topic, _)| *topic != Topic::Situations).count();
    gap_line(gap, before_situations.clamp(1, NAMED_MAX), language)
}

fn gap_line(gap: &Gap<'_>, named: usize, language: Language) -> String {
    let (named, others) = gap.items.split_at(named.min(gap.items.len()));
    let phrases = named.chunk_by(|one, next| one.0 == next.0).map(|items| gap_phrase(items, language));
    let phrases = Vec::from_iter(phrases).join(&localized!(language, "；", "; "));
    let more = match others.len() {
        0 => String::new(),
        others => localized!(language, "，以及另外 {others} 项", ", and {others} more"),
    };
    let remedy = remedy(gap, GoOn::MoreTime, language);
    visible(&localized!(language, "{phrases}{more}：{remedy}", "{phrases}{more}: {remedy}")).into_owned()
}

/// Names some items of one topic.
pub fn gap_phrase(items: &[(Topic, &str)], language: Language) -> String {
    let names = Vec::from_iter(items.iter().map(|(topic, name)| item_name(*topic, name, language)));
    let list = names.join(&localized!(language, "、", ", "));
    match items[0].0 {
        Topic::Workloads if names.len() == 1 => localized!(language, "{list} 负载", "the {list} workload"),
        Topic::Workloads => localized!(language, "{list} 负载", "the workloads {list}"),
        Topic::Situations => {
            let situations = names.join(&localized!(language, "、或", ", or "));
            localized!(language, "节点{situations}时的故障", "faults at a node that {situations}")
        }
        Topic::Leaks => localized!(language, "{list}泄漏", "leaks of {list}"),
        _ => list,
    }
}

pub(super) fn remedy(gap: &Gap<'_>, go_on: GoOn, language: Language) -> String {
    match (gap.reason, go_on) {
        (Some(NotTested::MissingKeys { keys }), _) if *keys == ["leader"] => localized!(
            language,
            "如果存储有 leader，请在存储文件中添加 `leader`",
            "if the store has a leader, add `leader` to the store file"
        ),
        (Some(reason @ NotTested::MissingKeys { keys }), _) => {
            localized!(language, format!("请在存储文件中添加 `{}`", keys.join("`、`")), reason.why())
        }
        (Some(NotTested::NotChosen { option: Some(option), why }), _) => {
            localized!(language, "请加上 {option}", "{why}")
        }
        (Some(NotTested::Host { why, .. }), _) if gap.why_zh.is_none() => {
            localized!(language, "本机不支持：{why}", "{why}")
        }
        (Some(reason), _) => {
            localized!(language, gap.why_zh.map_or_else(|| reason.why(), str::to_owned), reason.why())
        }
        (None, GoOn::MoreTime) => {
            localized!(language, "请用 --for 延长搜索时间", "give the hunt more time with --for")
        }
        (None, GoOn::KeepGoing) => localized!(
            language,
            "搜索在发现第一个问题后就停止了；请加上 --keep-going",
            "the hunt stopped at its first finding; add --keep-going"
        ),
    }
}
