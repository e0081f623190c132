//! The models by their names on the command line: the specifications of the checker, and transactions.
//!
//! Invariant: names and meanings come from the checker, so that a new specification has its name here without a change.

use checker::history::formats::Specification;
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
}

const COUNT: usize = Specification::ALL.len() + 2;
static ALL: [ModelOption; COUNT] = {
    let mut all = [ModelOption::Auto; COUNT];
    let mut at = 0;
    while at < Specification::ALL.len() {
        all[at + 1] = ModelOption::Of(Specification::ALL[at]);
        at += 1;
    }
    all[COUNT - 1] = ModelOption::ListAppend;
    all
};

impl ModelOption {
    pub(super) fn name(self) -> &'static str {
        match self {
            ModelOption::Auto => "auto",
            ModelOption::Of(specification) => specification.name(),
            ModelOption::ListAppend => "list-append",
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
        };
        Some(PossibleValue::new(self.name()).help(about))
    }
}

/// Reads the name of a model that a history can be made for.
pub(super) fn named() -> impl TypedValueParser<Value = ModelOption> {
    let values = ALL[1..].iter().filter_map(ModelOption::to_possible_value);
    PossibleValuesParser::new(values)
        .map(|name| ALL.into_iter().find(|model| model.name() == name).unwrap_or(ModelOption::Auto))
}
