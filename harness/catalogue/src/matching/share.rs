//! Reads how many nodes of how many are lost: "three of five are down", "七台只剩两台", "less than half crash".
//!
//! The answer depends on whether a majority is left, and not on the numbers. So "four of seven" must match "two of three", and must not
//! match "three of seven". Invariant: there is a share only beside a word of loss or survival. `build.rs` has this file too.

/// How much of a cluster is lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Share {
    /// A majority is left.
    Few,
    /// No majority is left.
    Most,
    /// The largest number is that of the lost nodes, so the size of the cluster is not told.
    Untold,
}

const ENGLISH: [&str; 15] = [
    "one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten", "eleven", "twelve",
    "thirteen", "fourteen", "fifteen",
];
const CHINESE: &str = "一二三四五六七八九";
const LOST: &str = "down die dies died dead dying crash crashes crashed fail fails failed failing failure failures broken broke \
    break breaks kill kills killed lose loses lost losing offline off gone dark wipe wiped unreachable stop stops stopped \
    挂 宕 坏 死 崩 停 关 丢 倒 故障 没了 少了 掉线 离线 失联 断电 掉电 清空 连不上";
pub(super) const LEFT: &str =
    "left remain remains remaining alive up online survive survives survived 剩 活着 存活 在线";
/// A number before one of these counts something else than nodes.
const OTHER_UNITS: &str = "ms s second seconds minute minutes hour hours day days week weeks times gb mb data datacenter \
    datacenters datacentres dcs sites zones racks regions entries 秒 分 小时 天 次 条 个小时 个机房 机房 个数据";
/// A number after one of these is a name or a goal.
const OTHER_ROLES: &str = "to figure term index kill no which 到 成 扩 缩 图 第 哪 每 同 另";
/// Two numbers with one of these between them are the sizes of two clusters.
const COMPARING: &str = "than vs versus compared 比";
/// A Chinese numeral is a count only before one of these, or next to a word of loss. Elsewhere it is part of a word.
const MEASURES: &str = "台 个 块 节点 副本 机 实例 成员";
/// The most words between a number and its word of loss.
const DISTANCE_MAX: usize = 7;
/// A pair of nodes has no minority, and its questions name it by its number.
const NODES: std::ops::RangeInclusive<u32> = 3..=99;

/// Finds the share, and takes its numbers out of the words. All other counts become digits.
pub(super) fn take(words: &mut Vec<String>) -> Option<Share> {
    join_tens(words);
    let counts: Vec<(usize, u32)> = (0..words.len()).filter_map(|at| Some((at, count(words, at)?))).collect();
    let found = of_counts(words, &counts);
    for (at, count) in counts {
        words[at] = count.to_string();
    }
    let Some((share, places)) = found else { return of_half(words).or_else(|| of_minority(words)) };
    words.remove(places[0].max(places[1]));
    words.remove(places[0].min(places[1]));
    Some(share)
}

/// The largest count is the cluster. The part is the other count that stands nearest to a word of loss or survival.
fn of_counts(words: &[String], counts: &[(usize, u32)]) -> Option<(Share, [usize; 2])> {
    let &(all_at, all) =
        counts.iter().max_by_key(|(_, count)| *count).filter(|(_, all)| NODES.contains(all))?;
    let parts = counts.iter().filter(|(_, count)| (1..all).contains(count));
    let (distance, list, at, part) = parts
        .filter_map(|&(at, part)| fate(words, at).map(|(distance, list)| (distance, list, at, part)))
        .min()?;
    if (at.min(all_at)..at.max(all_at)).any(|between| begins(words, between, COMPARING)) {
        return None;
    }
    let is_of = || words[at..all_at].iter().any(|word| ["of", "in", "among"].contains(&word.as_str()));
    if at < all_at && !is_of() && fate(words, all_at).is_some_and(|(nearer, _)| nearer < distance) {
        return Some((Share::Untold, [all_at, at]));
    }
    let left = if list == LEFT { part } else { all - part };
    Some((if 2 * left > all { Share::Few } else { Share::Most }, [all_at, at]))
}

