//! One page for many runs and hunts: the findings, what was reached, and a link to each run.
//!
//! Invariant: every link is relative and leads into the folder of the page, so the folder can be moved. The size is bounded:
//! of long lists the rest is counted.

use std::fmt::Write as _;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use checker::verdict::counted;
use util::exit::Exit;

use super::escape::{address, clip, html, prose};
use super::frame::{self, pill};
use super::heat::HeatScale;
use super::page::{Table, Tone};
use crate::document::Document;

/// The name of the page in its folder.
pub const FILE: &str = "index.html";

/// The most entries of one list.
const LISTED: usize = 500;
/// A longer list is closed at first.
const OPEN: usize = 12;
/// Further notes of one kind are folded.
const NOTES_UNFOLDED: usize = 3;
/// Characters of a text.
const LONG: usize = 600;
/// The most characters for the functions of one package. The JSON result has all.
const FUNCTION_LIST: usize = 20_000;
/// Makes the page of a running hunt load itself again.
const RELOAD: &str = "setTimeout(() => location.reload(), 5000);\n";

/// Everything on the page.
#[derive(Debug)]
pub struct Overview {
    pub title: String,
    pub exit: Exit,
    pub headline: String,
    /// The results of each hunted store, and of the other runs.
    pub parts: Vec<Part>,
    pub notes: Vec<String>,
    /// Whether a hunt is running, and will write the page again.
    pub is_live: bool,
}

