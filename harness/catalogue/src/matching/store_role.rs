//! Finds out whether a question aims its fault at a role of the store file, as in "what if the monitor goes down".
//!
//! Invariant: a question whose fault hits such a role never gets the rows of the leader or of a follower.

use suite::scenario::{Hits, TargetRole};

use super::affected::{Affected, affected_nodes};
use super::cues::Cues;
use super::negation::Affirmed;
use super::phrases::places;
use super::terms::stem;
use super::wording::{Clauses, Noun, are_joined, nearest, nouns};

/// The words before a role that only passes the calls on.
const ON_THE_WAY: [&str; 3] = ["through", "via", "behind"];

/// What a question asks about a role.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RoleFault {
    /// The words name no fault, so all rows of the role apply.
    Any,
    /// The name of the row.
    Cell(&'static str),
    /// No row of a role has this fault.
    Other,
}

/// `None` if the text does not name the role, or if its fault hits another node.
pub(crate) fn fault_of_role(text: &str, role: &str, cues: &Cues) -> Option<RoleFault> {
    let text = &Affirmed::read(text, cues).text;
    let clauses = Clauses::new(text);
    let stems = Vec::from_iter(clauses.words.iter().map(|word| stem(word)));
    let plural = role.strip_suffix('y').map(|start| format!("{start}ies")).unwrap_or_default();
    let place = places(role, &stems).into_iter().chain(places(&plural, &stems)).next()?;
    let word = |at: usize| clauses.words.get(at).map_or("", String::as_str);
    if (place.start.saturating_sub(2)..place.start).any(|at| ON_THE_WAY.contains(&word(at))) {
        return None;
    }
    let mut mentions = cues.mentions(&clauses.words);
    // An outage is the symptom, except in "a monitor outage" and "an outage of the monitor".
    mentions.retain(|mention| {
        let at = mention.place.start;
        word(at) != "outage"
            || at == place.end
            || (word(at + 1) == "of" && (at + 2..=at + 3).contains(&place.start))
    });
    mentions.retain(|mention| mention.place.end <= place.start || place.end <= mention.place.start);
    let meanings = Vec::from_iter(mentions.iter().map(|mention| mention.meaning));
    let has = |meaning: &str| meanings.contains(&meaning);
    let faults = Vec::from_iter(
        mentions.iter().filter(|mention| cues.faults.iter().any(|fault| fault == mention.meaning)),
    );
    if faults.is_empty() {
        return (cues.scenarios(&meanings).is_empty() && !has("deploy")).then_some(RoleFault::Any);
    }
    // In "the monitor node", both words name the role.
    let mut all = nouns(&mentions, &clauses);
    all.retain(|noun| {
        noun.role.is_some() || !(place.start.saturating_sub(3)..=place.end).contains(&noun.place.start)
    });
    all.push(Noun { role: None, place: place.clone() });
    let victims = Vec::from_iter(
        faults.iter().filter_map(|fault| Some((fault.meaning, nearest(&all, fault, &clauses)?))),
    );
    let hits = |noun: &Noun, victim: &Noun| {
        victim.place == noun.place || are_joined(victim, noun, &faults, &clauses.words)
    };
    let own = all.last()?;
    let own_faults =
        Vec::from_iter(victims.iter().filter(|(_, victim)| hits(own, victim)).map(|(meaning, _)| *meaning));
    let is_hit = |role| {
        all.iter().any(|noun| noun.role == Some(role) && victims.iter().any(|(_, victim)| hits(noun, victim)))
    };
    let has_only = |wanted: &[&str]| own_faults.iter().all(|fault| wanted.contains(fault));
    let is_cut = has("partition") || (has("network") && has("cut"));
    let is_one =
        matches!(affected_nodes(text), Some(Affected::Named(Hits::One) | Affected::Count { nodes: 1, .. }))
            || place
                .start
                .checked_sub(1)
                .is_some_and(|before| ["a", "an", "one"].contains(&clauses.words[before].as_str()));
    Some(match (is_cut, is_hit(TargetRole::Leader)) {
        _ if own_faults.is_empty() => return None,
        _ if has("disk") || !has_only(&["crash", "cut", "partition", "restart"]) => RoleFault::Other,
        (true, _) => RoleFault::Cell("cut-off"),
        _ if is_hit(TargetRole::Follower) => RoleFault::Other,
        (false, true) => RoleFault::Cell("down-with-leader"),
        _ if has_only(&["restart"]) => RoleFault::Cell("restart"),
        _ => RoleFault::Cell(if is_one { "one-down" } else { "down" }),
    })
}

#[cfg(test)]
mod tests {
    use super::RoleFault::{Any, Cell, Other};
    use super::*;
    use crate::black_box::BlackBoxIndex;

    #[test]
    fn a_role_is_the_target_only_if_the_fault_hits_it() {
        let cues = BlackBoxIndex::read().unwrap().cues;
        for (role, text, expected) in [
            ("monitor", "what if the monitor goes down", Some(Cell("down"))),
            ("monitor", "monitor 挂了会怎样", Some(Cell("down"))),
            ("monitor", "do we lose data if the monitor node crashes", Some(Cell("down"))),
            ("monitor", "what if the monitor and the primary are down", Some(Cell("down-with-leader"))),
            ("monitor", "the monitor is down, and then the leader dies", Some(Cell("down-with-leader"))),
            ("monitor", "what if the monitor is cut off", Some(Cell("cut-off"))),
            ("monitor", "the monitor cannot reach the primary", Some(Cell("cut-off"))),
            ("monitor", "can I restart the monitor", Some(Cell("restart"))),
            ("monitor", "what if the disk of the monitor is full", Some(Other)),
            ("monitor", "what if the monitor is paused", Some(Other)),
            ("monitor", "how important is the monitor", Some(Any)),
            ("proxy", "what if one proxy dies", Some(Cell("one-down"))),
            ("proxy", "what if both proxies die", Some(Cell("down"))),
            ("proxy", "how long is the outage through the proxy if the leader crashes", None),
            ("proxy", "how long does a failover take through the proxy", None),
            ("proxy", "do we lose commits in a failover through the proxy", None),
            ("proxy", "what outage does the proxy see if the leader crashes", None),
            ("monitor", "do we survive an outage of the monitor", Some(Cell("down"))),
            ("proxy", "is the upgrade of the proxy safe", None),
            ("proxy", "what if the leader crashes", None),
        ] {
            assert_eq!(fault_of_role(text, role, &cues), expected, "{text}");
        }
    }
}
