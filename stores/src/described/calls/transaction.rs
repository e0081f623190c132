//! A call in SQL: its statements run in one transaction, and only the response to `COMMIT` decides its outcome.
//!
//! Invariant: `COMMIT` is sent alone, after every other statement has succeeded, and the server has confirmed after each of them that the
//! transaction is still open. So a call that ends earlier had no effect. A call that only reads is committed too, because a
//! database vouches for its reads only then. A mismatch is such a read.

use std::cmp::Ordering;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use tokio::time::timeout_at;
use vocabulary::sql::{Reads, TransactionOptions};
use vocabulary::{Key, Op, Reply, Value};

use super::super::sql::errors::{Commit, ErrorClass};
use super::super::sql::statements::{can_be_element, default_call, list_in};
use super::super::sql::{Connection, Database, LoginError, Pool, Response};
use super::super::{CallTemplate, DIGEST, ISOLATION_LEVEL, LOCAL_READ, Transport, steps};
use super::{
    Ending, TemplateClient, before_the_change, fill_own, lets_go_on, meant, said, take, written_texts,
};
use crate::obstacle::NO_ANSWER_IN_TIME;

/// Why a transaction does not get to its `COMMIT`.
enum Stop {
    /// The connection has failed, and the server will roll the transaction back.
    Broken(String),
    Ended(Ending),
}

/// An open transaction.
struct Transaction<'t> {
    database: &'t Database,
    connection: &'t mut Connection,
    pause_ns: u64,
    /// The pauses follow from the call, so a seed repeats them.
    pauses: DefaultHasher,
    has_statement: bool,
}

/// The function, the key and the value of each step of a `txn`.
fn steps_of(op: &Op) -> Option<Vec<[&Value; 3]>> {
    let Op::Other { argument: Value::List(steps), .. } = op else { return None };
    let parts = steps.iter().map(|step| match step {
        Value::List(parts) if parts.len() == 3 => Some([&parts[0], &parts[1], &parts[2]]),
        _ => None,
    });
    parts.collect::<Option<_>>().filter(|_| op.name() == "txn")
}

fn only_reads(op: &Op) -> bool {
    op.is_read()
        || [LOCAL_READ, DIGEST, ISOLATION_LEVEL].contains(&op.name())
        || steps_of(op).is_some_and(|steps| steps.iter().all(|[.., value]| **value == Value::Nil))
}

impl TemplateClient {
    /// The options of the suite apply only to its workload, and not to the audit or to steps.
    fn options_for(&self, op: &Op) -> TransactionOptions {
        if matches!(op.name(), "txn" | "transfer" | "balances") {
            self.options
        } else {
            TransactionOptions::default()
        }
    }

    /// Whether this call stays at the client's own node, even if that is a replica.
    pub(super) fn reads_at_home(&self, op: &Op) -> bool {
        let Some(pool) = &self.wire.sql else { return false };
        let reads = self.options_for(op).reads.unwrap_or(pool.database.reads);
        [LOCAL_READ, DIGEST].contains(&op.name())
            || (reads == Reads::Replica && only_reads(op) && op.name() != ISOLATION_LEVEL)
    }

