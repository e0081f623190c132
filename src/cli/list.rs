//! `raftcheck list` and `raftcheck schema`: what a suite file can say, from the registries themselves.

use std::fmt::Write as _;
use std::io;

use checker::params::Setting;
use clap::ValueEnum;
use clap::builder::PossibleValue;
use report::Style;
use report::document::Document;
use report::terminal::fit;
use script::expr::Function;
use stores::registry::BUNDLED;
use suite::{Registry, RegistryEntry};
use util::exit::{Exit, Failure};
use util::stdout::print;

use super::builtin_suites::{self, BuiltinSuite};
use super::check_docs::{self, CheckDoc, RAFT_PAPER};
use super::help;
use super::reference;
use super::setting_text::{default, form};

/// The arguments of `raftcheck list`.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct Args {
    /// The topic to list; an index of the topics if not given
    #[arg(value_enum)]
    topic: Option<Topic>,
    /// Show this entry in full. A suite is printed so that you can copy it
    name: Option<String>,
    /// Print the reference page of `faults`, `checks`, `store-keys`, `commands` or `exit-codes`
    #[arg(long, conflicts_with = "name")]
    markdown: bool,
}

/// The topics that you can list. Their descriptions appear in the help and in the index.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Topic {
    /// The suites that `raftcheck run` knows by name
    Suites,
    /// The built-in stores, which need no store file
    Stores,
    /// The keys with which a file describes your store
    StoreKeys,
    /// The kinds of calls that the clients can make
    Workloads,
    /// The faults that a suite or a hunt can inject
    Faults,
    /// The promises that are checked, with anomalies
    Checks,
    /// The numbers that a threshold can bound
    Measures,
    /// The protocol options of the bundled Raft store
    Rules,
    /// The steps that a scenario can take
    Steps,
    /// What a scenario can wait for or assert
    Conditions,
    /// The functions of the program NAME, for `stall-thread`
    Functions,
    /// The commands of raftcheck, with their help
    Commands,
    /// What each exit code means
    ExitCodes,
}

struct Item {
    name: String,
    summary: String,
    /// What `list TOPIC NAME` prints.
    page: String,
}

pub(super) fn main(args: &Args) -> Result<Exit, Failure> {
    let registry = &suite::registry();
    let text = match (args.topic, &args.name) {
        (topic, _) if args.markdown => markdown(topic, registry)?,
        (Some(Topic::Functions), program) => super::functions::list(program.as_deref())?,
        (None, _) => index(),
        (Some(topic), None) => overview(topic, registry)?,
        (Some(topic), Some(name)) => page(topic, name, registry)?,
    };
    print(&text);
    Ok(Exit::AsExpected)
}

/// Prints the JSON schema of suite files, or of store files.
pub(super) fn schema(of_store: bool) -> Exit {
    let schema = if of_store { suite::store_schema() } else { suite::schema(&suite::registry()) };
    print(&(suite::with_definitions(schema).to_string() + "\n"));
    Exit::AsExpected
}

fn markdown(topic: Option<Topic>, registry: &Registry) -> Result<String, Failure> {
    match topic {
        Some(Topic::Faults) => Ok(reference::faults::page(registry)),
        Some(Topic::Checks) => reference::checks::page(registry),
        Some(Topic::StoreKeys) => Ok(suite::store_reference()),
        Some(Topic::Commands) => Ok(reference::commands::page()),
        Some(Topic::ExitCodes) => Ok(reference::exit_codes::page()),
        _ => Err(Failure::usage(
            "--markdown is for `faults`, `checks`, `store-keys`, `commands` and `exit-codes`: \
             raftcheck list faults --markdown",
        )),
    }
}

/// One row for each topic, with the command that lists it.
fn index() -> String {
    let row = |topic: PossibleValue| {
        let about = topic.get_help().map(ToString::to_string).unwrap_or_default();
        (format!("raftcheck list {}", topic.get_name()), about + ".")
    };
    let rows = Topic::value_variants().iter().filter_map(Topic::to_possible_value).map(row);
    listing("topics", rows, "Add a NAME to see one entry in full: raftcheck list checks linearizable")
}

fn overview(topic: Topic, registry: &Registry) -> Result<String, Failure> {
    let rows = items(topic, registry)?.into_iter().map(|item| (item.name, item.summary));
    Ok(listing(title(topic), rows, &see_also(topic)))
}

