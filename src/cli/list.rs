//! `raftcheck list` and `raftcheck schema`: what a suite file can say, from the registries themselves.

use std::fmt::Write as _;
use std::io;

use checker::params::{Setting, SettingType};
use clap::ValueEnum;
use report::Style;
use report::terminal::fit;
use script::expr::Function;
use stores::registry::BUNDLED;
use suite::{RegistryEntry, Vocabulary};
use util::exit::{Exit, Failure};
use util::stdout::print;

use super::builtin_suites::{self, BuiltinSuite};
#[cfg(feature = "developer-tools")]
use super::reference;

const OLDER_NAMES: &str = "\
Older names, which still work:
  [TOPIC]
          - systems: write stores";

/// The arguments of `raftcheck list`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_long_help = OLDER_NAMES)]
pub(super) struct Args {
    /// The topic to list; all topics if not given
    #[arg(value_enum)]
    topic: Option<Topic>,
    /// Show this entry in full. A suite is printed so that you can copy it
    name: Option<String>,
    /// With `faults` or `store-keys`: the whole reference as a Markdown page
    #[arg(long, conflicts_with = "name")]
    #[cfg(feature = "developer-tools")]
    markdown: bool,
}

/// The topics that you can list.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Topic {
    /// The built-in stores
    #[value(alias = "systems")]
    Stores,
    Workloads,
    Faults,
    Checks,
    Measures,
    Rules,
    Steps,
    Conditions,
    /// The suites that `raftcheck run` knows by name
    Suites,
    /// The keys of a store file
    StoreKeys,
    /// The functions of the program NAME, for `stall-thread`
    Functions,
}

const TOPICS: [Topic; 10] = [
    Topic::Suites,
    Topic::Stores,
    Topic::StoreKeys,
    Topic::Workloads,
    Topic::Faults,
    Topic::Checks,
    Topic::Measures,
    Topic::Rules,
    Topic::Steps,
    Topic::Conditions,
];

/// A longer name does not widen the column of all names.
const NAME_MAX: usize = 24;

struct Item {
    name: String,
    summary: String,
    /// What `list TOPIC NAME` prints.
    page: String,
}

pub(super) fn main(args: &Args) -> Result<Exit, Failure> {
    let vocabulary = &suite::vocabulary();
    #[cfg(feature = "developer-tools")]
    if args.markdown && !matches!(args.topic, Some(Topic::Faults | Topic::StoreKeys)) {
        return Err(Failure::usage(
            "--markdown is for `faults` and `store-keys`: raftcheck list faults --markdown",
        ));
    }
    let text = match (args.topic, &args.name) {
        #[cfg(feature = "developer-tools")]
        (Some(Topic::StoreKeys), _) if args.markdown => suite::store_reference(),
        #[cfg(feature = "developer-tools")]
        _ if args.markdown => reference::faults(),
        (Some(Topic::Functions), program) => super::functions::list(program.as_deref())?,
        (None, _) => TOPICS.iter().map(|topic| overview(*topic, vocabulary)).collect::<Vec<_>>().join("\n"),
        (Some(topic), None) => overview(topic, vocabulary),
        (Some(topic), Some(name)) => page(topic, name, vocabulary)?,
    };
    print(&text);
    Ok(Exit::AsExpected)
}

/// Prints the JSON schema of suite files, or of store files.
pub(super) fn schema(of_store: bool) -> Exit {
    let schema = if of_store { suite::store_schema() } else { suite::schema(&suite::vocabulary()) };
    print(&(serde_json::to_string_pretty(&schema).unwrap_or_default() + "\n"));
    Exit::AsExpected
}

fn overview(topic: Topic, vocabulary: &Vocabulary) -> String {
    let style = Style::of(&io::stdout());
    let items = items(topic, vocabulary);
    let width =
        items.iter().map(|item| item.name.len()).filter(|width| *width <= NAME_MAX).max().unwrap_or(0);
    let mut text = format!("{}\n", style.bold(title(topic)));
    for item in items {
        let _ = writeln!(text, "  {:width$}  {}", item.name, item.summary);
    }
    fit(&text)
}

