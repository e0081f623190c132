//! Puts values into the text of a statement, and reads just enough of SQL for that: where its quotes and comments are.
//!
//! Invariant: no value of a call or of an answer can end the literal that it stands in.

use super::super::fill::{PlaceholderValues, replace};
use crate::isolation::Dialect;

/// The placeholders of a node that are always numbers. MySQL takes no string in `MASTER_PORT = {port}`.
const NUMBERS: [&str; 4] = ["number", "index", "port", "count"];

/// A stretch of a statement.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Piece<'t> {
    Code,
    Comment,
    /// A literal or an identifier between two of this quote.
    Quoted {
        quote: char,
        has_escapes: bool,
    },
    /// A text of PostgreSQL between two of this tag, such as `$body$`.
    DollarQuoted {
        tag: &'t str,
    },
}

/// Splits a statement into its pieces, each with its text. One that is never closed lasts until the end.
fn pieces(text: &str, dialect: Dialect) -> Vec<(Piece<'_>, &str)> {
    let (mut pieces, mut code_start, mut at) = (Vec::new(), 0, 0);
    while let Some(character) = text[at..].chars().next() {
        let Some((piece, length)) = opened_at(&text[code_start..at], &text[at..], dialect) else {
            at += character.len_utf8();
            continue;
        };
        pieces.extend([(Piece::Code, &text[code_start..at]), (piece, &text[at..at + length])]);
        at += length;
        code_start = at;
    }
    pieces.push((Piece::Code, &text[code_start..]));
    pieces
}

/// The piece other than code with which `rest` begins, and its length. `code` comes before it.
fn opened_at<'t>(code: &str, rest: &'t str, dialect: Dialect) -> Option<(Piece<'t>, usize)> {
    let is_mysql = dialect == Dialect::MySql;
    let is_word = |character: char| character.is_alphanumeric() || character == '_';
    let word =
        &code[code.trim_end_matches(|character| is_word(character) || "$&".contains(character)).len()..];
    let until =
        |end: &str, from: usize| rest[from..].find(end).map_or(rest.len(), |at| from + at + end.len());
    let quoted = |quote, has_escapes| {
        Some((Piece::Quoted { quote, has_escapes }, quoted_length(rest, quote, has_escapes)))
    };
    match rest.as_bytes() {
        [quote @ (b'\'' | b'"'), ..] if is_mysql => quoted(char::from(*quote), true),
        [b'`', ..] if is_mysql => quoted('`', false),
        [b'\'', ..] if word.eq_ignore_ascii_case("e") => quoted('\'', true),
        [quote @ (b'\'' | b'"'), ..] => quoted(char::from(*quote), word.eq_ignore_ascii_case("u&")),
        [b'#', ..] if is_mysql => Some((Piece::Comment, until("\n", 0))),
        // In MySQL, `1--1` is a subtraction.
        [b'-', b'-', next, ..] if is_mysql && !next.is_ascii_whitespace() => None,
        [b'-', b'-', ..] => Some((Piece::Comment, until("\n", 0))),
        // MySQL and MariaDB execute these comments.
        [b'/', b'*', b'!', ..] | [b'/', b'*', b'M', b'!', ..] if is_mysql => None,
        [b'/', b'*', ..] if is_mysql => Some((Piece::Comment, until("*/", 2))),
        [b'/', b'*', ..] => Some((Piece::Comment, nested_comment_length(rest))),
        // A dollar sign may also be a part of a name, or begin a parameter.
        [b'$', ..] if !is_mysql && !code.ends_with(|last| is_word(last) || last == '$') => {
            let name = &rest[1..rest.len() - rest[1..].trim_start_matches(is_word).len()];
            let is_tag = rest[1 + name.len()..].starts_with('$')
                && !name.starts_with(|first: char| first.is_ascii_digit());
            let tag = rest.get(..name.len() + 2).filter(|_| is_tag)?;
            Some((Piece::DollarQuoted { tag }, until(tag, tag.len())))
        }
        _ => None,
    }
}

fn quoted_length(text: &str, quote: char, has_escapes: bool) -> usize {
    let mut characters = text.char_indices().skip(1).peekable();
    while let Some((at, character)) = characters.next() {
        if character == '\\' && has_escapes {
            characters.next();
        } else if character == quote && characters.next_if(|(_, next)| *next == quote).is_none() {
            return at + 1;
        }
    }
    text.len()
}

fn nested_comment_length(text: &str) -> usize {
    let (mut depth, mut at) = (0, 0);
    while at < text.len() {
        (depth, at) = match text.as_bytes()[at..] {
            [b'/', b'*', ..] => (depth + 1, at + 2),
            [b'*', b'/', ..] if depth == 1 => return at + 2,
            [b'*', b'/', ..] => (depth - 1, at + 2),
            _ => (depth, at + 1),
        };
    }
    text.len()
}

/// The text without its literals and comments.
fn code(text: &str, dialect: Dialect) -> String {
    pieces(text, dialect)
        .into_iter()
        .map(|(piece, text)| if piece == Piece::Code { text } else { " " })
        .collect()
}

