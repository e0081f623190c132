//! The models by their names on the command line: the specifications of the checker, and transactions.
//!
//! Invariant: names and meanings come from the checker, so that a new specification has its name here without a change.

use checker::history::formats::Specification;
use checker::transactions::Objects;
use clap::ValueEnum;
use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};

/// The model that a history is judged against, or generated for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ModelOption {
    /// Found in the history.
    Auto,
    /// Single operations.
    Of(Specification),
    /// Transactions of appends to lists and reads of them.
    ListAppend,
    /// Transactions of writes to registers and reads of them.
    RwRegister,
}

const COUNT: usize = Specification::ALL.len() + 3;
static ALL: [ModelOption; COUNT] = {
    let mut all = [ModelOption::Auto; COUNT];
    let mut at = 0;
    while at < Specification::ALL.len() {
        all[at + 1] = ModelOption::Of(Specification::ALL[at]);
        at += 1;
    }
    all[COUNT - 2] = ModelOption::ListAppend;
    all[COUNT - 1] = ModelOption::RwRegister;
    all
};

impl ModelOption {
    pub(super) fn name(self) -> &'static str {
        match self {
            ModelOption::Auto => "auto",
            ModelOption::Of(specification) => specification.name(),
            ModelOption::ListAppend => "list-append",
            ModelOption::RwRegister => "rw-register",
        }
    }

    /// The objects of a model of transactions.
    pub(super) fn objects(self) -> Option<Objects> {
        match self {
            ModelOption::ListAppend => Some(Objects::Lists),
            ModelOption::RwRegister => Some(Objects::Registers),
            ModelOption::Auto | ModelOption::Of(_) => None,
        }
    }
}

impl ValueEnum for ModelOption {
    fn value_variants<'a>() -> &'a [Self] {
        &ALL
    }

    fn to_possible_value(&self) -> Option<PossibleValue> {
        let about = match self {
            ModelOption::Auto => "The narrowest one that knows all functions of the history",
            ModelOption::Of(specification) => specification.about(),
            ModelOption::ListAppend => "Transactions of appends to lists and reads of them",
            ModelOption::RwRegister => "Transactions of writes to registers and reads of them",
        };
        Some(PossibleValue::new(self.name()).help(about))
    }
}

/// Reads the name of a model that a history can be made for.
pub(super) fn named() -> impl TypedValueParser<Value = ModelOption> {
    let values = ALL[1..COUNT - 1].iter().filter_map(ModelOption::to_possible_value);
    PossibleValuesParser::new(values)
        .map(|name| ALL.into_iter().find(|model| model.name() == name).unwrap_or(ModelOption::Auto))
}