fn page(topic: Topic, name: &str, vocabulary: &Vocabulary) -> Result<String, Failure> {
    let mut items = items(topic, vocabulary);
    match items.iter().position(|item| item.name == name) {
        Some(position) => Ok(items.swap_remove(position).page),
        None => {
            let near = items.iter().max_by(|one, other| {
                strsim::jaro_winkler(&one.name, name).total_cmp(&strsim::jaro_winkler(&other.name, name))
            });
            let hint = near.map_or_else(String::new, |item| format!("; did you mean `{}`?", item.name));
            Err(Failure::usage(format!("`{name}` is not among the {}{hint}", title(topic))))
        }
    }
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
        let summary = key["description"].as_str().unwrap_or_default().to_owned();
        Item {
            page: fit(&format!("{name}\n  {summary}\n  See docs/start/your-store.md.\n")),
            name: name.clone(),
            summary,
        }
    };
    suite::store_schema()["properties"].as_object().into_iter().flatten().map(item).collect()
}

fn carried_suite(suite: BuiltinSuite) -> Item {
    Item { name: suite.name().to_owned(), summary: suite.summary(), page: suite.text.to_owned() }
}

/// Something of which there is no more to say than a sentence.
fn sentence(name: &str, summary: &str) -> Item {
    let page = fit(&format!("{name}\n  {summary}\n  See docs/reference/steps.md.\n"));
    Item { name: name.to_owned(), summary: summary.to_owned(), page }
}

fn items(topic: Topic, vocabulary: &Vocabulary) -> Vec<Item> {
    match topic {
        Topic::Suites => builtin_suites::all().map(carried_suite).collect(),
        Topic::Stores => vocabulary.systems.iter().map(system).collect(),
        Topic::StoreKeys => store_keys(),
        // Only a program has them.
        Topic::Functions => Vec::new(),
        Topic::Steps => suite::verbs().iter().map(|(verb, what)| sentence(verb, what)).collect(),
        Topic::Conditions => {
            Function::ALL.iter().map(|function| sentence(function.name(), function.summary())).collect()
        }
        Topic::Workloads => vocabulary.workloads.iter().map(|workload| entry(&workload.entry)).collect(),
        Topic::Faults => vocabulary.faults.iter().map(|fault| entry(&fault.entry)).collect(),
        Topic::Checks => vocabulary.checks.iter().map(|check| entry(&check.entry)).collect(),
        Topic::Measures => vocabulary
            .measures
            .iter()
            .map(|measure| {
                let aggregates: Vec<&str> = measure.aggregates.iter().map(|(name, _)| *name).collect();
                let page =
                    format!("{}: {}\n\nnumbers: {}\n", measure.name, measure.summary, aggregates.join(", "));
                Item { name: measure.name.to_owned(), summary: measure.summary.to_owned(), page: fit(&page) }
            })
            .collect(),
        Topic::Rules => vocabulary
            .systems
            .iter()
            .filter(|system| system.entry.name == BUNDLED.name)
            .filter_map(|system| system.rules.as_ref())
            .flat_map(rules)
            .collect(),
    }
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
    let mut settings = String::from(if entry.settings.is_empty() { "" } else { "\nsettings\n" });
    for setting in entry.settings {
        let _ = writeln!(settings, "  {}: {}{}", setting.name, form(setting.kind), default(setting));
        let _ = writeln!(settings, "      {}", setting.doc);
    }
    let head = format!("{}: {}", entry.name, entry.summary);
    // The example is for copying, so it is not wrapped.
    let page = format!("{}\n\n{}\n{}", fit(&head), entry.example.trim_end(), fit(&settings));
    Item { name: entry.name.to_owned(), summary: entry.summary.to_owned(), page }
}

pub(super) fn default(setting: &Setting) -> String {
    setting.default.map_or_else(|| ", must be given".to_owned(), |default| format!(", default {default}"))
}

/// Describes the values that a setting accepts.
pub(super) fn form(kind: SettingType) -> String {
    match kind {
        SettingType::Duration => "a duration (250ms)".to_owned(),
        SettingType::DurationRange => "a duration or a range (2s..8s)".to_owned(),
        SettingType::Count { min, max } => format!("a whole number from {min} to {max}"),
        SettingType::Bytes { min, max } => {
            format!("a size from {} to {} (64MiB)", units::bytes_text(min), units::bytes_text(max))
        }
        SettingType::Rate => "a rate (400/s)".to_owned(),
        SettingType::Ratio => "a number from 0 to 1, or a percentage".to_owned(),
        SettingType::Flag => "true or false".to_owned(),
        SettingType::Text => "text".to_owned(),
        SettingType::Word(words) => words.join(" | "),
        SettingType::List(kind) => format!("a list of: {}", form(*kind)),
        SettingType::Weights(words) => format!("weights of {}", words.join(", ")),
        SettingType::Target => {
            "leader | follower | any | majority | minority | all | healed | a node".to_owned()
        }
        SettingType::Groups => "groups of nodes ([[n1, n2], [n3]])".to_owned(),
    }
}
