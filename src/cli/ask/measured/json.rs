//! The fields that measured answers add to the JSON of `ask`.

use answers::Answer;
use serde_json::{Value, json};
use suite::Language;

use super::{Answered, Outcome};

impl Outcome {
    /// Adds `calibration` to the document, and `measured` to each of its questions.
    pub(in crate::cli::ask) fn add_to(&self, document: &mut Value, language: Language) {
        if let Some(calibration) = &self.calibration {
            document["calibration"] = serde_json::to_value(calibration).unwrap_or_default();
        }
        let Some(listed) = document["questions"].as_array_mut() else { return };
        for answered in &self.questions {
            let id = answered.question.id.as_str();
            match listed.iter_mut().find(|entry| entry["id"] == id) {
                Some(entry) => entry["measured"] = measured(answered, language),
                None => listed.push(json!({ "id": id, "measured": measured(answered, language) })),
            }
        }
    }
}

fn measured(answered: &Answered, language: Language) -> Value {
    let mut rows = Vec::new();
    for row in &answered.question.rows {
        let answers: Vec<&Answer> =
            answered.answers.iter().filter(|answer| answer.id() == row.id()).collect();
        if answers.is_empty() {
            rows.push(json!({
                "question": row.question,
                "cell": row.situation.cell,
                "title": row.title,
                "situation": row.situation.text,
                "verdict": null,
            }));
        }
        for answer in answers {
            let mut value = serde_json::to_value(answer).unwrap_or_default();
            value["text"] = answer.sentences(language).into();
            rows.push(value);
        }
    }
    json!({
        "relation": answered.question.relation,
        "rows": rows,
        "closest": answered.question.closest.as_ref().map(|row| &row.question),
        "conclusion": answered.conclusion(language),
    })
}
