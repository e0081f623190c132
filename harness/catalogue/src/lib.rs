//! The catalogue of questions, which the program carries with it: suites that answer by running, answers in words,
//! symptoms with their causes, and what no suite decides yet.
//!
//! Invariant: every number of a question leads to at least one entry, and each entry is a file or is listed as not there
//! yet; the index is derived from the files, and no question is named in Rust. Deliberately absent: verdicts, which come
//! from runs ([`results`]).

pub mod black_box;
pub mod browse;
mod data;
mod matching;
pub mod results;
pub mod symptom;

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::OnceLock;

use data::{ENTRIES, EntryFile, EntryKind, NotYetFile, NumberFile, TextFile};
pub use matching::{
    Affected, Heading, QueryResult, RoleFault, Share, Understood, Wording, find, is_chinese, share_of,
};
use suite::{Bilingual, Language, SuiteFile, localized};
use symptom::{Cause, SymptomFile};
use util::exit::Failure;

/// The group of the answers in words.
pub const TEXTS: char = 'T';

/// The group of the symptoms.
pub const SYMPTOMS: char = 'S';

/// The groups, with what they are about. The last one holds the answers in words.
pub const GROUPS: [(char, &str, &str); 13] = [
    ('A', "投票与选举", "Votes and elections"),
    ('B', "分区、干扰与可用性", "Partitions, disruption, availability"),
    ('C', "复制与提交", "Replication and commit"),
    ('D', "持久化与磁盘", "Persistence and disks"),
    ('E', "读", "Reads"),
    ('F', "客户端", "Clients"),
    ('G', "成员变更", "Membership"),
    ('H', "快照", "Snapshots"),
    ('I', "其他复制方案", "Other designs of replication"),
    ('J', "性能与规模", "Performance and shape"),
    ('P', "来自工程实践", "Asked by practitioners"),
    (SYMPTOMS, "症状及其原因", "Symptoms and their causes"),
    (TEXTS, "不靠运行回答的问题", "Answered in words"),
];

pub struct Catalogue {
    entries: BTreeMap<String, CatalogueEntry>,
    numbers: BTreeMap<String, Number>,
    /// The answers of entries that no suite decides yet.
    brief_answers: BTreeMap<String, Bilingual>,
    /// The situation of each cell, by entry and cell.
    cells: BTreeMap<String, BTreeMap<String, Bilingual>>,
}

pub struct CatalogueEntry {
    /// The name of its file, without the ending.
    pub id: String,
    /// `None` where nothing but a name is known.
    pub group: Option<char>,
    pub question: Bilingual,
    /// The numbers that lead here, sorted.
    pub asked: Vec<String>,
    pub answer: EntryAnswer,
}

/// The answer to a question.
pub enum EntryAnswer {
    Runs(Box<Runs>),
    Words {
        text: Bilingual,
        /// Entries that bear on it.
        see: Vec<String>,
        /// The suite that shows it by a run.
        shown_by: Option<String>,
    },
    Symptom {
        /// What to look at first.
        text: Bilingual,
        causes: Vec<Cause>,
    },
    NotYet,
}

/// A suite that answers a question.
pub struct Runs {
    /// The name of its file.
    pub file: &'static str,
    pub text: &'static str,
    /// The question in it is that of the entry.
    pub suite: SuiteFile,
}

/// A question as it was found.
pub struct Number {
    pub question: Bilingual,
    /// The entries that answer the question: first suites, then written answers, then entries that no suite
    /// decides yet.
    pub entries: Vec<String>,
    /// The entry that answers it best.
    pub best: String,
}

