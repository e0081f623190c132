//! Prints the isolation level that a SQL client asks for, the one that the server reports, and the one that runs will demand.

use checker::history::{Key, Op, Outcome, Reply, Value};
use stores::described::ISOLATION_LEVEL;
use stores::isolation::{Dialect, Level, Reads, TransactionOptions};

use super::report::{meant, say};
use super::store::Trial;

impl Trial {
    /// `Err` is the mistake: the server gives a weaker level than the one from which the promise follows.
    pub(super) async fn isolation(&self) -> Result<(), String> {
        let (Some(sql), Some(client)) = (&self.facts.sql, self.clients.all.first()) else { return Ok(()) };
        let op =
            Op::Other { key: Key::new("try-level"), function: ISOLATION_LEVEL.into(), argument: Value::Nil };
        let outcome = self.clients.call(client, &op).await.outcome;
        let reported = match &outcome {
            Outcome::Ok(Reply::Value(Value::Text(text))) => Level::named(text),
            _ => None,
        };
        let asked = sql.level.map_or("the default level".to_owned(), |level| level.to_string());
        let answer = match reported {
            Some(level) => format!("the server reports {level}"),
            None => format!("the server did not report its level {}", meant(&outcome)),
        };
        say("isolation", &format!("clients ask for {asked}, and {answer}"));
        if let Some(promise) =
            self.facts.promised_isolation(TransactionOptions::default(), self.cluster.members().len() as u16)
        {
            let at_replicas = if sql.reads == Reads::Replica { ", with reads at replicas" } else { "" };
            say("promise", &format!("transactions are checked for {promise}{at_replicas}"));
        }
        // The READ UNCOMMITTED of PostgreSQL is READ COMMITTED.
        let given = reported.map(|level| {
            if sql.dialect == Dialect::PostgreSql { level.max(Level::ReadCommitted) } else { level }
        });
        let assumed = sql.level.unwrap_or(Level::ReadCommitted);
        match given.filter(|given| *given < assumed) {
            None => Ok(()),
            Some(given) => Err(format!(
                "the server runs transactions at {given}, but the promise assumes at least {assumed}\n  to fix it: state the level \
                 as `level` under `client`, and set it in no statement of `session` or `each-transaction`"
            )),
        }
    }
}
