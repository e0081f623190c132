//! Questions in the words of operators, and the rows that they reach on a store.

use catalogue::{QueryResult, Understood, find};

use super::*;

/// Questions that are not in the index. A line has the right entries or `-`, a tab, and the question.
const BUILDERS: &str = include_str!("../../../../../harness/catalogue/src/matching/measured/builders.tsv");
const MEASURED: [&str; 5] = [
    BUILDERS,
    include_str!("../../../../../harness/catalogue/src/matching/measured/blind.tsv"),
    include_str!("../../../../../harness/catalogue/src/matching/measured/technical.tsv"),
    include_str!("../../../../../harness/catalogue/src/matching/measured/vague.tsv"),
    include_str!("operators.tsv"),
];

fn subject(nodes: Option<u16>) -> Subject {
    crate::cli::ask::subject(Some("etcd-gateway".as_ref()), &[], nodes).unwrap()
}

/// What a text means, and else its candidates.
fn chosen(query: &str) -> Result<Chosen, Vec<&'static str>> {
    match find(query) {
        QueryResult::Named(name) => Ok(Chosen { names: vec![name.to_owned()], ..Chosen::default() }),
        QueryResult::Broad(broad) => Ok(Chosen { broad: Some(broad), ..Chosen::default() }),
        QueryResult::Words(Understood { meant, candidates }) if meant.is_empty() => {
            Err(candidates.iter().map(|heading| heading.id).collect())
        }
        QueryResult::Words(Understood { meant, .. }) => Ok(Chosen {
            names: meant.into_iter().map(str::to_owned).collect(),
            is_in_words: true,
            ..Chosen::default()
        }),
        QueryResult::Near(_) | QueryResult::NoNumber(_) => Err(Vec::new()),
    }
}

/// The questions of a text with their rows on a store, and else its candidates.
fn outcome(
    index: &BlackBoxIndex,
    query: &str,
    subject: &mut Subject,
) -> Result<Vec<Question>, Vec<&'static str>> {
    Ok(of_chosen(index, &chosen(query)?, Some(query), subject).unwrap())
}

fn only_question(index: &BlackBoxIndex, query: &str, subject: &mut Subject) -> Question {
    let mut questions =
        outcome(index, query, subject).unwrap_or_else(|open| panic!("{query} may mean {open:?}"));
    assert_eq!(questions.len(), 1, "{query}");
    questions.remove(0)
}

/// The size of the cluster, the relation, and the rows.
fn reached(index: &BlackBoxIndex, query: &str, nodes: Option<u16>) -> (Option<u16>, Relation, Vec<String>) {
    let mut subject = subject(nodes);
    let question = only_question(index, query, &mut subject);
    (subject.nodes, question.relation, question.rows.iter().map(Row::id).collect())
}

fn broad(index: &BlackBoxIndex, query: &str) -> Option<Question> {
    Some(of_broad(index, chosen(query).ok()?.broad?))
}

#[test]
fn a_store_of_any_size_gets_the_question_of_an_empty_folder() {
    let index = BlackBoxIndex::read().unwrap();
    let stores = [subject(None), subject(Some(5))];
    let queries = MEASURED.into_iter().flat_map(str::lines).filter_map(|line| line.split_once('\t'));
    for ((_, query), store) in queries.step_by(testkit::quick_or_full(4, 1)).zip(stores.iter().cycle()) {
        let Ok(chosen) = chosen(query) else { continue };
        let best = |name: &String| match Heading::of(name) {
            Some(_) => name.clone(),
            None => Catalogue::part(&[name]).unwrap().number(name).unwrap().best.clone(),
        };
        let without_store = chosen.names.iter().map(best).chain(chosen.broad.map(|broad| broad.id.clone()));
        let questions = of_chosen(&index, &chosen, Some(query), &mut store.clone()).unwrap();
        let with_store = Vec::from_iter(questions.into_iter().map(|question| question.id));
        assert_eq!(with_store, Vec::from_iter(without_store), "{query}");
    }
}

