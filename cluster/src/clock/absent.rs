//! The stand-in for a node's clocks on hosts where raftcheck cannot replace clock functions.

use std::io;
use std::time::Instant;

use stores::error::ControlError;

use super::{ClockFamily, ClockSetting, ClockState};
use crate::tracer::Tracer;

const WHY: &str = "a node can have clocks of its own on x86-64 only";

/// Never made.
#[derive(Debug)]
pub struct NodeClock(std::convert::Infallible);

impl NodeClock {
    pub(crate) fn speed_up<'a>(_: impl Iterator<Item = &'a Self>, _: u32, _: super::RawClock) {}

    pub(crate) fn unscaled(&self) -> Option<String> {
        match self.0 {}
    }

    pub(crate) fn uptime(&self) -> std::time::Duration {
        match self.0 {}
    }

    /// Says why there are none.
    pub fn new() -> io::Result<Self> {
        Err(io::Error::new(io::ErrorKind::Unsupported, WHY))
    }

    /// Says why there are none.
    pub fn trial() -> Result<super::ClockTrial, String> {
        Err(WHY.to_owned())
    }

    pub(crate) fn tracer(&self, _: crate::tracer::Stopping) -> io::Result<Tracer> {
        match self.0 {}
    }

    /// Never called.
    pub fn set(&self, _: ClockFamily, _: &ClockSetting) -> Result<Instant, ControlError> {
        match self.0 {}
    }

    /// Never called.
    pub fn state(&self, _: ClockFamily) -> ClockState {
        match self.0 {}
    }

    /// Never called.
    pub(crate) fn forget_before_wall(&self) {
        match self.0 {}
    }

    /// Never called.
    pub fn patch_time(&self) -> std::time::Duration {
        match self.0 {}
    }

    /// Never called.
    pub fn programs(&self) -> u64 {
        match self.0 {}
    }

    /// Never called.
    pub fn translated_waits(&self) -> u64 {
        match self.0 {}
    }
}

/// Says why there is nothing to measure.
pub fn reading_cost_ns() -> io::Result<(f64, f64)> {
    Err(io::Error::new(io::ErrorKind::Unsupported, WHY))
}
