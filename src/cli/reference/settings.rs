//! The settings of a fault, a workload or a check as a list in Markdown.

use checker::params::{Setting, SettingType};

use super::Shareable;
use crate::cli::setting_text::REQUIRED;

/// The page states this rule once, whereas `raftcheck list` shows it with each setting.
const ONE_IS_DRAWN: &str = " From a list, one is drawn each time.";

impl Shareable for Setting {
    fn name(&self) -> &str {
        self.name
    }

    /// The defaults may differ, because each section names its own.
    fn means_the_same(&self, other: &Self) -> bool {
        (self.name, self.doc) == (other.name, other.doc)
            && (words(self.kind), bounds(self.kind)) == (words(other.kind), bounds(other.kind))
    }
}

/// One item of the list, with the default in bold.
pub(super) fn item(setting: &Setting) -> String {
    let list = if matches!(setting.kind, SettingType::List(_)) { "list: " } else { "" };
    let doc = setting.doc.trim_end_matches(ONE_IS_DRAWN);
    format!("* `{}` ({list}{}): {doc}\n", setting.name, values(setting))
}

/// The names of those settings that are among the `shared` ones, and then the list of all others.
pub(super) fn list(settings: &[Setting], shared: &[Setting]) -> String {
    let (mut names, mut own) = (Vec::new(), String::new());
    for setting in settings {
        match shared.iter().find(|usual| setting.means_the_same(usual)) {
            Some(usual) => names.push(mention(setting, usual)),
            None => own += &item(setting),
        }
    }
    let names = if names.is_empty() { names.concat() } else { format!("Shared: {}.\n", names.join(", ")) };
    [names, own].iter().filter(|part| !part.is_empty()).map(|part| format!("\n{part}")).collect()
}

/// The name of a shared setting, with whatever differs from the `usual` one.
fn mention(setting: &Setting, usual: &Setting) -> String {
    let name = setting.name;
    match (setting.kind, setting.default) {
        (SettingType::Weights(words), Some(default)) => {
            let unused = words.iter().filter(|word| !is_default(word, setting));
            let unused: Vec<String> = unused.map(|word| format!("`{word}`")).collect();
            let also =
                if unused.is_empty() { String::new() } else { format!(" (also {})", unused.join(", ")) };
            format!("`{name}: {default}`{also}")
        }
        (_, Some(default)) if setting.default != usual.default => format!("`{name}: {default}`"),
        _ => format!("`{name}`"),
    }
}

fn values(setting: &Setting) -> String {
    let word =
        |word: &&str| if is_default(word, setting) { format!("**{word}**") } else { (*word).to_owned() };
    let default = setting.default.map_or_else(|| REQUIRED.to_owned(), |value| format!("**`{value}`**"));
    match (setting.kind, words(setting.kind), bounds(setting.kind)) {
        (SettingType::Weights(_), ..) => "weights".to_owned(),
        (_, [], Some(bounds)) => format!("{default}; {bounds}"),
        (_, [], None) => default,
        (_, words, _) => words.iter().map(word).collect::<Vec<_>>().join(", "),
    }
}

/// Whether the default is this word, or a list or a map that has it.
fn is_default(word: &str, setting: &Setting) -> bool {
    setting.default.is_some_and(|default| default.split(['[', ']', ',', ':', ' ']).any(|part| part == word))
}

/// The words that may stand after a setting.
pub(super) fn words(kind: SettingType) -> &'static [&'static str] {
    match kind {
        SettingType::Word(words) => words,
        SettingType::Flag => &["true", "false"],
        SettingType::List(inner) => words(*inner),
        _ => &[],
    }
}

fn bounds(kind: SettingType) -> Option<String> {
    match kind {
        SettingType::Count { min, max } => Some(format!("{min} to {max}")),
        SettingType::Bytes { min, max } => {
            Some(format!("{} to {}", units::bytes_text(min), units::bytes_text(max)))
        }
        _ => None,
    }
}
