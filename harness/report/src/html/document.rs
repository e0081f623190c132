//! A [`Page`] as the bytes of one file.
//!
//! Invariant: every text of the page passes through [`html`], [`prose`] or, inside the data of the script, through [`script`].

use std::fmt::Write as _;

use serde::Serialize;

use super::escape::{clip, html, prose, script};
use super::frame::{self, pill};
use super::lanes::Lanes;
use super::page::{Band, Chart, Page, Tone, VerdictCard};
use super::{figures, sketch};
use crate::document::Document;
use crate::explain::{Explanation, ProofEntry};

const SCRIPTS: [&str; 2] = [include_str!("picture.js"), include_str!("lanes.js")];

/// Characters of a sentence, and of what one operation or reason may take.
const SENTENCE: usize = 4_000;
const ENTRY: usize = 400;
/// The most remarks that are shown.
const REMARKS: usize = 100;
/// The most faults that are named beside one call.
const FAULTS: usize = 4;

/// What the scripts draw.
#[derive(Serialize)]
struct Data<'p> {
    #[serde(flatten)]
    picture: &'p Chart,
    story: Option<&'p Lanes>,
}

pub(super) fn render(page: &Page) -> String {
    let title = match &page.heading {
        Some(heading) => format!("{heading} ({})", page.title),
        None => page.title.clone(),
    };
    let mut text = frame::open(&title);
    head(&mut text, page);
    text.push_str("<main>\n");
    let (found, others): (Vec<&VerdictCard>, Vec<&VerdictCard>) =
        page.findings.iter().partition(|card| !card.explanation.entries.is_empty());
    if let Some((first, rest)) = found.split_first() {
        counterexample(&mut text, first, page);
        lanes(&mut text, page);
        messages(&mut text, page);
        further(&mut text, rest, page);
        viewer(&mut text, page);
        over_time(&mut text, page);
        other_verdicts(&mut text, &others);
    } else {
        over_time(&mut text, page);
        lanes(&mut text, page);
        verdicts(&mut text, "Verdicts", "", &others);
        viewer(&mut text, page);
    }
    remarks(&mut text, page);
    page.tables.iter().for_each(|table| frame::table(&mut text, table));
    text.push_str("</main>\n");
    let data = Data { picture: &page.picture, story: page.lanes.as_ref() };
    let data = serde_json::to_string(&data).unwrap_or_else(|_| "null".to_owned());
    let _ = writeln!(text, "<script type=\"application/json\" id=\"data\">{}</script>", script(&data));
    frame::close(text, &SCRIPTS)
}

fn head(text: &mut String, page: &Page) {
    let heading = page.question.as_ref().map(|asked| &asked.question.en).or(page.heading.as_ref());
    frame::heading(text, heading.unwrap_or(&page.title));
    let run = if heading.is_some() { format!("<b>{}</b>: ", html(&page.title)) } else { String::new() };
    if let Some(asked) = &page.question {
        let _ = writeln!(
            text,
            "<p class=\"answer\">{}</p>\n<details class=\"why\"><summary>The reason, and all of it in Chinese</summary><p>{}</p><p \
             lang=\"zh\"><b>{}</b> {}</p><p lang=\"zh\">{}</p></details>",
            prose(&asked.answer.en),
            prose(&asked.why.en),
            prose(&asked.question.zh),
            prose(&asked.answer.zh),
            prose(&asked.why.zh)
        );
    }
    let _ = writeln!(
        text,
        "<p class=\"result\">{} {run}{}</p>",
        pill(page.tone, &page.word),
        prose(&page.headline)
    );
    frame::facts(text, &page.facts);
    if let Some(command) = &page.repeat {
        let _ = writeln!(
            text,
            "<p class=\"repeat\"><span>Repeat it with</span> <code id=\"command\">{}</code> <button id=\"copy\" type=\"button\" \
             hidden>copy</button></p>",
            html(command)
        );
    }
    text.push_str("</header>\n");
}