/// A screen of names with their summaries.
fn listing(title: &str, rows: impl Iterator<Item = (String, String)>, closing: &str) -> String {
    let mut document = Document::default();
    document.heading(1, title);
    document.table(Vec::new(), rows.map(|(name, summary)| vec![name.into(), summary.into()]).collect());
    document.paragraph(closing);
    fit(&document.terminal(Style::of(&io::stdout())))
}

fn page(topic: Topic, name: &str, registry: &Registry) -> Result<String, Failure> {
    let mut items = items(topic, registry)?;
    match items.iter().position(|item| item.name == name) {
        // These pages end with a file that users copy, so nothing may follow it.
        Some(position) if matches!(topic, Topic::Suites | Topic::Stores) => {
            Ok(items.swap_remove(position).page)
        }
        Some(position) => Ok(format!("{}\n{}\n", items.swap_remove(position).page, see_also(topic))),
        None => {
            let near = items.iter().max_by(|one, other| {
                strsim::jaro_winkler(&one.name, name).total_cmp(&strsim::jaro_winkler(&other.name, name))
            });
            let hint = near.map_or_else(String::new, |item| format!("; did you mean `{}`?", item.name));
            Err(Failure::usage(format!("`{name}` is not among the {}{hint}", title(topic))))
        }
    }
}

/// The closing line that names the topic's page of the manual.
fn see_also(topic: Topic) -> String {
    let page = match topic {
        Topic::Suites | Topic::Measures => "reference/suites.md",
        Topic::Stores => "reference/built-in-stores.md",
        Topic::StoreKeys => "reference/store-keys.md",
        Topic::Workloads => "reference/workloads.md",
        Topic::Faults => "reference/fault-settings.md",
        Topic::Checks => "reference/checks.md",
        Topic::Rules => "raft/rules.md",
        Topic::Steps => "reference/steps.md",
        Topic::Conditions => "reference/steps.md#conditions",
        Topic::Functions => "reference/stalls.md",
        Topic::Commands => "reference/commands.md",
        Topic::ExitCodes => "reference/exit-codes.md",
    };
    format!("See docs/{page}.")
}

fn title(topic: Topic) -> &'static str {
    match topic {
        Topic::Stores => "stores",
        Topic::StoreKeys => "keys of a store file",
        Topic::Functions => "functions",
        Topic::Workloads => "workloads",
        Topic::Faults => "faults",
        Topic::Checks => "checks",
        Topic::Measures => "measures",
        Topic::Rules => "rules of the bundled Raft KV",
        Topic::Steps => "steps",
        Topic::Commands => "commands",
        Topic::ExitCodes => "exit codes",
        Topic::Conditions => "functions of conditions",
        Topic::Suites => "suites that come with raftcheck: raftcheck run NAME",
    }
}

/// The page of a store that a file describes ends with that file.
fn system(system: &suite::SystemEntry) -> Item {
    let item = entry(&system.entry);
    match suite::shipped::files(system.entry.name).next() {
        Some((_, text)) => Item { page: format!("{}\n{text}", item.page), ..item },
        // The rules of the bundled Raft have a list of their own.
        None if system.entry.name == BUNDLED.name => item,
        None => {
            let rules: String =
                system.rules.iter().flat_map(rules).map(|rule| format!("\n{}", rule.page)).collect();
            Item { page: item.page + &rules, ..item }
        }
    }
}

fn store_keys() -> Vec<Item> {
    let item = |(name, key): (&String, &serde_json::Value)| {
        sentence(name, key["description"].as_str().unwrap_or_default())
    };
    suite::store_schema()["properties"].as_object().into_iter().flatten().map(item).collect()
}

fn commands() -> Vec<Item> {
    let command = super::command();
    let item = |name: &str| Item {
        name: name.to_owned(),
        summary: help::about(&command, name),
        page: help::text(&command, name),
    };
    help::user_commands().map(item).collect()
}

