//! Every answer opens with a statement that names its subject.
//!
//! A question is matched by its topic, so the user may have asked the opposite of the catalogue's own wording. A "yes", or an "it"
//! that stands for something in that wording, would then be wrong.

use answers::{Answer, Calibration};
use catalogue::Catalogue;
use catalogue::black_box::BlackBoxIndex;
use regex::Regex;
use suite::Language;

/// Openings that only make sense as the reply to one question.
const REPLIES: [&str; 11] = [
    r"^(Yes|No|Never|Always|Usually|Sometimes|Maybe|Partly)[.,:;!]",
    r"^(It|Its|They|Their|That|These|Those|Not|Only|Safe|Unsafe|Because|So|But)[ .,:]",
    r"^(Neither|Both|None|One)([.,:]| (is|are|may|can|of them) )",
    r"^This (is|depends|does|can|works|holds) ",
    r"^[^.]*, (yes|no)[.,:;]",
    r"^[^.]*, (it|this) is (un)?safe[.,:]",
    r"^With(out)? [^.,]* (it|this) is (un)?safe[.,:]",
    r"^(是|不是|能|不能|会|不会|可以|不可以|可能|不行|不必|不够|不一定|不影响|有影响|要|不要|需要|不需要|必须|应当|只能|都|因为)",
    r"^(它|那|这(是|取决|样|就|些))",
    r"^(始终|照常|一般)?不?安全[，：。；]",
    r"^[^，：。；]*[^机社]((不|才|就)?(会|能|可以)|是的)[：。；]",
];

/// The texts that open with a reply.
pub(super) fn replies<'t>(texts: impl IntoIterator<Item = &'t str>) -> Vec<&'t str> {
    let reply = Regex::new(&REPLIES.join("|")).unwrap();
    texts.into_iter().filter(|text| reply.is_match(text.trim_start())).collect()
}

#[test]
fn a_reply_is_told_from_a_statement() {
    let bare = [
        "Yes. Reads are fresh.",
        "No, it stalls.",
        "It does.",
        "It is safe, but slow.",
        "Not at all.",
        "Only if the log is synced.",
        "Never.",
        "In general, no.",
        "Without a checksum it is unsafe, because garbage gets in.",
        "Safe if the followers are up to date.",
        "能：只应用已提交的日志。",
        "不会。",
        "是的，前提是有去重。",
        "可以。",
        "安全，但是很慢。",
        "它会重新参选。",
        "没有 PreVote 会：term 不断增大。",
    ];
    assert_eq!(replies(bare), bare);
    let statements = [
        "No acknowledged write was lost.",
        "Applying an entry before it is committed is unsafe.",
        "安全性是指坏事永远不发生。",
        "没有丢失已确认的写入。",
    ];
    assert_eq!(replies(statements), [""; 0]);
}

#[test]
fn no_answer_of_the_catalogue_opens_with_a_reply() {
    let catalogue = Catalogue::get().unwrap();
    let answers = Vec::from_iter(catalogue.entries().filter_map(|entry| catalogue.general_answer(entry)));
    assert_eq!(answers.len(), catalogue.entries().count());
    let found = replies(answers.iter().flat_map(|answer| [answer.en.as_str(), &answer.zh]));
    assert!(found.is_empty(), "open these with a statement that names its subject: {found:#?}");
}

#[test]
fn no_measured_row_opens_with_a_reply() {
    let saved: Vec<(Calibration, Answer)> =
        serde_json::from_str(include_str!("../../../tests/command/screens/answers.json")).unwrap();
    let index = BlackBoxIndex::read().unwrap();
    for language in [Language::En, Language::Zh] {
        let rows = Vec::from_iter(saved.iter().map(|(_, answer)| answer.sentences(language).remove(0)));
        let reports = index.rows().iter().flat_map(|row| &row.situation.reports);
        let reports = reports.map(|(_, report)| report.sentence.text(language));
        assert_eq!(replies(rows.iter().map(String::as_str).chain(reports)), [""; 0]);
    }
}