fn counterexample(text: &mut String, card: &VerdictCard, page: &Page) {
    let explanation = &card.explanation;
    let _ = write!(
        text,
        "<section class=\"found\"><h2>{} {} <small>{}</small></h2>\n<p class=\"sentence\">{}</p>\n",
        html(&explanation.property),
        pill(card.tone, &card.word),
        html(&clip(&card.note, ENTRY)),
        prose(&clip(&explanation.sentence, SENTENCE))
    );
    proof(text, card, page);
    text.push_str("</section>\n");
}

/// The other violations. They often have the cause of the first, so each is one line until you open it.
fn further(text: &mut String, cards: &[&VerdictCard], page: &Page) {
    if cards.is_empty() {
        return;
    }
    text.push_str("<section><h2>Other violations</h2>\n");
    for card in cards {
        summary(text, card, SENTENCE);
        proof(text, card, page);
        text.push_str("</details>\n");
    }
    text.push_str("</section>\n");
}

fn proof(text: &mut String, card: &VerdictCard, page: &Page) {
    let explanation = &card.explanation;
    if explanation.entries.len() > 1 {
        bars(text, card);
    }
    entries(text, explanation, page);
    circle(text, explanation);
    sections(text, explanation);
}

fn bars(text: &mut String, card: &VerdictCard) {
    let explanation = &card.explanation;
    text.push_str(&sketch::svg(explanation));
    let which = match explanation.sketch.skipped {
        0 => "In".to_owned(),
        _ => format!("The last {} of them, in", explanation.sketch.bars.len()),
    };
    let _ =
        write!(text, "<p class=\"hint\">{which} the order of time, not to scale. Red completes the proof.");
    if let Some(tab) = card.tab {
        let _ = write!(
            text,
            " <button type=\"button\" data-tab=\"{tab}\" hidden>Show the calls around it</button>"
        );
    }
    text.push_str("</p>\n");
}

/// The section that `lanes.js` fills.
fn lanes(text: &mut String, page: &Page) {
    let Some(lanes) = &page.lanes else { return };
    text.push_str(
        "<section id=\"nodes\"><h2>What each node did</h2>\n<noscript><p class=\"hint\">The lanes and the logs need a script. \
         <code>raftcheck explain</code> prints the same timeline in the terminal.</p></noscript>\n<div id=\"story\"></div>\n",
    );
    for note in &lanes.notes {
        let _ = writeln!(text, "<p class=\"hint left-out\">{}</p>", prose(note));
    }
    text.push_str("</section>\n");
}

fn messages(text: &mut String, page: &Page) {
    let Some(messages) = &page.messages else { return };
    text.push_str(
        "<section><h2>Between the nodes</h2>\n<p class=\"hint\">Time goes down, not to scale. A vote or an ack was sent, and may \
         have been lost. An append arrived. Heartbeats are not shown.</p>\n",
    );
    text.push_str(&super::sequence::table(messages));
    text.push_str("</section>\n");
}

fn entries(text: &mut String, explanation: &Explanation, page: &Page) {
    if explanation.left_out > 0 {
        let _ =
            write!(text, "<p class=\"hint\">{} earlier operations are left out.</p>", explanation.left_out);
    }
    let bands = &page.picture.bands;
    let faults = if bands.is_empty() { "" } else { "<th>faults</th>" };
    let _ = writeln!(
        text,
        "<table class=\"core\"><thead><tr><th></th><th>what</th><th>who</th><th>when</th>{faults}</tr></thead><tbody>"
    );
    let mut since = 0;
    for entry in &explanation.entries {
        let (what, said) = entry.what.split_once('\n').unwrap_or((&entry.what, ""));
        let said = if said.is_empty() {
            String::new()
        } else {
            format!("<pre>{}</pre>", html(&clip(said, 3 * ENTRY)))
        };
        let _ = write!(
            text,
            "<tr{} data-at=\"{}\" data-who=\"{}\"><th scope=\"row\">{}</th><td class=\"what\">{}{said}</td><td>{}</td><td \
             class=\"num\">{}</td>",
            if entry.is_wrong { " class=\"wrong\"" } else { "" },
            entry.start,
            html(&entry.who),
            html(&entry.letter),
            prose(&clip(what, ENTRY)),
            html(&entry.who),
            html(&crate::explain::when(entry, explanation)),
        );
        if !bands.is_empty() {
            let _ = write!(text, "<td class=\"faults\">{}</td>", prose(&faults_at(entry, since, bands)));
        }
        text.push_str("</tr>\n");
        since = entry.start;
    }
    text.push_str("</tbody></table>\n");
}

