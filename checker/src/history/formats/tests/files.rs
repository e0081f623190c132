//! Files as people have them: named clients, joined logs, pasted lines, ends that are missing.

use super::super::*;
use super::edn_history;
use crate::history::{ProcessId, Value};

fn jepsen(text: &str) -> Recorded {
    read(Format::JepsenEdn, text.as_bytes(), &Reading::default())
        .unwrap_or_else(|error| panic!("{text}: {error}"))
}

fn processes(recorded: &Recorded) -> Vec<u64> {
    recorded.recording.operations().map(|operation| operation.process.0).collect()
}

#[test]
fn a_process_with_a_name_is_a_client_unless_it_is_a_nemesis() {
    let of = |process: &str| {
        edn_history(&[(":write", "1", "1")]).replace(":process 0", &format!(":process {process}"))
    };
    let text = [":a", "\"a\"", "7", "b", ":nemesis", "\"Nemesis-2\"", ":a"].map(of).concat();
    let recorded = jepsen(&text);
    assert_eq!(processes(&recorded), [0, 1, 7, 2, 0]);
    let named: Vec<(u64, &str)> = recorded.names.iter().map(|(id, name)| (id.0, name.as_str())).collect();
    assert_eq!(named, [(0, ":a"), (1, "\"a\""), (2, "b")]);
    // A process that only writes notes is not a client. If a process writes notes and makes calls, the file is damaged.
    let note = "{:process :watcher, :type :info, :f :leader, :value \"n1\"}\n";
    let recorded = jepsen(&format!("{note}{}{note}", of("a")));
    assert_eq!((recorded.recording.len(), recorded.names[0].1.as_str()), (1, "a"));
    let both = format!("{note}{}", of(":watcher"));
    let error = read(Format::JepsenEdn, both.as_bytes(), &Reading::default()).unwrap_err();
    assert!(error.line == 2 && error.problem.contains("line 1"), "{error}");
}

#[test]
fn operations_without_a_process_are_those_of_one_client() {
    let text = edn_history(&[(":write", "1", "1"), (":read", "nil", "1")]);
    let nameless = text.replace(", :process 0", "");
    assert_eq!(processes(&jepsen(&nameless)), [0, 0]);
    for mixed in [format!("{text}{nameless}"), format!("{nameless}{text}")] {
        assert!(
            read(Format::JepsenEdn, mixed.as_bytes(), &Reading::default())
                .unwrap_err()
                .problem
                .contains(":process")
        );
    }
}

#[test]
fn times_are_those_of_the_file_and_a_jump_back_is_remembered() {
    let at = |times: [i64; 4], more: &str| {
        let calls = [("invoke", 0), ("ok", 0), ("invoke", 1), ("ok", 1)];
        let line = |((kind, process), time): ((&str, u8), i64)| {
            format!(
                "{{:type :{kind}, :f :write, :value {process}, :process {process}, :time {time}{more}}}\n"
            )
        };
        calls.into_iter().zip(times).map(line).collect::<String>()
    };
    let times = |recorded: &Recorded| -> Vec<i64> {
        let operations = recorded.recording.operations();
        let both = operations.flat_map(|o| [Some(o.invoked), o.completed]).flatten();
        both.map(|point| recorded.clock.told(point.time)).collect()
    };
    let joined = jepsen(&at([50, 60, 30, 40], ""));
    assert_eq!((times(&joined), joined.times_back), (vec![50, 60, 30, 40], Some(3)));
    assert!(joined.history().operations().is_ok(), "as a history of ours its times never decrease");
    // Calls at the same time, of which the file has another order, contradict nothing.
    assert_eq!(jepsen(&at([50, 60, 60, 70], "")).times_back, None);
    // A clock can begin anywhere.
    let before_zero = jepsen(&at([-9, -7, -5, 2], ""));
    assert_eq!((times(&before_zero), before_zero.times_back), (vec![-9, -7, -5, 2], None));
    let late = jepsen(&at([1 << 60, (1 << 60) + 1, (1 << 60) + 2, (1 << 60) + 3], ""));
    assert_eq!(times(&late)[0], 1 << 60);
}

