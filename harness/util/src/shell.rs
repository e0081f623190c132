//! Words of a command line that can be pasted into a shell.
//!
//! Invariant: `sh` reads a word from here as exactly the bytes that it was made of, and interactive shells expand nothing in it.
//! A command stays on one line, except where a word ends in line feeds: a shell drops those from what `printf` prints.
//! Reference: POSIX.1-2024, Shell Command Language, 2.2 (Quoting) and 2.6.3 (Command Substitution).

use std::ffi::OsStr;
use std::fmt::Write as _;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

/// A word as a shell reads it.
pub fn quote(word: impl AsRef<OsStr>) -> String {
    let word = word.as_ref();
    match word.to_str() {
        Some(text) if !text.is_empty() && text.chars().all(is_plain) && !text.starts_with('=') => {
            text.to_owned()
        }
        Some(text) if !text.chars().any(char::is_control) => format!("'{}'", text.replace('\'', r"'\''")),
        _ => printed(word.as_bytes()),
    }
}

/// A path as a shell reads it. One that begins with a dash would be taken for an option.
pub fn path(path: &Path) -> String {
    if path.as_os_str().as_bytes().starts_with(b"-") { quote(Path::new(".").join(path)) } else { quote(path) }
}

/// A path as a shell reads it, from the working directory on if it lies below that.
pub fn near(full: &Path) -> String {
    let below = std::env::current_dir().ok().and_then(|here| full.strip_prefix(here).ok());
    path(below.filter(|below| !below.as_os_str().is_empty()).unwrap_or(full))
}

/// The command that was typed, to be typed again.
pub fn typed() -> String {
    let arguments = std::env::args_os().skip(1).map(quote);
    std::iter::once("raftcheck".to_owned()).chain(arguments).collect::<Vec<_>>().join(" ")
}

/// Whether the character has no special meaning in any shell. `=` has one in zsh, at the beginning of a word.
fn is_plain(character: char) -> bool {
    character.is_alphanumeric() || "/._-+=:,@".contains(character)
}

/// A word with bytes that no terminal shows, by their numbers.
fn printed(word: &[u8]) -> String {
    let dropped = word.iter().rev().take_while(|byte| **byte == b'\n').count();
    let (word, dropped) = word.split_at(word.len() - dropped);
    let mut text = "\"$(printf '".to_owned();
    for chunk in word.utf8_chunks() {
        for character in chunk.valid().chars() {
            // A dash at the beginning would be an option of printf.
            if character == ' ' || is_plain(character) && character != '-' {
                text.push(character);
            } else {
                numbers(&mut text, character.encode_utf8(&mut [0; 4]).as_bytes());
            }
        }
        numbers(&mut text, chunk.invalid());
    }
    text.push_str("')\"");
    if !dropped.is_empty() {
        let _ = write!(text, "'{}'", "\n".repeat(dropped.len()));
    }
    text
}

fn numbers(text: &mut String, bytes: &[u8]) {
    for byte in bytes {
        let _ = write!(text, "\\{byte:03o}");
    }
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    const WORDS: &[&[u8]] = &[
        b"suites/kill.yaml",
        b"my suites/a b.yaml",
        b"it's \"$HOME\" `id` $(id) \\ !! * ? [a] {a,b} ~ # & ; | < > (x).yaml",
        b"two\nlines.yaml",
        b"\ttab\x1b[31m\x07 50%s \\n it's !.yaml",
        b"ends in line feeds\n\n",
        b"\n",
        b"Pr\xfcfung \xff\xfe.yaml",
        "\u{6d4b}\u{8bd5}/Pru\u{308}fung\u{85}.yaml".as_bytes(),
        b"-rf\n",
        b"-\xff",
        b"=ls",
        b"~root",
        b"%1",
        b"",
    ];

    #[test]
    fn a_shell_reads_what_was_quoted() {
        let quoted: Vec<String> = WORDS.iter().map(|word| quote(OsStr::from_bytes(word))).collect();
        let script = format!("printf '%s\\0' {}", quoted.join(" "));
        let output = Command::new("sh").args(["-c", &script]).output().expect("sh");
        let read: Vec<&[u8]> = output.stdout.split(|byte| *byte == 0).collect();
        assert_eq!(read[..read.len() - 1], *WORDS, "{script}");
    }

    #[test]
    fn plain_words_stay_as_they_are_and_a_path_is_no_option() {
        assert_eq!(quote("suites/kill.yaml"), "suites/kill.yaml");
        assert_eq!(quote("read_mode=read_index"), "read_mode=read_index");
        assert_eq!(quote("a b"), "'a b'");
        assert_eq!(path(Path::new("-x y.yaml")), "'./-x y.yaml'");
        assert_eq!(quote("a\nb").lines().count(), 1);
    }
}
