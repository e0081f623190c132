//! A model without the type of its state, so that one copy of the search serves all models.
//!
//! Invariant: it answers what its [`Model`] answers.

use super::states::{StateTable, States};
use super::{Call, witness};
use crate::history::Value;
use crate::history::formats::Specification;
use crate::model::{Class, Model};

/// The methods of [`Model`] that name no state, and two that hide theirs.
pub(super) trait DynModel: Sync {
    fn class(&self, call: &Call<'_>) -> Option<Class>;

    fn is_read_only(&self, call: &Call<'_>) -> bool;

    fn part(&self, call: &Call<'_>) -> Option<Value>;

    fn specification(&self) -> Option<Specification>;

    /// Whether the model allows this order. See [`witness::replay`].
    fn replays(&self, calls: &[Call<'_>], order: &[usize]) -> bool;

    /// A table that holds the initial state, as number 0.
    fn states(&self) -> Box<dyn States + '_>;
}

impl<M: Model> DynModel for M {
    fn class(&self, call: &Call<'_>) -> Option<Class> {
        Model::class(self, call.op)
    }

    fn is_read_only(&self, call: &Call<'_>) -> bool {
        Model::is_read_only(self, call.op, call.reply)
    }

    fn part(&self, call: &Call<'_>) -> Option<Value> {
        Model::part(self, call.op, call.reply)
    }

    fn specification(&self) -> Option<Specification> {
        Model::specification(self)
    }

    fn replays(&self, calls: &[Call<'_>], order: &[usize]) -> bool {
        witness::replay(calls, self, order)
    }

    fn states(&self) -> Box<dyn States + '_> {
        Box::new(StateTable::new(self))
    }
}
