//! `resolved.yaml`: the suite of a run for people, with every default filled in.
//!
//! Invariant: it holds the suite of `plan.json`, with its keys in the same order. It is made from that file, because a YAML writer
//! for all types of a suite takes long to compile. `serde_json::Value` would sort the keys.

use std::{fmt, fs, io};

use rundir::layout::{PLAN, RunDir};
use serde::de::{MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use util::files::named;

/// The name of the file in a run directory.
pub const FILE: &str = "resolved.yaml";

/// Writes the file. The directory must have its plan already.
pub(super) fn write(dir: &RunDir) -> io::Result<()> {
    let path = dir.file(FILE);
    fs::write(&path, text(dir)?).map_err(|error| named(&path, error))
}

/// Whether the file still says what the plan says.
pub fn is_unchanged(dir: &RunDir) -> bool {
    let value = |text: io::Result<String>| serde_yaml::from_str::<serde_json::Value>(&text.ok()?).ok();
    value(fs::read_to_string(dir.file(FILE))).is_some_and(|stored| Some(stored) == value(text(dir)))
}

fn text(dir: &RunDir) -> io::Result<String> {
    let mut plan: Ordered = dir.read_json(PLAN)?;
    let suite = plan.field("suite").ok_or_else(|| io::Error::other(format!("{PLAN} has no suite")))?;
    // These keys are numbers of nodes, and JSON has only texts as keys.
    if let Some(Ordered::Map(nodes)) = suite.field("system").and_then(|system| system.field("program")) {
        for (key, _) in nodes {
            if let Ordered::Text(text) = key
                && let Ok(node) = text.parse()
            {
                *key = Ordered::Unsigned(node);
            }
        }
    }
    serde_yaml::to_string(&*suite).map_err(io::Error::other)
}

/// A JSON value whose maps keep the order of their keys.
enum Ordered {
    Null,
    Flag(bool),
    Unsigned(u64),
    Signed(i64),
    Float(f64),
    Text(String),
    List(Vec<Ordered>),
    Map(Vec<(Ordered, Ordered)>),
}

impl Ordered {
    fn field(&mut self, name: &str) -> Option<&mut Ordered> {
        let Ordered::Map(entries) = self else { return None };
        let found = entries.iter_mut().find(|(key, _)| matches!(key, Ordered::Text(key) if key == name));
        found.map(|(_, value)| value)
    }
}

impl Serialize for Ordered {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        match self {
            Ordered::Null => to.serialize_none(),
            Ordered::Flag(flag) => to.serialize_bool(*flag),
            Ordered::Unsigned(number) => to.serialize_u64(*number),
            Ordered::Signed(number) => to.serialize_i64(*number),
            Ordered::Float(number) => to.serialize_f64(*number),
            Ordered::Text(text) => to.serialize_str(text),
            Ordered::List(items) => to.collect_seq(items),
            Ordered::Map(entries) => to.collect_map(entries.iter().map(|(key, value)| (key, value))),
        }
    }
}

impl<'de> Deserialize<'de> for Ordered {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_any(OrderedVisitor)
    }
}

struct OrderedVisitor;

impl<'de> Visitor<'de> for OrderedVisitor {
    type Value = Ordered;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_unit<E>(self) -> Result<Ordered, E> {
        Ok(Ordered::Null)
    }

    fn visit_bool<E>(self, flag: bool) -> Result<Ordered, E> {
        Ok(Ordered::Flag(flag))
    }

    fn visit_u64<E>(self, number: u64) -> Result<Ordered, E> {
        Ok(Ordered::Unsigned(number))
    }

    fn visit_i64<E>(self, number: i64) -> Result<Ordered, E> {
        Ok(Ordered::Signed(number))
    }

    fn visit_f64<E>(self, number: f64) -> Result<Ordered, E> {
        Ok(Ordered::Float(number))
    }

    fn visit_str<E>(self, text: &str) -> Result<Ordered, E> {
        Ok(Ordered::Text(text.to_owned()))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut from: A) -> Result<Ordered, A::Error> {
        let mut items = Vec::new();
        while let Some(item) = from.next_element()? {
            items.push(item);
        }
        Ok(Ordered::List(items))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut from: A) -> Result<Ordered, A::Error> {
        let mut entries = Vec::new();
        while let Some((key, value)) = from.next_entry()? {
            entries.push((Ordered::Text(key), value));
        }
        Ok(Ordered::Map(entries))
    }
}

#[cfg(test)]
mod tests {
    use rundir::plan::Plan;
    use stores::system::NodeId;
    use suite::Suite;

    use super::*;

    fn suite(text: &str) -> Suite {
        suite::read("s.yaml", text.as_bytes(), &[], &suite::registry()).unwrap()
    }

    fn resolved(suite: &Suite) -> String {
        let out = tempfile::tempdir().unwrap();
        let dir = RunDir::create(out.path(), "s", 1).unwrap();
        dir.write_plan(&Plan::draw(suite.clone(), "", &[], 1).unwrap()).unwrap();
        write(&dir).unwrap();
        fs::read_to_string(dir.file(FILE)).unwrap()
    }

    #[test]
    fn keys_keep_the_order_of_the_fields_and_nodes_stay_numbers() {
        let mut suite = suite(include_str!("../../../suites/partition.yaml"));
        suite.system.program.insert(NodeId(2), "old".to_owned());
        let text = resolved(&suite);
        let keys = |indent: &str| -> Vec<&str> {
            let lines = text.lines().filter_map(|line| line.strip_prefix(indent));
            let lines = lines.filter(|line| line.starts_with(char::is_alphabetic));
            lines.filter_map(|line| Some(line.split_once(':')?.0)).take(6).collect()
        };
        assert_eq!(keys(""), ["version", "name", "system", "workload", "warm-up-ns", "duration-ns"]);
        assert_eq!(keys("  ")[..5], ["use", "nodes", "spares", "data", "network"]);
        assert!(text.contains("  program:\n    2: old\n"), "{text}");
    }

    #[test]
    fn it_holds_the_whole_suite() {
        let steps = "version: 1\nname: s\nsystem: { use: raftkv, nodes: 3 }\nsteps:\n  - campaign: n1\n\
                     checks: [election-safety]\nexpect: safe\n";
        for suite in [suite(include_str!("../../../suites/partition.yaml")), suite(steps)] {
            let read: serde_json::Value = serde_yaml::from_str(&resolved(&suite)).unwrap();
            assert_eq!(serde_json::from_value::<Suite>(read).unwrap(), Suite { stretch: false, ..suite });
        }
    }
}
