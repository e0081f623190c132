//! The output of `raftcheck ask --format json`.
//!
//! Invariant: a field of a release stays. A candidate has no answer.

use clap::ValueEnum as _;
use serde_json::{Value, json};
use suite::Language;

use super::{Args, symptom};
use catalogue::results::Results;
use catalogue::{Catalogue, CatalogueEntry, EntryAnswer, GROUPS, Heading, group_title};

pub(super) fn print(document: &Value) {
    util::stdout::print(&format!("{document:#}\n"));
}

/// All questions and their groups.
pub(super) fn contents(catalogue: &Catalogue, args: &Args, language: Language) -> Value {
    let entries: Vec<&CatalogueEntry> = catalogue.entries().collect();
    let group =
        |(letter, ..): (char, &str, &str)| json!({ "group": letter, "title": group_title(letter, language) });
    let mut document = answered(catalogue, &entries, &Results::default(), &[], args, language);
    document["groups"] = GROUPS.into_iter().map(group).collect();
    document
}

/// Questions without their answers.
pub(super) fn titles(headings: &[&Heading], language: Language) -> Value {
    let title = |heading: &&Heading| json!({ "id": heading.id, "group": heading.group, "question": heading.question(language) });
    headings.iter().map(title).collect()
}

/// The document of a query that is not clear.
pub(super) fn unanswered(candidates: &[&Heading], language: Language) -> Value {
    let candidates = titles(candidates, language);
    let language = language.to_possible_value().map(|value| value.get_name().to_owned());
    json!({ "format": 1, "language": language, "questions": [], "candidates": candidates })
}

/// The answers, with the candidates for a part of the question that is not clear.
pub(super) fn answered(
    catalogue: &Catalogue,
    entries: &[&CatalogueEntry],
    results: &Results,
    candidates: &[&Heading],
    args: &Args,
    language: Language,
) -> Value {
    let entry = |entry: &&CatalogueEntry| {
        let mut value = json!({
            "id": entry.id,
            "group": entry.group,
            "asked": entry.asked,
            "question": entry.question.text(language),
            "answer": catalogue.general_answer(entry).map(|answer| answer.text(language)),
            "result": results.entries.get(&entry.id),
        });
        if let EntryAnswer::Symptom { causes, .. } = &entry.answer {
            value["causes"] = symptom::json(causes, args, language);
        }
        value
    };
    let mut document = unanswered(candidates, language);
    document["questions"] = entries.iter().map(entry).collect();
    document
}
