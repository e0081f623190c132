//! Makes the index that `index.rs` reads. Only `build.rs` has this file.
//!
//! An entry is one vector: the sum of the TF-IDF vectors of its texts, with the square root of each weight. The root lets a word of
//! one wording count beside the words that all of them share. Invariant: the same files give the same bytes.
//! Reference: Manning, Raghavan and Schütze, "Introduction to Information Retrieval", 14.2 (Rocchio classification).

use std::collections::{BTreeMap, HashMap};
use std::fmt::Write as _;
use std::path::Path;
use std::{fs, io, mem};

use super::share::Share;
use super::terms::{Terms, fingerprint, rarity, terms};

/// The name above the wordings that are about other subjects.
const ELSEWHERE: &str = "-";
/// The fewest wordings of an entry that must agree on the share of lost nodes, before a query about the
/// opposite share counts against the entry.
const LEANING_MIN: usize = 3;

/// What the files say about an entry.
#[derive(Default)]
struct Entry {
    id: String,
    group: char,
    is_note: bool,
    /// The entry's question in Chinese and in English, followed by its answers.
    prose: Vec<String>,
    /// The questions with a number that it answers best.
    asked: Vec<String>,
    wordings: Vec<String>,
}

/// Writes the index into a folder. `files` has the name and the text of each suite and each answer in words.
pub(crate) fn index(files: &[(String, String)], numbers: &str, wordings: &str, out: &Path) -> io::Result<()> {
    let mut entries: Vec<Entry> = files.iter().map(|(id, text)| entry(id, text)).collect();
    entries.sort_by(|one, other| one.id.cmp(&other.id));
    entries.push(Entry { id: ELSEWHERE.to_owned(), ..Entry::default() });
    add_wordings(&mut entries, wordings)?;
    let numbers = add_numbers(&mut entries, numbers);
    let mut texts: Vec<Vec<Terms>> = entries.iter().map(texts).collect();
    // The other subjects have the last vector, and no heading.
    entries.pop();
    let (table, postings) = vectors(&mut texts);
    fs::write(out.join("terms.bin"), table)?;
    fs::write(out.join("postings.bin"), postings)?;
    fs::write(out.join("known.bin"), known(&entries, &numbers))?;
    let mut source = String::from("pub(super) static HEADINGS: &[Heading] = &[\n");
    for (entry, texts) in entries.iter().zip(&texts) {
        let (Entry { id, group, is_note, .. }, share) = (entry, leaning(texts));
        let [zh, en] = [0, 1].map(|at| entry.prose.get(at).map_or("", |text| text.trim()));
        let share = share.map_or("None".to_owned(), |share| format!("Some(Share::{share:?})"));
        let fields = format!("id: {id:?}, group: {group:?}, zh: {zh:?}, en: {en:?}");
        let _ = writeln!(source, "    Heading {{ {fields}, is_note: {is_note}, share: {share} }},");
    }
    let names: Vec<&String> = numbers.iter().map(|(number, _)| number).collect();
    let _ = writeln!(source, "];\nstatic NUMBERS: &[&str] = &{names:?};");
    let _ = writeln!(source, "const TEXTS: u32 = {};", texts.iter().map(Vec::len).sum::<usize>());
    fs::write(out.join("index.rs"), source)
}

/// Reads the question of a file by its lines, so that the build needs no second YAML parser. A test compares the two readings.
fn entry(id: &str, text: &str) -> Entry {
    let mut entry = Entry { id: id.to_owned(), group: 'T', ..Entry::default() };
    let mut is_inside = false;
    for line in text.lines().filter(|line| !line.is_empty() && !line.trim_start().starts_with('#')) {
        entry.is_note |= line == "note: true";
        if let Some(letter) = line.strip_prefix("group: ") {
            entry.group = letter.chars().next().unwrap_or(entry.group);
        }
        if !line.starts_with(' ') {
            is_inside = line == "question:" || line == "answer:";
            continue;
        }
        if !is_inside {
            continue;
        }
        match line.trim().split_once(':') {
            Some(("zh" | "en", text)) => entry.prose.push(unquoted(text)),
            Some(("group", letter)) => entry.group = letter.trim().chars().next().unwrap_or('T'),
            Some(("asked" | "answer" | "why" | "sources", _)) => {}
            _ => {
                if let Some(text) = entry.prose.last_mut() {
                    text.push_str(line);
                }
            }
        }
    }
    if text.find(" en: ") < text.find(" zh: ") && entry.prose.len() > 1 {
        entry.prose.swap(0, 1);
    }
    entry
}

fn unquoted(text: &str) -> String {
    let text = text.trim();
    match text.strip_prefix('"').and_then(|text| text.strip_suffix('"')) {
        Some(text) => text.replace("\\\"", "\""),
        None => text.trim_start_matches(['|', '>', '-']).to_owned(),
    }
}

/// A line `# ID` opens the wordings of an entry.
fn add_wordings(entries: &mut [Entry], wordings: &str) -> io::Result<()> {
    let mut current = None;
    for line in wordings.lines().map(str::trim).filter(|line| !line.is_empty()) {
        let id = line.strip_prefix("# ");
        current = id.map_or(current, |id| entries.iter().position(|entry| entry.id == id));
        let wrong = || io::Error::other(format!("data/wordings: `{line}` belongs to no question"));
        entries[current.ok_or_else(wrong)?].wordings.extend(id.is_none().then(|| line.to_owned()));
    }
    Ok(())
}

