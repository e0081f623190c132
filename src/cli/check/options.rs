//! How a history file is to be understood: what can be typed, and what holds where nothing is.

use std::path::PathBuf;
use std::time::Duration;

use checker::history::formats::{
    CasFailure, Format, Keys, NilReads, Reading, Specification, has_collections,
};
use checker::transactions::{Isolation, Objects, objects_in};
use clap::ValueEnum;
use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use judge::JudgeLimits;
use report::OutputFormat;
use stores::facts::Exercise;

use super::maelstrom;
use crate::cli::amount;
use crate::cli::model::ModelOption;

/// The formats by the names of the tools that write them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum InputFormat {
    /// Detect the format from the first entry of the file
    Auto,
    /// history.jsonl of raftcheck
    Raftcheck,
    /// history.edn or history.txt of Jepsen or Maelstrom, or its operations in JSON
    Jepsen,
    /// One vector of EDN maps
    Knossos,
    /// A log with lines of `jepsen.util`
    PorcupineEtcd,
    /// EDN maps of put, append and get with a :key
    PorcupineKv,
}

/// Reads the name of an isolation level. The help leaves out their other names.
fn level() -> impl TypedValueParser<Value = Isolation> {
    let is_alias = |word: &str| Isolation::ALL.iter().all(|level| level.name() != word);
    PossibleValuesParser::new(Isolation::WORDS.map(|word| PossibleValue::new(word).hide(is_alias(word))))
        .map(|word| Isolation::named(&word).unwrap_or_default())
}

fn exercise() -> impl TypedValueParser<Value = Exercise> {
    PossibleValuesParser::new(Exercise::ALL.map(|(name, _)| name))
        .try_map(|name| maelstrom::exercise(&name).ok_or("no such workload"))
}

/// The meaning of a read of nil.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum NilRead {
    /// A read of nil says nothing
    Any,
    /// The key was absent
    Exact,
}

/// The meaning of a failed CAS.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum FailedCasOption {
    /// A failed CAS says nothing
    Drop,
    /// The key did not hold the expected value at some point of the call
    Observe,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum YesNo {
    /// The values are such pairs
    Yes,
    /// The values are not such pairs
    No,
}

/// The options for history files.
#[derive(Clone, Debug, Default, clap::Args)]
#[command(next_help_heading = "For history files")]
pub(super) struct Options {
    /// The format of the file [default: auto]
    #[arg(long, value_enum, value_name = "FORMAT")]
    pub(super) input_format: Option<InputFormat>,
    /// The model of the store [default: auto]
    #[arg(long, value_enum)]
    pub(super) model: Option<ModelOption>,
    /// The isolation level of transactions [default: strict-serializable]
    #[arg(long, value_parser = level(), value_name = "LEVEL")]
    pub(super) consistency: Option<Isolation>,
    /// The workload of Maelstrom that recorded the history [default: as its directory says]
    #[arg(long, value_parser = exercise(), value_name = "NAME")]
    pub(super) workload: Option<Exercise>,
    /// Whether every value is a pair [key value] of jepsen.independent
    #[arg(long, value_enum, num_args = 0..=1, require_equals = true, default_missing_value = "yes", value_name = "yes|no")]
    pub(super) independent: Option<YesNo>,
    /// The first value of every key, as EDN [default: nil], or the total of a bank
    #[arg(long, value_name = "VALUE", allow_hyphen_values = true)]
    pub(super) initial: Option<String>,
    /// The meaning of a read of nil [default: any for registers in a vector of Knossos, otherwise exact]
    #[arg(long, value_enum)]
    pub(super) nil_reads: Option<NilRead>,
    /// The meaning of a failed CAS [default: observe for raftcheck and porcupine-etcd, otherwise drop]
    #[arg(long, value_enum)]
    pub(super) failed_cas: Option<FailedCasOption>,
    #[command(flatten)]
    budget: BudgetOptions,
    #[command(flatten)]
    pub(super) display: DisplayOptions,
}

/// The limits of time and memory for a verdict. They apply to runs and to histories.
#[derive(Clone, Debug, Default, clap::Args)]
#[command(next_help_heading = "Limits")]
pub(super) struct BudgetOptions {
    /// The time limit for reading and judging one history or run [default: 60s; for a run, each check's timeout]
    #[arg(long, value_name = "DURATION", value_parser = amount::duration)]
    timeout: Option<Duration>,
    /// The approximate memory limit for judging one history or run [default: 2GiB, or half of what the system allows]
    #[arg(long, value_name = "SIZE", value_parser = amount::bytes)]
    memory: Option<usize>,
}

