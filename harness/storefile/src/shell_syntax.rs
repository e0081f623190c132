//! Refuses the syntax of a shell in a command, because no shell reads it: `a && b` would pass `&&` and `b` to `a`.
//!
//! Invariant: a command that is accepted has the words that a shell would give it. Reference: POSIX, "Shell Command Language", 2.2.

use stores::described::is_script;
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::tree::{YamlNode, YamlValue};

use super::known::{KnownNames, is_variable};

const OPERATORS: [char; 5] = ['&', '|', ';', '<', '>'];
/// The words of a list that no program expects as arguments.
const OPERATOR_WORDS: [&str; 10] = ["&&", "||", "|", "&", ";", ">", ">>", "<", "2>", "2>&1"];

/// `words` are the words of the command in `node`.
pub(crate) fn refuse(node: &YamlNode, words: &[String], known: &KnownNames, out: &mut Diagnostics) {
    // The script of a shell or an interpreter has dollars of its own.
    let has_script =
        (1..words.len()).any(|at| is_script(words, at) || ["-c", "-e", "-S"].contains(&&*words[at - 1]));
    // `find` ends the command of `-exec` with a semicolon.
    let runs_command = words.iter().any(|word| word.starts_with("-exec"));
    let is_operator =
        |word: &&String| OPERATOR_WORDS.contains(&word.as_str()) && !(runs_command && *word == ";");
    let is_known = |name: &str| known.has(name);
    let found = match &node.value {
        YamlValue::Scalar(command) => first_in_text(&command.text, has_script, &is_known),
        _ => words.iter().find(is_operator).cloned().or_else(|| {
            let mut dollars =
                words.iter().flat_map(|word| word.match_indices('$').map(|(at, _)| &word[at..]));
            dollars.find_map(|rest| expansion(rest, &is_known)).filter(|_| !has_script)
        }),
    };
    let assignment =
        words.first().filter(|word| word.split_once('=').is_some_and(|(name, _)| is_variable(name)));
    let Some(found) = found.or(assignment.cloned()) else { return };
    let problem = match found.as_str() {
        "\n" => Diagnostic::new(
            node.place.clone(),
            "this is one command with several lines, because no shell reads this text",
        )
        .help("if a line continues the command, indent it"),
        _ => Diagnostic::new(
            known.narrow(&node.place, "", &found),
            format!("`{found}` has no effect, because no shell reads this text"),
        )
        .help("if the program expects this very text, put it in single quotes"),
    };
    out.push(problem.help("to use a shell, write `sh -c '...'` around the command"));
}

/// The first part of a command that a shell would interpret, apart from its quotes.
fn first_in_text(text: &str, has_script: bool, is_known: &dyn Fn(&str) -> bool) -> Option<String> {
    let text = text.trim();
    let (mut quote, mut word_start, mut previous_word) = (None, 0, "");
    let mut signs = text.char_indices();
    while let Some((at, sign)) = signs.next() {
        let rest = &text[at..];
        let word = || text[word_start..].split(char::is_whitespace).next().unwrap_or_default();
        match (quote, sign) {
            (Some(open), _) if sign == open => quote = None,
            (Some('\''), _) => {}
            (_, '\\') => drop(signs.next()),
            (Some(_), '$' | '`') if has_script => {}
            (_, '$' | '`') if let Some(found) = expansion(rest, is_known) => return Some(found),
            (Some(_), _) => {}
            // Between quotes, this may be a name of another language, such as `$set`.
            (_, '$') if let Some((found, _)) = variable(rest).filter(|_| !rest.starts_with("${")) => {
                return Some(found.to_owned());
            }
            (_, '\'' | '"') => quote = Some(sign),
            (_, '#') if at == word_start => drop(signs.find(|(_, sign)| *sign == '\n')),
            (_, '\n') if !rest[1..].starts_with([' ', '\t', '\n', '-', '#']) => return Some("\n".to_owned()),
            (_, ' ' | '\t' | '\n') if at == word_start => word_start = at + 1,
            (_, ' ' | '\t' | '\n') => (previous_word, word_start) = (word(), at + 1),
            (_, '~') if at == word_start && rest.starts_with("~/") => return Some("~".to_owned()),
            // A shell passes on a pattern that matches no file, such as `*:8000`. Java expands its class path itself.
            (_, '*') if !word().contains([':', '=']) && !["-cp", "-classpath"].contains(&previous_word) => {
                return Some("*".to_owned());
            }
            _ if OPERATORS.contains(&sign) => {
                return Some(rest[..rest.len() - rest.trim_start_matches(OPERATORS).len()].to_owned());
            }
            _ => {}
        }
    }
    None
}

/// The substitution of a variable or a command with which this text begins.
fn expansion(text: &str, is_known: &dyn Fn(&str) -> bool) -> Option<String> {
    if let Some(opening) = ["$(", "`"].into_iter().find(|opening| text.starts_with(opening)) {
        return Some(opening.to_owned());
    }
    let (written, name) = variable(text)?;
    (is_variable(name) || (written.ends_with('}') && !is_known(name))).then(|| written.to_owned())
}

/// The `$name` or `${name}` with which this text begins, and its name.
fn variable(text: &str) -> Option<(&str, &str)> {
    let inner = text.strip_prefix("${").or(text.strip_prefix('$'))?;
    let name = inner.split(|sign: char| !sign.is_ascii_alphanumeric() && sign != '_').next()?;
    let closing = usize::from(text.starts_with("${") && inner[name.len()..].starts_with('}'));
    let written = &text[..text.len() - inner.len() + name.len() + closing];
    (name.starts_with(char::is_lowercase) || is_variable(name)).then_some((written, name))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_known(name: &str) -> bool {
        name == "value"
    }

    #[test]
    fn what_a_shell_would_interpret_is_found() {
        for (command, found) in [
            ("a && b", "&&"),
            ("a x;b", ";"),
            ("a 'x'|b", "|"),
            ("a 2>log", ">"),
            ("a &", "&"),
            ("cp {data}/* {shared}", "*"),
            ("a ~/conf", "~"),
            ("a \"--key=${KEY}\"", "${KEY}"),
            ("a $HOME/x", "$HOME"),
            ("a $(date)", "$("),
            ("a $data_dir/x", "$data_dir"),
            ("a ${dir}/x", "${dir}"),
            ("a x\nb y\n", "\n"),
        ] {
            assert_eq!(first_in_text(command, false, &is_known).as_deref(), Some(found), "{command}");
        }
    }

    #[test]
    fn what_a_shell_would_pass_on_is_not() {
        for command in [
            r#"a '&&' "x;y" \| '$HOME' \$HOME 5$ $ORIGIN/lib a~/b "{$set: 1}" $.path ${value}"#,
            "postgres -c listen_addresses=* --bind *:80",
            "java -cp lib/* Main # one; two",
            "a x \\\nb\n  y\n--z\n",
        ] {
            assert_eq!(first_in_text(command, false, &is_known), None, "{command}");
        }
        assert_eq!(first_in_text(r#"sh -c "echo $HOME > x""#, true, &is_known), None);
    }
}