#[test]
fn the_scenario_of_another_question_is_named_and_not_run() {
    let index = BlackBoxIndex::read().unwrap();
    for (query, id, closest, mismatch) in [
        (
            "is it ok to add three nodes in one go",
            "membership-direct-vs-joint",
            "config-change-in-partition",
            None,
        ),
        ("the disks of all nodes are slow", "slow-disk-leader", "slow-disk-leader", Some(Mismatch::Count)),
    ] {
        let question = only_question(&index, query, &mut subject(None));
        assert_eq!((question.id.as_str(), question.rows.len(), question.mismatch), (id, 0, mismatch));
        assert_eq!(question.closest.unwrap().question, closest);
    }
}

#[test]
fn a_count_reaches_the_row_for_the_size_of_the_cluster() {
    let index = BlackBoxIndex::read().unwrap();
    for (query, nodes, row) in [
        ("what if two nodes lose power", 3, "correlated-failure-3-of-5/majority"),
        ("what if two nodes lose power", 5, "correlated-failure-3-of-5/minority"),
        ("what if two nodes lose power", 2, "power-loss-whole-rack/all"),
        ("两台机器断电会怎样", 3, "correlated-failure-3-of-5/majority"),
        ("two servers are down", 3, "majority-down/majority"),
        ("two servers are down", 5, "one-of-three-down/minority"),
        ("what if the leader crashes", 3, "unavailability-during-election/leader"),
        ("a follower has a slow disk", 3, "slow-disk-leader/follower"),
    ] {
        assert_eq!(reached(&index, query, Some(nodes)).2, [row], "{query}, with {nodes} nodes");
    }
}

#[test]
fn a_size_in_the_question_becomes_that_of_the_cluster_unless_one_is_given() {
    let index = BlackBoxIndex::read().unwrap();
    let rows = vec!["majority-down/majority".to_owned()];
    assert_eq!(reached(&index, "three of five are down", None), (Some(5), Relation::Same, rows.clone()));
    assert_eq!(reached(&index, "three of five are down", Some(3)), (Some(3), Relation::Same, rows));
}

#[test]
fn a_rule_leads_to_the_closest_scenario_that_the_store_can_run() {
    let index = BlackBoxIndex::read().unwrap();
    let (_, relation, rows) = reached(&index, "must votedFor be persisted?", Some(3));
    assert_eq!(relation, Relation::Rule);
    assert_eq!(rows, ["voted-for-lost/follower", "amnesia-one-of-three/follower"]);
}

#[test]
fn each_title_of_the_list_finds_its_scenario() {
    let index = BlackBoxIndex::read().unwrap();
    for row in index.rows() {
        for title in [&row.title.en, &row.title.zh] {
            assert_eq!(chosen(title).unwrap().names, [row.question.as_str()]);
        }
    }
}

/// With `--nocapture`, it prints the figures.
#[test]
fn the_words_of_operators_reach_the_right_rows_or_get_candidates() {
    let index = BlackBoxIndex::read().unwrap();
    let (mut right, mut open, mut wrong) = (0, 0, Vec::new());
    for line in include_str!("operators.tsv").lines().filter(|line| !line.starts_with('#')) {
        let (labels, query) = line.split_once('\t').unwrap();
        let is_label = |id: &str| labels.split(' ').any(|label| label == id);
        let is_right = |question: &Question| {
            is_label(&question.id)
                || (!question.rows.is_empty()
                    && question.rows.iter().all(|row| is_label(&row.question) || is_label(&row.id())))
        };
        match outcome(&index, query, &mut subject(None)) {
            Ok(questions) if questions.iter().all(is_right) => right += 1,
            Ok(questions) if is_label("?") && questions.iter().all(|question| question.rows.is_empty()) => {}
            Ok(questions) => wrong.push(format!("{line} -> {}", questions[0].id)),
            Err(_) if is_label("?") => {}
            Err(_) => open += 1,
        }
    }
    println!("right {right}, candidates {open}, wrong {}", wrong.len());
    assert!(wrong.is_empty(), "{wrong:#?}");
    assert!(right >= 4 * open, "{right} were answered, and {open} got candidates");
}

