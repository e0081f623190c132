//! The catalogue as it is carried: every file is read, every number leads somewhere.

use std::fs;
use std::path::Path;

use super::*;

fn catalogue() -> &'static Catalogue {
    Catalogue::get().unwrap_or_else(|problem| panic!("{problem}"))
}

/// How many questions were found.
const NUMBERS: usize = 333;

#[test]
fn every_number_leads_to_an_entry() {
    let catalogue = catalogue();
    assert_eq!(catalogue.numbers().count(), NUMBERS);
    for (number, question) in catalogue.numbers() {
        assert!(!question.entries.is_empty(), "{number} leads nowhere");
        let QueryResult::Entries(found) = catalogue.find(number) else { panic!("{number} is not found") };
        assert_eq!(found.len(), question.entries.len());
        for entry in found {
            assert!(entry.asked.iter().any(|asked| asked == number));
        }
    }
}

#[test]
fn every_entry_is_asked_by_a_number_that_exists() {
    for entry in catalogue().entries() {
        for number in &entry.asked {
            assert!(catalogue().number(number).is_some(), "{} names {number}", entry.id);
        }
        if let EntryAnswer::Words { see, .. } = &entry.answer {
            assert!(!entry.asked.is_empty(), "{} answers nobody", entry.id);
            assert!(see.iter().all(|id| *id != entry.id));
        }
        for text in [&entry.question.zh, &entry.question.en] {
            assert!(!text.trim().is_empty(), "{}", entry.id);
        }
    }
}

#[test]
fn entries_are_found_by_name_number_and_words() {
    let catalogue = catalogue();
    for entry in catalogue.entries() {
        let QueryResult::Entries(found) = catalogue.find(&entry.id) else { panic!("{}", entry.id) };
        assert_eq!(found[0].id, entry.id);
        // A letter too few.
        let short = &entry.id[..entry.id.len() - 1];
        let near = all(catalogue.find(short));
        assert!(!near.is_empty() && near.len() <= search::CANDIDATES, "{short}");
    }
    let first = |query: &str| {
        all(catalogue.find(query)).iter().map(|entry| entry.question.en.clone()).collect::<Vec<_>>()
    };
    for (query, word) in [("投票信息 丢失", "vote"), ("what is a term", "term"), ("任期 是什么", "term")]
    {
        assert!(first(query).iter().any(|question| question.contains(word)), "{query}: {:?}", first(query));
    }
    for strange in ["", "----", "日", "\u{0}", "xyzzy plugh"] {
        let found = all(catalogue.find(strange));
        assert!(found.len() <= search::CANDIDATES, "{strange}");
    }
}

/// The question that somebody in trouble is looking for is the first, or at least among the few that are named.
#[test]
fn people_in_trouble_find_their_question() {
    let found = |query: &str| -> Vec<&str> {
        all(catalogue().find(query)).iter().map(|entry| entry.id.as_str()).collect()
    };
    for (query, wanted) in [
        ("disk hangs", "slow-disk-leader"),
        ("disk stall", "slow-disk-leader"),
        ("磁盘卡住", "slow-disk-leader"),
        ("we are out of disk space", "disk-full-leader"),
        ("磁盘满了", "disk-full-leader"),
        ("split brain", "t-split-brain"),
        ("脑裂", "t-split-brain"),
        ("the leader keeps changing", "fewer-elections"),
        ("频繁选举", "fewer-elections"),
        ("选不出主", "majority-down"),
        ("half of the nodes crashed", "majority-down"),
        ("clock drift", "clock-jump-forward-back"),
        ("时钟漂移", "clock-jump-forward-back"),
        ("stale read", "read-lagging-follower"),
        ("写入超时", "cas-unknown"),
    ] {
        assert_eq!(found(query).first(), Some(&wanted), "{query}: {:?}", found(query));
    }
    for (query, wanted) in [
        ("my cluster has no leader", "majority-down"),
        ("lost data after a power failure", "power-loss-whole-rack"),
        ("a write timed out, was it applied?", "ghost-write"),
        ("node does not rejoin after restart", "node-rejoin-catchup"),
    ] {
        assert!(found(query).contains(&wanted), "{query}: {:?}", found(query));
    }
}

