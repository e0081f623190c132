//! The sources of an answer, for the terminal and the answer book.
//!
//! A suite cites the two texts on Raft briefly, as in "paper 5.2" or "derived from thesis 3.8". Readers get
//! their names and links. Other sources are printed as the suite has them.

use suite::{Language, localized};

const DERIVED: &str = "derived from ";

struct RaftText {
    /// How a citation begins in a suite.
    prefix: &'static str,
    zh: &'static str,
    en: &'static str,
    url: &'static str,
}

static RAFT_TEXTS: [RaftText; 2] = [
    RaftText {
        prefix: "paper ", zh: "Raft 论文", en: "Raft paper", url: "https://raft.github.io/raft.pdf"
    },
    RaftText {
        prefix: "thesis ",
        zh: "Raft 博士论文",
        en: "Raft thesis",
        url: "https://github.com/ongardie/dissertation",
    },
];

impl RaftText {
    /// The sections and figures that a source cites, if it cites this text.
    fn sections<'s>(&self, source: &'s str) -> Option<&'s str> {
        source.strip_prefix(DERIVED).unwrap_or(source).strip_prefix(self.prefix)
    }
}

/// The sources on one line.
pub fn line(sources: &[String], language: Language) -> String {
    let named: Vec<String> = sources.iter().map(|source| citation(source, language)).collect();
    format!(
        "{}{}",
        localized!(language, "来源：", "Sources: "),
        named.join(&localized!(language, "；", "; "))
    )
}

fn citation(source: &str, language: Language) -> String {
    let cited = RAFT_TEXTS.iter().find_map(|text| Some((text, text.sections(source)?)));
    let Some((text, sections)) = cited else { return source.to_owned() };
    let opening = if source.starts_with(DERIVED) {
        localized!(language, "推导自 ", "{DERIVED}")
    } else {
        String::new()
    };
    let sections =
        localized!(language, sections.replace(" and ", "、").replace("figure ", "图 "), "{sections}");
    format!("{opening}{} {sections}", localized!(language, text.zh, text.en))
}

/// The name and the URL of each text on Raft that these sources cite.
pub fn links(sources: &[String], language: Language) -> Vec<(&'static str, &'static str)> {
    let cited = RAFT_TEXTS.iter().filter(|text| sources.iter().any(|source| text.sections(source).is_some()));
    cited.map(|text| (localized!(language, text.zh, text.en), text.url)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_texts_on_raft_are_named_and_only_cited_ones_are_linked() {
        let sources = ["paper 5.2 and figure 2", "derived from thesis 3.8", "Jepsen"].map(String::from);
        assert_eq!(
            line(&sources, Language::En),
            "Sources: Raft paper 5.2 and figure 2; derived from Raft thesis 3.8; Jepsen"
        );
        assert_eq!(
            line(&sources, Language::Zh),
            "来源：Raft 论文 5.2、图 2；推导自 Raft 博士论文 3.8；Jepsen"
        );
        let thesis = ("Raft thesis", "https://github.com/ongardie/dissertation");
        assert_eq!(links(&sources[1..], Language::En), [thesis]);
    }
}
