//! Turns the arguments of `ask` into the questions to answer.
//!
//! Invariant: a question that is not clear starts no run, and counts as unanswered. Only the user picks among candidates.
//! The store has no part in the choice.

use report::terminal::print;
use suite::{Language, localized};
use util::exit::{Exit, Failure};

use super::{Args, browse, json, pick, show};
use crate::cli::failure;
use catalogue::black_box::BroadQuestion;
use catalogue::{Catalogue, GROUPS, Heading, QueryResult, TEXTS, Understood, find};

/// The questions to answer.
#[derive(Default)]
pub(super) struct Chosen {
    /// Names and numbers. Without any, and without `broad`, the command has printed a list, and is done.
    pub(super) names: Vec<String>,
    pub(super) broad: Option<&'static BroadQuestion>,
    /// Whether they were asked in words, or picked from a menu.
    pub(super) is_in_words: bool,
    /// Whether the user has picked them, and so has seen what they are about.
    pub(super) is_picked: bool,
    /// What a further part of the question may mean.
    pub(super) open: Vec<&'static Heading>,
}

impl Chosen {
    fn named<'a>(names: impl IntoIterator<Item = &'a str>) -> Self {
        Self { names: names.into_iter().map(str::to_owned).collect(), ..Self::default() }
    }

    fn picked(picked: &[&Heading]) -> Self {
        Self { is_in_words: true, is_picked: true, ..Self::named(picked.iter().map(|heading| heading.id)) }
    }
}

pub(super) fn chosen(args: &Args, language: Language) -> Result<Chosen, Failure> {
    let query = args.query.join(" ");
    let is_bare = !args.list && !args.dry_run && !args.is_json();
    if args.all {
        Ok(Chosen::named(
            Heading::listed()
                .filter(|heading| heading.group != TEXTS && !heading.is_symptom())
                .map(|heading| heading.id),
        ))
    } else if let Some(group) = &args.group {
        Ok(Chosen::named(of_group(group)?))
    } else if !query.trim().is_empty() {
        asked(args, query.trim(), language)
    } else if args.browse.is_some() || is_bare && pick::is_possible() {
        if args.browse.is_none() {
            print(&format!("{}\n", show::ways(language)));
        }
        Ok(Chosen::picked(&browse::walk(args, language)?))
    } else if args.is_json() {
        json::print(&json::contents(Catalogue::get()?, args, language));
        Ok(Chosen::default())
    } else {
        print(&show::groups(&Catalogue::part(&[])?, language));
        Ok(Chosen::default())
    }
}

fn asked(args: &Args, query: &str, language: Language) -> Result<Chosen, Failure> {
    if of_group(query).is_ok() {
        return Err(Failure::usage(format!("`{query}` is a group: ask --group {}", query.to_uppercase())));
    }
    // A question without a suite has no file, and so no heading.
    if Catalogue::part(&[])?.entry(query).is_some() {
        return Ok(Chosen::named([query]));
    }
    match find(query) {
        QueryResult::Named(name) => Ok(Chosen::named([name])),
        QueryResult::Broad(broad) => Ok(Chosen { broad: Some(broad), ..Chosen::default() }),
        QueryResult::Words(Understood { meant, candidates }) if meant.is_empty() => {
            pick_among(args, &candidates, language)
        }
        QueryResult::Words(Understood { meant, candidates }) => {
            Ok(Chosen { is_in_words: true, open: candidates, ..Chosen::named(meant) })
        }
        QueryResult::Near(near) => {
            Err(Failure::usage(show::nearest(query, &near, &args.command("--list"), language)))
        }
        QueryResult::NoNumber(Some((first, last))) => {
            Err(Failure::usage(format!("there is no question {query}; that source has {first} to {last}")))
        }
        QueryResult::NoNumber(None) => {
            Err(Failure::usage(format!("there is no question {query}, nor a source of that number")))
        }
    }
}

/// Shows the entries that a query may mean, and returns those that the user picks. Fails if that is none.
fn pick_among(args: &Args, candidates: &[&'static Heading], language: Language) -> Result<Chosen, Failure> {
    let mut picked = Vec::new();
    if args.is_json() {
        json::print(&json::unanswered(candidates, language));
    } else if !candidates.is_empty() {
        print(&pick::closest_first(candidates, args, language)?);
        let others = args.command("--browse");
        print(&format!("{}{others}\n", localized!(language, "都不是？试试：", "If none fits: ")));
        picked = pick::choose(candidates, language);
    }
    if candidates.is_empty() {
        return Err(Failure::usage(show::nothing_fits(&args.command("--browse"), language)));
    }
    if picked.is_empty() { Err(failure::printed(Exit::Usage)) } else { Ok(Chosen::picked(&picked)) }
}

/// The names of the questions of a group.
pub fn of_group(group: &str) -> Result<Vec<&'static str>, Failure> {
    let letters = GROUPS.map(|(letter, ..)| letter);
    let Some(letter) = letters.into_iter().find(|letter| group.to_uppercase().chars().eq([*letter])) else {
        let known = letters.map(String::from).join(", ");
        return Err(Failure::usage(format!("there is no group `{group}`; the groups are {known}")));
    };
    let names: Vec<&str> =
        Heading::listed().filter(|heading| heading.group == letter).map(|heading| heading.id).collect();
    if names.is_empty() {
        return Err(Failure::usage(format!("nothing of group {letter} is written yet")));
    }
    Ok(names)
}