fn check(doc: CheckDoc) -> Item {
    let mut page = format!("{}: {}\n\n{}\n", doc.name, doc.summary, doc.about);
    page.extend(doc.paper.map(|part| format!("See {part} of the Raft paper: {RAFT_PAPER}\n")));
    page.extend(doc.see.map(|details| format!("The details are in docs/reference/{details}.\n")));
    let mut page = fit(&page);
    page.extend(doc.example.map(|example| format!("\n{}\n", example.trim_end())));
    let anomaly = doc.anomaly.trim_end().replace('\n', "\n  ");
    page += &fit(&format!("\nanomaly\n  {anomaly}\n\nneeds\n  {}\n{}", doc.needs, settings(doc.settings)));
    Item { name: doc.name, summary: doc.summary, page }
}

fn carried_suite(suite: BuiltinSuite) -> Item {
    Item { name: suite.name().to_owned(), summary: suite.summary(), page: suite.text.to_owned() }
}

fn rules_of_raft() -> Item {
    let summary = "Puts each safety rule of Raft to the test with a directed scenario".to_owned();
    Item { name: gate::rules::NAME.to_owned(), summary, page: gate::rules::TEXT.to_owned() }
}

/// A list item whose page consists of its one-sentence summary.
fn sentence(name: &str, summary: &str) -> Item {
    let page = fit(&format!("{name}\n  {summary}\n"));
    Item { name: name.to_owned(), summary: summary.to_owned(), page }
}

fn items(topic: Topic, registry: &Registry) -> Result<Vec<Item>, Failure> {
    Ok(match topic {
        Topic::Suites => builtin_suites::all().map(carried_suite).chain([rules_of_raft()]).collect(),
        Topic::Stores => registry.systems().map(system).collect(),
        Topic::StoreKeys => store_keys(),
        // Only a program has them.
        Topic::Functions => Vec::new(),
        Topic::Steps => suite::verbs().iter().map(|(verb, what)| sentence(verb, what)).collect(),
        Topic::Conditions => {
            Function::ALL.iter().map(|function| sentence(function.name(), function.summary())).collect()
        }
        Topic::Workloads => registry.workloads.iter().map(|workload| entry(&workload.entry)).collect(),
        Topic::Faults => registry.faults.iter().map(|fault| entry(&fault.entry)).collect(),
        Topic::Checks => {
            check_docs::groups(registry)?.into_iter().flat_map(|group| group.checks).map(check).collect()
        }
        Topic::Commands => commands(),
        Topic::ExitCodes => Exit::ALL.map(|exit| sentence(&exit.code().to_string(), exit.meaning())).into(),
        Topic::Measures => registry
            .measures
            .iter()
            .map(|measure| {
                let aggregates: Vec<&str> = measure.aggregates.iter().map(|(name, _)| *name).collect();
                let page =
                    format!("{}: {}\n\nnumbers: {}\n", measure.name, measure.summary, aggregates.join(", "));
                Item { name: measure.name.to_owned(), summary: measure.summary.to_owned(), page: fit(&page) }
            })
            .collect(),
        Topic::Rules => registry
            .system(BUNDLED.name)
            .into_iter()
            .filter_map(|system| system.rules.as_ref())
            .flat_map(rules)
            .collect(),
    })
}

fn rules(rule_book: &suite::RuleBook) -> Vec<Item> {
    rule_book
        .rules
        .iter()
        .map(|rule| {
            let values = if rule.values.is_empty() { rule.form.clone() } else { rule.values.join(" | ") };
            let page =
                format!("{}: {}\n\nvalues: {values}\ndefault: {}\n", rule.name, rule.summary, rule.default);
            Item {
                name: rule.name.clone(),
                summary: format!("[{}] {}", rule.default, rule.summary),
                page: fit(&page),
            }
        })
        .collect()
}

fn entry(entry: &RegistryEntry) -> Item {
    let head = format!("{}: {}", entry.name, entry.summary);
    // The example is for copying, so it is not wrapped.
    let page = format!("{}\n\n{}\n{}", fit(&head), entry.example.trim_end(), fit(&settings(entry.settings)));
    Item { name: entry.name.to_owned(), summary: entry.summary.to_owned(), page }
}

fn settings(settings: &[Setting]) -> String {
    let mut text = String::from(if settings.is_empty() { "" } else { "\nsettings\n" });
    for setting in settings {
        let _ = writeln!(text, "  {}: {}{}", setting.name, form(setting.kind), default(setting));
        let _ = writeln!(text, "      {}", setting.doc);
    }
    text
}