/// The faults that were active during a call, and those that have ended since the call before it began.
fn faults_at(entry: &ProofEntry, since: u64, bands: &[Band]) -> String {
    let until = |band: &Band| band.to.unwrap_or(u64::MAX);
    let near =
        bands.iter().filter(|band| band.from <= entry.end.unwrap_or(entry.start) && until(band) >= since);
    let (in_force, ended): (Vec<&Band>, Vec<&Band>) = near.partition(|band| until(band) >= entry.start);
    let list = |word: &str, found: &[&Band]| {
        let mut counts: Vec<(&str, usize)> = Vec::new();
        for band in found {
            let known = counts.iter().position(|(label, _)| *label == band.label);
            let count = known.map_or(0, |at| counts.remove(at).1);
            counts.push((&band.label, count + 1));
        }
        let (earlier, last) = counts.split_at(counts.len().saturating_sub(FAULTS));
        let more: usize = earlier.iter().map(|(_, count)| count).sum();
        let name = |&(label, count): &(&str, usize)| match count {
            1 => clip(label, ENTRY),
            _ => format!("{} ({count} times)", clip(label, ENTRY)),
        };
        let names: Vec<String> = last.iter().map(name).collect();
        let rest = if more > 0 { format!("; and {more} earlier") } else { String::new() };
        (!names.is_empty()).then(|| format!("{word}: {}{rest}", names.join("; ")))
    };
    let lists: Vec<String> =
        [list("active", &in_force), list("before it", &ended)].into_iter().flatten().collect();
    if lists.is_empty() { "no active fault".to_owned() } else { lists.join("\n") }
}

fn circle(text: &mut String, explanation: &Explanation) {
    let Some(first) = explanation.cycle.first() else { return };
    let _ = write!(text, "<h3>The cycle</h3>\n<p class=\"circle\"><b>T{}</b>", first.from);
    for arrow in &explanation.cycle {
        let _ =
            write!(text, " <span class=\"arrow\"><i>{}</i> ⟶</span> <b>T{}</b>", arrow.relation, arrow.to);
    }
    text.push_str("</p>\n<ol>");
    for arrow in &explanation.cycle {
        let _ = write!(
            text,
            "<li><b>T{}</b> before <b>T{}</b> ({}): {}</li>",
            arrow.from,
            arrow.to,
            arrow.relation,
            prose(&clip(&arrow.why, ENTRY))
        );
    }
    text.push_str("</ol>\n");
}

fn sections(text: &mut String, explanation: &Explanation) {
    text.push_str("<div class=\"points\">");
    for section in &explanation.points {
        let _ = write!(text, "<div><h3>{}</h3><ul>", html(section.heading));
        for line in &section.lines {
            let _ = write!(text, "<li>{}</li>", prose(&clip(line, ENTRY)));
        }
        text.push_str("</ul></div>");
    }
    text.push_str("</div>\n");
}

