//! Puts values into the text of a statement, and reads just enough of SQL for that: where its quotes and comments are.
//!
//! Invariant: no value of a call or of an answer can end the literal that it stands in.

use super::super::fill::{PlaceholderValues, replace};
use crate::isolation::Dialect;

/// The placeholders of a node that are always numbers. MySQL takes no string in `MASTER_PORT = {port}`.
const NUMBERS: [&str; 4] = ["number", "index", "port", "count"];

/// Where a character of a statement stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Context {
    Code,
    /// Between two of this quote.
    Quoted(char),
    /// In the body of a function or a `DO` block of PostgreSQL, between two `$$`.
    Body,
    LineComment,
    BlockComment,
}

/// Returns the text without its literals and comments, and the context at its end.
fn scan(text: &str, dialect: Dialect) -> (String, Context) {
    let (mut code, mut context) = (String::new(), Context::Code);
    let mut characters = text.chars().peekable();
    while let Some(character) = characters.next() {
        let mut is_before = |next: char| characters.next_if_eq(&next).is_some();
        context = match (context, character) {
            (Context::Code, '\'' | '"' | '`') => Context::Quoted(character),
            (Context::Code, '-') if is_before('-') => Context::LineComment,
            (Context::Code, '#') if dialect == Dialect::MySql => Context::LineComment,
            (Context::Code, '/') if is_before('*') => Context::BlockComment,
            (Context::Code, '$') if is_before('$') => Context::Body,
            (Context::Code, _) => {
                code.push(character);
                Context::Code
            }
            (Context::Quoted('\'' | '"'), '\\') if dialect == Dialect::MySql => {
                characters.next();
                context
            }
            (Context::Quoted(quote), _) if character == quote => Context::Code,
            (Context::Body, '$') if is_before('$') => Context::Code,
            (Context::LineComment, '\n') => Context::Code,
            (Context::BlockComment, '*') if is_before('/') => Context::Code,
            _ => context,
        };
    }
    (code, context)
}

/// The statement with its placeholders replaced. A value becomes a string literal, or a part of the literal that it stands in.
/// The `settings` are the author's own text, so outside of quotes they stand as they are.
pub(super) fn fill_statement(
    text: &str,
    values: &PlaceholderValues,
    settings: &PlaceholderValues,
    dialect: Dialect,
) -> String {
    replace(text, values, |placeholder, value, filled| {
        let is_code = settings.contains_key(placeholder.name) || NUMBERS.contains(&placeholder.name);
        let before = &text[..placeholder.range.start];
        let context = match scan(before, dialect).1 {
            // A body is SQL again.
            Context::Body => scan(before.rsplit("$$").next().unwrap_or_default(), dialect).1,
            context => context,
        };
        match context {
            Context::Quoted(quote) => filled.push_str(&escaped(value, quote, dialect)),
            Context::LineComment | Context::BlockComment => {}
            Context::Code | Context::Body if is_code => filled.push_str(value),
            Context::Code | Context::Body => filled.push_str(&format!("'{}'", escaped(value, '\'', dialect))),
        }
    })
}

fn escaped(value: &str, quote: char, dialect: Dialect) -> String {
    let doubled = value.replace(quote, &format!("{quote}{quote}"));
    // PostgreSQL gives a backslash no meaning in an ordinary literal.
    if dialect == Dialect::MySql && quote != '`' { doubled.replace('\\', "\\\\") } else { doubled }
}

pub(super) fn mysql_identifier(name: &str) -> String {
    format!("`{}`", escaped(name, '`', Dialect::MySql))
}

pub fn has_several_statements(text: &str, dialect: Dialect) -> bool {
    scan(text, dialect).0.split(';').filter(|statement| !statement.trim().is_empty()).count() > 1
}

/// Whether one of the statements in this text begins or ends a transaction.
pub fn ends_transaction(text: &str, dialect: Dialect) -> bool {
    let code = scan(text, dialect).0.to_ascii_uppercase();
    code.split(';').any(|statement| match Vec::from_iter(statement.split_whitespace().take(3))[..] {
        ["ROLLBACK", "TO", ..] | ["BEGIN", "NOT", "ATOMIC"] => false,
        ["BEGIN" | "COMMIT" | "ROLLBACK" | "ABORT" | "XA", ..] | ["START" | "PREPARE", "TRANSACTION", ..] => {
            true
        }
        ["END", ..] => dialect == Dialect::PostgreSql,
        _ => false,
    })
}

#[cfg(test)]
mod tests {
    use Dialect::{MySql, PostgreSql};

    use super::*;

    fn filled(text: &str, dialect: Dialect) -> String {
        let of = |pairs: &[(&str, &str)]| {
            pairs.iter().map(|(name, value)| (name.to_string(), value.to_string())).collect()
        };
        let values = of(&[("key", r"a'; DROP \"), ("wait", "7"), ("port", "3306")]);
        fill_statement(text, &values, &of(&[("wait", "7")]), dialect)
    }

    #[test]
    fn a_value_cannot_end_its_literal() {
        assert_eq!(filled("k = {key}", PostgreSql), r"k = 'a''; DROP \'");
        assert_eq!(filled("k = {key}", MySql), r"k = 'a''; DROP \\'");
        assert_eq!(filled("k = 'it''s {key}'", PostgreSql), r"k = 'it''s a''; DROP \'");
        assert_eq!(filled(r"'\'' = {key}", MySql), r"'\'' = 'a''; DROP \\'");
        assert_eq!(filled("-- don't\n/* ' */ {key}", PostgreSql), "-- don't\n/* ' */ 'a''; DROP \\'");
        assert_eq!(
            filled("DO $$ f({key}, '{key}') $$", PostgreSql),
            r"DO $$ f('a''; DROP \', 'a''; DROP \') $$"
        );
    }

    #[test]
    fn settings_and_the_numbers_of_a_node_are_not_quoted() {
        assert_eq!(filled("SET a = {wait}, b = {port}, c = '{wait}'", MySql), "SET a = 7, b = 3306, c = '7'");
    }

    #[test]
    fn only_a_statement_of_its_own_ends_a_transaction() {
        for text in
            ["commit", "INSERT INTO t VALUES (1);\nEND;", "/* x */ START TRANSACTION", "begin; SELECT 1"]
        {
            assert!(ends_transaction(text, PostgreSql), "{text}");
        }
        for text in
            ["SELECT 'a; COMMIT'", "DO $$ BEGIN PERFORM 1; END $$", "ROLLBACK TO one", "SELECT commit FROM t"]
        {
            assert!(!ends_transaction(text, PostgreSql), "{text}");
        }
    }
}
