//! The ids under which updates are sent, so that a store can tell a repeated request from a new one.

use parking_lot::Mutex;

use super::{Description, placeholders};
use crate::client::{RequestNumber, RequestNumbers};

/// The placeholders of a request, and the fields of a line to a client program.
pub const OF_REQUEST_IDS: [&str; 3] = ["request-id", "client-id", "request-number"];

impl Description {
    /// The functions whose calls have ids. A name that the file has chosen for something else is no id.
    pub(super) fn functions_with_ids(&self) -> Vec<String> {
        let has_id = |call: &&super::CallTemplate| {
            let own = || call.steps.iter().flat_map(|step| step.take.iter().chain(&step.with));
            let is_own = |name| {
                self.settings.iter().any(|setting| setting.name == name) || own().any(|(own, _)| own == name)
            };
            let texts =
                call.steps.iter().flat_map(|step| step.request.texts()).chain(own().map(|(_, text)| text));
            let mut names = texts.flat_map(|text| placeholders(text)).map(|found| found.name);
            names.any(|name| name != "client-id" && OF_REQUEST_IDS.contains(&name) && !is_own(name))
        };
        let of_requests = self.client.calls.iter().filter(has_id).map(|call| call.op.clone());
        of_requests.chain(self.client.request_ids.iter().cloned()).collect()
    }
}

/// The number of the open call of one client.
#[derive(Default)]
pub(super) struct OpenRequest {
    functions: Vec<String>,
    state: Mutex<(RequestNumbers, Option<RequestNumber>)>,
}

impl OpenRequest {
    pub(super) fn new(functions: Vec<String>) -> Self {
        Self { functions, ..Self::default() }
    }

    /// Begins a call under the number that its caller has chosen, or else under the next one.
    pub(super) fn begin(&self, function: &str, chosen: Option<RequestNumber>) {
        let (numbers, open) = &mut *self.state.lock();
        let has_id = self.functions.iter().any(|with_id| with_id == function);
        *open = has_id.then(|| chosen.unwrap_or_else(|| numbers.fresh()));
    }

    /// The values of [`OF_REQUEST_IDS`]. A call without an id has the number 0.
    pub(super) fn values(&self) -> impl Iterator<Item = (&'static str, String)> + use<> {
        let (numbers, open) = &*self.state.lock();
        let RequestNumber { session, sequence } = open.unwrap_or(numbers.none());
        OF_REQUEST_IDS.into_iter().zip([
            format!("{session}-{sequence}"),
            session.to_string(),
            sequence.to_string(),
        ])
    }

    pub(super) fn has_id(&self) -> bool {
        self.state.lock().1.is_some()
    }
}
