//! The keys of `client` for a store that speaks SQL, and the calls that follow from its connection line.
//!
//! Invariant: a default statement is used only beside statements on the same table. If `read` looked at the user's table while `cas`
//! changed raftcheck's, a correct store would seem to lose writes.

use percent_encoding::percent_decode_str;
use stores::described::sql::LEFT_BRACE;
use stores::described::sql::statements::{self, TABLES};
use stores::described::sql::{SqlClient, ends_transaction, has_several_statements};
use stores::described::{CallTemplate, Probe, RequestTemplate, StoreSetting, Transport};
use stores::isolation::{Dialect, Level, Reads};
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::{Fields, items, scalar};
use yaml::forms::Custom;
use yaml::key::{Key, key, keys};
use yaml::shape::{some, text};
use yaml::tree::{MapEntry, YamlNode};

use super::known::KnownNames;
use super::promises::word_or_setting;

const EXAMPLE: &str = "write it as `postgresql://USER:PASSWORD@{address}:5432/DATABASE`, or with `mysql://`. The password is optional";

keys! {
    /// The keys of `client` for SQL.
    pub(crate) fn sql_keys;

    /// The connection line, such as `postgresql://test:secret@{address}:5432/test` or `mysql://test@{address}/test`.
    /// It supplies the port, and the functions for registers, lists, sets, counters, transactions and banks.
    const SQL: Key<Custom> = key("sql", Custom(text));

    /// The isolation level that transactions ask for: `read-uncommitted`, `read-committed`, `repeatable-read` or
    /// `serializable`, or a setting's placeholder. The default is the server's.
    const LEVEL: Key<Custom> = key("level", Custom(text));

    /// Where read-only calls run: `primary` (the default), `replica` for the client's own node, or a setting's
    /// placeholder.
    const READS: Key<Custom> = key("reads", Custom(text));

    /// The statements that begin each connection.
    const SESSION: Key<Custom> = key("session", Custom(|| some(text())));

    /// The statements that begin each transaction.
    const EACH_TRANSACTION: Key<Custom> = key("each-transaction", Custom(|| some(text())));
}

/// The SQL keys of `client`, and the port that its connection line names or implies.
pub(crate) struct Connection {
    pub(crate) client: SqlClient,
    pub(crate) named_port: Option<u16>,
    pub(crate) usual_port: u16,
}

/// Whether `client` has a connection line, even a wrong one.
pub(crate) fn is_in(fields: &Fields<'_>) -> bool {
    SQL.is_in(fields)
}

pub(crate) fn read(
    fields: &mut Fields<'_>,
    settings: &[StoreSetting],
    known: &KnownNames,
    out: &mut Diagnostics,
) -> Option<Connection> {
    let [line, level, reads, session, each_transaction] =
        [SQL, LEVEL, READS, SESSION, EACH_TRANSACTION].map(|key| key.take(fields));
    let Some(line) = line else {
        for entry in [level, reads, session, each_transaction].into_iter().flatten() {
            let message = format!("`{}` is a key of a SQL client, and `client` has no `sql`", entry.key);
            out.push(Diagnostic::new(entry.key_place.clone(), message).help(EXAMPLE));
        }
        return None;
    };
    let mut connection = connection_line(&line.value, known, out)?;
    let client = &mut connection.client;
    let levels = Level::ALL.map(Level::word);
    let is_level = |word: &str| Level::named(word).is_some();
    client.level =
        level.and_then(|entry| word_or_setting(entry, &levels, &is_level, settings, out)).unwrap_or_default();
    let is_place = |word: &str| Reads::named(word).is_some();
    client.reads = reads
        .and_then(|entry| word_or_setting(entry, &["primary", "replica"], &is_place, settings, out))
        .unwrap_or_default();
    [client.session, client.each_transaction] =
        [session, each_transaction].map(|entry| own_statements(entry, client.dialect, known, out));
    Some(connection)
}

fn connection_line(node: &YamlNode, known: &KnownNames, out: &mut Diagnostics) -> Option<Connection> {
    let text = &scalar(node, "a connection line", out)?.text;
    let connection = parse(text)
        .map_err(|problem| {
            out.push(
                Diagnostic::new(node.place.clone(), format!("the connection line {problem}")).help(EXAMPLE),
            )
        })
        .ok()?;
    let client = &connection.client;
    [&client.user, &client.password, &client.database]
        .iter()
        .for_each(|part| known.check_sent(&part.replace(LEFT_BRACE, "%7B"), &node.place, out));
    Some(connection)
}