impl Catalogue {
    /// The catalogue of this program. A failure says which of its own files is wrong; a test sees to it that none is.
    pub fn get() -> Result<&'static Catalogue, Failure> {
        static CATALOGUE: OnceLock<Result<Catalogue, Failure>> = OnceLock::new();
        CATALOGUE.get_or_init(|| Catalogue::load(None)).as_ref().map_err(Clone::clone)
    }

    /// The part of the catalogue with these entries, and with those of these numbers. Reading all suites takes much longer.
    pub fn part(names: &[&str]) -> Result<Catalogue, Failure> {
        let (ids, numbers): (Vec<&str>, Vec<&str>) = names.iter().partition(|name| !name.starts_with('S'));
        let found: Vec<NumberFile> = data::NUMBERS.items(Some(&numbers))?;
        let led_to = found.iter().flat_map(|number| &number.leads_to).map(String::as_str);
        let asking = ENTRIES.iter().filter(|file| numbers.iter().any(|number| file.text.contains(number)));
        Self::load(Some(&ids.into_iter().chain(led_to).chain(asking.map(|file| file.id)).collect::<Vec<_>>()))
    }

    fn load(only: Option<&[&str]>) -> Result<Self, Failure> {
        let is_wanted = |id: &str| only.is_none_or(|ids| ids.contains(&id));
        let mut entries = BTreeMap::new();
        for file in ENTRIES.iter().filter(|file| is_wanted(file.id)) {
            let entry = match file.kind {
                EntryKind::Suite => runs(file)?,
                EntryKind::Text => words(file)?,
                EntryKind::Symptom => symptom(file)?,
            };
            put(&mut entries, entry)?;
        }
        let asked = entries.values().flat_map(|entry| &entry.asked).map(String::as_str);
        let mentioned: Option<Vec<&str>> = only.map(|ids| asked.chain(ids.iter().copied()).collect());
        let numbers: Vec<NumberFile> = data::NUMBERS.items(mentioned.as_deref())?;
        let not_yet: Vec<NotYetFile> = data::NOT_YET.read()?;
        let cells = data::CELLS.items(only)?;
        let brief_answers =
            not_yet.iter().map(|planned| (planned.id.clone(), planned.answer.clone())).collect();
        for planned in not_yet {
            // An entry may be written before it leaves the list.
            entries.entry(planned.id.clone()).or_insert_with(|| planned.into_entry());
        }
        for number in &numbers {
            for id in number.leads_to.iter().filter(|id| is_wanted(id)) {
                let entry = entries.entry(id.clone()).or_insert_with(|| CatalogueEntry {
                    id: id.clone(),
                    group: None,
                    question: number.question(),
                    asked: Vec::new(),
                    answer: EntryAnswer::NotYet,
                });
                if !entry.asked.contains(&number.number) {
                    entry.asked.push(number.number.clone());
                }
            }
        }
        entries.values_mut().for_each(|entry| entry.asked.sort());
        let numbers = numbers.into_iter().map(|number| {
            let mut ids: Vec<&CatalogueEntry> =
                entries.values().filter(|entry| entry.asked.contains(&number.number)).collect();
            ids.sort_by_key(|entry| entry.rank());
            let ids = ids.into_iter().map(|entry| entry.id.clone()).collect();
            (
                number.number.clone(),
                Number {
                    question: number.question(),
                    entries: ids,
                    best: number.leads_to.first().cloned().unwrap_or_default(),
                },
            )
        });
        let numbers = numbers.collect();
        Ok(Self { entries, numbers, brief_answers, cells })
    }

    /// All entries, sorted by name.
    pub fn entries(&self) -> impl Iterator<Item = &CatalogueEntry> {
        self.entries.values()
    }

    pub fn entry(&self, id: &str) -> Option<&CatalogueEntry> {
        self.entries.get(id)
    }

    /// The entry with this name, or the entries of this number.
    pub fn named(&self, name: &str) -> Vec<&CatalogueEntry> {
        match self.number(name) {
            Some(number) => number.entries.iter().filter_map(|id| self.entry(id)).collect(),
            None => self.entry(name).into_iter().collect(),
        }
    }

    /// The answer of an entry that no suite decides yet.
    pub fn brief_answer(&self, id: &str) -> Option<&Bilingual> {
        self.brief_answers.get(id)
    }

    /// The answer of an entry in words, which holds for Raft in general.
    pub fn general_answer<'c>(&'c self, entry: &'c CatalogueEntry) -> Option<&'c Bilingual> {
        match &entry.answer {
            EntryAnswer::Runs(runs) => runs.suite.question.as_ref().map(|question| &question.answer),
            EntryAnswer::Words { text, .. } | EntryAnswer::Symptom { text, .. } => Some(text),
            EntryAnswer::NotYet => self.brief_answer(&entry.id),
        }
    }

    /// The situation of a cell in a few words, or else its name.
    pub fn situation(&self, id: &str, cell: &str, language: Language) -> String {
        let words = self.cells.get(id).and_then(|cells| cells.get(cell));
        words.map_or(cell, |words| words.text(language)).to_owned()
    }

    /// The entries of a group, sorted by name.
    pub fn group(&self, group: char) -> Vec<&CatalogueEntry> {
        self.entries().filter(|entry| entry.group == Some(group)).collect()
    }

    /// All numbers with their questions, sorted.
    pub fn numbers(&self) -> impl Iterator<Item = (&str, &Number)> {
        self.numbers.iter().map(|(number, question)| (number.as_str(), question))
    }

    pub fn number(&self, number: &str) -> Option<&Number> {
        self.numbers.get(number)
    }
}

