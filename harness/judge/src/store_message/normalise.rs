//! Normalises a crash message, a `never` line or an assertion, so that one failure has one text in every run.
//!
//! Times, counters, node numbers, addresses, hashes and directories become `#` or are dropped. Invariant: everything else stays, in
//! any script and at any length: words, operators, error names, error codes and source lines.

use checker::history::visible;
use rundir::{crash_message, without_numbers};
use stores::logs::without_colours;

const SOURCE_EXTENSIONS: [&str; 22] = [
    "c", "cc", "cpp", "cxx", "h", "hpp", "rs", "go", "py", "java", "kt", "scala", "clj", "js", "ts", "rb",
    "erl", "ex", "cs", "zig", "lua", "swift",
];
/// A number directly after one of these words names an error.
const ERROR_CODE_WORDS: [&str; 9] =
    ["errno", "Errno", "code", "Code", "signal", "status", "error", "Error", "err"];
/// The digits of these words are a part of their name, as in `crc32`.
const NUMBERED_NAMES: [&str; 8] = ["crc", "sha", "md", "utf", "ipv", "int", "uint", "float"];
const CALENDAR_WORDS: [&str; 21] = [
    "Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec", "Mon", "Tue", "Wed",
    "Thu", "Fri", "Sat", "Sun", "AM", "PM",
];
const UNITS: [&str; 12] = ["ns", "us", "ms", "s", "B", "kB", "KB", "MB", "GB", "KiB", "MiB", "GiB"];
/// The length of a short group of a UUID or of an IPv6 address.
const HEX_GROUP_DIGITS: usize = 4;
/// A longer word is a counter or a time.
const ERROR_CODE_BYTES_MAX: usize = 6;
/// A code such as `E1001` has at least this many digits.
const ERROR_CODE_DIGITS_MIN: usize = 3;
/// A name in camel case has a run of this many small letters, and a random word seldom has.
const SYLLABLE_LETTERS_MIN: usize = 4;

/// A run of ASCII letters and digits, with the other text before it. The last word of a text may be empty.
#[derive(Clone, Copy, Default)]
struct Token<'a> {
    gap: &'a str,
    word: &'a str,
}

pub fn normalise(line: &str) -> String {
    let line = without_colours(line.as_bytes());
    let line = String::from_utf8_lossy(&line).replace("µs", "us").replace("μs", "us");
    let line = crash_message::without_date(line.trim()).split_whitespace().collect::<Vec<_>>().join(" ");
    // A date in the 12-hour format may have left its `AM` or `PM` behind.
    let line = match line.strip_prefix("AM").or(line.strip_prefix("PM")) {
        Some(rest) if rest.starts_with([' ', ']']) => rest,
        _ => line.as_str(),
    };
    let line = without_directories(line);
    let tokens = tokens(&line);
    let mut text = String::new();
    for (at, token) in tokens.iter().enumerate() {
        let word = stable_word(&tokens, at);
        // A time, an address or a list of numbers is one `#`, however many parts it has.
        let continues_number = text.ends_with('#') && token.gap.chars().all(|sign| " -+:.,/".contains(sign));
        if word == "#" && continues_number {
            continue;
        }
        let is_negative = word == "#" && token.gap.ends_with(" -");
        text.push_str(if is_negative { token.gap.trim_end_matches('-') } else { token.gap });
        text.push_str(&word);
    }
    let text = text.trim_start_matches(|sign| " #-:.,|*[]".contains(sign));
    let text = text.strip_prefix("Caused by: ").unwrap_or(text);
    visible(before_data(text)).into_owned()
}

/// Keeps only the file name of each absolute path.
fn without_directories(line: &str) -> String {
    let is_of_path = |sign: char| sign.is_ascii_alphanumeric() || "/._-+@~=%".contains(sign);
    let mut text = String::new();
    let mut rest = line;
    while let Some(start) = rest.find('/') {
        text.push_str(&rest[..start]);
        rest = &rest[start..];
        let (path, after) = rest.split_at(rest.find(|sign| !is_of_path(sign)).unwrap_or(rest.len()));
        match path[1..].rsplit_once('/') {
            Some((_, name)) if !text.ends_with(|sign: char| sign.is_ascii_alphanumeric()) => {
                text.push('/');
                text.push_str(name);
            }
            _ => text.push_str(path),
        }
        rest = after;
    }
    text + rest
}

