//! `raftcheck check --explain` and `--html`: what is said of a verdict, and the page of a history.

use std::path::Path;

use serde_json::json;

use crate::support::{Done, Place, finish, raftcheck};

const HOLDS: i32 = 0;
const VIOLATED: i32 = 1;
const USAGE: i32 = 64;

/// A register that shows a value that was overwritten, beside a write of unknown outcome.
const STALE: &str = "{:type :invoke, :f :write, :value 1, :process 0, :time 1000000}
{:type :ok, :f :write, :value 1, :process 0, :time 2000000}
{:type :invoke, :f :write, :value 2, :process 1, :time 2500000}
{:type :invoke, :f :write, :value 3, :process 0, :time 3000000}
{:type :ok, :f :write, :value 3, :process 0, :time 4000000}
{:type :invoke, :f :read, :value nil, :process 2, :time 5000000}
{:type :ok, :f :read, :value 1, :process 2, :time 6000000}
{:type :info, :f :write, :value 2, :process 1, :time 7000000}
";

fn check(place: &Place, name: &str, text: &str, options: &[&str]) -> Done {
    finish(raftcheck(&["check"]).arg(place.write(name, text)).args(options))
}

/// The output after the verdict.
fn explanation(done: &Done) -> &str {
    done.stdout.split_once("\n\n").map_or("", |(_, explanation)| explanation)
}

#[test]
fn a_violation_is_explained() {
    let place = Place::new();
    let done = check(&place, "history.edn", STALE, &["--explain", "--initial", "0"]).exits(VIOLATED);
    let expected = "\
linearizable: read x -> 1 saw an old value: write x = 3 had replaced 1 before this read began
    process 0  |---a---|       |---b---|
    process 2                                  |---c---|
    a  process 0  1.000 .. 2.000 ms  write x = 1
    b  process 0  3.000 .. 4.000 ms  write x = 3
    c  process 2  5.000 .. 6.000 ms  read x -> 1
  What it demands:
    - Every operation seems to take effect at one instant between its call and its return.
  What the order of time says:
    - a ended at 2.000 ms, before b began at 3.000 ms: so a comes first
    - b ended at 4.000 ms, before c began at 5.000 ms: so b comes first
  What the answers say:
    - c read 1 from x, and of these only a wrote it
  What would make it hold:
    - without b, or without c the others can be explained
    - c reading 3 instead of 1
";
    assert_eq!(explanation(&done), expected, "{done}");
}

#[test]
fn two_times_that_differ_are_not_printed_as_equal() {
    let place = Place::new();
    let close = STALE.replace(":time 5000000", ":time 4000020");
    check(&place, "history.edn", &close, &["--explain"])
        .exits(VIOLATED)
        .prints("b ended at 4.00000 ms, before c began at 4.00002 ms")
        .prints("4.00002 .. 6.00000 ms");
    let equal = STALE.replace(":time 5000000", ":time 4000000");
    check(&place, "history.edn", &equal, &["--explain"])
        .exits(VIOLATED)
        .prints("b ended and c began at 4.000 ms, and the history has them in that order");
}

#[test]
fn the_other_answers_are_explained_too() {
    let place = Place::new();
    let fine = STALE.replace(":read, :value 1", ":read, :value 3");
    let done = check(&place, "history.edn", &fine, &["--explain"]).exits(HOLDS);
    for text in
        ["3 operations answered, 1 of them reads; 1 of unknown outcome", "at most 2 calls open at a time"]
    {
        assert!(explanation(&done).contains(text), "{text}\n{done}");
    }
    let done = check(&place, "history.edn", STALE, &["--explain", "--timeout", "0s"]).exits(2);
    for text in
        ["inconclusive: the time ran out", "How far it came", "What would help", "neither a violation"]
    {
        assert!(explanation(&done).contains(text), "{text}\n{done}");
    }
}

#[test]
fn a_circle_of_transactions_has_arrows() {
    let place = Place::new();
    let text = "{:type :invoke, :f :txn, :value [[:append :x 1]], :process 0}
{:type :ok, :f :txn, :value [[:append :x 1]], :process 0}
{:type :invoke, :f :txn, :value [[:r :x nil]], :process 1}
{:type :ok, :f :txn, :value [[:r :x []]], :process 1}
{:type :invoke, :f :txn, :value [[:r :x nil]], :process 1}
{:type :ok, :f :txn, :value [[:r :x [1]]], :process 1}
";
    let page = place.path().join("page.html");
    let done = check(&place, "history.edn", text, &["--explain", "--html", &page.display().to_string()])
        .exits(VIOLATED);
    assert!(explanation(&done).contains("T1 --rw--> T2 --realtime--> T1"), "{done}");
    let page = read(&page);
    assert!(page.contains("The cycle") && page.contains("T1 read x before T2 appended 1 to it"), "{page}");
}

/// The result of a history with a violation, as JSON.
fn result(place: &Place, text: &str, options: &[&str]) -> serde_json::Value {
    let done = check(place, "history.edn", text, &[options, &["--format", "json"]].concat()).exits(VIOLATED);
    let document: serde_json::Value = serde_json::from_str(&done.stdout).unwrap();
    document["histories"][0]["result"].clone()
}