/// The options that show more than the verdict. They apply to runs and to histories.
#[derive(Clone, Debug, Default, clap::Args)]
#[command(next_help_heading = "To understand a verdict")]
pub(super) struct DisplayOptions {
    /// Explain the verdict: a small timeline, and the reasons
    #[arg(long)]
    pub(super) explain: bool,
    /// Write one self-contained page with the verdict and a picture of the operations
    #[arg(long, value_name = "FILE")]
    pub(super) html: Option<PathBuf>,
}

impl DisplayOptions {
    /// Whether more than the verdict is to be shown.
    pub(super) fn is_wanted(&self) -> bool {
        self.explain || self.html.is_some()
    }

    fn contradiction(&self, paths: &[PathBuf], output: OutputFormat) -> Option<String> {
        if self.explain && output != OutputFormat::Human {
            return Some(
                "--explain is text for people: --format json has the same facts without it".to_owned(),
            );
        }
        let html = self.html.as_ref()?;
        if paths.len() > 1 {
            return Some(format!("--html writes one page, and these are {} paths", paths.len()));
        }
        let same = |path: &PathBuf| match (path.canonicalize(), html.canonicalize()) {
            (Ok(path), Ok(html)) => path == html,
            _ => path == html,
        };
        if paths.iter().any(same) && !html.is_dir() {
            return Some(format!("--html {} would write over the history that it is about", html.display()));
        }
        let place = html.parent().filter(|place| !place.as_os_str().is_empty());
        if html.is_dir() {
            return Some(format!("--html {}: this is a directory; name a file", html.display()));
        }
        place
            .filter(|place| !place.is_dir())
            .map(|place| format!("--html {}: there is no directory {}", html.display(), place.display()))
    }
}

/// The longest time for a history where nothing was typed.
const TIMEOUT: Duration = Duration::from_secs(60);

/// The models whose operations include a CAS of the caller.
const WITH_CAS: [ModelOption; 3] =
    [ModelOption::Auto, ModelOption::Of(Specification::CasRegister), ModelOption::Of(Specification::Kv)];

impl Options {
    /// Two arguments that cannot both be meant, or one that means nothing beside the other. `output` is how results are
    /// printed.
    pub(super) fn contradiction(&self, paths: &[PathBuf], output: OutputFormat) -> Option<String> {
        let model = self.model.unwrap_or(ModelOption::Auto);
        let transactions = model.objects().is_some();
        let named = model.name();
        let has_levels = matches!(model, ModelOption::Auto | ModelOption::Of(Specification::MultiRegister));
        if self.consistency.is_some() && !transactions && !has_levels {
            return Some(format!(
                "--consistency is for transactions, and --model {named} is for single operations"
            ));
        }
        if let (true, Some(option)) = (transactions, self.first_for_operations()) {
            return Some(format!(
                "{option} is for single operations, and --model {named} is for transactions"
            ));
        }
        let formats = [InputFormat::Raftcheck, InputFormat::PorcupineEtcd, InputFormat::PorcupineKv];
        if let Some(format) = self.input_format.filter(|format| transactions && formats.contains(format)) {
            let format = format.to_possible_value();
            let format = format.as_ref().map_or("", |value| value.get_name());
            return Some(format!(
                "--input-format {format} has no transactions, and --model {named} is for them"
            ));
        }
        if self.failed_cas.is_some() && !WITH_CAS.contains(&model) {
            return Some(format!("--failed-cas says nothing for --model {named}, which has no CAS"));
        }
        if self.independent == Some(YesNo::Yes) && self.input_format == Some(InputFormat::Raftcheck) {
            return Some(
                "--independent is for Jepsen's values, and a history of raftcheck names its keys".to_owned(),
            );
        }
        self.display.contradiction(paths, output)
    }