#[test]
fn only_a_last_line_that_ends_too_early_is_cut_off() {
    let json = edn_history(&[(":write", "1", "1"), (":read", "nil", "1")]);
    let json = json
        .replace(":type :", "\"type\":\"")
        .replace(", :f :", "\",\"f\":\"")
        .replace(", :value ", "\",\"value\":");
    let json = json.replace("nil", "null").replace(", :process ", ",\"process\":");
    let own = "{\"format\":\"raftcheck-history\",\"version\":1}\n{\"t\":1,\"p\":0,\"type\":\"invoke\",\"f\":\"read\",\"key\":\"a\"}\n\
               {\"t\":2,\"p\":0,\"type\":\"ok\",\"value\":null}\n{\"t\":3,\"p\":0,\"type\":\"invoke\",\"f\":\"read\",\"key\":\"a\"}\n";
    let lines = "0\t:invoke\t:write\t1\n0\t:ok\t:write\t1\n0\t:invoke\t:read\tnil\n0\t:ok\t:read\t\"a\"\n";
    let texts = [
        (Format::JepsenEdn, edn_history(&[(":write", "1", "1"), (":read", "nil", "1")])),
        (Format::JepsenJson, json),
        (Format::Raftcheck, own.to_owned()),
        (Format::JepsenText, lines.to_owned()),
        (Format::PorcupineEtcd, lines.replace("0\t", "INFO  jepsen.util - 0\t")),
    ];
    for (format, text) in texts {
        let read = |text: &str| read(format, text.as_bytes(), &Reading::default());
        let whole = read(&text).unwrap_or_else(|error| panic!("{text}: {error}"));
        let last = text.lines().count();
        assert_eq!(whole.cut_off, None, "{text}");
        assert_eq!(
            read(text.trim_end()).unwrap().recording,
            whole.recording,
            "a newline at the end says nothing"
        );
        let cut = &text[..text.len() - 3];
        let recorded = read(cut).unwrap_or_else(|error| panic!("{cut}: {error}"));
        assert_eq!(
            (recorded.cut_off, recorded.history().events.len()),
            (Some(last), whole.history().events.len() - 1),
            "{cut}"
        );
        // A line that somebody has ended is whole.
        let error = read(&format!("{cut}\n")).unwrap_err();
        assert_eq!(error.line, last, "{cut}: {error}");
    }
    let half = "{:type :invoke, :f :read";
    assert!(
        read(Format::JepsenEdn, half.as_bytes(), &Reading::default())
            .unwrap_err()
            .problem
            .contains("first entry")
    );
}

#[test]
fn lines_that_somebody_pasted_are_read() {
    let text = |lines: &str| read(Format::JepsenText, lines.as_bytes(), &Reading::default());
    let tabs = text("0\t:invoke\t:cas\t[1 2]\n0\t:fail\t:cas\t[1 2]\t:timed-out\n1\t:invoke\t:read\tnil\n1\t:ok\t:read\t8\n").unwrap();
    let spaces = "  0 :invoke :cas  [1 2]\n  0 :fail   :cas  [1 2] :timed-out\n  1 :invoke :read nil\n  1 :ok     :read 8\n";
    assert_eq!(text(spaces).unwrap().recording, tabs.recording);
    assert_eq!(detect(spaces.as_bytes()), Some(Format::JepsenText));
    assert!(text("0 :invoke :write 1 2\n").unwrap_err().problem.contains("is not one value"));
    let named = text("worker 1\t:invoke\t:write\t1\nworker 2\t:invoke\t:write\t1\n").unwrap();
    assert_eq!(named.names, [(ProcessId(0), "worker 1".to_owned()), (ProcessId(1), "worker 2".to_owned())]);
}

#[test]
fn operations_are_found_in_the_logs_of_jepsen() {
    for (head, format) in [
        ("INFO  jepsen.util - ", Format::PorcupineEtcd),
        ("INFO [2018-10-12 10:41:23,456] jepsen worker 3 - jepsen.util ", Format::JepsenLog),
        ("2022-10-12 13:37:24,471{GMT}\tINFO\t[jepsen worker 0] jepsen.util: ", Format::JepsenLog),
    ] {
        let text = format!(
            "starting\n{head}0\t:invoke\t:read\tnil\n{head}:nemesis\t:info\t:start\tnil\n{head}0\t:ok\t:read\t5\nat x (y)\n"
        );
        assert_eq!(detect(text.as_bytes()), Some(format), "{text}");
        let recorded = read(format, text.as_bytes(), &Reading::default()).unwrap();
        assert_eq!((recorded.recording.len(), recorded.names.len()), (1, 0), "{text}");
        assert_eq!(recorded.recording.operation(0).completed.unwrap().time, 4, "{text}");
    }
}

#[test]
fn an_error_can_have_several_lines() {
    let text = |end: &str| {
        let lines = format!(
            "0\t:invoke\t:write\t1\n0\t:info\t:write\t1\tindeterminate: one\ntwo {{\n\n  at (3)\n{end}"
        );
        read(Format::JepsenText, lines.as_bytes(), &Reading::default())
    };
    assert_eq!(text("1\t:invoke\t:write\t2\n").unwrap().recording.len(), 2);
    assert_eq!(text("1\t:invoke\n").unwrap_err().line, 6, "an operation that is damaged");
}

