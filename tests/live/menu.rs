//! Whole runs with the faults that need more than one mechanism, and the capture of what the network did.

use std::path::Path;

use serde_json::{Value, json as value};
use testkit::Case;

use crate::runs::{ONE_FAULT, suite};
use crate::steps;
use crate::support::{Place, finish, json, json_lines, raftcheck, verdict};

/// The steps of a scenario that put a write on the disk of every node.
const WRITTEN: &str = "  - put: { at: n1, key: k, value: 1, bytes: 2000, expect: ok }
  - wait: durable(n2) = last_index(n1) and durable(n3) = last_index(n1)
";

/// The proofs of the faults that were installed.
fn proofs(run: &Path) -> Vec<String> {
    let text = |line: &Value| line["proof"].as_str().unwrap_or_default().to_owned();
    let lines = json_lines(&run.join("faults.jsonl"));
    assert!(lines.iter().all(|line| line["event"] != "stuck"), "{lines:#?}");
    lines.iter().filter(|line| line["event"] == "installed").map(text).collect()
}

/// The recorded effects of the faults of a run.
fn effects(run: &Path) -> Vec<String> {
    let lines = json_lines(&run.join("faults.jsonl"));
    lines.iter().filter_map(|line| Some(line["effect"]["seen"].as_str()?.to_owned())).collect()
}

#[test]
fn a_node_that_is_started_twice_is_refused_or_not_listened_to() {
    let place = Place::new();
    let twin = |data| {
        format!(
            "{WRITTEN}  - {{ fault: {{ twin: {{ target: n3, data: {data} }} }}, label: {data} }}\n  - heal: {data}\n"
        )
    };
    let text = steps::suite("  spares: 1\n", "", &["shared", "empty", "copy"].map(twin).concat());
    place
        .run(&text.replace("checks: [", "checks: [commit-monotonic, term-monotonic, "), &["--keep-data"])
        .exits(0);
    let run = place.only_run();
    let judged = json(&run.join("verdict.json"));
    for check in ["election-safety", "vote-once", "commit-monotonic", "term-monotonic"] {
        assert_eq!(verdict(&judged, check), "holds");
    }
    let proofs = proofs(&run);
    let said = |text: &str| proofs.iter().any(|proof| proof.contains(text));
    assert!(said("exited at once") && said("n4 answers as"), "{proofs:#?}");
    // A twin may exit, and nothing of it is left on its host.
    let record = json(&run.join("run.json"));
    assert_eq!(record["unexpected_exits"], value!([]), "{record:#}");
    let effects = effects(&run);
    assert!(effects.iter().any(|seen| seen.starts_with("n4 ")), "{effects:#?}");
    let left = std::fs::read_dir(run.join("nodes/n4/data")).expect("a directory");
    assert_eq!(left.count(), 0);
}

#[cases]
fn what_a_node_has_stored_is_damaged_and_the_damage_is_named() -> Vec<Case> {
    let table = [
        ("truncate-log", "truncate-log: { target: n3, entries: 1 }", "removed entr"),
        ("lose-vote", "lose-vote: { target: n3 }", "vote"),
        (
            "flip-bits",
            "data-damage: { target: n3, how: flip-bits, file: 'wal/*', bits: 2 }",
            "flipped 2 bits of wal/",
        ),
        (
            "truncate",
            "data-damage: { target: n3, how: truncate, file: 'wal/*', bytes: 1000 }",
            "bytes off wal/",
        ),
        ("delete-file", "data-damage: { target: n3, how: delete-file, file: 'wal/*' }", "removed wal/"),
        ("wipe", "data-damage: { target: n3, how: wipe }", "removed all "),
        ("restore", "data-damage: { target: n3, how: restore, age: 300ms }", " of earlier"),
        (
            "restore-file",
            "data-damage: { target: n3, how: restore-file, file: 'wal/*', age: 300ms }",
            " of earlier back; ",
        ),
        ("swap", "data-damage: { target: n3, how: swap, limit: none }", "exchanged "),
    ];
    let cases = table.map(|(name, fault, proof)| {
        Case::new(name, move || {
            let place = Place::new();
            // No Raft is safe against all these faults, so the run ends before the damaged node starts again.
            let damage = format!("{WRITTEN}  - {{ fault: {{ {fault} }}, label: damage }}\nfinish: as-is\n");
            place
                .run(&steps::suite("", "", &damage).replace("linearizable, lost-commits, ", ""), &[])
                .exits(0);
            let proofs = proofs(&place.only_run());
            assert!(proofs[0].contains(proof), "{proofs:?}");
        })
    });
    cases.into()
}