/// A hunt, or runs of suites.
#[derive(Debug, Default)]
pub struct Part {
    pub title: String,
    pub result: Option<(Exit, String)>,
    pub facts: Vec<(&'static str, String)>,
    /// The worst comes first.
    pub findings: Vec<Finding>,
    /// The known findings that did not come back.
    pub earlier: Vec<Finding>,
    pub suites: Vec<SuiteRuns>,
    /// What a hunt has tested, a line for each topic.
    pub tested: Vec<String>,
    pub not_tested: Vec<GapTable>,
    pub grids: Vec<Grid>,
    pub reach: Vec<Reach>,
    pub functions: Vec<FunctionGroup>,
    /// One line for each strategy of a hunt.
    pub times: Vec<String>,
    /// Notes of one kind, under a title that says what they have in common.
    pub lists: Vec<(&'static str, Vec<String>)>,
    pub notes: Vec<String>,
}

/// Things that a hunt has not tested, and whose remedies are of one kind.
#[derive(Debug)]
pub struct GapTable {
    /// What the remedies have in common. A table with a title is closed at first.
    pub title: Option<&'static str>,
    /// The heading of the column of the remedies.
    pub column: &'static str,
    pub rows: Vec<GapRow>,
}

/// What one remedy would add.
#[derive(Debug)]
pub struct GapRow {
    /// A phrase for each topic, with the items that it only counts.
    pub phrases: Vec<(String, Vec<String>)>,
    pub remedy: String,
}

/// How often each combination of two things was reached.
#[derive(Debug)]
pub struct Grid {
    pub title: &'static str,
    pub caption: String,
    /// The heading of the first column.
    pub corner: &'static str,
    pub columns: Vec<String>,
    /// A cell is `None` if its combination is impossible.
    pub rows: Vec<(String, Vec<Option<u64>>)>,
}

/// Violations that seem to have one cause.
#[derive(Debug, Default)]
pub struct Finding {
    /// How bad it is: "A wrong answer or a lost write".
    pub severity: &'static str,
    pub title: String,
    /// What commands call it. Only the finding of a hunt has an id and a state.
    pub id: Option<String>,
    pub state: Option<State>,
    /// How often it was found. 0 for a known finding that did not come back.
    pub count: u64,
    /// What happened in the example, a sentence each.
    pub sentences: Vec<String>,
    /// The example comes first. Empty if its run is not in this folder.
    pub runs: Vec<Run>,
}

#[derive(Clone, Copy, Debug)]
pub struct State {
    /// "still failing".
    pub words: &'static str,
    pub tone: Tone,
}

impl Finding {
    fn is_accepted(&self) -> bool {
        self.state.is_some_and(|state| matches!(state.tone, Tone::Expected))
    }
}

/// A suite, with a row for each cell of its matrix.
#[derive(Debug)]
pub struct SuiteRuns {
    pub name: String,
    pub cells: Vec<Cell>,
}

#[derive(Debug)]
pub struct Cell {
    /// Empty if the suite has no matrix.
    pub name: String,
    pub cluster: String,
    pub expect: String,
    pub runs: Vec<Run>,
}

#[derive(Clone, Debug)]
pub struct Run {
    /// The path of the run's page, or of its directory if it has no page, relative to the folder of the
    /// overview.
    pub link: PathBuf,
    pub seed: u64,
    pub exit: Exit,
    pub headline: String,
    /// Whether it has found the violation that its suite expects.
    pub has_expected_violation: bool,
    /// Whether a later run has taken its place.
    pub is_earlier: bool,
}

/// Things of one kind that a test should reach: faults, moments, crash points.
#[derive(Debug)]
pub struct Reach {
    /// "Crash points".
    pub title: &'static str,
    /// "hit".
    pub verb: &'static str,
    /// What the counts are: "injections".
    pub unit: &'static str,
    /// Each with its count and a remark.
    pub things: Vec<(String, u64, String)>,
}

impl Reach {
    pub fn points(things: Vec<(String, u64, String)>) -> Self {
        Self { title: "Crash points", verb: "hit", unit: "injections", things }
    }

    pub fn faults(things: Vec<(String, u64, String)>) -> Self {
        Self { title: "Kinds of faults", verb: "injected", unit: "times", things }
    }

    pub fn assertions(unit: &'static str, things: Vec<(String, u64, String)>) -> Self {
        Self { title: "Assertions of the store", verb: "reached", unit, things }
    }
}

/// The functions of one package or file of the store.
#[derive(Debug)]
pub struct FunctionGroup {
    pub name: String,
    pub reached: usize,
    pub unreached: Vec<String>,
}

/// Whether raftcheck has written this file.
pub fn is_ours(path: &Path) -> bool {
    let mut beginning = vec![0; frame::BEGINNING.len()];
    path.is_file()
        && std::fs::File::open(path).and_then(|mut file| file.read_exact(&mut beginning)).is_ok()
        && beginning == frame::BEGINNING.as_bytes()
}

/// Writes the page in one piece. A file of that name that raftcheck did not write is left alone.
pub fn write(path: &Path, overview: &Overview) -> io::Result<()> {
    if !is_ours(path) && path.symlink_metadata().is_ok() {
        let why = format!("{} is no page of raftcheck, so it is not replaced. Move it away", path.display());
        return Err(io::Error::new(io::ErrorKind::AlreadyExists, why));
    }
    super::write_text(path, &render(overview))
}

pub(super) fn render(overview: &Overview) -> String {
    let mut text = frame::open(&overview.title);
    frame::heading(&mut text, &overview.title);
    if overview.is_live && overview.exit != Exit::Differs {
        let _ =
            writeln!(text, "<p class=\"result\">{} no violation so far</p>", pill(Tone::Unclear, "RUNNING"));
    } else {
        result(&mut text, overview.exit, &overview.headline);
    }
    if overview.is_live {
        text.push_str("<p class=\"hint\">The hunt was still running when it wrote this page. The page reloads itself.</p>\n");
    }
    text.push_str("</header>\n<main class=\"overview\">\n");
    for item in &overview.parts {
        part(&mut text, item);
    }
    // The verdicts of all parts come before the long lists of any.
    for part in &overview.parts {
        coverage(&mut text, part);
    }
    list(&mut text, "Notes", &overview.notes);
    text.push_str("</main>\n");
    frame::close(text, if overview.is_live { &[RELOAD] } else { &[] })
}

fn result(text: &mut String, exit: Exit, headline: &str) {
    let _ = writeln!(
        text,
        "<p class=\"result\">{} {}</p>",
        pill(Tone::of(exit), crate::word(exit)),
        short(headline)
    );
}

fn short(words: &str) -> String {
    prose(&clip(words, LONG))
}

fn part(text: &mut String, part: &Part) {
    let _ = writeln!(text, "<h2 class=\"part\">{}</h2>", short(&part.title));
    if let Some((exit, headline)) = &part.result {
        result(text, *exit, headline);
    }
    frame::facts(text, &part.facts);
    let findings = &part.findings[..part.findings.len().min(LISTED)];
    for alike in findings
        .chunk_by(|one, other| (one.severity, one.is_accepted()) == (other.severity, other.is_accepted()))
    {
        let class = if alike[0].is_accepted() { "accepted" } else { "found" };
        let count = counted(alike.len() as u64, "findings");
        let _ = writeln!(
            text,
            "<section class=\"{class}\"><h2>{} <small>{count}</small></h2>",
            html(alike[0].severity)
        );
        alike.iter().for_each(|item| finding(text, item));
        text.push_str("</section>\n");
    }
    more(text, part.findings.len(), "findings");
    earlier_findings(text, &part.earlier);
    suites(text, &part.suites);
    part.lists.iter().for_each(|(title, lines)| notes(text, title, lines));
    notes(text, "Notes", &part.notes);
}

/// What a part has and has not tested, under a heading that names the part.
fn coverage(text: &mut String, part: &Part) {
    let mut sections = String::new();
    coverage_sections(&mut sections, part);
    if !sections.is_empty() {
        let _ = write!(text, "<h2 class=\"part\">{}: coverage</h2>\n{sections}", short(&part.title));
    }
}

/// The tables of a hunt say most of what its lists say, so the lists are then folded.
fn coverage_sections(text: &mut String, part: &Part) {
    gaps(text, &part.not_tested);
    part.grids.iter().for_each(|item| grid(text, item));
    if !part.grids.is_empty() {
        text.push_str("<p class=\"hint\">A later hunt in this folder tries the empty cells first.</p>\n");
    }
    let mut lists = String::new();
    list(&mut lists, "Tested", &part.tested);
    let reach: Vec<&Reach> = part.reach.iter().filter(|reach| !reach.things.is_empty()).collect();
    if !reach.is_empty() {
        lists.push_str("<section><h2>What was reached, and what was not</h2>\n");
        reach.into_iter().for_each(|item| reached(&mut lists, item));
        lists.push_str("</section>\n");
    }
    functions(&mut lists, &part.functions);
    list(&mut lists, "Where the time went", &part.times);
    if part.grids.is_empty() {
        *text += &lists;
    } else {
        let title = "All counts: faults, workloads, crash points, moments and time";
        let _ =
            write!(text, "<details class=\"fold\"><summary><h2>{title}</h2></summary>\n{lists}</details>\n");
    }
}

fn earlier_findings(text: &mut String, findings: &[Finding]) {
    if findings.is_empty() {
        return;
    }
    text.push_str("<section><h2>Known findings</h2>\n");
    findings.iter().take(LISTED).for_each(|item| finding(text, item));
    more(text, findings.len(), "findings");
    text.push_str("</section>\n");
}

/// Counts what a list leaves out.
fn more(text: &mut String, all: usize, unit: &str) {
    if all > LISTED {
        let _ = write!(text, "<p class=\"hint\">Left out: {}.</p>", counted((all - LISTED) as u64, unit));
    }
}

fn finding(text: &mut String, finding: &Finding) {
    let Finding { title, id, state, count, sentences, runs, .. } = finding;
    let state = state.map(|state| pill(state.tone, state.words) + " ").unwrap_or_default();
    let title = match runs.first() {
        Some(example) => format!("<a href=\"{}\">{}</a>", address(&example.link), short(title)),
        None => short(title),
    };
    let times = match count {
        0 => String::new(),
        1 => " <small>once</small>".to_owned(),
        _ => format!(" <small>{}</small>", counted(*count, "times")),
    };
    let _ = write!(text, "<div class=\"group\"><h3>{state}{title}{times}</h3>");
    for sentence in sentences {
        let _ = write!(text, "<p>{}</p>", short(sentence));
    }
    if let Some(id) = id {
        let _ = write!(text, "<p>id <code>{}</code></p>", html(&clip(id, LONG)));
    }
    let runs: Vec<&Run> = runs.iter().collect();
    match (count, runs.is_empty()) {
        (0, true) => {}
        (0, false) => {
            text.push_str("<details class=\"earlier\"><summary>Its run on the earlier store</summary>");
            links(text, &runs);
            text.push_str("</details>");
        }
        (_, true) => text.push_str("<p class=\"hint\">Its run is not in this folder.</p>"),
        (_, false) => links(text, &runs),
    }
    text.push_str("</div>\n");
}

fn tone(run: &Run) -> Tone {
    if run.has_expected_violation { Tone::Expected } else { Tone::of(run.exit) }
}

fn links(text: &mut String, runs: &[&Run]) {
    text.push_str("<div class=\"runs\">");
    for run in runs.iter().take(LISTED) {
        let _ = write!(
            text,
            "<a class=\"run {}\" href=\"{}\" title=\"{}\">{} <small>seed {}</small></a> ",
            tone(run).class(),
            address(&run.link),
            html(&clip(&run.headline, LONG)),
            if run.has_expected_violation { "found" } else { crate::word(run.exit) },
            run.seed
        );
    }
    text.push_str("</div>");
    more(text, runs.len(), "runs");
}

/// A matrix is a table of its cells. The other suites share one table.
fn suites(text: &mut String, suites: &[SuiteRuns]) {
    let (matrices, plain): (Vec<&SuiteRuns>, Vec<&SuiteRuns>) =
        suites.iter().partition(|suite| suite.cells.iter().any(|cell| !cell.name.is_empty()));
    let plain = plain.iter().flat_map(|suite| suite.cells.iter().map(|cell| (suite.name.as_str(), cell)));
    cells(text, "Suites", "suite", &plain.collect::<Vec<_>>());
    for matrix in matrices.iter().take(LISTED) {
        let rows: Vec<(&str, &Cell)> = matrix.cells.iter().map(|cell| (cell.name.as_str(), cell)).collect();
        cells(text, &matrix.name, "cell", &rows);
    }
    more(text, matrices.len(), "suites");
}

fn cells(text: &mut String, title: &str, unit: &str, rows: &[(&str, &Cell)]) {
    if rows.is_empty() {
        return;
    }
    let _ = writeln!(
        text,
        "<section><h2>{}</h2>\n<table class=\"cells\"><thead><tr><th>{unit}</th><th>expected</th><th>result</th><th>runs</th></tr>\
         </thead><tbody>",
        short(title)
    );
    for (name, cell) in rows.iter().take(LISTED) {
        let (earlier, mut runs): (Vec<&Run>, Vec<&Run>) = cell.runs.iter().partition(|run| run.is_earlier);
        let worst = runs.iter().fold(Exit::AsExpected, |worst, run| worst.worst(run.exit));
        runs.sort_by_key(|run| (run.exit != worst, run.exit == Exit::AsExpected));
        let passed = runs.iter().filter(|run| run.exit == Exit::AsExpected).count();
        let share =
            if runs.len() > 1 { format!("{passed} of {} as expected", runs.len()) } else { String::new() };
        let _ = write!(
            text,
            "<tr><th scope=\"row\">{}<small>{}</small></th><td class=\"expects\">{}</td><td>{}<small>{share}</small></td><td>",
            short(name),
            short(&cell.cluster),
            short(&cell.expect),
            runs.first().map(|run| short(&run.headline)).unwrap_or_default()
        );
        links(text, &runs);
        if !earlier.is_empty() {
            let count = counted(earlier.len() as u64, "earlier runs");
            let _ = write!(text, "<details class=\"earlier\"><summary>{count}, not counted</summary>");
            links(text, &earlier);
            text.push_str("</details>");
        }
        text.push_str("</td></tr>\n");
    }
    text.push_str("</tbody></table>");
    more(text, rows.len(), "rows");
    text.push_str("</section>\n");
}

fn grid(text: &mut String, Grid { title, caption, corner, columns, rows }: &Grid) {
    let _ = write!(
        text,
        "<section><h2>{title}</h2><p class=\"hint\">{}</p>\n<div class=\"pairs\"><table><thead><tr><th>{corner}</th>",
        short(caption)
    );
    for column in columns.iter().take(LISTED) {
        let _ = write!(text, "<th scope=\"col\"><span>{}</span></th>", html(&clip(column, LONG)));
    }
    text.push_str("</tr></thead><tbody>\n");
    let scale =
        HeatScale::up_to(rows.iter().flat_map(|(_, cells)| cells).flatten().copied().max().unwrap_or(0));
    for (name, cells) in rows.iter().take(LISTED) {
        let _ = write!(text, "<tr><th scope=\"row\">{}</th>", html(&clip(name, LONG)));
        for cell in cells.iter().take(LISTED) {
            let _ = match cell {
                Some(0) => write!(text, "<td class=\"unreached\"></td>"),
                Some(count) => write!(text, "<td class=\"heat-{}\">{count}</td>", scale.level(*count)),
                None => write!(text, "<td>–</td>"),
            };
        }
        text.push_str("</tr>\n");
    }
    text.push_str("</tbody></table></div>\n<p class=\"legend\"><span><span class=\"key unreached\"></span>never</span> ");
    for (level, range) in scale.ranges() {
        let _ = write!(text, "<span><span class=\"key heat-{level}\"></span>{range}</span> ");
    }
    if rows.iter().any(|(_, cells)| cells.contains(&None)) {
        text.push_str("<span>– not possible</span>");
    }
    text.push_str("</p></section>\n");
}

fn reached(text: &mut String, Reach { title, verb, unit, things }: &Reach) {
    let (missed, hit): (Vec<_>, Vec<_>) = things.iter().partition(|(_, count, _)| *count == 0);
    let _ = write!(
        text,
        "<div class=\"reach\"><h3>{title}</h3><p><meter max=\"{1}\" value=\"{0}\"></meter> {0} of {1} {verb}</p>",
        hit.len(),
        things.len()
    );
    for (list, is_hit) in [(missed, false), (hit, true)].iter().filter(|(list, _)| !list.is_empty()) {
        let open = if !is_hit && list.len() <= OPEN { " open" } else { "" };
        let not = if *is_hit { "" } else { "not " };
        let _ = write!(text, "<details{open}><summary>{} {not}{verb}</summary>", list.len());
        let row = |(name, count, remark): &&(String, u64, String)| {
            let count = is_hit.then(|| counted(*count, unit));
            [clip(name, LONG)].into_iter().chain(count).chain([clip(remark, LONG)]).collect()
        };
        frame::rows(
            text,
            &Table { title, head: Vec::new(), rows: list.iter().take(LISTED).map(row).collect() },
        );
        more(text, list.len(), "rows");
        text.push_str("</details>");
    }
    text.push_str("</div>\n");
}

fn functions(text: &mut String, groups: &[FunctionGroup]) {
    let reached: usize = groups.iter().map(|group| group.reached).sum();
    let all = reached + groups.iter().map(|group| group.unreached.len()).sum::<usize>();
    if all == 0 {
        return;
    }
    let _ = write!(
        text,
        "<section><h2>Functions that no episode reached</h2><div class=\"reach\"><p><meter max=\"{all}\" value=\"{reached}\"></meter> \
         {reached} of {all} functions were reached. A pass says nothing about the others.</p>"
    );
    // A package that never ran is mostly a feature that the store file does not use, so the gaps in the others come first.
    let (partly, never): (Vec<_>, Vec<_>) =
        groups.iter().filter(|group| !group.unreached.is_empty()).partition(|group| group.reached > 0);
    for (title, list) in [("partly reached", partly), ("not reached at all", never)]
        .iter()
        .filter(|(_, list)| !list.is_empty())
    {
        let open = if list.len() <= OPEN { " open" } else { "" };
        let _ = write!(
            text,
            "<details{open}><summary>Packages and files that were {title}: {}</summary>",
            list.len()
        );
        let row = |group: &&FunctionGroup| {
            let share = format!("{} of {}", group.unreached.len(), group.unreached.len() + group.reached);
            vec![clip(&group.name, LONG), share, clip(&group.unreached.join(", "), FUNCTION_LIST)]
        };
        let head = ["package or file", "not reached", "functions"].map(Into::into).into();
        frame::rows(
            text,
            &Table { title: "Functions", head, rows: list.iter().take(LISTED).map(row).collect() },
        );
        more(text, list.len(), "rows");
        text.push_str("</details>");
    }
    text.push_str("</div></section>\n");
}

fn list(text: &mut String, title: &str, lines: &[String]) {
    let mut document = Document::default();
    document.titled_list(title, &clipped(lines));
    *text += &document.html();
}

/// Shows the first notes, and folds the others.
fn notes(text: &mut String, title: &str, lines: &[String]) {
    let (first, others) = lines.split_at(NOTES_UNFOLDED.min(lines.len()));
    let mut folded = Document::default();
    folded.list(clipped(others));
    let mut document = Document::default();
    document.titled_list(title, &clipped(first));
    document.folded(&format!("and {} more", others.len()), folded);
    *text += &document.html();
}

fn gaps(text: &mut String, tables: &[GapTable]) {
    if tables.is_empty() {
        return;
    }
    text.push_str("<section class=\"gaps\"><h2>Not tested</h2>\n");
    for GapTable { title, column, rows } in tables {
        if let Some(title) = title {
            let _ = write!(text, "<details><summary>{title} <small>({})</small></summary>", rows.len());
        }
        let _ =
            writeln!(text, "<table><thead><tr><th>what is missing</th><th>{column}</th></tr></thead><tbody>");
        rows.iter().take(LISTED).for_each(|row| gap_row(text, row));
        text.push_str("</tbody></table>");
        more(text, rows.len(), "rows");
        text.push_str(if title.is_some() { "</details>\n" } else { "\n" });
    }
    text.push_str("</section>\n");
}

fn gap_row(text: &mut String, GapRow { phrases, remedy }: &GapRow) {
    let mut cell = Document::default();
    for (phrase, items) in phrases {
        if items.is_empty() {
            cell.paragraph(clip(phrase, LONG));
        } else {
            let mut folded = Document::default();
            folded.list(clipped(items));
            cell.folded(phrase, folded);
        }
    }
    let _ = writeln!(text, "<tr><td>{}</td><td>{}</td></tr>", cell.html(), short(remedy));
}

/// The lines of a list that a page has room for.
fn clipped(lines: &[String]) -> Vec<String> {
    let mut shown = Vec::from_iter(lines.iter().take(LISTED).map(|line| clip(line, LONG).to_string()));
    if lines.len() > LISTED {
        shown.push(format!("and {} more", lines.len() - LISTED));
    }
    shown
}
