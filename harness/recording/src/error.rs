//! Why the recording process cannot carry its plan out.

use std::fmt;

use cluster::cluster::StartError;
use cluster::control::ControlError;
use nemesis::nemesis::NemesisError;
use records::{Lack, RunEvent};

/// Neither kind says anything about the store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum RecordingError {
    /// This host cannot run it. The text says how to get what is missing.
    Lacks(Lack, String),
    Failed(String),
}

pub(crate) type Result<T = ()> = std::result::Result<T, RecordingError>;

pub(crate) fn failed(why: impl fmt::Display) -> RecordingError {
    RecordingError::Failed(why.to_string())
}

macro_rules! failures {
    ($($error:ty),*) => {$(
        impl From<$error> for RecordingError {
            fn from(error: $error) -> Self {
                failed(error)
            }
        }
    )*};
}

failures!(std::io::Error, serde_json::Error, StartError, ControlError, NemesisError);

impl From<RecordingError> for RunEvent {
    fn from(error: RecordingError) -> Self {
        match error {
            RecordingError::Lacks(lack, message) => RunEvent::Unavailable { message, lack },
            RecordingError::Failed(message) => RunEvent::HarnessFailure { message },
        }
    }
}