#[test]
fn the_doctor_tries_a_fault_of_every_family() {
    let done = finish(&mut raftcheck(&["doctor", "--json"]));
    let diagnoses: Vec<Value> =
        done.stdout.lines().map(|line| serde_json::from_str(line).expect("a finding")).collect();
    let families = [
        "network",
        "connections",
        "messages",
        "starve",
        "descriptors",
        "memory",
        "crash-at",
        "reconfigure",
        "edit-hard-state",
        "transfer-leader",
        "remove-member",
        "add-member",
        "twin",
        "data-damage",
    ];
    for fault in families {
        let named = |diagnosis: &&Value| {
            diagnosis["what"].as_str().is_some_and(|what| what.ends_with(&format!(" ({fault})")))
        };
        let diagnosis =
            diagnoses.iter().find(named).unwrap_or_else(|| panic!("{fault} is not tried\n{done}"));
        assert_eq!(diagnosis["works"], true, "{diagnosis:#}");
    }
}

/// The blocks of a pcapng file: kind and body. Both lengths of each are checked.
fn blocks(mut file: &[u8]) -> Vec<(u32, &[u8])> {
    let number = |bytes: &[u8]| u32::from_ne_bytes(bytes[..4].try_into().expect("four bytes"));
    let mut blocks = Vec::new();
    while !file.is_empty() {
        let length = number(&file[4..]) as usize;
        assert_eq!(number(&file[length - 4..]) as usize, length);
        blocks.push((number(file), &file[8..length - 4]));
        file = &file[length..];
    }
    blocks
}

#[test]
fn packets_are_captured_with_what_became_of_them() {
    const SECTION_HEADER: u32 = 0x0a0d_0d0a;
    const PACKET: u32 = 6;
    let place = Place::new();
    let cut = format!(
        "{WRITTEN}  - isolate: n3\n  - repeat: 10\n    do: [put: {{ at: n1, key: k, value: 2, expect: ok }}]\n"
    );
    place.run(&steps::suite("", "", &cut), &["--pcap"]).exits(0);
    let run = place.only_run();
    let file = std::fs::read(run.join("network.pcapng")).expect("a capture");
    let blocks = blocks(&file);
    assert_eq!(blocks[0].0, SECTION_HEADER);
    let packets: Vec<&[u8]> =
        blocks.iter().filter(|(kind, _)| *kind == PACKET).map(|(_, body)| *body).collect();
    let holds = |body: &&&[u8], text: &[u8]| body.windows(text.len()).any(|window| window == text);
    let lost = packets.iter().filter(|body| holds(body, b"lost: the link drops it")).count();
    let puts = packets.iter().filter(|body| holds(body, b"PUT /kv/")).count();
    assert!(lost > 0 && puts >= 10 && packets.len() > lost + puts, "{lost}, {puts} of {}", packets.len());
    let plan = json(&run.join("plan.json"));
    assert!(plan["command"].as_str().is_some_and(|command| command.ends_with(" --pcap")), "{plan:#}");
}

#[test]
fn without_being_asked_nothing_is_captured_and_the_bridge_cannot() {
    let place = Place::new();
    let text = suite("", &[ONE_FAULT]);
    let done = place.run(&text, &["--pcap", "--net", "kernel"]).exits(64);
    done.complains("--net switch");
    assert!(place.runs().is_empty());
    place.run(&text, &[]).exits(0);
    assert!(!place.only_run().join("network.pcapng").exists());
}
