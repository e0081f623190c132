//! The catalogue as it is carried: every file is read, every number leads somewhere.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use super::symptom::CauseTest;
use super::*;

fn catalogue() -> &'static Catalogue {
    Catalogue::get().unwrap_or_else(|problem| panic!("{problem}"))
}

/// How many questions were found.
const NUMBERS: usize = 333;

#[test]
fn every_number_leads_to_an_entry() {
    let catalogue = catalogue();
    assert_eq!(catalogue.numbers().count(), NUMBERS);
    for (number, question) in catalogue.numbers() {
        assert!(!question.entries.is_empty(), "{number} leads nowhere");
        assert_eq!(find(number), QueryResult::Named(number));
        let found = catalogue.named(number);
        assert_eq!(found.len(), question.entries.len());
        for entry in found {
            assert!(entry.asked.iter().any(|asked| asked == number));
        }
    }
}

#[test]
fn every_entry_is_asked_by_a_number_that_exists() {
    for entry in catalogue().entries() {
        for number in &entry.asked {
            assert!(catalogue().number(number).is_some(), "{} names {number}", entry.id);
        }
        if let EntryAnswer::Words { see, shown_by, .. } = &entry.answer {
            assert!(
                shown_by.iter().all(|id| catalogue().entry(id).is_some_and(|other| other.runs().is_some()))
            );
            assert!(!entry.asked.is_empty() || entry.has_only_scenario(), "{} answers nobody", entry.id);
            assert!(see.iter().all(|id| *id != entry.id));
        }
        for text in [&entry.question.zh, &entry.question.en] {
            assert!(!text.trim().is_empty(), "{}", entry.id);
        }
    }
}

#[test]
fn the_build_has_read_each_heading_as_the_program_does() {
    for entry in catalogue().entries().filter(|entry| entry.group.is_some()) {
        let heading = Heading::of(&entry.id).unwrap_or_else(|| panic!("{} has no heading", entry.id));
        let read = (Some(heading.group), heading.question(Language::Zh), heading.question(Language::En));
        let hint = "write each key of `question` on a line of its own, with its text in double quotes";
        assert_eq!(read, (entry.group, entry.question.zh.trim(), entry.question.en.trim()), "{hint}");
    }
}

#[test]
fn a_part_has_what_the_whole_has() {
    let told = |catalogue: &Catalogue, name: &str| -> Vec<_> {
        let entries = catalogue.named(name).into_iter();
        entries
            .map(|entry| (entry.id.clone(), entry.asked.clone(), catalogue.cells.get(&entry.id).cloned()))
            .collect()
    };
    let names =
        Heading::listed().map(|heading| heading.id).chain(catalogue().numbers().map(|(number, _)| number));
    for name in names.step_by(testkit::quick_or_full(100, 25)) {
        let part = Catalogue::part(&[name]).unwrap();
        assert!(!told(&part, name).is_empty() && part.entries().count() < 20, "{name}");
        assert_eq!(told(&part, name), told(catalogue(), name), "{name}");
    }
}

#[test]
fn every_question_has_wordings_in_both_languages() {
    const EACH_MIN: usize = 12;
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("data/wordings");
    for (letter, ..) in GROUPS {
        let file = folder.join(format!("group-{}.txt", letter.to_ascii_lowercase()));
        let text = fs::read_to_string(&file).unwrap();
        for Heading { id, .. } in Heading::listed().filter(|heading| heading.group == letter) {
            let lines = text.lines().skip_while(|line| line.strip_prefix("# ") != Some(id)).skip(1);
            let wordings = lines.take_while(|line| !line.starts_with("# ")).filter(|line| !line.is_empty());
            let (zh, en): (Vec<_>, Vec<_>) = wordings.partition(|line| line.contains(is_chinese));
            assert!(
                zh.len().min(en.len()) >= EACH_MIN,
                "{id} needs wordings: add a line `# {id}` to {}, and {EACH_MIN} or more in each language below it",
                file.display()
            );
        }
    }
}

#[test]
fn every_question_is_in_a_menu() {
    let menus = browse::Menus::read().unwrap();
    let wishes = || menus.troubles.iter().flat_map(|trouble| &trouble.wishes);
    assert!(wishes().all(|wish| menus.wishes.contains_key(&wish.name)));
    let placed: BTreeSet<&str> = wishes().flat_map(|wish| &wish.questions).map(String::as_str).collect();
    let listed: BTreeSet<&str> = Heading::listed().map(|heading| heading.id).collect();
    let wrong: Vec<_> = placed.symmetric_difference(&listed).collect();
    assert!(wrong.is_empty(), "index-browse.yaml lacks these, or they are no questions: {wrong:?}");
}

#[test]
fn every_cause_of_a_symptom_names_a_question_and_a_test_that_exist() {
    let index = black_box::BlackBoxIndex::read().unwrap();
    let rules = gate::rules::built_in();
    let suites = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../suites");
    let symptoms = catalogue().group(SYMPTOMS);
    assert!(symptoms.len() >= 20);
    for CatalogueEntry { id, answer, .. } in symptoms {
        let EntryAnswer::Symptom { causes, .. } = answer else { panic!("{id} belongs into symptoms/") };
        assert!(causes.len() >= 2, "{id} has nothing to tell apart");
        for Cause { question, test, .. } in causes {
            assert!(Heading::of(question).is_some_and(|heading| !heading.is_symptom()), "{id}: {question}");
            let exists = match test {
                CauseTest::Rules(names) => {
                    !names.is_empty() && names.iter().all(|name| rules.rules().any(|rule| rule == name))
                }
                CauseTest::Suite(name) => suites.join(format!("{name}.yaml")).is_file(),
                CauseTest::Scenario(name) => {
                    !index.rows_of(name).is_empty()
                        && index.link(name).is_some_and(|link| link.relation == black_box::Relation::Same)
                }
            };
            assert!(exists, "{id}: {test:?}");
        }
        let commands = BTreeSet::from_iter(causes.iter().map(|cause| cause.test.command()));
        assert!(commands.len() >= 2, "one test cannot tell the causes of {id} apart");
    }
}

