//! Describes the answer to a probe, and suggests a fix if the probe failed.

use super::{ProbeError, ProbeResult, looked_at};
use crate::described::fill::{Escaping, PlaceholderValues, fill};
use crate::described::{Probe, Transport};
use crate::ids::NodeId;
use crate::obstacle::{self, Obstacle, Outlook, excerpt};

/// How much of an answer is searched for a text that nearly fits, in characters.
const SEARCHED: usize = 1 << 16;

/// A probe of the store file, as it was put to one node.
pub(super) struct Question<'a> {
    /// The key of the probe in the store file.
    pub(super) key: &'static str,
    pub(super) probe: &'a Probe,
    pub(super) node: NodeId,
    pub(super) names: &'a PlaceholderValues,
}

impl Question<'_> {
    /// Describes the result of the probe: the request, the status and the body.
    pub(super) fn outcome(&self, heard: &ProbeResult) -> String {
        let Self { key, node, .. } = self;
        let request = self.request();
        match (heard, &self.probe.request.how) {
            (Err(ProbeError::CannotRun(why)), _) | (Err(ProbeError::Failed(why)), Transport::Run(_)) => {
                format!("the command of `{key}`, `{request}`, {why}")
            }
            (Err(ProbeError::Failed(why)), Transport::Client) => {
                format!("`{key}` did not succeed: {}", excerpt(why))
            }
            (Err(ProbeError::Failed(why) | ProbeError::NotSent(why)), _) => {
                format!("{node} did not answer `{request}` of `{key}`: {}", excerpt(why))
            }
            (Ok(answer), how) => {
                let text = if answer.text.trim().is_empty() {
                    "(nothing)".to_owned()
                } else {
                    excerpt(&answer.text)
                };
                match how {
                    Transport::Run(_) => format!("the command of `{key}`, `{request}`, printed: {text}"),
                    _ if answer.text.starts_with(&answer.code) => {
                        format!("{node} answered `{request}` of `{key}` with: {text}")
                    }
                    _ => format!(
                        "{node} answered `{request}` of `{key}` with {}: {text}",
                        excerpt(&answer.code)
                    ),
                }
            }
        }
    }

    /// Explains why the probe failed, with a hint.
    pub(super) fn obstacle(&self, heard: &ProbeResult) -> Obstacle {
        let key = self.key;
        let unknown = || {
            let more = if key == "leader" { "" } else { ". If the store needs longer, raise `startup:`" };
            (Outlook::MayPass, format!("correct `{key}:`, or look at the logs of the nodes{more}"))
        };
        let known = |(outlook, hint): (Outlook, String)| {
            (outlook, format!("check the request of `{key}`. If it is the one that you meant, {hint}"))
        };
        let cause = self.outcome(heard);
        let advice = match (heard, &self.probe.request.how) {
            (Err(ProbeError::CannotRun(_)), _) => (
                Outlook::Lasting,
                format!("correct the command of `{key}`. `{{folder}}` is the folder of the store file"),
            ),
            (Err(ProbeError::Failed(why)), Transport::Client) => {
                obstacle::of_program(why).unwrap_or_else(unknown)
            }
            (Err(ProbeError::Failed(why) | ProbeError::NotSent(why)), _) => {
                obstacle::of_answer(why).map_or_else(unknown, known)
            }
            (Ok(answer), _) if answer.good => {
                return self.lacks_text(cause, looked_at(self.probe, answer, self.names));
            }
            (Ok(answer), _) => {
                let is_repeated = answer.text.starts_with(&answer.code);
                let words = if is_repeated {
                    answer.text.clone()
                } else {
                    format!("{}: {}", answer.code, answer.text)
                };
                // A row under `failed` does not help a probe.
                let advice = obstacle::of_answer(&words).filter(|(outlook, _)| *outlook != Outlook::MayPass);
                match advice {
                    Some((outlook, _)) if answer.code == "404" => {
                        (outlook, format!("the server does not know this path: correct the path of `{key}`"))
                    }
                    advice => advice.map_or_else(unknown, known),
                }
            }
        };
        Obstacle::new(cause, advice)
    }

    /// The obstacle of a good answer, whose `part` does not have the text.
    fn lacks_text(&self, cause: String, part: Option<String>) -> Obstacle {
        let key = self.key;
        let Some(part) = part else {
            let cause = format!("{cause}, which has nothing at `{}`", excerpt(&self.probe.value));
            return Obstacle::new(cause, (Outlook::MayPass, format!("correct `value:` of `{key}`")));
        };
        let wanted = fill(&self.probe.has, self.names, Escaping::Plain);
        let place = match self.probe.value.as_str() {
            "" => String::new(),
            pointer => format!(" at `{}`", excerpt(pointer)),
        };
        let cause = format!("{cause}, which lacks `{}`{place}", excerpt(&wanted));
        let spelt = |found: &str, what| {
            format!("the answer has `{}`, and `has:` of `{key}` must be the same in {what}", excerpt(found))
        };
        let advice = if let Some(found) = nearly(&part, &wanted, char::eq) {
            (Outlook::Lasting, spelt(found, "every space"))
        } else if let Some(found) = nearly(&part, &wanted, char::eq_ignore_ascii_case) {
            (Outlook::MayPass, spelt(found, "upper and lower case"))
        } else if key == "leader" {
            (
                Outlook::MayPass,
                "give `has:` of `leader` a text that only the answer of the leader has".to_owned(),
            )
        } else {
            (
                Outlook::MayPass,
                format!("correct `has:` of `{key}`. If the store needs longer, raise `startup:`"),
            )
        };
        Obstacle::new(cause, advice)
    }

    fn request(&self) -> String {
        excerpt(&match &self.probe.request.how {
            Transport::Http { method, path, .. } => {
                format!("{method} {}", fill(path, self.names, Escaping::Url))
            }
            Transport::Resp(words) | Transport::Run(words) => {
                fill(&words.join(" "), self.names, Escaping::Plain)
            }
            Transport::Sql(text) | Transport::Line(text) => fill(text, self.names, Escaping::Plain),
            Transport::Client | Transport::Call(_) => String::new(),
        })
    }
}

