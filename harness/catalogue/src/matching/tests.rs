//! How well words find their entries. `measured/` has questions that are not in the index.

use super::*;
use crate::Catalogue;

/// The names of the entries whose answers a query gets.
fn answered(query: &str) -> Vec<&'static str> {
    let names = match find(query) {
        QueryResult::Named(name) => vec![name],
        QueryResult::Words(understood) => understood.meant,
        QueryResult::Broad(broad) => return vec![&broad.id],
        QueryResult::Near(_) | QueryResult::NoNumber(_) => Vec::new(),
    };
    let entries = |name: &'static str| match Heading::of(name) {
        Some(_) => vec![name],
        None => Catalogue::get().unwrap().named(name).iter().map(|entry| entry.id.as_str()).collect(),
    };
    names.into_iter().flat_map(entries).collect()
}

/// The answered entries, and then the candidates.
fn shown(query: &str) -> Vec<&'static str> {
    let mut shown = answered(query);
    if let QueryResult::Words(understood) = find(query) {
        shown.extend(understood.candidates.iter().map(|heading| heading.id));
    }
    shown
}

#[derive(Debug, Default)]
struct Figures {
    questions: usize,
    at_once: usize,
    among_five: usize,
    wrong: usize,
    off_topic: usize,
    off_topic_answered: usize,
    off_topic_with_candidates: usize,
}

/// Counts and prints the outcomes. A line has the right entries or `-`, a tab, and the question.
fn measure(name: &str, file: &str) -> Figures {
    let mut sum = Figures::default();
    for line in file.lines().filter(|line| !line.starts_with('#') && !line.trim().is_empty()) {
        let (right, query) = line.split_once('\t').unwrap_or_else(|| panic!("no tab in: {line}"));
        let is_right = |id: &&str| right.split(' ').any(|expected| expected == *id);
        let (answered, shown) = (answered(query), shown(query));
        let (is_at_once, is_shown) = (answered.iter().any(is_right), shown.iter().any(is_right));
        let is_wrong = !answered.is_empty() && !is_at_once;
        if is_wrong || !is_shown && right != "-" {
            println!("  {}: {line} -> {shown:?}", if is_wrong { "wrong" } else { "missed" });
        }
        if right == "-" {
            sum.off_topic += 1;
            sum.off_topic_answered += usize::from(is_wrong);
            sum.off_topic_with_candidates += usize::from(!is_wrong && !shown.is_empty());
        } else {
            sum.questions += 1;
            sum.at_once += usize::from(is_at_once);
            sum.among_five += usize::from(is_shown);
            sum.wrong += usize::from(is_wrong);
        }
    }
    let of_all =
        |count: usize| format!("{count} ({:.1} %)", 100.0 * count as f64 / sum.questions.max(1) as f64);
    let [at_once, among_five, wrong] = [sum.at_once, sum.among_five, sum.wrong].map(of_all);
    println!(
        "{name}: {} questions: right at once {at_once}, among five {among_five}, wrong answer {wrong}",
        sum.questions
    );
    let (answered, offered) = (sum.off_topic_answered, sum.off_topic_with_candidates);
    println!("{name}: {} off topic: answered {answered}, with candidates {offered}", sum.off_topic);
    sum
}

#[test]
#[ignore = "measures the file that RAFTCHECK_QUESTIONS names"]
fn manual_measure_a_file() {
    let path = std::env::var("RAFTCHECK_QUESTIONS").expect("RAFTCHECK_QUESTIONS names a file");
    assert!(measure(&path, &std::fs::read_to_string(&path).unwrap()).questions > 0);
}

/// With `--nocapture`, it prints the figures.
#[test]
fn questions_in_other_words_find_their_entries() {
    // The least percentages of right answers, and of right entries among five.
    let sets = [
        ("blind", include_str!("measured/blind.tsv"), 70, 95),
        ("technical", include_str!("measured/technical.tsv"), 45, 96),
        ("vague", include_str!("measured/vague.tsv"), 25, 85),
    ];
    for (sum, at_once, among_five) in
        sets.map(|(name, file, at_once, five)| (measure(name, file), at_once, five))
    {
        assert!(100 * sum.at_once >= at_once * sum.questions, "{sum:?}");
        assert!(100 * sum.among_five >= among_five * sum.questions, "{sum:?}");
        assert!(100 * sum.wrong <= 3 * sum.questions, "{sum:?}");
        assert_eq!(sum.off_topic_answered, 0, "{sum:?}");
        assert!(3 * sum.off_topic_with_candidates <= sum.off_topic, "{sum:?}");
    }
}

