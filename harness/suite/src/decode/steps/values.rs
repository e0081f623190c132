//! The values that operations write or expect, and the values of names.
//!
//! Invariant: a value in YAML's quotes is the text between them, so that dates, phone numbers and leading zeros arrive as
//! they stand there. Without quotes it is a number, or an expression that has one; anything else is refused, with the
//! quotes that it needs. What names are bound to may also be a node or a condition, and those may have quotes. Deliberately
//! absent: the types of YAML. `1.10`, `on` and `12:30` are no numbers of a store.

use script::check::check;
use script::expr::{Expr, ExprKind, Text, Type};
use script::parse;
use util::suggest;

use super::Reader;
use crate::diagnostics::{Diagnostic, Diagnostics, ExpectedKind};
use crate::fields::scalar;
use crate::tree::{Quoting, YamlNode, YamlScalar, YamlValue};

/// The types that a name can be bound to.
const BINDABLE: [Type; 9] = [
    Type::Node,
    Type::Nodes,
    Type::Number,
    Type::Duration,
    Type::Role,
    Type::Vote,
    Type::Position,
    Type::Numbers,
    Type::Reply,
];

impl<'r, 'n> Reader<'r, 'n> {
    /// The value of an operation.
    pub(super) fn value(&self, node: &YamlNode, wanted: &[Type], out: &mut Diagnostics) -> Option<Text> {
        match &node.value {
            YamlValue::Scalar(YamlScalar { text, style: Quoting::Quoted }) => {
                Some(self.quoted(node, text, wanted, out))
            }
            YamlValue::Scalar(YamlScalar { text, style: Quoting::Plain }) => {
                self.plain(node, text, wanted, out)
            }
            YamlValue::List(items) if wanted.contains(&Type::Numbers) => self.list(items, out),
            YamlValue::Null => {
                let help = match wanted.contains(&Type::Vote) {
                    true => "write `none` for an absent key, and put a text in quotes: `\"null\"`, `\"\"`",
                    false => "a text stands in quotes: `\"null\"`, `\"\"`",
                };
                out.push(Diagnostic::new(node.place.clone(), "a value is missing here").help(help));
                None
            }
            _ => {
                let message = format!("a value is a number or a text, not {}", node.kind());
                out.push(Diagnostic::new(node.place.clone(), message).expected(ExpectedKind::Scalar));
                None
            }
        }
    }

    /// `[1, 2]`, `["a", "b"]`
    fn list(&self, items: &[YamlNode], out: &mut Diagnostics) -> Option<Text> {
        let items: Vec<Option<Text>> =
            items.iter().map(|item| self.value(item, &[Type::Number, Type::Reply], out)).collect();
        let items: Vec<String> =
            items.into_iter().map(|item| item.map(|item| item.text)).collect::<Option<_>>()?;
        Text::try_from(format!("[{}]", items.join(", "))).ok()
    }

    /// The text between the quotes.
    fn quoted(&self, node: &YamlNode, text: &str, wanted: &[Type], out: &mut Diagnostics) -> Text {
        let parsed = parse::parse(text).ok();
        if let Some(ExprKind::Quoted(inner)) = parsed.as_ref().map(|expr| &expr.kind) {
            let message = format!("the quotes within the quotes are not part of the value: it is `{inner}`");
            out.warn(Diagnostic::new(node.place.clone(), message).label("one pair is enough"));
            return Text::literal(inner);
        }
        if parsed.is_some_and(|expr| self.asks(&expr) && self.is_one_of(&expr, wanted)) {
            let message = format!("`{text}` is a text here, because it stands in quotes");
            let help = "remove the quotes to use its value";
            out.warn(Diagnostic::new(node.place.clone(), message).help(help));
        }
        Text::literal(text)
    }