/// The error completes the sentence "the connection line ...".
fn parse(line: &str) -> Result<Connection, &'static str> {
    let (dialect, usual_port, rest) = match line.split_once("://") {
        Some(("postgresql" | "postgres", rest)) => (Dialect::PostgreSql, 5432, rest),
        Some(("mysql" | "mariadb", rest)) => (Dialect::MySql, 3306, rest),
        _ => return Err("does not begin with `postgresql://` or `mysql://`"),
    };
    let (account, place) =
        rest.rsplit_once('@').filter(|(account, _)| !account.is_empty()).ok_or("names no user")?;
    if place.contains('?') {
        return Err(
            "has options after `?`. For TLS, write `tls: true` under `client`. Other options are statements of `session`",
        );
    }
    let (server, database) =
        place.split_once('/').filter(|(_, name)| !name.is_empty()).ok_or("names no database")?;
    let (host, port) = server.split_once(':').unwrap_or((server, "{port}"));
    if !["{address}", "{name}"].contains(&host) {
        return Err(
            "must have `{address}` as its host, because raftcheck starts the servers and gives each an address",
        );
    }
    let named_port = match port {
        "{port}" => None,
        port => Some(
            port.parse()
                .ok()
                .filter(|port| *port > 0)
                .ok_or("has no port from 1 to 65535 after `{address}:`")?,
        ),
    };
    let (user, password) = account.split_once(':').unwrap_or((account, ""));
    let [user, password, database] = [user, password, database].map(|part| {
        let part = part.replace("%7B", LEFT_BRACE).replace("%7b", LEFT_BRACE);
        percent_decode_str(&part).decode_utf8_lossy().into_owned()
    });
    Ok(Connection {
        client: SqlClient { dialect, user, password, database, ..SqlClient::default() },
        named_port,
        usual_port,
    })
}

fn own_statements(
    entry: Option<&MapEntry>,
    dialect: Dialect,
    known: &KnownNames,
    out: &mut Diagnostics,
) -> Vec<String> {
    let nodes = entry.map_or(&[][..], |entry| items(&entry.value));
    let mut statements = Vec::new();
    for node in nodes {
        let Some(text) = scalar(node, "a statement of SQL", out) else { continue };
        known.check_sent(&text.text, &node.place, out);
        refuse_transaction_control(&text.text, node, dialect, out);
        statements.push(text.text.clone());
    }
    statements
}

fn refuse_transaction_control(statement: &str, node: &YamlNode, dialect: Dialect, out: &mut Diagnostics) {
    if ends_transaction(statement, dialect) {
        let help = "remove it. raftcheck runs each call as one transaction, and must send its COMMIT itself to know the outcome";
        out.push(Diagnostic::new(node.place.clone(), "a statement begins or ends a transaction").help(help));
    }
}

/// Checks the requests that the file gives a function, and completes them if they are SQL.
pub(crate) fn own_call(
    call: CallTemplate,
    node: &YamlNode,
    dialect: Dialect,
    out: &mut Diagnostics,
) -> CallTemplate {
    let statements = Vec::from_iter(statements_of(&call));
    if statements.is_empty() {
        if call.steps.iter().any(|step| matches!(step.request.how, Transport::Resp(_))) {
            let message = format!("`{}` is a command of Redis, and the client speaks SQL", call.op);
            out.push(Diagnostic::new(node.place.clone(), message).help("write it as `{ sql: STATEMENT }`"));
        }
        return call;
    }
    if statements::condition_of(&call.op).is_some()
        && statements.iter().any(|text| has_several_statements(text, dialect))
    {
        let help = "write a list with one `{ sql: STATEMENT }` for each, so that raftcheck sees whether the condition has matched a row";
        let message = format!("a request of `{}` has several statements", call.op);
        out.push(Diagnostic::new(node.place.clone(), message).help(help));
    }
    if !call.is_sql() {
        let help = "write each of its requests as `{ sql: STATEMENT }`, because they run in one transaction";
        out.push(
            Diagnostic::new(node.place.clone(), format!("`{}` mixes SQL with other requests", call.op))
                .help(help),
        );
    }
    statements.iter().for_each(|statement| refuse_transaction_control(statement, node, dialect, out));
    statements::call(&call.op, call.steps)
}

fn statements_of(call: &CallTemplate) -> impl Iterator<Item = &String> {
    call.steps
        .iter()
        .filter_map(|step| if let Transport::Sql(text) = &step.request.how { Some(text) } else { None })
}

/// Adds the default calls that fit the file's own. With `wanted`, it adds only those functions.
pub(crate) fn add_default_calls(
    client: &mut SqlClient,
    calls: &mut Vec<CallTemplate>,
    wanted: Option<&[String]>,
) {
    let is_wanted = |function: &str| wanted.is_none_or(|wanted| wanted.iter().any(|name| name == function));
    let uses =
        |call: &CallTemplate, table: &str| statements_of(call).any(|statement| statement.contains(table));
    for table in &TABLES {
        if calls.iter().any(|call| table.functions.contains(&call.op.as_str()) && !uses(call, table.name)) {
            continue;
        }
        for function in table.functions {
            if is_wanted(function) && calls.iter().all(|call| call.op != *function) {
                calls.push(statements::default_call(function, client.dialect));
            }
        }
    }
    let has = |function: &str| calls.iter().any(|call| call.op == function && call.is_sql());
    if is_wanted("txn") && has("read") && has("append") && calls.iter().all(|call| call.op != "txn") {
        calls.push(CallTemplate { op: "txn".to_owned(), steps: Vec::new() });
    }
    let used = TABLES.iter().filter(|table| calls.iter().any(|call| uses(call, table.name)));
    client.tables = used.map(|table| table.name.to_owned()).collect();
}

