//! Makes a new cluster usable: the `prepare` of its store file, and then the tables of a SQL client.
//!
//! Invariant: a request goes on to another node only after its node has said that it takes no writes. A request that founds a group
//! would found a second one there.

use std::time::{Duration, Instant};

use serde_json::json;

use super::{ProbeError, Subject, Watcher, command, says_yes};
use crate::described::program::{NoAnswer, ProgramClient};
use crate::described::sql::errors::is_read_only;
use crate::described::{Probe, RequestTemplate, Transport};
use crate::obstacle::Obstacle;

/// The pause between two attempts.
const INTERVAL: Duration = Duration::from_millis(100);

impl Watcher {
    /// `called` are the nodes that clients call, and `program` speaks for the clients.
    pub(in crate::described) async fn prepare(
        &self,
        called: &[Subject<'_>],
        program: &ProgramClient,
        deadline: Instant,
    ) -> Result<(), String> {
        let Some(store) = called.first().map(|first| first.store) else { return Ok(()) };
        if let Some(probe) = &store.prepare {
            self.repeat(("prepare", probe), called, program, deadline).await?;
        }
        let tables = store.client.sql.as_ref().map_or(&[][..], |sql| &sql.tables);
        let Some(pool) = self.wire.sql.as_ref().filter(|_| !tables.is_empty()) else { return Ok(()) };
        let probe = |query: String| Probe {
            request: RequestTemplate { how: Transport::Sql(query), port: 0, tls: Some(store.client.tls) },
            ..Probe::default()
        };
        self.repeat(("sql", &probe(pool.database.create_tables(tables))), called, program, deadline).await?;
        let shows_tables = probe(pool.database.find_tables(tables));
        for node in called {
            self.repeat(("sql", &shows_tables), std::slice::from_ref(node), program, deadline).await?;
        }
        // The probes must not inherit what `session` has set.
        pool.close_all();
        Ok(())
    }

    /// Repeats a request until it succeeds. It begins at the first of the nodes. `key` names it in messages.
    async fn repeat(
        &self,
        (key, probe): (&'static str, &Probe),
        nodes: &[Subject<'_>],
        program: &ProgramClient,
        deadline: Instant,
    ) -> Result<(), String> {
        let mut turn = 0;
        loop {
            let subject = &nodes[turn % nodes.len()];
            let heard = match &probe.request.how {
                Transport::Client => match program.ask(&json!({ "op": "prepare" })).await {
                    Ok(answer) if answer.get("ok").is_some_and(|ok| *ok != false) => return Ok(()),
                    Ok(answer) => Err(ProbeError::Failed(answer.to_string())),
                    Err(NoAnswer::NotAsked(why) | NoAnswer::Unclear(why)) => Err(ProbeError::Failed(why)),
                },
                Transport::Run(_) => {
                    self.ask_now(subject, &probe.request, Instant::now() + command::LIMIT).await
                }
                _ => self.send(subject, &probe.request, deadline).await,
            };
            if heard.as_ref().is_ok_and(|answer| says_yes(probe, answer, &subject.names)) {
                return Ok(());
            }
            if matches!((&probe.request.how, &heard), (Transport::Sql(_), Ok(answer)) if is_read_only(&answer.code))
            {
                turn += 1;
            }
            let mut obstacle = subject.question(key, probe).obstacle(&heard);
            obstacle.cause.push_str(&crate::printed::last_output_of_client());
            if Instant::now() + INTERVAL >= deadline {
                // The last request may have had no time left, which says less than the answer before it.
                let obstacle =
                    if heard.is_err() { self.why_unprepared().unwrap_or(obstacle) } else { obstacle };
                return Err(format!("the new cluster could not be prepared: {obstacle}"));
            }
            *self.unprepared.lock() = Some(obstacle);
            tokio::time::sleep(INTERVAL).await;
        }
    }

    /// Why the last try to prepare the cluster failed.
    pub(in crate::described) fn why_unprepared(&self) -> Option<Obstacle> {
        self.unprepared.lock().clone()
    }
}
