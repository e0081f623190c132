//! The general suites, which the program carries so that they can be run anywhere by their names.
//!
//! Invariant: each is a file that lies directly in `suites/`, and its name is that of the file. The questions have a catalogue of
//! their own ([`catalogue`]).

/// A suite that the program carries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct BuiltinSuite {
    /// The file in the repository, from `suites/` on.
    file: &'static str,
    pub(super) text: &'static str,
}

/// A summary is cut at its colon only if the text before the colon has more bytes than this.
const SHORT: usize = 20;

static FILES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/suites.rs"));

/// The one portable scenario that is a part of the gate, and can therefore be run by its name. It is no general suite.
const UPGRADE: BuiltinSuite = BuiltinSuite {
    file: "rolling-upgrade.yaml",
    text: include_str!("../../suites/black-box/rolling-upgrade.yaml"),
};

/// The suites, sorted by name.
pub(super) fn all() -> impl Iterator<Item = BuiltinSuite> {
    FILES.iter().map(|&(file, text)| BuiltinSuite { file, text })
}

pub(super) fn find(name: &str) -> Option<BuiltinSuite> {
    all().chain([UPGRADE]).find(|built_in| built_in.name() == name)
}

impl BuiltinSuite {
    pub(super) fn name(self) -> &'static str {
        self.file.trim_end_matches(".yaml")
    }

    /// The first sentence of the comment that it begins with. What follows a colon is detail, except after a word or two.
    pub(super) fn summary(self) -> String {
        let comment: Vec<&str> =
            self.text.lines().map_while(|line| line.strip_prefix('#')).map(str::trim).collect();
        let comment = comment.join(" ");
        let first = comment.split_once(". ").map_or(comment.trim_end_matches('.'), |(first, _)| first);
        let before_colon = first.split_once(": ").map(|(first, _)| first);
        before_colon.filter(|part| part.len() > SHORT).unwrap_or(first).to_owned()
    }
}

/// Whether a word of the command line stands for a built-in suite. A file or folder of that name comes first.
pub(super) fn is_meant(word: &std::path::Path) -> bool {
    !word.exists() && word.to_str().and_then(find).is_some()
}

/// Whether a word of the command line stands for the rules. A file or folder of that name comes first.
pub(super) fn means_rules(word: &std::path::Path) -> bool {
    word == gate::rules::NAME && !word.exists()
}

/// Whether a store can run the built-in suite of this name.
pub(super) fn fits(name: &str, target: &suite::Target, registry: &suite::Registry) -> bool {
    find(name)
        .is_some_and(|built_in| suite::read_for(name, built_in.text.as_bytes(), target, registry).is_ok())
}

#[cfg(test)]
mod tests {
    use super::{SHORT, all, find};

    #[test]
    fn every_general_suite_has_its_name_and_says_what_it_does() {
        let registry = suite::registry();
        for built_in in all() {
            let read = suite::read(built_in.name(), built_in.text.as_bytes(), &[], &registry);
            let read = read.unwrap_or_else(|problems| panic!("{problems}"));
            assert_eq!(read.name, built_in.name());
            assert!(built_in.summary().len() > SHORT, "{}: {}", built_in.name(), built_in.summary());
        }
        assert!(find("partition").is_some() && find("mixed").is_some());
        assert!(find("questions").is_none() && find("partition.yaml").is_none());
    }
}