/// The names of the entries that a query gets without an error.
fn shown(query: &str) -> Vec<&'static str> {
    match catalogue().find(query) {
        QueryResult::Entries(found) | QueryResult::Unclear(found) => {
            found.iter().map(|entry| entry.id.as_str()).collect()
        }
        _ => Vec::new(),
    }
}

#[test]
fn titles_and_questions_as_they_were_asked_find_their_entries() {
    for entry in catalogue().entries() {
        assert_eq!(answered(&entry.question.en), [&entry.id]);
        assert_eq!(answered(&entry.question.zh), [&entry.id]);
    }
    let is_found = |number: &super::Number| {
        shown(&number.question.zh).first().is_some_and(|id| number.entries.iter().any(|entry| entry == id))
    };
    let missed: Vec<&str> =
        catalogue().numbers().filter(|(_, number)| !is_found(number)).map(|(name, _)| name).collect();
    assert!(missed.is_empty(), "{missed:?}");
}

#[test]
fn questions_in_other_words_find_their_entries() {
    let wordings = include_str!("wordings.txt").lines().filter_map(|line| line.split_once(" | "));
    let ranks: Vec<(&str, Option<usize>)> = wordings
        .map(|(query, right)| {
            (query, shown(query).iter().position(|id| right.split(' ').any(|one| one == *id)))
        })
        .collect();
    let among = |first| ranks.iter().filter(|(_, rank)| rank.is_some_and(|rank| rank < first)).count();
    assert!(among(1) >= 50 && among(5) >= 58, "{} and {}: {ranks:?}", among(1), among(5));
}

/// The names of the entries whose answers a query gets.
fn answered(query: &str) -> Vec<&'static str> {
    match catalogue().find(query) {
        QueryResult::Entries(found) => found.iter().map(|entry| entry.id.as_str()).collect(),
        _ => Vec::new(),
    }
}

/// With `--nocapture`, it prints the figures of each half.
#[test]
fn questions_in_other_words_get_no_wrong_answer() {
    for (name, file) in [("everyday", include_str!("everyday.txt")), ("close", include_str!("wordings.txt"))]
    {
        let rows: Vec<(&str, &str)> = file.lines().filter_map(|line| line.split_once(" | ")).collect();
        for half in [0, 1] {
            let mut counts: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
            for (query, right) in rows.iter().skip(half).step_by(2) {
                let is_right = |entry: &&CatalogueEntry| right.split(' ').any(|id| id == entry.id);
                let outcome = match (catalogue().find(query), *right) {
                    (QueryResult::Entries(found), _) if found.iter().any(is_right) => "answered",
                    (QueryResult::Entries(_), _) => "wrong",
                    (QueryResult::Unclear(_), "-") => "unrelated, with candidates",
                    (_, "-") => "unrelated, nothing fits",
                    (QueryResult::Unclear(found), _) if found.iter().any(is_right) => "among the candidates",
                    (QueryResult::Unclear(_), _) => "not among the candidates",
                    _ => "nothing fits",
                };
                counts.entry(outcome).or_default().push(query);
            }
            let figures: Vec<_> = counts.iter().map(|(outcome, queries)| (outcome, queries.len())).collect();
            println!("{name}, half {half}: {figures:?}");
            assert_eq!(counts.get("wrong"), None);
            let astray = counts.get("unrelated, with candidates");
            assert!(astray.is_none_or(|queries| queries.len() <= 1), "{astray:?}");
        }
    }
}

#[test]
fn a_close_wording_is_answered_unless_a_small_word_turns_it_around() {
    for (close, turned, id) in [
        (
            "what happens if more than half of the servers crash",
            "what happens if less than half of the servers crash",
            "majority-down",
        ),
        ("超过半数节点挂了怎么办", "不超过半数节点挂了怎么办", "majority-down"),
        ("can replicas serve reads", "can leaders serve reads", "follower-read"),
        (
            "three servers, one crashes (leader or follower)",
            "one server, three crash (leader or follower)",
            "one-of-three-down",
        ),
        (
            "how many servers should my cluster have",
            "how many clients should my cluster have",
            "cluster-size-cost",
        ),
    ] {
        assert_eq!(answered(close), [id], "{close}");
        assert!(!answered(turned).contains(&id), "{turned}");
    }
}

