//! Placeholders in the script of a shell: `sh -c 'cd {folder} && make'`.
//!
//! Invariant: a path stays text in every shell that it passes, or [`place_of`] says that it cannot. Deliberately lacks most of the
//! grammar: it follows quotes, comments and `$(...)`, and gives up at everything that reads a text a second time.
//! Reference: POSIX, "Shell Command Language", 2.2 and 2.3.

use std::path::Path;

/// Stands for the placeholder that is asked about. No command can hold this character.
pub(super) const MARK: char = '\0';

const SHELLS: [&str; 7] = ["sh", "bash", "dash", "ash", "ksh", "mksh", "zsh"];
/// Programs that hand the word after `-c` to a shell.
const CALL_A_SHELL: [&str; 5] = ["su", "runuser", "sg", "flock", "script"];
/// Commands that split their arguments again.
const READ_AGAIN: [&str; 5] = ["eval", "trap", "ssh", "watch", "alias"];

/// The quotes that are open at a place of a script.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Quotes {
    #[default]
    None,
    Single,
    Double,
}

impl Quotes {
    /// The spelling of a text between these quotes.
    pub(super) fn protect(self, text: &str) -> String {
        match self {
            Self::None => format!("'{}'", Self::Single.protect(text)),
            Self::Single => text.replace('\'', r"'\''"),
            Self::Double => ['\\', '"', '$', '`']
                .iter()
                .fold(text.to_owned(), |text, c| text.replace(*c, &format!("\\{c}"))),
        }
    }
}

/// Whether shells and configuration files take this path as it is.
pub fn is_plain_path(path: &Path) -> bool {
    path.to_str()
        .is_some_and(|text| text.chars().all(|c| c.is_ascii_alphanumeric() || "/._+-=,@".contains(c)))
}

/// Whether a shell would take a part of this text for something else.
pub(super) fn has_syntax(text: &str) -> bool {
    text.contains(|c: char| c.is_ascii_whitespace() || "|&;<>()$`\\\"'*?[]{}".contains(c))
}

/// Whether a shell gets the word at this index as its script.
pub fn is_script(words: &[String], index: usize) -> bool {
    let asks_for_script =
        |word: &String| word.starts_with('-') && !word.starts_with("--") && word.contains('c');
    (0..index).any(|at| {
        let between = &words[at + 1..index];
        let is_option = |(at, word): (usize, &String)| {
            let after_o =
                at > 0 && between[at - 1].starts_with(['-', '+']) && between[at - 1].ends_with(['o', 'O']);
            word.starts_with(['-', '+']) || after_o
        };
        match program(&words[at]) {
            name if SHELLS.contains(&name) || name.starts_with('$') => {
                between.iter().enumerate().all(is_option) && between.iter().any(asks_for_script)
            }
            name => CALL_A_SHELL.contains(&name) && between.last().is_some_and(asks_for_script),
        }
    })
}

/// Whether the first line of a script names a shell, as `#!/bin/sh` and `#!/usr/bin/env bash` do.
pub(super) fn names_a_shell(script: &str) -> bool {
    let interpreter = script.lines().next().and_then(|line| line.strip_prefix("#!"));
    interpreter.is_some_and(|line| line.split_whitespace().any(|word| SHELLS.contains(&program(word))))
}

/// Whether a command hands the file with this name to a shell.
pub(super) fn runs_file(words: &[String], file: &str) -> bool {
    let words = Vec::from_iter(
        words.iter().flat_map(|word| word.split_whitespace()).filter(|word| !word.starts_with('-')),
    );
    let is_file = |word: &str| Path::new(word.trim_matches(['"', '\'', ';'])).ends_with(file);
    words.array_windows().any(|[one, next]| {
        (*one == "." || *one == "source" || SHELLS.contains(&program(one))) && is_file(next)
    })
}

fn program(word: &str) -> &str {
    word.rsplit('/').next().unwrap_or(word)
}