#[test]
fn every_cell_has_its_situation_in_words() {
    for entry in catalogue().entries() {
        let mut cells: Vec<&String> =
            entry.runs().iter().flat_map(|runs| &runs.suite.suites).flat_map(|suite| &suite.cell).collect();
        cells.sort();
        let described: Vec<&String> =
            catalogue().cells.get(&entry.id).into_iter().flat_map(|cells| cells.keys()).collect();
        assert_eq!(cells, described, "{} in index-cells.yaml", entry.id);
    }
}

#[test]
fn a_number_that_does_not_exist_is_no_word_to_search_for() {
    for short in ["s1-23", "S1-0023", " S1-23 "] {
        assert_eq!(find(short), QueryResult::Named("S1-023"), "{short}");
    }
    let last =
        catalogue().numbers().map(|(number, _)| number).filter(|number| number.starts_with("S1-")).last();
    for wrong in ["S1-9999", "S1-", "s1-abc", "S1-99999999999"] {
        let QueryResult::NoNumber(Some((first, to))) = find(wrong) else { panic!("{wrong} means something") };
        assert_eq!((first, Some(to)), ("S1-001", last));
    }
    assert!(matches!(find("S99-1"), QueryResult::NoNumber(None)));
}

/// A question's file holds all that the question needs. A special case for it in Rust would make its answer worthless.
#[test]
fn no_source_names_a_question() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let mut sources = Vec::new();
    for folder in [
        "src",
        "harness",
        "checker/src",
        "cluster/src",
        "nemesis/src",
        "raftkv/src",
        "stores/src",
        "workloads/src",
    ] {
        collect(&root.join(folder), &mut sources);
    }
    assert!(sources.len() > 100, "{}", sources.len());
    // A name of one word is also a word of the language.
    let ids = catalogue().entries().map(|entry| entry.id.as_str()).filter(|id| id.matches('-').count() >= 2);
    let ids: Vec<&str> = ids.collect();
    for source in sources {
        let text = fs::read_to_string(&source).expect("a source can be read");
        // The language page's examples are whole suites; a test that reads them names them.
        let code: String = text.lines().filter(|line| !line.trim_start().starts_with("//")).collect();
        let words = code.split(|sign: char| !sign.is_alphanumeric() && !"-._".contains(sign));
        let code = words.filter(|word| word.matches('-').count() >= 2).collect::<Vec<_>>().join(" ");
        for id in &ids {
            assert!(!code.contains(id), "{} names the question {id}", source.display());
        }
    }
}

fn collect(folder: &Path, found: &mut Vec<std::path::PathBuf>) {
    for entry in fs::read_dir(folder).expect("the sources can be listed") {
        let path = entry.expect("the sources can be listed").path();
        if path.is_dir() && !path.ends_with("tests") {
            collect(&path, found);
        } else if path.extension().is_some_and(|extension| extension == "rs") && !path.ends_with("tests.rs") {
            found.push(path);
        }
    }
}

#[test]
fn every_suite_has_a_link_for_real_stores_and_every_link_leads_to_a_scenario() {
    let index = black_box::BlackBoxIndex::read().unwrap();
    for entry in catalogue().entries().filter(|entry| entry.runs().is_some() || entry.has_only_scenario()) {
        assert!(index.link(&entry.id).is_some(), "add {} to index-black-box.yaml", entry.id);
    }
    for scenario in index.cues.cues.iter().map(|cue| &cue[0]).chain(&index.both_roles) {
        assert!(!index.rows_of(scenario).is_empty(), "{scenario} is no scenario");
    }
    let wanted = index.cues.cues.iter().chain(&index.cues.broad).flat_map(|cue| &cue[1..]);
    let wanted = wanted.chain(&index.cues.symptoms).chain(&index.cues.properties);
    let wanted = wanted.chain(&index.cues.negation.deniable).chain(&index.cues.negation.subjects);
    let wanted = wanted.chain(&index.cues.situations);
    for meaning in wanted.chain(&index.cues.faults).chain(&index.cues.effects) {
        let name = meaning.trim_start_matches("no ").trim_end_matches("-hit");
        assert!(index.cues.words.contains_key(name), "index-cues.yaml has no words for {meaning}");
    }
    assert!(index.cues.broad.iter().all(|cue| index.broad_question(&cue[0]).is_some()));
    for broad in index.broad_questions() {
        assert!(catalogue().entry(&broad.id).is_none(), "{} hides a question of the catalogue", broad.id);
        assert!(broad.rows.iter().all(|row| index.rows_of(&row.id).len() == 1), "{broad:?}");
        for title in [&broad.title.en, &broad.title.zh] {
            assert_eq!(index.broad_question(title).map(|found| &found.id), Some(&broad.id), "{title}");
        }
    }
    for (id, link) in index.links() {
        assert!(catalogue().entry(id).is_some(), "{id} needs a general answer: see suites/README.md");
        for target in &link.targets {
            assert!(
                !index.rows_of(target).is_empty(),
                "{id} leads to {target}, which is no scenario or cell"
            );
        }
        assert!(
            index.rows_of(id).is_empty() || link.targets[0] == *id,
            "{id} must lead to its own scenario first"
        );
        for relative in index.family_of(id).unwrap_or_default() {
            assert!(!index.rows_of(relative).is_empty(), "{relative} is no scenario");
        }
    }
}