#[test]
fn the_blind_questions_are_not_in_the_index() {
    let files = [include_str!("measured/blind.tsv"), include_str!("measured/builders.tsv")];
    let queries = files.into_iter().flat_map(str::lines).filter_map(|line| line.split_once('\t'));
    let known: Vec<_> = queries.filter(|(_, query)| index::known(query).is_some()).collect();
    assert!(known.is_empty(), "{known:?}");
}

#[test]
fn entries_are_found_by_name_number_and_words() {
    for Heading { id, .. } in Heading::listed() {
        assert_eq!(find(id), QueryResult::Named(id));
    }
    for Heading { id, .. } in
        Heading::listed().filter(|heading| heading.id.len() > 6).step_by(testkit::quick_or_full(60, 5))
    {
        // A letter too few.
        let QueryResult::Near(near) = find(&id[..id.len() - 1]) else { panic!("{id}") };
        assert!(near.iter().any(|heading| heading.id == *id), "{id}");
    }
    for (query, id) in
        [("投票信息 丢失", "voted-for-lost"), ("what is a term", "t-term"), ("任期 是什么", "t-term")]
    {
        assert!(shown(query).contains(&id), "{query}: {:?}", shown(query));
    }
    for strange in ["", "----", "日", "\u{0}", "xyzzy plugh", "十十十 半 99999999999 of 0 down"] {
        assert!(answered(strange).is_empty() && shown(strange).len() <= CANDIDATES, "{strange}");
    }
}

#[test]
fn titles_and_questions_as_they_were_asked_find_their_entries() {
    let stride = testkit::quick_or_full(8, 1);
    for heading in Heading::listed().step_by(stride) {
        for language in [suite::Language::Zh, suite::Language::En] {
            assert_eq!(answered(heading.question(language)), [heading.id]);
        }
    }
    for (name, number) in Catalogue::get().unwrap().numbers().step_by(stride) {
        let shown = shown(&number.question.zh);
        assert!(
            shown.first().is_some_and(|id| number.entries.iter().any(|entry| entry == id)),
            "{name}: {shown:?}"
        );
    }
}

/// The question that somebody in trouble is looking for is the first, or at least among the few that are named.
#[test]
fn people_in_trouble_find_their_question() {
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
        ("stale read", "stale-reads"),
        ("写入超时", "cas-unknown"),
    ] {
        assert_eq!(shown(query).first(), Some(&wanted), "{query}: {:?}", shown(query));
    }
    for (query, wanted) in [
        ("my cluster has no leader", "majority-down"),
        ("lost data after a power failure", "power-loss-whole-rack"),
        ("a write timed out, was it applied?", "ghost-write"),
        ("node does not rejoin after restart", "node-rejoin-catchup"),
    ] {
        assert!(shown(query).contains(&wanted), "{query}: {:?}", shown(query));
    }
}

#[test]
fn a_report_gets_the_symptom_and_a_hypothesis_gets_the_question_about_its_cause() {
    for (report, symptom, hypothesis, cause) in [
        (
            "why does my leader still acknowledge writes after I cut it off",
            "minority-acknowledges-writes",
            "what happens to the writes of a leader that is cut off in a minority",
            "minority-leader-writes",
        ),
        (
            "我的请求为什么执行了两次",
            "write-applied-twice",
            "如果客户端重试，会不会执行两次",
            "retry-duplicate",
        ),
    ] {
        assert_eq!(shown(report).first(), Some(&symptom), "{report}: {:?}", shown(report));
        assert_eq!(shown(hypothesis).first(), Some(&cause), "{hypothesis}: {:?}", shown(hypothesis));
    }
}

#[test]
fn synonyms_in_both_languages_have_the_same_concepts() {
    let of = |text| concepts::concepts(&terms::words(text));
    assert_eq!(of("the primary rebooted"), [["leader"], ["restart"]]);
    assert_eq!(of("主节点重启了"), of("the primary rebooted"));
    // The longest phrase counts, and the mere beginning of one does not.
    assert_eq!(of("step down"), [["step-down"]]);
    assert_eq!(of("step by step it went down"), [["crash"]]);
}

