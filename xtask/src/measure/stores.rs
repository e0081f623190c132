//! The table of real stores: four rows of the profile of each column of real-stores/table/columns.yaml.

use std::collections::BTreeMap;

use serde::Deserialize;
use util::exit::Failure;

use super::figures::{Figure, counted};
use super::plan::{Cost, Measurement, Sample};
use super::session::{Session, parse};

const NAME: &str = "stores";
pub(super) const MEASUREMENT: Measurement = Measurement { name: NAME, part: NAME, costs, run };

/// The title of each column, its subject in bugs.toml, and the seconds of its slowest row. Its rows run side by side.
const COLUMNS: [(&str, &str, u32); 11] = [
    ("etcd, basic", "etcd-gateway-3.5.30", 40),
    ("etcd, safest", "etcd-gateway-3.5.30", 40),
    ("ZooKeeper, basic", "zookeeper-3.9.6", 65),
    ("ZooKeeper, safest", "zookeeper-3.9.6", 75),
    ("NATS, defaults", "nats-2.15.1", 80),
    ("NATS, safest", "nats-2.15.1", 70),
    ("Valkey, basic", "redis-sentinel-9.1.2", 60),
    ("Valkey, safest", "redis-sentinel-9.1.2", 80),
    ("dqlite", "dqlite-1.18.7", 60),
    ("Galera, safest", "galera-10.11.19", 410),
    ("PostgreSQL, no failover", "postgres-18.6", 170),
];
const CALIBRATION_SECONDS: u32 = 20;
/// The heading of each fault, and its row of the profile. The first one also gives the failover time.
const FAULTS: [(&str, &str); 4] = [
    ("leader crashes", "unavailability-during-election/leader"),
    ("leader is cut off", "minority-leader-writes/leader"),
    ("all nodes lose power", "power-loss-whole-rack/all"),
    ("leader's disk hangs", "leader-disk-dead/hangs"),
];

#[derive(Deserialize)]
struct Profile {
    columns: Vec<Column>,
}

#[derive(Deserialize)]
struct Column {
    title: String,
    label: Versioned,
    store: Versioned,
    cells: BTreeMap<String, Cell>,
}

#[derive(Deserialize)]
struct Versioned {
    version: Option<String>,
}

#[derive(Deserialize)]
struct Cell {
    answer: serde_json::Value,
}

fn costs(sample: Sample) -> Vec<Cost> {
    let columns = sample.first(&COLUMNS);
    let profiles =
        columns.iter().map(|&(title, _, seconds)| Cost::new(1, title, CALIBRATION_SECONDS + seconds));
    [Cost::installs(columns.chunk_by(|one, next| one.1 == next.1).count())]
        .into_iter()
        .chain(profiles)
        .collect()
}

fn run(session: &mut Session) -> Result<Vec<Figure>, Failure> {
    let mut columns = Vec::new();
    for &(title, subject, _) in session.sample.first(&COLUMNS) {
        if !session.install_subject(subject)? {
            continue;
        }
        let mut command = session.script("real-stores/table/make-table");
        command.arg(&session.work).args(["--print", title]);
        command.args(FAULTS.map(|(_, row)| format!("--question={row}")));
        columns.extend(parse::<Profile>(&session.output(&mut command, &[0])?)?.columns);
    }
    if columns.is_empty() {
        return Err(session.nothing_installed());
    }
    Ok(vec![figure(&columns)?])
}

fn figure(columns: &[Column]) -> Result<Figure, Failure> {
    let (mut rows, mut unsafe_cells) = (Vec::new(), 0);
    for column in columns {
        let unreadable = || Failure::harness(format!("the profile of {} lacks a verdict", column.title));
        let answers = FAULTS.iter().map(|(_, row)| Some(&column.cells.get(*row)?.answer));
        let answers: Vec<_> = answers.collect::<Option<_>>().ok_or_else(unreadable)?;
        let version = column.label.version.as_ref().or(column.store.version.as_ref());
        let mut row = vec![with_version(&column.title, version.map_or("", String::as_str))];
        for answer in &answers {
            row.push(verdict(answer).ok_or_else(unreadable)?.to_owned());
            unsafe_cells += usize::from(answer["verdict"] == "unsafe");
        }
        row.push(failover(answers[0]));
        rows.push(row);
    }
    let head = [&["store"], &FAULTS.map(|(heading, _)| heading)[..], &["failover"]].concat();
    let sample = format!("{} with {} faults each", counted(columns.len(), "configuration"), FAULTS.len());
    let result = format!("{unsafe_cells} of {}", FAULTS.len() * columns.len());
    let title = "cells of [the table of real stores](real-stores.md) in which a fault harms the data";
    Ok(Figure::new(NAME, sample).scored(title, result).with_table(&head, &rows))
}

/// A title with the first number that has dots in what a store has printed as its version.
pub(super) fn with_version(title: &str, printed: &str) -> String {
    let mut numbers = printed
        .split_whitespace()
        .filter(|word| !word.contains('/'))
        .flat_map(|word| word.split(|letter: char| !letter.is_ascii_digit() && letter != '.'));
    match numbers.find(|number| number.trim_matches('.').contains('.')) {
        Some(number) => format!("{title} ({number})"),
        None => title.to_owned(),
    }
}

fn verdict(answer: &serde_json::Value) -> Option<&'static str> {
    Some(match (answer["verdict"].as_str()?, answer["data"].as_str()) {
        ("safe", _) => "safe",
        ("stalls", _) => "stalls",
        ("needs-operator", _) => "needs an operator",
        ("not-tested", _) => "not tested",
        ("unsafe-without-fault", _) => "no added harm",
        ("unsafe", Some("lost")) => "**lost writes**",
        ("unsafe", Some("stale")) => "**stale reads**",
        ("unsafe", Some("wrong")) => "**wrong answers**",
        _ => return None,
    })
}

/// The shortest and the longest time without writes in the runs of an answer.
fn failover(answer: &serde_json::Value) -> String {
    let runs = answer["runs"].as_array().into_iter().flatten();
    let outages = Vec::from_iter(runs.map(|run| &run["service"]["writes"]));
    if outages.iter().any(|outage| outage["lasted_until_healing"] == true) {
        return "none while the leader was down".to_owned();
    }
    let times = outages.iter().filter_map(|outage| outage["ms"].as_u64());
    let seconds = |ms: u64| format!("{:.1} s", ms as f64 / 1e3);
    match (times.clone().min().map(seconds), times.max().map(seconds)) {
        (Some(least), Some(most)) if least != most => format!("{least} to {most}"),
        (_, most) => most.unwrap_or_else(|| "not tested".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_saved_profile_gives_its_verdicts_versions_and_failovers() {
        let file = crate::optimised::root().join("real-stores/table/profile.json");
        let mut columns = parse::<Profile>(&std::fs::read_to_string(file).unwrap()).unwrap().columns;
        assert_eq!(
            Vec::from_iter(columns.iter().map(|column| &column.title)),
            COLUMNS.map(|column| column.0)
        );
        let table = figure(&columns).unwrap().table.join("\n");
        for row in [
            "| NATS, defaults (2.15.1) | no added harm | **stale reads** | **lost writes** | no added harm | 4.2 s to 4.5 s |",
            "| dqlite (1.18.7) | safe | safe | safe | safe | 5.6 s to 6.0 s |",
            "| Galera, safest (10.11.19) |",
            "| stalls | none while the leader was down |",
        ] {
            assert!(table.contains(row), "{table}");
        }
        columns[3].cells.remove(FAULTS[2].1);
        assert!(figure(&columns).is_err());
    }
}