/// The statement with its placeholders replaced. A value becomes a string literal, or a part of the literal that it stands in.
/// The `settings` are the author's own text, so outside of quotes they stand as they are.
pub(super) fn fill_statement(
    text: &str,
    values: &PlaceholderValues,
    settings: &PlaceholderValues,
    dialect: Dialect,
) -> String {
    let fill = |(piece, text): (Piece<'_>, &str)| match piece {
        Piece::Comment => replace(text, values, |_, _, _| {}),
        Piece::Quoted { quote, has_escapes } => {
            replace(text, values, |_, value, filled| *filled += &escaped(value, quote, has_escapes))
        }
        Piece::Code => replace(text, values, |placeholder, value, filled| {
            if settings.contains_key(placeholder.name) || NUMBERS.contains(&placeholder.name) {
                *filled += value;
            } else {
                *filled += &format!("'{}'", escaped(value, '\'', dialect == Dialect::MySql));
            }
        }),
        Piece::DollarQuoted { tag } => {
            let Some(inner) = text[tag.len()..].strip_suffix(tag) else { return text.to_owned() };
            // The body of a block or a function is SQL again, and no such body is a single word.
            let inner = match inner.contains(char::is_whitespace) {
                true => fill_statement(inner, values, settings, dialect),
                false => replace(inner, values, |_, value, filled| *filled += value),
            };
            dollar_quoted(&inner, tag)
        }
    };
    pieces(text, dialect).into_iter().map(fill).collect()
}

/// Whether a statement has the placeholder at a place where the value of a setting would be read as SQL.
pub(in super::super) fn is_outside_literals(text: &str, name: &str, dialect: Dialect) -> bool {
    let values = [(name.to_owned(), "'".to_owned())].into();
    fill_statement(text, &values, &values, dialect) != fill_statement(text, &values, &[].into(), dialect)
}

/// The text between two of this tag, or of another one if it would end too early.
fn dollar_quoted(text: &str, tag: &str) -> String {
    let mut tag = tag.to_owned();
    while format!("{text}{tag}").find(&tag) != Some(text.len()) {
        tag.insert(1, 'q');
    }
    format!("{tag}{text}{tag}")
}

fn escaped(value: &str, quote: char, has_escapes: bool) -> String {
    let doubled = value.replace(quote, &format!("{quote}{quote}"));
    if has_escapes { doubled.replace('\\', "\\\\") } else { doubled }
}

pub(super) fn mysql_identifier(name: &str) -> String {
    format!("`{}`", escaped(name, '`', false))
}

pub fn has_several_statements(text: &str, dialect: Dialect) -> bool {
    code(text, dialect).split(';').filter(|statement| !statement.trim().is_empty()).count() > 1
}

/// Whether one of the statements in this text begins or ends a transaction.
pub fn ends_transaction(text: &str, dialect: Dialect) -> bool {
    let code = code(text, dialect).to_ascii_uppercase();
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
    fn each_form_of_literal_keeps_its_value() {
        let filled = |text: &str, value: &str, dialect| {
            fill_statement(text, &[("v".to_owned(), value.to_owned())].into(), &[].into(), dialect)
        };
        for (text, value, expected) in [
            (r"E'it\'s {v}', {v}", r"'\", r"E'it\'s ''\\', '''\'"),
            (r"U&'{v}', DATE'{v}'", r"\", r"U&'\\', DATE'\'"),
            ("DO $do$ BEGIN f({v}); END $do$", "$$", "DO $do$ BEGIN f('$$'); END $do$"),
            ("DO $$ BEGIN f({v}); END $$", "$$ $q$", "DO $qq$ BEGIN f('$$ $q$'); END $qq$"),
            ("DO $a$ EXECUTE $b$ SELECT {v} $b$ $a$", "$b$", "DO $a$ EXECUTE $qb$ SELECT '$b$' $qb$ $a$"),
            ("k = $$user-{v}$$", "it's $", "k = $q$user-it's $$q$"),
            ("a$b$ = $1 AND c = {v}", "x", "a$b$ = $1 AND c = 'x'"),
            ("/* a /* b */ ' */ {v}", "x", "/* a /* b */ ' */ 'x'"),
        ] {
            assert_eq!(filled(text, value, PostgreSql), expected);
        }
        assert_eq!(filled("SELECT 1--{v} /*! , {v} */ # {v}", "2", MySql), "SELECT 1--'2' /*! , '2' */ # ");
    }

    #[test]
    fn any_short_text_without_placeholders_stays_as_it_is() {
        let signs = ['$', '\'', '\\', '/', '*', 'e', 'é', '-', ' '];
        for number in 0..signs.len().pow(4) {
            let text =
                String::from_iter((0..4).map(|place| signs[number / signs.len().pow(place) % signs.len()]));
            for dialect in [PostgreSql, MySql] {
                assert_eq!(fill_statement(&text, &[].into(), &[].into(), dialect), text);
            }
        }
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
        for text in [
            "SELECT 'a; COMMIT'",
            "DO $$ BEGIN PERFORM 1; END $$",
            "DO $do$ BEGIN PERFORM 1; END $do$",
            "ROLLBACK TO one",
            "SELECT commit FROM t",
        ] {
            assert!(!ends_transaction(text, PostgreSql), "{text}");
        }
    }
}