    /// Carries a call out at one node.
    pub(super) async fn in_transaction(
        &self,
        pool: &Pool,
        node: SocketAddr,
        (call, op): (&CallTemplate, &Op),
        deadline: Instant,
    ) -> Ending {
        let request = call.steps.first().map(|step| &step.request);
        let node = request.map_or(node, |request| super::super::wire::address(node, request));
        let is_secure = request.and_then(|request| request.tls).unwrap_or(self.description.client.tls);
        let mut connection = match pool.take((node, is_secure), deadline).await {
            Ok(connection) => connection,
            Err(LoginError::Refused(error)) => return Ending::NoEffect(error.to_string()),
            Err(LoginError::Failed(why)) => return Ending::NoEffect(why),
        };
        let work = self.before_commit(&pool.database, &mut connection, call, op);
        let reply = match timeout_at(deadline.into(), work).await {
            Ok(Ok(reply)) => reply,
            Ok(Err(Stop::Ended(ending))) => {
                release(pool, node, connection, deadline).await;
                return ending;
            }
            Ok(Err(Stop::Broken(why))) => return Ending::NoEffect(why),
            Err(_) => return Ending::TimedOut(format!("{NO_ANSWER_IN_TIME}, and COMMIT was not sent")),
        };
        let response = timeout_at(deadline.into(), connection.query("COMMIT")).await;
        let commit = match response.unwrap_or_else(|_| Err(NO_ANSWER_IN_TIME.to_owned())) {
            Ok(response) => {
                release(pool, node, connection, deadline).await;
                pool.database.commit(&response)
            }
            Err(why) => Commit::Unknown(format!("{why} (at COMMIT)")),
        };
        match commit {
            Commit::Done => Ending::Reply(reply),
            Commit::RolledBack(why) => Ending::Conflict(why),
            Commit::Unknown(why) if only_reads(op) || matches!(reply, Reply::Mismatch(_)) => {
                Ending::Refused(why)
            }
            Commit::Unknown(why) => Ending::Unclear(why),
        }
    }

    /// Begins the transaction, and runs all statements of the call. Returns its reply, should it commit.
    async fn before_commit(
        &self,
        database: &Database,
        connection: &mut Connection,
        call: &CallTemplate,
        op: &Op,
    ) -> Result<Reply, Stop> {
        let options = self.options_for(op);
        let mut pauses = DefaultHasher::new();
        op.hash(&mut pauses);
        let mut transaction =
            Transaction { database, connection, pause_ns: options.pause_ns, pauses, has_statement: false };
        let begun =
            transaction.connection.begin(options.level.or(database.level), !self.reads_at_home(op)).await;
        transaction.accept(begun)?;
        for statement in &database.each_transaction {
            transaction.query(statement).await?;
        }
        if let Some(steps) = steps_of(op).filter(|_| call.steps.is_empty()) {
            return self.each_step(&mut transaction, op.key(), &steps).await;
        }
        // A mismatch says that nothing has changed, whatever the statements of the store file have done.
        let has_savepoint = call.steps.iter().any(|step| !step.meanings.mismatch.is_empty())
            && *call != default_call(&call.op, database.dialect);
        if has_savepoint {
            transaction.query("SAVEPOINT raftcheck").await?;
        }
        let reply = self.statements(&mut transaction, call, op).await?;
        if has_savepoint && matches!(reply, Reply::Mismatch(_)) {
            transaction.query("ROLLBACK TO SAVEPOINT raftcheck").await?;
        }
        Ok(reply)
    }

    /// Runs each step of a `txn` with the statements of `read`, `append` or `write`.
    async fn each_step(
        &self,
        transaction: &mut Transaction<'_>,
        group: &Key,
        steps: &[[&Value; 3]],
    ) -> Result<Reply, Stop> {
        let mut answered = Vec::new();
        for &[function, number, value] in steps {
            // A run on the files of an earlier one has new names for its groups, but the same numbers.
            let key = Key::new(format!("{}/{number}", group.0));
            let op = match function {
                Value::Text(name) if **name == *"append" => Op::Append { key, value: value.clone() },
                Value::Text(name) if **name == *"w" => Op::Write { key, value: value.clone() },
                _ => Op::Read { key },
            };
            let Some(call) = self.call_of(&op) else {
                return Err(Stop::Ended(Ending::Refused(format!(
                    "the client has no `{}` for this step",
                    op.name()
                ))));
            };
            let value = match self.statements(transaction, call, &op).await? {
                Reply::Value(seen) => seen,
                Reply::Done | Reply::Mismatch(_) => value.clone(),
            };
            answered.push(Value::List(vec![function.clone(), number.clone(), value]));
        }
        Ok(Reply::Value(Value::List(answered)))
    }