/// The quotes around [`MARK`] in each shell that a command starts, the innermost first. `None` if no quoting keeps a text there whole.
pub(super) fn place_of(words: &[String]) -> Option<Vec<Quotes>> {
    let index = words.iter().position(|word| word.contains(MARK))?;
    let before = &words[..index];
    let splits = |pair: &[String]| program(&pair[0]) == "env" && pair[1].starts_with("-S");
    if before.iter().any(|word| READ_AGAIN.contains(&program(word))) || words[..=index].windows(2).any(splits)
    {
        return None;
    }
    if !is_script(words, index) {
        // The word may be an argument of a script, which has it as `$1`.
        let script = (0..index).find(|at| is_script(words, *at));
        return script.is_none_or(|at| !Script::read(&words[at]).splits_a_variable).then(Vec::new);
    }
    let script = Script::read(&words[index]);
    let quotes = script.quotes_at_mark?;
    let command = script.marked_command;
    let sets_a_variable = |word: &String| {
        matches!(word.as_str(), "for" | "set")
            || (word.contains(MARK) && word.contains('=') && !word.starts_with('-'))
    };
    if script.splits_a_variable && command.iter().any(sets_a_variable) {
        return None;
    }
    let mut layers = place_of(&command)?;
    layers.push(quotes);
    Some(layers)
}

/// What a script does with the mark.
#[derive(Default)]
struct Script {
    /// `None` also if the mark stands where quotes do not work as usual.
    quotes_at_mark: Option<Quotes>,
    /// The words of the command that has the mark, without their quotes.
    marked_command: Vec<String>,
    /// Whether the script uses a variable outside of quotes.
    splits_a_variable: bool,
}

/// The command that is being read. Each `$(` begins another one.
#[derive(Default)]
struct Open {
    quotes: Quotes,
    words: Vec<String>,
    word: String,
    parentheses: usize,
}

impl Open {
    fn end_word(&mut self) {
        if !self.word.is_empty() {
            self.words.push(std::mem::take(&mut self.word));
        }
    }
}

impl Script {
    fn read(text: &str) -> Self {
        let mut script = Self::default();
        let mut open = Open::default();
        let mut outer = Vec::new();
        // After a backtick, a here-document, `$'` or a `${` with more than a name, quotes follow other rules.
        let mut is_followed = true;
        let mut rest = text.chars();
        while let Some(c) = rest.next() {
            let next = rest.as_str();
            match (open.quotes, c) {
                (_, MARK) => {
                    let is_in_a_result =
                        !outer.is_empty() && outer.iter().any(|open: &Open| open.quotes == Quotes::None);
                    script.quotes_at_mark = (is_followed && !is_in_a_result).then_some(open.quotes);
                    open.word.push(c);
                }
                (Quotes::Single, '\'') | (Quotes::Double, '"') => open.quotes = Quotes::None,
                (Quotes::Single, _) => open.word.push(c),
                (Quotes::Double, '\\') if !next.starts_with(['\\', '"', '$', '`', '\n', MARK]) => {
                    open.word.push(c)
                }
                (_, '\\') => open.word.extend(rest.next().filter(|c| *c != '\n')),
                (_, '`') => is_followed = false,
                (_, '$') if next.starts_with('(') => {
                    rest.next();
                    outer.push(std::mem::take(&mut open));
                }
                (quotes, '$') => {
                    let braced = next.strip_prefix('{').map(|name| name.split('}').next().unwrap_or(name));
                    is_followed &= !next.starts_with(MARK)
                        && (quotes == Quotes::Double || !next.starts_with('\''))
                        && braced.is_none_or(|name| !name.contains(['"', '\'', '$', MARK]));
                    script.splits_a_variable |= quotes == Quotes::None;
                    open.word.push(c);
                }
                (Quotes::Double, _) => open.word.push(c),
                (_, '\'') => open.quotes = Quotes::Single,
                (_, '"') => open.quotes = Quotes::Double,
                (_, '#') if open.word.is_empty() => {
                    rest = next[next.find('\n').unwrap_or(next.len())..].chars()
                }
                (_, '<') if next.starts_with('<') => is_followed = false,
                (_, ' ' | '\t' | '<' | '>') => open.end_word(),
                (_, '\n' | ';' | '&' | '|' | '(' | ')') => {
                    script.end_command(&mut open);
                    match c {
                        '(' => open.parentheses += 1,
                        ')' if open.parentheses > 0 => open.parentheses -= 1,
                        ')' => open = outer.pop().unwrap_or_default(),
                        _ => {}
                    }
                }
                _ => open.word.push(c),
            }
        }
        script.end_command(&mut open);
        script
    }