#[test]
fn the_lexicon_lists_each_concept_once_and_no_phrase_twice_in_it() {
    let mut names = std::collections::BTreeSet::new();
    for (concept, phrases) in concepts::listed() {
        assert!(names.insert(concept), "concepts.txt has two lines for {concept}");
        let mut seen = std::collections::BTreeSet::new();
        for phrase in phrases.split(',') {
            assert!(!terms::words(phrase).is_empty(), "{concept} has an empty phrase");
            assert!(seen.insert(terms::fingerprint(phrase)), "{concept} already matches `{phrase}`");
        }
    }
}

#[test]
fn a_negation_reaches_only_the_faults_that_follow_it_in_its_clause() {
    let cues: Cues = crate::data::CUES.read().unwrap();
    for (text, left) in [
        ("elections although no node has crashed", "elections although no node has"),
        ("no crashes or partitions, but a slow disk", "but a slow disk"),
        ("the disk is not full but slow", "the disk, but slow"),
        ("没有发生网络分区", "没 有 发 生 网 络"),
    ] {
        assert_eq!(negation::Affirmed::read(text, &cues).text, left);
    }
    for text in [
        "no, the leader crashed",
        "no leader after a crash",
        "does it not crash?",
        "no space left",
        "有没有分区",
    ] {
        let affirmed = negation::Affirmed::read(text, &cues);
        assert_eq!((affirmed.text.as_str(), affirmed.denied.len()), (text, 0));
    }
}

#[test]
fn numbers_tell_whether_a_majority_is_left() {
    let most = [
        "three of five are down",
        "Seven nodes, four die",
        "we killed 2 of our 4 servers",
        "only 2 out of 5 are still up",
        "more than half crashed",
        "less than half are alive",
        "五个节点挂了三个",
        "十一台坏了六台",
        "七台只剩三台",
        "一个三节点集群挂了两台",
        "三挂二",
        "超过一半的节点挂了",
    ];
    let few = [
        "two of five are down",
        "five nodes, three survive",
        "kill one of three",
        "is data lost if a minority of the nodes is down",
        "fewer than half crashed",
        "五台挂了两台",
        "二十一台宕了十台",
        "不超过半数节点挂了",
        "不到一半的节点挂了",
    ];
    let neither = [
        "three or five nodes?",
        "3 nodes were down for 10 seconds",
        "we grew from 3 to 5 and it crashed",
        "一主两从，主挂了",
        "kill -9 on 3 nodes",
        "one server, one crash",
        "do six nodes survive more failures than five",
        "四台比三台能多挂一台吗",
    ];
    for (texts, share) in [
        (&most[..], Some(Share::Most)),
        (&few, Some(Share::Few)),
        (&neither, None),
        (&["一个集群挂了三台"], Some(Share::Untold)),
    ] {
        for text in texts {
            assert_eq!(share_of(text), share, "{text}");
        }
    }
}

#[test]
fn a_close_wording_is_answered_unless_a_small_word_turns_it_around() {
    for (close, turned, id) in [
        ("three of five are down", "two of five are down", "majority-down"),
        ("五个节点挂了三个还能写吗", "五个节点挂了两个还能写吗", "majority-down"),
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
        assert_eq!(answered(close), [id], "{close}: {:?}", shown(close));
        assert!(!answered(turned).contains(&id), "{turned}");
    }
}

#[test]
fn a_question_of_two_parts_gets_two_answers() {
    for query in [
        "What is split brain? Can a follower serve reads?",
        "what is split brain and can a follower serve reads",
        "从节点可以读吗，什么是脑裂",
    ] {
        let shown = shown(query);
        assert!(shown.contains(&"t-split-brain") && shown.contains(&"follower-read"), "{query}: {shown:?}");
    }
    let both =
        answered("What if the master's drive fills up, and what if someone sets the clock back an hour?");
    assert_eq!(both, ["disk-full-leader", "clock-jump-forward-back"]);
    assert_eq!(answered("What if the master's drive fills up? Is that bad?"), ["disk-full-leader"]);
}

#[test]
fn a_broad_question_gives_way_to_that_of_the_store_which_it_names() {
    assert_eq!(answered("is acmedb linearizable"), ["linearizable"]);
    assert_eq!(answered("are zookeeper reads linearizable"), ["real-zookeeper"]);
}

#[test]
fn a_note_is_found_by_its_name_only() {
    assert_eq!(find("t-links"), QueryResult::Named("t-links"));
    assert!(!shown("some links to reading material on Raft").contains(&"t-links"));
    assert!(Heading::listed().all(|heading| !["t-links", "t-project-specific"].contains(&heading.id)));
}
