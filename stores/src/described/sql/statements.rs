//! raftcheck's own tables, and the statements with which each function uses them.
//!
//! They are written as a store file would write them, so a file can replace any of them. Invariant: each update of a register, a list
//! or a counter is a single statement, which is atomic at every isolation level. Only `transfer` reads before it writes, on purpose.

use vocabulary::Value;

use super::super::outcome::Pattern;
use super::super::{CallStep, CallTemplate, ISOLATION_LEVEL, RequestTemplate, Transport};
use crate::drivers::values;
use crate::isolation::Dialect;

/// The code of a response without rows, whose statement has not matched any row either.
pub const NO_ROWS: &str = "no-rows";

/// One of raftcheck's tables.
pub struct Table {
    pub name: &'static str,
    /// The functions whose default statements use it.
    pub functions: &'static [&'static str],
    /// `<key>` and `<value>` stand for the types of the dialect.
    columns: &'static str,
}

pub const TABLES: [Table; 3] = [
    Table {
        name: "raftcheck_kv",
        functions: &["read", "write", "cas", "delete", "append", "increment"],
        columns: "k <key> PRIMARY KEY, v <value>",
    },
    Table {
        name: "raftcheck_sets",
        functions: &["add", "members"],
        columns: "k <key>, v <key>, PRIMARY KEY (k, v)",
    },
    Table {
        name: "raftcheck_accounts",
        functions: &["transfer", "balances"],
        columns: "bank <key>, account bigint, balance bigint, PRIMARY KEY (bank, account)",
    },
];

impl Table {
    pub(super) fn create(&self, dialect: Dialect) -> String {
        // MySQL compares texts without regard to case and to spaces at their end, but bytes exactly.
        let (key, value, engine) = match dialect {
            Dialect::PostgreSql => ("varchar(255)", "text", ""),
            Dialect::MySql => ("varbinary(255)", "longblob", " ENGINE = InnoDB"),
        };
        let columns = self.columns.replace("<key>", key).replace("<value>", value);
        format!("CREATE TABLE IF NOT EXISTS {} ({columns}){engine}", self.name)
    }
}

/// The default requests of one of the functions of [`TABLES`].
pub fn default_call(function: &str, dialect: Dialect) -> CallTemplate {
    let is_postgres = dialect == Dialect::PostgreSql;
    let number = |text: &str| format!("CAST({text} AS {})", if is_postgres { "bigint" } else { "SIGNED" });
    // The clause that turns an insert into an update, and its name for the value that was to be inserted.
    let on_conflict = |key: &str, column: &str| match dialect {
        Dialect::PostgreSql => (format!("ON CONFLICT ({key}) DO UPDATE SET"), format!("excluded.{column}")),
        Dialect::MySql => ("ON DUPLICATE KEY UPDATE".to_owned(), format!("VALUES({column})")),
    };
    let (or_update, new) = on_conflict("k", "v");
    let upsert = |first: &str, later: &str| {
        format!("INSERT INTO raftcheck_kv (k, v) VALUES ({{key}}, {first}) {or_update} v = {later}")
    };
    let statement = match function {
        "write" => upsert("{value}", &new),
        "append" => upsert("',{value}'", &format!("concat(raftcheck_kv.v, {new})")),
        "increment" => {
            upsert("{value}", &format!("concat({} + {}, '')", number("raftcheck_kv.v"), number(&new)))
        }
        "cas" => "UPDATE raftcheck_kv SET v = {new} WHERE k = {key} AND v = {expected}".to_owned(),
        "delete" => "DELETE FROM raftcheck_kv WHERE k = {key}".to_owned(),
        "add" => "INSERT INTO raftcheck_sets (k, v) VALUES ({key}, {value})".to_owned(),
        "members" => "SELECT v FROM raftcheck_sets WHERE k = {key}".to_owned(),
        "balances" => {
            "SELECT account, balance FROM raftcheck_accounts WHERE bank = {key} ORDER BY account".to_owned()
        }
        "transfer" => {
            let (or_update, new) = on_conflict("bank, account", "balance");
            let read = |account: &str| CallStep {
                take: vec![(format!("{account}-balance"), "/0/0".to_owned())],
                ..step(&format!(
                    "SELECT coalesce(max(balance), 0) FROM raftcheck_accounts WHERE bank = {{key}} AND account = {{{account}}}"
                ))
            };
            let write = |account: &str, sign: char| {
                let balance =
                    format!("{} {sign} {}", number(&format!("{{{account}-balance}}")), number("{amount}"));
                step(&format!(
                    "INSERT INTO raftcheck_accounts (bank, account, balance) VALUES ({{key}}, {{{account}}}, {balance}) \
                     {or_update} balance = {new}"
                ))
            };
            return call(function, vec![read("from"), read("to"), write("from", '-'), write("to", '+')]);
        }
        _ => "SELECT v FROM raftcheck_kv WHERE k = {key}".to_owned(),
    };
    call(function, vec![step(&statement)])
}

