//! The exit codes, in one place. They are part of the interface: CI scripts branch on them.

use std::process::ExitCode;
use std::{fmt, io};

/// How a `raftcheck` command ended, with the number that the shell sees.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Exit {
    /// Every verdict was the expected one.
    AsExpected = 0,
    /// A verdict differs from the expected one: a violation, or an expected violation that did not appear.
    Differs = 1,
    /// At least one property could not be decided.
    Inconclusive = 2,
    /// Too little happened for a verdict to mean anything.
    Vacuous = 4,
    /// Bad arguments, or a suite with errors.
    Usage = 64,
    /// The harness itself failed: this says nothing about the system under test.
    Harness = 70,
    /// This host cannot do what the suite needs.
    Unavailable = 77,
    /// The verdicts are as expected, but a threshold on a measure was missed.
    Thresholds = 99,
    /// Interrupted by the user.
    Interrupted = 130,
}

impl Exit {
    /// Every result, in the order of the codes.
    pub const ALL: [Exit; 9] = [
        Exit::AsExpected,
        Exit::Differs,
        Exit::Inconclusive,
        Exit::Vacuous,
        Exit::Usage,
        Exit::Harness,
        Exit::Unavailable,
        Exit::Thresholds,
        Exit::Interrupted,
    ];

    /// The meaning in a few words, as `raftcheck --help` prints it.
    pub fn summary(self) -> &'static str {
        match self {
            Exit::AsExpected => "as expected",
            Exit::Differs => "a violation, or not as expected",
            Exit::Inconclusive => "inconclusive",
            Exit::Vacuous => "too little happened to tell",
            Exit::Usage => "bad arguments or a bad file",
            Exit::Harness => "raftcheck itself failed",
            Exit::Unavailable => "this host cannot run it",
            Exit::Thresholds => "only a threshold was missed",
            Exit::Interrupted => "interrupted",
        }
    }

    /// The meaning in full, for the reference of the exit codes.
    pub fn meaning(self) -> &'static str {
        match self {
            Exit::AsExpected => "Every verdict was as expected.",
            Exit::Differs => "There is a violation, or an expected violation did not appear.",
            Exit::Inconclusive => "A check could not decide, or a step was missed.",
            Exit::Vacuous => "The result is vacuous: nothing was violated, but too little was tested.",
            Exit::Usage => {
                "The arguments, the suite or the store file are wrong, its `build` fails, or the store does \
                 not come up although no fault was injected."
            }
            Exit::Harness => {
                "The harness failed, or could not write its output. This says nothing about the store."
            }
            Exit::Unavailable => "The host lacks something that the run needs. Try `raftcheck doctor`.",
            Exit::Thresholds => "The verdicts were as expected, but a measure missed its threshold.",
            Exit::Interrupted => "You pressed Ctrl-C. The recording until then was still checked.",
        }
    }

    /// The more important of two results: a differing verdict wins over everything, then what prevents a verdict, in
    /// the order in which a person has to act on it.
    pub fn worst(self, other: Exit) -> Exit {
        if self.rank() >= other.rank() { self } else { other }
    }

    /// The importance of a result: of several results, the one with the highest rank is the exit code.
    pub fn rank(self) -> u8 {
        match self {
            Exit::Differs => 8,
            Exit::Interrupted => 7,
            Exit::Harness => 6,
            Exit::Usage => 5,
            Exit::Unavailable => 4,
            Exit::Inconclusive => 3,
            Exit::Vacuous => 2,
            Exit::Thresholds => 1,
            Exit::AsExpected => 0,
        }
    }

    pub fn code(self) -> u8 {
        self as u8
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> ExitCode {
        ExitCode::from(exit.code())
    }
}

/// Why a command or a run cannot go on. Callers tell failures apart by `exit`, never by the message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    pub exit: Exit,
    /// What happened, where, and what to do.
    pub message: String,
}

impl Failure {
    pub fn new(exit: Exit, message: impl fmt::Display) -> Self {
        Self { exit, message: message.to_string() }
    }

    /// The user has asked for something wrong.
    pub fn usage(message: impl fmt::Display) -> Self {
        Self::new(Exit::Usage, message)
    }

    /// The harness itself has failed.
    pub fn harness(message: impl fmt::Display) -> Self {
        Self::new(Exit::Harness, message)
    }
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        Self::harness(error)
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for Failure {}

#[cfg(test)]
mod tests {
    use super::Exit;

    #[test]
    fn a_violation_wins_over_every_other_result() {
        for other in [Exit::Harness, Exit::Interrupted, Exit::Inconclusive, Exit::Vacuous, Exit::Thresholds] {
            assert_eq!(Exit::Differs.worst(other), Exit::Differs);
            assert_eq!(other.worst(Exit::Differs), Exit::Differs);
            assert_eq!(Exit::AsExpected.worst(other), other);
        }
    }
}