#[test]
fn the_rows_hit_what_the_words_say_is_hit() {
    let index = BlackBoxIndex::read().unwrap();
    for (query, row) in [
        ("do we lose data if the leader crashes", "unavailability-during-election/leader"),
        ("所有节点重启", "restart-all-recovers/all"),
        ("do we lose commits in a failover", "unavailability-during-election/leader"),
        ("we have three nodes, and the leader crashes", "unavailability-during-election/leader"),
        ("does the leader hang if a follower dies", "one-of-three-down/follower"),
        ("the leader and one follower crash", "majority-down/majority"),
        (
            "we replaced the failed disk of a secondary",
            "amnesia-one-of-three/follower amnesia-one-of-three/worst-case",
        ),
        ("the connection between the two data centers is down", "minority-leader-writes/leader"),
        ("一主两从，主节点挂了", "unavailability-during-election/leader"),
    ] {
        let (nodes, _, rows) = reached(&index, query, None);
        assert_eq!((nodes, rows.join(" ").as_str()), (None, row), "{query}");
    }
}

#[test]
fn a_question_that_names_a_fault_is_not_broad() {
    let index = BlackBoxIndex::read().unwrap();
    let id = |query| broad(&index, query).map(|question| question.id);
    for (query, wanted) in [
        ("can I lose acknowledged writes", "lost-writes"),
        ("can my store lose data", "lost-writes"),
        ("会丢数据吗", "lost-writes"),
        ("can reads be stale", "stale-reads"),
        ("how long is a failover", "failover-time"),
    ] {
        assert_eq!(id(query).as_deref(), Some(wanted), "{query}");
    }
    for query in [
        "断电会丢数据吗",
        "can follower reads be stale",
        "do I lose data if it floods",
        "my acknowledged write disappeared",
        "",
        "!",
    ] {
        assert_eq!(id(query), None, "{query}");
    }
}

#[test]
fn a_named_fault_outweighs_its_symptom() {
    let index = BlackBoxIndex::read().unwrap();
    for (query, row) in [
        ("does a long GC pause on the leader cause stale reads", "zombie-leader-resume/leader"),
        ("can a frozen leader serve stale reads", "zombie-leader-resume/leader"),
        ("leader 长时间 GC 停顿会导致脏读吗", "zombie-leader-resume/leader"),
        ("do writes time out when the leader is paused", "zombie-leader-resume/leader"),
        ("does a long GC pause on the leader cause split brain", "zombie-leader-resume/leader"),
        ("is my store linearizable if the leader is paused", "zombie-leader-resume/leader"),
        ("can I get stale reads if the leader crashes", "unavailability-during-election/leader"),
        ("do writes time out when the leader is partitioned", "minority-leader-writes/leader"),
        ("can a partition cause stale reads", "read-local-deposed-leader/leader"),
        ("can a power failure cause stale reads", "power-loss-whole-rack/all"),
        ("does a slow disk on a follower cause stale reads", "slow-disk-leader/follower"),
        ("can clock skew cause stale reads", "lease-read-clock/leader"),
        ("my write timed out, did it fail", "ghost-write/followers-paused"),
    ] {
        assert_eq!(reached(&index, query, None).2, [row], "{query}");
    }
}

#[test]
fn linearizability_is_decided_by_the_rows_on_stale_reads_and_lost_writes() {
    let index = BlackBoxIndex::read().unwrap();
    let rows = |query: &str| -> std::collections::BTreeSet<String> {
        broad(&index, query).iter().flat_map(|question| &question.rows).map(Row::id).collect()
    };
    let both = &rows("stale-reads") | &rows("lost-writes");
    for query in [
        "is my store linearizable",
        "is it strongly consistent?",
        "is my database correct",
        "我的存储满足线性一致性吗",
        "这个数据库正确吗",
    ] {
        assert_eq!(rows(query), both, "{query}");
    }
    for query in [
        "what is linearizability",
        "什么是线性一致性",
        "t-linearizability",
        "is it eventually consistent",
        "is it consistent after a power failure",
    ] {
        assert!(rows(query).is_empty(), "{query}");
    }
}

