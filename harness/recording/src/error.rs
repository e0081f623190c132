//! Why the recording process cannot carry its plan out.

use std::{fmt, io};

use cluster::cluster::StartError;
use cluster::control::ControlError;
use nemesis::nemesis::NemesisError;
use rundir::RunEvent;
use suite::Lack;

/// No kind is a verdict on the store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum RecordingError {
    /// This host cannot run it. The text says how to get what is missing.
    Lacks(Lack, String),
    /// The store does not come up, although no fault was injected. The text says what to correct.
    Setup(String),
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

failures!(io::Error, serde_json::Error, ControlError, NemesisError);

impl From<StartError> for RecordingError {
    fn from(error: StartError) -> Self {
        let is_setup_error = match &error {
            StartError::Prepare(..) => false,
            StartError::Spawn(_, _, cause) => is_wrong_program(cause),
            StartError::Exited(..) | StartError::Silent(..) | StartError::Unprepared(_) => true,
        };
        if is_setup_error { RecordingError::Setup(error.to_string()) } else { failed(error) }
    }
}

fn is_wrong_program(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::PermissionDenied)
        || error.raw_os_error() == Some(libc::ENOEXEC)
}

impl From<RecordingError> for RunEvent {
    fn from(error: RecordingError) -> Self {
        match error {
            RecordingError::Lacks(lack, message) => RunEvent::Unavailable { message, lack },
            RecordingError::Setup(message) => RunEvent::HarnessFailure { message, is_setup_error: true },
            RecordingError::Failed(message) => RunEvent::HarnessFailure { message, is_setup_error: false },
        }
    }
}
