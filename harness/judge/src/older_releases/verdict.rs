//! The typed parts of a verdict, from the texts in their place.

use checker::history::ProcessId;
use checker::verdict::{Actor, Caller, Verdict, ViolationKind};
use serde::de::Error;
use serde::{Deserialize, Deserializer};
use serde_json::{Map, Value, json};

/// Reads a verdict of any release. An older one gets the kind `Other` and no positions of calls, because those need its history.
pub(crate) fn read<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Verdict, D::Error> {
    let mut fields = Map::deserialize(deserializer)?;
    if let Some(unit) = text_in_place_of(&fields, "unit", "counted") {
        let mut parts = unit.split("; ");
        fields.insert("counted".to_owned(), json!(parts.next()));
        fields.insert("remarks".to_owned(), json!(Vec::from_iter(parts)));
    }
    if let Some(summary) = text_in_place_of(&fields, "summary", "title") {
        fields.insert("title".to_owned(), json!(summary.split(". ").next()));
        fields.insert("kind".to_owned(), json!(ViolationKind::Other));
    }
    let evidence = fields.get_mut("evidence").and_then(Value::as_array_mut);
    for item in evidence.into_iter().flatten().filter_map(Value::as_object_mut) {
        if let Some(who) = text_in_place_of(item, "who", "actor") {
            item.insert("actor".to_owned(), json!(actor(&who)));
        }
    }
    serde_json::from_value(Value::Object(fields)).map_err(D::Error::custom)
}

/// The field `text`, if the field `typed` is absent.
fn text_in_place_of(fields: &Map<String, Value>, text: &str, typed: &str) -> Option<String> {
    fields.get(text).filter(|_| !fields.contains_key(typed))?.as_str().map(str::to_owned)
}

fn actor(who: &str) -> Actor {
    let is_node = |name: &str| name.strip_prefix('n').is_some_and(|number| number.parse::<u64>().is_ok());
    match caller(who) {
        Some(caller) => Actor::Client(caller),
        None if who.split(" on ").all(is_node) => Actor::node(who),
        None => Actor::other(who),
    }
}

/// Reads `process 12 via n3` or `T1 process 4`.
fn caller(who: &str) -> Option<Caller> {
    let (before, rest) = who.split_once("process ")?;
    let transaction = match before {
        "" => None,
        label => Some(label.strip_prefix('T')?.strip_suffix(' ')?.parse().ok()?),
    };
    let (process, node) =
        rest.split_once(" via ").map_or((rest, None), |(process, node)| (process, Some(node)));
    Some(Caller { transaction, ..Caller::new(ProcessId(process.parse().ok()?)).via(node) })
}

#[cfg(test)]
mod tests {
    use checker::verdict::{Counterexample, Coverage, Evidence, LeaseViolation};

    use super::*;

    #[test]
    fn an_old_violation_gets_its_title_and_its_actors() {
        let names = ["process 12 via n3", "T2 process 4", "n2", "n2 on n4", "n1 n2", "all clients"];
        let evidence = names.map(|who| json!({ "start": 1, "end": null, "who": who, "what": "x" }));
        let stored = json!({ "verdict": "violated", "summary": "it is old. Look", "evidence": evidence });
        let Ok(Verdict::Violated(found)) = read(stored) else { panic!() };
        assert_eq!((&*found.title, &*found.summary), ("it is old", "it is old. Look"));
        let actors = Vec::from_iter(found.evidence.into_iter().map(|item| item.actor));
        assert_eq!(Vec::from_iter(actors.iter().map(Actor::to_string)), names);
        assert_eq!(
            actors,
            [
                Actor::Client(Caller::new(ProcessId(12)).via(Some("n3"))),
                Actor::Client(Caller { transaction: Some(2), ..Caller::new(ProcessId(4)) }),
                Actor::node("n2"),
                Actor::node("n2 on n4"),
                Actor::other("n1 n2"),
                Actor::other("all clients"),
            ]
        );
    }

    #[test]
    fn an_old_unit_loses_its_remarks() {
        let stored = json!({ "verdict": "holds", "examined": 9, "unit": "leases; 2 renewed; 1 gone" });
        let remarks = vec!["2 renewed".to_owned(), "1 gone".to_owned()];
        let verdict = read(&stored).unwrap();
        assert_eq!(verdict, Verdict::Holds(Coverage { remarks, ..Coverage::new(9, "leases") }));
        assert_eq!(json!(verdict)["unit"], stored["unit"]);
    }

    #[test]
    fn the_texts_of_a_typed_verdict_are_not_taken_apart() {
        let event = Evidence::event(1, Actor::other("process 1"), String::new());
        let kind = ViolationKind::Lease { violation: LeaseViolation::CameBack };
        for verdict in [
            Verdict::Holds(Coverage::new(2, "reads; writes")),
            Verdict::Violated(Counterexample::new("a. b is back", vec![event]).of_kind(kind)),
        ] {
            assert_eq!(read(json!(verdict)).unwrap(), verdict);
        }
    }
}