/// How the questions of a file have fared.
#[derive(Debug, Default)]
struct Figures {
    right: usize,
    first_candidate: usize,
    missed: Vec<String>,
    wrong: Vec<String>,
    /// The questions that no entry fits, and that got no answer.
    unanswered: usize,
}

/// Counts and prints the outcomes. A question also counts as right if its scenario answers a right one.
fn measure(file: &str) -> Figures {
    let index = BlackBoxIndex::read().unwrap();
    let mut sum = Figures::default();
    for (labels, query) in file.lines().filter_map(|line| line.split_once('\t')) {
        let is_right = |id: &str| {
            let experiment = |label| index.link(label).filter(|link| link.relation == Relation::Same);
            let is_measured_by = |label| experiment(label).is_some_and(|link| link.targets[0] == id);
            labels.split(' ').any(|label| label == id || is_measured_by(label))
        };
        let ids =
            |questions: Vec<Question>| Vec::from_iter(questions.into_iter().map(|question| question.id));
        match outcome(&index, query, &mut subject(None)).map(ids) {
            Ok(ids) if ids.iter().any(|id| is_right(id)) => sum.right += 1,
            Ok(ids) => sum.wrong.push(format!("{query} -> {ids:?}")),
            Err(_) if labels == "-" => sum.unanswered += 1,
            Err(ids) if ids.first().is_some_and(|id| is_right(id)) => sum.first_candidate += 1,
            Err(ids) => sum.missed.push(format!("{query} -> {ids:?}")),
        }
    }
    let Figures { right, first_candidate, missed, wrong, unanswered } = &sum;
    missed.iter().for_each(|line| println!("  missed: {line}"));
    wrong.iter().for_each(|line| println!("  wrong: {line}"));
    let [missed, wrong] = [missed, wrong].map(Vec::len);
    println!(
        "right {right}, first candidate {first_candidate}, missed {missed}, wrong {wrong}, rightly unanswered {unanswered}"
    );
    sum
}

#[test]
#[ignore = "measures the file that RAFTCHECK_QUESTIONS names"]
fn manual_measure_a_file_by_first_candidates() {
    let path = std::env::var("RAFTCHECK_QUESTIONS").expect("RAFTCHECK_QUESTIONS names a file");
    let sum = measure(&std::fs::read_to_string(path).unwrap());
    assert!(sum.right + sum.first_candidate > 0);
}

/// With `--nocapture`, it prints the figures.
#[test]
fn the_words_of_builders_find_their_questions() {
    let sum = measure(BUILDERS);
    assert!(sum.wrong.is_empty(), "{sum:#?}");
    assert!(sum.right + sum.first_candidate >= 9 * sum.missed.len(), "{sum:#?}");
}

#[test]
fn a_denied_fault_is_not_planned() {
    let index = BlackBoxIndex::read().unwrap();
    for query in [
        "why does my cluster keep electing new leaders when nothing has crashed",
        "what happens to the leader if there is no partition",
        "the leader has not crashed, so why is there an election",
        "can the leader change without a crash or a network partition",
        "no node was restarted, and a follower is behind",
        "how long should the election timeout be if nothing crashes",
        "没有分区，leader 会怎样",
        "leader 没有宕机，为什么会重新选举",
        "没有任何节点断电，数据会丢吗",
    ] {
        let questions = outcome(&index, query, &mut subject(None)).unwrap_or_default();
        let rows = Vec::from_iter(questions.iter().flat_map(|question| &question.rows).map(Row::id));
        assert!(rows.is_empty(), "{query}: {rows:?}");
    }
    for (query, row) in [
        ("nothing has crashed, but the leader is partitioned", "minority-leader-writes/leader"),
        ("no node is down, but the leader is partitioned", "minority-leader-writes/leader"),
        ("没有分区，只是 leader 宕机了", "unavailability-during-election/leader"),
        ("what if the leader crashes and no follower is down", "unavailability-during-election/leader"),
        ("a follower has no space left on its disk", "disk-full-leader/follower"),
    ] {
        assert_eq!(reached(&index, query, None).2, [row], "{query}");
    }
}
