//! The omissions of a run, from the sentences that releases before 0.2.0 stored in their place.

use serde::de::{DeserializeOwned, Error};
use serde::{Deserialize, Deserializer};
use serde_json::{Map, Value, json};

/// Reads what a run of any release has exercised.
pub(crate) fn read<'de, D: Deserializer<'de>, T: DeserializeOwned>(deserializer: D) -> Result<T, D::Error> {
    let mut fields = Map::deserialize(deserializer)?;
    if let Some(Value::Array(sentences)) = fields.remove("unchecked") {
        let omission = |why| json!({ "what": "a part of the run", "reason": "undecided", "why": why });
        fields.entry("omissions").or_insert_with(|| sentences.iter().map(omission).collect());
    }
    serde_json::from_value(Value::Object(fields)).map_err(D::Error::custom)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Exercised, Omission};

    #[test]
    fn the_sentences_of_an_old_run_become_its_omissions() {
        let exercised: Exercised = read(json!({ "unchecked": ["not checked: never"] })).unwrap();
        assert_eq!(Vec::from_iter(exercised.unchecked().map(Omission::to_string)), ["not checked: never"]);
        let written = exercised.serialize_with_unchecked(serde_json::value::Serializer).unwrap();
        assert_eq!(written["unchecked"], json!(["not checked: never"]));
    }
}