/// The requests of [`ISOLATION_LEVEL`].
pub(in super::super) fn level_call(dialect: Dialect) -> CallTemplate {
    let (statement, value) = match dialect {
        Dialect::PostgreSql => ("SHOW transaction_isolation", "/0/0"),
        // MySQL has only the first name, and MariaDB 10 only the second.
        Dialect::MySql => {
            ("SHOW VARIABLES WHERE Variable_name IN ('transaction_isolation', 'tx_isolation')", "/0/1")
        }
    };
    call(ISOLATION_LEVEL, vec![CallStep { value: value.to_owned(), ..step(statement) }])
}

fn step(statement: &str) -> CallStep {
    CallStep { request: RequestTemplate::of(Transport::Sql(statement.to_owned())), ..CallStep::default() }
}

/// The placeholder that the condition of a conditional function uses.
pub fn condition_of(function: &str) -> Option<&'static str> {
    match function {
        "cas" => Some("{expected}"),
        "fenced-write" => Some("{token}"),
        "acquire" => Some("{owner}"),
        _ => None,
    }
}

/// A call of these statements. The first one with the condition decides it, or else the last one. Unless a step says otherwise, its value is the first column, a read without a row has found nothing,
/// and a `cas` without a matched row has found another value.
pub fn call(function: &str, mut steps: Vec<CallStep>) -> CallTemplate {
    let compares = |step: &CallStep| match (&step.request.how, condition_of(function)) {
        (Transport::Sql(text), Some(placeholder)) => text.contains(placeholder),
        _ => false,
    };
    let named = steps.iter().position(|step| step.changes).or_else(|| steps.iter().position(compares));
    if let Some(at) = named {
        steps[at].changes = true;
    }
    let deciding = named.unwrap_or(steps.len().saturating_sub(1));
    for (at, step) in steps.iter_mut().enumerate() {
        if step.value.is_empty() {
            step.value = match function {
                "members" if at == deciding => "/*/0",
                "balances" | "poll" if at == deciding => "/*",
                _ => "/0/0",
            }
            .to_owned();
        }
        let without_rows = match function {
            "cas" | "acquire" | "fenced-write" if at == deciding || step.equals.is_some() => {
                &mut step.meanings.mismatch
            }
            "read" | "local-read" | "members" | "balances" | "dequeue" | "poll" if at == deciding => {
                &mut step.meanings.missing
            }
            _ => continue,
        };
        without_rows.push(Pattern { code: NO_ROWS.to_owned(), ..Pattern::default() });
    }
    CallTemplate { op: function.to_owned(), steps }
}

/// The list that a text stands for, as `append` has written it: `,5,17`. An array of JSON or of PostgreSQL is a list too.
/// Any other value stays as it is.
pub(in super::super) fn list_in(value: Value) -> Value {
    let Value::Text(text) = &value else { return value };
    let within = |open: char, close: char| text.strip_prefix(open)?.strip_suffix(close);
    let Some(items) = text.strip_prefix(',').or(within('[', ']')).or(within('{', '}')) else { return value };
    let item = |item: &str| values::value(item.trim().trim_matches('"'));
    Value::List(items.split(',').filter(|_| !items.is_empty()).map(item).collect())
}

/// Whether a list gives this element back as it was appended.
pub(in super::super) fn can_be_element(text: &str) -> bool {
    list_in(Value::Text(format!(",{text}").into())) == Value::List(vec![values::value(text)])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_are_read_in_three_spellings() {
        let read = |text: &str| list_in(Value::Text(text.into()));
        for text in [",5,17", "[5, 17]", r#"["5", "17"]"#, "{5,17}"] {
            assert_eq!(read(text), Value::List(vec![Value::Int(5), Value::Int(17)]), "{text}");
        }
        assert_eq!(read("{}"), Value::List(Vec::new()));
        assert!(can_be_element("five six") && !["5,6", " five", "\"five\""].into_iter().any(can_be_element));
        assert_eq!(read("five"), Value::Text("five".into()));
    }
}