    /// Runs the statements of one function.
    async fn statements(
        &self,
        transaction: &mut Transaction<'_>,
        call: &CallTemplate,
        op: &Op,
    ) -> Result<Reply, Stop> {
        let refused = |why| Stop::Ended(Ending::Refused(why));
        let mut values = self.placeholders(op);
        if matches!(op, Op::Append { value: Value::Text(text), .. } if !can_be_element(text)) {
            return Err(refused(
                "a list in SQL cannot keep a comma, or spaces and quotes around an element".to_owned(),
            ));
        }
        let deciding = steps::deciding(&call.steps);
        let mut reply = Reply::Done;
        for (at, step) in call.steps.iter().enumerate() {
            let Transport::Sql(text) = &step.request.how else {
                return Err(refused(format!("`{}` mixes SQL with other requests", call.op)));
            };
            fill_own(step, &mut values);
            transaction.pause().await;
            let answer = transaction.query(&transaction.database.statement(text, &values)).await?.answer();
            match at.cmp(&deciding) {
                Ordering::Less => match before_the_change(step, &answer, &mut values) {
                    Some(ending) => return Err(Stop::Ended(ending)),
                    None => continue,
                },
                Ordering::Equal => match meant(step, &answer, op, &values) {
                    Ending::Reply(Reply::Value(value)) if matches!(op.name(), "read" | LOCAL_READ) => {
                        let is_text =
                            matches!(&value, Value::Text(text) if written_texts::contains(op.key(), text));
                        reply = Reply::Value(if is_text { value } else { list_in(value) });
                    }
                    Ending::Reply(mismatch @ Reply::Mismatch(_)) => return Ok(mismatch),
                    Ending::Reply(own) => reply = own,
                    // The rollback takes the doubt away.
                    Ending::Unclear(why) => return Err(refused(why)),
                    ending => return Err(Stop::Ended(ending)),
                },
                Ordering::Greater if lets_go_on(step, &answer, &values) => {}
                Ordering::Greater => return Err(refused(said(&answer))),
            }
            take(step, &answer, &mut values).map_err(refused)?;
        }
        Ok(reply)
    }
}

impl Transaction<'_> {
    async fn query(&mut self, statement: &str) -> Result<Response, Stop> {
        let response = self.connection.query(statement).await;
        self.accept(response)
    }

    /// The response, if the transaction can go on after it.
    fn accept(&self, response: Result<Response, String>) -> Result<Response, Stop> {
        let response = response.map_err(Stop::Broken)?;
        let ending = match &response.error {
            None if self.connection.is_in_transaction() => return Ok(response),
            None => {
                Ending::Unclear("a statement has ended the transaction before raftcheck's COMMIT".to_owned())
            }
            Some(error) => match self.database.cause(error) {
                ErrorClass::Conflict => Ending::Conflict(error.to_string()),
                ErrorClass::Statement => Ending::Refused(error.to_string()),
                ErrorClass::Node => Ending::NoEffect(error.to_string()),
            },
        };
        Err(Stop::Ended(ending))
    }

    /// Waits for a random time before each statement but the first.
    async fn pause(&mut self) {
        if std::mem::replace(&mut self.has_statement, true) && self.pause_ns > 0 {
            self.pauses.write_u8(0);
            tokio::time::sleep(Duration::from_nanos(self.pauses.finish() % self.pause_ns)).await;
        }
    }
}

/// Rolls back what is still open, and keeps the connection if that succeeds. After some errors, MySQL has undone only one statement.
async fn release(pool: &Pool, node: SocketAddr, mut connection: Connection, deadline: Instant) {
    if !connection.is_in_transaction()
        || matches!(timeout_at(deadline.into(), connection.query("ROLLBACK")).await, Ok(Ok(_)))
    {
        pool.keep(node, connection);
    }
}