impl CatalogueEntry {
    /// The suite, if runs answer the question.
    pub fn runs(&self) -> Option<&Runs> {
        match &self.answer {
            EntryAnswer::Runs(runs) => Some(runs),
            EntryAnswer::Words { .. } | EntryAnswer::Symptom { .. } | EntryAnswer::NotYet => None,
        }
    }

    /// Whether its only experiment is the black-box scenario of the same name. Its general answer is then a text.
    pub fn has_only_scenario(&self) -> bool {
        matches!(self.answer, EntryAnswer::Words { .. }) && self.group != Some(TEXTS)
    }

    /// Whether it answers numbers that are no questions.
    pub fn is_note(&self) -> bool {
        Heading::of(&self.id).is_some_and(|heading| heading.is_note)
    }

    fn rank(&self) -> u8 {
        match self.answer {
            EntryAnswer::Runs(_) => 0,
            EntryAnswer::Words { .. } | EntryAnswer::Symptom { .. } => 1,
            EntryAnswer::NotYet => 2,
        }
    }
}

pub fn group_title(group: char, language: Language) -> &'static str {
    let found = GROUPS.iter().find(|(letter, ..)| *letter == group);
    found.map_or("", |(_, zh, en)| localized!(language, zh, en))
}

fn put(entries: &mut BTreeMap<String, CatalogueEntry>, entry: CatalogueEntry) -> Result<(), Failure> {
    let id = entry.id.clone();
    match entries.insert(id.clone(), entry) {
        None => Ok(()),
        Some(_) => Err(Failure::harness(format!("two files of the catalogue are called {id}"))),
    }
}

fn runs(&EntryFile { id, name: file, text, .. }: &EntryFile) -> Result<CatalogueEntry, Failure> {
    let mut suite =
        suite::read_file(file, text.as_bytes(), &[], &suite::registry()).map_err(Failure::harness)?;
    let Some(question) = suite.question.clone() else {
        return Err(Failure::harness(format!("{file} is a suite of the catalogue and has no `question`")));
    };
    if suite.suites[0].name != id {
        return Err(Failure::harness(format!(
            "{file} holds a suite that is called {}",
            suite.suites[0].name
        )));
    }
    suite.suites.sort_by_key(|suite| suite.control().is_some());
    Ok(CatalogueEntry {
        id: id.to_owned(),
        group: Some(question.group),
        question: question.question.clone(),
        asked: question.asked,
        answer: EntryAnswer::Runs(Box::new(Runs { file, text, suite })),
    })
}

fn symptom(&EntryFile { id, name: file, text, .. }: &EntryFile) -> Result<CatalogueEntry, Failure> {
    let read: SymptomFile = data::read(file, text)?;
    if read.id != id || read.group != SYMPTOMS {
        return Err(Failure::harness(format!("{file} needs its own name as `id`, and `group: {SYMPTOMS}`")));
    }
    Ok(CatalogueEntry {
        id: read.id,
        group: Some(SYMPTOMS),
        question: read.question,
        asked: Vec::new(),
        answer: EntryAnswer::Symptom { text: read.answer, causes: read.causes },
    })
}

fn words(&EntryFile { id, name: file, text, .. }: &EntryFile) -> Result<CatalogueEntry, Failure> {
    let read: TextFile = data::read(file, text)?;
    if read.id != id {
        return Err(Failure::harness(format!("{file} holds a text that is called {}", read.id)));
    }
    Ok(CatalogueEntry {
        id: read.id,
        group: Some(read.group.unwrap_or(TEXTS)),
        question: read.question,
        asked: read.asked,
        answer: EntryAnswer::Words { text: read.answer, see: read.see, shown_by: read.shown_by },
    })
}