#[test]
fn each_part_of_a_question_has_a_candidate_and_none_is_answered_alone() {
    for query in [
        "What is split brain? Can a follower serve reads?",
        "what is split brain and can a follower serve reads",
        "从节点可以读吗，什么是脑裂",
    ] {
        assert!(answered(query).is_empty(), "{query}");
        let first = &shown(query)[..2];
        assert!(first.contains(&"t-split-brain") && first.contains(&"follower-read"), "{query}: {first:?}");
    }
}

#[test]
fn every_cell_has_its_situation_in_words() {
    for entry in catalogue().entries() {
        let mut cells: Vec<&String> =
            entry.runs().iter().flat_map(|runs| &runs.suite.suites).flat_map(|suite| &suite.cell).collect();
        cells.sort();
        let described: Vec<&String> =
            catalogue().cells.get(&entry.id).into_iter().flat_map(|cells| cells.keys()).collect();
        assert_eq!(cells, described, "{} in index-cells.yaml", entry.id);
    }
}

fn all(found: QueryResult<'static>) -> Vec<&'static CatalogueEntry> {
    match found {
        QueryResult::Entries(found) | QueryResult::Unclear(found) | QueryResult::Near(found) => found,
        QueryResult::Nothing | QueryResult::NoNumber(_) => Vec::new(),
    }
}

#[test]
fn a_number_that_does_not_exist_is_no_word_to_search_for() {
    for short in ["s1-23", "S1-0023", " S1-23 "] {
        let QueryResult::Entries(found) = catalogue().find(short) else {
            panic!("{short} is not understood")
        };
        assert!(found.iter().all(|entry| entry.asked.iter().any(|asked| asked == "S1-023")), "{short}");
    }
    let last =
        catalogue().numbers().map(|(number, _)| number).filter(|number| number.starts_with("S1-")).last();
    for wrong in ["S1-9999", "S1-", "s1-abc", "S1-99999999999"] {
        let QueryResult::NoNumber(Some((first, to))) = catalogue().find(wrong) else {
            panic!("{wrong} means something")
        };
        assert_eq!((first, Some(to)), ("S1-001", last));
    }
    assert!(matches!(catalogue().find("S99-1"), QueryResult::NoNumber(None)));
}

/// A question's file holds all that the question needs. A special case for it in Rust would make its answer worthless.
#[test]
fn no_source_names_a_question() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut sources = Vec::new();
    for folder in
        ["src", "checker/src", "cluster/src", "nemesis/src", "raftkv/src", "stores/src", "workloads/src"]
    {
        collect(&root.join(folder), &mut sources);
    }
    assert!(sources.len() > 100, "{}", sources.len());
    // A name of one word is also a word of the language.
    let ids = catalogue().entries().map(|entry| entry.id.as_str()).filter(|id| id.matches('-').count() >= 2);
    let ids: Vec<&str> = ids.collect();
    for source in sources {
        let text = fs::read_to_string(&source).expect("a source can be read");
        // The language page's examples are whole suites; a test that reads them names them.
        let code: String = text.lines().filter(|line| !line.trim_start().starts_with("//")).collect();
        for id in &ids {
            assert!(!code.contains(id), "{} names the question {id}", source.display());
        }
    }
}

fn collect(folder: &Path, found: &mut Vec<std::path::PathBuf>) {
    for entry in fs::read_dir(folder).expect("the sources can be listed") {
        let path = entry.expect("the sources can be listed").path();
        if path.is_dir() {
            collect(&path, found);
        } else if path.extension().is_some_and(|extension| extension == "rs") && !path.ends_with("tests.rs") {
            found.push(path);
        }
    }
}