    /// An option that means nothing for a run, if one was typed.
    pub(super) fn first_given(&self) -> Option<&'static str> {
        let given = [
            (self.input_format.is_some(), "--input-format"),
            (self.model.is_some(), "--model"),
            (self.consistency.is_some(), "--consistency"),
            (self.workload.is_some(), "--workload"),
        ];
        given
            .into_iter()
            .find(|(given, _)| *given)
            .map(|(_, name)| name)
            .or_else(|| self.first_for_operations())
    }

    /// The limits for judging one history.
    pub(super) fn limits(&self) -> JudgeLimits {
        JudgeLimits::new(self.budget.memory, Some(self.budget.timeout.unwrap_or(TIMEOUT)))
    }

    /// The limits for judging one run.
    pub(super) fn limits_of_run(&self) -> JudgeLimits {
        JudgeLimits::new(self.budget.memory, self.budget.timeout)
    }

    /// The format from the options, or else `detected`, which is what the text looks like.
    pub(super) fn format(&self, detected: Option<Format>) -> Option<Format> {
        match self.input_format.unwrap_or(InputFormat::Auto) {
            InputFormat::Auto => detected,
            InputFormat::Raftcheck => Some(Format::Raftcheck),
            InputFormat::Jepsen
                if matches!(detected, Some(Format::JepsenText | Format::JepsenJson | Format::JepsenLog)) =>
            {
                detected
            }
            InputFormat::Jepsen => Some(Format::JepsenEdn),
            InputFormat::Knossos => Some(Format::KnossosEdn),
            InputFormat::PorcupineEtcd => Some(Format::PorcupineEtcd),
            InputFormat::PorcupineKv => Some(Format::PorcupineKv),
        }
    }

    /// The model, if one was named.
    pub(super) fn specification(&self) -> Option<Specification> {
        match self.model? {
            ModelOption::Of(specification) => Some(specification),
            ModelOption::Auto | ModelOption::ListAppend | ModelOption::RwRegister => None,
        }
    }

    /// The objects of a history that is judged at an isolation level: as the model says, or as it looks. Without a level,
    /// transactions on registers are operations of the model `multi-register`, which also allows repeated values.
    pub(super) fn objects(&self, looks_like: impl FnOnce() -> Option<Objects>) -> Option<Objects> {
        let objects = match self.model.unwrap_or(ModelOption::Auto) {
            model @ (ModelOption::ListAppend | ModelOption::RwRegister) => return model.objects(),
            ModelOption::Auto => looks_like()?,
            ModelOption::Of(Specification::MultiRegister) => looks_like().map(|_| Objects::Registers)?,
            ModelOption::Of(_) => return None,
        };
        (objects == Objects::Lists || self.consistency.is_some()).then_some(objects)
    }

    /// An option that means nothing for transactions, if one was typed.
    pub(super) fn first_for_operations(&self) -> Option<&'static str> {
        let given = [
            (self.independent.is_some(), "--independent"),
            (self.initial.is_some(), "--initial"),
            (self.nil_reads.is_some(), "--nil-reads"),
            (self.failed_cas.is_some(), "--failed-cas"),
        ];
        given.into_iter().find(|(given, _)| *given).map(|(_, name)| name)
    }

    /// The isolation level of transactions.
    pub(super) fn level(&self) -> Isolation {
        self.consistency.unwrap_or_default()
    }

    /// How a history of this format is read. `head` is its beginning.
    pub(super) fn reading(&self, format: Format, head: &[u8]) -> Reading {
        let nil_reads = self.nil_reads.unwrap_or(match format {
            // That is the convention of Knossos for registers. Users of Elle and Jepsen write their histories as one vector too.
            Format::KnossosEdn
                if self.input_format == Some(InputFormat::Knossos)
                    || (objects_in(head).is_none() && !has_collections(head)) =>
            {
                NilRead::Any
            }
            _ => NilRead::Exact,
        });
        let failed_cas = self.failed_cas.unwrap_or(match format {
            Format::Raftcheck | Format::PorcupineEtcd => FailedCasOption::Observe,
            _ => FailedCasOption::Drop,
        });
        Reading {
            cas_failure: match failed_cas {
                FailedCasOption::Drop => CasFailure::NothingHappened,
                FailedCasOption::Observe => CasFailure::Mismatch,
            },
            nil_reads: match nil_reads {
                NilRead::Any => NilReads::Ignored,
                NilRead::Exact => NilReads::Exact,
            },
            keys: match self.independent {
                None => Keys::Unsaid,
                Some(YesNo::No) => Keys::One,
                Some(YesNo::Yes) => Keys::Independent,
            },
        }
    }
}
