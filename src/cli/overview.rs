//! `raftcheck report`.

use basics::exit::{Exit, Failure};

#[derive(Clone, Debug, clap::Args)]
pub(super) struct Args {}

pub(super) fn main(_: &Args) -> Result<Exit, Failure> {
    Err(Failure::usage("this build has no `report`"))
}
