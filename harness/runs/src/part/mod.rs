//! `--part I/N`: the share of a command's work that one of several machines does. `run`, `hunt` and `profile` all use it.

pub mod merge;
mod scheduler;

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

/// A merge lists every missing part, and a typing error should not ask for millions of them.
const COUNT_MAX: u64 = 1000;
const SYNTAX: &str =
    "write 2/5 for the second of five parts; the first part is 1. In a job of a scheduler, write auto";

/// One of `count` parts. The first has the index 1. It is stored as the pair `[index, count]`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "[u64; 2]", into = "[u64; 2]")]
pub struct Part {
    index: u64,
    count: u64,
}

impl Part {
    /// All of the work.
    pub const WHOLE: Part = Part { index: 1, count: 1 };

    pub fn new(index: u64, count: u64) -> Result<Self, String> {
        if count > COUNT_MAX {
            return Err(format!("there can be at most {COUNT_MAX} parts, not {count}"));
        }
        if index == 0 || index > count {
            return Err(format!("there is no part {index} of {count}: {SYNTAX}"));
        }
        Ok(Self { index, count })
    }

    pub fn index(self) -> u64 {
        self.index
    }

    pub fn count(self) -> u64 {
        self.count
    }

    /// Whether the item at this position, counted from 0, belongs to this part. Items are dealt out in turn.
    pub fn takes(self, position: u64) -> bool {
        position % self.count == self.index - 1
    }

    /// The items that belong to this part.
    pub fn share_of<T>(self, items: impl Iterator<Item = T>) -> impl Iterator<Item = T> {
        (0..).zip(items).filter(move |(position, _)| self.takes(*position)).map(|(_, item)| item)
    }

    /// The name of this part's result, without an extension: `run-2-of-5`.
    pub fn file_stem(self, command: &str) -> String {
        format!("{command}-{}-of-{}", self.index, self.count)
    }
}

impl fmt::Display for Part {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.index, self.count)
    }
}

impl FromStr for Part {
    type Err = String;

    /// Reads `2/5`, or `auto` and `auto/5`, which ask the scheduler of this job.
    fn from_str(text: &str) -> Result<Self, String> {
        let number = |text: &str| text.parse::<u64>().map_err(|_| SYNTAX.to_owned());
        match text.split_once('/') {
            None if text == "auto" => scheduler::part(&scheduler::ThisJob, None),
            None => Err(SYNTAX.to_owned()),
            Some(("auto", count)) => scheduler::part(&scheduler::ThisJob, Some(number(count)?)),
            Some((index, count)) => Self::new(number(index)?, number(count)?),
        }
    }
}

impl TryFrom<[u64; 2]> for Part {
    type Error = String;

    fn try_from([index, count]: [u64; 2]) -> Result<Self, String> {
        Self::new(index, count)
    }
}

impl From<Part> for [u64; 2] {
    fn from(part: Part) -> Self {
        [part.index, part.count]
    }
}

#[cfg(test)]
mod tests {
    use super::Part;

    #[test]
    fn each_item_belongs_to_exactly_one_part() {
        for count in 1..6 {
            for position in 0..20 {
                let owners = (1..=count).filter(|index| Part::new(*index, count).unwrap().takes(position));
                assert_eq!(owners.count(), 1);
            }
        }
    }

    #[test]
    fn an_impossible_part_is_refused_as_text_and_as_json() {
        assert_eq!(serde_json::to_string(&"2/5".parse::<Part>().unwrap()).unwrap(), "[2,5]");
        for text in ["0/3", "4/3", "1/0", "2", "a/b", "1/1001", "-1/2", "auto/x", ""] {
            assert!(text.parse::<Part>().is_err(), "{text}");
        }
        assert!(serde_json::from_str::<Part>("[1,0]").is_err());
    }
}