    fn end_command(&mut self, open: &mut Open) {
        open.end_word();
        let words = std::mem::take(&mut open.words);
        if words.iter().any(|word| word.contains(MARK)) {
            self.marked_command = words;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::super::fill::{PlaceholderValues, fill_command, fill_file, unquotable};
    use super::super::{Description, NodeFile, StoreSetting, WriteTime};

    const PATH: &str = "/no where/a&b 'c' \"d\" $HOME `e` \\ *\n#f";

    fn names() -> PlaceholderValues {
        let names = [
            ("folder", PATH),
            ("all", "a:1 b:2"),
            ("peers", "a;b"),
            ("log", "2>&1"),
            ("answer", "$(echo ran) *"),
        ];
        names.map(|(name, value)| (name.to_owned(), value.to_owned())).into()
    }

    fn store() -> Description {
        let log = StoreSetting { name: "log".into(), values: vec!["2>&1".into()], is_open: true };
        Description { settings: vec![log], ..Description::default() }
    }

    fn words(words: &[&str]) -> Vec<String> {
        words.iter().map(|word| (*word).to_owned()).collect()
    }

    fn printed(command: &[&str]) -> String {
        assert_eq!(unquotable(&words(command), &names()), None, "{command:?}");
        let filled = fill_command(&store(), &words(command), &names());
        let folder = tempfile::tempdir().unwrap();
        let output = Command::new(&filled[0]).args(&filled[1..]).current_dir(&folder).output().unwrap();
        String::from_utf8(output.stdout).unwrap()
    }

    #[test]
    fn a_value_stays_a_text_in_a_file_that_a_shell_reads() {
        let filled = |start: &str, text: &str| {
            let file = NodeFile { path: "run.sh".into(), text: text.into(), written: WriteTime::Once };
            fill_file(
                &Description { start: words(&Vec::from_iter(start.split(' '))), ..store() },
                &file,
                &names(),
            )
        };
        let (script, quoted) = ("echo \"{answer}\"", r#"echo "\$(echo ran) *""#);
        assert_eq!(filled("bash -e {data}/run.sh", script), quoted);
        assert_eq!(filled("{data}/run.sh", &format!("#!/bin/sh\n{script}")), format!("#!/bin/sh\n{quoted}"));
        assert_eq!(filled("server {data}/run.sh", script), "echo \"$(echo ran) *\"");
    }

    #[test]
    fn a_path_is_one_word_for_a_real_shell() {
        for command in [
            &["printf", "[%s]", "{folder}/x"][..],
            &["sh", "-c", "printf [%s] {folder}/x"],
            &["/bin/sh", "-ec", "true && printf [%s] '{folder}/x'"],
            &["env", "A=b", "sh", "-o", "errexit", "-c", "--", r#"printf [%s] "{folder}"/x"#],
            &["sh", "-c", "# it's a comment\nprintf [%s] {folder}/x"],
            &["sh", "-c", r#"printf [%s] "$(printf %s {folder})/x""#],
            &["sh", "-c", r#"exec sh -c "printf [%s] {folder}/x""#],
            &["sh", "-c", r#"sh -c 'sh -c "printf [%s] \"{folder}/x\""'"#],
            &["sh", "-c", r#"printf [%s] "$1""#, "sh", "{folder}/x"],
            &["sh", "-c", r#"d={folder}; printf [%s] "$d/x""#],
        ] {
            assert_eq!(printed(command), format!("[{PATH}/x]"), "{command:?}");
        }
    }

    #[test]
    fn lists_and_settings_are_split_at_their_spaces_only() {
        assert_eq!(
            printed(&["sh", "-c", r#"printf [%s] {all} "{all}" {peers} '{peers}' {log}"#]),
            "[a:1][b:2][a:1 b:2][a;b][a;b]"
        );
    }

    #[test]
    fn a_value_never_runs_as_a_command() {
        for (script, expected) in [
            (r#"printf [%s] "{answer}" '{answer}' "{log}""#, "[$(echo ran) *][$(echo ran) *][2>&1]"),
            ("printf [%s] {answer}", "[$(echo][ran)][*]"),
            (r#"sh -c "printf [%s] '{answer}' {answer}""#, "[$(echo ran) *][$(echo][ran)][*]"),
        ] {
            assert_eq!(printed(&["sh", "-c", script]), expected, "{script}");
        }
    }

    #[test]
    fn a_path_that_would_be_read_twice_is_refused() {
        for script in [
            "eval cd {folder}",
            "cd `echo {folder}`",
            "cd $(echo {folder})",
            "sh <<E\ncd {folder}\nE",
            "d={folder}; cd $d",
            "cd ${D:-{folder}}",
            "true # {folder}",
        ] {
            assert_eq!(unquotable(&words(&["sh", "-c", script]), &names()), Some("folder"), "{script}");
        }
        assert_eq!(unquotable(&words(&["sh", "-c", "cd $1", "sh", "{folder}"]), &names()), Some("folder"));
    }
}
