//! Answers an operator's question about a store by an experiment on that store.
//!
//! A [`Row`] is one situation of a scenario in `suites/black-box`. An [`Examiner`] measures the failover time of a [`Subject`], runs it
//! once without any fault, and then turns each row into an [`Answer`]. Invariant: no scenario expects an outcome. A verdict comes
//! only from the files of a judged run, by the rules in `verdict.rs`.

mod answer;
mod brief;
mod calibration;
mod examiner;
mod host;
mod injected;
mod isolation;
mod nodes;
mod notes;
mod observation;
mod older_releases;
pub mod profile;
mod rows;
mod sentences;
mod series;
mod service;
mod subject;
mod verdict;

pub use answer::{
    Answer, AnswerVerdict, Data, FailingWrites, KeyOutage, Messages, NodeReport, NodeReturn, Numbers, Outage,
    Restart, RunResult, Service, Speed, Stall, Violation,
};
pub use calibration::{Calibration, Control, Failover};
pub use examiner::Examiner;
pub use host::HostCheck;
pub use isolation::{IsolationReport, ProvenAnomaly, isolation_table};
pub use rows::{Row, rows};
pub use subject::{DEFAULT_OUTAGE_LIMIT_MS, Identity, Subject};

const NS_PER_MS: u64 = 1_000_000;
