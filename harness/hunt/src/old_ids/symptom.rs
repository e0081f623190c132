//! The symptom of a message, from which release 0.1.1 made the id of a finding.
//!
//! Invariant: these rules never change, because users have such ids in their files.

use checker::history::visible;
use rundir::{crash_message, without_numbers};

const SYMPTOM_BYTES_MAX: usize = 160;

/// The line without its date, numbers, directories and quoted data.
pub(crate) fn symptom(line: &str) -> String {
    let word = |word: &str| match word.split_once('/').zip(word.rsplit_once('/')) {
        Some(((before, _), (_, name))) if !before.ends_with(char::is_alphanumeric) => {
            format!("{before}{name}")
        }
        _ => word.to_owned(),
    };
    let words =
        crash_message::without_date(line).split_whitespace().map(|token| without_numbers(&word(token)));
    let text = words.collect::<Vec<_>>().join(" ");
    let text = symptom_before_data(&text);
    let text = text.trim_start_matches(|c: char| !c.is_alphabetic());
    let text = text.strip_prefix("Caused by: ").unwrap_or(text);
    visible(&text[..text.floor_char_boundary(SYMPTOM_BYTES_MAX)]).into_owned()
}

/// Like `before_data` of `judge::store_message`, but with the rules of release 0.1.1.
fn symptom_before_data(text: &str) -> &str {
    const WORDS_MIN: usize = 4;
    const NUMBERS_OF_DATA_MIN: usize = 3;
    let Some((before, quoted)) = text.split_once(" \"") else { return text };
    let is_data = match quoted.split_once('"') {
        None => true,
        Some((data, after)) => {
            after.len() <= 1
                && (data.matches('#').count() >= NUMBERS_OF_DATA_MIN || !data.contains(char::is_alphabetic))
        }
    };
    let is_long_enough =
        before.split(' ').filter(|word| word.contains(char::is_alphabetic)).count() >= WORDS_MIN;
    if is_data && is_long_enough { before } else { text }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn symptoms_are_those_of_the_previous_release() {
        for (line, expected) in [
            (
                "2026-01-02 10:11:12.5 FATAL cannot open /tmp/run-7/n2/data/log.1a: EOF",
                "FATAL cannot open log.#: EOF",
            ),
            (
                "Caused by: java.io.IOException: read/write of '/a/b' failed",
                "java.io.IOException: read/write of 'b' failed",
            ),
            (
                "7:M 27 Dec 2026 11:20:25.1 # corrupted cluster config file \"vars epoch 6",
                "corrupted cluster config file",
            ),
            ("corrupted cluster config file \"63ab 10.0.0.3:6379 master\".", "corrupted cluster config file"),
            ("unwrap on an error: \"index 7 is gone\"", "unwrap on an error: \"index # is gone\""),
        ] {
            assert_eq!(symptom(line), expected);
        }
    }
}