#[test]
fn a_cycle_does_not_depend_on_the_names_of_its_keys() {
    let place = Place::new();
    let page = place.path().join("page.html");
    for key in ["stock", "stock. T2 read it", "it before T2 was invoked"] {
        let text = r#"{:type :invoke, :f :txn, :value [[:append "KEY" 1] [:r "orders" nil]], :process :ann}
{:type :invoke, :f :txn, :value [[:append "orders" 1] [:r "KEY" nil]], :process :bob}
{:type :ok, :f :txn, :value [[:append "KEY" 1] [:r "orders" [1]]], :process :ann}
{:type :ok, :f :txn, :value [[:append "orders" 1] [:r "KEY" [1]]], :process :bob}
"#
        .replace("KEY", key);
        let found = result(&place, &text, &["--html", &page.display().to_string()]);
        assert_eq!(read(&page).matches("<i>wr</i>").count(), 2, "{key}");
        assert_eq!((&found["kind"]["type"], &found["kind"]["name"]), (&json!("anomaly"), &json!("G1c")));
        let edges = found["kind"]["cycle"].as_array().unwrap().iter();
        let edges = Vec::from_iter(edges.map(|edge| json!([edge["from"], edge["relation"], edge["to"]])));
        assert_eq!(edges, [json!([1, "wr", 2]), json!([2, "wr", 1])], "{found}");
        let first = &found["evidence"][0];
        assert_eq!((&first["actor"]["transaction"], &first["call"]), (&json!(1), &json!(0)), "{found}");
        assert_eq!(first["who"], format!("T1 process {}", first["actor"]["name"].as_str().unwrap()));
    }
}

#[test]
fn transactions_without_invocations_have_the_positions_of_their_completions() {
    let text = "{:type :ok, :f :txn, :value [[:append :z 1]], :process 0}
{:type :ok, :f :txn, :value [[:append :x 1] [:r :y [1]]], :process 1}
{:type :ok, :f :txn, :value [[:append :y 1] [:r :x [1]]], :process 2}
";
    let found = result(&Place::new(), text, &[]);
    let calls = Vec::from_iter(found["evidence"].as_array().unwrap().iter().map(|item| item["call"].clone()));
    assert_eq!(calls, [json!(1), json!(2)], "{found}");
}

#[test]
fn an_initial_value_does_not_shift_the_positions_of_the_calls() {
    let text = "{:type :invoke, :f :write, :value 1, :process 4}
{:type :ok, :f :write, :value 1, :process 4}
{:type :invoke, :f :read, :value nil, :process 5}
{:type :ok, :f :read, :value 7, :process 5}
";
    let found = result(&Place::new(), text, &["--initial", "7"]);
    let evidence = found["evidence"].as_array().unwrap().iter();
    assert_eq!(
        Vec::from_iter(evidence.map(|item| json!([item["actor"], item["call"]]))),
        [
            json!([{ "type": "initial-value" }, null]),
            json!([{ "type": "client", "process": 4 }, 0]),
            json!([{ "type": "client", "process": 5 }, 2]),
        ]
    );
}

fn read(path: &Path) -> String {
    std::fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

#[test]
fn a_page_stands_alone() {
    let place = Place::new();
    let page = place.path().join("page.html");
    let file = page.display().to_string();
    let hostile = STALE.replace(":value 1,", ":value \"</script><img src=x>\",");
    check(&place, "history.edn", &hostile, &["--html", &file]).exits(VIOLATED);
    let text = read(&page);
    assert!(text.starts_with("<!DOCTYPE html>") && text.ends_with("</html>\n"));
    assert!(text.contains("VIOLATED") && text.contains("&lt;/script&gt;&lt;img"), "{text}");
    assert_eq!(text.matches("</script").count(), 2, "the data and the program");
    for loading in ["<img", "<link", "<iframe", "<object", "@import", "url(http"] {
        assert!(!text.contains(loading), "{loading}");
    }
}

#[test]
fn arguments_that_contradict_each_other_are_named() {
    let place = Place::new();
    let history = place.write("history.edn", STALE);
    let both = history.display().to_string();
    let refused: [(&[&str], &str); 9] = [
        (&["--model", "register", "--consistency", "serializable"], "--consistency is for transactions"),
        (&["--model", "list-append", "--initial", "0"], "--initial is for single operations"),
        (&["--model", "list-append", "--input-format", "porcupine-kv"], "has no transactions"),
        (&["--model", "set", "--failed-cas", "drop"], "which has no CAS"),
        (&["--independent", "--input-format", "raftcheck"], "names its keys"),
        (&["--explain", "--format", "json"], "--explain is text for people"),
        (&["--html", &both], "would write over the history"),
        (&["--html", "/"], "this is a directory"),
        (&["--html", "/no-such-directory/page.html"], "there is no directory"),
    ];
    for (options, words) in refused {
        let done = finish(raftcheck(&["check"]).arg(&history).args(options)).exits(USAGE);
        assert!(done.stderr.contains(words), "{options:?}\n{done}");
    }
    assert_eq!(read(&history), STALE, "nothing was written over");
    let done = finish(&mut raftcheck(&["check", &both, &both, "--html", "page.html"])).exits(USAGE);
    assert!(done.stderr.contains("these are 2 paths"), "{done}");
}