/// The default of `ready`. A SQL server accepts connections long before it takes a login.
pub(crate) fn default_ready() -> Probe {
    Probe { request: RequestTemplate::of(Transport::Sql("SELECT 1".to_owned())), ..Probe::default() }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use stores::described::Description;

    use super::*;

    fn read(client: &str) -> Result<Description, String> {
        let text = format!(
            "name: db\nstart: ./db {{level}}\nsettings: {{ level: [serializable, read committed] }}\nclient: {{ {client} }}\n"
        );
        let read = crate::read_store_file("db.yaml", text.as_bytes(), Path::new("/"))
            .map_err(|problems| problems.to_string())?;
        assert_eq!(read.warnings.map(|warnings| warnings.to_string()), None);
        Ok(read.description)
    }

    fn functions(more: &str) -> String {
        let store = read(&format!("sql: 'postgresql://u@{{address}}/d', {more}")).unwrap();
        let mut names = Vec::from_iter(store.client.calls.iter().map(|call| call.op.as_str()));
        names.sort_unstable();
        names.join(" ")
    }

    #[test]
    fn a_connection_line_gives_the_port_the_account_and_a_probe() {
        assert_eq!(
            read("sql: 'mysql://me:%7Bb}@{address}/db'").unwrap().client.sql.unwrap().password,
            "{left-brace}b}"
        );
        let store = read("sql: 'mysql://me:p%40ss:w@rd@{address}:4000/my%20db', level: '{level}'").unwrap();
        let sql = store.client.sql.as_ref().unwrap();
        assert_eq!(
            (sql.dialect, &*sql.user, &*sql.password, &*sql.database),
            (Dialect::MySql, "me", "p@ss:w@rd", "my db")
        );
        assert_eq!(
            (store.client.port, store.ready.is_some(), store.promise_follows("level")),
            (4000, true, true)
        );
        assert_eq!(read("sql: 'postgres://u@{address}/d'").unwrap().client.port, 5432);
        assert_eq!(read("sql: 'postgres://u@{address}/d', port: 26257").unwrap().client.port, 26257);
    }

    #[test]
    fn a_default_statement_never_uses_another_table_than_the_own_ones() {
        assert_eq!(functions(""), "add append balances cas delete increment members read transfer txn write");
        assert_eq!(
            functions("read: { sql: 'SELECT v FROM raftcheck_kv WHERE k = {key} FOR UPDATE' }"),
            functions("")
        );
        let own = "read: { sql: 'SELECT v FROM t WHERE k = {key}' }, write: { sql: 'REPLACE t VALUES ({key}, {value})' }";
        assert_eq!(functions(own), "add balances members read transfer write");
        assert_eq!(functions("calls: [read, write]"), "read write");
    }

    #[test]
    fn mistakes_are_named() {
        let line = "sql: 'postgresql://u@{address}:5432/d'";
        for (client, words) in [
            ("sql: 'sqlite://u@{address}/d'".to_owned(), "does not begin with"),
            ("sql: 'mysql://{address}/d'".to_owned(), "names no user"),
            ("sql: 'mysql://u@{address}'".to_owned(), "names no database"),
            ("sql: 'mysql://u@db.example.org/d'".to_owned(), "must have `{address}`"),
            ("sql: 'mysql://u@{address}:99999/d'".to_owned(), "has no port"),
            ("sql: 'postgresql://u@{address}/d?sslmode=require'".to_owned(), "`tls: true`"),
            (format!("{line}, port: 5433"), "differs from the port"),
            (format!("{line}, level: snapshot"), "`level` cannot be"),
            (format!("{line}, reads: '{{level}}'"), "needs a setting `level`"),
            (format!("{line}, write: {{ sql: 'INSERT INTO t VALUES (1); COMMIT' }}"), "ends a transaction"),
            (format!("{line}, write: [{{ sql: 'SELECT 1' }}, {{ get: /x }}]"), "mixes SQL"),
            (format!("{line}, cas: {{ sql: 'UPDATE t SET v = 1; SELECT 1' }}"), "has several statements"),
            (format!("{line}, read: SELECT 1"), "is a command of Redis"),
            (format!("{line}, calls: [read, write, enqueue]"), "has no default statement"),
            ("port: 1, read: { sql: 'SELECT 1' }, write: { put: /x }".to_owned(), "no connection line"),
            (
                "port: 1, level: serializable, read: { get: /x }, write: { put: /x }".to_owned(),
                "has no `sql`",
            ),
        ] {
            let problems = read(&client).unwrap_err();
            assert!(problems.contains(words), "{client}: {problems}");
        }
    }
}