    /// A number, or an expression that has a value.
    fn plain(&self, node: &YamlNode, text: &str, wanted: &[Type], out: &mut Diagnostics) -> Option<Text> {
        let text = text.trim();
        let parsed = parse::parse(text).ok();
        if let Some(expr) = &parsed {
            if let Some(literal) = calculated(node, text, expr, out) {
                return Some(literal);
            }
            if self.is_one_of(expr, wanted) {
                return Some(Text { text: text.to_owned(), expr: expr.clone() });
            }
        }
        if text.contains('(') {
            let mark = out.len();
            let read = self.expression(node, text, 0, text, wanted, out).map(|(text, _)| text);
            out.advise(mark, &in_quotes(text));
            return read;
        }
        let bindings: Vec<&str> = self.names.bindings.keys().map(String::as_str).collect();
        let label = suggest::did_you_mean(text, &bindings)
            .unwrap_or_else(|| "neither a number nor a name that holds a value".to_owned());
        let diagnostic = Diagnostic::new(node.place.clone(), format!("`{text}` is no value")).label(label);
        out.push(diagnostic.help(in_quotes(text)));
        None
    }

    /// The value that a name is bound to, with its type.
    pub(super) fn bound(&self, node: &YamlNode, out: &mut Diagnostics) -> Option<(Text, Type)> {
        let YamlScalar { text, style } = scalar(node, "a value", out)?;
        let text = text.trim();
        let parsed = parse::parse(text).ok();
        if *style == Quoting::Quoted {
            let number = matches!(&parsed, Some(Expr { kind: ExprKind::Number(number), .. }) if number.to_string() == text);
            let is_expression = parsed.is_some_and(|expr| {
                !expr.is_sum_of_numbers()
                    && !matches!(expr.kind, ExprKind::Number(_))
                    && self.is_one_of(&expr, &BINDABLE)
            });
            // A slip in an expression is no text.
            if !number && !is_expression && !text.contains('(') {
                return Some((Text::literal(text), Type::Reply));
            }
        } else if let Some(literal) = parsed.and_then(|expr| calculated(node, text, &expr, out)) {
            return Some((literal, Type::Reply));
        }
        let mark = out.len();
        let read = self.expression(node, text, 0, text, &BINDABLE, out);
        if !text.contains('(') {
            out.advise(mark, &in_quotes(text));
        }
        read
    }

    /// Whether an expression makes sense here and is of one of these types.
    fn is_one_of(&self, expr: &Expr, wanted: &[Type]) -> bool {
        let mut problems = Vec::new();
        let found = check(expr, &self.check_context(), &mut problems);
        problems.is_empty() && (found == Type::Anything || wanted.contains(&found))
    }

    /// Whether an expression contains a name or a function call, and not only literals.
    fn asks(&self, expr: &Expr) -> bool {
        let mut asks = false;
        expr.walk(&mut |e| asks |= matches!(e.kind, ExprKind::Call { .. } | ExprKind::Name(_)));
        asks
    }
}

fn in_quotes(text: &str) -> String {
    format!("a text stands in quotes: `{text:?}`")
}

/// Handles values that are probably not calculations: `2026-01-01`, `555-1234`. They are texts, as for every YAML reader. If
/// spaces make a value look like a calculation, or if zeros get lost, a warning says which value is stored.
fn calculated(node: &YamlNode, text: &str, expr: &Expr, out: &mut Diagnostics) -> Option<Text> {
    let warn = |message: String, out: &mut Diagnostics| {
        out.warn(Diagnostic::new(node.place.clone(), message).help(in_quotes(text)));
    };
    match &expr.kind {
        ExprKind::Number(number) if number.to_string() != text => {
            warn(format!("`{text}` is the number {number}"), out);
            None
        }
        ExprKind::Sum(..) if expr.is_sum_of_numbers() && text.contains(char::is_whitespace) => {
            warn(format!("`{text}` is calculated, and its result is the value"), out);
            None
        }
        ExprKind::Sum(..) if expr.is_sum_of_numbers() => {
            warn(format!("`{text}` is a text, and no calculation"), out);
            Some(Text::literal(text))
        }
        _ => None,
    }
}