#[test]
fn operations_in_json_are_those_of_jepsen() {
    let lines = "{\"type\":\"invoke\",\"f\":\"cas\",\"value\":[1,2],\"process\":0,\"time\":10,\"index\":0}\n\
                 {\"type\":\"fail\",\"f\":\"cas\",\"value\":[1,2],\"process\":0,\"time\":20,\"index\":1,\"error\":\"x\"}\n\
                 {\"type\":\"info\",\"f\":\"start\",\"value\":null,\"process\":\"nemesis\",\"time\":30,\"index\":2}\n";
    let array = format!("[{}]", lines.trim_end().replace('\n', ",\n"));
    for text in [lines, &array] {
        assert_eq!(detect(text.as_bytes()), Some(Format::JepsenJson), "{text}");
        let recorded = read(Format::JepsenJson, text.as_bytes(), &Reading::default()).unwrap();
        assert_eq!(Specification::detect(&recorded), Ok(Specification::CasRegister));
        assert_eq!(recorded.recording.operation(0).completed.unwrap().time, 20);
    }
    let large = lines.replace("[1,2]", "[1,123456789012345678901234]");
    assert!(
        read(Format::JepsenJson, large.as_bytes(), &Reading::default())
            .unwrap_err()
            .problem
            .contains("too large")
    );
}

#[test]
fn maps_that_nobody_wrote_are_no_register() {
    let told = |calls: &[(&str, &str, &str)]| Specification::detect(&jepsen(&edn_history(calls)));
    let error = told(&[(":read", "nil", "{0 50, 1 50}")]).unwrap_err().to_string();
    assert!(error.contains("--model multi-register") && error.contains("{0 50, 1 50}"), "{error}");
    let whole = [(":write", "{:x 1}", "{:x 1}"), (":read", "nil", "{:x 1}")];
    assert_eq!(told(&whole), Ok(Specification::Register));
    let parts = [(":write", "{:x 1}", "nil"), (":write", "{:y 2}", "nil"), (":read", "nil", "{:y 2, :x 1}")];
    assert_eq!(told(&parts), Ok(Specification::MultiRegister));
}

#[test]
fn a_typed_value_is_the_one_that_the_history_holds() {
    let recorded = jepsen(&edn_history(&[
        (":write", ":a", "nil"),
        (":write", "\"b\"", "nil"),
        (":write", "false", "nil"),
    ]));
    let typed = |text| recorded.as_spelled(value(text).unwrap()).edn();
    assert_eq!(
        ["a", "b", "c", "false", "true", "{a 1}", "7"].map(typed),
        [":a", "\"b\"", "\"c\"", "false", "true", "{:a 1}", "7"]
    );
    assert_eq!(recorded.as_spelled(Value::Nil), Value::Nil);
}

#[test]
fn functions_have_more_names_than_one() {
    let own = |lines: &[&str]| {
        let lines = lines.iter().map(|line| format!("{{\"p\":0,{line}}}\n")).collect::<String>();
        format!("{{\"format\":\"raftcheck-history\",\"version\":1}}\n{lines}")
    };
    let text = own(&[
        "\"type\":\"invoke\",\"f\":\"SET\",\"value\":1",
        "\"type\":\"ok\",\"value\":\"OK\"",
        "\"type\":\"invoke\",\"f\":\"Cas\",\"value\":[2,3]",
        "\"type\":\"ok\",\"mismatch\":1",
        "\"type\":\"invoke\",\"f\":\"del\"",
        "\"type\":\"ok\"",
        "\"type\":\"invoke\",\"f\":\"Get\"",
        "\"type\":\"ok\",\"value\":null",
    ]);
    let mut recorded = read(Format::Raftcheck, text.as_bytes(), &Reading::default()).unwrap();
    assert_eq!(recorded.functions[0].name, "SET", "a reader keeps the names");
    let specification = Specification::detect(&recorded).unwrap();
    assert_eq!(specification, Specification::Kv);
    specification.settle(&mut recorded, NilReads::Exact).unwrap();
    let operations: Vec<String> = recorded
        .recording
        .operations()
        .map(|o| format!("{} {:?}", o.op.name(), o.reply().unwrap()))
        .collect();
    assert_eq!(operations, ["write Done", "cas Mismatch(Some(1))", "delete Done", "read Value(nil)"]);
}