/// Returns each number with its question in both languages.
fn add_numbers(entries: &mut [Entry], text: &str) -> Vec<(String, Vec<String>)> {
    let mut numbers: Vec<(String, Vec<String>)> = Vec::new();
    for (key, value) in text.lines().filter_map(|line| line.trim().split_once(": ")) {
        match (key, numbers.last_mut()) {
            ("- number", _) => numbers.push((value.to_owned(), Vec::new())),
            ("zh" | "en", Some((_, question))) => question.push(unquoted(value)),
            ("leads-to", Some((_, question))) => {
                let best = value.split(['[', ',', ']']).nth(1);
                if let Some(entry) = entries.iter_mut().find(|entry| Some(entry.id.as_str()) == best) {
                    entry.asked.extend(question.iter().cloned());
                }
            }
            _ => {}
        }
    }
    numbers
}

fn texts(entry: &Entry) -> Vec<Terms> {
    if entry.is_note {
        return Vec::new();
    }
    let all = [&entry.prose, &entry.asked, &entry.wordings].into_iter().flatten().chain([&entry.id]);
    all.map(|text| terms(text)).collect()
}

/// The share of lost nodes that an entry is about, if its texts agree.
fn leaning(texts: &[Terms]) -> Option<Share> {
    let count = |share| texts.iter().filter(|text| text.share == Some(share)).count();
    let leans = |to, from| (count(to) >= LEANING_MIN.max(4 * count(from))).then_some(to);
    leans(Share::Most, Share::Few).or(leans(Share::Few, Share::Most))
}

/// What is collected for one term.
#[derive(Default)]
struct Column {
    term: u32,
    /// How many texts have the term.
    holders: u16,
    /// The term's weight in the entry whose texts are being summed.
    sum: f32,
    postings: Vec<u8>,
}

/// The table of terms, and their postings.
fn vectors(entries: &mut [Vec<Terms>]) -> (Vec<u8>, Vec<u8>) {
    let count = entries.iter().map(Vec::len).sum::<usize>() as u32;
    // A build script is not optimised, so each term is looked up once, and is then replaced by the place of its column.
    let (mut places, mut columns) = (HashMap::new(), Vec::new());
    for (term, _) in entries.iter_mut().flatten().flat_map(|text| &mut text.weights) {
        *term = *places.entry(*term).or_insert_with(|| {
            columns.push(Column { term: *term, ..Column::default() });
            columns.len() as u32 - 1
        });
        columns[*term as usize].holders += 1;
    }
    for (at, texts) in (0_u16..).zip(entries) {
        let (mut used, mut total) = (Vec::new(), 0.0);
        for text in texts {
            let mut squares = 0.0;
            for (place, weight) in &mut text.weights {
                *weight *= rarity(columns[*place as usize].holders.into(), count);
                squares += *weight * *weight;
            }
            let length = f32::sqrt(squares);
            for &(place, weight) in &text.weights {
                let column = &mut columns[place as usize];
                if column.sum == 0.0 {
                    used.push(place as usize);
                }
                column.sum += weight / length;
                total += weight / length;
            }
        }
        for place in used {
            let Column { sum, postings, .. } = &mut columns[place];
            let weight = ((mem::take(sum) / total).sqrt() * f32::from(u16::MAX)) as u16;
            postings.extend_from_slice([at.to_le_bytes(), weight.to_le_bytes()].as_flattened());
        }
    }
    columns.sort_unstable_by_key(|column| column.term);
    let (mut table, mut postings) = (Vec::new(), Vec::new());
    for column in columns {
        postings.extend(column.postings);
        table.extend([column.term.to_le_bytes(), (postings.len() as u32).to_le_bytes()].as_flattened());
        table.extend(column.holders.to_le_bytes());
    }
    (table, postings)
}

/// The fingerprints of whole questions, each with its entry or, counted on from the entries, its number.
fn known(entries: &[Entry], numbers: &[(String, Vec<String>)]) -> Vec<u8> {
    let mut known: BTreeMap<u64, Option<usize>> = BTreeMap::new();
    for (at, entry) in entries.iter().enumerate() {
        for wording in &entry.wordings {
            // A wording of two entries decides nothing.
            let owner = known.entry(fingerprint(wording)).or_insert(Some(at));
            *owner = owner.filter(|owner| *owner == at);
        }
    }
    // A title goes before a number, and the first number before a later one.
    for (at, (_, question)) in numbers.iter().enumerate().rev() {
        known.extend(question.iter().map(|text| (fingerprint(text), Some(entries.len() + at))));
    }
    for (at, entry) in entries.iter().enumerate() {
        known.extend(entry.prose.iter().take(2).map(|text| (fingerprint(text), Some(at))));
    }
    let record = |(print, at): (u64, Option<usize>)| {
        Some([&print.to_le_bytes()[..], &(at? as u16).to_le_bytes()].concat())
    };
    known.into_iter().filter_map(record).flatten().collect()
}
