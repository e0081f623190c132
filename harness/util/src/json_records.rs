//! Keeps each record of a long JSON file on one line, so that a diff shows which records have changed.
//!
//! These functions are for `#[serde(serialize_with)]`, in a document that is otherwise pretty-printed.

use std::collections::BTreeMap;

use serde::ser::Error;
use serde::{Serialize, Serializer};

struct OnOneLine<'a, T>(&'a T);

impl<T: Serialize> Serialize for OnOneLine<'_, T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serde_json::value::to_raw_value(self.0).map_err(S::Error::custom)?.serialize(serializer)
    }
}

pub fn list<T: Serialize, S: Serializer>(records: &[T], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(records.iter().map(OnOneLine))
}

pub fn map<T: Serialize, S: Serializer>(
    records: &BTreeMap<String, T>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.collect_map(records.iter().map(|(key, record)| (key, OnOneLine(record))))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[derive(Serialize)]
    struct Table {
        #[serde(serialize_with = "list")]
        rows: Vec<Value>,
        #[serde(serialize_with = "map")]
        cells: BTreeMap<String, Value>,
    }

    #[test]
    fn a_record_has_one_line_and_keeps_its_value() {
        let record = json!({ "proof": ["a\nb", 1] });
        let table = Table { rows: vec![record.clone()], cells: [("x".to_owned(), record.clone())].into() };
        let text = serde_json::to_string_pretty(&table).unwrap();
        let lines: Vec<&str> = text.lines().filter(|line| line.contains("proof")).map(str::trim).collect();
        assert_eq!(lines, [r#"{"proof":["a\nb",1]}"#, r#""x": {"proof":["a\nb",1]}"#]);
        assert_eq!(
            serde_json::to_value(&table).unwrap(),
            json!({ "rows": [record], "cells": { "x": record } })
        );
    }
}
