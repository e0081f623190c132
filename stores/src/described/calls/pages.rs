//! Answers that come in pages.
//!
//! Invariant: a read returns all pages or nothing. The pages of a set are not of one moment: a later page may have an element that is
//! newer than one which an earlier page lacks. So a set is read until two passes agree. It only grows, so it had just these elements
//! between them.

use std::cmp::Ordering;

use serde_json::Value as Json;
use vocabulary::{Reply, Value};

use super::{Ending, TemplateClient, Turn, fill_own, meant, said};
use crate::described::answers::text_of;
use crate::described::fill::PlaceholderValues;
use crate::described::wire::{Session, StoreAnswer};
use crate::drivers::http::HttpError;

impl TemplateClient {
    /// The items of this first page and of all further ones. `Err` says why they are not all there.
    pub(super) async fn pages(
        &self,
        turn: &Turn<'_>,
        first: &StoreAnswer,
        mut values: PlaceholderValues,
    ) -> Result<Reply, String> {
        let (mut items, pages) = self.pass(turn, first.clone(), &mut values).await?;
        while pages > 1 && turn.op.name() == "members" {
            fill_own(turn.step, &mut values);
            let (again, _) = self.pass(turn, self.page(turn, &values).await?, &mut values).await?;
            if std::mem::replace(&mut items, again) == items {
                break;
            }
        }
        Ok(Reply::Value(Value::List(items)))
    }

    /// The items from this page on, and the number of pages.
    async fn pass(
        &self,
        turn: &Turn<'_>,
        mut answer: StoreAnswer,
        values: &mut PlaceholderValues,
    ) -> Result<(Vec<Value>, usize), String> {
        let (mut all, mut seen) = (Vec::new(), Vec::from_iter(values.get("page").cloned()));
        loop {
            let Ending::Reply(Reply::Value(Value::List(items))) = meant(turn.step, &answer, turn.op, values)
            else {
                return Err(format!("page {} is no list: {}", seen.len(), said(&answer)));
            };
            all.extend(items);
            let Some(next) = next_page(turn, &answer)?.filter(|next| seen.first() != Some(next)) else {
                break;
            };
            if seen.contains(&next) {
                return Err(format!("the pages go round in a circle at `{next}`"));
            }
            seen.push(next.clone());
            values.insert("page".to_owned(), next);
            answer = self.page(turn, values).await?;
        }
        // Pages may overlap.
        if seen.len() > 1 && turn.op.name() == "members" {
            all.sort();
        }
        if seen.len() > 1 {
            all.dedup();
        }
        Ok((all, seen.len()))
    }

    async fn page(&self, turn: &Turn<'_>, values: &PlaceholderValues) -> Result<StoreAnswer, String> {
        let mut session = Session::default();
        let answer = self.ask(&mut session, &Turn { order: Ordering::Equal, ..*turn }, values).await;
        self.wire.keep(session);
        answer.map_err(|(HttpError::NotSent(why) | HttpError::Unclear(why))| why)
    }
}

/// The value of `{page}` after this answer; `None` if it is the last page.
fn next_page(turn: &Turn<'_>, answer: &StoreAnswer) -> Result<Option<String>, String> {
    let Some(paging) = &turn.step.page else { return Ok(None) };
    let next = answer
        .part(&paging.next)
        .filter(|next| !next.is_null())
        .map(|next| text_of(&next))
        .filter(|next| !next.is_empty());
    match answer.part(&paging.more) {
        _ if paging.more.is_empty() => Ok(next),
        Some(Json::Bool(true)) => {
            next.map(Some).ok_or_else(|| format!("there are more pages, and nothing at `{}`", paging.next))
        }
        _ => Ok(None),
    }
}