fn tokens(mut text: &str) -> Vec<Token<'_>> {
    let mut tokens = Vec::new();
    while !text.is_empty() {
        let start = text.find(|sign: char| sign.is_ascii_alphanumeric()).unwrap_or(text.len());
        let (gap, rest) = text.split_at(start);
        let (word, rest) =
            rest.split_at(rest.find(|sign: char| !sign.is_ascii_alphanumeric()).unwrap_or(rest.len()));
        tokens.push(Token { gap, word });
        text = rest;
    }
    tokens
}

fn is_number(word: &str) -> bool {
    !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_digit())
}

fn starts_with_digit(word: &str) -> bool {
    word.starts_with(|sign: char| sign.is_ascii_digit())
}

/// The word at this position as it is in every run.
fn stable_word(tokens: &[Token<'_>], at: usize) -> String {
    let Token { gap, word } = tokens[at];
    let before = at.checked_sub(1).map(|at| tokens[at]).unwrap_or_default();
    let after = tokens.get(at + 1).copied().unwrap_or_default();
    let follows_number = starts_with_digit(before.word) && gap.len() == 1;
    let is_of_date = CALENDAR_WORDS.contains(&word)
        && (follows_number || starts_with_digit(after.word) || CALENDAR_WORDS.contains(&after.word));
    // A short group of a UUID or of an IPv6 address may have no digit.
    let is_hex = |word: &str| !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_hexdigit());
    let is_hex_group =
        word.len() == HEX_GROUP_DIGITS && is_hex(word) && matches!(gap, "-" | ":") && is_hex(before.word);
    let is_temporary_file = gap.ends_with(['/', '.']) && word.starts_with("tmp") && word != "tmp";
    if is_of_date || is_hex_group || is_temporary_file || (follows_number && UNITS.contains(&word)) {
        return "#".to_owned();
    }
    let is_file_name = gap.ends_with(['/', '-', '_']);
    if is_source_line(tokens, at) || is_error_code(tokens, at) || (is_name(word) && !is_file_name) {
        return word.to_owned();
    }
    if starts_with_digit(word) { "#".to_owned() } else { without_numbers(word) }
}