/// The section that the script fills. Without the script, it tells the reader why it is empty.
fn viewer(text: &mut String, page: &Page) {
    if page.picture.tabs.is_empty() {
        return;
    }
    // Beside the lanes of a run without a violation, single calls are for those who look for them.
    let is_open = page.lanes.is_none() || page.picture.tabs.iter().any(|tab| tab.violated);
    let _ = write!(
        text,
        "<section id=\"picture\"><details class=\"fold\"{}><summary><h2>The calls of the clients</h2></summary>\n<noscript><p \
         class=\"hint\">The picture needs a script. You can read all findings without it, in the text and tables of this page. \
         The picture covers:</p><ul>",
        if is_open { " open" } else { "" }
    );
    for tab in &page.picture.tabs {
        let _ = write!(
            text,
            "<li>{}: {} of {} {} ({})</li>",
            html(&tab.label),
            tab.items.len(),
            tab.total,
            tab.unit,
            html(&figures::extent(tab.drawn.0, tab.drawn.1, &page.picture))
        );
    }
    text.push_str("</ul></noscript>\n<div id=\"viewer\"></div>\n</details></section>\n");
}

fn over_time(text: &mut String, page: &Page) {
    let figure = figures::timeline(&page.timeline, &page.picture);
    if figure.is_empty() {
        return;
    }
    text.push_str("<section><h2>Over time</h2>\n");
    text.push_str(&figure);
    text.push_str("<p class=\"legend\">");
    let keys = [
        ("fill-ok", "answered", true),
        ("fill-failed", "failed", true),
        ("fill-unknown", "unknown", true),
        ("line-median", "median latency", !page.picture.lines),
        ("line-p99", "99th percentile", !page.picture.lines),
        ("fill-gap", "nothing answered", !page.timeline.gaps.is_empty()),
        ("fill-band", "fault", !page.picture.bands.is_empty()),
        ("triangle", "new leader", page.picture.marks.iter().any(|mark| mark.kind == "leader")),
    ];
    for (class, words, _) in keys.iter().filter(|(.., is_drawn)| *is_drawn) {
        text.push_str(&format!("<span><span class=\"key {class}\"></span>{words}</span> "));
    }
    text.push_str("</p></section>\n");
}

fn other_verdicts(text: &mut String, findings: &[&VerdictCard]) {
    let (holding, open): (Vec<&VerdictCard>, Vec<&VerdictCard>) =
        findings.iter().partition(|card| card.tone == Tone::Good);
    verdicts(text, "Other verdicts", "", &open);
    let hint =
        "Each check looks for its own pattern. A check that finds nothing does not weaken the proof above.";
    verdicts(text, "Checks that found nothing", hint, &holding);
}

/// With a hint, the section is closed at first.
fn verdicts(text: &mut String, title: &str, hint: &str, findings: &[&VerdictCard]) {
    if findings.is_empty() {
        return;
    }
    let open = if hint.is_empty() { " open" } else { "" };
    let _ = writeln!(
        text,
        "<section><details class=\"fold\"{open}><summary><h2>{title} <small>{}</small></h2></summary><p class=\"hint\">{hint}</p>",
        findings.len()
    );
    for card in findings {
        summary(text, card, ENTRY);
        sections(text, &card.explanation);
        text.push_str("</details>\n");
    }
    text.push_str("</details></section>\n");
}

/// Opens the `details` of a verdict, with this many characters of its sentence.
fn summary(text: &mut String, card: &VerdictCard, characters: usize) {
    let _ = write!(
        text,
        "<details><summary>{} <b>{}</b> <span class=\"brief\">{}</span> <small>{}</small></summary>",
        pill(card.tone, &card.word),
        html(&card.explanation.property),
        prose(&clip(&card.explanation.sentence, characters)),
        html(&clip(&card.note, ENTRY))
    );
}

fn remarks(text: &mut String, page: &Page) {
    let mut shown =
        Vec::from_iter(page.remarks.iter().take(REMARKS).map(|remark| clip(remark, 4 * ENTRY).to_string()));
    if page.remarks.len() > REMARKS {
        shown.push(format!("and {} more", page.remarks.len() - REMARKS));
    }
    let mut document = Document::default();
    document.titled_list("Notes", &shown);
    *text += &document.html();
}
