//! The values that settings get from outside the store file: from a suite, the command line or the environment.
//!
//! Invariant: no such value is read as the syntax of a shell or of SQL. It stands in quotes, has no special character, or is refused.

use serde_json::Value as Json;

use super::fill::{PlaceholderValues, is_outside_quotes};
use super::{Description, NodeFile, shell, sql};

/// The keys of a stored description under which statements of SQL stand.
const STATEMENTS: [&str; 3] = ["sql", "session", "each-transaction"];

impl Description {
    /// Whether the store file lists this value for this setting.
    pub(super) fn spells_out(&self, name: &str, value: &str) -> bool {
        self.settings
            .iter()
            .any(|setting| setting.name == name && setting.values.iter().any(|own| own == value))
    }

    /// The command that would run the text of a file, if a shell reads that file.
    pub(super) fn as_script(&self, file: &NodeFile) -> Option<Vec<String>> {
        let mut starts = self.parts().flat_map(|part| {
            let of_services = part.services.iter().map(|service| &service.start);
            [&part.start, &part.first_start, &part.join_start].into_iter().chain(of_services)
        });
        (shell::names_a_shell(&file.text) || starts.any(|words| shell::runs_file(words, &file.path)))
            .then(|| ["sh", "-c", &file.text].map(str::to_owned).into())
    }

    /// Fails if the meaning of a value would depend on whether it is read as text or as code.
    pub(super) fn refuse_code_in(&self, settings: &PlaceholderValues) -> Result<(), String> {
        for (name, value) in settings.iter().filter(|(name, value)| !self.spells_out(name, value)) {
            let has_shell_syntax = shell::has_syntax(&value.replace(' ', ""));
            let has_sql_syntax = value.contains(['\'', '"', '`', ';', '\\', '$', '#'])
                || value.contains("--")
                || value.contains("/*");
            if !has_shell_syntax && !has_sql_syntax {
                continue;
            }
            let stored = serde_json::json!(self);
            let dialect = self.parts().find_map(|part| Some(part.client.sql.as_ref()?.dialect));
            let scripts = self
                .parts()
                .flat_map(|part| &part.files)
                .filter_map(|file| Some(("files", self.as_script(file)?)));
            for (key, texts) in lists_of_texts(&stored).into_iter().chain(scripts) {
                let is_sql = |text: &String| {
                    dialect.is_some_and(|dialect| sql::is_outside_literals(text, name, dialect))
                };
                let (reader, quotes) = match STATEMENTS.contains(&key) {
                    true if has_sql_syntax && texts.iter().any(is_sql) => ("SQL", '\''),
                    false if has_shell_syntax && is_outside_quotes(&texts, name) => ("a shell", '"'),
                    _ => continue,
                };
                return Err(format!(
                    "the value of `{name}` has characters that {reader} would interpret in `{key}`: {}. Write \
                     {quotes}{{{name}}}{quotes} there if the value is a text. If it is code, list it under `settings`",
                    texts.join(" ").trim()
                ));
            }
        }
        Ok(())
    }
}

/// Each command and each statement of a stored description with its key, among its other texts.
fn lists_of_texts(stored: &Json) -> Vec<(&str, Vec<String>)> {
    let (mut open, mut lists) = (vec![("", stored)], Vec::new());
    while let Some((key, value)) = open.pop() {
        match value {
            Json::Object(fields) => open.extend(fields.iter().map(|(key, field)| (key.as_str(), field))),
            Json::String(text) => lists.push((key, vec![text.clone()])),
            Json::Array(items) if items.iter().all(Json::is_string) => {
                lists.push((key, items.iter().filter_map(Json::as_str).map(str::to_owned).collect()));
            }
            Json::Array(items) => open.extend(items.iter().map(|item| (key, item))),
            _ => {}
        }
    }
    lists
}

#[cfg(test)]
mod tests {
    use super::super::sql::SqlClient;
    use super::super::{Described, StoreSetting};
    use super::*;

    fn refusal(script: &str, statement: &str, value: &str) -> Option<String> {
        let mut store = Description {
            settings: vec![StoreSetting { name: "x".into(), values: vec!["'own'; a".into()], is_open: true }],
            build: ["sh", "-c", script].map(str::to_owned).to_vec(),
            start: ["./server", "{x}"].map(str::to_owned).to_vec(),
            ..Description::default()
        };
        store.client.sql = Some(SqlClient { session: vec![statement.to_owned()], ..SqlClient::default() });
        Described::new(store, &[("x".to_owned(), value.to_owned())]).err()
    }

    #[test]
    fn syntax_from_outside_is_refused_only_where_it_would_be_interpreted() {
        for (script, statement, value, reader) in [
            ("echo {x}", "", "$(date)", "a shell"),
            (r#"eval "echo {x}""#, "", "a;b", "a shell"),
            ("", "SET a = {x}", "1; DROP TABLE t", "SQL"),
        ] {
            let refusal = refusal(script, statement, value).unwrap_or_default();
            assert!(refusal.contains(&format!("that {reader} would")), "{value}: {refusal}");
        }
        for (script, statement, value) in [
            (r#"echo "{x}" '{x}' {x:base64}"#, "SET a = '{x}'", "$(it's); --"),
            ("echo {x}", "SET a = {x}", "READ COMMITTED"),
            ("echo {x}", "SET a = {x}", "'own'; a"),
        ] {
            assert_eq!(refusal(script, statement, value), None, "{value}");
        }
    }
}
