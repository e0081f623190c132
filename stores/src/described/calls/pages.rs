//! Answers that come in pages.
//!
//! Invariant: a read returns all pages or nothing. The pages of a set are not of one moment: a later page may have an element that is
//! newer than one which an earlier page lacks. So a set is read until two passes agree. It only grows, so it had just these elements
//! between them.
//! Invariant: an answer that is not understood never counts as the last page.

use std::cmp::Ordering;

use serde_json::Value as Json;
use vocabulary::{Reply, Value};

use super::{Ending, TemplateClient, Turn, fill_own, meant, said};
use crate::described::Paging;
use crate::described::answers::text_of;
use crate::described::fill::PlaceholderValues;
use crate::described::outcome::Meaning;
use crate::described::store_answer::{StoreAnswer, find_field};
use crate::described::wire::Session;
use crate::drivers::http::HttpError;
use crate::obstacle::{ANSWER_HAS_NO, excerpt};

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
        let Some(paging) = &turn.step.page else { return Err("the request has no `page`".to_owned()) };
        let mut cursors = Vec::from_iter(values.get("page").cloned());
        let mut all = Vec::new();
        let mut pages = 0;
        let mut before = None;
        loop {
            let Ending::Reply(Reply::Value(Value::List(items))) = meant(turn.step, &answer, turn.op, values)
            else {
                return Err(format!("page {} is no list: {}", pages + 1, said(&answer)));
            };
            if before == Some(More::Unstated) && items.iter().all(|item| all.contains(item)) {
                break;
            }
            all.extend(items);
            pages += 1;
            if turn.step.meanings.of(&answer, values) == Meaning::Missing || answer.text.trim().is_empty() {
                if before == Some(More::Yes) {
                    return Err(format!("page {pages} was announced, but is not there: {}", said(&answer)));
                }
                break;
            }
            let more = match more(paging, &answer)? {
                // Many encoders leave out `false`. An earlier page has shown that the pointer is right.
                More::Unstated if before == Some(More::Yes) => break,
                More::No => break,
                more => more,
            };
            let next = match next_cursor(paging, &answer, &cursors)? {
                Some(next) if !cursors.contains(&next) => next,
                None if more == More::Yes => {
                    return Err(format!(
                        "{ANSWER_HAS_NO} cursor at `next: {}`, although more pages follow",
                        paging.next
                    ));
                }
                None => break,
                Some(next)
                    if more == More::Unstated
                        || (more == More::NotAsked && cursors.first() == Some(&next)) =>
                {
                    break;
                }
                Some(next) => return Err(format!("the pages go round in a circle at `{next}`")),
            };
            before = Some(more);
            cursors.push(next.clone());
            values.insert("page".to_owned(), next);
            answer = self.page(turn, values).await?;
        }
        // Pages may overlap.
        if pages > 1 && turn.op.name() == "members" {
            all.sort();
        }
        if pages > 1 {
            all.dedup();
        }
        Ok((all, pages))
    }

    async fn page(&self, turn: &Turn<'_>, values: &PlaceholderValues) -> Result<StoreAnswer, String> {
        let mut session = Session::default();
        let answer = self.ask(&mut session, &Turn { order: Ordering::Equal, ..*turn }, values).await;
        self.wire.keep(session);
        answer.map_err(|(HttpError::NotSent(why) | HttpError::Unclear(why))| why)
    }
}

/// What an answer says about further pages.
#[derive(Clone, Copy, PartialEq, Eq)]
enum More {
    Yes,
    No,
    /// The answer has nothing at `more`. The store may leave out `false`, or the pointer may be wrong. So the
    /// next page decides: the pages go on while they bring new items.
    Unstated,
    /// The file has no `more`, so `next` decides.
    NotAsked,
}

/// Whether more pages follow. The field may be a boolean or a number, also in quotes. If it is absent or `null` after an earlier page
/// said `true`, this is the last page.
fn more(paging: &Paging, answer: &StoreAnswer) -> Result<More, String> {
    if paging.more.is_empty() {
        return Ok(More::NotAsked);
    }
    let found = answer.part(&paging.more).unwrap_or_default();
    let text = text_of(&found).to_ascii_lowercase();
    match (text.as_str(), text.parse::<f64>()) {
        ("null" | "", _) => Ok(More::Unstated),
        ("true" | "yes", _) => Ok(More::Yes),
        ("false" | "no", _) | (_, Ok(0.0)) => Ok(More::No),
        // Some stores count the items that remain.
        (_, Ok(count)) if count >= 1.0 => Ok(More::Yes),
        _ => Err(format!(
            "{ANSWER_HAS_NO} boolean at `more: {}`, but {}",
            paging.more,
            excerpt(&found.to_string())
        )),
    }
}

/// The value of `{page}` that this answer names, if any. `cursors` are those that were sent so far.
fn next_cursor(paging: &Paging, answer: &StoreAnswer, cursors: &[String]) -> Result<Option<String>, String> {
    let lacks = format!("{ANSWER_HAS_NO} cursor at `next: {}`", paging.next);
    match answer.part(&paging.next) {
        Some(Json::Null | Json::Bool(false)) => Ok(None),
        Some(Json::Bool(true)) => Err(format!("{lacks}, but `true`. That pointer belongs under `more`")),
        Some(next) => Ok(Some(text_of(&next)).filter(|next| !next.is_empty())),
        // An earlier page has shown that the pointer is right.
        None if cursors.len() > 1 => Ok(None),
        None => {
            let whole = answer.part("").ok_or_else(|| format!("{lacks}, because it is no JSON"))?;
            let first_step = paging.next.split('/').nth(1).unwrap_or_default();
            if whole.is_array() && first_step.parse::<i64>().is_err() {
                return Err(format!("{lacks}, because it is a list"));
            }
            match find_field(&whole, &|name, value| announces_a_page(name, value, cursors)) {
                Some(other) => Err(format!("{lacks}, but `{other}` announces another page")),
                None => Ok(None),
            }
        }
    }
}

/// Whether a field has one of the usual names for a cursor or for "there is more", and a value that says so.
fn announces_a_page(name: &str, value: &Json, cursors: &[String]) -> bool {
    const NAMES: &str = "next,cursor,nextcursor,nextpage,nextpagetoken,nexttoken,nextmarker,nextkey,continue,continuation,\
                         continuationtoken,nextcontinuationtoken,more,hasmore,hasnext,hasnextpage,truncated,istruncated";
    let name = name.to_ascii_lowercase().replace(['_', '-'], "");
    let text = text_of(value);
    let is_set = !["", "null", "false", "0", "-1", "[]", "{}"].contains(&text.as_str());
    is_set && !cursors.contains(&text) && NAMES.split(',').any(|usual| usual == name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_page_panics() {
        let paging = Paging { next: "/page/next".into(), more: "/more".into(), ..Paging::default() };
        let samples =
            [r#"{"items": [1], "page": {"next": "a7"}, "more": 3}"#, r#"{"meta": {"next_page": 2}}"#];
        testkit::mutated::check(&samples, 4000, |bytes| {
            let answer =
                StoreAnswer { text: String::from_utf8_lossy(bytes).into(), ..StoreAnswer::default() };
            drop((more(&paging, &answer), next_cursor(&paging, &answer, &[])));
        });
    }
}