/// Whether it is the number in `log.c:12` or in `log.c, line 12`.
fn is_source_line(tokens: &[Token<'_>], at: usize) -> bool {
    let is_extension = |token: &Token<'_>| token.gap == "." && SOURCE_EXTENSIONS.contains(&token.word);
    is_number(tokens[at].word)
        && match &tokens[..at] {
            [.., extension, Token { word: "line", .. }] => is_extension(extension),
            [.., extension] => is_extension(extension) && matches!(tokens[at].gap, ":" | "("),
            [] => false,
        }
}

/// Whether it is the number in `errno 28` or `code=14`, or a code such as `E1001`.
fn is_error_code(tokens: &[Token<'_>], at: usize) -> bool {
    let Token { gap, word } = tokens[at];
    let begins_time =
        tokens.get(at + 1).is_some_and(|next| next.gap.len() == 1 && starts_with_digit(next.word));
    if begins_time || word.len() > ERROR_CODE_BYTES_MAX {
        return false;
    }
    if let Some(digits) = word.strip_prefix("ERR").or(word.strip_prefix('E')) {
        return is_number(digits) && digits.len() >= ERROR_CODE_DIGITS_MIN;
    }
    if !is_number(word) {
        return false;
    }
    let before = tokens[..at].last().copied().unwrap_or_default();
    let name = gap.trim_end_matches([' ', ':', '=', '：']);
    if ["错误码", "錯誤碼", "コード", "код"].iter().any(|code| name.ends_with(code)) {
        return true;
    }
    // In `error: 17 entries are missing`, the number is a count.
    let is_count = before.word.to_lowercase().starts_with("err") && before.word != "errno" && gap == ": ";
    let is_adjacent = gap.chars().all(|sign| " :=(\"-".contains(sign));
    (ERROR_CODE_WORDS.contains(&before.word) && is_adjacent && !is_count)
        || (before.word == "ERR" && gap != " ")
}

/// Whether it is an identifier that looks like a hash or a random word, such as `ErrNoSpace`, `Utf8Error` or `crc32`.
fn is_name(word: &str) -> bool {
    let stem = word.trim_end_matches(|sign: char| sign.is_ascii_digit());
    if stem != word {
        return NUMBERED_NAMES.contains(&stem.to_lowercase().as_str());
    }
    if word.starts_with("Err") || word.ends_with("Error") || word.ends_with("Exception") {
        return true;
    }
    let lower_runs: Vec<&str> = word.split(|sign: char| sign.is_ascii_uppercase()).collect();
    let has_long_run = lower_runs
        .iter()
        .any(|run| run.len() >= SYLLABLE_LETTERS_MIN && run.contains(['a', 'e', 'i', 'o', 'u']));
    let can_be_spoken = |run: &&str| run.len() < 2 || run.contains(['a', 'e', 'i', 'o', 'u', 'y']);
    lower_runs.len() > 2
        && word.bytes().all(|byte| byte.is_ascii_alphabetic())
        && has_long_run
        && lower_runs.iter().all(can_be_spoken)
}

/// The text before a closing quotation of data, such as the damaged line of a file. Data is mostly numbers, or goes on in the next line.
fn before_data(text: &str) -> &str {
    const WORDS_MIN: usize = 4;
    let words = |text: &str| text.split(' ').filter(|word| word.contains(char::is_alphabetic)).count();
    let Some((before, quoted)) = text.split_once(" \"") else { return text };
    let is_data = match quoted.split_once('"') {
        None => true,
        Some((data, after)) => {
            (after.len() <= 1 || is_only_a_location(after))
                && data.contains('#')
                && !data.starts_with(char::is_alphabetic)
        }
    };
    if is_data && words(before) >= WORDS_MIN { before } else { text }
}

/// Whether a text is nothing but a source location, such as `. #cluster.c:104`.
fn is_only_a_location(text: &str) -> bool {
    let Some((file, _line)) = text.trim_start_matches(['.', ' ', '#']).rsplit_once(':') else { return false };
    let Some((name, extension)) = file.rsplit_once('.') else { return false };
    !name.contains(' ') && SOURCE_EXTENSIONS.contains(&extension)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::normalise;

    #[test]
    fn one_failure_has_one_text() {
        for [one, other] in [
            [
                "2026-01-02T10:11:12.5Z FATAL n2 cannot open /tmp/run-7/n2/log.1a: EOF",
                "2027-11-30T01:02:03+01:00 FATAL n13 cannot open /home/a/b/c/n13/log.20: EOF",
            ],
            ["7:M 27 Dec 2026 11:20:25.1 # no quorum", "19:S 3 Jan 2027 01:02:03.4 # no quorum"],
            ["[Mon Dec 28 4:05:06 PM] no quorum", "[Tue Jan 5 11:05:06 AM] no quorum"],
            ["E0102 10:11:12.13 77 log.cc:41] gap", "E1130 01:02:03.04 9 log.cc:41] gap"],
            ["peer 10.0.0.3:7000 is 1.5 s late at 0xc000a1", "peer 10.0.1.14:80 is 300µs late at 0x7f"],
            ["index -1 is not in [1, 2, 3]", "index 17 is not in [4]"],
            ["error: 17 entries are missing", "error: 4 entries are missing"],
            [
                "member 9f1c2b3a-abcd-4e5f-8a9b-0c1d2e3f4a5b left",
                "member 01234567-89ab-cdef-0123-456789abcdef left",
            ],
            ["无法打开/var/a/n1/日志，偏移量17", "无法打开/srv/b/c/n2/日志，偏移量4096"],
            ["cannot rename /d/n1/tmpqwhzkfma", "cannot rename /d/n2/tmpa8x0k2mz"],
            ["\u{1b}[31mFATAL\u{1b}[0m no log", "FATAL no log"],
            [
                "corrupted cluster config file \"vars epoch 6",
                "corrupted cluster config file \"63ab 10.0.0.3:1 master\".",
            ],
            [
                "corrupted cluster config file \"vars epoch 6",
                "corrupted cluster config file \"63ab 10.0.0.3:1 slave\". #cluster.c:1043",
            ],
        ] {
            assert_eq!(normalise(one), normalise(other));
        }
    }

    #[test]
    fn different_failures_have_different_texts() {
        let long = "the engine has stopped, and here is why. ".repeat(40);
        let (late_one, late_other) = (format!("{long}No index"), format!("{long}No term"));
        let mut seen = BTreeMap::new();
        for line in [
            &late_one,
            &late_other,
            "сбой: журнал повреждён",
            "сбой: снимок повреждён",
            "assert: a < b",
            "assert: a <= b",
            "assert: a",
            "assert: !a",
            "panic at log.go:12",
            "panic at log.go:98",
            "panic at wal.go:12",
            "fatal: ErrNoSpace",
            "fatal: ErrNoEntry",
            "fatal: NotALeader",
            "fatal: NotAMember",
            "write failed (os error 5)",
            "write failed (os error 28)",
            "fatal E1001",
            "fatal E1002",
            "bad crc32",
            "bad crc64",
            "unwrap on an error: \"index 7 of term 3 at 4 is gone\"",
            "unwrap on an error: \"index 7 of term 3 at 4 is new\"",
        ] {
            assert_eq!(seen.insert(normalise(line), line), None, "{line}");
        }
    }
}