/// The part of a text that is the wanted one, if spaces do not count.
fn nearly<'t>(text: &'t str, wanted: &str, same: impl Fn(&char, &char) -> bool) -> Option<&'t str> {
    let wanted: Vec<char> = wanted.chars().filter(|character| !character.is_whitespace()).collect();
    let signs: Vec<(usize, char)> =
        text.char_indices().filter(|(_, character)| !character.is_whitespace()).take(SEARCHED).collect();
    let fits =
        |window: &&[(usize, char)]| window.iter().zip(&wanted).all(|((_, one), other)| same(one, other));
    if wanted.is_empty() {
        return None;
    }
    let found = signs.windows(wanted.len()).find(fits)?;
    let &(start, _) = found.first()?;
    let &(end, last) = found.last()?;
    Some(&text[start..end + last.len_utf8()])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::described::RequestTemplate;
    use crate::described::store_answer::StoreAnswer;

    fn obstacle(has: &str, status: u16, text: &str) -> Obstacle {
        let probe = Probe {
            lacks: None,
            request: RequestTemplate::default(),
            value: String::new(),
            has: has.to_owned(),
            term: String::new(),
        };
        let answer = StoreAnswer {
            code: status.to_string(),
            good: status == 200,
            text: text.to_owned(),
            ..StoreAnswer::default()
        };
        Question { key: "ready", probe: &probe, node: NodeId(2), names: &PlaceholderValues::new() }
            .obstacle(&Ok(answer))
    }

    #[test]
    fn an_answer_is_shown_with_its_request_and_with_what_it_lacks() {
        let blank = obstacle(r#""up":true"#, 200, r#"{"ü": 1, "up": true}"#);
        assert_eq!(
            blank.cause,
            r#"n2 answered `GET /` of `ready` with 200: {"ü": 1, "up": true}, which lacks `"up":true`"#
        );
        assert!(blank.cure.contains(r#"`"up": true`"#) && blank.outlook == Outlook::Lasting, "{blank}");
        assert_eq!(obstacle("", 404, "no route").outlook, Outlook::Doubtful);
    }

    #[test]
    fn a_node_that_starts_is_waited_for() {
        for (has, status, text) in
            [(r#""up":true"#, 200, r#"{"up": false}"#), ("READY", 200, "not ready"), ("", 503, "")]
        {
            assert_eq!(obstacle(has, status, text).outlook, Outlook::MayPass, "{text}");
        }
    }
}