/// Reads the share from "more than half" or "less than half". The two have nearly the same words, so they
/// need this rule.
fn of_half(words: &[String]) -> Option<Share> {
    let at = words.iter().position(|word| word == "half" || word == "半")?;
    let before = words[at.saturating_sub(4)..at].concat();
    let ends = |list: &str| list.split(' ').any(|end| before.trim_end_matches('一').ends_with(end));
    let is_less =
        ends("lessthan fewerthan under nomorethan notmorethan 不超过 不过 没过 未过 没超过 不到 不足 少于");
    let is_more = ends("morethan over 过 多于");
    if !is_less && !is_more {
        return None;
    }
    let is_left = fate(words, at)?.1 == LEFT;
    Some(if is_less == is_left { Share::Most } else { Share::Few })
}

/// Reads the share from a phrase about a minority. "A minority of the nodes is down" and "only a minority is
/// left" have nearly the same words, and opposite meanings.
fn of_minority(words: &[String]) -> Option<Share> {
    let is_phrase = |three: &[String]| {
        three[..2] == ["minority", "of"] || ["少数节", "少数机", "少数几"].contains(&&*three.concat())
    };
    // The word of loss follows the phrase. One before it may tell the result, as in "Is data lost if".
    let at = words.windows(3).position(is_phrase)?;
    let is_left = fate(&words[at..], 0)?.1 == LEFT || words[..at].last().is_some_and(|word| word == "剩");
    Some(if is_left { Share::Most } else { Share::Few })
}

/// The distance to the nearest word of loss or survival, and its list.
pub(super) fn fate(words: &[String], at: usize) -> Option<(usize, &'static str)> {
    (1..=DISTANCE_MAX).find_map(|distance| {
        // Before a number, "up" belongs to a verb: "set up", "fills up".
        let places = [Some(at + distance), at.checked_sub(distance).filter(|before| words[*before] != "up")];
        let list = |place| [LOST, LEFT].into_iter().find(|list| begins(words, place, list));
        Some((distance, places.into_iter().flatten().find_map(list)?))
    })
}

/// The number of nodes that the word at this place gives.
pub(super) fn count(words: &[String], at: usize) -> Option<u32> {
    let word = words[at].as_str();
    let english = || ENGLISH.iter().position(|name| *name == word).map(|below| below as u32 + 1);
    let before = |list| at.checked_sub(1).is_some_and(|before| begins(words, before, list));
    let chinese = || {
        let is_count = begins(words, at + 1, MEASURES) || begins(words, at + 1, LOST) || before(LOST);
        if is_count { chinese(word) } else { None }
    };
    let count = word.parse().ok().or_else(english).or_else(chinese)?;
    // In `kill -9` the number is a signal. In "kill two of three" it is not.
    let is_other = before(OTHER_ROLES) && (words[at - 1] != "kill" || count == 9);
    (!is_other && !begins(words, at + 1, OTHER_UNITS)).then_some(count)
}

/// The value of a Chinese numeral below 100.
fn chinese(word: &str) -> Option<u32> {
    let digit = |digit: &str| match digit {
        "两" | "俩" => Some(2),
        "仨" => Some(3),
        _ => (1..).zip(CHINESE.chars()).find(|(_, name)| digit.chars().eq([*name])).map(|(value, _)| value),
    };
    match word.split_once('十') {
        Some((tens, ones)) => Some(digit(tens).unwrap_or(1) * 10 + digit(ones).unwrap_or(0)),
        None => digit(word),
    }
}

/// Makes one word of 二, 十 and 一.
pub(super) fn join_tens(words: &mut Vec<String>) {
    words.dedup_by(|next, word| {
        let joins =
            (next == "十" || word.ends_with('十')) && chinese(word).is_some() && chinese(next).is_some();
        if joins {
            word.push_str(next);
        }
        joins
    });
}

/// Whether a word of the list begins at this place. A Chinese one may have three characters.
pub(super) fn begins(words: &[String], at: usize, list: &str) -> bool {
    let longest = if words.get(at).is_some_and(|word| word.is_ascii()) { 1 } else { 3 };
    let mut texts = (1..=longest).filter_map(|length| words.get(at..at + length)).map(<[String]>::concat);
    texts.any(|text| list.split(' ').any(|word| word == text))
}
